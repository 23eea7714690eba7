/**
 * Creates a virtual table of a dump, whose shadow tables were loaded as ordinary ones. They are set aside, their rows
 * are inserted through the new table, which builds its index anew, and they are dropped. Source: SQLite's fts3.c,
 * fts5_storage.c and rtree.c.
 */

import { quoted } from "../../domain/sql/index.ts";
import { type QueryResult, SqlRefusal } from "./session.ts";
import { literal } from "./value-text.ts";

export type RunSql = (sql: string) => Promise<QueryResult>;

const TREE = ["node", "parent", "rowid"];
/** The endings of the shadow tables of each module. Other tables may have any name that begins alike. */
const SHADOWS: ReadonlyMap<string, readonly string[]> = new Map([
  ["fts3", ["content", "segdir", "segments", "stat"]],
  ["fts4", ["content", "docsize", "segdir", "segments", "stat"]],
  ["fts5", ["config", "content", "data", "docsize", "idx"]],
  ["geopoly", TREE],
  ["rtree", TREE],
  ["rtree_i32", TREE],
]);
const MODULE = /\bUSING\s+["'`[]?(\w+)/i;
/** The option of a full-text index whose texts are in another table, or nowhere if the name is empty. */
const CONTENT = /[(,]\s*content\s*=\s*(['"]?)([^'",)]*)\1/i;
/** Rows that one statement indexes, so that it ends within the time of a write. */
const ROW_COUNT_MAX = 1_000;
const NODE_COUNT_MAX = 20;

/** Returns the names of all tables in lower case. */
export async function tableNames(run: RunSql): Promise<ReadonlySet<string>> {
  const { rows } = await run("SELECT name FROM sqlite_schema WHERE type = 'table'");
  return new Set(rows.map(([name]) => String(name).toLowerCase()));
}

/**
 * `earlierTables` were there before the dump, and are never dropped. Returns what is to run at the end of the dump: an
 * index may be built from a view, which does not exist yet. Rejects with SqlRefusal.
 */
export async function createVirtualTable(
  run: RunSql,
  { name, sql }: { readonly name: string; readonly sql: string },
  earlierTables: ReadonlySet<string>,
): Promise<readonly string[]> {
  const module = MODULE.exec(sql)?.[1]?.toLowerCase() ?? "";
  const source = /^fts[45]$/.test(module) ? CONTENT.exec(sql)?.[2] : undefined;
  const tables = await tableNames(run);
  const aside = new Map<string, string>();
  for (const ending of SHADOWS.get(module) ?? []) {
    const shadow = `${name}_${ending}`.toLowerCase();
    if (!tables.has(shadow) || (ending === "content" && source)) continue;
    if (earlierTables.has(shadow)) {
      throw refusal(name, `it needs the name ${shadow}, which a table here has; drop or rename it`);
    }
    const renamed = quoted(`${shadow} of the dump`);
    await run(`ALTER TABLE ${quoted(`${name}_${ending}`)} RENAME TO ${renamed}`);
    aside.set(ending, renamed);
  }
  await run(sql);
  const table = { run, name, aside };
  if (module.startsWith("rtree")) await fillTree(table, module === "rtree_i32");
  else if (module === "geopoly") await fillShapes(table);
  else await fillSearch(table, source);
  for (const renamed of aside.values()) await run(`DROP TABLE ${renamed}`);
  return source ? [`INSERT INTO ${quoted(name)}(${quoted(name)}) VALUES('rebuild')`] : [];
}

interface NewTable {
  readonly run: RunSql;
  readonly name: string;
  /** The quoted names of the dump's shadow tables, by their endings. */
  readonly aside: ReadonlyMap<string, string>;
}

async function fillSearch(table: NewTable, source: string | undefined): Promise<void> {
  const { run, aside } = table;
  const name = quoted(table.name);
  const [config, content] = [aside.get("config"), aside.get("content")];
  if (config !== undefined) {
    await run(`INSERT INTO ${name}(${name}, rank) SELECT k, v FROM ${config} WHERE k <> 'version'`);
  }
  if (source === "") await demandEmptyIndex(table);
  else if (content !== undefined) {
    const { shown, hidden } = await columnsOf(table);
    // The last hidden column of FTS4 is the language, which is only stored with the option languageid.
    const { columns } = await run(`SELECT * FROM ${content} LIMIT 0`);
    const language = columns.at(-1) === "langid" ? hidden.slice(-1) : [];
    await moveRows(table, content, [...shown, ...language], "*");
  }
}

async function demandEmptyIndex({ run, name, aside }: NewTable): Promise<void> {
  // The rows of FTS5 up to 10 only describe its index.
  const segments = aside.has("data") ? `${aside.get("data")} WHERE id > 10` : aside.get("segdir");
  if (segments === undefined) return;
  if ((await run(`SELECT 1 FROM ${segments} LIMIT 1`)).rows.length === 0) return;
  throw refusal(
    name,
    "a dump holds its index and not its rows; leave it out, or bring the whole file with `mycelium restore FILE`",
  );
}

async function fillShapes(table: NewTable): Promise<void> {
  const rows = table.aside.get("rowid");
  if (rows === undefined) return;
  const { shown } = await columnsOf(table);
  await moveRows(table, rows, shown, `rowid, ${shown.map((_, i) => `a${i}`)}`);
}

/** `values` begin with the rowid. Rows are deleted as they are moved, so that their pages are used again. */
async function moveRows(
  { run, name }: NewTable,
  from: string,
  columns: readonly string[],
  values: string,
): Promise<void> {
  const next = `FROM ${from} ORDER BY rowid LIMIT ${ROW_COUNT_MAX}`;
  for (;;) {
    await run(`INSERT INTO ${quoted(name)}(rowid, ${columns}) SELECT ${values} ${next}`);
    const moved = await run(`DELETE FROM ${from} WHERE rowid IN (SELECT rowid ${next})`);
    if (moved.affectedRowCount < ROW_COUNT_MAX) return;
  }
}

/** The leaves of an R*Tree have the coordinates, and table `rowid` the leaf of each row and its other columns. */
async function fillTree(table: NewTable, isInteger: boolean): Promise<void> {
  const { run, aside } = table;
  const [nodes, rows] = [aside.get("node"), aside.get("rowid")];
  if (nodes === undefined || rows === undefined) return;
  const others = (await run(`SELECT * FROM ${rows} LIMIT 0`)).columns.slice(2);
  const coordinateCount = (await columnsOf(table)).shown.length - others.length - 1;
  for (let last = 0n; ; ) {
    const page = await run(
      `SELECT nodeno, data FROM ${nodes} WHERE nodeno > ${last} ORDER BY 1 LIMIT ${NODE_COUNT_MAX}`,
    );
    const cells = page.rows.flatMap(([node, data]) =>
      cellsOf(data as Uint8Array, coordinateCount, isInteger).map((cell) => `(${node},${cell})`),
    );
    if (cells.length === 0) return;
    const indexed = Array.from({ length: coordinateCount + 1 }, (_, i) => `column${i + 2}`);
    // The cells of inner nodes find no row here.
    await run(`INSERT INTO ${quoted(table.name)} SELECT ${[...indexed, ...others]}
      FROM (VALUES ${cells}) JOIN ${rows} r ON r.nodeno = column1 AND r.rowid = column2`);
    last = page.rows.at(-1)?.[0] as bigint;
  }
}

const HEAD_SIZE = 4;
const ROWID_SIZE = 8;
const COORDINATE_SIZE = 4;

/** Returns the cells of an R*Tree node, each as its rowid and coordinates. The last two bytes of the node's head are their number. */
function cellsOf(node: Uint8Array, coordinateCount: number, isInteger: boolean): string[] {
  const view = new DataView(node.buffer, node.byteOffset, node.length);
  const cellSize = ROWID_SIZE + coordinateCount * COORDINATE_SIZE;
  return Array.from({ length: view.getUint16(2) }, (_, cell) => {
    const start = HEAD_SIZE + cell * cellSize;
    const coordinates = Array.from({ length: coordinateCount }, (_, i) => {
      const at = start + ROWID_SIZE + i * COORDINATE_SIZE;
      return isInteger ? view.getInt32(at) : literal(view.getFloat32(at));
    });
    return `${view.getBigInt64(start)},${coordinates}`;
  });
}

/** Returns the quoted column names of the new table. */
async function columnsOf({ run, name }: NewTable) {
  const { rows } = await run(`SELECT name, hidden FROM pragma_table_xinfo(${literal(name)})`);
  const named = (hidden: bigint) =>
    rows.filter((row) => row[1] === hidden).map(([column]) => quoted(String(column)));
  return { shown: named(0n), hidden: named(1n) };
}

function refusal(table: string, reason: string): SqlRefusal {
  return new SqlRefusal("NOT_AVAILABLE", `Cannot load virtual table ${table}: ${reason}`);
}
