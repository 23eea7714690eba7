/**
 * Splits SQL into tokens, as far as it is needed to classify statements: words, quoted texts, parameters, numbers and single
 * signs. Skips white space and comments. Source: SQLite's tokenize.c.
 */

import { MyceliumError } from "../../base/index.ts";
import { PROGRAM_LIMITS } from "./program.ts";

export type TokenKind = "word" | "quoted" | "string" | "parameter" | "number" | "sign";

export interface Token {
  readonly kind: TokenKind;
  readonly start: number;
  readonly end: number;
}

/** The classes of characters. Words may contain any letter beyond ASCII. */
const [SPACE, LETTER, DIGIT, DOLLAR, OPENING] = [1, 2, 4, 8, 16];
const [QUOTE, STAR, PLUS, MINUS, POINT, SLASH, BYTE_ORDER_MARK] = [39, 42, 43, 45, 46, 47, 0xfeff];
const CLASSES = new Uint8Array(128);
for (const sign of " \t\n\f\r") CLASSES[sign.charCodeAt(0)] = SPACE;
for (const digit of "0123456789") CLASSES[digit.charCodeAt(0)] = DIGIT;
for (const letter of "abcdefghijklmnopqrstuvwxyz_") {
  CLASSES[letter.charCodeAt(0)] = LETTER;
  CLASSES[letter.toUpperCase().charCodeAt(0)] = LETTER;
}
// The first signs of quotes and parameters.
for (const sign of "'\"`[?:@#$") CLASSES[sign.charCodeAt(0)] = OPENING;
CLASSES["$".charCodeAt(0)] = OPENING | DOLLAR;

/**
 * The name can be $a::b(c). PERF: a parenthesis that is not closed belongs to it too, as in SQLite, so that no text is read
 * twice. A single colon ends the name in SQLite, but only in invalid SQL; to tell it from two takes ten times as long.
 */
