/** The cases that every FileStore must pass. */

import { describe, expect, test } from "bun:test";
import { errorCodeOf, present, SeededRandom } from "../../src/base/index.ts";
import { decodeManifest, encodeManifest, nameOfFile } from "../../src/domain/chunks/index.ts";
import type { FileStore, PartialFile } from "../../src/ports/index.ts";

export interface FileStoreUnderTest {
  readonly fileStore: FileStore;
  /** Leaves a file for the node, as a command does before it asks the node to take it. */
  leave(name: string, content: Uint8Array): void;
  /** Opens the `FileStore` as the next process would. */
  reopen(): FileStore;
  dispose(): void;
}

const random = new SeededRandom(1);
const CONTENT = Uint8Array.from({ length: 700_000 }, () => random.below(256));

/** Writes the chunks at these positions, or all chunks. */
async function fill(part: PartialFile, manifest: Uint8Array, positions?: readonly number[]) {
  let offset = 0;
  for (const [position, { sizeBytes }] of decodeManifest(manifest).chunks.entries()) {
    const bytes = CONTENT.slice(offset, offset + sizeBytes);
    offset += sizeBytes;
    if (positions?.includes(position) === false) continue;
    expect(await part.write(position, bytes)).toBe(true);
  }
}

export function fileStoreConformance(name: string, make: () => FileStoreUnderTest): void {
  describe(name, () => {
    /** Runs `step` with the manifest of CONTENT. The `FileStore` does not have the file itself. */
    async function using(step: (one: FileStoreUnderTest, manifest: Uint8Array) => Promise<void>) {
      const one = make();
      try {
        one.leave("new", CONTENT);
        const manifest = await one.fileStore.take("new");
        await one.fileStore.remove(nameOfFile(manifest));
        await step(one, manifest);
      } finally {
        one.dispose();
      }
    }

    test("saves what a client sends, for `take`", () =>
      using(async ({ fileStore }, manifest) => {
        const pieces = new Blob([CONTENT.slice(0, 9), CONTENT.slice(9)]).stream();
        expect(await fileStore.take(await fileStore.receive(pieces))).toEqual(manifest);
      }));

    test("takes a file that a command has left, and keeps it", () =>
      using(async (one, manifest) => {
        one.leave("again", CONTENT);
        expect(await one.fileStore.take("again")).toEqual(manifest);
        const file = nameOfFile(manifest);
        const fileStore = one.reopen();
        expect(fileStore.has(file)).toBe(true);
        expect(await fileStore.read(file, 5, 10)).toEqual(CONTENT.slice(5, 15));
        expect(await fileStore.read(file, CONTENT.length - 1, 2)).toBeNull();
        expect(await fileStore.readManifest(file, 0)).toEqual(manifest);
        expect(await fileStore.readManifest(file, manifest.length)).toHaveLength(0);
        expect(fileStore.list()).toMatchObject([{ name: file, sizeBytes: CONTENT.length }]);
        await fileStore.remove(file);
        expect([
          fileStore.has(file),
          fileStore.list(),
          await fileStore.readManifest(file, 0),
        ]).toEqual([false, [], null]);
      }));

    test("continues with the chunks that an earlier process wrote", () =>
      using(async (one, manifest) => {
        const file = nameOfFile(manifest);
        // Closed only at the end, as if the first process was killed.
        const first = await one.fileStore.begin(manifest);
        await fill(first, manifest, [0, 2]);
        const fileStore = one.reopen();
        expect(fileStore.has(file)).toBe(false);
        expect(await fileStore.read(file, 0, 10)).toBeNull();
        const part = await fileStore.begin(manifest);
        expect([0, 1, 2].map((position) => part.has(position))).toEqual([true, false, true]);
        expect(await part.read(0, 10)).toEqual(CONTENT.slice(0, 10));
        expect(await part.read(0, CONTENT.length)).toBeNull();
        await fill(part, manifest);
        await part.finish();
        await part.close();
        await first.close();
        expect(await fileStore.read(file, 0, CONTENT.length)).toEqual(CONTENT);
      }));

    test("refuses bytes that are not the expected chunk", () =>
      using(async (one, manifest) => {
        const part = await one.fileStore.begin(manifest);
        const [first] = decodeManifest(manifest).chunks;
        const { sizeBytes } = present(first, "a chunk");
        expect(await part.write(0, CONTENT.slice(1, sizeBytes + 1))).toBe(false);
        expect(await part.write(999, CONTENT.slice(0, sizeBytes))).toBe(false);
        expect(part.has(0)).toBe(false);
        await part.close();
      }));

    test("drops a file whose chunks do not have the hash that its manifest names", () =>
      using(async (one, manifest) => {
        const { chunks } = decodeManifest(manifest);
        const lie = encodeManifest({ sha256: "0".repeat(64), chunks });
        const part = await one.fileStore.begin(lie);
        await fill(part, lie);
        const code = await part.finish().then(
          () => "finished",
          (error) => errorCodeOf(error),
        );
        await part.close();
        expect(code).toBe("STATE_CORRUPT");
        expect(one.fileStore.list()).toEqual([]);
      }));

    test("starts a doubted file again, but keeps its good chunks", () =>
      using(async (one, manifest) => {
        one.leave("again", CONTENT);
        const file = nameOfFile(await one.fileStore.take("again"));
        await one.fileStore.doubt(file);
        expect(one.fileStore.has(file)).toBe(false);
        const part = await one.fileStore.begin(manifest);
        expect(decodeManifest(manifest).chunks.every((_, position) => part.has(position))).toBe(
          true,
        );
        await part.finish();
        await part.close();
        expect(one.fileStore.has(file)).toBe(true);
      }));
  });
}
