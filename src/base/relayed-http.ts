/**
 * HTTP requests and answers as bytes, for streams and links between processes and nodes. Both come with as much of their
 * body as there is. The rest is fetched part by part, as fast as its reader takes it.
 */

import { concatBytes, EMPTY_BYTES, fromUtf8, utf8 } from "./bytes.ts";
import { MyceliumError, reasonOf } from "./errors.ts";

/** From this size on, what there is of a body is sent: less if many are open, so that they fit into a service's memory. */
const PART_SIZE_BYTES_MAX = 262_144;
const PART_SIZE_BYTES_MIN = 16_384;
const ALL_PARTS_SIZE_BYTES = 4 * 1_048_576;
/** How long a message waits for the beginning of its body. */
const FIRST_MS = 10;
/** After this time without anything new a reader gets an empty part, and asks again. */
const QUIET_MS = 20_000;
/** A body whose rest nobody has asked for in this time is given up. */
const UNREAD_MS = 60_000;
const SIZE_FIELD_BYTES = 4;
/** Headers that are only about one connection, or that are set anew for the next. */
const OWN_HEADERS = new Set(
  "connection content-length keep-alive te trailer transfer-encoding upgrade".split(" "),
);

/**
 * Asks whoever has a message: `fetch` sends a request and returns the beginning of the answer. `rest` returns the next part
 * of a body, and `drop` tells that nobody wants it any more.
 */
export type AskHttp = (what: "fetch" | "rest" | "drop", said: Uint8Array) => Promise<Uint8Array>;

/** A request that becomes a WebSocket is a GET with a body: what the client sends (relayed-socket.ts). */
export type RelayedRequest = Pick<Request, "body" | "headers" | "method" | "url">;

/** Joins a JSON head and its content: u32 size of the head, the head, the content. */
export function withHead(head: unknown, content: Uint8Array): Uint8Array {
  const json = utf8(JSON.stringify(head));
  const size = new Uint8Array(SIZE_FIELD_BYTES);
  new DataView(size.buffer).setUint32(0, json.length);
  return concatBytes(size, json, content);
}

/** The content shares memory with `bytes`. Throws SyntaxError or RangeError if there is no such head. */
export function splitHead(bytes: Uint8Array): {
  readonly head: unknown;
  readonly content: Uint8Array;
} {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const end = SIZE_FIELD_BYTES + view.getUint32(0);
  const head: unknown = JSON.parse(fromUtf8(bytes.subarray(SIZE_FIELD_BYTES, end)));
  return { head, content: bytes.subarray(end) };
}

/** Returns the name under which the rest of a message's body follows; empty if there is no rest. Throws as `splitHead` does. */
export function restOf(message: Uint8Array): string {
  return String((Object(splitHead(message).head) as { readonly rest?: unknown }).rest ?? "");
}

/**
 * `address`: where the request comes from; empty within a machine. `ended` is called once the body needs no memory any more, unless
 * this throws MALFORMED.
 */
export async function encodeRequest(
  request: RelayedRequest,
  bodies: OpenBodies,
  address = "",
  ended = () => {},
): Promise<Uint8Array> {
  const { body, method, url } = request;
  // It has the header Host, which may be anything.
  if (!URL.canParse(url))
    throw new MyceliumError("MALFORMED", "Cannot answer: header Host is wrong");
  const before = request.headers.get("x-forwarded-for");
  const from = [before, address].filter(Boolean).join(", ");
  const headers = travelling(request.headers).filter(([name]) => name !== "x-forwarded-for");
  if (from !== "") headers.push(["x-forwarded-for", from]);
  const { first, rest } = await bodies.begin(body, ended);
  return withHead({ method, url, headers, rest }, first);
}

/** Decodes a request. `socket` is the client's data for a WebSocket, or null. `ask` returns the rest of the request's body. */
export function decodeRequest(
  said: Uint8Array,
  ask: AskHttp,
  signal: AbortSignal | null = null,
): { readonly request: Request; readonly socket: ReadableStream<Uint8Array> | null } {
  const { content, head } = splitHead(said);
  const { headers, method, rest, url } = head as {
    readonly [Field in "method" | "rest" | "url"]: string;
  } & { readonly headers: [string, string][] };
  const body = rest ? partsOf(content, utf8(rest), ask) : new Uint8Array(content);
  if (method !== "GET" && method !== "HEAD") {
    return { request: new Request(url, { method, headers, body, signal }), socket: null };
  }
  const socket = body instanceof ReadableStream ? body : null;
  if (socket !== null) headers.push(["connection", "Upgrade"], ["upgrade", "websocket"]);
  return { request: new Request(url, { method, headers, signal }), socket };
}

/** Encodes a response. `givenUp` is called if its body is not read to the end. */
export async function encodeAnswer(
  answer: Response,
  bodies: OpenBodies,
  givenUp = () => {},
): Promise<Uint8Array> {
  // Before its body is touched: Bun then forgets the type of a Blob.
  const headers = travelling(answer.headers);
  const { first, rest } = await bodies.begin(answer.body, (isWhole) => isWhole || givenUp());
  return withHead({ status: answer.status, headers, rest }, first);
}

/** Throws MALFORMED if it is no HTTP: whoever answers may be hostile. */
export function decodeAnswer(answer: Uint8Array, ask: AskHttp): Response {
  try {
    const { content, head } = splitHead(answer);
    const { headers, rest, status } = Object(head) as Record<string, unknown>;
    const init = { status: Number(status), headers: headers as [string, string][] };
    if (rest) return new Response(partsOf(content, utf8(String(rest)), ask), init);
    return new Response(content.length === 0 ? null : new Uint8Array(content), init);
  } catch (error) {
    const message = `Cannot read the answer: it is no HTTP response (${reasonOf(error)})`;
    throw new MyceliumError("MALFORMED", message, { cause: error });
  }
}

