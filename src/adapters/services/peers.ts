/**
 * Messages between the instances of a service. Each arrives once or, if a node or link fails at that moment, not at all; those
 * of one sender in their order. What must not be lost belongs in the database, whose changes every instance can follow.
 */

/** An instance that leaves more unread gets no more. */
const UNREAD_MAX = 1_000;

/** `from` names the instance that sent it, and can be given to `send`. */
export interface Message {
  readonly from: string;
  readonly message: unknown;
}

type Reader = { unread: Message[]; wake: () => void };

export class Peers {
  readonly #self: string;
  readonly #tell: (to: string, body: string) => Promise<number>;
  readonly #readers = new Set<Reader>();

  /** `tell` resolves with the number of instances that have got it. */
  constructor(self: string, tell: (to: string, body: string) => Promise<number>) {
    this.#self = self;
    this.#tell = tell;
  }

  /** Sends what JSON can express to one instance, or to all others. Resolves with the number of those that have got it. */
  send(message: unknown, to = ""): Promise<number> {
    return this.#tell(to, JSON.stringify({ from: this.#self, message }));
  }

  /** Yields the messages that other instances send from now on, until the caller leaves its loop. */
  messages(): AsyncIterable<Message> {
    const reader: Reader = { unread: [], wake: () => {} };
    this.#readers.add(reader);
    return this.#read(reader);
  }

  /** Throws if this instance does not read its messages. */
  receive(said: string): void {
    for (const { unread, wake } of this.#readers) {
      if (unread.length >= UNREAD_MAX) throw new Error(`it has ${UNREAD_MAX} unread messages`);
      unread.push(JSON.parse(said));
      wake();
    }
  }

  async *#read(reader: Reader): AsyncGenerator<Message> {
    try {
      for (;;) {
        const next = reader.unread.shift();
        if (next !== undefined) yield next;
        else await new Promise<void>((resolve) => (reader.wake = resolve));
      }
    } finally {
      this.#readers.delete(reader);
    }
  }
}
