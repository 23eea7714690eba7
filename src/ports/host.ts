/**
 * Time and timers, logs and metrics. All code asks this clock for the time, because the simulator's clock is virtual.
 */

export interface Timer {
  cancel(): void;
}

export interface Clock {
  /** Unix milliseconds; may jump. For people and signed documents. */
  wallMs(): number;
  /** Milliseconds since an arbitrary start; never goes back. For timeouts. */
  monotonicMs(): number;
  /** Calls back once, not before `delayMs` has passed. A timer does not keep the process alive. */
  after(delayMs: number, callback: () => void): Timer;
}

// Structured logs: a constant message and fields. No secrets; a peer's text at debug only.

export type LogLevel = "debug" | "info" | "warn" | "error";
export type LogFields = Readonly<Record<string, string | number | boolean | null | undefined>>;

export interface Logger {
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
  /** A logger that adds `fields` to each line. */
  with(fields: LogFields): Logger;
}

// Counters, gauges and histograms under fixed names (`mycelium_*_total`, `_seconds`, `_bytes`), few labels.

export type Labels = Readonly<Record<string, string>>;

export interface Metrics {
  count(name: string, by?: number, labels?: Labels): void;
  gauge(name: string, value: number, labels?: Labels): void;
  /** Adds to a latency histogram, in seconds. */
  observeSeconds(name: string, seconds: number): void;
}

/** The services that almost every part of a node needs. */
export interface Host {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

/** Small files that are replaced atomically and synced. `write` throws DISK_FULL. */
export interface StateFiles {
  read(name: string): Uint8Array | null;
  write(name: string, content: Uint8Array): void;
}
