/**
 * Each shard's directory has a numbered database file, and the file `current` holds the valid number: with "3" it is
 * `3.sqlite`. A snapshot is installed as the next number, and replacing `current` switches to it, so that a crash
 * leaves the old or the new database. The file `condemned` says that the database is damaged. It is then kept as
 * `damaged-3.sqlite` until a new one is complete.
 */

import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { asLogIndex, asTerm, equalBytes, MyceliumError, sha256 } from "../../base/index.ts";
import { syncPathSync, writeDurablySync } from "../../disk/index.ts";
import { PackReader, PackWriter } from "../../domain/sql/index.ts";
import type { SnapshotMeta } from "../../ports/index.ts";

const POINTER = "current";
const CONDEMNED = "condemned";
const DAMAGED_PREFIX = "damaged-";
/** The prefix that native/temporary-files.h gives to temporary files. */
const SPILL_PREFIX = "spill-";

/** Returns the valid number; 1 in an empty directory. Throws STATE_CORRUPT. */
export function openGeneration(directory: string): number {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const condemned = join(directory, CONDEMNED);
  if (existsSync(condemned)) throw corrupt(directory, readFileSync(condemned, "utf8").trim());
  const pointer = join(directory, POINTER);
  if (!existsSync(pointer)) {
    if (databaseFiles(directory).length > 0) throw corrupt(directory, "no file `current`");
    setGeneration(directory, 1);
    return 1;
  }
  const text = readFileSync(pointer, "utf8").trim();
  if (!/^[1-9][0-9]{0,9}$/.test(text)) throw corrupt(directory, "an unreadable file `current`");
  const generation = Number(text);
  if (generation > 1 && !existsSync(databasePath(directory, generation))) {
    throw corrupt(directory, `no ${generation}.sqlite`);
  }
  return generation;
}

/** Switches to this generation. The change is durable when this returns. */
export function setGeneration(directory: string, generation: number): void {
  writeDurablySync(join(directory, POINTER), `${generation}\n`);
}

/** A number above all others in use, also when `current` is missing. */
export function nextGeneration(directory: string): number {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const numbers = databaseFiles(directory).map((name) => Number.parseInt(name, 10));
  return Math.max(0, ...numbers) + 1;
}

/** Removes files of other generations, of interrupted installations, and temporary files of SQLite after a crash. */
export function removeOtherGenerations(directory: string, generation: number): void {
  for (const name of readdirSync(directory)) {
    if (name.startsWith(SPILL_PREFIX)) rmSync(join(directory, name), { force: true });
  }
  for (const name of databaseFiles(directory)) {
    if (!name.startsWith(`${generation}.`)) rmSync(join(directory, name), { force: true });
  }
}

/** Marks the database as damaged, so that it is never opened again. Durable when it returns. */
export function condemnDatabase(directory: string, reason: string): void {
  writeDurablySync(join(directory, CONDEMNED), `${reason}\n`);
}

/** Switches to an empty database. The damaged one is kept, because it may have the only copy of some data. */
export function startAnew(directory: string, generation: number): void {
  syncPathSync(databasePath(directory, generation));
  setOthersAside(directory, generation);
  setGeneration(directory, generation);
}

/** Switches to a complete database and removes all others. */
export function supersede(directory: string, generation: number): void {
  syncPathSync(databasePath(directory, generation));
  syncPathSync(directory);
  setGeneration(directory, generation);
  removeOtherGenerations(directory, generation);
  removeSetAside(directory);
}

function setOthersAside(directory: string, generation: number): void {
  for (const name of databaseFiles(directory)) {
    if (name.startsWith(`${generation}.`)) continue;
    renameSync(join(directory, name), join(directory, `${DAMAGED_PREFIX}${name}`));
  }
  rmSync(join(directory, CONDEMNED), { force: true });
  syncPathSync(directory);
}

/** Call when another replica or the log has everything. */
export function removeSetAside(directory: string): void {
  for (const name of readdirSync(directory)) {
    if (name.startsWith(DAMAGED_PREFIX)) rmSync(join(directory, name), { force: true });
  }
}

export function databasePath(directory: string, generation: number): string {
  return join(directory, `${generation}.sqlite`);
}

function databaseFiles(directory: string): string[] {
  return readdirSync(directory).filter((name) => /^[0-9]+\.(sqlite|incoming|installed)/.test(name));
}

function corrupt(directory: string, found: string): MyceliumError {
  return new MyceliumError(
    "STATE_CORRUPT",
    `Cannot open the database in ${directory}: found ${found}; it is replaced by a copy from another replica, or filled from the log`,
  );
}

// Says which snapshot a database was made from, in a file beside it: "3.installed" for "3.sqlite". It is written before
// the database is used, and never changes.

const SHA256_SIZE = 32;

/** Records which snapshot the database began with. The record is durable when this returns. */
export function writeInstalled(databasePath: string, meta: SnapshotMeta): void {
  const writer = new PackWriter();
  writer.varint(meta.index);
  writer.varint(meta.term);
  writer.bytes(meta.configuration);
  const content = writer.finish();
  writeDurablySync(pathBeside(databasePath), Buffer.concat([sha256(content), content]));
}

/** Reads which snapshot the database began with; null if it began empty. Throws STATE_CORRUPT. */
export function readInstalled(databasePath: string): SnapshotMeta | null {
  const path = pathBeside(databasePath);
  if (!existsSync(path)) return null;
  const bytes = new Uint8Array(readFileSync(path));
  const content = bytes.subarray(SHA256_SIZE);
  if (!equalBytes(sha256(content), bytes.subarray(0, SHA256_SIZE))) {
    throw new MyceliumError(
      "STATE_CORRUPT",
      `Cannot open the database: ${path} does not fit its checksum; it is replaced by a copy from another replica`,
    );
  }
  const reader = new PackReader(content, "an installed snapshot's description");
  const index = asLogIndex(reader.varint(Number.MAX_SAFE_INTEGER));
  const term = asTerm(reader.varint(Number.MAX_SAFE_INTEGER));
  return { index, term, configuration: reader.bytes() };
}

function pathBeside(databasePath: string): string {
  return databasePath.replace(/\.[a-z]+$/, ".installed");
}
