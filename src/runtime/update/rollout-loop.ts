/**
 * This node's part in a rollout. Each round reads the plan, verifies it, reports this node's progress, and does what the plan
 * asks. Staging and the switch continue beside the rounds. If no managers drive the rollout, a validator's agent does it here.
 *
 * Before a switch, this node claims it on exactly the plan that allows it. It does not switch if it sees itself that a
 * group would lose its quorum.
 */

import {
  equalBytes,
  errorCodeOf,
  lenientUtf8,
  messageOf,
  type NodeId,
  Rounds,
  utf8,
} from "../../base/index.ts";
import { certificateCodec, verifyCertificate } from "../../domain/trust/index.ts";
import {
  dutyOf,
  hasEnded,
  type NodeFacts,
  type NodeProblem,
  type NodeReport,
  type Release,
  RolloutDriver,
  type RolloutPlan,
  reportCodec,
  reportOf,
  rollbackDigest,
  wantedCore,
} from "../../domain/update/index.ts";
import type { RolloutOptions } from "./options.ts";
import type { ReleaseWatch } from "./release-watch.ts";
import type { RolloutPlanner } from "./rollout-planner.ts";
import type { RolloutRecords, RolloutRows } from "./rollout-records.ts";

export interface RolloutParts extends RolloutOptions {
  readonly records: RolloutRecords;
  readonly watch: ReleaseWatch;
}

const ROUND_MS = 1_000;
/** The core does what the managers have not done for this long. They look about every 15 s whether there is something. */
const OVERDUE_MS = 45_000;
/** Time between rounds while the plan waits for something else. */
const ASK_MS = 10_000;
const WAITS: ReadonlySet<RolloutPlan["state"]> = new Set(["proposed", "paused"]);
/** Least time between reports that differ only in their progress. */
const PROGRESS_MS = 5_000;
/** Least time between attempts to stage a release. */
const RETRY_MS = 15_000;
/** The file with the plan under which this node last restarted to switch. */
const ATTEMPT_FILE = "update-attempt";

export class RolloutLoop {
  readonly #parts: RolloutParts;
  readonly #self: NodeId;
  /** Null on nodes that are not validators. */
  readonly #planner: RolloutPlanner | null;
  readonly #driver = new RolloutDriver();
  /** Called after each round. */
  readonly #onRound: () => void;
  readonly #check: ReleaseCheck;
  readonly #rounds: Rounds;
  #busy: "staging" | "switching" | null = null;
  /** The task that was due for the managers at this node's last check, and since when. */
  #due = { what: "", sinceMs: 0 };
  #retryAfterMs = 0;
  #progressAfterMs = 0;
  #attempted: string | null;
  /** A switch that failed. It is not tried again under the same plan. */
  #failed: { readonly plan: string; readonly reason: string } | null = null;

  constructor(parts: RolloutParts, planner: RolloutPlanner | null, onRound: () => void) {
    const attempted = parts.directory.read(ATTEMPT_FILE);
    this.#parts = parts;
    this.#self = parts.state.key.nodeId;
    this.#planner = planner;
    this.#onRound = onRound;
    this.#check = new ReleaseCheck(parts);
    this.#rounds = new Rounds(parts, () => this.#round());
    this.#attempted = attempted === null ? null : lenientUtf8(attempted);
  }

  wake(): void {
    this.#rounds.wake();
  }

  stop(): void {
    this.#rounds.stop();
  }

