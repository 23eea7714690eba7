/**
 * `build/run perf [BENCH ...] [--against rqlite,etcd] [--rounds 5] [--seconds 3] [--idle-seconds 60] [--kills 20]`
 * `build/run perf shards [--shards 100]`: cost of idle shards for a node, and for the writes beside them.
 * `build/run perf services`: requests to a service, through the node that runs it and through another one.
 * `build/run perf manyServices [--services 200]`: their memory, alone and in shared processes, and the time until others run those of a dead node.
 * `build/run perf floor`: time of each part of a write and of a read alone, on this machine.
 * `build/run perf start update updateMany [--rounds 1] [--small] [--nodes 20]`: benches of the shipped file. `--small`
 * compresses it as for a release.
 * `build/run perf agents [--rounds 1] [--nodes 100] [--network DIR] [--idle-seconds 30]`: see agents.ts.
 * `--against` also takes the path of another build's core: `--against /tmp/before/mycelium-core`.
 *
 * Without a name, `services`, `manyServices`, `shards`, `floor`, `start`, `update`, `updateMany` and `agents` do not run. Prints a JSON line for
 * each bench, round and system, then medians and their ratios to each rival's. The systems run one after the other.
 */

import { parseArgs } from "node:util";
import { messageOf } from "../../src/base/index.ts";
import { agents } from "./agents.ts";
import { BENCHES, type BenchOptions, type Figures } from "./benches.ts";
import { median, round } from "./closed-loop.ts";
import type { Contender } from "./contender.ts";
import { Etcd } from "./etcd.ts";
import { floorFigures } from "./floor.ts";
import { Mycelium } from "./mycelium.ts";
import { Rqlite } from "./rqlite.ts";
import { manyServiceFigures, serviceFigures } from "./services.ts";
import { shardFigures } from "./shards.ts";
import { UPDATE_BENCHES } from "./update.ts";

const NODE_COUNT = 3;
const FORMATION = "formation";
const SHARDS = "shards";
const AGENTS = "agents";
const FLOOR = "floor";
const SERVICES = "services";
const MANY_SERVICES = "manyServices";
const RIVALS: Readonly<Record<string, () => Contender>> = {
  rqlite: () => new Rqlite(),
  etcd: () => new Etcd(),
};

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    against: { type: "string", default: "" },
    rounds: { type: "string", default: "5" },
    seconds: { type: "string", default: "3" },
    "idle-seconds": { type: "string", default: "60" },
    "settle-seconds": { type: "string", default: "30" },
    kills: { type: "string", default: "20" },
    small: { type: "boolean", default: false },
    nodes: { type: "string", default: "20" },
    shards: { type: "string", default: "100" },
    services: { type: "string", default: "200" },
    network: { type: "string", default: "" },
  },
});

const options: BenchOptions = {
  durationMs: Number(values.seconds) * 1_000,
  idleMs: Number(values["idle-seconds"]) * 1_000,
  killCount: Number(values.kills),
};
const agentsOptions = {
  nodeCount: Number(values.nodes),
  network: values.network,
  settleMs: Number(values["settle-seconds"]) * 1_000,
  idleMs: options.idleMs,
};
const usual = [FORMATION, ...Object.keys(BENCHES)];
const known = [
  ...usual,
  FLOOR,
  SERVICES,
  MANY_SERVICES,
  SHARDS,
  ...Object.keys(UPDATE_BENCHES),
  AGENTS,
];
const names = positionals.length === 0 ? usual : positionals;
const unknown = names.find((name) => !known.includes(name));
if (unknown !== undefined) throw new Error(`no bench ${unknown}; there are: ${known.join(", ")}`);
const comparesSystems = names.some((name) => usual.includes(name));
const makers = [
  () => new Mycelium() as Contender,
  ...values.against.split(",").filter(Boolean).map(makerOf),
];

if (comparesSystems) await prepareAll();

const all = new Map<string, Figures[]>();
for (let at = 0; at < Number(values.rounds); at++) {
  if (names.includes(FLOOR)) record(FLOOR, "mycelium", at, await floorFigures());
  if (names.includes(SERVICES)) {
    record(SERVICES, "mycelium", at, await serviceFigures(options.durationMs));
  }
  if (names.includes(MANY_SERVICES)) {
    const count = Number(values.services);
    const alone = await manyServiceFigures(count);
    const together = Object.entries(await manyServiceFigures(count, "--together", "all"));
    record(MANY_SERVICES, "mycelium", at, {
      ...alone,
      ...Object.fromEntries(together.map(([name, value]) => [`together.${name}`, value])),
    });
  }
  if (names.includes(SHARDS)) {
    record(SHARDS, "mycelium", at, await shardFigures(Number(values.shards), options));
  }
  for (const name of names) {
    const figures = UPDATE_BENCHES[name]?.({
      isSmall: values.small,
      manyNodes: Number(values.nodes),
    });
    if (figures !== undefined) record(name, "mycelium", at, await figures);
    if (name === AGENTS) record(name, "mycelium", at, await agents(agentsOptions));
  }
  if (!comparesSystems) continue;
  // Each round begins with another system, so that no system always runs after the same other one.
  for (let i = 0; i < makers.length; i++) {
    const maker = makers[(at + i) % makers.length];
    if (maker !== undefined) await runRound(maker(), at);
  }
}
for (const name of names) printMedians(name);

/** Reports a missing system at once, not after an hour of rounds. */
async function prepareAll(): Promise<void> {
  try {
    for (const maker of makers) await maker().prepare();
  } catch (error) {
    console.error(messageOf(error));
    process.exit(1);
  }
}

function makerOf(name: string): () => Contender {
  if (name.includes("/")) return () => new Mycelium(name);
  const maker = RIVALS[name];
  if (maker === undefined)
    throw new Error(`no rival ${name}; there are: ${Object.keys(RIVALS).join(", ")}`);
  return maker;
}

async function runRound(contender: Contender, at: number): Promise<void> {
  try {
    const formed = await contender.start(NODE_COUNT);
    if (names.includes(FORMATION))
      record(FORMATION, contender.name, at, { firstWriteMs: round(formed.firstWriteMs) });
    for (const name of names) {
      const bench = BENCHES[name];
      if (bench !== undefined) record(name, contender.name, at, await bench(contender, options));
    }
  } finally {
    await contender.stop();
  }
}

function record(bench: string, system: string, at: number, figures: Figures): void {
  console.log(JSON.stringify({ bench, system, round: at, ...figures }));
  const key = `${bench} ${system}`;
  all.set(key, [...(all.get(key) ?? []), figures]);
}

function mediansOf(bench: string, system: string): Figures {
  const rounds = all.get(`${bench} ${system}`) ?? [];
  const keys = Object.keys(rounds[0] ?? {});
  return Object.fromEntries(
    keys.map((key) => [key, round(median(rounds.map((figures) => figures[key] ?? Number.NaN)))]),
  );
}

function printMedians(bench: string): void {
  const ours = mediansOf(bench, "mycelium");
  console.log(JSON.stringify({ bench, system: "mycelium", median: ours }));
  for (const rival of values.against.split(",").filter(Boolean)) {
    const theirs = mediansOf(bench, rival);
    const ratios = Object.entries(ours).flatMap(([key, value]) => {
      const other = theirs[key];
      return other === undefined ? [] : [[key, round(value / other)] as const];
    });
    console.log(JSON.stringify({ bench, system: rival, median: theirs }));
    console.log(
      JSON.stringify({ bench, ratio: `mycelium/${rival}`, ...Object.fromEntries(ratios) }),
    );
  }
}
