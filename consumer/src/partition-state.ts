/**
 * The state of one partition of a subscription: the delivery and fetch positions, the data buffered between them, and
 * the flow-control credit (bytes that the leader may still send). Only SubscriptionState modifies this state, except
 * that Delivery advances `position` within a batch.
 *
 * ```
 *     delivered          taken batch        buffered slices             in flight, not yet committed ...
 * --------------->|=====================|======================|- - - - - - - - - - - - - - - - - - -> offset
 *              position          taken.nextOffset        fetchPosition
 * ```
 * Invariant: offsets do not decrease from slice to slice, except where the out-of-range policy has moved the position.
 * Invariant: unusedCreditBytes + bufferedBytes is at most the partition's prefetch window at the time of the last
 * credit grant. A batch that exceeds the remaining credit makes unusedCreditBytes negative by at most its size.
 * Invariant: handle is set exactly while phase is `attached`.
 */
import type { StratalogError, TopicPartition } from '@stratalog/proto'
import type { BatchHeader } from '@stratalog/proto/records'
import type { OffsetTracker } from './group/offset-tracker.ts'
import { ReturnedItems } from './returned-items.ts'

/**
 * - `detached`: the fetcher is looking for the partition's leader.
 * - `attached`: being fetched on the stream `sessionId`, within which `handle` identifies the partition.
 * - `resolving`: the offset of a seek is being looked up.
 * - `complete`: everything up to `endOffset` has arrived.
 * - `failed`: `failure` is thrown after the buffered records, until a seek.
 * - `removed`: the partition does not belong to the subscription any more.
 */
export type PartitionPhase = 'detached' | 'attached' | 'resolving' | 'complete' | 'failed' | 'removed'

export interface PartitionBounds {
  readonly logStartOffset: number
  /** End of the committed log (exclusive). */
  readonly highWatermark: number
  /** End of the committed data records (exclusive). */
  readonly visibleEnd: number
}

/**
 * A range of fetched batches. If `bytes` is null, the slice only moves the position, either past control batches and
 * gaps or as the out-of-range policy requires.
 */
export interface FetchedSlice {
  readonly bytes: Buffer | null
  /** The position in `bytes` of the next batch to take. */
  cursor: number
  readonly nextOffset: number
  /** Epoch of the leader that sent the slice. */
  readonly servingEpoch: number
}

/** A batch that is being delivered; its bytes no longer count as buffered. */
export interface TakenBatch {
  readonly bytes: Buffer
  readonly bytePosition: number
  readonly header: BatchHeader
  readonly fromOffset: number
  /** Records from this offset on are not wanted; null = all are. */
  readonly endOffset: number | null
  readonly nextOffset: number
  /** Epoch of the leader that sent it. */
  readonly servingEpoch: number
  /** The partition's `generation` when the batch was taken, to detect a seek since then. */
  readonly generation: number
}

/** A record or batch that must be redelivered, because the application's loop exited without processing it. */
export interface ReturnedItem {
  readonly item: unknown
  /** Finishes the item without redelivering it. Must be called if it is a batch with no records left to deliver. */
  readonly dismiss: () => void
}

export interface PartitionStart extends TopicPartition {
  /** 16 bytes. */
  readonly topicId: Uint8Array
  readonly offset: number
  /** The offset at which reading ends (exclusive); null = it never ends. */
  readonly endOffset: number | null
  readonly bounds: PartitionBounds
  /** Leader epoch of the record before `offset`, or a later epoch, if known. Used to detect log truncation. */
  readonly lastEpoch?: number | undefined
  /**
   * Whether `offset` was resolved from `earliest`, `latest` or a timestamp. If so, and retention deletes that offset
   * before a record is read, reading starts at the new log start instead of failing.
   */
  readonly isResolvedStart?: boolean | undefined
}

