/**
 * Fetches the missing chunks of a file from several members at once. Releases also have an origin, the publisher's server.
 * It is only asked when no chunks arrive from members, so that few nodes of a network need it. A member that sends a wrong
 * chunk is not asked again. If the last chunks do not arrive in time, other members are asked for them, too.
 */

import {
  errorCodeOf,
  MyceliumError,
  messageOf,
  type NodeId,
  type Random,
} from "../../base/index.ts";
import type { Chunk } from "../../domain/chunks/index.ts";
import type { ChunkOrigin, Host, LinkedPeers, PlacedChunk, Timer } from "../../ports/index.ts";
import type { Pace } from "./chunk-server.ts";
import {
  HAVE_METHOD,
  type Holding,
  haveCodec,
  holdingsCodec,
  holds,
  READ_METHOD,
  rangeCodec,
} from "./peer-files.ts";

/** Concurrent requests, to each peer and to all. */
const IN_FLIGHT_PER_PEER = 3;
const IN_FLIGHT_MAX = 24;
const ORIGIN_IN_FLIGHT = 2;
const REQUEST_TIMEOUT_MS = 15_000;
/** After this the last chunks are requested from others as well. */
const LATE_MS = 3_000;
const TICK_MS = 250;
/** How often a peer is asked which chunks it has by now. */
const ASK_INTERVAL_MS = 1_000;
/** A node that goes to the origin at once first waits for its peers' answers. */
const PEERS_FIRST_MS = 1_000;
/** Without progress from peers, everyone goes to the origin. */
const ORIGIN_AFTER_MS = 10_000;
/** Without any progress for this long, the download fails. */
const GIVE_UP_AFTER_MS = 60_000;
const PAUSE_FIRST_MS = 500;
const PAUSE_MAX_MS = 16_000;

interface DownloadParts extends Pick<Host, "clock" | "logger"> {
  /** The name by which other members know it. */
  readonly file: string;
  /** The file's name in messages, such as "version 0.2.0". */
  readonly what: string;
  readonly missing: MissingChunks;
  readonly peers: LinkedPeers;
  readonly origin: ChunkOrigin | null;
  readonly pace: Pace;
  /** False if these bytes are not the chunk. Throws the disk's errors. */
  store(chunk: PlacedChunk, bytes: Uint8Array, from: "peer" | "origin"): Promise<boolean>;
}

/** A peer or the origin, and how it has behaved in this download. */
class Source {
  /** Null for the origin. */
  readonly node: NodeId | null;
  holding: Holding = { whole: false, bitmap: new Uint8Array(0) };
  nextAskMs = 0;
  /** Requests under way. */
  inFlight = 0;
  /** Number of requests for chunks that others were asked for, too, because this source is late. */
  late = 0;
  lastError: string | null = null;
  /** It sent a wrong chunk, and is not asked again. */
  isBad = false;
  failures = 0;
  #pausedUntilMs = 0;

  constructor(node: NodeId | null) {
    this.node = node;
  }

  isUsable(nowMs: number): boolean {
    return !this.isBad && this.late === 0 && nowMs >= this.#pausedUntilMs;
  }

  /** It refused or did not answer, and is asked again later: after ever longer pauses, but soon if it was only busy. */
  failed(error: MyceliumError, nowMs: number): void {
    this.lastError = messageOf(error);
    if (errorCodeOf(error) !== "OVERLOADED") this.failures++;
    this.#pausedUntilMs = nowMs + Math.min(PAUSE_MAX_MS, PAUSE_FIRST_MS * 2 ** this.failures);
  }
}

/** A request for chunks. */
interface Asked {
  readonly source: Source;
  readonly left: ReadonlySet<PlacedChunk>;
  readonly sinceMs: number;
}

export class Download {
  readonly #parts: DownloadParts;
  readonly #peers = new Map<NodeId, Source>();
  readonly #origin = new Source(null);
  /** Requests under way, without late ones. */
  readonly #asked = new Set<Asked>();
  readonly #ended = Promise.withResolvers<void>();
  readonly #startMs: number;
  #timer: Timer | null = null;
  #progressMs: number;
  #peerProgressMs: number;
  #isOver = false;

  constructor(parts: DownloadParts) {
    this.#parts = parts;
    this.#startMs = parts.clock.monotonicMs();
    this.#progressMs = this.#startMs;
    this.#peerProgressMs = this.#progressMs;
  }

  /** Resolves when nothing is missing. Rejects with UNREACHABLE and each source's last error, or with the disk's error. */
  async run(): Promise<void> {
    this.#tick();
    try {
      await this.#ended.promise;
    } finally {
      this.#isOver = true;
      this.#timer?.cancel();
    }
  }

