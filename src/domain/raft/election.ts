/**
 * Elections: pre-vote (Raft thesis 9.6) and votes (3.4, 3.6.1). Followers ignore candidates while they hear their
 * leader (4.2.3, with check-quorum on the leader's side), unless they have disowned it.
 */

import { type NodeId, nodeOfReplica, type ReplicaId, type Term } from "../../base/index.ts";
import { isVoter, replicasOf, type Voter, voteOutcome, weightOf } from "./configuration.ts";
import type { MessageOf } from "./message.ts";
import { countSilence } from "./quiet.ts";
import type { RaftState } from "./raft-state.ts";

/** Asks whether this replica could win an election, without starting a new term. */
export function campaignPreVote(raft: RaftState): void {
  raft.becomePreCandidate();
  raft.preVotes.set(raft.id, true);
  requestVotes(raft, true, false);
  countVotes(raft);
}

/** Becomes a candidate in a new term. The vote for itself counts once it is durable. */
export function campaign(raft: RaftState, isTransfer: boolean): void {
  raft.becomeCandidate();
  requestVotes(raft, false, isTransfer);
}

/** Counts the votes, and becomes leader or follower if they decide. */
export function countVotes(raft: RaftState): void {
  const isElected = voteOutcome(raft.configuration, raft.votes) === "won";
  const isPreVote = raft.role === "preCandidate";
  const outcome = voteOutcome(raft.configuration, isPreVote ? raft.preVotes : raft.votes);
  if (isElected) raft.becomeLeader();
  else if (outcome === "won") campaign(raft, false);
  else if (outcome === "lost") raft.becomeFollower(raft.term, null);
}

/** Whether to ignore a vote request of a later term, because this replica's leader is still alive. */
export function sticksToLeader(raft: RaftState, request: MessageOf<"voteRequest">): boolean {
  const isInTime = raft.electionElapsed < raft.options.electionTicks;
  const hearsLeader = raft.leader !== null && isInTime && !raft.isLeaderLost;
  return !request.transfer && hearsLeader && !hasDisowned(raft);
}

/** Ticks between the turns of two voters, enough for the first to win or lose before the second one stands. */
const TURN_TICKS = 2;

/**
 * Called when the link with the leader broke. Usually its process has ended and all followers see that, so this one
 * does not wait for an election timeout. It votes for others from now on, and stands itself when its turn comes. The
 * heaviest voter is first, and turns prevent split votes. If the leader is still alive, others refuse the pre-vote,
 * and its next message restores everything. Returns false if nothing changed.
 */
export function loseLeader(raft: RaftState): boolean {
  const { leader, configuration } = raft;
  if (raft.role !== "follower" || leader === null || raft.isLeaderLost) return false;
  if (!isVoter(configuration, raft.id)) return false;
  countSilence(raft);
  raft.isWithNode = false;
  raft.isLeaderLost = true;
  const ownWeight = weightOf(configuration, raft.id);
  const isEarlier = ({ replica, weight }: Voter): boolean =>
    replica !== leader && (weight === ownWeight ? replica < raft.id : weight > ownWeight);
  const turn = configuration.voters.filter(isEarlier).length;
  const standsAt = raft.electionElapsed + 1 + TURN_TICKS * turn;
  raft.electionTimeout = Math.min(raft.electionTimeout, standsAt);
  return true;
}

/** A disowned leader gets no vote for this many election timeouts. The time is limited, because maybe only its log can win. */
const SHUN_ELECTIONS = 6;

/**
 * Gives up on the leader of `term`, if this replica follows it. The leader's messages no longer keep this replica
 * from standing (once, within two election timeouts) or from voting for others, and for some time it does not vote
 * for that leader. Votes already given stay valid, so a wrong call only costs an election. False if nothing changed.
 */
export function disownLeader(raft: RaftState, term: Term): boolean {
  const { leader, options } = raft;
  const follows = raft.role === "follower" && raft.term === term;
  if (!follows || leader === null || !isVoter(raft.configuration, raft.id) || hasDisowned(raft))
    return false;
  raft.disowned = { leader, term, shunTicks: SHUN_ELECTIONS * options.electionTicks };
  raft.restartElectionTimer();
  return true;
}

/** Whether this replica has disowned the leader of this term. */
export function hasDisowned(raft: RaftState): boolean {
  return raft.disowned?.term === raft.term;
}

