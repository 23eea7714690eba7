/**
 * The latent map: the newest record of every known node, whether it is running or not. The order of merging does not
 * matter, so all nodes that receive the same records have the same map.
 */

import { assert, type NodeId } from "../../base/index.ts";
import { isNewer, type SignedRecord } from "./node-record.ts";

/** A record not heard of again for this long belongs to a node that may be gone. */
export const RECORD_LIFE_MS = 300_000;

export interface LatentEntry {
  readonly signed: SignedRecord;
  /** When this node last heard from or about it, Unix milliseconds. */
  readonly seenAtMs: number;
}

export class LatentMap {
  readonly #countMax: number;
  readonly #entries = new Map<NodeId, LatentEntry>();

  /** `countMax` (from 1) limits the records; those that were not seen for the longest time are dropped first. */
  constructor(countMax: number) {
    assert(countMax >= 1, "a latent map holds at least one node");
    this.#countMax = countMax;
  }

  get count(): number {
    return this.#entries.size;
  }

  get(node: NodeId): LatentEntry | null {
    return this.#entries.get(node) ?? null;
  }

  /** Returns the entries, sorted by node id. */
  entries(): readonly LatentEntry[] {
    return [...this.#entries.values()].sort((a, b) =>
      a.signed.record.node < b.signed.record.node ? -1 : 1,
    );
  }

  /** Adds a checked record; true if it is newer than the known one. */
  merge(signed: SignedRecord, seenAtMs: number): boolean {
    const { node } = signed.record;
    const held = this.#entries.get(node);
    const newer = held === undefined || isNewer(signed, held.signed);
    this.#entries.set(node, {
      signed: newer ? signed : held.signed,
      seenAtMs: Math.max(seenAtMs, held?.seenAtMs ?? 0),
    });
    if (this.#entries.size > this.#countMax) this.#dropLongestUnseen();
    return newer && this.#entries.has(node);
  }

  /** Notes that a node is there, from its link or an unchanged record. */
  seen(node: NodeId, seenAtMs: number): void {
    const held = this.#entries.get(node);
    if (held === undefined || held.seenAtMs >= seenAtMs) return;
    this.#entries.set(node, { ...held, seenAtMs });
  }

  /** Removes the record of a node that is no longer a member. */
  exclude(node: NodeId): void {
    this.#entries.delete(node);
  }

  // PERF: linear, for each record over the limit.
  #dropLongestUnseen(): void {
    let oldest: LatentEntry | null = null;
    for (const entry of this.#entries.values()) {
      if (oldest === null || isLongerUnseen(entry, oldest)) oldest = entry;
    }
    if (oldest !== null) this.#entries.delete(oldest.signed.record.node);
  }
}

function isLongerUnseen(a: LatentEntry, b: LatentEntry): boolean {
  if (a.seenAtMs !== b.seenAtMs) return a.seenAtMs < b.seenAtMs;
  return a.signed.record.node > b.signed.record.node;
}
