import { afterEach, expect, test } from "bun:test";
import { asLogIndex, asReplicaId, asTerm } from "../../base/index.ts";
import { FrameWriter } from "./frame.ts";
import {
  configurationOf,
  GROUP,
  kill,
  startThree,
  stopAll,
  type TestNode,
  World,
} from "./testing/consensus-world.ts";

afterEach(stopAll);

/** Claims to lead a later term. */
function depose(node: TestNode, by: TestNode, laterTerm: number): void {
  const writer = new FrameWriter({ epoch: 1 });
  writer.add(GROUP, {
    ...{ kind: "heartbeat", from: asReplicaId(by.id), to: asReplicaId(node.id) },
    ...{ term: asTerm(laterTerm), commit: asLogIndex(0), round: 0 },
    ...{ wantsReply: false, offersQuiet: false },
  });
  for (const frame of writer.takeFrames()) node.consensus.receive(by.id, frame);
}

test.each(["the leader", "a follower"])(
  "%s cannot delay its removal by deposing whoever leads the others",
  async (role) => {
    const world = new World();
    const { followers, leader } = await startThree(world);
    const hostile = role === "the leader" ? leader : followers[0]!;
    const others = [leader, ...followers].filter((node) => node !== hostile);
    const target = configurationOf(others.map(({ id }) => id));
    world.silenced.add(hostile.id);
    world.removing.add(hostile.id);
    const startMs = world.nowMs;
    let term = 0;
    let isOut = false;
    const attack = () => {
      const led = others.map((node) => node.machine.log.leadership());
      // It goes on as the leader of a term until the others have another one.
      if (led.some((one) => one.leader !== null && one.leader !== hostile.id)) {
        term = Math.max(...led.map((one) => one.term)) + 1;
      }
      for (const node of others) if (term > 0) depose(node, hostile, term);
      const next = others.find((node) => node.leads);
      next?.consensus.changeMembers(GROUP, target, 5_000).then(
        () => (isOut = true),
        () => {},
      );
      if (!isOut) world.after(10, attack);
    };
    attack();
    expect(await world.until(() => isOut, 10_000)).toBe(true);
    expect(world.nowMs - startMs).toBeLessThan(2_000);
  },
);

test.each(["shunned", "being removed"])(
  "a leader that is %s cannot stay by claiming each term in which others stand",
  async (how) => {
    const world = new World();
    const { followers, leader } = await startThree(world);
    world.silenced.add(leader.id);
    if (how === "being removed") world.removing.add(leader.id);
    for (const { consensus, machine } of followers) {
      if (how === "shunned") machine.log.shun(leader.id, "a test");
      else consensus.disown(GROUP, machine.log.leadership().term, "a test");
    }
    // Its claim reaches a candidate before any vote does.
    const deliver = world.deliver.bind(world);
    world.deliver = (from, to, payload) => {
      const node = followers.find(({ id }) => id === from);
      if (node?.consensus.groupStatus(GROUP)?.role === "candidate") {
        setImmediate(() => depose(node, leader, node.machine.log.leadership().term));
      }
      return deliver(from, to, payload);
    };
    expect(await world.until(() => followers.some((node) => node.leads), 2_000)).toBe(true);
  },
);

test("a shunned node's vote still elects another one", async () => {
  const world = new World();
  const { followers, leader } = await startThree(world);
  const [other, dead] = followers as [TestNode, TestNode];
  kill(world, dead);
  other.machine.log.shun(leader.id, "a test");
  expect(await world.until(() => other.leads, 5_000)).toBe(true);
});
