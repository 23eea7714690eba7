/**
 * The commands of shard `system`, each as a row with its content and its description for people. A node signs its commands
 * with its key, for this network, and with a number that it uses only once. So a leader can order and delay commands, but
 * cannot invent, change or repeat them.
 */

import { asGroupId, type GroupId, type NetworkId, type NodeId } from "../../base/index.ts";
import { digestShape, fileNameShape, holderShape } from "../chunks/index.ts";
import {
  type NodeKey,
  networkIdShape,
  nodeIdShape,
  type SignedPart,
  sign,
  signedPartShape,
  sqlTokenModeShape,
  tagged,
  timeShape,
  verifyOfNode,
} from "../identity/index.ts";
import { PLAN_SIZE_BYTES_MAX, REPORT_SIZE_BYTES_MAX } from "../update/index.ts";
import {
  bytes,
  type CborValue,
  decodeCbor,
  encodeCbor,
  flag,
  integer,
  list,
  malformed,
  mapped,
  matching,
  nullable,
  object,
  oneOf,
  optional,
  record,
  type Shape,
  type TypeOf,
  text,
} from "../wire/index.ts";
import { announcementShape } from "./member.ts";
import { programProofShape } from "./program-proof.ts";

const PURPOSE = "system command";
const STATEMENT_SIZE_MAX = 1_024;
const SAYING_SIZE_MAX = 65_536;
/** Size limit of a release's signed files together, which are metadata and chunk indexes. */
export const RELEASE_FILES_SIZE_BYTES_MAX = 6_291_456;
const RELEASE_FILES_MAX = 1_000;
/** Size limit of a command. The largest one has a release's files, and fits into one log entry. */
export const COMMAND_SIZE_BYTES_MAX = RELEASE_FILES_SIZE_BYTES_MAX + 262_144;

const tokenIdShape = matching(/^[0-9a-f]{16}$/, 16, "a token's id");
/** The operator's token with which another one was asked for, and the node that has signed it. */
export const makerShape = object({ id: tokenIdShape, issuer: nodeIdShape });
export type Maker = TypeOf<typeof makerShape>;
/** A shard's name becomes a part of file names and of requests between nodes. */
export const SHARD_NAME = /^[a-z][a-z0-9_]{0,29}$/;
const shardNameShape = matching(
  SHARD_NAME,
  30,
  "a shard's name: small letters, digits and _, a letter first",
);
export const groupIdShape: Shape<GroupId> = mapped(
  matching(/^[a-z][a-z0-9_]*(\.[1-9][0-9]*)?$/, 48, "a shard's group"),
  asGroupId,
);
const TABLE_NAME_LENGTH_MAX = 128;
export const SHARD_TABLES_MAX = 256;
/** A group has at most this many voters. */
export const SHARD_COPIES_MAX = 7;
/** A node that is away for longer should leave. */
export const DRAIN_MS_MAX = 30 * 86_400_000;
export const SERVICE_NAME = /^[a-z][a-z0-9-]{0,21}$/;
export const serviceNameShape = matching(
  SERVICE_NAME,
  22,
  "a service's name: at most 22 small letters, digits and -, a letter first",
);
/**
 * Where a service answers: "/shop/api" with all below, "/" for what nobody else answers, or "shop.example.org". The last word
 * of a host name has a letter, so that it is no IP address, by which clients reach the node itself.
 */
export const SERVICE_ROUTE =
  /^(\/|(\/[\w.~-]{1,64}){1,8}|([a-z0-9-]{1,63}\.){1,8}(?=[0-9-]*[a-z])[a-z0-9-]{2,63})$/;
const routeShape = matching(SERVICE_ROUTE, 576, "a route: a path or a host name in small letters");
export const AUTHORITY_SIZE_BYTES_MAX = 2_048;
const authorityShape = bytes(AUTHORITY_SIZE_BYTES_MAX);
/** The fields of a service, both in the command that deploys it and in its record. */
export const serviceFields = {
  file: digestShape,
  /** On how many nodes it runs; null for all. */
  instances: nullable(integer(1, 7)),
  memoryBytes: integer(16 * 1_048_576, 64 * 1_073_741_824),
  route: routeShape,
  /** The settings that the program gets, by name. */
  settings: record(text(4_096), 64),
};
const revisionShape = object({ operation: integer(1), revision: integer(1) });
const nothingShape = object({});

