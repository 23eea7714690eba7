/** A shard on one node. Connects its loop, the router for clients, the answers to other replicas, and checkpoints. */

import {
  errorCodeOf,
  type LogIndex,
  MyceliumError,
  type NodeId,
  SpentTime,
  Turns,
  unlessRefused,
} from "../../base/index.ts";
import { encodeCbor } from "../../domain/wire/index.ts";
import type { ShardPosition, SnapshotInfo, SqlService, Timer } from "../../ports/index.ts";
import type { ShardOptions } from "./options.ts";
import { ShardRouter } from "./router.ts";
import {
  decodeTxStep,
  encodeAnswers,
  encodeSnapshotInfo,
  encodeTxAnswer,
  longWriteCodec,
  notForPeers,
  requestsOfPeer,
  type StoreVerb,
  type SubmitAnswer,
  snapshotOpen,
  snapshotRead,
  txEnd,
  watchCodec,
} from "./rpc.ts";
import type { ShardContext } from "./shard-context.ts";
import { ShardLoop } from "./shard-loop.ts";

const DONE = encodeCbor({});

export class Shard {
  /** Also the interface for consensus. */
  readonly loop: ShardLoop;
  /** The interface for gateways and the agent. */
  readonly service: SqlService;
  readonly #options: ShardOptions;
  readonly #snapshots: SnapshotServer;
  /** Each other node watches tables one request at a time: each is a write, and hundreds would keep all others' writes waiting. */
  readonly #watching = new Map<NodeId, Turns>();
  #timer: Timer | null = null;
  #stopped = false;

  /** `position` is the result of `ShardDatabase.open`. */
  constructor(given: ShardOptions, position: ShardPosition) {
    const onFatal = (error: unknown) => {
      // Calls that were running when the shard was closed reject with CLOSED.
      if (!this.#stopped || errorCodeOf(error) !== "CLOSED") given.onFatal(error);
    };
    const onApplied = () => {
      given.onApplied();
      this.#scheduleCheckpoint();
    };
    const options = { ...given, onApplied, onFatal };
    this.#options = options;
    this.loop = new ShardLoop(options, position);
    this.service = new ShardRouter(options, this.loop);
    this.#snapshots = new SnapshotServer(this.loop.context, () => this.loop.recordApplied());
  }

  /** Answers another replica's request. */
  async handle(from: NodeId, method: string, payload: Uint8Array): Promise<Uint8Array> {
    switch (method.split("/")[2] as StoreVerb) {
      case "submit":
        return this.#inTime(this.#submit(from, payload, null));
      case "submit-long": {
        const { sender, bundle } = longWriteCodec.decode(payload);
        return this.#submit(from, bundle, sender);
      }
      case "tx-step": {
        const step = decodeTxStep(payload);
        if (step.opening?.role === "system") throw notForPeers();
        return encodeTxAnswer(await this.loop.interactive.step(from, step));
      }
      case "tx-seal":
        await this.loop.interactive.seal(from, txEnd.decode(payload).id);
        return DONE;
      case "tx-close":
        this.loop.interactive.close(from, txEnd.decode(payload).id);
        return DONE;
      case "snapshot-open":
        return encodeSnapshotInfo(
          await this.loop.mending(this.#snapshots.open(from, snapshotOpen.decode(payload).atLeast)),
        );
      case "snapshot-read": {
        const { id, offset, sizeBytes } = snapshotRead.decode(payload);
        return this.#snapshots.read(from, id, offset, sizeBytes);
      }
      case "watch": {
        const { tables } = watchCodec.decode(payload);
        const turns = this.#watching.getOrInsertComputed(from, () => new Turns(1));
        await turns.run(() => this.service.watch(tables, from));
        return DONE;
      }
      case "yield":
        this.loop.yieldTo(from);
        return DONE;
      default:
        throw new MyceliumError("BAD_ARGUMENT", `Cannot answer ${method}: unknown to this version`);
    }
  }

  async #submit(from: NodeId, payload: Uint8Array, sender: string | null): Promise<Uint8Array> {
    const requestCount = requestsOfPeer(payload).length;
    await this.loop.readiness();
    const results = this.loop.submit(from, { payload, requestCount, sender });
    const answers = await Promise.all(
      results.map((result) =>
        result.then(
          (value): SubmitAnswer => ({ ok: true, result: value }),
          (error): SubmitAnswer => ({ ok: false, error }),
        ),
      ),
    );
    return encodeAnswers(answers);
  }

  /** Tells the client's node, before its timeout, that its writes still wait, so that it does not give them up behind long work. */
  #inTime(answer: Promise<Uint8Array>): Promise<Uint8Array> {
    const { clock, limits } = this.#options;
    return new Promise((resolve, reject) => {
      const timer = clock.after(limits.forwardTimeoutMs / 2, () =>
        reject(new MyceliumError("STILL_WAITING", "Cannot write yet: the leader is busy")),
      );
      answer.then(resolve, reject).finally(() => timer.cancel());
    });
  }

