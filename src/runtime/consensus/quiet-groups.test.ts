/** Groups in which nothing happens cost their nodes nothing, and are as safe and as quick as others. */

import { afterEach, expect, test } from "bun:test";
import { asGroupId, asLogIndex, replicaOfNode } from "../../base/index.ts";
import { emptySnapshot, makeConfiguration } from "../../domain/raft/index.ts";
import { FrameWriter } from "./frame.ts";
import { CONSENSUS_SETTINGS } from "./index.ts";
import {
  configurationOf,
  GROUP,
  hold,
  kill,
  Machine,
  MEMBERS,
  startNode,
  startThree,
  stopAll,
  type TestNode,
  World,
} from "./testing/consensus-world.ts";

afterEach(stopAll);

const { electionMs, heartbeatMs } = CONSENSUS_SETTINGS;
/** So long after the last write all have fallen quiet. */
const SETTLED_MS = 3 * electionMs;

async function startMany(world: World, count: number) {
  const three = await startThree(world);
  const shards: Machine[][] = [];
  for (let i = 0; i < count; i++) {
    shards.push(await hold(world, three.nodes, asGroupId(`shard-${i}`)));
  }
  await world.until(() => shards.every(isLed));
  await world.run(SETTLED_MS);
  return { ...three, shards };
}

function isLed(machines: readonly Machine[]): boolean {
  return machines.some(({ log }) => log.leadership().ready);
}

/** Bytes and frames that all nodes send in a second. */
async function trafficOf(world: World) {
  world.frames.length = 0;
  await world.run(1_000);
  return {
    count: world.frames.length,
    sizeBytes: world.frames.reduce((sum, frame) => sum + frame.length, 0),
  };
}

function leaderOf(nodes: readonly TestNode[], group: string): TestNode {
  const id = asGroupId(group);
  return nodes.find((node) => node.consensus.replica(id)?.state.role === "leader")!;
}

test("forty idle groups say no more than one", async () => {
  const [few, many] = [new World(), new World()];
  await startMany(few, 0);
  const alone = await trafficOf(few);
  // A frame for each follower and interval, of which every second is answered.
  expect(alone.count).toBeLessThanOrEqual(3 * (1_000 / heartbeatMs) + 3);
  await startMany(many, 40);
  const together = await trafficOf(many);
  // Each pair of nodes asks, whoever leads.
  expect(together.count).toBeLessThanOrEqual(6 * (1_000 / heartbeatMs) + 6);
  expect(together.sizeBytes / together.count).toBeLessThan(16);
});

test("a quiet group takes writes and reads at once, on any node, and falls quiet again", async () => {
  const world = new World();
  const { shards } = await startMany(world, 3);
  const beganMs = world.nowMs;
  for (const machines of shards) {
    const leader = machines.find(({ log }) => log.leadership().ready)!;
    expect(leader.log.propose(Buffer.from("x"))).not.toBeNull();
    await world.until(() => leader.texts.length === 1);
    for (const { log } of machines) {
      expect(await log.readIndex(100)).toBeGreaterThanOrEqual(leader.applied);
    }
  }
  expect(world.nowMs - beganMs).toBeLessThan(heartbeatMs);
  await world.run(SETTLED_MS);
  expect(shards.flat().map(({ texts }) => texts)).toEqual(Array(9).fill(["x"]));
  expect((await trafficOf(world)).sizeBytes).toBeLessThan(1_000);
});

test("the leader of quiet groups that falls silent is replaced as soon as one that is busy", async () => {
  for (const isBusy of [true, false]) {
    const world = new World();
    const { nodes, shards } = await startMany(world, 10);
    const lost = leaderOf(nodes, "shard-0");
    const survivors = nodes.filter((node) => node !== lost);
    const others = shards.map((machines) => machines.filter((_, i) => nodes[i] !== lost));
    if (isBusy) {
      for (const { log } of shards.flat()) log.propose(Buffer.from("x"));
      await world.run(heartbeatMs / 2);
    }
    world.silenced.add(lost.id);
    const silentMs = world.nowMs;
    expect(await world.until(() => others.every(isLed))).toBe(true);
    // Elections that split begin again.
    expect(world.nowMs - silentMs).toBeLessThan(4 * electionMs);
    expect(survivors.some((node) => node.consensus.status().failure !== null)).toBe(false);
    // It comes back, and all follow one leader in each group.
    world.silenced.clear();
    await world.run(SETTLED_MS);
    for (const machines of shards) {
      const leaders = new Set(machines.map(({ log }) => log.leadership().leader));
      expect(leaders.size).toBe(1);
    }
    expect((await trafficOf(world)).sizeBytes).toBeLessThan(1_000);
    stopAll();
  }
});

