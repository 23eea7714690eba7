/** Databases that move between sqlite3 and Mycelium: each can load what the other one writes with `.dump`. */

import { afterAll, describe, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Lab } from "./lab.ts";
import { EXECUTABLE } from "./program.ts";

const SQLITE = Bun.which("sqlite3");

const lab = new Lab("dumps");
const node = await lab.network("home");
afterAll(() => lab.close());

const sql = (input: string, ...words: string[]) => node.run(["sql", ...words], { input });

/** Runs a script in sqlite3, with a file in the lab's directory. */
function sqlite(file: string, script: string): string {
  const path = join(lab.directory, file);
  const { stdout, stderr } = Bun.spawnSync([SQLITE ?? "", path], { stdin: Buffer.from(script) });
  expect(stderr.toString()).toBe("");
  return stdout.toString();
}

/** Databases by name, with queries to which both must give the same answers. */
const DATABASES: Readonly<Record<string, readonly [schema: string, ...queries: string[]]>> = {
  "keys in any order": [
    `CREATE TABLE track (id INTEGER PRIMARY KEY, album INTEGER NOT NULL REFERENCES album (id), name TEXT, price NUMERIC(10, 2));
     CREATE TABLE album (id INTEGER PRIMARY KEY AUTOINCREMENT, title TEXT, artist REFERENCES artist (id));
     CREATE TABLE artist (id INTEGER PRIMARY KEY, name TEXT UNIQUE);
     CREATE INDEX track_album ON track (album, name DESC) WHERE price > 0;
     INSERT INTO artist VALUES (1, 'Moss; and fern'), (2, 'It''s');
     INSERT INTO album VALUES (7, 'a
  b', 1), (9, NULL, 2); DELETE FROM album WHERE id = 9;
     INSERT INTO track VALUES (1, 7, 'x', 0.99), (2, 404, 'no such album', 1e300);
     ANALYZE;`,
    "SELECT seq FROM sqlite_sequence WHERE name = 'album'",
    "SELECT * FROM sqlite_stat1 WHERE tbl IN ('track', 'album', 'artist') ORDER BY 1, 2",
  ],
  "every kind of table": [
    `CREATE TABLE g (a, b AS (a + 1) STORED, c TEXT GENERATED ALWAYS AS (a || 'x'));
     CREATE TABLE w (a TEXT COLLATE NOCASE, b INT, c, PRIMARY KEY (b DESC, a)) WITHOUT ROWID;
     CREATE TABLE s (a INTEGER PRIMARY KEY, b TEXT, c REAL, d BLOB, e ANY) STRICT;
     CREATE TABLE "odd ""name""" ("select" INT, "a b", rowid);
     CREATE TABLE 'order' (x CHECK (x <> ';'));
     INSERT INTO g VALUES (5), (NULL);
     INSERT INTO w VALUES ('a', 1, 2), ('B', 1, 3), ('c', -1, x'00ff');
     INSERT INTO s VALUES (-9223372036854775808, 'é🍄', 9e999, x'', 1), (9223372036854775807, '', -0.1, x'27', 'a');
     INSERT INTO "odd ""name""" VALUES (1, 'a' || char(13, 10) || '\\n', 3), (2, char(9, 1), 1);
     INSERT INTO 'order' VALUES (1);
     CREATE VIEW v AS SELECT a FROM g -- with a word;
     ;
     CREATE TRIGGER t AFTER INSERT ON g BEGIN INSERT INTO 'order' VALUES ('a;b'); SELECT CASE 1 WHEN 1 THEN 2 END; END;
     CREATE TRIGGER u INSTEAD OF INSERT ON v BEGIN SELECT 1; END;`,
    "SELECT * FROM g",
    'SELECT quote("a b") FROM "odd ""name"""',
  ],
  "virtual tables": [
    `CREATE VIRTUAL TABLE docs USING fts5(title, body, kind UNINDEXED, prefix='2 3');
     INSERT INTO docs(docs, rank) VALUES ('rank', 'bm25(10.0, 5.0)');
     INSERT INTO docs(rowid, title, body, kind) VALUES (7, 'a', 'moss; and
  fern', 1), (3, 'it''s', 'fern', NULL);
     CREATE TABLE notes (id INTEGER PRIMARY KEY, body);
     CREATE VIRTUAL TABLE notes_index USING fts5(body, content='notes', content_rowid='id');
     INSERT INTO notes VALUES (1, 'lichen'), (2, 'moss');
     INSERT INTO notes_index(notes_index) VALUES ('rebuild');
     CREATE VIRTUAL TABLE old USING fts4(title, body, tokenize=porter);
     INSERT INTO old(docid, title, body) VALUES (5, 'a', 'running');
     CREATE VIRTUAL TABLE box USING rtree(id, x0, x1, y0, y1, +label);
     WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 300)
       INSERT INTO box SELECT i, i, i + 0.5, -i, i * 1.5, 'l' || i FROM n;
     CREATE VIRTUAL TABLE grid USING rtree_i32(id, x0, x1);
     INSERT INTO grid VALUES (1, -5, 5);`,
    "SELECT rowid, title FROM docs WHERE docs MATCH 'fern' ORDER BY rank, rowid",
    "SELECT rowid FROM docs WHERE docs MATCH 'mo*'",
    "SELECT rowid FROM notes_index WHERE notes_index MATCH 'moss'",
    "SELECT docid FROM old WHERE old MATCH 'runs'",
    "SELECT count(*), sum(id), sum(x1), sum(y1), max(label) FROM box WHERE x0 > 100",
    "SELECT * FROM grid",
  ],
  "virtual tables behind their content": [
    `CREATE VIRTUAL TABLE docs USING fts5(body);
     WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 2500)
       INSERT INTO docs(rowid, body) SELECT i - 9, 'moss ' || i FROM n;
     CREATE VIRTUAL TABLE box USING rtree(id, x0, x1);
     INSERT INTO box SELECT rowid, rowid, rowid + 1 FROM docs;
     CREATE VIRTUAL TABLE words USING fts4(body, languageid=language);
     INSERT INTO words(body, language) VALUES ('mos', 2);
     CREATE VIEW bodies AS SELECT 1 AS id, 'moss' AS body;
     CREATE VIRTUAL TABLE again USING fts5(body, content=bodies, content_rowid=id);
     INSERT INTO again(again) VALUES ('rebuild');
     VACUUM;`,
    "SELECT count(*), min(rowid) FROM docs('moss')",
    "SELECT count(*) FROM again('moss')",
    "SELECT count(*), sum(x1) FROM box",
    "SELECT body FROM words WHERE words MATCH 'mos' AND language = 2",
  ],
  "tables whose names begin like virtual ones": [
    `CREATE VIRTUAL TABLE geo USING rtree(id, x0, x1);
     CREATE TABLE geo_names (id, name);
     INSERT INTO geo_names VALUES (1, 'Oslo');
     CREATE VIRTUAL TABLE search USING fts5(body);
     CREATE TABLE search_stat (word);
     INSERT INTO search_stat VALUES ('moss');
     CREATE VIRTUAL TABLE search_titles USING fts5(title, kind);
     INSERT INTO search_titles VALUES ('fern', 1);`,
    "SELECT * FROM geo_names, search_stat, search_titles('fern')",
  ],
};

