/**
 * The state that the parts of a shard's loop share: who leads, the open batch, pinned time, problems. A batch is only
 * open on the database while this node leads; `dropOpen` ends it in every other case.
 */

import {
  AppliedIndex,
  assert,
  freeBytes,
  type GroupId,
  type LogIndex,
  MyceliumError,
  type NodeId,
  unlessRefused,
} from "../../base/index.ts";
import { type BatchContext, encodeBatch, type PagePart } from "../../domain/replication/index.ts";
import { LONG_WRITE_ADVICE } from "../../domain/sql/index.ts";
import { nameOfShard } from "../../domain/system/index.ts";
import type { Leadership, Proposal, ShardPosition } from "../../ports/index.ts";
import { notLeader, outcomeUnknown } from "./leader-batches.ts";
import type { ShardOptions } from "./options.ts";
import { READ_LOCALLY, ReadGate } from "./read-gate.ts";
import type { Hold } from "./transactions/long-work.ts";

/** A problem, with advice for people. */
export interface StoreProblem {
  readonly what: string;
  readonly why: string;
  readonly todo: string;
}

export interface StoreStatus {
  readonly appliedIndex: LogIndex;
  /** The last entry that consensus handed over. */
  readonly receivedIndex: LogIndex;
  readonly resyncing: boolean;
  /** Why writes are refused; null while they are accepted. */
  readonly readOnly: string | null;
  readonly problems: readonly StoreProblem[];
}

/** The leader's batch, from its first proposal until it is committed or abandoned. */
interface OpenBatch {
  /** Its latest log entry, and the number of this entry within the batch, from 0. */
  readonly proposal: Proposal;
  readonly part: number;
  readonly isLast: boolean;
  readonly timeMs: number;
  readonly committed: () => void;
  readonly abandoned: (error: MyceliumError) => void;
  /** Limits how long others wait for this batch; null if they must wait however long it takes. */
  readonly hold: Hold | null;
}

/** A former leader whose disk is full never reaches the index that its successor gives, so it looks whether it still leads. */
const CONFIRM_TRIES = 20;
/** Minimum time between two hand-overs. If all disks are full, leadership must not go around all the time. */
const GIVE_WAY_EVERY_MS = 10_000;

/** Largest accepted error of a clock. The same as for signatures, tokens and grants. */
export const CLOCK_OFF_MAX_MS = 300_000;

const NO_LEADERSHIP = { term: 0, leader: null, ready: false } as unknown as Leadership;

/** Key in `problems`: committed writes wait until the disk has space. */
export const DISK_PROBLEM = "disk";

export function diskFull(): MyceliumError {
  return new MyceliumError(
    "DISK_FULL",
    "Cannot write: database or disk is full; free some space on the leader, then retry",
  );
}

function tooLargeBesideOthers(): MyceliumError {
  return new MyceliumError(
    "OVERLOADED",
    `Cannot write: this changes so much at once that others had to wait for too long; nothing was changed; ${LONG_WRITE_ADVICE}`,
  );
}

export interface LoopActions {
  /** Makes the loop check again whether there is something to do. */
  readonly wake: () => void;
  /** Called when the database was found to be damaged, to have it replaced. */
  readonly onCorrupt: (reason: string) => void;
}

