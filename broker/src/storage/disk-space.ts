/**
 * Monitors free space on the data directory's disk and decides what may still be written.
 *
 * ```
 *  free  ──────── ample ────────│── low ──│──────── reserve ────────│── exhausted ──│ 0
 * ```
 * `low` raises a warning. At `reserve`, client records are rejected. At `exhausted`, replicated records are rejected
 * too, and only metadata, group state and the key-value store are still written.
 *
 * The reserve exists because freeing space itself requires writes. Deleting records appends a batch to a log, lowering
 * a retention appends a metadata record, and both write to the key-value store.
 *
 * The file system is queried once per second, and immediately when the bytes accepted since the last query could reach
 * the next level. Accepted bytes that are not written yet count as used. Levels have hysteresis, so that they do not
 * flap: free space must rise slightly above a level's limit before the level is left.
 */
import type { DiskSpace } from './file-system.ts'

/** From most to least free space. */
export const DISK_SPACE_LEVELS = ['ample', 'low', 'reserve', 'exhausted'] as const
export type DiskSpaceLevel = (typeof DISK_SPACE_LEVELS)[number]

/** The thresholds of the levels. Each level applies when the free bytes fall below its threshold. */
export interface DiskSpaceLimits {
  readonly lowBytes: number
  readonly reserveBytes: number
  readonly exhaustedBytes: number
}

export interface DiskSpaceMonitorOptions {
  /** Reads the disk's free and total space; null if the file system does not report them. May reject. */
  readonly query: () => Promise<DiskSpace | null>
  readonly clock: { every(intervalMs: number, task: () => void): () => void }
  /** The configured reserve; null derives it from the size of the disk. */
  readonly reserveBytes: number | null
  /** Called synchronously when the level changes. */
  readonly onLevel: (level: DiskSpaceLevel, before: DiskSpaceLevel) => void
  /** Called for the first of consecutive failed queries. */
  readonly onQueryFailed: (error: unknown) => void
}

const QUERY_INTERVAL_MS = 1000
const MEBIBYTE = 1024 * 1024
const GIBIBYTE = 1024 * MEBIBYTE
const RESERVE_FRACTION = 0.05
/** Minimum reserve. Even on a small disk, the key-value store writes 4 MiB logs and then copies them into tables. */
const RESERVE_BYTES_MIN = 8 * MEBIBYTE
const RESERVE_FRACTION_MAX = 0.25
const RESERVE_BYTES_MAX = GIBIBYTE
const LOW_FRACTION = 0.1
/** The threshold of the `low` level is at least this multiple of the reserve. */
const LOW_RESERVE_MULTIPLE = 1.5
const LOW_BYTES_MAX = 5 * GIBIBYTE
/** Fraction of the reserve that replicated records must leave free. */
const EXHAUSTED_FRACTION = 0.5
/** A level is left when free space exceeds its limit by this factor. */
const HYSTERESIS_FACTOR = 1.125

/**
 * Computes the thresholds for a disk of the given size.
 * @param reserveBytes the configured reserve; null selects 5 % of the disk, between 8 MiB and 1 GiB.
 */
export function diskSpaceLimits(totalBytes: number, reserveBytes: number | null): DiskSpaceLimits {
  const defaultReserveBytes = Math.min(RESERVE_BYTES_MAX, Math.max(RESERVE_BYTES_MIN, totalBytes * RESERVE_FRACTION))
  const reserve = Math.floor(reserveBytes ?? Math.min(defaultReserveBytes, totalBytes * RESERVE_FRACTION_MAX))
  const low = Math.max(LOW_RESERVE_MULTIPLE * reserve, Math.min(LOW_BYTES_MAX, totalBytes * LOW_FRACTION))
  return { lowBytes: Math.floor(low), reserveBytes: reserve, exhaustedBytes: Math.floor(reserve * EXHAUSTED_FRACTION) }
}

/** Returns the level for `freeBytes`. The hysteresis depends on `before`, the level that has applied until now. */
export function diskSpaceLevel(freeBytes: number, limits: DiskSpaceLimits, before: DiskSpaceLevel): DiskSpaceLevel {
  const from = DISK_SPACE_LEVELS.indexOf(before)
  const isBelow = (limitBytes: number, level: DiskSpaceLevel): boolean =>
    freeBytes < limitBytes * (from >= DISK_SPACE_LEVELS.indexOf(level) ? HYSTERESIS_FACTOR : 1)
  if (isBelow(limits.exhaustedBytes, 'exhausted')) return 'exhausted'
  if (isBelow(limits.reserveBytes, 'reserve')) return 'reserve'
  return isBelow(limits.lowBytes, 'low') ? 'low' : 'ample'
}

