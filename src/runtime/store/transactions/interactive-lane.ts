/**
 * Decides how long an interactive transaction may keep the leader's writer. Its turn begins with a statement and
 * lasts while the client sends the next ones quickly. After that it is set aside, and its next statement waits for
 * another turn (`TurnLine`). DESIGN.md ("Interactive transactions") explains the rules.
 */

import { type NodeId, present } from "../../../base/index.ts";
import type { BatchContext } from "../../../domain/replication/index.ts";
import type { SqlRole } from "../../../domain/sql/index.ts";
import type { Clock, Timer } from "../../../ports/index.ts";
import type { ShardLimits } from "../options.ts";
import type { TransactionStep } from "../rpc.ts";
import type { Hold } from "./long-work.ts";
import type { Turn } from "./turn-line.ts";

/** Longest pause of a transaction while others wait, if pauses were in vain lately. */
const SHORT_PAUSE_MS = 5;
/** Weight of the latest pause in the average of clients. */
const LATEST_SHARE = 0.1;
/** After a pause in vain, only short pauses are allowed for this many times its length. */
const IMPATIENCE_FACTOR = 20;
/**
 * Longest pause while nobody waits. Generous, because clients on busy machines are slow and not every transaction can
 * be repeated.
 */
const UNWANTED_PAUSE_MS = 10_000;

/** A transaction while it waits for its turn and has it. */
export interface InteractiveSession extends Turn {
  readonly author: NodeId;
  readonly id: string;
  readonly role: SqlRole;
  /** Its statements of earlier turns and the first ones of this turn; null once they have run, because they may be long. */
  beginning: { readonly record: Uint8Array; readonly step: TransactionStep } | null;
  /** Measures how long others wait for this turn; null until it gets the writer. */
  hold: Hold | null;
  /** Null before its first turn. */
  context: BatchContext | null;
  /** Whether its COMMIT or ROLLBACK has run, so that it only waits for its client's node to seal it. */
  isEnded: boolean;
  isBusy: boolean;
  /** Whether its client has gone; the turn then ends after the running statement. */
  isGivenUp: boolean;
  /** Whether its client has lost one to others before, so that it gets more time for its pauses. */
  hasLost: boolean;
  /** Milliseconds that running it again would take. */
  workMs: number;
  usedAtMs: number;
  /** Milliseconds that others have waited for its client in this turn. */
  pausedMs: number;
}

export interface LaneActions {
  /** Ends the turn, because the client is too slow or others have waited too long. */
  readonly setAside: (session: InteractiveSession) => void;
  readonly writesWait: () => boolean;
}

export class InteractiveLane {
  readonly #clock: Clock;
  readonly #limits: ShardLimits;
  readonly #actions: LaneActions;
  #current: InteractiveSession | null = null;
  #timer: Timer | null = null;
  /** Since when other transactions or writes wait for the current one. */
  #wantedSinceMs: number | null = null;
  #impatientUntilMs = Number.NEGATIVE_INFINITY;
  /** The same for clients that have lost a transaction. */
  #strictUntilMs = Number.NEGATIVE_INFINITY;
  /** Share of clients that came back within a short pause. */
  #promptShare = 1;

  constructor(clock: Clock, limits: ShardLimits, actions: LaneActions) {
    this.#clock = clock;
    this.#limits = limits;
    this.#actions = actions;
  }

  get current(): InteractiveSession | null {
    return this.#current;
  }

  /** The session has the writer since `sinceMs`. */
  grant(session: InteractiveSession, sinceMs: number, isWanted: boolean): void {
    this.#current = session;
    this.#wantedSinceMs = isWanted ? sinceMs : null;
  }

