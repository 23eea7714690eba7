/** `mycelium open`: a link to the network's web page, with a token in it. */

import { PAGE_PATH } from "../../domain/system/index.ts";
import { command, STATE_ARG } from "../command.ts";
import { timeText } from "../terminal.ts";

/** A working day: whoever finds an old link in a history gets no further. */
const TTL_MS = 12 * 3_600_000;

export const openCommand = command({
  name: "open",
  summary: "Print a link to the network's page for a browser: its state, services, files, SQL",
  examples: [
    "mycelium open",
    "mycelium open --role viewer --ttl 30d     for a screen on the wall",
    "mycelium open --phone                     draws the link for the camera of a phone",
    "xdg-open $(mycelium open)",
  ],
  args: {
    role: {
      type: "enum",
      options: ["operator", "viewer"],
      valueHint: "ROLE",
      description: "what the link allows: operator (also to change things; default) or viewer",
    },
    phone: { type: "boolean", description: "also draw the link as a QR code" },
    ttl: {
      type: "duration",
      min: 1_000,
      options: ["never"],
      valueHint: "12h",
      description: "how long the link works",
    },
    ...STATE_ARG,
  },
  run: async ({ phone, role = "operator", ttl }, { client, terminal }) => {
    const { listen } = await client.ask("GET /v1/status");
    const body = {
      mode: role,
      ttlMs: ttl === "never" ? null : (ttl ?? TTL_MS),
      mayEndSooner: ttl === undefined,
    };
    const { expiresAtMs, id, token } = await client.ask("POST /v1/sql-tokens", { body });
    // The last one only works on the node's machine.
    const { remote } = terminal;
    const known = remote ? [remote.url, ...listen.urls] : [...listen.urls, listen.sqlUrl];
    const urls = [...new Set(known)];
    const links = urls.map((url) => `${url}${PAGE_PATH}#${token}`);
    const [link = ""] = links;
    const end = expiresAtMs === null ? "" : ` until ${timeText(expiresAtMs)}`;
    return {
      json: { id, expiresAtMs, links },
      text: link,
      hints: [
        ...(phone ? await drawn(link) : []),
        `Whoever has this link is ${role} of the network${end}; \`mycelium token revoke ${id}\` ends it earlier.`,
        ...(link.startsWith("https:")
          ? [
              "The browser warns, because it does not know the network's own authority (`mycelium ca`).",
            ]
          : []),
        ...(phone ? [] : ["On a phone: `mycelium open --phone` draws it for the camera."]),
        ...(urls.length > 1 ? [`The same page is at ${urls.slice(1).join(" and ")}.`] : []),
      ],
    };
  },
});

/** White on black, whatever the colours of the terminal are: some cameras read nothing else. */
async function drawn(link: string): Promise<readonly string[]> {
  const { renderUnicodeCompact } = await import("uqr");
  const lines = renderUnicodeCompact(link, { border: 2 }).split("\n");
  return [
    ...lines.map((line) => `\x1b[97;40m${line}\x1b[0m`),
    `If it looks torn, the window is too small: it needs ${lines[0]?.length} columns and ${lines.length} lines. Make its letters smaller.`,
  ];
}
