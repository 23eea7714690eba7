/**
 * Runs programs inside the store's transaction. A statement that fails outside of its client's own transaction is
 * undone alone, as in SQLite's autocommit mode. Source: Hrana 3 (batches). Over 400 lines, so that all steps around a
 * statement are in one place.
 */

import type { DatabaseSync } from "node:sqlite";
import {
  type Condition,
  type ConnectionState,
  classifyPragma,
  type Program,
  pragmaToRun,
  type Rows,
  type SqlError,
  type SqlRole,
  type Statement,
  type StatementResult,
  type StepOutcome,
  withSqliteLists,
} from "../../../domain/sql/index.ts";
import { type Marks, marksOf } from "../connection.ts";
import {
  isUndoneHere,
  SQLITE_CORRUPT_VTAB,
  SQLITE_ERROR,
  SQLITE_FULL,
  SQLITE_INTERRUPT,
  sqlError,
  stateCorrupt,
  toSqlError,
  unreadableDefinition,
} from "../sql-error.ts";
import { forgetOwnStatistics } from "../store-tables.ts";
import type { ChangeCapture } from "../writing/change-capture.ts";
import type { DiskReserve } from "../writing/disk-reserve.ts";
import { changeColumn, trialOf } from "./change-column.ts";
import { ClientTransaction } from "./client-transaction.ts";
import { type AsClient, Gate, LATE_MS } from "./gate.ts";
import { Guard, type Shortage } from "./guard.ts";
import { RowReader, TooManyRows } from "./row-reader.ts";
import {
  ArgumentsInvalid,
  type BoundArguments,
  bindings,
  type PlanCache,
  type PreparedStatement,
  StatementCache,
  type StatementPlan,
} from "./statement-cache.ts";
import {
  isLocalFailure,
  isTooDeep,
  isTooLongToWrite,
  memoryFor,
  SCHEMA_TOO_LARGE,
  SchemaRoom,
  STOPPED,
  TEMPORARY_BYTES,
  TOO_LONG,
  WRITTEN_JSON_SIZE_MAX,
} from "./statement-room.ts";

/** EXPLAIN needs no values for parameters. */
const NO_ARGUMENTS = [] as unknown as BoundArguments;

/** A statement has ended the store's transaction: by OR ROLLBACK, RAISE(ROLLBACK), a full disk or a deadline. */
export class TransactionLost {
  readonly step: number;
  readonly error: SqlError;

  constructor(step: number, error: SqlError) {
    this.step = step;
    this.error = error;
  }
}

export interface RunnerParts {
  readonly db: DatabaseSync;
  readonly gate: Gate;
  readonly guard: Guard;
  readonly marks: Marks;
  readonly cache: StatementCache;
  readonly plans: PlanCache;
  /** Whether the process has no other work, so that a statement may end it. */
  readonly isAlone: boolean;
  /** See `ReaderFile`. */
  readonly answerSizeMax?: number | undefined;
  /** Only for the writer. */
  readonly capture?: ChangeCapture;
  readonly disk?: DiskReserve;
}

/** `plans` may be shared by several databases. */
export function openParts(db: DatabaseSync, plans: PlanCache, isAlone = false): RunnerParts {
  const gate = new Gate(db);
  const guard = new Guard(db);
  const cache = new StatementCache(db, gate, guard);
  return { db, gate, guard, marks: marksOf(db), cache, plans, isAlone };
}

export interface RunOptions {
  readonly role: SqlRole;
  /** Time limit for the whole program; 0 means none. */
  readonly deadlineMs: number;
  /** Steps that are not run, but fail with this error and roll back the client's transaction. */
  readonly rollbacks?: ReadonlyMap<number, SqlError> | undefined;
}

/** One client's view of its transaction, from its first statement to its last. */
export class ProgramRunner {
  readonly #parts: RunnerParts;
  readonly #transaction: ClientTransaction;
  readonly #rows = new RowReader();
  readonly #schemaRoom = new SchemaRoom();
  #endsAtMs = 0;
  #schemaChanged = false;
  #localFailure: SqlError | null = null;
  #lastInsertRowid = 0n;
  /** Whether changes() still returns the count of an earlier request, as it does until the next write. */
  #countsGiven = false;

