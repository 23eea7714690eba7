/**
 * The node's durable Raft log: one stream of segments for all groups, with group commit. A vote or an acknowledgement
 * may be sent only after the write behind it has resolved.
 */

import type { GroupId, LogIndex, Term } from "../base/index.ts";
import type { EntryKind, HardState, LogEntry, SnapshotMeta } from "../domain/raft/index.ts";

export type { EntryKind, HardState, LogEntry, SnapshotMeta };

/** The state of one group that was on disk when the log was opened. */
export interface RecoveredGroup {
  readonly group: GroupId;
  readonly hardState: HardState;
  /** Entries up to this snapshot's index were dropped. Index 0 when none were. */
  readonly snapshot: SnapshotMeta;
  /** The last whole entry; the snapshot's index when there is none. */
  readonly lastIndex: LogIndex;
  /**
   * Set when entries that had been synced were found damaged and dropped: the highest index that may have been
   * acknowledged. The replica must neither vote nor stand until its commit index reaches it.
   */
  readonly damagedUpTo: LogIndex | null;
}

/** One atomic step of one group. Entries replace the log from the first one's index on. */
export interface LogWrite {
  readonly group: GroupId;
  readonly hardState: HardState | null;
  readonly entries: readonly LogEntry[];
}

export interface LogStore {
  /** Reads the log, drops a half-written tail and reports damage. Throws STATE_CORRUPT when votes are lost. */
  open(): Promise<readonly RecoveredGroup[]>;

  /**
   * Creates a group with an empty log that continues after `snapshot`. Durable when resolved. Rejects with OVERLOADED
   * when there are too many groups, and as `append` does.
   */
  create(group: GroupId, snapshot: SnapshotMeta): Promise<void>;

  /**
   * Writes and syncs; resolves when durable, in call order. Entries can be read (`entries`, `termOf`) at once.
   * Rejects with DISK_FULL or an I/O error: then the node must stop acknowledging. After an I/O error nothing later
   * resolves. After DISK_FULL the log keeps the writes and tries them again at the next call (`append([])` is
   * enough). When a later call resolves, all earlier writes are durable, too.
   */
  append(writes: readonly LogWrite[]): Promise<void>;

  /** Entries from `from` to `to`, both included, up to `sizeBytesMax`, but at least one if there is any. */
  entries(group: GroupId, from: LogIndex, to: LogIndex, sizeBytesMax: number): readonly LogEntry[];

  /** The term of an entry or of the snapshot's index; null when it is not held. */
  termOf(group: GroupId, index: LogIndex): Term | null;

  /** Drops entries up to `snapshot.index`, which the state machine has durably stored. Disk space is freed later. */
  compact(group: GroupId, snapshot: SnapshotMeta): Promise<void>;

  /** Replaces the whole log by a snapshot that was installed. Durable when resolved. */
  reset(group: GroupId, snapshot: SnapshotMeta): Promise<void>;

  /** Removes a group with its votes, at once. Rejects as `append` does. */
  remove(group: GroupId): Promise<void>;

  close(): Promise<void>;
}
