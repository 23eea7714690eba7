/**
 * Where the results of a turn go: messages to the peers, in one frame per node for all groups, and new data to the log,
 * in one write at a time.
 */

import {
  errorCodeOf,
  type GroupId,
  MyceliumError,
  type NodeId,
  nodeOfReplica,
  type ReplicaId,
  reasonOf,
} from "../../base/index.ts";
import type { Message, RaftNode } from "../../domain/raft/index.ts";
import { type FrameSenderState, FrameWriter } from "./frame.ts";
import type { HostedGroup } from "./hosted-group.ts";
import type { ConsensusOptions } from "./options.ts";
import type { PromiseSeals } from "./promises.ts";

export const RAFT_CHANNEL = "raft";
const NO_NODES: readonly NodeId[] = [];

export class Outbox implements FrameSenderState {
  readonly #transport: ConsensusOptions["transport"];
  readonly #seals: PromiseSeals;
  epoch: number;
  readonly #writers = new Map<NodeId, FrameWriter>();
  #isEmpty = true;

  constructor(transport: ConsensusOptions["transport"], seals: PromiseSeals, epoch: number) {
    this.#transport = transport;
    this.#seals = seals;
    this.epoch = epoch;
  }

  add(group: GroupId, message: Message): void {
    this.#writer(nodeOfReplica(message.to)).add(group, message, this.#seals.of(group, message));
  }

  /** Sends a frame to this node even without messages. */
  show(to: NodeId, asks: boolean): void {
    this.#writer(to).show(asks);
  }

  /** Sends all frames. Returns the nodes for which something was dropped. */
  send(): readonly NodeId[] {
    if (this.#isEmpty) return NO_NODES;
    this.#isEmpty = true;
    const unreachable: NodeId[] = [];
    for (const [node, writer] of this.#writers) {
      for (const frame of writer.takeFrames()) {
        if (this.#transport.send(node, RAFT_CHANNEL, frame)) continue;
        unreachable.push(node);
        break;
      }
    }
    return unreachable;
  }

  #writer(to: NodeId): FrameWriter {
    this.#isEmpty = false;
    return this.#writers.getOrInsertComputed(to, () => new FrameWriter(this));
  }
}

/**
 * Holds back heartbeats for one of many learners while it has not answered the last one. Otherwise a leader whose hundred
 * learners are slow sends a thousand heartbeats a second, which makes them slower. Raft allows that messages get lost.
 */
export class HeartbeatPace {
  readonly #state: RaftNode["state"];
  /** The last heartbeat for each learner that has been silent since. */
  readonly #unanswered = new Map<ReplicaId, { readonly tick: number; readonly commit: number }>();
  #term = 0;

  constructor(state: RaftNode["state"]) {
    this.#state = state;
  }

  /** Called with each message of this replica. False if it is not to be sent. */
  admits(message: Message): boolean {
    if (message.kind !== "heartbeat" || !message.wantsReply) return true;
    const { options, tick } = this.#state;
    const lullTicks = this.#state.lullTicks(message.to);
    if (lullTicks < options.electionTicks) return true;
    if (message.term !== this.#term) this.#unanswered.clear();
    this.#term = message.term;
    const last = this.#unanswered.get(message.to);
    // The learner still gets several before it gives up on its leader.
    if (last?.commit === message.commit && tick - last.tick < lullTicks / 4) return false;
    this.#unanswered.set(message.to, { tick, commit: message.commit });
    return true;
  }

  /** Called when a replica has sent something, or has a new link. */
  reset(replica: ReplicaId): void {
    this.#unanswered.delete(replica);
  }
}

// Follows the single running write to the log: reports when it is durable, and retries while the disk is full.

/** Time between attempts while the disk is full. */
const ROOM_RETRY_MS = 250;

/** The replicas in a write, with the number that each must be told when it is durable. */
export type Written = readonly { readonly group: HostedGroup; readonly sequence: number }[];

interface LogWriterActions {
  /** The write is durable, and the next may begin. */
  durable(written: Written): void;
  /** Called when the disk is full, once until a write succeeds again. */
  full(): void;
  /** Called when the log has failed for good. */
  failed(error: unknown): void;
}

export class LogWriter {
  readonly #options: ConsensusOptions;
  readonly #actions: LogWriterActions;
  #isBusy = false;
  #diskIsFull = false;
  #isStopped = false;

  constructor(options: ConsensusOptions, actions: LogWriterActions) {
    this.#options = options;
    this.#actions = actions;
  }

  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** Whether the log waits for room. */
  get diskIsFull(): boolean {
    return this.#diskIsFull;
  }

  /** Follows a running write. Only one at a time. */
  follow(write: Promise<void>, written: Written): void {
    this.#isBusy = true;
    const { clock, logger, metrics } = this.#options;
    const beganMs = clock.monotonicMs();
    write.then(
      () => {
        this.#isBusy = false;
        const seconds = (clock.monotonicMs() - beganMs) / 1e3;
        metrics.observeSeconds("mycelium_raft_persist_seconds", seconds);
        if (this.#diskIsFull) logger.info("log can be written again");
        this.#diskIsFull = false;
        this.#actions.durable(written);
      },
      (error) => {
        if (errorCodeOf(error) === "DISK_FULL") this.#awaitRoom(error, written);
        else this.#actions.failed(error);
      },
    );
  }

  stop(): void {
    this.#isStopped = true;
  }

  /**
   * Retries until there is space. The log has kept the data and writes it at the next successful call. Until then
   * this node acknowledges nothing and starts no other write, and hands over leadership if possible.
   */
  #awaitRoom(error: MyceliumError, written: Written): void {
    const { clock, logger, logStore } = this.#options;
    if (this.#isStopped) return;
    if (!this.#diskIsFull) {
      this.#diskIsFull = true;
      logger.warn("log cannot be written, waiting for room", { error: error.message });
      this.#actions.full();
    }
    clock.after(ROOM_RETRY_MS, () => {
      if (!this.#isStopped) this.follow(logStore.append([]), written);
    });
  }
}

export function logFailed(cause: MyceliumError): MyceliumError {
  return new MyceliumError(
    cause.code,
    `Cannot go on with consensus on this node: the log failed: ${reasonOf(cause)}; check or replace the disk, then start the node again`,
    { cause },
  );
}
