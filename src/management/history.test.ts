import { expect, test } from "bun:test";
import { fillingDisksQuery, HISTORY_TABLE, recordMinute, unusualQuery } from "./history.ts";
import { type Reading, type Sample, sampleBetween } from "./readings.ts";
import { MemoryDatabase } from "./testing/database.ts";

const SAMPLE: Sample = {
  ...{ memory_bytes: 80_000_000, cpu: 0.1, disk_free_bytes: 10_000_000_000, stored_bytes: 1_000 },
  ...{ requests_per_second: 2, request_ms: 1, sent_bytes_per_second: 10 },
};
const DAY_MINUTES = 1_440;

/** Records each minute of the last `minutes` until `nowMs`. */
async function recorded(nowMs: number, minutes: number, sampleAt: (minute: number) => Sample) {
  const { lease, sql } = new MemoryDatabase();
  await lease.batch([HISTORY_TABLE]);
  for (let minute = 0; minute < minutes; minute++) {
    const atMs = nowMs - (minutes - minute) * 60_000;
    await lease.batch(recordMinute(atMs, new Map([["attic", sampleAt(minute)]])));
  }
  return sql;
}

const NOW_MS = 1_800_000_000_000;

test("each step has averages, and keeps a limited number of rows", async () => {
  const sql = await recorded(NOW_MS, 2 * DAY_MINUTES, (minute) => ({ ...SAMPLE, cpu: minute % 2 }));
  const { rows } = await sql.execute(
    "SELECT step, count(*) AS count, avg(cpu) AS cpu FROM history GROUP BY step",
  );
  expect(rows.map((row): object => ({ ...row }))).toEqual([
    { step: 1, count: DAY_MINUTES + 1, cpu: expect.closeTo(0.5, 2) },
    { step: 10, count: (2 * DAY_MINUTES) / 10, cpu: expect.closeTo(0.5, 2) },
    { step: 120, count: (2 * DAY_MINUTES) / 120, cpu: expect.closeTo(0.5, 2) },
  ]);
});

test("what is far above the last days is unusual, once it lasts for ten minutes", async () => {
  const wave = (minute: number) => 0.1 + 0.05 * Math.sin(minute / 100);
  for (const [busyMinutes, isUnusual] of [
    [0, false],
    [5, false],
    [30, true],
  ] as const) {
    const sql = await recorded(NOW_MS, 3 * DAY_MINUTES, (minute) => ({
      ...SAMPLE,
      cpu: minute >= 3 * DAY_MINUTES - busyMinutes ? 0.9 : wave(minute),
    }));
    const { rows } = await sql.execute(unusualQuery(NOW_MS));
    expect(rows.map(({ measure }) => String(measure))).toEqual(isUnusual ? ["processor time"] : []);
  }
});

test("a disk that fills up is known days before, and one that was freed is not suspected", async () => {
  const perMinute = 10_000_000_000 / (3 * DAY_MINUTES);
  const filling = (minute: number) => ({
    ...SAMPLE,
    disk_free_bytes: 10_000_000_000 - perMinute * minute,
  });
  const full = await recorded(NOW_MS, 2 * DAY_MINUTES, filling);
  const { rows } = await full.execute(fillingDisksQuery(NOW_MS));
  expect(rows.map((row): object => ({ ...row }))).toEqual([
    { node: "attic", days: expect.closeTo(1, 1) },
  ]);
  const freed = await recorded(NOW_MS, DAY_MINUTES, (minute) => filling(DAY_MINUTES - minute));
  expect((await freed.execute(fillingDisksQuery(NOW_MS))).rows).toEqual([]);
});

test("a node that tells nonsense has no sample, and those of others are recorded", () => {
  const sizes = { memoryBytes: 1, diskFreeBytes: 1, storedBytes: 0 };
  const counters = { cpuMs: 0, requests: 0, requestsMs: 0, sentBytes: 0 };
  const reading = { ...sizes, ...counters, atMs: 0 } as Reading;
  const later = { ...reading, atMs: 60_000 };
  expect(sampleBetween(reading, later)?.cpu).toBe(0);
  for (const cpuMs of [Number.NaN, Number.POSITIVE_INFINITY]) {
    expect(sampleBetween(reading, { ...later, cpuMs })).toBeNull();
  }
});
