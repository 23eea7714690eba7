/**
 * The network's files on this node's disk, each named by the SHA-256 of its manifest (`domain/chunks`). Written chunks survive
 * a crash of the process; the effect of a resolved promise also a power cut.
 */

/** A file that is being assembled from chunks. */
export interface PartialFile {
  /** Whether the chunk at this position of the manifest is there and verified. */
  has(position: number): boolean;
  /** Bytes of the unfinished file, for a peer that asks; null when some of them are missing. */
  read(offset: number, sizeBytes: number): Promise<Uint8Array | null>;
  /** Writes a chunk. False, without writing, when its hash does not match. Throws DISK_FULL. */
  write(position: number, bytes: Uint8Array): Promise<boolean>;
  /** Verifies the whole file on disk and moves it to its place. Throws STATE_CORRUPT when its hash does not match. */
  finish(): Promise<void>;
  /** Keeps the written chunks for the next attempt. */
  close(): Promise<void>;
}

export interface StoredFile {
  readonly name: string;
  /** The size of the complete file. */
  readonly sizeBytes: number;
  /** Disk space that it takes now. */
  readonly diskBytes: number;
  readonly usedAtMs: number;
}

export interface FileStore {
  /** Complete and unfinished files. */
  list(): readonly StoredFile[];
  /** Whether the complete file is here. */
  has(name: string): boolean;
  /** Bytes of a complete file; null when it is shorter or not here. */
  read(name: string, offset: number, sizeBytes: number): Promise<Uint8Array | null>;
  /** Up to CHUNK_SIZE_MAX bytes of the manifest of a complete or unfinished file; null when it is not here. */
  readManifest(name: string, offset: number): Promise<Uint8Array | null>;
  /** Starts or continues to assemble a file. */
  begin(manifest: Uint8Array): Promise<PartialFile>;
  /** Saves what a client sends, and returns the name for `take`. Throws the disk's error. */
  receive(pieces: AsyncIterable<Uint8Array>): Promise<string>;
  /**
   * Takes over a file that a command left in the scratch directory (`agent/copies/scratch-file.ts`), and returns its manifest.
   * Throws the disk's error, or TOO_LARGE.
   */
  take(incoming: string): Promise<Uint8Array>;
  /** A complete file turned out to be damaged: it becomes an unfinished one, with its undamaged chunks. */
  doubt(name: string): Promise<void>;
  /** Notes that the file was used just now. */
  touch(name: string): void;
  remove(name: string): Promise<void>;
}
