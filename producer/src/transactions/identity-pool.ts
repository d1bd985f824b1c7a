/**
 * Pool of transaction identities (producer id and epoch). Each transaction in progress has its own identity. When the
 * transaction ends, the identity to use for the next transaction (its successor) is put into the pool.
 *
 * The identity that has been idle longest is taken first. That gives the cluster the most time to finish the identity's
 * previous transaction in all partitions. Transactions with different timeouts use different identities.
 *
 * Invariant: an identity is in the pool only if no partition has received data under it.
 */
import { backoffDelayMs, type Logger, onAbort, RETRY_BACKOFF } from '@stratalog/client'
import { asStratalogError, type StratalogError } from '@stratalog/proto'
import type { SenderEnvironment } from '../sender-environment.ts'
import type { CoordinatorCalls, TransactionIdentity } from './coordinator-calls.ts'

/** Maximum number of identities to request from the coordinator in one `init` call. */
const INIT_COUNT_MAX = 100
/** Idle identities older than this are discarded, because coordinators expire them after an hour. */
const IDLE_MS_MAX = 1_800_000
/** Maximum idle identities per timeout value; further ones are dropped. */
const IDLE_COUNT_MAX = 1_000
/**
 * Maximum number of buckets, one per distinct timeout value. Beyond it, the oldest bucket is dropped if it is not in
 * use.
 */
const BUCKETS_MAX = 16

interface IdleIdentity {
  readonly identity: TransactionIdentity
  readonly idleSinceMs: number
}

interface Waiter {
  readonly grant: (identity: TransactionIdentity) => void
  readonly fail: (error: StratalogError) => void
}

/** The identities for one timeout value. */
interface Bucket {
  readonly timeoutMs: number
  /** Longest idle first. */
  readonly idle: IdleIdentity[]
  waiters: Waiter[]
  isRequesting: boolean
  failureCount: number
}

export interface IdentityPoolOptions {
  readonly calls: Pick<CoordinatorCalls, 'init'>
  readonly environment: Pick<SenderEnvironment, 'now' | 'soon' | 'after' | 'random'>
  readonly logger: Logger
}

export class IdentityPool {
  readonly #options: IdentityPoolOptions
  readonly #buckets = new Map<number, Bucket>()

  constructor(options: IdentityPoolOptions) {
    this.#options = options
  }

  /** Acquires an identity. Errors: non-retriable broker errors; the signal's reason. */
  take(timeoutMs: number, signal: AbortSignal): Promise<TransactionIdentity> {
    const bucket = this.#bucket(timeoutMs)
    const cutoffMs = this.#options.environment.now() - IDLE_MS_MAX
    for (let idle = bucket.idle.shift(); idle !== undefined; idle = bucket.idle.shift()) {
      if (idle.idleSinceMs > cutoffMs) return Promise.resolve(idle.identity)
    }
    return new Promise((resolve, reject) => {
      let removeAbortListener = (): void => {}
      const waiter: Waiter = {
        grant: (identity) => {
          removeAbortListener()
          resolve(identity)
        },
        fail: (error) => {
          removeAbortListener()
          reject(error)
        },
      }
      bucket.waiters.push(waiter)
      removeAbortListener = onAbort(signal, (error) => {
        bucket.waiters = bucket.waiters.filter((other) => other !== waiter)
        reject(error)
      })
      this.#requestIdentities(bucket)
    })
  }

  put(identity: TransactionIdentity): void {
    const bucket = this.#bucket(identity.timeoutMs)
    const waiter = bucket.waiters.shift()
    if (waiter !== undefined) waiter.grant(identity)
    else if (bucket.idle.length < IDLE_COUNT_MAX)
      bucket.idle.push({ identity, idleSinceMs: this.#options.environment.now() })
  }

  /**
   * Drops all idle identities. Called when a coordinator no longer knows an identity, because the other identities may
   * have expired too.
   */
  forgetIdle(): void {
    for (const { idle } of this.#buckets.values()) idle.length = 0
  }

  #bucket(timeoutMs: number): Bucket {
    let bucket = this.#buckets.get(timeoutMs)
    if (bucket === undefined) {
      const [first] = this.#buckets.values()
      const isUnused = first !== undefined && first.waiters.length === 0 && !first.isRequesting
      if (isUnused && this.#buckets.size >= BUCKETS_MAX) this.#buckets.delete(first.timeoutMs)
      bucket = { timeoutMs, idle: [], waiters: [], isRequesting: false, failureCount: 0 }
      this.#buckets.set(timeoutMs, bucket)
    }
    return bucket
  }

  /** Requests identities for the waiters. Transactions that begin in the same event loop turn share a call. */
  #requestIdentities(bucket: Bucket): void {
    if (bucket.isRequesting || bucket.waiters.length === 0) return
    bucket.isRequesting = true
    const waitMs = backoffDelayMs(bucket.failureCount, RETRY_BACKOFF, this.#options.environment.random)
    const call = (): void => {
      void this.#fetchIdentities(bucket).then(() => {
        bucket.isRequesting = false
        this.#requestIdentities(bucket)
      })
    }
    if (waitMs === 0) this.#options.environment.soon(call)
    else this.#options.environment.after(waitMs, call)
  }

  async #fetchIdentities(bucket: Bucket): Promise<void> {
    const { calls, logger } = this.#options
    if (bucket.waiters.length === 0) return
    try {
      // Request two identities per waiter, so that a transaction need not wait until the previous one has finished in
      // all partitions.
      const identities = await calls.init(Math.min(INIT_COUNT_MAX, 2 * bucket.waiters.length), bucket.timeoutMs)
      bucket.failureCount = 0
      for (const identity of identities) this.put(identity)
    } catch (thrown) {
      const error = asStratalogError(thrown)
      bucket.failureCount++
      logger.debug({ err: error }, 'no producer id for a transaction yet')
      if (error.retriable || error.code === 'UNKNOWN_SERVER_ERROR') return
      for (const waiter of bucket.waiters.splice(0)) waiter.fail(error)
    }
  }
}
