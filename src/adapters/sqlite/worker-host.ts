/**
 * Runs engines on Workers that all shards of a node share: one writes and one copies. Each is started when it is first
 * needed, and the copying one ends after a while without work. Reads run in processes (`ReaderPool`).
 */

import { dlopen, FFIType } from "bun:ffi";
import { asGroupId, assert, InvariantError, MyceliumError } from "../../base/index.ts";
import { databaseOfService, MANAGERS, nameOfShard } from "../../domain/system/index.ts";
import type { Clock, InteractiveOpening, Timer } from "../../ports/index.ts";
import {
  type AnswerMessage,
  type CallMessage,
  GIVEN_SIZE_MIN,
  unpackFailure,
} from "./call-codec.ts";
import {
  closedError,
  type EngineCall,
  type EngineCalls,
  type EngineHost,
  type EngineThread,
} from "./engine-server.ts";
import { ReaderPool } from "./reading/reader-pool.ts";

/** Starting a thread delays writes by some 20 ms. */
const IDLE_MS = 10_000;
/** A short statement ends within this time after its deadline, unless the writer hangs. See `undoingMs`. */
const SILENCE_MS = 2_000;
/** Shorter deadlines count as this long, because a slow disk can block the thread. */
const DEADLINE_MS_MIN = 2_000;
/** Time between looks at a long statement, which may have been stopped meanwhile. */
const LOOK_MS = 5_000;
/** The managers write their notes every minute, and try again later if that fails. */
const PATIENT_SHARD = databaseOfService(MANAGERS);
/** The whole process may have been paused, so the writer is checked a second time. */
const SECOND_LOOK_MS = 250;

interface Waiting {
  readonly shard: string;
  /** Whether the call runs statements of clients, which have a deadline. */
  readonly isClients: boolean;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: Error) => void;
}

export class WorkerHost implements EngineHost {
  readonly readers: ReaderPool;
  readonly #clock: Clock;
  readonly #threads = new Map<EngineThread, WorkerThread>();
  readonly #idle = new Map<EngineThread, Timer>();
  readonly #onStuck: (error: MyceliumError) => void;
  #stopLong: (() => void) | null = null;
  #closed = false;

  /** `onStuck` is called when the writer hangs or has failed. Only the end of this process helps. */
  constructor(clock: Clock, onStuck: (error: MyceliumError) => void = () => {}) {
    this.#clock = clock;
    this.#onStuck = onStuck;
    this.readers = new ReaderPool(clock);
  }

  call<Name extends EngineCall>(
    thread: EngineThread,
    shard: string,
    name: Name,
    ...args: Parameters<EngineCalls[Name]>
  ): Promise<Awaited<ReturnType<EngineCalls[Name]>>> {
    if (this.#closed) return Promise.reject(closedError());
    const worker = this.#thread(thread);
    const deadlineMs = deadlineMsOf(name, args);
    const answer = worker.call(shard, name, args, deadlineMs > 0);
    if (thread !== "writer") this.#endWhenIdle(thread);
    const inTime = deadlineMs === 0 ? answer : this.#inTime(worker, answer, deadlineMs);
    return inTime as Promise<Awaited<ReturnType<EngineCalls[Name]>>>;
  }

  isWantedElsewhere(shard: string): boolean {
    return this.#threads.get("writer")?.isWantedElsewhere(shard) === true;
  }

  stopLong(shard: string, guardPath: string): void {
    const writer = this.#threads.get("writer");
    // Its statement may still wait for that of another shard, which has a time of its own.
    if (writer?.currentShard !== shard) return;
    this.#stopLong ??= dlopen(guardPath, {
      mycelium_stop_long: { args: [], returns: FFIType.void },
    }).symbols.mycelium_stop_long;
    this.#stopLong();
    writer.noteStop();
  }

  readonly pause = (delayMs: number): Promise<void> =>
    new Promise((resolve) => {
      this.#clock.after(delayMs, resolve);
    });

  async close(): Promise<void> {
    this.#closed = true;
    for (const timer of this.#idle.values()) timer.cancel();
    for (const thread of this.#threads.values()) thread.terminate();
    this.#threads.clear();
    await this.readers.close();
  }

  #thread(name: EngineThread): WorkerThread {
    return this.#threads.getOrInsertComputed(name, () => new WorkerThread(this.#clock));
  }

  /** Rejects with WRITER_STUCK when the writer hangs in a client's statement, or fails there by a bug. */
  #inTime(thread: WorkerThread, answer: Promise<unknown>, deadlineMs: number): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const giveUp = (error: MyceliumError) => {
        reject(error);
        this.#onStuck(error);
      };
      const allowedMs = Math.max(deadlineMs, DEADLINE_MS_MIN) + undoingMs(deadlineMs);
      const look = (wasSilent: boolean): void => {
        const leftMs = Math.min(allowedMs - thread.silentMs, thread.untilStoppedMs);
        if (leftMs > 0) timer = this.#clock.after(Math.min(leftMs, LOOK_MS), () => look(false));
        else if (!wasSilent) timer = this.#clock.after(SECOND_LOOK_MS, () => look(true));
        else giveUp(writerStuck("a statement of these requests did not end at its deadline"));
      };
      let timer = this.#clock.after(Math.min(allowedMs, LOOK_MS), () => look(false));
      const failed = (error: Error) => {
        if (error instanceof MyceliumError) return reject(error);
        // What it holds in memory cannot be trusted any more.
        thread.silence();
        giveUp(writerStuck("the database failed unexpectedly during these requests", error));
      };
      answer.then(resolve, failed).finally(() => timer.cancel());
    });
  }

  #endWhenIdle(name: EngineThread): void {
    this.#idle.get(name)?.cancel();
    const timer = this.#clock.after(IDLE_MS, () => {
      const thread = this.#threads.get(name);
      if (thread === undefined) return;
      if (thread.isBusy) {
        this.#endWhenIdle(name);
        return;
      }
      this.#threads.delete(name);
      thread.terminate();
    });
    this.#idle.set(name, timer);
  }
}

