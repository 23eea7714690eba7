/**
 * Idle groups become quiet: their replicas need no heartbeats and no ticks. The leader offers this with its heartbeats, and a
 * follower that has the leader's whole log agrees. After that the follower only stands for election if the leader's node is
 * silent. Any other message of the leader ends the quiet time. The host sends one heartbeat between two nodes for all their
 * quiet groups, and calls `rouse` when a replica can no longer rely on that.
 *
 * This only changes how replicas wait. Votes, logs and reads need the same messages as in other groups, so an error here can
 * cause an election, but no loss.
 */

import { type LogIndex, nodeOfReplica, type ReplicaId } from "../../base/index.ts";
import { hasQuorum } from "./configuration.ts";
import type { Message, MessageOf } from "./message.ts";
import type { Progress } from "./progress.ts";
import type { RaftState } from "./raft-state.ts";

/** The facts about its node that a replica needs to become quiet. */
export interface Surroundings {
  /** Number of ticks since the last message from the node of a replica. */
  silentTicks(replica: ReplicaId): number;
  /** False while something on this node needs the replica's ticks. */
  isIdle(): boolean;
}

/** Whether the leader offers to become quiet. It does not soon after a write, because others usually follow. */
export function offersQuiet(raft: RaftState, { match }: Progress): boolean {
  const { lastIndex } = raft.log;
  const isSettled = raft.commitIndex === lastIndex && raft.commitIndex >= raft.noopIndex;
  const quietTicks = raft.tick - raft.lastNewsTick;
  return (
    raft.surroundings !== null &&
    isSettled &&
    match === lastIndex &&
    raft.transferTarget === null &&
    quietTicks >= raft.options.electionTicks
  );
}

/** A follower's answer to an offer: the index at which it becomes quiet, or 0 if it cannot. */
export function acceptQuiet(raft: RaftState, heartbeat: MessageOf<"heartbeat">): LogIndex {
  const { lastIndex } = raft.log;
  const hasAll = heartbeat.commit === lastIndex && raft.commitIndex === lastIndex;
  const isSound = raft.damagedUpTo === null && !raft.needsState && raft.installing === null;
  const follows = raft.role === "follower" && raft.disowned?.term !== raft.term;
  const accepts = heartbeat.offersQuiet && hasAll && isSound && follows && isIdle(raft);
  raft.isWithNode = accepts;
  return accepts ? lastIndex : (0 as LogIndex);
}

/** Whether ticks have no effect until a message arrives or the host calls `rouse`. */
export function isQuiet(raft: RaftState): boolean {
  if (raft.role !== "leader") {
    const silenceTicksMax = raft.options.electionTicks - 1 + raft.lullTicks(raft.id);
    const isHeard = raft.electionElapsed < silenceTicksMax;
    return raft.isWithNode && isHeard && isIdle(raft);
  }
  const { lastIndex } = raft.log;
  const isSettled = raft.commitIndex === lastIndex && raft.commitIndex >= raft.noopIndex;
  if (!isSettled || raft.transferTarget !== null || !raft.reads.isEmpty) return false;
  for (const { isAwaited, quietAt } of raft.progress.values()) {
    if (isAwaited && quietAt !== lastIndex) return false;
  }
  const isWithLeader = (replica: ReplicaId) =>
    replica === raft.id || raft.progress.get(replica)?.quietAt === lastIndex;
  return isIdle(raft) && hasQuorum(raft.configuration, isWithLeader);
}

/** The replicas whose nodes a quiet replica relies on. */
export function quietWith(raft: RaftState): readonly ReplicaId[] {
  if (raft.role !== "leader") return raft.leader === null ? [] : [raft.leader];
  return [...raft.progress.values()]
    .filter(({ quietAt }) => quietAt > 0)
    .map(({ replica }) => replica);
}

/** Ends the quiet time. A follower tells its leader, because a learner would never start an election. */
export function rouse(raft: RaftState): void {
  for (const progress of raft.progress.values()) progress.rouse();
  if (!raft.isWithNode || raft.leader === null) return;
  countSilence(raft);
  raft.isWithNode = false;
  raft.emit("heartbeatResponse", raft.leader, { round: 0, quietAt: 0 as LogIndex });
}

/** Sets a quiet follower's election timer to the time for which its leader's node has been silent. */
export function countSilence(raft: RaftState): void {
  if (!raft.isWithNode || raft.leader === null || raft.surroundings === null) return;
  raft.electionElapsed = raft.surroundings.silentTicks(raft.leader);
}

/** Called before a message is handled. A vote request shows that its sender does not consider this group quiet. */
export function noticeRoused(raft: RaftState, message: Message): void {
  countSilence(raft);
  if (message.kind !== "voteRequest") return;
  raft.progress.get(message.from)?.rouse();
  // A leader does not start elections.
  const isOfLeader =
    raft.leader !== null && nodeOfReplica(raft.leader) === nodeOfReplica(message.from);
  if (isOfLeader) raft.isWithNode = false;
}

function isIdle(raft: RaftState): boolean {
  return raft.surroundings?.isIdle() === true && raft.isWritten;
}
