/**
 * The replicas of a group and their vote weights: which of them are a quorum, and which configuration holds at which
 * place of the log. In a joint configuration (Raft thesis 4.3) `outgoing` has the old voters, and every decision needs
 * a quorum of both lists.
 */

import { assert, type LogIndex, MyceliumError, present, type ReplicaId } from "../../base/index.ts";
import {
  decodeCbor,
  encodeCbor,
  integer,
  list,
  malformed,
  mapped,
  object,
  type Shape,
  type TypeOf,
  text,
} from "../wire/index.ts";
import type { LogEntry, RaftLog, SnapshotMeta } from "./raft-log.ts";

/** A group has 1, 3 or 5 voters, at most 7. */
const VOTERS_MAX = 7;
const LEARNERS_MAX = 256;
/** Keeps sums of weights far from the limits of exact integers. */
const WEIGHT_MAX = 1_000_000;
const REPLICA_ID_LENGTH_MAX = 128;

const replicaShape: Shape<ReplicaId> = mapped(text(REPLICA_ID_LENGTH_MAX), (id, path) => {
  if (id.length === 0) throw malformed(path, "a replica id", id);
  return id as ReplicaId;
});

const voterShape = object({ replica: replicaShape, weight: integer(1, WEIGHT_MAX) });
export type Voter = TypeOf<typeof voterShape>;

const configurationShape = object({
  /** Ordered by id. Empty in a replica that does not know the group's members yet. */
  voters: list(voterShape, VOTERS_MAX),
  /** Ordered by id; empty unless joint. */
  outgoing: list(voterShape, VOTERS_MAX),
  /** Ordered by id. May name replicas of `outgoing`, which become learners when the joint phase ends. */
  learners: list(replicaShape, LEARNERS_MAX),
});
export type Configuration = TypeOf<typeof configurationShape>;

export const EMPTY_CONFIGURATION: Configuration = { voters: [], outgoing: [], learners: [] };

/** Creates a configuration with sorted lists, so that the same members give the same bytes. Does not check it. */
export function makeConfiguration(parts: {
  readonly voters: readonly Voter[];
  readonly outgoing?: readonly Voter[];
  readonly learners?: readonly ReplicaId[];
}): Configuration {
  const byId = (a: Voter, b: Voter): number => compareIds(a.replica, b.replica);
  const plain = ({ replica, weight }: Voter): Voter => ({ replica, weight });
  return {
    voters: parts.voters.map(plain).sort(byId),
    outgoing: (parts.outgoing ?? []).map(plain).sort(byId),
    learners: [...(parts.learners ?? [])].sort(compareIds),
  };
}

/** Returns the rule that a configuration breaks, worded to follow "needed ..."; null if it is valid. */
export function configurationProblem(configuration: Configuration): string | null {
  const { voters, outgoing, learners } = configuration;
  for (const part of [voters, outgoing]) {
    if (part.length > VOTERS_MAX) return `at most ${VOTERS_MAX} voters`;
    if (!isStrictlyOrdered(part.map((voter) => voter.replica))) return "voters ordered by id";
    const weightsHold = part.every(
      ({ weight }) => Number.isSafeInteger(weight) && weight >= 1 && weight <= WEIGHT_MAX,
    );
    if (!weightsHold) return `voters with weights from 1 to ${WEIGHT_MAX}`;
  }
  if (learners.length > LEARNERS_MAX) return `at most ${LEARNERS_MAX} learners`;
  if (!isStrictlyOrdered(learners)) return "learners ordered by id";
  if (voters.some((voter) => learners.includes(voter.replica))) return "learners that do not vote";
  if (voters.length === 0 && (outgoing.length > 0 || learners.length > 0)) return "a voter";
  return null;
}

export function encodeConfiguration(configuration: Configuration): Uint8Array {
  const problem = configurationProblem(configuration);
  if (problem !== null) {
    throw new MyceliumError(
      "BAD_ARGUMENT",
      `Cannot use the configuration: ${describeConfiguration(configuration)}; needed ${problem}`,
    );
  }
  const { voters, outgoing, learners } = configuration;
  return encodeCbor({ voters, outgoing, learners });
}

/** Throws MALFORMED. */
export function decodeConfiguration(bytes: Uint8Array): Configuration {
  const found = configurationShape(decodeCbor(bytes), "configuration");
  const problem = configurationProblem(found);
  if (problem !== null) throw malformed("configuration", problem, found);
  return found;
}

export function isJoint(configuration: Configuration): boolean {
  return configuration.outgoing.length > 0;
}

