import { expect, test } from "bun:test";
import {
  brief,
  expectSameFile,
  leaderWith,
  Replica,
  request,
  rowsOf,
  sql,
  step,
} from "../testing/engine-fixture.ts";

const KEYED = "CREATE TABLE t (a INTEGER PRIMARY KEY, b TEXT UNIQUE)";

test("schema changes ask for a transaction of their own", () => {
  const leader = new Replica();
  const options = { alone: false, deadlineMs: 0 };
  const outcome = leader.engine.runBatch(leader.context(), [sql(KEYED), sql("SELECT 1")], options);
  expect(outcome.outcomes.map(({ kind }) => kind)).toEqual(["alone", "unchanged"]);
});

test("a definition that SQLite cannot read again is refused, and is no damage", () => {
  const leader = leaderWith(KEYED);
  const unreadable = "CREATE VIEW IF NOT EXISTS IF AS SELECT NULL";
  for (const statements of [[unreadable], ["BEGIN", unreadable, "COMMIT"]]) {
    expect(brief(leader.run(sql(...statements)))).toContain("SQLITE_CORRUPT");
    expect(brief(leader.run(sql("INSERT INTO t (b) VALUES (NULL)")))).toEqual([1]);
  }
  expect(rowsOf(leader, "SELECT name FROM sqlite_schema WHERE type = 'view'")).toEqual([]);
});

test("deferred keys are checked where the client commits", () => {
  const leader = leaderWith(
    "CREATE TABLE p (id INTEGER PRIMARY KEY)",
    "CREATE TABLE c (id INTEGER PRIMARY KEY, p REFERENCES p (id) DEFERRABLE INITIALLY DEFERRED)",
  );
  const key = "SQLITE_CONSTRAINT_FOREIGNKEY";
  expect(brief(leader.run(sql("INSERT INTO c VALUES (1, 9)", "SELECT count(*) FROM c")))).toEqual([
    key,
    [[0n]],
  ]);
  const late = [
    "BEGIN",
    "INSERT INTO c VALUES (1, 9)",
    "COMMIT",
    "INSERT INTO p VALUES (9)",
    "COMMIT",
  ];
  expect(brief(leader.run(sql(...late)))).toEqual([0, 1, key, 1, 0]);
  expect(rowsOf(leader, "SELECT count(*) FROM c")).toEqual([[1n]]);
});

test("foreign keys are on, and PRAGMA foreign_keys turns them off for one request", () => {
  const leader = leaderWith(
    "CREATE TABLE p (id INTEGER PRIMARY KEY)",
    "CREATE TABLE c (p REFERENCES p (id))",
  );
  const key = "SQLITE_CONSTRAINT_FOREIGNKEY";
  expect(brief(leader.run(sql("INSERT INTO c VALUES (1)")))).toEqual([key]);
  expect(
    brief(
      leader.run(
        sql("PRAGMA foreign_keys = OFF", "INSERT INTO c VALUES (1)", "PRAGMA foreign_keys"),
      ),
    ),
  ).toEqual([0, 1, [[0n]]]);
  expect(
    brief(leader.run(sql("BEGIN", "PRAGMA foreign_keys = OFF", "INSERT INTO c VALUES (2)"))),
  ).toEqual([0, 0, key]);
  expect(brief(leader.run(sql("INSERT INTO c VALUES (3)")))).toEqual([key]);
});

test("a table rebuild as ORMs do it keeps the rows that point at the table", () => {
  const leader = leaderWith(
    "CREATE TABLE p (id INTEGER PRIMARY KEY)",
    "CREATE TABLE c (p REFERENCES p (id) ON DELETE CASCADE)",
  );
  leader.run(sql("INSERT INTO p VALUES (1)", "INSERT INTO c VALUES (1)"));
  const rebuild = [
    "PRAGMA foreign_keys=OFF",
    "BEGIN",
    "CREATE TABLE __new_p (id INTEGER PRIMARY KEY, name TEXT DEFAULT 'n' NOT NULL)",
    "INSERT INTO __new_p (id) SELECT id FROM p",
    "DROP TABLE p",
    "ALTER TABLE __new_p RENAME TO p",
    "COMMIT",
    "PRAGMA foreign_keys=ON",
  ];
  expect(leader.run(sql(...rebuild)).every((outcome) => outcome?.ok)).toBe(true);
  expect(rowsOf(leader, "SELECT p.id, name FROM p JOIN c ON c.p = p.id")).toEqual([[1n, "n"]]);
  expectSameFile(leader);
});

