/** The text of `mycelium status`: one screen, with problems and what to do about them first. */

import { calledNode, formatDurationMs, formatSizeBytes, shortId } from "../../base/index.ts";
import type { GroupStatus, Problem, Status } from "../../domain/api/index.ts";
import { alignRows, type Paint } from "../terminal.ts";
import { planView, ROLLOUT_ACTIVE } from "./update-view.ts";

const PEERS_SHOWN_MAX = 20;
const NAME_LENGTH_MAX = 24;

/** Formats a status as lines without line ends. */
export function statusView(status: Status, ink: Paint): string[] {
  return [
    headline(status, ink),
    ...status.problems.flatMap((problem) => problemLines(problem, ink)),
    "",
    ...alignRows(nodeRows(status)).map((line) => `  ${line}`),
    "",
    ...groupLines(status, ink),
    "",
    ...rolloutLines(status, ink),
    ...peerLines(status, ink),
  ];
}

function headline(status: Status, ink: Paint): string {
  const faults = status.problems.filter(({ severity }) => severity === "fault").length;
  const nodes = status.peers.length + 1;
  const size = nodes === 1 ? "1 node" : `${nodes} nodes`;
  const verdict = status.healthy
    ? ink.green("● healthy")
    : ink.red(`● ${faults === 1 ? "1 problem" : `${faults} problems`}`);
  return `${verdict}  ${ink.bold(status.network.name)}, ${size}, ${leaderPhrase(status)}`;
}

function leaderPhrase(status: Status): string {
  if (status.raft.leader === null) return "no leader";
  if (status.raft.leader === status.node.id) return "led by this node";
  const { leader } = status.raft;
  const name = status.peers.find(({ id }) => id === leader)?.name;
  return `led by ${name ? `${name} (${shortId(leader)})` : shortId(leader)}`;
}

function problemLines(problem: Problem, ink: Paint): string[] {
  const isFault = problem.severity === "fault";
  const mark = isFault ? ink.red("✗") : ink.yellow("!");
  return [
    `${mark} ${problem.what}`,
    `  ${ink.dim(`why: ${problem.why}`)}`,
    `  do:  ${problem.todo}`,
  ];
}

function nodeRows(status: Status): string[][] {
  const { node, network, listen, memoryBytes, services, store } = status;
  const disk = store.diskFreeBytes;
  return [
    ["network", network.id],
    ["node", node.name],
    ["", node.id],
    ["", `${node.role ?? "client"}, trust tier ${node.tier}, ${votesPhrase(node)}`],
    ["", `${phase(node)}, up ${formatDurationMs(node.uptimeMs)}, version ${node.version}`],
    ["SQL", listen.sqlUrl],
    ["listens", [listen.http, listen.peer, listen.gossip ?? "no gossip"].join("  ")],
    ["state", `${store.stateDirectory}${disk === null ? "" : `, ${formatSizeBytes(disk)} free`}`],
    ["memory", formatSizeBytes(memoryBytes)],
    ...(status.managers === null
      ? []
      : [["managers", `run on ${calledNode(status.managers, [node, ...status.peers])}`]]),
    ...(services === undefined || services.here.length === 0
      ? []
      : [["services", `${services.here.join(" ")}, confined by the kernel`]]),
  ];
}

function votesPhrase({ role, tier, voteWeight }: Status["node"]): string {
  if (voteWeight === 1) return "1 vote";
  if (voteWeight > 0 || role !== "validator") return `${voteWeight} votes`;
  return `no vote: ${tier > 1 ? "its token was not made on a node of tier 0" : "it gets one when the network needs another voter"}`;
}

/** The node's state for people; `status --json` has more. */
export function phase({ state }: Pick<Status["node"], "state">): string {
  if (state === "monitoring" || state === "handoff") return "serving";
  if (state === "fallback") return "serving without managers";
  return state === "stopping" ? "stopping" : "starting";
}

/** Shown only during a rollout; `mycelium update status` also shows how the last one ended. */
function rolloutLines({ update }: Status, ink: Paint): string[] {
  const plan = update?.plan ?? null;
  if (plan === null || !ROLLOUT_ACTIVE.has(plan.state)) return [];
  return [...planView(plan, ink), ""];
}

function groupLines({ raft, store }: Status, ink: Paint): string[] {
  const head = ["SHARD", "ROLE", "LEADER", "TERM", "APPLIED", "LAG", "SIZE", "VOTES"];
  const rows = raft.groups.map((group) => {
    const shard = store.shards.find(({ name }) => name === group.id);
    return [
      group.id,
      group.role,
      group.leader === null ? "none" : shortId(group.leader),
      String(group.term),
      `${group.applied}/${group.commit}`,
      String(shard?.lag ?? group.commit - group.applied),
      shard === undefined ? "" : formatSizeBytes(shard.sizeBytes),
      votesOf(group),
    ];
  });
  const [first = "", ...rest] = alignRows([head, ...rows]);
  return [ink.dim(first), ...rest];
}

function votesOf(group: GroupStatus): string {
  const voters = group.replicas.filter(({ voter }) => voter);
  const copies = group.replicas.length - voters.length;
  const votes = voters.map(({ weight }) => weight).join("+");
  return copies === 0 ? votes : `${votes}, ${copies} without`;
}

function peerLines({ peers }: Status, ink: Paint): string[] {
  if (peers.length === 0) return ["No other nodes: `mycelium token create` invites one."];
  const head = ["NAME", "PEER", "LINK", "ROLE", "TIER", "VOTES", "RTT", "ADDRESS"];
  const rows = peers
    .slice(0, PEERS_SHOWN_MAX)
    .map((peer) => [
      shorten(peer.name),
      shortId(peer.id),
      peer.link + (peer.unseenMs === null ? "" : ` ${formatDurationMs(peer.unseenMs)}`),
      peer.role ?? peer.class,
      String(peer.tier),
      String(peer.voteWeight),
      peer.roundTripMs === null ? "" : `${peer.roundTripMs.toFixed(1)} ms`,
      peer.addresses[0] ?? "",
    ]);
  const [first = "", ...rest] = alignRows([head, ...rows]);
  const hidden = peers.length - rows.length;
  return [
    ink.dim(first),
    ...rest,
    ...(hidden > 0 ? [`and ${hidden} more: \`mycelium node list\``] : []),
  ];
}

function shorten(name: string): string {
  return name.length <= NAME_LENGTH_MAX ? name : `${name.slice(0, NAME_LENGTH_MAX - 1)}…`;
}
