/**
 * Opens the links to other members and passes their messages to the node's components. It also knows which links are up,
 * and since when the others are down, which the node needs to judge quorums and to place replicas.
 */

import {
  formatDurationMs,
  type NodeId,
  nodeOfReplica,
  type ReplicaId,
  toHex,
} from "../base/index.ts";
import {
  fault,
  notice,
  type PeerStatus,
  type Problem,
  type Status,
  VERSION,
} from "../domain/api/index.ts";
import type { Config } from "../domain/config/index.ts";
import { type Configuration, hasQuorum } from "../domain/raft/index.ts";
import type { Member } from "../domain/system/index.ts";
import { OWN_FEATURES } from "../domain/wire/index.ts";
import type { Component, LinkStatus, PeerHello } from "../ports/index.ts";
import { Liveness } from "../runtime/liveness/index.ts";
import type { Needs, NodePorts } from "./node-ports.ts";
import { Place } from "./presence.ts";

/** A member is reported as away after this time without a link. */
const UNSEEN_NOTICE_MS = 5_000;
/** Only this many absent members are named, and the rest are counted: a status holds 100 problems, and each name takes a search. */
const AWAY_NOTICES_MAX = 10;

export type LinksParts = Needs<"clock" | "logger" | "metrics" | "roster" | "liveness" | "node"> &
  Needs<"place" | "raft" | "rights" | "self" | "transport">;

export class Links implements Component {
  readonly name = "links";
  readonly #parts: LinksParts;
  readonly #startedAtMs: number;
  /** When each link was lost, or from when on it was missing; null while it is up. */
  readonly #lostAtMs = new Map<NodeId, number | null>();

  constructor(parts: LinksParts) {
    this.#parts = parts;
    this.#startedAtMs = parts.clock.monotonicMs();
    this.#missFrom(this.#startedAtMs);
  }

  /** Accepts links from now on; `Search` decides which nodes are dialled. Rejects with PORT_TAKEN. */
  async start(): Promise<void> {
    const { logger, node, place, rights, transport } = this.#parts;
    const { port } = await transport.start({
      admit: (hello) => rights.admit(hello),
      linkUp: (hello, address) => {
        logger.info("link up", { peer: hello.node, address });
        // A peer on another branch of the network only has a link to learn which node to follow.
        if (!rights.isParted(hello.node)) node.linkUp(hello);
      },
      linkDown: (peer, reason) => {
        logger.info("link down", { peer, reason });
        node.linkDown(peer);
      },
      isAlive: (peer) => this.#parts.liveness?.isAlive(peer) ?? null,
      message: (from, channel, payload) => {
        if (!rights.isParted(from)) node.receive(from, channel, payload);
      },
      request: (from, method, payload) => node.answer(from, method, payload),
    });
    place.listens({ p2p: port });
  }

  stop(): Promise<void> {
    return this.#parts.transport.close();
  }

  linkUp({ node }: Pick<PeerHello, "node">): void {
    this.#lostAtMs.set(node, null);
  }

