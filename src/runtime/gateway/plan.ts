/**
 * Splits a program into calls, by what its statements do: reads, an atomic write, or steps of an interactive
 * transaction. A program that certainly ends its transaction is one atomic request. One that ends it unless something
 * fails is tried as one; if the transaction stays open, it is undone and the program is split again.
 */

import { remembered } from "../../base/index.ts";
import {
  type Condition,
  classifyPragma,
  classifyStatement,
  isPragmaOn,
  nextStart,
  type Program,
  type Step,
  type StepOutcome,
  splitStatements,
  statementSizeBytes,
  tokenEnd,
  withSteps,
} from "../../domain/sql/index.ts";
import { Refusal } from "./body.ts";
import { DEFAULT_LIMITS } from "./options.ts";

/** Small enough that other writes get their turn, and that its copies take little memory. */
const PIECE_SIZE_BYTES = 1 << 20;
/** More statements would need too much memory in a reader process. */
const PIECE_COUNT_MAX = 5_000;
/** A larger transaction in one request is run in pieces, as if the client had sent it in pieces. */
const LONG_SIZE_BYTES = 6 << 20;

/**
 * The kinds of statement that the gateway tells apart. A SAVEPOINT begins a transaction if none is open, RELEASE may end it, and ROLLBACK
 * TO counts as a read.
 */
export type StatementKind =
  | { readonly type: "read" }
  | { readonly type: "write" }
  | { readonly type: "begin"; readonly mode: "read" | "deferred" | "write" }
  | { readonly type: "commit" }
  | { readonly type: "rollback" }
  | { readonly type: "release" };

/** Steps up to `to` (exclusive) and the call that runs them. `isCut` means that their transaction continues. */
export type Segment = {
  readonly to: number;
  readonly isCut?: boolean;
} & (
  | { readonly via: "read" | "write" | "attempt" | "step" }
  | { readonly via: "begin"; readonly mode: "read" | "deferred" | "write" }
);

/** The next call, for steps from `from` on. Returns an "attempt" only if `mayTry`. */
export function nextSegment(
  program: Program,
  kinds: readonly StatementKind[],
  from: number,
  inTransaction: boolean,
  mayTry = true,
): Segment {
  if (inTransaction) return stepsOfTransaction(program, kinds, from);
  const begin = kinds.findIndex(({ type }, i) => i >= from && type === "begin");
  if (begin < 0) {
    const to = endOfPiece(program, from);
    return { to, via: viaOf(kinds, from, to) };
  }
  const via = viaOf(kinds, from, kinds.length);
  const mode = modeOf(kinds[begin]);
  const hasMany = via === "read" && kinds.length - from > PIECE_COUNT_MAX;
  if (begin === from && (hasMany || isLong(program, from))) {
    return { ...stepsOfTransaction(program, kinds, from), via: "begin", mode };
  }
  // Only a snapshot refuses to write in a transaction that may only read.
  const isRefused = mode === "read" && via === "write";
  if (!isRefused && endsItself(program, kinds, begin)) return { to: kinds.length, via };
  if (!isRefused && mayTry && isEnd(kinds.at(-1)) && via === "write") {
    return { to: kinds.length, via: "attempt" };
  }
  if (begin > from) return { to: begin, via: viaOf(kinds, from, begin) };
  return { to: endOfTransaction(kinds, begin + 1), via: "begin", mode };
}

function modeOf(kind: StatementKind | undefined): "read" | "deferred" | "write" {
  return kind?.type === "begin" ? kind.mode : "write";
}

/** The steps of a transaction, or of the next piece of a long one. */
function stepsOfTransaction(program: Program, kinds: readonly StatementKind[], from: number) {
  const end = endOfTransaction(kinds, kinds[from]?.type === "begin" ? from + 1 : from);
  const to = Math.min(end, endOfPiece(program, from));
  return { to, via: "step", isCut: to < end } as const;
}

/** Whether the steps are too large for one write. */
function isLong({ steps }: Program, from: number): boolean {
  let sizeBytes = 0;
  for (let i = from; i < steps.length; i++) sizeBytes += sizeOf(steps[i]);
  return sizeBytes > LONG_SIZE_BYTES;
}

/** Outside a transaction statements are independent, so a long program can be written in pieces. */
function endOfPiece({ steps }: Program, from: number): number {
  let sizeBytes = 0;
  for (let to = from; to < steps.length; to++) {
    if (to > from && (sizeBytes > PIECE_SIZE_BYTES || to - from >= PIECE_COUNT_MAX)) return to;
    sizeBytes += sizeOf(steps[to]);
  }
  return steps.length;
}

