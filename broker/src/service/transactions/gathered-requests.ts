/** Coalesces concurrent requests to the same broker into one peer request. */
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { PeerRequests, PeerRequestType } from '../../peer/peer-requests.ts'
import type { Results } from './peer-requests.ts'

interface Waiting<Item, Answer> {
  readonly item: Item
  readonly answer: (answer: Answer | StratalogError) => void
}

/** Maximum items per request. */
const ITEMS_MAX = 1000

export class GatheredRequests<Item, Answer> {
  readonly #requests: Pick<PeerRequests, 'ask'>
  readonly #type: PeerRequestType<readonly Item[], Results<Answer>>
  /** By broker. */
  readonly #waiting = new Map<number, Waiting<Item, Answer>[]>()

  constructor(requests: Pick<PeerRequests, 'ask'>, type: PeerRequestType<readonly Item[], Results<Answer>>) {
    this.#requests = requests
    this.#type = type
  }

  /** Resolves with an error instead of rejecting. */
  ask(brokerId: number, item: Item): Promise<Answer | StratalogError> {
    return new Promise((answer) => {
      const waiting = this.#waiting.get(brokerId)
      if (waiting !== undefined) {
        waiting.push({ item, answer })
        return
      }
      this.#waiting.set(brokerId, [{ item, answer }])
      queueMicrotask(() => this.#flush(brokerId))
    })
  }

  #flush(brokerId: number): void {
    const waiting = this.#waiting.get(brokerId) ?? []
    this.#waiting.delete(brokerId)
    for (let at = 0; at < waiting.length; at += ITEMS_MAX) void this.#send(brokerId, waiting.slice(at, at + ITEMS_MAX))
  }

  async #send(brokerId: number, waiting: readonly Waiting<Item, Answer>[]): Promise<void> {
    const items = waiting.map(({ item }) => item)
    try {
      const results = await this.#requests.ask(brokerId, this.#type, items)
      for (const [place, { answer }] of waiting.entries()) answer(results[place]!)
    } catch (error) {
      if (!isStratalogError(error)) throw error
      for (const { answer } of waiting) answer(error)
    }
  }
}
