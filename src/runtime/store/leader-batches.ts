/**
 * The leader's batches: collects requests, runs them as one transaction, and proposes the changed pages. When the log
 * has committed the entry, the transaction is committed and the clients are answered.
 */

import {
  assert,
  errorCodeOf,
  type LogIndex,
  MyceliumError,
  type NodeId,
  present,
} from "../../base/index.ts";
import {
  type BatchContext,
  type BundlePart,
  requestsOfParts,
} from "../../domain/replication/index.ts";
import { type ProgramResult, TransactionRecord } from "../../domain/sql/index.ts";
import type { BatchOutcome } from "../../ports/index.ts";
import { BatchGathering, type LocalRequests } from "./batch-gathering.ts";
import { DISK_PROBLEM, diskFull, type ShardContext } from "./shard-context.ts";
import { type Hold, unlessOthersWait } from "./transactions/long-work.ts";
import { type Turn, type TurnLine, wasStopped } from "./transactions/turn-line.ts";
import type { LongWork } from "./transactions/writer-time.ts";
import { type Bundle, WriteQueue, type WriteTask } from "./write-queue.ts";

/**
 * More turns for a write that had enough memory in its rehearsal. In a turn, what this process does besides counts, too.
 */
const MORE_TRIES = 3;
/** Failures of this machine, which are no bugs. CLOSED: the shard was closed here. */
const KNOWN_FAILURES = new Set(["CLOSED", "DISK_FULL", "STATE_CORRUPT", "WRITER_STUCK"]);

export class LeaderBatches {
  readonly #context: ShardContext;
  readonly #queue = new WriteQueue();
  /** The queue of writes that take too long for a batch. */
  readonly #line: TurnLine;
  readonly gathering: BatchGathering;
  readonly #localRequests: () => LocalRequests;

  constructor(context: ShardContext, line: TurnLine, localRequests: () => LocalRequests) {
    this.#context = context;
    this.#line = line;
    this.gathering = new BatchGathering(context);
    this.#localRequests = localRequests;
  }

  get queuedCount(): number {
    return this.#queue.count;
  }

  /** Number of waiting writes that are not in a batch yet. */
  get waitingCount(): number {
    return this.queuedCount + this.#localRequests().waitingCount();
  }

