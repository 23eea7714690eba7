/**
 * Measures many real agents on this machine: `build/run perf agents --nodes 100`. First the network is formed, which is
 * not measured. `--network DIR` keeps it in DIR, and reuses a network that is already there. Then the agents start one
 * after the other, until each sees all others alive and the network takes a write.
 */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { ClusterNode } from "../cluster/cluster-node.ts";
import { cpuMs, freshDirectory, residentBytes, wakeups } from "../cluster/processes.ts";
import type { Place } from "../cluster/test-network.ts";
import { until } from "../until.ts";
import type { Figures } from "./benches.ts";
import { round } from "./closed-loop.ts";
import { ENVIRONMENT, EXECUTABLE } from "./mycelium.ts";

export interface AgentsOptions {
  readonly nodeCount: number;
  /** Directory in which the network is kept. If empty, a fresh directory is used and removed at the end. */
  readonly network: string;
  /** Pause after all nodes see each other; after it the idle nodes are measured for `idleMs`. */
  readonly settleMs: number;
  readonly idleMs: number;
}

const TIMEOUT_MS = 120_000;
const START_PAUSE_MS = 1_000;
const PLACES_FILE = "places.json";
/** Number of voters in a network of five or more nodes. */
const VOTER_COUNT = 5;
/** Log messages with which a node reports that another one is gone: found by probes, or by their broken link. */
const GONE = ["node dead", "link down"];

export async function agents(options: AgentsOptions): Promise<Figures> {
  const directory = resolve(options.network || freshDirectory("agents"));
  const nodes = existsSync(join(directory, PLACES_FILE))
    ? nodesIn(directory, JSON.parse(readFileSync(join(directory, PLACES_FILE), "utf8")) as Place[])
    : await formed(directory, options.nodeCount);
  try {
    return await measured(nodes, options);
  } finally {
    await killAll(nodes);
  }
}

async function measured(nodes: readonly ClusterNode[], options: AgentsOptions): Promise<Figures> {
  const last = nodes.at(-1) as ClusterNode;
  const firstMs = performance.now();
  await startAll(nodes);
  const lastMs = performance.now();
  const sinceLast = () => round((performance.now() - lastMs) / 1_000);
  for (const node of nodes) await until("all to know all", () => knowsAll(node), TIMEOUT_MS);
  const convergedSeconds = sinceLast();
  await until("a write", () => last.command("sql", "CREATE TABLE IF NOT EXISTS t (v TEXT)"));
  const writtenSeconds = sinceLast();
  await Bun.sleep(options.settleMs);
  return {
    nodes: nodes.length,
    startsSeconds: round((lastMs - firstMs) / 1_000),
    convergedSeconds,
    writtenSeconds,
    ...(await idleFigures(nodes, options.idleMs)),
    ...(await deathFigures(nodes)),
  };
}

/** Makes the network; no node runs when it resolves. Each node has its own loopback address, so no port is taken. */
async function formed(directory: string, nodeCount: number): Promise<ClusterNode[]> {
  mkdirSync(directory, { recursive: true });
  const subnet = `127.${1 + (process.pid % 250)}`;
  const places = Array.from({ length: nodeCount }, (_, i) => ({
    host: `${subnet}.${i >> 7}.${1 + (i & 127)}`,
    ...{ httpPort: 8080, peerPort: 9090, gossipPort: 9091, enter: [] },
  }));
  const nodes = nodesIn(directory, places);
  const [first, ...others] = nodes as [ClusterNode, ...ClusterNode[]];
  try {
    await first.command("init", "--network", "agents", "--node-name", "n0", ...first.portFlags);
    first.start();
    await until("the first node's health", async () => (await first.status()).healthy, TIMEOUT_MS);
    const invite = await first.command("token", "create", "--uses", String(nodeCount));
    for (const [i, node] of others.entries()) {
      await node.command("join", invite, "--node-name", `n${i + 1}`, ...node.portFlags);
      // Only the nodes that shall vote are started. The others only become members, which needs less CPU.
      if (i + 1 < VOTER_COUNT) node.start();
    }
    await until("the voters", () => hasVoters(first, nodeCount), TIMEOUT_MS);
  } finally {
    await killAll(nodes);
  }
  writeFileSync(join(directory, PLACES_FILE), JSON.stringify(places));
  return nodes;
}

