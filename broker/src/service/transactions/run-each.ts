/**
 * Runs commands for several transactions. Commands for the same partition of `__transaction_state` are committed
 * together.
 */
import type { StratalogError } from '@stratalog/proto'
import type { ActiveTransactions } from '../../coordinator/transaction-host/active-transactions.ts'
import type { TransactionCoordinator } from '../../coordinator/transaction-host/transaction-coordinator.ts'
import type { TransactionId } from '../../coordinator/transactions/transaction-types.ts'
import { resultOrError } from '../result-or-error.ts'
import type { Results } from './peer-requests.ts'

/** Returns one result per item, in order. */
export function runEach<Asked extends { readonly transaction: TransactionId }, Answer>(
  transactions: TransactionCoordinator,
  all: readonly Asked[],
  run: (asked: Asked, active: ActiveTransactions) => Promise<Answer>,
): Promise<Results<Answer>> {
  const work = (): Promise<Answer | StratalogError>[] =>
    all.map((asked) => resultOrError(() => run(asked, transactions.activeOf(asked.transaction.producerId))))
  const together = [...transactions.actives()].reduceRight<() => Promise<Answer | StratalogError>[]>(
    (inner, active) => () => active.together(inner),
    work,
  )
  return Promise.all(together())
}