test("when the process that leads quiet groups ends, which closes its links, others lead within half an election timeout", async () => {
  const world = new World();
  const { nodes, shards } = await startMany(world, 10);
  const lost = leaderOf(nodes, "shard-0");
  const others = shards.map((machines) => machines.filter((_, i) => nodes[i] !== lost));
  kill(world, lost);
  world.cut.add(lost.id);
  const killedMs = world.nowMs;
  for (const node of nodes) if (node !== lost) node.consensus.linkDown(lost.id);
  expect(await world.until(() => others.every(isLed))).toBe(true);
  expect(world.nowMs - killedMs).toBeLessThan(electionMs / 2);
  // With one node gone they are quiet all the same.
  await world.run(SETTLED_MS + electionMs);
  expect((await trafficOf(world)).sizeBytes).toBeLessThan(1_000);
});

test("a follower that was away gets what it missed, though its groups were quiet without it", async () => {
  const world = new World();
  const { nodes, shards } = await startMany(world, 5);
  const away = nodes.find((node) => node !== leaderOf(nodes, "shard-0"))!;
  const others = nodes.filter((node) => node !== away);
  world.cut.add(away.id);
  for (const node of others) node.consensus.linkDown(away.id);
  for (const node of others) away.consensus.linkDown(node.id);
  await world.until(() =>
    shards.every((machines) =>
      machines.some(({ log }, i) => nodes[i] !== away && log.leadership().ready),
    ),
  );
  for (const { log } of shards.flat()) log.propose(Buffer.from("x"));
  await world.run(SETTLED_MS + electionMs);
  world.cut.clear();
  for (const node of others) {
    node.consensus.linkUp(away.id, "1");
    away.consensus.linkUp(node.id, "1");
  }
  const caughtUp = () => shards.flat().every(({ texts }) => texts.length >= 1);
  expect(await world.until(caughtUp, 2 * electionMs)).toBe(true);
});

test("a leader whose quorum falls silent gives up, though its groups are quiet", async () => {
  const world = new World();
  const { leader, followers } = await startMany(world, 0);
  for (const { id } of followers) world.silenced.add(id);
  expect(await world.until(() => !leader.leads, 3 * electionMs)).toBe(true);
});

test("a node that could not take over may do so later, though its group was quiet meanwhile", async () => {
  const world = new World();
  const { leader, followers } = await startThree(world);
  const next = followers[0]!;
  const handOver = () => leader.machine.log.handOver("the test says so", next.id);
  world.silenced.add(next.id);
  handOver();
  await world.run(SETTLED_MS);
  world.silenced.clear();
  // The leader refuses for twenty election timeouts.
  await world.run(21 * electionMs);
  expect((await trafficOf(world)).sizeBytes).toBeLessThan(1_000);
  expect(leader.leads).toBe(true);
  handOver();
  expect(await world.until(() => next.leads, electionMs)).toBe(true);
});

test("followers of a group that its leader's node let go of elect another, though that node runs on", async () => {
  const world = new World();
  const { nodes, shards } = await startMany(world, 5);
  const lost = leaderOf(nodes, "shard-0");
  const rest = shards[0]!.filter((_, i) => nodes[i] !== lost);
  await lost.consensus.remove(asGroupId("shard-0"));
  expect(await world.until(() => isLed(rest), 3 * electionMs)).toBe(true);
});

test("a learner that did not hear its leader's node for a while follows on, though the leader noticed nothing", async () => {
  const world = new World();
  const { leader } = await startThree(world);
  const learner = await startNode(world, "d");
  void leader.consensus.changeMembers(GROUP, configurationOf(MEMBERS, ["d"]), 10_000);
  await world.run(SETTLED_MS);
  const known = learner.machine.leaderships.length;
  // A frame of another epoch has the learner count for itself.
  const writer = new FrameWriter({ epoch: 99 });
  writer.show(false);
  for (const frame of writer.takeFrames()) learner.consensus.receive(leader.id, frame);
  await world.run(4 * SETTLED_MS);
  expect(learner.machine.leaderships.slice(known)).toEqual([]);
  expect((await trafficOf(world)).sizeBytes).toBeLessThan(1_000);
});

test("learners are quiet too, and learn what is written later", async () => {
  const world = new World();
  const { leader } = await startThree(world);
  const learner = await startNode(world, "d");
  void leader.consensus.changeMembers(GROUP, configurationOf(MEMBERS, ["d"]), 10_000);
  await world.run(SETTLED_MS);
  expect((await trafficOf(world)).sizeBytes).toBeLessThan(1_000);
  leader.machine.log.propose(Buffer.from("x"));
  expect(await world.until(() => learner.texts().length === 1, heartbeatMs)).toBe(true);
  expect(learner.consensus.groupStatus(GROUP)?.commitIndex).toBeGreaterThan(asLogIndex(2));
});

