/**
 * Interactive transactions on the leader: runs their statements while they have the writer. Between their turns the
 * leader stores nothing about them; their clients' nodes remember the statements and send them again for the next turn.
 */

import { errorCodeOf, MyceliumError, type NodeId, present } from "../../../base/index.ts";
import type { PagePart } from "../../../domain/replication/index.ts";
import { LONG_WRITE_ADVICE } from "../../../domain/sql/index.ts";
import type { InteractiveAnswer, NoRepetition } from "../../../ports/index.ts";
import { notLeader } from "../leader-batches.ts";
import type { Opening, TransactionAnswer, TransactionStep } from "../rpc.ts";
import { CLOCK_OFF_MAX_MS, type ShardContext } from "../shard-context.ts";
import { holdOf, InteractiveLane, type InteractiveSession } from "./interactive-lane.ts";
import { unlessOthersWait } from "./long-work.ts";
import { locked, type TurnLine, wasStopped } from "./turn-line.ts";

export class InteractiveHost {
  readonly #context: ShardContext;
  readonly #line: TurnLine;
  readonly #lane: InteractiveLane;
  readonly #writesWait: () => boolean;
  /** The transactions that wait for a turn and the one that has it, by node and id. */
  readonly #sessions = new Map<string, InteractiveSession>();
  /** Whether the current transaction is open on the database. */
  #isHolding = false;

