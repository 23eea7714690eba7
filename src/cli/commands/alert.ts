/**
 * `mycelium alert list | add | remove | run`: where the managers send what is wrong in the network, what they have sent, and commands
 * that a machine runs then.
 */

import { MyceliumError } from "../../base/index.ts";
import type { LocalClient } from "../../client/index.ts";
import { alertText } from "../../domain/api/index.ts";
import { badArgument } from "../arguments.ts";
import { command, commandGroup, STATE_ARG } from "../command.ts";
import { alignRows, timeText } from "../terminal.ts";
import { askManagers, quoted } from "./history.ts";

const EVENTS_SHOWN = 20;
/** How often `run` looks for new alerts. The managers look at all nodes every 15 s. */
const LOOK_MS = 5_000;
const URL_ARG = {
  url: { type: "positional", required: true, description: "an address that takes HTTP requests" },
} as const;

const listCommand = command({
  name: "list",
  summary: "Show the last alerts, and where they are sent",
  examples: ["mycelium alert list", "mycelium alert list --json"],
  args: STATE_ARG,
  run: async (_args, { client, ink }) => {
    const events = await askManagers(
      client,
      `SELECT at_ms, node, what, why, is_over FROM events ORDER BY id DESC LIMIT ${EVENTS_SHOWN}`,
    );
    const addresses = await askManagers(
      client,
      "SELECT url, problem, told < (SELECT max(id) FROM events) FROM alert_addresses",
    );
    const rows = events.rows
      .toReversed()
      .map(([atMs, node, what, why, isOver]) => [
        timeText(Number(atMs)),
        String(node),
        isOver ? ink.green("over") : ink.red("began"),
        isOver ? String(what) : `${what}: ${why}`,
      ]);
    const targets = addresses.rows.map(([url, problem, isWaiting]) => ({
      url: withoutPassword(String(url)),
      problem: problem ? String(problem) : null,
      isWaiting: Boolean(isWaiting),
    }));
    const sent = targets.map(({ isWaiting, problem, url }) =>
      problem
        ? `Not sent to ${url}: ${problem}`
        : `${isWaiting ? "Not sent yet" : "Sent"} to ${url}`,
    );
    return {
      json: {
        events: events.rows.map(([atMs, node, what, why, isOver]) => {
          return { atMs: Number(atMs), node, what, why, isOver: Boolean(isOver) };
        }),
        addresses: targets,
      },
      text: [...(rows.length === 0 ? ["Nothing was wrong yet"] : alignRows(rows)), ...sent],
      hints: sent.length > 0 ? [] : ["Sent nowhere: `mycelium alert add URL` adds an address."],
    };
  },
});

const addCommand = command({
  name: "add",
  summary:
    "Send alerts to a webhook (Slack, Discord, ntfy ...) or by mail. Sends a first one at once",
  examples: [
    "mycelium alert add https://ntfy.sh/my-secret-topic",
    "mycelium alert add https://hooks.slack.com/services/...",
    "mycelium alert add 'smtps://user:password@mail.example.org/?from=pi@example.org&to=me@example.org'",
  ],
  args: { ...URL_ARG, ...STATE_ARG },
  run: async ({ url }, { client }) => {
    const found = URL.parse(url);
    const isMail = /^smtps?:$/.test(found?.protocol ?? "");
    if (isMail && !(found?.searchParams.get("from") && found.searchParams.get("to"))) {
      throw badArgument(
        "Cannot add it: the address of a mail server must end with ?from=...&to=...",
      );
    }
    if (!isMail && !/^https?:$/.test(found?.protocol ?? "")) {
      throw badArgument(
        `Cannot add it: found "${url}", needed an address that begins with https:// or smtps://`,
      );
    }
    // Services, and so the managers, reach nothing that listens only for its own machine (native/connections.h).
    if (/^(127\..*|0\.0\.0\.0|\[::1?\]|(.*\.)?localhost)$/.test(found?.hostname ?? "")) {
      throw badArgument(
        `Cannot add it: alerts come from any node, for which "${found?.hostname}" is another machine; needed this machine's address in your network`,
      );
    }
    const shown = withoutPassword(url);
    const last = "(SELECT coalesce(max(id), 0) FROM events)";
    await askManagers(
      client,
      `INSERT INTO alert_addresses VALUES (${quoted(url)}, ${last}, '') ON CONFLICT DO UPDATE SET told = ${last}, problem = ''`,
    );
    await askManagers(
      client,
      `INSERT INTO events (at_ms, node, what, why, todo, is_over)
        VALUES (${Date.now()}, 'mycelium', 'a first message, to show that alerts arrive', '', '', 1)`,
    );
    const hints = [
      "The first one comes within half a minute; `mycelium alert list` says if it cannot be sent.",
    ];
    return { json: { added: shown }, text: `Alerts go to ${shown}`, hints };
  },
});

