/**
 * Remembers what an SQLite connection keeps between requests: whether foreign keys are on, and the results of
 * last_insert_rowid() and changes(). The requests of a stream do not share a connection, so the stream passes these
 * values to each program that depends on them. An unknown count is refused, because SQLite's 0 would be misleading.
 */

import type { SqlRef } from "../../domain/hrana/index.ts";
import type { ConnectionState, Program, StepOutcome } from "../../domain/sql/index.ts";
import { Refusal } from "./body.ts";
import type { GatewayLimits } from "./options.ts";
import type { JudgedStatement } from "./plan.ts";

const NEW: ConnectionState = { foreignKeys: true, lastInsertRowid: 0n, changes: 0 };

export class ConnectionMemory {
  #state: ConnectionState;
  /** Whether this connection has written, or tried to write, a row. */
  #hasCounts: boolean;

  constructor(state: ConnectionState | null) {
    this.#state = state ?? NEW;
    this.#hasCounts = state !== null;
  }

  /** Null while it equals that of a new connection. */
  get state(): ConnectionState | null {
    const { foreignKeys, defersKeys } = this.#state;
    return this.#hasCounts || !foreignKeys || defersKeys ? this.#state : null;
  }

  /** Adds the state that the program needs. Throws Refusal if it asks for an unknown count. */
  prepare(program: Program, kinds: readonly JudgedStatement[], inTransaction: boolean): Program {
    // total_changes() counts from the start of a request or transaction.
    const isKnown = {
      changes: this.#hasCounts,
      rowid: this.#state.lastInsertRowid !== 0n,
      total: inTransaction && this.#hasCounts,
    };
    const written = new Set<string>();
    let isAsked = false;
    for (const { counts, writes } of kinds) {
      if (counts !== undefined) {
        if (!isKnown[counts] && !written.has(counts)) throw unknownCount(counts);
        // Also after a write in this program, because that write may fail.
        isAsked ||= isKnown[counts];
      }
      if (writes !== undefined) written.add(writes).add("changes").add("total");
    }
    // A write may start a trigger that asks.
    const isSeen = isAsked || (this.#hasCounts && written.size > 0);
    const isNeeded = isSeen || !this.#state.foreignKeys || this.#state.defersKeys;
    return isNeeded ? { ...program, connection: this.#state } : program;
  }

  /** Remembers the state after the program. */
  learn(
    kinds: readonly JudgedStatement[],
    steps: readonly StepOutcome[],
    wasInTransaction: boolean,
  ): void {
    let inTransaction = wasInTransaction;
    let { foreignKeys, defersKeys, lastInsertRowid, changes } = this.#state;
    for (const [i, kind] of kinds.entries()) {
      const outcome = steps[i] ?? null;
      if (outcome === null) continue;
      if (kind.writes) {
        this.#hasCounts = true;
        changes = outcome.ok ? outcome.result.affectedRowCount : (outcome.kept?.changes ?? 0);
        // A write is given the earlier rowid, so none in its result means that it has inserted the rowid 0.
        if (outcome.ok) lastInsertRowid = outcome.result.lastInsertRowid ?? 0n;
        else lastInsertRowid = outcome.kept?.lastInsertRowid ?? lastInsertRowid;
      }
      if (!outcome.ok) continue;
      // This setting ends with the transaction; outside of one it ends with the statement.
      if (kind.foreignKeys === undefined) {
        defersKeys = kind.defersKeys && !inTransaction ? true : undefined;
      }
      if (kind.type === "begin") inTransaction = true;
      if (kind.type === "commit" || kind.type === "rollback") inTransaction = false;
      if (kind.foreignKeys !== undefined && !inTransaction) foreignKeys = kind.foreignKeys;
    }
    const known = { foreignKeys, lastInsertRowid, changes };
    this.#state = defersKeys ? { ...known, defersKeys } : known;
  }
}

const UNKNOWN = {
  changes: "changes(): nothing was written on this connection yet",
  rowid: "last_insert_rowid(): nothing was inserted on this connection yet",
  total: "total_changes() of earlier requests",
};

function unknownCount(counts: keyof typeof UNKNOWN): Refusal {
  return new Refusal(
    "CONNECTION_NEW",
    `Cannot tell ${UNKNOWN[counts]}; send it in one batch or transaction with what it asks about, or use RETURNING`,
  );
}

// SQL texts that a client has stored under numbers, per stream over HTTP and per connection over WebSocket.

export class StoredSql {
  readonly #limits: Pick<GatewayLimits, "storedSqlCountMax" | "storedSqlLengthMax">;
  readonly #texts = new Map<number, string>();
  #length = 0;
  /** Why the last text was not stored. Clients only show the error of the statement that names it. */
  #refusal: unknown = null;

  constructor(limits: Pick<GatewayLimits, "storedSqlCountMax" | "storedSqlLengthMax">) {
    this.#limits = limits;
  }

  get isEmpty(): boolean {
    return this.#texts.size === 0;
  }

  /** Throws Refusal when the id is taken or the limits are reached, as `takeRoom` may. */
  store(id: number, sql: string, takeRoom = () => {}): void {
    if (this.#texts.has(id)) {
      throw new Refusal("SQL_STORE_EXISTS", `Cannot store SQL: the id ${id} is in use`);
    }
    const { storedSqlCountMax, storedSqlLengthMax } = this.#limits;
    try {
      if (this.#texts.size >= storedSqlCountMax || this.#length + sql.length > storedSqlLengthMax) {
        throw new Refusal(
          "SQL_STORE_TOO_LARGE",
          `Cannot store SQL: at most ${storedSqlCountMax} texts and ${storedSqlLengthMax} characters are kept; close some`,
        );
      }
      takeRoom();
    } catch (error) {
      this.#refusal = error;
      throw error;
    }
    this.#texts.set(id, sql);
    this.#length += sql.length;
  }

  drop(id: number): void {
    this.#length -= this.#texts.get(id)?.length ?? 0;
    this.#texts.delete(id);
  }

  /** The text; throws Refusal when the id is not stored. */
  textOf(ref: SqlRef): string {
    if ("sql" in ref) return ref.sql;
    const sql = this.#texts.get(ref.sqlId);
    if (sql !== undefined) return sql;
    const message = `Cannot run SQL: no text is stored as ${ref.sqlId}`;
    throw this.#refusal ?? new Refusal("SQL_NOT_FOUND", message);
  }

  clear(): void {
    this.#texts.clear();
    this.#length = 0;
  }
}