/** PERF: the next part is only asked for when the reader has taken the last one. */
function partsOf(first: Uint8Array, rest: Uint8Array, ask: AskHttp): ReadableStream<Uint8Array> {
  return new ReadableStream(
    {
      start: (controller) => {
        if (first.length > 0) controller.enqueue(first);
      },
      pull: async (controller) => {
        for (;;) {
          const { content, head } = splitHead(await ask("rest", rest));
          if (content.length > 0) controller.enqueue(content);
          if ((Object(head) as { isOver?: unknown }).isOver !== false) return controller.close();
          if (content.length > 0) return;
        }
      },
      cancel: async () => {
        // If nobody can be reached any more, nothing is left to be dropped.
        await ask("drop", rest).catch(() => {});
      },
    },
    { highWaterMark: 0 },
  );
}

function travelling(headers: Headers): [string, string][] {
  return [...headers].filter(([name]) => !OWN_HEADERS.has(name));
}

interface Timers {
  after(delayMs: number, run: () => void): { cancel(): void };
}

type Reader = ReadableStreamDefaultReader<Uint8Array | string>;
type Part = Awaited<ReturnType<Reader["read"]>>;

/** Bodies that begin here and are read elsewhere. */
export class OpenBodies {
  readonly #clock: Timers;
  readonly #newId: () => string;
  readonly #open = new Map<string, OpenBody>();

  /** `newId` names a body; whoever knows its name can read it. */
  constructor(clock: Timers, newId: () => string) {
    this.#clock = clock;
    this.#newId = newId;
  }

  get count(): number {
    return this.#open.size;
  }

  /**
   * Reads the part of a body that is available at once. `rest` names the remainder, and is empty if there is none. `ended` is called once
   * the remainder was read or given up. Throws MALFORMED if the body breaks off.
   */
  async begin(
    body: ReadableStream | null,
    ended: (isWhole: boolean) => void = () => {},
  ): Promise<{ readonly first: Uint8Array; readonly rest: string }> {
    if (body === null) return { first: EMPTY_BYTES, rest: "" };
    const id = this.#newId();
    const open: OpenBody = new OpenBody(body.getReader() as Reader, this.#clock, () => {
      if (this.#open.delete(id)) ended(open.isOver);
    });
    this.#open.set(id, open);
    const first = await open.next(FIRST_MS, this.#partSizeBytes);
    return { first, rest: open.isOver ? "" : id };
  }

  get #partSizeBytes(): number {
    const share = ALL_PARTS_SIZE_BYTES / this.#open.size;
    return Math.min(PART_SIZE_BYTES_MAX, Math.max(PART_SIZE_BYTES_MIN, share));
  }

  has(said: Uint8Array): boolean {
    return this.#open.has(fromUtf8(said));
  }

  /** Answers `rest` and `drop`. Throws MALFORMED if the body broke off, and CLOSED if it was given up. */
  async read(what: string, said: Uint8Array): Promise<Uint8Array> {
    const open = this.#open.get(fromUtf8(said));
    if (what === "drop") open?.close();
    if (what !== "rest") return EMPTY_BYTES;
    if (open === undefined) {
      throw new MyceliumError("CLOSED", "Cannot read on: nobody did for a minute, or it broke off");
    }
    const part = await open.next(QUIET_MS, this.#partSizeBytes);
    return withHead({ isOver: open.isOver }, part);
  }
}

/** A body that is read part by part. It is always one step ahead, to know whether there is more. */
class OpenBody {
  readonly #clock: Timers;
  readonly #reader: Reader;
  readonly #onEnd: () => void;
  #next: Promise<Part>;
  /** Whether `#next` is settled. */
  #isThere = false;
  #unread: { cancel(): void } | null = null;
  isOver = false;

  constructor(reader: Reader, clock: Timers, onEnd: () => void) {
    this.#reader = reader;
    this.#clock = clock;
    this.#onEnd = onEnd;
    this.#next = this.#read();
  }

  /** Resolves with what is there, once there is something; after `waitMs` with nothing. */
  async next(waitMs: number, partSizeBytes: number): Promise<Uint8Array> {
    this.#unread?.cancel();
    const found: Uint8Array[] = [];
    let sizeBytes = 0;
    try {
      await this.#settled(waitMs);
      while (this.#isThere && sizeBytes < partSizeBytes) {
        const { done, value } = await this.#next;
        this.isOver = done;
        if (done) break;
        // Programs may also write text into a stream.
        const piece = typeof value === "string" ? utf8(value) : value;
        found.push(piece);
        sizeBytes += piece.length;
        this.#next = this.#read();
        await Promise.resolve();
      }
    } catch (error) {
      this.close();
      const message = `Cannot read on: it broke off (${reasonOf(error)})`;
      throw new MyceliumError("MALFORMED", message, { cause: error });
    }
    if (this.isOver) this.#onEnd();
    else this.#unread = this.#clock.after(UNREAD_MS, () => this.close());
    return concatBytes(...found);
  }

  close(): void {
    this.#unread?.cancel();
    this.#onEnd();
    // Nobody wants to know any more why it cannot be read.
    this.#reader.cancel().catch(() => {});
  }

  /** Resolves when `#next` is settled, or after `waitMs`. */
  #settled(waitMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#clock.after(waitMs, resolve);
      const end = () => {
        timer.cancel();
        resolve();
      };
      this.#next.then(end, end);
    });
  }

  #read(): Promise<Part> {
    this.#isThere = false;
    const next = this.#reader.read();
    const settle = () => {
      this.#isThere = true;
    };
    // A rejection is for whoever asks for the next part.
    next.then(settle, settle);
    return next;
  }
}
