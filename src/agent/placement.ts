/**
 * Decides, on the leader, which nodes have replicas. After each change of members, links or leadership it moves every
 * group that this node leads towards the right configuration, one change at a time. It takes leaving nodes off the
 * member list once they are out of every group.
 */

import {
  type GroupId,
  type NodeId,
  nodeOfReplica,
  type ReplicaId,
  Rounds,
  replicaOfNode,
  type Term,
  unlessRefused,
} from "../base/index.ts";
import type { Problem } from "../domain/api/index.ts";
import type { Grant } from "../domain/identity/index.ts";
import {
  type Configuration,
  equalConfigurations,
  hasQuorum,
  isJoint,
} from "../domain/raft/index.ts";
import { holds, type Member, type ShardRecord, type SystemState } from "../domain/system/index.ts";
import type { Component, SystemService } from "../ports/index.ts";
import type { Consensus, GroupStatus } from "../runtime/consensus/index.ts";
import {
  decideReplicas,
  type Membership,
  voterCount,
  type Wishes,
} from "../runtime/membership/index.ts";
import { MAIN, SYSTEM } from "./groups.ts";
import type { Links } from "./links.ts";
import type { Needs } from "./node-ports.ts";
import type { ShardKeeper } from "./shards/shard-keeper.ts";
import type { Store } from "./shards/store.ts";
import { TimedRecords } from "./timed-records.ts";

/** Time between checks while changes are pending. */
const BUSY_INTERVAL_MS = 50;
const IDLE_INTERVAL_MS = 2_000;
const CHANGE_TIMEOUT_MS = 10_000;
/** A learner this close to the leader's log has caught up. */
const CAUGHT_UP_LAG = 64;
/** How long a group that could have more voters waits for further ones, to add them in one step. */
const AWAITED_MS = 10_000;
/** How long a leader that is being removed has to hand over, before the others ignore it. */
const HAND_OVER_MS = 1_000;
/**
 * How long a node that is being removed has to give others its shards. `main` alone waits longer, because no network
 * goes on without it. Within 5 s its links are cut.
 */
const LAST_COPY_MS = 3_000;

export interface PlacementParts extends Needs<"clock" | "logger" | "onFatal"> {
  readonly config: Wishes;
  readonly grant: Pick<Grant, "member">;
  readonly consensus: Pick<
    Consensus,
    "changeMembers" | "configuration" | "disown" | "groupStatus" | "handOver"
  >;
  readonly keeper: Pick<ShardKeeper, "standingOf">;
  readonly links: Pick<Links, "away" | "unseenMs">;
  readonly membership: Pick<Membership, "member" | "members">;
  readonly store: Pick<Store, "bringUp">;
  readonly system: Pick<SystemService, "ask"> & {
    state(): Pick<SystemState, "members" | "shards">;
  };
}

export class Placement implements Component {
  readonly name = "placement";
  readonly #parts: PlacementParts;
  readonly #records: TimedRecords;
  readonly #changing = new Set<GroupId>();
  /** Configurations that stay right until the next event. PERF: with many shards, almost all are. */
  readonly #steady = new Set<Configuration>();
  readonly #rounds: Rounds;
  /** The last term in which a node that was being removed led each group, and since when. */
  readonly #unwanted = new Map<GroupId, { readonly term: number; readonly sinceMs: number }>();
  /** Since when groups that this node leads could have more voters. */
  readonly #growableSinceMs = new Map<GroupId, number>();
  /** Since when nodes that are being removed are taken out of the shards. */
  readonly #removingSinceMs = new Map<NodeId, number>();
  /** Leaving nodes that are out of every group except `system`. */
  readonly #freed = new Set<NodeId>();
  #isLettingGo = false;

  constructor(parts: PlacementParts) {
    this.#parts = parts;
    this.#records = new TimedRecords(parts);
    this.#rounds = new Rounds(parts, async () => this.#look());
  }

  start(): void {
    this.wake();
  }

  readonly linkUp = () => this.wake();
  readonly linkDown = () => this.wake();
  readonly systemChanged = () => this.wake();

  problems(): readonly Problem[] {
    return this.#records.problems();
  }

  /** Checks all groups at once, and repeats this until nothing is pending. */
  wake(): void {
    this.#steady.clear();
    this.#rounds.wake();
  }

