/**
 * A shard whose replicas are on other nodes. Requests of this node's clients are passed to a node that has a replica
 * (`shard-server.ts`), which finds the leader. Writes keep their id, so they are applied once even if they are
 * repeated.
 */

import {
  asLogIndex,
  errorCodeOf,
  type GroupId,
  MyceliumError,
  type NodeId,
  reasonOf,
  unlessRefused,
} from "../../base/index.ts";
import { nodeIdShape } from "../../domain/identity/index.ts";
import { encodeBundle, type Request } from "../../domain/replication/index.ts";
import {
  decodeProgramResult,
  encodeProgram,
  type Program,
  type ProgramResult,
  plainProgram,
  type SqlRole,
  TABLE_NAME_LENGTH_MAX,
  WATCHED_TABLES_MAX,
} from "../../domain/sql/index.ts";
import {
  bytes,
  type CborValue,
  codec,
  encodeCbor,
  flag,
  integer,
  list,
  mapped,
  nullable,
  object,
  oneOf,
  type TypeOf,
  text,
} from "../../domain/wire/index.ts";
import type {
  Clock,
  Consistency,
  SqlService,
  SqlTransaction,
  Transport,
} from "../../ports/index.ts";
import { decodeSnapshotInfo, methodOf, nameOf } from "../../runtime/store/index.ts";
import type { ShardCopy } from "./shard-copies.ts";

/** Time for the answer, in addition to the time limit of the statement. */
const ANSWER_MS = 15_000;
const LOOK_MS = 2_000;
/** Making a copy of a large file can take long. */
const COPY_MS = 60_000;
const RETRY_MS = 10_000;
const RETRY_PAUSE_MS = 100;
/** How often other nodes are asked for changes of tables while clients here wait for them. */
const NEWS_MS = 250;
/** Errors after which another node, or the same one later, may succeed. */
const PASSING = new Set(["UNREACHABLE", "TIMEOUT", "CLOSED"]);

const SQL_METHOD = "sql/";
const BODY_SIZE_MAX = 32 << 20;
const sender = text(64);
const program = bytes(BODY_SIZE_MAX);
const deadlineMs = integer(1);
const freshness = {
  /** `system`: only for changes (`isChangesProgram`). */
  role: oneOf("read", "write", "system"),
  level: oneOf("strong", "bounded", "local"),
  maxStaleMs: integer(),
  sender,
};

/** The requests to a node with a replica, by the last word of the method. */
export const CALLS = {
  read: object({ ...freshness, program, deadlineMs }),
  write: object({ bundle: bytes(BODY_SIZE_MAX), sender }),
  begin: object({ ...freshness, mode: oneOf("read", "write") }),
  step: object({ id: text(64), program, deadlineMs }),
  end: object({ id: text(64) }),
  watch: object({ tables: list(text(TABLE_NAME_LENGTH_MAX), WATCHED_TABLES_MAX), sender }),
  look: object({}),
  /** Resolves when the node knows the shard; can be sent to any member. */
  know: object({}),
} as const;
type Call = keyof typeof CALLS;
type Asked<C extends Call> = ReturnType<(typeof CALLS)[C]>;
export const begunCodec = codec(object({ id: text(64) }), "a transaction");

/** The state of a shard's Raft group, as one of its replicas knows it. */
const view = object({
  leader: nullable(nodeIdShape),
  voters: list(nodeIdShape, 16),
  learners: list(nodeIdShape, 1_000),
  isChanging: flag,
  applied: mapped(integer(), asLogIndex),
  sizeBytes: integer(),
});
export const viewCodec = codec(view, "a look at a shard");
export type ShardView = TypeOf<typeof view>;

export interface RemoteShardParts {
  readonly clock: Clock;
  readonly transport: Pick<Transport, "request">;
  /** The nodes to ask, in this order; null once this node can answer itself. */
  readonly holders: () => readonly NodeId[] | null;
}

export class RemoteShard implements SqlService {
  readonly #group: GroupId;
  readonly #name: string;
  readonly #parts: RemoteShardParts;

  constructor(group: GroupId, name: string, parts: RemoteShardParts) {
    this.#group = group;
    this.#name = name;
    this.#parts = parts;
  }

  async write(request: Request, sender = ""): Promise<ProgramResult> {
    const call = { bundle: encodeBundle([request]), sender: nameOf(sender) };
    const { answer } = await this.#ask("write", call, ANSWER_MS);
    return decodeProgramResult(answer);
  }

