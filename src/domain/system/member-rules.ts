/** Rules for members: joining, announcements, leaving and removal. */

import { equalBytes, formatDurationMs, type NodeId } from "../../base/index.ts";
import {
  CLOCK_TOLERANCE_MS,
  decodeJoinStatement,
  grantChainCodec,
  joinStatementSignedBy,
  type TrustTier,
} from "../identity/index.ts";
import type { Said } from "./commands.ts";
import { LEFT_MAX, MEMBERS_MAX } from "./member.ts";
import {
  type Asked,
  accepted,
  type Refusal,
  refused,
  type ValidatorAsked,
  type Verdict,
} from "./refusal.ts";
import { withHolders } from "./shard-rules.ts";
import {
  type JoinTokenRecord,
  type MemberRecord,
  NO_COMMAND,
  type RevokedRecord,
  type SystemState,
  validatorIn,
  withEntry,
  withoutEntry,
} from "./system-state.ts";
import { tokenIdOf, withoutOrphans } from "./token-rules.ts";

export const UNKNOWN_TOKEN =
  "the network does not know this token: it is altered or was withdrawn; create a new one with `mycelium token create` " +
  "on a node of the network";

const REPLICA_LIVES_MAX = 1_000_000;
/** Characters of a name that gets a number; with it, a name has at most 253. */
const STEM_LENGTH_MAX = 240;
/**
 * Limit for members that joined with tokens of one validator, except founders. So a hostile one cannot fill the
 * network with invented machines.
 */
const INVITED_MAX = 500;

/** Admits a node with a token, if the token's creator could admit it now. */
export function join(state: SystemState, asked: Asked<Said<"join">>): Verdict {
  const { author, said } = asked;
  const tokenId = tokenIdOf(said.tokenKey);
  const problem = joinProblem(state, asked);
  if (problem !== null) return problem;
  // A repeated request: its result is already in the state.
  if (isJoined(state, asked)) return accepted(state);
  const token = state.tokens.get(tokenId);
  const refusal = admissionProblem(state, asked, token?.kind === "join" ? token : null);
  if (refusal !== null || token?.kind !== "join") return refusal ?? unknownToken();
  return accepted({
    ...state,
    members: withEntry(state.members, author, newMember(state, asked, tokenId, token)),
    revoked: withoutEntry(state.revoked, author),
    tokens: withEntry(state.tokens, tokenId, { ...token, usesLeft: token.usesLeft - 1 }),
  });
}

/** Whether the node has already joined with this token. */
export function isJoined(
  { members }: SystemState,
  { author, said }: Pick<Asked<Said<"join">>, "author" | "said">,
): boolean {
  return members.get(author)?.tokenId === tokenIdOf(said.tokenKey);
}

/** Checks that the new node has the token, wants to join this network, and that its clock is right. */
function joinProblem(state: SystemState, { author, said, timeMs }: Asked<Said<"join">>) {
  const statement = decodeJoinStatement(said.redemption.payload);
  if (statement.networkId !== state.network || statement.nodeId !== author) {
    return refused("BAD_TOKEN", "the token was redeemed by another node or for another network");
  }
  if (!joinStatementSignedBy(said.redemption, said.tokenKey)) {
    return refused("BAD_TOKEN", "the token's signature does not fit; copy the token again");
  }
  const offMs = statement.wallMs - timeMs;
  if (Math.abs(offMs) <= CLOCK_TOLERANCE_MS) return null;
  return refused(
    "CLOCK_OFF",
    `this machine's clock is ${formatDurationMs(Math.abs(offMs))} ${offMs < 0 ? "behind" : "ahead of"} the ` +
      `network's, needed at most ${formatDurationMs(CLOCK_TOLERANCE_MS)}; set the clock (NTP) and join again`,
  );
}

function admissionProblem(
  state: SystemState,
  { author, said, timeMs }: Asked<Said<"join">>,
  token: JoinTokenRecord | null,
): Refusal | null {
  const another = "create a new one with `mycelium token create` on a node of the network";
  if (state.members.has(author)) {
    return refused(
      "ALREADY_MEMBER",
      "a node with this id is already a member; if this is a copy of its state directory, give this machine an " +
        "empty one with --state",
    );
  }
  if (token === null || !equalBytes(token.key, said.tokenKey)) return unknownToken();
  if (timeMs >= token.expiresAtMs) {
    return refused("TOKEN_EXPIRED", `the token has expired; ${another}`);
  }
  if (token.usesLeft <= 0) {
    return refused("TOKEN_USED", `the token has been used as often as it may be; ${another}`);
  }
  const sponsor = validatorIn(state, token.sponsor);
  if (sponsor === undefined || sponsor.tier >= token.tier) {
    return refused(
      "BAD_TOKEN",
      `the node that made the token is no longer a validator; ${another}`,
    );
  }
  if (state.revoked.get(author)?.reason === "removed") {
    return refused(
      "NOT_A_MEMBER",
      "this node was removed from the network; join with a new key (`mycelium leave --wipe`, then `mycelium join TOKEN`)",
    );
  }
  if (sponsor.tier > 0 && invitedBy(state, token.sponsor) >= INVITED_MAX) {
    return refused(
      "NETWORK_FULL",
      `the node that made the token has let in ${INVITED_MAX} others, which is as many as it may; ` +
        "create a token on another node",
    );
  }
  return isFull(state)
    ? refused(
        "NETWORK_FULL",
        "the network has as many nodes as its genesis document allows; remove one with `mycelium node remove ID` first",
      )
    : null;
}

