/**
 * Starts and stops the agent the way this machine runs it: as a systemd unit if one is installed, else as a
 * background process with its pid and log file in the state directory.
 */

import { execFileSync, spawnSync } from "node:child_process";
import { MyceliumError } from "../base/index.ts";
import { backgroundPid, startInBackground, stopInBackground } from "./background.ts";
import { hasSystemdUnit, SYSTEM_STATE, UNIT } from "./state-directory.ts";

export interface Service {
  /** Its name in messages, such as "the systemd unit mycelium.service". */
  readonly name: string;
  readonly isRunning: boolean;
  /** Resolves when the agent answers. */
  start(): Promise<void>;
  /** Resolves when the agent has ended. */
  stop(): Promise<void>;
}

/** Finds the service that runs the node. Returns null if there is none, and the node is run by hand with `mycelium run`. */
export function serviceOf(
  stateDirectory: string,
  environment: Readonly<Record<string, string | undefined>>,
): Service | null {
  if (stateDirectory === SYSTEM_STATE && hasSystemdUnit()) return systemdService();
  const pid = backgroundPid(stateDirectory);
  if (pid === null) return null;
  return {
    name: `the background process of ${stateDirectory}`,
    isRunning: pid.isAlive,
    start: async () => void (await startInBackground(stateDirectory, [], environment)),
    stop: () => stopInBackground(stateDirectory),
  };
}

function systemdService(): Service {
  const active = spawnSync("systemctl", ["is-active", "--quiet", UNIT]).status === 0;
  return {
    name: `the systemd unit ${UNIT}`,
    isRunning: active,
    // Type=notify: systemctl returns when the agent has said that it is ready.
    start: async () => systemctl("enable", "--now", UNIT),
    stop: async () => systemctl("disable", "--now", UNIT),
  };
}

function systemctl(...words: string[]): void {
  try {
    execFileSync("systemctl", words, { stdio: ["ignore", "ignore", "pipe"] });
  } catch (error) {
    throw new MyceliumError(
      "FORBIDDEN",
      `Cannot run \`systemctl ${words.join(" ")}\`; look at \`systemctl status ${UNIT}\`, or run this as root`,
      { cause: error },
    );
  }
}
