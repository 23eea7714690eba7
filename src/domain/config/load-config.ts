/**
 * The configuration from its sources. Flags count most, then the environment, the settings file, what the network says
 * (`mycelium config set`), and last the defaults, of which PROFILE=wan has its own. All mistakes are reported together, in one
 * BAD_CONFIG error.
 */

import { MyceliumError, messageOf } from "../../base/index.ts";
import { type AssignedSettings, assignmentProblems } from "./assigned.ts";
import { crossProblems, gossipPortOf, laterSetting } from "./cross-checks.ts";
import { ENVIRONMENT_PREFIX, flagOf, type Setting } from "./setting.ts";
import { SETTINGS, type Values } from "./settings.ts";
import { VALUE_LENGTH_MAX } from "./value-type.ts";

/** Environment variables that are no settings: those of the launcher (native/launcher), and the token for `--at`. */
const OTHER_VARIABLES = new Set([
  "MYCELIUM_LAUNCHER",
  "MYCELIUM_CONFIRM_TIMEOUT",
  "MYCELIUM_TOKEN",
]);

type Key = keyof typeof SETTINGS;

/** Every setting's value, checked and frozen. */
export interface Config extends Omit<Values, "gossipPort"> {
  readonly gossipPort: number;
  /** False when GOSSIP_PORT was left out: if the port is taken, any other will do, because it is announced. */
  readonly gossipPortIsSet: boolean;
}

export type ConfigSource = "flag" | "environment" | "file" | "network" | "default";

export interface ConfigInput {
  /** By name without dashes ("p2p-port"); undefined means not given. */
  readonly flags?: Readonly<Record<string, unknown>>;
  /** The whole environment. Only `MYCELIUM_*` variables are read; an empty value means not given. */
  readonly environment?: Readonly<Record<string, string | undefined>>;
  readonly file?: { readonly path: string; readonly text: string } | null;
  /** The settings that the network gives this node. An older version ignores those that it does not know. */
  readonly network?: AssignedSettings;
  /** Defaults that depend on the machine, by setting name: `{ STATE: "/home/ann/.local/state/mycelium" }`. */
  readonly defaults?: Readonly<Record<string, string>>;
  /** Called for each given setting that has no effect. */
  readonly warn?: (text: string) => void;
}

/** One line of `mycelium config`. */
export interface ConfigEntry {
  readonly name: string;
  /** The value as text, with secrets masked; null if it is not set. */
  readonly value: string | null;
  readonly source: ConfigSource;
  readonly help: string;
}

const FILE_SIZE_MAX = 1_048_576;
const PROBLEMS_SHOWN_MAX = 20;
export const MASK = "(secret)";

const rows = Object.entries(SETTINGS) as unknown as readonly (readonly [Key, Setting<unknown>])[];
const rowByName = new Map(rows.map(([key, row]) => [row.name, { key, row }]));

interface Given {
  readonly raw: unknown;
  readonly source: ConfigSource;
  /** Where the value is set: "--port", "MYCELIUM_PORT", "PORT in /etc/mycelium.toml". */
  readonly where: string;
}

interface Findings {
  readonly problems: string[];
  readonly warnings: string[];
}

interface Resolved {
  readonly values: Values;
  readonly sources: ReadonlyMap<Key, ConfigSource>;
}

/** Throws BAD_CONFIG that lists every wrong setting with its value and what is allowed. */
export function loadConfig(input: ConfigInput): Config {
  const { values } = resolve(input);
  return Object.freeze({
    ...values,
    gossipPort: gossipPortOf(values),
    gossipPortIsSet: values.gossipPort !== null,
  });
}

/** The lines of `mycelium config`. Throws BAD_CONFIG as `loadConfig` does. */
export function explainConfig(input: ConfigInput): readonly ConfigEntry[] {
  const resolved = resolve(input);
  const { sources } = resolved;
  const values = { ...resolved.values, gossipPort: gossipPortOf(resolved.values) };
  return rows.map(([key, row]) => ({
    name: row.name,
    value: shown(row, values[key]),
    source: sources.get(key) ?? "default",
    help: row.help,
  }));
}

/**
 * The path of the settings file: named by flag or environment, and then required to exist, else the optional
 * `config.toml` in the state directory.
 */
