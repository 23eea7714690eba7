/**
 * Answers to clients, written directly as JSON text: responses to requests, bodies of `pipeline`, and lines of
 * `cursor`. Their size is counted, and TOO_LARGE is thrown beyond the limit. Large numbers of rows become text only
 * while they are sent. Source: Hrana 3, "Requests" and "Cursor entries".
 */

import {
  errorCodeOf,
  formatSizeBytes,
  freeBytes,
  fromUtf8,
  MyceliumError,
  messageOf,
  type SharedRoom,
  utf8,
} from "../../base/index.ts";
import {
  type Column,
  PackedRows,
  PackWriter,
  type ProgramResult,
  type Row,
  type SqlError,
  type StatementResult,
  type StepOutcome,
} from "../sql/index.ts";
import { IN_LIST, piecesOfRows } from "./long-rows.ts";
import { encodeValue } from "./value.ts";

/** How much one answer may hold. */
export interface ResponseLimits {
  readonly rowCountMax: number;
  /** Characters of JSON, about bytes. */
  readonly sizeMax: number;
}

/** Rows that are not text yet are represented by a number between two of these. JSON never contains this character. */
const MARK = "\0";

/** Text that is encoded at once counts this many times, because it has several copies in memory. Long rows exist only as bytes. */
const TEXT_WEIGHT = 4;

/** Smaller answers take no room. */
const LITTLE_SIZE = 16_384;

/** A client, and the room for answers that clients have not received yet. */
interface Receiver {
  readonly sender: string;
  readonly answers: SharedRoom;
}

/**
 * Counts rows and characters of one HTTP response, and keeps large results as bytes. They take room until `end` is
 * called, when the client has received them or is gone. So clients that read nothing cannot fill the memory.
 */
export class ResponseBudget {
  readonly #limits: ResponseLimits;
  readonly #receiver: Receiver | undefined;
  readonly #packed: PackedRows[] = [];
  #rowCount = 0;
  #size = 0;
  #heldSize = 0;

  constructor(limits: ResponseLimits, receiver?: Receiver) {
    this.#limits = limits;
    this.#receiver = receiver;
  }

  /** Returns the placeholder for the rows in the text. Throws TOO_LARGE. */
  addPacked(rows: PackedRows): string {
    // Also what is refused now is freed at the end: other rows may share its memory.
    const place = this.#packed.push(rows) - 1;
    this.add(rows.length, rows.bytes.length);
    return `${MARK}${place}${MARK}`;
  }

  get isText(): boolean {
    return this.#packed.length === 0;
  }

  /** Whether all of the answer is text and takes no room. */
  get isLittle(): boolean {
    return this.isText && this.#heldSize === 0;
  }

  *pieces(answer: string): Generator<Uint8Array> {
    for (const [i, part] of answer.split(MARK).entries()) {
      const rows = i % 2 === 0 ? undefined : this.#packed[Number(part)];
      if (rows === undefined) yield utf8(part);
      else yield* piecesOfRows(rows, IN_LIST);
    }
  }

