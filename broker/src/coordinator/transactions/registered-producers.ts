/**
 * The transaction coordinator's handling of Kafka-protocol producers, which register with a `transactional.id`.
 *
 * ```
 *  register ─> epoch e ─> join, join, ... ─> end ─> epoch e + 1 ─> join ...
 *       └── another client registers: the open transaction is aborted, and epochs up to e are fenced
 * ```
 * A *participant* is a partition or consumer group that a transaction writes to. Participants must join before they
 * receive any data, because the end request does not list them. The coordinator therefore knows all participants. It
 * enforces the transaction timeout itself, instead of waiting for them to query the outcome.
 */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { Decisions } from './decisions.ts'
import { checkJoinable, join, type RegisteredProducer } from './joining.ts'
import type { Producer } from './producer.ts'
import type { ProducerTable } from './producer-table.ts'
import {
  fencedByNewClientError,
  notOpenError,
  producerFencedError,
  unknownTransactionError,
} from './transaction-errors.ts'
import { allocatingIdsError, checkRegisterRequest, checkTransaction, makeRoom } from './transaction-limits.ts'
import type {
  AddParticipantsRequest,
  Change,
  EndResponse,
  RegisteredEndRequest,
  RegisteredSummary,
  RegisterRequest,
  Result,
  TransactionConfig,
} from './transaction-requests.ts'
import type { TransactionId } from './transaction-types.ts'
import { isSameTransaction } from './transaction-types.ts'

/**
 * An error that is sent only after a committed record has confirmed this broker's leadership; see
 * {@link Decisions.rejectAfterCommit}.
 */
type ConfirmedRejection = StratalogError

export class RegisteredProducers {
  readonly #config: TransactionConfig
  readonly #table: ProducerTable
  readonly #decisions: Decisions

  constructor(config: TransactionConfig, table: ProducerTable, decisions: Decisions) {
    this.#config = config
    this.#table = table
    this.#decisions = decisions
  }

