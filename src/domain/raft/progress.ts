/** A leader's record of its followers: how far their logs are, and which rounds of reads they have answered. */

import type { LogIndex, ReplicaId } from "../../base/index.ts";

type ProgressState = "probe" | "replicate" | "snapshot";

interface InflightLimits {
  readonly countMax: number;
  readonly sizeBytesMax: number;
}

/**
 * With the states of etcd. `probe`: the leader searches for the point where the logs agree, one append at a time.
 * `replicate`: appends are sent without waiting, within limits. `snapshot`: the follower needs entries that the log no
 * longer has.
 */
export class Progress {
  readonly replica: ReplicaId;
  readonly #limits: InflightLimits;
  state: ProgressState = "probe";
  /** The last entry that the follower certainly has, synced. */
  match = 0 as LogIndex;
  /** The next entry to send. */
  next: LogIndex;
  /** Whether the follower answered since the last check of the quorum. */
  recentlyActive = true;
  /** The last commit index that was sent to the follower. */
  commitTold = 0 as LogIndex;
  /** The follower reads at this index, so it must learn that it is committed. */
  readIndex = 0 as LogIndex;
  /** The latest read-index round that the follower answered. */
  roundAnswered = 0;
  /** The last log index of the follower when it became quiet (`quiet.ts`); 0 while it is not quiet. */
  quietAt = 0 as LogIndex;
  /** Whether the leader sends heartbeats until this follower is quiet, too. False after its node became unreachable. */
  isAwaited = true;
  #wasActive = false;
  /** Probe: an append is under way. */
  #probeSent = false;
  /** Snapshot: ticks since the offer. */
  #offerAgeTicks = 0;
  #offered = 0 as LogIndex;
  /** Replicate: last index and size of each append under way, oldest at `#head`. */
  #inflight: { readonly lastIndex: LogIndex; readonly sizeBytes: number }[] = [];
  #head = 0;
  #inflightBytes = 0;

  constructor(replica: ReplicaId, next: LogIndex, limits: InflightLimits) {
    this.replica = replica;
    this.next = next;
    this.#limits = limits;
  }

  get inflightCount(): number {
    return this.#inflight.length - this.#head;
  }

  /** Whether the follower answered in this period of check-quorum or the previous one. */
  get isActive(): boolean {
    return this.recentlyActive || this.#wasActive;
  }

  heard(): void {
    this.recentlyActive = true;
    this.isAwaited = true;
  }

  /** Ends the follower's quiet time: it gets heartbeats until it agrees to be quiet again or cannot be reached. */
  rouse(): void {
    this.quietAt = 0 as LogIndex;
    this.isAwaited = true;
  }

  nextPeriod(): void {
    this.#wasActive = this.recentlyActive;
    this.recentlyActive = false;
  }

  /** Whether nothing may be sent until an answer or a timeout. */
  get isPaused(): boolean {
    if (this.state === "probe") return this.#probeSent;
    if (this.state === "snapshot") return true;
    const { countMax, sizeBytesMax } = this.#limits;
    return this.inflightCount >= countMax || this.#inflightBytes >= sizeBytesMax;
  }

  appendSent(lastIndex: LogIndex, sizeBytes: number): void {
    if (this.state === "probe") {
      this.#probeSent = true;
    } else if (sizeBytes > 0) {
      this.next = (lastIndex + 1) as LogIndex;
      this.#inflight.push({ lastIndex, sizeBytes });
      this.#inflightBytes += sizeBytes;
    }
  }

  /** The follower has the log up to `index`. True if this is new. */
  acknowledged(index: LogIndex): boolean {
    const isNews = index > this.match;
    if (isNews) this.match = index;
    if (this.next <= this.match) this.next = (this.match + 1) as LogIndex;
    this.#freeInflight(index);
    // A repeated acknowledgement also shows where the logs agree.
    if (this.state === "probe" && index === this.match) this.#become("replicate", this.match + 1);
    return isNews;
  }

  /**
   * The follower refused an append after entry `rejected`; the logs may agree at `candidate`. False if the answer is
   * outdated.
   */
  rejected(rejected: LogIndex, candidate: LogIndex): boolean {
    if (this.state === "snapshot" || rejected <= this.match) return false;
    if (this.state === "replicate") {
      this.becomeProbe();
      return true;
    }
    if (this.next - 1 !== rejected) return false;
    this.next = Math.max(Math.min(rejected, candidate + 1), this.match + 1) as LogIndex;
    this.#probeSent = false;
    return true;
  }

