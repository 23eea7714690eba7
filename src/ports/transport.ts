/**
 * Links between members. A link is mutual: both sides proved their key, the isolation key and their membership
 * before the handler hears of it. Messages on one link and channel arrive in order or not at all.
 */

import type { NodeId } from "../base/index.ts";
import type { Hello } from "../domain/wire/index.ts";

export interface PeerAddress {
  readonly node: NodeId;
  /** "host:port", tried in order. */
  readonly addresses: readonly string[];
}

/** A peer's description of itself in the handshake. Its key is already verified. */
export interface PeerHello extends Omit<Hello, "release"> {
  readonly node: NodeId;
}

export type Admission =
  | { readonly ok: true }
  | { readonly ok: false; readonly code: string; readonly message: string };

export interface TransportHandler {
  /** Accepts or refuses a peer that has proved its key and the isolation key. The peer is told the reason. */
  admit(hello: PeerHello): Admission;
  linkUp(hello: PeerHello, address: string): void;
  linkDown(node: NodeId, reason: string): void;
  /** Whether probes find a node alive; null if there are none. A link needs few pings while they find it alive. */
  isAlive?(node: NodeId): boolean | null;
  message(from: NodeId, channel: string, payload: Uint8Array): void;
  /** Answers a request. A `MyceliumError` reaches the peer with its code and message. */
  request(from: NodeId, method: string, payload: Uint8Array): Promise<Uint8Array>;
}

export interface LinkStatus {
  readonly node: NodeId;
  readonly state: "connecting" | "up" | "down";
  /** Smoothed round trip of link heartbeats; null until measured. */
  readonly roundTripMs: number | null;
  readonly lastError: string | null;
  /** Code of `lastError`: STATE_COPIED when the peer already has another process with our node id. */
  readonly lastErrorCode?: string | null;
  /** The other end of the link ("10.0.0.7:9090"); missing while it is down. */
  readonly address?: string;
}

export interface Transport {
  /** Opens the listener. Throws PORT_TAKEN. Resolves with the port in use. */
  start(handler: TransportHandler): Promise<{ readonly port: number }>;

  /**
   * Sets the peers to keep links with. Missing links are dialled, and redialled with backoff; links to peers that
   * were dropped from the list are closed. A link that an unlisted peer opened stays, because the handler admitted
   * it.
   */
  setPeers(peers: readonly PeerAddress[]): void;

  /** Queues a message; false when there is no link or its queue is full (the message is dropped). */
  send(to: NodeId, channel: string, payload: Uint8Array): boolean;

  /** One round trip. Rejects with UNREACHABLE, TIMEOUT, OVERLOADED or the peer's own error. */
  request(to: NodeId, method: string, payload: Uint8Array, timeoutMs: number): Promise<Uint8Array>;

  /** Closes the link at once, and refuses the peer until `setPeers` names it again. */
  cut(node: NodeId, reason: string): void;

  links(): readonly LinkStatus[];
  close(): Promise<void>;
}

/**
 * Single packets between machines (UDP). They may be lost, repeated or reordered, and their sender is not
 * authenticated.
 */
export interface Datagrams {
  /** Throws PORT_TAKEN. */
  start(receive: (datagram: Uint8Array, address: string) => void): Promise<void>;
  /** Sends to "host:port". False when that is impossible, because the host is a name or there is no route. */
  send(address: string, datagram: Uint8Array): boolean;
  close(): void;
}

/** Requests to other members. */
export type Peers = Pick<Transport, "request">;

export interface LinkedPeers extends Peers {
  /** The members that are linked now. */
  linked(): readonly NodeId[];
}
