/**
 * Programs and their results as compact bytes, for the log, other nodes and other threads. Decoding checks form and
 * limits of untrusted input.
 */

import { freeBytes } from "../../base/index.ts";
import { PackReader } from "./pack-reader.ts";
import { PackWriter } from "./pack-writer.ts";
import {
  type Column,
  type Condition,
  type ConnectionState,
  PROGRAM_LIMITS,
  type Program,
  type ProgramResult,
  type SqlError,
  type SqlValue,
  type Statement,
  type StatementResult,
  type Step,
  type StepOutcome,
  validateProgram,
} from "./program.ts";
import { LISTED_SIZE_MAX, PackedRows, type Row, type Rows, readRow } from "./rows.ts";

const WANT_ROWS = 1;
const HAS_ARGS = 2;
const HAS_NAMED_ARGS = 4;
const HAS_CONDITION = 8;
const DESCRIBE_ONLY = 16;
/** Only on the first step: the state of the client's connection comes before its SQL. */
const HAS_CONNECTION = 32;
const IN_PIECES = 64;
const ALL_FLAGS = 127;

const FREED_SIZE_MIN = 65_536;
/** Size in bytes of the flags and an empty statement. */
const STEP_SIZE_MIN = 2;

const CONDITION_TYPES = ["ok", "error", "not", "and", "or", "is_autocommit"] as const;

export function encodeProgram(program: Program): Uint8Array {
  return written(program).finish();
}

/** The same in pieces: long values are not copied. */
export function packProgram(program: Program): readonly Uint8Array[] {
  return written(program).finishPieces();
}

function written(program: Program): PackWriter {
  const writer = new PackWriter();
  writeProgram(writer, program);
  return writer;
}

/** Throws MALFORMED or TOO_LARGE. `holds`: see `PackReader`. */
export function decodeProgram(bytes: Uint8Array, holds = false): Program {
  const reader = new PackReader(bytes, "a program", holds);
  const program = readProgram(reader);
  reader.end();
  return program;
}

/** Like `decodeProgram`, but frees the bytes that the program does not need. Nobody else may use `bytes`. */
export function unpackProgram(bytes: Uint8Array): Program {
  const program = decodeProgram(bytes);
  freePacked(bytes, [program]);
  return program;
}

/** Gives the memory of packed programs back at once, unless it is little, or a value is a part of it. */
export function freePacked(bytes: Uint8Array, programs: readonly Program[]): void {
  if (bytes.length < FREED_SIZE_MIN) return;
  const isPart = (value: SqlValue) => value instanceof Uint8Array && value.buffer === bytes.buffer;
  const isHeld = ({ steps }: Program) =>
    steps.some(({ statement: { args, namedArgs } }) => {
      return args.some(isPart) || namedArgs.some(([, value]) => isPart(value));
    });
  if (!programs.some(isHeld)) freeBytes(bytes);
}

export function writeProgram(writer: PackWriter, program: Program): void {
  writer.varint(program.steps.length);
  for (const [i, step] of program.steps.entries()) {
    writeStep(writer, step, i === 0 ? program.connection : undefined);
  }
}

export function readProgram(reader: PackReader): Program {
  const steps: Step[] = [];
  let connection: ConnectionState | undefined;
  for (let left = reader.count(PROGRAM_LIMITS.stepCountMax, STEP_SIZE_MIN); left > 0; left--) {
    const flags = reader.u8();
    const mayHaveConnection = steps.length === 0;
    if ((flags & ~ALL_FLAGS) !== 0) throw reader.damaged(`step flags ${flags}`);
    if ((flags & HAS_CONNECTION) !== 0) {
      if (!mayHaveConnection) throw reader.damaged("a second connection state");
      connection = readConnection(reader);
    }
    steps.push(readStep(reader, flags));
  }
  const program = connection === undefined ? { steps } : { steps, connection };
  validateProgram(program);
  return program;
}

