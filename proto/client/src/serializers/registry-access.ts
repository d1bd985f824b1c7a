/** A serializer's requests to its registry. Concurrent requests are shared, and an outage is reported and retried. */
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import {
  backoffDelayMs,
  delay,
  exponentialDelayMs,
  RETRY_BACKOFF,
  throwIfAborted,
  withAbort,
} from '@stratalog/proto/waiting'
import type { RegistryCallOptions, SchemaRegistryClient } from '@stratalog/registry/client'
import type { SerdeContext } from '../serde.ts'

export type RegistryTask<T> = (registry: SchemaRegistryClient, options: RegistryCallOptions) => Promise<T>

/**
 * The time limit of the first attempt, which is short so that an outage is reported early. It doubles with each failure,
 * up to the client's `requestTimeoutMs`.
 */
const FIRST_ATTEMPT_MS = 5_000

export class RegistryAccess {
  /** The error of the last attempt, if it found the registry unavailable. */
  outage: StratalogError | null = null
  readonly #registry: SchemaRegistryClient
  readonly #context: SerdeContext
  readonly #noticeSubject: string
  readonly #inFlight = new Map<string, Promise<unknown>>()
  #failureCount = 0
  #historyChangeCount = 0

  /** @param foreignRegistry null = the registry of the client's cluster. */
  constructor(foreignRegistry: SchemaRegistryClient | null, context: SerdeContext) {
    this.#registry = foreignRegistry ?? context.client.schemas
    this.#context = context
    this.#noticeSubject = foreignRegistry === null ? 'schema registry' : 'foreign schema registry'
  }

  /** Returns true once after each change of the cluster's history, in which an id may denote another schema. */
  isCacheOutdated(): boolean {
    const { schemas, history } = this.#context.client
    if (this.#registry !== schemas || history.changeCount === this.#historyChangeCount) return false
    this.#historyChangeCount = history.changeCount
    return true
  }

  /** Repeats {@link attempt} while the registry is unavailable. Errors: permanent ones; the signal's reason. */
  async retry<T>(name: string, task: RegistryTask<T>, signal: AbortSignal | undefined): Promise<T> {
    for (;;) {
      throwIfAborted(signal)
      try {
        return await withAbort(this.attempt(name, task), signal)
      } catch (error) {
        throwIfAborted(signal)
        throwIfAborted(this.#context.signal)
        if (!isStratalogError(error) || !error.retriable) throw error
      }
      await delay(backoffDelayMs(this.#failureCount, RETRY_BACKOFF, Math.random), signal)
    }
  }

  /** Runs the task, unless one with the same name is in flight. It continues even if all callers stop waiting. */
  attempt<T>(name: string, task: RegistryTask<T>): Promise<T> {
    const start = (): Promise<T> => this.#run(task).finally(() => this.#inFlight.delete(name))
    return this.#inFlight.getOrInsertComputed(name, start) as Promise<T>
  }

  async #run<T>(task: RegistryTask<T>): Promise<T> {
    const { client, signal } = this.#context
    const timeouts = { initialMs: FIRST_ATTEMPT_MS, maxMs: client.options.requestTimeoutMs }
    const timeoutMs = exponentialDelayMs(this.#failureCount + 1, timeouts)
    try {
      const result = await task(this.#registry, { signal, timeoutMs })
      this.outage = null
      this.#failureCount = 0
      client.notices.settle(this.#noticeSubject, 'the schema registry is available again')
      return result
    } catch (error) {
      if (isStratalogError(error) && error.retriable && !signal.aborted) this.#reportOutage(error)
      else this.outage = null
      throw error
    }
  }

  #reportOutage(error: StratalogError): void {
    this.outage = error
    this.#failureCount++
    this.#context.client.notices.reportOnce(this.#noticeSubject, {
      code: 'SCHEMA_REGISTRY_UNAVAILABLE',
      message: `the schema registry is unavailable: ${error.message}`,
      hint: 'Records whose schema is not cached wait while the request is retried. Check the registry and its URL.',
    })
  }
}
