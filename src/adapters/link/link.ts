/**
 * An established link: messages, requests in both directions, heartbeats, and a check for peers that read too slowly.
 * Within a priority, frames arrive in the order in which they were sent.
 */

import { EMPTY_BYTES, MyceliumError, type NodeId, utf8 } from "../../base/index.ts";
import {
  Correlator,
  decodeError,
  encodeError,
  FRAME_KIND,
  FRAME_NAME_LENGTH_MAX,
  type Frame,
} from "../../domain/wire/index.ts";
import type { Host, PeerHello, TransportHandler } from "../../ports/index.ts";
import type { Connection, ConnectionListener } from "./connection.ts";
import type { Priority } from "./frame-writer.ts";
import { BULK_SIZE_BYTES_MIN, type LinkLimits, paceOfPings, TICK_LATE_MS } from "./link-options.ts";

interface LinkContext extends Pick<Host, "logger" | "metrics"> {
  readonly limits: LinkLimits;
  readonly handler: TransportHandler;
  nowMs(): number;
  /** Once, when the link is gone. */
  down(link: Link, reason: string, error: MyceliumError | null): void;
}

interface Waiting {
  readonly startedMs: number;
  resolve(payload: Uint8Array): void;
  reject(error: MyceliumError): void;
}

const GOODBYE_LENGTH_MAX = 512;
/** Name of a goodbye to a node that is cut off, and the code of its error on both sides. */
const CUT_OFF = "FORBIDDEN";
/** Limit for unsent pongs and errors; a peer with more does not read. */
const URGENT_COUNT_MAX = 16_384;

export class Link implements ConnectionListener {
  readonly connection: Connection;
  readonly hello: PeerHello;
  readonly upSinceMs: number;
  readonly #context: LinkContext;
  readonly #heartbeat: Heartbeat;
  readonly #requests: Correlator<Waiting>;
  #servedCount = 0;
  #servedBytes = 0;
  #backlog: { sinceMs: number; sentBytes: number } | null = null;

  constructor(connection: Connection, hello: PeerHello, context: LinkContext) {
    this.connection = connection;
    this.hello = hello;
    this.#context = context;
    this.upSinceMs = context.nowMs();
    const { limits } = context;
    this.#heartbeat = new Heartbeat(paceOfPings(limits, false));
    this.#requests = new Correlator(limits.requestCountMax);
    connection.listener = this;
    connection.setBodySizeMax(limits.bodySizeMax);
  }

  get node(): NodeId {
    return this.hello.node;
  }

  get roundTripMs(): number | null {
    return this.#heartbeat.roundTripMs;
  }

  send(channel: string, payload: Uint8Array): boolean {
    this.#checkSize(channel, payload);
    return this.connection.send(
      { kind: FRAME_KIND.message, id: 0, name: channel, body: payload },
      0,
    );
  }

