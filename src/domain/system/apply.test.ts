/** Attacks first: what a removed node, a miner, a joiner and one hostile validator cannot do. */

import { describe, expect, test } from "bun:test";
import { asNetworkId } from "../../base/index.ts";
import { grantChainCodec, type NodeKey, signGrantStatement } from "../identity/index.ts";
import { decisionParticipants, signStatement } from "../trust/index.ts";
import {
  apply,
  decodeState,
  encodeState,
  genesisState,
  isSqlTokenRevoked,
  removalVote,
  signCommand,
  tokenIdOf,
} from "./index.ts";
import { ANNOUNCEMENT, keyOf, SystemWorld } from "./testing/system-world.ts";

const [founder, ben, cleo, dora] = [keyOf(1), keyOf(2), keyOf(3), keyOf(4)];
const [stranger, token, miner] = [keyOf(5), keyOf(6), keyOf(7)];

/** A founder of tier 0, validators of tier 1, a miner. */
function home(): SystemWorld {
  const world = new SystemWorld([founder]);
  for (const key of [ben, cleo, dora]) world.admit(key, founder);
  world.admit(miner, founder, { class: "rhizomorph", role: "miner" });
  return world;
}

function shutOut(world: SystemWorld, node = ben): void {
  expect(world.tell(founder, "remove", { node: node.nodeId })).toBe("ok");
  expect(world.tell(founder, "letGo", { node: node.nodeId })).toBe("ok");
}

describe("who was shut out", () => {
  test("makes no token and no member, and never comes back", () => {
    const world = home();
    expect(world.invite(ben, token)).toBe("ok");
    shutOut(world);
    expect(world.join(stranger, token)).toBe("BAD_TOKEN");
    expect(world.invite(ben, keyOf(8), { tier: 2 })).toBe("FORBIDDEN");
    expect(world.invite(founder, keyOf(9))).toBe("ok");
    expect(world.join(ben, keyOf(9))).toBe("NOT_A_MEMBER");
    expect(world.tell(ben, "announce", ANNOUNCEMENT)).toBe("NOT_A_MEMBER");
  });

  test("has no right from the moment on at which it is being removed", () => {
    const world = home();
    world.ask(founder, "remove", { node: ben.nodeId });
    expect(world.member(ben).state).toBe("removing");
    expect(world.invite(ben, token)).toBe("FORBIDDEN");
    expect(world.tell(ben, "remove", { node: miner.nodeId })).toBe("FORBIDDEN");
    expect(world.tell(ben, "leave", {})).toBe("NOT_A_MEMBER");
    expect(world.member(ben).state).toBe("removing");
  });

  test("left, and comes back with a new token only; what it said before does not count again", () => {
    const world = home();
    const left = world.signed(ben, "leave", {});
    world.apply(left);
    world.ask(cleo, "letGo", { node: ben.nodeId });
    expect(world.state.revoked.get(ben.nodeId)?.reason).toBe("left");
    world.admit(ben, founder);
    expect(world.apply(left)).toMatchObject({ ok: false, code: "CONFLICT" });
    expect(world.member(ben).state).toBe("active");
  });
});

describe("a miner", () => {
  test("speaks for nobody but itself", () => {
    const world = home();
    expect(world.invite(miner, token, { tier: 2 })).toBe("FORBIDDEN");
    expect(world.tell(miner, "remove", { node: ben.nodeId })).toBe("FORBIDDEN");
    expect(world.tell(miner, "letGo", { node: ben.nodeId })).toBe("FORBIDDEN");
    const id = "0123456789abcdef";
    expect(world.tell(miner, "noteSqlToken", { id, mode: "rw", expiresAtMs: null })).toBe(
      "FORBIDDEN",
    );
    expect(world.tell(miner, "keepRelease", { files: [] })).toBe("FORBIDDEN");
    expect(world.tell(miner, "announce", { ...ANNOUNCEMENT, name: "attic" })).toBe("ok");
    expect(world.member(miner).name).toBe("attic");
  });
});

