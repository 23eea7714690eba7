/** Admits new nodes with a join token, and clients of the database and of the API with tokens of theirs. */

import {
  formatDurationMs,
  MyceliumError,
  type NodeId,
  RateLimit,
  sha256Hex,
  sourceOf,
  toHex,
} from "../base/index.ts";
import { type Answer, type Question, type RequestRow, VERSION } from "../domain/api/index.ts";
import { createSqlToken, type SqlTokenClaims, SqlTokenVerifier } from "../domain/identity/index.ts";
import {
  isSqlTokenRevoked,
  type SystemState,
  type TokenRecord,
  validatorIn,
} from "../domain/system/index.ts";
import type { Answers, Component } from "../ports/index.ts";
import { type Authorization, bearerOf } from "../runtime/gateway/index.ts";
import { createInvite, Enrolment } from "../runtime/membership/index.ts";
import { groupsFor } from "./groups.ts";
import type { Needs } from "./node-ports.ts";
import { RENEWED_KEY_FILE } from "./state/node-state.ts";

const TOKEN_TTL_MS = 3_600_000;
const TOKEN_ID_SIZE_BYTES = 8;
/**
 * Tokens with a wrong signature that are checked per second from one address; a check takes 0.1 ms. More are refused without one, and
 * so are then new valid ones from there.
 */
const FORGERIES_PER_SECOND_MAX = 100;

const SQL_ADVICE = "make one with `mycelium token create --sql rw` on a node";
const API_ADVICE =
  "sign in with `mycelium open`, or make one with `mycelium token create --api viewer` on a node";

interface Refused {
  readonly code: "UNAUTHORIZED" | "OVERLOADED";
  readonly why: string;
}
const NO_TOKEN: Refused = {
  code: "UNAUTHORIZED",
  why: "the request has no token (`Authorization: Bearer TOKEN`)",
};

function notAllowed(mode: SqlTokenClaims["mode"]): string {
  return `the right "${mode}" of the token does not allow it; make another one with \`mycelium token create --api operator\` on a node`;
}

type Parts = Needs<"clock" | "directory" | "logger" | "secretBytes"> &
  Needs<"config" | "grant" | "members" | "place" | "state" | "system">;

export class Admission implements Component {
  readonly name = "admission";
  readonly #parts: Parts;
  readonly #verifier = new SqlTokenVerifier();
  readonly #forgeries = new RateLimit(FORGERIES_PER_SECOND_MAX);
  /** Admits new nodes; null if this node is not a validator. */
  readonly enrolment: Enrolment | null;

  constructor(parts: Parts) {
    const { config, directory, grant, logger, secretBytes, state, system } = parts;
    const { minProtocolVersion, protocolVersion } = config;
    this.#parts = parts;
    this.enrolment =
      grant.role === "validator"
        ? new Enrolment({
            ...{ ...state, system, groupsFor, logger, secretBytes, release: VERSION },
            renewedKey: () => directory.read(RENEWED_KEY_FILE),
            ...{ minProtocolVersion, protocolVersion },
          })
        : null;
  }

  readonly requests: Answers = {
    "GET /v1/tokens": () => this.#tokens(),
    "POST /v1/tokens": ({ body }, token) => this.#invite(body, token),
    "POST /v1/sql-tokens": ({ body }, token) => this.#createSqlToken(body, token),
    "DELETE /v1/tokens/{id}": async ({ id }) => {
      if (!/^[0-9a-f]{16}$/.test(id)) {
        const message = `Cannot revoke "${id}": it is no token's id; \`mycelium token list\` shows them`;
        throw new MyceliumError("BAD_ARGUMENT", message);
      }
      await this.#parts.system.ask("withdrawToken", { id });
      return { revoked: id };
    },
    "POST /enrol": async ({ body }) => {
      if (this.enrolment === null) {
        const message = "Cannot enrol here: this node is not a validator; ask one that is";
        throw new MyceliumError("UNREACHABLE", message);
      }
      const answer = await this.enrolment.handleEnrol(body);
      return new Response(new Uint8Array(answer), {
        headers: { "content-type": "application/cbor" },
      });
    },
  };

