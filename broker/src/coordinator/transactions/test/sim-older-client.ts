/**
 * A pre-KIP-890 client with a `transactional.id`. It keeps its producer id and epoch across transactions, adds each
 * participant before writing to it, and does not know the ids of its transactions.
 *
 * A delayed end request would end the next transaction, because the protocol cannot distinguish them. So requests that
 * the client has abandoned must be dropped with their connection.
 */
import { invariant, isStratalogError, type StratalogError } from '@stratalog/proto'
import type { AddParticipantsRequest, RegisteredEndRequest, RegisterRequest } from '../transaction-requests.ts'
import type { Outcome, TransactionId } from '../transaction-types.ts'
import type { ClientWorld } from './sim-client.ts'
import type { SimParticipant, WriteAnswer } from './sim-participant.ts'
import { refusal, SimProcess } from './sim-process.ts'
import type { SimTransaction } from './sim-transaction.ts'

export interface OlderWrite extends Omit<AddParticipantsRequest, 'participants'> {
  readonly timeoutMs: number
}

export interface OlderWorld extends Omit<ClientWorld, 'init' | 'write' | 'end' | 'began'> {
  register(request: RegisterRequest, answer: (response: TransactionId | StratalogError) => void): void
  /** For this and the next two requests, nothing arrives once the client has stopped waiting. */
  joinOlder(
    joining: AddParticipantsRequest,
    isAwaited: () => boolean,
    answer: (response: StratalogError | null) => void,
  ): void
  writeOlder(
    participant: SimParticipant,
    write: OlderWrite,
    isAwaited: () => boolean,
    answer: (response: SimTransaction | WriteAnswer) => void,
  ): void
  endOlder(
    ending: RegisteredEndRequest,
    isAwaited: () => boolean,
    answer: (response: StratalogError | null) => void,
  ): void
}

const RESTART_MS_MAX = 2000

export class SimV1Client extends SimProcess {
  readonly #world: OlderWorld
  readonly #transactionalId: string

  constructor(world: OlderWorld, transactionalId: string) {
    super(world)
    this.#world = world
    this.#transactionalId = transactionalId
  }

  begin(known: TransactionId | null = null): void {
    if (this.isDead || this.#world.isClosing) return
    const { transactionalId, timeoutMs } = { transactionalId: this.#transactionalId, timeoutMs: this.timeoutMs }
    this.#repeatInOrder<TransactionId | StratalogError>(
      (_, answer) => this.#world.register({ transactionalId, principal: '', timeoutMs, known }, answer),
      (response) => {
        if (!isStratalogError(response)) this.#run(response)
        else if (response.code === 'PRODUCER_FENCED') this.#restart()
        else return refusal(response)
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
    const named = { transactionalId: this.#transactionalId, transaction: identity }
    const joining = { ...named, participants: [participant.participant] }
    this.#repeatInOrder<StratalogError | null>(
      (isAwaited, answer) => this.#world.joinOlder(joining, isAwaited, answer),
      (response) => {
        if (response?.retriable === true) return false
        if (response === null) this.#writeJoined(identity, participant, next)
        else this.#giveUp(identity)
        return true
      },
    )
  }

  #writeJoined(identity: TransactionId, participant: SimParticipant, next: () => void): void {
    const write = { transactionalId: this.#transactionalId, transaction: identity, timeoutMs: this.timeoutMs }
    this.#repeatInOrder<SimTransaction | WriteAnswer>(
      (isAwaited, answer) => this.#world.writeOlder(participant, write, isAwaited, answer),
      (response) => {
        if (response === 'busy') return false
        if (typeof response === 'string') this.#giveUp(identity)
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
    const ending = { transactionalId: this.#transactionalId, transaction: identity, outcome }
    this.#repeatInOrder<StratalogError | null>(
      (isAwaited, answer) => this.#world.endOlder(ending, isAwaited, answer),
      (response) => {
        if (response?.retriable === true) return false
        const ended = this.transaction
        this.transaction = null
        if (response === null) {
          ended?.answer(outcome)
          this.after(this.#world.random.below(50), () => this.#run(identity))
        } else this.#giveUp(identity)
        return true
      },
    )
  }

  /** It was fenced, by another client or by its timeout. */
  #giveUp(identity: TransactionId): void {
    this.transaction = null
    if (this.#world.random.chance(0.5)) this.begin(identity)
    else this.#restart()
  }

  #restart(): void {
    this.after(this.#world.random.below(RESTART_MS_MAX), () => this.begin())
  }

  #repeatInOrder<Response>(
    send: (isAwaited: () => boolean, answer: (response: Response) => void) => void,
    take: (response: Response) => boolean,
  ): void {
    let attempts = 0
    this.repeat<Response>(
      () => true,
      (answer) => {
        const own = ++attempts
        send(() => own === attempts && !this.isDead, answer)
      },
      take,
    )
  }
}
