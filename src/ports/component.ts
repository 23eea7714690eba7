/**
 * One part of a running node: its background work, the requests it answers, and its share of status, problems and
 * metrics. A node is a list of components (`src/agent/node.ts`). They start and hear of events in the order of the
 * list, and stop in reverse. Every method is optional.
 */

import type { NodeId } from "../base/index.ts";
import type { Answer, Problem, Question, RequestName, Status } from "../domain/api/index.ts";
import type { SqlTokenClaims } from "../domain/identity/index.ts";
import type { PeerHello } from "./transport.ts";

/** Handlers for rows of the request table. `token` is missing if the owner of the machine asks. */
export type Answers = {
  readonly [N in RequestName]?: (
    question: Question<N>,
    token?: SqlTokenClaims,
  ) => Answer<N> | Promise<Answer<N>>;
};

/** Answers another node's request. Rejecting tells that node the reason. */
export type AnswerNode = (
  from: NodeId,
  payload: Uint8Array,
  method: string,
) => Uint8Array | Promise<Uint8Array>;

export interface Component {
  readonly name: string;

  /** An error stops the start of the whole node; the component must have closed what it opened. */
  start?(): void | Promise<void>;
  stop?(): void | Promise<void>;

  /** Handlers for messages of other nodes, by channel. */
  readonly receives?: Readonly<Record<string, (from: NodeId, payload: Uint8Array) => void>>;
  /** Handlers for requests of other nodes, by method, or for all methods that begin with this word and "/". */
  readonly answers?: Readonly<Record<string, AnswerNode>>;
  /** Called before any component answers another node's request. Rejecting refuses the request. */
  admits?(from: NodeId, method: string): Promise<void>;
  /** The rows of the request table (`domain/api`) that this component answers. */
  readonly requests?: Answers;

  /** A link to a node is up, and messages can be sent to it; they arrive in order. */
  linkUp?(hello: PeerHello): void;
  linkDown?(node: NodeId): void;
  /** The content of shard `system` changed, or a member lost rights. */
  systemChanged?(): void;
  membersChanged?(): void;

  status?(): Partial<Status> | Promise<Partial<Status>>;
  /** Lists the current problems, each with its cause and remedy. */
  problems?(): readonly Problem[];
  /** Called before the metrics are read: sets the gauges that are not updated elsewhere. */
  gauge?(): void;
}