  /** Returns the time until the next check. */
  #look(): number {
    if (this.#parts.consensus.groupStatus(SYSTEM)?.isReady === true) this.#records.keep();
    const groups = [SYSTEM, ...this.#shards().map(({ group }) => group)];
    const isLeft =
      this.#removes && groups.map((group) => this.#leaveUnwanted(group)).includes(true);
    const busy = groups.map((group) => this.#settle(group)).includes(true) || isLeft;
    return busy ? BUSY_INTERVAL_MS : IDLE_INTERVAL_MS;
  }

  stop(): void {
    this.#rounds.stop();
  }

  /** Whether any node is being removed. */
  get #removes(): boolean {
    return this.#parts.membership.members().some(({ state }) => state === "removing");
  }

  #shards(): readonly ShardRecord[] {
    return [...this.#parts.system.state().shards.values()];
  }

  /** Disowns a leader that is being removed and does not hand over: only a leader can remove nodes from its group. */
  #leaveUnwanted(group: GroupId): boolean {
    const { clock, consensus, grant, membership } = this.#parts;
    const { leader = null, term } = consensus.groupStatus(group) ?? {};
    const isUnwanted = leader !== null && membership.member(leader)?.state === "removing";
    if (!isUnwanted || leader === grant.member || term === undefined) return false;
    const nowMs = clock.monotonicMs();
    const known = this.#unwanted.get(group);
    const { sinceMs } = known?.term === term ? known : { sinceMs: nowMs };
    this.#unwanted.set(group, { term, sinceMs });
    if (nowMs - sinceMs >= HAND_OVER_MS) {
      consensus.disown(group, term as Term, "it is being removed from the network");
    }
    return true;
  }

