/**
 * The metadata of one refresh: complete, consistent and not expired. Looks up targets, in the top role and in the
 * roles that it delegates to. Source: TUF 1.0.34, 5.6.
 */

import {
  type Delegator,
  delegatorOf,
  matchesDelegation,
  metadataPath,
  type TargetFile,
  type Targets,
  type TrustedMetadata,
  tufReasonOf,
  tufRefusal,
} from "../../domain/update/index.ts";
import type { MetadataDirectory } from "./metadata-directory.ts";
import type { Origin } from "./origin.ts";

const TARGETS_SIZE_MAX = 5 * 1_024 * 1_024;
const ROLES_VISITED_MAX = 32;

/** Snapshot and timestamp as received. */
interface Heads {
  readonly timestamp: Uint8Array;
  readonly snapshot: Uint8Array;
}

export class TufRepository {
  readonly #metadata: MetadataDirectory;
  readonly #trusted: TrustedMetadata;
  readonly #origin: Origin;
  readonly #nowMs: number;
  readonly #heads: Heads;
  readonly #targets = new Map<string, Uint8Array>();

  constructor(
    metadata: MetadataDirectory,
    trusted: TrustedMetadata,
    origin: Origin,
    nowMs: number,
    heads: Heads,
  ) {
    this.#metadata = metadata;
    this.#trusted = trusted;
    this.#origin = origin;
    this.#nowMs = nowMs;
    this.#heads = heads;
  }

  get isConsistent(): boolean {
    return this.#trusted.isConsistent;
  }

  /** Version of the timestamp; it rises with every publication. */
  get version(): number {
    return this.#trusted.timestamp?.version ?? 0;
  }

  /** Names of the targets in the top role. */
  async topTargets(): Promise<readonly string[]> {
    const { targets } = await this.load("targets", this.#trusted.topDelegator);
    return Object.keys(targets);
  }

  /** 5.6.7: searches the delegations in order, depth first; null when no authorised role has the target. */
  async find(target: string): Promise<TargetFile | null> {
    const visited = new Set<string>();
    const waiting: Step[] = [{ role: "targets", delegator: this.#trusted.topDelegator }];
    for (let step = waiting.pop(); step !== undefined; step = waiting.pop()) {
      if (visited.has(step.role)) continue;
      if (visited.size === ROLES_VISITED_MAX) return null;
      visited.add(step.role);
      const targets = await this.load(step.role, step.delegator);
      if (Object.hasOwn(targets.targets, target)) return targets.targets[target] ?? null;
      const next: Step[] = [];
      for (const delegation of targets.delegations?.roles ?? []) {
        if (!matchesDelegation(delegation, target)) continue;
        next.push({ role: delegation.name, delegator: delegatorOf(targets, delegation) });
        if (!delegation.terminating) continue;
        waiting.length = 0;
        break;
      }
      waiting.push(...next.toReversed());
    }
    return null;
  }

  /**
   * Loads a role's metadata and verifies it by this delegator's keys, even if another delegator's were checked
   * before.
   */
  async load(role: string, delegator: Delegator): Promise<Targets> {
    const old = this.#targets.get(role) ?? this.#metadata.read(role);
    if (old !== null) {
      const targets = unlessInvalid(() => this.#read(role, delegator, old));
      if (targets !== null) return this.#keep(role, old, targets);
    }
    const file = this.#trusted.targetsFile(role);
    if (file === null) throw tufRefusal("missing", `${role}.json is not named by the snapshot`);
    const path = metadataPath(role, this.isConsistent ? file.version : null);
    const bytes = await this.#origin.read(path, file.length ?? TARGETS_SIZE_MAX);
    const fresh = bytes ?? missing(path, this.#origin);
    const targets = this.#read(role, delegator, fresh);
    this.#metadata.write(role, fresh);
    return this.#keep(role, fresh, targets);
  }

  /**
   * All metadata that another node needs to verify the same release, by path. A file comes after the ones that it
   * refers to.
   */
  metadataFiles(): ReadonlyMap<string, Uint8Array> {
    const files = new Map<string, Uint8Array>();
    for (const version of this.#metadata.rootVersions()) {
      const bytes = this.#metadata.readRoot(version);
      const isPast = version <= this.#trusted.root.version;
      if (bytes !== null && isPast) files.set(metadataPath("root", version), bytes);
    }
    for (const [role, bytes] of this.#targets) {
      const version = this.#trusted.targetsFile(role)?.version ?? null;
      files.set(metadataPath(role, this.isConsistent ? version : null), bytes);
    }
    const { version } = this.#trusted.snapshotFile;
    files.set(metadataPath("snapshot", this.isConsistent ? version : null), this.#heads.snapshot);
    files.set(metadataPath("timestamp", null), this.#heads.timestamp);
    return files;
  }

  #read(role: string, delegator: Delegator, bytes: Uint8Array): Targets {
    return this.#trusted.readTargets(role, delegator, bytes, this.#nowMs);
  }

  #keep(role: string, bytes: Uint8Array, targets: Targets): Targets {
    this.#targets.set(role, bytes);
    return targets;
  }
}

interface Step {
  readonly role: string;
  readonly delegator: Delegator;
}

export function missing(path: string, origin: Origin): never {
  throw tufRefusal(
    "missing",
    `${origin.name} has no ${path}; the mirror is not complete, or is being changed just now: try again or use another`,
    { file: path, origin: origin.name },
  );
}

/** Returns null if `read` fails a TUF check, so that an outdated or damaged file on this node's disk counts as missing. */
export function unlessInvalid<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    if (tufReasonOf(error) === undefined) throw error;
    return null;
  }
}
