/** Reads the summaries of the nodes, and computes what happened between two readings. */

import type { Status, Summary } from "../domain/api/index.ts";
import type { ManagerNode } from "./index.ts";

/** One node at one moment. */
export interface Reading extends Summary {
  readonly atMs: number;
}

/** The figures that are recorded for a node each minute. The names are those of the columns. */
export interface Sample {
  readonly memory_bytes: number;
  /** Share of one processor. */
  readonly cpu: number;
  readonly disk_free_bytes: number;
  readonly stored_bytes: number;
  readonly requests_per_second: number;
  readonly request_ms: number;
  readonly sent_bytes_per_second: number;
}
export const MEASURES = [
  "memory_bytes",
  "cpu",
  "disk_free_bytes",
  "stored_bytes",
  "requests_per_second",
  "request_ms",
  "sent_bytes_per_second",
] as const satisfies readonly (keyof Sample)[];

/** Reads all nodes that answer. */
export async function readAll(node: ManagerNode): Promise<ReadonlyMap<string, Reading>> {
  // The time of the answer would be wrong, because it waits for the slowest node.
  const atMs = Date.now();
  const { nodes } = await node.ask("GET /v1/summaries", {});
  return new Map(nodes.map((summary) => [summary.node.id, { ...summary, atMs }]));
}

export function isThere({ link }: Status["peers"][number]): boolean {
  return link === "up" || link === "alive";
}

/** Computes the sample between two readings. Null if the node was restarted between them, or if its figures give no finite numbers. */
export function sampleBetween(before: Reading, now: Reading): Sample | null {
  const tookMs = now.atMs - before.atMs;
  if (now.cpuMs < before.cpuMs || now.requests < before.requests || tookMs <= 0) return null;
  const requests = now.requests - before.requests;
  const sample = {
    memory_bytes: now.memoryBytes,
    cpu: (now.cpuMs - before.cpuMs) / tookMs,
    disk_free_bytes: now.diskFreeBytes ?? 0,
    stored_bytes: now.storedBytes,
    requests_per_second: (1_000 * requests) / tookMs,
    request_ms: requests === 0 ? 0 : (now.requestsMs - before.requestsMs) / requests,
    sent_bytes_per_second: (1_000 * (now.sentBytes - before.sentBytes)) / tookMs,
  };
  return Object.values(sample).every(Number.isFinite) ? sample : null;
}