  linkDown(node: NodeId): void {
    if (this.#lostAtMs.get(node) !== null) return;
    this.#lostAtMs.set(node, this.#parts.clock.monotonicMs());
  }

  /** Knows new members and forgets former ones. A linked node stays, because it may be a new member that is not on this node's list yet. */
  membersChanged(): void {
    const members = new Set(this.#members().map(({ id }) => id));
    for (const [node, lostAtMs] of this.#lostAtMs) {
      if (lostAtMs !== null && !members.has(node)) this.#lostAtMs.delete(node);
    }
    this.#missFrom(this.#parts.clock.monotonicMs());
  }

  /** From now on members without a link are missing, and not since before they joined. */
  #missFrom(nowMs: number): void {
    for (const { id } of this.#members()) {
      if (!this.#lostAtMs.has(id)) this.#lostAtMs.set(id, nowMs);
    }
  }

  /** True for this node itself. */
  isUp(node: NodeId): boolean {
    return this.unseenMs(node) === 0;
  }

  /** How long a node has had no link: 0 for this node itself. If there never was one, since this node started or that one joined. */
  unseenMs(node: NodeId): number {
    const { clock, self } = this.#parts;
    const lostAtMs = this.#lostAtMs.get(node);
    if (lostAtMs === null || node === self) return 0;
    return Math.max(1, clock.monotonicMs() - (lostAtMs ?? this.#startedAtMs));
  }

  /** How long no quorum of a group was linked with this node at once; 0 while one is. */
  quorumUnseenMs(configuration: Configuration): number {
    // Each time is read only once: the clock goes on, so a later reading would be higher than all of `times`.
    const unseenMs = new Map<ReplicaId, number>();
    for (const { replica } of [...configuration.voters, ...configuration.outgoing]) {
      unseenMs.set(replica, this.unseenMs(nodeOfReplica(replica)));
    }
    const times = [...unseenMs.values()].sort((a, b) => a - b);
    const isSeenBy = (ms: number) => (one: ReplicaId) => (unseenMs.get(one) ?? ms) <= ms;
    return times.find((ms) => hasQuorum(configuration, isSeenBy(ms))) ?? 0;
  }

  /** Active members that are away: they should have a link and have none, or they do not answer probes. */
  away(): readonly Member[] {
    const isWanted = new Set(this.#parts.transport.links().map(({ node }) => node));
    return this.#others()
      .filter(({ id, state }) => state === "active" && this.unseenMs(id) > UNSEEN_NOTICE_MS)
      .filter(({ id }) => isWanted.has(id) || !this.#isHeard(id));
  }

  status(): Pick<Status, "peers"> {
    const links = new Map(this.#parts.transport.links().map((link) => [link.node, link]));
    return { peers: this.#others().map((member) => this.#peer(member, links.get(member.id))) };
  }

  problems(): readonly Problem[] {
    const links = this.#parts.transport.links();
    // A removed node reaches no one; that is reported elsewhere.
    const isExpelled = this.#parts.roster?.members.expelledBy() !== undefined;
    return [...copyProblems(links), ...(isExpelled ? [] : this.#awayProblems(links))];
  }

  gauge(): void {
    const { metrics, transport } = this.#parts;
    const up = transport.links().filter(({ node }) => this.isUp(node)).length;
    metrics.gauge("mycelium_links_up", up);
  }

  #members(): readonly Member[] {
    return this.#parts.roster?.members.list.members() ?? [];
  }

  #others(): readonly Member[] {
    return this.#members().filter(({ id }) => id !== this.#parts.self);
  }

  #peer(member: Member, link: LinkStatus | undefined): PeerStatus {
    const { addresses, drainedUntilMs, id, name, role, tier, version } = member;
    const isUnlinked = link?.state !== "up";
    const state = isUnlinked && this.#isHeard(id) ? "alive" : (link?.state ?? "down");
    return {
      ...{ id, name, class: member.class, role, tier },
      voteWeight: this.#parts.raft.weightOf(id),
      link: state,
      ...{ addresses, version },
      roundTripMs: link?.roundTripMs ?? null,
      unseenMs: state === "up" || state === "alive" ? null : Math.round(this.unseenMs(id)),
      lastError: link?.lastError ?? null,
      ...(drainedUntilMs === undefined ? {} : { drainedUntilMs }),
    };
  }

  /** Whether a node answers probes. In large networks most members have no link. */
  #isHeard(node: NodeId): boolean {
    return this.#parts.liveness?.isAlive(node) === true;
  }

  #awayProblems(links: readonly LinkStatus[]): readonly Problem[] {
    // Removing a node needs a quorum, so it is only recommended while there is a leader.
    const { raft, rights } = this.#parts;
    const away = this.away().filter(
      ({ drainedUntilMs, id }) => drainedUntilMs === undefined && !rights.isParted(id),
    );
    const named = away.slice(0, AWAY_NOTICES_MAX).map(({ id }) => {
      const link = links.find(({ node }) => node === id);
      if (link?.lastErrorCode === "VERSION_UNSUPPORTED") return unsupported(link);
      const name = this.#parts.roster?.members.nameOf(id) ?? id;
      if (link?.lastErrorCode === "WRONG_NETWORK") return unproven(name);
      const error = link?.lastError;
      const since =
        this.#lostAtMs.get(id) === this.#startedAtMs
          ? "since this node started"
          : `for ${formatDurationMs(this.unseenMs(id))}`;
      return notice(
        `node ${name} is away`,
        `no link ${since}${error ? `: ${error}` : ""}`,
        raft.isLed
          ? `start it, or open its P2P_PORT in its firewall; if it is gone for good: \`mycelium node remove ${name}\``
          : "start it, or open its P2P_PORT in its firewall",
      );
    });
    if (named.length === away.length) return named;
    const what = `${away.length} nodes are away in all`;
    return [...named, notice(what, "they have no link", "`mycelium node list` shows them")];
  }
}

/** The problem with a node of an incompatible version. One of the two must be updated, whichever refused the link. */
function unsupported({ node, lastError }: LinkStatus): Problem {
  return notice(
    `node ${node} runs a version that is not compatible with this node's`,
    lastError ?? "they have no version in common",
    "update the older one of the two, one minor version at a time (install.sh, or `mycelium update`)",
  );
}

/**
 * The node answers, but takes this one for a stranger: each proves with the time that it has the network's key. That says nothing to
 * strangers, so only people can find out which reason it is.
 */
function unproven(name: string): Problem {
  return notice(
    `node ${name} is running, but refuses this node`,
    "their clocks differ by more than a minute, or the network's key was replaced while one of them was away, or its machine was " +
      "installed anew and made a network of its own",
    `type \`date\` on both; \`timedatectl set-ntp true\` sets a wrong clock; if both are right, run \`mycelium leave --wipe\` on the ` +
      "one that was away, and let it join again with a new token",
  );
}

/** Another process with this node's key has links with the others. This node does not know what that one promises. */
function copyProblems(links: readonly LinkStatus[]): readonly Problem[] {
  const copied = links.find((link) => link.lastErrorCode === "STATE_COPIED");
  if (copied === undefined) return [];
  return [
    fault(
      "another running node has this node's identity",
      copied.lastError ?? "its state directory was copied",
      "stop one of the two; delete the copy's state directory, and let it join as a new node with a token",
    ),
  ];
}

/**
 * Up to this many members watch each other by pings on their links. With more, each would wake up for the pings of all others, and
 * `Liveness` costs less.
 */
const PINGED_MEMBERS_MAX = 5;

export function livenessOf(
  own: NodePorts & Needs<"roster" | "place" | "settings" | "transport">,
): Liveness | null {
  if (own.roster === null) return null;
  const { members, state } = own.roster;
  return new Liveness({
    ...{ ...own, key: state.key, isolationKey: state.isolationKey },
    openDatagrams: () => own.openDatagrams(own.place.p2pPort),
    members: () => {
      const active = members.list.members().filter(({ state }) => state === "active");
      return active.length > PINGED_MEMBERS_MAX ? active : [];
    },
  });
}

/** Opens the transport for links. */
export function openWays(
  ports: Pick<NodePorts, "openTransport" | "secretBytes">,
  config: Config,
  grant: Uint8Array,
  lineage: () => string,
) {
  const { minProtocolVersion, protocolVersion } = config;
  const place = new Place(config);
  // Distinguishes two processes with the same key.
  const instance = toHex(ports.secretBytes(8));
  const transport = ports.openTransport(() => ({
    ...{ instance, protocolVersion, minProtocolVersion, features: OWN_FEATURES, grant },
    ...{ addresses: place.announcement.addresses, release: VERSION },
    lineage: lineage(),
  }));
  return { place, transport };
}
