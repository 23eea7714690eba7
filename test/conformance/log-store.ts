/** The cases that every LogStore must pass. Each case calls `makeStore`. */

import { describe, expect, test } from "bun:test";
import {
  asGroupId,
  asLogIndex,
  asReplicaId,
  asTerm,
  type LogIndex,
  utf8,
} from "../../src/base/index.ts";
import type { LogEntry, LogStore, RecoveredGroup, SnapshotMeta } from "../../src/ports/index.ts";

export interface StoreUnderTest {
  /** A store with new, empty storage. It is not open yet. */
  readonly logStore: LogStore;
  /** Closes the log in good order. Returns a new one for the same storage, which is not open yet. */
  reopen(): Promise<LogStore>;
  /** Removes everything that the case has made. */
  dispose(): Promise<void>;
}

const MAIN = asGroupId("main");
const SYSTEM = asGroupId("system");
const ALL_BYTES = 1 << 30;

const at = (index: number): LogIndex => asLogIndex(index);

function snapshotAt(index: number, term: number): SnapshotMeta {
  return { index: at(index), term: asTerm(term), configuration: utf8(`configuration ${index}`) };
}

function entriesFrom(first: number, count: number, term: number, size = 8): LogEntry[] {
  return Array.from({ length: count }, (_, i) => ({
    index: at(first + i),
    term: asTerm(term),
    kind: "command",
    payload: utf8(`${first + i}.${term}`.padEnd(size, "x")),
  }));
}

function append(logStore: LogStore, entries: readonly LogEntry[], group = MAIN): Promise<void> {
  return logStore.append([{ group, hardState: null, entries }]);
}

function readAll(logStore: LogStore, last: number, group = MAIN): readonly LogEntry[] {
  return logStore.entries(group, at(1), at(last), ALL_BYTES);
}

function plain(entries: readonly LogEntry[]): unknown {
  return entries.map(({ index, term, kind, payload }) => ({
    index,
    term,
    kind,
    payload: Buffer.from(payload).toString(),
  }));
}

function found(groups: readonly RecoveredGroup[], group = MAIN): RecoveredGroup {
  const match = groups.find((each) => each.group === group);
  if (match === undefined) throw new Error(`group ${group} was not recovered`);
  return match;
}

