/** `mycelium history`: what the managers have measured. They keep it in their own database. */

import { calledNode, formatSizeBytes, MyceliumError } from "../../base/index.ts";
import type { LocalClient } from "../../client/index.ts";
import { databaseOfService, MANAGERS } from "../../domain/system/index.ts";
import { command, STATE_ARG } from "../command.ts";
import type { QueryResult } from "../sql/session.ts";
import { alignRows } from "../terminal.ts";

const DAY_MS = 86_400_000;
const BARS = "▁▂▃▄▅▆▇█";
const BAR_COUNT = 24;
/** Minutes of which a row is the average, with how far back they go. */
const STEPS = [
  [1, DAY_MS],
  [10, 10 * DAY_MS],
  [120, 120 * DAY_MS],
] as const;

const COLUMNS: readonly (readonly [
  column: string,
  title: string,
  show: (value: number) => string,
])[] = [
  ["cpu", "CPU", (value) => `${(100 * value).toFixed(1)} %`],
  ["memory_bytes", "MEMORY", formatSizeBytes],
  ["disk_free_bytes", "DISK FREE", formatSizeBytes],
  ["requests_per_second", "REQUESTS/S", (value) => value.toFixed(1)],
  ["request_ms", "MS EACH", (value) => value.toFixed(1)],
];

export const historyCommand = command({
  name: "history",
  summary: "Show how busy the nodes were, and how much memory and disk they used",
  examples: ["mycelium history", "mycelium history --last 30d", "mycelium history --json"],
  args: {
    last: {
      type: "duration",
      min: 60_000,
      max: 120 * DAY_MS,
      valueHint: "1d",
      description: "how far back to look",
    },
    ...STATE_ARG,
  },
  run: async ({ last = DAY_MS }, { client }) => {
    const [step] = STEPS.find(([, reachMs]) => last <= reachMs) ?? STEPS[2];
    const sinceMs = Date.now() - last;
    const { columns, rows } = await askManagers(
      client,
      `SELECT node, at_ms, ${COLUMNS.map(([column]) => column).join(", ")} FROM history
        WHERE step = ${step} AND at_ms >= ${sinceMs} ORDER BY at_ms`,
    );
    const found = rows.map((row) => Object.fromEntries(columns.map((name, i) => [name, row[i]])));
    const { node, peers } = await client.ask("GET /v1/status");
    const lines = [...Map.groupBy(found, (row) => String(row["node"]))].map(([id, points]) => [
      calledNode(id, [node, ...peers]),
      ...COLUMNS.map(([column, , show]) => {
        const values = points.map((row) => Number(row[column]));
        const times = points.map((row) => (Number(row["at_ms"]) - sinceMs) / last);
        return `${barsOf(values, times)} ${show(values.at(-1) ?? 0)}`;
      }),
    ]);
    if (lines.length === 0) return { json: found, text: "Nothing was measured in this time yet" };
    const head = ["NODE", ...COLUMNS.map(([, title]) => title)];
    return { json: found, text: alignRows([head, ...lines]) };
  },
});

/** A small chart. `times` are between 0 and 1; where nothing was measured, it has a gap. */
function barsOf(values: readonly number[], times: readonly number[]): string {
  const highest = Math.max(...values, Number.MIN_VALUE);
  return Array.from({ length: BAR_COUNT }, (_, i) => {
    const here = values.filter((_, at) => Math.floor((times[at] ?? 0) * BAR_COUNT) === i);
    if (here.length === 0) return " ";
    const mean = here.reduce((sum, value) => sum + value, 0) / here.length;
    return BARS[Math.min(BARS.length - 1, Math.floor((mean / highest) * BARS.length))] ?? "";
  }).join("");
}

/**
 * Runs one statement in the managers' database. Without a quorum, when people most want to know what happened, it reads
 * what this node has. Throws UNREACHABLE if the managers have not created their database yet, and SQL if it is refused.
 */
export async function askManagers(
  client: LocalClient,
  sql: string,
  consistency: "strong" | "local" = "strong",
): Promise<QueryResult> {
  const { fetchFrom, SqlRefusal, SqlSession } = await import("../sql/session.ts");
  const session = new SqlSession(fetchFrom(client, databaseOfService(MANAGERS)), consistency);
  try {
    const { rows, ...result } = await session.execute(sql);
    // JSON has no other numbers, and the managers store none that are too large for it.
    const plain = rows.map((row) =>
      row.map((one) => (typeof one === "bigint" ? Number(one) : one)),
    );
    return { ...result, rows: plain };
  } catch (error) {
    if (!(error instanceof SqlRefusal)) throw error;
    if (error.code === "NO_QUORUM" && consistency === "strong") {
      return askManagers(client, sql, "local");
    }
    const { message } = error;
    if (!/no such table|Cannot find shard/.test(message))
      throw new MyceliumError("SQL", message, { cause: error });
    throw new MyceliumError(
      "UNREACHABLE",
      "Cannot ask the managers: they have not run yet; they start half a minute after the first node, see `mycelium status`",
      { cause: error },
    );
  }
}

/** Quotes a text as an SQL string literal. */
export function quoted(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}
