/**
 * Bounds the idempotent producers that all replicas of a broker track together.
 *
 * A forgotten producer's retry would be stored twice, so only producers that have been idle for longer than clients retry
 * are evicted. If that is not enough, leaders reject new producers. Followers cannot, and evict any producer at twice the
 * limit.
 */
import { reportCapacity } from '../runtime/capacities.ts'
import type { Clock } from '../runtime/clock.ts'
import type { ProducerState } from './producer-state.ts'

/** The longest default delivery timeout of the common clients, which is librdkafka's. */
const RETRY_WINDOW_MS = 300_000
const PRODUCER_BYTES = 512
/** The share of the limit that remains after an eviction. */
const KEPT_SHARE = 0.9
const EVICTION_INTERVAL_MS = 1000

export class ProducerBudget {
  readonly #countMax: number
  readonly #clock: Pick<Clock, 'nowMs' | 'monotonicMs'>
  /** The states that have producers. */
  readonly #states = new Set<ProducerState>()
  /** An upper bound on the number of producers. */
  #count = 0
  #nextEvictionMs = 0

  constructor(bytesMax: number, clock: Pick<Clock, 'nowMs' | 'monotonicMs'>) {
    this.#countMax = bytesMax / PRODUCER_BYTES
    this.#clock = clock
  }

  /** Counts a state's producers until {@link remove}. */
  add(state: ProducerState): void {
    state.onAdded = (count) => {
      this.#states.add(state)
      this.#count += count
      this.#evictIfFull()
    }
  }

  remove(state: ProducerState): void {
    state.onAdded = null
    this.#states.delete(state)
  }

  /** Whether a leader may append the batch of a producer that it does not know. */
  admits(state: ProducerState): boolean {
    const { producerCount, producerCountMax, evictableSeenMs } = state
    if (producerCount >= producerCountMax && evictableSeenMs > this.#clock.nowMs() - RETRY_WINDOW_MS) return false
    this.#evictIfFull()
    return this.#count < this.#countMax || state.producerCount < this.#countMax / (2 * this.#states.size)
  }

  #evictIfFull(): void {
    if (this.#count < this.#countMax || this.#clock.monotonicMs() < this.#nextEvictionMs) return
    this.#nextEvictionMs = this.#clock.monotonicMs() + EVICTION_INTERVAL_MS
    this.#count = 0
    for (const state of this.#states) this.#count += state.producerCount
    if (this.#count < this.#countMax) return
    reportCapacity('idempotent-producers', `the replicas of this broker track ${this.#count} producers`)
    const times = this.#sortedSeenTimes()
    const keepingFromMs = (count: number): number => times[Math.floor(times.length - count)] ?? 0
    const idleEndMs = Math.min(keepingFromMs(KEPT_SHARE * this.#countMax) + 1, this.#clock.nowMs() - RETRY_WINDOW_MS)
    const endMs = Math.max(idleEndMs, keepingFromMs(2 * this.#countMax))
    for (const state of this.#states) this.#count -= state.expire(endMs)
  }

  #sortedSeenTimes(): Float64Array {
    const times = new Float64Array(this.#count)
    let index = 0
    for (const state of this.#states) for (const { lastSeenMs } of state.entries()) times[index++] = lastSeenMs
    return times.sort()
  }
}
