/**
 * Makes this state directory a node of an existing network. If the network refuses, nothing is kept. If its answer is
 * lost, the node's key is kept for the next attempt.
 */

import { randomBytes } from "node:crypto";
import type { StateDirectory } from "../../adapters/state/index.ts";
import {
  asGroupId,
  concatBytes,
  type ErrorCode,
  equalBytes,
  errorCodeOf,
  formatDurationMs,
  isLoopback,
  lenientUtf8,
  MyceliumError,
  messageOf,
  type NetworkId,
  type NodeId,
  obstacleOf,
  readAtMost,
  sha256,
} from "../../base/index.ts";
import { errorAnswerShape } from "../../domain/api/index.ts";
import type { Config } from "../../domain/config/index.ts";
import {
  CLOCK_TOLERANCE_MS,
  decodeJoinToken,
  type JoinToken,
  KEY_SIZE_BYTES,
  type NodeKey,
  nodeKeyFromSeed,
} from "../../domain/identity/index.ts";
import { memberListCodec } from "../../domain/system/index.ts";
import {
  buildEnrolRequest,
  ENROL_REPLY_SIZE_BYTES_MAX,
  type Enrolled,
  openEnrolReply,
  type PendingEnrolment,
} from "../../runtime/membership/index.ts";
import { createEmptyGroups } from "../groups.ts";
import { Place } from "../presence.ts";
import { inNewNode, newNodeKey, withLog } from "./init.ts";
import { JOINING_FILE, MEMBERS_FILE, RENEWED_KEY_FILE, saveNodeState } from "./node-state.ts";

export interface JoinedNetwork {
  readonly nodeId: NodeId;
  readonly networkId: NetworkId;
  readonly networkName: string;
  /** The name that this node should use because another one has its name; otherwise null. */
  readonly newName: string | null;
}

/** Throws errors in the token, the network's refusal, or UNREACHABLE. */
export async function joinNetwork(
  config: Config,
  options: { readonly token: string; readonly roundPauseMs?: number },
): Promise<JoinedNetwork> {
  const token = await readJoinToken(options.token);
  const wanted = config.networkId === "testnet" ? null : config.networkId;
  if (wanted !== null && wanted !== token.networkId) {
    throw new MyceliumError(
      "WRONG_NETWORK",
      `Cannot join: the token is of network ${token.networkId}, but NETWORK_ID is ${wanted}; ` +
        "leave NETWORK_ID out, or take a token of that network",
    );
  }
  return inNewNode(config, "join", async (directory) => {
    const asked = config.privateKey === null ? readJoiningKey(directory, options.token) : null;
    const key = asked ?? newNodeKey(config);
    const { announcement } = new Place(config);
    const pending = buildEnrolRequest({
      token,
      key,
      announcement,
      protocolVersion: config.protocolVersion,
      minProtocolVersion: config.minProtocolVersion,
      wallMs: Date.now(),
      replySecret: new Uint8Array(randomBytes(32)),
    });
    const enrolled = await enrol(pending, {
      ...options,
      asking: () =>
        directory.write(JOINING_FILE, concatBytes(key.seed, sha256(options.token.trim()))),
    }).catch((error: unknown) => {
      // The network may have accepted the key of this attempt.
      if (errorCodeOf(error) !== "OUTCOME_UNKNOWN") directory.remove(JOINING_FILE);
      throw error;
    });
    const { network, isolationKey, encodedGrant, renewedKey } = enrolled;
    await withLog(directory, (log) => createEmptyGroups(log, enrolled.groups.map(asGroupId)));
    directory.write(MEMBERS_FILE, memberListCodec.encode(enrolled.members));
    if (renewedKey !== null) directory.write(RENEWED_KEY_FILE, renewedKey);
    saveNodeState(directory, { key, network, isolationKey, grant: encodedGrant });
    directory.remove(JOINING_FILE);
    const own = enrolled.members.members.find(({ id }) => id === key.nodeId);
    return {
      ...{ nodeId: key.nodeId, networkId: network.id, networkName: network.genesis.name },
      newName: own === undefined || own.name === announcement.name ? null : own.name,
    };
  });
}

