/**
 * Reads the parts of an HTTP request other than its body: which row of the request table it asks for, how fresh its reads must be, the ids
 * of its writes, whether a web page may see the answer, and who sends it.
 */

import { createHash, createHmac } from "node:crypto";
import { asRequestId, parseDurationMs, type RequestId } from "../../base/index.ts";
import { SQL_REQUESTS } from "../../domain/api/index.ts";
import type { Clock, Consistency } from "../../ports/index.ts";
import { Refusal } from "./body.ts";
import type { Authorize } from "./options.ts";

const ENDPOINTS = new Map(
  Object.entries(SQL_REQUESTS).map(([name, { does }]) => {
    const [method = "", path = ""] = name.split(" ");
    return [path, { method, does }];
  }),
);

export function isEndpoint(pathname: string): boolean {
  return ENDPOINTS.has(pathname);
}

/** Throws Refusal: 404, and 405 for another method than the path's. */
export function endpointOf({ method, url }: Request) {
  const endpoint = ENDPOINTS.get(pathOf(url));
  if (endpoint === undefined) {
    throw new Refusal(
      "NOT_FOUND",
      "Cannot serve this path: SQL is served as Hrana with JSON at /v2/pipeline, /v3/pipeline and /v3/cursor, and changes of tables at /v1/changes",
    );
  }
  if (method === endpoint.method || (method === "HEAD" && typeof endpoint.does === "object")) {
    return endpoint.does;
  }
  throw new Refusal("METHOD_NOT_ALLOWED", `Cannot serve this request: needed ${endpoint.method}`);
}

/** The path of a URL. PERF: a tenth of the cost of `new URL`, on the way of every request. */
export function pathOf(url: string): string {
  const start = url.indexOf("/", url.indexOf("://") + 3);
  if (start < 0) return "/";
  const query = url.indexOf("?", start);
  return query < 0 ? url.slice(start) : url.slice(start, query);
}

/** Parses the query of a URL. `new URL` is not used, because it throws for some Host headers that a client can send. */
export function queryOf(url: string): URLSearchParams {
  const start = url.indexOf("?");
  return new URLSearchParams(start < 0 ? "" : url.slice(start));
}

// The header by which a client chooses how fresh its reads must be.

export const CONSISTENCY_HEADER = "mycelium-consistency";

const STRONG: Consistency = { level: "strong" };
const LOCAL: Consistency = { level: "local" };

/** `strong` (the default), `bounded=500ms` or `local`. Throws Refusal 400. */
export function parseConsistency(header: string | null): Consistency {
  if (header === null || header === "strong") return STRONG;
  if (header === "local") return LOCAL;
  const maxStaleMs = header.startsWith("bounded=") ? parseDurationMs(header.slice(8)) : null;
  if (maxStaleMs !== null) return { level: "bounded", maxStaleMs };
  throw new Refusal(
    "CONSISTENCY_INVALID",
    "Cannot read the header Mycelium-Consistency: needed strong, local or bounded= and a duration such as bounded=500ms",
  );
}

// Ids of writes, so that a shard applies each write once. A client that sends `Mycelium-Request-Id` may safely repeat its
// whole HTTP request, because the same pipeline gets the same ids. Ids of different clients and generated ids never collide.

export const REQUEST_ID_HEADER = "mycelium-request-id";

/** With our prefix, its client's mark and a suffix it stays within a request id's 64 letters. */
const CHOSEN_ID = /^[A-Za-z0-9._:-]{1,48}$/;

/** Gives one pipeline's writes their ids. */
export interface RequestIds {
  /** Whether the client has chosen them, and so may repeat the pipeline. */
  readonly areChosen: boolean;
  next(): RequestId;
}

export class RequestIdSource {
  readonly #prefix: string;
  #count = 0;

  constructor(secret: Uint8Array) {
    const mark = createHmac("sha256", secret).update("request ids").digest("base64url");
    this.#prefix = `g:${mark.slice(0, 22)}:`;
  }

