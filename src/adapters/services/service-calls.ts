/** The requests between the agent and one service, in both directions, whether it has a process of its own or shares one. */

import { EMPTY_BYTES, MyceliumError, reasonOf, withHead } from "../../base/index.ts";
import type { ServiceBacking, ServiceProgram } from "../../ports/index.ts";
import { UNREAD_SIZE_BYTES_MAX } from "./confined-process.ts";
import type { Start } from "./environment.ts";
import { HttpAnswers } from "./http-answers.ts";
import type { Serve } from "./pipe.ts";

/** A service that says nothing for this long while it should answer is in an endless loop. */
const SILENT_MS = 5_000;

export class ServiceCalls {
  readonly #send: Serve;
  readonly #end: (fault: string) => void;
  readonly #answers: HttpAnswers;
  readonly #readBody: ServiceBacking["readBody"];
  /** The number of requests that the service has not answered yet. */
  #waiting = 0;
  /** Size of what the program has asked for and has not been answered yet. */
  #askedBytes = 0;
  #watch: Timer | null = null;

  /** `send` asks the service, and `end` ends it at once. */
  constructor({ fetch, readBody }: ServiceBacking, send: Serve, end: (fault: string) => void) {
    this.#send = send;
    this.#end = end;
    this.#answers = new HttpAnswers("agent", fetch, send);
    this.#readBody = readBody;
  }

  /** Whether the service has requests to answer. */
  get isAsked(): boolean {
    return this.#waiting > 0;
  }

  /** Resolves when the program is loaded. */
  async start({ code, name, node, settings }: ServiceProgram): Promise<void> {
    await this.#send("start", withHead({ name, node, settings } satisfies Start, code));
  }

  readonly ask: Serve = async (what, said) => {
    this.#waiting++;
    this.#watch ??= setTimeout(() => this.#look(), SILENT_MS);
    try {
      return await this.#send(what, said);
    } catch (error) {
      if (error instanceof MyceliumError) throw error;
      // Errors that the service's process reports are never bugs of the agent.
      const message = `Cannot ask the service: ${reasonOf(error)}`;
      throw new MyceliumError("MALFORMED", message, { cause: error });
    } finally {
      this.#waiting--;
    }
  };

  /** Answers what the service asks. */
  readonly serve: Serve = async (what, said) => {
    this.#askedBytes += said.length;
    if (this.#askedBytes > UNREAD_SIZE_BYTES_MAX) this.#end("it asked for too much at once");
    const isOfClient = (what === "rest" || what === "drop") && !this.#answers.has(said);
    try {
      return await (isOfClient ? this.#readBody(what, said) : this.#answers.serve(what, said));
    } finally {
      this.#askedBytes -= said.length;
    }
  };

  /** PERF: this check only runs while requests are waiting, and once after that. */
  #look(): void {
    this.#watch = null;
    if (this.#waiting === 0) return;
    const silent = setTimeout(() => {
      this.#end("it was in an endless loop");
    }, SILENT_MS);
    // It answers this at once, whatever its program waits for.
    const answered = this.#send("ping", EMPTY_BYTES).catch(() => undefined);
    void answered.then(() => {
      clearTimeout(silent);
      this.#watch ??= setTimeout(() => this.#look(), SILENT_MS);
    });
  }
}
