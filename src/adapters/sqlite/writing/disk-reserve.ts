/**
 * Keeps disk space free. Below the reserve a leader refuses writes with SQLITE_FULL, and a limit on the file's page
 * count keeps a single statement from using the reserve. Entries that the log has committed are always written.
 */

import { statfsSync } from "node:fs";
import { dirname } from "node:path";
import type { DatabaseSync } from "node:sqlite";
import { formatSizeBytes } from "../../../base/index.ts";
import type { SqlError } from "../../../domain/sql/index.ts";
import { SQLITE_FULL, sqlError } from "../sql-error.ts";
import { NO_NUMBER_LEFT } from "../statements/statement-room.ts";
import type { WriterOptions } from "./writer-engine.ts";

const CHECKED_EVERY_MS = 500;
const PAGE_COUNT_MAX = 0xffff_fffe;
/** A page may be in the file, in its WAL, and twice in an open transaction: old and new. */
const COPIES_PER_PAGE = 4;

export class DiskReserve {
  readonly #db: DatabaseSync;
  readonly #directory: string;
  readonly #reserveBytes: number;
  readonly #sizeMaxBytes: number;
  readonly #pageSizeBytes: number;
  #checkedAtMs = Number.NEGATIVE_INFINITY;
  #freeBytes = 0;

  constructor(db: DatabaseSync, { path, reserveBytes, sizeMaxBytes }: WriterOptions) {
    this.#db = db;
    this.#directory = dirname(path);
    this.#reserveBytes = reserveBytes;
    this.#sizeMaxBytes = sizeMaxBytes ?? Number.POSITIVE_INFINITY;
    this.#pageSizeBytes = pragmaNumber(db, "page_size");
  }

  /** PERF: reads the free space at most twice a second. */
  isLow(): boolean {
    const isLimited = this.#reserveBytes > 0 || this.#sizeMaxBytes < Number.POSITIVE_INFINITY;
    if (!isLimited) return false;
    const nowMs = performance.now();
    if (nowMs - this.#checkedAtMs >= CHECKED_EVERY_MS) {
      this.#checkedAtMs = nowMs;
      this.#freeBytes = this.#look();
      this.#limit();
    }
    return this.#freeBytes < this.#reserveBytes;
  }

  error(): SqlError {
    if (!this.isLow() && this.#hasUsedUpNumbers()) return NO_NUMBER_LEFT;
    if (!this.isLow() && this.#pageCountWithRoom > this.#pageCountMax) {
      return sqlError(
        SQLITE_FULL,
        `database or disk is full: this service may have ${formatSizeBytes(this.#sizeMaxBytes)} (SERVICES_DISK); delete some rows`,
      );
    }
    return sqlError(
      SQLITE_FULL,
      `database or disk is full: ${formatSizeBytes(this.#look())} are free and ` +
        `${formatSizeBytes(this.#reserveBytes)} are kept in reserve (DISK_RESERVE), and a write needs up to ${COPIES_PER_PAGE} times ` +
        "its size; free some space",
    );
  }

  #hasUsedUpNumbers(): boolean {
    const exists = this.#db.prepare("SELECT 1 FROM pragma_table_info('sqlite_sequence')").get();
    const full = "SELECT 1 FROM sqlite_sequence WHERE seq = 9223372036854775807";
    return exists !== undefined && this.#db.prepare(full).get() !== undefined;
  }

  #look(): number {
    const { bavail, bsize } = statfsSync(this.#directory);
    return bavail * bsize;
  }

  /** By how much the database may grow now. */
  get #growthBytes(): number {
    return Math.max(0, this.#freeBytes - this.#reserveBytes) / COPIES_PER_PAGE;
  }

  get #pageCountMax(): number {
    return Math.min(Math.floor(this.#sizeMaxBytes / this.#pageSizeBytes), PAGE_COUNT_MAX);
  }

  /** The page count that there is room for on this disk. */
  get #pageCountWithRoom(): number {
    const pages = Math.floor(this.#growthBytes / this.#pageSizeBytes);
    return pragmaNumber(this.#db, "page_count") + pages;
  }

  #limit(): void {
    const pageCount = Math.min(this.#pageCountWithRoom, this.#pageCountMax);
    this.#db.exec(`PRAGMA max_page_count = ${pageCount}`);
  }
}

function pragmaNumber(db: DatabaseSync, name: string): number {
  return Number((db.prepare(`PRAGMA ${name}`).get() as unknown as [bigint])[0]);
}
