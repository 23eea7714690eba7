/** The manager of security: keeps the audit log, which records who changed what in the network. */

import { unlessRefused, untilTurnMs } from "../base/index.ts";
import type { ManagerLease, ManagerNode } from "./index.ts";
import { pause } from "./pause.ts";
import { readAll } from "./readings.ts";

const LOOK_MS = 30_000;
const KEPT_DAYS = 366;
const ROWS_MAX = 100_000;

const TABLE =
  "CREATE TABLE IF NOT EXISTS acts (node TEXT NOT NULL, number INTEGER NOT NULL, at_ms INTEGER NOT NULL, who TEXT NOT NULL, " +
  "address TEXT NOT NULL, what TEXT NOT NULL, details TEXT NOT NULL, refusal TEXT NOT NULL, PRIMARY KEY (node, number)) WITHOUT ROWID";

export async function keepAuditLog(node: ManagerNode, lease: ManagerLease): Promise<void> {
  await lease.batch([TABLE, "CREATE INDEX IF NOT EXISTS acts_by_time ON acts (at_ms)"]);
  const { rows } = await node.sql.execute(
    "SELECT node, max(number) AS last FROM acts GROUP BY node",
  );
  const last = new Map(rows.map((row) => [String(row["node"]), Number(row["last"])]));
  while (!lease.signal.aborted) {
    for (const [id, { lastAct }] of await readAll(node)) {
      if (lastAct <= (last.get(id) ?? 0)) continue;
      const question = { node: id, after: String(last.get(id) ?? 0) };
      const found = await unlessRefused(node.ask("GET /v1/nodes/{node}/acts/{after}", question));
      const acts = found?.acts ?? [];
      if (acts.length === 0) continue;
      await lease.batch([
        ...acts.map(({ address, atMs, by, details, number, refusal, what }) => ({
          sql: "INSERT OR IGNORE INTO acts VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
          args: [id, number, atMs, by, address, what, details, refusal],
        })),
        `DELETE FROM acts WHERE at_ms < ${Date.now() - KEPT_DAYS * 86_400_000}`,
        `DELETE FROM acts WHERE at_ms < (SELECT at_ms FROM acts ORDER BY at_ms DESC LIMIT 1 OFFSET ${ROWS_MAX})`,
      ]);
      last.set(id, Math.max(...acts.map(({ number }) => number)));
    }
    await pause(untilTurnMs(LOOK_MS, Date.now()), lease.signal);
  }
}
