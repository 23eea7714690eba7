/**
 * The manager of updates: makes the network install new versions, one group of nodes after the other. `RolloutDriver` decides the next
 * step. Each node still checks by itself the release that it is told to install, and whether it can be spared.
 */

import { unlessRefused, untilTurnMs } from "../base/index.ts";
import { hasEnded, RolloutDriver, type RolloutFacts } from "../domain/update/index.ts";
import type { ManagerLease, ManagerNode } from "./index.ts";
import { pause } from "./pause.ts";

/** While nodes are being updated. */
const STEP_MS = 1_000;
/** While a rollout waits for people or for nodes that are away. */
const WAIT_MS = 5_000;
/** While there is none. After three times as long the node does by itself what is due (`runtime/update/rollout-loop.ts`). */
const LOOK_MS = 15_000;

/** Replaced in tests. `nowMs`: Unix time that never jumps. */
const TIMING = { nowMs: () => performance.timeOrigin + performance.now(), pause };

export async function updateNodes(
  node: Pick<ManagerNode, "ask">,
  { signal }: Pick<ManagerLease, "signal">,
  { nowMs, pause } = TIMING,
): Promise<void> {
  const driver = new RolloutDriver();
  while (!signal.aborted) {
    const facts = await unlessRefused(node.ask("GET /v1/rollout", {}));
    const task = facts && driver.next(facts, nowMs());
    if (task !== null) await unlessRefused(node.ask("POST /v1/rollout", { body: task }));
    const pauseMs = task === null ? pauseOf(facts) : STEP_MS;
    await pause(pauseMs ?? untilTurnMs(LOOK_MS, nowMs()), signal);
  }
}

/** Null if no rollout is under way. */
function pauseOf(facts: RolloutFacts | null): number | null {
  const plan = facts?.rollout?.plan;
  if (plan === undefined || hasEnded(plan)) return null;
  const isGoingOn = plan.reason === "" && (plan.state === "approved" || plan.state === "rolling");
  return isGoingOn ? STEP_MS : WAIT_MS;
}
