/**
 * Clients. Each one uses any node, writes, reads with every consistency, runs interactive transactions, and repeats a
 * request with the same id if it does not know the outcome. All requests and answers are added to the history.
 */

import { asRequestId, type Random } from "../../../src/base/index.ts";
import type { Program, ProgramResult } from "../../../src/domain/sql/index.ts";
import type { Consistency, SqlService } from "../../../src/ports/index.ts";
import { answersOf, failedWith, type History } from "../checks/history.ts";
import type { Operation } from "../checks/linearizability.ts";
import { type Askable, ask, type Outcome } from "./ask.ts";

/** A node's process, as its clients see it. */
export interface ClientNode extends Askable {
  readonly service: SqlService;
}

export interface WorkloadOptions {
  readonly random: Random;
  readonly history: History;
  readonly nowMs: () => number;
  readonly sleep: (delayMs: number) => Promise<void>;
  /** The running nodes. */
  readonly clientNodes: () => readonly ClientNode[];
  readonly note: (client: string, what: string) => void;
  /** Called at once when a promise is broken. */
  readonly violated: (what: string) => void;
  /** Starts to watch; the result tells whether a quorum was asked since then. */
  readonly watchQuorum: () => () => boolean;
  readonly gapMs: number;
  readonly tableCount: number;
}

const DEADLINE_MS = 5_000;
const ATTEMPTS_MAX = 5;
/** Error codes that guarantee that the request was not applied. */
const CERTAIN = new Set([
  "NO_QUORUM",
  "OVERLOADED",
  "READ_ONLY",
  "DISK_FULL",
  "CLOCK_OFF",
  "FORBIDDEN",
]);

/** Error codes that end the transaction. */
const TRANSACTION_ENDS = ["SQLITE_FULL", "SQLITE_BUSY_SNAPSHOT"];

type Step = "ok" | "refused" | "unknown";

interface Pending {
  callMs: number;
  returnMs: number;
  readonly client: string;
  program: readonly string[];
  answers: readonly string[] | null;
}

export class Client {
  readonly #name: string;
  readonly #options: WorkloadOptions;
  readonly #random: Random;
  #isStopped = false;
  #requestCount = 0;

  constructor(name: string, options: WorkloadOptions) {
    this.#name = name;
    this.#options = options;
    this.#random = options.random.fork();
  }

  /** Runs until `stop` is called, and then until the current operation has ended. */
  async run(): Promise<void> {
    while (!this.#isStopped) {
      await this.#options.sleep(this.#options.gapMs * (0.2 + 1.6 * this.#random.float()));
      if (!this.#isStopped) await this.#act();
    }
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** A strong read of some keys, which is added to the history. Null if no node could answer. */
  async readKeys(keys: readonly string[]): Promise<readonly string[] | null> {
    return this.#read(
      keys.map((key) => `get ${key}`),
      { level: "strong" },
    );
  }

  /** A write through one node, which is added to the history. True if it was acknowledged. */
  async writeThrough(clientNode: ClientNode, sql: string): Promise<boolean> {
    return this.#write([sql], clientNode);
  }

  async #act(): Promise<void> {
    const dice = this.#random.below(100);
    if (dice < 20) await this.#read(this.#readProgram(), { level: "strong" });
    else if (dice < 27) await this.#weakRead();
    else if (dice < 52) await this.#transaction();
    else if (dice < 62) await this.#write([`append log/x ${this.#token()}`], null);
    else if (dice < 66) await this.#write([this.#pinnedStatement()], null);
    else await this.#writeAndLook(this.#writeProgram());
  }

  /** A write that was acknowledged by one node must be visible on the others at once. */
  async #writeAndLook(program: string[]): Promise<void> {
    const isDone = await this.#write(program, null);
    if (!isDone || this.#random.below(2) > 0) return;
    const keys = [...new Set(program.map((sql) => sql.split(" ")[1] ?? ""))];
    if (this.#random.below(2) === 0) {
      const looks = keys.map((key) => `get ${key}`);
      await this.#read(looks, { level: "strong" });
    } else {
      const looks = keys.map((key) => `cas ${key} ~ ${this.#token()}`);
      await this.#write(looks, null);
    }
  }

