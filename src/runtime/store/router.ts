/**
 * The interface of a shard for its users, on any replica. Reads are answered here. Writes go to the leader, wherever it
 * is, and are retried with the same id after a change of leader, so each one is applied once.
 */

import {
  asRequestId,
  errorCodeOf,
  type GroupId,
  hasVanished,
  isRetried,
  LEADERS_LOST_MAX,
  LeaderSearch,
  type LogIndex,
  MyceliumError,
  mayHaveRun,
  reasonOf,
  sha256Hex,
  toHex,
} from "../../base/index.ts";
import type { Request } from "../../domain/replication/index.ts";
import {
  type Program,
  type ProgramResult,
  type SqlRole,
  succeeded,
  watchProgram,
} from "../../domain/sql/index.ts";
import { nameOfShard } from "../../domain/system/index.ts";
import {
  type Consistency,
  OWNER,
  type QueryOptions,
  type ReadOptions,
  type SqlService,
  type SqlTransaction,
} from "../../ports/index.ts";
import { Forwarder } from "./forwarder.ts";
import type { ShardOptions } from "./options.ts";
import { READ_LOCALLY } from "./read-gate.ts";
import { methodOf, watchCodec } from "./rpc.ts";
import type { ShardLoop } from "./shard-loop.ts";
import {
  type HeldState,
  localLane,
  ReadTransaction,
  RemoteLane,
  type TransactionLane,
  WriteTransaction,
} from "./transactions/interactive-transaction.ts";

/** How long a local read may wait for the last write that this leader has acknowledged. */
const OWN_WRITES_MS = 50;

export class ShardRouter implements SqlService {
  readonly #options: ShardOptions;
  readonly #loop: ShardLoop;
  readonly #forwarder: Forwarder;
  readonly #search: LeaderSearch;
  readonly #keptRecords = { sizeBytes: 0 };
  /** Whether everything that was acknowledged before the last strong read had already been applied here when it began. */
  #isQuiet = true;

  constructor(options: ShardOptions, loop: ShardLoop) {
    this.#options = options;
    this.#loop = loop;
    this.#forwarder = new Forwarder(options, loop);
    this.#search = new LeaderSearch(options, loop);
  }

  async write(request: Request, sender = ""): Promise<ProgramResult> {
    this.#requireValidator();
    if (this.#forwarder.pendingCount >= this.#options.limits.queueCountMax) throw overloaded();
    let deadlineMs = this.#search.deadlineMs();
    const latestMs = deadlineMs + this.#options.limits.longWriteMs;
    let isLong = false;
    let uncertain = false;
    let lostCount = 0;
    let last: unknown = null;
    do {
      try {
        if (!isLong) return await this.#forwarder.send(request);
        return await this.#forwarder.sendLong(request, nameOf(sender));
      } catch (error) {
        const code = errorCodeOf(error);
        if (code === undefined) throw error;
        if (code === "SET_ASIDE") {
          isLong = true;
          // It may have run for long before.
          deadlineMs = this.#search.deadlineMs();
          continue;
        }
        if (code === "STILL_WAITING") deadlineMs = Math.min(this.#search.deadlineMs(), latestMs);
        // An earlier attempt may have been applied, although this one was refused.
        if (!isRetried(code)) throw uncertain ? unknownOutcome(error) : error;
        uncertain ||= mayHaveRun(error);
        if (hasVanished(error)) lostCount++;
        last = error;
      }
      await this.#search.mayHaveChanged();
    } while (lostCount < LEADERS_LOST_MAX && this.#search.mayRetry(deadlineMs));
    if (uncertain && !this.#loop.isStopped) throw unknownOutcome(last);
    throw errorCodeOf(last) === "OVERLOADED" ? last : this.#noQuorum(last);
  }

  read(program: Program, options: ReadOptions): Promise<ProgramResult> {
    const { consistency, role, deadlineMs, client, sender } = options;
    const query = { role, deadlineMs, snapshot: null, client, sender };
    if (consistency.level === "strong") return this.#readStrongly(program, query);
    return this.#fresh(consistency).then(() => this.#query(program, query));
  }

  async begin(
    mode: "read" | "write",
    role: SqlRole,
    consistency: Consistency = { level: "strong" },
    sender = "",
  ): Promise<SqlTransaction> {
    if (mode === "read") {
      await this.#fresh(consistency);
      const { database } = this.#options;
      const snapshot = await this.#loop.mending(database.openSnapshot(sender));
      const held: HeldState = {
        query: (program, options) =>
          this.#loop.mending(database.query(program, { ...options, snapshot })),
        close: () => database.closeSnapshot(snapshot),
      };
      return new ReadTransaction(held, role);
    }
    this.#requireValidator();
    const parts = {
      options: this.#options,
      search: this.#search,
      noQuorum: (cause: unknown) => this.#noQuorum(cause),
      laneToLeader: () => this.#laneToLeader(),
      kept: this.#keptRecords,
    };
    return new WriteTransaction(parts, role, nameOf(sender));
  }

  async watch(tables: readonly string[], client: string): Promise<void> {
    const { authority, entropy, limits, peers, shard } = this.#options;
    if (authority.mayWrite(authority.node)) {
      const id = asRequestId(`w:${toHex(entropy(16))}`);
      const result = await this.write({
        id,
        role: "system",
        program: watchProgram(tables, nameOf(client)),
      });
      succeeded(result, "watch tables");
      return;
    }
    const { leader } = this.#loop;
    if (leader === null) throw this.#noQuorum(null);
    const timeoutMs = limits.retryMs + limits.forwardTimeoutMs;
    await peers.request(leader, methodOf(shard, "watch"), watchCodec.encode({ tables }), timeoutMs);
  }

  appliedIndex(): LogIndex {
    return this.#loop.context.applied.value;
  }

  /**
   * Reads while the quorum is still being asked. The result is valid if the quorum's index was already applied here when the
   * read began; otherwise it reads again. During writes that is common, so the next read then waits for the quorum first.
   */
  async #readStrongly(program: Program, query: QueryOptions): Promise<ProgramResult> {
    const confirmed = this.#strong();
    const heldIndex = this.appliedIndex();
    let isCurrent = false;
    let early: Promise<ProgramResult> | null = null;
    if (this.#isQuiet) {
      // One microtask makes the request to the quorum, and another one sends it.
      await null;
      await null;
      early = this.#query(program, { ...query, mayTakeLong: () => isCurrent });
      // If the quorum cannot be asked, or if this reads again, nobody awaits the early result.
      early.catch(() => {});
    }
    isCurrent = (await confirmed) <= heldIndex;
    this.#isQuiet = isCurrent;
    if (early === null || !isCurrent) return this.#query(program, query);
    try {
      return await early;
    } catch (error) {
      if (errorCodeOf(error) !== "CLOSED") throw error;
      return this.#query(program, query);
    }
  }

  #query(program: Program, query: QueryOptions): Promise<ProgramResult> {
    return this.#loop.mending(this.#options.database.query(program, query));
  }

  async #fresh(consistency: Consistency): Promise<void> {
    if (consistency.level === "strong") await this.#strong();
    if (consistency.level === "local") await this.#ownWrites();
    if (consistency.level === "bounded") {
      await this.#loop.context.gate.bounded(consistency.maxStaleMs, this.#options.limits.retryMs);
    }
  }

  /** Waits for the writes that this leader has acknowledged, so that clients see their own. Gives up after OWN_WRITES_MS. */
  #ownWrites(): Promise<void> {
    const { acknowledgedIndex, applied } = this.#loop.context;
    return applied.reached(acknowledgedIndex, OWN_WRITES_MS).catch((error) => {
      if (errorCodeOf(error) !== "NO_QUORUM") throw error;
    });
  }

