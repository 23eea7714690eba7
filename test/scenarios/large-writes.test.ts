/** A write that is too large for one log entry takes several. It takes effect with the last one, or not at all. */

import { expect, test } from "bun:test";
import { ReplicatedShards } from "./replicated-shards.ts";

/** In memory, one in eight batches has several parts, even if it is small (`batch-content.ts`). */
const SIZES = Array.from({ length: 24 }, (_, i) => 40 + i);

test("a request that is too large for a message is refused, and the leader goes on", async () => {
  const shards = await ReplicatedShards.start("a", "b", "c");
  expect(await shards.write(`set k ${"x".repeat(9 << 20)}`)).toBe("TOO_LARGE");
  expect(await shards.write("set k 1")).toBe("ok");
  shards.stop();
});

test("replicas stay equal if the leader changes between the entries of a transaction", async () => {
  let partialCount = 0;
  for (const size of SIZES) {
    for (let delayMs = 0; delayMs < 6; delayMs += 0.5) {
      const shards = await ReplicatedShards.start("a", "b", "c");
      const before = shards.entryCount;
      const large = shards.write(`set x ${"v".repeat(size)}`);
      await shards.pass(delayMs);
      const wasPartial = shards.entryCount - before > 1;
      shards.lead("b");
      if (wasPartial) partialCount++;
      const result = await large;
      expect(["ok", "OUTCOME_UNKNOWN"]).toContain(result);
      expect(await shards.write("set y 1")).toBe("ok");
      await shards.pass(100);
      expect(new Set(shards.images()).size).toBe(1);
      if (result === "ok") expect(await shards.read("c", "get x")).toBe("v".repeat(size));
      expect(shards.errors).toEqual([]);
      shards.stop();
    }
  }
  expect(partialCount).toBeGreaterThan(0);
});

test("a replica that restarts between the entries of a transaction gets all of it in the end", async () => {
  for (const size of SIZES) {
    const shards = await ReplicatedShards.start("a", "b", "c");
    const large = shards.write(`set x ${"v".repeat(size)}`);
    for (let i = 0; i < 4; i++) {
      await shards.pass(1);
      shards.kill("c");
      await shards.open("c");
    }
    expect(await large).toBe("ok");
    await shards.pass(100);
    expect(new Set(shards.images()).size).toBe(1);
    shards.stop();
  }
});

test("a transaction that is too large beside others is undone on all replicas, and they go on", async () => {
  let refusedCount = 0;
  // Then no quick write waits for further entries of a transaction.
  const limits = { holdMs: 0, loggedPartsMin: 1 };
  for (const size of SIZES) {
    const shards = await ReplicatedShards.startWith(limits, "a", "b", "c");
    const large = shards.transact([`set x ${"v".repeat(size)}`]);
    const others = Array.from({ length: 10 }, async (_, i) => {
      await shards.pass(i * 0.5);
      return shards.write("incr y");
    });
    const result = await large;
    if (result === "OVERLOADED") refusedCount++;
    else expect(result).toBe("ok");
    expect(new Set(await Promise.all(others))).toEqual(new Set(["ok"]));
    await shards.pass(100);
    expect(new Set(shards.images()).size).toBe(1);
    expect(await shards.read("c", "get x")).toBe(result === "ok" ? "v".repeat(size) : null);
    expect(shards.errors).toEqual([]);
    shards.stop();
  }
  expect(refusedCount).toBeGreaterThan(0);
});
