/**
 * The log's metadata: terms, votes and snapshots. It is written whole, with a sequence number, to the vote file and into the stream, so
 * that damage to either loses nothing.
 */

import {
  asGroupId,
  asLogIndex,
  asReplicaId,
  asTerm,
  type GroupId,
  MyceliumError,
} from "../../base/index.ts";
import {
  bytes,
  codec,
  integer,
  list,
  mapped,
  nullable,
  object,
  type TypeOf,
  text,
} from "../../domain/wire/index.ts";
import type { Disk, DiskFile } from "./disk.ts";

/** Limit for groups. The votes and snapshots of this many fit into the vote file, even if each group has seven voters. */
export const GROUP_COUNT_MAX = 256;
const CONFIGURATION_BYTES_MAX = 1 << 20;
const ID_LENGTH_MAX = 256;

const index = mapped(integer(), asLogIndex);
const term = mapped(integer(), asTerm);
const id = text(ID_LENGTH_MAX);

/** A place in the stream. */
const positionShape = object({ segment: integer(), offset: integer() });
export type StreamPosition = TypeOf<typeof positionShape>;

const groupShape = object({
  group: mapped(id, asGroupId),
  /** Names the group in records. Never used for another group. */
  number: integer(1, 0xffff_ffff),
  hardState: object({ term, votedFor: nullable(mapped(id, asReplicaId)) }),
  snapshot: object({ index, term, configuration: bytes(CONFIGURATION_BYTES_MAX) }),
  /** Entries of the group before this place are void: the log was reset there. */
  since: positionShape,
  damagedUpTo: nullable(index),
});
export type GroupMetadata = TypeOf<typeof groupShape>;

const metadataShape = object({
  /** Rises with every change. Of several copies the one with the highest number is valid. */
  sequence: integer(1),
  nextNumber: integer(1),
  groups: list(groupShape, GROUP_COUNT_MAX),
});
export type LogMetadata = TypeOf<typeof metadataShape>;

export const metadataCodec = codec(metadataShape, "log metadata");

export function tooManyGroups(id: GroupId): MyceliumError {
  return new MyceliumError(
    "OVERLOADED",
    `Cannot create ${id} on this node: it holds ${GROUP_COUNT_MAX} shards, which is the most; place it on another node, or drop one`,
  );
}

// The metadata in a small file with two slots that are written in turns, so that one of them is always valid. Slot: u32
// CRC-32 of the rest, u32 length, metadata. The file has its full size from the start, so that a vote can be written
// when the disk is full.

const NAME = "votes";
const SLOT_BYTES = 256 * 1_024;
const HEAD_BYTES = 8;

export class VoteFile {
  readonly #file: DiskFile;
  /** The slot that holds the newest metadata: never the next one to be written. */
  #newestSlot: number;
  /** The content of the file when it was opened; null if the file is new. */
  readonly found: LogMetadata | null;

  private constructor(file: DiskFile, found: LogMetadata | null, newestSlot: number) {
    this.#file = file;
    this.found = found;
    this.#newestSlot = newestSlot;
  }

  /** Throws STATE_CORRUPT when there is a file and both slots are damaged, or segments but no file. */
  static open(disk: Disk, hasSegments: boolean): VoteFile {
    if (!disk.list().includes(NAME)) {
      if (hasSegments) throw votesLost("the file of votes is gone, the log is there");
      return new VoteFile(create(disk), null, 0);
    }
    const file = disk.open(NAME);
    const slots = [0, SLOT_BYTES].map((offset) => readSlot(file.read(offset, SLOT_BYTES)));
    const found = slots.reduce(newer, null);
    // All zeros: no vote was ever written to it.
    const isNew = found === null && file.read(0, 2 * SLOT_BYTES).every((byte) => byte === 0);
    if (found === null && !isNew) {
      file.close();
      throw votesLost("both copies of the votes are damaged");
    }
    if (isNew) fillWithZeros(file, disk);
    return new VoteFile(file, found, found !== null && found === slots[1] ? 1 : 0);
  }

  write(metadata: LogMetadata): void {
    const slot = 1 - this.#newestSlot;
    this.#file.write(encodeSlot(metadata), slot * SLOT_BYTES);
    this.#file.sync();
    this.#newestSlot = slot;
  }

  async writeThreaded(metadata: LogMetadata): Promise<void> {
    const slot = 1 - this.#newestSlot;
    await this.#file.writeThreaded(encodeSlot(metadata), slot * SLOT_BYTES);
    await this.#file.syncThreaded();
    this.#newestSlot = slot;
  }

  close(): void {
    this.#file.close();
  }
}

export function newer(a: LogMetadata | null, b: LogMetadata | null): LogMetadata | null {
  if (a === null || b === null) return a ?? b;
  return b.sequence > a.sequence ? b : a;
}

export function votesLost(found: string): MyceliumError {
  return new MyceliumError(
    "STATE_CORRUPT",
    `Cannot open the log: ${found}, so this node could vote twice in one term; ` +
      "wipe its state and let it join again",
  );
}

function create(disk: Disk): DiskFile {
  const file = disk.create(NAME);
  fillWithZeros(file, disk);
  return file;
}

function fillWithZeros(file: DiskFile, disk: Disk): void {
  file.write(new Uint8Array(2 * SLOT_BYTES), 0);
  file.sync();
  disk.syncDirectory();
}

function encodeSlot(metadata: LogMetadata): Uint8Array {
  const body = metadataCodec.encode(metadata);
  if (HEAD_BYTES + body.length > SLOT_BYTES) {
    throw new MyceliumError("TOO_LARGE", "Cannot write votes: too many groups on this node");
  }
  const slot = new Uint8Array(HEAD_BYTES + body.length);
  const view = new DataView(slot.buffer);
  view.setUint32(4, body.length, true);
  slot.set(body, HEAD_BYTES);
  view.setUint32(0, Bun.hash.crc32(slot.subarray(4)), true);
  return slot;
}

function readSlot(slot: Uint8Array): LogMetadata | null {
  if (slot.length < HEAD_BYTES) return null;
  const view = new DataView(slot.buffer, slot.byteOffset);
  const length = view.getUint32(4, true);
  if (length === 0 || length > slot.length - HEAD_BYTES) return null;
  const end = HEAD_BYTES + length;
  if (view.getUint32(0, true) !== Bun.hash.crc32(slot.subarray(4, end))) return null;
  return metadataCodec.decode(slot.subarray(HEAD_BYTES, end));
}
