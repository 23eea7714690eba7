/** Updates on this node: rollouts (`Rollouts`), the trial of a new core, and their share of status and problems. */

import { mkdirSync } from "node:fs";
import { fromUtf8, messageOf, utf8 } from "../../base/index.ts";
import {
  notice,
  type Problem,
  type Status,
  type UpdateStatus,
  VERSION,
} from "../../domain/api/index.ts";
import {
  type Architecture,
  type HealthBefore,
  healthBeforeShape,
  isInWindow,
} from "../../domain/update/index.ts";
import type { Answers, Component, ReleaseSource } from "../../ports/index.ts";
import type { Services } from "../../runtime/services/index.ts";
import {
  type Health,
  HealthWatch,
  LauncherUpkeep,
  type NodePart,
  type RolloutOperator,
  Rollouts,
  SlotsNodePart,
} from "../../runtime/update/index.ts";
import type { Needs } from "../node-ports.ts";
import { OwnNetworkView } from "./network-view.ts";
import { gaugeUpdates, updateProblems, updateStatus } from "./rollout-view.ts";
import type { OwnSlots } from "./slots.ts";

const ARCH: Architecture = process.arch === "arm64" ? "arm64" : "x64";
const BEFORE = "update/before.json";
/** A core on trial counts as unhealthy if a replica is this many entries behind. */
const LAG_MAX = 10_000;

type Parts = { readonly services: Services } & Needs<
  "clock" | "damages" | "directory" | "end" | "logger" | "metrics" | "onFatal"
> &
  Needs<"openReleases" | "random" | "slots" | "clocks" | "config" | "consensus" | "grant"> &
  Needs<"chunks" | "links" | "membership" | "node" | "state" | "system">;

export class Updates implements Component {
  readonly name = "updates";
  readonly #parts: Parts;
  readonly #view: OwnNetworkView;
  /** Null if this node trusts no publisher and so cannot verify releases. */
  readonly #source: ReleaseSource | null;
  readonly #part: NodePart;
  readonly #rollouts: Rollouts;
  #watch: HealthWatch | null = null;
  #launcher: LauncherUpkeep | null = null;