function invitedBy({ members }: SystemState, node: NodeId): number {
  let count = 0;
  for (const { sponsor } of members.values()) if (sponsor === node) count++;
  return count;
}

function unknownToken(): Refusal {
  return refused("BAD_TOKEN", UNKNOWN_TOKEN);
}

function isFull({ members, nodeCountMax, revoked }: SystemState): boolean {
  const removed = [...revoked.values()].filter(({ reason }) => reason === "removed").length;
  return members.size >= (nodeCountMax ?? MEMBERS_MAX) || members.size + removed >= MEMBERS_MAX;
}

function newMember(
  state: SystemState,
  { author, said, timeMs }: Asked<Said<"join">>,
  tokenId: string,
  token: JoinTokenRecord,
): MemberRecord {
  const sponsor = state.members.get(token.sponsor);
  const sponsorLinks = sponsor === undefined ? [] : grantChainCodec.decode(sponsor.grant).links;
  const link = { statement: token.voucher, redemption: said.redemption };
  return {
    ...said.announcement,
    name: nameFor(state, author, said.announcement.name),
    id: author,
    class: token.class,
    role: token.role,
    tier: token.tier,
    state: "active",
    replicaLife: 0,
    joinedAtMs: timeMs,
    grant: grantChainCodec.encode({ member: author, links: [link, ...sponsorLinks] }),
    tokenId,
    sponsor: token.sponsor,
    unwantedBy: [],
    last: NO_COMMAND,
  };
}

export function announce(state: SystemState, { author, said }: Asked<Said<"announce">>): Verdict {
  return changeOwn(state, author, () => ({ ...said, name: nameFor(state, author, said.name) }));
}

/** The name of a member that wants to be called `wanted`: with a number while another one has that name. */
export function nameFor({ members }: SystemState, node: NodeId, wanted: string): string {
  const taken = new Set(
    [...members.values()].filter(({ id }) => id !== node).map(({ name }) => name),
  );
  if (wanted === "" || !taken.has(wanted)) return wanted;
  const stem = wanted.replace(/-\d+$/, "").slice(0, STEM_LENGTH_MAX);
  let name = members.get(node)?.name ?? "";
  for (let count = 2; !name.startsWith(`${stem}-`) || taken.has(name); count++) {
    name = `${stem}-${count}`;
  }
  return name;
}

export function leave(state: SystemState, { author }: Asked<Said<"leave">>): Verdict {
  const others = [...state.members.keys()].filter((id) => id !== author);
  const isLast = others.length > 0 && others.every((id) => validatorIn(state, id) === undefined);
  if (isLast && validatorIn(state, author) !== undefined) {
    return refused(
      "CONFLICT",
      "no other node is a validator, so the others could not go on; promote one first with `mycelium node promote NAME`",
    );
  }
  return changeOwn(state, author, () => ({ state: "leaving" }));
}

export function beginLife(state: SystemState, { author }: Asked<Said<"beginLife">>): Verdict {
  return changeOwn(state, author, ({ replicaLife }) => {
    return { replicaLife: Math.min(replicaLife + 1, REPLICA_LIVES_MAX) };
  });
}

function changeOwn(
  state: SystemState,
  author: NodeId,
  change: (member: MemberRecord) => Partial<MemberRecord>,
): Verdict {
  const member = state.members.get(author);
  if (member === undefined || member.state === "removing") {
    return refused("NOT_A_MEMBER", `${author} is no member of the network`);
  }
  return accepted({
    ...state,
    members: withEntry(state.members, author, { ...member, ...change(member) }),
  });
}

/**
 * Returns the members that may vote on removing a member, and how many votes are needed. More than half of the other validators of tiers 0
 * and 1 must agree, and at least two, so that no single one removes an equal. Tier 2 has no vote, because one hostile validator of tier 1
 * could invite any number of them.
 */
