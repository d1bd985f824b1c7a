/**
 * Finds long-open transactions in the partitions that this broker leads and the groups that it coordinates, and asks
 * the transaction coordinators for their outcome. As a result, no transaction stays open indefinitely, even if its
 * commit or abort markers are lost.
 *
 * There is no cost without transactions: a partition is tracked only from its first transactional batch.
 */

import { isStratalogError } from '@stratalog/proto'
import type { OutcomeQuery } from '../../coordinator/transactions/transaction-requests.ts'
import { participantKey } from '../../coordinator/transactions/transaction-types.ts'
import { resultOrError } from '../../runtime/result-or-error.ts'
import { QUERY_OUTCOMES } from './peer-requests.ts'
import type { TransactionContext } from './transaction-context.ts'

/** The time at which a transaction was first seen here, and the time of the next query. */
interface Observation {
  readonly firstSeenMs: number
  queryAtMs: number
}

const CHECK_INTERVAL_MS = 500
/** The delay before the first query. A completed transaction's marker arrives within this time unless it is lost. */
const FIRST_QUERY_DELAY_MS = 1000
const QUERY_INTERVAL_MS_MAX = 10_000
/** Retry delay after a query without a response. */
const RETRY_MS = 1000
const QUERIES_PER_REQUEST_MAX = 1000

export class OpenTransactions {
  readonly #broker: TransactionContext
  #observations = new Map<string, Observation>()
  readonly #stopChecking: () => void
  #isQuerying = false

  constructor(broker: TransactionContext) {
    this.#broker = broker
    this.#stopChecking = broker.clock.every(CHECK_INTERVAL_MS, () => void this.#check())
  }

  /** Time since the oldest open transaction was first seen here; 0 if none is open. */
  get oldestAgeMs(): number {
    const nowMs = this.#broker.clock.monotonicMs()
    let ageMs = 0
    for (const { firstSeenMs } of this.#observations.values()) ageMs = Math.max(ageMs, nowMs - firstSeenMs)
    return ageMs
  }

  close(): void {
    this.#stopChecking()
  }

  async #check(): Promise<void> {
    if (this.#isQuerying) return
    const byBroker = this.#dueQueries()
    if (byBroker.size === 0) return
    this.#isQuerying = true
    try {
      await Promise.all([...byBroker].map(([brokerId, queries]) => this.#sendQueries(brokerId, queries)))
    } finally {
      this.#isQuerying = false
    }
  }

  /** The queries that are due, by coordinator broker. */
  #dueQueries(): Map<number, OutcomeQuery[]> {
    const nowMs = this.#broker.clock.monotonicMs()
    const seen = new Map<string, Observation>()
    const due = new Map<number, OutcomeQuery[]>()
    for (const query of this.#scanForDueQueries(nowMs, seen)) {
      const brokerId = this.#coordinatorOf(query)
      if (brokerId === null) continue
      const queries = due.getOrInsert(brokerId, [])
      if (queries.length >= QUERIES_PER_REQUEST_MAX) continue
      queries.push(query)
      seen.get(keyOf(query))!.queryAtMs = nowMs + RETRY_MS
    }
    this.#observations = seen
    return due
  }

  *#scanForDueQueries(nowMs: number, seen: Map<string, Observation>): Generator<OutcomeQuery> {
    const { transactionalReplicas, coordinator } = this.#broker
    for (const replica of transactionalReplicas) {
      if (!replica.transactions.mayBeOpen) transactionalReplicas.delete(replica)
      replica.transactions.observeOldest()
      if (!replica.isServing) continue
      const participant = {
        kind: 'partition',
        topicId: replica.topicId.toString('hex'),
        partition: replica.partition,
      } as const
      for (const { producerId, producerEpoch } of replica.transactions.open) {
        const transaction = { producerId, producerEpoch }
        yield* this.#queryIfDue({ transaction, participant, ageMs: 0, isAbandoned: false }, nowMs, seen)
      }
    }
    for (const active of coordinator.activeCoordinators()) {
      for (const { groupId, producerId, producerEpoch, ageMs, isAbandoned } of active.staged()) {
        const participant = { kind: 'group', groupId } as const
        const transaction = { producerId, producerEpoch }
        yield* this.#queryIfDue({ transaction, participant, ageMs, isAbandoned }, nowMs, seen)
      }
    }
  }

  *#queryIfDue(query: OutcomeQuery, nowMs: number, seen: Map<string, Observation>): Generator<OutcomeQuery> {
    const key = keyOf(query)
    const observation = this.#observations.get(key) ?? { firstSeenMs: nowMs, queryAtMs: nowMs + FIRST_QUERY_DELAY_MS }
    seen.set(key, observation)
    if (nowMs < observation.queryAtMs && !query.isAbandoned) return
    yield { ...query, ageMs: Math.max(query.ageMs, nowMs - observation.firstSeenMs) }
  }

  #coordinatorOf({ transaction }: OutcomeQuery): number | null {
    const { transactionLocator, topic } = this.#broker
    // If the transaction state topic does not exist, the producer id was never issued. Create the topic, so that a
    // coordinator can confirm this.
    if (transactionLocator.topic === null)
      void resultOrError(() => topic.ensureReady(() => transactionLocator.coordinatorIds().length > 0))
    try {
      return transactionLocator.coordinatorOf(transaction.producerId)
    } catch (error) {
      if (!isStratalogError(error)) throw error
      return null
    }
  }

  async #sendQueries(brokerId: number, queries: readonly OutcomeQuery[]): Promise<void> {
    const { requests, participants, clock } = this.#broker
    try {
      const verdicts = await requests.send(brokerId, QUERY_OUTCOMES, queries)
      const markers = verdicts.flatMap((verdict, index) => {
        if (isStratalogError(verdict)) return []
        if (verdict.kind === 'ended') return [verdict.marker]
        const observation = this.#observations.get(keyOf(queries[index]!))
        if (observation !== undefined) {
          observation.queryAtMs = clock.monotonicMs() + Math.min(QUERY_INTERVAL_MS_MAX, Math.max(1, verdict.timeLeftMs))
        }
        return []
      })
      // The deciding coordinator's epoch is not known here. Pass 0, because a marker's epoch is only informational.
      if (markers.length > 0) await participants.end(markers, 0)
    } catch (error) {
      // A later check retries the queries.
      if (!isStratalogError(error)) throw error
    }
  }
}

function keyOf({ transaction, participant }: OutcomeQuery): string {
  return `${transaction.producerId} ${transaction.producerEpoch} ${participantKey(participant)}`
}
