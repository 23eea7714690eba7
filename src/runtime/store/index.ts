export { type Refill, SHARD_LIMITS, type ShardLimits, type ShardOptions } from "./options.ts";
export { nameOf } from "./router.ts";
export {
  decodeSnapshotInfo,
  groupOfMethod,
  methodOf,
  notForPeers,
  requestsOfPeer,
} from "./rpc.ts";
export { Shard } from "./shard.ts";
export type { StoreStatus } from "./shard-context.ts";
export {
  ReadTransaction,
  transactionClosed,
} from "./transactions/interactive-transaction.ts";
