/**
 * Compares interactive transactions with plain SQLite. They are set aside at random pauses while others write. Each
 * answer must be that of a single connection that runs the same statements on the rows committed now. SQLITE_BUSY is
 * allowed only if such a connection would now answer differently than before.
 */

import { expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync, type StatementSync } from "node:sqlite";
import fc from "fast-check";
import { SqliteShardDatabase } from "../../src/adapters/sqlite/index.ts";
import { sqliteCodeName } from "../../src/adapters/sqlite/sql-error.ts";
import { GUARD_PATH } from "../../src/adapters/sqlite/testing/engine-fixture.ts";
import { InlineHost } from "../../src/adapters/sqlite/testing/inline-host.ts";
import { asGroupId, asLogIndex, asRequestId, asTerm, present } from "../../src/base/index.ts";
import { classifyStatement, type Program, type StepOutcome } from "../../src/domain/sql/index.ts";
import type { GroupLog, StateMachine } from "../../src/ports/index.ts";
import type { Shard } from "../../src/runtime/store/index.ts";
import type { Scheduler } from "../memory/index.ts";
import { LONE_NODE, loneShard } from "./lone-shard.ts";

const SCHEMA = [
  "CREATE TABLE t (a INTEGER PRIMARY KEY, b TEXT UNIQUE)",
  "CREATE TABLE auto (id INTEGER PRIMARY KEY AUTOINCREMENT, v UNIQUE)",
  "CREATE TABLE child (p REFERENCES t (a) DEFERRABLE INITIALLY DEFERRED)",
  "CREATE TABLE log (n INTEGER PRIMARY KEY, what)",
  "CREATE TRIGGER watch AFTER INSERT ON t BEGIN INSERT INTO log (what) VALUES (new.b); END",
  "INSERT INTO t VALUES (1, 'one'), (2, 'two')",
];

const STATEMENTS = [
  "INSERT INTO t (b) VALUES ('x?') RETURNING a",
  "INSERT INTO t VALUES (?, 'y?')",
  "INSERT OR REPLACE INTO t VALUES (?, 'z')",
  "INSERT OR ROLLBACK INTO t VALUES (?, 'one')",
  "UPDATE t SET b = b || '?' WHERE a = ? RETURNING *",
  "DELETE FROM t WHERE a = ?",
  "SELECT * FROM t WHERE a < ? ORDER BY a",
  "SELECT count(*), last_insert_rowid(), changes() FROM child",
  "INSERT INTO auto (v) VALUES (?)",
  "INSERT OR IGNORE INTO t VALUES (?, 'one')",
  "INSERT INTO child VALUES (?)",
  "DELETE FROM child",
  "INSERT INTO nowhere VALUES (?)",
  "SAVEPOINT s",
  "ROLLBACK TO s",
  "RELEASE s",
  "CREATE TABLE IF NOT EXISTS made (x)",
  "INSERT INTO made VALUES (?)",
];

const statement = fc
  .tuple(fc.constantFrom(...STATEMENTS), fc.integer({ min: 1, max: 5 }))
  .map(([text, number]) => text.replaceAll("?", String(number)));
/** Some pauses are longer than the leader waits. */
const pauseMs = fc.constantFrom(0, 0, 5, 1_500);
const action = fc.record({
  pauseMs,
  others: fc.array(statement, { maxLength: 2 }),
  sql: statement,
});
const transaction = fc.record({
  actions: fc.array(action, { minLength: 1, maxLength: 7 }),
  end: fc.constantFrom("COMMIT", "COMMIT", "ROLLBACK"),
});

/** A log of one replica that commits at once. */
function immediateLog(): GroupLog & { machine: StateMachine | null } {
  const term = asTerm(1);
  let last = 1;
  const log: GroupLog & { machine: StateMachine | null } = {
    machine: null,
    leadership: () => ({ term, leader: LONE_NODE, ready: true }),
    readIndex: () => Promise.resolve(asLogIndex(last)),
    metaAt: (index) => ({ index, term, configuration: new Uint8Array(0) }),
    entryAt: () => null,
    compact: () => undefined,
    handOver: () => undefined,
    shun: () => undefined,
    propose: (payload) => {
      const index = asLogIndex(++last);
      queueMicrotask(() => log.machine?.apply([{ index, term, kind: "command", payload }]));
      return { index, term };
    },
  };
  return log;
}

/** Outcome of a statement: an error code, or its rows, its number of changes, and the rowid of an insert. */
type Told = string | { readonly rows: unknown; readonly changes: number; readonly rowid: unknown };

function toldBy(outcome: StepOutcome | undefined, sql: string): Told {
  if (outcome?.ok !== true) return outcome?.error.code ?? "skipped";
  const { rows, affectedRowCount, lastInsertRowid } = outcome.result;
  const rowid = affectedRowCount > 0 && isInsert(sql) ? lastInsertRowid : null;
  return { rows, changes: affectedRowCount, rowid };
}

interface Action {
  readonly pauseMs: number;
  /** Statements that other clients run before this one. */
  readonly others: readonly string[];
  readonly sql: string;
}

const NO_PAUSE = { pauseMs: 0, others: [] };
const BUSY = "SQLITE_BUSY_SNAPSHOT";
/** These statements have a meaning only inside a transaction. */
const CONTROL = /^(SAVEPOINT|ROLLBACK|RELEASE)/;

function programOf(statements: readonly string[]): Program {
  const bare = { args: [], namedArgs: [], wantRows: true };
  return { steps: statements.map((sql) => ({ condition: null, statement: { sql, ...bare } })) };
}

const isInsert = (sql: string) => sql.startsWith("INSERT");

