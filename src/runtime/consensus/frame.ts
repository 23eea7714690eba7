/**
 * Frames of the channel "raft". A frame has all messages of one turn from a node to another, for all groups, so a
 * heartbeat of a hundred groups is one frame. CBOR: [version, [[group, message, seal], ...], epoch, whether it asks for a
 * frame in return]. The last two are for quiet groups (`ticks.ts`).
 */

import {
  asGroupId,
  type GroupId,
  MyceliumError,
  type NodeId,
  nodeOfReplica,
} from "../../base/index.ts";
import {
  type Message,
  type MessageOf,
  messageSizeBytes,
  packMessage,
  type RaftNode,
  unpackMessage,
} from "../../domain/raft/index.ts";
import {
  type CborValue,
  decodeCbor,
  encodeCbor,
  integer,
  malformed,
  text,
} from "../../domain/wire/index.ts";
import type { StateMachine } from "../../ports/index.ts";

const FRAME_VERSION = 1;
const MESSAGES_PER_FRAME_MAX = 4_096;
/** A frame is sent when it reaches this size in bytes; messages are never split. */
const FRAME_BYTES_TARGET = 1_048_576;
const FRAME_BYTES_MAX = 32 * 1_048_576;
const GROUP_ID_LENGTH_MAX = 64;
const groupText = text(GROUP_ID_LENGTH_MAX);
const epochNumber = integer();

/** Fields that are the same in all frames of a sender. */
export interface FrameSenderState {
  /** At least 1; 0 stands for old versions without it. */
  readonly epoch: number;
}

interface Frame {
  readonly epoch: number;
  readonly asks: boolean;
  readonly messages: readonly FrameItem[];
}

export interface FrameItem {
  readonly group: GroupId;
  readonly message: Message;
  /** See `PromiseSeals`. */
  readonly seal?: Uint8Array;
}

/** Collects messages for one node into frames. */
export class FrameWriter {
  readonly #sender: FrameSenderState;
  #items: CborValue[] = [];
  #sizeBytes = 0;
  /** Set if a frame must be sent even without messages: whether it asks for a frame in return. Else null. */
  #asks: boolean | null = null;
  readonly #frames: Uint8Array[] = [];

  constructor(sender: FrameSenderState) {
    this.#sender = sender;
  }

  add(group: GroupId, message: Message, seal: Uint8Array | null = null): void {
    const item = [group as string, packMessage(message)];
    this.#items.push(seal === null ? item : [...item, seal]);
    this.#sizeBytes += messageSizeBytes(message);
    const isFull =
      this.#sizeBytes >= FRAME_BYTES_TARGET || this.#items.length >= MESSAGES_PER_FRAME_MAX;
    if (isFull) this.#close();
  }

  show(asks: boolean): void {
    this.#asks = this.#asks === true || asks;
  }

  takeFrames(): readonly Uint8Array[] {
    if (this.#items.length > 0 || this.#asks !== null) this.#close();
    return this.#frames.splice(0);
  }

  #close(): void {
    const asks = this.#asks === true;
    this.#frames.push(encodeCbor([FRAME_VERSION, this.#items, this.#sender.epoch, asks]));
    this.#items = [];
    this.#asks = null;
    this.#sizeBytes = 0;
  }
}

/** Throws MALFORMED, TOO_LARGE, VERSION_UNSUPPORTED. */
export function readFrame(frame: Uint8Array, from: NodeId, to: NodeId): Frame {
  if (frame.length > FRAME_BYTES_MAX) {
    throw new MyceliumError("TOO_LARGE", `Cannot read a raft frame of ${frame.length} bytes`);
  }
  const value = decodeCbor(frame);
  if (!Array.isArray(value)) throw malformed("raft frame", "a list", value);
  if (value[0] !== FRAME_VERSION) {
    const message = `Cannot read a raft frame: needed version ${FRAME_VERSION}`;
    throw new MyceliumError("VERSION_UNSUPPORTED", message);
  }
  const items: unknown = value[1];
  if (!Array.isArray(items) || items.length > MESSAGES_PER_FRAME_MAX) {
    throw malformed("raft frame", `at most ${MESSAGES_PER_FRAME_MAX} messages`, items);
  }
  const messages = items.map((item: unknown) => {
    if (!Array.isArray(item)) throw malformed("raft frame item", "a list", item);
    const group = asGroupId(groupText(item[0], "raft group"));
    const message = unpackMessage(item[1], from, to);
    return item[2] instanceof Uint8Array ? { group, message, seal: item[2] } : { group, message };
  });
  const epoch = value[2] === undefined ? 0 : epochNumber(value[2], "raft frame epoch");
  return { messages, epoch, asks: value[3] === true };
}

