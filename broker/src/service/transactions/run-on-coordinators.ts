/**
 * Runs commands for several transactions. Commands for the same partition of `__transaction_state` are committed
 * together.
 */
import type { StratalogError } from '@stratalog/proto'
import type { ActiveTransactions } from '../../coordinator/transaction-host/active-transactions.ts'
import type { TransactionCoordinator } from '../../coordinator/transaction-host/transaction-coordinator.ts'
import type { TransactionId } from '../../coordinator/transactions/transaction-types.ts'
import { resultOrError } from '../../runtime/result-or-error.ts'
import type { Results } from './peer-requests.ts'

/** Returns one result per item, in order. */
export function runOnCoordinators<Item extends { readonly transaction: TransactionId }, Result>(
  transactions: TransactionCoordinator,
  items: readonly Item[],
  run: (item: Item, coordinator: ActiveTransactions) => Promise<Result>,
): Promise<Results<Result>> {
  const work = (): Promise<Result | StratalogError>[] =>
    items.map((item) => resultOrError(() => run(item, transactions.activeOf(item.transaction.producerId))))
  // Nest `work` inside `batched` of each coordinator on this broker, so that each commits its commands in one batch.
  const runBatched = [...transactions.activeCoordinators()].reduceRight<() => Promise<Result | StratalogError>[]>(
    (inner, coordinator) => () => coordinator.batched(inner),
    work,
  )
  return Promise.all(runBatched())
}