  /** Another request waits for the current transaction. */
  wanted(): void {
    if (this.#current === null) return;
    this.#wantedSinceMs ??= this.#clock.monotonicMs();
    this.#watchPause();
  }

  /** The client has sent its next statement. */
  use(session: InteractiveSession): void {
    session.isBusy = true;
    session.pausedMs += this.#vainMs(session);
    const pauseMs = this.#clock.monotonicMs() - session.usedAtMs;
    if (!session.isEnded) this.#learn(pauseMs <= SHORT_PAUSE_MS);
    this.#timer?.cancel();
  }

  /** The client has been answered, after `workMs` of work. */
  pause(session: InteractiveSession, workMs: number): void {
    session.isBusy = false;
    session.workMs += workMs;
    if (session.workMs > this.#limits.quickWriteMs) session.isQuick = false;
    session.usedAtMs = this.#clock.monotonicMs();
    if (this.#current !== session) return;
    const isOver = session.isGivenUp || (!session.isEnded && holdOf(session).leftMs() <= 0);
    if (isOver) this.#actions.setAside(session);
    else this.#watchPause();
  }

  /** Ends the session's turn and returns how long it used the writer, in milliseconds. */
  release(session: InteractiveSession): number {
    let tookMs = session.workMs + session.pausedMs;
    if (!session.isBusy) {
      tookMs += this.#vainMs(session);
      this.#notePauseInVain(session);
    }
    this.#current = null;
    this.#wantedSinceMs = null;
    this.#timer?.cancel();
    return tookMs;
  }

  /** Milliseconds that others have waited for the client since its last answer. */
  #vainMs(session: InteractiveSession): number {
    if (this.#wantedSinceMs === null) return 0;
    return this.#clock.monotonicMs() - Math.max(session.usedAtMs, this.#wantedSinceMs);
  }

  #watchPause(): void {
    this.#timer?.cancel();
    const session = this.#current;
    if (session === null || session.isBusy) return;
    const pauseLeftMs = session.usedAtMs + this.#pauseMaxMs(session) - this.#clock.monotonicMs();
    const isLimited = this.#wantedSinceMs !== null && !session.isEnded;
    const delayMs = Math.max(
      0,
      isLimited ? Math.min(pauseLeftMs, holdOf(session).leftMs()) : pauseLeftMs,
    );
    this.#timer = this.#clock.after(delayMs, () => this.#actions.setAside(session));
  }

  #pauseMaxMs(session: InteractiveSession): number {
    const { interactivePausesMs } = this.#limits;
    if (this.#wantedSinceMs === null) return Math.max(UNWANTED_PAUSE_MS, session.workMs);
    // Only the message of the client's node is missing, which no client can delay.
    if (session.isEnded) return interactivePausesMs;
    // Waiting as long as a repetition would take costs at most twice as much as the better choice.
    const pauseMs = Math.max(this.#patienceMs(session), session.workMs);
    if (session.hasLost) return pauseMs;
    const leftMs = Math.max(interactivePausesMs, session.workMs) - session.pausedMs;
    return Math.min(pauseMs, Math.max(0, leftMs));
  }

  #patienceMs({ hasLost }: InteractiveSession): number {
    const { interactivePauseMs, interactivePausesMs } = this.#limits;
    const untilMs = hasLost ? this.#strictUntilMs : this.#impatientUntilMs;
    if (this.#clock.monotonicMs() < untilMs) return SHORT_PAUSE_MS * this.#promptShare;
    // If only transactions wait, more time is allowed: they pause as well, and could change what this one has read.
    return this.#actions.writesWait() && !hasLost ? interactivePauseMs : interactivePausesMs;
  }

  #learn(isPrompt: boolean): void {
    this.#promptShare += LATEST_SHARE * ((isPrompt ? 1 : 0) - this.#promptShare);
  }

  /** The client did not come back in time or gave up. */
  #notePauseInVain(session: InteractiveSession): void {
    this.#learn(false);
    const vainMs = this.#vainMs(session);
    if (vainMs <= SHORT_PAUSE_MS) return;
    const untilMs = this.#clock.monotonicMs() + IMPATIENCE_FACTOR * vainMs;
    if (session.hasLost) this.#strictUntilMs = untilMs;
    else this.#impatientUntilMs = untilMs;
  }
}

export function holdOf({ hold }: InteractiveSession): Hold {
  return present(hold, "the hold of a turn that has the writer");
}
