/**
 * Decides which members have replicas of a shard and which of them vote. Pure functions. The group's leader calls
 * them after each change of members, liveness or progress, and takes one Raft step towards the result. There are 1,
 * 2, 3, 5 or 7 voters of tiers 0 and 1. A voter that is drained or stays away is replaced by a learner.
 */

import { type NodeId, nodeOfReplica, type ReplicaId, replicaOfNode } from "../../base/index.ts";
import type { Config } from "../../domain/config/index.ts";
import {
  type Configuration,
  levelWeights,
  makeConfiguration,
  replicasOf,
} from "../../domain/raft/index.ts";
import type { Member } from "../../domain/system/index.ts";
import { voteWeight } from "../../domain/trust/index.ts";

/** Raft's list of learners is limited; further nodes read through others. */
const LEARNERS_MAX = 256;

/** The network's settings that concern the replicas of groups. */
export type Wishes = Pick<Config, "replaceAfterMs" | "voters">;

export interface PlacementInput {
  readonly wishes: Wishes;
  readonly members: readonly Member[];
  readonly current: Configuration;
  /** Whether a node is to hold a replica; all are unless told. */
  readonly isHolder?: (node: NodeId) => boolean;
  /** Milliseconds since the leader last heard from a node; 0 for itself and while a link is up. */
  readonly unseenMs: (node: NodeId) => number;
  /**
   * Whether to wait for nodes that could vote, too, and have not joined or caught up yet. A network or shard that begins
   * with one voter goes on to three in one step then: of two voters, the loss of either stops it.
   */
  readonly isPatient?: () => boolean;
  /** Whether a learner has all but the last few entries. */
  readonly isCaughtUp: (replica: ReplicaId) => boolean;
}

interface Candidate {
  readonly member: Member;
  readonly replica: ReplicaId;
  /**
   * 0: a voter that is there; 1: a learner that could vote; 2: a voter that is gone or drained; 3: a drained learner; 4: a
   * voter until another one can replace it.
   */
  readonly rank: 0 | 1 | 2 | 3 | 4;
}

/** The configuration to reach. If no replica is ready to vote, the current voters stay and the others learn. */
export function decideReplicas(input: PlacementInput): Configuration {
  const { isHolder = () => true, members } = input;
  const holders = members
    .filter((member) => member.state === "active" && member.class !== "hypha")
    .filter(({ id }) => isHolder(id));
  const chosen = chooseVoters(holders, input);
  if (chosen.length === 0 && input.current.voters.length === 0) return input.current;
  const weights =
    chosen.length === 0
      ? new Map(input.current.voters.map(({ replica, weight }) => [replica, weight]))
      : levelWeights(new Map(chosen.map(({ member, replica }) => [replica, rawWeight(member)])));
  const learners = holders.map(replicaOf).filter((replica) => !weights.has(replica));
  return makeConfiguration({
    voters: [...weights].map(([replica, weight]) => ({ replica, weight })),
    learners: learners.slice(0, LEARNERS_MAX),
  });
}

/** Chooses as many voters as possible. Nodes that arrive together are added together; see `isPatient`. */
function chooseVoters(holders: readonly Member[], input: PlacementInput): readonly Candidate[] {
  const { current, isPatient = () => false } = input;
  const ready = holders.flatMap((member) => candidateOf(member, input) ?? []);
  const wantedCount = countWanted(holders.filter((member) => mayVote(member)));
  const chosen = fittest(ready, wantedCount, input);
  const isMore = chosen.length > current.voters.length;
  const isFull = chosen.length > 2 && chosen.length >= voterCount(wantedCount, input.wishes);
  if (!isMore || isFull || !isPatient()) return chosen;
  const before = ready.filter(({ rank }) => rank !== 1);
  const kept = fittest(before, wantedCount, input);
  return kept.length === current.voters.length ? kept : chosen;
}

/**
 * How many of these could vote, without the drained ones, so that the others have a quorum when these are switched off. One
 * drained node may make the number odd, because losing it then costs nothing.
 */
function countWanted(candidates: readonly Member[]): number {
  const count = candidates.filter((member) => !isDrained(member)).length;
  return count === 0 ? candidates.length : Math.min(candidates.length, count + 1 - (count % 2));
}

function isDrained({ drainedUntilMs }: Member): boolean {
  return drainedUntilMs !== undefined;
}

/**
 * The best voters. A voter that shall no longer have the shard keeps voting until others have caught up. With one
 * replica fewer meanwhile, losing another could stop the group. A node that leaves the network waits only for others that
 * are there.
 */
function fittest(
  ready: readonly Candidate[],
  wantedCount: number,
  { current, isHolder = () => true, members, unseenMs, wishes }: PlacementInput,
): readonly Candidate[] {
  const votes = (member: Member) =>
    current.voters.some(({ replica }) => replica === replicaOf(member));
  const isAwaited = members.some(
    (member) =>
      isHolder(member.id) && mayVote(member) && !votes(member) && unseenMs(member.id) === 0,
  );
  const leaving = members.filter(({ id, state }) => {
    return !isHolder(id) && (state === "active" || (state === "leaving" && isAwaited));
  });
  const standIns = leaving
    .filter(votes)
    .map((member): Candidate => ({ member, replica: replicaOf(member), rank: 4 }));
  const all = [...ready, ...standIns].sort(byFitness);
  return all.slice(0, voterCount(Math.min(all.length, wantedCount), wishes));
}

/** 1, 2, 3, 5 or 7: beyond two, an even number does not tolerate more failures than the odd one below. */
export function voterCount(available: number, { voters }: Pick<Wishes, "voters">): number {
  const bound = Math.min(available, voters);
  return bound <= 2 || bound % 2 === 1 ? bound : bound - 1;
}

/** The weight before levelling. */
export function rawWeight(member: Member): number {
  return voteWeight(member.tier, member.validatorWeight);
}

function mayVote({ class: kind, role, tier }: Member): boolean {
  return role === "validator" && kind === "sclerotium" && tier <= 1;
}

function candidateOf(member: Member, input: PlacementInput): Candidate | null {
  if (!mayVote(member)) return null;
  const replica = replicaOf(member);
  const unseenMs = input.unseenMs(member.id);
  if (input.current.voters.some((voter) => voter.replica === replica)) {
    return {
      member,
      replica,
      rank: isDrained(member) || unseenMs >= input.wishes.replaceAfterMs ? 2 : 0,
    };
  }
  const isReady = input.current.learners.includes(replica) && input.isCaughtUp(replica);
  return isReady && unseenMs === 0 ? { member, replica, rank: isDrained(member) ? 3 : 1 } : null;
}

function replicaOf(member: Member): ReplicaId {
  return replicaOfNode(member.id, member.replicaLife);
}

/** Sorts by rank, then by weight, then by id. */
function byFitness(a: Candidate, b: Candidate): number {
  const byRank = a.rank - b.rank || rawWeight(b.member) - rawWeight(a.member);
  return byRank || (a.replica < b.replica ? -1 : 1);
}

/** Whether any replica of a node is in the configuration, in any role. A leaving node waits until none is. */
export function takesPart(configuration: Configuration, node: NodeId): boolean {
  return [...replicasOf(configuration)].some((replica) => nodeOfReplica(replica) === node);
}