describe.skipIf(SQLITE === null)("with sqlite3", () => {
  for (const [name, [schema, ...queries]] of Object.entries(DATABASES)) {
    test(`${name}: from sqlite3 to Mycelium and back`, async () => {
      const file = name.replaceAll(" ", "-");
      sqlite(`${file}.db`, schema);
      // Newer versions of sqlite3 also create the table of sequences.
      const dump = sqlite(`${file}.db`, ".dump").replace(
        "DELETE FROM sqlite_sequence;",
        "CREATE TABLE IF NOT EXISTS sqlite_sequence(name,seq);\n$&",
      );
      expect(await sql(dump)).toEqual({ status: 0, out: "", error: "" });
      for (const query of queries) {
        const { out } = await sql(`.mode list\n${query};`);
        expect({ query, out }).toEqual({ query, out: sqlite(`${file}.db`, `${query};`).trimEnd() });
      }
      const back = await sql("", ".dump");
      sqlite(`${file}-back.db`, back.out);
      // The pages of an index may be in another order.
      const lines = (database: string) =>
        sqlite(database, ".dump")
          .split("\n")
          .filter(
            (line) =>
              !/^INSERT INTO \w+_(?:data|idx|node|rowid|parent|segdir|segments|stat)\b/.test(line),
          )
          .sort();
      expect(lines(`${file}-back.db`)).toEqual(lines(`${file}.db`));
      const tables = `SELECT 'DROP ' || type || ' "' || replace(name, '"', '""') || '";' FROM sqlite_schema
        WHERE type IN ('view', 'table') AND name NOT LIKE 'sqlite%'
          AND name NOT IN (SELECT name FROM pragma_table_list WHERE type = 'shadow')`;
      expect((await sql(sqlite(`${file}.db`, `${tables};`))).error).toBe("");
    }, 60_000);
  }

  test("a dump has every byte and every row, also of a single virtual table", async () => {
    await sql(`CREATE TABLE one (a COLLATE NOCASE, PRIMARY KEY (a COLLATE BINARY)) WITHOUT ROWID;
      INSERT INTO one VALUES (CAST(x'214de46e' AS TEXT));
      WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 99)
        INSERT INTO one SELECT letter || i FROM n, (SELECT 'a' AS letter UNION SELECT 'A');
      CREATE VIRTUAL TABLE two USING fts5(a);
      INSERT INTO two VALUES ('moss');`);
    sqlite("whole.db", (await sql(".dump one\n.dump two")).out);
    const queries = "SELECT count(*), hex(min(a)) FROM one; SELECT * FROM two('moss');";
    expect(sqlite("whole.db", queries)).toBe("199|214DE46E\nmoss\n");
    await sql("DROP TABLE one; DROP TABLE two;");
  });

  test("a dump is refused if an index would be lost, or a table that is here already", async () => {
    const indexOnly = `CREATE VIRTUAL TABLE bare USING fts5(a, content='', columnsize=0);
      INSERT INTO bare(rowid, a) VALUES (1, 'moss');\n.dump`;
    expect((await sql(sqlite("bare.db", indexOnly))).error).toContain("holds its index and not");
    await sql("CREATE TABLE bare_data (a, b);");
    expect((await sql(sqlite("bare.db", ".dump"))).error).toContain("needs the name bare_data");
    expect((await sql("DROP TABLE bare_data;")).error).toBe("");
  });
});
if (SQLITE === null) console.warn("not compared: there is no sqlite3 on this machine");