  #token(): string {
    return `${this.#name}.${++this.#requestCount}`;
  }

  #table(): string {
    return `t${this.#random.below(this.#options.tableCount)}`;
  }

  #readProgram(): string[] {
    const table = this.#table();
    const keys = this.#random.below(3) === 0 ? ["a", "b", "n"] : [this.#pickKey()];
    return keys.map((key) => `get ${table}/${key}`);
  }

  #pickKey(): string {
    return this.#random.below(2) === 0 ? "a" : "b";
  }

  #writeProgram(): string[] {
    const table = this.#table();
    const count = this.#random.below(4) === 0 ? 2 + this.#random.below(2) : 1;
    return Array.from({ length: count }, () => this.#writeStatement(table));
  }

  #writeStatement(table: string): string {
    const dice = this.#random.below(20);
    const key = `${table}/${this.#pickKey()}`;
    if (dice < 9) return `append ${key} ${this.#token()}`;
    if (dice < 13) return `incr ${table}/n`;
    if (dice < 16) return `cas ${table}/c ${this.#lastCas} ${this.#newCas()}`;
    if (dice < 17) return `set ${key} ${this.#token()}`;
    // A read that is sent as a write, which never succeeds.
    if (dice < 18) return `cas ${key} ~ ${this.#token()}`;
    if (dice < 19) return `del ${key}`;
    return `fail ${table}/x`;
  }

  #lastCas = "-";

  #newCas(): string {
    this.#lastCas = `v${this.#random.below(4)}`;
    return this.#lastCas;
  }

  /** Functions with pinned values, and changes of the schema. Their results are checked by comparing the replicas. */
  #pinnedStatement(): string {
    const dice = this.#random.below(3);
    if (dice === 0) return `random pin/r${this.#random.below(3)}`;
    return dice === 1 ? "now pin/now" : `schema pin/s${this.#random.below(4)}`;
  }

  #clientNode(): ClientNode | null {
    const running = this.#options.clientNodes();
    return running[this.#random.below(running.length)] ?? null;
  }

  async #read(statements: string[], consistency: Consistency): Promise<readonly string[] | null> {
    const clientNode = this.#clientNode();
    if (clientNode === null) return null;
    const callMs = this.#options.nowMs();
    const quorumWasAsked = this.#options.watchQuorum();
    const outcome = await this.#ask(clientNode, (service) =>
      service.read(programOf(statements), { role: "read", consistency, deadlineMs: DEADLINE_MS }),
    );
    this.#note(clientNode, statements, outcome);
    if (outcome.kind !== "ok") return null;
    if (consistency.level === "strong") this.#mustRestOnQuorum(quorumWasAsked(), statements);
    const answers = answersOf(outcome.value);
    const returnMs = this.#options.nowMs();
    if (consistency.level === "strong") {
      this.#record({ client: this.#name, callMs, returnMs, program: statements, answers });
    } else {
      const maxStaleMs = consistency.level === "bounded" ? consistency.maxStaleMs : null;
      const { process } = clientNode;
      const value = answers[0] ?? "-";
      const read = { client: this.#name, process, callMs, returnMs, value, maxStaleMs };
      this.#options.history.weakReads.push(read);
    }
    return answers;
  }

  async #weakRead(): Promise<void> {
    const maxStaleMs = 200 + this.#random.below(2_000);
    const isLocal = this.#random.below(2) === 0;
    await this.#read(
      ["get log/x"],
      isLocal ? { level: "local" } : { level: "bounded", maxStaleMs },
    );
  }

  async #write(statements: string[], first: ClientNode | null): Promise<boolean> {
    const id = asRequestId(`${this.#name}-${++this.#requestCount}`);
    const request = { id, role: "write" as const, program: programOf(statements) };
    const operation = this.#begin(statements);
    let isUncertain = false;
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const clientNode = attempt === 0 && first !== null ? first : this.#clientNode();
      if (clientNode === null) {
        await this.#options.sleep(500);
        continue;
      }
      const quorumWasAsked = this.#options.watchQuorum();
      const outcome = await this.#ask(clientNode, (service) => service.write(request));
      this.#note(clientNode, [id, ...statements], outcome);
      if (outcome.kind === "ok") {
        this.#mustRestOnQuorum(quorumWasAsked(), statements);
        this.#end(operation, outcome.value);
        if (this.#random.below(8) === 0) await this.#resend(request, statements, outcome.value);
        return true;
      }
      isUncertain ||= outcome.kind === "unknown";
      if (!isUncertain || this.#random.below(5) === 0) break;
      await this.#options.sleep(this.#random.below(400));
    }
    if (!isUncertain) this.#forget(operation);
    return false;
  }

  /** Repeats a request whose answer was lost. The answer must be the same, and nothing may happen twice. */
  async #resend(
    request: Parameters<SqlService["write"]>[0],
    statements: readonly string[],
    first: ProgramResult,
  ): Promise<void> {
    const isAlwaysKept = statements.every((sql) => /^(append|incr|set|random|now) /.test(sql));
    const clientNode = this.#clientNode();
    if (!isAlwaysKept || clientNode === null || failedWith(first, "SQLITE_FULL")) return;
    await this.#options.sleep(this.#random.below(3_000));
    const outcome = await this.#ask(clientNode, (service) => service.write(request));
    this.#note(clientNode, ["again", request.id], outcome);
    if (outcome.kind !== "ok") return;
    const [told, again] = [answersOf(first).join("; "), answersOf(outcome.value).join("; ")];
    if (told === again) return;
    this.#options.violated(
      `request ${request.id} [${statements.join("; ")}] was told "${told}", then "${again}"`,
    );
  }

  /**
   * Reads a key, waits, and sets it. Impatient clients disconnect while a statement waits or runs. This ends the
   * transaction, unless its COMMIT was on its way.
   */
  async #transaction(): Promise<void> {
    const clientNode = this.#clientNode();
    if (clientNode === null) return;
    const table = this.#table();
    const key = `${table}/${this.#pickKey()}`;
    const begun = await this.#ask(clientNode, (service) => service.begin("write", "write"));
    if (begun.kind !== "ok") return;
    const transaction = begun.value;
    const operation = this.#begin([`get ${key}`]);
    const answers: string[] = [];
    const patienceMs = this.#random.below(3) === 0 ? 5 + this.#random.below(300) : null;
    const step = async (sql: string): Promise<Step> => {
      const asked = this.#ask(clientNode, () => transaction.step(programOf([sql]), 1_000));
      const left: Outcome<ProgramResult> = { kind: "unknown", code: "hung up" };
      const outcome = await (patienceMs === null
        ? asked
        : Promise.race([asked, this.#options.sleep(patienceMs).then(() => left)]));
      this.#note(clientNode, ["tx", sql], outcome);
      if (outcome.kind !== "ok") return outcome.kind;
      if (TRANSACTION_ENDS.some((code) => failedWith(outcome.value, code))) return "refused";
      answers.push(...answersOf(outcome.value));
      return "ok";
    };
    const abandon = () => {
      this.#forget(operation);
      return this.#ask(clientNode, () => transaction.close());
    };
    if ((await step("begin")) !== "ok") return void (await abandon());
    if ((await step(`get ${key}`)) !== "ok") return void (await abandon());
    const thinkMs = this.#random.below(8) === 0 ? 2_000 : 60;
    await this.#options.sleep(this.#random.below(thinkMs));
    const value = this.#token();
    if ((await step(`set ${key} ${value}`)) !== "ok") return void (await abandon());
    if (this.#random.below(6) === 0) return void (await abandon());
    operation.program = [`get ${key}`, `set ${key} ${value}`];
    const committed = await step("commit");
    if (committed === "refused") return void (await abandon());
    if (committed === "unknown")
      return void (await this.#ask(clientNode, () => transaction.close()));
    operation.answers = answers.slice(1, 3);
    operation.returnMs = this.#options.nowMs();
  }

  #ask<T>(clientNode: ClientNode, call: (service: SqlService) => Promise<T>): Promise<Outcome<T>> {
    const { sleep, violated } = this.#options;
    return ask(clientNode, () => call(clientNode.service), { sleep, violated, certain: CERTAIN });
  }

  /**
   * Checks that a quorum was asked for the answer. Otherwise an old leader could have given a wrong one (Raft thesis
   * 6.4).
   */
  #mustRestOnQuorum(isAsked: boolean, statements: readonly string[]): void {
    if (isAsked) return;
    this.#options.violated(
      `an answer without a quorum: ${this.#name} was told of [${statements.join("; ")}] while no ` +
        "read index was confirmed and nothing committed",
    );
  }

  #begin(program: readonly string[]): Pending {
    const operation: Pending = {
      client: this.#name,
      callMs: this.#options.nowMs(),
      returnMs: Number.POSITIVE_INFINITY,
      program,
      answers: null,
    };
    if (isModelled(program)) this.#options.history.operations.push(operation);
    return operation;
  }

  #end(operation: Pending, result: ProgramResult): void {
    if (failedWith(result, "SQLITE_FULL")) {
      this.#forget(operation);
      return;
    }
    operation.answers = answersOf(result);
    operation.returnMs = this.#options.nowMs();
  }

  /** For operations that certainly had no effect. */
  #forget(operation: Operation): void {
    const { operations } = this.#options.history;
    const at = operations.lastIndexOf(operation);
    if (at >= 0) operations.splice(at, 1);
    this.#options.history.refusedCount++;
  }

  #record(operation: Operation): void {
    if (isModelled(operation.program)) this.#options.history.operations.push(operation);
  }

  #note<T>(clientNode: ClientNode, asked: readonly string[], outcome: Outcome<T>): void {
    const told = outcome.kind === "ok" ? shown(outcome.value) : `${outcome.kind} ${outcome.code}`;
    this.#options.note(this.#name, `${clientNode.process} [${asked.join("; ")}] -> ${told}`);
  }
}

/** Without pinned functions, whose values the model cannot know. */
function isModelled(program: readonly string[]): boolean {
  return program.every((sql) => !sql.includes(" pin/"));
}

function shown(value: unknown): string {
  const isResult = typeof value === "object" && value !== null && "steps" in value;
  const text = isResult ? answersOf(value as ProgramResult).join("; ") : "ok";
  return text.length <= 60 ? text : `...${text.slice(-57)}`;
}

export function programOf(statements: readonly string[]): Program {
  return {
    steps: statements.map((sql) => ({
      statement: { sql, args: [], namedArgs: [], wantRows: true },
      condition: null,
    })),
  };
}
