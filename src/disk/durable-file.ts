/**
 * Files that survive a power cut: the content is synced (fsync(2)) before the file gets its name, and then the
 * directory is synced, too. Functions that end in `Sync` block the thread for as long as the disk takes.
 */

import {
  closeSync,
  existsSync,
  fsyncSync,
  openSync,
  renameSync,
  rmSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { MyceliumError, reasonOf } from "../base/index.ts";

/** Replaces a small file as a whole, mode 0600. If that fails, the old file stays. */
export async function writeDurably(
  path: string,
  content: string | Uint8Array,
  temporary = `${path}.new`,
): Promise<void> {
  try {
    const file = await open(temporary, "w", 0o600);
    try {
      await file.writeFile(content);
      await file.sync();
    } finally {
      await file.close();
    }
    await renameDurably(temporary, path);
  } catch (error) {
    await rm(temporary, { force: true }).catch(() => {});
    throw error;
  }
}

/** See `writeDurably`. */
export function writeDurablySync(path: string, content: string | Uint8Array): void {
  const temporary = `${path}.new`;
  try {
    writeFileSync(temporary, content, { mode: 0o600 });
    syncPathSync(temporary);
    renameSync(temporary, path);
    syncPathSync(dirname(path));
  } catch (error) {
    if (existsSync(temporary)) rmSync(temporary);
    throw error;
  }
}

/** The file's content must be synced already. */
export async function renameDurably(from: string, to: string): Promise<void> {
  await rename(from, to);
  await syncDirectory(dirname(to));
}

export async function removeDurably(path: string): Promise<void> {
  await rm(path, { force: true });
  await syncDirectory(dirname(path));
}

async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path, "r");
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}

/** Makes a file's content, or the names in a directory, survive a power cut. */
export function syncPathSync(path: string): void {
  const descriptor = openSync(path, "r");
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

/** SHA-256 in hexadecimal, of a file's `stream()` or any other source. */
export async function sha256Of(pieces: AsyncIterable<Uint8Array>): Promise<string> {
  const hash = new Bun.CryptoHasher("sha256");
  for await (const piece of pieces) hash.update(piece);
  return hash.digest("hex");
}

/** The operating system's name for an error, such as "ENOENT"; undefined for errors of other origin. */
export function systemCodeOf(error: unknown): string | undefined {
  const { code } = (error ?? {}) as { readonly code?: unknown };
  return typeof code === "string" && !(error instanceof MyceliumError) ? code : undefined;
}

/** Whether the disk refused because it has no room, so that the same write may succeed later. */
export function isDiskFull(error: unknown): boolean {
  return ["ENOSPC", "EDQUOT"].includes(systemCodeOf(error) ?? "");
}

const NO_PERMISSION = "this user has no permission; run it as root (sudo), or name another place";
const REASONS: Readonly<Record<string, string>> = {
  EACCES: NO_PERMISSION,
  EPERM: NO_PERMISSION,
  EROFS: "the file system is read-only; name another place",
  ENOSPC: "the disk is full; free some space",
  EDQUOT: "this user's share of the disk is full; free some space",
  EIO: "the disk fails; look at `dmesg`",
  EMFILE: "too many files are open; raise `ulimit -n`",
  ENFILE: "too many files are open on this machine",
  ENOTDIR: "a part of the path is a file; name another place",
  EISDIR: "a directory is there; name a file",
  ENAMETOOLONG: "the name is too long",
  EPIPE: "the program that reads it has ended",
};

/** Describes for people what the operating system refused and what to do; undefined for other errors. */
export function systemReasonOf(error: unknown): string | undefined {
  return REASONS[systemCodeOf(error) ?? ""];
}

/** Replaces a file's content, and does not sync it. */
export async function writePieces(
  path: string,
  pieces: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): Promise<void> {
  // Bun's writer keeps what a longer file had behind the new end.
  writeFileSync(path, "");
  const sink = Bun.file(path).writer();
  for await (const piece of pieces) {
    sink.write(piece);
    await sink.flush();
  }
  await sink.end();
}

/** Between attempts to write to a pipe that is full. */
const PIPE_WAIT_MS = 2;

/** Writes all bytes, also to a pipe whose reader is slow: Bun makes pipes non-blocking. */
export function writeFullySync(descriptor: number, bytes: Uint8Array): void {
  for (let at = 0; at < bytes.length; ) {
    try {
      at += writeSync(descriptor, bytes, at);
    } catch (error) {
      if (systemCodeOf(error) !== "EAGAIN") throw error;
      Bun.sleepSync(PIPE_WAIT_MS);
    }
  }
}

/** Turns a failed file operation into an expected error: "Cannot ACTION: ...". */
export function diskError(action: string, cause: unknown): MyceliumError {
  if (cause instanceof MyceliumError) return cause;
  const reason = systemReasonOf(cause) ?? `${reasonOf(cause)}; check the disk`;
  const code = isDiskFull(cause) ? "DISK_FULL" : "STATE_NOT_WRITABLE";
  return new MyceliumError(code, `Cannot ${action}: ${reason}`, { cause });
}

/**
 * Runs a step that may fail because of the disk, which is reported by `diskError`. Other errors are rethrown unchanged.
 */
export async function storing<T>(action: string, step: () => Promise<T>): Promise<T> {
  try {
    return await step();
  } catch (error) {
    throw systemCodeOf(error) === undefined ? error : diskError(action, error);
  }
}
