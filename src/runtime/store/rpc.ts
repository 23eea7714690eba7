/**
 * The messages between replicas of a shard. Methods are "store/SHARD/VERB"; each payload has a shape here, and its
 * size is bounded by the transport's frames.
 */

import { asLogIndex, asTerm, type GroupId, MyceliumError } from "../../base/index.ts";
import { decodeBundle, type Request } from "../../domain/replication/index.ts";
import {
  decodeProgram,
  decodeProgramResult,
  encodeProgram,
  encodeProgramResult,
  FINGERPRINT_SIZE_BYTES,
  isWatchProgram,
  type ProgramResult,
  TABLE_NAME_LENGTH_MAX,
  WATCHED_TABLES_MAX,
} from "../../domain/sql/index.ts";
import {
  bytes,
  codec,
  decodeCbor,
  encodeCbor,
  errorOfPeer,
  integer,
  list,
  mapped,
  nullable,
  object,
  oneOf,
  type TypeOf,
  text,
} from "../../domain/wire/index.ts";
import type { SnapshotInfo } from "../../ports/index.ts";

export type StoreVerb =
  | "submit"
  | "submit-long"
  | "tx-step"
  | "tx-seal"
  | "tx-close"
  | "snapshot-open"
  | "snapshot-read"
  | "watch"
  | "yield";

export function methodOf(shard: GroupId, verb: StoreVerb): string {
  return `store/${shard}/${verb}`;
}

/** The group whose replicas answer a method; null for one that no shard answers. */
export function groupOfMethod(method: string): GroupId | null {
  const [word, group] = method.split("/", 2);
  return word === "store" && group !== undefined ? (group as GroupId) : null;
}

const PAYLOAD_BYTES_MAX = 32 << 20;
const REQUESTS_MAX = 1_024;

/**
 * The requests that another node sends. Throws MALFORMED, and FORBIDDEN for one that wants more than clients may: it could change the
 * tables of the store itself, or call a function that hangs the writer.
 */
export function requestsOfPeer(payload: Uint8Array): readonly Request[] {
  const requests = decodeBundle(payload, true);
  for (const { program, role } of requests) {
    if (role === "system" && !isWatchProgram(program)) throw notForPeers();
  }
  return requests;
}

export function notForPeers(): MyceliumError {
  return new MyceliumError("FORBIDDEN", "Cannot run this: these tables are this node's own");
}

/** How each request of a submitted bundle ended. */
export type SubmitAnswer =
  | { readonly ok: true; readonly result: ProgramResult }
  | { readonly ok: false; readonly error: MyceliumError };

const answerShape = list(
  object({
    result: nullable(bytes(PAYLOAD_BYTES_MAX)),
    code: text(64),
    message: text(4_096),
  }),
  REQUESTS_MAX,
);

export function encodeAnswers(answers: readonly SubmitAnswer[]): Uint8Array {
  return encodeCbor(
    answers.map((answer) =>
      answer.ok
        ? { result: encodeProgramResult(answer.result), code: "", message: "" }
        : { result: null, code: answer.error.code, message: answer.error.message.slice(0, 4_096) },
    ),
  );
}

export function decodeAnswers(payload: Uint8Array): readonly SubmitAnswer[] {
  return answerShape(decodeCbor(payload), "a submit answer").map(({ result, code, message }) =>
    result === null
      ? { ok: false, error: errorOfPeer(code, message) }
      : { ok: true, result: decodeProgramResult(result) },
  );
}

const tableNames = list(text(TABLE_NAME_LENGTH_MAX), WATCHED_TABLES_MAX);
/** Tables to watch. Sent to the leader by nodes that may not write and so cannot register this themselves. */
export const watchCodec = codec(object({ tables: tableNames }), "tables to watch");

/** A long write that was set aside. `sender` is the client to which its time is charged. */
export const longWriteCodec = codec(
  object({ sender: text(64), bundle: bytes(PAYLOAD_BYTES_MAX) }),
  "a long write",
);

const sessionId = text(64);

const contextShape = object({ timeMs: integer(), seed: bytes(16, 16) });

/** The message that a transaction sends at the start of a turn. */
const openingShape = object({
  role: oneOf("read", "write", "system"),
  /** The client to which its time is charged. */
  sender: text(64),
  /** Time and random seed of its first statement; null for that one. */
  context: nullable(contextShape),
  /** A `TransactionRecord`. */
  record: bytes(PAYLOAD_BYTES_MAX),
});
export type Opening = TypeOf<typeof openingShape>;

/** The longest WRITE_TIMEOUT: a day. */
const DEADLINE_MS_MAX = 86_400_000;

/** A statement of an interactive transaction on its way to the leader. */
const txStepShape = object({
  /** Id of this turn. */
  id: sessionId,
  program: mapped(bytes(PAYLOAD_BYTES_MAX), (packed) => decodeProgram(packed, true)),
  deadlineMs: integer(1, DEADLINE_MS_MAX),
  /** Null if the turn is already running. */
  opening: nullable(openingShape),
});
export type TransactionStep = TypeOf<typeof txStepShape>;

export function encodeTxStep(step: TransactionStep): Uint8Array {
  return encodeCbor({ ...step, program: encodeProgram(step.program) });
}

export const decodeTxStep = codec(txStepShape, "a transaction step").decode;

const txAnswerShape = object({
  result: mapped(bytes(PAYLOAD_BYTES_MAX), decodeProgramResult),
  fingerprint: bytes(FINGERPRINT_SIZE_BYTES, FINGERPRINT_SIZE_BYTES),
  context: contextShape,
});
export type TransactionAnswer = TypeOf<typeof txAnswerShape>;

export function encodeTxAnswer(answer: TransactionAnswer): Uint8Array {
  return encodeCbor({ ...answer, result: encodeProgramResult(answer.result) });
}

export const decodeTxAnswer = codec(txAnswerShape, "a transaction's answer").decode;

export const txEnd = codec(object({ id: sessionId }), "a transaction's end");
export const snapshotOpen = codec(
  object({ atLeast: mapped(integer(), asLogIndex) }),
  "a snapshot request",
);
export const snapshotRead = codec(
  object({ id: text(128), offset: integer(), sizeBytes: integer(1, 8 << 20) }),
  "a snapshot read",
);
const infoShape = object({
  id: text(128),
  index: mapped(integer(), asLogIndex),
  term: mapped(integer(), asTerm),
  configuration: bytes(1 << 20),
  sizeBytes: integer(),
  sha256: bytes(32, 32),
});

export function encodeSnapshotInfo({ meta, ...info }: SnapshotInfo): Uint8Array {
  return encodeCbor({ ...info, ...meta });
}

export function decodeSnapshotInfo(payload: Uint8Array): SnapshotInfo {
  const { index, term, configuration, ...info } = infoShape(
    decodeCbor(payload),
    "a snapshot's description",
  );
  return { ...info, meta: { index, term, configuration } };
}
