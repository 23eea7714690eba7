/**
 * For tests: nodes that decide on a release and roll it out in virtual time, over one state of shard `system`. Only their
 * slots are simulated. If the network is managed, the manager of updates runs on the last node that can run it.
 */

import {
  MemoryHost,
  MemoryLogger,
  MemoryMetrics,
  Scheduler,
} from "../../../../test/memory/index.ts";
import { MyceliumError, type NodeId } from "../../../base/index.ts";
import type { Answer, Question, RequestName } from "../../../domain/api/index.ts";
import type { NodeKey } from "../../../domain/identity/index.ts";
import { keyOf, networkOf } from "../../../domain/system/testing/system-world.ts";
import { decisionParticipants } from "../../../domain/trust/index.ts";
import {
  mayGoDown,
  type NodeUpdateView,
  type Release,
  releaseDigest,
  rolloutFactsShape,
  rolloutTaskShape,
  type Surroundings,
  worldOf,
} from "../../../domain/update/index.ts";
import type { Shape } from "../../../domain/wire/index.ts";
import { updateNodes } from "../../../management/updates.ts";
import type { ReleaseSource } from "../../../ports/index.ts";
import { MemorySystem } from "../../../ports/testing/memory-system.ts";
import type { NetworkView, NodePart } from "../options.ts";
import type { RolloutOperator } from "../rollout-operator.ts";
import { Rollouts } from "../rollouts.ts";

export const OLD_CORE = "a".repeat(64);
const RESTART_MS = 2_000;
const TRIAL_MS = 5_000;
/** A node runs managers when it has been up for this long. */
const MANAGERS_AFTER_MS = 30_000;
/** Until a dead node's managers run elsewhere. */
const TAKE_OVER_MS = 300;

export function madeRelease(version: string, coreSha256: string, sqlite = "3"): Release {
  const target = {
    version,
    arch: "x64",
    coreSha256,
    coreSizeBytes: 100,
    shippedSha256: "c".repeat(64),
    shippedSizeBytes: 50,
    stateFormat: 1,
    protocol: 1,
    minProtocol: 1,
    sqlite,
    builtAtMs: 0,
  } as const;
  const targets = [target];
  return { version, channel: "stable", notes: "", targets, digest: releaseDigest(targets) };
}

export const RELEASE: Release = madeRelease("0.2.0", "b".repeat(64));

/** One machine: what stays when its process ends, and the process that runs on it now. */
export class NetworkNode implements NodePart {
  readonly key: NodeKey;
  readonly id: NodeId;
  approval: "auto" | "operator" = "auto";
  /** The releases that this node's own metadata lists. */
  releases: readonly Release[] = [RELEASE];
  /** How a core behaves on trial here. */
  isGood = true;
  windowOpen = true;
  isUp = true;
  /** May run managers from then on. */
  managesAtMs = 0;
  /** Fails the next stagings. */
  stageError: string | null = null;
  switchError: string | null = null;
  switches = 0;
  running = { version: "0.1.0", coreSha256: OLD_CORE };
  standby: { version: string; coreSha256: string } | null = null;
  refused: { coreSha256: string; reason: string } | null = null;
  floor = 0;
  onTrial = false;
  readonly files = new Map<string, Uint8Array>();
  rollouts!: Rollouts;
  readonly #network: RolloutNetwork;

  constructor(network: RolloutNetwork, seed: number) {
    this.#network = network;
    this.key = keyOf(seed);
    this.id = this.key.nodeId;
  }

  get operator(): RolloutOperator {
    return this.rollouts.operator();
  }

  view(): NodeUpdateView {
    const { running, standby, refused, floor } = this;
    const phase = this.onTrial ? "trial" : "idle";
    return { phase, running, standby, refused, floor, staging: null, problem: null };
  }

  async stage(release: Release): Promise<void> {
    if (this.stageError !== null) throw new MyceliumError("UNREACHABLE", this.stageError);
    const [target] = release.targets;
    this.standby = { version: release.version, coreSha256: target?.coreSha256 ?? "" };
  }

