import { expect, test } from "bun:test";
import { EPOCH_MS, MemoryHost, MemoryLogger, Scheduler } from "../../test/memory/index.ts";
import { asGroupId, asNodeId, asReplicaId, type GroupId, MyceliumError } from "../base/index.ts";
import {
  type Configuration,
  describeConfiguration,
  makeConfiguration,
} from "../domain/raft/index.ts";
import type { Member, ShardRecord } from "../domain/system/index.ts";
import { takesPart } from "../runtime/membership/index.ts";
import { MAIN, SYSTEM } from "./groups.ts";
import { Placement } from "./placement.ts";
import { leading } from "./testing/leading.ts";

const member = (id: string, state: Member["state"] = "active"): Member => ({
  id: asNodeId(id),
  class: "sclerotium",
  role: "validator",
  tier: 0,
  state,
  replicaLife: 0,
  joinedAtMs: 0,
  addresses: [],
  apiAddresses: [],
  name: "",
  multiaddrs: [],
  validatorWeight: 1,
  version: "",
});

const SHARD: ShardRecord = { group: MAIN, tables: [], copies: null, nodes: [], founder: null };
const EVENTS: ShardRecord = { ...SHARD, group: asGroupId("events.1") };

const configuration = (voters: readonly string[], learners: readonly string[]): Configuration =>
  makeConfiguration({
    voters: voters.map((id) => ({ replica: asReplicaId(id), weight: 4 })),
    learners: learners.map(asReplicaId),
  });

/** Node a leads one group; b is in the other. What a changes its group to, within 15 s. */
async function changed(options: {
  readonly group: GroupId;
  readonly current: Configuration;
  /** As its own replica of `system` has the members, and as they are. */
  readonly list: readonly Member[];
  readonly newest: readonly Member[];
  readonly away?: readonly string[];
  /** Who waits for a snapshot. */
  readonly behind?: readonly string[];
  /** Whether b votes in a third group, too, and does not let go of it. */
  readonly isStuck?: boolean;
  /** When a opens its replica of the group, and how long to watch. */
  readonly opensAtMs?: number;
  readonly untilMs?: number;
}): Promise<readonly string[]> {
  const { group, newest, opensAtMs = 0, untilMs = 15_000 } = options;
  let { current, list } = options;
  const elsewhere = configuration(options.isStuck === true ? ["a"] : ["a", "b"], []);
  const scheduler = new Scheduler(1);
  const host = new MemoryHost(asNodeId("a"), scheduler);
  const isOpen = () => host.monotonicMs() >= opensAtMs;
  const changes: string[] = [];
  const shards = options.isStuck === true ? [SHARD, EVENTS] : [SHARD];
  const placement = new Placement({
    onFatal: (error) => expect(error).toBeNull(),
    clock: host,
    config: { replaceAfterMs: 600_000, voters: 5 },
    logger: new MemoryLogger(() => undefined),
    grant: { member: asNodeId("a") },
    consensus: {
      groupStatus: (one) =>
        one === group && isOpen() ? leading(group, current, options.behind) : null,
      configuration: (one) => (one !== group ? elsewhere : isOpen() ? current : null),
      changeMembers: async (_group, target) => {
        changes.push(describeConfiguration(target));
        current = target;
      },
      disown: () => {},
      handOver: (_group, _reason, to) => changes.push(`leadership to ${to}`),
    },
    membership: {
      members: () => list,
      member: (id) => list.find((one) => one.id === id),
    },
    system: {
      ask: async (type) => {
        changes.push(`${type} after ${Math.floor(host.monotonicMs() / 1_000)} s`);
        list = list.filter(({ state }) => state === "active");
        throw new MyceliumError("OUTCOME_UNKNOWN", "it is out");
      },
      state: () => ({
        members: new Map(),
        shards: new Map(shards.map((shard) => [shard.group, shard])),
      }),
    },
    keeper: {
      standingOf: async (one, node) =>
        one === EVENTS.group || takesPart(one === group ? current : elsewhere, node)
          ? "with"
          : "without",
    },
    store: {
      bringUp: async () => {
        list = newest;
      },
    },
    links: { away: () => [], unseenMs: (node) => (options.away?.includes(node) ? 5_000 : 0) },
  });
  placement.wake();
  await scheduler.settle(
    new Promise<void>((resolve) => scheduler.schedule(untilMs, () => resolve())),
  );
  placement.stop();
  return changes;
}

