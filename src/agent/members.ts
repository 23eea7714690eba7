/**
 * The member list on this node, from shard `system` and until that is ready from disk. Only members are answered.
 * Links of former members are closed, and other members are told about removals.
 */

import {
  calledNode,
  EMPTY_BYTES,
  errorCodeOf,
  MyceliumError,
  messageOf,
  type NodeId,
  unlessRefused,
} from "../base/index.ts";
import { fault, notice, type Problem } from "../domain/api/index.ts";
import { type MemberList, memberListCodec } from "../domain/system/index.ts";
import type { Component, PeerHello, Timer } from "../ports/index.ts";
import { RECORDS_METHOD } from "../runtime/discovery/index.ts";
import { Membership, PARTED, SHUT_OUT_CHANNEL, ShutOutNews } from "../runtime/membership/index.ts";
import type { System } from "../runtime/system/index.ts";
import type { Needs, Rights } from "./node-ports.ts";
import { MEMBERS_FILE } from "./state/node-state.ts";

/** Method that returns the member list, for nodes that have none yet or lost their log. */
export const MEMBERS_METHOD = "members/list";

/**
 * Method that returns a node's state for `mycelium recover`. It is the only one that is answered to nodes on another
 * branch.
 */
export const STANDING_METHOD = "recovery/standing";

/** Codes of validators that refuse the links of a node that is no longer a member. */
const EXPELLING: ReadonlySet<string> = new Set(["NOT_A_MEMBER", "FORBIDDEN", PARTED.code]);
const CACHE_PAUSE_MS = 2_000;
const ASK_TIMEOUT_MS = 5_000;

type Parts = Needs<"clock" | "directory" | "logger" | "metrics" | "node" | "state" | "transport">;

export class Members implements Component, Rights {
  readonly name = "members";
  readonly list: Membership;
  readonly #parts: Parts;
  readonly #self: NodeId;
  readonly #news: ShutOutNews;
  #system: System | null = null;
  #encoded: { readonly list: MemberList; readonly bytes: Uint8Array } | null = null;
  /** Runs while the file must not be written again. */
  #cachePause: Timer | null = null;
  #isCacheOld = false;
  #isAsking = false;

