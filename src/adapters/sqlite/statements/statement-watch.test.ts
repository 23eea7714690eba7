import { expect, test } from "bun:test";
import { readdirSync } from "node:fs";
import { dirname } from "node:path";
import { openConnection } from "../connection.ts";
import {
  brief,
  freshPath,
  GUARD_PATH,
  leaderWith,
  type Replica,
  request,
  rowsOf,
  sql,
  step,
} from "../testing/engine-fixture.ts";
import { Guard } from "./guard.ts";

const MIB = 1_048_576;
const ENDLESS = "WITH RECURSIVE c(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM c)";

/** What a write came to. */
function within(leader: Replica, deadlineMs: number, text: string, args: readonly string[]) {
  const { outcomes } = leader.lead([request([step(text, args)])], deadlineMs);
  return brief(outcomes[0]?.result.steps ?? []);
}

function withT(): Replica {
  return leaderWith("CREATE TABLE t (a)");
}

test("one call of a text function cannot outlast the deadline", () => {
  const leader = withT();
  const text = "a".repeat(3 * MIB);
  const part = `${"a".repeat(MIB)}b`;
  const set = "b".repeat(3 * MIB);
  for (const [call, args] of [
    ["?1 LIKE '%' || substr(?2, -40000)", [text, part]],
    ["?1 GLOB '*' || substr(?2, -40000)", [text, part]],
    ["length(trim(?1, ?2 || 'a'))", [text, set]],
    ["unhex(replace(?1, 'a', '-'), ?2 || '-')", [text, set]],
  ] as const) {
    const outcome = within(leader, 300, `INSERT INTO t SELECT ${call}`, args);
    expect([call, ...outcome]).toEqual([call, "SQLITE_INTERRUPT"]);
  }
  const members = (letter: string) =>
    `{${Array.from({ length: 100_000 }, (_, i) => `"${letter}${i}":1`).join(",")}}`;
  const patch = "INSERT INTO t SELECT length(json_patch(?1, ?2))";
  expect(within(leader, 60_000, patch, [members("a"), members("b")])).toEqual(["SQLITE_TOOBIG"]);
  // Those that need no more than the text's length.
  for (const call of ["instr(?1, ?2)", "length(replace(?1, ?2, ''))"]) {
    expect(within(leader, 60_000, `INSERT INTO t SELECT ${call}`, [text, part])).toEqual([1]);
  }
  expect(rowsOf(leader, "SELECT a FROM t")).toEqual([[0n], [BigInt(3 * MIB)]]);
});

test("behind the deadline no further statement of a request begins, however short each is", () => {
  const leader = leaderWith(
    "CREATE TABLE t (a)",
    "CREATE TRIGGER never BEFORE INSERT ON t BEGIN SELECT RAISE(ABORT, replace(hex(zeroblob(500000)), '0', 'é')); END",
  );
  const texts = Array.from({ length: 4_000 }, () => "INSERT INTO t VALUES (1)");
  const startedMs = performance.now();
  const { outcomes } = leader.lead([sql(...texts)], 100);
  expect(performance.now() - startedMs).toBeLessThan(2_000);
  const steps = brief(outcomes[0]?.result.steps ?? []);
  expect(steps).toContain("SQLITE_INTERRUPT");
  expect(steps.at(-1)).toBeNull();
});

