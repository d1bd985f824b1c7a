/** Maps a broker's error for a batch to the producer's action. */
import { type ErrorName, StratalogError } from '@stratalog/proto'

/**
 * What the producer does with a batch after an error:
 * - `retry`: send it again; the failed attempt may have written it.
 * - `refused`: send it again; this attempt wrote nothing.
 * - `sequence`: the broker rejected the sequence number or epoch; this attempt wrote nothing.
 * - `written`: an earlier attempt has written it, at an offset that is not known any more.
 * - `split`: send it again in smaller batches; this attempt wrote nothing.
 * - `fail`: do not send it again; this attempt wrote nothing.
 */
export type ErrorAction = 'retry' | 'refused' | 'sequence' | 'written' | 'split' | 'fail'

const ACTIONS: ReadonlyMap<ErrorName, ErrorAction> = new Map([
  ['DUPLICATE_SEQUENCE_NUMBER', 'written'],
  ['INVALID_PRODUCER_EPOCH', 'sequence'],
  ['MESSAGE_TOO_LARGE', 'split'],
  ['OUT_OF_ORDER_SEQUENCE_NUMBER', 'sequence'],
  ['OVERLOADED', 'refused'],
  ['QUEUE_FULL', 'refused'],
  ['SCHEMA_REGISTRY_UNAVAILABLE', 'refused'],
  ['UNKNOWN_PRODUCER_ID', 'sequence'],
  ['UNKNOWN_TOPIC_ID', 'refused'],
  ['UNKNOWN_TOPIC_OR_PARTITION', 'refused'],
])

const LEADER_ERRORS: ReadonlySet<ErrorName> = new Set([
  'BROKER_NOT_AVAILABLE',
  'FENCED_LEADER_EPOCH',
  'LEADER_NOT_AVAILABLE',
  'NETWORK_EXCEPTION',
  'NOT_LEADER_OR_FOLLOWER',
  'REPLICA_NOT_AVAILABLE',
  'REQUEST_TIMED_OUT',
  'SHUTTING_DOWN',
  'STORAGE_ERROR',
  'UNKNOWN_LEADER_EPOCH',
  'UNKNOWN_TOPIC_ID',
  'UNKNOWN_TOPIC_OR_PARTITION',
] as const)

/**
 * Returns the action for an error. After a retriable error that is not listed in ACTIONS, the batch may have been
 * written, because a leader that steps down may reject a batch that it has already appended.
 */
export function actionFor(error: StratalogError): ErrorAction {
  return ACTIONS.get(error.code) ?? (error.retriable ? 'retry' : 'fail')
}

/**
 * Whether the broker rejected this client's credentials, or this client rejected the broker's certificate. A retry
 * cannot fix either.
 */
export function isAuthenticationError({ code }: StratalogError): boolean {
  return code === 'SASL_AUTHENTICATION_FAILED' || code === 'BROKER_NOT_TRUSTED'
}

/** Explains a sequence gap that the producer has not caused. Returns other errors unchanged. */
export function withLossExplained(error: StratalogError): StratalogError {
  const { code, message, topic, partition, metadata } = error
  if (code !== 'OUT_OF_ORDER_SEQUENCE_NUMBER') return error
  const text = `the partition has lost records that it had acknowledged to this producer: ${message}`
  const hint = 'This batch is not in the log; send its records again. The producer continues with a new epoch.'
  const location = { ...(topic !== null && { topic }), ...(partition !== null && { partition }) }
  return new StratalogError(code, text, { ...location, metadata, hint, cause: error })
}

export function needsLeaderLookup(error: StratalogError): boolean {
  return LEADER_ERRORS.has(error.code)
}

/** Returns an error for each record that schema validation has named in a batch's error, by the record's index. */
export function schemaViolationsOf(error: StratalogError, recordCount: number): Map<number, StratalogError> {
  const { topic, partition, hint, metadata } = error
  const location = { ...(topic !== null && { topic }), ...(partition !== null && { partition }) }
  const violations = new Map<number, StratalogError>()
  for (const [name, reason] of Object.entries(metadata)) {
    const index = Number(/^violation\.(\d+)$/.exec(name)?.[1])
    if (!(index < recordCount)) continue
    const text = `the record violates the schema validation of ${topic}: ${reason}`
    violations.set(
      index,
      StratalogError.withoutStack('INVALID_RECORD', text, { ...location, hint, metadata: { reason } }),
    )
  }
  return violations
}

export function encodedForOtherClusterError(): StratalogError {
  const text = 'the record was encoded with the schemas of a cluster that another one has replaced'
  return new StratalogError('INCONSISTENT_CLUSTER_ID', text, { hint: 'Send the record again.' })
}

/** A first attempt is never a duplicate: another producer, or this one in another history, has used its sequence numbers. */
export function sequenceReusedError(): StratalogError {
  const text = 'the broker took the first attempt of a batch for a duplicate'
  return new StratalogError('OUT_OF_ORDER_SEQUENCE_NUMBER', text, { metadata: { reason: 'SEQUENCE_REUSED' } })
}

export function isSequenceReused({ metadata }: StratalogError): boolean {
  return metadata['reason'] === 'SEQUENCE_REUSED'
}
