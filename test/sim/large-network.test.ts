/** A simulated network of whole nodes that is too large for links between all. The tests share it, because forming it takes long. */

import { beforeAll, expect, spyOn, test } from "bun:test";
import { Operator } from "./actors/operator.ts";
import type { Machine } from "./machine.ts";
import { MAIN, World } from "./world.ts";

/** Two more than MAX_PEERS. */
const NODE_COUNT = 14;
const TIMEOUT_MS = 120_000;

const lines: string[] = [];
const world = new World(3, (line) => void lines.push(line), {
  ...{ weights: [4], learnerCount: NODE_COUNT - 1, clientCount: 0, hostile: null, electionMs: 500 },
  ...{ delayMs: [0.1, 1], syncMs: [0.1, 1], databaseMs: 0.1, trailingCount: 1_000 },
  growth: {
    ...{ guestCount: NODE_COUNT - 1, earlyCount: NODE_COUNT - 1, isSmall: false, actGapMs: 0 },
    ...{ hasGossip: true, gossipLossRate: 0, hasSeed: false, hasDrains: true },
  },
});
const { machines, network, scheduler } = world;

function run(timeMs: number): void {
  const untilMs = scheduler.nowMs + timeMs;
  while (scheduler.step(untilMs)) world.rules.look();
  expect(world.violation).toBeNull();
}

/** Lets time pass until the answer is there. */
async function answered<T>(answer: Promise<T>): Promise<T> {
  while (Bun.peek.status(answer) === "pending") run(100);
  return answer;
}

const memberOn = (machine: Machine) => machine.process!.members!;
const leader = () => world.leaderOf(MAIN)!;
const votes = ({ node }: Machine) => memberOn(leader()).votes(node);
const statusOf = (machine: Machine) => answered(memberOn(machine).request("GET /v1/status", {}));

beforeAll(async () => {
  world.udpPorts = new Map();
  world.start(machines[0]!);
  // The founder invites all, so that each of them may vote.
  const servers = spyOn(world, "servers").mockReturnValue(machines.slice(0, 1));
  await answered(new Operator(world, world.growing!).form());
  servers.mockRestore();
  run(12_000);
}, TIMEOUT_MS);

test(
  "members that are alive are no problem for a node that has no link with them",
  async () => {
    const { peers, problems } = await statusOf(machines.find((one) => !votes(one))!);
    expect(peers.some(({ link }) => link === "alive")).toBe(true);
    expect(problems).toEqual([]);
  },
  TIMEOUT_MS,
);

test(
  "a voter gets a short summary of each node with one request",
  async () => {
    const { nodes } = await answered(memberOn(leader()).request("GET /v1/summaries", {}));
    expect(nodes.map(({ node }) => node.name).sort()).toEqual(
      machines.map(({ name }) => name).sort(),
    );
    expect(JSON.stringify(nodes).length).toBeLessThan(1_000 * NODE_COUNT);
  },
  TIMEOUT_MS,
);

test(
  "while the voters are too slow to elect a leader, nobody opens further links or starts gossip",
  async () => {
    const first = leader();
    for (const { node } of machines) network.slow(node, 600);
    world.crash(first, false);
    lines.length = 0;
    run(25_000);
    const statuses = await answered(Promise.all(world.running().map(statusOf)));
    expect(statuses.filter(({ raft }) => raft.leader !== null)).toEqual([]);
    expect(statuses.filter(({ listen }) => listen.gossip !== null)).toEqual([]);
    expect(lines.filter((line) => line.includes("link up"))).toEqual([]);
    for (const { node } of machines) network.slow(node, 0);
    world.start(first);
    run(5_000);
  },
  TIMEOUT_MS,
);

test(
  "a node that was away while all voters changed finds the leader",
  async () => {
    const before = machines.filter(votes);
    // It dials the voters that it knows, and the three nodes with the next ids. None of these shall vote.
    const others = machines.filter((one) => !votes(one)).sort((a, b) => (a.node < b.node ? -1 : 1));
    const away = others[0]!;
    world.crash(away, false);
    for (const { node } of [...others.slice(1, 4), ...before]) {
      await answered(memberOn(machines[0]!).ask("drain", { node, forMs: 3_600_000 }));
      run(1_000);
    }
    run(3_000);
    expect(before.filter(votes).map(({ name }) => name)).toEqual([]);
    world.start(away);
    run(20_000);
    expect((await statusOf(away)).raft.leader).toBe(leader().node);
  },
  TIMEOUT_MS,
);

test(
  "while a member is away, only a voter that has moved runs gossip",
  async () => {
    const moved = machines.find((one) => votes(one) && one !== leader())!;
    world.crash(machines.find((one) => !votes(one))!, false);
    new Operator(world, world.growing!).move(moved);
    run(75_000);
    const statuses = await answered(Promise.all(world.running().map(statusOf)));
    const gossiping = statuses.filter(({ listen }) => listen.gossip !== null);
    expect(gossiping.map(({ node }) => node.name)).toEqual([moved.name]);
  },
  TIMEOUT_MS,
);