function sizeOf(step: Step | undefined): number {
  return step === undefined ? 0 : statementSizeBytes(step.statement);
}

/** A transaction with reads only is a read on one snapshot. */
function viaOf(kinds: readonly StatementKind[], from: number, to: number): "read" | "write" {
  for (let i = from; i < to; i++) {
    const kind = kinds[i];
    if (kind === undefined || kind.type === "write") return "write";
    if (kind.type === "begin" && kind.mode === "write") return "write";
  }
  return "read";
}

/** The position after the COMMIT or ROLLBACK that ends the transaction, or the end of the program. */
function endOfTransaction(kinds: readonly StatementKind[], from: number): number {
  for (let i = from; i + 1 < kinds.length; i++) {
    if (isEnd(kinds[i]) && !isEnd(kinds[i + 1])) return i + 1;
  }
  return kinds.length;
}

/**
 * Whether the last transaction certainly ends: its last COMMIT or ROLLBACK is unconditional, or is a ROLLBACK that
 * runs unless a COMMIT succeeded, as libSQL's `batch()` sends it.
 */
function endsItself(program: Program, kinds: readonly StatementKind[], from: number): boolean {
  let last = kinds.length - 1;
  while (last > from && !isEnd(kinds[last])) {
    if (kinds[last]?.type === "begin") return false;
    last--;
  }
  if (last === from) return false;
  const condition = program.steps[last]?.condition ?? null;
  if (condition === null) return true;
  const commitsFrom = kinds.findLastIndex((kind) => kind.type === "begin") + 1;
  const isCommit = (step: number) => step >= commitsFrom && kinds[step]?.type === "commit";
  return kinds[last]?.type === "rollback" && runsUnlessCommitted(condition, isCommit);
}

function runsUnlessCommitted(condition: Condition, isCommit: (step: number) => boolean): boolean {
  if (condition.type === "and") {
    return condition.conds.every((cond) => runsUnlessCommitted(cond, isCommit));
  }
  if (condition.type !== "not") return false;
  const { cond } = condition;
  return cond.type === "is_autocommit" || (cond.type === "ok" && isCommit(cond.step));
}

const INSIDE: Condition = { type: "not", cond: { type: "is_autocommit" } };

/**
 * Keeps the statements of a batch in its transaction. Its last steps, COMMIT and a ROLLBACK unless that succeeded, say that it
 * is one. If a statement ends it before, the following ones must not run on their own. Clients of Hrana 3 add such conditions
 * themselves, but libSQL's use Hrana 2 over HTTP.
 */
export function keptInside(program: Program, kinds: readonly StatementKind[]): Program {
  const early = kinds.findIndex(isEnd);
  const commit = kinds.findLastIndex(({ type }) => type === "commit");
  const last = program.steps[kinds.findLastIndex(isEnd)]?.condition ?? null;
  const isOne = kinds.findLastIndex(({ type }) => type === "begin") < early && early < commit;
  if (!isOne || last === null || !runsUnlessCommitted(last, (i) => i === commit)) return program;
  const steps = program.steps.map((step, i): Step => {
    if (i <= early || i > commit || step.condition === null) return step;
    return { ...step, condition: { type: "and", conds: [step.condition, INSIDE] } };
  });
  return { ...program, steps };
}

function isEnd(kind: StatementKind | undefined): boolean {
  return kind?.type === "commit" || kind?.type === "rollback";
}

/** The steps from `from` to `to` as a separate program, given the results of earlier steps. */
export function subprogram(
  program: Program,
  from: number,
  to: number,
  outcomes: readonly StepOutcome[],
): Program {
  if (from === 0 && to === program.steps.length) return program;
  const steps: Step[] = [];
  for (const { statement, condition } of program.steps.slice(from, to)) {
    steps.push({
      statement,
      condition: condition === null || from === 0 ? condition : rebase(condition, from, outcomes),
    });
  }
  return { steps };
}

const TRUE: Condition = { type: "and", conds: [] };
const FALSE: Condition = { type: "or", conds: [] };

function rebase(condition: Condition, from: number, outcomes: readonly StepOutcome[]): Condition {
  return withSteps(condition, ({ step, type }) => {
    if (step >= from) return { type, step: step - from };
    const outcome = outcomes[step] ?? null;
    return outcome !== null && outcome.ok === (type === "ok") ? TRUE : FALSE;
  });
}

// What a statement does, from its text. The results for frequent texts are remembered.

/** Which it calls of changes(), last_insert_rowid() and total_changes(): the last of them in this order. */
type Count = "changes" | "rowid" | "total";

