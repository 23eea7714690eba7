/**
 * How this node votes on rollouts. It votes for releases that it has verified and can run, and for rollbacks to cores that
 * do not differ from its own of that version. Depending on UPDATE_APPROVAL it waits for its operator's approval.
 */

import type { OpenStatement } from "../../domain/trust/index.ts";
import {
  isTowards,
  rollbackDigest,
  versionProblem,
  wantedCore,
} from "../../domain/update/index.ts";
import type { Vote } from "./decision-loop.ts";
import type { RolloutParts } from "./rollout-loop.ts";

export class RolloutVoter {
  readonly #parts: RolloutParts;
  readonly #approved = new Set<string>();

  constructor(parts: RolloutParts) {
    this.#parts = parts;
  }

  /** The operator of this node approves this version, in current and later decisions. */
  approve(version: string): void {
    this.#approved.add(version);
  }

  /** Null while this node knows too little, or waits for its operator. */
  async vote(opening: OpenStatement): Promise<Vote | null> {
    const answer =
      opening.kind === "release"
        ? await this.#onRelease(opening.subject)
        : this.#onRollback(opening);
    if (answer === null || answer.value === null) return answer;
    const agrees = this.#approved.has(opening.subject) || this.#agreesByItself(opening);
    return agrees ? answer : null;
  }

  /** Only for steps towards the channel's current version, so that a lying node cannot propose an old one. */
  #agreesByItself({ kind, subject }: OpenStatement): boolean {
    const { config, records, watch } = this.#parts;
    if (config.updateApproval !== "auto") return false;
    if (kind === "rollback") return true;
    const channel = watch.channelVersion(subject);
    return channel !== null && isTowards(subject, records.running(), channel);
  }

  async #onRelease(version: string): Promise<Vote | null> {
    const { arch, part, records, watch } = this.#parts;
    const found = await watch.release(version);
    if (found === null) return null;
    const apart = versionProblem(version, records.running());
    if (apart !== null) return against(apart);
    const target = found.targets.find((one) => one.arch === arch);
    const { floor } = part.view();
    if (target !== undefined && target.stateFormat < floor) {
      return against(`its state format is ${target.stateFormat}, below ${floor} that is in use`);
    }
    return { value: found.digest, reason: "" };
  }

  #onRollback({ operation, subject }: OpenStatement): Vote | null {
    const { arch, part, records } = this.#parts;
    const plan = records.read()?.plan;
    if (plan?.operation !== operation || plan.kind !== "rollback") return null;
    const { version, cores, only } = plan;
    const digest = rollbackDigest(version, cores, only);
    if (version !== subject || digest !== plan.digest)
      return against("the plan is not what it says");
    const named = wantedCore(plan, arch);
    const { running, standby } = part.view();
    for (const held of [running, standby]) {
      if (held?.version !== version || held.coreSha256 === null || named === null) continue;
      if (held.coreSha256 !== named) return against(`this node has another core of ${version}`);
    }
    return { value: digest, reason: "" };
  }
}

function against(reason: string): Vote {
  return { value: null, reason: reason.slice(0, 300) };
}
