/** A member of the network, and the encoding of member lists. */

import { asLogIndex, equalBytes } from "../../base/index.ts";
import {
  addressShape,
  nodeClassShape,
  nodeIdShape,
  nodeRoleShape,
  tierShape,
  timeShape,
} from "../identity/index.ts";
import { VALIDATOR_WEIGHT_MAX } from "../trust/index.ts";
import {
  added,
  codec,
  encodeCbor,
  integer,
  list,
  malformed,
  mapped,
  matching,
  object,
  oneOf,
  optional,
  type Shape,
  type TypeOf,
  text,
} from "../wire/index.ts";

/** Limit for members and removed keys together; removed keys are kept for ever. */
export const MEMBERS_MAX = 4_000;
/** Limit for nodes that left; the oldest are dropped first. */
export const LEFT_MAX = 1_000;
export const MEMBER_LIST_SIZE_BYTES_MAX = 16_777_216;
const ADDRESSES_MAX = 16;
/** Characters in all addresses of a member together, because every node stores and sends them. */
export const ADDRESSES_LENGTH_MAX = 2_048;

const announcementFields = {
  /** The node's name for people: NODE_NAME or the host name. Empty, or unique in the network (`nameFor`). */
  name: matching(/^[!-~]*$/, 253, "a host name"),
  /** "host:port" of P2P_PORT, best first. */
  addresses: list(addressShape, ADDRESSES_MAX),
  /** "host:port" of PORT, best first, for new nodes and SQL clients. */
  apiAddresses: list(addressShape, ADDRESSES_MAX),
  /** libp2p multiaddrs for gossip; empty if it takes no part. */
  multiaddrs: list(addressShape, ADDRESSES_MAX),
  validatorWeight: integer(1, VALIDATOR_WEIGHT_MAX),
  /** Version of Mycelium. */
  version: matching(/^[0-9A-Za-z.+-]*$/, 64, "a version"),
};
const anyAnnouncement = object(announcementFields);
/** A node's description of itself, which can change with every start. */
export type Announcement = TypeOf<typeof anyAnnouncement>;

export const announcementShape: Shape<Announcement> = mapped(anyAnnouncement, (said, path) => {
  if (addressesLength(said) <= ADDRESSES_LENGTH_MAX) return said;
  throw malformed(path, `addresses of ${ADDRESSES_LENGTH_MAX} characters in all`, said);
});

export function addressesLength(said: Announcement): number {
  const { addresses, apiAddresses, multiaddrs } = said;
  return [...addresses, ...apiAddresses, ...multiaddrs].join("").length;
}

export const memberFields = {
  ...announcementFields,
  id: nodeIdShape,
  class: nodeClassShape,
  role: nodeRoleShape,
  tier: tierShape,
  /**
   * A node that leaves or is being removed stays on the list until it is out of every Raft group, because a group may
   * need its vote. `removing`: until then it has no other rights.
   */
  state: oneOf("active", "leaving", "removing"),
  /** Number of its replica life, which increases when its log is lost. */
  replicaLife: integer(0, 1_000_000),
  joinedAtMs: timeShape,
  /** A drained node is about to be switched off, and others do its work until then. Absent for all other nodes. */
  drainedUntilMs: optional(timeShape),
};
const memberShape = object(memberFields);
export type Member = TypeOf<typeof memberShape>;

/** Why a node is a member no more. `left`: may return with a new token. `removed`: never. */
export const revokedReasonShape = oneOf("left", "removed");

/**
 * The branch of the network: empty for the original one, else the node that continued alone after `mycelium recover`,
 * and when. Members of different branches take no data from each other. Missing in data of older versions.
 */
export const lineageShape = added(text(128), "");

export const memberListShape = object({
  lineage: lineageShape,
  members: list(memberShape, MEMBERS_MAX),
  revoked: list(object({ id: nodeIdShape, reason: revokedReasonShape }), MEMBERS_MAX + LEFT_MAX),
  /** The index in the log of `system` at which the list was valid. A higher index means a newer list. */
  asOf: mapped(integer(), asLogIndex),
});
export type MemberList = TypeOf<typeof memberListShape>;

/** Encodes the member list for nodes without a replica of `system`, and for the file on disk. */
export const memberListCodec = codec(memberListShape, "member list", MEMBER_LIST_SIZE_BYTES_MAX);

/** Domains of home and company networks. Nobody can own one of these names on the Internet. */
export const PRIVATE_DOMAINS = ["local", "lan", "home", "home.arpa", "internal", "fritz.box"];

/** Returns a node's host names in the private domains, under which clients can reach it, too. */
export function localNamesOf(name: string): readonly string[] {
  const [label = ""] = name.toLowerCase().split(".");
  const isName = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(label);
  return isName ? PRIVATE_DOMAINS.map((domain) => `${label}.${domain}`) : [];
}

/** Copies only the fields of an announcement, in the order in which they are encoded. */
export function announced(said: Announcement): Announcement {
  const { name, addresses, apiAddresses, multiaddrs, validatorWeight, version } = said;
  return { name, addresses, apiAddresses, multiaddrs, validatorWeight, version };
}

export function equalAnnouncements(a: Announcement, b: Announcement): boolean {
  return equalBytes(encodeCbor(announced(a)), encodeCbor(announced(b)));
}
