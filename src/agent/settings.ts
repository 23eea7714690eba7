/** Converts the configuration into the options of each part. */

import type { LinkLimits } from "../adapters/link/index.ts";
import type { Answer } from "../domain/api/index.ts";
import type { Config } from "../domain/config/index.ts";
import { CONSENSUS_SETTINGS } from "../runtime/consensus/index.ts";
import type { GatewayLimits } from "../runtime/gateway/index.ts";
import { SHARD_LIMITS } from "../runtime/store/index.ts";
import type { NodeSettings } from "./node-ports.ts";

/** Longest tick of Raft, which also ticks at least twice per heartbeat. Shorter ticks cost an idle node CPU time. */
const TICK_MAX_MS = 50;
/**
 * Wide, so that a peer with a wrong clock gets far enough to be told so. It is safe, because the proof only works in
 * its own TLS session.
 */
const PROOF_WINDOW_MINUTES = 60;
/** Times for PROFILE=wan, five times those of a LAN. */
const WAN_PINGS: Partial<LinkLimits> = { pingIntervalMs: 2_500, pingTimeoutMs: 5_000 };

/** Multiples of WRITE_TIMEOUT: how long others wait for the node's owner, and how long a statement may take while nobody waits. */
const OWNER_FACTOR = 10;
const LONG_FACTOR = 60;
const DAY_MS = 86_400_000;

export function nodeSettings(config: Config, view: Answer<"GET /v1/config">): NodeSettings {
  return {
    ...{ config, view },
    consensus: {
      ...CONSENSUS_SETTINGS,
      tickMs: Math.max(1, Math.min(TICK_MAX_MS, Math.floor(config.heartbeatIntervalMs / 2))),
      heartbeatMs: config.heartbeatIntervalMs,
      electionMs: config.electionTimeoutMinMs,
    },
    shards: {
      ...SHARD_LIMITS,
      holdMs: config.writeTimeoutMs,
      ownerHoldMs: Math.min(OWNER_FACTOR * config.writeTimeoutMs, DAY_MS),
      longWriteMs: longWriteMs(config),
      interactiveWaitingMax: config.maxTransactions,
      checkIntervalMs: config.checkIntervalMs,
    },
  };
}

/** How long a statement may write while nobody waits for it: a minute by default. */
export function longWriteMs({ writeTimeoutMs }: Pick<Config, "writeTimeoutMs">): number {
  return Math.min(LONG_FACTOR * writeTimeoutMs, DAY_MS);
}

export function gatewayLimits(config: Config): Partial<GatewayLimits> {
  return {
    readDeadlineMs: config.readTimeoutMs,
    writeDeadlineMs: longWriteMs(config),
    streamCountMax: config.maxTransactions,
    transactionIdleMs: config.transactionTimeoutMs,
  };
}

export function linkLimits(config: Config): Partial<LinkLimits> {
  return {
    connectionCountMax: config.connectionLimit,
    dialTimeoutMs: config.connectionTimeoutMs,
    retryInitialMs: config.replicationRetryInitialMs,
    retryMaxMs: config.replicationRetryMaxMs,
    retryMultiplier: config.replicationRetryMultiplier,
    proofWindowMinutes: PROOF_WINDOW_MINUTES,
    ...(config.profile === "wan" ? WAN_PINGS : {}),
  };
}