  /** Takes the next step for a group; true while changes are pending. */
  #settle(group: GroupId): boolean {
    const { consensus, grant } = this.#parts;
    const current = consensus.configuration(group);
    // This node is about to open a new shard, which then needs its other replicas at once.
    if (current === null)
      return this.#shards().some((one) => one.group === group && holds(one, grant.member));
    if (this.#steady.has(current)) return false;
    const status = consensus.groupStatus(group);
    if (!status?.isReady) return status?.leader === null && current.voters.length === 1;
    if (this.#changing.has(group) || status.isChanging || isJoint(current)) return true;
    if (this.#handsOver(group, status, current)) return true;
    this.#letGo();
    const target = this.#target(group, status, current);
    if (!this.#couldGoOn(status, target)) return false;
    if (equalConfigurations(current, target)) {
      const members = this.#seenBy(group);
      const couldGrow = current.voters.length < voterCount(members.length, this.#parts.config);
      const isAwaited =
        couldGrow && (this.#isPatient(group) || members.some((member) => waits(status, member)));
      if (isAwaited || this.#leaver() !== undefined) return true;
      const isSeen = members.every(({ id }) => this.#parts.links.unseenMs(id) === 0);
      if (isSeen && status.peers.every(({ replica }) => isCaughtUp(status, replica)))
        this.#steady.add(current);
      return false;
    }
    this.#changing.add(group);
    const changed = this.#change(group).finally(() => this.#changing.delete(group));
    void unlessRefused(
      changed.then(() => this.wake()),
      ({ message: reason }) =>
        this.#parts.logger.warn("raft members not changed, will retry", { group, reason }),
    );
    return true;
  }

  /** A drained leader hands over to the first voter that is not, and leaves all changes to that one. */
  #handsOver(group: GroupId, status: GroupStatus, { voters }: Configuration): boolean {
    const { consensus, grant, membership } = this.#parts;
    const isDrained = (node: NodeId) => membership.member(node)?.drainedUntilMs !== undefined;
    if (!isDrained(grant.member)) return false;
    const next = voters.find(
      ({ replica }) => !isDrained(nodeOfReplica(replica)) && isCaughtUp(status, replica),
    );
    if (next === undefined) return false;
    consensus.handOver(group, "this node is drained", nodeOfReplica(next.replica));
    return true;
  }

  /**
   * Changes a group's members after a strong read of the member list. With an old list, a former member could get a
   * vote although its links are closed.
   */
  async #change(group: GroupId): Promise<void> {
    const { consensus, store } = this.#parts;
    await store.bringUp(SYSTEM);
    const status = consensus.groupStatus(group);
    const current = consensus.configuration(group);
    if (status?.isReady !== true || current === null) return;
    if (status.isChanging || isJoint(current)) return;
    const target = this.#target(group, status, current);
    if (equalConfigurations(current, target) || !this.#couldGoOn(status, target)) return;
    await consensus.changeMembers(group, target, CHANGE_TIMEOUT_MS);
    if (target.voters.length !== current.voters.length) this.#growableSinceMs.delete(group);
  }

  /**
   * A new configuration takes effect as soon as it is in the log. If its voters cannot be reached, or wait for a snapshot
   * (which others may need the leaving node's word to believe), nothing could be committed. So the change waits, and the
   * leaving node's vote keeps the group working.
   */
  #couldGoOn(status: GroupStatus, target: Configuration): boolean {
    return hasQuorum(target, (replica) => this.#isReady(status, replica));
  }

  #isReady({ peers, replica: own }: GroupStatus, replica: ReplicaId): boolean {
    if (replica === own) return true;
    const peer = peers.find((one) => one.replica === replica);
    const isLinked = this.#parts.links.unseenMs(nodeOfReplica(replica)) === 0;
    return peer?.state === "replicate" && isLinked;
  }

  /**
   * The configuration to reach. Nodes that cannot be reached keep their votes, unless a node that is being removed would
   * have to keep its vote, too: then they only learn until they are back.
   */
  #target(group: GroupId, status: GroupStatus, current: Configuration): Configuration {
    const members = this.#seenBy(group);
    const target = this.#decide(group, status, current, members);
    if (!this.#removes || this.#couldGoOn(status, target)) return target;
    const isThere = ({ id, replicaLife }: Member) =>
      this.#isReady(status, replicaOfNode(id, replicaLife));
    const reduced = members.map((member): Member => {
      return isThere(member) ? member : { ...member, role: "miner" };
    });
    return this.#decide(group, status, current, reduced);
  }

  #decide(
    group: GroupId,
    status: GroupStatus,
    current: Configuration,
    members: readonly Member[],
  ): Configuration {
    const { config, links, membership } = this.#parts;
    const shard = this.#shards().find((one) => one.group === group);
    // A leaving node never gains a vote: it may be off the list before that takes effect.
    const stays = (replica: ReplicaId) =>
      membership.member(nodeOfReplica(replica))?.state === "active";
    return decideReplicas({
      wishes: config,
      members,
      current,
      isHolder: (node) => shard === undefined || holds(shard, node),
      isPatient: () => this.#isPatient(group),
      unseenMs: (node) => links.unseenMs(node),
      isCaughtUp: (replica) => stays(replica) && isCaughtUp(status, replica),
    });
  }

  /** Whether to wait for more voters. The time runs from the first check, so it ends even if some nodes never start. */
  #isPatient(group: GroupId): boolean {
    const nowMs = this.#parts.clock.monotonicMs();
    const sinceMs = this.#growableSinceMs.get(group) ?? nowMs;
    this.#growableSinceMs.set(group, sinceMs);
    return nowMs - sinceMs < AWAITED_MS;
  }

  /**
   * The members as a group should see them. A leaving node stays in `system` until it is out of all other groups,
   * because it learns there that it has to go. Otherwise it might lead another group for ever. It has no vote meanwhile:
   * a shard that was lost with a removed node never lets it go.
   */
  #seenBy(group: GroupId): readonly Member[] {
    const { grant, membership } = this.#parts;
    const self = grant.member;
    const members = membership.members();
    if (group !== SYSTEM) return members;
    return members.map((member) => {
      const { id, state } = member;
      const mustStay = state !== "active" && id !== self && !this.#freed.has(id);
      return mustStay ? { ...member, state: "active", role: "miner" } : member;
    });
  }

  /** Another node that is leaving; undefined if there is none. */
  #leaver(): Member | undefined {
    const { grant, membership } = this.#parts;
    const self = grant.member;
    return membership.members().find(({ id, state }) => state !== "active" && id !== self);
  }

  /** Takes a leaving node off the member list once it is out of every group. */
  #letGo(): void {
    const leaver = this.#leaver();
    if (leaver === undefined || this.#isLettingGo) return;
    this.#isLettingGo = true;
    const advanced = this.#advanceLeaver(leaver).finally(() => {
      this.#isLettingGo = false;
    });
    void unlessRefused(advanced, ({ message: reason }) =>
      this.#parts.logger.warn("leaving node not removed, will retry", { reason }),
    );
  }

  async #advanceLeaver({ id: node, state }: Member): Promise<void> {
    const { clock, keeper, logger, system } = this.#parts;
    const isRemoving = state === "removing";
    const sinceMs = this.#removingSinceMs.get(node) ?? clock.monotonicMs();
    if (isRemoving) this.#removingSinceMs.set(node, sinceMs);
    const standings = this.#shards().map(async ({ group }) => {
      const standing = await unlessRefused(keeper.standingOf(group, node));
      return { group, standing: standing ?? "with" };
    });
    const held = (await Promise.all(standings)).filter(({ standing }) => standing !== "without");
    const isLate = isRemoving && clock.monotonicMs() - sinceMs >= LAST_COPY_MS;
    if (held.some(({ group }) => !isLate || group === MAIN)) return;
    const lost = held.filter(({ standing }) => standing === "alone").map(({ group }) => group);
    this.#freed.add(node);
    if ((await keeper.standingOf(SYSTEM, node)) !== "without") return;
    await system.ask("letGo", { node });
    this.#freed.delete(node);
    this.#removingSinceMs.delete(node);
    logger.info("a node is out of the network", { node });
    if (lost.length > 0)
      logger.warn("shards are lost with a removed node", { node, shards: lost.join() });
  }
}

function isCaughtUp(status: GroupStatus, replica: ReplicaId): boolean {
  const peer = status.peers.find((one) => one.replica === replica);
  return peer?.state === "replicate" && peer.isActive && peer.lag <= CAUGHT_UP_LAG;
}

/** Whether a linked validator is catching up and will vote soon, so that checks should be frequent. */
function waits(status: GroupStatus, member: Member): boolean {
  if (member.role !== "validator" || member.state !== "active") return false;
  const replica = status.members.find((one) => one.node === member.id);
  const peer = status.peers.find((one) => one.node === member.id);
  return replica?.weight === 0 && peer?.isActive === true && !isCaughtUp(status, peer.replica);
}