/** How long a statement may still take after its end, because undoing it takes as long as what it did. */
function undoingMs(workedMs: number): number {
  return Math.max(workedMs, SILENCE_MS);
}

/** How long the call's statements of clients may take; 0 for other calls. */
function deadlineMsOf(name: EngineCall, args: readonly unknown[]): number {
  const last = args.at(-1);
  if (name === "runBatch" || name === "stepInteractive") return Number(last);
  if (name !== "beginInteractive") return 0;
  const { repetitionMs, deadlineMs } = last as InteractiveOpening;
  return repetitionMs + deadlineMs;
}

class WorkerThread {
  readonly #clock: Clock;
  readonly #worker: Worker;
  /** Calls without an answer, oldest first. */
  #waiting: Waiting[] = [];
  /** Calls of this turn of the event loop, which are sent in one message. */
  #outgoing: CallMessage[] = [];
  /** Set when the Worker has ended. */
  #ended: Error | null = null;

  /** When the last answer came, and so when the current call began. */
  #changedAtMs = 0;
  #stoppedAtMs: number | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#worker = startWorker();
    this.#worker.onmessage = ({ data }: MessageEvent<readonly AnswerMessage[]>) => {
      for (const answer of data) this.#settle(answer);
    };
    this.#worker.onerror = (event) => this.#fail(new InvariantError(event.message));
    // The agent decides how long the process lives.
    this.#worker.unref();
  }

  /** How long the current call has run, if it runs statements of clients; else 0. */
  get silentMs(): number {
    return this.#waiting[0]?.isClients === true ? this.#clock.monotonicMs() - this.#changedAtMs : 0;
  }

  get currentShard(): string | undefined {
    return this.#waiting[0]?.shard;
  }

  isWantedElsewhere(shard: string): boolean {
    return this.#waiting.some(
      (one) =>
        one.isClients && one.shard !== shard && nameOfShard(asGroupId(one.shard)) !== PATIENT_SHARD,
    );
  }

  /** The current call was told to end. */
  noteStop(): void {
    if (this.#waiting[0]?.isClients === true) this.#stoppedAtMs ??= this.#clock.monotonicMs();
  }

  /** How much longer the current call may take to end after it was told to. */
  get untilStoppedMs(): number {
    if (this.#stoppedAtMs === null) return Number.POSITIVE_INFINITY;
    const endMs = this.#stoppedAtMs + undoingMs(this.#stoppedAtMs - this.#changedAtMs);
    return endMs - this.#clock.monotonicMs();
  }

  get isBusy(): boolean {
    return this.#waiting.length > 0;
  }

  call(
    shard: string,
    name: string,
    args: readonly unknown[],
    isClients: boolean,
  ): Promise<unknown> {
    if (this.#ended !== null) return Promise.reject(this.#ended);
    return new Promise((resolve, reject) => {
      this.#waiting.push({ shard, isClients, resolve, reject });
      if (this.#waiting.length === 1) {
        this.#worker.ref();
        this.#changedAtMs = this.#clock.monotonicMs();
      }
      this.#outgoing.push({ shard, name, args });
      // A commit's client is answered before this thread is woken, unless there is more for it to do.
      if (name === "commit") setImmediate(this.#post);
      else queueMicrotask(this.#post);
    });
  }

  terminate(): void {
    this.#fail(closedError());
    this.#worker.terminate();
  }

  /** From now on it answers nothing. */
  silence(): void {
    this.#worker.terminate();
  }

  readonly #post = (): void => {
    const calls = this.#outgoing;
    this.#outgoing = [];
    if (calls.length > 0 && this.#ended === null)
      this.#worker.postMessage(calls, calls.flatMap(longArguments));
  };

  #settle(answer: AnswerMessage): void {
    const waiting = this.#waiting.shift();
    assert(waiting !== undefined, "a Worker answered what nobody asked");
    this.#changedAtMs = this.#clock.monotonicMs();
    this.#stoppedAtMs = null;
    if (this.#waiting.length === 0) this.#worker.unref();
    if ("failure" in answer) waiting.reject(unpackFailure(answer.failure));
    else waiting.resolve(answer.value);
  }

  #fail(error: Error): void {
    this.#ended = error;
    for (const { reject } of this.#waiting.splice(0)) reject(error);
  }
}

/** Long arguments are transferred instead of copied. */
function longArguments({ args }: CallMessage): ArrayBuffer[] {
  return args.flatMap((arg) => {
    const isLong = arg instanceof Uint8Array && arg.length >= GIVEN_SIZE_MIN;
    return isLong ? [arg.buffer as ArrayBuffer] : [];
  });
}

/** In the compiled executable modules have their path below src/, with the extension .js. */
function startWorker(): Worker {
  if (import.meta.url.startsWith("file:///$bunfs/")) {
    return new Worker(new URL("./adapters/sqlite/sqlite-worker.js", import.meta.url));
  }
  return new Worker(new URL("./sqlite-worker.ts", import.meta.url));
}

function writerStuck(why: string, cause?: Error): MyceliumError {
  return new MyceliumError(
    "WRITER_STUCK",
    `Cannot write: ${why}; nothing was changed; try the requests one by one, in smaller steps`,
    { cause },
  );
}
