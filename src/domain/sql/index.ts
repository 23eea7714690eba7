export {
  type AuthorizerAction,
  type AuthorizerContext,
  authorize,
  classifyPragma,
  isPragmaOn,
  isRowWrite,
  pragmaToRun,
  READ_MODULES,
} from "./authorizer-policy.ts";
export {
  type Classification,
  classifyOpening,
  classifyStatement,
  droppedTable,
  isReadOnlyKind,
  type StatementKind,
} from "./classify-statement.ts";
export { expressionDepth } from "./expression-depth.ts";
export { type NamedTables, namedTables } from "./named-tables.ts";
export { withClientLists, withSqliteLists } from "./own-tables.ts";
export { PackReader } from "./pack-reader.ts";
export { PackWriter, VALUE_BLOB, VALUE_SMALL_INTEGER, VALUE_TEXT } from "./pack-writer.ts";
export type {
  Column,
  Condition,
  ConnectionState,
  Program,
  ProgramResult,
  SqlError,
  SqlRole,
  SqlValue,
  Statement,
  StatementResult,
  Step,
  StepOutcome,
} from "./program.ts";
export {
  CONTROL_DONE,
  LONG_WRITE_ADVICE,
  numberOf,
  PROGRAM_LIMITS,
  plainProgram,
  programSizeBytes,
  rowsOf,
  statement,
  statementSizeBytes,
  succeeded,
  textOf,
  validateProgram,
  withSteps,
} from "./program.ts";
export {
  type AnsweredProgram,
  decodeProgram,
  decodeProgramResult,
  encodeProgram,
  encodeProgramResult,
  FINGERPRINT_SIZE_BYTES,
  freePacked,
  keysFlags,
  keysOfFlags,
  packProgram,
  packProgramResult,
  readProgram,
  readProgramResult,
  readTransactionRecord,
  TransactionRecord,
  unpackProgram,
  writeProgram,
  writeProgramResult,
} from "./program-codec.ts";
export { PackedRows, type Row, RowGatherer, type Rows } from "./rows.ts";
export { StatementSplitter, splitStatements } from "./split-statements.ts";
export { structureLength } from "./structure-length.ts";
export {
  type ChangePosition,
  type ColumnChange,
  changesProgram,
  insertChange,
  isChangesProgram,
  isWatchProgram,
  type KnownChanges,
  parseColumnChange,
  readKnownChanges,
  TABLE_NAME_LENGTH_MAX,
  type TableChange,
  WATCH_KEPT_MS,
  WATCHED_TABLES_MAX,
  watchProgram,
  withColumn,
} from "./table-changes.ts";
export {
  nextStart,
  parameterNames,
  quoted,
  quotedText,
  tokenEnd,
  tokenName,
  tokens,
  tokenText,
} from "./tokenizer.ts";
