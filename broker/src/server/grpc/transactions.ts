/** Binds the gRPC Transactions service to the broker's transaction API, and converts its messages. */

import { isStratalogError, stratalog, TransactionsService } from '@stratalog/proto'
import { invalidField } from '../../service/invalid-field.ts'
import type {
  TransactionApi,
  TransactionEnding,
  TransactionId,
  TransactionSummary,
} from '../../service/transactions/transaction-api.ts'
import { errorDetailFor } from './call-status.ts'
import type { GrpcServer } from './grpc-server.ts'

const { TransactionState } = stratalog.v1

const STATES = {
  open: TransactionState.TRANSACTION_STATE_OPEN,
  committing: TransactionState.TRANSACTION_STATE_COMMITTING,
} as const

export function bindTransactions(server: GrpcServer, transactions: TransactionApi): void {
  server.unary(TransactionsService.init, async ({ count, timeoutMs }, context) => {
    const { transactions: ids, coordinatorId } = await transactions.init(context, count, timeoutMs)
    return { transactions: [...ids], coordinatorId }
  })
  server.unary(TransactionsService.end, async ({ endings }, context) => {
    const { ended, coordinatorId } = await transactions.end(context, endings.map(endRequestOf))
    return {
      ended: ended.map(({ error, next }) => ({ error: error && errorDetailFor(context.connection, error), next })),
      coordinatorId,
    }
  })
  server.unary(TransactionsService.list, async (_, context) => {
    const results = await transactions.list(context)
    const topicNameOf = (topicId: string): string => transactions.topicName(topicId)
    return {
      transactions: results.flatMap((each) => (isStratalogError(each) ? [] : [listingOf(each, topicNameOf)])),
      errors: results.flatMap((each) => (isStratalogError(each) ? [errorDetailFor(context.connection, each)] : [])),
    }
  })
  server.unary(TransactionsService.abort, ({ transaction }, context) => transactions.abort(context, idOf(transaction)))
}

function endRequestOf({ transaction, commit, ...ending }: stratalog.v1.TransactionEnding): TransactionEnding {
  return { ...ending, transaction: idOf(transaction), outcome: commit ? 'commit' : 'abort' }
}

/** Errors: INVALID_REQUEST if it is missing. */
function idOf(message: stratalog.v1.TransactionId | null): TransactionId {
  if (!message) throw invalidField('transaction', 'transaction is missing')
  return message
}

function listingOf(
  { transaction, state, ageMs, participants }: TransactionSummary,
  topicNameOf: (topicId: string) => string,
): stratalog.v1.TransactionListing.$Properties {
  return {
    transaction,
    state: STATES[state],
    ageMs: Math.round(ageMs),
    partitions: participants.flatMap((each) => {
      if (each.kind === 'group') return []
      const { topicId, partition } = each
      return [{ topic: topicNameOf(topicId), topicId: Buffer.from(topicId, 'hex'), partition }]
    }),
    groupIds: participants.flatMap((each) => (each.kind === 'group' ? [each.groupId] : [])),
  }
}