test("one call of a function that nothing interrupts is refused a large value, and answers as SQLite for others", () => {
  const leader = leaderWith(
    "CREATE TABLE t (a)",
    "CREATE VIRTUAL TABLE f5 USING fts5 (text)",
    "CREATE VIRTUAL TABLE f4 USING fts4 (text)",
  );
  const refused = (code: string, texts: readonly string[]) => {
    for (const text of texts) {
      const startedMs = performance.now();
      expect([text, ...within(leader, 300, `INSERT INTO t ${text}`, [])]).toEqual([text, code]);
      expect(performance.now() - startedMs).toBeLessThan(5_000);
    }
  };
  const found = (table: string, call: string) =>
    `SELECT length(${call}) FROM ${table} WHERE ${table} MATCH 'a'`;
  const marks = ["highlight(f5, 0, '<', '>')", "snippet(f5, 0, '<', '>', '', 9)"];
  leader.run(sql("INSERT INTO f5 VALUES ('a b')", "INSERT INTO f4 VALUES ('a b')"));
  for (const call of [...marks, "bm25(f5)", "rank"]) {
    expect(within(leader, 300, `INSERT INTO t ${found("f5", call)}`, [])).toEqual([1]);
  }
  const ranked = `${found("f5", "rank")} AND rank MATCH 'highlight(0, ''<'', ''>'')'`;
  expect(rowsOf(leader, ranked)).toEqual([[5n]]);
  const long = "replace(hex(zeroblob(700000)), '00', 'a ')";
  leader.lead([sql(`UPDATE f5 SET text = ${long}`)], 60_000);
  const phrases = found("f5", "bm25(f5)").replace("'a'", "'a OR a OR a OR a OR a OR a OR a OR a'");
  refused("SQLITE_ERROR", [...marks.map((call) => found("f5", call)), ranked, phrases]);
  refused("SQLITE_ERROR", [found("f4", "snippet(f4)")]);
  refused("SQLITE_AUTH", [
    ...["offsets(f4)", "matchinfo(f4)"].map((call) => found("f4", call)),
    "SELECT median(a) FROM t",
    "SELECT geopoly_overlap(a, a) FROM t",
  ]);
  const paths = (count: number) => Array.from({ length: count }, () => ", '$[#-1]'").join("");
  const list = (size: number) => `'[' || replace(hex(zeroblob(${size})), '00', '1,') || '2]'`;
  refused("SQLITE_TOOBIG", [`SELECT json_extract(${list(3_000_000)}${paths(100)})`]);
  const extracted = `json_array(json_extract(${list(1)}${paths(9)}))`;
  expect(rowsOf(leader, `SELECT ${extracted}`)).toEqual([["[[2,2,2,2,2,2,2,2,2]]"]]);
});

test("taking a long text into a search index cannot outlast the deadline", () => {
  const prefixes = Array.from({ length: 31 }, (_, i) => i + 1).join(",");
  const leader = leaderWith(
    `CREATE VIRTUAL TABLE f5 USING fts5 (text, tokenize = 'trigram', prefix = '${prefixes}')`,
    `CREATE VIRTUAL TABLE f4 USING fts4 (text, prefix="${Array(9).fill(prefixes)}")`,
  );
  const words = "group_concat(hex(randomblob(16)), ' ')";
  for (const text of [
    "INSERT INTO f5 VALUES (hex(randomblob(2000000)))",
    `INSERT INTO f4 ${ENDLESS} SELECT ${words} FROM (SELECT x FROM c LIMIT 50000)`,
  ]) {
    const before = process.cpuUsage();
    const [code] = within(leader, 300, text, []);
    expect(["SQLITE_INTERRUPT", "SQLITE_NOMEM"]).toContain(String(code));
    // Unstopped it takes 4 s.
    expect(process.cpuUsage(before).user).toBeLessThan(2_000_000);
  }
  leader.run(sql("INSERT INTO f5 VALUES ('Hello')"));
  const query = "SELECT text FROM f5 WHERE text LIKE '%llo%'";
  expect(rowsOf(leader, query)).toEqual([["Hello"]]);
  // The index still serves LIKE.
  expect(String(rowsOf(leader, `EXPLAIN QUERY PLAN ${query}`))).toContain("INDEX 0:L0");
});

test("an index for search has few prefixes, and none of an endless word", () => {
  const leader = leaderWith('CREATE VIRTUAL TABLE f USING fts4 (text, prefix="9000000,9000001")');
  const before = process.memoryUsage.rss();
  const word = "INSERT INTO f SELECT replace(hex(zeroblob(10000000)), '00', 'a')";
  leader.lead([sql(word, "DELETE FROM f", "INSERT INTO f VALUES ('b')")], 60_000);
  expect(process.memoryUsage.rss() - before).toBeLessThan(48 * MIB);
  expect(rowsOf(leader, "SELECT text FROM f WHERE f MATCH 'b'")).toEqual([["b"]]);
  const many = `CREATE VIRTUAL TABLE g USING fts4 (text, prefix="1${",9999".repeat(2_000)}")`;
  expect(within(leader, 300, many, [])).toEqual(["SQLITE_AUTH"]);
});

