/** Writes numbers, texts and SQL values into a growing buffer: the compact form of programs and results. */

import { assert, concatBytes, Utf8Text } from "../../base/index.ts";
import type { SqlValue } from "./program.ts";

const INITIAL_SIZE_BYTES = 512;

export const VALUE_NULL = 0;
export const VALUE_INTEGER = 1;
export const VALUE_REAL = 2;
export const VALUE_TEXT = 3;
export const VALUE_BLOB = 4;
/** An INTEGER of 32 bits, which takes 5 bytes instead of 9. */
export const VALUE_SMALL_INTEGER = 5;

const SMALL_MIN = -0x8000_0000n;
const SMALL_MAX = 0x7fff_ffffn;

/** Longer values are not copied before they must be. */
const COPIED_SIZE_MAX = 65_536;

const NO_BUFFER = Buffer.allocUnsafeSlow(0);
/** A larger buffer is not reused. */
const SPARE_SIZE_BYTES_MAX = 65_536;
/** The buffer of the last writer, for the next one. There is nearly always only one at a time. */
let spare: typeof NO_BUFFER | null = null;

export class PackWriter {
  #buffer: typeof NO_BUFFER = NO_BUFFER;
  #view: DataView | null = null;
  #size = 0;
  /** The bytes before the buffer's content: long values, and what was written between them. */
  #pieces: Uint8Array[] = [];
  #piecesSize = 0;
  #repeated: string | null = null;
  #repeatedStart = 0;
  #repeatedSize = 0;

  /** `sizeBytes`: the expected size, if it is large. That avoids copying everything while the buffer grows. */
  constructor(sizeBytes = 0) {
    if (sizeBytes > SPARE_SIZE_BYTES_MAX) this.#buffer = Buffer.allocUnsafeSlow(sizeBytes);
  }

  get sizeBytes(): number {
    return this.#piecesSize + this.#size;
  }

  /** Returns the written bytes as a copy, and empties the writer. */
  finish(): Uint8Array {
    const pieces = this.finishPieces();
    return pieces.length === 1 && pieces[0] !== undefined ? pieces[0] : concatBytes(...pieces);
  }