const SAID = {
  /** A new node asks to be a member, with its announcement and a join statement signed by a token's key. */
  join: object({
    redemption: signedPartShape(STATEMENT_SIZE_MAX),
    tokenKey: bytes(32, 32),
    announcement: announcementShape,
  }),
  /** A member's addresses, version or other facts about it have changed. */
  announce: announcementShape,
  /** A member leaves the network. */
  leave: nothingShape,
  /** A member has lost its log and continues as a new replica. */
  beginLife: nothingShape,
  /** A validator votes for removing a member. */
  remove: object({ node: nodeIdShape }),
  /** A member that leaves or is being removed is no longer in any Raft group. */
  letGo: object({ node: nodeIdShape }),
  /** A member gets another role, with this statement about its key in its new grant. */
  appoint: object({ node: nodeIdShape, voucher: signedPartShape(STATEMENT_SIZE_MAX) }),
  /** Others do the node's work from now on, for at most this time. */
  drain: object({ node: nodeIdShape, forMs: integer(1, DRAIN_MS_MAX) }),
  /** Ends that. */
  resume: object({ node: nodeIdShape }),
  /** A join token, with the validator's statement for its key. */
  invite: object({
    voucher: signedPartShape(STATEMENT_SIZE_MAX),
    uses: integer(1, 1_000),
    madeWith: optional(makerShape),
  }),
  /** A token for clients was created. From now on it is listed and can be revoked. */
  noteSqlToken: object({
    id: tokenIdShape,
    mode: sqlTokenModeShape,
    expiresAtMs: nullable(timeShape),
    madeWith: optional(makerShape),
  }),
  /** The certificate of the authority for HTTPS, in place of `before`; empty for the first one. */
  setAuthority: object({ certificate: authorityShape, before: authorityShape }),
  /**
   * Replaces the isolation key by the one with this hash; only nodes have the key itself. Nodes that are away until `untilMs` must
   * join anew.
   */
  renewIsolation: object({ hash: bytes(32, 32), untilMs: timeShape }),
  /** Revokes a join token or an SQL token. */
  withdrawToken: object({ id: tokenIdShape }),
  /** A signed statement in a decision (`domain/trust`). */
  decide: object({ saying: signedPartShape(SAYING_SIZE_MAX) }),
  /** A new rollout after the one with operation `after`; 0 for the first. */
  plan: object({ plan: bytes(PLAN_SIZE_BYTES_MAX), after: integer() }),
  /** The next state of a rollout, if it has not changed since revision `at`. */
  stepPlan: object({ plan: bytes(PLAN_SIZE_BYTES_MAX), at: revisionShape }),
  /** A node's progress in a rollout. With `at` it restarts to switch, which is only accepted if the plan has not changed. */
  report: object({ report: bytes(REPORT_SIZE_BYTES_MAX), at: nullable(revisionShape) }),
  /** Replaces the signed files of releases. */
  keepRelease: object({
    files: list(
      object({ path: text(1_024), content: bytes(RELEASE_FILES_SIZE_BYTES_MAX) }),
      RELEASE_FILES_MAX,
    ),
  }),
  /** Holds a file: this many members keep it for `holder`. Its name is that of the first holder. */
  holdFile: object({
    ...{ file: digestShape, name: fileNameShape, sizeBytes: integer(), holder: holderShape },
    copies: integer(1, 1_000),
  }),
  /** `holder` no longer needs the file. */
  dropFile: object({ file: digestShape, holder: holderShape }),
  /** Creates a shard for these tables. It is stored on `copies` nodes, including `nodes`; null for all nodes. */
  makeShard: object({
    name: shardNameShape,
    tables: list(text(TABLE_NAME_LENGTH_MAX), SHARD_TABLES_MAX),
    copies: nullable(integer(1, SHARD_COPIES_MAX)),
    nodes: list(nodeIdShape, SHARD_COPIES_MAX),
  }),
  dropShard: object({ group: groupIdShape }),
  moveShard: object({ group: groupIdShape, from: nodeIdShape, to: nodeIdShape }),
  /** Changes the number of nodes that have a shard. */
  copyShard: object({ group: groupIdShape, copies: integer(1, SHARD_COPIES_MAX) }),
  /** A new service, or a new version or other settings of one. `file`: its program, which the network holds already. */
  deployService: object({ name: serviceNameShape, ...serviceFields, proof: programProofShape }),
  stopService: object({ name: serviceNameShape, isStopped: flag }),
  /** Goes back from version `file` to the one before it. `fault`: why, for people; empty if a person wanted it. */
  revertService: object({ name: serviceNameShape, file: digestShape, fault: text(1_000) }),
  removeService: object({ name: serviceNameShape }),
} satisfies Record<string, Shape<unknown>>;

