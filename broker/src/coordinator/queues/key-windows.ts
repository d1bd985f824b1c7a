/**
 * Limits the open jobs of each key in a queue that is ordered by key. The first jobs of a key in a partition are its
 * *window*. The rest are surplus (surplus.ts), and are opened as the window empties.
 *
 * Invariant: in a partition, a key's open jobs precede its surplus.
 */
import { orderingKeyOf } from './job-content.ts'
import type { KeyedJob } from './key-order.ts'
import type { NewJob } from './new-jobs.ts'
import { OffsetRanges } from './offset-ranges.ts'
import type { OpenJobs } from './open-jobs.ts'
import type { Surplus } from './surplus.ts'
import type { TrackedJob } from './waiting-workers.ts'

interface Window {
  readonly partition: number
  readonly key: string
  openCount: number
  /** Null until the key has a surplus. */
  offsets: OffsetRanges | null
  isReading: boolean
  /** Lets the key's next job go. It waits for the surplus, whose first job may precede the key's jobs elsewhere. */
  release: (() => void) | null
}

export interface KeyWindowsOptions {
  readonly open: OpenJobs
  readonly surplus: Surplus
  /** Default: {@link WINDOW_COUNT}. */
  readonly windowCount?: number | undefined
}

const WINDOW_COUNT = 256
/** From this many open jobs in a partition on, windows hold two jobs. */
const CROWDED_COUNT = 20_000

export class KeyWindows {
  readonly #options: KeyWindowsOptions
  readonly #admit: (tracked: TrackedJob, job: NewJob) => void
  /** By partition and key. */
  readonly #windows: Map<string, Window>[] = []

  /** @param admit receives each job that is opened. */
  constructor(options: KeyWindowsOptions, admit: (tracked: TrackedJob, job: NewJob) => void) {
    this.#options = options
    this.#admit = admit
  }

  /** Whether {@link add} may be called for the job. */
  hasCapacity(job: NewJob): boolean {
    const { open, surplus } = this.#options
    const isSurplus = surplus.mayPrecede(job) || this.#fullWindowOf(job) !== undefined
    return isSurplus ? surplus.hasCapacity(job.partition) : open.hasCapacity(job.partition)
  }

  /** Opens a job that was just taken from the new jobs, or adds it to the surplus. */
  add(job: NewJob): void {
    const { open, surplus } = this.#options
    const window = this.#fullWindowOf(job)
    if (surplus.mayPrecede(job)) surplus.addToRescan(job)
    else if (window === undefined) this.#admit(open.add(job, open.ledgerOf(job).holdNew(job.offset)), job)
    else {
      surplus.add(job)
      this.#defer(window, job)
    }
  }

  /** Continues the rescan. Without capacity for open jobs, it does so only if a delivery waits for it. */
  rescan(isAwaited: boolean): void {
    const { open, surplus } = this.#options
    const onJob = (job: NewJob): void => {
      const window = this.#fullWindowOf(job)
      if (window === undefined) this.#openSurplus(job)
      else this.#defer(window, job)
    }
    surplus.rescan(onJob, (partition) => isAwaited || open.hasCapacity(partition))
  }

  /** Counts a job that was added to the order of its key. */
  onAdded({ key, tracked: { partition } }: KeyedJob): void {
    if (key === null) return
    this.#windows[partition] ??= new Map()
    const window = this.#windows[partition].get(key)
    if (window !== undefined) window.openCount++
    else
      this.#windows[partition].set(key, {
        partition,
        key,
        openCount: 1,
        offsets: null,
        isReading: false,
        release: null,
      })
  }

  /** Calls `release` as soon as the finished job may leave the order of its key. */
  onFinished({ key, tracked }: KeyedJob, release: () => void): void {
    const window = key === null ? undefined : this.#windows[tracked.partition]!.get(key)
    if (window === undefined || --window.openCount > 0) release()
    else window.release = release
    if (window !== undefined) this.#refill(window)
  }

  #fullWindowOf({ partition, content }: NewJob): Window | undefined {
    const key = orderingKeyOf(content)
    const window = key === null ? undefined : this.#windows[partition]?.get(key)
    if (window === undefined || window.isReading || window.offsets?.count) return window
    return window.openCount >= this.#countMax(partition) ? window : undefined
  }

  #openSurplus(job: NewJob): void {
    const { open, surplus } = this.#options
    const tracked = surplus.open(job)
    // Otherwise a later job of its key could be stored as open, and this one as surplus.
    open.ledgerOf(job).save(tracked.job)
    this.#admit(tracked, job)
  }

  #defer(window: Window, { offset }: NewJob): void {
    window.offsets ??= new OffsetRanges(this.#options.open.budget)
    window.offsets.push(offset)
  }

  #refill(window: Window): void {
    const { surplus } = this.#options
    const { partition, openCount } = window
    const countMax = this.#countMax(partition)
    if (window.isReading || 2 * openCount > countMax) return
    const offsets = window.offsets === null ? [] : surplus.takeOffsets(partition, window.offsets, countMax - openCount)
    if (offsets.length === 0) {
      if (openCount === 0) this.#windows[partition]!.delete(window.key)
      release(window)
      return
    }
    window.isReading = true
    const onJob = (job: NewJob): void => {
      this.#openSurplus(job)
      release(window)
    }
    surplus.read(partition, offsets, onJob, () => {
      window.isReading = false
      this.#refill(window)
    })
  }

  #countMax(partition: number): number {
    const { open, windowCount = WINDOW_COUNT } = this.#options
    const isCrowded = open.ledgers[partition]!.openCount >= CROWDED_COUNT || open.budget.isTrackingExhausted
    return isCrowded ? 2 : windowCount
  }
}

function release(window: Window): void {
  window.release?.()
  window.release = null
}
