/**
 * Base class of the record and batch iterators. It waits for data, and ends or aborts the iteration.
 *
 * Reading buffered records uses only microtasks, which would starve sockets and timers until the buffers are empty.
 * After YIELD_INTERVAL_MS without waiting, an iterator therefore yields to the event loop. Overlapping calls of
 * `next()` resolve in order.
 *
 * `next()` marks earlier items as processed. In a consumer group, `return()` by default leaves the current item
 * unprocessed, because JavaScript also calls it when the loop body throws, not only for `break` and `return`.
 */
import { abortError, checkedChoice, isStratalogError, onAbort } from '@stratalog/client'
import { checkOptions, type OptionNames } from '@stratalog/proto'
import { callerOf } from './call-scope.ts'
import type { ChangeSignal } from './change-signal.ts'
import type { ConsumerBatch } from './consumer-batch.ts'
import type { ConsumerRecord } from './consumer-record.ts'
import type { Acquired, Delivery, PartitionCursor } from './delivery.ts'
import type { PartitionState } from './partition-state.ts'
import { RECEIVE_CHANNEL, traceNext } from './receive-tracing.ts'

/** How long an iteration may block the event loop, in ms. */
const YIELD_INTERVAL_MS = 10
/** Calls of `next()` between two clock readings. */
const CALLS_PER_CLOCK_CHECK = 256

export interface PullSource<K, V> {
  readonly delivery: Delivery<K, V>
  readonly signal: ChangeSignal
  acquire(): Acquired<K, V>
  /** Undefined if deliveries are not tracked. */
  readonly observer?: DeliveryObserver<K, V> | undefined
}

export interface TrackedItem {
  /** The source location of the application's function that contains the `for await` loop; see call-scope.ts. */
  loopFunction?: string | null
  /** Marks the item as processed. */
  finish(): void
  /** Reports that the loop exited without processing the item. */
  abandon(): void
}

export interface DeliveryObserver<K, V> {
  /** The consumer group, for traces. */
  readonly group?: string
  /** Whether the items are buffered for handlers, in which case they are not traced as received. */
  readonly isPrefetching?: boolean
  /** After this many items of one batch, the other partitions have their turn. */
  readonly turnLengthMax?: number
  /** Whether the item at which a loop exits counts as processed, unless `onLeave` overrides it. */
  readonly isProcessedOnExit?: boolean
  /**
   * Called before an item is delivered.
   * @returns null if the iteration need not report its outcome.
   */
  track(state: PartitionState, item: ConsumerRecord<K, V> | ConsumerBatch<K, V>): TrackedItem | null
}

export interface IterationOptions {
  /**
   * What happens to the current record or batch when the loop exits by `break`, `return` or an error. With `again`, the
   * next loop starts with that item, unless it was passed to the subscription's `done` method. With `done`, the next
   * loop continues after it. Default: `again` in a group, `done` with manual assignment.
   */
  readonly onLeave?: 'again' | 'done' | undefined
  /** Ends the iteration with CANCELLED; the subscription stays open. */
  readonly signal?: AbortSignal | undefined
}

export const ITERATION_OPTIONS: OptionNames<IterationOptions> = { onLeave: true, signal: true }

