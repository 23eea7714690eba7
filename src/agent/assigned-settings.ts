/**
 * Settings that the network gives this node (`domain/config/assigned.ts`). The node starts again with them. If it does not become
 * ready, or does not even start, it returns to the former ones by itself, because nobody may reach it any more.
 */

import { asNodeId, EMPTY_BYTES, MyceliumError, type NodeId, Rounds } from "../base/index.ts";
import { notice, type Problem, type Status } from "../domain/api/index.ts";
import {
  ASSIGNED_FILE,
  type Assigned,
  type AssignedSettings,
  assignedSettingsShape,
  assignmentProblems,
  decodeAssigned,
  digestOfSettings,
  encodeAssigned,
  NOTHING_ASSIGNED,
} from "../domain/config/index.ts";
import { codec } from "../domain/wire/index.ts";
import type { Answers, Component } from "../ports/index.ts";
import type { Needs, NodeDirectory } from "./node-ports.ts";

const settingsCodec = codec(assignedSettingsShape, "settings");
const METHOD = "settings/take";
const ASK_MS = 5_000;
const LOOK_MS = 500;
/** A node keeps new settings once it has been ready with them for this long. */
const READY_MS = 3_000;
const TRIAL_MS = 60_000;
const STARTS_MAX = 2;
/**
 * Changes in an hour by one node. Otherwise a hostile validator could have all others start again and again, or keep the managers from
 * giving them the right settings back.
 */
const CHANGES_MAX = 12;
const HOUR_MS = 3_600_000;
/** This many changes are remembered for all nodes together; the oldest are forgotten. */
const CHANGES_KEPT = 1_000;
/**
 * The managers tell one node after the other. If a hostile validator tells all at once, they must not all start again at once: each waits
 * for a random moment, and for validators that have just gone away, but not for ever.
 */
const SPREAD_MS = 3_000;
const BACK_MS = 30_000;
const RESTART_WITHIN_MS = 60_000;
/** A node that starts again tells the others at once: its links stay open until its services answer elsewhere. */
const ENDING_CHANNEL = "settings";
const ENDING_MS = 5_000;

type Files = Pick<NodeDirectory, "read" | "write">;

function read(directory: Files): Assigned {
  const content = directory.read(ASSIGNED_FILE);
  return content === null ? NOTHING_ASSIGNED : decodeAssigned(content);
}

/** Called before each start. A process that has died twice during a trial continues with the former settings. */
export function beginTrial(directory: Files): void {
  const assigned = read(directory);
  if (assigned.former === null) return;
  if (assigned.starts >= STARTS_MAX) endTrial(directory, "it died twice with them");
  else directory.write(ASSIGNED_FILE, encodeAssigned({ ...assigned, starts: assigned.starts + 1 }));
}

/** Returns to the former settings. False if none are on trial. */
export function endTrial(directory: Files, reason: string): boolean {
  const { changedBy, changesAtMs, former, settings } = read(directory);
  if (former === null) return false;
  const refused = { digest: digestOfSettings(settings), reason: reason.slice(0, 1_000) };
  directory.write(
    ASSIGNED_FILE,
    encodeAssigned({ ...NOTHING_ASSIGNED, settings: former, refused, changesAtMs, changedBy }),
  );
  return true;
}

type Parts = Needs<"checkSettings" | "clock" | "directory" | "end" | "logger" | "onFatal"> &
  Needs<"grant" | "links" | "members" | "random" | "readiness" | "settings" | "transport">;

