/**
 * Evicts a follower's bulk writes from the page cache, except for the newest bytes.
 *
 * Consumers read from leaders, yet with a replication factor of 3, two thirds of a broker's writes are follower writes.
 * Evicting those writes lets the cache hold three times as much data for lagging consumers. It also lets later writes
 * reuse the same pages. That is faster in a virtual machine, which may have to request new pages from its host. Logs
 * with a low write rate are not evicted, because they may fit in the cache entirely.
 */
import type { LogCore } from './log-core.ts'
import type { Segment } from './segment.ts'

const MIB = 1024 * 1024
/**
 * Pages are dropped in aligned multiples of this size, because the kernel drops only whole folios (groups of pages).
 */
const STEP_BYTES = 2 * MIB
/**
 * The number of newest bytes that stay cached. It is the size of one group commit, whose pages may be unsynced and so
 * cannot be dropped. If more were kept, the pages would be cold by the time they are reused.
 */
const KEPT_BYTES = 4 * MIB
/** Minimum growth rate at which a log counts as written in bulk. */
const BULK_BYTES_PER_MS = (4 * MIB) / 1000

export class FollowerPageEviction {
  readonly #core: LogCore
  #segment: Segment | null = null
  /** The position in `#segment` up to which pages have been handled, either by dropping or by keeping them. */
  #position = 0
  /** The time at which `#position` was last set. */
  #positionSetAtMs = 0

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
    const { activeSegment: segment, fileSystem, options } = this.#core
    const from = this.#position
    const to = Math.floor((segment.sizeBytes - KEPT_BYTES) / STEP_BYTES) * STEP_BYTES
    if (segment === this.#segment && to === from) return
    const nowMs = options.clock.nowMs()
    const isBulk =
      segment === this.#segment && to > from && to - from >= BULK_BYTES_PER_MS * (nowMs - this.#positionSetAtMs)
    if (isBulk) void fileSystem.dropPages?.(segment.logPath, from, to)
    this.#segment = segment
    this.#position = to
    this.#positionSetAtMs = nowMs
  }
}