test("a list that is behind lets nobody in: it is read again before a group changes", async () => {
  const list = [member("a"), member("b")];
  const newest = [member("a")];
  const current = configuration(["a"], []);
  expect(await changed({ group: MAIN, current, list, newest })).toEqual([]);
  expect(await changed({ group: MAIN, current, list, newest: list })).toContain("a=4 | learners b");
});

test("a new shard has its other replicas as soon as its first one is open", async () => {
  const list = [member("a"), member("b"), member("c")];
  const alone = { group: MAIN, current: configuration(["a"], []), list, newest: list };
  expect(await changed({ ...alone, opensAtMs: 300, untilMs: 400 })).toContain("a=4 b=4 c=4");
});

test("the second of two nodes gets its vote after ten seconds, because a third one may come meanwhile", async () => {
  const list = [member("a"), member("b")];
  const two = { group: MAIN, current: configuration(["a"], ["b"]), list, newest: list };
  expect(await changed({ ...two, untilMs: 9_000 })).toEqual([]);
  expect(await changed({ ...two, untilMs: 11_000 })).toEqual(["a=4 b=4"]);
});

test("who leaves stays in system to be told, and gains no vote in it", async () => {
  const list = [member("a"), member("b", "leaving")];
  const gone = configuration(["a"], []);
  const learns = configuration(["a"], ["b"]);
  expect(await changed({ group: MAIN, current: learns, list, newest: list })).toEqual(["a=4"]);
  expect(await changed({ group: SYSTEM, current: learns, list, newest: list })).toEqual([]);
  expect(await changed({ group: SYSTEM, current: gone, list, newest: list })).toEqual([
    "a=4 | learners b",
  ]);
});

test("who is removed has no vote in system, also while a shard does not let go of it", async () => {
  const list = [member("a"), member("b", "removing"), member("c")];
  const current = configuration(["a", "b", "c"], []);
  const seen = { group: SYSTEM, current, list, newest: list };
  expect(await changed(seen)).toEqual(["a=4 c=4 | learners b"]);
  expect(await changed({ ...seen, away: ["c"] })).toEqual(["a=4 | learners b c"]);
});

test("who is removed is off the list within seconds, also while a shard does not let go of it", async () => {
  const list = [member("a"), member("b", "removing")];
  const current = configuration(["a"], []);
  const seen = { group: SYSTEM, current, list, newest: list, isStuck: true };
  expect(await changed(seen)).toContain("letGo after 3 s");
  const leaves = [member("a"), member("b", "leaving")];
  expect(await changed({ ...seen, list: leaves, newest: leaves })).not.toContain("letGo after 3 s");
});

test("who leaves stays while the others could not go on without its vote", async () => {
  const list = [member("a"), member("b", "leaving"), member("c")];
  const seen = { group: MAIN, current: configuration(["a", "b", "c"], []), list, newest: list };
  expect(await changed({ ...seen, away: ["c"] })).toEqual([]);
  expect(await changed({ ...seen, behind: ["c"] })).toEqual([]);
  expect(await changed(seen)).toEqual(["a=4 c=4"]);
});

test("those that run vote soon, however many others have joined and do not run", async () => {
  const away = Array.from({ length: 95 }, (_, i) => `z${i}`);
  const list = ["a", "b", "c", ...away].map((id) => member(id));
  const current = configuration(["a"], ["b", "c", ...away]);
  const [first] = await changed({ group: MAIN, current, list, newest: list, away });
  expect(first).toStartWith("a=4 b=4 c=4 |");
});

test("a drained leader hands over, and leaves the change of votes to the next one", async () => {
  const drained = { ...member("a"), drainedUntilMs: 60_000_000_000_000 };
  const list = [drained, member("b"), member("c"), member("d")];
  const current = configuration(["a", "b", "c"], ["d"]);
  const changes = await changed({ group: MAIN, current, list, newest: list });
  expect(new Set(changes)).toEqual(new Set(["leadership to b"]));
});

test("a drained node is taken back when its time is over", async () => {
  const drained = { ...member("b"), drainedUntilMs: EPOCH_MS + 5_000 };
  const list = [member("a"), drained, member("c")];
  const seen = { group: SYSTEM, current: configuration(["a", "b", "c"], []), list, newest: list };
  expect(await changed({ ...seen, untilMs: 4_900 })).toEqual([]);
  expect((await changed({ ...seen, untilMs: 8_000 }))[0]).toMatch(/^resume after [567] s/);
});
