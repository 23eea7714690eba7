/**
 * Splits a script into statements at their final semicolons. Semicolons in texts, comments and the body of a trigger are
 * ignored. A statement can come in many parts. Source: SQLite's complete.c.
 *
 * PERF: clients' SQL is read on the agent's thread, so each character is looked at once, whatever the text is.
 */

import { isOfWord } from "./tokenizer.ts";

/** The ends of quotes. A doubled quote ends and starts one again. */
const QUOTES: ReadonlyMap<number, string> = new Map(
  ["''", '""', "``", "[]"].map((pair) => [pair.charCodeAt(0), pair.slice(1)]),
);
/** 1 for what can end a statement, or start a quote or comment. */
const MARKS = new Uint8Array(65_536);
for (const mark of "'\"`[;-/") MARKS[mark.charCodeAt(0)] = 1;
const [LINE_FEED, SEMICOLON, MINUS, SLASH, STAR] = [10, 59, 45, 47, 42];

/** The splitter's state in a statement. Only a trigger contains semicolons; it ends with END as the only word between two of them. */
type State = "start" | "explain" | "create" | "normal" | "trigger" | "semicolon" | "end";
/** The next state after these words, and otherwise after any. */
const AFTER: Readonly<Record<State, Readonly<Record<string, State>>>> = {
  start: { explain: "explain", create: "create", "": "normal" },
  explain: { create: "create", query: "explain", plan: "explain", "": "normal" },
  create: { temp: "create", temporary: "create", trigger: "trigger", "": "normal" },
  normal: { "": "normal" },
  trigger: { "": "trigger" },
  semicolon: { end: "end", "": "trigger" },
  end: { "": "trigger" },
};
const WORD_LENGTH_MAX = "temporary".length;

/**
 * The statements in order without their semicolons, except empty ones. If there are more than `countMax`, at least one more
 * than that is returned, and the rest is not read.
 */
export function splitStatements(script: string, countMax = Number.POSITIVE_INFINITY): string[] {
  const splitter = new StatementSplitter(countMax);
  const statements = splitter.add(script);
  if (statements.length > countMax) return statements;
  const last = splitter.finish();
  return last === null ? statements : [...statements, last];
}

export class StatementSplitter {
  /** The lines of the incomplete statement. */
  #lines: string[] = [];
  /** The end of the quote or comment that is open after the last line; empty if none is. */
  #closing = "";
  #state: State = "start";
  readonly #countMax: number;

  /** If a text has more statements than `countMax`, only the first ones are returned. */
  constructor(countMax = Number.POSITIVE_INFINITY) {
    this.#countMax = countMax;
  }

  /** Whether no statement is incomplete. */
  get isEmpty(): boolean {
    return this.#state === "start" && this.#closing === "";
  }

  /** Adds one or more lines without the last line feed, and returns the statements that end in them. */
  add(text: string): string[] {
    const statements: string[] = [];
    let start = 0;
    let at = 0;
    while (at < text.length && statements.length <= this.#countMax) {
      if (this.#closing !== "") {
        at = this.#close(text, at);
        continue;
      }
      const code = text.charCodeAt(at);
      const next = text.charCodeAt(at + 1);
      if (code === MINUS && next === MINUS) {
        const end = text.indexOf("\n", at);
        at = end < 0 ? text.length : end;
      } else if (code === SLASH && next === STAR) {
        this.#closing = "*/";
        at += 2;
      } else if (code === SEMICOLON) {
        const isInTrigger = this.#endPart();
        if (!isInTrigger && this.#state !== "start") {
          statements.push(this.#textWith(text.slice(start, at)));
        }
        at++;
        if (isInTrigger) continue;
        this.clear();
        start = at;
      } else if (isBlank(code)) {
        at++;
        // Blank lines and comments before a statement are no part of it.
        if (code !== LINE_FEED || this.#state !== "start") continue;
        this.#lines = [];
        start = at;
      } else at = this.#readWord(text, at, code);
    }
    if (this.isEmpty) this.#lines = [];
    else this.#lines.push(text.slice(start));
    return statements;
  }

  /** The last statement if it has no semicolon, or null. */
  finish(): string | null {
    const text = this.#state === "start" ? null : this.#textWith();
    this.clear();
    return text;
  }

  clear(): void {
    if (this.#lines.length > 0) this.#lines = [];
    this.#closing = "";
    this.#state = "start";
  }

  /** The position after the open quote or comment, or the end of the text. */
  #close(text: string, from: number): number {
    const close = text.indexOf(this.#closing, from);
    if (close < 0) return text.length;
    const end = close + this.#closing.length;
    this.#closing = "";
    return end;
  }

  /** Notes a semicolon, and returns whether it is inside a trigger. */
  #endPart(): boolean {
    if (this.#state !== "trigger" && this.#state !== "semicolon") return false;
    this.#state = "semicolon";
    return true;
  }

  /** Reads a word, a sign or the start of a quote, and returns the position after it. */
  #readWord(text: string, start: number, first: number): number {
    let end = start + 1;
    this.#closing = QUOTES.get(first) ?? "";
    if (this.#state === "normal" || this.#state === "trigger") {
      if (this.#closing === "") while (MARKS[text.charCodeAt(end)] === 0) end++;
      return end;
    }
    if (isOfWord(first)) while (isOfWord(text.charCodeAt(end))) end++;
    const word = end - start > WORD_LENGTH_MAX ? "" : text.slice(start, end).toLowerCase();
    const after = AFTER[this.#state];
    this.#state = (Object.hasOwn(after, word) ? after[word] : after[""]) ?? "normal";
    return end;
  }

  #textWith(...last: readonly string[]): string {
    return [...this.#lines, ...last].join("\n").trim();
  }
}

/** A byte order mark counts as a blank. */
function isBlank(code: number): boolean {
  return code === 32 || (code >= 9 && code <= 13) || code === 0xfeff;
}
