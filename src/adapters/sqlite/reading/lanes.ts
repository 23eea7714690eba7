/** Shares the reader processes out among the clients. */

import { MyceliumError, SpentTime } from "../../../base/index.ts";
import type { Clock } from "../../../ports/index.ts";
import { ReaderProcess, readersClosed } from "./reader-process.ts";

/**
 * A queue whose next call is one of the sender with the fewest in progress, and senders take turns. So nobody waits for
 * the many calls of another sender. With `slowMs`, a sender's calls run alone after one that took longer. With `ownMax`, a
 * sender has so many in progress at most, so that there is room for others at once.
 */
export class FairLine {
  readonly #clock: Clock;
  readonly #roomMax: number;
  readonly #slowMs: number;
  readonly #ownMax: number;
  #taken = 0;
  /** When the last call ended: the next one's own time began then, because one process answers them in order. */
  #endedAtMs = Number.NEGATIVE_INFINITY;
  /** The senders of the calls in progress. */
  readonly #running: string[] = [];
  readonly #slow = new Set<string>();
  readonly #waiting = new Map<string, ((room: number) => void)[]>();

  /** `roomMax` is how many run at once. */
  constructor(clock: Clock, roomMax: number, slowMs = Number.POSITIVE_INFINITY, ownMax = roomMax) {
    this.#clock = clock;
    this.#roomMax = roomMax;
    this.#slowMs = slowMs;
    this.#ownMax = ownMax;
  }

  waitingCount(sender: string): number {
    return this.#waiting.get(sender)?.length ?? 0;
  }

  async use<T>(sender: string, work: () => Promise<T>): Promise<T> {
    const room = (this.#waiting.size === 0 && this.#take(sender)) || (await this.#turn(sender));
    const startedMs = this.#clock.monotonicMs();
    try {
      return await work();
    } finally {
      const nowMs = this.#clock.monotonicMs();
      const ownMs = nowMs - Math.max(startedMs, this.#endedAtMs);
      this.#endedAtMs = nowMs;
      if (ownMs > this.#slowMs) this.#slow.add(sender);
      else this.#slow.delete(sender);
      this.#taken -= room;
      this.#running.splice(this.#running.indexOf(sender), 1);
      while (this.#wakesNext());
    }
  }

  /** Returns the room that the sender's next call has taken; 0 if there is not enough. */
  #take(sender: string): number {
    const room = this.#slow.has(sender) ? this.#roomMax : 1;
    if (this.#taken + room > this.#roomMax || this.#countOf(sender) >= this.#ownMax) return 0;
    this.#taken += room;
    this.#running.push(sender);
    return room;
  }

  #turn(sender: string): Promise<number> {
    return new Promise((resolve) => {
      this.#waiting.getOrInsert(sender, []).push(resolve);
      // There may be room, but not for the senders that have waited so far.
      if (this.#ownMax < this.#roomMax) while (this.#wakesNext());
    });
  }

  #countOf(sender: string): number {
    return this.#running.filter((one) => one === sender).length;
  }

  /** PERF: `shift` moves at most a thousand waiting calls of one sender. */
  #wakesNext(): boolean {
    const [next] = [...this.#waiting].sort(([a], [b]) => this.#countOf(a) - this.#countOf(b));
    if (next === undefined) return false;
    const [sender, own] = next;
    const room = this.#take(sender);
    if (room === 0) return false;
    own.shift()?.(room);
    // This sender is now the last in line.
    this.#waiting.delete(sender);
    if (own.length > 0) this.#waiting.set(sender, own);
    return true;
  }
}

/**
 * How long a read may take in the quick process. If many reads are slow, the time is shorter for their senders, so that
 * they cannot block it.
 */
const USUAL_MS = 20;
const STRICT_MS = 2;
/** Limits for the time that the quick process spends on reads that it gives up: at once, and as a share of all time. */
const LOST_MS_MAX = 200;
const LOST_SHARE = 0.1;

export class QuickBudget {
  readonly #clock: Clock;
  readonly #lost = new SpentTime(LOST_SHARE);
  /** The senders of these reads. */
  readonly #senders = new Set<string>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  timeMs(sender: string): number {
    const lostMs = this.#lost.ms(this.#clock.monotonicMs());
    if (lostMs === 0) this.#senders.clear();
    return lostMs > LOST_MS_MAX && this.#senders.has(sender) ? STRICT_MS : USUAL_MS;
  }

  /** Call when a read was given up after `timeMs`. */
  lose(sender: string, timeMs: number): void {
    this.#senders.add(sender);
    this.#lost.add(timeMs, this.#clock.monotonicMs());
  }
}

/** Limit for the reads of one sender that wait for a process of their own. */
const WAITING_COUNT_MAX = 64;

/** A few processes that serve one read at a time each, and at most `ownMax` reads of one sender. */
export class SlowLane {
  readonly #clock: Clock;
  readonly #kind: "quick" | "slow";
  readonly #line: FairLine;
  #free: ReaderProcess[] = [];
  readonly #busy = new Set<ReaderProcess>();

  constructor(clock: Clock, countMax: number, kind: "quick" | "slow" = "slow", ownMax = countMax) {
    this.#clock = clock;
    this.#kind = kind;
    this.#line = new FairLine(clock, countMax, Number.POSITIVE_INFINITY, ownMax);
  }

  get processes(): readonly ReaderProcess[] {
    return [...this.#free, ...this.#busy];
  }

  /** Runs `work` on a process that serves nothing else. `signal` ends that process. Rejects with OVERLOADED, CLOSED. */
  async use<T>(
    sender: string,
    signal: AbortSignal | null,
    work: (reader: ReaderProcess) => Promise<T>,
  ): Promise<T> {
    if (this.#line.waitingCount(sender) >= WAITING_COUNT_MAX) {
      throw new MyceliumError(
        "OVERLOADED",
        `Cannot run this: ${WAITING_COUNT_MAX} other long requests of this client wait already; retry later, or make an index`,
      );
    }
    return this.#line.use(sender, async () => {
      if (signal?.aborted) throw readersClosed();
      const reader = this.#take();
      const end = () => void reader.end();
      signal?.addEventListener("abort", end);
      try {
        return await work(reader);
      } finally {
        signal?.removeEventListener("abort", end);
        this.#busy.delete(reader);
        this.#free.push(reader);
      }
    });
  }

  #take(): ReaderProcess {
    this.#free = this.#free.filter((one) => !one.isEnded);
    const reader = this.#free.pop() ?? new ReaderProcess(this.#clock, this.#kind);
    this.#busy.add(reader);
    return reader;
  }
}
