/** The first view: whether all is well, what to do if not, and the nodes as a picture and as a list. */

import type { Problem } from "../domain/api/index.ts";
import type { Api } from "./api.ts";
import { type Drawn, h } from "./dom.ts";
import { loadHistory, loadLog, nodeList } from "./nodes.ts";
import { picture } from "./picture.ts";
import { count, isAway, type Network, nameOf, sentence, type View, withCode } from "./view.ts";

/** Other nodes that are asked for what they see. In larger networks these are the first ones with a link. */
const ASKED_MAX = 12;

export async function loadNetwork(api: Api): Promise<Network> {
  const own = await api.ask("GET /v1/status");
  const linked = own.peers.filter(({ link }) => link === "up").slice(0, ASKED_MAX);
  const others = await Promise.all(
    linked.map(({ id }) => api.ask("GET /v1/nodes/{node}/status", { node: id }).catch(() => null)),
  );
  const said = [own, ...others].flatMap((one) => (one === null ? [] : [one]));
  return { own, said: new Map(said.map((one) => [one.node.id, one])) };
}

interface Shared extends Problem {
  /** The nodes that say so. */
  readonly nodes: readonly string[];
}

/** Lists the problems of all nodes, each one once, faults first. */
function problemsOf(network: Network): readonly Shared[] {
  const found = new Map<string, Shared>();
  for (const { node, problems } of network.said.values()) {
    for (const problem of problems) {
      const known = found.get(problem.what) ?? { ...problem, nodes: [] };
      found.set(problem.what, { ...known, nodes: [...known.nodes, nameOf(node.id, network)] });
    }
  }
  const isFault = ({ severity }: Problem) => Number(severity === "fault");
  return [...found.values()].sort((a, b) => isFault(b) - isFault(a));
}

/** One sentence for the top of the page, which screen readers also read out when it changes. */
export function verdict(network: Network): { readonly tone: string; readonly text: string } {
  const problems = problemsOf(network);
  const faults = problems.filter(({ severity }) => severity === "fault").length;
  if (faults > 0) return { tone: "fault", text: count(faults, "problem") };
  if (problems.length === 0) return { tone: "fine", text: "All is well" };
  return { tone: "notice", text: `Works, ${count(problems.length, "notice")}` };
}

export const networkView: View = {
  name: "Network",
  symbol:
    "M12 9V5.5M9.8 14l-3.3 3M14.2 14l3.3 3M12 9a3 3 0 1 0 .01 0M12 2.5a1.5 1.5 0 1 0 .01 0M5.4 16.8a1.5 1.5 0 1 0 .01 0M18.6 16.8a1.5 1.5 0 1 0 .01 0",
  load: async ({ api }) => {
    await Promise.all([loadHistory(api), loadLog(api)]);
  },
  show: (page) => {
    const problems = problemsOf(page.network);
    return [
      h(
        "div",
        { class: problems.length === 0 ? "overview" : "overview split" },
        problems.length > 0 &&
          h(
            "ul",
            { "aria-label": "Problems" },
            problems.map((one) => problemCard(one, page.network)),
          ),
        h(
          "figure",
          {},
          picture(page.network),
          h("figcaption", { class: "quiet" }, reserve(page.network)),
        ),
      ),
      nodeList(page),
    ];
  },
};

function problemCard({ nodes, severity, todo, what, why }: Shared, { said }: Network): Drawn {
  return h(
    "li",
    { class: `problem ${severity}`, key: what },
    h(
      "h2",
      {},
      h("span", { class: "mark" }, severity === "fault" ? "Problem" : "Notice"),
      sentence(what),
    ),
    h("p", { class: "quiet" }, sentence(why)),
    h("p", {}, ...withCode(sentence(todo))),
    nodes.length < said.size && h("p", { class: "quiet" }, `Seen by ${nodes.join(", ")}`),
  );
}

/** How many more nodes may fail, whichever they are, before writes have to wait. */
function reserve(network: Network): string {
  const { leader, groups } = network.own.raft;
  const voters =
    groups.find(({ id }) => id === "main")?.replicas.filter(({ voter }) => voter) ?? [];
  const total = voters.reduce((sum, { weight }) => sum + weight, 0);
  const there = voters.filter(({ node }) => !isAway(node, network)).map(({ weight }) => weight);
  let left = there.reduce((sum, weight) => sum + weight, 0);
  let spare = -1;
  for (const weight of there.sort((a, b) => b - a)) {
    if (2 * left <= total) break;
    spare++;
    left -= weight;
  }
  if (leader === null || spare < 0) return "Writes wait until more nodes are back";
  const name = nameOf(leader, network);
  if (voters.length === 1) return "With two more nodes, any one of them may fail";
  if (spare === 0) return `${name} leads. If one more node fails, writes have to wait`;
  return `${name} leads. Any ${spare === 1 ? "one node" : `${spare} nodes`} may fail, and the others go on`;
}
