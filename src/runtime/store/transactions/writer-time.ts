/** How long each client has made others wait for the writer. DESIGN.md ("Who has the writer") explains the rules. */

import { SpentTime } from "../../../base/index.ts";
import { type Clock, OWNER } from "../../../ports/index.ts";
import type { ShardLimits } from "../options.ts";

/** A turn of this length is charged with all its time, a shorter one with less. */
const FAIR_MS = 2_000;
/**
 * If first attempts that are stopped take more than this share of the writer's time, their time limit is reduced to a
 * fifth.
 */
const STOPPED_SHARE = 0.1;
const STOPPED_MS_MAX = 200;
const STRICTNESS = 5;
/** Share of all time for which one client may use the writer with long writes while others wait. */
const SENDER_SHARE = 0.05;
/** Limit for the time that a client is charged with, so that its next long write waits for less than a minute. */
const CHARGED_MS_MAX = 3_500;
/** Number of clients that are remembered; the oldest is dropped. */
const SENDERS_MAX = 1_000;

/** A long turn with the writer. */
export interface LongWork {
  readonly sender: string;
  readonly tookMs: number;
  isCharged: boolean;
}

export class WriterTime {
  readonly #clock: Clock;
  readonly #limits: ShardLimits;
  readonly #stopped = new SpentTime(STOPPED_SHARE);
  /** The time charged to each client. The client that was charged last comes last. */
  readonly #senders = new Map<string, SpentTime>();

  constructor(clock: Clock, limits: ShardLimits) {
    this.#clock = clock;
    this.#limits = limits;
  }

  /** Time limit for first attempts of any client, in milliseconds. */
  get quickMs(): number {
    const { quickWriteMs } = this.#limits;
    const isStrict = this.#stopped.ms(this.#clock.monotonicMs()) > STOPPED_MS_MAX;
    return isStrict ? quickWriteMs / STRICTNESS : quickWriteMs;
  }

  /** A first attempt was stopped after `quickMs`. */
  stopped(quickMs: number): void {
    this.#stopped.add(quickMs, this.#clock.monotonicMs());
  }

  /** How long others had to wait for a client recently, in milliseconds. */
  spentMs(sender: string): number {
    return this.#senders.get(sender)?.ms(this.#clock.monotonicMs()) ?? 0;
  }

  mayHold(sender: string): boolean {
    return this.spentMs(sender) <= FAIR_MS / 2;
  }

  /**
   * Charges a client for long work that delayed quick requests. A request that arrives during the work waits for half
   * of it on average, so work of half the length costs others a quarter and is charged accordingly. The node's owner is
   * not charged, so that the steps of a migration follow each other.
   */
  charge(work: LongWork): void {
    if (work.isCharged || work.sender === OWNER) return;
    work.isCharged = true;
    const spent = this.#senders.get(work.sender) ?? new SpentTime(SENDER_SHARE);
    const leftMs = CHARGED_MS_MAX - this.spentMs(work.sender);
    spent.add(Math.min(work.tookMs ** 2 / FAIR_MS, leftMs), this.#clock.monotonicMs());
    this.#senders.delete(work.sender);
    this.#senders.set(work.sender, spent);
    if (this.#senders.size <= SENDERS_MAX) return;
    for (const oldest of this.#senders.keys()) {
      this.#senders.delete(oldest);
      return;
    }
  }
}
