/** The streams that a command reads and writes: the process's own, or those of a test. */

import { createInterface } from "node:readline/promises";
import { MyceliumError } from "../base/index.ts";
import type { RemoteNode } from "../client/index.ts";
import { systemCodeOf, writeFullySync } from "../disk/index.ts";

export interface Terminal {
  /** Writes a line to standard output: results only. False if nobody reads it any more. */
  out(line: string): boolean;
  /** Writes a line to standard error: hints, progress, errors. */
  error(line: string): void;
  /** All of standard input as text, refused beyond `sizeBytesMax`. */
  readInput(sizeBytesMax: number): Promise<string>;
  /** Asks a question and resolves with the trimmed line that was typed. Only if `canAsk`. */
  ask(question: string): Promise<string>;
  /** Standard input and standard error are both a terminal. */
  readonly canAsk: boolean;
  /** Standard output is a terminal. */
  readonly isTerminal: boolean;
  /** Standard error is a terminal. */
  readonly isErrorTerminal: boolean;
  /** False with NO_COLOR (no-color.org) or TERM=dumb. */
  readonly colour: boolean;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The node that `--at` names; without it commands are for the one on this machine. */
  readonly remote?: RemoteNode;
}

export interface Paint {
  bold(text: string): string;
  dim(text: string): string;
  red(text: string): string;
  green(text: string): string;
  yellow(text: string): string;
}

const sgr = (on: boolean, code: number) => (text: string) =>
  on && text !== "" ? `\x1b[${code}m${text}\x1b[0m` : text;

export function paint(on: boolean): Paint {
  return {
    bold: sgr(on, 1),
    dim: sgr(on, 2),
    red: sgr(on, 31),
    green: sgr(on, 32),
    yellow: sgr(on, 33),
  };
}

/**
 * Asks a question that needs a yes. Throws BAD_ARGUMENT without a terminal, and recommends `command`, which has the yes.
 */
export async function isConfirmed(
  terminal: Terminal,
  action: string,
  question: string,
  command: string,
): Promise<boolean> {
  if (terminal.canAsk) return /^y(es)?$/i.test(await terminal.ask(`${question} [y/N] `));
  throw new MyceliumError(
    "BAD_ARGUMENT",
    `Cannot ${action}: "${question}" needs a yes, and there is no terminal to ask on; confirm with \`${command}\``,
  );
}

// Aligning rows of cells: each column is as wide as its widest cell.

const GAP = "  ";

export function alignRows(rows: readonly (readonly string[])[]): string[] {
  const widths: number[] = [];
  for (const row of rows) {
    for (const [i, cell] of row.entries()) {
      widths[i] = Math.max(widths[i] ?? 0, Bun.stringWidth(cell));
    }
  }
  return rows.map((row) =>
    row
      .map((cell, i) => cell + " ".repeat((widths[i] ?? 0) - Bun.stringWidth(cell)))
      .join(GAP)
      .trimEnd(),
  );
}

/** Formats a time like "2026-11-20 11:15 UTC". */
export function timeText(unixMs: number): string {
  return `${new Date(unixMs).toISOString().slice(0, 16).replace("T", " ")} UTC`;
}

// The process's own streams. Writes are synchronous, so that nothing is lost at exit.

export function systemTerminal(
  environment: Readonly<Record<string, string | undefined>>,
): Terminal {
  return {
    out: (line) => writeAll(1, `${process.stdout.isTTY ? withoutCommands(line) : line}\n`),
    error: (line) => void writeAll(2, `${process.stderr.isTTY ? withoutCommands(line) : line}\n`),
    readInput,
    ask,
    canAsk: process.stdin.isTTY === true && process.stderr.isTTY === true,
    isTerminal: process.stdout.isTTY === true,
    isErrorTerminal: process.stderr.isTTY === true,
    colour: !environment["NO_COLOR"] && environment["TERM"] !== "dumb",
    environment,
  };
}

/** `status --watch` prints this first, to clear the terminal. */
export const CLEAR_SCREEN = "\x1b[H\x1b[2J\x1b[3J";
const CONTROL = /[^\P{Cc}\n\t](\[[\d;]*m)?/gu;

/** Removes terminal commands other than colours, because some output comes from others, such as the lines of a service. */
export function withoutCommands(text: string): string {
  if (text.startsWith(CLEAR_SCREEN)) {
    return CLEAR_SCREEN + withoutCommands(text.slice(CLEAR_SCREEN.length));
  }
  const shown = text.replace(CONTROL, (found, colour = "") =>
    found === `\x1b${colour}` && colour !== "" ? found : `\ufffd${colour}`,
  );
  return shown.includes("\x1b") ? `${shown}\x1b[0m` : shown;
}

function writeAll(descriptor: number, text: string): boolean {
  try {
    writeFullySync(descriptor, Buffer.from(text));
    return true;
  } catch (error) {
    // The reader has closed the pipe, as in `mycelium status | head -1`.
    if (systemCodeOf(error) !== "EPIPE") throw error;
    return false;
  }
}

async function ask(question: string): Promise<string> {
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  // Ctrl-D counts as an empty answer.
  const ended = new Promise<string>((resolve) => lines.once("close", () => resolve("")));
  try {
    return (await Promise.race([lines.question(question), ended])).trim();
  } finally {
    lines.close();
  }
}

async function readInput(sizeBytesMax: number): Promise<string> {
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  for await (const chunk of Bun.stdin.stream()) {
    sizeBytes += chunk.length;
    if (sizeBytes > sizeBytesMax) {
      const message = `Cannot read standard input: found more than ${sizeBytesMax} bytes`;
      throw new MyceliumError("TOO_LARGE", message);
    }
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString("utf8");
}
