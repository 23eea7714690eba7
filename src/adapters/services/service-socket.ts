/** A WebSocket as a service has it, with the events and methods of those in browsers. */

import { CLOSED_SILENTLY, readSocket, SocketStream } from "../../base/index.ts";

const NORMAL = 1000;
const OPEN = 1;
const CLOSED = 3;

export class ServiceSocket extends EventTarget {
  readonly #sent = new SocketStream(() => this.#end(CLOSED_SILENTLY, ""));
  readyState = OPEN;
  onopen: ((event: Event) => void) | null = null;
  onmessage: ((event: MessageEvent<string | ArrayBuffer>) => void) | null = null;
  onclose: ((event: CloseEvent) => void) | null = null;

  /** `received`: what the client sends. */
  constructor(received: ReadableStream<Uint8Array>) {
    super();
    // After the program has got it, and has set its listeners.
    setTimeout(() => this.#read(received), 0);
  }

  /** The stream of data that is sent to the client. */
  get body(): ReadableStream<Uint8Array> {
    return this.#sent.body;
  }

  get bufferedAmount(): number {
    return this.#sent.unreadBytes;
  }

  /** Closes the socket if the client has left 16 MiB unread. */
  send(message: string | ArrayBuffer | Uint8Array): void {
    const content = message instanceof ArrayBuffer ? new Uint8Array(message) : message;
    if (this.readyState !== OPEN || this.#sent.send(content)) return;
    this.close(1008, "too much unread");
  }

  close(code = NORMAL, reason = ""): void {
    this.#sent.close({ code, reason });
    this.#end(code, reason);
  }

  async #read(received: ReadableStream<Uint8Array>): Promise<void> {
    this.#tell(new Event("open"), this.onopen);
    const { code, reason } = await readSocket(received, (message) => {
      const data = typeof message === "string" ? message : (message.buffer as ArrayBuffer);
      if (this.readyState === OPEN)
        this.#tell(new MessageEvent("message", { data }), this.onmessage);
    });
    this.#sent.close({ code, reason });
    this.#end(code, reason);
  }

  #end(code: number, reason: string): void {
    if (this.readyState === CLOSED) return;
    this.readyState = CLOSED;
    const wasClean = code !== CLOSED_SILENTLY;
    this.#tell(new CloseEvent("close", { code, reason, wasClean }), this.onclose);
  }

  #tell<E extends Event>(event: E, listener: ((event: E) => void) | null): void {
    // What a listener throws is printed, and does not end the socket, as in browsers.
    try {
      listener?.call(this, event);
    } catch (error) {
      console.error(error);
    }
    this.dispatchEvent(event);
  }
}
