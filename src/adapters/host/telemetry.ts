/** A node's reports to its operators: log lines, as JSON or as text for people, and metrics. Also the clock that dates them. */

import type {
  Clock,
  Labels,
  LogFields,
  Logger,
  LogLevel,
  Metrics,
  Timer,
} from "../../ports/index.ts";

const RANK: Readonly<Record<LogLevel, number>> = { debug: 0, info: 1, warn: 2, error: 3 };

const LINES_MAX = 500;
const LINE_LENGTH_MAX = 2_000;

interface LineLoggerOptions {
  readonly clock: Clock;
  readonly level: LogLevel;
  readonly format: "json" | "text";
  readonly write: (line: string) => void;
}

export class LineLogger implements Logger {
  readonly debug = this.#at("debug");
  readonly info = this.#at("info");
  readonly warn = this.#at("warn");
  readonly error = this.#at("error");
  readonly #options: LineLoggerOptions;
  readonly #fields: LogFields;

  constructor(options: LineLoggerOptions, fields: LogFields = {}) {
    this.#options = options;
    this.#fields = fields;
  }

  with(fields: LogFields): Logger {
    return new LineLogger(this.#options, { ...this.#fields, ...fields });
  }

  #at(level: LogLevel) {
    return (message: string, fields?: LogFields): void => this.#log(level, message, fields);
  }

  #log(level: LogLevel, message: string, fields: LogFields = {}): void {
    const { clock, format, write } = this.#options;
    if (RANK[level] < RANK[this.#options.level]) return;
    const time = new Date(clock.wallMs()).toISOString();
    const all = { ...this.#fields, ...fields };
    if (format === "json") {
      write(`${JSON.stringify({ time, level, message, ...all })}\n`);
      return;
    }
    const shown = Object.entries(all)
      .filter(([, value]) => value !== undefined)
      .map(
        ([name, value]) => ` ${name}=${typeof value === "string" ? JSON.stringify(value) : value}`,
      );
    write(`${time} ${level.padEnd(5)} ${message}${shown.join("")}\n`);
  }
}

/** Keeps the last lines that were logged, so that people at other machines can read them. */
export class LastLines {
  #lines: { readonly number: number; readonly text: string }[] = [];

  add(line: string, nowMs: number): void {
    // Numbers grow also when the node starts again, so whoever reads on misses nothing.
    const number = Math.max(nowMs, (this.#lines.at(-1)?.number ?? 0) + 1);
    this.#lines.push({ number, text: line.trimEnd().slice(0, LINE_LENGTH_MAX) });
    if (this.#lines.length >= 2 * LINES_MAX) this.#lines = this.#lines.slice(-LINES_MAX);
  }

  after(number: number) {
    return this.#lines.filter((line) => line.number > number).slice(-LINES_MAX);
  }
}

// The machine's clock and timers.

export class SystemClock implements Clock {
  wallMs(): number {
    return Date.now();
  }

  monotonicMs(): number {
    return performance.now();
  }

  after(delayMs: number, callback: () => void): Timer {
    // A timer would wait for a millisecond.
    if (delayMs === 0) {
      const immediate = setImmediate(callback);
      return { cancel: () => clearImmediate(immediate) };
    }
    const handle = setTimeout(callback, delayMs);
    handle.unref();
    return { cancel: () => clearTimeout(handle) };
  }
}

// Metrics kept in memory and written as Prometheus text (exposition format 0.0.4). The number of series is limited:
// those beyond the limit are dropped and counted in `mycelium_metrics_dropped_total`.

/** Upper bounds of latency buckets, in seconds: 0.1 ms to 10 s. */
const BUCKETS = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10,
];
const SERIES_MAX = 2_000;
const DROPPED = "mycelium_metrics_dropped_total";

interface Histogram {
  readonly counts: Float64Array;
  count: number;
  sum: number;
}

export class PrometheusMetrics implements Metrics {
  readonly #counters = new Map<string, number>();
  readonly #gauges = new Map<string, number>();
  readonly #histograms = new Map<string, Histogram>();

  count(name: string, by = 1, labels?: Labels): void {
    this.#add(this.#counters, seriesOf(name, labels), by);
  }

  gauge(name: string, value: number, labels?: Labels): void {
    const series = seriesOf(name, labels);
    if (this.#gauges.has(series) || this.#hasRoom()) this.#gauges.set(series, value);
  }

  observeSeconds(name: string, seconds: number): void {
    let histogram = this.#histograms.get(name);
    if (histogram === undefined) {
      if (!this.#hasRoom()) return;
      histogram = { counts: new Float64Array(BUCKETS.length), count: 0, sum: 0 };
      this.#histograms.set(name, histogram);
    }
    histogram.count++;
    histogram.sum += seconds;
    const bucket = BUCKETS.findIndex((bound) => seconds <= bound);
    if (bucket >= 0) histogram.counts[bucket] = (histogram.counts[bucket] ?? 0) + 1;
  }

  /** All series, grouped by name with their types. */
  render(): string {
    const lines: string[] = [];
    writeFamily(lines, "counter", this.#counters);
    writeFamily(lines, "gauge", this.#gauges);
    for (const [name, { count, counts, sum }] of [...this.#histograms].sort()) {
      lines.push(`# TYPE ${name} histogram`);
      let cumulative = 0;
      BUCKETS.forEach((bound, i) => {
        cumulative += counts[i] ?? 0;
        lines.push(`${name}_bucket{le="${bound}"} ${cumulative}`);
      });
      lines.push(
        `${name}_bucket{le="+Inf"} ${count}`,
        `${name}_sum ${sum}`,
        `${name}_count ${count}`,
      );
    }
    return `${lines.join("\n")}\n`;
  }

  #add(map: Map<string, number>, series: string, by: number): void {
    const before = map.get(series);
    if (before === undefined && !this.#hasRoom()) return;
    map.set(series, (before ?? 0) + by);
  }

  #hasRoom(): boolean {
    if (this.#counters.size + this.#gauges.size + this.#histograms.size < SERIES_MAX) return true;
    this.#counters.set(DROPPED, (this.#counters.get(DROPPED) ?? 0) + 1);
    return false;
  }
}

function seriesOf(name: string, labels?: Labels): string {
  if (labels === undefined) return name;
  const parts = Object.entries(labels).map(([key, value]) => `${key}=${JSON.stringify(value)}`);
  return `${name}{${parts.join(",")}}`;
}

function writeFamily(lines: string[], type: string, map: ReadonlyMap<string, number>): void {
  let last = "";
  for (const [series, value] of [...map].sort()) {
    const name = series.replace(/\{.*/, "");
    if (name !== last) lines.push(`# TYPE ${name} ${type}`);
    last = name;
    lines.push(`${series} ${value}`);
  }
}
