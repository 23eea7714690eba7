import { expect, test } from "bun:test";
import { MyceliumError } from "../base/index.ts";
import { digestOfSettings } from "../domain/config/index.ts";
import { CONFIGURATIONS_TABLE, configure } from "./configuration.ts";
import type { ManagerNode } from "./index.ts";
import { MemoryDatabase } from "./testing/database.ts";

test("a node that is just restarting has not refused its settings, and gets them once", async () => {
  const database = new MemoryDatabase();
  const wanted = { READ_TIMEOUT: "20s" };
  await database.lease.batch([
    CONFIGURATIONS_TABLE,
    `INSERT INTO configurations VALUES (1, 0, '{"":${JSON.stringify(wanted)}}', 'new', '')`,
  ]);
  const ended = new AbortController();
  const self = { id: "a", name: "attic", class: "sclerotium", role: "validator" };
  let settings = {
    digest: digestOfSettings({}),
    isOnTrial: false,
    outweighed: ["READ_TIMEOUT"],
    refused: null,
  };
  let given = 0;
  const ask = async (name: string) => {
    if (name === "GET /v1/summaries") return { nodes: [{ node: self, settings }] };
    if (name.startsWith("GET")) return { node: self, peers: [], settings };
    // The manager before this one gave it the settings, so that it starts again with them.
    given++;
    settings = { ...settings, digest: digestOfSettings(wanted), isOnTrial: true };
    setTimeout(() => (settings = { ...settings, isOnTrial: false }), 1_000);
    throw new MyceliumError("CLOSED", "Cannot finish a request: the link closed");
  };
  const node = { ask, log: () => {}, sql: database.sql } as unknown as ManagerNode;
  const lease = { signal: ended.signal, batch: database.lease.batch };
  const working = configure(node, lease);
  let row: Record<string, unknown> = { state: "new" };
  while (row["state"] === "new") {
    await Bun.sleep(50);
    const { rows } = await database.sql.execute("SELECT state, reason FROM configurations");
    row = { ...rows[0] };
  }
  ended.abort();
  await working;
  expect(given).toBe(1);
  expect(row).toMatchObject({ state: "done", reason: "attic keeps its own READ_TIMEOUT" });
});

test("a manager that has lost its lease without knowing it gives no node settings", async () => {
  const database = new MemoryDatabase();
  await database.lease.batch([
    CONFIGURATIONS_TABLE,
    `INSERT INTO configurations VALUES (1, 0, '{"":{"READ_TIMEOUT":"20s"}}', 'new', '')`,
  ]);
  const asked: string[] = [];
  const ask = async (name: string) => {
    asked.push(name);
    if (!name.startsWith("GET")) throw new MyceliumError("FORBIDDEN", "Cannot do that");
    const settings = { digest: digestOfSettings({}), outweighed: [], refused: null };
    const summary = { node: { id: "a", name: "attic", role: "validator" }, settings };
    return name === "GET /v1/summaries" ? { nodes: [summary] } : { ...summary, peers: [] };
  };
  const node = { ask, log: () => {}, sql: database.sql } as unknown as ManagerNode;
  const batch = async () => (asked.length === 0 ? [] : Promise.reject(new Error("lost")));
  const working = configure(node, { signal: database.lease.signal, batch });
  expect(await working.catch(String)).toBe("Error: lost");
  expect(asked.filter((name) => !name.startsWith("GET"))).toEqual([]);
});
