/**
 * Sends the statements of a script in batches, and collects the next batch while the node runs one. Stops at the
 * first statement that fails and reports its line.
 */

import { fromHex, present } from "../../base/index.ts";
import {
  classifyStatement,
  type SqlValue,
  tokenName,
  tokens,
  tokenText,
} from "../../domain/sql/index.ts";
import { type QueryResult, SqlRefusal, type SqlSession } from "./session.ts";
import { literal } from "./value-text.ts";

export interface ScriptStatement {
  readonly sql: string;
  /** The line on which it begins, counted from 1. */
  readonly line: number;
  /** The imported file that it came from; absent for the script itself. */
  readonly file?: string;
}

/** The first statement that failed. Later ones were not run. */
export class StatementFailure extends SqlRefusal {
  readonly statement: ScriptStatement;

  constructor(statement: ScriptStatement, { code, message }: SqlRefusal) {
    super(code, message);
    this.name = "StatementFailure";
    this.statement = statement;
  }
}

type Step = ScriptStatement | InsertGroup;

const BATCH_COUNT_MAX = 1_000;
/** INSERTs are joined only after this many consecutive ones into a table; short scripts are sent unchanged. */
const GATHERED_AFTER = 16;
/**
 * Characters in a batch: of the first one, and the limits within which later ones adapt to the time that the node
 * takes.
 */
const FIRST_LENGTH = 65_536;
const LENGTH_MIN = 2_048;
const LENGTH_MAX = 262_144;
/** A change of the schema counts as this many characters, because it takes milliseconds in a schema of thousands of tables. */
const SCHEMA_CHANGE_LENGTH = 1_024;
/** The node stops a request for which others have waited too long (WRITE_TIMEOUT), so slow nodes get smaller batches. */
const SLOW_MS = 400;
const QUICK_MS = 100;

export class ScriptSender {
  readonly #session: SqlSession;
  readonly #show: (result: QueryResult) => Promise<void>;
  readonly #signal: AbortSignal | undefined;
  #steps: Step[] = [];
  #length = 0;
  #lengthMax = FIRST_LENGTH;
  /** Whether a transaction is open after the statements collected so far. */
  #inTransaction: boolean;
  /** Number of consecutive INSERTs into the same table. */
  #alikeCount = 0;
  #lastTarget = "";
  /** Results of `#isPlain`, until the schema changes. */
  readonly #plainTables = new Map<string, boolean>();
  /** The batch being run. Never rejects: resolves with its error, or null. */
  #underWay: Promise<unknown> = Promise.resolve(null);

  /** `show` gets the results in order. */
  constructor(
    session: SqlSession,
    show: (result: QueryResult) => Promise<void>,
    signal?: AbortSignal,
  ) {
    this.#session = session;
    this.#show = show;
    this.#signal = signal;
    this.#inTransaction = session.inTransaction;
  }

