/**
 * Decides which actions of a statement are allowed. SQLite asks for each action while it compiles the statement. Source:
 * sqlite.org/c3ref/c_alter_table.html (action codes).
 */

import type { SqlRole } from "./program.ts";
import { quotedText } from "./tokenizer.ts";

/** The names of the store's own tables start with this. */
const RESERVED_PREFIX = "_mycelium_";
/** The table in which the leader's triggers record the changes of watched tables. */
const CHANGES = "_mycelium_change";
/** Tables that only the engine writes. Not even the agent can change them by SQL. */
const ENGINE_TABLES: readonly string[] = ["_mycelium_position", "_mycelium_result"];

export interface AuthorizerAction {
  readonly code: number;
  readonly arg1: string | null;
  readonly arg2: string | null;
  /** The schema of the action, such as "main" or "temp", if there is one. */
  readonly database?: string | null;
  /** The innermost trigger or view that causes the action, or the client's own name for a part of a FROM clause. */
  readonly within?: string | null;
}

export interface AuthorizerContext {
  readonly role: SqlRole;
  /** Whether the store knows that this statement changes the schema, and checks the result. */
  readonly changesSchema: boolean;
  /** Whether the leader's writer runs it. It can only be interrupted by ending the whole process. */
  readonly isWriter: boolean;
  readonly textLength: number;
  /** The names of all modules in this SQLite. Their tables can be read by these names. */
  readonly modules: ReadonlySet<string>;
}

type Verdict = null | {
  readonly code: "SQLITE_AUTH" | "SQLITE_READONLY";
  readonly reason: string;
};

const FUNCTION = 31;
const INSERT = 18;
const PRAGMA = 19;
const READ = 20;
const CREATE_TRIGGER = 7;
const CREATE_VTABLE = 29;
const DROP_VTABLE = 30;
const ALTER_TABLE = 26;
/** In letters. FTS4 copies each word into as many indexes as a definition has room for, before anything can stop it. */
const MODULE_TEXT_LENGTH_MAX = 10_000;

/** These actions only change statistics and the order of an index, which depend on the data alone. */
const MAINTENANCE: ReadonlySet<number> = new Set([27, 28]);
const ROW_WRITES: ReadonlySet<number> = new Set([9, 18, 23]);
const ALWAYS_ALLOWED: ReadonlySet<number> = new Set([21, 33]);
/** Creating and dropping indexes, tables, triggers and views; ALTER, REINDEX and ANALYZE. */
const SCHEMA_WRITES: ReadonlySet<number> = new Set([1, 2, 7, 8, 10, 11, 16, 17, 26, 27, 28]);
const TEMPORARY: ReadonlySet<number> = new Set([3, 4, 5, 6, 12, 13, 14, 15]);
const REFUSED: ReadonlyMap<number, string> = new Map([
  [
    22,
    "transactions are kept by the store: send BEGIN, COMMIT and ROLLBACK as statements of their own",
  ],
  [32, "savepoints are kept by the store: send them as statements of their own"],
  [24, "ATTACH is not available: a network has one database"],
  [25, "DETACH is not available: a network has one database"],
]);

/** Returns the reason why an action is refused; null if it is allowed. */
export function authorize(action: AuthorizerAction, context: AuthorizerContext): Verdict {
  const { code, arg1, arg2 } = action;
  if (ALWAYS_ALLOWED.has(code) || keepsChange(action, context)) return null;
  if (code === READ) return readVerdict(arg1 ?? "", context);
  if (code === FUNCTION) return functionVerdict(arg2 ?? "", context);
  if (code === PRAGMA) return pragmaVerdict(arg1 ?? "", arg2, context);
  const refused = REFUSED.get(code);
  if (refused !== undefined) return denied(refused);
  // "CREATE TABLE temp.t" and "CREATE TRIGGER temp.t" come with the codes for permanent ones.
  const isInTemp = action.database === "temp" && (code === INSERT || SCHEMA_WRITES.has(code));
  if (TEMPORARY.has(code) || isInTemp) {
    return denied("temporary tables are not available: requests share no connection");
  }
  return writeVerdict(action, context);
}

