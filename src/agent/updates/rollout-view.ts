/** Shows rollouts in status, problems and metrics. */

import { notice, type Problem, type UpdateStatus } from "../../domain/api/index.ts";
import type { Config } from "../../domain/config/index.ts";
import type { Decision } from "../../domain/trust/index.ts";
import {
  hasEnded,
  holdBack,
  type NodeUpdateView,
  PLAN_PHASES,
  plannedWaves,
  type RolloutPlan,
  waitingNode,
  worldOf,
} from "../../domain/update/index.ts";
import type { Metrics } from "../../ports/index.ts";
import type { NodePart, Rollouts } from "../../runtime/update/index.ts";
import type { OwnNetworkView } from "./network-view.ts";

const LINE_MAX = 1_000;
type PlanView = NonNullable<UpdateStatus["plan"]>;
type DecisionView = NonNullable<PlanView["decision"]>;

export function updateStatus(
  config: Pick<Config, "updateApproval" | "updateChannel">,
  network: OwnNetworkView,
  part: NodePart,
  rollouts: Rollouts,
  /** Whether this node can verify releases. */
  configured: boolean,
): UpdateStatus {
  const { records, watch } = rollouts;
  const view = part.view();
  const plan = rollouts.plan();
  const { latest } = watch;
  return {
    configured,
    channel: config.updateChannel,
    approval: config.updateApproval,
    node: {
      phase: view.phase,
      version: view.running.version,
      coreSha256: view.running.coreSha256,
      standby: view.standby?.version ?? null,
      refused: view.refused === null ? null : line(view.refused.reason),
      problem: view.problem === null ? null : line(view.problem),
    },
    available: latest && { version: latest.version, notes: line(latest.notes) },
    checkedAtMs: watch.checkedAtMs,
    checkProblem: watch.problem === null ? null : line(watch.problem),
    heldBack: latest && holdBack(latest.version, records.running(), plan),
    plan: plan === null ? null : planView(plan, network, rollouts),
  };
}

/** Problems with updates: reverted rollouts, missing approvals and untrusted metadata. */
export function updateProblems(update: UpdateStatus, self: string): readonly Problem[] {
  const { plan, checkProblem, node } = update;
  const found: Problem[] = [];
  if (plan?.state === "reverted") {
    found.push(
      notice(
        `the rollout of ${plan.version} was reverted`,
        plan.reason || "no reason given",
        "no other node switches; look at that node's `mycelium logs`; `mycelium update plan` tries again",
      ),
    );
  }
  const waitsHere = plan?.decision?.participants.some(
    ({ id, part }) => id === self && part === "waiting",
  );
  if (plan?.state === "proposed" && update.approval === "operator" && waitsHere) {
    found.push(
      notice(
        `version ${plan.version} waits for your approval`,
        `UPDATE_APPROVAL is operator on this node${plan.notes === "" ? "" : `; what is new: ${plan.notes}`}`,
        `\`mycelium update approve ${plan.version}\`, or \`mycelium update abort\``,
      ),
    );
  }
  if (update.heldBack !== null && plan?.state !== "reverted" && update.available !== null) {
    found.push(
      notice(
        `version ${update.available.version} is not rolled out`,
        update.heldBack,
        "`mycelium update status` shows more",
      ),
    );
  }
  if (node.refused !== null && plan?.state !== "reverted") {
    found.push(
      notice(
        "a version was reverted on this node",
        node.refused,
        "it continues with the previous one; a new plan tries again",
      ),
    );
  }
  if (checkProblem !== null) {
    found.push(
      notice(
        "the last check for releases failed",
        checkProblem,
        "`mycelium update check` tries again; everything else works",
      ),
    );
  }
  return found;
}

export function gaugeUpdates(update: UpdateStatus, view: NodeUpdateView, metrics: Metrics): void {
  const { plan, available, node, checkedAtMs } = update;
  const isNew = available !== null && available.version !== node.version;
  metrics.gauge("mycelium_update_available", isNew ? 1 : 0);
  metrics.gauge("mycelium_update_on_trial", view.phase === "trial" ? 1 : 0);
  if (checkedAtMs !== null) {
    metrics.gauge("mycelium_update_checked_timestamp_seconds", checkedAtMs / 1_000);
  }
  if (plan === null) return;
  const isActive = ["proposed", "approved", "rolling", "paused"].includes(plan.state);
  metrics.gauge("mycelium_update_rollout_active", isActive ? 1 : 0);
  metrics.gauge("mycelium_update_rollout_reverted", plan.state === "reverted" ? 1 : 0);
  for (const phase of PLAN_PHASES) {
    const count = plan.nodes.filter((one) => one.phase === phase).length;
    metrics.gauge("mycelium_update_nodes", count, { phase });
  }
}

function planView(plan: RolloutPlan, network: OwnNetworkView, rollouts: Rollouts): PlanView {
  const decision = rollouts.decision(plan.operation);
  const reports = rollouts.records.reports();
  const { id, kind, version, channel, notes, state, reason, createdAtMs, finalised, nodes } = plan;
  const driver = network.managers ?? network.leader ?? network.self;
  const world = worldOf({ ...network.surroundings(), driver });
  const isOver = hasEnded(plan);
  // Before its first step a plan has no nodes yet. All members will be in it.
  const expected =
    nodes.length > 0 ? plan : { ...plan, nodes: world.members.map((node) => waitingNode(node)) };
  return {
    id,
    kind,
    version,
    channel,
    notes: line(notes),
    state,
    reason: line(reason),
    createdAtMs,
    finalised,
    upcoming: isOver ? [] : plannedWaves(expected, world).map((wave) => [...wave]),
    nodes: nodes.map((one) => ({
      id: one.node,
      phase: one.phase,
      wave: one.wave,
      version: one.version,
      standby: reports.get(one.node)?.standbyVersion ?? null,
      progress: one.progress,
      reason: one.reason,
    })),
    decision: decision === undefined ? null : decisionView(decision),
  };
}

function decisionView(decision: Decision): DecisionView {
  const { bound, operation, opening, outcome, phase } = decision;
  const open = (node: RolloutPlan["nodes"][number]["node"]) => {
    if (decision.hasRevealed(node)) return "revealed";
    return decision.hasCommitted(node) ? "committed" : "waiting";
  };
  return {
    operation,
    phase,
    result: outcome?.result ?? null,
    needed: bound.needed,
    total: bound.total,
    toleratesLiar: bound.toleratesLiar,
    participants: opening.participants.map(({ node, weight }) => {
      const ended = outcome?.parts.find((one) => one.node === node);
      const part = ended?.part ?? open(node);
      return { id: node, weight, part, reason: line(ended?.reason ?? "") };
    }),
  };
}

function line(text: string): string {
  return text.slice(0, LINE_MAX);
}
