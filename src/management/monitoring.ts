/** The manager that watches the network: keeps the history of its measures, and tells people what is wrong. */

import { calledNode } from "../base/index.ts";
import type { Status } from "../domain/api/index.ts";
import { ALERT_TABLES, Alerts, type Trouble } from "./alerts.ts";
import { fillingDisksQuery, HISTORY_TABLE, recordMinute, unusualQuery } from "./history.ts";
import type { ManagerLease, ManagerNode } from "./index.ts";
import { pause } from "./pause.ts";
import { isThere, type Reading, readAll, type Sample, sampleBetween } from "./readings.ts";

const LOOK_MS = 15_000;
/** A look costs time for each node. So with more nodes than this it is repeated less often, but every minute. */
const NODES_PER_LOOK = 25;
const MINUTE_MS = 60_000;
/** Shorter absences are restarts. */
const AWAY_MS = 60_000;

export async function monitor(node: ManagerNode, lease: ManagerLease): Promise<void> {
  await lease.batch([HISTORY_TABLE, ...ALERT_TABLES]);
  const alerts = await Alerts.open(node, lease);
  let before: ReadonlyMap<string, Reading> = new Map();
  let unusual: readonly Trouble[] = [];
  while (!lease.signal.aborted) {
    const begunMs = Date.now();
    const own = await node.ask("GET /v1/status", {});
    const readings = await readAll(node);
    const [first] = before.values();
    if (first === undefined) before = readings;
    else if (begunMs - first.atMs >= MINUTE_MS - LOOK_MS / 2) {
      await lease.batch(recordMinute(begunMs, samplesBetween(before, readings)));
      unusual = await unusualTroubles(node, own, begunMs);
      before = readings;
    }
    await alerts.look([...troublesIn(own, readings), ...unusual], begunMs);
    const restMs = Math.min(MINUTE_MS, LOOK_MS * Math.ceil(readings.size / NODES_PER_LOOK));
    await pause(Math.max(0, restMs - (Date.now() - begunMs)), lease.signal);
  }
}

function samplesBetween(
  before: ReadonlyMap<string, Reading>,
  now: ReadonlyMap<string, Reading>,
): ReadonlyMap<string, Sample> {
  return new Map(
    [...now].flatMap(([id, reading]) => {
      const earlier = before.get(id);
      const sample = earlier === undefined ? null : sampleBetween(earlier, reading);
      return sample === null ? [] : [[id, sample]];
    }),
  );
}

/** The faults that nodes report of themselves, and the nodes that are away, except drained ones. */
export function troublesIn(
  own: Status,
  readings: ReadonlyMap<string, Reading>,
): readonly Trouble[] {
  const away = own.peers
    .filter((peer) => !isThere(peer) && (peer.unseenMs ?? 0) > AWAY_MS)
    .filter(({ drainedUntilMs }) => drainedUntilMs === undefined)
    .map(({ id, lastError, name }) => ({
      node: name || id,
      what: "it is away",
      why: lastError ?? "no node reaches it",
      todo: `start it; if it is gone for good: \`mycelium node remove ${name || id}\``,
    }));
  const said = [...readings.values()].flatMap(({ faults, node }) =>
    faults.map(({ todo, what, why }) => ({ node: node.name, what, why, todo })),
  );
  return [...away, ...said];
}

async function unusualTroubles(
  node: ManagerNode,
  { node: self, peers }: Status,
  nowMs: number,
): Promise<readonly Trouble[]> {
  const [high, filling] = await Promise.all([
    node.sql.execute(unusualQuery(nowMs)),
    node.sql.execute(fillingDisksQuery(nowMs)),
  ]);
  const nameOf = (id: unknown) => calledNode(id as Status["node"]["id"], [self, ...peers]);
  return [
    ...high.rows.map((row) => ({
      node: nameOf(row["node"]),
      what: `unusual ${row["measure"]}`,
      why: `for ten minutes ${Number(row["factor"]).toFixed(1)} times what it was in the last days`,
      todo: "see `mycelium history`, and what has changed",
    })),
    ...filling.rows.map((row) => ({
      node: nameOf(row["node"]),
      what: "its disk fills up",
      why: `as in the last day, it is full in ${Number(row["days"]).toFixed(1)} days`,
      todo: "free some space, or look for what grows",
    })),
  ];
}