  /** Stops the shard. The caller closes the database afterwards, even if calls are still running on it. */
  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
    this.loop.stop();
  }

  /** Plans a checkpoint some time after a write; an idle shard needs none. */
  #scheduleCheckpoint(): void {
    if (this.#timer !== null || this.#stopped) return;
    this.#timer = this.#options.clock.after(this.#options.limits.checkpointMs, () => {
      this.#timer = null;
      this.loop.checkpoint().then(
        (isDone) => {
          if (!isDone) this.#scheduleCheckpoint();
        },
        (error) => {
          if (!this.#stopped) this.#options.onFatal(error);
        },
      );
    });
  }
}

/** Copies of the database that are kept at the same time. Each takes as much disk space. */
const COPIES_MAX = 2;
/** Share of the time in which this replica makes copies for one node. */
const COPYING_SHARE = 0.2;

interface Copy {
  readonly info: SnapshotInfo;
  /** `ShardContext.copyCount`: no snapshot of a replaced database is served. */
  readonly of: number;
  /** The nodes that have not read all of it. */
  readonly readers: Set<NodeId>;
  expiry: Timer | null;
}

/** Serves snapshots of this replica to others. Whoever is content with an older one shares it. */
class SnapshotServer {
  readonly #context: ShardContext;
  readonly #recordApplied: () => Promise<unknown>;
  readonly #copies = new Map<string, Copy>();
  readonly #spent = new Map<NodeId, SpentTime>();
  #making: Promise<Copy> | null = null;

  /** `recordApplied` records entries without effect in the database, which otherwise happens at a checkpoint. */
  constructor(context: ShardContext, recordApplied: () => Promise<unknown>) {
    this.#recordApplied = recordApplied;
    this.#context = context;
  }

  /** Provides a snapshot at index `atLeast` or later. Rejects with UNREACHABLE if this replica is behind that, and OVERLOADED. */
  async open(from: NodeId, atLeast: LogIndex): Promise<SnapshotInfo> {
    const { applied, resyncing, replacing } = this.#context;
    if (resyncing || replacing || applied.value < Math.max(1, atLeast)) {
      const found = `this replica is at ${applied.value}, needed ${atLeast}, or waits for one itself`;
      throw new MyceliumError("UNREACHABLE", `Cannot serve a snapshot: ${found}; ask another`);
    }
    for (const { readers } of this.#copies.values()) readers.delete(from);
    let copy = this.#find(atLeast);
    while (copy === undefined && this.#making !== null) {
      // One that is being made for another node may be new enough.
      await unlessRefused(this.#making);
      copy = this.#find(atLeast);
    }
    if (copy === undefined) {
      this.#making = this.#make(from).finally(() => {
        this.#making = null;
      });
      copy = await this.#making;
    }
    copy.readers.add(from);
    return copy.info;
  }

  /** Bytes of a snapshot from `open`. Rejects with CLOSED once it was dropped. */
  async read(from: NodeId, id: string, offset: number, sizeBytes: number): Promise<Uint8Array> {
    const copy = this.#copies.get(id);
    if (copy === undefined) {
      throw new MyceliumError("CLOSED", "Cannot read the snapshot: it was dropped; open a new one");
    }
    this.#touch(copy);
    const chunk = await this.#context.options.database.readSnapshot(id, offset, sizeBytes);
    if (offset + sizeBytes >= copy.info.sizeBytes) copy.readers.delete(from);
    return chunk;
  }

  #find(atLeast: LogIndex): Copy | undefined {
    const { copyCount } = this.#context;
    const copy = [...this.#copies.values()].findLast(
      ({ info, of }) => of === copyCount && info.meta.index >= atLeast,
    );
    if (copy !== undefined) this.#touch(copy);
    return copy;
  }

  async #make(from: NodeId): Promise<Copy> {
    const { copyCount: of, options } = this.#context;
    const { clock, database, log, metrics } = options;
    for (const copy of this.#copies.values()) {
      if (copy.of !== of || copy.readers.size === 0) await this.#drop(copy);
    }
    const startedMs = clock.monotonicMs();
    const spent = this.#spent.getOrInsertComputed(from, () => new SpentTime(COPYING_SHARE));
    if (this.#copies.size >= COPIES_MAX || spent.ms(startedMs) > 0) {
      const found = "others are being read, or one was made for the same node just now";
      throw new MyceliumError("OVERLOADED", `Cannot copy again: ${found}; try again later`);
    }
    try {
      await this.#recordApplied();
      const info = await database.createSnapshot((index) => log.metaAt(index));
      metrics.count("mycelium_store_snapshots_total");
      const copy: Copy = { info, of, readers: new Set([from]), expiry: null };
      this.#copies.set(info.id, copy);
      this.#touch(copy);
      return copy;
    } finally {
      const nowMs = clock.monotonicMs();
      spent.add(nowMs - startedMs, nowMs);
    }
  }

  #touch(copy: Copy): void {
    const { clock, limits, onFatal } = this.#context.options;
    copy.expiry?.cancel();
    copy.expiry = clock.after(limits.snapshotKeepMs, () => this.#drop(copy).catch(onFatal));
  }

  async #drop({ expiry, info }: Copy): Promise<void> {
    expiry?.cancel();
    this.#copies.delete(info.id);
    await this.#context.options.database.releaseSnapshot(info.id);
  }
}
