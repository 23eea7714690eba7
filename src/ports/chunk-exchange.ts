/** Completes files with chunks from other members (`runtime/chunks`). */

import type { Chunk } from "../domain/chunks/index.ts";
import type { PartialFile } from "./file-store.ts";

export interface PlacedChunk extends Chunk {
  readonly position: number;
  readonly offset: number;
}

/** The server that a file was published on, for chunks that no member has. */
export interface ChunkOrigin {
  /** Whether this node asks it at once, so that others can get the chunks from this node. */
  goesFirst(): boolean;
  /** Whether to read `next`, which follows in the file, in the same request as `run`. */
  joins(run: readonly PlacedChunk[], next: PlacedChunk): boolean;
  /** Null for a malformed chunk. The caller checks the hashes. */
  read(run: readonly PlacedChunk[]): Promise<readonly (Uint8Array | null)[]>;
}

/** An unfinished file. */
export interface WantedFile {
  /** The name by which other members know it. */
  readonly file: string;
  /** The file's name in messages, such as "version 0.2.0". */
  readonly what: string;
  readonly chunks: readonly Chunk[];
  readonly part: PartialFile;
  /** Null when only members have it. */
  readonly origin: ChunkOrigin | null;
  /** Called for each chunk that was stored. */
  readonly came?: (chunk: PlacedChunk, from: "peer" | "origin") => void;
}

export interface ChunkExchange {
  /**
   * Fetches the missing chunks and finishes the file; meanwhile other members can already get the chunks that are there.
   * Rejects with UNREACHABLE and each source's last error, or with the disk's error. Stored chunks stay for the next attempt.
   */
  complete(wanted: WantedFile): Promise<void>;
}
