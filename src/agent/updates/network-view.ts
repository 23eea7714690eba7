/** Gives rollouts their view of the network: leaders, voters and versions. */

import { type GroupId, type NodeId, nodeOfReplica } from "../../base/index.ts";
import { VERSION } from "../../domain/api/index.ts";
import {
  type Decider,
  decisionParticipants,
  frozenProblem,
  type Participant,
  voteWeight,
} from "../../domain/trust/index.ts";
import { type GroupVoters, mayGoDown, type Surroundings } from "../../domain/update/index.ts";
import type { Services } from "../../runtime/services/index.ts";
import type { NetworkView } from "../../runtime/update/index.ts";
import { SYSTEM } from "../groups.ts";
import type { Needs } from "../node-ports.ts";

type Parts = Needs<"consensus" | "grant" | "links" | "membership" | "system"> & {
  readonly services: Pick<Services, "managers">;
};

export class OwnNetworkView implements NetworkView {
  readonly self: NodeId;
  readonly isValidator: boolean;
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.self = parts.grant.member;
    this.isValidator = parts.grant.role === "validator";
    this.#parts = parts;
  }

  get leads(): boolean {
    return this.#parts.consensus.groupStatus(SYSTEM)?.isReady === true;
  }

  /** The leader of shard `system`; null while there is none. */
  get leader(): NodeId | null {
    return this.#parts.consensus.groupStatus(SYSTEM)?.leader ?? null;
  }

  get managers(): NodeId | null {
    return this.#parts.services.managers;
  }

  participants(): readonly Participant[] {
    const weights = this.#deciders().map(({ node, weight }) => [node, weight] as const);
    return decisionParticipants(new Map(weights));
  }

  objection(frozen: readonly Participant[], openedAtMs: number): string | null {
    const { membership } = this.#parts;
    const isRevoked = (node: NodeId) => membership.isRevoked(node);
    return frozenProblem(frozen, openedAtMs, this.#deciders(), isRevoked);
  }

  versions(reported: ReadonlyMap<NodeId, { readonly version: string }>): readonly string[] {
    const others = this.#runners()
      .filter(({ id }) => id !== this.self)
      .map(({ id, version }) => reported.get(id)?.version ?? version)
      .filter((version) => version !== "");
    return [VERSION, ...others];
  }

  surroundings(): Surroundings {
    const { consensus, links } = this.#parts;
    const leaders = consensus.status().groups.flatMap(({ leader }) => leader ?? []);
    return {
      driver: this.self,
      leaders: [...new Set(leaders)],
      groups: this.#groupVoters(),
      members: this.#runners().map(({ id }) => ({ node: id, unseenMs: links.unseenMs(id) })),
    };
  }

  canBeSpared(): boolean {
    const { links, membership } = this.#parts;
    const away = membership.members().filter(({ id }) => !links.isUp(id));
    return mayGoDown(this.#groupVoters(), new Set(away.map(({ id }) => id)), [this.self]);
  }

  #deciders(): readonly Decider[] {
    return this.#parts.membership
      .members()
      .filter(({ role, state }) => role === "validator" && state === "active")
      .map(({ id, tier, validatorWeight, joinedAtMs }) => ({
        node: id,
        weight: voteWeight(tier, validatorWeight),
        joinedAtMs,
      }));
  }

  #runners() {
    return this.#parts.membership
      .members()
      .filter(({ class: kind, state }) => kind !== "hypha" && state === "active");
  }

  /** The voters of all groups. For shards that are not on this node, the network's records name them. */
  #groupVoters(): readonly GroupVoters[] {
    const shards = [...this.#parts.system.state().shards.values()];
    const everywhere = shards.filter(({ copies }) => copies === null).map(({ group }) => group);
    const elsewhere = shards.filter(({ copies }) => copies !== null);
    return [
      ...[SYSTEM, ...everywhere].flatMap((group) => this.#votersHere(group)),
      ...elsewhere.map(({ nodes }) => nodes.map((node) => ({ node, weight: 1 }))),
    ];
  }

  /** During a change, the old and the new configuration both need their quorum. */
  #votersHere(group: GroupId): readonly GroupVoters[] {
    const configuration = this.#parts.consensus.configuration(group);
    if (configuration === null) return [];
    return [configuration.voters, configuration.outgoing].map((voters) =>
      voters.map(({ replica, weight }) => ({ node: nodeOfReplica(replica), weight })),
    );
  }
}
