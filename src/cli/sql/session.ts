/**
 * A session with the agent's gateway. All statements use one Hrana stream, so that transactions stay open between
 * lines. Source: Hrana 3, "Hrana over HTTP".
 */

import { fromUtf8, MyceliumError, readAtMost } from "../../base/index.ts";
import type { LocalClient } from "../../client/index.ts";
import { decodeValue, encodeValue } from "../../domain/hrana/index.ts";
import { classifyStatement, parameterNames, type SqlValue } from "../../domain/sql/index.ts";
import { linesOf } from "./shell-input.ts";

/** Sends an HTTP request to a server of Hrana; `path` begins with "/". */
export type HranaFetch = (path: string, init: RequestInit) => Promise<Response>;

/** Asks one shard; without a name, the one that has the tables of each statement. */
export function fetchFrom(client: Pick<LocalClient, "fetch">, shard?: string): HranaFetch {
  return (path, init) => {
    const headers = new Headers(init.headers);
    if (shard !== undefined) headers.set("mycelium-shard", shard);
    return client.fetch(path, { ...init, headers });
  };
}

/** One for each shard with users' tables. */
export type ShardFetches = () => Promise<readonly HranaFetch[]>;

export interface QueryResult {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly SqlValue[])[];
  readonly affectedRowCount: number;
}

export interface BatchStep {
  readonly sql: string;
  readonly args?: readonly SqlValue[];
  /** Default true. */
  readonly wantsRows?: boolean;
}

/** An error of a statement or of the gateway. */
export class SqlRefusal extends Error {
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.name = "SqlRefusal";
    this.code = code;
  }
}

/** Null when the statement was not run. */
export type StepOutcome = QueryResult | SqlRefusal | null;

interface Reply {
  readonly baton: string | null;
  readonly results: readonly ReplyResult[];
}

interface ReplyResult {
  readonly type: string;
  readonly error?: ReplyError;
  readonly response?: { readonly result?: ReplyBatch; readonly is_autocommit?: boolean };
}

interface ReplyBatch {
  readonly step_results: readonly (ReplyRows | null)[];
  readonly step_errors: readonly (ReplyError | null)[];
}

interface ReplyError {
  readonly code?: string;
  readonly extended_code?: string;
  readonly message: string;
}

interface ReplyRows {
  readonly cols: readonly { readonly name: string | null }[];
  readonly rows: readonly (readonly unknown[])[];
  readonly affected_row_count: number;
}

interface CursorEntry {
  readonly type?: string;
  readonly cols?: ReplyRows["cols"];
  readonly row?: readonly unknown[];
  readonly error?: ReplyError;
}

/** In bytes; more than the gateway sends in one response. */
const REPLY_SIZE_MAX = 64 * 1_048_576;

export class SqlSession {
  readonly #fetch: HranaFetch;
  /** How fresh reads must be, as the header Mycelium-Consistency has it. */
  readonly #consistency: string;
  readonly #shards: ShardFetches;
  /** Values for the parameters of statements, by name, such as ":id" or "?1". */
  readonly parameters = new Map<string, SqlValue>();
  #baton: string | null = null;
  #inTransaction = false;
  /** Resolves when an interrupted statement has been answered. */
  #abandoned: Promise<void> = Promise.resolve();

  /** `shards` has one entry if the session shows all tables by itself. */
  constructor(
    fetch: HranaFetch,
    consistency = "strong",
    shards: ShardFetches = () => Promise.resolve([fetch]),
  ) {
    this.#fetch = fetch;
    this.#consistency = consistency;
    this.#shards = shards;
  }

