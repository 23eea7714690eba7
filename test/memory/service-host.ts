/**
 * Simulated processes of services. Any bytes are a program, which answers each request with itself; but if they begin with a
 * small number, it cannot be started, or soon ends. Nothing is the managers' program, and does nothing.
 */

import { withHead } from "../../src/base/index.ts";
import type { ServiceHost, ServiceProcess, ServiceProgram } from "../../src/ports/index.ts";
import type { MemoryHost } from "./host.ts";

const LOAD_MS = 100;
const LIFE_MS = 300;

export class MemoryServices implements ServiceHost {
  readonly obstacle = null;
  readonly #host: MemoryHost;
  #lastId = 0;

  constructor(host: MemoryHost) {
    this.#host = host;
  }

  static canRun([first = 0]: Uint8Array): boolean {
    return first >= 50;
  }

  start({ code }: ServiceProgram): ServiceProcess {
    const ended = Promise.withResolvers<string>();
    const ready = this.#after(LOAD_MS).then(() => {
      if (code.length === 0 || MemoryServices.canRun(code)) return;
      if (code[0] === 0 || code[0] === undefined || code[0] % 2 === 0) {
        throw new Error("it cannot be started");
      }
      void this.#after(LIFE_MS).then(() => ended.resolve("it ended with status 1"));
    });
    const answer = withHead({ status: 200, headers: [], rest: "" }, code);
    return {
      ...{ id: String(++this.#lastId), ready, ended: ended.promise, wasKilled: false },
      ...{ isShared: false, isExcused: false },
      ask: () => this.#after(1).then(() => answer),
      memoryBytes: () => 1,
      stop: async () => ended.resolve("it was stopped"),
    };
  }

  #after(delayMs: number): Promise<void> {
    return new Promise((resolve) => void this.#host.enter(delayMs, resolve));
  }
}
