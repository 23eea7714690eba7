/**
 * Records acts for the network's audit log. An act is a request of the request table that changes something, together with its sender. The
 * last ones are kept in memory until the managers have read them (`src/management/security.ts`), and in a file while the node is stopped.
 * All are in the node's log.
 */

import { asNodeId, MyceliumError, type NodeId, unlessMalformed } from "../../base/index.ts";
import { type Act, actsShape, REQUESTS, type RequestName } from "../../domain/api/index.ts";
import { idOfSqlToken } from "../../domain/identity/index.ts";
import { codec, integer, object } from "../../domain/wire/index.ts";
import type { Answers, Component, SqlService } from "../../ports/index.ts";
import type { Needs } from "../node-ports.ts";
import { ACTS_FILE } from "../state/node-state.ts";

const METHOD = "acts/after";
const ASK_MS = 3_000;
const KEPT_MAX = 500;
const VALUE_LENGTH_MAX = 100;
/** The audit log's name for the sender of requests on the node's Unix socket. */
export const OWNER = "the owner of the machine";
const MANAGERS_WRITE = "Change settings, alerts or other data of the managers";
const MANAGERS_TABLES = /\b(configurations|alert_addresses|events|acts)\b/g;
const answerCodec = codec(actsShape, "acts");
const questionCodec = codec(object({ after: integer() }), "a question for acts");

export interface NewAct {
  readonly request: RequestName;
  /** The words in the path, by name. */
  readonly words: Readonly<Record<string, string>>;
  readonly body: unknown;
  /** Such as "the owner of the machine" or "token 0f3a...". */
  readonly by: string;
  readonly address: string;
  /** Why it was refused; empty if it was not. */
  readonly refusal: string;
}

type Parts = Needs<"clock" | "directory" | "logger"> & Needs<"grant" | "members" | "transport">;

export class Acts implements Component {
  readonly name = "acts";
  readonly #parts: Parts;
  /** Their numbers only grow, also after a restart. */
  readonly #acts: Act[];

  constructor(parts: Parts) {
    this.#parts = parts;
    const saved = parts.directory.read(ACTS_FILE);
    this.#acts = [...((saved && unlessMalformed(() => answerCodec.decode(saved).acts)) ?? [])];
  }

  /** Saves the acts to a file, because some restart the node before the managers can read them, as a change of its settings does. */
  stop(): void {
    if (this.#acts.length === 0) return;
    const { directory, logger } = this.#parts;
    try {
      directory.write(ACTS_FILE, answerCodec.encode({ acts: this.#acts }));
    } catch (error) {
      if (!(error instanceof MyceliumError)) throw error;
      logger.warn("the last acts may be missing in the audit log", { reason: error.message });
    }
  }

  readonly requests: Answers = {
    "GET /v1/nodes/{node}/acts/{after}": async ({ after, node }) => {
      const { grant, transport } = this.#parts;
      const question = { after: Number(after) };
      if (node === grant.member) return this.#after(question.after);
      const payload = questionCodec.encode(question);
      return answerCodec.decode(await transport.request(asNodeId(node), METHOD, payload, ASK_MS));
    },
  };

  readonly answers = {
    [METHOD]: (from: NodeId, payload: Uint8Array) => {
      this.#parts.members.assertValidator(from);
      return answerCodec.encode(this.#after(questionCodec.decode(payload).after));
    },
  };

  /** The number of the last act; 0 before the first. */
  get lastNumber(): number {
    return this.#acts.at(-1)?.number ?? 0;
  }

  note({ address, body, by, refusal, request, words }: NewAct): void {
    const details = [...Object.entries(words), ...Object.entries(body ?? {})].flatMap(
      ([name, value]) => (isShort(value) ? [`${name} ${value}`] : []),
    );
    const what = REQUESTS[request].help;
    this.#keep(request, { by, address, what, details: details.join(", "), refusal });
  }

  /**
   * Wraps the managers' database so that people's writes are recorded as acts; `mycelium config set` and `alert add` are such writes. Only
   * the table names of their SQL are kept, because addresses for alerts contain passwords.
   */
  notingWrites(sql: SqlService): SqlService {
    const note = (sender: string | undefined, details: string) => {
      const id = idOfSqlToken(sender ?? "");
      const by = id === null ? OWNER : `token ${id}`;
      this.#keep("SQL", { by, address: "", what: MANAGERS_WRITE, details, refusal: "" });
    };
    return {
      ...sql,
      write: (request, sender) => {
        const texts = request.program.steps.map(({ statement }) => statement.sql);
        note(sender, [...new Set(texts.join(" ").match(MANAGERS_TABLES))].join(", "));
        return sql.write(request, sender);
      },
      begin: (mode, role, consistency, sender) => {
        if (mode === "write") note(sender, "a transaction");
        return sql.begin(mode, role, consistency, sender);
      },
    };
  }

  #keep(request: string, act: Omit<Act, "atMs" | "number">): void {
    const { clock, logger } = this.#parts;
    const { address, by, details, refusal } = act;
    const atMs = clock.wallMs();
    const number = Math.max(atMs, this.lastNumber + 1);
    this.#acts.push({ number, atMs, ...act });
    if (this.#acts.length > KEPT_MAX) {
      // Refused requests cost nothing, and could push out what somebody wants to hide.
      const refused = this.#acts.findIndex((one) => one.refusal !== "");
      this.#acts.splice(Math.max(0, refused), 1);
    }
    logger.info("asked to act", { by, address, request, details, refusal });
  }

  #after(after: number) {
    return { acts: this.#acts.filter(({ number }) => number > after) };
  }
}

/** Lists and long texts are left out, and so are objects, such as a service's settings, which may be secret. */
function isShort(value: unknown): boolean {
  if (typeof value === "string") return value.length <= VALUE_LENGTH_MAX;
  return typeof value === "number" || typeof value === "boolean";
}
