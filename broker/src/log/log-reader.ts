/**
 * Reads a log by offset and by timestamp.
 *
 * The newest batches come from memory. Older ones come from a segment file, located by its offset index. If an index
 * entry contradicts the log, the read scans the segment from its start, and the index of a sealed segment is rebuilt.
 *
 * Reads run concurrently with the writer. A read is retried if its segment is truncated, deleted or replaced by a
 * compacted file in the meantime.
 */
import {
  InvariantError,
  isStratalogError,
  type LeaderEpoch,
  type Offset,
  toLeaderEpoch,
  toOffset,
} from '@stratalog/proto'
import {
  type BatchHeader,
  baseOffsetOf,
  decodeBatch,
  isControl,
  iterateBatches,
  lastOffsetOf,
  leaderEpochOf,
  maxTimestampOf,
  NO_TIMESTAMP,
  sizeOf,
} from '@stratalog/proto/records'
import { withDecompressionLimit } from '../runtime/decompression-limit.ts'
import { type FileHandle, fileErrorCode } from '../storage/file-system.ts'
import { BatchRange } from './batch-range.ts'
import type { LogCore } from './log-core.ts'
import { LogOffsetOutOfRangeError, LogSegmentCorruptError } from './log-errors.ts'
import { rebuildIndexes } from './rebuild-indexes.ts'
import { CorruptionHandler } from './repair/corruption-handler.ts'
import type { ReadStart, Segment } from './segment.ts'
import { type Query, type ReadOptions, SegmentRead } from './segment-read.ts'
import { RANGE_BYTES_MIN, VerifiedRanges } from './verified-ranges.ts'

const REPLAY_READ_BYTES = 1024 * 1024
const TIMESTAMP_READ_BYTES = 256 * 1024
/** The size of the first step in the backward search for the greatest timestamp. Later steps grow. */
const FIRST_STEP_MS = 1

export class ReadResult {
  /**
   * Each chunk holds one or more whole batches and must not be modified. The first may begin before the requested
   * offset.
   */
  readonly chunks: readonly Buffer[]
  readonly sizeBytes: number
  /** End of the last batch, or the requested offset if there is none. */
  readonly nextOffset: Offset

  constructor(chunks: readonly Buffer[], nextOffset: Offset) {
    this.chunks = chunks
    this.nextOffset = nextOffset
    this.sizeBytes = chunks.reduce((sum, chunk) => sum + chunk.length, 0)
  }

  /** The batches in one buffer, copied unless there is exactly one chunk. */
  get bytes(): Buffer {
    return this.chunks.length === 1 ? this.chunks[0]! : Buffer.concat(this.chunks)
  }
}

export interface TimestampHit {
  readonly offset: Offset
  /** In ms since 1970. */
  readonly timestamp: number
  readonly leaderEpoch: LeaderEpoch
}

/** The position at which a read ended. */
interface Continuation {
  readonly segment: Segment
  readonly position: number
  /** The log's truncation count at that time; a later truncation invalidates the position. */
  readonly truncationCount: number
}

/**
 * Maximum number of saved read positions. A reader with a saved position resumes there, without an index lookup and
 * without rereading the previous batch.
 */
const CONTINUATIONS_MAX = 16

export class LogReader {
  readonly #core: LogCore
  /** Segments whose indexes were rebuilt since the log was opened. Each is rebuilt at most once. */
  #repaired: Set<Segment> | null = null
  /** Keyed by the next offset to read. */
  #continuations: Map<Offset, Continuation> | null = null

  constructor(core: LogCore) {
    this.#core = core
  }

