/** A process for services as the agent sees it: started confined, watched, and asked through one stream. */

import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import type { Duplex, Readable } from "node:stream";
import { fileURLToPath } from "node:url";
import {
  concatBytes,
  EMPTY_BYTES,
  formatSizeBytes,
  lenientUtf8,
  MyceliumError,
  present,
} from "../../base/index.ts";
import { AGENT_STREAM } from "./agent-stream.ts";
import { readPaced } from "./paced-reading.ts";
import { Pipe, type Serve } from "./pipe.ts";
import { STATUS_RUN_FAILED } from "./service-main.ts";

/** Exit statuses of native/confine.h. */
const STATUS_OUT_OF_MEMORY = 81;
const STATUS_UNCONFINED = 82;
/** Freed memory goes back to the system at once. */
const ENVIRONMENT = { MIMALLOC_PURGE_DELAY: "0" };
/** The first variable is for native/confine.h. PERF: the compiler costs each thread 0.3 MB even when idle, so code is only interpreted. */
const SHARED_ENVIRONMENT = { MYCELIUM_SHARED: "1", BUN_JSC_useJIT: "0" };
export const LOOK_MS = 5_000;
/** The agent tolerates this factor above the limit, because the process counts its memory at other moments. */
const MEMORY_TOLERANCE = 1.25;
/** Each busy thread gets a third of the processor time of the agent's thread, so with many of them the node would hardly answer. */
export const THREADS_MAX = 100;
/** Longer lines are cut into several. */
const LINE_SIZE_BYTES_MAX = 4_096;
const NEWLINE = 10;
/** Shares of the agent's time that a service may take with its requests and answers, and with its output. */
const REQUESTS_SHARE = 0.5;
const LINES_SHARE = 0.05;
/** A process that leaves more unread, or asks for more at once, is ended, because it would fill the agent's memory. */
export const UNREAD_SIZE_BYTES_MAX = 67_108_864;
/** Garbage is collected after this many bytes, because Bun on its own lets it grow to some hundred megabytes first. */
const COLLECT_EVERY_BYTES = 16 * 1_048_576;

export interface Confinement {
  /** The native library that confines a process into which it is loaded. */
  readonly guardPath: string;
  /** A stream to the thread that connects the process's sockets (native/connections.h); negative if there is none. */
  readonly connector: number;
}

export interface ProcessParts {
  /** Whether several services run in it. Such a process stops when it needs more memory, and asks the agent. */
  readonly isShared: boolean;
  /** Returns the current limits of the process. */
  readonly limits: () => { readonly memoryBytes: number; readonly threadCount: number };
  readonly serve: Serve;
  readonly onLine: (line: string) => void;
  /** Called when the process has ended, before any of its requests is rejected. */
  readonly onEnd?: (reason: string) => void;
}

export type StartProcess = (parts: ProcessParts) => ConfinedProcess;

export class ConfinedProcess {
  readonly id: string;
  /** Resolves with the reason when the process has ended. */
  readonly ended: Promise<string>;
  readonly pipe: Pipe;
  /** See `ServiceProcess`. */
  wasKilled = false;
  readonly #child: ChildProcess;
  #passedBytes = 0;
  /** Why the agent has ended it. */
  #fault: string | null = null;

