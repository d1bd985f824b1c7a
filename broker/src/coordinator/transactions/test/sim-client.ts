/**
 * A simulated client that runs transactions sequentially. It writes to some participants, waits, and ends the
 * transaction, sometimes listing a participant that received nothing. It may exceed the timeout, abort instead of
 * committing, or crash. Requests without a response are retried.
 */
import { StratalogError } from '@stratalog/proto'
import type { Random, Timeline } from 'raft-ts/testing'
import type { EndRequest, EndResponse, InitRequest } from '../transaction-requests.ts'
import type { Outcome, TransactionId } from '../transaction-types.ts'
import type { SimParticipant, WriteResult } from './sim-participant.ts'
import { assertRetriable, SimProcess } from './sim-process.ts'
import { SimTransaction } from './sim-transaction.ts'

export interface ClientWorld {
  readonly timeline: Timeline
  readonly random: Random
  readonly participants: readonly SimParticipant[]
  /** Whether clients may be slow or crash. */
  readonly isFaulty: boolean
  /** Whether the simulation is ending, so that clients begin no new transactions. */
  readonly isClosing: boolean
  /** The following requests may be lost, delayed or duplicated. */
  init(request: InitRequest, respond: (response: readonly TransactionId[] | StratalogError) => void): void
  write(participant: SimParticipant, transaction: SimTransaction, respond: (response: WriteResult) => void): void
  end(endRequest: EndRequest, respond: (response: EndResponse | StratalogError) => void): void
  onTransactionBegun(transaction: SimTransaction): void
}

/** After this long without a response the outcome is unknown, because the coordinator may have removed the producer. */
const UNKNOWN_AFTER_MS = 10_000

export class SimClient extends SimProcess {
  readonly #world: ClientWorld
  readonly #principal: string
  #nextTransactionId: TransactionId | null = null

  constructor(world: ClientWorld, principal: string) {
    super(world)
    this.#world = world
    this.#principal = principal
  }

  begin(): void {
    const { random, participants, isClosing, isFaulty } = this.#world
    if (this.isDead || isClosing) return
    if (this.#nextTransactionId === null) {
      this.#init()
      return
    }
    const transaction = new SimTransaction(this.#nextTransactionId, this.timeoutMs)
    this.transaction = transaction
    this.#world.onTransactionBegun(transaction)
    const shuffled = random.shuffled(participants)
    const chosen = shuffled.slice(0, random.between(0, participants.length))
    const listed = random.chance(0.1) ? shuffled.slice(0, chosen.length + 1) : chosen
    const unwritten = new Set(chosen)
    let isEnding = false
    const end = (outcome: Outcome): void => {
      if (isEnding) return
      isEnding = true
      this.#end(transaction, listed, outcome)
    }
    const endAfterDelay = (): void => {
      const isSlow = isFaulty && random.chance(0.05)
      this.after(isSlow ? random.below(12_000) : random.below(20), () => end(random.chance(0.1) ? 'abort' : 'commit'))
    }
    // The application's callback throws, possibly while batches are in flight.
    if (random.chance(0.1)) this.after(random.below(30), () => end('abort'))
    for (const participant of chosen) {
      this.retry<WriteResult>(
        () => !isEnding,
        (respond) => this.#world.write(participant, transaction, respond),
        (respond) => {
          if (respond === 'busy') return false
          if (respond === 'fenced') end('commit')
          unwritten.delete(participant)
          if (unwritten.size === 0) endAfterDelay()
          return true
        },
      )
    }
    if (chosen.length === 0) endAfterDelay()
  }

  #init(): void {
    const request = { principal: this.#principal, count: 1, timeoutMs: this.timeoutMs }
    this.retry<readonly TransactionId[] | StratalogError>(
      () => true,
      (respond) => this.#world.init(request, respond),
      (response) => {
        if (response instanceof StratalogError) return assertRetriable(response)
        this.#nextTransactionId = response[0]!
        this.begin()
        return true
      },
    )
  }

  #end(transaction: SimTransaction, participants: readonly SimParticipant[], outcome: Outcome): void {
    const { timeline } = this.#world
    const requestedAtMs = timeline.now
    const endRequest: EndRequest = {
      transaction: transaction.id,
      principal: this.#principal,
      outcome,
      participants: participants.map(({ participant }) => participant),
    }
    const finish = (next: TransactionId | null): true => {
      this.#nextTransactionId = next
      this.transaction = null
      this.after(this.#world.random.below(50), () => this.begin())
      return true
    }
    this.retry<EndResponse | StratalogError>(
      () => true,
      (respond) => this.#world.end(endRequest, respond),
      (response) => {
        if (response instanceof StratalogError) {
          if (response.code !== 'PRODUCER_FENCED') return assertRetriable(response)
          // The client may have been fenced by the abort that it requested.
          transaction.recordClientOutcome('abort')
          return finish(null)
        }
        const { error, next } = response
        const isKnown = error?.code !== 'UNKNOWN_PRODUCER_ID' || timeline.now - requestedAtMs < UNKNOWN_AFTER_MS
        if (isKnown) transaction.recordClientOutcome(error === null ? outcome : 'abort')
        return finish(next)
      },
    )
  }
}
