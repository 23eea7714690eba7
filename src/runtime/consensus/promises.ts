/**
 * Remembers the promises in other replicas' Raft messages: terms, votes and acknowledged entries, which must be
 * durable before they are sent. A node that restarts is told its promises. If it has no record of one, its state
 * directory was replaced by an older copy, and it must not continue as the same replica. Kept in memory only.
 */

import {
  asGroupId,
  asLogIndex,
  asNodeId,
  asReplicaId,
  asTerm,
  EMPTY_BYTES,
  equalBytes,
  type GroupId,
  type LogIndex,
  MyceliumError,
  type NodeId,
  nodeOfReplica,
  type ReplicaId,
  type Term,
  toHex,
} from "../../base/index.ts";
import { timeShape } from "../../domain/identity/index.ts";
import { hasQuorum, type Message } from "../../domain/raft/index.ts";
import {
  added,
  bytes,
  codec,
  list,
  mapped,
  nullable,
  object,
  type TypeOf,
  text,
} from "../../domain/wire/index.ts";
import { isRefusal } from "./frame.ts";
import type { HostedGroup } from "./hosted-group.ts";
import type { ConsensusOptions } from "./options.ts";

/** Two for each of a thousand groups. */
const PROMISES_MAX = 2_048;
const SEAL_SIZE_BYTES = 16;
const promiseShape = object({
  group: mapped(text(64), asGroupId),
  replica: mapped(text(128), asReplicaId),
  term: mapped(timeShape, asTerm),
  /** Its vote in that term; null if this promise is about an entry. */
  votedFor: nullable(mapped(text(64), asNodeId)),
  /** An entry that it acknowledged in that term; 0 if this promise is about a vote. */
  index: mapped(timeShape, asLogIndex),
  /** See `PromiseSeals`. Empty from releases without it, which prove nothing. */
  seal: added(bytes(SEAL_SIZE_BYTES), EMPTY_BYTES),
});
export type ReplicaPromise = TypeOf<typeof promiseShape>;

/** The state that a replica found on disk at its start. */
export interface RecoveredReplica {
  readonly replica: ReplicaId;
  readonly term: Term;
  readonly votedFor: ReplicaId | null;
  readonly lastIndex: LogIndex;
  /** Up to here entries are known to be lost; Raft handles these itself. */
  readonly damagedUpTo: LogIndex | null;
}

type Promised = Omit<ReplicaPromise, "seal">;

/** Returns the promise in a message, which must be durable before the message is sent; null if it makes none. */
function promiseIn(group: GroupId, message: Message): Promised | null {
  const { from: replica, kind, term } = message;
  const vote = (candidate: ReplicaId): Promised => {
    return { group, replica, term, votedFor: nodeOfReplica(candidate), index: 0 as LogIndex };
  };
  switch (kind) {
    case "appendResponse":
      return message.rejected
        ? null
        : { group, replica, term, votedFor: null, index: message.index };
    case "voteResponse":
      return message.granted && !message.preVote ? vote(message.to) : null;
    case "voteRequest":
      return message.preVote ? null : vote(replica);
    case "append":
      // A leader has voted for itself.
      return vote(replica);
    default:
      return null;
  }
}

/**
 * Seals this node's promises with a secret that it also has after its state was replaced. So others can prove them to its
 * next process, but cannot make any up: one false promise would be enough to make a node give up its replicas.
 */
export class PromiseSeals {
  readonly #secret: Uint8Array;
  /** PERF: all appends of a leader promise the same. */
  readonly #led = new Map<GroupId, { readonly term: Term; readonly seal: Uint8Array }>();

  constructor(secret: Uint8Array) {
    this.#secret = secret;
  }

  /** The seal of what a message of this node promises; null if it promises nothing. */
  of(group: GroupId, message: Message): Uint8Array | null {
    const isLeading = message.kind === "append";
    const led = isLeading ? this.#led.get(group) : undefined;
    if (led?.term === message.term) return led.seal;
    const promise = promiseIn(group, message);
    if (promise === null) return null;
    const seal = this.#seal(promise);
    if (isLeading) this.#led.set(group, { term: message.term, seal });
    return seal;
  }

