/**
 * Parses the arguments of commands with citty. Mistakes that citty would accept, such as unknown or repeated flags, missing values and
 * extra words, are refused first.
 */

import { parseArgs } from "citty";
import { formatDurationMs, MyceliumError, type NodeId, parseDurationMs } from "../base/index.ts";
import type { Status } from "../domain/api/index.ts";
import { nearestName } from "../domain/config/index.ts";

export interface ArgDef {
  /** `positional` is a word, all others are flags. `duration` is typed as "90s" and read as milliseconds. */
  readonly type: "positional" | "boolean" | "string" | "enum" | "count" | "duration";
  readonly description: string;
  readonly required?: boolean;
  /** One letter. */
  readonly alias?: string;
  /** The placeholder for the value in help. A flag whose hint ends in "..." may be repeated; its values are joined with commas. */
  readonly valueHint?: string;
  /** The values of an `enum`; words that a `count` or `duration` also takes. */
  readonly options?: readonly string[];
  /** Limits of a `count` or `duration`; the least is 1 by default. */
  readonly min?: number;
  readonly max?: number;
  /** Otherwise an empty text, such as that of a variable that is not set, is refused. */
  readonly mayBeEmpty?: boolean;
}

export type ArgsDef = Readonly<Record<string, ArgDef>>;

type Option<D> = D extends { readonly options: readonly (infer O)[] } ? O : never;
type Value<D extends ArgDef> = {
  readonly boolean: boolean;
  readonly count: number | Option<D>;
  readonly duration: number | Option<D>;
  readonly enum: Option<D>;
  readonly positional: string;
  readonly string: string;
}[D["type"]];

export type Arguments<A extends ArgsDef> = {
  readonly [Name in keyof A]: A[Name] extends { readonly required: true }
    ? Value<A[Name]>
    : Value<A[Name]> | undefined;
};

type Refuse = (found: string) => MyceliumError;

/** An error in what the user typed. The message begins with "Cannot ACTION: ...". */
export function badArgument(message: string): MyceliumError {
  return new MyceliumError("BAD_ARGUMENT", message);
}

/**
 * The values by the names of their arguments. Throws BAD_ARGUMENT with the wrong word, what was needed, and where to find
 * help. `path` is the command, such as "mycelium join".
 */
export function readArguments(
  rawArgs: readonly string[],
  args: ArgsDef,
  path: string,
): Record<string, unknown> {
  const refuse: Refuse = (found) =>
    badArgument(`Cannot run ${path}: ${found}. See \`${path} --help\`.`);
  const flags = new Map<string, string>();
  const words: string[] = [];
  const rest = [...rawArgs];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word === "--") words.push(...rest.splice(0));
    else if (isValue(word)) words.push(word);
    else checkFlag(word, rest, args, flags, refuse);
  }
  const places = Object.keys(args).filter((name) => args[name]?.type === "positional");
  const extra = words[places.length];
  if (extra !== undefined) {
    const hint = places.length === 0 ? "" : "; put a text with spaces in quotes";
    throw refuse(`"${extra}" was not expected${hint}`);
  }
  const empty = places.find((name, i) => words[i] === "" && !args[name]?.mayBeEmpty);
  if (empty !== undefined) throw refuse(`${empty.toUpperCase()} is empty`);
  const given = [...flags.keys(), ...places.slice(0, words.length)];
  const missing = Object.keys(args).find((name) => args[name]?.required && !given.includes(name));
  if (missing !== undefined) {
    throw refuse(`${places.includes(missing) ? missing.toUpperCase() : `--${missing}`} is missing`);
  }
  const definitions = Object.entries(args).map(([name, { type }]) => {
    const isText = type !== "boolean" && type !== "positional";
    return [name, { type: isText ? "string" : type, required: false }] as const;
  });
  const options = [...flags].map(([name, text]) => `--${name}=${text}`);
  const found = parseArgs([...options, "--", ...words], Object.fromEntries(definitions));
  return Object.fromEntries(
    Object.entries(args).map(([name, arg]) => {
      const value = found[name];
      return [name, typeof value === "string" ? readValue(value, arg) : value];
    }),
  );
}

