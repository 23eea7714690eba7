/**
 * An interactive writing transaction on its client's node, which remembers all its statements. It uses the leader's writer
 * in turns. Between them the leader knows nothing about it, so it survives a change of leader. A large transaction is
 * not remembered and gets only one turn. It ends with COMMIT, ROLLBACK, a conflict with other writes, or `close`.
 */

import {
  errorCodeOf,
  hasVanished,
  isRetried,
  LEADERS_LOST_MAX,
  type LeaderSearch,
  MyceliumError,
  mayHaveRun,
  messageOf,
  type NodeId,
  present,
  reasonOf,
  toHex,
  unlessRefused,
} from "../../../base/index.ts";
import type { BatchContext } from "../../../domain/replication/index.ts";
import {
  CONTROL_DONE,
  classifyOpening,
  classifyStatement,
  type Program,
  type ProgramResult,
  programSizeBytes,
  type SqlRole,
  type StatementKind,
  TransactionRecord,
  withSteps,
} from "../../../domain/sql/index.ts";
import { encodeCbor } from "../../../domain/wire/index.ts";
import type { SqlTransaction } from "../../../ports/index.ts";
import { tooLarge } from "../forwarder.ts";
import type { ShardOptions } from "../options.ts";
import {
  decodeTxAnswer,
  encodeTxStep,
  methodOf,
  type StoreVerb,
  type TransactionAnswer,
  type TransactionStep,
} from "../rpc.ts";
import { conflict, type InteractiveHost } from "./interactive-host.ts";

interface TransactionParts {
  readonly options: ShardOptions;
  readonly search: LeaderSearch;
  readonly noQuorum: (cause: unknown) => MyceliumError;
  /** The connection to the current leader; null if there is none. */
  readonly laneToLeader: () => TransactionLane | null;
  /** The memory that all transactions of a node use together. */
  readonly kept: { sizeBytes: number };
}

/** The current turn, as far as this node knows. */
interface Turn {
  readonly lane: TransactionLane;
  readonly id: string;
}

export class WriteTransaction implements SqlTransaction {
  readonly #parts: TransactionParts;
  readonly #role: SqlRole;
  readonly #sender: string;
  /** The statements so far; null if they became too large. */
  #record: TransactionRecord | null = new TransactionRecord();
  #context: BatchContext | null = null;
  /** A BEGIN without further statements. It is answered here and does not need the leader yet. */
  #begin: Program | null = null;
  #turn: Turn | null = null;
  #isOver = false;

  constructor(parts: TransactionParts, role: SqlRole, sender: string) {
    this.#parts = parts;
    this.#role = role;
    this.#sender = sender;
  }

