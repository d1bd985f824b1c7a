/** One transaction of a simulated client, its outcome at each participant, and its invariants. */
import { invariant } from '@stratalog/proto'
import type { Outcome, TransactionId } from '../transaction-types.ts'

export class SimTransaction {
  readonly id: TransactionId
  readonly timeoutMs: number
  /** Its client has died. */
  isOrphaned = false
  /** By key of the participant. */
  readonly #written = new Set<string>()
  readonly #ended = new Map<string, Outcome>()
  #answer: Outcome | null = null

  constructor(id: TransactionId, timeoutMs: number) {
    this.id = id
    this.timeoutMs = timeoutMs
  }

  get name(): string {
    return `${this.id.producerId}@${this.id.producerEpoch}`
  }

  /** Records that a participant accepted data of the transaction. */
  write(participant: string): void {
    invariant(!this.#ended.has(participant), () => `${participant} takes data of ${this.name} behind its marker`)
    this.#written.add(participant)
  }

  /** @param isDecided whether the log has the commit. */
  end(participant: string, outcome: Outcome, isDecided: boolean): void {
    const where = (): string => `${this.name} is ended with ${outcome} at ${participant}`
    invariant(outcome === 'abort' || isDecided, () => `${where()}, which is not committed to the log`)
    invariant(
      this.#answer === null || this.#answer === outcome,
      () => `${where()}; the client received ${this.#answer}`,
    )
    for (const [other, theirs] of this.#ended)
      invariant(theirs === outcome, () => `${where()}, with ${theirs} at ${other}`)
    this.#ended.set(participant, outcome)
  }

  /** The client learns the outcome. */
  answer(outcome: Outcome): void {
    const isSame = this.#answer === null || this.#answer === outcome
    invariant(isSame, () => `the client of ${this.name} receives ${outcome} after ${this.#answer}`)
    for (const [participant, theirs] of this.#ended) {
      invariant(
        theirs === outcome,
        () => `the client of ${this.name} receives ${outcome}, with ${theirs} at ${participant}`,
      )
    }
    this.#answer = outcome
  }

  /** Checks that the transaction has ended at every participant. */
  checkComplete(): void {
    for (const participant of this.#written) {
      invariant(this.#ended.has(participant), () => `${this.name} is still open at ${participant}`)
    }
  }
}
