/**
 * The process of a service. Everything that it may not do has been taken from it before it starts (`native/confine.h`). Its
 * program and all requests come from the agent, through one stream.
 */

import { type AskHttp, EMPTY_BYTES, fromUtf8, splitHead } from "../../base/index.ts";
import { serveAgent } from "./agent-stream.ts";
import { type Environment, environmentOf, type Start } from "./environment.ts";
import { HttpAnswers } from "./http-answers.ts";
import { ServiceSocket } from "./service-socket.ts";
import { TYPED_RESPONSE, UNPACKING_FETCH } from "./web-globals.ts";

/** Exit status when the module's run() has thrown an error. */
export const STATUS_RUN_FAILED = 83;
/** Status of a closed WebSocket (registered with IANA). */
const RESTARTING = 1012;
/** Time that run() has to end when its signal is aborted. */
const RUN_END_MS = 1_000;

/** The default export of a service's module. It has one of these functions at least. */
interface Service {
  fetch?(request: Request, env: Environment, context: Context): Response | Promise<Response>;
  /** Does background work that no request has asked for. It should end when the signal is aborted. */
  run?(env: OwnEnvironment, signal: AbortSignal): void | Promise<void>;
}
type OwnEnvironment = ReturnType<typeof environmentOf>;

/** The third argument of fetch(), as Cloudflare's Workers have it. */
interface Context {
  /** The process does not end before `work` has. */
  waitUntil(work: Promise<unknown>): void;
  passThroughOnException(): void;
}

/** Resolves with the module, because the router of itty-router has every method, and `await` would call its then(). */
async function load(name: string, program: Uint8Array): Promise<{ readonly default?: Service }> {
  const path = `service:${name}`;
  const contents = fromUtf8(program);
  Bun.plugin({
    name: "service",
    setup: (build) => void build.module(path, () => ({ contents, loader: "js" })),
  });
  try {
    return await import(path);
  } catch (error) {
    console.error(traceOf(error));
    if ((error as NodeJS.ErrnoException).syscall !== "listen") throw error;
    throw new Error(
      "a service cannot listen: it needs `export default { fetch(request) { ... } }`",
    );
  }
}

/** Whether the service really has this function. A router may make one up for any name that is read from it. */
function offers(service: unknown, name: string): boolean {
  return name in Object(service) && typeof Object(service)[name] === "function";
}

/** The environment variables of this process, or of this thread in a shared one. */
type Variables = Record<string, string | undefined>;
type LoadManagers = () => Promise<NonNullable<Service["run"]>>;

