/**
 * The session of a client's WebSocket: its token, streams, cursors and stored SQL texts. Requests on one stream run
 * in order, those on different streams in parallel. Errors are answers; violations of the protocol close the
 * connection. Source: Hrana 3, "Hrana over WebSocket".
 */

import { errorCodeOf, MyceliumError, messageOf } from "../../base/index.ts";
import {
  encodeDone,
  encodeFetched,
  encodeHelloError,
  encodeSocketError,
  encodeSocketOk,
  HELLO_OK,
  parseSocketMessage,
  ResponseBudget,
  type SocketRequest,
  type StreamRequest,
} from "../../domain/hrana/index.ts";
import { parseJson } from "../../domain/wire/index.ts";
import type { Clock } from "../../ports/index.ts";
import { hranaErrorOf, Refusal } from "./body.ts";
import { StoredSql } from "./connection-memory.ts";
import { type CursorEntries, openCursor } from "./cursor.ts";
import { type GatewayRole, senderOf } from "./http-request.ts";
import type { GatewayLimits } from "./options.ts";
import { runRequest } from "./pipeline.ts";
import type { Call, SqlStream } from "./stream.ts";

/** The client's end of a WebSocket. */
export interface SocketPeer {
  send(text: string): void;
  /** `code` as in RFC 6455, 7.4.1. */
  close(code: number, reason: string): void;
  /** Bytes that were sent and are still buffered. */
  bufferedBytes(): number;
}

/** The parts of its gateway that a session uses. */
export interface SocketHost {
  readonly clock: Clock;
  readonly limits: GatewayLimits;
  readonly call: Call;
  /** Throws Refusal if the token is not valid. */
  roleOf(token: string | null): GatewayRole;
  openStream(role: GatewayRole, sender: string, texts: StoredSql): SqlStream;
  /**
   * Counts a request's bytes until the returned function is called. Throws Refusal if there are too many in
   * total.
   */
  hold(sizeBytes: number, client: string): () => void;
  /** Runs `work` within the gateway's limits; rejects with Refusal if they are reached. */
  admit<T>(client: string, work: () => Promise<T>): Promise<T>;
  /** Called for a bug, which closes the connection. */
  failed(error: unknown): void;
  /** Called when the connection is closed. */
  ended(): void;
}

const CLOSE_NORMAL = 1000;
const CLOSE_GOING_AWAY = 1001;
const CLOSE_PROTOCOL_ERROR = 1002;
const CLOSE_UNSUPPORTED = 1003;
const CLOSE_INTERNAL_ERROR = 1011;
/** Size limit of a hello, which has only a token. */
const HELLO_LENGTH_MAX = 8_192;
/** A close frame has room for 123 bytes. */
const REASON_LENGTH_MAX = 120;

/** Limit for unanswered requests of a connection. */
const WAITING_MAX = 1_024;
const STREAMS_MAX = 256;
/** The next answer is sent once fewer bytes than this are buffered, for clients that read slowly. */
const BUFFERED_BYTES_MAX = 1_048_576;
/** Size limit of an answer. It is one message, and takes memory as rows, as text and as buffered bytes. */
const ANSWER_SIZE_MAX = 4 * 1_048_576;
/** Length limit of the JSON in an answer to `fetch_cursor`. */
const FETCH_LENGTH_MAX = 1_048_576;

interface OpenStream {
  /** Or why it could not be opened. Its id is used all the same until the client closes it. */
  readonly stream: SqlStream | Refusal;
  /** Settles when all requests so far were served. */
  last: Promise<void>;
}

type Serve = (stream: SqlStream) => Promise<string>;

interface Cursor {
  readonly streamId: number;
  entries: CursorEntries | null;
}

export class SocketSession {
  readonly #host: SocketHost;
  readonly #peer: SocketPeer;
  readonly #texts: StoredSql;
  readonly #streams = new Map<number, OpenStream>();
  readonly #cursors = new Map<number, Cursor>();
  /** Undefined before the client's hello. */
  #token: string | null | undefined;
  #waiting = 0;
  #ended = false;
  #onDrained: (() => void)[] = [];

  constructor(host: SocketHost, peer: SocketPeer) {
    this.#host = host;
    this.#peer = peer;
    this.#texts = new StoredSql(host.limits);
  }

  /** Whether the client has sent a valid token. */
  get isAdmitted(): boolean {
    return this.#token !== undefined;
  }

