/**
 * Splits files into chunks (FastCDC: Xia et al., USENIX ATC 2016). The positions of the cuts depend on the content alone,
 * so two releases of a program share most chunks even where code has moved. The rule must never change, because nodes
 * compare the chunks of their files with lists that others have made.
 */

import {
  assert,
  concatBytes,
  fromHex,
  MyceliumError,
  type NodeId,
  present,
  sha256Hex,
  toHex,
} from "../../base/index.ts";
import { malformed, matching } from "../wire/index.ts";

/** Size of the smallest chunk, except the last one of a file. */
export const CHUNK_SIZE_MIN = 16 * 1_024;
export const CHUNK_SIZE_MAX = 256 * 1_024;
/** Cuts are rarer before this size and more frequent after it, so that most chunks are about this large. */
const CHUNK_SIZE_NORMAL = 48 * 1_024;
/** A file is cut where these bits of the rolling hash are zero. The hash depends on the last 32 bytes. */
const MASK_BEFORE_NORMAL = 0xffff_8000 | 0;
const MASK_AFTER_NORMAL = 0xfffc_0000 | 0;
const GEAR = gearTable();

/** The positions of all chunks of a file, in order and without gaps. */
export function* chunksOf(bytes: Uint8Array): Generator<{ offset: number; sizeBytes: number }> {
  for (let offset = 0; offset < bytes.length; ) {
    const sizeBytes = chunkSizeAt(bytes, offset);
    yield { offset, sizeBytes };
    offset += sizeBytes;
  }
}

/**
 * The size of the chunk that begins at `start`. `bytes` can be a window of a large file, if it has CHUNK_SIZE_MAX bytes
 * after `start` or reaches the file's end.
 */
export function chunkSizeAt(bytes: Uint8Array, start: number): number {
  assert(start < bytes.length, "a chunk begins inside the file");
  const end = Math.min(bytes.length, start + CHUNK_SIZE_MAX);
  const normal = Math.min(end, start + CHUNK_SIZE_NORMAL);
  let hash = 0;
  let at = start + CHUNK_SIZE_MIN;
  for (; at < normal; at++) {
    hash = ((hash << 1) + (GEAR[bytes[at] as number] as number)) | 0;
    if ((hash & MASK_BEFORE_NORMAL) === 0) return at + 1 - start;
  }
  for (; at < end; at++) {
    hash = ((hash << 1) + (GEAR[bytes[at] as number] as number)) | 0;
    if ((hash & MASK_AFTER_NORMAL) === 0) return at + 1 - start;
  }
  return end - start;
}

/** 256 fixed words that look random: MurmurHash3's finaliser over a Weyl sequence. */
function gearTable(): Int32Array {
  return Int32Array.from({ length: 256 }, (_, i) => {
    let word = Math.imul(i + 1, 0x9e37_79b9);
    word = Math.imul(word ^ (word >>> 16), 0x85eb_ca6b);
    word = Math.imul(word ^ (word >>> 13), 0xc2b2_ae35);
    return word ^ (word >>> 16);
  });
}

// A manifest lists the SHA-256 of a file and of each of its chunks, in order. The file's name in the network is the
// SHA-256 of its manifest. So a node that knows the name can verify the manifest, and with that all chunks, whoever
// sends them. Equal files have the same name, because all nodes split them in the same way.

export interface Chunk {
  /** 64 hexadecimal digits. */
  readonly sha256: string;
  readonly sizeBytes: number;
}

export interface Manifest {
  readonly sha256: string;
  readonly chunks: readonly Chunk[];
}

const HEAD = Uint8Array.of(1);
const DIGEST_SIZE_BYTES = 32;
const ROW_SIZE_BYTES = DIGEST_SIZE_BYTES + 4;
/** Size limit of a manifest, which on average is enough for a file of 7 GB. */
export const MANIFEST_SIZE_MAX = 4 * 1_048_576;

/** A SHA-256 in lower-case hexadecimal. */
export const digestShape = matching(/^[0-9a-f]{64}$/, 64, "64 lower-case hexadecimal digits");

