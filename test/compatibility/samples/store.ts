/** What shards log, execute and ask of each other: programs, bundles, batches, results, snapshots. */

import { begunCodec, CALLS, viewCodec } from "../../../src/agent/shards/remote-shard.ts";
import { type GroupId, MyceliumError } from "../../../src/base/index.ts";
import {
  decodeBatch,
  decodeBundle,
  encodeBatch,
  encodeBundle,
  type Request,
} from "../../../src/domain/replication/index.ts";
import {
  decodeProgram,
  decodeProgramResult,
  encodeProgram,
  encodeProgramResult,
  type Program,
  type ProgramResult,
  readTransactionRecord,
  type SqlValue,
  TransactionRecord,
} from "../../../src/domain/sql/index.ts";
import { decodeCbor, encodeCbor } from "../../../src/domain/wire/index.ts";
import type { ShardOptions } from "../../../src/runtime/store/options.ts";
import {
  decodeAnswers,
  decodeSnapshotInfo,
  decodeTxAnswer,
  decodeTxStep,
  encodeAnswers,
  encodeSnapshotInfo,
  encodeTxAnswer,
  encodeTxStep,
  longWriteCodec,
  snapshotOpen,
  snapshotRead,
  txEnd,
  watchCodec,
} from "../../../src/runtime/store/rpc.ts";
import { RemoteLane } from "../../../src/runtime/store/transactions/interactive-transaction.ts";
import type { Form, Sample } from "../sample.ts";
import {
  configuration,
  filled,
  index,
  leader,
  MAIN,
  NOW_MS,
  requestId,
  second,
  term,
} from "./world.ts";

const RPC = "runtime/store/rpc.ts";
const VALUES: readonly SqlValue[] = [null, -(2n ** 63n), 1.5, "größer", filled(3, 255), 1n, 1];

/** Has every kind of condition, named and positional arguments, and statements with and without rows. */
const PROGRAM: Program = {
  steps: [
    {
      statement: { sql: "INSERT INTO t VALUES (?)", args: VALUES, namedArgs: [], wantRows: false },
      condition: null,
    },
    {
      statement: {
        sql: "SELECT :a, @b, $c",
        args: [],
        namedArgs: [
          [":a", 1n],
          ["@b", null],
          ["c", "x"],
        ],
        wantRows: true,
      },
      condition: {
        type: "and",
        conds: [
          { type: "ok", step: 0 },
          { type: "not", cond: { type: "error", step: 0 } },
          { type: "or", conds: [{ type: "is_autocommit" }] },
        ],
      },
    },
  ],
};
const RESULT: ProgramResult = {
  steps: [
    {
      ok: true,
      result: {
        columns: [
          { name: "id", decltype: "INTEGER" },
          { name: "count(*)", decltype: null },
        ],
        rows: [
          [1n, null],
          [2.5, "x"],
        ],
        affectedRowCount: 2,
        lastInsertRowid: 7n,
      },
    },
    {
      ok: false,
      error: { code: "SQLITE_CONSTRAINT_UNIQUE", extendedCode: 2067, message: "UNIQUE failed" },
    },
    null,
  ],
  autocommit: true,
};
const BUNDLE: readonly Request[] = (["read", "write", "system"] as const).map((role, i) => ({
  id: requestId(`request-${i}`),
  role,
  program: PROGRAM,
}));

const CONTEXT = { timeMs: NOW_MS, seed: filled(16, 7) };

function recorded(): Uint8Array {
  const record = new TransactionRecord();
  record.add(PROGRAM, filled(16, 9));
  return record.bytes();
}

/** Returns what the lane sends to the leader. */
async function sentBy(act: (lane: RemoteLane) => Promise<unknown>): Promise<Uint8Array> {
  const { promise, resolve } = Promise.withResolvers<Uint8Array>();
  const request = async (_to: string, _method: string, payload: Uint8Array) => {
    resolve(payload);
    return encodeCbor({ id: "7" });
  };
  const limits = { retryMs: 1, forwardTimeoutMs: 1 };
  const options = { peers: { request }, shard: MAIN as GroupId, limits };
  await act(new RemoteLane(options as unknown as ShardOptions, leader.nodeId)).catch(() => {});
  return promise;
}

function rpc(
  name: string,
  writer: string,
  write: Sample["write"],
  read: Sample["read"],
  form: Form = "cbor",
): Sample {
  return { name, form, writers: [writer], write, read };
}

