/** `mycelium service new | dev | deploy`: from an empty directory to a program that runs in the network. */

import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  calledNode,
  concatBytes,
  equalBytes,
  MyceliumError,
  messageOf,
  parseSizeBytes,
  sha256Hex,
  utf8,
} from "../../base/index.ts";
import type { LocalClient } from "../../client/index.ts";
import type { Answer, Status } from "../../domain/api/index.ts";
import {
  SERVICE_NAME,
  SERVICE_ROUTE,
  TOGETHER,
  togetherLine,
  togetherOf,
} from "../../domain/system/index.ts";
import { badArgument } from "../arguments.ts";
import { type Bundle, bundleModule } from "../bundle-module.ts";
import { command, EXIT, STATE_ARG } from "../command.ts";
import { SERVICE_MODULE, SERVICE_TYPES } from "../service-template.ts";
import { configOf } from "../settings.ts";
import type { Terminal } from "../terminal.ts";
import { giveFile } from "./file.ts";

export type Service = Answer<"POST /v1/services">;

/** How many nodes keep a copy of the program. */
const COPIES = 3;
const MEMORY_DEFAULT = "64M";
const MEMORY_MIN_BYTES = 16 * 1_048_576;
/** How often `dev` looks for changes. Bundling a small program takes some milliseconds. */
const LOOK_MS = 1_000;

const SOURCE_ARG = {
  source: {
    type: "positional",
    required: true,
    description: "a module with `export default { fetch(request) { ... } }`, or its directory",
  },
} as const;
const HOW_ARGS = {
  instances: {
    type: "count",
    max: 7,
    options: ["each"],
    valueHint: "COUNT",
    description: "on how many nodes it runs: 1 to 7, or each (default: 1)",
  },
  memory: {
    type: "string",
    valueHint: "SIZE",
    description: `its memory on each node (default: ${MEMORY_DEFAULT})`,
  },
  route: {
    type: "string",
    valueHint: "PATH|HOST",
    description:
      "where it answers: a path with all below, / for all that is free, or a host name (default: /NAME)",
  },
  set: {
    type: "string",
    valueHint: "NAME=VALUE...",
    description: "a setting for the program, which finds it in `env.settings` and `process.env`",
  },
  together: {
    type: "string",
    valueHint: "NAME",
    description:
      "share one process with all services that have this NAME: less memory, but no protection from each other",
  },
  alone: { type: "boolean", description: "have a process of its own again (default)" },
} as const;

interface How {
  readonly instances?: number | "each" | undefined;
  readonly memory?: string | undefined;
  readonly route?: string | undefined;
  readonly set?: string | undefined;
  readonly together?: string | undefined;
  readonly alone?: boolean | undefined;
}

export const deployCommand = command({
  name: "deploy",
  summary: "Run a JavaScript or TypeScript module as a service, or a new version of it",
  examples: [
    "mycelium service deploy hello               the module in a directory; answers at /hello on every node",
    "mycelium service deploy hello.ts            a single file",
    "mycelium service deploy shop --route /buy   the directory's package.json names the module",
    "mycelium service deploy shop --route shop.example.org   all that asks a node by this name",
    "mycelium service deploy web.ts --instances each --memory 128M --set MAIL=me@example.com",
    "mycelium service deploy clock.ts --together home   run it in the shared process home",
  ],
  args: {
    ...SOURCE_ARG,
    name: { type: "string", valueHint: "NAME", description: "its name (default: that of SOURCE)" },
    ...HOW_ARGS,
    ...STATE_ARG,
  },
  run: async (args, { client, terminal }) => {
    const bundle = await bundleModule(args.source);
    const named = { ...bundle, name: args.name ?? bundle.name };
    const service = await deploy(named, args, client, configOf(args, terminal).state);
    const status = await client.ask("GET /v1/status");
    const places = service.nodes
      .filter(({ serving }) => serving === service.file)
      .map(({ node }) => calledNode(node, [status.node, ...status.peers]));
    return {
      json: service,
      text: `${service.name} answers at ${urlOf(service, status, terminal)}`,
      hints: [`It runs on ${places.join(", ")}; every node answers for it.`],
    };
  },
});

function urlOf({ route }: Service, { listen }: Status, { remote }: Terminal): string {
  const node = remote?.url ?? listen.sqlUrl;
  if (route.startsWith("/")) return `${node}${route}`;
  const url = new URL(node);
  url.hostname = route;
  return url.origin;
}

