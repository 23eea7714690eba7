/** Files in a node's directory that its owner cannot use, because somebody else, mostly root, has made them. */

import { lstatSync, readdirSync, type Stats, statSync } from "node:fs";

/** Root starts nodes in the background on behalf of their users, and then makes these. */
const MAY_BE_ROOTS = /^mycelium\./;

/**
 * Describes entries that the directory's owner cannot use, and the remedy, as parts of a sentence. Null if there are none, or if this user
 * may not look.
 */
export function foreignEntriesIn(directory: string): { found: string; todo: string } | null {
  let owner: Stats;
  let names: string[];
  try {
    owner = statSync(directory);
    names = readdirSync(directory);
  } catch {
    return null;
  }
  const closed = names.filter((name) => {
    const entry = lstatSync(`${directory}/${name}`, { throwIfNoEntry: false });
    if (entry === undefined || entry.uid === owner.uid || MAY_BE_ROOTS.test(name)) return false;
    const needed = entry.isDirectory() ? 0o7 : 0o4;
    return (entry.mode & needed) !== needed;
  });
  if (owner.uid === 0 || closed.length === 0) return null;
  const [name] = closed;
  const what =
    closed.length === 1 ? `${name} belongs` : `${name} and ${closed.length - 1} more belong`;
  return {
    found: `in ${directory}, ${what} to another user than the directory`,
    todo: `as root type \`chown -R ${owner.uid}:${owner.gid} ${directory}\``,
  };
}
