/**
 * Runs the network's services. Every node decides for itself which ones run on it, from the records in shard `system` and from
 * what the other nodes say that they run (DESIGN.md), and passes requests to a node where the service answers.
 * Over 400 lines, because all of it depends on what the nodes have said.
 */

import {
  asNodeId,
  calledBack,
  EMPTY_BYTES,
  MyceliumError,
  type NodeId,
  Rounds,
  type RoundsHost,
  Turns,
  unlessRefused,
  utf8,
} from "../../base/index.ts";
import { notice, type Problem, type Status } from "../../domain/api/index.ts";
import { inLineFor, nameOfFile } from "../../domain/chunks/index.ts";
import { MANAGERS, type Member, type ServiceRecord } from "../../domain/system/index.ts";
import type {
  AnswerNode,
  Answers,
  Clock,
  Component,
  Logger,
  PeerHello,
  ServiceHost,
  SystemService,
  Transport,
} from "../../ports/index.ts";
import { Instance, notHere } from "./instance.ts";
import { isPlacedOn, isUnfit, MANAGERS_WANTED, type Placed, type Wanted } from "./placing.ts";
import { type ProgramParts, Programs } from "./programs.ts";
import { type EnvironmentParts, ServiceEnvironment } from "./service-environment.ts";
import {
  type Line,
  linesCodec,
  numberCodec,
  type Running,
  type View,
  viewCodec,
} from "./service-news.ts";
import { serviceRequests } from "./service-requests.ts";
import { type RouterParts, ServiceRouter } from "./service-router.ts";

/** A node that has lost its link is replaced after this time. */
const AWAY_MS = 250;
/** After its start a node waits this long for a first link to each other node, before it replaces that one. */
const SETTLE_MS = 3_000;
/** Notices new voters, and what was missed. PERF: the cost grows with the number of services and voters. */
const LOOK_MS = 5_000;
/** Pause between two looks whether others have taken over. */
const AGAIN_MS = 50;
/** Programs that are loaded at the same time: many at once would all be late. */
const STARTS_MAX = 2;
/** At a stop of the node, until others run its services. */
const TAKE_OVER_MS = 3_000;
/** At a stop of the node, until processes are killed. */
const STOP_MS = 3_000;
const ASK_MS = 2_000;
/**
 * After its start a node waits this long before it runs the managers, because it has more urgent work then. It does not wait when
 * those of another node have died.
 */
const MANAGERS_AFTER_MS = 30_000;
const CHANNEL = "services";
const METHOD = "services/";

interface Told {
  readonly obstacle: string | null;
  readonly running: ReadonlyMap<string, Running>;
}

export interface ServicesParts
  extends RouterParts,
    RoundsHost,
    Omit<EnvironmentParts & ProgramParts, "system"> {
  readonly clock: Clock;
  readonly links: { unseenMs(node: NodeId): number };
  readonly logger: Logger;
  readonly membership: {
    member(node: NodeId): Member | undefined;
    members(): readonly Member[];
  };
  /** Vote weight; 0 for a node that does not vote. */
  readonly raft: { weightOf(node: NodeId): number };
  readonly serviceHost: ServiceHost;
  readonly system: Pick<SystemService, "ask" | "state" | "strong">;
  readonly transport: Pick<Transport, "links" | "request" | "send">;
}

export class Services implements Component {
  readonly name = "services";
  readonly requests: Answers;
  /** Answers a client's request; null if that is not for a service. */
  readonly answer: ServiceRouter["answer"];
  readonly programs: Programs;
  readonly #parts: ServicesParts;
  readonly #startedAtMs: number;
  /** From when on this node runs the managers if it is its turn. */
  #managersAtMs: number;
  readonly #instances = new Map<string, Instance>();
  /** The services that each linked node runs, by name. */
  readonly #others = new Map<NodeId, Told>();
  readonly #looks: Rounds;
  readonly #starts = new Turns(STARTS_MAX);
  readonly #environment: ServiceEnvironment;
  readonly #router: ServiceRouter;
  /** Nodes that had a link since this one started. */
  readonly #met = new Set<NodeId>();
  /** The last report that was sent to the other nodes. */
  #told = "";
  /** At a stop other nodes take over first, as if this one could run no services. */
  #isStopping = false;
  #seen: ReadonlyMap<string, ServiceRecord> | null = null;
  /** `handoff` until managers run somewhere, `monitoring` while they do, `fallback` when they are gone. */
  phase: "handoff" | "monitoring" | "fallback" = "handoff";
  /** Called after each look. */
  readonly #waiting = new Set<() => void>();

