/**
 * This node's HTTP API: on PORT SQL and the requests of all components for clients with a token, joining and health checks;
 * on a Unix socket the same without a token, for the node's owner.
 */

import {
  asNodeId,
  EMPTY_BYTES,
  formatSizeBytes,
  lenientUtf8,
  MyceliumError,
  type NodeId,
  QUICK_TLS,
  Rounds,
  utf8,
} from "../../base/index.ts";
import {
  localSocketPath,
  openApi,
  REQUESTS,
  type RequestName,
  type Status,
  statusShape,
} from "../../domain/api/index.ts";
import { databaseOfService, isOfService, MANAGERS } from "../../domain/system/index.ts";
import { codec } from "../../domain/wire/index.ts";
import type { Answers, Component, SqlService } from "../../ports/index.ts";
import { type Authorize, queryOf, SqlGateway } from "../../runtime/gateway/index.ts";
import { Services } from "../../runtime/services/index.ts";
import { FIRST_GROUPS, SYSTEM } from "../groups.ts";
import type { Needs } from "../node-ports.ts";
import { gatewayLimits } from "../settings.ts";
import { noSuchShard, type ShardServices, SqlByTable } from "../shards/shard-services.ts";
import type { Acts } from "./acts.ts";
import { PublicCertificate } from "./public-certificate.ts";
import { textResponse } from "./responses.ts";
import { SystemSql } from "./system-sql.ts";

/** How long running requests may take to finish at a stop. */
const DRAIN_MS = 5_000;
const METRICS_TYPE = "text/plain; version=0.0.4";
const STATUS_METHOD = "api/status";
const METRICS_METHOD = "api/metrics";
const ASK_MS = 3_000;
/** Other nodes get a cached status for this long, because building one costs as much as many writes. */
const TOLD_MS = 100;
/** Enough for 10,000 nodes. A miner could fill the memory of those who watch the network. */
const ANSWER_SIZE_BYTES_MAX = 4 * 1_048_576;
/** Free space that the log needs to record a change of the network. */
const RECORD_ROOM_BYTES = 64 * 1_024;
const MANAGERS_SHARD = databaseOfService(MANAGERS);
const statusCodec = codec(statusShape, "a node's status");

type Parts = GatewayParts &
  Needs<"end" | "openHttp" | "members" | "node" | "place" | "readiness" | "renderMetrics"> &
  Needs<"grant" | "raft" | "settings" | "shards" | "transport">;

export class Api implements Component {
  readonly name = "api";
  readonly #parts: Parts;
  readonly #gateways: Gateways;
  readonly #doors: ReturnType<Parts["openHttp"]>;

  #metricsThisTurn: string | null = null;
  #told: Promise<Uint8Array> | null = null;
  #openApi: string | null = null;
  #usualTls: Bun.TLSOptions | null = null;
  #namedTls: readonly Bun.TLSOptions[] = [];