  /**
   * Registers or re-registers a producer, and aborts its open transaction. Safe to retry.
   *
   * Errors: INVALID_REQUEST, INVALID_TRANSACTION_TIMEOUT, OVERLOADED, COORDINATOR_LOAD_IN_PROGRESS.
   * Returned as the response: PRODUCER_FENCED.
   */
  register(request: RegisterRequest, nowMs: number): Result<TransactionId | ConfirmedRejection> {
    const { transactionalId, principal, timeoutMs, known } = request
    const error = checkRegisterRequest(request, this.#config)
    if (error !== null) return error
    const producer = this.#table.getByTransactionalId(transactionalId)
    if (producer === undefined) {
      const evicted = makeRoom(this.#table, 1, this.#config)
      if (isStratalogError(evicted)) return evicted
      const registration = { transactionalId, firstEpoch: 0, joined: [], alias: null, renewedFrom: null }
      const created = this.#table.create({ principal, timeoutMs, registration }, nowMs)
      return {
        records: [...evicted, this.#table.currentStateRecord(created.producerId)],
        response: created.transaction,
        markers: [],
      }
    }
    // Its epochs may run out.
    if (this.#table.freshIdCount === 0) return allocatingIdsError()
    const status = known === null ? 'new' : this.#statusOf(known, producer, transactionalId)
    if (status === 'fenced')
      return this.#decisions.rejectAfterCommit(known!, fencedByNewClientError(known!, transactionalId))
    this.#table.touch(producer, nowMs)
    const ended =
      status === 'behind'
        ? { records: [this.#table.currentStateRecord(producer.producerId)], markers: [] }
        : this.#renew(producer, request, status === 'new')
    const { records, response, markers } = this.#decisions.respond(producer, { ...ended, error: null }, nowMs)
    return {
      records,
      response: response.next ?? fencedByNewClientError(producer.transaction, transactionalId),
      markers,
    }
  }

  /**
   * Adds participants to the open transaction, or begins one. Safe to retry.
   *
   * Errors: INVALID_REQUEST, INVALID_GROUP_ID, CONCURRENT_TRANSACTIONS while a participant has not confirmed an earlier
   * commit. Returned as the response: PRODUCER_FENCED, UNKNOWN_PRODUCER_ID.
   */
  join(
    { transactionalId, transaction, participants }: AddParticipantsRequest,
    nowMs: number,
  ): Result<ConfirmedRejection | null> {
    const error = checkTransaction(transaction)
    if (error !== null) return error
    const producer = this.#find(transactionalId, transaction)
    if (producer instanceof StratalogError) return this.#decisions.rejectAfterCommit(transaction, producer)
    const { producerEpoch } = producer.value
    if (transaction.producerEpoch < producerEpoch) {
      return this.#decisions.rejectAfterCommit(transaction, producerFencedError(transaction, producerEpoch))
    }
    this.#table.touch(producer, nowMs)
    return checkJoinable(producer, participants) ?? join(this.#table, producer, participants, null, nowMs)
  }

  /**
   * Commits or aborts the transaction at the participants that joined. Safe to retry: a transaction has one outcome.
   *
   * Errors: INVALID_REQUEST, PRODUCER_FENCED, CONCURRENT_TRANSACTIONS. Returned in the response: TRANSACTION_ABORTED,
   * UNKNOWN_PRODUCER_ID, and INVALID_TXN_STATE for committing an empty or aborted transaction.
   */
  end({ transactionalId, transaction, outcome }: RegisteredEndRequest, nowMs: number): Result<EndResponse> {
    const error = checkTransaction(transaction)
    if (error !== null) return error
    const reject = (rejection: ConfirmedRejection): Change<EndResponse> => {
      return {
        ...this.#decisions.rejectAfterCommit(transaction, rejection),
        response: { error: rejection, next: null },
      }
    }
    const producer = this.#find(transactionalId, transaction)
    if (producer instanceof StratalogError) return reject(producer)
    this.#table.touch(producer, nowMs)
    const { producerEpoch, registration } = producer.value
    if (transaction.producerEpoch < producerEpoch) {
      const result = this.#decisions.respondToRetry(producer, { transaction, outcome, participants: [] }, nowMs)
      const isPreviousEpoch = transaction.producerEpoch === producerEpoch - 1
      const hasOppositeOutcome = isPreviousEpoch && isStratalogError(result, 'PRODUCER_FENCED')
      return hasOppositeOutcome ? reject(notOpenError(transaction, 'ended with the other outcome')) : result
    }
    const { joined: participants } = registration
    if (outcome === 'commit' && participants.length === 0) return reject(notOpenError(transaction, 'has not begun'))
    return this.#decisions.end(producer, { transaction, outcome, participants }, nowMs)
  }

  /** Lists all registered producers, for admin tools. */
  list(nowMs: number): readonly RegisteredSummary[] {
    return Array.from(this.#table.values()).flatMap((producer) => {
      const { registration, successorId } = producer.value
      return registration === null || successorId !== null ? [] : [summaryOf(producer as RegisteredProducer, nowMs)]
    })
  }

  /** Describes one registered producer. Returns null for an unknown transactional id. */
  describe(transactionalId: string, nowMs: number): RegisteredSummary | null {
    const producer = this.#table.getByTransactionalId(transactionalId)
    return producer === undefined ? null : summaryOf(producer as RegisteredProducer, nowMs)
  }

  /** Errors: UNKNOWN_PRODUCER_ID, PRODUCER_FENCED. */
  #find(transactionalId: string, transaction: TransactionId): RegisteredProducer | StratalogError {
    const producer = this.#table.get(transaction.producerId)
    if (producer === undefined) return unknownTransactionError(transaction)
    const { registration } = producer.value
    if (registration?.transactionalId !== transactionalId) return unknownTransactionError(transaction)
    if (this.#decisions.isEpochAhead(transaction, producer)) return fencedByNewClientError(transaction, transactionalId)
    if (transaction.producerEpoch < registration.firstEpoch) return fencedByNewClientError(transaction, transactionalId)
    return producer as RegisteredProducer
  }

  /**
   * Classifies the producer id and epoch that a client reports (`known`). A client is `behind` if it has not received
   * the next epoch. That happens if the coordinator aborted its last transaction, or if this request is a retry.
   *
   * `alias` is the id and epoch that a pre-KIP-890 client keeps across transactions. `renewedFrom` is the alias with
   * which that client last requested a new epoch.
   */
  #statusOf(known: TransactionId, producer: Producer, transactionalId: string): 'current' | 'behind' | 'fenced' {
    const { alias, renewedFrom } = producer.value.registration!
    if (isSameTransaction(alias, known)) return 'current'
    if (isSameTransaction(renewedFrom, known)) return 'behind'
    const reported = this.#find(transactionalId, known)
    if (reported instanceof StratalogError) return 'fenced'
    const { producerEpoch, successorId } = reported.value
    if (reported === producer && known.producerEpoch === producerEpoch) return 'current'
    const isUnusedSuccessor = successorId === producer.producerId && producer.value.producerEpoch === 0
    return known.producerEpoch === producerEpoch - 1 && (reported === producer || isUnusedSuccessor)
      ? 'behind'
      : 'fenced'
  }

  /**
   * Registers an existing producer again, and aborts its open transaction.
   * @param isTakenOver whether a new client takes over the transactional id, which fences all earlier epochs.
   */
  #renew(
    producer: Producer,
    { transactionalId, principal, timeoutMs, known }: RegisterRequest,
    isTakenOver: boolean,
  ): Omit<Change<null>, 'response'> {
    const { producerId, value } = producer
    const areEpochsExhausted = this.#decisions.isExhausted(producer)
    const nextEpoch = areEpochsExhausted ? value.producerEpoch : value.producerEpoch + 1
    const firstEpoch = isTakenOver ? nextEpoch : value.registration!.firstEpoch
    const renewedFrom = known !== null && isSameTransaction(value.registration!.alias, known) ? known : null
    const registration = { transactionalId, firstEpoch, joined: [], alias: null, renewedFrom }
    // `abandonedEpoch` marks the last transaction that was aborted without its producer's request. It is cleared,
    // because no participant will query the transaction that ends here, and the next transaction is not aborted.
    const change = { principal, timeoutMs, registration, abandonedEpoch: null }
    if (!areEpochsExhausted) return this.#decisions.abandon(producer, change)
    return { records: [this.#table.set(producerId, { ...value, ...change })], markers: [] }
  }
}

function summaryOf(producer: RegisteredProducer, nowMs: number): RegisteredSummary {
  const { transaction, knownParticipants, value } = producer
  const { registration, timeoutMs } = value
  const { transactionalId, joined } = registration
  const unconfirmed = producer.unconfirmedCommits().flatMap(({ participants }) => participants)
  const isOpen = joined.length > 0
  return {
    transactionalId,
    transaction,
    timeoutMs,
    state: isOpen ? 'open' : unconfirmed.length > 0 ? 'committing' : lastStateOf(producer),
    ageMs: isOpen && knownParticipants !== null ? nowMs - knownParticipants.sinceMs : null,
    participants: isOpen ? joined : unconfirmed,
  }
}

function lastStateOf({ value }: RegisteredProducer): RegisteredSummary['state'] {
  const { producerEpoch, committedEpoch, registration } = value
  if (producerEpoch === registration.firstEpoch) return 'empty'
  return committedEpoch === producerEpoch - 1 ? 'committed' : 'aborted'
}