export function removalVote(state: SystemState, node: NodeId) {
  const others = [...state.members.values()].filter(
    ({ id, tier }) => id !== node && tier <= 1 && validatorIn(state, id) !== undefined,
  );
  const unwantedBy = state.members.get(node)?.unwantedBy ?? [];
  return {
    approvals: others.map(({ id }) => id).filter((id) => unwantedBy.includes(id)),
    needed: Math.max(2, Math.floor(others.length / 2) + 1),
  };
}

/** Removes a member: at once if a validator of a higher trust tier asks, else when enough validators have asked. */
export function remove(state: SystemState, asked: ValidatorAsked<Said<"remove">>): Verdict {
  const { author, by, said } = asked;
  const { node } = said;
  const member = state.members.get(node);
  if (by.tier > 1) return refused("FORBIDDEN", "it takes a validator of trust tier 0 or 1");
  if (node === author) {
    return refused("BAD_ARGUMENT", "a node does not remove itself; use `mycelium leave`");
  }
  if (member === undefined && !state.revoked.has(node)) return noSuchMember();
  if (member === undefined || member.state === "removing") return accepted(state);
  const unwantedBy = [...member.unwantedBy.filter((id) => id !== author), author];
  const unwanted = { ...member, unwantedBy };
  const counted = { ...state, members: withEntry(state.members, node, unwanted) };
  const { approvals, needed } = removalVote(counted, node);
  const isOut = by.tier < member.tier || approvals.length >= needed;
  if (!isOut) return accepted(counted);
  const members = withEntry(state.members, node, { ...unwanted, state: "removing" });
  return accepted({ ...state, members });
}

export function noSuchMember(): Refusal {
  return refused("NOT_A_MEMBER", "there is no such member; `mycelium node list` shows them");
}

/**
 * Takes a node off the list, after it has left every Raft group. Only allowed for nodes that leave or are being
 * removed.
 */
export function letGo(state: SystemState, { said, timeMs }: Asked<Said<"letGo">>): Verdict {
  const { node } = said;
  const member = state.members.get(node);
  if (member === undefined) return accepted(state);
  if (member.state === "active") return refused("FORBIDDEN", `${node} is a member and stays one`);
  const reason = member.state === "removing" ? "removed" : "left";
  const gone: RevokedRecord = { reason, atMs: timeMs, last: member.last };
  const members = withoutEntry(state.members, node);
  const revoked = withoutOldest(withEntry(state.revoked, node, gone));
  const reports = withoutEntry(state.reports, node);
  return accepted(withHeirs({ ...state, members, revoked, reports }));
}

/** Drops the oldest node that left, if there are too many. Removed keys are never dropped. */
function withoutOldest(revoked: SystemState["revoked"]): SystemState["revoked"] {
  const left = [...revoked].filter(([, { reason }]) => reason === "left");
  if (left.length <= LEFT_MAX) return revoked;
  const [oldest] = left.sort(([a, one], [b, other]) => one.atMs - other.atMs || (a < b ? -1 : 1));
  return oldest === undefined ? revoked : withoutEntry(revoked, oldest[0]);
}

// Changes of the state when members are gone for good.

/**
 * Moves the validators of the next tier up if none of tier 0 is left. Otherwise a network whose first machine was replaced could never
 * admit voters again.
 */
export function withHeirs(state: SystemState): SystemState {
  const validators = [...state.members.values()].filter(({ id }) => validatorIn(state, id));
  const best = Math.min(...validators.map(({ tier }) => tier));
  if (validators.length === 0 || best === 0) return state;
  const heirs = new Set(validators.filter(({ tier }) => tier === best).map(({ id }) => id));
  const raised = (member: MemberRecord): MemberRecord =>
    heirs.has(member.id) ? { ...member, tier: 0 satisfies TrustTier } : member;
  return {
    ...state,
    members: new Map([...state.members].map(([id, member]) => [id, raised(member)])),
  };
}

export interface Loss {
  /** The node that continues. */
  readonly self: NodeId;
  /** The lost nodes, whose keys can never return. */
  readonly lost: ReadonlySet<NodeId>;
  readonly atMs: number;
}

/**
 * The state with which a node continues alone after a quorum was lost for good. The other remaining nodes stay
 * members, but must start new replicas, because theirs may have entries that this node lacks.
 */
export function stateAfterLoss(state: SystemState, { atMs, lost, self }: Loss): SystemState {
  const members = new Map(state.members);
  const revoked = new Map(state.revoked);
  const reports = new Map(state.reports);
  for (const [id, member] of state.members) {
    if (lost.has(id)) {
      members.delete(id);
      reports.delete(id);
      revoked.set(id, { reason: "removed", atMs, last: member.last });
    } else if (id !== self) {
      members.set(id, { ...member, replicaLife: member.replicaLife + 1 });
    }
  }
  const lineage = `${self} ${new Date(atMs).toISOString()}`;
  return withoutOrphans(withHolders(withHeirs({ ...state, lineage, members, revoked, reports })));
}
