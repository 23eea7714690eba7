/**
 * The log on segment files. All groups share one stream: whatever arrives during one write and sync goes into the next
 * one. Votes are also written to a file of their own. See DESIGN.md for the format and the promises.
 */

import {
  asLogIndex,
  assert,
  asTerm,
  freeBytes,
  type GroupId,
  InvariantError,
  type LogIndex,
  MyceliumError,
  present,
  type Term,
} from "../../base/index.ts";
import { diskError, isDiskFull } from "../../disk/index.ts";
import type {
  LogEntry,
  LogStore,
  LogWrite,
  RecoveredGroup,
  SnapshotMeta,
} from "../../ports/index.ts";
import { type Change, type Operation, operationOf } from "./batch.ts";
import { DirectoryDisk, type Disk, SyncPolicy } from "./disk.ts";
import { LogStream, type PlannedBatch } from "./log-stream.ts";
import { GroupStream, LoggedGroup } from "./logged-group.ts";
import { type Recovery, recover } from "./recovery.ts";
import { readEntries } from "./segment.ts";
import { PositionList, SegmentTable } from "./segment-table.ts";
import { GROUP_COUNT_MAX, tooManyGroups, type VoteFile } from "./vote-file.ts";

export interface SegmentLogOptions {
  /** Made when missing. */
  readonly directory: string;
  /** A segment is closed before it passes this size; recovery holds one in memory. Default 8 MiB. */
  readonly segmentSizeBytes?: number;
  /** Recent entries kept in memory, all groups together. Default 2 MiB. */
  readonly cacheSizeBytes?: number;
  /** Replaces the directory in tests. */
  readonly disk?: Disk;
}

const SEGMENT_BYTES = 8 << 20;
/** Size of the cache for the newest entries, which followers and this replica will need next. */
const CACHE_BYTES = 2 << 20;
/** Size limit of a batch, unless it has only one operation. */
const BATCH_BYTES_MAX = 4 << 20;
/** The memory of larger batches is given back at once, because a large transaction writes many of them in a row. */
const GIVEN_BACK_SIZE_MIN = 65_536;
/** If more than this waits because the disk is full or slow, the log gives up for good. */
const WAITING_BYTES_MAX = 256 << 20;
/** Cached entries are handed out in runs of this many, so that a short read of a long log copies little. */
const CACHED_RANGE_MAX = 256;
/** After this time without writes the log notes that its last batch was synced. */
const MARKER_DELAY_MS = 25;
/** With more segments than this, the oldest is emptied by moving its entries, if few of them are in use. */
const SEGMENT_COUNT_MOVE = 4;
const MOVE_LIVE_SHARE_MAX = 0.25;

interface OpenLog {
  readonly segments: SegmentTable;
  readonly stream: LogStream;
  readonly votes: VoteFile;
}

export class SegmentLogStore implements LogStore {
  readonly #options: Required<Omit<SegmentLogOptions, "disk">>;
  readonly #disk: Disk | null;
  readonly #groups = new Map<GroupId, LoggedGroup>();
  readonly #policy = new SyncPolicy();
  #log: OpenLog | null = null;
  #queue: Operation[] = [];
  #waitingBytes = 0;
  /** The batch that is being written, or that a full disk has refused. */
  #held: PlannedBatch | null = null;
  #running: Promise<void> | null = null;
  #failure: MyceliumError | null = null;
  #moveIsQueued = false;
  #markerTimer: ReturnType<typeof setTimeout> | null = null;

  constructor(options: SegmentLogOptions) {
    const { directory, segmentSizeBytes = SEGMENT_BYTES, cacheSizeBytes = CACHE_BYTES } = options;
    this.#options = { directory, segmentSizeBytes, cacheSizeBytes };
    this.#disk = options.disk ?? null;
  }

