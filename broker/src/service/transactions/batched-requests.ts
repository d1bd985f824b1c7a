/** Coalesces concurrent requests to the same broker into one peer request. */
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { PeerRequests, PeerRequestType } from '../../peer/peer-requests.ts'
import type { Results } from './peer-requests.ts'

interface QueuedItem<Item, Result> {
  readonly item: Item
  readonly resolve: (resolve: Result | StratalogError) => void
}

/** Maximum items per request. */
const ITEMS_MAX = 1000

export class BatchedRequests<Item, Result> {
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
    try {
      const results = await this.#requests.send(brokerId, this.#type, items)
      for (const [index, { resolve }] of waiting.entries()) resolve(results[index]!)
    } catch (error) {
      if (!isStratalogError(error)) throw error
      for (const { resolve } of waiting) resolve(error)
    }
  }
}
