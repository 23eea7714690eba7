/** Rules for the roles of members: promotion, demotion, and draining, in which others do a node's work for a while. */

import { equalBytes } from "../../base/index.ts";
import {
  decodeGrantStatement,
  grantChainCodec,
  grantStatementSignedBy,
  publicKeyOfNodeId,
} from "../identity/index.ts";
import type { Said } from "./commands.ts";
import { noSuchMember } from "./member-rules.ts";
import {
  type Asked,
  accepted,
  notAValidator,
  refused,
  type ValidatorAsked,
  type Verdict,
} from "./refusal.ts";
import { isDrained, leastLoaded } from "./shard-rules.ts";
import { type SystemState, validatorIn, withEntry } from "./system-state.ts";

/**
 * Drains a node that is about to be switched off. Only the node itself asks for that, or a validator of a higher trust tier:
 * whoever drains all others gets their votes.
 */
export function drain(state: SystemState, asked: Asked<Said<"drain">>): Verdict {
  const { author, said, timeMs } = asked;
  const { forMs, node } = said;
  const by = validatorIn(state, author);
  const member = state.members.get(node);
  if (member?.state !== "active") return noSuchMember();
  if (node !== author && (by === undefined || by.tier >= member.tier)) {
    return refused(
      "FORBIDDEN",
      "it takes that node itself or a validator of a higher trust tier; run the same there",
    );
  }
  const isAlone = leastLoaded(state).every((id) => id === node || isDrained(state, id));
  if (isAlone) return refused("CONFLICT", "no other node could do its work");
  const drained = { ...member, drainedUntilMs: timeMs + forMs };
  return accepted({ ...state, members: withEntry(state.members, node, drained) });
}

/** Takes a drained node back into use. Every validator may do that, and the leader does when the time is over. */
export function resume(state: SystemState, { author, said }: Asked<Said<"resume">>): Verdict {
  const member = state.members.get(said.node);
  if (member === undefined) return noSuchMember();
  if (said.node !== author && validatorIn(state, author) === undefined) return notAValidator();
  if (member.drainedUntilMs === undefined) return accepted(state);
  const { drainedUntilMs: _, ...resumed } = member;
  return accepted({ ...state, members: withEntry(state.members, said.node, resumed) });
}

/**
 * Gives a member another role, with a new grant. Its author must be of a higher trust tier, and could as well let the same
 * machine join anew with a token: so nobody gets a right that its sponsor could not give.
 */
export function appoint(state: SystemState, asked: ValidatorAsked<Said<"appoint">>): Verdict {
  const { author, by, said } = asked;
  const { node, voucher } = said;
  const member = state.members.get(node);
  if (member?.state !== "active") return noSuchMember();
  if (by.tier >= member.tier) {
    return refused("FORBIDDEN", "it takes a validator of a higher trust tier than that node's");
  }
  const statement = decodeGrantStatement(voucher.payload);
  const {
    class: nodeClass,
    expiresAtMs,
    networkId,
    redeemByMs,
    role,
    sponsor,
    subject,
  } = statement;
  const isOwn = sponsor === author && networkId === state.network;
  const isAbout = equalBytes(subject, publicKeyOfNodeId(node) ?? new Uint8Array(0));
  if (!isOwn || !isAbout || !grantStatementSignedBy(voucher, author)) {
    return refused("FORBIDDEN", "its grant is not signed by the node that asks");
  }
  if (statement.tier !== by.tier + 1 || redeemByMs !== null || expiresAtMs !== null) {
    return refused("FORBIDDEN", "its grant is not one for the tier below the node that asks");
  }
  const { links } = grantChainCodec.decode(by.grant);
  const grant = grantChainCodec.encode({
    member: node,
    links: [{ statement: voucher, redemption: null }, ...links],
  });
  const { drainedUntilMs: _, ...known } = member;
  const appointed = { ...known, class: nodeClass, role, tier: statement.tier, grant, sponsor };
  return accepted({ ...state, members: withEntry(state.members, node, appointed) });
}