test("strftime() takes a format of 64 KB, and refuses 'now' in an index as SQLite does", () => {
  const leader = withT();
  const call = (size: number) => `strftime(replace(hex(zeroblob(${size})), '00', '%Y'), 0)`;
  expect(within(leader, 300, `INSERT INTO t SELECT length(${call(8)})`, [])).toEqual([1]);
  expect(within(leader, 300, `INSERT INTO t SELECT ${call(40_000)}`, [])).toEqual(["SQLITE_ERROR"]);
  const index = (time: string) => `CREATE INDEX i_${time} ON t (strftime('%Y', ${time}))`;
  expect(within(leader, 300, index("a"), [])).toEqual([0]);
  expect(within(leader, 300, "CREATE INDEX b ON t (strftime('%Y', 'now'))", [])).toEqual([
    "SQLITE_ERROR",
  ]);
  expect(within(leader, 300, "INSERT INTO t VALUES ('now')", [])).toEqual(["SQLITE_ERROR"]);
});

test("compiling a statement cannot outlast the deadline by much", () => {
  const leader = withT();
  const half = (i: number, name: string) => `SELECT p.x FROM ${name}${i} p, ${name}${i} q`;
  const views = Array.from({ length: 14 }, (_, i) => `CREATE VIEW v${i + 1} AS ${half(i, "v")}`);
  leader.run(sql("CREATE VIEW v0 AS SELECT 1 x", ...views));
  const parts = Array.from({ length: 30 }, (_, i) => `, a${i + 1} AS (${half(i, "a")})`);
  const nested = `WITH a0 AS (SELECT 1 x) ${parts.join("")} SELECT x FROM a30`;
  for (const query of [nested, "SELECT x FROM v14"]) {
    const startedMs = performance.now();
    const [code] = within(leader, 100, `INSERT INTO t ${query}`, []);
    expect(["SQLITE_INTERRUPT", "SQLITE_NOMEM"]).toContain(String(code));
    // Without a limit the first takes weeks.
    expect(performance.now() - startedMs).toBeLessThan(10_000);
  }
  expect(rowsOf(leader, "SELECT count(*) FROM t")).toEqual([[0n]]);
});

test("what SQLite compiles without an end, or deeper than its stack, is not begun", () => {
  const leader = withT();
  const times = (text: string, count: number) =>
    Array.from({ length: count }, () => text).join(",");
  const names = Array.from({ length: 40_000 }, (_, i) => `"a${i}"AS(VALUES(1))`).join(",");
  for (const text of [
    `INSERT INTO t SELECT 1 FROM t JOIN t u USING(${times("a", 100_000)})`,
    `INSERT INTO t SELECT 1 FROM t${` JOIN t USING(${times("a", 5_000)})`.repeat(30)}`,
    `WITH${names} INSERT INTO t VALUES (1)`,
    `INSERT INTO t SELECT 1 FROM t WINDOW ${times('"w"AS("w")', 90_000)}`,
    `INSERT INTO t VALUES (1 ${"COLLATE''".repeat(110_000)})`,
  ]) {
    expect([text.slice(0, 50), ...within(leader, 300, text, [])]).toEqual([
      text.slice(0, 50),
      "SQLITE_TOOBIG",
    ]);
  }
  const rows = Array.from({ length: 20_000 }, (_, i) => `(${i}), ('text')`).join(", ");
  expect(within(leader, 60_000, `INSERT INTO t VALUES ${rows}`, [])).toEqual([40_000]);
});

