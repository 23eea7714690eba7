/**
 * Sends the requests of this node's clients to the leader, on this node or another. Requests are collected into bundles while
 * earlier bundles are on their way, so that one message serves many requests.
 */

import {
  errorCodeOf,
  formatSizeBytes,
  MyceliumError,
  type NodeId,
  reasonOf,
} from "../../base/index.ts";
import { encodeBundle, type Request } from "../../domain/replication/index.ts";
import { type ProgramResult, programSizeBytes } from "../../domain/sql/index.ts";
import { notLeader } from "./leader-batches.ts";
import type { ShardOptions } from "./options.ts";
import { decodeAnswers, longWriteCodec, methodOf } from "./rpc.ts";
import type { ShardLoop } from "./shard-loop.ts";
import { SilentLeader } from "./silent-leader.ts";

interface Pending {
  readonly request: Request;
  readonly sizeBytes: number;
  readonly resolve: (result: ProgramResult) => void;
  readonly reject: (error: unknown) => void;
}

/** Requests in one bundle, at most as many as in a batch. */
const BUNDLE_COUNT_MAX = 256;

export class Forwarder {
  readonly #options: ShardOptions;
  readonly #loop: ShardLoop;
  readonly #silence: SilentLeader;
  #pending: Pending[] = [];
  #underWay = 0;
  #flushing = false;

