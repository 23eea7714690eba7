/**
 * A file that is assembled from chunks, in any order. There is no record of the chunks that it has: after a restart
 * they are recognised by their hashes.
 */

import { existsSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { sha256Hex } from "../../base/index.ts";
import { storing } from "../../disk/index.ts";
import type { Chunk } from "../../domain/chunks/index.ts";
import type { PartialFile } from "../../ports/index.ts";
import { checkedStatOf, hashOf, scanFile } from "./scan-file.ts";

export class PartFile {
  readonly #file: FileHandle;
  readonly #chunks: readonly Chunk[];
  readonly #offsets: readonly number[];
  readonly #done: boolean[];
  readonly #positionsOf = new Map<string, number[]>();

  private constructor(file: FileHandle, chunks: readonly Chunk[]) {
    this.#file = file;
    this.#chunks = chunks;
    this.#done = chunks.map(() => false);
    let end = 0;
    this.#offsets = chunks.map(({ sizeBytes }) => {
      end += sizeBytes;
      return end - sizeBytes;
    });
    for (const [position, { sha256 }] of chunks.entries()) {
      this.#positionsOf.getOrInsert(sha256, []).push(position);
    }
  }

  /** Opens or creates the file, and finds the chunks that it already has. */
  static async open(path: string, sizeBytes: number, chunks: readonly Chunk[]): Promise<PartFile> {
    const file = await open(path, (await Bun.file(path).exists()) ? "r+" : "w+", 0o600);
    const part = new PartFile(file, chunks);
    try {
      const { size } = await file.stat();
      await file.truncate(sizeBytes);
      if (size > 0) await part.#recover();
      return part;
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  /** Wraps this file for callers, so that disk errors are reported as "Cannot ACTION: ...". */
  partial(action: string, finish: () => Promise<void>): PartialFile {
    return {
      has: (position) => this.has(position),
      read: (offset, sizeBytes) => storing(action, () => this.read(offset, sizeBytes)),
      write: (position, bytes) => storing(action, () => this.write(position, bytes)),
      finish: () => storing(action, finish),
      close: () => this.close(),
    };
  }

  has(position: number): boolean {
    return this.#done[position] === true;
  }

  get isWhole(): boolean {
    return !this.#done.includes(false);
  }

  /** Copies missing chunks from another file. */
  async fillFrom(path: string): Promise<void> {
    const other = await open(path, "r");
    try {
      for await (const { bytes, sha256 } of scanFile(other)) await this.#put(sha256, bytes);
    } finally {
      await other.close();
    }
  }

  async write(position: number, bytes: Uint8Array): Promise<boolean> {
    const chunk = this.#chunks[position];
    if (chunk === undefined || bytes.length !== chunk.sizeBytes) return false;
    if (sha256Hex(bytes) !== chunk.sha256) return false;
    await this.#put(chunk.sha256, bytes);
    return true;
  }

  /** Null when some of these bytes are missing. */
  async read(offset: number, sizeBytes: number): Promise<Uint8Array | null> {
    for (const [position, { sizeBytes: size }] of this.#chunks.entries()) {
      const start = this.#offsets[position] as number;
      const overlaps = start < offset + sizeBytes && offset < start + size;
      if (overlaps && !this.has(position)) return null;
    }
    return readExactly(this.#file, offset, sizeBytes);
  }

  /** Syncs the file, then reads it back through the same handle and hashes it. */
  async seal(mode: number) {
    await this.#file.chmod(mode);
    await this.#file.sync();
    const sha256 = await hashOf(this.#file);
    return { sha256, checked: checkedStatOf(await this.#file.stat({ bigint: true })) };
  }

  async close(): Promise<void> {
    await this.#file.close();
  }

  async #recover(): Promise<void> {
    for (const [position, { sha256, sizeBytes }] of this.#chunks.entries()) {
      const bytes = await readExactly(this.#file, this.#offsets[position] as number, sizeBytes);
      if (bytes !== null && sha256Hex(bytes) === sha256) this.#done[position] = true;
    }
  }

  #missing(sha256: string): readonly number[] {
    return (this.#positionsOf.get(sha256) ?? []).filter((position) => !this.has(position));
  }

  async #put(sha256: string, bytes: Uint8Array): Promise<void> {
    for (const position of this.#missing(sha256)) {
      await writeExactly(this.#file, this.#offsets[position] as number, bytes);
      this.#done[position] = true;
    }
  }
}

async function writeExactly(file: FileHandle, offset: number, bytes: Uint8Array): Promise<void> {
  for (let at = 0; at < bytes.length; ) {
    const { bytesWritten } = await file.write(bytes, at, bytes.length - at, offset + at);
    at += bytesWritten;
  }
}

/** Null when the file is too short. */
async function readExactly(
  file: FileHandle,
  offset: number,
  sizeBytes: number,
): Promise<Uint8Array | null> {
  const bytes = new Uint8Array(sizeBytes);
  for (let at = 0; at < sizeBytes; ) {
    const { bytesRead } = await file.read(bytes, at, sizeBytes - at, offset + at);
    if (bytesRead === 0) return null;
    at += bytesRead;
  }
  return bytes;
}

/** Bytes of a file; null if it does not exist or has fewer than `sizeBytesMin` there. */
export async function readPart(
  path: string,
  offset: number,
  sizeBytes: number,
  sizeBytesMin = sizeBytes,
): Promise<Uint8Array | null> {
  if (!existsSync(path)) return null;
  const part = Bun.file(path).slice(offset, offset + sizeBytes);
  const bytes = await storing("read a file", () => part.bytes());
  return bytes.length < sizeBytesMin ? null : bytes;
}