  switchOver(): Promise<never> {
    if (this.switchError !== null) {
      return Promise.reject(new MyceliumError("STATE_MISSING", this.switchError));
    }
    const { running, standby } = this;
    if (standby === null) throw new Error("nothing is staged");
    this.switches++;
    if (this.standby?.coreSha256 === this.refused?.coreSha256) this.refused = null;
    this.#network.ends(this);
    this.#network.scheduler.schedule(RESTART_MS, () => {
      this.running = standby;
      this.standby = running;
      this.onTrial = true;
      this.#network.begins(this);
      this.#network.scheduler.schedule(TRIAL_MS, () => this.#prove());
    });
    return new Promise<never>(() => {});
  }

  rollback(): Promise<never> {
    return this.switchOver();
  }

  async finalise(stateFormat: number): Promise<void> {
    this.floor = Math.max(this.floor, stateFormat);
  }

  #prove(): void {
    // It went back before the trial was over.
    if (!this.onTrial) return;
    this.onTrial = false;
    if (this.isGood) this.rollouts.wake();
    else this.#goBack("its health check failed");
  }

  #goBack(reason: string): void {
    this.onTrial = false;
    this.refused = { coreSha256: this.running.coreSha256, reason };
    const bad = this.running;
    if (this.standby !== null) this.running = this.standby;
    this.standby = bad;
    this.#network.ends(this);
    this.#network.scheduler.schedule(RESTART_MS, () => this.#network.begins(this));
  }
}

export class RolloutNetwork {
  readonly scheduler = new Scheduler(7);
  /** One virtual clock for the whole network. */
  readonly clock = new MemoryHost("all", this.scheduler);
  readonly system: MemorySystem;
  readonly nodes: readonly NetworkNode[];
  /** The release that the channel offers. */
  offered: Release | null = RELEASE;
  leader: NetworkNode;
  readonly downAtOnce: number[] = [];
  readonly #isManaged: boolean;
  #managers: { readonly node: NetworkNode; readonly ending: AbortController } | null = null;
  /** The managers hang: they neither work nor end. */
  areHanging = false;

