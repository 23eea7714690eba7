/**
 * Changes that the leader of shard `system` makes to its records when time has passed: drained nodes are taken back, and the shard copies
 * of a node that stays away are given to others. Votes and files follow without a record (`decideReplicas`, `FileKeeper`).
 */

import { formatDurationMs, type NodeId, unlessRefused } from "../base/index.ts";
import { notice, type Problem } from "../domain/api/index.ts";
import { leastLoaded, type Member, nameOfShard } from "../domain/system/index.ts";
import { MAIN } from "./groups.ts";
import type { PlacementParts } from "./placement.ts";

export class TimedRecords {
  readonly #parts: PlacementParts;
  #isAsking = false;

  constructor(parts: PlacementParts) {
    this.#parts = parts;
  }

  /** Makes the next change that is due. Only for the leader of `system`. */
  keep(): void {
    if (this.#isAsking) return;
    const asked = this.#resume() ?? this.#replaceHolder();
    if (asked === null) return;
    this.#isAsking = true;
    const answered = asked.finally(() => {
      this.#isAsking = false;
    });
    void unlessRefused(answered, ({ message: reason }) =>
      this.#parts.logger.warn("records of nodes not changed, will retry", { reason }),
    );
  }

  #resume(): Promise<unknown> | null {
    const { clock, membership, system } = this.#parts;
    const due = membership
      .members()
      .find(({ drainedUntilMs = Number.POSITIVE_INFINITY }) => drainedUntilMs <= clock.wallMs());
    return due === undefined ? null : system.ask("resume", { node: due.id });
  }

  /** Replaces a node that stays away, if the others have the quorum to let another one in. */
  #replaceHolder(): Promise<unknown> | null {
    const { config, links, logger, membership, system } = this.#parts;
    const state = system.state();
    const isThere = (node: NodeId) => links.unseenMs(node) === 0;
    const able = leastLoaded(state).filter(
      (node) => isThere(node) && membership.member(node)?.drainedUntilMs === undefined,
    );
    for (const { group, nodes } of state.shards.values()) {
      const from = nodes.find((node) => links.unseenMs(node) >= config.replaceAfterMs);
      const to = able.find((node) => !nodes.includes(node));
      if (from === undefined || to === undefined) continue;
      if (2 * nodes.filter(isThere).length <= nodes.length) continue;
      logger.info("a copy moves from a node that stays away", { shard: group, from, to });
      return system.ask("moveShard", { group, from, to });
    }
    return null;
  }

  /** Reports the validators that stay away, and whether others have taken over their work. */
  problems(): readonly Problem[] {
    const { config, links } = this.#parts;
    const isReplaced = ({ drainedUntilMs, id, role }: Member) =>
      role === "validator" &&
      drainedUntilMs === undefined &&
      links.unseenMs(id) >= config.replaceAfterMs;
    // Only members that are away count. In a large network most members have no link with this node.
    return links
      .away()
      .filter(isReplaced)
      .flatMap((member) => this.#replacement(member));
  }

  #replacement({ id, name }: Member): readonly Problem[] {
    const { consensus, links, system } = this.#parts;
    const since = `${name || id} has been away for ${formatDurationMs(links.unseenMs(id))}`;
    const left = [...system.state().shards.values()].filter(({ nodes }) => nodes.includes(id));
    if (left.length > 0) {
      const names = left.map(({ group }) => nameOfShard(group)).join(", ");
      return [
        notice(
          `a copy of ${left.length === 1 ? "shard" : "shards"} ${names} is missing`,
          `${since}, and no other node can take its place`,
          "start it, or add a validator: `mycelium token create`",
        ),
      ];
    }
    const voters = consensus.groupStatus(MAIN)?.members ?? [];
    if (voters.some(({ node, weight }) => node === id && weight > 0)) return [];
    return [notice(`others do the work of ${name || id}`, since, "nothing; it may come back")];
  }
}
