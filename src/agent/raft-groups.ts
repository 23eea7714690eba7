/**
 * The node's log and its Raft groups. Everything that this node promised as a replica must be in the log. If the log
 * is lost or outdated, the node must not continue as the same replica.
 */

import { type GroupId, MyceliumError, type NodeId, nodeOfReplica, utf8 } from "../base/index.ts";
import {
  fault,
  type GroupStatus as GroupView,
  notice,
  type Problem,
  type Status,
} from "../domain/api/index.ts";
import { nameOfShard } from "../domain/system/index.ts";
import type { Component, PeerHello } from "../ports/index.ts";
import {
  type Consensus,
  type GroupStatus,
  PROMISES_CHANNEL,
  RAFT_CHANNEL,
} from "../runtime/consensus/index.ts";
import { FIRST_GROUPS, MAIN } from "./groups.ts";
import type { Needs } from "./node-ports.ts";
import { forgottenReason, noteForgotten } from "./state/node-state.ts";

const CONTEXT_MAX = 2 ** 32;
/** Advice for a lost quorum. It must not name a command that needs a quorum. */
const QUORUM_LOST_TODO =
  "start the missing nodes, or mend the network between them; if they are gone for good, `mycelium recover` goes on " +
  "without them";

type Parts = Needs<"clock" | "damages" | "directory" | "end" | "log" | "logger" | "makeConsensus"> &
  Needs<
    "metrics" | "onFatal" | "random" | "roster" | "rights" | "self" | "settings" | "transport"
  > & {
    readonly isLinked: (node: NodeId) => boolean;
  };

export class RaftGroups implements Component {
  readonly name = "raft";
  readonly consensus: Consensus;
  readonly #parts: Parts;

  constructor(parts: Parts) {
    const { clock, log, logger, metrics, random, rights, self, settings, transport } = parts;
    this.#parts = parts;
    this.consensus = parts.makeConsensus({
      ...{ node: self, clock, logger, metrics, settings: settings.consensus, transport },
      ...{ random: random.fork(), firstContext: random.below(CONTEXT_MAX), logStore: log },
      // Simulated networks with fixed members have no keys.
      secret: parts.roster?.state.key.seed ?? utf8(self),
      mayVote: (node) => rights.mayLead(node),
      isRemoving: (node) => rights.isRemoving(node),
      onFailure: (error) => this.#logFailed(error),
      onForgotten: (error) => this.#hasForgotten(error),
    });
  }

  readonly receives = {
    [RAFT_CHANNEL]: (from: NodeId, payload: Uint8Array) => this.consensus.receive(from, payload),
    [PROMISES_CHANNEL]: (from: NodeId, payload: Uint8Array) =>
      this.consensus.promises.receive(from, payload),
  };

  /** Opens the log. If it has lost promises of this node, throws an error for which `isLogLost` is true. */
  async start(): Promise<void> {
    const { directory, log } = this.#parts;
    const forgotten = forgottenReason(directory);
    if (forgotten !== null) throw logLost(new MyceliumError("STATE_CORRUPT", forgotten));
    try {
      const recovered = await this.consensus.start();
      const held = new Set(recovered.map(({ group }) => group));
      const groups = this.#parts.roster === null ? [MAIN] : FIRST_GROUPS;
      const gone = groups.find((group) => !held.has(group));
      if (gone === undefined) return;
      await log.close();
      throw logGone(directory.file("log"), gone);
    } catch (error) {
      const isCorrupt = error instanceof MyceliumError && error.code === "STATE_CORRUPT";
      throw isCorrupt ? logLost(error) : error;
    }
  }

  async stop(): Promise<void> {
    await this.consensus.stop();
    await this.#parts.log.close();
  }

  linkUp({ instance, node }: PeerHello): void {
    this.consensus.linkUp(node, instance);
  }

  linkDown(node: NodeId): void {
    this.consensus.linkDown(node);
  }

  /** Whether `system` and `main` have a leader, as far as this node knows. */
  get isLed(): boolean {
    return FIRST_GROUPS.every((group) => Boolean(this.consensus.groupStatus(group)?.leader));
  }

