/**
 * Messages of Hrana 1 to 3 over WebSocket, JSON encoding: what a client sends, parsed, and what it gets, as JSON text.
 * Source: Hrana 3, "Hrana over WebSocket".
 */

import { named, object, type TypeOf, variants } from "../wire/index.ts";
import { batch, given, int32, streamRequest, textOfClient } from "./request.ts";
import { encodeError, type HranaError } from "./response.ts";

const TOKEN_LENGTH_MAX = 4_096;

const stream = object({ streamId: named("stream_id", int32) });
const cursor = object({ cursorId: named("cursor_id", int32) });
const rows = object({ countMax: named("max_count", int32) });
const OWN = {
  ...{ open_stream: stream, close_stream: stream, close_cursor: cursor },
  open_cursor: (value: unknown, path: string) => {
    return { ...stream(value, path), ...cursor(value, path), ...batch(value, path) };
  },
  fetch_cursor: (value: unknown, path: string) => {
    return { ...cursor(value, path), ...rows(value, path) };
  },
};
const ownRequest = variants(OWN);

/** Parses a request on a WebSocket, which is either for the socket itself or for one of its streams. */
function socketRequest(value: unknown, path: string) {
  if (Object.hasOwn(OWN, String(Object(value).type))) return ownRequest(value, path);
  const request = streamRequest(value, path);
  if (request.type === "store_sql" || request.type === "close_sql") return request;
  return { type: "on_stream", ...stream(value, path), request } as const;
}
export type SocketRequest = ReturnType<typeof socketRequest>;

const message = variants({
  hello: object({ token: named("jwt", given(textOfClient(TOKEN_LENGTH_MAX), null)) }),
  request: object({ id: named("request_id", int32), request: socketRequest }),
});
export type SocketMessage = TypeOf<typeof message>;

/** A message, parsed by `JSON.parse`. Throws MALFORMED naming the field. */
export function parseSocketMessage(value: unknown): SocketMessage {
  return message(value, "message");
}

export const HELLO_OK = '{"type":"hello_ok"}';

export function encodeHelloError(error: HranaError): string {
  return `{"type":"hello_error","error":${encodeError(error)}}`;
}

/** `response` as the encoders of responses made it. */
export function encodeSocketOk(requestId: number, response: string): string {
  return `{"type":"response_ok","request_id":${requestId},"response":${response}}`;
}

export function encodeSocketError(requestId: number, error: HranaError): string {
  return `{"type":"response_error","request_id":${requestId},"error":${encodeError(error)}}`;
}

/** The answer to `fetch_cursor`; the entries are lines of a cursor. */
export function encodeFetched(entries: readonly string[], done: boolean): string {
  return `{"type":"fetch_cursor","entries":[${entries}],"done":${done}}`;
}