/** One service. In a shared process it has a thread of its own, and all that ends "the process" here ends only that. */
export class ServiceMain {
  readonly #id: string;
  readonly #answers: HttpAnswers;
  readonly #stopping = new AbortController();
  /** The incoming data of each request that asked for a WebSocket. */
  readonly #received = new WeakMap<Request, ReadableStream<Uint8Array>>();
  readonly #sockets = new Set<ServiceSocket>();
  #service: Service = {};
  #environment: OwnEnvironment | null = null;
  /** Requests of the agent that are not answered yet, and work after them. */
  #waiting = 0;
  #running: Promise<void> = Promise.resolve();
  readonly #context: Context = {
    waitUntil: (work) => void this.#finish(work).catch((error) => console.error(traceOf(error))),
    passThroughOnException: () => undefined,
  };

  readonly #managers: LoadManagers;
  readonly #variables: Variables;

  /** `id` is the id of its `ServiceProcess`, and `ask` sends a request to the agent. */
  constructor(id: string, ask: AskHttp, managers: LoadManagers, variables: Variables) {
    globalThis.Response = TYPED_RESPONSE;
    globalThis.fetch = UNPACKING_FETCH;
    this.#id = id;
    this.#variables = variables;
    this.#managers = managers;
    this.#answers = new HttpAnswers(
      id,
      (request, received) => {
        if (received !== null) this.#received.set(request, received);
        return this.#fetch(request);
      },
      ask,
    );
  }

  /** Ends the process once everything is answered. */
  stop(): void {
    this.#stopping.abort();
    // Clients connect again, and reach the process that replaces this one.
    for (const socket of [...this.#sockets]) socket.close(RESTARTING, "restarting");
    // The last answer must get out first.
    if (this.#waiting === 0 && this.#answers.openCount === 0) {
      const end = () => setTimeout(() => process.exit(0), 10);
      void Promise.race([this.#running, Bun.sleep(RUN_END_MS)]).then(end);
    }
  }

  readonly serve = (what: string, said: Uint8Array): Promise<Uint8Array> =>
    this.#finish(this.#serve(what, said));

  async #serve(what: string, said: Uint8Array): Promise<Uint8Array> {
    if (what === "start") await this.#start(said);
    else if (what === "tell") this.#environment?.peers.receive(fromUtf8(said));
    else return await this.#answers.serve(what, said);
    return EMPTY_BYTES;
  }

  async #finish<T>(work: Promise<T>): Promise<T> {
    this.#waiting++;
    try {
      return await work;
    } finally {
      this.#waiting--;
      if (this.#stopping.signal.aborted) this.stop();
    }
  }

  async #start(said: Uint8Array): Promise<void> {
    const { content, head } = splitHead(said);
    const start = head as Start;
    Object.assign(this.#variables, start.settings);
    // Only the managers have no program of their own.
    const { default: service } =
      content.length === 0
        ? { default: { run: await this.#managers() } }
        : await load(start.name, content);
    if (!offers(service, "fetch") && !offers(service, "run")) {
      throw new Error("its module has no `export default { fetch(request) { ... } }`");
    }
    if (offers(service, "scheduled")) {
      console.error("mycelium: scheduled() is never called; do such work in run(env, signal)");
    }
    this.#service = service as Service;
    this.#environment = environmentOf(
      start,
      this.#id,
      (request) => this.#answers.fetch(request),
      (request) => this.#upgrade(request),
    );
    // After the answer to the agent.
    if (offers(service, "run")) setTimeout(() => (this.#running = this.#run()), 0);
  }

  #upgrade(request: Request): ReturnType<Environment["upgradeWebSocket"]> {
    const received = this.#received.get(request);
    if (received === undefined) throw new TypeError("the client has not asked for a WebSocket");
    const socket = new ServiceSocket(received);
    this.#sockets.add(socket);
    socket.addEventListener("close", () => this.#sockets.delete(socket));
    const [protocol = ""] = request.headers.get("sec-websocket-protocol")?.split(/\s*,\s*/) ?? [];
    const headers = protocol === "" ? {} : { "sec-websocket-protocol": protocol };
    return { socket, response: new Response(socket.body, { status: 101, headers }) };
  }

  /** If it fails, the process ends, and is started again after a pause. */
  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    try {
      await this.#service.run?.(this.#environment as OwnEnvironment, signal);
    } catch (error) {
      if (signal.aborted) return;
      console.error(traceOf(error));
      process.exit(STATUS_RUN_FAILED);
    }
  }

  /** Whatever fails here, the process goes on: strangers can send anything. */
  async #fetch(request: Request): Promise<Response> {
    if (typeof this.#service.fetch !== "function") {
      return new Response("This service works in the background and has no pages\n", {
        status: 404,
      });
    }
    try {
      const environment = this.#environment as Environment;
      const answer = await this.#service.fetch(request, environment, this.#context);
      if (!(answer instanceof Response)) throw new TypeError("fetch() returned no Response");
      return answer;
    } catch (error) {
      console.error(traceOf(error));
      return new Response("The service failed\n", { status: 500 });
    }
  }
}

/** Returns an error's trace without the source lines that Bun would print, and without this executable's functions. */
export function traceOf(error: unknown): unknown {
  return error instanceof Error ? error.stack?.replace(/\n.*\/\$bunfs\/.*/g, "") : error;
}

/** The process of a single service. `managers`: the program of the network's own managers. */
export function runService(managers: LoadManagers, variables: Variables): Promise<void> {
  return serveAgent((ask) => {
    const main = new ServiceMain(String(process.pid), ask, managers, variables);
    process.on("SIGTERM", () => main.stop());
    return main.serve;
  });
}
