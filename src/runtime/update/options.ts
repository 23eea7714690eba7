/** The parts of the node that rollouts depend on. */

import type { NodeId } from "../../base/index.ts";
import type { Config } from "../../domain/config/index.ts";
import type { Network, NodeKey } from "../../domain/identity/index.ts";
import type { Participant } from "../../domain/trust/index.ts";
import type {
  Architecture,
  NodeUpdateView,
  Release,
  Surroundings,
} from "../../domain/update/index.ts";
import type { Host, ReleaseSource, StateFiles, SystemService } from "../../ports/index.ts";

export interface RolloutOptions extends Host {
  readonly onFatal: (error: unknown) => void;
  readonly config: Pick<Config, "updateApproval" | "updateCheckIntervalMs">;
  readonly state: { readonly key: NodeKey; readonly network: Pick<Network, "id"> };
  readonly directory: StateFiles;
  readonly system: SystemService;
  readonly view: NetworkView;
  readonly part: NodePart;
  /** Null if this node trusts no publisher, and so cannot verify releases. */
  readonly source: ReleaseSource | null;
  readonly arch: Architecture;
  /** The median of the members' clocks in Unix milliseconds. */
  readonly nowMs: () => number;
  /** Whether this node's maintenance window is open. */
  readonly isWindowOpen: () => boolean;
}

/** The network as this node sees it. */
export interface NetworkView {
  readonly isValidator: boolean;
  /** Whether this node leads shard `system`. */
  readonly leads: boolean;
  /** The node that runs the managers, which drive rollouts; null if none does. */
  readonly managers: NodeId | null;
  /** The participants of decisions: all validators, with levelled weights. */
  participants(): readonly Participant[];
  /** Describes the problem with the participants in another node's opening; null if they are right. */
  objection(frozen: readonly Participant[], openedAtMs: number): string | null;
  /** The versions that the members run: what they reported, or else what they announced. */
  versions(reported: ReadonlyMap<NodeId, { readonly version: string }>): readonly string[];
  surroundings(): Surroundings;
  /** Whether all groups keep their quorum without this node. */
  canBeSpared(): boolean;
}

/** Installs releases on this node. Calls do not overlap. */
export interface NodePart {
  view(): NodeUpdateView;

  /**
   * Fetches the release's core into the standby slot, unless it is in a slot already. A call after a failed one
   * continues its download. Rejects with DISK_FULL, UNREACHABLE (no source has all of it), UPDATE_REFUSED (its state
   * format is too old, or it has no core for this architecture) or STATE_MISSING (this process has no slots).
   */
  stage(release: Release): Promise<void>;

  /**
   * Puts the staged core on trial: this node hands over its leaderships and requests, then the process becomes the new
   * core. Never resolves. Rejects when nothing is staged or the launcher is missing; the node then continues as it is.
   */
  switchOver(): Promise<never>;

  /** Like `switchOver`, but to the core that was active before. */
  rollback(): Promise<never>;

  /** Refuses cores with an older state format from now on. */
  finalise(stateFormat: number): Promise<void>;
}
