/**
 * Membership grants: signed proof that a sponsor lets a node into the network. The sponsor signs a statement about a
 * key, which is the member's own or that of a join token. In the second case the token's key signs who used it and
 * when (`redemption`). A grant is sent with its chain: the grants of all sponsors up to a founder in the genesis
 * document. It only allows a node to be put on the member list. Its rights are in that list (`domain/system`), and
 * may have changed since.
 */

import { assert, type ErrorCode, equalBytes, type NodeId } from "../../base/index.ts";
import {
  codec,
  decodeCbor,
  list,
  malformed,
  mapped,
  nullable,
  object,
  type TypeOf,
  text,
} from "../wire/index.ts";
import { deterministicCbor } from "./deterministic-cbor.ts";
import {
  classAllowsRole,
  keyShape,
  type NodeClass,
  type NodeRole,
  networkIdShape,
  nodeClassShape,
  nodeIdShape,
  nodeRoleShape,
  type SignedPart,
  signedPartShape,
  type TrustTier,
  tagged,
  tierShape,
  timeShape,
} from "./fields.ts";
import { genesisMember, type Network } from "./genesis.ts";
import { decodeJoinStatement, type JoinStatement, joinStatementSignedBy } from "./join-token.ts";
import { type NodeKey, publicKeyOfNodeId, sign, verifyOfNode } from "./keys.ts";

export interface Grant {
  readonly member: NodeId;
  readonly class: NodeClass;
  readonly role: NodeRole;
  readonly tier: TrustTier;
  /** Empty for a founder. */
  readonly serial: string;
  readonly issuedAtMs: number;
  readonly expiresAtMs: number | null;
  /** Null for a founder. */
  readonly sponsor: NodeId | null;
}

export type GrantVerdict =
  | { readonly ok: true; readonly grant: Grant }
  | { readonly ok: false; readonly code: ErrorCode; readonly reason: string };

/** How far the clocks of two nodes may be apart, in milliseconds. */
export const CLOCK_TOLERANCE_MS = 300_000;
export const GRANT_CHAIN_SIZE_BYTES_MAX = 16_384;
/** Grants in a chain. It limits how often founders can be replaced by those they invited. */
const LINKS_MAX = 12;
const STATEMENT_SIZE_MAX = 1_024;
const PURPOSE = "grant";

/** A sponsor's statement about a key. */
export type GrantStatement = TypeOf<typeof statementShape>;
const statementShape = mapped(
  object({
    networkId: networkIdShape,
    /** Public key of the member or of the join token. */
    subject: keyShape,
    class: nodeClassShape,
    role: nodeRoleShape,
    tier: tierShape,
    /** Chosen by the sponsor, unique among its grants. */
    serial: text(64),
    issuedAtMs: timeShape,
    /** When the membership ends; null if it does not. */
    expiresAtMs: nullable(timeShape),
    /** When the join token expires; null if the statement is about a member's own key. */
    redeemByMs: nullable(timeShape),
    sponsor: nodeIdShape,
  }),
  (statement, path) => {
    const fits = classAllowsRole(statement.class, statement.role);
    if (!fits) throw malformed(path, "a role that its class can have", statement.role);
    return statement;
  },
);

/** A member's grant and those of its sponsors, up to one that a founder signed. Empty for founders. */
export type GrantChain = TypeOf<typeof chainShape>;
const linkShape = object({
  statement: signedPartShape(STATEMENT_SIZE_MAX),
  /** The join statement, signed by the token's key; null when the grant is about the member's own key. */
  redemption: nullable(signedPartShape(STATEMENT_SIZE_MAX)),
});
export type GrantLink = TypeOf<typeof linkShape>;
const chainShape = object({ member: nodeIdShape, links: list(linkShape, LINKS_MAX) });

export function signGrantStatement(sponsor: NodeKey, statement: GrantStatement): SignedPart {
  assert(statement.sponsor === sponsor.nodeId, "a grant is signed by the sponsor it names");
  const payload = deterministicCbor(statement);
  return { payload, signature: sign(sponsor, tagged(PURPOSE, payload)) };
}

export function grantStatementSignedBy(part: SignedPart, sponsor: NodeId): boolean {
  return verifyOfNode(sponsor, tagged(PURPOSE, part.payload), part.signature);
}

/** Throws MALFORMED. Does not check the signature. */
export function decodeGrantStatement(payload: Uint8Array): GrantStatement {
  if (payload.length > STATEMENT_SIZE_MAX) throw malformed("grant", "a short statement", payload);
  return statementShape(decodeCbor(payload), "grant");
}

/** Encodes and decodes a grant chain. It does not check signatures. */
export const grantChainCodec = codec(chainShape, "grant", GRANT_CHAIN_SIZE_BYTES_MAX);

