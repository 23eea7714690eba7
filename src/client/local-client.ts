/**
 * Typed client of a running agent's API (`domain/api`), over the Unix socket of a node on this machine, or over the network
 * with a token. Answers have a size limit and are checked against the request table; an error of the agent is thrown here as
 * the same `MyceliumError`.
 */

import { getCACertificates } from "node:tls";
import {
  type ErrorCode,
  fromUtf8,
  MyceliumError,
  readAtMost,
  reasonOf,
  sha256Hex,
} from "../base/index.ts";
import {
  type Answer,
  API_ANSWER_SIZE_MAX,
  errorAnswerShape,
  type Question,
  REQUESTS,
  type RequestName,
  type RequestRow,
} from "../domain/api/index.ts";
import { authorityOfToken } from "../domain/identity/index.ts";
import { malformed } from "../domain/wire/index.ts";

/** A little more than the 10 s for which the agent itself waits for a leader. */
const ANSWER_TIMEOUT_MS = 15_000;

/** No argument for requests without parameters. */
type Given<N extends RequestName> = object extends Question<N> ? [] : [question: Question<N>];

/** A node on another machine. */
export interface RemoteNode {
  /** Such as "https://pi.local:8080". */
  readonly url: string;
  readonly token: string;
}

export class LocalClient {
  /** The path of a socket on this machine, or another machine's node. */
  readonly #node: string | RemoteNode;
  readonly #advice: () => string;
  #trust: Promise<{ readonly tls?: { readonly ca: string[] } }> | null = null;

  /** `advice` ends the message "Cannot ask the node: ..." when no agent answers: the reason and what to do. */
  constructor(
    node: string | RemoteNode,
    advice = () => "it does not run; start it with `mycelium run`",
  ) {
    this.#node = node;
    this.#advice = advice;
  }

  get isRemote(): boolean {
    return typeof this.#node !== "string";
  }

  /**
   * Sends a request of the request table and returns its checked answer; answers that are not JSON are returned as a
   * `Response`. Rejects with NOT_RUNNING, TIMEOUT, MALFORMED (another program answered) or the agent's own error.
   */
  async ask<N extends RequestName>(name: N, ...[question]: Given<N>): Promise<Answer<N>> {
    const { answer, waitMs = ANSWER_TIMEOUT_MS }: RequestRow = REQUESTS[name];
    const { body = {}, ...words }: Readonly<Record<string, unknown>> = question ?? {};
    const [method = "", pattern = ""] = name.split(" ");
    const path = pattern.replace(/\{(\w+)\}/g, (_, word) =>
      encodeURIComponent(String(words[word])),
    );
    const what = `the agent's answer to ${method} ${path}`;
    const response = await this.fetch(path, {
      method,
      signal: waitMs === null ? null : AbortSignal.timeout(waitMs),
      ...(method === "POST" && {
        body: body instanceof ReadableStream ? body : JSON.stringify(body),
        headers: { "content-type": "application/json" },
      }),
    });
    if (!response.ok) throw await this.#refusal(response, what);
    const found =
      typeof answer === "function" ? answer(await this.#json(response, what), what) : response;
    return found as Answer<N>;
  }

  /** Sends any other HTTP request, such as Hrana; `path` begins with "/". Rejects with NOT_RUNNING. */
  async fetch(path: string, init: RequestInit = {}): Promise<Response> {
    const node = this.#node;
    try {
      if (typeof node === "string") {
        return await fetch(`http://localhost${path}`, { ...init, unix: node });
      }
      const headers = new Headers(init.headers);
      headers.set("authorization", `Bearer ${node.token}`);
      this.#trust ??= trustOf(node);
      // A redirection could lead the token elsewhere.
      const options = { ...init, ...(await this.#trust), headers, redirect: "error" } as const;
      return await fetch(`${node.url}${path}`, options);
    } catch (error) {
      throw this.#failure(error, init.method);
    }
  }

  async #refusal(response: Response, what: string): Promise<MyceliumError> {
    const { error } = errorAnswerShape(await this.#json(response, what), what);
    // The code list of a newer agent may be longer than ours: an unknown code is shown as it is.
    return new MyceliumError(error.code as ErrorCode, error.message);
  }

  async #json(response: Response, what: string): Promise<unknown> {
    let bytes: Uint8Array;
    try {
      bytes = await readAtMost(response, API_ANSWER_SIZE_MAX, what);
    } catch (error) {
      throw error instanceof MyceliumError ? error : this.#failure(error);
    }
    try {
      return JSON.parse(fromUtf8(bytes));
    } catch {
      throw malformed(what, "JSON", bytes);
    }
  }

  #failure(error: unknown, method = "GET"): MyceliumError {
    const code = error instanceof Error && "code" in error ? String(error.code) : "";
    const name = error instanceof Error ? error.name : "";
    const place = typeof this.#node === "string" ? this.#node : this.#node.url;
    if (name === "TimeoutError" || name === "AbortError") {
      return new MyceliumError(
        "TIMEOUT",
        `Cannot ask the node at ${place}: it did not answer in time; ` +
          "`mycelium status` shows what is wrong, and `mycelium logs` there what happened",
        { cause: error },
      );
    }
    if (code === "EACCES" || code === "EPERM") {
      return new MyceliumError(
        "FORBIDDEN",
        `Cannot ask the node at ${place}: it belongs to another user; ` +
          "run this as root (sudo) or as that user",
        { cause: error },
      );
    }
    const isOpen = code === "ECONNRESET" && method !== "GET";
    const what = isOpen ? "Cannot tell if it was done, as the node stopped" : "Cannot ask the node";
    const why = this.isRemote ? whyNot(place, code, reasonOf(error)) : this.#advice();
    return new MyceliumError("NOT_RUNNING", `${what}: ${why}`, { cause: error });
  }
}

/** Returns TLS options that also trust the network's own authority, if it is the one that the token names. */
async function trustOf({ token, url }: RemoteNode) {
  const named = authorityOfToken(token);
  if (named === "" || !url.startsWith("https:")) return {};
  // Nothing secret is sent here, and the answer is checked.
  const tls = { rejectUnauthorized: false };
  const signal = AbortSignal.timeout(ANSWER_TIMEOUT_MS);
  const response = await fetch(`${url}/v1/authority`, { redirect: "error", signal, tls });
  const bytes = await readAtMost(response, API_ANSWER_SIZE_MAX, "the authority");
  const { certificate = "" } = JSON.parse(fromUtf8(bytes)) as { readonly certificate?: string };
  const der = Buffer.from(certificate.replace(/-----[^-]+-----/g, ""), "base64");
  if (sha256Hex(der) !== named) return {};
  return { tls: { ca: [...getCACertificates("default"), certificate] } };
}

/** Why a node elsewhere was not asked, and what to do. */
function whyNot(url: string, code: string, reason: string): string {
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID") {
    return `the certificate of ${url} is for other names; take its IP address, or NAME.local`;
  }
  if (/CERT|VERIFY/.test(code)) {
    return `${url} is no node of the network that made this token (${reason}); check the address, or take a token of its network`;
  }
  const hint = url.startsWith("http:") ? "; other machines need https://" : "";
  return `${url} does not answer (${reason}); check the address, and that the node runs${hint}`;
}