  async open(): Promise<readonly RecoveredGroup[]> {
    assert(this.#log === null, "the log is opened once");
    try {
      const disk = this.#disk ?? new DirectoryDisk(this.#options.directory);
      return this.#adopt(disk, recover(disk));
    } catch (error) {
      if (error instanceof InvariantError) throw error;
      throw diskError(`open the log in ${this.#options.directory}`, error);
    }
  }

  create(id: GroupId, snapshot: SnapshotMeta): Promise<void> {
    assert(!this.#groups.has(id), `group ${id} is created once`);
    if (this.#groups.size >= GROUP_COUNT_MAX) return Promise.reject(tooManyGroups(id));
    const metadata = {
      group: id,
      number: this.#opened().stream.takeNumber(),
      hardState: { term: asTerm(0), votedFor: null },
      snapshot,
      since: { segment: 0, offset: 0 },
      damagedUpTo: null,
    };
    const positions = new PositionList(snapshot.index + 1);
    const stream = new GroupStream({ metadata, positions, replaceCount: 0, replacedFrom: 0 });
    this.#groups.set(id, new LoggedGroup(stream));
    return this.#enqueue({ kind: "create", stream });
  }

  append(writes: readonly LogWrite[]): Promise<void> {
    let sizeBytes = 0;
    const streamWrites = writes.map(({ group: id, hardState, entries }) => {
      const group = this.#group(id);
      group.put(entries);
      for (const entry of entries) sizeBytes += entry.payload.length;
      return { stream: group.stream, hardState, entries };
    });
    return this.#enqueue({ kind: "write", writes: streamWrites }, sizeBytes);
  }

  entries(id: GroupId, from: LogIndex, to: LogIndex, sizeBytesMax: number): readonly LogEntry[] {
    const group = this.#group(id);
    const entries: LogEntry[] = [];
    let sizeBytes = 0;
    let index = Math.max(from, group.snapshot.index + 1);
    const last = Math.min(to, group.lastIndex);
    while (index <= last) {
      for (const entry of this.#entriesFrom(group, index, last)) {
        sizeBytes += entry.payload.length;
        if (entries.length > 0 && sizeBytes > sizeBytesMax) return entries;
        entries.push(entry);
        index++;
      }
    }
    return entries;
  }

  termOf(id: GroupId, index: LogIndex): Term | null {
    return this.#group(id).termOf(index);
  }

  compact(id: GroupId, snapshot: SnapshotMeta): Promise<void> {
    const group = this.#group(id);
    if (snapshot.index <= group.snapshot.index) return this.#enqueue({ kind: "write", writes: [] });
    group.compact(snapshot);
    return this.#enqueue({ kind: "compact", stream: group.stream, snapshot });
  }

  reset(id: GroupId, snapshot: SnapshotMeta): Promise<void> {
    const group = this.#group(id);
    group.reset(snapshot);
    return this.#enqueue({ kind: "reset", stream: group.stream, snapshot });
  }

  remove(id: GroupId): Promise<void> {
    const { stream } = this.#group(id);
    this.#groups.delete(id);
    return this.#enqueue({ kind: "remove", stream });
  }

  /** Writes all waiting data, notes that everything is synced, and closes the files. */
  async close(): Promise<void> {
    const log = this.#log;
    if (log === null) return;
    await this.#running;
    if (this.#markerTimer !== null) clearTimeout(this.#markerTimer);
    this.#markerTimer = null;
    if (this.#failure === null && this.#held === null) this.#writeMarker(log);
    this.#poison(new MyceliumError("CLOSED", "Cannot use the log: it was closed"));
    this.#log = null;
    log.segments.close();
    log.votes.close();
  }

  #adopt(disk: Disk, recovery: Recovery): readonly RecoveredGroup[] {
    const { voteFile, metadata } = recovery;
    // Also if it was read from there, because it may only be in the kernel's memory.
    if (metadata !== null) voteFile.write(metadata);
    const streams = recovery.groups.map((group) => new GroupStream(group));
    const segments = new SegmentTable(disk, this.#options.segmentSizeBytes, recovery.segments);
    this.#log = { segments, stream: new LogStream(segments, metadata, streams), votes: voteFile };
    for (const stream of streams) this.#groups.set(stream.id, new LoggedGroup(stream));
    return streams.map((stream) => {
      const { group, hardState, snapshot, damagedUpTo } = stream.metadata();
      const lastIndex = asLogIndex(stream.lastIndex);
      return { group, hardState, snapshot, lastIndex, damagedUpTo };
    });
  }

  #opened(): OpenLog {
    return present(this.#log, "an open log");
  }

  #group(id: GroupId): LoggedGroup {
    return present(this.#groups.get(id), `group ${id} in the log`);
  }

  /** At least one entry: a run from the cache, or what one read from the disk gives. */
  #entriesFrom(group: LoggedGroup, index: number, last: number): readonly LogEntry[] {
    if (index >= group.cachedFrom) {
      return group.cachedRange(index, Math.min(last, index + CACHED_RANGE_MAX - 1));
    }
    // Cached entries may not be on the disk yet.
    const to = Math.min(last, group.cachedFrom - 1);
    return readEntries(this.#opened().segments, group.stream, index, to);
  }

  #enqueue(change: Change, sizeBytes = 0): Promise<void> {
    if (this.#failure !== null) return Promise.reject(this.#failure);
    const operation = operationOf(change, sizeBytes);
    this.#queue.push(operation);
    this.#waitingBytes += sizeBytes;
    if (this.#waitingBytes > WAITING_BYTES_MAX) {
      this.#poison(
        new MyceliumError("DISK_FULL", "Cannot write the log: too much data waits for the disk"),
      );
      return operation.promise;
    }
    this.#running ??= this.#drain();
    return operation.promise;
  }

  async #drain(): Promise<void> {
    // Everything that the current event writes goes into the same batch.
    await null;
    try {
      while (this.#failure === null && (this.#held !== null || this.#queue.length > 0)) {
        this.#held ??= this.#planNext();
        const batch = this.#held;
        if (this.#policy.mayBlock()) this.#writeBlocking(batch);
        else await this.#writeThreaded(batch);
        this.#held = null;
        this.#finish(batch);
      }
    } catch (error) {
      this.#refuse(error);
    } finally {
      this.#running = null;
    }
  }

  /** The writes at the head of the queue, or one operation of another kind. */
  #planNext(): PlannedBatch {
    let count = 0;
    let sizeBytes = 0;
    for (const operation of this.#queue) {
      const isWrite = operation.change.kind === "write";
      sizeBytes += operation.sizeBytes;
      if (count > 0 && (!isWrite || sizeBytes > BATCH_BYTES_MAX)) break;
      count++;
      if (!isWrite) break;
    }
    const batch = this.#opened().stream.plan(this.#queue.slice(0, count));
    this.#queue.splice(0, count);
    return batch;
  }

  #writeBlocking({ segment, bytes, offset, metadata }: PlannedBatch): void {
    const startedMs = performance.now();
    segment.file.write(bytes, offset);
    if (metadata !== null) this.#opened().votes.write(metadata);
    segment.file.sync();
    this.#policy.observeBlocking(performance.now() - startedMs);
  }

  async #writeThreaded({ segment, bytes, offset, metadata }: PlannedBatch): Promise<void> {
    const startedMs = performance.now();
    const votes = metadata === null ? null : this.#opened().votes.writeThreaded(metadata);
    const entries = this.#policy
      .write(segment.file, bytes, offset)
      .then(() => segment.file.syncThreaded());
    // Wait for both also when one fails: no write may be under way when the next one starts.
    const results = await Promise.allSettled([entries, votes]);
    for (const result of results) if (result.status === "rejected") throw result.reason;
    this.#policy.observeThreaded(performance.now() - startedMs);
  }

  #finish(batch: PlannedBatch): void {
    const { stream, segments } = this.#opened();
    stream.synced(batch);
    if (batch.bytes.length > GIVEN_BACK_SIZE_MIN) freeBytes(batch.bytes);
    for (const operation of batch.operations) {
      this.#waitingBytes -= operation.sizeBytes;
      if (operation.change.kind === "move") this.#moveIsQueued = false;
      operation.resolve();
    }
    this.#unpinWritten(batch);
    this.#trimCache();
    segments.deleteDead();
    // A move never follows a move, so that moves cannot cause each other.
    if (batch.operations.every((operation) => operation.change.kind !== "move")) this.#queueMove();
    this.#markerTimer ??= this.#startMarkerTimer();
  }

