/**
 * Runs one seed: the network forms, clients work during a storm of faults, and everything is repaired. Then every node
 * must serve a write and all replicas must be equal within limits of virtual time. At the end the history is checked.
 */

import { messageOf, nodeOfReplica, present, type Random } from "../../src/base/index.ts";
import { Deployer } from "./actors/deployer.ts";
import { Drainer } from "./actors/drainer.ts";
import { Faults } from "./actors/faults.ts";
import { Filer } from "./actors/filer.ts";
import { FounderLoss } from "./actors/founder-loss.ts";
import { Insider } from "./actors/insider.ts";
import { Operator } from "./actors/operator.ts";
import { QuorumLoss } from "./actors/quorum-loss.ts";
import { Restorer } from "./actors/restorer.ts";
import { rot } from "./actors/rot.ts";
import { Sharder } from "./actors/sharder.ts";
import { Stranger } from "./actors/stranger.ts";
import { TwoSides } from "./actors/two-sides.ts";
import { Tyrant } from "./actors/tyrant.ts";
import { Client, type ClientNode } from "./actors/workload.ts";
import { LIST } from "./checks/committed-content.ts";
import { judge } from "./checks/history.ts";
import { ownSequences, whatIsMissing } from "./checks/settled.ts";
import type { GrowingNetwork } from "./growing-network.ts";
import { MAIN, World } from "./world.ts";

export interface Report {
  readonly seed: number;
  /** Null if no promise was broken. */
  readonly violation: string | null;
  readonly lastLines: readonly string[];
  readonly traceDigest: string;
  readonly traceCount: number;
  readonly virtualMs: number;
  readonly stepCount: number;
  readonly okCount: number;
  readonly unknownCount: number;
  readonly refusedCount: number;
  readonly undecidedCount: number;
  readonly appliedCount: number;
}

/** Number of rows that are damaged silently at the end, one after the other. */
const ROT_COUNT = 2;
/** Virtual time for each step of the recovery. */
const RECOVERY_LIMIT_MS = 60_000;
/**
 * Time for members to find each other: a lost address record is published again after 100 s, or fetched within 60 s.
 */
const SETTLE_LIMIT_MS = 300_000;
/** After this time an operator helps nodes that cannot continue by themselves. */
const SETTLE_ALONE_MS = 60_000;
/** With so many events the run is stuck in a busy loop. */
const STEP_COUNT_MAX = 4_000_000;
/** Number of steps between pauses, in which the event loop reports unhandled rejections. */
const BREATH_STEP_COUNT = 2_000;

export async function simulate(
  seed: number,
  print: ((line: string) => void) | null = null,
): Promise<Report> {
  const world = new World(seed, print);
  const unhandled = (error: unknown) => {
    world.violated(`a rejection that nobody handled: ${messageOf(error)}\n${stackOf(error)}`);
  };
  process.on("unhandledRejection", unhandled);
  const run = new Run(world);
  try {
    await run.toEnd();
  } finally {
    process.off("unhandledRejection", unhandled);
  }
  return run.report();
}

class Run {
  readonly #world: World;
  readonly #random: Random;
  #sharder: Sharder | null = null;
  #undecidedCount = 0;

  constructor(world: World) {
    this.#world = world;
    this.#random = world.scheduler.random.fork();
  }

