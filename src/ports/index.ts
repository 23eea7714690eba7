export type { CertificateMaker } from "./certificates.ts";
export type { ChunkExchange, ChunkOrigin, PlacedChunk, WantedFile } from "./chunk-exchange.ts";
export type { AnswerNode, Answers, Component } from "./component.ts";
export type { GroupLog, Leadership, Proposal, ReplicaHost, StateMachine } from "./consensus.ts";
export type { Gossip, GossipHandler, SeedStorage } from "./discovery.ts";
export type { FileStore, PartialFile, StoredFile } from "./file-store.ts";
export type {
  Clock,
  Host,
  Labels,
  LogFields,
  Logger,
  LogLevel,
  Metrics,
  StateFiles,
  Timer,
} from "./host.ts";
export type {
  EntryKind,
  HardState,
  LogEntry,
  LogStore,
  LogWrite,
  RecoveredGroup,
  SnapshotMeta,
} from "./log-store.ts";
export type { OriginProblem, ReleaseFile, ReleaseSource } from "./release-source.ts";
export type {
  AskService,
  ServiceBacking,
  ServiceHost,
  ServiceProcess,
  ServiceProgram,
} from "./service-host.ts";
export type {
  BatchOutcome,
  CommittedBatch,
  InteractiveAnswer,
  InteractiveOpening,
  NoRepetition,
  QueryOptions,
  RequestOutcome,
  ShardDatabase,
  ShardPosition,
  SnapshotInfo,
} from "./shard-database.ts";
export type { SlotStore, SlotsView, StagedCore } from "./slot-store.ts";
export {
  type Consistency,
  OWNER,
  type ReadOptions,
  type SqlService,
  type SqlTransaction,
  type SystemService,
} from "./sql-service.ts";
export type {
  Admission,
  Datagrams,
  LinkedPeers,
  LinkStatus,
  PeerAddress,
  PeerHello,
  Transport,
  TransportHandler,
} from "./transport.ts";
