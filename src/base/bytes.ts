/** Byte strings: comparison, the text forms used on the wire and in files, and reading a body up to a limit. */

import { MyceliumError } from "./errors.ts";

const textEncoder = new TextEncoder();
const textDecoder = new TextDecoder("utf-8", { fatal: true });
const lenientDecoder = new TextDecoder();

export const EMPTY_BYTES: Uint8Array = new Uint8Array(0);

export function sha256(...parts: readonly (string | Uint8Array)[]): Uint8Array {
  const hash = new Bun.CryptoHasher("sha256");
  for (const part of parts) hash.update(part);
  return new Uint8Array(hash.digest());
}

/** SHA-256 in lower-case hexadecimal. */
export function sha256Hex(content: string | Uint8Array): string {
  return new Bun.CryptoHasher("sha256").update(content).digest("hex");
}

export function utf8(text: string): Uint8Array {
  return textEncoder.encode(text);
}

/** Throws MALFORMED on bytes that are not UTF-8. */
export function fromUtf8(bytes: Uint8Array): string {
  try {
    return textDecoder.decode(bytes);
  } catch (error) {
    // Any other error would end the process as a bug, and others choose these bytes.
    const message = "Cannot read a text: it is not UTF-8";
    throw new MyceliumError("MALFORMED", message, { cause: error });
  }
}

/** Text from outside that need not be right: bytes that are not UTF-8 become U+FFFD. Never throws. */
export function lenientUtf8(bytes: Uint8Array): string {
  return lenientDecoder.decode(bytes);
}

/** A long text that stays in its bytes: a string of it would take as much again, or twice as much. */
export class Utf8Text extends Uint8Array<ArrayBufferLike> {}

export function concatBytes(...parts: readonly Uint8Array[]): Uint8Array {
  let size = 0;
  for (const part of parts) size += part.length;
  const joined = new Uint8Array(size);
  let offset = 0;
  for (const part of parts) {
    joined.set(part, offset);
    offset += part.length;
  }
  return joined;
}

/**
 * Gives the memory back at once instead of at the next garbage collection. The array is empty afterwards, so nothing
 * else may still use it.
 */
export function freeBytes(bytes: Uint8Array): void {
  (bytes.buffer as ArrayBuffer).transfer(0);
}

/** Compares bytes, but not in constant time. For secrets use the crypto module's comparison. */
export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return compareBytes(a, b) === 0;
}

/** Lexicographic order: negative, zero or positive. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  return Buffer.compare(a, b);
}

export function toHex(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("hex");
}

/** Null unless `text` is an even number of hexadecimal digits. */
export function fromHex(text: string): Uint8Array | null {
  if (text.length % 2 !== 0 || !/^[0-9a-fA-F]*$/.test(text)) return null;
  return new Uint8Array(Buffer.from(text, "hex"));
}

export function toBase64Url(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("base64url");
}

/** Null unless `text` is canonical base64url without padding. */
export function fromBase64Url(text: string): Uint8Array | null {
  const bytes = new Uint8Array(Buffer.from(text, "base64url"));
  return toBase64Url(bytes) === text ? bytes : null;
}

// Reading a body that arrives in pieces. A hostile sender chooses how many pieces there are and how large.

/**
 * Each piece costs a microsecond and 200 bytes, however small it is. So many are accepted at any size; with more,
 * their average size must reach the minimum.
 */
const FREE_PIECE_COUNT = 1_024;
const PIECE_SIZE_BYTES_MIN = 256;
/** Larger pieces are freed when they are copied: all together they are as large as the body. */
const FREED_SIZE_BYTES_MIN = 4_096;

/**
 * Reads the whole body. `admit` gets the size of each piece in bytes and throws when a limit is passed. Throws
 * MALFORMED when there are very many tiny pieces. PERF: with the right `expectedBytes` nothing is copied twice.
 */
export async function readPieces(
  body: AsyncIterable<Uint8Array> | null,
  admit: (sizeBytes: number) => void,
  expectedBytes = 0,
): Promise<Uint8Array> {
  let bytes = new Uint8Array(expectedBytes);
  let sizeBytes = 0;
  let count = 0;
  for await (const piece of body ?? []) {
    admit(piece.length);
    const neededBytes = sizeBytes + piece.length;
    if (neededBytes > bytes.length) {
      const grown = bytes.buffer.transfer(Math.max(neededBytes, 2 * bytes.length));
      bytes = new Uint8Array(grown);
    }
    bytes.set(piece, sizeBytes);
    sizeBytes = neededBytes;
    const isWhole = piece.length === piece.buffer.byteLength;
    if (isWhole && piece.length >= FREED_SIZE_BYTES_MIN) freeBytes(piece);
    if (sizeBytes < (++count - FREE_PIECE_COUNT) * PIECE_SIZE_BYTES_MIN) {
      throw new MyceliumError(
        "MALFORMED",
        `Cannot read the body: found ${count} pieces of ${Math.round(sizeBytes / count)} bytes; send larger ones, or its length first`,
      );
    }
  }
  return sizeBytes === bytes.length ? bytes : new Uint8Array(bytes.buffer.transfer(sizeBytes));
}

/** A request or a response. */
interface Message {
  readonly body: AsyncIterable<Uint8Array> | null;
  readonly headers: { get(name: string): string | null };
}

/**
 * Reads a body; throws TOO_LARGE before more than `sizeBytesMax` are in memory. `what` names the body in the message.
 */
export async function readAtMost(
  { body, headers }: Message,
  sizeBytesMax: number,
  what: string,
): Promise<Uint8Array> {
  let leftBytes = sizeBytesMax;
  const admit = (sizeBytes: number) => {
    leftBytes -= sizeBytes;
    if (leftBytes >= 0) return;
    const message = `Cannot read ${what}: found more than ${sizeBytesMax} bytes`;
    throw new MyceliumError("TOO_LARGE", message);
  };
  if (Number(headers.get("content-length")) > sizeBytesMax) admit(sizeBytesMax + 1);
  return readPieces(body, admit);
}
