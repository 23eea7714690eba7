/** Whole networks of detectors under one seed: deaths, pauses, loss, restarts, partitions. */

import { describe, expect, test } from "bun:test";
import { asNodeId, type NodeId, SeededRandom } from "../../base/index.ts";
import type { LivenessMessage, Sign } from "./datagram.ts";
import { FailureDetector, type LivenessStep } from "./detector.ts";

interface Event {
  readonly atMs: number;
  readonly run: () => void;
}

interface SimNode {
  readonly id: NodeId;
  /** Monotonic clocks begin anywhere. */
  readonly aheadMs: number;
  detector: FailureDetector;
  /** Of its last datagram. */
  beat: number;
  /** Stands still until then. */
  pausedUntilMs: number;
  isRunning: boolean;
  wake: number;
  life: number;
  /** Verdicts of this node: when it found whom dead or alive. */
  readonly verdicts: { readonly atMs: number; readonly node: NodeId; readonly isAlive: boolean }[];
}

/** Beats begin with the time of day. */
const FIRST_BEAT = 1_800_000_000_000;

/** A heap would be quicker; buckets of a millisecond are simpler. */
class Network {
  readonly nodes: SimNode[];
  readonly random: SeededRandom;
  readonly #buckets = new Map<number, Event[]>();
  nowMs = 1_000;
  datagramCount = 0;
  lossShare = 0;
  /** Time that a datagram takes at most. */
  delayMsMax = 5;
  isCut: (a: NodeId, b: NodeId) => boolean = () => false;

  constructor(count: number, seed: number) {
    this.random = new SeededRandom(seed);
    const ids = Array.from({ length: count }, (_, i) => asNodeId(`node-${i}`));
    this.nodes = ids.map((id) => {
      const aheadMs = this.random.below(1_000);
      const state = { beat: 0, pausedUntilMs: 0, isRunning: true, wake: 0, life: 0, verdicts: [] };
      return { id, aheadMs, ...state, detector: this.#detector(id, FIRST_BEAT, aheadMs) };
    });
    for (const node of this.nodes) this.#begin(node);
  }

  #detector(self: NodeId, firstBeat: number, aheadMs: number): FailureDetector {
    const nowMs = this.nowMs + aheadMs;
    return new FailureDetector({ self, firstBeat, nowMs, random: this.random.fork() });
  }

  #begin(node: SimNode): void {
    node.detector.setPeers(
      this.nodes.map(({ id }) => id),
      this.nowMs + node.aheadMs,
    );
    this.#at(this.nowMs + this.random.below(200), node, () => this.#step(node));
  }

  kill(node: SimNode): void {
    node.isRunning = false;
    node.life++;
  }

  restart(node: SimNode, firstBeat: number): void {
    this.kill(node);
    node.isRunning = true;
    node.detector = this.#detector(node.id, firstBeat, node.aheadMs);
    this.#begin(node);
  }

  runTo(untilMs: number): void {
    for (; this.nowMs < untilMs; this.nowMs++) {
      const events = this.#buckets.get(this.nowMs);
      // New events of the same millisecond are appended while this runs.
      if (events !== undefined) for (const event of events) event.run();
      this.#buckets.delete(this.nowMs);
    }
  }

  /** On a node: after its pause, and not in its next life. */
  #at(atMs: number, node: SimNode, run: () => void): void {
    const { life } = node;
    const due = () => {
      if (!node.isRunning || node.life !== life) return;
      if (this.nowMs < node.pausedUntilMs) this.#add(node.pausedUntilMs, due);
      else run();
    };
    this.#add(atMs, due);
  }

  #add(atMs: number, run: () => void): void {
    const ms = Math.max(this.nowMs, Math.ceil(atMs));
    const events = this.#buckets.get(ms) ?? [];
    events.push({ atMs: ms, run });
    this.#buckets.set(ms, events);
  }

  #step(node: SimNode): void {
    this.#act(node, node.detector.step(this.nowMs + node.aheadMs));
  }

  #act(node: SimNode, { changes, sends, wakeAtMs }: LivenessStep): void {
    for (const change of changes) node.verdicts.push({ atMs: this.nowMs, ...change });
    for (const { message, to } of sends) this.#send(node.id, to, message);
    const wake = ++node.wake;
    this.#at(Math.max(this.nowMs + 1, wakeAtMs - node.aheadMs), node, () => {
      if (node.wake === wake) this.#step(node);
    });
  }

  /** A hostile member tells every node something about every other one. */
  lie(liar: SimNode, said: Omit<Sign, "node" | "beat">, beatOf: (node: SimNode) => number): void {
    for (const { id } of this.nodes) {
      const others = this.nodes.filter((node) => node !== liar);
      const signs = others.map((node) => ({ node: node.id, beat: beatOf(node), ...said }));
      const message = { kind: "news", number: 0, subject: null, signs } as const;
      if (id !== liar.id)
        this.#send(liar.id, id, { ...message, beat: FIRST_BEAT + 1e6 + this.nowMs });
    }
  }

  #send(from: NodeId, to: NodeId, message: LivenessMessage): void {
    this.datagramCount++;
    nodeAt(this, numberOf(from)).beat = message.beat;
    const node = nodeAt(this, numberOf(to));
    if (this.isCut(from, to)) return;
    if (this.random.float() < this.lossShare) return;
    this.#at(this.nowMs + 1 + this.random.below(this.delayMsMax), node, () =>
      this.#act(node, node.detector.receive(from, message, this.nowMs + node.aheadMs)),
    );
  }
}

