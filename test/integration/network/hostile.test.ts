/** Random bytes, too large requests and strangers on every port: the node still serves, and reveals nothing. */

import { afterAll, expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { createConnection } from "node:net";
import { join } from "node:path";
import { RawPeer } from "../../../src/adapters/link/testing/raw-peer.ts";
import { asNodeId, SeededRandom } from "../../../src/base/index.ts";
import { encodeCbor, FRAME_KIND } from "../../../src/domain/wire/index.ts";
import { until } from "../../until.ts";
import { Lab } from "./lab.ts";
import { Thief } from "./thief.ts";

const MIB = 1_048_576;

const lab = new Lab("hostile");
const node = await lab.network("home", { MYCELIUM_GOSSIP: "on" });
const { httpPort, peerPort } = node.place;
const url = `http://127.0.0.1:${httpPort}`;
const token = await node.command("token", "create", "--sql", "rw");
const gossipPort = await until("the gossip port", async () => {
  const { listen } = await node.status();
  return listen.gossip === null ? null : Number(listen.gossip.split(":").at(-1));
});
afterAll(() => lab.close());

async function serves(): Promise<void> {
  expect((await fetch(`${url}/healthz`)).status).toBe(200);
  expect((await fetch(`${url}/readyz`)).status).toBe(200);
  const told = await lab.sql(token)(node, "SELECT 42");
  expect(told).toMatchObject({ kind: "ok", results: [[["42"]]] });
  expect(lab.deaths).toEqual([]);
}

/** Sends the bytes, and resolves when the other side has closed the connection. */
function send(port: number, bytes: Uint8Array): Promise<void> {
  return new Promise((resolve) => {
    const socket = createConnection({ port, host: "127.0.0.1" }, () => socket.end(bytes));
    socket.on("error", () => {});
    socket.on("data", () => {});
    socket.once("close", () => resolve());
  });
}

test("random bytes and other protocols on every port do no harm", async () => {
  const words = [
    "\0".repeat(4_096),
    "GET / HTTP/1.1\r\n\r\n",
    "SSH-2.0-OpenSSH_9.2\r\n",
    "POST /v3/pipeline HTTP/1.1\r\nHost: x\r\nContent-Length: -1\r\n\r\n",
    "/multistream/1.0.0\n",
    "\x16\x03\x01\x02\x00",
  ].map((text) => Buffer.from(text, "latin1"));
  for (const port of [httpPort, peerPort, gossipPort]) {
    const random = Array.from({ length: 20 }, (_, i) => randomBytes(1 + i * 997));
    await Promise.all([...words, ...random].map((bytes) => send(port, bytes)));
  }
  await serves();
});

test("silent connections keep no other client out", async () => {
  const silent = await Promise.all(
    [httpPort, peerPort, gossipPort].flatMap((port) =>
      Array.from({ length: 50 }, () => {
        const { promise, resolve } = Promise.withResolvers<ReturnType<typeof createConnection>>();
        const socket = createConnection({ port, host: "127.0.0.1" }, () => resolve(socket));
        socket.on("error", () => resolve(socket));
        return promise;
      }),
    ),
  );
  await serves();
  const second = await lab.machine("second");
  await second.command("join", await node.command("token", "create"), ...second.portFlags);
  second.start();
  await second.untilHealthy(1);
  for (const socket of silent) socket.destroy();
  expect(await second.run(["leave", "--yes", "--wipe"])).toMatchObject({ status: 0 });
  await until("its end", async () => (second.isUp ? null : true));
  lab.deaths.length = 0;
});

test("too large bodies are refused, in one piece or in chunks, and need no memory", async () => {
  const { memoryBytes: before } = await node.status();
  const headers = { Authorization: `Bearer ${token}` };
  for (const [path, sizeBytes] of [
    ["/v3/pipeline", 33 * MIB],
    ["/enrol", 1 * MIB],
  ] as const) {
    const whole = await fetch(url + path, {
      method: "POST",
      headers,
      body: new Uint8Array(sizeBytes),
    }).then(
      ({ status }) => status,
      () => 413,
    );
    expect({ path, whole }).toEqual({ path, whole: 413 });
    const chunk = new Uint8Array(MIB / 4);
    let left = sizeBytes / chunk.length;
    const body = new ReadableStream<Uint8Array>({
      pull: (controller) => (left-- > 0 ? controller.enqueue(chunk) : controller.close()),
    });
    const chunked = await fetch(url + path, { method: "POST", headers, body }).then(
      ({ status }) => status,
      () => 413,
    );
    expect({ path, chunked }).toEqual({ path, chunked: 413 });
  }
  expect((await node.status()).memoryBytes - before).toBeLessThan(200 * MIB);
  await serves();
});

test("requests without a meaning are answered with what was needed", async () => {
  const headers = { Authorization: `Bearer ${token}` };
  for (const body of ["", "{", "[]", '{"requests":7}', '{"requests":[{"type":"nonsense"}]}']) {
    const answer = await fetch(`${url}/v3/pipeline`, { method: "POST", headers, body });
    const text = await answer.text();
    expect({ body, text }).toMatchObject({ text: expect.stringMatching(/"message":"[^"]{10,}/) });
    expect(answer.status).toBeLessThan(500);
  }
  const odd = { headers: { ...headers, Host: "a b" } };
  expect((await fetch(`${url}/v1/changes?table=nothing`, odd)).status).toBe(404);
  const enrol = await fetch(`${url}/enrol`, { method: "POST", body: randomBytes(300) });
  expect(enrol.status).toBe(400);
  for (const path of ["/v1/status", "/v1/tokens"]) {
    expect((await fetch(url + path)).status).toBe(401);
  }
  for (const path of ["/../mycelium.sock", "/%00"]) {
    expect((await fetch(url + path)).status).toBe(404);
  }
  await serves();
});

