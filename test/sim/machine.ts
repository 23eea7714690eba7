/** A simulated machine: its disks and settings, which outlive its processes, and the running process. */

import { createHash } from "node:crypto";
import { groupsFor } from "../../src/agent/groups.ts";
import { Place } from "../../src/agent/presence.ts";
import { type NodeState, REPLICA_FILE, replicaLifeOf } from "../../src/agent/state/node-state.ts";
import {
  asNodeId,
  type GroupId,
  type NodeId,
  present,
  type Random,
  type ReplicaId,
  replicaOfNode,
  toBase58,
  utf8,
} from "../../src/base/index.ts";
import { type Config, loadConfig } from "../../src/domain/config/index.ts";
import {
  type Grant,
  type NodeKey,
  nodeKeyFromSeed,
  verifyGrant,
} from "../../src/domain/identity/index.ts";
import type { Announcement } from "../../src/domain/system/index.ts";
import {
  MemoryFiles,
  MemoryHost,
  MemoryLogDisk,
  MemoryShardDisk,
  type Scheduler,
  ShardState,
} from "../memory/index.ts";
import type { Forger } from "./actors/forger.ts";
import type { Plan } from "./plan.ts";
import type { SimProcess } from "./process.ts";

/** Port of `MemoryTransport`. */
const PORT = 1;

interface DiskCopy {
  readonly life: number;
  readonly log: ReturnType<MemoryLogDisk["copy"]>;
  readonly shards: ReadonlyMap<GroupId, ShardState>;
}

export interface MachineOptions {
  readonly index: number;
  readonly plan: Plan;
  readonly scheduler: Scheduler;
}

export class Machine {
  readonly name: string;
  node: NodeId;
  key: NodeKey;
  readonly host: MemoryHost;
  readonly logDisk = new MemoryLogDisk();
  readonly shardDisks = new Map<GroupId, MemoryShardDisk>();
  readonly fileDisk = new MemoryFiles(() => this.host.wallMs());
  readonly random: Random;
  readonly #plan: Plan;
  readonly #index: number;
  #moveCount = 0;
  /** Its node ids before it was wiped. */
  readonly #formerNodes = new Set<NodeId>();
  process: SimProcess | null = null;
  /** Its state as a member of a growing network. Null before it joined, and in networks with fixed members. */
  state: NodeState | null = null;
  /** Small files of its state directory, each written as a whole and synced. */
  readonly files = new Map<string, Uint8Array>();
  /** Address at which others reach it. */
  address: string;
  /** How many times slower than planned the disk is just now. */
  diskSlowness = 1;
  wallJumpMs = 0;
  /** Error of its wall clock beyond the tolerated one. */
  leapMs = 0;
  /** If true, it does not notice as a leader that its clock is wrong. */
  isBlindToClock = false;
  /** Set if this machine lies about the network's records. */
  forger: Forger | null = null;
  /** If set, this is what it does as the leader of `system` with the commands of others. See `Tyrant`. */
  falseLead: (() => Promise<Uint8Array>) | null = null;
  /** How often its replicas started again as new ones. */
  #lifeCount = 0;
  /** An earlier copy of its disks. */
  #copy: DiskCopy | null = null;

  constructor(options: MachineOptions) {
    const { index, plan, scheduler } = options;
    this.#index = index;
    this.name = `n${index}`;
    this.key = nodeKeyFromSeed(sha256(`key of simulated node ${index}`));
    this.node = plan.growth === null ? simulatedNodeId(index) : this.key.nodeId;
    this.address = addressOf(index, 0);
    this.random = scheduler.random.fork();
    this.#plan = plan;
    this.host = new MemoryHost(this.name, scheduler, {
      wallOffsetMs: this.random.below(4_000) - 2_000,
      rate: 1 + (this.random.float() - 0.5) / 1_000,
    });
  }

  /** Whether it has this node id, or had it before it was wiped. */
  isOrWas(node: NodeId): boolean {
    return this.node === node || this.#formerNodes.has(node);
  }

  get wasWiped(): boolean {
    return this.#formerNodes.size > 0;
  }

  /** Deletes everything, as `mycelium leave --wipe` does. */
  wipe(): void {
    this.#formerNodes.add(this.node);
    this.key = nodeKeyFromSeed(
      sha256(`key ${this.#formerNodes.size} of simulated node ${this.#index}`),
    );
    this.node = this.key.nodeId;
    this.state = null;
    this.files.clear();
    this.beginLife(0);
  }

  get processName(): string {
    return `${this.name}.${this.host.life}`;
  }

