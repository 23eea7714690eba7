/** One end of a stream between an agent and a service: answers the HTTP requests of the other end (`base/relayed-http.ts`). */

import {
  type AskHttp,
  decodeAnswer,
  decodeRequest,
  EMPTY_BYTES,
  encodeAnswer,
  encodeRequest,
  OpenBodies,
} from "../../base/index.ts";

const TIMERS = {
  after: (delayMs: number, run: () => void) => {
    const timer = setTimeout(run, delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
};

/** Answers a request. `socket` is the client's data if the request is for a WebSocket. */
export type Fetch = (
  request: Request,
  socket: ReadableStream<Uint8Array> | null,
) => Promise<Response>;

export class HttpAnswers {
  readonly #fetch: Fetch;
  /** The other end. */
  readonly #ask: AskHttp;
  readonly #bodies: OpenBodies;

  /** `owner`: the first word in the ids of bodies. The rest cannot be guessed: any member may ask for a body that it knows. */
  constructor(owner: string, fetch: Fetch, ask: AskHttp) {
    this.#fetch = fetch;
    this.#ask = ask;
    this.#bodies = new OpenBodies(TIMERS, () => `${owner}.${crypto.randomUUID()}`);
  }

  /** The number of bodies that the other end has not read yet. */
  get openCount(): number {
    return this.#bodies.count;
  }

  has(body: Uint8Array): boolean {
    return this.#bodies.has(body);
  }

  async serve(what: string, said: Uint8Array): Promise<Uint8Array> {
    if (what === "rest" || what === "drop") return this.#bodies.read(what, said);
    if (what !== "fetch") return EMPTY_BYTES;
    // Programs end their event streams when the request's signal says that the client has left.
    const leaving = new AbortController();
    const { request, socket } = decodeRequest(said, this.#ask, leaving.signal);
    return encodeAnswer(await this.#fetch(request, socket), this.#bodies, () => leaving.abort());
  }

  /** Sends a request to the other end, and returns its answer. */
  async fetch(request: Request): Promise<Response> {
    return decodeAnswer(
      await this.#ask("fetch", await encodeRequest(request, this.#bodies)),
      this.#ask,
    );
  }
}
