/** Lets callers wait at a replica until its group has a leader, or until a log index is applied. */

import { errorCodeOf, MyceliumError } from "./errors.ts";
import type { LogIndex, NodeId } from "./ids.ts";

const NOTHING_DONE = new Set(["NOT_LEADER", "OVERLOADED"]);
const DONE_OR_NOT = new Set([
  "OUTCOME_UNKNOWN",
  "TIMEOUT",
  "UNREACHABLE",
  "CLOSED",
  "STILL_WAITING",
]);

/** Whether a failed request to the leader may have been carried out. False if it certainly was not, because it was refused or never sent. */
export function mayHaveRun(error: unknown): boolean {
  if (!(error instanceof MyceliumError)) return true;
  if (NOTHING_DONE.has(error.code) || error.details["sent"] === false) return false;
  return DONE_OR_NOT.has(error.code);
}

/** Whether a request that failed so is to be tried again. */
export function isRetried(code: string): boolean {
  return NOTHING_DONE.has(code) || DONE_OR_NOT.has(code);
}

/**
 * A request is given up after this many leaders have vanished with it, because it may be the cause and would end the next one, too. One is
 * not enough, because the other requests that the first leader had must not be lost.
 */
export const LEADERS_LOST_MAX = 2;

/** Whether the leader vanished after it was sent the request. */
export function hasVanished(error: unknown): boolean {
  return errorCodeOf(error) === "UNREACHABLE" && mayHaveRun(error);
}

/** First wait of a replica that was cut off before, in case it is connected again. */
const PROBE_MS = 100;

/** Pause between tries when no leader is known and none is announced. */
const RETRY_PAUSE_MS = 50;

/** This node's replica of the group. */
interface Follower {
  readonly leader: NodeId | null;
  readonly isStopped: boolean;
  /** Calls `wake` at each change of leadership. Returns a function that stops this. */
  onLeadership(wake: () => void): () => void;
}

interface Clock {
  monotonicMs(): number;
  after(delayMs: number, run: () => void): { cancel(): void };
}

interface SearchOptions {
  readonly clock: Clock;
  /** How long this node has not been linked with a quorum of the group; 0 while it is. */
  readonly quorumUnseenMs: () => number;
  readonly limits: {
    /** How long a request is retried, also over changes of leader. */
    readonly retryMs: number;
    /** Without a leader, waiting ends if no quorum was linked for this long, which is longer than an election takes. */
    readonly cutOffMs: number;
  };
}

export class LeaderSearch {
  readonly #options: SearchOptions;
  readonly #replica: Follower;

  constructor(options: SearchOptions, replica: Follower) {
    this.#options = options;
    this.#replica = replica;
  }

  /** Whether waiting for a quorum is pointless. Clients then get an error early instead of after the full timeout. */
  get #isCutOff(): boolean {
    const { limits, quorumUnseenMs } = this.#options;
    return this.#replica.leader === null && quorumUnseenMs() >= limits.cutOffMs;
  }

  /**
   * Runs `step` repeatedly with short timeouts, until it succeeds or waiting is pointless. `step` must reject with
   * NO_QUORUM at its timeout.
   */
  async wait<T>(step: (timeoutMs: number) => Promise<T>): Promise<T> {
    const { clock, limits } = this.#options;
    const deadlineMs = this.deadlineMs();
    for (;;) {
      const leftMs = deadlineMs - clock.monotonicMs();
      const stepMs = this.#isCutOff ? PROBE_MS : limits.cutOffMs;
      try {
        return await step(Math.max(1, Math.min(stepMs, leftMs)));
      } catch (error) {
        if (errorCodeOf(error) !== "NO_QUORUM" || !this.mayRetry(deadlineMs)) throw error;
      }
    }
  }

  /** Until when a call that begins now is tried, by the monotonic clock. */
  deadlineMs(): number {
    return this.#options.clock.monotonicMs() + this.#options.limits.retryMs;
  }

  mayRetry(deadlineMs: number): boolean {
    const isInTime = this.#options.clock.monotonicMs() < deadlineMs;
    return isInTime && !this.#isCutOff && !this.#replica.isStopped;
  }

  /** Resolves at a change of leadership, or after a pause. */
  mayHaveChanged(): Promise<void> {
    const { clock } = this.#options;
    return calledBack(clock, (wake) => this.#replica.onLeadership(wake), RETRY_PAUSE_MS);
  }
}

/** Resolves when `listen` is called back, or after `waitMs`. `listen` returns how to stop that. */
export function calledBack(
  clock: Clock,
  listen: (wake: () => void) => () => void,
  waitMs: number,
): Promise<void> {
  return new Promise((resolve) => {
    const end = () => {
      forget();
      timer.cancel();
      resolve();
    };
    const forget = listen(end);
    const timer = clock.after(waitMs, end);
  });
}

// The last applied log index of a replica, and the callers that wait for a later one.

interface Timer {
  cancel(): void;
}

interface Waiter {
  readonly index: LogIndex;
  readonly resolve: () => void;
  readonly timer: Timer;
}

interface AppliedIndexOptions {
  readonly clock: { after(delayMs: number, run: () => void): Timer };
  readonly value: LogIndex;
  /** The error of a caller that has waited for `index` in vain. */
  readonly behind: (index: LogIndex, timeoutMs: number) => MyceliumError;
  /** Called when a caller begins to wait. */
  readonly onWait?: () => void;
}

export class AppliedIndex {
  readonly #options: AppliedIndexOptions;
  #value: LogIndex;
  #waiters: Waiter[] = [];

  constructor(options: AppliedIndexOptions) {
    this.#options = options;
    this.#value = options.value;
  }

  get value(): LogIndex {
    return this.#value;
  }

  get isAwaited(): boolean {
    return this.#waiters.length > 0;
  }

  /** Sets a later index. */
  advance(index: LogIndex): void {
    if (index <= this.#value) return;
    this.#value = index;
    if (this.#waiters.length === 0) return;
    const reached = this.#waiters.filter((waiter) => waiter.index <= index);
    this.#waiters = this.#waiters.filter((waiter) => waiter.index > index);
    for (const waiter of reached) {
      waiter.timer.cancel();
      waiter.resolve();
    }
  }

  /** Resolves once `index` is applied; rejects with `behind` after `timeoutMs`. */
  reached(index: LogIndex, timeoutMs: number): Promise<void> {
    if (this.#value >= index) return Promise.resolve();
    const { behind, clock, onWait } = this.#options;
    return new Promise((resolve, reject) => {
      const timer = clock.after(timeoutMs, () => {
        this.#waiters = this.#waiters.filter((waiter) => waiter.timer !== timer);
        reject(behind(index, timeoutMs));
      });
      this.#waiters.push({ index, resolve, timer });
      onWait?.();
    });
  }
}
