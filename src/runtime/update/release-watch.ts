/**
 * Looks for releases at the source in regular intervals. Validators store the signed files of what was found in shard
 * `system`, so that every node can verify the same release itself.
 */

import {
  compareVersions,
  EMPTY_BYTES,
  equalBytes,
  MyceliumError,
  messageOf,
  Rounds,
  unlessRefused,
} from "../../base/index.ts";
import type { Release } from "../../domain/update/index.ts";
import type { ReleaseFile, ReleaseSource } from "../../ports/index.ts";
import type { RolloutOptions } from "./options.ts";
import type { RolloutRecords } from "./rollout-records.ts";

/** Delay of the first check after a start. */
const FIRST_CHECK_MS = 5_000;
/** Least time between checks for a version that this node does not know. It doubles while nothing new is found. */
const WANTED_MIN_MS = 5_000;
const WANTED_MAX_MS = 300_000;

export class ReleaseWatch {
  readonly #options: RolloutOptions;
  readonly #records: RolloutRecords;
  /** Called after each successful check. */
  readonly #onChange: () => void;
  readonly #rounds: Rounds;
  #checking: Promise<Release | null> | null = null;
  #wanted = { afterMs: Number.NEGATIVE_INFINITY, pauseMs: WANTED_MIN_MS };
  /** The version of the current rollout, whose files are stored, too. */
  #kept: string | null = null;
  /** The channel's current release. */
  latest: Release | null = null;
  /** The versions that nodes ran when the last successful check began. */
  #ranThen: readonly string[] = [];
  /** Time of the last successful check in Unix milliseconds. */
  checkedAtMs: number | null = null;
  /** Why the last check failed. */
  problem: string | null = null;

  constructor(options: RolloutOptions, records: RolloutRecords, onChange: () => void) {
    this.#options = options;
    this.#records = records;
    this.#onChange = onChange;
    this.#rounds = new Rounds(options, () => this.#checkQuietly());
  }

  start(): void {
    if (this.#options.source !== null) this.#rounds.wakeAfter(FIRST_CHECK_MS);
  }

  stop(): void {
    this.#rounds.stop();
  }

  /**
   * Looks for the channel's current release now; simultaneous calls share one check. Throws UPDATE_REFUSED, also when
   * this node trusts no publisher, and UNREACHABLE.
   */
  check(): Promise<Release | null> {
    this.#checking ??= this.#check().finally(() => {
      this.#checking = null;
    });
    return this.#checking;
  }

  /** A release that this node has verified. If it knows none of this version, it starts a check and returns null. */
  async release(version: string): Promise<Release | null> {
    const known = await this.#known(version);
    if (known === null) this.#lookAgain();
    return known;
  }

  /**
   * The channel's current version. Starts a check if it is not the version asked about. Null while a node runs a newer
   * one that no check has looked for: its operator may have installed a release of which this node has not heard yet.
   */
  channelVersion(asked?: string): string | null {
    const version = this.latest?.version ?? null;
    const isOutdated =
      version !== null && this.#records.running().some((one) => this.#isNews(one, version));
    if (isOutdated || (asked !== undefined && asked !== version)) this.#lookAgain();
    return isOutdated ? null : version;
  }

  #isNews(running: string, channel: string): boolean {
    return (compareVersions(running, channel) ?? 0) > 0 && !this.#ranThen.includes(running);
  }

  #lookAgain(): void {
    const { clock, source } = this.#options;
    const nowMs = clock.monotonicMs();
    if (source === null || nowMs < this.#wanted.afterMs) return;
    const { pauseMs } = this.#wanted;
    this.#wanted = { afterMs: nowMs + pauseMs, pauseMs: Math.min(WANTED_MAX_MS, 2 * pauseMs) };
    this.#rounds.wake();
  }

  /** All versions in the verified metadata. */
  async versions(): Promise<readonly string[]> {
    const { source } = this.#options;
    return source === null || this.latest === null ? [] : source.versions();
  }

  /** Stores the signed files of a rollout's version, too. */
  keepVersion(version: string): void {
    if (this.#options.source === null || this.#kept === version) return;
    this.#kept = version;
    this.#rounds.wake();
  }

  async #known(version: string): Promise<Release | null> {
    // Do not wait for the first check, which can take long.
    if (this.checkedAtMs === null) return null;
    const { source } = this.#options;
    return (
      source && unlessRefused(source.release(version), ({ message }) => (this.problem = message))
    );
  }

  async #check(): Promise<Release | null> {
    const { clock, metrics, nowMs, source } = this.#options;
    if (source === null) throw notConfigured();
    metrics.count("mycelium_update_checks_total");
    try {
      const running = this.#records.running();
      const release = await source.refresh(nowMs());
      this.#ranThen = running;
      const isNew = release?.digest !== this.latest?.digest;
      this.latest = release;
      this.checkedAtMs = clock.wallMs();
      this.problem = source.problems()[0]?.error.message ?? null;
      if (release !== null) await this.#keep(release, source);
      if (isNew) this.#wanted = { ...this.#wanted, pauseMs: WANTED_MIN_MS };
      this.#onChange();
      return release;
    } catch (error) {
      metrics.count("mycelium_update_check_failures_total");
      this.problem = messageOf(error);
      throw error;
    }
  }

  /** Stores the signed files, unless another node has already done so. */
  async #keep(release: Release, source: ReleaseSource): Promise<void> {
    const { logger, view } = this.#options;
    if (!view.isValidator) return;
    const files = await this.#filesOf(release, source);
    const isSame = ({ content, path }: ReleaseFile) =>
      equalBytes(content, this.#records.file(path) ?? EMPTY_BYTES);
    if (files.every(isSame)) return;
    await unlessRefused(this.#records.putFiles(files), ({ message }) =>
      logger.warn("the release's signed files were not stored, will retry", { reason: message }),
    );
  }

  async #filesOf(release: Release, source: ReleaseSource): Promise<readonly ReleaseFile[]> {
    const isOther = this.#kept !== null && this.#kept !== release.version;
    const other = isOther ? await source.release(this.#kept ?? "") : null;
    const files = [release, ...(other === null ? [] : [other])].map((one) => source.files(one));
    const byPath = new Map((await Promise.all(files)).flat().map((file) => [file.path, file]));
    return [...byPath.values()];
  }

  async #checkQuietly(): Promise<number> {
    const { config, logger } = this.#options;
    await unlessRefused(this.check(), ({ message }) =>
      logger.warn("no release found", { reason: message }),
    );
    return config.updateCheckIntervalMs;
  }
}

function notConfigured(): MyceliumError {
  return new MyceliumError(
    "UPDATE_REFUSED",
    "Cannot look for releases: updates are not configured on this node, it trusts no publisher; set UPDATE_ROOT to " +
      "the root.json of one, and UPDATE_URL to where its releases are",
  );
}
