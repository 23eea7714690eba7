/** Runs the node of a state directory until it is told to stop. */

import {
  LastLines,
  LineLogger,
  openSystemdNotifier,
  PrometheusMetrics,
  SystemClock,
  type SystemdNotifier,
} from "../adapters/host/index.ts";
import { StateDirectory } from "../adapters/state/index.ts";
import {
  errorCodeOf,
  formatSizeBytes,
  MyceliumError,
  messageOf,
  reasonOf,
  toHex,
} from "../base/index.ts";
import { type Answer, VERSION } from "../domain/api/index.ts";
import type { AssignedSettings, Config } from "../domain/config/index.ts";
import { verifyGrant } from "../domain/identity/index.ts";
import { beginTrial, endTrial } from "./assigned-settings.ts";
import { openNode } from "./node.ts";
import type { Ending } from "./node-ports.ts";
import { type Host, openPorts } from "./own-ports.ts";
import { isLogLost } from "./raft-groups.ts";
import { beginAnewHere } from "./recovery.ts";
import type { RunningNode } from "./running-node.ts";
import { nodeSettings } from "./settings.ts";
import { databaseDirectories, forgetDropped } from "./state/databases.ts";
import { removeNode } from "./state/init.ts";
import { setNodeAside } from "./state/left-node.ts";
import { holdsNode, loadNodeState, type NodeState, noNodeIn } from "./state/node-state.ts";
import { beginNextLife } from "./state/replica-life.ts";
import { type Launch, type OwnSlots, ownSlots } from "./updates/slots.ts";

interface Loaded {
  readonly config: Config;
  /** The settings as `mycelium config` shows them. */
  readonly view: Answer<"GET /v1/config">;
  /** Makes a backup at BACKUP_URL; null if that is not set. See `BackupSchedule`. */
  readonly makeBackup: (() => Promise<string | null>) | null;
}

export interface RunOptions {
  /** Reads all settings, with these in place of those that the network gave. Throws BAD_CONFIG. */
  readonly load: (assigned?: AssignedSettings) => Loaded;
  /** NOTIFY_SOCKET and half of WATCHDOG_USEC, if systemd supervises the process. */
  readonly notifySocket: string | null;
  readonly watchdogMs: number | null;
  /** Whether to accept a state directory that was moved. */
  readonly adopt: boolean;
  readonly launch: Launch;
  readonly writeLog: (line: string) => void;
}

/** How long a node with a hanging writer has to hand over leadership and answer clients before it stops. */
const GIVE_WAY_MS = 1_000;
const STOP_WITHOUT_WRITER_MS = 2_000;
/** Pause before the restart after a failure of the log. */
const RESTART_DELAY_MS = 1_000;
/** How long the node may take to stop before a new version starts. Acknowledged writes are on disk anyway. */
const SWITCH_STOP_MS = 20_000;

/** Runs the agent, and resolves with the exit status: 0 after a graceful end. Throws if it cannot start. */
export async function runAgent(options: RunOptions): Promise<number> {
  let loaded = options.load();
  const { config } = loaded;
  const { promise: signalled, resolve: end } = Promise.withResolvers<Ending>();
  const bare = makeHost(() => loaded.config, options.writeLog);
  let isStopAsked = false;
  const onSignal = () => {
    isStopAsked = true;
    end({ kind: "stop" });
  };
  process.on("SIGTERM", onSignal);
  process.on("SIGINT", onSignal);
  const directory = StateDirectory.open(config.state, { create: false, adopt: options.adopt });
  if (!holdsNode(directory)) {
    directory.discard();
    throw noNodeIn(config.state);
  }
  try {
    const notifier = openSystemdNotifier(options.notifySocket);
    const slots = ownSlots(config, options.launch);
    const host: Host = { ...bare, slots };
    for (;;) {
      beginTrial(directory);
      loaded = options.load();
      const ending = await life({ ...loaded, options, directory, notifier }, host, signalled);
      if (ending.kind === "stop" || ending.kind === "leave" || isStopAsked) {
        await endAsAsked(slots, host);
        return 0;
      }
      if (ending.kind === "switch") await switchNow(slots, notifier, host);
      await new Promise((resolve) => setTimeout(resolve, RESTART_DELAY_MS));
    }
  } finally {
    directory.close();
  }
}

