/** A node that runs in the background without systemd: mycelium.pid and mycelium.log in its state directory. */

import {
  closeSync,
  copyFileSync,
  fstatSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { MyceliumError, messageOf, reasonOf, unlessRefused } from "../base/index.ts";
import { LocalClient } from "../client/index.ts";
import { asOwnerOf } from "../disk/index.ts";
import { localSocketPath, type Status } from "../domain/api/index.ts";
import { runAsOwnerOptions, spawnSelf } from "./self.ts";

const START_TIMEOUT_MS = 30_000;
const STOP_TIMEOUT_MS = 30_000;
const POLL_INTERVAL_MS = 25;
/** Time for the first election, so that `mycelium status` right after the start does not report a missing leader. */
const LEADER_WAIT_MS = 3_000;
/** A log begins again at this size, and one older log is kept. It is small because the node waits while it is copied. */
const LOG_SIZE_MAX = 4 * 1_024 * 1_024;
const LOG_LINES_SHOWN = 5;
const STANDARD_ERROR = 2;

const pidPath = (stateDirectory: string) => `${stateDirectory}/mycelium.pid`;
export const logPath = (stateDirectory: string) => `${stateDirectory}/mycelium.log`;

/** Null when the node was not started in the background. */
export function backgroundPid(
  stateDirectory: string,
): { readonly pid: number; readonly isAlive: boolean } | null {
  let text: string;
  try {
    text = readFileSync(pidPath(stateDirectory), "utf8").trim();
  } catch {
    return null;
  }
  const pid = /^\d{1,10}$/.test(text) ? Number(text) : 0;
  return { pid, isAlive: pid > 0 && isOurs(pid, stateDirectory) };
}

/**
 * Resolves with the process id once the agent answers. If it ends before that, throws the reason from its log. Throws
 * BAD_ARGUMENT when it already runs and flags ask for other settings.
 */
export async function startInBackground(
  stateDirectory: string,
  settingFlags: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
): Promise<number> {
  const running = backgroundPid(stateDirectory);
  if (running?.isAlive && (await isStaying(stateDirectory))) {
    if (settingFlags.length === 0) return running.pid;
    throw new MyceliumError(
      "BAD_ARGUMENT",
      `Cannot start the agent with ${settingFlags.join(" ")}: it runs already, as process ${running.pid}, with the ` +
        `settings it had at its start; \`mycelium stop --state ${stateDirectory}\` first`,
    );
  }
  if (running?.isAlive !== true && (await statusOf(stateDirectory)) !== null) {
    throw new MyceliumError(
      "CONFLICT",
      "Cannot start the node in the background: it runs already, as a service or in another terminal; `mycelium " +
        `stop --state ${stateDirectory}\` ends it`,
    );
  }
  const log = openLog(stateDirectory);
  const startBytes = fstatSync(log).size;
  const child = spawnSelf(environment, ["run", `--state=${stateDirectory}`, ...settingFlags], {
    ...runAsOwnerOptions(stateDirectory),
    detached: true,
    stdio: ["ignore", log, log],
  });
  closeSync(log);
  const ended = new Promise<string>((resolve) => {
    child.once("error", (error) => resolve(messageOf(error)));
    child.once("exit", (code, signal) => resolve(`it ended with ${signal ?? `status ${code}`}`));
  });
  if (child.pid !== undefined) writePid(stateDirectory, child.pid);
  const { pid } = child;
  const problem = await Promise.race([ended, untilAnswers(stateDirectory)]);
  child.unref();
  if (problem === null && pid !== undefined) return pid;
  // On a slow disk it may need longer. Then `stop` and the next start must find it.
  const goesOn = pid !== undefined && child.exitCode === null && child.signalCode === null;
  if (!goesOn) rmSync(pidPath(stateDirectory), { force: true });
  const more = goesOn ? `; process ${pid} goes on trying` : "";
  throw failedStart(stateDirectory, `${problem ?? "it has no process id"}${more}`, startBytes);
}

/**
 * Writes this process's id to the pid file of a background node. While a new version is on trial, the launcher
 * restarts a crashed node as a new process, which may be this one.
 */
export function takeOverPid(stateDirectory: string): void {
  const before = backgroundPid(stateDirectory);
  if (before !== null && !before.isAlive) writePid(stateDirectory, process.pid);
}

/** Asks the agent to stop, waits until it has ended, and removes the pid file. */
export async function stopInBackground(stateDirectory: string): Promise<void> {
  const running = backgroundPid(stateDirectory);
  if (running?.isAlive) {
    process.kill(running.pid, "SIGTERM");
    await untilStopped(stateDirectory);
  }
  rmSync(pidPath(stateDirectory), { force: true });
}

/**
 * Resolves when the agent, which was told to stop, has released the state directory, so that a new one can start. That is
 * the last thing it does. Throws TIMEOUT after 30 s.
 */
export async function untilStopped(stateDirectory: string): Promise<void> {
  const { isStateHeld } = await import("../agent/index.ts");
  const isOver = await until(STOP_TIMEOUT_MS, async () => !isStateHeld(stateDirectory) || null);
  if (isOver) return;
  throw new MyceliumError(
    "TIMEOUT",
    `Cannot stop the agent: it still runs after ${STOP_TIMEOUT_MS / 1_000} s; look at \`mycelium logs\`, or end its ` +
      "process with `kill -9` (nothing is lost)",
  );
}

/** Calls `look` repeatedly until it finds something; null after `timeoutMs`. */
export async function until<T>(
  timeoutMs: number,
  look: () => Promise<T | null>,
): Promise<T | null> {
  const endMs = performance.now() + timeoutMs;
  for (;;) {
    const found = await look();
    if (found !== null || performance.now() > endMs) return found;
    await Bun.sleep(POLL_INTERVAL_MS);
  }
}

/** Null if no agent answers. */
function statusOf(stateDirectory: string): Promise<Status | null> {
  return unlessRefused(new LocalClient(localSocketPath(stateDirectory)).ask("GET /v1/status"));
}

/** Whether the agent, whose process lives, goes on. If it was told to stop, waits until it has ended. */
async function isStaying(stateDirectory: string): Promise<boolean> {
  const answer = await until(STOP_TIMEOUT_MS, async () => {
    if (!backgroundPid(stateDirectory)?.isAlive) return false;
    const status = await statusOf(stateDirectory);
    return status === null || status.node.state === "stopping" ? null : true;
  });
  return answer ?? true;
}

/**
 * Waits until the agent answers, and shortly for a leader. Resolves with null, or after 30 s with the reason why it
 * does not answer.
 */
async function untilAnswers(stateDirectory: string): Promise<string | null> {
  const client = new LocalClient(localSocketPath(stateDirectory));
  let problem = "it does not answer";
  const isUp = await until(START_TIMEOUT_MS, async () => {
    const status = await unlessRefused(client.ask("GET /v1/status"), (error) => {
      problem = `it does not answer: ${reasonOf(error)}`;
    });
    if (status === null) return null;
    return status.raft.leader !== null || status.node.uptimeMs > LEADER_WAIT_MS || null;
  });
  return isUp ? null : problem;
}

function openLog(stateDirectory: string): number {
  mkdirSync(stateDirectory, { recursive: true, mode: 0o700 });
  const path = logPath(stateDirectory);
  return asOwnerOf(stateDirectory, () => {
    const { size = 0, uid } = statSync(path, { throwIfNoEntry: false }) ?? {};
    // Older releases made it root's if root had started the node.
    const isOthers = uid !== undefined && uid !== process.geteuid?.();
    if (size > LOG_SIZE_MAX || isOthers) renameSync(path, `${path}.1`);
    return openSync(path, "a", 0o600);
  });
}

/**
 * Returns the function by which a node writes a line to standard error, and which limits the size of mycelium.log if that is where
 * it goes. The file is copied and emptied, not renamed, because the launcher and the node's children keep it open.
 */
export function logWriter(stateDirectory: string): (line: string) => void {
  const path = logPath(stateDirectory);
  const own = fstatSync(STANDARD_ERROR);
  const log = statSync(path, { throwIfNoEntry: false });
  const isLog = log?.ino === own.ino && log.dev === own.dev;
  let sizeBytes = own.size;
  return (line) => {
    if (isLog && sizeBytes >= LOG_SIZE_MAX) {
      sizeBytes = 0;
      beginLogAgain(path);
    }
    sizeBytes += Buffer.byteLength(line);
    process.stderr.write(line);
  };
}

/** A node goes on when its log cannot be cut. If the disk has no room for the copy, the old lines are lost. */
function beginLogAgain(path: string): void {
  try {
    try {
      rmSync(`${path}.1`, { force: true });
      copyFileSync(path, `${path}.1`);
    } finally {
      ftruncateSync(STANDARD_ERROR, 0);
    }
  } catch (error) {
    const told = {
      time: new Date(),
      level: "warn",
      message: "older lines of the log are not kept",
    };
    process.stderr.write(`${JSON.stringify({ ...told, reason: reasonOf(error) })}\n`);
  }
}

function writePid(stateDirectory: string, pid: number): void {
  const path = pidPath(stateDirectory);
  asOwnerOf(stateDirectory, () => {
    rmSync(path, { force: true });
    writeFileSync(path, `${pid}\n`, { mode: 0o644 });
  });
}

/** Reads the log from `startBytes` on, where this run began, or all of it if it has begun again since. */
function failedStart(stateDirectory: string, outcome: string, startBytes: number): MyceliumError {
  const path = logPath(stateDirectory);
  const log = readFileSync(path);
  const ofRun = log.length < startBytes ? log : log.subarray(startBytes);
  const lines = ofRun.toString().trimEnd().split("\n");
  // For an expected error the agent's last line is the reason.
  const reason = /^(?:error|mycelium): (.*)/.exec(lines.at(-1) ?? "")?.[1];
  return new MyceliumError(
    "CLOSED",
    reason ??
      `Cannot start the node: ${outcome}. The end of ${path}:\n  ${lines.slice(-LOG_LINES_SHOWN).join("\n  ")}`,
  );
}

/** After a reboot another process may have this id, so its command line must name this state directory. */
function isOurs(pid: number, stateDirectory: string): boolean {
  try {
    const words = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
    return words.includes("run") && words.includes(`--state=${stateDirectory}`);
  } catch {
    return false;
  }
}
