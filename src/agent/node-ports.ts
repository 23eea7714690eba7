/**
 * Everything that a node gets from outside: real disks and networks in the executable (`own-ports.ts`), simulated
 * ones in the simulator. Each component names in its constructor the few that it needs.
 */

import type { StateDirectory } from "../adapters/state/index.ts";
import type { GroupId, NodeId, Random } from "../base/index.ts";
import type { Answer, LogLine } from "../domain/api/index.ts";
import type { AssignedSettings, Config } from "../domain/config/index.ts";
import type { Grant } from "../domain/identity/index.ts";
import type { BatchContext, PagePart } from "../domain/replication/index.ts";
import type { Hello } from "../domain/wire/index.ts";
import type {
  CertificateMaker,
  Datagrams,
  FileStore,
  Gossip,
  Host,
  LogStore,
  ReleaseSource,
  SeedStorage,
  ServiceHost,
  ShardDatabase,
  SystemService,
  Transport,
} from "../ports/index.ts";
import type { Chunks } from "../runtime/chunks/index.ts";
import type { Consensus, ConsensusOptions, ConsensusSettings } from "../runtime/consensus/index.ts";
import type { Liveness } from "../runtime/liveness/index.ts";
import type { Membership } from "../runtime/membership/index.ts";
import type { ShardLimits } from "../runtime/store/index.ts";
import type { Admission } from "./admission.ts";
import type { Clocks } from "./clocks.ts";
import type { Readiness } from "./http/api.ts";
import type { HttpHandlers, HttpServer } from "./http/http-server.ts";
import type { OwnProcess } from "./idle-trim.ts";
import type { Links } from "./links.ts";
import type { Members } from "./members.ts";
import type { Place, Presence } from "./presence.ts";
import type { RaftGroups } from "./raft-groups.ts";
import type { RunningNode } from "./running-node.ts";
import type { ShardKeeper } from "./shards/shard-keeper.ts";
import type { ShardServices } from "./shards/shard-services.ts";
import type { Store } from "./shards/store.ts";
import type { NodeState } from "./state/node-state.ts";
import type { OwnSlots } from "./updates/slots.ts";

/** Why a node stops, and what its process does next. */
export type Ending =
  /** `restart` continues with the same log and databases, `switch` with another version of the program. */
  | { readonly kind: "stop" | "restart" | "switch" }
  /** `mayReturn`: no other member has confirmed that this one left. */
  | { readonly kind: "leave"; readonly mayReturn: boolean; readonly wipe: boolean }
  /** Continues alone without these nodes, after `mycelium recover`. */
  | { readonly kind: "begin anew"; readonly lost: readonly NodeId[] }
  /** The process ends with this error. */
  | { readonly kind: "fail"; readonly error: unknown };

export type NodeDirectory = Pick<
  StateDirectory,
  "file" | "freeBytes" | "isInPlace" | "path" | "read" | "write"
>;

/** The databases of the shards on this node. */
export interface Databases {
  /** Creates the object without opening the database. */
  of(shard: GroupId): ShardDatabase;
  has(shard: GroupId): boolean;
  /** Marks a database as damaged, so that the next start fills an empty one from the log. */
  condemn(shard: GroupId, reason: string): void;
  /** Removes the damaged copy that was set aside, because its content is complete elsewhere. */
  forgetDamaged(shard: GroupId): void;
  /**
   * Removes the database of a shard that left this node. If the shard was dropped, the last copies are kept for a
   * day.
   */
  remove(shard: GroupId, isDropped: boolean): void;
  /** Removes expired copies of dropped shards, or all of them if the disk is nearly full. */
  forgetDropped(isRoomNeeded: boolean): void;
  /** On the leader: opens a batch that replaces the shard's content by that of a file from `mycelium restore`. */
  restore(shard: GroupId, context: BatchContext, file: string): Promise<PagePart>;
}

