/**
 * A Hrana stream with its stored SQL and its interactive transaction, if any. Requests of a stream never overlap.
 *
 * After a transaction is lost, because of a conflict or a time limit, statements are refused until the client ends it
 * or begins another. Otherwise its next statements would be applied outside the transaction.
 */

import {
  assert,
  MyceliumError,
  present,
  reasonOf,
  remembered,
  type SharedRoom,
  unlessRefused,
} from "../../base/index.ts";
import type { DescribeResult, SqlRef } from "../../domain/hrana/index.ts";
import {
  CONTROL_DONE,
  type ConnectionState,
  classifyOpening,
  PROGRAM_LIMITS,
  type Program,
  type ProgramResult,
  parameterNames,
  type StepOutcome,
  validateProgram,
} from "../../domain/sql/index.ts";
import type { Consistency, SqlService, SqlTransaction } from "../../ports/index.ts";
import { Refusal, sqlFailure } from "./body.ts";
import { ConnectionMemory, StoredSql } from "./connection-memory.ts";
import type { GatewayRole, RequestIds } from "./http-request.ts";
import { DEFAULT_LIMITS, type GatewayLimits } from "./options.ts";
import {
  type JudgedStatement,
  keptInside,
  kindOf,
  nextSegment,
  type Segment,
  subprogram,
} from "./plan.ts";

/** Data of an HTTP request that all its programs share. */
export interface Call {
  /**
   * Its signal is aborted when the client disconnects. PERF: creating the signal costs time, so read it only if
   * needed.
   */
  readonly request: { readonly signal: AbortSignal };
  readonly consistency: Consistency;
  readonly ids: RequestIds;
  /** Identifies the client by its token. */
  readonly sender: string;
  /** Throws Refusal once the client's token is no longer valid. A request can be made to last for days. */
  readonly checkToken: () => unknown;
  /** The memory for answers that clients have not received yet. */
  readonly answers: SharedRoom;
  /** Whether the client has no more SQL for this stream. */
  readonly endsStream?: boolean;
}

/** Limits the number of streams that have state. All streams share it, and `take` throws Refusal if there are too many. */
export interface StreamRoom {
  take(sender: string): void;
  giveBack(sender: string): void;
  /** Undefined, or resolves when other work had its turn if this thread was taken for long. */
  turn(sender: string): Promise<void> | undefined;
}

interface OpenTransaction {
  readonly handle: SqlTransaction;
  readonly mode: "read" | "write";
  readonly deadlineMs: number;
}

export class SqlStream {
  readonly role: GatewayRole;
  /** See `Call`. */
  readonly sender: string;
  readonly #sql: SqlService;
  readonly #limits: GatewayLimits;
  readonly #room: StreamRoom;
  readonly #texts: StoredSql;
  readonly #ownsTexts: boolean;
  readonly #connection: ConnectionMemory;
  #transaction: OpenTransaction | null = null;
  /** Why the transaction was lost, until the client ends it. */
  #lost: string | null = null;
  #hasRoom = false;

  /**
   * `shared` is the stored SQL of all streams of a socket, `connection` the connection state of this stream's earlier
   * requests.
   */
  constructor(
    role: GatewayRole,
    sender: string,
    sql: SqlService,
    limits: GatewayLimits,
    room: StreamRoom,
    {
      shared = null,
      connection = null,
    }: { readonly shared?: StoredSql | null; readonly connection?: ConnectionState | null } = {},
  ) {
    this.role = role;
    this.sender = sender;
    this.#sql = sql;
    this.#limits = limits;
    this.#room = room;
    this.#texts = shared ?? new StoredSql(limits);
    this.#ownsTexts = shared === null;
    this.#connection = new ConnectionMemory(connection);
  }

  get isAutocommit(): boolean {
    return this.#transaction === null && this.#lost === null;
  }

  /** The connection state that the next request needs; null if none. */
  get connection(): ConnectionState | null {
    return this.#connection.state;
  }

