import { expect, test } from "bun:test";
import { once } from "node:events";
import { connect } from "node:net";
import { MemoryLogger, MemoryMetrics } from "../../../test/memory/index.ts";
import { SystemClock } from "../../adapters/host/index.ts";
import { asNodeId } from "../../base/index.ts";
import type { Answer, RequestName } from "../../domain/api/index.ts";
import type { SqlService } from "../../ports/index.ts";
import { SqlGateway } from "../../runtime/gateway/index.ts";
import { HttpServer } from "./http-server.ts";

const host = {
  clock: new SystemClock(),
  logger: new MemoryLogger(() => {}),
  metrics: new MemoryMetrics(),
};

/** Serves strangers, and counts what they ask. */
function serve() {
  const asked = { count: 0 };
  const authorize = () => {
    asked.count++;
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
      assertMay: () => ({ id: "a test", mode: "operator", issuer: asNodeId("a node"), expiresAtMs: null }),
      acted: () => {},
      serve: () => null,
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
