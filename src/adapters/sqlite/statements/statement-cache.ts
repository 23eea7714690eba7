/** Keeps prepared statements by role and text until the schema changes. */

import type { DatabaseSync, SQLInputValue, StatementSync } from "node:sqlite";
import { fromUtf8, remembered, Utf8Text } from "../../../base/index.ts";
import {
  type Classification,
  type Column,
  type ColumnChange,
  classifyStatement,
  isReadOnlyKind,
  parameterNames,
  parseColumnChange,
  type SqlRole,
  type SqlValue,
  type Statement,
  splitStatements,
  withClientLists,
  withSqliteLists,
} from "../../../domain/sql/index.ts";
import type { AsClient, Gate, Seen } from "./gate.ts";
import type { Guard } from "./guard.ts";

const CACHED_COUNT_MAX = 1_000;
const CACHED_SQL_LENGTH_MAX = 16_384;
const CACHED_COLUMNS_SIZE_MAX = 262_144;
const COLUMN_SIZE = 64;
const CLASSIFIED_COUNT_MAX = 4_000;
/** A statement is large if it needs more than this in memory, with all definitions. It may then have 10,000 constants. */
const LARGE_SIZE = 2_097_152;
/** The estimated memory, in bytes, that each character of a compiled statement needs. */
const LETTER_SIZE = 32;

export interface PreparedStatement extends Seen {
  readonly statement: StatementSync;
  readonly columns: readonly Column[];
  /** The approximate memory that its column names take, in bytes. */
  readonly columnsSize: number;
  readonly parameterCount: number;
  /** The names of its named parameters by position; null for a plain "?" or "?1". Empty when none is named. */
  readonly parameterNames: readonly (string | null)[];
}

export interface StatementPlan {
  readonly classification: Classification;
  readonly readOnly: boolean;
  /** False when the text holds more than one statement. */
  readonly isSingle: boolean;
  /** Set for ALTER COLUMN, which SQLite does not have. */
  readonly columnChange: ColumnChange | null;
}

/** Keeps what is known about statements from their text alone, independent of the schema. */
export class PlanCache {
  readonly plan = remembered(planOf, CLASSIFIED_COUNT_MAX, CACHED_SQL_LENGTH_MAX);
}

function planOf(sql: string): StatementPlan {
  const classification = classifyStatement(sql);
  return {
    classification,
    readOnly: isReadOnlyKind(classification.kind),
    isSingle: splitStatements(sql).length <= 1,
    columnChange: classification.kind === "schema" ? parseColumnChange(sql) : null,
  };
}

