/** WebSockets of clients: connects Bun's sockets with those who answer them, which are the SQL gateway (Hrana) and services. */

import { lastReadFile } from "../../adapters/host/index.ts";
import { sourceOf } from "../../base/index.ts";
import type { RequestOrigin, SqlGateway } from "../../runtime/gateway/index.ts";
import { type MessagePlace, MessageRoom } from "./message-room.ts";
import { errorResponse } from "./responses.ts";
import type { ServiceSocket } from "./service-socket.ts";

/** In order of preference. A client that names none uses Hrana 1. */
const SUBPROTOCOLS = ["hrana3", "hrana2", "hrana1"];
/**
 * In bytes. Bun collects a whole message before we see it. Larger requests must use HTTP, where the token is checked
 * first.
 */
const MESSAGE_SIZE_MAX = 4 << 20;
/** Strangers can open the sockets of services, so these have their own room. The room for SQL is as large as that for HTTP bodies. */
const SERVICES_ROOM = new MessageRoom(32 << 20, MESSAGE_SIZE_MAX);
const SQL_ROOM = new MessageRoom(64 << 20, MESSAGE_SIZE_MAX);
/** In bytes. A client that leaves more unread is disconnected. */
const UNREAD_SIZE_MAX = 64 << 20;
/** In seconds. Bun sends pings, and closes the connection after this time without an answer. */
const SILENCE_S = 60;
/**
 * Bun answers all pings of a connection in one turn of the event loop. Its buffer has room for 70,000, which would
 * keep the node from its peers for seconds. Normal clients wait for the answer before they send another.
 */
const PINGS_PER_TURN_MAX = 16;

/** Whoever answers a client's WebSocket. */
interface Session {
  /** Whether the client may send long messages. */
  readonly isAdmitted: boolean;
  receive(message: string | Uint8Array): void;
  drained(): void;
  end(code: number, reason: string): Promise<void> | void;
}

export interface SocketClient {
  readonly file: number;
  /** The client's address; empty on the Unix socket. */
  readonly address: string;
}

/** Must be called at once by the server's handler: later the client may have left, and other sockets have been read. */
export function clientOf({ address }: RequestOrigin): SocketClient {
  return { file: lastReadFile(), address: sourceOf(address?.() ?? "") };
}

export interface OpenSocket {
  readonly client: SocketClient;
  readonly room: MessageRoom;
  readonly open: (socket: Bun.ServerWebSocket<OpenSocket>) => Session;
  session: Session | null;
  place: MessagePlace | null;
  pingsThisTurn: number;
}

const UNOPENED = { session: null, place: null, pingsThisTurn: 0 };

/** Whether a request asks for a WebSocket on the path where libSQL's clients do. */
export function wantsSqlSocket(request: Request, path: string): boolean {
  return path === "/" && wantsSocket(request);
}

export function wantsSocket(request: Request): boolean {
  return request.method === "GET" && request.headers.get("upgrade")?.toLowerCase() === "websocket";
}

/** The service's answer, if it refuses the WebSocket. */
export function upgradeToService(
  request: Request,
  server: Bun.Server<OpenSocket>,
  client: SocketClient,
  socket: ServiceSocket,
  answer: Response,
): Response | undefined {
  const { body, headers, status } = answer;
  if (status !== 101 || body === null) return answer;
  const open: OpenSocket["open"] = (opened) => socket.open(opened, body);
  const data = { ...UNOPENED, client, open, room: SERVICES_ROOM };
  if (server.upgrade(request, { data, headers })) return undefined;
  void body.cancel();
  return errorResponse(400, "BAD_ARGUMENT", "Cannot open the WebSocket: the handshake is invalid");
}

/** Undefined when the request became a WebSocket. Throws Refusal. */
export function upgradeToSql(
  request: Request,
  server: Bun.Server<OpenSocket>,
  client: SocketClient,
  gateway: SqlGateway,
  origin: RequestOrigin,
): Response | undefined {
  const offered = request.headers
    .get("sec-websocket-protocol")
    ?.toLowerCase()
    .split(/\s*,\s*/);
  const chosen = SUBPROTOCOLS.find((name) => offered?.includes(name));
  if (offered !== undefined && chosen === undefined) {
    const known = SUBPROTOCOLS.join(", ");
    const message = `Cannot open the WebSocket: needed one of the subprotocols ${known}`;
    return errorResponse(400, "BAD_ARGUMENT", message);
  }
  const headers: Record<string, string> = {};
  if (chosen !== undefined) headers["sec-websocket-protocol"] = chosen;
  // The request no longer exists when the hello arrives.
  const begin = gateway.connect(request, { ...origin, address: () => client.address });
  const open: OpenSocket["open"] = (socket) =>
    begin({
      send: (text) => void socket.sendText(text),
      close: (code, reason) => socket.close(code, reason),
      bufferedBytes: () => socket.getBufferedAmount(),
    });
  const data = { ...UNOPENED, client, open, room: SQL_ROOM };
  if (server.upgrade(request, { data, headers })) return undefined;
  return errorResponse(400, "BAD_ARGUMENT", "Cannot open the WebSocket: the handshake is invalid");
}

export const SOCKETS: Bun.WebSocketHandler<OpenSocket> = {
  maxPayloadLength: MESSAGE_SIZE_MAX,
  backpressureLimit: UNREAD_SIZE_MAX,
  closeOnBackpressureLimit: true,
  idleTimeout: SILENCE_S,
  open: (socket) => {
    const { data } = socket;
    const session = data.open(socket);
    data.session = session;
    const isAdmitted = () => session.isAdmitted;
    data.place = data.room.enter({ ...data.client, isAdmitted, end: () => socket.terminate() });
  },
  message: ({ data }, message) => {
    data.place?.taken();
    data.session?.receive(message);
  },
  ping: (socket) => {
    const { data } = socket;
    if (data.pingsThisTurn === 0) setImmediate(() => (data.pingsThisTurn = 0));
    if (++data.pingsThisTurn > PINGS_PER_TURN_MAX) socket.terminate();
  },
  drain: (socket) => socket.data.session?.drained(),
  close: async (socket, code, reason) => {
    socket.data.place?.leave();
    await socket.data.session?.end(code, reason);
  },
};
