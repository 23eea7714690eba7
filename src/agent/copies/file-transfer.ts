/** The part of `mycelium file` that runs in the command's own process: it copies a file to the node, or from it. */

import { constants, copyFileSync, renameSync, rmSync, statSync } from "node:fs";
import { fileError } from "../../adapters/copies/index.ts";
import { MyceliumError } from "../../base/index.ts";
import type { Answer } from "../../domain/api/index.ts";
import { withRoom } from "../../runtime/chunks/index.ts";
import { giveToNode, makeScratchFile, printFile, saveAnswer, saveTo } from "./scratch-file.ts";

export interface FileTaker {
  /** Makes the node free space for this many more bytes. Rejects with DISK_FULL. */
  makeRoom(sizeBytes: number): Promise<unknown>;
  /** Gives the node the file of this name in its scratch directory. */
  put(incoming: string): Promise<Answer<"POST /v1/files">>;
}

/** Copies a file (or "-": standard input), or its bytes, to where the node takes it from, and gives it to the node. */
export async function putFile(state: string, source: string | Uint8Array, node: FileTaker) {
  const isPath = typeof source === "string";
  const sizeBytes = isPath ? sizeOfSource(source) : source.length;
  await node.makeRoom(sizeBytes ?? 0);
  const write = (path: string) => {
    if (!isPath) return saveTo(path, [source]);
    if (sizeBytes === null) return saveTo(path, withRoom(Bun.stdin.stream(), node.makeRoom));
    return copyFileSync(source, path, constants.COPYFILE_FICLONE);
  };
  try {
    return await giveToNode(state, write, (name) => node.put(name));
  } catch (error) {
    throw fileError(`put ${isPath ? source : "it"} into the network`, error);
  }
}

/** The same content for a node elsewhere, which has no access to this machine's files. */
export function contentOf(source: string | Uint8Array<ArrayBuffer>): ReadableStream<Uint8Array> {
  if (typeof source !== "string") return new Blob([source]).stream();
  return (sizeOfSource(source) === null ? Bun.stdin : Bun.file(source)).stream();
}

/** Returns the size of the source in bytes; null for standard input. */
function sizeOfSource(source: string): number | null {
  if (source === "-") return null;
  const found = statOf(source);
  if (found.isFile()) return found.size;
  const [what, command] = found.isDirectory() ? ["a directory", "tar c"] : ["no file", "cat"];
  throw new MyceliumError(
    "BAD_ARGUMENT",
    `Cannot put ${source} into the network: it is ${what}; try \`${command} ${source} | mycelium file put - --name NAME\``,
  );
}

function statOf(source: string) {
  try {
    return statSync(source);
  } catch (error) {
    throw fileError(`read ${source}`, error);
  }
}

/** Saves the node's answer as `target`, completely or not at all; "-" is standard output. */
export async function getFile(state: string, answer: Response, target: string): Promise<void> {
  const part = target === "-" ? makeScratchFile(state, "file") : `${target}.${process.pid}.part`;
  try {
    await saveAnswer(answer, part);
    if (target === "-") await printFile(part);
    else renameSync(part, target);
  } catch (error) {
    throw fileError(`write ${target}`, error);
  } finally {
    rmSync(part, { force: true });
  }
}
