/**
 * Puts a core into the standby slot. The order matters after a power cut: first the core is complete and synced, then it
 * gets its name, then the record names it, and only then the previous standby is deleted.
 */

import { existsSync, readdirSync, statSync } from "node:fs";
import { mkdir, statfs } from "node:fs/promises";
import { basename, join } from "node:path";
import { formatSizeBytes, MyceliumError } from "../../../base/index.ts";
import { removeDurably, renameDurably, storing } from "../../../disk/index.ts";
import type { Chunk } from "../../../domain/chunks/index.ts";
import {
  type CheckedStat,
  type SlotCore,
  withoutStandby,
  withStandby,
} from "../../../domain/update/index.ts";
import type { PartialFile, StagedCore } from "../../../ports/index.ts";
import { PartFile } from "../part-file.ts";
import { onTrial, type SlotFiles } from "./slot-files.ts";

const CORE_MODE = 0o755;
const PART_NAME = /^core-[0-9a-f]{64}\.part$/;

export class CoreStager {
  readonly #files: SlotFiles;
  readonly #reserveBytes: number;

  constructor(files: SlotFiles, reserveBytes: number) {
    this.#files = files;
    this.#reserveBytes = reserveBytes;
  }

  open(core: StagedCore, chunks: readonly Chunk[]): Promise<PartialFile> {
    return storing(actionOf(core), () => this.#open(core, chunks));
  }

  async #open(core: StagedCore, chunks: readonly Chunk[]): Promise<PartialFile> {
    if (this.#files.read().state === "trial") throw onTrial();
    await mkdir(this.#files.updates, { recursive: true, mode: 0o700 });
    const path = this.#files.part(core.sha256);
    await this.#dropPartsBut(basename(path));
    await this.#makeRoom(core, path);
    const part = await PartFile.open(path, core.sizeBytes, chunks);
    try {
      for (const whole of this.#wholeCores()) if (!part.isWhole) await part.fillFrom(whole);
    } catch (error) {
      await part.close();
      throw error;
    }
    return part.partial(actionOf(core), () => this.#finish(core, part, path));
  }

  async #finish(core: StagedCore, part: PartFile, path: string): Promise<void> {
    const { sha256, checked } = await part.seal(CORE_MODE);
    if (sha256 !== core.sha256) {
      await removeDurably(path);
      throw new MyceliumError(
        "STATE_CORRUPT",
        `Cannot stage version ${core.version}: found SHA-256 ${sha256} on the disk, needed ${core.sha256}; it was ` +
          "deleted and will be fetched again",
      );
    }
    await this.#makeStandby(core, path, checked);
  }

  /** All of it holds the lock, because the launcher deletes cores that the record does not name. */
  async #makeStandby(core: SlotCore, part: string, checked: CheckedStat): Promise<void> {
    const { sha256, version, stateFormat } = core;
    await this.#files.locked(async (write) => {
      const record = this.#files.read();
      if (record.state === "trial") throw onTrial();
      await renameDurably(part, this.#files.core(sha256));
      if (record.active.sha256 === sha256) return;
      await write(withStandby(record, { sha256, version, stateFormat }, checked));
      const before = record.standby?.sha256;
      if (before !== undefined && before !== sha256) await removeDurably(this.#files.core(before));
    });
  }

  /** Makes room for a third core; if there is none, the standby is deleted. Throws DISK_FULL. */
  async #makeRoom(core: StagedCore, partPath: string): Promise<void> {
    const { slots } = this.#files;
    const room = await roomFor(slots, core.sizeBytes, partPath, this.#reserveBytes);
    if (room.freeBytes >= room.neededBytes) return;
    const { standby, state } = this.#files.read();
    const standbyPath = standby === null ? null : this.#files.core(standby.sha256);
    const spareBytes = standbyPath === null ? 0 : Bun.file(standbyPath).size;
    if (
      standbyPath === null ||
      state === "trial" ||
      room.freeBytes + spareBytes < room.neededBytes
    ) {
      throw noRoom(core.version, slots, room);
    }
    await this.#files.change((record) => {
      if (record.state === "trial") throw onTrial();
      return withoutStandby(record);
    });
    await removeDurably(standbyPath);
  }

  #wholeCores(): readonly string[] {
    const { active, standby } = this.#files.read();
    return [standby, active]
      .flatMap((core) => (core === null ? [] : [this.#files.core(core.sha256)]))
      .filter((path) => existsSync(path));
  }

  /** Deletes unfinished files of earlier releases. */
  async #dropPartsBut(keep: string): Promise<void> {
    for (const name of readdirSync(this.#files.updates)) {
      if (name === keep || !PART_NAME.test(name)) continue;
      await removeDurably(join(this.#files.updates, name));
    }
  }
}

function actionOf({ version }: StagedCore): string {
  return `stage version ${version}`;
}

/** Extra disk space for the slot record, the release's metadata and its chunk index. */
const MARGIN_SIZE_BYTES = 8 * 1_048_576;
/** Unit of `stat.blocks` on every file system. */
const BLOCK_SIZE_BYTES = 512;

export interface Room {
  readonly freeBytes: number;
  readonly neededBytes: number;
}

/** Computes free and needed disk space. `reserveBytes` must stay free, and the space of an unfinished file is not counted again. */
export async function roomFor(
  directory: string,
  sizeBytes: number,
  partPath: string,
  reserveBytes: number,
): Promise<Room> {
  const { bavail, bsize } = await statfs(directory);
  const part = statSync(partPath, { throwIfNoEntry: false });
  const held = Math.min(sizeBytes, (part?.blocks ?? 0) * BLOCK_SIZE_BYTES);
  return {
    freeBytes: bavail * bsize,
    neededBytes: sizeBytes - held + MARGIN_SIZE_BYTES + reserveBytes,
  };
}

export function noRoom(version: string, directory: string, room: Room): MyceliumError {
  return new MyceliumError(
    "DISK_FULL",
    `Cannot stage version ${version}: found ${formatSizeBytes(room.freeBytes)} free in ${directory}, needed ` +
      `${formatSizeBytes(room.neededBytes)} (DISK_RESERVE included); free some space`,
    { details: { freeBytes: room.freeBytes, neededBytes: room.neededBytes } },
  );
}
