/**
 * The manager of settings. People write what they want into its table (`mycelium config set`); it gives the nodes their settings one
 * after the other, and goes on when a node is ready with them. If one is not, all return to the former ones.
 */

import { calledNode, mayHaveRun, reasonOf, unlessRefused, untilTurnMs } from "../base/index.ts";
import type { PeerStatus, Status } from "../domain/api/index.ts";
import { type AssignedSettings, digestOfSettings, settingsFor } from "../domain/config/index.ts";
import type { ManagerLease, ManagerNode } from "./index.ts";
import { pause } from "./pause.ts";
import { isThere, readAll } from "./readings.ts";

/**
 * A row for each version of the settings. `content`: JSON of `settingsFor`'s argument. `state`: "new" until all nodes that are there
 * have them, then "done", with those that keep their own values; "refused", with the reason, if one could not run with them.
 */
export const CONFIGURATIONS_TABLE =
  "CREATE TABLE IF NOT EXISTS configurations (revision INTEGER PRIMARY KEY, at_ms INTEGER NOT NULL, content TEXT NOT NULL, " +
  "state TEXT NOT NULL, reason TEXT NOT NULL)";

/** PERF: managers wake up together, because an idle node should sleep. */
const LOOK_MS = 15_000;
/** Nodes that were away get what they have missed. */
const ALL_NODES_MS = 60_000;
const AGAIN_MS = 500;
/** More than a node takes to give up its trial. */
const TRIAL_MS = 100_000;

/** A node that was not seen for longer gets its settings when it is back. */
const RESTART_MS = 30_000;

/** Limit for the notes about nodes that keep their own values. */
const NOTES_MAX = 10;

type NodeFacts = Status["node"];

export async function configure(node: ManagerNode, lease: ManagerLease): Promise<void> {
  await lease.batch([CONFIGURATIONS_TABLE]);
  let lookedAtMs = 0;
  while (!lease.signal.aborted) {
    const isDue = Date.now() - lookedAtMs >= ALL_NODES_MS;
    const isSettled = await step(node, lease, isDue);
    if (isDue && isSettled) lookedAtMs = Date.now();
    await pause(isSettled ? untilTurnMs(LOOK_MS, Date.now()) : AGAIN_MS, lease.signal);
  }
}

/** Gives one node its settings. True if there was nothing to do. `isDue`: also if there are no new ones. */
async function step(node: ManagerNode, lease: ManagerLease, isDue: boolean): Promise<boolean> {
  const { rows } = await node.sql.execute(
    "SELECT revision, content, state FROM configurations WHERE state <> 'refused' ORDER BY revision DESC LIMIT 1",
  );
  const [latest] = rows;
  // Without any version nodes keep what they have: perhaps this database is new, and they are not.
  if (latest === undefined) return true;
  const wanted = JSON.parse(String(latest["content"])) as Record<string, AssignedSettings>;
  const isNew = latest["state"] === "new";
  if (!isNew && !isDue) return true;
  const mark = (state: string, reason: string, which = "revision = ?") =>
    lease.batch([
      {
        sql: `UPDATE configurations SET state = ?, reason = ? WHERE ${which} AND state = 'new'`,
        args: [state, reason, latest["revision"] ?? null],
      },
    ]);

  const own = await node.ask("GET /v1/status", {});
  // A node that is just restarting is not away: the next one has to wait for it.
  const isStarting = (peer: PeerStatus) => !isThere(peer) && (peer.unseenMs ?? 0) < RESTART_MS;
  if (own.peers.some((peer) => peer.role === "validator" && isStarting(peer))) return false;
  // The node that runs the managers is the last: others take over while it starts again.
  // Miners get their settings once all others run with them, so they have no say in it.
  const there = own.peers.filter(isThere);
  const validators = [...there.filter(({ role }) => role === "validator"), own.node];
  const miners = isNew ? [] : there.filter(({ role }) => role === "miner");
  const notes: string[] = [];
  const readings = await readAll(node);
  for (const { id } of [...validators, ...miners]) {
    const status = readings.get(id);
    if (status?.settings === undefined) continue;
    const settings = settingsFor(wanted, status.node);
    const digest = digestOfSettings(settings);
    const { isOnTrial, outweighed, refused } = status.settings;
    if (status.settings.digest === digest && !isOnTrial) {
      const name = calledNode(id, [own.node, ...own.peers]);
      if (outweighed.length > 0) notes.push(`${name} keeps its own ${outweighed.join(", ")}`);
      continue;
    }
    // A node that was away may refuse what the others already have. It reports that itself.
    if (refused?.digest === digest && !isNew) continue;
    // Perhaps the manager before this one gave them to it, and it is still on trial.
    const isGiven = status.settings.digest === digest;
    const reason =
      refused?.digest === digest
        ? refused.reason
        : await assign(node, status.node, settings, lease, isGiven);
    if (reason !== null && !isNew) continue;
    if (reason !== null) {
      const told = `${calledNode(id, [own.node, ...own.peers])}: ${reason}`;
      node.log(`settings are refused, all nodes return to the former ones: ${told}`);
      await mark("refused", told);
    }
    return false;
  }
  // It includes the changes of earlier ones that it has overtaken.
  if (isNew) await mark("done", notes.slice(0, NOTES_MAX).join("; "), "revision <= ?");
  return true;
}

/** Resolves with the reason if the node cannot run with these settings, else with null once it does or has to be looked at again. */
async function assign(
  node: ManagerNode,
  { id }: NodeFacts,
  settings: AssignedSettings,
  { batch, signal }: ManagerLease,
  isGiven: boolean,
): Promise<string | null> {
  const digest = digestOfSettings(settings);
  // Fails if another manager has taken over. That one may be restarting another node, or have newer settings.
  await batch([]);
  try {
    if (!isGiven) {
      await node.ask("POST /v1/nodes/{node}/settings", { node: id, body: { settings } });
    }
  } catch (error) {
    // A node that is just restarting has refused nothing.
    return mayHaveRun(error) ? null : reasonOf(error);
  }
  const endMs = Date.now() + TRIAL_MS;
  while (!signal.aborted && Date.now() < endMs) {
    await pause(AGAIN_MS, signal);
    const said = await unlessRefused(node.ask("GET /v1/nodes/{node}/status", { node: id }));
    const now = said?.settings;
    if (now?.refused?.digest === digest) return now.refused.reason;
    if (now?.digest === digest && !now.isOnTrial) return null;
  }
  return signal.aborted ? null : "the node did not come back with them";
}
