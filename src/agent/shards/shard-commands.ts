/** Answers the requests of `mycelium shard list`, `create`, `change`, `drop` and `move`. */

import {
  errorCodeOf,
  MyceliumError,
  messageOf,
  type NodeId,
  unlessRefused,
} from "../../base/index.ts";
import type { Answer, Question } from "../../domain/api/index.ts";
import {
  numberOf,
  plainProgram,
  quoted,
  rowsOf,
  statement,
  textOf,
} from "../../domain/sql/index.ts";
import {
  leastLoaded,
  SHARD_NAME,
  type ShardRecord,
  type SystemState,
} from "../../domain/system/index.ts";
import type { Answers, Component, SqlService } from "../../ports/index.ts";
import { voterCount } from "../../runtime/membership/index.ts";
import { MAIN } from "../groups.ts";
import type { Needs } from "../node-ports.ts";
import type { ShardView } from "./remote-shard.ts";
import { holdersOf } from "./shard-keeper.ts";
import { noSuchShard } from "./shard-services.ts";

const COPIES_DEFAULT = 3;
const ASK_MS = 10_000;
/** How long the answer to a creation waits for all copies, and how often it looks. */
const SETTLE_MS = 5_000;
const LOOK_EVERY_MS = 50;
const STRONG = { role: "read", consistency: { level: "strong" }, deadlineMs: ASK_MS } as const;
const TABLES =
  "SELECT name FROM sqlite_schema WHERE type IN ('table', 'view') AND name NOT LIKE 'sqlite\\_%' ESCAPE '\\'";

type Listed = Answer<"POST /v1/shards">;
type Parts = Needs<"clock" | "config" | "links" | "self" | "shards" | "system">;

export class ShardCommands implements Component {
  readonly name = "shard commands";
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  readonly requests: Answers = {
    "GET /v1/shards": async () => {
      const { system } = this.#parts;
      // Without a quorum, the list shows what this node knows, which may be out of date.
      const state = (await unlessRefused(system.strong())) ?? system.state();
      const names = [...state.shards.keys()];
      return { shards: await Promise.all(names.map((name) => this.#listed(name, state))) };
    },
    "POST /v1/shards": ({ body }) => this.#create(body),
    "POST /v1/shards/{shard}/drop": ({ body, shard }) => this.#drop(shard, body.withRows),
    "POST /v1/shards/{shard}/move": async ({ body: { from, to }, shard }) => {
      const { group } = await this.#find(shard);
      return this.#listed(shard, await this.#parts.system.ask("moveShard", { group, from, to }));
    },
    "POST /v1/shards/{shard}/copies": async ({ body: { copies }, shard }) => {
      const { group } = await this.#find(shard);
      return this.#listed(shard, await this.#parts.system.ask("copyShard", { group, copies }));
    },
  };

  async #create(asked: Question<"POST /v1/shards">["body"]): Promise<Listed> {
    const { links, self, shards, system } = this.#parts;
    const { copies = COPIES_DEFAULT, name, tables } = asked;
    if (!SHARD_NAME.test(name)) {
      throw new MyceliumError(
        "BAD_ARGUMENT",
        `Cannot create shard "${name}": needed at most 30 small letters, digits and _, beginning with a letter`,
      );
    }
    await this.#assertNotInMain(tables);
    const before = await system.strong();
    const wanted = asked.nodes ?? [];
    // Reachable nodes must be chosen here, because the rules of `system` do not know which ones are.
    const near = leastLoaded(before).filter((node) => node === self || links.isUp(node));
    const others = near.filter((node) => !wanted.includes(node));
    const nodes = [...wanted, ...others].slice(0, Math.max(copies ?? 1, wanted.length));
    const state = await system.ask("makeShard", { name, tables, copies, nodes });
    // The shard can be used once its first replica leads. That one may be given up when other nodes have copies.
    await Promise.all([shards.of(name).read(plainProgram(), STRONG), shards.announce(name)]);
    return this.#settled(name, state);
  }

  /** The shard's state, once all its copies exist or after SETTLE_MS. */
  async #settled(name: string, state: SystemState): Promise<Listed> {
    const { clock } = this.#parts;
    const endMs = clock.monotonicMs() + SETTLE_MS;
    while (true) {
      const listed = await this.#listed(name, state);
      if (listed.isSettled || clock.monotonicMs() >= endMs) return listed;
      await new Promise<void>((resolve) => clock.after(LOOK_EVERY_MS, resolve));
    }
  }

  /** Throws CONFLICT if `main` already has one of the tables, because clients could no longer reach its rows. */
  async #assertNotInMain(tables: readonly string[]): Promise<void> {
    const wanted = new Set(tables.map((table) => table.toLowerCase()));
    const taken = await tablesOf(this.#parts.shards.of(MAIN));
    const found = taken.find((table) => wanted.has(table.toLowerCase()));
    if (found === undefined) return;
    throw new MyceliumError(
      "CONFLICT",
      `Cannot create the shard: main has a table ${found} already. To move it: \`mycelium sql '.dump ${found}' > table.sql\`, then ` +
        `\`mycelium sql 'DROP TABLE ${quoted(found)}'\`, then this command again, then \`mycelium sql < table.sql\``,
    );
  }

  async #drop(name: string, withRows: boolean): Promise<Answer<"POST /v1/shards/{shard}/drop">> {
    const { group } = await this.#find(name);
    if (!withRows && name !== MAIN) await this.#assertEmpty(name);
    await this.#parts.system.ask("dropShard", { group });
    return { dropped: name };
  }

