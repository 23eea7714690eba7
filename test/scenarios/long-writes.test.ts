/** Long writes rarely delay others, whoever sends them. They still succeed, each exactly once. */

import { expect, test } from "bun:test";
import { OWNER } from "../../src/ports/index.ts";
import { programOf, ReplicatedShards } from "./replicated-shards.ts";

const HOSTILE = "work x 600000";
const NODES = ["a", "b", "c"];

interface Repeated {
  /** Several statements are sent as one transaction. */
  readonly sql: string | readonly string[];
  readonly node: string;
  readonly sender: string;
  readonly pauseMs: number;
}

/** Sends the statement again `pauseMs` after each answer. The returned list grows with every answer. */
function repeat(
  shards: ReplicatedShards,
  { sql, node, sender, pauseMs }: Repeated,
): { readonly answer: string; readonly tookMs: number }[] {
  const { scheduler } = shards;
  const answers: { answer: string; tookMs: number }[] = [];
  const next = async (): Promise<void> => {
    const startedMs = scheduler.nowMs;
    const answer = await (typeof sql === "string"
      ? shards.send(sql, node, sender)
      : shards.transact(sql, node, sender));
    answers.push({ answer, tookMs: scheduler.nowMs - startedMs });
    scheduler.schedule(pauseMs, () => void next());
  };
  void next();
  return answers;
}

