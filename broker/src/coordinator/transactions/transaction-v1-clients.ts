/**
 * Supports pre-KIP-890 clients with a `transactional.id`, which keep their producer id and epoch across transactions.
 *
 * ```
 *  client:  producer 7, epoch 2 │ sequences 0, 1, 2 │ end │ sequences 3, 4 │ end
 *  broker:  producer 7          │ epoch 2: 0, 1, 2  │     │ epoch 3: 0, 1  │
 * ```
 * The broker translates their requests so that each transaction still has its own epoch, and a late request cannot join
 * the next transaction. The id and epoch that the client sees are called its *alias*. These clients add participants
 * (partitions and groups) to a transaction before they write to them.
 *
 * Their requests do not identify a transaction, so each request is applied to the open transaction. That is safe only
 * on a broker whose leadership is confirmed, and the caller must filter out late commit and abort requests.
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { Decisions } from './decisions.ts'
import { checkJoinable, join, type RegisteredProducer } from './joining.ts'
import type { ProducerTable } from './producer-table.ts'
import {
  fencedByNewClientError,
  notOpenError,
  producerFencedError,
  unknownTransactionError,
} from './transaction-errors.ts'
import { checkTransaction } from './transaction-limits.ts'
import type {
  AddParticipantsRequest,
  RegisteredEndRequest,
  Result,
  TranslateRequest,
  Translation,
} from './transaction-requests.ts'
import { participantKey, type TransactionId } from './transaction-types.ts'

export class TransactionV1Clients {
  readonly #table: ProducerTable
  readonly #decisions: Decisions

  constructor(table: ProducerTable, decisions: Decisions) {
    this.#table = table
    this.#decisions = decisions
  }

  /**
   * Adds participants to the open transaction, or begins one. Fails as `RegisteredProducers.join` does, or with
   * COORDINATOR_LOAD_IN_PROGRESS.
   */
  join(
    { transactionalId, transaction, participants }: AddParticipantsRequest,
    nowMs: number,
  ): Result<StratalogError | null> {
    const error = checkTransaction(transaction)
    if (error !== null) return error
    const producer = this.#find(transactionalId, transaction)
    if (producer instanceof StratalogError) return this.#decisions.rejectAfterCommit(transaction, producer)
    const joinError = checkJoinable(producer, participants)
    if (joinError !== null) return joinError
    const alias = producer.value.registration.alias ?? { ...transaction, sequences: {} }
    if (!this.#decisions.isExhausted(producer)) {
      return { ...join(this.#table, producer, participants, alias, nowMs), needsLeadershipCheck: true }
    }
    if (this.#table.freshIdCount === 0) return new StratalogError('COORDINATOR_LOAD_IN_PROGRESS')
    const { successor, records } = this.#decisions.createSuccessor(producer, nowMs)
    const joined = join(this.#table, successor as RegisteredProducer, participants, alias, nowMs)
    return { ...joined, records: [...records, ...joined.records] }
  }

  /**
   * Translates a client's write. Returns the id of the open transaction, and the sequence number that the client gave
   * to the transaction's first record in this participant.
   *
   * Errors in the response: PRODUCER_FENCED, UNKNOWN_PRODUCER_ID; INVALID_TXN_STATE for a participant that has not
   * joined.
   */
  translate(
    { transactionalId, transaction, participant, baseSequence }: TranslateRequest,
    nowMs: number,
  ): Result<Translation | StratalogError> {
    const error = checkTransaction(transaction)
    if (error !== null) return error
    const producer = this.#find(transactionalId, transaction)
    if (producer instanceof StratalogError) return this.#decisions.rejectAfterCommit(transaction, producer)
    this.#table.touch(producer, nowMs)
    const { producerId, value } = producer
    const { joined, alias } = value.registration
    const key = participantKey(participant)
    if (alias === null || !joined.some((each) => participantKey(each) === key)) {
      return this.#decisions.rejectAfterCommit(transaction, notOpenError(transaction, `does not include ${key}`))
    }
    const firstSequence = alias.sequences[key]
    const translation = { transaction: producer.transaction, firstSequence: firstSequence ?? baseSequence }
    if (firstSequence !== undefined || participant.kind === 'group') {
      return { records: [], response: translation, markers: [], needsLeadershipCheck: true }
    }
    const registration = {
      ...value.registration,
      alias: { ...alias, sequences: { ...alias.sequences, [key]: baseSequence } },
    }
    return { records: [this.#table.set(producerId, { ...value, registration })], response: translation, markers: [] }
  }

  /**
   * Ends the open transaction, or repeats the previous response if there is none.
   *
   * Errors: CONCURRENT_TRANSACTIONS. Errors in the response: PRODUCER_FENCED, UNKNOWN_PRODUCER_ID, INVALID_TXN_STATE.
   */
  end({ transactionalId, transaction, outcome }: RegisteredEndRequest, nowMs: number): Result<StratalogError | null> {
    const error = checkTransaction(transaction)
    if (error !== null) return error
    const producer = this.#find(transactionalId, transaction)
    if (producer instanceof StratalogError) return this.#decisions.rejectAfterCommit(transaction, producer)
    this.#table.touch(producer, nowMs)
    const { producerEpoch, committedEpoch, registration } = producer.value
    const { joined, alias } = registration
    if (joined.length === 0) {
      const lastOutcome = producerEpoch - 1 === committedEpoch ? 'commit' : 'abort'
      if (alias !== null && outcome === lastOutcome)
        return { records: [], response: null, markers: [], needsLeadershipCheck: true }
      return this.#decisions.rejectAfterCommit(
        transaction,
        notOpenError(transaction, 'has not begun, or ended with the other outcome'),
      )
    }
    const decision = this.#decisions.decide(producer, { transaction, outcome, participants: joined }, nowMs)
    return isStratalogError(decision) ? decision : { ...decision, response: null }
  }

  /**
   * Finds the producer of a request. Errors: UNKNOWN_PRODUCER_ID; PRODUCER_FENCED if the client's id or epoch is stale,
   * or if the last transaction was aborted without the client's request.
   */
  #find(transactionalId: string, transaction: TransactionId): RegisteredProducer | StratalogError {
    const producer = this.#table.getByTransactionalId(transactionalId) as RegisteredProducer | undefined
    if (producer === undefined) return unknownTransactionError(transaction)
    const { registration, abandonedEpoch, producerEpoch } = producer.value
    const { producerId, producerEpoch: clientEpoch } = registration.alias ?? producer.transaction
    if (transaction.producerId !== producerId || transaction.producerEpoch !== clientEpoch) {
      // The request may carry an earlier producer id of this transactional id, replaced when its epochs ran out.
      const owner = this.#table.get(transaction.producerId)?.value.registration?.transactionalId
      const belongsToTransactionalId = transaction.producerId === producerId || owner === transactionalId
      return belongsToTransactionalId
        ? fencedByNewClientError(transaction, transactionalId)
        : unknownTransactionError(transaction)
    }
    const isAbandoned = registration.alias !== null && abandonedEpoch === producerEpoch - 1
    return isAbandoned ? producerFencedError(transaction, producerEpoch) : producer
  }
}
