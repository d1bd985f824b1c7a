/**
 * Takes what a follower writes in bulk out of the page cache, behind its newest bytes.
 *
 * Consumers read from leaders, yet with three copies two thirds of a broker's writes are those of followers. Without them the cache
 * holds three times as much for consumers that are behind, and the next writes get the same pages again instead of new ones,
 * which a virtual machine may first have to get from its host. Slow logs are left alone: all of them may fit.
 */
import type { LogCore } from './log-core.ts'
import type { Segment } from './segment.ts'

const MIB = 1024 * 1024
/** Bytes dropped at once, at multiples of this, as the kernel drops only whole folios. */
const STEP_BYTES = 2 * MIB
/** What may not be synced yet, and so cannot be dropped: one group of writes. More would make reused pages cold. */
const KEPT_BYTES = 4 * MIB
/** A log that grows at least so fast is written in bulk. */
const BULK_BYTES_PER_MS = (4 * MIB) / 1000

export class CopyPages {
  readonly #core: LogCore
  #segment: Segment | null = null
  /** In `#segment`: what is below was dropped, or stays. */
  #position = 0
  #atMs = 0

  constructor(core: LogCore) {
    this.#core = core
  }

  /** Small logs need none. Every replica reads a compacted log again. */
  static isNeededBy({ activeSegment, config }: LogCore): boolean {
    return activeSegment.sizeBytes >= KEPT_BYTES && !config.isCompacted
  }

  /** A follower has written. */
  advance(): void {
    const { activeSegment: segment, fileSystem, options } = this.#core
    const from = this.#position
    const to = Math.floor((segment.sizeBytes - KEPT_BYTES) / STEP_BYTES) * STEP_BYTES
    if (segment === this.#segment && to === from) return
    const nowMs = options.clock.nowMs()
    const isBulk = segment === this.#segment && to > from && to - from >= BULK_BYTES_PER_MS * (nowMs - this.#atMs)
    if (isBulk) void fileSystem.dropPages?.(segment.logPath, from, to)
    this.#segment = segment
    this.#position = to
    this.#atMs = nowMs
  }
}
