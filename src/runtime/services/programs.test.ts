import { expect, test } from "bun:test";
import { errorCodeOf, present } from "../../base/index.ts";
import { proveProgram, TOGETHER, togetherLine } from "../../domain/system/index.ts";
import { keyOf, START_MS, SystemWorld } from "../../domain/system/testing/system-world.ts";
import { type ProgramParts, Programs } from "./programs.ts";

/** Loads a program that was signed for one shared process, while its record names another or the same. */
function load(signed: string, recorded: string): Promise<unknown> {
  const key = keyOf(1);
  const { network, state } = new SystemWorld([key]);
  const { grant } = present(state.members.get(key.nodeId), "the founder");
  const file = "a".repeat(64);
  const proof = proveProgram(key, grant, { network: network.id, service: "shop", file });
  const record = { file, proof, deployedAtMs: START_MS, settings: { [TOGETHER]: recorded } };
  const programs = new Programs({
    node: { ask: async () => new Response(`export default {};\n${togetherLine(signed)}`) },
    state: { key, grant, network },
    system: { state: () => ({ services: new Map([["shop", record]]) }) },
  } as unknown as ProgramParts);
  return programs.load("shop", file).then(() => "loaded", errorCodeOf);
}

test("a forged record cannot move a program into a process that it was not signed for", async () => {
  expect(await load("home", "home")).toBe("loaded");
  expect(await load("", "home")).toBe("FORBIDDEN");
  expect(await load("garden", "home")).toBe("FORBIDDEN");
});
