/**
 * Keeps clients' schemas away from the store's own tables. SQLite's authorizer learns neither the new name of a renamed
 * table nor the target of a foreign key, so the schema is compared before and after a change. A foreign key alone could
 * stop all writes, because SQLite checks it when the store removes a row of its own.
 */

import type { DatabaseSync, StatementSync } from "node:sqlite";
import { READ_MODULES, type SqlError, type SqlRole } from "../../../domain/sql/index.ts";
import { SQLITE_AUTH, sqlError } from "../sql-error.ts";

const isReserved = (column: string) => `${column} LIKE '\\_mycelium\\_%' ESCAPE '\\'`;

/** Tables with these names would hide SQLite's own, for the engine and all clients. */
const isFunction = `type IN ('table', 'view') AND (name LIKE 'pragma\\_%' ESCAPE '\\'
  OR lower(name) IN ('${[...READ_MODULES].join("', '")}'))`;

/**
 * A virtual table can read any table that its arguments name, because it may prepare its statements while the engine's own
 * rights apply. PERF: reads the schema's texts, and only the foreign keys of tables whose text could name one of ours.
 */
const NAMES = `SELECT group_concat(name, ' ') FROM (
  SELECT name FROM sqlite_schema AS s
  WHERE ${isFunction} OR ${isReserved("name")} OR ${isReserved("tbl_name")}
    OR type = 'table' AND instr(lower(sql), '_mycelium_') > 0
      AND (rootpage = 0 OR EXISTS (SELECT 1 FROM pragma_foreign_key_list(s.name) WHERE ${isReserved('"table"')}))
  ORDER BY name)`;

/** A statement without such a text cannot add or remove one of these names. PERF: so most schema changes need no look. */
export const MAY_BE_RESERVED = /mycelium|pragma|json|dbstat/i;

/** The names of the store's own objects and of those that refer to them, as one text, taken before a change. */
export type SchemaBefore = string;

export class ReservedNames {
  readonly #names: StatementSync;

  constructor(db: DatabaseSync) {
    this.#names = db.prepare(NAMES);
  }

  /** The present schema. */
  look(): SchemaBefore {
    const [names] = this.#names.get() as unknown as [string | null];
    return names ?? "";
  }

  /** The error if a client added or removed such a name; else null. */
  violation(role: SqlRole, before: SchemaBefore): SqlError | null {
    if (role === "system" || this.look() === before) return null;
    return sqlError(
      SQLITE_AUTH,
      "not authorized: tables whose names start with _mycelium_ are the store's own, and nothing may refer to them; names of " +
        "table functions (json_each, pragma_...) are not available",
    );
  }
}
