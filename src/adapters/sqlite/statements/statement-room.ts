/**
 * Resource limits for one statement of a client, and the errors for statements that exceed them. One request must not raise a node's
 * memory by more than 64 MiB, including its text, its arguments and a reader that starts for it.
 */

import type { DatabaseSync } from "node:sqlite";
import {
  expressionDepth,
  LONG_WRITE_ADVICE,
  type SqlError,
  type Statement,
  structureLength,
} from "../../../domain/sql/index.ts";
import {
  SQLITE_FULL,
  SQLITE_INTERRUPT,
  SQLITE_IOERR,
  SQLITE_NOMEM,
  SQLITE_TOOBIG,
  sqlError,
} from "../sql-error.ts";
import type { Shortage } from "./guard.ts";
import { givenBytes } from "./row-reader.ts";

const MIB = 1_048_576;
const READER_BYTES = 38 * MIB;
/** A reader ends when it exceeds its limit by this much, because SQLite has long steps in which nothing else can stop it. */
const READER_GRACE_BYTES = 4 * MIB;
const WRITER_BYTES = 41 * MIB;
const WRITER_AND_ARGUMENTS_BYTES = 54 * MIB;
/** The writer cannot end itself, and SQLite parses JSON in one step into several times its size. */
export const WRITTEN_JSON_SIZE_MAX = 5 * MIB;
/** Limit for the temporary files of sorts and indexes that do not fit into the cache. */
export const TEMPORARY_BYTES = 256 * MIB;

/**
 * How much the process may grow; `fatalBytes` if it has no other work. Arguments are in memory several times already, also
 * in the agent, if the statement runs in a process beside it.
 */
export function memoryFor(statement: Statement, isWriter: boolean) {
  const given = givenBytes(statement);
  if (!isWriter) {
    const memoryBytes = READER_BYTES - 2 * given;
    return { memoryBytes, fatalBytes: memoryBytes + READER_GRACE_BYTES };
  }
  const memoryBytes = Math.min(WRITER_BYTES, WRITER_AND_ARGUMENTS_BYTES - 5.5 * given);
  return { memoryBytes, fatalBytes: memoryBytes };
}

/** In letters. With twice as many, SQLite may use up the stack of the writer's thread, or compile for seconds. */
const STRUCTURE_LENGTH_MAX = 65_536;
export const TOO_LONG: SqlError = sqlError(
  SQLITE_TOOBIG,
  `the statement is too long: where data is written, it has ${STRUCTURE_LENGTH_MAX} letters at most, of which rows of VALUES, ` +
    "lists behind IN, texts and blanks do not count; split it",
);

/** Whether the writer must not even compile this. Nothing can stop that, and readers do it in processes of their own. */
export function isTooLongToWrite(sql: string): boolean {
  if (sql.length <= STRUCTURE_LENGTH_MAX) return false;
  return structureLength(sql, STRUCTURE_LENGTH_MAX) > STRUCTURE_LENGTH_MAX;
}

/** About as deep as native/stack-limit.h lets views be nested. */
const DEPTH_MAX = 3_000;

/** Whether SQLite could use up the stack of any thread with this text alone. */
export function isTooDeep(sql: string): boolean {
  return sql.length > DEPTH_MAX && expressionDepth(sql, DEPTH_MAX) > DEPTH_MAX;
}

/**
 * Size limit for the schema: its text plus its parsed form, which each connection keeps. The parsed form can be fifty times as large as a
 * text with long lists. An ordinary table with two indexes needs 1,200 bytes.
 */
const SCHEMA_BYTES_MAX = 10 * MIB;
const SCHEMA_BYTES = "SELECT mycelium_schema_bytes() + total(octet_length(sql)) FROM sqlite_schema";
export const SCHEMA_TOO_LARGE: SqlError = sqlError(
  SQLITE_TOOBIG,
  `the schema is too large: all definitions and what SQLite makes of them need ${SCHEMA_BYTES_MAX / MIB} MiB at most; ` +
    "drop some first",
);

const SHRINKS = /^\s*(?:DROP|ANALYZE|REINDEX|PRAGMA)\b/i;
/** With up to 900 characters such a definition needs at most `SHORT_BYTES_MAX`. */
const SHORT =
  /^\s*CREATE\s+(?:(?:UNIQUE\s+)?INDEX|TABLE\s+(?:IF\s+NOT\s+EXISTS\s+)?["\w]+\s*\()[\s\S]{1,900}$/i;
const SHORT_BYTES_MAX = MIB / 8;

/** Limits how far a request may grow the schema. PERF: measuring reads all definitions, so one measurement serves many short ones. */
export class SchemaRoom {
  /** At least this many bytes are free. Set it to 0 when a rollback may have brought back dropped objects. */
  leftBytes = 0;

  /** Whether this statement, which has run, has made the schema too large. */
  isExceededBy(sql: string, db: DatabaseSync): boolean {
    if (SHRINKS.test(sql)) return false;
    if (this.leftBytes < SHORT_BYTES_MAX || !SHORT.test(sql)) {
      const [bytes] = db.prepare(SCHEMA_BYTES).get() as unknown as [number];
      this.leftBytes = SCHEMA_BYTES_MAX - bytes;
    } else this.leftBytes -= SHORT_BYTES_MAX;
    return this.leftBytes < 0;
  }
}

export const STOPPED: Readonly<Record<Shortage, SqlError>> = {
  time: sqlError(
    SQLITE_INTERRUPT,
    `interrupted: the request ran longer than its deadline, and was undone; ${LONG_WRITE_ADVICE} (READ_TIMEOUT for a read)`,
  ),
  memory: sqlError(SQLITE_NOMEM, "out of memory: the request was undone; split it"),
  depth: sqlError(
    SQLITE_TOOBIG,
    "the statement is nested too deeply, with the views, triggers and generated columns that it uses; store a result in between",
  ),
  "temporary files": sqlError(
    SQLITE_FULL,
    `out of room: a sort or an index of the request needed more than ${TEMPORARY_BYTES / MIB} MiB of ` +
      "temporary files; sort fewer rows, or make an index",
  ),
};

/** SQLite has the same code for this as for a full disk. */
export const NO_NUMBER_LEFT: SqlError = sqlError(
  SQLITE_FULL,
  "database or disk is full: the table has no AUTOINCREMENT number left",
);

/** Whether another replica might not have had this failure. */
export function isLocalFailure(error: SqlError): boolean {
  if (error === NO_NUMBER_LEFT) return false;
  const primary = error.extendedCode & 0xff;
  return [SQLITE_INTERRUPT, SQLITE_FULL, SQLITE_IOERR, SQLITE_NOMEM].includes(primary);
}
