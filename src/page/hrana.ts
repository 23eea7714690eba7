/** SQL over HTTP, as far as the page needs it. Source: Hrana 3. */

import type { Api } from "./api.ts";

/** The parts of Hrana 3's answers that the page shows. */
export interface Value {
  readonly type: "null" | "integer" | "float" | "text" | "blob";
  readonly value?: string | number;
  readonly base64?: string;
}
export interface Rows {
  readonly cols: readonly { readonly name: string | null }[];
  readonly rows: readonly (readonly Value[])[];
  readonly affected_row_count: number;
}
interface SqlError {
  readonly message: string;
}
export interface Shown {
  readonly sql: string;
  /** Null if it was not run, because one before it failed. */
  readonly rows: Rows | null;
  readonly error: SqlError | null;
}

/** Runs statements until one fails. `isLocal`: reads what the node has, also without the others. Source: Hrana 3, "Execute a batch". */
export async function runSql(
  statements: readonly string[],
  api: Api,
  { isLocal = false, shard }: { readonly isLocal?: boolean; readonly shard?: string } = {},
): Promise<readonly Shown[]> {
  const steps = statements.map((sql, i) => ({
    stmt: { sql, want_rows: true },
    condition: i === 0 ? null : { type: "ok", step: i - 1 },
  }));
  const requests = [{ type: "batch", batch: { steps } }, { type: "close" }];
  const body = JSON.stringify({ requests });
  const headers: Record<string, string> = { "mycelium-consistency": isLocal ? "local" : "strong" };
  if (shard !== undefined) headers["mycelium-shard"] = shard;
  const answer = await api.fetch("/v3/pipeline", { method: "POST", body, headers });
  const { results } = (await answer.json()) as {
    readonly results: readonly {
      readonly error?: SqlError;
      readonly response?: {
        readonly result: {
          readonly step_results: readonly (Rows | null)[];
          readonly step_errors: readonly (SqlError | null)[];
        };
      };
    }[];
  };
  const [{ error, response } = {}] = results;
  if (response === undefined) throw new Error(error?.message ?? "The node gave no result");
  const { step_errors: errors, step_results: rows } = response.result;
  return statements.map((sql, i) => ({ sql, rows: rows[i] ?? null, error: errors[i] ?? null }));
}

export function textOf(value: Value | undefined): string {
  if (value === undefined || value.type === "null") return "NULL";
  if (value.type === "blob")
    return `blob, ${Math.floor(((value.base64 ?? "").length * 3) / 4)} bytes`;
  return String(value.value);
}
