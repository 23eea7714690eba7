import { afterAll, expect, test } from "bun:test";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { connect } from "node:net";
import { MemoryLogger, MemoryMetrics } from "../../../test/memory/index.ts";
import { until } from "../../../test/until.ts";
import { boundReads, SystemClock } from "../../adapters/host/index.ts";
import { GUARD_PATH } from "../../adapters/sqlite/testing/engine-fixture.ts";
import { asNodeId } from "../../base/index.ts";
import type { Answer, RequestName } from "../../domain/api/index.ts";
import type { SqlService } from "../../ports/index.ts";
import { SqlGateway } from "../../runtime/gateway/index.ts";
import { HttpServer } from "./http-server.ts";
import { wantsSocket } from "./web-sockets.ts";

const host = {
  clock: new SystemClock(),
  logger: new MemoryLogger(() => {}),
  metrics: new MemoryMetrics(),
};

afterAll(boundReads(GUARD_PATH));

/** Serves strangers and the token "valid", and counts what they ask. At /chat a service takes WebSockets and reads nothing. */
function serve() {
  const asked = { count: 0 };
  const authorize = (token: string) => {
    asked.count++;
    if (token === "valid") return { ok: true, role: "read", expiresAtMs: Infinity } as const;
    return { ok: false, code: "UNAUTHORIZED", message: "a stranger" } as const;
  };
  const gateway = new SqlGateway({
    ...{ ...host, authorize, secret: new Uint8Array(32) },
    sql: {} as SqlService,
  });
  const server = new HttpServer(
    {
      gatewayOf: () => gateway,
      settled: () => null,
      assertMay: () => ({
        id: "a test",
        mode: "operator",
        issuer: asNodeId("a node"),
        expiresAtMs: null,
      }),
      acted: () => {},
      serve: (_, path) =>
        path === "/chat"
          ? Promise.resolve(new Response(new ReadableStream(), { status: 101 }))
          : null,
      ask: async <N extends RequestName>() => {
        asked.count++;
        return new Response("metric 1\n") as Answer<N>;
      },
    },
    host,
    () => {},
  );
  return { asked, server, port: server.listen("127.0.0.1", 0, false) };
}

test.each(["GET /metrics", "POST /v3/pipeline"])(
  "thousands of requests in one piece are cut short, others are served: %s",
  async (line) => {
    const { asked, port, server } = serve();
    const socket = connect(port, "127.0.0.1");
    const closed = new Promise((resolve) => socket.on("close", resolve).on("error", () => {}));
    socket.resume();
    const request = `${line} HTTP/1.1\r\nhost: x\r\nauthorization: Bearer x\r\ncontent-length: 0\r\n\r\n`;
    socket.write(request.repeat(10_000));
    await closed;
    expect(asked.count).toBeLessThan(100);
    const answers = Array.from({ length: 200 }, () => fetch(`http://127.0.0.1:${port}/metrics`));
    for (const answer of await Promise.all(answers)) expect(await answer.text()).toBe("metric 1\n");
    await server.cut();
  },
);

test("a WebSocket that sends thousands of pings in one piece is closed", async () => {
  const { port, server } = serve();
  const socket = connect(port, "127.0.0.1");
  let sizeBytes = 0;
  const closed = new Promise((resolve) => socket.on("close", resolve).on("error", () => {}));
  socket.write(
    `GET / HTTP/1.1\r\nhost: x\r\nupgrade: websocket\r\nconnection: upgrade\r\n` +
      "sec-websocket-version: 13\r\nsec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n",
  );
  await new Promise((resolve) => socket.once("data", resolve));
  socket.on("data", (data) => (sizeBytes += data.length));
  const ping = Buffer.from([0x89, 0x80, 0, 0, 0, 0]);
  socket.write(Buffer.concat(Array.from({ length: 10_000 }, () => ping)));
  await closed;
  expect(sizeBytes).toBeLessThan(100);
  await server.cut();
});

test("who sends a refused body without an end is cut off", async () => {
  const { port, server } = serve();
  const socket = connect(port, "127.0.0.1").on("error", () => {});
  socket.write(
    "POST /v3/pipeline HTTP/1.1\r\nhost: x\r\ntransfer-encoding: chunked\r\n\r\n1\r\na\r\n",
  );
  const [answer] = await once(socket, "data");
  expect(String(answer)).toStartWith("HTTP/1.1 401");
  await once(socket, "close");
  await server.cut();
});

test("a WebSocket with a wrong header is refused", async () => {
  const { port, server } = serve();
  const headers = {
    ...{ upgrade: "websocket", connection: "upgrade", "sec-websocket-version": "13" },
    ...{ "sec-websocket-key": "dGhlIHNhbXBsZSBub25jZQ==", "mycelium-consistency": "nonsense" },
  };
  const answer = await fetch(`http://127.0.0.1:${port}/`, { headers });
  expect([answer.status, await answer.text()]).toEqual([400, expect.stringContaining("bounded=")]);
  await server.cut();
});

