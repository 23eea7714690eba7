/**
 * `mycelium run` starts the agent, in the foreground for a supervisor or in the background without one. `mycelium
 * stop` ends it.
 */

import { MyceliumError } from "../../base/index.ts";
import { foreignEntriesIn } from "../../disk/index.ts";
import { type Config, explainConfig, loadConfig } from "../../domain/config/index.ts";
import { logPath, logWriter, startInBackground, takeOverPid, untilStopped } from "../background.ts";
import { command, STATE_ARG } from "../command.ts";
import { exitStatus, runAsOwner, spawnSelf } from "../self.ts";
import { serviceOf } from "../service.ts";
import { asEnvironment, configInput, configOf, givenSettings, SETTING_ARGS } from "../settings.ts";
import { assertHasNode, stateDirectoryOf } from "../state-directory.ts";
import type { Terminal } from "../terminal.ts";

export const runCommand = command({
  name: "run",
  summary: "Run this node until it is told to stop",
  examples: ["mycelium run", "mycelium run --state ./a --background"],
  args: {
    background: {
      type: "boolean",
      description: "start it in the background; the log file is in the state directory",
    },
    adopt: {
      type: "boolean",
      description: "accept a state directory that was moved from another machine; never run both",
    },
    ...SETTING_ARGS,
  },
  run: async (args, { terminal, rawArgs }) => {
    const config = configOf(args, terminal);
    assertHasNode(config.state, givenSettings(args)["state"]);
    assertOwnerCanUse(config.state);
    if (args.background) {
      const flags = Object.entries({ ...givenSettings(args), adopt: args.adopt }).flatMap(
        ([flag, value]) => (flag === "state" || value === undefined ? [] : [`--${flag}=${value}`]),
      );
      const pid = await startInBackground(config.state, flags, terminal.environment);
      const log = logPath(config.state);
      return { json: { pid, log }, text: `The node runs as process ${pid}; its log is ${log}` };
    }
    const status = await runAsOwner(config.state, ["run", ...rawArgs], terminal.environment);
    if (status !== null) return status;
    takeOverPid(config.state);
    const { runAgent } = await import("../../agent/index.ts");
    const given = givenSettings(args);
    return runAgent({
      load: (assigned) => {
        const input = configInput(given, terminal);
        const sources = assigned === undefined ? input : { ...input, network: assigned };
        const loaded = loadConfig(sources);
        return {
          config: loaded,
          view: { settings: explainConfig(sources) },
          makeBackup: scheduledBackup(loaded, given, terminal.environment),
        };
      },
      adopt: args.adopt === true,
      writeLog: logWriter(config.state),
      launch: {
        launcher: terminal.environment["MYCELIUM_LAUNCHER"] || null,
        environment: terminal.environment,
      },
      ...supervisorOf(terminal.environment),
    });
  },
});

/** Throws STATE_FOREIGN. Root can look before the node's user runs into it, and knows what to do. */
function assertOwnerCanUse(state: string): void {
  const foreign = foreignEntriesIn(state);
  if (foreign === null) return;
  throw new MyceliumError("STATE_FOREIGN", `Cannot run: ${foreign.found}; ${foreign.todo}`);
}

/** How to report to systemd as a Type=notify service with a watchdog (sd_notify(3), sd_watchdog_enabled(3)). */
function supervisorOf(environment: Terminal["environment"]): {
  notifySocket: string | null;
  watchdogMs: number | null;
} {
  const watchdogUs = Number(environment["WATCHDOG_USEC"] ?? 0);
  const isForUs = (environment["WATCHDOG_PID"] ?? String(process.pid)) === String(process.pid);
  return {
    notifySocket: environment["NOTIFY_SOCKET"] || null,
    // Twice as often as systemd demands, so that one late report does no harm.
    watchdogMs: watchdogUs > 0 && isForUs ? Math.floor(watchdogUs / 2_000) : null,
  };
}

// Scheduled backups: the running node starts `mycelium backup` as a child process with its own settings.

const REASON_LENGTH_MAX = 1_000;

/**
 * Null when BACKUP_URL is not set. `given` are the node's own flags. The returned function makes a backup and resolves
 * with null, or with the reason why it failed.
 */
export function scheduledBackup(
  { backupIntervalMs, backupKeep, backupUrl, state }: Config,
  given: Readonly<Record<string, string>>,
  environment: Terminal["environment"],
): (() => Promise<string | null>) | null {
  if (backupUrl === null) return null;
  const env = { ...environment, ...asEnvironment({ ...given, state }) };
  // If several nodes have the same target, one of them makes the copy. Their rounds may differ by some minutes.
  const every = `--every=${Math.ceil(backupIntervalMs * 0.75)}ms`;
  const words = ["backup", backupUrl, "--shard=all", `--keep=${backupKeep}`, every];
  return async () => {
    const child = spawnSelf(environment, words, {
      env,
      stdio: ["ignore", "ignore", "pipe"],
    });
    let told = "";
    child.stderr?.on("data", (part: Buffer) => {
      told = (told + part.toString()).slice(-REASON_LENGTH_MAX);
    });
    try {
      const status = await exitStatus(child);
      return status === 0 ? null : told.trim() || `mycelium backup ended with status ${status}`;
    } catch (error) {
      return `mycelium backup did not start: ${String(error)}`;
    }
  };
}

// `mycelium stop`: stops the agent, which hands over leadership first.

export const stopCommand = command({
  name: "stop",
  summary: "Stop this node; it stays a member and `run` starts it again",
  examples: ["mycelium stop", "mycelium stop --state ./a"],
  args: STATE_ARG,
  run: async (args, { client, terminal }) => {
    const state = stateDirectoryOf(args.state, terminal);
    const service = serviceOf(state, terminal.environment);
    if (service?.isRunning) await service.stop();
    else {
      await client.ask("POST /v1/stop");
      await untilStopped(state);
    }
    return { json: { stopped: true }, text: "The node has stopped" };
  },
});
