/** Creates a network and its first node in an empty state directory. */

import { randomBytes } from "node:crypto";
import { SegmentLogStore } from "../../adapters/log/index.ts";
import { StateDirectory } from "../../adapters/state/index.ts";
import { fromHex, MyceliumError, present, toHex } from "../../base/index.ts";
import type { Config } from "../../domain/config/index.ts";
import {
  createNetwork,
  genesisGrantChain,
  grantChainCodec,
  isolationKeyHash,
  type Network,
  type NodeKey,
  nodeKeyFromSeed,
} from "../../domain/identity/index.ts";
import { voteWeight } from "../../domain/trust/index.ts";
import type { RecoveredGroup } from "../../ports/index.ts";
import { createFirstGroups } from "../groups.ts";
import { finishSettingAside } from "./left-node.ts";
import { holdsNode, JOINING_FILE, NODE_FILES, OWN_NAMES, saveNodeState } from "./node-state.ts";

/** Minimum share of the vote weight for decisions; the bound for Byzantine safety may demand more. */
const DECISION_THRESHOLD_PERCENT = 50;
const COMPATIBILITY_VERSION = "1.0.0";

/** Throws ALREADY_MEMBER if the directory already has a node, and the errors of opening it. */
export async function initNetwork(config: Config, options: { name: string }) {
  return inNewNode(config, "init", async (directory) => {
    const key = newNodeKey(config);
    const isolationKey = new Uint8Array(randomBytes(32));
    const network = newNetwork(options.name, key, isolationKey);
    await withLog(directory, (log) =>
      createFirstGroups(log, key.nodeId, voteWeight(0, config.validatorWeight)),
    );
    const grant = grantChainCodec.encode(genesisGrantChain(key.nodeId));
    saveNodeState(directory, { key, network, isolationKey, grant });
    return { nodeId: key.nodeId, networkId: network.id };
  });
}

/**
 * Runs `make` with the locked directory. If it fails, everything is removed except a key that may have become a
 * member.
 */
export async function inNewNode<T>(
  config: Config,
  command: string,
  make: (directory: StateDirectory) => Promise<T>,
): Promise<T> {
  const directory = StateDirectory.open(config.state, { create: true });
  try {
    if (holdsNode(directory)) {
      throw new MyceliumError(
        "ALREADY_MEMBER",
        `Cannot ${command}: ${config.state} holds a node of a network already; choose another directory with ` +
          "--state, or leave that network first with `mycelium leave`",
      );
    }
    assertNothingInTheWay(directory, command);
    finishSettingAside(config, directory);
    try {
      removeNode(directory);
      return await make(directory);
    } catch (error) {
      removeNode(directory);
      if (!directory.has(JOINING_FILE)) directory.discard();
      throw error;
    }
  } finally {
    directory.close();
  }
}

/** Refuses a directory with other people's folders named `files`, `log` and so on, because a node would delete their content. */
function assertNothingInTheWay(directory: StateDirectory, command: string): void {
  const found = directory.isNew ? OWN_NAMES.filter((name) => directory.has(name)) : [];
  if (found.length === 0) return;
  directory.discard();
  throw new MyceliumError(
    "STATE_FOREIGN",
    `Cannot ${command}: ${directory.path} has ${found.join(", ")}, which a node would replace with its own files; choose a ` +
      `directory for it alone, as --state ${directory.file("mycelium")}`,
  );
}

export function removeNode(directory: StateDirectory): void {
  for (const name of NODE_FILES) directory.remove(name);
}

export async function withLog<T>(
  directory: StateDirectory,
  use: (log: SegmentLogStore, groups: readonly RecoveredGroup[]) => Promise<T>,
): Promise<T> {
  const log = new SegmentLogStore({ directory: directory.file("log") });
  const groups = await log.open();
  try {
    return await use(log, groups);
  } finally {
    await log.close();
  }
}

/** The key from PRIVATE_KEY, or a new one. Throws BAD_CONFIG if PUBLIC_KEY does not match it. */
export function newNodeKey(config: Config): NodeKey {
  const seed =
    config.privateKey === null
      ? new Uint8Array(randomBytes(32))
      : present(fromHex(config.privateKey), "a checked key");
  const key = nodeKeyFromSeed(seed);
  if (config.publicKey !== null && config.publicKey !== toHex(key.publicKey)) {
    throw new MyceliumError(
      "BAD_CONFIG",
      `Cannot make a node: PUBLIC_KEY is ${config.publicKey}, but the key is ${toHex(key.publicKey)}; leave ` +
        "PUBLIC_KEY out, or set the PRIVATE_KEY that belongs to it",
    );
  }
  return key;
}

function newNetwork(name: string, key: NodeKey, isolationKey: Uint8Array): Network {
  return createNetwork(
    {
      name,
      timeMs: Date.now(),
      nodes: [{ id: key.nodeId, class: "sclerotium", role: "validator" }],
      tier0Keys: [key.publicKey],
      tier0Threshold: 1,
      isolationLevel: "strict",
      isolationKeyHash: isolationKeyHash(isolationKey),
      compatibilityVersion: COMPATIBILITY_VERSION,
      decisionThresholdPercent: DECISION_THRESHOLD_PERCENT,
      nodeCountMax: null,
    },
    [key],
  );
}
