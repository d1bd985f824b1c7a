/**
 * Queries the coordinators about long-open transactions in the partitions that this broker leads and the groups that it
 * coordinates. This ensures that no transaction stays open indefinitely, even if messages are lost.
 *
 * There is no cost without transactions: a partition is tracked only from its first transactional batch.
 */
import { isStratalogError } from '@stratalog/proto'
import type { GroupCoordinator } from '../../coordinator/group-host/group-coordinator.ts'
import type { Question } from '../../coordinator/transactions/transaction-requests.ts'
import { type Participant, participantKey } from '../../coordinator/transactions/transaction-types.ts'
import type { Partition } from '../../partition/partition.ts'
import type { PeerRequests } from '../../peer/peer-requests.ts'
import type { Clock } from '../../runtime/clock.ts'
import { resultOrError } from '../result-or-error.ts'
import type { Participants } from './participants.ts'
import { ASK_OUTCOMES } from './peer-requests.ts'
import type { TransactionLocator } from './transaction-locator.ts'
import type { TransactionsTopic } from './transactions-topic.ts'

export interface OpenTransactionsOptions {
  /** Replicas that may have open transactions. */
  readonly partitions: Set<Partition>
  readonly coordinator: GroupCoordinator
  readonly participants: Participants
  readonly places: TransactionLocator
  readonly topic: Pick<TransactionsTopic, 'ready'>
  readonly requests: Pick<PeerRequests, 'ask'>
  readonly clock: Pick<Clock, 'monotonicMs' | 'every'>
}

/** The time at which a transaction was first seen here, and the time of the next query. */
interface Sight {
  readonly sinceMs: number
  askAtMs: number
}

const LOOK_MS = 500
/** By this time the marker of a completed transaction has arrived, unless it was lost. */
const ASK_AFTER_MS = 1000
const ASK_AGAIN_MS_MAX = 10_000
/** Retry delay after a query without a response. */
const RETRY_MS = 1000
const QUESTIONS_MAX = 1000

export class OpenTransactions {
  readonly #options: OpenTransactionsOptions
  #sights = new Map<string, Sight>()
  readonly #stop: () => void
  #isAsking = false

  constructor(options: OpenTransactionsOptions) {
    this.#options = options
    this.#stop = options.clock.every(LOOK_MS, () => void this.#look())
  }

  close(): void {
    this.#stop()
  }

  async #look(): Promise<void> {
    if (this.#isAsking) return
    const byBroker = this.#dueQuestions()
    if (byBroker.size === 0) return
    this.#isAsking = true
    try {
      await Promise.all([...byBroker].map(([brokerId, questions]) => this.#ask(brokerId, questions)))
    } finally {
      this.#isAsking = false
    }
  }

  /** The queries that are due, by coordinator broker. */
  #dueQuestions(): Map<number, Question[]> {
    const nowMs = this.#options.clock.monotonicMs()
    const seen = new Map<string, Sight>()
    const due = new Map<number, Question[]>()
    for (const question of this.#questions(nowMs, seen)) {
      const brokerId = this.#coordinatorOf(question)
      if (brokerId === null) continue
      const questions = due.get(brokerId) ?? []
      due.set(brokerId, questions)
      if (questions.length >= QUESTIONS_MAX) continue
      questions.push(question)
      seen.get(keyOf(question))!.askAtMs = nowMs + RETRY_MS
    }
    this.#sights = seen
    return due
  }

  *#questions(nowMs: number, seen: Map<string, Sight>): Generator<Question> {
    const { partitions, coordinator } = this.#options
    for (const replica of partitions) {
      if (!replica.transactions.mayBeOpen) partitions.delete(replica)
      if (!replica.isServing) continue
      const participant = {
        kind: 'partition',
        topicId: replica.topicId.toString('hex'),
        partition: replica.partition,
      } as const
      for (const { producerId, producerEpoch } of replica.transactions.open) {
        yield* this.#maybeAsk(
          { transaction: { producerId, producerEpoch }, participant, ageMs: 0, isAbandoned: false },
          nowMs,
          seen,
        )
      }
    }
    for (const active of coordinator.actives()) {
      for (const { groupId, producerId, producerEpoch, ageMs, isAbandoned } of active.staged()) {
        const participant = { kind: 'group', groupId } as const
        yield* this.#maybeAsk(
          { transaction: { producerId, producerEpoch }, participant, ageMs, isAbandoned },
          nowMs,
          seen,
        )
      }
    }
  }

  *#maybeAsk(question: Question, nowMs: number, seen: Map<string, Sight>): Generator<Question> {
    const key = keyOf(question)
    const sight = this.#sights.get(key) ?? { sinceMs: nowMs, askAtMs: nowMs + ASK_AFTER_MS }
    seen.set(key, sight)
    if (nowMs < sight.askAtMs && !question.isAbandoned) return
    yield { ...question, ageMs: Math.max(question.ageMs, nowMs - sight.sinceMs) }
  }

  #coordinatorOf({ transaction }: Question): number | null {
    const { places, topic } = this.#options
    // This producer id was never issued, but only a coordinator can confirm that.
    if (places.topic === null) void resultOrError(() => topic.ready(() => places.coordinatorIds().length > 0))
    try {
      return places.coordinatorOf(transaction.producerId)
    } catch (error) {
      if (!isStratalogError(error)) throw error
      return null
    }
  }

  async #ask(brokerId: number, questions: readonly Question[]): Promise<void> {
    const { requests, participants, clock } = this.#options
    try {
      const verdicts = await requests.ask(brokerId, ASK_OUTCOMES, questions)
      const markers = verdicts.flatMap((verdict, place) => {
        if (isStratalogError(verdict)) return []
        if (verdict.kind === 'ended') return [verdict.marker]
        const sight = this.#sights.get(keyOf(questions[place]!))
        if (sight !== undefined) {
          sight.askAtMs = clock.monotonicMs() + Math.min(ASK_AGAIN_MS_MAX, Math.max(1, verdict.timeLeftMs))
        }
        return []
      })
      // The coordinator that decided may have changed since. The epoch in a marker is only informational.
      if (markers.length > 0) await participants.end(markers, 0)
    } catch (error) {
      // The query is retried.
      if (!isStratalogError(error)) throw error
    }
  }
}

function keyOf({
  transaction,
  participant,
}: {
  transaction: Question['transaction']
  participant: Participant
}): string {
  return `${transaction.producerId} ${transaction.producerEpoch} ${participantKey(participant)}`
}
