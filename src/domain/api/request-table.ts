/**
 * Every HTTP request that a node answers, one row each. The server uses it to check permissions and parameters, and
 * passes the request to the component that lists it in `requests`. The client (`src/client`) and `GET /openapi.json`
 * are derived from it. index.ts says how rows may change. Over 400 lines, because it is one table.
 */

import { digestShape, fileNameShape, holderShape } from "../chunks/index.ts";
import { assignedSettingsShape, MASK } from "../config/index.ts";
import { nodeClassShape, sqlTokenModeShape } from "../identity/index.ts";
import { DRAIN_MS_MAX, serviceFields, TOGETHER } from "../system/index.ts";
import { rolloutFactsShape, rolloutTaskShape } from "../update/index.ts";
import {
  added,
  flag,
  integer,
  list,
  nullable,
  object,
  oneOf,
  optional,
  type Shape,
  type TypeOf,
  text,
} from "../wire/index.ts";
import { VERSION } from "./build-info.ts";
import { statusShape, summaryShape } from "./status.ts";
import { nodeIdShape, updateStatusShape } from "./update.ts";

/** The largest body of a request other than SQL, in bytes. */
export const API_BODY_SIZE_MAX = 64 * 1_024;
/** The largest answer that a client accepts, in bytes. */
export const API_ANSWER_SIZE_MAX = 16 * 1_024 * 1_024;

/** Headers of `GET /v1/copies/{shard}`, which describe the copy; `GET /v1/files/{file}` has only the hash. */
export const COPY_HEADERS = {
  /** Index of the last log entry that the copy contains. */
  index: "mycelium-index",
  /** SHA-256 of the bytes, in hexadecimal. */
  sha256: "mycelium-sha256",
  /** "false" when there was no quorum, so that the last writes may be missing. */
  isCurrent: "mycelium-is-current",
} as const;

/** Timeout for requests that the node answers without asking others. */
const QUICK_MS = 5_000;
/** Leaving changes every Raft group, one after the other. */
const LEAVE_MS = 60_000;
/** Looking for releases asks every source, one after the other. */
const CHECK_MS = 120_000;
/** Enough for a large database. */
const RESTORE_MS = 6 * 3_600_000;

const YEAR_MS = 366 * 24 * 3_600_000;
const TOKEN_TTL_MIN_MS = 1_000;
const NODES_MAX = 10_000;

const id = text(64);
const token = text(4_096);
const role = oneOf("validator", "miner");
const uses = integer(1, 1_000);
const version = text(64);

/** A body or answer that is not JSON. */
export interface Content {
  readonly type: string;
  readonly description: string;
  /** A body that is read while it comes, because it can be larger than the memory. */
  readonly isLong?: true;
}

export interface RequestRow {
  /**
   * Who may send the request. `anyone`: whoever reaches PORT. `viewer`, `operator`: on PORT with a token of this role; an
   * operator may do what a viewer may. `sql token`: on PORT with any token for clients. `owner`: nobody on PORT, because it
   * concerns this machine and its files. On the node's Unix socket its owner may do everything.
   */
  readonly may: "anyone" | "viewer" | "operator" | "sql token" | "owner";
  /** One line for people. */
  readonly help: string;
  /** Query parameters with their meaning. */
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: Shape<unknown> | Content;
  readonly answer: Shape<unknown> | Content;
  /** Takes out of an answer what only operators may see. */
  readonly forViewers?: (answer: never) => unknown;
  /**
   * How long a client waits for the whole answer in milliseconds, 15 s by default; null for streams, which have no
   * limit.
   */
  readonly waitMs?: number | null;
}

/** How many members have to keep a file. */
const copies = integer(1, 1_000);
/** `name`: the one it was first put under. `copies`: how many reachable members have the complete file. */
const heldFile = object({
  ...{ file: digestShape, name: fileNameShape, sha256: digestShape, sizeBytes: integer() },
  copies: integer(),
});

const line = (description: string): Content => ({ type: "text/plain", description });

