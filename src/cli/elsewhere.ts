/**
 * `mycelium --at URL COMMAND` runs a command for a node on another machine. The token comes from MYCELIUM_TOKEN or a file,
 * never from the command line, which other users of this machine can read.
 */

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MyceliumError } from "../base/index.ts";
import type { RemoteNode } from "../client/index.ts";
import { clientTokenProblem } from "../domain/identity/index.ts";
import { badArgument } from "./arguments.ts";
import type { Terminal } from "./terminal.ts";

export const AT_ARG = {
  at: {
    type: "string",
    valueHint: "URL",
    description:
      "before COMMAND: for a node on another machine, with the token in MYCELIUM_TOKEN (or in the file that it names)",
  },
} as const;

/** These need the node's own machine: its files, its ports or somebody who knows what happened to it. */
const OF_MACHINE = "init join leave run stop restore recover doctor".split(" ");

/** Hosts in a local network, without a port: nobody forwards the usual ports of HTTP to a node there. */
const LOCAL_HOST = /^https?:\/\/([\w-]+(\.local)?|[\d.]+|\[[\da-f:]+\])$/i;
const PORT_DEFAULT = 8_080;

export interface CommandLine {
  /** The arguments without `--at URL`. */
  readonly argv: readonly string[];
  /** Null for a node on this machine. */
  readonly at: string | null;
}

export function withoutAt(argv: readonly string[]): CommandLine {
  const [first = "", second = "", ...others] = argv;
  if (first === "--at") return { at: second, argv: others };
  if (!first.startsWith("--at=")) return { at: null, argv };
  return { at: first.slice("--at=".length), argv: argv.slice(1) };
}

/** Throws BAD_ARGUMENT if the command cannot be run from here, and UNAUTHORIZED without a token. */
export function terminalAt(url: string, argv: readonly string[], terminal: Terminal): Terminal {
  const [command = ""] = argv;
  if (!/^https?:\/\/[^/?#]+\/?$/.test(url) || !URL.canParse(url)) {
    throw badArgument(`Cannot use --at=${url}: needed a URL such as https://pi.local`);
  }
  if (OF_MACHINE.includes(command)) {
    throw badArgument(
      `Cannot run mycelium ${command} with --at: it needs the machine of the node itself; run it there`,
    );
  }
  if (argv.some((word) => /^--state(=|$)/.test(word))) {
    throw badArgument("Cannot use --state with --at: it names a node on this machine");
  }
  const token = tokenFrom(terminal.environment);
  const problem = clientTokenProblem(token);
  if (problem !== null) {
    throw new MyceliumError(
      "UNAUTHORIZED",
      `Cannot use the token: ${problem}; \`mycelium token create --api operator\` on a node prints another`,
    );
  }
  const remote = { url: urlOfNode(url), token };
  return withAdvice({ ...terminal, remote }, remote);
}

/** "https://pi.local" as "https://pi.local:8080". */
export function urlOfNode(given: string): string {
  const url = given.replace(/\/$/, "");
  return LOCAL_HOST.test(url) ? `${url}:${PORT_DEFAULT}` : url;
}

/** A token has no slash, so a text with one is the name of a file. */
function tokenFrom(environment: Terminal["environment"]): string {
  const given = environment["MYCELIUM_TOKEN"] ?? "";
  const config = environment["XDG_CONFIG_HOME"] || `${environment["HOME"]}/.config`;
  if (given !== "" && !given.includes("/")) return given;
  const path = given || `${config}/mycelium/token`;
  try {
    return readFileSync(path, "utf8").trim();
  } catch (error) {
    throw new MyceliumError(
      "UNAUTHORIZED",
      `Cannot use --at without a token: found none in MYCELIUM_TOKEN and could not read ${path}; make one with ` +
        "`mycelium token create --api operator` on a node",
      { cause: error },
    );
  }
}

/** Recommended commands reach the same node, unless they belong on its machine. */
function withAdvice(terminal: Terminal, { url }: RemoteNode): Terminal {
  const named = (line: string) =>
    line.replace(/`mycelium ([a-z]+)([^`]*`)(?! on | there)/g, (whole, command: string, rest) =>
      OF_MACHINE.includes(command) ? whole : `\`mycelium --at ${url} ${command}${rest}`,
    );
  return {
    ...terminal,
    out: (line) => terminal.out(named(line)),
    error: (line) => terminal.error(named(line)),
  };
}

let scratch: string | null = null;

/** Returns a directory for the temporary files of a command that cannot use a node's state directory. It is removed at exit. */
export function scratchDirectory(): string {
  if (scratch !== null) return scratch;
  const made = mkdtempSync(join(tmpdir(), "mycelium-"));
  process.once("exit", () => rmSync(made, { recursive: true, force: true }));
  scratch = made;
  return made;
}
