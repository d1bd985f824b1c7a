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
  /** Whether the log has the commit of the transaction. */
  isCommitted(transaction: TransactionId): boolean
  /** Queries the coordinator. The response may be lost. */
  ask(question: OutcomeQuery, answer: (verdict: Verdict) => void): void
}

export type WriteAnswer =
  | 'written'
  /** An earlier transaction of the producer must end first. */
  | 'busy'
  /** The transaction has ended. */
  | 'fenced'

interface OpenTransaction {
  readonly producerEpoch: number
  readonly sinceMs: number
  askAtMs: number
  readonly written: Set<SimTransaction>
}

interface ProducerState {
  /** The lowest epoch that is still accepted. */
  producerEpoch: number
  open: OpenTransaction | null
}

const ASK_AFTER_MS = 5000
const ASK_EVERY_MS = 10_000
const ANSWER_MS = 1000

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

  write(transaction: SimTransaction): WriteAnswer {
    const { producerId, producerEpoch } = transaction.id
    const state = this.#producers.get(producerId) ?? { producerEpoch, open: null }
    this.#producers.set(producerId, state)
    if (producerEpoch < state.producerEpoch) return 'fenced'
    if (state.open !== null && state.open.producerEpoch < producerEpoch) {
      this.#ask(producerId, state.open)
      return 'busy'
    }
    const { nowMs } = this.#world
    state.open ??= { producerEpoch, sinceMs: nowMs, askAtMs: nowMs + ASK_AFTER_MS, written: new Set() }
    state.producerEpoch = producerEpoch
    transaction.write(this.key)
    state.open.written.add(transaction)
    return 'written'
  }

  /** Handles a marker, which may be a duplicate. */
  end({ producerId, producerEpoch, outcome }: Marker): void {
    const state = this.#producers.get(producerId) ?? { producerEpoch: 0, open: null }
    this.#producers.set(producerId, state)
    if (producerEpoch <= state.producerEpoch) return
    const { open } = state
    const isOlder = open !== null && open.producerEpoch < producerEpoch - 1
    for (const transaction of open?.written ?? []) {
      transaction.end(this.key, isOlder ? 'abort' : outcome, this.#world.isCommitted(transaction.id))
    }
    state.open = null
    state.producerEpoch = producerEpoch
  }

  /** Queries the outcome of long-running open transactions. */
  tick(): void {
    for (const [producerId, { open }] of this.#producers) {
      if (open === null) continue
      const isDue = open.askAtMs <= this.#world.nowMs || this.#isAbandoned(open)
      if (isDue) this.#ask(producerId, open)
    }
  }

  /** @param healedMs the time at which faults stopped. */
  checkOpen(healedMs: number, graceMs: number): void {
    for (const { open } of this.#producers.values()) {
      for (const { name, timeoutMs } of open?.written ?? []) {
        const ageMs = this.#world.nowMs - Math.max(healedMs, open!.sinceMs)
        const isSoon = ageMs <= Math.max(timeoutMs, ASK_AFTER_MS) + graceMs
        invariant(isSoon, () => `${name} has been open at ${this.key} for ${ageMs} ms; its timeout is ${timeoutMs}`)
      }
    }
  }

  #ask(producerId: number, open: OpenTransaction): void {
    const { nowMs } = this.#world
    const transaction = { producerId, producerEpoch: open.producerEpoch }
    const question = { transaction, participant: this.participant, ageMs: nowMs - open.sinceMs }
    open.askAtMs = nowMs + ANSWER_MS
    this.#world.ask({ ...question, isAbandoned: this.#isAbandoned(open) }, (verdict) => {
      if (verdict.kind === 'ended') this.end(verdict.marker)
      else open.askAtMs = this.#world.nowMs + Math.min(verdict.timeLeftMs, ASK_EVERY_MS)
    })
  }

  /** A group knows when a member is gone. */
  #isAbandoned({ written }: OpenTransaction): boolean {
    return this.participant.kind === 'group' && [...written].some(({ isOrphaned }) => isOrphaned)
  }
}
