/**
 * Runs small disk calls synchronously on the main thread as long as they are fast. Such a call takes microseconds while
 * the kernel has the data cached, but costs 0.1 ms of CPU time through the thread pool. That adds up: opening a
 * partition or writing to it for the first time takes twenty calls.
 *
 * A slow call means that the disk has to be read or is busy. Calls then run concurrently in the thread pool for a
 * while. When a turn of the event loop has used up its time budget, further calls wait for the next turn.
 */
import { performance } from 'node:perf_hooks'

/** Duration at which a call counts as slow. Other processes on a busy machine delay a call by up to 3 ms. */
const SLOW_CALL_MS = 5
/** After a slow call, how long calls use the thread pool before the main thread is tried again. */
const THREAD_POOL_PERIOD_MS = 50
/** A write that takes this long has waited for the disk, and not just for the CPU. */
const BLOCKED_WRITE_MS = 40
/** Writes then use the thread pool for this multiple of its duration, which bounds their share of the event loop. */
const BLOCKED_WRITE_FACTOR = 50
const BLOCKED_PERIOD_MAX_MS = 60_000
/** Time budget per turn of the event loop for calls and the work between them. */
const TURN_BUDGET_MS = 10

export interface InlineIoOptions {
  /**
   * A call of at least this duration also counts as slow if the process has read from a disk since the last such call.
   * Without a read, it has only waited for a CPU.
   */
  readonly diskReadMs?: number
  /** Default: the operating system's count for this process. */
  readonly diskReadCount?: () => number
  /** Default: `performance.now`. */
  readonly nowMs?: () => number
  /** Runs a task in the next turn of the event loop. Default: `setImmediate`. */
  readonly nextTurn?: (task: () => void) => void
}

export class InlineIo {
  readonly #diskReadMs: number
  readonly #diskReadCount: () => number
  #seenDiskReadCount = 0
  readonly #nowMs: () => number
  readonly #nextTurn: (task: () => void) => void
  /** When the first call of this event loop turn began; null if there has been none. */
  #turnStartMs: number | null = null
  #useThreadPoolUntilMs = 0
  /** 0 while no write has blocked. */
  #writesBlockUntilMs = 0
  /** Calls that wait for the next turn, first come first served. */
  #waiting: (() => void)[] = []

  constructor({
    diskReadMs = SLOW_CALL_MS,
    diskReadCount = () => process.resourceUsage().fsRead,
    nowMs = () => performance.now(),
    nextTurn = setImmediate,
  }: InlineIoOptions = {}) {
    this.#diskReadMs = diskReadMs
    this.#diskReadCount = diskReadCount
    this.#nowMs = nowMs
    this.#nextTurn = nextTurn
  }

  /**
   * Runs one of the two forms of a call, and passes on its result or error.
   * @param syncCall the synchronous call.
   * @param asyncCall the same call through the thread pool.
   */
  run<T>(syncCall: () => T, asyncCall: () => Promise<T>): Promise<T> {
    const nowMs = this.#nowMs()
    this.#beginTurn(nowMs)
    if (this.#waiting.length === 0 && !this.#isTurnBudgetSpent(nowMs)) return this.#call(syncCall, asyncCall, nowMs)
    return new Promise((resolve) => {
      this.#waiting.push(() => resolve(this.#call(syncCall, asyncCall, this.#nowMs())))
    })
  }

  /** Runs a synchronous write, and notes whether it blocked. */
  timeWrite(write: () => void): void {
    const startMs = this.#nowMs()
    write()
    const endMs = this.#nowMs()
    if (endMs - startMs < BLOCKED_WRITE_MS) return
    this.expectBlocking(Math.min(BLOCKED_PERIOD_MAX_MS, BLOCKED_WRITE_FACTOR * (endMs - startMs)))
  }

  /** Moves writes and all other calls to the thread pool for a while. */
  expectBlocking(forMs: number): void {
    this.#writesBlockUntilMs = Math.max(this.#writesBlockUntilMs, this.#nowMs() + forMs)
  }

  /** Whether a synchronous write has recently blocked, or is expected to. */
  get writesBlock(): boolean {
    if (this.#writesBlockUntilMs !== 0 && this.#nowMs() >= this.#writesBlockUntilMs) this.#writesBlockUntilMs = 0
    return this.#writesBlockUntilMs !== 0
  }

  #call<T>(syncCall: () => T, asyncCall: () => Promise<T>, startMs: number): Promise<T> {
    if (startMs < this.#useThreadPoolUntilMs || this.writesBlock) return asyncCall()
    try {
      return Promise.resolve(syncCall())
    } catch (error) {
      return Promise.reject(error)
    } finally {
      const endMs = this.#nowMs()
      if (this.#isSlow(endMs - startMs)) this.#useThreadPoolUntilMs = endMs + THREAD_POOL_PERIOD_MS
    }
  }

  #isSlow(durationMs: number): boolean {
    if (durationMs > SLOW_CALL_MS) return true
    if (durationMs <= this.#diskReadMs) return false
    const seenCount = this.#seenDiskReadCount
    this.#seenDiskReadCount = this.#diskReadCount()
    return this.#seenDiskReadCount !== seenCount
  }

  #beginTurn(nowMs: number): void {
    if (this.#turnStartMs !== null) return
    this.#turnStartMs = nowMs
    this.#nextTurn(() => this.#endTurn())
  }

  #endTurn(): void {
    this.#turnStartMs = null
    if (this.#waiting.length === 0) return
    this.#beginTurn(this.#nowMs())
    let count = 0
    while (count < this.#waiting.length && !this.#isTurnBudgetSpent(this.#nowMs())) this.#waiting[count++]!()
    this.#waiting.splice(0, count)
  }

  #isTurnBudgetSpent(nowMs: number): boolean {
    return nowMs - this.#turnStartMs! >= TURN_BUDGET_MS
  }
}

/** For the many small reads of key lookups. Any of them that has waited for a disk counts as slow. */
export const LOOKUP_IO: InlineIo = new InlineIo({ diskReadMs: 0.4 })