  constructor(options: ShardOptions, loop: ShardLoop) {
    this.#options = options;
    this.#loop = loop;
    const { clock, limits, shard } = options;
    this.#silence = new SilentLeader({
      ...{ clock, shard, patienceMs: limits.retryMs, problems: loop.context.problems },
      onLeadership: (wake) => loop.onLeadership(wake),
    });
    loop.serve({ gather: () => this.#flush(true), waitingCount: () => this.#pending.length });
  }

  /**
   * Tries the current leader once. Rejects with NOT_LEADER if the request was certainly not applied, with
   * OUTCOME_UNKNOWN, STILL_WAITING, TIMEOUT or UNREACHABLE if it may have been,
   * with TOO_LARGE if it does not fit into a message, or
   * with the leader's refusal.
   */
  send(request: Request): Promise<ProgramResult> {
    const sizeBytes = programSizeBytes(request.program);
    const { requestBytesMax } = this.#options.limits;
    if (sizeBytes > requestBytesMax) return Promise.reject(tooLarge(sizeBytes, requestBytesMax));
    return new Promise((resolve, reject) => {
      this.#pending.push({ request, sizeBytes, resolve, reject });
      this.#flushSoon();
    });
  }

  /** The same for a long write that was set aside. It is sent alone, so that no other request waits for its answer. */
  sendLong(request: Request, sender: string): Promise<ProgramResult> {
    const { leader, ready } = this.#loop.context.leadership;
    const isHere = leader === this.#options.authority.node;
    if (leader === null || (isHere && !ready)) return Promise.reject(notLeader());
    const sizeBytes = programSizeBytes(request.program);
    return new Promise((resolve, reject) => {
      const bundle = [{ request, sizeBytes, resolve, reject }];
      if (isHere) this.#submitHere(bundle, sender);
      else void this.#submitTo(leader, bundle, sender);
    });
  }

  get pendingCount(): number {
    return this.#pending.length;
  }

  /** Sends at the end of this turn of the event loop, so that requests that arrived together share a bundle. */
  #flushSoon(): void {
    if (this.#flushing) return;
    this.#flushing = true;
    queueMicrotask(() => {
      this.#flushing = false;
      this.#flush();
    });
  }

  /**
   * Sends waiting requests. `gathering` means that the leader on this node asks for them before its next batch;
   * otherwise a busy leader is not disturbed.
   */
  #flush(gathering = false): void {
    if (this.#pending.length === 0) return;
    const { leader, ready } = this.#loop.context.leadership;
    const here = leader === this.#options.authority.node;
    if (leader === null || (here && !ready)) {
      for (const { reject } of this.#pending.splice(0)) reject(notLeader());
      return;
    }
    const isFull = this.#underWay >= this.#options.limits.forwardsMax;
    if (here ? !gathering && this.#loop.holdsBack() : isFull) return;
    const bundle = this.#takeBundle();
    if (here) {
      this.#submitHere(bundle);
    } else {
      this.#underWay++;
      void this.#submitTo(leader, bundle).finally(() => {
        this.#underWay--;
        this.#flush();
      });
    }
    if (this.#pending.length > 0) this.#flush(gathering);
  }

  /** Takes the oldest requests, up to the size of a bundle. */
  #takeBundle(): readonly Pending[] {
    const { bundleBytesMax } = this.#options.limits;
    let count = 0;
    let sizeBytes = 0;
    for (const pending of this.#pending) {
      sizeBytes += pending.sizeBytes;
      if (count >= BUNDLE_COUNT_MAX || (count > 0 && sizeBytes > bundleBytesMax)) break;
      count++;
    }
    return this.#pending.splice(0, count);
  }

  #submitHere(bundle: readonly Pending[], sender: string | null = null): void {
    try {
      const payload = encodePending(bundle);
      const results = this.#loop.submit(this.#options.authority.node, {
        payload,
        requestCount: bundle.length,
        sender,
      });
      results.forEach((result, i) => {
        result.then(bundle[i]?.resolve, bundle[i]?.reject);
      });
    } catch (error) {
      for (const { reject } of bundle) reject(error);
    }
  }

  async #submitTo(
    leader: NodeId,
    bundle: readonly Pending[],
    sender: string | null = null,
  ): Promise<void> {
    const { clock, peers, shard, limits } = this.#options;
    const askedMs = clock.monotonicMs();
    try {
      const requests = encodePending(bundle);
      const payload =
        sender === null ? requests : longWriteCodec.encode({ sender, bundle: requests });
      const method = methodOf(shard, sender === null ? "submit" : "submit-long");
      // A long write may be rehearsed, and then waits for its turn.
      const turnMs = sender === null ? 0 : limits.retryMs + 2 * limits.longWriteMs;
      const timeoutMs = turnMs + limits.forwardTimeoutMs;
      const answer = await peers.request(leader, method, payload, timeoutMs);
      const answers = decodeAnswers(answer);
      this.#silence.answered();
      bundle.forEach(({ resolve, reject }, i) => {
        const one = answers[i];
        if (one?.ok === true) resolve(one.result);
        else
          reject(
            one?.error ?? new MyceliumError("OUTCOME_UNKNOWN", "Cannot read the leader's answer"),
          );
      });
    } catch (error) {
      const code = errorCodeOf(error);
      const isUnanswered = code === "TIMEOUT" || code === "STILL_WAITING";
      if (isUnanswered && sender === null) this.#silence.unanswered(leader, askedMs);
      // TOO_LARGE here means that the answer did not fit, so the request was carried out.
      const isLost = code === undefined || code === "TOO_LARGE";
      const failure = isLost ? unreachable(error) : error;
      for (const { reject } of bundle) reject(failure);
    }
  }
}

function encodePending(bundle: readonly Pending[]): Uint8Array {
  return encodeBundle(bundle.map(({ request }) => request));
}

export function tooLarge(sizeBytes: number, sizeBytesMax: number): MyceliumError {
  return new MyceliumError(
    "TOO_LARGE",
    `Cannot write: one statement with its arguments has ${formatSizeBytes(sizeBytes)}, needed at most ` +
      `${formatSizeBytes(sizeBytesMax)}; nothing was changed; write a long value in parts: the first with INSERT, each ` +
      "further one with UPDATE ... SET value = value || ?, and for a BLOB SET value = CAST(value || ? AS BLOB)",
  );
}

function unreachable(error: unknown): MyceliumError {
  return new MyceliumError("UNREACHABLE", `Cannot reach the leader: ${reasonOf(error)}`, {
    cause: error,
  });
}
