/**
 * A service on this node: keeps one process of the wanted version running. A new version starts beside the old one, which
 * answers until the new one is ready.
 */

import {
  EMPTY_BYTES,
  InvariantError,
  lenientUtf8,
  MyceliumError,
  type NodeId,
  reasonOf,
  splitHead,
  type Turns,
  unlessRefused,
  utf8,
  withHead,
} from "../../base/index.ts";
import { type ServiceRecord, togetherOf } from "../../domain/system/index.ts";
import type {
  AskService,
  Clock,
  Logger,
  ServiceBacking,
  ServiceHost,
  ServiceProcess,
  Timer,
} from "../../ports/index.ts";
import type { Line } from "./service-news.ts";

/** Time for a program to load, on a small and busy machine. */
const START_MS = 10_000;
/** A front page that takes longer says nothing about its version. */
const PAGE_MS = 3_000;
/** Pause after the first failure; doubles with each that follows. */
const RETRY_MIN_MS = 250;
const RETRY_MAX_MS = 30_000;
/** A replaced process has this long to finish its answers. */
const RETIRE_MS = 30_000;
/** A process that ran this long is not counted as a failed start when it ends. */
const STEADY_MS = 60_000;
const REASON_LENGTH_MAX = 1_000;
/** Last lines of output that are kept. */
const LINES_MAX = 1_000;

export type Version = Pick<ServiceRecord, "file" | "memoryBytes" | "settings">;

export interface InstanceParts {
  readonly clock: Clock;
  readonly grant: { readonly member: NodeId };
  readonly logger: Logger;
  readonly serviceHost: ServiceHost;
  /** Limits how many programs are loaded at the same time. */
  readonly starts: Turns;
  readonly onFatal: (error: unknown) => void;
  /** Reads a file of the network. */
  readonly load: (file: string) => Promise<Uint8Array>;
  /** URL of its front page; null if it has none. */
  readonly frontPage: () => string | null;
  /** See `ServiceBacking`. */
  readonly fetch: ServiceBacking["fetch"];
  readonly readBody: ServiceBacking["readBody"];
  /** Called when it has become ready, has failed or has ended. */
  readonly onChange: () => void;
}

interface Running {
  readonly version: Version;
  readonly child: ServiceProcess;
  readonly sinceMs: number;
  /** Whether it has answered a request well. If it ends later, that is no fault of its version: strangers can send anything. */
  hasAnswered: boolean;
}

export class Instance {
  readonly #name: string;
  readonly #parts: InstanceParts;
  #wanted: Version | null = null;
  #serving: Running | null = null;
  /** Old ones that still answer earlier requests are here, too. */
  readonly #processes = new Set<ServiceProcess>();
  #isStarting = false;
  #failures = 0;
  #reason = "";
  #wasKilled = false;
  #retry: Timer | null = null;
  #lines: Line[] = [];
  #lineCount = 0;

  constructor(name: string, parts: InstanceParts) {
    this.#name = name;
    this.#parts = parts;
  }

  /** The version that answers; null if none does. */
  get serving(): Version | null {
    return this.#serving?.version ?? null;
  }

  /** See `Placed`; with the reason of the last failure. */
  get state() {
    return {
      wanted: this.#wanted?.file ?? null,
      serving: this.#serving?.version.file ?? null,
      process: this.#serving?.child.id ?? "",
      isShared: this.#serving?.child.isShared ?? false,
      failures: this.#failures,
      reason: this.#reason.slice(0, REASON_LENGTH_MAX),
      wasKilled: this.#wasKilled,
    };
  }

