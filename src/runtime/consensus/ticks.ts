/**
 * Passes time to the groups of this node: ticks from a single timer, and none while a group is quiet.
 *
 * The timer only fires for the next tick that has an effect. If this process was paused, most of that time is not
 * counted: it must first read the messages that arrived meanwhile, before it concludes that there were none.
 */

import { type GroupId, type NodeId, nodeOfReplica } from "../../base/index.ts";
import type { RaftOptions } from "../../domain/raft/index.ts";
import type { Clock, Timer } from "../../ports/index.ts";
import type { GroupHost, HostedGroup } from "./hosted-group.ts";
import type { Outbox } from "./turn-output.ts";

const LATE_TICKS_MAX = 2;

export class TickTimer {
  readonly #clock: Clock;
  readonly #tickMs: number;
  readonly #due: (ticks: number) => void;
  #timer: Timer | null = null;
  /** When the timer fires; infinite if nothing is planned. */
  #dueAtMs = Number.POSITIVE_INFINITY;
  /** Time up to which ticks were counted. */
  #countedMs: number;
  /** Whether it fired late. While it does, the timer is set for every tick. */
  #wasLate = false;

  /** `due` gets the number of ticks that have passed, and plans the next call. */
  constructor(clock: Clock, tickMs: number, due: (ticks: number) => void) {
    this.#clock = clock;
    this.#tickMs = tickMs;
    this.#due = due;
    this.#countedMs = clock.monotonicMs();
  }

