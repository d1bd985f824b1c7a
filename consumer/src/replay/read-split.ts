/**
 * Reads one split: an offset range of one partition, planned as a unit of work of a replay. Yields the split's batches
 * in order, covering each offset exactly once.
 *
 * ```
 *  split    start |·······························| end
 *  batches     [ . . . ][ctrl][ . _ . ][      ][ . . . ]      the first and last may extend beyond the split
 *  gaps                 [    ]    ^    [      ]               offsets without a record are reported with their cause
 * ```
 * Invariant: `stats.position`, the next offset to read, never goes back, and the reader ends only when it has reached
 * the split's end.
 */
import { checkOptions, isStratalogError, type StratalogError } from '@stratalog/proto'
import { type BatchHeader, CorruptMessageError, decodeBatchSync, lacksTombstones } from '@stratalog/proto/records'
import { omitsEmptyBatches, recordBatch } from './ancestry/source-log.ts'
import { type Trail, TrailRecorder } from './ancestry/trail.ts'
import { batchCorrupt, invalidField, logRewritten, partitionError, writtenAfterPlan } from './errors.ts'
import { GapCollector, TOMBSTONES_REMOVED } from './gap.ts'
import type { ReplaySplit } from './manifest.ts'
import {
  READ_SPLIT_OPTIONS,
  REPLAY_FILTER_NAMES,
  type ReadSplitOptions,
  type ReadStats,
  type ReplayFilter,
  type ResolvedReadPolicy,
  resolveReadPolicy,
} from './read-options.ts'
import { ReplayBatch } from './replay-batch.ts'
import type { ReplaySource, SourceChunk } from './source.ts'

/**
 * Creates a reader for a split. Nothing is read until it is iterated.
 *
 * Errors: INVALID_REQUEST immediately for options out of range. While iterating: UNKNOWN_TOPIC_ID if the topic was
 * re-created; UNKNOWN_TOPIC_OR_PARTITION if it is gone; OFFSET_OUT_OF_RANGE if part of the range was deleted (metadata
 * `reason: deleted`) or the log has been rewritten since the split was planned (`reason: rewritten`); CORRUPT_MESSAGE
 * with offset, file and position.
 * Transient errors have already been retried, so every error is final for the split, even if it is `retriable`.
 */
export function readSplit(source: ReplaySource, split: ReplaySplit, options: ReadSplitOptions = {}): SplitReader {
  return new SplitReader(source, split, options)
}

/** Unlike `replay`, `readSplit` accepts a fractional size, and reports an invalid option as INVALID_REQUEST. */
function policyOf(options: ReadSplitOptions): ResolvedReadPolicy {
  try {
    return resolveReadPolicy({ ...options, prefetchBytes: options.prefetchBytes && Math.floor(options.prefetchBytes) })
  } catch (error) {
    throw isStratalogError(error) ? invalidField(error.metadata['field']!, error.message) : error
  }
}

/** The reader of one split. It can be iterated only once. */
export class SplitReader implements AsyncIterable<ReplayBatch> {
  readonly split: ReplaySplit
  readonly #source: ReplaySource
  readonly #options: ReadSplitOptions
  readonly #policy: ResolvedReadPolicy
  readonly #filter: ReplayFilter | null
  readonly #gaps: GapCollector
  readonly #recorder: TrailRecorder
  readonly #stats: { -readonly [Field in keyof ReadStats]: ReadStats[Field] }
  #isStarted = false

  constructor(source: ReplaySource, split: ReplaySplit, options: ReadSplitOptions) {
    checkOptions('readSplit', options, READ_SPLIT_OPTIONS)
    if (options.filter !== undefined) checkOptions('filter of readSplit', options.filter, REPLAY_FILTER_NAMES)
    const { fromOffset = split.startOffset, filter, onGap = () => {} } = options
    if (!(fromOffset >= split.startOffset && fromOffset <= split.endOffset && Number.isSafeInteger(fromOffset))) {
      throw invalidField(
        'fromOffset',
        `fromOffset is ${fromOffset}; split ${split.id} has ${split.startOffset}..${split.endOffset}`,
      )
    }
    this.split = split
    this.#source = source
    this.#options = options
    this.#policy = policyOf(options)
    this.#filter = withinPeriod(filter, split)
    this.#gaps = new GapCollector(split, onGap)
    this.#recorder = new TrailRecorder(fromOffset)
    this.#stats = { recordCount: 0, filteredCount: 0, batchCount: 0, bytes: 0, missingCount: 0, position: fromOffset }
  }