  constructor(parts: Parts) {
    const { chunks, clock, clocks, openReleases, slots, system } = parts;
    this.#parts = parts;
    this.#view = new OwnNetworkView(parts);
    this.#source = openReleases(async (path) => system.state().releaseFiles.get(path) ?? null);
    // Other nodes can fetch the cores that this one has.
    if (slots !== null) {
      chunks.offer({
        has: (file) => slots.slotStore.hasCore(file),
        read: (file, offset, sizeBytes) => slots.slotStore.readCore(file, offset, sizeBytes),
      });
    }
    this.#part = this.#makePart();
    this.#rollouts = new Rollouts({
      ...{ ...parts, arch: ARCH, part: this.#part, source: this.#source, view: this.#view },
      nowMs: () => clock.wallMs() - (clocks.offMs() ?? 0),
      isWindowOpen: () => this.#isWindowOpen(),
    });
  }

  readonly requests: Answers = {
    "GET /v1/rollout": () => this.#rollouts.operator().facts(),
    "POST /v1/rollout": async ({ body }) => {
      return { isDone: await this.#rollouts.operator().carryOut(body) };
    },
    // Each of these returns the state after it.
    "GET /v1/update": () => this.#status(),
    "POST /v1/update/check": () => this.#operate((rollouts) => rollouts.check()),
    "POST /v1/update/plan": ({ body }) =>
      this.#operate((rollouts) => rollouts.plan(body.version ?? null)),
    "POST /v1/update/approve": ({ body }) =>
      this.#operate((rollouts) => rollouts.approve(body.version)),
    "POST /v1/update/pause": () => this.#operate((rollouts) => rollouts.command("pause")),
    "POST /v1/update/resume": () => this.#operate((rollouts) => rollouts.command("resume")),
    "POST /v1/update/abort": () => this.#operate((rollouts) => rollouts.command("abort")),
    "POST /v1/update/rollback": ({ body }) =>
      this.#operate((rollouts) => rollouts.rollback(body.version, body.nodes ?? null)),
  };

  start(): void {
    const { slots } = this.#parts;
    if (slots !== null) this.#watchOwn(slots);
    this.#rollouts.start();
  }

  stop(): void {
    this.#rollouts.stop();
    this.#watch?.stop();
    this.#launcher?.stop();
  }

  systemChanged(): void {
    this.#rollouts.wake();
  }

  status(): Pick<Status, "update"> {
    return { update: this.#status() };
  }

  problems(): readonly Problem[] {
    const problem = this.#launcher?.problem() ?? null;
    const found = updateProblems(this.#status(), this.#view.self);
    if (problem === null) return found;
    return [
      ...found,
      notice(
        "the installed launcher is not that of the running release",
        problem,
        "run install.sh again; the node continues with its old launcher",
      ),
    ];
  }

  gauge(): void {
    gaugeUpdates(this.#status(), this.#part.view(), this.#parts.metrics);
  }

  async #operate(act: (rollouts: RolloutOperator) => Promise<unknown>): Promise<UpdateStatus> {
    await act(this.#rollouts.operator());
    return this.#status();
  }

  #status(): UpdateStatus {
    const configured = this.#source !== null;
    return updateStatus(this.#parts.config, this.#view, this.#part, this.#rollouts, configured);
  }

  /** Whether the maintenance window is open, by this machine's local time. */
  #isWindowOpen(): boolean {
    const { clock, config } = this.#parts;
    const now = new Date(clock.wallMs());
    const minuteOfDay = now.getHours() * 60 + now.getMinutes();
    return config.updateWindow === null || isInWindow(config.updateWindow, minuteOfDay);
  }

  #makePart(): NodePart {
    const { chunks, clock, directory, end, logger, metrics, slots } = this.#parts;
    const view = this.#view;
    return new SlotsNodePart({
      ...{ arch: ARCH, version: VERSION, source: this.#source, slots: slots?.slotStore ?? null },
      ...{ chunks, clock, logger, metrics },
      originFirst: () => view.leader === view.self,
      health: () => this.#health(),
      saveBefore: (before) => {
        mkdirSync(directory.file("update"), { recursive: true, mode: 0o700 });
        directory.write(BEFORE, utf8(`${JSON.stringify(before)}\n`));
      },
      checkLauncher: () => slots?.checkLauncher(),
      restart: () => end({ kind: "switch" }),
    });
  }

  /** Keeps the launcher up to date, and watches this core if it is on trial. */
  #watchOwn(slots: OwnSlots): void {
    const { clock, config, end, logger, metrics, onFatal, random } = this.#parts;
    if (this.#source !== null) {
      this.#launcher = new LauncherUpkeep({
        ...{ arch: ARCH, version: VERSION, source: this.#source, slots: slots.slotStore },
        ...{
          clock,
          logger,
          onFatal,
          random: random.fork(),
          intervalMs: config.updateCheckIntervalMs,
        },
        installed: () => slots.installed(),
        install: (shipped, sums, signature) => slots.install(shipped, sums, signature),
      });
    }
    if (this.#part.view().phase !== "trial") return;
    this.#watch = new HealthWatch({
      ...{ clock, logger, metrics, onFatal, slots: slots.slotStore, before: this.#before() },
      intervalMs: config.updateHealthIntervalMs,
      confirmAfterMs: config.updateConfirmAfterMs,
      memoryMaxBytes: config.updateMemoryMaxBytes,
      health: () => this.#health(),
      restart: () => end({ kind: "switch" }),
    });
    logger.info("this version is on trial", { version: VERSION });
  }

  async #health(): Promise<Health> {
    const { consensus, damages, node } = this.#parts;
    const { memoryBytes, problems, store } = await node.status();
    const faults = problems.filter(({ severity }) => severity === "fault").map(({ what }) => what);
    const behind = store.shards
      .filter(({ lag }) => lag > LAG_MAX)
      .map(({ name, lag }) => `${name} is ${lag} entries behind`);
    const { failure, groups } = consensus.status();
    const critical = [
      ...damages,
      ...(failure === null ? [] : [`consensus has failed: ${failure.message}`]),
      ...groups
        .filter(({ damagedUpTo }) => damagedUpTo !== null)
        .map(({ group }) => `the log of ${group} is damaged`),
    ];
    return { memoryBytes, faults: [...faults, ...behind], critical };
  }

  /** The state before the update; null if it cannot be read. The new core is then judged by its own health alone. */
  #before(): HealthBefore | null {
    const { directory, logger } = this.#parts;
    try {
      const content = directory.read(BEFORE);
      return content === null ? null : healthBeforeShape(JSON.parse(fromUtf8(content)), BEFORE);
    } catch (error) {
      logger.warn("what was wrong before the update is not known", { reason: messageOf(error) });
      return null;
    }
  }
}
