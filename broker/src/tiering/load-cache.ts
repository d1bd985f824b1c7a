/**
 * A cache of downloads with a memory limit that includes those in flight.
 *
 * ```
 *  queued ──> loading ──> pinned ──release, or unused for a while──> idle ──> evicted, least recently used first
 *                   └───> failed ──after a moment──> absent
 * ```
 * A new value is pinned so that it is not evicted before its reader returns. With more readers than memory, loads wait
 * in arrival order, and every reader advances. A failure is remembered briefly, so that the reader gets the error.
 */
import type { PendingLoad } from '../partition/partition-read.ts'
import type { Clock } from '../runtime/clock.ts'

export interface CacheItem {
  readonly key: string
  readonly bytes: number
}

/** Downloads the values of several items, in their order. */
export type Loader<Value> = () => Promise<readonly Value[]>

export type Lookup<Value> = { readonly value: Value } | PendingLoad

interface Load<Value> extends PendingLoad {
  isDone: boolean
  readonly items: readonly CacheItem[]
  readonly loader: Loader<Value>
  readonly isAhead: boolean
  readonly finish: () => void
}

interface Cached<Value> {
  readonly value: Value
  readonly bytes: number
  usedAtMs: number
  isAhead: boolean
}

/** A reader may have left after one lookup, so a pin is short unless the value was loaded ahead and is still unread. */
const PIN_MS = { ahead: 10_000, other: 1000 }
const FAILURE_MS = 1000
/** An idle value is dropped after this time, so that the memory is returned when readers are done. */
const IDLE_MS = 300_000

export class LoadCache<Value> {
  readonly #limitBytes: number
  readonly #clock: Pick<Clock, 'monotonicMs'>
  /** Queued and running loads, by the key of each of their items. */
  readonly #loads = new Map<string, Load<Value>>()
  readonly #queue: Load<Value>[] = []
  /** Both maps are ordered by last use. */
  readonly #pinned = new Map<string, Cached<Value>>()
  readonly #idle = new Map<string, Cached<Value>>()
  readonly #failures = new Map<string, { readonly error: unknown; readonly atMs: number }>()
  /** The size of running loads and pinned values. */
  #busyBytes = 0
  #idleBytes = 0

  constructor(limitBytes: number, clock: Pick<Clock, 'monotonicMs'>) {
    this.#limitBytes = limitBytes
    this.#clock = clock
  }

  get usedBytes(): number {
    return this.#busyBytes + this.#idleBytes
  }

  /** Whether the key is cached, is being loaded, or has just failed. */
  has(key: string): boolean {
    return this.#pinned.has(key) || this.#idle.has(key) || this.#loads.has(key) || this.#failures.has(key)
  }

  /** Returns the cached value, or undefined. */
  peek(key: string): Value | undefined {
    const map = this.#pinned.has(key) ? this.#pinned : this.#idle
    const cached = map.get(key)
    if (cached === undefined) return undefined
    cached.usedAtMs = this.#clock.monotonicMs()
    cached.isAhead = false
    map.delete(key)
    map.set(key, cached)
    return cached.value
  }

