/**
 * Rules for shards: which ones exist, with which tables, and which nodes have them. `main` always exists and has all
 * tables that are not in another shard. The nodes for a shard with a limited number of copies are chosen here. When
 * one leaves, another takes its place, and new nodes get missing copies.
 */

import {
  asGroupId,
  calledNode,
  type GroupId,
  type NodeId,
  replicaOfNode,
} from "../../base/index.ts";
import type { Said } from "./commands.ts";
import { type Asked, accepted, refused, type Verdict } from "./refusal.ts";
import { isOfService } from "./service-rules.ts";
import {
  type MemberRecord,
  type ShardRecord,
  type SystemState,
  withEntry,
  withoutEntry,
} from "./system-state.ts";

/** Limit for shards, because each needs some files and timers on its nodes. */
const SHARDS_MAX = 256;
/** Names that a shard cannot have, besides `main`, because they have another meaning in commands. */
const RESERVED_NAMES: ReadonlySet<string> = new Set(["system", "all", "sqlite", "temp"]);
/** Tables that each shard has for itself, and no name at all. */
const RESERVED_TABLES = /^(sqlite_|_mycelium|pragma_|\s*$)/;

export function makeShard(state: SystemState, { author, said }: Asked<Said<"makeShard">>): Verdict {
  const { copies, name, nodes } = said;
  const tables = [...new Set(said.tables.map((table) => table.toLowerCase()))].sort();
  const problem = shardProblem(state, name, tables);
  if (problem !== null) return problem;
  const stranger = nodes.find((node) => !mayHold(state.members.get(node)));
  if (stranger !== undefined) return notAHolder(state, stranger);
  // The first node must be able to vote. The author is preferred, because it is certainly running.
  const others = leastLoaded(state).filter((node) => !nodes.includes(node));
  const candidates = [...nodes, ...others.filter((id) => id === author), ...others];
  const [founder] = candidates;
  if (founder === undefined) return notAHolder(state, author);
  const life = state.members.get(founder)?.replicaLife ?? 0;
  const shard: ShardRecord = {
    // Numbered, so that remains of a dropped shard with the same name are not mistaken for this one.
    group: asGroupId(`${name}.${state.shardCount + 1}`),
    tables,
    copies: copies === null ? null : Math.max(copies, nodes.length),
    nodes: copies === null ? [] : [founder, ...nodes.filter((node) => node !== founder)],
    founder: replicaOfNode(founder, life),
  };
  const shards = withEntry(state.shards, name, shard);
  return accepted(withHolders({ ...state, shards, shardCount: state.shardCount + 1 }));
}

function shardProblem(state: SystemState, name: string, tables: readonly string[]) {
  if (isOfService(name) && tables.length > 0) {
    return refused("BAD_ARGUMENT", `names like ${name} are for services; choose another`);
  }
  if (state.shards.has(name)) {
    return refused(
      "CONFLICT",
      `there is a shard ${name} already; \`mycelium shard list\` shows it`,
    );
  }
  if (RESERVED_NAMES.has(name)) return refused("BAD_ARGUMENT", `no shard can be called ${name}`);
  const reserved = tables.find((table) => RESERVED_TABLES.test(table));
  if (reserved !== undefined) {
    return refused("BAD_ARGUMENT", `no table of yours can be called "${reserved}"`);
  }
  if (state.shards.size >= SHARDS_MAX) {
    return refused("CONFLICT", `the network has ${SHARDS_MAX} shards, which is all it may have`);
  }
  for (const [other, shard] of state.shards) {
    const taken = tables.find((table) => shard.tables.includes(table));
    if (taken === undefined) continue;
    return refused("CONFLICT", `table ${taken} belongs to shard ${other}; a table is in one shard`);
  }
  return null;
}

export function dropShard(state: SystemState, { said }: Asked<Said<"dropShard">>): Verdict {
  const name = nameOfGroup(state, said.group);
  // Accept a repetition, because the first answer may have been lost.
  if (name === undefined) return accepted(state);
  if (name === MAIN_SHARD) {
    return refused("FORBIDDEN", "main cannot be dropped, because it has all other tables");
  }
  return accepted({ ...state, shards: withoutEntry(state.shards, name) });
}