  constructor(parts: RunnerParts) {
    this.#parts = parts;
    this.#transaction = new ClientTransaction(parts, () => {
      this.#schemaRoom.leftBytes = 0;
      parts.capture?.partUndone();
      if (this.#schemaChanged) parts.cache.clear();
    });
  }

  get autocommit(): boolean {
    return !this.#transaction.isOpen;
  }

  /** The last failure that was caused by this machine and not by the data: deadline, full disk, no memory. */
  get localFailure(): SqlError | null {
    return this.#localFailure;
  }

  get schemaChanged(): boolean {
    return this.#schemaChanged;
  }

  /** Rows changed in this request, without those of rolled back transactions. */
  netChanges(): number {
    return this.#transaction.netChanges();
  }

  /** Throws `TransactionLost` when a statement ended the store's transaction. */
  run(program: Program, options: RunOptions): StepOutcome[] {
    this.#rows.startProgram(this.#parts.answerSizeMax);
    this.#endsAtMs = performance.now() + (options.deadlineMs || Number.POSITIVE_INFINITY);
    if (program.connection !== undefined) this.#resume(program.connection);
    const outcomes: StepOutcome[] = [];
    for (const [position, step] of program.steps.entries()) {
      if (step.condition !== null && !this.#holds(step.condition, outcomes)) {
        outcomes.push(null);
        continue;
      }
      outcomes.push(this.#runStep(step.statement, position, options));
    }
    return outcomes;
  }

  /** Rolls back what the client left open, and resets the connection's settings. */
  end(): void {
    this.#transaction.end();
    if (this.#countsGiven) this.#parts.guard.giveCounts({ lastInsertRowid: 0n, changes: 0 });
  }

  /** Call when SQLite itself has rolled back everything. */
  forget(): void {
    this.#transaction.forget();
  }

  #resume(connection: ConnectionState): void {
    if (this.autocommit) {
      this.#transaction.setForeignKeys(connection.foreignKeys);
      if (connection.defersKeys) this.#transaction.deferKeys(true);
    }
    this.#parts.guard.giveCounts(connection);
    this.#countsGiven = true;
  }

  #holds(condition: Condition, outcomes: readonly StepOutcome[]): boolean {
    switch (condition.type) {
      case "ok":
        return outcomes[condition.step]?.ok === true;
      case "error":
        return outcomes[condition.step]?.ok === false;
      case "not":
        return !this.#holds(condition.cond, outcomes);
      case "and":
        return condition.conds.every((part) => this.#holds(part, outcomes));
      case "or":
        return condition.conds.some((part) => this.#holds(part, outcomes));
      case "is_autocommit":
        return this.autocommit;
    }
  }

  #runStep(statement: Statement, position: number, options: RunOptions): StepOutcome {
    // One that is over within a tick of the watch is not stopped, and there may be thousands of them.
    if (performance.now() > this.#endsAtMs + LATE_MS) {
      this.#localFailure = STOPPED.time;
      return failed(STOPPED.time);
    }
    const plan = this.#parts.plans.plan(statement.sql);
    if (!plan.isSingle) {
      return failed(sqlError(SQLITE_ERROR, "SQL string contains more than one statement"));
    }
    if (this.#parts.capture !== undefined && isTooLongToWrite(statement.sql)) {
      return failed(TOO_LONG);
    }
    if (isTooDeep(statement.sql)) return failed(STOPPED.depth);
    const known = options.rollbacks?.get(position);
    if (known !== undefined) {
      if (!this.autocommit) this.#transaction.rollback();
      return failed(known);
    }
    const error = statement.describeOnly ? undefined : this.#control(statement, plan, options);
    if (error !== undefined) return error === null ? done(this.#result([], [], 0)) : failed(error);
    const { classification } = plan;
    const sql =
      classification.kind === "pragma" ? pragmaToRun(classification, statement.sql) : statement.sql;
    if (sql === null) return done(this.#result([], [], 0));
    const { capture } = this.#parts;
    const execute = () => this.#execute({ ...statement, sql }, plan, position, options);
    const changesSchema = !statement.describeOnly && isSchemaPlan(plan);
    if (!changesSchema) return execute();
    return this.#transaction.keepingReferences(sql, () =>
      capture ? capture.aroundSchemaChange(execute) : execute(),
    );
  }

  /** See `ClientTransaction.control`. */
  #control(statement: Statement, plan: StatementPlan, options: RunOptions) {
    if (!this.#transaction.hasDropped) return this.#transaction.control(plan.classification);
    this.#watch(statement, options);
    let error: SqlError | null | undefined;
    try {
      error = this.#transaction.control(plan.classification);
    } catch (thrown) {
      error = this.#failure(thrown, plan);
    }
    const shortage = this.#parts.guard.endWatch();
    if (shortage === null) return error;
    this.#localFailure = STOPPED[shortage];
    return this.#localFailure;
  }

  #execute(
    statement: Statement,
    plan: StatementPlan,
    position: number,
    options: RunOptions,
  ): StepOutcome {
    const { db, gate, cache, marks } = this.#parts;
    this.#transaction.touch();
    const changesSchema = isSchemaPlan(plan) || plan.classification.kind === "explain";
    const isWriter = this.#parts.capture !== undefined;
    const textLength = statement.sql.length;
    const context = { role: options.role, changesSchema, isWriter, textLength };
    const asClient: AsClient = (work) => gate.as(context, this.#endsAtMs, work);
    let mark = false;
    let failure: SqlError | null = null;
    let result: StatementResult | null = null;
    let shortage: Shortage | null = null;
    const isSized =
      this.#parts.capture !== undefined && isSchemaPlan(plan) && options.role !== "system";
    this.#watch(statement, options);
    try {
      // Compiling may take long, so it is also watched.
      const text = plan.columnChange === null ? statement.sql : trialOf(plan.columnChange);
      const prepared = cache.prepare(text, options.role, asClient);
      this.#rows.startStatement(prepared);
      const mayChange = !plan.readOnly && !statement.describeOnly;
      if (plan.classification.kind === "write" && mayChange) {
        this.#parts.capture?.noteWrite(text, prepared.written);
      }
      if (this.#parts.capture && prepared.usesJson && options.deadlineMs > 0) {
        this.#parts.guard.limitValues(WRITTEN_JSON_SIZE_MAX);
      }
      if (mayChange && (this.autocommit || isSized || prepared.columns.length > 0)) {
        marks.statement.set();
        mark = true;
      }
      if (statement.describeOnly) result = this.#result(prepared.columns, [], 0);
      else if (plan.columnChange === null) {
        result = this.#step(prepared, statement, plan, asClient);
      } else {
        changeColumn(this.#parts, plan.columnChange, asClient);
        result = this.#result([], [], 0);
      }
      if (!plan.readOnly && this.autocommit) failure = this.#transaction.brokenKey();
      if (isSized && this.#schemaRoom.isExceededBy(statement.sql, db)) failure = SCHEMA_TOO_LARGE;
      shortage = this.#parts.guard.endWatch();
    } catch (error) {
      // The error of a stopped statement means nothing: it may even report a damaged database.
      shortage = this.#parts.guard.endWatch();
      if (shortage === null) failure = gate.takeDenial() ?? this.#failure(error, plan);
      if (failure?.extendedCode === SQLITE_INTERRUPT) shortage = "time";
    }
    if (shortage !== null) failure = this.#localFailure = STOPPED[shortage];
    // It may have been stopped early, because others wait. Then there is no time for the next one either.
    if (shortage === "time") this.#endsAtMs = Math.min(this.#endsAtMs, performance.now());
    if (plan.classification.kind === "write") this.#takeChangesBack();
    if (!db.isTransaction) {
      throw new TransactionLost(position, failure ?? sqlError(SQLITE_ERROR, "transaction lost"));
    }
    if (mark) this.#unmark(failure);
    if (!statement.describeOnly) this.#noteSchemaChange(plan, failure === null);
    if (failure !== null) return this.#failedWith(failure, plan);
    return result === null ? failed(sqlError(SQLITE_ERROR, "no result")) : done(result);
  }

  /** A write that meets a constraint with the resolution FAIL keeps the rows that it has changed before. */
  #failedWith(error: SqlError, plan: StatementPlan): StepOutcome {
    const isOfConstraint = error.code.startsWith("SQLITE_CONSTRAINT") && !isUndoneHere(error);
    if (plan.classification.kind !== "write" || !isOfConstraint) return failed(error);
    const kept = this.#parts.guard.counts();
    return kept.changes > 0 ? { ok: false, error, kept } : failed(error);
  }

  #watch(statement: Statement, { deadlineMs }: RunOptions): void {
    if (deadlineMs === 0) return;
    const timeMs = this.#endsAtMs - performance.now();
    const { capture, guard, isAlone } = this.#parts;
    const { memoryBytes, fatalBytes } = memoryFor(statement, capture !== undefined);
    const temporaryBytes = TEMPORARY_BYTES;
    guard.watch({ timeMs, memoryBytes, fatalBytes: isAlone ? fatalBytes : 0, temporaryBytes });
  }

  /**
   * SQLite has undone a failed statement, except for failures that are found here: foreign keys, too many rows, limits.
   */
  #unmark(failure: SqlError | null): void {
    const { statement } = this.#parts.marks;
    const isOurs = failure !== null && failure === this.#localFailure;
    if (isOurs || (failure !== null && isUndoneHere(failure))) {
      statement.undo();
      this.#transaction.touch();
    } else statement.release();
  }

  #noteSchemaChange(plan: StatementPlan, succeeded: boolean): void {
    if (!isSchemaPlan(plan)) return;
    if (succeeded) {
      this.#schemaChanged = true;
      const counts = this.#parts.guard.counts();
      forgetOwnStatistics(this.#parts.db);
      this.#parts.guard.giveCounts(counts);
      this.#countsGiven = true;
    }
    this.#parts.cache.clear();
  }

  #failure(error: unknown, plan: StatementPlan): SqlError {
    if (error instanceof TooManyRows) return error.error;
    if (error instanceof ArgumentsInvalid) {
      return { code: "ARGS_INVALID", extendedCode: 0, message: error.message };
    }
    const unreadable = isSchemaPlan(plan) ? unreadableDefinition(error) : null;
    if (unreadable !== null && !this.#parts.guard.metDamage()) return unreadable;
    const { message, ...codes } = toSqlError(error);
    if (codes.extendedCode === SQLITE_CORRUPT_VTAB && this.#parts.guard.metDamage()) {
      throw stateCorrupt(error);
    }
    const full = codes.extendedCode === SQLITE_FULL ? this.#parts.disk?.error() : undefined;
    const failure = full ?? { ...codes, message: withSqliteLists(message) };
    if (isLocalFailure(failure)) this.#localFailure = failure;
    return failure;
  }

  #step(
    prepared: PreparedStatement,
    statement: Statement,
    plan: StatementPlan,
    asClient: AsClient,
  ): StatementResult {
    const isExplained = plan.classification.kind === "explain";
    const args = isExplained ? NO_ARGUMENTS : bindings(prepared, statement);
    if (prepared.columns.length === 0) {
      const { changes, lastInsertRowid } = asClient(() => prepared.statement.run(...args));
      this.#lastInsertRowid = BigInt(lastInsertRowid);
      const affected = plan.classification.kind === "write" ? Number(changes) : 0;
      return this.#result([], [], affected);
    }
    const rows = asClient(() => this.#rows.read(prepared, args, statement));
    if (plan.readOnly || plan.classification.kind === "pragma")
      return this.#result(prepared.columns, rows, 0);
    this.#takeChangesBack();
    const { changes, lastInsertRowid } = this.#parts.guard.counts();
    this.#lastInsertRowid = lastInsertRowid;
    return this.#result(prepared.columns, rows, changes);
  }

  /** Lets changes() return SQLite's own count again. */
  #takeChangesBack(): void {
    if (!this.#countsGiven) return;
    this.#countsGiven = false;
    this.#parts.guard.takeChangesBack();
  }

  #result(
    columns: StatementResult["columns"],
    rows: Rows,
    affectedRowCount: number,
  ): StatementResult {
    const lastInsertRowid = this.#lastInsertRowid === 0n ? null : this.#lastInsertRowid;
    return { columns, rows, affectedRowCount, lastInsertRowid };
  }
}

/** Whether the statement changes the schema or the file's header. */
export function isSchemaPlan({ classification }: StatementPlan): boolean {
  if (classification.kind !== "pragma") return classification.kind === "schema";
  return classifyPragma(classification.name, classification.argument) === "schema";
}

function done(result: StatementResult): StepOutcome {
  return { ok: true, result };
}

function failed(error: SqlError): StepOutcome {
  return { ok: false, error };
}
