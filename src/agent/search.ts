/**
 * Finds the other members and decides with which of them to keep links. It uses the member list and spores, which are
 * signed records of addresses (`runtime/discovery`). While a member is away, spores also spread by gossip.
 */

import {
  EMPTY_BYTES,
  errorCodeOf,
  lenientUtf8,
  messageOf,
  type NodeId,
  nodeOfReplica,
  unlessRefused,
  utf8,
} from "../base/index.ts";
import type { Status } from "../domain/api/index.ts";
import { nodeIdShape } from "../domain/identity/index.ts";
import type { Member } from "../domain/system/index.ts";
import { codec, list } from "../domain/wire/index.ts";
import type { Component, PeerHello, Timer } from "../ports/index.ts";
import type { Consensus } from "../runtime/consensus/index.ts";
import { Discovery, type MemberView } from "../runtime/discovery/index.ts";
import { type Membership, voterCount } from "../runtime/membership/index.ts";
import { FIRST_GROUPS, SYSTEM } from "./groups.ts";
import type { Needs } from "./node-ports.ts";

const RECORD_COUNT_MAX = 1_024;
/** In a network of more than MAX_PEERS members, each node keeps this many links with members that do not vote. */
const NEIGHBOURS = 3;
/**
 * A node is lost if it has had neither a leader nor links with a quorum for this long. It then also seeks the others by gossip, and
 * doubles its links after each such period, up to LOST_PEERS_MAX. That is how the remaining nodes of a lost quorum find each other.
 */
const LOST_MS = 10_000;
/**
 * The same for a node that has links with a quorum. Usually the voters are overloaded then, and if all nodes started gossip and
 * opened links, they would never elect a leader.
 */
const LINKED_LOST_MS = 120_000;
const LOST_PEERS_MAX = 64;
/** Time between checks whether gossip is needed. A member that is away for longer than a restart may have moved. */
const LOOK_MS = 10_000;
/** While there is a leader, gossip waits until a member was away for this long: many may be starting one by one. */
const AWAY_MS = 60_000;
const ADDRESSES_FILE = "known-addresses";
const LEADERS_METHOD = "search/leaders";
const leadersCodec = codec(list(nodeIdShape, FIRST_GROUPS.length), "leaders");
const ASK_MS = 5_000;

type Parts = Needs<"clock" | "directory" | "end" | "logger" | "metrics" | "onFatal"> &
  Needs<"openGossip" | "random" | "seeds"> &
  Needs<"config" | "consensus" | "grant" | "links" | "membership" | "place" | "presence"> &
  Needs<"state" | "system" | "transport">;

