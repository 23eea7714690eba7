/**
 * Vote weights and majorities of Byzantine decisions. W is the total weight, fixed when the vote opens, and F =
 * floor((W-1)/3) the weight that may lie. A value needs more than (W+F)/2. Two values cannot both reach that, because
 * their supporters would share more than F; and the honest W-F always suffice. With equal weights: 2 of 3, 3 of 4, 5
 * of 7.
 */

import { assert, type NodeId } from "../../base/index.ts";
import type { TrustTier } from "../identity/index.ts";

/** `weight` is an integer from 1 on. */
export type Participant = { readonly node: NodeId; readonly weight: number };

export interface DecisionBound {
  readonly total: number;
  /** The weight that may lie without harm. */
  readonly faulty: number;
  /** The weight that decides. */
  readonly needed: number;
  /** Whether any single node may lie; false with three or fewer voters. */
  readonly toleratesLiar: boolean;
}

/** With fewer voters no liar can be tolerated, whatever the weights. */
const DECIDERS_FOR_LIARS = 4;
/** Limit for participants. If there are more members, those with the highest weights vote. */
export const PARTICIPANTS_MAX = 255;

/**
 * Returns the voters with levelled weights, sorted by id. With four or more voters none has a third of the total. With fewer all have the
 * same weight, so that no single node can block the others.
 */
export function decisionParticipants(raw: ReadonlyMap<NodeId, number>): readonly Participant[] {
  const heaviest = [...raw]
    .map(([node, weight]) => ({ node, weight }))
    .sort((a, b) => b.weight - a.weight || (a.node < b.node ? -1 : 1))
    .slice(0, PARTICIPANTS_MAX);
  const cap = weightCap(heaviest.map(({ weight }) => weight));
  return heaviest
    .map(({ node, weight }) => ({ node, weight: Math.min(weight, cap) }))
    .sort((a, b) => (a.node < b.node ? -1 : 1));
}

export function decisionBound(participants: readonly Participant[]): DecisionBound {
  const total = participants.reduce((sum, { weight }) => sum + weight, 0);
  const faulty = Math.max(0, Math.floor((total - 1) / 3));
  return {
    total,
    faulty,
    needed: Math.floor((total + faulty) / 2) + 1,
    toleratesLiar: participants.length >= DECIDERS_FOR_LIARS,
  };
}

/** Checks a list of participants from anyone: returns what is wrong with it, or null. */
export function unfairness(participants: readonly Participant[]): string | null {
  if (participants.length === 0) return "nobody takes part";
  if (participants.length > PARTICIPANTS_MAX) return `more than ${PARTICIPANTS_MAX} take part`;
  for (const [i, { node }] of participants.entries()) {
    const before = participants[i - 1];
    if (before !== undefined && !(before.node < node))
      return "a node is named twice, or in no order";
  }
  const weights = participants.map(({ weight }) => weight);
  return isFair(weights) ? null : "a single node's weight is too large";
}

/** The largest weight that a single voter may have. PERF: a binary search, one pass over the weights per step. */
function weightCap(weights: readonly number[]): number {
  for (const weight of weights) {
    assert(Number.isSafeInteger(weight) && weight >= 1, `a decider's weight is ${weight}`);
  }
  if (weights.length < DECIDERS_FOR_LIARS) return 1;
  // A lower cap makes the heaviest voter's share smaller. At the lightest voter's weight all are equal, which is
  // always fair.
  let low = Math.min(...weights);
  let high = Math.max(...weights);
  while (low < high) {
    const cap = Math.ceil((low + high) / 2);
    if (isFair(weights.map((weight) => Math.min(weight, cap)))) low = cap;
    else high = cap - 1;
  }
  return low;
}

function isFair(weights: readonly number[]): boolean {
  const heaviest = Math.max(...weights);
  if (weights.length < DECIDERS_FOR_LIARS) return heaviest === Math.min(...weights);
  return heaviest * 3 < weights.reduce((sum, weight) => sum + weight, 0);
}

// Checks the participants of an opening against this node's own member list: the node that opens a vote must not
// leave out opponents or add strangers. Members who join or leave during the vote are no reason to object.

/** A member that may vote. */
export interface Decider {
  readonly node: NodeId;
  /** The member's weight before levelling. */
  readonly weight: number;
  readonly joinedAtMs: number;
}

/**
 * A member that joined less than this before the opening may be missing: the node that opened may not have known it
 * yet.
 */
const JOIN_TOLERANCE_MS = 60_000;

/** Describes the problem with the participants; null if there is none. `hasLeft` says whether a node was a member earlier. */
export function frozenProblem(
  frozen: readonly Participant[],
  openedAtMs: number,
  deciders: readonly Decider[],
  hasLeft: (node: NodeId) => boolean,
): string | null {
  const named = new Set(frozen.map(({ node }) => node));
  const known = new Map(deciders.map((one) => [one.node, one]));
  const strangers = frozen.filter(({ node }) => !known.has(node));
  const stranger = strangers.find(({ node }) => !hasLeft(node));
  if (stranger !== undefined) return `${stranger.node} takes part and is no member`;
  const settled = deciders.filter(({ joinedAtMs }) => joinedAtMs < openedAtMs - JOIN_TOLERANCE_MS);
  const fairAll = decisionParticipants(new Map(settled.map(({ node, weight }) => [node, weight])));
  const missing = fairAll.find(({ node }) => !named.has(node));
  if (missing !== undefined) return `member ${missing.node} was left out`;
  // The weights of former members are not known any more, so only `unfairness` can check these.
  if (strangers.length > 0) return null;
  const raw = new Map(frozen.map(({ node }) => [node, known.get(node)?.weight ?? 1]));
  const expected = decisionParticipants(raw);
  const isSame = expected.every(({ weight }, i) => weight === frozen[i]?.weight);
  return isSame ? null : "its weights are not those of the members";
}

// A validator's vote weight before levelling: the base of its trust tier times the operator's factor.

export const TIER_BASE_WEIGHT: Readonly<Record<TrustTier, number>> = { 0: 4, 1: 2, 2: 1 };

/** Largest factor that an operator can set (VALIDATOR_WEIGHT). */
export const VALIDATOR_WEIGHT_MAX = 100;

/** Returns a member's vote weight, an integer of at least 1. */
export function voteWeight(tier: TrustTier, validatorWeight: number): number {
  const fits =
    Number.isInteger(validatorWeight) &&
    validatorWeight >= 1 &&
    validatorWeight <= VALIDATOR_WEIGHT_MAX;
  assert(fits, `a validator's weight is 1 to ${VALIDATOR_WEIGHT_MAX}, not ${validatorWeight}`);
  return TIER_BASE_WEIGHT[tier] * validatorWeight;
}
