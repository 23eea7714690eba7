/** Rules for tokens, and for the authority that clients trust: who may create, revoke and replace them. */

import { equalBytes, sha256, toHex } from "../../base/index.ts";
import { decodeGrantStatement, grantStatementSignedBy } from "../identity/index.ts";
import type { Said } from "./commands.ts";
import { type Asked, accepted, refused, type ValidatorAsked, type Verdict } from "./refusal.ts";
import {
  isSqlTokenRevoked,
  type SystemState,
  type TokenRecord,
  validatorIn,
} from "./system-state.ts";

/** Expired tokens are kept this long, so that late users get the right error. */
const KEPT_MS = 86_400_000;
const TTL_MAX_MS = 366 * 86_400_000;
/** Limit for valid tokens of one validator, so that it cannot fill the shared state. */
const TOKENS_MAX = 500;
/** Limit for a validator's valid tokens plus its revoked tokens for clients, which are remembered until they expire. */
const RECORDS_MAX = 2_000;
const ID_SIZE_BYTES = 8;

/** The id of a join token, for people. */
export function tokenIdOf(tokenKey: Uint8Array): string {
  return toHex(sha256(tokenKey).subarray(0, ID_SIZE_BYTES));
}

/** A validator invites members of the trust tier below its own, so tier 2 invites nobody. */
export function invite(state: SystemState, asked: ValidatorAsked<Said<"invite">>): Verdict {
  const { author, by, said, timeMs } = asked;
  const statement = decodeGrantStatement(said.voucher.payload);
  const { class: nodeClass, redeemByMs, role, subject, tier } = statement;
  const isOwn = statement.sponsor === author && statement.networkId === state.network;
  if (!isOwn || !grantStatementSignedBy(said.voucher, author)) {
    return refused("FORBIDDEN", "its voucher is not signed by the node that asks");
  }
  if (tier !== by.tier + 1) {
    return refused(
      "FORBIDDEN",
      `a node of tier ${by.tier} cannot invite one of tier ${tier}, only of the tier below its own`,
    );
  }
  if (redeemByMs === null || redeemByMs > timeMs + TTL_MAX_MS || redeemByMs <= timeMs) {
    return refused("BAD_ARGUMENT", "it must be usable from now on, and for 366 days at most");
  }
  const origin = { ...originOf(asked), expiresAtMs: redeemByMs };
  const granted = { voucher: said.voucher, class: nodeClass, role, tier, usesLeft: said.uses };
  const token = { kind: "join", key: subject, ...granted, ...origin } as const;
  return addToken(state, tokenIdOf(subject), token, timeMs);
}

export function noteSqlToken(state: SystemState, asked: Asked<Said<"noteSqlToken">>): Verdict {
  const { expiresAtMs, id, mode } = asked.said;
  const token = { kind: "sql", mode, expiresAtMs, isRevoked: false, ...originOf(asked) } as const;
  return addToken(state, id, token, asked.timeMs);
}

function originOf({ author, said: { madeWith }, timeMs }: Asked<Said<"invite" | "noteSqlToken">>) {
  return { sponsor: author, createdAtMs: timeMs, ...(madeWith && { madeWith }) };
}

function addToken(state: SystemState, id: string, token: TokenRecord, timeMs: number): Verdict {
  if (state.tokens.has(id)) return refused("BAD_ARGUMENT", "there is a token with this id already");
  if (isOrphan(state, token))
    return refused("UNAUTHORIZED", "the token of this request was revoked");
  const kept = new Map([...state.tokens].filter(([, one]) => isKept(state, one, timeMs)));
  const own = [...kept].filter(([, { sponsor }]) => sponsor === token.sponsor);
  const isOver = ({ expiresAtMs }: TokenRecord) => expiresAtMs !== null && expiresAtMs <= timeMs;
  const lasting = own.filter(([, one]) => !isOver(one));
  if (lasting.filter(([one]) => !isSqlTokenRevoked(state, one)).length >= TOKENS_MAX) {
    return refused(
      "OVERLOADED",
      `this node has made ${TOKENS_MAX} tokens that are valid, which is as many as it may; revoke some ` +
        "(`mycelium token list`, `mycelium token revoke ID`)",
    );
  }
  if (token.kind === "sql" && lasting.length >= RECORDS_MAX) {
    return refused(
      "OVERLOADED",
      "too many tokens of this node were revoked and have not expired; make it on another validator",
    );
  }
  if (own.length >= RECORDS_MAX) for (const [old, one] of own) if (isOver(one)) kept.delete(old);
  return accepted({ ...state, tokens: kept.set(id, token) });
}

