/** Metrics of the transactions that this broker coordinates, and of those that are open in its partitions and groups. */
import type { TransactionCoordinator } from '../../coordinator/transaction-host/transaction-coordinator.ts'
import type { OpenTransactions } from '../transactions/open-transactions.ts'
import { type Reading, reading } from './reading.ts'

export interface TransactionSources {
  readonly coordinator: Pick<TransactionCoordinator, 'endCounts' | 'activeCoordinators'>
  readonly open: Pick<OpenTransactions, 'oldestAgeMs'>
}

export function* transactionReadings({ coordinator, open }: TransactionSources): Generator<Reading> {
  for (const [outcome, count] of Object.entries(coordinator.endCounts)) {
    yield reading('stratalog_transactions_total', count, { outcome })
  }
  const counts = { open: 0, committing: 0 }
  for (const active of coordinator.activeCoordinators()) {
    for (const { state } of active.summaries()) counts[state]++
  }
  for (const [state, count] of Object.entries(counts)) yield reading('stratalog_transactions_active', count, { state })
  yield reading('stratalog_transaction_oldest_open_seconds', open.oldestAgeMs / 1000)
}
