export { CrowdWatch } from "./crowd-watch.ts";
export { boundAccepts, collectGarbage, dropFilePages, tellOfTlsOn } from "./own-process.ts";
export { boundReads, lastReadFile, ReadLimit } from "./socket-reads.ts";
export { openSystemdNotifier, type SystemdNotifier } from "./systemd-notify.ts";
export { LastLines, LineLogger, PrometheusMetrics, SystemClock } from "./telemetry.ts";
