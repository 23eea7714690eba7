/** The paths of the slots' files, and their record, which only changes under a lock. */

import { dlopen, FFIType } from "bun:ffi";
import { closeSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { MyceliumError, reasonOf } from "../../../base/index.ts";
import { storing, writeDurably } from "../../../disk/index.ts";
import {
  formatSlotRecord,
  parseShippedTrailer,
  parseSlotRecord,
  type ShippedTrailer,
  type SlotRecord,
  TRAILER_SIZE_BYTES,
} from "../../../domain/update/index.ts";
import { readPart } from "../part-file.ts";

export class SlotFiles {
  readonly #state: string;

  constructor(stateDirectory: string) {
    this.#state = stateDirectory;
  }

  core(sha256: string): string {
    return join(this.slots, `core-${sha256}`);
  }

  /** An unfinished core, on the same file system as the slots. */
  part(sha256: string): string {
    return join(this.updates, `core-${sha256}.part`);
  }

  get slots(): string {
    return join(this.#state, "slots");
  }

  get updates(): string {
    return join(this.#state, "update");
  }

  /** Throws STATE_CORRUPT. */
  read(): SlotRecord {
    try {
      return parseSlotRecord(readFileSync(this.#record, "utf8"));
    } catch (error) {
      if (error instanceof MyceliumError) throw error;
      const message = `Cannot read the record of the slots: ${reasonOf(error)}`;
      throw new MyceliumError("STATE_CORRUPT", message, { cause: error });
    }
  }

  /**
   * Changes the record durably: `step` gets the present one and returns the new one, or null for no change. Resolves with
   * the previous record.
   */
  change(step: (record: SlotRecord) => SlotRecord | null): Promise<SlotRecord> {
    return this.locked(async (write) => {
      const record = this.read();
      const next = step(record);
      if (next !== null) await write(next);
      return record;
    });
  }

  /** Runs `step` under the lock, so that nobody else changes the record while `step` changes the files. */
  locked<T>(step: (write: (record: SlotRecord) => Promise<void>) => Promise<T>): Promise<T> {
    return storing("change the slots", () =>
      whileLocked(join(this.slots, "lock"), () => step((record) => this.#write(record))),
    );
  }

  #write(record: SlotRecord): Promise<void> {
    return writeDurably(this.#record, formatSlotRecord(record));
  }

  get #record(): string {
    return join(this.slots, "record");
  }
}

export function onTrial(): MyceliumError {
  return new MyceliumError(
    "OVERLOADED",
    "Cannot change the slots: the running version is on trial; try again when it is confirmed",
  );
}

/**
 * The record is locked by flock(2) on a file beside it, as the launcher does it. The kernel releases the lock when its
 * holder ends. Neither Bun nor Node.js offers flock.
 */
const LOCK_EX_NB = 2 | 4;
/** Holders only write one small file, so this is a long time. */
const TRY_COUNT_MAX = 500;
const TRY_DELAY_MS = 20;

let flock: ((fd: number, operation: number) => number) | null = null;

/** Throws OVERLOADED when another process keeps the lock. */
export async function whileLocked<T>(path: string, step: () => Promise<T>): Promise<T> {
  const fd = openSync(path, "a", 0o600);
  try {
    await take(fd, path);
    return await step();
  } finally {
    closeSync(fd);
  }
}

async function take(fd: number, path: string): Promise<void> {
  flock ??= dlopen("libc.so.6", {
    flock: { args: [FFIType.i32, FFIType.i32], returns: FFIType.i32 },
  }).symbols.flock;
  for (let tries = 0; flock(fd, LOCK_EX_NB) !== 0; tries++) {
    if (tries >= TRY_COUNT_MAX) {
      throw new MyceliumError(
        "OVERLOADED",
        `Cannot change the slots: another process has held ${path} for ` +
          `${(TRY_COUNT_MAX * TRY_DELAY_MS) / 1_000} s; find it with \`fuser ${path}\``,
      );
    }
    await Bun.sleep(TRY_DELAY_MS);
  }
}

/**
 * Reads the trailer of a shipped file. Null for a file that cannot be read or is no shipped file. The position is computed from the file's size, because
 * `Bun.file(path).slice(-4096)` reads from the beginning.
 */
export async function readTrailer(path: string): Promise<ShippedTrailer | null> {
  const offset = Math.max(0, Bun.file(path).size - TRAILER_SIZE_BYTES);
  const bytes = await readPart(path, offset, TRAILER_SIZE_BYTES).catch(() => null);
  return bytes === null ? null : parseShippedTrailer(bytes);
}
