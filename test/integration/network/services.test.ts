/** Services in a network of real nodes: deployed, replaced, and still answering when the node that ran them dies. */

import { afterAll, expect, test } from "bun:test";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { present } from "../../../src/base/index.ts";
import type { ClusterNode } from "../../cluster/cluster-node.ts";
import { until } from "../../until.ts";
import { Lab } from "./lab.ts";
import { EXECUTABLE, QUIET } from "./program.ts";

/** Between two requests to a node, so that the nodes have time for other things. */
const PAUSE_MS = 10;
const lab = new Lab("services");
const { nodes } = await lab.cluster(3);
afterAll(() => lab.close());

/** Writes a module that answers with this text, and with `more` in it; returns its path. */
function moduleOf(text: string, more = ""): string {
  const path = join(lab.directory, "hello.ts");
  writeFileSync(join(lab.directory, "text.ts"), `export const text: string = "${text}";`);
  const body = `return new Response(text + " " + request.method + " " + (await request.text()));`;
  writeFileSync(
    path,
    `import { text } from "./text.ts"; ${more}
    export default { async fetch(request: Request): Promise<Response> { ${body} } };`,
  );
  return path;
}

function ask({ target: { host, port } }: ClusterNode, init: RequestInit = {}): Promise<Response> {
  return fetch(`http://${host}:${port}/hello/all`, init);
}

/** Asks these nodes all the time until `isOver`; returns the answers, each once, and the longest wait. */
async function load(nodes: readonly ClusterNode[], isOver: () => boolean) {
  const answers = new Set<string>();
  let longestMs = 0;
  const one = async (node: ClusterNode) => {
    while (!isOver()) {
      const startMs = performance.now();
      const answer = await ask(node);
      answers.add(`${answer.status} ${await answer.text()}`);
      longestMs = Math.max(longestMs, performance.now() - startMs);
      await Bun.sleep(PAUSE_MS);
    }
  };
  await Promise.all(nodes.map(one));
  return { answers: [...answers], longestMs };
}

async function during<T>(nodes: readonly ClusterNode[], work: () => Promise<T>) {
  let isOver = false;
  const loaded = load(nodes, () => isOver);
  const result = await work().finally(() => (isOver = true));
  return { ...(await loaded), result };
}

test("every node answers for a service, also while it is replaced and when its node dies", async () => {
  const [first] = nodes as [ClusterNode];
  const deploy = (...more: string[]) =>
    first.command("service", "deploy", join(lab.directory, "hello.ts"), ...more);

  moduleOf("one");
  expect(await deploy()).toBe(
    `hello answers at http://${first.target.host}:${first.target.port}/hello`,
  );
  for (const node of nodes) {
    const answer = await ask(node, { method: "POST", body: "now" });
    expect(await answer.text()).toBe("one POST now");
  }

  // A new version takes over without a failed request.
  moduleOf("two");
  expect((await during(nodes, () => deploy())).answers.sort()).toEqual([
    "200 one GET ",
    "200 two GET ",
  ]);

  // One that cannot start does not.
  moduleOf("three", `throw new Error("sold out");`);
  const { answers, result } = await during(nodes, () => deploy().catch(String));
  expect(result).toContain("Cannot run hello: sold out; the version before it goes on");
  expect(answers).toEqual(["200 two GET "]);

  // Nor does one that fails where the version before it did not.
  const broken = join(lab.directory, "hello.js");
  writeFileSync(broken, `export default { fetch() { throw new Error("sold out"); } };`);
  const failing = await during(nodes, () =>
    first.command("service", "deploy", broken, "--name", "hello").catch(String),
  );
  expect(failing.result).toContain("its front page fails");
  expect(failing.answers).toEqual(["200 two GET "]);

  // The node that runs it dies, and another one takes over.
  const runnerOf = async (node: ClusterNode) => {
    const [service] = JSON.parse(await node.command("service", "list", "--json"));
    const found = service.nodes.find(({ serving }: { serving: string | null }) => serving);
    return nodes.find(({ id }) => id === found?.node) ?? null;
  };
  const runner = present(await runnerOf(first), "the node that runs it");
  const others = nodes.filter((node) => node !== runner);
  const [other] = others as [ClusterNode];
  const killed = await during(others, async () => {
    await runner.kill();
    await until("another node to run it", async () => {
      const now = await runnerOf(other);
      return now !== null && now !== runner;
    });
  });
  runner.start();
  expect(killed.answers).toEqual(["200 two GET "]);
  console.log(`the longest wait when its node died: ${Math.round(killed.longestMs)} ms`);

  // It is stopped and removed everywhere.
  await other.command("service", "stop", "hello");
  expect((await ask(other)).status).toBe(503);
  await other.command("service", "start", "hello");
  await until("its answer", async () => ((await ask(other)).status === 200 ? true : null));
  await other.command("service", "remove", "hello");
  expect((await ask(other)).status).toBe(404);
}, 120_000);