  /** Whether the stream must be stored between requests. */
  get hasState(): boolean {
    return !this.isAutocommit || (this.#ownsTexts && !this.#texts.isEmpty);
  }

  /**
   * Whether it has an open snapshot, which must not stay open for long, because it keeps the database from reusing
   * pages.
   */
  get holdsSnapshot(): boolean {
    return this.#transaction?.mode === "read";
  }

  /** Throws Refusal when the id is taken or the limits are reached. */
  storeSql(id: number, sql: string): void {
    this.#texts.store(id, sql, () => this.#takeRoom());
  }

  closeSql(id: number): void {
    this.#texts.drop(id);
  }

  /** The text; throws Refusal when the id is not stored. */
  sqlOf(ref: SqlRef): string {
    return this.#texts.textOf(ref);
  }

  /**
   * Runs a program, in the open transaction or as separate calls. Rejects with Refusal or the service's
   * errors.
   */
  async run(
    asked: Program,
    call: Call,
    knownKinds: readonly JudgedStatement[] = [],
  ): Promise<ProgramResult> {
    // First, because the kinds are found by reading the texts.
    validateProgram(asked);
    const kinds = [...knownKinds];
    for (const { statement } of asked.steps.slice(kinds.length)) {
      const turn = this.turn();
      if (turn !== undefined) {
        await turn;
        if (call.request.signal.aborted) throw new Refusal("CLOSED", "the client has left");
      }
      kinds.push(kindOf(statement.sql));
    }
    const program = keptInside(asked, kinds);
    if (kinds[0]?.type === "begin") this.#lost = null;
    const outcomes = this.#lost === null ? [] : this.#afterLoss(kinds, this.#lost);
    let mayTry = true;
    while (outcomes.length < program.steps.length) {
      call.checkToken();
      const from = outcomes.length;
      const segment = nextSegment(program, kinds, from, this.#transaction !== null, mayTry);
      const bare = subprogram(program, from, segment.to, outcomes);
      const partKinds = bare === program ? kinds : kinds.slice(from, segment.to);
      const inTransaction = this.#transaction !== null;
      const part = this.#connection.prepare(bare, partKinds, inTransaction);
      const { steps, autocommit } = await this.#runSegment(segment, part, partKinds, call);
      mayTry = segment.via !== "attempt" || autocommit;
      if (!mayTry) continue;
      this.#connection.learn(partKinds, steps, inTransaction);
      if (steps.length === program.steps.length) return { steps, autocommit: this.isAutocommit };
      outcomes.push(...steps);
      // The following steps belong to the lost transaction and must not be written on their own.
      if (segment.isCut === true && this.#lost !== null) throw cutOff(this.#lost);
    }
    return { steps: outcomes, autocommit: this.isAutocommit };
  }

  /** To wait for before each request: some are answered on this thread, and a client may send thousands at once. */
  turn(): Promise<void> | undefined {
    return this.#room.turn(this.sender);
  }

  /** Opens a snapshot of the committed data, without this stream's own transaction. The caller must close it. */
  openSnapshot(): Promise<SqlTransaction> {
    return this.#sql.begin("read", this.role, { level: "strong" }, this.sender);
  }

  /** Rolls back the open transaction and drops stored SQL. Rejects only on a bug. */
  async close(): Promise<void> {
    const transaction = this.#transaction;
    this.#transaction = null;
    this.#lost = null;
    if (this.#ownsTexts) this.#texts.clear();
    this.giveRoomBack();
    if (transaction !== null) await closeTransaction(transaction.handle);
  }

  /** Called after each request: frees the stream's place if it has no state. */
  giveRoomBack(): void {
    if (!this.#hasRoom || this.hasState) return;
    this.#hasRoom = false;
    this.#room.giveBack(this.sender);
  }

  /** PERF: not async, because each promise on the way of a small read costs as much as the work of a layer. */
  #runSegment(
    segment: Segment,
    part: Program,
    kinds: readonly JudgedStatement[],
    call: Call,
  ): Promise<ProgramResult> | ProgramResult {
    if (segment.via === "step") return this.#step(part, kinds, call);
    if (segment.via === "begin") {
      return this.#begin(segment.mode, call).then(() => this.#step(part, kinds, call));
    }
    const known = strayControl(part, kinds) ?? settingsAlone(kinds, call);
    if (known !== null) return known;
    const { consistency, ids, request: client, sender } = call;
    const { role } = this;
    if (segment.via === "read") {
      const deadlineMs = this.#limits.readDeadlineMs;
      return this.#sql.read(part, { role, consistency, deadlineMs, client, sender });
    }
    this.#demandWriter();
    return this.#sql.write({ id: ids.next(), role, program: part }, sender);
  }

  async #begin(wanted: "read" | "deferred" | "write", call: Call): Promise<void> {
    if (wanted === "write") this.#demandWriter();
    // A deferred transaction may write later, and its earlier reads must then still be valid.
    const mode = wanted === "read" || this.role === "read" ? "read" : "write";
    const { readDeadlineMs, writeDeadlineMs } = this.#limits;
    this.#takeRoom();
    const handle = await this.#sql.begin(mode, this.role, call.consistency, call.sender);
    const deadlineMs = mode === "read" ? readDeadlineMs : writeDeadlineMs;
    this.#transaction = { handle, mode, deadlineMs };
  }

  async #step(
    part: Program,
    kinds: readonly JudgedStatement[],
    call: Call,
  ): Promise<ProgramResult> {
    const transaction = this.#transaction;
    assert(transaction !== null, "a step belongs to a transaction");
    // End the transaction if the client disconnects.
    const giveUp = () => void closeTransaction(transaction.handle);
    const { signal } = call.request;
    if (signal.aborted) giveUp();
    signal.addEventListener("abort", giveUp);
    try {
      const result = await transaction.handle.step(part, transaction.deadlineMs);
      if (!result.autocommit) return result;
      this.#transaction = null;
      this.#lost = reasonOfLoss(result, kinds);
      return result;
    } catch (error) {
      if (!(error instanceof MyceliumError)) throw error;
      this.#transaction = null;
      // After a COMMIT the client knows that the transaction has ended.
      if (!kinds.some(({ type }) => type === "commit")) this.#lost = reasonOf(error);
      await closeTransaction(transaction.handle);
      throw error;
    } finally {
      signal.removeEventListener("abort", giveUp);
    }
  }

  /** After a lost transaction: ROLLBACK succeeds, COMMIT fails with the reason, and everything else is refused. */
  #afterLoss(kinds: readonly JudgedStatement[], reason: string): StepOutcome[] {
    const first = kinds[0]?.type;
    if (first === "rollback" || first === "commit") this.#lost = null;
    if (first === "rollback") return [CONTROL_DONE];
    throw cutOff(reason);
  }

  #demandWriter(): void {
    if (this.role === "write") return;
    throw new Refusal(
      "SQLITE_READONLY",
      "attempt to write a readonly database: this token may only read; make one with `mycelium token create --sql rw`",
    );
  }

