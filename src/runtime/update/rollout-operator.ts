/** The actions on updates that operators and the managers can take on any validator. Each throws an error if it is not possible. */

import { errorCodeOf, MyceliumError, type NodeId } from "../../base/index.ts";
import {
  commandRollout,
  coresOfVersion,
  hasEnded,
  type NodeReport,
  type RolloutCommand,
  type RolloutFacts,
  type RolloutTask,
  rollbackDigest,
  rollbackPlan,
} from "../../domain/update/index.ts";
import type { DecisionLoop } from "./decision-loop.ts";
import type { RolloutParts } from "./rollout-loop.ts";
import { DECISION_TIMES, planRaced, type RolloutPlanner } from "./rollout-planner.ts";
import type { RolloutVoter } from "./rollout-voter.ts";

export interface OperatorParts extends RolloutParts {
  readonly planner: RolloutPlanner;
  readonly decisions: DecisionLoop;
  readonly voter: RolloutVoter;
  /** Starts a round after a change. */
  readonly wake: () => void;
}

/** Number of attempts when other nodes change the plan at the same moment. */
const ATTEMPTS_MAX = 20;

export class RolloutOperator {
  readonly #parts: OperatorParts;

  constructor(parts: OperatorParts) {
    this.#parts = parts;
  }

  /** Returns the facts from which the managers decide the next step. */
  facts(): Promise<RolloutFacts> {
    return this.#parts.planner.facts();
  }

  /** Carries out a step that the managers have decided on; see `RolloutPlanner`. */
  carryOut(task: RolloutTask): Promise<boolean> {
    return this.#parts.planner.carryOut(task);
  }

  /** Looks for the channel's current release now. */
  async check(): Promise<void> {
    await this.#parts.watch.check();
  }

  /** Proposes a rollout of a version; null for the channel's current one. Succeeds if it is proposed already. */
  async plan(version: string | null): Promise<void> {
    const { planner, records, wake, watch } = this.#parts;
    const latest = watch.latest ?? (await watch.check());
    if (version !== null && (await watch.release(version)) === null) await watch.check();
    const release = version === null ? latest : await watch.release(version);
    if (release === null) {
      const what =
        version === null ? "the channel names none" : `no verified metadata names ${version}`;
      throw new MyceliumError(
        "UPDATE_REFUSED",
        `Cannot plan a rollout: ${what}; \`mycelium update check\` looks again and says what is wrong`,
      );
    }
    const refusal = await unraced(async () => {
      const current = (await records.readLatest())?.plan ?? null;
      return planner.propose(release, current, true);
    });
    if (refusal !== null) throw refused("plan", refusal);
    wake();
  }

  /** Lets this node vote for the version of the proposed rollout. */
  async approve(version: string): Promise<void> {
    const { records, voter, wake } = this.#parts;
    const rows = await records.readLatest();
    if (rows === null || rows.plan.version !== version) {
      const found = rows === null ? "there is none" : `the latest is of ${rows.plan.version}`;
      throw refused("approve", `no rollout of ${version} is proposed: ${found}`);
    }
    if (rows.plan.state !== "proposed") {
      throw refused("approve", `the rollout of ${version} is ${rows.plan.state} already`);
    }
    voter.approve(version);
    wake();
  }

  /** Changes the current rollout. */
  async command(command: RolloutCommand): Promise<void> {
    const { records, wake } = this.#parts;
    await unraced(async () => {
      const rows = await records.readLatest();
      if (rows === null) throw refused(command, "there is no rollout");
      const verdict = commandRollout(rows.plan, command);
      if (!verdict.ok) throw refused(command, verdict.reason);
      if (!(await records.replace(verdict.plan, rows))) throw planRaced();
    });
    wake();
  }

  /**
   * Proposes to return the named nodes to a version that they have in their slots; null for all nodes that have it. Also
   * approves it on this node.
   */
  async rollback(version: string, only: readonly NodeId[] | null): Promise<void> {
    await unraced(() => this.#rollback(version, only));
    this.#parts.wake();
  }

  async #rollback(version: string, only: readonly NodeId[] | null): Promise<void> {
    const { clock, decisions, records, voter } = this.#parts;
    const rows = await records.readLatest();
    if (rows === null) throw refused("roll back", "there was no rollout yet");
    const reports = [...rows.reports.values()];
    const concerned = reports.filter(({ node }) => only === null || only.includes(node));
    const cores = coresOfVersion(version, concerned);
    if (cores.length === 0) throw notHeld(version, concerned);
    const nodes = only ?? holders(version, concerned);
    voter.approve(version);
    if (!hasEnded(rows.plan)) {
      if (rows.plan.digest === rollbackDigest(version, cores, nodes)) return;
      await this.command("abort");
    }
    const operation = await decisions.open("rollback", version, DECISION_TIMES);
    const back = { version, channel: rows.plan.channel, cores, only: nodes };
    const plan = rollbackPlan(back, { operation, nowMs: clock.wallMs() });
    if (!(await records.create(plan, rows.plan))) throw planRaced();
  }
}

/** Tries again when another node proposed something at the same moment, because that may have been the same. */
async function unraced<T>(propose: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await propose();
    } catch (error) {
      if (errorCodeOf(error) !== "CONFLICT" || attempt === ATTEMPTS_MAX) throw error;
    }
  }
}

function holders(version: string, reports: readonly NodeReport[]): readonly NodeId[] {
  return reports
    .filter((one) => one.version === version || one.standbyVersion === version)
    .map(({ node }) => node);
}

function notHeld(version: string, reports: readonly NodeReport[]): MyceliumError {
  const held = new Set(reports.flatMap((one) => one.standbyVersion ?? []));
  const others = held.size === 0 ? "none" : [...held].join(", ");
  return new MyceliumError(
    "BAD_ARGUMENT",
    `Cannot roll back to ${version}: the nodes do not hold it (or hold different builds of it) in their slots; they ` +
      `hold ${others}`,
  );
}

function refused(action: string, reason: string): MyceliumError {
  const message = `Cannot ${action}: ${reason}; see \`mycelium update status\``;
  return new MyceliumError("UPDATE_REFUSED", message);
}
