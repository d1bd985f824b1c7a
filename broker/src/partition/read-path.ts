/**
 * Reads a partition for clients: whole committed data batches, offsets by timestamp, and offset ranges of a given size.
 *
 * Control batches are skipped, as are aborted batches unless the reader requests all records; `nextOffset` points past
 * them. Records from the start of an undecided transaction onwards are withheld. If records were deleted up to the
 * middle of a batch, the reader gets a new batch with the remaining records. Offsets below the local start are read from
 * the bucket; see cold-path.ts.
 */

import { type Offset, StratalogError, toOffset } from '@stratalog/proto'
import { AbortedBatches, compareBatch, type Fingerprint, isControl, isTransactional } from '@stratalog/proto/records'
import type { TimestampHit } from '../log/log-reader.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { ReadOptions } from '../log/segment-read.ts'
import { type LogSplit, SPLIT_COUNT_MAX } from '../log/split-points.ts'
import type { ColdReadOptions } from './cold-path.ts'
import { readHeaderAt } from './log-comparison.ts'
import { outOfRange, publicError } from './partition-errors.ts'
import { PartitionRead, visibleSlicesOf, withoutDeleted } from './partition-read.ts'
import type { Isolation, PartitionBounds, ReplicaParts } from './partition-types.ts'
import { readTiered } from './tiered-read.ts'

/** Maximum number of concurrent lookups by timestamp or epoch on one broker; see `PartitionContext.lookups`. */
export const CONCURRENT_LOOKUPS_MAX = 4

export interface PartitionReadOptions extends ReadOptions, ColdReadOptions {
  /** Default `committed`. */
  readonly isolation?: Isolation
}

/** All reads may fail with OFFSET_OUT_OF_RANGE, PARTITION_DAMAGED, STORAGE_ERROR, or any error from {@link ServingErrors}. */
export class ReadPath {
  readonly #parts: ReplicaParts

  constructor(parts: ReplicaParts) {
    this.#parts = parts
  }

  /**
   * Exclusive end of the records that this replica knows to be committed and has on disk; never below the log start.
   */
  get committedEnd(): Offset {
    const { log, group } = this.#parts
    // After a reset to a new offset, the log start is briefly ahead of the known high watermark.
    return toOffset(Math.max(log.localStartOffset, Math.min(group.highWatermark, log.flushedEndOffset)))
  }

  /** The last stable offset: like {@link committedEnd}, but stops at the first undecided transaction. */
  get lastStableOffset(): Offset {
    return this.#parts.log.transactions.lastStableOffset(this.committedEnd)
  }

  /** The offset bounds for readers that may read up to `committedEnd` (exclusive). O(1). */
  bounds(committedEnd: Offset = this.#parts.group.highWatermark, isolation: Isolation = 'committed'): PartitionBounds {
    const { log, group } = this.#parts
    const { earliestOffset: logStartOffset, readableFrom, logEndOffset } = log
    // A deletion request or a reset may move the start of the local log beyond the end that is known to be committed.
    const highWatermark = toOffset(Math.max(log.localReadableFrom, committedEnd))
    const decidedEnd = isolation === 'committed' ? log.transactions.lastStableOffset(highWatermark) : highWatermark
    const readableEnd = toOffset(Math.max(readableFrom, decidedEnd))
    const visibleEnd = Math.max(logStartOffset, log.visibleEnd(readableEnd))
    const { leaderEpoch } = group
    return { logStartOffset, readableFrom, highWatermark, readableEnd, visibleEnd, logEndOffset, leaderEpoch }
  }

  /**
   * Reads committed data batches, starting with the one that contains `offset`: at most `maxBytes`, but at least one
   * batch if there is any. Works only on a leader that is serving clients.
   */
  async read(offset: number, maxBytes: number, options?: PartitionReadOptions): Promise<PartitionRead> {
    this.#assertReadable()
    return this.#read(offset, this.#parts.group.highWatermark, maxBytes, options)
  }