  /** Entries of the batch can now be read from disk; those still queued cannot. */
  #unpinWritten(batch: PlannedBatch): void {
    for (const { change } of batch.operations) {
      if (change.kind !== "write") continue;
      for (const { stream } of change.writes) {
        const group = this.#groups.get(stream.id);
        if (group !== undefined) group.unwrittenFrom = Number.POSITIVE_INFINITY;
      }
    }
    for (const { change } of this.#queue) {
      if (change.kind !== "write") continue;
      for (const { stream, entries } of change.writes) {
        const group = this.#groups.get(stream.id);
        const first = entries[0]?.index;
        if (group?.stream !== stream || first === undefined) continue;
        group.unwrittenFrom = Math.min(group.unwrittenFrom, first);
      }
    }
  }

  /** PERF: an eighth of the cache goes at a time, so that the shifting of arrays is paid rarely. */
  #trimCache(): void {
    const { cacheSizeBytes } = this.#options;
    let sum = 0;
    let largest: LoggedGroup | null = null;
    for (const group of this.#groups.values()) {
      sum += group.cachedBytes;
      if (group.cachedBytes > (largest?.cachedBytes ?? 0)) largest = group;
    }
    if (sum > cacheSizeBytes) largest?.evict(sum - cacheSizeBytes + cacheSizeBytes / 8);
  }

  /** Moves the few entries that quiet groups have in the oldest segment, so that it and those behind it can be deleted. */
  #queueMove(): void {
    const { stream, segments } = this.#opened();
    const { oldest } = segments;
    const liveBytesMax = this.#options.segmentSizeBytes * MOVE_LIVE_SHARE_MAX;
    const isWorthIt =
      oldest !== null && segments.count > SEGMENT_COUNT_MOVE && oldest.liveBytes <= liveBytesMax;
    if (!isWorthIt || this.#moveIsQueued) return;
    this.#moveIsQueued = true;
    const moves = stream.movesOutOf(oldest);
    const operation = operationOf({ kind: "move", moves }, oldest.liveBytes);
    this.#waitingBytes += operation.sizeBytes;
    this.#queue.push(operation);
    // Nobody waits for it. An error that makes it fail also ends the log, which reports it.
    operation.promise.catch(() => {});
  }

  #startMarkerTimer(): ReturnType<typeof setTimeout> {
    const timer = setTimeout(() => {
      this.#markerTimer = null;
      for (const group of this.#groups.values()) group.age();
      if (this.#running !== null) this.#markerTimer = this.#startMarkerTimer();
      else if (this.#log !== null && this.#failure === null) this.#writeMarker(this.#log);
    }, MARKER_DELAY_MS);
    timer.unref();
    return timer;
  }

  /** Not synced: it only serves a later recovery, and the next batch syncs it too. */
  #writeMarker({ segments, stream }: OpenLog): void {
    const segment = segments.current;
    if (segment === null || this.#held !== null || segment.end > segment.syncedUpTo) return;
    const bytes = stream.marker(segment);
    try {
      segment.file.write(bytes, segment.end);
      segment.end += bytes.length;
    } catch (error) {
      if (!isDiskFull(error)) this.#refuse(error);
    }
  }

  /** After a full disk the next call tries again. After any other error the log accepts nothing more. */
  #refuse(error: unknown): void {
    if (error instanceof InvariantError) throw error;
    const refusal = diskError("write the log", error);
    if (!isDiskFull(error)) {
      this.#poison(refusal);
      return;
    }
    for (const operation of this.#waiting()) operation.reject(refusal);
  }

  #poison(failure: MyceliumError): void {
    this.#failure ??= failure;
    for (const operation of this.#waiting()) operation.reject(failure);
    this.#queue = [];
  }

  #waiting(): readonly Operation[] {
    return [...(this.#held?.operations ?? []), ...this.#queue];
  }
}
