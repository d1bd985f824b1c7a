/**
 * Maps errors to Kafka error codes. Stratalog's codes below 1000 equal Kafka's; this is the only place that translates
 * the others.
 */
import { KAFKA_ERRORS, type KafkaErrorName } from '@stratalog/kafka'
import { ERRORS, type ErrorName, isStratalogError, messageOf, type StratalogError } from '@stratalog/proto'

/** Translations of codes that Kafka does not have. Kafka clients retry after the first five. */
const TRANSLATIONS: Readonly<Partial<Record<ErrorName, KafkaErrorName>>> = {
  OVERLOADED: 'REQUEST_TIMED_OUT',
  SCHEMA_REGISTRY_UNAVAILABLE: 'NOT_ENOUGH_REPLICAS',
  SHUTTING_DOWN: 'NOT_LEADER_OR_FOLLOWER',
  DISK_FULL: 'KAFKA_STORAGE_ERROR',
  PARTITION_DAMAGED: 'KAFKA_STORAGE_ERROR',
  QUEUE_FULL: 'THROTTLING_QUOTA_EXCEEDED',
  QUORUM_WOULD_BE_LOST: 'INVALID_REQUEST',
  BROKER_DECOMMISSIONED: 'BROKER_ID_NOT_REGISTERED',
}
/**
 * Translations for group requests. These codes make clients find the coordinator and retry, whereas the Java client
 * treats other codes as fatal.
 */
const GROUP_TRANSLATIONS: Readonly<Partial<Record<ErrorName, KafkaErrorName>>> = {
  OVERLOADED: 'COORDINATOR_NOT_AVAILABLE',
  SHUTTING_DOWN: 'NOT_COORDINATOR',
  STORAGE_ERROR: 'COORDINATOR_NOT_AVAILABLE',
  LEADER_NOT_AVAILABLE: 'COORDINATOR_NOT_AVAILABLE',
  NOT_LEADER_OR_FOLLOWER: 'NOT_COORDINATOR',
  DISK_FULL: 'COORDINATOR_NOT_AVAILABLE',
}
/** Translations for transaction requests, where clients treat any unexpected error as fatal. */
const TRANSACTION_TRANSLATIONS: Readonly<Partial<Record<ErrorName, KafkaErrorName>>> = {
  REQUEST_TIMED_OUT: 'COORDINATOR_NOT_AVAILABLE',
  UNKNOWN_PRODUCER_ID: 'INVALID_PRODUCER_ID_MAPPING',
  // The client is treated like a fenced producer and must start over.
  TRANSACTION_ABORTED: 'PRODUCER_FENCED',
}
/**
 * The partition errors of ShareFetch that all share consumers handle. After any other error, a consumer reports it to
 * the application or stops.
 */
const KNOWN_TO_SHARE_CONSUMERS: ReadonlySet<number> = new Set([
  KAFKA_ERRORS.CORRUPT_MESSAGE,
  KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION,
  KAFKA_ERRORS.NOT_LEADER_OR_FOLLOWER,
  KAFKA_ERRORS.TOPIC_AUTHORIZATION_FAILED,
  KAFKA_ERRORS.KAFKA_STORAGE_ERROR,
  KAFKA_ERRORS.UNKNOWN_TOPIC_ID,
])
const STRATALOG_CODES_MIN = 1000
/** At three bytes per character, a message of this length fits into a Kafka protocol string. */
const MESSAGE_CHARS_MAX = 10_000

/** Returns the error's message, truncated to fit a Kafka string. A message may quote an id of the maximum length. */
export function errorMessageOf(error: unknown): string {
  return messageOf(error).slice(0, MESSAGE_CHARS_MAX)
}

export function kafkaErrorCode(error: unknown): number {
  if (!isStratalogError(error)) return KAFKA_ERRORS.UNKNOWN_SERVER_ERROR
  const { code } = ERRORS[error.code]
  return code < STRATALOG_CODES_MIN ? code : KAFKA_ERRORS[TRANSLATIONS[error.code] ?? 'UNKNOWN_SERVER_ERROR']
}

/**
 * Returns the error code for a partition of a ShareFetch response. Codes that consumers do not expect are mapped to a
 * retriable one.
 */
export function shareFetchErrorCode(error: StratalogError): number {
  const code = kafkaErrorCode(error)
  return KNOWN_TO_SHARE_CONSUMERS.has(code) ? code : KAFKA_ERRORS.NOT_LEADER_OR_FOLLOWER
}

/**
 * The error code for a group coordinator request. Anything but a StratalogError is rethrown; such an error is logged
 * and closes the connection.
 */
export function coordinatorErrorCode(error: unknown): number {
  if (!isStratalogError(error)) throw error
  const name = GROUP_TRANSLATIONS[error.code]
  return name === undefined ? kafkaErrorCode(error) : KAFKA_ERRORS[name]
}

/** The error code for a transaction coordinator request. Throws like {@link coordinatorErrorCode}. */
export function transactionErrorCode(error: unknown): number {
  const name = isStratalogError(error) ? TRANSACTION_TRANSLATIONS[error.code] : undefined
  return name === undefined ? coordinatorErrorCode(error) : KAFKA_ERRORS[name]
}
