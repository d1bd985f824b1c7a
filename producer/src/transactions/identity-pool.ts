/**
 * Pool of transaction identities. Each transaction in progress has its own, which is reused afterwards.
 *
 * The identity that has been idle longest is taken first, so that the cluster has finished its previous transaction in
 * all partitions. Transactions with different timeouts use different identities.
 *
 * Invariant: an identity is in the pool only if no partition has received data under it.
 */
import { backoffDelayMs, type Logger, onAbort, RETRY_BACKOFF } from '@stratalog/client'
import { asStratalogError, type StratalogError } from '@stratalog/proto'
import type { SenderPort } from '../sender-port.ts'
import type { CoordinatorCalls, TransactionIdentity } from './coordinator-calls.ts'

/** Maximum identities per request. */
const INIT_COUNT_MAX = 100
/** Idle identities older than this are discarded, because coordinators expire them after an hour. */
const IDLE_MS_MAX = 1_800_000
/** Maximum idle identities per timeout value; further ones are dropped. */
const IDLE_COUNT_MAX = 1_000
/**
 * Maximum distinct timeout values with idle identities. Beyond it, the identities of the value that was used first are
 * dropped.
 */
const SHELVES_MAX = 16

interface IdleIdentity {
  readonly identity: TransactionIdentity
  readonly sinceMs: number
}

interface Waiter {
  readonly take: (identity: TransactionIdentity) => void
  readonly refuse: (error: StratalogError) => void
}

/** The identities for one timeout value. */
interface Shelf {
  readonly timeoutMs: number
  /** Longest idle first. */
  readonly idle: IdleIdentity[]
  waiters: Waiter[]
  isAsking: boolean
  failureCount: number
}

export interface IdentityPoolOptions {
  readonly calls: Pick<CoordinatorCalls, 'init'>
  readonly port: Pick<SenderPort, 'now' | 'soon' | 'after' | 'random'>
  readonly logger: Logger
}

export class IdentityPool {
  readonly #options: IdentityPoolOptions
  readonly #shelves = new Map<number, Shelf>()

  constructor(options: IdentityPoolOptions) {
    this.#options = options
  }

  /** Acquires an identity. Errors: non-retriable broker errors; the signal's reason. */
  take(timeoutMs: number, signal: AbortSignal): Promise<TransactionIdentity> {
    const shelf = this.#shelf(timeoutMs)
    const oldestMs = this.#options.port.now() - IDLE_MS_MAX
    for (let idle = shelf.idle.shift(); idle !== undefined; idle = shelf.idle.shift()) {
      if (idle.sinceMs > oldestMs) return Promise.resolve(idle.identity)
    }
    return new Promise((resolve, reject) => {
      let stop = (): void => {}
      const waiter: Waiter = {
        take: (identity) => {
          stop()
          resolve(identity)
        },
        refuse: (error) => {
          stop()
          reject(error)
        },
      }
      shelf.waiters.push(waiter)
      stop = onAbort(signal, (error) => {
        shelf.waiters = shelf.waiters.filter((other) => other !== waiter)
        reject(error)
      })
      this.#ask(shelf)
    })
  }

  put(identity: TransactionIdentity): void {
    const shelf = this.#shelf(identity.timeoutMs)
    const waiter = shelf.waiters.shift()
    if (waiter !== undefined) waiter.take(identity)
    else if (shelf.idle.length < IDLE_COUNT_MAX) shelf.idle.push({ identity, sinceMs: this.#options.port.now() })
  }

  /**
   * Drops all idle identities. Called when a coordinator has forgotten one, because it may have forgotten the others
   * too.
   */
  forgetIdle(): void {
    for (const { idle } of this.#shelves.values()) idle.length = 0
  }

  #shelf(timeoutMs: number): Shelf {
    let shelf = this.#shelves.get(timeoutMs)
    if (shelf === undefined) {
      const [first] = this.#shelves.values()
      const isUnused = first !== undefined && first.waiters.length === 0 && !first.isAsking
      if (isUnused && this.#shelves.size >= SHELVES_MAX) this.#shelves.delete(first.timeoutMs)
      shelf = { timeoutMs, idle: [], waiters: [], isAsking: false, failureCount: 0 }
      this.#shelves.set(timeoutMs, shelf)
    }
    return shelf
  }

  /** Requests identities for the waiters. Transactions that begin in the same event loop turn share a call. */
  #ask(shelf: Shelf): void {
    if (shelf.isAsking || shelf.waiters.length === 0) return
    shelf.isAsking = true
    const waitMs = backoffDelayMs(shelf.failureCount, RETRY_BACKOFF, this.#options.port.random)
    const call = (): void => {
      void this.#call(shelf).then(() => {
        shelf.isAsking = false
        this.#ask(shelf)
      })
    }
    if (waitMs === 0) this.#options.port.soon(call)
    else this.#options.port.after(waitMs, call)
  }

  async #call(shelf: Shelf): Promise<void> {
    const { calls, logger } = this.#options
    if (shelf.waiters.length === 0) return
    try {
      // Two per waiter, so that a transaction need not wait until the previous one has finished in all partitions.
      const identities = await calls.init(Math.min(INIT_COUNT_MAX, 2 * shelf.waiters.length), shelf.timeoutMs)
      shelf.failureCount = 0
      for (const identity of identities) this.put(identity)
    } catch (thrown) {
      const error = asStratalogError(thrown)
      shelf.failureCount++
      logger.debug({ err: error }, 'no identity for a transaction yet')
      if (error.retriable || error.code === 'UNKNOWN_SERVER_ERROR') return
      const { waiters } = shelf
      shelf.waiters = []
      for (const waiter of waiters) waiter.refuse(error)
    }
  }
}
