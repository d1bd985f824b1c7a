/**
 * A simulated pre-KIP-890 ("V1") client with a `transactional.id`. It keeps its producer id and epoch across
 * transactions, adds each participant (partition or group) before writing to it, and does not know the ids of its
 * transactions.
 *
 * The protocol cannot distinguish consecutive transactions, so a delayed end request would end the next one. Requests
 * that the client has abandoned must therefore be dropped, as they are when their connection closes.
 */
import { invariant, isStratalogError, type StratalogError } from '@stratalog/proto'
import type { AddParticipantsRequest, RegisteredEndRequest, RegisterRequest } from '../transaction-requests.ts'
import type { Outcome, TransactionId } from '../transaction-types.ts'
import type { ClientWorld } from './sim-client.ts'
import type { SimParticipant, WriteResult } from './sim-participant.ts'
import { assertRetriable, SimProcess } from './sim-process.ts'
import type { SimTransaction } from './sim-transaction.ts'

export interface V1Write extends Omit<AddParticipantsRequest, 'participants'> {
  readonly timeoutMs: number
}

export interface V1World extends Omit<ClientWorld, 'init' | 'write' | 'end' | 'onTransactionBegun'> {
  register(request: RegisterRequest, respond: (response: TransactionId | StratalogError) => void): void
  /** `joinV1`, `writeV1` and `endV1` drop the request and its response once `isAwaited` returns false. */
  joinV1(
    joinRequest: AddParticipantsRequest,
    isAwaited: () => boolean,
    respond: (response: StratalogError | null) => void,
  ): void
  writeV1(
    participant: SimParticipant,
    write: V1Write,
    isAwaited: () => boolean,
    respond: (response: SimTransaction | WriteResult) => void,
  ): void
  endV1(
    endRequest: RegisteredEndRequest,
    isAwaited: () => boolean,
    respond: (response: StratalogError | null) => void,
  ): void
}

const RESTART_MS_MAX = 2000

export class SimV1Client extends SimProcess {
  readonly #world: V1World
  readonly #transactionalId: string

  constructor(world: V1World, transactionalId: string) {
    super(world)
    this.#world = world
    this.#transactionalId = transactionalId
  }

  begin(known: TransactionId | null = null): void {
    if (this.isDead || this.#world.isClosing) return
    const { transactionalId, timeoutMs } = { transactionalId: this.#transactionalId, timeoutMs: this.timeoutMs }
    this.#sendWithRetries<TransactionId | StratalogError>(
      (_, respond) => this.#world.register({ transactionalId, principal: '', timeoutMs, known }, respond),
      (response) => {
        if (!isStratalogError(response)) this.#run(response)
        else if (response.code === 'PRODUCER_FENCED') this.#restart()
        else return assertRetriable(response)
        return true
      },
    )
  }

  #run(identity: TransactionId): void {
    const { random, participants, isClosing } = this.#world
    if (this.isDead || isClosing) return
    const chosen = random.shuffled(participants).slice(0, random.between(1, participants.length))
    const writeNext = (): void => {
      const participant = chosen.pop()
      if (participant !== undefined) this.#write(identity, participant, writeNext)
      else this.after(random.below(20), () => this.#end(identity, random.chance(0.2) ? 'abort' : 'commit'))
    }
    writeNext()
  }

  #write(identity: TransactionId, participant: SimParticipant, next: () => void): void {
    const ids = { transactionalId: this.#transactionalId, transaction: identity }
    const joinRequest = { ...ids, participants: [participant.participant] }
    this.#sendWithRetries<StratalogError | null>(
      (isAwaited, respond) => this.#world.joinV1(joinRequest, isAwaited, respond),
      (response) => {
        if (response?.retriable === true) return false
        if (response === null) this.#writeJoined(identity, participant, next)
        else this.#recoverFromFencing(identity)
        return true
      },
    )
  }

  #writeJoined(identity: TransactionId, participant: SimParticipant, next: () => void): void {
    const write = { transactionalId: this.#transactionalId, transaction: identity, timeoutMs: this.timeoutMs }
    this.#sendWithRetries<SimTransaction | WriteResult>(
      (isAwaited, respond) => this.#world.writeV1(participant, write, isAwaited, respond),
      (response) => {
        if (response === 'busy') return false
        if (typeof response === 'string') this.#recoverFromFencing(identity)
        else {
          const { name } = this.transaction ?? response
          invariant(name === response.name, () => `one transaction is written as ${name} and as ${response.name}`)
          this.transaction = response
          next()
        }
        return true
      },
    )
  }

  #end(identity: TransactionId, outcome: Outcome): void {
    const endRequest = { transactionalId: this.#transactionalId, transaction: identity, outcome }
    this.#sendWithRetries<StratalogError | null>(
      (isAwaited, respond) => this.#world.endV1(endRequest, isAwaited, respond),
      (response) => {
        if (response?.retriable === true) return false
        const ended = this.transaction
        this.transaction = null
        if (response === null) {
          ended?.recordClientOutcome(outcome)
          this.after(this.#world.random.below(50), () => this.#run(identity))
        } else this.#recoverFromFencing(identity)
        return true
      },
    )
  }

  /** Registers again or restarts, after another client or the transaction timeout has fenced this client. */
  #recoverFromFencing(identity: TransactionId): void {
    this.transaction = null
    if (this.#world.random.chance(0.5)) this.begin(identity)
    else this.#restart()
  }

  #restart(): void {
    this.after(this.#world.random.below(RESTART_MS_MAX), () => this.begin())
  }

  /** Retries a request until `handleResponse` returns true. Each attempt abandons the previous one. */
  #sendWithRetries<Response>(
    send: (isAwaited: () => boolean, respond: (response: Response) => void) => void,
    handleResponse: (response: Response) => boolean,
  ): void {
    let attempts = 0
    this.retry<Response>(
      () => true,
      (respond) => {
        const attemptNumber = ++attempts
        send(() => attemptNumber === attempts && !this.isDead, respond)
      },
      handleResponse,
    )
  }
}
