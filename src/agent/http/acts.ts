/**
 * What people had this node do, for the network's audit log: every request of the request table that changes something, with who sent
 * it. The last ones are kept in memory until the managers have read them (`src/management/security.ts`), and all are in the node's log.
 */

import { asNodeId, type NodeId } from "../../base/index.ts";
import { type Act, actsShape, REQUESTS, type RequestName } from "../../domain/api/index.ts";
import { codec, integer, object } from "../../domain/wire/index.ts";
import type { Answers, Component } from "../../ports/index.ts";
import type { Needs } from "../node-ports.ts";

const METHOD = "acts/after";
const ASK_MS = 3_000;
const KEPT_MAX = 500;
const VALUE_LENGTH_MAX = 100;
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

type Parts = Needs<"clock" | "logger"> & Needs<"grant" | "members" | "transport">;

export class Acts implements Component {
  readonly name = "acts";
  readonly #parts: Parts;
  /** Their numbers only grow, also after a restart. */
  readonly #acts: Act[] = [];

  constructor(parts: Parts) {
    this.#parts = parts;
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

  /** 0 before the first act. */
  get lastNumber(): number {
    return this.#acts.at(-1)?.number ?? 0;
  }

  note({ address, body, by, refusal, request, words }: NewAct): void {
    const { clock, logger } = this.#parts;
    const atMs = clock.wallMs();
    const number = Math.max(atMs, this.lastNumber + 1);
    const { help } = REQUESTS[request];
    const details = [...Object.entries(words), ...Object.entries(body ?? {})].flatMap(
      ([name, value]) => (isShort(value) ? [`${name} ${value}`] : []),
    );
    const act = { number, atMs, by, address, what: help, details: details.join(", "), refusal };
    this.#acts.push(act);
    if (this.#acts.length > KEPT_MAX) {
      // Refused requests cost nothing, and could push out what somebody wants to hide.
      const refused = this.#acts.findIndex((one) => one.refusal !== "");
      this.#acts.splice(Math.max(0, refused), 1);
    }
    logger.info("asked to act", { by, address, request, details: act.details, refusal });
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
