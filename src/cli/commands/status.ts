/** `mycelium status`: the network as this node sees it. */

import { calledNode, MyceliumError, unlessRefused } from "../../base/index.ts";
import type { LocalClient } from "../../client/index.ts";
import type { Status } from "../../domain/api/index.ts";
import { command, EXIT, STATE_ARG } from "../command.ts";
import { statusView } from "../status/status-view.ts";
import { CLEAR_SCREEN } from "../terminal.ts";

export const statusCommand = command({
  name: "status",
  summary: "Show the network, this node, its store, and what is wrong",
  examples: [
    "mycelium status",
    "mycelium status --watch",
    "mycelium status --json | jq .raft.leader",
    "mycelium status --check || echo 'look at it'",
  ],
  args: {
    watch: { type: "boolean", alias: "w", description: "refresh until Ctrl-C" },
    interval: {
      type: "duration",
      min: 100,
      valueHint: "1s",
      description: "time between refreshes with --watch",
    },
    check: { type: "boolean", description: "fail when the node is not healthy" },
    ...STATE_ARG,
  },
  run: async (args, { client, ink, terminal }) => {
    // A terminal is redrawn, also while the agent is away; other outputs get more lines.
    const redraws = terminal.isTerminal && !args.json;
    const asText = async (status: Status) =>
      statusView(await withFaultsOfOthers(status, client), ink).join("\n");
    while (args.watch) {
      const answer = client.ask("GET /v1/status");
      const text = await answer
        .then(args.json ? JSON.stringify : asText)
        .catch((error: unknown) => {
          if (!(error instanceof MyceliumError) || !redraws) throw error;
          return error.message;
        });
      if (!terminal.out((redraws ? CLEAR_SCREEN : "") + text)) return EXIT.ok;
      await Bun.sleep(args.interval ?? 1_000);
    }
    const status = await client.ask("GET /v1/status");
    return {
      json: status,
      text: args.json ? "" : await asText(status),
      status: args.check && !status.healthy ? EXIT.failed : EXIT.ok,
    };
  },
});

/** Adds the faults of linked nodes to a status, because people look at any one node to see whether all is well. */
async function withFaultsOfOthers(status: Status, client: LocalClient): Promise<Status> {
  const own = new Set(status.problems.map(({ what }) => what));
  const linked = status.peers.filter(({ link }) => link === "up");
  const found = await Promise.all(
    linked.map(async ({ id }) => {
      const asked = client.ask("GET /v1/nodes/{node}/status", { node: id });
      const problems = (await unlessRefused(asked))?.problems ?? [];
      return problems
        .filter(({ severity, what }) => severity === "fault" && !own.has(what))
        .map((problem) => ({ ...problem, what: `on ${calledNode(id, linked)}: ${problem.what}` }));
    }),
  );
  const faults = found.flat();
  const healthy = status.healthy && faults.length === 0;
  return { ...status, healthy, problems: [...status.problems, ...faults] };
}
