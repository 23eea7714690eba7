/** The definition of a command: its arguments, its texts for help and shell completion, and its action. */

import { errorCodeOf } from "../base/index.ts";
import type { LocalClient } from "../client/index.ts";
import { diskError, systemReasonOf } from "../disk/index.ts";
import { type ArgsDef, type Arguments, readArguments } from "./arguments.ts";
import { clientOf } from "./state-directory.ts";
import { type Paint, paint, type Terminal } from "./terminal.ts";

export const COMMON_ARGS = {
  json: { type: "boolean", description: "print JSON, for scripts" },
  help: { type: "boolean", alias: "h", description: "show this help" },
} as const satisfies ArgsDef;

export const STATE_ARG = {
  state: { type: "string", valueHint: "DIR", description: "state directory of the node" },
} as const satisfies ArgsDef;

export interface Context {
  /** Asks the node of `--state`. */
  readonly client: LocalClient;
  readonly terminal: Terminal;
  /** Colours for standard output. */
  readonly ink: Paint;
  /** The command's arguments as typed, for a child process that runs it again. */
  readonly rawArgs: readonly string[];
}

/** The result of a command: JSON for scripts, or text for people. */
export interface Outcome {
  readonly json: unknown;
  readonly text: string | readonly string[];
  /** Hints for people on what to know or do next. They are printed to standard error. */
  readonly hints?: readonly string[];
  /** Exit status; 0 by default. */
  readonly status?: number;
}

export interface Command {
  readonly name: string;
  readonly summary: string;
  readonly examples: readonly string[];
  readonly args: ArgsDef;
  readonly subcommands: readonly Command[];
  /** Null for a group such as `mycelium token`, which needs a subcommand. `path` is "mycelium token create". */
  readonly execute:
    | ((rawArgs: readonly string[], path: string, terminal: Terminal) => Promise<number>)
    | null;
}

interface CommandSpec<A extends ArgsDef> {
  readonly name: string;
  readonly summary: string;
  readonly examples: readonly string[];
  readonly args: A;
  /** Resolves with what is to be printed, or with the exit status if all was printed already. */
  run(args: Arguments<A & typeof COMMON_ARGS>, context: Context): Promise<Outcome | number>;
}

export function command<const A extends ArgsDef>(spec: CommandSpec<A>): Command {
  const { examples, name, summary } = spec;
  const args = { ...spec.args, ...COMMON_ARGS };
  const execute = async (rawArgs: readonly string[], path: string, terminal: Terminal) => {
    const read = readArguments(rawArgs, args, path) as Arguments<A & typeof COMMON_ARGS>;
    const ink = paint(terminal.colour && terminal.isTerminal);
    const outcome = await spec.run(read, {
      ...{ terminal, ink, rawArgs },
      get client() {
        return clientOf((read as Arguments<typeof STATE_ARG>).state, terminal);
      },
    });
    if (typeof outcome === "number") return outcome;
    const { hints = [], json, status = EXIT.ok, text } = outcome;
    if (read.json) terminal.out(JSON.stringify(json));
    else {
      for (const line of [text].flat()) terminal.out(line);
      for (const hint of hints) terminal.error(hint);
    }
    return status;
  };
  return { name, summary, examples, args, subcommands: [], execute };
}

/** A command that only groups others: `mycelium token create`. */
export function commandGroup(
  name: string,
  summary: string,
  subcommands: readonly Command[],
): Command {
  const examples = subcommands.flatMap((one) => one.examples.slice(0, 1));
  return { name, summary, examples, args: COMMON_ARGS, subcommands, execute: null };
}

// Exit statuses, by which scripts tell errors apart. Every command exits with 0 only on success.

export const EXIT = {
  ok: 0,
  /** Refused or failed, for the reason printed. */
  failed: 1,
  /** The command line or a setting is wrong. */
  usage: 2,
  /** No agent answers. */
  notRunning: 3,
  /** A bug of ours (sysexits.h EX_SOFTWARE). */
  bug: 70,
} as const;

/** The exit status for an error that a command threw. */
export function exitCodeOf(error: unknown): number {
  const code = errorCodeOf(error);
  if (code === undefined) return EXIT.bug;
  if (code === "BAD_ARGUMENT" || code === "BAD_CONFIG") return EXIT.usage;
  return code === "NOT_RUNNING" ? EXIT.notRunning : EXIT.failed;
}

/**
 * Errors of the operating system, such as a full disk or a missing permission, are expected and no bugs. Returns all
 * other errors unchanged.
 */
export function asExpected(error: unknown): unknown {
  const { path = "a file", syscall } = (error ?? {}) as NodeJS.ErrnoException;
  const isExpected = syscall !== undefined && systemReasonOf(error) !== undefined;
  return isExpected ? diskError(`${syscall} ${path}`, error) : error;
}
