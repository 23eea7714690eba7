/** `mycelium service list | logs | stop | start | rollback | remove`: programs that the network runs. */

import { calledNode, formatSizeBytes } from "../../base/index.ts";
import type { LocalClient } from "../../client/index.ts";
import { REQUESTS, type Status } from "../../domain/api/index.ts";
import { togetherOf } from "../../domain/system/index.ts";
import { command, commandGroup, EXIT, STATE_ARG } from "../command.ts";
import { alignRows } from "../terminal.ts";
import {
  deployCommand,
  devCommand,
  followLines,
  newCommand,
  type Service,
} from "./service-deploy.ts";

const NAME_ARG = {
  name: {
    type: "positional",
    required: true,
    description: "its name, as `mycelium service list` shows it",
  },
} as const;

const listCommand = command({
  name: "list",
  summary: REQUESTS["GET /v1/services"].help,
  examples: ["mycelium service list", "mycelium service list --json | jq -r '.[].name'"],
  args: STATE_ARG,
  run: async (_args, { client }) => {
    const { services } = await client.ask("GET /v1/services");
    const status = await client.ask("GET /v1/status");
    if (services.length === 0) {
      return { json: [], text: "There is no service; `mycelium service deploy FILE` makes one" };
    }
    const rows = services.map((service) => {
      const running = service.nodes.filter(({ serving }) => serving !== null);
      const memoryBytes = Math.max(0, ...running.map((one) => one.memoryBytes));
      return [
        service.name,
        service.route,
        running.map(({ node }) => called(node, status)).join(" "),
        `${formatSizeBytes(memoryBytes)} of ${formatSizeBytes(service.memoryBytes)}`,
        processOf(service, status),
        noteOf(service),
      ];
    });
    return {
      json: services,
      text: alignRows([["NAME", "ROUTE", "RUNS ON", "MEMORY", "PROCESS", ""], ...rows]),
    };
  },
});

/** Describes a service's process. Despite `--together` it runs alone on a node with an older release, or where it is a suspect. */
function processOf({ nodes, settings }: Service, status: Status): string {
  const together = togetherOf(settings);
  if (together === "") return "its own";
  const alone = nodes.filter(({ isShared, serving }) => serving !== null && !isShared);
  const places = alone.map(({ node }) => called(node, status)).join(" ");
  return `shares ${together}${places === "" ? "" : `, but alone on ${places}`}`;
}

function noteOf({ fault, isStopped, nodes }: Service): string {
  if (isStopped) return "(stopped)";
  const reason = nodes.find(({ failures }) => failures > 0)?.reason;
  if (reason !== undefined) return `(${reason})`;
  return fault === "" ? "" : `(back at the version before: ${fault})`;
}

function called(node: string, { node: self, peers }: Status): string {
  return calledNode(node, [self, ...peers]);
}

const logsCommand = command({
  name: "logs",
  summary: REQUESTS["GET /v1/services/{service}/lines/{mode}"].help,
  examples: ["mycelium service logs hello", "mycelium service logs hello --follow"],
  args: {
    ...NAME_ARG,
    follow: { type: "boolean", alias: "f", description: "keep showing new lines until Ctrl-C" },
    ...STATE_ARG,
  },
  run: async (args, { client, terminal }) => {
    const { follow = false, json: asJson = false } = args;
    await followLines(client, args.name, (line) => terminal.out(line), { follow, asJson });
    return EXIT.ok;
  },
});

/** A command that changes one service. */
function change(
  name: string,
  summary: string,
  act: (client: LocalClient, service: string) => Promise<unknown>,
  done: string,
) {
  return command({
    ...{ name, summary, examples: [`mycelium service ${name} hello`] },
    args: { ...NAME_ARG, ...STATE_ARG },
    run: async (args, { client }) => {
      const json = await act(client, args.name);
      return { json, text: `${args.name} ${done}` };
    },
  });
}

const stop = (isStopped: boolean) => (client: LocalClient, service: string) =>
  client.ask("POST /v1/services/{service}/stop", { service, body: { isStopped } });

export const serviceCommand = commandGroup(
  "service",
  "Run programs in the network: each answers on every node, also when the one that ran it dies",
  [
    newCommand,
    devCommand,
    deployCommand,
    listCommand,
    logsCommand,
    change("stop", "Stop a service on all nodes", stop(true), "is stopped"),
    change("start", "Start a stopped service again", stop(false), "is started"),
    change(
      "rollback",
      REQUESTS["POST /v1/services/{service}/revert"].help,
      (client, service) => client.ask("POST /v1/services/{service}/revert", { service }),
      "is back at its previous version",
    ),
    change(
      "remove",
      "Remove a service and its program; its database stays, as shard service_NAME",
      (client, service) => client.ask("DELETE /v1/services/{service}", { service }),
      "is removed",
    ),
  ],
);
