/** The shell's input: reads a stream or a file line by line, with a limit on line length, and splits dot commands into words. */

import { createReadStream, fstatSync, openSync } from "node:fs";
import { MyceliumError } from "../../base/index.ts";
import { nearestName } from "../../domain/config/index.ts";

const LINE_LENGTH_MAX = 16 * 1_048_576;

/**
 * Lines keep their carriage returns. Rejects with TOO_LARGE on a line too long for the gateway, and with MALFORMED on bytes that are not UTF-8; or with
 * CommandRefusal if a command names the `file`. `onChunk` gets the size of each chunk in bytes.
 */
export async function* linesOf(
  chunks: AsyncIterable<Uint8Array | string>,
  file: string | null = null,
  onChunk: (sizeBytes: number) => void = () => {},
): AsyncGenerator<string> {
  const decoder = new TextDecoder("utf-8", { fatal: true });
  let rest = "";
  let count = 0;
  const decode = (chunk: Uint8Array): string => {
    try {
      return decoder.decode(chunk, { stream: true });
    } catch {
      throw unreadable(file, "MALFORMED", count, chunk);
    }
  };
  for await (const chunk of chunks) {
    onChunk(chunk.length);
    rest += typeof chunk === "string" ? chunk : decode(chunk);
    const lines = rest.split("\n");
    rest = lines.pop() ?? "";
    count += lines.length;
    for (const line of lines) yield line;
    if (rest.length > LINE_LENGTH_MAX) throw unreadable(file, "TOO_LARGE", count);
  }
  if (rest !== "") yield rest;
}

export function withoutReturn(line: string): string {
  return line.endsWith("\r") ? line.slice(0, -1) : line;
}

/** Throws the file system's error when it cannot be read. */
export function openText(path: string): { chunks: AsyncIterable<Uint8Array>; sizeBytes: number } {
  const fd = openSync(path, "r");
  return { chunks: createReadStream(path, { fd }), sizeBytes: fstatSync(fd).size };
}

/** Builds the error for bad input after `lineCount` good lines. With `chunk` it names the line of the first byte that is not UTF-8. */
function unreadable(
  file: string | null,
  code: "MALFORMED" | "TOO_LARGE",
  lineCount: number,
  chunk: Uint8Array = new Uint8Array(0),
): Error {
  const text = new TextDecoder().decode(chunk);
  const place = `line ${lineCount + text.slice(0, text.indexOf("\uFFFD")).split("\n").length}`;
  const isDatabase = lineCount === 0 && text.startsWith("SQLite format 3\0");
  const problem = isDatabase
    ? "it is an SQLite database and no text; `mycelium restore FILE` takes it"
    : code === "TOO_LARGE"
      ? `it is over ${LINE_LENGTH_MAX} characters; break it up`
      : "it is not UTF-8; convert the text, as with `iconv -f latin1 -t utf-8`";
  if (file !== null) return new CommandRefusal(`cannot read ${place} of ${file}: ${problem}`);
  return new MyceliumError(code, `Cannot read ${place}: ${problem}`);
}

// Splits a dot command into words, as sqlite3 does, and explains which commands of sqlite3 this shell does not have.

/** A dot command that does not exist or has wrong arguments. */
export class CommandRefusal extends Error {}

const WORD = /'([^']*)'?|"((?:[^"\\]|\\[\s\S])*)"?|(\S+)/g;
const ESCAPES: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", a: "\x07", b: "\b" };

/** Quotes group words with spaces. A backslash is an escape, except within single quotes. */
export function wordsOf(line: string): string[] {
  return [...line.matchAll(WORD)].map(([, single, double, bare]) => {
    return single ?? resolved(double ?? bare ?? "");
  });
}

export function switchOf(words: readonly string[]): boolean {
  const [word = ""] = words;
  if (/^(?:on|yes|true|1)$/i.test(word)) return true;
  if (/^(?:off|no|false|0)$/i.test(word)) return false;
  throw new CommandRefusal(`found "${word}", needed on or off`);
}

export function choiceOf<T extends string>(
  word: string | undefined,
  choices: readonly T[],
  command: string,
): T {
  const found = choices.find(
    (choice) => word !== undefined && word !== "" && choice.startsWith(word),
  );
  if (found !== undefined) return found;
  throw new CommandRefusal(`found "${word ?? ""}" behind ${command}, needed ${choices.join(", ")}`);
}

export function needed(word: string | undefined, usage: string): string {
  if (word !== undefined) return word;
  throw new CommandRefusal(`a word is missing, needed ${usage}`);
}

function resolved(text: string): string {
  return text.replace(/\\([0-7]{1,3}|[\s\S])/g, (_, sign: string) => {
    if (/^[0-7]/.test(sign)) return String.fromCharCode(Number.parseInt(sign, 8));
    return ESCAPES[sign] ?? sign;
  });
}

// Commands that sqlite3's shell has and this one does not, with the reason or the alternative.

const REASONS: Readonly<Record<string, string>> = {
  "backup clone recover save archive":
    "`mycelium backup FILE` writes a copy of the file, `.dump` its contents as SQL",
  restore: "`mycelium restore FILE` replaces the database by an SQLite file or a backup",
  "nodes status ready leader sysdump": "`mycelium status` shows the nodes, and what is wrong",
  "consistency freshness": "start the shell with --consistency",
  "cd shell system": "leave the shell for that, or use another terminal",
  "excel www": "`.mode csv` and `.once FILE` write a file for it",
  "attach connection open": "a network has one database",
  "eqp explain expert lint scanstats":
    "write EXPLAIN QUERY PLAN before a statement to see how it runs",
  "stats trace progress log":
    "`.timer on` shows how long statements take, and `.echo on` which ones run",
  fullschema: "use .schema, and SELECT * FROM sqlite_stat1",
  prompt: "the prompt says whether a transaction is open",
  timeout: "a statement waits for its turn by itself",
  version: "SELECT sqlite_version() tells it",
};

/** One sentence on a command that does not exist here. */
export function absenceOf(name: string, known: readonly string[]): string {
  const reason = Object.entries(REASONS).find(([names]) => names.split(" ").includes(name))?.[1];
  if (reason !== undefined) return `.${name} is not available here: ${reason}`;
  const near = nearestName(name, known);
  const hint = near === null ? ".help lists them" : `did you mean .${near}?`;
  return `there is no command .${name}; ${hint}`;
}