/** Options that are not given keep their values from the version before. Throws if the version does not answer anywhere; a new service is then removed. */
async function deploy(
  { code, name }: Bundle,
  { instances, memory, route, set, ...sharing }: How,
  client: LocalClient,
  state: string,
): Promise<Service> {
  if (!SERVICE_NAME.test(name)) {
    throw badArgument(
      `Cannot call a service "${name}": needed at most 22 small letters, digits and -, a letter first; choose with --name`,
    );
  }
  if (route !== undefined && !SERVICE_ROUTE.test(route)) {
    throw badArgument(
      `Cannot answer at "${route}": needed a path such as /shop, or a host name such as shop.example.org`,
    );
  }
  const given = { memory: memory === undefined ? null : bytesOf(memory), set: settingsOf(set) };
  const { services } = await client.ask("GET /v1/services");
  const before = services.find((one) => one.name === name);
  const memoryBytes = given.memory ?? before?.memoryBytes ?? bytesOf(MEMORY_DEFAULT);
  const settings = withSharing({ ...before?.settings, ...given.set }, sharing);
  const held = { copies: COPIES, holder: `service-${name}`, name: `${name}.js` };
  const { file } = await giveFile(client, state, asVersion(code, { memoryBytes, settings }), held);
  const asked = client.ask("POST /v1/services", {
    body: {
      ...{ name, file },
      instances: instances === "each" ? null : (instances ?? (before ? before.instances : 1)),
      ...{ memoryBytes, settings },
      route: route ?? before?.route ?? `/${name}`,
    },
  });
  const service = await asked.catch(async (error: unknown) => {
    // Without a service nobody would ever remove the file.
    const { holder } = held;
    await client.ask("DELETE /v1/files/{file}/holders/{holder}", { file, holder }).catch(() => {});
    throw error;
  });
  const { fault, nodes } = service;
  if (service.file === file && nodes.some(({ serving }) => serving === file)) return service;
  const { services: own } = await client.ask("GET /v1/status");
  const obstacle = own?.obstacle ? `this machine cannot confine it: ${own.obstacle}` : null;
  const failed = nodes.find(({ reason }) => reason !== "")?.reason ?? obstacle;
  if (before === undefined && nodes.some(({ failures }) => failures > 0)) {
    const printed = await firstLinesOf(client, name);
    await client.ask("DELETE /v1/services/{service}", { service: name });
    throw new MyceliumError("CLOSED", [`Cannot run ${name}: ${failed}`, ...printed].join("\n"));
  }
  const others = service.file === file ? "" : "; the version before it goes on";
  throw new MyceliumError(
    "CLOSED",
    `Cannot run ${name}: ${fault || (failed ?? "no node has started it yet")}${others}; see \`mycelium service logs ${name}\``,
  );
}

/**
 * Nodes tell versions apart by their files. So a program with other settings is another file, which is tried and taken back
 * like new code.
 */
function asVersion(
  code: Uint8Array,
  { memoryBytes, settings }: Pick<Service, "memoryBytes" | "settings">,
): Uint8Array<ArrayBuffer> {
  const how = JSON.stringify([memoryBytes, Object.entries(settings).sort()]);
  const comments = `// ${sha256Hex(how)}\n${togetherLine(togetherOf(settings))}`;
  return new Uint8Array(concatBytes(code, utf8(comments)));
}

/** Applies `--together` or `--alone` to a service's settings. Throws BAD_ARGUMENT. */
function withSharing(settings: Service["settings"], { alone, together }: How): Service["settings"] {
  const { [TOGETHER]: _, ...others } = settings;
  if (together === undefined) return alone === true ? others : settings;
  if (alone === true) throw badArgument("Cannot run it both --together and --alone; choose one");
  if (SERVICE_NAME.test(together)) return { ...others, [TOGETHER]: together };
  throw badArgument(
    `Cannot call a shared process "${together}": needed at most 22 small letters, digits and -, a letter first`,
  );
}

/** Returns the lines that a service has printed so far, without those of Mycelium itself. */
async function firstLinesOf(client: LocalClient, name: string): Promise<readonly string[]> {
  const lines: string[] = [];
  const add = (line: string) => !line.includes("  mycelium: ") && lines.push(line) > 0;
  await followLines(client, name, add, { follow: false });
  return lines;
}

