/**
 * Stores the TUF metadata that this node trusts, in a directory: `ROLE.json` as received, `roots/N.json` for every
 * known root, and `time` for the latest time at which metadata was valid. Files are replaced atomically and durably.
 * They are verified again after reading, so damage only costs a new download.
 */

import { mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import path from "node:path";
import { diskError, writeDurablySync } from "../../disk/index.ts";

const ROOTS = "roots";
const TIME = "time";

export class MetadataDirectory {
  readonly #directory: string;

  /** The directory is created (mode 0700) with its first file, so that a node can start with a full disk. */
  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Null when there is none. */
  read(role: string): Uint8Array | null {
    return readOrNull(this.#roleFile(role));
  }

  write(role: string, content: Uint8Array): void {
    this.#replace(this.#roleFile(role), content);
  }

  remove(role: string): void {
    rmSync(this.#roleFile(role), { force: true });
  }

  readRoot(version: number): Uint8Array | null {
    return readOrNull(this.#rootFile(version));
  }

  /** Stores a root older than this node's first one, only to pass it on; it gives no trust here. */
  writePastRoot(version: number, content: Uint8Array): void {
    this.#replace(this.#rootFile(version), content);
  }

  /** Stores a newly trusted root. It is written to the history first, which therefore always has the current root. */
  writeRoot(version: number, content: Uint8Array): void {
    this.#replace(this.#rootFile(version), content);
    this.write("root", content);
  }

  /** Versions of the stored roots, ascending. */
  rootVersions(): readonly number[] {
    return filesOf(path.join(this.#directory, ROOTS))
      .flatMap((name) => /^([1-9]\d{0,8})\.json$/.exec(name)?.[1] ?? [])
      .map(Number)
      .sort((a, b) => a - b);
  }

  /** Removes everything but the saved time, because the root of another publisher was configured. */
  clear(): void {
    for (const name of filesOf(this.#directory)) {
      if (name.endsWith(".json")) rmSync(path.join(this.#directory, name));
    }
    rmSync(path.join(this.#directory, ROOTS), { recursive: true, force: true });
  }

  /** Unix milliseconds; 0 if none was saved. */
  savedTimeMs(): number {
    const content = readOrNull(path.join(this.#directory, TIME));
    const text = content === null ? "" : Buffer.from(content).toString("latin1").trim();
    return /^\d{1,15}$/.test(text) ? Number(text) : 0;
  }

  /** Saves the time, unless a later one is stored. */
  saveTime(timeMs: number): void {
    if (timeMs <= this.savedTimeMs()) return;
    this.#replace(path.join(this.#directory, TIME), Buffer.from(`${Math.floor(timeMs)}\n`));
  }

  #rootFile(version: number): string {
    return path.join(this.#directory, ROOTS, `${version}.json`);
  }

  #roleFile(role: string): string {
    return path.join(this.#directory, `${encodeURIComponent(role)}.json`);
  }

  #replace(file: string, content: Uint8Array): void {
    try {
      mkdirSync(path.dirname(file), { recursive: true, mode: 0o700 });
      writeDurablySync(file, content);
    } catch (error) {
      throw diskError(`keep release metadata in ${file}`, error);
    }
  }
}

/** Empty when the directory is missing or unreadable. */
function filesOf(directory: string): readonly string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}

function readOrNull(file: string): Uint8Array | null {
  try {
    return new Uint8Array(readFileSync(file));
  } catch {
    // A missing or unreadable file is fetched again.
    return null;
  }
}
