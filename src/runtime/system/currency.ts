/**
 * Tracks whether this replica of `system` is up to date, so that a node that was away does not answer removed members. A replica is up to
 * date from a strong read with the current leader until some seconds after that leader is lost. Without a quorum a node uses the state
 * that it has.
 */

import { calledBack, unlessRefused } from "../../base/index.ts";
import type { Clock } from "../../ports/index.ts";

interface CurrencyOptions {
  readonly clock: Clock;
  readonly hasLeader: () => boolean;
  /** Performs a strong read. */
  readonly confirm: () => Promise<unknown>;
  /** How long this node has not been linked with a quorum; 0 while it is. */
  readonly quorumUnseenMs: () => number;
  readonly onCurrent: () => void;
  readonly onFatal: (error: unknown) => void;
}

/** The state still counts as up to date for this long after the leader was lost, which is the time of an election. */
const KEPT_MS = 3_000;
/** How long a request waits at most. */
const WAIT_MS = 3_000;
const AGAIN_MS = 100;

export class Currency {
  readonly #options: CurrencyOptions;
  readonly #startedAtMs: number;
  readonly #waiting = new Set<() => void>();
  #isConfirmed = false;
  #isConfirming = false;
  #lostAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: CurrencyOptions) {
    this.#options = options;
    this.#startedAtMs = options.clock.monotonicMs();
  }

  get isCurrent(): boolean {
    return this.#isConfirmed || this.#options.clock.monotonicMs() - this.#lostAtMs < KEPT_MS;
  }

  /** Called when the leader has changed or was lost. */
  look(): void {
    const { clock, hasLeader, onFatal } = this.#options;
    if (hasLeader()) {
      if (!this.#isConfirmed && !this.#isConfirming) this.#confirm().catch(onFatal);
    } else if (this.#isConfirmed) {
      this.#isConfirmed = false;
      this.#lostAtMs = clock.monotonicMs();
    }
  }

  /** Resolves once the replica is up to date, or cannot be without a quorum. */
  settled(): Promise<void> {
    const { clock, quorumUnseenMs } = this.#options;
    const isStarting = clock.monotonicMs() - this.#startedAtMs < WAIT_MS;
    if (this.isCurrent || (quorumUnseenMs() > 0 && !isStarting)) return Promise.resolve();
    const listen = (wake: () => void) => {
      this.#waiting.add(wake);
      return () => this.#waiting.delete(wake);
    };
    return calledBack(clock, listen, WAIT_MS);
  }

  async #confirm(): Promise<void> {
    const { clock, confirm, hasLeader, onCurrent } = this.#options;
    this.#isConfirming = true;
    while (hasLeader() && !this.#isConfirmed) {
      const state = await unlessRefused(confirm());
      if (state !== null) this.#isConfirmed = hasLeader();
      else await new Promise<void>((resolve) => clock.after(AGAIN_MS, resolve));
    }
    this.#isConfirming = false;
    if (!this.#isConfirmed) return;
    onCurrent();
    for (const end of [...this.#waiting]) end();
  }
}