function nodesIn(directory: string, places: readonly Place[]): ClusterNode[] {
  const nodes = places.map((place, i) => {
    const state = join(directory, `n${i}`);
    const onDeath = (what: string) => console.error(what);
    const settings = { ...ENVIRONMENT, MYCELIUM_MDNS: "off" };
    const logFile = `${state}.log`;
    return new ClusterNode({ executable: EXECUTABLE, state, logFile, place, settings, onDeath });
  });
  process.once("exit", () => void killAll(nodes));
  return nodes;
}

/** Starts one node after the other, with a pause: a start takes a second of a processor, and running nodes need CPU, too. */
async function startAll(nodes: readonly ClusterNode[]): Promise<void> {
  for (const node of nodes) {
    node.start();
    if (node === nodes.at(-1)) return;
    await until("a start", () => node.status(), TIMEOUT_MS);
    await Bun.sleep(START_PAUSE_MS);
  }
}

async function killAll(nodes: readonly ClusterNode[]): Promise<void> {
  await Promise.all(nodes.map((node) => node.kill()));
}

async function hasVoters(node: ClusterNode, nodeCount: number): Promise<boolean> {
  const { raft } = await node.status();
  const wanted = nodeCount < VOTER_COUNT ? Math.min(nodeCount, 3) : VOTER_COUNT;
  return raft.groups.every(
    ({ replicas }) => replicas.filter(({ voter }) => voter).length === wanted,
  );
}

async function knowsAll(node: ClusterNode): Promise<boolean> {
  const { peers } = await node.status();
  const missing = peers.filter(({ link }) => link !== "up" && link !== "alive");
  if (missing.length > 0) throw new Error(`${missing.length} unseen by ${node.state}`);
  return true;
}

async function idleFigures(nodes: readonly ClusterNode[], idleMs: number): Promise<Figures> {
  const pids = nodes.map(({ pid }) => pid ?? 0);
  const before = pids.map((pid) => ({ cpuMs: cpuMs(pid), wakeups: wakeups(pid) }));
  const beganMs = performance.now();
  await Bun.sleep(idleMs);
  const seconds = (performance.now() - beganMs) / 1_000;
  const percent = pids.map((pid, i) => (cpuMs(pid) - (before[i]?.cpuMs ?? 0)) / seconds / 10);
  const woken = pids.map((pid, i) => (wakeups(pid) - (before[i]?.wakeups ?? 0)) / seconds);
  const resident = pids.map((pid) => residentBytes(pid) / 1e6);
  return {
    cpuPercent: mean(percent),
    cpuPercentMax: round(Math.max(...percent)),
    residentMb: mean(resident),
    residentMbMax: round(Math.max(...resident)),
    wakeupsPerSecond: mean(woken),
  };
}

/** Time from `kill -9` of one node until the first and the last of the other nodes log that it is gone. */
async function deathFigures(nodes: readonly ClusterNode[]): Promise<Figures> {
  const victim = nodes.at(-1) as ClusterNode;
  const others = nodes.slice(0, -1);
  if (others.length === 0) return {};
  const killedAtMs = Date.now();
  await victim.kill();
  const toldMs = await Promise.all(
    others.map((node) =>
      until("all to know of a death", () => toldGoneMs(node, victim.id, killedAtMs)),
    ),
  );
  return {
    deathKnownFirstMs: Math.min(...toldMs) - killedAtMs,
    deathKnownByAllMs: Math.max(...toldMs) - killedAtMs,
  };
}

function toldGoneMs(node: ClusterNode, victim: string, sinceMs: number): number | null {
  for (const text of node.lastLog(50).split("\n")) {
    const line = JSON.parse(text) as { time: string; message: string; peer?: string };
    const atMs = Date.parse(line.time);
    if (atMs >= sinceMs && line.peer === victim && GONE.includes(line.message)) return atMs;
  }
  return null;
}

function mean(values: readonly number[]): number {
  return round(values.reduce((sum, value) => sum + value, 0) / values.length);
}
