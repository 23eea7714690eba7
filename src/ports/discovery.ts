/**
 * How nodes find each other: gossip between all that hold the network's isolation key, discovery on the local
 * network, and seed files.
 */

import type { NodeId } from "../base/index.ts";

export interface GossipHandler {
  /** A message on a topic. True passes it on to others, false drops it and lowers the sender's standing. */
  message(topic: string, from: NodeId, payload: Uint8Array): boolean;
  /** A node of this network was seen on the LAN or dialled in; multiaddrs include its PeerId. */
  peerFound(node: NodeId, multiaddrs: readonly string[]): void;
}

export interface Gossip {
  /** Throws PORT_TAKEN. Resolves with the port in use. */
  start(handler: GossipHandler, topics: readonly string[]): Promise<{ readonly port: number }>;
  /** The peers to connect to, with their latest addresses; the adapter keeps at most 16 connections. */
  setPeers(
    peers: readonly { readonly node: NodeId; readonly multiaddrs: readonly string[] }[],
  ): void;
  publish(topic: string, payload: Uint8Array): Promise<void>;
  peerCount(): number;
  close(): Promise<void>;
}

/** A seed: a file or an HTTPS URL outside the network that says where its nodes are. */
export interface SeedStorage {
  /** Its name in messages: the path or URL. */
  readonly name: string;
  readonly writable: boolean;
  /** Null when there is nothing yet. Throws UNREACHABLE, TOO_LARGE. */
  read(): Promise<Uint8Array | null>;
  /** Replaces it atomically. */
  write(content: Uint8Array): Promise<void>;
}
