/** Joining a network, on the side of the new node: creates the request, and decrypts and checks the reply. */

import {
  concatBytes,
  type ErrorCode,
  equalBytes,
  MyceliumError,
  sha256,
} from "../../base/index.ts";
import {
  boxPublicKey,
  decodeNetwork,
  encodeJoinStatement,
  type Grant,
  isolationKeyHash,
  type JoinToken,
  type Network,
  type NodeKey,
  nodeKeyFromSeed,
  openBox,
  owned,
  signedPartShape,
  signJoinStatement,
  tagged,
  verifyGrant,
  verifyOfNode,
} from "../../domain/identity/index.ts";
import {
  type Announcement,
  announced,
  MEMBER_LIST_SIZE_BYTES_MAX,
  type MemberList,
  memberListShape,
  signCommand,
} from "../../domain/system/index.ts";
import {
  added,
  bytes,
  codec,
  list,
  nullable,
  object,
  type TypeOf,
  text,
} from "../../domain/wire/index.ts";

export interface JoinOptions {
  readonly token: JoinToken;
  /** The key this node will have. */
  readonly key: NodeKey;
  readonly announcement: Announcement;
  readonly protocolVersion: string;
  readonly minProtocolVersion: string;
  readonly wallMs: number;
  /** 32 fresh bytes from a source of secrets, for this attempt. */
  readonly replySecret: Uint8Array;
}

/** The state that a new node keeps until the reply arrives. */
export interface PendingEnrolment {
  /** The body for POST /enrol at one of the token's addresses. */
  readonly body: Uint8Array;
  readonly token: JoinToken;
  readonly key: NodeKey;
  readonly replySecret: Uint8Array;
  readonly joinPayload: Uint8Array;
}

/** Everything that a new member needs to run. */
export interface Enrolled {
  readonly network: Network;
  readonly isolationKey: Uint8Array;
  readonly renewedKey: Uint8Array | null;
  readonly encodedGrant: Uint8Array;
  readonly grant: Grant;
  readonly members: MemberList;
  readonly groups: readonly string[];
}

export function buildEnrolRequest(options: JoinOptions): PendingEnrolment {
  const { token, key, announcement, protocolVersion, minProtocolVersion, wallMs, replySecret } =
    options;
  const tokenKey = nodeKeyFromSeed(token.seed);
  const joinPayload = encodeJoinStatement({
    networkId: token.networkId,
    nodeId: key.nodeId,
    replyKey: boxPublicKey(replySecret),
    protocolVersion,
    wallMs,
  });
  const redemption = {
    payload: joinPayload,
    signature: signJoinStatement(tokenKey, joinPayload),
  };
  const command = signCommand(key, {
    network: token.networkId,
    seq: wallMs,
    type: "join",
    said: { redemption, tokenKey: tokenKey.publicKey, announcement: announced(announcement) },
  });
  const body = enrolRequestCodec.encode({ command, minProtocolVersion });
  return { body, token, key, replySecret, joinPayload };
}

/**
 * Decrypts the reply, and checks that it comes from a member of the token's network and makes this node a member.
 * Throws MALFORMED, WRONG_NETWORK or UNAUTHORIZED (the answer is not from a member).
 */
export function openEnrolReply(
  pending: PendingEnrolment,
  body: Uint8Array,
  nowMs: number,
): Enrolled {
  const reply = enrolReplyCodec.decode(body);
  const opened = openBox(pending.replySecret, ENROL_BOX_PURPOSE, reply.sealed);
  if (opened === null) throw refusal("UNAUTHORIZED", "the reply is not sealed for this node");
  const content = enrolContentCodec.decode(opened);
  const network = decodeNetwork(content.genesis);
  if (network.id !== pending.token.networkId) {
    throw refusal("WRONG_NETWORK", "the answer comes from another network than the token");
  }
  checkResponder(pending, reply, network, nowMs);
  const expected = network.genesis.isolationKeyHash;
  if (!equalBytes(isolationKeyHash(content.isolationKey), expected)) {
    throw refusal("UNAUTHORIZED", "the reply has the wrong isolation key");
  }
  return enrolled(pending, content, network, nowMs);
}

