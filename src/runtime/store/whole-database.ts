/**
 * Operations on a shard's whole database: the search for damage, and its replacement by `mycelium restore`.
 *
 * The search reads all of it in small steps, soon after a start and then regularly, while other replicas are probably intact. A leader
 * writes nothing before its first complete check: its changes depend on its own pages, and the others could not apply changes of damaged
 * ones.
 */

import { EMPTY_BYTES, errorCodeOf, MyceliumError, unlessRefused } from "../../base/index.ts";
import type { BatchContext, PagePart } from "../../domain/replication/index.ts";
import { notLeader } from "./leader-batches.ts";
import { methodOf } from "./rpc.ts";
import type { ShardContext } from "./shard-context.ts";

/** Delay after a start. */
const FIRST_DELAY_MS = 3_000;
/** Pause between two reads, because writes wait for each of them. */
const READ_PAUSE_MS = 20;

export class FileCheck {
  readonly #context: ShardContext;
  readonly #verify: () => Promise<boolean>;
  #isPassed = false;

  /** `verify` checks the next part of the database. If that is damaged, it has the database replaced and rejects. */
  constructor(context: ShardContext, verify: () => Promise<boolean>) {
    this.#context = context;
    this.#verify = verify;
  }

  /**
   * Whether a complete check has succeeded since the start. Copies from other replicas are checked before they are
   * used.
   */
  get isPassed(): boolean {
    return this.#isPassed;
  }

  /** Checks the next part; true at the end, or if the database is being replaced. */
  async goOn(): Promise<boolean> {
    if (this.#context.isHeld) return true;
    const isAtEnd = await unlessRefused(this.#verify());
    this.#isPassed ||= isAtEnd === true;
    return isAtEnd ?? true;
  }

  /** Repeats the check until the loop stops. */
  async run(): Promise<void> {
    const context = this.#context;
    await context.pause(FIRST_DELAY_MS);
    while (!context.stopped) {
      const isAtEnd = await this.goOn();
      await context.pause(isAtEnd ? context.options.limits.checkIntervalMs : READ_PAUSE_MS);
    }
  }
}

// Replaces the whole content of a shard, as `mycelium restore` does. It is a batch of the leader that goes through the
// log like any write, so no replica can bring back the old state.

/** Runs the batch on the database, leaves it open, and returns its first part. */
export type Replace = (context: BatchContext) => Promise<PagePart>;

interface Waiting {
  readonly replace: Replace;
  readonly resolve: () => void;
  readonly reject: (error: MyceliumError) => void;
}

const TRIES = 3;
/** Pause before the next attempt, enough for an election. */
const TRY_PAUSE_MS = 2_000;

export class Replacements {
  readonly #context: ShardContext;
  readonly #onLeadership: (wake: () => void) => () => void;
  readonly #waiting: Waiting[] = [];

  /** `onLeadership` calls back at each change of leadership, and returns a function that stops this. */
  constructor(context: ShardContext, onLeadership: (wake: () => void) => () => void) {
    this.#context = context;
    this.#onLeadership = onLeadership;
  }

  get isWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  /**
   * Makes this node the leader and replaces the content; resolves when that is committed. Rejects with NOT_LEADER if
   * it does not become leader, with OUTCOME_UNKNOWN, or with the error of `replace`.
   */
  async settle(replace: Replace): Promise<void> {
    for (let triesLeft = TRIES; ; triesLeft--) {
      try {
        await this.#lead();
        const settled = new Promise<void>((resolve, reject) => {
          this.#waiting.push({ replace, resolve, reject });
        });
        this.#context.wake();
        return await settled;
      } catch (error) {
        // After NOT_LEADER nothing was changed, so it can be tried again.
        if (errorCodeOf(error) !== "NOT_LEADER" || triesLeft <= 1) throw failure(error);
        await this.#context.pause(TRY_PAUSE_MS);
      }
    }
  }

  refuseAll(error: MyceliumError): void {
    for (const { reject } of this.#waiting.splice(0)) reject(error);
  }

  /** Runs the first waiting replacement and proposes it. */
  async run(): Promise<void> {
    const context = this.#context;
    const next = this.#waiting.shift();
    if (next === undefined) return;
    const { term } = context.leadership;
    const pinned = context.newBatchContext();
    let part: PagePart;
    try {
      part = await next.replace(pinned);
    } catch (error) {
      if (errorCodeOf(error) === undefined) throw error;
      return next.reject(error as MyceliumError);
    }
    const isProposed =
      context.leads(term) && context.propose(pinned.timeMs, part, next.resolve, next.reject, null);
    if (isProposed) return;
    context.rollback();
    next.reject(notLeader());
  }

  async #lead(): Promise<void> {
    const context = this.#context;
    const { limits, peers, shard } = context.options;
    const { leader } = context.leadership;
    if (context.leads()) return;
    if (leader === null) throw notLeader();
    await peers.request(leader, methodOf(shard, "yield"), EMPTY_BYTES, limits.forwardTimeoutMs);
    let stopWaiting = () => {};
    await context.pause(limits.retryMs, (end) => {
      stopWaiting = this.#onLeadership(() => context.leads() && end());
    });
    stopWaiting();
    if (!context.leads()) throw notLeader();
  }
}

/**
 * The error with advice for the user. Unlike a write, a replacement has no id under which it could be repeated
 * safely.
 */
function failure(cause: unknown): unknown {
  const code = errorCodeOf(cause);
  if (code === "OUTCOME_UNKNOWN") {
    const message =
      "Cannot tell whether the content was replaced: the leader changed meanwhile; look at the data, and repeat the " +
      "command if it is still the old";
    return new MyceliumError(code, message, { cause });
  }
  if (code !== "NOT_LEADER") return cause;
  const message =
    "Cannot replace the content: this node could not become the leader; nothing was changed; run the command on a " +
    "node that leads or votes (`mycelium status`)";
  return new MyceliumError(code, message, { cause });
}
