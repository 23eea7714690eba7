/**
 * One shard's database on SQLite (see `ports/shard-database.ts`): calls go to engines on other threads, writes in
 * the order they are made. `commit` may be called together with the next `runBatch`, without waiting in between.
 */

import { mkdirSync, readdirSync, rmSync, statSync } from "node:fs";
import { open, rename } from "node:fs/promises";
import { join } from "node:path";
import { assert, type GroupId, type LogIndex, MyceliumError } from "../../base/index.ts";
import type { BatchContext, BundlePart, PagePart } from "../../domain/replication/index.ts";
import {
  encodeProgram,
  type Program,
  type ProgramResult,
  type SqlError,
} from "../../domain/sql/index.ts";
import type {
  BatchOutcome,
  CommittedBatch,
  InteractiveAnswer,
  InteractiveOpening,
  NoRepetition,
  QueryOptions,
  ShardDatabase,
  ShardPosition,
  SnapshotInfo,
  SnapshotMeta,
} from "../../ports/index.ts";
import { decodeOutcome, encodeBatches, encodeParts } from "./call-codec.ts";
import {
  closedError,
  type EngineCall,
  type EngineCalls,
  type EngineHost,
} from "./engine-server.ts";
import {
  databasePath,
  nextGeneration,
  openGeneration,
  readInstalled,
  removeOtherGenerations,
  startAnew,
  supersede,
} from "./generation.ts";
import { unpackAnswer } from "./writing/interactive-batch.ts";
import type { WriterOptions } from "./writing/writer-engine.ts";

export interface SqliteOptions {
  readonly shard: GroupId;
  /** A directory of the shard's own; made when missing. */
  readonly directory: string;
  /** The compiled native guard as a file. */
  readonly guardPath: string;
  /** Page cache of each connection. */
  readonly cacheSizeBytes?: number;
  /** Free space below which writes are refused; 0 turns the check off. */
  readonly reserveBytes?: number;
  readonly sizeMaxBytes?: number | undefined;
}

const CACHE_SIZE_BYTES = 4 * 1_048_576;
const RESERVE_BYTES = 100 * 1_000_000;
const INSTALL_CHUNK_BYTES = 1_048_576;
const SNAPSHOT_CHUNK_MAX = 8 * 1_048_576;
const SNAPSHOTS_KEPT_MAX = 4;
/** If the WAL is larger, read transactions older than SNAPSHOT_AGE_MS are ended. */
const WAL_SIZE_MAX = 256 * 1_048_576;
const SNAPSHOT_AGE_MS = 30_000;
/** Until the end of a checkpoint is looked for, then twice as long. */
const COPIED_MS = 10;
const SNAPSHOT_DIRECTORY = "snapshots";

export class SqliteShardDatabase implements ShardDatabase {
  readonly #host: EngineHost;
  readonly #options: SqliteOptions;
  readonly #snapshots = new Map<string, { readonly path: string; readonly sizeBytes: number }>();
  #generation = 0;
  /** The file that is read; null before `open`. */
  #current: WriterOptions | null = null;
  #nextSnapshot = 1;
  readonly #fileUses = new Set<Promise<unknown>>();
  #swapping: Promise<unknown> | null = null;
  #isClosed = false;

  constructor(host: EngineHost, options: SqliteOptions) {
    this.#host = host;
    this.#options = options;
  }

