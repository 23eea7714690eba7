/** The native guard of one connection as typed calls (see native/guard.c). */

import type { DatabaseSync, SQLInputValue } from "node:sqlite";
import type { BatchContext } from "../../../domain/replication/index.ts";
import { bystander } from "../connection.ts";

/** The effects that the current request has had so far. */
export interface Effects {
  /** Rows inserted, updated and deleted, by triggers too, also those undone since. */
  readonly changes: number;
  readonly violatesKeys: boolean;
}

export interface StatementCounts {
  readonly changes: number;
  readonly lastInsertRowid: bigint;
}

/** Limits for what a client's statement may use of this machine. */
export interface StatementLimits {
  readonly timeMs: number;
  /** How much the process may grow while the statement runs. */
  readonly memoryBytes: number;
  /** If the process still grows by this much, it exits with status 81. 0 for processes that do more than answer reads. */
  readonly fatalBytes: number;
  /** Limit for the temporary files of sorts and indexes that do not fit into the cache. */
  readonly temporaryBytes: number;
}

export type Shortage = "time" | "memory" | "temporary files" | "depth";

/** By their numbers in native/statement-watch.h. */
const SHORTAGES: readonly (Shortage | null)[] = [
  null,
  "time",
  "memory",
  "temporary files",
  "depth",
];

export class Guard {
  readonly #calls: ReturnType<typeof callsOf>;

  /** The authorizer must allow the guard's functions while this runs. */
  constructor(db: DatabaseSync) {
    this.#calls = callsOf(db);
  }

  pin(context: BatchContext): void {
    this.#calls.pin(BigInt(context.timeMs), context.seed);
  }

  /** `position` is the request's place in its batch, so that no two requests get the same random numbers. */
  startRequest(position: number): void {
    this.#calls.request(BigInt(position));
  }

  resume(): void {
    this.#calls.resume();
  }

  unpin(): void {
    this.#calls.unpin();
  }

  /** Until `endWatch`, this connection's statements are stopped when they exceed a limit. */
  watch({ timeMs, memoryBytes, fatalBytes, temporaryBytes }: StatementLimits): void {
    this.#calls.watch(Math.max(1, Math.ceil(timeMs)), memoryBytes, fatalBytes, temporaryBytes);
  }

  /** Statements make no longer values than this, until `endWatch` if they are watched. */
  limitValues(lengthMax: number): void {
    this.#calls.limit(0n, lengthMax);
  }

  /**
   * Runs `work`, which compiles a statement. The limits of `watch` apply to that, too. `isLarge`: it may have so many constants
   * that SQLite must not look for equal ones.
   */
  compiling<T>(isLarge: boolean, work: () => T): T {
    this.#calls.compile(isLarge ? 2n : 1n);
    try {
      return work();
    } finally {
      this.#calls.compile(0n);
    }
  }

  /** Returns the limit that stopped the statements; null if they were not stopped, or not watched. */
  endWatch(): Shortage | null {
    return SHORTAGES[Number(this.#calls.endWatch()[0])] ?? null;
  }

  counts(): StatementCounts {
    const [changes, lastInsertRowid] = this.#calls.counts();
    return { changes: Number(changes), lastInsertRowid: lastInsertRowid as bigint };
  }

  /** Sets what last_insert_rowid() and changes() return until the next write. */
  giveCounts(counts: StatementCounts): void {
    this.#calls.setCounts(counts.lastInsertRowid, BigInt(counts.changes));
  }

  /** Called after a write: changes() returns SQLite's own count again. */
  takeChangesBack(): void {
    this.#calls.setCounts(null, null);
  }

  effects(): Effects {
    const packed = Number(this.#calls.effects()[0]);
    return {
      changes: Math.floor(packed / 2),
      violatesKeys: (packed & 1) !== 0,
    };
  }

  /** How many bytes the definitions of all tables, views and so on take in this connection's memory. */
  schemaSize(): number {
    return Number(this.#calls.schemaSize()[0]);
  }

  /** Whether the program that is watched has met a damaged page. */
  metDamage(): boolean {
    return this.#calls.damage()[0] === 1n;
  }

  setForeignKeys(on: boolean): void {
    this.#calls.foreignKeys(on ? 1n : 0n);
  }

  /** Runs `work` with all triggers turned off. */
  withoutTriggers(work: () => void): void {
    this.#calls.triggers(0n);
    try {
      work();
    } finally {
      this.#calls.triggers(1n);
    }
  }
}

type Call = (...args: SQLInputValue[]) => readonly unknown[];

/** On a stopped connection nothing can run or be compiled, so what must succeed there is called beside it. */
function callsOf(db: DatabaseSync) {
  const beside = bystander();
  return {
    pin: prepareCall(db, "SELECT mycelium_pin(?, ?)"),
    request: prepareCall(db, "SELECT mycelium_request(?)"),
    resume: prepareCall(db, "SELECT mycelium_resume()"),
    unpin: prepareCall(db, "SELECT mycelium_unpin()"),
    watch: prepareCall(db, "SELECT mycelium_watch(?, ?, ?, ?)"),
    limit: prepareCall(db, "SELECT mycelium_limit(?, ?)"),
    compile: prepareCall(beside, "SELECT mycelium_compile(?)"),
    endWatch: prepareCall(beside, "SELECT mycelium_end_watch()"),
    counts: prepareCall(db, "SELECT changes(), last_insert_rowid()"),
    effects: prepareCall(db, "SELECT mycelium_effects()"),
    foreignKeys: prepareCall(db, "SELECT mycelium_foreign_keys(?)"),
    triggers: prepareCall(beside, "SELECT mycelium_triggers(?)"),
    setCounts: prepareCall(db, "SELECT mycelium_counts(?, ?)"),
    damage: prepareCall(db, "SELECT mycelium_damage()"),
    schemaSize: prepareCall(db, "SELECT mycelium_schema_bytes()"),
  };
}

function prepareCall(db: DatabaseSync, sql: string): Call {
  const statement = db.prepare(sql);
  return (...args) => statement.get(...args) as unknown as readonly unknown[];
}