export class Search implements Component {
  readonly name = "search";
  readonly #parts: Parts;
  readonly #discovery: Discovery;
  readonly answers: Discovery["answers"] & { readonly [LEADERS_METHOD]: () => Uint8Array };
  #timer: Timer | null = null;
  /** When a group last had a leader; at first, when this node started. */
  #ledAtMs: number;
  /** The leaders that another node has named, while this one lacks one. */
  #namedLeaders: readonly NodeId[] = [];
  /** This node's addresses at the last time when all members were present. Null until the network is large. */
  #knownAddresses: string | null;
  #isStopped = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#ledAtMs = parts.clock.monotonicMs();
    const known = parts.directory.read(ADDRESSES_FILE);
    this.#knownAddresses = known === null ? null : lenientUtf8(known);
    this.#discovery = this.#makeDiscovery();
    this.answers = {
      ...this.#discovery.answers,
      [LEADERS_METHOD]: () => leadersCodec.encode(leadersOf(parts.consensus)),
    };
  }

  async start(): Promise<void> {
    const { config } = this.#parts;
    await this.#discovery.start();
    if (config.gossip === "on") this.#orFail(this.#startGossip());
    this.#lookLater();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    await this.#discovery.stop();
  }

  linkUp({ node }: PeerHello): void {
    this.#discovery.linkUp(node);
  }

  membersChanged(): void {
    this.#discovery.membersChanged();
    this.#parts.transport.setPeers(this.#discovery.peers());
  }

  status(): Pick<Status, "spores"> {
    return { spores: this.#discovery.status() };
  }

  #lookLater(): void {
    if (this.#isStopped) return;
    this.#timer = this.#parts.clock.after(LOOK_MS, () => {
      this.#orFail(this.#look().then(() => this.#lookLater()));
    });
  }

  async #look(): Promise<void> {
    await this.#askForLeaders();
    if (this.#parts.config.gossip === "auto" && !this.#isStopped) await this.#gossipIfNeeded();
  }

  /**
   * In a large network a leader only reaches the nodes that dial it. A node that is new, or was away while the voters changed,
   * may not know that it should. So it asks one of its peers who leads.
   */
  async #askForLeaders(): Promise<void> {
    const { consensus, random, transport } = this.#parts;
    if (leadersOf(consensus).length === FIRST_GROUPS.length) this.#namedLeaders = [];
    else if (this.#isLarge) {
      const linked = transport.links().filter(({ state }) => state === "up");
      const asked = linked[random.below(Math.max(1, linked.length))];
      if (asked === undefined) return;
      const answer = transport.request(asked.node, LEADERS_METHOD, EMPTY_BYTES, ASK_MS);
      const named = (await unlessRefused(answer.then(leadersCodec.decode))) ?? [];
      if (named.length === 0 || this.#isStopped) return;
      this.#namedLeaders = named;
      transport.setPeers(this.#discovery.peers());
    }
  }

  /**
   * Runs gossip only while a member is away, because that member may have moved. Gossip needs 20 MB and as much time to start as
   * the rest of the node, and members at the addresses of the member list are found without it.
   */
  async #gossipIfNeeded(): Promise<void> {
    const { place } = this.#parts;
    this.#noteAddresses();
    if (this.#isSeeking()) {
      if (!place.isGossiping) await this.#startGossip();
    } else if (place.isGossiping) {
      place.isGossiping = false;
      await this.#discovery.endGossip();
    }
  }

  /** Whether gossip is needed here: a member is away, and this node is lost or has to be found. */
  #isSeeking(): boolean {
    const { links, place } = this.#parts;
    const isLost = this.#lostPeriods() > 0;
    if (!isLost && !this.#isBeacon()) return false;
    // It goes on until the last one is back, who may need it to find this node.
    const awayMs = isLost || place.isGossiping ? 0 : AWAY_MS;
    return links.away().some(({ id }) => links.unseenMs(id) > awayMs);
  }

  /**
   * Whether lost nodes may need gossip to find this one: all others link with voters. In a large network some member is nearly
   * always away, so voters only pay for gossip if they have an address that this member may not know.
   */
  #isBeacon(): boolean {
    const { consensus, grant } = this.#parts;
    if (!votersOf(consensus).has(grant.member)) return false;
    return !this.#isLarge || this.#knownAddresses !== this.#addresses;
  }

  get #addresses(): string {
    return this.#parts.place.announcement.addresses.join();
  }

  /** Remembers this node's addresses when all members have had the chance to learn them. */
  #noteAddresses(): void {
    const { consensus, directory, links, logger } = this.#parts;
    if (!this.#isLarge || this.#knownAddresses === this.#addresses) return;
    const isKnown = !followsNobody(consensus) && links.away().length === 0;
    if (this.#knownAddresses !== null && !isKnown) return;
    this.#knownAddresses = this.#addresses;
    try {
      directory.write(ADDRESSES_FILE, utf8(this.#addresses));
    } catch (error) {
      if (errorCodeOf(error) !== "DISK_FULL") throw error;
      logger.warn("own addresses not kept", { reason: messageOf(error) });
    }
  }

  /** Whether there are too many members for links between all. */
  get #isLarge(): boolean {
    return this.#parts.membership.members().length > this.#parts.config.maxPeers;
  }

  /** Ends the node with an error if `done` rejects, for example because the gossip port is taken. */
  #orFail(done: Promise<void>): void {
    done.catch((error) => this.#parts.end({ kind: "fail", error }));
  }

  /** Starts gossip. If its port is taken, a free one is used, unless the user turned gossip on and set the port. */
  async #startGossip(): Promise<void> {
    const { config, membership, openGossip, place, presence } = this.#parts;
    const open = (port: number) => {
      const gossip = openGossip(port, (node) => !membership.isOutsider(node));
      return this.#discovery.gossipOver(gossip);
    };
    let port: number;
    try {
      port = await open(place.gossipPort(membership.members()));
    } catch (error) {
      const isInsistedOn = config.gossip === "on" && config.gossipPortIsSet;
      if (errorCodeOf(error) !== "PORT_TAKEN" || isInsistedOn) throw error;
      this.#parts.logger.warn("gossip port taken, a free one is used", {
        reason: messageOf(error),
      });
      port = await open(0);
    }
    if (this.#isStopped) return;
    place.isGossiping = true;
    place.listens({ gossip: port });
    presence.systemChanged();
  }

  /** Number of links to keep. In a large network few are enough, because `Liveness` also watches members without a link. */
  #peerCountMax(): number {
    const { config } = this.#parts;
    const usual = this.#isLarge
      ? Math.min(config.maxPeers, this.#needed().size + NEIGHBOURS)
      : config.maxPeers;
    const doublings = this.#lostPeriods();
    return doublings === 0 ? usual : Math.min(LOST_PEERS_MAX, usual * 2 ** doublings);
  }

  /** The nodes that each node must reach: leaders, voters, and holders of shards that not all nodes have. */
  #needed(): ReadonlySet<NodeId> {
    const { consensus, system } = this.#parts;
    const holders = [...system.state().shards.values()].flatMap(({ nodes }) => nodes);
    return new Set([
      ...this.#likelyVoters(),
      ...leadersOf(consensus),
      ...this.#namedLeaders,
      ...holders,
    ]);
  }

  /** A node that just joined does not know the voters yet. It takes the members that joined first, which usually vote. */
  #likelyVoters(): readonly NodeId[] {
    const { config, consensus, membership } = this.#parts;
    const voters = votersOf(consensus);
    if (voters.size > 0) return [...voters];
    const byAge = [...membership.members()].sort((a, b) => a.joinedAtMs - b.joinedAtMs);
    return byAge.slice(0, voterCount(byAge.length, config)).map(({ id }) => id);
  }

  /** The number of periods for which this node has been lost; 0 if it is not. It is only measured on calls, so it may be seconds off. */
  #lostPeriods(): number {
    const { clock, consensus, links } = this.#parts;
    const nowMs = clock.monotonicMs();
    if (!followsNobody(consensus)) this.#ledAtMs = nowMs;
    const leaderlessMs = nowMs - this.#ledAtMs;
    if (leaderlessMs < LOST_MS) return 0;
    // For how long this node has had no links with a majority of the voters.
    const unseenMs = this.#likelyVoters().map((node) => links.unseenMs(node));
    const cutOffMs = unseenMs.sort((a, b) => a - b)[unseenMs.length >> 1] ?? leaderlessMs;
    return Math.floor(
      Math.max(Math.min(leaderlessMs, cutOffMs) / LOST_MS, leaderlessMs / LINKED_LOST_MS),
    );
  }

  #makeDiscovery(): Discovery {
    const { clock, directory, logger, metrics, onFatal, random, seeds } = this.#parts;
    const { consensus, grant, links, membership, place, state, transport } = this.#parts;
    return new Discovery({
      ...{ network: state.network, key: state.key, grant: state.grant, seeds },
      ...{ clock, logger, metrics, onFatal, random: random.fork() },
      place: () => {
        const { addresses, multiaddrs } = place.announcement;
        return { addresses, multiaddrs };
      },
      members: memberView(() => this.#needed(), membership, grant.member),
      links: {
        linked: () =>
          transport
            .links()
            .map(({ node }) => node)
            .filter((node) => links.isUp(node)),
        request: (to, method, payload, timeoutMs) =>
          transport.request(to, method, payload, timeoutMs),
      },
      leadership: () => {
        const status = consensus.groupStatus(SYSTEM);
        return { isLed: Boolean(status?.leader), leads: status?.isReady === true };
      },
      followsNobody: () => followsNobody(consensus),
      files: directory,
      peerCountMax: () => this.#peerCountMax(),
      onPeers: (peers) => transport.setPeers(peers),
      recordCountMax: RECORD_COUNT_MAX,
    });
  }
}