test("a learner that was silent for a while learns what it missed, though nothing is written any more", async () => {
  const world = new World();
  const { leader } = await startThree(world);
  const learner = await startNode(world, "d");
  void leader.consensus.changeMembers(GROUP, configurationOf(MEMBERS, ["d"]), 10_000);
  await world.run(SETTLED_MS);
  world.silenced.add(learner.id);
  leader.machine.log.propose(Buffer.from("x"));
  // Long enough for the leader to do without it, and for what it says itself to be lost.
  await world.run(3 * SETTLED_MS);
  expect(learner.texts()).toEqual([]);
  world.silenced.clear();
  expect(await world.until(() => learner.texts().length === 1, 10 * electionMs)).toBe(true);
});

test("many learners of a quiet group are asked in turns, follow its leader, and the next one", async () => {
  const world = new World();
  const { leader, nodes } = await startThree(world);
  const names = Array.from({ length: 20 }, (_, i) => `learner${i}`);
  const learners: TestNode[] = [];
  for (const name of names) learners.push(await startNode(world, name));
  const changed = leader.consensus.changeMembers(GROUP, configurationOf(MEMBERS, names), 5_000);
  await world.until(() => learners.every(({ machine }) => machine.applied > 1));
  await changed;
  await world.run(SETTLED_MS);
  const followed = () =>
    new Set(learners.map(({ machine }) => machine.leaderships.at(-1)?.leader ?? null));
  expect([...followed()]).toEqual([leader.id]);

  const changeCounts = () => learners.map(({ machine }) => machine.leaderships.length);
  const before = changeCounts();
  await world.run(20_000);
  expect(changeCounts()).toEqual(before);
  // Two others that vote at each interval, and two learners.
  expect((await trafficOf(world)).count).toBeLessThanOrEqual(7 * (1_000 / heartbeatMs));
  // While somebody writes now and then they hear of that, and of little else.
  world.frames.length = 0;
  for (let i = 0; i < 10; i++) {
    leader.machine.log.propose(Buffer.from("x"));
    await world.run(3 * heartbeatMs);
  }
  expect(world.frames.length).toBeLessThan(10 * 6 * names.length);
  await world.run(SETTLED_MS);
  // While they do not answer, they are not asked again and again.
  for (const { id } of learners) world.silenced.add(id);
  leader.machine.log.propose(Buffer.from("x"));
  await world.run(electionMs);
  expect((await trafficOf(world)).count).toBeLessThan(5 * names.length);
  world.silenced.clear();
  await world.run(SETTLED_MS);
  expect(learners.filter(({ machine }) => machine.applied < leader.machine.applied)).toEqual([]);
  // A read wakes a learner that has heard nothing for a while.
  const reads = learners.map(({ machine }) => machine.log.readIndex(100));
  expect(new Set(await Promise.all(reads))).toEqual(new Set([leader.machine.applied]));
  expect(changeCounts()).toEqual(before);

  kill(world, leader);
  await world.until(() => nodes.some((node) => node !== leader && node.leads));
  const next = nodes.find((node) => node !== leader && node.leads)?.id ?? null;
  expect(await world.until(() => followed().size === 1 && followed().has(next), 1_000)).toBe(true);
});

test("a replica that is opened late hears of its leader at once, also when nothing is written", async () => {
  const world = new World();
  const { nodes } = await startThree(world);
  const group = asGroupId("late");
  const [last, ...first] = nodes as [TestNode, ...TestNode[]];
  const machines = await hold(world, first, group);
  await world.until(() => isLed(machines));
  const leader = leaderOf(first, group);
  const { voters } = leader.consensus.configuration(group)!;
  const replica = replicaOfNode(last.id, 0);
  const target = makeConfiguration({ voters, learners: [replica] });
  await Promise.all([leader.consensus.changeMembers(group, target, 5_000), world.run(1_000)]);
  await world.run(10 * electionMs);
  await last.consensus.create(group, emptySnapshot());
  await last.consensus.open({
    ...{ group, replica, installed: null, appliedIndex: asLogIndex(0) },
    makeStateMachine: (log) => new Machine(world, log),
  });
  const knowsLeader = () => last.consensus.groupStatus(group)?.leader === leader.id;
  expect(await world.until(knowsLeader, 2 * electionMs)).toBe(true);
});
