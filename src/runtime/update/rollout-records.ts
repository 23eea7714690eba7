/** Reads and writes the rollout in shard `system`: its plan, the nodes' reports, and the release's signed files. */

import { errorCodeOf, type NodeId } from "../../base/index.ts";
import type { CommandType, PlanRevision, Said, SystemState } from "../../domain/system/index.ts";
import {
  type NodeReport,
  planCodec,
  type RolloutPlan,
  reportCodec,
} from "../../domain/update/index.ts";
import type { ReleaseFile } from "../../ports/index.ts";
import type { RolloutOptions } from "./options.ts";

export interface RolloutRows extends PlanRevision {
  readonly plan: RolloutPlan;
  readonly reports: ReadonlyMap<NodeId, NodeReport>;
}

export class RolloutRecords {
  readonly #system: RolloutOptions["system"];
  readonly #view: RolloutOptions["view"];
  /** Caches the last decoded plan with its source, because most changes of the shard are about other things. */
  #plan: { readonly from: SystemState["rollout"]; readonly plan: RolloutPlan } | null = null;
  #reports: {
    readonly from: SystemState["reports"];
    readonly rows: RolloutRows["reports"];
  } | null = null;

  constructor({ system, view }: Pick<RolloutOptions, "system" | "view">) {
    this.#system = system;
    this.#view = view;
  }

  /** The latest plan and the nodes' reports, as this replica has them; null before the first plan. */
  read(): RolloutRows | null {
    const { members, reports, rollout } = this.#system.state();
    if (rollout === null) return null;
    if (this.#plan?.from !== rollout) {
      this.#plan = { from: rollout, plan: ofMembers(planCodec.decode(rollout.plan), members) };
    }
    if (this.#reports?.from !== reports) {
      const rows = [...reports].map(([node, one]) => [node, reportCodec.decode(one)] as const);
      this.#reports = { from: reports, rows: new Map(rows) };
    }
    const { operation, revision } = rollout;
    return { operation, revision, plan: this.#plan.plan, reports: this.#reports.rows };
  }

  /** Like `read`, but includes everything that was written before the call. */
  async readLatest(): Promise<RolloutRows | null> {
    await this.#system.strong();
    return this.read();
  }

  reports(): ReadonlyMap<NodeId, NodeReport> {
    return this.read()?.reports ?? new Map();
  }

  /** The versions that the members run. */
  running(): readonly string[] {
    return this.#view.versions(this.reports());
  }

  wasPlanned(digest: string): boolean {
    return this.#system.state().planned.includes(digest);
  }

  /** Stores a new plan after `latest` (null for the first). False if another node has stored one since. */
  create(plan: RolloutPlan, latest: RolloutPlan | null): Promise<boolean> {
    const after = latest?.operation ?? 0;
    return this.#askUnlessChanged("plan", { plan: planCodec.encode(plan), after });
  }

  /** Stores the next state of a plan. False if the plan has changed since it was read. */
  replace(plan: RolloutPlan, at: PlanRevision): Promise<boolean> {
    return this.#askUnlessChanged("stepPlan", { plan: planCodec.encode(plan), at: revisionOf(at) });
  }

  async report(report: NodeReport): Promise<void> {
    await this.#system.ask("report", { report: reportCodec.encode(report), at: null });
  }

  /** Stores the report that this node restarts now. False if the plan has changed since it was read. */
  claim(report: NodeReport, at: PlanRevision): Promise<boolean> {
    return this.#askUnlessChanged("report", {
      report: reportCodec.encode(report),
      at: revisionOf(at),
    });
  }

  /** Replaces the signed files of releases. Throws TOO_LARGE. */
  async putFiles(files: readonly ReleaseFile[]): Promise<void> {
    const plain = files.map(({ path, content }) => ({ path, content }));
    await this.#system.ask("keepRelease", { files: plain });
  }

  /** A signed file of a release; null if it is not stored. */
  file(path: string): Uint8Array | null {
    return this.#system.state().releaseFiles.get(path) ?? null;
  }

  async #askUnlessChanged<T extends CommandType>(type: T, said: Said<T>): Promise<boolean> {
    try {
      await this.#system.ask(type, said);
      return true;
    } catch (error) {
      if (errorCodeOf(error) === "CONFLICT") return false;
      throw error;
    }
  }
}

function revisionOf({ operation, revision }: PlanRevision): PlanRevision {
  return { operation, revision };
}

/** A hostile validator can write a plan with any nodes. With thousands of them every step would keep this node busy for minutes. */
function ofMembers(plan: RolloutPlan, members: SystemState["members"]): RolloutPlan {
  const known = new Map(plan.nodes.map((one) => [one.node, one]));
  return { ...plan, nodes: [...known.values()].filter(({ node }) => members.has(node)) };
}
