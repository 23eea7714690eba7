/** `mycelium node list`, `remove` and `rekey`. */

import { calledNode } from "../../base/index.ts";
import type { Status } from "../../domain/api/index.ts";
import { wholeNodeId } from "../arguments.ts";
import { command, commandGroup, EXIT, STATE_ARG } from "../command.ts";
import { alignRows, isConfirmed, timeText } from "../terminal.ts";
import { demoteCommand, drainCommand, promoteCommand, resumeCommand } from "./node-work.ts";

const DAY_MS = 86_400_000;

const listCommand = command({
  name: "list",
  summary: "List the network's nodes",
  examples: ["mycelium node list", "mycelium node list --json | jq -r '.[].id'"],
  args: STATE_ARG,
  run: async (_args, { client }) => {
    const nodes = nodesOf(await client.ask("GET /v1/status"));
    const head = ["NAME", "ID", "ROLE", "TIER", "VOTES", "LINK", "ADDRESS"];
    const rows = nodes.map((node) => [
      node.name,
      node.id,
      node.role ?? "client",
      String(node.tier),
      String(node.voteWeight),
      node.drainedUntilMs === undefined ? node.link : `${node.link}, drained`,
      node.addresses[0] ?? "",
    ]);
    return { json: nodes, text: alignRows([head, ...rows]) };
  },
});

const removeCommand = command({
  name: "remove",
  summary:
    "Remove a node for good. If it is of your own trust tier or a higher one, other validators must remove it, too",
  examples: ["mycelium node remove cellar", "mycelium node remove KBV2Tfy"],
  args: {
    id: {
      type: "positional",
      required: true,
      description: "the node's name or id, or its id's last letters, if no other has the same",
    },
    yes: { type: "boolean", alias: "y", description: "do not ask, also when the node is running" },
    ...STATE_ARG,
  },
  run: async (args, { client, terminal }) => {
    const status = await client.ask("GET /v1/status");
    const wanted = wholeNodeId(args.id, status, "remove");
    const running = status.peers.find(({ id, link }) => id === wanted && isReached(link));
    if (running !== undefined && terminal.canAsk && !args.yes) {
      const question = `${running.name} is running. Remove it? Its key can never join again.`;
      if (!(await isConfirmed(terminal, "remove it", question, "--yes"))) return EXIT.failed;
    }
    const answer = await client.ask("DELETE /v1/nodes/{node}", { node: wanted });
    const { approvals, endedTokens, invited, isRemoved, isVoting, lost, needed, node, token } =
      answer;
    if (!isRemoved) {
      const all = [status.node, ...status.peers];
      const others = status.peers.filter(
        ({ id, role, tier }) => id !== node && role === "validator" && tier <= 1,
      );
      const isPossible = others.length + 1 >= needed;
      const reached = others.filter(({ link }) => isReached(link));
      const asked = reached.length > 0 ? reached : others;
      const names = asked.map(({ id }) => calledNode(id, all)).join(" or ");
      return {
        json: answer,
        status: EXIT.failed,
        text: `Not removed yet: ${approvals} of the ${needed} validators that it takes want it`,
        hints: [
          isPossible
            ? `Run the same on ${names}: mycelium node remove ${node}`
            : "There are too few others: `mycelium leave` there takes it out; if it is gone for good, `mycelium recover` here " +
              "goes on without it.",
        ],
      };
    }
    const hints = lost.map(
      (name) =>
        `Shard ${name} is lost: it has no quorum without this node. \`mycelium backup --shard ${name} FILE\` still saves a copy ` +
        `that another node has; \`mycelium shard drop ${name} --yes\` clears the shard away; then create it anew, and restore.`,
    );
    if (token !== null) {
      hints.push(
        `It can still join anew with the token it had: run \`mycelium token revoke ${token}\` on the node that made it.`,
      );
    }
    if (endedTokens.length > 0) {
      hints.push(
        `The tokens ${endedTokens.join(", ")} no longer work, because it made them: make new ones.`,
      );
    }
    const isValidator = status.peers.some(({ id, role }) => id === node && role === "validator");
    hints.push(
      `If somebody else has its disk, replace the secrets of the network that are on it: \`mycelium node rekey\`${isValidator ? " and `mycelium ca --replace`" : ""}`,
    );
    if (invited.length > 0) {
      const names = invited.map((id) => calledNode(id, [status.node, ...status.peers])).join(", ");
      hints.push(
        `These nodes joined with its tokens, and stay: ${names}. Remove those that you do not know.`,
      );
    }
    if (isVoting) hints.push("Its vote still counts until more of the others can be reached.");
    return { json: answer, text: `Removed ${node}`, hints };
  },
});

function isReached(link: Status["peers"][number]["link"]): boolean {
  return link === "up" || link === "alive";
}

const rekeyCommand = command({
  name: "rekey",
  summary: "Replace the key that all nodes share, after somebody took the disk of one",
  examples: ["mycelium node rekey", "mycelium node rekey --within 2h"],
  args: {
    within: {
      type: "duration",
      min: 600_000,
      max: 366 * DAY_MS,
      valueHint: "30d",
      description:
        "how long the former key still works; a node that is away for longer must join anew",
    },
    ...STATE_ARG,
  },
  run: async ({ within = 30 * DAY_MS }, { client }) => {
    const body = { overlapMs: within };
    const answer = await client.ask("POST /v1/isolation-key", { body });
    const until = timeText(answer.untilMs);
    return {
      json: answer,
      text: `All nodes take the new key. The former one works until ${until}.`,
    };
  },
});

export const nodeCommand = commandGroup("node", "List, drain and remove the network's nodes", [
  listCommand,
  drainCommand,
  resumeCommand,
  promoteCommand,
  demoteCommand,
  removeCommand,
  rekeyCommand,
]);

function nodesOf({ node, listen, peers }: Status) {
  const { uptimeMs: _, state, ...self } = node;
  return [{ ...self, link: "self", addresses: [listen.peer], state }, ...peers];
}
