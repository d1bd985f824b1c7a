/**
 * Batches that go from the page cache to a socket without being copied into the process.
 *
 * Invariant: only bytes that a read has verified, and that are in the page cache at that moment, are sent this way. If
 * the kernel evicts them while they wait for the client, they are read in the thread pool and verified again.
 * Invariant: the bytes do not change. The lease keeps the file that compaction or retention has replaced or deleted,
 * and after a truncation the range fails.
 */
import { type Offset, toOffset } from '@stratalog/proto'
import { baseOffsetOf, lastOffsetOf, RECORD_BATCH_OVERHEAD_BYTES, sizeOf } from '@stratalog/proto/records'
import { findBatchFault } from '@stratalog/proto/segment-files'
import type { SendableRange } from '../runtime/socket-writer.ts'
import type { FileHandle } from '../storage/file-system.ts'
import type { LogCore } from './log-core.ts'
import type { FileLease } from './open-file-cache.ts'
import type { Segment } from './segment.ts'
import { lastOffsetOrNull } from './segment-read.ts'
import { RANGE_BYTES_MIN, type VerifiedRange } from './verified-ranges.ts'

/** The start of a batch in its file. */
interface Boundary {
  readonly position: number
  readonly offset: number
}

/** The part of a range that is copied when the socket is full, because only an ordinary write can wait for room. */
const COPIED_BYTES = 16 * 1024

export class BatchRange implements SendableRange {
  readonly isExternal = true
  readonly length: number
  /** The offset of the first batch, which may precede the requested one. */
  readonly baseOffset: number
  readonly nextOffset: Offset
  readonly #core: LogCore
  readonly #segment: Segment
  readonly #lease: FileLease
  readonly #position: number
  readonly #truncationCount: number

  private constructor(core: LogCore, segment: Segment, lease: FileLease, start: Boundary, end: Boundary) {
    this.length = end.position - start.position
    this.baseOffset = start.offset
    this.nextOffset = toOffset(end.offset)
    this.#core = core
    this.#segment = segment
    this.#lease = lease
    this.#position = start.position
    this.#truncationCount = core.truncationCount
  }

  /**
   * Returns the batches from the one that contains `from`, up to `maxBytes` and below `endOffset`. Returns null if they
   * are few, unverified or not in the page cache. An ordinary read must then serve them, and reports any error.
   */
  static async find(
    core: LogCore,
    segment: Segment,
    from: Offset,
    endOffset: Offset,
    maxBytes: number,
  ): Promise<BatchRange | null> {
    const { truncationCount } = core
    const lease = core.openFiles.acquireIfOpen(segment.logPath)
    if (lease === null) return null
    const found = await findBoundaries(core, segment, lease.file, from, maxBytes).catch(() => null)
    const isCurrent = core.truncationCount === truncationCount && core.segments[core.segmentIndexAt(from)] === segment
    if (found !== null && found.end.offset <= endOffset && isCurrent)
      return new BatchRange(core, segment, lease, found.start, found.end)
    lease.release()
    return null
  }