  async step(program: Program, deadlineMs: number): Promise<ProgramResult> {
    if (this.#isOver) throw transactionClosed();
    if (this.#context === null) {
      const answer = this.#answerHere(program);
      if (answer !== null) return answer;
    }
    const sizeBytes = programSizeBytes(program);
    const { requestBytesMax } = this.#parts.options.limits;
    if (sizeBytes > requestBytesMax) {
      await this.close();
      throw tooLarge(sizeBytes, requestBytesMax);
    }
    const begin = this.#begin;
    if (begin === null) return await this.#run(program, deadlineMs);
    const result = await this.#run(joined(begin, program), deadlineMs);
    if (this.#context !== null) this.#begin = null;
    return { ...result, steps: result.steps.slice(begin.steps.length) };
  }

  /** Ends the transaction, unless its COMMIT has run. A running step rejects. */
  async close(): Promise<void> {
    if (this.#isOver) return;
    this.#end();
    await this.#leaveTurn();
  }

  /** Answers BEGIN, COMMIT and ROLLBACK of an empty transaction without the leader. */
  #answerHere(program: Program): ProgramResult | null {
    if (this.#begin === null) {
      if (!isLone(program, "begin")) return null;
      this.#begin = program;
      return { steps: [CONTROL_DONE], autocommit: false };
    }
    if (!isLone(program, "commit") && !isLone(program, "rollback")) return null;
    this.#end();
    return { steps: [CONTROL_DONE], autocommit: true };
  }

  /** Retries until the statements have run or are refused, wherever the leader is. */
  async #run(program: Program, deadlineMs: number): Promise<ProgramResult> {
    const { search } = this.#parts;
    let giveUpMs = search.deadlineMs();
    let lostCount = 0;
    let last: unknown = null;
    do {
      try {
        const result = await this.#tryOnce(program, deadlineMs);
        if (result !== null) return result;
      } catch (error) {
        const code = errorCodeOf(error);
        if (this.#isOver) throw code === "OUTCOME_UNKNOWN" ? error : transactionClosed();
        void this.#leaveTurn();
        if (this.#record === null) {
          return this.#conflict(program, messageOf(conflict("unfinished")));
        }
        if (code === "SET_ASIDE") {
          giveUpMs = search.deadlineMs();
          continue;
        }
        if (code === "CONFLICT") return this.#conflict(program, messageOf(error));
        if (code === undefined || code === "OVERLOADED" || !isRetried(code)) throw error;
        if (hasVanished(error)) lostCount++;
        last = error;
      }
      await search.mayHaveChanged();
      if (this.#isOver) throw transactionClosed();
    } while (lostCount < LEADERS_LOST_MAX && search.mayRetry(giveUpMs));
    throw this.#parts.noQuorum(last);
  }

  /** One attempt; null if there is no leader. */
  async #tryOnce(program: Program, deadlineMs: number): Promise<ProgramResult | null> {
    const opening = this.#turn === null ? this.#opening() : null;
    const turn = this.#turn ?? this.#newTurn();
    if (turn === null) return null;
    this.#turn = turn;
    const { id, lane } = turn;
    const { result, fingerprint, context } = await lane.step({ id, program, deadlineMs, opening });
    if (this.#isOver) throw transactionClosed();
    if (result.autocommit && this.#outlives(program)) {
      await this.#leaveTurn();
      return { ...result, autocommit: false };
    }
    this.#context = context;
    if (result.autocommit) await this.#seal(turn);
    else this.#keep(program, fingerprint);
    return result;
  }

  /** Whether the transaction survives if this program is stopped. As in SQLite it survives a read: the next turn repeats its statements. */
  #outlives({ steps }: Program): boolean {
    if (this.#record === null || (this.#record.sizeBytes === 0 && this.#begin === null))
      return false;
    return steps.every(({ statement }) => {
      const { kind } = classifyStatement(statement.sql);
      return kind === "read" || kind === "begin";
    });
  }

  #opening() {
    const record = present(this.#record, "the record of a transaction that is run again").bytes();
    return { role: this.#role, sender: this.#sender, context: this.#context, record };
  }

  #newTurn(): Turn | null {
    const { options, laneToLeader } = this.#parts;
    const lane = laneToLeader();
    return lane === null ? null : { lane, id: toHex(options.entropy(16)) };
  }

  /** Completes the transaction after its COMMIT or ROLLBACK has run. It can no longer be cancelled. */
  async #seal({ id, lane }: Turn): Promise<void> {
    this.#isOver = true;
    try {
      await lane.seal(id);
    } catch (error) {
      if (mayHaveRun(error)) {
        this.#end();
        throw unknownCommit(error);
      }
      this.#isOver = false;
      throw error;
    }
    this.#end();
  }

  /** Remembers the statements for a repetition, within the limits for a message and for this node's memory. */
  #keep(program: Program, fingerprint: Uint8Array): void {
    const { options, kept } = this.#parts;
    const { interactiveBytesMax, interactiveKeptBytesMax } = options.limits;
    const record = this.#record;
    if (record === null) return;
    const before = record.sizeBytes;
    const isLong = before + programSizeBytes(program) > interactiveBytesMax;
    if (!isLong) record.add(program, fingerprint);
    kept.sizeBytes += record.sizeBytes - before;
    if (isLong || kept.sizeBytes > interactiveKeptBytesMax) this.#forget();
  }

  #forget(): void {
    this.#parts.kept.sizeBytes -= this.#record?.sizeBytes ?? 0;
    this.#record = null;
  }

  #conflict(program: Program, message: string): ProgramResult {
    this.#end();
    const error = { code: "SQLITE_BUSY_SNAPSHOT", extendedCode: 517, message };
    const steps = program.steps.map((_, i) => (i === 0 ? ({ ok: false, error } as const) : null));
    return { steps, autocommit: true };
  }

  #end(): void {
    this.#isOver = true;
    this.#forget();
  }

  /** Tells the leader that this turn is over, which it would otherwise only notice after a while. */
  async #leaveTurn(): Promise<void> {
    const turn = this.#turn;
    this.#turn = null;
    if (turn !== null) await unlessRefused(turn.lane.close(turn.id));
  }
}

function isLone({ steps }: Program, kind: StatementKind): boolean {
  const [first] = steps;
  if (steps.length !== 1 || first === undefined || first.condition !== null) return false;
  return classifyOpening(first.statement.sql)?.kind === kind;
}

