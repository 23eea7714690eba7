/** Asks the node that served this page, with the token of the link that `mycelium open` printed. */

import type { Answer, Question, RequestName } from "../domain/api/index.ts";

const CLAIMS_KEY = "mycelium session";
/** Until the answer begins: some changes need a quorum, or a new program to start. */
const ANSWER_MS = 60_000;
const TOKEN = /^#([\w-]+\.[\w-]+)\.([\w-]+)$/;

/** An error that the node explains, or that it does not answer (code NOT_RUNNING). */
export class Refused extends Error {
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

export interface Session {
  readonly token: string;
  readonly mayChange: boolean;
  /** Unix milliseconds; null if it has no end. */
  readonly endsAtMs: number | null;
}

/**
 * The token is behind "#", which browsers never send. It is taken from the address at once, so that it is in no history and
 * on no screen. Pages of services have the same origin and can read `sessionStorage`, so its signature is kept in the state of
 * this page's entries in the tab's history, which nobody else sees.
 */
export function openSession(): Session | null {
  const [, claims, signature = history.state] = TOKEN.exec(location.hash) ?? [];
  // Without encryption browsers do not keep this page apart from a window that a service has opened.
  const kept = isSecureContext ? signature : null;
  if (claims !== undefined) {
    sessionStorage.setItem(CLAIMS_KEY, claims);
    history.replaceState(kept, "", location.pathname);
  }
  const known = sessionStorage.getItem(CLAIMS_KEY);
  if (known === null || typeof signature !== "string") return null;
  // A link to another view makes a new entry.
  addEventListener("popstate", () => history.replaceState(kept, ""));
  return sessionOf(`${known}.${signature}`);
}

export function closeSession(): void {
  sessionStorage.removeItem(CLAIMS_KEY);
}

/** Reads a token's claims without checking them, which the node does. Returns null if the text is no token. */
function sessionOf(token: string): Session | null {
  try {
    const [, claims = ""] = token.split(".");
    const { a, exp } = JSON.parse(atob(claims.replaceAll("-", "+").replaceAll("_", "/"))) as {
      readonly a?: unknown;
      readonly exp?: unknown;
    };
    const endsAtMs = typeof exp === "number" ? exp * 1_000 : null;
    return { token, mayChange: a === "operator", endsAtMs };
  } catch {
    return null;
  }
}

export class Api {
  readonly session: Session;

  constructor(session: Session) {
    this.session = session;
  }

  /** Sends a request of the request table. Answers that are not JSON are returned as a `Response`. Rejects with Refused. */
  async ask<N extends RequestName>(
    name: N,
    ...[question]: object extends Question<N> ? [] : [question: Question<N>]
  ): Promise<Answer<N>> {
    const { body, ...words }: Readonly<Record<string, unknown>> = question ?? {};
    const [method = "", pattern = ""] = name.split(" ");
    const path = pattern.replace(/\{(\w+)\}/g, (_, word) =>
      encodeURIComponent(String(words[word])),
    );
    const isFile = body instanceof Blob;
    const answer = await this.fetch(path, {
      method,
      ...(method === "POST" && { body: isFile ? body : JSON.stringify(body ?? {}) }),
    });
    const isJson = answer.headers.get("content-type")?.startsWith("application/json") === true;
    return (isJson ? await answer.json() : answer) as Answer<N>;
  }

  async fetch(path: string, init: RequestInit = {}): Promise<Response> {
    const headers = { ...init.headers, authorization: `Bearer ${this.session.token}` };
    const patience = new AbortController();
    const timer = init.body instanceof Blob ? 0 : setTimeout(() => patience.abort(), ANSWER_MS);
    let answer: Response;
    try {
      answer = await fetch(path, {
        signal: patience.signal,
        ...init,
        headers,
        credentials: "omit",
      });
    } catch {
      throw new Refused("NOT_RUNNING", "The node does not answer");
    } finally {
      clearTimeout(timer);
    }
    if (answer.ok) return answer;
    const { error, code, message } = (await answer.json().catch(() => ({}))) as {
      readonly error?: { readonly code: string; readonly message: string };
      readonly code?: string;
      readonly message?: string;
    };
    throw new Refused(
      error?.code ?? code ?? String(answer.status),
      error?.message ?? message ?? `The node answered with status ${answer.status}`,
    );
  }
}