/** Everything that this process needs to run its node. */
interface NodeOwner extends Loaded {
  readonly options: RunOptions;
  readonly directory: StateDirectory;
  readonly notifier: SystemdNotifier;
}

/** Runs the node once. If a core on trial cannot start, it is reverted, because the previous one could. */
async function life(owner: NodeOwner, host: Host, signalled: Promise<Ending>): Promise<Ending> {
  const { config, directory } = owner;
  const { slots } = host;
  try {
    const state = loadNodeState(directory, host.clock.wallMs());
    checkWanted(config, state);
    const ending = await serve(owner, state, host, signalled);
    if (ending.kind === "leave") forget(config, directory, state, ending);
    if (ending.kind === "begin anew") {
      await beginAnewHere(directory, state, ending.lost, host.clock.wallMs());
      host.logger.warn("this node has begun anew", { without: ending.lost.join(" ") });
    }
    return ending;
  } catch (error) {
    const reason = `it cannot start: ${reasonOf(error)}`;
    if (endTrial(directory, reason)) return { kind: "restart" };
    if (slots === null || !(await slots.slotStore.revert(reason))) throw error;
    host.logger.error("this version is reverted", { version: VERSION, reason });
    return { kind: "switch" };
  }
}

async function endAsAsked(slots: OwnSlots | null, host: Host): Promise<void> {
  try {
    await slots?.slotStore.endAsAsked();
  } catch (error) {
    // Then this start counts as a failed one.
    host.logger.warn("cannot note that this version ended as asked", { reason: messageOf(error) });
  }
}

/** Replaces this process by the active core. Returns only if that cannot be started; this version then continues. */
async function switchNow(
  slots: OwnSlots | null,
  notifier: SystemdNotifier,
  host: Host,
): Promise<void> {
  notifier.notify("WATCHDOG=1\nSTATUS=switching to another version");
  try {
    slots?.become();
  } catch (error) {
    if (!(error instanceof MyceliumError)) throw error;
    host.logger.error("cannot switch to another version, this one continues", {
      reason: error.message,
    });
    await slots?.slotStore.undoSwitch(error.message);
  }
}

/** Runs the node once, from opening its log to closing it. */
async function serve(
  owner: NodeOwner,
  state: NodeState,
  host: Host,
  signalled: Promise<Ending>,
): Promise<Ending> {
  const { notifier, options } = owner;
  const { slots } = host;
  const { promise: ended, resolve: end } = Promise.withResolvers<Ending>();
  let stopMaxMs = SWITCH_STOP_MS;
  const onWriterStuck = (error: MyceliumError) => {
    const { cause } = error;
    host.logger.error("the writer hangs or has failed, this process starts again", {
      reason: messageOf(cause ?? error),
      stack: cause instanceof Error ? (cause.stack ?? null) : null,
    });
    const endNow = () => (slots === null ? host.onFatal(error) : end({ kind: "switch" }));
    stopMaxMs = STOP_WITHOUT_WRITER_MS;
    // Clients are answered first, and another node takes over leadership.
    host.clock.after(GIVE_WAY_MS, endNow);
  };
  const { close, node } = await openInSomeLife(owner, state, host, { end, onWriterStuck });
  const stopFeeding = feedWatchdog(host, notifier, options.watchdogMs);
  let ending: Ending | null = null;
  try {
    notifier.notify("READY=1\nSTATUS=serving");
    ending = await untilEnded(Promise.race([ended, signalled]));
    if (ending.kind === "fail") throw ending.error;
    if (ending.kind === "stop" || ending.kind === "leave") notifier.notify("STOPPING=1");
    return ending;
  } finally {
    stopFeeding();
    const stop = () => node.stop().then(close);
    if (ending?.kind === "switch") {
      slots?.seeOff();
      await atMost(stopMaxMs, stop());
    } else await stop();
  }
}

/** Opens the node; if its log is lost, as a new replica. */
async function openInSomeLife(
  { config, directory, makeBackup, options, view }: NodeOwner,
  state: NodeState,
  host: Host,
  life: { end(ending: Ending): void; onWriterStuck(error: MyceliumError): void },
): Promise<{ readonly node: RunningNode; close(): Promise<void> }> {
  for (let hasBegunAnew = false; ; hasBegunAnew = true) {
    const { close, ports } = await openPorts(config, host, directory, state, {
      ...life,
      makeBackup,
      checkSettings: (assigned) => checkRoom(options.load(assigned).config, directory),
    });
    try {
      const node = await openNode(ports, nodeSettings(config, view), state);
      return { node, close };
    } catch (error) {
      await close();
      if (!isLogLost(error) || hasBegunAnew) throw error;
      await beginNextLife(error, ports, config, directory, state);
    }
  }
}