test("DROP TABLE does not delete the rows of a table that refers to itself one by one", () => {
  const rows = "WITH RECURSIVE c(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM c WHERE x < 50000)";
  const leader = leaderWith("CREATE TABLE tree (id INTEGER PRIMARY KEY, parent REFERENCES tree)");
  leader.lead([sql(`INSERT INTO tree ${rows} SELECT x, 1 FROM c`)], 60_000);
  // For each row SQLite would look through all others, which takes minutes.
  expect(brief(leader.run(sql("DROP TABLE tree", "SELECT total_changes()")))).toEqual([0, [[0n]]]);
});

test("DROP TABLE ends the violations of its own rows", () => {
  const leader = leaderWith(
    "CREATE TABLE p (id INTEGER PRIMARY KEY)",
    "CREATE TABLE c (p REFERENCES p DEFERRABLE INITIALLY DEFERRED)",
  );
  const all = sql("BEGIN", "INSERT INTO c VALUES (1)", "DROP TABLE c", "COMMIT");
  expect(brief(leader.run(all))).toEqual([0, 1, 0, 0]);
});

test("DROP TABLE leaves rows of other tables alone, and they must refer to something when the transaction ends", () => {
  const leader = leaderWith(
    "CREATE TABLE P (id INTEGER PRIMARY KEY)",
    "CREATE TABLE c (p REFERENCES p (id) ON DELETE CASCADE)",
    "CREATE TABLE n (p REFERENCES p)",
    "INSERT INTO p VALUES (1), (2)",
    "INSERT INTO c VALUES (1), (NULL)",
    "INSERT INTO n VALUES (2)",
  );
  const key = "SQLITE_CONSTRAINT_FOREIGNKEY";
  const replace = (rows: string) => [
    "BEGIN",
    "CREATE TABLE new_p (id INTEGER PRIMARY KEY, name)",
    `INSERT INTO new_p (id) ${rows}`,
    'DROP TABLE IF EXISTS main."p"',
    "ALTER TABLE new_p RENAME TO p",
    "COMMIT",
  ];
  expect(brief(leader.run(sql("DROP TABLE p")))).toEqual([key]);
  expect(brief(leader.run(sql(...replace("SELECT 1"), "ROLLBACK"))).slice(-2)).toEqual([key, 0]);
  expect(brief(leader.run(sql(...replace("SELECT id FROM p"))))).toEqual([0, 0, 2, 0, 0, 0]);
  expect(rowsOf(leader, "SELECT p, name FROM c LEFT JOIN p ON id = p")).toEqual([
    [1n, null],
    [null, null],
  ]);
  // Foreign keys are on again.
  expect(brief(leader.run(sql("DELETE FROM p WHERE id = 2")))).toEqual([key]);
  const all = ["BEGIN", "DROP TABLE p", "DROP TABLE c", "DROP TABLE n", "COMMIT"];
  expect(brief(leader.run(sql(...all)))).toEqual([0, 0, 0, 0, 0]);
  expectSameFile(leader);
});

