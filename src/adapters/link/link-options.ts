/** Options and limits of the link transport. */

import { type Random, untilTurnMs } from "../../base/index.ts";
import type { NodeKey } from "../../domain/identity/index.ts";
import type { Hello } from "../../domain/wire/index.ts";
import type { Host } from "../../ports/index.ts";
import type { PaceOfPings } from "./link.ts";

export interface LinkOptions extends Host {
  readonly key: NodeKey;
  readonly host: string;
  /** 0 picks a free port. */
  readonly port: number;
  /** 32 bytes each. Links are opened with the first key and accepted with any. Read for each handshake. */
  readonly isolationKeys: () => readonly Uint8Array[];
  /** Returns this node's description of itself for its peers. It is called for each handshake. */
  readonly hello: () => Omit<Hello, "wallMs">;
  readonly random: Random;
  readonly limits?: Partial<LinkLimits>;
}

export const LINK_LIMITS = {
  /** TCP connections in both directions, including unfinished handshakes (CONNECTION_LIMIT). */
  connectionCountMax: 300,
  /** Accepted connections whose handshake is not finished. */
  halfOpenCountMax: 32,
  /** From TCP connect to welcome. */
  handshakeTimeoutMs: 5_000,
  /**
   * Time for a TCP connection to a peer's only address (CONNECTION_TIMEOUT). With several, each gets
   * `dialTimeoutManyMs`.
   */
  dialTimeoutMs: 30_000,
  dialTimeoutManyMs: 3_000,
  retryFirstMs: 100,
  retryInitialMs: 1_000,
  retryMaxMs: 60_000,
  retryMultiplier: 2,
  /** Silence after which a peer is pinged. A link is lost when nothing arrived for `pingTimeoutMs` after a ping. */
  pingIntervalMs: 100,
  pingTimeoutMs: 2_050,
  /** The link is closed when the peer accepts less than `slowPeerBytesMin` of waiting data in this time. */
  slowPeerTimeoutMs: 10_000,
  slowPeerBytesMin: 16_384,
  /** Largest payload of a message, request or reply. */
  bodySizeMax: 25_165_824,
  /** Bytes that may wait per link and priority. */
  queueSizeBytesMax: 33_554_432,
  queueCountMax: 65_536,
  /** Requests of this node that may wait for a reply, per link. */
  requestCountMax: 4_096,
  /** Requests of a peer that may be in progress, per link. */
  servedCountMax: 4_096,
  servedBytesMax: 67_108_864,
  /** How many minutes the clocks may differ for a proof. */
  proofWindowMinutes: 1,
};
export type LinkLimits = Readonly<typeof LINK_LIMITS>;

/** How often deadlines and heartbeats are checked, when `runtime/liveness` probes as well. */
export const TICK_MS = 200;
export const untilTickMs = (nowMs: number): number => untilTurnMs(TICK_MS, nowMs);
/** A tick that is later than this means that this process was paused, so peers get more time. */
export const TICK_LATE_MS = 500;
/** After this time a closed connection is torn down even if the peer has not closed its side. */
export const CLOSING_TIMEOUT_MS = 1_000;
/** Requests and replies from this size on have the lowest priority, so that they do not delay heartbeats and Raft. */
export const BULK_SIZE_BYTES_MIN = 262_144;
/** After a link that lasted this long, redialling starts with short pauses again. */
export const STABLE_LINK_MS = 5_000;
const WATCHED_INTERVAL_MS = 20_000;

/**
 * A peer without a sign of life is pinged in each tick, and lost within 2.5 s; one that pauses for 2 s keeps its link. If
 * `runtime/liveness` watches the peer, pings only find links that broke between two live nodes.
 */
export function paceOfPings(limits: LinkLimits, isWatched: boolean): PaceOfPings {
  const { pingIntervalMs, pingTimeoutMs } = limits;
  return isWatched
    ? { intervalMs: WATCHED_INTERVAL_MS, timeoutMs: 2 * pingTimeoutMs }
    : { intervalMs: pingIntervalMs, timeoutMs: pingTimeoutMs };
}
