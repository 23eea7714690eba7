/** Handles a message: first its term (Raft thesis 3.3), then its content. */

import type { LogIndex, Term } from "../../base/index.ts";
import { handleVoteRequest, handleVoteResponse, sticksToLeader } from "./election.ts";
import {
  acceptLeader,
  handleAppend,
  handleHeartbeat,
  handleSnapshotOffer,
  handleTimeoutNow,
} from "./following.ts";
import { beginReads, handleAppendResponse, handleHeartbeatResponse } from "./leading.ts";
import type { Message } from "./message.ts";
import { noticeRoused } from "./quiet.ts";
import { type RaftState, TERM_RISE_MAX } from "./raft-state.ts";

/** Handles a message. Throws MALFORMED for one that only a broken or hostile peer would send. */
export function stepMessage(raft: RaftState, message: Message): void {
  if (message.to !== raft.id) return;
  if (message.from === raft.id) raft.refuse(message, "it claims to come from this replica");
  noticeRoused(raft, message);
  if (message.term > raft.term && !adoptTerm(raft, message)) return;
  if (message.term < raft.term) answerStale(raft, message);
  else dispatch(raft, message);
}

/** Handles the later term of a message. False if the message needs no further handling. */
function adoptTerm(raft: RaftState, message: Message): boolean {
  if (message.kind === "voteResponse" && message.preVote && message.granted) {
    handleVoteResponse(raft, message);
    return false;
  }
  // This holds for pre-votes, too. A candidate that got them, and then no votes, would begin term after term in vain.
  if (!raft.termRaises.allows(message.from, raft.tick, raft.isServed)) return false;
  if (message.kind === "voteRequest") {
    if (sticksToLeader(raft, message)) return false;
    if (message.preVote) {
      handleVoteRequest(raft, message);
      return false;
    }
  }
  raft.termRaises.count(message.from, raft.tick);
  const isFromLeader =
    message.kind === "append" || message.kind === "heartbeat" || message.kind === "snapshotOffer";
  const term = Math.min(message.term, raft.term + TERM_RISE_MAX) as Term;
  const isThere = term === message.term;
  // Adopting a term without a vote is harmless, so the term may rise step by step.
  raft.becomeFollower(term, isThere && isFromLeader ? message.from : null);
  return isThere;
}

/** Tells the sender of an older term the new one, so that an isolated leader or candidate can recover. */
function answerStale(raft: RaftState, message: Message): void {
  switch (message.kind) {
    case "append":
    case "heartbeat":
    case "snapshotOffer":
      raft.emit("heartbeatResponse", message.from, { round: 0, quietAt: 0 as LogIndex }, "durable");
      break;
    case "voteRequest":
      raft.emit(
        "voteResponse",
        message.from,
        { preVote: message.preVote, granted: false },
        "durable",
      );
      break;
    case "heartbeatResponse":
      // The sender does not know this term, or ignored it (`TermRaises`). The next heartbeat tells it again.
      raft.progress.get(message.from)?.heard();
      break;
    default:
      break;
  }
}

function dispatch(raft: RaftState, message: Message): void {
  switch (message.kind) {
    case "voteRequest":
      handleVoteRequest(raft, message);
      break;
    case "voteResponse":
      handleVoteResponse(raft, message);
      break;
    case "append":
      acceptLeader(raft, message);
      handleAppend(raft, message);
      break;
    case "heartbeat":
      acceptLeader(raft, message);
      handleHeartbeat(raft, message);
      break;
    case "snapshotOffer":
      acceptLeader(raft, message);
      handleSnapshotOffer(raft, message);
      break;
    case "appendResponse":
      if (raft.role === "leader") handleAppendResponse(raft, message);
      break;
    case "heartbeatResponse":
      if (raft.role === "leader") handleHeartbeatResponse(raft, message);
      break;
    case "timeoutNow":
      handleTimeoutNow(raft, message);
      break;
    case "readRequest":
      if (raft.role === "leader") {
        raft.reads.ask({ from: message.from, context: message.context });
        beginReads(raft);
      }
      break;
    case "readResponse":
      // This replica has given up the leader that it asked. The host asks again once there is a leader.
      if (raft.leader === null) break;
      if (message.from !== raft.leader) raft.refuse(message, "its sender is not the leader");
      raft.confirmedReads.push({ from: null, context: message.context, index: message.index });
      break;
  }
}
