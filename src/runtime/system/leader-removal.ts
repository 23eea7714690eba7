/**
 * Gets a command into the log that removes the leader itself. A hostile leader would never add it, and to Raft it is a
 * good leader as long as it sends heartbeats. So the author gives the command to all voters. Each of them passes it to
 * the leader, and if the command is not applied in time, treats the leader as crashed. Then they elect another one, which
 * adds it. The idea is that of PBFT's view change (Castro and Liskov 1999, section 4.1).
 *
 * Nothing that the leader answers is believed: only this replica's own state shows that the command was applied.
 */

import {
  type LogIndex,
  MyceliumError,
  type NodeId,
  nodeOfReplica,
  unlessMalformed,
  unlessRefused,
} from "../../base/index.ts";
import type { SignedPart } from "../../domain/identity/index.ts";
import { decodeConfiguration } from "../../domain/raft/index.ts";
import { decodeCommand, refusalOf } from "../../domain/system/index.ts";
import type { SystemOptions, SystemReplica } from "./replica.ts";
import { methodOf, partCodec } from "./rpc.ts";

/** How long the leader has to get the command applied. If an honest one is slower, that only costs an election. */
const PATIENCE_MS = 1_500;
/** Time between requests to a leader that refuses. An honest one does so while it is new or busy. */
const AGAIN_MS = 250;

export class LeaderRemoval {
  readonly #options: SystemOptions;
  readonly #replica: SystemReplica;

  constructor(options: SystemOptions, replica: SystemReplica) {
    this.#options = options;
    this.#replica = replica;
  }

  /** Whether the command is a wish to remove `leader` that the rules allow, and that is not applied yet. */
  concerns(command: SignedPart, leader: NodeId): boolean {
    const decoded = unlessMalformed(() => decodeCommand(command.payload));
    return decoded?.type === "remove" && decoded.said.node === leader && this.#isOpen(command);
  }

  /**
   * Resolves with a log index at which the command is applied here. Rejects with the rule that forbids it by now, or with
   * OUTCOME_UNKNOWN once this node has turned away from `leader`: then the next leader must be asked.
   */
  async insist(command: SignedPart, leader: NodeId): Promise<LogIndex> {
    const { clock, key, log } = this.#options;
    const { applied } = this.#replica;
    const endMs = clock.monotonicMs() + PATIENCE_MS;
    const isAuthor = decodeCommand(command.payload).author === key.nodeId;
    for (const voter of isAuthor ? this.#otherVoters(leader) : []) {
      void this.#send(voter, "ask", command, endMs);
    }
    while (this.#isOpen(command) && clock.monotonicMs() < endMs) {
      const next = (applied.value + 1) as LogIndex;
      await this.#send(leader, "lead", command, endMs);
      await unlessRefused(applied.reached(next, AGAIN_MS));
    }
    const verdict = this.#replica.judge(command);
    if (!verdict.ok) throw refusalOf(command, verdict);
    if (verdict.state === this.#replica.state) return applied.value;
    log.shun(leader, "it does not carry out its own removal");
    throw new MyceliumError(
      "OUTCOME_UNKNOWN",
      "Cannot remove the leader: it leads and does not carry that out, and the others cannot elect a new leader without it, " +
        "in which case only switching it off and `mycelium recover` help",
    );
  }

  #isOpen(command: SignedPart): boolean {
    const verdict = this.#replica.judge(command);
    return verdict.ok && verdict.state !== this.#replica.state;
  }

  #otherVoters(leader: NodeId): readonly NodeId[] {
    const { key, log } = this.#options;
    const { configuration } = log.metaAt(this.#replica.applied.value);
    const { outgoing, voters } = decodeConfiguration(configuration);
    const nodes = new Set([...voters, ...outgoing].map(({ replica }) => nodeOfReplica(replica)));
    return [...nodes].filter((node) => node !== leader && node !== key.nodeId);
  }

  /** Resolves when the node has answered or refused, or at `endMs` of the monotonic clock. */
  async #send(to: NodeId, verb: "ask" | "lead", command: SignedPart, endMs: number): Promise<void> {
    const { clock, group, peers } = this.#options;
    const leftMs = Math.ceil(endMs - clock.monotonicMs());
    await unlessRefused(
      peers.request(to, methodOf(group, verb), partCodec.encode(command), leftMs),
    );
  }
}
