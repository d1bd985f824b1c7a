/**
 * A simulated client with a `transactional.id` that another client may share. The later client fences the earlier one,
 * which then restarts. Participants join the transaction before they accept any of its data.
 */
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { EndResponse, RegisteredEndRequest, RegisterRequest } from '../transaction-requests.ts'
import type { Outcome, TransactionId } from '../transaction-types.ts'
import type { ClientWorld } from './sim-client.ts'
import type { SimParticipant, WriteAnswer } from './sim-participant.ts'
import { refusal, SimProcess } from './sim-process.ts'
import { SimTransaction } from './sim-transaction.ts'

export interface RegisteredWorld extends ClientWorld {
  register(request: RegisterRequest, answer: (response: TransactionId | StratalogError) => void): void
  joinAndWrite(
    participant: SimParticipant,
    transaction: SimTransaction,
    transactionalId: string,
    answer: (response: WriteAnswer) => void,
  ): void
  endRegistered(ending: RegisteredEndRequest, answer: (response: EndResponse | StratalogError) => void): void
}

const RESTART_MS_MAX = 2000

export class SimRegisteredClient extends SimProcess {
  readonly #world: RegisteredWorld
  readonly #transactionalId: string

  constructor(world: RegisteredWorld, transactionalId: string) {
    super(world)
    this.#world = world
    this.#transactionalId = transactionalId
  }

  /** @param known its previous id and epoch; null = it is starting. */
  begin(known: TransactionId | null = null): void {
    const { isClosing } = this.#world
    if (this.isDead || isClosing) return
    const request = {
      transactionalId: this.#transactionalId,
      principal: '',
      timeoutMs: this.timeoutMs,
      known,
    }
    this.repeat<TransactionId | StratalogError>(
      () => true,
      (answer) => this.#world.register(request, answer),
      (response) => {
        if (!isStratalogError(response)) this.#run(response)
        else if (response.code === 'PRODUCER_FENCED') this.#restart()
        else return refusal(response)
        return true
      },
    )
  }

  #run(id: TransactionId): void {
    const { random, participants, isClosing, isFaulty } = this.#world
    if (this.isDead || isClosing) return
    const transaction = new SimTransaction(id, this.timeoutMs)
    this.transaction = transaction
    this.#world.began(transaction)
    const chosen = random.shuffled(participants).slice(0, random.between(0, participants.length))
    const open = new Set(chosen)
    let isEnding = false
    const end = (outcome: Outcome): void => {
      if (isEnding) return
      isEnding = true
      this.#end(transaction, outcome)
    }
    const think = (): void => {
      const isSlow = isFaulty && random.chance(0.05)
      this.after(isSlow ? random.below(12_000) : random.below(20), () => end(random.chance(0.1) ? 'abort' : 'commit'))
    }
    if (random.chance(0.1)) this.after(random.below(30), () => end('abort'))
    for (const participant of chosen) {
      this.repeat<WriteAnswer>(
        () => !isEnding,
        (answer) => this.#world.joinAndWrite(participant, transaction, this.#transactionalId, answer),
        (answer) => {
          if (answer === 'busy') return false
          if (answer === 'fenced') end('abort')
          open.delete(participant)
          if (open.size === 0) think()
          return true
        },
      )
    }
    // Clients do not commit empty transactions.
    if (chosen.length === 0) end('abort')
  }

  #end(transaction: SimTransaction, outcome: Outcome): void {
    const ending = { transactionalId: this.#transactionalId, transaction: transaction.id, outcome }
    this.repeat<EndResponse | StratalogError>(
      () => true,
      (answer) => this.#world.endRegistered(ending, answer),
      (response) => {
        const { error, next } = isStratalogError(response) ? { error: response, next: null } : response
        if (error?.retriable === true) return false
        this.transaction = null
        if (error === null) transaction.answer(outcome)
        if (error?.code === 'TRANSACTION_ABORTED') transaction.answer('abort')
        // Other errors leave the outcome unknown: a commit's response may be lost before another client takes over.
        if (error === null && next !== null) this.after(this.#world.random.below(50), () => this.#run(next))
        else if (error?.code === 'TRANSACTION_ABORTED' && this.#world.random.chance(0.5)) this.begin(transaction.id)
        else this.#restart()
        return true
      },
    )
  }

  #restart(): void {
    this.after(this.#world.random.below(RESTART_MS_MAX), () => this.begin())
  }
}
