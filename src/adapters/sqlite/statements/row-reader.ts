/** Reads the rows of statements, with a limit for one answer. */

import {
  RowGatherer,
  type Rows,
  type SqlError,
  type SqlValue,
  type Statement,
} from "../../../domain/sql/index.ts";
import { SQLITE_TOOBIG, sqlError } from "../sql-error.ts";
import type { BoundArguments, PreparedStatement } from "./statement-cache.ts";

/**
 * Size limit for all rows of one program with the names of their columns, and the arguments of a statement. Beyond it, it
 * fails with SQLITE_TOOBIG.
 */
const RESULT_SIZE_MAX = 16 * 1_048_576;
/** The same for a single row, which SQLite, JavaScript and the answer hold at the same time. */
const ROW_SIZE_MAX = 10 * 1_048_576;
/** Names of columns are in memory several times as text, while long rows stay packed. */
const COLUMNS_SIZE_MAX = 4 * 1_048_576;
/** After this many bytes of rows and column names, garbage is collected, including statements that are not cached. */
const LITTERING_SIZE = 4 * 1_048_576;
/** Approximate size of a piece, for statements that are read in pieces. */
const PIECE_SIZE = 2 * 1_048_576;
const VALUE_SIZE = 16;

export class TooManyRows extends Error {
  readonly error: SqlError = sqlError(
    SQLITE_TOOBIG,
    `the rows, columns and arguments of one request exceed ${RESULT_SIZE_MAX} bytes, or those of one row ` +
      `${ROW_SIZE_MAX}: ask for fewer rows with LIMIT, and for parts of long values with substr()`,
  );
}

export class RowReader {
  #sizeLeft = 0;
  #litterSize = 0;
  /** The rest of a statement that is read in pieces. */
  #unfinished: Iterator<SqlValue[]> | null = null;

  startProgram(sizeMax = RESULT_SIZE_MAX): void {
    this.#sizeLeft = sizeMax;
    this.#litterSize = 0;
  }

  /** Every result has the names of its columns, also without rows. Throws TooManyRows. */
  startStatement({ columnsSize }: PreparedStatement): void {
    this.#sizeLeft -= columnsSize;
    this.#litter(columnsSize);
    if (this.#sizeLeft < 0 || columnsSize > COLUMNS_SIZE_MAX) throw new TooManyRows();
  }

  /** Throws TooManyRows. */
  read(prepared: PreparedStatement, args: BoundArguments, statement: Statement): Rows {
    if (statement.inPieces) return this.#piece(prepared, args);
    const rows = new RowGatherer(prepared.columns.length);
    const givenSize = rowSize(statement.args);
    if (givenSize > ROW_SIZE_MAX) throw new TooManyRows();
    for (const row of prepared.statement.iterate(...args)) {
      if (!statement.wantRows) continue;
      const values = row as unknown as SqlValue[];
      const size = rowSize(values);
      this.#sizeLeft -= size;
      const isTooLong = this.#sizeLeft < givenSize || size + givenSize > ROW_SIZE_MAX;
      if (isTooLong) throw new TooManyRows();
      rows.add(values, size);
      this.#litter(size);
    }
    return rows.finish();
  }

  #litter(size: number): void {
    this.#litterSize += size;
    if (this.#litterSize < LITTERING_SIZE) return;
    this.#litterSize = 0;
    Bun.gc(true);
  }

  #piece(prepared: PreparedStatement, args: BoundArguments): Rows {
    this.#unfinished ??= rowsOf(prepared, args);
    const gathered = new RowGatherer(prepared.columns.length);
    for (let size = 0; size < PIECE_SIZE; ) {
      const next = this.#unfinished.next();
      if (next.done === true) break;
      const added = rowSize(next.value);
      gathered.add(next.value, added);
      size += added;
    }
    const rows = gathered.finish();
    if (rows.length === 0) this.#unfinished = null;
    return rows;
  }
}

/** A generator stays at its end, while SQLite would start the statement again. */
function* rowsOf(prepared: PreparedStatement, args: BoundArguments): Generator<SqlValue[]> {
  yield* prepared.statement.iterate(...args) as unknown as Iterable<SqlValue[]>;
}

/** Size of a statement's arguments. */
export function givenBytes({ args, namedArgs }: Statement): number {
  return rowSize([...args, ...namedArgs.map(([, value]) => value)], Buffer.byteLength);
}

/** Estimates the memory that a row's values take, in bytes. */
function rowSize(row: readonly SqlValue[], sizeOfText = textSize): number {
  let size = 0;
  for (const value of row) {
    size += VALUE_SIZE;
    if (typeof value === "string") size += sizeOfText(value);
    else if (value instanceof Uint8Array) size += value.length;
  }
  return size;
}

/**
 * Estimates the memory of one copy of a text, as the average of three copies: two as UTF-8 bytes, and one in JavaScript, where a text with
 * any letter beyond ASCII takes two bytes per letter.
 */
function textSize(text: string): number {
  const sizeBytes = Buffer.byteLength(text);
  if (sizeBytes === text.length) return sizeBytes;
  return Math.max(sizeBytes, (2 * sizeBytes + 2 * text.length) / 3);
}
