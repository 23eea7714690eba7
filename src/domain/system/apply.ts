/**
 * Applies a command: returns the next state, or the rule that forbids it, with the same result on every replica.
 * Rights only depend on the state. Each command takes effect once, because the numbers of an author's commands must
 * increase.
 */

import { equalBytes, errorCodeOf, messageOf, type NodeId } from "../../base/index.ts";
import type { SignedPart } from "../identity/index.ts";
import {
  type Command,
  type CommandType,
  decodeCommand,
  isSignedByAuthor,
  type Said,
} from "./commands.ts";
import { decide } from "./decision-rules.ts";
import { announce, beginLife, isJoined, join, leave, letGo, remove } from "./member-rules.ts";
import {
  type Asked,
  accepted,
  notAValidator,
  refused,
  type ValidatorAsked,
  type Verdict,
} from "./refusal.ts";
import { appoint, drain, resume } from "./role-rules.ts";
import { keepRelease, plan, report, stepPlan } from "./rollout-rules.ts";
import { deployService, removeService, revertService, stopService } from "./service-rules.ts";
import { copyShard, dropShard, makeShard, moveShard, withHolders } from "./shard-rules.ts";
import { sizeProblem } from "./state-size.ts";
import {
  type LastCommand,
  NO_COMMAND,
  type SystemState,
  validatorIn,
  withEntry,
  withoutEntry,
} from "./system-state.ts";
import {
  invite,
  noteSqlToken,
  renewIsolation,
  setAuthority,
  withdrawToken,
  withoutOrphans,
} from "./token-rules.ts";

const MARK_SIZE_BYTES = 8;

type Rules = {
  readonly [T in CommandType]: (state: SystemState, asked: ValidatorAsked<Said<T>>) => Verdict;
};

const RULES: Rules = {
  ...{ join, announce, leave, beginLife, remove, letGo },
  ...{ appoint, drain, resume },
  ...{ invite, noteSqlToken, renewIsolation, setAuthority, withdrawToken },
  ...{ decide, plan, stepPlan, report, keepRelease },
  ...{ holdFile, dropFile },
  ...{ makeShard, dropShard, moveShard, copyShard },
  ...{ deployService, stopService, revertService, removeService },
};

/** Commands of nodes that are no validators, too. All others take one. */
const FOR_ALL: ReadonlySet<CommandType> = new Set([
  ...(["announce", "beginLife", "drain", "join", "leave", "report", "resume"] as const),
]);

/** `timeMs` is the time of the log entry, which never decreases. Never throws because of invalid input. */
export function apply(state: SystemState, part: SignedPart, context: { readonly timeMs: number }) {
  try {
    return judge(state, part, context.timeMs);
  } catch (error) {
    if (errorCodeOf(error) !== "MALFORMED") throw error;
    return refused("MALFORMED", messageOf(error));
  }
}

function judge(state: SystemState, part: SignedPart, timeMs: number): Verdict {
  const command = decodeCommand(part.payload);
  const { author, network, seq } = command;
  if (network !== state.network) return refused("WRONG_NETWORK", "it is for another network");
  if (!isSignedByAuthor(command, part)) {
    return refused("FORBIDDEN", "it is not signed by the node it names");
  }
  // A new node that got no answer repeats its command, perhaps with a lower number because its clock was set back.
  if (command.type === "join" && isJoined(state, command))
    return join(state, { ...command, timeMs });
  const last = lastOf(state, author);
  const mark = part.signature.slice(0, MARK_SIZE_BYTES);
  // The same command again, because its answer was lost.
  if (seq === last.seq && equalBytes(mark, last.mark)) return accepted(state);
  if (seq <= last.seq) return refused("CONFLICT", "this node has asked for something else since");
  const verdict = ruled(state, command, timeMs);
  if (!verdict.ok) return verdict;
  const isOfMembers = verdict.state.members !== state.members;
  const problem = isOfMembers ? null : sizeProblem(state, verdict.state);
  if (problem !== null) return problem;
  const next = isOfMembers ? withoutOrphans(withHolders(verdict.state)) : verdict.state;
  return accepted(counted(next, author, { seq, mark }));
}

function ruled<T extends CommandType>(
  state: SystemState,
  command: Command & { readonly type: T },
  timeMs: number,
): Verdict {
  const { author, said } = command;
  const by = validatorIn(state, author);
  if (by === undefined && !FOR_ALL.has(command.type)) return notAValidator();
  const rule = RULES[command.type] as (state: SystemState, asked: object) => Verdict;
  return rule(state, { author, by, said, timeMs });
}

/** The number of a node's last command; 0 if it never was a member. */
export function lastSeqOf(state: SystemState, author: NodeId): number {
  return lastOf(state, author).seq;
}

function lastOf({ members, revoked }: SystemState, author: NodeId): LastCommand {
  return members.get(author)?.last ?? revoked.get(author)?.last ?? NO_COMMAND;
}

function counted(state: SystemState, author: NodeId, last: LastCommand): SystemState {
  const member = state.members.get(author);
  if (member === undefined) return state;
  return { ...state, members: withEntry(state.members, author, { ...member, last }) };
}

// Rules for the files that the network keeps, and their holders. A holder is a word that stands for whoever needs the
// file, such as an operator or a service; the file is kept while it has one. As with tables, every validator may add
// and remove any holder.

/** Limit for files, because all replicas have the list in memory. */
const FILES_MAX = 10_000;
const HOLDERS_MAX = 32;

function holdFile(state: SystemState, asked: Asked<Said<"holdFile">>): Verdict {
  const { said, timeMs } = asked;
  const { copies, file, holder, name, sizeBytes } = said;
  const known = state.files.get(file);
  if (known === undefined && state.files.size >= FILES_MAX) return tooMany(`${FILES_MAX} files`);
  const holders = withEntry(known?.holders ?? new Map<string, number>(), holder, copies);
  if (holders.size > HOLDERS_MAX) return tooMany(`${HOLDERS_MAX} holders of one file`);
  const record = { name, sizeBytes, addedAtMs: timeMs, ...known, holders };
  return accepted({ ...state, files: withEntry(state.files, file, record) });
}

function dropFile(state: SystemState, asked: Asked<Said<"dropFile">>): Verdict {
  const { file, holder } = asked.said;
  const known = state.files.get(file);
  if (known?.holders.has(holder) !== true) {
    return refused("BAD_ARGUMENT", `the network holds no such file for "${holder}"`);
  }
  const holders = withoutEntry(known.holders, holder);
  const files =
    holders.size === 0
      ? withoutEntry(state.files, file)
      : withEntry(state.files, file, { ...known, holders });
  return accepted({ ...state, files });
}

function tooMany(what: string): Verdict {
  return refused("OVERLOADED", `there are ${what}, which is as many as there may be; remove some`);
}
