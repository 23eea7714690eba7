/**
 * The interface between consensus and the state that it replicates. Consensus calls a `StateMachine`, which proposes
 * entries through its `GroupLog`. A node has one of each per Raft group.
 */

import type { LogIndex, NodeId, Term } from "../base/index.ts";
import type { Host } from "./host.ts";
import type { LogEntry, SnapshotMeta } from "./log-store.ts";
import type { Peers } from "./transport.ts";

export interface Leadership {
  readonly term: Term;
  /** Null while there is none. */
  readonly leader: NodeId | null;
  /** True on the leader from the moment its own no-op is applied. */
  readonly ready: boolean;
}

export interface Proposal {
  readonly index: LogIndex;
  readonly term: Term;
}

export interface GroupLog {
  leadership(): Leadership;
  /** Appends to the leader's log. Null when this node is not a ready leader or its uncommitted tail is full. */
  propose(payload: Uint8Array): Proposal | null;
  /**
   * An index such that a read at it is linearizable. Works on every replica (a follower asks its leader). Rejects
   * with NO_QUORUM or NOT_LEADER after `timeoutMs`.
   */
  readIndex(timeoutMs: number): Promise<LogIndex>;
  /**
   * Snapshot metadata for an applied index: its term and the configuration in force there. Throws UNREACHABLE when
   * the log no longer holds that index; the state is then too old and waits for a snapshot.
   */
  metaAt(index: LogIndex): SnapshotMeta;
  /** Null when the log does not hold it, or no longer. */
  entryAt(index: LogIndex): LogEntry | null;
  /** Lets the log drop entries up to `durableIndex`, which the state machine has durably stored. */
  compact(durableIndex: LogIndex): void;
  /**
   * Transfers leadership to the best other voter, or to that of `to`, if this node leads and there is one. The reason is
   * logged.
   */
  handOver(reason: string, to?: NodeId): void;
  /**
   * For some seconds this replica neither follows `node` nor votes for it, as if it had crashed. Its votes for others
   * still count. The reason is logged.
   */
  shun(node: NodeId, reason: string): void;
}

export interface StateMachine {
  /** Committed entries in order, none twice in one life. Must not block: queue and return. */
  apply(entries: readonly LogEntry[]): void;
  /** The last entry whose effect can be read. */
  appliedIndex(): LogIndex;
  /** Called at each change of term, leader or readiness, before entries of the new term are applied. */
  leadershipChanged(leadership: Leadership): void;
  /**
   * Why a follower must not store a command that leader `from` sent; null to store it. Settled commands (committed,
   * or from an earlier leader) are stored in any case. Called in log order, for some commands more than once. Must be
   * quick.
   */
  objection?(from: NodeId, payload: Uint8Array, isSettled: boolean): string | null;
  /**
   * Replaces the state by a snapshot from `source` or another replica, at `atLeast` or later. Resolves with the
   * metadata of the one it installed.
   */
  installSnapshot(source: NodeId, atLeast: LogIndex): Promise<SnapshotMeta>;
}

/** The services that a node provides to its replica of a group. */
export interface ReplicaHost extends Pick<Host, "clock" | "logger"> {
  readonly log: GroupLog;
  readonly peers: Peers;
  /** How long this node has not been linked with a quorum of the group; 0 while it is. */
  readonly quorumUnseenMs: () => number;
  /** Milliseconds that this machine's clock is ahead of most members' clocks; 0 if unknown. */
  readonly clockOffMs: () => number;
  /** Milliseconds that a peer's time is ahead of most members' clocks; 0 if unknown. */
  readonly aheadMs: (peer: NodeId, timeMs: number) => number;
  /** Called after the state has changed, once for several entries. */
  readonly onApplied: () => void;
  /** Called for a fatal error, which ends the agent. */
  readonly onFatal: (error: unknown) => void;
}
