/**
 * Replaces the installed launcher when the running release has another one, which is rare. It downloads the whole shipped
 * file and installs it: directly if the file belongs to this user, or else through the root helper, which checks the
 * release's signature itself. A node that is not allowed to replace it reports that and continues with the old one.
 */

import {
  compareVersions,
  lenientUtf8,
  MyceliumError,
  type Random,
  Rounds,
  type RoundsHost,
  unlessRefused,
} from "../../base/index.ts";
import {
  type Architecture,
  parseShippedTrailer,
  type ReleaseTarget,
  type ShippedTrailer,
  TRAILER_SIZE_BYTES,
  targetNames,
} from "../../domain/update/index.ts";
import type { Logger, ReleaseSource, SlotStore } from "../../ports/index.ts";

/** Delay of the first check after a start, and by how much more it is at random, so that nodes do not all download at once. */
const FIRST_MS = 60_000;
const SPREAD_MS = 240_000;
const SUMS_SIZE_MAX = 65_536;

export interface LauncherUpkeepOptions extends RoundsHost {
  readonly slots: Pick<SlotStore, "read" | "noteInstalled">;
  readonly source: Pick<
    ReleaseSource,
    "release" | "readRange" | "download" | "discardDownloads" | "readBeside"
  >;
  readonly arch: Architecture;
  /** The running version. */
  readonly version: string;
  readonly intervalMs: number;
  /** The trailer of the installed file; null if it cannot be read. */
  installed(): Promise<ShippedTrailer | null>;
  /** Installs a verified shipped file; the root helper needs the signed sums. */
  install(shipped: string, sums: Uint8Array, signature: Uint8Array): Promise<void>;
  readonly random: Random;
  readonly logger: Logger;
}

export class LauncherUpkeep {
  readonly #options: LauncherUpkeepOptions;
  readonly #rounds: Rounds;
  #problem: string | null = null;

  constructor(options: LauncherUpkeepOptions) {
    this.#options = options;
    const { intervalMs, random } = options;
    const spreadMs = random.float() * Math.min(SPREAD_MS, intervalMs);
    this.#rounds = new Rounds(options, () => this.#run());
    this.#rounds.wakeAfter(Math.min(FIRST_MS, intervalMs) + spreadMs);
  }

  /** Why the launcher could not be replaced; null if there is no problem. */
  problem(): string | null {
    return this.#problem;
  }

  stop(): void {
    this.#rounds.stop();
  }

  async #run(): Promise<number> {
    const { intervalMs, logger } = this.#options;
    let problem: string | null = null;
    await unlessRefused(this.#step(), ({ code, message }) => {
      // The rollout already reports metadata that is missing and sources that cannot be reached.
      problem = code === "UNREACHABLE" ? this.#problem : message;
    });
    if (problem !== null && problem !== this.#problem) {
      logger.warn("the launcher was not replaced", { reason: problem });
    }
    this.#problem = problem;
    return intervalMs;
  }

  async #step(): Promise<void> {
    const { slots, source, installed, install, logger, version } = this.#options;
    if (slots.read().state === "trial") return;
    await this.#note();
    const target = await this.#target();
    if (target === null) return;
    const published = await this.#published(target);
    const present = await installed();
    if (present?.launcherSha256 === published.launcherSha256) return;
    // An operator may have installed a later release by hand.
    if (present !== null && (compareVersions(present.version, version) ?? -1) > 0) return;
    const sums = await source.readBeside("SHA256SUMS", SUMS_SIZE_MAX);
    // The sums are those of the newest version. A node that does not run it yet replaces its launcher later.
    if (!lenientUtf8(sums).includes(target.shippedSha256)) return;
    const signature = await source.readBeside("SHA256SUMS.sig", SUMS_SIZE_MAX);
    const path = await source.download(targetNames(version, target.arch).shipped);
    try {
      await install(path, sums, signature);
    } finally {
      await source.discardDownloads();
    }
    await this.#checkInstalled(published);
    await this.#note();
    logger.info("the launcher was replaced", { version });
  }

  async #checkInstalled({ launcherSha256, version }: ShippedTrailer): Promise<void> {
    const found = (await this.#options.installed())?.launcherSha256 ?? "none";
    if (found === launcherSha256) return;
    throw new MyceliumError(
      "STATE_CORRUPT",
      `Cannot keep the launcher that of version ${version}: it was replaced, but is still another one (found ${found.slice(0, 12)}, needed ${launcherSha256.slice(0, 12)})`,
    );
  }

  /** Otherwise the launcher would mistake its new file for a release that an operator installed. */
  async #note(): Promise<void> {
    const { installed, slots } = this.#options;
    const present = await installed();
    if (present?.coreSha256 === slots.read().running) await slots.noteInstalled();
  }

  async #target(): Promise<ReleaseTarget | null> {
    const { source, arch, slots, version } = this.#options;
    const release = await source.release(version);
    const target = release?.targets.find((one) => one.arch === arch);
    return target?.coreSha256 === slots.read().running ? target : null;
  }

  /** The trailer of the published file. It is not verified, and only decides whether the file is downloaded. */
  async #published({ arch, coreSha256, shippedSizeBytes }: ReleaseTarget): Promise<ShippedTrailer> {
    const { source, version } = this.#options;
    const { shipped } = targetNames(version, arch);
    const offset = shippedSizeBytes - TRAILER_SIZE_BYTES;
    const trailer = parseShippedTrailer(
      await source.readRange(shipped, offset, TRAILER_SIZE_BYTES),
    );
    if (trailer?.coreSha256 === coreSha256) return trailer;
    throw new MyceliumError(
      "UPDATE_REFUSED",
      `Cannot check the launcher of version ${version}: ${shipped} lacks the trailer of that version`,
    );
  }
}
