/**
 * Downloads targets into files of the state directory. An interrupted download continues where it stopped, from any
 * origin. A file is accepted only after it was synced and read back through the same handle with the right hash, so
 * neither a hostile mirror nor a failing disk can slip in other bytes.
 */

import { createHash } from "node:crypto";
import fs from "node:fs/promises";
import path from "node:path";
import { formatSizeBytes, MyceliumError } from "../../base/index.ts";
import { storing } from "../../disk/index.ts";
import {
  type TargetDigest,
  type TargetFile,
  tufReasonOf,
  wrongHash,
  wrongSize,
} from "../../domain/update/index.ts";
import { fromFirst, type Origin } from "./origin.ts";

const READ_SIZE = 1_024 * 1_024;

export interface WantedFile {
  /** The file's name in messages. */
  readonly name: string;
  readonly file: TargetFile;
  readonly digest: TargetDigest;
  /** Path in the release directory. */
  readonly path: string;
}

type Progress = (sizeBytes: number) => void;

export class TargetDownloads {
  readonly #directory: string;

  /** The directory is created (mode 0700) when it is first needed. */
  constructor(directory: string) {
    this.#directory = directory;
  }

  /**
   * Downloads and verifies a target, and resolves with the file's path. Throws UPDATE_REFUSED (`size`, `hash`),
   * UNREACHABLE, or DISK_FULL before anything is fetched. `progress` gets the number of bytes downloaded so far.
   */
  fetch(
    wanted: WantedFile,
    origins: readonly Origin[],
    progress: Progress = () => {},
  ): Promise<string> {
    const { digest, name } = wanted;
    const target = path.join(this.#directory, digest.hex);
    return storing(`download ${name}`, async () => {
      await fs.mkdir(this.#directory, { recursive: true, mode: 0o700 });
      // Only one release is fetched at a time, so other files are leftovers.
      for (const other of await fs.readdir(this.#directory)) {
        if (other !== digest.hex) await fs.rm(path.join(this.#directory, other));
      }
      const handle = await fs.open(target, fs.constants.O_RDWR | fs.constants.O_CREAT, 0o600);
      try {
        await this.#requireRoom(wanted, (await handle.stat()).size);
        await fromFirst(origins, (origin) => complete(handle, origin, wanted, progress));
      } finally {
        await handle.close();
      }
      return target;
    });
  }

  /** Removes complete and partial downloads. */
  async discard(): Promise<void> {
    await fs.rm(this.#directory, { recursive: true, force: true });
  }

  async #requireRoom({ name, file }: WantedFile, hasBytes: number): Promise<void> {
    const { bavail, bsize } = await fs.statfs(this.#directory);
    const needed = file.length - hasBytes;
    const free = bavail * bsize;
    if (needed <= free) return;
    throw new MyceliumError(
      "DISK_FULL",
      `Cannot download ${name}: found ${formatSizeBytes(free)} free in ${this.#directory}, needed ` +
        `${formatSizeBytes(needed)}; free some space`,
    );
  }
}

/**
 * Fetches what is missing, syncs the file and verifies it from the disk. A wrong file is emptied, so that it cannot
 * spoil later attempts. If the wrong bytes may be of an earlier attempt, the origin gets a second chance.
 */
async function complete(
  handle: fs.FileHandle,
  origin: Origin,
  wanted: WantedFile,
  progress: Progress,
): Promise<void> {
  const isResumed = (await handle.stat()).size > 0;
  try {
    await fill(handle, origin, wanted, progress);
    await handle.sync();
    await requireContent(handle, wanted);
  } catch (error) {
    if (tufReasonOf(error) !== "hash") throw error;
    await handle.truncate(0);
    if (!isResumed) throw error;
    await complete(handle, origin, wanted, progress);
  }
}

/** Fetches the missing rest of a partial file. */
async function fill(
  handle: fs.FileHandle,
  origin: Origin,
  { name, file, path: source }: WantedFile,
  progress: Progress,
): Promise<void> {
  let at = (await handle.stat()).size;
  if (at > file.length) {
    await handle.truncate(0);
    at = 0;
  }
  progress(at);
  if (at === file.length) return;
  const opened = await origin.open(source, { offset: at, sizeBytes: file.length - at });
  if (opened === null) throw notThere(name, origin);
  // An origin without support for ranges sends the file from its start.
  at = opened.offset;
  for await (const piece of opened.pieces) {
    for (let done = 0; done < piece.length; ) {
      done += (await handle.write(piece, done, piece.length - done, at + done)).bytesWritten;
    }
    at += piece.length;
    progress(at);
  }
  if (at !== file.length) throw wrongSize(name, at, file.length);
}

/** Reads the file from its start. Throws UPDATE_REFUSED (size, hash). */
async function requireContent(handle: fs.FileHandle, { name, file }: WantedFile): Promise<void> {
  const hashes = Object.entries(file.hashes).map(
    ([algorithm, needed]) => ({ algorithm, needed, hash: createHash(algorithm) }) as const,
  );
  const buffer = new Uint8Array(READ_SIZE);
  let at = 0;
  for (;;) {
    const { bytesRead } = await handle.read(buffer, 0, buffer.length, at);
    if (bytesRead === 0) break;
    for (const { hash } of hashes) hash.update(buffer.subarray(0, bytesRead));
    at += bytesRead;
  }
  if (at !== file.length) throw wrongSize(name, at, file.length);
  for (const { algorithm, needed, hash } of hashes) {
    const found = hash.digest("hex");
    if (found !== needed) throw wrongHash(name, algorithm, found, needed);
  }
}

export function notThere(name: string, origin: Origin): MyceliumError {
  return new MyceliumError(
    "UNREACHABLE",
    `Cannot fetch ${name} from ${origin.name}: it is not there; the mirror is not complete: use another`,
    { details: { origin: origin.name, file: name } },
  );
}
