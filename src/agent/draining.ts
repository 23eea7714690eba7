/**
 * `mycelium node drain`: moves a node's work to others before it is switched off, and reports what still depends on it. The request is
 * recorded in shard `system`, and the placement of votes and shards (`Placement`), services and files follows it.
 */

import { asNodeId, type NodeId, unlessRefused } from "../base/index.ts";
import { type Answer, notice, type Problem } from "../domain/api/index.ts";
import { holds, MANAGERS } from "../domain/system/index.ts";
import type { Answers, Component } from "../ports/index.ts";
import type { Services } from "../runtime/services/index.ts";
import { SYSTEM } from "./groups.ts";
import type { Needs } from "./node-ports.ts";
import type { ShardView } from "./shards/remote-shard.ts";

type Duties = Answer<"GET /v1/nodes/{node}/duties">;
type Parts = Needs<"chunks" | "links" | "members" | "raft" | "self" | "shards" | "system"> & {
  readonly services: Pick<Services, "onlyOn">;
};
type Group = Pick<ShardView, "isChanging" | "leader" | "learners" | "voters">;

export class Draining implements Component {
  readonly name = "draining";
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  readonly requests: Answers = {
    "POST /v1/nodes/{node}/drain": async ({ body: { forMs }, node }) => {
      await this.#parts.system.ask("drain", { node: asNodeId(node), forMs });
      return this.dutiesOf(asNodeId(node));
    },
    "POST /v1/nodes/{node}/resume": async ({ node }) => {
      await this.#parts.system.ask("resume", { node: asNodeId(node) });
      return { resumed: asNodeId(node) };
    },
    "GET /v1/nodes/{node}/duties": ({ node }) => this.dutiesOf(asNodeId(node)),
  };

  problems(): readonly Problem[] {
    const { members, self } = this.#parts;
    return members.list.members().flatMap(({ drainedUntilMs, id, name }) => {
      if (drainedUntilMs === undefined) return [];
      const until = new Date(drainedUntilMs).toISOString().slice(0, 16).replace("T", " ");
      return notice(
        `${id === self ? "this node" : members.nameOf(id)} is drained until ${until} UTC`,
        "somebody wants to switch it off; others do its work where they can",
        `nothing; \`mycelium node resume ${name || id}\` ends it now`,
      );
    });
  }

  /** Returns the duties of a node that other nodes cannot take over yet. */
  async dutiesOf(node: NodeId): Promise<Duties> {
    const { chunks, members, raft, services, shards, system } = this.#parts;
    const records = raft.consensus.groupStatus(SYSTEM);
    const votersOf = (votes: boolean) =>
      (records?.members ?? []).filter((one) => one.weight > 0 === votes).map((one) => one.node);
    const own = records && { ...records, voters: votersOf(true), learners: votersOf(false) };
    const found = [this.#dutyIn("the network's own records", own, node, true)];
    for (const [name, shard] of system.state().shards) {
      const view = await unlessRefused(shards.look(name));
      found.push(this.#dutyIn(`shard ${name}`, view, node, holds(shard, node)));
    }
    const programs = services
      .onlyOn(node)
      .map((name) => `only it runs ${name === MANAGERS ? "the managers" : `service ${name}`}`);
    const files = (await chunks.onlyOn(node)).map((name) => `only it has file ${name}`);
    return {
      drainedUntilMs: members.list.member(node)?.drainedUntilMs ?? null,
      duties: [...found.flatMap((duty) => duty ?? []), ...programs, ...files],
    };
  }

  /** Describes the node's duty in a group that others cannot take over yet; null if it has none. */
  #dutyIn(what: string, group: Group | null, node: NodeId, isHolder: boolean): string | null {
    const { links, self } = this.#parts;
    if (group === null) return `${what} cannot be reached`;
    const { isChanging, leader, learners, voters } = group;
    if (leader === node) return `it leads ${what}`;
    const isMember = voters.includes(node) || learners.includes(node);
    if (isMember && !isHolder) return `others are still copying ${what} from it`;
    if (isMember && isChanging) return `the voters of ${what} are changing`;
    // Losing any minority of voters is harmless, whatever their weights are.
    const others = voters.filter((one) => one !== node && (one === self || links.isUp(one)));
    const isNeeded = voters.includes(node) && 2 * others.length <= voters.length;
    return isNeeded ? `${what} cannot be written without it` : null;
  }
}
