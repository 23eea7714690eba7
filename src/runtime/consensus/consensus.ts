/**
 * Hosts all Raft groups of a node. Messages, ticks, proposals and finished writes change the replicas. Then a turn runs:
 *
 * 1. collect what the replicas want to do;
 * 2. send messages that do not depend on an unfinished write, one frame per peer for all groups. These include a leader's
 *    appends, so that followers write at the same time as the leader (Raft thesis 10.2.1);
 * 3. apply: report changes of leadership, then hand entries that are committed and durable here to the state machines;
 * 4. persist: unless a write is running, write the new data of all groups with one `LogStore.append`. When it is durable,
 *    the replicas are told, which releases votes and acknowledgements, and the next turn runs.
 *
 * Turns are microtasks, so a proposal is sent and written in the same turn of the event loop. Time comes from one timer for
 * all groups, which fires when the next tick has an effect.
 *
 * Over 400 lines, so that the order of a turn is in one place.
 */

import {
  assert,
  asTerm,
  errorCodeOf,
  type GroupId,
  type LogIndex,
  MyceliumError,
  type NodeId,
  nodeOfReplica,
  present,
  type ReplicaId,
  type Term,
} from "../../base/index.ts";
import {
  type Configuration,
  RaftNode,
  replicasOf,
  type SnapshotMeta,
} from "../../domain/raft/index.ts";
import type { GroupLog, LogWrite, RecoveredGroup, StateMachine } from "../../ports/index.ts";
import { type FrameItem, isAccepted, isRefusal, readFrame } from "./frame.ts";
import { closedError, type GroupHost, HostedGroup } from "./hosted-group.ts";
import {
  type ConsensusOptions,
  type ConsensusStatus,
  type GroupStatus,
  raftOptionsOf,
} from "./options.ts";
import { PromiseExchange } from "./promises.ts";
import { type GroupDuty, GroupWatch, QuietGroups, TickTimer } from "./ticks.ts";
import { LogWriter, logFailed, Outbox, type Written } from "./turn-output.ts";

/** Time between checks whether a new leader is ready. */
const READY_POLL_MS = 2;

export interface OpenGroup {
  readonly group: GroupId;
  /**
   * This node's replica in the group. After `remove` the node may join the group again, but only with a new replica
   * life (`replicaOfNode`), because it has forgotten its promises.
   */
  readonly replica: ReplicaId;
  /** `ShardPosition.installed`. A log that ends before it is reset to it. */
  readonly installed: SnapshotMeta | null;
  /** The last entry that the state machine has applied. */
  readonly appliedIndex: LogIndex;
  /** Whether this node had given the group up (`close`). Only a leader can then tell it the members. Default: false. */
  readonly isBack?: boolean;
  /** Called once, before the replica starts. */
  readonly makeStateMachine: (log: GroupLog) => StateMachine;
}

export class Consensus {
  readonly #options: ConsensusOptions;
  /** Groups that are in the log and not open. */
  readonly #recovered = new Map<GroupId, RecoveredGroup>();
  readonly #groups = new Map<GroupId, HostedGroup>();
  /** Groups that are not quiet. Only these are checked in each turn. */
  readonly #active = new Map<GroupId, HostedGroup>();
  readonly #quiet: QuietGroups;
  #awake = new Set<HostedGroup>();
  readonly #outbox: Outbox;
  readonly #host: GroupHost;
  readonly #writer: LogWriter;
  readonly #watches: readonly GroupWatch[];
  readonly promises: PromiseExchange;
  #turnIsQueued = false;
  readonly #runTurn = () => this.#turn();
  readonly #ticks: TickTimer;
  #failure: MyceliumError | null = null;
  #isStopped = false;

