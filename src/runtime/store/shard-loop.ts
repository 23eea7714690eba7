/**
 * The state machine of a shard on one node. A single loop owns the writing side of the database and does one thing at
 * a time. First it applies committed entries. If there are none, a ready leader without an open batch starts the next
 * interactive transaction or runs the next batch.
 *
 * A leader runs a batch as one transaction and proposes the changed pages. If exactly that entry is committed, the
 * transaction is committed and the clients are answered. Any other entry, or the loss of leadership, rolls it back.
 * So the database never shows data that the quorum does not have.
 *
 * Over 400 lines, so that the order of all steps is in one place.
 */

import {
  asLogIndex,
  assert,
  calledBack,
  errorCodeOf,
  type LogIndex,
  MyceliumError,
  messageOf,
  type NodeId,
  unlessRefused,
} from "../../base/index.ts";
import { TERM_RISE_MAX } from "../../domain/raft/index.ts";
import { PinnedTimes, readBatchTimeMs } from "../../domain/replication/index.ts";
import type { ProgramResult } from "../../domain/sql/index.ts";
import type {
  Leadership,
  LogEntry,
  ShardPosition,
  SnapshotMeta,
  StateMachine,
} from "../../ports/index.ts";
import { Applier } from "./applier.ts";
import type { LocalRequests } from "./batch-gathering.ts";
import { LeaderBatches, notLeader } from "./leader-batches.ts";
import type { ShardOptions } from "./options.ts";
import {
  DISK_PROBLEM,
  diskFull,
  fetchingProblem,
  noteOnlyCopy,
  ONLY_COPY_PROBLEM,
  readOnlyReason,
  ShardContext,
  type StoreStatus,
} from "./shard-context.ts";
import { SnapshotFetcher } from "./snapshot-fetcher.ts";
import { InteractiveHost } from "./transactions/interactive-host.ts";
import { TurnLine } from "./transactions/turn-line.ts";
import { FileCheck, type Replace, Replacements } from "./whole-database.ts";
import type { Bundle } from "./write-queue.ts";

/** How long to wait for a leader's first entry. */
const READINESS_MS = 500;

export class ShardLoop implements StateMachine {
  readonly context: ShardContext;
  readonly interactive: InteractiveHost;
  readonly #options: ShardOptions;
  readonly #applier: Applier;
  readonly #batches: LeaderBatches;
  readonly #line: TurnLine;
  readonly #replacements: Replacements;
  readonly #fetcher: SnapshotFetcher;
  readonly #fileCheck: FileCheck;
  readonly #times = new PinnedTimes();
  readonly #leadershipWaiters = new Set<() => void>();
  #localRequests: LocalRequests = { gather: () => {}, waitingCount: () => 0 };
  #pumping = false;
  #isWoken = false;
  #running: Promise<void> = Promise.resolve();
  #replacement: Promise<unknown> = Promise.resolve();

