/** Answers of the agent's local API, with every field that this release knows. */

import { fromUtf8, utf8 } from "../../../src/base/index.ts";
import {
  type Answer,
  errorAnswerShape,
  REQUESTS,
  type Status,
  type Summary,
  statusShape,
  summaryShape,
  type UpdateStatus,
} from "../../../src/domain/api/index.ts";
import { decodeAssigned, encodeAssigned } from "../../../src/domain/config/index.ts";
import { barePlanShape } from "../../../src/domain/update/index.ts";
import { courseShape } from "../../../src/domain/update/rollout-plan.ts";
import { codec, type Shape } from "../../../src/domain/wire/index.ts";
import type { Sample } from "../sample.ts";
import { PLAN, REPORT } from "./updates.ts";
import { hex, leader, NOW_MS, network, second, third } from "./world.ts";

const NODE = {
  name: "attic",
  class: "sclerotium",
  role: "validator",
  tier: 0,
  voteWeight: 1,
} as const;
const SHARD: Answer<"POST /v1/shards"> = {
  ...{ name: "events", tables: ["events", "visits"], copies: 3, sizeBytes: 8_192, isSettled: true },
  nodes: [leader.nodeId, second.nodeId, third.nodeId],
  leader: leader.nodeId,
};
const SERVICE: Answer<"POST /v1/services"> = {
  ...{
    name: "shop",
    file: hex("a"),
    instances: null,
    memoryBytes: 67_108_864,
    route: "/shop",
    settings: { KEY: "1" },
  },
  ...{ deployedAtMs: NOW_MS, isStopped: true, fault: "it ended with status 1", canRevert: true },
  deployer: leader.nodeId,
  nodes: [
    {
      ...{ node: leader.nodeId, serving: hex("a"), failures: 2, reason: "it ended with status 1" },
      ...{ memoryBytes: 4_194_304, process: "", isShared: false },
    },
  ],
};
const UPDATE: UpdateStatus = {
  configured: true,
  channel: "stable",
  approval: "operator",
  node: {
    phase: "trial",
    version: "0.1.0",
    coreSha256: hex("a"),
    standby: "0.0.9",
    refused: "it did not confirm within 300 s",
    problem: null,
  },
  available: { version: "0.2.0", notes: "Faster joins" },
  checkedAtMs: NOW_MS,
  checkProblem: "the mirror does not answer",
  heldBack: "it waits for approval",
  plan: {
    id: "update-1",
    kind: "update",
    version: "0.2.0",
    channel: "stable",
    notes: "Faster joins",
    state: "rolling",
    reason: "",
    createdAtMs: NOW_MS,
    finalised: false,
    upcoming: [[second.nodeId], [leader.nodeId]],
    nodes: [
      {
        id: third.nodeId,
        phase: "healthy",
        wave: 0,
        version: "0.2.0",
        standby: "0.1.0",
        progress: 100,
        reason: "",
      },
      {
        id: second.nodeId,
        phase: "waiting",
        wave: null,
        version: "0.1.0",
        standby: null,
        progress: 40,
        reason: "",
      },
    ],
    decision: {
      operation: 1,
      phase: "closed",
      result: "decided",
      needed: 2,
      total: 3,
      toleratesLiar: false,
      participants: [{ id: leader.nodeId, weight: 1, part: "for", reason: "verified" }],
    },
  },
};
const STATUS: Status = {
  node: {
    ...NODE,
    id: leader.nodeId,
    version: "0.1.0",
    uptimeMs: 90_000,
    state: "monitoring",
  },
  network: { id: network.id, name: "home" },
  listen: {
    sqlUrl: "http://127.0.0.1:8080",
    urls: ["http://192.168.1.7:8080"],
    http: "0.0.0.0:8080",
    peer: "0.0.0.0:9090",
    gossip: null,
  },
  raft: {
    leader: leader.nodeId,
    term: 5,
    groups: [
      {
        id: "main",
        role: "leader",
        leader: leader.nodeId,
        term: 5,
        commit: 12,
        applied: 12,
        last: 13,
        replicas: [
          { node: leader.nodeId, weight: 1, voter: true, match: 13, lag: 0 },
          { node: second.nodeId, weight: 0, voter: false, match: null, lag: null },
        ],
      },
    ],
  },
  store: {
    applied: 12,
    lag: 0,
    shards: [
      { name: "main", applied: 12, lag: 0, sizeBytes: 65_536, readOnly: "the disk is full" },
    ],
    stateDirectory: "/var/lib/mycelium",
    diskFreeBytes: 2 ** 36,
  },
  peers: [
    {
      ...NODE,
      id: second.nodeId,
      link: "up",
      addresses: ["10.0.0.2:9090"],
      version: "0.1.0",
      roundTripMs: 0.25,
      unseenMs: null,
      lastError: null,
    },
    {
      id: third.nodeId,
      name: "",
      class: "hypha",
      role: null,
      tier: 2,
      voteWeight: 0,
      link: "down",
      addresses: [],
      version: null,
      roundTripMs: null,
      unseenMs: 5_000,
      lastError: "connection refused",
    },
  ],
  spores: {
    authority: "primary",
    latent: 3,
    cached: 3,
    gossipPeers: 2,
    seeds: [{ name: "/srv/seed.cbor", writable: true, ageMs: 100, problem: null }],
  },
  services: { here: ["shop"], obstacle: "its kernel has no Landlock" },
  memoryBytes: 90_000_000,
  managers: leader.nodeId,
  update: UPDATE,
  healthy: false,
  problems: [
    {
      severity: "fault",
      what: "shard main takes no writes",
      why: "the disk is full",
      todo: "free some space",
    },
  ],
};

