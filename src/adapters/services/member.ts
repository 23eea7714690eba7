/** One service in a shared process (`shared-process.ts`), as the agent sees it. */

import { EMPTY_BYTES, lenientUtf8, MyceliumError } from "../../base/index.ts";
import type { ServiceBacking, ServiceProcess, ServiceProgram } from "../../ports/index.ts";
import { tooLarge } from "./confined-process.ts";
import type { Serve } from "./pipe.ts";
import { ServiceCalls } from "./service-calls.ts";

const MIB = 1_048_576;
/** The memory that a thread needs besides its JavaScript objects. */
const THREAD_BYTES = 1_400_000;
/** A thread that takes longer to end is stuck outside JavaScript, and only ends with its process. */
const END_MS = 5_000;

/** Tells the versions of a service apart. */
export function hashOf(code: Uint8Array): string {
  return String(Bun.hash(code));
}

interface Thread {
  readonly ask: Serve;
  readonly onStuck: () => void;
}

export class Member implements ServiceProcess {
  readonly id: string;
  readonly name: string;
  readonly hash: string;
  readonly limitBytes: number;
  readonly calls: ServiceCalls;
  readonly ready: Promise<void>;
  readonly ended: Promise<string>;
  readonly ask: Serve;
  readonly isShared = true;
  /** Always false, because the kernel only kills whole processes, and then all their services are excused. */
  readonly wasKilled = false;
  isExcused = false;
  isSuspected = false;
  /** Whether it still has to say how much memory it keeps. */
  isMeasuring = false;
  /** Why the agent has ended it. */
  fault: string | null = null;
  /** All the memory that its thread has ever taken. */
  takenBytes = 0;
  readonly #thread: Thread;
  readonly #ended = Promise.withResolvers<string>();
  #reason: string | null = null;
  #isLoading = true;
  /** Its memory when it was last measured, and `takenBytes` at that time. */
  #measured = { bytes: THREAD_BYTES, takenBytes: 0 };

  constructor(id: string, program: ServiceProgram, backing: ServiceBacking, thread: Thread) {
    this.id = id;
    this.name = program.name;
    this.hash = hashOf(program.code);
    this.limitBytes = program.memoryBytes;
    this.#thread = thread;
    this.calls = new ServiceCalls(backing, this.#send, (fault) => this.end(fault));
    this.ask = this.calls.ask;
    this.ended = this.#ended.promise;
    this.ready = this.calls.start(program).finally(() => (this.#isLoading = false));
  }

  get isBusy(): boolean {
    return this.#isLoading || this.calls.isAsked;
  }

  /** An upper bound for the thread's current memory, as a share of its limit. */
  get greed(): number {
    return (this.#measured.bytes + this.takenBytes - this.#measured.takenBytes) / this.limitBytes;
  }

  memoryBytes(): number {
    return this.#reason === null ? this.#measured.bytes : 0;
  }

  /** Asks the thread to collect its garbage and report its memory. If it keeps too much, only this thread is ended. */
  look(): void {
    const { takenBytes } = this;
    if (this.isMeasuring || takenBytes - this.#measured.takenBytes < MIB) return;
    this.isMeasuring = true;
    const note = (answer: Uint8Array) => {
      const heapBytes = Number(lenientUtf8(answer));
      if (!(Number.isSafeInteger(heapBytes) && heapBytes >= 0)) return;
      this.isMeasuring = false;
      this.#measured = { bytes: THREAD_BYTES + heapBytes, takenBytes };
      if (this.#measured.bytes > this.limitBytes) this.end(tooLarge(this.limitBytes));
    };
    this.#unlessEnded("size", note);
  }

  async stop(withinMs: number): Promise<void> {
    this.#unlessEnded("stop");
    const timer = setTimeout(() => this.end("it was stopped"), withinMs);
    await this.ended;
    clearTimeout(timer);
  }

  /** Notes that it has ended. */
  close(reason: string, isWithProcess: boolean): void {
    this.isExcused = isWithProcess || this.isSuspected;
    this.#reason = this.isSuspected ? `${reason}; this version runs alone from now on` : reason;
    this.#ended.resolve(this.#reason);
  }

  end(fault: string): void {
    if (this.fault !== null) return;
    this.fault = fault;
    this.#unlessEnded("end");
    const stuck = setTimeout(this.#thread.onStuck, END_MS);
    void this.ended.then(() => clearTimeout(stuck));
  }

  /** Sends a request and ignores its failure. It only fails if the thread has ended, and `ended` reports that. */
  #unlessEnded(what: string, take = (_answer: Uint8Array) => {}): void {
    this.#send(what, EMPTY_BYTES).then(take, () => {});
  }

  readonly #send: Serve = (what, said) =>
    this.#thread.ask(what, said).catch((error) => {
      if (this.#reason === null) throw error;
      throw new MyceliumError("CLOSED", `Cannot ask the service: ${this.#reason}`);
    });
}