export class StatementCache {
  readonly #db: DatabaseSync;
  readonly #gate: Gate;
  readonly #guard: Guard;
  /** The memory that the whole schema needs, in bytes; null when it is not known. */
  #schemaSize: number | null = null;
  readonly #byRole: Record<SqlRole, Map<string, PreparedStatement>> = {
    read: new Map(),
    write: new Map(),
    system: new Map(),
  };

  constructor(db: DatabaseSync, gate: Gate, guard: Guard) {
    this.#db = db;
    this.#gate = gate;
    this.#guard = guard;
  }

  /** `asClient` runs work with the rights of `role`. Throws SQLite's error. */
  prepare(sql: string, role: SqlRole, asClient: AsClient): PreparedStatement {
    const cache = this.#byRole[role];
    const known = cache.get(sql);
    if (known !== undefined) {
      // Least recently used first.
      if (cache.size > CACHED_COUNT_MAX / 2) {
        cache.delete(sql);
        cache.set(sql, known);
      }
      return known;
    }
    const prepared =
      role === "system" ? this.#compile(sql, asClient) : this.#compileForClient(sql, asClient);
    if (sql.length <= CACHED_SQL_LENGTH_MAX && prepared.columnsSize <= CACHED_COLUMNS_SIZE_MAX) {
      if (cache.size >= CACHED_COUNT_MAX) {
        const [oldest] = cache.keys();
        if (oldest !== undefined) cache.delete(oldest);
      }
      cache.set(sql, prepared);
    }
    return prepared;
  }

  clear(): void {
    this.#schemaSize = null;
    for (const cache of Object.values(this.#byRole)) cache.clear();
  }

  #compileForClient(sql: string, asClient: AsClient): PreparedStatement {
    const text = withClientLists(sql);
    const prepared = this.#compile(text, asClient);
    if (text === sql) return prepared;
    const columns = prepared.columns.map(({ name, decltype }) => {
      return { name: withSqliteLists(name), decltype };
    });
    return { ...prepared, columns };
  }

  #compile(sql: string, asClient: AsClient): PreparedStatement {
    this.#gate.takeSeen();
    this.#schemaSize ??= this.#guard.schemaSize();
    const isLarge = LETTER_SIZE * sql.length + this.#schemaSize > LARGE_SIZE;
    const statement = this.#guard.compiling(isLarge, () => asClient(() => this.#db.prepare(sql)));
    statement.setAllowBareNamedParameters(false);
    statement.setAllowUnknownNamedParameters(true);
    const columns = statement.columns().map(({ name, type }) => ({ name, decltype: type }));
    const columnsSize = columns.reduce(
      (size, { name, decltype }) =>
        size + COLUMN_SIZE + 4 * (name.length + (decltype?.length ?? 0)),
      0,
    );
    const names = parameterNames(sql).map((name) => (name?.startsWith("?") ? null : name));
    const isNamed = names.some((name) => name !== null);
    const seen = this.#gate.takeSeen();
    const parameters = { parameterCount: names.length, parameterNames: isNamed ? names : [] };
    return { statement, columns, columnsSize, ...parameters, ...seen };
  }
}

/** The arguments do not fit the statement's parameters. */
export class ArgumentsInvalid extends Error {}

/** The first argument may hold named values; the types of node:sqlite demand it. */
export type BoundArguments = [Record<string, SQLInputValue>, ...SQLInputValue[]];

/**
 * The arguments as node:sqlite takes them: names first, then what binds to plain "?". Throws ArgumentsInvalid unless
 * each parameter has a value and each value could have a parameter, as libSQL's server demands.
 */
export function bindings(prepared: PreparedStatement, statement: Statement): BoundArguments {
  const { parameterCount, parameterNames } = prepared;
  const givenCount = statement.args.length + statement.namedArgs.length;
  if (givenCount > parameterCount) {
    throw new ArgumentsInvalid(
      `Cannot bind the arguments: found ${givenCount}, and the statement has ${parameterCount} parameters`,
    );
  }
  if (parameterNames.length === 0) {
    if (statement.args.length < parameterCount) throw withoutValue(`?${statement.args.length + 1}`);
    return statement.args.map(bindable) as unknown as BoundArguments;
  }
  const named: Record<string, SqlValue> = {};
  const plain: SqlValue[] = [];
  for (const [position, name] of parameterNames.entries()) {
    const value = statement.args[position];
    if (name === null && value === undefined) throw withoutValue(`?${position + 1}`);
    if (name === null) plain.push(bindable(value ?? null));
    else if (value !== undefined) named[name] = bindable(value);
  }
  const names = new Set(parameterNames);
  for (const [name, value] of statement.namedArgs) {
    const isPrefixed = /^[:@$]/.test(name);
    for (const known of isPrefixed ? [name] : [`:${name}`, `@${name}`, `$${name}`]) {
      if (names.has(known)) named[known] = bindable(value);
    }
  }
  for (const name of parameterNames) {
    if (name !== null && !(name in named)) throw withoutValue(name);
  }
  return [named, ...plain] as unknown as BoundArguments;
}

/** A program that did not cross to another process or thread may hold long texts as their bytes. */
function bindable(value: SqlValue): SqlValue {
  return value instanceof Utf8Text ? fromUtf8(value) : value;
}

function withoutValue(parameter: string): ArgumentsInvalid {
  return new ArgumentsInvalid(`Cannot bind the arguments: found no value for ${parameter}`);
}
