/**
 * Drives rollouts: says what has to be done next, from what one node knows. The managers ask a node for these facts and tell it
 * the next task (`src/management/updates.ts`); without managers the agent does the same (`src/runtime/update/rollout-loop.ts`).
 */

import type { NodeId } from "../../base/index.ts";
import { finite, integer, list, nullable, object, type TypeOf, text } from "../wire/index.ts";
import {
  barePlanShape,
  courseShape,
  hasEnded,
  NODES_MAX,
  nodeShape,
  planNode,
  type RolloutPlan,
  reportShape,
  VERSION_LENGTH_MAX,
} from "./rollout-plan.ts";
import { nextVersion } from "./rollout-proposal.ts";
import { type RolloutWorld, stepRollout, verdictShape } from "./rollout-step.ts";
import type { WaveWorld } from "./rollout-waves.ts";

const GROUPS_MAX = 10_000;
const version = text(VERSION_LENGTH_MAX);

export const rolloutFactsShape = object({
  /** The latest rollout; null before the first. */
  rollout: nullable(
    object({
      plan: barePlanShape,
      /** Grows with each change of the plan. */
      revision: integer(),
      /** The result of the vote about it. */
      verdict: verdictShape,
    }),
  ),
  /** The last report of each node, whichever plan it is about. */
  reports: list(reportShape, NODES_MAX),
  /** The node whose view this is. */
  driver: nodeShape,
  /** The nodes that lead a Raft group. */
  leaders: list(nodeShape, NODES_MAX),
  /** The voters of each Raft group; during a change, those of the old and the new configuration. */
  groups: list(list(object({ node: nodeShape, weight: finite }), NODES_MAX), GROUPS_MAX),
  /** All members that run a core. `unseenMs`: for how long the driver has not seen it; 0 while it is connected. */
  members: list(object({ node: nodeShape, unseenMs: finite }), NODES_MAX),
  /** The versions that the members run. */
  running: list(version, NODES_MAX),
  /** The channel's current version, and all in the verified metadata; nothing while a rollout is under way. */
  channel: nullable(version),
  known: list(version, 100_000),
});
export type RolloutFacts = TypeOf<typeof rolloutFactsShape>;
export type Surroundings = Pick<RolloutFacts, "driver" | "groups" | "leaders" | "members">;

export const rolloutTaskShape = object({
  /** Changes the rollout with this operation, if it has not been changed since this revision. */
  step: nullable(object({ operation: integer(1), revision: integer(1), course: courseShape })),
  /** Proposes a rollout of this version, unless there was one before. */
  propose: nullable(version),
});
export type RolloutTask = TypeOf<typeof rolloutTaskShape>;

export class RolloutDriver {
  /** Since when, in monotonic milliseconds, each node's entry in the plan has been the same. */
  readonly #standing = new Map<NodeId, { readonly what: string; readonly sinceMs: number }>();
  #planId = "";

  /** Null if there is nothing to do now. */
  next(facts: RolloutFacts, nowMs: number): RolloutTask | null {
    const { channel, known, rollout, running } = facts;
    if (rollout !== null) {
      const { revision, verdict } = rollout;
      const plan = { ...rollout.plan, certificate: null };
      const stillMs = this.#stillMs(plan, nowMs);
      const reports = new Map(facts.reports.map((report) => [report.node, report]));
      const next = stepRollout(plan, { ...worldOf(facts), reports, stillMs, verdict });
      if (next !== plan) {
        const course = courseShape(next, "the next step");
        return { step: { operation: plan.operation, revision, course }, propose: null };
      }
      if (!hasEnded(plan)) return null;
    }
    if (channel === null || running.every((one) => one === channel)) return null;
    const wanted = nextVersion(running, channel, known);
    const { kind, version: last } = rollout?.plan ?? {};
    if (wanted === null || (kind === "update" && last === wanted)) return null;
    return { step: null, propose: wanted };
  }

  /** A new driver counts from its own start, so it waits longer than the one before would have, never shorter. */
  #stillMs(plan: RolloutPlan, nowMs: number): RolloutWorld["stillMs"] {
    if (plan.id !== this.#planId) this.#standing.clear();
    this.#planId = plan.id;
    return (node) => {
      const { phase, granted, progress } = planNode(plan, node) ?? {};
      const what = `${phase} ${granted} ${progress}`;
      const known = this.#standing.get(node);
      if (known?.what === what) return nowMs - known.sinceMs;
      this.#standing.set(node, { what, sinceMs: nowMs });
      return 0;
    };
  }
}

export function worldOf({ driver, groups, leaders, members }: Surroundings) {
  const unseenMs = new Map(members.map((one) => [one.node, one.unseenMs]));
  return {
    ...{ driver, groups, leaders: new Set(leaders), members: members.map(({ node }) => node) },
    away: new Set(members.filter((one) => one.unseenMs > 0).map(({ node }) => node)),
    unseenMs: (node: NodeId) => unseenMs.get(node) ?? 0,
  } satisfies WaveWorld & Partial<RolloutWorld>;
}
