/** One setting: its name, type, default and help. Everything else in this folder is derived from these rows. */

import { InvariantError } from "../../base/index.ts";
import type { ValueType } from "./value-type.ts";

export interface Setting<T> {
  /** In upper case with underscores. The environment variable has the prefix `MYCELIUM_`. */
  readonly name: string;
  readonly type: ValueType<NonNullable<T>>;
  /** The default as text; null when the setting may be absent. */
  readonly defaultText: string | null;
  /** The default under PROFILE=wan, where it differs. */
  readonly wanDefaultText: string | null;
  /** A note that the table of settings shows instead of the default. */
  readonly defaultNote: string | null;
  readonly help: string;
  /** Whether the help of every command lists it. The others are only in the help of `mycelium config`. */
  readonly common: boolean;
  /** Masked in all output, and not accepted on the command line, which other users can read. */
  readonly secret: boolean;
  /** Whether the network can set it for other nodes. Not for what belongs to one machine, or decides whom it trusts. */
  readonly shared: boolean;
}

export interface SettingOptions {
  readonly shared?: true;
  readonly wan?: string;
  readonly note?: string;
  readonly common?: true;
  readonly secret?: true;
}

export function setting<T>(
  name: string,
  type: ValueType<T>,
  defaultText: string,
  help: string,
  options: SettingOptions = {},
): Setting<T> {
  for (const text of [defaultText, options.wan ?? defaultText]) {
    if (type.parse(text) === undefined) throw new InvariantError(`${name}: bad default ${text}`);
  }
  return { ...optionalSetting(name, type, "", help, options), defaultText } as Setting<T>;
}

/** A setting without a default; `note` says in the table what happens when it is absent. */
export function optionalSetting<T>(
  name: string,
  type: ValueType<T>,
  note: string,
  help: string,
  options: Omit<SettingOptions, "note"> & { note?: string } = {},
): Setting<T | null> {
  return {
    name,
    type: type as ValueType<NonNullable<T>>,
    defaultText: null,
    wanDefaultText: options.wan ?? null,
    defaultNote: options.note ?? (note === "" ? null : note),
    help,
    common: options.common ?? false,
    secret: options.secret ?? false,
    shared: options.shared ?? false,
  };
}

/** The setting's flag: "--p2p-port" for "P2P_PORT"; null for a secret. */
export function flagOf(setting: Setting<unknown>): string | null {
  return setting.secret ? null : setting.name.toLowerCase().replaceAll("_", "-");
}

export const ENVIRONMENT_PREFIX = "MYCELIUM_";
