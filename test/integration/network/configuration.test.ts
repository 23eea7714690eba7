/** What managers do for people: settings for other nodes, one after the other, and the audit log. */

import { afterAll, expect, test } from "bun:test";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../until.ts";
import { Lab } from "./lab.ts";
import { EXECUTABLE, mycelium, QUIET } from "./program.ts";

const lab = new Lab("configuration");
const { nodes } = await lab.cluster(3);
afterAll(() => lab.close());
const [first, second, third] = nodes as [(typeof nodes)[0], (typeof nodes)[0], (typeof nodes)[0]];
const sql = lab.sql(await first.command("token", "create", "--sql", "rw"));
await until("managers", () => first.command("config", "history"));

/** The value that a node uses, and where it comes from. */
const settingOf = async (node: typeof first, name: string) => {
  const settings = JSON.parse(await node.command("config", "--live", "--json"));
  const { source, value } = settings.find((one: { readonly name: string }) => one.name === name);
  return `${value} from ${source}`;
};

test("all nodes get a setting one after the other, while clients write", async () => {
  await sql(first, "CREATE TABLE notes (id INTEGER PRIMARY KEY)");
  const answers: string[] = [];
  let isOver = false;
  const writing = (async () => {
    while (!isOver) {
      // As clients do: another node if one starts again.
      for (const node of [second, third, first]) {
        const { kind } = await sql(node, "INSERT INTO notes DEFAULT VALUES");
        answers.push(kind);
        if (kind === "ok") break;
      }
      await Bun.sleep(50);
    }
  })();
  await second.command("config", "set", "WRITE_TIMEOUT=5s");
  isOver = true;
  await writing;
  for (const node of nodes) expect(await settingOf(node, "WRITE_TIMEOUT")).toBe("5 s from network");
  expect(answers.filter((one) => one === "ok").length).toBeGreaterThan(answers.length / 2);
}, 120_000);

test("one node can have its own, and `rollback` returns to what was before", async () => {
  const { name } = (await third.status()).node;
  await first.command("config", "set", "--node", name, "LOG_LEVEL=debug");
  expect(await settingOf(third, "LOG_LEVEL")).toBe("debug from network");
  expect(await settingOf(second, "LOG_LEVEL")).not.toContain("network");
  await first.command("config", "rollback");
  expect(await settingOf(third, "LOG_LEVEL")).not.toContain("network");
  expect(await settingOf(third, "WRITE_TIMEOUT")).toBe("5 s from network");
}, 120_000);

test("two people can change settings at the same time", async () => {
  await Promise.all([
    first.command("config", "set", "READ_TIMEOUT=20s"),
    second.command("config", "set", "TRANSACTION_TIMEOUT=4m"),
  ]);
  expect(await settingOf(third, "READ_TIMEOUT")).toBe("20 s from network");
  expect(await settingOf(third, "TRANSACTION_TIMEOUT")).toBe("4 m from network");
}, 120_000);

test("a setting with which a node would refuse all writes is refused by the first node that gets it", async () => {
  const refused = first.command("config", "set", "DISK_RESERVE=1000GiB");
  expect(await refused.then(String, String)).toContain("would refuse all writes");
  for (const node of nodes) expect(await settingOf(node, "DISK_RESERVE")).not.toContain("network");
  expect(await first.command("config", "history")).toContain("refused");
}, 120_000);

test("what belongs to one machine, or is no value, is refused at once", async () => {
  for (const [change, why] of [
    ["PORT=1", "cannot be set for others"],
    ["PROT=1", "there is no setting PROT"],
    ["READ_TIMEOUT=abc", "needed duration"],
    ["READ_TIMEOUT", "needed NAME=VALUE"],
  ] as const) {
    expect(await first.command("config", "set", change).then(String, String)).toContain(why);
  }
});