  /** The follower has lost synced entries, so its acknowledgements are void. */
  stepBack(candidate: LogIndex): void {
    this.match = 0 as LogIndex;
    this.commitTold = 0 as LogIndex;
    this.#become("probe", candidate + 1);
  }

  becomeProbe(): void {
    this.#become("probe", this.match + 1);
  }

  becomeSnapshot(offered: LogIndex): void {
    this.#become("snapshot", this.next);
    this.#offered = offered;
  }

  /** Whether the follower has installed the snapshot, so that entries can follow. */
  snapshotDone(): boolean {
    if (this.state !== "snapshot" || this.match < this.#offered) return false;
    this.#become("replicate", this.match + 1);
    return true;
  }

  /** The follower answered a heartbeat, so one more append may be sent in a probe or with a full window. */
  resume(lastIndex: LogIndex): void {
    if (this.state === "probe" && this.match === lastIndex)
      this.#become("replicate", this.match + 1);
    this.#probeSent = false;
    const oldest = this.#inflight[this.#head];
    if (this.isPaused && oldest !== undefined) this.#freeInflight(oldest.lastIndex);
  }

  /** True every `periodTicks` while the follower needs a snapshot: repeat the offer. */
  shouldOfferAgain(periodTicks: number): boolean {
    if (this.state !== "snapshot") return false;
    this.#offerAgeTicks++;
    if (this.#offerAgeTicks < periodTicks) return false;
    this.#offerAgeTicks = 0;
    return true;
  }

  #become(state: ProgressState, next: number): void {
    this.state = state;
    this.next = Math.max(1, next) as LogIndex;
    this.#probeSent = false;
    this.#offerAgeTicks = 0;
    this.#inflight = [];
    this.#head = 0;
    this.#inflightBytes = 0;
  }

  #freeInflight(index: LogIndex): void {
    for (;;) {
      const oldest = this.#inflight[this.#head];
      if (oldest === undefined || oldest.lastIndex > index) break;
      this.#inflightBytes -= oldest.sizeBytes;
      this.#head++;
    }
    if (this.#head === this.#inflight.length) {
      this.#inflight.length = 0;
      this.#head = 0;
    } else if (this.#head > 64) {
      this.#inflight.splice(0, this.#head);
      this.#head = 0;
    }
  }
}

// Read index (Raft thesis 6.4) for many reads at once: those that arrive during a round of heartbeats share the next
// one. When a quorum has answered a round, no other replica was leader at its start.

/** The sender of a read request: a follower, or null for this replica. `context` is the number that it gave the request. */
interface ReadAsker {
  readonly from: ReplicaId | null;
  readonly context: number;
}

export interface ConfirmedRead extends ReadAsker {
  readonly index: LogIndex;
}

export class ReadRounds {
  readonly #waitingMax: number;
  #waiting: ReadAsker[] = [];
  #current: { readonly index: LogIndex; readonly askers: readonly ReadAsker[] } | null = null;
  /** Never falls within a term; 0 before the first round. */
  #round = 0;
  /** Whether the current round asks no more followers than it needs. */
  isNarrow = false;

  constructor(waitingMax: number) {
    this.#waitingMax = waitingMax;
  }

  get round(): number {
    return this.#round;
  }

  get isEmpty(): boolean {
    return this.#current === null && this.#waiting.length === 0;
  }

  /** Adds a read; false when too many wait. */
  ask(asker: ReadAsker): boolean {
    if (this.#waiting.length >= this.#waitingMax) return false;
    this.#waiting.push(asker);
    return true;
  }

  /** Starts a round for all waiting reads, at the current commit index. False when none waits or a round is running. */
  begin(commitIndex: LogIndex): boolean {
    if (this.#current !== null || this.#waiting.length === 0) return false;
    this.#current = { index: commitIndex, askers: this.#waiting };
    this.#waiting = [];
    this.#round++;
    return true;
  }

  /** The reads of the current round once a quorum has answered it. */
  confirm(roundAnsweredByQuorum: number): readonly ConfirmedRead[] {
    if (this.#current === null || roundAnsweredByQuorum < this.#round) return [];
    const { askers, index } = this.#current;
    this.#current = null;
    this.isNarrow = false;
    return askers.map(({ from, context }) => ({ from, context, index }));
  }
}
