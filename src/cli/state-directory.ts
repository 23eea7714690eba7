/** Finds the node that a command is about: `--state`, else MYCELIUM_STATE, else the installed one. */

import { accessSync, constants, existsSync, readdirSync } from "node:fs";
import { resolve } from "node:path";
import { MyceliumError } from "../base/index.ts";
import { LocalClient } from "../client/index.ts";
import { LEFT_NODE_NAME, localSocketPath, NODE_KEY_FILE } from "../domain/api/index.ts";
import { backgroundPid } from "./background.ts";
import { scratchDirectory } from "./elsewhere.ts";
import type { Terminal } from "./terminal.ts";

/** State directory of a node that `install.sh` installed as root. */
export const SYSTEM_STATE = "/var/lib/mycelium";

/** The systemd unit of that node. */
export const UNIT = "mycelium.service";

type Environment = Readonly<Record<string, string | undefined>>;

export function defaultStateDirectory(environment: Environment): string {
  const found = usualStateDirectory(environment);
  if (found !== null) return found;
  throw new MyceliumError(
    "BAD_ARGUMENT",
    "Cannot choose a state directory: found neither HOME nor XDG_STATE_HOME; name one with --state",
  );
}

/** /var/lib/mycelium if this user may read it, else a directory of the user's own (XDG base directories); null without a home. */
function usualStateDirectory(environment: Environment): string | null {
  if (process.getuid?.() === 0 || isReadable(SYSTEM_STATE)) return SYSTEM_STATE;
  const home = environment["HOME"];
  const states = environment["XDG_STATE_HOME"] || (home ? `${home}/.local/state` : null);
  return states && `${states}/mycelium`;
}

/** An absolute path. With `--at` there is no such node here, and the directory is only for temporary files. */
export function stateDirectoryOf(state: string | undefined, terminal: Terminal): string {
  const { environment, remote } = terminal;
  if (remote !== undefined) return scratchDirectory();
  const chosen = state || environment["MYCELIUM_STATE"] || defaultStateDirectory(environment);
  return resolve(chosen);
}

export function clientOf(state: string | undefined, terminal: Terminal): LocalClient {
  if (terminal.remote !== undefined) return new LocalClient(terminal.remote);
  const directory = stateDirectoryOf(state, terminal);
  return new LocalClient(localSocketPath(directory), () => startAdvice(directory, state));
}

/** Whether a node lives in this state directory. */
export function hasNode(stateDirectory: string): boolean {
  return existsSync(`${stateDirectory}/${NODE_KEY_FILE}`);
}

/**
 * Throws FORBIDDEN when a user is about to create a second node on a machine that has an installed one, without
 * having named a directory for it. That is rarely intended, and the ports would be taken.
 */
export function assertOwnNode(
  directory: string,
  state: string | undefined,
  { environment }: Pick<Terminal, "environment">,
  command: "init" | "join",
  systemState = SYSTEM_STATE,
): void {
  const isChosen = state !== undefined || Boolean(environment["MYCELIUM_STATE"]);
  if (isChosen || directory === systemState || !existsSync(systemState)) return;
  throw new MyceliumError(
    "FORBIDDEN",
    `Cannot ${command}: this machine's own node is in ${systemState}, which you may not read; run this as root ` +
      "(sudo), or name a directory for a node of your own with --state, and free ports with --port and --p2p-port",
  );
}

/** Whether systemd runs this machine (sd_booted(3)) and our unit is installed. */
export function hasSystemdUnit(): boolean {
  return existsSync("/run/systemd/system") && existsSync(`/etc/systemd/system/${UNIT}`);
}

/** The command that starts the node so that it keeps running when the terminal is closed. */
export function startCommand(directory: string, state: string | undefined): string {
  if (directory === SYSTEM_STATE && hasSystemdUnit()) return `systemctl start ${UNIT}`;
  return `mycelium run --background${sameNode(state)}`;
}

/** The `--state` flag to add to a recommended command, so that it reaches the same node. `state` as it was typed. */
export function sameNode(state: string | undefined): string {
  return state === undefined ? "" : ` --state ${state}`;
}

/** A command in backquotes, unless it already names a node or is meant for another one ("on", "there", "was run"). */
const QUOTED_COMMAND = /`(mycelium [a-z][^`]*)`(?! on | there| was run)/g;

/**
 * Adds the typed `--state` to the commands in messages. Without it, whoever follows the advice would change the
 * machine's own node instead.
 */
export function aboutSameNode(terminal: Terminal, argv: readonly string[]): Terminal {
  const at = argv.findIndex((word) => /^--state(=|$)/.test(word));
  const state = argv[at]?.slice("--state=".length) || argv[at + 1];
  if (at < 0 || state === undefined || argv.includes("--json")) return terminal;
  const { environment } = terminal;
  if (!environment["MYCELIUM_STATE"] && state === usualStateDirectory(environment)) return terminal;
  const named = (line: string) =>
    line.replace(QUOTED_COMMAND, (whole, command: string) =>
      / --(state|help)\b/.test(command) ? whole : `\`${command}${sameNode(state)}\``,
    );
  return {
    ...terminal,
    out: (line) => terminal.out(named(line)),
    error: (line) => terminal.error(named(line)),
  };
}

/**
 * Throws STATE_MISSING when the directory has no node. An unreadable directory passes; opening it gives the better
 * error.
 */
export function assertHasNode(directory: string, state: string | undefined, action = "run"): void {
  if (hasNode(directory) || (existsSync(directory) && !isReadable(directory))) return;
  throw new MyceliumError("STATE_MISSING", `Cannot ${action}: ${startAdvice(directory, state)}`);
}

/** Why no agent answers and what to do, as the end of a sentence. `state` as it was typed. */
function startAdvice(directory: string, state: string | undefined): string {
  const where = sameNode(state);
  if (hasNode(directory)) {
    const running = backgroundPid(directory);
    if (running?.isAlive) {
      return `the one in ${directory} runs as process ${running.pid} and does not answer yet; try again in a moment, or see \`mycelium logs${where}\``;
    }
    return `the one in ${directory} does not run; start it with \`${startCommand(directory, state)}\``;
  }
  const ways = [
    `make a network with \`mycelium init${where}\``,
    `join one with \`mycelium join TOKEN${where}\``,
  ];
  if (hasLeftNode(directory)) {
    ways.push(`bring back the node that left with \`mycelium leave --undo${where}\``);
  }
  const hint = state === undefined ? systemNodeHint(directory) : "";
  const lost = "if there was one, check that its disk is mounted";
  return `no node lives in ${directory}: ${ways.join(", or ")}; ${lost}${hint}`;
}

function hasLeftNode(directory: string): boolean {
  return leftNodes(directory).some(hasNode);
}

/** Returns the paths of the nodes that `mycelium leave` has set aside. */
export function leftNodes(directory: string): readonly string[] {
  if (!isReadable(directory)) return [];
  const names = readdirSync(directory).filter((name) => LEFT_NODE_NAME.test(name));
  return names.map((name) => `${directory}/${name}`);
}

/** An extra line for users who have no node while the machine has one that only root may use; else empty. */
export function systemNodeHint(stateDirectory: string): string {
  const hidden = stateDirectory !== SYSTEM_STATE && existsSync(SYSTEM_STATE);
  return hidden ? `\nThis machine's own node is in ${SYSTEM_STATE}: use it as root (sudo).` : "";
}

/** Whether this user may look into a directory. */
export function isReadable(path: string): boolean {
  try {
    accessSync(path, constants.R_OK | constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
