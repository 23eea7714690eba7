/**
 * The shell's dot commands. Each does what sqlite3's command of that name does; `shell-input.ts` lists those that
 * are missing here.
 */

import { dump, terminated } from "./dump.ts";
import { type Display, inMode, MODES } from "./format-result.ts";
import { importFile } from "./import-file.ts";
import type { OutputTarget } from "./output-target.ts";
import { PARAMETER_USAGE, parameterCommand } from "./parameters.ts";
import type { Shell } from "./shell.ts";
import { absenceOf, CommandRefusal, choiceOf, needed, switchOf, wordsOf } from "./shell-input.ts";
import { literal } from "./value-text.ts";

/** How a line ended: whether the shell goes on, a script has failed, or the user quits. */
export type Verdict = "go on" | "failed" | "quit";

/** Settings that dot commands change. */
export interface Settings {
  display: Display;
  echo: boolean;
  timer: boolean;
  changes: boolean;
  /** Whether a script stops at its first error. */
  bail: boolean;
  exitStatus: number;
}

interface DotCommand {
  /** The arguments, as `.help` shows them. */
  readonly usage: string;
  readonly help: string;
  run(shell: Shell, words: readonly string[], signal?: AbortSignal): Promise<Verdict | undefined>;
}

const LINE_WIDTH = 80;
const OWN = String.raw`name NOT LIKE 'sqlite\_%' ESCAPE '\' AND name NOT LIKE '\_mycelium\_%' ESCAPE '\'`;

/** Sorted by name: an abbreviation means the first command that begins with it. */
const COMMANDS: Readonly<Record<string, DotCommand>> = {
  bail: setting("on|off", "stop a script at its first error (default: on)", (settings, words) => {
    settings.bail = switchOf(words);
  }),
  changes: setting("on|off", "show how many rows each statement changed", (settings, words) => {
    settings.changes = switchOf(words);
  }),
  databases: {
    usage: "",
    help: "name the database: a network has one",
    run: ({ output }) => print(output, "main: the network's database"),
  },
  dump: {
    usage: "?PATTERN?",
    help: "write everything, or the tables like PATTERN, as SQL that sqlite3 reads too",
    run: async ({ session, output }, [pattern = null], signal) => {
      await dump(session, (text) => output.write(text), { pattern, signal });
      return undefined;
    },
  },
  echo: setting("on|off", "show each statement before it runs", (settings, words) => {
    settings.echo = switchOf(words);
  }),
  exit: { usage: "?STATUS?", help: "leave, with this exit status (default: 0)", run: quit },
  headers: setting("on|off", "show the columns' names", (settings, words) => {
    settings.display = { ...settings.display, headers: switchOf(words) };
  }),
  help: {
    usage: "?COMMAND?",
    help: "show this text, or what one command does",
    run: ({ output }, [name]) => print(output, helpText(name)),
  },
  import: {
    usage: "?--csv? ?--skip N? FILE TABLE",
    help: "load a file's rows, all or none; a first row with column names creates TABLE, or is skipped if TABLE exists",
    run: importFile,
  },
  indexes: {
    usage: "?TABLE?",
    help: "list indexes",
    run: (shell, [table], signal) => {
      const wanted = table === undefined ? "" : `AND tbl_name LIKE ${literal(table)}`;
      return printNames(shell, `type = 'index' ${wanted}`, signal);
    },
  },
  mode: {
    usage: `?${MODES.join("|")}? ?TABLE?`,
    help: "how results are shown; TABLE is the name that mode insert writes",
    run: ({ output, settings }, [word, table = "table"]) => {
      if (word === undefined) return print(output, `current output mode: ${settings.display.mode}`);
      const mode = choiceOf(word, MODES, ".mode");
      const display = inMode(settings.display, mode);
      settings.display = mode === "insert" ? { ...display, table } : display;
      return Promise.resolve(undefined);
    },
  },
  nullvalue: setting("TEXT", "show NULL as TEXT", (settings, words) => {
    settings.display = { ...settings.display, nullValue: needed(words[0], ".nullvalue TEXT") };
  }),
  once: {
    usage: "FILE",
    help: "write the next statement's result to FILE",
    run: ({ output }, [file]) => redirect(output, needed(file, ".once FILE"), true),
  },
  output: {
    usage: "?FILE?",
    help: "write results to FILE, or without FILE to the terminal again",
    run: ({ output }, [file = "stdout"]) => redirect(output, file, false),
  },
  parameter: {
    usage: PARAMETER_USAGE,
    help: "values for :name, @name, $name and ?1 in statements",
    run: async ({ session, output }, words, signal) => {
      await output.write(await parameterCommand(session, words, signal));
      return undefined;
    },
  },
  print: {
    usage: "TEXT...",
    help: "show TEXT",
    run: ({ output }, words) => print(output, words.join(" ")),
  },
  quit: { usage: "", help: "leave (also Ctrl-D, or Ctrl-C on an empty line)", run: quit },
  read: {
    usage: "FILE",
    help: "run a file: SQL, such as a dump, and commands",
    run: (shell, [file], signal) => shell.read(needed(file, ".read FILE"), signal),
  },
  schema: {
    usage: "?PATTERN?",
    help: "show the CREATE statements of tables, indexes, views and triggers",
    run: printSchema,
  },
  separator: setting(
    "COLUMN ?ROW?",
    "separators of columns and rows in the modes list, csv, tabs and quote",
    (settings, [column, row]) => {
      const columnSeparator = needed(column, ".separator COLUMN ?ROW?");
      const rowSeparator = row ?? settings.display.rowSeparator;
      settings.display = { ...settings.display, columnSeparator, rowSeparator };
    },
  ),
  show: {
    usage: "",
    help: "show the current settings",
    run: ({ output, settings }) => print(output, settingsText(settings, output.fileName)),
  },
  tables: {
    usage: "?PATTERN?",
    help: "list tables and views",
    run: (shell, [pattern], signal) => {
      const wanted = pattern === undefined ? "" : `AND name LIKE ${literal(pattern)}`;
      return printNames(shell, `type IN ('table', 'view') ${wanted}`, signal);
    },
  },
  timer: setting("on|off", "show how long each statement took", (settings, words) => {
    settings.timer = switchOf(words);
  }),
  width: setting(
    "NUMBER...",
    "minimum width of each column; negative to align right",
    (settings, words) => {
      const widths = words.map((word) => Math.trunc(Number(word)) || 0);
      settings.display = { ...settings.display, widths };
    },
  ),
};