/** Plain SQLite, with the committed rows in a file. Each run opens a new connection. */
class Reference {
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  /** Runs the statements on one connection. Skips those after a transaction's end; rolls back an open transaction. */
  run(statements: readonly string[]): Told[] {
    const db = new DatabaseSync(this.#path, { enableForeignKeyConstraints: true });
    try {
      db.exec("PRAGMA synchronous = OFF");
      let isOver = false;
      return statements.map((sql) => {
        if (isOver) return "skipped";
        const told = tell(db, sql);
        isOver = !db.isTransaction;
        return told;
      });
    } finally {
      db.close();
    }
  }
}

function tell(db: DatabaseSync, sql: string): Told {
  try {
    const prepared: StatementSync = db.prepare(sql);
    prepared.setReadBigInts(true);
    prepared.setReturnArrays(true);
    const rows = prepared.all();
    const counts = db.prepare("SELECT changes(), last_insert_rowid()");
    counts.setReadBigInts(true);
    counts.setReturnArrays(true);
    const [changed, rowid] = present(counts.get() as unknown as bigint[] | undefined, "the counts");
    const changes = classifyStatement(sql).kind === "write" ? Number(changed) : 0;
    return { rows, changes, rowid: changes > 0 && isInsert(sql) ? rowid : null };
  } catch (error) {
    const { errcode } = error as { errcode?: number };
    return errcode === undefined ? String(error) : sqliteCodeName(errcode);
  }
}

/** One shard, and the plain SQLite database that it is compared with. */
class Trial {
  readonly #reference: Reference;
  readonly #scheduler: Scheduler;
  readonly #shard: Shard;
  readonly #host: InlineHost;
  #writeCount = 0;

  private constructor(
    reference: Reference,
    host: InlineHost,
    { scheduler, shard }: ReturnType<typeof loneShard>,
  ) {
    this.#reference = reference;
    this.#host = host;
    this.#scheduler = scheduler;
    this.#shard = shard;
  }

  static async start(directory: string): Promise<Trial> {
    mkdirSync(directory);
    const host = new InlineHost();
    const options = { shard: asGroupId("main"), guardPath: GUARD_PATH, reserveBytes: 0 };
    const database = new SqliteShardDatabase(host, { ...options, directory: join(directory, "s") });
    await database.open();
    await database.advance(asLogIndex(1));
    const log = immediateLog();
    const lone = loneShard(() => log, { database, entropy: (size) => randomBytes(size) });
    log.machine = lone.shard.loop;
    const trial = new Trial(new Reference(join(directory, "reference")), host, lone);
    for (const sql of SCHEMA) await trial.write(sql);
    return trial;
  }

  /** Runs a statement of another client. */
  async write(sql: string): Promise<void> {
    const id = asRequestId(`w${++this.#writeCount}`);
    const request = { id, role: "write" as const, program: programOf([sql]) };
    const { steps } = await this.#scheduler.settle(this.#shard.service.write(request));
    expect([sql, toldBy(steps[0], sql)]).toEqual([
      sql,
      present(this.#reference.run([sql])[0], "an answer"),
    ]);
  }

  /** Returns the statement that ended the transaction, or "conflict". */
  async run(actions: readonly Action[]): Promise<string> {
    const client = await this.#scheduler.settle(this.#shard.service.begin("write", "write"));
    const told: Told[] = [];
    const asked: string[] = [];
    for (const { pauseMs, others, sql } of [{ ...NO_PAUSE, sql: "BEGIN" }, ...actions]) {
      for (const other of others) if (!CONTROL.test(other)) await this.write(other);
      await this.#pass(pauseMs);
      const result = await this.#scheduler.settle(client.step(programOf([sql]), 1_000));
      const answer = toldBy(result.steps[0], sql);
      const isOver = result.autocommit;
      // After a conflict the reference must not run this statement, as it could be a COMMIT.
      const expected = this.#reference.run(answer === BUSY ? asked : [...asked, sql]);
      if (answer === BUSY) {
        expect(isOver).toBe(true);
        expect(expected).not.toEqual(told);
        return "conflict";
      }
      asked.push(sql);
      told.push(answer);
      expect([asked, told]).toEqual([asked, expected]);
      if (isOver) return sql;
    }
    await this.#scheduler.settle(client.close());
    return "closed";
  }

  async end(): Promise<void> {
    for (const table of ["t", "auto", "child", "log", "made", "sqlite_sequence"]) {
      await this.write(`SELECT * FROM ${table} ORDER BY 1, rowid`);
    }
    this.#shard.stop();
    await this.#host.close();
  }

  async #pass(durationMs: number): Promise<void> {
    const passed = new Promise<void>((resolve) => {
      this.#scheduler.schedule(durationMs, resolve);
    });
    await this.#scheduler.settle(passed, durationMs + 1);
  }
}

test("a transaction that is set aside and run again answers like one SQLite connection", async () => {
  const directory = mkdtempSync(join(tmpdir(), "transactions-"));
  let count = 0;
  const seen = { committed: 0, conflicts: 0 };
  try {
    await fc.assert(
      fc.asyncProperty(fc.array(transaction, { minLength: 1, maxLength: 3 }), async (all) => {
        const trial = await Trial.start(join(directory, String(++count)));
        for (const { actions, end } of all) {
          const ending = { pauseMs: actions[0]?.pauseMs ?? 0, others: [], sql: end };
          const ended = await trial.run([...actions, ending]);
          if (ended === "COMMIT") seen.committed++;
          if (ended === "conflict") seen.conflicts++;
        }
        await trial.end();
      }),
      { includeErrorInReport: true, numRuns: Number(process.env["MYCELIUM_TEST_RUNS"] ?? 40) },
    );
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
  expect(seen.committed).toBeGreaterThan(0);
  expect(seen.conflicts).toBeGreaterThan(0);
}, 120_000);
