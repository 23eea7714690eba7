/**
 * A client's transaction inside one that is not its own: BEGIN, COMMIT, ROLLBACK and savepoints become savepoints.
 * Counts the changes that were undone. Source: sqlite.org/lang_transaction.html, lang_savepoint.html,
 * foreignkeys.html (4.2, deferred keys).
 */

import type { DatabaseSync } from "node:sqlite";
import {
  type Classification,
  classifyPragma,
  droppedTable,
  isPragmaOn,
  type SqlError,
} from "../../../domain/sql/index.ts";
import type { Marks } from "../connection.ts";
import { SQLITE_CONSTRAINT_FOREIGNKEY, SQLITE_ERROR, sqlError } from "../sql-error.ts";
import { DroppedTables } from "./dropped-tables.ts";
import type { Effects, Guard } from "./guard.ts";

interface TransactionParts {
  readonly db: DatabaseSync;
  readonly guard: Guard;
  readonly marks: Marks;
}

export class ClientTransaction {
  readonly #parts: TransactionParts;
  readonly #dropped: DroppedTables;
  /** Called when a rollback may have brought back an older schema. */
  readonly #onRollback: () => void;
  /** Names of open savepoints, outermost first. */
  #savepoints: string[] = [];
  #isOpen = false;
  /** Whether a SAVEPOINT began the transaction, so that its release commits. */
  #isOpenBySavepoint = false;
  #foreignKeys = true;
  #defersKeys = false;
  #changesAtBegin = 0;
  #undoneChanges = 0;
  /** Null if a statement was executed since. */
  #knownEffects: Effects | null = null;

