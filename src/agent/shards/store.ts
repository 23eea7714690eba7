/** The shards on this node: opens and closes their replicas, watches the disk, and reports their state. */

import {
  formatSizeBytes,
  type GroupId,
  MyceliumError,
  type NodeId,
  present,
  untilTurnMs,
} from "../../base/index.ts";
import { fault, notice, type Problem, type Status } from "../../domain/api/index.ts";
import { isOfService, nameOfShard } from "../../domain/system/index.ts";
import type { AnswerNode, Component, SnapshotMeta, Timer } from "../../ports/index.ts";
import { groupOfMethod } from "../../runtime/store/index.ts";
import { FIRST_GROUPS, MAIN } from "../groups.ts";
import type { Needs } from "../node-ports.ts";
import {
  type OpenReplica,
  type OpenShard,
  type OpenSystem,
  openShard,
  openSystem,
  type ReplicaParts,
} from "./open-shard.ts";

/** Entries that a replica under load may be behind without a notice. */
const LAG_NOTICE = 10_000;
const DIRECTORY_CHECK_INTERVAL_MS = 1_000;

export class Store implements Component {
  readonly name = "store";
  readonly #parts: ReplicaParts & Needs<"roster">;
  #system: OpenSystem | null = null;
  /** `main` and the other shards with a replica on this node. */
  readonly #shards = new Map<GroupId, OpenShard>();
  #watch: Timer | null = null;

  constructor(parts: ReplicaParts & Needs<"roster">) {
    this.#parts = parts;
  }

