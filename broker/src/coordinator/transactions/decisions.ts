/**
 * Decides the end of a transaction: the producer's new state, the client's next transaction id, and the participants to
 * notify.
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { Producer } from './producer.ts'
import type { ProducerTable } from './producer-table.ts'
import { concurrent, fenced } from './refusals.ts'
import type { ProducerValue, Registration, TransactionRecord } from './transaction-records.ts'
import type { Change, EndAnswer, EndRequest, Result, TransactionConfig } from './transaction-requests.ts'
import { distinctParticipants, markersOf, type Participant, type TransactionId } from './transaction-types.ts'

/** A change without a response. */
type Decision = Omit<Change<null>, 'response'>

export class Decisions {
  readonly #config: Pick<TransactionConfig, 'producerEpochMax'>
  readonly #table: ProducerTable

  constructor(config: Pick<TransactionConfig, 'producerEpochMax'>, table: ProducerTable) {
    this.#config = config
    this.#table = table
  }

  /** Whether the producer can begin no more transactions. */
  isUsedUp({ value }: Producer): boolean {
    return value.producerEpoch > this.#config.producerEpochMax
  }

  /** Whether the log does not have the transaction before. */
  isAhead({ producerEpoch }: TransactionId, { value }: Producer): boolean {
    return producerEpoch > Math.min(value.producerEpoch, this.#config.producerEpochMax)
  }

  /** Ends the open transaction and responds with the producer's next transaction id. Errors: as for {@link decide}. */
  end(producer: Producer, ending: Omit<EndRequest, 'principal'>, nowMs: number): Result<EndAnswer> {
    const decision = this.decide(producer, ending, nowMs)
    return isStratalogError(decision) ? decision : this.answer(producer, { ...decision, error: null }, nowMs)
  }

  /**
   * Ends the open transaction as its producer asks for it. Errors: CONCURRENT_TRANSACTIONS while a participant has not confirmed an earlier
   * commit.
   * @param ending has each participant once. Its transaction is what the client calls it.
   */
  decide(
    producer: Producer,
    { transaction, outcome, participants }: Omit<EndRequest, 'principal'>,
    nowMs: number,
  ): Decision | StratalogError {
    const { transaction: own } = producer
    if (outcome === 'abort') {
      return { records: [this.#close(producer, {})], markers: producer.abortMarkers(own.producerEpoch, participants) }
    }
    if (producer.mustWaitFor(participants)) return concurrent(transaction)
    return { records: [this.#commit(producer, participants, nowMs)], markers: markersOf(own, outcome, participants) }
  }

  #commit(producer: Producer, participants: readonly Participant[], nowMs: number): TransactionRecord {
    const { producerEpoch } = producer.value
    const commits = participants.length === 0 ? [] : [{ producerEpoch, decidedAtMs: nowMs, participants }]
    const earlier = producer.unconfirmedCommits()
    producer.expect(commits)
    return this.#close(producer, { committedEpoch: producerEpoch, commits: [...earlier, ...commits] })
  }

  /** Aborts without being asked by the producer, and tells the participants that are known. @param change made in the same record. */
  abandon(producer: Producer, change: Partial<ProducerValue> = {}): Decision {
    const { producerEpoch } = producer.value
    const participants = [...(producer.reports?.participants.values() ?? [])]
    const record = this.#close(producer, { abandonedEpoch: producerEpoch, ...change })
    return { records: [record], markers: producer.abortMarkers(producerEpoch, participants) }
  }

  /**
   * Repeats the response for an ended transaction. The cluster may have aborted it without knowing the participants, so
   * they are notified now.
   */
  answerAgain(
    producer: Producer,
    { transaction, outcome, participants }: Omit<EndRequest, 'principal'>,
    nowMs: number,
  ): Result<EndAnswer> {
    const { producerEpoch } = transaction
    const { committedEpoch, abandonedEpoch, producerEpoch: nextEpoch } = producer.value
    const isLast = producerEpoch === nextEpoch - 1
    const isCommitted = producerEpoch === committedEpoch
    const isAbandoned = producerEpoch === abandonedEpoch
    const isKnown = outcome === 'commit' ? isCommitted || isAbandoned : isAbandoned || (isLast && !isCommitted)
    if (!isKnown) return fenced(transaction, nextEpoch)
    const error = outcome === 'commit' && isAbandoned ? new StratalogError('TRANSACTION_ABORTED') : null
    const markers = isCommitted ? [] : producer.abortMarkers(producerEpoch, distinctParticipants(participants))
    // A client with a later epoch received it in an earlier response.
    if (!isLast) return { records: [], response: { error, next: null }, markers }
    return this.answer(producer, { records: [], markers, error }, nowMs)
  }

  /** Adds the producer's next transaction id to the response. */
  answer(
    producer: Producer,
    { records, markers, error }: Decision & Pick<EndAnswer, 'error'>,
    nowMs: number,
  ): Change<EndAnswer> {
    const { successorId } = producer.value
    if (!this.isUsedUp(producer)) return { records, response: { error, next: producer.transaction }, markers }
    if (successorId === null && this.#table.freshIdCount > 0) {
      const succeeded = this.succeed(producer, nowMs)
      const next = succeeded.successor.transaction
      return { records: [...records, ...succeeded.records], response: { error, next }, markers }
    }
    const successor = successorId === null ? undefined : this.#table.get(successorId)
    // One that has ended a transaction is in use.
    const next = successor?.value.producerEpoch === 0 ? successor.transaction : null
    return { records, response: { error, next }, markers }
  }

  /** Replaces a producer that is used up. There must be a fresh id. */
  succeed(
    { producerId, value }: Producer,
    nowMs: number,
  ): { readonly successor: Producer; readonly records: readonly TransactionRecord[] } {
    const registration = value.registration && { ...value.registration, firstEpoch: 0 }
    const successor = this.#table.create({ ...value, registration }, nowMs)
    const named = this.#table.set(producerId, { ...value, successorId: successor.producerId })
    const created = this.#table.unchanged(successor.producerId)
    // In this order, as otherwise two could have a transactional id.
    return { successor, records: [named, created] }
  }

  /** A refusal that rests on what is not in the log: it is true once the record is committed, as another broker may lead by now. */
  refuse({ producerId }: TransactionId, refusal: StratalogError): Change<StratalogError> {
    return { records: [this.#table.unchanged(producerId)], response: refusal, markers: [] }
  }

  /** The same record raises the epoch, so that nothing that comes late counts as a part of the next transaction. */
  #close(producer: Producer, change: Partial<ProducerValue>): TransactionRecord {
    const { producerId, value } = producer
    producer.reports = null
    const { commits = producer.unconfirmedCommits(), registration = value.registration } = change
    const closed = { commits, registration: registration && withoutTransaction(registration) }
    return this.#table.set(producerId, { ...value, ...change, ...closed, producerEpoch: value.producerEpoch + 1 })
  }
}

function withoutTransaction(registration: Registration): Registration {
  const { alias } = registration
  return { ...registration, joined: [], alias: alias && { ...alias, sequences: {} } }
}
