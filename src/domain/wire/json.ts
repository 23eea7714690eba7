/**
 * Parses JSON from untrusted clients. `JSON.parse` turns 15 MB of text with many lists into 400 MB, or 1 GB if they
 * are nested, and takes 9 s for as many keys. So the memory that a text would need is estimated before it is parsed.
 * Its long strings are not copied: they stay in the bytes of the message, so that these are all that it takes.
 */

import { isUtf8 } from "node:buffer";
import { freeBytes, fromUtf8, MyceliumError, Utf8Text, utf8 } from "../../base/index.ts";

/** Texts up to this length are harmless, whatever they contain. */
export const SMALL_JSON_LENGTH = 65_536;
const DEPTH_MAX = 64;
/** Limit for the fields of an object. No valid message has this many. */
const FIELD_COUNT_MAX = 64;
/** Limit for the text and all parsed values. */
const WEIGHT_BYTES_MAX = 48 << 20;
/** The memory that JavaScriptCore needs for a list or an object, and for each item in it. */
const CONTAINER_SIZE_BYTES = 80;
const ITEM_SIZE_BYTES = 16;
/** Longer strings of a large message are not copied. */
const COPIED_SIZE_MAX = 1_024;

const QUOTE = 0x22;
const COMMA = 0x2c;
const BACKSLASH = 0x5c;
const LIST_START = 0x5b;
const LIST_END = 0x5d;
const OBJECT_START = 0x7b;
const OBJECT_END = 0x7d;
const LETTER_U = 0x75;
/** Maps the letter after a backslash to the character that it stands for. */
const ESCAPES = new Uint8Array(256);
for (const [i, letter] of [...'"\\/bfnrt'].entries()) {
  ESCAPES[letter.charCodeAt(0)] = '"\\/\b\f\n\r\t'.charCodeAt(i);
}

/** Strings that are not copied are replaced by this character and a number. No copied string begins with it. */
const MARK = "\\u0000";

/**
 * Throws MALFORMED if the message is not JSON, and TOO_LARGE if it would need too much memory. Nobody else may use the bytes
 * of a large message: its long strings become a `Utf8Text` in these bytes, where their escapes are resolved.
 */
export function parseJson(message: string | Uint8Array): unknown {
  const isText = typeof message === "string";
  if (message.length > SMALL_JSON_LENGTH) return parseLong(isText ? utf8(message) : message);
  return parse(isText ? message : fromUtf8(message));
}

function parseLong(source: Uint8Array): unknown {
  if (!isUtf8(source)) throw notJson();
  const bytes = Buffer.from(source.buffer, source.byteOffset, source.length);
  const long: Utf8Text[] = [];
  let rest = "";
  let at = 0;
  weigh(bytes, (start, end) => {
    const isMarked =
      bytes[start] === BACKSLASH && bytes.toString("latin1", start, start + 6) === MARK;
    if (end - start <= COPIED_SIZE_MAX && !isMarked) return;
    rest += fromUtf8(bytes.subarray(at, start)) + MARK + long.length;
    long.push(withoutEscapes(bytes.subarray(start, end)));
    at = end;
  });
  rest += fromUtf8(bytes.subarray(at));
  if (long.length > 0) return restored(parse(rest), long);
  freeBytes(source);
  return parse(rest);
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw notJson(error);
  }
}

/** Puts the long strings in their places. */
function restored(value: unknown, long: readonly Utf8Text[]): unknown {
  if (typeof value === "string") {
    return value.charCodeAt(0) === 0 ? long[Number(value.slice(1))] : value;
  }
  if (typeof value !== "object" || value === null) return value;
  const fields = value as Record<string, unknown>;
  for (const name in fields) {
    const field = fields[name];
    // Setting this field would change the object's prototype.
    if (typeof field === "string" && name === "__proto__") continue;
    const known = restored(field, long);
    if (known !== field) fields[name] = known;
  }
  return value;
}

/**
 * Resolves a string's escapes in place, because the result is never longer. PERF: byte by byte from the first one on, since a
 * client may send millions.
 */
