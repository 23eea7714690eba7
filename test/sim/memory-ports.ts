/** The ports of a simulated node: everything is in memory, uses the simulated clock, and is watched by the checks. */

import type { NodePorts, NodeSettings } from "../../src/agent/node-ports.ts";
import { type GroupId, MyceliumError, present } from "../../src/base/index.ts";
import { CONSENSUS_SETTINGS } from "../../src/runtime/consensus/index.ts";
import { SHARD_LIMITS } from "../../src/runtime/store/index.ts";
import {
  MemoryGossip,
  MemoryLogger,
  MemoryLogStore,
  MemoryMetrics,
  MemoryServices,
  MemoryShardDatabase,
  MemoryTransport,
} from "../memory/index.ts";
import { CheckedConsensus, checkedLogStore, checkedTransport } from "./checked-ports.ts";
import type { Machine } from "./machine.ts";
import { memoryCertificates } from "./memory-certificates.ts";
import type { SimProcess } from "./process.ts";
import type { World } from "./world.ts";

/** Small, so that a snapshot needs many messages. */
const SNAPSHOT_CHUNK_BYTES = 4_096;
/** Short, so that databases are checked in every storm. Networks without clients stay idle. */
const CHECK_INTERVAL_MS = 4_000;

/** The ports of one process. `SimProcess` reads their state for the checks. */
export class MemoryPorts implements NodePorts {
  readonly clock;
  readonly logger;
  readonly metrics = new MemoryMetrics();
  readonly random;
  readonly certificates;
  readonly directory;
  readonly log;
  readonly files;
  readonly seeds;
  readonly serviceHost;
  readonly guardPath = "";
  readonly slots = null;
  readonly makeBackup = null;
  readonly checkSettings = () => undefined;
  readonly damages: string[] = [];
  readonly lastLines = () => [];
  /** The log store without the checks. */
  readonly logStore: MemoryLogStore;
  readonly shards = new Map<GroupId, MemoryShardDatabase>();
  transport: MemoryTransport | null = null;
  consensus: CheckedConsensus | null = null;
  readonly #world: World;
  readonly #machine: Machine;
  readonly #process: SimProcess;

  constructor(world: World, machine: Machine, process: SimProcess) {
    this.#world = world;
    this.#machine = machine;
    this.#process = process;
    this.clock = machine.host;
    this.logger = new MemoryLogger((line) => world.logged(machine, line));
    this.random = machine.random.fork();
    this.certificates = memoryCertificates(this.random.fork());
    this.directory = machine.directory();
    this.logStore = new MemoryLogStore(machine.logDisk, machine.host, machine);
    this.files = machine.fileDisk;
    this.serviceHost = new MemoryServices(machine.host);
    this.log = checkedLogStore(this.logStore, machine, world);
    this.seeds = world.growing?.growth.hasSeed === true ? [world.growing.seed] : [];
  }

  readonly end: NodePorts["end"] = (ending) =>
    this.#world.ended(this.#machine, this.#process, ending);

  readonly onFatal = (error: unknown) => this.#world.fatal(this.#machine, this.#process, error);

  readonly secretBytes = (sizeBytes: number) =>
    Uint8Array.from({ length: sizeBytes }, () => this.random.below(256));

  readonly makeConsensus: NodePorts["makeConsensus"] = (options) => {
    this.consensus = new CheckedConsensus(options, this.#machine, this.#world);
    return this.consensus;
  };

  readonly openTransport: NodePorts["openTransport"] = (hello) => {
    const { host, node } = this.#machine;
    const said = {
      ...{ node, wallMs: 0, ...hello() },
      get lineage() {
        return hello().lineage;
      },
    };
    this.transport = new MemoryTransport({ network: this.#world.network, host, hello: said });
    return checkedTransport(this.transport, this.#machine, this.#world);
  };

  /** In the networks of seeds UDP is blocked. From six members on, nodes then send their probes over links. */
  readonly openDatagrams: NodePorts["openDatagrams"] = () => {
    const { address, host, node } = this.#machine;
    const { network, udpPorts } = this.#world;
    return {
      start: async (receive) => {
        udpPorts?.set(address, (datagram, from) => {
          host.enter(network.delayMs(node, node), () => receive(datagram, from));
        });
      },
      send: (to, datagram) => {
        const port = udpPorts?.get(to);
        port?.(datagram, address);
        return port !== undefined;
      },
      close: () => void udpPorts?.delete(address),
    };
  };

  readonly openGossip: NodePorts["openGossip"] = () => {
    const { mesh } = present(this.#world.growing, "a network that gossips");
    return new MemoryGossip(mesh, this.#machine.node, this.#machine.host);
  };

  readonly openReleases = () => null;

  readonly renderMetrics = () => "";

  /** There is no HTTP: clients and operators call the node's components. */
  readonly openHttp: NodePorts["openHttp"] = () => ({
    listen: (_host, port) => port,
    listenLocal: () => undefined,
    secure: () => undefined,
    close: async () => undefined,
    cut: async () => undefined,
  });

  readonly process = {
    collectGarbage: () => undefined,
    dropFilePages: () => undefined,
    residentBytes: () => 0,
    cpuMs: () => 0,
  };

  readonly databases: NodePorts["databases"] = {
    of: (shard) => {
      const { host } = this.#machine;
      const timing = {
        writeMs: () => this.#machine.databaseMs(),
        readMs: () => this.#machine.databaseMs(),
        copyMs: () => this.#world.copyMs,
      };
      const database = new MemoryShardDatabase(this.#machine.shardDisk(shard), host, timing);
      this.shards.set(shard, database);
      return database;
    },
    condemn: (shard) => {
      this.#machine.shardDisk(shard).isCorrupt = true;
    },
    forgetDamaged: () => undefined,
    has: (shard) => this.#machine.shardDisks.has(shard),
    remove: (shard) => {
      this.shards.delete(shard);
      this.#machine.shardDisks.delete(shard);
    },
    forgetDropped: () => undefined,
    restore: () =>
      Promise.reject(new MyceliumError("BAD_ARGUMENT", "Cannot restore: there are no files here")),
  };
}

export function settingsOf({ plan }: World, machine: Machine): NodeSettings {
  return {
    config: machine.config(),
    view: { settings: [] },
    consensus: {
      ...CONSENSUS_SETTINGS,
      trailingEntries: plan.trailingCount,
      // As on real nodes, a replica that gets a vote finds the entries that it lacks in the leader's log.
      compactMinEntries: 1,
      electionMs: plan.electionMs,
      heartbeatMs: Math.min(100, plan.electionMs / 3),
      raft: { appendBytesMax: plan.appendBytesMax, inflightCountMax: plan.inflightCountMax },
    },
    shards: {
      ...SHARD_LIMITS,
      checkpointMs: plan.checkpointMs,
      retryMs: plan.retryMs,
      snapshotChunkBytes: SNAPSHOT_CHUNK_BYTES,
      ...(plan.clientCount > 0 && { checkIntervalMs: CHECK_INTERVAL_MS }),
    },
    saveSystemEvery: 1 + plan.trailingCount,
  };
}
