import { expect, test } from "bun:test";
import { expressionDepth } from "./expression-depth.ts";

test("long lists, texts and what SQLite limits by itself are not deep", () => {
  for (const [sql, depth] of [
    [`INSERT INTO t VALUES ${"(-1, 'a+b' COLLATE NOCASE, abs(2 + 3)), ".repeat(5_000)} (1)`, 3],
    [`SELECT '${"+(".repeat(5_000)}' /* ${"+(".repeat(5_000)} */`, 0],
    [`UPDATE t SET a = CASE ${"WHEN id = 1 AND b > 2 THEN -1 ".repeat(2_000)} END`, 1_000],
    [`SELECT 1 WHERE ${"(a = 1 AND b = 2) OR ".repeat(900)} 0`, 904],
  ] as const) {
    expect([sql.slice(0, 40), expressionDepth(sql)]).toEqual([sql.slice(0, 40), depth]);
  }
});

test("the depths add up wherever SQLite counts anew, also in SQL that is cut off", () => {
  for (const chain of ["+1".repeat(900), " ISNULL".repeat(900), " not null".repeat(900)]) {
    for (const [before, behind] of [
      ["(1, ", ")"],
      ["max(1) FILTER (WHERE ", ")"],
      ["max(1 ORDER BY ", ")"],
      ["(", ") COLLATE NOCASE"],
      ["", " COLLATE NOCASE"],
    ] as const) {
      const deep = `${before.repeat(10)}a${(chain + behind).repeat(10)}`;
      expect(expressionDepth(`SELECT ${deep}, 1`)).toBeGreaterThanOrEqual(9_000);
      expect(expressionDepth(`SELECT ((${deep}`)).toBeGreaterThanOrEqual(9_000);
    }
  }
  expect(expressionDepth("(".repeat(1_000_000), 10)).toBe(11);
});
