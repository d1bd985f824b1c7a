/**
 * Serves pre-KIP-890 clients, which add participants to a transaction before writing to them and keep one epoch for all
 * transactions. Their producer id and epoch are translated to an internal id, which differs for each transaction. As in
 * RegisteredTransactions, the coordinator serves these requests.
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { TransactionCommand } from '../../coordinator/transaction-host/active-transactions.ts'
import type { TransactionCoordinator } from '../../coordinator/transaction-host/transaction-coordinator.ts'
import type { Outcome, Participant, TransactionId } from '../../coordinator/transactions/transaction-types.ts'
import { internalTopicError, isInternalTopic } from '../../metadata/topic-name.ts'
import type { PeerRequests } from '../../peer/peer-requests.ts'
import type { Clock } from '../../runtime/clock.ts'
import { resultOrError } from '../../runtime/result-or-error.ts'
import type { AccessControl } from '../../security/access-control.ts'
import type { RequestContext } from '../request-context.ts'
import type { TopicLookup } from '../topics/topic-lookup.ts'
import type { LatestConnections } from './latest-connections.ts'
import type { ParticipantJoiner } from './participant-joiner.ts'
import { TRANSLATE_TRANSACTIONS } from './peer-requests.ts'
import { checkProducerIdentity } from './producer-identity.ts'
import { retryTransient } from './retry-transient.ts'
import { runOnCoordinators } from './run-on-coordinators.ts'

export interface TransactionsV1Options {
  readonly transactions: TransactionCoordinator
  readonly joins: ParticipantJoiner
  readonly connections: LatestConnections
  readonly requests: Pick<PeerRequests, 'serve'>
  readonly access: AccessControl
  readonly lookup: TopicLookup
  readonly clock: Pick<Clock, 'schedule' | 'monotonicMs'>
}

/** A client's request about one of its transactions. */
export interface V1Request {
  readonly transactionalId: string
  /** The producer id and epoch as the client knows them. */
  readonly transaction: TransactionId
}

export class TransactionsV1 {
  readonly #options: TransactionsV1Options

  constructor(options: TransactionsV1Options) {
    this.#options = options
    const { requests, transactions } = options
    requests.serve(TRANSLATE_TRANSACTIONS, (translateRequests) =>
      runOnCoordinators(transactions, translateRequests, async (translateRequest, active) => {
        const translation = await active.run((shard, nowMs) => shard.v1Clients.translate(translateRequest, nowMs))
        if (translation instanceof StratalogError) throw translation
        return translation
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
    this.#options.access.assert(context, 'read', 'group', groupId)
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
    const translation = await this.#options.joins.translate(translateRequest)
    if (isStratalogError(translation)) throw translation
    return translation.transaction
  }

  #authorizeAndRecord(context: RequestContext, { transactionalId }: V1Request): void {
    const { access, connections } = this.#options
    access.assert(context, 'write', 'transactional-id', transactionalId)
    connections.recordRequest(context, transactionalId)
  }

  async #participantOf(
    context: RequestContext,
    topic: string,
    partition: number,
  ): Promise<Participant | StratalogError> {
    const { access, lookup } = this.#options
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
    const { transactions, clock } = this.#options
    const identityError = checkProducerIdentity(transactionalId, transaction)
    if (identityError !== null) throw identityError
    const run = async (): Promise<StratalogError | null> => {
      const active = transactions.activeOfTransactionalId(transactionalId)
      await active.ensureFreshIds(1)
      return await active.run(command)
    }
    const error = await retryTransient(clock, run, ({ code }) => code === 'CONCURRENT_TRANSACTIONS')
    if (error !== null) throw error
  }
}
