/** The commands that change a node's duties: `mycelium node drain`, `resume`, `promote` and `demote`. */

import { calledNode } from "../../base/index.ts";
import type { LocalClient } from "../../client/index.ts";
import { DRAIN_MS_MAX } from "../../domain/system/index.ts";
import { wholeNodeId } from "../arguments.ts";
import { command, EXIT, type Outcome, STATE_ARG } from "../command.ts";
import { timeText } from "../terminal.ts";

const DRAIN_MS = 2 * 3_600_000;
const LOOK_MS = 250;
/** `drain` gives up waiting if nothing has changed for this time. */
const STUCK_MS = 60_000;

const THIS_NODE_ARG = {
  type: "positional",
  description: "the node's name or id; this node if there is none",
} as const;

export const drainCommand = command({
  name: "drain",
  summary: "Have others do a node's work before you switch it off; waits until they do",
  examples: [
    "mycelium node drain cellar              then switch it off, within two hours",
    "mycelium node drain cellar --for 3d",
    "mycelium node drain && sudo reboot      the node on this machine",
  ],
  args: {
    id: THIS_NODE_ARG,
    for: {
      type: "duration",
      max: DRAIN_MS_MAX,
      valueHint: "TIME",
      description: "when the network counts on it again at the latest (default: 2h)",
    },
    ...STATE_ARG,
  },
  run: async (args, { client, terminal }) => {
    const status = await client.ask("GET /v1/status");
    const node = args.id === undefined ? status.node.id : wholeNodeId(args.id, status, "drain");
    const name = calledNode(node, [status.node, ...status.peers]);
    const body = { forMs: args.for ?? DRAIN_MS };
    let answer = await client.ask("POST /v1/nodes/{node}/drain", { node, body });
    let told = "";
    let changedAtMs = performance.now();
    while (answer.duties.length > 0 && performance.now() - changedAtMs < STUCK_MS) {
      const left = answer.duties.join("; ");
      if (left !== told) {
        [told, changedAtMs] = [left, performance.now()];
        terminal.error(`Do not switch ${name} off yet: ${left}`);
      }
      await Bun.sleep(LOOK_MS);
      answer = await client.ask("GET /v1/nodes/{node}/duties", { node });
    }
    const until = `until ${timeText(answer.drainedUntilMs ?? 0)}`;
    if (answer.duties.length > 0) {
      return {
        json: answer,
        status: EXIT.failed,
        text: `${name} is drained ${until}, but others still need it: ${told}`,
        hints: ["Start nodes that are away, or add one. The same command goes on waiting."],
      };
    }
    return {
      json: answer,
      text: `${name} can be switched off ${until}: others do its work`,
      hints: [`\`mycelium node resume ${name}\` takes it back into use before that.`],
    };
  },
});

export const resumeCommand = command({
  name: "resume",
  summary: "Take a drained node back into use",
  examples: ["mycelium node resume cellar"],
  args: { id: THIS_NODE_ARG, ...STATE_ARG },
  run: async (args, { client }) => {
    const status = await client.ask("GET /v1/status");
    const node = args.id === undefined ? status.node.id : wholeNodeId(args.id, status, "resume");
    const answer = await client.ask("POST /v1/nodes/{node}/resume", { node });
    return {
      json: answer,
      text: `${calledNode(node, [status.node, ...status.peers])} is in use again`,
    };
  },
});

const NODE_ARG = {
  ...THIS_NODE_ARG,
  required: true,
  description: "the node's name or id",
} as const;

export const promoteCommand = command({
  name: "promote",
  summary: "Let a node of a lower trust tier vote, hold shards and run services",
  examples: ["mycelium node promote cellar"],
  args: { id: NODE_ARG, ...STATE_ARG },
  run: ({ id }, { client }) => appoint(id, "validator", client),
});

export const demoteCommand = command({
  name: "demote",
  summary: "Leave a node nothing but a copy of the data to read, once others do its work",
  examples: ["mycelium node demote cellar"],
  args: { id: NODE_ARG, ...STATE_ARG },
  run: ({ id }, { client }) => appoint(id, "miner", client),
});

async function appoint(
  id: string,
  role: "validator" | "miner",
  client: LocalClient,
): Promise<Outcome> {
  const status = await client.ask("GET /v1/status");
  const action = role === "miner" ? "demote" : "promote";
  const node = wholeNodeId(id, status, action);
  const all = [status.node, ...status.peers];
  const name = calledNode(node, all);
  if (all.some((one) => one.id === node && one.role === role)) {
    return { json: { node, role }, text: `${name} is a ${role} already` };
  }
  const answer = await client.ask("POST /v1/nodes/{node}/role", { node, body: { role } });
  const hints = [
    "Tokens that were made on it are no longer valid. Whoever has its disk can still pose as any node to HTTPS clients, until you " +
      "run `mycelium ca --replace`.",
  ];
  return {
    json: answer,
    text: `${name} is a ${role} now, and starts again as such`,
    hints: role === "miner" ? hints : [],
  };
}
