/**
 * `mycelium leave`: takes this node out of its network. A person is asked to confirm, a script passes --yes. If this
 * may be the only copy of the data, a second confirmation is needed. Without --wipe the last node can be brought back
 * with --undo.
 */

import { errorCodeOf, MyceliumError, unlessRefused } from "../../base/index.ts";
import type { LocalClient } from "../../client/index.ts";
import type { Answer, Status } from "../../domain/api/index.ts";
import { startInBackground, untilStopped } from "../background.ts";
import { command, EXIT, type Outcome, STATE_ARG } from "../command.ts";
import { runAsOwner } from "../self.ts";
import { serviceOf } from "../service.ts";
import { configOf } from "../settings.ts";
import {
  hasNode,
  leftNodes,
  sameNode,
  startCommand,
  stateDirectoryOf,
} from "../state-directory.ts";
import { isConfirmed, type Terminal } from "../terminal.ts";

type Consent = Readonly<Record<"abandon" | "wipe" | "yes", boolean>>;

export const leaveCommand = command({
  name: "leave",
  summary: "Take this node out of its network; the others go on",
  examples: ["mycelium leave", "mycelium leave --yes --wipe --state ./b", "mycelium leave --undo"],
  args: {
    yes: { type: "boolean", alias: "y", description: "do not ask" },
    abandon: {
      type: "boolean",
      description: "with --yes: leave even as the last node, or while the others have no quorum",
    },
    wipe: {
      type: "boolean",
      description:
        "delete this node's identity, log and data instead of setting them aside; said again, what was set aside before",
    },
    undo: { type: "boolean", description: "bring back the last node of a network" },
    ...STATE_ARG,
  },
  run: async (args, { client, terminal, rawArgs }) => {
    const state = stateDirectoryOf(args.state, terminal);
    if (args.undo) return undo(state, args, rawArgs, terminal);
    if (args.wipe && !hasNode(state) && leftNodes(state).length > 0) {
      return wipeLeft(state, args, rawArgs, terminal);
    }
    const isStarted = await ensureRuns(client, state, terminal);
    const { abandon = false, wipe = false, yes = false } = args;
    const status = await client.ask("GET /v1/status");
    const tokens = status.peers.length > 0 ? await sqlTokensOf(client, status.node.id) : null;
    if (tokens !== null) {
      terminal.error(`${tokens} were made here and end with this node: make new ones on another.`);
    }
    let answer: Answer<"POST /v1/leave"> | null = null;
    try {
      answer = await leave(client, status, { abandon, wipe, yes }, terminal);
    } finally {
      if (answer === null && isStarted) await serviceOf(state, terminal.environment)?.stop();
    }
    if (answer === null) {
      terminal.error("Nothing was changed.");
      return EXIT.failed;
    }
    await untilStopped(state);
    // Otherwise the service would restart the node that has left.
    await serviceOf(state, terminal.environment)?.stop();
    if (hasNode(state)) {
      throw new MyceliumError(
        "CLOSED",
        "Cannot finish: the node has left its network, but stopped before its data was put away; `mycelium logs` says why; " +
          "run the same command again",
      );
    }
    if (!answer.told) {
      terminal.error(
        `The others could not be told: once they have a quorum, say \`mycelium node remove ${status.node.id}\` on one of them.`,
      );
    }
    const fate = answer.wiped ? "deleted" : "set aside";
    const text = `This node has left its network; its data is ${fate}`;
    const hints: string[] = [];
    if (leftNodes(state).length > 0) {
      hints.push(
        "`mycelium leave --wipe` deletes all that is set aside here, as long as no new node is; later " +
          `\`rm -r ${state}/left-* ${state}/*.left-*\` does.`,
      );
    }
    if (answer.wiped) return { json: answer, text, hints };
    hints.unshift(
      status.peers.length === 0
        ? `\`mycelium leave --undo${sameNode(args.state)}\` brings the node back as it was.`
        : "`mycelium join TOKEN` with a new token takes this machine in again.",
    );
    return { json: answer, text, hints };
  },
});

