/** A test world whose nodes also have slots in memory, with an origin that counts the bytes that it serves. */

import { zstdCompressSync } from "node:zlib";
import {
  MemoryHost,
  MemoryMetrics,
  MemorySlotDisk,
  MemorySlots,
} from "../../../../test/memory/index.ts";
import { MyceliumError, type NodeId } from "../../../base/index.ts";
import { chunksOf } from "../../../domain/chunks/index.ts";
import {
  type ChunkIndex,
  encodeChunkIndex,
  type Release,
  type ReleaseTarget,
  releaseDigest,
  type SlotCore,
} from "../../../domain/update/index.ts";
import type { Logger } from "../../../ports/index.ts";
import { type ChunkNode, ChunkWorld } from "../../chunks/testing/chunk-world.ts";
import type { Health } from "../health-watch.ts";
import { SlotsNodePart } from "../slots-node-part.ts";

export const quiet: Logger = { debug() {}, info() {}, warn() {}, error() {}, with: () => quiet };

function sha256Of(bytes: Uint8Array): string {
  return new Bun.CryptoHasher("sha256").update(bytes).digest("hex");
}

/** A release of one architecture, as a release directory would serve it. */
export class MadeRelease {
  readonly target: ReleaseTarget;
  readonly release: Release;
  readonly index: ChunkIndex;
  readonly pack: Uint8Array;
  readonly bytes: Uint8Array;

  constructor(version: string, bytes: Uint8Array, stateFormat = 1) {
    this.bytes = bytes;
    const frames = new Map<string, { readonly offset: number; readonly frame: Uint8Array }>();
    let packSize = 0;
    const chunks = [...chunksOf(bytes)].map(({ offset, sizeBytes }) => {
      const piece = bytes.subarray(offset, offset + sizeBytes);
      const sha256 = sha256Of(piece);
      const known = frames.get(sha256) ?? { offset: packSize, frame: zstdCompressSync(piece) };
      if (!frames.has(sha256)) packSize += known.frame.length;
      frames.set(sha256, known);
      return { sha256, sizeBytes, packOffset: known.offset, packSizeBytes: known.frame.length };
    });
    this.pack = new Uint8Array(Buffer.concat([...frames.values()].map(({ frame }) => frame)));
    const coreSha256 = sha256Of(bytes);
    this.index = { version, coreSha256, coreSizeBytes: bytes.length, chunks };
    this.target = {
      version,
      arch: "x64",
      coreSha256,
      coreSizeBytes: bytes.length,
      shippedSha256: "0".repeat(64),
      shippedSizeBytes: this.pack.length,
      stateFormat,
      protocol: 1,
      minProtocol: 1,
      sqlite: "3.53.4",
      builtAtMs: 1,
    };
    const targets = [this.target];
    this.release = {
      version,
      channel: "stable",
      notes: "",
      targets,
      digest: releaseDigest(targets),
    };
  }

  get core(): SlotCore {
    const { coreSha256: sha256, version, stateFormat } = this.target;
    return { sha256, version, stateFormat };
  }
}

/** Counts what is fetched from it. */
export class FakeOrigin {
  readonly #world: UpdateWorld;
  packBytes = 0;
  isReachable = true;
  /** Changes the bytes that the origin serves, so that a test can make it lie. */
  falsify: (bytes: Uint8Array) => Uint8Array = (bytes) => bytes;
  bytesPerMs = 1_000;

  constructor(world: UpdateWorld) {
    this.#world = world;
  }

  async read(target: string): Promise<Uint8Array> {
    return encodeChunkIndex(this.#made(target).index);
  }

  async readRange(target: string, offset: number, sizeBytes: number): Promise<Uint8Array> {
    const { pack } = this.#made(target);
    await this.#world.pause(20 + sizeBytes / this.bytesPerMs);
    if (!this.isReachable) throw new MyceliumError("UNREACHABLE", "Cannot reach the origin");
    this.packBytes += sizeBytes;
    return this.falsify(pack.slice(offset, offset + sizeBytes));
  }

  #made(target: string): MadeRelease {
    const made = this.#world.releases.find(({ target: { version } }) =>
      target.startsWith(`${version}/`),
    );
    if (made === undefined) throw new MyceliumError("UPDATE_REFUSED", `no target ${target}`);
    return made;
  }
}

export interface WorldNode {
  readonly id: NodeId;
  readonly disk: MemorySlotDisk;
  readonly part: SlotsNodePart;
  /** How others know it. */
  readonly peer: ChunkNode;
  restarts: number;
}

export class UpdateWorld extends ChunkWorld {
  readonly releases: MadeRelease[] = [];
  readonly updating: WorldNode[] = [];
  readonly origin = new FakeOrigin(this);
  /** The clock, logger and metrics for the watch over a core on trial. */
  readonly host: MemoryHost;
  leader: NodeId | null = null;
  health: Health = { memoryBytes: 1, faults: [], critical: [] };

  constructor() {
    super(0);
    this.host = new MemoryHost("all", this.scheduler);
  }

  add(base: MadeRelease, withOrigin = true): WorldNode {
    const peer = this.addNode();
    void peer.start();
    const { chunks, id } = peer;
    const disk = new MemorySlotDisk(base.core, base.bytes);
    const slots = new MemorySlots(disk);
    chunks.offer({
      has: (file) => slots.hasCore(file),
      read: (file, offset, sizeBytes) => slots.readCore(file, offset, sizeBytes),
    });
    const part = new SlotsNodePart({
      ...{ chunks, slots, arch: "x64", version: base.core.version },
      source: withOrigin ? this.origin : { ...lost, read: (target) => this.origin.read(target) },
      ...{ clock: this.host, logger: quiet, metrics: new MemoryMetrics() },
      originFirst: () => this.leader === id,
      health: async () => this.health,
      saveBefore: () => {},
      checkLauncher: () => {},
      restart: () => {
        node.restarts++;
      },
    });
    const node: WorldNode = { id, disk, part, peer, restarts: 0 };
    this.updating.push(node);
    return node;
  }

  pause(delayMs: number): Promise<void> {
    return this.host.delay(delayMs);
  }
}

async function away(): Promise<never> {
  throw new MyceliumError("UNREACHABLE", "this node has no way to the origin");
}

const lost = { readRange: away };
