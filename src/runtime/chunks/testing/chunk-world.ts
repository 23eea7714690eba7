/** For tests: nodes that hand each other files, with disks, links and one virtual clock in memory. */

import {
  MemoryFiles,
  MemoryHost,
  MemoryLogger,
  MemoryMetrics,
  MemoryNetwork,
  MemoryTransport,
  Scheduler,
} from "../../../../test/memory/index.ts";
import { errorCodeOf, messageOf, type NodeId, present, SeededRandom } from "../../../base/index.ts";
import type { Answer } from "../../../domain/api/index.ts";
import type { NodeKey } from "../../../domain/identity/index.ts";
import { memberListOf } from "../../../domain/system/index.ts";
import { keyOf, networkOf } from "../../../domain/system/testing/system-world.ts";
import { MemorySystem } from "../../../ports/testing/memory-system.ts";
import { Chunks, type ChunksParts } from "../chunks.ts";
import { READ_METHOD } from "../peer-files.ts";

const GIB = 2 ** 30;

export function noise(sizeBytes: number, seed: number): Uint8Array {
  const random = new SeededRandom(seed);
  return Uint8Array.from({ length: sizeBytes }, () => random.below(256));
}

/** A machine: its disk stays when its process ends. */
export class ChunkNode {
  readonly id: NodeId;
  readonly host: MemoryHost;
  readonly files = new MemoryFiles(() => this.host.wallMs());
  readonly config = {
    diskReserveBytes: 0,
    filesDiskBytes: GIB,
    filesRateBytes: null as number | null,
    replaceAfterMs: 600_000,
  };
  freeBytes = GIB;
  /** Changes the bytes that this node serves, so that a test can make it lie. */
  falsify: (bytes: Uint8Array) => Uint8Array = (bytes) => bytes;
  /** How long it takes for each answer, by method. */
  delaysMs: Readonly<Record<string, number>> = {};
  servedBytes = 0;
  readonly #world: ChunkWorld;
  readonly #key: NodeKey;
  readonly #lostAtMs = new Map<NodeId, number>();
  #chunks: Chunks | null = null;

  constructor(world: ChunkWorld, key: NodeKey) {
    this.id = key.nodeId;
    this.#world = world;
    this.#key = key;
    this.host = new MemoryHost(`n${world.nodes.length}`, world.scheduler);
  }

  get isUp(): boolean {
    return this.#chunks !== null;
  }

