/**
 * Sends three nodes statements that could stop a node, with a token for reading and one for writing. Only the client
 * itself may get an error, and others must be answered meanwhile.
 */

import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { Cluster } from "../../cluster/cluster.ts";
import type { ClusterNode } from "../../cluster/cluster-node.ts";
import { SqlClient, type SqlOutcome } from "../../cluster/sql-client.ts";
import { loopbackNetwork } from "../../cluster/test-network.ts";
import { until } from "../../until.ts";

setDefaultTimeout(180_000);

const EXECUTABLE = resolve(import.meta.dir, "../../../dist/mycelium");
const ANSWER_MS = 90_000;

const ENDLESS = "WITH RECURSIVE c(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM c)";
const LARGE = "(SELECT replace(hex(zeroblob(6000000)), '0', 'a') x)";
/** Compiling this statement takes 2^30 steps that cannot be interrupted. */
const NEVER_COMPILED = `WITH a0 AS (SELECT 1 x) ${Array.from(
  { length: 30 },
  (_, i) => `, a${i + 1} AS (SELECT p.x FROM a${i} p, a${i} q)`,
).join("")} SELECT x FROM a30`;

const HOSTILE: Readonly<Record<string, string>> = {
  "an endless loop": `${ENDLESS} SELECT count(*) FROM c`,
  "an endless sort": `${ENDLESS} SELECT x || hex(randomblob(500)) y FROM c ORDER BY y`,
  "a pattern over a large text": `SELECT x LIKE '%' || substr(x, 1, 49000) || 'b' FROM ${LARGE}`,
  "hundreds of large values": `SELECT ${Array(900).fill("x || 'b'").join(", ")} FROM ${LARGE}`,
  "a statement that is never compiled": NEVER_COMPILED,
  "a call that nothing interrupts": `${ENDLESS} SELECT geopoly_overlap(x, x) FROM (SELECT '[[0,0],' || group_concat('[' ||
    (x % 2 * 1000 + 1) || ',' || x || ']') || ',[0,99999],[0,0]]' x FROM (SELECT x FROM c LIMIT 90000))`,
};

let directory: string;
let cluster: Cluster;
let writer: SqlClient;
let reader: SqlClient;

beforeAll(async () => {
  if (!existsSync(EXECUTABLE)) throw new Error(`${EXECUTABLE} is missing: run \`build/run build\``);
  directory = mkdtempSync(join(tmpdir(), "mycelium-hostile-"));
  cluster = await Cluster.form({
    executable: EXECUTABLE,
    directory,
    network: await loopbackNetwork(3),
    settings: {
      MYCELIUM_MDNS: "off",
      MYCELIUM_READ_TIMEOUT: "6s",
      MYCELIUM_WRITE_TIMEOUT: "170ms",
    },
    onDeath: () => {},
  });
  const readToken = await first().command("token", "create", "--sql", "ro", "--ttl", "never");
  writer = new SqlClient(() => cluster.token);
  reader = new SqlClient(() => readToken);
  const table = "CREATE TABLE t (a INTEGER PRIMARY KEY, b)";
  expect(await write(table)).toMatchObject({ kind: "ok" });
  expect(await write("INSERT INTO t VALUES (1, 'x')")).toMatchObject({ kind: "ok" });
});
afterAll(async () => {
  writer.close();
  reader.close();
  await cluster.stop();
  cluster.network.close();
  rmSync(directory, { recursive: true });
});

function first(): ClusterNode {
  return cluster.nodes[0] as ClusterNode;
}

function write(sql: string): Promise<SqlOutcome> {
  return writer.run(first().target, [{ sql }], { timeoutMs: ANSWER_MS });
}