  request(method: string, payload: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      this.#checkSize(method, payload);
      const startedMs = this.#context.nowMs();
      const id = this.#requests.add({ startedMs, resolve, reject }, startedMs + timeoutMs);
      const frame = { kind: FRAME_KIND.request, id: id ?? 0, name: method, body: payload };
      if (id !== null && this.connection.send(frame, priorityOf(payload))) return;
      if (id !== null) this.#requests.take(id);
      reject(this.connection.ended ? this.#unreachable(false) : this.#overloaded(method));
    });
  }

  /** Checks deadlines and heartbeats. The tick comes `lateMs` late. */
  tick(nowMs: number, lateMs: number): void {
    const { handler, limits } = this.#context;
    const isAlive = handler.isAlive?.(this.node) ?? null;
    this.#heartbeat.pace = paceOfPings(limits, isAlive === true);
    for (const waiting of this.#requests.expire(nowMs)) {
      waiting.reject(
        new MyceliumError(
          "TIMEOUT",
          `Cannot finish a request: ${this.node} did not answer in time`,
        ),
      );
    }
    if (lateMs > TICK_LATE_MS) this.#heartbeat.excuse(lateMs);
    const { aliveMs } = this.connection;
    const isDead = isAlive === false && nowMs - aliveMs >= limits.pingTimeoutMs;
    const step = isDead ? "lost" : this.#heartbeat.step(nowMs, aliveMs);
    if (step === "lost") {
      const reason = `nothing heard for ${this.#heartbeat.pace.timeoutMs} ms`;
      this.connection.terminate(reason, new MyceliumError("UNREACHABLE", `Link lost: ${reason}`));
      return;
    }
    if (step === "ping") this.ping();
    this.#watchBacklog(nowMs);
  }

  ping(): void {
    const id = this.#heartbeat.pinged(this.#context.nowMs());
    this.connection.sendUrgent({ kind: FRAME_KIND.ping, id, name: "", body: EMPTY_BYTES });
  }

  /** Closes the link and tells the peer why. A peer that is cut off learns it now, because it may be unable to dial. */
  close(reason: string, error: MyceliumError | null): void {
    const body = utf8(reason.slice(0, GOODBYE_LENGTH_MAX));
    const name = error?.code === CUT_OFF ? CUT_OFF : "";
    this.connection.end(reason, error, { kind: FRAME_KIND.goodbye, id: 0, name, body });
  }

  secured(): void {}

  frame(frame: Frame): void {
    switch (frame.kind) {
      case FRAME_KIND.message:
        this.#context.handler.message(this.node, frame.name, frame.body);
        return;
      case FRAME_KIND.request:
        this.#serve(frame);
        return;
      case FRAME_KIND.reply:
        this.#answered(frame.id)?.resolve(frame.body);
        return;
      case FRAME_KIND.failure:
        this.#answered(frame.id)?.reject(decodeError(frame.body));
        return;
      case FRAME_KIND.ping:
        this.#urgent({ kind: FRAME_KIND.pong, id: frame.id, name: "", body: EMPTY_BYTES });
        return;
      case FRAME_KIND.pong:
        this.#heartbeat.ponged(frame.id, this.#context.nowMs());
        return;
      case FRAME_KIND.goodbye: {
        const reason = `the peer closed the link: ${printable(frame.body)}`;
        const isCutOff = frame.name === CUT_OFF;
        this.connection.end(reason, isCutOff ? new MyceliumError(CUT_OFF, reason) : null);
        return;
      }
      default:
      // Frames of a newer version are ignored.
    }
  }

  /**
   * The peer's pings wait behind what else it sent. An answer that it did not ask for tells it that this node lives.
   */
  resting(): void {
    this.#urgent({ kind: FRAME_KIND.pong, id: 0, name: "", body: EMPTY_BYTES });
  }

  closed(reason: string, error: MyceliumError | null): void {
    for (const waiting of this.#requests.takeAll()) waiting.reject(this.#unreachable(true));
    this.#context.down(this, reason, error);
  }

  #answered(id: number): Waiting | undefined {
    const waiting = this.#requests.take(id);
    if (waiting === undefined) return undefined;
    const seconds = (this.#context.nowMs() - waiting.startedMs) / 1_000;
    this.#context.metrics.observeSeconds("mycelium_peer_request_seconds", seconds);
    return waiting;
  }

  #serve({ id, name, body }: Frame): void {
    const { servedCountMax, servedBytesMax } = this.#context.limits;
    const tooMuch = this.#servedBytes + body.length > servedBytesMax && this.#servedCount > 0;
    if (this.#servedCount >= servedCountMax || tooMuch) {
      this.#fail(id, this.#overloaded(name));
      return;
    }
    this.#servedCount++;
    this.#servedBytes += body.length;
    this.#context.handler
      .request(this.node, name, body)
      .then(
        (payload) => this.#reply(id, name, payload),
        (error: unknown) => {
          // Bugs stay unhandled, so that they end the process.
          if (!(error instanceof MyceliumError)) throw error;
          this.#fail(id, error);
        },
      )
      .finally(() => {
        this.#servedCount--;
        this.#servedBytes -= body.length;
      });
  }

  #reply(id: number, method: string, payload: Uint8Array): void {
    if (payload.length > this.#context.limits.bodySizeMax) {
      this.#fail(id, this.#tooLarge(`the reply to ${method}`, payload.length));
      return;
    }
    const frame = { kind: FRAME_KIND.reply, id, name: "", body: payload };
    if (this.connection.send(frame, priorityOf(payload)) || this.connection.ended) return;
    // Not OVERLOADED, which would mean that the request was not carried out.
    const message = `Cannot send the reply to ${method}: too much data waits for ${this.node}`;
    this.#fail(id, new MyceliumError("UNREACHABLE", message));
  }

  #fail(id: number, error: MyceliumError): void {
    this.#urgent({ kind: FRAME_KIND.failure, id, name: "", body: encodeError(error) });
  }

  #urgent(frame: Frame): void {
    if (this.connection.urgentCount < URGENT_COUNT_MAX) this.connection.sendUrgent(frame);
    else this.#dropSlow("it does not read its answers");
  }

  /** A slow peer can still answer heartbeats, so it must also accept waiting data at a minimum rate. */
  #watchBacklog(nowMs: number): void {
    const { connection } = this;
    if (!connection.blocked) {
      this.#backlog = null;
      return;
    }
    this.#backlog ??= { sinceMs: nowMs, sentBytes: connection.counts.sentBytes };
    const { slowPeerTimeoutMs, slowPeerBytesMin } = this.#context.limits;
    if (nowMs - this.#backlog.sinceMs < slowPeerTimeoutMs) return;
    const taken = connection.counts.sentBytes - this.#backlog.sentBytes;
    if (taken < slowPeerBytesMin) {
      this.#dropSlow(`it took ${taken} bytes of a backlog in ${slowPeerTimeoutMs} ms`);
    } else this.#backlog = { sinceMs: nowMs, sentBytes: connection.counts.sentBytes };
  }

  #dropSlow(why: string): void {
    const reason = `the peer is too slow: ${why}`;
    this.connection.terminate(reason, new MyceliumError("OVERLOADED", `Link dropped: ${reason}`));
  }

  #checkSize(name: string, payload: Uint8Array): void {
    if (name.length > FRAME_NAME_LENGTH_MAX || name.length === 0) {
      const message = `Cannot send: "${name}" is no channel or method name`;
      throw new MyceliumError("BAD_ARGUMENT", message);
    }
    if (payload.length > this.#context.limits.bodySizeMax) {
      throw this.#tooLarge(name, payload.length);
    }
  }

  #tooLarge(what: string, sizeBytes: number): MyceliumError {
    const max = this.#context.limits.bodySizeMax;
    return new MyceliumError(
      "TOO_LARGE",
      `Cannot send ${what}: it has ${sizeBytes} bytes, a link takes at most ${max}; send it in parts`,
    );
  }

  #overloaded(method: string): MyceliumError {
    return new MyceliumError(
      "OVERLOADED",
      `Cannot send ${method}: too much is under way with ${this.node}; try again shortly`,
    );
  }

  #unreachable(sent: boolean): MyceliumError {
    return new MyceliumError(
      "UNREACHABLE",
      `Cannot finish a request: the link with ${this.node} closed`,
      { details: { sent } },
    );
  }
}