export class PartitionState {
  readonly topic: string
  readonly partition: number
  topicId: Uint8Array
  /** The next offset to deliver, ignoring items that await redelivery (`returned`). */
  position: number
  fetchPosition: number
  readonly endOffset: number | null
  /** Leader epoch at `fetchPosition - 1`, or a later one; -1 = no response since the start or a seek. */
  lastEpoch: number
  /** The last batch with records before `fetchPosition`; null if none was fetched since the start or a seek. */
  lastBatch: BatchHeader | null = null
  /** The start offset, if it was resolved from `earliest`, `latest` or a timestamp. */
  resolvedStartOffset: number | null
  /** The offset at which reading began, or of the last seek. */
  startOffset: number
  /** The bounds in the first response since then. */
  firstBounds: PartitionBounds | null = null
  bounds: PartitionBounds
  phase: PartitionPhase = 'detached'
  paused = false
  /**
   * If true, records are fetched but not delivered: `onAssigned` has not returned yet, the partition is being revoked,
   * or the member is suspended.
   */
  halted = false
  /** If true, records are not delivered, because `run` has taken as many as the partition's window allows. */
  isWindowFull = false
  /** If true, only returned items are delivered, because too many of the partition's records are unfinished. */
  redeliversOnly = false
  /** The items that the application returned unprocessed, and that await redelivery. */
  readonly returned: ReturnedItems<ReturnedItem> = new ReturnedItems()
  /** Null if deliveries are not tracked. */
  tracker: OffsetTracker | null = null
  /** Increased by each seek. */
  generation = 0
  handle: number | null = null
  sessionId: number | null = null
  /** Credit that the broker has been granted and has not used yet, in bytes. */
  unusedCreditBytes = 0
  bufferedBytes = 0
  /** Whether the partition counts among those that share `prefetchBytesMax`. */
  sharesPrefetchBudget = false
  /** Set after a corrupt batch has arrived. From then on, the leader verifies batches before it sends them. */
  hasReceivedCorruptBatch = false
  readonly queue: FetchedSlice[] = []
  taken: TakenBatch | null = null
  failure: StratalogError | null = null

  constructor(start: PartitionStart) {
    this.topic = start.topic
    this.partition = start.partition
    this.topicId = start.topicId
    this.startOffset = start.offset
    this.position = start.offset
    this.fetchPosition = start.offset
    this.endOffset = start.endOffset
    this.bounds = start.bounds
    this.lastEpoch = start.lastEpoch ?? -1
    this.resolvedStartOffset = start.isResolvedStart === true ? start.offset : null
  }

  /** The next offset to deliver, including items that await redelivery. */
  get nextOffset(): number {
    return this.returned.firstOffset ?? this.position
  }

  /** Whether the position has reached the requested end offset. */
  get reachedEnd(): boolean {
    return this.endOffset !== null && this.position >= this.endOffset
  }

  /** Whether all records up to the requested end are delivered, including returned items. */
  get ended(): boolean {
    return this.reachedEnd && this.returned.size === 0
  }

  get isAtResolvedStart(): boolean {
    return this.position === this.resolvedStartOffset && this.taken === null
  }

  get hasFetchedAll(): boolean {
    return this.endOffset !== null && this.fetchPosition >= this.endOffset
  }

  get isPausedOrHalted(): boolean {
    return this.paused || this.halted || this.isWindowFull
  }

  /** Whether nothing more will be delivered, because the partition has ended or was removed. */
  get isExhausted(): boolean {
    return this.ended || this.phase === 'removed'
  }

  get deliverable(): boolean {
    if (this.isPausedOrHalted) return false
    if (this.returned.size > 0) return true
    if (this.redeliversOnly || this.taken !== null || this.reachedEnd) return false
    return this.queue.length > 0 || this.failure !== null
  }

  /**
   * Number of records between the position and the last reported visible end, excluding those deleted before they were
   * fetched.
   */
  get lag(): number {
    const { logStartOffset, visibleEnd } = this.bounds
    const deletedCount = Math.max(0, logStartOffset - this.fetchPosition)
    return Math.max(0, visibleEnd - this.nextOffset - deletedCount)
  }

  /** Discards the prefetched batches. */
  clearQueue(): void {
    this.queue.length = 0
    this.bufferedBytes = 0
  }
}
