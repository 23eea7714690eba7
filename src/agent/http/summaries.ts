/**
 * Collects a summary of each node for the managers. PERF: a status lists all members, so reading that of each node costs
 * the square of their number. A summary has the same size in every network.
 */

import { EMPTY_BYTES, type NodeId, unlessRefused } from "../../base/index.ts";
import { SUMMARY_FAULTS_MAX, type Summary, summaryShape } from "../../domain/api/index.ts";
import { codec } from "../../domain/wire/index.ts";
import type { Answers, Component } from "../../ports/index.ts";
import type { Needs } from "../node-ports.ts";
import type { Acts } from "./acts.ts";

const METHOD = "api/summary";
const ASK_MS = 3_000;
/** More than the longest summary. Larger answers are not even read. */
const ANSWER_SIZE_BYTES_MAX = 262_144;
const summaryCodec = codec(summaryShape, "a node's summary");

type Parts = Needs<"members" | "node" | "process" | "renderMetrics" | "transport"> & {
  readonly acts: Pick<Acts, "lastNumber">;
};

export class Summaries implements Component {
  readonly name = "summaries";
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  readonly requests: Answers = {
    "GET /v1/summaries": async () => {
      const linked = this.#parts.transport.links().filter(({ state }) => state === "up");
      const others = linked.map(({ node }) => unlessRefused(this.#ask(node)));
      const all = await Promise.all([this.#own(), ...others]);
      return { nodes: all.filter((one) => one !== null) };
    },
  };

  readonly answers = {
    [METHOD]: async (from: NodeId) => {
      this.#parts.members.assertValidator(from);
      return summaryCodec.encode(await this.#own());
    },
  };

  async #ask(other: NodeId): Promise<Summary | null> {
    const { members, transport } = this.#parts;
    if (members.list.member(other) === undefined) return null;
    const answer = await transport.request(other, METHOD, EMPTY_BYTES, ASK_MS);
    if (answer.length > ANSWER_SIZE_BYTES_MAX) return null;
    const said = summaryCodec.decode(answer);
    // Otherwise a miner could speak for any node.
    return { ...said, node: { ...said.node, id: other, name: members.nameOf(other) } };
  }

  async #own(): Promise<Summary> {
    const { acts, node, process, renderMetrics } = this.#parts;
    const metrics = renderMetrics();
    const { memoryBytes, problems, settings, store, ...status } = await node.status();
    return {
      node: status.node,
      ...(settings === undefined ? {} : { settings }),
      faults: problems.filter(({ severity }) => severity === "fault").slice(0, SUMMARY_FAULTS_MAX),
      lastAct: acts.lastNumber,
      memoryBytes,
      diskFreeBytes: store.diskFreeBytes,
      storedBytes: store.shards.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
      cpuMs: process.cpuMs(),
      requests: sumOf(metrics, "mycelium_sql_pipeline_seconds_count"),
      requestsMs: 1_000 * sumOf(metrics, "mycelium_sql_pipeline_seconds_sum"),
      sentBytes: sumOf(metrics, "mycelium_peer_bytes_total", 'direction="sent"'),
    };
  }
}

/** Adds all series of a metric in Prometheus' text format whose labels contain this text. */
function sumOf(metrics: string, name: string, label = ""): number {
  let sum = 0;
  const series = new RegExp(`^${name}(\\{.*\\})? (\\S+)$`, "gm");
  for (const [, labels = "", value] of metrics.matchAll(series)) {
    if (labels.includes(label)) sum += Number(value);
  }
  return sum;
}