  isOwn(promise: ReplicaPromise): boolean {
    return equalBytes(this.#seal(promise), promise.seal);
  }

  /** PERF: for each acknowledgement; 2 µs. */
  #seal({ group, index, replica, term, votedFor }: Promised): Uint8Array {
    const said = JSON.stringify(["raft promise", group, replica, term, votedFor, index]);
    const hash = new Bun.CryptoHasher("sha256", this.#secret).update(said).digest();
    return new Uint8Array(hash.buffer, hash.byteOffset, SEAL_SIZE_BYTES);
  }
}

/** The last vote and the last acknowledged entry of a replica. */
type Said = { vote?: ReplicaPromise; entry?: ReplicaPromise };

interface Peer {
  instance: string;
  /** Promises of the currently linked process, and of earlier ones. */
  now: Map<GroupId, Said>;
  before: Map<GroupId, Said>;
}

export class PromiseBook {
  readonly #peers = new Map<NodeId, Peer>();

  /** Notes which process of a node is linked, and returns the promises of its earlier ones. */
  linked(node: NodeId, instance: string): readonly ReplicaPromise[] {
    const peer = this.#peers.get(node);
    if (peer === undefined) {
      this.#peers.set(node, { instance, now: new Map(), before: new Map() });
      return [];
    }
    const { before, now } = peer;
    if (peer.instance !== instance) {
      for (const [group, said] of now) before.set(group, { ...before.get(group), ...said });
      peer.now = new Map();
      peer.instance = instance;
    }
    return [...before.values()].flatMap((said) => Object.values(said)).slice(0, PROMISES_MAX);
  }

  /** PERF: on the path of each message; two look-ups. */
  note(from: NodeId, group: GroupId, message: Message, seal: Uint8Array): void {
    const promise = promiseIn(group, message);
    const groups = this.#peers.get(from)?.now;
    if (promise === null || groups === undefined) return;
    const kind = promise.votedFor === null ? "entry" : "vote";
    const said = groups.getOrInsertComputed(group, () => ({}));
    if (!isLater(promise, said[kind])) return;
    // Copied, because it is a view of the whole frame.
    said[kind] = { ...promise, seal: seal.slice(0, SEAL_SIZE_BYTES) };
  }
}

function isLater({ index, replica, term }: Promised, known: Promised | undefined): boolean {
  if (known === undefined || known.replica !== replica) return true;
  return term === known.term ? index > known.index : term > known.term;
}

/** Whether a replica's state on disk is older than a promise that it made. */
export function isForgotten(promise: Promised, found: RecoveredReplica): boolean {
  if (promise.replica !== found.replica) {
    const isSameNode = nodeOfReplica(promise.replica) === nodeOfReplica(found.replica);
    return isSameNode && lifeOf(promise.replica) > lifeOf(found.replica);
  }
  if (found.term !== promise.term) return found.term < promise.term;
  const { votedFor } = promise;
  const voted = found.votedFor === null ? null : nodeOfReplica(found.votedFor);
  if (votedFor !== null && votedFor !== voted) return true;
  return promise.index > Math.max(found.lastIndex, found.damagedUpTo ?? 0);
}

function lifeOf(replica: ReplicaId): number {
  const hash = replica.indexOf("#");
  return hash < 0 ? 0 : Number(replica.slice(hash + 1));
}

export const promisesCodec = codec(list(promiseShape, PROMISES_MAX), "promises");

// Tells peers what their earlier processes promised to this node, and learns what this node's earlier processes
// promised to them. See `promises.ts`.

/** Sent before any Raft message on a link, with the same priority. */
export const PROMISES_CHANNEL = "raft-promises";
const EARLY_MAX = 4_096;

interface Reminder {
  readonly from: NodeId;
  readonly promise: ReplicaPromise;
}

export class PromiseExchange {
  readonly #options: ConsensusOptions;
  readonly #groups: ReadonlyMap<GroupId, HostedGroup>;
  readonly #onForgotten: (error: MyceliumError) => void;
  readonly #book = new PromiseBook();
  readonly seals: PromiseSeals;
  /** Promises about groups that are not open yet, by seal. */
  readonly #early = new Map<string, Reminder>();