describe("one hostile validator", () => {
  test("invites nobody of its own tier or above, whatever it signs", () => {
    const world = home();
    for (const tier of [0, 1] as const)
      expect(world.invite(ben, token, { tier })).toBe("FORBIDDEN");
    const forged = world.voucher(ben, token, { tier: 1 });
    expect(world.tell(cleo, "invite", { voucher: forged, uses: 1 })).toBe("FORBIDDEN");
  });

  test("throws out no equal and no better, also with a crowd of its own guests", () => {
    const world = home();
    for (let i = 20; i < 30; i++) {
      world.admit(keyOf(i), ben);
      world.ask(keyOf(i), "remove", { node: cleo.nodeId });
      world.ask(keyOf(i), "remove", { node: founder.nodeId });
    }
    world.ask(ben, "remove", { node: cleo.nodeId });
    world.ask(ben, "remove", { node: founder.nodeId });
    expect(world.member(cleo).state).toBe("active");
    expect(world.member(founder).state).toBe("active");
    expect(world.tell(ben, "letGo", { node: cleo.nodeId })).toBe("FORBIDDEN");
  });

  test("fills the list neither with machines that do not exist nor with long addresses", () => {
    const world = home();
    world.invite(ben, token, { uses: 1_000 });
    const guests = Array.from({ length: 501 }, (_, i) => world.join(keyOf(1_000 + i), token));
    expect(guests.filter((verdict) => verdict === "ok")).toHaveLength(500);
    expect(guests.at(-1)).toBe("NETWORK_FULL");
    // Others still let in whom they like.
    world.admit(keyOf(31), cleo);
    const addresses = Array.from({ length: 16 }, (_, i) => `${i}${"x".repeat(240)}:1`);
    expect(world.tell(ben, "announce", { ...ANNOUNCEMENT, addresses })).toBe("MALFORMED");
  });

  test("sets no token back: a spent one stays spent, and its number of uses never rises", () => {
    const world = home();
    world.invite(founder, token);
    expect(world.join(stranger, token)).toBe("ok");
    expect(world.join(keyOf(30), token)).toBe("TOKEN_USED");
    expect(world.invite(founder, token, { uses: 999 })).toBe("BAD_ARGUMENT");
    expect(world.invite(ben, token, { uses: 999 })).toBe("BAD_ARGUMENT");
    expect(world.state.tokens.get(tokenIdOf(token.publicKey))).toMatchObject({ usesLeft: 0 });
  });

  test("cannot speak in another's name, for another network or twice", () => {
    const world = home();
    const genuine = world.signed(cleo, "leave", {});
    const { payload } = genuine;
    const forged = { payload, signature: world.signed(ben, "leave", {}).signature };
    expect(world.apply(forged)).toMatchObject({ ok: false, code: "FORBIDDEN" });
    const other = { network: asNetworkId("ab".repeat(32)), seq: 2 ** 50 } as const;
    const foreign = signCommand(cleo, { ...other, type: "leave", said: {} });
    expect(world.apply(foreign)).toMatchObject({ ok: false, code: "WRONG_NETWORK" });
    const first = world.signed(cleo, "announce", { ...ANNOUNCEMENT, name: "old" });
    expect(world.apply(first).ok).toBe(true);
    expect(world.tell(cleo, "announce", { ...ANNOUNCEMENT, name: "new" })).toBe("ok");
    expect(world.apply(first)).toMatchObject({ ok: false, code: "CONFLICT" });
    expect(world.member(cleo).name).toBe("new");
  });
});

describe("a dead founder", () => {
  test("is removed by more than half of the others, and not before", () => {
    const world = home();
    expect(world.tell(ben, "remove", { node: founder.nodeId })).toBe("ok");
    expect(removalVote(world.state, founder.nodeId)).toMatchObject({ needed: 2 });
    expect(world.member(founder).state).toBe("active");
    expect(world.tell(ben, "remove", { node: founder.nodeId })).toBe("ok");
    expect(world.member(founder).state).toBe("active");
    expect(world.tell(cleo, "remove", { node: founder.nodeId })).toBe("ok");
    expect(world.member(founder).state).toBe("removing");
  });

  test("of two validators neither throws the other out", () => {
    const world = new SystemWorld([founder]);
    world.admit(ben, founder);
    world.ask(ben, "remove", { node: founder.nodeId });
    expect(world.member(founder).state).toBe("active");
  });
});

