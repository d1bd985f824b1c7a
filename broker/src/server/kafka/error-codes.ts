/** Errors as Kafka clients get them. Our codes below 1000 are Kafka's own; this is the only place that translates the others. */
import { KAFKA_ERRORS, type KafkaErrorName } from '@stratalog/kafka'
import { ERRORS, type ErrorName, isStratalogError, messageOf, type StratalogError } from '@stratalog/proto'

/** Codes that Kafka does not have: its clients try again after the first four. */
const TRANSLATED: Readonly<Partial<Record<ErrorName, KafkaErrorName>>> = {
  OVERLOADED: 'REQUEST_TIMED_OUT',
  SHUTTING_DOWN: 'NOT_LEADER_OR_FOLLOWER',
  DISK_FULL: 'KAFKA_STORAGE_ERROR',
  PARTITION_DAMAGED: 'KAFKA_STORAGE_ERROR',
  QUEUE_FULL: 'THROTTLING_QUOTA_EXCEEDED',
  QUORUM_WOULD_BE_LOST: 'INVALID_REQUEST',
  BROKER_DECOMMISSIONED: 'BROKER_ID_NOT_REGISTERED',
}
/** For requests about groups: clients look for the coordinator again, and try again. Other codes end Java's consumers. */
const TRANSLATED_FOR_GROUPS: Readonly<Partial<Record<ErrorName, KafkaErrorName>>> = {
  OVERLOADED: 'COORDINATOR_NOT_AVAILABLE',
  SHUTTING_DOWN: 'NOT_COORDINATOR',
  STORAGE_ERROR: 'COORDINATOR_NOT_AVAILABLE',
  LEADER_NOT_AVAILABLE: 'COORDINATOR_NOT_AVAILABLE',
  NOT_LEADER_OR_FOLLOWER: 'NOT_COORDINATOR',
  DISK_FULL: 'COORDINATOR_NOT_AVAILABLE',
}
/** For requests about transactions, whose clients give up after any other error that they do not know from there. */
const TRANSLATED_FOR_TRANSACTIONS: Readonly<Partial<Record<ErrorName, KafkaErrorName>>> = {
  REQUEST_TIMED_OUT: 'COORDINATOR_NOT_AVAILABLE',
  UNKNOWN_PRODUCER_ID: 'INVALID_PRODUCER_ID_MAPPING',
  // The client may have come to the same end as one whose place another has taken: it starts anew.
  TRANSACTION_ABORTED: 'PRODUCER_FENCED',
}
/** The partition errors of ShareFetch that all share consumers handle. They report any other to the application, or stop. */
const KNOWN_TO_SHARE_CONSUMERS: ReadonlySet<number> = new Set([
  KAFKA_ERRORS.CORRUPT_MESSAGE,
  KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION,
  KAFKA_ERRORS.NOT_LEADER_OR_FOLLOWER,
  KAFKA_ERRORS.TOPIC_AUTHORIZATION_FAILED,
  KAFKA_ERRORS.KAFKA_STORAGE_ERROR,
  KAFKA_ERRORS.UNKNOWN_TOPIC_ID,
])
const OWN_CODES_MIN = 1000
/** At three bytes per character this fits into a string of the protocol. */
const MESSAGE_CHARS_MAX = 10_000

/** Truncated, because a message may quote an id that is as long as a string of the protocol can be. */
export function errorMessageOf(error: unknown): string {
  return messageOf(error).slice(0, MESSAGE_CHARS_MAX)
}

export function kafkaErrorCode(error: unknown): number {
  if (!isStratalogError(error)) return KAFKA_ERRORS.UNKNOWN_SERVER_ERROR
  const { code } = ERRORS[error.code]
  return code < OWN_CODES_MIN ? code : KAFKA_ERRORS[TRANSLATED[error.code] ?? 'UNKNOWN_SERVER_ERROR']
}

/** For a partition of a ShareFetch response. An error that consumers do not expect becomes one after which they retry. */
export function shareFetchErrorCode(error: StratalogError): number {
  const code = kafkaErrorCode(error)
  return KNOWN_TO_SHARE_CONSUMERS.has(code) ? code : KAFKA_ERRORS.NOT_LEADER_OR_FOLLOWER
}

/** For requests that only the coordinator of a group answers. Throws what is no StratalogError: it ends the connection, and is logged. */
export function coordinatorErrorCode(error: unknown): number {
  if (!isStratalogError(error)) throw error
  const name = TRANSLATED_FOR_GROUPS[error.code]
  return name === undefined ? kafkaErrorCode(error) : KAFKA_ERRORS[name]
}

/** For requests that only the coordinator of a transaction answers. Throws as {@link coordinatorErrorCode}. */
export function transactionErrorCode(error: unknown): number {
  const name = isStratalogError(error) ? TRANSLATED_FOR_TRANSACTIONS[error.code] : undefined
  return name === undefined ? coordinatorErrorCode(error) : KAFKA_ERRORS[name]
}
