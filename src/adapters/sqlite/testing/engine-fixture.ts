/** Fixtures for the tests of this folder: the guard, compiled once per process, and engines in directories of their own. */

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buildGuard } from "../../../../build/native.ts";
import { asLogIndex, asRequestId } from "../../../base/index.ts";
import type { BatchContext, Request } from "../../../domain/replication/index.ts";
import type { Condition, SqlRole, SqlValue, Step, StepOutcome } from "../../../domain/sql/index.ts";
import type { BatchOutcome, CommittedBatch, InteractiveOpening } from "../../../ports/index.ts";
import { WriterEngine } from "../writing/writer-engine.ts";

const directory = mkdtempSync(join(tmpdir(), "mycelium-sqlite-"));
process.on("exit", () => rmSync(directory, { recursive: true, force: true }));

export const GUARD_PATH = join(directory, "guard.so");
await buildGuard(GUARD_PATH);

export const START_MS = 1_700_000_000_000;
const DEADLINE_MS = 2_000;

let nextName = 1;
let nextRequest = 1;

export function freshDirectory(): string {
  return mkdtempSync(join(directory, `shard-${nextName++}-`));
}

export function freshPath(): string {
  return join(freshDirectory(), "1.sqlite");
}

export function step(sql: string, args: readonly SqlValue[] = [], condition?: Condition): Step {
  return {
    statement: { sql, args, namedArgs: [], wantRows: true },
    condition: condition ?? null,
  };
}

export function request(steps: readonly Step[], role: SqlRole = "write", id?: string): Request {
  return { id: asRequestId(id ?? `request-${nextRequest++}`), role, program: { steps } };
}

export function sql(...statements: string[]): Request {
  return request(statements.map((text) => step(text)));
}

/** A transaction without a past, and without a first statement. */
export function opening(context: BatchContext): InteractiveOpening {
  const deadlines = { repetitionMs: DEADLINE_MS, deadlineMs: DEADLINE_MS };
  return {
    context,
    role: "write",
    record: new Uint8Array(0),
    program: sql("BEGIN").program,
    ...deadlines,
  };
}

/** One replica: executes as leader, or writes what another one logged. */
export class Replica {
  readonly path = freshPath();
  readonly engine: WriterEngine;
  readonly log: CommittedBatch[] = [];
  #tick = 0;

  constructor() {
    this.engine = this.open();
  }

  open(): WriterEngine {
    return new WriterEngine({
      path: this.path,
      guardPath: GUARD_PATH,
      cacheSizeBytes: 1_048_576,
      reserveBytes: 0,
    });
  }

  context(advanceMs = 1_000): BatchContext {
    this.#tick += advanceMs;
    const seed = new Uint8Array(16).fill(this.#tick / 1_000);
    return { timeMs: START_MS + this.#tick, seed };
  }

  /** Runs a batch as the store loop does: what it leaves out comes afterwards; effects are committed and logged. */
  lead(requests: readonly Request[], deadlineMs = DEADLINE_MS): BatchOutcome {
    const outcome = this.#runAndCommit(requests, false, deadlineMs);
    const outcomes = outcome.outcomes.map((one, i) => {
      const again = requests[i];
      const isLeftOut = one.kind === "alone" || one.kind === "later";
      if (!isLeftOut || again === undefined) return one;
      return this.#runAndCommit([again], one.kind === "alone", deadlineMs).outcomes[0] ?? one;
    });
    return { ...outcome, outcomes };
  }

  /** One request; its steps' outcomes. */
  run(one: Request): readonly StepOutcome[] {
    return this.lead([one]).outcomes[0]?.result.steps ?? [];
  }

  /** Logs and commits the open batch, if it changed something. */
  record({ timeMs }: BatchContext, { part: first }: Pick<BatchOutcome, "part">): void {
    for (let part = first, number = 0; part !== null; number++) {
      const index = asLogIndex(this.log.length + 1);
      this.log.push({ index, timeMs, part: number, ...part });
      if (part.isLast) this.engine.commit(index);
      part = part.isLast ? null : this.engine.nextPart();
    }
  }

  /** Ends this replica: all of its file. */
  close(): Buffer {
    this.engine.close();
    return readFileSync(this.path);
  }

  #runAndCommit(requests: readonly Request[], alone: boolean, deadlineMs: number): BatchOutcome {
    const context = this.context();
    const outcome = this.engine.runBatch(context, requests, { alone, deadlineMs });
    this.record(context, outcome);
    return outcome;
  }
}

/** Reduces each step's outcome to its rows or its error code. */
export function brief(outcomes: readonly StepOutcome[]): unknown[] {
  return outcomes.map((outcome) => {
    if (outcome === null) return null;
    if (!outcome.ok) return outcome.error.code;
    return outcome.result.columns.length > 0
      ? [...outcome.result.rows]
      : outcome.result.affectedRowCount;
  });
}

/** A replica that leads, with a schema. */
export function leaderWith(...schema: string[]): Replica {
  const leader = new Replica();
  for (const outcome of leader.run(sql(...schema))) {
    if (outcome?.ok !== true) throw new Error(`the schema was refused: ${JSON.stringify(outcome)}`);
  }
  return leader;
}

/** Fails unless a new replica that is given `leader`'s log comes to hold the same bytes. Ends both. */
export function expectSameFile(leader: Replica): void {
  const follower = new Replica();
  follower.engine.apply(leader.log);
  if (!follower.close().equals(leader.close())) throw new Error("the replicas' files differ");
}

/** The rows of a query. */
export function rowsOf(leader: Replica, query: string): unknown {
  return brief(leader.run(sql(query)))[0];
}
