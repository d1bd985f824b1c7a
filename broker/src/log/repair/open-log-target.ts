/** Locates and overwrites corruption that a read or a scrub found in an open log. Appends continue meanwhile. */
import { baseOffsetOf, lastOffsetOf } from '@stratalog/proto/records'
import { nullIfMissing } from '../../storage/file-system.ts'
import type { LogCore } from '../log-core.ts'
import type { LogSegmentCorruptError } from '../log-errors.ts'
import type { LogWriter } from '../log-writer.ts'
import type { Segment } from '../segment.ts'
import {
  type CorruptRange,
  findCorruptRange,
  overwriteSegment,
  type RepairTarget,
  type SegmentLayout,
  withFile,
} from './corrupt-range.ts'
import { type BatchBoundary, readBatchAt } from './segment-walk.ts'

export class OpenLogTarget implements RepairTarget {
  readonly #core: LogCore
  readonly #writer: LogWriter
  readonly #error: LogSegmentCorruptError
  /** The segment that was searched, and the log's truncation count at that time. */
  #searched: { readonly segment: Segment; readonly truncationCount: number } | null = null

  constructor(core: LogCore, writer: LogWriter, error: LogSegmentCorruptError) {
    this.#core = core
    this.#writer = writer
    this.#error = error
  }

  async findRange(): Promise<CorruptRange | null> {
    const core = this.#core
    const segment = core.segments.find(({ logPath }) => logPath === this.#error.path)
    if (segment === undefined) return null
    this.#searched = { segment, truncationCount: core.truncationCount }
    try {
      const range = await this.#search(segment)
      return this.#isUnchanged() ? range : null
    } catch (error) {
      return nullIfMissing(error)
    }
  }

  /** Runs in a step, which excludes truncations. Errors: LOG_IO_FAILED, LOG_DISK_FULL, LOG_CLOSED. */
  write(batches: Buffer, position: number): Promise<boolean> {
    const core = this.#core
    const { path } = this.#error
    return core.steps.run(async () => {
      core.assertReadable()
      if (!this.#isUnchanged()) return false
      await this.#writer.guardIo(() =>
        overwriteSegment(core.fileSystem, { directory: core.directory, path }, batches, position),
      )
      return true
    })
  }

  #isUnchanged(): boolean {
    const { segments, segmentBeingReplaced, truncationCount } = this.#core
    const searched = this.#searched
    if (searched === null || searched.truncationCount !== truncationCount) return false
    return segments.includes(searched.segment) && segmentBeingReplaced !== searched.segment
  }

  async #search(segment: Segment): Promise<CorruptRange | null> {
    const core = this.#core
    const { fileSystem } = core
    const layout: SegmentLayout = {
      path: segment.logPath,
      end: { position: segment.sizeBytes, offset: segment.endOffset },
      epochAt: (offset) => (offset < core.localStartOffset ? null : core.epochs.epochAt(offset)),
    }
    const nearby = (await fileSystem.exists(layout.path)) ? await this.#indexedBoundaryBefore(segment) : null
    const range = nearby === null ? null : await findCorruptRange(fileSystem, layout, nearby, this.#error.position)
    // A corrupt length makes a reader fail far beyond the corrupt batch.
    return range ?? (await findCorruptRange(fileSystem, layout, { position: 0, offset: segment.baseOffset }))
  }

  /** The last indexed batch before the reported position; null if there is none, or it contradicts the index. */
  async #indexedBoundaryBefore({ offsetIndex, logPath, sizeBytes }: Segment): Promise<BatchBoundary | null> {
    const entry = await offsetIndex.lastAtOrBefore(this.#error.position - 1)
    if (entry === null) return null
    const { position, lastOffset } = entry
    const batch = await withFile(this.#core.fileSystem, logPath, (file) => readBatchAt(file, position, sizeBytes))
    return batch !== null && lastOffsetOf(batch, 0) === lastOffset ? { position, offset: baseOffsetOf(batch, 0) } : null
  }
}
