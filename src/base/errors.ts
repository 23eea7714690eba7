/**
 * The two kinds of failure (there is no third): a bug, which is an `InvariantError` and ends the agent, and an
 * expected refusal, which is a `MyceliumError` with a code that scripts, peers and SQL clients can tell apart.
 */

/** Every code an expected error can carry, grouped by who can do something about it. */
export const ERROR_CODES = [
  // What a person typed or configured.
  "BAD_ARGUMENT",
  "BAD_CONFIG",
  "BAD_TOKEN",
  "TOKEN_EXPIRED",
  "TOKEN_USED",
  "WRONG_NETWORK",
  "ALREADY_MEMBER",
  "ONLY_COPY",
  "NOT_A_MEMBER",
  "PARTED",
  "NETWORK_FULL",
  "CLOCK_OFF",
  "VERSION_UNSUPPORTED",
  // What this machine lacks.
  "PORT_TAKEN",
  "STATE_NOT_WRITABLE",
  "STATE_FOREIGN",
  "STATE_NEWER",
  "STATE_IN_USE",
  "STATE_COPIED",
  "STATE_CORRUPT",
  "STATE_MISSING",
  "DISK_FULL",
  "WRITER_STUCK",
  "NOT_RUNNING",
  // What the network cannot do just now; a retry may help.
  "NOT_LEADER",
  "NO_QUORUM",
  "OUTCOME_UNKNOWN",
  "OVERLOADED",
  "UNREACHABLE",
  "TIMEOUT",
  "CLOSED",
  // Another change came first: read the new state and try again.
  "CONFLICT",
  // An interactive transaction's turn is over.
  "SET_ASIDE",
  // The leader has a write and has not got to it yet. The client's node asks again.
  "STILL_WAITING",
  "READ_ONLY",
  // What the caller may not do or sent wrongly.
  "UNAUTHORIZED",
  "FORBIDDEN",
  "MALFORMED",
  "TOO_LARGE",
  "SQL",
  // A release that failed verification.
  "UPDATE_REFUSED",
] as const;
export type ErrorCode = (typeof ERROR_CODES)[number];

/** Facts about an error, for logs and `--json`; never a secret. */
export type ErrorDetails = Readonly<Record<string, string | number | boolean | null>>;

/** An expected refusal. The message says the action, what was found, what was needed, what to do. */
export class MyceliumError extends Error {
  readonly code: ErrorCode;
  readonly details: ErrorDetails;

  constructor(
    code: ErrorCode,
    message: string,
    options: { cause?: unknown; details?: ErrorDetails } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.name = "MyceliumError";
    this.code = code;
    this.details = options.details ?? {};
  }
}

/** A bug in this program. Nobody catches it: the agent exits and its supervisor starts it again. */
export class InvariantError extends Error {
  constructor(message: string) {
    super(message);
    this.name = "InvariantError";
  }
}

/**
 * Throws `InvariantError` unless `condition` holds. For bugs only, never for input from a peer or a person. `found`
 * is appended to the message; in hot code pass it here instead of building the text before each check.
 */
export function assert(condition: unknown, message: string, found?: unknown): asserts condition {
  if (condition) return;
  throw new InvariantError(found === undefined ? message : `${message}: found ${String(found)}`);
}

/** Returns the value; throws `InvariantError` when it is `undefined` or `null`, which must be a bug. */
export function present<T>(value: T | undefined | null, what: string): T {
  if (value === undefined || value === null) throw new InvariantError(`${what} is missing`);
  return value;
}

/** Call this in the `default` of a switch that covers every case. */
export function unreachable(value: never): never {
  throw new InvariantError(`unreachable case: ${String(value)}`);
}

/** The code of an expected error, or undefined for anything else. */
export function errorCodeOf(error: unknown): ErrorCode | undefined {
  return error instanceof MyceliumError ? error.code : undefined;
}

/** The result of `work`; null after an expected error, which is passed to `refused`. Rejects only with a bug. */
export async function unlessRefused<T>(
  work: Promise<T>,
  refused: (error: MyceliumError) => void = () => {},
): Promise<T | null> {
  try {
    return await work;
  } catch (error) {
    if (!(error instanceof MyceliumError)) throw error;
    refused(error);
    return null;
  }
}

/** Returns the result of `read`. If that throws MALFORMED, this calls `refused` and returns null. */
export function unlessMalformed<T>(read: () => T, refused = () => {}): T | null {
  try {
    return read();
  } catch (error) {
    if (errorCodeOf(error) !== "MALFORMED") throw error;
    refused();
    return null;
  }
}

/** The message of whatever was thrown, without Bun's advice to programmers. */
export function messageOf(error: unknown): string {
  return error instanceof Error
    ? error.message.replace(/ For more information, pass `verbose: true`.*/, "")
    : String(error);
}

const NO_NETWORK = "this machine has no network that leads there";
const OBSTACLES: ReadonlyMap<unknown, string> = new Map([
  ["ConnectionRefused", "nothing listens there"],
  ["ECONNREFUSED", "nothing listens there"],
  ["EHOSTUNREACH", "no machine answers there"],
  ["ENETUNREACH", NO_NETWORK],
  ["ENETDOWN", NO_NETWORK],
  ["EADDRNOTAVAIL", NO_NETWORK],
  ["EAI_AGAIN", "its name cannot be looked up"],
  ["ENOTFOUND", "nobody knows its name"],
]);

/** Why there was no connection, so that certainly nothing was sent; undefined for all other errors. */
export function obstacleOf(error: unknown): string | undefined {
  return OBSTACLES.get((error as { readonly code?: unknown } | null)?.code);
}

/**
 * The reason inside an error's message, to be quoted in another message: without the leading "Cannot ...:" and
 * without the advice after the semicolon.
 */
export function reasonOf(error: unknown): string {
  const message = messageOf(error);
  if (!(error instanceof MyceliumError)) return obstacleOf(error) ?? message;
  return /^Cannot .*?: ([^;]*)/s.exec(message)?.[1] ?? message;
}
