/**
 * Serves pre-KIP-890 clients, which add participants to a transaction before writing to them and keep one epoch for all
 * transactions. Their producer id and epoch are translated to an internal id, which differs for each transaction. As in
 * RegisteredTransactions, the coordinator serves these requests.
 */

import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { TransactionCommand } from '../../coordinator/transaction-host/active-transactions.ts'
import type { Outcome, Participant, TransactionId } from '../../coordinator/transactions/transaction-types.ts'
import { internalTopicError, isInternalTopic } from '../../metadata/topic-name.ts'
import { orThrow, resultOrError } from '../../runtime/result-or-error.ts'
import type { RequestContext } from '../request-context.ts'
import { TRANSLATE_TRANSACTIONS } from './peer-requests.ts'
import { checkProducerIdentity } from './producer-identity.ts'
import { retryTransient } from './retry-transient.ts'
import { runOnCoordinators } from './run-on-coordinators.ts'
import type { TransactionContext } from './transaction-context.ts'

/** A client's request about one of its transactions. */
export interface V1Request {
  readonly transactionalId: string
  /** The producer id and epoch as the client knows them. */
  readonly transaction: TransactionId
}

export class TransactionsV1 {
  readonly #broker: TransactionContext

  constructor(broker: TransactionContext) {
    this.#broker = broker
    const { requests, transactions } = broker
    requests.serve(TRANSLATE_TRANSACTIONS, (translateRequests) =>
      runOnCoordinators(transactions, translateRequests, async (translateRequest, active) => {
        return orThrow(await active.run((shard, nowMs) => shard.v1Clients.translate(translateRequest, nowMs)))
      }),
    )
  }

  /**
   * Adds partitions to the transaction. Returns an error or null for each partition, in order. If any has an error,
   * none was added.
   * Request-level errors: TRANSACTIONAL_ID_AUTHORIZATION_FAILED, NOT_COORDINATOR, PRODUCER_FENCED, and others.
   */
  async addPartitions(
    context: RequestContext,
    request: V1Request,
    partitions: readonly { readonly topic: string; readonly partition: number }[],
  ): Promise<readonly (StratalogError | null)[]> {
    this.#authorizeAndRecord(context, request)
    const found = await Promise.all(
      partitions.map(({ topic, partition }) => this.#participantOf(context, topic, partition)),
    )
    const participants = found.filter((each): each is Participant => !isStratalogError(each))
    if (participants.length === found.length) await this.#join(request, participants)
    return found.map((each) => (isStratalogError(each) ? each : null))
  }

  /** Errors: as for {@link addPartitions}, GROUP_AUTHORIZATION_FAILED. */
  async addGroup(context: RequestContext, request: V1Request, groupId: string): Promise<void> {
    this.#authorizeAndRecord(context, request)
    this.#broker.access.assert(context, 'read', 'group', groupId)
    await this.#join(request, [{ kind: 'group', groupId }])
  }

  /** Errors: as for {@link addPartitions}, INVALID_TXN_STATE. */
  async end(context: RequestContext, request: V1Request, outcome: Outcome): Promise<void> {
    this.#authorizeAndRecord(context, request)
    await this.#run(request, (shard, nowMs) => shard.v1Clients.end({ ...request, outcome }, nowMs))
  }

  /**
   * Returns the internal transaction id for a group's offset commit. Errors: INVALID_TXN_STATE if the group has not
   * joined, and others.
   */
  async internalIdFor(groupId: string, request: V1Request): Promise<TransactionId> {
    const translateRequest = { ...request, participant: { kind: 'group', groupId }, baseSequence: 0 } as const
    const translation = orThrow(await this.#broker.joins.translate(translateRequest))
    return translation.transaction
  }

  #authorizeAndRecord(context: RequestContext, { transactionalId }: V1Request): void {
    const { access, connections } = this.#broker
    access.assert(context, 'write', 'transactional-id', transactionalId)
    connections.recordRequest(context, transactionalId)
  }

  async #participantOf(
    context: RequestContext,
    topic: string,
    partition: number,
  ): Promise<Participant | StratalogError> {
    const { access, lookup } = this.#broker
    const error = access.authorizationError(context, 'write', 'topic', topic)
    if (error !== null) return error
    if (isInternalTopic(topic)) return internalTopicError(topic)
    const found = await resultOrError(() => lookup.partition(topic, partition))
    return isStratalogError(found) ? found : { kind: 'partition', topicId: found.topicId, partition }
  }

  #join(request: V1Request, participants: readonly Participant[]): Promise<void> {
    return this.#run(request, (shard, nowMs) => shard.v1Clients.join({ ...request, participants }, nowMs))
  }

  async #run(
    { transactionalId, transaction }: V1Request,
    command: TransactionCommand<StratalogError | null>,
  ): Promise<void> {
    const { transactions, clock } = this.#broker
    orThrow(checkProducerIdentity(transactionalId, transaction))
    const run = async (): Promise<StratalogError | null> => {
      const active = transactions.activeOfTransactionalId(transactionalId)
      await active.ensureFreshIds(1)
      return await active.run(command)
    }
    orThrow(await retryTransient(clock, run, ({ code }) => code === 'CONCURRENT_TRANSACTIONS'))
  }
}
