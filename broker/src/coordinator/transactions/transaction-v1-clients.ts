/**
 * Supports pre-KIP-890 clients with a `transactional.id`, which keep their producer id and epoch across transactions.
 *
 * ```
 *  client:  producer 7, epoch 2 │ sequences 0, 1, 2 │ end │ sequences 3, 4 │ end
 *  broker:  producer 7          │ epoch 2: 0, 1, 2  │     │ epoch 3: 0, 1  │
 * ```
 * The broker translates their requests so that each transaction still has its own epoch, and a late request cannot join
 * the next transaction. These clients add participants before they write.
 *
 * Their requests do not identify a transaction, so each is applied to the open one. That is safe only on a broker whose
 * leadership is confirmed, and the caller must filter out late end requests.
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { Decisions } from './decisions.ts'
import { checkJoinable, join, type RegisteredProducer } from './joining.ts'
import type { ProducerTable } from './producer-table.ts'
import { fenced, fencedByNewClient, notOpen, unknownTransaction } from './transaction-errors.ts'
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
    const found = this.#find(transactionalId, transaction)
    if (found instanceof StratalogError) return this.#decisions.rejectAfterCommit(transaction, found)
    const joinError = checkJoinable(found, participants)
    if (joinError !== null) return joinError
    const alias = found.value.registration.alias ?? { ...transaction, sequences: {} }
    if (!this.#decisions.isExhausted(found)) {
      return { ...join(this.#table, found, participants, alias, nowMs), needsLeadershipCheck: true }
    }
    if (this.#table.freshIdCount === 0) return new StratalogError('COORDINATOR_LOAD_IN_PROGRESS')
    const { successor, records } = this.#decisions.createSuccessor(found, nowMs)
    const joined = join(this.#table, successor as RegisteredProducer, participants, alias, nowMs)
    return { ...joined, records: [...records, ...joined.records] }
  }

  /**
   * Translates a write to a participant: returns the id of the open transaction and the client's sequence number of its
   * first record there.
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
    const found = this.#find(transactionalId, transaction)
    if (found instanceof StratalogError) return this.#decisions.rejectAfterCommit(transaction, found)
    this.#table.touch(found, nowMs)
    const { producerId, value } = found
    const { joined, alias } = value.registration
    const key = participantKey(participant)
    if (alias === null || !joined.some((each) => participantKey(each) === key)) {
      return this.#decisions.rejectAfterCommit(transaction, notOpen(transaction, `does not include ${key}`))
    }
    const firstSequence = alias.sequences[key]
    const translation = { transaction: found.transaction, firstSequence: firstSequence ?? baseSequence }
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
   * Errors: CONCURRENT_TRANSACTIONS. Returned as the response: PRODUCER_FENCED, UNKNOWN_PRODUCER_ID, INVALID_TXN_STATE.
   */
  end({ transactionalId, transaction, outcome }: RegisteredEndRequest, nowMs: number): Result<StratalogError | null> {
    const error = checkTransaction(transaction)
    if (error !== null) return error
    const found = this.#find(transactionalId, transaction)
    if (found instanceof StratalogError) return this.#decisions.rejectAfterCommit(transaction, found)
    this.#table.touch(found, nowMs)
    const { producerEpoch, committedEpoch, registration } = found.value
    const { joined, alias } = registration
    if (joined.length === 0) {
      const lastOutcome = producerEpoch - 1 === committedEpoch ? 'commit' : 'abort'
      if (alias !== null && outcome === lastOutcome)
        return { records: [], response: null, markers: [], needsLeadershipCheck: true }
      return this.#decisions.rejectAfterCommit(
        transaction,
        notOpen(transaction, 'has not begun, or ended with the other outcome'),
      )
    }
    const decision = this.#decisions.decide(found, { transaction, outcome, participants: joined }, nowMs)
    return isStratalogError(decision) ? decision : { ...decision, response: null }
  }

  /**
   * Finds the producer of a request. Errors: UNKNOWN_PRODUCER_ID; PRODUCER_FENCED if the client's id or epoch is stale,
   * or if the last transaction was aborted without the client's request.
   */
  #find(transactionalId: string, transaction: TransactionId): RegisteredProducer | StratalogError {
    const producer = this.#table.registered(transactionalId) as RegisteredProducer | undefined
    if (producer === undefined) return unknownTransaction(transaction)
    const { registration, abandonedEpoch, producerEpoch } = producer.value
    const { producerId, producerEpoch: clientEpoch } = registration.alias ?? producer.transaction
    if (transaction.producerId !== producerId || transaction.producerEpoch !== clientEpoch) {
      // The transactional id may have had that producer id before its epochs were used up.
      const owner = this.#table.get(transaction.producerId)?.value.registration?.transactionalId
      const belongsToTransactionalId = transaction.producerId === producerId || owner === transactionalId
      return belongsToTransactionalId
        ? fencedByNewClient(transaction, transactionalId)
        : unknownTransaction(transaction)
    }
    const isAbandoned = registration.alias !== null && abandonedEpoch === producerEpoch - 1
    return isAbandoned ? fenced(transaction, producerEpoch) : producer
  }
}
