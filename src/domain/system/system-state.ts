/**
 * The state of shard `system`: members, tokens, decisions, rollouts, shards and files. It is immutable; only `apply`
 * computes the next state, the same on every replica. The first state follows from the genesis document. Equal states
 * have equal bytes.
 */

import { asGroupId, asLogIndex, asReplicaId, EMPTY_BYTES, type NodeId } from "../../base/index.ts";
import { digestShape } from "../chunks/index.ts";
import {
  deterministicCbor,
  GRANT_CHAIN_SIZE_BYTES_MAX,
  genesisGrantChain,
  genesisMember,
  grantChainCodec,
  type Network,
  networkIdShape,
  nodeClassShape,
  nodeIdShape,
  nodeRoleShape,
  signedPartShape,
  sqlTokenModeShape,
  tierShape,
  timeShape,
} from "../identity/index.ts";
import {
  added,
  bytes,
  decodeCbor,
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
import {
  AUTHORITY_SIZE_BYTES_MAX,
  groupIdShape,
  makerShape,
  SHARD_COPIES_MAX,
  SHARD_TABLES_MAX,
  serviceFields,
  serviceNameShape,
} from "./commands.ts";
import {
  LEFT_MAX,
  lineageShape,
  MEMBERS_MAX,
  type Member,
  type MemberList,
  memberFields,
  revokedReasonShape,
} from "./member.ts";
import { programProofShape } from "./program-proof.ts";

export const STATE_SIZE_BYTES_MAX = 25_165_824;
const MANY = 1_000_000;
const partShape = signedPartShape(65_536);

/** A node's last applied command, so that none is applied twice. `mark`: the beginning of its signature. */
const lastShape = object({ seq: timeShape, mark: bytes(64) });
export type LastCommand = TypeOf<typeof lastShape>;
export const NO_COMMAND: LastCommand = { seq: 0, mark: new Uint8Array(0) };

/** A member with the fields that only this shard needs. */
const recordShape = object({
  ...memberFields,
  /** Its encoded grant chain, to repeat a lost answer to a new node. */
  grant: bytes(GRANT_CHAIN_SIZE_BYTES_MAX),
  /** Id of the token with which it joined; empty for founders. */
  tokenId: text(64),
  /** The validator that created the token; empty for founders. */
  sponsor: added(text(64), ""),
  /** Validators that have voted for its removal. */
  unwantedBy: list(nodeIdShape, MEMBERS_MAX),
  last: lastShape,
});
export type MemberRecord = TypeOf<typeof recordShape>;

/** `sponsor`: the validator that created the token, which is only valid while that node is a validator. */
const originFields = {
  sponsor: nodeIdShape,
  createdAtMs: timeShape,
  madeWith: optional(makerShape),
};
const joinTokenShape = object({
  kind: oneOf("join"),
  /** Public key for the secret in the token. */
  key: bytes(32, 32),
  /** The sponsor's signed statement for whoever has the key. */
  voucher: partShape,
  class: nodeClassShape,
  role: nodeRoleShape,
  tier: tierShape,
  usesLeft: integer(),
  expiresAtMs: timeShape,
  ...originFields,
});
export type JoinTokenRecord = TypeOf<typeof joinTokenShape>;
/** A client's token. It is verified by its signature; this record serves to list and revoke it. */
const sqlTokenShape = object({
  kind: oneOf("sql"),
  mode: sqlTokenModeShape,
  /** Unix milliseconds; null if it does not expire. */
  expiresAtMs: nullable(timeShape),
  isRevoked: flag,
  ...originFields,
});
export type SqlTokenRecord = TypeOf<typeof sqlTokenShape>;
export type TokenRecord = JoinTokenRecord | SqlTokenRecord;
const kindShape = object({ kind: oneOf("join", "sql") });
const tokenShape: Shape<TokenRecord> = (value, path) =>
  kindShape(value, path).kind === "join" ? joinTokenShape(value, path) : sqlTokenShape(value, path);

const revokedShape = object({ reason: revokedReasonShape, atMs: timeShape, last: lastShape });
export type RevokedRecord = TypeOf<typeof revokedShape>;

/** A signed statement of a decision (`domain/trust`) with the time of its log entry. */
const sayingShape = object({
  seq: integer(1),
  operation: integer(1),
  part: partShape,
  atMs: timeShape,
});
export type LoggedSaying = TypeOf<typeof sayingShape>;

const revisionFields = { operation: integer(1), revision: integer(1) };
const revisionShape = object(revisionFields);
/** A revision of a plan, to which a claim or change refers. */
export type PlanRevision = TypeOf<typeof revisionShape>;

/** A map as a list of keys and values, in its own order. */
function map<K, V>(key: Shape<K>, value: Shape<V>, sizeMax: number): Shape<ReadonlyMap<K, V>> {
  const entry = (pair: unknown, path: string): [K, V] => {
    const [first, second] = list((one) => one, 2)(pair, path);
    return [key(first, path), value(second, path)];
  };
  return mapped(list(entry, sizeMax), (entries) => new Map(entries));
}

/** A file that members keep for the network; see `domain/chunks`. */
const fileShape = object({
  /** The name that people see. */
  name: text(255),
  sizeBytes: integer(),
  addedAtMs: timeShape,
  /** The number of copies that each holder wants. */
  holders: map(text(64), integer(1), MANY),
});
export type FileRecord = TypeOf<typeof fileShape>;

/** A shard: a set of tables with its own Raft group. */
const shardShape = object({
  group: groupIdShape,
  /** Table names in lower case, because SQLite ignores case. Empty for `main`, which has all other tables. */
  tables: list(text(128), SHARD_TABLES_MAX),
  /** Number of nodes that have it; null for all. */
  copies: nullable(integer(1, SHARD_COPIES_MAX)),
  /** These nodes; empty if all have it. */
  nodes: list(nodeIdShape, SHARD_COPIES_MAX),
  /** The replica that creates the group, for which the others wait; null if the network started with it. */
  founder: nullable(mapped(text(128), asReplicaId)),
});
export type ShardRecord = TypeOf<typeof shardShape>;
const FIRST_SHARDS: ReadonlyMap<string, ShardRecord> = new Map([
  ["main", { group: asGroupId("main"), tables: [], copies: null, nodes: [], founder: null }],
]);

/** A program that the network runs; see `service-rules.ts`. */
const serviceShape = object({
  ...serviceFields,
  /** Proof that the validator `deployer` has deployed `file`. */
  proof: programProofShape,
  deployer: nodeIdShape,
  /** The version before this one; null if there was none, or after going back. */
  previous: nullable(
    object({
      ...{ file: digestShape, proof: programProofShape, deployer: nodeIdShape },
      // Unknown if a release recorded it that kept the present ones.
      memoryBytes: optional(serviceFields.memoryBytes),
      settings: optional(serviceFields.settings),
    }),
  ),
  deployedAtMs: timeShape,
  isStopped: flag,
  /** Why the network went back to this version by itself; empty if it did not. */
  fault: text(1_000),
});
export type ServiceRecord = TypeOf<typeof serviceShape>;

/** The last replacement of the isolation key. `hash` is empty if there was none. */
const isolationShape = object({ hash: bytes(32), atMs: timeShape, untilMs: timeShape });
const FIRST_ISOLATION = { hash: EMPTY_BYTES, atMs: 0, untilMs: 0 };

const stateShape = object({
  network: networkIdShape,
  lineage: lineageShape,
  nodeCountMax: nullable(integer()),
  members: map(nodeIdShape, recordShape, MEMBERS_MAX),
  revoked: map(nodeIdShape, revokedShape, MEMBERS_MAX + LEFT_MAX),
  /** By id; see `tokenIdOf`. */
  tokens: map(text(64), tokenShape, MANY),
  lastOperation: integer(),
  /** The statements of the latest decisions. */
  sayings: list(sayingShape, MANY),
  /** The latest plan, encoded; null if there was none yet. */
  rollout: nullable(object({ ...revisionFields, plan: bytes(MANY * 8) })),
  /** Digests of the latest plans. */
  planned: list(text(64), MANY),
  /** The latest report of each node in a rollout, encoded. */
  reports: map(nodeIdShape, bytes(65_536), MEMBERS_MAX),
  /** The signed files of the latest release, with which nodes without Internet can verify it. */
  releaseFiles: map(text(1_024), bytes(STATE_SIZE_BYTES_MAX), MANY),
  /** By the SHA-256 of their manifests. */
  files: added(map(digestShape, fileShape, MANY), new Map()),
  /** By name. */
  shards: added(map(text(64), shardShape, MANY), FIRST_SHARDS),
  /** Number of shards that were ever created besides `main`. */
  shardCount: added(integer(), 0),
  services: added(map(serviceNameShape, serviceShape, MANY), new Map()),
  /** Certificate of the authority for HTTPS; empty if there is none yet. */
  authority: added(bytes(AUTHORITY_SIZE_BYTES_MAX), EMPTY_BYTES),
  isolation: added(isolationShape, FIRST_ISOLATION),
});
export type SystemState = TypeOf<typeof stateShape>;

export function encodeState(state: SystemState): Uint8Array {
  return deterministicCbor(state);
}

/** Throws MALFORMED. */
export function decodeState(encoded: Uint8Array): SystemState {
  return stateShape(decodeCbor(encoded), "state");
}

export function genesisState(network: Network): SystemState {
  const { nodeCountMax, nodes, timeMs } = network.genesis;
  const members = nodes.map(({ id }): readonly [NodeId, MemberRecord] => {
    const found = genesisMember(network, id);
    const record: MemberRecord = {
      ...{ name: "", addresses: [], apiAddresses: [], multiaddrs: [] },
      ...{ validatorWeight: 1, version: "" },
      id,
      class: found?.class ?? "hypha",
      role: found?.role ?? null,
      tier: found?.tier ?? 2,
      state: "active",
      replicaLife: 0,
      joinedAtMs: timeMs,
      grant: grantChainCodec.encode(genesisGrantChain(id)),
      tokenId: "",
      sponsor: "",
      unwantedBy: [],
      last: NO_COMMAND,
    };
    return [id, record];
  });
  return {
    network: network.id,
    lineage: "",
    nodeCountMax,
    members: new Map(members),
    revoked: new Map(),
    tokens: new Map(),
    lastOperation: 0,
    sayings: [],
    rollout: null,
    planned: [],
    reports: new Map(),
    releaseFiles: new Map(),
    files: new Map(),
    shards: FIRST_SHARDS,
    shardCount: 0,
    services: new Map(),
    authority: EMPTY_BYTES,
    isolation: FIRST_ISOLATION,
  };
}

/** The record of a node that is a validator now; else undefined. */
export function validatorIn(state: SystemState, node: NodeId): MemberRecord | undefined {
  const member = state.members.get(node);
  return member?.role === "validator" && member.state === "active" ? member : undefined;
}

/** Whether an SQL token with a valid signature was revoked. */
export function isSqlTokenRevoked({ tokens }: SystemState, id: string): boolean {
  const token = tokens.get(id);
  return token?.kind === "sql" && token.isRevoked;
}

export function memberListOf(state: SystemState, asOf: number): MemberList {
  return {
    lineage: state.lineage,
    members: [...state.members.values()].map(publicPart),
    revoked: [...state.revoked].map(([id, { reason }]) => ({ id, reason })),
    asOf: asLogIndex(asOf),
  };
}

function publicPart(record: MemberRecord): Member {
  const { grant, last, sponsor, tokenId, unwantedBy, ...member } = record;
  return member;
}

export function withEntry<K, V>(map: ReadonlyMap<K, V>, key: K, value: V): ReadonlyMap<K, V> {
  return new Map(map).set(key, value);
}

export function withoutEntry<K, V>(map: ReadonlyMap<K, V>, key: K): ReadonlyMap<K, V> {
  const copy = new Map(map);
  copy.delete(key);
  return copy;
}
