/**
 * A transactional producer: its durable state, and the state that only its transaction coordinator keeps in memory.
 *
 * Changed only by its TransactionShard.
 */
import type { Timed } from '../consumer-groups/deadline-queue.ts'
import { checkParticipants } from './transaction-limits.ts'
import type { Commit, ProducerTimes, ProducerValue } from './transaction-records.ts'
import type { TransactionSummary } from './transaction-requests.ts'
import { type Marker, markersOf, type Participant, participantKey, type TransactionId } from './transaction-types.ts'

/** A commit that a participant has not confirmed. */
interface UnconfirmedCommit {
  readonly producerEpoch: number
  /** The marker of a later transaction, held back until this commit is confirmed. */
  nextMarker: Marker | null
}

/** The participants that have joined the open transaction or queried its outcome. */
export interface KnownParticipants {
  /** The earliest known start time of the transaction. */
  sinceMs: number
  readonly participants: Map<string, Participant>
}

export class Producer implements Timed {
  readonly producerId: number
  /** The durable state, as stored in the transaction log. */
  value: ProducerValue
  /** The times in the producer's last record, until this broker leads; null if it has none. */
  storedTimes: ProducerTimes | null = null
  /** Leader only. */
  usedAtMs = 0
  /** The time at which the producer expires unless it is used again. Leader only. */
  expiresAtMs: number = Number.POSITIVE_INFINITY
  /** The known participants of the open transaction; null until one has joined or queried. Leader only. */
  knownParticipants: KnownParticipants | null = null
  /** Whether the producer's process is known to have exited. Leader only. */
  isDead = false
  /** The producer's epoch when the term began; null if it was created during the term. Leader only. */
  loadedEpoch: number | null = null
  /** Whether a recovery has aborted its transaction, and the client has not learned of that yet. Leader only. */
  isInterrupted = false
  /** The commits that await confirmation, by participant key; null = none. Leader only. */
  #unconfirmed: Map<string, UnconfirmedCommit> | null = null

  constructor(producerId: number, value: ProducerValue) {
    this.producerId = producerId
    this.value = value
  }

  /** The producer's open or next transaction. */
  get transaction(): TransactionId {
    return { producerId: this.producerId, producerEpoch: this.value.producerEpoch }
  }

  /**
   * The time at which the open transaction times out. Infinity if there is no open transaction. Also Infinity if the
   * producer has no transactional id, because its transactions time out only when a participant queries them.
   */
  get timeoutAtMs(): number {
    const { registration, timeoutMs } = this.value
    if (this.knownParticipants === null || registration === null || registration.joined.length === 0)
      return Number.POSITIVE_INFINITY
    return this.knownParticipants.sinceMs + timeoutMs
  }

  /** Whether no transaction of a transactional id is open or unconfirmed. */
  get isIdle(): boolean {
    return this.value.commits.length === 0 && (this.value.registration?.joined.length ?? 0) === 0
  }

  get deadlineMs(): number {
    return Math.min(this.expiresAtMs, this.timeoutAtMs)
  }

  /** Starts waiting for every participant of these commits to confirm. */
  expectConfirmations(commits: readonly Commit[]): void {
    for (const { producerEpoch, participants } of commits) {
      this.#unconfirmed ??= new Map()
      for (const participant of participants) {
        this.#unconfirmed.set(participantKey(participant), { producerEpoch, nextMarker: null })
      }
    }
  }

  /** Epoch of the commit that the participant has not confirmed; null = none. */
  unconfirmedEpochOf(participant: Participant): number | null {
    return this.#unconfirmed?.get(participantKey(participant))?.producerEpoch ?? null
  }

  /**
   * Records that a participant has confirmed the commit with this epoch.
   * @returns the later marker that was held back until this confirmation, if any.
   */
  confirm(participant: Participant, producerEpoch: number): Marker | null {
    if (this.unconfirmedEpochOf(participant) !== producerEpoch) return null
    const key = participantKey(participant)
    const { nextMarker } = this.#unconfirmed!.get(key)!
    this.#unconfirmed!.delete(key)
    return nextMarker
  }

  /** Whether all participants have confirmed a commit that the log still lists as unconfirmed. */
  isNewlyConfirmed(producerEpoch: number): boolean {
    for (const unconfirmed of this.#unconfirmed?.values() ?? []) {
      if (unconfirmed.producerEpoch === producerEpoch) return false
    }
    return this.value.commits.some((commit) => commit.producerEpoch === producerEpoch)
  }

  /**
   * Whether a transaction with these participants must wait for earlier commits to be confirmed. There are two reasons:
   * - A participant has not confirmed a commit. A later marker would make it abort that earlier transaction.
   * - The unconfirmed and the new participants together exceed the limits on a transaction's participants.
   */
  mustWaitFor(participants: readonly Participant[]): boolean {
    if (participants.some((each) => this.unconfirmedEpochOf(each) !== null)) return true
    const earlier = this.unconfirmedCommits().flatMap((commit) => commit.participants)
    return earlier.length > 0 && checkParticipants([...earlier, ...participants]) !== null
  }

  /** The unconfirmed commits, each with the participants that have yet to confirm it. */
  unconfirmedCommits(): readonly Commit[] {
    return this.value.commits.flatMap((commit) => {
      const participants = commit.participants.filter((each) => this.unconfirmedEpochOf(each) === commit.producerEpoch)
      return participants.length === 0 ? [] : [{ ...commit, participants }]
    })
  }

  /**
   * The abort markers to send now. The marker for a participant with an unconfirmed commit is held back, because it
   * would make the participant abort that commit.
   */
  abortMarkers(producerEpoch: number, participants: readonly Participant[]): readonly Marker[] {
    return markersOf({ producerId: this.producerId, producerEpoch }, 'abort', participants).filter((marker) => {
      const unconfirmed = this.#unconfirmed?.get(participantKey(marker.participant))
      if (unconfirmed !== undefined) unconfirmed.nextMarker = marker
      return unconfirmed === undefined
    })
  }

  addParticipant(participant: Participant, sinceMs: number): void {
    this.knownParticipants ??= { sinceMs, participants: new Map() }
    this.knownParticipants.sinceMs = Math.min(this.knownParticipants.sinceMs, sinceMs)
    this.knownParticipants.participants.set(participantKey(participant), participant)
  }

  summaries(nowMs: number): readonly TransactionSummary[] {
    const { producerId, transaction, knownParticipants } = this
    const name = this.value.registration && { transactionalId: this.value.registration.transactionalId }
    const summaries = this.unconfirmedCommits().map(
      ({ producerEpoch, decidedAtMs, participants }): TransactionSummary => {
        // `decidedAtMs` may lie in the future, if it was set by another broker whose clock was ahead.
        const ageMs = Math.max(0, nowMs - decidedAtMs)
        return { transaction: { producerId, producerEpoch }, ...name, state: 'committing', ageMs, participants }
      },
    )
    if (knownParticipants === null) return summaries
    const participants = [...knownParticipants.participants.values()]
    return [
      ...summaries,
      { transaction, ...name, state: 'open', ageMs: nowMs - knownParticipants.sinceMs, participants },
    ]
  }
}