  /** The answer as one message of at most `sizeMax` bytes. Throws TOO_LARGE. */
  join(answer: string, sizeMax: number): string {
    if (this.isText) return answer;
    const joined = new PackWriter(Math.min(1.1 * this.#size, sizeMax));
    for (const piece of this.pieces(answer)) {
      joined.raw(piece);
      if (joined.sizeBytes <= sizeMax) continue;
      throw new MyceliumError(
        "TOO_LARGE",
        `Cannot send the result: it is over ${sizeMax} bytes, needed at most that in one message; ask over ` +
          "HTTP, by a cursor, or for less with LIMIT",
      );
    }
    const bytes = joined.finish();
    const text = fromUtf8(bytes);
    freeBytes(bytes);
    return text;
  }

  /** Throws TOO_LARGE. What is refused does not count, so the results of later statements can still be sent. */
  add(rowCount: number, size: number): void {
    const { rowCountMax, sizeMax } = this.#limits;
    if (this.#rowCount + rowCount > rowCountMax || this.#size + size > sizeMax) {
      const all = this.#size === 0 ? "it is" : "with those before it in the same request it is";
      throw tooLarge(`${all} over ${rowCountMax} rows or ${formatSizeBytes(sizeMax)}`);
    }
    const newSize = this.#size + size - this.#heldSize;
    if (newSize > LITTLE_SIZE) {
      if (this.#receiver?.answers.take(this.#receiver.sender, newSize) === false) {
        throw tooLarge("too much of earlier ones was not received yet; read these first");
      }
      this.#heldSize += newSize;
    }
    this.#rowCount += rowCount;
    this.#size += size;
  }

  end(): void {
    for (const rows of this.#packed.splice(0)) rows.free();
    this.#receiver?.answers.give(this.#receiver.sender, this.#heldSize);
    this.#heldSize = 0;
  }
}

function tooLarge(found: string): MyceliumError {
  const message = `Cannot send the result: ${found}; ask for less with LIMIT`;
  return new MyceliumError("TOO_LARGE", message);
}

export interface DescribeResult {
  /** Null for a parameter without a name. */
  readonly params: readonly (string | null)[];
  readonly columns: readonly Column[];
  readonly isExplain: boolean;
  readonly isReadonly: boolean;
}

/** A response without content, for a request of this type. */
export function encodeDone(type: string): string {
  return `{"type":"${type}"}`;
}

export function encodeAutocommit(isAutocommit: boolean): string {
  return `{"type":"get_autocommit","is_autocommit":${isAutocommit}}`;
}

export function encodeExecute(result: StatementResult, budget: ResponseBudget): string {
  return `{"type":"execute","result":${encodeResult(result, budget)}}`;
}

export function encodeBatch(steps: readonly StepOutcome[], budget: ResponseBudget): string {
  const results = steps.map((step) => (step?.ok ? encodeResult(step.result, budget) : "null"));
  const errors = steps.map((step) =>
    step === null || step.ok ? "null" : encodeError(hranaErrorOfSql(step.error)),
  );
  return `{"type":"batch","result":{"step_results":[${results}],"step_errors":[${errors}]}}`;
}

export function encodeDescribe(result: DescribeResult, budget: ResponseBudget): string {
  const described = {
    params: result.params.map((name) => ({ name })),
    cols: result.columns,
    is_explain: result.isExplain,
    is_readonly: result.isReadonly,
  };
  const text = JSON.stringify(described);
  budget.add(0, TEXT_WEIGHT * text.length);
  return `{"type":"describe","result":${text}}`;
}

/** One of a pipeline's results, around a response from above. */
export function encodeOkResult(response: string): string {
  return `{"type":"ok","response":${response}}`;
}

export function encodeErrorResult(error: HranaError): string {
  return `{"type":"error","error":${encodeError(error)}}`;
}

/** The body of a `pipeline` response from the results above. */
export function encodePipeline(baton: string | null, results: readonly string[]): string {
  // PERF: concatenated, a long result is not copied.
  const list = results.reduce((text, result) => (text === "" ? result : `${text},${result}`), "");
  return `{"baton":${JSON.stringify(baton)},"base_url":null,"results":[${list}]}`;
}

/** The first line of a `cursor` response. */
export function encodeCursorHead(baton: string | null): string {
  return `{"baton":${JSON.stringify(baton)},"base_url":null}\n`;
}

/**
 * The line for a failed step, even if it has returned rows. A failed batch is reported as a failure of its first
 * step, because the Rust client cannot read entries of type `error`.
 */
export function encodeStepError(step: number, error: HranaError): string {
  return `{"type":"step_error","step":${step},"error":${encodeError(error)}}\n`;
}

/** A line, or rows that each become one when they are sent. */
export type CursorEntry = string | PackedRows;

/** The lines for the result of a batch, until the size limit is reached. */
export function* encodeCursorEntries(
  result: ProgramResult,
  budget: ResponseBudget,
): Generator<CursorEntry> {
  for (const [step, outcome] of result.steps.entries()) {
    if (outcome === null) continue;
    if (!outcome.ok) {
      yield encodeStepError(step, hranaErrorOfSql(outcome.error));
      continue;
    }
    yield encodeStepBegin(step, outcome.result.columns);
    try {
      yield* encodeRowEntries(outcome.result.rows, budget);
    } catch (error) {
      if (errorCodeOf(error) !== "TOO_LARGE") throw error;
      yield encodeStepError(step, { code: "TOO_LARGE", message: messageOf(error) });
      return;
    }
    yield encodeStepEnd(outcome.result);
  }
}

export function encodeStepBegin(step: number, columns: readonly Column[]): string {
  return `{"type":"step_begin","step":${step},"cols":${encodeColumns(columns)}}\n`;
}

export function encodeStepEnd(result: StatementResult): string {
  return `{"type":"step_end",${encodeCounts(result)}}\n`;
}

export function* encodeRowEntries(
  rows: StatementResult["rows"],
  budget: ResponseBudget,
): Generator<CursorEntry> {
  if (rows instanceof PackedRows) {
    budget.add(rows.length, rows.bytes.length);
    yield rows;
  } else for (const row of rows) yield encodeRowEntry(row, budget);
}

export function encodeRowEntry(row: Row, budget?: ResponseBudget): string {
  return `{"type":"row","row":${encodeRow(row, budget)}}\n`;
}

function encodeResult(result: StatementResult, budget: ResponseBudget): string {
  const rows = encodeRows(result.rows, budget);
  const columns = encodeColumns(result.columns);
  budget.add(0, TEXT_WEIGHT * columns.length);
  return `{"cols":${columns},"rows":[${rows}],${encodeCounts(result)}}`;
}

function encodeRows(rows: StatementResult["rows"], budget: ResponseBudget): string {
  if (rows instanceof PackedRows) return budget.addPacked(rows);
  return Array.from(rows, (row) => encodeRow(row, budget)).join();
}

function encodeRow(row: Row, budget?: ResponseBudget): string {
  let text = "[";
  for (let i = 0; i < row.length; i++) {
    if (i > 0) text += ",";
    text += encodeValue(row[i] ?? null);
  }
  budget?.add(1, text.length);
  return `${text}]`;
}

function encodeColumns(columns: readonly Column[]): string {
  if (columns.length === 0) return "[]";
  return JSON.stringify(columns.map(({ name, decltype }) => ({ name, decltype })));
}

function encodeCounts(result: StatementResult): string {
  const rowid = result.lastInsertRowid === null ? "null" : `"${result.lastInsertRowid}"`;
  return `"affected_row_count":${result.affectedRowCount},"last_insert_rowid":${rowid}`;
}

// Errors as Hrana clients see them. `code` is SQLite's primary code, as libSQL's server sends it and its clients
// compare it; the extended code and its number are in additional fields, which other clients ignore. Source: Hrana 3,
// "Errors"; sqlite.org/rescode.html.

export interface HranaError {
  readonly message: string;
  readonly code: string;
  /** "SQLITE_CONSTRAINT_UNIQUE" and 2067; absent for errors that are not SQLite's. */
  readonly extended?: { readonly code: string; readonly number: number };
}

/** "SQLITE_CONSTRAINT" in "SQLITE_CONSTRAINT_UNIQUE". */
const PRIMARY_CODE = /^SQLITE_[A-Z]+/;

export function hranaErrorOfSql(error: SqlError): HranaError {
  if (error.extendedCode === 0) return { message: error.message, code: error.code };
  return {
    message: error.message,
    code: PRIMARY_CODE.exec(error.code)?.[0] ?? error.code,
    extended: { code: error.code, number: error.extendedCode },
  };
}

/** In characters. Messages name what a client sent, which may be long, and an answer may have thousands of them. */
const MESSAGE_LENGTH_MAX = 2_000;

/** The JSON text of an error. */
export function encodeError(error: HranaError): string {
  const message = JSON.stringify(error.message.slice(0, MESSAGE_LENGTH_MAX));
  const extended =
    error.extended === undefined
      ? ""
      : `,"extended_code":${JSON.stringify(error.extended.code)},"raw_code":${error.extended.number}`;
  return `{"message":${message},"code":${JSON.stringify(error.code)}${extended}}`;
}
