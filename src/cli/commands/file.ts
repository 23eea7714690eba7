/** `mycelium file put | get | list | hold | remove`: files that several members keep copies of. */

import { existsSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { formatSizeBytes } from "../../base/index.ts";
import type { LocalClient } from "../../client/index.ts";
import { type Answer, REQUESTS } from "../../domain/api/index.ts";
import { FILE_NAME } from "../../domain/chunks/index.ts";
import { SERVICES_HOLDER } from "../../domain/system/index.ts";
import { badArgument } from "../arguments.ts";
import { command, commandGroup, EXIT, type Outcome, STATE_ARG } from "../command.ts";
import { configOf } from "../settings.ts";
import { alignRows, timeText } from "../terminal.ts";

type Held = Answer<"POST /v1/files">;
type Listed = Answer<"GET /v1/files">["files"][number];

const COPIES_DEFAULT = 3;
const HOLDER_DEFAULT = "operator";
/** Lists show this many characters of an id, and users must type at least ID_LENGTH_MIN. */
const ID_LENGTH = 12;
const ID_LENGTH_MIN = 6;

const FILE_ARG = {
  file: {
    type: "positional",
    required: true,
    description: "its name or id, as `mycelium file list` shows them",
  },
} as const;
const HOLD_ARGS = {
  copies: {
    type: "count",
    max: 1_000,
    valueHint: "COUNT",
    description: `how many members keep a copy (default: ${COPIES_DEFAULT})`,
  },
  for: {
    type: "string",
    valueHint: "WHO",
    description: `who needs it; it stays until it is removed for everybody (default: ${HOLDER_DEFAULT})`,
  },
} as const;

const putCommand = command({
  name: "put",
  summary: "Put a file of up to 7 GB into the network: several members keep a copy for all",
  examples: [
    "mycelium file put site.tar                  prints its id",
    "mycelium file put site.tar --copies 5       on five members instead of three",
    "tar c site | mycelium file put - --name site.tar",
    "mycelium backup - | mycelium file put - --name notes.sqlite",
  ],
  args: {
    source: { type: "positional", required: true, description: "a file, or - for standard input" },
    name: {
      type: "string",
      valueHint: "NAME",
      description: "its name in the network (default: that of SOURCE)",
    },
    ...HOLD_ARGS,
    ...STATE_ARG,
  },
  run: async (args, { client, terminal }) => {
    const { source } = args;
    const name = nameOf(args.name ?? (source === "-" ? "standard input" : basename(source)));
    const { copies = COPIES_DEFAULT } = args;
    const wanted = { copies, holder: holderOf(args.for), name };
    const held = await giveFile(client, configOf(args, terminal).state, source, wanted);
    const outcome = heldOutcome(held, copies);
    // Content that was there before keeps its name and time.
    const { files } = await client.ask("GET /v1/files");
    if (namedSo(files, name)[0]?.file === held.file) return outcome;
    const known = held.name === name ? `an earlier ${name}` : held.name;
    terminal.error(
      `"${name}" does not name it: the network had it already, as ${known}; ` +
        `\`mycelium file get ${held.file.slice(0, ID_LENGTH)} TARGET\` reads it.`,
    );
    return { ...outcome, status: EXIT.failed };
  },
});

/** Gives the network a file to keep: a path, "-" for standard input, or these bytes. */
export async function giveFile(
  client: LocalClient,
  state: string,
  source: string | Uint8Array<ArrayBuffer>,
  held: { readonly copies: number; readonly holder: string; readonly name: string },
): Promise<Held> {
  const { contentOf, putFile } = await import("../../agent/index.ts");
  if (client.isRemote) {
    const { holder, ...body } = held;
    const { file } = await client.ask("POST /v1/uploads", { body: contentOf(source) });
    return client.ask("POST /v1/files/{file}/holders/{holder}", { file, holder, body });
  }
  return putFile(state, source, {
    makeRoom: (sizeBytes) => client.ask("POST /v1/files/room", { body: { sizeBytes } }),
    put: (incoming) => client.ask("POST /v1/files", { body: { ...held, incoming } }),
  });
}

const getCommand = command({
  name: "get",
  summary: "Copy a file from the network to this machine",
  examples: [
    "mycelium file get site.tar                  into this directory",
    "mycelium file get 3f2a9c41d07b copy.tar     by its id, under another name",
    "mycelium file get site.tar - | tar x        to standard output",
  ],
  args: {
    ...FILE_ARG,
    target: {
      type: "positional",
      required: false,
      description: "a file or a directory (default: this one); - is standard output",
    },
    ...STATE_ARG,
  },
  run: async (args, { client, terminal }) => {
    const { file, name } = await find(client, args.file, "get");
    const target = targetOf(args.target ?? ".", name);
    const answer = await client.ask("GET /v1/files/{file}", { file });
    const { getFile } = await import("../../agent/index.ts");
    await getFile(configOf(args, terminal).state, answer, target);
    return target === "-" ? EXIT.ok : { json: { file, target }, text: target };
  },
});

const listCommand = command({
  name: "list",
  summary: REQUESTS["GET /v1/files"].help,
  examples: ["mycelium file list", "mycelium file list --json"],
  args: STATE_ARG,
  run: async (_args, { client }) => {
    const { files } = await client.ask("GET /v1/files");
    const rows = files.map(({ addedAtMs, copies, file, holders, name, sizeBytes }) => [
      name,
      file.slice(0, ID_LENGTH),
      formatSizeBytes(sizeBytes),
      timeText(addedAtMs),
      `${copies} of ${Math.max(...holders.map((one) => one.copies))}`,
      holders.map(({ holder }) => holder).join(", "),
    ]);
    return {
      json: files,
      text: alignRows([["NAME", "ID", "SIZE", "ADDED", "COPIES", "FOR"], ...rows]),
    };
  },
});

const holdCommand = command({
  name: "hold",
  summary: REQUESTS["POST /v1/files/{file}/holders/{holder}"].help,
  examples: [
    "mycelium file hold site.tar --copies 5      on five members from now on",
    "mycelium file hold site.tar --for web       stays until `remove --for web` as well",
  ],
  args: { ...FILE_ARG, ...HOLD_ARGS, ...STATE_ARG },
  run: async (args, { client }) => {
    const { file } = await find(client, args.file, "hold");
    const { copies = COPIES_DEFAULT } = args;
    const holder = holderOf(args.for);
    const question = { file, holder, body: { copies } };
    const held = await client.ask("POST /v1/files/{file}/holders/{holder}", question);
    return heldOutcome(held, copies);
  },
});

const removeCommand = command({
  name: "remove",
  summary: REQUESTS["DELETE /v1/files/{file}/holders/{holder}"].help,
  examples: ["mycelium file remove site.tar", "mycelium file remove site.tar --for web"],
  args: { ...FILE_ARG, for: HOLD_ARGS.for, ...STATE_ARG },
  run: async (args, { client }) => {
    const { file, hasEarlier, holders, name } = await find(client, args.file, "remove");
    const holder = holderOf(args.for);
    if (!holders.some((one) => one.holder === holder)) {
      const others = holders.map((one) => one.holder).join(", ");
      throw badArgument(
        `Cannot remove ${name}: it is kept for ${others || "nobody"}, not for ${holder}; say for whom with --for`,
      );
    }
    const answer = await client.ask("DELETE /v1/files/{file}/holders/{holder}", { file, holder });
    return {
      json: answer,
      text: answer.isHeld
        ? `${name} stays for others, no longer for ${holder}`
        : `${name} is removed; nodes delete it a day after its last use, or earlier`,
      hints: hasEarlier ? [`An earlier ${name} is still there; the same command removes it.`] : [],
    };
  },
});

export const fileCommand = commandGroup(
  "file",
  "Share files: several members keep copies, and every member can get them",
  [putCommand, getCommand, listCommand, holdCommand, removeCommand],
);

/** The path to write a file to: `typed`, or the file's name in it if it is a directory. Throws BAD_ARGUMENT. */
function targetOf(typed: string, name: string): string {
  if (typed === "-") return typed;
  const isInside = statSync(typed, { throwIfNoEntry: false })?.isDirectory() === true;
  const target = isInside ? join(typed, basename(name)) : typed;
  if (isInside && existsSync(target)) {
    throw badArgument(
      `Cannot get ${name}: ${target} exists already; choose another path: \`mycelium file get ${name} TARGET\``,
    );
  }
  if (existsSync(dirname(target))) return target;
  throw badArgument(
    `Cannot get ${name}: there is no directory ${dirname(target)}; make it, or name another place`,
  );
}

/** Only the id goes to standard output, for scripts. */
function heldOutcome(held: Held, wanted: number): Outcome {
  const isShort = held.copies < wanted;
  const more = isShort
    ? ` of ${wanted}; the others follow when members join, come back or have room`
    : "";
  return { json: held, text: held.file, hints: [`Copies: ${held.copies}${more}.`] };
}

/** Throws BAD_ARGUMENT. */
function nameOf(name: string): string {
  if (FILE_NAME.test(name)) return name;
  throw badArgument(
    "Cannot keep the file under that name: needed 1 to 255 characters, none of them a line break or the like; choose one " +
      "with --name",
  );
}

/** Throws BAD_ARGUMENT. */
function holderOf(typed = HOLDER_DEFAULT): string {
  if (/^[\w-]{1,64}$/.test(typed)) return typed;
  throw badArgument(
    `Cannot keep a file for "${typed}": --for takes up to 64 letters, digits, _ and -`,
  );
}

/** The newest first. Programs of services are no files of people, and only have ids here. */
function namedSo(files: readonly Listed[], wanted: string): readonly Listed[] {
  return files
    .filter(({ holders, name }) => {
      return name === wanted && holders.some(({ holder }) => holder !== SERVICES_HOLDER);
    })
    .sort((a, b) => b.addedAtMs - a.addedAtMs);
}

/**
 * Finds the newest file of a name, else one by its id or the start of its id. A complete id also works for a file
 * without holders.
 */
async function find(
  client: LocalClient,
  typed: string,
  action: string,
): Promise<Pick<Listed, "file" | "holders" | "name"> & { readonly hasEarlier?: boolean }> {
  const { files } = await client.ask("GET /v1/files");
  const [newest, ...earlier] = namedSo(files, typed);
  if (newest !== undefined) return { ...newest, hasEarlier: earlier.length > 0 };
  const [found, ...others] = files.filter(
    ({ file }) => typed.length >= ID_LENGTH_MIN && file.startsWith(typed),
  );
  if (found !== undefined && others.length === 0) return found;
  if (found === undefined && /^[0-9a-f]{64}$/.test(typed)) {
    return { file: typed, holders: [], name: typed };
  }
  const problem = found === undefined ? "there is no such file" : "several ids begin so";
  throw badArgument(
    `Cannot ${action} "${typed}": ${problem}; \`mycelium file list\` shows names and ids`,
  );
}
