/** `mycelium restore`: replaces the network's database by a backup, on all nodes at once. */

import type { RestoreRequest } from "../../agent/index.ts";
import { type MyceliumError, unlessRefused } from "../../base/index.ts";
import type { LocalClient } from "../../client/index.ts";
import type { Status } from "../../domain/api/index.ts";
import { isOfService } from "../../domain/system/index.ts";
import { badArgument } from "../arguments.ts";
import { command, EXIT } from "../command.ts";
import { BACKUP_ARGS, configOf } from "../settings.ts";
import { isConfirmed, type Terminal } from "../terminal.ts";
import { countTables } from "../unused-network.ts";

export const restoreCommand = command({
  name: "restore",
  summary: "Replace the network's database by a backup or any other SQLite file",
  examples: [
    "mycelium restore notes.sqlite             a file; every node gets it, or none",
    "mycelium restore /mnt/usb                 the newest backups in a directory, of all shards",
    "mycelium restore s3://my-bucket/home/     ... or in a bucket",
    "mycelium restore /mnt/usb --at 2026-12-31T12:00:00Z   a moment between two backups",
    "mycelium restore                          ... or where the setting BACKUP_URL says",
  ],
  args: {
    source: {
      type: "positional",
      required: false,
      description: "a file, a directory, s3://BUCKET/KEY, or - for standard input",
    },
    shard: {
      type: "string",
      valueHint: "NAME",
      description:
        "only this shard (default: main, and from a directory or bucket all others that were backed up with it)",
    },
    at: {
      type: "string",
      valueHint: "TIME",
      description: "the state of this moment, as 2026-12-31T12:00:00Z (needs BACKUP_LOG_INTERVAL)",
    },
    yes: { type: "boolean", alias: "y", description: "do not ask before tables are replaced" },
    ...BACKUP_ARGS,
  },
  run: async (args, { client, terminal }) => {
    const config = configOf(args, terminal);
    const source = args.source ?? config.backupUrl;
    if (source === null) {
      throw badArgument(
        "Cannot restore: no backup was named and BACKUP_URL is not set; name a file",
      );
    }
    const shard = args.shard ?? "main";
    if (args.at !== undefined && shard !== "main") {
      throw badArgument(
        `Cannot restore shard ${shard} as it was at a moment: only the log of main is kept beside its copies; leave --at away for the newest copy`,
      );
    }
    const atMs = args.at === undefined ? null : timeOf(args.at);
    const job = { args, client, config, terminal };
    // Named before anything is changed, because a place that cannot be read should change nothing.
    const { otherBackups } = await import("../../agent/index.ts");
    const others = args.shard === undefined ? await otherBackups(source, config) : new Map();
    const first = await restoreShard({ ...job, source, shard, atMs });
    if (first === null) {
      terminal.error("Nothing was changed.");
      return EXIT.failed;
    }
    const restored: Restored[] = [first];
    const hints: string[] = [];
    let hasFailed = false;
    for (const [name, { isOld, name: file }] of others) {
      const from = `${source.replace(/\/$/, "")}/${file}`;
      const obstacle =
        atMs !== null
          ? "--at only works for main"
          : isOld
            ? "its backup is older than those of main, so it was dropped, or could not be reached then"
            : null;
      if (obstacle !== null) {
        const way = `\`mycelium restore ${from} --shard ${name}\` restores it`;
        hints.push(`Shard ${name} stays as it is: ${obstacle}; ${way}.`);
        continue;
      }
      const asked = restoreShard({ ...job, source: from, shard: name, atMs });
      const other = await unlessRefused(asked, ({ message }) => {
        hasFailed = true;
        hints.push(message);
      });
      if (other !== null) restored.push(other);
    }
    return {
      json: { ...first, others: restored.slice(1) },
      text: restored.map(textOf),
      hints,
      status: hasFailed ? EXIT.failed : EXIT.ok,
    };
  },
});

