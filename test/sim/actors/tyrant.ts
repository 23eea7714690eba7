/**
 * The leader of `system` turns hostile. It keeps its followers, but carries out no command of another node, whatever it
 * answers. The operators of the other validators must be able to remove it all the same.
 */

import { SYSTEM } from "../../../src/agent/groups.ts";
import { asLogIndex, MyceliumError } from "../../../src/base/index.ts";
import { indexCodec } from "../../../src/runtime/system/rpc.ts";
import type { GrowingNetwork } from "../growing-network.ts";
import type { World } from "../world.ts";
import { Actor } from "./ask.ts";

/** Time for one validator's wish to be recorded. Links that lose a quarter of all messages need several attempts. */
const RECORDED_MS_MAX = { good: 5_000, hostile: 60_000 };

/** What it answers when it is asked to add a command to the log. */
const ANSWERS: Readonly<Record<string, () => Promise<Uint8Array>>> = {
  nothing: () => new Promise(() => undefined),
  "that it is done": async () => indexCodec.encode(asLogIndex(1)),
  "that it is busy": () => Promise.reject(new MyceliumError("OVERLOADED", "Cannot: later")),
  "that the rules forbid it": () =>
    Promise.reject(new MyceliumError("FORBIDDEN", "Cannot: no", { details: { isRule: true } })),
};

export class Tyrant extends Actor {
  readonly #growing: GrowingNetwork;

  constructor(world: World, growing: GrowingNetwork) {
    super(world, 0);
    this.#growing = growing;
  }

  /** Does nothing unless three nodes vote. */
  async act(): Promise<void> {
    const { plan, scheduler, trace } = this.world;
    const tyrant = this.world.leaderOf(SYSTEM);
    const [said, answer] = this.pick(Object.entries(ANSWERS)) ?? [];
    const voterCount = tyrant?.process?.configuration(SYSTEM)?.voters.length ?? 0;
    if (tyrant === null || answer === undefined || voterCount < 3) return;
    const others = this.#growing.members().filter((one) => one !== tyrant && one.mayVote());
    trace.add(tyrant.name, `carries out no commands, and answers ${said}`);
    tyrant.falseLead = answer;
    this.#growing.stands(tyrant, "removing");
    const limitMs = RECORDED_MS_MAX[plan.hostile === null ? "good" : "hostile"];
    for (const other of others) {
      const endMs = scheduler.nowMs + limitMs;
      const wish = () => other.process?.members?.state.members.get(tyrant.node);
      const isOut = () => wish()?.state !== "active";
      const isRecorded = () => isOut() || wish()?.unwantedBy.includes(other.node) === true;
      while (!isRecorded() && scheduler.nowMs < endMs) {
        const asked = this.askNode(other, (node) => node.ask("remove", { node: tyrant.node }));
        this.note(`${other.name} removes ${tyrant.name}`, await asked);
        await this.world.sleep(100);
      }
      if (scheduler.nowMs > endMs) {
        const what = `${other.name} could not ask for the removal of the leader within ${limitMs} ms`;
        return this.world.violated(`revocation: ${what}: ${this.world.describe()}`);
      }
      if (isOut()) return this.#growing.stands(tyrant, "gone");
    }
    this.world.violated(`revocation: all others want to remove ${tyrant.name}, and it stays`);
  }
}
