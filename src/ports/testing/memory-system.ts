/** For tests: shard `system` of a whole network in one place, with its real rules and no replication. */

import { asLogIndex, type NodeId } from "../../base/index.ts";
import type { Network, NodeKey, SignedPart } from "../../domain/identity/index.ts";
import {
  apply,
  type CommandType,
  genesisState,
  lastSeqOf,
  refusalOf,
  type SystemState,
  signCommand,
} from "../../domain/system/index.ts";
import type { SystemService } from "../index.ts";

export class MemorySystem {
  readonly #network: Network;
  readonly #nowMs: () => number;
  #seqs = new Map<NodeId, number>();
  state: SystemState;
  index = 1;
  /** Called before each command; may throw what a real service would. */
  beforeCommand: () => void = () => {};
  /** Called after each command took effect: a lost answer throws here. */
  afterCommand: () => void = () => {};

  constructor(network: Network, nowMs: () => number) {
    this.#network = network;
    this.#nowMs = nowMs;
    this.state = genesisState(network);
  }

  /** Returns the service as the node with this key uses it. */
  of(key: NodeKey): SystemService {
    return {
      state: () => this.state,
      appliedIndex: () => asLogIndex(this.index),
      strong: async () => this.state,
      relay: async (command) => this.#apply(command),
      ask: async (type, said) => {
        const before = Math.max(lastSeqOf(this.state, key.nodeId), this.#seqs.get(key.nodeId) ?? 0);
        const seq = Math.max(before + 1, Math.floor(this.#nowMs()));
        this.#seqs.set(key.nodeId, seq);
        const network = this.#network.id;
        return this.#apply(signCommand<CommandType>(key, { network, seq, type, said }));
      },
    };
  }

  #apply(command: SignedPart): SystemState {
    this.beforeCommand();
    const verdict = apply(this.state, command, { timeMs: Math.floor(this.#nowMs()) });
    if (!verdict.ok) throw refusalOf(command, verdict);
    this.state = verdict.state;
    this.index++;
    this.afterCommand();
    return this.state;
  }
}
