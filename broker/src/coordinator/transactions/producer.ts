/**
 * A producer of transactions: its state as the log has it, and what only the leader of the partition knows.
 *
 * Changed only by its TransactionShard.
 */
import type { Timed } from '../consumer-groups/deadline-queue.ts'
import { checkParticipants } from './transaction-limits.ts'
import type { Commit, ProducerValue } from './transaction-records.ts'
import type { TransactionSummary } from './transaction-requests.ts'
import { type Marker, markersOf, type Participant, participantKey, type TransactionId } from './transaction-types.ts'

/** A commit that a participant has not confirmed. */
interface Unconfirmed {
  readonly producerEpoch: number
  /** The marker of a later transaction. */
  nextMarker: Marker | null
}

/** The participants that have queried or joined the open transaction. */
export interface Reports {
  /** When the transaction began, as far as is known. */
  sinceMs: number
  readonly participants: Map<string, Participant>
}

export class Producer implements Timed {
  readonly producerId: number
  value: ProducerValue
  /** When the producer expires unless it is used again. Leader only. */
  expiresAtMs: number = Number.POSITIVE_INFINITY
  /** Null until a participant has queried or joined. Leader only. */
  reports: Reports | null = null
  /** Its process is known to have exited. Leader only. */
  isDead = false
  /** By key of the participant. Null = none. Leader only. */
  #unconfirmed: Map<string, Unconfirmed> | null = null

  constructor(producerId: number, value: ProducerValue) {
    this.producerId = producerId
    this.value = value
  }

  /** The transaction that it may begin, or has open. */
  get transaction(): TransactionId {
    return { producerId: this.producerId, producerEpoch: this.value.producerEpoch }
  }

  /** When the open transaction is aborted; Infinity = never, or when a participant asks. */
  get timeoutAtMs(): number {
    const { registration, timeoutMs } = this.value
    if (this.reports === null || registration === null || registration.joined.length === 0)
      return Number.POSITIVE_INFINITY
    return this.reports.sinceMs + timeoutMs
  }

  get deadlineMs(): number {
    return Math.min(this.expiresAtMs, this.timeoutAtMs)
  }

  /** All participants of these commits are to confirm them. */
  expect(commits: readonly Commit[]): void {
    for (const { producerEpoch, participants } of commits) {
      this.#unconfirmed ??= new Map()
      for (const participant of participants) {
        this.#unconfirmed.set(participantKey(participant), { producerEpoch, nextMarker: null })
      }
    }
  }

  /** Epoch of the commit that the participant has not confirmed; null = none. */
  unconfirmedBy(participant: Participant): number | null {
    return this.#unconfirmed?.get(participantKey(participant))?.producerEpoch ?? null
  }

  /** @returns the marker that has waited for this, if there is one. */
  confirm(participant: Participant, producerEpoch: number): Marker | null {
    if (this.unconfirmedBy(participant) !== producerEpoch) return null
    const key = participantKey(participant)
    const { nextMarker } = this.#unconfirmed!.get(key)!
    this.#unconfirmed!.delete(key)
    return nextMarker
  }

  /** Whether all participants have confirmed a commit that the log has as unconfirmed. */
  isNewlyConfirmed(producerEpoch: number): boolean {
    for (const unconfirmed of this.#unconfirmed?.values() ?? []) {
      if (unconfirmed.producerEpoch === producerEpoch) return false
    }
    return this.value.commits.some((commit) => commit.producerEpoch === producerEpoch)
  }

  /** Whether one of them may not know of an earlier commit: the next marker would have it abort that. */
  mustWaitFor(participants: readonly Participant[]): boolean {
    if (participants.some((each) => this.unconfirmedBy(each) !== null)) return true
    const earlier = this.unconfirmedCommits().flatMap((commit) => commit.participants)
    return earlier.length > 0 && checkParticipants([...earlier, ...participants]) !== null
  }

  /** With the participants that have not confirmed them. */
  unconfirmedCommits(): readonly Commit[] {
    return this.value.commits.flatMap((commit) => {
      const participants = commit.participants.filter((each) => this.unconfirmedBy(each) === commit.producerEpoch)
      return participants.length === 0 ? [] : [{ ...commit, participants }]
    })
  }

  /** Participants that have not confirmed a commit get theirs afterwards: before, it would have them abort that. */
  abortMarkers(producerEpoch: number, participants: readonly Participant[]): readonly Marker[] {
    return markersOf({ producerId: this.producerId, producerEpoch }, 'abort', participants).filter((marker) => {
      const unconfirmed = this.#unconfirmed?.get(participantKey(marker.participant))
      if (unconfirmed !== undefined) unconfirmed.nextMarker = marker
      return unconfirmed === undefined
    })
  }

  report(participant: Participant, sinceMs: number): void {
    this.reports ??= { sinceMs, participants: new Map() }
    this.reports.sinceMs = Math.min(this.reports.sinceMs, sinceMs)
    this.reports.participants.set(participantKey(participant), participant)
  }

  summaries(nowMs: number): readonly TransactionSummary[] {
    const { producerId, transaction, reports } = this
    const summaries = this.unconfirmedCommits().map(
      ({ producerEpoch, decidedAtMs, participants }): TransactionSummary => {
        // The clock of another broker may have been ahead.
        const ageMs = Math.max(0, nowMs - decidedAtMs)
        return { transaction: { producerId, producerEpoch }, state: 'committing', ageMs, participants }
      },
    )
    if (reports === null) return summaries
    const participants = [...reports.participants.values()]
    return [...summaries, { transaction, state: 'open', ageMs: nowMs - reports.sinceMs, participants }]
  }
}
