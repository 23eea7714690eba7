/** The leader's role: it sends entries, counts acknowledgements, commits, confirms reads and hands over (Raft thesis 3.5, 3.6.2, 6.4). */

import { assert, type LogIndex, type ReplicaId } from "../../base/index.ts";
import {
  encodeConfiguration,
  hasQuorum,
  isJoint,
  isVoter,
  quorumIndex,
  weightOf,
} from "./configuration.ts";
import { leaveJoint } from "./configuration-change.ts";
import type { MessageOf } from "./message.ts";
import type { Progress } from "./progress.ts";
import { offersQuiet } from "./quiet.ts";
import { entrySizeBytes } from "./raft-log.ts";
import type { RaftState } from "./raft-state.ts";

/** Pause after a failed transfer of leadership, in election timeouts. Each one stops writes for an election timeout. */
const TRANSFER_PAUSE = 20;

export function tickLeader(raft: RaftState): void {
  widenReads(raft);
  raft.electionElapsed++;
  if (raft.electionElapsed >= raft.options.electionTicks) {
    raft.electionElapsed = 0;
    if (raft.transferTarget !== null) raft.failedTransfers.set(raft.transferTarget, raft.tick);
    raft.transferTarget = null;
    if (!checkQuorum(raft)) {
      raft.becomeFollower(raft.term, null);
      return;
    }
  }
  raft.heartbeatElapsed++;
  if (raft.heartbeatElapsed < raft.options.heartbeatTicks) return;
  raft.heartbeatElapsed = 0;
  for (const progress of raft.progress.values()) {
    if (!isContent(raft, progress)) sendHeartbeat(raft, progress, true);
    const { electionTicks, heartbeatTicks } = raft.options;
    if (progress.shouldOfferAgain(electionTicks / heartbeatTicks)) offerSnapshot(raft, progress);
  }
}

/** Ticks until a leader's next heartbeat; infinite if this replica does not lead. */
export function ticksUntilHeartbeat(raft: RaftState): number {
  if (raft.role !== "leader") return Number.POSITIVE_INFINITY;
  return raft.options.heartbeatTicks - raft.heartbeatElapsed;
}

/** See `RaftNode.heartbeatWithin`. */
export function heartbeatWithin(raft: RaftState, ticks: number): void {
  const { heartbeatTicks } = raft.options;
  raft.heartbeatElapsed = Math.max(raft.heartbeatElapsed, heartbeatTicks - ticks);
}

/**
 * Whether one of many learners needs no heartbeat now, because it has all entries and answered lately. Otherwise a hundred
 * learners would exchange 2,000 messages a second with a leader that gets a write now and then.
 */
function isContent(raft: RaftState, progress: Progress): boolean {
  const isOfMany = raft.lullTicks(progress.replica) >= raft.options.electionTicks;
  const { lastIndex } = raft.log;
  const hasAll = progress.match === lastIndex && progress.recentlyActive;
  return isOfMany && hasAll && (progress.quietAt === lastIndex || !offersQuiet(raft, progress));
}

/** Sends each follower the entries that it can accept, or else the new commit index. */
export function sendToAll(raft: RaftState): void {
  for (const progress of raft.progress.values()) {
    // Until the follower has everything or its window is full.
    while (progress.next <= raft.log.lastIndex && !progress.isPaused) {
      if (!sendAppend(raft, progress)) break;
    }
    if (hasCommitNews(raft, progress) && isNewsDue(raft, progress)) {
      sendHeartbeat(raft, progress, false);
    }
  }
  raft.commitNewsDue = false;
}

/** Whether a follower of this leader does not know the latest commit index yet. */
export function anyCommitNews(raft: RaftState): boolean {
  for (const progress of raft.progress.values()) if (hasCommitNews(raft, progress)) return true;
  return false;
}

/** Whether the follower has entries that are committed, and was not told so yet. */
function hasCommitNews(raft: RaftState, progress: Progress): boolean {
  return Math.min(progress.match, raft.commitIndex) > progress.commitTold;
}

/**
 * Whether to tell the follower now. If the next append can bring the commit index, that saves a message per follower
 * and commit.
 */
function isNewsDue(raft: RaftState, progress: Progress): boolean {
  const isLate = raft.options.tellsCommitsLate && !raft.commitNewsDue;
  return !isLate || progress.commitTold < progress.readIndex;
}

export function handleAppendResponse(raft: RaftState, response: MessageOf<"appendResponse">): void {
  const progress = raft.progress.get(response.from);
  if (progress === undefined) return;
  progress.heard();
  if (response.rejected) {
    handleRejection(raft, progress, response);
    return;
  }
  if (response.index > raft.log.lastIndex) {
    raft.refuse(response, `index ${response.index} is past the log's end`);
  }
  const isNews = progress.acknowledged(response.index);
  progress.snapshotDone();
  if (isNews) {
    advanceCommit(raft);
    if (raft.role === "leader") continueTransfer(raft);
  }
}