  async toEnd(): Promise<void> {
    let isDone = false;
    this.#script().then(
      () => {
        isDone = true;
      },
      (error) =>
        this.#world.violated(`the simulation failed: ${messageOf(error)}\n${stackOf(error)}`),
    );
    const { scheduler } = this.#world;
    while (!isDone && this.#world.violation === null) {
      this.#step();
      if (scheduler.stepCount > STEP_COUNT_MAX) this.#world.violated("time does not pass any more");
      if (scheduler.stepCount % BREATH_STEP_COUNT === 0) await breath();
    }
    await breath();
  }

  report(): Report {
    const { history, invariants, plan, scheduler, trace, violation } = this.#world;
    return {
      seed: plan.seed,
      violation,
      lastLines: trace.last(40),
      traceDigest: trace.digest(),
      traceCount: trace.count,
      virtualMs: scheduler.nowMs,
      stepCount: scheduler.stepCount,
      okCount: history.okCount,
      unknownCount: history.unknownCount,
      refusedCount: history.refusedCount,
      undecidedCount: this.#undecidedCount,
      appliedCount: invariants.appliedCount(MAIN),
    };
  }

  #step(): void {
    try {
      if (!this.#world.scheduler.step()) this.#world.violated("nothing is left to happen");
      this.#world.rules.look();
    } catch (error) {
      this.#world.violated(`an event met a bug: ${messageOf(error)}\n${stackOf(error)}`);
    }
  }

  async #script(): Promise<void> {
    const { machines, plan, trace } = this.#world;
    const { weights, learnerCount, faults, hostile } = plan;
    trace.add("~", `weights ${weights}, ${learnerCount} learners, ${faults.join(" ")}`);
    trace.add("~", hostile === null ? "links keep order" : "hostile links");
    for (const machine of machines) this.#world.start(machine);
    const operator = await this.#form();
    const clients = this.#clients();
    const working = clients.map((client) => client.run());
    const operating = operator?.work();
    const restorer = this.#world.plan.hasRestores ? new Restorer(this.#world) : null;
    const restoring = restorer?.work();
    const sharder = hasShards(this.#world) ? new Sharder(this.#world) : null;
    this.#sharder = sharder;
    const sharding = sharder?.work();
    const filer = hasFiles(this.#world) ? new Filer(this.#world) : null;
    const filing = filer?.work();
    const deployer = filer === null ? null : new Deployer(this.#world, filer);
    const deploying = deployer?.work();
    const drainer = this.#world.plan.growth?.hasDrains === true ? new Drainer(this.#world) : null;
    const draining = drainer?.work();
    await new Faults(this.#world).storm();
    drainer?.stop();
    filer?.stop();
    deployer?.stop();
    sharder?.stop();
    operator?.stop();
    for (const client of clients) client.stop();
    restorer?.stop();
    await Promise.all([...working, restoring, sharding, filing, deploying, draining]);
    const closer = clients[0];
    if (closer === undefined) return;
    await this.#settle(operator, operating);
    await filer?.judge();
    await deployer?.judge();
    await sharder?.judge();
    await this.#drainOne(drainer, operator);
    await sharder?.dropAll();
    await this.#everyNodeServes(closer);
    await this.#replicasConverge();
    const rotCount = operator === null ? ROT_COUNT : 0;
    for (let count = 0; count < rotCount; count++) {
      if (rot(this.#world, this.#random)) await this.#replicasConverge();
    }
    await this.#everyNodeServes(closer);
    await this.#replicasConverge();
    await this.#restoreOnceMore(restorer);
    await this.#judge(closer);
    if (operator !== null) await this.#breakApart(closer, operator);
  }

  /** Drains a node and switches it off. When it is back, everything must be as it was. */
  async #drainOne(drainer: Drainer | null, operator: Operator | null): Promise<void> {
    const { growing, violation } = this.#world;
    if (operator === null || growing === null || violation !== null) return;
    const drained = (await drainer?.strike()) ?? null;
    if (drainer === null || drained === null) return;
    await drainer.mend(drained);
    await this.#allSettle(operator, growing);
  }

  /** The end of a growing network: it is split, or loses its quorum. */
  async #breakApart(client: Client, operator: Operator): Promise<void> {
    const { growing, plan, violation } = this.#world;
    if (growing === null || violation !== null) return;
    if (hasTyrant(plan.seed)) {
      await new Tyrant(this.#world, growing).act();
      await this.#allSettle(operator, growing);
    }
    const isStruck = meetsAgain(plan.seed)
      ? await new TwoSides(this.#world, growing, client).strike(operator)
      : await new QuorumLoss(this.#world, growing, client).strike();
    if (!isStruck) return;
    await this.#allSettle(operator, growing);
    await this.#everyNodeServes(client);
    await this.#replicasConverge();
  }

  /** Forms a growing network. Its first members join before any faults. */
  async #form(): Promise<Operator | null> {
    const { growing } = this.#world;
    if (growing === null) return null;
    void new Stranger(this.#world, growing).start();
    void new Insider(this.#world, growing).work();
    const operator = new Operator(this.#world, growing);
    if (hasShards(this.#world)) await new FounderLoss(this.#world).strike(operator);
    else await operator.form();
    return operator;
  }

  /**
   * Waits until all operators' requests have ended and the members have found each other, also after a power failure of
   * all of them. Then it counts the tokens' uses.
   */
  async #settle(operator: Operator | null, operating: Promise<void> | undefined): Promise<void> {
    const { growing, random } = this.#world;
    if (operator === null || growing === null) return;
    growing.seed.isReachable = true;
    await this.#allSettle(operator, growing);
    await operating;
    await this.#countTokens(operator, growing);
    for (const machine of growing.members()) this.#world.crash(machine, true);
    for (const machine of growing.members()) {
      if (growing.growth.hasGossip && random.below(2) === 0) operator.move(machine);
      else this.#world.start(machine);
    }
    await this.#allSettle(operator, growing);
  }

  async #allSettle(operator: Operator, growing: GrowingNetwork): Promise<void> {
    const { scheduler } = this.#world;
    const limitMs = scheduler.nowMs + SETTLE_LIMIT_MS;
    let helpMs = scheduler.nowMs + SETTLE_ALONE_MS;
    const least = await ownSequences(growing);
    for (;;) {
      const missing = await whatIsMissing(this.#world, growing, least);
      if (missing === null || this.#world.violation !== null) return;
      if (scheduler.nowMs > limitMs) {
        return this.#world.violated(
          `membership: ${SETTLE_LIMIT_MS} ms after all healed ${missing}: ${this.#world.describe()}`,
        );
      }
      if (scheduler.nowMs > helpMs) {
        operator.introduceStranded();
        await this.#sharder?.dropLost();
        helpMs += SETTLE_ALONE_MS;
      }
      await this.#world.sleep(500);
    }
  }

  async #countTokens(operator: Operator, growing: GrowingNetwork): Promise<void> {
    for (const token of growing.tokens) {
      const left = await operator.usesLeft(token);
      const wanted = token.usesMax - token.joined.size;
      if (left === null || left === wanted) continue;
      this.#world.violated(
        `token: ${left} uses are left, of ${token.usesMax} ${token.joined.size} joined`,
      );
    }
  }

  #clients(): Client[] {
    const { history, plan, scheduler, trace } = this.#world;
    return Array.from({ length: plan.clientCount }, (_, i) => {
      return new Client(`c${i}`, {
        random: scheduler.random.fork(),
        history,
        nowMs: () => scheduler.nowMs,
        sleep: (delayMs) => this.#world.sleep(delayMs),
        clientNodes: () => this.#world.clientNodes(),
        note: (client, what) => trace.add(client, what),
        violated: (what) => this.#world.violated(what),
        watchQuorum: () => this.#world.rules.watchQuorum(),
        gapMs: plan.clientGapMs,
        tableCount: plan.tableCount,
      });
    });
  }

  async #everyNodeServes(client: Client): Promise<void> {
    const { scheduler } = this.#world;
    const limitMs = scheduler.nowMs + RECOVERY_LIMIT_MS;
    for (const machine of this.#world.servers()) {
      let count = 0;
      while (!(await this.#isServedBy(client, machine.name, `final-${machine.name}-${count++}`))) {
        if (scheduler.nowMs > limitMs) {
          this.#world.violated(
            `liveness: ${machine.name} acknowledges no write ${RECOVERY_LIMIT_MS} ms after all healed: ` +
              this.#world.describe(),
          );
          return;
        }
        await this.#world.sleep(200);
      }
    }
  }

  async #isServedBy(client: Client, name: string, token: string): Promise<boolean> {
    const clientNode = this.#world
      .clientNodes()
      .find((each: ClientNode) => each.process.startsWith(`${name}.`));
    return clientNode !== undefined && client.writeThrough(clientNode, `append log/x ${token}`);
  }

  async #replicasConverge(): Promise<void> {
    const { scheduler } = this.#world;
    const limitMs = scheduler.nowMs + RECOVERY_LIMIT_MS;
    while (!this.#areEqual()) {
      if (scheduler.nowMs > limitMs) {
        this.#world.violated(
          `convergence: replicas differ ${RECOVERY_LIMIT_MS} ms after the last write: ` +
            this.#world.describe(),
        );
        return;
      }
      await this.#world.sleep(200);
    }
  }

  #areEqual(): boolean {
    return this.#world.groups.every((group) => {
      const holders = this.#world.holders(group);
      const images = holders.map((machine) => machine.process?.image(group) ?? null);
      const first = images[0] ?? null;
      return first !== null && images.every((image) => image === first);
    });
  }

  /** Restores a backup through any voter, which must work without faults. */
  async #restoreOnceMore(restorer: Restorer | null): Promise<void> {
    if (restorer === null || this.#world.violation !== null) return;
    const leader = this.#world.leaderOf(MAIN)?.process ?? null;
    const voters = leader?.configuration(MAIN)?.voters ?? [];
    const chosen = voters[this.#random.below(Math.max(1, voters.length))];
    const machine = this.#world.machineOf(nodeOfReplica(present(chosen, "a voter").replica));
    if (!(await restorer.restore(machine))) {
      this.#world.violated(`liveness: nothing can be restored: ${this.#world.describe()}`);
    }
    await this.#replicasConverge();
    restorer.settle();
  }

  async #judge(client: Client): Promise<void> {
    const keys = ["a", "b", "c", "n"];
    const tables = Array.from({ length: this.#world.plan.tableCount }, (_, i) => `t${i}`);
    for (const table of tables) {
      await this.#mustRead(
        client,
        keys.map((key) => `${table}/${key}`),
      );
    }
    await this.#mustRead(client, [LIST]);
    const verdict = judge(this.#world.history, this.#world.committed);
    this.#undecidedCount = verdict.undecidedCount;
    if (verdict.violation !== null) this.#world.violated(verdict.violation);
  }

  async #mustRead(client: Client, keys: readonly string[]): Promise<readonly string[]> {
    for (let attempt = 0; attempt < 20; attempt++) {
      const answers = await client.readKeys(keys);
      if (answers !== null) return answers;
    }
    this.#world.violated(`liveness: no node serves a strong read after all healed`);
    return [];
  }
}

function breath(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

function stackOf(error: unknown): string {
  return error instanceof Error ? (error.stack ?? "") : "";
}

/**
 * Half of the growing networks have shards. The seed decides, so that other seeds still find the bugs that they once
 * found.
 */
function hasShards({ growing, plan }: World): boolean {
  return growing !== null && plan.seed % 16 >= 8;
}

/** Half of those with shards have files, too. */
function hasFiles(world: World): boolean {
  return hasShards(world) && world.plan.seed % 32 >= 24;
}

/** In a quarter of the growing networks the leader turns hostile before that end. */
function hasTyrant(seed: number): boolean {
  return seed % 128 >= 96;
}

/** Half of the growing networks are split at the end; the others lose their quorum. */
function meetsAgain(seed: number): boolean {
  return seed % 8 === 7;
}
