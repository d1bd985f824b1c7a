/**
 * Decides the end of a transaction: the producer's new state, the client's next transaction id, and the participants to
 * notify.
 *
 * A transaction id is a producer id and an epoch. Participants are the partitions and groups that a transaction writes
 * to. When a producer has used up its epochs, it is replaced by a *successor* with a new producer id.
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { Producer } from './producer.ts'
import type { ProducerTable } from './producer-table.ts'
import { concurrentTransactionsError, producerFencedError } from './transaction-errors.ts'
import type { ProducerValue, Registration, TransactionRecord } from './transaction-records.ts'
import type { Change, EndRequest, EndResponse, Result, TransactionConfig } from './transaction-requests.ts'
import {
  distinctParticipants,
  type EndCounts,
  markersOf,
  noEnds,
  type Participant,
  type TransactionId,
} from './transaction-types.ts'

/** The records to write and the transaction markers to send, without the response to the client. */
type Decision = Omit<Change<null>, 'response'>

export class Decisions {
  readonly #config: Pick<TransactionConfig, 'producerEpochMax'>
  readonly #table: ProducerTable
  #endCounts = noEnds()

  constructor(config: Pick<TransactionConfig, 'producerEpochMax'>, table: ProducerTable) {
    this.#config = config
    this.#table = table
  }

  /** Returns the numbers of transactions that were ended since the last call. */
  takeEndCounts(): EndCounts {
    const counts = this.#endCounts
    this.#endCounts = noEnds()
    return counts
  }

  /** Whether the producer has exhausted its epochs and can begin no more transactions. */
  isExhausted({ value }: Producer): boolean {
    return value.producerEpoch > this.#config.producerEpochMax
  }

