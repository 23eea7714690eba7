/** How the gateway reads and writes a replicated shard. Every replica offers it. */

import type { LogIndex } from "../base/index.ts";
import type { SignedPart } from "../domain/identity/index.ts";
import type { Request } from "../domain/replication/index.ts";
import type { Program, ProgramResult, SqlRole } from "../domain/sql/index.ts";
import type { CommandType, Said, SystemState } from "../domain/system/index.ts";

/**
 * How fresh a read must be: `strong` is linearizable, `bounded` may be `maxStaleMs` old, `local` is whatever this
 * node has.
 */
export type Consistency =
  | { readonly level: "strong" }
  | { readonly level: "bounded"; readonly maxStaleMs: number }
  | { readonly level: "local" };

export interface ReadOptions {
  readonly role: SqlRole;
  readonly consistency: Consistency;
  readonly deadlineMs: number;
  /** After an abort the read may reject with CLOSED. PERF: the signal of a request is made when it is first read. */
  readonly client?: { readonly signal: AbortSignal } | undefined;
  /** Identifies the client, so that one client does not hold up the others. */
  readonly sender?: string | undefined;
}

/** An interactive transaction. Calls do not overlap. It ends when a result says `autocommit`, or by `close`. */
export interface SqlTransaction {
  step(program: Program, deadlineMs: number): Promise<ProgramResult>;
  /** Rolls back whatever is still open. */
  close(): Promise<void>;
}

/** The `sender` of the node's owner, who asks through its Unix socket. Others wait longer for its writes. */
export const OWNER = "owner";

export interface SqlService {
  /**
   * Applies a request exactly once, wherever the leader is, retrying with the same id for 10 s, or longer while
   * the leader says that it is busy. Statement errors are in the result.
   * Rejects with NO_QUORUM (certainly not applied), OUTCOME_UNKNOWN, OVERLOADED, READ_ONLY (this node
   * may not write) or DISK_FULL. `sender` identifies the client: one that sends long writes has to wait, so that it
   * does not hold up the others.
   */
  write(request: Request, sender?: string): Promise<ProgramResult>;

  /** Rejects with NO_QUORUM (strong), UNREACHABLE (bounded: too stale) or OVERLOADED. */
  read(program: Program, options: ReadOptions): Promise<ProgramResult>;

  /**
   * Starts an interactive transaction; the program's first step is its BEGIN. `write` runs on the leader when its
   * turn comes; `read` reads a snapshot on this node, as fresh as `consistency` says (strong by default). Later
   * statements go through `step`. `sender` is as in `write`.
   */
  begin(
    mode: "read" | "write",
    role: SqlRole,
    consistency?: Consistency,
    sender?: string,
  ): Promise<SqlTransaction>;

  /**
   * Makes all replicas record the changes of these tables from now on, and keep them for a day
   * (`domain/sql/table-changes.ts`). Works on any node. Names that are no tables are ignored, and those that `client` has no
   * room for. Rejects as `write`
   * does.
   */
  watch(tables: readonly string[], client: string): Promise<void>;

  appliedIndex(): LogIndex;
}

// Reads and changes the network's own records (members, tokens, rollouts), which are kept in shard `system`.

export interface SystemService {
  /** The state of this replica. Immutable: each change makes a new object. */
  state(): SystemState;
  appliedIndex(): LogIndex;
  /** The latest state: it includes everything that was acknowledged before this call. Rejects with NO_QUORUM. */
  strong(): Promise<SystemState>;
  /**
   * Signs a command with this node's key and has it applied exactly once, wherever the leader is. Resolves when this
   * replica has applied it. Rejects with the rule that forbids it, with NO_QUORUM (certainly not applied) or
   * OUTCOME_UNKNOWN.
   */
  ask<T extends CommandType>(type: T, said: Said<T>): Promise<SystemState>;
  /** The same for a command that another node signed. */
  relay(command: SignedPart): Promise<SystemState>;
}
