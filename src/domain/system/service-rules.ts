/**
 * Rules for services, the programs that the network runs: which ones exist, and with which version. Where they run is not
 * decided here, but by each node for itself (`runtime/services/DESIGN.md`). The files of a service's present and previous
 * version are held for it as long as it needs them.
 */

import type { Said } from "./commands.ts";
import { localNamesOf } from "./member.ts";
import { signerOf } from "./program-proof.ts";
import { type Asked, accepted, refused, type Verdict } from "./refusal.ts";
import {
  type FileRecord,
  type ServiceRecord,
  type SystemState,
  withEntry,
  withoutEntry,
} from "./system-state.ts";

/** Limit for services, because every node keeps an eye on all of them. */
const SERVICES_MAX = 1_000;
/** Size limit of a program, because it passes through the memory of a small node. */
const PROGRAM_SIZE_BYTES_MAX = 16 * 1_048_576;
/** First words of paths that a node answers itself, now or later. */
const RESERVED_ROUTES = new Set(
  "dev enrol health healthz metrics mycelium openapi.json readyz v1 v2 v3 v4 version".split(" "),
);

/** Where every node has its web page. It is at "/", too, unless a service answers there. */
export const PAGE_PATH = "/mycelium";

/** Whether nodes answer this path themselves, now or later. */
export function isReservedPath(path: string): boolean {
  return RESERVED_ROUTES.has((path.split("/", 2)[1] ?? "").toLowerCase());
}

/** The name under which the network runs its managers (`src/management`), like a service without a record. */
export const MANAGERS = "mycelium";

/**
 * Services with the same value of this setting share a process. As a setting it needs no new field in commands and records: older releases
 * keep it like any other, and run the service alone.
 */
export const TOGETHER = "mycelium.together";

/** The name of the process that a service shares; empty if it has its own. */
export function togetherOf(settings: ServiceRecord["settings"]): string {
  return settings[TOGETHER] ?? "";
}

/** Returns the last line of a program that may share this process. With it the program's signature also covers where it runs. */
export function togetherLine(together: string): string {
  return together === "" ? "" : `// together: ${together}\n`;
}

/** The shard with a service's tables. */
export function databaseOfService(service: string): string {
  return `service_${service.replaceAll("-", "_")}`;
}

/** Whether this is the group of such a shard. */
export function isOfService(group: string): boolean {
  return group.startsWith(databaseOfService(""));
}

/** The holder under which the network keeps the files of all services, and the number of their copies. */
export const SERVICES_HOLDER = "services";
const COPIES = 3;

export function deployService(
  state: SystemState,
  { author, said, timeMs }: Asked<Said<"deployService">>,
): Verdict {
  const { file, name, proof, route } = said;
  const known = state.services.get(name);
  const sizeBytes = state.files.get(file)?.sizeBytes;
  if (sizeBytes === undefined) return refused("BAD_ARGUMENT", "the network does not hold its file");
  if (sizeBytes > PROGRAM_SIZE_BYTES_MAX) {
    return refused("TOO_LARGE", `its program has ${sizeBytes} bytes, needed at most 16 MiB`);
  }
  if (known === undefined && state.services.size >= SERVICES_MAX) {
    return refused("OVERLOADED", `there are ${SERVICES_MAX} services, which is all there may be`);
  }
  if (signerOf(proof, { network: state.network, service: name, file }) !== author) {
    return refused("FORBIDDEN", "its program is not signed by the node that deploys it");
  }
  if (name === MANAGERS) return refused("CONFLICT", `${MANAGERS} is the name of the managers`);
  const problem = routeProblem(state, name, route);
  if (problem !== null) return refused("CONFLICT", problem);
  const before = known?.file === file ? known.previous : known && versionOf(known);
  const { instances, memoryBytes, settings } = said;
  const version = { file, proof, deployer: author, previous: before ?? null };
  const record = { ...version, instances, memoryBytes, route, settings };
  return accepted(
    withService(state, name, { ...record, deployedAtMs: timeMs, isStopped: false, fault: "" }),
  );
}

function versionOf({ deployer, file, memoryBytes, proof, settings }: ServiceRecord) {
  return { deployer, file, memoryBytes, proof, settings };
}

function routeProblem(
  { members, services }: SystemState,
  name: string,
  route: string,
): string | null {
  if (isReservedPath(route)) {
    return `nodes answer ${route} themselves; choose another route with --route`;
  }
  // Their clients would reach the service instead.
  const isOfNode = [...members.values()].some(
    (one) =>
      localNamesOf(one.name).includes(route) ||
      one.apiAddresses.some((address) => address.startsWith(`${route}:`)),
  );
  if (isOfNode) return `clients reach a node as ${route}; choose another name for the service`;
  const other = [...services].find(([one, record]) => one !== name && record.route === route);
  return other === undefined
    ? null
    : `${route} is the route of service ${other[0]}; choose another with --route`;
}

/** Stops a service on all nodes, or starts it again. */
export function stopService(state: SystemState, asked: Asked<Said<"stopService">>): Verdict {
  const { isStopped, name } = asked.said;
  const known = state.services.get(name);
  if (known === undefined) return noSuchService(name);
  return accepted(withService(state, name, { ...known, isStopped }));
}

/** Goes back to the previous version, unless another one than `file` was deployed meanwhile. */
export function revertService(
  state: SystemState,
  { said, timeMs }: Asked<Said<"revertService">>,
): Verdict {
  const { fault, file, name } = said;
  const known = state.services.get(name);
  if (known === undefined) return noSuchService(name);
  // Several nodes may have found the same.
  if (known.file !== file) return accepted(state);
  if (known.previous === null) {
    return refused("CONFLICT", "there is no version before this one to go back to");
  }
  const back = { ...known, ...known.previous, previous: null, deployedAtMs: timeMs, fault };
  return accepted(withService(state, name, back));
}

export function removeService(state: SystemState, asked: Asked<Said<"removeService">>): Verdict {
  const { name } = asked.said;
  if (!state.services.has(name)) return noSuchService(name);
  return accepted(withService(state, name, null));
}

function noSuchService(name: string): Verdict {
  return refused(
    "BAD_ARGUMENT",
    `there is no service ${name}; \`mycelium service list\` shows them`,
  );
}

/**
 * Sets or removes a service. The network keeps the files that services need, and no others, for one holder, because many
 * services can have the same program. Whoever deploys holds a file for `service-NAME` until it is recorded here.
 */
function withService(state: SystemState, name: string, record: ServiceRecord | null): SystemState {
  const services =
    record === null ? withoutEntry(state.services, name) : withEntry(state.services, name, record);
  const needed = new Set(
    [...services.values()].flatMap(({ file, previous }) => [file, previous?.file]),
  );
  const files = new Map<string, FileRecord>();
  for (const [file, held] of state.files) {
    const others = withoutEntry(held.holders, `service-${name}`);
    const holders = needed.has(file)
      ? withEntry(others, SERVICES_HOLDER, COPIES)
      : withoutEntry(others, SERVICES_HOLDER);
    if (holders.size > 0) files.set(file, { ...held, holders });
  }
  return { ...state, files, services };
}