const LANE = "runtime/store/transactions/interactive-transaction.ts RemoteLane";
const messageSamples: readonly Sample[] = [
  rpc(
    "store submit answer",
    `${RPC} encodeAnswers`,
    () =>
      encodeAnswers([
        { ok: true, result: RESULT },
        { ok: false, error: new MyceliumError("NOT_LEADER", "Cannot write: another leads") },
      ]),
    decodeAnswers,
  ),
  rpc(
    "store submit-long",
    `${RPC} longWriteCodec`,
    () =>
      longWriteCodec.encode({
        sender: "0123456789abcdef",
        bundle: encodeBundle(BUNDLE.slice(0, 1)),
      }),
    longWriteCodec.decode,
  ),
  rpc(
    "store watch",
    `${RPC} watchCodec`,
    () => watchCodec.encode({ tables: ["notes", "größer"] }),
    watchCodec.decode,
  ),
  rpc(
    "store tx-step",
    `${RPC} encodeTxStep`,
    () =>
      encodeTxStep({
        id: "7",
        program: PROGRAM,
        deadlineMs: 500,
        opening: {
          role: "write",
          sender: "0123456789abcdef",
          context: CONTEXT,
          record: recorded(),
        },
      }),
    decodeTxStep,
  ),
  rpc(
    "store tx-step answer",
    `${RPC} encodeTxAnswer`,
    () => encodeTxAnswer({ result: RESULT, fingerprint: filled(16, 9), context: CONTEXT }),
    decodeTxAnswer,
  ),
  rpc("store tx-seal", LANE, () => sentBy((lane) => lane.seal("7")), txEnd.decode),
  rpc("store tx-close", LANE, () => sentBy((lane) => lane.close("7")), txEnd.decode),
  rpc(
    "store answer to a transaction's end",
    "runtime/store/shard.ts Shard",
    () => encodeCbor({}),
    decodeCbor,
  ),
  rpc(
    "store snapshot-open",
    "runtime/store/snapshot-fetcher.ts SnapshotFetcher",
    () => encodeCbor({ atLeast: index(9) }),
    snapshotOpen.decode,
  ),
  rpc(
    "store snapshot-read",
    "runtime/store/snapshot-fetcher.ts SnapshotFetcher",
    () => encodeCbor({ id: "snapshot", offset: 65_536, sizeBytes: 4_096 }),
    snapshotRead.decode,
  ),
  rpc(
    "store snapshot's description",
    `${RPC} encodeSnapshotInfo`,
    () =>
      encodeSnapshotInfo({
        id: "snapshot",
        meta: { index: index(8), term: term(4), configuration },
        sizeBytes: 2 ** 33,
        sha256: filled(32, 6),
      }),
    decodeSnapshotInfo,
  ),
];

const logSamples: readonly Sample[] = [
  {
    name: "program",
    form: "other",
    writers: [
      "domain/sql/program-codec.ts encodeProgram",
      "domain/sql/program-codec.ts packProgram",
    ],
    write: () => encodeProgram(PROGRAM),
    read: decodeProgram,
  },
  {
    name: "record of a transaction",
    form: "other",
    writers: ["domain/sql/program-codec.ts TransactionRecord"],
    write: recorded,
    read: readTransactionRecord,
  },
  {
    name: "program result",
    form: "other",
    writers: [
      "domain/sql/program-codec.ts encodeProgramResult",
      "domain/sql/program-codec.ts packProgramResult",
    ],
    write: () => encodeProgramResult(RESULT),
    read: decodeProgramResult,
  },
  {
    name: "bundle of requests",
    form: "other",
    writers: ["domain/replication/batch.ts encodeBundle"],
    write: () => encodeBundle(BUNDLE),
    read: decodeBundle,
  },
  {
    name: "batch",
    form: "other",
    writers: ["domain/replication/batch.ts encodeBatch"],
    write: () => encodeBatch({ timeMs: NOW_MS, part: 2, isLast: true, pages: filled(40, 5) }),
    read: decodeBatch,
  },
];

/** Requests of a node that does not hold a shard to one that does. */
const FRESHNESS = { role: "read", level: "bounded", maxStaleMs: 500, sender: "0123abcd" } as const;
const ASKED: { readonly [C in keyof typeof CALLS]: ReturnType<(typeof CALLS)[C]> } = {
  read: { ...FRESHNESS, program: encodeProgram(PROGRAM), deadlineMs: 500 },
  write: { bundle: encodeBundle(BUNDLE.slice(0, 1)), sender: "0123abcd" },
  begin: { ...FRESHNESS, mode: "read" },
  step: { id: "7", program: encodeProgram(PROGRAM), deadlineMs: 500 },
  end: { id: "7" },
  watch: { tables: ["events"], sender: "0123abcd" },
  look: {},
  know: {},
};
const VIEW = {
  ...{ leader: leader.nodeId, voters: [leader.nodeId], learners: [second.nodeId] },
  ...{ isChanging: false, applied: index(9), sizeBytes: 8_192 },
};
const doorSamples: readonly Sample[] = [
  ...Object.entries(CALLS).map(([call, shape]) =>
    rpc(
      `shard ${call}`,
      "agent/shards/remote-shard.ts",
      () => encodeCbor(ASKED[call as keyof typeof CALLS]),
      (bytes) => shape(decodeCbor(bytes), call),
    ),
  ),
  rpc(
    "shard begin answer",
    "agent/shards/remote-shard.ts begunCodec",
    () => begunCodec.encode({ id: "7" }),
    begunCodec.decode,
  ),
  rpc(
    "shard look answer",
    "agent/shards/remote-shard.ts viewCodec",
    () => viewCodec.encode(VIEW),
    viewCodec.decode,
  ),
];

export const storeSamples: readonly Sample[] = [...logSamples, ...messageSamples, ...doorSamples];