/** The time within which this share of the answers came. */
function quantile(share: number, repeated: readonly { readonly tookMs: number }[]): number {
  const sorted = repeated.map(({ tookMs }) => tookMs).sort((a, b) => a - b);
  return sorted[Math.ceil(share * sorted.length) - 1] ?? Number.POSITIVE_INFINITY;
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

test("endless writes hardly delay short ones with the same token, nor stop long ones with another", async () => {
  const shards = await ReplicatedShards.start(...NODES);
  for (const node of NODES) {
    for (let i = 0; i < 2; i++) repeat(shards, { sql: HOSTILE, node, sender: "h", pauseMs: 0 });
  }
  const quick = NODES.map((node) =>
    repeat(shards, { sql: "incr q", node, sender: "h", pauseMs: 200 }),
  );
  const long = repeat(shards, { sql: "work y 400", node: "b", sender: "l", pauseMs: 2_000 });
  await shards.pass(90_000);
  const all = quick.flat();
  expect(new Set(all.map(({ answer }) => answer))).toEqual(new Set(["ok"]));
  expect(mean(all.map(({ tookMs }) => tookMs))).toBeLessThan(100);
  expect(quantile(1, all)).toBeLessThan(500);
  expect(new Set(long.map(({ answer }) => answer))).toEqual(new Set(["ok"]));
  expect(long.length).toBeGreaterThan(25);
  shards.stop();
});

test("a client may write without a pause, on several connections, if nobody waits for it", async () => {
  const shards = await ReplicatedShards.start(...NODES);
  const loads = ["b", "c"].map((node) =>
    repeat(shards, { sql: "work x 900", node, sender: "l", pauseMs: 0 }),
  );
  await shards.pass(60_000);
  expect(loads.flat().length).toBeGreaterThan(55);
  expect(new Set(loads.flat().map(({ answer }) => answer))).toEqual(new Set(["ok"]));
  shards.stop();
});

test("writes of a tenth of a second are not held back, and hardly delay others", async () => {
  const shards = await ReplicatedShards.start(...NODES);
  const load = repeat(shards, { sql: "work x 100", node: "b", sender: "l", pauseMs: 0 });
  const quick = repeat(shards, { sql: "incr q", node: "c", sender: "q", pauseMs: 10 });
  await shards.pass(60_000);
  expect(load.length).toBeGreaterThan(250);
  expect(Math.max(...quick.map(({ tookMs }) => tookMs))).toBeLessThan(300);
  shards.stop();
});

test("endless statements in transactions hardly delay others with the same token, in transactions or not", async () => {
  const shards = await ReplicatedShards.start(...NODES);
  for (const node of NODES) {
    for (let i = 0; i < 2; i++) repeat(shards, { sql: [HOSTILE], node, sender: "h", pauseMs: 0 });
  }
  const quick = NODES.flatMap((node) =>
    ["incr q", ["incr t", "get t"]].map((sql) =>
      repeat(shards, { sql, node, sender: "h", pauseMs: 200 }),
    ),
  );
  await shards.pass(90_000);
  const all = quick.flat();
  expect(new Set(all.map(({ answer }) => answer))).toEqual(new Set(["ok"]));
  expect(mean(all.map(({ tookMs }) => tookMs))).toBeLessThan(150);
  expect(quantile(1, all)).toBeLessThan(600);
  shards.stop();
});

test("a transaction without an end has to let others write, and none of them fails", async () => {
  const shards = await ReplicatedShards.start(...NODES);
  const long = Array.from({ length: 50 }, () => "work x 1900");
  repeat(shards, { sql: long, node: "b", sender: "h", pauseMs: 0 });
  const quick = NODES.map((node) =>
    repeat(shards, { sql: "incr q", node, sender: "q", pauseMs: 200 }),
  );
  await shards.pass(90_000);
  const all = quick.flat();
  expect(new Set(all.map(({ answer }) => answer))).toEqual(new Set(["ok"]));
  expect(quantile(0.9, all)).toBeLessThan(100);
  shards.stop();
});

test("ten clients with a token each that write for a second at a time leave half of the time to others", async () => {
  const shards = await ReplicatedShards.start(...NODES);
  for (let i = 0; i < 10; i++) {
    const sql = i % 2 === 0 ? "work x 1000" : ["work x 1000"];
    repeat(shards, { sql, node: "abc"[i % 3] ?? "a", sender: `l${i}`, pauseMs: 0 });
  }
  const quick = repeat(shards, { sql: "incr q", node: "b", sender: "q", pauseMs: 50 });
  const transactions = repeat(shards, { sql: ["incr t"], node: "c", sender: "t", pauseMs: 1_000 });
  await shards.pass(90_000);
  const answers = [...quick, ...transactions].map(({ answer }) => answer);
  expect(new Set(answers)).toEqual(new Set(["ok"]));
  expect(quantile(0.5, quick)).toBeLessThan(20);
  expect(quantile(1, quick)).toBeLessThan(2_500);
  // A transaction waits for two others at most, each with its pause.
  expect(quantile(0.99, transactions)).toBeLessThan(5_000);
  shards.stop();
});

test("a statement that still runs after its client has hung up counts as work for that client", async () => {
  const shards = await ReplicatedShards.start(...NODES);
  const { scheduler } = shards;
  const hostile = async (node: string): Promise<void> => {
    const transaction = await shards.service(node).begin("write", "write", undefined, "h");
    const send = (sql: string) => transaction.step(programOf(sql), 2_000).catch(() => null);
    for (const sql of ["begin", "set x 1"]) await send(sql);
    void send(HOSTILE);
    scheduler.schedule(10, () => {
      void transaction.close();
      void hostile(node);
    });
  };
  void hostile("b");
  const all = repeat(shards, { sql: "incr q", node: "c", sender: "q", pauseMs: 200 });
  await shards.pass(90_000);
  expect(new Set(all.map(({ answer }) => answer))).toEqual(new Set(["ok"]));
  expect(mean(all.map(({ tookMs }) => tookMs))).toBeLessThan(150);
  expect(quantile(1, all)).toBeLessThan(1_200);
  shards.stop();
});

test("a transaction with a long statement succeeds beside others that change what it has read", async () => {
  const shards = await ReplicatedShards.start(...NODES);
  const long = ["incr q", "work x 900"];
  const mixed = repeat(shards, { sql: long, node: "b", sender: "l", pauseMs: 10_000 });
  repeat(shards, { sql: "incr q", node: "c", sender: "q", pauseMs: 50 });
  await shards.pass(90_000);
  expect(mixed.length).toBeGreaterThan(5);
  expect(new Set(mixed.map(({ answer }) => answer))).toEqual(new Set(["ok"]));
  shards.stop();
});

test("with a longer WRITE_TIMEOUT a write may take longer than others wait for their turn", async () => {
  const shards = await ReplicatedShards.startWith({ holdMs: 60_000 }, ...NODES);
  for (const node of NODES) {
    // After a quick write the long one is rehearsed first, because others may write, too.
    const answers = shards.send("incr q", node, "l").then(() => {
      return shards.send("work x 12000", node, "l");
    });
    await shards.pass(60_000);
    expect(await answers).toBe("ok");
  }
  shards.stop();
});

test("a write may take long while nobody waits for it, alone or in a transaction", async () => {
  const shards = await ReplicatedShards.start(...NODES);
  for (const node of NODES) {
    for (const sql of ["work x 30000", ["incr t", "work x 30000"]]) {
      const answer =
        typeof sql === "string" ? shards.send(sql, node, "l") : shards.transact(sql, node, "l");
      await shards.pass(70_000);
      expect(await answer).toBe("ok");
    }
  }
  shards.stop();
});

test("a client's own quick write does not keep its next one from taking long", async () => {
  const shards = await ReplicatedShards.start(...NODES);
  for (const send of [
    () => shards.send("work x 59000", "b", "l"),
    () => shards.transact(["work x 59000"], "b", "l"),
  ]) {
    const answer = shards.send("incr q", "b", "l").then(send);
    await shards.pass(70_000);
    expect(await answer).toBe("ok");
  }
  shards.stop();
});

test("a write that the leader has set aside has all its time again", async () => {
  const shards = await ReplicatedShards.startWith({ retryMs: 20 }, ...NODES);
  for (const node of NODES) {
    for (const sql of ["work x 900", ["incr t", "work x 900"]]) {
      const answer =
        typeof sql === "string" ? shards.send(sql, node, "l") : shards.transact(sql, node, "l");
      await shards.pass(5_000);
      expect(await answer).toBe("ok");
    }
  }
  shards.stop();
});

test("when others come, a long write ends soon, and they succeed", async () => {
  for (const sql of ["work x 30000", ["incr t", "work x 30000"]]) {
    const shards = await ReplicatedShards.start(...NODES);
    const long = repeat(shards, { sql, node: "b", sender: "l", pauseMs: 60_000 });
    await shards.pass(5_000);
    const quick = repeat(shards, { sql: "incr q", node: "c", sender: "q", pauseMs: 10_000 });
    await shards.pass(60_000);
    expect(long.map(({ answer }) => answer)).toEqual(["SQLITE_INTERRUPT"]);
    expect(new Set(quick.map(({ answer }) => answer))).toEqual(new Set(["ok"]));
    expect(quantile(1, quick)).toBeLessThan(1_200);
    shards.stop();
  }
});

test("the owner's writes of five seconds succeed one after the other beside a client that writes every second", async () => {
  const shards = await ReplicatedShards.start(...NODES);
  const quick = repeat(shards, { sql: "incr q", node: "c", sender: "q", pauseMs: 1_000 });
  const long = repeat(shards, { sql: "work x 5000", node: "b", sender: OWNER, pauseMs: 0 });
  await shards.pass(200_000);
  expect(long.length).toBeGreaterThan(12);
  expect(new Set([...long, ...quick].map(({ answer }) => answer))).toEqual(new Set(["ok"]));
  shards.stop();
});

test("a write of twenty seconds, which others could not wait for, does not delay them in vain", async () => {
  const shards = await ReplicatedShards.start(...NODES);
  const quick = repeat(shards, { sql: "incr q", node: "c", sender: "q", pauseMs: 200 });
  const long = repeat(shards, { sql: "work x 20000", node: "b", sender: "l", pauseMs: 0 });
  await shards.pass(60_000);
  expect(new Set(long.map(({ answer }) => answer))).toEqual(new Set(["SQLITE_INTERRUPT"]));
  expect(quantile(1, quick)).toBeLessThan(500);
  shards.stop();
});

test.each([
  ["a write of 1.9 s", "work x 1900"],
  ["a write of 5.9 s", "work x 5900"],
  ["a transaction that begins with 20 s", ["work x 20000"]],
  ["a transaction of many short statements", Array<string>(300).fill("work x 40")],
  ["a transaction of ever longer statements", [400, 400, 800, 1600].map((ms) => `work x ${ms}`)],
])("%s delays others by about a second at most", async (_, sql) => {
  for (const others of ["incr q", ["incr q"]]) {
    const shards = await ReplicatedShards.start(...NODES);
    const quick = repeat(shards, { sql: others, node: "c", sender: "q", pauseMs: 200 });
    await shards.pass(100);
    const long = repeat(shards, { sql, node: "b", sender: "h", pauseMs: 0 });
    await shards.pass(30_000);
    expect(long.length).toBeGreaterThan(0);
    expect(new Set(quick.map(({ answer }) => answer))).toEqual(new Set(["ok"]));
    expect(quantile(1, quick)).toBeLessThan(1_200);
    shards.stop();
  }
});

test("writes and transactions on all nodes wait for work that may take longer than they look for a leader", async () => {
  const shards = await ReplicatedShards.startWith({ ownerHoldMs: 40_000 }, ...NODES);
  const quick = NODES.flatMap((node) =>
    ["incr q", ["incr t"]].map((sql) => repeat(shards, { sql, node, sender: "q", pauseMs: 1_000 })),
  );
  const long = shards.send("work x 30000", "b", OWNER);
  await shards.pass(70_000);
  expect(await long).toBe("ok");
  const all = quick.flat();
  expect(new Set(all.map(({ answer }) => answer))).toEqual(new Set(["ok"]));
  expect(quantile(1, all)).toBeGreaterThan(25_000);
  shards.stop();
});

test("transactions work on all nodes when WRITE_TIMEOUT is a day", async () => {
  const shards = await ReplicatedShards.start(...NODES);
  for (const node of NODES) {
    const transaction = await shards.service(node).begin("write", "write", undefined, "l");
    const run = async () => {
      for (const sql of ["begin", "incr q", "commit"]) {
        await transaction.step(programOf(sql), 86_400_000);
      }
      return "ok";
    };
    const ran = run().catch(String);
    await shards.pass(1_000);
    expect(await ran).toBe("ok");
  }
  shards.stop();
});
