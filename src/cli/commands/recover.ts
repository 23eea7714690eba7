/**
 * `mycelium recover`: for a network that has lost its quorum for good. It shows what is known, and does nothing before a
 * person has typed the network's name, or a script has named every node that is given up.
 */

import { formatDurationMs, MyceliumError, type NodeId } from "../../base/index.ts";
import type { LocalClient } from "../../client/index.ts";
import type { RecoverySurvey } from "../../domain/api/index.ts";
import { badArgument } from "../arguments.ts";
import { until } from "../background.ts";
import { command, EXIT, STATE_ARG } from "../command.ts";
import { alignRows, type Terminal } from "../terminal.ts";

/** Letters of an id, from its end, where names are missing or alike. */
const ID_SHOWN = 7;
/** Time for the agent to stop before its restart. Until then it would still answer with its old state. */
const RESTART_MS = 250;
const STARTED_MAX_MS = 60_000;

export const recoverCommand = command({
  name: "recover",
  summary: "Go on after more than half of the validators were lost for good",
  examples: ["mycelium recover", "mycelium recover --yes --without cellar,attic"],
  args: {
    yes: { type: "boolean", alias: "y", description: "do not ask; needs --without" },
    without: {
      type: "string",
      valueHint: "NAMES",
      description: "the validators to give up, by name or id; it must name all that do not answer",
    },
    ...STATE_ARG,
  },
  run: async (args, { client, terminal }) => {
    const survey = await client.ask("GET /v1/recovery");
    if (args.json && !args.yes) return { json: survey, text: "" };
    if (!args.json) for (const line of tableOf(survey)) terminal.out(line);
    const { step } = survey;
    if (step !== "begin" && step !== "follow") {
      terminal.error(whyNot(survey));
      return step === "none" ? EXIT.ok : EXIT.failed;
    }
    terminal.error(step === "begin" ? beginning(survey) : following(survey));
    if (!(await isAgreed(survey, args, terminal))) {
      terminal.error(`That is not "${survey.network}": nothing was changed.`);
      return EXIT.failed;
    }
    await client.ask("POST /v1/recovery", { body: { step, lost: survey.lost } });
    await untilServed(client);
    return {
      json: { begun: true },
      text: `${survey.network} takes writes again`,
      hints: [
        ...(step === "begin" ? survey.missing : []).map(
          (name) =>
            `Shard ${name} is lost: \`mycelium shard drop ${name} --yes\` clears it away, and \`mycelium restore SOURCE --shard ${name}\` brings it back from a backup.`,
        ),
        step === "begin"
          ? "Next: run `mycelium recover` on each other validator that is left, and replace what is lost with `mycelium token create`."
          : "`mycelium status` shows how this node catches up.",
      ],
    };
  },
});

function tableOf({ nodes }: RecoverySurvey): readonly string[] {
  const rows = nodes.map(({ entries, id, name, role, silentMs, state }) => [
    name,
    id.slice(-ID_SHOWN),
    role ?? "",
    state === "silent" ? `silent for ${formatDurationMs(silentMs)}` : state,
    entries === null ? "unknown" : String(entries),
  ]);
  return alignRows([["NAME", "ID", "ROLE", "STATE", "LOG ENTRIES"], ...rows]);
}

function nameOf({ nodes }: RecoverySurvey, id: NodeId | null): string {
  const name = nodes.find((one) => one.id === id)?.name ?? "";
  const isUnique = name !== "" && nodes.filter((one) => one.name === name).length === 1;
  return isUnique ? name : (id?.slice(-ID_SHOWN) ?? "another node");
}

function whyNot(survey: RecoverySurvey): string {
  switch (survey.step) {
    case "wait":
      return (
        "The others may come back by themselves: recovery is possible in " +
        `${formatDurationMs(Math.max(1_000, survey.waitMs))}. Try to start them meanwhile.`
      );
    case "elsewhere":
      return survey.node === null
        ? "This node has no vote and cannot lead. Save its data with `mycelium backup FILE` and load that into a new network."
        : `${nameOf(survey, survey.node)} knows more than this node: run \`mycelium recover\` there.`;
    case "alive":
      return (
        `${nameOf(survey, survey.node)} is linked with a node that is silent here, so that one lives: mend the network ` +
        "between them and this node."
      );
    default:
      return "There is nothing to recover: the nodes that answer have a quorum.";
  }
}

function beginning(survey: RecoverySurvey): string {
  const lost = survey.lost.map((id) => nameOf(survey, id)).join(", ");
  const loss = survey.mayLose
    ? "Writes that only they had are lost, also if they were acknowledged."
    : "Nothing that was acknowledged is lost in the shards that it has.";
  const missing = survey.missing.map(
    (name) =>
      `It has no copy of shard ${name}, which will be lost. If another node that is left has one, save it first: ` +
      `\`mycelium backup ${name}.sqlite --shard ${name}\`.\n`,
  );
  return (
    `\nThis node can go on without ${lost}. ${loss}\n${missing.join("")}` +
    "They can never come back with their present keys, and SQL tokens that were made on them are void.\n" +
    "If one of them still runs somewhere, there will be two networks with one name: switch them off first."
  );
}

function following(survey: RecoverySurvey): string {
  return (
    `\n${nameOf(survey, survey.node)} has begun anew without this node. This node can take its data; its own is set ` +
    "aside for a day, beside its database."
  );
}

async function isAgreed(
  survey: RecoverySurvey,
  args: { readonly yes?: boolean | undefined; readonly without?: string | undefined },
  terminal: Terminal,
): Promise<boolean> {
  if (args.yes !== true) {
    if (terminal.canAsk) {
      const typed = await terminal.ask(`Type the network's name, ${survey.network}, to go on: `);
      return typed.trim() === survey.network;
    }
    throw usage("nobody is there to be asked", survey);
  }
  // People run the same command on each node that is left. Those that follow give up nobody themselves.
  if (survey.step === "follow" && survey.lost.length === 0) return true;
  const named = (args.without ?? "").split(",").filter((word) => word !== "");
  const isNamed = (id: NodeId) =>
    named.some((word) => word === nameOf(survey, id) || id.endsWith(word));
  const isExact = survey.lost.every(isNamed) && named.length === survey.lost.length;
  if (isExact) return true;
  throw usage(`--without names ${named.length === 0 ? "nobody" : named.join(", ")}`, survey);
}

function usage(found: string, survey: RecoverySurvey): MyceliumError {
  const lost = survey.lost.map((id) => nameOf(survey, id)).join(",");
  const wanted =
    lost === "" ? "`mycelium recover --yes`" : `\`mycelium recover --yes --without ${lost}\``;
  return badArgument(`Cannot recover: ${found}; if that is what you want, say it with ${wanted}`);
}

/** The agent begins another life, whose socket comes a moment later. */
async function untilServed(client: LocalClient): Promise<void> {
  await Bun.sleep(RESTART_MS);
  let problem: unknown = null;
  const isServed = await until(STARTED_MAX_MS, async () => {
    try {
      problem = null;
      const { raft } = await client.ask("GET /v1/status");
      // Other shards do not count: one whose replicas were all lost never has a leader again.
      const groups = raft.groups.filter(({ id }) => id === "system" || id === "main");
      return (groups.length > 0 && groups.every(({ leader }) => leader !== null)) || null;
    } catch (error) {
      problem = error;
      return null;
    }
  });
  if (isServed) return;
  throw (
    problem ??
    new MyceliumError(
      "TIMEOUT",
      "Cannot say yet whether it worked: the node has no leader after a minute; `mycelium status` shows what it waits for",
    )
  );
}