/** Common to all requests about updates. */
const update = { may: "operator", answer: updateStatusShape } as const;

const ready = {
  may: "anyone",
  help: "Whether the node can serve clients now; 503 when it cannot",
  answer: line("ready, or one line for each reason why not"),
} as const;

const shardShape = object({
  name: text(64),
  /** The tables in this shard. Empty for `main`, which has all tables that are in no other shard. */
  tables: list(text(128), 256),
  /** Number of copies; null if every node has one. */
  copies: nullable(integer()),
  nodes: list(nodeIdShape, NODES_MAX),
  /** Null if there is no leader, or if no node with the shard can be reached. */
  leader: nullable(nodeIdShape),
  sizeBytes: nullable(integer()),
  /** Whether its copies are complete, and where they are to be. */
  isSettled: flag,
});

/** `by`: who asked for it. `refusal`: why it was not done; empty if it was. Numbers grow with time. */
export const actsShape = object({
  acts: list(
    object({
      number: integer(),
      atMs: integer(),
      by: text(200),
      address: text(200),
      what: text(1_000),
      details: text(16_384),
      refusal: text(16_384),
    }),
    1_000,
  ),
});
export type Act = TypeOf<typeof actsShape>["acts"][number];

/** Lines of a log. Later lines have higher numbers. */
export const logShape = object({
  lines: list(object({ number: integer(), text: text(4_000) }), 1_000),
});
export type LogLine = TypeOf<typeof logShape>["lines"][number];

/** `duties`: what others cannot do without the node, in words; when there is nothing left, it can be switched off. */
const dutiesShape = object({
  drainedUntilMs: nullable(integer()),
  duties: list(text(1_000), 20_000),
});

const authorityShape = object({ certificate: text(8_192), sha256: digestShape });

/** Settings of services can be passwords. */
function masked(settings: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(settings).map(([name, value]) => [name, name === TOGETHER ? value : MASK]),
  );
}

const name = text(64);
const serviceShape = object({
  name,
  ...serviceFields,
  deployedAtMs: integer(),
  isStopped: flag,
  /** Why the network went back to this version by itself; empty if it did not. */
  fault: text(1_000),
  canRevert: flag,
  /** The node that signed and deployed this version. */
  deployer: nodeIdShape,
  /** The nodes that run it or try to. */
  nodes: list(
    object({
      node: nodeIdShape,
      /** The file of the version that answers there; null if none does. */
      serving: nullable(text(64)),
      /** How often in a row it could not be started or ended by itself, and why. */
      failures: integer(),
      reason: text(1_000),
      memoryBytes: integer(),
      /** The id of the process that answers; in a shared one also a hyphen and the number of its thread. */
      process: added(text(32), ""),
      /** Whether it answers in a process that it shares with other services. */
      isShared: added(flag, false),
    }),
    NODES_MAX,
  ),
});

