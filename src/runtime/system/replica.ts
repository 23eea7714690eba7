/**
 * This node's replica of shard `system`. Its state is in memory and is computed by `apply` from the committed log.
 * Applying an entry only takes a few signature checks, so it is done synchronously.
 *
 * The state is saved on disk at every 256th entry, after which the log can drop older entries. All replicas save at
 * the same entries, so that their states can be compared. Each also saves its latest state a few seconds after a change.
 */

import {
  AppliedIndex,
  asTerm,
  errorCodeOf,
  type GroupId,
  type LogIndex,
  MyceliumError,
  messageOf,
  type NodeId,
  nodeOfReplica,
  unlessMalformed,
} from "../../base/index.ts";
import {
  CLOCK_TOLERANCE_MS,
  type Network,
  type NodeKey,
  type SignedPart,
} from "../../domain/identity/index.ts";
import { decodeConfiguration, replicasOf } from "../../domain/raft/index.ts";
import { PinnedTimes } from "../../domain/replication/index.ts";
import {
  apply,
  decodeEntry,
  digestOf,
  encodeEntry,
  encodeSnapshot,
  genesisState,
  readEntryTimeMs,
  refusalOf,
  type StateMark,
  type SystemSnapshot,
  type SystemState,
  type Verdict,
  type Witness,
} from "../../domain/system/index.ts";
import type {
  Leadership,
  LogEntry,
  ReplicaHost,
  SnapshotMeta,
  StateFiles,
  StateMachine,
  Timer,
} from "../../ports/index.ts";
import { fetchAgreed } from "./rpc.ts";
import type { SavedState } from "./saved-state.ts";

const SAVE_EVERY = 256;
/** From a change until the latest state is saved: memory cards are slow, and many nodes may start at the same time. */
const SAVE_LATEST_MS = 5_000;

export interface SystemOptions extends ReplicaHost {
  readonly group: GroupId;
  readonly network: Network;
  /** This node's key, which signs its commands. */
  readonly key: NodeKey;
  readonly files: StateFiles;
  /** The validators that this node asks for a state that it lacks; see `witnessesAmong`. */
  readonly witnesses: () => readonly Witness[];
  /** The number of log entries between two saves of the state; must be the same on all nodes. Default 256. */
  readonly saveEvery?: number;
}

interface Proposed {
  readonly term: number;
  readonly settle: (verdict: Verdict | MyceliumError) => void;
}

export class SystemReplica implements StateMachine {
  readonly #options: SystemOptions;
  readonly #saved: SavedState;
  readonly #times = new PinnedTimes();
  readonly #proposed = new Map<LogIndex, Proposed>();
  readonly #leadershipWaiters = new Set<() => void>();
  readonly applied: AppliedIndex;
  #state: SystemState;
  #timeMs: number;
  #leadership: Leadership = { term: asTerm(0), leader: null, ready: false };
  #mark: StateMark | null = null;
  #isTelling = false;
  #stopped = false;
  /** Runs while the latest state is not saved. */
  #unsaved: Timer | null = null;

  constructor(options: SystemOptions, saved: SavedState) {
    const { found } = saved;
    this.#options = options;
    this.#saved = saved;
    this.#state = found?.state ?? genesisState(options.network);
    this.#timeMs = found?.timeMs ?? options.network.genesis.timeMs;
    this.applied = new AppliedIndex({
      clock: options.clock,
      value: found?.meta.index ?? (0 as LogIndex),
      behind,
    });
  }

  get state(): SystemState {
    return this.#state;
  }

  get leader(): NodeId | null {
    return this.#leadership.leader;
  }

  get isStopped(): boolean {
    return this.#stopped;
  }

  get savedSizeBytes(): number {
    return this.#saved.sizeBytes;
  }

  // Called by consensus.