/** Throws unless the flag is known and its value fits, which comes from `rest` if `word` does not hold it. */
function checkFlag(
  word: string,
  rest: string[],
  args: ArgsDef,
  flags: Map<string, string>,
  refuse: Refuse,
): void {
  const [, spelled = word, inline] = /^([^=]*)=([\s\S]*)$/.exec(word) ?? [];
  const known = Object.entries(args).filter(([, { type }]) => type !== "positional");
  const [name, flag] =
    known.find(([one, { alias }]) => [`--${one}`, `-${alias}`].includes(spelled)) ?? [];
  if (name === undefined || flag === undefined) {
    const hint = spelled === "--at" ? " here; it goes before the command" : hintAt(spelled, known);
    throw refuse(`there is no flag ${spelled}${hint}`);
  }
  const before = flags.get(name);
  if (before !== undefined && !flag.valueHint?.endsWith("...")) {
    throw refuse(`${spelled} is given twice`);
  }
  const text = inline ?? (flag.type === "boolean" ? "true" : rest.shift());
  if (text === undefined || (inline === undefined && !isValue(text) && !/^-\d/.test(text))) {
    throw refuse(`${spelled} needs a value (${spelled}=${flag.valueHint ?? "VALUE"})`);
  }
  if (text === "" && !flag.mayBeEmpty) throw refuse(`${spelled} is empty`);
  if (readValue(text, flag) === null) {
    throw refuse(`${spelled} is "${text}", needed ${neededBy(flag)}`);
  }
  flags.set(name, before === undefined ? text : `${before},${text}`);
}

/** Suggests a flag for an unknown one. It also recognises sqlite3's `-csv` and `-header`, and joined flags such as `-fn`. */
function hintAt(spelled: string, known: readonly (readonly [string, ArgDef])[]): string {
  const word = spelled.replace(/^-+/, "");
  const [mode] =
    known.find(([, { options, type }]) => type === "enum" && options?.includes(word)) ?? [];
  const names = known.map(([one]) => `--${one}`);
  const [, joined] = known.find(([, { alias }]) => alias === spelled[1]) ?? [];
  if (mode === undefined && joined !== undefined && !names.includes(`--${word}`)) {
    const next = joined.type === "boolean" ? "-" : "";
    return ` (write ${spelled.slice(0, 2)} ${next}${spelled.slice(2)})`;
  }
  const near = mode === undefined ? nearestName(`--${word}`, names) : `--${mode}=${word}`;
  return near === null ? "" : ` (did you mean ${near}?)`;
}

/** "-" alone is a value: standard input or output. */
function isValue(word: string): boolean {
  return word === "-" || !word.startsWith("-");
}

/** The value that a text stands for; null if the text is not valid for this argument. */
function readValue(text: string, { max, min = 1, options, type }: ArgDef) {
  if (type === "boolean") return text === "true" ? true : text === "false" ? false : null;
  if (options?.includes(text)) return text;
  if (type !== "count" && type !== "duration") return type === "enum" ? null : text;
  const value =
    type === "duration" ? parseDurationMs(text) : /^\d+$/.test(text) ? Number(text) : null;
  return value === null || value < min || value > (max ?? Number.MAX_SAFE_INTEGER) ? null : value;
}

function neededBy({ max, min = 1, options = [], type }: ArgDef): string {
  if (type === "boolean") return "no value";
  const show = type === "duration" ? formatDurationMs : String;
  const limits = `from ${show(min)} ${max === undefined ? "on" : `to ${show(max)}`}`;
  const range = {
    count: [`a number ${limits}`],
    duration: [`a time ${limits} (such as 30m or 24h)`],
  };
  return [...(type === "count" || type === "duration" ? range[type] : []), ...options].join(" or ");
}

// Finds the node that a person named on the command line: by name, by id, or by the id's last letters if they are
// unique.

const LETTERS_MIN = 4;

/** The full id. Throws BAD_ARGUMENT with a message that begins with "Cannot ACTION". */
export function wholeNodeId(typed: string, status: Status, action: string): NodeId {
  const wanted = typed.replace(/^…/, "");
  const nodes = [status.node, ...status.peers];
  const named = nodes.filter(({ id, name }) => id === wanted || name === wanted);
  const alike = nodes.filter(({ id }) => wanted.length >= LETTERS_MIN && id.endsWith(wanted));
  const [found, ...others] = named.length > 0 ? named : alike;
  if (found !== undefined && others.length === 0) return found.id;
  const problem = found === undefined ? "no node has this name" : "several ids end so";
  throw new MyceliumError(
    "BAD_ARGUMENT",
    `Cannot ${action} the node "${typed}": ${problem}; \`mycelium node list\` shows names and ids`,
  );
}
