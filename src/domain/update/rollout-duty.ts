/** One node's part in a rollout: its report, and what it has to do next according to the plan. Pure functions. */

import type { NodeId } from "../../base/index.ts";
import type { Architecture } from "./release.ts";
import { asReason, type NodeReport, planNode, type RolloutPlan } from "./rollout-plan.ts";

export interface NodeFacts {
  readonly node: NodeId;
  readonly arch: Architecture;
  readonly view: NodeUpdateView;
  /** The plan for which the node last restarted to switch. */
  readonly attempted: string | null;
  /** Whether the node's maintenance window is open now. */
  readonly windowOpen: boolean;
}

export type Duty = "nothing" | "stage" | "switch" | "finalise";

/** Hash of the core that the plan has for a node of this architecture; null when there is none. */
export function wantedCore(plan: RolloutPlan, arch: Architecture): string | null {
  return plan.cores.find((core) => core.arch === arch)?.coreSha256 ?? null;
}

/** Why this node cannot install the release now, from its own check. `isFinal` means that it will not try again. */
export interface NodeProblem {
  readonly reason: string;
  readonly isFinal: boolean;
}

export function reportOf(
  plan: RolloutPlan | null,
  facts: NodeFacts,
  problem: NodeProblem | null,
): NodeReport {
  const { node, arch, view, windowOpen } = facts;
  return {
    node,
    plan: plan?.id ?? "",
    ...standing(plan, facts, problem),
    arch,
    version: view.running.version,
    coreSha256: view.running.coreSha256,
    standbyVersion: view.standby?.version ?? null,
    standbyCoreSha256: view.standby?.coreSha256 ?? null,
    windowOpen,
  };
}

type Standing = Pick<NodeReport, "phase" | "progress" | "reason">;

function standing(
  plan: RolloutPlan | null,
  facts: NodeFacts,
  problem: NodeProblem | null,
): Standing {
  const { view } = facts;
  if (plan === null) return { phase: "waiting", progress: 0, reason: "" };
  const wanted = wantedCore(plan, facts.arch);
  const isRefused = wanted !== null && view.refused?.coreSha256 === wanted;
  // A core that is being reverted still runs for a moment without being on trial; that does not make it confirmed.
  if (wanted !== null && view.running.coreSha256 === wanted && !isRefused) {
    return { phase: view.phase === "trial" ? "switched" : "healthy", progress: 100, reason: "" };
  }
  if (view.phase === "none") return unable("it was started without the launcher: it has no slots");
  if (wanted === null) return unable(`the release has no core for ${facts.arch}`);
  // A core that was reverted under an earlier plan may be tried again under this one.
  if (isRefused && facts.attempted === plan.id) {
    return { phase: "reverted", progress: 100, reason: asReason(view.refused?.reason ?? "") };
  }
  if (problem?.isFinal === true) return unable(problem.reason);
  const reason = asReason(problem?.reason ?? view.problem ?? "");
  if (view.phase === "draining") return { phase: "draining", progress: 100, reason };
  if (view.standby?.coreSha256 === wanted) return { phase: "staged", progress: 100, reason };
  const phase = view.phase === "staging" ? "staging" : "waiting";
  return { phase, progress: progressOf(view, wanted), reason };
}

function unable(reason: string): Standing {
  return { phase: "unable", progress: 0, reason: asReason(reason) };
}

function progressOf({ staging }: NodeUpdateView, wanted: string): number {
  if (staging?.coreSha256 !== wanted || staging.totalBytes <= 0) return 0;
  return Math.min(100, Math.floor((100 * staging.doneBytes) / staging.totalBytes));
}

/** Returns this node's next duty. Before a switch the node must claim it on exactly this version of the plan. */
export function dutyOf(plan: RolloutPlan, facts: NodeFacts): Duty {
  const report = reportOf(plan, facts, null);
  const isBelow = facts.view.floor < plan.stateFormat;
  if (plan.finalised && isBelow && report.phase === "healthy") return "finalise";
  const own = planNode(plan, facts.node);
  if (!["approved", "rolling", "done"].includes(plan.state)) return "nothing";
  if (own === undefined || own.phase === "unable") return "nothing";
  if (report.phase === "waiting") return "stage";
  return report.phase === "staged" && mayClaim(plan, facts.node) && facts.windowOpen
    ? "switch"
    : "nothing";
}

/** Whether a node may claim its switch on this version of the plan: announce that it restarts. */
export function mayClaim(plan: RolloutPlan, node: NodeId): boolean {
  return ["rolling", "done"].includes(plan.state) && planNode(plan, node)?.granted === true;
}

// A node's own report of its update.

/**
 * `none`: the node cannot be updated, because it was started without the launcher and has no slots. `staging`: it
 * fetches a core into the standby slot. `staged`: the new core is ready there. `draining`: the process is about to be
 * replaced. `trial`: the new core runs and is not confirmed yet. `idle`: none of these.
 */
export type NodePhase = "none" | "idle" | "staging" | "staged" | "draining" | "trial";

export interface StagingProgress {
  readonly version: string;
  readonly coreSha256: string;
  readonly totalBytes: number;
  /** Bytes that are verified and on disk. */
  readonly doneBytes: number;
  /** The part of `doneBytes` that was on disk already: in other cores or from an earlier attempt. */
  readonly localBytes: number;
  /** Bytes received over the network: compressed from the origin, uncompressed from peers. */
  readonly peerBytes: number;
  readonly originBytes: number;
}

export interface NodeUpdateView {
  readonly phase: NodePhase;
  /** The core of this process; its hash is null without slots. */
  readonly running: { readonly version: string; readonly coreSha256: string | null };
  readonly standby: { readonly version: string; readonly coreSha256: string } | null;
  /** The core that was reverted on this node, and why. */
  readonly refused: { readonly coreSha256: string; readonly reason: string } | null;
  /** Lowest state format that a core may have on this node. */
  readonly floor: number;
  /** Progress of the current download, or of the last one. */
  readonly staging: StagingProgress | null;
  /** Why the last download, switch or rollback failed; null after one that succeeded. */
  readonly problem: string | null;
}

// Maintenance windows: the time of day in which a node may be updated, such as "02:00-05:00" or "23:00-01:00".

const FORM = /^(\d\d):(\d\d)-(\d\d):(\d\d)$/;

/** `minuteOfDay` is local time, 0 to 1,439. A window whose start and end are equal is the whole day. */
export function isInWindow(window: string, minuteOfDay: number): boolean {
  const match = FORM.exec(window);
  if (match === null) return false;
  const [from = 0, until = 0] = [minuteOf(match[1], match[2]), minuteOf(match[3], match[4])];
  if (from === until) return true;
  if (from < until) return minuteOfDay >= from && minuteOfDay < until;
  return minuteOfDay >= from || minuteOfDay < until;
}

function minuteOf(hours: string | undefined, minutes: string | undefined): number {
  return Number(hours) * 60 + Number(minutes);
}
