/**
 * Tokens for clients on PORT: JSON Web Tokens (RFC 7519) under EdDSA (RFC 8037), signed by a validator's node key. `iss`
 * is the validator's node id, `aud` the network id, `a` the right, `jti` the id by which it is revoked, and `ca` names the
 * authority that `mycelium --at` may trust.
 */

import {
  asNodeId,
  fromBase64Url,
  fromUtf8,
  type NetworkId,
  type NodeId,
  toBase64Url,
  utf8,
} from "../../base/index.ts";
import { oneOf } from "../wire/index.ts";
import { JOIN_TOKEN_HEAD } from "./join-token.ts";
import { type NodeKey, publicKeyOfNodeId, sign, verify } from "./keys.ts";

/**
 * The rights that a token can give. `ro` and `rw` allow SQL, and are named as in libSQL. `viewer` and `operator` allow the same, and also
 * their requests of the node's API (`domain/api/request-table.ts`).
 */
const MODES = ["rw", "ro", "viewer", "operator"] as const;
export type SqlTokenMode = (typeof MODES)[number];
export const sqlTokenModeShape = oneOf(...MODES);

export interface SqlTokenClaims {
  readonly id: string;
  readonly mode: SqlTokenMode;
  readonly issuer: NodeId;
  /** Unix milliseconds; null if it does not expire. */
  readonly expiresAtMs: number | null;
}

export type SqlTokenVerdict =
  | { readonly ok: true; readonly claims: SqlTokenClaims }
  | {
      readonly ok: false;
      readonly reason: string;
      /** `forged`: its signature is wrong. `unchecked`: `mayVerify` said no. */
      readonly signature?: "forged" | "unchecked";
    };

export interface SqlTokenContext {
  readonly networkId: NetworkId;
  /** Whether tokens of this node are valid now. */
  readonly isValidator: (node: NodeId) => boolean;
  readonly isRevoked: (id: string) => boolean;
  readonly nowMs: number;
  /** Called before a signature is checked, which is the most expensive work that strangers can cause. */
  readonly mayVerify?: () => boolean;
}

const TOKEN_LENGTH_MAX = 1_024;
const CACHE_COUNT_MAX = 1_024;
const NO_TOKEN = "it is no token for clients, or was altered";

const HEADER = toBase64Url(utf8('{"alg":"EdDSA","typ":"JWT"}'));

/** Creates a token. With `expiresAtMs` null it is valid until its issuer stops being a validator. */
export function createSqlToken(
  issuer: NodeKey,
  options: {
    readonly id: string;
    readonly networkId: NetworkId;
    readonly mode: SqlTokenMode;
    readonly nowMs: number;
    readonly expiresAtMs: number | null;
    /** SHA-256 of the certificate of the network's authority for HTTPS; empty if there is none yet. */
    readonly authority?: string;
  },
): string {
  const claims = {
    iss: issuer.nodeId,
    aud: options.networkId,
    jti: options.id,
    a: options.mode,
    iat: Math.floor(options.nowMs / 1_000),
    ...(options.authority ? { ca: options.authority } : {}),
    ...(options.expiresAtMs === null ? {} : { exp: Math.ceil(options.expiresAtMs / 1_000) }),
  };
  const signed = `${HEADER}.${toBase64Url(utf8(JSON.stringify(claims)))}`;
  return `${signed}.${toBase64Url(sign(issuer, utf8(signed)))}`;
}

/**
 * Verifies the tokens of clients. Clients send the same token with each request, so the signature of a valid one is
 * checked once.
 */
export class SqlTokenVerifier {
  readonly #known = new Map<string, ParsedClaims>();

  verify(token: string, context: SqlTokenContext): SqlTokenVerdict {
    const known = this.#known.get(token);
    if (known !== undefined) return judge(known, context);
    const parsed = parseSqlToken(token);
    if (parsed === null) return refused(NO_TOKEN);
    // The claims are checked first, because checking the signature costs much more.
    const verdict = judge(parsed.claims, context);
    if (!verdict.ok) return verdict;
    if (context.mayVerify?.() === false) {
      return { ok: false, reason: "too many wrong ones come from there", signature: "unchecked" };
    }
    if (!verify(parsed.key, parsed.signed, parsed.signature)) {
      return { ok: false, reason: NO_TOKEN, signature: "forged" };
    }
    this.#remember(token, parsed.claims);
    return verdict;
  }

