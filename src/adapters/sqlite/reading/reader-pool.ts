/**
 * The readers of a node. Every read begins in the quick process, together with thousands of others a second. Reads have
 * no effects, so one that takes too long there is stopped and started again in a slow process that serves only this
 * read: first for a second, then for as long as it may take. So a few endless reads do not block those that only take a
 * while. Processes start when they are needed and end when they are idle.
 */

import { MyceliumError, SharedRoom } from "../../../base/index.ts";
import {
  decodeProgramResult,
  PackedRows,
  type Program,
  type ProgramResult,
  packProgram,
  type SqlError,
} from "../../../domain/sql/index.ts";
import type { Clock, InteractiveOpening, QueryOptions } from "../../../ports/index.ts";
import { SQLITE_INTERRUPT, SQLITE_TOOBIG } from "../sql-error.ts";
import { isLocalFailure, STOPPED } from "../statements/statement-room.ts";
import type { WriterOptions } from "../writing/writer-engine.ts";
import { FairLine, QuickBudget, SlowLane } from "./lanes.ts";
import { PointReads } from "./point-reads.ts";
import { noSnapshot } from "./reader-engine.ts";
import { ReaderEnded, ReaderProcess, readersClosed } from "./reader-process.ts";
import { sizeOf } from "./reader-wire.ts";
import { type ReaderFile, type Readers, SNAPSHOT_COUNT_MAX, snapshotsFull } from "./readers.ts";

/** Size limit for requests and answers of the quick process, which all clients share. */
const QUICK_SIZE_MAX = 1_048_576;
const LONGER_MS = 1_000;
const LANE_PROCESS_COUNT_MAX = 2;
/** Limit for processes that hold snapshots. One client may have half of them, see `SharedRoom`. */
const SNAPSHOT_PROCESS_COUNT_MAX = 8;
/** Reads that the quick process has at once, so that it never waits for the next. */
const QUICK_COUNT_MAX = 16;
/** In the quick process, where most reads take less than 0.1 ms. */
const SLOW_MS = 3;
/** Time to open a file for a rehearsal, on a small and busy machine. */
const REHEARSAL_START_MS = 1_000;
/** Time to begin a read transaction. The process may have to start first, or to finish other steps. */
const OPEN_MS = 30_000;
/** How often a read is repeated if other reads have ended the quick process. */
const TRY_COUNT_MAX = 10;

interface Read {
  readonly file: ReaderFile;
  readonly program: Program;
  readonly packed: readonly Uint8Array[];
  readonly options: QueryOptions;
}

interface Snapshot {
  readonly file: ReaderFile;
  readonly reader: ReaderProcess;
  readonly sender: string;
  readonly openedAtMs: number;
}