test("a version with other settings is tried, taken back and undone like one with other code", async () => {
  const [first] = nodes as [ClusterNode];
  await until("the node that the last test killed", () => first.status());
  const module = join(lab.directory, "shop.js");
  writeFileSync(
    module,
    "export default { fetch: (_, env) => new Response(new URL(env.settings.BANK).host) };",
  );
  const deploy = (bank: string) =>
    first.command("service", "deploy", module, "--set", `BANK=${bank}`);
  const { host, port } = first.target;
  const bank = async () => (await fetch(`http://${host}:${port}/shop`)).text();
  await deploy("https://one.test");
  await deploy("https://two.test");
  expect(await bank()).toBe("two.test");
  expect(await deploy("three").catch(String)).toContain("its front page fails");
  expect(await bank()).toBe("two.test");
  await deploy("https://four.test");
  await first.command("service", "rollback", "shop");
  expect(await bank()).toBe("two.test");
  await first.command("service", "remove", "shop");
}, 60_000);

const COUNTER = `
  export default {
    async fetch(request, env) {
      const { rows } = await env.sql.execute("SELECT holder, count(*) AS count FROM counts GROUP BY holder ORDER BY min(rowid)");
      return Response.json({ rows, greeting: env.settings.GREETING });
    },
    async run(env, signal) {
      await env.sql.execute("CREATE TABLE IF NOT EXISTS counts (holder)");
      const lease = await env.lease("counter");
      while (!signal.aborted) {
        await lease.batch([{ sql: "INSERT INTO counts VALUES (?)", args: [process.pid] }]);
        await Bun.sleep(100);
      }
    },
  };`;

test("services have databases of their own, and only one instance has a lease", async () => {
  await Promise.all(nodes.map((node) => until("all nodes", () => node.status())));
  const [first] = nodes as [ClusterNode];
  const path = join(lab.directory, "counter.js");
  writeFileSync(path, COUNTER);
  await first.command("service", "deploy", path, "--instances", "each", "--set", "GREETING=hi");
  const counted = async (node: ClusterNode) => {
    const { host, port } = node.target;
    const answer = await fetch(`http://${host}:${port}/counter`);
    return (await answer.json()) as { rows: { holder: number; count: number }[]; greeting: string };
  };
  const holders = (wanted: number, node: ClusterNode) =>
    until(`${wanted} holders`, async () => {
      const { greeting, rows } = await counted(node);
      expect(greeting).toBe("hi");
      return rows.length === wanted && (rows.at(-1)?.count ?? 0) > 3 ? rows : null;
    });
  const holder = (await holders(1, first))[0]?.holder;

  // The holder's node dies, and another instance goes on.
  const dying = present(
    nodes.find(({ pid }) => readFileSync(`/proc/${holder}/stat`, "utf8").includes(` ${pid} `)),
    "the holder's node",
  );
  await dying.kill();
  const other = present(
    nodes.find((node) => node !== dying),
    "another node",
  );
  expect((await holders(2, other))[0]).toMatchObject({ holder });

  // Its tables are nobody else's.
  const outside = await other.command("sql", "SELECT * FROM counts").catch(String);
  expect(outside).toContain("no such table: counts");
  dying.start();
}, 120_000);

const WORKER = `import { place } from "place";
export default {
  fetch(request: Request, env: unknown, context: { waitUntil(work: Promise<unknown>): void }) {
    context.waitUntil(Bun.sleep(100).then(() => { throw new Error("too late"); }));
    return new Response(place);
  },
  async run(env: unknown, signal: AbortSignal) {
    while (!signal.aborted) await Bun.sleep(100);
    console.log("tidied up");
  },
};`;