test("a statement with a hundred thousand different constants is soon compiled, also from views", () => {
  const leader = withT();
  const different = (count: number, from = 0) =>
    Array.from({ length: count }, (_, i) => `random()-${from + i}`).join(",");
  const views = Array.from({ length: 25 }, (_, i) => {
    return `CREATE VIEW v${i} AS SELECT 1 IN (${different(4_000, i * 4_000)}) AS a`;
  });
  leader.lead([sql(...views)], 60_000);
  const all = views.map((_, i) => `SELECT a FROM v${i}`).join(" UNION ALL ");
  for (const query of [`SELECT 1 IN (${different(100_000)})`, all]) {
    const before = process.cpuUsage();
    within(leader, 60_000, `INSERT INTO t ${query}`, []);
    // It took 15 s and more.
    expect(process.cpuUsage(before).user).toBeLessThan(4_000_000);
  }
});

test("a statement with thousands of columns, which may take long to plan, is not begun with little time", () => {
  const leader = withT();
  const text = `INSERT INTO t SELECT count(*) FROM t WHERE a IN (a${", a".repeat(2_500)})`;
  expect(within(leader, 400, text, [])).toEqual(["SQLITE_INTERRUPT"]);
  expect(within(leader, 60_000, text, [])).toEqual([1]);
});

test("thousands of named parameters are soon found, and no more than 32,766 are taken", () => {
  const leader = withT();
  const names = Array.from({ length: 8_000 }, (_, i) => `:a${i}`);
  const text = `INSERT INTO t SELECT 1 WHERE 7 IN (${names.join(", ")})`;
  const namedArgs = names.map((name, i) => [name, BigInt(i)] as const);
  const run = (sql: string) => {
    const statement = { sql, args: [], namedArgs, wantRows: true };
    const { outcomes } = leader.lead([request([{ statement, condition: null }])], 60_000);
    return brief(outcomes[0]?.result.steps ?? []);
  };
  expect(run(text)).toEqual([1]);
  expect(run("INSERT INTO t SELECT ?32767")).toEqual(["SQLITE_ERROR"]);
});

test("thousands of large values in a row, without a loop, are stopped", () => {
  const leader = withT();
  const sum = Array.from({ length: 20 }, (_, i) => {
    return Array.from({ length: 100 }, (_, j) => `length(?1 || '${i},${j}')`).join("+");
  }).join(", ");
  const table = `CREATE TABLE wide (${Array.from({ length: 20 }, (_, i) => `c${i}`).join(", ")})`;
  leader.run(sql(table));
  const [code] = within(leader, 300, `INSERT INTO wide SELECT ${sum}`, ["a".repeat(5 * MIB)]);
  expect(["SQLITE_INTERRUPT", "SQLITE_NOMEM"]).toContain(String(code));
});

test("thousands of smaller values in a row, which all stay in memory, are stopped", () => {
  const leader = withT();
  const calls = Array.from({ length: 10_000 }, (_, i) => `length(json(?${(i % 6) + 1}))`);
  const args = Array.from({ length: 6 }, (_, i) => `[${"1,".repeat(30_000)}${i}]`);
  const peakBytes = () => process.resourceUsage().maxRSS * 1_024;
  const before = peakBytes();
  const [code] = within(leader, 300, `INSERT INTO t SELECT 1 IN (${calls})`, args);
  expect(["SQLITE_INTERRUPT", "SQLITE_NOMEM"]).toContain(String(code));
  // Unstopped it takes 1 GB.
  expect(peakBytes() - before).toBeLessThan(200 * MIB);
});

