/**
 * Reads what a service writes, without letting it keep this thread busy: Bun reads on as long as there is something, and an
 * endless loop that prints would otherwise stop the whole node.
 */

import type { Readable } from "node:stream";
import { SpentTime } from "../../base/index.ts";

/** At most this many bytes are read in one turn of the event loop. */
const TURN_SIZE_BYTES_MAX = 262_144;
/** Each piece counts as this much more, because many small ones take time, too. */
const PIECE_SIZE_BYTES = 4_096;
const SPENT_MS_MAX = 50;
const PAUSE_MS = 50;

/** `share`: how much of this thread's time reading may take on average. */
export function readPaced(
  stream: Readable,
  share: number,
  take: (piece: Uint8Array) => void,
): void {
  const spent = new SpentTime(share);
  let sizeBytes = 0;
  const endTurn = (startMs: number) => {
    const nowMs = performance.now();
    spent.add(nowMs - startMs, nowMs);
    const wasMuch = sizeBytes > TURN_SIZE_BYTES_MAX;
    sizeBytes = 0;
    if (!wasMuch) return;
    if (spent.ms(nowMs) < SPENT_MS_MAX) stream.resume();
    else setTimeout(() => stream.resume(), PAUSE_MS);
  };
  stream.on("data", (piece: Uint8Array) => {
    if (sizeBytes === 0) {
      const startMs = performance.now();
      // After everything that this piece leads to at once.
      setImmediate(() => endTurn(startMs));
    }
    sizeBytes += PIECE_SIZE_BYTES + piece.length;
    if (sizeBytes > TURN_SIZE_BYTES_MAX) stream.pause();
    take(piece);
  });
}
