/**
 * The base class of simulated clients: a process that runs transactions sequentially, retries its requests, and may
 * crash.
 */
import { invariant, type StratalogError } from '@stratalog/proto'
import type { Random, Timeline } from 'raft-ts/testing'
import type { SimTransaction } from './sim-transaction.ts'

const RETRY_MS = 300

export abstract class SimProcess {
  isDead = false
  /** Null between two transactions. */
  transaction: SimTransaction | null = null
  protected readonly timeoutMs: number
  readonly #timeline: Timeline

  constructor({ timeline, random }: { readonly timeline: Timeline; readonly random: Random }) {
    this.#timeline = timeline
    this.timeoutMs = random.pick([1000, 3000, 6000])
  }

  abstract begin(): void

  crash(): void {
    this.isDead = true
    if (this.transaction !== null) this.transaction.isOrphaned = true
  }

  /** Retries a request until `handleResponse` returns true or the request is no longer needed. */
  protected retry<Response>(
    isWanted: () => boolean,
    send: (respond: (response: Response) => void) => void,
    handleResponse: (response: Response) => boolean,
  ): void {
    let isDone = false
    const shouldStop = (): boolean => isDone || this.isDead || !isWanted()
    const attempt = (): void => {
      if (shouldStop()) return
      send((response) => {
        if (!shouldStop()) isDone = handleResponse(response)
      })
      this.#timeline.after(RETRY_MS, attempt)
    }
    attempt()
  }

  protected after(delayMs: number, step: () => void): void {
    this.#timeline.after(delayMs, () => {
      if (!this.isDead) step()
    })
  }
}

/** Asserts that the error is retriable, and returns false so that the request is retried. */
export function assertRetriable({ code, retriable, message }: StratalogError): false {
  invariant(retriable, () => `a client request was rejected with ${code}: ${message}`)
  return false
}