/**
 * Whether one of the leader's triggers records a change, which the client itself could not do. Triggers are recognised by
 * their name. A client can use such a name for a part of a SELECT, and then read the recorded changes. That does no harm,
 * because clients that write may see all changes anyway.
 */
function keepsChange({ code, arg1, within }: AuthorizerAction, { role }: AuthorizerContext) {
  if (code !== READ && code !== INSERT) return false;
  return role === "write" && arg1 === CHANGES && isReserved(within ?? "");
}

function readVerdict(table: string, { role, modules }: AuthorizerContext): Verdict {
  if (isReserved(table) && role !== "system") return denied(`table ${table} is the store's own`);
  if (modules.has(table.toLowerCase()) && !isReadModule(table)) {
    return denied(`table ${table} is not available here`);
  }
  return null;
}

function functionVerdict(name: string, { isWriter, role }: AuthorizerContext): Verdict {
  if (name.toLowerCase() === "optimize") {
    return denied(
      "optimize() is not available: send INSERT INTO t(t) VALUES('optimize') for table t",
    );
  }
  if (!isClientFunction(name)) return denied(`function ${name} is not available here`);
  if (!isWriter || role === "system" || !UNSTOPPABLE.has(name.toLowerCase())) return null;
  return denied(`function ${name} is only available to reads outside a transaction that may write`);
}

function pragmaVerdict(name: string, argument: string | null, context: AuthorizerContext): Verdict {
  const effect = classifyPragma(name.toLowerCase(), argument);
  if (typeof effect === "object") return denied(effect.refused);
  if (effect === "nothing") return denied(`PRAGMA ${name} cannot be set: the store keeps it`);
  if (effect === "schema" && context.role === "read") return readOnly();
  return null;
}

function writeVerdict(action: AuthorizerAction, context: AuthorizerContext): Verdict {
  const { code, arg1, arg2 } = action;
  const isModule = code === CREATE_VTABLE || code === DROP_VTABLE;
  if (!isRowWrite(action) && !isModule && !SCHEMA_WRITES.has(code)) {
    return denied(`action ${code} of SQLite is not available here`);
  }
  if (context.role === "read") return readOnly();
  if (!isRowWrite(action) && !context.changesSchema) {
    // FTS3 adds a table when it first gets such a command. FTS4 has it from the start.
    const isOfSearch = arg1?.toLowerCase().endsWith("_stat");
    return denied(
      isOfSearch
        ? "FTS3 tables have no merge and automerge here: use FTS4 or FTS5, or 'optimize'"
        : "a change of the schema must begin with its verb",
    );
  }
  if (MAINTENANCE.has(code)) return null;
  // ALTER TABLE names the schema first.
  const names = code === ALTER_TABLE || code === CREATE_TRIGGER ? [arg1, arg2] : [arg1];
  for (const name of names) {
    const verdict = name === null ? null : nameVerdict(name, context);
    if (verdict !== null) return verdict;
  }
  if (code === CREATE_VTABLE && !isTableModule(arg2 ?? "")) {
    return denied(`virtual tables of module ${arg2} are not available here`);
  }
  if (code === CREATE_VTABLE && context.textLength > MODULE_TEXT_LENGTH_MAX) {
    return denied(
      `the definition of a virtual table has ${MODULE_TEXT_LENGTH_MAX} letters at most`,
    );
  }
  return null;
}

/** Whether the action writes rows. Its `arg1` is then the table's name. */
export function isRowWrite({ code }: AuthorizerAction): boolean {
  return ROW_WRITES.has(code);
}

function nameVerdict(name: string, context: AuthorizerContext): Verdict {
  if (!isReserved(name)) return null;
  if (context.role === "system" && !ENGINE_TABLES.includes(name.toLowerCase())) return null;
  return denied(`names that start with ${RESERVED_PREFIX} are the store's own`);
}

function isReserved(name: string): boolean {
  return name.toLowerCase().startsWith(RESERVED_PREFIX);
}

function denied(reason: string): Verdict {
  return { code: "SQLITE_AUTH", reason: `not authorized: ${reason}` };
}

function readOnly(): Verdict {
  return {
    code: "SQLITE_READONLY",
    reason: "attempt to write a readonly database: this token or transaction may only read",
  };
}