export function logStoreConformance(
  name: string,
  makeStore: () => Promise<StoreUnderTest> | StoreUnderTest,
): void {
  const check = (title: string, body: (subject: StoreUnderTest) => Promise<void>) =>
    test(title, async () => {
      const subject = await makeStore();
      try {
        await body(subject);
      } finally {
        await subject.dispose();
      }
    });

  describe(`${name} as a LogStore`, () => {
    check("a new log holds no groups", async ({ logStore }) => {
      expect(await logStore.open()).toEqual([]);
    });

    check("a created group has no entries after its snapshot", async ({ logStore, reopen }) => {
      await logStore.open();
      await logStore.create(MAIN, snapshotAt(7, 3));
      expect(logStore.termOf(MAIN, at(7))).toBe(asTerm(3));
      expect(logStore.termOf(MAIN, at(8))).toBeNull();
      expect(logStore.termOf(MAIN, at(6))).toBeNull();
      expect(logStore.entries(MAIN, at(8), at(20), ALL_BYTES)).toEqual([]);
      const group = found(await (await reopen()).open());
      expect(group.lastIndex).toBe(at(7));
      expect(group.snapshot).toEqual(snapshotAt(7, 3));
      expect(group.hardState).toEqual({ term: asTerm(0), votedFor: null });
      expect(group.damagedUpTo).toBeNull();
    });

    check("entries can be read before they are durable, and after a restart", async (subject) => {
      const { logStore, reopen } = subject;
      await logStore.open();
      await logStore.create(MAIN, snapshotAt(0, 0));
      const entries = entriesFrom(1, 5, 1);
      const durable = append(logStore, entries);
      expect(plain(readAll(logStore, 5))).toEqual(plain(entries));
      expect(logStore.termOf(MAIN, at(5))).toBe(asTerm(1));
      await durable;
      const again = await reopen();
      expect(found(await again.open()).lastIndex).toBe(at(5));
      expect(plain(readAll(again, 5))).toEqual(plain(entries));
    });

    check("appends resolve in call order", async ({ logStore }) => {
      await logStore.open();
      await logStore.create(MAIN, snapshotAt(0, 0));
      const order: number[] = [];
      const appends = [1, 2, 3, 4].map((i) =>
        append(logStore, entriesFrom(i, 1, 1)).then(() => order.push(i)),
      );
      await Promise.all(appends);
      expect(order).toEqual([1, 2, 3, 4]);
    });

    check("term and vote survive, with and without entries", async ({ logStore, reopen }) => {
      await logStore.open();
      await logStore.create(MAIN, snapshotAt(0, 0));
      await logStore.create(SYSTEM, snapshotAt(0, 0));
      const votedFor = asReplicaId("someone");
      await logStore.append([
        { group: MAIN, hardState: { term: asTerm(4), votedFor }, entries: [] },
        { group: SYSTEM, hardState: { term: asTerm(2), votedFor: null }, entries: [] },
      ]);
      await append(logStore, entriesFrom(1, 1, 4));
      const groups = await (await reopen()).open();
      expect(found(groups).hardState).toEqual({ term: asTerm(4), votedFor });
      expect(found(groups, SYSTEM).hardState).toEqual({ term: asTerm(2), votedFor: null });
      expect(found(groups).lastIndex).toBe(at(1));
    });

    check("new entries replace those from their first index on", async ({ logStore, reopen }) => {
      await logStore.open();
      await logStore.create(MAIN, snapshotAt(0, 0));
      await append(logStore, entriesFrom(1, 10, 1));
      const second = append(logStore, entriesFrom(4, 2, 2));
      const expected = [...entriesFrom(1, 3, 1), ...entriesFrom(4, 2, 2)];
      expect(plain(readAll(logStore, 10))).toEqual(plain(expected));
      expect(logStore.termOf(MAIN, at(6))).toBeNull();
      await second;
      const again = await reopen();
      expect(found(await again.open()).lastIndex).toBe(at(5));
      expect(plain(readAll(again, 10))).toEqual(plain(expected));
    });

    check(
      "a read returns at least one entry, and no more than fit its size",
      async ({ logStore }) => {
        await logStore.open();
        await logStore.create(MAIN, snapshotAt(0, 0));
        await append(logStore, entriesFrom(1, 10, 1, 100));
        expect(logStore.entries(MAIN, at(3), at(9), 1)).toHaveLength(1);
        expect(logStore.entries(MAIN, at(3), at(9), 350)).toHaveLength(3);
        expect(logStore.entries(MAIN, at(3), at(9), ALL_BYTES)).toHaveLength(7);
      },
    );

    check("compaction removes only entries up to its index", async ({ logStore, reopen }) => {
      await logStore.open();
      await logStore.create(MAIN, snapshotAt(0, 0));
      await append(logStore, entriesFrom(1, 10, 1));
      await logStore.compact(MAIN, snapshotAt(6, 1));
      const kept = plain(entriesFrom(7, 4, 1));
      expect(logStore.termOf(MAIN, at(6))).toBe(asTerm(1));
      expect(logStore.termOf(MAIN, at(5))).toBeNull();
      expect(plain(logStore.entries(MAIN, at(7), at(10), ALL_BYTES))).toEqual(kept);
      await logStore.compact(MAIN, snapshotAt(3, 1));
      const again = await reopen();
      const group = found(await again.open());
      expect(group.snapshot).toEqual(snapshotAt(6, 1));
      expect(group.lastIndex).toBe(at(10));
      expect(plain(again.entries(MAIN, at(7), at(10), ALL_BYTES))).toEqual(kept);
    });

    check("a reset replaces the whole log with the snapshot", async ({ logStore, reopen }) => {
      await logStore.open();
      await logStore.create(MAIN, snapshotAt(0, 0));
      const hardState = { term: asTerm(5), votedFor: null };
      await logStore.append([{ group: MAIN, hardState, entries: entriesFrom(1, 30, 1) }]);
      await logStore.reset(MAIN, snapshotAt(20, 4));
      expect(logStore.entries(MAIN, at(21), at(30), ALL_BYTES)).toEqual([]);
      expect(logStore.termOf(MAIN, at(20))).toBe(asTerm(4));
      expect(logStore.termOf(MAIN, at(25))).toBeNull();
      const again = await reopen();
      const group = found(await again.open());
      expect(group.lastIndex).toBe(at(20));
      expect(group.snapshot).toEqual(snapshotAt(20, 4));
      expect(group.hardState).toEqual(hardState);
      expect(group.damagedUpTo).toBeNull();
      await append(again, entriesFrom(21, 2, 5));
      expect(plain(again.entries(MAIN, at(21), at(22), ALL_BYTES))).toEqual(
        plain(entriesFrom(21, 2, 5)),
      );
    });

    check("a removed group is gone, and can be created again", async ({ logStore, reopen }) => {
      await logStore.open();
      await logStore.create(MAIN, snapshotAt(0, 0));
      await logStore.create(SYSTEM, snapshotAt(0, 0));
      await append(logStore, entriesFrom(1, 3, 1));
      await append(logStore, entriesFrom(1, 2, 1), SYSTEM);
      await logStore.remove(MAIN);
      const again = await reopen();
      const groups = await again.open();
      expect(groups.map((group) => group.group)).toEqual([SYSTEM]);
      expect(found(groups, SYSTEM).lastIndex).toBe(at(2));
      await again.create(MAIN, snapshotAt(0, 0));
      expect(again.entries(MAIN, at(1), at(3), ALL_BYTES)).toEqual([]);
    });

    check("groups can come and go while others are written", async ({ logStore, reopen }) => {
      await logStore.open();
      await logStore.create(SYSTEM, snapshotAt(0, 0));
      const done: Promise<void>[] = [];
      for (let i = 1; i <= 10; i++) {
        done.push(logStore.create(MAIN, snapshotAt(0, 0)), append(logStore, entriesFrom(1, i, i)));
        done.push(append(logStore, entriesFrom(i, 1, 1), SYSTEM));
        if (i < 10) done.push(logStore.remove(MAIN));
      }
      await Promise.all(done);
      const again = await reopen();
      const groups = await again.open();
      expect(groups).toHaveLength(2);
      expect(found(groups).damagedUpTo).toBeNull();
      expect(plain(readAll(again, 99))).toEqual(plain(entriesFrom(1, 10, 10)));
      expect(readAll(again, 99, SYSTEM)).toHaveLength(10);
    });

    check("groups share the log, but do not mix", async ({ logStore, reopen }) => {
      await logStore.open();
      await logStore.create(MAIN, snapshotAt(0, 0));
      await logStore.create(SYSTEM, snapshotAt(0, 0));
      for (let i = 1; i <= 20; i++) {
        await logStore.append([
          { group: MAIN, hardState: null, entries: entriesFrom(i, 1, 1, 50) },
          { group: SYSTEM, hardState: null, entries: entriesFrom(2 * i - 1, 2, 7, 20) },
        ]);
      }
      const again = await reopen();
      await again.open();
      expect(plain(readAll(again, 20))).toEqual(plain(entriesFrom(1, 20, 1, 50)));
      expect(readAll(again, 40, SYSTEM)).toHaveLength(40);
      expect(again.termOf(SYSTEM, at(40))).toBe(asTerm(7));
    });

    check("an empty append resolves when everything before it is durable", async ({ logStore }) => {
      await logStore.open();
      await logStore.create(MAIN, snapshotAt(0, 0));
      let isDurable = false;
      void append(logStore, entriesFrom(1, 1, 1)).then(() => {
        isDurable = true;
      });
      await logStore.append([]);
      expect(isDurable).toBe(true);
    });
  });
}