const PARAMETER = /\?[0-9]*|[:@#$][\w$:\u0080-\uffff]+(?:\([^\s)]*\)?)?/y;

/** The first token at or after `from`; null at the end. A quote or comment that is not closed extends to the end. */
export function nextToken(sql: string, from: number): Token | null {
  const start = nextStart(sql, from);
  if (start === sql.length) return null;
  const end = tokenEnd(sql, start);
  return { kind: kindOf(sql, start, end), start, end };
}

export function* tokens(sql: string): Generator<Token> {
  for (let token = nextToken(sql, 0); token !== null; token = nextToken(sql, token.end)) {
    yield token;
  }
}

export function tokenText(sql: string, token: Token): string {
  return sql.slice(token.start, token.end);
}

/** The token's text in lower case; empty without a token. */
export function wordAt(sql: string, token: Token | undefined): string {
  return token === undefined ? "" : tokenText(sql, token).toLowerCase();
}

/** A name without its quotes. */
export function tokenName(sql: string, token: Token): string {
  const text = tokenText(sql, token);
  if (token.kind !== "quoted" && token.kind !== "string") return text;
  const quote = text[0] ?? "";
  if (quote === "[") return text.slice(1, -1);
  return text.slice(1, -1).replaceAll(quote + quote, quote);
}

export function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

export function quotedText(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

function kindOf(sql: string, start: number, end: number): TokenKind {
  const first = sql[start] ?? "";
  const kind = classAt(sql, start);
  if (kind === LETTER) return sql[start + 1] === "'" && end > start + 1 ? "string" : "word";
  if (kind === DIGIT || (first === "." && end > start + 1)) return "number";
  if (first === "'") return "string";
  if (first === '"' || first === "`" || first === "[") return "quoted";
  return first === "?" || end > start + 1 ? "parameter" : "sign";
}

/**
 * The position after the token at `start`. PERF: with `nextStart` it reads long texts several times faster than `tokens`,
 * because it makes no objects.
 */
export function tokenEnd(sql: string, start: number): number {
  const code = sql.charCodeAt(start);
  const kind = classAt(sql, start);
  const next = start + 1;
  if (kind === LETTER) {
    const isBlob = (code === 88 || code === 120) && sql.charCodeAt(next) === QUOTE;
    return isBlob ? quoteEnd(sql, next, "'") : wordEnd(sql, next);
  }
  if (kind === DIGIT || (code === POINT && classAt(sql, next) === DIGIT))
    return numberEnd(sql, next);
  if ((kind & OPENING) === 0) return next;
  const first = sql[start] ?? "";
  if (first === "[") {
    const close = sql.indexOf("]", start);
    return close < 0 ? sql.length : close + 1;
  }
  if (first === "'" || first === '"' || first === "`") return quoteEnd(sql, start, first);
  PARAMETER.lastIndex = start;
  return PARAMETER.test(sql) ? PARAMETER.lastIndex : next;
}

function wordEnd(sql: string, from: number): number {
  let end = from;
  while (isOfWord(sql.charCodeAt(end))) end++;
  return end;
}

/** The end of a number, which may have a sign in its exponent. */
function numberEnd(sql: string, from: number): number {
  let end = from;
  while (isOfWord(sql.charCodeAt(end)) || sql.charCodeAt(end) === POINT) end++;
  const sign = sql.charCodeAt(end);
  if (sign !== PLUS && sign !== MINUS) return end;
  return /^[eE].[0-9]/.test(sql.slice(end - 1, end + 2)) ? wordEnd(sql, end + 1) : end;
}

function classAt(sql: string, at: number): number {
  const code = sql.charCodeAt(at);
  return code >= 128 ? LETTER : (CLASSES[code] ?? 0);
}

/** Whether a character can be inside a word; false for NaN, which is behind the end. */
export function isOfWord(code: number): boolean {
  return code >= 128 || ((CLASSES[code] ?? 0) & (LETTER | DIGIT | DOLLAR)) !== 0;
}

/** The position of the first token at or after `from`, or the end. */
export function nextStart(sql: string, from: number): number {
  let at = from;
  for (;;) {
    const code = sql.charCodeAt(at);
    if (CLASSES[code] === SPACE) at++;
    else if (code !== MINUS && code !== SLASH && code !== BYTE_ORDER_MARK) {
      return Math.min(at, sql.length);
    } else if (code === MINUS && sql.charCodeAt(at + 1) === MINUS) {
      const lineEnd = sql.indexOf("\n", at);
      at = lineEnd < 0 ? sql.length : lineEnd + 1;
    } else if (code === SLASH && sql.charCodeAt(at + 1) === STAR) {
      const close = sql.indexOf("*/", at + 2);
      at = close < 0 ? sql.length : close + 2;
    } else if (at === 0 && sql[0] === "\ufeff") at++;
    else return at;
  }
}

/** The position after the closing quote. A doubled quote is part of the text. */
function quoteEnd(sql: string, start: number, quote: string): number {
  let at = start + 1;
  for (;;) {
    const close = sql.indexOf(quote, at);
    if (close < 0) return sql.length;
    if (sql[close + 1] !== quote) return close + 1;
    at = close + 2;
  }
}

// The parameters of a statement as SQLite numbers them. Source: Hrana 3, "Parameters"; sqlite.org/lang_expr.html.

/**
 * The name of each parameter with its prefix, the first being ?1; null for those of the form `?` and for numbers
 * that are left out. Throws MALFORMED on a number SQLite would not take, and ends after one name more than it takes.
 */
export function parameterNames(sql: string): (string | null)[] {
  const names: (string | null)[] = [];
  const known = new Set<string>();
  let end = 0;
  for (let at = nextStart(sql, 0); at < sql.length; at = nextStart(sql, end)) {
    end = tokenEnd(sql, at);
    if (!"?:@#$".includes(sql[at] ?? "") || (end === at + 1 && sql[at] !== "?")) continue;
    const text = sql.slice(at, end);
    if (text.length > 1 && text.startsWith("?")) setNumbered(names, text);
    else if (!known.has(text)) {
      if (names.length > PROGRAM_LIMITS.argCountMax) return names;
      if (text !== "?") known.add(text);
      names.push(text === "?" ? null : text);
    }
  }
  return names;
}

function setNumbered(names: (string | null)[], text: string): void {
  const number = Number(text.slice(1));
  const { argCountMax } = PROGRAM_LIMITS;
  if (number < 1 || number > argCountMax) {
    throw new MyceliumError(
      "MALFORMED",
      `Cannot describe the statement: found the parameter ${text}, needed ?1 to ?${argCountMax}`,
    );
  }
  while (names.length < number) names.push(null);
  names[number - 1] ??= text;
}
