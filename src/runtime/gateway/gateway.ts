/**
 * SQL over the network: Hrana 2 and 3 over HTTP with JSON. The agent serves it on PORT and on the Unix socket.
 * Source: Hrana 3, "Hrana over HTTP".
 *
 * Order for each request: check path, token and limits, read the body, take the stream, run, answer. Nothing runs
 * before all checks have passed.
 */

import { messageOf, SharedRoom } from "../../base/index.ts";
import type { SqlEndpoint } from "../../domain/api/index.ts";
import {
  type CursorRequest,
  encodeCursorHead,
  encodePipeline,
  type PipelineRequest,
  parseCursor,
  parseExecute,
  parsePipeline,
  parseSingleBatch,
  ResponseBudget,
  type StreamRequest,
} from "../../domain/hrana/index.ts";
import { OWNER } from "../../ports/index.ts";
import {
  BodyReader,
  hranaErrorOf,
  jsonResponse,
  Refusal,
  refusalResponse,
  streamOf,
} from "./body.ts";
import { ChangeStreams } from "./change-streams.ts";
import { openCursor } from "./cursor.ts";
import {
  Authorizer,
  CONSISTENCY_HEADER,
  endpointOf,
  type GatewayRole,
  parseConsistency,
  preflight,
  REQUEST_ID_HEADER,
  RequestIdSource,
  type RequestOrigin,
  senderOf,
  withCors,
} from "./http-request.ts";
import { DEFAULT_LIMITS, type GatewayDependencies, type GatewayLimits } from "./options.ts";
import { runPipeline, runRequest } from "./pipeline.ts";
import { type SocketHost, type SocketPeer, SocketSession } from "./socket-session.ts";
import type { Call } from "./stream.ts";
import { StreamTable, type TakenStream } from "./stream-table.ts";

export class SqlGateway {
  readonly #dependencies: GatewayDependencies;
  readonly #limits: GatewayLimits;
  readonly #authorizer: Authorizer;
  readonly #bodies: BodyReader;
  readonly #ids: RequestIdSource;
  readonly #streams: StreamTable;
  readonly #changes: ChangeStreams;
  readonly #sessions = new Set<SocketSession>();
  /** Limits the number of requests in progress. */
  readonly #room: SharedRoom;
  readonly #answers: SharedRoom;
  #closed = false;

  constructor(dependencies: GatewayDependencies) {
    const { authorize, clock, collectGarbage = () => {}, logger, secret, sql } = dependencies;
    this.#dependencies = dependencies;
    this.#limits = { ...DEFAULT_LIMITS, ...dependencies.limits };
    this.#authorizer = new Authorizer(authorize, clock);
    this.#bodies = new BodyReader(this.#limits, collectGarbage, clock);
    this.#room = new SharedRoom(this.#limits.inFlightMax);
    this.#answers = new SharedRoom(this.#limits.answersBytesMax);
    this.#ids = new RequestIdSource(secret);
    this.#streams = new StreamTable({ sql, clock, logger, secret, limits: this.#limits });
    this.#changes = new ChangeStreams(sql, clock, this.#limits);
  }

  get streamCount(): number {
    return this.#streams.count;
  }

  /** Answers a request. Rejects only on a bug. */
  handle(request: Request, origin: RequestOrigin): Promise<Response> {
    const { corsOrigins = [] } = this.#dependencies;
    // PERF: most nodes have no such origins.
    if (corsOrigins.length === 0) return this.#answer(request, origin);
    const early = preflight(request, corsOrigins);
    if (early !== null) return Promise.resolve(early);
    return this.#answer(request, origin).then((one) => withCors(one, request, corsOrigins));
  }