  /** The number of entries in all logs so far. */
  get entryCount(): number {
    return this.consensus.status().groups.reduce((sum, { lastIndex }) => sum + lastIndex, 0);
  }

  /** The weight of a node's vote in `main`; 0 if it has none. */
  weightOf(node: NodeId): number {
    const { outgoing = [], voters = [] } = this.consensus.configuration(MAIN) ?? {};
    const own = [...voters, ...outgoing].find(({ replica }) => nodeOfReplica(replica) === node);
    return own?.weight ?? 0;
  }

  status(): Pick<Status, "raft"> {
    const { groups } = this.consensus.status();
    const main = groups.find(({ group }) => group === MAIN);
    return {
      raft: {
        leader: main?.leader ?? null,
        term: main?.term ?? 0,
        groups: groups.map(groupView),
      },
    };
  }

  problems(): readonly Problem[] {
    const { failure, groups } = this.consensus.status();
    // A removed node reaches nobody; that is reported elsewhere.
    const isExpelled = this.#parts.roster?.members.expelledBy() !== undefined;
    const found = [
      ...(isExpelled ? [] : this.#voterProblems(groups)),
      ...groups.flatMap(replicaProblems),
    ];
    if (failure === null) return found;
    return [
      fault(
        "this node no longer takes part in consensus",
        failure.message,
        "make room on the disk or replace it, then restart the node",
      ),
      ...found,
    ];
  }

  gauge(): void {
    const { metrics } = this.#parts;
    for (const { group, ...status } of this.consensus.status().groups) {
      const gauges = {
        mycelium_raft_term: status.term,
        mycelium_raft_first_index: status.firstIndex,
        mycelium_raft_commit_index: status.commitIndex,
        mycelium_raft_applied_index: status.appliedIndex,
        mycelium_raft_is_leader: status.role === "leader" ? 1 : 0,
        mycelium_raft_has_leader: status.leader === null ? 0 : 1,
      };
      for (const [name, value] of Object.entries(gauges)) metrics.gauge(name, value, { group });
    }
  }

  /** Restarts the node after an error of the log: damaged parts are found and dropped when the log is opened again. */
  #logFailed(error: MyceliumError): void {
    const { damages, end, logger } = this.#parts;
    if (error.code !== "DISK_FULL") damages.push(`the log has failed: ${error.message}`);
    logger.error("log failed, it is opened again", { reason: error.message });
    end({ kind: "restart" });
  }