  constructor(
    options: ConsensusOptions,
    groups: ReadonlyMap<GroupId, HostedGroup>,
    onForgotten: (error: MyceliumError) => void,
  ) {
    this.#options = options;
    this.seals = new PromiseSeals(options.secret);
    this.#groups = groups;
    this.#onForgotten = onForgotten;
  }

  /** Called when a link to process `instance` of a node is up, before anything else is sent there. */
  linkUp(node: NodeId, instance: string): void {
    const promises = this.#book
      .linked(node, instance)
      .filter(({ group, replica }) => this.#canDoWithout(group, replica));
    if (promises.length === 0) return;
    this.#options.transport.send(node, PROMISES_CHANNEL, promisesCodec.encode(promises));
  }

  /** Records the promise in a Raft message. */
  note(from: NodeId, group: GroupId, message: Message, seal: Uint8Array | undefined): void {
    if (seal !== undefined) this.#book.note(from, group, message, seal);
  }

  /**
   * Handles a frame of `PROMISES_CHANNEL`. Malformed ones, those of members without a vote, and promises that this node
   * never made are dropped.
   */
  receive(from: NodeId, frame: Uint8Array): void {
    if (this.#options.mayVote?.(from) === false) return;
    for (const promise of this.#decode(frame)) {
      if (!this.seals.isOwn(promise)) this.#refused("FORBIDDEN");
      else if (this.#groups.has(promise.group)) this.#check({ from, promise });
      else if (this.#early.size < EARLY_MAX)
        this.#early.set(toHex(promise.seal), { from, promise });
    }
  }

  /**
   * Checks early promises when a group is opened: this node may have had a replica before its state was replaced by
   * an older copy.
   */
  opened(group: GroupId): void {
    for (const [seal, reminder] of this.#early) {
      if (reminder.promise.group !== group) continue;
      this.#early.delete(seal);
      this.#check(reminder);
    }
  }

  #check({ from, promise }: Reminder): void {
    const found = this.#groups.get(promise.group)?.found;
    if (found === undefined || !isForgotten(promise, found)) return;
    this.#onForgotten(forgottenError(from, promise));
  }

  #decode(frame: Uint8Array): readonly ReplicaPromise[] {
    try {
      return promisesCodec.decode(frame);
    } catch (error) {
      if (!(error instanceof MyceliumError) || !isRefusal(error)) throw error;
      this.#refused(error.code);
      return [];
    }
  }

  #refused(code: string): void {
    this.#options.metrics.count("mycelium_raft_refused_total", 1, { code });
  }

  /**
   * Whether the group has a quorum without this replica. One of two voters must continue as it is, because it could
   * not start a new life without a quorum. Nothing was decided without this node either, which has forgotten nothing.
   */
  #canDoWithout(group: GroupId, replica: ReplicaId): boolean {
    const configuration = this.#groups.get(group)?.node.state.configuration;
    return configuration !== undefined && hasQuorum(configuration, (other) => other !== replica);
  }
}

function forgottenError(peer: NodeId, promise: ReplicaPromise): MyceliumError {
  const { group, index, term, votedFor } = promise;
  const said = votedFor === null ? `that it acknowledged entry ${index}` : "its vote";
  return new MyceliumError(
    "STATE_CORRUPT",
    `Cannot continue with this replica of ${group}: ${peer} remembers ${said} in term ${term}, which the ` +
      "state directory lacks, because it was replaced by an older copy. The node starts again with " +
      "an empty replica; you need not do anything",
  );
}
