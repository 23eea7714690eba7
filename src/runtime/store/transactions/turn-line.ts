/**
 * The queue for exclusive turns with the leader's writer, for interactive transactions and long writes. Between two
 * turns, all waiting quick writes get a batch. DESIGN.md ("Who has the writer") explains the rules.
 */

import { MyceliumError, unlessRefused } from "../../../base/index.ts";
import type { ProgramResult, SqlError } from "../../../domain/sql/index.ts";
import { type Clock, type InteractiveOpening, OWNER, type Timer } from "../../../ports/index.ts";
import type { ShardLimits } from "../options.ts";
import { Hold } from "./long-work.ts";
import { type LongWork, WriterTime } from "./writer-time.ts";

/** After a shorter turn no time is reserved for others. */
const REST_MIN_MS = 10;
/** Reserved time ends early if no quick request arrives for this long, or for this share of the reserved time. */
const GAP_MS = 20;
const GAP_SHARE = 0.2;
/** Time between checks whether a client may use the writer again. */
const SENDERS_CHECK_MS = 500;
const REMEMBERED_MAX = 1_000;
/** An event that happened within this time is expected to happen again soon. */
const LATELY_MS = 4_000;
/** Time for a turn that was stopped in its rehearsal: its client gets the error, and others hardly wait. */
const STOPPED_MS = 1;
/** A rehearsal may take this many times as long as the write itself, because the machine may be busy. */
const REHEARSED_LONGER = 2;
/** The owner's change has this many times its hold limit to reach the log. Waiting writes give up after six times that limit. */
const OWNER_LOGGED_LONGER = 4;

export interface Turn {
  /** The client to which its time is charged. */
  readonly sender: string;
  readonly sizeBytes: number;
  /** Whether it may be short. Such turns come before long ones, with a short time limit if others wait. */
  isQuick: boolean;
  /**
   * Runs a long turn beside the writer, without effect, and resolves with the error if it was stopped. Null if no rehearsal is needed, or
   * it was done.
   */
  rehearse: ((time: RehearsalTime) => Promise<SqlError | null>) | null;
  /** Why it was stopped in its rehearsal. */
  stopped: SqlError | null;
  heldUpBy: LongWork | null;
  /** Uses the writer, and calls `leave` when it is finished. */
  readonly run: () => Promise<void>;
  readonly refuse: (error: MyceliumError) => void;
}

type RehearsalTime = Pick<InteractiveOpening, "repetitionMs" | "deadlineMs">;

/** Time that is reserved for others: it ends at `untilMs`, or earlier if no request arrives for `gapMs`. */
interface Rest {
  readonly untilMs: number;
  readonly gapMs: number;
}

interface LineActions {
  /** Wakes the shard loop, because a turn may start. */
  readonly wake: () => void;
  readonly writesWait: () => boolean;
  /** Whether clients of other shards wait for the writer's thread. */
  readonly isWantedElsewhere: () => boolean;
  /** Notes that all waiting requests were delayed by this work. */
  readonly heldUp: (work: LongWork) => void;
}

export class TurnLine {
  readonly time: WriterTime;
  readonly #clock: Clock;
  readonly #limits: ShardLimits;
  readonly #actions: LineActions;
  /** In order of arrival. */
  readonly #waiting = new Map<Turn, { readonly sinceMs: number; timer: Timer }>();
  /** The waiting turns that are being rehearsed beside the writer. */
  readonly #rehearsing = new Set<Turn>();
  /** By client: when one of its transactions last ended with a conflict. */
  readonly #lostAtMs = new Map<string, number>();
  /** By client: the number of its last turn. */
  readonly #lastTurns = new Map<string, number>();
  #turnCount = 0;
  /** When a quick request was last served. */
  #servedAtMs = Number.NEGATIVE_INFINITY;
  #sizeBytes = 0;
  #hadTurn = false;
  /** Time reserved for quick writes after any turn, and for all quick requests after a long one. */
  #rest: Rest = { untilMs: 0, gapMs: 0 };
  #longRest = this.#rest;
  #longEndedAtMs = Number.NEGATIVE_INFINITY;
  /** When a quick request last arrived or finished. */
  #quickAtMs = Number.NEGATIVE_INFINITY;
  #timer: Timer | null = null;

