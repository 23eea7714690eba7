/**
 * The agent's HTTP servers: on PORT for clients with a token, new nodes and health checks, and on a Unix socket for the
 * node's owner, who needs none.
 */

import { chmodSync, rmSync } from "node:fs";
import { CrowdWatch } from "../../adapters/host/index.ts";
import {
  isLoopback,
  MyceliumError,
  messageOf,
  RateLimit,
  type RelayedRequest,
  SharedRoom,
  sourceOf,
} from "../../base/index.ts";
import {
  type Answer,
  type Question,
  REQUESTS,
  type RequestName,
  type RequestRow,
  requestsAt,
} from "../../domain/api/index.ts";
import type { SqlTokenClaims } from "../../domain/identity/index.ts";
import type { Host } from "../../ports/index.ts";
import {
  isEndpoint,
  pathOf,
  type RequestOrigin,
  refusalResponse,
  type SqlGateway,
  senderOf,
} from "../../runtime/gateway/index.ts";
import { type NewAct, OWNER } from "./acts.ts";
import { freePort, portError } from "./free-port.ts";
import { pageResponse, wantsPage } from "./page.ts";
import { bodyOf, errorResponse, jsonResponse, refusal, whileAllowed } from "./responses.ts";
import { ServiceSocket } from "./service-socket.ts";
import {
  clientOf,
  type OpenSocket,
  SOCKETS,
  type SocketClient,
  upgradeToService,
  upgradeToSql,
  wantsSocket,
  wantsSqlSocket,
} from "./web-sockets.ts";

/** A request that waits for a quorum sends nothing for some time. */
const IDLE_TIMEOUT_S = 60;
/** Missing in Bun's types for Unix sockets, but needed: Bun cuts off answers after 10 s, whatever server.timeout() says. */
const LOCAL_TIMEOUT: object = { idleTimeout: 0 };
/** Header that names the shard for SQL. Without it the tables decide. */
const SHARD_HEADER = "mycelium-shard";
/** Services may get more than fits into memory. All others read at most what they need. */
const BODY_SIZE_MAX = Number.MAX_SAFE_INTEGER;
/**
 * Limit per address for request bodies from strangers. A join costs two signature checks and some reads; this is
 * enough for a whole rack that is switched on.
 */
const BODIES_PER_SECOND_MAX = 20;
/**
 * Limit per address for refused requests. Further answers are delayed by a second, so that repeating them cannot keep
 * a node busy.
 */
const REFUSALS_PER_SECOND_MAX = 100;
const LATE_MS = 1_000;
/** Logs that are followed, and files that are copied, by all clients with tokens. */
const LONG_ANSWERS_MAX = 64;
/**
 * Bun handles all requests that a connection has sent in one turn of the event loop. These can be thousands, during
 * which the node would not talk to its peers for seconds. After this many the rest waits for the next turn, and Bun
 * closes connections that send a request before they have the last answer.
 */
const ANSWERS_PER_TURN_MAX = 64;

export interface HttpHandlers {
  /** Finds the gateway for the named shard, or by the tables in the SQL. Throws BAD_ARGUMENT. */
  readonly gatewayOf: (shard: string | null, url: string) => SqlGateway;
  /** Null if clients with tokens can be answered at once, else resolves when they can. See `System.settled`. */
  readonly settled: () => Promise<void> | null;
  /** Throws unless a client on PORT may send a request, and returns what its token says: see `Admission.assertMay`. */
  readonly assertMay: (
    may: RequestRow["may"],
    header: string | null,
    address: () => string,
  ) => SqlTokenClaims;
  /** Called after each request that changes something. */
  readonly acted: (act: NewAct) => void;
  /** Answers requests of the request table. */
  readonly ask: <N extends RequestName>(
    name: N,
    question: Question<N>,
    token?: SqlTokenClaims,
  ) => Promise<Answer<N>>;
  /** Passes a request to a service. Returns null if there is none at this path or, if `path` is null, with the request's host name. */
  readonly serve: (
    request: RelayedRequest,
    path: string | null,
    addressOf?: () => string,
  ) => Promise<Response> | null;
}

/** Where programs on this machine connect, for a server on all addresses. */
const LOOPBACK: Readonly<Record<string, readonly string[]>> = {
  "0.0.0.0": ["127.0.0.1"],
  "::": ["127.0.0.1", "::1"],
};

interface Listener {
  readonly host: string;
  readonly port: number;
}

type Server = Bun.Server<OpenSocket>;
/** Undefined for a request that became a WebSocket. */
type Reply = Promise<Response | undefined> | Response | undefined;

export class HttpServer {
  readonly #handlers: HttpHandlers;
  readonly #wantsTlsOn: (port: number) => void;
  readonly #host: Host;
  readonly #bodies = new RateLimit(BODIES_PER_SECOND_MAX);
  readonly #refusals = new RateLimit(REFUSALS_PER_SECOND_MAX);
  readonly #longAnswers = new SharedRoom(LONG_ANSWERS_MAX);
  #servers: Server[] = [];
  #crowd: CrowdWatch | null = null;
  /** The server for other machines, once it has a certificate. */
  #secured: { readonly listener: Listener; server: Server | null } | null = null;
  /** At least as many as in this turn. PERF: a callback per turn to count them exactly would cost each small request. */
  #answersThisTurn = 0;

