/**
 * The environment of a service, which is the second argument of its functions. All of it asks the node through the service's own stream,
 * so there is nothing to configure and no token to keep. `mycelium service new` copies these types into new services.
 */

import type { Client, InStatement } from "@libsql/client/http";
import { type ErrorCode, MyceliumError } from "../../base/index.ts";
import type { Answer, Question, RequestName } from "../../domain/api/index.ts";
import { Files } from "./files.ts";
import { type Lease, Leases } from "./leases.ts";
import { Peers } from "./peers.ts";
import type { ServiceSocket } from "./service-socket.ts";

/** A change of a row, as `src/runtime/gateway/DESIGN.md` describes it. */
export interface Change {
  /** Give the last one as `since` to go on after it. */
  readonly id: string;
  readonly table: string;
  /** `reset`: read the table again. */
  readonly change: "insert" | "update" | "delete" | "reset";
  readonly key?: Readonly<Record<string, unknown>>;
  readonly row?: Readonly<Record<string, unknown>>;
}

export interface Environment {
  /** The service's own database, on three nodes: a client of libSQL, for Drizzle and others, too. */
  readonly sql: Client;
  /** The settings that were given with `--set NAME=VALUE`. */
  readonly settings: Readonly<Record<string, string>>;
  /** Changes of tables of its database, as they are committed, until the loop is left. */
  changes(tables: string | readonly string[], since?: string): AsyncIterable<Change>;
  /** Resolves when no other instance has the lease of this name. */
  lease(name: string): Promise<Lease>;
  /** Prints a line for `mycelium service logs NAME`, as console.log does. */
  log(...values: readonly unknown[]): void;
  /** Small files, in its database. */
  readonly files: Pick<Files, "get" | "list" | "put" | "remove">;
  /** Messages to its other instances. */
  readonly peers: Pick<Peers, "messages" | "send">;
  /** Turns a request into a WebSocket; return `response`. As in Deno. */
  upgradeWebSocket(request: Request): { socket: ServiceSocket; response: Response };
}

/** Sends a request of the request table to the node. Only the managers may do this. */
export type AskNode = <N extends RequestName>(name: N, question: Question<N>) => Promise<Answer<N>>;

type FetchNode = (request: Request) => Promise<Response>;

/** No machine has this name: requests go through the stream. */
const NODE = "http://node";
/** The agent's first message to a new process. */
export interface Start {
  readonly name: string;
  readonly node: string;
  readonly settings: Readonly<Record<string, string>>;
}

export function environmentOf(
  { node, settings }: Start,
  processId: string,
  fetchNode: FetchNode,
  upgradeWebSocket: Environment["upgradeWebSocket"],
): Environment & { readonly ask: AskNode; readonly peers: Peers } {
  const sql = sqlClient(fetchNode);
  const self = `${node}.${processId}`;
  const instances = async () =>
    (await (await fetchNode(new Request(`${NODE}/instances`))).json()) as readonly string[];
  return {
    // Workers find their variables in `env` itself.
    ...settings,
    ...{ sql, settings, upgradeWebSocket },
    ask: (name, question) => askNode(fetchNode, name, question),
    changes: (tables, since) => changesOf(fetchNode, [tables].flat(), since),
    lease: (name) => new Leases(sql, self, instances).take(name),
    log: (...values) => console.log(...values),
    files: new Files(sql),
    peers: new Peers(self, async (to, body) => {
      const query = new URLSearchParams({ from: self, to });
      const request = new Request(`${NODE}/messages?${query}`, { method: "POST", body });
      const answer = await fetchNode(request);
      if (!answer.ok) throw new Error(await answer.text());
      return (await answer.json()) as number;
    }),
  };
}

async function askNode<N extends RequestName>(
  fetchNode: FetchNode,
  name: N,
  question: Question<N>,
): Promise<Answer<N>> {
  const body = JSON.stringify({ name, question });
  const answer = await fetchNode(new Request(`${NODE}/ask`, { method: "POST", body }));
  if (!answer.ok) {
    const { error } = (await answer.json()) as { error: { code: ErrorCode; message: string } };
    throw new MyceliumError(error.code, error.message);
  }
  const isJson = answer.headers.get("content-type")?.startsWith("application/json") === true;
  return (isJson ? await answer.json() : answer) as Answer<N>;
}

/** PERF: the client's code takes 2 MB, so it is only loaded when it is used. */
function sqlClient(fetchNode: FetchNode): Client {
  let loaded: Promise<Client> | null = null;
  const client = () => {
    loaded ??= import("@libsql/client/http").then(({ createClient }) =>
      createClient({ url: NODE, fetch: fetchNode }),
    );
    return loaded;
  };
  return {
    closed: false,
    protocol: "http",
    execute: async (...args: [InStatement]) => (await client()).execute(...args),
    batch: async (...args) => (await client()).batch(...args),
    migrate: async (...args) => (await client()).migrate(...args),
    transaction: async (...args: []) => (await client()).transaction(...args),
    executeMultiple: async (...args) => (await client()).executeMultiple(...args),
    sync: async () => (await client()).sync(),
    reconnect: () => undefined,
    close: () => undefined,
  };
}

async function* changesOf(
  fetchNode: FetchNode,
  tables: readonly string[],
  since: string | undefined,
): AsyncGenerator<Change> {
  const query = new URLSearchParams(tables.map((table): [string, string] => ["table", table]));
  if (since !== undefined) query.set("since", since);
  const answer = await fetchNode(new Request(`${NODE}/v1/changes?${query}`));
  if (!answer.ok) throw new Error(await answer.text());
  let text = "";
  for await (const piece of answer.body?.pipeThrough(new TextDecoderStream()) ?? []) {
    const events = (text + piece).split("\n\n");
    text = events.pop() ?? "";
    for (const event of events) {
      const [, id = ""] = /^id: (.*)$/m.exec(event) ?? [];
      const [, data] = /^data: (.*)$/m.exec(event) ?? [];
      if (data === undefined) continue;
      if (event.startsWith("event: error")) throw new Error(JSON.parse(data).message);
      yield { id, ...JSON.parse(data) };
    }
  }
}