  /** `sender`: see `senderOf`. Throws Refusal 400 when the client's id cannot be one. */
  forPipeline(header: string | null, sender: string): RequestIds {
    if (header === null) {
      const next = () => asRequestId(this.#prefix + (this.#count++).toString(36));
      return { areChosen: false, next };
    }
    if (!CHOSEN_ID.test(header)) {
      throw new Refusal(
        "REQUEST_ID_INVALID",
        "Cannot read the header Mycelium-Request-Id: needed 1 to 48 letters, digits or . _ : -",
      );
    }
    const client = createHash("sha256").update(sender).digest("base64url").slice(0, 8);
    let ordinal = 0;
    const next = () => asRequestId(`c:${client}:${header}:${(ordinal++).toString(36)}`);
    return { areChosen: true, next };
  }
}

// Which web pages may use SQL from a browser: those of the origins in the settings. A browser never adds a token by itself,
// so this only limits which pages may read answers. Source: the Fetch standard, "CORS protocol".

const HEADERS_LENGTH_MAX = 1_000;
const PREFLIGHT_SECONDS = "7200";

/** The answer to a browser that asks before it sends; null for any other request. */
export function preflight(request: Request, origins: readonly string[]): Response | null {
  const isAsked = request.headers.has("access-control-request-method");
  if (request.method !== "OPTIONS" || !isAsked) return null;
  const response = withCors(new Response(null, { status: 204 }), request, origins);
  if (!response.headers.has("access-control-allow-origin")) return response;
  const wanted = request.headers.get("access-control-request-headers") ?? "";
  response.headers.set("access-control-allow-methods", "GET, POST");
  response.headers.set("access-control-allow-headers", wanted.slice(0, HEADERS_LENGTH_MAX));
  response.headers.set("access-control-max-age", PREFLIGHT_SECONDS);
  return response;
}

export function withCors(
  response: Response,
  request: Request,
  origins: readonly string[],
): Response {
  const origin = request.headers.get("origin");
  response.headers.append("vary", "origin");
  if (origin === null || !(origins.includes("*") || origins.includes(origin))) return response;
  response.headers.set("access-control-allow-origin", origin);
  return response;
}

// Finds out who sends a request: the node's owner through the Unix socket, or a client with a token, also on loopback.
// Valid tokens are remembered for a few seconds, because checking a signature costs more than a small request.

export interface RequestOrigin {
  /** Whether the request needs no token: it came through the node's Unix socket, or from a service. */
  readonly local: boolean;
  /** Whether it came through that socket. */
  readonly isOwner?: boolean;
  /** The client's IP address. PERF: only called for new tokens. */
  readonly address?: () => string;
}

export type GatewayRole = "read" | "write";

/** How long a valid token is remembered. `forget` is called when tokens are revoked. */
const REMEMBER_MS = 5_000;
const REMEMBERED_MAX = 1_000;
const TOKEN_LENGTH_MAX = 4_096;
const BEARER = /^bearer +(\S+)$/i;

export class Authorizer {
  readonly #authorize: Authorize;
  readonly #clock: Clock;
  readonly #remembered = new Map<
    string,
    { readonly role: GatewayRole; readonly untilMs: number }
  >();

  constructor(authorize: Authorize, clock: Clock) {
    this.#authorize = authorize;
    this.#clock = clock;
  }

  /**
   * `header` is the Authorization header. Throws Refusal: 401 without a valid token, 403 if it does not allow
   * SQL.
   */
  roleOf(header: string | null, origin: RequestOrigin): GatewayRole {
    if (origin.local) return "write";
    if (header === null) throw unauthorized("the request has no bearer token");
    const known = this.#remembered.get(header);
    if (known !== undefined && known.untilMs > this.#clock.monotonicMs()) return known.role;
    return this.#check(header, origin.address);
  }

  /** Makes all tokens be checked again, because some were revoked or lost their validator. */
  forget(): void {
    this.#remembered.clear();
  }

  #check(header: string, addressOf = () => ""): GatewayRole {
    this.#remembered.delete(header);
    const token = bearerOf(header);
    if (token === undefined) throw unauthorized("the Authorization header is not `Bearer TOKEN`");
    const verdict = this.#authorize(token, addressOf);
    if (!verdict.ok) {
      throw new Refusal(verdict.code, verdict.message);
    }
    const lifetimeMs = Math.min(REMEMBER_MS, verdict.expiresAtMs - this.#clock.wallMs());
    if (this.#remembered.size >= REMEMBERED_MAX) this.#remembered.clear();
    const untilMs = this.#clock.monotonicMs() + lifetimeMs;
    this.#remembered.set(header, { role: verdict.role, untilMs });
    return verdict.role;
  }
}

/** The token in an Authorization header; undefined if it has none. */
export function bearerOf(header: string): string | undefined {
  return header.length <= TOKEN_LENGTH_MAX ? BEARER.exec(header)?.[1] : undefined;
}

/**
 * Identifies the client by the signed part of its token. The rest could vary and make one client look like many.
 * Empty without a token.
 */
export function senderOf(header: string | null): string {
  const token = header === null ? undefined : BEARER.exec(header)?.[1];
  return token?.slice(0, token.lastIndexOf(".")) ?? "";
}

function unauthorized(found: string): Refusal {
  return new Refusal(
    "UNAUTHORIZED",
    `Cannot run SQL: ${found}; make one with \`mycelium token create --sql rw\` and send it as \`Authorization: Bearer TOKEN\``,
  );
}
