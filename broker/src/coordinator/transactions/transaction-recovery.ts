/**
 * The transaction coordinator's handling of a recovery, which may have truncated the logs of participants and the
 * coordinator's own log. Every request is safe to repeat.
 *
 * - A transaction in progress may have lost acknowledged records, so it must not commit.
 * - A committed transaction may have lost its marker in a participant, which would then presume an abort.
 * - If this log was truncated, its producers may already have used later epochs. Reusing one would make a partition drop
 *   new batches as duplicates. These producers are *retired*: their epochs are used up, so clients get new ids.
 */
import type { Decisions } from './decisions.ts'
import type { Producer } from './producer.ts'
import type { ProducerTable } from './producer-table.ts'
import type { Change, TransactionConfig } from './transaction-requests.ts'
import {
  type Marker,
  markersOf,
  type Outcome,
  type Participant,
  participantKey,
  type TransactionId,
} from './transaction-types.ts'

/** A transaction at one of its participants. */
export interface Participation {
  readonly transaction: TransactionId
  readonly participant: Participant
}

/** The extent of a recovery, as it affects one coordinator. */
export interface RecoveryScope {
  /** Whether the coordinator's own log was recovered. */
  readonly isLogRecovered: boolean
  readonly isRecovered: (participant: Participant) => boolean
}

export interface KnownOutcome {
  readonly transactionalId: string | null
  /** Null if the log no longer shows it, because only a producer's last commit is stored. */
  readonly outcome: Outcome | null
}

export class TransactionRecovery {
  readonly #config: Pick<TransactionConfig, 'producerEpochMax' | 'producerCountMax'>
  readonly #table: ProducerTable
  readonly #decisions: Decisions
  /** Not durable. The transactions that had not ended in the log when this term began, as far as they are known. */
  readonly #undecided = new Map<string, Participation>()
  /** Not durable. The commits that a recovered participant had not confirmed. */
  readonly #interruptedCommits = new Map<string, Participation>()
  /**
   * Not durable. The transactions that were aborted in a group although they may have been committed. A recovered
   * group queries them before {@link prepare} can resend their commits.
   */
  readonly #lostMarkers = new Map<string, Participation>()

  constructor(
    config: Pick<TransactionConfig, 'producerEpochMax' | 'producerCountMax'>,
    table: ProducerTable,
    decisions: Decisions,
  ) {
    this.#config = config
    this.#table = table
    this.#decisions = decisions
  }

  /** Called for each producer in the log when the term begins. */
  onLoaded(producer: Producer): void {
    const { transaction, value } = producer
    producer.loadedEpoch = value.producerEpoch
    for (const participant of value.registration?.joined ?? []) this.#add(this.#undecided, { transaction, participant })
  }

  /** Called before a participant's query is handled. */
  onQuery(transaction: TransactionId, participant: Participant): void {
    const producer = this.#table.get(transaction.producerId)
    if (producer === undefined || this.#predatesTerm(transaction, producer)) {
      this.#add(this.#undecided, { transaction, participant })
    } else if (participant.kind === 'group' && producer.unconfirmedEpochOf(participant) !== transaction.producerEpoch) {
      if (this.outcomeOf(transaction).outcome !== 'abort') this.#add(this.#lostMarkers, { transaction, participant })
    }
  }

