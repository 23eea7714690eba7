/** Shards of a running network are made, written, moved and dropped with the executable's commands. */

import { Database } from "bun:sqlite";
import { afterAll, expect, test } from "bun:test";
import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import type { Answer } from "../../../src/domain/api/index.ts";
import type { ClusterNode } from "../../cluster/cluster-node.ts";
import type { SqlOutcome } from "../../cluster/sql-client.ts";
import { until } from "../../until.ts";
import { EventReader } from "./event-reader.ts";
import { Lab } from "./lab.ts";
import { EXECUTABLE, mycelium } from "./program.ts";

type Shard = Answer<"POST /v1/shards">;

const lab = new Lab("shards");
const cluster = await lab.cluster(4);
const nodes = cluster.nodes as readonly [ClusterNode, ClusterNode, ClusterNode, ClusterNode];
const client = lab.sql(cluster.token);
afterAll(() => lab.close());

async function shard(name: string, by = nodes[0]): Promise<Shard | undefined> {
  const all = JSON.parse(await by.command("shard", "list", "--json")) as readonly Shard[];
  return all.find((one) => one.name === name);
}

/** Asks again if the connection was broken because the node had been killed. */
async function ask(node: ClusterNode, sql: string): Promise<SqlOutcome> {
  return until("an answer", async () => {
    const told = await client(node, sql);
    return told.kind === "unknown" ? null : told;
  });
}

/** Counts the rows through each node, whether it holds the shard or not. */
async function eachCounts(count: number): Promise<void> {
  for (const node of cluster.upNodes) {
    const told = await ask(node, "SELECT count(*) FROM events");
    expect(told).toMatchObject({ kind: "ok", results: [[[String(count)]]] });
  }
}

async function rowCount(): Promise<number> {
  const told = await ask(nodes[0], "SELECT count(*) FROM events");
  return told.kind === "ok" ? Number(told.results[0]?.[0]?.[0]) : Number.NaN;
}

async function holdsOpen(node: ClusterNode): Promise<boolean> {
  return (await node.status()).store.shards.some(({ name }) => name === "events");
}

test("the table of a new shard can be used through every node", async () => {
  const names = nodes.slice(0, 3).map(({ id }) => id.slice(-8));
  await nodes[3].command(
    "shard",
    "create",
    "events",
    "--tables",
    "events",
    "--nodes",
    names.join(),
  );
  for (const [i, sql] of [
    "CREATE TABLE events (id INTEGER PRIMARY KEY AUTOINCREMENT, t TEXT)",
    "INSERT INTO events (t) VALUES ('a'), ('b')",
    "CREATE TABLE notes (id INTEGER PRIMARY KEY AUTOINCREMENT, events TEXT)",
    "INSERT INTO notes (events) SELECT 'events'",
  ].entries()) {
    expect(await ask(nodes[3 - i] as ClusterNode, sql)).toMatchObject({ kind: "ok" });
  }
  await eachCounts(2);
  expect(await ask(nodes[3], "SELECT * FROM events JOIN notes")).toMatchObject({
    kind: "error",
    code: "BAD_ARGUMENT",
  });
});

test("the shell lists and dumps the tables of all shards, or of the given one", async () => {
  const shell = (...words: string[]) => nodes[3].command("sql", ...words);
  await shell("CREATE INDEX by_t ON events (t)");
  expect((await shell(".tables")).split(/\s+/)).toEqual(["events", "notes"]);
  expect(await shell(".tables", "--shard", "main")).toBe("notes");
  expect(await shell(".indexes")).toBe("by_t");
  expect(await shell(".schema events")).toMatch(/^CREATE TABLE events .*\nCREATE INDEX by_t .*;$/);
  expect(await shell("SELECT name FROM pragma_table_info('events')", "--json")).toContain('"t"');
  const copy = new Database(":memory:");
  copy.run(await shell(".dump"));
  const all =
    "SELECT (SELECT count(*) FROM events) AS events, (SELECT count(*) FROM notes) AS notes";
  expect(copy.query(all).get()).toEqual({ events: 2, notes: 1 });
  const sequences = copy.query("SELECT name, seq FROM sqlite_sequence ORDER BY name").values();
  expect(sequences).toEqual([
    ["events", 2],
    ["notes", 1],
  ]);
  copy.close();
  expect(await shell(".dump", "--shard", "events")).not.toContain("notes");
  await expect(shell("BEGIN;\n.dump")).rejects.toThrow("cannot dump all shards");
});