export class ShardContext {
  readonly options: ShardOptions;
  readonly wake: LoopActions["wake"];
  readonly onCorrupt: LoopActions["onCorrupt"];
  readonly applied: AppliedIndex;
  readonly gate: ReadGate;
  readonly problems = new Map<string, StoreProblem>();
  leadership: Leadership = NO_LEADERSHIP;
  open: OpenBatch | null = null;
  /** The last entry that this leader has acknowledged. It may be applied here a moment later. */
  acknowledgedIndex: LogIndex;
  /** Time of the last batch that was applied or opened interactively. */
  pinnedTimeMs: number;
  /** First log index of a transaction whose last entry is still missing. A restart needs the log from there. */
  unfinishedSince: LogIndex | null = null;
  stopped = false;
  /** True while a damaged database is being replaced by another replica's copy. */
  resyncing = false;
  /** True while a snapshot is being installed. The database must not be used meanwhile. */
  replacing = false;
  /** How often a replacement of the database has begun. */
  copyCount = 0;
  /** Wakes pauses early when the loop stops. */
  readonly #pauses = new Set<() => void>();
  #gaveWayAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: ShardOptions, position: ShardPosition, actions: LoopActions) {
    const { onCorrupt, wake } = actions;
    this.options = options;
    this.wake = wake;
    this.onCorrupt = onCorrupt;
    const { clock } = options;
    const behind = (index: LogIndex, timeoutMs: number) =>
      new MyceliumError(
        "NO_QUORUM",
        `Cannot read: this replica is at log index ${this.applied.value} and did not reach ${index} within ` +
          `${timeoutMs} ms; retry; ${READ_LOCALLY}`,
      );
    this.applied = new AppliedIndex({ clock, value: position.appliedIndex, behind, onWait: wake });
    this.gate = new ReadGate(clock, options.log, this.applied);
    this.acknowledgedIndex = position.appliedIndex;
    this.pinnedTimeMs = position.pinnedTimeMs;
  }

  /** Whether nothing may be written now. */
  get isHeld(): boolean {
    return this.stopped || this.resyncing || this.replacing;
  }

  /** True when this node is the ready leader, of `term` if one is given. */
  leads(term: number = this.leadership.term): boolean {
    const { leader, ready } = this.leadership;
    if (this.isHeld) return false;
    return ready && leader === this.options.authority.node && this.leadership.term === term;
  }

  /** Pinned time as of now: the wall clock, but never below the last batch's. */
  nowPinnedMs(): number {
    return Math.max(this.options.clock.wallMs(), this.pinnedTimeMs);
  }

  newBatchContext(): BatchContext {
    return { timeMs: this.nowPinnedMs(), seed: this.options.entropy(16) };
  }

  /** Throws NOT_LEADER or FORBIDDEN unless this node leads and `author`, who was identified by its link, may write. */
  requireWriter(author: NodeId): void {
    if (!this.leads() || this.hasWrongClock()) throw notLeader();
    if (this.options.authority.mayWrite(author)) return;
    throw new MyceliumError("FORBIDDEN", "Cannot accept a write: its sender is not a validator");
  }

  /** Proposes the batch that is open on the database. False if this node does not lead; then nothing was done. */
  propose(
    timeMs: number,
    first: PagePart,
    committed: () => void,
    abandoned: (error: MyceliumError) => void,
    hold: Hold | null,
  ): boolean {
    return this.#proposePart(first, { part: 0, timeMs, committed, abandoned, hold });
  }

  /**
   * Proposes the next part of the open batch. Abandons the batch if this node no longer leads, or if its size has held up
   * others for too long.
   */
  proposeNext(next: PagePart): void {
    const { open } = this;
    assert(open !== null, "no batch is open");
    const part = open.part + 1;
    const isOverdue = open.hold?.isLateForLog() === true;
    const isTooLarge = isOverdue && part >= this.options.limits.loggedPartsMin;
    const isProposed = !isTooLarge && this.#proposePart(next, { ...open, part });
    freeBytes(next.pages);
    if (isProposed) return;
    this.open = null;
    this.rollback();
    open.abandoned(isTooLarge ? tooLargeBesideOthers() : notLeader());
  }

  #proposePart(
    { isLast, pages }: PagePart,
    batch: Omit<OpenBatch, "proposal" | "isLast">,
  ): boolean {
    const { part, timeMs } = batch;
    const proposal = this.options.log.propose(encodeBatch({ timeMs, part, isLast, pages }));
    if (proposal === null) return false;
    this.open = { ...batch, proposal, isLast };
    return true;
  }

  /**
   * Resolves if this node was the leader without a break from the call to the end, so that what it read before the call was
   * current. A read index alone does not prove that: a former leader gets one from its successor. Rejects with NOT_LEADER.
   */
  async confirmLed(): Promise<void> {
    const { term } = this.leadership;
    const tryMs = this.options.limits.retryMs / CONFIRM_TRIES;
    for (let left = CONFIRM_TRIES; left > 0 && this.leads(term); left--) {
      const index = await unlessRefused(this.gate.strong(tryMs));
      if (index !== null && this.leads(term)) return;
    }
    throw notLeader();
  }

  /** Rolls back the proposed batch, if there is one. Its outcome is unknown, because a new leader may still commit it. */
  dropOpen(): void {
    const { open } = this;
    if (open === null) return;
    this.open = null;
    this.rollback();
    open.abandoned(outcomeUnknown(open.proposal.index));
  }

  rollback(): void {
    this.options.database.rollback().catch((error) => this.options.onFatal(error));
  }

  /** Hands over leadership because this disk is full; another replica's disk may have space. */
  giveWayForRoom(): void {
    this.#giveWay("the disk is full");
  }

  /** Hands over leadership because the writer hangs in a statement. This process will restart soon. */
  giveWayForHanging(why: string): void {
    this.problems.set("writer", {
      what: `shard ${nameOfShard(this.options.shard)} cannot be written here`,
      why,
      todo: "nothing: another node takes over, and this one restarts by itself",
    });
    this.#giveWay("a statement hangs");
  }

  /**
   * Whether this machine's clock differs too much from most members' clocks. Then this node hands over leadership, because
   * the time in the log never goes back, so a wrong one would stay.
   */
  hasWrongClock(): boolean {
    const isWrong = Math.abs(this.options.clockOffMs()) > CLOCK_OFF_MAX_MS;
    if (isWrong) this.#giveWay("its clock is off");
    return isWrong;
  }

  #giveWay(reason: string): void {
    const nowMs = this.options.clock.monotonicMs();
    if (nowMs - this.#gaveWayAtMs < GIVE_WAY_EVERY_MS) return;
    this.#gaveWayAtMs = nowMs;
    this.options.log.handOver(reason);
  }

  noteApplied(index: LogIndex): void {
    this.applied.advance(index);
    this.options.onApplied();
  }

  /** Resolves after `delayMs`, when the loop stops, or when `end` is called, which `begin` receives. */
  pause(delayMs: number, begin: (end: () => void) => void = () => {}): Promise<void> {
    return new Promise((resolve) => {
      const wake = () => {
        timer.cancel();
        this.#pauses.delete(wake);
        resolve();
      };
      const timer = this.options.clock.after(delayMs, wake);
      this.#pauses.add(wake);
      begin(wake);
    });
  }

  stop(): void {
    this.stopped = true;
    for (const wake of this.#pauses) wake();
  }
}