function words(text: string): ReadonlySet<string> {
  return new Set(text.trim().split(/\s+/));
}

/**
 * The functions that clients may use. New functions of SQLite are refused until somebody has checked them and added them
 * here. Missing on purpose are functions that load code or access the process's memory, and the engine's own.
 */
const FUNCTIONS = words(`
  -> ->> abs acos acosh asin asinh atan atan2 atanh avg bm25 ceil ceiling changes char coalesce concat concat_ws cos cosh
  count cume_dist current_date current_time current_timestamp date datetime degrees dense_rank exp first_value floor
  format fts5 fts5_get_locale fts5_insttoken fts5_locale geopoly_area geopoly_bbox geopoly_blob
  geopoly_ccw geopoly_contains_point geopoly_group_bbox geopoly_json geopoly_overlap geopoly_regular geopoly_svg
  geopoly_within geopoly_xform glob group_concat hex highlight if ifnull iif instr json json_array json_array_insert
  json_array_length json_error_position json_extract json_group_array json_group_object json_insert json_object
  json_patch json_pretty json_quote json_remove json_replace json_set json_type json_valid jsonb jsonb_array
  jsonb_array_insert jsonb_extract jsonb_group_array jsonb_group_object jsonb_insert jsonb_object jsonb_patch
  jsonb_remove jsonb_replace jsonb_set julianday lag last_insert_rowid last_value lead length like likelihood likely ln
  log log10 log2 lower ltrim match matchinfo max median min mod nth_value ntile nullif octet_length offsets
  percent_rank percentile percentile_cont percentile_disc pi pow power printf quote radians random randomblob rank
  replace round row_number rtreecheck rtrim sign sin sinh snippet sqlite_compileoption_get
  sqlite_compileoption_used sqlite_source_id sqlite_version sqrt strftime string_agg substr substring subtype sum tan tanh time timediff total total_changes trim trunc typeof unhex unicode unistr unistr_quote unixepoch
  unlikely upper zeroblob`);

/**
 * Functions that can run for hours on one large value and cannot be interrupted. Only reads may use them, because the
 * process of a reader can be ended.
 */
const UNSTOPPABLE = words(`
  geopoly_overlap geopoly_within matchinfo median offsets percentile percentile_cont percentile_disc`);

/** Functions that ALTER TABLE uses internally. SQLite does not offer them to clients. */
const ALTER_FUNCTIONS = words(`
  sqlite_add_constraint sqlite_drop_column sqlite_drop_constraint sqlite_fail sqlite_find_constraint sqlite_rename_column
  sqlite_rename_quotefix sqlite_rename_table sqlite_rename_test`);

function isClientFunction(name: string): boolean {
  const lower = name.toLowerCase();
  return FUNCTIONS.has(lower) || ALTER_FUNCTIONS.has(lower);
}

/** Modules with which clients may create virtual tables. */
const TABLE_MODULES = words("fts3 fts4 fts4aux fts5 fts5vocab geopoly rtree rtree_i32");

function isTableModule(name: string): boolean {
  return TABLE_MODULES.has(name.toLowerCase());
}

/**
 * Modules whose tables exist without being created, unless there is one with that name. The last ones belong to the native
 * guard.
 */
export const READ_MODULES = words(`
  dbstat json_each json_tree jsonb_each jsonb_tree mycelium_database_list mycelium_master
  mycelium_schema mycelium_table_list`);

/** Whether clients may read the table of this module. PRAGMAs that are read as tables are checked on their own. */
function isReadModule(name: string): boolean {
  const lower = name.toLowerCase();
  return READ_MODULES.has(lower) || TABLE_MODULES.has(lower) || lower.startsWith("pragma_");
}

// The PRAGMAs that clients may use. All connections belong to the store and have the same settings. So settings that
// drivers make when they connect have no effect. They are refused if statements would have another meaning without
// them.

/**
 * The effect of a PRAGMA with a value. `query`: the value only selects what is shown. `fixed`: none. `refused`: it cannot
 * be set. `schema`: it changes the database on every replica. `session`: it lasts as long as the client's connection. `off`
 * and `on`: it would change the meaning of statements, so only this value is accepted.
 */
