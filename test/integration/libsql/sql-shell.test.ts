import { afterAll, beforeAll, beforeEach, describe, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { PassThrough, Writable } from "node:stream";
import fc from "fast-check";
import { MyceliumError } from "../../../src/base/index.ts";
import type { Mode } from "../../../src/cli/sql/format-result.ts";
import { runSqlShell } from "../../../src/cli/sql/index.ts";
import { type GatewayNode, startGatewayNode } from "./gateway-node.ts";

let node: GatewayNode;
let directory: string;

beforeAll(() => {
  node = startGatewayNode();
  directory = mkdtempSync(join(tmpdir(), "sql-shell-"));
});
afterAll(async () => {
  await node.stop();
  rmSync(directory, { recursive: true });
});
beforeEach(async () => {
  await run({
    script: "DROP TABLE IF EXISTS notes; CREATE TABLE notes (id INTEGER PRIMARY KEY, t)",
  });
});

/** Keeps all output, and can wait for a text. */
class Screen extends Writable {
  text = "";
  #waiting: { wanted: string; resolve: () => void } | null = null;

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.text += chunk.toString();
    if (this.#waiting !== null && this.text.includes(this.#waiting.wanted)) this.#waiting.resolve();
    done();
  }

  /** Removes and returns the output up to the end of `wanted`. */
  async until(wanted: string): Promise<string> {
    if (!this.text.includes(wanted)) {
      const { promise, resolve } = Promise.withResolvers<void>();
      this.#waiting = { wanted, resolve };
      await promise;
      this.#waiting = null;
    }
    const end = this.text.indexOf(wanted) + wanted.length;
    const taken = this.text.slice(0, end);
    this.text = this.text.slice(end);
    return taken;
  }
}

const fetchFrom = (target: GatewayNode) => (path: string, init: RequestInit) =>
  target.gateway.handle(new Request(`http://node${path}`, init), { local: true });
const fetchLocal = (path: string, init: RequestInit) => fetchFrom(node)(path, init);

async function run(options: {
  readonly script?: string | Buffer;
  readonly statement?: string;
  readonly mode?: Mode;
  readonly node?: GatewayNode;
}) {
  const output = new Screen();
  const errorOutput = new Screen();
  const input = new PassThrough();
  input.end(options.script ?? "");
  const status = await runSqlShell({
    fetch: fetchFrom(options.node ?? node),
    input,
    output,
    errorOutput,
    isTerminal: false,
    ...(options.mode === undefined ? {} : { mode: options.mode, headers: true }),
    ...(options.statement === undefined ? {} : { statement: options.statement }),
  });
  return { status, out: output.text, error: errorOutput.text };
}

describe("one statement and scripts", () => {
  test("a statement prints only its rows", async () => {
    expect(await run({ statement: "SELECT 1 AS one", mode: "csv" })).toEqual({
      status: 0,
      out: "one\r\n1\r\n",
      error: "",
    });
    expect((await run({ statement: "SELECT 1 AS one;", mode: "json" })).out).toBe('[{"one":1}]\n');
  });

  test("the error of a failed statement goes to standard error, with its code", async () => {
    const { status, out, error } = await run({ statement: "SELECT * FROM nowhere" });
    expect([status, out]).toEqual([1, ""]);
    expect(error).toContain("Error: no such table: nowhere (SQLITE_ERROR)");
  });

  test("a script stops at its first error and says where", async () => {
    const script = `
      INSERT INTO notes (t) VALUES ('a;b'); -- first
      INSERT INTO notes (id) VALUES (1);
      INSERT INTO notes (t) VALUES ('never');
    `;
    const { status, error } = await run({ script });
    expect(status).toBe(1);
    expect(error).toBe(
      "Error in line 3: UNIQUE constraint failed: notes.id (SQLITE_CONSTRAINT_PRIMARYKEY)\n" +
        "  INSERT INTO notes (id) VALUES (1)\n",
    );
    expect((await run({ statement: "SELECT t FROM notes", mode: "csv" })).out).toBe("t\r\na;b\r\n");
  });

  test("a transaction can contain several statements of a script, and ends with the script", async () => {
    await run({ script: "BEGIN; INSERT INTO notes (t) VALUES ('a'); COMMIT" });
    // As a dump that was not copied to its end.
    const cut = await run({ script: "BEGIN; INSERT INTO notes (t) VALUES ('b');" });
    expect([cut.status, cut.error]).toEqual([1, expect.stringContaining("without the COMMIT")]);
    expect((await run({ statement: "SELECT t FROM notes", mode: "csv" })).out).toBe("t\r\na\r\n");
    expect(node.sql.openTransactions).toBe(0);
  });

  test("point commands work in scripts", async () => {
    const file = join(directory, "notes.sql");
    writeFileSync(file, "INSERT INTO notes (t)\n  VALUES ('from file');\n");
    const script = `.mode csv\n.read ${file}\n.headers on\n.tables\n.schema notes\nSELECT t FROM notes`;
    const { status, out } = await run({ script });
    expect(status).toBe(0);
    expect(out).toContain("notes\n");
    expect(out).toContain("CREATE TABLE notes (id INTEGER PRIMARY KEY, t);\n");
    expect(out).toContain('t\r\n"from file"\r\n');
  });

  test("unknown commands, files and formats fail", async () => {
    const wrong = [
      ".nothing",
      ".mode xml",
      ".read",
      ".read /nowhere/at/all",
      ".headers",
      ".open x",
    ];
    for (const command of wrong) {
      const { status, error } = await run({ script: `\n${command}` });
      expect(status).toBe(1);
      expect(error).toMatch(/^Error in line 2: .+\n$/);
    }
    const itself = join(directory, "itself.sql");
    writeFileSync(itself, `.read ${itself}\n`);
    expect((await run({ script: `.read ${itself}` })).error).toContain("16 deep");
  });

  test(".import keeps the carriage returns within a field", async () => {
    const file = join(directory, "letters.csv");
    writeFileSync(file, '1,"a\r\nb"\r\n2,c\r\n');
    const { out } = await run({ script: `.import ${file} notes\r\nSELECT hex(t) FROM notes;\r\n` });
    expect(out).toMatch(/610D0A62\s+63\s*$/);
  });

  test(".import passes over blank lines, and says which line is not UTF-8", async () => {
    const file = join(directory, "people.csv");
    writeFileSync(file, "id,t\n1,a\n\n2,b\n\n");
    expect(await run({ script: `.import ${file} notes` })).toMatchObject({ status: 0, error: "" });
    expect((await run({ statement: "SELECT count(*) FROM notes" })).out).toContain("2");
    writeFileSync(file, Buffer.from("id,t\n3,ä\n4,ö\n", "latin1"));
    const { error, status } = await run({ script: `\n.import ${file} notes` });
    expect(status).toBe(1);
    expect(error).toContain(`Error in line 2: cannot read line 2 of ${file}: it is not UTF-8`);
    const database = new DatabaseSync(file.replace(".csv", ".db"));
    database.exec("CREATE TABLE t (a)");
    database.close();
    const script = readFileSync(file.replace(".csv", ".db"));
    await expect(run({ script })).rejects.toThrow("`mycelium restore FILE` takes it");
  });

  test("if the agent cannot be reached, the caller gets the error", async () => {
    const refusing = runSqlShell({
      fetch: () => Promise.reject(new MyceliumError("NOT_RUNNING", "Cannot ask the agent")),
      input: new PassThrough(),
      output: new Screen(),
      errorOutput: new Screen(),
      isTerminal: false,
      statement: "SELECT 1",
    });
    await expect(refusing).rejects.toThrow("Cannot ask the agent");
  });
});

test("a script has the same result as in SQLite, however its statements are grouped", async () => {
  const inserts = fc.record({
    table: fc.constantFrom("a", "b"),
    count: fc.integer({ min: 1, max: 60 }),
    value: fc.constantFrom(
      "1",
      "'x;'",
      "abs(-2)",
      "(SELECT count(*) FROM a)",
      "1.5); SELECT 'seen'",
    ),
    before: fc.constantFrom(
      "",
      "BEGIN;",
      "COMMIT;",
      "SAVEPOINT s;",
      "CREATE INDEX IF NOT EXISTS i ON a (n);",
    ),
  });
  await fc.assert(
    fc.asyncProperty(fc.array(inserts, { minLength: 1, maxLength: 6 }), async (runs) => {
      let open = false;
      const lines = ["CREATE TABLE a (n, v);", "CREATE TABLE b (n, v);"];
      for (const { table, count, value, before } of runs) {
        const isWrong = before === "BEGIN;" ? open : before === "COMMIT;" && !open;
        if (!isWrong) lines.push(before);
        if (!isWrong && before !== "" && !before.startsWith("CREATE")) open = before !== "COMMIT;";
        const end = value.includes("SELECT 'seen'") ? "" : ")";
        for (let i = 0; i < count; i++)
          lines.push(`INSERT INTO ${table} VALUES(${i},${value}${end};`);
      }
      if (open) lines.push("COMMIT;");
      const script = lines.join("\n");
      const own = startGatewayNode();
      const query = "SELECT rowid, * FROM a; SELECT rowid, * FROM b;";
      const ours = await run({ script: `.mode list\n${script}\n${query}`, node: own });
      await own.stop();
      const theirs = new DatabaseSync(":memory:");
      theirs.exec(script);
      const rows = ["a", "b"].flatMap((table) =>
        theirs.prepare(`SELECT rowid, * FROM ${table}`).all(),
      );
      theirs.close();
      const seen = script.split("SELECT 'seen'").length - 1;
      const shown = rows.map((row) => `${Object.values(row).join("|")}\n`).join("");
      expect(ours).toEqual({ status: 0, out: "seen\n".repeat(seen) + shown, error: "" });
    }),
    { numRuns: 20 },
  );
});

describe("the shell", () => {
  function open(editsLines: boolean) {
    const input = new PassThrough();
    const output = new Screen();
    const errorOutput = new Screen();
    const historyFile = join(directory, "history");
    const ended = runSqlShell({
      fetch: fetchLocal,
      input,
      output,
      errorOutput,
      isTerminal: true,
      historyFile,
      editsLines,
    });
    const type = async (line: string, until: string) => {
      input.write(line);
      return await output.until(until);
    };
    return { input, output, errorOutput, ended, type, historyFile };
  }

  test("keeps a transaction open over several lines, and shows that", async () => {
    const shell = open(false);
    await shell.output.until("mycelium> ");
    await shell.type("BEGIN;\n", "mycelium*> ");
    await shell.type("INSERT INTO notes (t)\n", "...> ");
    expect(await shell.type("VALUES ('a');\n", "mycelium*> ")).toContain("OK, 1 row changed");
    await shell.type("ROLLBACK;\n", "mycelium> ");
    expect(await shell.type("SELECT count(*) AS n FROM notes;\n", "mycelium> ")).toContain("0");
    shell.input.end();
    expect(await shell.ended).toBe(0);
    expect(readFileSync(shell.historyFile, "utf8")).toContain("VALUES ('a');\n");
  });

  test("continues after an error, and ends with .quit", async () => {
    const shell = open(false);
    await shell.output.until("mycelium> ");
    await shell.type("SELEC;\n", "mycelium> ");
    expect(shell.errorOutput.text).toContain("syntax error");
    shell.input.write(".quit\n");
    expect(await shell.ended).toBe(0);
  });

  test("knows commands of other shells, and ends with Ctrl-C on an empty line", async () => {
    const shell = open(true);
    await shell.output.until("mycelium> ");
    expect(await shell.type("help\r", "Ctrl-C drops")).toContain(".import");
    expect(await shell.type("help mode\r", "how results")).toContain(".mode");
    expect(await shell.type("show tables;\r", "notes\n")).not.toContain("Error");
    expect(await shell.type("\\d notes\r", "INTEGER PRIMARY KEY")).toContain("CREATE TABLE");
    await shell.output.until("mycelium> ");
    shell.input.write("\x03");
    expect(await shell.ended).toBe(0);
    const other = open(false);
    other.input.write("exit\n");
    expect(await other.ended).toBe(0);
  });

  test("Tab completes commands, SQL and names", async () => {
    const shell = open(true);
    await shell.output.until("mycelium> ");
    await shell.type(".tab\t", ".tables");
    await shell.type("\x15sel\t", "select");
    await shell.type(" id from note\t", "notes");
    expect(await shell.type(" limit 1;\r", "mycelium> ")).not.toContain("Error");
    shell.input.write("\x04");
    expect(await shell.ended).toBe(0);
  });

  test("Ctrl-C drops the line, Ctrl-D ends the shell", async () => {
    const shell = open(true);
    await shell.output.until("mycelium> ");
    await shell.type("SELECT '\r", "...> ");
    await shell.type("\x03", "mycelium> ");
    await shell.type("DROP TABLE\x03", "mycelium> \x1b[11G");
    expect(await shell.type("SELECT 40 + 2 AS answer;\r", "42")).toContain("answer");
    await shell.output.until("mycelium> ");
    shell.input.write("\x04");
    expect(await shell.ended).toBe(0);
  });

  test("runs all lines that were typed before the end of the input", async () => {
    const shell = open(false);
    shell.input.end("INSERT INTO notes (t) VALUES ('a');\nSELECT count(*) AS n FROM notes;\n");
    expect(await shell.ended).toBe(0);
    expect(shell.output.text).toMatch(/n\n-\n1\n/);
  });

  test("reports an expired transaction, and continues", async () => {
    const shell = open(false);
    await shell.output.until("mycelium> ");
    await shell.type("BEGIN;\n", "mycelium*> ");
    await node.gateway.close();
    await node.stop();
    node = startGatewayNode();
    await shell.type("SELECT 1;\n", "mycelium> ");
    expect(shell.errorOutput.text).toContain("rolled back");
    expect(await shell.type("SELECT 2 AS two;\n", "mycelium> ")).toContain("two");
    shell.input.end();
    expect(await shell.ended).toBe(0);
  });
});

describe("compared with sqlite3", () => {
  const SETUP = `CREATE TABLE t (id INTEGER PRIMARY KEY, name TEXT, r REAL, d BLOB);
    INSERT INTO t VALUES (1, 'plain', 0.5, NULL), (-20, 'a "b", c', 1e300, x'4142'), (3, '', 2, 'it''s'),
      (9007199254740993, 'two' || char(10) || 'lines', 1e20, 'x');
    CREATE INDEX t_name ON t (name);
    CREATE VIEW v AS SELECT id FROM t;
    CREATE TABLE "order" (a, b);
    INSERT INTO "order" VALUES (1, 2), (3, 4);`;
  const modes = ["box", "column", "csv", "insert", "insert t", "json", "line", "list", "markdown"];
  const scripts = [
    ...[...modes, "quote", "table", "tabs"].flatMap((mode) => [
      `.mode ${mode}\nSELECT * FROM t;\nSELECT * FROM t WHERE id = 7;\nSELECT 1 AS a, 'b' AS "c d";`,
      `.mode ${mode}\n.headers on\nSELECT * FROM "order";\n.headers off\nSELECT * FROM "order";`,
    ]),
    '.mode list\n.separator " / " "\\n--\\n"\n.nullvalue \'(none)\'\nSELECT * FROM t WHERE id = 1;',
    ".mode column\n.width 3 -8\nSELECT * FROM t WHERE id < 3;",
    ".print one \"two  three\" 'four\\n'\n.print",
    ".parameter set :id 1\n.param set ?1 \"'a' || 'b'\"\n.param set @n some\n.mode list\n.parameter list\nSELECT :id, @n, name FROM t WHERE id = :id;\nSELECT ?1;\n.param unset @n\n.param list\n.param clear\n.param list",
    ".indices t\n.tables\n.tables o%\n.indexes\n.indexes t\n.schema\n.schema v",
    ".mode list\n.echo on\nSELECT 1;",
    ".mode list\n.changes on\nUPDATE t SET r = 1;\nDELETE FROM t WHERE id = 3;\nSELECT 2;",
    ".dump",
    "EXPLAIN QUERY PLAN SELECT (SELECT (SELECT id)), (SELECT 2) FROM t;",
  ];

  test("the same commands print the same", async () => {
    const sqlite = Bun.which("sqlite3");
    if (sqlite === null) {
      console.warn("not compared: there is no sqlite3 on this machine");
      return;
    }
    for (const script of scripts) {
      const own = startGatewayNode();
      const input = `${SETUP}\n${script}\n`;
      const ours = await run({ script: input, node: own });
      await own.stop();
      const theirs = Bun.spawnSync([sqlite, ":memory:"], { stdin: Buffer.from(input) });
      // sqlite3 adds blanks at the end of lines, digits that are not needed, and details of views and tables. For no
      // rows it prints no JSON.
      const plain = (text: string) =>
        text
          .replace(/ +$/gm, "")
          .replaceAll("1.0000000000000000047e+300", "1.0e+300")
          .replace(/^\[\]\n/m, "")
          .replace(/\n\/\* v\(id\) \*\//g, "")
          .replaceAll("CREATE TABLE IF NOT EXISTS", "CREATE TABLE");
      expect({ script, out: plain(ours.out), error: ours.error }).toEqual({
        script,
        out: plain(theirs.stdout.toString()),
        error: "",
      });
    }
  });
});
