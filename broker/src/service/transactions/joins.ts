/**
 * Has partitions and groups join the transactions of clients with a `transactional.id`, before they take anything of them.
 *
 * ```
 *  first batch ─> joins ─> coordinator: committed to its log ─> the batch is appended
 *  further ones ─> known to have joined
 * ```
 * That somebody has joined stays true: when the transaction has ended, its epoch keeps out what comes late. Clients that keep one epoch have
 * their participants join themselves, and the names of what they send are asked for each time.
 */
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { Joining, Translating, Translation } from '../../coordinator/transactions/transaction-requests.ts'
import {
  type Participant,
  participantKey,
  type TransactionId,
} from '../../coordinator/transactions/transaction-types.ts'
import type { PeerRequests } from '../../peer/peer-requests.ts'
import type { Clock } from '../../runtime/clock.ts'
import { GatheredRequests } from './gathered-requests.ts'
import { hold } from './hold.ts'
import { JOIN_TRANSACTIONS, TRANSLATE_TRANSACTIONS } from './peer-requests.ts'
import { identityFault } from './producer-identity.ts'
import type { TransactionPlaces } from './transaction-places.ts'

export interface JoinsOptions {
  readonly places: TransactionPlaces
  readonly requests: Pick<PeerRequests, 'ask'>
  readonly clock: Pick<Clock, 'schedule' | 'monotonicMs'>
}

/** Null = it has joined. */
type Refusal = StratalogError | null

interface Known extends TransactionId {
  readonly transactionalId: string
  /** By key of the participant; null once it has joined. */
  readonly joined: Map<string, Promise<Refusal> | null>
}

/** Producers whose present transaction is known; then the one that began longest ago is forgotten, and its participants join again. */
const PRODUCERS_MAX = 10_000

export class Joins {
  readonly #options: JoinsOptions
  readonly #joins: GatheredRequests<Joining, true>
  readonly #translations: GatheredRequests<Translating, Translation>
  /** By producer id. */
  readonly #known = new Map<number, Known>()

  constructor(options: JoinsOptions) {
    this.#options = options
    this.#joins = new GatheredRequests(options.requests, JOIN_TRANSACTIONS)
    this.#translations = new GatheredRequests(options.requests, TRANSLATE_TRANSACTIONS)
  }

  /** Null if the participant has joined before; else resolves with null when it has, or with the reason why it cannot. */
  join(transactionalId: string, transaction: TransactionId, participant: Participant): Promise<Refusal> | null {
    const joined = this.#joinedOf(transactionalId, transaction)
    const key = participantKey(participant)
    const known = joined?.get(key)
    if (known !== undefined) return known
    const joining = { transactionalId, transaction, participants: [participant] }
    const answer = this.#ask(this.#joins, joining).then((result) => {
      const refusal = isStratalogError(result) ? result : null
      if (refusal === null) joined?.set(key, null)
      else joined?.delete(key)
      return refusal
    })
    joined?.set(key, answer)
    return answer
  }

  /** For a client that keeps one epoch. Resolves with the reason why the participant may take nothing. */
  translate(translating: Translating): Promise<Translation | StratalogError> {
    return this.#ask(this.#translations, translating)
  }

  /** Null for an epoch that is over: only the coordinator knows why it is asked for. */
  #joinedOf(transactionalId: string, { producerId, producerEpoch }: TransactionId): Known['joined'] | null {
    const known = this.#known.get(producerId)
    if (known !== undefined && known.producerEpoch > producerEpoch) return null
    if (known?.producerEpoch === producerEpoch) return known.transactionalId === transactionalId ? known.joined : null
    this.#known.delete(producerId)
    if (this.#known.size >= PRODUCERS_MAX) this.#known.delete(this.#known.keys().next().value!)
    const joined: Known['joined'] = new Map()
    this.#known.set(producerId, { producerId, producerEpoch, transactionalId, joined })
    return joined
  }

  #ask<Item extends Pick<Joining, 'transactionalId' | 'transaction'>, Answer>(
    requests: GatheredRequests<Item, Answer>,
    item: Item,
  ): Promise<Answer | StratalogError> {
    const { clock, places } = this.#options
    const fault = identityFault(item.transactionalId, item.transaction)
    if (fault !== null) return Promise.resolve(fault)
    const ask = async (): Promise<Answer | StratalogError> => {
      return await requests.ask(places.coordinatorOf(item.transaction.producerId), item)
    }
    return hold(clock, ask, ({ retriable }) => retriable)
  }
}
