/**
 * Errors for requests that are invalid in the transaction's current state. `StratalogError.withoutStack` creates an
 * error without a stack trace, which is cheaper.
 */
import { StratalogError } from '@stratalog/proto'
import type { TransactionId } from './transaction-types.ts'

export function unknownTransactionError({ producerId, producerEpoch }: TransactionId): StratalogError {
  const text = `producer ${producerId} is unknown or has not reached epoch ${producerEpoch}; request a new producer id`
  return StratalogError.withoutStack('UNKNOWN_PRODUCER_ID', text)
}

export function ownedByAnotherError({ producerId }: TransactionId): StratalogError {
  const text = `producer ${producerId} belongs to another user`
  return new StratalogError('TRANSACTIONAL_ID_AUTHORIZATION_FAILED', text)
}

export function producerFencedError({ producerId, producerEpoch }: TransactionId, nextEpoch: number): StratalogError {
  const text = `the transaction of producer ${producerId}, epoch ${producerEpoch}, ended with the opposite outcome or is too old to retry; the next epoch is ${nextEpoch}`
  return StratalogError.withoutStack('PRODUCER_FENCED', text)
}

export function fencedByNewClientError(
  { producerId, producerEpoch }: TransactionId,
  transactionalId: string,
): StratalogError {
  const text = `another client has started with transactional.id ${JSON.stringify(transactionalId)}, or this client's producer id ${producerId} and epoch ${producerEpoch} are stale`
  return StratalogError.withoutStack('PRODUCER_FENCED', text)
}

export function concurrentTransactionsError({ producerId }: TransactionId): StratalogError {
  const text = `not all partitions and groups have confirmed the last transaction of producer ${producerId}`
  return StratalogError.withoutStack('CONCURRENT_TRANSACTIONS', text)
}

export function notOpenError({ producerId, producerEpoch }: TransactionId, why: string): StratalogError {
  return new StratalogError(
    'INVALID_TXN_STATE',
    `the transaction of producer ${producerId}, epoch ${producerEpoch}, ${why}`,
  )
}
