/** More than half of the votes are lost. One node starts again alone, another one follows it, and new ones can join. */

import { afterAll, expect, test } from "bun:test";
import { readdirSync, rmSync } from "node:fs";
import { REQUESTS, type RecoverySurvey } from "../../../src/domain/api/index.ts";
import type { ClusterNode } from "../../cluster/cluster-node.ts";
import { until } from "../../until.ts";
import { Lab } from "./lab.ts";
import { type Ending, mycelium } from "./program.ts";

/** Three of these nodes vote. */
const NODE_COUNT = 4;
const ROWS = 20;
/** A minute without a quorum, and some more for a busy machine. */
const RECOVERABLE_TIMEOUT_MS = 110_000;
const TEST_TIMEOUT_MS = 300_000;

const lab = new Lab("recover");
const cluster = await lab.cluster(NODE_COUNT);
let sql = lab.sql(cluster.token);
afterAll(() => lab.close());

async function run(node: ClusterNode, text: string): Promise<readonly (readonly unknown[])[]> {
  const told = await sql(node, text);
  if (told.kind !== "ok") throw new Error(`${text}: ${JSON.stringify(told)}`);
  return told.results[0] ?? [];
}

function recover(node: ClusterNode, ...words: string[]): Promise<Ending> {
  return mycelium(["recover", ...words, "--state", node.state]);
}

async function survey(node: ClusterNode): Promise<RecoverySurvey> {
  return REQUESTS["GET /v1/recovery"].answer(
    JSON.parse((await recover(node, "--json")).out),
    "the survey",
  );
}

function step(node: ClusterNode, wanted: RecoverySurvey["step"]): Promise<RecoverySurvey> {
  return until(
    `"${wanted}" from \`mycelium recover\` of ${node.state}`,
    async () => {
      const found = await survey(node);
      if (found.step === wanted) return found;
      throw new Error(JSON.stringify(found));
    },
    RECOVERABLE_TIMEOUT_MS,
  );
}

async function rowCount(node: ClusterNode): Promise<number> {
  const [[count] = []] = await run(node, "SELECT count(*) FROM kept");
  return Number(count);
}

test(
  "a network that has lost its founder and another voter continues with the other nodes",
  async () => {
    const [founder, ...others] = cluster.nodes as [ClusterNode, ...ClusterNode[]];
    await run(founder, "CREATE TABLE kept (n INTEGER PRIMARY KEY)");
    for (let n = 1; n <= ROWS; n++) await run(founder, `INSERT INTO kept VALUES (${n})`);
    const voting = new Set<ClusterNode>();
    for (const node of others) if ((await node.status()).node.voteWeight > 0) voting.add(node);
    const [second, survivor] = [...voting] as [ClusterNode, ClusterNode];
    const learner = others.find((node) => !voting.has(node)) as ClusterNode;
    const alone = ["--tables", "far", "--nodes", founder.id, "--copies", "1"];
    await survivor.command("shard", "create", "far", ...alone);
    await until("all entries on the survivor", async () => {
      const [ahead, own] = await Promise.all([founder.status(), survivor.status()]);
      return own.store.applied >= ahead.store.applied;
    });
    expect((await survey(survivor)).step).toBe("none");
    expect((await recover(survivor, "--yes")).error).toContain("have a quorum");

    const lost = [founder, second];
    for (const node of lost) {
      await node.kill();
    }
    rmSync(founder.state, { recursive: true });
    expect((await step(survivor, "wait")).waitMs).toBeGreaterThan(0);
    const found = await step(survivor, "begin");
    expect(found.lost.map(String).sort()).toEqual(lost.map(({ id }) => id).sort());
    expect(found).toMatchObject({ mayLose: true, missing: ["far"] });
    for (const words of [[], ["--yes"], ["--yes", "--without", founder.id]]) {
      const refused = await recover(survivor, ...words);
      expect(refused).toMatchObject({ status: 2 });
      expect(refused.error).toContain("--yes --without");
      expect(refused.error).toContain("no copy of shard far, which will be lost");
    }
    const without = lost.map(({ id }) => id).join();
    expect(await recover(survivor, "--yes", "--without", without)).toMatchObject({ status: 0 });
    // The tokens that the founder has signed are no longer valid.
    sql = lab.sql(await survivor.command("token", "create", "--sql", "rw"));
    expect(await rowCount(survivor)).toBe(ROWS);
    await run(survivor, "INSERT INTO kept VALUES (1000)");

    // A node that was given up comes back. It must not start a network of its own.
    second.start();
    await until("what is wrong with it", async () =>
      (await second.status()).problems.some(({ what }) => what.includes("no longer a member")),
    );
    expect((await recover(second)).error).toContain("went on without this node");
    await second.kill("SIGTERM");

    await step(learner, "follow");
    expect(await recover(learner, "--yes", "--without", without)).toMatchObject({ status: 0 });
    await until("the follower's vote", async () => (await learner.status()).node.voteWeight > 0);
    expect(await rowCount(learner)).toBe(ROWS + 1);
    expect(readdirSync(learner.state).filter((name) => name.includes(".dropped-"))).toHaveLength(1);
    await until("advice for the lost shard, from the node that is to hold it", async () => {
      const told = await Promise.all([survivor, learner].map((node) => node.command("status")));
      return /shard drop far --yes/.test(told.join());
    });
    await survivor.command("shard", "drop", "far", "--yes");

    const machine = await lab.machine("replacement");
    const invite = await survivor.command("token", "create");
    await machine.command("join", invite, ...machine.portFlags);
    machine.start();
    await until("the vote of a new node", async () => (await machine.status()).node.voteWeight > 0);
    expect(await rowCount(machine)).toBe(ROWS + 1);
    expect(lab.deaths).toEqual([]);
  },
  TEST_TIMEOUT_MS,
);