/** Whether the token with which this one was made has been revoked, or has lost its validator. */
function isOrphan(state: SystemState, { madeWith }: TokenRecord): boolean {
  if (madeWith === undefined) return false;
  return isSqlTokenRevoked(state, madeWith.id) || validatorIn(state, madeWith.issuer) === undefined;
}

/** Revokes all orphans and the tokens made with them. One pass is enough, because a token is listed after its maker. */
export function withoutOrphans(state: SystemState): SystemState {
  const tokens = new Map(state.tokens);
  const next = { ...state, tokens };
  let isChanged = false;
  for (const [id, token] of state.tokens) {
    if (isSqlTokenRevoked(state, id) || !isOrphan(next, token)) continue;
    revoke(tokens, id, token);
    isChanged = true;
  }
  return isChanged ? next : state;
}

function revoke(tokens: Map<string, TokenRecord>, id: string, token: TokenRecord): void {
  if (token.kind === "join") tokens.delete(id);
  else tokens.set(id, { ...token, isRevoked: true });
}

/**
 * Whether to keep a token. Those of nodes that left are kept, because a node may return with the same key, and its
 * revoked tokens must stay revoked.
 */
function isKept({ members, revoked }: SystemState, token: TokenRecord, timeMs: number): boolean {
  const { expiresAtMs, sponsor } = token;
  if (expiresAtMs !== null && expiresAtMs <= timeMs - KEPT_MS) return false;
  const mayComeBack = revoked.get(sponsor)?.reason === "left";
  return members.has(sponsor) || (mayComeBack && token.kind === "sql" && token.isRevoked);
}

/** Revokes a token, and those made with it. Allowed for the validator that created it, or one of a higher trust tier. */
export function withdrawToken(
  state: SystemState,
  { author, by, said }: ValidatorAsked<Said<"withdrawToken">>,
): Verdict {
  const token = state.tokens.get(said.id);
  if (token === undefined) {
    return refused("BAD_ARGUMENT", "there is no such token; `mycelium token list` shows them");
  }
  const { tier } = state.members.get(token.sponsor) ?? { tier: 2 };
  if (token.sponsor !== author && by.tier >= tier) {
    return refused(
      "FORBIDDEN",
      `it was made on node ${token.sponsor}; revoke it there, or on a validator of a higher trust tier`,
    );
  }
  const tokens = new Map(state.tokens);
  revoke(tokens, said.id, token);
  return accepted(withoutOrphans({ ...state, tokens }));
}

/** Any validator may give the network its first authority. To replace it means that clients must trust another one. */
export function setAuthority(
  state: SystemState,
  { by, said: { before, certificate } }: ValidatorAsked<Said<"setAuthority">>,
): Verdict {
  if (!equalBytes(before, state.authority)) return refused("CONFLICT", "it has just changed");
  if (before.length > 0 && by.tier > 0) {
    return refused("FORBIDDEN", "it takes a validator of trust tier 0");
  }
  return accepted({ ...state, authority: certificate.slice() });
}

const ISOLATION_OVERLAP_MIN_MS = 600_000;
const ISOLATION_OVERLAP_MAX_MS = 366 * 86_400_000;

export function renewIsolation(
  state: SystemState,
  { by, said, timeMs }: ValidatorAsked<Said<"renewIsolation">>,
): Verdict {
  if (by.tier > 0) return refused("FORBIDDEN", "it takes a validator of trust tier 0");
  const overlapMs = said.untilMs - timeMs;
  if (overlapMs < ISOLATION_OVERLAP_MIN_MS || overlapMs > ISOLATION_OVERLAP_MAX_MS) {
    return refused("BAD_ARGUMENT", "the nodes need between ten minutes and a year to learn of it");
  }
  return accepted({ ...state, isolation: { ...said, hash: said.hash.slice(), atMs: timeMs } });
}
