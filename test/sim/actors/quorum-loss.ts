/**
 * More than half of the votes are lost for good, and `mycelium recover` is used: the remaining nodes are asked what can
 * be done, one continues alone with its own data, and the others follow it. The promises of `recover` are checked here.
 * Raft's rules start again from that point.
 */

import { nodeOfReplica, present, type Random } from "../../../src/base/index.ts";
import { LIST } from "../checks/committed-content.ts";
import type { GrowingNetwork } from "../growing-network.ts";
import type { Machine } from "../machine.ts";
import { MAIN, type World } from "../world.ts";
import { LIMIT_MS, LOOK_MS, Recoverer } from "./recoverer.ts";
import type { Client } from "./workload.ts";

const LAST_WRITE_COUNT = 4;

export class QuorumLoss {
  readonly #world: World;
  readonly #growing: GrowingNetwork;
  readonly #client: Client;
  readonly #random: Random;
  /** What the remaining nodes had, and what was acknowledged to clients. */
  #held: readonly string[] = [];
  readonly #acknowledged: string[] = [];

  constructor(world: World, growing: GrowingNetwork, client: Client) {
    this.#world = world;
    this.#growing = growing;
    this.#client = client;
    this.#random = world.random.fork();
  }

  /** False if no node would remain that may lead. */
  async strike(): Promise<boolean> {
    const doomed = this.#doomed();
    const left = this.#growing.members().filter((machine) => !doomed.includes(machine));
    if (doomed.length === 0 || !left.some((machine) => machine.mayVote())) return false;
    const lostAtMs = this.#world.scheduler.nowMs;
    if (this.#random.below(2) === 0) await this.#writeApart(doomed, left);
    // Data that only miners have is lost, because they cannot continue alone.
    this.#held = await this.#listOf(left.filter((machine) => machine.mayVote()));
    for (const machine of doomed) {
      this.#world.trace.add(machine.name, "is destroyed");
      this.#world.crash(machine, true);
      machine.state = null;
      this.#growing.stands(machine, "gone");
    }
    const recoverer = new Recoverer(this.#world, this.#growing);
    const first = await recoverer.begin(left, lostAtMs);
    if (first === null) return true;
    for (const machine of left) if (machine !== first.machine) await recoverer.follow(machine);
    await this.#judge(first.survey.mayLose);
    return true;
  }

  /** Chooses voters to lose, until the others have no quorum. */
  #doomed(): readonly Machine[] {
    const leader = this.#world.leaderOf(MAIN)?.process ?? null;
    const voters = [...(leader?.configuration(MAIN)?.voters ?? [])];
    const doomed: Machine[] = [];
    const weigh = () => voters.reduce((sum, { weight }) => sum + weight, 0);
    const total = weigh();
    while (voters.length > 1 && weigh() * 2 > total) {
      for (const { replica } of voters.splice(this.#random.below(voters.length), 1)) {
        doomed.push(this.#world.machineOf(nodeOfReplica(replica)));
      }
    }
    return weigh() * 2 > total ? [] : doomed;
  }

  /** Lets the doomed nodes acknowledge writes that some or all of the others never receive. */
  async #writeApart(doomed: readonly Machine[], left: readonly Machine[]): Promise<void> {
    const { network } = this.#world;
    const isAll = this.#random.below(2) === 0;
    const deaf = left.filter(() => isAll || this.#random.below(2) === 0);
    for (const a of doomed) for (const b of deaf) network.block(a.node, b.node);
    for (let count = 0; count < LAST_WRITE_COUNT; count++) {
      const clientNode = this.#world
        .clientNodes()
        .find(({ process }) => doomed.some(({ processName }) => processName === process));
      const token = `last-${count}`;
      if (clientNode === undefined) break;
      if (await this.#client.writeThrough(clientNode, `append ${LIST} ${token}`)) {
        this.#acknowledged.push(token);
      }
    }
    for (const machine of doomed) this.#world.crash(machine, true);
    for (const a of doomed) for (const b of deaf) network.unblock(a.node, b.node);
  }

  async #listOf(machines: readonly Machine[]): Promise<readonly string[]> {
    const lists = await Promise.all(machines.map((machine) => machine.process?.localValue(LIST)));
    return lists.flatMap((list) => list?.split(",") ?? []);
  }

  async #judge(mayLose: boolean): Promise<void> {
    const limitMs = this.#world.scheduler.nowMs + LIMIT_MS;
    let found: readonly string[] | null = null;
    while (found === null && this.#world.scheduler.nowMs < limitMs) {
      await this.#world.sleep(LOOK_MS);
      found = await this.#client.readKeys([LIST]);
    }
    const list = new Set(present(found?.[0], "a list after all healed").split(","));
    const wanted = mayLose ? this.#held : [...this.#held, ...this.#acknowledged];
    const missing = wanted.filter((token) => !list.has(token));
    if (missing.length === 0) return;
    this.#world.violated(`recovery: ${missing.slice(0, 5).join(" ")} is lost, mayLose ${mayLose}`);
  }
}