/** Answers a vote request of the current term, or a pre-vote request for a later one. */
export function handleVoteRequest(raft: RaftState, request: MessageOf<"voteRequest">): void {
  const isFree =
    raft.votedFor === request.from ||
    (raft.votedFor === null && raft.leader === null) ||
    (request.preVote && request.term > raft.term);
  const granted =
    isFree &&
    raft.damagedUpTo === null &&
    !isShunned(raft, request.from) &&
    raft.log.isUpToDate(request.lastIndex, request.lastTerm);
  const { from, preVote } = request;
  // A granted pre-vote has the future term, a refusal the current one.
  const response = { preVote, granted, term: granted ? request.term : raft.term };
  if (granted && !preVote) raft.voteFor(from);
  raft.emit("voteResponse", from, response, preVote ? "now" : "durable");
}

export function handleVoteResponse(raft: RaftState, response: MessageOf<"voteResponse">): void {
  // A candidate votes for itself first. Over slow links a vote may arrive after the next pre-vote began: it still counts.
  const votes = response.preVote ? raft.preVotes : raft.votes;
  if (!votes.has(raft.id)) return;
  if (response.granted) {
    const isForThis = response.preVote
      ? response.term === raft.term + 1
      : response.term === raft.term;
    if (!isForThis) return;
  }
  if (!isVoter(raft.configuration, response.from) || votes.has(response.from)) return;
  votes.set(response.from, response.granted);
  countVotes(raft);
}

function isShunned({ disowned }: RaftState, candidate: ReplicaId): boolean {
  return disowned !== null && disowned.leader === candidate && disowned.shunTicks > 0;
}

function requestVotes(raft: RaftState, preVote: boolean, transfer: boolean): void {
  const term = (preVote ? raft.term + 1 : raft.term) as Term;
  for (const to of replicasOf(raft.configuration)) {
    if (to === raft.id || !isVoter(raft.configuration, to)) continue;
    const { lastIndex, lastTerm } = raft.log;
    // Voters judge the candidate's log, so it must be synced before they are asked.
    raft.emit(
      "voteRequest",
      to,
      { term, preVote, transfer, lastIndex, lastTerm },
      preVote ? "now" : "durable",
    );
  }
}

// Limits how often a peer may raise the term. In Raft any message with a later term does that, as elections need it.
// But a hostile validator could use it to keep a group without a leader for ever. Ignoring a message is like losing it,
// and costs an election at most.

/** Raises that a peer has at the start; an honest one needs one for each election in which it stands. */
const AT_ONCE = 3;
/** Election timeouts until a peer may raise the term once more while there is a working leader ... */
const SERVED_PRICE = 20;
/** ... and while there is none. An election takes one or two. */
const LEADERLESS_PAUSE = 4;

interface Raiser {
  readonly lastTick: number;
  /** The tick at which its earlier raises are forgotten. */
  readonly paidTick: number;
}

export class TermRaises {
  readonly #electionTicks: number;
  /** By node, because a hostile node could use many replica ids. */
  readonly #raisers = new Map<NodeId, Raiser>();

  constructor(electionTicks: number) {
    this.#electionTicks = electionTicks;
  }

  /** Whether `from` may raise the term now. */
  allows(from: ReplicaId, tick: number, isServed: boolean): boolean {
    const raiser = this.#raisers.get(nodeOfReplica(from));
    if (raiser === undefined) return true;
    const isRested = !isServed && tick - raiser.lastTick >= LEADERLESS_PAUSE * this.#electionTicks;
    return isRested || raiser.paidTick - tick <= (AT_ONCE - 1) * SERVED_PRICE * this.#electionTicks;
  }

  /** Counts that `from` has raised the term. */
  count(from: ReplicaId, tick: number): void {
    const node = nodeOfReplica(from);
    const price = SERVED_PRICE * this.#electionTicks;
    const owed = Math.max(0, (this.#raisers.get(node)?.paidTick ?? tick) - tick);
    const owes = Math.min(owed + price, AT_ONCE * price);
    this.#raisers.set(node, { lastTick: tick, paidTick: tick + owes });
  }

  /** Uses up all raises of `from`. */
  exhaust(from: ReplicaId, tick: number): void {
    const paidTick = tick + AT_ONCE * SERVED_PRICE * this.#electionTicks;
    this.#raisers.set(nodeOfReplica(from), { lastTick: tick, paidTick });
  }
}
