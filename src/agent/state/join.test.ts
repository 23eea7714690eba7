import { afterAll, expect, setSystemTime, test } from "bun:test";
import { existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { asNetworkId, errorCodeOf } from "../../base/index.ts";
import { loadConfig } from "../../domain/config/index.ts";
import { encodeJoinToken } from "../../domain/identity/index.ts";
import { decodeCommand } from "../../domain/system/index.ts";
import { enrolRequestCodec } from "../../runtime/membership/index.ts";
import { joinNetwork, readJoinToken } from "./join.ts";

const directory = mkdtempSync(join(tmpdir(), "mycelium-join-"));
afterAll(() => rmSync(directory, { recursive: true }));

const LOST = { code: "OUTCOME_UNKNOWN", message: "the leader was lost" };
const USED = { code: "TOKEN_USED", message: "it was used" };

function tokenFor(address: string): string {
  return encodeJoinToken({
    networkId: asNetworkId("ab".repeat(32)),
    addresses: [address],
    seed: new Uint8Array(32).fill(7),
    expiresAtMs: Math.ceil(Date.now() / 1_000) * 1_000 + 60_000,
    class: "sclerotium",
    role: "validator",
  });
}

/** Nothing listens at its address. */
const TOKEN = tokenFor("127.0.0.1:1");

async function refusal(
  environment: Record<string, string>,
  token = TOKEN,
): Promise<string | undefined> {
  const config = loadConfig({ environment, flags: {}, file: null });
  try {
    await joinNetwork(config, { token, roundPauseMs: 1 });
  } catch (error) {
    return errorCodeOf(error);
  }
  throw new Error("it joined");
}

test("a join that fails leaves no directory behind, and one that was there empty", async () => {
  const fresh = join(directory, "fresh");
  expect(await refusal({ MYCELIUM_STATE: fresh })).toBe("UNREACHABLE");
  expect(existsSync(fresh)).toBe(false);
  const own = mkdtempSync(join(directory, "own-"));
  expect(await refusal({ MYCELIUM_STATE: own })).toBe("UNREACHABLE");
  expect(readdirSync(own).filter((name) => /key|cbor|log$/.test(name))).toEqual([]);
});

test("NETWORK_ID refuses the token of another network before anything is made", async () => {
  const state = join(directory, "other");
  const environment = { MYCELIUM_STATE: state, MYCELIUM_NETWORK_ID: "cd".repeat(32) };
  expect(await refusal(environment)).toBe("WRONG_NETWORK");
  expect(existsSync(state)).toBe(false);
});

test("a join whose answer is lost asks again with the same key, until it has an answer", async () => {
  const state = join(directory, "lost");
  const askedBy: string[] = [];
  let answer = () => new Response(JSON.stringify({ error: LOST }), { status: 503 });
  const server = Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    fetch: async (request) => {
      const body = enrolRequestCodec.decode(new Uint8Array(await request.arrayBuffer()));
      askedBy.push(decodeCommand(body.command.payload).author);
      return answer();
    },
  });
  const token = tokenFor(`127.0.0.1:${server.port}`);
  try {
    expect(await refusal({ MYCELIUM_STATE: state }, token)).toBe("OUTCOME_UNKNOWN");
    expect(await refusal({ MYCELIUM_STATE: state }, token)).toBe("OUTCOME_UNKNOWN");
    expect(new Set(askedBy).size).toBe(1);
    expect(askedBy.length).toBeGreaterThan(2);
    answer = () => new Response(JSON.stringify({ error: USED }), { status: 403 });
    expect(await refusal({ MYCELIUM_STATE: state }, token)).toBe("TOKEN_USED");
    expect(new Set(askedBy).size).toBe(1);
    expect(existsSync(join(state, "joining.key"))).toBe(false);
  } finally {
    await server.stop(true);
  }
});

test("a token that only seems to have expired is the fault of this machine's clock", async () => {
  const server = Bun.serve({ port: 0, hostname: "127.0.0.1", fetch: () => new Response("ok") });
  const token = tokenFor(`127.0.0.1:${server.port}`);
  try {
    setSystemTime(Date.now() + 7_200_000);
    await expect(readJoinToken(token)).rejects.toThrow(/clock is 2 h .*ahead .* the same token/);
    // Nobody there can say what time it is.
    await expect(readJoinToken(TOKEN)).rejects.toThrow(/the token expired/);
  } finally {
    setSystemTime();
    await server.stop(true);
  }
});

test("without a connection nothing was sent, so nobody is told that an answer was lost", async () => {
  // TCP has no route to a multicast address.
  const failed = refusal({ MYCELIUM_STATE: join(directory, "apart") }, tokenFor("224.0.0.1:1"));
  expect(await failed).toBe("UNREACHABLE");
});

test("a directory whose folders have the names of a node's own is refused, and stays as it is", async () => {
  const own = mkdtempSync(join(directory, "photos-"));
  await Bun.write(join(own, "files/moss.jpg"), "moss");
  expect(await refusal({ MYCELIUM_STATE: own })).toBe("STATE_FOREIGN");
  expect(readdirSync(own, { recursive: true }).sort()).toEqual(["files", "files/moss.jpg"]);
});
