/** A replica's status, and the work that it has for its host. The host collects that work after each batch of inputs. */

import type { LogIndex, ReplicaId } from "../../base/index.ts";
import { isVoter } from "./configuration.ts";
import type { Message } from "./message.ts";
import type { HardState, LogEntry, SnapshotMeta } from "./raft-log.ts";
import type { RaftState } from "./raft-state.ts";

export interface RaftWrite {
  /** Pass it to `persisted` once the write is durable. Writes must become durable in order. */
  readonly sequence: number;
  readonly hardState: HardState | null;
  /** They replace the log from the first one's index on. The log reader must return them from now on. */
  readonly entries: readonly LogEntry[];
}

export interface ReadState {
  /** The number that was given to `readIndex`. */
  readonly context: number;
  /** A read is linearizable once the state machine has applied this entry. */
  readonly index: LogIndex;
}

export interface SnapshotRequest {
  /** The replica that offered the snapshot, or the leader. */
  readonly source: ReplicaId;
  readonly atLeast: LogIndex;
  /** The offered snapshot; null when this replica asks on its own. */
  readonly offered: SnapshotMeta | null;
}

export interface Ready {
  /** Can be sent at once. Messages that depend on a write appear after `persisted`. */
  readonly messages: readonly Message[];
  /** Entries to apply, in order. They are committed and durable here. */
  readonly committed: readonly LogEntry[];
  readonly reads: readonly ReadState[];
  /** Ask the state machine to install one, then call `snapshotInstalled` or `snapshotFailed`. */
  readonly snapshot: SnapshotRequest | null;
}

// A replica's status, for people and for the simulator's checks.

export type RaftStatus = ReturnType<typeof statusOf>;

export function statusOf(raft: RaftState) {
  const isLearner = raft.role === "follower" && !isVoter(raft.configuration, raft.id);
  return {
    replica: raft.id,
    role: isLearner ? ("learner" as const) : raft.role,
    term: raft.term,
    leader: raft.leader,
    commitIndex: raft.commitIndex,
    lastIndex: raft.log.lastIndex,
    stableIndex: raft.log.stableIndex,
    firstIndex: (raft.log.snapshot.index + 1) as LogIndex,
    /** Set if synced entries were lost up to this index; the replica does not vote until it has them again. */
    damagedUpTo: raft.damagedUpTo,
    isInstalling: raft.installing !== null,
    /** The progress of the other replicas; empty if this replica does not lead. */
    peers: [...raft.progress.values()].map((progress) => ({
      replica: progress.replica,
      state: progress.state,
      matchIndex: progress.match,
      /** Whether the replica has answered in the last two election timeouts. */
      isActive: progress.isActive,
    })),
  };
}

// Limits and times of a replica. Times are in ticks, whose length the host decides.

const KIB = 1_024;
const MIB = 1_024 * KIB;

export const DEFAULT_RAFT_OPTIONS = {
  /**
   * Minimum ticks without a leader before a replica stands for election, and how long followers stay with a silent
   * leader.
   */
  electionTicks: 20,
  heartbeatTicks: 4,
  /** Bytes of entries in one append. A single larger entry is still sent. */
  appendBytesMax: 512 * KIB,
  /** Unanswered appends to one follower. */
  inflightCountMax: 128,
  inflightBytesMax: 4 * MIB,
  /** Limit for uncommitted entries of a leader; further proposals are refused. */
  uncommittedCountMax: 8_192,
  uncommittedBytesMax: 16 * MIB,
  /** Bytes of committed entries that were handed out and are not applied yet. */
  applyBytesMax: 8 * MIB,
  readsWaitingMax: 4_096,
  /**
   * If true, followers learn the commit index with the next append, or when the host calls `tellCommits`; else at
   * once.
   */
  tellsCommitsLate: false,
};
export type RaftOptions = Readonly<typeof DEFAULT_RAFT_OPTIONS>;
