/**
 * Decides which nodes are alive, as one node sees it: SWIM (Das, Gupta, Motivala, 2002) with Lifeguard's care for slow observers (Dadgar,
 * Phillips, Currey, 2018). Pure: time comes in, datagrams and verdicts go out.
 *
 * SWIM's incarnation number is a beat here: every datagram of a node carries a higher one. So a suspicion can say how long ago the last
 * sign of life was heard anywhere, and all nodes reach their verdict at the same moment: SILENCE_MS after that sign, no matter when the
 * suspicion reached them. A node that pauses for two seconds still has time to answer; one that died is dead for all within 2.5 seconds.
 * DESIGN.md has the arithmetic.
 *
 * Only a node itself can raise its beat by more than it can have sent meanwhile, as when it starts again. Another one that reports this
 * may be lying, so the node is asked.
 *
 * Over 400 lines, because each rule for a verdict depends on the others.
 */

import { type NodeId, type Random, untilTurnMs } from "../../base/index.ts";
import { type LivenessMessage, SIGNS_PER_MESSAGE_MAX, type Sign } from "./datagram.ts";

/** The time between two probes by one node. Each probe is also a sign of life of the node that sends it. */
export const PROBE_EVERY_MS = 200;
/** A probe that has no answer after this is repeated through others, and counts as failed after as long again. */
const ANSWER_MS = 250;
/** A node that has been silent for so long is dead, if somebody's probe of it has failed as well. */
export const SILENCE_MS = 2_400;
/** A sign of life that is no older than this contradicts a suspicion. Shorter than a failed probe takes. */
const FRESH_MS = 400;
/** Minimum time from a suspicion to the verdict, so that nodes with a newer sign of life can contradict it. */
const HEARING_MS = 400;
/**
 * Minimum time between two datagrams of one kind that no probe asks for. Without it, news on an overloaded machine is
 * answered with more news, until the machine does nothing else.
 */
const NEWS_EVERY_MS = 200;
/** Number of nodes that are asked to repeat a failed probe, and of nodes that get news at once. */
const HELPER_COUNT = 3;
/** If a step comes later than planned by more than this, this process was paused. */
const LATE_MS = 100;
/** Half-life of the extra time that others get to answer after this process was paused. */
const LATENESS_HALF_LIFE_MS = 5_000;
/** The usual answer time is the median of this many answers, so that one slow peer does not change it. */
const TIMED_COUNT = 7;
/** Limit for the extra time that all get while answers are slow. */
const SLOWNESS_MAX_MS = 10_000;
/** Answers to this many recent probes are timed, even if the probes have failed meanwhile. */
const AWAITED_MAX = 64;
/**
 * A node that was called dead but had only stalled may be silent for this much longer, for a while. Each verdict closes its links,
 * and opening them again is more work for a node that already has too much.
 */
const EXCUSED_MS = 5_000;
const EXCUSED_FOR_MS = 60_000;
/** Datagrams that a node may have sent while its last one was underway. After that, it sends less than one in a millisecond. */
const UNDERWAY_MAX = 1_000;
/** How much a suspicion can raise a node's beat. A liar would need decades to use up all numbers. */
const RAISE_MAX = 1_000_000;
/** Each node sends a piece of news this many times the logarithm of the number of nodes. */
const TELLING_FACTOR = 3;

/** The result of each call: messages to send, changed verdicts, and when to call `step`. */
export interface LivenessStep {
  readonly sends: readonly { readonly to: NodeId; readonly message: LivenessMessage }[];
  readonly changes: readonly { readonly node: NodeId; readonly isAlive: boolean }[];
  /** When `step` must be called next, at the latest; infinite while no node is watched. */
  readonly wakeAtMs: number;
}

interface Peer {
  readonly node: NodeId;
  /** The highest beat known here, and when some node heard it, by this node's clock. */
  beat: number;
  heardMs: number;
  /** The last beat that the node told this one itself, and when; 0 before the first. */
  ownBeat: number;
  ownMs: number;
  isSuspected: boolean;
  doubtedMs: number;
  isDead: boolean;
  /** Until this time the node may be silent for EXCUSED_MS longer. */
  excusedUntilMs: number;
  /** How many more datagrams will carry its state. */
  tellings: number;
}

interface Probe {
  readonly node: NodeId;
  readonly sentMs: number;
  /** If another node has asked for it: that node, and the number of its own probe. */
  readonly favour: { readonly asker: NodeId; readonly number: number } | null;
  isRelayed: boolean;
}

