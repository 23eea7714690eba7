/** Runs the cases that all implementations of a port must pass, here for those in memory. */

import { asNodeId, EMPTY_BYTES } from "../../src/base/index.ts";
import type { LogStore } from "../../src/ports/index.ts";
import { fileStoreConformance } from "../conformance/file-store.ts";
import { logStoreConformance } from "../conformance/log-store.ts";
import { transportConformance } from "../conformance/transport.ts";
import { MemoryFiles } from "./files.ts";
import { MemoryHost } from "./host.ts";
import { MemoryLogDisk, MemoryLogStore } from "./log-store.ts";
import { MemoryNetwork } from "./network.ts";
import { Scheduler } from "./scheduler.ts";
import { MemoryTransport } from "./transport.ts";

/** A `LogStore` whose calls resolve by themselves: each call runs virtual time until its answer is there. */
function selfDriven(logStore: LogStore, scheduler: Scheduler): LogStore {
  return new Proxy(logStore, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name);
      if (typeof member !== "function") return member;
      return (...args: unknown[]) => {
        const result: unknown = member.apply(target, args);
        return result instanceof Promise ? scheduler.settle(result) : result;
      };
    },
  });
}

logStoreConformance("MemoryLogStore", async () => {
  const scheduler = new Scheduler(1);
  const disk = new MemoryLogDisk();
  const open = () => {
    const host = new MemoryHost("a", scheduler);
    host.start();
    return selfDriven(new MemoryLogStore(disk, host, { syncMs: () => 1 }), scheduler);
  };
  const logStore = open();
  return {
    logStore,
    reopen: async () => {
      await logStore.close();
      return open();
    },
    dispose: async () => undefined,
  };
});

transportConformance("MemoryTransport", async (count) => {
  const scheduler = new Scheduler(1);
  const network = new MemoryNetwork(scheduler);
  const nodes = Array.from({ length: count }, (_, i) => {
    const node = asNodeId(`node-${i}`);
    const host = new MemoryHost(node, scheduler);
    host.start();
    const hello = {
      node,
      instance: node,
      protocolVersion: "1.0",
      minProtocolVersion: "1.0",
      features: [],
      grant: EMPTY_BYTES,
      wallMs: host.wallMs(),
      addresses: [],
      lineage: "",
    };
    const transport = new MemoryTransport({ network, host, hello });
    return { node, transport, address: () => `memory:${node}` };
  });
  return {
    nodes,
    until: async (condition) => {
      const limitMs = scheduler.nowMs + 60_000;
      while (!condition()) {
        if (!scheduler.step(limitMs)) throw new Error("the condition did not come to hold");
      }
    },
    settle: (promise) => scheduler.settle(promise),
    close: async () => undefined,
  };
});

fileStoreConformance("MemoryFiles", () => {
  const fileStore = new MemoryFiles(() => 0);
  return {
    fileStore,
    leave: (name, content) => void fileStore.incoming.set(name, content),
    reopen: () => fileStore,
    dispose: () => {},
  };
});