  async open(): Promise<ShardPosition> {
    const { directory } = this.#options;
    this.#generation = openGeneration(directory);
    removeOtherGenerations(directory, this.#generation);
    rmSync(join(directory, SNAPSHOT_DIRECTORY), { recursive: true, force: true });
    mkdirSync(join(directory, SNAPSHOT_DIRECTORY), { mode: 0o700 });
    return await this.#openWriter();
  }

  async runBatch(
    context: BatchContext,
    parts: readonly BundlePart[],
    options: { readonly alone: boolean; readonly deadlineMs: number },
  ): Promise<BatchOutcome> {
    const { alone, deadlineMs } = options;
    const packed = encodeParts(parts);
    return decodeOutcome(await this.#write("runBatch", context, packed, alone, deadlineMs));
  }

  async beginInteractive({
    program,
    ...opening
  }: InteractiveOpening): Promise<InteractiveAnswer | NoRepetition> {
    const answer = await this.#write("beginInteractive", encodeProgram(program), opening);
    return typeof answer === "string" ? answer : unpackAnswer(answer);
  }

  async stepInteractive(program: Program, deadlineMs: number): Promise<InteractiveAnswer> {
    return unpackAnswer(await this.#write("stepInteractive", encodeProgram(program), deadlineMs));
  }

  async sealInteractive(): Promise<PagePart | null> {
    return await this.#write("sealInteractive");
  }

  isWantedElsewhere(): boolean {
    return this.#host.isWantedElsewhere(this.#options.shard);
  }

  stopLong(): void {
    this.#host.stopLong(this.#options.shard, this.#options.guardPath);
  }

  rehearse(opening: InteractiveOpening, sender: string): Promise<SqlError | null> {
    return this.#useFile(() => this.#host.readers.rehearse(this.#file(), opening, sender));
  }

  /**
   * Leader: opens a batch that replaces all tables of clients by those of the SQLite file at `path`. Rejects with
   * MALFORMED or DISK_FULL.
   */
  async restore(context: BatchContext, path: string): Promise<PagePart> {
    return await this.#write("restore", context, path);
  }

  async nextPart(): Promise<PagePart> {
    return await this.#write("nextPart");
  }

  async commit(index: LogIndex): Promise<void> {
    await this.#write("commit", index);
  }

  async rollback(): Promise<void> {
    // A closed writer has no open transaction.
    if (!this.#isClosed) await this.#write("rollback");
  }

  async apply(batches: readonly CommittedBatch[]): Promise<boolean> {
    return await this.#write("apply", encodeBatches(batches));
  }

  async advance(index: LogIndex): Promise<void> {
    await this.#write("advance", index);
  }

  query(program: Program, options: QueryOptions): Promise<ProgramResult> {
    // A lookup ends before anything can replace the file.
    const isHeld = this.#swapping !== null || this.#isClosed || options.snapshot !== null;
    const found =
      isHeld || this.#current === null ? null : this.#host.readers.lookUp(this.#current, program);
    if (found !== null) return Promise.resolve(found);
    return this.#useFile(() => this.#host.readers.query(this.#file(), program, options));
  }

  openSnapshot(sender = ""): Promise<number> {
    return this.#useFile(() => this.#host.readers.openSnapshot(this.#file(), sender));
  }

  closeSnapshot(snapshot: number): Promise<void> {
    return this.#useFile(() => this.#host.readers.closeSnapshot(snapshot));
  }

  checkpoint(): Promise<LogIndex> {
    return this.#useFile(async () => {
      const { path } = this.#file();
      const { pause } = this.#host;
      let index = await this.#write("checkpoint", pause === null);
      for (let ms = COPIED_MS; index === null && pause !== null; ms *= 2) {
        await pause(ms);
        index = await this.#write("checkpoint", false);
      }
      assert(index !== null, "a checkpoint on this thread waits");
      const wal = statSync(`${path}-wal`, { throwIfNoEntry: false });
      // The WAL grows as long as somebody reads an old state.
      if ((wal?.size ?? 0) > WAL_SIZE_MAX) {
        await this.#host.readers.closeSnapshots(path, SNAPSHOT_AGE_MS);
      }
      return index;
    });
  }

  async verify(): Promise<boolean> {
    return await this.#write("verify");
  }

  async createSnapshot(metaAt: (index: LogIndex) => SnapshotMeta): Promise<SnapshotInfo> {
    if (this.#snapshots.size >= SNAPSHOTS_KEPT_MAX) {
      const message = `Cannot make a snapshot: ${SNAPSHOTS_KEPT_MAX} are being read; retry`;
      throw new MyceliumError("OVERLOADED", message);
    }
    const id = `snapshot-${this.#nextSnapshot++}`;
    const path = join(this.#options.directory, SNAPSHOT_DIRECTORY, `${id}.sqlite`);
    this.#snapshots.set(id, { path, sizeBytes: 0 });
    try {
      const copied = await this.#useFile(() => this.#copy("copyTo", this.#file(), path));
      const { appliedIndex, sizeBytes, sha256 } = copied;
      this.#snapshots.set(id, { path, sizeBytes });
      return { id, meta: metaAt(appliedIndex), sizeBytes, sha256 };
    } catch (error) {
      await this.releaseSnapshot(id);
      throw error;
    }
  }

  /** Fewer bytes than asked for only at the end. */
  async readSnapshot(id: string, offset: number, sizeBytes: number): Promise<Uint8Array> {
    const snapshot = this.#snapshots.get(id);
    if (snapshot === undefined) {
      const message = `Cannot read snapshot ${id}: it was released; ask for another`;
      throw new MyceliumError("CLOSED", message);
    }
    const size = Math.min(sizeBytes, SNAPSHOT_CHUNK_MAX, Math.max(0, snapshot.sizeBytes - offset));
    const handle = await open(snapshot.path, "r");
    try {
      const chunk = new Uint8Array(size);
      const { bytesRead } = await handle.read(chunk, 0, size, offset);
      return chunk.subarray(0, bytesRead);
    } finally {
      await handle.close();
    }
  }

  async releaseSnapshot(id: string): Promise<void> {
    const snapshot = this.#snapshots.get(id);
    this.#snapshots.delete(id);
    if (snapshot !== undefined) await this.#copy("removeFile", snapshot.path);
  }

  async installSnapshot(
    info: SnapshotInfo,
    readChunk: (offset: number, sizeBytes: number) => Promise<Uint8Array>,
  ): Promise<ShardPosition> {
    const { directory } = this.#options;
    const generation = nextGeneration(directory);
    const incoming = join(directory, `${generation}.incoming`);
    try {
      await fetchFile(incoming, info.sizeBytes, readChunk);
      // The directory may be gone by now or belong to another database.
      if (this.#isClosed) throw closedError();
      await this.#copy("adoptSnapshot", this.#file(incoming), info.meta, info.sha256);
    } catch (error) {
      if (this.#isClosed) throw closedError();
      await this.#copy("removeFile", incoming);
      throw error;
    }
    return await this.#swap(generation, incoming);
  }

  async reset(): Promise<ShardPosition> {
    return await this.#swap(nextGeneration(this.#options.directory), null);
  }

  async sizeBytes(): Promise<number> {
    const { directory } = this.#options;
    let size = 0;
    for (const name of readdirSync(directory)) {
      if (!name.startsWith(`${this.#generation}.`)) continue;
      // The writer may close meanwhile, and delete its WAL.
      size += statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0;
    }
    return size;
  }

  /** Closes all files. Later calls are refused with CLOSED. */
  async close(): Promise<void> {
    const closed = this.#closeEngines();
    this.#isClosed = true;
    await closed;
    for (const id of [...this.#snapshots.keys()]) await this.releaseSnapshot(id);
  }

  async #swap(generation: number, incoming: string | null): Promise<ShardPosition> {
    assert(this.#swapping === null, "the database is being replaced already");
    const swap = this.#replaceFile(generation, incoming);
    this.#swapping = Promise.allSettled([swap]);
    try {
      return await swap;
    } catch (error) {
      throw this.#isClosed ? closedError() : error;
    } finally {
      this.#swapping = null;
    }
  }

  /** The old file stays as it is until `current` is replaced. */
  async #replaceFile(generation: number, incoming: string | null): Promise<ShardPosition> {
    const { directory } = this.#options;
    await Promise.allSettled(this.#fileUses);
    await this.#closeEngines();
    const path = databasePath(directory, generation);
    if (incoming !== null) await rename(incoming, path);
    else {
      // The new empty database is complete and synced before it is used.
      await this.#write("openWriter", this.#file(path));
      await this.#write("closeWriter");
    }
    if (incoming === null) startAnew(directory, generation);
    else supersede(directory, generation);
    this.#generation = generation;
    return await this.#openWriter();
  }

  async #openWriter(): Promise<ShardPosition> {
    const file = this.#file();
    this.#current = file;
    const position = await this.#write("openWriter", file);
    return { ...position, installed: readInstalled(file.path) };
  }

  async #closeEngines(): Promise<void> {
    await this.#host.readers.release(this.#file().path);
    await this.#host.call("writer", this.#options.shard, "closeWriter");
  }

  /** Runs a read or a copy. It waits while the file is being replaced, and a replacement waits for it. */
  async #useFile<T>(work: () => Promise<T>): Promise<T> {
    while (this.#swapping !== null) await this.#swapping;
    if (this.#isClosed) throw closedError();
    const use = work();
    this.#fileUses.add(use);
    try {
      return await use;
    } finally {
      this.#fileUses.delete(use);
    }
  }

  #file(path = databasePath(this.#options.directory, this.#generation)): WriterOptions {
    const { guardPath, cacheSizeBytes, reserveBytes, sizeMaxBytes } = this.#options;
    return {
      path,
      guardPath,
      cacheSizeBytes: cacheSizeBytes ?? CACHE_SIZE_BYTES,
      reserveBytes: reserveBytes ?? RESERVE_BYTES,
      sizeMaxBytes,
    };
  }

  async #write<Name extends EngineCall>(
    name: Name,
    ...args: Parameters<EngineCalls[Name]>
  ): Promise<Awaited<ReturnType<EngineCalls[Name]>>> {
    if (this.#isClosed) throw closedError();
    return await this.#host.call("writer", this.#options.shard, name, ...args);
  }

  #copy<Name extends EngineCall>(name: Name, ...args: Parameters<EngineCalls[Name]>) {
    return this.#host.call("copy", this.#options.shard, name, ...args);
  }
}

/**
 * Writes a file from chunks that a peer gives, in order, and syncs it. Throws MALFORMED when the peer gives too little
 * or too much, and what `readChunk` throws.
 */
async function fetchFile(
  path: string,
  sizeBytes: number,
  readChunk: (offset: number, sizeBytes: number) => Promise<Uint8Array>,
): Promise<void> {
  const handle = await open(path, "w", 0o600);
  try {
    for (let offset = 0; offset < sizeBytes; ) {
      const wanted = Math.min(INSTALL_CHUNK_BYTES, sizeBytes - offset);
      const chunk = await readChunk(offset, wanted);
      if (chunk.length === 0 || chunk.length > wanted) {
        throw new MyceliumError(
          "MALFORMED",
          `Cannot fetch the snapshot: found ${chunk.length} bytes at ${offset}, needed 1 to ${wanted}`,
        );
      }
      await handle.writeFile(chunk);
      offset += chunk.length;
    }
    await handle.sync();
  } finally {
    await handle.close();
  }
}
