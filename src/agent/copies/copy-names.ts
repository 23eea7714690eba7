/**
 * Names of what a node puts into a directory or bucket, by which it is found again:
 *
 *   home-main-20261217T083000Z.sqlite             a copy, a plain SQLite file
 *   home-main-20261217T083000Z-1234.pages         what makes it the shard's own file again, as of log entry 1234
 *   home-main-1a2b3c4d-1235-1300.log              the log's entries 1235 to 1300 in the network whose id begins so
 */

import type { CopyOrigin } from "../../adapters/copies/index.ts";

const TIME = "\\d{8}T\\d{6}Z";
const COPY = new RegExp(`^([A-Za-z0-9_-]+)-([a-z0-9_]+)-(${TIME})\\.sqlite$`);
const PAGES = new RegExp(`^([A-Za-z0-9_-]+-[a-z0-9_]+-${TIME})-(\\d+)\\.pages$`);
const LOG = /^([A-Za-z0-9_-]+)-([a-z0-9_]+)-([0-9a-f]{8})-(\d+)-(\d+)\.log$/;

type Named = Pick<CopyOrigin, "networkName" | "shard">;

/** Unix milliseconds as 20261217T083000Z. */
function timeText(ms: number): string {
  return new Date(ms).toISOString().replace(/[-:]|\.\d+/g, "");
}

export function copyName({ networkName, shard, madeAtMs }: Named & { madeAtMs: number }): string {
  return `${networkName}-${shard}-${timeText(madeAtMs)}.sqlite`;
}

/** Finds the backups of a shard among file names, oldest first; only those of one network if it is given. */
export function copiesOf(
  names: readonly string[],
  shard: string,
  networkName?: string,
): readonly string[] {
  const timeOf = (name: string) => COPY.exec(name)?.[3] ?? "";
  return names
    .filter((name) => {
      const [, network, of] = COPY.exec(name) ?? [];
      return of === shard && (networkName === undefined || network === networkName);
    })
    .sort((a, b) => (timeOf(a) < timeOf(b) ? -1 : 1));
}

/**
 * Finds the network with the newest backup of `main`, and returns the newest backup of each of its other shards. `isOld` marks one that is
 * older than the last two backups of `main`: that shard was dropped since, or could not be reached.
 */
export function copiesBeside(
  names: readonly string[],
): ReadonlyMap<string, { readonly name: string; readonly isOld: boolean }> {
  const networkName = COPY.exec(copiesOf(names, "main").at(-1) ?? "")?.[1];
  if (networkName === undefined) return new Map();
  const shards = names
    .map((name) => COPY.exec(name)?.[2] ?? "main")
    .filter((one) => one !== "main");
  const timeOf = (name = "") => COPY.exec(name)?.[3] ?? "";
  const since = timeOf(copiesOf(names, "main", networkName).at(-2));
  const newest = new Set(shards.sort()).values().flatMap((shard) => {
    const name = copiesOf(names, shard, networkName).at(-1);
    return name === undefined ? [] : [[shard, { name, isOld: timeOf(name) < since }] as const];
  });
  return new Map(newest);
}

/** Whether a backup was made at this time or earlier. */
export function isMadeBy(copy: string, atMs: number): boolean {
  return (COPY.exec(copy)?.[3] ?? "") <= timeText(atMs);
}

export function pagesName(copy: string, appliedIndex: number): string {
  return copy.replace(/\.sqlite$/, `-${appliedIndex}.pages`);
}

/**
 * The patch files of a backup, by log index. It has several if nodes made it in the same second: then the file is the
 * last node's, and only the patch with its index fits.
 */
export function pagesOf(names: readonly string[], copy: string): ReadonlyMap<number, string> {
  const found = names.map((name) => [PAGES.exec(name), name] as const);
  const fitting = found.filter(([parts]) => `${parts?.[1]}.sqlite` === copy);
  return new Map(fitting.map(([parts, name]) => [Number(parts?.[2]), name]));
}

export interface LogPart {
  readonly name: string;
  readonly from: number;
  readonly to: number;
}

export function logPartName(
  { networkId, networkName, shard }: Named & { networkId: string },
  from: number,
  to: number,
): string {
  return `${networkName}-${shard}-${networkId.slice(0, 8)}-${from}-${to}.log`;
}

/** Finds the parts of a shard's log among file names, in order; only those of one network if its id is given. */
export function logPartsOf(
  names: readonly string[],
  { networkName, shard }: Named,
  networkId?: string,
): readonly LogPart[] {
  return names
    .flatMap((name): LogPart[] => {
      const [, network, of, id, from, to] = LOG.exec(name) ?? [];
      const isOther = networkId !== undefined && id !== networkId.slice(0, 8);
      if (network !== networkName || of !== shard || isOther) return [];
      return [{ name, from: Number(from), to: Number(to) }];
    })
    .sort((a, b) => a.from - b.from || b.to - a.to);
}
