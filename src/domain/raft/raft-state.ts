/**
 * The state of a replica, and the operations on it that several files need: changing role, sending, committing.
 * Internal to this folder; others use `RaftNode`. Over 400 lines, so that the whole state of a replica is in one
 * place.
 *
 * Messages that depend on a write (votes, vote requests, acknowledgements) are held back here until the host reports
 * that the write is durable, so that no host can send them too early.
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
  ConfigurationHistory,
  isVoter,
  replicasOf,
  weightOf,
} from "./configuration.ts";
import { TermRaises } from "./election.ts";
import type { FieldsOf, Message } from "./message.ts";
import { type ConfirmedRead, Progress, ReadRounds } from "./progress.ts";
import type { Surroundings } from "./quiet.ts";
import { entrySizeBytes, type LogEntry, type RaftLog, type SnapshotMeta } from "./raft-log.ts";
import type { RaftStart } from "./raft-node.ts";
import type { RaftOptions, RaftWrite, SnapshotRequest } from "./ready.ts";

export type RaftRole = "follower" | "preCandidate" | "candidate" | "leader";

/** Minimum spread of election timeouts. Replicas that always stand at the same moment would never win. */
const SPREAD_TICKS_MIN = 3;

/** A quiet leader with many learners needs a sign of life from only this many of them per heartbeat interval. */
const LEARNERS_PER_HEARTBEAT = 1;

/** A write that the host has received and not yet made durable. */
interface PendingWrite {
  readonly sequence: number;
  lastIndex: LogIndex;
  readonly messages: Message[];
  readonly selfVoteTerm: Term | null;
}

/**
 * How far one message may raise the term. Together with `TermRaises` this keeps a hostile peer from using up all
 * terms.
 */
export const TERM_RISE_MAX = 1_048_576;

/** Election timeouts without a leader after which a replica may lag behind a change of members. */
const LAG_ELECTIONS = 10;

export class RaftState {
  readonly id: ReplicaId;
  readonly options: RaftOptions;
  readonly random: Random;
  /** If null, this replica never becomes quiet. */
  readonly surroundings: Surroundings | null;
  readonly log: RaftLog;
  readonly configurations: ConfigurationHistory;

  role: RaftRole = "follower";
  term: Term;
  readonly termRaises: TermRaises;
  /** Number of ticks since the start. */
  tick = 0;
  /** The tick at which an entry was last appended or committed, or the term last changed. */
  lastNewsTick = 0;
  /** The last tick at which it had a leader. */
  ledTick = 0;
  votedFor: ReplicaId | null;
  leader: ReplicaId | null = null;
  /** See `loseLeader`. */
  isLeaderLost = false;
  /** Whether this follower is quiet, so that any message from its leader's node counts as a heartbeat: see `quiet.ts`. */
  isWithNode = false;
  /** See `disownLeader`. */
  disowned: { readonly leader: ReplicaId; readonly term: Term; shunTicks: number } | null = null;
  commitIndex: LogIndex;
  /** The last entry that was handed out to be applied, or that an installed snapshot contains. */
  handedIndex: LogIndex;
  /** See `RecoveredGroup.damagedUpTo`: the replica neither votes nor stands until `commitIndex` reaches this. */
  damagedUpTo: LogIndex | null;
  /** The state machine needs entries that the log has dropped, so it needs a snapshot first. */
  needsState: boolean;
  /** The snapshot that is being installed. No entries are handed out to be applied meanwhile. */
  installing: SnapshotRequest | null = null;
  installRequested = false;
  /** Ticks until a snapshot that could not be fetched is requested again. */
  stateWaitTicks = 0;

  electionElapsed = 0;
  electionTimeout = 0;
  heartbeatElapsed = 0;
  /** Answers to this replica's last candidacy. They still count while it asks for pre-votes for the next one. */
  readonly votes = new Map<ReplicaId, boolean>();
  readonly preVotes = new Map<ReplicaId, boolean>();

  // Used by a leader only.
  readonly progress = new Map<ReplicaId, Progress>();
  /** Index of its first entry: it is ready once that is applied. 0 if this replica does not lead. */
  noopIndex = 0 as LogIndex;
  transferTarget: ReplicaId | null = null;
  /** Replicas to which a transfer of leadership failed, and the tick at which it was given up. */
  readonly failedTransfers = new Map<ReplicaId, number>();
  /** Whether the next messages should tell followers the commit index. */
  commitNewsDue = false;
  reads: ReadRounds;
  uncommittedBytes = 0;
  readonly uncommitted: { readonly index: LogIndex; readonly sizeBytes: number }[] = [];