  constructor(context: ShardContext, line: TurnLine, writesWait: () => boolean) {
    this.#context = context;
    this.#line = line;
    this.#writesWait = writesWait;
    this.#lane = new InteractiveLane(context.options.clock, context.options.limits, {
      writesWait,
      setAside: (session) => this.#setAside(session),
    });
  }

  /** True while a transaction holds the writer. */
  get holding(): boolean {
    return this.#isHolding;
  }

  get count(): number {
    return this.#sessions.size;
  }

  /** Another request waits for the writer, so an idle transaction has less time left. */
  wanted(): void {
    this.#lane.wanted();
  }

  /**
   * Runs statements of a transaction; `opening` is given at the start of a turn. Rejects with SET_ASIDE if the turn
   * is over, and with CONFLICT if the transaction cannot continue. After NOT_LEADER or OVERLOADED nothing was run.
   */
  async step(author: NodeId, step: TransactionStep): Promise<TransactionAnswer> {
    const { id, opening, program, deadlineMs } = step;
    if (opening !== null) return await this.#enter(author, step, opening);
    const session = this.#session(author, id, false);
    const { database } = this.#context.options;
    this.#lane.use(session);
    const leftMs = this.#line.nextMaxMs(session, session.workMs);
    const hold = holdOf(session);
    let workMs = 0;
    try {
      const answer = await this.#onDatabase(session, () =>
        unlessOthersWait(
          this.#context,
          hold,
          database.stepInteractive(program, Math.min(deadlineMs, leftMs)),
        ),
      );
      workMs = answer.workMs;
      // Another turn helps if this one was short, or if pauses have used up its time.
      const hadLess = leftMs < deadlineMs || hold.leftMs() <= 0;
      if (wasStopped(answer.result) && hadLess && session.workMs + workMs < hold.maxMs) {
        session.workMs += workMs;
        this.#setAside(session);
      }
      if (this.#lane.current !== session) throw setAside();
      return answerIn(session, answer);
    } finally {
      this.#lane.pause(session, workMs);
    }
  }

  /** Replicates an ended transaction. */
  async seal(author: NodeId, id: string): Promise<void> {
    const context = this.#context;
    const session = this.#session(author, id, true);
    this.#lane.use(session);
    const { term } = context.leadership;
    try {
      const part = await this.#onDatabase(session, () =>
        context.options.database.sealInteractive(),
      );
      if (this.#lane.current !== session || !context.leads(term)) throw notLeader();
      if (part !== null && session.context !== null) {
        const startedMs = context.options.clock.monotonicMs();
        await this.#propose(session, session.context.timeMs, part);
        const tookMs = context.options.clock.monotonicMs() - startedMs;
        // Others also had to wait until a large change was in the log.
        if (tookMs > context.options.limits.quickWriteMs) this.#line.ended(session, tookMs);
        return;
      }
    } finally {
      this.#end(session);
    }
    await context.confirmLed();
  }

  /** Ends a transaction that its client has given up. */
  close(author: NodeId, id: string): void {
    const session = this.#sessions.get(nameOf(author, id));
    if (session === undefined) return;
    this.#line.refuse(session, setAside());
    session.isGivenUp = true;
    if (!session.isBusy) this.#end(session);
  }

  /** Ends the turn under way. */
  endCurrent(): void {
    const session = this.#lane.current;
    if (session !== null) this.#end(session);
  }

  /** Queues for a turn, which begins with this statement. */
  #enter(author: NodeId, step: TransactionStep, opening: Opening): Promise<TransactionAnswer> {
    const context = this.#context;
    const { authority, clock, limits } = context.options;
    if (!context.leads() || context.hasWrongClock()) throw notLeader();
    const aheadMs = (opening.context?.timeMs ?? 0) - context.nowPinnedMs();
    if (!authority.mayWrite(author) || aheadMs > CLOCK_OFF_MAX_MS) {
      throw new MyceliumError(
        "FORBIDDEN",
        "Cannot run a transaction: its sender is not a validator, or its time is in the future",
      );
    }
    if (this.count > limits.interactiveWaitingMax) {
      throw locked(`${this.count} other transactions are open already`);
    }
    const name = nameOf(author, step.id);
    const { promise, resolve, reject } = Promise.withResolvers<TransactionAnswer>();
    const { record, ...given } = opening;
    const session: InteractiveSession = {
      ...given,
      ...{ author, id: step.id },
      beginning: { record, step },
      sizeBytes: record.length,
      isQuick: true,
      ...{ rehearse: null, stopped: null },
      heldUpBy: null,
      hold: null,
      run: async () => {
        const answer = await this.#open(session);
        if (answer !== null) resolve(answer);
      },
      refuse: (error) => {
        this.#sessions.delete(name);
        reject(error);
      },
      isEnded: false,
      isBusy: false,
      isGivenUp: false,
      hasLost: false,
      workMs: 0,
      usedAtMs: clock.monotonicMs(),
      pausedMs: 0,
    };
    this.#line.enter(session);
    this.#sessions.set(name, session);
    this.#lane.wanted();
    this.#context.wake();
    return promise;
  }

  /** Starts the session's turn. Null if it has to wait or was refused. */
  async #open(session: InteractiveSession): Promise<TransactionAnswer | null> {
    const context = this.#context;
    const { clock, database, limits } = context.options;
    const { term } = context.leadership;
    const pinned = session.context ?? context.newBatchContext();
    const { isQuick, role } = session;
    const { record, step } = present(session.beginning, "the beginning of a turn");
    const startedMs = clock.monotonicMs();
    const maxMs = this.#line.maxMs(session);
    const opening = { context: pinned, role, record, program: step.program };
    session.hold = this.#line.hold(session);
    let answer: InteractiveAnswer | NoRepetition;
    try {
      const begun = database.beginInteractive({
        ...opening,
        repetitionMs: Math.min(limits.longWriteMs, maxMs),
        deadlineMs: Math.min(step.deadlineMs, maxMs),
      });
      answer = await unlessOthersWait(context, session.hold, begun);
    } catch (error) {
      this.#line.refuse(session, this.#refusalOf(error));
      return null;
    }
    if (isQuick && Number.isFinite(maxMs) && isUnfinished(answer)) {
      // Its time was too short, so it waits for a longer turn.
      this.#line.time.stopped(maxMs);
      session.rehearse = (time) => database.rehearse({ ...opening, ...time }, session.sender);
      context.rollback();
      this.#line.putBack(session);
      return null;
    }
    if (typeof answer === "string") {
      this.#line.conflict(session, conflict(answer));
      // Others have waited for the repetition all the same.
      this.#line.ended(session, clock.monotonicMs() - startedMs);
      return null;
    }
    if (!context.leads(term) || !this.#line.leave(session)) {
      context.rollback();
      // The time is charged to the client even if it has disconnected meanwhile.
      this.#line.ended(session, clock.monotonicMs() - startedMs);
      return null;
    }
    session.context = pinned;
    session.beginning = null;
    session.rehearse = null;
    session.hasLost = this.#line.hasLost(session);
    this.#isHolding = true;
    this.#lane.grant(session, startedMs, this.#line.count > 0 || this.#writesWait());
    const result = this.#line.explain(answer.result, session);
    const granted = answerIn(session, { ...answer, result });
    this.#lane.pause(session, answer.workMs);
    return granted;
  }

  #session(author: NodeId, id: string, isEnded: boolean): InteractiveSession {
    const session = this.#sessions.get(nameOf(author, id));
    if (session === undefined || session !== this.#lane.current) throw setAside();
    if (!session.isBusy && session.isEnded === isEnded) return session;
    const message = "Cannot use the transaction: another call on it is under way";
    throw new MyceliumError("BAD_ARGUMENT", message);
  }

  async #onDatabase<T>(session: InteractiveSession, call: () => Promise<T>): Promise<T> {
    try {
      return await call();
    } catch (error) {
      if (errorCodeOf(error) === "STATE_CORRUPT") this.#end(session);
      throw this.#refusalOf(error);
    }
  }

  /** Handles a failure of this machine and returns the error for the client; throws on a bug. */
  #refusalOf(error: unknown): MyceliumError {
    if (!(error instanceof MyceliumError)) throw error;
    if (error.code === "DISK_FULL") this.#context.giveWayForRoom();
    if (error.code === "WRITER_STUCK") this.#context.giveWayForHanging(error.message);
    if (error.code !== "STATE_CORRUPT") return error;
    this.#context.onCorrupt(error.message);
    return notLeader();
  }

  /** Proposes the open transaction to the log. Resolves when it is committed. */
  #propose(session: InteractiveSession, timeMs: number, part: PagePart): Promise<void> {
    return new Promise<void>((resolve, reject) => {
      const hold = holdOf(session);
      if (!this.#context.propose(timeMs, part, resolve, reject, hold)) return reject(notLeader());
      this.#release(session);
    });
  }

  #setAside(session: InteractiveSession): void {
    this.#context.options.metrics.count("mycelium_store_transactions_set_aside_total");
    this.#end(session);
  }

  #end(session: InteractiveSession): void {
    if (this.#lane.current !== session) return;
    this.#release(session);
    this.#context.rollback();
    this.#context.wake();
  }

  #release(session: InteractiveSession): void {
    this.#sessions.delete(nameOf(session.author, session.id));
    // The time must be charged before the next transaction starts.
    this.#line.ended(session, this.#lane.release(session));
    this.#isHolding = false;
  }
}

function isUnfinished(answer: InteractiveAnswer | NoRepetition): boolean {
  return typeof answer === "string" ? answer === "unfinished" : wasStopped(answer.result);
}

function nameOf(author: NodeId, id: string): string {
  return `${author} ${id}`;
}

/** Builds the answer to the statements that the session has just run. */
function answerIn(session: InteractiveSession, answer: InteractiveAnswer): TransactionAnswer {
  session.isEnded = answer.result.autocommit;
  const { result, fingerprint } = answer;
  return {
    result,
    fingerprint,
    context: present(session.context, "the context of a turn"),
  };
}

function setAside(): MyceliumError {
  return new MyceliumError("SET_ASIDE", "Cannot go on here: the transaction's turn is over");
}

export function conflict(why: NoRepetition): MyceliumError {
  const message =
    why === "changed"
      ? "database is locked: others changed what this transaction had read; it was rolled back: run it again from its BEGIN"
      : "database is locked: others had to write, and this transaction has done too much to wait for it or to repeat it; it " +
        `was rolled back: run it again from its BEGIN, or ${LONG_WRITE_ADVICE}`;
  return new MyceliumError("CONFLICT", message);
}
