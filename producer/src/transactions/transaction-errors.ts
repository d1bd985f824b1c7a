/** Errors of transactions, as users see them. */
import { type ErrorName, StratalogError } from '@stratalog/proto'

export type TransactionOutcome = 'committed' | 'aborted'

/**
 * The error TRANSACTION_OUTCOME_UNKNOWN. The transaction is either fully committed or not committed at all, but the
 * client does not know which.
 */
export class TransactionOutcomeError extends StratalogError {
  override readonly name = 'TransactionOutcomeError'
  readonly #queryOutcome: () => Promise<TransactionOutcome>

  constructor(cause: StratalogError, queryOutcome: () => Promise<TransactionOutcome>) {
    const text = `no broker has reported whether the transaction is committed; the last error: ${cause.code}: ${cause.message}`
    super('TRANSACTION_OUTCOME_UNKNOWN', text, { cause })
    this.#queryOutcome = queryOutcome
  }

  /**
   * Queries the outcome again, for up to the producer's `deliveryTimeoutMs`. This call may commit a transaction that is
   * still undecided.
   * Errors: TRANSACTION_OUTCOME_UNKNOWN if there is still no response.
   */
  outcome(): Promise<TransactionOutcome> {
    return this.#queryOutcome()
  }
}

/** Errors with which a group rejects a member's offsets because other members own its partitions. */
const NOT_OWNED_ERRORS: ReadonlySet<ErrorName> = new Set([
  'FENCED_MEMBER_EPOCH',
  'PARTITION_NOT_OWNED',
  'UNKNOWN_MEMBER_ID',
] as const)

/** Converts the error that prevented a transaction's writes, and so its commit, into the error that the user sees. */
export function notCommittedError(cause: StratalogError): StratalogError {
  const { code, message } = cause
  if (code === 'LOCK_LOST') return fencedError('another worker may hold one of its jobs', cause)
  if (NOT_OWNED_ERRORS.has(code))
    return fencedError('another member of the group has taken over its input partitions', cause)
  if (code !== 'DELIVERY_TIMED_OUT') return cause
  const hint =
    'Nothing was committed, so run the transaction again. See the cause, or raise deliveryTimeoutMs to tolerate longer outages.'
  return new StratalogError(code, `the transaction was not committed: ${message}`, {
    ...topicPartitionOf(cause),
    cause,
    hint,
  })
}

export function fencedError(text: string, cause: StratalogError): StratalogError {
  return new StratalogError('TRANSACTION_FENCED', `${text}: ${cause.message}`, { ...topicPartitionOf(cause), cause })
}

export function abortedByClusterError(cause: StratalogError): StratalogError {
  if (cause.code === 'TRANSACTION_ABORTED') return cause
  const text = `the cluster has aborted the transaction: ${cause.code}: ${cause.message}`
  return new StratalogError('TRANSACTION_ABORTED', text, { ...topicPartitionOf(cause), cause })
}

function topicPartitionOf({ topic, partition }: StratalogError): { topic?: string; partition?: number } {
  return { ...(topic !== null && { topic }), ...(partition !== null && { partition }) }
}
