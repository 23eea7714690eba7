/** Shard `system` on one node: the service for the other parts of the node, and the answers to other replicas. */

import {
  type GroupId,
  isRetried,
  LeaderSearch,
  type LogIndex,
  MyceliumError,
  mayHaveRun,
  type NodeId,
  present,
  RateLimit,
  Rounds,
  reasonOf,
  unlessMalformed,
} from "../../base/index.ts";
import type { SignedPart } from "../../domain/identity/index.ts";
import {
  actionOf,
  type CommandType,
  decodeCommand,
  lastSeqOf,
  refusalOf,
  type Said,
  type StateMark,
  type SystemState,
  signCommand,
} from "../../domain/system/index.ts";
import type { Clock, SnapshotMeta, StateMachine, SystemService } from "../../ports/index.ts";
import { Currency } from "./currency.ts";
import { LeaderRemoval } from "./leader-removal.ts";
import { notLeader, type SystemOptions, SystemReplica } from "./replica.ts";
import {
  differing,
  digestCodec,
  indexCodec,
  marksCodec,
  methodOf,
  partCodec,
  type SystemVerb,
} from "./rpc.ts";
import type { SavedState } from "./saved-state.ts";

/**
 * Limit for commands from one member, because each is a write on every node. It is enough for a rack that is switched
 * on, and leaves room for other members. Further commands are retried; see `ReplicatedSystem`.
 */
const COMMANDS_PER_SECOND_MAX = 20;
/**
 * Every node checks the signature of a command and writes it to its disk, which takes a second for the largest ones. After one above
 * this size its sender must wait before the next, a second for each 256 KiB.
 */
const SMALL_SIZE_BYTES = 65_536;
const LARGE_BYTES_PER_MS = 256;
/** Time between comparisons with other replicas. They cost nothing while nothing changes. */
const COMPARE_MS = 20_000;

export class System {
  /** The interface for consensus. */
  readonly stateMachine: StateMachine;
  readonly service: SystemService;
  readonly #group: GroupId;
  readonly #replica: SystemReplica;
  readonly #system: ReplicatedSystem;
  readonly #currency: Currency;
  readonly #clock: Clock;
  readonly #commands = new RateLimit(COMMANDS_PER_SECOND_MAX);
  /** A member may ask half as often as this node may send commands, so that one member cannot use up this node's limit. */
  readonly #asks = new RateLimit(COMMANDS_PER_SECOND_MAX / 2);
  /** When members may send the next large command, in monotonic milliseconds. */
  readonly #largeAgainAtMs = new Map<NodeId, number>();
  readonly #options: SystemOptions;
  readonly #comparisons: Rounds;
  #compared: StateMark | null = null;
  /** The nodes whose states differed from most when they were compared. */
  #differing: readonly NodeId[] = [];