export class ReaderPool implements Readers {
  readonly #clock: Clock;
  readonly #points: PointReads;
  #quick: ReaderProcess | null = null;
  readonly #longer: SlowLane;
  readonly #longest: SlowLane;
  readonly #rehearsals: SlowLane;
  readonly #budget: QuickBudget;
  readonly #line: FairLine;
  readonly #snapshots = new Map<number, Snapshot>();
  readonly #snapshotRoom = new SharedRoom(SNAPSHOT_COUNT_MAX);
  /** With the client for which each was started. */
  readonly #snapshotReaders = new Map<ReaderProcess, string>();
  readonly #processRoom = new SharedRoom(SNAPSHOT_PROCESS_COUNT_MAX);
  #nextSnapshot = 1;
  /** Paths of files that are being released. */
  readonly #released = new Set<string>();
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#points = new PointReads(clock);
    this.#longer = new SlowLane(clock, LANE_PROCESS_COUNT_MAX);
    // One process more than one sender may have, because these reads and writes may take a minute.
    this.#longest = new SlowLane(clock, LANE_PROCESS_COUNT_MAX + 1, "slow", LANE_PROCESS_COUNT_MAX);
    this.#rehearsals = new SlowLane(
      clock,
      LANE_PROCESS_COUNT_MAX + 1,
      "quick",
      LANE_PROCESS_COUNT_MAX,
    );
    this.#budget = new QuickBudget(clock);
    this.#line = new FairLine(clock, QUICK_COUNT_MAX, SLOW_MS);
  }

  lookUp(file: ReaderFile, program: Program): ProgramResult | null {
    return this.#isReleased(file.path) ? null : this.#points.read(file, program);
  }

  async query(file: ReaderFile, program: Program, options: QueryOptions): Promise<ProgramResult> {
    if (this.#isReleased(file.path)) throw readersClosed();
    const { snapshot } = options;
    try {
      if (snapshot !== null) return await this.#step(snapshot, program, options);
      return await this.#throughLanes({ file, program, packed: packProgram(program), options });
    } catch (error) {
      throw this.#explained(error, file, options.client?.signal.aborted === true);
    }
  }

  async rehearse(
    file: WriterOptions,
    opening: InteractiveOpening,
    sender: string,
  ): Promise<SqlError | null> {
    if (this.#isReleased(file.path)) throw readersClosed();
    const { program, ...rest } = opening;
    const timeMs = REHEARSAL_START_MS + opening.repetitionMs + opening.deadlineMs;
    return this.#rehearsals.use(sender, null, async (reader) => {
      const call = { name: "rehearse", file: reader.numberOf(file), opening: rest } as const;
      try {
        const packed = packProgram(program);
        // Several former versions of a large request may be in memory.
        if (sizeOf(packed) > QUICK_SIZE_MAX) Bun.gc(true);
        const answer = await reader.call({ ...call, program: packed }, timeMs);
        return JSON.parse(Buffer.from(answer).toString());
      } catch (error) {
        // Whatever else went wrong, the write itself will show it.
        return error instanceof ReaderEnded && error.culprit !== null
          ? STOPPED[error.culprit]
          : null;
      } finally {
        // Its memory is needed for the write itself.
        await reader.end();
      }
    });
  }

  async openSnapshot(file: ReaderFile, sender: string): Promise<number> {
    if (!this.#snapshotRoom.take(sender, 1)) throw snapshotsFull();
    const snapshot = this.#nextSnapshot++;
    const reader = this.#snapshotReader(sender);
    this.#snapshots.set(snapshot, { file, reader, sender, openedAtMs: this.#clock.monotonicMs() });
    reader.snapshotCount++;
    try {
      await reader.call({ name: "open-snapshot", file: reader.numberOf(file), snapshot }, OPEN_MS);
      return snapshot;
    } catch (error) {
      this.#forget(snapshot);
      throw this.#explained(error, file, false);
    }
  }

  async closeSnapshot(snapshot: number): Promise<void> {
    const known = this.#forget(snapshot);
    if (known === undefined || known.reader.isEnded) return;
    const { file, reader } = known;
    // The client gave up during a step.
    if (reader.snapshotCount === 0 && reader.isBusy) return reader.end();
    try {
      await reader.call({ name: "close-snapshot", file: reader.numberOf(file), snapshot }, OPEN_MS);
    } catch (error) {
      // The snapshot ended with its process.
      if (!(error instanceof ReaderEnded)) throw error;
    }
  }

  async closeSnapshots(path: string, ageMs: number): Promise<void> {
    const untilMs = this.#clock.monotonicMs() - ageMs;
    const old = [...this.#snapshots].filter(
      ([, { file, openedAtMs }]) => file.path === path && openedAtMs <= untilMs,
    );
    await Promise.all(old.map(([snapshot]) => this.closeSnapshot(snapshot)));
  }

  async release(path: string): Promise<void> {
    this.#released.add(path);
    this.#points.close(path);
    try {
      const known = this.#readers().filter((one) => one.knows(path));
      await Promise.all(known.map((one) => one.end()));
    } finally {
      this.#released.delete(path);
    }
  }

  /** Ends all readers. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#points.closeAll();
    await Promise.all(this.#readers().map((one) => one.end()));
  }

  async #throughLanes(read: Read): Promise<ProgramResult> {
    const { deadlineMs } = read.options;
    // Even receiving a long program would delay the others.
    const quick = sizeOf(read.packed) <= QUICK_SIZE_MAX ? await this.#inTurn(read) : null;
    if (quick !== null) return quick;
    if (read.options.mayTakeLong?.() === false) throw readersClosed();
    const longer = await this.#alone(this.#longer, read, LONGER_MS);
    if (!isLate(longer) || deadlineMs <= LONGER_MS) return longer;
    return this.#alone(this.#longest, read, deadlineMs);
  }

  #inTurn(read: Read): Promise<ProgramResult | null> {
    const { sender = "", client } = read.options;
    return this.#line.use(sender, async () => {
      if (client?.signal.aborted) throw readersClosed();
      // The allowed time depends on the reads before this one.
      const timeMs = this.#budget.timeMs(sender);
      const result = await this.#quickly(read, timeMs);
      if (result === null) this.#budget.lose(sender, timeMs);
      return result;
    });
  }

  /** Null when the read needs more time or memory than the quick process can share, or has a longer answer. */
  async #quickly(read: Read, timeMs: number): Promise<ProgramResult | null> {
    for (let tries = 1; ; tries++) {
      if (this.#quick === null || this.#quick.isEnded) {
        this.#quick = new ReaderProcess(this.#clock, "quick");
      }
      try {
        const file = { ...read.file, answerSizeMax: QUICK_SIZE_MAX };
        const result = await run(this.#quick, { ...read, file }, timeMs);
        const isOver = result.steps.some(
          (step) =>
            step?.ok === false &&
            (isLocalFailure(step.error) || step.error.extendedCode === SQLITE_TOOBIG),
        );
        return isOver ? null : result;
      } catch (error) {
        if (!(error instanceof ReaderEnded) || this.#isReleased(read.file.path)) throw error;
        if (error.culprit !== null) return null;
        if (tries >= TRY_COUNT_MAX) throw error;
      }
    }
  }

  #alone(lane: SlowLane, read: Read, timeMs: number): Promise<ProgramResult> {
    const { sender = "", client } = read.options;
    return lane.use(sender, client?.signal ?? null, (reader) => runToEnd(reader, read, timeMs));
  }

  async #step(snapshot: number, program: Program, options: QueryOptions): Promise<ProgramResult> {
    const known = this.#snapshots.get(snapshot);
    if (known === undefined) throw noSnapshot();
    if (known.reader.isEnded) {
      this.#forget(snapshot);
      throw noSnapshot();
    }
    const read = { file: known.file, program, packed: packProgram(program), options };
    try {
      return await runToEnd(known.reader, read, options.deadlineMs);
    } catch (error) {
      // The snapshot was closed meanwhile, or another client's step has ended the process.
      throw error instanceof ReaderEnded ? noSnapshot() : error;
    }
  }

  #forget(snapshot: number): Snapshot | undefined {
    const known = this.#snapshots.get(snapshot);
    if (known === undefined) return undefined;
    this.#snapshots.delete(snapshot);
    known.reader.snapshotCount--;
    this.#snapshotRoom.give(known.sender, 1);
    return known;
  }

  /**
   * A long step delays the others in its process. So each snapshot has a process of its own while its client has room for
   * one, and clients only share a process if there are many.
   */
  #snapshotReader(sender: string): ReaderProcess {
    for (const [reader, owner] of this.#snapshotReaders) {
      if (reader.isEnded && this.#snapshotReaders.delete(reader)) this.#processRoom.give(owner, 1);
    }
    const load = (one: ReaderProcess) => one.snapshotCount + (one.isBusy ? SNAPSHOT_COUNT_MAX : 0);
    const all = [...this.#snapshotReaders.keys()].sort((a, b) => load(a) - load(b));
    const own = all.find((one) => this.#snapshotReaders.get(one) === sender);
    const isFree = own?.snapshotCount === 0;
    const known = isFree || !this.#processRoom.take(sender, 1) ? (own ?? all[0]) : undefined;
    if (known !== undefined) return known;
    const reader = new ReaderProcess(this.#clock, "slow");
    this.#snapshotReaders.set(reader, sender);
    return reader;
  }

  #readers(): ReaderProcess[] {
    const quick = this.#quick === null ? [] : [this.#quick];
    const slow = [this.#longer, this.#longest, this.#rehearsals].flatMap((one) => one.processes);
    return [...quick, ...slow, ...this.#snapshotReaders.keys()];
  }

  #isReleased(path: string): boolean {
    return this.#isClosed || this.#released.has(path);
  }

  /** The reason for a missing answer. */
  #explained(error: unknown, file: ReaderFile, isGone: boolean): unknown {
    if (!(error instanceof ReaderEnded)) return error;
    if (this.#isReleased(file.path) || isGone) return readersClosed();
    return new MyceliumError(
      "OVERLOADED",
      "Cannot read: the reader process ended or could not start; retry, and check that this machine has free " +
        "memory",
    );
  }
}

async function run(reader: ReaderProcess, read: Read, budgetMs: number): Promise<ProgramResult> {
  const { file, packed, options } = read;
  const { role, snapshot, deadlineMs } = options;
  const timeMs = Math.min(budgetMs, deadlineMs);
  const answer = await reader.query(file, packed, { role, snapshot, timeMs });
  const result = decodeProgramResult(answer);
  // `FrameCutter` gives a long answer its own buffer, in which only one byte is before it.
  const isAlone = answer.length + 1 === answer.buffer.byteLength;
  for (const step of isAlone ? result.steps : []) {
    if (step?.ok && step.result.rows instanceof PackedRows) step.result.rows.isAlone = true;
  }
  return result;
}

/** If the process was ended because of the program, the program has failed. */
async function runToEnd(
  reader: ReaderProcess,
  read: Read,
  budgetMs: number,
): Promise<ProgramResult> {
  try {
    return await run(reader, read, budgetMs);
  } catch (error) {
    if (!(error instanceof ReaderEnded) || error.culprit === null) throw error;
    const failure = { ok: false, error: STOPPED[error.culprit] } as const;
    return { steps: read.program.steps.map(() => failure), autocommit: true };
  }
}

function isLate({ steps }: ProgramResult): boolean {
  return steps.some((step) => step?.ok === false && step.error.extendedCode === SQLITE_INTERRUPT);
}