export class NetworkSettings implements Component {
  readonly name = "network settings";
  readonly #parts: Parts;
  readonly #trial: Rounds;
  readonly #restart: Rounds;
  readonly #startedAtMs: number;
  #restartByMs = 0;
  /** When another validator last said that it starts again, in monotonic milliseconds. */
  #otherEndsAtMs = Number.NEGATIVE_INFINITY;
  #readySinceMs: number | null = null;
  #assigned: Assigned;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#startedAtMs = parts.clock.monotonicMs();
    this.#assigned = read(parts.directory);
    this.#trial = new Rounds(parts, () => this.#look());
    this.#restart = new Rounds(parts, () => this.#startAgain());
  }

  start(): void {
    if (this.#assigned.former !== null) this.#trial.wake();
  }

  async stop(): Promise<void> {
    await Promise.all([this.#trial.stop(), this.#restart.stop()]);
  }

  readonly requests: Answers = {
    "POST /v1/nodes/{node}/settings": async ({ body: { settings }, node }) => {
      const { grant, transport } = this.#parts;
      if (node === grant.member) this.#take(settings, grant.member);
      else {
        await transport.request(asNodeId(node), METHOD, settingsCodec.encode(settings), ASK_MS);
      }
      return { digest: digestOfSettings(settings) };
    },
  };

  readonly receives = {
    [ENDING_CHANNEL]: (from: NodeId) => {
      const { clock, members } = this.#parts;
      if (members.isValidator(from)) this.#otherEndsAtMs = clock.monotonicMs();
    },
  };

  readonly answers = {
    [METHOD]: async (from: NodeId, payload: Uint8Array) => {
      this.#parts.members.assertValidator(from);
      this.#take(settingsCodec.decode(payload), from);
      return EMPTY_BYTES;
    },
  };

  status(): Pick<Status, "settings"> {
    const { former, refused, settings } = this.#assigned;
    const outweighed = this.#parts.settings.view.settings
      .filter(({ name, source }) => settings[name] !== undefined && source !== "network")
      .map(({ name }) => name);
    const digest = digestOfSettings(settings);
    return { settings: { digest, isOnTrial: former !== null, outweighed, refused } };
  }

  problems(): readonly Problem[] {
    const { refused } = this.#assigned;
    if (refused === null) return [];
    const todo = "correct them with `mycelium config set NAME=VALUE`, or on this machine";
    return [notice("this node refused settings of the network", refused.reason, todo)];
  }

  #take(settings: AssignedSettings, by: NodeId): void {
    const { checkSettings, clock, logger } = this.#parts;
    const nowMs = clock.wallMs();
    const { changedBy, changesAtMs } = this.#assigned;
    const lately = changesAtMs
      .map((atMs, i) => ({ atMs, by: changedBy[i] ?? "" }))
      .filter(({ atMs }) => Math.abs(nowMs - atMs) < HOUR_MS);
    if (lately.filter((one) => one.by === by).length >= CHANGES_MAX) {
      const message = `Cannot use these settings: ${by} has changed them ${CHANGES_MAX} times in the last hour; try again later`;
      throw new MyceliumError("OVERLOADED", message);
    }
    const problems = assignmentProblems(settings);
    if (problems.length > 0) {
      throw new MyceliumError("BAD_CONFIG", `Cannot use these settings: ${problems.join("; ")}`);
    }
    checkSettings(settings);
    // Those on trial have not proved anything yet.
    const former = this.#assigned.former ?? this.#assigned.settings;
    const changes = [...lately, { atMs: nowMs, by }].slice(-CHANGES_KEPT);
    this.#save({
      ...{ settings, former, starts: 0, refused: null },
      changesAtMs: changes.map(({ atMs }) => atMs),
      changedBy: changes.map((one) => one.by),
    });
    logger.info("the network has new settings for this node, which starts again with them", { by });
    // This process does not run with them, so it cannot tell whether they are good.
    void this.#trial.stop();
    this.#restartByMs = clock.monotonicMs() + RESTART_WITHIN_MS;
    this.#restart.wakeAfter(this.#pauseMs());
  }

  async #startAgain(): Promise<number | null> {
    const { clock, end, links, members, transport } = this.#parts;
    const nowMs = clock.monotonicMs();
    const isJustAway = members.list.members().some(({ id, role, state }) => {
      const unseenMs = links.unseenMs(id);
      return role === "validator" && state === "active" && unseenMs > 0 && unseenMs < BACK_MS;
    });
    const isWaiting = isJustAway || nowMs - this.#otherEndsAtMs < ENDING_MS;
    if (isWaiting && nowMs < this.#restartByMs) return this.#pauseMs();
    for (const { node, state } of transport.links()) {
      if (state === "up") transport.send(node, ENDING_CHANNEL, EMPTY_BYTES);
    }
    end({ kind: "restart" });
    return null;
  }

  #pauseMs(): number {
    return this.#parts.random.below(SPREAD_MS);
  }

  async #look(): Promise<number | null> {
    const { clock, directory, end, logger, readiness } = this.#parts;
    const nowMs = clock.monotonicMs();
    const reasons = readiness.reasons();
    this.#readySinceMs = reasons.length > 0 ? null : (this.#readySinceMs ?? nowMs);
    if (this.#readySinceMs !== null && nowMs - this.#readySinceMs >= READY_MS) {
      this.#save({ ...this.#assigned, former: null });
      return null;
    }
    if (nowMs - this.#startedAtMs < TRIAL_MS) return LOOK_MS;
    const reason = `it did not become ready with them: ${reasons.join("; ")}`;
    logger.warn("this node returns to its former settings", { reason });
    endTrial(directory, reason);
    end({ kind: "restart" });
    return null;
  }

  #save(assigned: Assigned): void {
    this.#parts.directory.write(ASSIGNED_FILE, encodeAssigned(assigned));
    this.#assigned = assigned;
  }
}
