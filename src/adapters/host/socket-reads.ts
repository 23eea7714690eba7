/** Decides how much Bun may read of single sockets (native/socket-reads.h). Without `boundReads` it reads all. */

import { dlopen, FFIType, JSCallback, ptr } from "bun:ffi";
import { assert } from "../../base/index.ts";

/** Limit for file descriptors. `CrowdWatch` keeps the number of open ones far below it. */
const FILE_COUNT_MAX = 65_536;
/** Shared with the native code, which says what the numbers mean. */
const allowances = new Int32Array(FILE_COUNT_MAX);
const limits = new Map<number, ReadLimit>();
let native: ReturnType<typeof openNative> | null = null;

function openNative(guardPath: string) {
  const { i32, ptr: pointer, u64 } = FFIType;
  const { symbols } = dlopen(guardPath, {
    mycelium_bound_reads: { args: [pointer, i32, pointer], returns: i32 },
    mycelium_socket_id: { args: [i32], returns: u64 },
    mycelium_cut_socket: { args: [i32, u64], returns: FFIType.void },
  });
  const askForMore = new JSCallback((file: number) => limits.get(file)?.usedUp(), { args: [i32] });
  return { ...symbols, askForMore };
}

/**
 * From now on each read of this thread writes to this module's memory. Returns a function that ends this, which must be called
 * if the thread outlives the module, as the test runner's does.
 */
export function boundReads(guardPath: string): () => void {
  native ??= openNative(guardPath);
  const { askForMore, mycelium_bound_reads: bound } = native;
  const done = bound(ptr(allowances), FILE_COUNT_MAX, askForMore.ptr);
  assert(done === 1, "this runtime reads sockets by another call than recv()");
  return () => void bound(null, 0, null);
}

/** Returns the file descriptor of a request's socket. The server's handler must call this before it awaits anything. */
export function lastReadFile(): number {
  return allowances[0] ?? 0;
}

export class ReadLimit {
  readonly #file: number;
  readonly #id: bigint;
  /** Called inside Bun's read, so it must not close a socket. Unless it calls `allow`, it is called again in the next turn. */
  readonly usedUp: () => void;

  constructor(file: number, usedUp: () => void) {
    this.#file = file;
    this.#id = native?.mycelium_socket_id(file) ?? 0n;
    this.usedUp = usedUp;
    limits.set(file, this);
  }

  /** Lets Bun read this many bytes from now on. */
  allow(sizeBytes: number): void {
    if (limits.get(this.#file) === this) allowances[this.#file] = sizeBytes + 1;
  }

  /** Must be called when the socket is closed, because the next one may get its number. */
  lift(): void {
    if (limits.get(this.#file) !== this) return;
    limits.delete(this.#file);
    allowances[this.#file] = 0;
  }

  /** Makes Bun close the socket in the next turn, if it is still open. */
  cut(): void {
    native?.mycelium_cut_socket(this.#file, this.#id);
  }
}