function writeStep(
  writer: PackWriter,
  { statement, condition }: Step,
  connection: ConnectionState | undefined,
): void {
  writer.u8(
    (statement.wantRows ? WANT_ROWS : 0) |
      (statement.args.length > 0 ? HAS_ARGS : 0) |
      (statement.namedArgs.length > 0 ? HAS_NAMED_ARGS : 0) |
      (condition === null ? 0 : HAS_CONDITION) |
      (statement.describeOnly ? DESCRIBE_ONLY : 0) |
      (statement.inPieces ? IN_PIECES : 0) |
      (connection === undefined ? 0 : HAS_CONNECTION),
  );
  if (connection !== undefined) writeConnection(writer, connection);
  writer.repeatedText(statement.sql);
  if (statement.args.length > 0) writer.values(statement.args);
  if (statement.namedArgs.length > 0) {
    writer.varint(statement.namedArgs.length);
    for (const [name, value] of statement.namedArgs) {
      writer.text(name);
      writer.value(value);
    }
  }
  if (condition !== null) writeCondition(writer, condition);
}

function readStep(reader: PackReader, flags: number): Step {
  const sql = reader.repeatedText(PROGRAM_LIMITS.sqlSizeMax);
  const args = (flags & HAS_ARGS) === 0 ? [] : reader.values(PROGRAM_LIMITS.argCountMax);
  const namedArgs = (flags & HAS_NAMED_ARGS) === 0 ? [] : readNamedArgs(reader);
  const condition = (flags & HAS_CONDITION) === 0 ? null : readCondition(reader, 0);
  const wantRows = (flags & WANT_ROWS) !== 0;
  const statement: Statement = { sql, args, namedArgs, wantRows };
  if ((flags & (DESCRIBE_ONLY | IN_PIECES)) === 0) return { statement, condition };
  const describeOnly = (flags & DESCRIBE_ONLY) === 0 ? {} : ({ describeOnly: true } as const);
  const inPieces = (flags & IN_PIECES) === 0 ? {} : ({ inPieces: true } as const);
  return { statement: { ...statement, ...describeOnly, ...inPieces }, condition };
}

/** The connection's settings for foreign keys as one byte. */
export function keysFlags({ foreignKeys, defersKeys }: ConnectionState): number {
  return (foreignKeys ? 1 : 0) | (defersKeys ? 2 : 0);
}

export function keysOfFlags(flags: number): Pick<ConnectionState, "foreignKeys" | "defersKeys"> {
  const foreignKeys = (flags & 1) !== 0;
  return (flags & 2) === 0 ? { foreignKeys } : { foreignKeys, defersKeys: true };
}

function writeConnection(writer: PackWriter, connection: ConnectionState): void {
  writer.u8(keysFlags(connection));
  writer.value(connection.lastInsertRowid);
  writer.varint(connection.changes);
}

function readConnection(reader: PackReader): ConnectionState {
  const keys = keysOfFlags(reader.u8());
  const lastInsertRowid = reader.value();
  if (typeof lastInsertRowid !== "bigint") throw reader.damaged("a rowid that is no integer");
  return { ...keys, lastInsertRowid, changes: reader.varint(Number.MAX_SAFE_INTEGER) };
}

function readNamedArgs(reader: PackReader): (readonly [string, SqlValue])[] {
  const namedArgs: (readonly [string, SqlValue])[] = [];
  for (let left = reader.count(PROGRAM_LIMITS.argCountMax, 2); left > 0; left--) {
    const name = reader.text(4 * PROGRAM_LIMITS.argNameLengthMax);
    namedArgs.push([name, reader.value()]);
  }
  return namedArgs;
}

function writeCondition(writer: PackWriter, condition: Condition): void {
  writer.u8(CONDITION_TYPES.indexOf(condition.type));
  if (condition.type === "ok" || condition.type === "error") writer.varint(condition.step);
  else if (condition.type === "not") writeCondition(writer, condition.cond);
  else if (condition.type !== "is_autocommit") {
    writer.varint(condition.conds.length);
    for (const part of condition.conds) writeCondition(writer, part);
  }
}