  /** Queues the requests of a bundle. Throws OVERLOADED if the queue is full. */
  submit(from: NodeId, bundle: Bundle): Promise<ProgramResult>[] {
    if (this.#context.problems.has(DISK_PROBLEM)) throw diskFull();
    const { queueCountMax, queueBytesMax } = this.#context.options.limits;
    if (this.#queue.isFullFor(from, { countMax: queueCountMax, bytesMax: queueBytesMax })) {
      const message = `Cannot accept the write: ${this.queuedCount} others wait already; retry later`;
      throw new MyceliumError("OVERLOADED", message);
    }
    const results = Array.from(
      { length: bundle.requestCount },
      (_, position) =>
        new Promise<ProgramResult>((resolve, reject) => {
          const { sender } = bundle;
          const alone = sender !== null;
          const task = { from, bundle, position, alone, heldUpBy: null, resolve, reject };
          if (sender === null) this.#queue.push(task);
          else this.#enterLine(task, sender);
        }),
    );
    this.gathering.arrived(this.waitingCount);
    return results;
  }

  /** Refuses all waiting writes. */
  refuseAll(error: MyceliumError): void {
    for (const task of this.#queue.drain()) task.reject(error);
  }

  /** Notes that all waiting writes were delayed by this work. */
  heldUp(work: LongWork): void {
    this.#localRequests().gather();
    this.#queue.heldUpBy(work);
  }

  /** Runs the next batch and proposes it. */
  async run(): Promise<void> {
    const { batchCountMax, batchBytesMax } = this.#context.options.limits;
    const tasks = this.#queue.take({ countMax: batchCountMax, bytesMax: batchBytesMax });
    this.gathering.took(tasks.length);
    if (tasks.length > 0) await this.#run(tasks, this.#line.time.quickMs);
  }

  /** A long write gets a turn with the writer alone, for its full time limit. */
  #enterLine(given: WriteTask, sender: string): void {
    const { clock, database, limits } = this.#context.options;
    let endedMs: number | null = null;
    /** Others also wait until a large change is in the log. */
    const charged = <T>(settle: (value: T) => void) => {
      return (value: T) => {
        const tookMs = clock.monotonicMs() - (endedMs ?? Number.POSITIVE_INFINITY);
        if (tookMs > limits.quickWriteMs) this.#line.ended(turn, tookMs);
        settle(value);
      };
    };
    const { reject, resolve } = given;
    let triesLeft = 0;
    const explain = (result: ProgramResult) => {
      if (turn.stopped !== null || triesLeft-- <= 0 || !isOutOfMemory(result)) {
        return resolve(this.#line.explain(result, turn));
      }
      try {
        this.#line.enter(turn);
        this.#context.wake();
      } catch (error) {
        reject(error as MyceliumError);
      }
    };
    const task = { ...given, resolve: charged(explain), reject: charged(reject) };
    const turn: Turn = {
      sender,
      sizeBytes: task.bundle.payload.length,
      isQuick: false,
      rehearse: (time) => {
        triesLeft = MORE_TRIES;
        const [request] = requestsOfParts(partsOfTasks([task]));
        const { role, program } = present(request, "the request of a long write");
        const context = this.#context.newBatchContext();
        const record = new TransactionRecord().bytes();
        return database.rehearse({ context, role, record, program, ...time }, sender);
      },
      stopped: null,
      heldUpBy: null,
      run: async () => {
        this.#line.leave(turn);
        const startedMs = clock.monotonicMs();
        await this.#run([task], Math.min(limits.longWriteMs, this.#line.maxMs(turn)), turn);
        endedMs = clock.monotonicMs();
        this.#line.ended(turn, endedMs - startedMs);
      },
      refuse: task.reject,
    };
    this.#line.enter(turn);
    this.#line.rehearse(turn);
  }

  /** `turn` is that of a long write. */
  async #run(
    tasks: readonly WriteTask[],
    deadlineMs: number,
    turn: Turn | null = null,
  ): Promise<void> {
    const context = this.#context;
    const { database, metrics } = context.options;
    const { term } = context.leadership;
    const pinned = context.newBatchContext();
    const alone = tasks[0]?.alone === true;
    const hold = turn && this.#line.hold(turn);
    let outcome: BatchOutcome;
    try {
      const ran = database.runBatch(pinned, partsOfTasks(tasks), { alone, deadlineMs });
      outcome = await (hold === null ? ran : unlessOthersWait(context, hold, ran));
    } catch (error) {
      return this.#failed(tasks, error);
    }
    metrics.count("mycelium_store_batches_total");
    if (context.leads(term)) return this.#finish(tasks, pinned, outcome, deadlineMs, hold);
    context.rollback();
    for (const task of tasks) task.reject(notLeader());
  }

  #finish(
    tasks: readonly WriteTask[],
    pinned: BatchContext,
    outcome: BatchOutcome,
    deadlineMs: number,
    hold: Hold | null,
  ): void {
    const ended = this.#sort(tasks, outcome, deadlineMs);
    if (ended.some(({ result }) => isForLackOfRoom(result))) this.#context.giveWayForRoom();
    const reply = () => {
      this.gathering.answered(this.waitingCount);
      for (const { task, result } of ended) task.resolve(result);
    };
    const refuse = (error: MyceliumError) => {
      for (const { task } of ended) task.reject(error);
    };
    if (outcome.part === null) {
      // The batch changed nothing, but its answers depend on what was read, so this node must still be the leader.
      this.#context.confirmLed().then(reply, refuse);
      return;
    }
    if (this.#context.propose(pinned.timeMs, outcome.part, reply, refuse, hold)) return;
    this.#context.rollback();
    refuse(notLeader());
  }

  /**
   * Sorts the requests after a batch: finished ones are answered, and slow ones are sent back to be set aside. Of those that
   * were not run, a schema change comes next. The others wait behind what has arrived since, which may be quick.
   */
  #sort(tasks: readonly WriteTask[], outcome: BatchOutcome, deadlineMs: number) {
    const ended: { task: WriteTask; result: ProgramResult }[] = [];
    const alone: WriteTask[] = [];
    let limitMs = deadlineMs;
    tasks.forEach((task, i) => {
      const one = outcome.outcomes[i];
      assert(one !== undefined, "a request ran without an outcome");
      if (one.kind === "later") this.#queue.push(task);
      else if (one.kind === "alone") {
        task.alone = true;
        alone.push(task);
      } else if (task.bundle.sender === null && wasStopped(one.result)) {
        this.#line.time.stopped(limitMs);
        limitMs /= 2;
        task.reject(setAside());
      } else {
        if (task.heldUpBy !== null) this.#line.time.charge(task.heldUpBy);
        if (task.bundle.sender === null) this.#line.served();
        ended.push({ task, result: one.result });
      }
    });
    for (const task of alone.reverse()) this.#queue.putBack(task);
    return ended;
  }

  #failed(tasks: readonly WriteTask[], error: unknown): void {
    const code = errorCodeOf(error);
    if (!(error instanceof MyceliumError) || !KNOWN_FAILURES.has(error.code)) throw error;
    // A hanging request must not be retried elsewhere, where it would stop one node after the other.
    const isElsewhere = code === "STATE_CORRUPT" || code === "CLOSED";
    for (const task of tasks) task.reject(isElsewhere ? notLeader() : error);
    this.#context.rollback();
    if (code === "STATE_CORRUPT") this.#context.onCorrupt(error.message);
    if (code === "DISK_FULL") this.#context.giveWayForRoom();
    if (code === "WRITER_STUCK") this.#context.giveWayForHanging(error.message);
  }
}

function isOutOfMemory({ steps }: ProgramResult): boolean {
  return steps.some((step) => step?.ok === false && step.error.code === "SQLITE_NOMEM");
}

function setAside(): MyceliumError {
  return new MyceliumError("SET_ASIDE", "Cannot write among others: the request takes long");
}

function isForLackOfRoom({ steps }: ProgramResult): boolean {
  return steps.some((step) => step?.ok === false && step.error.code === "SQLITE_FULL");
}

/** Groups tasks by bundle, keeping their order. */
function partsOfTasks(tasks: readonly WriteTask[]): BundlePart[] {
  const parts: { bundle: Bundle; positions: number[] }[] = [];
  for (const { bundle, position } of tasks) {
    const last = parts.at(-1);
    if (last?.bundle === bundle) last.positions.push(position);
    else parts.push({ bundle, positions: [position] });
  }
  return parts.map(({ bundle, positions }) => ({
    payload: bundle.payload,
    positions: positions.length === bundle.requestCount ? null : positions,
  }));
}

export function notLeader(): MyceliumError {
  return new MyceliumError("NOT_LEADER", "Cannot write here: this node does not lead the shard");
}

export function outcomeUnknown(index: LogIndex | null): MyceliumError {
  const where = index === null ? "" : ` (log index ${index})`;
  return new MyceliumError(
    "OUTCOME_UNKNOWN",
    `Cannot tell whether the write was applied${where}: the leader changed while it was under way`,
  );
}