  trySend(socketDescriptor: number, from: number): number {
    if (!this.#isCached(from)) return 0
    return this.#lease.file.cachedPages!.send(socketDescriptor, this.#position + from, this.length - from)
  }

  async read(from: number): Promise<Buffer> {
    if (!this.#isCached(from)) return (await this.#readAndVerify()).subarray(from)
    const bytes = await readCached(this.#lease.file, this.#position + from, Math.min(COPIED_BYTES, this.length - from))
    this.#assertUnchanged()
    return bytes
  }

  /** Must be called once the range is sent or dropped. */
  release(): void {
    this.#lease.release()
  }

  #isCached(from: number): boolean {
    this.#assertUnchanged()
    return isCached(this.#segment, this.#lease.file, this.#position + from, this.#position + this.length)
  }

  #assertUnchanged(): void {
    const { truncationCount, state } = this.#core
    if (truncationCount !== this.#truncationCount || state.kind === 'closed')
      throw new Error(`${this.#segment.logPath} was truncated or closed while its batches were being sent`)
  }

  async #readAndVerify(): Promise<Buffer> {
    const batches = Buffer.allocUnsafe(this.length)
    const readBytes = await this.#lease.file.read(batches, this.#position)
    this.#assertUnchanged()
    for (let at = 0, offset = this.baseOffset; at < this.length; at += sizeOf(batches, at)) {
      const sizeBytes = readBytes - at < RECORD_BATCH_OVERHEAD_BYTES ? 0 : sizeOf(batches, at)
      const isWhole = sizeBytes >= RECORD_BATCH_OVERHEAD_BYTES && at + sizeBytes <= readBytes
      const fault = isWhole ? findBatchFault(batches, at, sizeBytes, offset, 0) : `batch size is ${sizeBytes}`
      if (fault !== null) throw new Error(`${this.#segment.logPath} is corrupt at offset ${offset}: ${fault}`)
      offset = lastOffsetOf(batches, at) + 1
    }
    return batches
  }
}

/** Errors: file system errors, and if a header is not in the page cache. */
async function findBoundaries(
  core: LogCore,
  segment: Segment,
  file: FileHandle,
  from: Offset,
  maxBytes: number,
): Promise<{ readonly start: Boundary; readonly end: Boundary } | null> {
  const { position: anchor, anchorLastOffset } = await segment.locate(from)
  const verified = segment.verified?.find(anchor, core.options.clock.nowMs()) ?? null
  if (verified === null || verified.endOffset <= from) return null
  let position = anchor
  let header = await readHeader(segment, file, position)
  // The batches are verified, but the index is not.
  if (anchorLastOffset !== null && lastOffsetOrNull(header) !== anchorLastOffset) return null
  for (let count = 0; lastOffsetOf(header, 0) < from; count++) {
    if (count * RECORD_BATCH_OVERHEAD_BYTES > core.config.indexIntervalBytes) return null
    position += sizeOf(header, 0)
    header = await readHeader(segment, file, position)
  }
  const end = await lastBoundary(segment, file, verified, position + maxBytes)
  if (end === null || end.position - position < RANGE_BYTES_MIN || !isCached(segment, file, position, end.position))
    return null
  return { start: { position, offset: baseOffsetOf(header, 0) }, end }
}

/** The last boundary at or before `positionMax` that the index or the range's end gives. */
async function lastBoundary(
  segment: Segment,
  file: FileHandle,
  verified: VerifiedRange,
  positionMax: number,
): Promise<Boundary | null> {
  if (verified.end <= positionMax) return { position: verified.end, offset: verified.endOffset }
  const entry = await segment.offsetIndex.lastAtOrBefore(positionMax)
  if (entry === null || entry.position <= verified.start) return null
  const header = await readHeader(segment, file, entry.position)
  if (lastOffsetOrNull(header) !== entry.lastOffset) return null
  return { position: entry.position, offset: baseOffsetOf(header, 0) }
}

/** If the bytes were evicted, nothing in the segment counts as verified, because the kernel reads ahead of a read. */
function isCached(segment: Segment, file: FileHandle, start: number, end: number): boolean {
  if (file.cachedPages?.has(start, end - start) === true) return true
  segment.verified = null
  return false
}

async function readHeader(segment: Segment, file: FileHandle, position: number): Promise<Buffer> {
  if (!isCached(segment, file, position, position + RECORD_BATCH_OVERHEAD_BYTES))
    throw new Error('the header is not in the page cache')
  return await readCached(file, position, RECORD_BATCH_OVERHEAD_BYTES)
}

async function readCached(file: FileHandle, position: number, length: number): Promise<Buffer> {
  const bytes = Buffer.allocUnsafe(length)
  const readBytes = await (file.readSmall?.(bytes, position) ?? file.read(bytes, position))
  if (readBytes < length) throw new Error(`${file.path} ends before position ${position + length}`)
  return bytes
}