test("every schema change of this SQLite runs, and followers agree", () => {
  const leader = new Replica();
  const changes = [
    "CREATE TABLE p (id INTEGER PRIMARY KEY, n TEXT, q INT)",
    "CREATE INDEX pi ON p (n)",
    "CREATE VIEW v AS SELECT n FROM p",
    "CREATE TRIGGER tr AFTER INSERT ON p BEGIN SELECT new.n; END",
    "ALTER TABLE p RENAME COLUMN n TO m",
    "ALTER TABLE p ADD COLUMN z DEFAULT 1",
    "ALTER TABLE p DROP COLUMN z",
    "ALTER TABLE p RENAME TO pp",
    "ALTER TABLE pp ALTER COLUMN m SET NOT NULL",
    "ALTER TABLE pp ADD CONSTRAINT cc CHECK (q > 1)",
    "ALTER TABLE pp DROP CONSTRAINT cc",
    "CREATE VIRTUAL TABLE f USING fts5 (a)",
    "ALTER TABLE f RENAME TO ff",
    "DROP TABLE ff",
    "CREATE VIRTUAL TABLE f4 USING fts4 (a)",
    "CREATE VIRTUAL TABLE r USING rtree (id, a, b)",
    "CREATE TABLE copy AS SELECT * FROM pp",
    "INSERT INTO pp VALUES (1, 'x', 2)",
    "ANALYZE",
    "REINDEX",
    "PRAGMA optimize",
    "PRAGMA user_version = 7",
    "DROP VIEW v",
    "DROP INDEX pi",
    "DROP TRIGGER tr",
  ];
  for (const change of changes) {
    const [outcome] = leader.run(sql(change));
    expect([change, outcome]).toMatchObject([change, { ok: true }]);
  }
  expect(rowsOf(leader, "PRAGMA user_version")).toEqual([[7n]]);
  expectSameFile(leader);
});

test("what belongs to the store or to one connection is refused with the reason", () => {
  const leader = leaderWith(KEYED);
  for (const text of [
    "ATTACH 'x' AS y",
    "DETACH main",
    "VACUUM",
    "CREATE TEMP TABLE q (a)",
    "CREATE TABLE _mycelium_x (a)",
    "ALTER TABLE t RENAME TO _mycelium_x",
    "DELETE FROM _mycelium_result",
    "SELECT * FROM _mycelium_result",
    "DROP TABLE _mycelium_position",
    "CREATE TRIGGER z AFTER INSERT ON _mycelium_result BEGIN SELECT 1; END",
    "PRAGMA recursive_triggers = ON",
    "PRAGMA writable_schema = ON",
    "CREATE VIRTUAL TABLE g USING dbstat",
  ]) {
    const [outcome] = leader.run(sql(text));
    expect([text, outcome?.ok]).toEqual([text, false]);
  }
  expect(brief(leader.run(sql("UPDATE sqlite_schema SET sql = ''")))).toEqual(["SQLITE_ERROR"]);
  expect(brief(leader.run(request([step("DELETE FROM t")], "read")))).toEqual(["SQLITE_READONLY"]);
  expect(brief(leader.run(sql("SELECT 1; SELECT 2")))).toEqual(["SQLITE_ERROR"]);
});

test("the system role keeps its tables, and users' tables stay theirs", () => {
  const leader = leaderWith(KEYED);
  const make = request([step("CREATE TABLE _mycelium_member (id)")], "system");
  expect(brief(leader.run(make))).toEqual([0]);
  expect(
    brief(leader.run(request([step("INSERT INTO _mycelium_member VALUES (1)")], "system"))),
  ).toEqual([1]);
  expect(brief(leader.run(sql("ALTER TABLE t ADD COLUMN c")))).toEqual([0]);
  expect(brief(leader.run(request([step("DELETE FROM _mycelium_result")], "system")))).toEqual([
    "SQLITE_AUTH",
  ]);
});

test("tools may look at the schema, as PRAGMAs and as tables, in reads of every role", () => {
  const leader = leaderWith(KEYED, "CREATE INDEX i ON t (b, a)");
  const queries = [
    "PRAGMA table_info(t)",
    "PRAGMA main.table_xinfo('t')",
    "PRAGMA index_list(t)",
    "PRAGMA foreign_key_list(t)",
    "PRAGMA foreign_key_check",
    "PRAGMA integrity_check",
    "SELECT name, type, pk FROM pragma_table_info('t')",
    "SELECT m.name, p.name FROM sqlite_master m, pragma_table_info(m.name) p WHERE m.name = 't'",
    "SELECT * FROM pragma_index_list('t')",
    "SELECT value FROM json_each('[1, 2]')",
    "EXPLAIN QUERY PLAN SELECT * FROM t WHERE b = 1",
    "WITH RECURSIVE c(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM c WHERE x < 3) SELECT x FROM c",
    "VALUES (1), (2)",
  ];
  for (const query of queries) {
    for (const role of ["read", "write", "system"] as const) {
      const [outcome] = leader.run(request([step(query)], role));
      expect([query, role, outcome]).toMatchObject([query, role, { ok: true }]);
    }
  }
});

