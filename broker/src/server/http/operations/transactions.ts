/** Handlers that list and abort transactions. */
import { isStratalogError } from '@stratalog/proto'
import type { Transaction, TransactionsOperations } from '@stratalog/proto/http-api'
import type { TransactionSummary } from '../../../service/transactions/transaction-api.ts'
import { apiErrorOf } from '../error-response.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'

export function transactionHandlers({ services }: HandlerOptions): Handlers<TransactionsOperations> {
  const { api } = services.transactions
  const transactionAsJson = ({
    transaction,
    transactionalId,
    state,
    ageMs,
    participants,
  }: TransactionSummary): Transaction => ({
    producerId: transaction.producerId,
    producerEpoch: transaction.producerEpoch,
    ...(transactionalId !== undefined && { transactionalId }),
    state,
    ageMs: Math.round(ageMs),
    partitions: participants
      .filter((each) => each.kind === 'partition')
      .map(({ topicId, partition }) => ({ topic: api.topicName(topicId) || null, partition })),
    groups: participants.filter((each) => each.kind === 'group').map(({ groupId }) => groupId),
  })
  return {
    listTransactions: async (call) => {
      const results = await api.list(call)
      const transactions = results.flatMap((each) => (isStratalogError(each) ? [] : transactionAsJson(each)))
      return {
        transactions: transactions.sort((a, b) => b.ageMs - a.ageMs),
        errors: results.flatMap((each) => (isStratalogError(each) ? apiErrorOf(each) : [])),
      }
    },
    abortTransaction: (call, { producerId, producerEpoch }) => api.abort(call, { producerId, producerEpoch }),
  }
}
