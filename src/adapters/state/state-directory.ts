/**
 * The state directory of a node, with its keys, log and databases. Only one process at a time may use it. It must
 * belong to this user, have a version that this program supports, and not be a copy: two nodes with the same key
 * would break Raft's guarantees.
 */

import { Database } from "bun:sqlite";
import {
  accessSync,
  chmodSync,
  constants,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statfsSync,
  statSync,
} from "node:fs";
import { join, resolve } from "node:path";
import { MyceliumError, messageOf } from "../../base/index.ts";
import { diskError, foreignEntriesIn, writeDurablySync } from "../../disk/index.ts";

/** Raised when the layout of the directory changes. Older programs refuse a newer version. */
const STATE_VERSION = 1;
const MARK = "state.json";
const LOCK = "lock";
const FILE_SIZE_MAX = 32 << 20;
const LOCK_WAIT_MS = 200;

interface Mark {
  readonly version: number;
  /** Inode of the directory when it was created. A copy has another one. */
  readonly origin: string;
}

export class StateDirectory {
  readonly path: string;
  /** The topmost directory that had to be created; null if all existed. */
  readonly #made: string | null;
  #isNew = false;
  #lock: Database | null = null;
  #lockInode = 0n;

  private constructor(path: string, made: string | null) {
    this.path = path;
    this.#made = made;
  }

  /**
   * Opens and locks the directory; `create` creates a missing one, `adopt` accepts one that was moved. Throws
   * STATE_MISSING, STATE_NOT_WRITABLE, STATE_FOREIGN, STATE_NEWER, STATE_COPIED or STATE_IN_USE.
   */
  static open(
    path: string,
    options: { readonly create: boolean; readonly adopt?: boolean },
  ): StateDirectory {
    const made = ensureDirectory(path, options.create);
    const directory = new StateDirectory(path, made);
    try {
      directory.#takeLock();
      directory.#checkMark(options.adopt === true);
      return directory;
    } catch (error) {
      directory.close();
      if (made !== null) rmSync(made, { recursive: true, force: true });
      throw error;
    }
  }

  /** Whether a running process uses the directory at `path`. Changes nothing. */
  static isHeld(path: string): boolean {
    const lockPath = join(path, LOCK);
    if (!existsSync(lockPath)) return false;
    let lock: Database | null = null;
    try {
      lock = new Database(lockPath, { readonly: true });
      lock.query("PRAGMA schema_version").get();
      return false;
    } catch (error) {
      if (isBusy(error)) return true;
      throw diskError(`look at ${lockPath}`, error);
    } finally {
      lock?.close();
    }
  }

  /** Whether Mycelium has not used this directory before, so that any files in it belong to somebody else. */
  get isNew(): boolean {
    return this.#isNew;
  }

  /**
   * False if the directory was removed, moved or hidden by a mount while in use: writes to open files would then be
   * lost. Disk errors are left to whoever writes.
   */
  isInPlace(): boolean {
    try {
      const found = statSync(this.file(LOCK), { bigint: true, throwIfNoEntry: false });
      return found?.ino === this.#lockInode;
    } catch {
      return true;
    }
  }

  /** The path of a file in the directory; an absolute `name` is returned unchanged. */
  file(name: string): string {
    return resolve(this.path, name);
  }

  has(name: string): boolean {
    return existsSync(this.file(name));
  }

  /** Null when there is none. */
  read(name: string): Uint8Array | null {
    const path = this.file(name);
    if (!existsSync(path)) return null;
    const sizeBytes = statSync(path).size;
    if (sizeBytes > FILE_SIZE_MAX) {
      throw new MyceliumError(
        "STATE_CORRUPT",
        `Cannot read ${path}: found ${sizeBytes} bytes, needed at most ${FILE_SIZE_MAX}`,
      );
    }
    return new Uint8Array(readFileSync(path));
  }

  /** Replaces a file atomically and durably, mode 0600. Throws DISK_FULL. */
  write(name: string, content: Uint8Array): void {
    const path = this.file(name);
    try {
      writeDurablySync(path, content);
    } catch (error) {
      throw diskError(`write ${path}`, error);
    }
  }

  remove(name: string): void {
    rmSync(this.file(name), { recursive: true, force: true });
  }

  /** Free bytes for this user on the file system of `path`, which may be relative to this directory. */
  freeBytes(path = ""): number {
    const { bavail, bsize } = statfsSync(resolve(this.path, path));
    return bavail * bsize;
  }

  close(): void {
    this.#lock?.close();
    this.#lock = null;
  }

