/**
 * A Raft group on this node: the replica, its state machine, and the callers that wait for them. It calls `wake` when
 * there is something to do, and `Consensus` then collects from it once per turn. Over 400 lines, so that everything that
 * can change a replica is in one place.
 */

import {
  type GroupId,
  type LogIndex,
  MyceliumError,
  messageOf,
  type NodeId,
  nodeOfReplica,
  type Term,
} from "../../base/index.ts";
import {
  BOOTSTRAP_INDEX,
  type Configuration,
  type Message,
  type RaftNode,
  type RaftWrite,
  replicasOf,
  type SnapshotMeta,
  type SnapshotRequest,
  weightOf,
} from "../../domain/raft/index.ts";
import type {
  GroupLog,
  Host,
  Leadership,
  LogEntry,
  Logger,
  LogStore,
  Proposal,
  StateMachine,
} from "../../ports/index.ts";
import { unobjected } from "./frame.ts";
import type { ConsensusSettings, GroupStatus } from "./options.ts";
import type { RecoveredReplica } from "./promises.ts";
import { HeartbeatPace, type Outbox } from "./turn-output.ts";
import { MemberChange, noQuorumError, ReadWaiters } from "./waiting-calls.ts";

/** Size limit of a proposal, which must fit into one frame. */
export const PROPOSAL_BYTES_MAX = 8 * 1_048_576;

/** Number of quick checks; after that one per tick is enough, because the state machine is slow. */
const READY_POLLS_MAX = 500;

/** A leader that is not ready after this many election timeouts hands over. */
const UNREADY_ELECTIONS_MAX = 8;

/** A node is shunned for this many election timeouts. The time is limited, because maybe only its log can win. */
const SHUNNED_ELECTIONS = 16;

export interface GroupHost extends Pick<Host, "clock" | "logger"> {
  readonly logStore: LogStore;
  readonly settings: ConsensusSettings;
  /** See `ConsensusOptions`. */
  readonly firstContext: number;
  /** Sent at the end of the turn. */
  readonly outbox: Outbox;
  /** Plans a turn for the group, in this turn of the event loop. */
  wake(group: HostedGroup): void;
  /** Called when this node no longer leads the group. */
  leadershipLost(): void;
}

export class HostedGroup implements GroupLog {
  readonly id: GroupId;
  readonly node: RaftNode;
  readonly pace: HeartbeatPace;
  readonly found: RecoveredReplica;
  readonly #host: GroupHost;
  readonly #logger: Logger;
  readonly #reads: ReadWaiters;
  readonly #change = new MemberChange();
  #stateMachine: StateMachine | null = null;
  #leadership: Leadership;
  /** A snapshot that the state machine has installed and that must replace the log. */
  #installed: SnapshotMeta | null = null;
  #installError: string | null = null;
  /** Whether the group was closed. Its log may be gone. */
  isClosed = false;
  #readyPolls = 0;
  /** When this replica was last ready as a leader, or did not lead. */
  #readyAtMs: number;
  #shunned: { readonly node: NodeId; readonly untilMs: number } | null = null;

  constructor(host: GroupHost, id: GroupId, node: RaftNode) {
    this.#host = host;
    this.#reads = new ReadWaiters(host.firstContext);
    this.id = id;
    this.node = node;
    this.pace = new HeartbeatPace(node.state);
    const { id: replica, log, term, votedFor } = node.state;
    const { damagedUpTo } = node.state;
    this.found = { replica, term, votedFor, lastIndex: log.lastIndex, damagedUpTo };
    this.#logger = host.logger.with({ group: id });
    this.#leadership = { term: node.state.term, leader: null, ready: false };
    this.#readyAtMs = host.clock.monotonicMs();
  }

  // Called by the state machine.

  leadership(): Leadership {
    return this.#leadership;
  }

  propose(payload: Uint8Array): Proposal | null {
    if (payload.length > PROPOSAL_BYTES_MAX) {
      throw new MyceliumError(
        "TOO_LARGE",
        `Cannot propose ${payload.length} bytes: an entry has at most ${PROPOSAL_BYTES_MAX}; split it`,
      );
    }
    if (this.isClosed || !this.#leadership.ready) return null;
    // Must be first, because a quiet replica has not counted the time.
    this.#host.wake(this);
    const index = this.node.propose([payload]);
    if (index === null) return null;
    return { index, term: this.node.state.term };
  }

  readIndex(timeoutMs: number): Promise<LogIndex> {
    if (this.isClosed) return Promise.reject(closedError());
    const nowMs = this.#host.clock.monotonicMs();
    const answer = this.#reads.add(nowMs + timeoutMs);
    if (this.#reads.ask(nowMs, this.node)) this.#host.wake(this);
    return answer;
  }

  metaAt(index: LogIndex): SnapshotMeta {
    if (this.isClosed) throw closedError();
    // A state machine without any command is at the state of the first snapshot.
    const at = index < BOOTSTRAP_INDEX ? BOOTSTRAP_INDEX : index;
    if (this.node.state.log.termOf(at) !== null) return this.node.metaAt(at);
    throw new MyceliumError(
      "UNREACHABLE",
      `Cannot describe the state at ${index}: the log here begins later, its own state is still to come; ask another`,
    );
  }

  entryAt(index: LogIndex): LogEntry | null {
    if (
      this.isClosed ||
      index <= this.node.state.log.snapshot.index ||
      index > this.node.state.commitIndex
    )
      return null;
    return this.#host.logStore.entries(this.id, index, index, 0)[0] ?? null;
  }

  compact(durableIndex: LogIndex): void {
    const { trailingEntries, compactMinEntries } = this.#host.settings;
    const cut = (durableIndex - trailingEntries) as LogIndex;
    if (this.isClosed || cut - this.node.state.log.snapshot.index < compactMinEntries) return;
    const snapshot = this.node.compact(cut);
    if (snapshot === null) return;
    this.#host.logStore.compact(this.id, snapshot).catch((error: unknown) => {
      if (!(error instanceof MyceliumError)) throw error;
      // The entries just stay; if the log has failed, the next append will report it.
      this.#logger.warn("log could not be cut", { error: messageOf(error) });
    });
  }