export interface NodePorts extends Host {
  /** Random numbers that must not be used for secrets. */
  readonly random: Random;
  readonly secretBytes: (sizeBytes: number) => Uint8Array;
  readonly certificates: CertificateMaker;
  readonly directory: NodeDirectory;
  readonly log: LogStore;
  readonly databases: Databases;
  /** The files that this node stores for the network. */
  readonly files: FileStore;
  /** Path of the native guard that every SQLite connection loads. */
  readonly guardPath: string;
  /** `hello` returns what this node tells its peers about itself; called for each handshake. */
  readonly openTransport: (hello: () => Omit<Hello, "wallMs">) => Transport;
  /** Opens a UDP socket on the port number that links use. */
  readonly openDatagrams: (port: number) => Datagrams;
  /** `allows` decides whether a node may take part. */
  readonly openGossip: (port: number, allows: (node: NodeId) => boolean) => Gossip;
  /** The seeds, in the order in which they are read. */
  readonly seeds: readonly SeedStorage[];
  /** Opens the source of releases; null if no publisher is trusted. */
  readonly openReleases: (
    readFromNetwork: (path: string) => Promise<Uint8Array | null>,
  ) => ReleaseSource | null;
  /** Null if the launcher did not start this process. */
  readonly slots: OwnSlots | null;
  /** Makes a backup at BACKUP_URL and resolves with null or the reason why it failed. Null if BACKUP_URL is not set. */
  readonly makeBackup: (() => Promise<string | null>) | null;
  /** Throws BAD_CONFIG if this node cannot run with these settings of the network. */
  readonly checkSettings: (assigned: AssignedSettings) => unknown;
  /** The last lines of this node's log, after the one with this number. */
  readonly lastLines: (after: number) => readonly LogLine[];
  /** The metrics in Prometheus' text format. */
  readonly renderMetrics: () => string;
  readonly openHttp: (
    handlers: HttpHandlers,
  ) => Pick<HttpServer, "close" | "cut" | "listen" | "listenLocal" | "secure">;
  readonly process: OwnProcess;
  readonly serviceHost: ServiceHost;
  /** Damage that was found since the process started, one line each. A version on trial is reverted for it. */
  readonly damages: string[];
  /** Stops the node. */
  readonly end: (ending: Ending) => void;
  /** Ends the process after a bug or a broken disk. */
  readonly onFatal: (error: unknown) => void;
  /** The simulator replaces this to check what happens between log and replicas. */
  readonly makeConsensus: (options: ConsensusOptions) => Consensus;
}

export interface NodeSettings {
  readonly config: Config;
  /** The settings as `mycelium config` shows them. */
  readonly view: Answer<"GET /v1/config">;
  readonly consensus: ConsensusSettings;
  readonly shards: ShardLimits;
  /** See `SystemOptions.saveEvery`. */
  readonly saveSystemEvery?: number;
}

/** Rights of other nodes. `Members` implements this with the member list. */
export interface Rights {
  admit: Parameters<Transport["start"]>[0]["admit"];
  mayLead(node: NodeId): boolean;
  isRemoving(node: NodeId): boolean;
  isValidator(node: NodeId): boolean;
  /** See `Membership`. */
  isParted(node: NodeId): boolean;
}

interface NodeParts {
  readonly self: NodeId;
  readonly rights: Rights;
  /** Null in simulated networks with a fixed set of members. */
  readonly roster: { readonly state: NodeState; readonly members: Members } | null;
  readonly config: Config;
  readonly settings: NodeSettings;
  readonly state: NodeState;
  /** This node's own verified grant. */
  readonly grant: Grant;
  readonly node: RunningNode;
  readonly place: Place;
  readonly transport: Transport;
  readonly members: Members;
  readonly membership: Membership;
  readonly clocks: Clocks;
  readonly consensus: Consensus;
  readonly links: Links;
  /** Null in simulated networks whose nodes have no keys. */
  readonly liveness: Liveness | null;
  readonly raft: RaftGroups;
  readonly store: Store;
  readonly keeper: ShardKeeper;
  readonly system: SystemService;
  readonly admission: Admission;
  readonly readiness: Readiness;
  readonly shards: ShardServices;
  readonly presence: Presence;
  readonly chunks: Chunks;
}

/** Selects ports and parts by name, for the constructor of a component. */
export type Needs<Name extends keyof (NodePorts & NodeParts)> = Pick<NodePorts & NodeParts, Name>;