  /** Closes the directory and removes what opening it created, when a node could not be set up. */
  discard(): void {
    this.close();
    if (this.#made !== null) rmSync(this.#made, { recursive: true, force: true });
    else if (this.#isNew) for (const name of [MARK, LOCK]) this.remove(name);
  }

  /** Uses SQLite's file lock, which the kernel releases however the process ends. */
  #takeLock(): void {
    const path = this.file(LOCK);
    let lock: Database | null = null;
    try {
      lock = new Database(path, { create: true });
      // A process that only checks the lock (`isHeld`) holds it for a moment.
      lock.run(`PRAGMA busy_timeout = ${LOCK_WAIT_MS}`);
      lock.run("PRAGMA locking_mode = EXCLUSIVE");
      lock.run("BEGIN EXCLUSIVE");
      chmodSync(path, 0o600);
      this.#lock = lock;
      this.#lockInode = statSync(path, { bigint: true }).ino;
    } catch (error) {
      lock?.close();
      if (!isBusy(error)) throw diskError(`lock ${path}`, error);
      throw new MyceliumError(
        "STATE_IN_USE",
        `Cannot use ${this.path}: a running node holds it; stop that one, or choose another directory with --state`,
      );
    }
  }

  #checkMark(adopt: boolean): void {
    const content = this.read(MARK);
    const here = originOf(this.path);
    if (content !== null) {
      const mark = parseMark(content, this.file(MARK));
      if (mark.version > STATE_VERSION) {
        throw new MyceliumError(
          "STATE_NEWER",
          `Cannot use ${this.path}: found state of version ${mark.version}, this program knows up to ` +
            `${STATE_VERSION}; run a newer mycelium`,
        );
      }
      if (mark.origin === here) return;
      if (!adopt) {
        throw new MyceliumError(
          "STATE_COPIED",
          `Cannot use ${this.path}: it is a copy of another node's directory, and two nodes must not share a key; ` +
            "if you moved it and the original is gone, run once with --adopt; else delete it and join anew",
        );
      }
    }
    this.#isNew = content === null;
    const mark: Mark = { version: STATE_VERSION, origin: here };
    this.write(MARK, new TextEncoder().encode(`${JSON.stringify(mark)}\n`));
  }
}

/** Returns the topmost directory that it had to create. */
function ensureDirectory(path: string, create: boolean): string | null {
  try {
    let made: string | null = null;
    if (!existsSync(path)) {
      if (!create) {
        throw new MyceliumError(
          "STATE_MISSING",
          `Cannot use ${path}: there is no such directory; make a network with \`mycelium init\`, or join one ` +
            "with `mycelium join TOKEN`",
        );
      }
      made = mkdirSync(path, { recursive: true, mode: 0o700 }) ?? null;
    }
    const found = statSync(path);
    const { uid } = found;
    if (!found.isDirectory()) {
      throw new MyceliumError(
        "STATE_NOT_WRITABLE",
        `Cannot use ${path}: it is a file, needed a directory; choose another with --state`,
      );
    }
    const own = process.geteuid?.() ?? uid;
    if (own !== uid) throw foreign(path, uid);
    accessSync(path, constants.R_OK | constants.W_OK | constants.X_OK);
    const problem = foreignEntriesIn(path);
    if (problem === null) return made;
    throw new MyceliumError(
      "STATE_FOREIGN",
      `Cannot use the state directory: ${problem.found}; ${problem.todo}`,
    );
  } catch (error) {
    throw diskError(`use ${path}`, error);
  }
}

function isBusy(error: unknown): boolean {
  return /locked|busy/i.test(messageOf(error));
}

function foreign(path: string, uid: number): MyceliumError {
  return new MyceliumError(
    "STATE_FOREIGN",
    `Cannot use ${path}: it belongs to user ${uid}, this process runs as ${process.geteuid?.()}; run as its ` +
      "owner, or choose another directory with --state",
  );
}

/** Only the inode, because device numbers can change at a reboot. */
function originOf(path: string): string {
  return String(statSync(path, { bigint: true }).ino);
}

function parseMark(content: Uint8Array, path: string): Mark {
  try {
    const mark = JSON.parse(new TextDecoder().decode(content)) as Partial<Mark>;
    if (Number.isSafeInteger(mark.version) && typeof mark.origin === "string") return mark as Mark;
  } catch {
    // Reported below, with the file's name.
  }
  const message = `Cannot read ${path}: it is damaged; restore it from a backup or join anew`;
  throw new MyceliumError("STATE_CORRUPT", message);
}