function readCondition(reader: PackReader, depth: number): Condition {
  if (depth > PROGRAM_LIMITS.conditionDepthMax) throw reader.damaged("a condition nested too deep");
  const type = CONDITION_TYPES[reader.u8()];
  switch (type) {
    case undefined:
      throw reader.damaged("an unknown condition");
    case "ok":
    case "error":
      return { type, step: reader.varint(PROGRAM_LIMITS.stepCountMax) };
    case "not":
      return { type, cond: readCondition(reader, depth + 1) };
    case "is_autocommit":
      return { type };
    default: {
      const conds: Condition[] = [];
      for (let left = reader.count(PROGRAM_LIMITS.conditionNodesMax); left > 0; left--) {
        conds.push(readCondition(reader, depth + 1));
      }
      return { type, conds };
    }
  }
}

// Results are also stored with the request's id, so that a repeated request gets the same answer.

/** SQLITE_MAX_COLUMN is 2,000. */
const COLUMN_COUNT_MAX = 2_000;
const ROW_COUNT_MAX = 100_000_000;

const SKIPPED = 0;
const FAILED = 1;
const DONE = 2;
const FAILED_HALFWAY = 3;

export function encodeProgramResult(result: ProgramResult): Uint8Array {
  return writtenResult(result).finish();
}

/** The same in pieces: long rows are not copied. */
export function packProgramResult(result: ProgramResult): readonly Uint8Array[] {
  return writtenResult(result).finishPieces();
}

function writtenResult(result: ProgramResult): PackWriter {
  const writer = new PackWriter();
  writeProgramResult(writer, result);
  return writer;
}

/** Throws MALFORMED. */
export function decodeProgramResult(bytes: Uint8Array): ProgramResult {
  const reader = new PackReader(bytes, "a program's result");
  const result = readProgramResult(reader);
  reader.end();
  return result;
}

export function writeProgramResult(writer: PackWriter, result: ProgramResult): void {
  writer.u8(result.autocommit ? 1 : 0);
  writer.varint(result.steps.length);
  for (const outcome of result.steps) writeOutcome(writer, outcome);
}

export function readProgramResult(reader: PackReader): ProgramResult {
  const autocommit = readFlag(reader);
  const steps: StepOutcome[] = [];
  for (let left = reader.count(PROGRAM_LIMITS.stepCountMax); left > 0; left--) {
    steps.push(readOutcome(reader));
  }
  return { steps, autocommit };
}

function writeOutcome(writer: PackWriter, outcome: StepOutcome): void {
  if (outcome === null) writer.u8(SKIPPED);
  else if (outcome.ok) {
    writer.u8(DONE);
    writeStatementResult(writer, outcome.result);
  } else {
    writer.u8(outcome.kept === undefined ? FAILED : FAILED_HALFWAY);
    writer.text(outcome.error.code);
    writer.varint(outcome.error.extendedCode);
    writer.text(outcome.error.message);
    if (outcome.kept === undefined) return;
    writer.varint(outcome.kept.changes);
    writer.value(outcome.kept.lastInsertRowid);
  }
}

function readOutcome(reader: PackReader): StepOutcome {
  const tag = reader.u8();
  if (tag === SKIPPED) return null;
  if (tag === DONE) return { ok: true, result: readStatementResult(reader) };
  if (tag !== FAILED && tag !== FAILED_HALFWAY) throw reader.damaged(`outcome tag ${tag}`);
  const error: SqlError = {
    code: reader.text(),
    extendedCode: reader.varint(0xffff_ffff),
    message: reader.repeatedText(Number.MAX_SAFE_INTEGER),
  };
  if (tag === FAILED) return { ok: false, error };
  const changes = reader.varint(Number.MAX_SAFE_INTEGER);
  const lastInsertRowid = reader.value();
  if (typeof lastInsertRowid !== "bigint") throw reader.damaged("a rowid that is no integer");
  return { ok: false, error, kept: { changes, lastInsertRowid } };
}