  constructor({ connector, guardPath }: Confinement, parts: ProcessParts) {
    const { isShared, limits, onLine, serve } = parts;
    this.#child = spawn(process.execPath, command(isShared), {
      stdio: [
        ...(["ignore", "pipe", "pipe", "pipe"] as const),
        connector < 0 ? "ignore" : connector,
        isShared ? "pipe" : "ignore",
      ],
      env: {
        ...ENVIRONMENT,
        ...(isShared && SHARED_ENVIRONMENT),
        LD_PRELOAD: guardPath,
        MYCELIUM_CONFINE: `${limits().memoryBytes}:${sourcesPath()}`,
      },
    });
    this.id = String(this.#child.pid);
    const stream = this.stream(AGENT_STREAM);
    this.pipe = new Pipe((bytes) => {
      stream.write(bytes);
      this.#passed(bytes);
      if (stream.writableLength > UNREAD_SIZE_BYTES_MAX) this.end("it left too much unread");
    }, serve);
    readPaced(stream, REQUESTS_SHARE, (piece) => this.#receive(piece));
    for (const output of [this.#child.stdout, this.#child.stderr]) eachLine(output, onLine);
    this.ended = this.#untilEnd(parts);
  }

  /** The other end of one of the process's file descriptors. */
  stream(descriptor: number): Duplex {
    const stream = present(this.#child.stdio[descriptor], "a stream of the service") as Duplex;
    // When it is broken, the process has ended or is about to.
    return stream.on("error", () => {});
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  end(fault: string): void {
    this.#fault ??= fault;
    this.#child.kill("SIGKILL");
  }

  memoryBytes(): number {
    // Page tables count: with nothing but reading, a process can have more of them than memory.
    const found = this.told("status").matchAll(/^(?:RssAnon|VmPTE|VmSwap):\s*(\d+) kB/gm);
    return 1_024 * [...found].reduce((sum, [, kilobytes]) => sum + Number(kilobytes), 0);
  }

  /** Reads one of the process's files in /proc. The result is empty once the process has ended. */
  told(file: string): string {
    try {
      return readFileSync(`/proc/${this.id}/${file}`, "latin1");
    } catch {
      return "";
    }
  }

  #passed({ length }: Uint8Array): void {
    this.#passedBytes += length;
    if (this.#passedBytes < COLLECT_EVERY_BYTES) return;
    this.#passedBytes = 0;
    Bun.gc(true);
  }

  #receive(piece: Uint8Array): void {
    this.#passed(piece);
    try {
      this.pipe.receive(piece);
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      this.end("it sent its agent invalid data");
    }
  }

  #untilEnd({ limits, onEnd }: ProcessParts): Promise<string> {
    // It normally ends by itself, but machine code that it loads can prevent that.
    const watch = setInterval(() => {
      const { memoryBytes, threadCount } = limits();
      if (this.memoryBytes() > MEMORY_TOLERANCE * memoryBytes) this.end(tooLarge(memoryBytes));
      const status = this.told("status");
      const threads = Number(/^Threads:\s*(\d+)/m.exec(status)?.[1]);
      // The kernel tells nothing of the memory of such a process, while its other threads go on.
      if (threads > 1 && /^State:\s*Z/m.test(status)) this.end("its first thread ended");
      if (threads > threadCount)
        this.end(`it had ${threads} threads, needed at most ${threadCount}`);
    }, LOOK_MS);
    return new Promise((resolve) => {
      const end = (reason: string) => {
        clearInterval(watch);
        onEnd?.(reason);
        this.pipe.close(new MyceliumError("CLOSED", `Cannot ask the service: ${reason}`));
        resolve(reason);
      };
      this.#child.once("error", ({ message }) => end(`it cannot be started: ${message}`));
      this.#child.once("exit", (status, signal) => {
        this.wasKilled = signal === "SIGKILL" && this.#fault === null;
        // A process that was ending by itself keeps its own reason.
        const fault = signal === "SIGKILL" ? this.#fault : null;
        end(fault ?? endOf(status, signal, limits().memoryBytes));
      });
    });
  }
}

export function tooLarge(memoryBytes: number): string {
  return `it needed more than ${formatSizeBytes(memoryBytes)} of memory; deploy it with more (--memory)`;
}

export function endOf(status: number | null, signal: string | null, memoryBytes: number): string {
  if (status === STATUS_OUT_OF_MEMORY) return tooLarge(memoryBytes);
  if (status === STATUS_UNCONFINED) return "this machine cannot confine it";
  if (status === STATUS_RUN_FAILED) return "its run() threw an error, which is in its log";
  if (signal === "SIGKILL") return "it was killed, perhaps because the machine has no memory left";
  return signal === null ? `it ended with status ${status}` : `it was ended by ${signal}`;
}

/** Each line is a string of its own: a part of a longer one would keep all of that in memory. */
function eachLine(output: Readable | null, onLine: (line: string) => void): void {
  if (output === null) return;
  let begun: Uint8Array = EMPTY_BYTES;
  readPaced(output, LINES_SHARE, (piece) => {
    let left = concatBytes(begun, piece);
    for (;;) {
      const end = left.subarray(0, LINE_SIZE_BYTES_MAX).indexOf(NEWLINE);
      if (end < 0 && left.length < LINE_SIZE_BYTES_MAX) break;
      onLine(lenientUtf8(left.subarray(0, end < 0 ? LINE_SIZE_BYTES_MAX : end)));
      left = left.subarray(end < 0 ? LINE_SIZE_BYTES_MAX : end + 1);
    }
    begun = left.slice();
  });
  output.on("end", () => {
    if (begun.length > 0) onLine(lenientUtf8(begun));
  });
}

/** This program's sources, which its services must be able to read, or nothing in an executable. */
export function sourcesPath(): string {
  const isExecutable = import.meta.url.startsWith("file:///$bunfs/");
  return isExecutable ? "" : fileURLToPath(new URL("../../../", import.meta.url));
}

/** Returns the arguments that start this program as a process for services; `src/main.ts` recognises them. */
function command(isShared: boolean): readonly string[] {
  const sources = sourcesPath();
  const word = isShared ? "run-services" : "run-service";
  return sources === "" ? [word] : [`${sources}src/main.ts`, word];
}
