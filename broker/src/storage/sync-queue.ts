/**
 * Decides how written files reach the disk: a few syncs at a time, or one sync of the whole file system for all that wait.
 *
 * With hundreds of busy partitions, a sync of its own for each small group of batches costs more processor time than all else
 * that is done with them. A shared one does as much with one call.
 * Invariant: a request is fulfilled by a sync that began after it: its own, or a shared one. Invariant: a shared sync that
 * fails fails all its requests, as nobody knows whose bytes were lost.
 */
import type { Clock } from '../runtime/clock.ts'

export interface SyncQueueOptions {
  /** Syncs of single files under way at one time; >= 1. */
  readonly ownCountMax: number
  /**
   * Makes durable what was written to the file system, files and names, before the call. Rejects if any of it may have
   * been lost, since the last call too. Resolves to false if that cannot be done here.
   */
  readonly syncAll: () => Promise<boolean>
  readonly clock: Pick<Clock, 'monotonicMs' | 'schedule'>
  /** Requests that share a sync when so many wait; default {@link SHARED_COUNT_MIN}. */
  readonly sharedCountMin?: number
}

interface Request {
  /** The sync of its own. */
  readonly sync: () => Promise<void>
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
}

/** Of a shared sync. Not done: each request needs a sync of its own. */
type Outcome = 'done' | 'not-done' | { readonly error: unknown }

/** With fewer waiting, syncs of their own are faster. */
export const SHARED_COUNT_MIN = 24
/** For so long after that many shared a sync, all requests share one: they come in bursts, whose first would each get its own. */
const BUSY_MS = 500
/** Other programs may have written much to the same file system. */
const SHARED_MS_MAX = 3000
/** Until syncs are shared again, after one that took too long, failed, or could not be done. */
const PAUSE_MS = 10_000

export class SyncQueue {
  readonly #options: SyncQueueOptions
  #waiting: Request[] = []
  #ownCount = 0
  /** A shared sync runs or is about to: requests that arrive wait for the next one that begins. */
  #isSharing = false
  /** A shared sync has not ended yet, also one that nobody waits for any more. */
  #isSyncingAll = false
  /** Nothing is shared before, by the monotonic clock. */
  #pausedUntilMs = 0
  /** Everything is shared before, by the monotonic clock. */
  #busyUntilMs = 0

  constructor(options: SyncQueueOptions) {
    this.#options = options
  }

  /** Resolves once everything that `sync` would make durable now is durable. Errors: those of `sync`. */
  run(sync: () => Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ sync, resolve, reject })
      this.#next()
    })
  }

  #next(): void {
    if (this.#isSharing || this.#waiting.length === 0) return
    const { clock, ownCountMax } = this.#options
    const nowMs = clock.monotonicMs()
    const mayShare = !this.#isSyncingAll && nowMs >= this.#pausedUntilMs
    if (mayShare && this.#areMany(this.#waiting)) void this.#share()
    else if (mayShare && nowMs < this.#busyUntilMs) this.#gather()
    else while (this.#ownCount < ownCountMax && this.#waiting.length > 0) this.#begin(this.#waiting.shift()!)
  }

  #areMany(requests: readonly Request[]): boolean {
    return requests.length >= (this.#options.sharedCountMin ?? SHARED_COUNT_MIN)
  }

  /** Shares a sync behind the microtasks that are queued: the other batches of a frame come with them. */
  #gather(): void {
    this.#isSharing = true
    queueMicrotask(() => void this.#share())
  }

  #begin({ sync, resolve, reject }: Request): void {
    this.#ownCount++
    const end = (): void => {
      this.#ownCount--
      this.#next()
    }
    sync().then(
      () => {
        resolve()
        end()
      },
      (error: unknown) => {
        reject(error)
        end()
      },
    )
  }

  async #share(): Promise<void> {
    this.#isSharing = true
    const requests = this.#waiting
    this.#waiting = []
    const outcome = await this.#syncAll()
    this.#isSharing = false
    const nowMs = this.#options.clock.monotonicMs()
    if (outcome !== 'done') this.#pausedUntilMs = nowMs + PAUSE_MS
    else if (this.#areMany(requests)) this.#busyUntilMs = nowMs + BUSY_MS
    if (outcome === 'done') for (const { resolve } of requests) resolve()
    else if (outcome === 'not-done') this.#waiting = [...requests, ...this.#waiting]
    else for (const { reject } of requests) reject(outcome.error)
    this.#next()
  }

  #syncAll(): Promise<Outcome> {
    const { syncAll, clock } = this.#options
    return new Promise((resolve) => {
      this.#isSyncingAll = true
      const cancel = clock.schedule(SHARED_MS_MAX, () => resolve('not-done'))
      const end = (outcome: Outcome): void => {
        this.#isSyncingAll = false
        cancel()
        resolve(outcome)
      }
      syncAll().then(
        (isDone) => end(isDone ? 'done' : 'not-done'),
        (error: unknown) => end({ error }),
      )
    })
  }
}
