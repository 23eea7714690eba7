/**
 * A release directory on a web server. Redirects are limited and never lead from https to http. Answers are limited
 * in size, total time and time without data. Proxies come from the environment (HTTP_PROXY, HTTPS_PROXY, NO_PROXY),
 * as Bun's fetch supports them. Source: RFC 9110, 14 (ranges).
 */

import {
  type ByteRange,
  collect,
  type OpenFile,
  type Origin,
  tooLarge,
  unreachable,
} from "./origin.ts";

const REDIRECTS_MAX = 5;

export const HTTP_LIMITS = {
  /** How long nothing may arrive, in milliseconds. */
  stallMs: 30_000,
  /** Extra time for a whole answer, in addition to its size divided by `bytesPerSecondMin`. */
  graceMs: 60_000,
  bytesPerSecondMin: 8_192,
};
export type HttpLimits = Readonly<typeof HTTP_LIMITS>;

export class HttpOrigin implements Origin {
  readonly name: string;
  readonly mayLag = false;
  readonly #base: URL;
  readonly #limits: HttpLimits;

  /** `url` is the directory's URL, with or without a slash at the end. */
  constructor(url: string, limits: HttpLimits = HTTP_LIMITS) {
    this.#base = new URL(url.endsWith("/") ? url : `${url}/`);
    this.#limits = limits;
    // Without user name and password, because the name appears in logs.
    this.name = `${this.#base.origin}${this.#base.pathname}`;
  }

  async read(path: string, sizeBytesMax: number): Promise<Uint8Array | null> {
    const refuse = () => tooLarge(this.name, path, sizeBytesMax);
    const answer = await this.#get(path, { offset: 0, sizeBytes: sizeBytesMax }, false);
    if (answer === null) return null;
    return collect(this.#pieces(path, answer, Number.POSITIVE_INFINITY), sizeBytesMax, refuse);
  }

  async open(path: string, range: ByteRange): Promise<OpenFile | null> {
    const answer = await this.#get(path, range, true);
    if (answer === null) return null;
    const isPart = answer.response.status === 206;
    const sizeBytes = isPart ? range.sizeBytes : range.offset + range.sizeBytes;
    return {
      offset: isPart ? range.offset : 0,
      pieces: this.#pieces(path, answer, sizeBytes),
    };
  }

  async #get(path: string, range: ByteRange, isRange: boolean): Promise<Answer | null> {
    const url = new URL(path, this.#base);
    if (!url.href.startsWith(this.#base.href)) return null;
    const sizeBytes = range.offset + range.sizeBytes;
    const abort = new AbortController();
    const watch = watchOver(abort, this.#limits, sizeBytes);
    const headers: Record<string, string> = { "Accept-Encoding": "identity" };
    if (isRange) headers["Range"] = `bytes=${range.offset}-${sizeBytes - 1}`;
    try {
      const response = await this.#follow(url, { headers, signal: abort.signal });
      const { status } = response;
      const start = response.headers.get("content-range")?.split("-")[0];
      if (status === 200 || (isRange && status === 206 && start === `bytes ${range.offset}`)) {
        return { response, abort, watch };
      }
      watch.stop();
      abort.abort();
      // Some servers answer 403 for files that do not exist.
      if (status === 404 || status === 403 || status === 410) return null;
      throw new Error(`the server answered ${status}`);
    } catch (error) {
      watch.stop();
      throw unreachable(this.name, path, error);
    }
  }

  async #follow(first: URL, init: RequestInit): Promise<Response> {
    let url = first;
    for (let count = 0; count <= REDIRECTS_MAX; count++) {
      // Not decompressed: a compressed answer fails its hash instead of filling the memory.
      const response = await fetch(url, { ...init, redirect: "manual", decompress: false });
      const location = response.headers.get("location");
      if (response.status < 300 || response.status > 399 || location === null) return response;
      await response.body?.cancel();
      const next = new URL(location, url);
      const isSafe =
        next.protocol === "https:" || (next.protocol === "http:" && url.protocol === "http:");
      if (!isSafe)
        throw new Error(`the server redirects to ${next.protocol}, needed ${url.protocol}`);
      url = next;
    }
    throw new Error(`the server redirects more than ${REDIRECTS_MAX} times`);
  }

  async *#pieces(
    path: string,
    { response, abort, watch }: Answer,
    sizeBytesMax: number,
  ): AsyncGenerator<Uint8Array> {
    let rest = sizeBytesMax;
    try {
      for await (const piece of response.body ?? []) {
        watch.pieceCame();
        yield piece.length > rest ? piece.subarray(0, rest) : piece;
        rest -= piece.length;
        if (rest <= 0) return;
      }
    } catch (error) {
      throw unreachable(this.name, path, error);
    } finally {
      watch.stop();
      abort.abort();
    }
  }
}

interface Answer {
  readonly response: Response;
  readonly abort: AbortController;
  readonly watch: ReturnType<typeof watchOver>;
}

/** Aborts a request that stalls or takes too long in total. */
function watchOver(abort: AbortController, limits: HttpLimits, sizeBytes: number) {
  const { bytesPerSecondMin, graceMs, stallMs } = limits;
  const endAfter = (ms: number, reason: string) =>
    setTimeout(() => abort.abort(new Error(reason)), ms);
  const wholeMs = graceMs + (sizeBytes / bytesPerSecondMin) * 1_000;
  const whole = endAfter(wholeMs, `it is slower than ${bytesPerSecondMin} bytes a second`);
  const stall = endAfter(stallMs, `nothing arrived for ${stallMs} ms`);
  return {
    pieceCame: () => stall.refresh(),
    stop: () => {
      clearTimeout(whole);
      clearTimeout(stall);
    },
  };
}
