/**
 * The transaction coordinator's state machine for one `__transaction_state` partition. It holds that partition's
 * producers and the outcomes of their transactions.
 *
 * This is two-phase commit with presumed abort. The coordinator does not know when a transaction begins: the producer
 * lists the participants (partitions and groups) at the end, once each participant has received all its data. If the
 * producer does not end a transaction in time, it is aborted when a participant queries it.
 *
 * On a follower, only committed records are applied. The leader validates each request, applies its records
 * immediately, and returns them with the response and the markers, which are sent once the records commit. If the
 * commit fails or leadership is lost, the owner discards the shard and rebuilds it from the committed log.
 *
 * A broker may have lost leadership without knowing it. The outcomes in its log remain valid, so it may still report
 * them. But the new leader's log may have more records. So a response that depends on the absence of a record is sent
 * only after a no-op record has committed, which succeeds only on the current leader.
 */
import { invariant, isStratalogError, StratalogError } from '@stratalog/proto'
import { Decisions } from './decisions.ts'
import { ProducerTable } from './producer-table.ts'
import { RegisteredProducers } from './registered-producers.ts'
import { notOpenError, ownedByAnotherError, unknownTransactionError } from './transaction-errors.ts'
import { checkInit, checkParticipants, checkTransaction, makeRoom } from './transaction-limits.ts'
import type { TransactionRecord } from './transaction-records.ts'
import { TransactionRecovery } from './transaction-recovery.ts'
import type {
  Change,
  EndRequest,
  EndResponse,
  InitRequest,
  OutcomeQuery,
  Result,
  TransactionConfig,
  TransactionSummary,
  Verdict,
} from './transaction-requests.ts'
import {
  distinctParticipants,
  type EndCounts,
  type Marker,
  markersOf,
  type Outcome,
  type Participant,
  type TransactionId,
} from './transaction-types.ts'
import { TransactionV1Clients } from './transaction-v1-clients.ts'

export class TransactionShard {
  /** The producers with a `transactional.id`. */
  readonly registered: RegisteredProducers
  /** The registered producers whose clients keep one epoch for all transactions. */
  readonly v1Clients: TransactionV1Clients
  readonly recovery: TransactionRecovery
  /** Whether the log has a transactional id without its times. The owner resets it once it has rewritten them. */
  lacksStoredTimes = false
  readonly #config: TransactionConfig
  readonly #table: ProducerTable
  readonly #decisions: Decisions
  #isLeading = false

