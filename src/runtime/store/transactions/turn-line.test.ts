import { expect, test } from "bun:test";
import type { Clock } from "../../../ports/index.ts";
import { SHARD_LIMITS } from "../options.ts";
import { type Turn, TurnLine } from "./turn-line.ts";

test("clients take turns, however many transactions one of them has waiting", () => {
  const clock = { monotonicMs: () => 0, after: () => ({ cancel: () => {} }) } as unknown as Clock;
  const line = new TurnLine(clock, SHARD_LIMITS, {
    ...{ wake: () => {}, heldUp: () => {} },
    ...{ writesWait: () => false, isWantedElsewhere: () => false },
  });
  const names = new Map<Turn, string>();
  for (const name of ["a1", "a2", "a3", "a4", "b1", "b2", "c1"]) {
    const turn: Turn = {
      ...{ sender: name.charAt(0), sizeBytes: 0, isQuick: true },
      ...{ rehearse: null, stopped: null, heldUpBy: null, run: async () => {}, refuse: () => {} },
    };
    names.set(turn, name);
    line.enter(turn);
  }
  const order = [];
  for (let turn = line.take(); turn !== null; turn = line.take()) {
    order.push(names.get(turn));
    line.leave(turn);
  }
  expect(order).toEqual(["a1", "b1", "c1", "a2", "b2", "a3", "a4"]);
});