export function isVoter(configuration: Configuration, replica: ReplicaId): boolean {
  const named = (voter: Voter): boolean => voter.replica === replica;
  return configuration.voters.some(named) || configuration.outgoing.some(named);
}

/** All replicas of the configuration, in any role. */
export function replicasOf(configuration: Configuration): ReadonlySet<ReplicaId> {
  const replicas = new Set<ReplicaId>();
  for (const voter of configuration.voters) replicas.add(voter.replica);
  for (const voter of configuration.outgoing) replicas.add(voter.replica);
  for (const learner of configuration.learners) replicas.add(learner);
  return replicas;
}

/** The weight a replica votes with; in a joint configuration the incoming one goes before. Zero for a learner. */
export function weightOf(configuration: Configuration, replica: ReplicaId): number {
  const named = (voter: Voter): boolean => voter.replica === replica;
  return (configuration.voters.find(named) ?? configuration.outgoing.find(named))?.weight ?? 0;
}

/** "a=2 b=1 | was a=1 | learners c": for errors, traces and scenarios. */
export function describeConfiguration(configuration: Configuration): string {
  const list = (voters: readonly Voter[]): string =>
    voters.map(({ replica, weight }) => `${replica}=${weight}`).join(" ");
  const parts = [list(configuration.voters) || "none"];
  if (isJoint(configuration)) parts.push(`was ${list(configuration.outgoing)}`);
  if (configuration.learners.length > 0) parts.push(`learners ${configuration.learners.join(" ")}`);
  return parts.join(" | ");
}

export function equalConfigurations(a: Configuration, b: Configuration): boolean {
  return describeConfiguration(a) === describeConfiguration(b);
}

/** By UTF-16 code units, the same on every machine. */
function compareIds(a: ReplicaId, b: ReplicaId): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

function isStrictlyOrdered(ids: readonly ReplicaId[]): boolean {
  return ids.every((id, i) => i === 0 || compareIds(ids[i - 1] ?? id, id) < 0);
}

// Weighted quorums: more than half of all weight, in both halves of a joint configuration. Two quorums of one
// configuration always share a voter, because both cannot have more than half.

type VoteOutcome = "won" | "lost" | "pending";

/** Whether the replicas for which `has` is true are a quorum. Replicas without a vote do not count. */
export function hasQuorum(
  configuration: Configuration,
  has: (replica: ReplicaId) => boolean,
): boolean {
  return (
    isMajority(configuration.voters, has) &&
    (configuration.outgoing.length === 0 || isMajority(configuration.outgoing, has))
  );
}

/** The result of an election: `lost` once the replicas that have not refused are no quorum. */
export function voteOutcome(
  configuration: Configuration,
  votes: ReadonlyMap<ReplicaId, boolean>,
): VoteOutcome {
  if (hasQuorum(configuration, (replica) => votes.get(replica) === true)) return "won";
  return hasQuorum(configuration, (replica) => votes.get(replica) !== false) ? "pending" : "lost";
}

/**
 * The highest number that a quorum has reached; `reachedBy` gives the number of each replica. Used for the commit
 * index and for confirmed read-index rounds. Zero without voters.
 */
export function quorumIndex(
  configuration: Configuration,
  reachedBy: (replica: ReplicaId) => number,
): number {
  const incoming = majorityIndex(configuration.voters, reachedBy);
  if (configuration.outgoing.length === 0) return incoming;
  return Math.min(incoming, majorityIndex(configuration.outgoing, reachedBy));
}

function isMajority(voters: readonly Voter[], has: (replica: ReplicaId) => boolean): boolean {
  return reachesMajority(voters, (replica) => (has(replica) ? 1 : 0), 1);
}

/** Whether voters with more than half of the weight have reached `number`. */
function reachesMajority(
  voters: readonly Voter[],
  reachedBy: (replica: ReplicaId) => number,
  number: number,
): boolean {
  let total = 0;
  let held = 0;
  for (const { replica, weight } of voters) {
    total += weight;
    if (reachedBy(replica) >= number) held += weight;
  }
  return held * 2 > total;
}

/**
 * PERF: quadratic in the number of voters, which is at most 7. Allocates nothing, because it runs for each
 * acknowledgement.
 */
function majorityIndex(
  voters: readonly Voter[],
  reachedBy: (replica: ReplicaId) => number,
): number {
  let best = 0;
  for (const candidate of voters) {
    const index = reachedBy(candidate.replica);
    if (index > best && reachesMajority(voters, reachedBy, index)) best = index;
  }
  return best;
}

