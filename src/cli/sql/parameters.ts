/** `.parameter`: values for `:name`, `@name`, `$name` and `?1` in the statements that follow. */

import type { SqlValue } from "../../domain/sql/index.ts";
import { SqlRefusal, type SqlSession } from "./session.ts";
import { CommandRefusal } from "./shell-input.ts";
import { literal } from "./value-text.ts";

export const PARAMETER_USAGE = "set NAME VALUE|unset NAME|list|clear";

/** Runs `.parameter`, and returns its output. */
export async function parameterCommand(
  session: SqlSession,
  [action, name, value, ...rest]: readonly string[],
  signal?: AbortSignal,
): Promise<string> {
  const { parameters } = session;
  if (action === "set" && name !== undefined && value !== undefined && rest.length === 0) {
    if (!/^(?:[:@$]\w|\?[1-9]\d*$)/.test(name)) {
      throw new CommandRefusal(`found the name ${name}, needed one like :id, @id, $id or ?1`);
    }
    parameters.set(name, await evaluated(session, value, signal));
  } else if (action === "unset" && name !== undefined) parameters.delete(name);
  else if (action === "clear") parameters.clear();
  else if (action === "list") {
    const width = Math.max(0, ...[...parameters.keys()].map((known) => known.length));
    const lines = [...parameters].map(
      ([known, held]) => `${known.padEnd(width)} ${literal(held)}\n`,
    );
    return lines.join("");
  } else if (action !== "init") throw new CommandRefusal(`needed .parameter ${PARAMETER_USAGE}`);
  return "";
}

/** Evaluates a parameter's value as sqlite3 does: as an expression, or else as a text. */
async function evaluated(
  session: SqlSession,
  text: string,
  signal?: AbortSignal,
): Promise<SqlValue> {
  try {
    const { rows } = await session.execute(`SELECT (${text}\n)`, signal);
    return rows[0]?.[0] ?? null;
  } catch (error) {
    if (!(error instanceof SqlRefusal)) throw error;
    return text;
  }
}
