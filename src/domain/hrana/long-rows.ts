/**
 * Writes many rows as JSON in pieces, directly from their packed bytes. Neither the whole answer nor a long value is
 * ever in memory, and no JavaScript values are created, whose garbage would exceed the answer.
 */

import { type PackedRows, VALUE_BLOB, VALUE_SMALL_INTEGER, VALUE_TEXT } from "../sql/index.ts";
import { encodeValue } from "./value.ts";

const PIECE_SIZE = 65_536;
/** Bytes of a value that are written at once. Three bytes become four in base64, and one byte of text up to six. */
const PART_SIZE = 12_288;
/** Room for such a part, or for a number, with the characters around it. */
const ROOM_MIN = 6 * PART_SIZE + 256;

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const SPACE = 0x20;
const ZERO = 0x30;
const BASE64 = Buffer.from("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/");
/** Two characters for each 12 bits. */
const BASE64_PAIRS = Uint16Array.from(
  { length: 4_096 },
  (_, bits) => ((BASE64[bits >> 6] ?? 0) << 8) | (BASE64[bits & 63] ?? 0),
);

/** Text before the first value, between rows, and after the last value. */
export interface RowFrame {
  readonly head: string;
  readonly between: string;
  readonly tail: string;
}

/** Frames rows as the items of a JSON list. */
export const IN_LIST: RowFrame = { head: "[", between: "],[", tail: "]" };
/** Frames rows as the entries of a cursor, one per line. */
export const AS_LINES: RowFrame = {
  head: '{"type":"row","row":[',
  between: ']}\n{"type":"row","row":[',
  tail: "]}\n",
};

/** Yields rows as pieces of JSON. All pieces share one buffer, so use each before asking for the next. */
export function* piecesOfRows(rows: PackedRows, frame: RowFrame): Generator<Uint8Array> {
  const { bytes, width, length } = rows;
  const json = new JsonPiece();
  const reader = rows.read();
  for (let i = 0; i < length * width; i++) {
    if (i % width > 0) json.ascii(",");
    else json.ascii(i === 0 ? frame.head : frame.between);
    const tag = reader.u8();
    const isText = tag === VALUE_TEXT;
    if (isText || tag === VALUE_BLOB) {
      json.ascii(isText ? '{"type":"text","value":"' : '{"type":"blob","base64":"');
      const size = reader.varint(bytes.length);
      const start = reader.skip(size);
      for (let at = start; at < start + size; at += PART_SIZE) {
        if (json.isFull) yield json.take();
        const end = Math.min(at + PART_SIZE, start + size);
        if (isText) json.text(bytes, at, end);
        else json.base64(bytes, at, end);
      }
      json.ascii('"}');
    } else if (tag === VALUE_SMALL_INTEGER) {
      json.ascii('{"type":"integer","value":"');
      json.integer(reader.int32());
      json.ascii('"}');
    } else json.ascii(encodeValue(reader.valueOf(tag)));
    if (json.isFull) yield json.take();
  }
  json.ascii(frame.tail);
  yield json.take();
}

class JsonPiece {
  readonly #bytes = new Uint8Array(PIECE_SIZE + ROOM_MIN);
  readonly #view = new DataView(this.#bytes.buffer);
  #size = 0;

  get isFull(): boolean {
    return this.#size >= PIECE_SIZE;
  }

  take(): Uint8Array {
    const piece = this.#bytes.subarray(0, this.#size);
    this.#size = 0;
    return piece;
  }

  ascii(text: string): void {
    for (let i = 0; i < text.length; i++) this.#bytes[this.#size++] = text.charCodeAt(i);
  }

  /** Writes an integer of at most 32 bits. */
  integer(value: number): void {
    if (value < 0) this.ascii("-");
    const size = Math.abs(value);
    let scale = 1;
    while (size >= scale * 10) scale *= 10;
    for (; scale >= 1; scale /= 10) {
      this.#bytes[this.#size++] = ZERO + (Math.floor(size / scale) % 10);
    }
  }

  /**
   * Writes the bytes from `at` to `end` in base64 without padding. PERF: as a string it would be garbage, and one by one
   * the characters take five times as long.
   */
  base64(source: Uint8Array, at: number, end: number): void {
    let size = this.#size;
    for (let i = at; i < end; i += 3) {
      const second = i + 1 < end ? (source[i + 1] ?? 0) : 0;
      const third = i + 2 < end ? (source[i + 2] ?? 0) : 0;
      const bits = ((source[i] ?? 0) << 16) | (second << 8) | third;
      const first = (BASE64_PAIRS[bits >> 12] ?? 0) << 16;
      this.#view.setInt32(size, first | (BASE64_PAIRS[bits & 4_095] ?? 0));
      size += 4;
    }
    // The last group may be incomplete.
    this.#size = size - ((3 - ((end - at) % 3)) % 3);
  }

  /** Writes the UTF-8 text from `at` to `end` with JSON's escapes, without quotes. */
  text(source: Uint8Array, at: number, end: number): void {
    for (let i = at; i < end; i++) {
      const byte = source[i] ?? 0;
      if (byte >= SPACE && byte !== QUOTE && byte !== BACKSLASH) this.#bytes[this.#size++] = byte;
      else this.ascii(JSON.stringify(String.fromCharCode(byte)).slice(1, -1));
    }
  }
}
