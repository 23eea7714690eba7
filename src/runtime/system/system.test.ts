import { expect, test } from "bun:test";
import { errorCodeOf, messageOf } from "../../base/index.ts";
import { genesisState, signCommand } from "../../domain/system/index.ts";
import { keyOf, networkOf } from "../../domain/system/testing/system-world.ts";
import type { SystemOptions, SystemReplica } from "./replica.ts";
import { partCodec } from "./rpc.ts";
import type { SavedState } from "./saved-state.ts";
import { ReplicatedSystem, System } from "./system.ts";

test("a rule's refusal is told at once, whatever its code", async () => {
  const key = keyOf(1);
  const refusal = { ok: false, code: "OVERLOADED", reason: "there are 32 holders of one file" };
  let judged = 0;
  const replica = {
    ...{ leader: key.nodeId, leads: () => true, isStopped: false, onLeadership: () => () => {} },
    state: genesisState(networkOf([key])),
    applied: { value: 0, reached: async () => undefined },
    judge: () => {
      judged++;
      return refusal;
    },
  } as unknown as SystemReplica;
  const options = {
    ...{
      key,
      network: networkOf([key]),
      quorumUnseenMs: () => 0,
      log: { readIndex: async () => 0 },
    },
    clock: { monotonicMs: () => 0, wallMs: () => 1, after: () => ({ cancel: () => undefined }) },
  } as unknown as SystemOptions;
  const system = new ReplicatedSystem(options, replica);
  const file = "a".repeat(64);
  const asked = system.ask("dropFile", { file, holder: "operator" }).catch((error) => error);
  // Without a clock that moves, a retry would wait for ever.
  const error = await Promise.race([asked, Bun.sleep(500).then(() => new Error("it is retried"))]);
  expect(messageOf(error)).toContain("32 holders of one file");
  expect([errorCodeOf(error), judged]).toEqual(["OVERLOADED", 2]);
});

test("no member can use up the commands of another one by having it pass on its own", async () => {
  const [own, honest, hostile] = [keyOf(1), keyOf(2), keyOf(3)];
  const network = networkOf([own]);
  const clock = { monotonicMs: () => 0, after: () => ({ cancel: () => undefined }) };
  const options = { group: "system", key: own, network, clock } as unknown as SystemOptions;
  const system = new System(options, { found: null } as unknown as SavedState);
  const send = (from: typeof own, verb: string, author: typeof own) => {
    const command = signCommand(author, { network: network.id, seq: 1, type: "leave", said: {} });
    const answer = system.handle(from.nodeId, `system/${verb}`, partCodec.encode(command));
    return answer.catch(errorCodeOf);
  };
  for (let count = 0; count < 50; count++) await send(honest, "lead", hostile);
  expect(await send(honest, "lead", hostile)).toBe("OVERLOADED");
  // This node does not lead, which it only finds out for a command within the limit.
  expect(await send(honest, "lead", honest)).toBe("NOT_LEADER");
  expect(await send(hostile, "ask", own)).toBe("FORBIDDEN");
});

test("no member can make an honest leader look as if it held back its own removal", async () => {
  const [own, honest, hostile] = [keyOf(1), keyOf(2), keyOf(3)];
  const network = networkOf([own, honest, hostile]);
  const clock = { monotonicMs: () => 0, wallMs: () => 1, after: () => ({ cancel: () => {} }) };
  const options = { group: "system", key: own, network, clock } as unknown as SystemOptions;
  const system = new System(options, { found: null } as unknown as SavedState);
  const passOn = (author: typeof own) => {
    const said = { node: own.nodeId };
    const command = signCommand(author, { network: network.id, seq: 1, type: "remove", said });
    const answer = system.handle(honest.nodeId, "system/lead", partCodec.encode(command));
    return answer.catch(errorCodeOf);
  };
  for (let count = 0; count < 50; count++) await passOn(keyOf(4));
  expect(await passOn(keyOf(4))).toBe("OVERLOADED");
  // Whoever passes this one on shuns a leader that refuses it.
  expect(await passOn(hostile)).toBe("NOT_LEADER");
  for (let count = 0; count < 50; count++) await passOn(hostile);
  expect(await passOn(hostile)).toBe("OVERLOADED");
});
