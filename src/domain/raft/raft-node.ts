/**
 * A replica of a Raft group, as a pure state machine like etcd-io/raft. The host gives inputs (`tick`, `step`,
 * `propose`, ...). Then it calls `takeReady()` and sends, applies and answers what that returns. When it can write,
 * it calls `takeWrite()`, persists the result, and reports it with `persisted`. The order of the two does not matter,
 * because nothing in `Ready` depends on an unfinished write. Over 400 lines: all that a host can say and ask is in one place.
 */

import {
  assert,
  type LogIndex,
  MyceliumError,
  type Random,
  type ReplicaId,
  type Term,
} from "../../base/index.ts";
import {
  type Configuration,
  configurationProblem,
  encodeConfiguration,
  equalConfigurations,
  isJoint,
  makeConfiguration,
} from "./configuration.ts";
import { nextConfiguration } from "./configuration-change.ts";
import { countVotes, disownLeader, loseLeader } from "./election.ts";
import { acknowledge, askForState, skipTicks, tickReplica, ticksUntilDue } from "./following.ts";
import {
  advanceCommit,
  anyCommitNews,
  beginReads,
  bestSuccessor,
  heartbeatWithin,
  sendToAll,
  type TransferRefusal,
  ticksUntilHeartbeat,
  transferLeadership,
  widenReads,
} from "./leading.ts";
import type { Message } from "./message.ts";
import { quietWith, rouse, type Surroundings } from "./quiet.ts";
import {
  BOOTSTRAP_INDEX,
  emptySnapshot,
  entrySizeBytes,
  type HardState,
  type LogEntry,
  type LogReader,
  RaftLog,
  type SnapshotMeta,
} from "./raft-log.ts";
import { RaftState } from "./raft-state.ts";
import {
  type RaftOptions,
  type RaftStatus,
  type RaftWrite,
  type ReadState,
  type Ready,
  statusOf,
} from "./ready.ts";
import { stepMessage } from "./stepping.ts";

export interface RaftStart {
  readonly id: ReplicaId;
  readonly options: RaftOptions;
  readonly random: Random;
  /** If missing, this replica never becomes quiet. */
  readonly surroundings?: Surroundings;
  readonly reader: LogReader;
  readonly hardState: HardState;
  readonly snapshot: SnapshotMeta;
  readonly lastIndex: LogIndex;
  /** The last entry that the state machine has applied; later ones are handed out. */
  readonly appliedIndex: LogIndex;
  readonly damagedUpTo: LogIndex | null;
  /** Whether the replica was out of the group. The members in its log may all have been replaced since. */
  readonly isBack?: boolean;
}

export type ConfigurationRefusal = "notLeader" | "notReady" | "changing" | "unchanged";

const NO_READS: readonly ReadState[] = [];
const NO_MESSAGES: readonly Message[] = [];

export class RaftNode {
  /** Other code may read this state, but must not change it. */
  readonly state: Readonly<RaftState>;
  readonly #raft: RaftState;
  /** Entries that were handed out and not reported as applied yet, oldest first. */
  #applying: { readonly index: LogIndex; readonly sizeBytes: number }[] = [];
  #applyingBytes = 0;

  constructor(start: RaftStart) {
    const log = new RaftLog(start.reader, start.snapshot, start.lastIndex);
    // An empty state machine is at the state of the first snapshot.
    const atBootstrap = start.snapshot.index <= BOOTSTRAP_INDEX;
    const appliedIndex = atBootstrap
      ? (Math.max(start.appliedIndex, start.snapshot.index) as LogIndex)
      : start.appliedIndex;
    this.#raft = new RaftState({ ...start, log, appliedIndex });
    this.state = this.#raft;
    const { configurations, needsState } = this.#raft;
    if (start.isBack && needsState) {
      // Like a new replica, it follows any leader and waits for its state. The old members would be no help.
      const { configuration } = emptySnapshot();
      configurations.reset({ ...start.snapshot, configuration });
    } else configurations.scan(log);
    this.#raft.restartElectionTimer();
  }

  // Inputs.