interface Restored {
  /** The file's name. */
  readonly restored: string;
  /** With `--at`: the time of the last change that is in the database now. */
  readonly lastChange: string | undefined;
  readonly shard: string;
}

function textOf({ lastChange, restored, shard }: Restored): string {
  const what = shard === "main" ? "the network's database" : `shard ${shard}`;
  const end = lastChange === undefined ? "" : `, with the log up to its change of ${lastChange}`;
  return `${restored} is ${what} now${end}`;
}

interface Job extends Pick<RestoreRequest, "atMs" | "config" | "shard" | "source"> {
  readonly args: Parameters<typeof confirmed>[0] & { readonly yes?: boolean | undefined };
  readonly client: LocalClient;
  readonly terminal: Terminal;
}

/** Restores one shard. Makes it first if the network has none of that name. Null if somebody said no. */
async function restoreShard(job: Job): Promise<Restored | null> {
  const { args, atMs, client, config, shard, source, terminal } = job;
  const { network, node } = await client.ask("GET /v1/status");
  const { shards } = await client.ask("GET /v1/shards");
  const isThere = shard === "main" || shards.some(({ name }) => name === shard);
  const tableCount = isThere ? await countTables(client, shard) : 0;
  let lastChange: string | undefined;
  const { restoreBackup } = await import("../../agent/index.ts");
  const restored = await restoreBackup({
    ...{ source, shard, atMs, config },
    agrees: async (name, origin, tables) => {
      if (atMs !== null && origin !== null) lastChange = new Date(origin.madeAtMs).toISOString();
      if (!isThere) {
        if (tables.length === 0 && !isOfService(shard)) throw withoutTables(name, shard);
        await client.ask("POST /v1/shards", { body: { name: shard, tables, nodes: [node.id] } });
      }
      if (tableCount === 0 || args.yes) return true;
      const replaced = tableCount === 1 ? "the one table" : `all ${tableCount} tables`;
      const place = shard === "main" ? network.name : `shard ${shard}`;
      const what = `${described(name, origin, network)} takes the place of ${replaced} in ${place}`;
      return isConfirmed(terminal, "restore", `${what}. Go on?`, confirmed(args));
    },
    restore: async (file) => void (await client.ask("POST /v1/restore", { body: { shard, file } })),
  });
  return restored === null ? null : { restored, lastChange, shard };
}

/** A shard is made for its tables, and the file does not say which there may be. */
function withoutTables(file: string, shard: string): MyceliumError {
  return badArgument(
    `Cannot restore shard ${shard}: the network has none of that name, and ${file} has no tables; make the shard with ` +
      `\`mycelium shard create ${shard} --tables NAMES\``,
  );
}

/** Throws BAD_ARGUMENT. */
function timeOf(text: string): number {
  const ms = Date.parse(text);
  if (ms <= Date.now()) return ms;
  throw badArgument(
    `Cannot restore: --at is "${text}", needed a past time such as 2026-01-31T12:00:00Z (or +01:00 for Z)`,
  );
}

/** The same command with --yes. It must name the source, because the default is the newest backup at BACKUP_URL. */
function confirmed({
  at,
  shard,
  source = "",
}: Readonly<Partial<Record<"at" | "shard" | "source", string | undefined>>>): string {
  const flags = [source, shard && `--shard ${shard}`, at && `--at ${at}`, "--yes"].filter(Boolean);
  return `mycelium restore ${flags.join(" ")}`;
}

/** A file's name, and for a backup also which network made it and when. */
function described(
  name: string,
  origin: Parameters<RestoreRequest["agrees"]>[1],
  network: Status["network"],
): string {
  if (origin === null) return name;
  const isForeign = origin.networkId !== network.id;
  const from = isForeign ? `another network, ${origin.networkName},` : network.name;
  return `${name}, a backup of ${from} made ${new Date(origin.madeAtMs).toISOString()},`;
}