  #laneToLeader(): TransactionLane | null {
    const { leader } = this.#loop;
    if (leader === null) return null;
    const isHere = leader === this.#options.authority.node;
    return isHere
      ? localLane(this.#loop.interactive, leader)
      : new RemoteLane(this.#options, leader);
  }

  /** See `ReadGate.strong`. */
  async #strong(): Promise<LogIndex> {
    const { gate } = this.#loop.context;
    let index: LogIndex;
    try {
      index = await this.#search.wait((timeoutMs) => gate.strong(timeoutMs));
    } catch (error) {
      throw this.#noQuorum(error);
    }
    // A database that is being replaced is damaged, even if it has applied everything.
    if (this.#loop.context.resyncing) throw beingReplaced(this.#options.shard);
    return index;
  }

  #noQuorum(cause: unknown): MyceliumError {
    const { leader } = this.#loop;
    if (this.#loop.isStopped) {
      const message =
        "Cannot tell how the request ended: this node is stopping or no longer has the shard; repeat it on another " +
        "node, with the same Mycelium-Request-Id if it is a write";
      return new MyceliumError("CLOSED", message, { cause });
    }
    const shard = nameOfShard(this.#options.shard);
    const found =
      leader === null
        ? `${shard === "main" ? "the network" : `shard ${shard}`} has no leader now, as when half or more of its nodes are off, or a disk is full`
        : `the leader, ${leader}, did not answer${cause === null ? " in time" : ` (${reasonOf(cause)})`}`;
    return new MyceliumError(
      "NO_QUORUM",
      `Cannot do this: ${found}; nothing was changed; \`mycelium status\` says what is wrong; meanwhile ${READ_LOCALLY}`,
      { cause },
    );
  }

  #requireValidator(): void {
    const { node, mayWrite } = this.#options.authority;
    if (mayWrite.call(this.#options.authority, node)) return;
    throw new MyceliumError(
      "READ_ONLY",
      "Cannot write: this node is not a validator, it only reads; send writes to a validator",
    );
  }
}

function beingReplaced(shard: GroupId): MyceliumError {
  return new MyceliumError(
    "NO_QUORUM",
    `Cannot read consistently: this node's copy of shard ${nameOfShard(shard)} is damaged and is being replaced; retry, or ask ` +
      `another node; ${READ_LOCALLY}`,
  );
}

/** An anonymous name for a sender, because tokens must not leave the node that received them. */
export function nameOf(sender: string): string {
  return sender === OWNER ? OWNER : sha256Hex(sender).slice(0, 16);
}

function overloaded(): MyceliumError {
  const message = "Cannot accept the write: too many wait here already; retry later";
  return new MyceliumError("OVERLOADED", message);
}

function unknownOutcome(cause: unknown): MyceliumError {
  return new MyceliumError(
    "OUTCOME_UNKNOWN",
    `Cannot tell whether the write was applied: ${reasonOf(cause)}; look before you repeat it, or ` +
      "repeat it with the same Mycelium-Request-Id: then it is applied once",
    { cause },
  );
}