  /** Rejects with StatementFailure, possibly for an earlier statement, or as the session does. */
  async add(statement: ScriptStatement): Promise<void> {
    const last = this.#steps.at(-1);
    if (last instanceof InsertGroup && last.add(statement, this.#lengthMax)) {
      this.#length += statement.sql.length;
    } else {
      const { kind } = classifyStatement(statement.sql);
      if (kind !== "write") this.#plainTables.clear();
      // `#stepOf` may send the collected statements, so it must run before this one is added.
      const step = await this.#stepOf(statement);
      this.#steps.push(step);
      this.#length += statement.sql.length + (kind === "schema" ? SCHEMA_CHANGE_LENGTH : 0);
      if (kind === "begin" || kind === "savepoint") this.#inTransaction = true;
      if (kind === "commit" || kind === "rollback") this.#inTransaction = false;
    }
    if (this.#steps.length < BATCH_COUNT_MAX && this.#length < this.#lengthMax) return;
    await this.#send();
  }

  /** Resolves when all were run. */
  async flush(): Promise<void> {
    await this.#send();
    await this.#settle();
  }

  /**
   * Outside a transaction INSERTs are sent one by one, because those before a failure must stay. Inside one they are
   * joined after several into the same table.
   */
  async #stepOf(statement: ScriptStatement): Promise<Step> {
    const group = this.#inTransaction ? InsertGroup.of(statement) : null;
    this.#alikeCount =
      group !== null && group.target === this.#lastTarget ? this.#alikeCount + 1 : 0;
    this.#lastTarget = group?.target ?? "";
    if (group === null || this.#alikeCount < GATHERED_AFTER) return statement;
    return (await this.#isPlain(group.table)) ? group : statement;
  }

  /**
   * Whether one INSERT of many rows has the same effect as many INSERTs: the table has no trigger and no foreign key
   * to itself.
   */
  async #isPlain(table: string): Promise<boolean> {
    const known = this.#plainTables.get(table);
    if (known !== undefined) return known;
    await this.flush();
    const name = literal(table);
    const { rows } = await this.#session.execute(
      `SELECT NOT EXISTS (SELECT 1 FROM sqlite_schema WHERE type = 'trigger' AND lower(tbl_name) = lower(${name}))
        AND ((SELECT foreign_keys FROM pragma_foreign_keys) = 0 OR NOT EXISTS (
          SELECT 1 FROM pragma_foreign_key_list(${name}) WHERE lower("table") = lower(${name})))`,
    );
    const isPlain = rows[0]?.[0] === 1n;
    this.#plainTables.set(table, isPlain);
    return isPlain;
  }

  async #send(): Promise<void> {
    await this.#settle();
    const steps = this.#steps;
    this.#steps = [];
    this.#length = 0;
    if (steps.length === 0) return;
    const startedMs = performance.now();
    this.#underWay = this.#run(steps).then(
      () => this.#learn(performance.now() - startedMs),
      (error: unknown) => error,
    );
  }

  #learn(tookMs: number): null {
    if (tookMs > SLOW_MS) this.#lengthMax = Math.max(LENGTH_MIN, this.#lengthMax / 4);
    else if (tookMs < QUICK_MS) this.#lengthMax = Math.min(LENGTH_MAX, this.#lengthMax * 2);
    return null;
  }

  async #settle(): Promise<void> {
    const error = await this.#underWay;
    this.#underWay = Promise.resolve(null);
    if (error !== null) throw error;
  }

  async #run(steps: readonly Step[]): Promise<void> {
    // The running batch is not interrupted, so that its outcome is known.
    this.#signal?.throwIfAborted();
    const sent = steps.map((step) => ({
      ...withLongTextsApart(step.sql),
      wantsRows: !(step instanceof InsertGroup),
    }));
    const outcomes = await this.#session.batch(sent).catch((error) => {
      throw error instanceof SqlRefusal ? new StatementFailure(firstOf(steps), error) : error;
    });
    // If the node has undone all of them, those before the one that failed are refused, too.
    const failedAt = outcomes.findLastIndex((outcome) => outcome instanceof SqlRefusal);
    const refusal = outcomes[failedAt];
    for (const outcome of outcomes) {
      if (outcome instanceof SqlRefusal) break;
      if (outcome !== null) await this.#show(outcome);
    }
    if (refusal instanceof SqlRefusal) await this.#afterRefusal(steps, failedAt, refusal);
  }

  /**
   * Runs the statements of a failed group again one by one. That finds the failing one, and keeps the rows that
   * SQLite would keep.
   */
  async #afterRefusal(steps: readonly Step[], at: number, refusal: SqlRefusal): Promise<void> {
    const step = steps[at];
    if (step === undefined) return;
    if (!(step instanceof InsertGroup)) throw new StatementFailure(step, refusal);
    if (step.members.length === 1 || !this.#session.inTransaction) {
      throw new StatementFailure(firstOf([step]), refusal);
    }
    await this.#run([...step.members]).catch((error) => {
      // The refusal has ended the transaction.
      const isOver = error instanceof SqlRefusal && error.code === "TRANSACTION_CLOSED";
      throw isOver ? new StatementFailure(firstOf([step]), refusal) : error;
    });
    await this.#run(steps.slice(at + 1));
  }
}

function firstOf([first]: readonly Step[]): ScriptStatement {
  return present(first instanceof InsertGroup ? first.members[0] : first, "a first statement");
}

/**
 * Joins many INSERTs of plain values into one table, as in a dump, into one INSERT of many rows: SQLite then compiles
 * only one statement, and the node runs one step.
 *
 * Only values that do not read the database are joined, so the rows are the same either way. The caller must handle
 * two differences: one failing row undoes the whole group, and triggers and foreign keys may notice.
 */
const GROUP_LENGTH_MAX = 65_536;
const GROUP_COUNT_MAX = 1_000;
/** Joining longer statements gains nothing. */
const MEMBER_LENGTH_MAX = 8_192;