function priorityOf(payload: Uint8Array): Priority {
  return payload.length >= BULK_SIZE_BYTES_MIN ? 2 : 1;
}

/** A text from the peer, truncated and without control characters. */
function printable(text: Uint8Array): string {
  return Buffer.from(text.subarray(0, GOODBYE_LENGTH_MAX))
    .toString("latin1")
    .replace(/[^ -~]/g, "?");
}

// Decides when to ping a link and when to give it up, and smooths its round trip (gain 1/8, as in RFC 6298). Pure. A
// peer that sends anything is pinged rarely. A ping counts as a sign of life, too, so of two idle nodes mostly one
// pings.

type HeartbeatStep = "wait" | "ping" | "lost";

export interface PaceOfPings {
  readonly intervalMs: number;
  /** How long after a ping a silent link is lost. */
  readonly timeoutMs: number;
}

const SMOOTHING = 1 / 8;
/** A peer that sends anything is pinged only once in this many intervals, to measure the round trip. */
const HEARD_INTERVALS = 50;

export class Heartbeat {
  /** May change at any time. */
  pace: PaceOfPings;
  /** The first ping is sent at once, so that a new link soon has a round trip. */
  #lastPingMs = Number.NEGATIVE_INFINITY;
  /** Id of the ping that was not answered yet. */
  #pendingId: number | null = null;
  #lastId = 0;
  #roundTripMs: number | null = null;

  constructor(pace: PaceOfPings) {
    this.pace = pace;
  }

  get roundTripMs(): number | null {
    return this.#roundTripMs;
  }

  /** `aliveMs` is when the peer last sent anything. Returns "lost" if that was not within the timeout after a ping. */
  step(nowMs: number, aliveMs: number): HeartbeatStep {
    const { intervalMs, timeoutMs } = this.pace;
    if (this.#pendingId !== null) {
      return nowMs - Math.max(this.#lastPingMs, aliveMs) >= timeoutMs ? "lost" : "wait";
    }
    const pingAgeMs = nowMs - this.#lastPingMs;
    const silentMs = Math.min(pingAgeMs, nowMs - aliveMs);
    const isDue = silentMs >= intervalMs || pingAgeMs >= HEARD_INTERVALS * intervalMs;
    return isDue ? "ping" : "wait";
  }

  /** The id to send the ping under. */
  pinged(nowMs: number): number {
    this.#lastId = (this.#lastId + 1) >>> 0;
    this.#pendingId = this.#lastId;
    this.#lastPingMs = nowMs;
    return this.#lastId;
  }

  ponged(id: number, nowMs: number): void {
    if (id !== this.#pendingId) return;
    this.#pendingId = null;
    const tookMs = nowMs - this.#lastPingMs;
    const smoothed = this.#roundTripMs;
    this.#roundTripMs = smoothed === null ? tookMs : smoothed + SMOOTHING * (tookMs - smoothed);
  }

  /** This process was paused for `stoodMs`, so the peer gets that much more time. */
  excuse(stoodMs: number): void {
    this.#lastPingMs += stoodMs;
  }
}
