/**
 * Serves chunks of complete and of unfinished files to other members. To limit memory, it only reads a few chunks at the
 * same time. It refuses requests beyond that, and when FILES_RATE would delay them for seconds.
 */

import { EMPTY_BYTES, MyceliumError } from "../../base/index.ts";
import type { Clock, Metrics, PartialFile } from "../../ports/index.ts";
import {
  bitmapOf,
  HAVE_METHOD,
  type Holding,
  haveCodec,
  holdingsCodec,
  MANIFEST_METHOD,
  notHere,
  type Range,
  READ_METHOD,
  rangeCodec,
} from "./peer-files.ts";

/** Number of chunks that are read at the same time; each has at most 256 KiB. */
const READ_COUNT_MAX = 16;
/** Longest wait because of FILES_RATE. It must be shorter than others wait for an answer. */
const DELAY_MAX_MS = 5_000;

/** A source of complete files. */
export interface Shelf {
  has(file: string): boolean;
  /** Null when the file is shorter. */
  read(file: string, offset: number, sizeBytes: number): Promise<Uint8Array | null>;
  /** Null when it has none for this file. */
  readManifest?(file: string, offset: number): Promise<Uint8Array | null>;
}

interface SharedPart {
  readonly chunkCount: number;
  readonly part: Pick<PartialFile, "has" | "read">;
}

export class ChunkServer {
  readonly shelves: Shelf[] = [];
  readonly #metrics: Metrics;
  readonly #pace: Pace;
  readonly #parts = new Map<string, SharedPart>();
  #reading = 0;

  constructor(metrics: Metrics, pace: Pace) {
    this.#metrics = metrics;
    this.#pace = pace;
  }

  /** Serves the chunks that an unfinished file already has. Call the returned function to end that. */
  share(file: string, part: SharedPart): () => void {
    this.#parts.set(file, part);
    return () => this.#parts.delete(file);
  }

  readonly answers = {
    [HAVE_METHOD]: async (_from: unknown, payload: Uint8Array) => {
      const { files } = haveCodec.decode(payload);
      return holdingsCodec.encode({ holdings: files.map((file) => this.#holding(file)) });
    },
    [READ_METHOD]: (_from: unknown, payload: Uint8Array) =>
      this.#serve(payload, (range) => this.#read(range)),
    [MANIFEST_METHOD]: (_from: unknown, payload: Uint8Array) =>
      this.#serve(payload, (range) => this.#manifest(range)),
  };

  /** Throws MALFORMED, UNREACHABLE (not here), OVERLOADED. */
  async #serve(
    payload: Uint8Array,
    read: (range: Range) => Promise<Uint8Array | null>,
  ): Promise<Uint8Array> {
    const range = rangeCodec.decode(payload);
    if (this.#reading >= READ_COUNT_MAX || this.#pace.delayMs > DELAY_MAX_MS) {
      throw new MyceliumError("OVERLOADED", "Cannot serve a chunk: too many are asked for at once");
    }
    this.#reading++;
    try {
      const bytes = await read(range);
      if (bytes === null) throw notHere();
      await this.#pace.admit(bytes.length);
      this.#metrics.count("mycelium_chunks_served_bytes", bytes.length);
      return bytes;
    } finally {
      this.#reading--;
    }
  }

  #holding(file: string): Holding {
    if (this.#shelf(file) !== undefined) return { whole: true, bitmap: EMPTY_BYTES };
    const { chunkCount, part } = this.#parts.get(file) ?? { chunkCount: 0, part: null };
    return {
      whole: false,
      bitmap: bitmapOf(chunkCount, (position) => part?.has(position) === true),
    };
  }

  async #read({ file, offset, sizeBytes }: Range): Promise<Uint8Array | null> {
    const from = this.#shelf(file);
    if (from !== undefined) return from.read(file, offset, sizeBytes);
    return this.#parts.get(file)?.part.read(offset, sizeBytes) ?? null;
  }

  /** Serves a file's manifest, also if the file is unfinished. */
  async #manifest({ file, offset }: Range): Promise<Uint8Array | null> {
    for (const shelf of this.shelves) {
      const found = await shelf.readManifest?.(file, offset);
      if (found) return found;
    }
    return null;
  }

  #shelf(file: string): Shelf | undefined {
    return this.shelves.find((shelf) => shelf.has(file));
  }
}

// Limits transfers to a number of bytes a second. Each one waits for its turn.

export class Pace {
  readonly #clock: Clock;
  readonly #bytesPerMs: number;
  #freeAtMs = 0;

  /** `bytesPerSecond`: null for no limit. */
  constructor(clock: Clock, bytesPerSecond: number | null) {
    this.#clock = clock;
    this.#bytesPerMs = bytesPerSecond === null ? Number.POSITIVE_INFINITY : bytesPerSecond / 1_000;
  }

  /** How long the next transfer would wait. */
  get delayMs(): number {
    return Math.max(0, this.#freeAtMs - this.#clock.monotonicMs());
  }

  /** Resolves when this many bytes may be sent. */
  async admit(sizeBytes: number): Promise<void> {
    const { delayMs } = this;
    this.#freeAtMs = this.#clock.monotonicMs() + delayMs + sizeBytes / this.#bytesPerMs;
    if (delayMs > 0) {
      await new Promise<void>((resolve) => void this.#clock.after(delayMs, resolve));
    }
  }
}
