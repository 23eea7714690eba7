/** This process's slots: which core it runs, and how it switches to another one. */

import { spawnSync } from "node:child_process";
import { accessSync, constants, realpathSync } from "node:fs";
import { link, mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import {
  becomeLauncher,
  ownArguments,
  readTrailer,
  SlotDirectory,
  slotOf,
} from "../../adapters/files/index.ts";
import { installLauncher } from "../../adapters/privileged/index.ts";
import { MyceliumError, reasonOf } from "../../base/index.ts";
import type { Config } from "../../domain/config/index.ts";
import type { ShippedTrailer } from "../../domain/update/index.ts";
import type { SlotStore } from "../../ports/index.ts";

/** How this process was started. */
export interface Launch {
  /** MYCELIUM_LAUNCHER: the executable that started this core; null when it was started without one. */
  readonly launcher: string | null;
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/** A node's access to its slots. It only has this if the launcher started it. */
export interface OwnSlots {
  readonly slotStore: SlotStore;
  /** Throws STATE_MISSING if the launcher is missing. */
  checkLauncher(): void;
  /**
   * Called before this process stops to switch to another core. If it crashes on the way and has no supervisor, the
   * launcher is started instead.
   */
  seeOff(): void;
  /** Replaces this process by the active core. Only returns by throwing STATE_MISSING; the process then continues. */
  become(): never;
  /** Launcher and core in the installed file; null if it cannot be read. */
  installed(): Promise<ShippedTrailer | null>;
  /** Replaces the installed file. The root helper checks the signed sums. */
  install(shipped: string, sums: Uint8Array, signature: Uint8Array): Promise<void>;
}

/** Opens the slots. Returns null for a core that is outside the slots or was started without the launcher. */
export function ownSlots(config: Config, { launcher, environment }: Launch): OwnSlots | null {
  const stateDirectory = realpathSync(config.state);
  const running = slotOf(process.execPath, stateDirectory);
  if (launcher === null || running === null) return null;
  const reserveBytes = config.diskReserveBytes;
  const slotStore = new SlotDirectory({ stateDirectory, running, reserveBytes });
  return {
    slotStore,
    checkLauncher: () => checkExecutable(launcher),
    seeOff: () => {
      // During a trial the launcher's guardian already does this.
      if (!isOnTrial(slotStore)) return;
      const words = ["--launcher-see-off", String(process.pid), ...ownArguments()];
      spawnSync(launcher, words, { env: environment, stdio: ["ignore", "ignore", "inherit"] });
    },
    become: () => becomeLauncher(launcher, ownArguments(), environment),
    installed: () => readTrailer(launcher),
    install: (shipped, sums, signature) =>
      install({ program: launcher, shipped, sums, signature, stateDirectory }),
  };
}

/** Whether the core is on trial; also true if the record cannot be read. */
function isOnTrial(slotStore: SlotStore): boolean {
  try {
    return slotStore.read().state === "trial";
  } catch (error) {
    if (error instanceof MyceliumError) return true;
    throw error;
  }
}

interface Installation {
  readonly program: string;
  readonly shipped: string;
  readonly sums: Uint8Array;
  readonly signature: Uint8Array;
  readonly stateDirectory: string;
}

/** Collects the files for `installLauncher` in a temporary directory. */
async function install({ program, shipped, sums, signature, stateDirectory }: Installation) {
  const directory = join(stateDirectory, "update/launcher");
  try {
    await rm(directory, { recursive: true, force: true });
    await mkdir(directory, { mode: 0o700 });
    await link(shipped, join(directory, "mycelium"));
    await writeFile(join(directory, "SHA256SUMS"), sums);
    await writeFile(join(directory, "SHA256SUMS.sig"), signature);
    await installLauncher({ program, directory });
  } catch (error) {
    if (error instanceof MyceliumError) throw error;
    const message = `Cannot replace ${program}: ${reasonOf(error)}`;
    throw new MyceliumError("STATE_NOT_WRITABLE", message, { cause: error });
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

function checkExecutable(path: string): void {
  try {
    accessSync(path, constants.X_OK);
  } catch (cause) {
    throw new MyceliumError(
      "STATE_MISSING",
      `Cannot switch to another version: the launcher ${path} is gone or may not be executed; install mycelium again`,
      { cause },
    );
  }
}