describe("a script", () => {
  const rows = (count: number, from = 1) =>
    Array.from(
      { length: count },
      (_, i) => `INSERT INTO t VALUES(${i + from},'row; ${i + from}');\n`,
    );
  const dumpOf = (...lines: string[]) =>
    `PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\nCREATE TABLE t(id INTEGER PRIMARY KEY, b);\n${lines.join("")}COMMIT;\n`;

  test("of 100,000 inserts is loaded as one transaction", async () => {
    expect(await sql(dumpOf(...rows(100_000)))).toEqual({ status: 0, out: "", error: "" });
    const { out } = await sql("SELECT count(*), sum(id), max(b) FROM t;", "--mode", "list");
    expect(out).toBe("100000|5000050000|row; 99999");
    await sql("DROP TABLE t;");
  });

  test("that fails changes nothing, and the message has the line and the statement", async () => {
    const lines = rows(3_000);
    lines[2_345] = "INSERT INTO t VALUES(7,\n  'again');\n";
    const { status, error } = await sql(dumpOf(...lines));
    expect(status).toBe(1);
    expect(error).toBe(
      "Error in line 2349: UNIQUE constraint failed: t.id (SQLITE_CONSTRAINT_PRIMARYKEY)\n" +
        "  INSERT INTO t VALUES(7, 'again')\nNothing of its transaction was applied",
    );
    expect((await sql(".tables")).out).toBe("");
  });

  test("of rqlite leaves the sequences of other tables as they are", async () => {
    const { out } = await sql(
      `PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;
      CREATE TABLE loaded (id INTEGER PRIMARY KEY AUTOINCREMENT);
      INSERT INTO sqlite_sequence(name, seq) VALUES ('earlier', 5), ('loaded', 1);
      DELETE FROM "sqlite_sequence";
      INSERT INTO "sqlite_sequence" VALUES('loaded',9);
      SELECT * FROM sqlite_sequence;\nROLLBACK;`,
    );
    expect(out).toBe("earlier|5\nloaded|9");
  });

  test("runs triggers and checks foreign keys for each row", async () => {
    const inserts = (values: (i: number) => string) =>
      Array.from({ length: 40 }, (_, i) => `INSERT INTO t VALUES(${values(i)});\n`).join("");
    const logged = `BEGIN; CREATE TABLE t(a, b); CREATE TABLE log(n);
      CREATE TRIGGER seen AFTER INSERT ON t BEGIN INSERT INTO log SELECT count(*) FROM t; END;
      ${inserts((i) => `${i},abs(1)`)}${inserts((i) => `${i},1`)}COMMIT;`;
    expect(await sql(logged)).toEqual({ status: 0, out: "", error: "" });
    const query = "SELECT count(*), max(n) FROM log;";
    expect((await sql(query, "--mode", "list")).out).toBe("80|80");
    await sql("DROP TABLE t; DROP TABLE log;");
    const keyed = `BEGIN; CREATE TABLE t(id INTEGER PRIMARY KEY, next REFERENCES t(id));\n${inserts(
      (i) => `${i + 1},${i < 30 ? "NULL" : i + 2}`,
    )}COMMIT;`;
    const { error } = await sql(keyed);
    expect(error).toStartWith("Error in line 32: FOREIGN KEY constraint failed");
  });

  test("without a transaction keeps the changes before its error", async () => {
    const { error } = await sql(
      `CREATE TABLE t(id INTEGER PRIMARY KEY, b);\n${rows(20).join("")}${rows(5, 20).join("")}`,
    );
    expect(error).toContain("Error in line 22: UNIQUE constraint failed: t.id");
    expect((await sql("SELECT count(*) FROM t;", "--mode", "list")).out).toBe("20");
    const goesOn = await sql(`${rows(5, 18).join("")}`, "--bail=false");
    expect(goesOn.status).toBe(1);
    expect(goesOn.error.split("\n").filter((line) => line.startsWith("Error"))).toHaveLength(3);
    expect((await sql("SELECT count(*) FROM t;", "--mode", "list")).out).toBe("22");
    await sql("DROP TABLE t;");
  });

  test("may contain texts and blobs of megabytes, and syntax of newer versions of sqlite3", async () => {
    const text = "it''s; ".repeat(200_000);
    const blob = "00ff3b27".repeat(300_000);
    const insert = `INSERT INTO t VALUES(1,'${text}');\nINSERT INTO t VALUES(2,X'${blob}');\n`;
    const newer = "INSERT INTO t VALUES(3,unistr('a\\u000ab'));\nINSERT INTO t VALUES(4,NULL);\n";
    expect(await sql(dumpOf(insert, newer))).toEqual({ status: 0, out: "", error: "" });
    const query = "SELECT length(b), typeof(b), hex(substr(b, 1, 4)) FROM t;";
    expect((await sql(query, "--mode", "list")).out.split("\n")).toEqual([
      "1200000|text|69742773",
      "1200000|blob|00FF3B27",
      "3|text|610A62",
      "|null|",
    ]);
    expect((await sql("", ".dump")).out.length).toBeGreaterThan(3_600_000);
    await sql("DROP TABLE t;");
  });
});