for (const [name, sql] of Object.entries(HOSTILE)) {
  test(`${name}, as a read: fails, while others can read and write`, async () => {
    let isOver = false;
    const hostile = Promise.all(
      [1, 2].map(() => reader.run(first().target, [{ sql }], { timeoutMs: ANSWER_MS })),
    ).finally(() => (isOver = true));
    let answered = 0;
    while (!isOver) {
      const read = await reader.run(first().target, [{ sql: "SELECT b FROM t WHERE a = 1" }]);
      expect(read).toMatchObject({ kind: "ok", results: [[["x"]]] });
      expect(await write("UPDATE t SET b = 'x' WHERE a = 1")).toMatchObject({ kind: "ok" });
      if (!isOver) answered++;
    }
    expect(answered).toBeGreaterThan(0);
    for (const outcome of await hostile) expect(outcome.kind).not.toBe("unknown");
  });

  test(`${name}, as a write: fails, and the shard accepts writes again`, async () => {
    const insert = sql.startsWith("WITH")
      ? `INSERT INTO t (b) ${sql}`
      : `INSERT INTO t (b) SELECT 1 FROM (${sql})`;
    const outcome = await write(insert);
    expect(["ok", "error"]).toContain(outcome.kind);
    await until("a write", async () => {
      const next = await write("UPDATE t SET b = 'x' WHERE a = 1");
      return next.kind === "ok" ? true : null;
    });
    await until("three healthy nodes", async () => {
      const all = await Promise.all(cluster.nodes.map((node) => node.status().catch(() => null)));
      return all.every((status) => status?.healthy === true) ? true : null;
    });
  });
}

test("SQL that is nested deeper than SQLite's stack is refused, and ends no node", async () => {
  const deep = "+1".repeat(900);
  const parts = Array.from({ length: 34 }, (_, i) => `v${i + 1} AS (SELECT a${deep} a FROM v${i})`);
  const before = cluster.nodes.map(({ pid }) => pid);
  for (const sql of [
    `WITH v0 AS (SELECT a FROM t), ${parts} INSERT INTO t (b) SELECT a FROM v34`,
    `INSERT INTO t (b) VALUES (1 ${"COLLATE''".repeat(110_000)})`,
    `UPDATE t SET b = ${"(".repeat(30)}a${`${deep}) COLLATE NOCASE`.repeat(30)}`,
    `INSERT INTO t (b) VALUES (${"(1,".repeat(100)}1${`${deep})`.repeat(100)})`,
  ]) {
    expect(await write(sql)).toMatchObject({ kind: "error", code: "SQLITE_TOOBIG" });
  }
  expect(cluster.nodes.map(({ pid }) => pid)).toEqual(before);
});

test.each([
  ["writes", []],
  ["transactions", [{ sql: "BEGIN" }]],
] as const)(
  "%s that exceed their deadline again and again rarely delay others",
  async (_, begin) => {
    let isOver = false;
    const hostile = [0, 1].map(async (node) => {
      const client = new SqlClient(() => cluster.token);
      const { target } = cluster.nodes[node] as ClusterNode;
      while (!isOver) {
        const sql = `INSERT INTO t (b) ${ENDLESS} SELECT count(*) FROM c`;
        const outcome = await client.run(target, [...begin, { sql }], { timeoutMs: ANSWER_MS });
        expect(outcome.kind).toBe("error");
      }
      client.close();
    });
    const honest = cluster.nodes.map(async ({ target }) => {
      const client = new SqlClient(() => cluster.token);
      const delays: number[] = [];
      const endMs = performance.now() + 30_000;
      while (performance.now() < endMs) {
        const startedMs = performance.now();
        const sql = "UPDATE t SET b = 'x' WHERE a = 1";
        const outcome = await client.run(target, [{ sql }], { timeoutMs: ANSWER_MS });
        expect(outcome.kind).toBe("ok");
        delays.push(performance.now() - startedMs);
        await Bun.sleep(50);
      }
      client.close();
      return delays;
    });
    const delays = (await Promise.all(honest)).flat().sort((a, b) => a - b);
    isOver = true;
    await Promise.all(hostile);
    const at = (share: number) => Math.round(delays[Math.floor(share * delays.length)] ?? 0);
    console.log(
      `${delays.length} writes: median ${at(0.5)} ms, 95 % ${at(0.95)}, 99 % ${at(0.99)}`,
    );
    const heldUp = delays.filter((ms) => ms > 1_000).length;
    expect(heldUp / delays.length).toBeLessThan(0.05);
  },
);
