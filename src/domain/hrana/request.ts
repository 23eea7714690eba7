/**
 * Parses the requests of clients: pipelines and cursors of Hrana 2 and 3 over HTTP, in JSON, checked by shape and bounded. Unknown fields
 * are ignored, as the specification demands. Source: Hrana 3, "Requests" and "Shared structures".
 */

import { fromUtf8, Utf8Text } from "../../base/index.ts";
import { type Condition, PROGRAM_LIMITS, type SqlValue, type Statement } from "../sql/index.ts";
import {
  flag,
  integer,
  list,
  malformed,
  mapped,
  named,
  object,
  type Shape,
  type TypeOf,
  text,
  variants,
} from "../wire/index.ts";
import { decodeValue } from "./value.ts";

/** SQL given as text, or as the id of a text stored on the stream. */
export type SqlRef = { readonly sql: string } | { readonly sqlId: number };

/** Stream requests in one pipeline. */
const REQUEST_COUNT_MAX = 4_096;
const BATON_LENGTH_MAX = 128;
const { argCountMax, argNameLengthMax, conditionDepthMax, conditionNodesMax, stepCountMax } =
  PROGRAM_LIMITS;

/** The shape of a field that clients may leave out or write as null. It then has the value `otherwise`. */
export function given<T, N>(shape: Shape<T>, otherwise: N): Shape<T | N> {
  return (value, path) => ((value ?? null) === null ? otherwise : shape(value, path));
}

/** Text from a long request may still be in its bytes. */
export function textOfClient(lengthMax: number): Shape<string> {
  const shape = text(lengthMax);
  return (value, path) =>
    shape(value instanceof Utf8Text && value.length <= lengthMax ? fromUtf8(value) : value, path);
}

export const int32 = integer(-(2 ** 31), 2 ** 31 - 1);
/** A sequence may be as long as a program. */
const sql = textOfClient(PROGRAM_LIMITS.programSizeMax);
const sqlId = named("sql_id", int32);

const refFields = { sql: given(sql, null), sqlId: named("sql_id", given(int32, null)) };
type AnyRef = TypeOf<typeof anyRef>;
const anyRef = object(refFields);

function checked<R extends AnyRef>(ref: R, path: string): R {
  if ((ref.sql === null) !== (ref.sqlId === null)) return ref;
  throw malformed(path, "either `sql` or `sql_id`", ref.sql);
}

const NO_ARGS: readonly SqlValue[] = [];
const NO_NAMED_ARGS: Statement["namedArgs"] = [];
const namedArg = mapped(
  object({ name: textOfClient(argNameLengthMax), value: decodeValue }),
  ({ name, value }) => [name, value] as const,
);
const statementFields = object({
  ...refFields,
  args: given(list(decodeValue, argCountMax), NO_ARGS),
  namedArgs: named("named_args", given(list(namedArg, argCountMax), NO_NAMED_ARGS)),
  wantRows: named("want_rows", given(flag, true)),
});

/** A statement whose text may still be an id: then `statement.sql` is empty. */
export interface StatementRef {
  readonly sqlId: number | null;
  readonly statement: Statement;
}
const statementRef = mapped(statementFields, (found, path): StatementRef => {
  const { args, namedArgs, sql, sqlId, wantRows } = checked(found, path);
  return { sqlId, statement: { sql: sql ?? "", args, namedArgs, wantRows } };
});

/** From the innermost one: deeper conditions are refused before they are read. */
let condition: Shape<Condition> = (value, path) => {
  throw malformed(path, `conditions at most ${conditionDepthMax} deep`, value);
};
for (let depth = 0; depth < conditionDepthMax; depth++) {
  const conds = object({ conds: list(condition, conditionNodesMax) });
  const ofStep = object({ step: integer() });
  condition = variants({
    ...{ ok: ofStep, error: ofStep, not: object({ cond: condition }) },
    ...{ and: conds, or: conds, is_autocommit: object({}) },
  });
}

const step = object({ stmt: statementRef, condition: given(condition, null) });
export type StepRef = TypeOf<typeof step>;
const steps = list(step, stepCountMax + 1);
/** One step too many is enough for an answer that says so. */
const someSteps: typeof steps = (value, path) =>
  steps(Array.isArray(value) ? value.slice(0, stepCountMax + 1) : value, path);
export const batch = mapped(object({ batch: object({ steps: someSteps }) }), (one) => one.batch);

const execute = object({ stmt: statementRef });
const ofText = mapped(anyRef, (found, path): { readonly sql: SqlRef } => {
  const { sql, sqlId } = checked(found, path);
  return { sql: sqlId === null ? { sql: sql ?? "" } : { sqlId } };
});
export const streamRequest = variants({
  ...{ execute, batch, sequence: ofText, describe: ofText },
  ...{ store_sql: object({ sqlId, sql }), close_sql: object({ sqlId }) },
  ...{ close: object({}), get_autocommit: object({}) },
});
export type StreamRequest = TypeOf<typeof streamRequest>;

/** Some clients write an empty text where others leave the field out. */
const baton = mapped(given(textOfClient(BATON_LENGTH_MAX), ""), (found) => found || null);
const pipeline = object({ baton, requests: list(streamRequest, REQUEST_COUNT_MAX) });
export type PipelineRequest = TypeOf<typeof pipeline>;
export type CursorRequest = { readonly baton: string | null } & TypeOf<typeof batch>;

// The bodies of requests, parsed by `JSON.parse`. All throw MALFORMED naming the field.

export function parsePipeline(body: unknown): PipelineRequest {
  return pipeline(body, "body");
}

export function parseCursor(body: unknown): CursorRequest {
  return { ...object({ baton })(body, "body"), ...batch(body, "body") };
}

/** Parses the body of an execute request of Hrana 1. */
export function parseExecute(body: unknown): StreamRequest {
  return { type: "execute", ...execute(body, "body") };
}

/** Parses the body of a batch request of Hrana 1. */
export function parseSingleBatch(body: unknown): StreamRequest {
  return { type: "batch", ...batch(body, "body") };
}