  /** One tick of the host's clock has passed. */
  tick(): void {
    tickReplica(this.#raft);
  }

  /** This many ticks have passed while `ticksUntilDue` was infinite. */
  skipTicks(ticks: number): void {
    skipTicks(this.#raft, ticks);
  }

  /** Ends the quiet time, because a node of `quietWith` was silent for too long or no longer relies on this node. */
  rouse(): void {
    rouse(this.#raft);
  }

  /** Makes a leader send its next heartbeat within this many ticks, together with those of other groups. */
  heartbeatWithin(ticks: number): void {
    heartbeatWithin(this.#raft, ticks);
  }

  /** Handles a message. Throws MALFORMED on one that only a broken or hostile peer sends. */
  step(message: Message): void {
    stepMessage(this.#raft, message);
  }

  /**
   * Appends commands to the log and returns the index of the first one. Null when this replica does not lead, is
   * handing over, has not committed its no-op yet, or has too many uncommitted entries.
   */
  propose(payloads: readonly Uint8Array[]): LogIndex | null {
    const raft = this.#raft;
    if (!this.canPropose || payloads.length === 0) return null;
    const first = (raft.log.lastIndex + 1) as LogIndex;
    for (const payload of payloads) raft.appendOwn("command", payload);
    return first;
  }

  get canPropose(): boolean {
    const raft = this.#raft;
    return (
      raft.role === "leader" &&
      raft.transferTarget === null &&
      raft.commitIndex >= raft.noopIndex &&
      (raft.uncommitted.length === 0 ||
        (raft.uncommittedBytes < raft.options.uncommittedBytesMax &&
          raft.uncommitted.length < raft.options.uncommittedCountMax))
    );
  }

  /**
   * Proposes a change of configuration, through a joint one if needed. Returns null, or the reason why it cannot.
   * Throws BAD_ARGUMENT on a configuration that cannot be used.
   */
  proposeConfiguration(target: Configuration): ConfigurationRefusal | null {
    const raft = this.#raft;
    const wanted = makeConfiguration({ voters: target.voters, learners: target.learners });
    const problem = wanted.voters.length === 0 ? "a voter" : configurationProblem(wanted);
    if (problem !== null) {
      throw new MyceliumError("BAD_ARGUMENT", `Cannot change the members: needed ${problem}`);
    }
    if (raft.role !== "leader" || raft.transferTarget !== null) return "notLeader";
    // Before it has committed an entry of its own term, a leader cannot know the latest configuration.
    if (raft.commitIndex < raft.noopIndex) return "notReady";
    const { index, configuration } = raft.configurations.latest;
    if (index > raft.commitIndex || isJoint(configuration)) return "changing";
    if (equalConfigurations(configuration, wanted)) return "unchanged";
    raft.appendOwn("configuration", encodeConfiguration(nextConfiguration(configuration, wanted)));
    return null;
  }

  /**
   * Hands leadership to `target`, or to the best voter if null. The transfer is given up after an election timeout. A
   * target that did not take over is refused for a while, because it may ask for leadership again and again.
   */
  transferLeadership(target: ReplicaId | null): TransferRefusal | null {
    return transferLeadership(this.#raft, target);
  }

  /**
   * Requests a read index. The answer is a `ReadState` with this `context`. It may never come, so ask again after a
   * change of leader or a timeout. False when there is no leader to ask.
   */
  readIndex(context: number): boolean {
    const raft = this.#raft;
    if (raft.role === "leader") {
      if (!raft.reads.ask({ from: null, context })) return false;
      beginReads(raft);
      return true;
    }
    if (raft.leader === null) return false;
    raft.emit("readRequest", raft.leader, { context });
    return true;
  }

  /** See `disownLeader`. */
  disown(term: Term): boolean {
    return disownLeader(this.#raft, term);
  }

  /** The write with this sequence and all before it are durable. */
  persisted(sequence: number): void {
    if (this.#raft.persisted(sequence)) countVotes(this.#raft);
    if (this.#raft.role === "leader") advanceCommit(this.#raft);
  }

  /** Whether entries were handed out and not reported as applied yet. */
  get isApplying(): boolean {
    return this.#applying.length > 0;
  }

  /** The state machine has applied all entries up to `index`. */
  applied(index: LogIndex): void {
    let part = this.#applying[0];
    for (; part !== undefined && part.index <= index; part = this.#applying[0]) {
      this.#applyingBytes -= part.sizeBytes;
      this.#applying.shift();
    }
  }

  /**
   * The state machine has installed `snapshot`. Returns the number of the write that replaces the log, for
   * `persisted`; null if the log already agrees and stays.
   */
  snapshotInstalled(snapshot: SnapshotMeta): number | null {
    const raft = this.#raft;
    const atLeast = raft.installing?.atLeast ?? snapshot.index;
    assert(snapshot.index >= atLeast, `a snapshot at ${snapshot.index}, not from ${atLeast} on`);
    raft.installing = null;
    this.#applying = [];
    this.#applyingBytes = 0;
    const isHeld =
      raft.log.termOf(snapshot.index) === snapshot.term || snapshot.index <= raft.commitIndex;
    if (isHeld) {
      raft.commitTo(snapshot.index);
      raft.handedIndex = Math.max(snapshot.index, raft.log.snapshot.index) as LogIndex;
      raft.needsState = snapshot.index < raft.log.snapshot.index;
      acknowledge(raft, raft.commitIndex);
      return null;
    }
    const sequence = raft.restore(snapshot);
    acknowledge(raft, snapshot.index);
    return sequence;
  }

  /** The snapshot could not be installed. It is offered or requested again later. */
  snapshotFailed(): void {
    const raft = this.#raft;
    raft.installing = null;
    raft.stateWaitTicks = raft.options.electionTicks;
  }

  /** A replica's node can be reached again. True if this replica is its leader, which now sends it heartbeats. */
  reachable(replica: ReplicaId): boolean {
    const progress = this.#raft.progress.get(replica);
    progress?.rouse();
    return progress !== undefined;
  }

  /**
   * Messages to `replica` were lost. A leader will send them again. A follower that lost its leader prepares to stand for
   * election (`loseLeader`). True if this changes when the next tick is due.
   */
  unreachable(replica: ReplicaId): boolean {
    const raft = this.#raft;
    const progress = raft.progress.get(replica);
    if (progress === undefined) return replica === raft.leader && loseLeader(raft);
    if (progress.state === "replicate" && progress.inflightCount > 0) progress.becomeProbe();
    const wasQuiet = progress.quietAt > 0;
    if (wasQuiet) progress.rouse();
    else progress.isAwaited = false;
    return widenReads(raft) || wasQuiet;
  }

  /**
   * Whether a follower does not know the latest commit index. After `tellCommits` the next `takeReady` has messages
   * for that.
   */
  get hasCommitNews(): boolean {
    return anyCommitNews(this.#raft);
  }

  tellCommits(): void {
    this.#raft.commitNewsDue = true;
  }

  /**
   * Gives up leadership or candidacy at once. For a leader, returns the message that makes the best voter stand for
   * election; it can be sent even if the disk has failed.
   */
  stepDown(): readonly Message[] {
    const raft = this.#raft;
    const successor = raft.role === "leader" ? bestSuccessor(raft) : null;
    if (raft.role !== "follower") raft.becomeFollower(raft.term, null);
    if (successor === null) return NO_MESSAGES;
    return [{ kind: "timeoutNow", from: raft.id, to: successor, term: raft.term }];
  }

  /**
   * Drops all entries up to `index`, which must be applied. Returns the snapshot that replaces them; null if they are
   * already gone.
   */
  compact(index: LogIndex): SnapshotMeta | null {
    const raft = this.#raft;
    const { handedIndex, commitIndex, log } = raft;
    const cut = Math.min(index, handedIndex, commitIndex, log.stableIndex) as LogIndex;
    if (cut <= raft.log.snapshot.index || raft.needsState || raft.installing !== null) return null;
    const snapshot = this.metaAt(cut);
    raft.log.compact(snapshot);
    raft.configurations.compact(cut);
    return snapshot;
  }

  // Outputs.

  /** Returns the work that the host can do now. Call it until it is empty, and again after the next input. */
  takeReady(): Ready {
    const raft = this.#raft;
    if (raft.role === "leader") sendToAll(raft);
    if (raft.needsState) askForState(raft);
    const committed = this.#takeCommitted();
    const messages = raft.outbox.length === 0 ? NO_MESSAGES : raft.outbox.splice(0);
    const reads = raft.confirmedReads.length === 0 ? NO_READS : raft.confirmedReads.splice(0);
    const snapshot = raft.installRequested ? raft.installing : null;
    raft.installRequested = false;
    return { messages, committed, reads, snapshot };
  }

  /** Everything that must be persisted, as one write; null when there is nothing. */
  takeWrite(): RaftWrite | null {
    return this.#raft.takeWrite();
  }

  // Views.

  /** Number of ticks until one has an effect, at least 1. Messages can change it. */
  get ticksUntilDue(): number {
    return ticksUntilDue(this.#raft);
  }

  /** The replicas whose nodes this one relies on while it is quiet. */
  get quietWith(): readonly ReplicaId[] {
    return quietWith(this.#raft);
  }

  get ticksUntilHeartbeat(): number {
    return ticksUntilHeartbeat(this.#raft);
  }

  /** Metadata of a snapshot at `index`, which the log must have. */
  metaAt(index: LogIndex): SnapshotMeta {
    const raft = this.#raft;
    const term = raft.log.termOf(index);
    assert(term !== null, `index ${index} is not in the log`);
    const configuration = encodeConfiguration(raft.configurations.at(index));
    return { index, term, configuration };
  }

  status(): RaftStatus {
    return statusOf(this.#raft);
  }

  #takeCommitted(): readonly LogEntry[] {
    const raft = this.#raft;
    if (raft.needsState || raft.installing !== null) return [];
    const to = Math.min(raft.commitIndex, raft.log.stableIndex) as LogIndex;
    const room = raft.options.applyBytesMax - this.#applyingBytes;
    if (to <= raft.handedIndex || room <= 0) return [];
    const entries = raft.log.entries((raft.handedIndex + 1) as LogIndex, to, room);
    let sizeBytes = 0;
    for (const entry of entries) sizeBytes += entrySizeBytes(entry);
    raft.handedIndex = (raft.handedIndex + entries.length) as LogIndex;
    this.#applying.push({ index: raft.handedIndex, sizeBytes });
    this.#applyingBytes += sizeBytes;
    return entries;
  }
}
