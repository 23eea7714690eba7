/**
 * This node's part in the network's decisions. It reads their statements in shard `system`, commits and reveals its
 * votes, and writes deadline and close entries when they are due: the leader at once, other nodes if the leader does not.
 */

import { MyceliumError, type NodeId, Rounds } from "../../base/index.ts";
import { addSayings } from "../../domain/system/index.ts";
import {
  commitmentOf,
  type Decision,
  type DecisionKind,
  type DecisionStatement,
  type DecisionValue,
  type OpenStatement,
  saltOf,
  signStatement,
} from "../../domain/trust/index.ts";
import {
  codec,
  integer,
  list,
  nullable,
  object,
  type TypeOf,
  text,
} from "../../domain/wire/index.ts";
import type { NetworkView, RolloutOptions } from "./options.ts";

/** A null value is a vote against the proposal, for this reason. */
export interface Vote {
  readonly value: DecisionValue | null;
  readonly reason: string;
}

export interface DecisionOptions
  extends Pick<RolloutOptions, "clock" | "directory" | "logger" | "onFatal" | "state" | "system"> {
  readonly view: Pick<NetworkView, "leads" | "objection" | "participants">;
}

/** Time between rounds shortly after an opening. */
const ROUND_MS = 500;
/** Time between rounds later, when votes may take operators days. Changes of the shard start a round anyway. */
const WAIT_MS = 10_000;
/** `ROUND_MS` applies for this long after an opening. */
const BUSY_MS = 20_000;
/** How long this node waits for late commits before it reveals. */
const GRACE_MS = 1_000;
/** After this delay other nodes write the entry that the leader should have written. */
const OVERDUE_MS = 10_000;
/** Time between attempts to write the same entry. */
const END_AGAIN_MS = 1_000;
/** After this time this node votes against an opening with the wrong participants. */
const STRANGE_MS = 10_000;

/**
 * The file with this node's own votes. They are stored before they are sent: two different commits in one decision count
 * as a lie, so a node must not forget its vote in a crash.
 */
const VOTES_FILE = "votes";
const VOTES_KEPT = 64;
const voteShape = object({
  operation: integer(1),
  value: nullable(text(64)),
  reason: text(300),
});
const votesShape = object({ votes: list(voteShape, VOTES_KEPT) });
export const votesCodec = codec(votesShape, "file of votes", 131_072);

export class DecisionLoop {
  readonly #options: DecisionOptions;
  /** How this node votes; null while it cannot decide or waits for its operator. */
  readonly #vote: (opening: OpenStatement) => Promise<Vote | null>;
  /** Called after each round that read new statements. */
  readonly #onChange: () => void;
  readonly #rounds: Rounds;
  readonly #self: NodeId;
  #votes: TypeOf<typeof votesShape>["votes"];
  readonly #decisions = new Map<number, Decision>();
  #seq = 0;
  /** When to try again, in monotonic milliseconds, by type of entry and decision. */
  readonly #endAgainAtMs = new Map<string, number>();

  /** Throws MALFORMED when the file with votes is damaged. */
  constructor(
    options: DecisionOptions,
    vote: (opening: OpenStatement) => Promise<Vote | null>,
    onChange: () => void,
  ) {
    const content = options.directory.read(VOTES_FILE);
    this.#options = options;
    this.#vote = vote;
    this.#onChange = onChange;
    this.#rounds = new Rounds(options, () => this.#round());
    this.#self = options.state.key.nodeId;
    this.#votes = content === null ? [] : votesCodec.decode(content).votes;
  }

  /** Undefined for a decision that this node has not read. */
  decision(operation: number): Decision | undefined {
    return this.#decisions.get(operation);
  }

  /** Starts a round, because the shard changed or something on which a vote depends. */
  wake(): void {
    this.#rounds.wake();
  }

  stop(): void {
    this.#rounds.stop();
  }

