/**
 * Verifies a log in the background by reading the batches below the flushed end in chunks, so that corruption is found
 * while other replicas are still intact.
 *
 * The scrub makes the same checks as a read (no gaps, epochs, CRCs). It also checks that each segment ends where the
 * next one begins. Indexes are not checked, because they can be rebuilt.
 *
 * Runs concurrently with the writer and readers, but not during a truncation.
 * Invariant: corruption is reported only if it is found twice, in data that was flushed before the read, without a
 * truncation or deletion in between.
 * Memory: the caller's buffer, which must be large enough for a batch header.
 */
import { toOffset } from '@stratalog/proto'
import {
  ATTRIBUTES_POSITION,
  crc32c,
  lastOffsetOf,
  leaderEpochOf,
  RECORD_BATCH_OVERHEAD_BYTES,
  readBatchHeader,
  sizeOf,
} from '@stratalog/proto/records'
import { findBatchFault, findHeaderFault, reasonOf } from '@stratalog/proto/segment-files'
import { type FileHandle, fileErrorCode } from '../storage/file-system.ts'
import type { LogCore } from './log-core.ts'
import { LogSegmentCorruptError } from './log-errors.ts'
import { CorruptionHandler } from './repair/corruption-handler.ts'
import type { Segment } from './segment.ts'

/** A batch boundary at which the check continues. */
export interface ScrubCursor {
  readonly segmentBaseOffset: number
  readonly offset: number
  /** Byte position in the segment's file. */
  readonly position: number
  /** See {@link LogCore.truncationCount}. After a truncation the segment is read again. */
  readonly truncationCount: number
  /** Revision of the segment's file. After a compaction the segment is read again. */
  readonly revision: number
}

export interface ScrubStep {
  readonly readBytes: number
  /** The position at which to continue; null once the flushed end is reached. */
  readonly next: ScrubCursor | null
}

/** The number of reads that must find a corruption before it is reported. */
const ATTEMPT_COUNT = 2
export const SCRUB_ENDED: ScrubStep = { readBytes: 0, next: null }

/**
 * Verifies as many batches as fit in `buffer`, starting at `from` or at the log start.
 * Corruption is passed to the log's listener, and the step continues if that repairs it.
 * Errors: LOG_SEGMENT_CORRUPT, LOG_REPAIR_PENDING, LOG_CLOSED; file system errors.
 */
export async function scrubLog(core: LogCore, from: ScrubCursor | null, buffer: Buffer): Promise<ScrubStep> {
  const corruption = new CorruptionHandler(core)
  for (;;) {
    const outcome = await scrubChunk(core, from, buffer)
    if (!(outcome instanceof LogSegmentCorruptError)) return outcome
    await corruption.handle(outcome)
  }
}

async function scrubChunk(
  core: LogCore,
  from: ScrubCursor | null,
  buffer: Buffer,
): Promise<ScrubStep | LogSegmentCorruptError> {
  // Wait for a running truncation to finish, because the last segment does not match its files until then.
  if (core.truncatingTo !== null) await core.steps.run(async () => undefined)
  if (isClosed(core)) throw core.stateError()!
  const cursor = from === null ? startOf(core, core.segments[0]!) : validCursor(core, from)
  if (cursor === null) return SCRUB_ENDED
  let corruption: LogSegmentCorruptError | null = null
  for (let count = 0; count < ATTEMPT_COUNT; count++) {
    const outcome = await scrubOnce(core, cursor, buffer)
    if (!(outcome instanceof LogSegmentCorruptError)) return outcome
    // If a segment is being replaced, wait for that to finish.
    if (core.segmentBeingReplaced !== null) await core.indexUpdateQueue.run(async () => undefined)
    // The data was truncated, deleted or compacted meanwhile, or the log was closed.
    if (validCursor(core, cursor) !== cursor || isClosed(core)) return { readBytes: 0, next: cursor }
    corruption = outcome
  }
  return corruption!
}

