/**
 * Hides the store's own tables, which are in the same file as the client's. If a client's statement reads one of SQLite's
 * lists of tables, its name is replaced by that of a list without them (native/client-schema.h). In results and errors the
 * client sees the original name.
 */

import { classifyStatement } from "./classify-statement.ts";
import { type Token, tokenName, tokens, wordAt } from "./tokenizer.ts";

const LISTS: ReadonlyMap<string, string> = new Map([
  ["sqlite_schema", "mycelium_schema"],
  ["sqlite_master", "mycelium_master"],
  ["pragma_table_list", "mycelium_table_list"],
  ["pragma_database_list", "mycelium_database_list"],
]);
/** PERF: nearly no statement names a list. */
const MAY_NAME_A_LIST = /sqlite_(schema|master)|pragma_(table|database)_list/i;
const CLIENT_LIST = /mycelium_(schema|master|(table|database)_list)/g;

/** The statement with the names of the lists replaced. */
export function withClientLists(sql: string): string {
  if (!MAY_NAME_A_LIST.test(sql)) return sql;
  const { kind } = classifyStatement(sql);
  // Definitions of tables, views and triggers are stored as they were written.
  if (kind === "schema" || kind === "pragma") return sql;
  const all = [...tokens(sql)];
  let changed = "";
  let end = 0;
  for (const [i, token] of all.entries()) {
    const list = LISTS.get(tokenName(sql, token).toLowerCase());
    if (list === undefined || !namesTable(sql, all, i)) continue;
    const start = isInMain(sql, all, i) ? all[i - 2]?.start : token.start;
    changed += sql.slice(end, start) + list;
    end = token.end;
  }
  return changed + sql.slice(end);
}

/** Puts the original names back into a column's name or an error. */
export function withSqliteLists(text: string): string {
  return text.replace(CLIENT_LIST, (name) =>
    name.replace("mycelium", name.endsWith("_list") ? "pragma" : "sqlite"),
  );
}

/** Whether the token names a table. A quoted name can also be a text, and one with arguments is a function. */
function namesTable(sql: string, all: readonly Token[], i: number): boolean {
  const token = all[i];
  const before = wordAt(sql, all[i - 1]);
  const behind = wordAt(sql, all[i + 1]);
  const hasArguments = behind === "(" && wordAt(sql, all[i + 2]) !== ")";
  if (token === undefined || hasArguments) return false;
  if (token.kind === "string")
    return before === "join" || (before === "from" && !isComparison(sql, all, i));
  if (before === "." && !isInMain(sql, all, i)) return false;
  return token.kind === "word" || behind === "." || [".", ",", "from", "join"].includes(before);
}

/** Whether the token follows IS DISTINCT FROM, where it is a value and not a table. */
function isComparison(sql: string, all: readonly Token[], i: number): boolean {
  return wordAt(sql, all[i - 2]) === "distinct";
}

function isInMain(sql: string, all: readonly Token[], i: number): boolean {
  const schema = all[i - 2];
  if (schema === undefined || wordAt(sql, all[i - 1]) !== ".") return false;
  return tokenName(sql, schema).toLowerCase() === "main";
}
