/**
 * Transactions of clients with a `transactional.id`, as in the Kafka protocol. Only the client's coordinator serves
 * these requests; any other broker throws NOT_COORDINATOR, and the client then finds the coordinator again.
 */

import { StratalogError } from '@stratalog/proto'
import type { ActiveTransactions } from '../../coordinator/transaction-host/active-transactions.ts'
import type { EndResponse } from '../../coordinator/transactions/transaction-requests.ts'
import type { Outcome, TransactionId } from '../../coordinator/transactions/transaction-types.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import type { LeaderEndpoint } from '../cluster/broker-addresses.ts'
import type { RequestContext } from '../request-context.ts'
import { userOf } from '../user-of.ts'
import type { ParticipantJoiner } from './participant-joiner.ts'
import { JOIN_TRANSACTIONS } from './peer-requests.ts'
import { checkProducerIdentity } from './producer-identity.ts'
import { retryTransient } from './retry-transient.ts'
import { runOnCoordinators } from './run-on-coordinators.ts'
import type { TransactionContext } from './transaction-context.ts'

export class RegisteredTransactions {
  readonly #broker: TransactionContext

  constructor(broker: TransactionContext) {
    this.#broker = broker
    const { requests, transactions } = broker
    requests.serve(JOIN_TRANSACTIONS, (joinRequests) =>
      runOnCoordinators(transactions, joinRequests, async (joinRequest, active) => {
        orThrow(await active.run((shard, nowMs) => shard.registered.join(joinRequest, nowMs)))
        return true as const
      }),
    )
  }

  /**
   * Returns the address of the transactional id's coordinator.
   * Errors: TRANSACTIONAL_ID_AUTHORIZATION_FAILED, COORDINATOR_NOT_AVAILABLE.
   */
  async findCoordinator(context: RequestContext, transactionalId: string): Promise<LeaderEndpoint> {
    const { access, topic, transactionLocator, addresses } = this.#broker
    access.assert(context, 'describe', 'transactional-id', transactionalId)
    await topic.ensureReady(
      () => (transactionLocator.locateTransactionalId(transactionalId)?.leaderId ?? null) !== null,
    )
    return addresses.leader(context, transactionLocator.locateTransactionalId(transactionalId)!)
  }

  /**
   * Initializes a transactional id, or resumes it after an error. Aborts any open transaction.
   *
   * Errors: TRANSACTIONAL_ID_AUTHORIZATION_FAILED, NOT_COORDINATOR, INVALID_TRANSACTION_TIMEOUT, PRODUCER_FENCED, and
   * others.
   * @param known the client's previous producer id and epoch; null for a new client, which fences the current owner of
   * the id.
   */
  async register(
    context: RequestContext,
    transactionalId: string,
    timeoutMs: number,
    known: TransactionId | null,
  ): Promise<TransactionId> {
    const active = this.#activeCoordinatorFor(context, transactionalId)
    this.#broker.connections.recordRequest(context, transactionalId)
    await active.ensureFreshIds(1)
    const request = { transactionalId, principal: userOf(context) ?? '', timeoutMs, known }
    return orThrow(await active.run((shard, nowMs) => shard.registered.register(request, nowMs)))
  }

  /**
   * Commits or aborts a transaction.
   * Errors: as for {@link register}, INVALID_TXN_STATE, UNKNOWN_PRODUCER_ID, TRANSACTION_ABORTED.
   * @returns the producer id and epoch for the client's next transaction.
   */
  async end(
    context: RequestContext,
    transactionalId: string,
    transaction: TransactionId,
    outcome: Outcome,
  ): Promise<TransactionId> {
    const active = this.#activeCoordinatorFor(context, transactionalId)
    orThrow(checkProducerIdentity(transactionalId, transaction))
    const run = (): Promise<EndResponse> => {
      return active.run((shard, nowMs) => shard.registered.end({ transactionalId, transaction, outcome }, nowMs))
    }
    // Retry here, because the client's retry backoff is longer than writing the markers takes.
    const result = await retryTransient(this.#broker.clock, run, ({ code }) => code === 'CONCURRENT_TRANSACTIONS')
    const { error, next } = orThrow(result)
    if (error !== null) throw error
    if (next !== null) return next
    throw new StratalogError('PRODUCER_FENCED', `another client has taken over ${JSON.stringify(transactionalId)}`)
  }

  /** Errors: TRANSACTIONAL_ID_AUTHORIZATION_FAILED. */
  assertUsable(context: RequestContext, transactionalId: string): void {
    this.#broker.access.assert(context, 'write', 'transactional-id', transactionalId)
  }

  /**
   * Adds a group to the transaction. Must be called after {@link assertUsable}, and before the group's offsets are
   * staged. Errors: as for {@link ParticipantJoiner.join}.
   */
  async addGroup(transactionalId: string, transaction: TransactionId, groupId: string): Promise<void> {
    orThrow(await this.#broker.joins.join(transactionalId, transaction, { kind: 'group', groupId }))
  }

  #activeCoordinatorFor(context: RequestContext, transactionalId: string): ActiveTransactions {
    this.assertUsable(context, transactionalId)
    return this.#broker.transactions.activeOfTransactionalId(transactionalId)
  }
}
