/** Creates join tokens: a new key, which this node signs and the network stores. */

import { MyceliumError, toHex } from "../../base/index.ts";
import {
  classAllowsRole,
  encodeJoinToken,
  type Network,
  type NodeClass,
  type NodeKey,
  type NodeRole,
  nodeKeyFromSeed,
  signGrantStatement,
  TOKEN_ADDRESSES_MAX,
  type TrustTier,
} from "../../domain/identity/index.ts";
import { type Maker, tokenIdOf, validatorIn } from "../../domain/system/index.ts";
import type { SystemService } from "../../ports/index.ts";

export interface InviteOptions {
  readonly network: Network;
  readonly key: NodeKey;
  readonly system: Pick<SystemService, "ask" | "state">;
  readonly secretBytes: (sizeBytes: number) => Uint8Array;
}

export interface InviteRequest {
  readonly class: NodeClass;
  readonly role: NodeRole;
  readonly ttlMs: number;
  /** How many nodes may join with it. */
  readonly uses: number;
  /** "host:port" of members' HTTP ports, best first. */
  readonly addresses: readonly string[];
  readonly madeWith?: Maker;
}

export interface Invite {
  /** The token as one line. Secret. */
  readonly token: string;
  /** The id to list and revoke the token. */
  readonly id: string;
  readonly expiresAtMs: number;
  readonly tier: TrustTier;
}

/**
 * The new members' tier is one below this node's own. Throws BAD_ARGUMENT, FORBIDDEN (tier 2 invites nobody), and
 * what `SystemService.ask` throws.
 */
export async function createInvite(
  options: InviteOptions,
  request: InviteRequest,
  nowMs: number,
): Promise<Invite> {
  checkRequest(request);
  const { network, key, system, secretBytes } = options;
  const own = validatorIn(system.state(), key.nodeId);
  if (own === undefined) throw forbidden("this node is not a validator; use one that is");
  const tier = tierBelow(own.tier);
  if (tier === null) {
    throw forbidden("this node is of tier 2, which invites nobody; use a node of tier 0 or 1");
  }
  const seed = secretBytes(32);
  const tokenKey = nodeKeyFromSeed(seed).publicKey;
  // Tokens contain whole seconds.
  const expiresAtMs = Math.floor((nowMs + request.ttlMs) / 1_000) * 1_000;
  const voucher = signGrantStatement(key, {
    networkId: network.id,
    subject: tokenKey,
    class: request.class,
    role: request.role,
    tier,
    serial: toHex(secretBytes(8)),
    issuedAtMs: nowMs,
    expiresAtMs: null,
    redeemByMs: expiresAtMs,
    sponsor: key.nodeId,
  });
  const { madeWith, uses } = request;
  await system.ask("invite", { voucher, uses, ...(madeWith && { madeWith }) });
  const token = encodeJoinToken({
    networkId: network.id,
    addresses: request.addresses.slice(0, TOKEN_ADDRESSES_MAX),
    seed,
    expiresAtMs,
    class: request.class,
    role: request.role,
  });
  return { token, expiresAtMs, tier, id: tokenIdOf(tokenKey) };
}

function checkRequest({ class: nodeClass, role, addresses }: InviteRequest): void {
  if (!classAllowsRole(nodeClass, role)) {
    throw badArgument(
      `found class ${nodeClass} with role ${role ?? "none"}, needed: a sclerotium is validator or miner, a ` +
        "rhizomorph is miner, a hypha has no role",
    );
  }
  if (addresses.length === 0) {
    throw badArgument("found no address at which others could reach this node; set ADVERTISE");
  }
}

function tierBelow(tier: TrustTier): TrustTier | null {
  if (tier === 2) return null;
  return tier === 0 ? 1 : 2;
}

function badArgument(found: string): MyceliumError {
  return new MyceliumError("BAD_ARGUMENT", `Cannot create a join token: ${found}`);
}

function forbidden(reason: string): MyceliumError {
  return new MyceliumError("FORBIDDEN", `Cannot create a join token: ${reason}`);
}