  receive(message: string | Uint8Array): void {
    if (this.#ended) return;
    if (typeof message !== "string") {
      this.#close(CLOSE_UNSUPPORTED, "needed text messages with JSON");
      return;
    }
    try {
      if (this.#token === undefined && message.length > HELLO_LENGTH_MAX) {
        throw broken(`a first message of ${message.length} characters`);
      }
      const parsed = parseSocketMessage(parseJson(message));
      if (parsed.type === "hello") this.#hello(parsed.token);
      else this.#request(parsed.id, parsed.request, message.length);
    } catch (error) {
      const code = errorCodeOf(error);
      const isClientsFault = code === "MALFORMED" || code === "TOO_LARGE";
      if (isClientsFault) this.#close(CLOSE_PROTOCOL_ERROR, messageOf(error));
      else this.#fail(error);
    }
  }

  /** Called when the buffer has been sent. */
  drained(): void {
    for (const resolve of this.#onDrained.splice(0)) resolve();
  }

  /** Ends the connection because this node stops. Resolves when open transactions are rolled back. */
  async stop(): Promise<void> {
    this.#close(CLOSE_GOING_AWAY, "this node is stopping; ask another");
    await this.end();
  }

  /** Called when the connection is closed. Resolves when open transactions are rolled back. */
  async end(): Promise<void> {
    if (this.#ended) return;
    this.#ended = true;
    this.#host.ended();
    this.drained();
    for (const [id, { streamId }] of this.#cursors) this.#dropCursor(id, this.#streamOf(streamId));
    const streams = [...this.#streams.values()];
    this.#streams.clear();
    await Promise.all(streams.map(closeStream));
  }

  #hello(token: string | null): void {
    try {
      this.#host.roleOf(token);
      this.#token = token;
      this.#peer.send(HELLO_OK);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      this.#peer.send(encodeHelloError(hranaErrorOf(error)));
      this.#close(CLOSE_NORMAL, "the token was refused");
    }
  }

  #request(id: number, request: SocketRequest, sizeBytes: number): void {
    if (this.#token === undefined) throw broken("a request before the hello");
    const { type } = request;
    if (type === "open_stream") this.#answerNow(id, type, () => this.#openStream(request.streamId));
    else if (type === "store_sql") {
      this.#answerNow(id, type, () => this.#texts.store(request.sqlId, request.sql));
    } else if (type === "close_sql") {
      this.#answerNow(id, type, () => this.#texts.drop(request.sqlId));
    } else if (type === "close_stream") this.#closeStream(id, request.streamId);
    else if (type === "open_cursor") this.#openCursor(id, request, sizeBytes);
    else if (type === "fetch_cursor") this.#fetch(id, request.cursorId, request.countMax);
    else if (type === "close_cursor") this.#closeCursor(id, request.cursorId);
    else this.#onStream(id, request.streamId, request.request, sizeBytes);
  }

  get #call(): Call {
    const checkToken = () => this.#host.roleOf(this.#token ?? null);
    return { ...this.#host.call, checkToken, sender: senderOf(`Bearer ${this.#token}`) };
  }

  #onStream(id: number, streamId: number, request: StreamRequest, sizeBytes: number): void {
    const open = this.#streamOf(streamId);
    this.#enqueue(id, open, sizeBytes, async (stream) => {
      const budget = new ResponseBudget(this.#host.limits.response);
      try {
        return budget.join(await runRequest(stream, request, this.#call, budget), ANSWER_SIZE_MAX);
      } finally {
        budget.end();
      }
    });
  }

  #openStream(id: number): void {
    if (this.#streams.has(id)) throw broken(`a second stream ${id}`);
    if (this.#streams.size >= 2 * STREAMS_MAX) throw broken(`more than ${STREAMS_MAX} streams`);
    let stream: OpenStream["stream"];
    try {
      if (this.#streams.size >= STREAMS_MAX) {
        const message = `Cannot open a stream: ${STREAMS_MAX} are open here; close some`;
        throw new Refusal("OVERLOADED", message);
      }
      const role = this.#host.roleOf(this.#token ?? null);
      stream = this.#host.openStream(role, this.#call.sender, this.#texts);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      stream = error;
    }
    this.#streams.set(id, { stream, last: Promise.resolve() });
    if (stream instanceof Refusal) throw stream;
  }

  /** Closes a stream, even if the token is no longer valid. */
  #closeStream(requestId: number, id: number): void {
    const open = this.#streamOf(id);
    this.#streams.delete(id);
    for (const [cursorId, { streamId }] of this.#cursors) {
      if (streamId === id) this.#dropCursor(cursorId, open);
    }
    void open.last
      .then(async () => {
        await closeStream(open);
        if (!this.#ended) this.#answerNow(requestId, "close_stream", () => {});
      })
      .catch((error: unknown) => this.#fail(error));
  }

  #openCursor(
    id: number,
    request: Extract<SocketRequest, { type: "open_cursor" }>,
    sizeBytes: number,
  ): void {
    const { streamId, cursorId, steps } = request;
    const open = this.#streamOf(streamId);
    if (this.#cursors.has(cursorId)) throw broken(`a second cursor ${cursorId}`);
    for (const cursor of this.#cursors.values()) {
      if (cursor.streamId === streamId) throw broken(`a second cursor on stream ${streamId}`);
    }
    const cursor: Cursor = { streamId, entries: null };
    this.#cursors.set(cursorId, cursor);
    this.#enqueue(id, open, sizeBytes, async (stream) => {
      cursor.entries = await openCursor(stream, steps, this.#call, this.#host);
      return encodeDone("open_cursor");
    });
  }

  #fetch(id: number, cursorId: number, countMax: number): void {
    const cursor = this.#cursorOf(cursorId);
    this.#enqueue(id, this.#streamOf(cursor.streamId), 0, async () => {
      if (cursor.entries === null) {
        throw new Refusal("CURSOR_NOT_OPEN", `Cannot fetch: cursor ${cursorId} is not open`);
      }
      const { entries, done } = await cursor.entries.take(countMax, FETCH_LENGTH_MAX);
      return encodeFetched(entries, done);
    });
  }

  #closeCursor(id: number, cursorId: number): void {
    const open = this.#streamOf(this.#cursorOf(cursorId).streamId);
    this.#dropCursor(cursorId, open);
    this.#enqueue(id, open, 0, async () => encodeDone("close_cursor"));
  }

  /** Closes it behind the requests that came before, because these may still need it. */
  #dropCursor(id: number, { last }: OpenStream): void {
    const cursor = this.#cursorOf(id);
    this.#cursors.delete(id);
    void last.then(() => cursor.entries?.close());
  }