  async read(from: Offset, endOffset: Offset, maxBytes: number, options: ReadOptions = {}): Promise<ReadResult> {
    const core = this.#core
    let corruption: CorruptionHandler | null = null
    const enoughBytes = Math.min(options.enoughBytes ?? maxBytes, maxBytes)
    for (;;) {
      if (core.state.kind === 'closed') throw core.stateError()!
      if (from < core.localStartOffset || from > core.logEndOffset) {
        throw new LogOffsetOutOfRangeError(from, core.localStartOffset, core.logEndOffset)
      }
      const cached = this.readCached(from, endOffset, maxBytes, enoughBytes)
      // Cached batches count against the read memory limit too, because a response keeps them in memory after the
      // cache has evicted them.
      if (cached !== null && from >= this.#readableEnd(endOffset)) return cached
      if (cached !== null)
        return options.admission?.admit(cached.sizeBytes) === false ? new ReadResult([], from) : cached
      const query: Query = { ...options, from, endOffset: this.#readableEnd(endOffset), maxBytes, enoughBytes }
      if (core.rewind !== null) {
        await core.rewind
        continue
      }
      const found = await this.#readFiles(query)
      if (found instanceof ReadResult) return found
      if (found === null) continue
      if (options.skipsRepair === true) throw found
      corruption ??= new CorruptionHandler(core)
      await corruption.handle(found)
    }
  }

  /** Returns null if the batches are not in memory. */
  readCached(from: Offset, endOffset: Offset, maxBytes: number, enoughBytes: number = maxBytes): ReadResult | null {
    const { tail } = this.#core
    const end = this.#readableEnd(endOffset)
    if (from >= end) return new ReadResult([], from)
    tail.deferEviction()
    const cached = tail.read(from, end, maxBytes, enoughBytes)
    return cached && resultOf(cached, from)
  }

  /** See {@link BatchRange.find}. */
  findRange(from: Offset, endOffset: Offset, maxBytes: number): Promise<BatchRange | null> | null {
    const core = this.#core
    const isReadable = core.state.kind !== 'closed' && core.rewind === null && from >= core.localStartOffset
    if (!isReadable || from >= core.writtenEndOffset || maxBytes < RANGE_BYTES_MIN) return null
    const segment = core.segments[core.segmentIndexAt(from)]!
    return segment.verified && BatchRange.find(core, segment, from, this.#readableEnd(endOffset), maxBytes)
  }

  /** After a failed sync the page cache may differ from the disk. */
  #readableEnd(endOffset: Offset): Offset {
    const { state, flushedEndOffset, logEndOffset } = this.#core
    return toOffset(Math.min(endOffset, state.kind === 'failed' ? flushedEndOffset : logEndOffset))
  }

  async offsetForTimestamp(timestampMs: number, endOffset: Offset): Promise<TimestampHit | null> {
    const core = this.#core
    // The active segment may grow during the search, so its new batches are searched last.
    let searchedEnd = core.localStartOffset
    for (const segment of core.segments) {
      const end = toOffset(Math.min(segment.endOffset, endOffset))
      if (end <= searchedEnd) continue
      searchedEnd = end
      if (segment.maxTimestamp < timestampMs) continue
      const from = await this.#timestampStart(segment, timestampMs, endOffset)
      const hit = await this.#searchTimestamp(from, end, timestampMs)
      if (hit !== null) return hit
    }
    return this.#searchTimestamp(searchedEnd, endOffset, timestampMs)
  }

  /**
   * Returns the greatest record timestamp below `endOffset`; see PartitionLog.greatestTimestamp. A segment's maximum
   * timestamp is only an upper bound, because it may belong to a control batch, or to a record that is deleted or lies
   * beyond `endOffset`.
   */
  async greatestTimestamp(endOffset: Offset): Promise<number> {
    const { segments, activeSegment, localReadableFrom } = this.#core
    // Start with the batches that are in no segment yet. Other replicas can commit them before this one writes them.
    const unwrittenFrom = toOffset(Math.max(activeSegment.endOffset, localReadableFrom))
    let greatest = await this.#greatestBetween(unwrittenFrom, endOffset, Number.POSITIVE_INFINITY)
    for (const segment of segments.toSorted((a, b) => b.maxTimestamp - a.maxTimestamp)) {
      if (segment.maxTimestamp <= greatest) break
      greatest = await this.#greatestInSegment(segment, endOffset, greatest)
    }
    return greatest
  }

  /**
   * Returns the greatest timestamp in the segment, or `greatestSoFar` if that is greater. Searches backwards in growing
   * steps, until the time index shows that no earlier record exceeds the greatest timestamp found.
   */
  async #greatestInSegment(segment: Segment, endOffset: Offset, greatestSoFar: number): Promise<number> {
    let greatest = greatestSoFar
    let end = toOffset(Math.min(segment.endOffset, endOffset))
    // No record below `end` has a greater timestamp.
    let bound = segment.maxTimestamp
    for (let stepMs = FIRST_STEP_MS; greatest < bound; stepMs *= 4) {
      const threshold = Math.max(greatest, bound - stepMs)
      const indexed = await this.#timestampStart(segment, threshold, end)
      const start = Math.max(segment.baseOffset, this.#core.localReadableFrom)
      const from = toOffset(Math.max(indexed, start))
      greatest = Math.max(greatest, await this.#greatestBetween(from, end, bound))
      if (from === start) break
      end = toOffset(from + 1)
      bound = threshold
    }
    return greatest
  }

  async batchOffsetAt(offset: Offset): Promise<Offset> {
    const { logEndOffset } = this.#core
    if (offset >= logEndOffset) return offset
    const { chunks } = await this.read(offset, logEndOffset, 1)
    return chunks.length === 0 ? offset : toOffset(baseOffsetOf(chunks[0]!, 0))
  }

  /**
   * Calls `visit` with the header of every batch in [from, endOffset). It does not wait for repairs, because they need
   * the log's steps, in one of which it may run.
   */
  async replayHeaders(from: Offset, endOffset: Offset, visit: (header: BatchHeader) => void): Promise<void> {
    for await (const { bytes } of this.#readChunks(from, endOffset, REPLAY_READ_BYTES, { skipsRepair: true })) {
      for (const { header } of iterateBatches(bytes)) if (header.lastOffset >= from) visit(header)
    }
  }

  /** Reads the batches from `from` to `last` (inclusive) to find corruption. */
  async checkIntegrity(from: Offset, last: Offset): Promise<void> {
    const { localStartOffset, flushedEndOffset } = this.#core
    const start = toOffset(Math.max(from, localStartOffset))
    for await (const { nextOffset } of this.#readChunks(start, flushedEndOffset, REPLAY_READ_BYTES)) {
      if (nextOffset > last) return
    }
  }

  /** Reads [from, endOffset) in chunks. */
  async *#readChunks(
    from: Offset,
    endOffset: Offset,
    maxBytes: number,
    options?: ReadOptions,
  ): AsyncGenerator<ReadResult, void> {
    for (let next = from; next < endOffset;) {
      const found = await this.read(next, endOffset, maxBytes, options)
      if (found.chunks.length === 0) return
      yield found
      next = found.nextOffset
    }
  }

  /**
   * Reads from the segment's file. Returns any corruption that it finds, or null if the segment was truncated, deleted
   * or compacted meanwhile.
   */
  async #readFiles(query: Query): Promise<ReadResult | LogSegmentCorruptError | null> {
    const core = this.#core
    const { truncationCount, replacementCount } = core
    const segment = core.segments[core.segmentIndexAt(query.from)]!
    // Records that compaction has removed meanwhile must not be returned, although the old file is still open.
    const isReplaced = (): boolean => core.replacementCount !== replacementCount && !core.segments.includes(segment)
    const isStale = (): boolean =>
      core.truncationCount !== truncationCount || query.from < core.localStartOffset || isReplaced()
    try {
      const bytes = await core.openFiles.withFile(segment.logPath, (file) => this.#readSegment(file, segment, query))
      if (isStale()) return null
      return resultOf(bytes === null ? [] : [bytes], query.from)
    } catch (error) {
      segment.verified = null
      if (isStale() || !(await core.containsSegment(segment))) return null
      if (error instanceof LogSegmentCorruptError) return error
      if (fileErrorCode(error) !== 'ENOENT') throw error
      return new LogSegmentCorruptError(segment.logPath, query.from, 0, 'the file is missing')
    }
  }

  async #readSegment(file: FileHandle, segment: Segment, query: Query): Promise<Buffer | null> {
    if (await segment.lacksIndex()) await this.#repairIndexes(segment)
    const start = this.#takeContinuation(segment, query.from) ?? (await segment.locate(query.from))
    const { truncationCount } = this.#core
    const read = new SegmentRead(this.#core, file, segment, query)
    const found = await read.run(start)
    // 'anchor-mismatch' means that the batch at the start position is not the one that the offset index lists there.
    if (found !== 'anchor-mismatch') {
      if (found === null) return null
      this.#saveContinuation(read.end, { segment, position: read.endPosition, truncationCount })
      const isSendable = file.cachedPages !== undefined && found.length >= RANGE_BYTES_MIN
      if (
        isSendable &&
        !query.skipsCrc &&
        truncationCount === this.#core.truncationCount &&
        this.#core.rewind === null
      ) {
        segment.verified ??= new VerifiedRanges()
        segment.verified.add(found, read.endPosition - found.length, this.#core.options.clock.nowMs())
      }
      return found
    }
    await this.#repairIndexes(segment)
    const retried = await new SegmentRead(this.#core, file, segment, query).run({ position: 0, anchorLastOffset: null })
    if (retried === 'anchor-mismatch')
      throw new InvariantError('a read from the segment start has no anchor, so it cannot have an anchor mismatch')
    return retried
  }

  #takeContinuation(segment: Segment, from: Offset): ReadStart | null {
    const continuation = this.#continuations?.get(from)
    if (continuation === undefined) return null
    this.#continuations!.delete(from)
    const isValid = continuation.segment === segment && continuation.truncationCount === this.#core.truncationCount
    return isValid ? { position: continuation.position, anchorLastOffset: null, baseOffset: from } : null
  }

  #saveContinuation(offset: Offset, end: Continuation): void {
    this.#continuations ??= new Map()
    this.#continuations.delete(offset)
    this.#continuations.set(offset, end)
    if (this.#continuations.size <= CONTINUATIONS_MAX) return
    const [oldest] = this.#continuations.keys()
    this.#continuations.delete(oldest!)
  }

  /** Rebuilds the indexes of a sealed segment, unless that was already done since the log was opened. */
  async #repairIndexes(segment: Segment): Promise<void> {
    if (segment.sealedAtMs === null || this.#repaired?.has(segment)) return
    this.#repaired ??= new Set()
    this.#repaired.add(segment)
    const core = this.#core
    await core.indexUpdateQueue.run(async () => {
      // A replaced segment has new indexes already.
      if (core.segments.includes(segment)) await rebuildIndexes(segment, core)
    })
  }

  /** An offset at or before the first record with that timestamp, as close to it as the time index allows. */
  async #timestampStart(segment: Segment, timestampMs: number, endOffset: Offset): Promise<Offset> {
    const segmentStart = toOffset(Math.max(segment.baseOffset, this.#core.localStartOffset))
    const entry = await segment.timeIndex.floor(timestampMs)
    if (entry === null || entry.lastOffset < segmentStart) return segmentStart
    if (entry.lastOffset >= Math.min(endOffset, segment.endOffset)) return segmentStart
    const from = toOffset(entry.lastOffset)
    const { chunks } = await this.read(from, endOffset, 1)
    const batch = chunks[0]
    const matchesIndex =
      batch !== undefined && lastOffsetOf(batch, 0) === entry.lastOffset && maxTimestampOf(batch, 0) === entry.timestamp
    return matchesIndex ? from : segmentStart
  }

  async #searchTimestamp(from: Offset, endOffset: Offset, timestampMs: number): Promise<TimestampHit | null> {
    for await (const { bytes } of this.#readChunks(from, endOffset, TIMESTAMP_READ_BYTES)) {
      for (const { position, header } of iterateBatches(bytes)) {
        if (maxTimestampOf(bytes, position) < timestampMs || isControl(bytes, position)) continue
        const hit = await withDecompressionLimit(header, () => this.#firstRecordAt(bytes, position, timestampMs))
        if (hit !== null) return hit
      }
    }
    return null
  }

  /** @param bound an upper bound on the timestamps. The search stops at a record that reaches it. */
  async #greatestBetween(from: Offset, endOffset: Offset, bound: number): Promise<number> {
    let greatest = NO_TIMESTAMP
    for await (const { bytes } of this.#readChunks(from, endOffset, TIMESTAMP_READ_BYTES)) {
      for (const { position, header } of iterateBatches(bytes)) {
        if (header.control || header.maxTimestamp <= greatest) continue
        const inBatch = await withDecompressionLimit(header, () => greatestIn(bytes, position, header, from))
        greatest = Math.max(greatest, inBatch)
        if (greatest >= bound) return greatest
      }
    }
    return greatest
  }

  async #firstRecordAt(bytes: Buffer, position: number, timestampMs: number): Promise<TimestampHit | null> {
    const leaderEpoch = toLeaderEpoch(Math.max(0, leaderEpochOf(bytes, position)))
    try {
      for (const record of await decodeBatch(bytes, position)) {
        if (record.timestamp < timestampMs || record.offset < this.#core.localReadableFrom) continue
        return { offset: toOffset(record.offset), timestamp: record.timestamp, leaderEpoch }
      }
      return null
    } catch (error) {
      if (!isStratalogError(error)) throw error
      // The producer sent undecodable records, and the log does not validate records. Fall back to the batch's maximum
      // timestamp.
      const offset = Math.max(baseOffsetOf(bytes, position), this.#core.localReadableFrom)
      return { offset: toOffset(offset), timestamp: maxTimestampOf(bytes, position), leaderEpoch }
    }
  }
}

/** Greatest timestamp of the records at or after `from`; the batch's maximum if they cannot be decoded. */
async function greatestIn(bytes: Buffer, position: number, header: BatchHeader, from: Offset): Promise<number> {
  if (header.baseOffset >= from) return header.maxTimestamp
  try {
    let greatest = NO_TIMESTAMP
    for (const { offset, timestamp } of await decodeBatch(bytes, position)) {
      if (offset >= from) greatest = Math.max(greatest, timestamp)
    }
    return greatest
  } catch (error) {
    if (!isStratalogError(error)) throw error
    return header.maxTimestamp
  }
}

function resultOf(chunks: readonly Buffer[], from: Offset): ReadResult {
  const last = chunks.at(-1)
  if (last === undefined) return new ReadResult(chunks, from)
  let end = 0
  for (let at = 0; at < last.length; at += sizeOf(last, at)) end = lastOffsetOf(last, at) + 1
  return new ReadResult(chunks, toOffset(end))
}
