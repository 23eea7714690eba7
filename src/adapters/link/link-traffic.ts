/** Counts the traffic of all connections, and reports it to the metrics now and then instead of per message. */

import type { Metrics } from "../../ports/index.ts";
import type { Connection } from "./connection.ts";
import type { TrafficCounts } from "./frame-writer.ts";

const SERIES = [
  ["sentBytes", "mycelium_peer_bytes_total", "sent"],
  ["receivedBytes", "mycelium_peer_bytes_total", "received"],
  ["sentFrames", "mycelium_peer_messages_total", "sent"],
  ["receivedFrames", "mycelium_peer_messages_total", "received"],
] as const;

export class LinkTraffic {
  readonly #metrics: Metrics;
  readonly #reported = new Map<Connection, TrafficCounts>();

  constructor(metrics: Metrics) {
    this.#metrics = metrics;
  }

  opened(connection: Connection): void {
    this.#reported.set(connection, { ...connection.counts });
  }

  closed(connection: Connection): void {
    this.#report([connection]);
    this.#reported.delete(connection);
  }

  /** Call every second or so. */
  report(linkCount: number): void {
    this.#report([...this.#reported.keys()]);
    this.#metrics.gauge("mycelium_peer_connections", this.#reported.size, { protocol: "link" });
    this.#metrics.gauge("mycelium_peer_links", linkCount, { protocol: "link" });
  }

  /** `kind` must be one of a fixed set of words, because it becomes a label. */
  error(kind: string): void {
    this.#metrics.count("mycelium_peer_errors_total", 1, { protocol: "link", kind });
  }

  retry(): void {
    this.#metrics.count("mycelium_peer_retries_total", 1, { protocol: "link" });
  }

  /** PERF: one sum for all, because a voter has a connection with every member. */
  #report(connections: readonly Connection[]): void {
    for (const [count, name, direction] of SERIES) {
      let by = 0;
      for (const connection of connections) {
        const last = this.#reported.get(connection);
        if (last === undefined) continue;
        by += connection.counts[count] - last[count];
        last[count] = connection.counts[count];
      }
      if (by > 0) this.#metrics.count(name, by, { protocol: "link", direction });
    }
  }
}
