/**
 * Translates the parts of a sqlite3 dump that write to SQLite's internal tables; every other statement passes
 * unchanged.
 *
 * Virtual tables: a dump writes them into the schema table, which clients may not do here, and their content into
 * shadow tables, before or after that. So shadow tables are loaded as ordinary ones. When all tables are there, each
 * virtual table is created normally and filled from them.
 *
 * AUTOINCREMENT: a dump expects an empty file and deletes all sequences; here other tables keep theirs.
 */

import { type ScriptStatement, StatementFailure } from "./script-sender.ts";
import { SqlRefusal } from "./session.ts";
import { createVirtualTable, type RunSql, tableNames } from "./virtual-tables.ts";

const TEXT = "'((?:[^']|'')*)'";
const SCHEMA_ROW = new RegExp(
  String.raw`^INSERT INTO sqlite_(?:schema|master)\s*\([^)]*\)\s*VALUES\s*\('table',${TEXT},${TEXT},0,${TEXT}\)$`,
  "i",
);
const DUMP_START = /^PRAGMA foreign_keys=OFF$/;
const OWN_TABLE = /^INSERT INTO "?sqlite_/;
/** SQLite creates this table by itself. Dumps of rqlite quote its name. */
const OWN_SEQUENCE = /^(?:CREATE TABLE IF NOT EXISTS|DELETE FROM) "?sqlite_sequence\b/;
const SEQUENCE = /^INSERT INTO "?sqlite_sequence"? VALUES\(('(?:[^']|'')*'),/;
/** Statistics that only some builds of SQLite keep. */
const OTHER_STATISTICS = /^INSERT INTO sqlite_stat[2-9] /;
const WRITABLE_SCHEMA = /^PRAGMA\s+writable_schema\s*=\s*\w+$/i;
/** Matches the statements that follow the tables of a dump and may need its virtual tables. */
const BEHIND_TABLES = /^(?:CREATE (?:TRIGGER|VIEW)|COMMIT)\b/;

export class DumpTables {
  readonly #run: RunSql;
  /** The virtual tables that are not created yet. */
  readonly #waiting: (ScriptStatement & { readonly name: string })[] = [];
  readonly #beforeCommit: ScriptStatement[] = [];
  /** Null until the first statement was seen. */
  #isDump: boolean | null = null;
  #earlierTables: ReadonlySet<string> = new Set();

  /** `run` runs all earlier statements of the script first. */
  constructor(run: RunSql) {
    this.#run = run;
  }

  /** The statements to run instead, in order. PERF: only the first letters of most are compared. */
  async translate(statement: ScriptStatement): Promise<readonly ScriptStatement[]> {
    const { sql } = statement;
    if (this.#isDump === null) {
      this.#isDump = DUMP_START.test(sql);
      if (this.#isDump) this.#earlierTables = await tableNames(this.#run);
    }
    if (!this.#isDump) return [statement];
    if (OWN_TABLE.test(sql)) return this.#inOwnTable(statement);
    if (BEHIND_TABLES.test(sql)) await this.#createWaiting();
    if (sql === "COMMIT") return [...this.#beforeCommit.splice(0), statement];
    return OWN_SEQUENCE.test(sql) || WRITABLE_SCHEMA.test(sql) ? [] : [statement];
  }

  #inOwnTable(statement: ScriptStatement): readonly ScriptStatement[] {
    const { sql, line } = statement;
    const [, name, , definition] = SCHEMA_ROW.exec(sql) ?? [];
    if (name !== undefined && definition !== undefined) {
      const unquoted = (text: string) => text.replaceAll("''", "'");
      this.#waiting.push({ name: unquoted(name), sql: unquoted(definition), line });
      return [];
    }
    const table = SEQUENCE.exec(sql)?.[1];
    if (table === undefined) return OTHER_STATISTICS.test(sql) ? [] : [statement];
    return [{ sql: `DELETE FROM sqlite_sequence WHERE name = ${table}`, line }, statement];
  }

  async #createWaiting(): Promise<void> {
    for (const table of this.#waiting.splice(0)) {
      try {
        const later = await createVirtualTable(this.#run, table, this.#earlierTables);
        this.#beforeCommit.push(...later.map((sql) => ({ sql, line: table.line })));
      } catch (error) {
        const isOwn = error instanceof SqlRefusal && !(error instanceof StatementFailure);
        throw isOwn ? new StatementFailure(table, error) : error;
      }
    }
  }
}
