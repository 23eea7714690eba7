/**
 * Leaving the network, and removing another node. In both cases the node loses all rights as soon as that is decided.
 * It stays on the member list and keeps its links until it is out of every Raft group (`Placement`). Otherwise a
 * group that still counts its vote could lose its quorum for good, for example with two voters.
 */

import {
  asNodeId,
  type ErrorCode,
  errorCodeOf,
  MyceliumError,
  messageOf,
  type NodeId,
  nodeOfReplica,
  type ReplicaId,
  reasonOf,
  unlessRefused,
} from "../base/index.ts";
import type { Answer, Question } from "../domain/api/index.ts";
import { hasQuorum } from "../domain/raft/index.ts";
import {
  databaseOfService,
  MANAGERS,
  type Member,
  memberListCodec,
  nameOfShard,
  removalVote,
  type SystemState,
} from "../domain/system/index.ts";
import type { Answers, Component } from "../ports/index.ts";
import { decideReplicas } from "../runtime/membership/index.ts";
import { MAIN } from "./groups.ts";
import { MEMBERS_METHOD } from "./members.ts";
import type { Needs } from "./node-ports.ts";
import { tablesOf } from "./shards/shard-commands.ts";

const LEAVE_TIMEOUT_MS = 30_000;
const LEAVE_POLL_MS = 100;
const ASK_TIMEOUT_MS = 2_000;
/** Number of silent nodes that a message names. */
const NAMED_MAX = 5;
/** How long to wait until the groups have removed a node. */
const REMOVAL_TIMEOUT_MS = 5_000;
const REMOVAL_POLL_MS = 50;
/** Errors after which it is unknown whether the network let this node go. */
const UNCONFIRMED: ReadonlySet<ErrorCode> = new Set([
  ...(["NO_QUORUM", "NOT_LEADER", "OUTCOME_UNKNOWN", "TIMEOUT", "UNREACHABLE"] as const),
]);

type Parts = Needs<"clock" | "end" | "logger"> &
  Needs<
    "config" | "keeper" | "links" | "members" | "raft" | "state" | "store" | "system" | "transport"
  >;

export class Departure implements Component {
  readonly name = "departure";
  readonly #parts: Parts;
  /** Whether a member has closed its link because this node is none any more. */
  #isSentAway = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** The reason must be read at once: the next dial may fail for another one, if that member cannot be reached from here. */
  linkDown(node: NodeId): void {
    if (this.#isSentAwayBy(node)) this.#isSentAway = true;
  }

  #isSentAwayBy(node: NodeId): boolean {
    const link = this.#parts.transport.links().find((one) => one.node === node);
    return link?.lastErrorCode === "NOT_A_MEMBER" || link?.lastErrorCode === "FORBIDDEN";
  }

  readonly requests: Answers = {
    "POST /v1/leave": async ({ body }) => {
      const told = await this.#leave(body);
      return { left: true, wiped: body.wipe, told };
    },
    "DELETE /v1/nodes/{node}": ({ node }) => this.#remove(asNodeId(node)),
  };

  /**
   * Takes this node out of every Raft group and then off the member list. The last node, or one that was removed,
   * simply stops. Throws ONLY_COPY if this is the last node and it has tables, and NO_QUORUM if the others do not
   * confirm, unless `abandon` is set.
   */
  async #leave({ abandon, wipe }: Question<"POST /v1/leave">["body"]): Promise<boolean> {
    const { members, state } = this.#parts;
    const others = members.list.members().filter(({ id }) => id !== state.key.nodeId);
    if (others.length === 0 && !abandon) await this.#assertNoTables();
    let isTold = true;
    if (others.length > 0 && members.expelledBy() === undefined) {
      try {
        this.#assertOthersGoOn(others);
        await this.#leaveOthers(others.filter(({ role }) => role === "validator"));
      } catch (error) {
        if (!abandon || errorCodeOf(error) === undefined) {
          throw leaveFailed(error, this.#silentAmong(others));
        }
        this.#parts.logger.warn("left without the others", { reason: messageOf(error) });
        isTold = false;
      }
    }
    this.#parts.end({ kind: "leave", mayReturn: others.length === 0 || !isTold, wipe });
    return isTold;
  }