  async read(program: Program, options: Parameters<SqlService["read"]>[1]): Promise<ProgramResult> {
    const { deadlineMs, role, sender = "" } = options;
    // Changes are read again and again, and one node that answers must not know less than the one before it.
    const consistency = role === "system" ? { level: "strong" as const } : options.consistency;
    const asked = { ...freshnessOf(role, consistency, sender), deadlineMs };
    const call = { ...asked, program: encodeProgram(program) };
    return decodeProgramResult((await this.#ask("read", call, deadlineMs + ANSWER_MS)).answer);
  }

  async begin(
    mode: "read" | "write",
    role: SqlRole,
    consistency: Consistency = { level: "strong" },
    sender = "",
  ): Promise<SqlTransaction> {
    const call = { ...freshnessOf(role, consistency, sender), mode };
    const { answer, holder } = await this.#ask("begin", call, ANSWER_MS);
    const { id } = begunCodec.decode(answer);
    return {
      step: async (program, deadlineMs) => {
        const step = { id, program: encodeProgram(program), deadlineMs };
        // The statement may have to wait for others.
        return decodeProgramResult(await this.#send(holder, "step", step, deadlineMs + ANSWER_MS));
      },
      close: async () => void (await this.#send(holder, "end", { id }, ANSWER_MS)),
    };
  }

  async look(): Promise<ShardView> {
    return viewCodec.decode((await this.#ask("look", {}, LOOK_MS, 0)).answer);
  }

  /** Resolves when the asked node knows the shard. */
  async know(): Promise<void> {
    await this.#ask("know", {}, LOOK_MS, LOOK_MS);
  }

  /** A copy from a replica that is up to date, or else from any that answers. */
  async copy(): Promise<ShardCopy> {
    const asked = { ...freshnessOf("read", { level: "strong" }, ""), deadlineMs: LOOK_MS };
    const call = { ...asked, program: encodeProgram(plainProgram()) };
    // A node to which the shard is still moving passes reads on, but has no copy. It refuses to look.
    const looked = (this.#parts.holders() ?? []).map(async (holder) => {
      const view = await unlessRefused(this.#send(holder, "look", {}, LOOK_MS));
      return view === null ? [] : [holder];
    });
    const holders = (await Promise.all(looked)).flat();
    const current = await unlessRefused(this.#ask("read", call, ANSWER_MS, 0, () => holders));
    const { holder } = current ?? (await this.#ask("look", {}, LOOK_MS));
    const { applied } = viewCodec.decode(await this.#send(holder, "look", {}, LOOK_MS));
    const ask = (verb: "snapshot-open" | "snapshot-read", said: CborValue) =>
      this.#parts.transport.request(holder, methodOf(this.#group, verb), encodeCbor(said), COPY_MS);
    const opened = await ask("snapshot-open", { atLeast: applied });
    const { id, meta, sha256, sizeBytes } = decodeSnapshotInfo(opened);
    return {
      ...{ index: meta.index, sha256, sizeBytes, isCurrent: current !== null },
      read: (offset, size) => ask("snapshot-read", { id, offset, sizeBytes: size }),
      // The other node removes copies that nobody reads any more.
      release: async () => undefined,
    };
  }

  async watch(tables: readonly string[], sender: string): Promise<void> {
    await this.#ask("watch", { tables, sender: nameOf(sender) }, ANSWER_MS);
  }

  /** The real index is not known here. This one grows with time, so that callers that wait for changes ask again. */
  appliedIndex() {
    return asLogIndex(Math.floor(this.#parts.clock.monotonicMs() / NEWS_MS));
  }

  /** Asks the nodes in order; returns the first answer and its node. Rejects with CLOSED once this node can answer. */
  async #ask<C extends Call>(
    call: C,
    said: Asked<C>,
    timeoutMs: number,
    retryMs: number = RETRY_MS,
    holders = this.#parts.holders,
  ) {
    const { clock } = this.#parts;
    const endMs = clock.monotonicMs() + retryMs;
    let last: unknown = null;
    do {
      const nodes = holders();
      if (nodes === null) {
        const message = "Cannot ask other nodes any more: this one has the shard now";
        throw new MyceliumError("CLOSED", message, { cause: last });
      }
      for (const holder of nodes) {
        try {
          return { holder, answer: await this.#send(holder, call, said, timeoutMs) };
        } catch (error) {
          if (!PASSING.has(errorCodeOf(error) ?? "")) throw error;
          last = error;
        }
      }
      await new Promise<void>((resolve) => clock.after(RETRY_PAUSE_MS, resolve));
    } while (clock.monotonicMs() < endMs && (last !== null || holders()?.length !== 0));
    throw new MyceliumError(
      call === "write" && last !== null ? "OUTCOME_UNKNOWN" : "UNREACHABLE",
      `Cannot reach shard ${this.#name}: ${last === null ? "no node that holds it is linked with this one" : reasonOf(last)}; ` +
        "`mycelium shard list` shows who holds it: see that one of them runs, then try again; if those that had its data are gone for " +
        `good, \`mycelium shard drop ${this.#name} --yes\` gives it up, and a backup brings it back`,
      { cause: last },
    );
  }

  #send<C extends Call>(to: NodeId, call: C, said: Asked<C>, timeoutMs: number) {
    const method = `${SQL_METHOD}${this.#group}/${call}`;
    return this.#parts.transport.request(to, method, encodeCbor(said), timeoutMs);
  }
}

function freshnessOf(role: SqlRole, consistency: Consistency, sender: string) {
  const maxStaleMs = consistency.level === "bounded" ? Math.round(consistency.maxStaleMs) : 0;
  return { role, level: consistency.level, maxStaleMs, sender: nameOf(sender) };
}
