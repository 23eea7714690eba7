/**
 * Generates the entries of a cursor while the client reads them. A batch is run as in a pipeline. But a single read
 * with too many rows for one answer is run again on its own snapshot and returns them in pieces, without a limit.
 * Source: Hrana 3, "Cursor entries".
 */

import { freeBytes, present, utf8 } from "../../base/index.ts";
import {
  AS_LINES,
  type CursorEntry,
  encodeCursorEntries,
  encodeRowEntries,
  encodeRowEntry,
  encodeStepBegin,
  encodeStepEnd,
  encodeStepError,
  hranaErrorOfSql,
  piecesOfRows,
  ResponseBudget,
  type StepRef,
} from "../../domain/hrana/index.ts";
import {
  PackedRows,
  type ProgramResult,
  type Row,
  type Rows,
  type Statement,
} from "../../domain/sql/index.ts";
import type { Clock, SqlTransaction, Timer } from "../../ports/index.ts";
import { hranaErrorOf } from "./body.ts";
import type { GatewayLimits } from "./options.ts";
import { resolveSteps, runBatch } from "./pipeline.ts";
import { kindOf } from "./plan.ts";
import { type Call, closeTransaction, type SqlStream } from "./stream.ts";

const SQLITE_TOOBIG = 18;
/** The engine decides the size of the pieces. */
const NO_LIMITS = { rowCountMax: Number.POSITIVE_INFINITY, sizeMax: Number.POSITIVE_INFINITY };
const IDLE_MESSAGE =
  "Cannot go on with the cursor: its rows were not taken for too long; ask again and read faster";

/** Returns the next entries; null at the end. */
type More = () => Promise<Iterable<CursorEntry> | null>;
const PIECE_LENGTH = 65_536;
/** In bytes. Short lists of rows count as if each had the same size. */
const LIST_SIZE = 8_192;

export class CursorEntries {
  #current: Iterator<CursorEntry>;
  /** The remaining rows of the last entry. */
  #rows: Iterator<Row> | null = null;
  readonly #more: More;
  /** Call it at the end, or when the client stops reading. */
  readonly close: () => void;

  constructor(first: Iterable<CursorEntry>, more: More = async () => null, close = () => {}) {
    this.#current = first[Symbol.iterator]();
    this.#more = more;
    this.close = close;
  }

  /** The next entries, up to a number or total length. */
  async take(
    countMax: number,
    lengthMax: number,
  ): Promise<{ readonly entries: readonly string[]; readonly done: boolean }> {
    const entries: string[] = [];
    let length = 0;
    while (entries.length < countMax && length < lengthMax) {
      const row = this.#rows?.next();
      if (row === undefined || row.done === true) {
        const next = await this.#next();
        if (next === null) return { entries, done: true };
        this.#rows = typeof next === "string" ? null : next[Symbol.iterator]();
        if (typeof next !== "string") continue;
        entries.push(next);
      } else entries.push(encodeRowEntry(row.value));
      length += entries.at(-1)?.length ?? 0;
    }
    return { entries, done: false };
  }

  /** All entries as lines after `head`. A piece can be reused when the next one is requested. */
  async *pieces(head: string): AsyncGenerator<Uint8Array> {
    let text = head;
    for (let next = await this.#next(); next !== null; next = await this.#next()) {
      if (typeof next === "string") text += next;
      if (typeof next === "string" && text.length < PIECE_LENGTH) continue;
      yield utf8(text);
      text = "";
      if (typeof next !== "string") yield* piecesOfRows(next, AS_LINES);
    }
    yield utf8(text);
  }

  async #next(): Promise<CursorEntry | null> {
    for (;;) {
      const next = this.#current.next();
      if (next.done !== true) return next.value;
      const more = await this.#more();
      if (more === null) return null;
      this.#current = more[Symbol.iterator]();
    }
  }
}

