import { afterAll, expect, test } from "bun:test";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { logPath } from "./background.ts";

const state = mkdtempSync(join(tmpdir(), "mycelium-background-"));
afterAll(() => rmSync(state, { recursive: true }));

const LINE_COUNT = 10 * 1_024;

/** Runs a process that logs 10 MiB in numbered lines, with its standard error in `path`. */
async function logTo(path: string): Promise<void> {
  const program = `
    import { logWriter } from "${import.meta.dir}/background.ts";
    const write = logWriter("${state}");
    for (let n = 1; n <= ${LINE_COUNT}; n++) write(String(n).padEnd(1023) + "\\n");`;
  const stderr = openSync(path, "a");
  expect(await Bun.spawn([process.execPath, "-e", program], { stderr }).exited).toBe(0);
  closeSync(stderr);
}

test("the log of a node that runs stays small, and its last lines are kept without a gap", async () => {
  const path = logPath(state);
  await logTo(path);
  const kept = [`${path}.1`, path].map((one) => readFileSync(one, "utf8"));
  expect(kept.map(({ length }) => length / 2 ** 20)).toEqual([4, 2]);
  const numbers = kept.join("").trimEnd().split("\n").map(Number);
  expect(numbers).toEqual(numbers.map((_, i) => LINE_COUNT - numbers.length + 1 + i));
});

test("another file that gets a node's standard error is never cut", async () => {
  const path = join(state, "own.log");
  await logTo(path);
  expect(statSync(path).size).toBe(LINE_COUNT * 1_024);
});
