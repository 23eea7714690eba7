/**
 * Calls the engines of one thread, by shard. Arguments and results are plain data, so that the same code serves a
 * Worker and, in tests and the simulator, the calling thread.
 */

import { rmSync } from "node:fs";
import { equalBytes, type LogIndex, MyceliumError } from "../../base/index.ts";
import { syncPathSync } from "../../disk/index.ts";
import type { BatchContext } from "../../domain/replication/index.ts";
import { freePacked, unpackProgram } from "../../domain/sql/index.ts";
import type { InteractiveOpening, NoRepetition, SnapshotMeta } from "../../ports/index.ts";
import { decodeBatches, decodeParts, encodeOutcome } from "./call-codec.ts";
import { openReplicaWriter } from "./connection.ts";
import { CopyEngine, hashFile } from "./copy-engine.ts";
import { writeInstalled } from "./generation.ts";
import type { Readers } from "./reading/readers.ts";
import { readPosition } from "./store-tables.ts";
import { type PackedAnswer, packAnswer } from "./writing/interactive-batch.ts";
import { StagedPages } from "./writing/staged-pages.ts";
import type { WriterOptions } from "./writing/writer-engine.ts";
import { Writers } from "./writing/writers.ts";

export type EngineCalls = ReturnType<typeof callsOf>;
export type EngineCall = keyof EngineCalls;

/** `writer` lives as long as the host. `copy` is started when needed and may be busy for long. */
export type EngineThread = "writer" | "copy";

/** Runs engines: on Workers in the agent, on the calling thread in tests. */
export interface EngineHost {
  readonly readers: Readers;
  /** Resolves after `delayMs`. Null if engines run on the calling thread, which then waits for all they do. */
  readonly pause: ((delayMs: number) => Promise<void>) | null;
  /** Each thread answers its calls in order. */
  call<Name extends EngineCall>(
    thread: EngineThread,
    shard: string,
    name: Name,
    ...args: Parameters<EngineCalls[Name]>
  ): Promise<Awaited<ReturnType<EngineCalls[Name]>>>;
  /** See `ShardDatabase`. */
  isWantedElsewhere(shard: string): boolean;
  stopLong(shard: string, guardPath: string): void;
}

export function closedError(): MyceliumError {
  return new MyceliumError("CLOSED", "Cannot use the database: it is closed");
}

export class EngineServer {
  readonly #writers = new Writers();
  readonly #calls = callsOf(this.#writers, () => this.#shard);
  /** The shard of the current call. */
  #shard = "";

  /** Throws what the engine throws. */
  call(shard: string, name: EngineCall, args: readonly unknown[]): unknown {
    this.#shard = shard;
    const handler = this.#calls[name] as (...args: readonly unknown[]) => unknown;
    return handler(...args);
  }

  close(): void {
    this.#writers.closeAll();
  }
}

function callsOf(writers: Writers, shard: () => string) {
  const writer = () => writers.use(shard());
  return {
    openWriter: (options: WriterOptions) => writers.open(shard(), options),
    closeWriter: () => writers.close(shard()),
    runBatch: (context: BatchContext, packed: Uint8Array, alone: boolean, deadlineMs: number) => {
      const requests = decodeParts(packed);
      freePacked(
        packed,
        requests.map(({ program }) => program),
      );
      return encodeOutcome(writer().runBatch(context, requests, { alone, deadlineMs }));
    },
    beginInteractive: (
      packed: Uint8Array,
      opening: Omit<InteractiveOpening, "program">,
    ): PackedAnswer | NoRepetition => {
      const startedMs = performance.now();
      const program = unpackProgram(packed);
      const answer = writer().beginInteractive({ ...opening, program });
      return typeof answer === "string" ? answer : packAnswer(answer, startedMs);
    },
    stepInteractive: (program: Uint8Array, deadlineMs: number) => {
      const startedMs = performance.now();
      const answer = writer().stepInteractive(unpackProgram(program), deadlineMs);
      return packAnswer(answer, startedMs);
    },
    sealInteractive: () => writer().sealInteractive(),
    restore: (context: BatchContext, path: string) => writer().restore(context, path),
    nextPart: () => writer().nextPart(),
    commit: (index: LogIndex) => writer().commit(index),
    // A closed writer has no open transaction.
    rollback: () => writers.present(shard())?.rollback(),
    apply: (packed: Uint8Array) => writer().apply(decodeBatches(packed)),
    advance: (index: LogIndex) => writers.tend(shard(), (engine) => engine.advance(index)),
    checkpoint: (wait: boolean) => writers.tend(shard(), (engine) => engine.checkpoint(wait)),
    verify: () => writers.tend(shard(), (engine) => engine.verify()),

    copyTo: async (file: WriterOptions, target: string) => {
      const engine = new CopyEngine(file);
      try {
        return await engine.copyTo(target);
      } finally {
        engine.close();
      }
    },
    adoptSnapshot,
    removeFile: (path: string) => rmSync(path, { force: true }),
  };
}

/**
 * Makes a file that was fetched from a peer this replica's own database, before it is swapped in. Synced when it
 * returns. Throws MALFORMED when the file is not what `sha256` and `meta` say.
 */
function adoptSnapshot(options: WriterOptions, meta: SnapshotMeta, sha256: Uint8Array): void {
  if (!equalBytes(hashFile(options.path), sha256)) throw refused("other bytes than announced");
  // Closing the connection copies the WAL into the file, which is then complete by itself.
  const db = openReplicaWriter(options.path, options);
  try {
    const pages = new StagedPages(db);
    const { appliedIndex, pinnedTimeMs } = readPosition(db);
    if (appliedIndex > meta.index) throw refused(`index ${appliedIndex}, needed ${meta.index}`);
    if (pages.verify(Number.MAX_SAFE_INTEGER) !== true)
      throw refused("pages that do not fit the file's checksum of itself");
    pages.publish(meta.index, pinnedTimeMs);
  } finally {
    db.close();
  }
  syncPathSync(options.path);
  writeInstalled(options.path, meta);
}

function refused(found: string): MyceliumError {
  const message = `Cannot install the snapshot: found ${found}; it is fetched again`;
  return new MyceliumError("MALFORMED", message);
}
