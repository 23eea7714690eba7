/** Limits for clients and peers: requests per second, time, places and bytes in a queue, and room that clients share. */

const WINDOW_MS = 1_000;

export class RateLimit {
  readonly #countMax: number;
  readonly #counts = new Map<string, number>();
  #sinceMs = Number.NEGATIVE_INFINITY;

  constructor(countMax: number) {
    this.#countMax = countMax;
  }

  /** Counts one request of `who`; false when that passes the limit. `nowMs` is monotonic time. */
  admits(who: string, nowMs: number): boolean {
    const count = this.#countOf(who, nowMs) + 1;
    this.#counts.set(who, count);
    return count <= this.#countMax;
  }

  /** Whether one more would be too many. */
  isSpent(who: string, nowMs: number): boolean {
    return this.#countOf(who, nowMs) >= this.#countMax;
  }

  #countOf(who: string, nowMs: number): number {
    if (nowMs - this.#sinceMs >= WINDOW_MS) {
      this.#counts.clear();
      this.#sinceMs = nowMs;
    }
    return this.#counts.get(who) ?? 0;
  }
}

/**
 * Option of TLS servers that Bun's types lack. Without it Bun uses P-384, with which a stranger's first message costs the server
 * ten times as much, and clients wait for one more round trip. All clients since 2016 know X25519.
 */
export const QUICK_TLS: object = { ecdhCurve: "X25519" };

/** Whether this is where nodes answer programs on their own machine, without encryption. The host may have a port. */
export function isLoopback(host: string): boolean {
  return /^(127\.0\.0\.1|localhost|\[?::1\]?)(:\d+)?$/.test(host);
}

/**
 * The sender that an IP address stands for: of IPv6 the first 64 bits, because a customer has at least a network of
 * that size.
 */
export function sourceOf(address: string): string {
  const bare = address.replace(/^::ffff:(?=[\d.]+$)/i, "");
  if (!bare.includes(":")) return bare;
  const [head = "", tail = ""] = bare.split("::");
  const [before, after] = [head, tail].map((part) => (part === "" ? [] : part.split(":")));
  const zeros = Array<string>(Math.max(0, 8 - (before?.length ?? 0) - (after?.length ?? 0)));
  return [...(before ?? []), ...zeros.fill("0"), ...(after ?? [])].slice(0, 4).join(":");
}

// Time spent on something recently. The total shrinks at a steady rate, so work that pauses whenever the total
// reaches a limit takes no more than that rate's share of all time.

export class SpentTime {
  readonly #share: number;
  #ms = 0;
  #countedAtMs = 0;

  constructor(share: number) {
    this.#share = share;
  }

  /** `nowMs` is monotonic time, here and in `add`. */
  ms(nowMs: number): number {
    return this.#ms === 0 ? 0 : Math.max(0, this.#ms - (nowMs - this.#countedAtMs) * this.#share);
  }

  add(ms: number, nowMs: number): void {
    this.#ms = this.ms(nowMs) + ms;
    this.#countedAtMs = nowMs;
  }
}

/** Does a few things at a time; the others wait for their turn. */
export class Turns {
  #free: number;
  readonly #waiting: (() => void)[] = [];

  constructor(count: number) {
    this.#free = count;
  }

  async run<T>(work: () => Promise<T>): Promise<T> {
    if (this.#free === 0) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    else this.#free--;
    try {
      return await work();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#free++;
      else next();
    }
  }
}

export class BoundedQueue<T> {
  readonly #countMax: number;
  readonly #sizeBytesMax: number;
  #slots: { readonly item: T; readonly sizeBytes: number }[] = [];
  #head = 0;
  #sizeBytes = 0;

  constructor(limits: { countMax: number; sizeBytesMax: number }) {
    this.#countMax = limits.countMax;
    this.#sizeBytesMax = limits.sizeBytesMax;
  }

  get count(): number {
    return this.#slots.length - this.#head;
  }

