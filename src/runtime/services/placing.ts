/** Where services run: each node computes it for itself, from what it knows of the others (DESIGN.md). */

import type { NodeId } from "../../base/index.ts";
import type { ServiceRecord } from "../../domain/system/index.ts";

/** After this many failures in a row a version counts as unfit on a node. */
export const FAILURES_MAX = 3;
/** A version that no node can run is given up for the one before it within this time of its deployment. */
const TRIAL_MS = 300_000;

export type Wanted = Pick<
  ServiceRecord,
  "file" | "instances" | "isStopped" | "memoryBytes" | "settings"
>;

/** The managers are wanted like a service, but their program is part of the executable. */
export const MANAGERS_WANTED: Wanted = {
  ...{ file: "managers", instances: 1, isStopped: false },
  ...{ memoryBytes: 134_217_728, settings: {} },
};

/** One service on one node. */
export interface Placed {
  readonly node: NodeId;
  /** The file of the version that the node tries to run; null if it need not. */
  readonly wanted: string | null;
  /** The file of the version that answers there; null if none does. */
  readonly serving: string | null;
  /** How often in a row the wanted version could not be started, or ended by itself. */
  readonly failures: number;
  /** Whether something else than its version ended it last: the machine had no memory left. */
  readonly wasKilled: boolean;
}

/**
 * Whether a node has to run the service. `line`: the nodes that can, in their order. The first ones run it; if it fails on one
 * of them, that one goes on trying, but the next in line runs it, too. A node that is no longer among them stays until enough
 * of them answer.
 */
export function isPlacedOn(
  node: NodeId,
  { file, instances }: Pick<ServiceRecord, "file" | "instances">,
  line: readonly Placed[],
): boolean {
  if (instances === null) return true;
  const first: Placed[] = [];
  for (const one of line) {
    if (first.filter(({ failures }) => failures < FAILURES_MAX).length === instances) break;
    first.push(one);
  }
  if (first.some((one) => one.node === node)) return true;
  const isServing = line.some((one) => one.node === node && one.serving !== null);
  return isServing && first.filter(({ serving }) => serving === file).length < instances;
}

/** Whether the network should go back to the previous version, because no node can run the present one. */
export function isUnfit(
  { deployedAtMs, file, previous }: ServiceRecord,
  everywhere: readonly Placed[],
  nowMs: number,
): boolean {
  if (previous === null || nowMs - deployedAtMs > TRIAL_MS) return false;
  const runners = everywhere.filter(({ wanted }) => wanted === file);
  return (
    runners.length > 0 &&
    runners.every(({ failures, wasKilled }) => failures >= FAILURES_MAX && !wasKilled)
  );
}