/** Like `decodeJoinToken`, but knows an expired token from a wrong clock: it asks the token's nodes for the time. */
export async function readJoinToken(text: string): Promise<JoinToken> {
  const nowMs = Date.now();
  try {
    return decodeJoinToken(text, nowMs);
  } catch (error) {
    if (errorCodeOf(error) !== "TOKEN_EXPIRED") throw error;
    const { addresses, expiresAtMs } = decodeJoinToken(text, 0);
    const thereMs = (await Promise.all(addresses.map(timeAt))).find((ms) => ms !== null) ?? nowMs;
    if (thereMs >= expiresAtMs || nowMs - thereMs < CLOCK_TOLERANCE_MS) throw error;
    throw new MyceliumError(
      "TOKEN_EXPIRED",
      `Cannot join: this machine's clock is ${formatDurationMs(nowMs - thereMs)} ahead of the network's, so that the token seems to ` +
        "have expired; set the clock (`timedatectl set-ntp true`), then use the same token",
    );
  }
}

/** Unix milliseconds by the clock of the node at an address; null if it does not answer. Nobody vouches for the answer. */
async function timeAt(address: string): Promise<number | null> {
  const answer = fetchFrom(`${address}/health`, { method: "GET" }, TIME_TIMEOUT_MS);
  return answer.then(
    ({ headers }) => Date.parse(headers.get("date") ?? "") || null,
    () => null,
  );
}

// The new node's key is stored with the hash of its token until the answer is saved. If the answer is lost, the
// network may have admitted this key. With the same key, the next attempt gets the same grant; with a new one, the
// network would keep a member that never appears.

/** The key of an earlier attempt with this token, or null. */
function readJoiningKey(directory: StateDirectory, token: string): NodeKey | null {
  const content = directory.read(JOINING_FILE);
  const hash = sha256(token.trim());
  if (content === null || content.length !== KEY_SIZE_BYTES + hash.length) return null;
  if (!equalBytes(content.subarray(KEY_SIZE_BYTES), hash)) return null;
  return nodeKeyFromSeed(content.slice(0, KEY_SIZE_BYTES));
}

/**
 * Sends the request to join to the addresses in the token, one after the other, until one accepts or refuses it.
 * Repeats it if an answer may have been lost.
 */
const ATTEMPT_TIMEOUT_MS = 15_000;
const TIME_TIMEOUT_MS = 3_000;
/** How often all addresses are tried if the network may have accepted and the answer was lost. */
const ROUNDS_MAX = 3;
const ROUND_PAUSE_MS = 1_000;
/** Errors after which another address, or a later attempt, may succeed. Nothing was changed. */
const TEMPORARY = new Set<ErrorCode>([
  "UNREACHABLE",
  "OVERLOADED",
  "NO_QUORUM",
  "NOT_LEADER",
  "CLOSED",
]);
/** Errors after which the network may have admitted the node, or still will. */
const UNKNOWN = new Set<ErrorCode>(["OUTCOME_UNKNOWN", "TIMEOUT"]);

export interface EnrolOptions {
  readonly attemptTimeoutMs?: number;
  readonly roundPauseMs?: number;
  /** Called before a request whose answer could be lost. */
  readonly asking?: () => void;
}

/**
 * Throws the network's refusal, UNREACHABLE if certainly nothing was changed, or OUTCOME_UNKNOWN if something may
 * have been.
 */
