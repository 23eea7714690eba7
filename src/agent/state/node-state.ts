/**
 * The files that make up a node: its key, its network's genesis document and isolation key, and its grant. The key is
 * written last, so a directory without it has no node.
 */

import { StateDirectory } from "../../adapters/state/index.ts";
import { errorCodeOf, lenientUtf8, MyceliumError, utf8 } from "../../base/index.ts";
import { NODE_KEY_FILE } from "../../domain/api/index.ts";
import { ASSIGNED_FILE } from "../../domain/config/index.ts";
import {
  decodeNetwork,
  isolationKeyHash,
  KEY_SIZE_BYTES,
  type Network,
  type NodeKey,
  nodeKeyFromSeed,
  verifyGrant,
} from "../../domain/identity/index.ts";
import { STATE_FILES } from "../../runtime/system/index.ts";
import type { NodeDirectory } from "../node-ports.ts";

const GENESIS_FILE = "genesis.cbor";
const ISOLATION_FILE = "isolation.key";
export const GRANT_FILE = "grant.cbor";
/** The present isolation key, if it is no longer that of the founders. */
export const RENEWED_KEY_FILE = "isolation.renewed";
/** The last known members and addresses, for the next start. */
export const MEMBERS_FILE = "members.cbor";

/** The secret of the authority for HTTPS, which validators have; and this node's certificate with its key. */
export const AUTHORITY_FILE = "authority.key";
export const CERTIFICATE_FILE = "https.pem";
/** The last order of a certificate for this node's public names, and that certificate with its key. */
export const PUBLIC_CERTIFICATE_FILE = "https.public";

/** The key of a new node that does not know yet whether the network admitted it. */
export const JOINING_FILE = "joining.key";

/** Number of the replica life; missing in the first one. */
export const REPLICA_FILE = "replica.life";

/** Exists while this node must not continue as the same replica, and says why. */
export const FORGOTTEN_FILE = "replica.forgotten";

/** Keeps the audit log's unread entries while the node is stopped. */
export const ACTS_FILE = "acts.cbor";

/** All files of a node, which `leave --wipe` and a failed first start remove. */
export const NODE_FILES = [
  NODE_KEY_FILE,
  GENESIS_FILE,
  ISOLATION_FILE,
  RENEWED_KEY_FILE,
  GRANT_FILE,
  MEMBERS_FILE,
  REPLICA_FILE,
  FORGOTTEN_FILE,
  ...STATE_FILES,
  ASSIGNED_FILE,
  AUTHORITY_FILE,
  CERTIFICATE_FILE,
  PUBLIC_CERTIFICATE_FILE,
  ACTS_FILE,
  "spores.cbor",
  "known-addresses",
  "log",
  "files",
] as const;

/** The files and folders in which a node deletes unknown content. `install.sh --purge` lists them, too. */
export const OWN_NAMES = [...NODE_FILES, "copies", "update"] as const;

export interface NodeState {
  readonly key: NodeKey;
  readonly network: Network;
  readonly isolationKey: Uint8Array;
  /** The encoded grant chain, which proves this node's membership. */
  readonly grant: Uint8Array;
}

export function holdsNode(directory: StateDirectory): boolean {
  return directory.read(NODE_KEY_FILE) !== null;
}

/** Whether an agent is still using this directory. */
export function isStateHeld(path: string): boolean {
  return StateDirectory.isHeld(path);
}

export function saveNodeState(directory: StateDirectory, state: NodeState): void {
  directory.write(GENESIS_FILE, state.network.encoded);
  directory.write(ISOLATION_FILE, state.isolationKey);
  directory.write(GRANT_FILE, state.grant);
  directory.write(NODE_KEY_FILE, state.key.seed);
}

/** Throws STATE_MISSING if there is no node, and STATE_CORRUPT if its files do not match. */
export function loadNodeState(directory: StateDirectory, nowMs: number): NodeState {
  const seed = directory.read(NODE_KEY_FILE);
  if (seed === null) throw noNodeIn(directory.path);
  const key = nodeKeyFromSeed(sized(directory, NODE_KEY_FILE, seed));
  const network = decodeNetwork(required(directory, GENESIS_FILE));
  const isolationKey = sized(directory, ISOLATION_FILE, required(directory, ISOLATION_FILE));
  if (Buffer.compare(isolationKeyHash(isolationKey), network.genesis.isolationKeyHash) !== 0) {
    throw corrupt(directory, `${ISOLATION_FILE} is not this network's key`);
  }
  const grant = required(directory, GRANT_FILE);
  const verdict = verifyGrant(grant, network, nowMs);
  if (!verdict.ok) throw corrupt(directory, `${GRANT_FILE}: ${verdict.reason}`);
  const { member } = verdict.grant;
  if (member !== key.nodeId) throw corrupt(directory, `${GRANT_FILE} is for ${member}`);
  return { key, network, isolationKey, grant };
}

/** The error for a missing node. No network is created instead, because a disk that is not mounted looks the same. */
export function noNodeIn(path: string): MyceliumError {
  return new MyceliumError(
    "STATE_MISSING",
    `Cannot run: no node lives in ${path}; make a network with \`mycelium init\`, or join one with ` +
      "`mycelium join TOKEN`; if there was a node, check that its disk is mounted",
  );
}

/** Number of the replica life: 0 until a log was lost. */
export function replicaLifeOf(directory: Pick<NodeDirectory, "file" | "read">): number {
  const content = directory.read(REPLICA_FILE);
  if (content === null) return 0;
  const text = Buffer.from(content).toString("latin1").trim();
  if (/^[1-9]\d{0,5}$/.test(text)) return Number(text);
  throw new MyceliumError(
    "STATE_CORRUPT",
    `Cannot run: ${directory.file(REPLICA_FILE)} holds no number; restore the directory, or remove this node from ` +
      "the network and let it join anew from an empty one",
  );
}

/**
 * Durably notes that this node must not continue as the same replica. On a full disk without the reason, because an
 * empty file needs no space.
 */
export function noteForgotten(directory: Pick<NodeDirectory, "write">, reason: string): void {
  try {
    directory.write(FORGOTTEN_FILE, utf8(reason));
  } catch (error) {
    if (errorCodeOf(error) !== "DISK_FULL") throw error;
    directory.write(FORGOTTEN_FILE, new Uint8Array(0));
  }
}

/** The noted reason; null if there is no such note. */
export function forgottenReason(directory: Pick<NodeDirectory, "read">): string | null {
  const content = directory.read(FORGOTTEN_FILE);
  if (content === null) return null;
  if (content.length > 0) return lenientUtf8(content);
  return (
    "Cannot continue with this node's replicas: its state directory was replaced by an older copy, which lacks promises " +
    "that other nodes remember. The node starts again with empty replicas; you need not do anything"
  );
}

function required(directory: StateDirectory, name: string): Uint8Array {
  const content = directory.read(name);
  if (content === null) throw corrupt(directory, `${name} is missing`);
  return content;
}

function sized(directory: StateDirectory, name: string, content: Uint8Array): Uint8Array {
  if (content.length === KEY_SIZE_BYTES) return content;
  throw corrupt(directory, `${name} has ${content.length} bytes, needed ${KEY_SIZE_BYTES}`);
}

function corrupt(directory: StateDirectory, found: string): MyceliumError {
  return new MyceliumError(
    "STATE_CORRUPT",
    `Cannot use the node in ${directory.path}: found ${found}; restore the directory from a backup, or delete it ` +
      "and join anew",
  );
}