  #streamOf(id: number): OpenStream {
    const open = this.#streams.get(id);
    if (open === undefined) throw broken(`stream ${id}, which is not open`);
    return open;
  }

  #cursorOf(id: number): Cursor {
    const cursor = this.#cursors.get(id);
    if (cursor === undefined) throw broken(`cursor ${id}, which is not open`);
    return cursor;
  }

  #answerNow(id: number, type: string, act: () => void): void {
    try {
      act();
      this.#peer.send(encodeSocketOk(id, encodeDone(type)));
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      this.#peer.send(encodeSocketError(id, hranaErrorOf(error)));
    }
  }

  /** Runs a request after the earlier ones on its stream. */
  #enqueue(id: number, open: OpenStream, sizeBytes: number, serve: Serve): void {
    if (this.#waiting >= WAITING_MAX) throw broken(`more than ${WAITING_MAX} requests at once`);
    let release: () => void;
    try {
      release = this.#host.hold(sizeBytes, this.#call.sender);
    } catch (error) {
      this.#peer.send(encodeSocketError(id, hranaErrorOf(error)));
      return;
    }
    this.#waiting++;
    open.last = open.last
      .then(() => this.#serve(id, open.stream, serve))
      .catch((error: unknown) => this.#fail(error))
      .finally(() => {
        release();
        this.#waiting--;
      });
  }

  async #serve(id: number, stream: OpenStream["stream"], serve: Serve): Promise<void> {
    await this.#untilDrained(BUFFERED_BYTES_MAX);
    if (this.#ended) return;
    if (stream instanceof Refusal) {
      this.#peer.send(encodeSocketError(id, hranaErrorOf(stream)));
      return;
    }
    const unread = new ResponseBudget(this.#host.limits.response, this.#call);
    let answer: string;
    try {
      if (this.#host.roleOf(this.#token ?? null) !== stream.role) {
        const message = "Cannot use the stream: it was opened with another token's rights";
        throw new Refusal("FORBIDDEN", message);
      }
      const response = await this.#host.admit(this.#call.sender, () => serve(stream));
      unread.add(0, response.length);
      answer = encodeSocketOk(id, response);
    } catch (error) {
      answer = encodeSocketError(id, hranaErrorOf(error));
    }
    stream.giveRoomBack();
    if (!this.#ended) this.#peer.send(answer);
    if (!unread.isLittle) await this.#untilDrained(0);
    unread.end();
  }

  async #untilDrained(bytesMax: number): Promise<void> {
    while (!this.#ended && this.#peer.bufferedBytes() > bytesMax) {
      await new Promise<void>((resolve) => this.#onDrained.push(resolve));
    }
  }

  #fail(error: unknown): void {
    this.#host.failed(error);
    this.#close(CLOSE_INTERNAL_ERROR, "an internal error; see this node's log");
  }

  #close(code: number, reason: string): void {
    this.#peer.close(code, reason.slice(0, REASON_LENGTH_MAX));
  }
}

async function closeStream({ stream }: OpenStream): Promise<void> {
  if (!(stream instanceof Refusal)) await stream.close();
}

function broken(found: string): MyceliumError {
  return new MyceliumError("MALFORMED", `Cannot go on with this connection: found ${found}`);
}