  /** As {@link read}, for a caller that has checked that this follower may serve clients. */
  async readOnFollower(offset: number, maxBytes: number, options?: PartitionReadOptions): Promise<PartitionRead> {
    if (this.#parts.errors.terminalError !== null) throw this.#parts.errors.terminalErrorForClients()
    return this.#read(offset, toOffset(this.bounds().highWatermark), maxBytes, options)
  }

  /** Like {@link read}, but works on followers too, and reads only up to {@link committedEnd}. */
  async readCommitted(offset: number, maxBytes: number, options?: PartitionReadOptions): Promise<PartitionRead> {
    if (this.#parts.errors.terminalError !== null) throw this.#parts.errors.terminalError
    return this.#read(offset, toOffset(this.bounds(this.committedEnd).highWatermark), maxBytes, options)
  }

  /**
   * Detects truncation (KIP-320) for a reader that last saw a record of `lastEpoch` and continues at `offset`. Returns
   * null if this log still contains the records that the reader saw. Errors: UNKNOWN_LEADER_EPOCH for an epoch that
   * this broker does not know yet; OFFSET_OUT_OF_RANGE if the log was truncated below the offset.
   */
  checkEpoch(lastEpoch: number, offset: number): StratalogError | null {
    const { topic, partition, log, group, errors } = this.#parts
    const { leaderEpoch } = group
    if (lastEpoch > leaderEpoch) {
      const text = `leader epoch ${lastEpoch} is newer than this broker's ${leaderEpoch}`
      return new StratalogError('UNKNOWN_LEADER_EPOCH', text, { topic, partition })
    }
    // If all epochs of this log are newer, the reader's epoch ends where they begin. That is so after a partition has
    // restarted empty. After retention, the reader's offset is not beyond that point.
    const isNewLeader = lastEpoch < leaderEpoch && errors.current() === null
    const oldestStart = log.epochs.entries[0]?.startOffset ?? (isNewLeader ? log.logEndOffset : null)
    const beforeOldest = oldestStart === null ? null : { epoch: lastEpoch, endOffset: oldestStart }
    const epochEnd = log.epochs.endOffsetFor(lastEpoch, log.logEndOffset) ?? beforeOldest
    if (epochEnd === null || offset <= epochEnd.endOffset) return null
    // This log has dropped the epochs of the records in the bucket. Those records are committed.
    if (offset <= log.localStartOffset && log.readableFrom < log.localStartOffset) return null
    const text = `offset ${offset} was read in leader epoch ${lastEpoch}, which ends at ${epochEnd.endOffset} here: the log was truncated`
    return this.#truncationError(text, offset, epochEnd)
  }

  /** See Partition.assertHasBatch. The logs part at or before the start of the epoch that this one has there. */
  async assertHasBatch(expected: Fingerprint): Promise<void> {
    const header = await readHeaderAt(this.#parts, expected.endOffset - 1)
    if (header === null || compareBatch(expected, header) !== 'different') return
    const { epochs, localStartOffset } = this.#parts.log
    const endOffset = Math.max(
      localStartOffset,
      Math.min(expected.baseOffset, epochs.startOffsetAt(header.baseOffset) ?? 0),
    )
    const text = `the batch at offset ${expected.baseOffset} is not the one that was read: the log was restored from a snapshot`
    throw this.#truncationError(text, expected.endOffset, { epoch: epochs.epochAt(endOffset - 1), endOffset })
  }

  #truncationError(text: string, offset: number, epochEnd: { epoch: number; endOffset: number }): StratalogError {
    const { topic, partition } = this.#parts
    const { logStartOffset, visibleEnd } = this.bounds()
    const metadata = {
      offset: String(offset),
      logStartOffset: String(logStartOffset),
      visibleEnd: String(visibleEnd),
      divergingEpoch: String(epochEnd.epoch),
      endOffset: String(epochEnd.endOffset),
    }
    return new StratalogError('OFFSET_OUT_OF_RANGE', text, { topic, partition, metadata })
  }

  /** The first committed record whose timestamp is at least `timestampMs`, or null. */
  offsetForTimestamp(timestampMs: number): Promise<TimestampHit | null> {
    return this.#search(() => this.#offsetForTimestamp(timestampMs, toOffset(this.bounds().highWatermark)))
  }

  /** The first committed record with the greatest timestamp, or null. */
  maxTimestamp(): Promise<TimestampHit | null> {
    const { log, context } = this.#parts
    return this.#search(async () => {
      for (;;) {
        const { replacementCount, readableFrom } = log
        const end = toOffset(this.bounds().highWatermark)
        // Records move from the disk to the bucket, so this order misses none.
        const local = await context.lookups.run(() => log.greatestTimestamp(end))
        const greatest = Math.max(local, (await this.#parts.cold?.greatestTimestamp()) ?? local)
        const hit = await this.#offsetForTimestamp(greatest, end)
        // Compaction or deletion may have removed the record between the two searches.
        if (hit !== null || (log.replacementCount === replacementCount && log.readableFrom === readableFrom)) return hit
      }
    })
  }

  /** Splits `[start, end)` into ranges of about `targetBytes`; see PartitionLog.splits. */
  splits(start: number, end: number, targetBytes: number): Promise<readonly LogSplit[]> {
    const { log } = this.#parts
    return this.#search(async () => {
      const { logStartOffset, visibleEnd, highWatermark } = this.bounds()
      const isWithin = (offset: number): boolean => offset >= logStartOffset && offset <= highWatermark
      if (!isWithin(start) || !isWithin(end)) {
        throw outOfRange(this.#parts, isWithin(start) ? end : start, logStartOffset, visibleEnd)
      }
      const from = log.resumeOffset(start)
      if (from > start && from >= end) return []
      const [first, ...others] = await this.#readableSplits(from, end, targetBytes)
      if (first === undefined) return []
      return [from === start ? first : { ...first, startOffset: toOffset(start) }, ...others]
    })
  }

  async #readableSplits(start: number, end: number, targetBytes: number): Promise<readonly LogSplit[]> {
    const { log, context, cold } = this.#parts
    const splitLocally = (): Promise<LogSplit[]> => log.splits(start, end, targetBytes)
    if (cold === null) return await context.lookups.run(splitLocally)
    // The start may move to the bucket during the wait for a permit.
    const onDisk = cold.has(start)
      ? null
      : await context.lookups.run(async () => (cold.has(start) ? null : await splitLocally()))
    if (onDisk !== null) return onDisk
    const localStart = Math.min(end, log.localStartOffset)
    const local = localStart === end ? [] : await log.splits(localStart, end, targetBytes)
    const all = [...(await cold.splits(start, localStart, targetBytes)), ...local]
    return mergeSplits(all, targetBytes === 0 ? 1 : SPLIT_COUNT_MAX)
  }

