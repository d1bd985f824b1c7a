/** One transaction of a simulated client, its outcome at each participant, and its invariants. */
import { invariant } from '@stratalog/proto'
import type { Outcome, TransactionId } from '../transaction-types.ts'

export class SimTransaction {
  readonly id: TransactionId
  readonly timeoutMs: number
  /** Whether the transaction's client has crashed. */
  isOrphaned = false
  /** The keys of the participants that accepted data. */
  readonly #writtenParticipants = new Set<string>()
  readonly #outcomesByParticipant = new Map<string, Outcome>()
  #clientOutcome: Outcome | null = null

  constructor(id: TransactionId, timeoutMs: number) {
    this.id = id
    this.timeoutMs = timeoutMs
  }

  get name(): string {
    return `${this.id.producerId}@${this.id.producerEpoch}`
  }

  /** Records that a participant accepted data of the transaction. */
  recordWrite(participant: string): void {
    invariant(
      !this.#outcomesByParticipant.has(participant),
      () => `${participant} accepted data of ${this.name} after its marker`,
    )
    this.#writtenParticipants.add(participant)
  }

  /**
   * Records that a participant ended the transaction.
   * @param isCommitInLog whether the coordinator's log has the commit.
   */
  recordEnd(participant: string, outcome: Outcome, isCommitInLog: boolean): void {
    const where = (): string => `${this.name} is ended with ${outcome} at ${participant}`
    invariant(outcome === 'abort' || isCommitInLog, () => `${where()}, which is not committed to the log`)
    invariant(
      this.#clientOutcome === null || this.#clientOutcome === outcome,
      () => `${where()}; the client received ${this.#clientOutcome}`,
    )
    for (const [other, otherOutcome] of this.#outcomesByParticipant)
      invariant(otherOutcome === outcome, () => `${where()}, with ${otherOutcome} at ${other}`)
    this.#outcomesByParticipant.set(participant, outcome)
  }

  /** Records the outcome that the client received. */
  recordClientOutcome(outcome: Outcome): void {
    const isSame = this.#clientOutcome === null || this.#clientOutcome === outcome
    invariant(isSame, () => `the client of ${this.name} receives ${outcome} after ${this.#clientOutcome}`)
    for (const [participant, otherOutcome] of this.#outcomesByParticipant) {
      invariant(
        otherOutcome === outcome,
        () => `the client of ${this.name} receives ${outcome}, with ${otherOutcome} at ${participant}`,
      )
    }
    this.#clientOutcome = outcome
  }

  /** Checks that the transaction has ended at every participant. */
  checkComplete(): void {
    for (const participant of this.#writtenParticipants) {
      invariant(this.#outcomesByParticipant.has(participant), () => `${this.name} is still open at ${participant}`)
    }
  }
}