function withoutEscapes(string: Buffer): Utf8Text {
  const first = string.indexOf(BACKSLASH);
  let size = first < 0 ? string.length : first;
  for (let at = size; at < string.length; ) {
    const byte = string[at++] ?? 0;
    if (byte !== BACKSLASH) {
      string[size++] = byte;
      continue;
    }
    const letter = string[at++] ?? 0;
    if (letter !== LETTER_U) {
      const meant = ESCAPES[letter] ?? 0;
      if (meant === 0) throw notJson();
      string[size++] = meant;
      continue;
    }
    let code = hexAt(string, at);
    at += 4;
    // Two escapes may form one character.
    if (code >> 10 === 0x36 && string[at] === BACKSLASH && string[at + 1] === LETTER_U) {
      const second = hexAt(string, at + 2);
      if (second >> 10 === 0x37) {
        code = 0x1_0000 + ((code & 0x3ff) << 10) + (second & 0x3ff);
        at += 6;
      }
    }
    size = writeUtf8(string, size, code);
  }
  return new Utf8Text(string.buffer, string.byteOffset, size);
}

function hexAt(string: Buffer, start: number): number {
  let value = 0;
  for (let at = start; at < start + 4; at++) {
    const byte = string[at] ?? 0;
    const letter = byte | 0x20;
    if (byte >= 0x30 && byte <= 0x39) value = value * 16 + byte - 0x30;
    else if (letter >= 0x61 && letter <= 0x66) value = value * 16 + letter - 0x57;
    else throw notJson();
  }
  return value;
}

/** Writes a character and returns the position after it. Half a character becomes U+FFFD. */
function writeUtf8(bytes: Buffer, start: number, code: number): number {
  let at = start;
  if (code < 0x80) bytes[at++] = code;
  else if (code < 0x800) bytes[at++] = 0xc0 | (code >> 6);
  else if (code >> 11 === 0x1b) return writeUtf8(bytes, start, 0xfffd);
  else {
    if (code < 0x1_0000) bytes[at++] = 0xe0 | (code >> 12);
    else {
      bytes[at++] = 0xf0 | (code >> 18);
      bytes[at++] = 0x80 | ((code >> 12) & 0x3f);
    }
    bytes[at++] = 0x80 | ((code >> 6) & 0x3f);
  }
  if (code >= 0x80) bytes[at++] = 0x80 | (code & 0x3f);
  return at;
}

/**
 * Estimates the memory that a text needs, and throws TOO_LARGE above the limit. Calls `onString` with the start and end of
 * each string, without its quotes. PERF: one to two nanoseconds per character outside of strings.
 */
function weigh(text: Buffer, onString: (start: number, end: number) => void): void {
  /** Fields of each object that is open; lists count none. */
  const fieldCounts: number[] = [];
  let weightBytes = text.length;
  for (let i = 0; i < text.length; i++) {
    const code = text[i];
    if (code === QUOTE) {
      const end = endOfString(text, i);
      onString(i + 1, end);
      i = end;
      continue;
    }
    if (code === LIST_START || code === OBJECT_START) {
      weightBytes += CONTAINER_SIZE_BYTES;
      fieldCounts.push(code === OBJECT_START ? 1 : Number.NEGATIVE_INFINITY);
      if (fieldCounts.length > DEPTH_MAX) throw tooLarge(`more than ${DEPTH_MAX} levels`);
    } else if (code === LIST_END || code === OBJECT_END) fieldCounts.pop();
    else if (code === COMMA) {
      weightBytes += ITEM_SIZE_BYTES;
      const count = (fieldCounts.pop() ?? 0) + 1;
      fieldCounts.push(count);
      if (count > FIELD_COUNT_MAX) throw tooLarge(`an object of over ${FIELD_COUNT_MAX} fields`);
    }
    if (weightBytes > WEIGHT_BYTES_MAX) throw tooLarge("too many values in one message");
  }
}

/** The position of the quote that ends the string at `start`; the text's length if there is none. */
function endOfString(text: Buffer, start: number): number {
  let end = text.indexOf(QUOTE, start + 1);
  while (end > 0) {
    let before = end - 1;
    while (text[before] === BACKSLASH) before--;
    if ((end - before) % 2 === 1) return end;
    end = text.indexOf(QUOTE, end + 1);
  }
  return text.length;
}

function notJson(cause?: unknown): MyceliumError {
  return new MyceliumError("MALFORMED", "Cannot read the message: it is not JSON", { cause });
}

function tooLarge(found: string): MyceliumError {
  const message = `Cannot read the message: found ${found}; send less at once`;
  return new MyceliumError("TOO_LARGE", message);
}
