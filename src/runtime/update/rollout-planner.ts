/**
 * Plans rollouts: tells whoever drives them (`RolloutDriver`) what this node knows, does what the driver wants next, and opens the
 * decision on a new plan. None of them can approve a plan alone, because every node verifies the decision's certificate.
 */

import { formatDurationMs, MyceliumError } from "../../base/index.ts";
import { certificateCodec, certificateOf } from "../../domain/trust/index.ts";
import {
  asReason,
  barePlanShape,
  hasEnded,
  type Release,
  type RolloutFacts,
  type RolloutPlan,
  type RolloutTask,
  updatePlan,
  type Verdict,
  versionProblem,
} from "../../domain/update/index.ts";
import type { DecisionLoop } from "./decision-loop.ts";
import type { RolloutParts } from "./rollout-loop.ts";

/** Operators have a week to approve. */
export const DECISION_TIMES = { commitMs: 7 * 86_400_000, revealMs: 30_000 } as const;

export class RolloutPlanner {
  readonly #parts: RolloutParts;
  readonly #decisions: DecisionLoop;

  constructor(parts: RolloutParts, decisions: DecisionLoop) {
    this.#parts = parts;
    this.#decisions = decisions;
  }

  async facts(): Promise<RolloutFacts> {
    const { records, view, watch } = this.#parts;
    const rows = records.read();
    const isOpen = rows !== null && !hasEnded(rows.plan);
    return {
      ...view.surroundings(),
      rollout: rows && {
        plan: barePlanShape(rows.plan, "plan"),
        revision: rows.revision,
        verdict: this.#verdict(rows.plan),
      },
      reports: [...records.reports().values()],
      running: records.running(),
      channel: isOpen ? null : watch.channelVersion(),
      known: isOpen ? [] : await watch.versions(),
    };
  }

  /** Does what the driver wants. False if that is not possible, for example because another driver was faster. */
  async carryOut({ propose, step }: RolloutTask): Promise<boolean> {
    const { logger, records, watch } = this.#parts;
    if (step !== null) return this.#advance(step);
    const release = propose === null ? null : await watch.release(propose);
    if (release === null) return false;
    const refusal = await this.propose(release, records.read()?.plan ?? null, false);
    if (refusal === null) return true;
    logger.debug("no rollout is proposed", { version: release.version, reason: refusal });
    return false;
  }

  async #advance(step: NonNullable<RolloutTask["step"]>): Promise<boolean> {
    const { logger, records } = this.#parts;
    const { course, operation, revision } = step;
    const rows = records.read();
    if (rows?.operation !== operation || rows.revision !== revision) return false;
    const { plan } = rows;
    const certificate = plan.certificate ?? this.#certificate(operation);
    if (!(await records.replace({ ...plan, ...course, certificate }, rows))) return false;
    if (course.state !== plan.state) {
      const { reason, state } = course;
      logger.info("the rollout goes on", { version: plan.version, state, reason });
    }
    return true;
  }

  /**
   * Makes a plan for a release and opens the decision on it, unless the release is being rolled out already. Resolves
   * with the reason why there is no rollout, or null. Throws CONFLICT if another plan was made at the same moment.
   */
  async propose(
    release: Release,
    latest: RolloutPlan | null,
    byOperator: boolean,
  ): Promise<string | null> {
    const { arch, clock, logger, part, records } = this.#parts;
    if (latest !== null && !hasEnded(latest)) {
      const isSame = latest.kind === "update" && latest.digest === release.digest;
      return isSame ? null : `the rollout of ${latest.version} is under way`;
    }
    const running = records.running();
    const core = release.targets.find((one) => one.arch === arch)?.coreSha256;
    const isHere = core === undefined || core === part.view().running.coreSha256;
    if (isHere && running.every((version) => version === release.version)) {
      return `all nodes run ${release.version} already`;
    }
    const apart = versionProblem(release.version, running);
    if (apart !== null) return apart;
    if (!byOperator && records.wasPlanned(release.digest)) {
      return `there was a rollout of ${release.version} before; \`mycelium update plan\` begins another`;
    }
    const operation = await this.#decisions.open("release", release.version, DECISION_TIMES);
    const plan = updatePlan(release, { operation, nowMs: clock.wallMs() });
    if (!(await records.create(plan, latest))) throw planRaced();
    logger.info("a rollout is proposed", { version: release.version, operation });
    return null;
  }

  #verdict(plan: RolloutPlan): Verdict {
    const decision = this.#decisions.decision(plan.operation);
    const outcome = decision?.outcome ?? null;
    if (decision === undefined || outcome === null) return { result: "open", reason: "" };
    if (outcome.value === plan.digest) return { result: "decided", reason: "" };
    const { needed, total } = decision.bound;
    const weight = outcome.parts
      .filter(({ part }) => part === "for")
      .reduce((sum, one) => sum + one.weight, 0);
    const reasons = outcome.parts.filter(({ reason }) => reason !== "").map(({ reason }) => reason);
    const why = reasons.length === 0 ? "" : `: ${[...new Set(reasons)].join("; ")}`;
    const how =
      outcome.result === "timedOut"
        ? `not enough voted within ${formatDurationMs(DECISION_TIMES.commitMs)}`
        : "it was voted down";
    const reason = `${how}: weight ${weight} of ${total} was for it, needed ${needed}${why}`;
    return { result: "rejected", reason: asReason(reason) };
  }

  /** The proof of a decision; null before it. */
  #certificate(operation: number): Uint8Array | null {
    const decision = this.#decisions.decision(operation);
    const certificate = decision === undefined ? null : certificateOf(decision);
    return certificate && certificateCodec.encode(certificate);
  }
}

export function planRaced(): MyceliumError {
  return new MyceliumError(
    "CONFLICT",
    "Cannot change the rollout: another node changed it at the same moment; try again",
  );
}