export function moveShard(state: SystemState, { said }: Asked<Said<"moveShard">>): Verdict {
  const { from, group, to } = said;
  const name = nameOfGroup(state, group);
  const shard = name === undefined ? undefined : state.shards.get(name);
  if (name === undefined || shard === undefined) {
    return refused("CONFLICT", "the shard was dropped meanwhile");
  }
  if (shard.copies === null) {
    return refused("BAD_ARGUMENT", `every node holds shard ${name}: there is nowhere to move it`);
  }
  if (!shard.nodes.includes(from)) {
    return refused(
      "CONFLICT",
      `${called(state, from)} does not hold shard ${name}; \`mycelium shard list\` shows who does`,
    );
  }
  if (shard.nodes.includes(to)) {
    return refused("CONFLICT", `${called(state, to)} holds shard ${name} already`);
  }
  if (!mayHold(state.members.get(to))) return notAHolder(state, to);
  const nodes = shard.nodes.map((node) => (node === from ? to : node));
  return accepted({ ...state, shards: withEntry(state.shards, name, { ...shard, nodes }) });
}

export function copyShard(state: SystemState, { said }: Asked<Said<"copyShard">>): Verdict {
  const { copies, group } = said;
  const name = nameOfGroup(state, group);
  const shard = name === undefined ? undefined : state.shards.get(name);
  if (name === undefined || shard === undefined) {
    return refused("CONFLICT", "the shard was dropped meanwhile");
  }
  if (shard.copies === null) {
    return refused("BAD_ARGUMENT", `every node holds shard ${name}, also those that join later`);
  }
  const shards = withEntry(state.shards, name, { ...shard, copies });
  return accepted(withHolders({ ...state, shards }));
}

function called({ members }: SystemState, node: NodeId): string {
  return calledNode(node, [...members.values()]);
}

function notAHolder(state: SystemState, node: NodeId) {
  return refused(
    "BAD_ARGUMENT",
    `${called(state, node)} cannot hold a shard: needed a validator of trust tier 0 or 1 that stays`,
  );
}

export const MAIN_SHARD = "main";

/** The name of a group's shard; undefined if it was dropped. */
export function nameOfGroup({ shards }: SystemState, group: GroupId): string | undefined {
  return [...shards].find(([, shard]) => shard.group === group)?.[0];
}

/** A shard's name for people, from the name of its group; see `makeShard`. */
export function nameOfShard(group: GroupId): string {
  return group.split(".", 1)[0] ?? group;
}

/** Whether a node should have a replica. */
export function holds({ copies, nodes }: ShardRecord, node: NodeId): boolean {
  return copies === null || nodes.includes(node);
}

/** Whether a node may have a shard with a limited number of copies, of which each must be reliable. */
function mayHold(member: MemberRecord | undefined): boolean {
  if (member === undefined || member.state !== "active") return false;
  return member.role === "validator" && member.class === "sclerotium" && member.tier <= 1;
}

export function isDrained({ members }: Pick<SystemState, "members">, node: NodeId): boolean {
  return members.get(node)?.drainedUntilMs !== undefined;
}

/** The nodes that may have a shard, those with the fewest shards first, and drained ones last. */
export function leastLoaded(state: Pick<SystemState, "members" | "shards">): readonly NodeId[] {
  const { members, shards } = state;
  const load = new Map<NodeId, number>();
  for (const { nodes } of shards.values()) {
    for (const node of nodes) load.set(node, (load.get(node) ?? 0) + 1);
  }
  const able = [...members.values()].filter(mayHold).map(({ id }) => id);
  const isOut = (node: NodeId) => Number(isDrained(state, node));
  return able.sort(
    (a, b) => isOut(a) - isOut(b) || (load.get(a) ?? 0) - (load.get(b) ?? 0) || (a < b ? -1 : 1),
  );
}

/**
 * Gives each shard its number of nodes after a change of members or shards: those that have it, then others, and drained ones
 * only if there are too few.
 */
export function withHolders(state: SystemState): SystemState {
  let next = state;
  for (const [name, shard] of state.shards) {
    if (shard.copies === null) continue;
    const able = shard.nodes.filter((node) => mayHold(state.members.get(node)));
    const kept = able.filter((node) => !isDrained(state, node));
    const others = leastLoaded(next).filter((node) => !able.includes(node));
    const candidates = [...kept, ...others.filter((node) => !isDrained(state, node)), ...able];
    const nodes = [...new Set(candidates)].slice(0, shard.copies);
    if (nodes.join() === shard.nodes.join()) continue;
    next = { ...next, shards: withEntry(next.shards, name, { ...shard, nodes }) };
  }
  return next;
}
