/**
 * Decides when a leader waits a moment before its next batch. Clients that are answered together send their next
 * requests together, and a batch costs about the same for one request as for many. So after a larger batch the next
 * one waits until as many requests have arrived, at most `gatherMs`.
 */

import type { ShardContext } from "./shard-context.ts";

/** No wait after smaller batches: it would save little and slow down single clients. */
const LAST_COUNT_MIN = 3;

/** The requests of this node's own clients that are not in the queue yet. */
export interface LocalRequests {
  /** Submits the requests that wait there. */
  readonly gather: () => void;
  readonly waitingCount: () => number;
}

export class BatchGathering {
  readonly #context: ShardContext;
  /** Number of requests that are expected soon. */
  #expectedCount = 0;
  #isDue = false;
  #end: (() => void) | null = null;

  constructor(context: ShardContext) {
    this.#context = context;
  }

  /** A batch of `count` requests was taken. */
  took(count: number): void {
    this.#expectedCount = count;
    this.#isDue = count >= LAST_COUNT_MIN;
  }

  /** The last batch was answered while `count` others waited already. */
  answered(count: number): void {
    this.#expectedCount += count;
  }

  /** Whether the next batch, which has `count` requests so far, should wait. True at most once per batch. */
  isWanted(count: number): boolean {
    return this.#isDue && count > 0 && count < this.#expectedCount;
  }

  /** Resolves when all expected requests have arrived, or after `gatherMs`. */
  async wait(): Promise<void> {
    this.#isDue = false;
    await this.#context.pause(this.#context.options.limits.gatherMs, (end) => {
      this.#end = end;
    });
    this.#end = null;
  }

  /** `count` requests have arrived so far. */
  arrived(count: number): void {
    if (count >= this.#expectedCount) this.#end?.();
  }
}
