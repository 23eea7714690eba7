/** What other members can make a node believe about its own place in the network. */

import { expect, test } from "bun:test";
import { asLogIndex, asTerm, type NodeId, replicaOfNode } from "../base/index.ts";
import { nodeKeyFromSeed } from "../domain/identity/index.ts";
import { makeConfiguration } from "../domain/raft/index.ts";
import { type Member, memberListCodec, standingCodec } from "../domain/system/index.ts";
import { Members } from "./members.ts";
import { Recovery } from "./recovery.ts";

const [SELF, LOST, MINER, VALIDATOR] = [1, 2, 3, 4].map(
  (n) => nodeKeyFromSeed(new Uint8Array(32).fill(n)).nodeId,
) as [NodeId, NodeId, NodeId, NodeId];
const clock = { wallMs: () => 0, monotonicMs: () => 0, after: () => ({ cancel: () => {} }) };
const ELSEWHERE = "another node 2026-12-24T08:00:00.000Z";

function member(id: NodeId): Member {
  return {
    ...{ id, name: "", addresses: [], apiAddresses: [], multiaddrs: [], validatorWeight: 1 },
    ...{ version: "1.0.0", class: "sclerotium", role: id === MINER ? "miner" : "validator" },
    ...{ tier: 1, state: "active", replicaLife: 0, joinedAtMs: 0 },
  };
}

/** A node whose links with `refusing` are refused with `code`. */
function membersOf(
  listed: readonly NodeId[],
  refusing: readonly NodeId[] = [],
  code = "",
): Members {
  const list = { lineage: "", members: listed.map(member), revoked: [], asOf: asLogIndex(1) };
  const links = refusing.map((node) => ({ node, state: "down", lastErrorCode: code }));
  const members = new Members({
    ...{ clock, logger: console, state: { key: { nodeId: SELF } } },
    directory: { read: () => memberListCodec.encode(list), write: () => {} },
    ...{ node: { membersChanged: () => {} }, transport: { links: () => links } },
  } as unknown as ConstructorParameters<typeof Members>[0]);
  members.start();
  return members;
}

/** The survey of a node that has lost its quorum and is still linked with `others`, who all report `standing`. */
function surveyAmong(others: readonly NodeId[], standing: object, lineage = "") {
  const members = membersOf([SELF, LOST, ...others]);
  for (const node of others) members.admit({ node, lineage, wallMs: 0 } as never);
  const voters = [SELF, LOST].map((node) => ({ replica: replicaOfNode(node, 0), weight: 1 }));
  const isUp = (node: NodeId) => node !== LOST;
  const report = { isLed: false, leads: false, askersLife: 0, linked: [], mayVote: true };
  const recovery = new Recovery({
    ...{ directory: { read: () => null }, grant: { member: SELF }, logger: console },
    links: { isUp, unseenMs: () => 90_000, quorumUnseenMs: () => 90_000 },
    log: { termOf: () => asTerm(1) },
    membership: members.list,
    raft: {
      isLed: false,
      consensus: {
        configuration: () => makeConfiguration({ voters }),
        groupStatus: () => ({ lastIndex: asLogIndex(5) }),
      },
    },
    state: { network: { genesis: { name: "test" } } },
    system: { state: () => ({ shards: new Map() }) },
    transport: {
      request: async () => standingCodec.encode({ ...report, positions: [], ...standing }),
    },
  } as unknown as ConstructorParameters<typeof Recovery>[0]);
  return recovery.survey();
}

const AHEAD = { isLed: true, leads: true, askersLife: 1 };
const LONGER = { positions: [{ term: asTerm(9), index: asLogIndex(9) }] };

test("a node that has lost its quorum follows validators only, and no miner keeps it from going on", async () => {
  const lies = [[AHEAD, ELSEWHERE], [{ isLed: true }], [{ linked: [LOST] }], [LONGER]] as const;
  for (const [lie, lineage] of lies) {
    expect(await surveyAmong([MINER], lie, lineage)).toMatchObject({ step: "begin", lost: [LOST] });
  }
  const followed = await surveyAmong([VALIDATOR], AHEAD, ELSEWHERE);
  expect(followed).toMatchObject({ step: "follow", node: VALIDATOR });
});

test("a node is expelled by the word of a validator, not of a miner, and not while it has a quorum", () => {
  const all = [SELF, MINER, VALIDATOR];
  for (const code of ["NOT_A_MEMBER", "FORBIDDEN", "PARTED"]) {
    expect(membersOf(all, [MINER], code).expelledBy()).toBeUndefined();
    const members = membersOf(all, [MINER, VALIDATOR], code);
    expect(members.expelledBy()?.node).toBe(VALIDATOR);
    members.follow({ isCurrent: true } as never);
    expect(members.expelledBy()).toBeUndefined();
  }
});
