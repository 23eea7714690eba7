/**
 * Makes a backup, in the process of `mycelium backup`. It gets a copy of the shard from the running agent, turns it
 * into a plain SQLite file, checks it, and stores it. The backup appears completely or not at all.
 */

import { copyFileSync, rmSync } from "node:fs";
import {
  assertReplaceable,
  type BucketAccess,
  type CopyOrigin,
  type CopyPlace,
  makePlain,
  openFolder,
  openTarget,
  writePagePatch,
} from "../../adapters/copies/index.ts";
import { MyceliumError } from "../../base/index.ts";
import { COPY_HEADERS, VERSION } from "../../domain/api/index.ts";
import type { Config } from "../../domain/config/index.ts";
import { MAIN } from "../groups.ts";
import { copiesOf, copyName, isMadeBy, logPartsOf, pagesName, pagesOf } from "./copy-names.ts";
import { makeScratchFile, printFile, saveAnswer } from "./scratch-file.ts";

export interface BackupRequest {
  readonly fetchCopy: (shard: string) => Promise<Response>;
  readonly network: { readonly id: string; readonly name: string };
  readonly shard: string;
  /** Whether backups of other shards go to the same target, which then cannot be a single file. */
  readonly isOneOfMany: boolean;
  /** A path, s3://BUCKET/KEY, or "-" for standard output. */
  readonly target: string;
  /** How many backups of this shard to keep in a directory or bucket; null for all. */
  readonly keepCount: number | null;
  /** Makes none if a directory or bucket has one that is not older than this; null to make one in any case. */
  readonly everyMs: number | null;
  readonly config: Config;
}

export interface BackupAnswer {
  readonly name: string;
  readonly shard: string;
  readonly sizeBytes: number;
  readonly appliedIndex: number;
  /** False if there was no quorum, so that the last writes may be missing. */
  readonly isCurrent: boolean;
  readonly removed: readonly string[];
}

export function bucketAccess(config: Config): BucketAccess {
  return {
    endpoint: config.backupEndpoint,
    region: config.backupRegion,
    accessKeyId: config.backupKeyId,
    secretAccessKey: config.backupKey,
  };
}

/** Whether the target has room for backups of several shards: it is a directory or a bucket's folder. */
export function takesMany(target: string, config: Config): boolean {
  return target !== "-" && openTarget(target, bucketAccess(config)).name === null;
}

/**
 * Makes a backup; returns null if one exists that is new enough. Throws the errors of the agent and of the target, and MALFORMED if the
 * copy is damaged.
 */
export async function makeBackup(request: BackupRequest): Promise<BackupAnswer | null> {
  const { config, network, shard, target, keepCount } = request;
  const isStream = target === "-";
  const {
    place,
    name: given,
    path,
  } = isStream
    ? { place: null, name: target, path: null }
    : openTarget(target, bucketAccess(config));
  if (given !== null && request.isOneOfMany) {
    throw new MyceliumError(
      "BAD_ARGUMENT",
      `Cannot back up all shards to ${target}, which is one file: name a directory, a bucket's folder (with / at its end), or one --shard`,
    );
  }
  if (keepCount !== null || request.everyMs !== null) openFolder(target, bucketAccess(config));
  if (path !== null) assertReplaceable(path);
  if (request.everyMs !== null && place !== null && given === null) {
    const newest = copiesOf(await place.list(), shard, network.name).at(-1);
    if (newest !== undefined && !isMadeBy(newest, Date.now() - request.everyMs)) return null;
  }
  const scratch = makeScratchFile(config.state, "backup");
  const [raw, patch] = [`${scratch}.raw`, `${scratch}.pages`];
  try {
    const madeAtMs = Date.now();
    const { headers } = await saveAnswer(await request.fetchCopy(shard), scratch);
    const appliedIndex = Number(headers.get(COPY_HEADERS.index));
    const isCurrent = headers.get(COPY_HEADERS.isCurrent) === "true";
    const origin = { networkId: network.id, networkName: network.name, shard, appliedIndex };
    const name = given ?? copyName({ ...origin, madeAtMs });
    // A backup with a name of its own stands alone and needs no patch for the log.
    const isFollowed =
      shard === MAIN && place !== null && given === null && config.backupLogIntervalMs !== null;
    if (isFollowed) copyFileSync(scratch, raw);
    makePlain(scratch, { ...origin, madeAtMs, release: VERSION }, isFollowed);
    if (isFollowed) {
      writePagePatch(scratch, raw, patch);
      await place.store(pagesName(name, appliedIndex), patch);
    }
    if (place === null) await printFile(scratch);
    else await place.store(name, scratch);
    const isPruned = place !== null && given === null && keepCount !== null;
    return {
      name,
      shard,
      sizeBytes: Bun.file(scratch).size,
      appliedIndex,
      isCurrent,
      removed: isPruned ? await prune(place, origin, keepCount) : [],
    };
  } finally {
    for (const path of [scratch, raw, patch]) rmSync(path, { force: true });
  }
}

/** Removes all but the newest backups of this network's shard, and nothing else. Returns the removed names. */
async function prune(
  place: CopyPlace,
  { networkName, shard }: Pick<CopyOrigin, "networkName" | "shard">,
  keepCount: number,
): Promise<readonly string[]> {
  const names = await place.list();
  const copies = copiesOf(names, shard, networkName);
  const old = copies.slice(0, -keepCount);
  const followed = copies.slice(-keepCount).flatMap((name) => [...pagesOf(names, name).keys()]);
  const parts = logPartsOf(names, { networkName, shard });
  const covered = parts.filter(({ to }) => to <= Math.min(...followed)).map(({ name }) => name);
  const pages = old.flatMap((name) => [...pagesOf(names, name).values()]);
  for (const name of [...old, ...pages, ...covered]) await place.remove(name);
  return old;
}