  async #answer(request: Request, origin: RequestOrigin): Promise<Response> {
    try {
      const endpoint = endpointOf(request);
      if (typeof endpoint === "object") return new Response(endpoint.text);
      const header = request.headers.get("authorization");
      const roleNow = () => this.#authorizer.roleOf(header, origin);
      const role = roleNow();
      const call = this.#callOf(request, origin, roleNow);
      return await this.#admit(call.sender, () =>
        endpoint === "changes"
          ? this.#changes.open(request, call.sender, roleNow)
          : this.#serve(request, endpoint, role, call),
      );
    } catch (error) {
      const { code } = hranaErrorOf(error);
      this.#dependencies.metrics.count("mycelium_sql_refused_total", 1, { code });
      return refusalResponse(error);
    }
  }

  /** Makes all tokens be checked again. */
  forgetTokens(): void {
    this.#authorizer.forget();
  }

  /** Refuses new requests and rolls back open transactions. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#changes.close();
    const sessions = [...this.#sessions].map((session) => session.stop());
    await Promise.all([this.#streams.closeAll(), ...sessions]);
  }

  /**
   * Returns a function that starts the session when the request has become a WebSocket. Throws Refusal if it must not,
   * because of a wrong header. The token comes in the client's hello.
   */
  connect(request: Request, origin: RequestOrigin): (peer: SocketPeer) => SocketSession {
    // The session checks the token that its client has sent last.
    const call = this.#callOf(request, origin, () => {});
    return (peer) => this.#begin(call, origin, peer);
  }

  #begin(call: Call, origin: RequestOrigin, peer: SocketPeer): SocketSession {
    const client = new AbortController();
    const host: SocketHost = {
      clock: this.#dependencies.clock,
      limits: this.#limits,
      // The client is not known before its hello, so the ids of its writes are always generated here.
      call: { ...call, request: client, ids: this.#ids.forPipeline(null, "") },
      roleOf: (token) => this.#authorizer.roleOf(token === null ? null : `Bearer ${token}`, origin),
      openStream: (role, sender, texts) => this.#streams.open(role, sender, texts),
      hold: (sizeBytes, client) => this.#bodies.hold(sizeBytes, client),
      admit: (client, work) => this.#admit(client, work),
      failed: (error) => {
        this.#dependencies.logger.error("sql socket failed", { reason: messageOf(error) });
      },
      ended: () => {
        this.#sessions.delete(session);
        client.abort();
      },
    };
    const session = new SocketSession(host, peer);
    this.#sessions.add(session);
    return session;
  }

  async #admit<T>(client: string, work: () => Promise<T>): Promise<T> {
    if (this.#closed) {
      throw new Refusal("CLOSED", "Cannot run SQL: this node is stopping; ask another");
    }
    if (!this.#room.take(client, 1)) {
      throw new Refusal(
        "OVERLOADED",
        "Cannot run SQL: too many requests are being served; try again later",
      );
    }
    try {
      return await work();
    } finally {
      this.#room.give(client, 1);
    }
  }

  #serve(
    request: Request,
    endpoint: Exclude<SqlEndpoint, "changes">,
    role: GatewayRole,
    call: Call,
  ): Promise<Response> {
    const answer = <Asked>(
      parse: (json: unknown) => Asked,
      run: (asked: Asked, role: GatewayRole, call: Call) => Promise<Response>,
    ) =>
      this.#bodies.serve(request, call.sender, parse, (asked) => {
        // The client decides when its body ends.
        call.checkToken();
        return run.call(this, asked, role, call);
      });
    if (endpoint === "pipeline") return answer(parsePipeline, this.#pipeline);
    if (endpoint === "cursor") return answer(parseCursor, this.#cursor);
    return answer(endpoint === "execute" ? parseExecute : parseSingleBatch, this.#single);
  }

  /** Hrana 1 over HTTP: a single request on its own stream. Its error becomes the HTTP status. */
  async #single(request: StreamRequest, role: GatewayRole, call: Call): Promise<Response> {
    const budget = new ResponseBudget(this.#limits.response, call);
    const run = async ({ stream }: TakenStream) => {
      const only = { ...call, endsStream: true };
      return { result: await runRequest(stream, request, only, budget), closed: true };
    };
    const { result } = await this.#onStream(null, role, call, run, budget);
    return jsonResponse(result, budget, this.#turnOf(call));
  }

  #turnOf({ sender }: Call) {
    return () => this.#streams.turn(sender);
  }

  #callOf(request: Request, { isOwner }: RequestOrigin, checkToken: Call["checkToken"]): Call {
    const { headers } = request;
    const sender = senderOf(headers.get("authorization"));
    return {
      request,
      consistency: parseConsistency(headers.get(CONSISTENCY_HEADER)),
      ids: this.#ids.forPipeline(headers.get(REQUEST_ID_HEADER), sender),
      sender: isOwner === true ? OWNER : sender,
      checkToken,
      answers: this.#answers,
    };
  }

  async #pipeline(
    { baton, requests }: PipelineRequest,
    role: GatewayRole,
    call: Call,
  ): Promise<Response> {
    const { clock, collectGarbage, metrics } = this.#dependencies;
    const startedMs = clock.monotonicMs();
    const budget = new ResponseBudget(this.#limits.response, call);
    const run = ({ stream }: TakenStream) => runPipeline(stream, requests, call, budget);
    const { result, baton: nextBaton } = await this.#onStream(baton, role, call, run, budget);
    metrics.observeSeconds(
      "mycelium_sql_pipeline_seconds",
      (clock.monotonicMs() - startedMs) / 1e3,
    );
    const text = encodePipeline(nextBaton, result);
    return jsonResponse(text, budget, this.#turnOf(call), collectGarbage);
  }

  async #cursor({ baton, steps }: CursorRequest, role: GatewayRole, call: Call): Promise<Response> {
    const open = async ({ stream }: TakenStream) => {
      const own = { clock: this.#dependencies.clock, limits: this.#limits };
      return { result: await openCursor(stream, steps, call, own), closed: false };
    };
    const { result, baton: nextBaton } = await this.#onStream(baton, role, call, open);
    const headers = { "content-type": "application/x-ndjson" };
    const pieces = result.pieces(encodeCursorHead(nextBaton));
    return new Response(streamOf(pieces, result.close, this.#turnOf(call)), { headers });
  }

  /** Runs requests on a stream, and keeps it for the next ones unless it was closed, its client left or a bug showed. */
  async #onStream<T>(
    baton: string | null,
    role: GatewayRole,
    { request, sender }: Call,
    run: (taken: TakenStream) => Promise<{ readonly result: T; readonly closed: boolean }>,
    budget?: ResponseBudget,
  ): Promise<{ readonly result: T; readonly baton: string | null }> {
    const taken = this.#streams.take(baton, role, sender);
    let kept = false;
    try {
      const { result, closed } = await run(taken);
      // PERF: only a stream with state has read the signal already.
      const hasLeft = taken.stream.hasState && request.signal.aborted;
      kept = !closed && !hasLeft && !this.#closed;
      return { result, baton: kept ? this.#streams.keep(taken) : null };
    } catch (error) {
      budget?.end();
      throw error;
    } finally {
      if (!kept) await this.#streams.drop(taken);
      this.#dependencies.metrics.gauge("mycelium_sql_streams", this.#streams.count);
    }
  }
}
