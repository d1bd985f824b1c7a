/**
 * The client API for transactions. Any broker accepts a request, authorizes it, and forwards it to the coordinator if
 * necessary.
 */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import type {
  EndRequest,
  EndResponse,
  InitRequest,
  OutcomeQuery,
  TransactionSummary,
  Verdict,
} from '../../coordinator/transactions/transaction-requests.ts'
import type { Outcome, Participant, TransactionId } from '../../coordinator/transactions/transaction-types.ts'
import { roleOf } from '../../metadata/sites.ts'
import { orThrow, resultOrError } from '../../runtime/result-or-error.ts'
import { CLUSTER } from '../../security/access-control.ts'
import { checkOptionalTopicId, invalidField } from '../invalid-field.ts'
import type { NamedPartition } from '../produce/batch-appender.ts'
import { PRODUCER_PERMISSIONS } from '../produce/produce-api.ts'
import type { RequestContext } from '../request-context.ts'
import { userOf } from '../user-of.ts'
import {
  ABORT_TRANSACTION,
  END_TRANSACTIONS,
  INIT_TRANSACTIONS,
  LIST_TRANSACTIONS,
  QUERY_OUTCOMES,
  type Results,
  WRITE_MARKERS,
} from './peer-requests.ts'
import { runOnCoordinators } from './run-on-coordinators.ts'
import type { TransactionContext } from './transaction-context.ts'

export type { TransactionId, TransactionSummary }

/** A client's request to commit or abort one transaction. */
export interface TransactionEnding {
  readonly transaction: TransactionId
  readonly outcome: Outcome
  readonly partitions: readonly NamedPartition[]
  readonly groupIds: readonly string[]
  /** Time since its first write; 0 = unknown. */
  readonly ageMs: number
}

export interface NewTransactions {
  readonly transactions: readonly TransactionId[]
  readonly coordinatorId: number
}

export interface EndedTransactions {
  /** One result for each transaction, in request order. */
  readonly ended: readonly EndResponse[]
  /** One of the coordinators that handled the request. */
  readonly coordinatorId: number
}

const ENDS_PER_REQUEST_MAX = 1000

export class TransactionApi {
  readonly #broker: TransactionContext
  readonly #startedMs: number
  #roundRobinIndex = 0

