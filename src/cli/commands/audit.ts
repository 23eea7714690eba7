/** `mycelium audit`: shows who changed what in the network. The managers keep this log. */

import { calledNode } from "../../base/index.ts";
import type { SqlValue } from "../../domain/sql/index.ts";
import { command, STATE_ARG } from "../command.ts";
import { alignRows, timeText } from "../terminal.ts";
import { askManagers } from "./history.ts";

const DAY_MS = 86_400_000;
const SHOWN_MAX = 1_000;
const NODE_ID = /\b12D3KooW\w{44}\b/g;
const DIGEST = /\b([0-9a-f]{8})[0-9a-f]{56}\b/g;

export const auditCommand = command({
  name: "audit",
  summary: "Show who invited and removed nodes, made tokens, deployed services and the like",
  examples: ["mycelium audit", "mycelium audit --last 90d --json"],
  args: {
    last: {
      type: "duration",
      min: 60_000,
      max: 366 * DAY_MS,
      valueHint: "7d",
      description: "how far back to look",
    },
    ...STATE_ARG,
  },
  run: async ({ last = 7 * DAY_MS }, { client, ink }) => {
    const { columns, rows } = await askManagers(
      client,
      `SELECT at_ms, node, who, address, what, details, refusal FROM acts WHERE at_ms >= ${Date.now() - last}
        ORDER BY at_ms DESC LIMIT ${SHOWN_MAX}`,
    );
    const { node, peers } = await client.ask("GET /v1/status");
    const nameOf = (id: string) => calledNode(id, [node, ...peers]);
    const lines = rows.toReversed().map(([atMs, id, who, address, what = "", details, refusal]) => {
      const about = String(details).replace(NODE_ID, nameOf).replace(DIGEST, "$1…");
      const outcome = refusal ? ink.red(` refused: ${beginningOf(refusal)}`) : "";
      return [
        timeText(Number(atMs)),
        nameOf(String(id)),
        address ? `${who} from ${address}` : String(who),
        `${beginningOf(what)}${about ? ` (${about})` : ""}${outcome}`,
      ];
    });
    return {
      json: rows.map((row) => Object.fromEntries(columns.map((name, i) => [name, row[i]]))),
      text:
        lines.length === 0
          ? "Nobody changed anything in this time"
          : alignRows([["TIME", "ON NODE", "WHO", "WHAT"], ...lines]),
    };
  },
});

/** The first part of a sentence: what follows a semicolon is for those who send the request. `--json` has all. */
function beginningOf(sentence: SqlValue): string {
  return String(sentence).split("; ", 1)[0] ?? "";
}