  constructor(parts: Parts) {
    const { acts, admission, members, node, shards } = parts;
    this.#parts = parts;
    this.#gateways = new Gateways(parts, shards);
    this.#doors = parts.openHttp({
      gatewayOf: (shard, url) => this.#gateways.of(shard, url),
      settled: () => members.settled(),
      assertMay: (...asked) => admission.assertMay(...asked),
      acted: (act) => acts.note(act),
      ask: (name, ...asked) => {
        this.#assertCanRecord(name);
        return node.ask(name, ...asked);
      },
      serve: (...request) =>
        node.part(PublicCertificate)?.proof(request[0].url) ??
        node.part(Services)?.answer(...request) ??
        null,
    });
  }

  readonly requests: Answers = {
    "GET /healthz": () => textResponse(200, "ok\n"),
    "GET /readyz": () => this.#ready(),
    // Where libSQL's server has it.
    "GET /health": () => this.#ready(),
    "GET /metrics": () => textResponse(200, this.#metrics(), METRICS_TYPE),
    "GET /openapi.json": () => {
      this.#openApi ??= JSON.stringify(openApi());
      return textResponse(200, this.#openApi, "application/json");
    },
    "GET /v1/status": () => this.#parts.node.status(),
    "GET /v1/nodes/{node}/status": ({ node }) => this.#statusOf(asNodeId(node)),
    "GET /v1/nodes/{node}/metrics": async ({ node }) =>
      textResponse(200, await this.#metricsOf(asNodeId(node)), METRICS_TYPE),
    "GET /v1/config": () => this.#parts.settings.view,
    "POST /v1/stop": () => {
      this.#parts.end({ kind: "stop" });
      return { stopping: true };
    },
  };

  /** Nodes ask each other for their status and metrics. */
  readonly answers = {
    [METRICS_METHOD]: (from: NodeId) => {
      this.#parts.members.assertValidator(from);
      return utf8(this.#metrics());
    },
    [STATUS_METHOD]: (from: NodeId) => {
      const { clock, members, node } = this.#parts;
      members.assertValidator(from);
      if (this.#told === null) {
        this.#told = node.status().then(statusCodec.encode);
        clock.after(TOLD_MS, () => (this.#told = null));
      }
      return this.#told;
    },
  };

  /**
   * Throws DISK_FULL for an operator's change if the log cannot take it. Else it would wait for room, and take effect long after its
   * sender has given up. The reserve may be used, so that a token can be revoked or a shard dropped while SQL is refused already.
   */
  #assertCanRecord(name: RequestName): void {
    if (name.startsWith("GET ") || REQUESTS[name].may !== "operator") return;
    const { directory, raft } = this.#parts;
    if (!raft.consensus.diskIsFull && directory.freeBytes() >= RECORD_ROOM_BYTES) return;
    throw new MyceliumError(
      "DISK_FULL",
      `Cannot change the network from this node: the disk of ${directory.path} is full; nothing was changed; free some space, or ` +
        "do it on another node",
    );
  }

  async #metricsOf(other: NodeId): Promise<string> {
    if (other === this.#parts.grant.member) return this.#metrics();
    return lenientUtf8(await this.#ask(other, METRICS_METHOD));
  }

  async #statusOf(other: NodeId): Promise<Status> {
    const { grant, members, node } = this.#parts;
    if (other === grant.member) return node.status();
    const said = statusCodec.decode(await this.#ask(other, STATUS_METHOD));
    // Else a miner could speak for any node.
    return { ...said, node: { ...said.node, id: other, name: members.nameOf(other) } };
  }

  async #ask(other: NodeId, method: string): Promise<Uint8Array> {
    const answer = await this.#parts.transport.request(other, method, EMPTY_BYTES, ASK_MS);
    if (answer.length <= ANSWER_SIZE_BYTES_MAX) return answer;
    const found = `found ${formatSizeBytes(answer.length)}, needed at most 4 MiB`;
    throw new MyceliumError("TOO_LARGE", `Cannot read the answer of ${other}: ${found}`);
  }

  /** Throws PORT_TAKEN. */
  start(): void {
    const { config, place } = this.#parts;
    place.listens({ http: this.#doors.listen(config.host, config.port, config.https) });
  }

  /** Answers other machines with this certificate and key (PEM) from now on, or only those that ask for one of the names. */
  secure(identity: string, names: readonly string[] = []): void {
    const tls = { ...QUICK_TLS, cert: identity, key: identity };
    if (names.length === 0) this.#usualTls = tls;
    else this.#namedTls = names.map((serverName) => ({ ...tls, serverName }));
    if (this.#usualTls !== null) this.#doors.secure([this.#usualTls, ...this.#namedTls]);
  }

  /** Opens the Unix socket, once all components run. */
  letOwnerIn(): void {
    this.#doors.listenLocal(localSocketPath(this.#parts.directory.path));
  }

  /** Refuses new requests and lets running ones finish. */
  async stop(): Promise<void> {
    await this.#gateways.close();
    await Promise.race([
      this.#doors.close(),
      new Promise<void>((resolve) => this.#parts.clock.after(DRAIN_MS, resolve)),
    ]);
    await this.#doors.cut();
  }

  systemChanged(): void {
    this.#gateways.systemChanged();
  }

  /** SQL on one shard, for a service. Throws BAD_ARGUMENT if it does not exist. */
  sqlOf(shard: string): SqlGateway {
    return this.#gateways.ofService(shard);
  }

  #ready(): Response {
    const { node, readiness } = this.#parts;
    const isOpen = node.phase === "monitoring";
    const reasons = isOpen ? readiness.reasons() : [`the node is in state ${node.phase}`];
    if (reasons.length === 0) return textResponse(200, "ready\n");
    return textResponse(503, `${reasons.join("\n")}\n`);
  }

  /** PERF: the most expensive answer for strangers, so all requests in one turn of the event loop share it. */
  #metrics(): string {
    if (this.#metricsThisTurn === null) {
      this.#parts.node.gauge();
      this.#metricsThisTurn = this.#parts.renderMetrics();
      setImmediate(() => (this.#metricsThisTurn = null));
    }
    return this.#metricsThisTurn;
  }
}

type GatewayParts = Needs<
  "clock" | "directory" | "guardPath" | "logger" | "metrics" | "process" | "secretBytes"
> &
  Needs<"admission" | "config" | "state" | "system"> & { readonly acts: Acts };

/** Finds the SQL gateway for a request: for users' data by table or shard name, or for the network's own data. */
class Gateways {
  readonly #parts: GatewayParts;
  readonly #shards: ShardServices;
  readonly #byTable: SqlGateway;
  /** Gateways for shards that clients have named. */
  readonly #named = new Map<string, SqlGateway>();
  /** The gateway by which people reach the managers' shard. */
  #forOperators: SqlGateway | null = null;

  constructor(parts: GatewayParts, shards: ShardServices) {
    const { clock, directory, guardPath, state, system } = parts;
    this.#parts = parts;
    this.#shards = shards;
    this.#byTable = this.#open(new SqlByTable(shards, clock));
    const records = new SystemSql({
      ...{ system, network: state.network, clock, guardPath, directory: directory.path },
    });
    this.#named.set(SYSTEM, this.#open(records, refuseToken));
  }

  /** `shard` is null if the client names none. Throws BAD_ARGUMENT if it does not exist. */
  of(shard: string | null, url: string): SqlGateway {
    const name = shard ?? this.#ownerOfWatched(url);
    if (name === null) return this.#byTable;
    if (name !== MANAGERS_SHARD) return this.ofService(name);
    if (!this.#parts.system.state().shards.has(name)) throw noSuchShard(name);
    const { acts, admission } = this.#parts;
    // This shard has addresses for alerts, with passwords, and whoever changes them decides who hears of problems.
    this.#forOperators ??= this.#open(
      acts.notingWrites(this.#shards.of(name)),
      (token, addressOf) => admission.authorize(token, addressOf, true),
    );
    return this.#forOperators;
  }

  /** Returns the gateway to a named shard; services and the managers use it, too. Throws BAD_ARGUMENT if the shard does not exist. */
  ofService(name: string): SqlGateway {
    const known = this.#named.get(name);
    if (known !== undefined) return known;
    if (!this.#parts.system.state().shards.has(name)) throw noSuchShard(name);
    // Services keep their secrets there.
    const forOperators = isOfService(name);
    const gateway = this.#open(this.#shards.of(name), (token, addressOf) =>
      this.#parts.admission.authorize(token, addressOf, forOperators),
    );
    this.#named.set(name, gateway);
    return gateway;
  }

  /** Tokens may have been revoked and shards removed. */
  systemChanged(): void {
    const { shards } = this.#parts.system.state();
    this.#byTable.forgetTokens();
    this.#forOperators?.forgetTokens();
    for (const [name, gateway] of this.#named) {
      gateway.forgetTokens();
      if (name === SYSTEM || shards.has(name)) continue;
      this.#named.delete(name);
      void gateway.close();
    }
  }

  async close(): Promise<void> {
    const all = [this.#byTable, this.#forOperators, ...this.#named.values()];
    await Promise.all(all.map((gateway) => gateway?.close()));
  }

  /** Requests for changes name their tables in the URL. */
  #ownerOfWatched(url: string): string | null {
    const { owners } = this.#shards;
    if (owners.size === 0 || !url.includes("/v1/changes?")) return null;
    const table = queryOf(url).get("table")?.toLowerCase() ?? "";
    return owners.get(table) ?? null;
  }

  #open(
    sql: SqlService,
    authorize: Authorize = (...asked) => this.#parts.admission.authorize(...asked),
  ): SqlGateway {
    const { clock, config, logger, metrics, process, secretBytes } = this.#parts;
    return new SqlGateway({
      ...{ sql, authorize, clock, logger, metrics, secret: secretBytes(32) },
      collectGarbage: () => process.collectGarbage(),
      limits: gatewayLimits(config),
      corsOrigins: config.corsOrigins,
    });
  }
}

/** Tokens only give access to users' data. The rest can be read through the node's Unix socket. */
const refuseToken: Authorize = () => ({
  ok: false,
  code: "FORBIDDEN",
  message:
    "Cannot read shard system: no token gives a right to it; ask on the machine of a node, as its owner: `mycelium " +
    "sql --shard system`",
});

// Whether this node can serve clients, for load balancers (/readyz), and with its own data.

type ReadinessParts = Needs<"clock" | "config" | "logger" | "onFatal" | "raft" | "store">;

export class Readiness implements Component {
  readonly name = "readiness";
  readonly #parts: ReadinessParts;
  /** Whether this node has everything in `system` and `main` that was committed before its start. */
  #isCaughtUp = false;
  readonly #hadData: boolean;
  readonly #rounds: Rounds;

  constructor(parts: ReadinessParts) {
    this.#parts = parts;
    this.#hadData = parts.store.main.shard.service.appliedIndex() > 0;
    this.#rounds = new Rounds(parts, () => this.#catchUp());
  }

  /**
   * Whether clients get answers from this node's own copy of `main`. That of a new node is empty or too old at first, and one on a
   * full disk falls behind.
   */
  get answersItself(): boolean {
    if (!this.#hadData && !this.#isCaughtUp) return false;
    const { raft, store } = this.#parts;
    const { loop } = store.main.shard;
    if (!raft.consensus.diskIsFull && !loop.diskIsFull) return true;
    return loop.leader === null || loop.context.leads();
  }

  start(): void {
    this.#rounds.wake();
  }

  /** Hands over leadership before anything that clients use is stopped, so that they hardly notice. */
  async stop(): Promise<void> {
    this.#rounds.stop();
    await this.#parts.raft.consensus.handOverAll();
  }

  /** Why requests would fail or wait now; empty if the node is ready. */
  reasons(): readonly string[] {
    const { raft, store } = this.#parts;
    // Only the first groups count: one lost shard must not make every node unready.
    const leaderless = FIRST_GROUPS.filter((group) => !raft.consensus.groupStatus(group)?.leader);
    const { id, shard } = store.main;
    const { readOnly } = shard.loop.status();
    return [
      ...leaderless.map((group) => `shard ${group} has no leader`),
      ...(readOnly === null ? [] : [`shard ${id} takes no writes: ${readOnly}`]),
      ...(store.isDiskFull ? ["the disk is nearly full: writes are refused"] : []),
      ...(this.#isCaughtUp || leaderless.length > 0 ? [] : ["this node is still catching up"]),
    ];
  }

  async #catchUp(): Promise<null> {
    for (const group of FIRST_GROUPS) await this.#parts.store.bringUp(group);
    this.#isCaughtUp = true;
    return null;
  }
}