  constructor(broker: TransactionContext) {
    this.#broker = broker
    this.#startedMs = broker.clock.monotonicMs()
    const { requests, transactions, participants } = broker
    requests.serve(INIT_TRANSACTIONS, (request) => this.#initLocally(request))
    requests.serve(END_TRANSACTIONS, (endings) => this.#endLocally(endings))
    requests.serve(QUERY_OUTCOMES, (queries) => this.#queryOutcomesLocally(queries))
    requests.serve(WRITE_MARKERS, ({ markers, coordinatorEpoch }) => participants.end(markers, coordinatorEpoch))
    requests.serve(LIST_TRANSACTIONS, () => this.#listLocally())
    requests.serve(ABORT_TRANSACTION, ({ producerId, producerEpoch }) => {
      return transactions.activeOf(producerId).run((shard) => shard.abort({ producerId, producerEpoch }))
    })
  }

  /**
   * Allocates ids for new transactions. Errors: CLUSTER_AUTHORIZATION_FAILED, INVALID_REQUEST,
   * INVALID_TRANSACTION_TIMEOUT, OVERLOADED, COORDINATOR_NOT_AVAILABLE.
   */
  async init(context: RequestContext, count: number, timeoutMs: number): Promise<NewTransactions> {
    const { access, requests, brokerId, transactionLocator, topic } = this.#broker
    orThrow(access.authorizationErrorUnlessAny(context, PRODUCER_PERMISSIONS))
    await topic.ensureReady(() => transactionLocator.coordinatorIds().length > 0)
    const coordinatorIds = transactionLocator.coordinatorIds()
    // Prefer this broker as the coordinator, which avoids forwarding.
    const coordinatorId = coordinatorIds.includes(brokerId)
      ? brokerId
      : coordinatorIds[this.#roundRobinIndex++ % coordinatorIds.length]!
    const request = { principal: userOf(context) ?? '', count: count || 1, timeoutMs }
    return { transactions: await requests.send(coordinatorId, INIT_TRANSACTIONS, request), coordinatorId }
  }

  /**
   * Commits or aborts each transaction. An error that concerns a single transaction is returned in its result.
   * Errors: INVALID_REQUEST.
   */
  async end(context: RequestContext, endings: readonly TransactionEnding[]): Promise<EndedTransactions> {
    if (endings.length === 0 || endings.length > ENDS_PER_REQUEST_MAX) {
      throw invalidField('endings', `endings has ${endings.length} entries; it must have 1 to ${ENDS_PER_REQUEST_MAX}`)
    }
    const ended: EndResponse[] = []
    const byBroker = new Map<number, { readonly position: number; readonly ending: EndRequest }[]>()
    const haveAllBrokersStartedWithin = this.#restartCheck()
    for (const [position, ending] of endings.entries()) {
      try {
        const authorized = await this.#toAuthorizedRequest(context, ending)
        const mayLackRecords = ending.outcome === 'commit' && (await haveAllBrokersStartedWithin(ending.ageMs))
        const coordinatorId = this.#broker.transactionLocator.coordinatorOf(ending.transaction.producerId)
        byBroker.getOrInsert(coordinatorId, []).push({ position, ending: { ...authorized, mayLackRecords } })
      } catch (error) {
        ended[position] = failedResponse(error)
      }
    }
    const forwarded = [...byBroker].map(async ([coordinatorId, entries]) => {
      const results = await this.#forwardEnds(
        coordinatorId,
        entries.map(({ ending }) => ending),
      )
      for (const [index, { position }] of entries.entries()) ended[position] = results[index]!
    })
    await Promise.all(forwarded)
    return { ended, coordinatorId: [...byBroker.keys()][0] ?? this.#broker.brokerId }
  }

  /**
   * Lists the transactions of the whole cluster, with an error for each coordinator that is unavailable.
   * Errors: CLUSTER_AUTHORIZATION_FAILED.
   */
  async list(context: RequestContext): Promise<Results<TransactionSummary>> {
    const { access, transactionLocator, requests } = this.#broker
    access.assert(context, 'describe', 'cluster', CLUSTER)
    const leaderlessErrors = transactionLocator.leaderlessErrors()
    const listAt = (brokerId: number) => resultOrError(() => requests.send(brokerId, LIST_TRANSACTIONS, null))
    const lists = transactionLocator.coordinatorIds().map(listAt)
    return [...(await Promise.all(lists)).flat(), ...leaderlessErrors]
  }

  /** Errors: CLUSTER_AUTHORIZATION_FAILED, UNKNOWN_PRODUCER_ID, INVALID_TXN_STATE, COORDINATOR_NOT_AVAILABLE. */
  async abort(context: RequestContext, transaction: TransactionId): Promise<void> {
    const { access, transactionLocator, requests } = this.#broker
    access.assert(context, 'alter', 'cluster', CLUSTER)
    try {
      await requests.send(transactionLocator.coordinatorOf(transaction.producerId), ABORT_TRANSACTION, transaction)
    } catch (cause) {
      if (!isStratalogError(cause, 'UNKNOWN_PRODUCER_ID')) throw cause
      // The code's usual hint is for producers.
      const hint = 'Check the producer id with `stratalog transaction list`.'
      throw new StratalogError(cause.code, cause.message, { cause, hint })
    }
  }

  /** Returns the topic's name, or an empty string if the topic was deleted. */
  topicName(topicId: string): string {
    return this.#broker.image().topicsById.get(topicId)?.name ?? ''
  }

  /** Authorizes every participant of the transaction: Write on each topic, and Read on each group. */
  async #toAuthorizedRequest(
    context: RequestContext,
    ending: TransactionEnding,
  ): Promise<Omit<EndRequest, 'mayLackRecords'>> {
    const { access } = this.#broker
    const participants: Participant[] = []
    for (const named of ending.partitions) participants.push(await this.#partitionOf(context, named))
    for (const groupId of ending.groupIds) {
      access.assert(context, 'read', 'group', groupId)
      participants.push({ kind: 'group', groupId })
    }
    const { transaction, outcome } = ending
    return { transaction, outcome, participants, principal: userOf(context) ?? '' }
  }

  /**
   * Returns a function that tells whether all brokers have started within an age, and queries them at most once.
   * Brokers cannot tell such a start from a restore from snapshots.
   */
  #restartCheck(): (ageMs: number) => Promise<boolean> {
    const { clock, cluster, image } = this.#broker
    let statuses: ReturnType<typeof cluster.brokerStatuses> | undefined
    return async (ageMs) => {
      if (ageMs <= clock.monotonicMs() - this.#startedMs) return false
      const beganAtMs = clock.nowMs() - ageMs
      statuses ??= cluster.brokerStatuses()
      return (await statuses).every(({ brokerId, report }) => {
        const isOther = brokerId !== this.#broker.brokerId && roleOf(image(), brokerId) !== 'standby'
        return !isOther || report === null || report.startedAtMs > beganAtMs
      })
    }
  }

  /** Resolves a partition. A deleted topic that is identified by id is accepted, so the transaction can still end. */
  async #partitionOf(context: RequestContext, named: NamedPartition): Promise<Participant> {
    const { access, lookup, image } = this.#broker
    const { topic, partition, topicId: idBytes } = named
    orThrow(checkOptionalTopicId(idBytes))
    access.assert(context, 'write', 'topic', topic)
    if (idBytes.length === 0) {
      const { topicId } = await lookup.partition(topic, partition)
      return { kind: 'partition', topicId, partition }
    }
    const topicId = Buffer.from(idBytes).toString('hex')
    if (!image().topicsById.has(topicId)) await lookup.catchUp()
    const known = image().topicsById.get(topicId)
    if (known !== undefined) {
      if (known.name !== topic) throw invalidField('topic_id', `the topic with id ${topicId} is not named ${topic}`)
      await lookup.partition(topic, partition)
    }
    return { kind: 'partition', topicId, partition }
  }

  async #forwardEnds(coordinatorId: number, endings: readonly EndRequest[]): Promise<readonly EndResponse[]> {
    try {
      const results = await this.#broker.requests.send(coordinatorId, END_TRANSACTIONS, endings)
      return results.map((result) => (isStratalogError(result) ? failedResponse(result) : result))
    } catch (error) {
      return endings.map(() => failedResponse(error))
    }
  }

  async #initLocally(request: InitRequest): Promise<readonly TransactionId[]> {
    const activePartitions = [...this.#broker.transactions.activeCoordinators()]
    const active = activePartitions[this.#roundRobinIndex++ % activePartitions.length]
    if (active === undefined) throw new StratalogError('COORDINATOR_LOAD_IN_PROGRESS')
    await active.ensureFreshIds(request.count)
    return await active.run((shard, nowMs) => shard.init(request, nowMs))
  }

  /** Ends transactions on this coordinator. Changes to the same state partition are written together. */
  #endLocally(endings: readonly EndRequest[]): Promise<Results<EndResponse>> {
    return runOnCoordinators(this.#broker.transactions, endings, (ending, active) =>
      active.run((shard, nowMs) => shard.end(ending, nowMs)),
    )
  }

  #queryOutcomesLocally(queries: readonly OutcomeQuery[]): Promise<Results<Verdict>> {
    return runOnCoordinators(this.#broker.transactions, queries, (query, active) =>
      active.run((shard, nowMs) => shard.queryOutcome(query, nowMs)),
    )
  }

  #listLocally(): Promise<readonly TransactionSummary[]> {
    const lists = [...this.#broker.transactions.activeCoordinators()].map((active) => {
      return active.run((shard, nowMs) => ({ records: [], response: shard.list(nowMs), markers: [] }))
    })
    return Promise.all(lists).then((each) => each.flat())
  }
}

/** Converts an expected error to a result, and rethrows any other. */
function failedResponse(error: unknown): EndResponse {
  if (!isStratalogError(error)) throw error
  return { error, next: null }
}