/** Starts the node if it is stopped, because only a running node can tell the others. True if it was started. */
async function ensureRuns(
  client: LocalClient,
  state: string,
  terminal: Terminal,
): Promise<boolean> {
  try {
    await client.ask("GET /v1/status");
    return false;
  } catch (error) {
    if (errorCodeOf(error) !== "NOT_RUNNING" || !hasNode(state)) throw error;
    terminal.error("Starting the node, so that it can leave");
    const service = serviceOf(state, terminal.environment);
    if (service === null) await startInBackground(state, [], terminal.environment);
    else await service.start();
    return true;
  }
}

/** Null when the person answers no. */
async function leave(
  client: LocalClient,
  status: Status,
  { abandon, wipe, yes }: Consent,
  terminal: Terminal,
): Promise<Answer<"POST /v1/leave"> | null> {
  const asked = question(status, wipe);
  const isLast = status.peers.length === 0;
  const sure = `mycelium leave --yes${isLast ? " --abandon" : ""}${wipe ? " --wipe" : ""}`;
  if (!yes && !(await isConfirmed(terminal, "leave", asked, sure))) return null;
  try {
    return await client.ask("POST /v1/leave", { body: { abandon: abandon && yes, wipe } });
  } catch (error) {
    if (errorCodeOf(error) !== "ONLY_COPY" || yes) throw error;
  }
  const { network } = status;
  const fate = wipe ? "will be deleted for good" : "will be set aside";
  terminal.error(
    `This is the last node of ${network.name}. No other node has its tables, and they ${fate}.`,
  );
  const typed = await terminal.ask(`Type the network's name, ${network.name}, to end it: `);
  if (typed.trim() !== network.name) return null;
  return client.ask("POST /v1/leave", { body: { abandon: true, wipe } });
}

function question({ network, peers }: Status, wipe: boolean): string {
  const fate = wipe ? "delete its data here" : "set its data aside";
  if (peers.length === 0) return `End ${network.name}, whose last node this is, and ${fate}?`;
  const others = peers.length === 1 ? "one other node" : `${peers.length} other nodes`;
  return `Take this node out of ${network.name} (${others} there), and ${fate}?`;
}

async function wipeLeft(
  state: string,
  args: { readonly state?: string | undefined; readonly yes?: boolean | undefined },
  rawArgs: readonly string[],
  terminal: Terminal,
): Promise<Outcome | number> {
  const status = await runAsOwner(state, ["leave", ...rawArgs], terminal.environment);
  if (status !== null) return status;
  const asked = `Delete ${leftNodes(state).join(" and ")}, which an earlier leave set aside?`;
  if (!args.yes && !(await isConfirmed(terminal, "leave", asked, "mycelium leave --wipe --yes"))) {
    return EXIT.failed;
  }
  const { deleteLeft } = await import("../../agent/index.ts");
  deleteLeft(configOf(args, terminal));
  return { json: { wiped: true }, text: "What was set aside is deleted" };
}

async function undo(
  state: string,
  args: { readonly state?: string | undefined },
  rawArgs: readonly string[],
  terminal: Terminal,
): Promise<Outcome | number> {
  const status = await runAsOwner(state, ["leave", ...rawArgs], terminal.environment);
  if (status === null) {
    const { bringBack } = await import("../../agent/index.ts");
    bringBack(configOf(args, terminal));
  }
  const service = serviceOf(state, terminal.environment);
  const hints: string[] = [];
  // Also when this ran as the state directory's owner on behalf of root: only root can start the machine's own node.
  if (process.getuid?.() === 0 && service !== null && !status) {
    terminal.error(`Starting ${service.name}`);
    await service.start();
  } else hints.push(`Next: \`${startCommand(state, args.state)}\` starts it.`);
  const text = "The node is back as it was when it left";
  return status ?? { json: { broughtBack: true }, text, hints };
}

/** The valid SQL tokens that a node has made, as the beginning of a sentence; null if there are none. */
async function sqlTokensOf(client: LocalClient, node: string): Promise<string | null> {
  const known = await unlessRefused(client.ask("GET /v1/tokens"));
  const made = (known?.tokens ?? []).filter(
    (one) => one.node === node && one.kind === "sql" && one.state === "valid",
  );
  return made.length === 0 ? null : `SQL tokens ${made.map(({ id }) => id).join(", ")}`;
}