  /** Checks the token of a client that wants to run SQL. `forOperators` is set for the database of a service. */
  authorize(token: string, addressOf: () => string, forOperators = false): Authorization {
    const found = this.#claimsOf(token, addressOf);
    if ("why" in found) {
      const { code, why } = found;
      const todo = code === "OVERLOADED" ? "try again in a second" : SQL_ADVICE;
      return { ok: false, code, message: `Cannot run SQL: ${why}; ${todo}` };
    }
    const { mode, expiresAtMs } = found;
    if (forOperators && mode !== "operator") {
      const message = `Cannot use this shard: ${notAllowed(mode)}`;
      return { ok: false, code: "FORBIDDEN", message };
    }
    return {
      ok: true,
      role: mode === "rw" || mode === "operator" ? "write" : "read",
      expiresAtMs: expiresAtMs ?? Number.MAX_SAFE_INTEGER,
    };
  }

  /**
   * Throws unless the client with this Authorization header may send a request of the table on PORT: UNAUTHORIZED without a
   * valid token, FORBIDDEN if it allows less. Returns what the token says.
   */
  assertMay(may: RequestRow["may"], header: string | null, addressOf: () => string) {
    const token = bearerOf(header ?? "");
    const found = token === undefined ? NO_TOKEN : this.#claimsOf(token, addressOf);
    if ("why" in found) {
      const todo = found.code === "OVERLOADED" ? "try again in a second" : API_ADVICE;
      throw new MyceliumError(found.code, `Cannot answer: ${found.why}; ${todo}`);
    }
    const { issuer, mode } = found;
    if (may === "viewer" && (mode === "viewer" || mode === "operator")) return found;
    if (may === "operator" && mode === "operator") {
      if (this.#isAbove(issuer)) return found;
      const name = this.#parts.members.nameOf(issuer);
      const message =
        `Cannot do this: the token is from ${name}, for which this node does not act; ask ${name}, or make a token on this node ` +
        "with `mycelium token create --api operator`";
      throw new MyceliumError("FORBIDDEN", message);
    }
    throw new MyceliumError(
      "FORBIDDEN",
      may === "owner"
        ? "Cannot do this with a token: it concerns the machine of a node; run the command there"
        : `Cannot do this: ${notAllowed(mode)}`,
    );
  }

  /**
   * Whether this node acts for operators with tokens of that one: itself, or a validator of a higher trust tier. Any validator can sign
   * any token, and with the votes and invitations of others it would have all of their rights.
   */
  #isAbove(issuer: NodeId): boolean {
    const { grant, members } = this.#parts;
    const tierOf = (node: NodeId) => members.list.member(node)?.tier ?? 2;
    return issuer === grant.member || tierOf(issuer) < tierOf(grant.member);
  }