export const REQUESTS = {
  "GET /v1/status": {
    may: "viewer",
    help: "The state of this node, its network and its data",
    answer: statusShape,
    waitMs: QUICK_MS,
  },
  "GET /v1/nodes/{node}/status": {
    may: "viewer",
    help: "The same as another node sees it, if this one has a link to it",
    answer: statusShape,
    waitMs: QUICK_MS,
  },
  "GET /v1/nodes/{node}/metrics": {
    may: "viewer",
    help: "The metrics of this or another node in Prometheus' text format",
    answer: line("one line for each value"),
    waitMs: QUICK_MS,
  },
  "GET /v1/summaries": {
    may: "operator",
    help: "Faults, settings and measures of this node and of all that answer it over a link",
    answer: object({ nodes: list(summaryShape, NODES_MAX) }),
    waitMs: QUICK_MS,
  },
  "GET /v1/nodes/{node}/acts/{after}": {
    may: "operator",
    help: "What people had a node do lately, after the act with this number",
    answer: actsShape,
    waitMs: QUICK_MS,
  },
  "GET /v1/nodes/{node}/log/{after}": {
    may: "operator",
    help: "The last lines of a node's log, after the one with this number",
    answer: logShape,
    waitMs: QUICK_MS,
  },
  "POST /v1/nodes/{node}/settings": {
    may: "operator",
    help: "Give a node settings of the network; it starts again, and returns to the former ones if it does not become ready",
    body: object({ settings: assignedSettingsShape }),
    answer: object({ digest: text(64) }),
  },
  "GET /v1/config": {
    may: "viewer",
    help: "The settings in effect, and where each comes from",
    answer: object({
      settings: list(
        object({
          name: text(100),
          /** Secrets are masked. */
          value: nullable(text(16_384)),
          /** Where the value comes from: "default", "network", "file", "environment" or "flag", with a name if it has one. */
          source: text(4_096),
        }),
        1_000,
      ),
    }),
    waitMs: QUICK_MS,
  },
  "POST /v1/stop": {
    may: "owner",
    help: "Stop this node",
    answer: object({ stopping: flag }),
    waitMs: QUICK_MS,
  },

  "GET /v1/tokens": {
    may: "viewer",
    help: "List tokens: who made them, what for, and whether they are still valid",
    /** Tokens that are no longer valid are listed for another day. */
    answer: object({
      tokens: list(
        object({
          id,
          /** The purpose of the token. */
          kind: oneOf("join", "sql", "api"),
          /** The role of the new node, `rw` or `ro` for an SQL client, or `viewer` or `operator` for the API. */
          right: text(16),
          /** Null for tokens of clients, whose use is not limited. */
          usesLeft: nullable(integer()),
          node: nodeIdShape,
          /** The operator's token with which it was made, and with which it ends. */
          madeWith: added(nullable(id), null),
          createdAtMs: integer(),
          expiresAtMs: nullable(integer()),
          state: oneOf("valid", "expired", "used", "revoked"),
        }),
        100_000,
      ),
    }),
  },
  "POST /v1/tokens": {
    may: "operator",
    help: "Create a token that lets machines join",
    body: object({
      role: optional(role),
      class: optional(nodeClassShape),
      ttlMs: optional(integer(TOKEN_TTL_MIN_MS, YEAR_MS)),
      uses: optional(uses),
    }),
    /** `id` is used to list and revoke the token. */
    answer: object({ token, id, role, class: nodeClassShape, uses, expiresAtMs: integer() }),
  },
  "POST /v1/sql-tokens": {
    may: "operator",
    help: "Create a token for clients of the database or of this API",
    /** With `ttlMs` null the token never expires. With `mayEndSooner` a life beyond that of the asking token is shortened, not refused. */
    body: object({
      mode: sqlTokenModeShape,
      ttlMs: optional(nullable(integer(TOKEN_TTL_MIN_MS, 100 * YEAR_MS))),
      mayEndSooner: optional(flag),
    }),
    /** `url` is the one for a libSQL client on this machine. */
    answer: object({
      ...{ token, id, mode: sqlTokenModeShape, expiresAtMs: nullable(integer()), url: text(1_000) },
    }),
  },
  "DELETE /v1/tokens/{id}": {
    may: "operator",
    help: "Revoke a token and those made with it, at once and on every node",
    answer: object({ revoked: id }),
  },

  "GET /v1/authority": {
    may: "anyone",
    help: "The authority that signs the nodes' certificates for HTTPS",
    /** `certificate`: PEM. `sha256` is that of its DER form, which browsers and openssl show. */
    answer: authorityShape,
    waitMs: QUICK_MS,
  },
  "POST /v1/authority": {
    may: "operator",
    help: "Replace that authority; clients must then trust the new one",
    answer: authorityShape,
  },

  "POST /v1/isolation-key": {
    may: "operator",
    help: "Replace the key that all nodes share",
    /** Nodes that are away for longer must join anew. */
    body: object({ overlapMs: integer(1) }),
    answer: object({ untilMs: integer() }),
  },

  "POST /v1/leave": {
    may: "owner",
    help: "Leave the network; the node then stops",
    /**
     * `wipe` deletes identity, log and data from the state directory instead of setting them aside there; settings
     * stay. `abandon` allows to leave even if this node may have the only copy of the data, because it is the last
     * one or the others have no quorum.
     */
    body: object({ wipe: flag, abandon: added(flag, false) }),
    /** `told` is false if the others could not be told; then one of them has to remove this node. */
    answer: object({ left: flag, wiped: flag, told: added(flag, true) }),
    waitMs: LEAVE_MS,
  },
  "DELETE /v1/nodes/{node}": {
    may: "operator",
    help: "Remove a node from the network for good, or vote for it",
    /**
     * How many validators want the node removed and how many are needed; both are 0 once it is removed and has no
     * rights any more. `isVoting` stays true while Raft groups still count its vote, because too few others can be
     * reached to continue without it. `lost`: the shards of which no other node has the data. `token`: a join token that
     * the removed node has used, and that this node may not revoke. `endedTokens`: the tokens for clients that it had made.
     * `invited`: the members that have joined with its tokens.
     */
    answer: object({
      node: nodeIdShape,
      isRemoved: flag,
      isVoting: flag,
      approvals: integer(),
      needed: integer(),
      lost: added(list(text(64), 256), []),
      token: added(nullable(text(64)), null),
      endedTokens: added(list(id, 500), []),
      invited: added(list(nodeIdShape, NODES_MAX), []),
    }),
    waitMs: LEAVE_MS,
  },
  "POST /v1/nodes/{node}/drain": {
    may: "operator",
    help: "Have others do a node's work for a time, because it is about to be switched off",
    body: object({ forMs: integer(1, DRAIN_MS_MAX) }),
    answer: dutiesShape,
  },
  "POST /v1/nodes/{node}/role": {
    may: "operator",
    help: "Give a node of a lower trust tier another role; it starts again",
    body: object({ role }),
    answer: object({ node: nodeIdShape, role }),
    waitMs: LEAVE_MS,
  },
  "POST /v1/nodes/{node}/resume": {
    may: "operator",
    help: "Take a drained node back into use before its time is over",
    answer: object({ resumed: nodeIdShape }),
  },
  "GET /v1/nodes/{node}/duties": {
    may: "viewer",
    help: "What a node does that no other one could do at once",
    answer: dutiesShape,
  },
  "GET /v1/recovery": {
    may: "owner",
    help: "Ask all nodes that can be reached how to recover from a lost quorum",
    answer: object({
      /** The network's name, which a person types to confirm. */
      network: text(64),
      nodes: list(
        object({
          id: nodeIdShape,
          name: text(256),
          role: nullable(oneOf("validator", "miner")),
          state: oneOf("here", "reached", "silent"),
          /** How long the node has been silent; 0 for nodes that answer. */
          silentMs: integer(),
          /** Entries in the node's log of shard `main`; null when unknown. */
          entries: nullable(integer()),
        }),
        NODES_MAX,
      ),
      step: oneOf("none", "wait", "follow", "elsewhere", "alive", "begin"),
      /** For step `wait`: how long to wait. */
      waitMs: integer(),
      /** For steps `follow`, `elsewhere` and `alive`: the node that is meant. */
      node: nullable(nodeIdShape),
      /** For step `begin`: the validators that are given up. */
      lost: list(nodeIdShape, NODES_MAX),
      /** Whether they may have had a quorum among them, so that acknowledged writes can be lost. */
      mayLose: flag,
      /** The shards of which this node has no copy. If it goes on alone, they are lost. */
      missing: added(list(text(64), 1_000), []),
    }),
  },
  "POST /v1/recovery": {
    may: "owner",
    help: "Go on without the lost validators, or follow a node that did",
    /** The step that a person confirmed. Refused if a new survey now gives another one. */
    body: object({ step: oneOf("begin", "follow"), lost: list(nodeIdShape, NODES_MAX) }),
    answer: object({ begun: flag }),
  },

  "GET /v1/shards": {
    may: "viewer",
    help: "List the shards: their tables, and which nodes hold them",
    answer: object({ shards: list(shardShape, 1_000) }),
  },
  "POST /v1/shards": {
    may: "operator",
    help: "Create a shard for tables that are to be",
    /** `copies`: on how many nodes, 3 unless told; null: on all. `nodes`: some that are to be among them. */
    body: object({
      name: text(64),
      tables: list(text(128), 256),
      copies: optional(nullable(integer(1, 7))),
      nodes: optional(list(nodeIdShape, 7)),
    }),
    answer: shardShape,
    waitMs: LEAVE_MS,
  },
  "POST /v1/shards/{shard}/drop": {
    may: "operator",
    help: "Drop a shard with its tables, on all nodes",
    /** `withRows`: also if its tables are not empty. */
    body: object({ withRows: flag }),
    answer: object({ dropped: text(64) }),
    waitMs: LEAVE_MS,
  },
  "POST /v1/shards/{shard}/move": {
    may: "operator",
    help: "Have another node hold a shard in the place of one that does",
    body: object({ from: nodeIdShape, to: nodeIdShape }),
    answer: shardShape,
  },

  "POST /v1/shards/{shard}/copies": {
    may: "operator",
    help: "Change the number of nodes that hold a shard",
    body: object({ copies: integer(1, 7) }),
    answer: shardShape,
  },

  "GET /v1/copies/{shard}": {
    may: "operator",
    help: "Copy a shard while it is in use; headers describe the copy",
    answer: { type: "application/vnd.sqlite3", description: "the shard as an SQLite file" },
    waitMs: null,
  },
  "POST /v1/restore": {
    may: "owner",
    help: "Replace a shard by a backup, on all nodes",
    /** `file`: name of the uploaded file in the state directory's folder for exchange with commands. */
    body: object({ shard: text(64), file: text(255) }),
    answer: object({ restored: text(64) }),
    waitMs: RESTORE_MS,
  },

  "GET /v1/files": {
    may: "viewer",
    help: "List the files in the network",
    answer: object({
      files: list(
        object({
          /** The SHA-256 of its manifest. */
          file: digestShape,
          name: fileNameShape,
          sizeBytes: integer(),
          addedAtMs: integer(),
          /** How many reachable members have the complete file. */
          copies: integer(),
          isHere: flag,
          /** The holders of the file, and how many copies each wants. */
          holders: list(object({ holder: holderShape, copies }), 1_000),
        }),
        100_000,
      ),
    }),
  },
  "POST /v1/files/room": {
    may: "operator",
    help: "Free space on this node's disk for a file that is about to be put",
    body: object({ sizeBytes: integer() }),
    answer: object({ freeBytes: integer() }),
  },
  "POST /v1/files": {
    may: "operator",
    help: "Put a file into the network; answers when the copies exist",
    /** `incoming`: its name in the scratch directory of commands and node. */
    body: object({ incoming: text(255), name: fileNameShape, holder: holderShape, copies }),
    answer: heldFile,
    waitMs: null,
  },
  "POST /v1/uploads": {
    may: "operator",
    help: "Send a file to this node; it is deleted again unless somebody holds it soon",
    body: { type: "application/octet-stream", description: "the file", isLong: true },
    answer: object({ file: digestShape }),
    waitMs: null,
  },
  "GET /v1/files/{file}": {
    may: "viewer",
    help: "Read a file; this node fetches it from other members if necessary",
    answer: { type: "application/octet-stream", description: "the file" },
    waitMs: null,
  },
  "POST /v1/files/{file}/holders/{holder}": {
    may: "operator",
    help: "Hold a file for somebody else too, or change the number of copies",
    /** `name`: for a file that nobody holds yet. */
    body: object({ copies, name: optional(fileNameShape) }),
    answer: heldFile,
    waitMs: null,
  },
  "DELETE /v1/files/{file}/holders/{holder}": {
    may: "operator",
    help: "Remove a file, unless it is held for others too",
    answer: object({ isHeld: flag }),
  },

  "GET /v1/services": {
    may: "viewer",
    help: "List the services: their routes, and where they run",
    answer: object({ services: list(serviceShape, 1_000) }),
    forViewers: ({ services }: { readonly services: readonly TypeOf<typeof serviceShape>[] }) => ({
      services: services.map((one) => ({ ...one, settings: masked(one.settings) })),
    }),
  },
  "POST /v1/services": {
    may: "operator",
    help: "Run a program as a service, or a new version of one; answers once it runs or fails",
    /** `file`: its module, which is held for `service-NAME`. With the setting `mycelium.together` it ends with `togetherLine`. */
    body: object({ name, ...serviceFields }),
    answer: serviceShape,
    waitMs: LEAVE_MS,
  },
  "POST /v1/services/{service}/stop": {
    may: "operator",
    help: "Stop a service on all nodes, or start it again",
    body: object({ isStopped: flag }),
    answer: serviceShape,
  },
  "POST /v1/services/{service}/revert": {
    may: "operator",
    help: "Go back to a service's previous version, with its settings and memory",
    answer: serviceShape,
  },
  "DELETE /v1/services/{service}": {
    may: "operator",
    help: "Remove a service",
    answer: object({ removed: name }),
  },
  "GET /v1/services/{service}/lines/{mode}": {
    may: "viewer",
    /** `mode`: "last", or "follow" for an answer that goes on with new ones. */
    help: "What a service has printed, on all nodes",
    answer: {
      type: "application/x-ndjson",
      description: "an object with atMs, node and text for each line",
    },
    waitMs: null,
  },

  "GET /v1/update": {
    ...{ ...update, may: "viewer" },
    help: "Show this node's version, what is available, and how far the rollout is",
    waitMs: QUICK_MS,
  },
  "POST /v1/update/check": { ...update, help: "Look for a release now", waitMs: CHECK_MS },
  "POST /v1/update/plan": {
    ...update,
    help: "Propose a rollout of the channel's current release, or of another version",
    body: object({ version: optional(version) }),
    waitMs: CHECK_MS,
  },
  "POST /v1/update/approve": {
    ...update,
    help: "Vote with this node for the proposed release",
    body: object({ version }),
  },
  "POST /v1/update/pause": {
    ...update,
    help: "Pause the rollout: no further node switches until it is resumed",
  },
  "POST /v1/update/resume": { ...update, help: "Resume a paused rollout" },
  "POST /v1/update/abort": {
    ...update,
    help: "End the rollout: nodes that have switched keep the new version, the others keep the old one",
  },
  "POST /v1/update/rollback": {
    ...update,
    help: "Propose to return to a version that nodes still have in their other slot",
    /** Without `nodes`: all nodes that still have the version. */
    body: object({ version, nodes: optional(list(nodeIdShape, NODES_MAX)) }),
  },

  "GET /v1/rollout": {
    may: "owner",
    help: "For the managers: what the next step of the rollout depends on",
    answer: rolloutFactsShape,
  },
  "POST /v1/rollout": {
    may: "owner",
    help: "For the managers: do the next step of the rollout, or propose one",
    body: rolloutTaskShape,
    /** False if it was not possible, for example because the rollout has changed meanwhile. */
    answer: object({ isDone: flag }),
  },

  "GET /healthz": { may: "anyone", help: "Whether the node runs", answer: line("ok") },
  "GET /readyz": ready,
  "GET /health": ready,
  "GET /metrics": {
    may: "anyone",
    help: "Counters, gauges and latencies for Prometheus",
    answer: line("Prometheus' text format"),
  },
  "GET /openapi.json": {
    may: "anyone",
    help: "This table as an OpenAPI document",
    answer: { type: "application/json", description: "OpenAPI 3.1" },
  },
  "POST /enrol": {
    may: "anyone",
    help: "Join the network, as `mycelium join TOKEN` does",
    body: { type: "application/cbor", description: "a statement signed with the token's key" },
    answer: { type: "application/cbor", description: "what the new member needs" },
  },
} as const satisfies Record<string, RequestRow>;

