/**
 * A queue of producers waiting for the log to reach an offset, in arrival order.
 *
 * It is a ring buffer that grows by doubling, so a waiter costs only one object. Waiters complete from the head, so a
 * producer gets its responses in the order of its batches.
 * Invariant: every callback is called exactly once. The number of waiters is bounded by Raft's limit on uncommitted
 * bytes. A waiter that timed out keeps its slot, without a callback, until the offset is reached.
 */
import type { Clock } from '../runtime/clock.ts'
import type { Histogram } from '../runtime/histogram.ts'
import type { ProduceFailure, ProduceOutcome } from './produce-outcome.ts'

/** Receives the outcome of producing a batch. Called once, and must not throw. */
export type ProduceCallback = (outcome: ProduceOutcome) => void

interface Waiter {
  /** Exclusive end offset to wait for. Infinite until a waiter queued by {@link OffsetWaiters.hold} is released. */
  endOffset: number
  /** The monotonic time at which the wait began. */
  readonly startMs: number
  /** Capped at {@link NO_TIMEOUT}, so that V8 can store it as a small integer without an allocation. */
  readonly timeoutMs: number
  readonly outcome: ProduceOutcome
  /** The callback; null once it has been called. */
  done: ProduceCallback | null
}

const INITIAL_CAPACITY = 16
/** About 24 days. Timeouts of at least this length never expire. */
export const NO_TIMEOUT: number = 2 ** 31 - 1

export class OffsetWaiters {
  /** The ring buffer. Its length is a power of two, or 0 before the first waiter. */
  #ring: (Waiter | undefined)[] = []
  #head = 0
  #count = 0
  /** Lower bound of all deadlines. */
  #earliestDeadlineMs = Number.POSITIVE_INFINITY
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #latencies: Histogram

  /** @param latencies records the latency of successful responses and timeouts. */
  constructor(clock: Pick<Clock, 'monotonicMs'>, latencies: Histogram) {
    this.#clock = clock
    this.#latencies = latencies
  }

  get count(): number {
    return this.#count
  }

  /** Whether any callback is still to be called. */
  get hasPending(): boolean {
    for (let i = 0; i < this.#count; i++) {
      if (this.#ring[(this.#head + i) & (this.#ring.length - 1)]!.done !== null) return true
    }
    return false
  }

  /**
   * Queues a waiter that has no offset to wait for, and returns a function that releases it. Until then it blocks all
   * later waiters. It completes once it is released and all earlier waiters have completed. Call {@link advanceTo}
   * after releasing it.
   */
  hold(startMs: number, timeoutMs: number, outcome: ProduceOutcome, done: ProduceCallback): () => void {
    this.add(Number.POSITIVE_INFINITY, startMs, timeoutMs, outcome, done)
    const waiter = this.#ring[(this.#head + this.#count - 1) & (this.#ring.length - 1)]!
    return () => {
      waiter.endOffset = 0
    }
  }

  /**
   * Queues a waiter.
   * @param endOffset exclusive. The waiter completes once the log reaches it and all earlier waiters have completed.
   * @param startMs the current monotonic time.
   */
  add(endOffset: number, startMs: number, timeoutMs: number, outcome: ProduceOutcome, done: ProduceCallback): void {
    if (this.#count === this.#ring.length) this.#grow()
    this.#ring[(this.#head + this.#count) & (this.#ring.length - 1)] = {
      endOffset,
      startMs,
      timeoutMs: Math.min(timeoutMs, NO_TIMEOUT),
      outcome,
      done,
    }
    this.#count++
    this.#trackDeadline(startMs, timeoutMs)
  }

  /**
   * Completes waiters in order, up to the first whose offset is not reached yet.
   * @param syncedEnd end of the data that is known to be synced on a majority. A batch beyond it is never reported as
   * `fsynced`, even if the flush policy has changed.
   */
  advanceTo(endOffset: number, syncedEnd: number): void {
    if (this.#count === 0) return
    const nowMs = this.#clock.monotonicMs()
    while (this.#count > 0) {
      const waiter = this.#ring[this.#head]!
      if (waiter.endOffset > endOffset) return
      this.#removeHead()
      if (waiter.done !== null && waiter.outcome.kind === 'ok') this.#latencies.observe((nowMs - waiter.startMs) / 1000)
      waiter.done?.(waiter.endOffset > syncedEnd ? downgradeToReplicated(waiter.outcome) : waiter.outcome)
    }
    this.#earliestDeadlineMs = Number.POSITIVE_INFINITY
  }

  /** Completes all waiters with `outcome` and removes them. */
  failAll(outcome: ProduceOutcome): void {
    while (this.#count > 0) {
      const waiter = this.#ring[this.#head]!
      this.#removeHead()
      waiter.done?.(outcome)
    }
    this.#earliestDeadlineMs = Number.POSITIVE_INFINITY
  }

  /** Completes all waiters with `outcome`; they keep their slots but are not called again. */
  failAllInPlace(outcome: ProduceOutcome): void {
    this.#completeWhere(() => true, outcome)
  }

  /** Completes waiters whose deadline is at or before `nowMs`. O(1) while there are none. */
  expire(nowMs: number, outcome: () => ProduceFailure): void {
    if (nowMs < this.#earliestDeadlineMs) return
    this.#completeWhere(({ startMs, timeoutMs }) => {
      const isDue = timeoutMs !== NO_TIMEOUT && startMs + timeoutMs <= nowMs
      if (isDue) this.#latencies.observe((nowMs - startMs) / 1000)
      return isDue
    }, outcome())
  }

  #completeWhere(predicate: (waiter: Waiter) => boolean, outcome: ProduceOutcome): void {
    const callbacks: ProduceCallback[] = []
    this.#earliestDeadlineMs = Number.POSITIVE_INFINITY
    for (let i = 0; i < this.#count; i++) {
      const waiter = this.#ring[(this.#head + i) & (this.#ring.length - 1)]!
      if (waiter.done === null) continue
      if (predicate(waiter)) {
        callbacks.push(waiter.done)
        waiter.done = null
      } else {
        this.#trackDeadline(waiter.startMs, waiter.timeoutMs)
      }
    }
    for (const done of callbacks) done(outcome)
    this.#completeRejectedAtHead()
  }

  /** Completes rejected batches (endOffset 0) that waited only for earlier responses. */
  #completeRejectedAtHead(): void {
    for (let i = 0; i < this.#count; i++) {
      const waiter = this.#ring[(this.#head + i) & (this.#ring.length - 1)]!
      if (waiter.done === null) continue
      if (waiter.endOffset > 0) return
      const { done } = waiter
      waiter.done = null
      done(waiter.outcome)
    }
  }

  #trackDeadline(startMs: number, timeoutMs: number): void {
    if (timeoutMs < NO_TIMEOUT) this.#earliestDeadlineMs = Math.min(this.#earliestDeadlineMs, startMs + timeoutMs)
  }

  #removeHead(): void {
    this.#ring[this.#head] = undefined
    this.#head = (this.#head + 1) & (this.#ring.length - 1)
    this.#count--
  }

  #grow(): void {
    const grown: (Waiter | undefined)[] = new Array(Math.max(INITIAL_CAPACITY, this.#ring.length * 2))
    for (let i = 0; i < this.#count; i++) grown[i] = this.#ring[(this.#head + i) & (this.#ring.length - 1)]
    this.#ring = grown
    this.#head = 0
  }
}

function downgradeToReplicated(outcome: ProduceOutcome): ProduceOutcome {
  return outcome.kind === 'ok' && outcome.durability === 'fsynced' ? { ...outcome, durability: 'replicated' } : outcome
}