test("thousands of looks at one large value, without a loop, are stopped wherever they stand", () => {
  const calls = (value: string) =>
    Array.from({ length: 8_000 }, (_, i) => `length(${value})-${i}`).join(",");
  const leader = leaderWith(
    "CREATE TABLE t (a)",
    "CREATE TABLE large (id INTEGER PRIMARY KEY, a, b)",
    "CREATE TABLE u (a)",
    `CREATE TRIGGER late AFTER INSERT ON u BEGIN INSERT INTO t SELECT 1 IN (${calls("NEW.a")}); END`,
    `CREATE VIEW looks AS SELECT id, 1 IN (${calls("a")}) AS a FROM large`,
    "CREATE VIRTUAL TABLE f USING fts5 (a, content = 'looks', content_rowid = 'id')",
  );
  const long = "é".repeat(MIB);
  const longer = "a".repeat(2 * MIB);
  leader.lead([request([step("INSERT INTO large VALUES (1, ?1, ?1 || 'b')", [long])])], 60_000);
  const equal = Array.from({ length: 8_000 }, (_, i) => `(a=b)+${i}`).join(",");
  for (const [text, ...args] of [
    [`INSERT INTO t SELECT 1 IN (${calls("a")}) FROM (SELECT ?1 || 'é' AS a LIMIT 1)`, long],
    [
      `INSERT INTO t SELECT -1 IN (${equal}) FROM (SELECT ?1 || 'a' COLLATE NOCASE a, ?1 || 'b' b LIMIT 1)`,
      longer,
    ],
    ["INSERT INTO u VALUES (?1)", long],
    ["INSERT INTO f (f) VALUES ('rebuild')"],
  ] as const) {
    const before = process.cpuUsage();
    const [code] = within(leader, 300, text, args);
    const { user, system } = process.cpuUsage(before);
    expect([text.slice(0, 50), code]).toEqual([text.slice(0, 50), "SQLITE_INTERRUPT"]);
    // Unstopped they take 3 s and more.
    expect((user + system) / 1_000).toBeLessThan(1_000);
  }
  // What was stopped works as before.
  const few = [step("INSERT INTO u VALUES ('a')"), step("INSERT INTO f (f) VALUES ('rebuild')")];
  leader.lead([request([step("DELETE FROM large"), ...few])], 60_000);
  expect(rowsOf(leader, "SELECT a FROM t")).toEqual([[1n]]);
});

test("a stopped write to an R-tree, which keeps a statement open, leaves the connection as it was", () => {
  const leader = leaderWith("CREATE VIRTUAL TABLE r USING rtree (id, low, high)");
  const text = `INSERT INTO r ${ENDLESS} SELECT x, x, x + 1 FROM c`;
  // Whether one is open depends on what the R-tree does when it is stopped.
  for (let i = 0; i < 30; i++) {
    expect(within(leader, 5 + i, text, [])).toEqual(["SQLITE_INTERRUPT"]);
    expect(within(leader, 60_000, "DELETE FROM r", [])).toEqual([0]);
  }
});

test("hundreds of copies of a large value are stopped before they need much memory", () => {
  const columns = Array.from({ length: 300 }, (_, i) => `c${i}`);
  const leader = leaderWith(`CREATE TABLE wide (${columns})`);
  const copies = columns.map(() => "x").join(", ");
  const text = `INSERT INTO wide SELECT ${copies} FROM (SELECT ?1 || 'a' AS x LIMIT 1)`;
  const peakBytes = () => process.resourceUsage().maxRSS * 1_024;
  const before = peakBytes();
  const [code] = within(leader, 300, text, ["a".repeat(3 * MIB)]);
  expect(["SQLITE_INTERRUPT", "SQLITE_NOMEM"]).toContain(String(code));
  // Unstopped it takes 900 MB.
  expect(peakBytes() - before).toBeLessThan(100 * MIB);
});

test("counting and deleting many rows, which SQLite does in one go, are stopped", () => {
  const leader = withT();
  leader.lead([sql(`INSERT INTO t ${ENDLESS} SELECT x FROM c LIMIT 1000000`)], 60_000);
  for (const text of ["DELETE FROM t", "INSERT INTO t SELECT count(*) FROM t, t u"]) {
    const { outcomes } = leader.lead([sql(text)], 1);
    expect(brief(outcomes[0]?.result.steps ?? [])).toEqual(["SQLITE_INTERRUPT"]);
  }
  expect(rowsOf(leader, "SELECT count(*) FROM t")).toEqual([[1_000_000n]]);
});