  get chunks(): Chunks {
    if (this.#chunks === null) throw new Error(`${this.host.name} does not run`);
    return this.#chunks;
  }

  async start(): Promise<void> {
    if (!this.host.isUp) this.host.start();
    const transport = this.#openTransport();
    const { host } = this;
    this.#chunks = new Chunks({
      ...{ clock: host, config: this.config, files: this.files, transport },
      ...{ logger: new MemoryLogger(() => {}), metrics: new MemoryMetrics() },
      random: this.#world.scheduler.random.fork(),
      directory: {
        freeBytes: () => this.freeBytes - sum(this.files.list().map(({ diskBytes }) => diskBytes)),
      },
      grant: { member: this.id },
      links: { unseenMs: (node) => this.#unseenMs(node) },
      membership: { members: () => memberListOf(this.#world.system.state, 0).members },
      raft: { weightOf: () => 1 },
      system: this.#world.system.of(this.#key),
      onFatal: (error) => {
        throw error;
      },
    } satisfies ChunksParts);
    const { chunks } = this;
    await transport.start({
      admit: () => ({ ok: true }),
      linkUp: ({ node }) => void this.#lostAtMs.delete(node),
      linkDown: (node) => void this.#lostAtMs.set(node, host.monotonicMs()),
      message: () => {},
      request: (_from, method, payload) => this.#answer(chunks, method, payload),
    });
    for (const { id, isUp } of this.#world.nodes) if (!isUp) this.#lostAtMs.set(id, 0);
    const peers = this.#world.nodes.map(({ id: node }) => ({ node, addresses: [] }));
    transport.setPeers(peers);
    chunks.start();
  }

  /** Ends the node as kill -9 would. */
  crash(): void {
    this.host.kill();
    this.#world.network.detach(this.id, false);
    this.#chunks = null;
  }

  /** Adds a file as `mycelium file put` would. */
  async put(content: Uint8Array, copies = 3, holder = "operator") {
    this.files.incoming.set("new", content);
    const body = { copies, holder, incoming: "new", name: "notes" };
    return this.#ask("POST /v1/files", { body }) as Promise<Answer<"POST /v1/files">>;
  }

  async get(file: string): Promise<Uint8Array> {
    return ((await this.#ask("GET /v1/files/{file}", { file })) as Response).bytes();
  }

  async drop(file: string, holder = "operator"): Promise<void> {
    await this.#ask("DELETE /v1/files/{file}/holders/{holder}", { file, holder });
  }

  async list() {
    return ((await this.#ask("GET /v1/files", {})) as Answer<"GET /v1/files">).files;
  }

  #ask(name: keyof Chunks["requests"], question: object): unknown {
    const answer = this.chunks.requests[name] as ((question: object) => unknown) | undefined;
    if (answer === undefined) throw new Error(`nobody answers ${name}`);
    return answer(question);
  }

  async #answer(chunks: Chunks, method: string, payload: Uint8Array): Promise<Uint8Array> {
    const answer = await chunks.answers[method as typeof READ_METHOD](null, payload);
    const delayMs = this.delaysMs[method] ?? 0;
    if (delayMs > 0) await new Promise<void>((resolve) => this.host.after(delayMs, resolve));
    if (method !== READ_METHOD) return answer;
    this.servedBytes += answer.length;
    return this.falsify(answer.slice());
  }

  #unseenMs(node: NodeId): number {
    const lostAtMs = this.#lostAtMs.get(node);
    return lostAtMs === undefined ? 0 : Math.max(1, this.host.monotonicMs() - lostAtMs);
  }

  #openTransport(): MemoryTransport {
    const { host, id: node } = this;
    const hello = { node, instance: "", protocolVersion: "1.0.0", minProtocolVersion: "1.0.0" };
    const rest = { features: [], grant: new Uint8Array(0), wallMs: 0, addresses: [], lineage: "" };
    return new MemoryTransport({
      network: this.#world.network,
      host,
      hello: { ...hello, ...rest },
    });
  }
}

export class ChunkWorld {
  readonly scheduler: Scheduler;
  readonly network: MemoryNetwork;
  /** Shard `system`, whose changes all nodes see at once. */
  readonly system: MemorySystem;
  readonly nodes: ChunkNode[] = [];

  /** Creates a network with `memberCount` members. */
  constructor(memberCount: number, seed = 1) {
    this.scheduler = new Scheduler(seed);
    this.network = new MemoryNetwork(this.scheduler);
    const keys = Array.from({ length: Math.max(1, memberCount) }, (_, i) => keyOf(i));
    this.system = new MemorySystem(networkOf(keys), () => this.scheduler.nowMs);
    this.system.afterCommand = () => {
      for (const node of this.nodes) if (node.isUp) node.chunks.systemChanged();
    };
    while (this.nodes.length < memberCount) this.addNode();
  }

  /** One more on the links; not started. */
  addNode(): ChunkNode {
    const node = new ChunkNode(this, keyOf(this.nodes.length));
    this.nodes.push(node);
    return node;
  }

  async start(): Promise<void> {
    for (const node of this.nodes) await node.start();
    await this.pass(2_000);
  }

  /** Is a member no more. */
  remove({ id }: ChunkNode): void {
    const members = new Map(this.system.state.members);
    members.delete(id);
    this.system.state = { ...this.system.state, members };
    for (const node of this.nodes) if (node.isUp) node.chunks.membersChanged();
  }

  /** It may only read from now on. */
  demote({ id }: ChunkNode): void {
    const member = present(this.system.state.members.get(id), "a member");
    const members = new Map(this.system.state.members).set(id, { ...member, role: "miner" });
    this.system.state = { ...this.system.state, members };
  }

  /** Those whose disks hold a file as a whole. */
  holdersOf(file: string): readonly ChunkNode[] {
    return this.nodes.filter(({ files }) => files.has(file));
  }

  pass(ms: number): Promise<void> {
    return this.settle(new Promise((resolve) => void this.scheduler.schedule(ms, resolve)));
  }

  settle<T>(promise: Promise<T>): Promise<T> {
    return this.scheduler.settle(promise, 3_600_000);
  }

  /** "resolved", or the refusal with its code. */
  refusal(promise: Promise<unknown>): Promise<string> {
    return this.settle(
      promise.then(
        () => "resolved",
        (error) => `${errorCodeOf(error)}: ${messageOf(error)}`,
      ),
    );
  }
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((all, one) => all + one, 0);
}