  /** Chunks that have arrived stay on the disk. */
  cancel(): void {
    this.#ended.reject(
      new MyceliumError("CLOSED", `Cannot fetch ${this.#parts.what}: the node stops`),
    );
  }

  #tick(): void {
    const { clock } = this.#parts;
    if (this.#isOver) return;
    const nowMs = clock.monotonicMs();
    this.#lookForPeers(nowMs);
    if (this.#parts.missing.areAllAsked) this.#passOnLate(nowMs);
    this.#pump();
    const quietMs = nowMs - this.#progressMs;
    if (quietMs >= GIVE_UP_AFTER_MS) this.#ended.reject(this.#nobody(quietMs));
    this.#timer = clock.after(TICK_MS, () => this.#tick());
  }

  #passOnLate(nowMs: number): void {
    for (const asked of this.#asked) {
      if (nowMs - asked.sinceMs < LATE_MS) continue;
      this.#asked.delete(asked);
      asked.source.late++;
      for (const chunk of asked.left) this.#parts.missing.giveBack(chunk);
    }
  }

  /** Asks every linked peer again and again which chunks it has: peers that are fetching the file have more each time. */
  #lookForPeers(nowMs: number): void {
    const linked = new Set(this.#parts.peers.linked());
    for (const [node, peer] of this.#peers) {
      // Bad ones are remembered, so that they are not asked again.
      if (!linked.has(node) && peer.inFlight === 0 && !peer.isBad) this.#peers.delete(node);
    }
    for (const node of linked) {
      if (!this.#peers.has(node)) this.#peers.set(node, new Source(node));
    }
    for (const [node, peer] of this.#peers) {
      const isDue = nowMs >= peer.nextAskMs && !peer.holding.whole;
      if (!isDue || !linked.has(node) || !peer.isUsable(nowMs)) continue;
      peer.nextAskMs = nowMs + REQUEST_TIMEOUT_MS;
      void this.#ask(node, peer);
    }
  }

  async #ask(node: NodeId, peer: Source): Promise<void> {
    const { clock, file, peers } = this.#parts;
    try {
      const payload = haveCodec.encode({ files: [file] });
      const answer = await peers.request(node, HAVE_METHOD, payload, REQUEST_TIMEOUT_MS);
      peer.holding = holdingsCodec.decode(answer).holdings[0] ?? peer.holding;
      this.#pump();
    } catch (error) {
      this.#failed(peer, error);
    }
    peer.nextAskMs = clock.monotonicMs() + ASK_INTERVAL_MS;
  }

  #pump(): void {
    const { clock, missing, origin } = this.#parts;
    if (this.#isOver) return;
    if (missing.count === 0) {
      this.#ended.resolve();
      return;
    }
    const nowMs = clock.monotonicMs();
    for (const [node, peer] of this.#peers) {
      while (this.#mayAsk(peer, nowMs)) {
        const chunk = missing.takeAny((position) => holds(peer.holding, position));
        if (chunk === null) break;
        void this.#fetch(peer, [chunk], async () => [await this.#read(node, chunk)]);
      }
    }
    while (origin !== null && this.#mayAskOrigin(origin, nowMs)) {
      const run = missing.takeRun((before, next) => origin.joins(before, next));
      if (run.length === 0) return;
      void this.#fetch(this.#origin, run, () => origin.read(run));
    }
  }

  #mayAsk(peer: Source, nowMs: number): boolean {
    const inFlight = [...this.#peers.values()].reduce((sum, one) => sum + one.inFlight, 0);
    return peer.inFlight < IN_FLIGHT_PER_PEER && inFlight < IN_FLIGHT_MAX && peer.isUsable(nowMs);
  }

  #mayAskOrigin(origin: ChunkOrigin, nowMs: number): boolean {
    if (this.#origin.inFlight >= ORIGIN_IN_FLIGHT || !this.#origin.isUsable(nowMs)) return false;
    if (this.#peers.size > 0 && nowMs - this.#startMs < PEERS_FIRST_MS) return false;
    return origin.goesFirst() || nowMs - this.#peerProgressMs >= ORIGIN_AFTER_MS;
  }

  #read(node: NodeId, { offset, sizeBytes }: PlacedChunk): Promise<Uint8Array> {
    const { file, peers } = this.#parts;
    const payload = rangeCodec.encode({ file, offset, sizeBytes });
    return peers.request(node, READ_METHOD, payload, REQUEST_TIMEOUT_MS);
  }

  /** Requests chunks from a source, stores the good ones, and gives the others back to `missing`. */
  async #fetch(
    source: Source,
    chunks: readonly PlacedChunk[],
    read: () => Promise<readonly (Uint8Array | null)[]>,
  ): Promise<void> {
    const { clock, missing, pace } = this.#parts;
    const left = new Set(chunks);
    let asked: Asked | null = null;
    source.inFlight++;
    try {
      await pace.admit(chunks.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0));
      asked = { source, left, sinceMs: clock.monotonicMs() };
      this.#asked.add(asked);
      const found = await read();
      for (const [i, chunk] of chunks.entries()) {
        const isNeeded = missing.isMissing(chunk);
        if (isNeeded && !(await this.#keep(chunk, found[i] ?? null, source))) continue;
        left.delete(chunk);
        missing.done(chunk);
      }
      source.failures = 0;
      if (left.size > 0 && !this.#isOver) this.#servedBad(source);
    } catch (error) {
      this.#failed(source, error);
    } finally {
      source.inFlight--;
      if (asked !== null && !this.#asked.delete(asked)) source.late--;
      else for (const chunk of left) missing.giveBack(chunk);
    }
    if (left.size === 0) this.#pump();
  }

  /** False for a wrong chunk. Writes nothing once the download is over. */
  async #keep(chunk: PlacedChunk, bytes: Uint8Array | null, source: Source): Promise<boolean> {
    if (bytes === null || this.#isOver) return false;
    const from = source.node === null ? "origin" : "peer";
    try {
      if (!(await this.#parts.store(chunk, bytes, from))) return false;
    } catch (error) {
      this.#ended.reject(error);
      this.#isOver = true;
      return false;
    }
    this.#progressMs = this.#parts.clock.monotonicMs();
    if (from === "peer") this.#peerProgressMs = this.#progressMs;
    return true;
  }

  #servedBad(source: Source): void {
    const { file, logger } = this.#parts;
    source.isBad = true;
    source.lastError = "it served a bad chunk";
    const name = source.node ?? "origin";
    logger.warn("a bad chunk, its source is not asked again", { file, source: name });
  }

  /** A source may refuse; any other error is a bug. */
  #failed(source: Source, error: unknown): void {
    if (error instanceof MyceliumError) source.failed(error, this.#parts.clock.monotonicMs());
    else this.#ended.reject(error);
  }

  #nobody(quietMs: number): MyceliumError {
    const { missing, origin, what } = this.#parts;
    const told = [...this.#peers.values(), ...(origin === null ? [] : [this.#origin])].map(
      ({ lastError, node }) =>
        node === null
          ? `the origin: ${lastError ?? "not asked"}`
          : `${node}: ${lastError ?? "it has none of the missing chunks"}`,
    );
    return new MyceliumError(
      "UNREACHABLE",
      `Cannot fetch ${what}: ${missing.count} chunks are missing and nothing came for ` +
        `${Math.round(quietMs / 1_000)} s (${told.toReversed().join("; ").slice(0, 600) || "no member is linked"}); ` +
        "it will be tried again",
    );
  }
}

// The chunks of a file that are still missing, and which of them to request next.

export class MissingChunks {
  /** Chunks that are not being requested, by position. One that occurs twice is only fetched for its first position. */
  readonly #free: PlacedChunk[] = [];
  readonly #random: Random;
  readonly #asked = new Set<PlacedChunk>();

  constructor(chunks: readonly Chunk[], has: (position: number) => boolean, random: Random) {
    this.#random = random;
    const seen = new Set<string>();
    let offset = 0;
    for (const [position, { sha256, sizeBytes }] of chunks.entries()) {
      if (!has(position) && !seen.has(sha256)) {
        this.#free.push({ sha256, sizeBytes, position, offset });
        seen.add(sha256);
      }
      offset += sizeBytes;
    }
  }

  /** Zero when the file is complete. */
  get count(): number {
    return this.#free.length + this.#asked.size;
  }

  /** Whether all that are missing are being requested. */
  get areAllAsked(): boolean {
    return this.#free.length === 0;
  }

  /** False once the chunk has arrived from any source. */
  isMissing(chunk: PlacedChunk): boolean {
    return this.#asked.has(chunk) || this.#free.includes(chunk);
  }

  /** A chunk that was taken has arrived, perhaps after it was given back. */
  done(chunk: PlacedChunk): void {
    if (this.#asked.delete(chunk)) return;
    const at = this.#free.indexOf(chunk);
    if (at !== -1) this.#free.splice(at, 1);
  }

  /** The chunk did not arrive yet: it can be requested from another source. */
  giveBack(chunk: PlacedChunk): void {
    if (!this.#asked.delete(chunk)) return;
    const after = this.#free.findIndex(({ position }) => position > chunk.position);
    this.#free.splice(after === -1 ? this.#free.length : after, 0, chunk);
  }

  /**
   * Takes a random chunk that a source has, so that nodes that fetch at the same time get different ones and can serve each
   * other. PERF: looks at all missing chunks when the source has none of them.
   */
  takeAny(has: (position: number) => boolean): PlacedChunk | null {
    const count = this.#free.length;
    const start = this.#random.below(Math.max(1, count));
    for (let i = 0; i < count; i++) {
      const at = (start + i) % count;
      if (has((this.#free[at] as PlacedChunk).position)) return this.#take(at, 1)[0] ?? null;
    }
    return null;
  }

  /** Takes adjacent chunks from a random position on, as long as `joins` agrees to read them together. */
  takeRun(
    joins: (run: readonly PlacedChunk[], next: PlacedChunk) => boolean,
  ): readonly PlacedChunk[] {
    const start = this.#random.below(Math.max(1, this.#free.length));
    const run: PlacedChunk[] = [];
    for (let at = start; at < this.#free.length; at++) {
      const next = this.#free[at] as PlacedChunk;
      if (run.length > 0 && !joins(run, next)) break;
      run.push(next);
    }
    return this.#take(start, run.length);
  }

  #take(at: number, count: number): readonly PlacedChunk[] {
    const taken = this.#free.splice(at, count);
    for (const chunk of taken) this.#asked.add(chunk);
    return taken;
  }
}
