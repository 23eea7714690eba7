/** Options and limits of a shard. */

import type { GroupId, NodeId } from "../../base/index.ts";
import type { Metrics, ReplicaHost, ShardDatabase } from "../../ports/index.ts";

export const SHARD_LIMITS = {
  batchCountMax: 512,
  /** Bytes of bundles in one batch. */
  batchBytesMax: 1 << 20,
  /** How long a leader under load collects requests for a batch. */
  gatherMs: 1,
  /** Number and bytes of requests that may wait on a leader; more are refused as OVERLOADED. */
  queueCountMax: 10_000,
  queueBytesMax: 64 << 20,
  /** Size of a bundle of requests; further ones wait for the next bundle. */
  bundleBytesMax: 1 << 20,
  /** Size limit of a request, which must fit into one message to the leader. */
  requestBytesMax: 6_400_000,
  /** Unanswered bundles from a client's node to a leader. */
  forwardsMax: 2,
  /** How long the client's node retries a write. */
  retryMs: 10_000,
  /** Without a leader it gives up if no quorum was linked for this long. */
  cutOffMs: 2_000,
  /** Time limit for an answer of the leader. */
  forwardTimeoutMs: 5_000,
  /** How long others may wait for one turn of a client (WRITE_TIMEOUT), and for one of the node's owner. */
  holdMs: 1_000,
  ownerHoldMs: 10_000,
  /** How long a writing statement may take while nobody waits for it. */
  longWriteMs: 60_000,
  /** This many log entries of a change are written even if others have waited too long. The largest request needs that many. */
  loggedPartsMin: 8,
  /** Time limit of a first attempt, after which a write is set aside. */
  quickWriteMs: 50,
  /** How long an interactive transaction may pause while writes wait: in one pause, and in total. */
  interactivePauseMs: 50,
  interactivePausesMs: 500,
  /** How many may wait for a turn. */
  interactiveWaitingMax: 256,
  /**
   * Memory for repeating an interactive transaction, for one and for all on a node. A larger one gets only one
   * turn.
   */
  interactiveBytesMax: 4 << 20,
  interactiveKeptBytesMax: 64 << 20,
  /** Committed entries that a replica applies together. */
  applyCountMax: 64,
  /** How long a follower collects committed entries before it applies them, and how many bytes. */
  applyGatherMs: 5,
  applyGatherBytesMax: 256 << 10,
  /** Pause before the next attempt when the disk is full. */
  diskRetryMs: 1_000,
  /** Time between checkpoints, after which the log can drop old entries. */
  checkpointMs: 30_000,
  /** Time between complete checks of the database. */
  checkIntervalMs: 24 * 60 * 60_000,
  snapshotChunkBytes: 512 << 10,
  /** A served snapshot is removed if nobody has read it for this long. */
  snapshotKeepMs: 60_000,
};
export type ShardLimits = Readonly<typeof SHARD_LIMITS>;

/** Decides who may write. */
export interface Authority {
  readonly node: NodeId;
  /** Whether `author` is a validator, according to this node's member list. */
  mayWrite(author: NodeId): boolean;
}

/**
 * How a damaged database can be restored. `copy`: from other replicas. `log`: this is the only replica and its log is
 * complete, so the agent restarts and fills an empty database from it. `nothing`: this is the only replica and its
 * log has dropped entries.
 */
export type Refill = "copy" | "log" | "nothing";

export interface ShardOptions extends ReplicaHost {
  readonly shard: GroupId;
  readonly metrics: Metrics;
  readonly database: ShardDatabase;
  readonly authority: Authority;
  /** Unpredictable bytes: seeds of random() and ids. */
  readonly entropy: (sizeBytes: number) => Uint8Array;
  /** Other nodes with replicas of this shard, for snapshots. */
  readonly replicaNodes: () => readonly NodeId[];
  /** How the damaged database can be restored; called when damage was found. */
  readonly refill: (reason: string) => Refill;
  /** Frees disk space that databases without a use still take, because there is too little for a copy. */
  readonly makeRoom: () => void;
  readonly limits: ShardLimits;
}
