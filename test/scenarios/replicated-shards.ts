/** Replicas of one shard on `test/memory`. Their common log commits whatever the leader proposes. */

import {
  asGroupId,
  asLogIndex,
  asNodeId,
  asRequestId,
  asTerm,
  EMPTY_BYTES,
  errorCodeOf,
  MyceliumError,
  type NodeId,
} from "../../src/base/index.ts";
import type { Program, ProgramResult } from "../../src/domain/sql/index.ts";
import type { GroupLog, LogEntry, SqlService } from "../../src/ports/index.ts";
import { SHARD_LIMITS, Shard, type ShardLimits } from "../../src/runtime/store/index.ts";
import {
  type LogLine,
  MemoryHost,
  MemoryLogger,
  MemoryMetrics,
  MemoryShardDatabase,
  MemoryShardDisk,
  Scheduler,
} from "../memory/index.ts";

const COMMIT_MS = 1;
const TRANSFER_MS = 5;
const MAIN = asGroupId("main");
const LIMITS = { ...SHARD_LIMITS, checkIntervalMs: 2_000 };

interface Replica {
  readonly node: NodeId;
  readonly disk: MemoryShardDisk;
  readonly host: MemoryHost;
  /** Called when it ends, for each request that it has not answered. */
  readonly unanswered: Set<() => void>;
  database: MemoryShardDatabase | null;
  shard: Shard | null;
  /** Index of the last log entry that the running shard was given. */
  given: number;
}

export class ReplicatedShards {
  readonly scheduler = new Scheduler(1);
  /** All errors that replicas have logged, each as "a: message". */
  readonly errors: string[] = [];
  /** Returns whether a message between replicas is lost. Null: none is. */
  loses: ((to: string, method: string) => boolean) | null = null;
  readonly #replicas: readonly Replica[];
  readonly #entries: LogEntry[] = [];
  #leader: NodeId;
  #term = 1;
  #requestCount = 0;
  #entropyCount = 0;

  readonly #limits: ShardLimits;

