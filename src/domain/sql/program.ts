/**
 * A program: the statements of one request with the conditions between them, as Hrana 3's `batch` has them. It is
 * what a gateway accepts, the log carries and every replica executes. Source: the Hrana 3 specification.
 */

import { MyceliumError } from "../../base/index.ts";
import type { Row, Rows } from "./rows.ts";

/**
 * An INTEGER is a bigint and a REAL a number, so that 1 and 1.0 stay different everywhere. Bytes are a BLOB, except a
 * `Utf8Text` in a client's request, which is TEXT.
 */
export type SqlValue = null | bigint | number | string | Uint8Array;

export interface Statement {
  readonly sql: string;
  /** Positional arguments; the first is ?1. */
  readonly args: readonly SqlValue[];
  /** Named arguments with their prefix (":a", "@a", "$a"); a name without prefix matches any of the three. */
  readonly namedArgs: readonly (readonly [name: string, value: SqlValue])[];
  /** False if the client needs no rows. */
  readonly wantRows: boolean;
  /** The statement is only compiled. Its result has the columns, but no rows. */
  readonly describeOnly?: true;
  /**
   * Returns only some rows at a time. The same statement continues after the last row when it is sent again in the same
   * snapshot. A result without rows is the end.
   */
  readonly inPieces?: true;
}

/** Decides by the results of earlier steps whether a step runs. Steps are named by their index. */
export type Condition =
  | { readonly type: "ok"; readonly step: number }
  | { readonly type: "error"; readonly step: number }
  | { readonly type: "not"; readonly cond: Condition }
  | { readonly type: "and"; readonly conds: readonly Condition[] }
  | { readonly type: "or"; readonly conds: readonly Condition[] }
  | { readonly type: "is_autocommit" };

export interface Step {
  readonly statement: Statement;
  readonly condition: Condition | null;
}

/** The state that a client's SQLite connection has between two requests. */
export interface ConnectionState {
  readonly foreignKeys: boolean;
  /** The next transaction checks foreign keys only at its end. */
  readonly defersKeys?: true;
  /** The results of last_insert_rowid() and changes(). */
  readonly lastInsertRowid: bigint;
  readonly changes: number;
}

export interface Program {
  readonly steps: readonly Step[];
  /** Missing if it makes no difference. */
  readonly connection?: ConnectionState;
}

export interface Column {
  readonly name: string;
  readonly decltype: string | null;
}

export interface SqlError {
  /** SQLite's extended code, such as "SQLITE_CONSTRAINT_UNIQUE", or one of ours. */
  readonly code: string;
  /** Its number, such as 2067; 0 for errors that are not SQLite's. */
  readonly extendedCode: number;
  readonly message: string;
}

export interface StatementResult {
  readonly columns: readonly Column[];
  readonly rows: Rows;
  /** Number of rows that this statement inserted, updated or deleted, without those of triggers. */
  readonly affectedRowCount: number;
  /** Null if the connection has not inserted a row in this request. */
  readonly lastInsertRowid: bigint | null;
}

/** Null if the step did not run, because of its condition. */
export type StepOutcome =
  | { readonly ok: true; readonly result: StatementResult }
  | { readonly ok: false; readonly error: SqlError; readonly kept?: KeptRows }
  | null;

/** The changes that a failed statement made before it failed and that are kept, as with OR FAIL. */
export interface KeptRows {
  readonly changes: number;
  readonly lastInsertRowid: bigint;
}

/** The outcome of a statement without columns and rows, as BEGIN, COMMIT and ROLLBACK. */
export const CONTROL_DONE: StepOutcome = {
  ok: true,
  result: { columns: [], rows: [], affectedRowCount: 0, lastInsertRowid: null },
};

export interface ProgramResult {
  readonly steps: readonly StepOutcome[];
  /** False if an interactive transaction is still open after the program. */
  readonly autocommit: boolean;
}

/**
 * The rights of a program. `read` only allows reading, `write` also changes of clients' tables and of the schema, and
 * `system`, for the agent itself, also the `_mycelium_*` tables.
 */
