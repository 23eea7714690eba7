/** The messages by which nodes learn which others are alive. */

import { createCipheriv, createDecipheriv, createHmac } from "node:crypto";
import { concatBytes, type NodeId, present, toHex, utf8 } from "../../base/index.ts";
import {
  KEY_SIZE_BYTES,
  type NodeKey,
  nodeIdOfPublicKey,
  pairKey,
  publicKeyOfNodeId,
} from "../identity/index.ts";
import {
  bytes,
  decodeCbor,
  encodeCbor,
  flag,
  integer,
  list,
  mapped,
  nullable,
  type Shape,
} from "../wire/index.ts";

/** With this limit a datagram has less than 1,280 bytes and fits into one packet of any IPv6 network. */
export const SIGNS_PER_MESSAGE_MAX = 12;

/** The last sign of life of a node, as far as the sender knows. */
export interface Sign {
  readonly node: NodeId;
  /** Each datagram of a node carries a higher beat than the one before. */
  readonly beat: number;
  /** Milliseconds since a node first heard that beat. */
  readonly ageMs: number;
  /** Whether a probe of the node has failed since. */
  readonly isSuspected: boolean;
}

export interface LivenessMessage {
  /**
   * `probe` wants an `answer` with the same number; `ask` wants the receiver to probe `subject` and to pass its answer
   * on, which then names `subject`; `news` wants nothing.
   */
  readonly kind: "probe" | "answer" | "ask" | "news";
  readonly number: number;
  readonly subject: NodeId | null;
  /** The sender's beat. */
  readonly beat: number;
  readonly signs: readonly Sign[];
}

const KINDS = ["probe", "answer", "ask", "news"] as const;

/** Node ids travel as their keys, and maps as lists, because a datagram is small. */
export function encodeLivenessMessage(message: LivenessMessage): Uint8Array {
  const { beat, kind, number, signs, subject } = message;
  return encodeCbor([
    KINDS.indexOf(kind),
    number,
    subject === null ? null : keyOf(subject),
    beat,
    signs.map((sign) => [keyOf(sign.node), sign.beat, sign.ageMs, sign.isSuspected]),
  ]);
}

/** Throws MALFORMED. */
export function decodeLivenessMessage(datagram: Uint8Array): LivenessMessage {
  const [kind, number, subject, beat, signs] = fieldsShape(decodeCbor(datagram), "datagram");
  return {
    kind: present(KINDS[kindShape(kind, "kind")], "a kind of datagram"),
    number: count(number, "number"),
    subject: subjectShape(subject, "subject"),
    beat: count(beat, "beat"),
    signs: signsShape(signs, "signs"),
  };
}

const anything: Shape<unknown> = (value) => value;
const count = integer();
const fieldsShape = list(anything, 5);
const kindShape = integer(0, KINDS.length - 1);
const nodeShape: Shape<NodeId> = mapped(bytes(KEY_SIZE_BYTES, KEY_SIZE_BYTES), nodeIdOfPublicKey);
const signShape: Shape<Sign> = mapped(list(anything, 4), ([node, beat, ageMs, isSuspected]) => ({
  node: nodeShape(node, "sign.node"),
  beat: count(beat, "sign.beat"),
  ageMs: count(ageMs, "sign.ageMs"),
  isSuspected: flag(isSuspected, "sign.isSuspected"),
}));
const signsShape = list(signShape, SIGNS_PER_MESSAGE_MAX);
const subjectShape = nullable(nodeShape);

function keyOf(node: NodeId): Uint8Array {
  return present(publicKeyOfNodeId(node), "the key in a member's id");
}

// Liveness datagrams on the wire: 8 bytes that only tell members who sent them, a nonce of 12 bytes, and the content in
// AES-256-GCM with a key that only the two nodes have. So strangers can neither read nor forge datagrams, and a member
// can only speak for itself. A replayed datagram has an old beat and therefore no effect.

const NAME_SIZE = 8;
const NONCE_SIZE = 12;
const TAG_SIZE = 16;
/** How much longer a sealed datagram is than its content. */
const OVERHEAD_BYTES = NAME_SIZE + NONCE_SIZE + TAG_SIZE;

export class DatagramSeal {
  readonly #key: NodeKey;
  readonly #isolationKey: Uint8Array;
  readonly #name: Uint8Array;
  /** By the first 8 bytes of their datagrams, in hexadecimal. */
  #members = new Map<string, NodeId>();
  #pairKeys = new Map<NodeId, Uint8Array | null>();

  constructor(key: NodeKey, isolationKey: Uint8Array) {
    this.#key = key;
    this.#isolationKey = isolationKey;
    this.#name = this.#nameOf(key.nodeId);
  }

  /** Sets the nodes whose datagrams `open` accepts. */
  setMembers(nodes: readonly NodeId[]): void {
    this.#members = new Map(nodes.map((node) => [toHex(this.#nameOf(node)), node]));
    const kept = nodes.map((node) => [node, this.#pairKeys.get(node)] as const);
    this.#pairKeys = new Map(
      kept.flatMap(([node, key]) => (key === undefined ? [] : [[node, key]])),
    );
  }

  /** Encrypts `content` for a node; null if its id has no key. `nonce` must be 12 fresh random bytes. */
  seal(to: NodeId, nonce: Uint8Array, content: Uint8Array): Uint8Array | null {
    const key = this.#pairKey(to);
    if (key === null) return null;
    const cipher = createCipheriv("aes-256-gcm", key, nonce);
    cipher.setAAD(this.#name);
    const sealed = cipher.update(content);
    cipher.final();
    return concatBytes(this.#name, nonce, sealed, cipher.getAuthTag());
  }

  /** Decrypts a datagram; null if it was not sealed by a member for this node. */
  open(datagram: Uint8Array): { readonly from: NodeId; readonly content: Uint8Array } | null {
    if (datagram.length < OVERHEAD_BYTES) return null;
    const name = datagram.subarray(0, NAME_SIZE);
    const from = this.#members.get(toHex(name));
    const key = from === undefined ? null : this.#pairKey(from);
    if (from === undefined || key === null) return null;
    const nonce = datagram.subarray(NAME_SIZE, NAME_SIZE + NONCE_SIZE);
    const decipher = createDecipheriv("aes-256-gcm", key, nonce);
    decipher.setAAD(name);
    decipher.setAuthTag(datagram.subarray(datagram.length - TAG_SIZE));
    try {
      const sealed = datagram.subarray(NAME_SIZE + NONCE_SIZE, datagram.length - TAG_SIZE);
      const content = new Uint8Array(decipher.update(sealed));
      decipher.final();
      return { from, content };
    } catch {
      // The datagram is damaged or forged.
      return null;
    }
  }

  #pairKey(node: NodeId): Uint8Array | null {
    return this.#pairKeys.getOrInsertComputed(node, () =>
      pairKey(this.#key, node, this.#isolationKey, "liveness"),
    );
  }

  #nameOf(node: NodeId): Uint8Array {
    const hash = createHmac("sha256", this.#isolationKey).update(
      utf8(`mycelium liveness 1\0${node}`),
    );
    return new Uint8Array(hash.digest().subarray(0, NAME_SIZE));
  }
}