  #takeRoom(): void {
    if (this.#hasRoom) return;
    this.#room.take(this.sender);
    this.#hasRoom = true;
  }
}

function cutOff(reason: string): Refusal {
  return new Refusal(
    "TRANSACTION_CLOSED",
    `Cannot run this: its transaction is over; send ROLLBACK and begin again (${reason})`,
  );
}

/** SQLite's answer to COMMIT or ROLLBACK without an open transaction. */
function strayControl(part: Program, kinds: readonly JudgedStatement[]): ProgramResult | null {
  const first = kinds[0]?.type;
  if (part.steps.length !== 1 || (first !== "commit" && first !== "rollback")) return null;
  if (part.steps[0]?.condition !== null) return null;
  const message = `cannot ${first} - no transaction is active`;
  const error = { code: "SQLITE_ERROR", extendedCode: 1, message };
  return { steps: [{ ok: false, error }], autocommit: true };
}

/**
 * Answers statements that only set foreign keys, without the database: the stream remembers the setting. Throws Refusal if the
 * stream ends here, because the client's next statements would run with foreign keys on.
 */
function settingsAlone(kinds: readonly JudgedStatement[], call: Call): ProgramResult | null {
  if (!kinds.every((kind) => (kind.foreignKeys ?? kind.defersKeys) !== undefined)) return null;
  const last = kinds.at(-1);
  if (call.endsStream && (last?.foreignKeys === false || last?.defersKeys)) {
    throw new Refusal(
      "CONNECTION_CLOSED",
      "Cannot set foreign keys for later statements: this client closes its connection after each request; send the PRAGMA together with them, as one script (executeMultiple(), executescript()). DROP TABLE deletes no rows of other tables in any case",
    );
  }
  return { steps: kinds.map(() => CONTROL_DONE), autocommit: true };
}

/**
 * Why a transaction ended without the client's COMMIT or ROLLBACK, such as a time limit, a full disk or
 * RAISE(ROLLBACK); else null.
 */
function reasonOfLoss(result: ProgramResult, kinds: readonly JudgedStatement[]): string | null {
  let reason: string | null = null;
  for (const [i, outcome] of result.steps.entries()) {
    const type = kinds[i]?.type;
    const isEnd = type === "commit" || type === "rollback" || type === "release";
    if (isEnd && outcome?.ok === true) return null;
    if (type === "begin" && outcome?.ok !== true) return null;
    if (outcome?.ok === false) reason = outcome.error.message;
  }
  return reason;
}

/** Rejects only on a bug. */
export async function closeTransaction(handle: SqlTransaction): Promise<void> {
  // An unreachable leader ends the transaction by itself after a while.
  await unlessRefused(handle.close());
}

// Describing a statement without running it: the parameters come from its text, the columns from SQLite.

/** See `kindOfLong`. */
const namesIn = remembered(parameterNames, 8, DEFAULT_LIMITS.storedSqlLengthMax);

/** Rejects with Refusal, also with SQLite's error if the statement is invalid. */
export async function describe(
  stream: SqlStream,
  sql: string,
  call: Call,
): Promise<DescribeResult> {
  const { type } = kindOf(sql);
  const params = namesIn(sql);
  if (params.length > PROGRAM_LIMITS.argCountMax) {
    throw new Refusal("SQLITE_ERROR", "too many SQL variables");
  }
  const kind = classifyOpening(sql)?.kind;
  // Statements that control a transaction have no columns and cannot be compiled outside of one.
  const runs = (type === "read" || type === "write") && kind !== "rollback_to";
  return {
    params,
    columns: runs ? await columnsOf(stream, sql, call) : [],
    isExplain: kind === "explain",
    isReadonly: type !== "write",
  };
}

async function columnsOf(stream: SqlStream, sql: string, call: Call) {
  const statement = { sql, args: [], namedArgs: [], wantRows: false, describeOnly: true } as const;
  const program = { steps: [{ statement, condition: null }] };
  const { steps } = await stream.run(program, call, [{ type: "read" }]);
  const outcome = present(steps[0], "the outcome of an unconditional step");
  if (outcome.ok) return outcome.result.columns;
  throw sqlFailure(outcome.error);
}
