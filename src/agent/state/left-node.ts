/**
 * Sets aside a node that has left its network, and brings it back. Its keys and log go to the folder
 * `left-NETWORK-TIME`; its databases are renamed in place, with that name as a suffix. After a power cut, a name that
 * ends in `.partial` shows that some renames are missing.
 */

import { existsSync, mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { StateDirectory } from "../../adapters/state/index.ts";
import { MyceliumError, type NetworkId } from "../../base/index.ts";
import { LEFT_NODE_NAME, NODE_KEY_FILE } from "../../domain/api/index.ts";
import type { Config } from "../../domain/config/index.ts";
import { databaseDirectories, leftSuffix } from "./databases.ts";
import { NODE_FILES } from "./node-state.ts";

const PARTIAL = ".partial";

/** Moves the node's files aside, so that the directory has no node. `bringBack` undoes it, unless the network would refuse its key. */
export function setNodeAside(
  config: Config,
  directory: StateDirectory,
  network: NetworkId,
  mayReturn: boolean,
): void {
  const name = leftSuffix(network);
  mkdirSync(directory.file(name + PARTIAL), { mode: 0o700 });
  finishSettingAside(config, directory);
  if (!mayReturn) rmSync(join(directory.file(name), NODE_KEY_FILE));
}

/** Completes renames that a power cut interrupted. Must be called before anything else changes the directory. */
export function finishSettingAside(config: Config, directory: StateDirectory): void {
  const partial = readdirSync(directory.path).find((name) => name.endsWith(PARTIAL));
  const name = partial?.slice(0, -PARTIAL.length) ?? "";
  if (partial === undefined || !LEFT_NODE_NAME.test(name)) return;
  // The key is first: without it the directory has no node.
  for (const [here, aside] of places(config, directory, name)) move(here, aside);
  renameSync(directory.file(partial), directory.file(name));
}

/**
 * Brings back the node that left last. Throws STATE_MISSING if there is none, and ALREADY_MEMBER if the directory has
 * a node now.
 */
export function bringBack(config: Config): void {
  // Before the lock, too: a node that runs would only be said to hold the directory.
  assertEmpty(config.state);
  const directory = StateDirectory.open(config.state, { create: false });
  try {
    assertEmpty(config.state);
    finishSettingAside(config, directory);
    const name = latestLeft(directory.path);
    if (name === null) {
      directory.discard();
      throw new MyceliumError(
        "STATE_MISSING",
        `Cannot bring a node back: none is set aside in ${config.state} that its network would take; make a network with \`mycelium init\`, or ` +
          "join one with `mycelium join TOKEN`",
      );
    }
    renameSync(directory.file(name), directory.file(name + PARTIAL));
    for (const [here, aside] of places(config, directory, name).reverse()) move(aside, here);
    rmSync(directory.file(name + PARTIAL), { recursive: true });
  } finally {
    directory.close();
  }
}

function assertEmpty(state: string): void {
  if (!existsSync(join(state, NODE_KEY_FILE))) return;
  // `mycelium leave` without --wipe would set that one aside as the latest, which is the one that comes back.
  const todo =
    latestLeft(state) === null
      ? "has not left"
      : "took the place of the one that left; if you need nothing of it, delete it with `mycelium leave --wipe`, once, and then say `mycelium leave --undo`";
  throw new MyceliumError(
    "ALREADY_MEMBER",
    `Cannot bring a node back: the one in ${state} ${todo}`,
  );
}

/** Deletes all nodes that were set aside. */
export function deleteLeft(config: Config): void {
  const directory = StateDirectory.open(config.state, { create: false });
  try {
    finishSettingAside(config, directory);
    for (const name of readdirSync(directory.path).filter((one) => LEFT_NODE_NAME.test(one))) {
      const paths = databaseDirectories(directory, config.databasePath, `.${name}`);
      // The folder goes last, because its name leads to the databases.
      for (const path of paths) directory.remove(`${path}.${name}`);
      directory.remove(name);
    }
  } finally {
    directory.close();
  }
}

function latestLeft(path: string): string | null {
  const time = (name: string) => Number(name.slice(name.lastIndexOf("-") + 1));
  const names = readdirSync(path).filter(
    (name) => LEFT_NODE_NAME.test(name) && existsSync(join(path, name, NODE_KEY_FILE)),
  );
  return names.sort((a, b) => time(a) - time(b)).at(-1) ?? null;
}

/** The paths of all parts of a node, in use and set aside. The key is the first. */
function places(config: Config, directory: StateDirectory, name: string): [string, string][] {
  const files = NODE_FILES.map((file): [string, string] => [
    directory.file(file),
    join(directory.file(name + PARTIAL), file),
  ]);
  const kept = `.${name}`;
  const paths = ["", kept].flatMap((suffix) =>
    databaseDirectories(directory, config.databasePath, suffix),
  );
  const databases = [...new Set(paths)].map((path): [string, string] => [path, path + kept]);
  return [...files, ...databases];
}

function move(from: string, to: string): void {
  if (existsSync(from)) renameSync(from, to);
}
