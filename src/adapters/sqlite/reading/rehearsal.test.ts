import { afterAll, expect, test } from "bun:test";
import { opening, sql } from "../testing/engine-fixture.ts";
import { CLOCK, context, fresh, read, write } from "../testing/shard-database.ts";
import { WorkerHost } from "../worker-host.ts";

const host = new WorkerHost(CLOCK);
const { db } = await fresh(host);
afterAll(async () => {
  await db.close();
  await host.close();
});

const SERIES = "WITH RECURSIVE c(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM c";

async function rehearse(text: string, deadlineMs = 2_000): Promise<string | null> {
  const { program } = sql(text);
  const stopped = await db.rehearse({ ...opening(context()), program, deadlineMs }, "");
  return stopped?.message ?? null;
}

test("writes are rehearsed on one committed state and without effect, while others write and save the database", async () => {
  await write(db, 1, sql("CREATE TABLE t (a INTEGER PRIMARY KEY, v INTEGER)"), true);
  await write(db, 2, sql(`INSERT INTO t ${SERIES} WHERE x < 20000) SELECT x, 0 FROM c`));
  let index = 2;
  let isOver = false;
  const others = (async () => {
    while (!isOver) {
      // Two distant pages change together, so that a mixture of two states has another sum.
      const row = 1 + (index % 9_000);
      const change = `UPDATE t SET v = v + iif(a = ${row}, 1, -1) WHERE a IN (${row}, ${20_000 - row})`;
      await write(db, ++index, sql(change));
      if (index % 50 === 0) await db.checkpoint();
    }
  })();
  // Has no end if the sum is not 0.
  const check = `${SERIES} WHERE (SELECT sum(v) + count(*) FROM t) <> 20000) SELECT x FROM c`;
  for (let i = 0; i < 10; i++) {
    expect(await rehearse(`INSERT INTO t (v) ${check}`)).toBeNull();
    expect(await rehearse("DELETE FROM t")).toBeNull();
  }
  isOver = true;
  await others;
  expect(index).toBeGreaterThan(100);
  expect(await read(db, "SELECT count(*), sum(v) FROM t")).toEqual([[20_000n, 0n]]);
  while (!(await db.verify()));
});

test("a write that needs too much is noticed in its rehearsal, with the reason", async () => {
  const startedMs = performance.now();
  const endless = `INSERT INTO t (v) ${SERIES}) SELECT x FROM c WHERE x < 0`;
  expect(await rehearse(endless, 300)).toContain("longer than its deadline");
  expect(performance.now() - startedMs).toBeLessThan(10_000);
});