  shardDisk(group: GroupId): MemoryShardDisk {
    const found = this.shardDisks.get(group) ?? new MemoryShardDisk();
    this.shardDisks.set(group, found);
    return found;
  }

  leap(byMs: number): void {
    this.leapMs += byMs;
    this.host.jumpWall(byMs);
  }

  /** Number of the current life of its replicas (`agent/state/replica-life.ts`). */
  get replicaLife(): number {
    return replicaLifeOf(this.directory());
  }

  set replicaLife(life: number) {
    if (life === 0) this.files.delete(REPLICA_FILE);
    else this.files.set(REPLICA_FILE, utf8(`${life}\n`));
  }

  get replica(): ReplicaId {
    return replicaOfNode(this.node, this.replicaLife);
  }

  /** Its state directory. */
  directory() {
    return {
      file: (name: string) => `${this.name}/${name}`,
      read: (name: string) => this.files.get(name) ?? null,
      write: (name: string, content: Uint8Array) => void this.files.set(name, content),
      path: this.name,
      freeBytes: () => Number.MAX_SAFE_INTEGER,
      isInPlace: () => true,
    };
  }

  get hasCopy(): boolean {
    return this.#copy !== null;
  }

  /** Copies the disks. No process may run. */
  copyDisks(): void {
    const shards = [...this.shardDisks].map(([group, disk]) => [group, disk.load()] as const);
    this.#copy = {
      life: this.replicaLife,
      log: this.logDisk.copy(),
      shards: new Map(shards),
    };
  }

  /** Puts the copy back. Everything that was promised since then is forgotten. */
  putCopyBack(): void {
    const copy = present(this.#copy, "a copy of the disks");
    this.#copy = null;
    this.replicaLife = copy.life;
    this.logDisk.putBack(copy.log);
    for (const [group, state] of copy.shards) this.shardDisk(group).replace(state);
  }

  /** Starts its next life, with empty replicas. */
  beginLife(life = this.#lifeCount + 1): void {
    this.#lifeCount = life;
    this.replicaLife = life;
    this.logDisk.putBack(new Map());
    for (const disk of this.shardDisks.values()) disk.replace(new ShardState());
  }

  /** The groups of which it has replicas, according to its grant. */
  groups(): readonly GroupId[] {
    return groupsFor(this.#grant()?.role ?? null);
  }

  /** Whether clients write through it. */
  isValidator(): boolean {
    return this.#grant()?.role === "validator";
  }

  /** Its trust tier; 2 in networks with fixed members. */
  tier(): number {
    return this.#grant()?.tier ?? 2;
  }

  /** Whether its grant lets it vote. */
  mayVote(): boolean {
    const grant = this.#grant();
    return grant !== null && grant.role === "validator" && grant.tier <= 1;
  }

  /** Its settings. */
  config(): Config {
    const [host, port] = this.address.split(":");
    const gossip = this.#plan.growth?.hasGossip === true ? "auto" : "off";
    const flags = { "node-name": this.name, advertise: host, "p2p-port": port, gossip };
    const after = this.#plan.growth?.hasDrains === true ? "4s" : "10m";
    return loadConfig({ flags: { ...flags, "read-timeout": "5s", "replace-after": after } });
  }

  /** What it announces about itself. */
  announcement(): Announcement {
    return new Place(this.config()).announcement;
  }

  /** Changes its address from the next start on. */
  move(): void {
    this.address = addressOf(this.#index, ++this.#moveCount);
  }

  syncMs(): number {
    const [min, max] = this.#plan.syncMs;
    return (min + this.random.float() ** 4 * (max - min)) * this.diskSlowness;
  }

  #grant(): Grant | null {
    if (this.state === null) return null;
    const verdict = verifyGrant(this.state.grant, this.state.network, this.host.wallMs());
    return verdict.ok ? verdict.grant : null;
  }

  databaseMs(): number {
    return this.random.float() ** 2 * this.#plan.databaseMs;
  }
}

/** A valid id without a known private key. */
export function simulatedNodeId(index: number): NodeId {
  const key = sha256(`simulated node ${index}`);
  const prefix = Uint8Array.of(0x00, 0x24, 0x08, 0x01, 0x12, 0x20);
  return asNodeId(toBase58(new Uint8Array([...prefix, ...key])));
}

function addressOf(index: number, moveCount: number): string {
  return `10.0.${moveCount}.${index + 1}:${PORT}`;
}

function sha256(text: string): Uint8Array {
  return new Uint8Array(createHash("sha256").update(text).digest());
}