  /** Searches of the bucket do not take a lookup permit, because they would hold it for a network round trip. */
  async #offsetForTimestamp(timestampMs: number, end: Offset): Promise<TimestampHit | null> {
    const { log, context } = this.#parts
    for (;;) {
      const { cold } = this.#parts
      const localStart = log.localStartOffset
      const hit =
        (cold === null ? null : await cold.offsetForTimestamp(timestampMs)) ??
        (await context.lookups.run(() => log.offsetForTimestamp(timestampMs, end)))
      // Segments that were removed between the two searches were seen by neither.
      if (cold === null || log.localStartOffset === localStart || (hit !== null && hit.offset < localStart)) return hit
    }
  }

  #read(
    offset: number,
    endOffset: Offset,
    maxBytes: number,
    options: PartitionReadOptions = {},
  ): Promise<PartitionRead> {
    const { log } = this.#parts
    return readTiered(this.#parts, offset, maxBytes, options, {
      endOffset: () => endOffset,
      outOfRange: () =>
        outOfRange(this.#parts, offset, log.earliestOffset, Math.min(this.bounds().visibleEnd, endOffset)),
      fromBucket: (read, from) =>
        read.sizeBytes > 0 || read.nextOffset === from || read.nextOffset > endOffset ? read : null,
      fromDisk: (from) => readData(log, from, endOffset, maxBytes, options),
    })
  }

  async #search<Found>(search: () => Promise<Found>): Promise<Found> {
    this.#assertReadable()
    try {
      return await search()
    } catch (error) {
      throw this.#parts.errors.terminalErrorForClients() ?? publicError(error, this.#parts)
    }
  }

  #assertReadable(): void {
    const servingError = this.#parts.errors.current()
    if (servingError !== null) throw servingError
  }
}

/** Merges neighbouring splits until there are at most `countMax`. */
function mergeSplits(splits: readonly LogSplit[], countMax: number): LogSplit[] {
  const groupSize = Math.ceil(splits.length / countMax)
  const merged: LogSplit[] = []
  for (let first = 0; first < splits.length; first += groupSize) {
    const group = splits.slice(first, first + groupSize)
    const sizeBytes = group.reduce((sum, split) => sum + split.sizeBytes, 0)
    merged.push({ ...group[0]!, endOffset: group.at(-1)!.endOffset, sizeBytes })
  }
  return merged
}

/**
 * Reads data batches below `endOffset`, starting with the one that contains `from`: at most `maxBytes`, but at least
 * one batch if there is any.
 * Fails as `PartitionLog.read` does.
 */
export async function readData(
  log: PartitionLog,
  from: Offset,
  endOffset: Offset,
  maxBytes: number,
  options: PartitionReadOptions = {},
): Promise<PartitionRead> {
  const isReadUncommitted = options.isolation === 'uncommitted'
  const end = isReadUncommitted ? endOffset : log.transactions.lastStableOffset(endOffset)
  let next = from
  for (;;) {
    if (next >= end) return new PartitionRead([], next)
    const { replacementCount } = log
    const { chunks, nextOffset } = await log.read(next, end, maxBytes, options)
    if (chunks.length === 0) return new PartitionRead([], nextOffset)
    let hasTransactions = false
    let visible = visibleSlicesOf(chunks, (chunk, at) => {
      if (isControl(chunk, at)) return false
      hasTransactions ||= isTransactional(chunk, at)
      return true
    })
    if (hasTransactions && !isReadUncommitted) {
      const aborted = new AbortedBatches(await log.transactions.abortedTransactions(next, nextOffset))
      // Retention or compaction may have removed the abort information during the read, so read again.
      if (next < log.localStartOffset || log.replacementCount !== replacementCount) continue
      visible = visibleSlicesOf(visible, (chunk, at) => !aborted.has(chunk, at))
    }
    if (visible.length > 0) return withoutDeleted(new PartitionRead(visible, nextOffset), log.readableFrom)
    next = nextOffset
  }
}
