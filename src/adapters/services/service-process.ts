/** The process of a service as the agent sees it: started confined, watched, and asked through one stream. */

import { dlopen, FFIType, ptr } from "bun:ffi";
import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, readFileSync } from "node:fs";
import type { Duplex, Readable } from "node:stream";
import { fileURLToPath } from "node:url";
import {
  concatBytes,
  EMPTY_BYTES,
  formatSizeBytes,
  lenientUtf8,
  MyceliumError,
  present,
  reasonOf,
  utf8,
  withHead,
} from "../../base/index.ts";
import type {
  ServiceBacking,
  ServiceHost,
  ServiceProcess,
  ServiceProgram,
} from "../../ports/index.ts";
import { HttpAnswers } from "./http-answers.ts";
import { readPaced } from "./paced-reading.ts";
import { Pipe } from "./pipe.ts";
import { AGENT_STREAM, STATUS_RUN_FAILED } from "./service-main.ts";

/** The first argument that turns the executable into the process of a service. */
export const SERVICE_WORD = "run-service";
/** Exit statuses of native/confine.h. */
const STATUS_OUT_OF_MEMORY = 81;
const STATUS_UNCONFINED = 82;
/** A process that says nothing for this long while it should answer is in an endless loop. */
const SILENT_MS = 5_000;
/** Freed memory goes back to the system at once. */
const ENVIRONMENT = { MIMALLOC_PURGE_DELAY: "0" };
const LOOK_MS = 5_000;
/** The process counts its memory at other moments than the agent. */
const MEMORY_TOLERANCE = 1.25;
/** Each busy thread gets a third of the time that the agent's gets: with many of them the node would hardly answer. */
const THREADS_MAX = 100;
/** Longer lines are cut into several. */
const LINE_SIZE_BYTES_MAX = 4_096;
const NEWLINE = 10;
/** Shares of the agent's time that a service may take with its requests and answers, and with its output. */
const REQUESTS_SHARE = 0.5;
const LINES_SHARE = 0.05;
/** A process that leaves more unread, or asks for more at once, is ended, because it would fill the agent's memory. */
const UNREAD_SIZE_BYTES_MAX = 67_108_864;
/** Garbage is collected when so much has passed: on its own Bun lets it fill some hundred megabytes first. */
const COLLECT_EVERY_BYTES = 16 * 1_048_576;

export class ConfinedServices implements ServiceHost {
  readonly #guardPath: string;
  #guard: ReturnType<typeof openGuard> | null = null;
  #obstacle: string | null | undefined;

  /** `guardPath`: the native library that confines a process into which it is loaded. */
  constructor(guardPath: string) {
    this.#guardPath = guardPath;
  }

  get obstacle(): string | null {
    const canConfine = () => this.#native.mycelium_can_confine() === 1;
    this.#obstacle ??= canConfine() ? null : "its kernel cannot filter system calls (seccomp)";
    return this.#obstacle;
  }

  start(program: ServiceProgram, backing: ServiceBacking): ServiceProcess {
    const connector = this.#native.mycelium_connector(ptr(utf8(`${sourcesPath()}\0`)));
    try {
      return new ConfinedProcess(this.#guardPath, connector, program, backing);
    } finally {
      // The process has its own copy.
      if (connector >= 0) closeSync(connector);
    }
  }

  /** Stays open, because threads run in it. */
  get #native() {
    this.#guard ??= openGuard(this.#guardPath);
    return this.#guard.symbols;
  }
}

function openGuard(path: string) {
  return dlopen(path, {
    mycelium_can_confine: { args: [], returns: FFIType.i32 },
    mycelium_connector: { args: [FFIType.ptr], returns: FFIType.i32 },
  });
}

class ConfinedProcess implements ServiceProcess {
  readonly id: string;
  readonly ready: Promise<void>;
  readonly ended: Promise<string>;
  readonly #child: ChildProcess;
  readonly #pipe: Pipe;
  /** Requests without an answer. */
  #waiting = 0;
  /** Size of what the program has asked for and has not been answered yet. */
  #askedBytes = 0;
  #passedBytes = 0;
  #watch: Timer | null = null;
  /** Why the agent has ended it. */
  #fault: string | null = null;
  wasKilled = false;

