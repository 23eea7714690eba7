import { expect, test } from "bun:test";
import { DatabaseSync } from "node:sqlite";
import { pathToFileURL } from "node:url";
import { asGroupId } from "../../../base/index.ts";
import { partsOf } from "../../../domain/replication/testing/parts-of.ts";
import { SqliteShardDatabase } from "../sqlite-shard-database.ts";
import {
  brief,
  freshDirectory,
  freshPath,
  GUARD_PATH,
  leaderWith,
  opening,
  request,
  rowsOf,
  sql,
  step,
} from "../testing/engine-fixture.ts";
import { CLOCK, codeOf, context, filled, read } from "../testing/shard-database.ts";
import { WorkerHost } from "../worker-host.ts";

/** A polygon whose edges all cross the same line: to compare it takes ten seconds and more, which nothing interrupts. */
const POINTS = Array.from({ length: 60_000 }, (_, i) => `[${(i % 2) * 1_000 + 1},${i / 10}]`);
const POLYGON = `[[0,0],${POINTS.join(",")},[0,60000],[0,0]]`;
/** The agent's own: a client's statements may not call what hangs. */
const HANGING = request(
  [step("INSERT INTO t (b) SELECT geopoly_overlap(?1, ?1)", [POLYGON])],
  "system",
);

const SERIES = "WITH RECURSIVE c(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM c";

test("a write that heeds no deadline is given up, the process is told to end, and reads go on", async () => {
  const told: string[] = [];
  const host = new WorkerHost(CLOCK, (error) => told.push(error.code));
  const { db } = await filled(10, host);
  const hanging = db.runBatch(context(), partsOf(HANGING), {
    alone: false,
    deadlineMs: 200,
  });
  expect(await codeOf(hanging)).toBe("WRITER_STUCK");
  expect(told).toEqual(["WRITER_STUCK"]);
  expect(await read(db, "SELECT count(*) FROM t")).toEqual([[10n]]);
  await host.close();
}, 90_000);

test("requests during which the engine itself fails are refused for good, so that they end no other node", async () => {
  const told: string[] = [];
  const host = new WorkerHost(CLOCK, (error) => told.push(error.code));
  const { db } = await filled(10, host);
  // Two requests that are each to run alone stand for any bug.
  const parts = partsOf(sql("DELETE FROM t"), sql("SELECT 1"));
  const failing = db.runBatch(context(), parts, { alone: true, deadlineMs: 200 });
  expect(await codeOf(failing)).toBe("WRITER_STUCK");
  expect(told).toEqual(["WRITER_STUCK"]);
  expect(await read(db, "SELECT count(*) FROM t")).toEqual([[10n]]);
  await host.close();
});

test("a long write ends early when it is told to, with what comes behind it in the same request", async () => {
  const told: string[] = [];
  const host = new WorkerHost(CLOCK, (error) => told.push(error.code));
  const { db } = await filled(10, host);
  const endless = step(`INSERT INTO t (b) SELECT count(*) FROM (${SERIES}) SELECT x FROM c)`);
  const options = { alone: true, deadlineMs: 600_000 };
  const writing = db.runBatch(context(), partsOf(request([endless, endless, endless])), options);
  await Bun.sleep(1_500);
  db.stopLong();
  const { outcomes } = await writing;
  expect(brief(outcomes[0]?.result.steps ?? [])).toEqual(["SQLITE_INTERRUPT", null, null]);
  expect(told).toEqual([]);
  await host.close();
}, 30_000);

test("a shard's long write notices that clients of other shards wait, but not the network's managers", async () => {
  const host = new WorkerHost(CLOCK);
  const { db } = await filled(10, host);
  const others = await Promise.all(
    ["service_mycelium.2", "events.3"].map(async (name) => {
      const options = {
        shard: asGroupId(name),
        directory: freshDirectory(),
        guardPath: GUARD_PATH,
      };
      const other = new SqliteShardDatabase(host, options);
      await other.open();
      return other;
    }),
  );
  const endless = sql(`INSERT INTO t (b) SELECT count(*) FROM (${SERIES}) SELECT x FROM c)`);
  const writing = db.runBatch(context(), partsOf(endless), { alone: true, deadlineMs: 600_000 });
  const seen = [db.isWantedElsewhere()];
  const waiting = others.map((other) => {
    const ran = other.runBatch(context(), partsOf(sql("SELECT 1")), {
      alone: false,
      deadlineMs: 50,
    });
    seen.push(db.isWantedElsewhere());
    return ran;
  });
  expect(seen).toEqual([false, false, true]);
  await Bun.sleep(1_500);
  db.stopLong();
  await Promise.all([writing, ...waiting]);
  expect(db.isWantedElsewhere()).toBe(false);
  await host.close();
}, 30_000);

test("a shard whose write waits for the thread does not stop that of another shard", async () => {
  const host = new WorkerHost(CLOCK);
  const { db } = await filled(10, host);
  const options = { shard: asGroupId("b.2"), directory: freshDirectory(), guardPath: GUARD_PATH };
  const other = new SqliteShardDatabase(host, options);
  await other.open();
  const long = sql(
    `INSERT INTO t (b) SELECT count(*) FROM (${SERIES} WHERE x < 500000) SELECT x FROM c)`,
  );
  const writing = db.runBatch(context(), partsOf(long), { alone: true, deadlineMs: 600_000 });
  const stopping = setInterval(() => other.stopLong(), 1);
  const { outcomes } = await writing.finally(() => clearInterval(stopping));
  expect(outcomes[0]?.kind).toBe("applied");
  await host.close();
}, 30_000);

