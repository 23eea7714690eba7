/**
 * Limits the memory ("room") in which Bun collects the messages of WebSockets. Bun keeps the buffer of a socket's largest message until
 * the socket is closed, so only closing frees room. When the room is full, sockets of the address that uses most of it are closed.
 */

import { ReadLimit } from "../../adapters/host/index.ts";
import { present } from "../../base/index.ts";

/** Every socket may buffer this much without being charged: one whole TLS record, which can hold a hello. */
const FREE_BYTES = 17_408;
/** A socket's room grows by this share, so it has hardly more than it needs. */
const GROWTH = 0.25;
/** This share of a full room is freed at once, because freeing costs a garbage collection. */
const FREED_SHARE = 0.25;
/** The share of this thread's time that making room may take. */
const TIME_SHARE = 0.2;

interface Socket {
  readonly file: number;
  readonly address: string;
  /** Whether the socket may take room now. If it may not and needs some, it is closed. */
  isAdmitted(): boolean;
  /** Closes it at once, and calls `leave`. */
  end(): void;
}

interface Holder {
  readonly socket: Socket;
  bytes: number;
  /** When it opened, or its last message was complete. */
  heardAtMs: number;
}

export interface MessagePlace {
  /** Call it for each complete message. */
  taken(): void;
  leave(): void;
}

export class MessageRoom {
  readonly #sizeBytes: number;
  readonly #messageBytesMax: number;
  readonly #holders = new Set<Holder>();
  #takenBytes = 0;
  /** Closed sockets that still have room: Bun keeps them for some seconds if their clients do not hang up. */
  readonly #closed: { readonly limit: ReadLimit; readonly bytes: number }[] = [];
  #isMakingRoom = false;
  #pausedUntilMs = 0;

  constructor(sizeBytes: number, messageBytesMax: number) {
    this.#sizeBytes = sizeBytes;
    this.#messageBytesMax = messageBytesMax;
  }

  enter(socket: Socket): MessagePlace {
    const holder = { socket, bytes: 0, heardAtMs: 0 };
    const limit = new ReadLimit(socket.file, () => limit.allow(this.#more(holder)));
    const taken = () => {
      holder.heardAtMs = performance.now();
      limit.allow(FREE_BYTES + holder.bytes);
    };
    const leave = () => {
      limit.lift();
      if (this.#holders.delete(holder)) this.#closed.push({ limit, bytes: holder.bytes });
    };
    taken();
    return { taken, leave };
  }

  /** How many more bytes of this socket may be read; 0 if it has to wait. */
  #more(holder: Holder): number {
    if (!holder.socket.isAdmitted()) {
      setImmediate(() => holder.socket.end());
      return 0;
    }
    // Bun refuses longer messages, so these are pings or heads of frames.
    if (holder.bytes >= this.#messageBytesMax) return holder.bytes;
    const bytes = Math.max(FREE_BYTES, Math.floor(holder.bytes * GROWTH));
    if (this.#takenBytes + bytes > this.#sizeBytes) {
      if (!this.#isMakingRoom)
        setTimeout(() => this.#makeRoom(), Math.max(0, this.#pausedUntilMs - performance.now()));
      this.#isMakingRoom = true;
      return 0;
    }
    this.#holders.add(holder);
    this.#takenBytes += bytes;
    holder.bytes += bytes;
    return bytes;
  }

  #makeRoom(): void {
    const startedMs = performance.now();
    this.#endLargest();
    for (const { bytes, limit } of this.#closed.splice(0)) {
      limit.cut();
      this.#takenBytes -= bytes;
    }
    // Gives their memory back to the system. Else the next sockets would get it, 4 MB for the first byte of a message, and keep it.
    Bun.gc(true);
    this.#pausedUntilMs = startedMs + (performance.now() - startedMs) / TIME_SHARE;
    this.#isMakingRoom = false;
  }

  /** Closes sockets of the addresses that use the most room, beginning with those that have gone longest without a complete message. */
  #endLargest(): void {
    const bytesOf = (some: readonly { bytes: number }[]) =>
      some.reduce((sum, { bytes }) => sum + bytes, 0);
    const groups = [...Map.groupBy(this.#holders, ({ socket }) => socket.address).values()].map(
      (some) => ({ bytes: bytesOf(some), some: some.sort((a, b) => b.heardAtMs - a.heardAtMs) }),
    );
    let lackingBytes = bytesOf(groups) - (1 - FREED_SHARE) * this.#sizeBytes;
    while (lackingBytes > 0) {
      const largest = groups.reduce((a, b) => (b.bytes > a.bytes ? b : a));
      const { bytes, socket } = present(largest.some.pop(), "a socket that has room");
      largest.bytes -= bytes;
      lackingBytes -= bytes;
      socket.end();
    }
  }
}
