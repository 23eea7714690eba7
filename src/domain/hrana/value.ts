/**
 * SQL values in Hrana's JSON: integers as strings, blobs as base64. Source: Hrana 3, "Values".
 *
 * A REAL beyond JSON's range (9e999) is written `1e999`, which parsers of 64-bit floats read as infinity. Base64 is
 * written without padding, as libSQL's server does and its Go client requires, and is read with or without.
 */

import { Utf8Text, unreachable } from "../../base/index.ts";
import type { SqlValue } from "../sql/index.ts";
import { malformed } from "../wire/index.ts";

/** Characters of base64 that are decoded at once. */
const PIECE_LENGTH = 65_536;
const INTEGER_TEXT = /^-?\d{1,19}$/;

/** Throws MALFORMED that names `path`. */
export function decodeValue(value: unknown, path: string): SqlValue {
  if (typeof value !== "object" || value === null) throw malformed(path, "a value", value);
  const {
    type,
    value: content,
    base64,
  } = value as { type?: unknown; value?: unknown; base64?: unknown };
  if (type === "text" && (typeof content === "string" || content instanceof Utf8Text))
    return content;
  if (type === "integer") return decodeInteger(content, path);
  if (type === "null") return null;
  if (type === "float" && typeof content === "number") return content;
  if (type === "blob") return decodeBlob(base64, path);
  throw malformed(path, "a value of type null, integer, float, text or blob", content);
}

function decodeInteger(content: unknown, path: string): bigint {
  if (typeof content === "string" && INTEGER_TEXT.test(content)) {
    const integer = BigInt(content);
    if (BigInt.asIntN(64, integer) === integer) return integer;
  }
  if (typeof content === "number" && Number.isSafeInteger(content)) return BigInt(content);
  throw malformed(`${path}.value`, "a 64-bit integer as a string", content);
}

function decodeBlob(base64: unknown, path: string): Uint8Array {
  try {
    if (typeof base64 === "string") return Uint8Array.fromBase64(base64);
    if (base64 instanceof Utf8Text) return decodeInPlace(base64);
  } catch {
    // The SyntaxError does not say where, so the error below does.
  }
  throw malformed(`${path}.base64`, "base64", base64);
}

/** Decodes base64 in place, piece by piece, because the result is shorter than the text. */
function decodeInPlace(base64: Utf8Text): Uint8Array {
  const bytes = new Uint8Array(base64.buffer, base64.byteOffset, base64.length);
  let size = 0;
  for (let at = 0; at < bytes.length; ) {
    const piece = Buffer.from(
      bytes.buffer,
      bytes.byteOffset + at,
      Math.min(PIECE_LENGTH, bytes.length - at),
    ).toString("latin1");
    const isLast = at + piece.length === bytes.length;
    const lastChunkHandling = isLast ? "loose" : "stop-before-partial";
    const { read, written } = bytes.subarray(size).setFromBase64(piece, { lastChunkHandling });
    if (read === 0) throw new SyntaxError("no base64");
    at += read;
    size += written;
  }
  return bytes.subarray(0, size);
}

/** The JSON text of a value. */
export function encodeValue(value: SqlValue): string {
  if (value === null) return '{"type":"null"}';
  switch (typeof value) {
    case "bigint":
      return `{"type":"integer","value":"${value}"}`;
    case "string":
      return `{"type":"text","value":${JSON.stringify(value)}}`;
    case "number":
      return `{"type":"float","value":${encodeFloat(value)}}`;
    case "object":
      return `{"type":"blob","base64":"${encodeBase64(value)}"}`;
    default:
      return unreachable(value);
  }
}

function encodeFloat(value: number): string {
  if (Number.isFinite(value)) return Object.is(value, -0) ? "-0.0" : String(value);
  return value > 0 ? "1e999" : "-1e999";
}

/** Encodes bytes as base64 without padding. */
export function encodeBase64(bytes: Uint8Array): string {
  const padded = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("base64");
  if (padded.endsWith("==")) return padded.slice(0, -2);
  return padded.endsWith("=") ? padded.slice(0, -1) : padded;
}