  /** Whether the transaction's epoch is ahead of the producer's epoch in the log, or above the maximum. */
  isEpochAhead({ producerEpoch }: TransactionId, { value }: Producer): boolean {
    return producerEpoch > Math.min(value.producerEpoch, this.#config.producerEpochMax)
  }

  /** Ends the open transaction and responds with the producer's next transaction id. Fails as {@link decide} does. */
  end(producer: Producer, request: Omit<EndRequest, 'principal'>, nowMs: number): Result<EndResponse> {
    const decision = this.decide(producer, request, nowMs)
    return isStratalogError(decision) ? decision : this.respond(producer, { ...decision, error: null }, nowMs)
  }

  /**
   * Ends the open transaction with the outcome that its producer requests. Errors: CONCURRENT_TRANSACTIONS while a
   * participant has not confirmed an earlier commit.
   * @param request must list each participant once. Its `transaction` is the id and epoch that the client uses.
   */
  decide(
    producer: Producer,
    { transaction, outcome, participants }: Omit<EndRequest, 'principal'>,
    nowMs: number,
  ): Decision | StratalogError {
    const { transaction: currentTransaction } = producer
    if (outcome === 'abort') {
      this.#endCounts.aborted++
      return {
        records: [this.#close(producer, {})],
        markers: producer.abortMarkers(currentTransaction.producerEpoch, participants),
      }
    }
    if (producer.mustWaitFor(participants)) return concurrentTransactionsError(transaction)
    return {
      records: [this.#commit(producer, participants, nowMs)],
      markers: markersOf(currentTransaction, outcome, participants),
    }
  }

  #commit(producer: Producer, participants: readonly Participant[], nowMs: number): TransactionRecord {
    const { producerEpoch } = producer.value
    const commits = participants.length === 0 ? [] : [{ producerEpoch, decidedAtMs: nowMs, participants }]
    const earlier = producer.unconfirmedCommits()
    this.#endCounts.committed++
    producer.expectConfirmations(commits)
    return this.#close(producer, { committedEpoch: producerEpoch, commits: [...earlier, ...commits] })
  }

  /**
   * Aborts the transaction on the coordinator's own initiative, and notifies the known participants.
   * @param change additional changes to write in the same record.
   */
  abandon(producer: Producer, change: Partial<ProducerValue> = {}): Decision {
    const { producerEpoch } = producer.value
    const participants = [...(producer.knownParticipants?.participants.values() ?? [])]
    // A new registration bumps the epoch even if no transaction is open.
    if (change.registration === undefined || participants.length > 0) this.#endCounts.abandoned++
    const record = this.#close(producer, { abandonedEpoch: producerEpoch, ...change })
    return { records: [record], markers: producer.abortMarkers(producerEpoch, participants) }
  }

  /**
   * Repeats the response for an ended transaction. The coordinator may have aborted the transaction without knowing its
   * participants, so the participants in the request get abort markers now.
   */
  respondToRetry(
    producer: Producer,
    { transaction, outcome, participants }: Omit<EndRequest, 'principal'>,
    nowMs: number,
  ): Result<EndResponse> {
    const { producerEpoch } = transaction
    const { committedEpoch, abandonedEpoch, producerEpoch: nextEpoch } = producer.value
    const isLatestTransaction = producerEpoch === nextEpoch - 1
    const isCommitted = producerEpoch === committedEpoch
    const isAbandoned = producerEpoch === abandonedEpoch || this.#isSkippedByRecovery(producer, producerEpoch)
    const isValidRetry =
      outcome === 'commit' ? isCommitted || isAbandoned : isAbandoned || (isLatestTransaction && !isCommitted)
    if (!isValidRetry) return producerFencedError(transaction, nextEpoch)
    const error = outcome === 'commit' && isAbandoned ? new StratalogError('TRANSACTION_ABORTED') : null
    const markers = isCommitted ? [] : producer.abortMarkers(producerEpoch, distinctParticipants(participants))
    // This retry is stale: the client has already received its next epoch in an earlier response.
    if (!isLatestTransaction) return { records: [], response: { error, next: null }, markers }
    return this.respond(producer, { records: [], markers, error }, nowMs)
  }

  /** Adds the producer's next transaction id to the response. */
  respond(
    producer: Producer,
    { records, markers, error }: Decision & Pick<EndResponse, 'error'>,
    nowMs: number,
  ): Change<EndResponse> {
    const { successorId } = producer.value
    producer.isInterrupted = false
    if (!this.isExhausted(producer)) return { records, response: { error, next: producer.transaction }, markers }
    if (successorId === null && this.#table.freshIdCount > 0) {
      const succession = this.createSuccessor(producer, nowMs)
      const next = succession.successor.transaction
      return { records: [...records, ...succession.records], response: { error, next }, markers }
    }
    const successor = successorId === null ? undefined : this.#table.get(successorId)
    // Return the successor only while it is at epoch 0. After it has ended a transaction, it is already in use.
    const next = successor?.value.producerEpoch === 0 ? successor.transaction : null
    return { records, response: { error, next }, markers }
  }

  /** Replaces a producer that has exhausted its epochs. Requires an unused producer id. */
  createSuccessor(
    { producerId, value }: Producer,
    nowMs: number,
  ): { readonly successor: Producer; readonly records: readonly TransactionRecord[] } {
    const registration = value.registration && { ...value.registration, firstEpoch: 0 }
    const successor = this.#table.create({ ...value, registration }, nowMs)
    const retired = this.#table.set(producerId, { ...value, successorId: successor.producerId })
    const created = this.#table.currentStateRecord(successor.producerId)
    // Retire the predecessor first. Otherwise a partial write could leave two producers with the same transactional id.
    return { successor, records: [retired, created] }
  }

  /**
   * Rejects a request for a reason that might be wrong if another broker has become the leader and has newer records.
   * The rejection comes with a no-op record, so it is sent only if this broker is still the leader and can commit that
   * record.
   */
  rejectAfterCommit({ producerId }: TransactionId, rejection: StratalogError): Change<StratalogError> {
    return { records: [this.#table.currentStateRecord(producerId)], response: rejection, markers: [] }
  }

  /** Whether a recovery has used up this epoch; see transaction-recovery.ts. It does so after abandoning an epoch. */
  #isSkippedByRecovery(producer: Producer, producerEpoch: number): boolean {
    const { abandonedEpoch, committedEpoch } = producer.value
    if (!this.isExhausted(producer) || abandonedEpoch === null) return false
    return producerEpoch > abandonedEpoch && abandonedEpoch > (committedEpoch ?? -1)
  }

  /** Ends the transaction and bumps the epoch in one record, so that late requests cannot join the next transaction. */
  #close(producer: Producer, change: Partial<ProducerValue>): TransactionRecord {
    const { producerId, value } = producer
    producer.knownParticipants = null
    const { commits = producer.unconfirmedCommits(), registration = value.registration } = change
    const closed = { commits, registration: registration && withoutTransaction(registration) }
    return this.#table.set(producerId, { ...value, ...change, ...closed, producerEpoch: value.producerEpoch + 1 })
  }
}

function withoutTransaction(registration: Registration): Registration {
  const { alias } = registration
  return { ...registration, joined: [], alias: alias && { ...alias, sequences: {} } }
}