export function handleHeartbeatResponse(
  raft: RaftState,
  response: MessageOf<"heartbeatResponse">,
): void {
  const progress = raft.progress.get(response.from);
  if (progress === undefined) return;
  progress.heard();
  progress.resume(raft.log.lastIndex);
  progress.quietAt = response.quietAt;
  if (response.round > raft.reads.round)
    raft.refuse(response, `round ${response.round} is unknown`);
  progress.roundAnswered = Math.max(progress.roundAnswered, response.round);
  confirmReads(raft);
  // Also detects lost appends: a follower that lacks earlier entries refuses an empty one.
  if (raft.role === "leader" && progress.match < raft.log.lastIndex) sendAppend(raft, progress);
}

/** Updates the commit index after acknowledgements, the leader's own fsync, or a change of configuration. */
export function advanceCommit(raft: RaftState): void {
  const index = quorumIndex(raft.configuration, (replica) => raft.matchOf(replica)) as LogIndex;
  // Only entries of this term are committed by counting replicas; they commit all earlier ones (Raft thesis 3.6.2).
  if (index <= raft.commitIndex || raft.log.termOf(index) !== raft.term) return;
  raft.commitTo(index);
  releaseUncommitted(raft);
  finishConfiguration(raft);
  if (raft.role !== "leader") return;
  // Replicas whose answer is missing may no longer be voters, and this one may be the only one left.
  confirmReads(raft);
  beginReads(raft);
}

/** Starts a read-index round if reads wait and the leader's own no-op is committed. */
export function beginReads(raft: RaftState): void {
  if (raft.commitIndex < raft.noopIndex) return;
  if (!raft.reads.begin(raft.commitIndex)) return;
  const asked = quickestQuorum(raft);
  raft.reads.isNarrow = asked !== null;
  askVoters(raft, asked ?? raft.progress.values());
  confirmReads(raft);
}

/**
 * Followers that have answered the previous round, just enough for a quorum with this replica; null if there are too few.
 * The other followers need not wake up and answer, which is most of what a single read costs.
 */
function quickestQuorum(raft: RaftState): readonly Progress[] | null {
  const before = raft.reads.round - 1;
  if (before === 0) return null;
  const asked: Progress[] = [];
  const isAsked = (replica: ReplicaId) =>
    replica === raft.id || asked.some((one) => one.replica === replica);
  for (const progress of raft.progress.values()) {
    const answered = progress.isActive && progress.roundAnswered === before;
    if (!answered || !isVoter(raft.configuration, progress.replica)) continue;
    asked.push(progress);
    if (hasQuorum(raft.configuration, isAsked)) return asked;
  }
  return null;
}

/** Asks all voters, because one of the few that were asked is silent or unreachable. False if all were asked already. */
export function widenReads(raft: RaftState): boolean {
  if (!raft.reads.isNarrow) return false;
  raft.reads.isNarrow = false;
  askVoters(raft, raft.progress.values());
  return true;
}

function askVoters(raft: RaftState, asked: Iterable<Progress>): void {
  for (const progress of asked) {
    if (isVoter(raft.configuration, progress.replica)) sendHeartbeat(raft, progress, true);
  }
}

export type TransferRefusal = "notLeader" | "notVoter" | "failedBefore";

/** See `RaftNode`. */
export function transferLeadership(
  raft: RaftState,
  target: ReplicaId | null,
): TransferRefusal | null {
  if (raft.role !== "leader") return "notLeader";
  // A repeated request continues the running transfer without restarting its time limit.
  const chosen = target ?? raft.transferTarget ?? bestSuccessor(raft);
  if (chosen !== null && chosen === raft.transferTarget) return null;
  if (chosen === null || chosen === raft.id || !isVoter(raft.configuration, chosen)) {
    return "notVoter";
  }
  const failedTick = target === null ? undefined : raft.failedTransfers.get(target);
  const pauseTicks = TRANSFER_PAUSE * raft.options.electionTicks;
  if (failedTick !== undefined && raft.tick - failedTick < pauseTicks) return "failedBefore";
  raft.transferTarget = chosen;
  raft.electionElapsed = 0;
  continueTransfer(raft);
  return null;
}

function continueTransfer(raft: RaftState): void {
  const target = raft.transferTarget;
  if (target === null || raft.matchOf(target) < raft.log.lastIndex) return;
  raft.emit("timeoutNow", target, {});
}

/** The best next leader: the voter with the most of the log, then with the most weight. Null when none answers. */
export function bestSuccessor(raft: RaftState): ReplicaId | null {
  let best: Progress | null = null;
  for (const progress of raft.progress.values()) {
    if (!isVoter(raft.configuration, progress.replica) || progress.match === 0) continue;
    if (best === null || isBetterSuccessor(raft, progress, best)) best = progress;
  }
  return best?.replica ?? null;
}

