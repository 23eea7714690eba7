/**
 * The answer of `GET /v1/status`, which `mycelium status --json` prints unchanged. Scripts read it, so fields may be
 * added but never renamed or removed; index.ts says how.
 */

import { asNetworkId, type NetworkId } from "../../base/index.ts";
import { nodeClassShape, nodeRoleShape, tierShape } from "../identity/index.ts";
import {
  added,
  finite,
  flag,
  integer,
  list,
  mapped,
  nullable,
  object,
  oneOf,
  optional,
  type Shape,
  type TypeOf,
  text,
} from "../wire/index.ts";
import { nodeIdShape, updateStatusShape } from "./update.ts";

const NODES_MAX = 10_000;
const GROUPS_MAX = 1_000;
const REPLICAS_MAX = 1_000;
const PROBLEMS_MAX = 100;
const ADDRESSES_MAX = 32;

const LINE_LENGTH_MAX = 1_000;

const line = text(LINE_LENGTH_MAX);
const networkIdShape: Shape<NetworkId> = mapped(text(64), asNetworkId);

/**
 * The node's phase between start and stop. It serves clients in `handoff`, when no managers run yet, in `monitoring`, while they
 * do, and in `fallback`, when they are gone. `stopping`: after SIGTERM or `POST /v1/stop`.
 */
const nodeStateShape = oneOf(
  "bootstrap",
  "discovery",
  "registration",
  "handoff",
  "monitoring",
  "fallback",
  "stopping",
);

/** Until when others do the node's work, because somebody wants to switch it off; absent for all other nodes. */
const drainedShape = optional(integer());

/** The node's name for people: NODE_NAME, else the host name; with a number if another node has it. */
const nameShape = added(text(253), "");

const selfShape = object({
  id: nodeIdShape,
  name: nameShape,
  class: nodeClassShape,
  role: nodeRoleShape,
  tier: tierShape,
  /** Weight of the node's vote in shard `main`; 0 when it does not vote. */
  voteWeight: integer(),
  version: text(64),
  uptimeMs: integer(),
  state: nodeStateShape,
  drainedUntilMs: drainedShape,
});

/**
 * The addresses on which this node listens, as "host:port"; `sqlUrl` is the URL for clients on this machine, `urls` are those
 * for others.
 */
const listenShape = object({
  sqlUrl: line,
  urls: added(list(line, ADDRESSES_MAX), []),
  http: line,
  peer: line,
  gossip: nullable(line),
});

/** Another member. How far its replicas are is in `raft.groups`. */
const peerShape = object({
  id: nodeIdShape,
  name: nameShape,
  class: nodeClassShape,
  role: nodeRoleShape,
  tier: tierShape,
  voteWeight: integer(),
  /** `alive`: the node answers, but there is no link to it, because the network is large. */
  link: oneOf("connecting", "up", "down", "alive"),
  addresses: list(line, ADDRESSES_MAX),
  version: nullable(text(64)),
  roundTripMs: nullable(finite),
  /** Milliseconds since the link went down; null while it is up. */
  unseenMs: nullable(integer()),
  lastError: nullable(line),
  drainedUntilMs: drainedShape,
});

const replicaShape = object({
  node: nodeIdShape,
  /** Weight of its vote; 0 for a learner. */
  weight: integer(),
  voter: flag,
  /**
   * The last entry that the replica is known to have, and how many it lacks; null when this node does not know,
   * because it does not lead.
   */
  match: nullable(integer()),
  lag: nullable(integer()),
});

const groupShape = object({
  id: text(64),
  /** This node's role in the group. */
  role: oneOf("leader", "follower", "candidate", "learner"),
  leader: nullable(nodeIdShape),
  term: integer(),
  commit: integer(),
  applied: integer(),
  last: integer(),
  replicas: list(replicaShape, REPLICAS_MAX),
});

const raftShape = object({
  /** Leader of shard `main`; null while there is none. */
  leader: nullable(nodeIdShape),
  term: integer(),
  groups: list(groupShape, GROUPS_MAX),
});

const shardShape = object({
  name: text(64),
  applied: integer(),
  /** Entries that are committed but not applied here yet. */
  lag: integer(),
  sizeBytes: integer(),
  /** Why writes are refused; null while they are accepted. */
  readOnly: nullable(line),
});