test("a Worker with packages runs as it is, and errors name the lines of its author", async () => {
  const [first] = nodes as [ClusterNode];
  const directory = join(lab.directory, "worker");
  const module = join(directory, "node_modules", "place");
  mkdirSync(module, { recursive: true });
  const exports = { "edge-light": "./web.js", node: "./native.js" };
  writeFileSync(join(module, "package.json"), JSON.stringify({ name: "place", exports }));
  writeFileSync(join(module, "native.js"), `throw new Error("no file native.node");`);
  writeFileSync(join(module, "web.js"), `export const place = "the network";`);
  writeFileSync(join(directory, "index.ts"), WORKER);
  await until("the node that the last test killed", () => first.status());
  await first.command("service", "deploy", directory);
  // What is refused leaves nothing behind.
  const again = ["service", "deploy", directory, "--name", "other", "--route", "/worker"];
  expect(await first.command(...again).catch(String)).toContain("is the route of service worker");
  expect(await first.command("file", "list")).not.toContain("other.js");
  const { host, port } = first.target;
  expect(await (await fetch(`http://${host}:${port}/worker`)).text()).toBe("the network");
  await first.command("service", "stop", "worker");
  const printed = await until("its last line", async () => {
    const lines = await first.command("service", "logs", "worker");
    return lines.includes("tidied up") ? lines : null;
  });
  expect(printed).toContain("Error: too late");
  expect(printed).toContain("(index.ts:4:");

  writeFileSync(join(directory, "index.ts"), "export default {\n  fetch( {}");
  const refusal = await first.command("service", "deploy", directory).catch(String);
  expect(refusal).toContain("index.ts:2:");

  // A new service that cannot run is not left to be tried for ever.
  writeFileSync(join(directory, "index.ts"), `\nthrow new Error("sold out");`);
  const failure = await first
    .command("service", "deploy", directory, "--name", "new")
    .catch(String);
  expect(failure).toMatch(/Cannot run new: sold out\n.*Error: sold out\n.*index\.ts:2:/);
  expect(await first.command("service", "list")).not.toContain("new");
}, 60_000);

/** As that of itty-router, which makes up a method for every name. */
const ROUTER = `const early = process.env.KEY;
  let left = 0;
  const fetch = (request, env) => {
    if (!request.url.endsWith("/events")) return Response.json([early, env.KEY, process.env.NODE_ENV, left]);
    request.signal.addEventListener("abort", () => left++);
    return new Response(new ReadableStream({ start: (events) => events.enqueue("hello") }));
  };
  export default { __proto__: new Proxy({}, { get: () => () => {} }), fetch };`;

test("a router of a package runs, finds its settings where it is used to, and notices who leaves", async () => {
  const [first] = nodes as [ClusterNode];
  const path = join(lab.directory, "router.js");
  writeFileSync(path, ROUTER);
  await first.command("service", "deploy", path, "--set", "KEY=moss");
  const url = `http://${first.target.host}:${first.target.port}/router`;
  const state = async () => (await (await fetch(url)).json()) as unknown[];
  expect(await state()).toEqual(["moss", "moss", "production", 0]);
  const leaving = new AbortController();
  await fetch(`${url}/events`, { signal: leaving.signal });
  leaving.abort();
  await until("the signal of the request", async () => ((await state())[3] === 1 ? true : null));
}, 60_000);

const SITE = `
  const heard = [];
  const routes = {
    "/file": async (request, env) => {
      if (request.method === "GET") return new Response(await env.files.get("photo"));
      await env.files.put("photo", request.body);
      return Response.json(await env.files.list("ph"));
    },
    "/tell": async (_, env) => Response.json(await env.peers.send("hello")),
    "/heard": () => Response.json(heard),
    "/size": async ({ body }) => {
      let size = 0;
      for await (const { length } of body) size += length;
      return new Response(String(size));
    },
    "/slow": () =>
      new Response(
        new ReadableStream({
          async start(controller) {
            for (const word of ["one", "two"]) {
              controller.enqueue(word);
              await Bun.sleep(500);
            }
            controller.close();
          },
        }),
      ),
    "/chat": (request, env) => {
      const { socket, response } = env.upgradeWebSocket(request);
      socket.onmessage = ({ data }) => (data === "bye" ? socket.close(4000, "bye") : socket.send("you say " + data));
      return response;
    },
  };
  export default {
    fetch: (request, env) =>
      routes[new URL(request.url).pathname]?.(request, env) ?? new Response("home of " + new URL(request.url).hostname),
    async run(env) {
      for await (const { message } of env.peers.messages()) heard.push(message);
    },
  };`;