  /** Returns the value, or else its load, which this call queues if necessary. Throws the error of a recent load. */
  lookUp(item: CacheItem, loader: Loader<Value>): Lookup<Value> {
    const value = this.peek(item.key)
    if (value !== undefined) return { value }
    const failure = this.#failures.get(item.key)
    if (failure !== undefined && this.#clock.monotonicMs() - failure.atMs < FAILURE_MS) throw failure.error
    this.#failures.delete(item.key)
    return this.#loads.get(item.key) ?? this.#enqueue([item], loader, false)
  }

  /** Waits for the value, and leaves it idle. Errors: those of the loader. */
  async get(item: CacheItem, loader: Loader<Value>): Promise<Value> {
    for (;;) {
      const found = this.lookUp(item, loader)
      if ('value' in found) {
        this.release(item.key)
        return found.value
      }
      await found.done
    }
  }

  /**
   * Starts to load items that the cache does not {@link has}, if that leaves half of the memory to other readers.
   * @returns whether the load has started.
   */
  prefetch(items: readonly CacheItem[], loader: Loader<Value>): boolean {
    if (this.#queue.length > 0 || this.#busyBytes + sizeOf(items) > this.#limitBytes / 2) return false
    this.#enqueue(items, loader, true)
    return true
  }

  /** Adds an idle value if there is memory for it. */
  add({ key, bytes }: CacheItem, value: Value): void {
    if (this.has(key) || !this.#evictFor(bytes)) return
    this.#idle.set(key, { value, bytes, usedAtMs: this.#clock.monotonicMs(), isAhead: false })
    this.#idleBytes += bytes
  }

  /** Allows a value to be evicted. */
  release(key: string): void {
    const cached = this.#pinned.get(key)
    if (cached === undefined) return
    this.#pinned.delete(key)
    this.#idle.set(key, cached)
    this.#busyBytes -= cached.bytes
    this.#idleBytes += cached.bytes
    this.#startQueued()
  }

  /** Expires pins, idle values and failures. Call it about once per second. */
  tick(): void {
    const nowMs = this.#clock.monotonicMs()
    for (const [key, { usedAtMs, isAhead }] of this.#pinned) {
      if (nowMs - usedAtMs >= PIN_MS[isAhead ? 'ahead' : 'other']) this.release(key)
    }
    for (const [key, { usedAtMs }] of this.#idle) {
      if (nowMs - usedAtMs < IDLE_MS) break
      this.#evict(key)
    }
    for (const [key, { atMs }] of this.#failures) if (nowMs - atMs >= FAILURE_MS) this.#failures.delete(key)
  }

  #enqueue(items: readonly CacheItem[], loader: Loader<Value>, isAhead: boolean): PendingLoad {
    const { promise: done, resolve: finish } = Promise.withResolvers<void>()
    const load: Load<Value> = { isDone: false, done, items, loader, isAhead, finish }
    for (const { key } of items) this.#loads.set(key, load)
    this.#queue.push(load)
    this.#startQueued()
    return load
  }

  #startQueued(): void {
    for (let load = this.#queue[0]; load !== undefined; load = this.#queue[0]) {
      const bytes = sizeOf(load.items)
      // A value that exceeds the whole limit is loaded alone.
      if (!this.#evictFor(bytes) && this.#busyBytes > 0) return
      this.#queue.shift()
      this.#busyBytes += bytes
      void this.#run(load)
    }
  }

  async #run(load: Load<Value>): Promise<void> {
    const { items } = load
    try {
      const values = await load.loader()
      const usedAtMs = this.#clock.monotonicMs()
      for (const [index, { key, bytes }] of items.entries())
        this.#pinned.set(key, { value: values[index]!, bytes, usedAtMs, isAhead: load.isAhead })
    } catch (error) {
      this.#busyBytes -= sizeOf(items)
      for (const { key } of items) this.#failures.set(key, { error, atMs: this.#clock.monotonicMs() })
    }
    for (const { key } of items) this.#loads.delete(key)
    load.isDone = true
    load.finish()
    this.#startQueued()
  }

  /** Evicts idle values until `bytes` fit. Returns whether they do. */
  #evictFor(bytes: number): boolean {
    for (const key of this.#idle.keys()) {
      if (this.usedBytes + bytes <= this.#limitBytes) break
      this.#evict(key)
    }
    return this.usedBytes + bytes <= this.#limitBytes
  }

  #evict(key: string): void {
    this.#idleBytes -= this.#idle.get(key)!.bytes
    this.#idle.delete(key)
  }
}

function sizeOf(items: readonly CacheItem[]): number {
  return items.reduce((sum, { bytes }) => sum + bytes, 0)
}