/** The body of every answer with status 400 or higher. `code` is an `ErrorCode` or "INTERNAL". */
export const errorAnswerShape = object({
  error: object({ code: text(64), message: text(16_384) }),
});

type Table = typeof REQUESTS;
export type RequestName = keyof Table;
type Braced<Path> = Path extends `${string}{${infer Word}}${infer Rest}`
  ? Word | Braced<Rest>
  : never;

/** The parameters of a request: the values for the words in braces, and the body, as bytes if it is not JSON. */
export type Question<N extends RequestName> = {
  readonly [Word in Braced<N>]: string;
} & (Table[N] extends {
  readonly body: infer Body;
}
  ? { readonly body: BodyOf<Body> }
  : unknown);
type BodyOf<Body> =
  Body extends Shape<infer T>
    ? T
    : Body extends { readonly isLong: true }
      ? ReadableStream<Uint8Array>
      : Uint8Array;
export type Answer<N extends RequestName> =
  Table[N]["answer"] extends Shape<infer T> ? T : Response;

export type RecoverySurvey = Answer<"GET /v1/recovery">;

const PATHS = (Object.keys(REQUESTS) as RequestName[]).map((name) => {
  const [method = "", path = ""] = name.split(" ");
  const pattern = path.replaceAll(".", "\\.").replace(/\{(\w+)\}/g, "(?<$1>[\\w-]{1,64})");
  return { name, method, pattern: new RegExp(`^${pattern}$`) };
});

