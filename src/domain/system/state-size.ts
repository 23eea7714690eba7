/**
 * Limits the size of the state, because every replica has it in memory, saves it every few seconds, and sends it whole to others.
 * Each list has a limit of its own, but together they could be far too large. The list of members is not counted: it has at most
 * half of the room, and nodes must always be able to move and leave, and whoever has filled the state to be removed.
 */

import { type Refusal, refused } from "./refusal.ts";
import { STATE_SIZE_BYTES_MAX, type SystemState } from "./system-state.ts";

const COUNTED_BYTES_MAX = STATE_SIZE_BYTES_MAX / 2;
/** The bytes that are counted for the length and type of each value. */
const PART_SIZE_BYTES = 8;

/** PERF: nothing in a state ever changes, so only what a command has replaced is measured again. */
const known = new WeakMap<object, number>();

/** At least the encoded size in bytes. */
function sizeOf(value: unknown): number {
  if (typeof value === "string") return PART_SIZE_BYTES + Buffer.byteLength(value);
  if (value instanceof Uint8Array) return PART_SIZE_BYTES + value.length;
  if (typeof value !== "object" || value === null) return PART_SIZE_BYTES;
  return known.getOrInsertComputed(value, () => {
    const parts = value instanceof Map ? value : Object.entries(value);
    let sizeBytes = PART_SIZE_BYTES;
    for (const [key, part] of parts) sizeBytes += PART_SIZE_BYTES + sizeOf(key) + sizeOf(part);
    return sizeBytes;
  });
}

function countedBytes({ members, revoked, ...counted }: SystemState): number {
  return Object.values(counted).reduce<number>((sum, part) => sum + sizeOf(part), 0);
}

/** Why a command must not replace `before` by `after`; null if it may. */
export function sizeProblem(before: SystemState, after: SystemState): Refusal | null {
  const sizeBytes = countedBytes(after);
  if (sizeBytes <= COUNTED_BYTES_MAX || sizeBytes <= countedBytes(before)) return null;
  return refused(
    "OVERLOADED",
    "the network's records are full; remove services with long settings, files or tokens that nobody needs",
  );
}
