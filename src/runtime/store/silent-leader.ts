/**
 * Notices a leader that is heard but answers no writes, as a hostile member could. `mycelium status` then names it: other nodes cannot
 * tell it from one that is busy with a long restore, so a person decides.
 */

import type { GroupId, NodeId } from "../../base/index.ts";
import { nameOfShard } from "../../domain/system/index.ts";
import type { Clock } from "../../ports/index.ts";
import type { StoreProblem } from "./shard-context.ts";

const PROBLEM = "silent leader";

interface Shard {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly shard: GroupId;
  readonly problems: Map<string, StoreProblem>;
  /** After this it is a problem. */
  readonly patienceMs: number;
  /** Calls back at each change of leadership. */
  readonly onLeadership: (wake: () => void) => void;
}

export class SilentLeader {
  readonly #shard: Shard;
  /** When it was asked first of what it has not answered since; null if it answers. */
  #sinceMs: number | null = null;

  constructor(shard: Shard) {
    this.#shard = shard;
    shard.onLeadership(() => this.answered());
  }

  answered(): void {
    this.#sinceMs = null;
    this.#shard.problems.delete(PROBLEM);
  }

  /** Call when a write that was sent at `askedMs` had no answer in time. */
  unanswered(leader: NodeId, askedMs: number): void {
    const { clock, patienceMs, problems, shard } = this.#shard;
    this.#sinceMs ??= askedMs;
    const silentMs = clock.monotonicMs() - this.#sinceMs;
    if (silentMs < patienceMs) return;
    problems.set(PROBLEM, {
      what: `shard ${nameOfShard(shard)}: its leader answers no writes`,
      why: `${leader} has been silent for ${Math.round(silentMs / 1_000)} s, although it is linked`,
      todo: `wait if a backup is being restored or a large table is being changed; else restart it, or, if you do not trust it, \`mycelium node remove ${leader}\``,
    });
  }
}