  // Output for the host.
  readonly outbox: Message[] = [];
  readonly confirmedReads: ConfirmedRead[] = [];
  #gathering: Message[] = [];
  #selfVoteTerm: Term | null = null;
  #hardStateChanged = false;
  readonly #pending: PendingWrite[] = [];
  #sequence = 0;

  constructor(
    start: Omit<RaftStart, "reader" | "snapshot" | "lastIndex"> & { readonly log: RaftLog },
  ) {
    this.id = start.id;
    this.options = start.options;
    this.termRaises = new TermRaises(start.options.electionTicks);
    this.random = start.random;
    this.surroundings = start.surroundings ?? null;
    this.log = start.log;
    this.term = start.hardState.term;
    this.votedFor = start.hardState.votedFor;
    this.reads = new ReadRounds(start.options.readsWaitingMax);
    this.configurations = new ConfigurationHistory(start.log.snapshot);
    const { snapshot, lastIndex } = start.log;
    this.needsState = start.appliedIndex < snapshot.index;
    this.commitIndex = Math.min(
      lastIndex,
      Math.max(snapshot.index, start.appliedIndex),
    ) as LogIndex;
    this.handedIndex = Math.max(snapshot.index, start.appliedIndex) as LogIndex;
    this.damagedUpTo = start.damagedUpTo;
    if (start.appliedIndex > lastIndex) {
      // Applied entries were committed, so a shorter log has lost synced entries, even if it did not report that.
      this.damagedUpTo = Math.max(start.damagedUpTo ?? 0, start.appliedIndex) as LogIndex;
    }
    this.#clearDamage();
    if (this.term < start.log.lastTerm) {
      // A snapshot was installed, but the process ended before its term was written.
      this.term = start.log.lastTerm;
      this.votedFor = null;
      this.#hardStateChanged = true;
    }
    this.restartElectionTimer();
  }

  get configuration(): Configuration {
    return this.configurations.latest.configuration;
  }

  /** Whether there is a leader, possibly this replica, that has committed an entry of this term. */
  get isServed(): boolean {
    if (this.role === "leader") return this.commitIndex >= this.noopIndex;
    const { electionTicks } = this.options;
    const isHeard =
      this.leader !== null && this.electionElapsed < electionTicks + this.lullTicks(this.id);
    return isHeard && this.disowned?.term !== this.term && this.hasCommittedInTerm;
  }

  /**
   * Whether this replica may lag behind a change of members, and not know of its leader's vote: it found no leader for long,
   * or leads alone, which it also does with an old copy of its state.
   */
  get mayLag(): boolean {
    return this.leaderlessElections >= LAG_ELECTIONS || this.isLoneVoter;
  }

  /** The time that this replica has been without a leader, in election timeouts. */
  get leaderlessElections(): number {
    const { leader, ledTick, options, tick } = this;
    return leader === null ? (tick - ledTick) / options.electionTicks : 0;
  }

  get hasCommittedInTerm(): boolean {
    return this.log.termOf(this.commitIndex) === this.term;
  }

  /** Whether the replica may stand for election. */
  get isEligible(): boolean {
    return (
      this.damagedUpTo === null &&
      !this.needsState &&
      this.installing === null &&
      this.#isNeededAsVoter
    );
  }