test("VACUUM is refused with the reason", async () => {
  const { status, error } = await sql("", "VACUUM");
  expect([status, error]).toEqual([1, expect.stringContaining("VACUUM is not available")]);
});

test("Ctrl-C ends a script that waits for input, and rolls its transaction back", async () => {
  const child = Bun.spawn([EXECUTABLE, "sql", "--state", node.state], {
    stdin: "pipe",
    stdout: "pipe",
    stderr: "pipe",
  });
  child.stdin.write("BEGIN; CREATE TABLE half (x); SELECT 'begun';\n");
  const reader = child.stdout.getReader();
  while (!new TextDecoder().decode((await reader.read()).value).includes("begun"));
  child.kill("SIGINT");
  expect(await child.exited).toBe(130);
  expect(await new Response(child.stderr).text()).toBe("Interrupted\n");
  expect((await sql("", "CREATE TABLE half (y); DROP TABLE half")).status).toBe(0);
});

test("a result may be larger than a single answer", async () => {
  const query = `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 80000)
    SELECT i, printf('%0200d', i) AS text FROM n`;
  const csv = (await sql("", `${query} ORDER BY -i`, "--format", "csv")).out.split("\r\n");
  expect([csv.length, csv[0], csv[1]]).toEqual([
    80_001,
    "i,text",
    `80000,${"80000".padStart(200, "0")}`,
  ]);
  expect(new Set(csv).size).toBe(80_001);
  const shuffled = await sql("", `${query} ORDER BY random()`, "--json");
  const rows = JSON.parse(shuffled.out) as { i: number }[];
  expect([rows.length, new Set(rows.map(({ i }) => i)).size]).toEqual([80_000, 80_000]);
}, 120_000);

test(".import reads a whole table from a file, or nothing", async () => {
  const file = join(lab.directory, "people.csv");
  writeFileSync(file, 'id,name\r\n1,"Moss, ""green"""\r\n2,"two\nlines"\r\n3,\r\n');
  expect(await sql(`.import ${file} people`)).toEqual({ status: 0, out: "", error: "" });
  const query = "SELECT * FROM people;";
  expect((await sql(query, "--mode", "quote")).out).toBe(
    "'1','Moss, \"green\"'\n'2','two\nlines'\n'3',''",
  );
  await sql("DELETE FROM people; CREATE UNIQUE INDEX people_id ON people (id);");
  writeFileSync(file, "id,name\n1,a\n2,b\n1,c\n");
  const { status, error } = await sql(`.import --csv --skip 1 ${file} people`);
  expect(status).toBe(1);
  expect(error).toContain("UNIQUE constraint failed: people.id");
  expect(error).toStartWith(`Error in line 4 of ${file}: `);
  expect((await sql(query)).out).toBe("");
  writeFileSync(file, "1,a,b\n");
  expect((await sql(`.import ${file} people`)).error).toContain(
    `line 1 of ${file}: found 3 fields, needed 2`,
  );
});
