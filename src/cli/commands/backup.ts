/** `mycelium backup`: copies the database to a plain SQLite file while the node runs. The copy is consistent. */

import { formatSizeBytes, MyceliumError, unlessRefused } from "../../base/index.ts";
import { databaseOfService, isOfService, MANAGERS } from "../../domain/system/index.ts";
import { badArgument } from "../arguments.ts";
import { command, EXIT } from "../command.ts";
import { BACKUP_ARGS, configOf } from "../settings.ts";

/** `main` is always copied, and the managers' history only if it is named. */
const NOT_ASKED_FOR: ReadonlySet<string> = new Set(["main", databaseOfService(MANAGERS)]);

export const backupCommand = command({
  name: "backup",
  summary: "Copy the network's database to a file or an S3 bucket; every SQLite opens the copy",
  examples: [
    "mycelium backup notes.sqlite                     a file",
    "mycelium backup /mnt/usb --keep 30               a new file in a directory, and the 30 newest stay",
    "mycelium backup s3://my-bucket/home/             the same in a bucket (settings BACKUP_KEY_ID, BACKUP_KEY)",
    "mycelium backup - | ssh host 'cat > copy.sqlite' standard output",
    "mycelium backup                                  where the setting BACKUP_URL says",
  ],
  args: {
    target: {
      type: "positional",
      description: "a file, a directory, s3://BUCKET/KEY, or - for standard output",
    },
    shard: {
      type: "string",
      valueHint: "NAME",
      description: "which shard, or all (default: all in a directory or bucket, main in a file)",
    },
    keep: {
      type: "count",
      valueHint: "COUNT",
      description: "remove all but the newest copies of this database there",
    },
    every: {
      type: "duration",
      valueHint: "TIME",
      description: "make none if one there is younger: for several machines with one target",
    },
    ...BACKUP_ARGS,
  },
  run: async (args, { client, terminal }) => {
    const config = configOf(args, terminal);
    const target = args.target ?? config.backupUrl;
    if (target === null) {
      throw badArgument(
        "Cannot back up: no target is given and BACKUP_URL is not set; name a file",
      );
    }
    if (target === "-" && terminal.isTerminal) {
      throw badArgument(
        "Cannot back up: standard output is a terminal; send it to a file or a program",
      );
    }
    const scheduledKeep = args.target === undefined ? config.backupKeep : null;
    const { network, node } = await client.ask("GET /v1/status");
    const { makeBackup, takesMany } = await import("../../agent/index.ts");
    const { shard: wanted = takesMany(target, config) ? "all" : null } = args;
    const isOfOne = wanted !== null && wanted !== "all";
    const known = isOfOne ? [] : (await client.ask("GET /v1/shards")).shards;
    const named = known.map(({ name }) => name).filter((name) => !NOT_ASKED_FOR.has(name));
    const withheld = node.role === "validator" ? [] : named.filter(isOfService);
    const others = named.filter((name) => !withheld.includes(name));
    const backUp = async (shard: string) => {
      const answer = await makeBackup({
        fetchCopy: (name) => client.ask("GET /v1/copies/{shard}", { shard: name }),
        network,
        shard,
        isOneOfMany: wanted === "all" && others.length > 0,
        target,
        keepCount: args.keep ?? scheduledKeep,
        everyMs: args.every ?? null,
        config,
      });
      if (answer === null) return terminal.error(`There is a copy of ${shard} that is new enough.`);
      if (!answer.isCurrent) {
        terminal.error(
          "The network has no quorum: this is a copy of what this node has, and the last writes may be missing.",
        );
      }
      const text = `${answer.name}: ${formatSizeBytes(answer.sizeBytes)} of ${shard}, checked`;
      if (target !== "-") terminal.out(args.json ? JSON.stringify(answer) : text);
    };
    await backUp(isOfOne ? wanted : "main");
    if (wanted === "all") await backUpEach(others, backUp);
    const leftOut = wanted === null ? others : [];
    if (leftOut.length > 0) {
      terminal.error(
        `Without the tables of ${leftOut.join(", ")}: \`mycelium backup DIRECTORY\` takes all shards, ` +
          `\`mycelium backup FILE --shard ${leftOut[0]}\` takes one.`,
      );
    }
    if (withheld.length > 0) {
      terminal.error(
        `Without ${withheld.join(", ")}: miners do not get the databases of services; back them up on a validator.`,
      );
    }
    return EXIT.ok;
  },
});

/** Backs up each shard, and continues if one fails. Throws at the end if any has failed. */
async function backUpEach(
  shards: readonly string[],
  backUp: (shard: string) => Promise<void>,
): Promise<void> {
  const failed = new Map<string, MyceliumError>();
  for (const shard of shards) await unlessRefused(backUp(shard), (why) => failed.set(shard, why));
  const [cause] = failed.values();
  if (cause === undefined) return;
  const message = `All shards are backed up except ${[...failed.keys()].join(", ")}. ${cause.message}`;
  throw new MyceliumError(cause.code, message, { cause });
}
