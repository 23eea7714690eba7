/**
 * The plan of a rollout, stored in shard `system`: the version to install, and the progress of every node. It is changed
 * by whoever drives the rollout (`RolloutDriver`) and by the operator's commands. The nodes write reports about themselves.
 */

import { asNodeId, type NodeId } from "../../base/index.ts";
import { timeShape } from "../identity/index.ts";
import {
  bytes,
  codec,
  flag,
  integer,
  list,
  mapped,
  nullable,
  object,
  oneOf,
  type Shape,
  type TypeOf,
  text,
} from "../wire/index.ts";
import { ARCHITECTURES, CHANNELS } from "./release.ts";

/** `approved`: the vote has passed, and no node has switched yet. The last four states are final. */
export const planStateShape = oneOf(
  "proposed",
  "approved",
  "rolling",
  "paused",
  "done",
  "aborted",
  "reverted",
  "rejected",
);
export type PlanState = TypeOf<typeof planStateShape>;

/**
 * The phases that a node can report. `unable`: it cannot be updated now (no slots, no disk space, no download progress)
 * and is left out, which does not count against the release.
 */
const REPORT_PHASES = [
  ...(["waiting", "staging", "staged", "draining"] as const),
  ...(["switched", "healthy", "reverted", "unable"] as const),
] as const;
/**
 * `offline`: the node cannot be reached, which does not count against the release either. `failed`: it restarted to
 * switch and was not confirmed in time.
 */
export const PLAN_PHASES = [...REPORT_PHASES, "failed", "offline"] as const;

export const NODES_MAX = 10_000;
export const REASON_LENGTH_MAX = 500;
export const VERSION_LENGTH_MAX = 64;
export const PLAN_SIZE_BYTES_MAX = 4_194_304;
export const REPORT_SIZE_BYTES_MAX = 4_096;

export const nodeShape: Shape<NodeId> = mapped(text(64), asNodeId);
const hashShape = text(64);
const reasonShape = text(REASON_LENGTH_MAX);

const planNodeShape = object({
  node: nodeShape,
  phase: oneOf(...PLAN_PHASES),
  /** The wave in which the node was told to switch, 0 for the canary; null before that. */
  wave: nullable(integer(0, NODES_MAX)),
  /** Whether it may switch now. */
  granted: flag,
  version: text(VERSION_LENGTH_MAX),
  /** How much of the core is on its disk, in percent. */
  progress: integer(0, 100),
  windowOpen: flag,
  reason: reasonShape,
});

/** The fields of a plan that change while the rollout goes on. */
const courseFields = {
  state: planStateShape,
  /** Why the plan is in this state, or what it waits for; may be empty. */
  reason: reasonShape,
  /** Number of waves that have begun. */
  waves: integer(0, NODES_MAX),
  nodes: list(planNodeShape, NODES_MAX),
  /** All nodes have confirmed the version, so cores with an older state format may be refused from now on. */
  finalised: flag,
};
export const courseShape = object(courseFields);

const planFields = {
  id: text(100),
  /** Number of the decision about this plan. */
  operation: integer(1),
  kind: oneOf("update", "rollback"),
  version: text(VERSION_LENGTH_MAX),
  channel: oneOf(...CHANNELS),
  notes: text(REASON_LENGTH_MAX),
  /** The digest that nodes vote on: the release's, or `rollbackDigest`. */
  digest: hashShape,
  cores: list(
    object({ arch: oneOf(...ARCHITECTURES), coreSha256: hashShape }),
    ARCHITECTURES.length,
  ),
  stateFormat: integer(0),
  /** The nodes that the operator named; null for all members. */
  only: nullable(list(nodeShape, NODES_MAX)),
  ...courseFields,
  createdAtMs: timeShape,
};
/** A plan without its certificate, which only nodes need. */
export const barePlanShape = object(planFields);
const planShape = object({
  ...planFields,
  /** The encoded certificate of the decision; null before it. */
  certificate: nullable(bytes(524_288)),
});

export const reportShape = object({
  node: nodeShape,
  /** The plan that the report is about; empty without a plan. */
  plan: text(100),
  phase: oneOf(...REPORT_PHASES),
  arch: oneOf(...ARCHITECTURES),
  version: text(VERSION_LENGTH_MAX),
  coreSha256: nullable(hashShape),
  standbyVersion: nullable(text(VERSION_LENGTH_MAX)),
  standbyCoreSha256: nullable(hashShape),
  progress: integer(0, 100),
  windowOpen: flag,
  reason: reasonShape,
});

export type PlanNode = TypeOf<typeof planNodeShape>;
export type RolloutPlan = TypeOf<typeof planShape>;
export type NodeReport = TypeOf<typeof reportShape>;

const ENDS: ReadonlySet<PlanState> = new Set(["done", "aborted", "reverted", "rejected"]);

export function hasEnded({ state }: Pick<RolloutPlan, "state">): boolean {
  return ENDS.has(state);
}

export function planNode(
  { nodes }: Pick<RolloutPlan, "nodes">,
  node: NodeId,
): PlanNode | undefined {
  return nodes.find((one) => one.node === node);
}

/** The entry of a node of which nothing is known yet. */
export function waitingNode(node: NodeId): PlanNode {
  const none = { wave: null, granted: false, version: "", progress: 0, windowOpen: false };
  return { node, phase: "waiting", ...none, reason: "" };
}

/** Shortens the text of an error to what fits into a plan or report. */
export function asReason(reason: string): string {
  return reason.replace(/\p{Cc}+/gu, " ").slice(0, REASON_LENGTH_MAX);
}

export const planCodec = codec(planShape, "rollout plan", PLAN_SIZE_BYTES_MAX);
export const reportCodec = codec(reportShape, "update report", REPORT_SIZE_BYTES_MAX);