/** The name of an operator or service for which a file is held. */
export const holderShape = matching(/^[\w-]+$/, 64, "a name of letters, digits, _ and -");

/** A file's name for people: 1 to 255 characters without control characters, and not only spaces. */
export const FILE_NAME = /^(?!\s*$)[^\p{Cc}]{1,255}$/u;

export const fileNameShape = matching(
  FILE_NAME,
  510,
  "1 to 255 characters, none of them a control character",
);

export function sizeOfAll(chunks: readonly Chunk[]): number {
  return chunks.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

/** Throws TOO_LARGE. */
export function encodeManifest({ chunks, sha256 }: Manifest): Uint8Array {
  const rows = chunks.map((chunk) => {
    const size = new Uint8Array(4);
    new DataView(size.buffer).setUint32(0, chunk.sizeBytes);
    return concatBytes(digestOf(chunk), size);
  });
  const encoded = concatBytes(HEAD, digestOf({ sha256 }), ...rows);
  if (encoded.length <= MANIFEST_SIZE_MAX) return encoded;
  throw new MyceliumError(
    "TOO_LARGE",
    `Cannot share a file of ${chunks.length} chunks: needed at most ` +
      `${Math.floor(MANIFEST_SIZE_MAX / ROW_SIZE_BYTES)}, some 7 GB; split it`,
  );
}

function digestOf({ sha256 }: Pick<Chunk, "sha256">): Uint8Array {
  return present(fromHex(sha256), "a digest in hexadecimal");
}

export function nameOfFile(manifest: Uint8Array): string {
  return sha256Hex(manifest);
}

/** Throws MALFORMED. */
export function decodeManifest(bytes: Uint8Array): Manifest {
  const begin = HEAD.length + DIGEST_SIZE_BYTES;
  const isWhole = bytes.length >= begin && (bytes.length - begin) % ROW_SIZE_BYTES === 0;
  if (bytes[0] !== HEAD[0] || !isWhole || bytes.length > MANIFEST_SIZE_MAX) {
    throw malformed("a manifest", "one of format 1", bytes);
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const chunks: Chunk[] = [];
  for (let at = begin; at < bytes.length; at += ROW_SIZE_BYTES) {
    const sizeBytes = view.getUint32(at + DIGEST_SIZE_BYTES);
    if (sizeBytes === 0 || sizeBytes > CHUNK_SIZE_MAX) {
      throw malformed("a manifest", `chunks of at most ${CHUNK_SIZE_MAX} bytes`, sizeBytes);
    }
    chunks.push({ sha256: toHex(bytes.subarray(at, at + DIGEST_SIZE_BYTES)), sizeBytes });
  }
  return { sha256: toHex(bytes.subarray(HEAD.length, begin)), chunks };
}

// Chooses the members that keep a file. All members compute the same result, so they need not agree on it when one of them
// goes. Voters come first, because every member has links with them. After that a hash of file and member decides. So files
// are spread evenly, and few move when members come and go (rendezvous hashing, Thaler and Ravishankar 1996).

/** The members in the order in which they have to keep the file. `nodes`: all that can. */
export function inLineFor(
  file: string,
  nodes: readonly { readonly id: NodeId; readonly votes: boolean }[],
): readonly NodeId[] {
  return nodes
    .map(({ id, votes }) => ({ id, votes, rank: rankOf(file, id) }))
    .sort((a, b) => Number(b.votes) - Number(a.votes) || b.rank - a.rank || (a.id < b.id ? -1 : 1))
    .map(({ id }) => id);
}

/** A hash of 32 bits: FNV-1a over the node's id, starting with the file's name, and MurmurHash3's final steps. */
function rankOf(file: string, node: string): number {
  let hash = Number.parseInt(file.slice(0, 8), 16);
  for (let at = 0; at < node.length; at++) {
    hash = Math.imul(hash ^ node.charCodeAt(at), 0x0100_0193);
  }
  hash = Math.imul(hash ^ (hash >>> 16), 0x85eb_ca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2_ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