/** The requests at a path, one per method, each with its values for the words in braces. */
export function requestsAt(path: string) {
  return PATHS.flatMap(({ name, method, pattern }) => {
    const found = pattern.exec(path);
    return found === null ? [] : [{ name, method, words: { ...found.groups } }];
  });
}

export type SqlEndpoint = "pipeline" | "cursor" | "execute" | "batch" | "changes";

interface SqlRow extends RequestRow {
  /** The part of the gateway that answers, or a fixed text. */
  readonly does: SqlEndpoint | { readonly text: string };
}

const HRANA = "https://github.com/tursodatabase/libsql/blob/main/docs/HRANA_3_SPEC.md";

function greeting(help: string, text: string): SqlRow {
  return { may: "anyone", help, answer: line(text), does: { text } };
}

function sql(does: SqlEndpoint, help: string): SqlRow {
  const body = { type: "application/json", description: `Hrana, see ${HRANA}` };
  return { may: "sql token", help, body, answer: body, does };
}

const VERSIONS = greeting(
  "Which versions of Hrana are supported",
  "Mycelium speaks Hrana 1, 2 and 3 here\n",
);

/**
 * The requests of the SQL gateway. Except for changes of tables, they have the paths of libSQL's server. "/" also
 * accepts WebSockets.
 */
