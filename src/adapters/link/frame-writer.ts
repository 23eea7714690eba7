/**
 * Writes frames from a queue to a socket. Small ones are copied into one write, large bodies are written without
 * copying. When the socket is full, the rest (at most one buffer and one body) waits here until it drains.
 */

import { BoundedQueue } from "../../base/index.ts";
import {
  FRAME_HEAD_SIZE_BYTES,
  type Frame,
  frameSizeBytes,
  writeFrameHead,
} from "../../domain/wire/index.ts";

/**
 * When a link is busy, lower numbers are sent first: 0 for messages, 1 for short requests and replies, 2 for long
 * ones.
 */
export type Priority = 0 | 1 | 2;

export interface ByteSink {
  /** Returns how many bytes were accepted: fewer than given when the socket is full, negative when it is closed. */
  write(bytes: Uint8Array): number;
}

/** Counters for the traffic of one connection so far. */
export type TrafficCounts = ReturnType<typeof noTraffic>;

export function noTraffic() {
  return { sentBytes: 0, sentFrames: 0, receivedBytes: 0, receivedFrames: 0 };
}

const STAGING_SIZE_BYTES = 65_536;
/** A larger body costs less as a write of its own than copied. */
const COPIED_BODY_SIZE_BYTES_MAX = 16_384;
/** Shared by all links, so bytes that a socket does not accept at once are copied out of it. */
const staging = new Uint8Array(STAGING_SIZE_BYTES);

export class FrameWriter {
  readonly #queue: SendQueue;
  readonly #sink: ByteSink;
  /** Bytes from the queue that the socket has not accepted yet, in order. */
  #waiting: Uint8Array[] = [];
  /** A frame that did not fit into the rest of the buffer. */
  #held: Frame | undefined;
  readonly #counts: TrafficCounts;

  constructor(queue: SendQueue, sink: ByteSink, counts: TrafficCounts) {
    this.#queue = queue;
    this.#sink = sink;
    this.#counts = counts;
  }

  /** Whether the socket took less than it was given: call `flush` again when it drains. */
  get blocked(): boolean {
    return this.#waiting.length > 0;
  }

  /** Writes until the queue is empty or the socket takes no more. */
  flush(): void {
    while (this.#writeWaiting()) {
      const body = this.#fillStaging();
      if (this.#waiting.length === 0 && body === undefined) return;
      if (body !== undefined) this.#waiting.push(body);
    }
  }

  /** True when nothing is left waiting. */
  #writeWaiting(): boolean {
    for (let first = this.#waiting[0]; first !== undefined; first = this.#waiting[0]) {
      const taken = this.#sink.write(first);
      if (taken > 0) this.#counts.sentBytes += taken;
      if (taken < first.length) {
        // The staging buffer belongs to all links: keep a copy of its rest.
        const rest = first.subarray(Math.max(0, taken));
        this.#waiting[0] = rest.buffer === staging.buffer ? rest.slice() : rest;
        return false;
      }
      this.#waiting.shift();
    }
    return true;
  }

  /** Puts a batch of frames into `#waiting`; returns a large body that must follow it. */
  #fillStaging(): Uint8Array | undefined {
    let used = 0;
    let large: Uint8Array | undefined;
    for (let frame = this.#next(); frame !== undefined; frame = this.#next()) {
      const copied = frame.body.length <= COPIED_BODY_SIZE_BYTES_MAX;
      const needed = FRAME_HEAD_SIZE_BYTES + frame.name.length + (copied ? frame.body.length : 0);
      if (used + needed > STAGING_SIZE_BYTES) {
        this.#held = frame;
        break;
      }
      used = writeFrameHead(frame, staging, used);
      this.#counts.sentFrames++;
      if (!copied) {
        large = frame.body;
        break;
      }
      staging.set(frame.body, used);
      used += frame.body.length;
    }
    if (used > 0) this.#waiting.push(staging.subarray(0, used));
    return large;
  }

  #next(): Frame | undefined {
    const held = this.#held;
    if (held === undefined) return this.#queue.shift();
    this.#held = undefined;
    return held;
  }
}

// Frames that wait to be sent on a link: three priorities, each with limits for number and bytes.

export class SendQueue {
  readonly #queues: readonly [BoundedQueue<Frame>, BoundedQueue<Frame>, BoundedQueue<Frame>];
  /** The link's own frames, such as pings. They are few and never refused. */
  #urgent: Frame[] = [];

  constructor(limits: { countMax: number; sizeBytesMax: number }) {
    this.#queues = [new BoundedQueue(limits), new BoundedQueue(limits), new BoundedQueue(limits)];
  }

  get urgentCount(): number {
    return this.#urgent.length;
  }

  /** False, and the frame is not kept, when its priority's queue is full. */
  push(frame: Frame, priority: Priority): boolean {
    return this.#queues[priority].push(frame, frameSizeBytes(frame));
  }

  /** Queues a handshake, ping or error ahead of all others. The caller limits their number. */
  pushUrgent(frame: Frame): void {
    this.#urgent.push(frame);
  }

  shift(): Frame | undefined {
    if (this.#urgent.length > 0) return this.#urgent.shift();
    const [first, second, third] = this.#queues;
    return first.shift() ?? second.shift() ?? third.shift();
  }

  clear(): void {
    for (const queue of this.#queues) queue.clear();
    this.#urgent = [];
  }
}
