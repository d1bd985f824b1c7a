/**
 * Adds deadlines and retries to an object store. A retry sends the same key and bytes, so it is harmless if an earlier
 * attempt takes effect late.
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { exponentialDelayMs, whenAborted, withJitter } from '@stratalog/proto/waiting'
import type {
  GetOptions,
  ListOptions,
  ListPage,
  ObjectStore,
  PutOptions,
  RequestKind,
  RequestOptions,
} from './object-store.ts'
import { requestCancelled } from './store-errors.ts'

export type RequestOutcome = 'ok' | 'not-found' | 'unavailable' | 'rejected'

/** One attempt of a request. */
export interface AttemptReport {
  readonly kind: RequestKind
  readonly outcome: RequestOutcome
  /** The size of the body that was transferred; 0 if the attempt failed. */
  readonly bytes: number
}

export interface RetryOptions {
  /**
   * How long a request is retried, in ms. Until the store has responded, with a result or an error status, each has
   * only {@link ATTEMPTS_MIN} attempts, so that a wrong address fails quickly.
   */
  readonly retryTimeoutMs: number
  readonly clock: {
    monotonicMs(): number
    /** Returns a function that cancels the timer. */
    schedule(delayMs: number, task: () => void): () => void
  }
  /** Returns a number in [0, 1). */
  readonly random: () => number
  readonly onAttempt?: ((report: AttemptReport) => void) | undefined
}

const ATTEMPTS_MIN = 3
/** An unusable response with a lower HTTP status probably comes from another kind of server. */
const ERROR_STATUS_MIN = 400
const BACKOFF = { initialMs: 100, maxMs: 5000 }
/** An attempt may take this long, plus the time for its body at the minimum rate. */
const DEADLINE_MS = 60_000
const BYTES_PER_MS_MIN = 32

export class RetryingStore implements ObjectStore {
  readonly url: string
  readonly #store: ObjectStore
  readonly #options: RetryOptions
  /** The functions that end the current attempts and backoff delays. */
  readonly #interrupts = new Set<() => void>()
  #hasResponded = false
  #isClosed = false

  constructor(store: ObjectStore, options: RetryOptions) {
    this.url = store.url
    this.#store = store
    this.#options = options
  }

  put(key: string, body: Buffer, options: PutOptions = {}): Promise<void> {
    const { ifAbsent } = options
    return this.#retry('put', key, body.length, options, (signal) => this.#store.put(key, body, { ifAbsent, signal }))
  }

  get(key: string, options: GetOptions = {}): Promise<Buffer> {
    const { range } = options
    return this.#retry('get', key, range?.length ?? 0, options, (signal) => this.#store.get(key, { range, signal }))
  }

  list(prefix: string, options: ListOptions = {}): Promise<ListPage> {
    return this.#retry('list', prefix, 0, options, (signal) => this.#store.list(prefix, { ...options, signal }))
  }

  delete(key: string, options: RequestOptions = {}): Promise<void> {
    return this.#retry('delete', key, 0, options, (signal) => this.#store.delete(key, { signal }))
  }

  /** Requests in flight fail with CANCELLED. */
  close(): Promise<void> {
    this.#isClosed = true
    for (const interrupt of this.#interrupts) interrupt()
    return this.#store.close()
  }

  async #retry<Result>(
    kind: RequestKind,
    key: string,
    bytes: number,
    { signal }: RequestOptions,
    send: (signal: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    const { clock, random, retryTimeoutMs, onAttempt } = this.#options
    const startMs = clock.monotonicMs()
    for (let attemptCount = 1; ; attemptCount++) {
      if (signal?.aborted || this.#isClosed) throw requestCancelled()
      try {
        const result = await this.#attempt(kind, key, DEADLINE_MS + bytes / BYTES_PER_MS_MIN, signal, send)
        this.#hasResponded = true
        onAttempt?.({ kind, outcome: 'ok', bytes: Buffer.isBuffer(result) ? result.length : bytes })
        return result
      } catch (error) {
        if (!isStratalogError(error) || error.code === 'CANCELLED') throw error
        const outcome = outcomeOf(error)
        onAttempt?.({ kind, outcome, bytes: 0 })
        this.#hasResponded ||= outcome === 'not-found' || Number(error.metadata['status']) >= ERROR_STATUS_MIN
        const isWithinTimeout = this.#hasResponded && clock.monotonicMs() - startMs < retryTimeoutMs
        if (outcome !== 'unavailable' || (attemptCount >= ATTEMPTS_MIN && !isWithinTimeout)) throw error
      }
      await this.#sleep(Math.ceil(withJitter(exponentialDelayMs(attemptCount, BACKOFF), random())), signal)
    }
  }

  /** Settles at the deadline even if the store ignores the abort, as a hung network file system does. */
  #attempt<Result>(
    kind: RequestKind,
    key: string,
    deadlineMs: number,
    signal: AbortSignal | undefined,
    send: (signal: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    const controller = new AbortController()
    const sending = send(controller.signal)
    return new Promise((resolve, reject) => {
      const cleanUp = (): void => {
        cancelTimer()
        stopListening()
      }
      const abandon = (error: StratalogError): void => {
        cleanUp()
        controller.abort()
        reject(error)
      }
      const cancelTimer = this.#options.clock.schedule(Math.ceil(deadlineMs), () => {
        const url = `${this.url}/${key}`
        const message = `${kind.toUpperCase()} ${url} did not complete within ${Math.ceil(deadlineMs)} ms`
        abandon(new StratalogError('BUCKET_UNAVAILABLE', message, { metadata: { url } }))
      })
      const stopListening = this.#onInterrupt(signal, () => abandon(requestCancelled()))
      sending.finally(cleanUp).then(resolve, reject)
    })
  }

  /** Resolves after the delay, or as soon as the signal aborts or the store is closed. */
  async #sleep(delayMs: number, signal: AbortSignal | undefined): Promise<void> {
    if (signal?.aborted || this.#isClosed) return
    await new Promise<void>((resolve) => {
      const wake = (): void => {
        cancelTimer()
        stopListening()
        resolve()
      }
      const cancelTimer = this.#options.clock.schedule(delayMs, wake)
      const stopListening = this.#onInterrupt(signal, wake)
    })
  }

  /** Calls `interrupt` when the signal aborts or the store is closed, until the returned function is called. */
  #onInterrupt(signal: AbortSignal | undefined, interrupt: () => void): () => void {
    this.#interrupts.add(interrupt)
    const stopListening = whenAborted(signal, interrupt)
    return () => {
      this.#interrupts.delete(interrupt)
      stopListening()
    }
  }
}

function outcomeOf({ code }: StratalogError): RequestOutcome {
  if (code === 'BUCKET_UNAVAILABLE') return 'unavailable'
  return code === 'OBJECT_NOT_FOUND' ? 'not-found' : 'rejected'
}