  private constructor(names: readonly string[], limits: Partial<ShardLimits>) {
    this.#limits = { ...LIMITS, ...limits };
    this.#replicas = names.map((name) => ({
      node: asNodeId(name),
      disk: new MemoryShardDisk(),
      host: new MemoryHost(name, this.scheduler),
      unanswered: new Set(),
      database: null,
      shard: null,
      given: 0,
    }));
    this.#leader = asNodeId(names[0] ?? "");
    this.#append("noop", EMPTY_BYTES);
  }

  /** Starts these replicas. The first one leads. */
  static start(...names: string[]): Promise<ReplicatedShards> {
    return ReplicatedShards.startWith({}, ...names);
  }

  static async startWith(
    limits: Partial<ShardLimits>,
    ...names: string[]
  ): Promise<ReplicatedShards> {
    const shards = new ReplicatedShards(names, limits);
    for (const name of names) await shards.open(name);
    return shards;
  }

  /** Number of entries in the log. */
  get entryCount(): number {
    return this.#entries.length;
  }

  get leader(): string {
    return this.#leader;
  }

  /** Starts a replica with the state on its disk. */
  async open(name: string): Promise<void> {
    const replica = this.#replica(name);
    const { disk, host } = replica;
    host.start();
    const timing = { writeMs: () => 0.1, readMs: () => 0.3 };
    const database = new MemoryShardDatabase(disk, host, timing);
    const position = await this.scheduler.settle(database.open());
    replica.database = database;
    replica.given = position.appliedIndex;
    replica.shard = new Shard(this.#options(replica, database), position);
    replica.shard.loop.leadershipChanged(this.#leadership(replica.node));
    this.#feed(replica);
  }

  /** Ends a replica like kill -9. What it has applied stays on its disk. */
  kill(name: string): void {
    const replica = this.#replica(name);
    replica.shard?.stop();
    replica.host.kill();
    replica.shard = null;
    replica.database = null;
    for (const lose of replica.unanswered) lose();
  }

  lead(name: string): void {
    this.#leader = asNodeId(name);
    this.#term++;
    this.#append("noop", EMPTY_BYTES);
    for (const { node, shard } of this.#replicas) {
      shard?.loop.leadershipChanged(this.#leadership(node));
    }
  }

  /** Changes a row without the replica's knowledge. */
  rot(name: string, key: string, value: string): void {
    this.#replica(name).database?.alter(key, value);
  }

  /** The same for a replica that is not running. */
  rotDisk(name: string, key: string, value: string): void {
    this.#replica(name).disk.alter(key, value);
  }

  /** The SQL service of a running replica. */
  service(name: string): SqlService {
    const { shard } = this.#replica(name);
    if (shard === null) throw new Error(`${name} is down`);
    return shard.service;
  }

  /** Writes through the leader. Returns "ok" or an error code. */
  write(sql: string): Promise<string> {
    return this.scheduler.settle(this.send(sql));
  }

  /** Like `write`, but through any replica, as the client `sender`, and without letting time pass. */
  async send(sql: string, node = this.leader, sender = ""): Promise<string> {
    const service = this.#replica(node).shard?.service;
    if (service === undefined) return "DOWN";
    const id = asRequestId(`request-${++this.#requestCount}`);
    return outcomeOf(service.write({ id, role: "write", program: programOf(sql) }, sender));
  }

  /** Like `send`, but for a transaction whose statements are sent one by one. */
  async transact(statements: readonly string[], node = this.leader, sender = ""): Promise<string> {
    const transaction = await this.service(node).begin("write", "write", undefined, sender);
    for (const sql of ["begin", ...statements, "commit"]) {
      const outcome = await outcomeOf(transaction.step(programOf(sql), SHARD_LIMITS.longWriteMs));
      if (outcome === "ok") continue;
      await transaction.close();
      return outcome;
    }
    return "ok";
  }

  /** Returns the first value of a strong read on this replica. */
  async read(name: string, sql: string): Promise<unknown> {
    const service = this.#replica(name).shard?.service;
    if (service === undefined) throw new Error(`${name} is down`);
    const program = programOf(sql);
    const options = { role: "write", consistency: { level: "strong" }, deadlineMs: 1_000 } as const;
    const { steps } = await this.scheduler.settle(service.read(program, options));
    const [outcome] = steps;
    return outcome?.ok === true ? [...outcome.result.rows][0]?.[0] : outcome?.error.code;
  }

  /** Hashes of the committed rows, one for each running replica. */
  images(): string[] {
    return this.#running().map(({ database }) => database.inspect().hash);
  }

  readOnly(): (string | null)[] {
    return this.#running().map(({ shard }) => shard.loop.status().readOnly);
  }

  /** Lets virtual time pass until `isSo` returns true. Throws after a minute. */
  async until(what: string, isSo: () => boolean): Promise<void> {
    const endMs = this.scheduler.nowMs + 60_000;
    while (!isSo()) {
      if (this.scheduler.nowMs > endMs) throw new Error(`${what}: not within a minute`);
      await this.pass(10);
    }
  }

  async pass(durationMs: number): Promise<void> {
    const passed = new Promise<void>((resolve) => {
      this.scheduler.schedule(durationMs, resolve);
    });
    await this.scheduler.settle(passed, durationMs + 1);
  }

  stop(): void {
    for (const { shard } of this.#replicas) shard?.stop();
  }

  #replica(name: string): Replica {
    const replica = this.#replicas.find(({ node }) => node === name);
    if (replica === undefined) throw new Error(`there is no replica ${name}`);
    return replica;
  }

  #running(): { readonly shard: Shard; readonly database: MemoryShardDatabase }[] {
    return this.#replicas.flatMap(({ shard, database }) =>
      shard === null || database === null ? [] : [{ shard, database }],
    );
  }

  #leadership(node: NodeId) {
    return { term: asTerm(this.#term), leader: this.#leader, ready: node === this.#leader };
  }

  #append(kind: LogEntry["kind"], payload: Uint8Array): LogEntry {
    const index = asLogIndex(this.#entries.length + 1);
    const entry: LogEntry = { index, term: asTerm(this.#term), kind, payload };
    this.#entries.push(entry);
    this.scheduler.schedule(COMMIT_MS, () => {
      for (const replica of this.#replicas) this.#feed(replica);
    });
    return entry;
  }

  #feed(replica: Replica): void {
    if (replica.shard === null) return;
    const entries = this.#entries.slice(replica.given);
    replica.given = this.#entries.length;
    replica.shard.loop.apply(entries);
  }

  #log(node: NodeId): GroupLog {
    return {
      leadership: () => this.#leadership(node),
      propose: (payload) => {
        if (node !== this.#leader) return null;
        const { index, term } = this.#append("command", payload);
        return { index, term };
      },
      readIndex: () => Promise.resolve(asLogIndex(this.#entries.length)),
      metaAt: (index) => ({ index, term: asTerm(this.#term), configuration: EMPTY_BYTES }),
      entryAt: (index) => this.#entries[index - 1] ?? null,
      compact: () => undefined,
      handOver: () => this.#handOver(node),
      shun: () => undefined,
    };
  }

  #handOver(from: NodeId): void {
    const next = this.#replicas.find(({ node, shard }) => node !== from && shard !== null);
    if (from !== this.#leader || next === undefined) return;
    this.scheduler.schedule(TRANSFER_MS, () => this.lead(next.node));
  }

  #options(replica: Replica, database: MemoryShardDatabase) {
    const { node, host } = replica;
    const others = this.#replicas.filter((each) => each !== replica);
    return {
      shard: MAIN,
      clock: host,
      logger: new MemoryLogger((line) => this.#logged(node, line)),
      metrics: new MemoryMetrics(),
      database,
      log: this.#log(node),
      peers: {
        request: (to: NodeId, method: string, payload: Uint8Array, timeoutMs: number) =>
          new Promise<Uint8Array>((resolve, reject) => {
            const late = () => reject(new MyceliumError("TIMEOUT", `${to} did not answer`));
            const timer = host.after(timeoutMs, late);
            const lose = () => reject(new MyceliumError("UNREACHABLE", `${to} has ended`));
            const { unanswered } = this.#replica(to);
            unanswered.add(lose);
            const settled = this.#ask(replica, to, method, payload).then(resolve, reject);
            void settled.finally(() => {
              timer.cancel();
              unanswered.delete(lose);
            });
          }),
      },
      authority: {
        node,
        mayWrite: () => true,
      },
      entropy: (sizeBytes: number) => new Uint8Array(sizeBytes).fill(++this.#entropyCount),
      replicaNodes: () => others.map((each) => each.node),
      refill: () => "copy" as const,
      makeRoom: () => undefined,
      quorumUnseenMs: () => 0,
      clockOffMs: () => 0,
      aheadMs: () => 0,
      onApplied: () => undefined,
      onFatal: (error: unknown) => {
        throw error;
      },
      limits: this.#limits,
    };
  }

  async #ask(
    { node, host }: Replica,
    to: NodeId,
    method: string,
    payload: Uint8Array,
  ): Promise<Uint8Array> {
    await host.delay(COMMIT_MS);
    if (this.loses?.(to, method) === true) {
      throw new MyceliumError("UNREACHABLE", `what was sent to ${to} is lost`);
    }
    const { shard } = this.#replica(to);
    if (shard === null) throw new MyceliumError("UNREACHABLE", `${to} is down`);
    return shard.handle(node, method, payload);
  }

  #logged(node: NodeId, { level, message }: LogLine): void {
    if (level === "error") this.errors.push(`${node}: ${message}`);
  }
}

export function programOf(sql: string): Program {
  const statement = { sql, args: [], namedArgs: [], wantRows: true };
  return { steps: [{ condition: null, statement }] };
}

/** Returns "ok" or an error code. */
async function outcomeOf(result: Promise<ProgramResult>): Promise<string> {
  try {
    const { steps } = await result;
    return steps[0]?.ok === false ? steps[0].error.code : "ok";
  } catch (error) {
    return errorCodeOf(error) ?? String(error);
  }
}