/** Whether an error is the peer's fault. Any other means that this node's log cannot be read. */
export function isRefusal(error: MyceliumError): boolean {
  return (
    error.code === "MALFORMED" || error.code === "TOO_LARGE" || error.code === "VERSION_UNSUPPORTED"
  );
}

// Which messages of other members a replica accepts, and which entries in them.

/** The messages that members without a vote may send, too: answers to their leader, and requests for reads. */
const OF_EVERY_REPLICA: ReadonlySet<Message["kind"]> = new Set([
  "appendResponse",
  "heartbeatResponse",
  "readRequest",
]);

/**
 * Election timeouts without a leader after which a voter that is being removed may begin a term: only its log may be able to win.
 * The others need one or two to elect one of them.
 */
const NEEDED_ELECTIONS = 4;

interface SenderRights {
  /** See `ConsensusOptions`. */
  readonly mayVote: boolean;
  readonly isRemoving: boolean;
  /** See `GroupLog.shun`. */
  readonly isShunned: boolean;
}

/**
 * Whether a replica accepts a message. Raft trusts all voters (thesis 2.1: no Byzantine faults), but no other member may lead
 * a group or ask for votes, unless this replica may lag behind a change of members. A later term is only believed of
 * members that may have voted, and not while they are being removed: they could depose leaders.
 */
export function isAccepted(
  from: NodeId,
  message: Message,
  state: RaftNode["state"],
  { isRemoving, isShunned, mayVote }: SenderRights,
): boolean {
  const { kind, term } = message;
  const isTrusted = mayVote && !isRemoving && !isShunned;
  if (OF_EVERY_REPLICA.has(kind) && (isTrusted || term <= state.term)) return true;
  // A granted pre-vote has a later term, but does not begin it.
  const isVote = message.kind === "voteResponse" && (term <= state.term || isPromise(message));
  if (isShunned && !isVote) return false;
  // A claim to lead the term in which others stand would end their election, too.
  const isClaim = !isVote && (term > state.term || (term === state.term && !leads(from, state)));
  if (isRemoving && isClaim && state.leaderlessElections < NEEDED_ELECTIONS) return false;
  return (isTrusted && state.mayLag) || (mayVote && isVoterFor(from, state));
}

function isPromise({ granted, preVote }: MessageOf<"voteResponse">): boolean {
  return preVote && granted;
}

function leads(node: NodeId, { leader }: RaftNode["state"]): boolean {
  return leader !== null && nodeOfReplica(leader) === node;
}

/** Whether the member leads this replica, or votes in a configuration that may be in force. New replicas know none yet. */
function isVoterFor(from: NodeId, state: RaftNode["state"]): boolean {
  const { commitIndex, configuration, configurations } = state;
  if (leads(from, state)) return true;
  const known = configurations.from(commitIndex).flatMap((one) => [...one.voters, ...one.outgoing]);
  return (
    configuration.voters.length === 0 ||
    known.some(({ replica }) => nodeOfReplica(replica) === from)
  );
}

/**
 * Returns the append up to the first entry to which this replica's state machine objects. The rest is treated as lost on the way, which Raft tolerates. Settled
 * entries are always accepted, so that a replica can follow what the others have decided.
 */
export function unobjected(
  append: MessageOf<"append">,
  objection: NonNullable<StateMachine["objection"]>,
  tell: (why: string) => void,
): MessageOf<"append"> {
  const from = nodeOfReplica(append.from);
  const at = append.entries.findIndex(({ index, kind, payload, term }) => {
    if (kind !== "command") return false;
    const isSettled = index <= append.commit || term !== append.term;
    const why = objection(from, payload, isSettled);
    if (why === null || isSettled) return false;
    tell(why);
    return true;
  });
  return at < 0 ? append : { ...append, entries: append.entries.slice(0, at) };
}
