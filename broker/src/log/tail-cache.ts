/**
 * Keeps the newest batches in memory. *Pending* batches are appended but not written yet. Written batches are cached
 * for followers and consumers that read at the end of the log.
 *
 * ```
 *  batches   [ evicted ... | written, cached ... | pending ... ]
 *                           ^ head                ^ written up to here
 * ```
 * The written batches of all partitions share one limit ({@link TailCacheBudget}); beyond it the oldest are evicted,
 * regardless of partition. Pending batches are never evicted; the caller's flow control bounds them.
 */
import type { Offset } from '@stratalog/proto'
import { baseOffsetOf, lastOffsetOf } from '@stratalog/proto/records'
import { leaveMemoryToGc, releaseMemory, retainMemory } from '../runtime/frame-memory.ts'
import { lowerBound } from './lower-bound.ts'

/** An array is compacted only when at least this many of its slots are unused. */
const UNUSED_SLOTS_MIN = 1024
/** Maximum number of pending batches that one call of `trim` skips before it gives up. */
const PENDING_SKIPPED_MAX = 64
/** Number of {@link TailCache.evictUnread} calls that are skipped after {@link TailCache.deferEviction}. */
const DEFERRED_EVICTION_COUNT = 64

/** Limits the batches that all partitions together keep in memory. */
export class TailCacheBudget {
  readonly #bytesMax: number
  #sizeBytes = 0
  /** The memory of the cached batches. A batch keeps all of its request or frame alive, so that is what counts. */
  readonly #buffers = new Map<ArrayBufferLike, { readonly sizeBytes: number; batchCount: number }>()
  /** The owner of each cached batch, oldest first. */
  #owners: TailCache[] = []
  /** Index of the oldest entry of `#owners` that is still in use. */
  #head = 0
  /** Approximate number of `#owners` entries whose batch has already been dropped. */
  #staleOwnerCount = 0

  /** @param bytesMax default 32 MiB; pending batches count but are never evicted. */
  constructor(bytesMax: number = 32 * 1024 * 1024) {
    this.#bytesMax = bytesMax
  }

  get sizeBytes(): number {
    return this.#sizeBytes
  }

  add(owner: TailCache, batch: Buffer): void {
    retainMemory(batch)
    this.#owners.push(owner)
    const { buffer } = batch
    const held = this.#buffers.get(buffer)
    if (held !== undefined) held.batchCount++
    else {
      this.#buffers.set(buffer, { sizeBytes: buffer.byteLength, batchCount: 1 })
      this.#sizeBytes += buffer.byteLength
    }
  }

  release(batch: Buffer): void {
    const { buffer } = batch
    const held = this.#buffers.get(buffer)!
    if (--held.batchCount === 0) {
      this.#buffers.delete(buffer)
      this.#sizeBytes -= held.sizeBytes
    }
    releaseMemory(batch)
  }

  /** Called after a log has released this many batches by itself. */
  onDropped(count: number): void {
    this.#staleOwnerCount += count
    if (this.#staleOwnerCount >= UNUSED_SLOTS_MIN && this.#staleOwnerCount * 2 > this.#owners.length)
      this.#dropStaleOwners()
  }

  /** Evicts the oldest batches beyond the limit. A log whose oldest batch is pending moves to the end of the queue. */
  trim(bytesMax: number = this.#bytesMax): void {
    let pendingSkippedCount = 0
    while (
      this.#sizeBytes > bytesMax &&
      this.#head < this.#owners.length &&
      pendingSkippedCount < PENDING_SKIPPED_MAX
    ) {
      const owner = this.#owners[this.#head++]!
      if (owner.evictOldest()) continue
      // Skip this log. Otherwise one log on a full disk would block the eviction of all other logs' batches.
      this.#owners.push(owner)
      pendingSkippedCount++
    }
    if (this.#head >= UNUSED_SLOTS_MIN && this.#head * 2 > this.#owners.length) {
      this.#owners = this.#owners.slice(this.#head)
      this.#head = 0
    }
  }

  /** Removes the `#owners` entries whose batch has already been dropped. */
  #dropStaleOwners(): void {
    const remainingCounts = new Map<TailCache, number>()
    const kept: TailCache[] = []
    for (let index = this.#owners.length - 1; index >= this.#head; index--) {
      const owner = this.#owners[index]!
      const count = remainingCounts.get(owner) ?? owner.count
      if (count > 0) kept.push(owner)
      remainingCounts.set(owner, count - 1)
    }
    this.#owners = kept.reverse()
    this.#head = 0
    this.#staleOwnerCount = 0
  }
}

export class TailCache {
  readonly #budget: TailCacheBudget
  #batches: Buffer[] = []
  #head = 0
  #firstPendingIndex = 0
  #pendingBytes = 0
  #deferredEvictionCount = 0