const storeShape = object({
  /** Last applied entry of shard `main`. */
  applied: integer(),
  lag: integer(),
  shards: list(shardShape, GROUPS_MAX),
  stateDirectory: text(4_096),
  diskFreeBytes: nullable(integer()),
});

const sporesShape = object({
  /**
   * Where this node's knowledge of the others comes from: `primary` is the network's leader, `latent` what nodes said
   * of themselves.
   */
  authority: oneOf("primary", "seed", "latent", "cached", "none"),
  /** Number of signed node records that are known. */
  latent: integer(),
  /** Number of node records in the file on disk. */
  cached: integer(),
  /** Number of gossip connections. */
  gossipPeers: integer(),
  seeds: list(
    object({
      name: text(2_048),
      writable: flag,
      /** Milliseconds since the last successful read or write; null when there was none. */
      ageMs: nullable(integer()),
      problem: nullable(line),
    }),
    ADDRESSES_MAX,
  ),
});

/** A problem: what is wrong, why, and what to do. A `fault` makes the node unhealthy, a `notice` does not. */
export const problemShape = object({
  severity: oneOf("notice", "fault"),
  what: line,
  why: line,
  todo: line,
});

/** The settings that the network gave this node: a digest, whether they are on trial, and the last that it refused. */
const settingsShape = object({
  digest: text(64),
  isOnTrial: flag,
  /** The names of the settings that have no effect, because the node has its own values for them. */
  outweighed: added(list(text(100), 100), []),
  refused: nullable(object({ digest: text(64), reason: line })),
});

export const statusShape = object({
  node: selfShape,
  network: object({ id: networkIdShape, name: text(256) }),
  listen: listenShape,
  raft: raftShape,
  store: storeShape,
  peers: list(peerShape, NODES_MAX),
  spores: sporesShape,
  memoryBytes: integer(),
  /** Absent in answers of old agents without updates. */
  update: optional(updateStatusShape),
  settings: optional(settingsShape),
  /** The node that runs the managers; null if none does. */
  managers: added(nullable(nodeIdShape), null),
  /** Absent in answers of old agents without services. */
  services: optional(
    object({
      /** The services that this node runs. */
      here: list(text(64), 1_000),
      /** The reason why this machine cannot confine services and so runs none; null if it can. */
      obstacle: nullable(line),
    }),
  ),
  /** True exactly when no problem is a `fault`. */
  healthy: flag,
  problems: list(problemShape, PROBLEMS_MAX),
});

/** Limit for the faults in a summary. Without it a hostile node could hide the faults of others among its own. */
export const SUMMARY_FAULTS_MAX = 10;

/** A node's summary of its own state. The counters begin at 0 when it starts. */
export const summaryShape = object({
  node: selfShape,
  settings: optional(settingsShape),
  faults: list(problemShape, SUMMARY_FAULTS_MAX),
  /** Number of the last entry for the audit log; 0 if there was none since the start. */
  lastAct: integer(),
  memoryBytes: integer(),
  diskFreeBytes: nullable(integer()),
  storedBytes: integer(),
  cpuMs: finite,
  /** SQL requests of clients, and the time that they took in all. */
  requests: finite,
  requestsMs: finite,
  /** The bytes that were sent to other nodes. */
  sentBytes: finite,
});

export type Summary = TypeOf<typeof summaryShape>;
export type Status = TypeOf<typeof statusShape>;
export type Problem = TypeOf<typeof problemShape>;
export type PeerStatus = Status["peers"][number];
export type GroupStatus = Status["raft"]["groups"][number];
export type NodeState = Status["node"]["state"];

/** A problem that makes the node unhealthy. Long texts are truncated. */
export function fault(what: string, why: string, todo: string): Problem {
  return { severity: "fault", what: cut(what), why: cut(why), todo: cut(todo) };
}

/** A problem that leaves the node healthy. */
export function notice(what: string, why: string, todo: string): Problem {
  return { ...fault(what, why, todo), severity: "notice" };
}

/** Tells people of a problem on a node when it begins and when it is over. Without a reason it is only a message. */
export function alertText({
  isOver,
  node,
  todo,
  what,
  why,
}: Omit<Problem, "severity"> & { readonly node: string; readonly isOver: boolean }): string {
  if (why === "") return `✓ ${node}: ${what}`;
  return isOver ? `✓ ${node}: over: ${what}` : `✗ ${node}: ${what}: ${why}. Do: ${todo}`;
}

function cut(text: string): string {
  return text.slice(0, LINE_LENGTH_MAX);
}
