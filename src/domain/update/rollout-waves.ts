/**
 * Decides which nodes switch next: first a single canary that leads no group, then waves that keep every quorum, and
 * leaders last.
 */

import type { NodeId } from "../../base/index.ts";
import type { PlanNode, RolloutPlan } from "./rollout-plan.ts";

export interface WaveWorld {
  /** The node from which the rollout is driven. It switches last, so that a proven version conducts the rollout. */
  readonly driver: NodeId;
  /** Leaders of any group; they switch after the other nodes. */
  readonly leaders: ReadonlySet<NodeId>;
  readonly groups: readonly GroupVoters[];
  /** Members that the driver cannot reach. */
  readonly away: ReadonlySet<NodeId>;
}

/** A wave has at most one in this many nodes. */
const WAVE_SHARE = 4;
const WAVE_SIZE_MAX = 16;

/** Whether a node was told to switch and has neither finished nor been given up. */
export function isInFlight({ granted, phase }: PlanNode): boolean {
  return phase === "draining" || phase === "switched" || (granted && !isSettled({ phase }));
}

/** Whether a node has reached a final phase. */
export function isSettled({ phase }: Pick<PlanNode, "phase">): boolean {
  return ["healthy", "reverted", "failed", "offline", "unable"].includes(phase);
}

/** Whether a first node has confirmed the release. */
export function canaryPassed(plan: RolloutPlan): boolean {
  return plan.nodes.some(({ wave, phase }) => wave === 0 && phase === "healthy");
}

/** The nodes of the next wave; empty while nodes are switching or none is ready. */
export function nextWave(plan: RolloutPlan, world: WaveWorld): readonly NodeId[] {
  if (plan.nodes.some(isInFlight)) return [];
  const waiting = plan.nodes.filter((one) => !isSettled(one));
  const onlyDriver = waiting.every(({ node }) => node === world.driver);
  const ready = waiting
    .filter(({ phase, windowOpen }) => phase === "staged" && windowOpen)
    .filter(({ node }) => !world.away.has(node))
    .filter(({ node }) => onlyDriver || node !== world.driver)
    .map(({ node }) => node)
    .sort((a, b) => order(a, world) - order(b, world) || (a < b ? -1 : 1));
  const wave: NodeId[] = [];
  for (const node of ready) {
    if (wave.length >= waveSizeMax(plan)) break;
    if (mayGoDown(world.groups, downOf(plan, world), [...wave, node])) wave.push(node);
  }
  return wave;
}

/** The expected waves, for people. */
export function plannedWaves(plan: RolloutPlan, world: WaveWorld): readonly (readonly NodeId[])[] {
  let nodes = plan.nodes.map((one) => {
    if (isSettled(one)) return one;
    const phase = isInFlight(one) ? ("healthy" as const) : ("staged" as const);
    return { ...one, phase, windowOpen: true };
  });
  const waves: (readonly NodeId[])[] = [];
  for (;;) {
    const assumed = { ...plan, nodes };
    const wave = nextWave(assumed, { ...world, away: new Set() });
    if (wave.length === 0) return waves;
    nodes = nodes.map((one) =>
      wave.includes(one.node)
        ? { ...one, phase: "healthy" as const, wave: plan.waves + waves.length }
        : one,
    );
    waves.push(wave);
  }
}

/**
 * Whether all groups keep their quorum without the nodes that are switching or may switch. Others may have failed
 * since they were told to.
 */
export function grantsAreSafe(plan: RolloutPlan, world: WaveWorld): boolean {
  const wave = plan.nodes.filter(isInFlight).map(({ node }) => node);
  const others = [...downOf(plan, world)].filter((node) => !wave.includes(node));
  return mayGoDown(world.groups, new Set(others), wave);
}

function waveSizeMax(plan: RolloutPlan): number {
  if (!canaryPassed(plan)) return 1;
  return Math.min(WAVE_SIZE_MAX, Math.ceil(plan.nodes.length / WAVE_SHARE));
}

function downOf(plan: RolloutPlan, world: WaveWorld): ReadonlySet<NodeId> {
  const offline = plan.nodes.filter(({ phase }) => phase === "offline").map(({ node }) => node);
  return new Set([...world.away, ...offline]);
}

function order(node: NodeId, { groups, leaders }: WaveWorld): number {
  return weightOf(groups, node) + (leaders.has(node) ? Number.MAX_SAFE_INTEGER / 2 : 0);
}

// Which nodes can restart without costing any Raft group its quorum. Unreachable nodes count as down, and several
// nodes restart together only if one more could fail.

/** The voters of a Raft group; during a change, those of the old and the new configuration. */
export type GroupVoters = readonly { readonly node: NodeId; readonly weight: number }[];

/**
 * Whether the nodes in `wave` may restart while those in `down` are down. If a group needs every voter, as with two,
 * they restart one by one while all others are up.
 */
export function mayGoDown(
  groups: readonly GroupVoters[],
  down: ReadonlySet<NodeId>,
  wave: readonly NodeId[],
): boolean {
  return groups.every((voters) => {
    const going = voters.filter(({ node }) => wave.includes(node));
    if (going.length === 0) return true;
    const staying = voters.filter(({ node }) => !wave.includes(node));
    const left = staying.filter(({ node }) => !down.has(node));
    const total = sumOf(voters);
    if (going.length === 1 && sumOf(staying) * 2 <= total) return left.length === staying.length;
    const spare = going.length > 1 ? Math.max(0, ...left.map(({ weight }) => weight)) : 0;
    return (sumOf(left) - spare) * 2 > total;
  });
}

function sumOf(voters: GroupVoters): number {
  return voters.reduce((sum, { weight }) => sum + weight, 0);
}

/** A node's vote weight over all groups; light nodes switch first. */
export function weightOf(groups: readonly GroupVoters[], node: NodeId): number {
  return groups
    .flat()
    .filter((voter) => voter.node === node)
    .reduce((sum, { weight }) => sum + weight, 0);
}
