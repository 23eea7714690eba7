/** The simulated network: machines, links, checks, and what clients can reach. */

import { FIRST_GROUPS, MAIN } from "../../src/agent/groups.ts";
import type { Ending } from "../../src/agent/node-ports.ts";
import { FORGOTTEN_FILE, GRANT_FILE } from "../../src/agent/state/node-state.ts";
import {
  asNodeId,
  type GroupId,
  type LogIndex,
  MyceliumError,
  messageOf,
  type NodeId,
  present,
  type Random,
  type Term,
} from "../../src/base/index.ts";
import { EPOCH_MS, type LogLine, MemoryNetwork, Scheduler } from "../memory/index.ts";
import type { Askable } from "./actors/ask.ts";
import type { ClientNode } from "./actors/workload.ts";
import { CommittedContent } from "./checks/committed-content.ts";
import { History } from "./checks/history.ts";
import { type Evidence, Invariants } from "./checks/invariants.ts";
import { MembershipRules } from "./checks/membership-rules.ts";
import { PromiseRule } from "./checks/promise-rule.ts";
import { RaftRules } from "./checks/raft-rules.ts";
import { GrowingNetwork } from "./growing-network.ts";
import { Machine } from "./machine.ts";
import { type Moment, type Plan, planOf } from "./plan.ts";
import { SimProcess } from "./process.ts";
import { Trace } from "./trace.ts";

export { MAIN };

/** Delay between a client and its node. */
const CLIENT_DELAY_MS = 0.1;
/** Delay before a process is restarted. */
const RESTART_MS = 300;
/** Interval at which members are placed. */
const PLACEMENT_MS = 200;

export class World {
  readonly plan: Plan;
  readonly scheduler: Scheduler;
  readonly network: MemoryNetwork;
  readonly machines: readonly Machine[];
  readonly history = new History();
  readonly invariants: Invariants;
  readonly committed = new CommittedContent();
  readonly rules: RaftRules;
  readonly promises: PromiseRule;
  readonly trace: Trace;
  readonly random: Random;
  /** Called at moments at which a fault does the most harm. */
  onMoment: ((moment: Moment, machine: Machine) => void) | null = null;
  readonly groups: readonly GroupId[];
  /** Null in networks with fixed members. */
  readonly growing: GrowingNetwork | null;
  readonly membershipRules: MembershipRules | null;
  /** True while there are two separate networks. Raft's rules hold in each of them, but are not checked. */
  isInTwo = false;
  /** How long a replica needs for the copy of another one's database, in addition to the messages. */
  copyMs = 0;
  /** Who receives datagrams at each address; null if UDP is blocked. */
  udpPorts: Map<string, (datagram: Uint8Array, from: string) => void> | null = null;
  /** Groups that were dropped. Their last replicas may still apply what others have removed. */
  readonly dropped = new Set<GroupId>();
  #violation: string | null = null;

