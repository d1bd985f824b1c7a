/**
 * Limits the memory of the large requests that are being handled, across all protocols. A decoded request, its results
 * and their errors take up to hundreds of times the size of the request on the wire.
 *
 * A request that needs more than half of the limit runs beside the others, but only one of that size at a time. It may
 * take minutes, and would otherwise hold up all of them.
 * Invariant: only handlers hold this memory, so no client can keep it by not sending or not reading.
 */
import { memoryShare } from '../config/memory-limit.ts'
import { ByteBudget } from '../runtime/byte-budget.ts'
import { reportCapacity } from '../runtime/capacities.ts'

/** Frees the memory of a request. Call it once. */
export type Release = () => void

/** The memory for one list entry of a request: the entry, its result, and the state in between. */
const ENTRY_BYTES = 500
/** Smaller requests are not counted, so that heartbeats and ordinary writes never wait. */
const COUNTED_BYTES_MIN = 512 * 1024
const RELEASE_NOTHING: Release = () => {}

/** Estimates the memory for handling a request. */
export function handlingBytes(requestBytes: number, entryCount: number): number {
  return requestBytes + entryCount * ENTRY_BYTES
}

export class HandlerMemory {
  readonly #shared: ByteBudget
  /** Any request exhausts it. */
  readonly #exclusive = new ByteBudget(1)

  constructor(limitBytes: number = memoryShare('largeRequests')) {
    this.#shared = new ByteBudget(limitBytes)
  }

  /** Returns null if the request must not be handled now. Its decoded form must then be dropped. */
  tryAdmit(bytes: number): Release | null {
    if (bytes < COUNTED_BYTES_MIN) return RELEASE_NOTHING
    const budget = this.#budgetFor(bytes)
    if (budget.isExhausted) return null
    budget.acquire(bytes)
    return () => budget.release(bytes)
  }

  /** Waits until a request that {@link tryAdmit} has refused may be handled. */
  admit(bytes: number): Promise<Release> {
    reportCapacity('large-requests', `a request waits for ${bytes} bytes`)
    return new Promise((resolve) => {
      const attempt = (): void => {
        const release = this.tryAdmit(bytes)
        if (release === null) this.#budgetFor(bytes).onHalfFree(attempt)
        else resolve(release)
      }
      attempt()
    })
  }

  #budgetFor(bytes: number): ByteBudget {
    return bytes > this.#shared.limitBytes / 2 ? this.#exclusive : this.#shared
  }
}