function numberOf(id: NodeId): number {
  return Number(id.slice("node-".length));
}

function nodeAt(network: Network, index: number): SimNode {
  const node = network.nodes[index];
  if (node === undefined) throw new RangeError(`no node ${index}`);
  return node;
}

describe.each([
  [2, 20],
  [3, 20],
  [5, 20],
  [20, 10],
  [100, 2],
])("%d nodes", (count, seedCount) => {
  test("a killed node is dead for all others within 2.5 s, and nobody else is", () => {
    for (let seed = 1; seed <= seedCount; seed++) {
      const network = new Network(count, seed);
      network.lossShare = 0.01;
      network.runTo(5_000 + network.random.below(500));
      const victim = nodeAt(network, 1);
      const killedMs = network.nowMs;
      network.kill(victim);
      network.runTo(killedMs + 2_500);
      for (const { id, verdicts } of network.nodes) {
        const dead = verdicts.map(({ node }) => node);
        expect([seed, id, dead]).toEqual([seed, id, id === victim.id ? [] : [victim.id]]);
      }
    }
  });

  test("a node that pauses for 2 s is dead for nobody, and nobody is for it", () => {
    for (let seed = 1; seed <= seedCount; seed++) {
      const network = new Network(count, seed);
      network.runTo(3_000);
      for (let pauses = 0; pauses < 5; pauses++) {
        nodeAt(network, network.random.below(count)).pausedUntilMs = network.nowMs + 2_000;
        network.runTo(network.nowMs + 3_000 + network.random.below(1_000));
      }
      expect([seed, network.nodes.flatMap(({ verdicts }) => verdicts)]).toEqual([seed, []]);
    }
  });

  test("a dead node that starts again is alive for all at once, also with a clock that went back", () => {
    const network = new Network(count, 7);
    network.runTo(3_000);
    const node = nodeAt(network, 0);
    network.kill(node);
    network.runTo(8_000);
    network.restart(node, 1);
    network.runTo(8_000 + 500 * count);
    for (const other of network.nodes.slice(1)) {
      expect(other.verdicts.map(({ isAlive }) => isAlive)).toEqual([false, true]);
    }
  });
});

test("the two sides of a partition find each other dead, and alive again when it heals", () => {
  const network = new Network(10, 3);
  const side = (id: NodeId) => numberOf(id) < 4;
  network.runTo(3_000);
  network.isCut = (a, b) => side(a) !== side(b);
  network.runTo(8_000);
  const others = (id: NodeId) => network.nodes.filter((node) => side(node.id) !== side(id));
  for (const { detector, id } of network.nodes) {
    for (const other of others(id)) expect(detector.isAlive(other.id)).toBe(false);
  }
  network.isCut = () => false;
  network.runTo(12_000);
  for (const { detector, id } of network.nodes) {
    for (const other of others(id)) expect(detector.isAlive(other.id)).toBe(true);
  }
});