// The problems that `mycelium status` shows for a shard whose database is damaged.

/** Key in `ShardContext.problems`: the database is damaged and nothing can replace it. */
export const ONLY_COPY_PROBLEM = "only-copy";

export function fetchingProblem(shard: GroupId, why: string): StoreProblem {
  return {
    what: `shard ${nameOfShard(shard)} is fetching a fresh copy`,
    why,
    todo: "nothing: it mends itself from another replica; if it stays, check that another replica is reachable",
  };
}

/** Reports a damaged database that has no other replica, and whose log has dropped the first entries. */
export function noteOnlyCopy({ options, problems }: ShardContext, reason: string): void {
  const { logger, shard } = options;
  logger.error("the only copy of a database is damaged", { shard, reason });
  problems.set(ONLY_COPY_PROBLEM, {
    what: `shard ${nameOfShard(shard)}: the only copy of its database is damaged`,
    why: `${reason}; there is no other replica, and the log no longer has its first entries, so nothing can restore it`,
    todo:
      "save what can still be read (reads that meet no damage are served, writes are refused; a file that cannot be " +
      "opened was kept as damaged-*.sqlite beside it), then stop the node and put a whole copy of its state " +
      "directory back, or make a new network",
  });
}

/** Why writes are refused; null while they are accepted. */
export function readOnlyReason(problems: ReadonlyMap<string, StoreProblem>): string | null {
  return problems.get(ONLY_COPY_PROBLEM)?.why ?? null;
}
