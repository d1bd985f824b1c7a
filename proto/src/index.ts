/** Messages, methods, errors and ids that Stratalog's processes share. Record batches: `@stratalog/proto/records`. */
import './node-version.ts'

export { decodeLimits, google, grpc, stratalog } from '../generated/messages.js'
export {
  ACL_OPERATIONS,
  ACL_PERMISSIONS,
  nameOfCode,
  PATTERN_TYPES,
  RESOURCE_TYPES,
  SCRAM_MECHANISMS,
} from './access-codes.ts'
export { BROKER_NOTICES } from './broker-notices.ts'
export { bufferOf } from './buffer-of.ts'
export { bytesAsJson, hasBinaryPrefix, isText } from './bytes-as-text.ts'
export type { BalanceStep, ClusterProblem, Incident, IncidentPartition, ProblemResource } from './cluster-types.ts'
export {
  COMMITTED_OFFSETS_FILE,
  type CommittedOffsets,
  decodeCommittedOffsets,
  encodeCommittedOffsets,
  encodeCommittedOffsetsLine,
} from './committed-offsets.ts'
export { timeComparer } from './compare-times.ts'
export { CONSEQUENCE_LABELS, CONSEQUENCES, type Consequence } from './consequences.ts'
export { formatCount, joinFirst, pluralize } from './count-text.ts'
export {
  DEAD_LETTER_HEADER_PREFIX,
  DEAD_LETTER_HEADERS,
  DEAD_LETTER_STACK_HEADER,
  DEAD_SUFFIX,
} from './dead-letter-topic.ts'
export { decodeText } from './decode-text.ts'
export { parseDuration } from './duration.ts'
export { ERRORS, type ErrorEntry, type ErrorName, type GrpcStatusName } from './error-codes.ts'
export { splitFieldList } from './field-list.ts'
export { raiseMallocTrimThreshold, releaseArrayBuffer } from './free-memory.ts'
export * from './generated/services.ts'
export {
  addOffset,
  type BrokerId,
  type LeaderEpoch,
  nextOffset,
  type Offset,
  type TopicPartition,
  toBrokerId,
  toLeaderEpoch,
  toOffset,
  topicPartitionKey,
} from './ids.ts'
export { InvariantError, invariant } from './invariant.ts'
export { JOB_HEADERS, jobPlacement } from './job-headers.ts'
export { deadLetterRef, jobIdOf, ORIGINAL_ID_PREFIX } from './job-id.ts'
export { compareDecimals, isDecimal } from './json-text/decimal.ts'
export { hasMoreEntriesThan, type JsonMember, jsonItems, jsonMembers } from './json-text/scanner.ts'
export type { KeyIndexStatus, KeyVersion } from './key-types.ts'
export { INITIAL_IN_FLIGHT_BYTES, type InFlightMessage, LinkRate } from './link-rate.ts'
export { isLoopbackHost } from './loopback.ts'
export { mapConcurrently } from './map-concurrently.ts'
export { murmur2, partitionForKey } from './murmur2.ts'
export { nearestName } from './nearest-name.ts'
export { checkOptions, type OptionHints, type OptionNames } from './option-names.ts'
export {
  creditFrame,
  DATA_CONNECTION_START,
  DATA_LENGTH_BYTES,
  DATA_TICKET_BYTES,
  DataFrameReader,
  dataFrame,
  produceFrame,
  writeFrame,
} from './rpc/data-frames.ts'
export {
  decodeStatusDetails,
  type ErrorDetailProperties,
  encodeStatusDetails,
  fromErrorDetail,
  GRPC_STATUS,
  STATUS_DETAILS_KEY,
  toErrorDetail,
} from './rpc/error-detail.ts'
export { GatheredMessage } from './rpc/gathered-message.ts'
export type { RpcMethod } from './rpc/method.ts'
export { PartReader } from './rpc/part-reader.ts'
export { REAUTHENTICATE_HEADER, SESSION_HEADER } from './rpc/session-headers.ts'
export { SCHEMAS_TOPIC } from './schemas-topic.ts'
export {
  newScramVerifier,
  type ScramVerifier,
  saltPassword,
  scramDigest,
  scramHmac,
  scramVerifierOf,
} from './scram-verifier.ts'
export { shortText } from './short-text.ts'
export type { PartitionStandby, SiteDescription, SiteStatus, SiteSwitch, StandbyLag } from './site-types.ts'
export { type BackupPart, STATE_KINDS, type StateKind } from './state-kinds.ts'
export {
  asStratalogError,
  fallbackOn,
  isStratalogError,
  type LeaderHint,
  messageOf,
  StratalogError,
  type StratalogErrorOptions,
} from './stratalog-error.ts'
export {
  type RejectedTable,
  TABLE_WRITERS_GROUP,
  type TableAssignment,
  type TableContents,
  type TableDivergence,
  type TableGap,
  type TableInfo,
  type TablePartition,
  type TableSettings,
  type TableState,
  type TableWriterError,
} from './table-types.ts'
export { unitHint } from './timestamp-unit.ts'
export { VERSION } from './version.ts'