export const SQL_REQUESTS: Readonly<Record<`${"GET" | "POST"} ${string}`, SqlRow>> = {
  "GET /": VERSIONS,
  "GET /version": greeting("The version of this node", `mycelium ${VERSION}`),
  "GET /v1": VERSIONS,
  "GET /v2": VERSIONS,
  "GET /v2/": VERSIONS,
  "GET /v3": VERSIONS,
  "GET /v3/": VERSIONS,
  "POST /v1/execute": sql("execute", "Run one statement"),
  "POST /v1/batch": sql("batch", "Run statements with conditions"),
  "POST /v2/pipeline": sql("pipeline", "Run requests on a stream, one after the other"),
  "POST /v3/pipeline": sql("pipeline", "Run requests on a stream, one after the other"),
  "POST /v3/cursor": sql(
    "cursor",
    "Run statements with conditions, and read the rows as they come",
  ),
  "GET /v1/changes": {
    may: "sql token",
    help: "Changes of tables as they are committed",
    query: {
      table: "A table's name; up to 16 may be given",
      since: "The id of the last event that the client received; without it, changes from now on",
    },
    answer: {
      type: "text/event-stream",
      description: "An event for each change; src/runtime/gateway/DESIGN.md says what is in it",
    },
    waitMs: null,
    does: "changes",
  },
};
