/** Connects the parts of updates: releases, votes, rollouts and the operator's commands. */

import { MyceliumError } from "../../base/index.ts";
import type { Decision } from "../../domain/trust/index.ts";
import type { RolloutPlan } from "../../domain/update/index.ts";
import { DecisionLoop } from "./decision-loop.ts";
import type { RolloutOptions } from "./options.ts";
import { ReleaseWatch } from "./release-watch.ts";
import { RolloutLoop } from "./rollout-loop.ts";
import { RolloutOperator } from "./rollout-operator.ts";
import { RolloutPlanner } from "./rollout-planner.ts";
import { RolloutRecords } from "./rollout-records.ts";
import { RolloutVoter } from "./rollout-voter.ts";

export class Rollouts {
  readonly records: RolloutRecords;
  readonly watch: ReleaseWatch;
  readonly #loop: RolloutLoop;
  /** Null on nodes that are not validators, as is the operator. */
  readonly #decisions: DecisionLoop | null = null;
  readonly #operator: RolloutOperator | null = null;

  constructor(options: RolloutOptions) {
    const wake = () => this.wake();
    this.records = new RolloutRecords(options);
    this.watch = new ReleaseWatch(options, this.records, wake);
    const parts = { ...options, records: this.records, watch: this.watch };
    if (options.view.isValidator) {
      const voter = new RolloutVoter(parts);
      const vote = voter.vote.bind(voter);
      const decisions = new DecisionLoop(options, vote, () => this.#loop.wake());
      const planner = new RolloutPlanner(parts, decisions);
      this.#decisions = decisions;
      this.#operator = new RolloutOperator({ ...parts, planner, decisions, voter, wake });
      this.#loop = new RolloutLoop(parts, planner, () => decisions.wake());
    } else {
      this.#loop = new RolloutLoop(parts, null, () => {});
    }
  }

  /** Called once the node serves. */
  start(): void {
    this.watch.start();
    this.wake();
  }

  /** Called when shard `system`, the members or the links have changed. */
  wake(): void {
    this.#decisions?.wake();
    this.#loop.wake();
  }

  stop(): void {
    this.watch.stop();
    this.#decisions?.stop();
    this.#loop.stop();
  }

  /** The latest plan; null before the first. */
  plan(): RolloutPlan | null {
    return this.records.read()?.plan ?? null;
  }

  decision(operation: number): Decision | undefined {
    return this.#decisions?.decision(operation);
  }

  /** Throws READ_ONLY on nodes that are not validators. */
  operator(): RolloutOperator {
    if (this.#operator !== null) return this.#operator;
    throw new MyceliumError(
      "READ_ONLY",
      "Cannot change the network's updates: this node is not a validator; use one that is",
    );
  }
}