  constructor(options: ShardOptions, position: ShardPosition) {
    const resync = (reason: string) => {
      this.resync(reason).catch((error) => options.onFatal(error));
    };
    this.#options = options;
    const wake = () => this.#pump();
    const writesWait = () => this.#batches.waitingCount > 0;
    this.context = new ShardContext(options, position, { wake, onCorrupt: resync });
    this.#line = new TurnLine(options.clock, options.limits, {
      ...{ wake, writesWait },
      isWantedElsewhere: () => options.database.isWantedElsewhere(),
      heldUp: (work) => this.#batches.heldUp(work),
    });
    this.interactive = new InteractiveHost(this.context, this.#line, writesWait);
    this.#replacements = new Replacements(this.context, (wake) => this.onLeadership(wake));
    this.#batches = new LeaderBatches(this.context, this.#line, () => this.#localRequests);
    this.#fetcher = new SnapshotFetcher(options);
    this.#applier = new Applier(this.context, {
      onForeign: () => this.#endOpen(),
      onFull: () => this.#refuseAll(diskFull()),
    });
    this.#fileCheck = new FileCheck(this.context, () => this.mending(options.database.verify()));
    this.#fileCheck.run().catch((error) => options.onFatal(error));
  }

  // Called by consensus.

  apply(entries: readonly LogEntry[]): void {
    this.#applier.push(entries);
    this.#pump();
  }

  appliedIndex(): LogIndex {
    return this.context.applied.value;
  }

  /** Time of the last change in Unix milliseconds, by the clock of who led then. */
  lastChangeMs(): number {
    return this.context.pinnedTimeMs;
  }

  leadershipChanged(leadership: Leadership): void {
    const { term } = this.context.leadership;
    const led = this.context.leads();
    this.context.leadership = leadership;
    if (led && !this.context.leads(term)) this.#loseLeadership();
    for (const wake of [...this.#leadershipWaiters]) wake();
    this.#localRequests.gather();
    this.#pump();
  }

  readonly objection = (from: NodeId, payload: Uint8Array, isSettled: boolean): string | null => {
    const { options, pinnedTimeMs } = this.context;
    const timeMs = readBatchTimeMs(payload);
    const wallMs = options.clock.wallMs();
    const aheadMs = () => options.aheadMs(from, timeMs);
    return this.#times.objection({ timeMs, isSettled, appliedMs: pinnedTimeMs, wallMs, aheadMs });
  };

  installSnapshot(source: NodeId, atLeast: LogIndex): Promise<SnapshotMeta> {
    return this.#replaceBy([source], atLeast);
  }

  // Called by the router, the server and the agent.

  get leader(): NodeId | null {
    return this.context.leadership.leader;
  }

  /** Whether the database waits for room on the disk. */
  get diskIsFull(): boolean {
    return this.context.problems.has(DISK_PROBLEM);
  }

  get isStopped(): boolean {
    return this.context.stopped;
  }

  /** Calls `wake` at each change of leadership. Returns a function that stops this. */
  onLeadership(wake: () => void): () => void {
    this.#leadershipWaiters.add(wake);
    return () => this.#leadershipWaiters.delete(wake);
  }

  /** Resolves when a newly elected leader can write, so that waiting requests need no retry. */
  async readiness(): Promise<void> {
    const { leader, ready } = this.context.leadership;
    if (leader === this.#options.authority.node && !ready)
      await calledBack(this.#options.clock, (wake) => this.onLeadership(wake), READINESS_MS);
  }

  /**
   * Registers this node's forwarder. It is asked for waiting requests before each batch and at each change of
   * leadership.
   */
  serve(localRequests: LocalRequests): void {
    this.#localRequests = localRequests;
  }

  /** Whether this node's forwarder should hold its requests until it is asked, to make larger bundles. */
  holdsBack(): boolean {
    this.#batches.gathering.arrived(this.#batches.waitingCount);
    if (this.busy) {
      // The loop may have made its last check already, so it must check again for these requests.
      this.#isWoken = true;
      return true;
    }
    const isServed = this.context.leads() && !this.diskIsFull;
    if (!isServed || this.interactive.holding || !this.#shouldGather()) return false;
    this.#pump();
    return true;
  }

  /**
   * Whether a batch is running, so that new requests have to wait. False while the disk is full, because requests are
   * refused then.
   */
  get busy(): boolean {
    if (this.diskIsFull) return false;
    return this.#pumping || this.context.open !== null;
  }

  status(): StoreStatus {
    const { applied, problems, resyncing } = this.context;
    return {
      appliedIndex: applied.value,
      receivedIndex: this.#applier.received,
      resyncing,
      readOnly: readOnlyReason(problems),
      problems: [...problems.values()],
    };
  }

  /** Queues the requests of a bundle. Throws NOT_LEADER, FORBIDDEN or OVERLOADED. */
  submit(from: NodeId, bundle: Bundle): Promise<ProgramResult>[] {
    this.context.requireWriter(from);
    const results = this.#batches.submit(from, bundle);
    if (bundle.sender === null) this.#line.writeWaits();
    this.interactive.wanted();
    this.#pump();
    return results;
  }

  /** See `Replacements`. Rejects with NOT_LEADER if another node leads. */
  replaceContent(replace: Replace): Promise<void> {
    return this.#replacements.settle(replace);
  }

  /** Hands leadership to a validator that wants to replace the content by a file on its disk. */
  yieldTo(node: NodeId): void {
    this.context.requireWriter(node);
    this.#options.log.handOver("another has something to write", node);
  }

  /**
   * Replaces the database by another replica's copy. Retries until it succeeds or the loop stops. Without other
   * replicas see `Refill`.
   */
  async resync(reason: string): Promise<void> {
    const { context } = this;
    const { logger, log, metrics, shard, limits } = this.#options;
    if (context.resyncing || context.stopped || context.problems.has(ONLY_COPY_PROBLEM)) return;
    const refill = this.#options.refill(reason);
    if (refill === "log") return this.stop();
    if (refill === "nothing") return this.keepDamaged(reason);
    const led = context.leads();
    context.resyncing = true;
    logger.warn("store resync started", { shard, reason });
    metrics.count("mycelium_store_resyncs_total");
    context.problems.set("resync", fetchingProblem(shard, reason));
    if (led) this.#loseLeadership();
    log.handOver("resync");
    while (!context.stopped && !(await this.#tryResync())) await context.pause(limits.diskRetryMs);
    context.resyncing = false;
    context.problems.delete("resync");
    this.#pump();
  }

  /** The only copy cannot be repaired: reads are served as far as possible, and writes are refused. */
  keepDamaged(reason: string): void {
    noteOnlyCopy(this.context, reason);
    this.#endOpen();
    this.#pump();
  }

  /** Returns the result of `call`. If that finds a damaged database, has it replaced; the call still rejects. */
  async mending<T>(call: Promise<T>): Promise<T> {
    try {
      return await call;
    } catch (error) {
      if (errorCodeOf(error) === "STATE_CORRUPT") this.context.onCorrupt(messageOf(error));
      throw error;
    }
  }

  /**
   * Syncs the database, so that the log can drop old entries. False if it must be repeated. Can be called at any
   * time.
   */
  async checkpoint(): Promise<boolean> {
    const { applied, isHeld, problems } = this.context;
    if (problems.has(ONLY_COPY_PROBLEM)) return true;
    if (isHeld) return false;
    const { value } = applied;
    try {
      const isIdle = await this.mending(this.recordApplied());
      this.#options.log.compact(await this.mending(this.#options.database.checkpoint()));
      return isIdle && value === applied.value;
    } catch (error) {
      // The database is being replaced, or the disk is full.
      const code = errorCodeOf(error);
      if (code !== "STATE_CORRUPT" && code !== "DISK_FULL") throw error;
      return false;
    }
  }

  /** Records in the database that no-ops and similar entries are applied, unless a running batch does that anyway. */
  async recordApplied(): Promise<boolean> {
    const { applied, open, unfinishedSince } = this.context;
    const isWhole = open === null && unfinishedSince === null;
    const isIdle = !this.#pumping && isWhole && !this.interactive.holding;
    if (isIdle) await this.#options.database.advance(applied.value);
    return isIdle;
  }

  stop(): void {
    this.#loseLeadership();
    this.context.stop();
  }

  // The loop.

  #pump(): void {
    this.#isWoken = true;
    if (this.#pumping || this.context.isHeld) return;
    this.#pumping = true;
    this.#running = this.#run().catch(this.#options.onFatal);
  }

  async #run(): Promise<void> {
    try {
      // Work may arrive between the last check and the end of the promise, so check again.
      do {
        this.#isWoken = false;
        while (await this.#step());
      } while (this.#isWoken);
    } finally {
      this.#pumping = false;
    }
  }

  /** Does the next step; false if there is nothing to do. */
  async #step(): Promise<boolean> {
    const { context } = this;
    if (context.isHeld) return false;
    if (context.problems.has(ONLY_COPY_PROBLEM)) return this.#refuseWrites();
    if (this.#applier.pending && !this.#applier.gathers()) await this.#applier.applyNext();
    else if (!context.leads() || context.open !== null || this.interactive.holding) return false;
    else if (!this.#fileCheck.isPassed) await this.#fileCheck.goOn();
    else if (this.#shouldGather()) await this.#batches.gathering.wait();
    else return await this.#write();
    return true;
  }

  /** Writes as a leader: first transactions and long writes whose turn it is, then a batch. */
  async #write(): Promise<boolean> {
    this.#localRequests.gather();
    const turn = this.#line.take();
    if (turn !== null) await turn.run();
    else if (this.#replacements.isWaiting) await this.#replacements.run();
    else if (this.#batches.queuedCount > 0) await this.#batches.run();
    else return false;
    return true;
  }

  #shouldGather(): boolean {
    return !this.#line.isReady && this.#batches.gathering.isWanted(this.#batches.waitingCount);
  }

  #refuseAll(error: MyceliumError): void {
    this.#localRequests.gather();
    this.#batches.refuseAll(error);
    this.interactive.endCurrent();
    this.#line.refuseAll(error);
  }

  #refuseWrites(): false {
    const why = readOnlyReason(this.context.problems) ?? "";
    this.#refuseAll(
      new MyceliumError("READ_ONLY", `Cannot write: the shard is read-only because ${why}`),
    );
    return false;
  }

  /** Ends the open transaction on the database, proposed or interactive. */
  #endOpen(): void {
    this.context.dropOpen();
    this.interactive.endCurrent();
  }

  #loseLeadership(): void {
    this.#replacements.refuseAll(notLeader());
    this.#endOpen();
    this.#line.refuseAll(notLeader());
    this.#batches.refuseAll(notLeader());
  }

  async #tryResync(): Promise<boolean> {
    const replaced = this.#replaceBy([], this.#applier.received);
    const meta = await unlessRefused(replaced, ({ message }) =>
      this.#options.logger.warn("store resync failed, will retry", { reason: message }),
    );
    return meta !== null;
  }

  /** Replacements run one by one: two at once could put an older state over a newer one. */
  #replaceBy(sources: readonly NodeId[], atLeast: LogIndex): Promise<SnapshotMeta> {
    const before = this.#replacement;
    const replaceNow = () => this.#replaceNow(sources, atLeast);
    const replacement = before.then(replaceNow, replaceNow);
    this.#replacement = replacement;
    return replacement;
  }

  async #replaceNow(sources: readonly NodeId[], atLeast: LogIndex): Promise<SnapshotMeta> {
    const { context } = this;
    context.replacing = true;
    context.copyCount++;
    try {
      await this.#running;
      this.#endOpen();
      // Entries that were handed over meanwhile are not repeated, so the snapshot must include them.
      const needed = asLogIndex(Math.max(atLeast, this.#applier.received));
      const termMax = context.leadership.term + TERM_RISE_MAX;
      return this.#replaced(await this.#fetcher.fetch(sources, needed, termMax));
    } finally {
      context.replacing = false;
      this.#pump();
    }
  }

  #replaced(position: ShardPosition): SnapshotMeta {
    const meta = position.installed;
    assert(meta !== null, "a snapshot was installed without its meta");
    this.context.pinnedTimeMs = Math.max(this.context.pinnedTimeMs, position.pinnedTimeMs);
    this.#applier.skipTo(meta.index);
    this.context.unfinishedSince = null;
    this.context.noteApplied(meta.index);
    return meta;
  }
}
