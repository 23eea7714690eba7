/** The messages in which nodes tell each other which services they run. */

import {
  added,
  codec,
  flag,
  integer,
  list,
  nullable,
  object,
  type TypeOf,
  text,
} from "../../domain/wire/index.ts";

/** A node's report on its services. */
const viewShape = object({
  /** Why it can run none; null if it can. */
  obstacle: nullable(text(1_000)),
  running: list(
    object({
      name: text(64),
      /** See `Placed`. */
      ...{ wanted: nullable(text(64)), serving: nullable(text(64)), failures: integer() },
      /** Id of the process that answers; empty if none does. */
      process: text(32),
      /** Why it failed last. */
      reason: text(1_000),
      wasKilled: added(flag, false),
      /** Whether it answers in a process that it shares with other services. */
      isShared: added(flag, false),
      memoryBytes: integer(),
    }),
    1_000,
  ),
});
export type View = TypeOf<typeof viewShape>;
export type Running = View["running"][number];
export const viewCodec = codec(viewShape, "what a node runs");
const lineShape = object({ number: integer(), atMs: integer(), text: text(8_192) });
export const linesCodec = codec(list(lineShape, 10_000), "lines of a service");
export const numberCodec = codec(integer(), "the number of a line");
export type Line = TypeOf<typeof lineShape>;