/** Runs a line that begins with a dot. Rejects with CommandRefusal, or with the error of a statement that it runs. */
export async function runCommand(
  line: string,
  shell: Shell,
  signal?: AbortSignal,
): Promise<Verdict> {
  const [typed = "", ...words] = wordsOf(line.slice(1));
  const wanted = typed === "indices" ? "indexes" : typed;
  const name = Object.keys(COMMANDS).find((known) => wanted !== "" && known.startsWith(wanted));
  const command = COMMANDS[name ?? ""];
  if (command === undefined) throw new CommandRefusal(absenceOf(typed, Object.keys(COMMANDS)));
  try {
    return (await command.run(shell, words, signal)) ?? "go on";
  } catch (error) {
    if (!(error instanceof Error && "syscall" in error)) throw error;
    // "ENOENT: no such file or directory, open 'x'"
    const [, reason = error.message] = /^\w+: (.+), \w+/.exec(error.message) ?? [];
    const path = "path" in error ? ` ${error.path}` : "";
    throw new CommandRefusal(`.${name} cannot open${path}: ${reason}`);
  }
}

/** The names of the dot commands, with the leading dot. */
export const COMMAND_NAMES: readonly string[] = Object.keys(COMMANDS).map((name) => `.${name}`);

function setting(
  usage: string,
  help: string,
  change: (settings: Settings, words: readonly string[]) => void,
): DotCommand {
  const run = ({ settings }: Shell, words: readonly string[]) => {
    change(settings, words);
    return Promise.resolve(undefined);
  };
  return { usage, help, run };
}

function quit({ settings }: Shell, [status = "0"]: readonly string[]): Promise<Verdict> {
  if (!/^\d{1,3}$/.test(status)) throw new CommandRefusal(`found "${status}", needed a number`);
  settings.exitStatus = Number(status);
  return Promise.resolve("quit");
}

async function print(output: OutputTarget, text: string): Promise<undefined> {
  await output.write(`${text}\n`);
}

