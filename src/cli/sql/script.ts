/** Runs a script, in batches unless the outcome of each statement must be printed. */

import { classifyStatement, isReadOnlyKind, StatementSplitter } from "../../domain/sql/index.ts";
import type { Verdict } from "./dot-commands.ts";
import { DumpTables } from "./dump-tables.ts";
import { ScriptSender, StatementFailure } from "./script-sender.ts";
import { type QueryResult, SqlRefusal } from "./session.ts";
import type { Shell } from "./shell.ts";
import { withoutReturn } from "./shell-input.ts";

export interface ScriptSource {
  readonly chunks: AsyncIterable<Uint8Array | string>;
  /** Null for a pipe, whose length is unknown. */
  readonly sizeBytes: number | null;
  /** Text after the line number in errors: "" or " of FILE". Null when errors shall name no lines. */
  readonly name: string | null;
}

/** Where an error occurred; `script` is "" or " of FILE". */
export interface Position {
  readonly line: number;
  readonly script: string;
}

export class Script {
  readonly #shell: Shell;
  readonly #name: string | null;
  readonly #signal: AbortSignal | undefined;
  readonly #splitter = new StatementSplitter();
  readonly #sender: ScriptSender;
  readonly #tables: DumpTables;
  #hasFailed = false;

  /** `name` is that of its source. */
  constructor(shell: Shell, name: string | null, signal: AbortSignal | undefined) {
    this.#shell = shell;
    this.#name = name;
    this.#signal = signal;
    this.#sender = new ScriptSender(shell.session, (result) => shell.show(result), signal);
    this.#tables = new DumpTables((sql) => this.#ask(sql));
  }

  async run(lines: AsyncIterable<string>): Promise<Verdict> {
    let number = 0;
    let begun = 0;
    const { output } = this.#shell;
    for await (const line of lines) {
      number++;
      if (this.#splitter.isEmpty) begun = number;
      const verdict = await this.#line(withoutReturn(line), begun);
      if (verdict !== "go on" || output.isClosed) return verdict;
    }
    const rest = this.#splitter.finish();
    const verdict = await this.#try(begun, async () => {
      if (rest !== null) await this.#statement(rest, begun);
      await this.#sender.flush();
      return "go on";
    });
    return this.#hasFailed ? "failed" : verdict;
  }

  async #line(line: string, begun: number): Promise<Verdict> {
    if (this.#splitter.isEmpty && line.startsWith(".")) {
      return await this.#try(begun, async () => {
        await this.#sender.flush();
        const verdict = await this.#shell.command(line, this.#signal);
        // An error in a file that was run by `.read` was printed there.
        const goesOn = verdict === "failed" && !this.#shell.settings.bail;
        this.#hasFailed ||= goesOn;
        return goesOn ? "go on" : verdict;
      });
    }
    for (const sql of this.#splitter.add(line)) {
      const verdict = await this.#try(begun, () => this.#statement(sql, begun));
      if (verdict !== "go on") return verdict;
    }
    return "go on";
  }

  async #statement(sql: string, line: number): Promise<Verdict> {
    const { echo, timer, changes, bail } = this.#shell.settings;
    const isWatched = !bail || echo || timer || changes;
    for (const statement of await this.#tables.translate({ sql, line })) {
      if (isWatched || mayShowRows(statement.sql)) await this.#alone(statement.sql, line);
      else await this.#sender.add(statement);
    }
    return "go on";
  }

  async #alone(sql: string, line: number): Promise<void> {
    await this.#sender.flush();
    await this.#shell.run(sql, this.#signal).catch((error: unknown) => {
      throw error instanceof SqlRefusal ? new StatementFailure({ sql, line }, error) : error;
    });
  }

  /** `line` is the line of the current action. An error of a statement that was sent earlier has its own. */
  async #try(line: number, action: () => Promise<Verdict>): Promise<Verdict> {
    try {
      return await action();
    } catch (error) {
      const place = this.#name === null ? null : { line, script: this.#name };
      await this.#shell.tell(error, place, this.#signal);
      if (this.#shell.settings.bail || this.#signal?.aborted === true) return "failed";
      this.#hasFailed = true;
      return "go on";
    }
  }

  async #ask(sql: string): Promise<QueryResult> {
    await this.#sender.flush();
    return await this.#shell.session.execute(sql, this.#signal);
  }
}

/** PERF: the first letters decide for most statements of a dump. */
function mayShowRows(sql: string): boolean {
  if (sql.startsWith("INSERT")) return false;
  const { kind } = classifyStatement(sql);
  return isReadOnlyKind(kind) || kind === "pragma";
}