test("the audit log tells who had the network do what, also what was refused", async () => {
  const token = await first.command("token", "create", "--api", "operator");
  const [, id] = (await first.command("token", "list")).match(/([0-9a-f]{16}).*operator/) ?? [];
  const { host, port } = third.target;
  const env = { MYCELIUM_TOKEN: token };
  const revoke = ["--at", `http://${host}:${port}`, "token", "revoke", "00ff00ff00ff00ff"];
  expect((await mycelium(revoke, { env })).status).not.toBe(0);
  const write = ["sql", "--shard", "service_mycelium", "DELETE FROM configurations WHERE 0"];
  expect((await mycelium([...revoke.slice(0, 2), ...write], { env })).status).toBe(0);
  await until("entry in the audit log", async () => {
    const log = await first.command("audit");
    expect(log).toMatch(new RegExp(`token ${id} from 127.0.0.1 .*00ff00ff00ff00ff.* refused`));
    expect(log).toMatch(new RegExp(`token ${id} .*Change settings.*\\(configurations\\)`));
    // Also the earlier changes, after which the nodes started again.
    expect(log).toMatch(/the owner of the machine .*Change settings/);
    // The managers' own writes are nobody's acts.
    expect(log).not.toContain("(acts)");
  });
});

test("what the managers know can be had as JSON", async () => {
  await first.command("token", "create");
  await until("an act", async () => JSON.parse(await first.command("audit", "--json")).length > 0);
  await until(
    "a measure",
    async () =>
      JSON.parse(await first.command("history", "--json")).some(
        (one: { readonly at_ms: unknown }) => typeof one.at_ms === "number",
      ),
    100_000,
  );
  for (const words of [
    ["alert", "list"],
    ["config", "history"],
  ]) {
    JSON.parse(await first.command(...words, "--json"));
  }
}, 120_000);

test("a machine runs a command for each alert", async () => {
  const child = Bun.spawn([EXECUTABLE, "alert", "run", "tr a-z A-Z", "--state", first.state], {
    ...{ env: QUIET, stdout: "pipe", stderr: "pipe" },
  });
  const [said, printed] = [child.stderr, child.stdout].map((one) =>
    one.pipeThrough(new TextDecoderStream()).getReader(),
  );
  expect((await said?.read())?.value).toContain("Waits for alerts");
  // Nothing listens there, but the first message is an alert like any other.
  await second.command("alert", "add", "http://192.0.2.1:9/");
  let text = "";
  while (!text.includes("TO SHOW THAT ALERTS ARRIVE")) text += (await printed?.read())?.value ?? "";
  expect(text).toContain("✓ mycelium: a first message, to show that alerts arrive");
  child.kill();
  await child.exited;
}, 60_000);

/** The processes of this node that run a single service, or the managers. */
function processesOf({ pid }: typeof first): readonly number[] {
  // Threads and processes can end at any moment.
  const told = (path: string) => {
    try {
      return readFileSync(`/proc/${path}`, "latin1");
    } catch {
      return "";
    }
  };
  return readdirSync(`/proc/${pid}/task`)
    .flatMap((thread) => told(`${pid}/task/${thread}/children`).split(" "))
    .filter((child) => child !== "" && told(`${child}/cmdline`).endsWith("run-service\0"))
    .map(Number);
}

test("while managers are killed wherever they start, SQL and services go on, and the status says so", async () => {
  const module = join(lab.directory, "hello.js");
  writeFileSync(module, `export default { fetch: () => new Response("hello") };`);
  const killing = setInterval(() => {
    // With a command, because the process may have ended meanwhile.
    const found = nodes.flatMap(processesOf).map(String);
    if (found.length > 0) Bun.spawnSync(["sh", "-c", `kill -9 ${found.join(" ")}`]);
  }, 50);
  try {
    await until("the fallback", async () => (await first.status()).node.state === "fallback");
    expect(await first.command("status")).toContain("serving without managers");
    // In a shared process, which is not killed here.
    await first.command("service", "deploy", module, "--together", "home");
    const { host, port } = second.target;
    expect(await (await fetch(`http://${host}:${port}/hello`)).text()).toBe("hello");
    await third.command("sql", "CREATE TABLE without_managers (id INTEGER PRIMARY KEY)");
  } finally {
    clearInterval(killing);
  }
}, 120_000);
