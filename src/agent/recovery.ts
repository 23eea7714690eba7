/**
 * `mycelium recover`: after a quorum is lost for good, finds out what the remaining nodes have, and lets one of them
 * continue alone.
 */

import type { StateDirectory } from "../adapters/state/index.ts";
import {
  asLogIndex,
  asTerm,
  EMPTY_BYTES,
  type GroupId,
  MyceliumError,
  type NodeId,
  nodeOfReplica,
  present,
  replicaOfNode,
  unlessRefused,
} from "../base/index.ts";
import type { Question, RecoverySurvey } from "../domain/api/index.ts";
import { hasQuorum } from "../domain/raft/index.ts";
import {
  type LogPosition,
  memberListCodec,
  type RecoveryStep,
  recoveryStep,
  type Standing,
  standingCodec,
} from "../domain/system/index.ts";
import type { Answers, Component } from "../ports/index.ts";
import { beginAnew, SavedState } from "../runtime/system/index.ts";
import { FIRST_GROUPS, MAIN, SYSTEM } from "./groups.ts";
import { STANDING_METHOD } from "./members.ts";
import type { Needs } from "./node-ports.ts";
import { withLog } from "./state/init.ts";
import { MEMBERS_FILE, type NodeState, noteForgotten, replicaLifeOf } from "./state/node-state.ts";

const ASK_TIMEOUT_MS = 4_000;
/** The first group decides, because it has the users' data. */
const BY_IMPORTANCE: readonly GroupId[] = [MAIN, SYSTEM];

type Parts = Needs<"directory" | "end" | "log" | "logger" | "system"> &
  Needs<"grant" | "links" | "members" | "membership" | "raft" | "state" | "transport">;

export class Recovery implements Component {
  readonly name = "recovery";
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  readonly requests: Answers = {
    "GET /v1/recovery": () => {
      const { members } = this.#parts;
      const refused = members.expelledBy();
      if (refused === undefined) return this.survey();
      throw new MyceliumError(
        "NOT_A_MEMBER",
        `Cannot recover: ${members.nameOf(refused.node)} lives, and went on without this node; ` +
          "`mycelium leave` takes this one out and sets its data aside, and it can join again with a new token",
      );
    },
    "POST /v1/recovery": async ({ body }) => {
      await this.carryOut(body);
      return { begun: true };
    },
  };

  readonly answers = {
    [STANDING_METHOD]: (from: NodeId) => {
      const { links, membership, raft } = this.#parts;
      return standingCodec.encode({
        isLed: raft.isLed,
        leads: raft.consensus.groupStatus(SYSTEM)?.isReady === true,
        askersLife: membership.member(from)?.replicaLife ?? null,
        linked: membership
          .members()
          .map(({ id }) => id)
          .filter((id) => links.isUp(id)),
        mayVote: this.#mayVote(),
        positions: this.#positions(),
      });
    },
  };

  /** Asks all linked nodes, and returns what can be done. */
  async survey(): Promise<RecoverySurvey> {
    const { grant, links, membership, state } = this.#parts;
    const members = membership.members();
    const others = members.filter(({ id }) => id !== grant.member);
    const reached = await this.#standings(others.map(({ id }) => id));
    const answered = new Map(reached.map((one) => [one.node, one]));
    const silent = others.filter(({ id }) => !answered.has(id) && !links.isUp(id));
    const lost = silent.filter(({ role }) => role === "validator").map(({ id }) => id);
    const step = this.#step(reached, lost);
    return {
      network: state.network.genesis.name,
      nodes: members.map(({ id, name, role }) => {
        const isHere = id === grant.member;
        const isSilent = silent.some((one) => one.id === id);
        const [main] = isHere ? this.#positions() : (answered.get(id)?.positions ?? []);
        return {
          ...{ id, name, role, entries: main?.index ?? null },
          state: isHere ? "here" : isSilent ? "silent" : "reached",
          silentMs: isSilent ? Math.round(links.unseenMs(id)) : 0,
        };
      }),
      step: step.kind,
      waitMs: step.kind === "wait" ? Math.round(step.forMs) : 0,
      node: "node" in step ? step.node : null,
      lost: step.kind === "begin" ? [...step.lost] : [],
      mayLose: this.#mayLose(new Set(lost)),
      missing: this.#missingShards(),
    };
  }

