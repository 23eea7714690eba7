/**
 * The authorizer of one connection. It allows the engine's own statements and judges those of clients by the policy in
 * `domain/sql`. SQLite calls it while it compiles a statement, also again after a schema change.
 */

import { constants, type DatabaseSync } from "node:sqlite";
import {
  type AuthorizerAction,
  type AuthorizerContext,
  authorize,
  isRowWrite,
  type SqlError,
} from "../../../domain/sql/index.ts";
import { SQLITE_AUTH, SQLITE_INTERRUPT, SQLITE_READONLY, sqlError } from "../sql-error.ts";

/** Compiling nested views may take 2^n steps. It is ended this long after the deadline, and no statement begins. */
export const LATE_MS = 500;

/** With this many columns SQLite may plan a statement for 0.3 s, and nothing can stop that. So the statement needs at least `timeMs`. */
const PLANNED = { columnCount: 2_500, timeMs: 500 };

const JSON_FUNCTION = /^(?:json|->)/i;

/** The actions of statements that the authorizer has noticed. */
export interface Seen {
  /** Tables that they and their triggers write to. */
  readonly written: readonly string[];
  /** Whether they call a function that reads or makes JSON. */
  readonly usesJson: boolean;
}

/** Runs work with a client's rights. */
export type AsClient = <T>(work: () => T) => T;

export class Gate {
  readonly #modules: ReadonlySet<string>;
  #endsAtMs = Number.POSITIVE_INFINITY;
  #columnCount = 0;
  /** Null while the engine runs statements of its own. */
  #context: AuthorizerContext | null = null;
  #denial: SqlError | null = null;
  readonly #written = new Set<string>();
  #usesJson = false;

  constructor(db: DatabaseSync) {
    const modules = db.prepare("PRAGMA module_list").all() as unknown as [string][];
    this.#modules = new Set(modules.map(([name]) => name.toLowerCase()));
    db.setAuthorizer((code, arg1, arg2, database, within) =>
      this.#judge({ code, arg1, arg2, database, within }),
    );
  }

  /** Runs `work` with a client's rights. Its time ends at `endsAtMs` of `performance.now()`. */
  as<T>(client: Omit<AuthorizerContext, "modules">, endsAtMs: number, work: () => T): T {
    this.#endsAtMs = endsAtMs + LATE_MS;
    this.#columnCount = 0;
    this.#context = { ...client, modules: this.#modules };
    this.#denial = null;
    try {
      return work();
    } finally {
      this.#context = null;
    }
  }

  /** Returns the actions of the statements that were compiled since the last call. */
  takeSeen(): Seen {
    const seen = { written: [...this.#written], usesJson: this.#usesJson };
    this.#written.clear();
    this.#usesJson = false;
    return seen;
  }

  /** Why the last statement was refused; null when it was not. */
  takeDenial(): SqlError | null {
    const denial = this.#denial;
    this.#denial = null;
    return denial;
  }

  #judge(action: AuthorizerAction): number {
    if (this.#context === null) return constants.SQLITE_OK;
    if (action.code === constants.SQLITE_READ && ++this.#columnCount === PLANNED.columnCount)
      this.#endsAtMs -= LATE_MS + PLANNED.timeMs;
    if (performance.now() > this.#endsAtMs) {
      this.#denial ??= sqlError(SQLITE_INTERRUPT, "interrupted");
      return constants.SQLITE_DENY;
    }
    const verdict = authorize(action, this.#context);
    if (verdict === null) {
      if (action.arg1 !== null && isRowWrite(action)) this.#written.add(action.arg1);
      if (action.code === constants.SQLITE_FUNCTION) {
        this.#usesJson ||= JSON_FUNCTION.test(action.arg2 ?? "");
      }
      return constants.SQLITE_OK;
    }
    this.#denial ??= {
      code: verdict.code,
      extendedCode: verdict.code === "SQLITE_AUTH" ? SQLITE_AUTH : SQLITE_READONLY,
      message: verdict.reason,
    };
    return constants.SQLITE_DENY;
  }
}
