/**
 * A simulated client that registers a `transactional.id`, which another client may share. The later client fences the
 * earlier one, which then restarts. Participants (partitions and groups) join a transaction before they accept its
 * data.
 */
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { EndResponse, RegisteredEndRequest, RegisterRequest } from '../transaction-requests.ts'
import type { Outcome, TransactionId } from '../transaction-types.ts'
import type { ClientWorld } from './sim-client.ts'
import type { SimParticipant, WriteResult } from './sim-participant.ts'
import { assertRetriable, SimProcess } from './sim-process.ts'
import { SimTransaction } from './sim-transaction.ts'

export interface RegisteredWorld extends ClientWorld {
  register(request: RegisterRequest, respond: (response: TransactionId | StratalogError) => void): void
  joinAndWrite(
    participant: SimParticipant,
    transaction: SimTransaction,
    transactionalId: string,
    respond: (response: WriteResult) => void,
  ): void
  endRegistered(endRequest: RegisteredEndRequest, respond: (response: EndResponse | StratalogError) => void): void
}

const RESTART_DELAY_MS_MAX = 2000

export class SimRegisteredClient extends SimProcess {
  readonly #world: RegisteredWorld
  readonly #transactionalId: string

  constructor(world: RegisteredWorld, transactionalId: string) {
    super(world)
    this.#world = world
    this.#transactionalId = transactionalId
  }

  /** @param known the client's previous producer id and epoch; null after a start or restart. */
  begin(known: TransactionId | null = null): void {
    const { isClosing } = this.#world
    if (this.isDead || isClosing) return
    const request = {
      transactionalId: this.#transactionalId,
      principal: '',
      timeoutMs: this.timeoutMs,
      known,
    }
    this.retry<TransactionId | StratalogError>(
      () => true,
      (respond) => this.#world.register(request, respond),
      (response) => {
        if (!isStratalogError(response)) this.#runTransaction(response)
        else if (response.code === 'PRODUCER_FENCED') this.#restart()
        else return assertRetriable(response)
        return true
      },
    )
  }

  #runTransaction(id: TransactionId): void {
    const { random, participants, isClosing, isFaulty } = this.#world
    if (this.isDead || isClosing) return
    const transaction = new SimTransaction(id, this.timeoutMs)
    this.transaction = transaction
    this.#world.onTransactionBegun(transaction)
    const chosen = random.shuffled(participants).slice(0, random.between(0, participants.length))
    const unwritten = new Set(chosen)
    let isEnding = false
    const end = (outcome: Outcome): void => {
      if (isEnding) return
      isEnding = true
      this.#end(transaction, outcome)
    }
    const endAfterDelay = (): void => {
      const isSlow = isFaulty && random.chance(0.05)
      this.after(isSlow ? random.below(12_000) : random.below(20), () => end(random.chance(0.1) ? 'abort' : 'commit'))
    }
    if (random.chance(0.1)) this.after(random.below(30), () => end('abort'))
    for (const participant of chosen) {
      this.retry<WriteResult>(
        () => !isEnding,
        (respond) => this.#world.joinAndWrite(participant, transaction, this.#transactionalId, respond),
        (respond) => {
          if (respond === 'busy') return false
          if (respond === 'fenced') end('abort')
          unwritten.delete(participant)
          if (unwritten.size === 0) endAfterDelay()
          return true
        },
      )
    }
    // Clients do not commit empty transactions.
    if (chosen.length === 0) end('abort')
  }

  #end(transaction: SimTransaction, outcome: Outcome): void {
    const endRequest = { transactionalId: this.#transactionalId, transaction: transaction.id, outcome }
    this.retry<EndResponse | StratalogError>(
      () => true,
      (respond) => this.#world.endRegistered(endRequest, respond),
      (response) => {
        const { error, next } = isStratalogError(response) ? { error: response, next: null } : response
        if (error?.retriable === true) return false
        this.transaction = null
        if (error === null) transaction.recordClientOutcome(outcome)
        if (error?.code === 'TRANSACTION_ABORTED') transaction.recordClientOutcome('abort')
        // Other errors leave the outcome unknown: a commit's response may be lost before another client takes over.
        if (error === null && next !== null) this.after(this.#world.random.below(50), () => this.#runTransaction(next))
        else if (error?.code === 'TRANSACTION_ABORTED' && this.#world.random.chance(0.5)) this.begin(transaction.id)
        else this.#restart()
        return true
      },
    )
  }

  #restart(): void {
    this.after(this.#world.random.below(RESTART_DELAY_MS_MAX), () => this.begin())
  }
}