  /** Restarts the node to carry out the confirmed step. Throws CONFLICT if the situation has changed meanwhile. */
  async carryOut(order: Question<"POST /v1/recovery">["body"]): Promise<void> {
    const survey = await this.survey();
    const isSame =
      survey.step === order.step &&
      [...survey.lost].sort().join() === [...order.lost].sort().join();
    if (!isSame) {
      throw new MyceliumError(
        "CONFLICT",
        "Cannot recover: what can be done has changed since it was shown; look again with `mycelium recover`",
      );
    }
    const { directory, end } = this.#parts;
    if (order.step === "begin") end({ kind: "begin anew", lost: survey.lost });
    else {
      const { grant, membership } = this.#parts;
      // The operator has chosen which node to follow, so only that one is on the new list.
      const known = new Set([survey.node, grant.member]);
      const members = membership.members().filter(({ id }) => known.has(id));
      const lineage = membership.lineageOf(present(survey.node, "whom to follow"));
      directory.write(
        MEMBERS_FILE,
        memberListCodec.encode({ ...membership.list(), lineage, members }),
      );
      noteForgotten(directory, "Another node began anew without this one, which follows it");
      end({ kind: "restart" });
    }
  }

  #step(answering: readonly Standing[], silent: readonly NodeId[]): RecoveryStep {
    const { grant, links, membership, raft } = this.#parts;
    const { member: node } = grant;
    const parted = answering.filter((one) => membership.isParted(one.node));
    const reached = answering.filter((one) => !parted.includes(one));
    const near = new Set([node, ...reached.map((one) => one.node)]);
    const configurations = FIRST_GROUPS.flatMap(
      (group) => raft.consensus.configuration(group) ?? [],
    );
    return recoveryStep({
      own: {
        node,
        isLed: raft.isLed,
        positions: this.#positions(),
        life: replicaLifeOf(this.#parts.directory),
        mayVote: this.#mayVote(),
      },
      ...{ parted, reached, silent },
      isQuorumReached: configurations.every((one) =>
        hasQuorum(one, (replica) => near.has(nodeOfReplica(replica))),
      ),
      quorumUnseenMs: Math.max(...configurations.map((one) => links.quorumUnseenMs(one))),
    });
  }

  /** Whether the lost nodes were a quorum, so that only they may have some acknowledged writes. */
  #mayLose(lost: ReadonlySet<NodeId>): boolean {
    const configuration = this.#parts.raft.consensus.configuration(MAIN);
    return (
      configuration !== null &&
      hasQuorum(configuration, (replica) => lost.has(nodeOfReplica(replica)))
    );
  }

  #missingShards(): string[] {
    const { raft, system } = this.#parts;
    const isHere = (group: GroupId) => (raft.consensus.groupStatus(group)?.lastIndex ?? 0) > 0;
    return [...system.state().shards].flatMap(([name, { group }]) => (isHere(group) ? [] : [name]));
  }

  #mayVote(): boolean {
    const { grant, membership } = this.#parts;
    const self = membership.member(grant.member);
    return self?.role === "validator" && self.class === "sclerotium";
  }

  #positions(): readonly LogPosition[] {
    const { consensus } = this.#parts.raft;
    return BY_IMPORTANCE.map((group) => {
      const index = consensus.groupStatus(group)?.lastIndex ?? asLogIndex(0);
      return { index, term: this.#parts.log.termOf(group, index) ?? asTerm(0) };
    });
  }

  /** Reports of validators only, because a miner could make this node give up its data, or keep it from going on. */
  async #standings(nodes: readonly NodeId[]): Promise<readonly Standing[]> {
    const { links, logger, membership, transport } = this.#parts;
    const asked = nodes.filter(
      (node) => membership.isValidator(node) && (links.isUp(node) || membership.isParted(node)),
    );
    const answers = await Promise.all(
      asked.map(async (node): Promise<Standing | null> => {
        const answer = await unlessRefused(
          transport
            .request(node, STANDING_METHOD, EMPTY_BYTES, ASK_TIMEOUT_MS)
            .then(standingCodec.decode),
          ({ message }) =>
            logger.warn("a node did not report its state", { node, reason: message }),
        );
        return answer && { node, ...answer };
      }),
    );
    return answers.filter((one) => one !== null);
  }
}

/** Makes this node's replicas the only voters, with the data in its logs. Called while the node is stopped. */
export async function beginAnewHere(
  directory: StateDirectory,
  { key, network }: NodeState,
  lost: readonly NodeId[],
  nowMs: number,
): Promise<void> {
  const self = key.nodeId;
  await withLog(directory, (log, groups) =>
    beginAnew(log, groups, new SavedState(directory), {
      network,
      replica: replicaOfNode(self, replicaLifeOf(directory)),
      system: SYSTEM,
      loss: { self, lost: new Set(lost), atMs: nowMs },
    }),
  );
}
