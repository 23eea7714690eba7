/** Starts services on this machine: each in a confined process of its own, or in one that it shares (`shared-process.ts`). */

import { dlopen, FFIType, ptr } from "bun:ffi";
import { closeSync } from "node:fs";
import { utf8 } from "../../base/index.ts";
import type {
  ServiceBacking,
  ServiceHost,
  ServiceProcess,
  ServiceProgram,
} from "../../ports/index.ts";
import {
  ConfinedProcess,
  type StartProcess,
  sourcesPath,
  THREADS_MAX,
} from "./confined-process.ts";
import { ServiceCalls } from "./service-calls.ts";
import { SharedProcesses } from "./shared-process.ts";

export class ConfinedServices implements ServiceHost {
  readonly #guardPath: string;
  readonly #shared = new SharedProcesses((parts) => this.#startProcess(parts));
  #guard: ReturnType<typeof openGuard> | null = null;
  #obstacle: string | null | undefined;

  /** `guardPath`: the native library that confines a process into which it is loaded. */
  constructor(guardPath: string) {
    this.#guardPath = guardPath;
  }

  get obstacle(): string | null {
    const canConfine = () => this.#native.mycelium_can_confine() === 1;
    this.#obstacle ??= canConfine() ? null : "its kernel cannot filter system calls (seccomp)";
    return this.#obstacle;
  }

  start(program: ServiceProgram, backing: ServiceBacking): ServiceProcess {
    return this.#shared.start(program, backing) ?? startAlone(this.#startProcess, program, backing);
  }

  readonly #startProcess: StartProcess = (parts) => {
    const connector = this.#native.mycelium_connector(ptr(utf8(`${sourcesPath()}\0`)));
    try {
      return new ConfinedProcess({ guardPath: this.#guardPath, connector }, parts);
    } finally {
      // The process has its own copy.
      if (connector >= 0) closeSync(connector);
    }
  };

  /** Stays open, because threads run in it. */
  get #native() {
    this.#guard ??= openGuard(this.#guardPath);
    return this.#guard.symbols;
  }
}

function openGuard(path: string) {
  return dlopen(path, {
    mycelium_can_confine: { args: [], returns: FFIType.i32 },
    mycelium_connector: { args: [FFIType.ptr], returns: FFIType.i32 },
  });
}

function startAlone(
  start: StartProcess,
  program: ServiceProgram,
  backing: ServiceBacking,
): ServiceProcess {
  const calls = new ServiceCalls(
    backing,
    (what, said) => child.pipe.ask(what, said),
    (fault) => child.end(fault),
  );
  const limits = { memoryBytes: program.memoryBytes, threadCount: THREADS_MAX };
  const child: ConfinedProcess = start({
    ...{ isShared: false, limits: () => limits },
    ...{ serve: calls.serve, onLine: backing.onLine },
  });
  return {
    ...{ id: child.id, ready: calls.start(program), ended: child.ended, ask: calls.ask },
    ...{ isShared: false, isExcused: false },
    get wasKilled() {
      return child.wasKilled;
    },
    memoryBytes: () => child.memoryBytes(),
    stop: async (withinMs) => {
      child.signal("SIGTERM");
      const timer = setTimeout(() => child.signal("SIGKILL"), withinMs);
      await child.ended;
      clearTimeout(timer);
    },
  };
}
