/**
 * A simulated client that runs transactions sequentially. It writes to some participants, waits, and ends the
 * transaction, sometimes listing a participant that received nothing. It may exceed the timeout, change the outcome, or
 * crash. Requests without a response are retried.
 */
import { StratalogError } from '@stratalog/proto'
import type { Random, Timeline } from 'raft-ts/testing'
import type { EndRequest, EndResponse, InitRequest } from '../transaction-requests.ts'
import type { Outcome, TransactionId } from '../transaction-types.ts'
import type { SimParticipant, WriteAnswer } from './sim-participant.ts'
import { refusal, SimProcess } from './sim-process.ts'
import { SimTransaction } from './sim-transaction.ts'

export interface ClientWorld {
  readonly timeline: Timeline
  readonly random: Random
  readonly participants: readonly SimParticipant[]
  /** Whether clients may be slow and die. */
  readonly isFaulty: boolean
  /** Whether no new transactions begin. */
  readonly isClosing: boolean
  /** The following requests may be lost, delayed or duplicated. */
  init(request: InitRequest, answer: (response: readonly TransactionId[] | StratalogError) => void): void
  write(participant: SimParticipant, transaction: SimTransaction, answer: (response: WriteAnswer) => void): void
  end(ending: EndRequest, answer: (response: EndResponse | StratalogError) => void): void
  began(transaction: SimTransaction): void
}

/** After this long without a response the outcome is unknown, because the coordinator may have removed the producer. */
const UNKNOWN_AFTER_MS = 10_000

export class SimClient extends SimProcess {
  readonly #world: ClientWorld
  readonly #principal: string
  #next: TransactionId | null = null

  constructor(world: ClientWorld, principal: string) {
    super(world)
    this.#world = world
    this.#principal = principal
  }

  begin(): void {
    const { random, participants, isClosing, isFaulty } = this.#world
    if (this.isDead || isClosing) return
    if (this.#next === null) {
      this.#init()
      return
    }
    const transaction = new SimTransaction(this.#next, this.timeoutMs)
    this.transaction = transaction
    this.#world.began(transaction)
    const shuffled = random.shuffled(participants)
    const chosen = shuffled.slice(0, random.between(0, participants.length))
    const named = random.chance(0.1) ? shuffled.slice(0, chosen.length + 1) : chosen
    const open = new Set(chosen)
    let isEnding = false
    const end = (outcome: Outcome): void => {
      if (isEnding) return
      isEnding = true
      this.#end(transaction, named, outcome)
    }
    const think = (): void => {
      const isSlow = isFaulty && random.chance(0.05)
      this.after(isSlow ? random.below(12_000) : random.below(20), () => end(random.chance(0.1) ? 'abort' : 'commit'))
    }
    // The application's callback throws, possibly while batches are in flight.
    if (random.chance(0.1)) this.after(random.below(30), () => end('abort'))
    for (const participant of chosen) {
      this.repeat<WriteAnswer>(
        () => !isEnding,
        (answer) => this.#world.write(participant, transaction, answer),
        (answer) => {
          if (answer === 'busy') return false
          if (answer === 'fenced') end('commit')
          open.delete(participant)
          if (open.size === 0) think()
          return true
        },
      )
    }
    if (chosen.length === 0) think()
  }

  #init(): void {
    const request = { principal: this.#principal, count: 1, timeoutMs: this.timeoutMs }
    this.repeat<readonly TransactionId[] | StratalogError>(
      () => true,
      (answer) => this.#world.init(request, answer),
      (response) => {
        if (response instanceof StratalogError) return refusal(response)
        this.#next = response[0]!
        this.begin()
        return true
      },
    )
  }

  #end(transaction: SimTransaction, participants: readonly SimParticipant[], outcome: Outcome): void {
    const { timeline } = this.#world
    const askedMs = timeline.now
    const ending: EndRequest = {
      transaction: transaction.id,
      principal: this.#principal,
      outcome,
      participants: participants.map(({ participant }) => participant),
    }
    const finish = (next: TransactionId | null): true => {
      this.#next = next
      this.transaction = null
      this.after(this.#world.random.below(50), () => this.begin())
      return true
    }
    this.repeat<EndResponse | StratalogError>(
      () => true,
      (answer) => this.#world.end(ending, answer),
      (response) => {
        if (response instanceof StratalogError) {
          if (response.code !== 'PRODUCER_FENCED') return refusal(response)
          // A client that requests an abort may have been fenced by it.
          transaction.answer('abort')
          return finish(null)
        }
        const { error, next } = response
        const isKnown = error?.code !== 'UNKNOWN_PRODUCER_ID' || timeline.now - askedMs < UNKNOWN_AFTER_MS
        if (isKnown) transaction.answer(error === null ? outcome : 'abort')
        return finish(next)
      },
    )
  }
}