export type CommandType = keyof typeof SAID;
export type Said<T extends CommandType> = TypeOf<(typeof SAID)[T]>;
export const COMMAND_TYPES = Object.keys(SAID) as readonly CommandType[];

/** A command's description after "Cannot" in error messages. */
export const ACTIONS: Readonly<Record<CommandType, string>> = {
  join: "join",
  announce: "announce this node",
  leave: "leave",
  beginLife: "begin anew as an empty replica",
  remove: "remove the node",
  letGo: "let the node go",
  appoint: "change the node's role",
  drain: "drain the node",
  resume: "take the node back into use",
  invite: "create a join token",
  noteSqlToken: "create the token",
  setAuthority: "change the authority for HTTPS",
  renewIsolation: "replace the key that all nodes share",
  withdrawToken: "revoke the token",
  decide: "record a vote",
  plan: "plan the rollout",
  stepPlan: "change the rollout",
  report: "report to the rollout",
  keepRelease: "keep the release's files",
  holdFile: "keep the file",
  dropFile: "let go of the file",
  makeShard: "create the shard",
  dropShard: "drop the shard",
  moveShard: "move the shard",
  copyShard: "change the shard's copies",
  deployService: "deploy the service",
  stopService: "stop or start the service",
  revertService: "go back to the service's previous version",
  removeService: "remove the service",
};

export type Command = {
  readonly [T in CommandType]: {
    readonly network: NetworkId;
    readonly author: NodeId;
    /** Must be higher than the numbers of the author's earlier commands. */
    readonly seq: number;
    readonly type: T;
    readonly said: Said<T>;
  };
}[CommandType];

const headShape = object({
  network: networkIdShape,
  author: nodeIdShape,
  seq: timeShape,
  type: oneOf(...COMMAND_TYPES),
});

export function signCommand<T extends CommandType>(
  key: NodeKey,
  command: {
    readonly network: NetworkId;
    readonly seq: number;
    readonly type: T;
    readonly said: Said<T>;
  },
): SignedPart {
  const { network, seq, type, said } = command;
  const payload = encodeCbor({
    ...{ network, author: key.nodeId, seq, type },
    said: said as CborValue,
  });
  return { payload, signature: sign(key, tagged(PURPOSE, payload)) };
}

/** Throws MALFORMED. Does not verify the signature. */
export function decodeCommand(payload: Uint8Array): Command {
  if (payload.length > COMMAND_SIZE_BYTES_MAX) throw malformed("command", "a shorter one", payload);
  const decoded = decodeCbor(payload);
  const head = headShape(decoded, "command");
  const { said } = object({ said: SAID[head.type] as Shape<unknown> })(decoded, head.type);
  return { ...head, said } as Command;
}

export function isSignedByAuthor({ author }: Pick<Command, "author">, part: SignedPart): boolean {
  return verifyOfNode(author, tagged(PURPOSE, part.payload), part.signature);
}