/** "A=1,B=2" as an object. Throws BAD_ARGUMENT. */
function settingsOf(typed = ""): Readonly<Record<string, string>> {
  const pairs = typed === "" ? [] : typed.split(/,(?=\w+=)/);
  return Object.fromEntries(
    pairs.map((pair) => {
      const [, name, value] = /^(\w+)=([\s\S]*)$/.exec(pair) ?? [];
      if (name !== undefined && value !== undefined) return [name, value];
      throw badArgument(`Cannot set "${pair}": needed NAME=VALUE`);
    }),
  );
}

/** Throws BAD_ARGUMENT. */
function bytesOf(typed: string): number {
  const bytes = parseSizeBytes(typed);
  if (bytes !== null && bytes >= MEMORY_MIN_BYTES) return bytes;
  throw badArgument(`Cannot give it "${typed}" of memory: needed a size from 16M on, such as 64M`);
}

export const devCommand = command({
  name: "dev",
  summary:
    "Try a module while you write it: deploys it as NAME-dev after each change, until Ctrl-C",
  examples: ["mycelium service dev hello", "mycelium service dev hello.ts"],
  args: { ...SOURCE_ARG, ...HOW_ARGS, ...STATE_ARG },
  run: async (args, { client, terminal }) => {
    const state = configOf(args, terminal).state;
    const name = `${(await bundleModule(args.source)).name.slice(0, 18)}-dev`;
    // Whoever has no node would wait for ever.
    await client.ask("GET /v1/status");
    const interrupted = Promise.withResolvers<"interrupted">();
    // SIGHUP: its terminal was closed. Without this the service would stay.
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
      process.once(signal, () => interrupted.resolve("interrupted"));
    }
    let last: Uint8Array = new Uint8Array(0);
    let told = "";
    let isFollowing = false;
    do {
      try {
        const { code } = await bundleModule(args.source);
        if (equalBytes(code, last)) continue;
        last = code;
        const service = await deploy({ code, name }, args, client, state);
        const status = await client.ask("GET /v1/status");
        terminal.error(`${urlOf(service, status, terminal)} has the new version`);
        told = "";
        if (isFollowing) continue;
        isFollowing = true;
        void followLines(client, name, (line) => terminal.out(line)).catch(() => {});
      } catch (error) {
        if (!(error instanceof MyceliumError)) throw error;
        if (messageOf(error) !== told) terminal.error(messageOf(error));
        told = messageOf(error);
      }
    } while ((await Promise.race([interrupted.promise, Bun.sleep(LOOK_MS)])) !== "interrupted");
    if (isFollowing) await client.ask("DELETE /v1/services/{service}", { service: name });
    return EXIT.ok;
  },
});

export const newCommand = command({
  name: "new",
  summary: "Write a small service to begin with: an example that counts its visitors",
  examples: ["mycelium service new hello"],
  args: {
    name: { type: "positional", required: true, description: "a new directory" },
  },
  run: async ({ name }) => {
    if (existsSync(name)) throw badArgument(`Cannot write ${name}: it exists already`);
    mkdirSync(name, { recursive: true });
    writeFileSync(join(name, "index.ts"), SERVICE_MODULE);
    writeFileSync(join(name, "mycelium.d.ts"), SERVICE_TYPES);
    const typed = /^[\w./-]+$/.test(name) ? name : `'${name.replaceAll("'", "'\\''")}'`;
    return {
      json: { directory: name },
      text: `Wrote ${name}/index.ts`,
      hints: [
        `Run it with \`mycelium service deploy ${typed}\`, or \`mycelium service dev ${typed}\`.`,
      ],
    };
  },
});

/**
 * Calls `print` with each line that a service prints on any node, readable or as JSON. Resolves when there are no more; with
 * `follow` only at the node's end, or when `print` returns false.
 */
export async function followLines(
  client: LocalClient,
  service: string,
  print: (line: string) => boolean,
  { follow = true, asJson = false } = {},
): Promise<void> {
  const { node, peers } = await client.ask("GET /v1/status");
  const question = { service, mode: follow ? "follow" : "last" };
  const answer = await client.ask("GET /v1/services/{service}/lines/{mode}", question);
  const readable = (line: string) => {
    const { atMs, text, ...said } = JSON.parse(line) as Readonly<Record<string, string>>;
    const time = new Date(Number(atMs)).toISOString().slice(11, 23);
    return `${time} ${calledNode(said["node"] ?? "", [node, ...peers])}  ${text}`;
  };
  let begun = "";
  for await (const piece of answer.body?.pipeThrough(new TextDecoderStream()) ?? []) {
    const lines = (begun + piece).split("\n");
    begun = lines.pop() ?? "";
    for (const line of lines) if (!print(asJson ? line : readable(line))) return;
  }
}