test("a node without the shard can keep a transaction open, but only within one shard", async () => {
  let baton: string | null = null;
  const step = async (sql: string) => {
    const told = await client(nodes[3], sql, { baton });
    if (told.kind === "ok") baton = told.baton;
    return told;
  };
  for (const end of ["ROLLBACK", "COMMIT"]) {
    expect(await step("BEGIN")).toMatchObject({ kind: "ok" });
    expect(await step("INSERT INTO events (t) VALUES ('x')")).toMatchObject({ kind: "ok" });
    expect(await step("SELECT count(*) FROM events")).toMatchObject({ results: [[["3"]]] });
    expect(await step(end)).toMatchObject({ kind: "ok" });
    await eachCounts(end === "COMMIT" ? 3 : 2);
  }
  baton = null;
  expect(await step("BEGIN")).toMatchObject({ kind: "ok" });
  expect(await step("SELECT count(*) FROM events")).toMatchObject({ kind: "ok" });
  expect(await step("DELETE FROM notes")).toMatchObject({ kind: "error", code: "BAD_ARGUMENT" });
  expect(await ask(nodes[0], "DELETE FROM events WHERE t = 'x'")).toMatchObject({ kind: "ok" });
});

test("every node reports a shard's changes, whether it holds the shard or not", async () => {
  const open = (node: ClusterNode) => EventReader.open(node, cluster.token, "table=events");
  const readers = await Promise.all(nodes.map(open));
  expect(await ask(nodes[1], "INSERT INTO events (t) VALUES ('told')")).toMatchObject({
    kind: "ok",
  });
  expect(await ask(nodes[3], "DELETE FROM events WHERE t = 'told'")).toMatchObject({ kind: "ok" });
  for (const reader of readers) {
    await until("both changes", () => reader.events.length === 2 || null);
    expect(reader.events.map(({ change }) => change)).toEqual(["insert", "delete"]);
    reader.close();
  }
});

test("every node can back up all shards, and a node that holds a shard can restore it", async () => {
  const copies = join(lab.directory, "copies");
  mkdirSync(copies);
  await nodes[3].command("backup", copies, "--shard", "all");
  const [events = "", main = ""] = readdirSync(copies).sort();
  expect([events, main].map((name) => name.split("-")[1])).toEqual(["events", "main"]);
  const [folder, file] = [join(lab.directory, "more"), join(lab.directory, "one.sqlite")];
  mkdirSync(folder);
  await nodes[3].command("backup", folder);
  expect(readdirSync(folder)).toHaveLength(2);
  const { stderr } = Bun.spawnSync([EXECUTABLE, "backup", file, "--state", nodes[3].state]);
  expect(stderr.toString()).toContain("Without the tables of events");
  const copy = new Database(join(copies, events), { readonly: true });
  expect(copy.query("SELECT count(*) AS count FROM events").get()).toEqual({ count: 2 });
  copy.close();
  expect(await ask(nodes[3], "DELETE FROM events")).toMatchObject({ kind: "ok" });
  const restore = ["restore", copies, "--shard", "events", "--yes"];
  await expect(nodes[3].command(...restore)).rejects.toThrow("does not hold it");
  await nodes[1].command(...restore);
  await eachCounts(2);
});

test("a replica moves while its shard is used", async () => {
  const [, from, , to] = nodes;
  await nodes[0].command("shard", "move", "events", "--from", from.id, "--to", to.id);
  let count = await rowCount();
  /** Number of writes without an answer. They may have been applied. */
  let unknownCount = 0;
  await until("the move", async () => {
    // `ask()` would repeat the write.
    const written = await client(nodes[0], "INSERT INTO events (t) VALUES ('c')");
    if (written.kind === "unknown") unknownCount++;
    expect(written).toMatchObject({ kind: "ok" });
    count++;
    return (await shard("events"))?.isSettled === true && !(await holdsOpen(from));
  });
  expect(await holdsOpen(to)).toBe(true);
  const again = nodes[0].command("shard", "move", "events", "--from", nodes[0].id, "--to", to.id);
  await expect(again).rejects.toThrow(/ (?!12D3)\S+ holds shard events already/);
  const found = await rowCount();
  expect(found).toBeGreaterThanOrEqual(count);
  expect(found).toBeLessThanOrEqual(count + unknownCount);
  await eachCounts(found);
});