const removeCommand = command({
  name: "remove",
  summary: "Send no more alerts to an address",
  examples: ["mycelium alert remove https://ntfy.sh/my-secret-topic"],
  args: { ...URL_ARG, ...STATE_ARG },
  run: async ({ url }, { client }) => {
    const { rows } = await askManagers(client, "SELECT url FROM alert_addresses");
    const found = rows
      .map(([one]) => String(one))
      .find((one) => one === url || withoutPassword(one) === url);
    if (found !== undefined) {
      await askManagers(client, `DELETE FROM alert_addresses WHERE url = ${quoted(found)}`);
      return { json: { removed: url }, text: `No more alerts go to ${url}` };
    }
    throw new MyceliumError(
      "BAD_ARGUMENT",
      `Cannot remove it: no alerts go to ${url}; \`mycelium alert list\` shows the addresses`,
    );
  },
});

const runCommand = command({
  name: "run",
  summary: "Run a command on this machine for each new alert, until Ctrl-C",
  examples: [
    `mycelium alert run 'notify-send "$(cat)"'`,
    "mycelium alert run 'mail -s Mycelium me@example.org'",
  ],
  args: {
    command: {
      type: "positional",
      required: true,
      description: "a command for the shell; it gets the alert as text on its standard input",
    },
    ...STATE_ARG,
  },
  run: async ({ command: typed }, { client, terminal }) => {
    const { rows } = await askManagers(client, "SELECT coalesce(max(id), 0) FROM events");
    let last = Number(rows[0]?.[0]);
    let told = "";
    terminal.error("Waits for alerts, until Ctrl-C.");
    for (;;) {
      try {
        for (const { id, text } of await alertsAfter(last, client)) {
          last = id;
          terminal.out(text);
          const status = await runShell(typed, text);
          if (status !== 0) terminal.error(`The command ended with status ${status}`);
        }
        told = "";
      } catch (error) {
        // The node may be starting again.
        if (!(error instanceof MyceliumError)) throw error;
        if (error.message !== told) terminal.error(`${error.message}; tries again`);
        told = error.message;
      }
      await Bun.sleep(LOOK_MS);
    }
  },
});

async function alertsAfter(last: number, client: LocalClient) {
  const { rows } = await askManagers(
    client,
    `SELECT id, node, what, why, todo, is_over FROM events WHERE id > ${last} ORDER BY id`,
  );
  return rows.map(([id, ...texts]) => {
    const [node = "", what = "", why = "", todo = "", isOver] = texts.map(String);
    return { id: Number(id), text: alertText({ node, what, why, todo, isOver: isOver === "1" }) };
  });
}

function runShell(typed: string, input: string): Promise<number> {
  const stdin = new TextEncoder().encode(`${input}\n`);
  return Bun.spawn(["/bin/sh", "-c", typed], { stdin, stdout: "inherit", stderr: "inherit" })
    .exited;
}

export const alertCommand = commandGroup("alert", "What went wrong, and who is told", [
  listCommand,
  addCommand,
  removeCommand,
  runCommand,
]);

function withoutPassword(url: string): string {
  return url.replace(/(:\/\/[^/:@]*:)[^/@]*@/, "$1***@");
}