  constructor(parts: ServicesParts) {
    this.#parts = parts;
    this.#startedAtMs = parts.clock.monotonicMs();
    this.#managersAtMs = this.#startedAtMs + MANAGERS_AFTER_MS;
    this.#looks = new Rounds(parts, () => this.#look());
    this.#environment = new ServiceEnvironment(parts);
    this.#router = new ServiceRouter(parts, {
      own: (name) => {
        const own = this.#instances.get(name);
        return own === undefined || own.serving === null ? null : own.ask;
      },
      others: (name) =>
        this.#placesOf(name).flatMap(({ node, serving }) => (serving === null ? [] : [node])),
      changed: (waitMs) => this.changed(waitMs),
    });
    this.answer = (...request) => this.#router.answer(...request);
    this.programs = new Programs(parts);
    this.requests = serviceRequests(parts, this);
  }

  start(): void {
    this.#looks.wake();
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#looks.wake();
    const endMs = this.#parts.clock.monotonicMs() + TAKE_OVER_MS;
    while (this.#isNeeded() && this.#parts.clock.monotonicMs() < endMs)
      await this.changed(AGAIN_MS);
    this.#looks.stop();
    await Promise.all([...this.#instances.values()].map((instance) => instance.stop(STOP_MS)));
  }

  /** Whether a service only answers here, although another node could run it. */
  #isNeeded(): boolean {
    if (![...this.#others.values()].some(({ obstacle }) => obstacle === null)) return false;
    return [...this.#instances].some(
      ([name, { serving }]) =>
        serving !== null && this.#placesOf(name).filter((one) => one.serving !== null).length === 1,
    );
  }

  systemChanged(): void {
    if (this.#parts.system.state().services !== this.#seen) this.#looks.wake();
  }

  membersChanged(): void {
    this.#looks.wake();
  }

  linkUp({ node }: Pick<PeerHello, "node">): void {
    this.#met.add(node);
    this.#parts.transport.send(node, CHANNEL, viewCodec.encode(this.#view()));
    this.#looks.wake();
  }

  linkDown(node: NodeId): void {
    this.#others.delete(node);
    this.#looks.wake();
  }

  readonly receives = {
    [CHANNEL]: (from: NodeId, payload: Uint8Array) => {
      if (!this.isTrusted(from)) return;
      const { obstacle, running } = viewCodec.decode(payload);
      this.#others.set(from, { obstacle, running: new Map(running.map((one) => [one.name, one])) });
      this.#looks.wake();
    },
  };

  readonly answers = {
    services: (...asked: Parameters<AnswerNode>) => this.#answer(...asked),
  };

  async #answer(from: NodeId, payload: Uint8Array, method: string): Promise<Uint8Array> {
    const [, what = "", name = ""] = method.split("/");
    // Miners only pass on the requests of their clients, and the managers have no clients.
    const isOfClient = ["fetch", "rest", "drop", "body"].includes(what) && name !== MANAGERS;
    if (!isOfClient && !this.isTrusted(from)) {
      const message = `Cannot answer ${method}: needed a validator`;
      throw new MyceliumError("FORBIDDEN", message);
    }
    const instance = this.#instances.get(name);
    switch (what) {
      case "view":
        return viewCodec.encode(this.#view());
      case "lines":
        return linesCodec.encode(instance?.linesAfter(numberCodec.decode(payload)) ?? []);
      case "body":
        return this.#router.bodyFor(name, payload);
      case "fetch":
      case "rest":
      case "drop":
      case "tell":
        if (instance === undefined) throw notHere(name);
        return instance.ask(what, payload);
      default:
        throw new MyceliumError("BAD_ARGUMENT", `Cannot answer ${method}: unknown to this version`);
    }
  }

  /** The node that runs the managers; null if none does. */
  get managers(): NodeId | null {
    return this.#placesOf(MANAGERS).find(({ serving }) => serving !== null)?.node ?? null;
  }

  status(): Pick<Status, "managers" | "services"> {
    const running = [...this.#instances].filter(
      ([name, { serving }]) => serving !== null && name !== MANAGERS,
    );
    return {
      managers: this.managers,
      services: {
        here: running.map(([name]) => name),
        obstacle: this.#parts.serviceHost.obstacle,
      },
    };
  }

  problems(): readonly Problem[] {
    const { clock, serviceHost, system } = this.#parts;
    const { services } = system.state();
    const { obstacle } = serviceHost;
    const found: Problem[] = [];
    if (services.size > 0 && obstacle !== null) {
      const why = `it cannot confine them: ${obstacle}`;
      found.push(notice("this node runs no services", why, "nothing, as long as other nodes can"));
    }
    if (clock.monotonicMs() - this.#startedAtMs < SETTLE_MS) return found;
    for (const [name, { isStopped }] of services) {
      const places = this.#placesOf(name);
      if (isStopped || places.some(({ serving }) => serving !== null)) continue;
      const reason =
        places.find((one) => one.reason !== "")?.reason ?? "no node has started it yet";
      found.push(
        notice(`service ${name} does not run`, reason, `see \`mycelium service logs ${name}\``),
      );
    }
    return found;
  }

  /** The services that answer on this one node, and nowhere else. */
  onlyOn(node: NodeId): readonly string[] {
    return [...this.#parts.system.state().services.keys(), MANAGERS].filter((name) => {
      const serving = this.#placesOf(name).filter((one) => one.serving !== null);
      return serving.length > 0 && serving.every((one) => one.node === node);
    });
  }

  /** Asks each reachable node for the state of its services, with their current memory. */
  async look(): Promise<readonly (readonly [NodeId, View])[]> {
    const { grant, transport } = this.#parts;
    const asked = [...this.#others].map(async ([node, { obstacle, running }]) => {
      const answer = transport.request(node, `${METHOD}view`, new Uint8Array(0), ASK_MS);
      const known = { obstacle, running: [...running.values()] };
      return [node, (await unlessRefused(answer.then(viewCodec.decode))) ?? known] as const;
    });
    return [[grant.member, this.#view()], ...(await Promise.all(asked))];
  }

  /** Returns the lines that a service has printed on a node after line `after`; none if the node cannot be reached. */
  async linesOf(name: string, node: NodeId, after: number): Promise<readonly Line[]> {
    const { grant, transport } = this.#parts;
    if (node === grant.member) return this.#instances.get(name)?.linesAfter(after) ?? [];
    const payload = numberCodec.encode(after);
    const answer = transport.request(node, `${METHOD}lines/${name}`, payload, ASK_MS);
    return (await unlessRefused(answer.then(linesCodec.decode))) ?? [];
  }

  /** Resolves when something may have changed, at the latest after `waitMs`. */
  changed(waitMs: number): Promise<void> {
    const listen = (wake: () => void) => {
      this.#waiting.add(wake);
      return () => this.#waiting.delete(wake);
    };
    return calledBack(this.#parts.clock, listen, waitMs);
  }

  /** Starts and stops instances, and tells the others. Resolves with the time until the next look. */
  async #look(): Promise<number | null> {
    const { clock, system } = this.#parts;
    const { services } = system.state();
    this.#seen = services;
    this.#followManagers();
    const managersInMs = this.#managersAtMs - clock.monotonicMs();
    const replacedInMs = this.#untilReplacedMs();
    const wanted = new Map<string, Wanted>(services);
    if (managersInMs <= 0) wanted.set(MANAGERS, MANAGERS_WANTED);
    for (const [name, record] of wanted) {
      const { file, memoryBytes, settings } = record;
      const version = { file, memoryBytes, settings };
      if (this.#isWantedHere(name, record)) this.#instanceOf(name).want(version);
      else this.#instances.get(name)?.want(null);
    }
    for (const [name, instance] of this.#instances) {
      if (wanted.has(name)) continue;
      void instance.stop(STOP_MS);
      this.#instances.delete(name);
    }
    this.#tell();
    for (const wake of [...this.#waiting]) wake();
    for (const [name, record] of services) await this.#revertIfUnfit(name, record);
    // Rounded up: a rest of a billionth, left by the subtraction of two times, would be waited for again and again.
    return Math.ceil(Math.min(LOOK_MS, replacedInMs, managersInMs <= 0 ? LOOK_MS : managersInMs));
  }

  #followManagers(): void {
    const { managers } = this;
    const without = this.phase === "handoff" ? "handoff" : "fallback";
    const phase = managers === null ? without : "monitoring";
    if (phase === this.phase) return;
    this.phase = phase;
    if (phase === "fallback") this.#managersAtMs = this.#parts.clock.monotonicMs();
    const text = managers === null ? "no managers run any more" : "managers run";
    this.#parts.logger.info(text, { node: managers ?? "" });
  }

  /** Miners run no services: their owners would see the requests and the data, and could answer anything. */
  isTrusted(node: NodeId): boolean {
    return this.#parts.membership.member(node)?.role === "validator";
  }

  /** Until a node that has no link is replaced; 0 or less once it is. */
  #replacedInMs(node: NodeId): number {
    return (this.#met.has(node) ? AWAY_MS : SETTLE_MS) - this.#parts.links.unseenMs(node);
  }

  /** Returns the time until the next node is replaced. */
  #untilReplacedMs(): number {
    const unlinked = this.#parts.membership
      .members()
      .filter(({ id }) => this.#parts.links.unseenMs(id) > 0);
    return Math.min(...unlinked.map(({ id }) => this.#replacedInMs(id)).filter((ms) => ms > 0));
  }

  #isWantedHere(name: string, record: Wanted): boolean {
    const { grant, membership, raft, serviceHost } = this.#parts;
    if (serviceHost.obstacle !== null || record.isStopped) return false;
    if (!this.isTrusted(grant.member)) return false;
    if (this.#isStopping) return this.#instances.get(name)?.serving != null;
    const isDrained = (node: NodeId) => {
      const member = membership.member(node);
      return member?.role === "validator" && member.drainedUntilMs !== undefined;
    };
    // Every node has a link to all voters. Drained nodes are last in line, and have perhaps no vote any more.
    const able = membership
      .members()
      .filter(({ id, state }) => state === "active" && (raft.weightOf(id) > 0 || isDrained(id)))
      .filter(({ id }) => this.#replacedInMs(id) > 0)
      .filter(({ id }) => !this.#others.get(id)?.obstacle)
      .map(({ id }) => ({ id, votes: !isDrained(id) }));
    const places = new Map(this.#placesOf(name).map((one) => [one.node, one]));
    const line = inLineFor(nameOfFile(utf8(name)), able).map(
      (node) =>
        places.get(node) ?? { node, wanted: null, serving: null, failures: 0, wasKilled: false },
    );
    return isPlacedOn(grant.member, record, line);
  }

  /** A service on this node and on all linked ones that have something to say of it. */
  #placesOf(name: string): readonly (Placed & Pick<Running, "process" | "reason">)[] {
    const places = [...this.#others].flatMap(([node, { running }]) => {
      const found = running.get(name);
      return found === undefined ? [] : [{ ...found, node }];
    });
    const own = this.#instances.get(name);
    return own === undefined
      ? places
      : [{ ...own.state, node: this.#parts.grant.member }, ...places];
  }

  /** The processes that answer now, as they name themselves (`adapters/services/environment.ts`). */
  #processesOf(name: string): readonly string[] {
    const places = this.#placesOf(name).filter(({ process }) => process !== "");
    return places.map(({ node, process }) => `${node}.${process}`);
  }

  async #tellInstance(name: string, instance: string, said: Uint8Array): Promise<void> {
    const { grant, transport } = this.#parts;
    const [node = ""] = instance.split(".");
    if (node === grant.member) await this.#instances.get(name)?.ask("tell", said);
    else await transport.request(asNodeId(node), `${METHOD}tell/${name}`, said, ASK_MS);
  }

  async #revertIfUnfit(name: string, record: ServiceRecord): Promise<void> {
    const { clock, grant, raft, system } = this.#parts;
    if (raft.weightOf(grant.member) === 0) return;
    const places = this.#placesOf(name);
    if (!isUnfit(record, places, clock.wallMs())) return;
    const fault = places.find(({ failures }) => failures > 0)?.reason ?? "";
    await system.ask("revertService", { name, file: record.file, fault });
  }

  #view(): View {
    const running = [...this.#instances].map(([name, { memoryBytes, state }]) => {
      return { name, ...state, memoryBytes };
    });
    const obstacle = this.#isStopping ? "it is being stopped" : this.#parts.serviceHost.obstacle;
    return { obstacle, running };
  }

  /** Tells all linked nodes what runs here, if that has changed. */
  #tell(): void {
    const states = [...this.#instances].map(([name, { state }]) => [name, state]);
    const news = JSON.stringify([this.#isStopping, states]);
    if (news === this.#told) return;
    this.#told = news;
    const payload = viewCodec.encode(this.#view());
    for (const { node, state } of this.#parts.transport.links()) {
      if (state === "up") this.#parts.transport.send(node, CHANNEL, payload);
    }
  }

  #instanceOf(name: string): Instance {
    const known = this.#instances.get(name);
    if (known !== undefined) return known;
    const instance = new Instance(name, {
      ...{ ...this.#parts, starts: this.#starts },
      readBody: this.#router.readBody,
      fetch: (request) =>
        this.#environment.answer(name, request, {
          all: () => this.#processesOf(name),
          tell: (instance, said) => this.#tellInstance(name, instance, said),
        }),
      load: async (file) =>
        name === MANAGERS ? EMPTY_BYTES : await this.programs.load(name, file),
      frontPage: () => {
        const route = this.#parts.system.state().services.get(name)?.route;
        if (route === undefined) return null;
        return route.startsWith("/") ? `http://localhost${route}` : `http://${route}/`;
      },
      onChange: () => this.#looks.wake(),
    });
    this.#instances.set(name, instance);
    return instance;
  }
}