  async start(): Promise<void> {
    const { roster } = this.#parts;
    if (roster !== null) {
      this.#system = await openSystem(this.#parts, roster);
      roster.members.follow(this.#system.system);
    }
    await this.#open(MAIN);
    const { consensus, databases } = this.#parts;
    for (const group of consensus.logged) {
      // Shards without a database were given up, and only their log remains.
      if (!FIRST_GROUPS.includes(group) && databases.has(group)) await this.#open(group);
    }
    this.#watchDirectory();
  }

  async stop(): Promise<void> {
    this.#watch?.cancel();
    // Saves its state, for which consensus must still know the place in the log.
    this.#system?.answerer.stop();
    // Stops consensus before the shards, so that these get no more entries.
    await this.#parts.consensus.stop();
    for (const { answerer } of this.#shards.values()) answerer.stop();
    for (const { database } of this.#shards.values()) await database.close();
  }

  async #open(group: GroupId, isBack = false): Promise<void> {
    this.#shards.set(group, await openShard(group, this.#parts, isBack));
  }

  /** Opens a replica of a shard. If there is no log yet, a new one begins with `first`. */
  async hold(group: GroupId, first: SnapshotMeta): Promise<void> {
    const { consensus } = this.#parts;
    const isBack = consensus.logged.has(group);
    if (!isBack) await consensus.create(group, first);
    await this.#open(group, isBack);
  }

  /** Closes and removes a replica, because other nodes have the shard or it was dropped. */
  async release(group: GroupId, isDropped: boolean): Promise<void> {
    const { consensus, databases } = this.#parts;
    const shard = this.#shards.get(group);
    this.#shards.delete(group);
    shard?.answerer.stop();
    if (isDropped) consensus.leave(group);
    else await consensus.close(group);
    await shard?.database.close();
    databases.remove(group, isDropped);
    // The log goes last, because after a crash it tells that there is something to drop.
    if (isDropped) await consensus.remove(group);
  }

  /** Shard `system` with the network's own records. */
  get system() {
    return present(this.#system, "shard system of a running node").system;
  }

  /** Shard `main` with the users' data. */
  get main(): OpenShard {
    return present(this.#shards.get(MAIN), "shard main of a running node");
  }

  /** Undefined if this node has no replica of it. */
  shard(group: GroupId): OpenShard | undefined {
    return this.#shards.get(group);
  }

  /** All shards with users' data on this node. */
  shards(): readonly OpenShard[] {
    return [...this.#shards.values()];
  }

  replicas(): readonly OpenReplica[] {
    return [...(this.#system === null ? [] : [this.#system]), ...this.#shards.values()];
  }

  /** Resolves once this node has everything in a group that was committed before. Rejects with NO_QUORUM. */
  async bringUp(group: GroupId): Promise<void> {
    await present(
      this.replicas().find(({ id }) => id === group),
      "an open shard",
    ).bringUp();
  }

  get isDiskFull(): boolean {
    return this.#fullerDisk[0] < this.#reserveBytes;
  }

  /** Free bytes and a path on it: of the disk of the state directory or that of the databases. */
  get #fullerDisk(): readonly [freeBytes: number, path: string] {
    const { directory, settings } = this.#parts;
    const { databasePath } = settings.config;
    const [own, ofDatabases] = [directory.freeBytes(), directory.freeBytes(databasePath)];
    return ofDatabases < own ? [ofDatabases, databasePath] : [own, directory.path];
  }

  readonly answers = {
    system: (...asked: Parameters<AnswerNode>) => this.#answer(...asked),
    store: (...asked: Parameters<AnswerNode>) => this.#answer(...asked),
  };

  /** Keeps miners from the databases of services, which hold secrets. They may only ask whether such a shard exists, and for its state. */
  async admits(from: NodeId, method: string): Promise<void> {
    const [word, group = "", call] = method.split("/");
    const isForData = word === "store" || (word === "sql" && call !== "know" && call !== "look");
    if (!isForData || !isOfService(group) || this.#parts.rights.isValidator(from)) return;
    const message =
      "Cannot use the database of a service or of the managers through a miner; do this on a validator";
    throw new MyceliumError("FORBIDDEN", message);
  }

  /** PERF: the same for any number of shards. */
  async #answer(from: NodeId, payload: Uint8Array, method: string): Promise<Uint8Array> {
    const group = groupOfMethod(method);
    const answerer = (group === null ? this.#system : this.#shards.get(group))?.answerer;
    if (answerer !== undefined) return answerer.handle(from, method, payload);
    // The sender does not know yet that this node gave up the shard. NOT_LEADER makes it ask the next leader.
    throw new MyceliumError("NOT_LEADER", "Cannot answer: this node holds no replica of the shard");
  }

  async status(): Promise<Pick<Status, "store">> {
    const { directory } = this.#parts;
    const shards = await Promise.all(
      this.replicas().map(async (replica) => {
        const { appliedIndex, readOnly, receivedIndex } = replica.status();
        return {
          name: nameOfShard(replica.id),
          applied: appliedIndex,
          lag: Math.max(0, this.#commitIndex(replica.id, receivedIndex) - appliedIndex),
          sizeBytes: await replica.sizeBytes(),
          readOnly,
        };
      }),
    );
    const { applied = 0, lag = 0 } = shards.find(({ name }) => name === MAIN) ?? {};
    const [stateDirectory, diskFreeBytes] = [directory.path, directory.freeBytes()];
    return { store: { applied, lag, shards, stateDirectory, diskFreeBytes } };
  }

  gauge(): void {
    this.#parts.metrics.gauge("mycelium_disk_free_bytes", this.#fullerDisk[0]);
  }

  problems(): readonly Problem[] {
    const found = this.replicas().flatMap((replica) => this.#problemsOf(replica));
    const [[free, path], needed] = [this.#fullerDisk, this.#reserveBytes];
    if (free >= 2 * needed) return found;
    if (free >= needed) {
      const why = `${formatSizeBytes(free)} are free for ${path}, and ${formatSizeBytes(needed)} of them are kept in reserve (DISK_RESERVE)`;
      return [
        ...found,
        notice("the disk has little free space: large writes fail", why, "free some space"),
      ];
    }
    return [
      ...found,
      fault(
        "the disk is nearly full: this node refuses writes",
        `${formatSizeBytes(free)} are free for ${path}, needed ${formatSizeBytes(needed)} (DISK_RESERVE)`,
        "free some space; writes then work again by themselves",
      ),
    ];
  }

  /** Free space below which writes are refused. */
  get #reserveBytes(): number {
    return this.#parts.settings.config.diskReserveBytes;
  }

  #problemsOf({ id, status }: OpenReplica): readonly Problem[] {
    const { appliedIndex, problems } = status();
    const found = problems.map(({ what, why, todo }) => fault(what, why, todo));
    const lag = this.#commitIndex(id, 0) - appliedIndex;
    if (lag <= LAG_NOTICE) return found;
    const what = `${nameOfShard(id)} is ${lag} entries behind here`;
    return [...found, notice(what, "this replica is catching up", "nothing; this ends by itself")];
  }

  #commitIndex(group: GroupId, otherwise: number): number {
    return this.#parts.consensus.groupStatus(group)?.commitIndex ?? otherwise;
  }

  /** Stops the node at once if its directory disappears, because it could not store what it acknowledges. */
  #watchDirectory(): void {
    const { clock, directory, onFatal } = this.#parts;
    this.#watch = clock.after(untilTurnMs(DIRECTORY_CHECK_INTERVAL_MS, clock.monotonicMs()), () => {
      this.#watchDirectory();
      if (directory.isInPlace()) return;
      onFatal(
        new MyceliumError(
          "STATE_MISSING",
          `Cannot go on: ${directory.path} was removed or moved while this node ran; put it back and start the node again`,
        ),
      );
    });
  }
}
