/**
 * Evicts a follower's bulk writes from the page cache, except for the newest bytes.
 *
 * Consumers read from leaders, yet with a replication factor of 3, two thirds of a broker's writes are follower writes.
 * Evicting those writes lets the cache hold three times as much data for lagging consumers. It also lets later writes
 * reuse the same pages. That is faster in a virtual machine, which may have to request new pages from its host. Logs
 * with a low write rate are not evicted, because they may fit in the cache entirely, unless the journal shows that all
 * logs together are written in bulk.
 */
import type { LogCore } from './log-core.ts'
import type { Segment } from './segment.ts'

const MIB = 1024 * 1024
/**
 * Pages are dropped in aligned multiples of this size, because the kernel drops only whole folios (groups of pages).
 */
const STEP_BYTES = 2 * MIB
/** The number of newest bytes that stay cached. If more were kept, the pages would be cold when they are reused. */
const KEPT_BYTES = 4 * MIB
/** Minimum growth rate at which a log counts as written in bulk. */
const BULK_BYTES_PER_MS = (4 * MIB) / 1000
/** The same for all journaled logs together. */
const JOURNAL_BULK_BYTES_PER_MS = (32 * MIB) / 1000

export class FollowerPageEviction {
  readonly #core: LogCore
  #segment: Segment | null = null
  /** The position in `#segment` up to which pages have been handled, either by dropping or by keeping them. */
  #position = 0
  /** The time at which `#position` was last set. */
  #positionSetAtMs = 0
  /** The journal's total at that time. */
  #journaledBytes = 0

  constructor(core: LogCore) {
    this.#core = core
  }

  /**
   * Whether eviction applies to the log. It does not for small logs, or for compacted ones, which every replica reads
   * again to compact them.
   */
  static isNeededBy({ activeSegment, config }: LogCore): boolean {
    return activeSegment.sizeBytes >= KEPT_BYTES && !config.isCompacted
  }

  /** Drops the older pages if the log is being written in bulk. Called after each write of a follower. */
  advance(): void {
    const { activeSegment: segment, fileSystem, options, journal } = this.#core
    const previous = this.#segment
    const from = this.#position
    // Only synced pages can be dropped.
    const to = Math.floor(Math.min(segment.syncedBytes, segment.sizeBytes - KEPT_BYTES) / STEP_BYTES) * STEP_BYTES
    if (segment === previous && to === from) return
    const nowMs = options.clock.nowMs()
    const journaledBytes = journal?.appendedBytes ?? 0
    if (previous !== null) {
      const end = segment === previous ? to : previous.syncedBytes
      const grownBytes = segment === previous ? to - from : end - from - KEPT_BYTES + to
      const elapsedMs = nowMs - this.#positionSetAtMs
      const isBulk =
        grownBytes >= BULK_BYTES_PER_MS * elapsedMs ||
        journaledBytes - this.#journaledBytes > JOURNAL_BULK_BYTES_PER_MS * elapsedMs
      if (isBulk && end > from) void fileSystem.dropPages?.(previous.logPath, from, end)
    }
    this.#segment = segment
    this.#position = segment === previous ? to : 0
    this.#positionSetAtMs = nowMs
    this.#journaledBytes = journaledBytes
  }
}