  /**
   * Opens a decision and resolves with its number. Throws FORBIDDEN when this node does not decide, CONFLICT when
   * another was opened at the same moment (try again), and what `SystemService.ask` throws.
   */
  async open(
    kind: DecisionKind,
    subject: string,
    times: { readonly commitMs: number; readonly revealMs: number },
  ): Promise<number> {
    const participants = this.#options.view.participants();
    if (!participants.some(({ node }) => node === this.#self)) {
      const message = "Cannot open a decision: this node does not vote; ask a validator";
      throw new MyceliumError("FORBIDDEN", message);
    }
    const operation = (await this.#options.system.strong()).lastOperation + 1;
    const opening = { type: "open", kind, subject, participants, ...times } as const;
    await this.#say({ ...this.#head(operation), ...opening });
    this.wake();
    return operation;
  }

  async #round(): Promise<number | null> {
    const { clock, system } = this.#options;
    const news = system.state().sayings.filter(({ seq }) => seq > this.#seq);
    this.#seq = news.at(-1)?.seq ?? this.#seq;
    addSayings(this.#decisions, news);
    if (news.length > 0) this.#onChange();
    const open = [...this.#decisions.values()].filter(({ outcome }) => outcome === null);
    for (const decision of open) await this.#act(decision);
    const isBusy = open.some(
      ({ openedAtMs, phase }) => phase === "reveal" || clock.wallMs() < openedAtMs + BUSY_MS,
    );
    if (isBusy) return ROUND_MS;
    return open.length === 0 ? null : WAIT_MS;
  }

  async #act(decision: Decision): Promise<void> {
    if (decision.isParticipant(this.#self)) {
      if (decision.takesCommits && !decision.hasCommitted(this.#self)) await this.#commit(decision);
      else if (this.#maySpeak(decision)) await this.#reveal(decision);
    }
    await this.#end(decision);
  }

  async #commit(decision: Decision): Promise<void> {
    const { operation } = decision;
    let vote: Vote | null = this.#ownVote(operation) ?? null;
    if (vote === null) {
      vote = await this.#decide(decision);
      if (vote === null) return;
      const votes = [...this.#votes, { operation, ...vote }].slice(-VOTES_KEPT);
      this.#options.directory.write(VOTES_FILE, votesCodec.encode({ votes }));
      this.#votes = votes;
    }
    const head = this.#head(operation);
    const commitment = commitmentOf({ ...head, value: vote.value, salt: this.#salt(operation) });
    await this.#say({ ...head, type: "commit", commitment });
  }

  /** Votes against an opening with the wrong participants, which may have left out opponents. */
  async #decide(decision: Decision): Promise<Vote | null> {
    const { opening, openedAtMs } = decision;
    const objection = this.#options.view.objection(opening.participants, openedAtMs);
    if (objection !== null) {
      // This node's own member list may be behind, so wait first.
      if (this.#options.clock.wallMs() < openedAtMs + STRANGE_MS) return null;
      return { value: null, reason: objection };
    }
    return this.#vote(opening);
  }

  /** Whether this node may reveal now without shutting out late commits. */
  #maySpeak(decision: Decision): boolean {
    const openedAtMs = decision.revealsOpenedAtMs;
    if (openedAtMs === null || !decision.hasCommitted(this.#self)) return false;
    if (decision.hasRevealed(this.#self)) return false;
    if (decision.allCommitted || !decision.takesCommits) return true;
    return this.#options.clock.wallMs() >= openedAtMs + GRACE_MS;
  }

  async #reveal({ operation }: Decision): Promise<void> {
    const vote = this.#ownVote(operation);
    if (vote === undefined) return;
    const { value, reason } = vote;
    const salt = this.#salt(operation);
    await this.#say({ ...this.#head(operation), type: "reveal", value, reason, salt });
  }

  async #end(decision: Decision): Promise<void> {
    const { clock, view } = this.#options;
    const nowMs = clock.wallMs() - (view.leads ? 0 : OVERDUE_MS);
    const type = this.#dueEnd(decision, nowMs);
    if (type === null || !decision.isParticipant(this.#self)) return;
    // The log's time may still be too early, so do not repeat it at once.
    const attempt = `${type} ${decision.operation}`;
    if (clock.monotonicMs() < (this.#endAgainAtMs.get(attempt) ?? 0)) return;
    this.#endAgainAtMs.set(attempt, clock.monotonicMs() + END_AGAIN_MS);
    await this.#say({ ...this.#head(decision.operation), type });
  }

  #dueEnd({ deadlineAtMs, closeAtMs, openedAtMs }: Decision, nowMs: number) {
    if (deadlineAtMs !== null) return nowMs >= deadlineAtMs ? "deadline" : null;
    if (closeAtMs === null) return null;
    return nowMs >= Math.max(closeAtMs, openedAtMs) ? "close" : null;
  }

  #ownVote(operation: number) {
    return this.#votes.find((one) => one.operation === operation);
  }

  #head(operation: number) {
    return { network: this.#options.state.network.id, operation, author: this.#self } as const;
  }

  #salt(operation: number): Uint8Array {
    const { key, network } = this.#options.state;
    return saltOf(key, network.id, operation);
  }

  async #say(said: DecisionStatement): Promise<void> {
    const { state, system } = this.#options;
    await system.ask("decide", { saying: signStatement(state.key, said) });
  }
}
