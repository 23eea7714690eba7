/**
 * The managers: programs for the whole network that live in it instead of in each node's agent. They run together in one
 * process, on one node at a time, like any service (`runtime/services`), and have the rights of a node's owner besides. DESIGN.md
 * explains who starts them, and what happens without them.
 */

import type { InStatement, ResultSet } from "@libsql/client/http";
import { reasonOf } from "../base/index.ts";
import type { Answer, Question, RequestName } from "../domain/api/index.ts";
import { configure } from "./configuration.ts";
import { monitor } from "./monitoring.ts";
import { pause } from "./pause.ts";
import { keepAuditLog } from "./security.ts";
import { updateNodes } from "./updates.ts";

/** The functions of their node that the managers use. */
export interface ManagerNode {
  /** Any request of the request table. Rejects if it is refused. */
  ask<N extends RequestName>(name: N, question: Question<N>): Promise<Answer<N>>;
  /** The managers' own database, on three nodes. */
  readonly sql: { execute(statement: InStatement): Promise<ResultSet> };
  log(...values: readonly unknown[]): void;
  /** Resolves when nobody has the lease of this name. */
  lease(name: string): Promise<ManagerLease & { release(): Promise<void> }>;
}

export interface ManagerLease {
  /** Aborted when the lease is lost. */
  readonly signal: AbortSignal;
  /** Writes in one transaction, but only while the lease is held: the database checks it. */
  batch(statements: readonly InStatement[]): Promise<ResultSet[]>;
}

/** Works until the lease's signal is aborted. */
type Manager = (node: ManagerNode, lease: ManagerLease) => Promise<void>;

const MANAGERS: Readonly<Record<string, Manager>> = {
  configuration: configure,
  monitoring: monitor,
  security: keepAuditLog,
  updates: updateNodes,
};
/** PERF: one lease for all, because a holder asks the leader every few seconds whether it still has it. */
const LEASE = "managers";
const RETRY_MS = 5_000;

/** Runs all managers while this process holds their lease, until `signal` is aborted. So each manager runs only once in the network. */
export async function manage(node: ManagerNode, signal: AbortSignal): Promise<void> {
  await repeat(node, signal, "the managers did not get their lease", async () => {
    const taken = await node.lease(LEASE);
    const lease: ManagerLease = {
      signal: AbortSignal.any([signal, taken.signal]),
      batch: (statements) => taken.batch(statements),
    };
    const working = Object.entries(MANAGERS).map(([name, work]) =>
      repeat(node, lease.signal, `the manager for ${name} failed`, () => work(node, lease)),
    );
    await Promise.all(working);
    await taken.release().catch(() => undefined);
  });
}

/** Runs `work` again and again until `signal` is aborted, after a failure with a pause. */
async function repeat(
  node: ManagerNode,
  signal: AbortSignal,
  failure: string,
  work: () => Promise<void>,
): Promise<void> {
  while (!signal.aborted) {
    try {
      await work();
    } catch (error) {
      if (signal.aborted) return;
      node.log(`${failure}, will retry: ${reasonOf(error)}`);
      await pause(RETRY_MS, signal);
    }
  }
}