  constructor(parts: TransactionParts, onRollback: () => void) {
    this.#parts = parts;
    this.#dropped = new DroppedTables(parts.db);
    this.#onRollback = onRollback;
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Rows changed in this request, without those of rolled back transactions. */
  netChanges(): number {
    return this.effects().changes - this.#undoneChanges;
  }

  effects(): Effects {
    this.#knownEffects ??= this.#parts.guard.effects();
    return this.#knownEffects;
  }

  /** Whether a COMMIT reads whole tables. */
  get hasDropped(): boolean {
    return !this.#dropped.isEmpty;
  }

  /**
   * Runs a change of the schema. With foreign keys on, DROP TABLE would first delete the rows one by one: see
   * `DroppedTables`. That is only needed if some of them may be the violations that a COMMIT would find.
   */
  keepingReferences<T>(sql: string, change: () => T): T {
    const table = this.#foreignKeys ? droppedTable(sql) : null;
    if (table === null) return change();
    if (!this.#dropped.note(table) && this.effects().violatesKeys) return change();
    this.setForeignKeys(false);
    try {
      return change();
    } finally {
      this.setForeignKeys(true);
      if (!this.#isOpen) this.#dropped.clear();
    }
  }

  /** The error of a row that refers to nothing, where the transaction or a statement outside of one ends. */
  brokenKey(): SqlError | null {
    if (this.effects().violatesKeys) {
      return sqlError(SQLITE_CONSTRAINT_FOREIGNKEY, "FOREIGN KEY constraint failed");
    }
    return this.#dropped.check();
  }

  /** Call before a statement is executed, because `effects` will change. */
  touch(): void {
    this.#knownEffects = null;
  }

  /** Rolls back an open transaction and resets the connection's settings. */
  end(): void {
    if (this.#isOpen) this.rollback();
    if (this.#defersKeys) this.deferKeys(false);
    if (!this.#foreignKeys) this.setForeignKeys(true);
  }

  /** Call when SQLite itself has rolled back everything. */
  forget(): void {
    this.#isOpen = false;
    this.#savepoints = [];
    this.#dropped.clear();
    if (!this.#foreignKeys) this.setForeignKeys(true);
  }

  /** Runs transaction control and session settings: null on success. Undefined for all other statements. */
  control(what: Classification): SqlError | null | undefined {
    switch (what.kind) {
      case "begin":
        return this.#begin();
      case "commit":
        return this.#commit();
      case "rollback":
        return this.#rollbackByClient();
      case "savepoint":
        return this.#savepoint(what.name);
      case "release":
        return this.#release(what.name);
      case "rollback_to":
        return this.#rollbackTo(what.name);
      case "empty":
        return null;
      case "pragma":
        return this.#sessionPragma(what.name, what.argument);
      default:
        return undefined;
    }
  }

  #begin(): SqlError | null {
    if (this.#isOpen) {
      return sqlError(SQLITE_ERROR, "cannot start a transaction within a transaction");
    }
    this.#open();
    return null;
  }

  #open(): void {
    this.#parts.marks.transaction.set();
    this.#isOpen = true;
    this.#isOpenBySavepoint = false;
    this.#savepoints = [];
    this.#changesAtBegin = this.effects().changes;
  }

  #commit(): SqlError | null {
    if (!this.#isOpen) return sqlError(SQLITE_ERROR, "cannot commit - no transaction is active");
    const broken = this.brokenKey();
    if (broken !== null) return broken;
    this.#parts.marks.transaction.release();
    this.#close();
    return null;
  }

  #rollbackByClient(): SqlError | null {
    if (!this.#isOpen) return sqlError(SQLITE_ERROR, "cannot rollback - no transaction is active");
    this.rollback();
    return null;
  }

  rollback(): void {
    this.#parts.marks.transaction.undo();
    this.#knownEffects = null;
    this.#undoneChanges += this.effects().changes - this.#changesAtBegin;
    this.#onRollback();
    this.#close();
  }

  #close(): void {
    this.#isOpen = false;
    this.#savepoints = [];
    this.#dropped.clear();
    this.deferKeys(false);
  }

  #savepoint(name: string): SqlError | null {
    if (this.#isOpen) this.#parts.db.exec(`SAVEPOINT ${quoted(name)}`);
    else {
      this.#open();
      this.#isOpenBySavepoint = true;
    }
    this.#savepoints.push(name);
    return null;
  }

  #release(name: string): SqlError | null {
    const depth = this.#savepoints.lastIndexOf(name);
    if (depth < 0) return noSuchSavepoint(name);
    if (depth === 0 && this.#isOpenBySavepoint) return this.#commit();
    this.#parts.db.exec(`RELEASE ${quoted(name)}`);
    this.#savepoints.length = depth;
    return null;
  }

  #rollbackTo(name: string): SqlError | null {
    const depth = this.#savepoints.lastIndexOf(name);
    if (depth < 0) return noSuchSavepoint(name);
    if (depth === 0 && this.#isOpenBySavepoint) this.#parts.marks.transaction.rollbackTo();
    else this.#parts.db.exec(`ROLLBACK TO ${quoted(name)}`);
    this.#knownEffects = null;
    this.#savepoints.length = depth + 1;
    this.#onRollback();
    return null;
  }

  /** As in SQLite, foreign_keys has no effect inside a transaction, without an error. */
  #sessionPragma(name: string, argument: string | null): SqlError | null | undefined {
    if (argument === null || classifyPragma(name, argument) !== "session") return undefined;
    const on = isPragmaOn(argument);
    if (name === "foreign_keys") {
      if (!this.#isOpen) this.setForeignKeys(on);
    } else this.deferKeys(on);
    return null;
  }

  /** Lasts until the client's transaction ends. */
  deferKeys(on: boolean): void {
    this.#parts.db.exec(`PRAGMA defer_foreign_keys = ${on ? "ON" : "OFF"}`);
    this.#defersKeys = on;
  }

  /** Lasts until `end`. */
  setForeignKeys(on: boolean): void {
    if (on === this.#foreignKeys) return;
    this.#parts.guard.setForeignKeys(on);
    this.#foreignKeys = on;
  }
}

function noSuchSavepoint(name: string): SqlError {
  return sqlError(SQLITE_ERROR, `no such savepoint: ${name}`);
}

/** With a prefix, so that clients' savepoints cannot have the names of ours. */
function quoted(name: string): string {
  return `"u_${name.replaceAll('"', '""')}"`;
}
