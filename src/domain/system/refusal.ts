/** Refusals of the rules, as text after "Cannot ...:". */

import { type ErrorCode, MyceliumError, type NodeId, unlessMalformed } from "../../base/index.ts";
import type { SignedPart } from "../identity/index.ts";
import { ACTIONS, decodeCommand } from "./commands.ts";
import type { MemberRecord, SystemState } from "./system-state.ts";

export interface Refusal {
  readonly ok: false;
  readonly code: ErrorCode;
  readonly reason: string;
}

export type Verdict = { readonly ok: true; readonly state: SystemState } | Refusal;

/** A command with its author and the time of its log entry. */
export interface Asked<S> {
  readonly author: NodeId;
  readonly said: S;
  readonly timeMs: number;
}

/** A command that only a validator may send. */
export interface ValidatorAsked<S> extends Asked<S> {
  readonly by: MemberRecord;
}

export function refused(code: ErrorCode, reason: string): Refusal {
  return { ok: false, code, reason };
}

export function accepted(state: SystemState): Verdict {
  return { ok: true, state };
}

export function notAValidator(): Refusal {
  return refused("FORBIDDEN", "this node is not a validator of the network; use one that is");
}

/** The error for a command that the rules forbid. Its detail `isRule` tells that a retry would not help, whatever the code. */
export function refusalOf(command: SignedPart, { code, reason }: Refusal): MyceliumError {
  const details = { isRule: true };
  return new MyceliumError(code, `Cannot ${actionOf(command)}: ${reason}`, { details });
}

/** The command's action as text after "Cannot". */
export function actionOf({ payload }: SignedPart): string {
  return unlessMalformed(() => ACTIONS[decodeCommand(payload).type]) ?? "do what was asked";
}
