import { expect, test } from "bun:test";
import { MemoryHost, MemoryLogger, MemoryServices, Scheduler } from "../../../test/memory/index.ts";
import { asNodeId, EMPTY_BYTES, type NodeId } from "../../base/index.ts";
import { viewCodec } from "./service-news.ts";
import { Services, type ServicesParts } from "./services.ts";

const [self, other] = [asNodeId("a"), asNodeId("b")];

/** When the managers begin to answer on a node, in milliseconds since its start. The other node ran them until `diedMs`. */
async function managersFrom(diedMs: number | null): Promise<number | null> {
  const scheduler = new Scheduler(1);
  const clock = new MemoryHost(self, scheduler);
  const state = { members: new Map(), services: new Map() };
  let isThere = diedMs !== null;
  const members = [self, other].map((id) => ({ id, role: "validator", state: "active" }));
  const services = new Services({
    ...{ clock, grant: { member: self }, logger: new MemoryLogger(() => undefined) },
    links: { unseenMs: (node: NodeId) => (node === self || isThere ? 0 : clock.monotonicMs() + 1) },
    membership: {
      member: (id: NodeId) => members.find((one) => one.id === id),
      members: () => members,
    },
    onFatal: (error: unknown) => expect(error).toBeNull(),
    raft: { weightOf: () => 1 },
    serviceHost: new MemoryServices(clock),
    system: { state: () => state },
    transport: { links: () => [], send: () => false, request: async () => EMPTY_BYTES },
  } as unknown as ServicesParts);
  services.start();
  const running = { name: "mycelium", wanted: "managers", serving: "managers", failures: 0 };
  if (diedMs !== null) {
    services.linkUp({ node: other });
    const more = { process: "1", reason: "", wasKilled: false, isShared: false, memoryBytes: 1 };
    const view = { obstacle: null, running: [{ ...running, ...more }] };
    services.receives.services(other, viewCodec.encode(view));
    scheduler.schedule(diedMs, () => {
      isThere = false;
      services.linkDown(other);
    });
  }
  let sinceMs: number | null = null;
  const look = () => {
    if (services.managers === self) sinceMs ??= clock.monotonicMs();
    else if (sinceMs !== null) sinceMs = Number.NaN;
    scheduler.schedule(10, look);
  };
  look();
  await scheduler.settle(new Promise<void>((done) => scheduler.schedule(60_000, () => done())));
  return sinceMs;
}

test("a node that has just started leaves the managers for later, unless those of another node have died", async () => {
  expect(await managersFrom(null)).toBeGreaterThan(30_000);
  expect(await managersFrom(5_000)).toBeLessThan(6_000);
});
