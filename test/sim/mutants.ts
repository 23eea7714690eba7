/**
 * Bugs to plant, each of them a real mistake in some Raft or store. The simulator must find every one. If one survives,
 * a check is missing. Asserts that would reveal a bug at once are removed with it, if the simulator's own checks are to
 * find it.
 */

export interface Patch {
  readonly file: string;
  /** Must be in the file exactly once. */
  readonly find: string;
  readonly replace: string;
}

export interface Mutant {
  readonly name: string;
  readonly patches: readonly Patch[];
  /** The kind of network that can reveal the bug; no others are tried. */
  readonly needs?: "copies" | "growth" | "restores";
}

const RAFT = "src/domain/raft";
const STORE = "src/runtime/store";
const CONSENSUS = "src/runtime/consensus";
const MEMBERSHIP = "src/runtime/membership";
const SYSTEM = "src/domain/system";
const AGENT = "src/agent";
const MEMORY = "test/memory";

export const MUTANTS: readonly Mutant[] = [
  {
    name: "vote-twice-in-a-term",
    patches: [
      {
        file: `${RAFT}/election.ts`,
        find: "raft.votedFor === request.from ||",
        replace: "true ||",
      },
      {
        file: `${RAFT}/raft-state.ts`,
        find: 'assert(this.votedFor === null || this.votedFor === candidate, "a second vote in a term");',
        replace: "",
      },
    ],
  },
  {
    name: "disowned-leader-is-followed-by-any",
    patches: [
      {
        file: `${RAFT}/election.ts`,
        find: "raft.log.isUpToDate(request.lastIndex, request.lastTerm);",
        replace:
          "(raft.disowned !== null || raft.log.isUpToDate(request.lastIndex, request.lastTerm));",
      },
    ],
  },
  {
    name: "vote-not-persisted",
    patches: [
      {
        file: `${RAFT}/raft-state.ts`,
        find: "{ term: this.term, votedFor: this.votedFor }",
        replace: "{ term: this.term, votedFor: null }",
      },
    ],
  },
  {
    name: "vote-for-a-shorter-log",
    patches: [
      {
        file: `${RAFT}/raft-log.ts`,
        find: "if (lastTerm !== this.#lastTerm) return lastTerm > this.#lastTerm;",
        replace: "",
      },
    ],
  },
  {
    name: "commit-an-old-term-by-count",
    patches: [
      {
        file: `${RAFT}/leading.ts`,
        find: "if (index <= raft.commitIndex || raft.log.termOf(index) !== raft.term) return;",
        replace: "if (index <= raft.commitIndex) return;",
      },
    ],
  },
  {
    name: "ack-before-fsync",
    patches: [
      {
        file: `${RAFT}/following.ts`,
        find: 'rejected: false, ...hint }, "durable");',
        replace: "rejected: false, ...hint });",
      },
    ],
  },
  {
    name: "leader-counts-itself-before-fsync",
    patches: [
      {
        file: `${RAFT}/raft-state.ts`,
        find: "if (replica === this.id) return this.log.stableIndex;",
        replace: "if (replica === this.id) return this.log.lastIndex;",
      },
    ],
  },
  {
    name: "quorum-of-exactly-half",
    patches: [
      {
        file: `${RAFT}/configuration.ts`,
        find: "return held * 2 > total;",
        replace: "return held * 2 >= total;",
      },
    ],
  },
  {
    name: "skip-the-joint-phase",
    patches: [
      {
        file: `${RAFT}/configuration-change.ts`,
        find: "if (weightDistance(current.voters, target.voters) <= 1) return target;",
        replace: "if (weightDistance(current.voters, target.voters) >= 0) return target;",
      },
    ],
  },
  {
    name: "joint-quorum-of-one-half-only",
    patches: [
      {
        file: `${RAFT}/configuration.ts`,
        find: "if (configuration.outgoing.length === 0) return incoming;",
        replace: "if (configuration.outgoing.length >= 0) return incoming;",
      },
    ],
  },
  {
    name: "conflict-not-truncated",
    patches: [
      {
        file: `${RAFT}/following.ts`,
        find: "raft.log.termOf(entry.index) !== entry.term",
        replace: "raft.log.termOf(entry.index) === null",
      },
    ],
  },
  {
    name: "heartbeat-commits-blindly",
    patches: [
      {
        file: `${RAFT}/leading.ts`,
        find: "const commit = Math.min(progress.match, raft.commitIndex) as LogIndex;",
        replace: "const commit = raft.commitIndex;",
      },
      {
        file: `${RAFT}/following.ts`,
        find: "raft.commitTo(heartbeat.commit);",
        replace: "raft.commitTo(Math.min(heartbeat.commit, raft.log.lastIndex) as LogIndex);",
      },
    ],
  },
  {
    name: "stale-leader-serves-reads",
    patches: [
      {
        file: `${RAFT}/progress.ts`,
        find: "if (this.#current === null || roundAnsweredByQuorum < this.#round) return [];",
        replace: "if (this.#current === null) return [];",
      },
    ],
  },
  {
    name: "new-leader-reads-before-its-noop",
    patches: [
      {
        file: `${RAFT}/leading.ts`,
        find: "if (raft.commitIndex < raft.noopIndex) return;",
        replace: "",
      },
    ],
  },
  {
    name: "snapshot-with-an-old-configuration",
    patches: [
      {
        file: `${RAFT}/raft-node.ts`,
        find: "encodeConfiguration(raft.configurations.at(index))",
        replace: "encodeConfiguration(raft.configurations.at(raft.log.snapshot.index))",
      },
    ],
  },
  {
    name: "read-without-read-index",
    patches: [
      {
        file: `${STORE}/read-gate.ts`,
        find: "const index = await this.#log.readIndex(timeoutMs);",
        replace: "const index = this.#applied.value; void this.#log;",
      },
    ],
  },
  {
    name: "read-before-it-is-applied",
    patches: [
      {
        file: `${STORE}/read-gate.ts`,
        find: "await this.#applied.reached(index, leftMs);",
        replace: "void [index, leftMs];",
      },
    ],
  },
  {
    name: "read-joins-a-round-under-way",
    patches: [
      {
        file: `${CONSENSUS}/waiting-calls.ts`,
        find: "if (this.#asked.length > 0 || this.#waiting.length === 0) return false;",
        replace:
          "if (this.#asked.length > 0) this.#asked.push(...this.#waiting.splice(0)); if (this.#waiting.length === 0) return false;",
      },
    ],
  },
  {
    name: "reply-before-the-quorum",
    patches: [
      {
        file: `${STORE}/leader-batches.ts`,
        find: "if (this.#context.propose(pinned.timeMs, outcome.part, reply, refuse, hold)) return;",
        replace:
          "if (this.#context.propose(pinned.timeMs, outcome.part, reply, refuse, hold)) { reply(); return; }",
      },
    ],
  },
  {
    name: "restore-repeated-after-a-doubt",
    needs: "restores",
    patches: [
      {
        file: `${STORE}/whole-database.ts`,
        find: 'if (errorCodeOf(error) !== "NOT_LEADER" || triesLeft <= 1) throw failure(error);',
        replace: "if (triesLeft <= 1) throw failure(error);",
      },
    ],
  },
  {
    name: "restore-told-before-the-quorum",
    needs: "restores",
    patches: [
      {
        file: `${STORE}/whole-database.ts`,
        find: "    if (isProposed) return;",
        replace: "    if (isProposed) return next.resolve();",
      },
    ],
  },
  {
    name: "restore-taken-for-done-by-its-first-part",
    needs: "restores",
    patches: [
      {
        file: `${STORE}/applier.ts`,
        find: "return open?.isLast === true ? this.#commitOpen(entry) : this.#goOn(entry);",
        replace:
          "if (open?.part === 0) open.committed(); return open?.isLast === true ? this.#commitOpen(entry) : this.#goOn(entry);",
      },
    ],
  },
  {
    name: "leader-keeps-its-lost-batch",
    patches: [
      {
        file: `${STORE}/shard-context.ts`,
        find: "this.rollback();\n    open.abandoned(outcomeUnknown(",
        replace:
          "void this.options.database.commit(open.proposal.index);\n    open.abandoned(outcomeUnknown(",
      },
    ],
  },
  {
    name: "certain-refusal-after-a-doubt",
    patches: [
      {
        file: `${STORE}/router.ts`,
        find: "uncertain ||= mayHaveRun(error);",
        replace: "uncertain = mayHaveRun(error);",
      },
    ],
  },
  {
    name: "log-cut-past-the-checkpoint",
    patches: [
      {
        file: `${STORE}/shard-loop.ts`,
        find: "this.#options.log.compact(await this.mending(this.#options.database.checkpoint()));",
        replace: "this.#options.log.compact(context.applied.value);",
      },
    ],
  },
  {
    name: "pinned-time-falls",
    patches: [
      {
        file: `${STORE}/shard-context.ts`,
        find: "return Math.max(this.options.clock.wallMs(), this.pinnedTimeMs);",
        replace: "return this.options.clock.wallMs();",
      },
    ],
  },
  {
    name: "retry-id-forgotten",
    patches: [
      {
        file: `${MEMORY}/open-batch.ts`,
        find: "batch.results.set(id, result);",
        replace: "",
      },
    ],
  },
  {
    name: "retry-ids-not-in-the-snapshot",
    patches: [
      {
        file: `${MEMORY}/shard-state.ts`,
        find: "results: [...state.results],",
        replace: "results: [],",
      },
    ],
  },
  {
    name: "damaged-database-not-mended",
    patches: [
      {
        file: `${STORE}/whole-database.ts`,
        find: "await unlessRefused(this.#verify());",
        replace: "true; void unlessRefused; void this.#verify;",
      },
    ],
  },
  {
    name: "beginning-of-a-transaction-is-forgotten",
    patches: [
      {
        file: `${STORE}/applier.ts`,
        find: "if (await database.apply(batches)) return;",
        replace: "if ((await database.apply(batches)) || true) return;",
      },
    ],
  },
  {
    name: "follower-acks-beyond-its-log",
    patches: [
      {
        file: `${RAFT}/following.ts`,
        find: "acknowledge(raft, last);",
        replace: "acknowledge(raft, raft.log.lastIndex);",
      },
    ],
  },
  {
    name: "commit-beyond-what-was-matched",
    patches: [
      {
        file: `${RAFT}/following.ts`,
        find: "raft.commitTo(Math.min(append.commit, last) as LogIndex);",
        replace: "raft.commitTo(Math.min(append.commit, raft.log.lastIndex) as LogIndex);",
      },
    ],
  },
  {
    name: "damaged-replica-votes",
    patches: [
      {
        file: `${RAFT}/election.ts`,
        find: "raft.damagedUpTo === null &&",
        replace: "",
      },
      {
        file: `${RAFT}/raft-state.ts`,
        find: 'assert(this.damagedUpTo === null, "a damaged replica votes");',
        replace: "",
      },
    ],
  },
  {
    name: "unchanged-answer-without-read-index",
    patches: [
      {
        file: `${STORE}/leader-batches.ts`,
        find: "this.#context.confirmLed().then(reply, refuse);",
        replace: "reply();",
      },
    ],
  },
  {
    name: "forgotten-promises-unnoticed",
    needs: "copies",
    patches: [
      {
        file: "src/runtime/consensus/promises.ts",
        find: "this.#onForgotten(forgottenError(from, promise));",
        replace: 'if (promise.group === "none") this.#onForgotten(forgottenError(from, promise));',
      },
    ],
  },
  {
    name: "configuration-overtakes-a-commit",
    needs: "growth",
    patches: [
      {
        file: `${STORE}/applier.ts`,
        find: "if (this.#committing !== null) return this.#committing;",
        replace: "",
      },
    ],
  },
  {
    name: "read-round-outlives-its-voters",
    needs: "growth",
    patches: [
      {
        file: `${RAFT}/leading.ts`,
        find: "  confirmReads(raft);\n  beginReads(raft);\n}\n\n/** Starts",
        replace: "  beginReads(raft);\n}\n\n/** Starts",
      },
    ],
  },
  {
    name: "change-of-voters-pauses-half-way",
    needs: "growth",
    patches: [
      {
        file: `${RAFT}/leading.ts`,
        find: "  finishConfiguration(raft);\n  if (raft.role",
        replace: "  if (!isJoint(raft.configuration)) finishConfiguration(raft);\n  if (raft.role",
      },
      {
        file: `${RAFT}/leading.ts`,
        find: "  raft.heartbeatElapsed = 0;\n  for",
        replace: "  raft.heartbeatElapsed = 0;\n  finishConfiguration(raft);\n  for",
      },
    ],
  },
  {
    name: "older-record-wins",
    needs: "growth",
    patches: [
      {
        file: "src/domain/spore/node-record.ts",
        find: "return candidate.record.sequence > held.record.sequence;",
        replace: "return candidate.record.sequence < held.record.sequence;",
      },
    ],
  },
  {
    name: "revoked-key-keeps-its-link",
    needs: "growth",
    patches: [
      {
        file: `${AGENT}/members.ts`,
        find: 'transport.cut(node, "it is no member any more");',
        replace: "continue;",
      },
      {
        file: `${MEMBERSHIP}/membership.ts`,
        find: "if (revoked === undefined) return this.#judgeGuest(hello);",
        replace: "if (hello.node.length > 0) return this.#judgeGuest(hello);",
      },
      {
        file: `${MEMBERSHIP}/membership.ts`,
        find: "if (this.#revoked.has(sponsor)) return false;",
        replace: "",
      },
    ],
  },
  {
    name: "token-not-counted",
    needs: "growth",
    patches: [
      {
        file: `${SYSTEM}/member-rules.ts`,
        find: "usesLeft: token.usesLeft - 1",
        replace: "usesLeft: token.usesLeft",
      },
    ],
  },
  {
    name: "token-counted-twice",
    needs: "growth",
    patches: [
      {
        file: `${SYSTEM}/member-rules.ts`,
        find: "usesLeft: token.usesLeft - 1",
        replace: "usesLeft: Math.max(0, token.usesLeft - 2)",
      },
    ],
  },
  {
    name: "grant-of-another-network-accepted",
    needs: "growth",
    patches: [
      {
        file: `${MEMBERSHIP}/membership.ts`,
        find: "if (!verdict.ok) return refused(verdict.code, `its grant is not valid: ${verdict.reason}`);",
        replace: "if (!verdict.ok) return { ok: true };",
      },
    ],
  },
  {
    name: "borrowed-grant-accepted",
    needs: "growth",
    patches: [
      {
        file: `${MEMBERSHIP}/membership.ts`,
        find: "if (verdict.grant.member !== node) {",
        replace: "if (verdict.grant.member.length === 0) {",
      },
    ],
  },
  {
    name: "removed-while-a-group-counts-on-it",
    needs: "growth",
    patches: [
      {
        file: `${AGENT}/placement.ts`,
        find: "if (held.some(({ group }) => !isLate || group === MAIN)) return;",
        replace: "void [MAIN, isLate];",
      },
      {
        file: `${AGENT}/placement.ts`,
        find: 'if ((await keeper.standingOf(SYSTEM, node)) !== "without") return;',
        replace: "",
      },
    ],
  },
  {
    name: "out-of-a-group-by-hearsay",
    needs: "growth",
    patches: [
      {
        file: "src/agent/shards/shard-keeper.ts",
        find: "await bringUp();",
        replace: "",
      },
    ],
  },
  {
    name: "leaver-is-not-told",
    needs: "growth",
    patches: [
      {
        file: `${AGENT}/placement.ts`,
        find: 'const mustStay = state !== "active" &&',
        replace: 'const mustStay = state === "removing" && id.length === 0 &&',
      },
    ],
  },
  {
    name: "members-changed-by-an-old-list",
    needs: "growth",
    patches: [
      {
        file: `${AGENT}/placement.ts`,
        find: "await store.bringUp(SYSTEM);",
        replace: "void store;",
      },
    ],
  },
  {
    name: "own-earlier-question-is-forgotten",
    needs: "growth",
    patches: [
      {
        file: `${SYSTEM}/member-rules.ts`,
        find: "if (isJoined(state, asked)) return accepted(state);",
        replace: "",
      },
    ],
  },
  {
    name: "one-validator-tells-what-the-records-say",
    needs: "growth",
    patches: [
      {
        file: `${SYSTEM}/agreed-state.ts`,
        find: "if (!isAgreed && !holders.some((one) => isAboveAll(one, all))) continue;",
        replace: "void isAgreed;",
      },
    ],
  },
  {
    name: "recovery-does-not-wait",
    needs: "growth",
    patches: [
      {
        file: `${SYSTEM}/recovery-step.ts`,
        find: "RECOVERABLE_AFTER_MS = 60_000;",
        replace: "RECOVERABLE_AFTER_MS = 1_000;",
      },
    ],
  },
  {
    name: "recovery-promises-that-nothing-is-lost",
    needs: "growth",
    patches: [
      {
        file: `${AGENT}/recovery.ts`,
        find: "hasQuorum(configuration, (replica) => lost.has(nodeOfReplica(replica)))",
        replace: "lost.size > 100",
      },
    ],
  },
  {
    name: "any-pinned-time-is-stored",
    patches: [
      {
        file: "src/domain/replication/batch.ts",
        find: "if (offMs <= CLOCK_TOLERANCE_MS) return null;",
        replace: "if (offMs <= 1e15) return null;",
      },
    ],
  },
  {
    name: "two-lineages-mix",
    needs: "growth",
    patches: [
      {
        file: `${MEMBERSHIP}/membership.ts`,
        find: "return this.lineageOf(id) !== this.#list.lineage;",
        replace: "return this.lineageOf(id) === null;",
      },
    ],
  },
];