  /** Resolves with the pause until the next round. */
  async #round(): Promise<number | null> {
    const { records } = this.#parts;
    if (this.#planner !== null) await this.#drive(this.#planner);
    const rows = records.read();
    if (rows !== null && this.#busy !== "switching") await this.#take(rows);
    this.#onRound();
    const plan = records.read()?.plan;
    if (plan === undefined || (hasEnded(plan) && this.#isThrough(plan))) return null;
    const isWaiting = plan.reason !== "" || WAITS.has(plan.state);
    return isWaiting && this.#busy === null ? ASK_MS : ROUND_MS;
  }

  /** Whether nothing remains to do after the end of a plan, here or on other nodes. */
  #isThrough(plan: RolloutPlan): boolean {
    if (this.#busy !== null || this.#parts.part.view().phase === "trial") return false;
    if (plan.state !== "done") return true;
    return plan.nodes.every(({ phase }) => ["healthy", "offline", "unable"].includes(phase));
  }

  async #drive(planner: RolloutPlanner): Promise<void> {
    const { clock, records, view, watch } = this.#parts;
    const plan = records.read()?.plan;
    if (view.leads && plan !== undefined && !hasEnded(plan)) watch.keepVersion(plan.version);
    if (view.managers === null ? !view.leads : view.managers !== this.#self) return;
    const nowMs = clock.monotonicMs();
    const task = this.#driver.next(await planner.facts(), nowMs);
    const what = `${task?.step?.operation} ${task?.step?.revision} ${task?.propose}`;
    if (what !== this.#due.what) this.#due = { what, sinceMs: nowMs };
    const isOverdue = nowMs - this.#due.sinceMs >= OVERDUE_MS;
    if (task !== null && (view.managers === null || isOverdue)) await planner.carryOut(task);
  }

  async #take(rows: RolloutRows): Promise<void> {
    const { plan } = rows;
    const facts = this.#facts();
    const verdict = await this.#judge(plan, facts);
    const problem = verdict.ok ? null : verdict.problem;
    const report = reportOf(plan, facts, problem);
    await this.#report(rows, report);
    if (problem !== null) return;
    const duty = dutyOf(plan, facts);
    if (duty === "finalise") await this.#finalise(plan);
    if (duty === "stage" && verdict.ok && verdict.release !== null) this.#stage(verdict.release);
    // If the operator has installed the release by hand since then, it is no order to go back.
    const isJudged = verdict.ok && (verdict.release !== null || plan.kind === "rollback");
    if (duty === "switch" && isJudged) await this.#switch(rows, report, verdict.release);
  }

  /**
   * No core with an older state format runs here again after this. So the format comes from metadata that this node has verified:
   * one hostile validator can write any plan, and could keep all nodes from every further release.
   */
  async #finalise(plan: RolloutPlan): Promise<void> {
    const { arch, part } = this.#parts;
    const verdict = await this.#check.check(plan, null);
    const targets = verdict.ok ? (verdict.release?.targets ?? []) : [];
    const target = targets.find((one) => one.arch === arch);
    if (target !== undefined) await part.finalise(target.stateFormat);
  }

  async #judge(plan: RolloutPlan, facts: NodeFacts) {
    const isAsked = ["approved", "rolling", "paused", "done"].includes(plan.state);
    const report = reportOf(plan, facts, null);
    if (!isAsked || ["healthy", "switched", "reverted"].includes(report.phase)) {
      return { ok: true, release: null } as const;
    }
    if (this.#failed?.plan === plan.id) {
      return { ok: false, problem: { reason: this.#failed.reason, isFinal: true } } as const;
    }
    return this.#check.check(plan, facts.view.standby?.coreSha256 ?? null);
  }

  #facts(): NodeFacts {
    const { arch, isWindowOpen, part } = this.#parts;
    const [node, attempted] = [this.#self, this.#attempted];
    return { node, arch, view: part.view(), attempted, windowOpen: isWindowOpen() };
  }

  /** Sends the report unless it is recorded. So a report whose answer was lost is sent again if it is missing. */
  async #report(rows: RolloutRows, report: NodeReport): Promise<void> {
    const { clock, records } = this.#parts;
    const before = rows.reports.get(this.#self);
    if (before !== undefined && equalBytes(reportCodec.encode(before), reportCodec.encode(report)))
      return;
    const nowMs = clock.monotonicMs();
    const isProgress = before?.plan === report.plan && before.phase === report.phase;
    if (isProgress && before.reason === report.reason && nowMs < this.#progressAfterMs) return;
    this.#progressAfterMs = nowMs + PROGRESS_MS;
    await records.report(report);
  }

  #stage(release: Release): void {
    const { clock, logger, part } = this.#parts;
    if (this.#busy !== null || clock.monotonicMs() < this.#retryAfterMs) return;
    this.#begin("staging", part.stage(release), (reason) => {
      this.#retryAfterMs = clock.monotonicMs() + RETRY_MS;
      logger.warn("the release was not staged, will retry", { version: release.version, reason });
    });
  }

  async #switch(rows: RolloutRows, report: NodeReport, release: Release | null): Promise<void> {
    const { directory, logger, part, records, view } = this.#parts;
    if (this.#busy !== null || !view.canBeSpared()) return;
    // After a restart of this process the core is still there, but `switchOver` needs to be told that it is the one.
    if (release !== null) await part.stage(release);
    const draining: NodeReport = { ...report, phase: "draining", reason: "" };
    const claimed = await records.claim(draining, rows);
    if (!claimed) {
      this.wake();
      return;
    }
    const { id, version } = rows.plan;
    directory.write(ATTEMPT_FILE, utf8(id));
    this.#attempted = id;
    logger.info("this node's turn in the rollout", { version });
    this.#begin("switching", release === null ? part.rollback() : part.switchOver(), (reason) => {
      this.#failed = { plan: id, reason };
      logger.error("this node could not switch", { version, reason });
    });
  }