  /**
   * Sessions that together show all tables: SQLite's lists only have those of one shard. A transaction stays within
   * one shard, so while one is open this is the session itself, and `isWhole` is false if there are more shards.
   */
  async forLists(): Promise<{
    readonly sessions: readonly SqlSession[];
    readonly isWhole: boolean;
  }> {
    const fetches = await this.#shards();
    if (fetches.length <= 1) return { sessions: [this], isWhole: true };
    if (this.#inTransaction) return { sessions: [this], isWhole: false };
    const sessions = fetches.map((fetch) => new SqlSession(fetch, this.#consistency));
    return { sessions, isWhole: true };
  }

  /** Whether the last statement left a transaction open. */
  get inTransaction(): boolean {
    return this.#inTransaction;
  }

  /** Rejects with SqlRefusal, with MyceliumError when the agent is out of reach, or when `signal` aborts. */
  async execute(sql: string, signal?: AbortSignal): Promise<QueryResult> {
    const [result] = await this.batch([{ sql }], signal);
    if (result instanceof SqlRefusal) throw result;
    if (result === undefined || result === null) throw foreign("no result");
    return result;
  }

  /**
   * Runs statements in order, each only if the previous one succeeded. Resolves with a result or an error for each,
   * null for those that were not run. Rejects as `execute` does when the whole batch was refused.
   */
  async batch(steps: readonly BatchStep[], signal?: AbortSignal): Promise<StepOutcome[]> {
    await this.#abandoned;
    const given = this.parameters.size === 0 ? steps : steps.map((step) => this.#withValues(step));
    const batch = `{"type":"batch","batch":{"steps":[${given.map(encodeStep)}]}}`;
    const [ran] = (await this.#interruptible(`${batch},{"type":"get_autocommit"}`, signal)).results;
    if (ran?.error !== undefined) throw refusalOf(ran.error);
    const reply = ran?.response?.result;
    if (reply === undefined) throw foreign("no result");
    return reply.step_results.map((rows, i) => {
      const error = reply.step_errors[i] ?? null;
      if (error !== null) return refusalOf(error);
      return rows === null ? null : resultOf(rows);
    });
  }

  /** Runs a read once, outside of this session's stream, and yields its rows in pieces. Rejects as `execute` does. */
  async *cursor(sql: string, signal?: AbortSignal): AsyncGenerator<QueryResult> {
    const step = encodeStep(this.parameters.size === 0 ? { sql } : this.#withValues({ sql }), 0);
    const body = `{"baton":null,"batch":{"steps":[${step}]}}`;
    const response = await this.#send("/v3/cursor", body, signal);
    if (!response.ok || response.body === null) {
      throw refusalOf((await replyOf(response)) as ReplyError);
    }
    yield* resultsOf(linesOf(response.body));
  }

  #withValues(step: BatchStep): BatchStep {
    if (step.args !== undefined && step.args.length > 0) return step;
    const args = parameterNames(step.sql).map((name, i) => {
      const value = this.parameters.get(name ?? `?${i + 1}`);
      // Without a name it is a plain "?", or a number that the statement leaves out.
      if (value !== undefined || name === null) return value ?? null;
      const message = `found no value for ${name}, needed \`.parameter set ${name} VALUE\` before`;
      throw new SqlRefusal("ARGS_INVALID", message);
    });
    return { ...step, args };
  }

  /** Runs `work` in a transaction. If none is open, `begin` opens one, which is rolled back unless `work` ends it. */
  async within(begin: string, signal: AbortSignal | undefined, work: () => Promise<void>) {
    const isOwn = !this.#inTransaction;
    if (isOwn) await this.execute(begin, signal);
    try {
      await work();
    } finally {
      if (isOwn && this.#inTransaction) await this.execute("ROLLBACK");
    }
  }

  /** Rolls back an open transaction. */
  async close(): Promise<void> {
    await this.#abandoned;
    if (this.#inTransaction) await this.#post('{"type":"close"}');
    this.#forget();
  }

  /**
   * Outside a transaction an abort cancels the request. Inside one the answer is still awaited, because the next
   * statement depends on it.
   */
  async #interruptible(requests: string, signal?: AbortSignal): Promise<Reply> {
    if (signal === undefined || !this.#inTransaction) return await this.#post(requests, signal);
    signal.throwIfAborted();
    const answer = this.#post(requests);
    const { promise: interrupted, reject } = Promise.withResolvers<never>();
    const interrupt = () => {
      const end = () => undefined;
      this.#abandoned = answer.then(end, end);
      reject(signal.reason);
    };
    signal.addEventListener("abort", interrupt);
    try {
      return await Promise.race([answer, interrupted]);
    } finally {
      signal.removeEventListener("abort", interrupt);
    }
  }

  /** `requests` are JSON texts, joined by commas. */
  async #post(requests: string, signal?: AbortSignal): Promise<Reply> {
    try {
      const reply = await this.#postOnce(requests, signal);
      this.#baton = reply.baton;
      this.#inTransaction = reply.results.at(-1)?.response?.is_autocommit === false;
      return reply;
    } catch (error) {
      const stale = this.#baton !== null && error instanceof SqlRefusal && isStale(error.code);
      const lostTransaction = this.#inTransaction;
      this.#forget();
      if (!stale) throw error;
      // The agent was restarted or the stream expired. Only an open transaction is lost by that.
      if (!lostTransaction) return await this.#post(requests, signal);
      throw new SqlRefusal(
        "TRANSACTION_CLOSED",
        "The transaction was rolled back: it was idle for too long",
      );
    }
  }

  async #postOnce(requests: string, signal?: AbortSignal): Promise<Reply> {
    const body = `{"baton":${JSON.stringify(this.#baton)},"requests":[${requests}]}`;
    const response = await this.#send("/v3/pipeline", body, signal);
    const reply = await replyOf(response);
    if (!response.ok) throw refusalOf(reply as ReplyError);
    if (!Array.isArray((reply as Partial<Reply>).results)) throw foreign("no results");
    return reply as Reply;
  }

  #send(path: string, body: string, signal?: AbortSignal): Promise<Response> {
    return this.#fetch(path, {
      method: "POST",
      headers: { "content-type": "application/json", "mycelium-consistency": this.#consistency },
      body,
      ...(signal === undefined ? {} : { signal }),
    });
  }

  #forget(): void {
    this.#baton = null;
    this.#inTransaction = false;
  }
}

/** `position` in the batch; step 0 has no condition. */
function encodeStep({ sql, args = [], wantsRows = true }: BatchStep, position: number): string {
  const values = args.length === 0 ? "" : `,"args":[${args.map(encodeValue)}]`;
  const statement = `{"sql":${JSON.stringify(sql)},"want_rows":${wantsRows}${values}}`;
  const condition = position === 0 ? "" : `,"condition":{"type":"ok","step":${position - 1}}`;
  return `{"stmt":${statement}${condition}}`;
}

function resultOf(rows: ReplyRows): QueryResult {
  return {
    columns: rows.cols.map(({ name }) => name ?? ""),
    rows: rows.rows.map((row) => row.map((value) => decodeValue(value, "a value"))),
    affectedRowCount: rows.affected_row_count,
  };
}

function isStale(code: string): boolean {
  return code === "STREAM_EXPIRED" || code === "BATON_INVALID";
}

function refusalOf(error: ReplyError): SqlRefusal {
  return new SqlRefusal(error.extended_code ?? error.code ?? "ERROR", error.message);
}

async function replyOf(response: Response): Promise<unknown> {
  return parse(fromUtf8(await readAtMost(response, REPLY_SIZE_MAX, "the answer to a statement")));
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw foreign("no JSON");
  }
}

function foreign(found: string): MyceliumError {
  return new MyceliumError("MALFORMED", `Cannot read the agent's answer: found ${found}`);
}

// Reading a large result in pieces, because each answer has a size limit.

/** Yields a read's result in pieces, or as one piece if it fits in one answer. A cursor only allows more outside a transaction. */
export async function* piecesOf(
  session: SqlSession,
  sql: string,
  signal?: AbortSignal,
): AsyncGenerator<QueryResult> {
  try {
    yield await session.execute(sql, signal);
    return;
  } catch (error) {
    const isRead = classifyStatement(sql).kind === "read";
    if (!isTooLarge(error) || !isRead || session.inTransaction) throw error;
  }
  yield* session.cursor(sql, signal);
}

/** Characters of the rows in one piece. */
const PIECE_LENGTH = 1_048_576;

/** Throws MALFORMED if the entries end before the statement does. Source: Hrana 3, "Cursor entries". */
async function* resultsOf(lines: AsyncIterable<string>): AsyncGenerator<QueryResult> {
  let cols: ReplyRows["cols"] = [];
  let rows: (readonly unknown[])[] = [];
  let length = 0;
  for await (const line of lines) {
    const entry = parse(line) as CursorEntry;
    if (entry.error !== undefined) throw refusalOf(entry.error);
    cols = entry.cols ?? cols;
    if (entry.row !== undefined) rows.push(entry.row);
    length += line.length;
    if (entry.type !== "step_end" && length < PIECE_LENGTH) continue;
    yield resultOf({ cols, rows, affected_row_count: 0 });
    if (entry.type === "step_end") return;
    rows = [];
    length = 0;
  }
  throw foreign("no end of the rows");
}

/** Whether fewer rows may succeed: the result exceeded the size of an answer or the memory of a request. */
export function isTooLarge(error: unknown): boolean {
  return error instanceof SqlRefusal && /TOO_?(?:LARGE|BIG)|NOMEM/.test(error.code);
}
