/**
 * The job results that a worker has reported and the broker has not confirmed yet. The broker confirms them in the
 * order in which they were sent.
 */
import { fromErrorDetail, type StratalogError, type stratalog } from '@stratalog/proto'

export type ResultMessage = stratalog.v1.JobResult.$Properties

interface Result {
  readonly message: ResultMessage
  readonly resolve: () => void
  readonly reject: (error: StratalogError) => void
}

/** The maximum size and number of the results in one request. The broker's own limits are about twice as high. */
const REQUEST_MAX = { bytes: 2 * 1024 * 1024, count: 4000 }
/** The estimated size of a result without its strings. */
const RESULT_OVERHEAD_BYTES = 100
const UTF8_BYTES_PER_CHAR_MAX = 3

export class PendingResults {
  #unsent: Result[] = []
  readonly #sent: Result[] = []
  /** The number of results in each request that is in flight. */
  #resultCountsPerRequest: number[] = []

  get size(): number {
    return this.#unsent.length + this.#sent.length
  }

  get unsentCount(): number {
    return this.#unsent.length
  }

  get requestsInFlight(): number {
    return this.#resultCountsPerRequest.length
  }

  /** Resolves when the broker has stored the result. */
  add(message: ResultMessage): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#unsent.push({ message, resolve, reject })
    })
  }

  /** Returns the results for the next request, and marks them as sent. */
  drainNextRequest(): ResultMessage[] {
    const messages: ResultMessage[] = []
    let bytes = 0
    for (const result of this.#unsent) {
      bytes += sizeOf(result.message)
      if (bytes > REQUEST_MAX.bytes || messages.length === REQUEST_MAX.count) break
      messages.push(result.message)
      this.#sent.push(result)
    }
    this.#unsent.splice(0, messages.length)
    if (messages.length > 0) this.#resultCountsPerRequest.push(messages.length)
    return messages
  }

  /** Resolves the oldest `count` sent results, except those that the broker has rejected, which fail with its error. */
  confirm(count: number, rejections: readonly stratalog.v1.JobRefusal[]): void {
    for (let remainingCount = count; remainingCount > 0 && this.#resultCountsPerRequest.length > 0;) {
      const first = this.#resultCountsPerRequest[0]!
      if (first > remainingCount) this.#resultCountsPerRequest[0] = first - remainingCount
      else this.#resultCountsPerRequest.shift()
      remainingCount -= first
    }
    const errors = new Map(rejections.map(({ index, error }) => [index, error]))
    for (const [index, { resolve, reject }] of this.#sent.splice(0, count).entries()) {
      const error = errors.get(index)
      if (error) reject(fromErrorDetail(error))
      else resolve()
    }
  }

  /** Queues the unconfirmed results for the next stream. Called when a stream has ended. */
  requeue(): void {
    this.#unsent = [...this.#sent.splice(0), ...this.#unsent]
    this.#resultCountsPerRequest = []
  }

  rejectAll(error: StratalogError): void {
    this.requeue()
    for (const { reject } of this.#unsent.splice(0)) reject(error)
  }
}

function sizeOf({ fail, progress, error }: ResultMessage): number {
  const errorLength = error ? (error.name?.length ?? 0) + (error.message?.length ?? 0) + (error.stack?.length ?? 0) : 0
  return RESULT_OVERHEAD_BYTES + UTF8_BYTES_PER_CHAR_MAX * ((fail?.length ?? 0) + (progress?.length ?? 0) + errorLength)
}
