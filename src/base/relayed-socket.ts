/**
 * The messages of a WebSocket as a stream of bytes, one for each direction: u32 size, u8 kind, content. The one who closes it
 * sends a last message with code and reason.
 */

import { concatBytes, fromUtf8, utf8 } from "./bytes.ts";
import { MyceliumError } from "./errors.ts";

const KIND = { text: 0, bytes: 1, close: 2 } as const;
const SIZE_FIELD_BYTES = 4;
const HEAD_SIZE_BYTES = 5;
const MESSAGE_SIZE_BYTES_MAX = 16 * 1_048_576;
/**
 * Limit for unread data in all sockets of this process. A socket is closed when it holds more than it leaves free, so one alone gets half.
 * A small amount is always allowed.
 */
const ALL_UNREAD_SIZE_BYTES_MAX = 32 * 1_048_576;
const LITTLE_SIZE_BYTES = 262_144;
/** Each message is charged this many extra bytes, because many small ones keep their reader busy for long. */
const MESSAGE_COST_BYTES = 1_024;
let allUnreadBytes = 0;

/** RFC 6455, section 7.4.1: nobody has sent a reason. */
export const CLOSED_SILENTLY = 1006;

export interface Closing {
  readonly code: number;
  readonly reason: string;
}

/** One direction of a WebSocket, as its sender sees it. */
export class SocketStream {
  readonly body: ReadableStream<Uint8Array>;
  #unread: Uint8Array[] = [];
  #unreadBytes = 0;
  #isClosed = false;
  #wake = () => {};

  /** `onCancel` is called when nobody reads any more. */
  constructor(onCancel: () => void) {
    this.body = new ReadableStream(
      {
        pull: async (controller) => {
          if (this.#unread.length === 0 && !this.#isClosed) {
            await new Promise<void>((resolve) => (this.#wake = resolve));
          }
          const next = this.#unread.shift();
          if (next === undefined) return controller.close();
          this.#count(-next.length - MESSAGE_COST_BYTES);
          controller.enqueue(next);
        },
        cancel: () => {
          this.#isClosed = true;
          this.#unread = [];
          this.#count(-this.#unreadBytes);
          onCancel();
        },
      },
      // So that all that is unread is counted.
      { highWaterMark: 0 },
    );
  }

  get unreadBytes(): number {
    return this.#unreadBytes;
  }

  /** False if the reader is too slow, or has gone. */
  send(message: string | Uint8Array): boolean {
    const roomBytes = Math.max(ALL_UNREAD_SIZE_BYTES_MAX - allUnreadBytes, LITTLE_SIZE_BYTES);
    if (this.#isClosed || this.#unreadBytes >= roomBytes) return false;
    const isText = typeof message === "string";
    this.#add(frame(isText ? KIND.text : KIND.bytes, isText ? utf8(message) : message));
    return true;
  }

  close({ code, reason }: Closing): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#add(frame(KIND.close, utf8(JSON.stringify({ code, reason }))));
  }

  #add(piece: Uint8Array): void {
    this.#unread.push(piece);
    this.#count(piece.length + MESSAGE_COST_BYTES);
    this.#wake();
  }

  #count(addedBytes: number): void {
    this.#unreadBytes += addedBytes;
    allUnreadBytes += addedBytes;
  }
}

function frame(kind: number, content: Uint8Array): Uint8Array {
  const head = new Uint8Array(HEAD_SIZE_BYTES);
  new DataView(head.buffer).setUint32(0, content.length);
  head[SIZE_FIELD_BYTES] = kind;
  return concatBytes(head, content);
}

/** Calls `take` with each message, and resolves with how the stream ended. Never rejects: whoever sends may be hostile. */
export async function readSocket(
  stream: ReadableStream<Uint8Array>,
  take: (message: string | Uint8Array) => void | Promise<void>,
): Promise<Closing> {
  let pieces: Uint8Array[] = [];
  let sizeBytes = 0;
  /** Size at which the next message is complete, as far as that is known. */
  let end = HEAD_SIZE_BYTES;
  try {
    for await (const piece of stream) {
      pieces.push(piece);
      sizeBytes += piece.length;
      // PERF: joined once for each message, because large ones come in many pieces.
      if (sizeBytes < end) continue;
      let left = pieces.length === 1 ? piece : concatBytes(...pieces);
      for (;;) {
        end = HEAD_SIZE_BYTES;
        if (left.length < end) break;
        const size = new DataView(left.buffer, left.byteOffset).getUint32(0);
        if (size > MESSAGE_SIZE_BYTES_MAX) {
          throw new MyceliumError("TOO_LARGE", "Cannot read the message: it is too large");
        }
        end += size;
        if (left.length < end) break;
        const content = left.subarray(HEAD_SIZE_BYTES, end);
        const kind = left[SIZE_FIELD_BYTES];
        if (kind === KIND.close) return closingOf(content);
        await take(kind === KIND.text ? fromUtf8(content) : new Uint8Array(content));
        left = left.subarray(end);
      }
      pieces = left.length === 0 ? [] : [left];
      sizeBytes = left.length;
    }
  } catch {
    // It ended without a reason, or is no such stream.
  }
  return { code: CLOSED_SILENTLY, reason: "" };
}

function closingOf(content: Uint8Array): Closing {
  const { code, reason } = Object(JSON.parse(fromUtf8(content))) as Record<string, unknown>;
  return { code: Number(code) || CLOSED_SILENTLY, reason: String(reason ?? "") };
}