export function configFileOf(input: Omit<ConfigInput, "file">): {
  readonly path: string;
  readonly required: boolean;
} {
  const given = new Map<Key, Given>();
  const findings: Findings = { problems: [], warnings: [] };
  readEnvironment(input.environment ?? {}, given, findings);
  readFlags(input.flags ?? {}, given, findings);
  const named = given.get("configFile")?.raw;
  if (typeof named === "string") return { path: named, required: true };
  const state =
    given.get("state")?.raw ?? input.defaults?.[SETTINGS.state.name] ?? SETTINGS.state.defaultText;
  return { path: `${String(state)}/config.toml`, required: false };
}

function resolve(input: ConfigInput): Resolved {
  const findings: Findings = { problems: [], warnings: [] };
  const { problems, warnings } = findings;
  const given = new Map<Key, Given>();
  const assigned = input.network ?? {};
  warnings.push(...assignmentProblems(assigned));
  for (const [name, raw] of Object.entries(assigned)) {
    const known = rowByName.get(name);
    if (known?.row.shared && known.row.type.parse(raw) !== undefined) {
      given.set(known.key, { raw, source: "network", where: `${name} of the network` });
    }
  }
  if (input.file) readFile(input.file, given, findings);
  readEnvironment(input.environment ?? {}, given, findings);
  readFlags(input.flags ?? {}, given, findings);
  const wan = isWan(given);
  const values: Record<string, unknown> = {};
  const sources = new Map<Key, ConfigSource>();
  for (const [key, row] of rows) {
    const one = given.get(key);
    sources.set(key, one?.source ?? "default");
    values[key] = one ? parseGiven(row, one, problems) : defaultOf(row, wan, input.defaults ?? {});
  }
  if (problems.length === 0) problems.push(...crossProblems(values as Values));
  if (problems.length > 0) throw badConfig(problems);
  for (const warning of warnings) input.warn?.(warning);
  return { values: values as Values, sources };
}

function isWan(given: ReadonlyMap<Key, Given>): boolean {
  const profile = given.get("profile")?.raw;
  return typeof profile === "string" && profile.trim().toLowerCase() === "wan";
}

function defaultOf(
  row: Setting<unknown>,
  wan: boolean,
  machine: Readonly<Record<string, string>>,
): unknown {
  const text = machine[row.name] ?? (wan ? row.wanDefaultText : null) ?? row.defaultText;
  return text === null ? null : (row.type.parse(text) ?? null);
}

function readFile(
  file: { readonly path: string; readonly text: string },
  given: Map<Key, Given>,
  findings: Findings,
): void {
  for (const [name, raw] of Object.entries(parseToml(file))) {
    const where = `${name} in ${file.path}`;
    const canonical = canonicalName(name);
    if (canonical === "CONFIG") findings.problems.push(`${where}: a file cannot name another file`);
    else take(canonical, { raw, source: "file", where }, given, findings);
  }
}

function parseToml(file: { readonly path: string; readonly text: string }): object {
  if (file.text.length > FILE_SIZE_MAX) {
    throw badConfig([
      `${file.path}: found over ${FILE_SIZE_MAX} characters, too long for a settings file`,
    ]);
  }
  try {
    return Bun.TOML.parse(file.text);
  } catch (error) {
    throw badConfig([`${file.path} is not TOML: ${messageOf(error)}`]);
  }
}

function readEnvironment(
  environment: Readonly<Record<string, string | undefined>>,
  given: Map<Key, Given>,
  findings: Findings,
): void {
  for (const [variable, raw] of Object.entries(environment)) {
    if (!variable.startsWith(ENVIRONMENT_PREFIX) || raw === undefined || raw === "") continue;
    if (OTHER_VARIABLES.has(variable)) continue;
    const one: Given = { raw, source: "environment", where: variable };
    take(variable.slice(ENVIRONMENT_PREFIX.length), one, given, findings);
  }
}

function readFlags(
  flags: Readonly<Record<string, unknown>>,
  given: Map<Key, Given>,
  findings: Findings,
): void {
  for (const [flag, raw] of Object.entries(flags)) {
    if (raw === undefined) continue;
    const canonical = canonicalName(flag);
    const one: Given = { raw, source: "flag", where: `--${flag}` };
    if (rowByName.get(canonical)?.row.secret) {
      findings.problems.push(
        `--${flag}: a secret cannot be an argument, which others can read; ` +
          `use ${ENVIRONMENT_PREFIX}${canonical} or the file`,
      );
    } else take(canonical, one, given, findings);
  }
}

