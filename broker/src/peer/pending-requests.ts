/**
 * The requests in flight on one connection. Each settles once: on its response, its timeout or the close of the
 * connection.
 */
import { StratalogError } from '@stratalog/proto'
import type { Clock } from '../runtime/clock.ts'
import { timeoutError } from './request-errors.ts'

interface Pending {
  readonly resolve: (body: Buffer) => void
  readonly reject: (error: StratalogError) => void
  readonly cancelTimer: () => void
}

/** Ids are uint32 and wrap around. */
const ID_MODULUS = 0x1_0000_0000

export class PendingRequests {
  readonly #clock: Clock
  readonly #pending = new Map<number, Pending>()
  #lastId = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get count(): number {
    return this.#pending.size
  }

  /**
   * Starts a request and passes its id to `send`.
   * @param peerName names the other broker in the timeout error.
   */
  begin(peerName: string, kind: string, timeoutMs: number, send: (id: number) => void): Promise<Buffer> {
    const id = this.#nextUnusedId()
    return new Promise((resolve, reject) => {
      const cancelTimer = this.#clock.schedule(timeoutMs, () =>
        this.settle(id, timeoutError(peerName, kind, timeoutMs)),
      )
      this.#pending.set(id, { resolve, reject, cancelTimer })
      send(id)
    })
  }

  /** Settles a request with its response. Does nothing if the request has already timed out. */
  settle(id: number, response: Buffer | StratalogError): void {
    const pending = this.#pending.get(id)
    if (pending === undefined) return
    this.#pending.delete(id)
    pending.cancelTimer()
    if (response instanceof StratalogError) pending.reject(response)
    else pending.resolve(response)
  }

  failAll(createError: () => StratalogError): void {
    for (const id of [...this.#pending.keys()]) this.settle(id, createError())
  }

  /** Drops all requests without settling them, because their callers are gone too. */
  abandonAll(): void {
    for (const { cancelTimer } of this.#pending.values()) cancelTimer()
    this.#pending.clear()
  }

  #nextUnusedId(): number {
    do this.#lastId = (this.#lastId + 1) % ID_MODULUS
    while (this.#pending.has(this.#lastId))
    return this.#lastId
  }
}