function isBetterSuccessor(raft: RaftState, a: Progress, b: Progress): boolean {
  if (a.recentlyActive !== b.recentlyActive) return a.recentlyActive;
  if (a.match !== b.match) return a.match > b.match;
  return weightOf(raft.configuration, a.replica) > weightOf(raft.configuration, b.replica);
}

function handleRejection(
  raft: RaftState,
  progress: Progress,
  response: MessageOf<"appendResponse">,
): void {
  const { hintIndex, hintTerm } = response;
  const candidate = hintTerm > 0 ? raft.log.lastIndexWithin(hintIndex, hintTerm) : hintIndex;
  if (response.damaged && response.index <= progress.match) progress.stepBack(candidate);
  else progress.rejected(response.index, candidate);
}

/** Sends the next entries, or offers a snapshot if the log has dropped them. False if no entries were sent. */
function sendAppend(raft: RaftState, progress: Progress): boolean {
  if (progress.isPaused) return false;
  const prevIndex = (progress.next - 1) as LogIndex;
  const prevTerm = raft.log.termOf(prevIndex);
  if (prevTerm === null) {
    offerSnapshot(raft, progress);
    return false;
  }
  const { lastIndex } = raft.log;
  const entries = raft.log.entries(progress.next, lastIndex, raft.options.appendBytesMax);
  const last = (prevIndex + entries.length) as LogIndex;
  const append = { prevIndex, prevTerm, commit: raft.commitIndex, entries };
  raft.emit("append", progress.replica, append);
  let sizeBytes = 0;
  for (const entry of entries) sizeBytes += entrySizeBytes(entry);
  progress.quietAt = 0 as LogIndex;
  progress.appendSent(last, sizeBytes);
  const committed = Math.min(raft.commitIndex, last) as LogIndex;
  if (committed > progress.commitTold) progress.commitTold = committed;
  return true;
}

function sendHeartbeat(raft: RaftState, progress: Progress, wantsReply: boolean): void {
  // Only up to the entry that the follower certainly has; after it, its log may differ.
  const commit = Math.min(progress.match, raft.commitIndex) as LogIndex;
  if (commit > progress.commitTold) progress.commitTold = commit;
  const isOffer = offersQuiet(raft, progress);
  if (!isOffer) progress.quietAt = 0 as LogIndex;
  const heartbeat = { commit, round: raft.reads.round, wantsReply, offersQuiet: isOffer };
  raft.emit("heartbeat", progress.replica, heartbeat);
}

function offerSnapshot(raft: RaftState, progress: Progress): void {
  const { snapshot } = raft.log;
  progress.becomeSnapshot(snapshot.index);
  raft.emit("snapshotOffer", progress.replica, { snapshot });
}

function checkQuorum(raft: RaftState): boolean {
  const isActive = (replica: ReplicaId): boolean =>
    replica === raft.id || raft.progress.get(replica)?.recentlyActive === true;
  const holds = hasQuorum(raft.configuration, isActive);
  for (const progress of raft.progress.values()) progress.nextPeriod();
  return holds;
}

function confirmReads(raft: RaftState): void {
  const answered = quorumIndex(raft.configuration, (replica) =>
    replica === raft.id ? raft.reads.round : (raft.progress.get(replica)?.roundAnswered ?? 0),
  );
  const confirmed = raft.reads.confirm(answered);
  if (confirmed.length === 0) return;
  for (const read of confirmed) {
    if (read.from === null) raft.confirmedReads.push(read);
    else {
      const { from, context, index } = read;
      const progress = raft.progress.get(from);
      if (progress !== undefined) progress.readIndex = index;
      raft.emit("readResponse", from, { context, index });
    }
  }
  beginReads(raft);
}

function releaseUncommitted(raft: RaftState): void {
  const { uncommitted } = raft;
  let released = 0;
  for (const { index, sizeBytes } of uncommitted) {
    if (index > raft.commitIndex) break;
    raft.uncommittedBytes -= sizeBytes;
    released++;
  }
  uncommitted.splice(0, released);
  assert(raft.uncommittedBytes >= 0, "the uncommitted tail has less than no bytes");
}

/**
 * Proposes the final configuration once the joint one is committed. A leader that is no longer a voter steps down
 * (Raft thesis 4.2.2).
 */
function finishConfiguration(raft: RaftState): void {
  const { index, configuration } = raft.configurations.latest;
  if (index > raft.commitIndex) return;
  if (isJoint(configuration)) {
    raft.appendOwn("configuration", encodeConfiguration(leaveJoint(configuration)));
    // If this replica is the only voter of the final one, `persisted` commits the entry.
  } else if (!isVoter(configuration, raft.id)) {
    raft.commitNewsDue = true;
    sendToAll(raft);
    const successor = bestSuccessor(raft);
    if (successor !== null) {
      raft.emit("timeoutNow", successor, {});
    }
    raft.becomeFollower(raft.term, null);
  }
}
