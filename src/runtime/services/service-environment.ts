/**
 * Answers the requests of services to their node (`adapters/services/environment.ts`): SQL in their own databases, the list of other
 * instances, and messages to those.
 */

import { errorCodeOf, MyceliumError, readAtMost, unlessRefused } from "../../base/index.ts";
import type { Answer, Question, RequestName } from "../../domain/api/index.ts";
import { databaseOfService, MANAGERS } from "../../domain/system/index.ts";
import type { SystemService } from "../../ports/index.ts";

/** On how many nodes a service's database is. */
const COPIES = 3;
/** Size limit of a message to other instances. */
const MESSAGE_SIZE_BYTES_MAX = 1_048_576;

/** The processes of the service that answer now, in the whole network. */
export interface Processes {
  all(): readonly string[];
  tell(process: string, said: Uint8Array): Promise<void>;
}

export interface EnvironmentParts {
  readonly node: {
    ask<N extends RequestName>(name: N, question: Question<N>): Promise<Answer<N>>;
  };
  /** Answers SQL over HTTP for the owner of a shard. */
  readonly sqlOf: (shard: string) => {
    handle(request: Request, origin: { readonly local: true }): Promise<Response>;
  };
  readonly system: Pick<SystemService, "state">;
}

export class ServiceEnvironment {
  readonly #parts: EnvironmentParts;
  /** Databases that are being created. */
  readonly #coming = new Map<string, Promise<void>>();

  constructor(parts: EnvironmentParts) {
    this.#parts = parts;
  }

  async answer(service: string, request: Request, processes: Processes): Promise<Response> {
    const { pathname, searchParams } = new URL(request.url);
    if (pathname === "/instances") return Response.json(processes.all());
    if (pathname === "/messages") {
      const said = await readAtMost(request, MESSAGE_SIZE_BYTES_MAX, "the message");
      const from = searchParams.get("from");
      const to = searchParams.get("to");
      const told = processes.all().filter((one) => (to ? one === to : one !== from));
      const got = told.map((one) => unlessRefused(processes.tell(one, said).then(() => one)));
      return Response.json((await Promise.all(got)).filter((one) => one !== null).length);
    }
    if (pathname === "/ask" && service === MANAGERS) return this.#ask(request);
    const shard = databaseOfService(service);
    if (!this.#parts.system.state().shards.has(shard)) await this.#create(shard);
    // Time and room are shared out by this header, which is not checked here: a service could pose as any number of clients.
    request.headers.set("authorization", `Bearer ${shard}.`);
    return this.#parts.sqlOf(shard).handle(request, { local: true });
  }

  /** The managers may ask whatever the node's owner may. */
  async #ask(request: Request): Promise<Response> {
    try {
      const { name, question } = (await request.json()) as {
        readonly name: RequestName;
        readonly question: Question<RequestName>;
      };
      const answer = await this.#parts.node.ask(name, question);
      return answer instanceof Response ? answer : Response.json(answer);
    } catch (error) {
      if (!(error instanceof MyceliumError)) throw error;
      const { code, message } = error;
      return Response.json({ error: { code, message } }, { status: 400 });
    }
  }

  /** Other instances may do the same at this moment. */
  #create(shard: string): Promise<void> {
    const known = this.#coming.get(shard);
    if (known !== undefined) return known;
    const body = { name: shard, tables: [], copies: COPIES };
    const coming = this.#parts.node
      .ask("POST /v1/shards", { body })
      .then(
        () => undefined,
        (error) => {
          if (errorCodeOf(error) !== "CONFLICT") throw error;
        },
      )
      .finally(() => this.#coming.delete(shard));
    this.#coming.set(shard, coming);
    return coming;
  }
}