/** Turns "p2p-port", "p2pPort" and "P2P_PORT" into "P2P_PORT". */
function canonicalName(name: string): string {
  return name
    .replace(/([a-z]\d*)([A-Z])/g, "$1_$2")
    .replaceAll("-", "_")
    .toUpperCase();
}

function take(name: string, one: Given, given: Map<Key, Given>, findings: Findings): void {
  const known = rowByName.get(name);
  if (known !== undefined) {
    given.set(known.key, one);
    return;
  }
  const later = laterSetting(name, one.raw);
  if (later !== null) {
    const { problems, warnings } = findings;
    (later.verdict === "refused" ? problems : warnings).push(`${one.where}: ${later.why}`);
    return;
  }
  const near = nearestName(name, [...rowByName.keys()]);
  const hint = near === null ? "" : `; did you mean ${spelled(near, one.source)}?`;
  findings.problems.push(`${one.where}: there is no such setting${hint}`);
}

function spelled(name: string, source: ConfigSource): string {
  if (source === "environment") return ENVIRONMENT_PREFIX + name;
  const row = rowByName.get(name)?.row;
  return source === "flag" && row !== undefined ? `--${flagOf(row) ?? name}` : name;
}

function parseGiven(row: Setting<unknown>, given: Given, problems: string[]): unknown {
  const text = textOf(given.raw, row.type.isList);
  const value =
    text === null || text.length > VALUE_LENGTH_MAX ? undefined : row.type.parse(text.trim());
  if (value === undefined) {
    const found = row.secret ? MASK : (text ?? typeof given.raw).slice(0, 100);
    problems.push(`${given.where}: found "${found}", needed ${row.type.kind}: ${row.type.allowed}`);
    return null;
  }
  return value;
}

function textOf(raw: unknown, isList: boolean): string | null {
  if (typeof raw === "string") return raw;
  if (typeof raw === "number" || typeof raw === "bigint" || typeof raw === "boolean") {
    return String(raw);
  }
  if (!isList || !Array.isArray(raw)) return null;
  const plain = raw.every((item) => typeof item === "string" && !item.includes(","));
  return plain ? raw.join(",") : null;
}

function shown(row: Setting<unknown>, value: unknown): string | null {
  if (value === null || value === undefined) return null;
  return row.secret ? MASK : row.type.format(value as NonNullable<unknown>);
}

function badConfig(problems: readonly string[]): MyceliumError {
  const more = problems.length - PROBLEMS_SHOWN_MAX;
  const lines = [
    ...problems.slice(0, PROBLEMS_SHOWN_MAX),
    ...(more > 0 ? [`and ${more} more`] : []),
  ];
  const text = lines.length === 1 ? ` ${lines[0]}` : lines.map((line) => `\n  ${line}`).join("");
  return new MyceliumError(
    "BAD_CONFIG",
    `Cannot use the configuration:${text}\nSee \`mycelium config --help\` for all settings.`,
  );
}

// The name for "did you mean ...?": the known one with the fewest edits (Levenshtein), if there are few enough.

/** Longer texts are not compared. */
const NAME_LENGTH_MAX = 64;
/** From this length on a word may be the beginning of a known name. */
const PREFIX_LENGTH_MIN = 3;

/**
 * Among equally near names, one that begins with the typed text wins: "stat" is "status", not "stop". Null when no
 * name is within two edits or a third of its length, and not exactly one begins with the text.
 */
export function nearestName(name: string, known: readonly string[]): string | null {
  if (name.length > NAME_LENGTH_MAX) return null;
  const begun = name.length < PREFIX_LENGTH_MIN ? [] : known.filter((one) => one.startsWith(name));
  let best: string | null = null;
  let bestDistance = Math.max(2, Math.floor(name.length / 3)) + 1;
  for (const candidate of [...begun, ...known]) {
    const distance = editDistance(name, candidate);
    if (distance < bestDistance) {
      best = candidate;
      bestDistance = distance;
    }
  }
  return best ?? (begun.length === 1 ? (begun[0] ?? null) : null);
}

function editDistance(from: string, to: string): number {
  let previous = Array.from({ length: to.length + 1 }, (_, i) => i);
  for (let i = 1; i <= from.length; i++) {
    const row = [i];
    for (let j = 1; j <= to.length; j++) {
      const replace = (previous[j - 1] ?? 0) + (from[i - 1] === to[j - 1] ? 0 : 1);
      row.push(Math.min(replace, (previous[j] ?? 0) + 1, (row[j - 1] ?? 0) + 1));
    }
    previous = row;
  }
  return previous[to.length] ?? 0;
}