  /** `wantsTlsOn` is called with the port on which other machines must speak TLS; 0 if they need not. */
  constructor(handlers: HttpHandlers, host: Host, wantsTlsOn: (port: number) => void) {
    this.#wantsTlsOn = wantsTlsOn;
    this.#handlers = handlers;
    this.#host = host;
  }

  /**
   * Throws PORT_TAKEN. Returns the port in use. If `isSecured`, HTTP is only for this machine, and others get an answer after
   * `secure()`.
   */
  listen(host: string, port: number, isSecured: boolean): number {
    const isForOthers = isSecured && !isLoopback(host);
    const hosts = isForOthers ? (LOOPBACK[host] ?? []) : [host];
    // Servers that share a port would share it with another agent of the same user, too.
    const found = isForOthers ? freePort(host, port) : port;
    const servers = hosts.map((one) => this.#open({ host: one, port: found }, [], isForOthers));
    const used = servers[0]?.port ?? found;
    if (isForOthers) this.#secured = { listener: { host, port: used }, server: null };
    this.#wantsTlsOn(isForOthers ? used : 0);
    this.#crowd = new CrowdWatch({ ...this.#host, port: used });
    return used;
  }

  /** Answers other machines with these certificates from now on. Requests that are under way finish. */
  secure(tls: Bun.TLSOptions[]): void {
    if (this.#secured === null) return;
    const { listener, server: before } = this.#secured;
    this.#secured.server = this.#open(listener, tls, true);
    void before?.stop();
  }

  #open({ host, port }: Listener, tls: Bun.TLSOptions[], isShared: boolean): Server {
    try {
      const server = Bun.serve({
        hostname: host,
        port,
        reusePort: isShared,
        ...(tls.length > 0 && { tls }),
        idleTimeout: IDLE_TIMEOUT_S,
        maxRequestBodySize: BODY_SIZE_MAX,
        fetch: (request, server) => {
          const address = () => server.requestIP(request)?.address ?? "";
          const answer = this.#answer(request, server, { local: false, address });
          return this.#paced(answer, request, address);
        },
        websocket: SOCKETS,
        error: (error) => this.#failed(error),
      });
      this.#servers.push(server);
      return server;
    } catch (error) {
      throw portError(host, port, error);
    }
  }

  /** The caller has locked the state directory, so an existing socket at `path` belongs to a dead agent. */
  listenLocal(path: string): void {
    rmSync(path, { force: true });
    // Set before the socket is created, so that others can never open it.
    const umask = process.umask(0o177);
    try {
      const server = Bun.serve({
        unix: path,
        ...LOCAL_TIMEOUT,
        maxRequestBodySize: BODY_SIZE_MAX,
        fetch: (request, server) => this.#answer(request, server, { local: true, isOwner: true }),
        websocket: SOCKETS,
        error: (error) => this.#failed(error),
      });
      this.#servers.push(server);
    } finally {
      process.umask(umask);
    }
    chmodSync(path, 0o600);
  }

  /** Refuses new requests and lets running ones finish. */
  async close(): Promise<void> {
    await Promise.all(this.#servers.map((server) => server.stop()));
    this.#servers = [];
  }

  /** Closes all remaining connections. */
  async cut(): Promise<void> {
    this.#crowd?.stop();
    await Promise.all(this.#servers.map((server) => server.stop(true)));
    this.#servers = [];
  }

  #paced(answer: Reply, request: Request, address: () => string): Reply {
    this.#answersThisTurn++;
    if (this.#answersThisTurn === ANSWERS_PER_TURN_MAX / 2) {
      setImmediate(() => (this.#answersThisTurn = 0));
    }
    if (answer === undefined) return answer;
    const answered = Promise.resolve(answer).then((one) => this.#lateIfMany(one, request, address));
    if (this.#answersThisTurn <= ANSWERS_PER_TURN_MAX) return answered;
    const nextTurn = new Promise<void>((resolve) => setImmediate(resolve));
    return Promise.all([answered, nextTurn]).then(([response]) => response);
  }

  /** Delays the answer if this address had too many refusals. `address` is only called after a refusal. */
  #lateIfMany(response: Response | undefined, request: Request, address: () => string): Reply {
    const { clock } = this.#host;
    if (response === undefined || response.status < 400) return response;
    // Without a known length the client could send its body for ever. Small pieces would keep this thread busy.
    if (request.headers.has("transfer-encoding")) response.headers.set("connection", "close");
    if (this.#refusals.admits(sourceOf(address()), clock.monotonicMs())) return response;
    return new Promise((resolve) => clock.after(LATE_MS, () => resolve(response)));
  }

  #answer(request: Request, server: Server, origin: RequestOrigin): Reply {
    const path = pathOf(request.url);
    const isSql = path === "/v3/pipeline" || isEndpoint(path) || wantsSqlSocket(request, path);
    // On "/" the gateway only has a greeting, and WebSockets. PERF: services come before the table of requests, which takes longer.
    const isFree = !isSql || (path === "/" && !wantsSocket(request));
    const served = this.#serve(request, isFree ? path : null, server, origin);
    if (served !== null) return served.catch(refusal);
    if (wantsPage(request, path)) return pageResponse();
    if (!isSql) return this.#ask(request, path, server, origin);
    const settled = origin.local ? null : this.#handlers.settled();
    const client = wantsSqlSocket(request, path) ? clientOf(origin) : null;
    if (settled === null) return this.#sql(request, client, server, origin);
    return settled.then(() => this.#sql(request, client, server, origin));
  }

  #serve(request: Request, path: string | null, server: Server, origin: RequestOrigin) {
    const { serve } = this.#handlers;
    const { address } = origin;
    if (!wantsSocket(request)) return serve(request, path, address);
    const client = clientOf(origin);
    const socket = new ServiceSocket();
    const answer = serve(socket.requestOf(request), path, address);
    return answer?.then((one) => upgradeToService(request, server, client, socket, one)) ?? null;
  }

  /** Answers a request according to the request table. */
  async #ask(
    request: Request,
    path: string,
    server: Server,
    { address, local }: RequestOrigin,
  ): Promise<Response> {
    const here = requestsAt(path);
    const wanted = request.method === "HEAD" ? "GET" : request.method;
    const found = here.find(({ method }) => method === wanted);
    if (found === undefined) return noSuchRequest(request.method, path, here);
    const { body, forViewers, may, waitMs }: RequestRow = REQUESTS[found.name];
    let asker: SqlTokenClaims | undefined;
    const token = request.headers.get("authorization");
    const check = () => {
      if (local || may === "anyone") return;
      asker = this.#handlers.assertMay(may, token, address ?? (() => ""));
    };
    const answer = async () => {
      const sent = body && { body: await bodyOf(request, body, check) };
      const question = { ...found.words, ...sent };
      const note = (refusal: string) => {
        if (wanted === "GET" || may === "anyone") return;
        const by = asker === undefined ? OWNER : `token ${asker.id}`;
        const from = { by, address: address?.() ?? "" };
        this.#handlers.acted({
          ...found,
          request: found.name,
          body: question.body,
          ...from,
          refusal,
        });
      };
      try {
        const given = await this.#handlers.ask(
          found.name,
          question as Question<RequestName>,
          asker,
        );
        note("");
        if (given instanceof Response) return given;
        const isMasked = asker?.mode === "viewer" && forViewers !== undefined;
        return jsonResponse(isMasked ? forViewers(given as never) : given);
      } catch (error) {
        note(messageOf(error));
        throw error;
      }
    };
    try {
      if (may === "anyone" && !local) {
        if (address !== undefined && body !== undefined) this.#admitBodyFrom(address());
        return await answer();
      }
      // Until then a revoked token would still be valid.
      if (!local) await this.#handlers.settled();
      check();
      // No time limit: copying a large database can take long.
      server.timeout(request, 0);
      return await (local || waitMs !== null ? answer() : this.#long(token, check, answer));
    } catch (error) {
      return refusal(error);
    }
  }

  /** Sends an answer that can take hours, such as a log. One client cannot have all of the room for them. */
  async #long(
    token: string | null,
    check: () => void,
    answer: () => Promise<Response>,
  ): Promise<Response> {
    const client = senderOf(token);
    if (!this.#longAnswers.take(client, 1)) {
      const message = "Cannot answer now: too many long answers are under way; end some of them";
      throw new MyceliumError("OVERLOADED", message);
    }
    const ended = () => this.#longAnswers.give(client, 1);
    try {
      return whileAllowed(await answer(), { check, clock: this.#host.clock, ended });
    } catch (error) {
      ended();
      throw error;
    }
  }

  #admitBodyFrom(address: string): void {
    if (this.#bodies.admits(sourceOf(address), this.#host.clock.monotonicMs())) return;
    const message = "Cannot answer now: this address asks too often; try again in a second";
    throw new MyceliumError("OVERLOADED", message);
  }

  /** `client` is null unless the request is for a WebSocket. */
  #sql(request: Request, client: SocketClient | null, server: Server, origin: RequestOrigin) {
    try {
      const gateway = this.#handlers.gatewayOf(request.headers.get(SHARD_HEADER), request.url);
      if (client !== null) return upgradeToSql(request, server, client, gateway, origin);
      return gateway.handle(request, origin);
    } catch (error) {
      return refusalResponse(error);
    }
  }

  #failed(error: unknown): Response {
    this.#host.logger.error("http request failed", { reason: messageOf(error) });
    return errorResponse(500, "INTERNAL", "Cannot answer: an internal error; see this node's log");
  }
}

function noSuchRequest(
  method: string,
  path: string,
  here: ReturnType<typeof requestsAt>,
): Response {
  const what = `Cannot serve ${method} ${path.slice(0, 200)}`;
  if (here.length === 0)
    return errorResponse(404, "BAD_ARGUMENT", `${what}: there is no such path`);
  const needed = here.map((one) => one.method).join(" or ");
  return errorResponse(405, "BAD_ARGUMENT", `${what}: needed ${needed}`);
}
