/** Builds the status of a group for tests. Node a leads, and all others have caught up, except those in `behind`. */

import {
  asLogIndex,
  asNodeId,
  asReplicaId,
  asTerm,
  type GroupId,
  nodeOfReplica,
} from "../../base/index.ts";
import { type Configuration, replicasOf } from "../../domain/raft/index.ts";
import type { GroupStatus, PeerProgress } from "../../runtime/consensus/index.ts";

export function leading(
  group: GroupId,
  current: Configuration,
  behind: readonly string[] = [],
): GroupStatus {
  const index = asLogIndex(9);
  const others = [...replicasOf(current)].filter((replica) => replica !== asReplicaId("a"));
  const peers = others.map((replica): PeerProgress => {
    const node = nodeOfReplica(replica);
    const state = behind.includes(node) ? "snapshot" : "replicate";
    return { replica, node, state, matchIndex: index, lag: 0, isActive: true };
  });
  return {
    group,
    replica: asReplicaId("a"),
    role: "leader",
    term: asTerm(1),
    leader: asNodeId("a"),
    isReady: true,
    commitIndex: index,
    appliedIndex: index,
    lastIndex: index,
    firstIndex: asLogIndex(1),
    members: [],
    isChanging: false,
    peers,
    damagedUpTo: null,
    isInstalling: false,
    installError: null,
  };
}