  /** Throws CONFLICT if the network has a quorum now but would have none without this node. */
  #assertOthersGoOn(others: readonly Member[]): void {
    const { config, links, raft } = this.#parts;
    const isUp = (replica: ReplicaId) => links.isUp(nodeOfReplica(replica));
    const current = raft.consensus.configuration(MAIN);
    if (current === null || !hasQuorum(current, isUp)) return;
    const unseenMs = (node: NodeId) => links.unseenMs(node);
    const next = decideReplicas({
      ...{ members: others, current, unseenMs, isCaughtUp: () => false },
      wishes: config,
    });
    if (hasQuorum(next, isUp)) return;
    throw new MyceliumError(
      "CONFLICT",
      `Cannot leave: ${this.#silentAmong(others)} not answer, and without this node the others would have no quorum; ` +
        "start the missing nodes, or remove those that are gone for good with `mycelium node remove NAME`, then leave; " +
        "`mycelium leave --yes --abandon` leaves at once, but the network can then no longer write",
    );
  }

  /**
   * "cellar does" or "cellar and attic do", the beginning of a sentence about members that are not linked; empty if
   * all are.
   */
  #silentAmong(others: readonly Member[]): string {
    const silent = others.filter(({ id }) => !this.#parts.links.isUp(id));
    const names = silent.slice(0, NAMED_MAX).map(({ id, name }) => name || id);
    const more = silent.length - names.length;
    if (more > 0) names.push(`${more} more`);
    if (names.length === 0) return "";
    return `${names.join(" and ")} ${silent.length === 1 ? "does" : "do"}`;
  }

  /** Waits until a validator's list no longer has this node, or its links were closed for that reason. */
  async #leaveOthers(validators: readonly Member[]): Promise<void> {
    const { clock, raft, system } = this.#parts;
    await system.ask("leave", {});
    await raft.consensus.handOverAll();
    const endMs = clock.monotonicMs() + LEAVE_TIMEOUT_MS;
    while (clock.monotonicMs() < endMs) {
      for (const { id } of validators) if (await this.#isOffListOf(id)) return;
      await new Promise<void>((resolve) => clock.after(LEAVE_POLL_MS, resolve));
    }
    const message = "Cannot leave: the other nodes did not confirm it in time";
    throw new MyceliumError("NO_QUORUM", message);
  }

  async #isOffListOf(node: NodeId): Promise<boolean> {
    const { members, state, transport } = this.#parts;
    const self = state.key.nodeId;
    if (members.list.list().revoked.some(({ id }) => id === self)) return true;
    // A member that has removed this node closes the link, and says why then and when it is dialled again.
    if (this.#isSentAway || this.#isSentAwayBy(node)) return true;
    try {
      const nothing = new Uint8Array(0);
      const answer = await transport.request(node, MEMBERS_METHOD, nothing, ASK_TIMEOUT_MS);
      return !memberListCodec.decode(answer).members.some(({ id }) => id === self);
    } catch (error) {
      if (errorCodeOf(error) === undefined) throw error;
      return errorCodeOf(error) === "NOT_A_MEMBER";
    }
  }

  async #assertNoTables(): Promise<void> {
    const { state, store } = this.#parts;
    const held = store
      .shards()
      .filter(({ id }) => nameOfShard(id) !== databaseOfService(MANAGERS))
      .map(({ shard }) => tablesOf(shard.service, "local"));
    const count = (await Promise.all(held)).flat().length;
    if (count === 0) return;
    throw new MyceliumError(
      "ONLY_COPY",
      `Cannot leave: this is the last node of the network ${state.network.genesis.name}, and no other has its ` +
        `${count === 1 ? "table" : `${count} tables`}; \`mycelium stop\` pauses it; \`mycelium leave --yes ` +
        "--abandon` ends the network",
    );
  }

  /** Removes a node for good, or returns how many more validators must agree. Throws if the rules forbid it. */
  async #remove(node: NodeId): Promise<Answer<"DELETE /v1/nodes/{node}">> {
    const { clock, keeper, system } = this.#parts;
    const held = [...system.state().shards].filter(([, { nodes }]) => nodes.includes(node));
    const tokenId = system.state().members.get(node)?.tokenId ?? "";
    const state = await system.ask("remove", { node });
    const member = state.members.get(node);
    if (member !== undefined && member.state !== "removing") {
      const { approvals, needed } = removalVote(state, node);
      const votes = { approvals: approvals.length, needed };
      const nothing = { lost: [], token: null, endedTokens: [], invited: [] };
      return { node, isRemoved: false, isVoting: true, ...votes, ...nothing };
    }
    const token = await this.#withdraw(tokenId);
    const endMs = clock.monotonicMs() + REMOVAL_TIMEOUT_MS;
    const isVoting = () => system.state().members.has(node);
    while (isVoting() && clock.monotonicMs() < endMs) {
      await new Promise<void>((resolve) => clock.after(REMOVAL_POLL_MS, resolve));
    }
    const lost: string[] = [];
    for (const [name, { group }] of held) {
      if ((await unlessRefused(keeper.standingOf(group, node))) === "alone") lost.push(name);
    }
    const invited = [...system.state().members.values()]
      .filter(({ sponsor, state }) => sponsor === node && state === "active")
      .map(({ id }) => id);
    const endedTokens = clientTokensOf(state, node, clock.wallMs());
    const effects = { lost, token, endedTokens, invited };
    return { node, isRemoved: true, isVoting: isVoting(), approvals: 0, needed: 0, ...effects };
  }

  /** Revokes a removed node's join token, which may admit it again with a new key. Returns its id if that is forbidden. */
  async #withdraw(id: string): Promise<string | null> {
    const { system } = this.#parts;
    const token = system.state().tokens.get(id);
    if (token?.kind !== "join" || token.usesLeft === 0) return null;
    return (await unlessRefused(system.ask("withdrawToken", { id }))) === null ? id : null;
  }
}

/** The ids of the tokens for clients that a node has made, and that were neither revoked nor have expired. */
function clientTokensOf({ tokens }: SystemState, node: NodeId, nowMs: number): string[] {
  return [...tokens].flatMap(([id, token]) => {
    const isOfNode = token.kind === "sql" && token.sponsor === node && !token.isRevoked;
    return isOfNode && (token.expiresAtMs ?? Number.POSITIVE_INFINITY) > nowMs ? [id] : [];
  });
}

/** Explains why the request to leave failed. `silent` is the text of `#silentAmong`. */
function leaveFailed(error: unknown, silent: string): unknown {
  const code = errorCodeOf(error);
  if (code === undefined || !UNCONFIRMED.has(code)) return error;
  const found = silent === "" ? reasonOf(error) : `${silent} not answer, and the others must agree`;
  return new MyceliumError(
    "NO_QUORUM",
    `Cannot leave: ${found}; nothing was deleted; start the missing nodes and try again, or leave without them with ` +
      "`mycelium leave --yes --abandon`: this node may have the only copy of the latest data",
    { cause: error },
  );
}