  #begin(
    what: "staging" | "switching",
    work: Promise<void>,
    failed: (reason: string) => void,
  ): void {
    this.#busy = what;
    work
      .catch((error) => {
        if (this.#rounds.isStopped) return;
        if (errorCodeOf(error) === undefined) return this.#parts.onFatal(error);
        failed(messageOf(error));
      })
      .finally(() => {
        this.#busy = null;
        this.wake();
      });
  }
}

// Verifies a plan before this node acts on it: its certificate proves that the network decided it, and the metadata
// that this node verified itself must name the plan's cores. So neither the leader nor another peer has to be trusted.

/** `release` is null if the plan's core is in the slots already. */
type CheckVerdict =
  | { readonly ok: true; readonly release: Release | null }
  | { readonly ok: false; readonly problem: NodeProblem };

class ReleaseCheck {
  readonly #parts: RolloutParts;
  #passed: { readonly id: string; readonly release: Release | null } | null = null;

  constructor(parts: RolloutParts) {
    this.#parts = parts;
  }

  async check(plan: RolloutPlan, standbyCore: string | null): Promise<CheckVerdict> {
    if (this.#passed?.id === plan.id) return { ok: true, release: this.#passed.release };
    const undecided = this.#undecided(plan);
    if (undecided !== null) return failed(undecided);
    const release = await this.#parts.watch.release(plan.version);
    if (plan.kind === "rollback") {
      const isHeld = standbyCore !== null && standbyCore === wantedCore(plan, this.#parts.arch);
      if (!isHeld && !names(release, plan)) {
        return failed(
          `it has no core of ${plan.version} in its slots, and no release names it`,
          true,
        );
      }
      return this.#pass(plan, isHeld ? null : release);
    }
    if (release === null) return failed(this.#unknown(plan));
    if (release.digest !== plan.digest || !names(release, plan)) {
      return failed("the plan names other cores than the release's signed metadata");
    }
    return this.#pass(plan, release);
  }

  #pass(plan: RolloutPlan, release: Release | null): CheckVerdict {
    this.#passed = { id: plan.id, release };
    return { ok: true, release };
  }

  #unknown({ version }: RolloutPlan): string {
    return this.#parts.source !== null
      ? `the signed metadata of ${version} has not been found yet`
      : "it has no trusted root to check releases with: set UPDATE_ROOT";
  }

  #undecided(plan: RolloutPlan): string | null {
    const { state, view } = this.#parts;
    const { certificate, cores, digest, only, version } = plan;
    if (certificate === null) return "the plan has no certificate of its decision";
    const isRollback = plan.kind === "rollback";
    if (isRollback && rollbackDigest(version, cores, only) !== digest) {
      return "the plan is not what was decided";
    }
    try {
      const verdict = verifyCertificate(certificateCodec.decode(certificate), {
        network: state.network.id,
        kind: isRollback ? "rollback" : "release",
        value: digest,
        weights: new Map(view.participants().map(({ node, weight }) => [node, weight])),
      });
      return verdict.ok ? null : `the certificate of its decision does not hold: ${verdict.reason}`;
    } catch (error) {
      if (errorCodeOf(error) === undefined) throw error;
      return "the certificate of its decision cannot be read";
    }
  }
}

function names(release: Release | null, plan: RolloutPlan): boolean {
  return plan.cores.every(({ arch, coreSha256 }) =>
    release?.targets.some((one) => one.arch === arch && one.coreSha256 === coreSha256),
  );
}

function failed(reason: string, isFinal = false): CheckVerdict {
  return { ok: false, problem: { reason, isFinal } };
}