test("WebSockets whose clients hang up at once do no harm", async () => {
  const { port, server } = serve();
  const ask =
    "GET / HTTP/1.1\r\nhost: x\r\nupgrade: websocket\r\nconnection: upgrade\r\n" +
    "sec-websocket-version: 13\r\nsec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n";
  const sockets = await Promise.all(
    Array.from({ length: 100 }, async () => {
      const socket = connect(port, "127.0.0.1").on("error", () => {});
      await once(socket, "connect");
      return socket;
    }),
  );
  for (const socket of sockets) socket.write(ask, () => socket.resetAndDestroy());
  await Promise.all(sockets.map((socket) => socket.closed || once(socket, "close")));
  for (let i = 0; i < 20; i++) {
    const socket = new WebSocket(`ws://127.0.0.1:${port}`);
    await new Promise((resolve) => (socket.onopen = resolve));
  }
  await server.cut();
});

test("a hundred WebSockets that connect at the same moment get in, behind others that say nothing", async () => {
  const { asked, port, server } = serve();
  const url = `ws://127.0.0.1:${port}`;
  const silent = Array.from({ length: 8 }, () => new WebSocket(url));
  await Promise.all(silent.map((socket) => new Promise((resolve) => (socket.onopen = resolve))));
  const answers = Array.from({ length: 100 }, async () => {
    const socket = new WebSocket(url);
    socket.onopen = () => socket.send('{"type":"hello"}');
    return await new Promise((resolve) => {
      socket.onmessage = ({ data }) => resolve(JSON.parse(data).type);
      socket.onclose = () => resolve("closed");
    });
  });
  expect(new Set(await Promise.all(answers))).toEqual(new Set(["hello_error"]));
  expect(asked.count).toBe(0);
  await server.cut();
});

const LONG = Buffer.alloc(4_000_000, " ");

/** The head of a text message, masked with zeros. */
function headOf(sizeBytes: number): Buffer {
  const head = Buffer.from([0x81, 0xff, ...Array<number>(12).fill(0)]);
  head.writeUInt32BE(sizeBytes, 6);
  return head;
}

/** A hello that is followed by so many blanks. */
function helloOf(blankCount: number): Buffer {
  const text = Buffer.from('{"type":"hello","jwt":"valid"}');
  return Buffer.concat([headOf(text.length + blankCount), text, LONG.subarray(0, blankCount)]);
}

/** A WebSocket from this address that has sent these bytes. */
async function opened(port: number, path: string, localAddress: string, ...sent: Buffer[]) {
  const socket = connect({ port, host: "127.0.0.1", localAddress }).on("error", () => {});
  socket.write(
    `GET ${path} HTTP/1.1\r\nhost: x\r\nupgrade: websocket\r\nconnection: upgrade\r\n` +
      "sec-websocket-version: 13\r\nsec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n",
  );
  await once(socket, "data");
  const client = { socket, heard: "" };
  socket.on("data", (piece) => (client.heard += piece));
  for (const piece of sent) socket.write(piece);
  return client;
}

test.each([
  ["strangers that never end a message", "/", [headOf(LONG.length + 1), LONG], 0],
  ["strangers that never end one to a service", "/chat", [headOf(LONG.length + 1), LONG], 8],
  ["clients that never end a message", "/", [helloOf(0), headOf(LONG.length + 1), LONG], 16],
  ["clients that stay after a long message", "/", [helloOf(0), helloOf(LONG.length)], 16],
])(
  "WebSockets cannot fill the memory: %s",
  async (_, path, sent, keptMax) => {
    const { port, server } = serve();
    const honest = await opened(port, "/", "127.0.0.2", helloOf(0), helloOf(LONG.length));
    const crowd = await Promise.all(
      Array.from({ length: 30 }, () => opened(port, path, "127.0.0.3", ...sent)),
    );
    const openCount = () => crowd.filter(({ socket }) => !socket.closed).length;
    await until("the end of most sockets", () => openCount() <= keptMax);
    honest.socket.write(helloOf(LONG.length));
    await until("three answers", () => honest.heard.match(/hello_ok/g)?.length === 3);
    await server.cut();
  },
  60_000,
);

test("WebSockets that were closed keep no memory while their clients do not hang up", async () => {
  const { port, server } = serve();
  const fileCount = () => readdirSync("/proc/self/fd").length;
  const before = fileCount();
  const crowd = [];
  for (let i = 0; i < 40; i++) {
    // Blanks are no request, so the node closes the WebSocket.
    const { socket } = await opened(port, "/", "127.0.0.3", helloOf(0), headOf(LONG.length), LONG);
    socket.allowHalfOpen = true;
    crowd.push(socket);
    await once(socket, "end");
  }
  expect(fileCount() - before - crowd.length).toBeLessThanOrEqual(16);
  for (const socket of crowd) socket.destroy();
  await server.cut();
}, 60_000);

test("only GET asks for a WebSocket", () => {
  const headers = { upgrade: "websocket" };
  const wants = (method: string) =>
    wantsSocket(new Request("http://node/chat", { method, headers }));
  expect(["GET", "HEAD", "POST"].map(wants)).toEqual([true, false, false]);
});
