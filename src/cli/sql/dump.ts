/**
 * `.dump`: all tables as SQL that sqlite3 and this shell load, in sqlite3's own form. It reads one snapshot of each
 * shard, one shard after the other, and large tables in pages.
 */

import { quoted, quotedText, type SqlValue, StatementSplitter } from "../../domain/sql/index.ts";
import { isTooLarge, type SqlSession } from "./session.ts";
import { CommandRefusal } from "./shell-input.ts";
import { literal, nameText } from "./value-text.ts";

export interface DumpOptions {
  /** A LIKE pattern of table names; null for all. */
  readonly pattern: string | null;
  readonly signal?: AbortSignal | undefined;
}

type Write = (text: string) => Promise<void>;

interface Key {
  readonly name: string;
  /** The COLLATE clause with a space before it, or an empty text. */
  readonly collate: string;
}

const OWN = String.raw`name NOT LIKE '\_mycelium\_%' ESCAPE '\' AND tbl_name NOT LIKE '\_mycelium\_%' ESCAPE '\'`;
/** A query for the shadow tables of a virtual table. The caller appends the condition for its name. */
const SHADOW_TABLES = `SELECT s.name FROM pragma_table_list v, pragma_table_list s
  WHERE v.type = 'virtual' AND s.type = 'shadow' AND rtrim(s.name, 'abcdefghijklmnopqrstuvwxyz') = v.name || '_' AND v.name`;
/** Characters of a page; a single row may be longer. */
const PAGE_LENGTH = 1_048_576;
const FIRST_PAGE_COUNT = 100;
const PAGE_COUNT_MAX = 10_000;

/** Writes the database as SQL. Rejects with SqlRefusal, or with the session's errors. */
export async function dump(session: SqlSession, write: Write, options: DumpOptions): Promise<void> {
  const { isWhole, sessions } = await session.forLists();
  if (!isWhole) {
    throw new CommandRefusal(
      "cannot dump all shards within a transaction, which stays in one: end it first with COMMIT or ROLLBACK",
    );
  }
  const parts: ShardDump[] = [];
  await write("PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\n");
  for (const one of sessions) {
    const part = new ShardDump(one, write, options);
    await one.within("BEGIN TRANSACTION READONLY", options.signal, () => part.run());
    parts.push(part);
  }
  // Inserting rows changes the sequences, so they are written behind all tables.
  const sequences = parts.flatMap((part) => part.sequences);
  if (sequences.length > 0) await write(`DELETE FROM sqlite_sequence;\n${sequences.join("")}`);
  for (const sql of parts.flatMap((part) => part.others)) await write(terminated(sql));
  if (parts.some((part) => part.writesSchema)) await write("PRAGMA writable_schema=OFF;\n");
  await write("COMMIT;\n");
}

/** Writes the tables of one shard, and keeps what a dump has behind all tables. */
class ShardDump {
  readonly #session: SqlSession;
  readonly #write: Write;
  readonly #options: DumpOptions;
  /** INSERTs into `sqlite_sequence`, one for each table with AUTOINCREMENT. */
  readonly sequences: string[] = [];
  /** Indexes, triggers and views. */
  readonly others: string[] = [];
  writesSchema = false;

  constructor(session: SqlSession, write: Write, options: DumpOptions) {
    this.#session = session;
    this.#write = write;
    this.#options = options;
  }

  async run(): Promise<void> {
    const tables = await this.#schema("type = 'table'", "name");
    for (const [name, sql] of tables) await this.#table(String(name), String(sql));
    const others = await this.#schema("type IN ('index', 'trigger', 'view')", "tbl_name");
    this.others.push(...others.map(([, sql]) => String(sql)));
  }

