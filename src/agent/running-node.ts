/** A running node: starts and stops its components, and passes messages, requests and events to them. */

import { MyceliumError, type NodeId, present, SpentTime } from "../base/index.ts";
import type {
  Answer,
  NodeState,
  Problem,
  Question,
  RequestName,
  Status,
} from "../domain/api/index.ts";
import type { SqlTokenClaims } from "../domain/identity/index.ts";
import type { AnswerNode, Clock, Component, Logger, Metrics, PeerHello } from "../ports/index.ts";

/**
 * The share of this process's time that the requests of one other node may take, and how much more at once. Beyond that they wait:
 * otherwise a single miner could keep this node from its other peers. Honest nodes need a tenth of this.
 */
const ANSWERING_SHARE = 0.3;
const ANSWERING_MS_MAX = 50;

interface Parts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

export class RunningNode {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #metrics: Metrics;
  readonly #startedAtMs: number;
  readonly #components: Component[] = [];
  /** By channel and method. No objects: in those a hostile name such as "valueOf" finds a function, too. */
  readonly #receivers = new Map<string, NonNullable<Component["receives"]>[string]>();
  readonly #answerers = new Map<string, AnswerNode>();
  /** The time that this node has spent on answering each other node. */
  readonly #answering = new Map<NodeId, SpentTime>();
  #phase: NodeState = "discovery";

  constructor({ clock, logger, metrics }: Parts) {
    this.#clock = clock;
    this.#logger = logger;
    this.#metrics = metrics;
    this.#startedAtMs = clock.monotonicMs();
  }

  /** `monitoring` once all components run. */
  get phase(): NodeState {
    return this.#phase;
  }

  get uptimeMs(): number {
    return this.#clock.monotonicMs() - this.#startedAtMs;
  }

  /** Starts a component and appends it to the list. Throws the component's error. */
  async run<T extends Component>(component: T): Promise<T> {
    await component.start?.();
    this.#components.push(component);
    const { answers = {}, receives = {} } = component;
    for (const [channel, receive] of Object.entries(receives))
      this.#receivers.set(channel, receive);
    for (const [method, answer] of Object.entries(answers)) this.#answerers.set(method, answer);
    return component;
  }

  /** Called when all components run. */
  serves(): void {
    if (this.#phase === "discovery") this.#phase = "monitoring";
  }

  /** Stops the components in reverse order. */
  async stop(): Promise<void> {
    if (this.#phase === "stopping") return;
    this.#phase = "stopping";
    this.#logger.info("node stops");
    for (const component of this.#components.toReversed()) {
      this.#logger.debug("component stops", { component: component.name });
      await component.stop?.();
    }
    this.#logger.info("node stopped");
  }

  /** The component of a class; null while it does not run. */
  part<T extends Component>(kind: new (...parts: never[]) => T): T | null {
    return this.#components.find((one) => one instanceof kind) as T | null;
  }

  // Messages and requests of other nodes.

  linkUp(hello: PeerHello): void {
    for (const component of this.#components) component.linkUp?.(hello);
  }

  linkDown(node: NodeId): void {
    for (const component of this.#components) component.linkDown?.(node);
  }

  receive(from: NodeId, channel: string, payload: Uint8Array): void {
    this.#receivers.get(channel)?.(from, payload);
  }

  /** Answers another node's request. Rejects if it is refused. */
  async answer(from: NodeId, method: string, payload: Uint8Array): Promise<Uint8Array> {
    for (const component of this.#components) {
      if (component.admits !== undefined) await component.admits(from, method);
    }
    const [word = ""] = method.split("/", 1);
    const answer = this.#answerers.get(method) ?? this.#answerers.get(word);
    if (answer !== undefined) return this.#inShareOf(from, () => answer(from, payload, method));
    throw new MyceliumError(
      "BAD_ARGUMENT",
      `Cannot answer ${method.slice(0, 64)}: the node that was asked has no replica of that shard, or is of an older version`,
    );
  }

  /** Does the work once this node's requests have not taken too much. Only counts what is done at once, which keeps others waiting. */
  async #inShareOf<T>(from: NodeId, work: () => T): Promise<T> {
    const clock = this.#clock;
    const spent = this.#answering.getOrInsertComputed(from, () => new SpentTime(ANSWERING_SHARE));
    for (;;) {
      const tooMuchMs = spent.ms(clock.monotonicMs()) - ANSWERING_MS_MAX;
      if (tooMuchMs <= 0) break;
      await new Promise<void>((resolve) =>
        clock.after(Math.ceil(tooMuchMs / ANSWERING_SHARE), resolve),
      );
    }
    const startedMs = clock.monotonicMs();
    try {
      return work();
    } finally {
      const nowMs = clock.monotonicMs();
      spent.add(nowMs - startedMs, nowMs);
    }
  }

  // Events that components report to all others.

  systemChanged(): void {
    for (const component of this.#components) component.systemChanged?.();
  }

  membersChanged(): void {
    for (const component of this.#components) component.membersChanged?.();
  }

  // Requests of people and programs.

  /** Passes a request to the component that answers it. Rejects if it is refused. */
  async ask<N extends RequestName>(
    name: N,
    question: Question<N>,
    token?: SqlTokenClaims,
  ): Promise<Answer<N>> {
    const answers = this.#components.flatMap(({ requests }) => requests?.[name] ?? []);
    return present(answers[0], `a component that answers ${name}`)(question, token);
  }

  /** The status, joined from all components. */
  async status(): Promise<Status> {
    const parts = await Promise.all(this.#components.map((component) => component.status?.()));
    // Each field comes from one component, and the list in node.ts has them all.
    const said = Object.assign({}, ...parts) as Status;
    const { node, network, listen, raft, store, peers, spores, memoryBytes } = said;
    const problems = this.#problems();
    return {
      // The first fields in the order in which people want to read them.
      ...{ node, network, listen, raft, store, peers, spores, memoryBytes },
      ...said,
      healthy: problems.every(({ severity }) => severity !== "fault"),
      problems,
    };
  }

  #problems(): readonly Problem[] {
    return this.#components.flatMap((component) => component.problems?.() ?? []);
  }

  /** Updates the gauges. It is called before metrics are read. */
  gauge(): void {
    for (const component of this.#components) component.gauge?.();
    const problems = this.#problems();
    for (const severity of ["fault", "notice"]) {
      const { length } = problems.filter((problem) => problem.severity === severity);
      this.#metrics.gauge("mycelium_problems", length, { severity });
    }
  }
}
