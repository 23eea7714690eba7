/**
 * Finds the tables that a statement names, from its tokens. In SQLite's grammar a table's name follows FROM, JOIN, INTO and
 * a few other words, and commas in lists of tables. So columns and aliases with a table's name are not taken for it, and a
 * common table expression hides the table of the same name.
 */

import { nextStart, nextToken, tokenEnd, tokenName } from "./tokenizer.ts";

export interface NamedTables {
  /** Tables and views in lower case, without SQLite's own lists and table-valued functions. */
  readonly tables: readonly string[];
  /** The index or trigger that DROP, REINDEX or PRAGMA index_info names instead of its table. */
  readonly part: string | null;
}

/** The text between two parentheses. */
interface Scope {
  readonly outer: Scope | null;
  /** The names of its common table expressions. PERF: few have any. */
  expressions: Set<string> | null;
  /** The kind of list that commas separate at this point; null if that does not matter. */
  list: "tables" | "expressions" | null;
}

const NO_TABLES = /^(sqlite_(schema|master|sequence|temp_\w+)|pragma_\w+|jsonb?_(each|tree))$/;
const ENDS_LIST: ReadonlySet<string> = new Set([
  ...["select", "values", "where", "group", "having", "order", "limit", "union", "except"],
  ...["intersect", "set", "returning", "insert", "replace", "delete", "update", ";"],
]);
/** Words before UPDATE if it is no statement: ON UPDATE, DO UPDATE, AFTER UPDATE ON. */
const NO_UPDATE: ReadonlySet<string> = new Set(["on", "do", "before", "after", "of"]);
const BEFORE_TABLE: ReadonlySet<string> = new Set(["from", "join", ",", "("]);
/** Words that can stand where a table's name is expected, but are no names. */
const NO_NAMES: ReadonlySet<string> = new Set(["(", "select", "values", "with"]);
const PARTS: ReadonlySet<string> = new Set(["index", "trigger"]);
/** PRAGMAs about a table or an index; with their prefix SELECT can read them like a table. */
const ABOUT_TABLE = /^(pragma_)?(table_x?info|index_list|foreign_key_(list|check))$/;
const ABOUT_INDEX = /^(pragma_)?index_x?info$/;

/** Words before the statement itself. */
const PREFIXES: ReadonlySet<string> = new Set([";", "explain", "query", "plan"]);
/** Stands for each number and parameter. */
const VALUE = "?";
const QUOTES = "'\"`[";
/** Common table expressions are looked for in this many levels of parentheses around a name. */
const DEPTH_MAX = 100;

/** Tokens that are read at once: a long text has a million. */
const PIECE_COUNT = 4_096;

/** Yields after each piece of a long text, so that other work can go on. */
export function* namedTables(sql: string): Generator<void, NamedTables> {
  const reader = new Reader(sql);
  yield* reader.split();
  const [first, second] = [reader.word(0), reader.word(1)];
  if (first === "reindex") return { tables: [], part: reader.nameAt(1) };
  if (first === "drop" && PARTS.has(second)) return { tables: [], part: reader.nameAt(2) };
  return { tables: yield* reader.read(), part: reader.part };
}

class Reader {
  readonly #sql: string;
  /** Where each token starts, and what `word` returns for it. PERF: a long text has a million tokens. */
  readonly #starts: number[] = [];
  readonly #words: string[] = [];
  /** `scope` is null for the table that a statement writes to, because a common table expression cannot hide that. */
  readonly #found: { readonly name: string; readonly scope: Scope | null }[] = [];
  #scope: Scope = { outer: null, expressions: null, list: null };
  /** Whether the next ON names a table, as in CREATE INDEX and CREATE TRIGGER. */
  #saysOn = false;
  /** The index that a PRAGMA is about. */
  part: string | null = null;

  constructor(sql: string) {
    this.#sql = sql;
  }