export class FailureDetector {
  readonly #self: NodeId;
  readonly #random: Random;
  readonly #peers = new Map<NodeId, Peer>();
  /** Peers that are suspected and not dead yet. */
  readonly #doubted = new Set<Peer>();
  /** Peers whose state is still to be sent to others. */
  readonly #news = new Set<Peer>();
  readonly #probes = new Map<number, Probe>();
  /** Nodes that are still to be probed in this round, in random order. */
  #round: NodeId[] = [];
  #beat: number;
  /** The number of the last probe. It starts at the first beat, so that replayed answers from earlier runs match no probe. */
  #number: number;
  #nextProbeMs: number;
  #wakeAtMs: number;
  /** How late this process was recently. Others get this much more time to answer. */
  #latenessMs = 0;
  /** The extra time that others get because most answers were slow recently. This node also sends less then. */
  #slownessMs = 0;
  /** Regular probes without an answer, by number, and how long the last answers took. */
  readonly #awaited = new Map<number, Pick<Probe, "node" | "sentMs">>();
  #answersMs: readonly number[] = new Array<number>(TIMED_COUNT).fill(0);
  #stepMs: number;
  #sends: { to: NodeId; message: LivenessMessage }[] = [];
  #changes: { node: NodeId; isAlive: boolean }[] = [];
  /** Whether there is news that must not wait for the next probe. */
  #hasNews = false;
  /** When such news was last sent, another node's news corrected, and a suspicion against this node refuted. */
  #toldMs = Number.NEGATIVE_INFINITY;
  #correctedMs = Number.NEGATIVE_INFINITY;
  #refutedMs = Number.NEGATIVE_INFINITY;

  /** `firstBeat` should be higher than the beats of earlier runs, as wall-clock milliseconds usually are. */
  constructor(options: { self: NodeId; random: Random; firstBeat: number; nowMs: number }) {
    this.#self = options.self;
    this.#random = options.random;
    this.#beat = options.firstBeat;
    this.#number = options.firstBeat;
    this.#nextProbeMs = options.nowMs + untilTurnMs(PROBE_EVERY_MS, options.nowMs);
    this.#wakeAtMs = this.#nextProbeMs;
    this.#stepMs = options.nowMs;
  }