  constructor(options: ConsensusOptions) {
    this.#options = options;
    const { clock, settings, firstContext = 0 } = options;
    this.promises = new PromiseExchange(options, this.#groups, (error) =>
      this.#end(error, options.onForgotten ?? options.onFailure),
    );
    const outbox = new Outbox(options.transport, this.promises.seals, firstContext + 1);
    this.#outbox = outbox;
    this.#quiet = new QuietGroups(outbox, raftOptionsOf(settings));
    this.#host = {
      ...{ ...options, firstContext, outbox },
      wake: (group) => this.#wake(group),
      leadershipLost: () => this.#beginEpoch(),
    };
    const duties: readonly GroupDuty[] = [
      // A new leader is ready when its state machine has applied its first entry.
      { delayMs: READY_POLL_MS, isDue: (group) => group.shouldPollReadiness() },
      // Usually an append tells the followers what is committed, which saves a message and two wake-ups per commit.
      {
        delayMs: settings.commitNewsMs,
        isDue: ({ node }) => node.hasCommitNews,
        act: ({ node }) => node.tellCommits(),
      },
    ];
    this.#watches = duties.map((duty) => new GroupWatch(this.#host, this.#active, duty));
    this.#ticks = new TickTimer(clock, settings.tickMs, (ticks) => this.#tick(ticks));
    this.#writer = new LogWriter(options, {
      durable: (written) => this.#durable(written),
      full: () => {
        for (const group of this.#groups.values()) group.handOver("the disk is full");
      },
      failed: (error) => this.#fail(error),
    });
  }

  // Start and stop.

  /** Opens the log. Resolves with its groups, of which none is open yet. */
  async start(): Promise<readonly RecoveredGroup[]> {
    const recovered = await this.#options.logStore.open();
    for (const group of recovered) this.#recovered.set(group.group, group);
    return recovered;
  }

  /** All groups in the log, open or not. */
  get logged(): ReadonlySet<GroupId> {
    return new Set([...this.#recovered.keys(), ...this.#groups.keys()]);
  }

  /**
   * Creates the log of a group, which begins at `first`. After a crash it exists completely or not at all. Rejects
   * with OVERLOADED if this node has too many groups, and with DISK_FULL.
   */
  async create(group: GroupId, first: SnapshotMeta): Promise<void> {
    const { logStore } = this.#options;
    try {
      await logStore.create(group, first);
    } catch (error) {
      // Otherwise the log would still create the group when there is space again.
      if (errorCodeOf(error) === "DISK_FULL") logStore.remove(group).catch(() => {});
      throw error;
    }
    const hardState = { term: asTerm(0), votedFor: null };
    const created = { group, hardState, snapshot: first, lastIndex: first.index };
    this.#recovered.set(group, { ...created, damagedUpTo: null });
  }

  /** Opens a group that is in the log, and starts its replica. */
  async open(opened: OpenGroup): Promise<GroupLog> {
    const { appliedIndex, group, installed, isBack = false, makeStateMachine, replica } = opened;
    assert(!this.#groups.has(group), `group ${group} is opened once`);
    const { logStore, random, settings } = this.#options;
    let recovered = present(this.#recovered.get(group), `the log of group ${group}`);
    // The process may have ended after the state machine was replaced by a snapshot and before the log was. A longer log
    // must be replaced, too, if its entry at that index has another term.
    const isBehind = installed !== null && installed.index > recovered.snapshot.index;
    if (isBehind && logStore.termOf(group, installed.index) !== installed.term) {
      await logStore.reset(group, installed);
      recovered = { ...recovered, snapshot: installed, lastIndex: installed.index };
    }
    const surroundings = {
      silentTicks: (other: ReplicaId) => this.#quiet.silentTicks(nodeOfReplica(other)),
      isIdle: () => hosted.isIdle,
    };
    const node = new RaftNode({
      ...{ id: replica, surroundings },
      options: raftOptionsOf(settings),
      random: random.fork(),
      reader: {
        entries: (from, to, sizeBytesMax) => logStore.entries(group, from, to, sizeBytesMax),
        termOf: (index) => logStore.termOf(group, index),
      },
      hardState: recovered.hardState,
      snapshot: recovered.snapshot,
      lastIndex: recovered.lastIndex,
      ...{ appliedIndex, isBack },
      damagedUpTo: recovered.damagedUpTo,
    });
    const hosted: HostedGroup = new HostedGroup(this.#host, group, node);
    const stateMachine = makeStateMachine(hosted);
    // The new replica must not count earlier ticks.
    this.#catchUp();
    this.#groups.set(group, hosted);
    this.#active.set(group, hosted);
    this.#recovered.delete(group);
    hosted.attach(stateMachine);
    this.#wake(hosted);
    this.promises.opened(group);
    return hosted;
  }

  /**
   * Stops a replica but keeps its promises, because others may not know yet that it has left, and ask for its vote.
   * `open` continues from there. The log drops all entries that it can.
   */
  async close(group: GroupId): Promise<void> {
    const { logStore } = this.#options;
    const { node } = present(this.#groups.get(group), `group ${group}, which is open`);
    this.leave(group);
    const { damagedUpTo } = node.status();
    const hardState = { term: node.state.term, votedFor: node.state.votedFor };
    // When this is durable, all earlier writes of the group are, too.
    await logStore.append([{ group, hardState, entries: [] }]);
    let lastIndex = node.state.log.snapshot.index;
    while (logStore.termOf(group, (lastIndex + 1) as LogIndex) !== null) lastIndex++;
    const snapshot = node.metaAt(Math.min(node.state.commitIndex, lastIndex) as LogIndex);
    if (snapshot.index > node.state.log.snapshot.index) await logStore.compact(group, snapshot);
    this.#recovered.set(group, { group, hardState, snapshot, lastIndex, damagedUpTo });
  }

  /**
   * Removes the log of a replica, with its votes. After DISK_FULL it is removed when there is space again, unless the node
   * crashes before.
   */
  async remove(group: GroupId): Promise<void> {
    this.leave(group);
    this.#recovered.delete(group);
    await this.#options.logStore.remove(group);
  }

  /** Stops a replica at once. */
  leave(group: GroupId): void {
    const hosted = this.#groups.get(group);
    if (hosted === undefined) return;
    this.#groups.delete(group);
    this.#active.delete(group);
    this.#quiet.delete(hosted);
    if (hosted.node.state.role === "leader") this.#beginEpoch();
    hosted.close(closedError());
  }

  /** Hands over leadership, waits for that up to an election timeout, and stops. Does not close the log. */
  async stop(): Promise<void> {
    if (this.#isStopped) return;
    if (this.#failure === null) await this.handOverAll();
    this.#isStopped = true;
    this.#writer.stop();
    this.#stopTimers();
    for (const group of this.#groups.values()) group.close(closedError());
  }

  // Inputs.

  /** Handles a frame of the channel "raft" from a member. Malformed ones are counted and dropped. */
  receive(from: NodeId, frame: Uint8Array): void {
    if (!this.#isRunning) return;
    this.#catchUp();
    try {
      const { asks, epoch, messages } = readFrame(frame, from, this.#options.node);
      this.#rouse(this.#quiet.heard(from, epoch));
      for (const item of messages) this.#step(from, item);
      if (asks) {
        this.#quiet.answer(from);
        this.#queueTurn();
      }
    } catch (error) {
      this.#refuse(from, error);
    }
  }

  /** Called when a link to process `instance` of a node is up, before anything else is sent there. */
  linkUp(node: NodeId, instance: string): void {
    this.promises.linkUp(node, instance);
    if (!this.#isRunning) return;
    this.#catchUp();
    this.#eachReplicaOn(node, (group, replica) => {
      group.pace.reset(replica);
      return group.node.reachable(replica);
    });
  }

  /** Called when the link to a node is lost, with all messages on it. */
  linkDown(node: NodeId): void {
    if (!this.#isRunning) return;
    this.#catchUp();
    this.#unreachable(node);
  }

  /** Resolves when `target` is a group's committed configuration. Leader only; see `HostedGroup.changeMembers`. */
  changeMembers(group: GroupId, target: Configuration, timeoutMs: number): Promise<void> {
    const hosted = this.#groups.get(group);
    if (hosted === undefined || !this.#isRunning) return Promise.reject(closedError());
    return hosted.changeMembers(target, timeoutMs);
  }

  /** Hands a group's leadership over to a voter. */
  handOver(group: GroupId, reason: string, to: NodeId): void {
    if (this.#isRunning) this.#groups.get(group)?.handOver(reason, to);
  }

  /** Gives up on a group's leader of `term`: this node stands and votes against it. See `disownLeader`. */
  disown(group: GroupId, term: Term, reason: string): void {
    if (this.#isRunning) this.#groups.get(group)?.disown(term, reason);
  }

  // Views.

  /** The latest configuration, committed or not; null if the group is not open. */
  configuration(group: GroupId): Configuration | null {
    return this.#groups.get(group)?.node.state.configuration ?? null;
  }

  /** The replica itself, for the checks of tests. */
  replica(group: GroupId): RaftNode | null {
    return this.#groups.get(group)?.node ?? null;
  }

  groupStatus(group: GroupId): GroupStatus | null {
    return this.#groups.get(group)?.status() ?? null;
  }

  status(): ConsensusStatus {
    const groups = [...this.#groups.values()].map((group) => group.status());
    return { failure: this.#failure, groups };
  }

  /** Whether the log waits for room on the disk, so that this node stores nothing new. */
  get diskIsFull(): boolean {
    return this.#writer.diskIsFull;
  }

  get #isRunning(): boolean {
    return !this.#isStopped && this.#failure === null;
  }

  #step(from: NodeId, { group, message, seal }: FrameItem): void {
    const hosted = this.#groups.get(group);
    if (hosted === undefined) return;
    const { isRemoving, mayVote } = this.#options;
    const rights = {
      isRemoving: isRemoving?.(from) === true,
      isShunned: hosted.shuns(from),
      mayVote: mayVote?.(from) !== false,
    };
    if (!isAccepted(from, message, hosted.node.state, rights)) {
      this.#options.metrics.count("mycelium_raft_refused_total", 1, { code: "FORBIDDEN" });
      return;
    }
    this.promises.note(from, group, message, seal);
    this.#wake(hosted);
    hosted.step(message);
  }

  #refuse(from: NodeId, error: unknown): void {
    if (!(error instanceof MyceliumError)) throw error;
    if (!isRefusal(error)) {
      this.#fail(error);
      return;
    }
    this.#options.metrics.count("mycelium_raft_refused_total", 1, { code: error.code });
    this.#options.logger.debug("raft message refused", { from, error: error.message });
  }

  /** Counts past ticks before a message is handled, because the message may reset timers. */
  #catchUp(): void {
    const ticks = this.#ticks.count();
    if (ticks === 0) return;
    this.#pass(ticks);
    this.#queueTurn();
  }

  #tick(ticks: number): void {
    if (!this.#isRunning) return;
    this.#pass(ticks);
    this.#turn(true);
  }

  /** Ticks all groups together, so that one frame per peer has the heartbeats of all groups. */
  #pass(ticks: number): void {
    const nowMs = this.#options.clock.monotonicMs();
    const active = [...this.#active.values()];
    this.#rouse(this.#quiet.pass(ticks));
    const isBeating =
      this.#quiet.ticksUntilBeat <= 0 ||
      active.some(({ node }) => node.ticksUntilHeartbeat <= ticks);
    for (const group of active) {
      if (isBeating) group.node.heartbeatWithin(ticks);
      group.tick(ticks, nowMs);
      this.#awake.add(group);
    }
    if (isBeating) this.#quiet.beat();
    this.#ticks.plan(this.#quiet.ticksUntilDue);
  }

  #wake(group: HostedGroup): void {
    if (this.#quiet.delete(group)) this.#active.set(group.id, group);
    this.#awake.add(group);
    this.#queueTurn();
  }

  #queueTurn(): void {
    if (this.#turnIsQueued) return;
    this.#turnIsQueued = true;
    queueMicrotask(this.#runTurn);
  }

  /** Makes quiet groups active again. */
  #rouse(groups: Iterable<HostedGroup>): void {
    for (const group of groups) {
      group.node.rouse();
      this.#wake(group);
    }
  }

  /** Tells the followers of quiet groups that this node no longer leads one of them. */
  #beginEpoch(): void {
    this.#outbox.epoch++;
    this.#rouse([...this.#groups.values()].filter(({ node }) => node.state.role === "leader"));
  }

  #turn(isTick = false): void {
    this.#turnIsQueued = false;
    if (!this.#isRunning) return;
    try {
      // Collecting may wake more groups; iterating a set includes those.
      for (const group of this.#awake) {
        this.#awake.delete(group);
        if (group.isClosed) continue;
        group.collect();
        const ticks = group.ticksUntilDue();
        if (ticks === Number.POSITIVE_INFINITY && isTick) this.#fallQuiet(group);
        // PERF: a group that is only read does not fall quiet after each read.
        else if (!this.#quiet.has(group)) this.#ticks.plan(Number.isFinite(ticks) ? ticks : 1);
      }
      // PERF: the old tables of a Set that is filled again and again refer to the next ones, and pile up as garbage.
      this.#awake = new Set();
      this.#send();
      this.#persist();
      for (const watch of this.#watches) watch.watch();
    } catch (error) {
      if (!(error instanceof MyceliumError)) throw error;
      // Reading the log has failed because it is damaged.
      this.#fail(error);
    }
  }

  #fallQuiet(group: HostedGroup): void {
    if (this.#quiet.has(group)) return;
    this.#active.delete(group.id);
    this.#quiet.add(group);
    this.#ticks.plan(this.#quiet.ticksUntilDue);
  }

  #send(): void {
    for (const node of this.#outbox.send()) this.#unreachable(node);
  }

  #unreachable(node: NodeId): void {
    this.#eachReplicaOn(node, (group, replica) => group.node.unreachable(replica));
  }

  /** Calls `tell` for each group with a replica on the node; true means that the group has something to do. */
  #eachReplicaOn(node: NodeId, tell: (group: HostedGroup, replica: ReplicaId) => boolean): void {
    for (const group of this.#groups.values()) {
      for (const replica of replicasOf(group.node.state.configuration)) {
        if (nodeOfReplica(replica) === node && tell(group, replica)) this.#wake(group);
      }
    }
  }

  #persist(): void {
    if (this.#writer.isBusy) return;
    if (this.#replaceByInstalled()) return;
    const writes: LogWrite[] = [];
    const written: { readonly group: HostedGroup; readonly sequence: number }[] = [];
    for (const group of this.#active.values()) {
      const write = group.takeWrite();
      if (write === null) continue;
      writes.push({ group: group.id, hardState: write.hardState, entries: write.entries });
      written.push({ group, sequence: write.sequence });
    }
    if (writes.length > 0) this.#writer.follow(this.#options.logStore.append(writes), written);
  }

  /** Starts to replace a log by an installed snapshot; true if there was one. */
  #replaceByInstalled(): boolean {
    for (const group of this.#active.values()) {
      const installed = group.takeInstalled();
      if (installed === null) continue;
      const sequence = group.node.snapshotInstalled(installed);
      this.#wake(group);
      if (sequence === null) continue;
      const reset = this.#options.logStore.reset(group.id, installed);
      this.#writer.follow(reset, [{ group, sequence }]);
      return true;
    }
    return false;
  }

  #durable(written: Written): void {
    if (!this.#isRunning) return;
    for (const { group, sequence } of written) {
      if (group.isClosed) continue;
      group.node.persisted(sequence);
      this.#awake.add(group);
    }
    this.#turn();
  }

  #stopTimers(): void {
    this.#ticks.stop();
    for (const watch of this.#watches) watch.stop();
  }

  #fail(cause: unknown): void {
    if (!(cause instanceof MyceliumError)) throw cause;
    this.#end(logFailed(cause), this.#options.onFailure);
  }

  /** Stops acknowledging for good, and asks others to take over. */
  #end(failure: MyceliumError, tell: (failure: MyceliumError) => void): void {
    if (!this.#isRunning) return;
    this.#options.logger.error("consensus stopped", { error: failure.message });
    for (const group of this.#groups.values()) {
      for (const message of group.node.stepDown()) this.#outbox.add(group.id, message);
    }
    this.#send();
    this.#failure = failure;
    this.#writer.stop();
    this.#stopTimers();
    for (const group of this.#groups.values()) group.close(failure);
    tell(failure);
  }

  /** Hands over all leadership; resolves when that is done, or after an election timeout. */
  async handOverAll(): Promise<void> {
    const led = () => this.status().groups.some(({ peers }) => peers.some((one) => one.isActive));
    for (const group of this.#groups.values()) group.handOver("this node stops");
    const { clock, settings } = this.#options;
    const deadlineMs = clock.monotonicMs() + settings.electionMs;
    while (this.#isRunning && led() && clock.monotonicMs() < deadlineMs) {
      await new Promise<void>((resolve) => clock.after(settings.tickMs, resolve));
    }
  }
}
