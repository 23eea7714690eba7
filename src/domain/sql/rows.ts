/**
 * Rows of a result. Short results are lists. Longer ones stay packed bytes, and each row is decoded when it is used,
 * because all values at once would take several times as much memory.
 */

import { freeBytes } from "../../base/index.ts";
import { PackReader } from "./pack-reader.ts";
import { PackWriter } from "./pack-writer.ts";
import type { SqlValue } from "./program.ts";

export type Row = readonly SqlValue[];

export interface Rows extends Iterable<Row> {
  readonly length: number;
}

/** Results with more bytes than this stay packed. */
export const LISTED_SIZE_MAX = 65_536;

export class PackedRows implements Rows {
  /** All values in order. */
  readonly bytes: Uint8Array;
  readonly length: number;
  /** Number of values in a row. */
  readonly width: number;
  /** Whether only one request uses the buffer of `bytes`. */
  isAlone = false;

  constructor(bytes: Uint8Array, length: number, width: number) {
    this.bytes = bytes;
    this.length = length;
    this.width = width;
  }

  *[Symbol.iterator](): Generator<Row> {
    const reader = this.read();
    for (let left = this.length; left > 0; left--) yield readRow(reader, this.width);
  }

  /**
   * Call when the whole result is not needed any more. PERF: gives its memory back without a collection of garbage, for
   * which everybody would wait.
   */
  free(): void {
    if (this.isAlone && this.bytes.length > 0) freeBytes(this.bytes);
  }

  /** Returns a reader for single values. */
  read(): PackReader {
    return new PackReader(this.bytes, "rows");
  }
}

export function readRow(reader: PackReader, width: number): SqlValue[] {
  const row: SqlValue[] = [];
  for (let i = 0; i < width; i++) row.push(reader.value());
  return row;
}

/** Collects rows one by one, and packs them once there are many. */
export class RowGatherer {
  readonly #width: number;
  #list: Row[] = [];
  #listedSize = 0;
  #writer: PackWriter | null = null;
  #length = 0;

  constructor(width: number) {
    this.#width = width;
  }

  /** `sizeBytes`: the row's approximate size. */
  add(row: Row, sizeBytes: number): void {
    this.#length++;
    if (this.#writer !== null) {
      pack(this.#writer, row);
      return;
    }
    this.#list.push(row);
    this.#listedSize += sizeBytes;
    if (this.#listedSize <= LISTED_SIZE_MAX) return;
    this.#writer = new PackWriter();
    for (const listed of this.#list) pack(this.#writer, listed);
    this.#list = [];
  }

  finish(): Rows {
    if (this.#writer === null) return this.#list;
    return new PackedRows(this.#writer.finish(), this.#length, this.#width);
  }
}

function pack(writer: PackWriter, row: Row): void {
  for (const value of row) writer.value(value);
}
