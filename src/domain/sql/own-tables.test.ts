import { expect, test } from "bun:test";
import { withClientLists, withSqliteLists } from "./index.ts";

test("tables named in a query are replaced, whatever their form", () => {
  for (const [sql, compiled] of [
    ["SELECT * FROM sqlite_master", "SELECT * FROM mycelium_master"],
    ["select a from SQLITE_SCHEMA s", "select a from mycelium_schema s"],
    ["SELECT * FROM main . sqlite_master m", "SELECT * FROM mycelium_master m"],
    ['SELECT * FROM "main"."sqlite_master"', "SELECT * FROM mycelium_master"],
    [
      "SELECT sqlite_master.name FROM sqlite_master",
      "SELECT mycelium_master.name FROM mycelium_master",
    ],
    ["SELECT * FROM 'sqlite_master'", "SELECT * FROM mycelium_master"],
    ["SELECT * FROM pragma_table_list()", "SELECT * FROM mycelium_table_list()"],
    ["SELECT * FROM a, pragma_table_list", "SELECT * FROM a, mycelium_table_list"],
    [
      "WITH x AS (SELECT * FROM [sqlite_schema]) TABLE",
      "WITH x AS (SELECT * FROM mycelium_schema) TABLE",
    ],
  ] as const) {
    expect(withClientLists(sql.replace(" TABLE", " SELECT 1"))).toBe(
      compiled.replace(" TABLE", " SELECT 1"),
    );
  }
});

test("texts, definitions and other schemas stay as they are", () => {
  for (const sql of [
    "SELECT 'sqlite_master'",
    "SELECT a IS DISTINCT FROM 'sqlite_master'",
    'SELECT 1 WHERE name = "sqlite_master"',
    "SELECT * FROM temp.sqlite_master",
    "SELECT * FROM pragma_table_list('t')",
    "CREATE VIEW v AS SELECT * FROM sqlite_master",
    "ANALYZE sqlite_schema",
    "PRAGMA table_info(sqlite_master)",
    "SELECT my_sqlite_master FROM t -- sqlite_master",
  ]) {
    expect(withClientLists(sql)).toBe(sql);
  }
});

test("what a client is told has SQLite's names", () => {
  expect(withSqliteLists("count(mycelium_schema.name)")).toBe("count(sqlite_schema.name)");
  expect(withSqliteLists("table mycelium_master may not be modified")).toContain("sqlite_master");
  expect(withSqliteLists("no such column: mycelium_table_list.x")).toContain("pragma_table_list.x");
});