  handOver(reason: string, to?: NodeId): void {
    if (this.isClosed) return;
    const { voters } = this.node.state.configuration;
    const target = voters.find(({ replica }) => nodeOfReplica(replica) === to)?.replica ?? null;
    if (to !== undefined && target === null) return;
    // Whoever wants another leader may say so until there is one.
    if (target !== null && target === this.node.state.transferTarget) return;
    this.#host.wake(this);
    const refusal = this.node.transferLeadership(target);
    if (refusal === "notLeader" || refusal === "failedBefore") return;
    this.#logger.info("handing leadership over", { reason, refusal });
  }

  shun(node: NodeId, reason: string): void {
    if (this.isClosed) return;
    const { clock, settings } = this.#host;
    const untilMs = clock.monotonicMs() + SHUNNED_ELECTIONS * settings.electionMs;
    this.#shunned = { node, untilMs };
    this.#host.wake(this);
    const { leader } = this.node.state;
    if (leader !== null && nodeOfReplica(leader) === node) this.node.unreachable(leader);
    this.#logger.warn("not following a node for some seconds", { node, reason });
  }

  /** Makes this replica support another leader than that of `term`. */
  disown(term: Term, reason: string): void {
    if (this.isClosed) return;
    this.#host.wake(this);
    if (!this.node.disown(term)) return;
    this.#logger.warn("not following the leader any more", { term, reason });
  }

  // Called by the agent through `Consensus`.

  /** Resolves when `target` is the committed configuration. Rejects with NOT_LEADER, OVERLOADED, BAD_ARGUMENT, TIMEOUT. */
  changeMembers(target: Configuration, timeoutMs: number): Promise<void> {
    const nowMs = this.#host.clock.monotonicMs();
    const done = this.#change.begin(target, nowMs + timeoutMs);
    this.#host.wake(this);
    this.#change.advance(this.node, nowMs);
    return done;
  }

  status(): GroupStatus {
    const status = this.node.status();
    const { configuration } = this.node.state;
    return {
      ...status,
      group: this.id,
      leader: this.#leadership.leader,
      isReady: this.#leadership.ready,
      appliedIndex: this.#stateMachine?.appliedIndex() ?? status.commitIndex,
      // PERF: few callers need them, and some ask about all groups.
      get members() {
        return [...replicasOf(configuration)].map((replica) => ({
          replica,
          node: nodeOfReplica(replica),
          weight: weightOf(configuration, replica),
        }));
      },
      isChanging: this.node.state.configurations.latest.index > status.commitIndex,
      peers: status.peers.map((peer) => ({
        ...peer,
        node: nodeOfReplica(peer.replica),
        lag: status.lastIndex - peer.matchIndex,
      })),
      installError: this.#installError,
    };
  }

  // Called by `Consensus`.