  constructor(clock: Clock, limits: ShardLimits, actions: LineActions) {
    this.time = new WriterTime(clock, limits);
    this.#clock = clock;
    this.#limits = limits;
    this.#actions = actions;
  }

  get count(): number {
    return this.#waiting.size - this.#rehearsing.size;
  }

  /** Whether a turn may start now. */
  get isReady(): boolean {
    return this.count > 0 && this.#next() !== null;
  }

  /**
   * Adds a turn. Throws OVERLOADED if the queue is full; a turn that could not start within `longWriteMs` is refused with
   * it, too. The caller must wake the shard loop.
   */
  enter(turn: Turn): void {
    const { queueCountMax, queueBytesMax } = this.#limits;
    if (this.#waiting.size >= queueCountMax || this.#sizeBytes >= queueBytesMax) {
      throw locked(`${this.#waiting.size} others wait already`);
    }
    this.#waiting.set(turn, {
      sinceMs: this.#clock.monotonicMs(),
      timer: this.#patience(turn, 0),
    });
    this.#sizeBytes += turn.sizeBytes;
  }

  /** Starts the timer that refuses a turn when it has waited too long. The time of its rehearsal does not count. */
  #patience(turn: Turn, waitedMs: number): Timer {
    return this.#clock.after(this.#limits.longWriteMs - waitedMs, () => {
      if (!this.#rehearsing.has(turn)) this.refuse(turn, this.#lateness(turn));
    });
  }

  /** Removes a turn; false if it was no longer queued. */
  leave(turn: Turn): boolean {
    this.#waiting.get(turn)?.timer.cancel();
    this.#rehearsing.delete(turn);
    if (!this.#waiting.delete(turn)) return false;
    this.#sizeBytes -= turn.sizeBytes;
    return true;
  }

  /**
   * If others write, a long turn is rehearsed before it gets the writer, so that one which would be stopped
   * delays nobody else. Returns whether that has begun.
   */
  rehearse(turn: Turn): boolean {
    if (turn.rehearse === null || !this.#isShared) return false;
    this.#rehearsing.add(turn);
    const startedMs = this.#clock.monotonicMs();
    const repetitionMs = this.#holdMs(turn);
    const time = { repetitionMs, deadlineMs: REHEARSED_LONGER * repetitionMs };
    const run = unlessRefused(turn.rehearse(time), (error) => {
      // After other refusals its turn shows what is wrong.
      if (error.code === "OVERLOADED") this.refuse(turn, error);
    });
    turn.rehearse = null;
    void run.then((stopped) => {
      // If nobody has written meanwhile, the last quick write was probably this client's own, as in a migration.
      const isAlone = this.#servedAtMs <= startedMs && !this.#actions.writesWait();
      turn.stopped = isAlone && stopped?.code === "SQLITE_INTERRUPT" ? null : stopped;
      this.#rehearsing.delete(turn);
      const waiting = this.#waiting.get(turn);
      if (waiting !== undefined) {
        waiting.timer.cancel();
        waiting.timer = this.#patience(turn, startedMs - waiting.sinceMs);
      }
      this.#actions.wake();
    });
    return true;
  }

  /** The result of a turn, with the reason why it was so short. */
  explain(result: ProgramResult, { stopped }: Turn): ProgramResult {
    if (stopped === null) return result;
    const steps = result.steps.map((step) =>
      wasStopped({ ...result, steps: [step] }) ? { ok: false as const, error: stopped } : step,
    );
    return { ...result, steps };
  }

  refuse(turn: Turn, error: MyceliumError): void {
    if (this.leave(turn)) turn.refuse(error);
  }

  refuseAll(error: MyceliumError): void {
    for (const turn of [...this.#waiting.keys()]) this.refuse(turn, error);
  }

  /** The next turn, or null for a batch of quick writes. The two alternate. */
  take(): Turn | null {
    let turn = this.#next();
    while (turn !== null && this.rehearse(turn)) turn = this.#next();
    if (turn === null) this.#watch();
    this.#hadTurn = turn !== null && (!this.#hadTurn || !this.#actions.writesWait());
    if (turn === null || !this.#hadTurn) return null;
    // A transaction stays in the queue while its first statement runs, but it is not late any more.
    this.#waiting.get(turn)?.timer.cancel();
    if (this.#lastTurns.size >= REMEMBERED_MAX) this.#lastTurns.clear();
    this.#lastTurns.set(turn.sender, ++this.#turnCount);
    return turn;
  }

  /** Call when the time of a turn that was taken was too short. It keeps its place, and waits for a long one. */
  putBack(turn: Turn): void {
    const waiting = this.#waiting.get(turn);
    if (waiting === undefined) return;
    turn.isQuick = false;
    waiting.timer = this.#patience(turn, 0);
    this.rehearse(turn);
  }

  /** How long a turn may use the writer now, in milliseconds. */
  maxMs(turn: Turn): number {
    if (turn.stopped !== null) return STOPPED_MS;
    const isFree =
      !turn.isQuick ||
      (this.time.mayHold(turn.sender) && !this.#isShared && !this.#isWaitedFor(turn));
    return isFree ? Number.POSITIVE_INFINITY : this.time.quickMs;
  }

  /** How long the next statement may take in a turn that has worked for `workMs`. */
  nextMaxMs(turn: Turn, workMs: number): number {
    if (!turn.isQuick || this.time.mayHold(turn.sender)) return Number.POSITIVE_INFINITY;
    return Math.max(1, this.time.quickMs - workMs);
  }

  /** Call when a turn gets the writer. */
  hold(turn: Turn): Hold {
    const othersWait = () => this.#isWaitedFor(turn) || this.#actions.isWantedElsewhere();
    const maxMs = this.#holdMs(turn);
    const loggedMaxMs = turn.sender === OWNER ? OWNER_LOGGED_LONGER * maxMs : maxMs;
    return new Hold(this.#clock, maxMs, loggedMaxMs, othersWait);
  }

  #holdMs({ sender }: Turn): number {
    return sender === OWNER ? this.#limits.ownerHoldMs : this.#limits.holdMs;
  }

  /** Call when a transaction cannot be repeated, with what its client is told. */
  conflict(turn: Turn, error: MyceliumError): void {
    if (this.#lostAtMs.size >= REMEMBERED_MAX) this.#lostAtMs.clear();
    this.#lostAtMs.set(turn.sender, this.#clock.monotonicMs());
    this.refuse(turn, error);
  }

  /** Whether this client has just lost a transaction to others, and now probably tries it again. */
  hasLost({ sender }: Turn): boolean {
    const lostAtMs = this.#lostAtMs.get(sender) ?? Number.NEGATIVE_INFINITY;
    return this.#clock.monotonicMs() - lostAtMs <= LATELY_MS;
  }

  /** A quick write was served. */
  served(): void {
    this.#servedAtMs = this.#clock.monotonicMs();
  }

  /** A quick write has arrived. */
  writeWaits(): void {
    this.#quickAtMs = this.#clock.monotonicMs();
  }

  /** A turn has ended. The requests that had to wait for it get the writer for the same time. */
  ended(turn: Turn, tookMs: number): void {
    const nowMs = this.#clock.monotonicMs();
    const isShort = tookMs <= this.#limits.quickWriteMs;
    if (isShort || this.#actions.writesWait()) this.#quickAtMs = nowMs;
    const lengthMs = tookMs > REST_MIN_MS ? Math.min(tookMs, this.#limits.ownerHoldMs) : 0;
    const rest = { untilMs: nowMs + lengthMs, gapMs: Math.max(GAP_MS, GAP_SHARE * lengthMs) };
    if (turn.isQuick) this.#rest = rest;
    else {
      this.#longRest = rest;
      this.#longEndedAtMs = nowMs;
    }
    if (isShort) {
      this.served();
      if (turn.heldUpBy !== null) this.time.charge(turn.heldUpBy);
      return;
    }
    const work = { sender: turn.sender, tookMs, isCharged: false };
    for (const waiting of this.#waiting.keys()) waiting.heldUpBy = work;
    this.#actions.heldUp(work);
  }

  /** Long turns come first, but after each one all quick turns that had to wait for it. */
  #next(): Turn | null {
    if (this.count === 0 || this.#isOn(this.#rest)) return null;
    const waiting = [...this.#waiting.keys()].filter((turn) => !this.#rehearsing.has(turn));
    const quickOnes = waiting.filter(({ isQuick }) => isQuick);
    const quick = this.#mostDue(quickOnes);
    const sinceMs = (quickOnes[0] && this.#waiting.get(quickOnes[0])?.sinceMs) ?? Infinity;
    if (sinceMs <= this.#longEndedAtMs || this.#isOn(this.#longRest)) return quick;
    return waiting.find((turn) => !turn.isQuick && this.time.mayHold(turn.sender)) ?? quick;
  }

  /** The first turn of the client whose last one was the longest ago, so that nobody waits behind all transactions of another. */
  #mostDue(turns: readonly Turn[]): Turn | null {
    const lastOf = ({ sender }: Turn) => this.#lastTurns.get(sender) ?? 0;
    return turns.length === 0 ? null : turns.reduce((a, b) => (lastOf(b) < lastOf(a) ? b : a));
  }

  /** Whether a quick request waits, or probably comes while a long turn lasts. */
  get #isShared(): boolean {
    const unservedMs = this.#clock.monotonicMs() - this.#servedAtMs;
    return unservedMs <= LATELY_MS || this.#actions.writesWait();
  }

  /** Whether others wait for the writer now. */
  #isWaitedFor(turn: Turn): boolean {
    return this.count > (this.#waiting.has(turn) ? 1 : 0) || this.#actions.writesWait();
  }

  #isOn({ untilMs, gapMs }: Rest): boolean {
    const nowMs = this.#clock.monotonicMs();
    return nowMs < untilMs && nowMs - this.#quickAtMs < gapMs;
  }

  /** Wakes the shard loop later, when a turn that has to wait may start. */
  #watch(): void {
    if (this.#timer !== null || this.count === 0) return;
    const rest = [this.#rest, this.#longRest].find((one) => this.#isOn(one));
    const leftMs = (rest?.untilMs ?? 0) - this.#clock.monotonicMs();
    const delayMs = rest === undefined ? SENDERS_CHECK_MS : Math.min(leftMs, rest.gapMs);
    this.#timer = this.#clock.after(delayMs, () => {
      this.#timer = null;
      this.#actions.wake();
    });
  }

  #lateness({ isQuick, sender }: Turn): MyceliumError {
    if (isQuick || this.time.mayHold(sender)) return locked("others have used it all the time");
    return new MyceliumError(
      "OVERLOADED",
      "Cannot write now: this write takes long, and others already had to wait for long writes of this client; " +
        "retry later, or split it",
    );
  }
}

export function locked(why: string): MyceliumError {
  const message = `Cannot write now: database is locked: ${why}; retry later`;
  return new MyceliumError("OVERLOADED", message);
}

const STOPPED = ["SQLITE_INTERRUPT", "SQLITE_NOMEM"];

/**
 * Whether a statement ran into the deadline, or the process grew too much meanwhile, for which others may be the reason.
 */
export function wasStopped({ steps }: ProgramResult): boolean {
  return steps.some((step) => step?.ok === false && STOPPED.includes(step.error.code));
}