describe("join()", () => {
  test("counts a use, and gives the same grant to who asks again with another reply key", () => {
    const world = home();
    world.invite(founder, token, { uses: 2 });
    expect(world.join(stranger, token)).toBe("ok");
    const { grant } = world.member(stranger);
    expect(world.join(stranger, token)).toBe("ok");
    expect(world.member(stranger).grant).toEqual(grant);
    expect(world.state.tokens.get(tokenIdOf(token.publicKey))).toMatchObject({ usesLeft: 1 });
    world.invite(founder, keyOf(31));
    expect(world.join(stranger, keyOf(31))).toBe("ALREADY_MEMBER");
  });

  test("refuses what is late, unknown, withdrawn, or a grant that no token stands for", () => {
    const world = home();
    expect(world.join(stranger, token)).toBe("BAD_TOKEN");
    world.invite(founder, token, { ttlMs: 1_000 });
    world.timeMs += 1_000;
    expect(world.join(stranger, token)).toBe("TOKEN_EXPIRED");
    world.invite(founder, keyOf(32));
    expect(world.tell(ben, "withdrawToken", { id: tokenIdOf(keyOf(32).publicKey) })).toBe(
      "FORBIDDEN",
    );
    expect(world.tell(founder, "withdrawToken", { id: tokenIdOf(keyOf(32).publicKey) })).toBe("ok");
    expect(world.join(stranger, keyOf(32))).toBe("BAD_TOKEN");
    const late = world.joining(stranger, token);
    world.timeMs += 3_600_000;
    expect(world.tell(stranger, "join", late)).toBe("CLOCK_OFF");
  });

  test("makes a grant that holds with the genesis document alone", () => {
    const world = home();
    world.admit(stranger, ben);
    expect(world.member(stranger)).toMatchObject({ tier: 2, role: "validator" });
    expect(world.member(stranger).grant.length).toBeGreaterThan(
      grantChainCodec.encode({ member: stranger.nodeId, links: [] }).length,
    );
  });
});

describe("decide()", () => {
  const participants = decisionParticipants(
    new Map([founder, ben, cleo, dora].map(({ nodeId }) => [nodeId, 1])),
  );
  const opening = (world: SystemWorld, operation: number, named = participants) =>
    signStatement(ben, {
      ...{ network: world.network.id, operation, author: ben.nodeId, participants: named },
      ...{ type: "open", kind: "release", subject: "0.2.0", commitMs: 60_000, revealMs: 1_000 },
    });

  test("numbers decisions without a gap, and keeps ends out that come too early", () => {
    const world = home();
    expect(world.tell(ben, "decide", { saying: opening(world, 5) })).toBe("CONFLICT");
    expect(world.tell(ben, "decide", { saying: opening(world, 1) })).toBe("ok");
    expect(world.tell(cleo, "decide", { saying: opening(world, 2) })).toBe("FORBIDDEN");
    const end = signStatement(cleo, {
      ...{ network: world.network.id, operation: 1, author: cleo.nodeId, type: "deadline" },
    });
    expect(world.tell(cleo, "decide", { saying: end })).toBe("CONFLICT");
    world.timeMs += 60_000;
    expect(world.tell(cleo, "decide", { saying: end })).toBe("ok");
    expect(world.tell(cleo, "decide", { saying: end })).toBe("CONFLICT");
    expect(world.state.sayings.map(({ seq }) => seq)).toEqual([1, 2]);
  });

  test("lets only a participant open one, with weights of which none outvotes the others", () => {
    const world = home();
    const heavy = participants.map((one, i) => ({ ...one, weight: i === 0 ? 9 : 1 }));
    const others = participants.filter(({ node }) => node !== ben.nodeId);
    for (const named of [heavy, others]) {
      expect(world.tell(ben, "decide", { saying: opening(world, 1, named) })).toBe("FORBIDDEN");
    }
    expect(world.state.sayings).toEqual([]);
  });
});