test("expressions that SQLite would put into each other until its stack is used up are refused", async () => {
  const host = new WorkerHost(CLOCK);
  const { db } = await filled(1, host);
  const run = async (text: string) => {
    const options = { alone: true, deadlineMs: 60_000 };
    const { outcomes } = await db.runBatch(context(), partsOf(sql(text)), options);
    await db.rollback();
    return brief(outcomes[0]?.result.steps ?? []);
  };
  const chain = (link: (i: number) => string) => Array.from({ length: 34 }, (_, i) => link(i));
  const deep = "+1".repeat(900);
  const parts = chain((i) => `v${i + 1} AS (SELECT a${deep} a FROM v${i})`);
  const columns = chain((i) => `c${i + 1} AS (c${i}${deep})`);
  for (const text of [
    `WITH v0 AS (SELECT a FROM t), ${parts} INSERT INTO t (b) SELECT a FROM v34`,
    `CREATE TABLE g (c0, ${columns})`,
  ]) {
    expect(await run(text)).toEqual(["SQLITE_TOOBIG"]);
  }
  // The deepest that SQLite allows by its own limits.
  for (const select of [`a${"+1".repeat(995)} FROM t`, `1${" UNION SELECT 1".repeat(499)}`]) {
    expect(await run(`INSERT INTO t (b) SELECT ${select}`)).toEqual([1]);
  }
  await host.close();
}, 60_000);

test("a write that hangs is given up soon after it was told to end", async () => {
  const host = new WorkerHost(CLOCK);
  const { db } = await filled(10, host);
  const options = { alone: true, deadlineMs: 600_000 };
  const hanging = db.runBatch(context(), partsOf(HANGING), options);
  await Bun.sleep(500);
  db.stopLong();
  expect(await codeOf(hanging)).toBe("WRITER_STUCK");
  await host.close();
}, 30_000);

test("so is the first statement of an interactive transaction that hangs", async () => {
  const host = new WorkerHost(CLOCK);
  const { db } = await filled(1, host);
  const deadlines = { repetitionMs: 100, deadlineMs: 100 };
  const hanging = db.beginInteractive({ ...opening(context()), ...HANGING, ...deadlines });
  expect(await codeOf(hanging)).toBe("WRITER_STUCK");
  await host.close();
}, 90_000);

test("a write that waits for a long restore to end is no write that hangs", async () => {
  const told: string[] = [];
  const host = new WorkerHost(CLOCK, (error) => told.push(error.code));
  const { db } = await filled(10, host);
  const path = freshPath();
  const source = new DatabaseSync(`${pathToFileURL(path).href}?vfs=unix`);
  // As slow to take over as to make.
  source.exec(`CREATE TABLE slow (a, b AS (length(replace(hex(zeroblob(a)), '0', 'ab'))) STORED)`);
  const madeMs = performance.now();
  while (performance.now() - madeMs < 4_000) source.exec("INSERT INTO slow (a) VALUES (100000)");
  source.close();
  const restored = db.restore(context(), path);
  const undone = db.rollback();
  const options = { alone: false, deadlineMs: 1 };
  const written = db.runBatch(context(), partsOf(sql("SELECT 1")), options);
  await Promise.all([restored, undone, written]);
  expect(told).toEqual([]);
  await host.close();
}, 60_000);

test("requests behind a slow one are left for the next batch, so that this one is soon over", () => {
  const leader = leaderWith("CREATE TABLE t (a)");
  const slow = `INSERT INTO t SELECT count(*) FROM (${SERIES} LIMIT 3000000) SELECT x FROM c)`;
  const requests = [sql("INSERT INTO t VALUES ('first')"), sql(slow), sql(slow)];
  const options = { alone: false, deadlineMs: 30_000 };
  const { outcomes } = leader.engine.runBatch(leader.context(), requests, options);
  leader.engine.rollback();
  expect(outcomes.map(({ kind }) => kind)).toEqual(["applied", "applied", "later"]);
  const ended = leader.lead(requests, 30_000).outcomes.map(({ kind }) => kind);
  expect(ended).toEqual(["applied", "applied", "applied"]);
  expect(rowsOf(leader, "SELECT count(*) FROM t")).toEqual([[3n]]);
});

test("requests behind many endless ones run in the same batch, because these get less and less time", () => {
  const leader = leaderWith("CREATE TABLE t (a)");
  const endless = sql(`INSERT INTO t SELECT count(*) FROM (${SERIES}) SELECT x FROM c)`);
  const all = Array.from({ length: 12 }, () => endless);
  const requests = [sql("INSERT INTO t VALUES ('first')"), ...all, sql("INSERT INTO t VALUES (2)")];
  const options = { alone: false, deadlineMs: 60 };
  const { outcomes } = leader.engine.runBatch(leader.context(), requests, options);
  leader.engine.rollback();
  const kinds = outcomes.map(({ kind }) => kind);
  expect([kinds.at(0), kinds.at(-1)]).toEqual(["applied", "applied"]);
  expect(new Set(kinds.slice(1, -1))).toEqual(new Set(["unchanged"]));
  expect(brief(outcomes[1]?.result.steps ?? [])).toEqual(["SQLITE_INTERRUPT"]);
});