test("no operation reads on in a large table behind the deadline", () => {
  const leader = withT();
  leader.lead([sql(`INSERT INTO t ${ENDLESS} SELECT zeroblob(1000000) FROM c LIMIT 300`)], 60_000);
  const count = "INSERT INTO t SELECT count(*) FROM dbstat WHERE aggregate AND name = 't'";
  const usedBy = (text: string, deadlineMs: number) => {
    const before = process.cpuUsage();
    const outcome = within(leader, deadlineMs, text, []);
    const { user, system } = process.cpuUsage(before);
    return { outcome, usedMs: (user + system) / 1_000 };
  };
  const { outcome, usedMs: wholeMs } = usedBy(count, 60_000);
  expect(outcome).toEqual([1]);
  for (const text of [count, "DROP TABLE t", "DELETE FROM t"]) {
    const { outcome, usedMs } = usedBy(text, 1);
    expect([text, ...outcome]).toEqual([text, "SQLITE_INTERRUPT"]);
    expect(usedMs).toBeLessThan(wholeMs / 2);
  }
  expect(rowsOf(leader, "SELECT count(*) FROM t")).toEqual([[301n]]);
});

test("a request that needs too much memory is undone", () => {
  const leader = withT();
  const columns = Array.from({ length: 100 }, (_, i) => `?1 || '${i}' c${i}`).join(", ");
  const text = `INSERT INTO t SELECT length(${Array.from({ length: 100 }, (_, i) => `c${i}`).join(" || ")})
    FROM (SELECT ${columns} LIMIT 1)`;
  const { outcomes } = leader.lead([request([step(text, ["a".repeat(7 * MIB)])])], 10_000);
  expect(brief(outcomes[0]?.result.steps ?? [])).toEqual(["SQLITE_NOMEM"]);
  expect(rowsOf(leader, "SELECT count(*) FROM t")).toEqual([[0n]]);
});

const SORTED = `SELECT count(*), max(y) FROM (WITH RECURSIVE c(x) AS
  (SELECT 1 UNION ALL SELECT x + 1 FROM c WHERE x < ?) SELECT x || ? y FROM c ORDER BY y LIMIT -1 OFFSET 1)`;
const TAIL = "a".repeat(30_000);

test("a sort that needs too much room on the disk is undone", () => {
  const leader = withT();
  const insert = (rows: bigint) => {
    const one = request([step(`INSERT INTO t SELECT 1 FROM (${SORTED})`, [rows, TAIL])]);
    return brief(leader.lead([one], 60_000).outcomes[0]?.result.steps ?? []);
  };
  expect(insert(1_000n)).toEqual([1]);
  expect(insert(20_000n)).toEqual(["SQLITE_FULL"]);
});

test("sorts spill beside the database, and leave nothing", () => {
  const path = freshPath();
  const db = openConnection(path, { guardPath: GUARD_PATH, readOnly: false, cacheSizeBytes: 0 });
  db.prepare(SORTED).get(1_000n, TAIL);
  expect(readdirSync(dirname(path)).filter((name) => name.startsWith("spill"))).toEqual([]);
  db.prepare("SELECT mycelium_temporary(?)").get(`${dirname(path)}/none`);
  expect(() => db.prepare(SORTED).get(1_000n, TAIL)).toThrow("unable to open database file");
  db.prepare("SELECT mycelium_temporary(?)").get(dirname(path));
  db.close();
});

test("nothing stops what ends a watch, and afterwards the connection is as before", () => {
  const options = { guardPath: GUARD_PATH, readOnly: false, cacheSizeBytes: 0 };
  const db = openConnection(freshPath(), options);
  const guard = new Guard(db);
  guard.pin({ timeMs: 1, seed: new Uint8Array(16) });
  const limits = { memoryBytes: 64 * MIB, fatalBytes: 0, temporaryBytes: MIB };
  // While a statement is open, SQLite does not forget that it was interrupted.
  const open = db.prepare("SELECT 1 UNION ALL SELECT 2").iterate();
  open.next();
  guard.watch({ ...limits, timeMs: 1 });
  guard.withoutTriggers(() => guard.compiling(false, () => Bun.sleepSync(100)));
  expect(() => db.exec("SAVEPOINT s")).toThrow();
  expect(guard.endWatch()).toBe("time");
  open.return?.();
  db.exec("CREATE TABLE t (a); CREATE TRIGGER tr AFTER INSERT ON t BEGIN DELETE FROM t; END");
  db.exec("BEGIN; INSERT INTO t VALUES (1); COMMIT");
  expect(db.prepare("SELECT * FROM t").all()).toEqual([]);
  db.close();
});