  get memoryBytes(): number {
    return [...this.#processes].reduce((sum, child) => sum + child.memoryBytes(), 0);
  }

  linesAfter(number: number): readonly Line[] {
    return this.#lines.filter((line) => line.number > number);
  }

  /** Sets the version that should run; null stops the service. */
  want(version: Version | null): void {
    if (isSame(version, this.#wanted)) return;
    this.#wanted = version;
    this.#failures = 0;
    this.#reason = "";
    this.#retry?.cancel();
    this.#retry = null;
    this.#look();
  }

  /** Rejects with CLOSED if the process ended meanwhile, and with UNREACHABLE if none has the request. */
  readonly ask: AskService = (what, said) => {
    const child =
      what === "fetch" || what === "tell"
        ? this.#serving?.child
        : [...this.#processes].find(({ id }) => lenientUtf8(said).startsWith(`${id}.`));
    if (child === undefined) return Promise.reject(notHere(this.#name));
    const answer = child.ask(what, said);
    const serving = this.#serving;
    if (what === "fetch" && serving?.hasAnswered === false) {
      const note = (bytes: Uint8Array) => {
        serving.hasAnswered ||= (splitHead(bytes).head as { status: number }).status < 500;
      };
      // Whoever has asked hears of errors.
      answer.then(note).catch(() => {});
    }
    return answer;
  };

  /** Ends all processes, at the latest after `withinMs`. */
  async stop(withinMs: number): Promise<void> {
    this.want(null);
    await Promise.all([...this.#processes].map((child) => child.stop(withinMs)));
  }

  #look(): void {
    const { onChange, onFatal } = this.#parts;
    const version = this.#wanted;
    if (version === null && this.#serving !== null) {
      this.#retire(this.#serving.child);
      this.#serving = null;
      onChange();
    }
    if (version === null || this.#isStarting || this.#retry !== null) return;
    if (isSame(version, this.serving)) return;
    this.#isStarting = true;
    this.#parts.starts
      .run(() => this.#start(version))
      .finally(() => {
        this.#isStarting = false;
        this.#look();
      })
      .catch(onFatal);
  }

  async #start(version: Version): Promise<void> {
    const { clock, fetch, grant, load, logger, onChange, readBody, serviceHost } = this.#parts;
    const { file, memoryBytes, settings } = version;
    const program = { name: this.#name, node: grant.member, memoryBytes, settings };
    let child: ServiceProcess | null = null;
    if (!isSame(version, this.#wanted)) return;
    try {
      const code = await load(file);
      child = serviceHost.start(
        { ...program, code, together: togetherOf(settings) },
        { fetch, readBody, onLine: (line) => this.#print(line) },
      );
      this.#processes.add(child);
      await this.#inTime(child.ready);
      await this.#compare(child);
    } catch (error) {
      if (error instanceof InvariantError) throw error;
      if (child !== null) this.#retire(child);
      if (isSame(version, this.#wanted)) this.#failed(reasonOf(error), child);
      return;
    }
    const running = { version, child, sinceMs: clock.monotonicMs(), hasAnswered: false };
    if (!isSame(version, this.#wanted)) return this.#retire(child);
    if (this.#serving !== null) this.#retire(this.#serving.child);
    this.#serving = running;
    logger.info("a service answers here", { service: this.#name, file });
    onChange();
    void child.ended.then((reason) => this.#ended(running, reason));
  }

  async #inTime(ready: Promise<void>): Promise<void> {
    const late = Promise.withResolvers<never>();
    const timer = this.#parts.clock.after(START_MS, () => {
      late.reject(
        new MyceliumError("TIMEOUT", `Cannot start: not ready after ${START_MS / 1_000} s`),
      );
    });
    await Promise.race([ready, late.promise]).finally(() => timer.cancel());
  }

  /**
   * A version that answers its front page with an error does not replace one that does better. Strangers' requests never count,
   * because they may be nonsense.
   */
  async #compare(child: ServiceProcess): Promise<void> {
    if (this.#serving === null || !(await this.#fails(child))) return;
    if (this.#serving === null || (await this.#fails(this.#serving.child))) return;
    const message =
      "Cannot use this version: its front page fails, but not that of the version before";
    throw new MyceliumError("UNREACHABLE", message);
  }

  async #fails(child: ServiceProcess): Promise<boolean> {
    const url = this.#parts.frontPage();
    if (url === null) return false;
    const request = { method: "GET", url, headers: [["user-agent", "mycelium"]], rest: "" };
    const late = Promise.withResolvers<null>();
    const timer = this.#parts.clock.after(PAGE_MS, () => late.resolve(null));
    const asked = unlessRefused(child.ask("fetch", withHead(request, EMPTY_BYTES)));
    const answer = await Promise.race([asked, late.promise]).finally(() => timer.cancel());
    if (answer === null) return false;
    const { rest, status } = splitHead(answer).head as { rest?: string; status: number };
    if (rest) await unlessRefused(child.ask("drop", utf8(rest)));
    return status >= 500;
  }

  /** The process may finish what it answers. */
  #retire(child: ServiceProcess): void {
    void child.stop(RETIRE_MS).then(() => this.#processes.delete(child));
  }

  #ended(running: Running, reason: string): void {
    this.#processes.delete(running.child);
    if (this.#serving !== running) return;
    this.#serving = null;
    const ranMs = this.#parts.clock.monotonicMs() - running.sinceMs;
    if (running.hasAnswered || ranMs >= STEADY_MS) this.#failures = 0;
    this.#failed(reason, running.child);
  }

  /** Notes a failure. Only the first line of the message is kept, because the service has printed the others. */
  #failed(message: string, child: ServiceProcess | null): void {
    const [reason = ""] = message.split("\n", 1);
    const { clock, logger, onChange } = this.#parts;
    const delayMs = Math.min(RETRY_MAX_MS, RETRY_MIN_MS * 2 ** this.#failures);
    if (child?.isExcused !== true) this.#failures++;
    this.#reason = reason;
    this.#wasKilled = child?.wasKilled ?? false;
    this.#print(`mycelium: ${reason}`);
    logger.warn("a service failed, will retry", { service: this.#name, reason, delayMs });
    this.#retry?.cancel();
    this.#retry = clock.after(delayMs, () => {
      this.#retry = null;
      this.#look();
    });
    onChange();
  }

  #print(text: string): void {
    this.#lines.push({ number: ++this.#lineCount, atMs: this.#parts.clock.wallMs(), text });
    // PERF: rarely, because it copies all of them.
    if (this.#lines.length >= 2 * LINES_MAX) this.#lines = this.#lines.slice(-LINES_MAX);
  }
}

function isSame(one: Version | null, other: Version | null): boolean {
  return one === other || JSON.stringify(one) === JSON.stringify(other);
}

export function notHere(name: string): MyceliumError {
  // Nothing was sent to a program, so the request can go elsewhere.
  return new MyceliumError("UNREACHABLE", `Cannot ask service ${name}: it does not run here`, {
    details: { sent: false },
  });
}