  constructor(options: SystemOptions, saved: SavedState) {
    this.#group = options.group;
    this.#clock = options.clock;
    this.#replica = new SystemReplica(options, saved);
    this.#system = new ReplicatedSystem(options, this.#replica);
    this.stateMachine = this.#replica;
    this.service = this.#system;
    this.#currency = new Currency({
      ...options,
      hasLeader: () => this.#replica.leader !== null,
      confirm: () => this.#system.strong(),
      onCurrent: options.onApplied,
    });
    this.#replica.onLeadership(() => this.#currency.look());
    this.#options = options;
    this.#comparisons = new Rounds(options, () => this.#compare());
    this.#comparisons.wakeAfter(COMPARE_MS);
  }

  /** Whether the replica is known to be up to date. */
  get isCurrent(): boolean {
    return this.#currency.isCurrent;
  }

  /** Resolves once it is, or cannot be without a quorum. */
  settled(): Promise<void> {
    return this.#currency.settled();
  }

  status() {
    const { applied, savedSizeBytes } = this.#replica;
    const differing = this.#differing;
    return { appliedIndex: applied.value, differing, sizeBytes: savedSizeBytes };
  }

  serves(method: string): boolean {
    return method.startsWith(`${this.#group}/`);
  }

  /** Throws MALFORMED, OVERLOADED, NOT_LEADER, the rule that forbids the command, and errors of reaching the leader. */
  async handle(from: NodeId, method: string, payload: Uint8Array): Promise<Uint8Array> {
    switch (method) {
      case this.#method("lead"): {
        const command = partCodec.decode(payload);
        this.#countCommand(from, command);
        return indexCodec.encode(await this.#system.lead(command));
      }
      case this.#method("ask"): {
        const command = partCodec.decode(payload);
        this.#countAsk(from, command);
        await this.#system.relay(command);
        return indexCodec.encode(this.#system.appliedIndex());
      }
      case this.#method("marks"):
        return marksCodec.encode(this.#replica.marks());
      case this.#method("now"):
        return marksCodec.encode([this.#replica.mark()]);
      case this.#method("snapshot"):
        return this.#replica.snapshot(digestCodec.decode(payload));
      default:
        throw new MyceliumError("BAD_ARGUMENT", `Cannot answer ${method}: unknown to this version`);
    }
  }

  stop(): void {
    void this.#comparisons.stop();
    this.#replica.stop();
  }

  /** Looks for replicas that Raft cannot tell apart, because a hostile voter gave them different entries. */
  async #compare(): Promise<number> {
    const mark = this.#replica.mark();
    if (mark === this.#compared && this.#differing.length === 0) return COMPARE_MS;
    const node = this.#options.key.nodeId;
    const { tier = 2 } = this.#replica.state.members.get(node) ?? {};
    const found = await differing(this.#options, { node, tier }, mark);
    if (found !== null) [this.#compared, this.#differing] = [mark, found];
    return COMPARE_MS;
  }

  #countCommand(from: NodeId, command: SignedPart): void {
    const nowMs = this.#clock.monotonicMs();
    const sizeBytes = command.payload.length;
    const isLarge = sizeBytes > SMALL_SIZE_BYTES;
    const mustWait = isLarge && nowMs < (this.#largeAgainAtMs.get(from) ?? 0);
    const account = isLarge ? from : this.#accountOf(from, command);
    if (!this.#commands.admits(account, nowMs) || mustWait) throw tooOften(from);
    if (isLarge) this.#largeAgainAtMs.set(from, nowMs + sizeBytes / LARGE_BYTES_PER_MS);
  }

  /**
   * Commands that a node passes on for others are counted separately, so that they cannot keep it from sending its own. So is each
   * valid wish to remove this leader: the node shuns a leader that refuses one, and others could cause that again and again.
   */
  #accountOf(from: NodeId, command: SignedPart): string {
    const author = authorOf(command);
    if (author === from) return from;
    return `${from} for ${this.#system.isAgainstThisNode(command) ? author : "others"}`;
  }

  /** Refuses to pass on a command that the leader would count as this node's own. */
  #countAsk(from: NodeId, command: SignedPart): void {
    if (!this.#asks.admits(from, this.#clock.monotonicMs())) throw tooOften(from);
    if (command.payload.length <= SMALL_SIZE_BYTES && authorOf(command) === from) return;
    const message =
      "Cannot pass this command on: it must be small, and come from the node that asks";
    throw new MyceliumError("FORBIDDEN", message);
  }

  #method(verb: SystemVerb): string {
    return methodOf(this.#group, verb);
  }
}

/** The node that a command names as its author; null if it is malformed. The signature is not checked. */
function authorOf({ payload }: SignedPart): NodeId | null {
  return unlessMalformed(() => decodeCommand(payload).author);
}

function tooOften(node: NodeId): MyceliumError {
  const message = `Cannot do this now: node ${node} asks too often; try again in a second`;
  return new MyceliumError("OVERLOADED", message);
}

/** Log position of the saved state; null if there is none. */
export function installedOf({ found }: SavedState): SnapshotMeta | null {
  return found?.meta ?? null;
}

// Shard `system` for the other parts of a node. Commands are sent to the leader, and sent again if it changes. That is
// safe because commands are numbered, and each number of a node takes effect only once. So a node sends one at a time.

/** The time limits of `LeaderSearch`. */
const LIMITS = { retryMs: 10_000, cutOffMs: 2_000 };
/** Time limit for an answer of the leader. */
const FORWARD_TIMEOUT_MS = 5_000;

export class ReplicatedSystem implements SystemService {
  readonly #options: SystemOptions;
  readonly #replica: SystemReplica;
  readonly #search: LeaderSearch;
  readonly #removal: LeaderRemoval;
  #last: Promise<unknown> = Promise.resolve();
  #lastSeq = 0;

  constructor(options: SystemOptions, replica: SystemReplica) {
    this.#options = options;
    this.#replica = replica;
    this.#search = new LeaderSearch({ ...options, limits: LIMITS }, replica);
    this.#removal = new LeaderRemoval(options, replica);
  }

  state(): SystemState {
    return this.#replica.state;
  }

  appliedIndex(): LogIndex {
    return this.#replica.applied.value;
  }

  async strong(): Promise<SystemState> {
    return this.#search.wait(async (timeoutMs) => {
      const index = await this.#options.log.readIndex(timeoutMs);
      await this.#replica.applied.reached(index, timeoutMs);
      return this.#replica.state;
    });
  }

  ask<T extends CommandType>(type: T, said: Said<T>): Promise<SystemState> {
    const asked = this.#last.then(() => this.#askNow(type, said));
    this.#last = asked.catch(() => {});
    return asked;
  }

  async relay(command: SignedPart): Promise<SystemState> {
    const deadlineMs = this.#search.deadlineMs();
    let isUncertain = false;
    let last: MyceliumError | null = null;
    do {
      try {
        const index = await this.#toLeader(command);
        isUncertain = true;
        await this.#replica.applied.reached(index, LIMITS.retryMs);
        return this.#replica.state;
      } catch (error) {
        if (!(error instanceof MyceliumError) || error.details["isRule"] === true) throw error;
        if (error.code !== "NO_QUORUM" && !isRetried(error.code)) throw error;
        isUncertain ||= mayHaveRun(error);
        // The reason why the last leader did not do it is more useful than the news that there is no leader now.
        if (last === null || error.code !== "NOT_LEADER") last = error;
      }
      await this.#search.mayHaveChanged();
    } while (this.#search.mayRetry(deadlineMs));
    throw notDone(command, isUncertain, present(last, "the reason of the last try"));
  }

  /** Whether the command is a valid wish to remove this node, and not applied yet. */
  isAgainstThisNode(command: SignedPart): boolean {
    return this.#removal.concerns(command, this.#options.key.nodeId);
  }

  /** Runs a command on the leader. Resolves with its log index once it is applied. */
  async lead(command: SignedPart): Promise<LogIndex> {
    const replica = this.#replica;
    if (!replica.leads()) throw notLeader();
    const first = replica.judge(command);
    if (first.ok && first.state !== replica.state) return replica.propose(command);
    // This leader may have been replaced without knowing it, so it confirms its state before it answers.
    await this.strong();
    const verdict = replica.judge(command);
    if (!verdict.ok) throw refusalOf(command, verdict);
    return verdict.state === replica.state ? replica.applied.value : replica.propose(command);
  }

  /** Only this node's own state shows that its command was applied, because a hostile leader can say anything. */
  async #askNow<T extends CommandType>(type: T, said: Said<T>): Promise<SystemState> {
    const command = this.#signed(type, said);
    const state = await this.relay(command);
    if (lastSeqOf(state, this.#options.key.nodeId) >= this.#lastSeq) return state;
    throw new MyceliumError(
      "OUTCOME_UNKNOWN",
      `Cannot ${actionOf(command)}: the leader says that it was done, but the network's records do not show it; ` +
        `if that happens again, remove the leader with \`mycelium node remove ${this.#replica.leader ?? "NAME"}\``,
    );
  }

  /** Signs a command with a number above all earlier ones, even if the clock went back or the state was restored. */
  #signed<T extends CommandType>(type: T, said: Said<T>): SignedPart {
    const { clock, key, network } = this.#options;
    const known = Math.max(this.#lastSeq, lastSeqOf(this.#replica.state, key.nodeId));
    this.#lastSeq = Math.max(known + 1, Math.floor(clock.wallMs()));
    return signCommand(key, { network: network.id, seq: this.#lastSeq, type, said });
  }

  async #toLeader(command: SignedPart): Promise<LogIndex> {
    const { group, key, peers } = this.#options;
    const { leader } = this.#replica;
    if (leader === null) throw notLeader();
    if (leader === key.nodeId) return this.lead(command);
    if (this.#removal.concerns(command, leader)) return this.#removal.insist(command, leader);
    const method = methodOf(group, "lead");
    return indexCodec.decode(
      await peers.request(leader, method, partCodec.encode(command), FORWARD_TIMEOUT_MS),
    );
  }
}

function notDone(command: SignedPart, isUncertain: boolean, cause: MyceliumError): MyceliumError {
  const action = actionOf(command);
  if (isUncertain) {
    const message = `Cannot tell whether this was done: ${action} (${reasonOf(cause)}); look, then try again`;
    return new MyceliumError("OUTCOME_UNKNOWN", message, { cause });
  }
  return new MyceliumError(
    "NO_QUORUM",
    `Cannot ${action}: the network has no leader now, as when half or more of its nodes are off, or a disk is full; nothing was changed; ` +
      "try again when the network is whole, or, if the other nodes are gone for good, see `mycelium recover --help`",
    { cause },
  );
}