test("a shard survives the death of its leader, and of all nodes at once", async () => {
  let count = await rowCount();
  const leader = (await shard("events"))?.leader;
  const killed = nodes.find(({ id }) => id === leader) as ClusterNode;
  await killed.kill();
  await until("a write without it", async () => {
    const [node] = cluster.upNodes as [ClusterNode];
    return (await client(node, "INSERT INTO events (t) VALUES ('d')")).kind === "ok";
  });
  killed.start();
  await until("its first answer", () => killed.status());
  // A write without an answer may have added a row.
  count = await rowCount();
  await eachCounts(count);
  await Promise.all(nodes.map((node) => node.kill()));
  for (const node of nodes) node.start();
  await until("an answer of all", async () => {
    const told = await Promise.all(nodes.map((node) => ask(node, "SELECT 1 FROM events")));
    return told.every(({ kind }) => kind === "ok");
  });
  await eachCounts(count);
});

test("a shard with rows is only dropped after a confirmation, and can be made again", async () => {
  await expect(nodes[0].command("shard", "drop", "events")).rejects.toThrow("events has rows");
  const listen = (node: ClusterNode) => EventReader.open(node, cluster.token, "table=events");
  const listeners = await Promise.all(nodes.map(listen));
  await nodes[0].command("shard", "drop", "events", "--yes");
  // No node may fail because its clients listen to a shard that no longer exists.
  await until("the streams' end", () => listeners.every(({ isEnded }) => isEnded) || null);
  expect(await shard("events")).toBeUndefined();
  expect(await ask(nodes[1], "SELECT 1 FROM events")).toMatchObject({ kind: "error" });
  const alone = ["--nodes", nodes[0].id, "--copies", "1"];
  await nodes[0].command("shard", "create", "events", "--tables", "events", ...alone);
  expect(await ask(nodes[1], "CREATE TABLE events (id)")).toMatchObject({ kind: "ok" });
  await eachCounts(0);
});

test("a node can be removed although a shard then has no quorum, and the lost shards are listed", async () => {
  const [asked, other, , gone] = nodes;
  const make = (name: string, ...on: string[]) => {
    const where = ["--nodes", on.join(), "--copies", String(on.length)];
    return asked.command("shard", "create", name, "--tables", name, ...where);
  };
  await make("lone", gone.id);
  await make("pair", gone.id, other.id);
  expect(await ask(asked, "CREATE TABLE lone (id)")).toMatchObject({ kind: "ok" });
  expect(await ask(asked, "CREATE TABLE pair (id)")).toMatchObject({ kind: "ok" });
  // A copy without a quorum lacks the last write, because only the next one shows that it was committed.
  for (const id of [7, 8]) {
    expect(await ask(asked, `INSERT INTO pair VALUES (${id})`)).toMatchObject({ kind: "ok" });
  }
  await gone.kill();
  const removal = JSON.parse(await asked.command("node", "remove", gone.id, "--json"));
  expect(removal).toMatchObject({ isRemoved: true, isVoting: false });
  expect(removal.lost.sort()).toEqual(["lone", "pair"]);
  const file = join(lab.directory, "pair.sqlite");
  await asked.command("backup", file, "--shard", "pair");
  const copy = new Database(file, { readonly: true });
  expect(copy.query("SELECT id FROM pair").all()).toContainEqual({ id: 7 });
  copy.close();
  // `lone` comes first and cannot be reached, which must not cost `pair` its backup.
  const all = await mycelium(["backup", lab.directory, "--state", asked.state]);
  expect(all).toMatchObject({ status: 1, out: expect.stringContaining("of pair, checked") });
  expect(all.error).toMatch(/backed up except lone\..*`mycelium shard drop lone --yes/);
  for (const name of removal.lost) await asked.command("shard", "drop", name, "--yes");
});

test("a single node can have shards, too, and keeps them after a restart", async () => {
  const lone = await lab.network("lone");
  const sql = async (text: string) => (await lone.command("sql", text, "--json")).trim();
  await lone.command("shard", "create", "logs", "--tables", "logs");
  await sql("CREATE TABLE logs (t); INSERT INTO logs VALUES (7)");
  await lone.kill("SIGTERM");
  lone.start();
  await lone.untilHealthy();
  expect(await sql("SELECT t FROM logs")).toContain("7");
  await lone.kill("SIGTERM");
});