  /**
   * A replica that its latest configuration removes may still stand, without a vote of its own, until that
   * configuration is committed: it may be the only one with the newest log (Raft thesis 4.2.2).
   */
  get #isNeededAsVoter(): boolean {
    return this.configurations
      .from(this.commitIndex)
      .some((configuration) => isVoter(configuration, this.id));
  }

  /** After this many ticks without a message from its leader, a replica gives up on it. */
  get patienceTicks(): number {
    return this.electionTimeout + (this.isEligible ? 0 : this.lullTicks(this.id));
  }

  /**
   * How many ticks later than a voter a replica may hear from the leader's node while the group is quiet. Learners take no
   * part in elections, so the nodes of many learners need heartbeats less often.
   */
  lullTicks(replica: ReplicaId): number {
    const { learners } = this.configuration;
    if (learners.length <= LEARNERS_PER_HEARTBEAT || isVoter(this.configuration, replica)) return 0;
    return (Math.ceil(learners.length / LEARNERS_PER_HEARTBEAT) - 1) * this.options.heartbeatTicks;
  }

  /** Whether this is the only voter, also after a change that is under way. */
  get isLoneVoter(): boolean {
    const { voters, outgoing } = this.configurations.latest.configuration;
    return voters.length === 1 && outgoing.length === 0 && voters[0]?.replica === this.id;
  }

  /** Throws MALFORMED for a message that only a broken or hostile peer sends. */
  refuse(message: Message, why: string): never {
    throw new MyceliumError(
      "MALFORMED",
      `Cannot accept ${message.kind} of ${message.from} in term ${message.term}: ${why}`,
    );
  }

  // Roles.

  becomeFollower(term: Term, leader: ReplicaId | null): void {
    assert(term >= this.term, `the term would fall from ${this.term} to ${term}`);
    this.#leaveRole();
    this.role = "follower";
    this.leader = leader;
    this.#setTerm(term, null);
    this.restartElectionTimer();
  }

  becomePreCandidate(): void {
    assert(this.role !== "leader", "a leader stands for election");
    this.#leaveRole(true);
    this.role = "preCandidate";
    this.leader = null;
    this.restartElectionTimer();
  }

  becomeCandidate(): void {
    assert(this.role !== "leader", "a leader stands for election");
    this.#leaveRole();
    this.role = "candidate";
    this.leader = null;
    this.#setTerm((this.term + 1) as Term, this.id);
    this.#selfVoteTerm = this.term;
    this.restartElectionTimer();
  }

  becomeLeader(): void {
    assert(this.votedFor === this.id, `a ${this.role} becomes leader without its own vote`);
    this.#leaveRole();
    this.role = "leader";
    this.leader = this.id;
    this.restartElectionTimer();
    this.heartbeatElapsed = 0;
    this.syncProgress();
    this.noopIndex = this.appendOwn("noop", new Uint8Array(0));
  }

  /** Votes for a candidate in the current term. The vote is sent once it is durable. */
  voteFor(candidate: ReplicaId): void {
    assert(this.votedFor === null || this.votedFor === candidate, "a second vote in a term");
    assert(this.damagedUpTo === null, "a damaged replica votes");
    if (this.votedFor !== candidate) {
      this.votedFor = candidate;
      this.#hardStateChanged = true;
    }
    this.electionElapsed = 0;
  }

  /**
   * Heavy replicas wait for a shorter time, so that they stand first, but at least `electionTicks`.
   */
  restartElectionTimer(): void {
    const { electionTicks } = this.options;
    let heaviest = 1;
    for (const voter of this.configuration.voters) heaviest = Math.max(heaviest, voter.weight);
    const merit = weightOf(this.configuration, this.id) / heaviest;
    const handicap = Math.floor(electionTicks * 0.4 * (1 - merit));
    const spread = Math.max(SPREAD_TICKS_MIN, Math.floor(electionTicks * 0.6));
    this.electionElapsed = 0;
    this.isLeaderLost = false;
    this.isWithNode = false;
    const waitTicks = electionTicks + handicap + this.random.below(spread);
    // A lone voter cannot disturb another leader.
    this.electionTimeout = this.isLoneVoter ? 1 : waitTicks;
  }

  /** Makes `progress` match the other replicas of the latest configuration. */
  syncProgress(): void {
    const replicas = replicasOf(this.configuration);
    for (const replica of this.progress.keys()) {
      if (!replicas.has(replica)) this.progress.delete(replica);
    }
    const limits = {
      countMax: this.options.inflightCountMax,
      sizeBytesMax: this.options.inflightBytesMax,
    };
    for (const replica of replicas) {
      if (replica === this.id || this.progress.has(replica)) continue;
      const next = (this.log.lastIndex + 1) as LogIndex;
      this.progress.set(replica, new Progress(replica, next, limits));
    }
    if (this.transferTarget !== null && !this.progress.has(this.transferTarget)) {
      this.transferTarget = null;
    }
  }

  /**
   * The last entry that a replica certainly has, synced. The leader's own log counts once it is durable (Raft thesis
   * 10.2.1).
   */
  matchOf(replica: ReplicaId): LogIndex {
    if (replica === this.id) return this.log.stableIndex;
    return this.progress.get(replica)?.match ?? (0 as LogIndex);
  }

  // The log.

  /** Appends a new entry to the leader's log and returns its index. */
  appendOwn(kind: LogEntry["kind"], payload: Uint8Array): LogIndex {
    assert(this.role === "leader", "only a leader appends an entry of its own", this.role);
    const index = (this.log.lastIndex + 1) as LogIndex;
    const entry: LogEntry = { index, term: this.term, kind, payload };
    this.appendToLog([entry]);
    const sizeBytes = entrySizeBytes(entry);
    this.uncommitted.push({ index, sizeBytes });
    this.uncommittedBytes += sizeBytes;
    if (kind === "configuration") this.syncProgress();
    return index;
  }

  appendToLog(entries: readonly LogEntry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    assert(first.index > this.commitIndex, "a committed entry would be replaced", first.index);
    this.log.append(entries);
    this.configurations.append(entries);
    this.lastNewsTick = this.tick;
    for (const write of this.#pending) {
      if (write.lastIndex >= first.index) write.lastIndex = (first.index - 1) as LogIndex;
    }
  }

  commitTo(index: LogIndex): boolean {
    if (index <= this.commitIndex) return false;
    assert(index <= this.log.lastIndex, "the commit is past the log's end", index);
    this.commitIndex = index;
    this.lastNewsTick = this.tick;
    this.#clearDamage();
    return true;
  }

  /** Replaces the log by an installed snapshot, as a separate write. Returns the write's number. */
  restore(snapshot: SnapshotMeta): number {
    assert(
      snapshot.index > this.commitIndex,
      "a snapshot behind the commit index replaces the log",
    );
    if (snapshot.term > this.term) this.becomeFollower(snapshot.term, null);
    this.log.reset(snapshot);
    this.configurations.reset(snapshot);
    for (const write of this.#pending) write.lastIndex = 0 as LogIndex;
    // These messages depend on writes that will not happen.
    this.#gathering = [];
    this.commitIndex = snapshot.index;
    this.handedIndex = snapshot.index;
    this.needsState = false;
    this.#clearDamage();
    this.#sequence++;
    this.#pending.push({
      sequence: this.#sequence,
      lastIndex: snapshot.index,
      messages: [],
      selfVoteTerm: null,
    });
    return this.#sequence;
  }

  /** Sends a message of this term, or of the term in `fields`: now, or once all changes so far are durable. */
  emit<K extends Message["kind"]>(
    kind: K,
    to: ReplicaId,
    fields: FieldsOf<K> & { readonly term?: Term },
    when: "now" | "durable" = "now",
  ): void {
    const message = { kind, from: this.id, to, term: this.term, ...fields } as unknown as Message;
    const last = this.#pending.at(-1);
    if (when === "durable" && this.hasWrite) this.#gathering.push(message);
    else if (when === "durable" && last !== undefined) last.messages.push(message);
    else this.outbox.push(message);
  }

  get hasWrite(): boolean {
    return this.#hardStateChanged || this.log.hasTail;
  }

  /** Whether there is nothing to write and all earlier writes are durable. */
  get isWritten(): boolean {
    return this.#pending.length === 0 && !this.hasWrite;
  }

  /**
   * Whether the candidate's vote for itself is not durable yet. The others were not asked yet, so a new term would
   * not help.
   */
  get awaitsOwnVote(): boolean {
    const isPending = this.#pending.some(({ selfVoteTerm }) => selfVoteTerm === this.term);
    return this.role === "candidate" && (isPending || this.#selfVoteTerm === this.term);
  }

  takeWrite(): RaftWrite | null {
    if (!this.hasWrite) return null;
    const hardState = this.#hardStateChanged ? { term: this.term, votedFor: this.votedFor } : null;
    this.#sequence++;
    this.#pending.push({
      sequence: this.#sequence,
      lastIndex: this.log.lastIndex,
      messages: this.#gathering,
      selfVoteTerm: this.#selfVoteTerm,
    });
    this.#gathering = [];
    this.#selfVoteTerm = null;
    this.#hardStateChanged = false;
    return { sequence: this.#sequence, hardState, entries: this.log.takeTail() };
  }

  /** All writes up to `sequence` are durable. True if the candidate's vote for itself now counts. */
  persisted(sequence: number): boolean {
    let isSelfVoteDurable = false;
    for (;;) {
      const write = this.#pending[0];
      if (write === undefined || write.sequence > sequence) break;
      this.#pending.shift();
      this.log.stableTo(write.lastIndex);
      for (const message of write.messages) {
        // The vote request is outdated if an append has ended the candidacy meanwhile.
        const isStanding = this.role === "candidate" && message.term === this.term;
        if (message.kind !== "voteRequest" || isStanding) this.outbox.push(message);
      }
      if (this.role === "candidate" && write.selfVoteTerm === this.term) {
        this.votes.set(this.id, true);
        isSelfVoteDurable = true;
      }
    }
    return isSelfVoteDurable;
  }

  #setTerm(term: Term, votedFor: ReplicaId | null): void {
    if (term === this.term) return;
    this.lastNewsTick = this.tick;
    this.term = term;
    this.votedFor = votedFor;
    this.#hardStateChanged = true;
  }

  #leaveRole(keepsVotes = false): void {
    if (!keepsVotes) this.votes.clear();
    this.preVotes.clear();
    this.progress.clear();
    this.noopIndex = 0 as LogIndex;
    this.transferTarget = null;
    this.reads = new ReadRounds(this.options.readsWaitingMax);
    this.uncommittedBytes = 0;
    this.uncommitted.length = 0;
  }

  #clearDamage(): void {
    if (this.damagedUpTo !== null && this.commitIndex >= this.damagedUpTo) this.damagedUpTo = null;
  }
}