/** Runs the batch of a cursor. Rejects only on a bug. */
export async function openCursor(
  stream: SqlStream,
  refs: readonly StepRef[],
  call: Call,
  { clock, limits }: { readonly clock: Clock; readonly limits: GatewayLimits },
): Promise<CursorEntries> {
  const held = new ResponseBudget(limits.cursor, call);
  try {
    const outcome = await runBatch(stream, refs, call);
    if (stream.isAutocommit && isOneTooLong(outcome)) {
      const { statement } = present(resolveSteps(stream, refs)[0], "the only step");
      if (kindOf(statement.sql).type === "read") {
        const snapshot = await stream.openSnapshot();
        return new PieceReader(snapshot, statement, call, clock, limits).entries;
      }
    }
    for (const step of outcome.steps) {
      const rows = step?.ok === true ? step.result.rows : [];
      if (rows instanceof PackedRows) held.addPacked(rows);
      else held.add(0, LIST_SIZE);
    }
    const entries = encodeCursorEntries(outcome, new ResponseBudget(limits.cursor));
    return new CursorEntries(entries, undefined, () => held.end());
  } catch (error) {
    held.end();
    return new CursorEntries([encodeStepError(0, hranaErrorOf(error))]);
  }
}

function isOneTooLong({ steps }: ProgramResult): boolean {
  const [step] = steps;
  return steps.length === 1 && step?.ok === false && step.error.extendedCode === SQLITE_TOOBIG;
}

function* entriesOf(begin: string | null, rows: Rows): Generator<CursorEntry> {
  if (begin !== null) yield begin;
  yield* encodeRowEntries(rows, new ResponseBudget(NO_LIMITS));
}

/** Reads rows from a snapshot in pieces, and releases it at the end or when the client stops reading. */
class PieceReader {
  readonly entries: CursorEntries;
  readonly #snapshot: SqlTransaction;
  readonly #statement: Statement;
  readonly #call: Call;
  readonly #clock: Clock;
  readonly #limits: GatewayLimits;
  #hasBegun = false;
  /** The last piece. It is not needed any more when the next one is asked for. */
  #rows: Rows = [];
  #isOpen = true;
  #wasIdle = false;
  #idle: Timer;

  constructor(
    snapshot: SqlTransaction,
    statement: Statement,
    call: Call,
    clock: Clock,
    limits: GatewayLimits,
  ) {
    this.#snapshot = snapshot;
    this.#statement = { ...statement, inPieces: true };
    this.#call = call;
    this.#clock = clock;
    this.#limits = limits;
    this.#idle = this.#untilIdle();
    this.entries = new CursorEntries(
      [],
      () => this.#more(),
      () => this.#end(),
    );
  }

  async #more(): Promise<Iterable<CursorEntry> | null> {
    if (this.#wasIdle) {
      this.#wasIdle = false;
      return [encodeStepError(0, { code: "CURSOR_IDLE", message: IDLE_MESSAGE })];
    }
    if (!this.#isOpen) return null;
    this.#idle.cancel();
    if (this.#rows instanceof PackedRows) freeBytes(this.#rows.bytes);
    this.#rows = [];
    try {
      this.#call.checkToken();
      const program = { steps: [{ statement: this.#statement, condition: null }] };
      const { steps } = await this.#snapshot.step(program, this.#limits.readDeadlineMs);
      const outcome = present(steps[0], "the outcome of an unconditional step");
      if (!outcome.ok) return this.#last(encodeStepError(0, hranaErrorOfSql(outcome.error)));
      const { rows, columns } = outcome.result;
      this.#rows = rows;
      if (rows.length === 0) return this.#last(encodeStepEnd(outcome.result));
      this.#idle = this.#untilIdle();
      const begin = this.#hasBegun ? null : encodeStepBegin(0, columns);
      this.#hasBegun = true;
      return entriesOf(begin, rows);
    } catch (error) {
      return this.#last(encodeStepError(0, hranaErrorOf(error)));
    }
  }

  #last(...entries: string[]): Iterable<CursorEntry> {
    this.#end();
    return entries;
  }

  #untilIdle(): Timer {
    return this.#clock.after(this.#limits.streamIdleMs, () => {
      this.#wasIdle = true;
      this.#end();
    });
  }

  #end(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#idle.cancel();
    void closeTransaction(this.#snapshot);
  }
}
