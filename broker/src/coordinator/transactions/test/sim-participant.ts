/**
 * A simulated transaction participant: a partition or a group. It has at most one open transaction per producer, so a
 * marker ends everything that the producer has written since the previous marker.
 */
import { invariant } from '@stratalog/proto'
import type { OutcomeQuery, Verdict } from '../transaction-requests.ts'
import { type Marker, type Participant, participantKey, type TransactionId } from '../transaction-types.ts'
import type { SimTransaction } from './sim-transaction.ts'

export interface ParticipantWorld {
  readonly nowMs: number
  /** Whether the coordinator's log contains the transaction's commit. */
  isCommitted(transaction: TransactionId): boolean
  /** Queries the coordinator. The response may be lost. */
  queryOutcome(query: OutcomeQuery, onResponse: (verdict: Verdict) => void): void
}

export type WriteResult =
  | 'written'
  /** An earlier transaction of the producer must end first. */
  | 'busy'
  /** The transaction has ended. */
  | 'fenced'

interface OpenTransaction {
  readonly producerEpoch: number
  readonly sinceMs: number
  nextQueryAtMs: number
  readonly written: Set<SimTransaction>
}

interface ProducerState {
  /** The lowest epoch that is still accepted. */
  producerEpoch: number
  open: OpenTransaction | null
}

const FIRST_QUERY_AFTER_MS = 5000
const QUERY_INTERVAL_MS = 10_000
const QUERY_TIMEOUT_MS = 1000

export class SimParticipant {
  readonly participant: Participant
  readonly key: string
  readonly #world: ParticipantWorld
  readonly #producers = new Map<number, ProducerState>()

  constructor(participant: Participant, world: ParticipantWorld) {
    this.participant = participant
    this.key = participantKey(participant)
    this.#world = world
  }

  write(transaction: SimTransaction): WriteResult {
    const { producerId, producerEpoch } = transaction.id
    const state = this.#producers.get(producerId) ?? { producerEpoch, open: null }
    this.#producers.set(producerId, state)
    if (producerEpoch < state.producerEpoch) return 'fenced'
    if (state.open !== null && state.open.producerEpoch < producerEpoch) {
      this.#queryOutcome(producerId, state.open)
      return 'busy'
    }
    const { nowMs } = this.#world
    state.open ??= { producerEpoch, sinceMs: nowMs, nextQueryAtMs: nowMs + FIRST_QUERY_AFTER_MS, written: new Set() }
    state.producerEpoch = producerEpoch
    transaction.recordWrite(this.key)
    state.open.written.add(transaction)
    return 'written'
  }

  /** Handles a marker, which may be a duplicate. */
  end({ producerId, producerEpoch, outcome }: Marker): void {
    const state = this.#producers.get(producerId) ?? { producerEpoch: 0, open: null }
    this.#producers.set(producerId, state)
    if (producerEpoch <= state.producerEpoch) return
    const { open } = state
    const predatesMarkedTransaction = open !== null && open.producerEpoch < producerEpoch - 1
    for (const transaction of open?.written ?? []) {
      transaction.recordEnd(
        this.key,
        predatesMarkedTransaction ? 'abort' : outcome,
        this.#world.isCommitted(transaction.id),
      )
    }
    state.open = null
    state.producerEpoch = producerEpoch
  }

  /** Queries the outcome of long-running open transactions. */
  tick(): void {
    for (const [producerId, { open }] of this.#producers) {
      if (open === null) continue
      const isDue = open.nextQueryAtMs <= this.#world.nowMs || this.#isAbandoned(open)
      if (isDue) this.#queryOutcome(producerId, open)
    }
  }

  /**
   * Checks that no transaction stays open for more than `graceMs` beyond its timeout.
   * @param faultsEndedAtMs the time at which faults stopped.
   */
  checkOpen(faultsEndedAtMs: number, graceMs: number): void {
    for (const { open } of this.#producers.values()) {
      for (const { name, timeoutMs } of open?.written ?? []) {
        const ageMs = this.#world.nowMs - Math.max(faultsEndedAtMs, open!.sinceMs)
        const isWithinTimeout = ageMs <= Math.max(timeoutMs, FIRST_QUERY_AFTER_MS) + graceMs
        invariant(
          isWithinTimeout,
          () => `${name} has been open at ${this.key} for ${ageMs} ms; its timeout is ${timeoutMs}`,
        )
      }
    }
  }

  #queryOutcome(producerId: number, open: OpenTransaction): void {
    const { nowMs } = this.#world
    const transaction = { producerId, producerEpoch: open.producerEpoch }
    const query = { transaction, participant: this.participant, ageMs: nowMs - open.sinceMs }
    open.nextQueryAtMs = nowMs + QUERY_TIMEOUT_MS
    this.#world.queryOutcome({ ...query, isAbandoned: this.#isAbandoned(open) }, (verdict) => {
      if (verdict.kind === 'ended') this.end(verdict.marker)
      else open.nextQueryAtMs = this.#world.nowMs + Math.min(verdict.timeLeftMs, QUERY_INTERVAL_MS)
    })
  }

  /** Whether the transaction's client has died. Only a group can know that, because it tracks its members. */
  #isAbandoned({ written }: OpenTransaction): boolean {
    return this.participant.kind === 'group' && [...written].some(({ isOrphaned }) => isOrphaned)
  }
}