/** A node without its reserve refuses all writes until there is room, so such a setting could stop the network. */
function checkRoom({ diskReserveBytes }: Config, directory: StateDirectory): void {
  const freeBytes = directory.freeBytes();
  if (freeBytes >= diskReserveBytes) return;
  const [free, wanted] = [freeBytes, diskReserveBytes].map(formatSizeBytes);
  const message = `Cannot use DISK_RESERVE=${wanted}: only ${free} are free, so this node would refuse all writes`;
  throw new MyceliumError("BAD_CONFIG", message);
}

async function atMost(timeoutMs: number, step: Promise<void>): Promise<void> {
  const { promise: expired, resolve } = Promise.withResolvers<void>();
  const timer = setTimeout(resolve, timeoutMs);
  await Promise.race([step, expired]);
  clearTimeout(timer);
}

/** Waits for the end. A running interval keeps the process alive, which the node's own timers do not. */
async function untilEnded(ended: Promise<Ending>): Promise<Ending> {
  const alive = setInterval(() => {}, 2 ** 30);
  try {
    return await ended;
  } finally {
    clearInterval(alive);
  }
}

function makeHost(settings: () => Config, writeLog: RunOptions["writeLog"]): Omit<Host, "slots"> {
  const clock = new SystemClock();
  const last = new LastLines();
  const lastLines = (after: number) => last.after(after);
  const logger = new LineLogger({
    clock,
    get level() {
      return settings().logLevel;
    },
    format: settings().logFormat,
    write: (line) => {
      last.add(line, clock.wallMs());
      writeLog(line);
    },
  });
  const onFatal = (error: unknown): void => {
    // The memory cannot be trusted after a bug, but the disk can. So the process ends and is started again.
    logger.error("fatal error, the process ends", {
      reason: messageOf(error),
      code: errorCodeOf(error) ?? "BUG",
      stack: error instanceof Error ? (error.stack ?? null) : null,
    });
    process.exit(70);
  };
  process.on("uncaughtException", onFatal);
  process.on("unhandledRejection", onFatal);
  return { clock, lastLines, logger, metrics: new PrometheusMetrics(), onFatal, damages: [] };
}

/** Reports to systemd's watchdog regularly. Returns a function that stops this. */
function feedWatchdog(host: Host, notifier: SystemdNotifier, intervalMs: number | null) {
  if (intervalMs === null) return () => {};
  let timer = host.clock.after(intervalMs, feed);
  function feed(): void {
    notifier.notify("WATCHDOG=1");
    timer = host.clock.after(intervalMs ?? 0, feed);
  }
  return () => timer.cancel();
}

/** Throws if settings demand another network, key or role than the node has. */
function checkWanted(config: Config, state: NodeState): void {
  const { network, key, grant } = state;
  const verdict = verifyGrant(grant, network, Date.now());
  const role = verdict.ok ? verdict.grant.role : null;
  const wanted: readonly (readonly [string, string | null, string])[] = [
    ["NETWORK_ID", config.networkId === "testnet" ? null : config.networkId, network.id],
    ["PUBLIC_KEY", config.publicKey, toHex(key.publicKey)],
    ["NODE_TYPE", config.nodeType, role ?? "none"],
  ];
  for (const [name, needed, found] of wanted) {
    if (needed === null || needed === found) continue;
    throw new MyceliumError(
      "BAD_CONFIG",
      `Cannot run: ${name} is set to ${needed}, but the node in ${config.state} has ${found}; correct the setting, ` +
        "or name another directory with --state",
    );
  }
}

/** Sets the node's state aside after it has left, or deletes it. */
function forget(
  config: Config,
  directory: StateDirectory,
  state: NodeState,
  { mayReturn, wipe }: Extract<Ending, { kind: "leave" }>,
): void {
  if (!wipe) {
    setNodeAside(config, directory, state.network.id, mayReturn);
    return;
  }
  removeNode(directory);
  for (const path of databaseDirectories(directory, config.databasePath)) directory.remove(path);
  forgetDropped(directory, config.databasePath, 0);
}
