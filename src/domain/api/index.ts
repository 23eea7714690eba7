/**
 * The requests and answers of the agent's HTTP API. The command line and the agent may be of different releases, before
 * a restart and while a new version is on trial. So, from release 0.1.0 on:
 *
 * - A field of an answer is never renamed, removed or given another meaning. A new one is either `optional` or
 *   `added(shape, before)`, where `before` is the value that its absence means. Readers ignore unknown fields.
 * - A `oneOf` of an answer never gets new values, because older readers would refuse them. Use `text` if it may grow.
 * - A new field of a request that must not be ignored needs a new path, for which an older agent answers 404.
 *
 * test/compatibility reads the answers of every release with the current shapes.
 */

export { BUILT_AT_MS, TRUSTED_ROOT, VERSION } from "./build-info.ts";
export { openApi } from "./openapi.ts";
export {
  type Act,
  type Answer,
  API_ANSWER_SIZE_MAX,
  API_BODY_SIZE_MAX,
  actsShape,
  COPY_HEADERS,
  errorAnswerShape,
  type LogLine,
  logShape,
  type Question,
  REQUESTS,
  type RecoverySurvey,
  type RequestName,
  type RequestRow,
  requestsAt,
  SQL_REQUESTS,
  type SqlEndpoint,
} from "./request-table.ts";
export { LEFT_NODE_NAME, localSocketPath, NODE_KEY_FILE } from "./state-directory.ts";
export {
  alertText,
  fault,
  type GroupStatus,
  type NodeState,
  notice,
  type PeerStatus,
  type Problem,
  type Status,
  SUMMARY_FAULTS_MAX,
  type Summary,
  statusShape,
  summaryShape,
} from "./status.ts";
export type { UpdateStatus } from "./update.ts";