// Levels vote weights: the heaviest are lowered until the floor((n-1)/2) heaviest voters have less than half of all
// weight. So the loss of any minority of nodes neither loses writes nor stops the group. Two voters always get the
// same weight: if one were a quorum alone, its loss would lose acknowledged writes.

/** Levels the voters' weights. All results are at least 1; none is raised, and none falls below one that was lighter. */
export function levelWeights(raw: ReadonlyMap<ReplicaId, number>): Map<ReplicaId, number> {
  for (const [replica, weight] of raw) {
    assert(Number.isSafeInteger(weight) && weight >= 1, `the weight of ${replica} is ${weight}`);
  }
  if (raw.size === 0) return new Map();
  const minority = Math.floor((raw.size - 1) / 2);
  // Lowering the cap is monotonous: with all weights equal a minority never holds half, so a cap is found.
  let low = Math.min(...raw.values());
  let high = Math.max(...raw.values());
  while (low < high) {
    const cap = Math.ceil((low + high) / 2);
    if (minorityIsLight(raw, cap, minority)) low = cap;
    else high = cap - 1;
  }
  return new Map([...raw].map(([replica, weight]) => [replica, Math.min(weight, low)]));
}

function minorityIsLight(
  raw: ReadonlyMap<ReplicaId, number>,
  cap: number,
  minority: number,
): boolean {
  const weights = [...raw.values()].map((weight) => Math.min(weight, cap)).sort((a, b) => b - a);
  const sum = (part: readonly number[]): number =>
    part.reduce((total, weight) => total + weight, 0);
  const total = sum(weights);
  const isAloneQuorum = weights.length > 1 && Math.max(...weights) * 2 > total;
  return !isAloneQuorum && sum(weights.slice(0, minority)) * 2 < total;
}

// The configurations in a replica's log. A replica uses the latest one it holds, committed or not (Raft thesis 4.1),
// and goes back to the one before when the entry is truncated.

const SCAN_BYTES_MAX = 1_048_576;

interface ConfigurationAt {
  readonly index: LogIndex;
  readonly configuration: Configuration;
}

export class ConfigurationHistory {
  /** Ascending. The first one is in force at the snapshot. */
  #known: ConfigurationAt[];

  constructor(snapshot: SnapshotMeta) {
    this.#known = [configurationOf(snapshot)];
  }

  get latest(): ConfigurationAt {
    return present(this.#known.at(-1), "the latest configuration");
  }

  /**
   * Collects the configurations in the log after a restart. PERF: reads the whole log once, which compaction keeps
   * short.
   */
  scan(log: RaftLog): void {
    let from = (log.snapshot.index + 1) as LogIndex;
    while (from <= log.lastIndex) {
      const entries = log.entries(from, log.lastIndex, SCAN_BYTES_MAX);
      assert(entries.length > 0, `the log does not hold entry ${from}`);
      this.append(entries);
      from = (from + entries.length) as LogIndex;
    }
  }

  /** Updates the history after entries were appended. They replaced all entries from the first one's index on. */
  append(entries: readonly LogEntry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    if (this.latest.index >= first.index) {
      this.#known = this.#known.filter((known) => known.index < first.index);
      assert(this.#known.length > 0, `configuration of the snapshot truncated at ${first.index}`);
    }
    for (const entry of entries) {
      if (entry.kind !== "configuration") continue;
      this.#known.push({
        index: entry.index,
        configuration: decodeConfiguration(entry.payload),
      });
    }
  }

  /** The configuration in force at an index that the log still holds. */
  at(index: LogIndex): Configuration {
    const found = this.#known.findLast((known) => known.index <= index);
    return present(found, `the configuration at ${index}`).configuration;
  }

  /**
   * The configuration in force at an index and all later ones: after a restart any of them may be the latest
   * committed one.
   */
  from(index: LogIndex): readonly Configuration[] {
    const first = this.#known.findLastIndex((known) => known.index <= index);
    return this.#known.slice(Math.max(0, first)).map(({ configuration }) => configuration);
  }

  /** Drops configurations that were replaced before `index`. */
  compact(index: LogIndex): void {
    const keep = this.#known.findLastIndex((known) => known.index <= index);
    if (keep > 0) this.#known.splice(0, keep);
  }

  reset(snapshot: SnapshotMeta): void {
    this.#known = [configurationOf(snapshot)];
  }
}

function configurationOf(snapshot: SnapshotMeta): ConfigurationAt {
  return { index: snapshot.index, configuration: decodeConfiguration(snapshot.configuration) };
}