  constructor(budget: TailCacheBudget) {
    this.#budget = budget
  }

  get count(): number {
    return this.#batches.length - this.#head
  }

  get pendingBytes(): number {
    return this.#pendingBytes
  }

  get pendingCount(): number {
    return this.#batches.length - this.#firstPendingIndex
  }

  push(batch: Buffer): void {
    this.#batches.push(batch)
    this.#pendingBytes += batch.length
    this.#budget.add(this, batch)
  }

  /** @param index 0 is the oldest pending batch. */
  pendingAt(index: number): Buffer | undefined {
    return this.#batches[this.#firstPendingIndex + index]
  }

  markWritten(count: number): void {
    for (let index = this.#firstPendingIndex; index < this.#firstPendingIndex + count; index++)
      this.#pendingBytes -= this.#batches[index]!.length
    this.#firstPendingIndex += count
    this.#budget.trim()
  }

  /** Evicts the oldest batch, if there is one. Returns false if it is pending. */
  evictOldest(): boolean {
    if (this.#head === this.#batches.length) return true
    if (this.#head === this.#firstPendingIndex) return false
    this.#budget.release(this.#batches[this.#head]!)
    this.#batches[this.#head] = EMPTY
    this.#head++
    if (this.#head >= UNUSED_SLOTS_MIN && this.#head * 2 > this.#batches.length) {
      this.#batches = this.#batches.slice(this.#head)
      this.#firstPendingIndex -= this.#head
      this.#head = 0
    }
    return true
  }

  /**
   * @param endOffset a batch boundary.
   * @returns how many pending batches were dropped.
   */
  truncateTo(endOffset: Offset): number {
    let droppedPending = 0
    while (this.#batches.length > this.#head && baseOffsetOf(this.#batches.at(-1)!, 0) >= endOffset) {
      const pending = this.#batches.length > this.#firstPendingIndex
      const batch = this.#batches.pop()!
      if (pending) {
        this.#pendingBytes -= batch.length
        droppedPending++
      } else this.#firstPendingIndex--
      this.#budget.release(batch)
      this.#budget.onDropped(1)
    }
    return droppedPending
  }

  /** Drops written batches below `endOffset`, for example after their files were deleted or compacted. */
  dropBelow(endOffset: Offset): void {
    let end = this.#head
    while (end < this.#firstPendingIndex && lastOffsetOf(this.#batches[end]!, 0) < endOffset) end++
    if (end > this.#head) this.#dropFirst(end)
  }

  /**
   * Drops written batches, unless the log was read recently.
   * @param endOffset exclusive; default: all.
   */
  evictUnread(endOffset?: Offset): void {
    if (this.#deferredEvictionCount > 0) this.#deferredEvictionCount--
    else if (endOffset === undefined) this.#dropFirst(this.#firstPendingIndex)
    else this.dropBelow(endOffset)
  }

  /** Defers eviction, because a reader is active and may continue to the end of the log. */
  deferEviction(): void {
    this.#deferredEvictionCount = DEFERRED_EVICTION_COUNT
  }

  clear(): void {
    this.#dropFirst(this.#batches.length)
    this.#pendingBytes = 0
  }

  /** @param end index of the first batch to keep. */
  #dropFirst(end: number): void {
    const count = end - this.#head
    for (let index = this.#head; index < end; index++) this.#budget.release(this.#batches[index]!)
    // Modified in place, because a discarded array in the old generation would retain its batches until a full GC.
    if (end === this.#batches.length) this.#batches.length = 0
    else this.#batches.splice(0, end)
    this.#head = 0
    this.#firstPendingIndex = Math.max(0, this.#firstPendingIndex - end)
    if (count > 0) this.#budget.onDropped(count)
  }

  /**
   * Whole batches below `endOffset`, starting with the one that contains `from`; null if `from` precedes the cache.
   * @param enoughBytes no further batch is added once the result has this size.
   */
  read(from: Offset, endOffset: Offset, maxBytes: number, enoughBytes: number = maxBytes): Buffer[] | null {
    let index = this.#find(from)
    if (index === null) return null
    const chunks: Buffer[] = []
    let sizeBytes = 0
    for (; index < this.#batches.length; index++) {
      const batch = this.#batches[index]!
      if (lastOffsetOf(batch, 0) >= endOffset) break
      if ((sizeBytes >= enoughBytes || sizeBytes + batch.length > maxBytes) && chunks.length > 0) break
      leaveMemoryToGc(batch)
      chunks.push(batch)
      sizeBytes += batch.length
    }
    return chunks
  }

  #find(offset: number): number | null {
    const next = lowerBound(
      this.#head,
      this.#batches.length,
      (index) => baseOffsetOf(this.#batches[index]!, 0) <= offset,
    )
    return next === this.#head ? null : next - 1
  }
}

const EMPTY = Buffer.alloc(0)