  get stats(): ReadStats {
    return { ...this.#stats, missingCount: this.#gaps.missingCount }
  }

  /** Identifies the batches that have been read so far. */
  get trail(): Trail {
    return this.#recorder.trail(this.#stats.position)
  }

  [Symbol.asyncIterator](): AsyncGenerator<ReplayBatch, void, undefined> {
    if (this.#isStarted) throw invalidField('split', `split ${this.split.id} is already being read by this reader`)
    this.#isStarted = true
    return this.#run()
  }

  async *#run(): AsyncGenerator<ReplayBatch, void, undefined> {
    const { endOffset } = this.split
    const { signal } = this.#options
    const { skipCorrupt, prefetchBytes } = this.#policy
    while (this.#stats.position < endOffset) {
      const options = { signal, skipCorrupt, prefetchBytes, fromOffset: this.#stats.position }
      try {
        for await (const chunk of this.#source.read(this.split, options)) yield* this.#batchesOf(chunk)
        this.#gaps.flush()
        const { position } = this.#stats
        if (position < endOffset) {
          const message = `the source ended at ${position}, before the end of split ${this.split.id}`
          throw partitionError('UNKNOWN_SERVER_ERROR', this.split, message)
        }
      } catch (error) {
        this.#gaps.flush()
        if (!this.#skipDeleted(error)) throw error
      }
    }
    this.#gaps.flush()
  }

  *#batchesOf(chunk: SourceChunk): Generator<ReplayBatch, void, undefined> {
    const stats = this.#stats
    const { endOffset } = this.split
    if (chunk.corrupt !== null) {
      this.#skipTo('corrupt', chunk.nextOffset, chunk.corrupt.error.message)
      return
    }
    for (const { position, header } of chunk.batches) {
      if (header.lastOffset < stats.position) continue
      if (header.baseOffset >= endOffset) break
      // The log has no gaps between batches, so any skipped offsets are control batches that the broker omitted.
      this.#skipTo('control', header.baseOffset)
      this.#checkEpoch(header)
      recordBatch(this.#recorder, this.#source, header)
      stats.batchCount++
      stats.bytes += header.sizeBytes
      const batch = this.#takeBatch(chunk, position, header)
      if (batch !== null) yield batch
    }
    this.#skipTo('control', chunk.nextOffset)
  }

  /** Advances to `offset`, and reports the skipped offsets as a gap. */
  #skipTo(cause: 'control' | 'corrupt' | 'deleted', offset: number, detail = ''): void {
    const stats = this.#stats
    const end = Math.min(offset, this.split.endOffset)
    if (end <= stats.position) return
    this.#gaps.add(cause, stats.position, end, end - stats.position, detail)
    if (cause !== 'control' || omitsEmptyBatches(this.#source)) this.#recorder.skipTo(end)
    stats.position = end
  }

  /** Advances past a batch and returns it. Returns null instead if none of its records can match the filter. */
  #takeBatch(chunk: SourceChunk, bytePosition: number, header: BatchHeader): ReplayBatch | null {
    const stats = this.#stats
    const fromOffset = stats.position
    const endOffset = Math.min(header.lastOffset + 1, this.split.endOffset)
    if (header.control) {
      this.#skipTo('control', endOffset)
      return null
    }
    const offsetCount = endOffset - fromOffset
    const presentCount = this.#presentCount(chunk, bytePosition, header, fromOffset, endOffset)
    stats.position = endOffset
    const detail = lacksTombstones(chunk.bytes, bytePosition) ? TOMBSTONES_REMOVED : ''
    this.#gaps.add('compacted', fromOffset, endOffset, offsetCount - presentCount, detail)
    if (presentCount === 0) return null
    if (isOutsideTime(header, this.#filter)) {
      stats.filteredCount += presentCount
      return null
    }
    return new ReplayBatch({
      split: this.split,
      header,
      bytes: chunk.bytes,
      position: bytePosition,
      fromOffset,
      filter: this.#filter,
      onCounted: (recordCount, filteredCount) => {
        stats.recordCount += recordCount
        stats.filteredCount += filteredCount
      },
      onDamage: (cause, firstCorruptOffset, readCount, isFirstPass) => {
        const error = this.#corruptionError(chunk, bytePosition, cause, firstCorruptOffset)
        if (!this.#policy.skipCorrupt) return error
        if (isFirstPass)
          this.#gaps.add('corrupt', firstCorruptOffset, endOffset, presentCount - readCount, error.message)
        return null
      },
    })
  }

  /** Counts the records of the batch in [from, end): from the header, or one by one where compaction left gaps. */
  #presentCount(chunk: SourceChunk, bytePosition: number, header: BatchHeader, from: number, end: number): number {
    const { recordCount, lastOffsetDelta, baseOffset, lastOffset } = header
    if (recordCount === lastOffsetDelta + 1) return end - from
    if (recordCount === 0 || (from === baseOffset && end === lastOffset + 1)) return recordCount
    let count = 0
    try {
      decodeBatchSync(chunk.bytes, bytePosition).forEach(({ offset }) => {
        if (offset >= from && offset < end) count++
      })
    } catch (error) {
      // The error is reported when the records are read.
      if (!isStratalogError(error)) throw error
      return end - from
    }
    return count
  }

  /** Reports corruption in a batch whose CRC matches, which means that its producer wrote invalid records. */
  #corruptionError(chunk: SourceChunk, bytePosition: number, cause: StratalogError, offset: number): StratalogError {
    const reason = cause instanceof CorruptMessageError ? cause.reason : cause.message
    const file = chunk.file === null ? null : { path: chunk.file.path, position: chunk.file.position + bytePosition }
    return batchCorrupt(this.split, offset, reason, file, cause)
  }

  #checkEpoch(header: BatchHeader): void {
    const { startOffset, leaderEpoch, leaderEpochMax = Number.POSITIVE_INFINITY } = this.split
    const isFirst = header.baseOffset <= startOffset && header.lastOffset >= startOffset
    if (isFirst && leaderEpoch !== null && header.leaderEpoch !== leaderEpoch)
      throw logRewritten(this.split, header.leaderEpoch)
    if (header.leaderEpoch > leaderEpochMax) throw writtenAfterPlan(this.split, header.baseOffset, header.leaderEpoch)
  }

  /**
   * Advances to the log start if the error reports deleted offsets and `onDeleted` allows skipping them.
   * @returns whether offsets were skipped.
   */
  #skipDeleted(error: unknown): boolean {
    if (this.#policy.onDeleted !== 'skip' || !isStratalogError(error, 'OFFSET_OUT_OF_RANGE')) return false
    const logStartOffset = Number(error.metadata['logStartOffset'])
    if (error.metadata['reason'] !== 'deleted' || !(logStartOffset > this.#stats.position)) return false
    this.#skipTo('deleted', logStartOffset, `the log begins at ${logStartOffset}`)
    this.#gaps.flush()
    return true
  }
}

function withinPeriod(filter: ReplayFilter | undefined, { period }: ReplaySplit): ReplayFilter | null {
  if (period === undefined) return filter ?? null
  const fromTimestampMs = Math.max(period.fromTimestampMs ?? -Infinity, filter?.fromTimestampMs ?? -Infinity)
  const toTimestampMs = Math.min(period.toTimestampMs ?? Infinity, filter?.toTimestampMs ?? Infinity)
  return { ...filter, fromTimestampMs, toTimestampMs }
}

/** Whether the header shows that no record of the batch lies in the filter's time range. */
function isOutsideTime(header: BatchHeader, filter: ReplayFilter | null): boolean {
  const { fromTimestampMs, toTimestampMs } = filter ?? {}
  if (fromTimestampMs !== undefined && header.maxTimestamp < fromTimestampMs) return true
  // Only log append timestamps give a lower bound, because they are equal within a batch. Producer timestamps may be in
  // any order.
  const minTimestamp = header.timestampType === 'append' ? header.maxTimestamp : null
  return toTimestampMs !== undefined && minTimestamp !== null && minTimestamp >= toTimestampMs
}