  constructor(config: TransactionConfig) {
    this.#config = config
    this.#table = new ProducerTable(config)
    this.#decisions = new Decisions(config, this.#table)
    this.registered = new RegisteredProducers(config, this.#table, this.#decisions)
    this.v1Clients = new TransactionV1Clients(this.#table, this.#decisions)
    this.recovery = new TransactionRecovery(config, this.#table, this.#decisions)
  }

  /** Estimated size of all live records in bytes. */
  get stateBytes(): number {
    return this.#table.stateBytes
  }

  /** Applies a committed record while the log is replayed. A leader applies its own records when it creates them. */
  apply({ producerId, value, times }: TransactionRecord): void {
    invariant(
      !this.#isLeading,
      'apply() must not be called on a leader, which applies its records when it creates them',
    )
    this.#table.set(producerId, value)
    if (value !== null) this.#table.get(producerId)!.storedTimes = times ?? null
  }

  /**
   * Adds the times to a record that is about to be stored, so that the next leader continues them.
   * @param dateOffsetMs how far the date is ahead of the times that this shard is given.
   */
  withTimes(record: TransactionRecord, dateOffsetMs: number): TransactionRecord {
    const producer = this.#table.get(record.producerId)
    if (producer === undefined || !record.value?.registration) return record
    const dateOf = (atMs: number): number => Math.max(0, Math.round(atMs + dateOffsetMs))
    const { usedAtMs, knownParticipants } = producer
    return {
      ...record,
      times: { usedAtMs: dateOf(usedAtMs), openedAtMs: knownParticipants && dateOf(knownParticipants.sinceMs) },
    }
  }

  producerIds(): number[] {
    return Array.from(this.#table.values(), ({ producerId }) => producerId)
  }

  /** The records that restore the producer's current state; empty if the producer was removed. */
  recordsOf(producerId: number): readonly TransactionRecord[] {
    return this.#table.get(producerId) === undefined ? [] : [this.#table.currentStateRecord(producerId)]
  }

  /**
   * Starts serving requests, after all committed records are applied.
   * @param expiryOffsetMs how far the cluster's expiry time is ahead of `nowMs`.
   * @returns the unconfirmed markers, to be sent immediately.
   */
  becomeLeader(nowMs: number, expiryOffsetMs = 0): readonly Marker[] {
    invariant(!this.#isLeading, 'the shard is already the leader')
    this.#isLeading = true
    const markers: Marker[] = []
    const timeOf = (dateMs?: number | null): number =>
      Math.min(nowMs, (dateMs ?? Number.POSITIVE_INFINITY) - expiryOffsetMs)
    for (const producer of this.#table.values()) {
      const { producerId, value, storedTimes } = producer
      producer.storedTimes = null
      if (storedTimes === null && value.registration !== null) this.lacksStoredTimes = true
      const openedAtMs = timeOf(storedTimes?.openedAtMs)
      for (const participant of value.registration?.joined ?? []) producer.addParticipant(participant, openedAtMs)
      this.recovery.onLoaded(producer)
      this.#table.startExpiry(producer, timeOf(storedTimes?.usedAtMs))
      producer.expectConfirmations(value.commits)
      for (const { producerEpoch, participants } of value.commits) {
        for (const marker of markersOf({ producerId, producerEpoch }, 'commit', participants)) markers.push(marker)
      }
    }
    return markers
  }

  /**
   * Marks a principal's current producers as exited, so that their open transactions are aborted without waiting for
   * the timeout.
   */
  markProducersExited(principal: string): void {
    for (const producer of this.#table.values()) if (producer.value.principal === principal) producer.isDead = true
  }

  /** The number of unused ids left from {@link addFreshIds}. */
  get freshIdCount(): number {
    return this.#table.freshIdCount
  }

  /** Adds unused producer ids of this partition, for `init` and for producers that have used up their epochs. */
  addFreshIds(producerIds: readonly number[]): void {
    this.#table.addFreshIds(producerIds)
  }

  /**
   * Creates producers, each of which runs one transaction at a time. Errors: INVALID_REQUEST,
   * INVALID_TRANSACTION_TIMEOUT, OVERLOADED, and COORDINATOR_LOAD_IN_PROGRESS if there are too few unused ids.
   */
  init(request: InitRequest, nowMs: number): Result<readonly TransactionId[]> {
    const { principal, count } = request
    const error = checkInit(request, this.#config)
    if (error !== null) return error
    const evicted = makeRoom(this.#table, count, this.#config)
    if (isStratalogError(evicted)) return evicted
    const timeoutMs = request.timeoutMs || this.#config.timeoutDefaultMs
    const producers = Array.from({ length: count }, () => this.#table.create({ principal, timeoutMs }, nowMs))
    return {
      records: [...evicted, ...producers.map(({ producerId }) => this.#table.currentStateRecord(producerId))],
      response: producers.map(({ transaction }) => transaction),
      markers: [],
    }
  }

  /**
   * Commits or aborts a transaction. Safe to retry: a transaction has one outcome.
   *
   * Errors: INVALID_REQUEST, INVALID_GROUP_ID, TRANSACTIONAL_ID_AUTHORIZATION_FAILED, PRODUCER_FENCED,
   * CONCURRENT_TRANSACTIONS while a participant has not confirmed an earlier commit. Errors that accompany a state
   * change are returned in the response.
   */
  end(request: EndRequest, nowMs: number): Result<EndResponse> {
    const { transaction, principal } = request
    const error = checkTransaction(transaction) ?? checkParticipants(request.participants)
    if (error !== null) return error
    const producer = this.#table.get(transaction.producerId)
    if (producer !== undefined && (producer.value.principal !== principal || producer.value.registration !== null)) {
      return ownedByAnotherError(transaction)
    }
    if (producer === undefined || this.#decisions.isEpochAhead(transaction, producer)) {
      const response = { error: unknownTransactionError(transaction), next: null }
      return { records: [this.#table.currentStateRecord(transaction.producerId)], response, markers: [] }
    }
    this.#table.touch(producer, nowMs)
    if (transaction.producerEpoch < producer.value.producerEpoch) {
      return this.#decisions.respondToRetry(producer, request, nowMs)
    }
    const participants = distinctParticipants(request.participants)
    if (request.mayLackRecords) {
      for (const participant of participants) producer.addParticipant(participant, nowMs)
      const aborted = { ...this.#decisions.abandon(producer), error: new StratalogError('TRANSACTION_ABORTED') }
      return this.#decisions.respond(producer, aborted, nowMs)
    }
    return this.#decisions.end(producer, { ...request, participants }, nowMs)
  }

  /**
   * Handles a participant's query about a transaction. The transaction is aborted if it has timed out or its producer
   * is gone. If the participant has not confirmed an earlier commit of the producer, that commit is returned instead.
   */
  queryOutcome({ transaction, participant, ageMs, isAbandoned }: OutcomeQuery, nowMs: number): Change<Verdict> {
    const { producerId, producerEpoch } = transaction
    const producer = this.#table.get(producerId)
    this.recovery.onQuery(transaction, participant)
    const unconfirmedEpoch = producer?.unconfirmedEpochOf(participant) ?? null
    if (unconfirmedEpoch !== null && unconfirmedEpoch < producerEpoch) {
      // Report the earlier commit first. The later transaction's marker would make the participant abort that one.
      return endedVerdict({ producerId, producerEpoch: unconfirmedEpoch }, 'commit', participant, [])
    }
    if (producer === undefined || this.#decisions.isEpochAhead(transaction, producer)) {
      return endedVerdict(transaction, 'abort', participant, [this.#table.currentStateRecord(producerId)])
    }
    if (producerEpoch < producer.value.producerEpoch) {
      const isCommitted = producer.unconfirmedEpochOf(participant) === producerEpoch
      return endedVerdict(transaction, isCommitted ? 'commit' : 'abort', participant, [])
    }
    this.#table.touch(producer, nowMs)
    const timeLeftMs =
      isAbandoned || producer.isDead ? 0 : Math.min(producer.value.timeoutMs - ageMs, producer.timeoutAtMs - nowMs)
    if (timeLeftMs > 0) {
      producer.addParticipant(participant, nowMs - ageMs)
      this.#table.schedule(producer)
      return { records: [], response: { kind: 'open', timeLeftMs }, markers: [] }
    }
    const { records, markers } = this.#decisions.abandon(producer)
    return { ...endedVerdict(transaction, 'abort', participant, records), markers }
  }

  /** Called when a participant has committed the marker to its log, already had it, or was deleted. */
  onMarkerWritten({ producerId, producerEpoch, participant }: Omit<Marker, 'outcome'>): Change<null> {
    const producer = this.#table.get(producerId)
    const marker = producer?.confirm(participant, producerEpoch - 1) ?? null
    const records = producer?.isNewlyConfirmed(producerEpoch - 1)
      ? [this.#table.set(producerId, { ...producer.value, commits: producer.unconfirmedCommits() })]
      : []
    return { records, response: null, markers: marker === null ? [] : [marker] }
  }

  /**
   * Aborts a transaction that its producer has not ended. Safe to retry.
   *
   * Errors: INVALID_REQUEST, UNKNOWN_PRODUCER_ID; INVALID_TXN_STATE if it is committed, or is neither open nor the most
   * recent one.
   */
  abort(transaction: TransactionId): Result<null> {
    const error = checkTransaction(transaction)
    if (error !== null) return error
    const producer = this.#table.get(transaction.producerId)
    if (producer === undefined || this.#decisions.isEpochAhead(transaction, producer))
      return unknownTransactionError(transaction)
    const { committedEpoch, producerEpoch } = producer.value
    if (transaction.producerEpoch === producerEpoch) return { ...this.#decisions.abandon(producer), response: null }
    if (transaction.producerEpoch === committedEpoch) return notOpenError(transaction, 'is committed')
    if (transaction.producerEpoch === producerEpoch - 1) return { records: [], response: null, markers: [] }
    return notOpenError(transaction, `is too old to abort; the next epoch is ${producerEpoch}`)
  }

  /** Lists open transactions that a participant has queried, and commits that are not fully confirmed. Leader only. */
  list(nowMs: number): readonly TransactionSummary[] {
    return Array.from(this.#table.values()).flatMap((producer) => producer.summaries(nowMs))
  }

  /** Returns the numbers of transactions that were ended since the last call. */
  takeEndCounts(): EndCounts {
    return this.#decisions.takeEndCounts()
  }

  /** The earliest time at which `tick` may have work to do; null if there is no deadline. */
  nextDeadlineMs(): number | null {
    return this.#table.nextDeadlineMs
  }

  /** Aborts timed-out transactions that participants have joined, and removes idle producers. */
  tick(nowMs: number): Change<null> {
    const records: TransactionRecord[] = []
    const markers: Marker[] = []
    for (const producer of this.#table.takeDue(nowMs)) {
      if (producer.timeoutAtMs <= nowMs) {
        const abortChange = this.#decisions.abandon(producer)
        records.push(...abortChange.records)
        markers.push(...abortChange.markers)
        this.#table.schedule(producer)
      } else if (!producer.isIdle) {
        this.#table.startExpiry(producer, nowMs)
      } else records.push(this.#table.set(producer.producerId, null))
    }
    return { records, response: null, markers }
  }

  /** For tests. */
  checkInvariants(): void {
    this.#table.checkInvariants()
  }
}

function endedVerdict(
  transaction: TransactionId,
  outcome: Outcome,
  participant: Participant,
  records: readonly TransactionRecord[],
): Change<Verdict> {
  const [marker] = markersOf(transaction, outcome, [participant])
  return { records, response: { kind: 'ended', marker: marker! }, markers: [] }
}