  /** `connector`: a stream to the thread that connects the process's sockets (native/connections.h). */
  constructor(
    guardPath: string,
    connector: number,
    program: ServiceProgram,
    { fetch, onLine, readBody }: ServiceBacking,
  ) {
    const { code, memoryBytes, ...start } = program;
    const answers = new HttpAnswers("agent", fetch, (what, said) => this.#pipe.ask(what, said));
    this.#child = spawn(process.execPath, command(), {
      stdio: ["ignore", "pipe", "pipe", "pipe", connector < 0 ? "ignore" : connector],
      env: {
        ...ENVIRONMENT,
        LD_PRELOAD: guardPath,
        MYCELIUM_CONFINE: `${memoryBytes}:${sourcesPath()}`,
      },
    });
    this.id = String(this.#child.pid);
    const stream = present(this.#child.stdio[AGENT_STREAM], "the service's stream") as Duplex;
    this.#pipe = new Pipe(
      (bytes) => {
        stream.write(bytes);
        this.#passed(bytes);
        if (stream.writableLength > UNREAD_SIZE_BYTES_MAX) this.#end("it left too much unread");
      },
      async (what, said) => {
        this.#askedBytes += said.length;
        if (this.#askedBytes > UNREAD_SIZE_BYTES_MAX) this.#end("it asked for too much at once");
        const isOfClient = (what === "rest" || what === "drop") && !answers.has(said);
        try {
          return await (isOfClient ? readBody(what, said) : answers.serve(what, said));
        } finally {
          this.#askedBytes -= said.length;
        }
      },
    );
    readPaced(stream, REQUESTS_SHARE, (piece) => this.#receive(piece));
    // When it is broken, the process has ended or is about to.
    stream.on("error", () => {});
    for (const output of [this.#child.stdout, this.#child.stderr]) eachLine(output, onLine);
    this.ended = this.#untilEnd(memoryBytes);
    this.ready = this.#pipe.ask("start", withHead(start, code)).then(() => undefined);
  }

  async ask(what: string, said: Uint8Array): Promise<Uint8Array> {
    this.#waiting++;
    this.#watch ??= setTimeout(() => this.#look(), SILENT_MS);
    try {
      return await this.#pipe.ask(what, said);
    } catch (error) {
      if (error instanceof MyceliumError) throw error;
      // What the process says of itself is never a bug of this one.
      const message = `Cannot ask the service: ${reasonOf(error)}`;
      throw new MyceliumError("MALFORMED", message, { cause: error });
    } finally {
      this.#waiting--;
    }
  }

  /** PERF: only looks while requests take long, and once more. */
  #look(): void {
    this.#watch = null;
    if (this.#waiting === 0) return;
    const silent = setTimeout(() => {
      this.#end("it was in an endless loop");
    }, SILENT_MS);
    // It answers this at once, whatever its program waits for.
    const answered = this.#pipe.ask("ping", new Uint8Array(0)).catch(() => undefined);
    void answered.then(() => {
      clearTimeout(silent);
      this.#watch ??= setTimeout(() => this.#look(), SILENT_MS);
    });
  }

  #end(fault: string): void {
    this.#fault = fault;
    this.#child.kill("SIGKILL");
  }

  memoryBytes(): number {
    // Page tables count: with nothing but reading, a process can have more of them than memory.
    const found = this.#status().matchAll(/^(?:RssAnon|VmPTE|VmSwap):\s*(\d+) kB/gm);
    return 1_024 * [...found].reduce((sum, [, kilobytes]) => sum + Number(kilobytes), 0);
  }

  /** What the kernel tells of the process; nothing once it has ended. */
  #status(): string {
    try {
      return readFileSync(`/proc/${this.id}/status`, "latin1");
    } catch {
      return "";
    }
  }

  async stop(withinMs: number): Promise<void> {
    this.#child.kill("SIGTERM");
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), withinMs);
    await this.ended;
    clearTimeout(timer);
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
      this.#pipe.receive(piece);
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      this.#end("it wrote nonsense to its agent");
    }
  }

  #untilEnd(memoryBytes: number): Promise<string> {
    // It normally ends by itself, but machine code that it loads can prevent that.
    const watch = setInterval(() => {
      if (this.memoryBytes() > MEMORY_TOLERANCE * memoryBytes) this.#end(tooLarge(memoryBytes));
      const status = this.#status();
      const threads = Number(/^Threads:\s*(\d+)/m.exec(status)?.[1]);
      // The kernel tells nothing of the memory of such a process, while its other threads go on.
      if (threads > 1 && /^State:\s*Z/m.test(status)) this.#end("its first thread ended");
      if (threads > THREADS_MAX)
        this.#end(`it had ${threads} threads, needed at most ${THREADS_MAX}`);
    }, LOOK_MS);
    return new Promise((resolve) => {
      const end = (reason: string) => {
        this.#pipe.close(new MyceliumError("CLOSED", `Cannot ask the service: ${reason}`));
        resolve(reason);
      };
      this.#child.once("error", ({ message }) => end(`it cannot be started: ${message}`));
      this.#child.once("exit", (status, signal) => {
        clearInterval(watch);
        this.wasKilled = signal === "SIGKILL" && this.#fault === null;
        // A process that was ending by itself keeps its own reason.
        const fault = signal === "SIGKILL" ? this.#fault : null;
        end(fault ?? endOf(status, signal, memoryBytes));
      });
    });
  }
}

function tooLarge(memoryBytes: number): string {
  return `it needed more than ${formatSizeBytes(memoryBytes)} of memory; deploy it with more (--memory)`;
}

function endOf(status: number | null, signal: string | null, memoryBytes: number): string {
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
function sourcesPath(): string {
  const isExecutable = import.meta.url.startsWith("file:///$bunfs/");
  return isExecutable ? "" : fileURLToPath(new URL("../../../", import.meta.url));
}

/** Arguments that make this program the process of a service. */
function command(): readonly string[] {
  const sources = sourcesPath();
  return sources === "" ? [SERVICE_WORD] : [`${sources}src/main.ts`, SERVICE_WORD];
}