test.each([
  ["the highest there is", () => Number.MAX_SAFE_INTEGER],
  ["as high as others believe at once", ({ beat }: SimNode) => beat + 900],
  ["as high as they believe themselves", ({ beat }: SimNode) => beat + 190_000],
])("a member that makes up beats of others, %s, gets none of them called dead", (_, beatOf) => {
  const network = new Network(12, 9);
  network.runTo(3_000);
  const liar = nodeAt(network, 11);
  for (let times = 0; times < 50; times++) {
    const said = { ageMs: times % 2 === 0 ? 0 : 2_000, isSuspected: times % 3 > 0 };
    network.lie(liar, said, beatOf);
    network.runTo(network.nowMs + 200);
  }
  const honest = network.nodes.slice(0, 11);
  expect(honest.flatMap(({ verdicts }) => verdicts)).toEqual([]);
  network.kill(liar);
  const restarted = nodeAt(network, 0);
  network.restart(restarted, FIRST_BEAT + network.nowMs);
  network.runTo(network.nowMs + 5_000);
  const victim = nodeAt(network, 1);
  network.kill(victim);
  network.runTo(network.nowMs + 2_500);
  for (const { id, verdicts } of honest) {
    const dead = verdicts.map(({ node }) => node);
    expect([id, dead]).toEqual([id, id === victim.id ? [liar.id] : [liar.id, victim.id]]);
  }
});

test("a thousand nodes: one death is known to all within 2.5 s, at ten datagrams a second from each", () => {
  const network = new Network(1_000, 11);
  network.runTo(3_000);
  const idle = network.datagramCount / 2 / 1_000;
  const victim = nodeAt(network, 500);
  network.kill(victim);
  network.runTo(5_500);
  const unaware = network.nodes.filter(({ verdicts }) => verdicts.length !== 1);
  expect(unaware.map(({ id }) => id)).toEqual([victim.id]);
  console.log(`1,000 nodes: ${idle.toFixed(1)} datagrams a second from each`);
  expect(idle).toBeLessThan(12);
}, 60_000);

/** Datagrams that each node sends in a second, and the number of verdicts, until this time. */
function costUntil(network: Network, untilMs: number) {
  const verdictCount = () => network.nodes.flatMap(({ verdicts }) => verdicts).length;
  const [beganMs, sent, judged] = [network.nowMs, network.datagramCount, verdictCount()];
  network.runTo(untilMs);
  const perSecond = (1_000 * (network.datagramCount - sent)) / (untilMs - beganMs);
  return { datagrams: perSecond / network.nodes.length, verdicts: verdictCount() - judged };
}

test.each([400, 1_000, 3_000])(
  "when datagrams take up to %d ms, nodes send about as many as usual and call nobody dead",
  (delayMs) => {
    const network = new Network(30, 5);
    network.runTo(3_000);
    network.delayMsMax = delayMs;
    network.runTo(20_000);
    const { datagrams, verdicts } = costUntil(network, 40_000);
    expect(datagrams).toBeLessThan(15);
    expect(verdicts).toBe(0);

    // Afterwards a death is known as soon as before.
    network.delayMsMax = 5;
    network.runTo(100_000);
    const victim = nodeAt(network, 1);
    network.kill(victim);
    expect(costUntil(network, 102_500).verdicts).toBe(29);
  },
);

test("a node that stalls again and again is called dead once, and when it really is", () => {
  const network = new Network(20, 5);
  const busy = nodeAt(network, 1);
  for (let times = 0; times < 8; times++) {
    network.runTo(network.nowMs + 6_000);
    busy.pausedUntilMs = network.nowMs + 4_000;
  }
  network.runTo(network.nowMs + 6_000);
  network.kill(busy);
  network.runTo(network.nowMs + 7_500);
  for (const { verdicts } of network.nodes.filter((node) => node !== busy)) {
    expect(verdicts.map(({ isAlive }) => isAlive)).toEqual([false, true, false]);
  }
});

test("a node that has nobody to watch sleeps, and is not late when it has", () => {
  const [self, other] = [asNodeId("node-0"), asNodeId("node-1")];
  const detector = new FailureDetector({
    ...{ self, firstBeat: 1, nowMs: 0, random: new SeededRandom(1) },
  });
  detector.setPeers([self], 0);
  expect(detector.step(0).wakeAtMs).toBe(Number.POSITIVE_INFINITY);
  detector.setPeers([self, other], 60_000);
  expect(detector.step(60_000).sends.map(({ to }) => to)).toEqual([other]);
  expect(detector.step(60_300).sends.some(({ message }) => message.kind === "probe")).toBe(true);
  detector.step(60_600);
  for (let nowMs = 60_700; nowMs < 62_900; nowMs += 50) detector.step(nowMs);
  expect(detector.isAlive(other)).toBe(false);
});
