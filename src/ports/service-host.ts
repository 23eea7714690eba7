/** Runs services on this machine, in confined processes (`adapters/services`). */

import type { AskHttp, NodeId } from "../base/index.ts";

export type AskService = (
  what: Parameters<AskHttp>[0] | "tell",
  said: Uint8Array,
) => Promise<Uint8Array>;

export interface ServiceProgram {
  readonly name: string;
  /** A JavaScript module that needs no other files. */
  readonly code: Uint8Array;
  /** The process ends when it needs more. */
  readonly memoryBytes: number;
  /** Services with the same word here share a process; empty for a process of its own. */
  readonly together: string;
  /** The program is told its node and its settings, besides its name. */
  readonly node: NodeId;
  readonly settings: Readonly<Record<string, string>>;
}

/** The functions that the agent provides to a service's process. */
export interface ServiceBacking {
  /** Called with each line that the program prints. */
  readonly onLine: (line: string) => void;
  /** Answers what the program asks its node. */
  readonly fetch: (request: Request) => Promise<Response>;
  /** Answers `rest` and `drop` for the bodies of the requests that the program gets. */
  readonly readBody: AskHttp;
}

/** A process, or a service's thread in a shared one. */
export interface ServiceProcess {
  /** Unique among the processes of this machine. The ids of its unfinished answers begin with it and a dot. */
  readonly id: string;
  /** Resolves when the program is loaded. Rejects with the reason why it cannot be. */
  readonly ready: Promise<void>;
  /** Resolves with the reason when the process has ended. */
  readonly ended: Promise<string>;
  /** Whether something other than its agent has killed it: most likely the kernel, because the machine had no memory left. */
  readonly wasKilled: boolean;
  /** Whether it is a thread in a shared process. */
  readonly isShared: boolean;
  /** Whether it was ended with the shared process, or on suspicion. That does not count as a failure; a suspect starts alone next time. */
  readonly isExcused: boolean;
  /** Rejects with CLOSED if the process ended before it answered. `tell` sends a message of another instance. */
  readonly ask: AskService;
  /** Anonymous memory; 0 once it has ended. */
  memoryBytes(): number;
  /** Ends the process when it has answered what it was asked, at the latest after `withinMs`. */
  stop(withinMs: number): Promise<void>;
}

export interface ServiceHost {
  /** The reason why this machine cannot confine services and so runs none; null if it can. */
  readonly obstacle: string | null;
  start(program: ServiceProgram, backing: ServiceBacking): ServiceProcess;
}