export class DiskSpaceMonitor {
  readonly #options: DiskSpaceMonitorOptions
  readonly #stopPolling: () => void
  #level: DiskSpaceLevel = 'ample'
  #space: DiskSpace | null = null
  #limits: DiskSpaceLimits | null = null
  /** Bytes that were accepted and may not have been written yet. */
  #outstandingBytes = 0
  /** Bytes accepted in this query interval and in the previous one. Their sum bounds the outstanding bytes. */
  #acceptedBytes = 0
  #previousAcceptedBytes = 0
  /** Accepted bytes that the last query did not count as used. */
  #uncountedBytes = 0
  /** The bytes that can be accepted before the next level begins. */
  #allowanceBytes = Number.POSITIVE_INFINITY
  #querying: Promise<void> | null = null
  #lastQueryFailed = false

  constructor(options: DiskSpaceMonitorOptions) {
    this.#options = options
    this.#stopPolling = options.clock.every(QUERY_INTERVAL_MS, () => this.#tick())
  }

  get level(): DiskSpaceLevel {
    return this.#level
  }

  /** The free and total space that the last query reported; null before the first query. */
  get space(): DiskSpace | null {
    return this.#space
  }

  /** The free bytes minus the accepted bytes that the last query did not count; null before the first query. */
  get unclaimedBytes(): number | null {
    return this.#space === null ? null : Math.max(0, this.#space.freeBytes - this.#uncountedBytes)
  }

  /** The thresholds of the levels; null before the first query. */
  get limits(): DiskSpaceLimits | null {
    return this.#limits
  }

  /** Records bytes that were accepted for writing. They count as used space immediately. */
  recordAccepted(bytes: number): void {
    this.#acceptedBytes += bytes
    this.#outstandingBytes += bytes
    this.#uncountedBytes += bytes
    if (this.#uncountedBytes <= this.#allowanceBytes) return
    this.#updateLevel()
    void this.query()
  }

  /** Records that bytes passed to {@link recordAccepted} have been written. */
  recordWritten(bytes: number): void {
    this.#outstandingBytes = Math.max(0, this.#outstandingBytes - bytes)
  }

  /** Queries the file system, unless a query is running. Never rejects. */
  query(): Promise<void> {
    this.#querying ??= this.#query().finally(() => {
      this.#querying = null
    })
    return this.#querying
  }

  async stop(): Promise<void> {
    this.#stopPolling()
    await this.#querying
  }

  #tick(): void {
    this.#previousAcceptedBytes = this.#acceptedBytes
    this.#acceptedBytes = 0
    void this.query()
  }

  async #query(): Promise<void> {
    // Bytes that were accepted and then dropped, such as duplicate entries, count for at most two intervals.
    this.#outstandingBytes = Math.min(this.#outstandingBytes, this.#acceptedBytes + this.#previousAcceptedBytes)
    const writtenBytes = this.#uncountedBytes - this.#outstandingBytes
    let space: DiskSpace | null = null
    try {
      space = await this.#options.query()
      this.#lastQueryFailed = false
    } catch (error) {
      if (!this.#lastQueryFailed) this.#options.onQueryFailed(error)
      this.#lastQueryFailed = true
    }
    this.#uncountedBytes -= writtenBytes
    this.#space = space
    this.#limits = space === null ? null : diskSpaceLimits(space.totalBytes, this.#options.reserveBytes)
    this.#updateLevel()
  }

  #updateLevel(): void {
    const before = this.#level
    if (this.#space === null || this.#limits === null) {
      this.#level = 'ample'
      this.#allowanceBytes = Number.POSITIVE_INFINITY
    } else {
      const { freeBytes, brokerCount = 1 } = this.#space
      this.#level = diskSpaceLevel(freeBytes - this.#uncountedBytes, this.#limits, before)
      this.#allowanceBytes = (freeBytes - nextLimit(this.#limits, this.#level)) / brokerCount
    }
    if (this.#level !== before) this.#options.onLevel(this.#level, before)
  }
}

/** Free bytes at which the next level begins. */
function nextLimit(limits: DiskSpaceLimits, level: DiskSpaceLevel): number {
  const { lowBytes, reserveBytes, exhaustedBytes } = limits
  return { ample: lowBytes, low: reserveBytes, reserve: exhaustedBytes, exhausted: Number.NEGATIVE_INFINITY }[level]
}