  /** `plan` replaces parts of the seed's plan. */
  constructor(seed: number, print: ((line: string) => void) | null, plan: Partial<Plan> = {}) {
    this.scheduler = new Scheduler(seed);
    this.random = this.scheduler.random.fork();
    this.plan = { ...planOf(seed, this.scheduler.random.fork()), ...plan };
    this.trace = new Trace(() => this.scheduler.nowMs, print);
    this.network = new MemoryNetwork(this.scheduler);
    [this.network.delayMinMs, this.network.delayMaxMs] = this.plan.delayMs;
    if (this.plan.hostile !== null) {
      const { lossRate, delayMaxMs } = this.plan.hostile;
      this.network.hostility = { channel: "raft", lossRate, duplicateRate: lossRate, delayMaxMs };
    }
    const { growth } = this.plan;
    this.groups = growth === null ? [MAIN] : FIRST_GROUPS;
    const count = this.plan.weights.length + this.plan.learnerCount;
    this.machines = Array.from({ length: count }, (_, index) => {
      const { plan, scheduler } = this;
      return new Machine({ index, plan, scheduler });
    });
    const violated = (what: string) => this.violated(what);
    this.growing =
      growth === null
        ? null
        : new GrowingNetwork({ growth, machines: this.machines, links: this.network, violated });
    this.membershipRules = this.growing && new MembershipRules(this.growing, this);
    const ofOneNetwork = (what: string) => {
      if (!this.isInTwo) this.violated(what);
    };
    this.invariants = new Invariants(this.#evidence(), ofOneNetwork);
    this.rules = new RaftRules(MAIN, this.machines, ofOneNetwork);
    this.promises = new PromiseRule(MAIN, ofOneNetwork);
  }

  get violation(): string | null {
    return this.#violation;
  }

  /** Reports a broken promise. The first one ends the run. */
  violated(what: string): void {
    if (this.#violation !== null) return;
    this.#violation = this.#named(what);
    this.trace.add("!", this.#violation);
  }

  machineOf(node: NodeId): Machine {
    return present(
      this.machines.find((machine) => machine.isOrWas(node)),
      `the machine of ${node}`,
    );
  }

  nameOf(node: NodeId | null): string {
    return this.machines.find((machine) => node !== null && machine.isOrWas(node))?.name ?? "none";
  }

  /** The machines that must have a group's committed entries. */
  holders(group: GroupId): readonly Machine[] {
    if (this.growing === null) return this.machines;
    const members = this.growing.members();
    return members.filter((machine) => machine.groups().includes(group));
  }

  /** The machines that clients use. */
  servers(): readonly Machine[] {
    if (this.growing === null) return this.machines;
    return this.growing.members().filter((machine) => machine.isValidator());
  }

  running(): Machine[] {
    return this.machines.filter((machine) => machine.process !== null);
  }

  clientNodes(): readonly ClientNode[] {
    return this.servers().flatMap((machine) => {
      const service = machine.process?.service(MAIN) ?? null;
      const askable = this.askable(machine);
      return service === null || askable === null ? [] : [{ ...askable, service }];
    });
  }

  /** The process on a machine, for requests from outside. */
  askable(machine: Machine): Askable | null {
    const { process } = machine;
    if (process === null) return null;
    const isAlive = () => machine.process === process;
    const enter = (call: () => void) => void machine.host.enter(CLIENT_DELAY_MS, call);
    return { process: machine.processName, death: process.death, isAlive, enter };
  }

  leaderOf(group: GroupId): Machine | null {
    const leaders = this.running().filter((machine) => machine.process?.leads(group) === true);
    return leaders[this.random.below(Math.max(1, leaders.length))] ?? null;
  }

  /** Starts a process if the machine has none. */
  start(machine: Machine): void {
    if (machine.process !== null || (this.growing !== null && machine.state === null)) return;
    const grant = machine.files.get(GRANT_FILE);
    if (machine.state !== null && grant !== undefined) machine.state = { ...machine.state, grant };
    machine.host.start();
    this.trace.add(machine.name, `starts as ${machine.processName}`);
    const process = new SimProcess(this, machine);
    machine.process = process;
    process.start().catch((error) => this.fatal(machine, process, error));
  }

  /** Ends a process like `kill -9` or a power failure. */
  crash(machine: Machine, isPowerCut: boolean): void {
    const { process } = machine;
    if (process === null) return;
    this.rules.lookAt(machine);
    this.trace.add(machine.name, isPowerCut ? "loses power" : "is killed");
    machine.process = null;
    machine.host.kill();
    this.network.detach(machine.node, isPowerCut);
    if (isPowerCut) {
      machine.logDisk.cutPower(machine.random);
      for (const disk of machine.shardDisks.values()) disk.cutPower(machine.random);
    } else machine.logDisk.killProcess(machine.random);
    process.died();
  }

  /** Called when a process cannot continue. It is restarted after an expected error; a bug ends the simulation. */
  fatal(machine: Machine, process: SimProcess, error: unknown): void {
    if (machine.process !== process) return;
    if (!(error instanceof MyceliumError)) {
      const stack = error instanceof Error ? (error.stack ?? "") : "";
      this.violated(`${machine.processName} met a bug: ${messageOf(error)}\n${stack}`);
      return;
    }
    this.trace.add(machine.name, this.#named(`ends: ${error.code} ${error.message}`));
    this.crash(machine, false);
    this.scheduler.schedule(RESTART_MS, () => this.start(machine));
  }

  /** Called when a node asks for the end of its process. If it leaves, or continues alone, the operator restarts it. */
  ended(machine: Machine, process: SimProcess, ending: Ending): void {
    if (machine.process !== process) return;
    this.trace.add(machine.name, `ends: ${ending.kind}`);
    if (ending.kind === "fail") this.fatal(machine, process, ending.error);
    if (ending.kind !== "restart") return;
    if (machine.files.has(FORGOTTEN_FILE)) this.#forgotten(machine);
    // Later, because the process goes on with what it is just doing.
    else this.scheduler.schedule(0, () => this.#restart(machine, process));
  }

  #restart(machine: Machine, process: SimProcess): void {
    if (machine.process !== process) return;
    this.crash(machine, false);
    this.scheduler.schedule(RESTART_MS, () => this.start(machine));
  }

  /** Starts the next life of a machine whose disks have an older state than it had promised. */
  #forgotten(machine: Machine): void {
    // In growing networks, nodes that are told to follow get their next life from the network (`QuorumLoss`).
    machine.files.delete(FORGOTTEN_FILE);
    if (this.growing !== null) return;
    this.trace.add(machine.name, "begins anew");
    this.crash(machine, false);
    machine.beginLife();
    this.scheduler.schedule(RESTART_MS, () => this.start(machine));
    this.#place(new Set());
  }

  /** Repeats the placement until all replicas of earlier lives are removed. */
  #place(voted: Set<Machine>): void {
    this.scheduler.schedule(PLACEMENT_MS, () => {
      const leader = this.leaderOf(MAIN)?.process ?? null;
      if (leader === null || leader.replaceOldLives(MAIN, voted)) this.#place(voted);
    });
  }

  /** Called with each line that a node logs. */
  logged(machine: Machine, { level, message, fields }: LogLine): void {
    const details = Object.entries(fields).map(([name, value]) => `${name}=${value}`);
    this.trace.add(machine.name, this.#named(`${level} ${message} ${details.join(" ")}`));
  }

  /** Starts the checks again, because a node continues alone with the content of its log. */
  judgeAnew(machine: Machine): void {
    this.rules.beginAnew(machine);
    this.invariants.beginAnew(machine.logDisk.synced);
    this.committed.end();
  }

  /** Describes the state of every node, for reports of failures. */
  describe(): string {
    const inGroups = this.groups.flatMap((group) =>
      this.machines.map((each) => each.process?.describe(group) ?? `${each.name} down`),
    );
    const running = this.growing === null ? [] : this.running();
    return [...inGroups, ...running.map((machine) => this.#described(machine))].join("; ");
  }

  /** Describes which nodes a member of a growing network knows. */
  #described({ address, name, process }: Machine): string {
    const linked = this.machines.filter(({ node }) => process?.isLinked(node) === true);
    const listed = process?.members?.membership.members() ?? [];
    const known = listed.map(
      ({ addresses, id, state }) => `${this.nameOf(id)} ${state} at ${addresses}`,
    );
    const links = linked.map((machine) => machine.name).join(" ");
    return `${name} at ${address} is linked with [${links}] and lists [${known.join(", ")}]`;
  }

  /** Replaces ids by names. */
  #named(text: string): string {
    return text.replace(/12D3KooW\w+/g, (node) => this.nameOf(asNodeId(node)));
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.scheduler.schedule(delayMs, resolve));
  }

  #evidence(): Evidence {
    return {
      termIn: (node, group, index): Term | null | "cut" =>
        this.machineOf(node).process?.termIn(group, index) ?? null,
      isDurable: (node, group, index: LogIndex, term) =>
        this.dropped.has(group) || this.machineOf(node).logDisk.holds(group, index, term),
      termOf: (node, group) => this.machineOf(node).process?.replica(group)?.state.term ?? null,
      trueWallMs: () => EPOCH_MS + this.scheduler.nowMs,
      configurationsIn: (node, group) => this.machineOf(node).process?.configurations(group) ?? [],
    };
  }
}