const TEXT = "'[^']*(?:''[^']*)*'";
const NAME = String.raw`(?:\w+|"(?:[^"]|"")+"|'[^']+'|\`[^\`]+\`|\[[^\]]+\])`;
const NAMES = new RegExp(String.raw`^INSERT\s+INTO\s+(${NAME})`, "i");
/** `INSERT INTO t(a,b) VALUES` */
const TARGET = new RegExp(
  String.raw`INSERT\s+INTO\s+${NAME}\s*(?:\([^()']*\)\s*)?VALUES\s*(?=\()`,
  "iy",
);
/** Matches sqlite3's forms for texts with line breaks: replace('a\nb','\n',char(10)), also nested, and unistr('a\u000ab'). */
const CALL = String.raw`(?:replace\()+${TEXT}(?:,${TEXT},char\(\d+\)\))+|unistr\(${TEXT}\)|CAST\(X${TEXT} AS TEXT\)`;
const VALUE = String.raw`\s*(?:NULL|[-+]?(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?|X?${TEXT}|${CALL})\s*`;
const ROW = new RegExp(String.raw`\(${VALUE}(?:,${VALUE})*\)$`, "iy");

export class InsertGroup {
  readonly members: ScriptStatement[];
  /** `INSERT INTO t VALUES` */
  readonly target: string;
  readonly #rows: string[];
  #length: number;

  private constructor(statement: ScriptStatement, target: string) {
    this.members = [statement];
    this.target = target;
    this.#rows = [statement.sql.slice(target.length)];
    this.#length = statement.sql.length;
  }

  /** Null when the statement is not an INSERT of plain values. */
  static of(statement: ScriptStatement): InsertGroup | null {
    const { sql } = statement;
    if (sql.length > MEMBER_LENGTH_MAX) return null;
    TARGET.lastIndex = 0;
    if (!TARGET.test(sql)) return null;
    return isRow(sql, TARGET.lastIndex)
      ? new InsertGroup(statement, sql.slice(0, TARGET.lastIndex))
      : null;
  }

  /** The table's name, without quotes. */
  get table(): string {
    const name = NAMES.exec(this.target)?.[1] ?? "";
    const isQuoted = /^["'`[]/.test(name);
    return isQuoted ? name.slice(1, -1).replaceAll('""', '"') : name;
  }

  get sql(): string {
    return this.target + this.#rows.join(",");
  }

  /** Adds a statement; false when it does not fit into this group. */
  add(statement: ScriptStatement, lengthMax = GROUP_LENGTH_MAX): boolean {
    const { sql } = statement;
    const length = this.#length + sql.length;
    const isFull =
      this.members.length >= GROUP_COUNT_MAX || length > Math.min(lengthMax, GROUP_LENGTH_MAX);
    if (isFull || sql.length > MEMBER_LENGTH_MAX) return false;
    if (!sql.startsWith(this.target) || !isRow(sql, this.target.length)) return false;
    this.members.push(statement);
    this.#rows.push(sql.slice(this.target.length));
    this.#length = length;
    return true;
  }
}

function isRow(sql: string, from: number): boolean {
  ROW.lastIndex = from;
  return ROW.test(sql);
}

// A statement's text is limited to a megabyte, its arguments are not. So long texts and blobs are sent as arguments.

const STATEMENT_LENGTH_MAX = 262_144;
const TEXT_LENGTH_MAX = 4_096;

/** Replaces the long literals of a long statement by arguments. */
export function withLongTextsApart(sql: string): {
  readonly sql: string;
  readonly args: SqlValue[];
} {
  const args: SqlValue[] = [];
  if (sql.length <= STATEMENT_LENGTH_MAX || !/^\s*(?:insert|replace|update)\b/i.test(sql)) {
    return { sql, args };
  }
  let text = "";
  let from = 0;
  for (const token of tokens(sql)) {
    // It has parameters already, and their numbers would change.
    if (token.kind === "parameter") return { sql, args: [] };
    if (token.kind !== "string" || token.end - token.start <= TEXT_LENGTH_MAX) continue;
    const isBlob = /^x'/i.test(sql.slice(token.start, token.start + 2));
    const value = isBlob ? fromHex(tokenText(sql, token).slice(2, -1)) : tokenName(sql, token);
    if (value === null) continue;
    args.push(value);
    text += `${sql.slice(from, token.start)}?`;
    from = token.end;
  }
  return { sql: text + sql.slice(from), args };
}