test("a peer that knows the network's key but is no member is refused with the reason", async () => {
  const isolationKey = new Uint8Array(readFileSync(join(node.state, "isolation.key")));
  const peer = new RawPeer();
  await peer.connect(peerPort);
  peer.send(FRAME_KIND.proof, peer.proofFor(asNodeId(node.id), isolationKey));
  peer.send(FRAME_KIND.hello, peer.hello());
  await until("the refusal", async () => peer.has(FRAME_KIND.refusal) || peer.closed || null);
  expect(peer.has(FRAME_KIND.welcome)).toBe(false);
  peer.end();
  const stranger = new RawPeer();
  await stranger.connect(peerPort);
  stranger.send(FRAME_KIND.proof, stranger.proofFor(asNodeId(node.id), new Uint8Array(32)));
  stranger.send(FRAME_KIND.hello, stranger.hello());
  await until("its end", async () => stranger.closed || null);
  expect(stranger.receivedBytes).toBe(0);
  const giant = new RawPeer();
  await giant.connect(peerPort);
  giant.write(new Uint8Array(8).fill(0xff));
  giant.write(new Uint8Array(64 * 1_024));
  await until("its end", async () => giant.closed || null);
  expect((await node.status()).peers).toEqual([]);
  await serves();
});

/** The first words of all requests that members send to each other; the last word is made up as well. */
const METHODS =
  "acts/after api/metrics api/status certificates/key certificates/sign chunks.have chunks.manifest chunks.read members/clock " +
  "members/list recovery/standing services/body/x services/drop/x services/fetch/x services/lines/x services/rest/x " +
  "services/tell/x settings/take shards/has/main spore/records sql/main/look sql/main/step store/main/snapshot-open " +
  "store/main/snapshot-read store/main/write system/ask system/read system/snapshot";

test.each(["miner", "validator"])(
  "a %s that sends nonsense ends no node",
  async (role) => {
    const token = await node.command("token", "create", "--role", role);
    const member = await lab.machine(`bad-${role}`);
    await member.command("join", token, ...member.portFlags);
    const thief = await Thief.of(member).start();
    thief.dial([node]);
    await until("the link", async () => (thief.link(node) === "up" ? true : null));
    const random = new SeededRandom(7);
    const bytes = () => Uint8Array.from({ length: random.below(60) }, () => random.below(256));
    const value = () =>
      [null, random.below(9), "text", bytes(), [bytes()]][random.below(5)] ?? null;
    const words = ["after", "settings", "term", "file", "id", "steps"];
    for (let i = 0; i < 1_000; i++) {
      const method = METHODS.split(" ")[random.below(METHODS.split(" ").length)] ?? "";
      const said = Object.fromEntries(words.map((word) => [word, value()]));
      await thief.ask(node, method, random.below(2) === 0 ? bytes() : encodeCbor(said));
    }
    await thief.close();
    await serves();
  },
  120_000,
);

test("a validator cannot keep others busy with the largest commands, or with questions for their state", async () => {
  const member = await lab.machine("busy-validator");
  await member.command("join", await node.command("token", "create"), ...member.portFlags);
  const thief = await Thief.of(member).start();
  thief.dial([node]);
  await until("the link", async () => (thief.link(node) === "up" ? true : null));
  const keep = (sizeBytes: number) => {
    const files = [{ path: "root.json", content: new Uint8Array(sizeBytes) }];
    return thief.command(node, "keepRelease", { files }, "lead");
  };
  expect(await keep(6_000_000)).toBe("answered");
  expect(await keep(6_000_001)).toBe("OVERLOADED");
  expect(await keep(1_000)).toBe("answered");
  const asked = Array.from({ length: 200 }, () => thief.request(node, "api/status"));
  const told = (await Promise.all(asked)).map((answer) => Buffer.from(answer).toString("base64"));
  expect(new Set(told).size).toBeLessThan(50);
  await thief.close();
  await serves();
});

test("a miner cannot ask the network's managers, nor end a node by a strange message", async () => {
  const member = await lab.machine("bad-guest");
  const token = await node.command("token", "create", "--role", "miner");
  await member.command("join", token, ...member.portFlags);
  const thief = await Thief.of(member).start();
  thief.dial([node]);
  await until("the link", async () => (thief.link(node) === "up" ? true : null));
  for (const what of ["fetch", "rest", "drop", "tell", "lines"]) {
    expect(await thief.ask(node, `services/${what}/mycelium`)).toBe("FORBIDDEN");
  }
  // What every object has is no channel.
  thief.send(node, "valueOf", new Uint8Array(0));
  expect(await thief.ask(node, "valueOf")).toBe("BAD_ARGUMENT");
  await serves();
  await thief.close();
});
