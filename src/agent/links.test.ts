import { expect, test } from "bun:test";
import { asNodeId, type NodeId, replicaOfNode } from "../base/index.ts";
import { makeConfiguration } from "../domain/raft/index.ts";
import type { PeerHello } from "../ports/index.ts";
import { Links, type LinksParts } from "./links.ts";

const SELF = asNodeId("a");
const B = asNodeId("b");
const C = asNodeId("c");

function three(selfWeight = 1) {
  const voterOf = (node: NodeId, weight: number) => ({ replica: replicaOfNode(node, 0), weight });
  return makeConfiguration({ voters: [voterOf(SELF, selfWeight), voterOf(B, 1), voterOf(C, 1)] });
}

function linksAt() {
  const at = { nowMs: 0, lookMs: 0 };
  const clock = {
    wallMs: () => at.nowMs,
    monotonicMs: () => (at.nowMs += at.lookMs),
    after: () => ({ cancel: () => {} }),
  };
  return {
    at,
    links: new Links({ clock, self: SELF, roster: null, liveness: null } as unknown as LinksParts),
  };
}

const hello = (node: NodeId) => ({ node, protocolVersion: "1.0.0" }) as PeerHello;

test("a quorum is unseen for as long as the last one that was linked is gone", () => {
  const { at, links } = linksAt();
  links.linkUp(hello(B));
  links.linkUp(hello(C));
  expect(links.quorumUnseenMs(three())).toBe(0);
  at.nowMs = 1_000;
  links.linkDown(C);
  at.nowMs = 5_000;
  expect(links.quorumUnseenMs(three())).toBe(0);
  links.linkDown(B);
  at.nowMs = 8_000;
  expect(links.quorumUnseenMs(three())).toBe(3_000);
  links.linkUp(hello(C));
  expect(links.quorumUnseenMs(three())).toBe(0);
});

test("a node that just started has seen nobody since then, and one that outweighs all needs nobody", () => {
  const { at, links } = linksAt();
  at.nowMs = 700;
  expect(links.quorumUnseenMs(three())).toBe(700);
  expect(links.quorumUnseenMs(three(5))).toBe(0);
});

test("one of two nodes that is left alone knows it, however the clock goes on while it looks", () => {
  const { at, links } = linksAt();
  at.nowMs = 90_000;
  at.lookMs = 0.001;
  expect(links.quorumUnseenMs(three())).toBeGreaterThan(89_999);
  const [first, second] = three().voters;
  const two = makeConfiguration({ voters: [first, second].flatMap((one) => one ?? []) });
  expect(links.quorumUnseenMs(two)).toBeGreaterThan(89_999);
});

test("a node that is linked before it is on the member list is seen, until its link is gone", () => {
  const { at, links } = linksAt();
  at.nowMs = 1_000;
  links.linkUp(hello(B));
  links.membersChanged();
  expect(links.isUp(B)).toBe(true);
  expect(links.unseenMs(B)).toBe(0);
  links.linkDown(B);
  links.membersChanged();
  at.nowMs = 3_000;
  expect(links.unseenMs(B)).toBe(3_000);
});

test("a node that joins and has not started yet is not away for as long as this one runs", () => {
  let nowMs = 0;
  const members = [{ id: SELF }, { id: B }];
  const links = new Links({
    ...{ clock: { monotonicMs: () => nowMs }, self: SELF, liveness: null },
    roster: { members: { list: { members: () => members } } },
  } as unknown as LinksParts);
  nowMs = 60_000;
  members.push({ id: C });
  links.membersChanged();
  nowMs = 61_000;
  links.membersChanged();
  expect(links.unseenMs(B)).toBe(61_000);
  expect(links.unseenMs(C)).toBe(1_000);
});

test("of many members that are away a few are named, so that a status has room for them", () => {
  let nowMs = 0;
  const all = Array.from({ length: 200 }, (_, i) => ({ id: asNodeId(`n${i}`), state: "active" }));
  const members = { list: { members: () => all }, expelledBy: () => undefined, nameOf: String };
  const links = new Links({
    ...{ clock: { monotonicMs: () => nowMs }, self: SELF, roster: { members }, liveness: null },
    ...{ transport: { links: () => [] }, raft: {}, rights: { isParted: () => false } },
  } as unknown as LinksParts);
  nowMs = 60_000;
  const problems = links.problems();
  expect(problems).toHaveLength(11);
  expect(problems.at(-1)?.what).toBe("200 nodes are away in all");
});
