/**
 * The real ports of a node: this machine's disk, clock, sockets and processes. Opened anew for each start of the
 * node.
 */

import { randomBytes, randomInt } from "node:crypto";
import { basename } from "node:path";
import { webCertificates } from "../adapters/certificates/index.ts";
import { FileDirectory } from "../adapters/files/index.ts";
import {
  boundAccepts,
  boundReads,
  collectGarbage,
  dropFilePages,
  type PrometheusMetrics,
  tellOfTlsOn,
} from "../adapters/host/index.ts";
import { Libp2pGossip } from "../adapters/libp2p/index.ts";
import { LinkTransport } from "../adapters/link/index.ts";
import { SegmentLogStore } from "../adapters/log/index.ts";
import { releaseSource } from "../adapters/release/index.ts";
import { seedStorageOf } from "../adapters/seed/index.ts";
import { ConfinedServices } from "../adapters/services/index.ts";
import { WorkerHost } from "../adapters/sqlite/index.ts";
import type { StateDirectory } from "../adapters/state/index.ts";
import { UdpDatagrams } from "../adapters/udp/index.ts";
import { MyceliumError, messageOf, SeededRandom, utf8 } from "../base/index.ts";
import { BUILT_AT_MS, TRUSTED_ROOT } from "../domain/api/index.ts";
import type { Config } from "../domain/config/index.ts";
import type { Logger, ReleaseSource } from "../ports/index.ts";
import { Consensus } from "../runtime/consensus/index.ts";
import { SEED_BYTES_MAX } from "../runtime/discovery/index.ts";
import { scratchFileOf } from "./copies/scratch-file.ts";
import { HttpServer } from "./http/http-server.ts";
import { isolationKeys } from "./isolation-key.ts";
import type { NodePorts } from "./node-ports.ts";
import { linkLimits } from "./settings.ts";
import { guardFile, SqliteDatabases } from "./state/databases.ts";
import type { NodeState } from "./state/node-state.ts";

const SEED_TIMEOUT_MS = 10_000;

/** Parts that the process keeps when its node restarts. */
export interface Host
  extends Pick<NodePorts, "clock" | "damages" | "lastLines" | "logger" | "onFatal" | "slots"> {
  readonly metrics: PrometheusMetrics;
}

export async function openPorts(
  config: Config,
  host: Host,
  directory: StateDirectory,
  state: NodeState,
  life: Pick<NodePorts, "checkSettings" | "end" | "makeBackup"> & {
    /** Called when the writer hangs in a statement that only the end of this process can stop. */
    readonly onWriterStuck: (error: MyceliumError) => void;
  },
) {
  const { clock, logger, metrics } = host;
  const { key, network } = state;
  const random = new SeededRandom(randomInt(2 ** 32 - 1));
  const workers = new WorkerHost(clock, life.onWriterStuck);
  const guardPath = await guardFile(directory);
  boundAccepts(guardPath);
  boundReads(guardPath);
  const onDisk = { config, directory, guardPath, logger, network: network.id, workers };
  const ports: NodePorts = {
    ...host,
    ...{ ...life, directory, guardPath, random },
    secretBytes: (sizeBytes) => new Uint8Array(randomBytes(sizeBytes)),
    log: new SegmentLogStore({ directory: directory.file("log") }),
    databases: new SqliteDatabases(onDisk),
    files: new FileDirectory(directory.file("files"), (name) =>
      scratchFileOf(config.state, basename(name)),
    ),
    openTransport: (hello) =>
      new LinkTransport({
        ...{ key, host: config.host, port: config.p2pPort, hello },
        isolationKeys: () => isolationKeys(directory, state.isolationKey, clock.wallMs()),
        ...{ clock, logger, metrics, random: random.fork(), limits: linkLimits(config) },
      }),
    openDatagrams: (port) => new UdpDatagrams(config.host, port),
    openGossip: (port, allows) =>
      new Libp2pGossip({
        ...{ key, networkId: network.id, isolationKey: state.isolationKey, allows },
        ...{ host: config.host, port, mdns: config.mdns },
        ...{ clock, logger, metrics, random: random.fork() },
      }),
    seeds: config.seeds.map((place) =>
      seedStorageOf(place, { sizeBytesMax: SEED_BYTES_MAX, timeoutMs: SEED_TIMEOUT_MS }),
    ),
    openReleases: (readFromNetwork) => openReleases(config, directory, logger, readFromNetwork),
    renderMetrics: () => metrics.render(),
    certificates: webCertificates,
    openHttp: (handlers) =>
      new HttpServer(handlers, { clock, logger, metrics }, (port) => tellOfTlsOn(port, guardPath)),
    process: {
      ...{ collectGarbage, dropFilePages },
      residentBytes: () => process.memoryUsage.rss(),
      cpuMs: () => {
        const { user, system } = process.cpuUsage();
        return (user + system) / 1_000;
      },
    },
    serviceHost: new ConfinedServices(guardPath),
    makeConsensus: (options) => new Consensus(options),
  };
  return { ports, close: () => workers.close() };
}

/** Null if this node trusts no publisher. An unusable root is logged and only turns off updates. */
function openReleases(
  config: Config,
  directory: StateDirectory,
  logger: Logger,
  readFromNetwork: (path: string) => Promise<Uint8Array | null>,
): ReleaseSource | null {
  try {
    const trustedRoot = readTrustedRoot(config, directory);
    if (trustedRoot === null) return null;
    return releaseSource({
      directory: directory.file("update"),
      channel: config.updateChannel,
      trustedRoot,
      builtAtMs: BUILT_AT_MS,
      url: config.updateUrl,
      readFromNetwork,
    });
  } catch (error) {
    if (!(error instanceof MyceliumError)) throw error;
    logger.error("updates are off: the trusted root cannot be used", {
      reason: messageOf(error),
    });
    return null;
  }
}

/** The root from UPDATE_ROOT, else the one in this build. */
function readTrustedRoot({ updateRoot }: Config, directory: StateDirectory): Uint8Array | null {
  if (updateRoot === null) return TRUSTED_ROOT === null ? null : utf8(TRUSTED_ROOT);
  const content = directory.read(updateRoot);
  if (content !== null) return content;
  const message = `Cannot read UPDATE_ROOT: there is no file ${directory.file(updateRoot)}`;
  throw new MyceliumError("BAD_CONFIG", message);
}