  async #schema(condition: string, named: string): Promise<readonly (readonly SqlValue[])[]> {
    const { pattern } = this.#options;
    const like = `LIKE ${literal(pattern)} ESCAPE '\\'`;
    const wanted =
      pattern === null ? "" : `AND (${named} ${like} OR name IN (${SHADOW_TABLES} ${like}))`;
    return await this.#rows(
      `SELECT name, sql FROM sqlite_schema WHERE ${condition} AND sql IS NOT NULL AND ${OWN} ${wanted} ORDER BY rowid`,
    );
  }

  async #table(name: string, sql: string): Promise<void> {
    if (/^create virtual table/i.test(sql)) return await this.#virtualTable(name, sql);
    if (name === "sqlite_sequence") {
      return await this.#data(name, async (text) => void this.sequences.push(text));
    }
    if (name === "sqlite_stat1") {
      // Without statistics there is nothing to write.
      if ((await this.#rows("SELECT 1 FROM sqlite_stat1 LIMIT 1")).length === 0) return;
      await this.#write("ANALYZE sqlite_schema;\n");
    } else if (name.startsWith("sqlite_")) return;
    else {
      const text = sql.replace(/^CREATE TABLE (?=['"])/, "CREATE TABLE IF NOT EXISTS ");
      await this.#write(terminated(text));
    }
    await this.#data(name, this.#write);
  }

  /** The content of a virtual table is stored in ordinary tables, which are dumped as such. */
  async #virtualTable(name: string, sql: string): Promise<void> {
    if (!this.writesSchema) await this.#write("PRAGMA writable_schema=ON;\n");
    this.writesSchema = true;
    const values = `'table',${quotedText(name)},${quotedText(name)},0,${quotedText(sql)}`;
    await this.#write(
      `INSERT INTO sqlite_schema(type,name,tbl_name,rootpage,sql)VALUES(${values});\n`,
    );
  }

  async #data(table: string, write: Write): Promise<void> {
    const columns = await this.#rows(`SELECT name FROM pragma_table_info(${literal(table)})`);
    const names = columns.map(([name]) => String(name));
    const keys = await this.#keysOf(table, names);
    const keyNames = keys.map(({ name }) => name);
    const fields = [...keyNames, ...names.map(quoted)];
    const order = keys.map(({ name, collate }) => name + collate);
    const target = `INSERT INTO ${nameText(table)} VALUES(`;
    let after = "";
    let count = FIRST_PAGE_COUNT;
    for (;;) {
      const page = await this.#page(
        fields,
        `FROM ${quoted(table)} ${after} ORDER BY ${order}`,
        count,
      );
      const lines = page.rows.map((row) => `${target}${row.slice(keys.length)});\n`);
      const text = lines.join("");
      if (text !== "") await write(text);
      const last = page.rows.at(-1);
      if (last === undefined || page.rows.length < page.count) return;
      // PERF: with the collation behind a column SQLite would not use the index.
      after = `WHERE (${keyNames}) > (${keys.map(({ collate }, i) => last[i] + collate)})`;
      const fitting = Math.floor((PAGE_LENGTH * page.rows.length) / Math.max(1, text.length));
      count = Math.min(PAGE_COUNT_MAX, Math.max(1, fitting));
    }
  }

  /** Returns the keys that order a table's rows: the rowid, under a name that no column has, or the primary key with its collations. */
  async #keysOf(table: string, columns: readonly string[]): Promise<Key[]> {
    // Only a table without a rowid is an index itself.
    const keys = await this.#rows(
      `SELECT name, coll FROM pragma_index_xinfo(${literal(table)}) WHERE key ORDER BY seqno`,
    );
    if (keys.length > 0) {
      return keys.map(([name, order]) => ({
        name: quoted(String(name)),
        collate: ` COLLATE ${order}`,
      }));
    }
    const taken = new Set(columns.map((name) => name.toLowerCase()));
    const rowid = ["rowid", "_rowid_", "oid"].find((name) => !taken.has(name));
    if (rowid !== undefined) return [{ name: rowid, collate: "" }];
    throw new CommandRefusal(
      `cannot dump ${table}: its columns rowid, _rowid_ and oid hide the order of its rows; use \`mycelium backup FILE\``,
    );
  }

  /** Up to `count` rows of literals; fewer when they do not fit in one answer. */
  async #page(fields: readonly string[], source: string, count: number) {
    for (let asked = count; ; asked = Math.ceil(asked / 4)) {
      try {
        return { rows: await this.#literals(fields, `${source} LIMIT ${asked}`), count: asked };
      } catch (error) {
        if (!isTooLarge(error) || asked === 1) throw error;
      }
    }
  }

  /** Bytes of a text that are not UTF-8 arrive as U+FFFD. So the texts of a page with that letter are read again as bytes. */
  async #literals(fields: readonly string[], source: string): Promise<string[][]> {
    const rows = await this.#rows(`SELECT ${fields} ${source}`);
    if (!rows.some((row) => row.some(isReplaced))) return rows.map((row) => row.map(literal));
    const asBytes = fields.map((one) => `iif(typeof(${one}) = 'text', CAST(${one} AS BLOB), NULL)`);
    const bytes = await this.#rows(`SELECT ${asBytes} ${source}`);
    return rows.map((row, r) =>
      row.map((value, c) =>
        isReplaced(value) ? `CAST(${literal(bytes[r]?.[c] ?? null)} AS TEXT)` : literal(value),
      ),
    );
  }

  async #rows(sql: string): Promise<readonly (readonly SqlValue[])[]> {
    return (await this.#session.execute(sql, this.#options.signal)).rows;
  }
}

function isReplaced(value: SqlValue): boolean {
  return typeof value === "string" && value.includes("\uFFFD");
}

/** Appends a semicolon, on a new line if a comment at the end would hide it. */
export function terminated(sql: string): string {
  const ends = ["", "*/", "\n"].map((end) => `${sql}${end};`);
  const whole = ends.find((text) => {
    const splitter = new StatementSplitter();
    for (const line of text.split("\n")) splitter.add(line);
    return splitter.isEmpty;
  });
  return `${whole ?? `${sql};`}\n`;
}