test("no table of a client hides one that is there by its name alone", () => {
  const leader = leaderWith(KEYED);
  const modules = rowsOf(leader, "SELECT name FROM pragma_module_list") as [string][];
  const names = modules.map(([name]) => name);
  const readable = names.filter((name) => {
    return leader.run(sql(`SELECT count(*) FROM ${name}`)).every((outcome) => outcome?.ok);
  });
  expect(readable).toContain("mycelium_database_list");
  for (const name of readable) {
    const [outcome] = leader.run(sql(`CREATE TABLE ${name} (a)`));
    expect([name, outcome?.ok]).toEqual([name, false]);
  }
});

test("a schema change that is refused does not reach the log", () => {
  const leader = leaderWith(KEYED);
  const logged = leader.log.length;
  for (const text of [
    "CREATE TABLE t (a)",
    "CREATE TEMP TABLE x (a)",
    "DROP TABLE nowhere",
    "CREATE",
  ]) {
    expect(leader.lead([sql(text)]).outcomes[0]?.kind).toBe("unchanged");
  }
  const asReader = request([step("DROP TABLE t")], "read");
  expect(leader.lead([asReader]).outcomes[0]?.kind).toBe("unchanged");
  expect(leader.log.length).toBe(logged);
});

test("nothing is made in the schema of temporary things, which one connection of one replica would have", () => {
  const leader = leaderWith("CREATE TABLE t (a)");
  for (const made of [
    "CREATE TABLE temp.t (a)",
    "CREATE TEMP TABLE t (a)",
    "CREATE VIEW temp.t AS SELECT 1",
    "CREATE TRIGGER temp.x AFTER INSERT ON t BEGIN DELETE FROM t; END",
    "CREATE VIRTUAL TABLE temp.f USING fts5(a)",
  ]) {
    expect([made, brief(leader.run(sql(made)))]).toEqual([made, ["SQLITE_AUTH"]]);
  }
  leader.run(sql("INSERT INTO t VALUES (1)"));
  expect(rowsOf(leader, "SELECT a FROM main.t")).toEqual([[1n]]);
});

test("ALTER COLUMN changes a client's own tables alone, and runs nothing with the engine's rights", () => {
  const leader = leaderWith(
    "CREATE TABLE t (c)",
    "CREATE TABLE n (id INTEGER PRIMARY KEY AUTOINCREMENT)",
    "CREATE VIRTUAL TABLE f USING fts5 (body)",
    "CREATE TRIGGER x AFTER UPDATE ON T BEGIN DELETE FROM _mycelium_result; END",
  );
  leader.run(sql("INSERT INTO t VALUES (1)"));
  // Its trigger may not do that, and does not run.
  expect(brief(leader.run(sql("ALTER TABLE t ALTER COLUMN c TO c TEXT")))).toEqual([0]);
  const changes = [
    ["sqlite_sequence", "name TO name INTEGER CHECK (0)"],
    ["sqlite_schema", "sql TO sql INTEGER"],
    ["f", "body TO body UNINDEXED"],
    ["f_data", "block TO block TEXT"],
    ["t", '"check" TO "check" TEXT'],
  ];
  for (const [table, change] of changes) {
    const text = `ALTER TABLE ${table} ALTER COLUMN ${change}`;
    expect([text, ...brief(leader.run(sql(text)))]).toEqual([text, "SQLITE_ERROR"]);
  }
  expect(brief(leader.run(sql("INSERT INTO n VALUES (NULL)")))).toEqual([1]);
});

test("a virtual table cannot take its content from the store's own tables", () => {
  const leader = new Replica();
  const text = "CREATE VIRTUAL TABLE f USING fts5 (id, content='_mycelium_result')";
  expect(brief(leader.run(sql(text)))).toEqual(["SQLITE_AUTH"]);
});

