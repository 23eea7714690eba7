/** Long work on the leader's writer: it may go on while nobody waits for it, and then for a limited time. */

import type { Clock } from "../../../ports/index.ts";
import type { ShardContext } from "../shard-context.ts";

/** Time between looks at who waits. */
const LOOK_MS = 50;

/** How long others have waited for one turn: for its statements, for the pauses of its client, and for the log. */
export class Hold {
  readonly maxMs: number;
  readonly #loggedMaxMs: number;
  readonly #clock: Clock;
  readonly #othersWait: () => boolean;
  #sinceMs: number | null = null;

  /** Statements and pauses end after `maxMs`, and its change must be in the log after `loggedMaxMs`. */
  constructor(clock: Clock, maxMs: number, loggedMaxMs: number, othersWait: () => boolean) {
    this.maxMs = maxMs;
    this.#loggedMaxMs = loggedMaxMs;
    this.#clock = clock;
    this.#othersWait = othersWait;
  }

  leftMs(): number {
    return this.maxMs - this.#waitedMs();
  }

  isLateForLog(): boolean {
    return this.#waitedMs() >= this.#loggedMaxMs;
  }

  /** Counts from the first call that finds others waiting. */
  #waitedMs(): number {
    const nowMs = this.#clock.monotonicMs();
    this.#sinceMs = this.#othersWait() ? (this.#sinceMs ?? nowMs) : null;
    return nowMs - (this.#sinceMs ?? nowMs);
  }
}

/** Awaits statements that run on the writer. Stops them when others have waited enough, or this node no longer leads. */
export async function unlessOthersWait<T>(
  context: ShardContext,
  hold: Hold,
  work: Promise<T>,
): Promise<T> {
  const { clock, database } = context.options;
  const { term } = context.leadership;
  const look = (): void => {
    if (hold.leftMs() <= 0 || !context.leads(term)) database.stopLong();
    timer = clock.after(LOOK_MS, look);
  };
  let timer = clock.after(LOOK_MS, look);
  try {
    return await work;
  } finally {
    timer.cancel();
  }
}