  /**
   * Aborts the transactions that may have lost records, and resends commits whose markers were lost. Must run while the
   * recovered data partitions have no leaders.
   * @param open the transactions that are open in the surviving logs.
   */
  prepare(scope: RecoveryScope, open: readonly Participation[], nowMs: number): Change<null> {
    const producerIds = new Set(open.map(({ transaction }) => transaction.producerId))
    return this.#changeProducers((producer) => {
      const { producerId } = producer
      const ownOpen = producerIds.has(producerId)
        ? open.filter((each) => each.transaction.producerId === producerId)
        : []
      const commitMarkers = this.#resendCommit(producer, ownOpen, nowMs)
      this.#noteInterruptedCommits(producer, scope)
      return [...commitMarkers, ...this.#retire(producer, scope), ...this.#interrupt(producer, scope)]
    })
  }

  /** The part of {@link prepare} that is still useful once the recovered partitions have leaders. */
  complete(scope: RecoveryScope): Change<null> {
    return this.#changeProducers((producer) => {
      this.#noteInterruptedCommits(producer, scope)
      return this.#retire(producer, scope)
    })
  }

  /** The commits that a recovered participant had not confirmed at the time of the recovery. */
  interruptedCommits({ isRecovered }: RecoveryScope): Participation[] {
    return [...this.#interruptedCommits.values()].filter(({ participant }) => isRecovered(participant))
  }

  /** The transactions that were aborted although their commit may be in the lost part of this log or of a group's. */
  presumedAborts({ isLogRecovered, isRecovered }: RecoveryScope): Participation[] {
    const undecided = isLogRecovered ? [...this.#undecided.values()] : []
    return [
      ...undecided.filter(({ transaction }) => this.outcomeOf(transaction).outcome !== 'commit'),
      ...[...this.#lostMarkers.values()].filter(({ participant }) => isRecovered(participant)),
    ]
  }

  /** The outcome of an ended transaction, according to this log. */
  outcomeOf({ producerId, producerEpoch }: TransactionId): KnownOutcome {
    const value = this.#table.get(producerId)?.value
    if (value === undefined) return { transactionalId: null, outcome: null }
    const transactionalId = value.registration?.transactionalId ?? null
    if (producerEpoch === value.committedEpoch) return { transactionalId, outcome: 'commit' }
    const isAborted = producerEpoch === value.abandonedEpoch || producerEpoch > (value.committedEpoch ?? -1)
    return { transactionalId, outcome: isAborted ? 'abort' : null }
  }

  #changeProducers(change: (producer: Producer) => readonly Marker[]): Change<null> {
    const changes = Array.from(this.#table.values(), (producer) => {
      const before = producer.value
      const markers = change(producer)
      // One record holds the whole state, so intermediate states are not written.
      return {
        markers,
        records: producer.value === before ? [] : [this.#table.currentStateRecord(producer.producerId)],
      }
    })
    return {
      records: changes.flatMap(({ records }) => records),
      markers: changes.flatMap(({ markers }) => markers),
      response: null,
      needsLeadershipCheck: true,
    }
  }

  /** Makes the producer's last commit unconfirmed again for the participants in which it is open. */
  #resendCommit(producer: Producer, open: readonly Participation[], nowMs: number): readonly Marker[] {
    const { producerId, value } = producer
    const { committedEpoch: producerEpoch } = value
    const participants = open
      .filter(({ transaction }) => transaction.producerEpoch === producerEpoch)
      .map(({ participant }) => participant)
      .filter((participant) => producer.unconfirmedEpochOf(participant) === null)
    if (producerEpoch === null || participants.length === 0) return []
    const unconfirmed = producer.unconfirmedCommits()
    const last = unconfirmed.find((each) => each.producerEpoch === producerEpoch)
    const commit = { producerEpoch, decidedAtMs: nowMs, participants: [...(last?.participants ?? []), ...participants] }
    producer.expectConfirmations([{ ...commit, participants }])
    this.#table.set(producerId, { ...value, commits: [...unconfirmed.filter((each) => each !== last), commit] })
    return markersOf({ producerId, producerEpoch }, 'commit', participants)
  }

  #noteInterruptedCommits(producer: Producer, { isRecovered }: RecoveryScope): void {
    for (const { producerEpoch, participants } of producer.unconfirmedCommits()) {
      const transaction = { producerId: producer.producerId, producerEpoch }
      for (const participant of participants.filter(isRecovered)) {
        this.#add(this.#interruptedCommits, { transaction, participant })
      }
    }
  }

  /**
   * Aborts the producer's current transaction if it may involve a recovered participant. Only a producer with a
   * transactional id reports its participants before it commits, so every other producer is affected.
   */
  #interrupt(producer: Producer, { isRecovered }: RecoveryScope): readonly Marker[] {
    const { registration } = producer.value
    const isAffected = registration === null ? !producer.isInterrupted : registration.joined.some(isRecovered)
    if (!isAffected || this.#decisions.isExhausted(producer)) return []
    producer.isInterrupted = true
    return this.#decisions.abandon(producer).markers
  }

  #retire(producer: Producer, { isLogRecovered }: RecoveryScope): readonly Marker[] {
    if (!isLogRecovered || producer.loadedEpoch === null || producer.value.successorId !== null) return []
    const isExhausted = this.#decisions.isExhausted(producer)
    if (isExhausted && !producer.value.registration?.alias) return []
    const markers = isExhausted ? [] : this.#decisions.abandon(producer).markers
    const { producerId, value } = producer
    const producerEpoch = this.#config.producerEpochMax + 1
    const fence = { firstEpoch: producerEpoch, alias: null, renewedFrom: null }
    const registration = value.registration && { ...value.registration, ...fence }
    this.#table.set(producerId, { ...value, producerEpoch, registration })
    return markers
  }

  /** Whether the transaction began before this term, and the log had no outcome for it then. */
  #predatesTerm(transaction: TransactionId, producer: Producer): boolean {
    const { loadedEpoch } = producer
    if (loadedEpoch === null || transaction.producerEpoch < loadedEpoch) return false
    if (transaction.producerEpoch === loadedEpoch) return true
    return this.#decisions.isExhausted(producer) || this.#decisions.isEpochAhead(transaction, producer)
  }

  #add(participations: Map<string, Participation>, participation: Participation): void {
    const { transaction, participant } = participation
    if (participations.size >= this.#config.producerCountMax) return
    const key = `${transaction.producerId} ${transaction.producerEpoch} ${participantKey(participant)}`
    participations.set(key, participation)
  }
}