  #remember(token: string, claims: ParsedClaims): void {
    const oldest = this.#known.keys().next();
    if (this.#known.size >= CACHE_COUNT_MAX && !oldest.done) this.#known.delete(oldest.value);
    this.#known.set(token, claims);
  }
}

interface ParsedClaims extends SqlTokenClaims {
  readonly audience: string;
}

function judge(token: ParsedClaims, context: SqlTokenContext): SqlTokenVerdict {
  if (token.audience !== context.networkId) return refused("it is of another network");
  if (token.expiresAtMs !== null && context.nowMs >= token.expiresAtMs) {
    return refused("it has expired");
  }
  if (!context.isValidator(token.issuer)) return refused("its issuer is no longer a validator");
  const { id, mode, issuer, expiresAtMs } = token;
  if (context.isRevoked(id)) return refused("it was revoked");
  return { ok: true, claims: { id, mode, issuer, expiresAtMs } };
}

interface ParsedToken {
  readonly claims: ParsedClaims;
  /** The public key of the issuer that the claims name. */
  readonly key: Uint8Array;
  readonly signed: Uint8Array;
  readonly signature: Uint8Array;
}

/** The `authority` of a token that its owner has; empty if it names none. */
export function authorityOfToken(token: string): string {
  const { ca } = parseJson(token.split(".")[1] ?? "") ?? {};
  return typeof ca === "string" ? ca : "";
}

/** The id by which a token is revoked; null if this is no token for clients. Its signature may be missing, and is not checked. */
export function idOfSqlToken(token: string): string | null {
  const { jti } = parseJson(token.split(".")[1] ?? "") ?? {};
  return typeof jti === "string" && /^[0-9a-f]{16}$/.test(jti) ? jti : null;
}

/** Whether this claims to be a token of the network, valid or not. */
export function isTokenOf(network: NetworkId, token: string): boolean {
  return parseJson(token.split(".")[1] ?? "")?.["aud"] === network;
}

/** Describes the problem with a client's token, as far as that can be seen without asking a node; null if there is none. */
export function clientTokenProblem(token: string): string | null {
  if (token.toLowerCase().startsWith(JOIN_TOKEN_HEAD)) {
    return "it is one for machines that join, and lets no client in";
  }
  const parsed = parseSqlToken(token);
  const isWhole = parsed !== null && verify(parsed.key, parsed.signed, parsed.signature);
  return isWhole ? null : "it is cut short, mistyped or no token at all; copy the whole line again";
}

/** Parses a token without checking its signature; null if it is not a token. */
function parseSqlToken(token: string): ParsedToken | null {
  if (token.length > TOKEN_LENGTH_MAX) return null;
  const [header, payload, signature, ...rest] = token.split(".");
  if (header === undefined || payload === undefined || signature === undefined) return null;
  if (rest.length > 0 || !isEdDsa(parseJson(header))) return null;
  const claims = readClaims(parseJson(payload));
  const key = claims === null ? null : publicKeyOfNodeId(claims.issuer);
  const signatureBytes = fromBase64Url(signature);
  if (claims === null || key === null || signatureBytes === null) return null;
  return { claims, key, signed: utf8(`${header}.${payload}`), signature: signatureBytes };
}

function isEdDsa(header: Readonly<Record<string, unknown>> | null): boolean {
  if (header === null) return false;
  const { alg, crit } = header;
  return alg === "EdDSA" && crit === undefined;
}

function readClaims(claims: Readonly<Record<string, unknown>> | null): ParsedClaims | null {
  if (claims === null) return null;
  const { iss, aud, a: right, exp, jti, nbf } = claims;
  if (typeof iss !== "string" || typeof aud !== "string" || typeof jti !== "string") return null;
  const mode = MODES.find((one) => one === right);
  if (mode === undefined || nbf !== undefined) return null;
  if (exp !== undefined && !(typeof exp === "number" && Number.isFinite(exp))) return null;
  const expiresAtMs = exp === undefined ? null : exp * 1_000;
  return { id: jti, mode, issuer: asNodeId(iss), audience: aud, expiresAtMs };
}

function parseJson(part: string): Readonly<Record<string, unknown>> | null {
  const bytes = fromBase64Url(part);
  if (bytes === null) return null;
  try {
    const value: unknown = JSON.parse(fromUtf8(bytes));
    return typeof value === "object" && value !== null && !Array.isArray(value)
      ? (value as Record<string, unknown>)
      : null;
  } catch {
    // Neither JSON nor UTF-8, so it is not a token.
    return null;
  }
}

function refused(reason: string): SqlTokenVerdict {
  return { ok: false, reason };
}