async function redirect(output: OutputTarget, file: string, isOnce: boolean): Promise<undefined> {
  if (/^(?:\||-[a-z])/.test(file)) {
    throw new CommandRefusal(`cannot write to ${file}: needed the name of a file`);
  }
  await output.redirect(file === "stdout" ? null : file, isOnce);
}

/** Prints names in as many columns as fit the terminal, sorted from top to bottom. */
async function printNames(shell: Shell, condition: string, signal?: AbortSignal) {
  const { output } = shell;
  const query = `SELECT name FROM sqlite_schema WHERE ${OWN} AND ${condition}`;
  const { failure, texts } = await listed(shell, query, signal);
  const names = texts.sort();
  const width = Math.max(0, ...names.map((name) => Bun.stringWidth(name)));
  const perLine = Math.max(1, Math.floor(LINE_WIDTH / (width + 2)));
  const height = Math.ceil(names.length / perLine);
  for (let line = 0; line < height; line++) {
    const shown = names.filter((_, i) => i % height === line);
    const padded = shown.map((name) => name + " ".repeat(width - Bun.stringWidth(name)));
    await output.write(`${padded.join("  ").trimEnd()}\n`);
  }
  if (failure !== null) throw failure;
  return undefined;
}

async function printSchema(
  shell: Shell,
  words: readonly string[],
  signal?: AbortSignal,
): Promise<undefined> {
  // The options of sqlite3 only change how it looks.
  const pattern = words.find((word) => !word.startsWith("--"));
  const wanted = pattern === undefined ? OWN : `tbl_name LIKE ${literal(pattern)}`;
  const query = `SELECT sql FROM sqlite_schema WHERE sql IS NOT NULL AND ${wanted} ORDER BY rowid`;
  const { failure, texts } = await listed(shell, query, signal);
  for (const sql of texts) await shell.output.write(terminated(sql));
  if (failure !== null) throw failure;
}

/** The first column, from all shards. One that cannot be asked does not hide the others: its error is `failure`. */
async function listed({ session }: Shell, query: string, signal?: AbortSignal) {
  const { sessions } = await session.forLists();
  const asked = await Promise.allSettled(sessions.map((one) => one.execute(query, signal)));
  const texts = asked.flatMap((answer) =>
    answer.status === "fulfilled" ? answer.value.rows.map(([text]) => String(text)) : [],
  );
  const failed = asked.find((answer) => answer.status === "rejected");
  return { failure: failed === undefined ? null : failed.reason, texts };
}

function helpText(name: string | undefined): string {
  const wanted = Object.entries(COMMANDS).filter(
    ([known]) => name === undefined || known.startsWith(name.replace(/^\./, "")),
  );
  const lines = wanted.map(([known, { usage, help }]) => {
    const left = `.${known} ${usage}`.trimEnd();
    return left.length < 26 ? `${left.padEnd(26)}${help}` : `${left}\n${" ".repeat(26)}${help}`;
  });
  if (name !== undefined) return lines.length === 0 ? absenceOf(name, []) : lines.join("\n");
  return [
    ...lines,
    "Statements end with ; and may span lines. BEGIN opens a transaction that stays open until COMMIT or ROLLBACK,",
    "or until nothing was typed for 5 minutes (TRANSACTION_TIMEOUT). It delays nobody; if others change what it has",
    "read, it fails with SQLITE_BUSY: begin it again.",
    "Ctrl-C drops what was typed, or ends the statement that runs.",
  ].join("\n");
}

function settingsText(settings: Settings, file: string | null): string {
  const { display, echo, timer, changes, bail } = settings;
  const onOff = (on: boolean) => (on ? "on" : "off");
  const rows = {
    bail: onOff(bail),
    changes: onOff(changes),
    echo: onOff(echo),
    headers: display.headers === null ? "as the mode has them" : onOff(display.headers),
    mode: display.mode,
    nullvalue: JSON.stringify(display.nullValue),
    output: file ?? "stdout",
    colseparator: JSON.stringify(display.columnSeparator),
    rowseparator: JSON.stringify(display.rowSeparator),
    timer: onOff(timer),
    width: display.widths.join(" "),
  };
  return Object.entries(rows)
    .map(([name, value]) => `${name.padStart(12)}: ${value}`.trimEnd())
    .join("\n");
}