  *split(): Generator<void> {
    const sql = this.#sql;
    let [end, count] = [0, 0];
    for (let at = nextStart(sql, 0); at < sql.length; at = nextStart(sql, end)) {
      if (++count % PIECE_COUNT === 0) yield;
      end = tokenEnd(sql, at);
      const word = wordOf(sql, at, end);
      if (this.#words.length === 0 && PREFIXES.has(word)) continue;
      this.#starts.push(at);
      this.#words.push(word);
    }
  }

  /** The word in lower case; empty if it is quoted, because then it is no keyword. */
  word(i: number): string {
    return this.#words[i] ?? "";
  }

  /** The name at this position, after IF EXISTS and the schema. */
  nameAt(i: number): string | null {
    return this.#name(this.#skip(i));
  }

  *read(): Generator<void, readonly string[]> {
    const [first, second, third] = [this.word(0), this.word(1), this.word(2)];
    if (first === "pragma")
      this.#takeSubject(this.#words.findIndex((word) => word === "(" || word === "=") - 1);
    if (first === "analyze") this.#take(0, null);
    this.#saysOn = first === "create" && [second, third].some((word) => PARTS.has(word));
    for (let [i, count] = [0, 1]; i < this.#words.length; i++, count++) {
      if (count % PIECE_COUNT === 0) yield;
      // PERF: most of a long text are values and the commas between them.
      const isOfValues = this.#scope.list === null && this.#words[i] === ",";
      if (!isOfValues && this.#words[i] !== VALUE) i = this.#step(i);
    }
    const tables = this.#found.filter(({ name, scope }) => !isHidden(name, scope));
    return [...new Set(tables.map(({ name }) => name))].filter((name) => !NO_TABLES.test(name));
  }

  /** Notes the table or index that the PRAGMA at `i` is about, as in table_info(notes). */
  #takeSubject(i: number): void {
    const name = this.#name(i + 2);
    if (name === null) return;
    if (ABOUT_TABLE.test(this.word(i))) this.#found.push({ name, scope: null });
    if (ABOUT_INDEX.test(this.word(i))) this.part = name;
  }

  /** Reads the token at `i`, and returns the position of the last token that it has read. */
  #step(i: number): number {
    const [word, before] = [this.word(i), this.word(i - 1)];
    const scope = this.#scope;
    if (ENDS_LIST.has(word)) scope.list = null;
    switch (word) {
      case "(":
        return this.#open(i, scope.list === "tables" && BEFORE_TABLE.has(before));
      case ")":
        this.#scope = scope.outer ?? scope;
        return i;
      case ",":
        if (scope.list === "expressions") return this.#define(i + 1);
        return scope.list === "tables" ? this.#take(i, scope) : i;
      case "with":
        return this.#define(this.word(i + 1) === "recursive" ? i + 2 : i + 1);
      case "from":
      case "join":
        // IS DISTINCT FROM compares values.
        if (before === "distinct") return i;
        scope.list = "tables";
        return this.#take(i, before === "delete" ? null : scope);
      case "in":
        return this.word(i + 1) === "(" ? i : this.#take(i, scope);
      case "update":
        return NO_UPDATE.has(before) ? i : this.#take(this.word(i + 1) === "or" ? i + 2 : i, null);
      case "into":
      case "references":
      case "table":
        return this.#take(i, null);
      case "view":
        return i <= 2 && ["create", "drop", "temp"].includes(before) ? this.#take(i, null) : i;
      case "to":
        return before === "rename" ? this.#take(i, null) : i;
      case "on":
        if (!this.#saysOn) return i;
        this.#saysOn = false;
        return this.#take(i, null);
      default:
        return i;
    }
  }

  #open(i: number, isOfTables: boolean): number {
    const list = isOfTables ? "tables" : null;
    this.#scope = { outer: this.#scope, expressions: null, list };
    return isOfTables ? this.#take(i, this.#scope) : i;
  }

  /** Notes the table after token `i`, if there is one. */
  #take(i: number, scope: Scope | null): number {
    const at = this.#skip(i + 1);
    const name = NO_NAMES.has(this.word(at)) ? null : this.#name(at);
    if (name === null) return i;
    this.#found.push({ name, scope });
    // A word as the argument is a column: FROM sqlite_schema t, pragma_table_info(t.name).
    if (this.word(at + 1) === "(" && this.word(at + 2) === "") this.#takeSubject(at);
    return at;
  }

  /** Notes a common table expression. AS or columns must follow its name, because a column may be called "with", too. */
  #define(i: number): number {
    const name = this.#name(i);
    if (name === null || !["as", "("].includes(this.word(i + 1))) return i - 1;
    this.#scope.list = "expressions";
    this.#scope.expressions ??= new Set();
    this.#scope.expressions.add(name);
    return i;
  }

  #skip(i: number): number {
    let at = i;
    if (this.word(at) === "if") at += this.word(at + 1) === "not" ? 3 : 2;
    return this.word(at + 1) === "." ? at + 2 : at;
  }

  #name(i: number): string | null {
    const start = this.#starts[i];
    const token = start === undefined ? null : nextToken(this.#sql, start);
    if (token === null || !["word", "quoted", "string"].includes(token.kind)) return null;
    return tokenName(this.#sql, token).toLowerCase();
  }
}

function wordOf(sql: string, start: number, end: number): string {
  const first = sql[start] ?? "";
  if (first === "?" || (first >= "0" && first <= "9")) return VALUE;
  if (end === start + 1) return first.toLowerCase();
  if (QUOTES.includes(first) || sql[end - 1] === "'") return "";
  return sql.slice(start, end).toLowerCase();
}

function isHidden(name: string, from: Scope | null): boolean {
  let scope = from;
  for (let depth = 0; scope !== null && depth < DEPTH_MAX; depth++) {
    if (scope.expressions?.has(name) === true) return true;
    scope = scope.outer;
  }
  return false;
}