function writeStatementResult(writer: PackWriter, result: StatementResult): void {
  writer.varint(result.affectedRowCount);
  writer.value(result.lastInsertRowid);
  writer.varint(result.columns.length);
  for (const { name, decltype } of result.columns) {
    writer.text(name);
    writer.value(decltype);
  }
  if (result.columns.length === 0) return;
  writer.varint(result.rows.length);
  if (result.rows instanceof PackedRows) writer.given(result.rows.bytes);
  else for (const row of result.rows) for (const value of row) writer.value(value);
}

function readStatementResult(reader: PackReader): StatementResult {
  const affectedRowCount = reader.varint(Number.MAX_SAFE_INTEGER);
  const lastInsertRowid = reader.value();
  if (lastInsertRowid !== null && typeof lastInsertRowid !== "bigint") {
    throw reader.damaged("a rowid that is no integer");
  }
  const columns: Column[] = [];
  for (let left = reader.count(COLUMN_COUNT_MAX, 2); left > 0; left--) {
    columns.push({ name: reader.text(), decltype: readDecltype(reader) });
  }
  const rows = columns.length === 0 ? [] : readRows(reader, columns.length);
  return { columns, rows, affectedRowCount, lastInsertRowid };
}

/** Many rows stay a view of the input. */
function readRows(reader: PackReader, width: number): Rows {
  const count = reader.count(ROW_COUNT_MAX, width);
  if (reader.leftBytes > LISTED_SIZE_MAX) {
    const packed = new PackedRows(reader.packedValues(count * width), count, width);
    return packed.bytes.length > LISTED_SIZE_MAX ? packed : [...packed];
  }
  const rows: Row[] = [];
  for (let left = count; left > 0; left--) rows.push(readRow(reader, width));
  return rows;
}

function readDecltype(reader: PackReader): string | null {
  const decltype = reader.value();
  if (decltype === null || typeof decltype === "string") return decltype;
  throw reader.damaged("a declared type that is no text");
}

function readFlag(reader: PackReader): boolean {
  const flag = reader.u8();
  if (flag > 1) throw reader.damaged(`flag ${flag}`);
  return flag === 1;
}

// Records the programs of an interactive transaction and their answers. With the record the transaction can be run
// again, and continues if all answers are the same. Layout: for each program its packed bytes and the fingerprint of
// its answer.

/** The fingerprint is the start of the packed answer's SHA-256. */
export const FINGERPRINT_SIZE_BYTES = 16;

export interface AnsweredProgram {
  readonly program: Program;
  readonly fingerprint: Uint8Array;
}

export class TransactionRecord {
  /** PERF: only joined when needed, because most transactions never are run again. */
  #pieces: Uint8Array[] = [];
  #sizeBytes = 0;

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  add(program: Program, fingerprint: Uint8Array): void {
    const packed = encodeProgram(program);
    const head = new PackWriter();
    head.varint(packed.length);
    const pieces = [head.finish(), packed, fingerprint];
    this.#pieces.push(...pieces);
    for (const { length } of pieces) this.#sizeBytes += length;
  }

  bytes(): Uint8Array {
    if (this.#pieces.length !== 1) this.#pieces = [new Uint8Array(Buffer.concat(this.#pieces))];
    return this.#pieces[0] as Uint8Array;
  }
}

/** Throws MALFORMED or TOO_LARGE. */
export function readTransactionRecord(bytes: Uint8Array): AnsweredProgram[] {
  const reader = new PackReader(bytes, "the record of a transaction");
  const answered: AnsweredProgram[] = [];
  while (reader.offset < bytes.length) {
    const program = decodeProgram(reader.view(reader.varint(PROGRAM_LIMITS.programSizeMax)));
    answered.push({ program, fingerprint: reader.raw(FINGERPRINT_SIZE_BYTES) });
  }
  return answered;
}
