/**
 * Limits the memory of partially received and queued requests across all connections of a protocol.
 *
 * Above the limit, only the connection with the oldest request is read, so that one request always completes and
 * releases its memory. Meanwhile clients that send slower than
 * {@link BYTES_PER_SECOND_MIN}, or have stopped, are disconnected.
 * Invariant: the memory held is at most the limit, plus the largest request, plus one read per connection.
 */
import { reportCapacity } from '../runtime/capacities.ts'
import type { Clock } from '../runtime/clock.ts'
import { current, type Live } from '../runtime/live.ts'

/** A connection that is receiving a large request. */
export interface ArrivingRequest {
  /** Whether reading is paused for a reason outside the client's control. */
  readonly isPausedByBroker: boolean
  /** Called when memory may be available; the connection checks {@link RequestMemory.mustWait} again. */
  resume(): void
  close(reason: string): void
}

interface HeldMemory {
  bytes: number
  /** Start of the period over which the client's sending rate is measured. */
  sinceMs: number
  /** The checks since its last byte arrived. Unlike a time, it does not grow while the process pauses. */
  idleCheckCount: number
}

/** Smaller requests are not counted, because the limit on connections already bounds their total size. */
export const COUNTED_BYTES_MIN: number = 64 * 1024
const CHECK_INTERVAL_MS = 1000
const IDLE_CHECK_COUNT_MAX = 3
/** Extra time that a request may take to arrive, on top of its transfer time at the minimum rate. */
const GRACE_MS = 10_000
const BYTES_PER_SECOND_MIN = 64 * 1024

export class RequestMemory {
  readonly #limitBytes: Live<number>
  readonly #clock: Pick<Clock, 'monotonicMs' | 'every'>
  /** The memory held by each connection, in the order in which their requests began. */
  readonly #held = new Map<ArrivingRequest, HeldMemory>()
  readonly #waiting = new Set<ArrivingRequest>()
  readonly #stopChecking: () => void
  #usedBytes = 0
  /** The part of the used bytes that belongs to complete requests. */
  #completeBytes = 0

  constructor(limitBytes: Live<number>, clock: Pick<Clock, 'monotonicMs' | 'every'>) {
    this.#limitBytes = limitBytes
    this.#clock = clock
    this.#stopChecking = clock.every(CHECK_INTERVAL_MS, () => this.#closeSlowConnections())
  }

  get usedBytes(): number {
    return this.#usedBytes
  }

  get isOverLimit(): boolean {
    return this.#usedBytes >= current(this.#limitBytes)
  }

  /**
   * Records how much memory a connection holds.
   * @param bytes 0 once the request is being processed or the connection is closed.
   */
  setUsage(request: ArrivingRequest, bytes: number): void {
    const held = this.#held.get(request)
    const before = held?.bytes ?? 0
    this.#usedBytes += bytes - before
    if (bytes === 0) {
      this.#held.delete(request)
      this.#waiting.delete(request)
    } else if (held === undefined) {
      this.#held.set(request, { bytes, sinceMs: this.#clock.monotonicMs(), idleCheckCount: 0 })
    } else {
      if (bytes !== before) held.idleCheckCount = 0
      held.bytes = bytes
    }
    if (bytes < before) this.#wake()
  }

  /** Counts a complete request that waits to be handled, until the result is disposed of. */
  holdComplete(bytes: number): Disposable {
    this.#usedBytes += bytes
    this.#completeBytes += bytes
    return {
      [Symbol.dispose]: () => {
        this.#usedBytes -= bytes
        this.#completeBytes -= bytes
        this.#wake()
      },
    }
  }

  /** Whether the connection must not be read until {@link ArrivingRequest.resume}. */
  mustWait(request: ArrivingRequest): boolean {
    if (!this.isOverLimit || !this.#held.has(request)) return false
    const [first] = this.#held.keys()
    // Complete requests release their memory without further input.
    if (first === request && this.#completeBytes < current(this.#limitBytes)) return false
    this.#waiting.add(request)
    return true
  }

  close(): void {
    this.#stopChecking()
  }

  #wake(): void {
    if (this.#waiting.size === 0) return
    const woken = [...this.#waiting]
    this.#waiting.clear()
    for (const request of woken) request.resume()
  }

  #closeSlowConnections(): void {
    const isNeeded = this.#waiting.size > 0
    if (isNeeded) reportCapacity('produce-memory', `${this.#waiting.size} large requests wait to be read`)
    const nowMs = this.#clock.monotonicMs()
    for (const [request, held] of [...this.#held]) {
      if (this.#waiting.has(request) || request.isPausedByBroker) {
        held.sinceMs = nowMs
        held.idleCheckCount = 0
        continue
      }
      const hasStopped = ++held.idleCheckCount > IDLE_CHECK_COUNT_MAX
      const isSlow = nowMs - held.sinceMs > GRACE_MS + (held.bytes / BYTES_PER_SECOND_MIN) * 1000
      if (isNeeded && (hasStopped || isSlow)) request.close('memory is low and the request is arriving too slowly')
    }
  }
}
