/**
 * The RPCs of one Queue object. They are retried during outages, counted while in flight, and cancelled when the queue
 * is closed.
 */
import { setMaxListeners } from 'node:events'
import type { Client } from '@stratalog/client'
import { isStratalogError, type RpcMethod, StratalogError } from '@stratalog/proto'
import { AbortScope, retrying } from '@stratalog/proto/waiting'
import { ChangeSignal } from '../change-signal.ts'

export class QueueCalls {
  readonly client: Client
  readonly #abortController = new AbortController()
  readonly #changed = new ChangeSignal()
  #isOpen = true
  #inFlightCount = 0

  constructor(client: Client) {
    this.client = client
    setMaxListeners(0, this.#abortController.signal)
  }

  /** A signal that aborts with CLIENT_CLOSED when the closing queue cancels its remaining calls. */
  get ended(): AbortSignal {
    return this.#abortController.signal
  }

  /** Errors: CLIENT_CLOSED. */
  checkOpen(): void {
    if (!this.#isOpen) throw queueClosed()
  }

  /** Runs an operation, and counts it as in flight so that {@link drain} waits for it. Errors: CLIENT_CLOSED. */
  async track<Result>(operation: () => Promise<Result>): Promise<Result> {
    this.checkOpen()
    this.#inFlightCount++
    try {
      return await operation()
    } finally {
      if (--this.#inFlightCount === 0) this.#changed.notify()
    }
  }

  /** Runs `work` with a signal that aborts when either the caller's signal or {@link closeSignal} aborts. */
  async abortable<Result>(
    signal: AbortSignal | undefined,
    work: (signal: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    if (signal === undefined) return await work(this.ended)
    using combined = new AbortScope(signal, this.ended)
    return await work(combined.signal)
  }

  /** Repeats an idempotent attempt after retriable errors, for the client's `requestTimeoutMs`. */
  retry<Result>(signal: AbortSignal | undefined, attempt: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    const { requestTimeoutMs } = this.client.options
    return this.abortable(signal, (combined) => retrying(requestTimeoutMs, combined, () => attempt(combined)))
  }

  /** Calls an RPC method, with the retries of {@link retry}. */
  call<RequestIn, RequestOut, ResponseIn, ResponseOut>(
    method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
    request: RequestIn,
    signal: AbortSignal | undefined,
  ): Promise<ResponseOut> {
    return this.retry(signal, (combined) => this.client.call(method, request, { signal: combined }))
  }

  /** Like {@link call}, but resolves with null if the queue does not exist. It never creates the queue. */
  async callIfExists<RequestIn extends { readonly queue?: string | null }, RequestOut, ResponseIn, ResponseOut>(
    method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
    request: RequestIn,
    signal: AbortSignal | undefined,
  ): Promise<ResponseOut | null> {
    try {
      const response = await this.call(method, request, signal)
      this.client.followBrokers(request.queue ?? '')
      return response
    } catch (error) {
      if (isQueueMissing(error)) return null
      throw error
    }
  }

  /** Rejects new operations. Resolves when those in flight have completed. */
  async drain(): Promise<void> {
    this.#isOpen = false
    while (this.#inFlightCount > 0) await this.#changed.wait()
  }

  /** Fails all operations with CLIENT_CLOSED. */
  end(): void {
    this.#isOpen = false
    this.#abortController.abort(queueClosed())
  }
}

export function queueClosed(): StratalogError {
  return new StratalogError('CLIENT_CLOSED', 'the queue is closed')
}

export function isQueueMissing(error: unknown): boolean {
  return isStratalogError(error, 'UNKNOWN_TOPIC_OR_PARTITION') || isStratalogError(error, 'UNKNOWN_TOPIC_ID')
}
