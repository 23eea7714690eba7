/** Opens this node's replicas of shards, from its log and disk. */

import {
  asLogIndex,
  errorCodeOf,
  type GroupId,
  type LogIndex,
  messageOf,
  type NodeId,
  nodeOfReplica,
  present,
  replicaOfNode,
} from "../../base/index.ts";
import { BOOTSTRAP_INDEX, EMPTY_CONFIGURATION, replicasOf } from "../../domain/raft/index.ts";
import { plainProgram } from "../../domain/sql/index.ts";
import { witnessesAmong } from "../../domain/system/index.ts";
import type { GroupLog, ShardDatabase } from "../../ports/index.ts";
import type { Consensus } from "../../runtime/consensus/index.ts";
import {
  type Refill,
  Shard,
  type ShardOptions,
  type StoreStatus,
} from "../../runtime/store/index.ts";
import { installedOf, SavedState, System } from "../../runtime/system/index.ts";
import { SYSTEM } from "../groups.ts";
import type { Needs } from "../node-ports.ts";
import { replicaLifeOf } from "../state/node-state.ts";

export type ReplicaParts = Needs<
  "clock" | "damages" | "databases" | "directory" | "end" | "logger"
> &
  Needs<"metrics" | "onFatal" | "secretBytes" | "clocks" | "consensus" | "links" | "node"> &
  Needs<"rights" | "self" | "settings" | "transport">;

/** An open replica of any kind. */
export interface OpenReplica {
  readonly id: GroupId;
  readonly answerer: Pick<Shard | System, "handle" | "stop">;
  status(): StoreStatus;
  sizeBytes(): Promise<number>;
  /** Resolves once this replica has everything that was committed before. Rejects with NO_QUORUM. */
  bringUp(timeoutMs?: number): Promise<unknown>;
}

/** A shard with users' data. */
export interface OpenShard extends OpenReplica {
  readonly shard: Shard;
  readonly database: ShardDatabase;
}

/** Shard `system` with the network's own records. */
export interface OpenSystem extends OpenReplica {
  readonly system: System;
}

const LOST = {
  what: "the network's own records are missing on this node",
  why: "their files were damaged, and the log does not reach back to the beginning",
  todo: "nothing, if other validators can be reached: this node gets the records from them",
};

function apart(nodes: readonly string[]) {
  return {
    what: `the network's own records on ${nodes.join(" and ")} differ from those of other validators`,
    why: "a validator gave them different ones, or a file was damaged",
    todo:
      `run \`mycelium leave --wipe\` on ${nodes.join(" or ")}, and let it join again with a new token; if ` +
      "`mycelium logs` names a leader that you do not trust, remove that node first",
  };
}

/** Why a database has less than the log expects. */
const EMPTY_REASON = "it was damaged and emptied before";

export async function openSystem(
  parts: ReplicaParts,
  { members, state }: NonNullable<Needs<"roster">["roster"]>,
): Promise<OpenSystem> {
  const { clock, consensus, directory, logger, node, onFatal, self, settings, transport } = parts;
  const { saveSystemEvery: saveEvery } = settings;
  const saved = new SavedState(directory);
  if (saved.damage !== null) {
    logger.error("state of shard system damaged", { reason: saved.damage });
  }
  let opened: System | null = null;
  await consensus.open({
    group: SYSTEM,
    replica: replicaOfNode(self, replicaLifeOf(directory)),
    installed: installedOf(saved),
    appliedIndex: saved.found?.meta.index ?? asLogIndex(0),
    makeStateMachine: (log) => {
      const options = {
        ...{ group: SYSTEM, network: state.network, key: state.key, log, files: directory },
        ...{ clock, logger, onFatal, peers: transport },
        ...surroundingsOf(SYSTEM, parts),
        ...(saveEvery === undefined ? {} : { saveEvery }),
        onApplied: () => node.systemChanged(),
        witnesses: () => witnessesAmong(members.list.members(), self),
      };
      opened = new System(options, saved);
      return opened.stateMachine;
    },
  });
  const system: System = present<System>(opened, "a shard that consensus opened");
  return {
    id: SYSTEM,
    system,
    answerer: system,
    status: () => {
      const { appliedIndex, differing } = system.status();
      const isLost = lacksState(consensus, SYSTEM, appliedIndex);
      return {
        ...{ appliedIndex, receivedIndex: appliedIndex },
        ...{ resyncing: isLost, readOnly: isLost ? LOST.what : null },
        problems: [
          ...(isLost ? [LOST] : []),
          ...(differing.length > 0 ? [apart(differing.map((one) => members.nameOf(one)))] : []),
        ],
      };
    },
    sizeBytes: async () => system.status().sizeBytes,
    bringUp: () => members.bringUp(),
  };
}