function unknownCommit(cause: unknown): MyceliumError {
  return new MyceliumError(
    "OUTCOME_UNKNOWN",
    `Cannot tell whether the transaction was committed: ${reasonOf(cause)}; look at what it was to change before ` +
      "you run it again",
    { cause },
  );
}

function joined(begin: Program, program: Program): Program {
  const offset = begin.steps.length;
  const later = program.steps.map(({ condition, statement }) => ({
    statement,
    condition:
      condition && withSteps(condition, ({ step, type }) => ({ type, step: step + offset })),
  }));
  const steps = [...begin.steps, ...later];
  // The first connection state counts: BEGIN does not depend on it, and what follows starts from it.
  const connection = begin.connection ?? program.connection;
  return connection === undefined ? { steps } : { steps, connection };
}

// How an interactive transaction reaches the leader, on this node or another.

export interface TransactionLane {
  step(step: TransactionStep): Promise<TransactionAnswer>;
  seal(id: string): Promise<void>;
  close(id: string): Promise<void>;
}

export function localLane(host: InteractiveHost, node: NodeId): TransactionLane {
  return {
    step: (step) => host.step(node, step),
    seal: (id) => host.seal(node, id),
    close: async (id) => host.close(node, id),
  };
}

export class RemoteLane implements TransactionLane {
  readonly #options: ShardOptions;
  readonly #leader: NodeId;

  constructor(options: ShardOptions, leader: NodeId) {
    this.#options = options;
    this.#leader = leader;
  }

  async step(step: TransactionStep): Promise<TransactionAnswer> {
    const { retryMs, forwardTimeoutMs, longWriteMs } = this.#options.limits;
    // A new turn takes longer: the transaction is rehearsed, waits for it, and is run again from its beginning.
    const openMs = step.opening === null ? 0 : retryMs + 2 * longWriteMs;
    const timeoutMs = openMs + step.deadlineMs + forwardTimeoutMs;
    return decodeTxAnswer(await this.#call("tx-step", encodeTxStep(step), timeoutMs));
  }

  async seal(id: string): Promise<void> {
    const { longWriteMs, retryMs } = this.#options.limits;
    // A large change takes long to reach the log.
    await this.#call("tx-seal", encodeCbor({ id }), retryMs + longWriteMs);
  }

  async close(id: string): Promise<void> {
    await this.#call("tx-close", encodeCbor({ id }), this.#options.limits.forwardTimeoutMs);
  }

  #call(verb: StoreVerb, payload: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    const { peers, shard } = this.#options;
    return peers.request(this.#leader, methodOf(shard, verb), payload, timeoutMs);
  }
}

// An interactive read-only transaction. It reads one snapshot and blocks nobody.

/** A snapshot that is kept until `close`. */
export interface HeldState {
  /** Rejects as `ShardDatabase.query` does. */
  query(
    program: Program,
    options: { readonly role: SqlRole; readonly deadlineMs: number },
  ): Promise<ProgramResult>;
  close(): Promise<void>;
}

export function transactionClosed(): MyceliumError {
  const message = "Cannot go on with the transaction: it has ended; begin another";
  return new MyceliumError("CLOSED", message);
}

export class ReadTransaction implements SqlTransaction {
  readonly #held: HeldState;
  readonly #role: SqlRole;
  #open = true;

  constructor(held: HeldState, role: SqlRole) {
    this.#held = held;
    this.#role = role === "write" ? "read" : role;
  }

  async step(program: Program, deadlineMs: number): Promise<ProgramResult> {
    if (!this.#open) throw transactionClosed();
    // BEGIN, COMMIT and ROLLBACK only open and close the snapshot; SQLite runs the statements between them.
    const kinds = program.steps.map((step) => classifyOpening(step.statement.sql)?.kind);
    const isControl = (kind: string | undefined) =>
      kind === "begin" || kind === "commit" || kind === "rollback";
    const queried = {
      ...program,
      steps: program.steps.map((step, i) =>
        isControl(kinds[i])
          ? { condition: step.condition, statement: { ...step.statement, sql: "SELECT 1" } }
          : step,
      ),
    };
    const result = await this.#held.query(queried, { role: this.#role, deadlineMs });
    const ends = kinds.some(
      (kind, i) => (kind === "commit" || kind === "rollback") && result.steps[i]?.ok === true,
    );
    if (ends) await this.close();
    const steps = result.steps.map((outcome, i) =>
      isControl(kinds[i]) && outcome !== null ? CONTROL_DONE : outcome,
    );
    return { steps, autocommit: ends };
  }

  async close(): Promise<void> {
    if (!this.#open) return;
    this.#open = false;
    await this.#held.close();
  }
}
