export {
  agreedState,
  type StateMark,
  type Testimony,
  type Witness,
  witnessesAmong,
} from "./agreed-state.ts";
export { apply, lastSeqOf } from "./apply.ts";
export {
  COMMAND_SIZE_BYTES_MAX,
  COMMAND_TYPES,
  type CommandType,
  DRAIN_MS_MAX,
  decodeCommand,
  isSignedByAuthor,
  type Maker,
  type Said,
  SERVICE_NAME,
  SERVICE_ROUTE,
  SHARD_NAME,
  serviceFields,
  signCommand,
} from "./commands.ts";
export { addSayings } from "./decision-rules.ts";
export {
  ADDRESSES_LENGTH_MAX,
  type Announcement,
  addressesLength,
  announced,
  equalAnnouncements,
  localNamesOf,
  MEMBER_LIST_SIZE_BYTES_MAX,
  type Member,
  type MemberList,
  memberListCodec,
  memberListShape,
  PRIVATE_DOMAINS,
} from "./member.ts";
export { type Loss, nameFor, removalVote, stateAfterLoss, UNKNOWN_TOKEN } from "./member-rules.ts";
export { programProblem, proveProgram } from "./program-proof.ts";
export {
  type LogPosition,
  type RecoveryStep,
  recoveryStep,
  type Standing,
  standingCodec,
} from "./recovery-step.ts";
export { actionOf, refusalOf, type Verdict } from "./refusal.ts";
export {
  databaseOfService,
  isOfService,
  isReservedPath,
  MANAGERS,
  PAGE_PATH,
  SERVICES_HOLDER,
  TOGETHER,
  togetherLine,
  togetherOf,
} from "./service-rules.ts";
export { holds, leastLoaded, nameOfGroup, nameOfShard } from "./shard-rules.ts";
export {
  type CommandEntry,
  decodeEntry,
  decodeSnapshot,
  digestOf,
  encodeEntry,
  encodeSnapshot,
  readEntryTimeMs,
  type SystemSnapshot,
} from "./system-codec.ts";
export {
  decodeState,
  encodeState,
  type FileRecord,
  genesisState,
  isSqlTokenRevoked,
  type MemberRecord,
  memberListOf,
  type PlanRevision,
  type ServiceRecord,
  type ShardRecord,
  type SystemState,
  type TokenRecord,
  validatorIn,
} from "./system-state.ts";
export { tokenIdOf } from "./token-rules.ts";