/** A statement's kind, with the connection state that it reads and changes; see `ConnectionMemory`. */
export type JudgedStatement = StatementKind & {
  readonly counts?: Count;
  /** The part of that state that the statement sets. */
  readonly writes?: "changes" | "rowid";
  /** Whether it turns foreign keys on or off. */
  readonly foreignKeys?: boolean;
  /** Whether it delays their check to the end of the transaction. */
  readonly defersKeys?: boolean;
};

const SHORT_LENGTH_MAX = 8_192;
const kindOfShort = remembered(judge, 1_000, SHORT_LENGTH_MAX);
/** A client can store a long text, and name it thousands of times in one request. */
const kindOfLong = remembered(judge, 8, DEFAULT_LIMITS.storedSqlLengthMax);

/** Throws Refusal unless the text holds exactly one statement, and TOO_LARGE if it is longer than programs may have it. */
export function kindOf(sql: string): JudgedStatement {
  return sql.length > SHORT_LENGTH_MAX ? kindOfLong(sql) : kindOfShort(sql);
}

function judge(sql: string): JudgedStatement {
  // The text is read below, which takes time on the agent's thread.
  statementSizeBytes({ sql, args: [], namedArgs: [], wantRows: false });
  if (sql.includes(";") && splitStatements(sql, 1).length > 1) {
    throw new Refusal(
      "SQL_MANY_STATEMENTS",
      "Cannot run the SQL: it holds more than one statement; send them as a batch or a sequence",
    );
  }
  const found = classifyStatement(sql);
  switch (found.kind) {
    case "empty":
      throw new Refusal("SQL_NO_STATEMENT", "Cannot run the SQL: it holds no statement");
    case "write":
      return { type: "write", writes: UPDATES.test(sql) ? "changes" : "rowid", ...countsIn(sql) };
    case "schema":
      return { type: "write" };
    case "begin":
      return { type: "begin", mode: modeOfBegin(found.mode) };
    case "commit":
    case "rollback":
      return { type: found.kind };
    case "savepoint":
      return { type: "begin", mode: "deferred" };
    case "release":
      return { type: "release" };
    case "pragma": {
      const { name, argument } = found;
      if (classifyPragma(name, argument) === "schema") return { type: "write" };
      if (argument === null) return { type: "read" };
      if (name === "foreign_keys") return { type: "read", foreignKeys: isPragmaOn(argument) };
      if (name !== "defer_foreign_keys") return { type: "read" };
      return { type: "read", defersKeys: isPragmaOn(argument) };
    }
    case "read":
      return { type: "read", ...countsIn(sql) };
    case "explain":
    case "rollback_to":
    case "other":
      if (/^\s*vacuum\b/i.test(sql)) throw noVacuum();
      // Invalid or forbidden SQL. Treated as a read, because a reader refuses it at the least cost.
      return { type: "read" };
  }
}

/** A clear error for VACUUM. SQLite's own would complain about a transaction, which is that of the store. */
function noVacuum(): Refusal {
  return new Refusal(
    "SQLITE_AUTH",
    "not authorized: VACUUM is not available: nodes use the free pages of their files again, and `mycelium backup` makes a copy without them",
  );
}

function modeOfBegin(mode: "deferred" | "immediate" | "exclusive" | "readonly") {
  if (mode === "readonly") return "read";
  return mode === "deferred" ? "deferred" : "write";
}

const UPDATES = /^\s*(?:update|delete)\b/i;
/** PERF: most statements do not ask for a count. */
const MAY_COUNT = /changes|last_insert_rowid/i;
const COUNTS: ReadonlyMap<string, Count> = new Map([
  ["changes", "changes"],
  ["last_insert_rowid", "rowid"],
  ["total_changes", "total"],
]);
const COUNT_LENGTH_MIN = "changes".length;
const COUNT_LENGTH_MAX = "last_insert_rowid".length;

function countsIn(sql: string): { readonly counts?: Count } {
  if (!MAY_COUNT.test(sql)) return {};
  let counts: Count | undefined;
  let called: Count | undefined;
  let end = 0;
  for (let at = nextStart(sql, 0); at < sql.length; at = nextStart(sql, end)) {
    end = tokenEnd(sql, at);
    // Their alphabetical order is the one that is needed.
    if (called !== undefined && sql[at] === "(" && called > (counts ?? "")) counts = called;
    const mayCount = end - at >= COUNT_LENGTH_MIN && end - at <= COUNT_LENGTH_MAX;
    called = mayCount ? COUNTS.get(sql.slice(at, end).toLowerCase()) : undefined;
  }
  return counts === undefined ? {} : { counts };
}