  constructor(parts: Parts) {
    const { clock, logger, node, state, transport } = parts;
    const isCurrent = () => this.#system?.isCurrent === true;
    this.#parts = parts;
    this.#self = state.key.nodeId;
    this.list = new Membership({
      ...{ network: state.network, self: this.#self, clock, logger, isCurrent },
      onChange: () => node.membersChanged(),
    });
    this.#news = new ShutOutNews({
      ...{ membership: this.list, transport, isCurrent, clock },
      onNews: () => node.systemChanged(),
    });
  }

  readonly receives = {
    [SHUT_OUT_CHANNEL]: (from: NodeId, payload: Uint8Array) => this.#news.receive(from, payload),
  };

  /** Loads the list of the last run, which is used until a newer one is known. */
  start(): void {
    const cached = this.#parts.directory.read(MEMBERS_FILE);
    if (cached !== null) this.list.replace(memberListCodec.decode(cached));
  }

  stop(): void {
    this.#cachePause?.cancel();
    if (this.#isCacheOld) this.#keep();
  }

  /** From now on the list comes from shard `system`. */
  follow(system: System): void {
    this.#system = system;
    this.systemChanged();
  }

  admit(hello: PeerHello) {
    const admission = this.list.admit(hello);
    if (!admission.ok && admission.code === "NOT_A_MEMBER") void this.#askAbout(hello.node);
    return admission;
  }

  /**
   * Asks linked validators whether a refused node is a member. It may be the leader, without which this node's list stays outdated.
   * The refused node will dial again.
   */
  async #askAbout(refused: NodeId): Promise<void> {
    if (this.#isAsking || this.#system?.isCurrent !== false) return;
    this.#isAsking = true;
    const { transport } = this.#parts;
    for (const { node, state } of transport.links()) {
      if (state !== "up" || !this.isValidator(node) || this.isParted(node)) continue;
      const answer = transport.request(node, MEMBERS_METHOD, EMPTY_BYTES, ASK_TIMEOUT_MS);
      const list = await unlessRefused(answer.then(memberListCodec.decode));
      if (list?.members.some(({ id }) => id === refused)) this.list.introduce(refused);
    }
    this.#isAsking = false;
  }

  mayLead(node: NodeId): boolean {
    return this.list.mayLead(node);
  }

  isRemoving(node: NodeId): boolean {
    return this.list.member(node)?.state === "removing";
  }

  isValidator(node: NodeId): boolean {
    return this.list.isValidator(node);
  }

  /** Throws FORBIDDEN: only validators may ask for this. */
  assertValidator(node: NodeId): void {
    if (this.isValidator(node)) return;
    throw new MyceliumError("FORBIDDEN", "Cannot answer: needed a validator");
  }

  isParted(node: NodeId): boolean {
    return this.list.isParted(node);
  }

  linkUp({ node }: PeerHello): void {
    this.#news.linkUp(node);
  }

  systemChanged(): void {
    const service = this.#system?.service;
    if (service !== undefined) this.list.follow(service.state(), service.appliedIndex());
  }

  membersChanged(): void {
    const { transport } = this.#parts;
    for (const { node } of transport.links()) {
      if (this.list.isRevoked(node)) transport.cut(node, "it is no member any more");
    }
    if (this.list.member(this.#self) !== undefined) this.#cache();
  }

  /** Resolves once the list includes all earlier decisions. Rejects with NO_QUORUM. */
  async bringUp(): Promise<void> {
    await this.#system?.service.strong();
    this.systemChanged();
  }

  /**
   * Null if the list is up to date, so that others can be answered. Else resolves when it is, or when the reachable
   * members cannot provide a newer one.
   */
  settled(): Promise<void> | null {
    const system = this.#system;
    if (system === null || system.isCurrent) return null;
    return system.settled().then(() => this.#news.settled());
  }

  /**
   * Requests of `system` are answered without waiting, because its replicas catch up through them. A node that has
   * just joined may not be on the list yet.
   */
  async admits(from: NodeId, method: string): Promise<void> {
    if (this.isParted(from)) {
      if (method === STANDING_METHOD) return;
      throw new MyceliumError(PARTED.code, `Cannot answer: ${PARTED.reason}`);
    }
    if (this.#system?.serves(method) !== true) await this.settled();
    if (this.list.isMember(from)) return;
    if (this.list.member(from) === undefined) await this.bringUp();
    if (this.list.isMember(from)) return;
    // Without a quorum, others that moved may find each other, and agree on a removal, only through the node that is being
    // removed.
    const isStuck = this.#system?.isCurrent !== true;
    if (isStuck && this.isRemoving(from) && method === RECORDS_METHOD) return;
    const message = "Cannot answer: the node that asks is not on the network's member list";
    throw new MyceliumError("NOT_A_MEMBER", message);
  }

  readonly answers = { [MEMBERS_METHOD]: () => this.#encodedList() };

  #encodedList(): Uint8Array {
    const list = this.list.list();
    if (this.#encoded?.list !== list) this.#encoded = { list, bytes: memberListCodec.encode(list) };
    return this.#encoded.bytes;
  }

  problems(): readonly Problem[] {
    const refused = this.expelledBy();
    if (refused === undefined) return [...this.#partedProblems(), ...this.#removalProblems()];
    return [
      fault(
        "this node is no longer a member of the network",
        `it left, was removed, or was given up by \`mycelium recover\` there: ${this.nameOf(refused.node)} refuses its links`,
        "`mycelium leave` takes it out and sets its data aside, `mycelium leave --wipe` deletes that; then it can join again with " +
          "a new token: `mycelium token create` on a member prints one",
      ),
    ];
  }

  /** A removal takes longer if the others would have no quorum without the node. */
  #removalProblems(): readonly Problem[] {
    const removing = this.list.members().filter(({ id }) => this.isRemoving(id));
    return removing.map(({ id }) =>
      notice(
        `${this.nameOf(id)} was removed, but still votes and gets all data`,
        "without it the others that can be reached have no quorum",
        "start the other nodes; if one is gone for good, `mycelium node remove NAME` takes it out, too",
      ),
    );
  }

  /** Shown on both sides, because nodes cannot know which part people want to keep. */
  #partedProblems(): readonly Problem[] {
    const parted = this.list.parted().map((node) => this.nameOf(node));
    if (parted.length === 0) return [];
    return [
      fault(
        "the network is split into two parts that do not exchange data",
        `\`mycelium recover\` was run in one of them; in the other: ${parted.slice(0, 5).join(", ")}`,
        "run `mycelium recover` on each node that has no leader; if both parts have one, decide which part stays; for each " +
          "node of the other, run `mycelium leave --yes --abandon` there, then let it join again with a new token",
      ),
    ];
  }

  nameOf(node: NodeId): string {
    return calledNode(node, this.list.members());
  }

  /** How another node gets a vote. Founders decide that. */
  howToAddVoter(): string {
    const members = this.list.members().filter(({ state }) => state === "active");
    const founders = members.filter(({ id, tier }) => tier === 0 && this.isValidator(id));
    const isHere = founders.length === 0 || founders.some(({ id }) => id === this.#self);
    const where = isHere ? "" : ` on ${founders.map(({ id }) => this.nameOf(id)).join(" or ")}`;
    const miner = members.find(({ role }) => role === "miner");
    const invite = `add a third node: \`mycelium token create\`${where}`;
    if (miner === undefined) return invite;
    const name = this.nameOf(miner.id);
    return `if you trust ${name} with all data, let it vote: \`mycelium node promote ${name}\`${where}; or ${invite}`;
  }

  /**
   * A validator that refuses links because it has removed this node, or went on without it by `mycelium recover`.
   * Undefined if none does, or if this node has a quorum and therefore knows better.
   */
  expelledBy() {
    if (this.#system?.isCurrent === true) return undefined;
    const links = this.#parts.transport.links();
    // Who began this branch by `mycelium recover` is linked: others that refuse this node have not followed there yet.
    const [beginner] = this.list.list().lineage.split(" ");
    const isAhead = links.some(({ node, state }) => node === beginner && state === "up");
    return links.find(
      ({ lastErrorCode, node, state }) =>
        state !== "up" &&
        EXPELLING.has(lastErrorCode ?? "") &&
        !(isAhead && lastErrorCode === PARTED.code) &&
        this.isValidator(node),
    );
  }

  gauge(): void {
    this.#parts.metrics.gauge("mycelium_members", this.list.members().length);
  }

  /**
   * Saves the list for the next start. Errors of a full disk are ignored, because they only make that start slower.
   * It is written at most once per `CACHE_PAUSE_MS`, because the list can be long and many nodes may join at once.
   */
  #cache(): void {
    this.#isCacheOld = true;
    if (this.#cachePause !== null) return;
    this.#cachePause = this.#parts.clock.after(CACHE_PAUSE_MS, () => {
      this.#cachePause = null;
      if (this.#isCacheOld) this.#cache();
    });
    this.#keep();
  }

  #keep(): void {
    const { directory, logger } = this.#parts;
    this.#isCacheOld = false;
    try {
      directory.write(MEMBERS_FILE, this.#encodedList());
    } catch (error) {
      if (errorCodeOf(error) !== "DISK_FULL") throw error;
      logger.warn("member list not kept", { reason: messageOf(error) });
    }
  }
}