function api<T>(name: string, shape: Shape<T>, value: T): Sample {
  return {
    name: `local API: ${name}`,
    form: "json",
    writers: [],
    shape,
    write: () => utf8(JSON.stringify(value)),
    read: (bytes) => shape(JSON.parse(fromUtf8(bytes)), name),
  };
}

const SUMMARY: Summary = {
  ...{ node: STATUS.node, faults: STATUS.problems, lastAct: NOW_MS },
  settings: { digest: hex("a"), isOnTrial: true, outweighed: ["READ_TIMEOUT"], refused: null },
  ...{ memoryBytes: 80_000_000, diskFreeBytes: 1_000_000_000, storedBytes: 8_192 },
  ...{ cpuMs: 1_500.5, requests: 7, requestsMs: 3.5, sentBytes: 4_096 },
};

export const localApiSamples: readonly Sample[] = [
  api("status", REQUESTS["GET /v1/status"].answer, STATUS),
  {
    name: "status for another node",
    form: "cbor",
    writers: ["agent/http/api.ts"],
    write: () => codec(statusShape, "status").encode(STATUS),
    read: (bytes) => codec(statusShape, "status").decode(bytes),
  },
  api("summaries", REQUESTS["GET /v1/summaries"].answer, { nodes: [SUMMARY] }),
  {
    name: "summary for another node",
    form: "cbor",
    writers: ["agent/http/summaries.ts"],
    write: () => codec(summaryShape, "summary").encode(SUMMARY),
    read: (bytes) => codec(summaryShape, "summary").decode(bytes),
  },
  api("update status", REQUESTS["GET /v1/update"].answer, UPDATE),
  api("update plan request", REQUESTS["POST /v1/update/plan"].body, {
    version: "0.2.0",
  }),
  api("update approve request", REQUESTS["POST /v1/update/approve"].body, { version: "0.2.0" }),
  api("update rollback request", REQUESTS["POST /v1/update/rollback"].body, {
    version: "0.1.0",
    nodes: [second.nodeId],
  }),
  api("rollout facts", REQUESTS["GET /v1/rollout"].answer, {
    rollout: {
      ...{ plan: barePlanShape(PLAN, "plan"), revision: 7 },
      verdict: { result: "rejected", reason: "it was voted down" },
    },
    ...{ reports: [REPORT], driver: leader.nodeId, leaders: [leader.nodeId] },
    groups: [[{ node: leader.nodeId, weight: 3 }]],
    members: [{ node: second.nodeId, unseenMs: 1_500.5 }],
    ...{ running: ["0.1.0"], channel: "0.2.0", known: ["0.1.0", "0.2.0"] },
  }),
  api("rollout task done", REQUESTS["POST /v1/rollout"].answer, { isDone: true }),
  api("rollout task", REQUESTS["POST /v1/rollout"].body, {
    step: { operation: 1, revision: 7, course: courseShape(PLAN, "plan") },
    propose: "0.2.0",
  }),
  api("token request", REQUESTS["POST /v1/tokens"].body, {
    role: "miner",
    class: "rhizomorph",
    ttlMs: 3_600_000,
    uses: 3,
  }),
  api("token answer", REQUESTS["POST /v1/tokens"].answer, {
    token: "myc1abc",
    id: "0f3a",
    role: "validator",
    class: "sclerotium",
    uses: 1,
    expiresAtMs: NOW_MS,
  }),
  api("sql token request", REQUESTS["POST /v1/sql-tokens"].body, {
    mode: "ro",
    ttlMs: 3_600_000,
  }),
  api("sql token answer", REQUESTS["POST /v1/sql-tokens"].answer, {
    token: "a.b.c",
    id: "0f3b",
    mode: "rw",
    expiresAtMs: null,
    url: "http://127.0.0.1:8080",
  }),
  api("isolation key request", REQUESTS["POST /v1/isolation-key"].body, { overlapMs: 7_200_000 }),
  api("isolation key answer", REQUESTS["POST /v1/isolation-key"].answer, { untilMs: NOW_MS }),
  api("leave request", REQUESTS["POST /v1/leave"].body, {
    wipe: true,
    abandon: true,
  }),
  api("leave answer", REQUESTS["POST /v1/leave"].answer, {
    left: true,
    wiped: true,
    told: false,
  }),
  api("removal answer", REQUESTS["DELETE /v1/nodes/{node}"].answer, {
    node: third.nodeId,
    isRemoved: false,
    isVoting: true,
    approvals: 1,
    needed: 2,
    lost: [],
    token: null,
    endedTokens: [],
    invited: [],
  }),
  api("drain request", REQUESTS["POST /v1/nodes/{node}/drain"].body, { forMs: 7_200_000 }),
  api("duties answer", REQUESTS["GET /v1/nodes/{node}/duties"].answer, {
    drainedUntilMs: NOW_MS,
    duties: ["it leads shard main"],
  }),
  api("role request", REQUESTS["POST /v1/nodes/{node}/role"].body, { role: "validator" }),
  api("role answer", REQUESTS["POST /v1/nodes/{node}/role"].answer, {
    node: third.nodeId,
    role: "miner",
  }),
  api("resume answer", REQUESTS["POST /v1/nodes/{node}/resume"].answer, {
    resumed: third.nodeId,
  }),
  api("token list", REQUESTS["GET /v1/tokens"].answer, {
    tokens: [
      {
        ...{ id: "0f3a", kind: "join", right: "validator", usesLeft: 1, node: third.nodeId },
        ...{ createdAtMs: NOW_MS, expiresAtMs: null, state: "valid", madeWith: null },
      },
      {
        ...{ id: "0f3b", kind: "api", right: "viewer", usesLeft: null, node: third.nodeId },
        ...{ createdAtMs: NOW_MS, expiresAtMs: NOW_MS, state: "expired", madeWith: null },
      },
    ],
  }),
  api("authority", REQUESTS["GET /v1/authority"].answer, {
    ...{ certificate: "-----BEGIN CERTIFICATE-----", sha256: hex("a") },
  }),
  api("acts", REQUESTS["GET /v1/nodes/{node}/acts/{after}"].answer, {
    acts: [
      {
        ...{ number: 7, atMs: NOW_MS, by: "token 0f3a", address: "192.0.2.7" },
        ...{ what: "Revoke a token", details: "id 0f3b", refusal: "there is no such token" },
      },
    ],
  }),
  api("lines of a log", REQUESTS["GET /v1/nodes/{node}/log/{after}"].answer, {
    lines: [{ number: 7, text: "{}" }],
  }),
  api("settings request", REQUESTS["POST /v1/nodes/{node}/settings"].body, {
    settings: { WRITE_TIMEOUT: "5s" },
  }),
  api("settings answer", REQUESTS["POST /v1/nodes/{node}/settings"].answer, { digest: hex("a") }),
  {
    name: "file of settings from the network",
    form: "json",
    writers: ["domain/config/assigned.ts encodeAssigned"],
    write: () =>
      encodeAssigned({
        ...{ settings: { WRITE_TIMEOUT: "5s" }, former: { LOG_LEVEL: "debug" }, starts: 1 },
        refused: { digest: hex("a"), reason: "it died twice with them" },
        changesAtMs: [NOW_MS],
        changedBy: [leader.nodeId],
      }),
    read: decodeAssigned,
  },
  api("revoke answer", REQUESTS["DELETE /v1/tokens/{id}"].answer, { revoked: "0f3a" }),
  api("restore request", REQUESTS["POST /v1/restore"].body, {
    shard: "main",
    file: "restore-77.sqlite",
  }),
  api("restore answer", REQUESTS["POST /v1/restore"].answer, {
    restored: "main",
  }),
  api("file list", REQUESTS["GET /v1/files"].answer, {
    files: [
      {
        ...{ file: hex("a"), name: "notes.tar", sizeBytes: 7, addedAtMs: NOW_MS, copies: 2 },
        ...{ isHere: true, holders: [{ holder: "operator", copies: 3 }] },
      },
    ],
  }),
  api("file request", REQUESTS["POST /v1/files"].body, {
    ...{ incoming: "file-77.sqlite", name: "notes.tar", holder: "operator", copies: 3 },
  }),
  api("room request", REQUESTS["POST /v1/files/room"].body, { sizeBytes: 7 }),
  api("room answer", REQUESTS["POST /v1/files/room"].answer, { freeBytes: 7 }),
  api("file answer", REQUESTS["POST /v1/files"].answer, {
    ...{ file: hex("a"), name: "notes.tar", sha256: hex("b"), sizeBytes: 7, copies: 2 },
  }),
  api("upload answer", REQUESTS["POST /v1/uploads"].answer, { file: hex("a") }),
  api("hold request", REQUESTS["POST /v1/files/{file}/holders/{holder}"].body, {
    ...{ copies: 3, name: "notes.tar" },
  }),
  api("hold answer", REQUESTS["POST /v1/files/{file}/holders/{holder}"].answer, {
    ...{ file: hex("a"), name: "notes.tar", sha256: hex("b"), sizeBytes: 7, copies: 2 },
  }),
  api("file removal answer", REQUESTS["DELETE /v1/files/{file}/holders/{holder}"].answer, {
    isHeld: false,
  }),
  api("recovery survey", REQUESTS["GET /v1/recovery"].answer, {
    network: "home",
    nodes: [
      {
        ...{ id: third.nodeId, name: "attic", role: "validator", state: "silent" },
        ...{ silentMs: 70_000, entries: null },
      },
    ],
    ...{ step: "begin", waitMs: 0, node: null, lost: [third.nodeId], mayLose: true },
    missing: [],
  }),
  api("recovery order", REQUESTS["POST /v1/recovery"].body, {
    step: "begin",
    lost: [third.nodeId],
  }),
  api("recovery answer", REQUESTS["POST /v1/recovery"].answer, {
    begun: true,
  }),
  api("shard list", REQUESTS["GET /v1/shards"].answer, { shards: [SHARD] }),
  api("shard request", REQUESTS["POST /v1/shards"].body, {
    ...{ name: "events", tables: ["events", "visits"], copies: 3, nodes: [second.nodeId] },
  }),
  api("shard answer", REQUESTS["POST /v1/shards"].answer, SHARD),
  api("shard drop request", REQUESTS["POST /v1/shards/{shard}/drop"].body, { withRows: true }),
  api("shard drop answer", REQUESTS["POST /v1/shards/{shard}/drop"].answer, { dropped: "events" }),
  api("shard copies request", REQUESTS["POST /v1/shards/{shard}/copies"].body, { copies: 5 }),
  api("shard move request", REQUESTS["POST /v1/shards/{shard}/move"].body, {
    from: second.nodeId,
    to: third.nodeId,
  }),
  api("service list", REQUESTS["GET /v1/services"].answer, { services: [SERVICE] }),
  api("service request", REQUESTS["POST /v1/services"].body, {
    ...{
      name: "shop",
      file: hex("a"),
      instances: 2,
      memoryBytes: 67_108_864,
      route: "/shop",
      settings: { KEY: "1" },
    },
  }),
  api("service answer", REQUESTS["POST /v1/services"].answer, SERVICE),
  api("service stop request", REQUESTS["POST /v1/services/{service}/stop"].body, {
    isStopped: true,
  }),
  api("service removal answer", REQUESTS["DELETE /v1/services/{service}"].answer, {
    removed: "shop",
  }),
  api("stop answer", REQUESTS["POST /v1/stop"].answer, { stopping: true }),
  api("config", REQUESTS["GET /v1/config"].answer, {
    settings: [{ name: "PORT", value: "8080", source: "default" }],
  }),
  api("error", errorAnswerShape, {
    error: { code: "NO_QUORUM", message: "Cannot write: alone" },
  }),
];