function isClosed({ state }: LogCore): boolean {
  return state.kind === 'closed'
}

/** Returns the cursor if it is still valid, else the position to continue from; null at the end of the log. */
function validCursor(core: LogCore, cursor: ScrubCursor): ScrubCursor | null {
  const segment = core.segments.find((each) => each.baseOffset >= cursor.segmentBaseOffset)
  if (segment === undefined) return null
  const isSame = segment.baseOffset === cursor.segmentBaseOffset && segment.revision === cursor.revision
  return isSame && core.truncationCount === cursor.truncationCount ? cursor : startOf(core, segment)
}

function startOf({ truncationCount }: LogCore, { baseOffset, revision }: Segment): ScrubCursor {
  return { segmentBaseOffset: baseOffset, offset: baseOffset, position: 0, truncationCount, revision }
}

async function scrubOnce(
  core: LogCore,
  cursor: ScrubCursor,
  buffer: Buffer,
): Promise<ScrubStep | LogSegmentCorruptError> {
  const segment = core.segments.find((each) => each.baseOffset === cursor.segmentBaseOffset)
  if (segment === undefined || cursor.offset >= core.flushedEndOffset) return SCRUB_ENDED
  const check = new SegmentScrub(core, segment, cursor, buffer)
  try {
    return await core.openFiles.withFile(segment.logPath, (file) => check.run(file))
  } catch (error) {
    if (error instanceof LogSegmentCorruptError) return error
    if (fileErrorCode(error) !== 'ENOENT') throw error
    return new LogSegmentCorruptError(segment.logPath, cursor.offset, cursor.position, 'the file is missing')
  }
}

/** Verifies one chunk of one segment. It stops at the flushed end that the log had when this object was created. */
class SegmentScrub {
  readonly #core: LogCore
  readonly #segment: Segment
  readonly #buffer: Buffer
  readonly #truncationCount: number
  readonly #segmentSizeBytes: number
  readonly #segmentEndOffset: number
  readonly #flushedEnd: number
  #offset: number
  #position: number
  #readBytes = 0

  constructor(core: LogCore, segment: Segment, cursor: ScrubCursor, buffer: Buffer) {
    this.#core = core
    this.#segment = segment
    this.#buffer = buffer
    this.#truncationCount = cursor.truncationCount
    this.#segmentSizeBytes = segment.sizeBytes
    this.#segmentEndOffset = segment.endOffset
    this.#flushedEnd = core.flushedEndOffset
    this.#offset = cursor.offset
    this.#position = cursor.position
  }