  apply(entries: readonly LogEntry[]): void {
    const before = this.#state;
    const saveEvery = this.#options.saveEvery ?? SAVE_EVERY;
    for (const entry of entries) {
      if (entry.index <= this.applied.value) continue;
      this.#take(entry);
      if (entry.index % saveEvery === 0) this.#save();
    }
    if (this.#state === before || this.#stopped) return;
    this.#unsaved ??= this.#options.clock.after(SAVE_LATEST_MS, () => this.#saveLatest());
    this.#tell();
  }

  appliedIndex(): LogIndex {
    return this.applied.value;
  }

  leadershipChanged(leadership: Leadership): void {
    const wasLeading = this.#leads(this.#leadership);
    const isSameTerm = leadership.term === this.#leadership.term;
    this.#leadership = leadership;
    if (wasLeading && !(isSameTerm && this.#leads(leadership))) this.#abandon();
    for (const wake of [...this.#leadershipWaiters]) wake();
  }

  readonly objection = (from: NodeId, payload: Uint8Array, isSettled: boolean): string | null => {
    const { aheadMs, clock } = this.#options;
    const timeMs = unlessMalformed(() => readEntryTimeMs(payload));
    if (timeMs === null) return isSettled ? null : "it writes what is no command";
    return this.#times.objection({
      ...{ timeMs, isSettled, appliedMs: this.#timeMs, wallMs: clock.wallMs() },
      aheadMs: () => aheadMs(from, timeMs),
    });
  };

  /** One leader's claim is not enough to replace the state; see `agreedState`. */
  async installSnapshot(_source: NodeId, atLeast: LogIndex): Promise<SnapshotMeta> {
    for (;;) {
      const needed = Math.max(atLeast, this.applied.value) as LogIndex;
      const snapshot = await fetchAgreed(this.#options, needed);
      // Entries that were applied meanwhile must not be applied again.
      if (snapshot.meta.index >= this.applied.value) return this.#install(snapshot);
    }
  }

  // Called by the service, the server and the agent.

  /** Calls `wake` at each change of leadership. Returns a function that stops this. */
  onLeadership(wake: () => void): () => void {
    this.#leadershipWaiters.add(wake);
    return () => this.#leadershipWaiters.delete(wake);
  }

  leads(): boolean {
    return this.#leads(this.#leadership);
  }

  /**
   * On the leader: the result of a command, which is the same state if it was applied before. No member is taken off the
   * list while this group counts on its replica: that may be the only one that votes.
   */
  judge(command: SignedPart): Verdict {
    const { members } = this.#state;
    const verdict = apply(this.#state, command, { timeMs: this.#nowMs() });
    if (!verdict.ok || verdict.state.members.size >= members.size) return verdict;
    const { configuration } = this.#options.log.metaAt(this.applied.value);
    const counted = [...replicasOf(decodeConfiguration(configuration))].map(nodeOfReplica);
    const isOut = (node: NodeId) => members.has(node) && !verdict.state.members.has(node);
    if (!counted.some(isOut)) return verdict;
    return { ok: false, code: "CONFLICT", reason: "the network still counts on it; try again" };
  }

  /**
   * On the leader: adds a command to the log. Resolves with its index once it is applied here. Rejects with
   * NOT_LEADER (nothing was changed), OUTCOME_UNKNOWN, or the rule that forbids it.
   */
  propose(command: SignedPart): Promise<LogIndex> {
    const { clockOffMs, log } = this.#options;
    if (!this.leads()) return Promise.reject(notLeader());
    if (Math.abs(clockOffMs()) > CLOCK_TOLERANCE_MS) {
      // Hand over, because a wrong time in the log could never be corrected.
      log.handOver("its clock is off");
      return Promise.reject(notLeader());
    }
    const proposal = log.propose(encodeEntry({ timeMs: this.#nowMs(), command }));
    if (proposal === null) return Promise.reject(notLeader());
    const { index, term } = proposal;
    return new Promise((resolve, reject) => {
      const settle = (verdict: Verdict | MyceliumError) => {
        if (verdict instanceof MyceliumError) reject(verdict);
        else if (verdict.ok) resolve(index);
        else reject(refusalOf(command, verdict));
      };
      this.#proposed.set(index, { term, settle });
    });
  }

  /** The saved states that others can fetch. Throws UNREACHABLE if this replica has none. */
  marks(): readonly StateMark[] {
    if (this.applied.value > 0) return this.#saved.marks;
    throw new MyceliumError("UNREACHABLE", "Cannot say what this replica holds: it has no state");
  }

  /** The present state, to be compared. PERF: encodes it once for each log entry. Throws UNREACHABLE like `metaAt`. */
  mark(): StateMark {
    const index = this.applied.value;
    if (this.#mark?.index !== index) {
      this.#mark = { index, digest: digestOf(encodeSnapshot(this.#snapshot())) };
    }
    return this.#mark;
  }

  /** A saved state by its digest. Throws UNREACHABLE if a newer one has replaced it. */
  snapshot(digest: string): Uint8Array {
    const encoded = this.#saved.read(digest);
    if (encoded !== null) return encoded;
    throw new MyceliumError("UNREACHABLE", "Cannot serve that state: a later one took its place");
  }

  stop(): void {
    this.#stopped = true;
    if (this.#unsaved !== null) this.#saveLatest();
    this.#abandon();
  }

  #leads({ leader, ready }: Leadership): boolean {
    return ready && leader === this.#options.key.nodeId && !this.#stopped;
  }

  /** The current time, but not before the last one in the log. */
  #nowMs(): number {
    return Math.max(Math.floor(this.#options.clock.wallMs()), this.#timeMs);
  }

  #take(entry: LogEntry): void {
    const verdict = entry.kind === "command" ? this.#execute(entry) : null;
    this.applied.advance(entry.index);
    const proposed = this.#proposed.get(entry.index);
    if (proposed === undefined) return;
    this.#proposed.delete(entry.index);
    // Another leader's entry has replaced it.
    const isOwn = proposed.term === entry.term && verdict !== null;
    proposed.settle(isOwn ? verdict : notLeader());
  }

  /** Applies an entry. All replicas get the same result, even for entries of a hostile leader. */
  #execute({ index, payload }: LogEntry): Verdict {
    const entry = unlessMalformed(() => decodeEntry(payload));
    if (entry === null) {
      this.#options.logger.error("an entry of shard system is void", { index });
      return { ok: false, code: "MALFORMED", reason: "it is no command" };
    }
    this.#timeMs = Math.max(this.#timeMs, entry.timeMs);
    const verdict = apply(this.#state, entry.command, { timeMs: this.#timeMs });
    if (verdict.ok) this.#state = verdict.state;
    return verdict;
  }

  #abandon(): void {
    const proposed = [...this.#proposed.values()];
    this.#proposed.clear();
    for (const { settle } of proposed) settle(outcomeUnknown());
  }

  /** Reports the change later, because consensus is still handling the entry. */
  #tell(): void {
    if (this.#isTelling) return;
    this.#isTelling = true;
    queueMicrotask(() => {
      this.#isTelling = false;
      if (!this.#stopped) this.#options.onApplied();
    });
  }

  /** The state must be on disk before the log continues after it. */
  #install(snapshot: SystemSnapshot): SnapshotMeta {
    this.#saved.write(snapshot);
    this.#state = snapshot.state;
    this.#timeMs = snapshot.timeMs;
    this.applied.advance(snapshot.meta.index);
    this.#tell();
    return snapshot.meta;
  }

  #snapshot(): SystemSnapshot {
    const meta = this.#options.log.metaAt(this.applied.value);
    return { meta, timeMs: this.#timeMs, state: this.#state };
  }

  #save(): void {
    this.#trySaving(() => this.#options.log.compact(this.#saved.write(this.#snapshot())));
  }

  #saveLatest(): void {
    this.#unsaved?.cancel();
    this.#unsaved = null;
    this.#trySaving(() => this.#saved.writeLatest(this.#snapshot()));
  }

  #trySaving(save: () => void): void {
    try {
      save();
    } catch (error) {
      const code = errorCodeOf(error);
      if (code !== "DISK_FULL" && code !== "UNREACHABLE") throw error;
      this.#options.logger.warn("state of shard system not saved", { reason: messageOf(error) });
    }
  }
}

function behind(index: LogIndex): MyceliumError {
  return new MyceliumError(
    "NO_QUORUM",
    `Cannot read the network's records: this node has not reached entry ${index} of their log in time; try again`,
  );
}

// Errors of a replica that could not run a command.

export function notLeader(): MyceliumError {
  return new MyceliumError("NOT_LEADER", "Cannot do this here: this node does not lead");
}

export function outcomeUnknown(): MyceliumError {
  const message = "Cannot tell whether the command was done: the leader changed";
  return new MyceliumError("OUTCOME_UNKNOWN", message);
}
