/** Reads parts of a batch from its segment file. Nothing is verified, so callers compare a checksum of their own. */
import { toOffset } from '@stratalog/proto'
import { type BatchHeader, RECORD_BATCH_OVERHEAD_BYTES, readBatchHeader } from '@stratalog/proto/records'
import type { LogCore } from './log-core.ts'
import { LogOffsetOutOfRangeError } from './log-errors.ts'
import type { Segment } from './segment.ts'

/** Errors of both methods: LogOffsetOutOfRangeError, and those of the log's state and of the file system. */
export class BatchParts {
  readonly #core: LogCore

  constructor(core: LogCore) {
    this.#core = core
  }

  /** The file position of the batch's first record; null if the file does not have this batch. */
  async recordsPositionOf({ lastOffset, crc }: BatchHeader): Promise<number | null> {
    const segment = this.#segmentAt(lastOffset)
    const bytes = Buffer.alloc(RECORD_BATCH_OVERHEAD_BYTES)
    for (let { position } = await segment.locate(toOffset(lastOffset)); position < segment.sizeBytes;) {
      await this.readAt(lastOffset, position, bytes)
      const found = readBatchHeader(bytes, 0)
      if (found.lastOffset >= lastOffset) return found.crc === crc ? position + bytes.length : null
      position += found.sizeBytes
    }
    return null
  }

  /** Fills `buffer` from a position in the segment that contains `offset`. */
  async readAt(offset: number, position: number, buffer: Buffer): Promise<void> {
    await this.#core.openFiles.withFile(
      this.#segmentAt(offset).logPath,
      (file) => file.readSmall?.(buffer, position) ?? file.read(buffer, position),
    )
  }

  #segmentAt(offset: number): Segment {
    const core = this.#core
    core.assertReadable()
    if (offset < core.localStartOffset || core.rewind !== null)
      throw new LogOffsetOutOfRangeError(toOffset(offset), core.localStartOffset, core.logEndOffset)
    return core.segments[core.segmentIndexAt(offset)]!
  }
}