/** The member list in the form that discovery needs. */
function memberView(
  needed: () => ReadonlySet<NodeId>,
  membership: Membership,
  self: NodeId,
): MemberView {
  return {
    known: () => [
      ...neededFirst(needed(), membership, self).map(({ addresses, id, multiaddrs }) => {
        return { node: id, addresses, multiaddrs };
      }),
      // Peers that are not on the list. If this node's list is behind, it may need links with them to catch up.
      ...membership
        .peers()
        .filter(({ node }) => membership.member(node) === undefined)
        .map(({ addresses, node }) => ({ node, addresses, multiaddrs: [] })),
    ],
    isOutsider: (node) => membership.isOutsider(node),
  };
}

/**
 * Sorts the members by how much this node needs a link with them, because the number of links is limited. After the `needed`
 * ones come those with a higher id than this node, so that each node has some links and no node has links with all.
 */
function neededFirst(
  needed: ReadonlySet<NodeId>,
  membership: Membership,
  self: NodeId,
): readonly Member[] {
  const rank = ({ id }: Member) => (needed.has(id) ? 0 : id > self ? 1 : 2);
  return [...membership.members()].sort((a, b) => rank(a) - rank(b) || (a.id < b.id ? -1 : 1));
}

function votersOf(consensus: Consensus): ReadonlySet<NodeId> {
  const voters = FIRST_GROUPS.flatMap((group) => consensus.configuration(group)?.voters ?? []);
  return new Set(voters.map(({ replica }) => nodeOfReplica(replica)));
}

/** The leaders of `system` and `main`, as far as they are known here. */
function leadersOf(consensus: Consensus): readonly NodeId[] {
  return FIRST_GROUPS.flatMap((group) => consensus.groupStatus(group)?.leader ?? []);
}

function followsNobody(consensus: Consensus): boolean {
  // Other shards do not count: one that only this node holds has a leader even if the node is cut off.
  return leadersOf(consensus).length === 0;
}
