/**
 * Keeps connections to the HTTP port from using up all files that this process may open, which the log, databases and
 * links need. When there are too many, half of them are closed: from the addresses with the most, and of those the ones
 * that were silent for the longest time. So one sender cannot push out the others. The same is done when this process needs far
 * too much memory: Bun collects a part of each body before we see it, and leaves answers in memory until they
 * are read.
 *
 * Bun.serve has no limit and no event for connections, and loops when it cannot accept any. Our own listener in front
 * of it was measured: requests take 15 us longer, a third fewer are served, and each connection needs three files.
 * Checking regularly costs two system calls and does not slow down requests.
 */

import { dlopen, FFIType } from "bun:ffi";
import { readFileSync } from "node:fs";
import { untilTurnMs } from "../../base/index.ts";
import type { Host, Timer } from "../../ports/index.ts";

interface CrowdWatchParts extends Host {
  readonly port: number;
}

/** Each connection may hold 16 KB of a request's headers, so these hold at most 64 MB. */
const CONNECTION_COUNT_MAX = 4_096;
/** Time between checks while few are open, as of links. A flood opens some 15 connections per millisecond. */
const CALM_MS = 200;
/** Time between checks while many are open, and always on systems that allow few files. */
const CROWDED_MS = 20;
const FEW_FILES = 8_192;
const LOG_INTERVAL_MS = 10_000;
/** In bytes above the least memory that this process had. A busy leader needs 100 MB more. */
const MEMORY_GROWTH_MAX = 268_435_456;
/** Up to this many connections cannot be the reason why memory is full. */
const HARMLESS_COUNT = 16;
/** Until the memory of ended connections is free. */
const FREEING_MS = 1_000;

export class CrowdWatch {
  readonly #parts: CrowdWatchParts;
  readonly #sockets = new AcceptedSockets();
  readonly #openCountMax: number;
  readonly #calmMs: number;
  #timer: Timer;
  #loggedMs = Number.NEGATIVE_INFINITY;
  #leastBytes = Number.POSITIVE_INFINITY;
  #freedAtMs = Number.NEGATIVE_INFINITY;

  constructor(parts: CrowdWatchParts) {
    this.#parts = parts;
    const fileCountMax = openFileLimit();
    this.#openCountMax = Math.min(CONNECTION_COUNT_MAX, Math.floor(fileCountMax / 4));
    this.#calmMs = fileCountMax < FEW_FILES ? CROWDED_MS : CALM_MS;
    this.#timer = this.#plan(this.#calmMs);
  }

  stop(): void {
    this.#timer.cancel();
  }

  #plan(delayMs: number): Timer {
    const { clock } = this.#parts;
    return clock.after(untilTurnMs(delayMs, clock.monotonicMs()), () => {
      const openCount = this.#sockets.openFileCountMin();
      if (openCount > this.#openCountMax) this.#thinOut("connections", this.#openCountMax / 2);
      else if (openCount > HARMLESS_COUNT && this.#isMemoryFull()) this.#freeMemory();
      this.#timer = this.#plan(openCount > this.#openCountMax / 4 ? CROWDED_MS : this.#calmMs);
    });
  }

  /** PERF: a system call. */
  #isMemoryFull(): boolean {
    const bytes = process.memoryUsage.rss();
    this.#leastBytes = Math.min(this.#leastBytes, bytes);
    return bytes > this.#leastBytes + MEMORY_GROWTH_MAX;
  }

  #freeMemory(): void {
    const nowMs = this.#parts.clock.monotonicMs();
    if (nowMs - this.#freedAtMs < FREEING_MS) return;
    this.#freedAtMs = nowMs;
    const open = this.#sockets.on(this.#parts.port);
    if (open.length > HARMLESS_COUNT) this.#thinOut("memory", open.length / 2);
  }

  #thinOut(lacking: "connections" | "memory", countMax: number): void {
    const { clock, logger, metrics, port } = this.#parts;
    const open = this.#sockets.on(port);
    const crowd = crowdOf(open, Math.floor(countMax));
    for (const socket of crowd) this.#sockets.end(socket);
    metrics.count("mycelium_http_connections_ended_total", crowd.length);
    if (clock.monotonicMs() - this.#loggedMs < LOG_INTERVAL_MS) return;
    this.#loggedMs = clock.monotonicMs();
    logger.warn("too many connections to the HTTP port, some were ended", {
      lacking,
      connections: open.length,
      ended: crowd.length,
    });
  }
}