export abstract class PullIterator<K, V, T extends ConsumerRecord<K, V> | ConsumerBatch<K, V>>
  implements AsyncIterableIterator<T, undefined, undefined>
{
  readonly #source: PullSource<K, V>
  readonly #abortSignal: AbortSignal | undefined
  readonly #stopListening: () => void
  #cursor: PartitionCursor<K, V> | null = null
  /** Items delivered since the last call of `next()`. */
  readonly #tracked: TrackedItem[] = []
  readonly #isProcessedOnExit: boolean
  #loopFunction: string | null = null
  #hasBegun = false
  #lastPull: Promise<IteratorResult<T, undefined>> | null = null
  #done = false
  #aborted = false
  #callCount = 0
  /** The number of items since the cursor was acquired. */
  #turnLength = 0
  #lastYieldMs = 0

  constructor(source: PullSource<K, V>, options: IterationOptions) {
    checkOptions('an iteration', options, ITERATION_OPTIONS)
    this.#source = source
    this.#abortSignal = options.signal
    const defaultOnLeave = source.observer?.isProcessedOnExit === true ? 'done' : 'again'
    this.#isProcessedOnExit = checkedChoice('onLeave', options.onLeave, ['again', 'done'], defaultOnLeave) === 'done'
    this.#stopListening = onAbort(options.signal, () => {
      this.#aborted = true
      source.signal.notify()
    })
    this.#lastYieldMs = performance.now()
  }

  /** Returns the next item of the batch that `cursor` is reading; null if none can be delivered. */
  protected abstract nextOf(cursor: PartitionCursor<K, V>, delivery: Delivery<K, V>): T | null

  /** Errors: CANCELLED, CLIENT_CLOSED, and partition errors such as OFFSET_OUT_OF_RANGE or CORRUPT_MESSAGE. */
  next(): Promise<IteratorResult<T, undefined>> {
    const next = this.#next()
    if (RECEIVE_CHANNEL.hasSubscribers) {
      const { observer } = this.#source
      if (observer?.isPrefetching !== true) traceNext({ group: observer?.group }, next)
    }
    return next
  }

  #next(): Promise<IteratorResult<T, undefined>> {
    if (this.#tracked.length > 0) {
      for (const item of this.#tracked) item.finish()
      this.#tracked.length = 0
    }
    if (!this.#hasBegun) this.#begin()
    if (this.#lastPull === null && this.#cursor !== null && !this.#aborted && !this.#isYieldDue()) {
      const item = this.#nextFromHeldCursor(this.#cursor)
      if (item instanceof Error) {
        this.#finish()
        return Promise.reject(item)
      }
      if (item !== null) return Promise.resolve({ done: false, value: item })
    }
    return this.#enqueuePull()
  }

  return(): Promise<IteratorResult<T, undefined>> {
    for (const item of this.#tracked.splice(0)) {
      if (this.#isProcessedOnExit) item.finish()
      else item.abandon()
    }
    this.#finish()
    this.#source.signal.notify()
    return Promise.resolve({ done: true, value: undefined })
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.return().then(() => {})
  }

  #begin(): void {
    const { delivery, observer } = this.#source
    this.#hasBegun = true
    if (observer !== undefined) this.#loopFunction = callerOf(this.next)
    if (this.#done) return
    delivery.wasRead = true
    delivery.readerCount++
  }

  #enqueuePull(): Promise<IteratorResult<T, undefined>> {
    const pull = this.#lastPull === null ? this.#pull() : this.#lastPull.then(() => this.#pull())
    this.#lastPull = pull
    const clear = (): void => {
      if (this.#lastPull === pull) this.#lastPull = null
    }
    pull.then(clear, clear)
    return pull
  }

  async #pull(): Promise<IteratorResult<T, undefined>> {
    if (performance.now() - this.#lastYieldMs >= YIELD_INTERVAL_MS) {
      await new Promise<void>((resolve) => setImmediate(resolve))
      this.#lastYieldMs = performance.now()
    }
    try {
      for (;;) {
        if (this.#done) return { done: true, value: undefined }
        if (this.#aborted && this.#abortSignal !== undefined) throw abortError(this.#abortSignal)
        const cursor = this.#cursor
        if (cursor === null) {
          if (await this.#acquire()) continue
          this.#finish()
          return { done: true, value: undefined }
        }
        const item = this.#nextFromHeldCursor(cursor)
        if (item instanceof Error) throw item
        if (item !== null) return { done: false, value: item }
      }
    } catch (error) {
      this.#finish()
      throw error
    }
  }

  /** Acquires a partition's cursor, or waits for the subscription to change. Returns false if there is no more data. */
  async #acquire(): Promise<boolean> {
    const acquired = this.#source.acquire()
    if (acquired === 'end') return false
    if (acquired === 'wait') {
      await this.#source.signal.wait()
      this.#lastYieldMs = performance.now()
      return true
    }
    const cursor = acquired instanceof Promise ? await acquired : acquired
    if (cursor !== null && this.#done) this.#source.delivery.release(cursor)
    else this.#cursor = cursor
    this.#turnLength = 0
    return true
  }

  /** Returns the next item, an error that ends the iteration, or null after releasing the cursor. */
  #nextFromHeldCursor(cursor: PartitionCursor<K, V>): T | Error | null {
    try {
      const item = this.nextOf(cursor, this.#source.delivery)
      const { observer } = this.#source
      if (item !== null && observer !== undefined) {
        const tracked = observer.track(cursor.state, item)
        if (tracked !== null) {
          tracked.loopFunction = this.#loopFunction
          this.#tracked.push(tracked)
        }
      }
      if (item !== null && cursor.hasMore && ++this.#turnLength !== observer?.turnLengthMax) return item
      this.#cursor = null
      this.#source.delivery.release(cursor)
      return item
    } catch (error) {
      if (!isStratalogError(error)) throw error
      this.#cursor = null
      return this.#source.delivery.failCorruptBatch(cursor, error)
    }
  }

  #finish(): void {
    if (this.#done) return
    this.#done = true
    if (this.#hasBegun) this.#source.delivery.readerCount--
    this.#stopListening()
    if (this.#cursor !== null) this.#source.delivery.release(this.#cursor)
    this.#cursor = null
  }

  #isYieldDue(): boolean {
    return ++this.#callCount % CALLS_PER_CLOCK_CHECK === 0 && performance.now() - this.#lastYieldMs >= YIELD_INTERVAL_MS
  }
}