  async #assertEmpty(name: string): Promise<void> {
    let found: string;
    try {
      const service = this.#parts.shards.of(name);
      const tables = await tablesOf(service);
      const full = await Promise.all(tables.map((table) => hasRows(service, table)));
      const filled = tables.filter((_, i) => full[i]);
      if (filled.length === 0) return;
      found = `${filled.slice(0, 5).join(", ")} ${filled.length === 1 ? "has" : "have"} rows`;
    } catch (error) {
      if (errorCodeOf(error) === undefined) throw error;
      found = `nobody can say whether it has rows (${messageOf(error)})`;
    }
    throw new MyceliumError(
      "ONLY_COPY",
      `Cannot drop shard ${name}: ${found}; \`mycelium backup --shard ${name} FILE\` keeps them; \`mycelium shard drop ` +
        `${name} --yes\` drops it with all that is in it`,
    );
  }

  async #find(name: string): Promise<ShardRecord> {
    const shard = (await this.#parts.system.strong()).shards.get(name);
    if (shard === undefined) throw noSuchShard(name);
    return shard;
  }

  async #listed(name: string, state: SystemState): Promise<Listed> {
    const shard = state.shards.get(name);
    if (shard === undefined) throw noSuchShard(name);
    const { copies, tables } = shard;
    const nodes: readonly NodeId[] = holdersOf(shard, state);
    const { config, shards } = this.#parts;
    const view = await unlessRefused(shards.look(name));
    const isSettled = view !== null && isAsWanted(view, shard, state, config);
    const { leader = null, sizeBytes = null } = view ?? {};
    return { name, tables, copies, nodes, leader, sizeBytes, isSettled };
  }
}

function isAsWanted(
  view: ShardView,
  { copies, nodes }: ShardRecord,
  state: SystemState,
  config: Parts["config"],
): boolean {
  const { isChanging, leader, learners, voters } = view;
  const held = new Set([...voters, ...learners]);
  const wanted = copies === null ? leastLoaded(state).length : nodes.length;
  const isThere =
    nodes.every((node) => held.has(node)) && (copies === null || held.size === wanted);
  return leader !== null && !isChanging && isThere && voters.length >= voterCount(wanted, config);
}

/** The names of all tables and views of a shard. */
export async function tablesOf(
  service: SqlService,
  level: "strong" | "local" = "strong",
): Promise<readonly string[]> {
  const look = plainProgram(statement(TABLES));
  const result = await service.read(look, { ...STRONG, consistency: { level } });
  return rowsOf(result, 0, "the tables").map(([name]) => textOf(name));
}

async function hasRows(service: SqlService, table: string): Promise<boolean> {
  const look = plainProgram(statement(`SELECT EXISTS (SELECT 1 FROM ${quoted(table)})`));
  const result = await service.read(look, STRONG);
  return numberOf(rowsOf(result, 0, table)[0]?.[0]) !== 0;
}