/** Chooses the connections to close so that at most `countMax` are left, from the addresses with the most. */
export function crowdOf(sockets: readonly AcceptedSocket[], countMax: number): AcceptedSocket[] {
  const groups = [...Map.groupBy(sockets, ({ from }) => from).values()];
  groups.sort((a, b) => a.length - b.length);
  let roomLeft = countMax;
  return groups.flatMap((group, i) => {
    const share = Math.floor(roomLeft / (groups.length - i));
    const kept = Math.min(group.length, share);
    roomLeft -= kept;
    return group.sort((a, b) => b.silentMs - a.silentMs).slice(0, group.length - kept);
  });
}

// Finds the connections that this process has accepted, by asking the kernel. Bun.serve has no event for new
// connections and accepts them until no file can be opened. Only for sockets of the calling thread: no other thread may
// close one while its file number is in use here.

export interface AcceptedSocket {
  readonly file: number;
  /** The client's address in hexadecimal: for IPv6 only the first half, which names the network. */
  readonly from: string;
  /** Milliseconds since data last arrived. */
  readonly silentMs: number;
}

const { i32, ptr } = FFIType;
const AF_INET = 2;
const AF_INET6 = 10;
const ADDRESS_SIZE_BYTES = 28;
const SHUT_RDWR = 2;
const IPPROTO_TCP = 6;
/** Socket option of tcp(7). The 14th number of 4 bytes in its result is tcpi_last_data_recv. */
const TCP_INFO = 11;
const TCP_INFO_SIZE_BYTES = 104;
const LAST_RECEIVED_AT = 52;
/** The kernel assigns the lowest free file number, so the search ends after this many in a row that are no sockets. */
const OTHER_NUMBERS_MAX = 1_024;
/** ::ffff:0:0/96, the prefix of IPv4 addresses on an IPv6 socket. */
const MAPPED_PREFIX = "00000000000000000000ffff";

/** How many files this process may open. Bun raises this to the hard limit at its start. */
function openFileLimit(): number {
  const limit = /^Max open files +(\d+)/m.exec(readFileSync("/proc/self/limits", "utf8"))?.[1];
  return Number(limit ?? Number.POSITIVE_INFINITY);
}

class AcceptedSockets {
  readonly #libc = dlopen("libc.so.6", {
    dup: { args: [i32], returns: i32 },
    close: { args: [i32], returns: i32 },
    getsockname: { args: [i32, ptr, ptr], returns: i32 },
    getpeername: { args: [i32, ptr, ptr], returns: i32 },
    getsockopt: { args: [i32, i32, i32, ptr, ptr], returns: i32 },
    shutdown: { args: [i32, i32], returns: i32 },
  }).symbols;
  readonly #address = Buffer.alloc(ADDRESS_SIZE_BYTES);
  readonly #info = Buffer.alloc(TCP_INFO_SIZE_BYTES);
  readonly #size = new Int32Array(1);

  /** A lower bound for the number of open files; infinite when no more can be opened. PERF: two system calls. */
  openFileCountMin(): number {
    const file = this.#libc.dup(0);
    if (file < 0) return Number.POSITIVE_INFINITY;
    this.#libc.close(file);
    return file;
  }

  /**
   * The connections that were accepted on a port. PERF: a system call for each open file, two more for each
   * connection.
   */
  on(port: number): AcceptedSocket[] {
    const sockets: AcceptedSocket[] = [];
    let otherCount = 0;
    for (let file = 0; otherCount < OTHER_NUMBERS_MAX; file++) {
      if (!this.#read(this.#libc.getsockname, file)) {
        otherCount++;
        continue;
      }
      otherCount = 0;
      if (!this.#isOn(port) || !this.#read(this.#libc.getpeername, file)) continue;
      sockets.push({ file, from: this.#from(), silentMs: this.#silentMs(file) });
    }
    return sockets;
  }

  /** Ends a connection. Its owner sees it as closed by the client. */
  end({ file }: AcceptedSocket): void {
    this.#libc.shutdown(file, SHUT_RDWR);
  }

  #read(name: (file: number, address: Buffer, size: Int32Array) => number, file: number): boolean {
    this.#size[0] = ADDRESS_SIZE_BYTES;
    return name(file, this.#address, this.#size) === 0;
  }

  #isOn(port: number): boolean {
    const family = this.#address.readUInt16LE(0);
    return (family === AF_INET || family === AF_INET6) && this.#address.readUInt16BE(2) === port;
  }

  #from(): string {
    if (this.#address.readUInt16LE(0) === AF_INET) return this.#address.toString("hex", 4, 8);
    const address = this.#address.toString("hex", 8, 24);
    return address.startsWith(MAPPED_PREFIX) ? address.slice(24) : address.slice(0, 16);
  }

  #silentMs(file: number): number {
    this.#size[0] = TCP_INFO_SIZE_BYTES;
    const status = this.#libc.getsockopt(file, IPPROTO_TCP, TCP_INFO, this.#info, this.#size);
    return status === 0 ? this.#info.readUInt32LE(LAST_RECEIVED_AT) : 0;
  }
}
