/**
 * A pool of large reusable buffers, because a newly allocated buffer costs a page fault for every 4 KiB.
 *
 * The pool keeps at most {@link BufferPoolOptions.keptBytesMax} bytes of free buffers. It discards them all after 10 to
 * 20 seconds without use.
 */
import type { Clock } from './clock.ts'

/**
 * The smallest buffer size; each size class is twice the previous one. Sizes are a sixteenth above a power of two,
 * because a log read fetches slightly more than was requested in order to find a batch boundary.
 */
const SMALLEST_BUFFER_BYTES = 4096 + 256
const IDLE_TIMEOUT_MS = 10_000
const KEPT_BYTES_MAX = 64 * 1024 * 1024

export interface BufferPoolOptions {
  readonly clock: Pick<Clock, 'schedule'>
  /** At most 64 MiB, which is also the default. */
  readonly keptBytesMax?: number
}

export class BufferPool {
  readonly #clock: Pick<Clock, 'schedule'>
  readonly #keptBytesMax: number
  /** Free buffers, indexed by size class. A buffer of class `n` has `SMALLEST_BUFFER_BYTES * 2 ** n` bytes. */
  readonly #free: Buffer[][] = []
  #keptBytes = 0
  #wasUsed = false
  #isIdleCheckScheduled = false

  constructor({ clock, keptBytesMax = KEPT_BYTES_MAX }: BufferPoolOptions) {
    this.#clock = clock
    this.#keptBytesMax = Math.min(keptBytesMax, KEPT_BYTES_MAX)
  }

  get keptBytes(): number {
    return this.#keptBytes
  }

  /** Returns an uninitialized buffer of at least `bytes`. */
  take(bytes: number): Buffer {
    this.#wasUsed = true
    const sizeClass = sizeClassOf(bytes)
    const buffer = this.#free[sizeClass]?.pop()
    if (buffer === undefined) return Buffer.allocUnsafeSlow(capacityOf(bytes))
    this.#keptBytes -= buffer.length
    return buffer
  }

  /** Returns a buffer to the pool. It must be a whole buffer from {@link take} that is no longer in use. */
  release(buffer: Buffer): void {
    if (this.#keptBytes + buffer.length > this.#keptBytesMax) return
    const sizeClass = sizeClassOf(buffer.length)
    this.#free[sizeClass] ??= []
    this.#free[sizeClass].push(buffer)
    this.#keptBytes += buffer.length
    if (!this.#isIdleCheckScheduled) this.#scheduleIdleCheck()
  }

  #scheduleIdleCheck(): void {
    this.#isIdleCheckScheduled = true
    this.#wasUsed = false
    this.#clock.schedule(IDLE_TIMEOUT_MS, () => {
      this.#isIdleCheckScheduled = false
      if (this.#wasUsed) this.#scheduleIdleCheck()
      else this.#clear()
    })
  }

  #clear(): void {
    this.#free.length = 0
    this.#keptBytes = 0
  }
}

function capacityOf(bytes: number): number {
  return SMALLEST_BUFFER_BYTES * 2 ** sizeClassOf(bytes)
}

function sizeClassOf(bytes: number): number {
  return Math.max(0, Math.ceil(Math.log2(bytes / SMALLEST_BUFFER_BYTES)))
}

/**
 * The pooled buffer of one log read. A read may need several attempts and keeps only the data of the last attempt, so
 * each buffer replaces the previous one.
 */
export class PooledMemory {
  readonly #pool: BufferPool
  #buffer: Buffer | null = null

  constructor(pool: BufferPool) {
    this.#pool = pool
  }

  /** The size of the pooled buffer that {@link take} uses for a request of `bytes`. */
  capacityFor(bytes: number): number {
    return capacityOf(bytes)
  }

  /** Returns a buffer of exactly `bytes`. The previously taken buffer must no longer be used. */
  take(bytes: number): Buffer {
    if (this.#buffer === null || this.#buffer.length < bytes) {
      this.release()
      this.#buffer = this.#pool.take(bytes)
    }
    return this.#buffer.subarray(0, bytes)
  }

  /** Returns the memory to the pool. Data that was read into it must no longer be used. */
  release(): void {
    if (this.#buffer !== null) this.#pool.release(this.#buffer)
    this.#buffer = null
  }
}