const UPLOAD_SIZE_BYTES = 100_000_000;

test("a service at / and at a host name has files, messages, WebSockets, and bodies of any size", async () => {
  await Promise.all(nodes.map((node) => until("all nodes", () => node.status())));
  const [first, second, third] = nodes as [ClusterNode, ClusterNode, ClusterNode];
  const path = join(lab.directory, "site.js");
  writeFileSync(path, SITE);
  await first.command("service", "deploy", path, "--instances", "2", "--route", "/");
  await first.command("service", "deploy", path, "--name", "shop", "--route", "shop.test");
  const url = ({ target: { host, port } }: ClusterNode) => `http://${host}:${port}`;
  const get = async (node: ClusterNode, path: string, init?: RequestInit) =>
    (await fetch(url(node) + path, init)).text();

  // What nodes answer themselves stays theirs, but not where a service has a host name of its own.
  expect(await get(first, "/")).toBe(`home of ${first.target.host}`);
  expect(await get(first, "/healthz")).toBe("ok\n");
  const headers = { host: "shop.test" };
  expect(await get(third, "/healthz", { headers })).toBe("home of shop.test");

  const photo = crypto.getRandomValues(new Uint8Array(65_536));
  const body = Buffer.concat(Array.from({ length: 40 }, () => photo));
  expect(JSON.parse(await get(first, "/file", { method: "PUT", body }))).toMatchObject([
    { name: "photo", sizeBytes: body.length },
  ]);
  for (const node of nodes) {
    const kept = await (await fetch(`${url(node)}/file`)).bytes();
    expect(Buffer.compare(kept, body)).toBe(0);
  }

  // One of two instances tells the other.
  expect(await get(second, "/tell")).toBe("1");
  const heard = await Promise.all(nodes.map((node) => get(node, "/heard")));
  expect(heard).toContain('["hello"]');

  for (const node of nodes) {
    const upload = new Blob([new Uint8Array(UPLOAD_SIZE_BYTES)]).stream();
    const size = await get(node, "/size", { method: "POST", body: upload });
    expect(size).toBe(String(UPLOAD_SIZE_BYTES));

    const parts = new TextDecoderStream();
    const begun: string[] = [];
    for await (const part of (await fetch(`${url(node)}/slow`)).body?.pipeThrough(parts) ?? []) {
      begun.push(part);
    }
    expect(begun).toEqual(["one", "two"]);

    const socket = new WebSocket(`${url(node).replace("http", "ws")}/chat`);
    const said: string[] = [];
    socket.onopen = () => socket.send("hi");
    socket.onmessage = ({ data }) => {
      said.push(data);
      socket.send("bye");
    };
    const { code, reason } = await new Promise<CloseEvent>((resolve) => (socket.onclose = resolve));
    expect([...said, code, reason]).toEqual(["you say hi", 4000, "bye"]);
  }
}, 120_000);

test("`service dev` runs each change, until its terminal is closed", async () => {
  const [first, second] = nodes as [ClusterNode, ClusterNode];
  await Promise.all(nodes.map((node) => until("all nodes", () => node.status())));
  const path = join(lab.directory, "draft.ts");
  const write = (text: string) =>
    writeFileSync(path, `export default { fetch: () => new Response("${text}") };`);
  const { host, port } = second.target;
  const says = (text: string) =>
    until(text, async () => {
      const answer = await fetch(`http://${host}:${port}/draft-dev`);
      return (await answer.text()) === text;
    });
  write("one");
  const command = [EXECUTABLE, "service", "dev", path, "--state", first.state];
  const child = Bun.spawn(command, { env: QUIET, stdio: ["ignore", "ignore", "ignore"] });
  await says("one");
  write("two");
  await says("two");
  child.kill("SIGHUP");
  expect(await child.exited).toBe(0);
  expect(await first.command("service", "list")).not.toContain("draft-dev");
}, 120_000);
