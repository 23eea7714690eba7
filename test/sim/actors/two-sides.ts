/**
 * `mycelium recover` runs on one side of a partition while the other side still works, a mistake that nothing can
 * prevent. From then on there are two networks. When they meet again, they may not take anything from each other, both
 * must serve their clients, and both must report the other. Then one is given up, and its machines join the other.
 */

import { asRequestId, nodeOfReplica, type Random } from "../../../src/base/index.ts";
import { LIST } from "../checks/committed-content.ts";
import type { GrowingNetwork } from "../growing-network.ts";
import type { Machine } from "../machine.ts";
import { MAIN, type World } from "../world.ts";
import { ask } from "./ask.ts";
import type { Operator } from "./operator.ts";
import { Recoverer } from "./recoverer.ts";
import { type Client, programOf } from "./workload.ts";

const ROUND_COUNT = 6;
const ROUND_MS = 5_000;

interface Side {
  readonly name: string;
  readonly machines: readonly Machine[];
  /** Acknowledged writes. */
  readonly acknowledged: string[];
}

interface Operators {
  readonly operator: Operator;
  readonly recoverer: Recoverer;
}

export class TwoSides {
  readonly #world: World;
  readonly #growing: GrowingNetwork;
  readonly #client: Client;
  readonly #random: Random;

  constructor(world: World, growing: GrowingNetwork, client: Client) {
    this.#world = world;
    this.#growing = growing;
    this.#client = client;
    this.#random = world.random.fork();
  }

  /** False if no part of the network lacks a quorum and may lead. */
  async strike(operator: Operator): Promise<boolean> {
    const apart = this.#withoutQuorum();
    const rest = this.#growing.members().filter((machine) => !apart.includes(machine));
    if (!apart.some((machine) => machine.mayVote())) return false;
    this.#world.isInTwo = true;
    this.#cut(apart, rest, true);
    const recoverer = new Recoverer(this.#world, this.#growing);
    const begun = await recoverer.begin(apart, this.#world.scheduler.nowMs);
    if (begun === null) return true;
    const [followers, undecided] = this.#split(apart.filter((one) => one !== begun.machine));
    for (const machine of followers) await recoverer.follow(machine);
    const stays = { name: "anew", machines: [begun.machine, ...followers], acknowledged: [] };
    const other = { name: "old", machines: [...rest, ...undecided], acknowledged: [] };
    await this.#write([stays, other]);
    this.#cut(apart, rest, false);
    this.#world.trace.add("~", "the two sides meet again");
    for (let round = 0; round < ROUND_COUNT; round++) {
      await this.#world.sleep(ROUND_MS);
      this.#disturb();
      await this.#write([stays, other]);
    }
    await this.#world.sleep(ROUND_MS);
    await this.#mustBeApart(stays, other);
    await this.#unite(begun.machine, other.machines, { operator, recoverer });
    await this.#mustHold(stays);
    return true;
  }

  /** Chooses members with at most half of the votes. */
  #withoutQuorum(): readonly Machine[] {
    const leader = this.#world.leaderOf(MAIN)?.process ?? null;
    const voters = leader?.configuration(MAIN)?.voters ?? [];
    const weights = new Map(voters.map(({ replica, weight }) => [nodeOfReplica(replica), weight]));
    let left = [...weights.values()].reduce((sum, weight) => sum + weight, 0) / 2;
    const members = this.#growing.members();
    const first = this.#random.below(members.length);
    return [...members.slice(first), ...members.slice(0, first)].filter(({ node }) => {
      const weight = weights.get(node) ?? 0;
      if (weight > left || (weight === 0 && this.#random.below(2) === 0)) return false;
      left -= weight;
      return true;
    });
  }

  #split(machines: readonly Machine[]): readonly [readonly Machine[], readonly Machine[]] {
    const chosen = new Set(machines.filter(() => this.#random.below(2) === 0));
    return [[...chosen], machines.filter((machine) => !chosen.has(machine))];
  }

  #cut(apart: readonly Machine[], rest: readonly Machine[], isCut: boolean): void {
    const { network } = this.#world;
    for (const a of apart) {
      for (const b of rest) {
        for (const [from, to] of [
          [a, b],
          [b, a],
        ] as const) {
          if (isCut) network.block(from.node, to.node);
          else network.unblock(from.node, to.node);
        }
      }
    }
  }

  #disturb(): void {
    for (const machine of this.#growing.members()) {
      if (this.#random.below(4) > 0) continue;
      this.#world.crash(machine, this.#random.below(2) === 0);
      this.#world.start(machine);
    }
  }

  async #write(sides: readonly Side[]): Promise<void> {
    for (const { acknowledged, machines, name } of sides) {
      const clientNode = this.#world
        .clientNodes()
        .find(({ process }) => machines.some(({ processName }) => processName === process));
      const token = `${name}-${acknowledged.length}-${this.#random.below(1_000_000)}`;
      if (clientNode === undefined) continue;
      // Sent to this node only, because the other side would treat it as another request.
      const request = {
        ...{ id: asRequestId(token), role: "write" as const },
        program: programOf([`append ${LIST} ${token}`]),
      };
      const outcome = await ask(clientNode, () => clientNode.service.write(request), {
        sleep: (delayMs) => this.#world.sleep(delayMs),
        violated: (what) => this.#world.violated(what),
        certain: new Set(),
      });
      this.#world.trace.add("~", `${token} through ${clientNode.process} -> ${outcome.kind}`);
      if (outcome.kind === "ok") acknowledged.push(token);
    }
  }

  async #mustBeApart(stays: Side, other: Side): Promise<void> {
    if (stays.acknowledged.length === 0) {
      this.#world.violated(
        `two sides: the one that began anew takes no writes: ${this.#world.describe()}`,
      );
    }
    for (const [side, foreign] of [
      [stays, other],
      [other, stays],
    ] as const) {
      for (const machine of side.machines) {
        const list = (await machine.process?.localValue(LIST)) ?? "";
        const mixed = list.split(",").find((token) => token.startsWith(`${foreign.name}-`));
        if (mixed === undefined) continue;
        this.#world.violated(`two sides: ${machine.name}, on the ${side.name} one, holds ${mixed}`);
      }
    }
  }

  /** Lets the machines that were given up join the remaining side as new nodes, and tells the others to follow. */
  async #unite(begun: Machine, others: readonly Machine[], who: Operators): Promise<void> {
    const { operator, recoverer } = who;
    const membership = begun.process?.members?.membership;
    const listed = others.filter(({ node }) => membership?.member(node) !== undefined);
    const givenUp = others.filter((machine) => !listed.includes(machine));
    for (const machine of givenUp) {
      this.#world.trace.add(machine.name, "is wiped");
      this.#world.crash(machine, false);
      machine.wipe();
      this.#growing.stands(machine, "gone");
    }
    for (const machine of listed) await recoverer.follow(machine);
    this.#world.judgeAnew(begun);
    this.#world.isInTwo = false;
    for (const machine of givenUp) await operator.takeBack(machine);
  }

  async #mustHold({ acknowledged }: Side): Promise<void> {
    const found = await this.#client.readKeys([LIST]);
    const list = new Set(found?.[0]?.split(",") ?? []);
    const missing = acknowledged.filter((token) => !list.has(token));
    if (found === null || missing.length === 0) return;
    this.#world.violated(`two sides: ${missing.join(" ")} of the one that stays is lost`);
  }
}
