/**
 * Tracks the calls of `queue.take()` ("takes") that are waiting for jobs. A long wait is sent as a series of requests,
 * and continues on a new stream after a reconnect.
 */
import { onAbort } from '@stratalog/client'
import type { StratalogError, stratalog } from '@stratalog/proto'
import type { JobMessage } from './job-messages.ts'

export interface TakeRequest {
  readonly count: number
  /** The end of the wait, as a `performance.now()` value. */
  readonly untilMs: number
  readonly signal: AbortSignal | undefined
}

interface Take extends TakeRequest {
  readonly id: number
  readonly startMs: number
  /** Whether the caller has stopped waiting. The response may still carry jobs. */
  isCancelled: boolean
  readonly resolve: (jobs: readonly JobMessage[]) => void
  readonly reject: (error: StratalogError) => void
}

const REQUEST_WAIT_MS_MAX = 60_000

export class PendingTakes {
  readonly #takes = new Map<number, Take>()
  readonly #unsent = new Set<Take>()
  #unsentCancellations: number[] = []
  #lastId = 0
  readonly #onChange: () => void

  /** @param onChange called when there is something to send. */
  constructor(onChange: () => void) {
    this.#onChange = onChange
  }

  /** The number of pending takes, including cancelled ones whose response is outstanding. */
  get size(): number {
    return this.#takes.size
  }

  get hasUnsent(): boolean {
    return this.#unsent.size + this.#unsentCancellations.length > 0
  }

  /** Adds a take. Resolves with its jobs, or with an empty list if none arrives before `untilMs`. Errors: CANCELLED. */
  add({ count, untilMs, signal }: TakeRequest): Promise<readonly JobMessage[]> {
    this.#lastId = (this.#lastId + 1) % 2 ** 32
    const id = this.#lastId
    let stopListening = (): void => {}
    const taken = new Promise<readonly JobMessage[]>((resolve, reject) => {
      const take = { id, count, untilMs, signal, startMs: performance.now(), isCancelled: false, resolve, reject }
      this.#takes.set(id, take)
      this.#unsent.add(take)
      stopListening = onAbort(signal, (error) => this.#cancel(take, error))
    })
    this.#onChange()
    return signal === undefined ? taken : taken.finally(stopListening)
  }

  /** Returns the takes and cancellations for the next request, and marks them as sent. */
  drainUnsent(): { readonly takes: stratalog.v1.JobTake.$Properties[]; readonly cancelledTakes: number[] } {
    const nowMs = performance.now()
    const takes = Array.from(this.#unsent, ({ id, count, untilMs }) => {
      return { id, count, waitMs: Math.min(REQUEST_WAIT_MS_MAX, Math.max(0, Math.ceil(untilMs - nowMs))) }
    })
    this.#unsent.clear()
    return { takes, cancelledTakes: this.#unsentCancellations.splice(0) }
  }

  /**
   * Handles the broker's response to a take. After an empty response, the take is sent again if its wait is not over.
   * @returns false if no caller wants the jobs any more, so that they must be returned to the broker.
   */
  onResponse(id: number, jobs: readonly JobMessage[]): boolean {
    const take = this.#takes.get(id)
    if (take === undefined) return false
    if (jobs.length === 0 && !take.isCancelled && performance.now() < take.untilMs) {
      this.#unsent.add(take)
      this.#onChange()
      return true
    }
    this.#takes.delete(id)
    take.resolve(jobs)
    return !take.isCancelled
  }

  /** Called when a stream has ended. Queues the takes that are still awaited, to be sent on the next stream. */
  requeue(): void {
    this.#unsentCancellations = []
    for (const take of this.#takes.values()) {
      if (take.isCancelled) this.#takes.delete(take.id)
      else this.#unsent.add(take)
    }
  }

  /**
   * Called when the queue does not exist. Resolves the takes whose wait has expired with an empty list.
   * @param checkedAtMs when the queue was found missing. Only takes whose wait had expired by then are resolved.
   */
  resolveExpired(checkedAtMs: number): void {
    for (const take of this.#unsent) {
      if (Math.max(take.startMs, take.untilMs) > checkedAtMs) continue
      this.#unsent.delete(take)
      this.#takes.delete(take.id)
      take.resolve([])
    }
  }

  /**
   * Fails the takes that started before `startedBeforeMs` and whose wait has expired. Called while no broker is
   * reachable.
   */
  failExpired(startedBeforeMs: number, error: StratalogError): void {
    const nowMs = performance.now()
    for (const take of this.#unsent) {
      if (take.startMs <= startedBeforeMs && take.untilMs <= nowMs) this.#cancel(take, error)
    }
  }

  cancelAll(error: StratalogError): void {
    for (const take of this.#takes.values()) this.#cancel(take, error)
  }

  #cancel(take: Take, error: StratalogError): void {
    if (take.isCancelled || !this.#takes.has(take.id)) return
    take.isCancelled = true
    take.reject(error)
    if (this.#unsent.delete(take)) this.#takes.delete(take.id)
    else this.#unsentCancellations.push(take.id)
    this.#onChange()
  }
}
