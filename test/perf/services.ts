/**
 * Measures requests to a service with one instance, sent to the node that runs it and to another one, which passes them on. Three
 * nodes, the service and the clients share this machine. `fromNothingMs`: from three empty state directories to the service's answer
 * on every node. `outageMs`: from `kill -9` of the node that runs it to the next answer of another one.
 */

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { present } from "../../src/base/index.ts";
import type { Target } from "../cluster/http-connection.ts";
import { freshDirectory } from "../cluster/processes.ts";
import { until } from "../until.ts";
import type { Figures } from "./benches.ts";
import { runLoad } from "./closed-loop.ts";
import { Mycelium } from "./mycelium.ts";

const NODE_COUNT = 3;
const CLIENT_COUNT = 64;
const GREETING = "hello from the network";
const REQUEST = Buffer.from("GET /hello HTTP/1.1\r\nHost: bench\r\n\r\n");

export async function serviceFigures(durationMs: number): Promise<Figures> {
  const network = new Mycelium();
  const greets = ({ target: { host, port } }: { readonly target: Target }) =>
    until("the service's answer", async () => {
      const answer = await fetch(`http://${host}:${port}/hello`);
      return (await answer.text()) === GREETING;
    });
  try {
    await network.prepare();
    const program = join(freshDirectory("service"), "hello.js");
    writeFileSync(program, `export default { fetch: () => new Response("${GREETING}") }`);
    const startedMs = performance.now();
    await network.start(NODE_COUNT);
    await network.command("service", "deploy", program, "--instances", "1");
    await Promise.all(network.targets().map(greets));
    const fromNothingMs = performance.now() - startedMs;
    const [{ nodes }] = JSON.parse(await network.command("service", "list", "--json"));
    const running = nodes.map(({ node }: { readonly node: string }) => node);
    const targets = network.targets();
    const own = targets.find(({ id }) => running.includes(id));
    const other = targets.find(({ id }) => !running.includes(id));
    if (own === undefined || other === undefined) throw new Error("the service runs on one node");
    const ask = (target: Target, clientCount: number) =>
      runLoad({
        ...{ target, clientCount, durationMs },
        request: () => REQUEST,
        check: ({ body, status }) => {
          if (status !== 200 || body !== GREETING) throw new Error(`service: ${status} ${body}`);
        },
      });
    // The first requests only warm up.
    for (const { target } of [own, other]) await ask(target, CLIENT_COUNT);
    const [oneOwn, oneOther] = [await ask(own.target, 1), await ask(other.target, 1)];
    const [manyOwn, manyOther] = [
      await ask(own.target, CLIENT_COUNT),
      await ask(other.target, CLIENT_COUNT),
    ];
    process.kill(present(network.pids()[targets.indexOf(own)], "its node's process"), "SIGKILL");
    const killedMs = performance.now();
    await greets(other);
    const outageMs = performance.now() - killedMs;
    return {
      ...{ fromNothingMs, outageMs },
      ...{ ownPerSecond: manyOwn.perSecond, otherPerSecond: manyOther.perSecond },
      ...{ ownMs: oneOwn.p50Ms, otherMs: oneOther.p50Ms, otherP99Ms: manyOther.p99Ms },
    };
  } finally {
    await network.stop();
  }
}

const PARALLEL = 4;
/** After this time without requests a service counts as idle. */
const IDLE_MS = 12_000;

/**
 * Many services on three nodes: their memory, and what happens when the node with the managers dies. `allMs`: until every service
 * answers on a node that lives; `managersMs`: until managers run there. `eachMb`: all memory of the processes for services, divided by
 * the number of services, each of which has answered one request. `flags`: for their deployment.
 */
export async function manyServiceFigures(count: number, ...flags: string[]): Promise<Figures> {
  const network = new Mycelium();
  try {
    await network.prepare();
    await network.start(NODE_COUNT);
    const directory = freshDirectory("services");
    const names = Array.from({ length: count }, (_, i) => `s${i}`);
    const waiting = [...names];
    const startedMs = performance.now();
    const deploy = async () => {
      for (let name = waiting.pop(); name !== undefined; name = waiting.pop()) {
        const program = join(directory, `${name}.js`);
        writeFileSync(program, `export default { fetch: () => new Response("${name}") }`);
        await network.command("service", "deploy", program, ...flags);
      }
    };
    await Promise.all(Array.from({ length: PARALLEL }, deploy));
    const deployMs = (performance.now() - startedMs) / count;
    const managersOf = async (i: number) => {
      const { managers } = JSON.parse(await network.commandOn(i, "status", "--json"));
      return network.targets().findIndex(({ id }) => id === managers);
    };
    const dying = await until("the managers", async () => {
      const found = await managersOf(0);
      return found < 0 ? null : { found };
    });
    const other = (dying.found + 1) % NODE_COUNT;
    const { host, port } = present(network.targets()[other], "a living node").target;
    const answerOf = (name: string) =>
      until(`an answer of ${name}`, async () => {
        const answer = await fetch(`http://${host}:${port}/${name}`);
        return (await answer.text()) === name;
      });
    await Promise.all(names.map(answerOf));
    await Bun.sleep(IDLE_MS);
    const processes = processesOf(JSON.parse(await network.command("service", "list", "--json")));
    const eachMb = processes.reduce((sum, pid) => sum + proportionalBytes(pid), 0) / count / 1e6;

    process.kill(present(network.pids()[dying.found], "its process"), "SIGKILL");
    const killedMs = performance.now();
    const managers = until("other managers", async () => {
      const found = await managersOf(other);
      return found >= 0 && found !== dying.found;
    }).then(() => performance.now() - killedMs);
    await Promise.all(names.map(answerOf));
    const allMs = performance.now() - killedMs;
    return {
      count,
      processCount: processes.length,
      deployMs,
      eachMb,
      allMs,
      managersMs: await managers,
    };
  } finally {
    await network.stop();
  }
}

/** The id of a thread in a shared process begins with that of the process and a hyphen. */
function processesOf(services: readonly { nodes: { process: string }[] }[]): readonly string[] {
  const ids = services.flatMap(({ nodes }) => nodes.map((one) => one.process.replace(/-.*/, "")));
  return [...new Set(ids)].filter((id) => id !== "");
}

/** PSS: a page that several processes have, such as one of the executable, is divided among them. */
function proportionalBytes(pid: string): number {
  const [, kilobytes] =
    /^Pss:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, "latin1")) ?? [];
  return 1_024 * Number(kilobytes);
}