  /** Sets the nodes to watch. A new one counts as heard just now. */
  setPeers(nodes: readonly NodeId[], nowMs: number): void {
    // Without peers `step` was not called. That was no pause of this process.
    if (this.#peers.size === 0) this.#stepMs = nowMs;
    const wanted = new Set(nodes);
    for (const peer of this.#peers.values()) if (!wanted.has(peer.node)) this.#forget(peer);
    for (const node of wanted) {
      if (node === this.#self || this.#peers.has(node)) continue;
      const state = { isSuspected: false, doubtedMs: 0, isDead: false, tellings: 0 };
      const heard = { beat: 0, heardMs: nowMs, ownBeat: 0, ownMs: nowMs };
      this.#peers.set(node, { node, ...heard, ...state, excusedUntilMs: 0 });
    }
  }

  #forget(peer: Peer): void {
    this.#peers.delete(peer.node);
    this.#doubted.delete(peer);
    this.#news.delete(peer);
  }

  /** Null if the node is not watched. */
  isAlive(node: NodeId): boolean | null {
    const peer = this.#peers.get(node);
    return peer === undefined ? null : !peer.isDead;
  }

  /** Judges probes and suspicions, and sends the next probe if it is due. */
  step(nowMs: number): LivenessStep {
    this.#noteLateness(nowMs);
    this.#judgeProbes(nowMs);
    for (const peer of this.#doubted) this.#judge(peer, nowMs);
    if (nowMs >= this.#nextProbeMs) {
      const restedMs = nowMs + this.#restMs();
      this.#nextProbeMs = restedMs + untilTurnMs(PROBE_EVERY_MS, restedMs);
      this.#probeNext(nowMs);
    }
    return this.#finish(nowMs);
  }

  /** Whether a message shows that its sender lives. Anybody may have recorded an old one and sent it again. */
  isNew(from: NodeId, message: LivenessMessage): boolean {
    const ownBeat = this.#peers.get(from)?.ownBeat ?? Number.POSITIVE_INFINITY;
    return message.beat > ownBeat || this.#isAwaited(from, message);
  }

  /** Whether a message answers a probe of this node, so that it is new whatever its beat. */
  #isAwaited(from: NodeId, { kind, number, subject }: LivenessMessage): boolean {
    return kind === "answer" && subject === null && this.#probes.get(number)?.node === from;
  }

  /** Handles a message from a node. It is ignored if that node is not watched. */
  receive(from: NodeId, message: LivenessMessage, nowMs: number): LivenessStep {
    this.#noteLateness(nowMs);
    const peer = this.#peers.get(from);
    if (peer === undefined) return this.#finish(nowMs);
    const wasInDoubt = peer.isSuspected;
    if (this.isNew(from, message)) {
      // Others may have lied before its first word. And its clock may have gone back before it started again.
      const isCertain = peer.ownBeat === 0 || this.#isAwaited(from, message);
      if (isCertain) peer.beat = Math.min(peer.beat, message.beat - 1);
      peer.ownBeat = message.beat;
      peer.ownMs = nowMs;
      this.#hear(peer, message.beat, 0, nowMs);
    }
    this.#correct(
      from,
      message.signs.filter((sign) => this.#learn(sign, nowMs)),
      nowMs,
    );
    const { kind, number, subject } = message;
    if (kind === "probe") {
      // Tells a suspected node that it must refute this.
      const own = wasInDoubt ? [this.#signOf(peer, nowMs)] : [];
      this.#send(from, { kind: "answer", number, subject: null }, nowMs, own);
    }
    if (kind === "answer") this.#answered(from, number, subject, nowMs);
    const isFree = this.#probes.size < PROBES_MAX;
    if (kind === "ask" && subject !== null && this.#peers.has(subject) && isFree) {
      this.#probe(subject, nowMs, { asker: from, number });
    }
    return this.#finish(nowMs);
  }

  /** Notices a pause of this process, which must not count as silence of the others. */
  #noteLateness(nowMs: number): void {
    const lateMs = nowMs - Math.max(this.#wakeAtMs, this.#stepMs);
    const passedMs = nowMs - this.#stepMs;
    this.#stepMs = nowMs;
    const left = 0.5 ** (passedMs / LATENESS_HALF_LIFE_MS);
    this.#latenessMs *= left;
    this.#slownessMs *= left;
    if (lateMs <= LATE_MS) return;
    this.#latenessMs = Math.min(SILENCE_MS, Math.max(this.#latenessMs, lateMs));
    for (const peer of this.#peers.values()) peer.heardMs += lateMs;
    this.#probes.clear();
  }

  /** Notices that the whole network or this machine is overloaded, so that answers are slow although nobody is dead. */
  #noteAnswer(from: NodeId, number: number, nowMs: number): void {
    const probe = this.#awaited.get(number);
    if (probe?.node !== from) return;
    this.#awaited.delete(number);
    this.#answersMs = [...this.#answersMs.slice(1), nowMs - probe.sentMs];
    const usualMs = this.#answersMs.toSorted((a, b) => a - b)[TIMED_COUNT >> 1] ?? 0;
    if (usualMs < ANSWER_MS / 2) return;
    this.#slownessMs = Math.min(SLOWNESS_MAX_MS, Math.max(this.#slownessMs, 3 * usualMs));
  }

  /** The extra time between two probes, and between two datagrams with news. */
  #restMs(): number {
    return this.#slownessMs / 4;
  }

  #answerMs(): number {
    return ANSWER_MS + Math.max(this.#latenessMs, this.#slownessMs);
  }

  #judgeProbes(nowMs: number): void {
    for (const [number, probe] of this.#probes) {
      const waitedMs = nowMs - probe.sentMs;
      if (waitedMs < this.#answerMs()) break;
      const isOver = probe.favour !== null || this.#peers.get(probe.node)?.isDead === true;
      if (isOver) this.#probes.delete(number);
      else if (!probe.isRelayed) {
        probe.isRelayed = true;
        for (const helper of this.#someOthers(probe.node)) {
          this.#send(helper, { kind: "ask", number, subject: probe.node }, nowMs);
        }
      } else if (waitedMs >= 2 * this.#answerMs()) {
        this.#probes.delete(number);
        this.#suspect(probe.node, nowMs);
      }
    }
  }

  #suspect(node: NodeId, nowMs: number): void {
    const peer = this.#peers.get(node);
    if (peer === undefined || peer.isSuspected || nowMs - peer.heardMs < FRESH_MS) return;
    this.#doubt(peer, nowMs);
    // If the node is alive, it refutes the suspicion.
    this.#send(node, { kind: "probe", number: ++this.#number, subject: null }, nowMs, [
      this.#signOf(peer, nowMs),
    ]);
  }

  #doubt(peer: Peer, nowMs: number): void {
    peer.isSuspected = true;
    peer.doubtedMs = nowMs;
    this.#doubted.add(peer);
    this.#tell(peer);
  }

  #judge(peer: Peer, nowMs: number): void {
    if (nowMs < this.#verdictMs(peer)) return;
    peer.isDead = true;
    this.#doubted.delete(peer);
    this.#changes.push({ node: peer.node, isAlive: false });
  }

  #verdictMs({ doubtedMs, excusedUntilMs, heardMs }: Peer): number {
    const silenceMs = SILENCE_MS + (heardMs < excusedUntilMs ? EXCUSED_MS : 0);
    // A refutation passes several nodes before all have it.
    const graceMs = Math.max(this.#latenessMs, 3 * this.#slownessMs);
    return Math.max(doubtedMs + HEARING_MS, heardMs + silenceMs) + graceMs;
  }

  /** Records a sign of life of `peer`, which this or another node heard `ageMs` ago. */
  #hear(peer: Peer, beat: number, ageMs: number, nowMs: number): void {
    if (beat <= peer.beat) return;
    // A node that has started again has a much higher beat.
    const hasStalled = peer.isDead && beat - peer.beat < UNDERWAY_MAX;
    if (hasStalled) peer.excusedUntilMs = nowMs + EXCUSED_FOR_MS;
    peer.beat = beat;
    peer.heardMs = nowMs - ageMs;
    if (!peer.isSuspected) return;
    this.#tell(peer);
    if (ageMs >= FRESH_MS) return;
    peer.isSuspected = false;
    this.#doubted.delete(peer);
    if (!peer.isDead) return;
    peer.isDead = false;
    this.#changes.push({ node: peer.node, isAlive: true });
  }

  /** Handles a report about a third node or about this one. Returns whether it is a suspicion that is outdated. */
  #learn(sign: Sign, nowMs: number): boolean {
    if (sign.node === this.#self) {
      if (sign.isSuspected) this.#showLife(sign.beat, nowMs);
      return false;
    }
    const peer = this.#peers.get(sign.node);
    if (peer === undefined) return false;
    if (peer.ownBeat > 0 && sign.beat > peer.ownBeat + nowMs - peer.ownMs + UNDERWAY_MAX) {
      const isAsked = [...this.#probes.values()].some(({ node }) => node === peer.node);
      if (!isAsked && this.#probes.size < PROBES_MAX) this.#probe(peer.node, nowMs);
      return false;
    }
    const knowsBetter = peer.beat > sign.beat;
    this.#hear(peer, sign.beat, sign.ageMs, nowMs);
    if (!sign.isSuspected) return false;
    if (nowMs - peer.heardMs < FRESH_MS) return knowsBetter;
    if (!peer.isSuspected) this.#doubt(peer, nowMs);
    return false;
  }

  /** Tells a node that the suspicions it sent are outdated, and nothing else: so no correction leads to another. */
  #correct(to: NodeId, outdated: readonly Sign[], nowMs: number): void {
    if (outdated.length === 0 || nowMs - this.#correctedMs < NEWS_EVERY_MS) return;
    this.#correctedMs = nowMs;
    const peers = outdated.flatMap(({ node }) => this.#peers.get(node) ?? []);
    const signs = peers.map((peer) => this.#signOf(peer, nowMs));
    this.#sends.push({ to, message: { ...NEWS, beat: ++this.#beat, signs } });
  }

  /**
   * Refutes a suspicion against this node: those who hear from it tell the others that it is alive. For that, its beat must be
   * higher than the one of the suspicion.
   */
  #showLife(beat: number, nowMs: number): void {
    if (nowMs - this.#refutedMs < NEWS_EVERY_MS) return;
    this.#refutedMs = nowMs;
    this.#beat = Math.max(this.#beat, Math.min(beat, this.#beat + RAISE_MAX));
    for (const node of this.#someOthers(this.#self)) this.#send(node, NEWS, nowMs);
  }

  #answered(from: NodeId, number: number, subject: NodeId | null, nowMs: number): void {
    if (subject === null) this.#noteAnswer(from, number, nowMs);
    const probe = this.#probes.get(number);
    if (probe?.node !== (subject ?? from)) return;
    this.#probes.delete(number);
    const peer = this.#peers.get(from);
    if (probe.favour === null || peer === undefined) return;
    const answer = { kind: "answer", number: probe.favour.number, subject: from } as const;
    this.#send(probe.favour.asker, answer, nowMs, [this.#signOf(peer, nowMs)]);
  }

  #probeNext(nowMs: number): void {
    if (this.#round.length === 0) this.#round = shuffled([...this.#peers.keys()], this.#random);
    const node = this.#round.pop();
    if (node === undefined) return;
    if (!this.#peers.has(node)) {
      this.#probeNext(nowMs);
      return;
    }
    this.#probe(node, nowMs);
    this.#awaited.set(this.#number, { node, sentMs: nowMs });
    const [oldest = 0] = this.#awaited.keys();
    if (this.#awaited.size > AWAITED_MAX) this.#awaited.delete(oldest);
  }

  #probe(node: NodeId, nowMs: number, favour: Probe["favour"] = null): void {
    const number = ++this.#number;
    this.#probes.set(number, { node, sentMs: nowMs, favour, isRelayed: false });
    this.#send(node, { kind: "probe", number, subject: null }, nowMs);
  }

  #tell(peer: Peer): void {
    peer.tellings = TELLING_FACTOR * Math.ceil(Math.log2(this.#peers.size + 2));
    this.#news.add(peer);
    this.#hasNews = true;
  }

  #signOf(peer: Peer, nowMs: number): Sign {
    const ageMs = Math.max(0, Math.round(nowMs - peer.heardMs));
    return { node: peer.node, beat: peer.beat, ageMs, isSuspected: peer.isSuspected };
  }

  /** Sends a message, and with it as much news as fits, the least often sent first. */
  #send(
    to: NodeId,
    what: Pick<LivenessMessage, "kind" | "number" | "subject">,
    nowMs: number,
    first: readonly Sign[] = [],
  ): void {
    const signs = [...first];
    const told = [...this.#news].sort((a, b) => b.tellings - a.tellings);
    for (const peer of told.slice(0, SIGNS_PER_MESSAGE_MAX - signs.length)) {
      if (peer.node === first[0]?.node) continue;
      if (--peer.tellings === 0) this.#news.delete(peer);
      signs.push(this.#signOf(peer, nowMs));
    }
    this.#sends.push({ to, message: { ...what, beat: ++this.#beat, signs } });
  }

  #finish(nowMs: number): LivenessStep {
    if (this.#hasNews && nowMs - this.#toldMs >= NEWS_EVERY_MS) {
      this.#hasNews = false;
      this.#toldMs = nowMs + this.#restMs();
      for (const node of this.#someOthers(this.#self)) this.#send(node, NEWS, nowMs);
    }
    const step = { sends: this.#sends, changes: this.#changes, wakeAtMs: this.#nextWakeMs() };
    this.#sends = [];
    this.#changes = [];
    return step;
  }

  #nextWakeMs(): number {
    let wakeAtMs = this.#peers.size === 0 ? Number.POSITIVE_INFINITY : this.#nextProbeMs;
    const oldest = this.#probes.values().next();
    if (!oldest.done) {
      const { isRelayed, sentMs } = oldest.value;
      wakeAtMs = Math.min(wakeAtMs, sentMs + (isRelayed ? 2 : 1) * this.#answerMs());
    }
    if (this.#hasNews) wakeAtMs = Math.min(wakeAtMs, this.#toldMs + NEWS_EVERY_MS);
    for (const peer of this.#doubted) wakeAtMs = Math.min(wakeAtMs, this.#verdictMs(peer));
    this.#wakeAtMs = wakeAtMs;
    return wakeAtMs;
  }

  /** Up to HELPER_COUNT live nodes, chosen at random. */
  #someOthers(except: NodeId): NodeId[] {
    const alive = [...this.#peers.values()].filter(
      ({ isDead, node }) => !isDead && node !== except,
    );
    const chosen: NodeId[] = [];
    for (let i = 0; i < HELPER_COUNT && alive.length > 0; i++) {
      const [peer] = alive.splice(this.#random.below(alive.length), 1);
      if (peer !== undefined) chosen.push(peer.node);
    }
    return chosen;
  }
}

const NEWS = { kind: "news", number: 0, subject: null } as const;
/** Limit for probes at the same time that others have caused. */
const PROBES_MAX = 256;

function shuffled<T>(items: T[], random: Random): T[] {
  for (let i = items.length - 1; i > 0; i--) {
    const j = random.below(i + 1);
    [items[i], items[j]] = [items[j] as T, items[i] as T];
  }
  return items;
}
