/** `.import`: loads a file's rows into a table, in one transaction. */

import { type Display, FIRST_DISPLAY } from "./format-result.ts";
import { ScriptSender } from "./script-sender.ts";
import type { SqlSession } from "./session.ts";
import type { Shell } from "./shell.ts";
import { CommandRefusal, linesOf, needed, openText, withoutReturn } from "./shell-input.ts";
import { literal } from "./value-text.ts";

const USAGE = ".import ?--csv? ?--skip N? FILE TABLE";

interface Import {
  readonly file: string;
  readonly table: string;
  readonly separator: string;
  readonly skipCount: number;
}

/** Rejects with CommandRefusal or StatementFailure; then nothing was imported. */
export async function importFile(
  { session, settings }: Shell,
  words: readonly string[],
  signal?: AbortSignal,
): Promise<undefined> {
  const wanted = importOf(words, settings.display);
  const rows = csvRows(linesOf(openText(wanted.file).chunks, wanted.file), wanted.separator);
  const isOwn = !session.inTransaction;
  await session.within("BEGIN", signal, async () => {
    await load(session, wanted, rows, signal);
    if (isOwn) await session.execute("COMMIT", signal);
  });
  return undefined;
}

function importOf(words: readonly string[], { columnSeparator }: Display): Import {
  const places: string[] = [];
  let isCsv = false;
  let skipCount = 0;
  for (let i = 0; i < words.length; i++) {
    const word = words[i] ?? "";
    if (/^--?csv$/.test(word)) isCsv = true;
    else if (/^--?skip$/.test(word)) skipCount = Number(words[++i]);
    else if (word.startsWith("-")) {
      throw new CommandRefusal(`there is no flag ${word}, needed ${USAGE}`);
    } else places.push(word);
  }
  const file = needed(places[0], USAGE);
  const table = needed(places[1], USAGE);
  if (!Number.isInteger(skipCount))
    throw new CommandRefusal(`--skip is no number, needed ${USAGE}`);
  // Unless a separator was set, the file name decides.
  const isNamed = file.endsWith(".csv") && columnSeparator === FIRST_DISPLAY.columnSeparator;
  return { file, table, separator: isCsv || isNamed ? "," : columnSeparator, skipCount };
}

async function load(
  session: SqlSession,
  { file, table, skipCount }: Import,
  rows: AsyncIterable<CsvRow>,
  signal: AbortSignal | undefined,
): Promise<void> {
  const name = `"${table.replaceAll('"', '""')}"`;
  const sender = new ScriptSender(session, () => Promise.resolve(), signal);
  const query = `SELECT name FROM pragma_table_info(${literal(table)})`;
  const names = (await session.execute(query, signal)).rows.map(([column]) => String(column));
  let columnCount = names.length;
  let count = 0;
  for await (const { fields, line } of rows) {
    if (count++ < skipCount) continue;
    // The table exists, so a first row of column names is skipped.
    if (count === 1 && names.length > 0 && fields.join("\n") === names.join("\n")) continue;
    if (columnCount === 0) {
      const columns = fields.map((field) => `"${field.replaceAll('"', '""')}" TEXT`);
      await sender.add({ sql: `CREATE TABLE ${name}(${columns.join(", ")})`, line, file });
      columnCount = fields.length;
      continue;
    }
    // Many files end with blank lines.
    if (columnCount > 1 && fields.join() === "") continue;
    if (fields.length !== columnCount) {
      throw new CommandRefusal(
        `cannot import line ${line} of ${file}: found ${fields.length} fields, needed ${columnCount}; nothing was imported`,
      );
    }
    await sender.add({ sql: `INSERT INTO ${name} VALUES(${fields.map(literal)})`, line, file });
  }
  await sender.flush();
}

/** A row of a CSV file (RFC 4180, with any separators), read as sqlite3's `.import` does. */
export interface CsvRow {
  readonly fields: readonly string[];
  /** Number of its first line, from 1. */
  readonly line: number;
}

/** Fields may hold separators and line breaks in quotes. Blank lines are rows of one empty field. */
export async function* csvRows(
  lines: AsyncIterable<string>,
  separator: string,
): AsyncGenerator<CsvRow> {
  let number = 0;
  /** Lines of the current row so far, while one of its quotes is open. */
  let open: string[] = [];
  for await (const line of lines) {
    number++;
    open.push(line);
    // PERF: the row is parsed again only when a line may have closed the quote.
    if (open.length > 1 && !line.includes('"')) continue;
    const fields = fieldsOf(withoutReturn(open.join("\n")), separator);
    if (fields === null) continue;
    yield { fields, line: number - open.length + 1 };
    open = [];
  }
  if (open.length === 0) return;
  const fields = fieldsOf(`${open.join("\n")}"`, separator) ?? [];
  yield { fields, line: number - open.length + 1 };
}

/** Null when a quote is open at the end. */
function fieldsOf(text: string, separator: string): string[] | null {
  if (!text.includes('"')) return text.split(separator);
  const fields: string[] = [];
  let at = 0;
  for (;;) {
    if (text[at] !== '"') {
      const end = text.indexOf(separator, at);
      fields.push(end < 0 ? text.slice(at) : text.slice(at, end));
      if (end < 0) return fields;
      at = end + separator.length;
      continue;
    }
    const close = closingQuote(text, at + 1);
    if (close < 0) return null;
    const end = text.indexOf(separator, close);
    const rest = text.slice(close + 1, end < 0 ? text.length : end);
    fields.push(text.slice(at + 1, close).replaceAll('""', '"') + rest);
    if (end < 0) return fields;
    at = end + separator.length;
  }
}

function closingQuote(text: string, from: number): number {
  for (let at = text.indexOf('"', from); at >= 0; at = text.indexOf('"', at + 2)) {
    if (text[at + 1] !== '"') return at;
  }
  return -1;
}
