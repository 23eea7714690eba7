/**
 * Estimates from above how deep SQLite nests the expressions of a statement. SQLite refuses more than 1,000 levels, but counts
 * anew around a COLLATE, a row value, and the FILTER or ORDER BY of an aggregate. It then goes through such an expression without
 * allocating memory, so native/stack-limit.h cannot stop it before it has used up the stack.
 */

import { isOfWord, nextStart, tokenEnd } from "./tokenizer.ts";

/** SQLITE_MAX_EXPR_DEPTH */
const COUNTED_DEPTH_MAX = 1_000;
const SIGNS = "%&*+-/<=>|~";
const WORDS = new Set(
  "and between case collate glob in is isnull like match not notnull or regexp".split(" "),
);

/** What stands between two parentheses, or outside of all. Commas divide it into items. */
class Level {
  /** These three describe the current item. */
  operatorCount = 0;
  isCollated = false;
  innerDepth = 0;
  #deepest = 0;

  /** Returns the depth of the deepest item so far. */
  endItem(): number {
    const own = Math.min(this.operatorCount, this.isCollated ? Infinity : COUNTED_DEPTH_MAX);
    this.#deepest = Math.max(this.#deepest, own + this.innerDepth);
    this.operatorCount = this.innerDepth = 0;
    this.isCollated = false;
    return this.#deepest;
  }

  enclose(inner: Level): Level {
    this.innerDepth = Math.max(this.innerDepth, inner.endItem() + 1);
    return this;
  }
}

/** Any number above `depthMax` if it is more than that. Invalid SQL counts, too: SQLite frees what it has parsed of it. */
export function expressionDepth(sql: string, depthMax = Number.POSITIVE_INFINITY): number {
  const outer: Level[] = [];
  let level = new Level();
  let end = 0;
  for (let at = nextStart(sql, 0); at < sql.length; at = nextStart(sql, end)) {
    end = tokenEnd(sql, at);
    const first = sql.charAt(at);
    if (first === "," || first === ";") level.endItem();
    else if (first === ")") level = outer.pop()?.enclose(level) ?? level;
    else if (first === "(") {
      if (outer.push(level) > depthMax) return outer.length;
      level = new Level();
    } else if (first > "9" && isOfWord(sql.charCodeAt(at))) {
      const word = sql.slice(at, end).toLowerCase();
      if (WORDS.has(word)) level.operatorCount++;
      if (word === "collate") level.isCollated = true;
    } else if (SIGNS.includes(first)) level.operatorCount++;
  }
  return outer.reduceRight((inner, one) => one.enclose(inner), level).endItem();
}
