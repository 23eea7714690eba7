/**
 * What programs expect of an SQLite connection, in addition to single statements. If SQLite can run a case, too, both
 * must give the same answers.
 */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { DatabaseSync } from "node:sqlite";
import type { SuiteNode } from "./suite-node.ts";

interface Answer {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly unknown[])[];
}

interface RawResult {
  readonly error?: { readonly code: string; readonly message: string };
  readonly response?: { readonly result?: unknown };
}

/** A client that keeps its stream between requests, like those for Go and Rust. */
class RawConnection {
  readonly #node: SuiteNode;
  readonly #token: string;
  #baton: string | null = null;

  constructor(node: SuiteNode, token = node.writeToken) {
    this.#node = node;
    this.#token = token;
  }

  async request(...requests: unknown[]): Promise<readonly RawResult[]> {
    const response = await fetch(`${this.#node.url}/v3/pipeline`, {
      method: "POST",
      headers: { authorization: `Bearer ${this.#token}` },
      body: JSON.stringify({ baton: this.#baton, requests }),
    });
    expect(response.status).toBe(200);
    const answer = (await response.json()) as { baton: string; results: RawResult[] };
    this.#baton = answer.baton;
    return answer.results;
  }

  /** Returns null or an error code. */
  async attempt(sql: string, more: object = {}): Promise<string | null> {
    const [result] = await this.request({ type: "execute", stmt: { sql, ...more } });
    return result?.error?.code ?? null;
  }

  async run(sql: string): Promise<Answer> {
    const [answer] = await this.request({ type: "execute", stmt: { sql } });
    if (answer?.error !== undefined) throw new Error(answer.error.message);
    const result = answer?.response?.result as {
      cols: { name: string }[];
      rows: { type: string; value?: string }[][];
    };
    const { cols, rows } = result;
    return {
      columns: cols.map(({ name }) => name),
      rows: rows.map((row) => row.map(({ type, value }) => (type === "null" ? null : `${value}`))),
    };
  }

  async describe(sql: string): Promise<unknown> {
    const [result] = await this.request({ type: "describe", sql });
    return result?.error ?? result?.response?.result;
  }
}

/** Runs the statement in SQLite itself. */
function runPlain(db: DatabaseSync, sql: string): Answer {
  const statement = db.prepare(sql);
  statement.setReturnArrays(true);
  const rows = statement.all() as unknown as unknown[][];
  const texts = rows.map((row) => row.map((value) => (value === null ? null : String(value))));
  return { columns: statement.columns().map(({ name }) => name), rows: texts };
}

export function connectionCases(node: () => SuiteNode): void {
  describe("a connection", () => {
    let plain: DatabaseSync;
    beforeAll(() => {
      plain = new DatabaseSync(":memory:");
    });
    afterAll(() => plain.close());

    /** Runs each statement on one connection and in SQLite. All answers must be equal. */
    const same = async (...statements: string[]) => {
      const connection = new RawConnection(node());
      for (const sql of statements) {
        expect({ sql, ...(await connection.run(sql)) }).toEqual({ sql, ...runPlain(plain, sql) });
      }
    };

    test("after a failed write, last_insert_rowid() is still that of the previous request", async () => {
      const connection = new RawConnection(node());
      await connection.run("DROP TABLE IF EXISTS counted");
      await connection.run("CREATE TABLE counted (id INTEGER PRIMARY KEY)");
      await connection.run("INSERT INTO counted VALUES (7)");
      const asked = "SELECT last_insert_rowid(), changes()";
      const steps = ["INSERT INTO counted VALUES (7)", asked].map((sql) => ({ stmt: { sql } }));
      const [answer] = await connection.request({ type: "batch", batch: { steps } });
      expect(answer?.response?.result).toMatchObject({
        step_results: [null, { rows: [[{ value: "7" }, { value: "0" }]] }],
      });
    });

    test("PRAGMA defer_foreign_keys is valid only for the next transaction", async () => {
      const connection = new RawConnection(node());
      await connection.run("DROP TABLE IF EXISTS child");
      await connection.run("DROP TABLE IF EXISTS parent");
      await connection.run("CREATE TABLE parent (id INTEGER PRIMARY KEY)");
      await connection.run("CREATE TABLE child (parent REFERENCES parent)");
      const codes = async (...texts: string[]) => {
        const found: (string | null)[] = [];
        for (const sql of texts) found.push(await connection.attempt(sql));
        return found;
      };
      const transaction = [
        "BEGIN",
        "INSERT INTO child VALUES (1)",
        "INSERT INTO parent VALUES (1)",
        "COMMIT",
      ];
      const refused = [null, "SQLITE_CONSTRAINT", null, null];
      expect(await codes("PRAGMA defer_foreign_keys = ON", ...transaction)).toEqual(
        Array(5).fill(null),
      );
      await codes("DELETE FROM child", "DELETE FROM parent");
      expect(await codes(...transaction)).toEqual(refused);
      await codes("PRAGMA defer_foreign_keys = ON", "DELETE FROM parent");
      expect(await codes(...transaction)).toEqual(refused);
    });

    test("last_insert_rowid() and changes() are those of the previous requests", async () => {
      await same(
        "DROP TABLE IF EXISTS counted",
        "CREATE TABLE counted (id INTEGER PRIMARY KEY, a UNIQUE)",
        "INSERT INTO counted (a) VALUES (1), (2), (3)",
        "SELECT last_insert_rowid(), changes()",
        "SELECT last_insert_rowid(), changes()",
        "UPDATE counted SET a = a + 10 WHERE id > 1",
        "SELECT last_insert_rowid() AS id, changes() AS n",
        "INSERT OR IGNORE INTO counted (a) VALUES (1)",
        "SELECT last_insert_rowid(), changes()",
        "INSERT INTO counted (a) VALUES (last_insert_rowid() + 100)",
        "BEGIN",
        "INSERT INTO counted (a) SELECT changes() + 200",
        "SELECT last_insert_rowid(), changes()",
        "COMMIT",
        "SELECT last_insert_rowid(), changes()",
        "SELECT a FROM counted ORDER BY id",
      );
    });

    test("they count the rows that a failed write keeps", async () => {
      const connection = new RawConnection(node());
      await same(
        "DROP TABLE IF EXISTS counted",
        "CREATE TABLE counted (id INTEGER PRIMARY KEY, a UNIQUE, b UNIQUE ON CONFLICT FAIL)",
      );
      const asked = "SELECT last_insert_rowid(), changes()";
      for (const sql of [
        "INSERT OR FAIL INTO counted (a) VALUES (1), (2), (1), (3)",
        "INSERT INTO counted (a) VALUES (1)",
        "INSERT INTO counted (b) VALUES (1), (1)",
      ]) {
        expect(await connection.attempt(sql)).toBe("SQLITE_CONSTRAINT");
        expect(() => plain.exec(sql)).toThrow();
        expect(await connection.run(asked)).toEqual(runPlain(plain, asked));
      }
    });

    test("triggers see them as well, until they write themselves", async () => {
      await same(
        "DROP TABLE IF EXISTS counted",
        "DROP TABLE IF EXISTS noted",
        "CREATE TABLE counted (id INTEGER PRIMARY KEY, a)",
        "CREATE TABLE noted (rowid_before, changes_before)",
        `CREATE TRIGGER note_update AFTER UPDATE ON counted BEGIN
          INSERT INTO noted VALUES (last_insert_rowid(), changes());
          INSERT INTO noted SELECT last_insert_rowid(), changes() FROM (SELECT 1 UNION SELECT 2);
          INSERT INTO noted VALUES (last_insert_rowid(), changes());
        END`,
        "INSERT INTO counted VALUES (7, 1), (8, 1), (9, 2)",
        "UPDATE counted SET a = 3 WHERE id = 8",
        "SELECT * FROM noted",
      );
    });

    test("a new connection refuses last_insert_rowid() and changes() instead of returning 0", async () => {
      const fresh = () => new RawConnection(node());
      expect(await fresh().attempt("SELECT last_insert_rowid()")).toBe("CONNECTION_NEW");
      expect(await fresh().attempt("SELECT changes()")).toBe("CONNECTION_NEW");
      expect(await fresh().attempt("SELECT 'changes()' AS \"last_insert_rowid()\"")).toBeNull();
      const steps = [
        { stmt: { sql: "INSERT INTO items (name) VALUES ('a')" } },
        { stmt: { sql: "SELECT last_insert_rowid()" } },
      ];
      const [both] = await fresh().request({ type: "batch", batch: { steps } });
      expect(both?.response?.result).toMatchObject({
        step_results: [{}, { rows: [[{ value: "1" }]] }],
      });
    });

    test("foreign keys stay off on the connection that has turned them off", async () => {
      const connection = new RawConnection(node());
      await connection.run("DROP TABLE IF EXISTS child");
      await connection.run("DROP TABLE IF EXISTS parent");
      await connection.run("CREATE TABLE parent (id INTEGER PRIMARY KEY)");
      await connection.run("CREATE TABLE child (p REFERENCES parent ON DELETE CASCADE)");
      await connection.run("INSERT INTO parent VALUES (1)");
      await connection.run("INSERT INTO child VALUES (1)");
      expect((await connection.run("PRAGMA foreign_keys")).rows).toEqual([["1"]]);
      await connection.run("PRAGMA foreign_keys = OFF");
      expect((await connection.run("PRAGMA foreign_keys")).rows).toEqual([["0"]]);
      // The migrations of Drizzle, Alembic and Django do this.
      await connection.run("BEGIN");
      await connection.run("CREATE TABLE parent_new (id INTEGER PRIMARY KEY, name)");
      await connection.run("INSERT INTO parent_new (id) SELECT id FROM parent");
      await connection.run("DROP TABLE parent");
      await connection.run("ALTER TABLE parent_new RENAME TO parent");
      await connection.run("COMMIT");
      expect((await connection.run("SELECT count(*) FROM child")).rows).toEqual([["1"]]);
      await connection.run("PRAGMA foreign_keys = ON");
      expect(await connection.attempt("INSERT INTO child VALUES (9)")).toBe("SQLITE_CONSTRAINT");
      expect(await new RawConnection(node()).attempt("INSERT INTO child VALUES (9)")).toBe(
        "SQLITE_CONSTRAINT",
      );
      await connection.run("DROP TABLE child");
      await connection.run("DROP TABLE parent");
    });

    test("PRAGMAs that drivers send are answered, and setting them does no harm", async () => {
      for (const token of [node().writeToken, node().readToken]) {
        const connection = new RawConnection(node(), token);
        for (const name of [
          ...["analysis_limit", "application_id", "auto_vacuum", "busy_timeout", "cache_size"],
          ...["encoding", "foreign_keys", "journal_mode", "journal_size_limit", "locking_mode"],
          ...["mmap_size", "page_size", "query_only", "read_uncommitted", "recursive_triggers"],
          ...["secure_delete", "synchronous", "temp_store", "user_version", "wal_autocheckpoint"],
          ...["legacy_alter_table", "ignore_check_constraints", "automatic_index", "threads"],
        ]) {
          const { rows } = await connection.run(`PRAGMA ${name}`);
          expect([name, rows.length]).toEqual([name, 1]);
        }
        for (const setting of [
          ...["busy_timeout = 5000", "cache_size = -2000", "cache_size(-8000)", "temp_store = 2"],
          ...["journal_mode = WAL", "journal_mode = DELETE", "synchronous = NORMAL"],
          ...["mmap_size = 30000000", "read_uncommitted = 1", "read_uncommitted = false"],
          ...["foreign_keys = ON", "main.cache_size = 10", "locking_mode = NORMAL"],
          ...["wal_autocheckpoint = 100", "recursive_triggers = 0", "legacy_alter_table = OFF"],
          ...["query_only = 0", "encoding = 'UTF-8'", "trusted_schema = OFF"],
        ]) {
          expect([setting, await connection.attempt(`PRAGMA ${setting}`)]).toEqual([setting, null]);
        }
        expect((await connection.run("PRAGMA journal_mode = MEMORY")).rows).toEqual([["wal"]]);
        // These change the meaning of statements, so they must not be ignored silently.
        for (const setting of ["ignore_check_constraints = 1", "secure_delete = ON"]) {
          expect(await connection.attempt(`PRAGMA ${setting}`)).toBe("SQLITE_AUTH");
        }
      }
    });

    test("columns have the same names as in SQLite", async () => {
      await same(
        "SELECT 1 AS a, 2 AS a, 3, 4, 'x', count(*), max( 1,  2 )",
        "SELECT a.x, b.x, a.*, b.* FROM (SELECT 1 AS x) AS a, (SELECT 2 AS x) AS b",
      );
      expect(await new RawConnection(node()).describe("SELECT 1 AS a, 2 AS a, 3")).toMatchObject({
        cols: [{ name: "a" }, { name: "a" }, { name: "3" }],
      });
    });

    test("describe works for statements that control transactions, and for savepoints", async () => {
      const connection = new RawConnection(node());
      for (const sql of [
        "BEGIN",
        "COMMIT",
        "ROLLBACK",
        "SAVEPOINT a",
        "ROLLBACK TO a",
        "RELEASE a",
      ]) {
        expect([sql, await connection.describe(sql)]).toEqual([
          sql,
          { params: [], cols: [], is_explain: false, is_readonly: true },
        ]);
      }
    });

    test("describe works for a statement with RETURNING, and does not run it", async () => {
      const connection = new RawConnection(node());
      for (const [sql, names] of [
        ["INSERT INTO items (name) VALUES (?) RETURNING id, name AS label", ["id", "label"]],
        ["UPDATE items SET data = ?1 RETURNING *", ["id", "name", "data"]],
        ["DELETE FROM items RETURNING items.id", ["id"]],
        ["INSERT INTO items (name) VALUES ('RETURNING')", []],
        ["CREATE TABLE described (a)", []],
        ["PRAGMA table_info(items)", ["cid", "name", "type", "notnull", "dflt_value", "pk"]],
        ["PRAGMA busy_timeout = 5000", ["timeout"]],
        ["PRAGMA cache_size = 5000", []],
        ["PRAGMA foreign_keys = OFF", []],
        ["BEGIN", []],
      ] as const) {
        const described = (await connection.describe(sql)) as { cols: { name: string }[] };
        expect([sql, described.cols?.map(({ name }) => name)]).toEqual([sql, [...names]]);
      }
      expect(await connection.describe("INSERT INTO items (name) VALUES (1) RETURNING id")).toEqual(
        {
          params: [],
          cols: [{ name: "id", decltype: "INTEGER" }],
          is_explain: false,
          is_readonly: false,
        },
      );
      expect(await connection.describe("INSERT INTO nowhere VALUES (1)")).toMatchObject({
        code: "SQLITE_ERROR",
      });
      expect((await connection.run("SELECT count(*) FROM items")).rows).toEqual([["0"]]);
      await connection.run("BEGIN");
      await connection.run("CREATE TABLE described (a INT)");
      expect(await connection.describe("DELETE FROM described RETURNING a")).toMatchObject({
        cols: [{ name: "a", decltype: "INT" }],
      });
      await connection.run("ROLLBACK");
    });

    test("a read that takes too long ends only itself, also in a transaction", async () => {
      const connection = new RawConnection(node());
      const endless =
        "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n";
      await connection.run("CREATE TABLE outlived (a)");
      await connection.run("BEGIN");
      for (const count of ["1", "2"]) {
        expect(await connection.attempt(endless)).toBe("SQLITE_INTERRUPT");
        await connection.run("INSERT INTO outlived VALUES (1)");
        const { rows } = await connection.run("SELECT count(*) FROM outlived");
        expect(rows).toEqual([[count]]);
      }
      await connection.run("COMMIT");
      expect((await connection.run("SELECT count(*) FROM outlived")).rows).toEqual([["2"]]);
      await connection.run("DROP TABLE outlived");
    });

    test("arguments must match the parameters", async () => {
      const connection = new RawConnection(node());
      const one = { type: "integer", value: "1" };
      const named = (name: string) => ({ name, value: one });
      expect(await connection.attempt("SELECT ?, ?", { args: [one] })).toBe("ARGS_INVALID");
      expect(await connection.attempt("SELECT ?2", { args: [one] })).toBe("ARGS_INVALID");
      expect(await connection.attempt("SELECT ?", { args: [one, one] })).toBe("ARGS_INVALID");
      expect(await connection.attempt("SELECT 1", { args: [one] })).toBe("ARGS_INVALID");
      expect(await connection.attempt("SELECT :a, :b", { named_args: [named("a")] })).toBe(
        "ARGS_INVALID",
      );
      const both = { named_args: [named("a"), named(":b")] };
      expect(await connection.attempt("SELECT :a, :b, :a", both)).toBeNull();
      expect(await connection.attempt("SELECT ?1, ?1", { args: [one] })).toBeNull();
      expect(await connection.attempt("EXPLAIN SELECT ?", {})).toBeNull();
      expect(await connection.attempt("INSERT INTO items (name) VALUES (?)")).toBe("ARGS_INVALID");
      expect((await connection.run("SELECT count(*) FROM items")).rows).toEqual([["0"]]);
    });

    test("ALTER TABLE adds columns to all kinds of tables", async () => {
      await same(
        "DROP TABLE IF EXISTS strict_one",
        "CREATE TABLE strict_one (a INTEGER PRIMARY KEY, b TEXT) STRICT",
        "INSERT INTO strict_one (b) VALUES ('x')",
        "ALTER TABLE strict_one ADD COLUMN c INTEGER NOT NULL DEFAULT 7",
        "ALTER TABLE strict_one ADD COLUMN d TEXT CHECK (d <> 'no') DEFAULT 'yes'",
        "ALTER TABLE strict_one ADD COLUMN e INT GENERATED ALWAYS AS (c * 2) VIRTUAL NOT NULL",
        "SELECT * FROM strict_one",
        "SELECT sql FROM sqlite_schema WHERE name = 'strict_one'",
      );
      const connection = new RawConnection(node());
      for (const column of ["f TEXT CHECK (f = 'no') DEFAULT 'yes'", "g INT DEFAULT 'text'"]) {
        const sql = `ALTER TABLE strict_one ADD COLUMN ${column}`;
        expect(() => plain.exec(sql)).toThrow();
        expect([sql, await connection.attempt(sql)]).toEqual([sql, "SQLITE_ERROR"]);
      }
      await same("DROP TABLE strict_one");
    });

    test("ALTER COLUMN changes a column and its rows as libSQL does", async () => {
      const connection = new RawConnection(node());
      const run = (sql: string) => connection.run(sql);
      const alter = (definition: string) =>
        connection.attempt(`ALTER TABLE changed ALTER COLUMN "age" TO ${definition}`);
      await run("DROP TABLE IF EXISTS changed");
      await run("CREATE TABLE changed (id INTEGER PRIMARY KEY, `age` integer DEFAULT 3)");
      await run("CREATE INDEX changed_age ON changed (age)");
      await run("INSERT INTO changed (age) VALUES (3), (NULL)");
      expect(await alter("\"age\" text DEFAULT 'none'")).toBeNull();
      await run("INSERT INTO changed DEFAULT VALUES");
      const types = "SELECT typeof(age), age FROM changed ORDER BY id";
      expect((await run(types)).rows).toEqual([
        ["text", "3"],
        ["null", null],
        ["text", "none"],
      ]);
      expect((await run("SELECT id FROM changed WHERE age = '3'")).rows).toEqual([["1"]]);
      for (const definition of [
        '"age" text NOT NULL',
        "age text CHECK (age <> 'none')",
        "age text UNIQUE",
        "age text, more int",
        "age text) STRICT --",
        "age nonsense (",
        "other text",
      ]) {
        expect([definition, await alter(definition)]).toEqual([definition, "SQLITE_ERROR"]);
      }
      await run("BEGIN");
      expect(await alter("age blob")).toBeNull();
      await run("ROLLBACK");
      expect((await run("SELECT type, dflt_value FROM pragma_table_info('changed')")).rows).toEqual(
        [
          ["INTEGER", null],
          ["TEXT", "'none'"],
        ],
      );
      expect((await run("PRAGMA integrity_check")).rows).toEqual([["ok"]]);
      const own = "ALTER TABLE _mycelium_result ALTER COLUMN id TO id text";
      expect(await connection.attempt(own)).toBe("SQLITE_AUTH");
      expect(await new RawConnection(node(), node().readToken).attempt(own)).toBe(
        "SQLITE_READONLY",
      );
      await run("DROP TABLE changed");
    });

    test("the store's own tables are never visible", async () => {
      const connection = new RawConnection(node());
      await connection.run("CREATE INDEX IF NOT EXISTS items_data ON items (data)");
      const everything = [
        "SELECT * FROM sqlite_schema",
        "SELECT * FROM sqlite_master ORDER BY rowid",
        "SELECT name FROM main.sqlite_master AS m WHERE m.type = 'table'",
        'SELECT sqlite_master.name, "main"."sqlite_schema".sql FROM sqlite_master, main.sqlite_schema',
        "SELECT name FROM (SELECT * FROM sqlite_master UNION ALL SELECT * FROM sqlite_temp_master)",
        "WITH t AS (SELECT name FROM sqlite_schema) SELECT * FROM t",
        "PRAGMA table_list",
        "PRAGMA main.table_list",
        "SELECT * FROM pragma_table_list",
        "SELECT m.name, p.name FROM sqlite_master m JOIN pragma_table_info(m.name) p",
        "SELECT * FROM pragma_table_list AS l JOIN pragma_table_xinfo(l.name)",
      ];
      for (const mode of ["autocommit", "transaction"]) {
        if (mode === "transaction") await connection.run("BEGIN IMMEDIATE");
        for (const sql of everything) {
          const { rows } = await connection.run(sql);
          expect(JSON.stringify(rows)).toContain("items");
          expect(JSON.stringify(rows)).not.toContain("mycelium");
        }
      }
      await connection.run("ROLLBACK");
      expect((await connection.run("PRAGMA table_list('items')")).rows.length).toBe(1);
      expect((await connection.run("PRAGMA table_list(_mycelium_position)")).rows).toEqual([]);
      await connection.run("DROP INDEX items_data");
    });

    test("queries of the schema return the same names as in SQLite", async () => {
      await same(
        "CREATE TABLE named (a)",
        "SELECT sqlite_master.name FROM sqlite_master WHERE name = 'named'",
        "SELECT count(sqlite_schema.name) FROM main.sqlite_schema WHERE name = 'named'",
        "SELECT rowid > 0, type, tbl_name, sql FROM sqlite_master WHERE name = 'named'",
        "SELECT 'sqlite_master' FROM sqlite_master WHERE name = 'named'",
        "DROP TABLE named",
      );
      const connection = new RawConnection(node());
      const describe = (table: string) => connection.describe(`SELECT * FROM ${table}`);
      expect(await describe("sqlite_master")).toMatchObject({
        cols: [
          { name: "type", decltype: "TEXT" },
          { name: "name", decltype: "TEXT" },
          { name: "tbl_name", decltype: "TEXT" },
          { name: "rootpage", decltype: "INT" },
          { name: "sql", decltype: "TEXT" },
        ],
      });
      expect(await connection.attempt("DELETE FROM sqlite_master")).not.toBeNull();
    });
  });
}
