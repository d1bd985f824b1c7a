/**
 * Adds participants (partitions and groups) to the transaction of a client with a `transactional.id`. A participant
 * must *join* the transaction in this way before it accepts the client's writes.
 *
 * ```
 *  first batch ─> joins ─> coordinator: committed to its log ─> the batch is appended
 *  later batches ─> cached as joined
 * ```
 * A cached join never needs invalidation: once the transaction has ended, its epoch fences late writes.
 *
 * Pre-KIP-890 clients keep one epoch for all transactions, and add participants explicitly. For each of their writes,
 * the coordinator translates the producer id and epoch to the internal id of the current transaction.
 */

import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type {
  AddParticipantsRequest,
  TranslateRequest,
  Translation,
} from '../../coordinator/transactions/transaction-requests.ts'
import {
  type Participant,
  participantKey,
  type TransactionId,
} from '../../coordinator/transactions/transaction-types.ts'
import type { PeerRequests, PeerRequestType } from '../../peer/peer-requests.ts'
import { resultOrError } from '../../runtime/result-or-error.ts'
import type { ServiceContext } from '../service-context.ts'
import type { Results } from './peer-requests.ts'
import { JOIN_TRANSACTIONS, TRANSLATE_TRANSACTIONS } from './peer-requests.ts'
import { checkProducerIdentity } from './producer-identity.ts'
import { retryTransient } from './retry-transient.ts'
import type { TransactionLocator } from './transaction-locator.ts'

interface QueuedItem<Item, Result> {
  readonly item: Item
  readonly resolve: (resolve: Result | StratalogError) => void
}

/** Maximum items per request. */
const ITEMS_MAX = 1000

/** Coalesces concurrent requests to the same broker into one peer request. */
class BatchedRequests<Item, Result> {
  readonly #requests: Pick<PeerRequests, 'send'>
  readonly #type: PeerRequestType<readonly Item[], Results<Result>>
  /** The items for the next request to each broker, by broker id. */
  readonly #waiting = new Map<number, QueuedItem<Item, Result>[]>()

  constructor(requests: Pick<PeerRequests, 'send'>, type: PeerRequestType<readonly Item[], Results<Result>>) {
    this.#requests = requests
    this.#type = type
  }

  /** Adds an item to the next request to the broker. Errors are returned as values instead of thrown. */
  enqueue(brokerId: number, item: Item): Promise<Result | StratalogError> {
    return new Promise((resolve) => {
      const waiting = this.#waiting.get(brokerId)
      if (waiting !== undefined) {
        waiting.push({ item, resolve })
        return
      }
      this.#waiting.set(brokerId, [{ item, resolve }])
      queueMicrotask(() => this.#flush(brokerId))
    })
  }

  #flush(brokerId: number): void {
    const waiting = this.#waiting.get(brokerId) ?? []
    this.#waiting.delete(brokerId)
    for (let at = 0; at < waiting.length; at += ITEMS_MAX) void this.#send(brokerId, waiting.slice(at, at + ITEMS_MAX))
  }

  async #send(brokerId: number, waiting: readonly QueuedItem<Item, Result>[]): Promise<void> {
    const items = waiting.map(({ item }) => item)
    const results = await resultOrError(() => this.#requests.send(brokerId, this.#type, items))
    for (const [index, { resolve }] of waiting.entries()) resolve(isStratalogError(results) ? results : results[index]!)
  }
}

export interface ParticipantJoinerOptions extends ServiceContext {
  readonly transactionLocator: TransactionLocator
}

/** Null = the participant has joined. */
type JoinError = StratalogError | null

interface CachedTransaction extends TransactionId {
  readonly transactionalId: string
  /** The pending join of each participant, by participant key; null once the participant has joined. */
  readonly joined: Map<string, Promise<JoinError> | null>
}

/**
 * Maximum producers whose current transaction is cached. Beyond that the oldest transaction is evicted, and its
 * participants join again.
 */
const PRODUCERS_MAX = 10_000

export class ParticipantJoiner {
  readonly #options: ParticipantJoinerOptions
  readonly #joins: BatchedRequests<AddParticipantsRequest, true>
  readonly #translations: BatchedRequests<TranslateRequest, Translation>
  /** By producer id. */
  readonly #cachedTransactions = new Map<number, CachedTransaction>()

  constructor(options: ParticipantJoinerOptions) {
    this.#options = options
    this.#joins = new BatchedRequests(options.requests, JOIN_TRANSACTIONS)
    this.#translations = new BatchedRequests(options.requests, TRANSLATE_TRANSACTIONS)
  }

  /**
   * Adds a participant to a transaction. Returns null if it has already joined. Otherwise returns a promise that
   * resolves with null once it has joined, or with the error.
   */
  join(transactionalId: string, transaction: TransactionId, participant: Participant): Promise<JoinError> | null {
    const joined = this.#cachedJoinsOf(transactionalId, transaction)
    const key = participantKey(participant)
    const cached = joined?.get(key)
    if (cached !== undefined) return cached
    const request = { transactionalId, transaction, participants: [participant] }
    const pending = this.#send(this.#joins, request).then((result) => {
      const error = isStratalogError(result) ? result : null
      if (error === null) joined?.set(key, null)
      else joined?.delete(key)
      return error
    })
    joined?.set(key, pending)
    return pending
  }

  /**
   * Translates the transaction id of a pre-KIP-890 client. Resolves with an error if the participant must reject the
   * write.
   */
  translate(request: TranslateRequest): Promise<Translation | StratalogError> {
    return this.#send(this.#translations, request)
  }

  /**
   * Returns the cached joins of a transaction. Returns null if its epoch is outdated or its `transactionalId` differs
   * from the cached one, because only the coordinator can decide such a request.
   */
  #cachedJoinsOf(
    transactionalId: string,
    { producerId, producerEpoch }: TransactionId,
  ): CachedTransaction['joined'] | null {
    const cached = this.#cachedTransactions.get(producerId)
    if (cached !== undefined && cached.producerEpoch > producerEpoch) return null
    if (cached?.producerEpoch === producerEpoch)
      return cached.transactionalId === transactionalId ? cached.joined : null
    this.#cachedTransactions.delete(producerId)
    if (this.#cachedTransactions.size >= PRODUCERS_MAX)
      this.#cachedTransactions.delete(this.#cachedTransactions.keys().next().value!)
    const joined: CachedTransaction['joined'] = new Map()
    this.#cachedTransactions.set(producerId, { producerId, producerEpoch, transactionalId, joined })
    return joined
  }

  #send<Item extends Pick<AddParticipantsRequest, 'transactionalId' | 'transaction'>, Result>(
    requests: BatchedRequests<Item, Result>,
    item: Item,
  ): Promise<Result | StratalogError> {
    const { clock, transactionLocator } = this.#options
    const identityError = checkProducerIdentity(item.transactionalId, item.transaction)
    if (identityError !== null) return Promise.resolve(identityError)
    const attempt = async (): Promise<Result | StratalogError> => {
      return await requests.enqueue(transactionLocator.coordinatorOf(item.transaction.producerId), item)
    }
    return retryTransient(clock, attempt, ({ retriable }) => retriable)
  }
}