/** Opens this node's replica of a shard. `OpenGroup` explains `isBack`. */
export async function openShard(
  group: GroupId,
  parts: ReplicaParts,
  isBack: boolean,
): Promise<OpenShard> {
  const { consensus, damages, databases, directory, logger, self, settings } = parts;
  const database = databases.of(group);
  let damage = null as string | null;
  const position = await database.open().catch((error) => {
    if (errorCodeOf(error) !== "STATE_CORRUPT") throw error;
    damage = messageOf(error);
    // Empty, it is filled again below.
    return database.reset();
  });
  let opened: Shard | null = null;
  await consensus.open({
    group,
    replica: replicaOfNode(self, replicaLifeOf(directory)),
    ...{ installed: position.installed, appliedIndex: position.appliedIndex, isBack },
    makeStateMachine: (log) => {
      opened = new Shard(shardOptions(group, parts, database, log), position);
      return opened.loop;
    },
  });
  const shard: Shard = present<Shard>(opened, "a shard that consensus opened");
  if (damage !== null) {
    damages.push(`the database of ${group} is damaged: ${damage}`);
    logger.error("database damaged, it is filled anew", { shard: group, reason: damage });
  }
  const from = refillFrom(consensus, group, self);
  const isEmptied = damage !== null || lacksState(consensus, group, position.appliedIndex);
  if (from !== "nothing") databases.forgetDamaged(group);
  if (isEmptied && from === "nothing") shard.loop.keepDamaged(damage ?? EMPTY_REASON);
  else if (damage !== null && from === "copy") void shard.loop.resync(damage);
  const strong = { role: "system", consistency: { level: "strong" } } as const;
  return {
    ...{ id: group, answerer: shard, shard, database },
    status: () => shard.loop.status(),
    sizeBytes: () => database.sizeBytes(),
    bringUp: (deadlineMs = settings.config.readTimeoutMs) =>
      shard.service.read(plainProgram(), { ...strong, deadlineMs }),
  };
}

function shardOptions(
  group: GroupId,
  parts: ReplicaParts,
  database: ShardDatabase,
  log: GroupLog,
): ShardOptions {
  const { clock, databases, end, logger, metrics, onFatal, secretBytes } = parts;
  const { consensus, rights, self, settings, transport } = parts;
  return {
    ...{ database, limits: settings.shards, log },
    ...{ shard: group, clock, logger, metrics, onFatal, entropy: secretBytes, peers: transport },
    authority: { node: self, mayWrite: (author) => rights.isValidator(author) },
    replicaNodes: () => otherReplicas(consensus, group, self),
    refill: (reason) => {
      const from = refillFrom(consensus, group, self);
      if (from !== "log") return from;
      databases.condemn(group, reason);
      logger.error("database damaged, it is filled from the log", { reason });
      end({ kind: "restart" });
      return from;
    },
    makeRoom: () => databases.forgetDropped(true),
    ...surroundingsOf(group, parts),
    onApplied: () => {},
  };
}

/** Gives a replica the facts that it needs about other nodes and their clocks. */
function surroundingsOf(group: GroupId, { clocks, consensus, links }: ReplicaParts) {
  return {
    clockOffMs: () => clocks.aheadOfAllMs(),
    aheadMs: (peer: NodeId, timeMs: number) => clocks.peerAheadMs(peer, timeMs),
    quorumUnseenMs: () => {
      const configuration = consensus.configuration(group);
      return configuration === null ? 0 : links.quorumUnseenMs(configuration);
    },
  };
}

function otherReplicas(consensus: Consensus, group: GroupId, self: NodeId): readonly NodeId[] {
  const replicas = replicasOf(consensus.configuration(group) ?? EMPTY_CONFIGURATION);
  return [...replicas].map(nodeOfReplica).filter((node) => node !== self);
}

/**
 * From what a damaged database can be restored; see `Refill`. A replica that does not know its group's members yet is
 * not the only one.
 */
function refillFrom(consensus: Consensus, group: GroupId, self: NodeId): Refill {
  const status = consensus.groupStatus(group);
  const isAlone = otherReplicas(consensus, group, self).length === 0;
  if (status === null || status.members.length === 0 || !isAlone) return "copy";
  const isWhole = status.firstIndex <= BOOTSTRAP_INDEX + 1 && status.damagedUpTo === null;
  return isWhole ? "log" : "nothing";
}

/** Whether the log has already dropped entries that this replica has not applied. */
function lacksState(consensus: Consensus, group: GroupId, applied: LogIndex): boolean {
  const first = consensus.groupStatus(group)?.firstIndex ?? 0;
  return first > BOOTSTRAP_INDEX + 1 && applied < first - 1;
}