/** The sponsors in an encoded chain, the member's own first. Throws MALFORMED. */
export function sponsorsOf(encoded: Uint8Array): readonly NodeId[] {
  const { links } = grantChainCodec.decode(encoded);
  return links.map(({ statement }) => decodeGrantStatement(statement.payload).sponsor);
}

export function genesisGrantChain(member: NodeId): GrantChain {
  return { member, links: [] };
}

/**
 * Verifies a whole chain against the genesis document at `nowMs` (Unix milliseconds). Throws MALFORMED when the bytes
 * are not a chain.
 */
export function verifyGrant(encoded: Uint8Array, network: Network, nowMs: number): GrantVerdict {
  const chain = grantChainCodec.decode(encoded);
  const verdict = verifyLinks(chain.member, chain.links, network);
  if (!verdict.ok) return verdict;
  const { expiresAtMs } = verdict.grant;
  if (expiresAtMs !== null && nowMs > expiresAtMs) return refused("the grant has expired");
  return verdict;
}

/** Verifies a sponsor's statement about a token: signature, authority and network. */
export function verifyVoucher(
  voucher: SignedPart,
  sponsorLinks: readonly GrantLink[],
  network: Network,
): { readonly ok: true; readonly statement: GrantStatement } | Refusal {
  const statement = decodeGrantStatement(voucher.payload);
  const sponsor = verifyLinks(statement.sponsor, sponsorLinks, network);
  if (!sponsor.ok) return sponsor;
  return sponsorProblem(voucher, statement, sponsor.grant, network) ?? { ok: true, statement };
}

type Refusal = Extract<GrantVerdict, { ok: false }>;

// PERF: two signatures a link.
function verifyLinks(member: NodeId, links: readonly GrantLink[], network: Network): GrantVerdict {
  const [link, ...rest] = links;
  if (link === undefined) return genesisVerdict(member, network);
  const voucher = verifyVoucher(link.statement, rest, network);
  if (!voucher.ok) return voucher;
  const { statement } = voucher;
  const issuedAtMs = redeemedAtMs(member, link, statement, network);
  if (typeof issuedAtMs !== "number") return issuedAtMs;
  const { class: nodeClass, role, tier, serial, expiresAtMs, sponsor } = statement;
  const grant = { member, class: nodeClass, role, tier, serial, issuedAtMs, expiresAtMs, sponsor };
  return { ok: true, grant };
}

function genesisVerdict(member: NodeId, network: Network): GrantVerdict {
  const node = genesisMember(network, member);
  if (node === null) return refused("the chain ends at a node that the genesis does not name");
  return {
    ok: true,
    grant: {
      member,
      class: node.class,
      role: node.role,
      tier: node.tier,
      serial: "",
      issuedAtMs: network.genesis.timeMs,
      expiresAtMs: null,
      sponsor: null,
    },
  };
}

function sponsorProblem(
  part: SignedPart,
  statement: GrantStatement,
  sponsor: Grant,
  network: Network,
): Refusal | null {
  if (statement.networkId !== network.id) {
    return { ok: false, code: "WRONG_NETWORK", reason: "the grant is of another network" };
  }
  if (!grantStatementSignedBy(part, sponsor.member)) {
    return refused("its sponsor's signature does not fit");
  }
  const { expiresAtMs, role } = sponsor;
  if (role !== "validator") return refused("its sponsor is no validator");
  if (expiresAtMs !== null && statement.issuedAtMs > expiresAtMs) {
    return refused("its sponsor's own grant had expired");
  }
  return null;
}

/** When the member used the token, in Unix milliseconds; a refusal when the statement is not about this member. */
function redeemedAtMs(
  member: NodeId,
  link: GrantLink,
  statement: GrantStatement,
  network: Network,
): number | Refusal {
  if (link.redemption === null) {
    const own = publicKeyOfNodeId(member);
    const about = own !== null && equalBytes(own, statement.subject);
    return about && statement.redeemByMs === null
      ? statement.issuedAtMs
      : refused("it is about another key");
  }
  const join = decodeJoinStatement(link.redemption.payload);
  if (!joinStatementSignedBy(link.redemption, statement.subject)) {
    return refused("its token's signature does not fit");
  }
  const problem = redemptionProblem(member, join, statement, network);
  return problem === null ? join.wallMs : refused(problem);
}

function redemptionProblem(
  member: NodeId,
  join: JoinStatement,
  statement: GrantStatement,
  network: Network,
): string | null {
  if (join.nodeId !== member) return "its token was redeemed by another node";
  if (join.networkId !== network.id) return "its token was redeemed for another network";
  if (statement.redeemByMs === null) return "it is no token's grant";
  // The joiner's clock may be off by as much as enrolment allows.
  const lastMs = statement.redeemByMs + CLOCK_TOLERANCE_MS;
  return join.wallMs > lastMs ? "its token was redeemed too late" : null;
}

function refused(reason: string): Refusal {
  return { ok: false, code: "NOT_A_MEMBER", reason };
}