  /** False, and the item is not kept, when it would pass a limit. An empty queue takes an item of any size. */
  push(item: T, sizeBytes: number): boolean {
    const full = this.count >= this.#countMax || this.#sizeBytes + sizeBytes > this.#sizeBytesMax;
    if (full && this.count > 0) return false;
    this.#slots.push({ item, sizeBytes });
    this.#sizeBytes += sizeBytes;
    return true;
  }

  shift(): T | undefined {
    const slot = this.#slots[this.#head];
    if (slot === undefined) return undefined;
    this.#head++;
    this.#sizeBytes -= slot.sizeBytes;
    if (this.#head > 1_024 && this.#head * 2 > this.#slots.length) {
      this.#slots = this.#slots.slice(this.#head);
      this.#head = 0;
    }
    if (this.#head === this.#slots.length) {
      this.#slots.length = 0;
      this.#head = 0;
    }
    return slot.item;
  }

  clear(): void {
    this.#slots = [];
    this.#head = 0;
    this.#sizeBytes = 0;
  }
}

/**
 * Chooses which stranger to drop when their queue is full: the one that has waited longest, of the address with the most
 * places. So one sender cannot keep the others out. Undefined if the queue is empty.
 */
export function oldestOfCrowd<T>(
  waiting: Iterable<T>,
  addressOf: (one: T) => string,
): T | undefined {
  let crowd: readonly T[] = [];
  for (const some of Map.groupBy(waiting, (one) => sourceOf(addressOf(one))).values()) {
    if (some.length > crowd.length) crowd = some;
  }
  return crowd[0];
}

/** How long reading what clients sent may take this thread before other work has its turn. */
const TURN_MS = 5;

/**
 * Returns a function to call before each piece of work that a client can make long. It returns undefined if the work may
 * go on at once, else what to await at once: it resolves when other work had its turn. Then one client after the other goes on,
 * so that nobody waits longer because another one has sent many requests.
 */
export function turnsOn(clock: {
  monotonicMs(): number;
  after(delayMs: number, run: () => void): unknown;
}): (client?: string) => Promise<void> | undefined {
  let beganMs = Number.NEGATIVE_INFINITY;
  let isPlanned = false;
  const waiting = new Map<string, PromiseWithResolvers<void>[]>();
  const isFree = () => {
    if (!isPlanned) {
      isPlanned = true;
      beganMs = clock.monotonicMs();
      clock.after(0, () => {
        isPlanned = false;
        void letIn();
      });
    }
    return clock.monotonicMs() - beganMs < TURN_MS;
  };
  const letIn = async () => {
    for (let [first] = waiting; first !== undefined && isFree(); [first] = waiting) {
      const [client, line] = first;
      const next = line.shift();
      waiting.delete(client);
      if (line.length > 0) waiting.set(client, line);
      next?.resolve();
      // Its work comes first, and counts.
      await next?.promise;
    }
  };
  return (client = "") => {
    if (isFree()) return undefined;
    const turn = Promise.withResolvers<void>();
    const line = waiting.get(client);
    if (line === undefined) waiting.set(client, [turn]);
    else line.push(turn);
    return turn.promise;
  };
}

/**
 * Room that clients share. None may have more than it leaves free. So one client gets half, a second one a quarter, and
 * there is always some for the next. All connections with the same token are one client.
 */
export class SharedRoom {
  readonly #size: number;
  #taken = 0;
  #takenBy = new Map<string, number>();

  constructor(size: number) {
    this.#size = size;
  }

  get taken(): number {
    return this.#taken;
  }

  /** Takes room for a client. Returns false if there is not enough. */
  take(client: string, amount: number): boolean {
    const own = (this.#takenBy.get(client) ?? 0) + amount;
    if (own > this.#size - this.#taken - amount + 1) return false;
    this.#takenBy.set(client, own);
    this.#taken += amount;
    return true;
  }

  give(client: string, amount: number): void {
    this.#taken -= amount;
    const left = (this.#takenBy.get(client) ?? 0) - amount;
    if (left > 0) this.#takenBy.set(client, left);
    else this.#takenBy.delete(client);
    // PERF: the old tables of a Map that is filled again and again refer to the next ones, and pile up as garbage.
    if (this.#takenBy.size === 0) this.#takenBy = new Map();
  }
}