export type SqlRole = "read" | "write" | "system";

// Limits for programs. Gateways, leaders and replicas share them, so that none refuses what another has accepted.

/** Advice for a client whose write held up others for too long. */
export const LONG_WRITE_ADVICE =
  "split it. While others write, it only has WRITE_TIMEOUT (1 s by default). If it cannot be split, such as CREATE INDEX on a " +
  "large table, run it with `mycelium sql` on a node, which has ten times as long, or while nobody else writes, or give it " +
  "more time first: `mycelium config set WRITE_TIMEOUT=30s`";

export const PROGRAM_LIMITS = {
  /** 20,000 and what clients add to a batch. More would take too much memory. */
  stepCountMax: 20_010,
  /** Size limit of a statement's text in bytes of UTF-8. */
  sqlSizeMax: 1_048_576,
  /** SQLite's usual SQLITE_MAX_VARIABLE_NUMBER. */
  argCountMax: 32_766,
  argNameLengthMax: 256,
  conditionDepthMax: 16,
  conditionNodesMax: 1_000,
  /** Size limit of a statement with its arguments, which are in memory several times. For writes see `ShardLimits`. */
  statementSizeMax: 8 * 1_048_576,
  /** Size limit of all texts and arguments together. */
  programSizeMax: 16 * 1_048_576,
} as const;

const FIXED_VALUE_SIZE = 9;

/** Throws TOO_LARGE beyond a limit, and MALFORMED if a condition is about a step that is not earlier. */
export function validateProgram(program: Program): void {
  const { stepCountMax, programSizeMax } = PROGRAM_LIMITS;
  if (program.steps.length > stepCountMax) {
    throw tooLarge("more statements", `at most ${stepCountMax}`);
  }
  let sizeBytes = 0;
  for (const [position, step] of program.steps.entries()) {
    sizeBytes += statementSizeBytes(step.statement);
    if (sizeBytes > programSizeMax) throw tooLarge("more bytes", `at most ${programSizeMax}`);
    if (step.condition !== null) validateCondition(step.condition, position, 0, { count: 0 });
  }
}

/** Size of a valid program's texts and arguments in bytes, which is about its size in the log. */
export function programSizeBytes(program: Program): number {
  let sizeBytes = 0;
  for (const { statement } of program.steps) sizeBytes += statementSizeBytes(statement);
  return sizeBytes;
}

export function statementSizeBytes(statement: Statement): number {
  const { sqlSizeMax, argCountMax, argNameLengthMax, statementSizeMax } = PROGRAM_LIMITS;
  let sizeBytes = Buffer.byteLength(statement.sql);
  if (sizeBytes > sqlSizeMax) throw tooLarge(`a statement of ${sizeBytes} bytes`, `${sqlSizeMax}`);
  if (statement.args.length + statement.namedArgs.length > argCountMax) {
    throw tooLarge(`${statement.args.length} arguments`, `at most ${argCountMax}`);
  }
  for (const value of statement.args) sizeBytes += valueSize(value);
  for (const [name, value] of statement.namedArgs) {
    if (name.length > argNameLengthMax) {
      throw tooLarge(`an argument name of ${name.length} letters`, `at most ${argNameLengthMax}`);
    }
    sizeBytes += name.length + valueSize(value);
  }
  if (sizeBytes > statementSizeMax) {
    throw tooLarge(
      `a statement with ${sizeBytes} bytes of arguments`,
      `at most ${statementSizeMax}`,
    );
  }
  return sizeBytes;
}

function valueSize(value: Statement["args"][number]): number {
  if (typeof value === "string") return Buffer.byteLength(value);
  if (value instanceof Uint8Array) return value.length;
  if (typeof value === "bigint" && BigInt.asIntN(64, value) !== value) {
    throw malformed(`the integer ${value}`, "64 bits");
  }
  return FIXED_VALUE_SIZE;
}