  /** The same in pieces. Long values are not copied, so they must not be changed while the pieces are in use. */
  finishPieces(): readonly Uint8Array[] {
    if (this.#size > 0 || this.#pieces.length === 0) this.#cut();
    const pieces = this.#pieces;
    this.reset();
    return pieces;
  }

  /** Makes the buffer's content a piece. PERF: a small buffer is kept for the next, a large one given away. */
  #cut(): void {
    const isKept = this.#buffer.length <= SPARE_SIZE_BYTES_MAX;
    // Cutting off the unused end would copy the rest.
    const isNearlyFull = this.#buffer.length <= this.#size * 1.125;
    const written = isKept
      ? new Uint8Array(this.#buffer.subarray(0, this.#size))
      : new Uint8Array(
          isNearlyFull ? this.#buffer.buffer : this.#buffer.buffer.transfer(this.#size),
          ...[0, this.#size],
        );
    if (isKept) spare = this.#buffer;
    this.#buffer = NO_BUFFER;
    this.#view = null;
    this.#size = 0;
    this.#repeated = null;
    this.#append(written);
  }

  #append(piece: Uint8Array): void {
    this.#pieces.push(piece);
    this.#piecesSize += piece.length;
  }

  /** Starts again. */
  reset(): void {
    this.#pieces = [];
    this.#piecesSize = 0;
    this.#size = 0;
    this.#repeated = null;
  }

  u8(value: number): void {
    this.#reserve(1);
    this.#buffer[this.#size++] = value;
  }

  /** Writes an integer from 0 to 2^53 - 1 as LEB128. */
  varint(value: number): void {
    assert(Number.isSafeInteger(value) && value >= 0, "cannot pack this as a length", value);
    this.#reserve(8);
    let rest = value;
    while (rest >= 0x80) {
      this.#buffer[this.#size++] = (rest % 0x80) | 0x80;
      rest = Math.floor(rest / 0x80);
    }
    this.#buffer[this.#size++] = rest;
  }

  f64(value: number): void {
    this.#reserve(8);
    this.#numbers().setFloat64(this.#size, value, true);
    this.#size += 8;
  }

  /** Writes a length and UTF-8. */
  text(value: string): void {
    const sizeBytes = Buffer.byteLength(value);
    this.varint(sizeBytes);
    this.#reserve(sizeBytes);
    this.#buffer.write(value, this.#size);
    this.#size += sizeBytes;
  }

  /** Like `text`. PERF: a text that equals the last one is copied from there. */
  repeatedText(value: string): void {
    const start = this.#size;
    if (value === this.#repeated) {
      this.#reserve(this.#repeatedSize);
      this.#buffer.copyWithin(start, this.#repeatedStart, this.#repeatedStart + this.#repeatedSize);
      this.#size += this.#repeatedSize;
      return;
    }
    this.text(value);
    this.#repeated = value;
    this.#repeatedStart = start;
    this.#repeatedSize = this.#size - start;
  }

  /** Writes a length and the bytes. */
  bytes(value: Uint8Array): void {
    this.varint(value.length);
    this.given(value);
  }

  /** Writes bytes without their length. Long ones are not copied; see `finishPieces`. */
  given(value: Uint8Array): void {
    if (value.length <= COPIED_SIZE_MAX) this.raw(value);
    else {
      this.#cut();
      this.#append(value);
    }
  }

  raw(value: Uint8Array): void {
    this.#reserve(value.length);
    this.#buffer.set(value, this.#size);
    this.#size += value.length;
  }

  value(value: SqlValue): void {
    if (value === null) this.u8(VALUE_NULL);
    else if (typeof value === "string") {
      this.u8(VALUE_TEXT);
      this.text(value);
    } else if (typeof value === "bigint") this.#integer(value);
    else if (typeof value === "number") {
      this.u8(VALUE_REAL);
      this.f64(value);
    } else {
      this.u8(value instanceof Utf8Text ? VALUE_TEXT : VALUE_BLOB);
      this.bytes(value);
    }
  }

  values(values: readonly SqlValue[]): void {
    this.varint(values.length);
    for (const value of values) this.value(value);
  }

  #integer(value: bigint): void {
    this.#reserve(9);
    if (value >= SMALL_MIN && value <= SMALL_MAX) {
      this.#buffer[this.#size] = VALUE_SMALL_INTEGER;
      const small = Number(value);
      for (let i = 0; i < 4; i++) this.#buffer[this.#size + 1 + i] = small >> (8 * i);
      this.#size += 5;
      return;
    }
    assert(BigInt.asIntN(64, value) === value, "cannot pack an integer beyond 64 bits", value);
    this.#buffer[this.#size] = VALUE_INTEGER;
    this.#numbers().setBigInt64(this.#size + 1, value, true);
    this.#size += 9;
  }

  #reserve(sizeBytes: number): void {
    const needed = this.#size + sizeBytes;
    if (needed <= this.#buffer.length) return;
    this.#view = null;
    if (this.#buffer.length > SPARE_SIZE_BYTES_MAX) {
      // This frees the old buffer at once, and not only when garbage is collected.
      const sizeBytes = Math.max(needed, this.#buffer.length * 2);
      this.#buffer = Buffer.from(this.#buffer.buffer.transfer(sizeBytes));
      return;
    }
    const grown = this.#largerBuffer(needed);
    grown.set(this.#buffer.subarray(0, this.#size));
    this.#buffer = grown;
  }

  #largerBuffer(needed: number): typeof NO_BUFFER {
    if (spare !== null && spare.length >= needed) {
      const taken = spare;
      spare = null;
      return taken;
    }
    const sizeBytes = Math.max(needed, this.#buffer.length * 2, INITIAL_SIZE_BYTES);
    return Buffer.allocUnsafeSlow(sizeBytes);
  }

  #numbers(): DataView {
    const { buffer, byteOffset, length } = this.#buffer;
    this.#view ??= new DataView(buffer, byteOffset, length);
    return this.#view;
  }
}
