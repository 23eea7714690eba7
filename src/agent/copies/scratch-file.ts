/**
 * Temporary files of commands, and those that the node takes from them. They are in the state directory, whose disk has room for a
 * database. But root does not work there if it belongs to another user, who could replace files by links to others.
 */

import {
  closeSync,
  fchmodSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  rmSync,
  statSync,
} from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { MyceliumError } from "../../base/index.ts";
import { asOwnerOf, sha256Of, storing, writeFullySync, writePieces } from "../../disk/index.ts";
import { COPY_HEADERS } from "../../domain/api/index.ts";

const DIRECTORY = "copies";
const STANDARD_OUTPUT = 1;
/** Age in milliseconds after which files of killed commands are removed. */
const LEFT_OVER_MS = 7 * 86_400_000;
const OTHERS_MAY_WRITE = 0o022;

/** Creates an empty file for this process. */
export function makeScratchFile(state: string, what: string): string {
  return makeFile(isOthers(state) ? ownDirectory(state) : join(state, DIRECTORY), what);
}

function makeFile(directory: string, what: string): string {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  for (const name of readdirSync(directory)) {
    const path = join(directory, name);
    const { mtimeMs } = statSync(path, { throwIfNoEntry: false }) ?? { mtimeMs: 0 };
    if (Date.now() - mtimeMs > LEFT_OVER_MS) rmSync(path, { force: true });
  }
  const path = join(directory, `${what}-${process.pid}.sqlite`);
  rmSync(path, { force: true });
  closeSync(openSync(path, "wx", 0o600));
  return path;
}

function isOthers(state: string): boolean {
  const { uid = 0 } = statSync(state, { throwIfNoEntry: false }) ?? {};
  return process.getuid?.() === 0 && uid !== 0;
}

let own: string | null = null;

/** A directory of root's until the command ends: beside the state directory, if only root can change what is there. */
function ownDirectory(state: string): string {
  if (own !== null) return own;
  const above = dirname(resolve(state));
  const made = mkdtempSync(join(isOnlyRoots(above) ? above : "/var/tmp", "mycelium-"));
  process.once("exit", () => rmSync(made, { recursive: true, force: true }));
  own = made;
  return made;
}

function isOnlyRoots(path: string): boolean {
  const { mode, uid } = statSync(path);
  if (uid !== 0 || (mode & OTHERS_MAY_WRITE) !== 0) return false;
  return path === "/" || isOnlyRoots(dirname(path));
}

/** Hands a file to the node: `write` gets a path for its content, and `take` the name by which the node finds it. */
export async function giveToNode<T>(
  state: string,
  write: (path: string) => unknown,
  take: (name: string) => Promise<T>,
): Promise<T> {
  const { file, path } = asOwnerOf(state, () => {
    const path = makeFile(join(state, DIRECTORY), "file");
    return { path, file: openSync(path, "r+") };
  });
  try {
    // Whatever the name leads to by now, this is the file that was opened.
    await write(`/proc/self/fd/${file}`);
    // A copy has the mode of its source.
    fchmodSync(file, 0o600);
    return await take(basename(path));
  } finally {
    closeSync(file);
    asOwnerOf(state, () => rmSync(path, { force: true }));
  }
}

/** The path of a file that a command gives to the node. */
export function scratchFileOf(state: string, name: string): string {
  return join(state, DIRECTORY, name);
}

/** Writes a node's answer to a file and checks that it is complete. */
export async function saveAnswer(answer: Response, path: string): Promise<Response> {
  await saveTo(path, answer.body ?? []);
  const found = await sha256Of(Bun.file(path).stream());
  if (found === answer.headers.get(COPY_HEADERS.sha256)) return answer;
  throw new MyceliumError("CLOSED", "Cannot copy from the node: the copy broke off; try again");
}

export function saveTo(...[path, pieces]: Parameters<typeof writePieces>): Promise<void> {
  return storing(`write to ${path}`, () => writePieces(path, pieces));
}

export function printFile(path: string): Promise<void> {
  return storing("write to standard output", async () => {
    for await (const piece of Bun.file(path).stream()) writeFullySync(STANDARD_OUTPUT, piece);
  });
}
