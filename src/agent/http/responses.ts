/** HTTP answers of the agent itself, and reading bodies with a size limit. */

import {
  type ErrorCode,
  fromUtf8,
  InvariantError,
  MyceliumError,
  messageOf,
  readAtMost,
} from "../../base/index.ts";
import { API_BODY_SIZE_MAX, type RequestRow } from "../../domain/api/index.ts";
import type { Clock } from "../../ports/index.ts";
import { statusOf } from "../../runtime/gateway/index.ts";

export function textResponse(
  status: number,
  body: string,
  type = "text/plain; charset=utf-8",
): Response {
  return new Response(body, { status, headers: { "content-type": type } });
}

export function jsonResponse(body: unknown, status = 200): Response {
  return new Response(JSON.stringify(body), {
    status,
    headers: { "content-type": "application/json" },
  });
}

export function errorResponse(
  status: number,
  code: ErrorCode | "INTERNAL",
  message: string,
): Response {
  return jsonResponse({ error: { code, message } }, status);
}

/** Turns an expected error into an answer; rethrows bugs. */
export function refusal(error: unknown): Response {
  if (error instanceof InvariantError || !(error instanceof MyceliumError)) throw error;
  return errorResponse(statusOf(error.code), error.code, messageOf(error));
}

/** In milliseconds. */
const CHECK_INTERVAL_MS = 3_000;

/**
 * Passes on an answer that can take long, and breaks it off once `check` throws, because its token was revoked. `ended` is
 * called once.
 */
export function whileAllowed(
  answer: Response,
  { check, clock, ended }: { check(): void; readonly clock: Clock; ended(): void },
): Response {
  const reader = (answer.body ?? new Blob([]).stream()).getReader();
  let refused: unknown = null;
  const look = () => {
    try {
      check();
      next = clock.after(CHECK_INTERVAL_MS, look);
    } catch (error) {
      refused = error;
      void reader.cancel(error);
    }
  };
  let next = clock.after(CHECK_INTERVAL_MS, look);
  void reader.closed
    .catch(() => {})
    .then(() => {
      next.cancel();
      ended();
    });
  const body = new ReadableStream<Uint8Array>({
    pull: async (controller) => {
      const { done, value } = await reader.read();
      if (!done) return controller.enqueue(value);
      if (refused === null) controller.close();
      else controller.error(refused);
    },
    cancel: (reason) => reader.cancel(reason),
  });
  return new Response(body, { status: answer.status, headers: answer.headers });
}

// Reading the body of an untrusted request: it is refused as soon as it is too large.

/** Throws TOO_LARGE, and MALFORMED if the client disconnects. */
export async function boundedBody(request: Request, sizeBytesMax: number): Promise<Uint8Array> {
  try {
    return await readAtMost(request, sizeBytesMax, "the request");
  } catch (error) {
    if (error instanceof MyceliumError) throw error;
    throw new MyceliumError("MALFORMED", "Cannot read the request: it broke off", { cause: error });
  }
}

/** `check` throws once the token is no longer valid. The client decides when its body ends, and could wait until it was revoked. */
export async function bodyOf(
  request: Request,
  row: NonNullable<RequestRow["body"]>,
  check: () => void,
): Promise<unknown> {
  if ("isLong" in row) return piecesWhileAllowed(request.body ?? new Blob([]).stream(), check);
  const bytes = await boundedBody(request, API_BODY_SIZE_MAX);
  check();
  if (typeof row !== "function") return bytes;
  let json: unknown;
  try {
    json = JSON.parse(fromUtf8(bytes) || "{}");
  } catch (error) {
    const message = "Cannot read the request: it is not JSON";
    throw new MyceliumError("MALFORMED", message, { cause: error });
  }
  return row(json, "the request");
}

function piecesWhileAllowed(body: ReadableStream<Uint8Array>, check: () => void) {
  const checked = new TransformStream<Uint8Array, Uint8Array>({
    transform: (piece, controller) => {
      check();
      controller.enqueue(piece);
    },
  });
  return body.pipeThrough(checked);
}