  /** The state on disk is older than this node's promises, so it restarts as an empty replica. */
  #hasForgotten(error: MyceliumError): void {
    const { directory, end, onFatal } = this.#parts;
    try {
      noteForgotten(directory, error.message);
      end({ kind: "restart" });
    } catch (cause) {
      // Not thrown here, where a peer's message is being handled: the peer is not at fault.
      onFatal(cause);
    }
  }

  /** Reports each problem once, because usually all shards have the same voters and the same problem. */
  #voterProblems(groups: readonly GroupStatus[]): readonly Problem[] {
    const leaderless = groups.filter(({ leader }) => leader === null);
    const [first] = leaderless;
    if (first !== undefined) {
      const subject =
        leaderless.length === groups.length ? "the network" : `shard ${nameOfShard(first.group)}`;
      const what = `${subject} has no leader: writes and strong reads are refused`;
      return [fault(what, ...this.#whyLeaderless(first))];
    }
    const isOfTwo = groups.some(
      ({ group, members }) =>
        FIRST_GROUPS.includes(group) && members.filter(({ weight }) => weight > 0).length === 2,
    );
    if (!isOfTwo) return [];
    return [
      notice(
        "only two nodes vote",
        "the loss of either stops writes (and loses nothing)",
        this.#parts.roster?.members.howToAddVoter() ?? "add a third node",
      ),
    ];
  }

  /** Why a group has no leader, and what to do. */
  #whyLeaderless({ group, members }: GroupStatus): [string, string] {
    const votes = (of: typeof members) => of.reduce((sum, { weight }) => sum + weight, 0);
    const total = votes(members);
    const reached = votes(members.filter(({ node }) => this.#parts.isLinked(node)));
    if (members.length === 0 && !FIRST_GROUPS.includes(group)) {
      return [
        "this node is to hold it, but has not got it from another node yet",
        `wait a moment; else ${shardLostTodo(group)}`,
      ];
    }
    if (members.length === 0) {
      return [
        "this node does not know the members yet, because their leader has not reached it",
        "wait a moment after a join; else check that the other nodes run and can reach this one, and with `mycelium doctor` this clock",
      ];
    }
    if (2 * reached > total) {
      const { directory, settings } = this.#parts;
      if (directory.freeBytes() < settings.config.diskReserveBytes) {
        return [
          "this node's disk is full, so that it can neither vote nor lead",
          "free some space on it; the node then goes on by itself",
        ];
      }
      return [
        `the nodes are electing one: those that can be reached from here have ${reached} of ${total} votes, which is enough`,
        "wait a moment; if it does not change, look at `mycelium logs` of this node and the others",
      ];
    }
    return [
      `the nodes that can be reached from here have ${reached} of ${total} votes, and it takes more than half`,
      FIRST_GROUPS.includes(group) ? QUORUM_LOST_TODO : shardLostTodo(group),
    ];
  }
}

/** Advice for a shard that is lost while the others work. `mycelium recover` does not help then. */
function shardLostTodo(group: GroupId): string {
  const name = nameOfShard(group);
  return (
    `start the nodes that hold it: \`mycelium shard list\` names them; if those that had its data are gone for good, ` +
    `\`mycelium shard drop ${name} --yes\` gives it up, and a backup brings it back`
  );
}

function replicaProblems(status: GroupStatus): readonly Problem[] {
  const { damagedUpTo, group, installError } = status;
  const problems: Problem[] = [];
  if (damagedUpTo !== null) {
    problems.push(
      notice(
        `${group}: this replica does not vote yet`,
        `damaged log entries up to ${damagedUpTo} were dropped and are being fetched again`,
        "nothing, while another replica is reachable; check this machine's disk",
      ),
    );
  }
  if (installError !== null) {
    const what = `${group}: a snapshot could not be installed`;
    problems.push(fault(what, installError, "solve that problem; the node tries again"));
  }
  return problems;
}

function groupView(status: GroupStatus): GroupView {
  const leads = status.role === "leader";
  return {
    id: nameOfShard(status.group),
    role: status.role === "preCandidate" ? "candidate" : status.role,
    leader: status.leader,
    term: status.term,
    commit: status.commitIndex,
    applied: status.appliedIndex,
    last: status.lastIndex,
    replicas: status.members.map((member) => {
      const progress = status.peers.find((peer) => peer.replica === member.replica);
      const own = member.replica === status.replica;
      return {
        node: member.node,
        weight: member.weight,
        voter: member.weight > 0,
        match: own ? status.lastIndex : leads ? (progress?.matchIndex ?? null) : null,
        lag: own ? 0 : leads ? (progress?.lag ?? null) : null,
      };
    }),
  };
}

/**
 * The error for a missing log. The log is created before the node, so it did exist. With an empty one, this replica
 * would forget its votes and acknowledgements, and acknowledged writes could be lost.
 */
function logGone(path: string, group: GroupId): MyceliumError {
  return new MyceliumError(
    "STATE_CORRUPT",
    `Cannot run: the log in ${path} holds nothing of shard ${group}, though this node had a replica of it; restore ` +
      "the directory, or remove this node from the network and let it join anew from an empty one",
  );
}

function logLost(cause: MyceliumError): MyceliumError {
  return new MyceliumError(cause.code, cause.message, { cause, details: { logLost: true } });
}

/** Whether a start failed because the disk no longer has everything that this node promised as a replica. */
export function isLogLost(error: unknown): error is MyceliumError {
  return error instanceof MyceliumError && error.details["logLost"] === true;
}