  async run(file: FileHandle): Promise<ScrubStep> {
    const filledBytes = await this.#fill(file)
    let at = 0
    while (at < filledBytes && this.#offset < this.#flushedEnd) {
      if (filledBytes - at < RECORD_BATCH_OVERHEAD_BYTES) break
      const sizeBytes = this.#sizeAt(at)
      if (sizeBytes > filledBytes - at) break
      const fault = findBatchFault(this.#buffer, at, sizeBytes, this.#offset, this.#expectedEpoch())
      if (fault !== null) throw this.#corruption(fault)
      this.#advance(at, sizeBytes)
      at += sizeBytes
    }
    const exceedsBuffer = at === 0 && filledBytes > 0 && this.#offset < this.#flushedEnd
    if (exceedsBuffer) await this.#checkLargeBatch(file, filledBytes)
    return { readBytes: this.#readBytes, next: this.#nextCursor() }
  }

  async #fill(file: FileHandle): Promise<number> {
    const wanted = Math.min(this.#buffer.length, this.#segmentSizeBytes - this.#position)
    if (wanted <= 0) throw this.#corruption(`the segment ends before offset ${this.#segmentEndOffset}`)
    const readBytes = await file.read(this.#buffer.subarray(0, wanted), this.#position)
    this.#readBytes += readBytes
    if (readBytes < wanted) throw this.#corruption(`the file ends at byte ${this.#position + readBytes}`)
    return wanted
  }

  /** Verifies a batch that is larger than the buffer, computing its CRC incrementally. */
  async #checkLargeBatch(file: FileHandle, filledBytes: number): Promise<void> {
    if (filledBytes < RECORD_BATCH_OVERHEAD_BYTES)
      throw this.#corruption(`${filledBytes} bytes are too few for a batch header`)
    const buffer = this.#buffer
    const sizeBytes = this.#sizeAt(0)
    const headerFault = findHeaderFault(buffer, 0, this.#offset, this.#expectedEpoch())
    if (headerFault !== null) throw this.#corruption(headerFault)
    const header = Buffer.from(buffer.subarray(0, RECORD_BATCH_OVERHEAD_BYTES))
    let crc = crc32c(buffer, ATTRIBUTES_POSITION, filledBytes)
    for (let checkedBytes = filledBytes; checkedBytes < sizeBytes;) {
      const piece = buffer.subarray(0, Math.min(buffer.length, sizeBytes - checkedBytes))
      const readBytes = await file.read(piece, this.#position + checkedBytes)
      if (readBytes < piece.length) throw this.#corruption('the file ends early')
      crc = crc32c(piece, 0, piece.length, crc)
      checkedBytes += readBytes
      this.#readBytes += readBytes
    }
    if (crc !== readBatchHeader(header, 0).crc) throw this.#corruption('CRC-32C does not match')
    header.copy(buffer)
    this.#advance(0, sizeBytes)
  }

  /** Returns the size of the batch after checking that it fits in the segment. */
  #sizeAt(at: number): number {
    const remainingBytes = this.#segmentSizeBytes - this.#position
    try {
      readBatchHeader(this.#buffer, at)
    } catch (error) {
      throw this.#corruption(reasonOf(error))
    }
    const sizeBytes = sizeOf(this.#buffer, at)
    if (sizeBytes > remainingBytes)
      throw this.#corruption(`a batch of ${sizeBytes} bytes runs past the end, only ${remainingBytes} remain`)
    return sizeBytes
  }

  /** Checks a batch's leader epoch against the epoch cache, and moves past the batch. */
  #advance(at: number, sizeBytes: number): void {
    const epoch = leaderEpochOf(this.#buffer, at)
    // The epoch cache has no entries below the log start, which may lie in the middle of a segment.
    const isEpochCached = this.#offset >= this.#core.localStartOffset
    if (isEpochCached && epoch !== this.#expectedEpoch())
      throw this.#corruption(`leader epoch is ${epoch}, not ${this.#expectedEpoch()}`)
    this.#offset = lastOffsetOf(this.#buffer, at) + 1
    this.#position += sizeBytes
  }

  #expectedEpoch(): number {
    return this.#core.epochs.epochAt(this.#offset)
  }

  #nextCursor(): ScrubCursor | null {
    if (this.#offset >= this.#flushedEnd) return null
    const { baseOffset, revision } = this.#segment
    const isAtSegmentEnd = this.#position >= this.#segmentSizeBytes
    if (isAtSegmentEnd && this.#offset !== this.#segmentEndOffset)
      throw this.#corruption(`the segment ends before offset ${this.#segmentEndOffset}`)
    const truncationCount = this.#truncationCount
    // The flushed end lies beyond this segment, although it may not be sealed yet.
    if (isAtSegmentEnd) {
      return { segmentBaseOffset: this.#offset, offset: this.#offset, position: 0, truncationCount, revision: 0 }
    }
    return { segmentBaseOffset: baseOffset, offset: this.#offset, position: this.#position, truncationCount, revision }
  }

  #corruption(reason: string): LogSegmentCorruptError {
    return new LogSegmentCorruptError(this.#segment.logPath, toOffset(this.#offset), this.#position, reason)
  }
}