function checkResponder(
  pending: PendingEnrolment,
  reply: EnrolReply,
  network: Network,
  nowMs: number,
): void {
  const responder = verifyGrant(reply.grant, network, nowMs);
  if (!responder.ok) {
    throw refusal("UNAUTHORIZED", `the answer does not come from a member: ${responder.reason}`);
  }
  const signed = replySigned(pending.joinPayload, reply.sealed);
  if (!verifyOfNode(responder.grant.member, signed, reply.signature)) {
    throw refusal("UNAUTHORIZED", "the reply's signature is wrong");
  }
}

function enrolled(
  pending: PendingEnrolment,
  content: EnrolContent,
  network: Network,
  nowMs: number,
): Enrolled {
  const own = verifyGrant(content.grant, network, nowMs);
  if (!own.ok) throw refusal("UNAUTHORIZED", `the grant is not valid: ${own.reason}`);
  if (own.grant.member !== pending.key.nodeId) {
    throw refusal("UNAUTHORIZED", "the grant is for another node");
  }
  const { isolationKey, renewedKey, grant: encodedGrant, members, groups } = content;
  return { network, isolationKey, renewedKey, encodedGrant, grant: own.grant, members, groups };
}

function refusal(code: ErrorCode, reason: string): MyceliumError {
  return new MyceliumError(code, `Cannot join: ${reason}; check the token and the address`);
}

// The two messages by which a node joins over HTTP. Both are signed, and secrets are encrypted for the new node.

const ENROL_REQUEST_SIZE_BYTES_MAX = 32_768;
export const ENROL_REPLY_SIZE_BYTES_MAX = MEMBER_LIST_SIZE_BYTES_MAX + 1_048_576;
/** The purpose with which the reply's box is sealed. */
export const ENROL_BOX_PURPOSE = "enrol";
const GENESIS_MAX = 65_536;
const GRANT_MAX = 16_384;

const requestShape = object({
  /** The command `join`, signed with the new node's key. */
  command: signedPartShape(ENROL_REQUEST_SIZE_BYTES_MAX),
  minProtocolVersion: text(32),
});
export type EnrolRequest = TypeOf<typeof requestShape>;
const replyShape = object({
  /** An encoded `EnrolContent`, sealed to the joiner's reply key. */
  sealed: bytes(ENROL_REPLY_SIZE_BYTES_MAX),
  /** The responder's encoded grant. */
  grant: bytes(GRANT_MAX),
  /** The responder's node key over the join statement and the sealed part. */
  signature: bytes(64, 64),
});
type EnrolReply = TypeOf<typeof replyShape>;
const contentShape = object({
  genesis: owned(GENESIS_MAX),
  /** The isolation key with which the network was founded. */
  isolationKey: owned(32, 32),
  /** The file of a node that has a later one. */
  renewedKey: added(nullable(owned(256)), null),
  /** The joiner's encoded grant. */
  grant: owned(GRANT_MAX),
  members: memberListShape,
  /** Raft groups that the joiner takes part in. */
  groups: list(text(64), 64),
});
type EnrolContent = TypeOf<typeof contentShape>;

export const enrolRequestCodec = codec(requestShape, "enrolment", ENROL_REQUEST_SIZE_BYTES_MAX);
export const enrolReplyCodec = codec(replyShape, "enrolment reply", ENROL_REPLY_SIZE_BYTES_MAX);
export const enrolContentCodec = codec(contentShape, "enrolment reply");

/** The bytes that the responder signs with its node key. */
export function replySigned(joinPayload: Uint8Array, sealed: Uint8Array): Uint8Array {
  return tagged("enrol reply", concatBytes(sha256(joinPayload), sealed));
}
