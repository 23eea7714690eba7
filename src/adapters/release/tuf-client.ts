/**
 * The TUF client workflow: updates this node's trusted metadata from an origin. Each file is stored as soon as it is
 * trusted, so an interrupted refresh continues next time. Targets are only looked up in metadata that is complete,
 * consistent and not expired. Source: TUF 1.0.34, chapter 5.
 */

import { equalBytes, unlessRefused } from "../../base/index.ts";
import { metadataPath, TrustedMetadata } from "../../domain/update/index.ts";
import type { MetadataDirectory } from "./metadata-directory.ts";
import type { Origin } from "./origin.ts";
import { missing, TufRepository, unlessInvalid } from "./tuf-repository.ts";

/** Size limits in bytes, and a limit for chains of roots, against hostile origins. Our metadata has a few KB. */
const ROOT_SIZE_MAX = 512 * 1_024;
const TIMESTAMP_SIZE_MAX = 16 * 1_024;
const SNAPSHOT_SIZE_MAX = 2 * 1_024 * 1_024;
const NEW_ROOTS_MAX = 256;

export interface TufClientOptions {
  readonly metadata: MetadataDirectory;
  /** The root that is trusted without proof: built into the program or configured. */
  readonly trustedRoot: Uint8Array;
}

export class TufClient {
  readonly #options: TufClientOptions;

  /** Throws UPDATE_REFUSED (`malformed`, `signatures`) when the trusted root is invalid. */
  constructor(options: TufClientOptions) {
    new TrustedMetadata(options.trustedRoot);
    this.#options = options;
  }

  /**
   * Does one complete refresh. Throws UPDATE_REFUSED with a reason, TOO_LARGE or UNREACHABLE; the metadata trusted
   * before then stays trusted. `nowMs` is the time for all checks of expiry (5.2).
   */
  async refresh(origin: Origin, nowMs: number): Promise<TufRepository> {
    const trusted = this.#start();
    await this.#updateRoot(trusted, origin);
    trusted.requireFreshRoot(nowMs);
    const timestamp = await this.#updateTimestamp(trusted, origin, nowMs);
    const snapshot = await this.#updateSnapshot(trusted, origin, nowMs);
    const repository = new TufRepository(this.#options.metadata, trusted, origin, nowMs, {
      timestamp,
      snapshot,
    });
    await repository.load("targets", trusted.topDelegator);
    await this.#completeHistory(origin);
    this.#options.metadata.saveTime(nowMs);
    return repository;
  }

  /** Starts with the stored root if the configured one is in its history. Else only the configured one is trusted. */
  #start(): TrustedMetadata {
    const { metadata, trustedRoot } = this.#options;
    const configured = new TrustedMetadata(trustedRoot);
    const stored = metadata.read("root");
    const known = metadata.readRoot(configured.root.version);
    if (stored !== null && known !== null && equalBytes(known, trustedRoot)) {
      const trusted = unlessInvalid(() => new TrustedMetadata(stored));
      if (trusted !== null) return trusted;
    }
    metadata.clear();
    metadata.writeRoot(configured.root.version, trustedRoot);
    return configured;
  }

  async #updateRoot(trusted: TrustedMetadata, origin: Origin): Promise<void> {
    const { metadata } = this.#options;
    for (let count = 0; count < NEW_ROOTS_MAX; count++) {
      const version = trusted.root.version + 1;
      const bytes = await origin.read(metadataPath("root", version), ROOT_SIZE_MAX);
      if (bytes === null) return;
      if (trusted.updateRoot(bytes)) {
        // Removed before the root is stored, so that a crash in between cannot leave them.
        metadata.remove("timestamp");
        metadata.remove("snapshot");
      }
      metadata.writeRoot(version, bytes);
    }
  }

  /**
   * Fetches roots that are older than the first stored one. Members with an older core start from an older root and
   * need them, and so does this node after a rollback. Each must have signed its successor, so it is genuine. Errors
   * are ignored, because the refresh does not need them.
   */
  async #completeHistory(origin: Origin): Promise<void> {
    const { metadata } = this.#options;
    let [version = 1] = metadata.rootVersions();
    let next = metadata.readRoot(version);
    for (let count = 0; version > 1 && next !== null && count < NEW_ROOTS_MAX; count++) {
      version--;
      const path = metadataPath("root", version);
      const bytes = await unlessRefused(origin.read(path, ROOT_SIZE_MAX));
      if (bytes === null || !isFollowedBy(bytes, version, next)) return;
      metadata.writePastRoot(version, bytes);
      next = bytes;
    }
  }

  async #updateTimestamp(
    trusted: TrustedMetadata,
    origin: Origin,
    nowMs: number,
  ): Promise<Uint8Array> {
    const { metadata } = this.#options;
    const old = metadata.read("timestamp");
    if (old !== null) unlessInvalid(() => trusted.restoreTimestamp(old));
    const path = metadataPath("timestamp", null);
    const bytes = (await origin.read(path, TIMESTAMP_SIZE_MAX)) ?? missing(path, origin);
    if (!trusted.updateTimestamp(bytes, nowMs) && old !== null) return old;
    metadata.write("timestamp", bytes);
    return bytes;
  }

  async #updateSnapshot(
    trusted: TrustedMetadata,
    origin: Origin,
    nowMs: number,
  ): Promise<Uint8Array> {
    const { metadata } = this.#options;
    const old = metadata.read("snapshot");
    if (old !== null && unlessInvalid(() => trusted.restoreSnapshot(old, nowMs)) === true)
      return old;
    const { version, length } = trusted.snapshotFile;
    const path = metadataPath("snapshot", trusted.isConsistent ? version : null);
    const bytes = (await origin.read(path, length ?? SNAPSHOT_SIZE_MAX)) ?? missing(path, origin);
    trusted.updateSnapshot(bytes, nowMs);
    metadata.write("snapshot", bytes);
    return bytes;
  }
}

function isFollowedBy(root: Uint8Array, version: number, next: Uint8Array): boolean {
  const old = unlessInvalid(() => new TrustedMetadata(root));
  if (old === null || old.root.version !== version) return false;
  return unlessInvalid(() => old.updateRoot(next)) !== null;
}