  attach(stateMachine: StateMachine): void {
    this.#stateMachine = stateMachine;
    stateMachine.leadershipChanged(this.#leadership);
  }

  /**
   * Number of ticks after which the group must be ticked and collected from: 1 while calls with a time limit are
   * running, else when the replica has something to do. Infinite while it is quiet.
   */
  ticksUntilDue(): number {
    return this.isIdle ? this.node.ticksUntilDue : 1;
  }

  /** Whether no call with a time limit is running. */
  get isIdle(): boolean {
    const isReady = this.node.state.role !== "leader" || this.#leadership.ready;
    const isWaiting = !this.#reads.isEmpty || this.#change.isActive || this.node.isApplying;
    return isReady && !isWaiting && this.#installed === null;
  }

  shuns(node: NodeId): boolean {
    return this.#shunned?.node === node && this.#host.clock.monotonicMs() < this.#shunned.untilMs;
  }

  /** Passes a message to the replica. */
  step(message: Message): void {
    this.pace.reset(message.from);
    const objection = this.#stateMachine?.objection;
    const isJudged = message.kind === "append" && objection !== undefined;
    const disown = (why: string) => this.disown(message.term, why);
    this.node.step(isJudged ? unobjected(message, objection, disown) : message);
  }

  /** Passes time to the replica and the waiting calls. */
  tick(ticks: number, nowMs: number): void {
    for (let i = 0; i < ticks; i++) this.node.tick();
    this.#giveWay(nowMs);
    this.#reads.retry(nowMs, this.#host.settings.electionMs);
    this.#reads.expire(nowMs, () => noQuorumError(this.#leadership.leader));
  }

  /**
   * Handles everything that the replica wants to do. Changes of leadership are reported before committed entries are
   * applied.
   */
  collect(): void {
    const stateMachine = this.#stateMachine;
    if (stateMachine === null || this.isClosed) return;
    const nowMs = this.#host.clock.monotonicMs();
    this.#change.advance(this.node, nowMs);
    for (;;) {
      this.node.applied(stateMachine.appliedIndex());
      const ready = this.node.takeReady();
      for (const message of ready.messages) {
        if (this.pace.admits(message)) this.#host.outbox.add(this.id, message);
      }
      this.#noticeLeadership(stateMachine, nowMs);
      for (const read of ready.reads) this.#reads.answered(read.context, read.index);
      if (ready.snapshot !== null) this.#install(stateMachine, ready.snapshot);
      if (ready.committed.length > 0) {
        // The missing entries arrived without a snapshot.
        this.#installError = null;
        stateMachine.apply(ready.committed);
      }
      const hasAsked = this.#reads.ask(nowMs, this.node);
      const { messages, committed, reads } = ready;
      if (!hasAsked && messages.length + committed.length + reads.length === 0) break;
    }
  }

  /** Whether the leader's first entry is being applied, so that readiness should be checked often. */
  shouldPollReadiness(): boolean {
    const { node } = this;
    const isApplying =
      node.state.role === "leader" && node.state.commitIndex >= node.state.noopIndex;
    if (!isApplying || this.#leadership.ready) {
      this.#readyPolls = 0;
      return false;
    }
    this.#readyPolls++;
    return this.#readyPolls < READY_POLLS_MAX;
  }

  takeWrite(): RaftWrite | null {
    return this.isClosed ? null : this.node.takeWrite();
  }

  /** Takes the snapshot that must replace the log; null if there is none. */
  takeInstalled(): SnapshotMeta | null {
    const installed = this.#installed;
    this.#installed = null;
    return installed;
  }

  /** Closes the group: rejects waiting calls, and reports to the state machine that there is no leader. */
  close(error: MyceliumError): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#reads.rejectAll(error);
    this.#change.abandon(error);
    this.#leadership = { term: this.node.state.term, leader: null, ready: false };
    this.#stateMachine?.leadershipChanged(this.#leadership);
  }

  /** Hands over leadership if the state machine is stuck or far behind, because such a leader is useless. */
  #giveWay(nowMs: number): void {
    const { node } = this;
    const isExpected =
      node.state.role === "leader" && node.state.commitIndex >= node.state.noopIndex;
    if (!isExpected || this.#leadership.ready) {
      this.#readyAtMs = nowMs;
    } else if (nowMs - this.#readyAtMs >= UNREADY_ELECTIONS_MAX * this.#host.settings.electionMs) {
      this.#readyAtMs = nowMs;
      this.handOver("its state machine does not catch up");
    }
  }

  #noticeLeadership(stateMachine: StateMachine, nowMs: number): void {
    const { node } = this;
    const leader = node.state.leader === null ? null : nodeOfReplica(node.state.leader);
    const ready =
      node.state.role === "leader" && stateMachine.appliedIndex() >= node.state.noopIndex;
    const before = this.#leadership;
    if (before.term === node.state.term && before.leader === leader && before.ready === ready)
      return;
    this.#leadership = { term: node.state.term, leader, ready };
    if (before.leader === nodeOfReplica(node.state.id) && leader !== before.leader) {
      this.#host.leadershipLost();
    }
    if (before.leader !== leader) {
      this.#logger.info("leader changed", { term: node.state.term, leader });
      this.#reads.retry(nowMs, 0);
    }
    stateMachine.leadershipChanged(this.#leadership);
  }

  #install(stateMachine: StateMachine, request: SnapshotRequest): void {
    if (request.offered !== null && request.atLeast <= BOOTSTRAP_INDEX) {
      // The snapshot is the empty state, which an empty state machine already has.
      this.#installed = request.offered;
      this.#host.wake(this);
      return;
    }
    const source = nodeOfReplica(request.source);
    this.#logger.info("installing a snapshot", { source, atLeast: request.atLeast });
    stateMachine.installSnapshot(source, request.atLeast).then(
      (installed) => {
        this.#logger.info("snapshot installed", { index: installed.index });
        this.#installed = installed;
        this.#installError = null;
        this.#host.wake(this);
      },
      (error: unknown) => {
        if (!(error instanceof MyceliumError)) throw error;
        if (this.isClosed) return;
        this.#installError = messageOf(error);
        this.#logger.warn("snapshot not installed", { source, error: this.#installError });
        this.node.snapshotFailed();
        this.#host.wake(this);
      },
    );
  }
}

export function closedError(): MyceliumError {
  return new MyceliumError("CLOSED", "Cannot use consensus: it has stopped on this node");
}
