/**
 * Measures how much of a statement is structure: everything but the values in its lists. SQLite compares names of long lists
 * with each other while it compiles them, and nests others as deep as they are long. Nothing can stop it meanwhile, and it may
 * even use up its thread's stack, which ends the process.
 */

import { isOfWord, nextStart, tokenEnd } from "./tokenizer.ts";

const [OPEN, CLOSE] = [40, 41];
/** A name or text counts as at most this many characters, because only their number does harm. */
const TOKEN_LENGTH_MAX = 64;
/** A list with one of these words holds more than plain values. SQLite nests a row of COLLATE clauses without a limit. */
const NO_VALUES = new Set(["collate", "over", "select", "with"]);

/**
 * Returns the length of a statement in characters, without blanks and comments. Counting stops once it exceeds `lengthMax`. The rows of
 * VALUES and the list after IN do not count, as long as they have no SELECT, no window and no COLLATE.
 */
export function structureLength(sql: string, lengthMax = Number.POSITIVE_INFINITY): number {
  let length = 0;
  let depth = 0;
  /** How deep the list of values is that is being read; -1 outside of one. */
  let listDepth = -1;
  let end = 0;
  for (
    let at = nextStart(sql, 0);
    at < sql.length && length <= lengthMax;
    at = nextStart(sql, end)
  ) {
    end = tokenEnd(sql, at);
    const first = sql.charCodeAt(at);
    if (first === OPEN) depth++;
    else if (first === CLOSE) {
      if (--depth < listDepth) listDepth = -1;
    } else if (isOfWord(first) && end - at <= "collate".length) {
      const word = sql.slice(at, end).toLowerCase();
      if (word === "values" || word === "in") listDepth = depth;
      else if (depth === listDepth || NO_VALUES.has(word)) listDepth = -1;
    } else if (depth === listDepth && isOfWord(first)) listDepth = -1;
    if (listDepth < 0) length += Math.min(end - at, TOKEN_LENGTH_MAX);
  }
  return length;
}