test("ALTER COLUMN leaves rows and indexes that fit each other, or nothing", () => {
  const leader = leaderWith(
    "CREATE TABLE t (a INTEGER, b, PRIMARY KEY (a))",
    "INSERT INTO t VALUES (7, 1)",
    "ALTER TABLE t ADD COLUMN later DEFAULT 1",
    "ALTER TABLE t ADD COLUMN none",
    "CREATE INDEX of_t ON t (later, none, b)",
  );
  const alter = (column: string) => brief(leader.run(sql(`ALTER TABLE t ALTER COLUMN ${column}`)));
  // The table would need an index that it does not have: all writes to the database failed after that.
  expect(alter("a TO a INT")).toEqual(["SQLITE_ERROR"]);
  expect(alter("later TO later DEFAULT 2")).toEqual([0]);
  expect(alter("none TO none TEXT DEFAULT 'x'")).toEqual([0]);
  expect(alter("b TO b TEXT")).toEqual([0]);
  expect(alter("b TO b TEXT CHECK (b > 'y')")).toEqual(["SQLITE_ERROR"]);
  leader.run(sql("INSERT INTO t (a) VALUES (8)"));
  expect(rowsOf(leader, "SELECT * FROM t")).toEqual([
    [7n, "1", 1n, null],
    [8n, null, 2n, "x"],
  ]);
  expect(rowsOf(leader, "PRAGMA integrity_check")).toEqual([["ok"]]);
  expect(brief(leader.run(sql("DELETE FROM t WHERE later > 0")))).toEqual([2]);
  expectSameFile(leader);
});

test("no table of a client's stands in the place of one that the engine and others read by its name", () => {
  const leader = leaderWith("CREATE TABLE t (a)");
  const names = ["pragma_module_list", "pragma_foreign_key_list", "mycelium_schema", "JSON_each"];
  for (const name of names) {
    for (const text of [
      `CREATE TABLE ${name} (a)`,
      `CREATE VIEW ${name} AS SELECT 1`,
      `ALTER TABLE t RENAME TO ${name}`,
    ]) {
      const [outcome] = leader.run(sql(text));
      expect([text, outcome?.ok]).toEqual([text, false]);
    }
  }
  expect(brief(leader.run(sql("CREATE TABLE u (a)", "INSERT INTO t VALUES (1)")))).toEqual([0, 1]);
  leader.engine.close();
  leader.open().close();
});

test("a schema too large for everybody may shrink, and not grow", () => {
  // A long text is in every connection as it is; of a long list each item takes fifty bytes.
  for (const value of [`'${"x".repeat(1_500_000)}'`, `1 IN (1${",1".repeat(70_000)})`]) {
    const leader = leaderWith();
    const view = (name: string) => `CREATE VIEW ${name} AS SELECT ${value}`;
    const all = ["a", "b", "c", "d"].map((name) => brief(leader.run(sql(view(name))))[0]);
    expect(all).toEqual([0, 0, "SQLITE_TOOBIG", "SQLITE_TOOBIG"]);
    const within = leader.run(sql("BEGIN", view("c"), "CREATE TABLE t (a)", "COMMIT"));
    expect(brief(within)).toEqual([0, "SQLITE_TOOBIG", 0, 0]);
    expect(brief(leader.run(sql("DROP VIEW a", view("c"))))).toEqual([0, 0]);
    expect(rowsOf(leader, "SELECT name FROM sqlite_schema")).toEqual([["b"], ["t"], ["c"]]);
  }
});

test("a change of the schema is looked at, whatever stands before it", () => {
  for (const before of ["", ";", ";;", "; /* */ ;", "\uFEFF"]) {
    const leader = leaderWith("CREATE TABLE t (a)");
    // With such a key the store could not remove its own rows any more, and no write would succeed.
    const key = `${before}CREATE TABLE k (a REFERENCES _mycelium_result (position))`;
    expect([before, brief(leader.run(sql("INSERT INTO t VALUES (1)", key)))[1]]).toEqual([
      before,
      "SQLITE_AUTH",
    ]);
    expect(rowsOf(leader, "SELECT name FROM sqlite_schema")).toEqual([["t"]]);
    expect(brief(leader.run(sql(`${before}CREATE TABLE k (a)`)))).toEqual([0]);
    expect(rowsOf(leader, "SELECT count(*) FROM k")).toEqual([[0n]]);
  }
});