function validateCondition(
  condition: Condition,
  position: number,
  depth: number,
  nodes: { count: number },
): void {
  const { conditionDepthMax, conditionNodesMax } = PROGRAM_LIMITS;
  nodes.count++;
  if (depth > conditionDepthMax || nodes.count > conditionNodesMax) {
    throw tooLarge("a larger condition", `depth ${conditionDepthMax}, ${conditionNodesMax} parts`);
  }
  if (condition.type === "ok" || condition.type === "error") {
    const isEarlier = Number.isInteger(condition.step) && condition.step >= 0;
    if (!isEarlier || condition.step >= position) {
      throw malformed(`a condition on step ${condition.step} at step ${position}`, "earlier steps");
    }
  } else if (condition.type === "not") {
    validateCondition(condition.cond, position, depth + 1, nodes);
  } else if (condition.type !== "is_autocommit") {
    for (const part of condition.conds) validateCondition(part, position, depth + 1, nodes);
  }
}

function tooLarge(found: string, needed: string): MyceliumError {
  return new MyceliumError(
    "TOO_LARGE",
    `Cannot take the program: found ${found}, needed ${needed}; split it into smaller ones`,
  );
}

function malformed(found: string, needed: string): MyceliumError {
  const message = `Cannot take the program: found ${found}, needed ${needed}`;
  return new MyceliumError("MALFORMED", message);
}

// Programs of the node itself, as data, and the values that their results hold.

export function statement(sql: string, ...args: readonly SqlValue[]): Statement {
  return { sql, args, namedArgs: [], wantRows: true };
}

/** One statement, or several reads: nothing to undo. */
export function plainProgram(...statements: readonly Statement[]): Program {
  return { steps: statements.map((one) => ({ statement: one, condition: null })) };
}

/** The result, if no step failed. Else throws DISK_FULL or SQL: "Cannot ACTION: ...". */
export function succeeded(result: ProgramResult, action: string): ProgramResult {
  const failed = result.steps.find((step) => step?.ok === false);
  if (failed?.ok !== false) return result;
  const { code, message } = failed.error;
  const kind = code === "SQLITE_FULL" ? "DISK_FULL" : "SQL";
  throw new MyceliumError(kind, `Cannot ${action}: ${code}: ${message}`);
}

/** The rows of one step. Throws SQL when the step failed or did not run; `what` is what is read. */
export function rowsOf(result: ProgramResult, step: number, what: string): readonly Row[] {
  const outcome = result.steps[step];
  if (outcome?.ok) return [...outcome.result.rows];
  const found = outcome?.error.message ?? "the statement did not run";
  throw new MyceliumError("SQL", `Cannot read ${what}: ${found}`);
}

/** A TEXT of the node's own table. Throws MALFORMED on any other value: the table is damaged. */
export function textOf(value: SqlValue | undefined): string {
  if (typeof value === "string") return value;
  throw damaged("text", value);
}

/** An INTEGER that a JavaScript number holds exactly. Throws as `textOf`. */
export function numberOf(value: SqlValue | undefined): number {
  if (typeof value === "bigint" && Number.isSafeInteger(Number(value))) return Number(value);
  throw damaged("an integer", value);
}

function damaged(needed: string, found: SqlValue | undefined): MyceliumError {
  return new MyceliumError(
    "MALFORMED",
    `Cannot read a row of an own table: found ${found === null ? "NULL" : typeof found}, needed ${needed}`,
  );
}

/** Copies a condition and replaces each part that refers to a step. */
export function withSteps(
  condition: Condition,
  replaced: (named: Extract<Condition, { readonly step: number }>) => Condition,
): Condition {
  switch (condition.type) {
    case "ok":
    case "error":
      return replaced(condition);
    case "not":
      return { type: "not", cond: withSteps(condition.cond, replaced) };
    case "and":
    case "or": {
      const conds = condition.conds.map((one) => withSteps(one, replaced));
      return { type: condition.type, conds };
    }
    case "is_autocommit":
      return condition;
  }
}