export async function enrol(
  pending: PendingEnrolment,
  options: EnrolOptions = {},
): Promise<Enrolled> {
  const { roundPauseMs = ROUND_PAUSE_MS } = options;
  options.asking?.();
  let isUnknown = false;
  let failures: readonly Failure[] = [];
  for (let round = 1; round <= ROUNDS_MAX; round++) {
    if (round > 1) await new Promise((resolve) => setTimeout(resolve, roundPauseMs));
    const answer = await askAll(pending, options);
    if (!Array.isArray(answer)) return answer as Enrolled;
    failures = answer;
    isUnknown ||= failures.some(({ isUnknown }) => isUnknown);
    if (!isUnknown) break;
  }
  const told = failures.map(({ address, message }) => `${address}: ${message}`).join("; ");
  if (isUnknown) {
    throw new MyceliumError(
      "OUTCOME_UNKNOWN",
      `Cannot tell whether this node joined: the answer was lost (${told}); run the same command again with the ` +
        "same token, it goes on where this one ended",
    );
  }
  throw new MyceliumError(
    "UNREACHABLE",
    `Cannot join: no node answered at any of the token's addresses (${told}); check that they run ` +
      "and that this machine reaches them",
  );
}

interface Failure {
  readonly address: string;
  readonly message: string;
  readonly isUnknown: boolean;
}

async function askAll(
  pending: PendingEnrolment,
  { attemptTimeoutMs = ATTEMPT_TIMEOUT_MS }: EnrolOptions,
): Promise<Enrolled | Failure[]> {
  const failures: Failure[] = [];
  for (const address of pending.token.addresses) {
    try {
      const reply = await ask(address, pending.body, attemptTimeoutMs);
      return openEnrolReply(pending, reply, Date.now());
    } catch (error) {
      const code = errorCodeOf(error);
      if (code === undefined || !(TEMPORARY.has(code) || UNKNOWN.has(code))) throw error;
      failures.push({ address, message: messageOf(error), isUnknown: UNKNOWN.has(code) });
    }
  }
  return failures;
}

async function ask(address: string, body: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
  let response: Response;
  let answer: Uint8Array;
  try {
    response = await fetchFrom(`${address}/enrol`, { method: "POST", body }, timeoutMs);
    answer = await readAtMost(response, ENROL_REPLY_SIZE_BYTES_MAX, "the answer");
  } catch (error) {
    if (errorCodeOf(error) !== undefined) throw error;
    throw unanswered(error, timeoutMs);
  }
  if (response.ok) return answer;
  throw refusalOf(address, response.status, answer);
}

/**
 * Nodes answer other machines by HTTPS, unless HTTPS is off. Certificates do not matter here: request and answer are encrypted
 * for whoever knows the token.
 */
async function fetchFrom(place: string, asked: RequestInit, timeoutMs: number): Promise<Response> {
  const signal = AbortSignal.timeout(timeoutMs);
  const request = { ...asked, redirect: "error", signal } as const;
  if (!isLoopback(place.slice(0, place.lastIndexOf("/")))) {
    try {
      return await fetch(`https://${place}`, { ...request, tls: { rejectUnauthorized: false } });
    } catch (error) {
      if ((error as { readonly code?: unknown }).code !== "EPROTO") throw error;
    }
  }
  return fetch(`http://${place}`, request);
}

/** The error for a missing answer. Without a connection nothing was changed; else the answer may have been lost. */
function unanswered(cause: unknown, timeoutMs: number): MyceliumError {
  const { name } = cause as { readonly name?: unknown };
  const obstacle = obstacleOf(cause);
  if (obstacle !== undefined) return new MyceliumError("UNREACHABLE", obstacle, { cause });
  const isLate = name === "TimeoutError";
  const message = isLate ? `no answer within ${timeoutMs / 1_000} s` : messageOf(cause);
  return new MyceliumError("TIMEOUT", message, { cause });
}

function refusalOf(address: string, status: number, answer: Uint8Array): MyceliumError {
  try {
    const { error } = errorAnswerShape(JSON.parse(lenientUtf8(answer)), "the answer");
    return new MyceliumError(error.code as ErrorCode, error.message);
  } catch {
    const message = `what answers there is not a Mycelium node (HTTP ${status} from ${address})`;
    return new MyceliumError("UNREACHABLE", message);
  }
}