  /** Returns a token's claims if a validator of this network signed it and it is neither expired nor revoked; otherwise the refusal. */
  #claimsOf(token: string, addressOf: () => string): SqlTokenClaims | Refused {
    const { clock, members, state, system } = this.#parts;
    const nowMs = clock.monotonicMs();
    const verdict = this.#verifier.verify(token, {
      networkId: state.network.id,
      isValidator: (node) => members.isValidator(node),
      isRevoked: (id) => isSqlTokenRevoked(system.state(), id),
      nowMs: clock.wallMs(),
      mayVerify: () => !this.#forgeries.isSpent(sourceOf(addressOf()), nowMs),
    });
    if (verdict.ok) return verdict.claims;
    if (verdict.signature === "unchecked") {
      return { code: "OVERLOADED", why: "this address sends too many invalid tokens" };
    }
    if (verdict.signature === "forged") this.#forgeries.admits(sourceOf(addressOf()), nowMs);
    return { code: "UNAUTHORIZED", why: `the token is refused: ${verdict.reason}` };
  }

  async #invite(request: Question<"POST /v1/tokens">["body"], maker?: SqlTokenClaims) {
    const { clock, place, secretBytes, state, system } = this.#parts;
    const nodeClass = request.class ?? (request.role === "miner" ? "rhizomorph" : "sclerotium");
    const role = request.role ?? (nodeClass === "rhizomorph" ? "miner" : "validator");
    const { uses = 1 } = request;
    // A node that has just joined may not know its rights yet.
    await system.strong();
    const nowMs = clock.wallMs();
    const ttlMs = endOf(request, nowMs, maker) - nowMs;
    const { expiresAtMs, id, token } = await createInvite(
      { network: state.network, key: state.key, system, secretBytes },
      { class: nodeClass, role, ttlMs, uses, addresses: place.apiAddresses(), ...madeWith(maker) },
      nowMs,
    );
    return { token, id, role, class: nodeClass, uses, expiresAtMs };
  }

  async #createSqlToken(request: Question<"POST /v1/sql-tokens">["body"], maker?: SqlTokenClaims) {
    const { mode } = request;
    const { place, state, system } = this.#parts;
    const nowMs = this.#parts.clock.wallMs();
    const endMs = endOf(request, nowMs, maker);
    const expiresAtMs = Number.isFinite(endMs) ? endMs : null;
    const id = toHex(this.#parts.secretBytes(TOKEN_ID_SIZE_BYTES));
    const { authority } = await system.ask("noteSqlToken", {
      id,
      mode,
      expiresAtMs,
      ...madeWith(maker),
    });
    const token = createSqlToken(state.key, {
      ...{ id, networkId: state.network.id, mode, nowMs, expiresAtMs },
      authority: authority.length === 0 ? "" : sha256Hex(authority),
    });
    return { token, id, mode, expiresAtMs, url: place.sqlUrl };
  }

  async #tokens() {
    const state = await this.#parts.system.strong();
    const nowMs = this.#parts.clock.wallMs();
    return { tokens: [...state.tokens].map(([id, token]) => listed(state, id, token, nowMs)) };
  }
}

/**
 * Returns when a new token expires, in Unix milliseconds; infinite for never. It cannot outlive the token `maker` with which it is made.
 * Throws FORBIDDEN if a longer life was asked for, because a program would otherwise lose access earlier than its owner expects.
 */
function endOf(
  { ttlMs, mayEndSooner = ttlMs === undefined }: Lifetime,
  nowMs: number,
  maker?: SqlTokenClaims,
): number {
  const wantedMs = ttlMs === null ? Number.POSITIVE_INFINITY : nowMs + (ttlMs ?? TOKEN_TTL_MS);
  const lastMs = maker?.expiresAtMs ?? Number.POSITIVE_INFINITY;
  if (wantedMs <= lastMs || mayEndSooner) return Math.min(wantedMs, lastMs);
  const message =
    `Cannot create the token: it would outlive yours, which ends in ${formatDurationMs(lastMs - nowMs)}; choose a shorter ` +
    "--ttl, or run the command on the machine of a node";
  throw new MyceliumError("FORBIDDEN", message);
}

type Lifetime = Pick<Question<"POST /v1/sql-tokens">["body"], "mayEndSooner" | "ttlMs">;

function madeWith(maker?: SqlTokenClaims) {
  return maker && { madeWith: { id: maker.id, issuer: maker.issuer } };
}

type Listed = Answer<"GET /v1/tokens">["tokens"][number];

function listed(state: SystemState, id: string, token: TokenRecord, nowMs: number): Listed {
  const { createdAtMs, expiresAtMs, kind, sponsor } = token;
  const facts = {
    id,
    node: sponsor,
    createdAtMs,
    expiresAtMs,
    madeWith: token.madeWith?.id ?? null,
  };
  const isForApi = kind === "sql" && (token.mode === "viewer" || token.mode === "operator");
  return {
    ...facts,
    kind: isForApi ? "api" : kind,
    right: token.kind === "sql" ? token.mode : (token.role ?? token.class),
    usesLeft: token.kind === "sql" ? null : token.usesLeft,
    state: stateOf(state, token, nowMs),
  };
}

function stateOf(state: SystemState, token: TokenRecord, nowMs: number): Listed["state"] {
  const isWithdrawn = token.kind === "sql" && token.isRevoked;
  // Tokens of former validators are not valid.
  if (isWithdrawn || validatorIn(state, token.sponsor) === undefined) return "revoked";
  if (token.expiresAtMs !== null && token.expiresAtMs <= nowMs) return "expired";
  return token.kind === "join" && token.usesLeft === 0 ? "used" : "valid";
}
