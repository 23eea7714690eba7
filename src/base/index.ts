export { fromBase58, toBase58 } from "./base58.ts";
export {
  compareBytes,
  concatBytes,
  EMPTY_BYTES,
  equalBytes,
  freeBytes,
  fromBase64Url,
  fromHex,
  fromUtf8,
  lenientUtf8,
  readAtMost,
  readPieces,
  sha256,
  sha256Hex,
  toBase64Url,
  toHex,
  Utf8Text,
  utf8,
} from "./bytes.ts";
export {
  assert,
  ERROR_CODES,
  type ErrorCode,
  type ErrorDetails,
  errorCodeOf,
  InvariantError,
  MyceliumError,
  messageOf,
  obstacleOf,
  present,
  reasonOf,
  unlessMalformed,
  unlessRefused,
  unreachable,
} from "./errors.ts";
export {
  asGroupId,
  asLogIndex,
  asNetworkId,
  asNodeId,
  asReplicaId,
  asRequestId,
  asTerm,
  calledNode,
  type GroupId,
  type LogIndex,
  type NetworkId,
  type NodeId,
  nodeOfReplica,
  type ReplicaId,
  type RequestId,
  replicaOfNode,
  shortId,
  type Term,
} from "./ids.ts";
export {
  BoundedQueue,
  isLoopback,
  oldestOfCrowd,
  QUICK_TLS,
  RateLimit,
  SharedRoom,
  SpentTime,
  sourceOf,
  Turns,
  turnsOn,
} from "./limits.ts";
export { type Random, SeededRandom } from "./random.ts";
export { readableLine } from "./readable-line.ts";
export {
  type AskHttp,
  decodeAnswer,
  decodeRequest,
  encodeAnswer,
  encodeRequest,
  OpenBodies,
  type RelayedRequest,
  restOf,
  splitHead,
  withHead,
} from "./relayed-http.ts";
export { CLOSED_SILENTLY, type Closing, readSocket, SocketStream } from "./relayed-socket.ts";
export { remembered } from "./remembered.ts";
export {
  AppliedIndex,
  calledBack,
  hasVanished,
  isRetried,
  LEADERS_LOST_MAX,
  LeaderSearch,
  mayHaveRun,
} from "./replica-waits.ts";
export { Rounds, type RoundsHost, untilTurnMs } from "./rounds.ts";
export { formatDurationMs, formatSizeBytes, parseDurationMs, parseSizeBytes } from "./units.ts";
export { compareVersions, versionNumbers } from "./versions.ts";
