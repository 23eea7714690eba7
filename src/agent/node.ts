/**
 * A node is the list of components below. They start in this order and stop in reverse (`ports/component.ts`). The
 * executable opens a node with real ports (`run.ts`), the simulator with simulated ones. README.md explains how to
 * add a component.
 */

import { assert, EMPTY_BYTES, type NodeId } from "../base/index.ts";
import { verifyGrant } from "../domain/identity/index.ts";
import { Chunks } from "../runtime/chunks/index.ts";
import { Services } from "../runtime/services/index.ts";
import { Admission } from "./admission.ts";
import { Appointment } from "./appointment.ts";
import { NetworkSettings } from "./assigned-settings.ts";
import { Clocks } from "./clocks.ts";
import { scheduleBackups } from "./copies/backup-schedule.ts";
import { Departure } from "./departure.ts";
import { Draining } from "./draining.ts";
import { Acts } from "./http/acts.ts";
import { Api, Readiness } from "./http/api.ts";
import { Certificates } from "./http/certificates.ts";
import { PublicCertificate } from "./http/public-certificate.ts";
import { RecentLog } from "./http/recent-log.ts";
import { Summaries } from "./http/summaries.ts";
import { IdleTrim } from "./idle-trim.ts";
import { IsolationKey } from "./isolation-key.ts";
import { Links, livenessOf, openWays } from "./links.ts";
import { Members } from "./members.ts";
import type { Needs, NodePorts, NodeSettings } from "./node-ports.ts";
import { Placement } from "./placement.ts";
import { Presence } from "./presence.ts";
import { RaftGroups } from "./raft-groups.ts";
import { Recovery } from "./recovery.ts";
import { RunningNode } from "./running-node.ts";
import { Search } from "./search.ts";
import { ShardCommands } from "./shards/shard-commands.ts";
import { ShardCopies } from "./shards/shard-copies.ts";
import { ShardKeeper } from "./shards/shard-keeper.ts";
import { ShardServer } from "./shards/shard-server.ts";
import { ShardServices } from "./shards/shard-services.ts";
import { Store } from "./shards/store.ts";
import type { NodeState } from "./state/node-state.ts";
import { Updates } from "./updates/updates.ts";

/**
 * Resolves when the node serves local reads, even without a quorum. Throws PORT_TAKEN, or an error for which
 * `isLogLost` is true if the log has lost promises of this node. Nothing runs after an error.
 */
export async function openNode(
  ports: NodePorts,
  settings: NodeSettings,
  state: NodeState,
): Promise<RunningNode> {
  const node = new RunningNode(ports);
  try {
    await runAll(node, ports, settings, state);
    return node;
  } catch (error) {
    await node.stop();
    throw error;
  }
}

async function runAll(
  node: RunningNode,
  ports: NodePorts,
  settings: NodeSettings,
  state: NodeState,
): Promise<void> {
  const { config } = settings;
  const verdict = verifyGrant(state.grant, state.network, ports.clock.wallMs());
  assert(verdict.ok, "a loaded node has a valid grant");
  const { grant } = verdict;
  const lineage = () => node.part(Members)?.list.list().lineage ?? "";
  const ways = openWays(ports, config, state.grant, lineage);
  const own = { ...ports, ...ways, config, grant, node, self: grant.member, settings, state };

  // Members and their rights; then the log and Raft, shards, links, liveness and clocks.
  const members = await node.run(new Members(own));
  const base = await runReplicas({ ...own, roster: { members, state }, rights: members });
  const system = base.store.system.service;
  const keeper = await node.run(new ShardKeeper({ ...own, ...base, system }));
  const parts = { ...own, ...base, keeper, members, membership: members.list, system };

  // Tokens and new nodes, and the HTTP API. At a stop, leadership is handed over first, then requests finish.
  const admission = await node.run(new Admission(parts));
  const readiness = new Readiness(parts);
  const shards = await node.run(new ShardServices({ ...parts, readiness }));
  await node.run(new ShardServer({ ...parts, rights: members }));
  await node.run(new ShardCommands({ ...parts, shards }));
  await node.run(new ShardCopies({ ...parts, shards }));
  const acts = await node.run(new Acts(parts));
  await node.run(new RecentLog(parts));
  await node.run(new Summaries({ ...parts, acts }));
  const api = await node.run(new Api({ ...parts, acts, admission, readiness, shards }));
  await node.run(readiness);
  await node.run(new NetworkSettings({ ...parts, readiness }));
  const secure: typeof api.secure = (...identity) => api.secure(...identity);
  const certificates = await node.run(new Certificates({ ...parts, secure }));
  if (config.httpsNames.length > 0) {
    await node.run(new PublicCertificate({ ...parts, certificates, secure }));
  }
  await node.run(new IsolationKey(parts));

  // This node's addresses, the search for the others, placement of replicas, leaving, recovery, shared files, services, and updates.
  const presence = await node.run(new Presence(parts));
  await node.run(new Search({ ...parts, presence }));
  if (grant.role === "validator") await node.run(new Placement(parts));
  await node.run(new Departure(parts));
  await node.run(new Recovery(parts));
  const chunks = await node.run(new Chunks(parts));
  const services = await node.run(new Services({ ...parts, sqlOf: (shard) => api.sqlOf(shard) }));
  const draining = await node.run(new Draining({ ...parts, chunks, services, shards }));
  await node.run(new Appointment({ ...parts, draining }));
  await node.run(new Updates({ ...parts, chunks, services }));

  // For this machine: backups and memory.
  const backups = scheduleBackups(parts);
  if (backups !== null) await node.run(backups);
  await node.run(new IdleTrim(parts));

  node.serves();
  api.letOwnerIn();
  ports.logger.info("node serves", {
    node: grant.member,
    network: state.network.genesis.name,
    http: own.place.status().http,
  });
}

/** Starts the components for replicas and links. */
async function runReplicas(
  own: NodePorts &
    Needs<"roster" | "node" | "place" | "rights" | "self" | "settings" | "transport">,
) {
  const { node } = own;
  const clocks = new Clocks({
    ...own,
    lastChangeMs: () => {
      const shards = node.part(Store)?.shards() ?? [];
      return Math.max(0, ...shards.map(({ shard }) => shard.loop.lastChangeMs()));
    },
  });
  const isLinked = (one: NodeId) => links.isUp(one);
  const raft = await node.run(new RaftGroups({ ...own, isLinked }));
  const { consensus } = raft;
  const liveness = livenessOf(own);
  const links = new Links({ ...own, liveness, raft });
  const store = await node.run(new Store({ ...own, clocks, consensus, links }));
  await node.run(links);
  if (liveness !== null) await node.run(liveness);
  await node.run(clocks);
  return { clocks, consensus, links, raft, store };
}

/**
 * Opens a node with only replicas and links, for networks with a fixed set of members. The simulator uses it to test
 * these parts alone.
 */
export async function openBareNode(
  ports: NodePorts,
  settings: NodeSettings,
  own: Needs<"rights" | "self">,
): Promise<RunningNode> {
  const node = new RunningNode(ports);
  const ways = openWays(ports, settings.config, EMPTY_BYTES, () => "");
  await runReplicas({ ...ports, ...ways, ...own, roster: null, node, settings });
  node.serves();
  return node;
}