type PragmaSetting = "query" | "fixed" | "refused" | "schema" | "session" | "off" | "on";

const SETTINGS: Readonly<Record<PragmaSetting, string>> = {
  query: `collation_list compile_options foreign_key_check foreign_key_list function_list index_info index_list index_xinfo integrity_check module_list pragma_list quick_check table_info table_list table_xinfo`,
  fixed: `analysis_limit auto_vacuum automatic_index busy_timeout cache_size cache_spill cell_size_check
    checkpoint_fullfsync default_cache_size encoding fullfsync hard_heap_limit journal_mode journal_size_limit
    locking_mode max_page_count mmap_size page_size read_uncommitted soft_heap_limit synchronous
    temp_store threads trusted_schema wal_autocheckpoint`,
  refused: "data_version freelist_count page_count schema_version",
  schema: "application_id user_version optimize",
  session: "defer_foreign_keys foreign_keys",
  off: `case_sensitive_like count_changes empty_result_callbacks full_column_names ignore_check_constraints
    legacy_alter_table query_only recursive_triggers reverse_unordered_selects secure_delete writable_schema`,
  on: "short_column_names",
};

const PRAGMAS: ReadonlyMap<string, PragmaSetting> = new Map(
  (Object.keys(SETTINGS) as PragmaSetting[]).flatMap((setting) =>
    SETTINGS[setting].split(/\s+/).map((name) => [name, setting] as const),
  ),
);

/** PRAGMAs that also return their value when they are set. */
const SHOWN_WHEN_SET: ReadonlySet<string> = new Set(
  `analysis_limit busy_timeout hard_heap_limit journal_mode journal_size_limit locking_mode max_page_count mmap_size
   soft_heap_limit threads wal_autocheckpoint`.split(/\s+/),
);

/** Analyses all tables. The plain form selects them by the connection's earlier reads, which differ between replicas. */
const OPTIMIZE_SQL = "PRAGMA optimize(0x10002)";

/** SQLite's own lists would show the store's tables, and the paths of this node's files. */
const LISTS: ReadonlyMap<string, string> = new Map([
  ["database_list", "SELECT * FROM mycelium_database_list"],
  ["table_list", "SELECT * FROM mycelium_table_list"],
]);

/**
 * The effect of a PRAGMA: `read` shows something, `session` and `schema` set something, and `nothing` is accepted without
 * effect. `argument` is null for a PRAGMA without a value.
 */
export function classifyPragma(
  name: string,
  argument: string | null,
): "read" | "session" | "schema" | "nothing" | { readonly refused: string } {
  const setting = PRAGMAS.get(name);
  if (setting === undefined) return { refused: `PRAGMA ${name} is not available here` };
  if (name === "optimize") return "schema";
  if (argument === null || setting === "query") return "read";
  if (setting === "on" || setting === "off") {
    if (isPragmaOn(argument) === (setting === "on")) return "nothing";
    return {
      refused: `PRAGMA ${name} cannot be changed: statements mean the same for every client`,
    };
  }
  if (setting === "fixed") return "nothing";
  if (setting !== "refused") return setting;
  return { refused: `PRAGMA ${name} cannot be set: the store keeps it` };
}

/** The SQL to run for a PRAGMA whose text is `sql`; null if there is nothing to do and the result has no rows. */
export function pragmaToRun(
  { name, argument }: { readonly name: string; readonly argument: string | null },
  sql: string,
): string | null {
  if (name === "optimize") return OPTIMIZE_SQL;
  const list = LISTS.get(name);
  if (list !== undefined) {
    return argument ? `${list} WHERE name = ${quotedText(argument)} COLLATE NOCASE` : list;
  }
  const effect = classifyPragma(name, argument);
  // SQLite would already set the flag when it compiles the statement, even if that is only done to describe it.
  if (effect === "session") return null;
  if (effect !== "nothing") return sql;
  return SHOWN_WHEN_SET.has(name) ? `PRAGMA ${name}` : null;
}

/** Whether SQLite reads this value as true: a number other than 0, or one of its words. */
export function isPragmaOn(argument: string): boolean {
  return /^(on|true|yes|full|extra|[+-]?0*[1-9]\d*)$/i.test(argument);
}
