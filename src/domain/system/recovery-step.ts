/**
 * Decides what can be done on this node about a lost quorum, from the reports of the nodes that it reaches. Nobody
 * can tell a dead node from one behind a broken cable. So the answer is `begin` only if there was no quorum for a
 * while, no reached node has one or sees the missing nodes, and this node has the most data. A person must then
 * confirm that the others are gone.
 */

import { asLogIndex, asTerm, type NodeId } from "../../base/index.ts";
import { nodeIdShape } from "../identity/index.ts";
import {
  codec,
  flag,
  integer,
  list,
  mapped,
  nullable,
  object,
  type TypeOf,
} from "../wire/index.ts";
import { MEMBERS_MAX } from "./member.ts";

const GROUPS_MAX = 64;
const positionShape = object({
  term: mapped(integer(), asTerm),
  index: mapped(integer(), asLogIndex),
});
export type LogPosition = TypeOf<typeof positionShape>;
const standingShape = object({
  /** Whether it knows a leader of every group. */
  isLed: flag,
  /** Whether it leads shard `system`. Only a leader can tell a new replica who the other members are. */
  leads: flag,
  /** The replica life of the asking node in its records; null if that node is not a member there. */
  askersLife: nullable(integer()),
  /** Members that it is linked with. */
  linked: list(nodeIdShape, MEMBERS_MAX),
  /** Whether it may lead. A miner with more data does not count, because it cannot continue alone. */
  mayVote: flag,
  /** The last entries of its logs, the most important group first. */
  positions: list(positionShape, GROUPS_MAX),
});
/** The report of a reached node. */
export type Standing = TypeOf<typeof standingShape> & { readonly node: NodeId };

export const standingCodec = codec(standingShape, "where a node stands");

export interface RecoveryInput {
  readonly own: Omit<Standing, "askersLife" | "leads" | "linked"> & { readonly life: number };
  readonly reached: readonly Standing[];
  /** Reached nodes that have continued without this one. */
  readonly parted: readonly Standing[];
  /** Validators that cannot be reached. */
  readonly silent: readonly NodeId[];
  /** Whether the reached nodes, including this one, are a quorum of every group. */
  readonly isQuorumReached: boolean;
  readonly quorumUnseenMs: number;
}

export type RecoveryStep =
  | { readonly kind: "none" }
  /** The quorum may return by itself. */
  | { readonly kind: "wait"; readonly forMs: number }
  /** The others have continued without this node, which can take over their data. */
  | { readonly kind: "follow"; readonly node: NodeId }
  /** `node` is linked with a node that does not answer here, so that one is alive. */
  | { readonly kind: "alive"; readonly node: NodeId }
  /** `node` has more data, or may lead while this node may not. */
  | { readonly kind: "elsewhere"; readonly node: NodeId | null }
  | { readonly kind: "begin"; readonly lost: readonly NodeId[] };

/** How long to wait until the leader of the others is linked. */
const LEADER_WAIT_MS = 5_000;
/** Recovery is allowed after this long without a quorum, which is longer than a restart or replugging a cable takes. */
export const RECOVERABLE_AFTER_MS = 60_000;

export function recoveryStep(input: RecoveryInput): RecoveryStep {
  const { isQuorumReached, own, parted, quorumUnseenMs, reached, silent } = input;
  const ahead = parted.filter(({ askersLife, isLed }) => isLed && (askersLife ?? 0) > own.life);
  if (!own.isLed && ahead.length > 0) {
    const leader = ahead.find(({ leads }) => leads);
    if (leader === undefined) return { kind: "wait", forMs: LEADER_WAIT_MS };
    return { kind: "follow", node: leader.node };
  }
  if (own.isLed || isQuorumReached || reached.some(({ isLed }) => isLed)) return { kind: "none" };
  if (quorumUnseenMs < RECOVERABLE_AFTER_MS) {
    return { kind: "wait", forMs: RECOVERABLE_AFTER_MS - quorumUnseenMs };
  }
  // The node is alive and only the connection is broken, so it is better to recover where it can be seen.
  const witness = reached.find(({ linked }) => linked.some((node) => silent.includes(node)));
  if (witness !== undefined) return { kind: "alive", node: witness.node };
  const able = [own, ...reached].filter(({ mayVote }) => mayVote);
  const [fullest] = able.sort((a, b) => compare(b.positions, a.positions));
  if (fullest?.node === own.node) return { kind: "begin", lost: silent };
  return { kind: "elsewhere", node: fullest?.node ?? null };
}

/** Compares logs as Raft does: by the last term, then by length. */
function compare(a: readonly LogPosition[], b: readonly LogPosition[]): number {
  for (const [i, { index, term }] of a.entries()) {
    const other = b[i];
    if (other === undefined) return 1;
    const difference = term - other.term || index - other.index;
    if (difference !== 0) return difference;
  }
  return 0;
}