  constructor(size: number, isManaged: boolean) {
    this.#isManaged = isManaged;
    this.nodes = Array.from({ length: size }, (_, i) => new NetworkNode(this, i + 1));
    this.leader = this.nodes[0] as NetworkNode;
    const network = networkOf(this.nodes.map(({ key }) => key));
    this.system = new MemorySystem(network, () => this.clock.wallMs());
    this.system.afterCommand = () => {
      for (const node of this.nodes) {
        if (node.isUp) this.scheduler.schedule(1, () => this.#applied(node));
      }
    };
  }

  start(): this {
    for (const node of this.nodes) this.begins(node);
    this.#manage();
    return this;
  }

  pass(ms: number): void {
    this.scheduler.runUntil(this.scheduler.nowMs + ms);
  }

  /** Runs until the promise is settled. */
  async settle<T>(promise: Promise<T>): Promise<T> {
    this.pass(1_000);
    return await promise;
  }

  /** The node from which rollouts are driven. */
  get driver(): NetworkNode {
    return this.#managers?.node ?? this.leader;
  }

  plan() {
    return this.leader.rollouts.plan();
  }

  versions(): string[] {
    return this.nodes.map(({ running }) => running.version);
  }

  ends(node: NetworkNode): void {
    node.isUp = false;
    node.rollouts.stop();
    const down = this.nodes.filter(({ isUp }) => !isUp).length;
    this.downAtOnce.push(down);
    if (this.leader === node) this.leader = this.nodes.find(({ isUp }) => isUp) ?? node;
    node.managesAtMs = this.scheduler.nowMs + RESTART_MS + MANAGERS_AFTER_MS;
    if (this.#managers?.node === node) this.endManagers();
  }

  endManagers(): void {
    this.#managers?.ending.abort();
    this.#managers = null;
    this.scheduler.schedule(TAKE_OVER_MS, () => this.#manage());
  }

  #manage(): void {
    if (!this.#isManaged || this.#managers !== null) return;
    const node = this.nodes.findLast((one) => one.isUp && one.managesAtMs <= this.scheduler.nowMs);
    if (node === undefined) {
      this.scheduler.schedule(1_000, () => this.#manage());
      return;
    }
    const ending = new AbortController();
    this.#managers = { node, ending };
    const timing = {
      nowMs: () => this.clock.wallMs(),
      pause: (timeMs: number, signal: AbortSignal) =>
        new Promise<void>((resolve) => {
          signal.addEventListener("abort", () => resolve());
          this.scheduler.schedule(timeMs, resolve);
        }),
    };
    void updateNodes({ ask: (...asked) => this.#ask(node, ...asked) }, ending, timing);
  }

  /** Sends a request as the managers do through the stream to their node, with the same shapes as any client. */
  async #ask<N extends RequestName>(
    { operator }: NetworkNode,
    name: N,
    question: Question<N>,
  ): Promise<Answer<N>> {
    if (this.areHanging) await new Promise(() => {});
    const sent = <T>(shape: Shape<T>, value: unknown) =>
      shape(JSON.parse(JSON.stringify(value)), name);
    if (name === "GET /v1/rollout") {
      return sent(rolloutFactsShape, await operator.facts()) as Answer<N>;
    }
    const { body } = question as unknown as Question<"POST /v1/rollout">;
    return { isDone: await operator.carryOut(sent(rolloutTaskShape, body)) } as Answer<N>;
  }

  begins(node: NetworkNode): void {
    node.isUp = true;
    const { clock } = this;
    node.rollouts = new Rollouts({
      ...{ clock, logger: new MemoryLogger(() => {}), metrics: new MemoryMetrics(), arch: "x64" },
      config: { updateApproval: node.approval, updateCheckIntervalMs: 60_000 },
      state: { key: node.key, network: { id: this.system.state.network } },
      directory: {
        read: (name) => node.files.get(name) ?? null,
        write: (name, content) => void node.files.set(name, content),
      },
      system: this.system.of(node.key),
      view: this.#view(node),
      part: node,
      source: this.#source(node),
      nowMs: () => clock.wallMs(),
      isWindowOpen: () => node.windowOpen,
      onFatal: (error) => this.scheduler.schedule(0, () => Promise.reject(error)),
    });
    node.rollouts.start();
  }

  #applied(node: NetworkNode): void {
    if (node.isUp) node.rollouts.wake();
  }

  #view(node: NetworkNode): NetworkView {
    const isLeader = () => this.leader === node && node.isUp;
    const managers = () => this.#managers?.node.id ?? null;
    const surroundings = () => this.#surroundings(node);
    return {
      isValidator: true,
      get leads() {
        return isLeader();
      },
      get managers() {
        return managers();
      },
      participants: () => decisionParticipants(new Map(this.nodes.map(({ id }) => [id, 1]))),
      objection: () => null,
      versions: () => this.versions(),
      surroundings,
      canBeSpared: () => {
        const { away, groups } = worldOf(surroundings());
        return mayGoDown(groups, away, [node.id]);
      },
    };
  }

  #surroundings(node: NetworkNode): Surroundings {
    const voters = this.nodes.map(({ id }) => ({ node: id, weight: 1 }));
    return {
      driver: node.id,
      leaders: [this.leader.id],
      groups: [voters],
      members: this.nodes.map(({ id, isUp }) => ({ node: id, unseenMs: isUp ? 0 : 100 })),
    };
  }

  #source(node: NetworkNode): ReleaseSource {
    const refuse = () => Promise.reject(new MyceliumError("UNREACHABLE", "not here"));
    return {
      refresh: async () => this.offered,
      release: async (version) => node.releases.find((one) => one.version === version) ?? null,
      versions: async () => node.releases.map(({ version }) => version),
      problems: () => [],
      files: async (release) => [
        { path: "metadata/timestamp.json", content: Buffer.from(release.digest) },
      ],
      read: refuse,
      readRange: refuse,
      download: refuse,
      readBeside: refuse,
      discardDownloads: () => Promise.resolve(),
    };
  }
}
