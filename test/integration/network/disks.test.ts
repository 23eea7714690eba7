/** Full and damaged disks. Writes may be refused, but reads continue, and everything recovers by itself. */

import { afterAll, expect, test } from "bun:test";
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { SmallDisks, smallDisksProblem } from "../../chaos/small-disks.ts";
import type { ClusterNode } from "../../cluster/cluster-node.ts";
import { until } from "../../until.ts";
import { damagePages } from "./damage-pages.ts";
import { Lab } from "./lab.ts";

const ROW_COUNT = 400;

const lab = new Lab("disks");
const local = { headers: { "Mycelium-Consistency": "local" } };
let disks: SmallDisks | null = null;
afterAll(async () => {
  await lab.close(() => disks?.unmount());
});

test("a full disk: writes fail with SQLITE_FULL, reads continue, and all works again when there is space", async () => {
  const problem = smallDisksProblem();
  if (problem !== null) return console.log(`not tested: ${problem}`);
  mkdirSync(join(lab.directory, "disk"));
  disks = new SmallDisks(join(lab.directory, "disk"), 1);
  const node = await lab.network("home", {}, disks.state(0));
  const ask = lab.sql(await node.command("token", "create", "--sql", "rw"));
  await node.command("sql", "CREATE TABLE notes (body)");
  await node.command("sql", "INSERT INTO notes VALUES ('before')");
  disks.fill(0, 132 << 20);
  const large = await until("a refusal", async () => {
    const told = await ask(node, "INSERT INTO notes VALUES (randomblob(12000000))");
    return told.kind === "error" ? told : null;
  });
  expect(large.message).toMatch(/\d MiB are free and 100 MiB are kept in reserve/);
  expect((await node.status()).problems.map(({ what }) => what).join()).toContain("large writes");
  // First to below the reserve: if the last byte is used at once, a write may already be committed.
  for (const freeBytes of [60 << 20, 0]) {
    disks.fill(0, freeBytes);
    const refused = await until("a refusal", async () => {
      const told = await ask(node, "INSERT INTO notes VALUES ('full')");
      return told.kind === "error" ? told : null;
    });
    expect(refused.code).toBe("SQLITE_FULL");
    expect(refused.message).toMatch(/free|room|space/);
    for (const options of [{}, local]) {
      const read = await ask(node, "SELECT count(*) FROM notes WHERE body = 'before'", options);
      expect(read).toMatchObject({ kind: "ok", results: [[["1"]]] });
    }
    const { healthy, problems } = await node.status();
    expect(healthy).toBe(false);
    expect(problems.map(({ what }) => what).join()).toContain("disk");
    const ready = await fetch(`http://127.0.0.1:${node.target.port}/readyz`);
    expect([ready.status, await ready.text()]).toEqual([503, expect.stringContaining("disk")]);
    const metrics = await (await fetch(`http://127.0.0.1:${node.target.port}/metrics`)).text();
    expect(metrics).toMatch(/^mycelium_problems{severity="fault"} [1-9]/m);
    const shell = await node.run(["sql", "INSERT INTO notes VALUES ('full')"]);
    expect(shell).toMatchObject({ status: 1, out: "" });
    expect(shell.error).toContain("SQLITE_FULL");
  }
  const invite = await node.run(["token", "create"]);
  expect(invite).toMatchObject({ status: 1, out: "" });
  expect(invite.error).toContain("is full; nothing was changed");
  disks.empty(0);
  await until("a write", async () => {
    const told = await ask(node, "INSERT INTO notes VALUES ('after')");
    return told.kind === "ok" || null;
  });
  await node.untilHealthy();
  await node.kill("SIGTERM");
  expect(lab.deaths).toEqual([]);
});

test("a node with a full disk answers with what the others have", async () => {
  if (disks === null) return console.log("not tested: mounting a tmpfs needs root");
  disks.empty(0);
  rmSync(disks.state(0), { recursive: true });
  const { nodes, token } = await lab.cluster(3, {}, [disks.state(0)]);
  const [other, , full] = nodes as [ClusterNode, ClusterNode, ClusterNode];
  const ask = lab.sql(token);
  await ask(other, "CREATE TABLE notes (body)");
  await until("the table", async () => (await ask(full, "SELECT * FROM notes")).kind === "ok");
  disks.fill(0, 0);
  for (let count = 1; count <= 20; count++) {
    const written = await ask(other, "INSERT INTO notes VALUES (randomblob(100000))");
    expect(written.kind).toBe("ok");
    const counted = () => ask(full, "SELECT count(*) FROM notes");
    let read = await counted();
    // The first read may already wait for the node's own copy when it finds its disk full.
    if (count === 1 && read.kind === "error") read = await counted();
    expect(read).toMatchObject({ kind: "ok", results: [[[String(count)]]] });
  }
  // People may look at any node.
  expect(await other.command("status")).toMatch(/on vm-3: the disk is nearly full/);
  disks.empty(0);
  await Promise.all(nodes.map((node) => node.kill()));
}, 60_000);

test("a full disk that has only the databases is a problem of the node, too", async () => {
  if (disks === null) return console.log("not tested: mounting a tmpfs needs root");
  const database = join(disks.directories[0] ?? "", "elsewhere.db");
  const node = await lab.network("apart", { MYCELIUM_DATABASE_PATH: database });
  disks.fill(0, 60 << 20);
  const { problems } = await node.status();
  expect(problems.map(({ what, why }) => `${what}: ${why}`).join()).toContain(
    `refuses writes: 60 MiB are free for ${database}`,
  );
  const ready = await fetch(`http://127.0.0.1:${node.target.port}/readyz`);
  expect([ready.status, await ready.text()]).toEqual([503, expect.stringContaining("disk")]);
  disks.empty(0);
  await node.untilHealthy();
  await node.kill("SIGTERM");
});

test("damaged pages of a stopped node are repaired from its peers, and never served", async () => {
  const cluster = await lab.cluster(3);
  const ask = lab.sql(cluster.token);
  const [first, damaged] = cluster.nodes as [(typeof cluster.nodes)[0], (typeof cluster.nodes)[0]];
  await first.command("sql", "CREATE TABLE pages (id INTEGER PRIMARY KEY, body TEXT)");
  await first.command(
    "sql",
    `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${ROW_COUNT})
     INSERT INTO pages SELECT i, printf('%d %s', i, hex(zeroblob(500))) FROM n`,
  );
  const all = "SELECT count(*), sum(length(body)), sum(id) FROM pages";
  const whole = await ask(first, all);
  await until("the rows on the node", async () => {
    const told = await ask(damaged, all, local);
    return JSON.stringify(told) === JSON.stringify(whole) || null;
  });
  // After SIGTERM, all rows are in the database's main file.
  await damaged.kill("SIGTERM");
  const pageCount = damagePages(join(damaged.state, "mycelium.db"));
  expect(pageCount).toBeGreaterThan(10);
  damaged.start();
  await until("the whole state again", async () => {
    const told = await ask(damaged, all, local);
    if (told.kind === "ok" && told.results[0]?.[0]?.[0] === String(ROW_COUNT)) {
      expect(told.results).toEqual(whole.kind === "ok" ? whole.results : []);
      return true;
    }
    return null;
  });
  await until("health", async () => (await damaged.status()).healthy || null);
  const written = await ask(damaged, "INSERT INTO pages VALUES (1000, 'after') RETURNING id");
  expect(written).toMatchObject({ kind: "ok", results: [[["1000"]]] });
  expect(lab.deaths).toEqual([]);
});