  /** The number of ticks since the last count. */
  count(): number {
    const nowMs = this.#clock.monotonicMs();
    const ticks = Math.floor((nowMs - this.#countedMs) / this.#tickMs);
    if (!this.#isLate(nowMs)) {
      this.#countedMs += ticks * this.#tickMs;
      return ticks;
    }
    this.#countedMs = nowMs;
    return Math.min(LATE_TICKS_MAX, ticks);
  }

  /** Plans a call of `due` within this many ticks. */
  plan(ticks: number): void {
    if (ticks === Number.POSITIVE_INFINITY) return;
    const dueAtMs = this.#countedMs + (this.#wasLate ? 1 : ticks) * this.#tickMs;
    if (dueAtMs >= this.#dueAtMs) return;
    this.#timer?.cancel();
    this.#dueAtMs = dueAtMs;
    const delayMs = Math.max(1, Math.ceil(dueAtMs - this.#clock.monotonicMs()));
    this.#timer = this.#clock.after(delayMs, this.#fire);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  readonly #fire = (): void => {
    this.#wasLate = this.#isLate(this.#clock.monotonicMs());
    const ticks = this.count();
    this.#dueAtMs = Number.POSITIVE_INFINITY;
    this.#due(ticks);
  };

  #isLate(nowMs: number): boolean {
    return nowMs >= this.#dueAtMs + this.#tickMs;
  }
}

// Looks soon after a turn at groups that something is due for, and wakes them.

export interface GroupDuty {
  /** 0: never. */
  readonly delayMs: number;
  readonly isDue: (group: HostedGroup) => boolean;
  /** Called before a group is woken. */
  readonly act?: (group: HostedGroup) => void;
}

export class GroupWatch {
  readonly #host: GroupHost;
  readonly #groups: ReadonlyMap<GroupId, HostedGroup>;
  readonly #duty: GroupDuty;
  #timer: Timer | null = null;

  constructor(host: GroupHost, groups: ReadonlyMap<GroupId, HostedGroup>, duty: GroupDuty) {
    this.#host = host;
    this.#groups = groups;
    this.#duty = duty;
  }

  /** Call after each turn. */
  watch(): void {
    const { delayMs, isDue } = this.#duty;
    if (this.#timer !== null || delayMs === 0) return;
    for (const group of this.#groups.values()) {
      if (!isDue(group)) continue;
      this.#timer = this.#host.clock.after(delayMs, this.#look);
      return;
    }
  }

  stop(): void {
    this.#timer?.cancel();
  }

  readonly #look = (): void => {
    this.#timer = null;
    for (const group of this.#groups.values()) {
      if (!this.#duty.isDue(group)) continue;
      this.#duty.act?.(group);
      this.#host.wake(group);
    }
  };
}

// The quiet groups of this node (`domain/raft/quiet.ts`), whose replicas get no ticks and send no messages. Instead, a
// node that leads some of them regularly asks the nodes of their followers for a sign of life, once for all groups. So
// a hundred idle groups cost as much as one.
//
// Every frame has this node's epoch, which changes when the node stops leading a group. Then other nodes end the quiet
// time of all groups that relied on it, even if a message about that was lost.

interface Peer {
  epoch: number;
  /** When the last frame arrived from this node. */
  heardAtTick: number;
  /** When this node was last asked for a sign of life, or asked for one. */
  askedAtTick: number;
  /** The quiet groups that rely on this node, each with the extra ticks for which the node may be silent there. */
  readonly groups: Map<HostedGroup, number>;
  /** The smallest number of extra ticks. */
  lullTicks: number;
  /** How many of these groups this node leads. */
  ledCount: number;
}

interface Rest {
  readonly sinceTick: number;
  readonly isLed: boolean;
  readonly peers: ReadonlySet<Peer>;
}

const NO_GROUPS: readonly HostedGroup[] = [];

export class QuietGroups {
  readonly #outbox: Outbox;
  readonly #heartbeatTicks: number;
  readonly #electionTicks: number;
  readonly #peers = new Map<NodeId, Peer>();
  readonly #rests = new Map<HostedGroup, Rest>();
  #tick = 0;

  constructor(outbox: Outbox, options: Pick<RaftOptions, "electionTicks" | "heartbeatTicks">) {
    this.#outbox = outbox;
    this.#electionTicks = options.electionTicks;
    this.#heartbeatTicks = options.heartbeatTicks;
  }

  has(group: HostedGroup): boolean {
    return this.#rests.has(group);
  }

  /** Called when a group has become quiet. */
  add(group: HostedGroup): void {
    const { node } = group;
    const isLed = node.state.role === "leader";
    const peers = new Set<Peer>();
    for (const replica of node.quietWith) {
      const peer = this.#peer(nodeOfReplica(replica));
      if (isLed && !peers.has(peer)) peer.ledCount++;
      peers.add(peer);
      peer.groups.set(group, node.state.lullTicks(isLed ? replica : node.state.id));
      peer.lullTicks = leastLull(peer);
    }
    this.#rests.set(group, { sinceTick: this.#tick, isLed, peers });
  }

  /** Called when a group is no longer quiet, or closed. True if it was quiet. */
  delete(group: HostedGroup): boolean {
    const rest = this.#rests.get(group);
    if (rest === undefined) return false;
    this.#rests.delete(group);
    for (const peer of rest.peers) {
      peer.groups.delete(group);
      peer.lullTicks = leastLull(peer);
      if (rest.isLed) peer.ledCount--;
    }
    group.node.skipTicks(this.#tick - rest.sinceTick);
    return true;
  }

  silentTicks(node: NodeId): number {
    return this.#tick - this.#peer(node).heardAtTick;
  }

  /** Called for each frame. Returns the quiet groups that relied on another epoch of its sender. */
  heard(node: NodeId, epoch: number): readonly HostedGroup[] {
    const peer = this.#peer(node);
    const isKnown = peer.epoch === epoch;
    peer.epoch = epoch;
    const counting = isKnown ? NO_GROUPS : [...peer.groups.keys()];
    peer.heardAtTick = this.#tick;
    return counting;
  }

  /** Answers a node that asks for a sign of life. */
  answer(node: NodeId): void {
    // Two ticks later than the other node, which continues to ask.
    this.#peer(node).askedAtTick = this.#tick + 2;
    this.#outbox.show(node, false);
  }

  /** Called as time passes. Returns the quiet groups that rely on a node which was silent for too long. */
  pass(ticks: number): readonly HostedGroup[] {
    this.#tick += ticks;
    const forsaken = new Set<HostedGroup>();
    for (const peer of this.#peers.values()) {
      if (peer.groups.size === 0 || this.#untilSilent(peer) > 0) continue;
      for (const group of peer.groups.keys()) forsaken.add(group);
    }
    return forsaken.size === 0 ? NO_GROUPS : [...forsaken];
  }

  /**
   * Sends the signs of life that are due now or in one tick, so that this node wakes up once for all. A node that was heard
   * recently need not answer.
   */
  beat(): void {
    for (const [node, peer] of this.#peers) {
      if (peer.ledCount === 0 || this.#untilAsked(peer) > 1) continue;
      peer.askedAtTick = this.#tick;
      this.#outbox.show(node, this.#tick - peer.heardAtTick > this.#heartbeatTicks);
    }
  }

  /** Ticks until a node must be asked; infinite if none must. */
  get ticksUntilBeat(): number {
    let due = Number.POSITIVE_INFINITY;
    for (const peer of this.#peers.values()) {
      if (peer.ledCount > 0) due = Math.min(due, this.#untilAsked(peer));
    }
    return due;
  }

  /** Ticks until a node must be asked or was silent for too long. At least 1. */
  get ticksUntilDue(): number {
    let due = this.ticksUntilBeat;
    for (const peer of this.#peers.values()) {
      if (peer.groups.size > 0) due = Math.min(due, this.#untilSilent(peer));
    }
    return Math.max(1, due);
  }

  /** A node that may be silent for longer is asked twice in that time, so that a late answer does not count as none. */
  #untilAsked({ askedAtTick, lullTicks }: Peer): number {
    return askedAtTick + this.#heartbeatTicks + Math.floor(lullTicks / 2) - this.#tick;
  }

  /** Ticks until the node counts as silent, which is before its followers would start an election. */
  #untilSilent({ heardAtTick, lullTicks }: Peer): number {
    return heardAtTick + this.#electionTicks - 1 + lullTicks - this.#tick;
  }

  #peer(node: NodeId): Peer {
    return this.#peers.getOrInsertComputed(node, () => ({
      ...{ epoch: 0, heardAtTick: this.#tick, askedAtTick: this.#tick },
      ...{ groups: new Map(), lullTicks: 0, ledCount: 0 },
    }));
  }
}

function leastLull({ groups }: Peer): number {
  let least = Number.POSITIVE_INFINITY;
  for (const lullTicks of groups.values()) {
    if (lullTicks === 0) return 0;
    least = Math.min(least, lullTicks);
  }
  return groups.size === 0 ? 0 : least;
}