test("SQL tokens are listed, revoked one by one, and stay revoked when their node comes back", () => {
  const world = home();
  const id = "0123456789abcdef";
  world.ask(ben, "noteSqlToken", { id, mode: "rw", expiresAtMs: null });
  expect(world.tell(cleo, "withdrawToken", { id })).toBe("FORBIDDEN");
  expect(world.tell(ben, "withdrawToken", { id })).toBe("ok");
  world.ask(ben, "leave", {});
  world.ask(founder, "letGo", { node: ben.nodeId });
  world.invite(founder, token);
  expect(world.join(ben, token)).toBe("ok");
  world.invite(founder, keyOf(33));
  expect(world.state.tokens.get(id)).toMatchObject({ isRevoked: true });
});

describe("tokens that were made with an operator's token", () => {
  const idOf = (count: number) => count.toString(16).padStart(16, "0");
  const make = (world: SystemWorld, by: NodeKey, count: number, maker?: [number, NodeKey]) =>
    world.tell(by, "noteSqlToken", {
      ...{ id: idOf(count), mode: "operator", expiresAtMs: null },
      ...(maker && { madeWith: { id: idOf(maker[0]), issuer: maker[1].nodeId } }),
    });
  const revoked = (world: SystemWorld, ...counts: number[]) =>
    counts.map((count) => isSqlTokenRevoked(world.state, idOf(count)));

  test("are revoked with it, and so are theirs", () => {
    const world = home();
    make(world, founder, 1);
    make(world, ben, 2, [1, founder]);
    make(world, ben, 3, [2, ben]);
    make(world, ben, 4);
    const madeWith = { id: idOf(3), issuer: ben.nodeId };
    world.ask(ben, "invite", { voucher: world.voucher(ben, token), uses: 1, madeWith });
    world.ask(founder, "withdrawToken", { id: idOf(1) });
    expect(revoked(world, 1, 2, 3, 4)).toEqual([true, true, true, false]);
    expect(world.join(stranger, token)).toBe("BAD_TOKEN");
    expect(make(world, ben, 5, [3, ben])).toBe("UNAUTHORIZED");
  });

  test("are revoked when the node is removed that signed it, also without recording it", () => {
    const world = home();
    world.admit(stranger, ben);
    make(world, stranger, 2, [1, ben]);
    expect(revoked(world, 2)).toEqual([false]);
    world.ask(founder, "remove", { node: ben.nodeId });
    expect(revoked(world, 2)).toEqual([true]);
  });

  test("leave room for new ones once they are revoked", () => {
    const world = home();
    make(world, founder, 0);
    for (let i = 1; i < 500; i++) make(world, founder, i, [0, founder]);
    expect(make(world, founder, 500)).toBe("OVERLOADED");
    world.ask(founder, "withdrawToken", { id: idOf(0) });
    expect(make(world, founder, 500)).toBe("ok");
  });
});

test("a state is the same after it was encoded, and so is what follows from it", () => {
  const world = home();
  world.invite(founder, token, { uses: 3 });
  world.ask(ben, "noteSqlToken", { id: "0123456789abcdef", mode: "ro", expiresAtMs: 5 });
  shutOut(world, cleo);
  const copy = decodeState(encodeState(world.state));
  expect(encodeState(copy)).toEqual(encodeState(world.state));
  const next = world.signed(stranger, "join", world.joining(stranger, token));
  const { timeMs } = world;
  const [a, b] = [apply(world.state, next, { timeMs }), apply(copy, next, { timeMs })];
  if (!a.ok || !b.ok) throw new Error("refused");
  expect(encodeState(a.state)).toEqual(encodeState(b.state));
  expect(genesisState(world.network).members.size).toBe(1);
});

test("whoever signs a grant by itself makes no member of it", () => {
  const world = home();
  const statement = signGrantStatement(ben, {
    ...{ networkId: world.network.id, subject: stranger.publicKey, class: "sclerotium" },
    ...{ role: "validator", tier: 2, serial: "x", issuedAtMs: 0, expiresAtMs: null },
    ...{ redeemByMs: null, sponsor: ben.nodeId },
  });
  expect(world.tell(ben, "invite", { voucher: statement, uses: 1 })).toBe("BAD_ARGUMENT");
  expect(world.tell(stranger, "announce", ANNOUNCEMENT)).toBe("NOT_A_MEMBER");
});
