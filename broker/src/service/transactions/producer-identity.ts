/**
 * Rejects producer ids and epochs that are outside the range that coordinators issue. The errors are the same as for
 * any other wrong id or epoch.
 */
import type { StratalogError } from '@stratalog/proto'
import { TRANSACTION_EPOCH_MAX } from '@stratalog/proto/records'
import { fencedByNewClientError, unknownTransactionError } from '../../coordinator/transactions/transaction-errors.ts'
import type { TransactionId } from '../../coordinator/transactions/transaction-types.ts'

/** Returns UNKNOWN_PRODUCER_ID or PRODUCER_FENCED, or null if the coordinator has to decide. */
export function checkProducerIdentity(transactionalId: string, transaction: TransactionId): StratalogError | null {
  const { producerId, producerEpoch } = transaction
  if (!Number.isSafeInteger(producerId) || producerId < 0) return unknownTransactionError(transaction)
  return producerEpoch < 0 || producerEpoch > TRANSACTION_EPOCH_MAX
    ? fencedByNewClientError(transaction, transactionalId)
    : null
}
