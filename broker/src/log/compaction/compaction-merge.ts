/**
 * During compaction, replaces each run (consecutive sequence) of empty batches and obsolete transaction markers with
 * one empty batch. In this example, the numbers are offsets, and producer 7 has a record that is kept:
 *
 * ```
 *  before   [100 emptied][101 marker][102..104 emptied][105 marker][106 record of 7][107 marker of 7]
 *  after    [100 ................................. 105 empty       ][106 record of 7][107 marker of 7]
 * ```
 * Without merging, each transaction would leave a batch header and a marker in the log indefinitely. A run never spans
 * leader epochs, so no epoch boundary is lost. A marker is removed only if an earlier compaction round has emptied all
 * batches of its transaction, and those batches are merged too. A consumer that reads from the start therefore finds
 * the marker of every remaining transaction. Batches that the idempotent producer state tracks are kept, because a
 * replica that copies the log must detect the same duplicates.
 * Invariant: each round calls `add` for the batches in log order, starting with the first segment.
 */
import {
  baseOffsetOf,
  encodeEmptyBatch,
  isControl,
  isTransactional,
  lacksTombstones,
  lastOffsetOf,
  leaderEpochOf,
  producerIdOf,
  recordCountOf,
  sizeOf,
  stampBatch,
  transactionMarkerIn,
} from '@stratalog/proto/records'

/** A run of consecutive batches, and the batch that replaces them. */
export interface MergedRun {
  /** Bytes [from, to) of the chunk. */
  readonly from: number
  readonly to: number
  readonly batch: Buffer
}

interface Run {
  readonly from: number
  to: number
  readonly epoch: number
  readonly baseOffset: number
  endOffset: number
  batchCount: number
  /**
   * Whether tombstones or markers were removed from the run. If so, the merged batch is flagged, because a replica that
   * copied the earlier batches from another leader would miss those tombstones or markers.
   */
  hasRemovedTombstonesOrMarkers: boolean
  hasTransactional: boolean
}

export class BatchMerger {
  /** Base offsets of the batches that the producer state tracks. */
  readonly #trackedBaseOffsets: ReadonlySet<number>
  /** Producers whose current transaction has a batch that is kept. */
  readonly #openProducerIds = new Set<number>()
  #run: Run | null = null

  constructor(trackedBaseOffsets: ReadonlySet<number>) {
    this.#trackedBaseOffsets = trackedBaseOffsets
  }

  /**
   * Adds the next batch of a chunk, before this round has filtered it.
   * @param end batches that extend beyond this offset are kept.
   * @returns the run that ends before this batch, if any.
   */
  add(bytes: Buffer, at: number, end: number): MergedRun | null {
    const isRemovable = lastOffsetOf(bytes, at) < end && this.#isRemovable(bytes, at)
    const run = this.#run
    if (isRemovable && run !== null && run.epoch === leaderEpochOf(bytes, at)) {
      extendRun(run, bytes, at)
      return null
    }
    const ended = this.finish(bytes)
    if (isRemovable) this.#run = beginRun(bytes, at)
    else if (isTransactional(bytes, at)) this.#trackTransaction(bytes, at)
    return ended
  }

  /**
   * Called at the end of a chunk.
   * @returns its last run, if any.
   */
  finish(bytes: Buffer): MergedRun | null {
    const run = this.#run
    this.#run = null
    if (run === null || (run.batchCount === 1 && !run.hasTransactional)) return null
    const batch = encodeEmptyBatch(run.endOffset - run.baseOffset, run.hasRemovedTombstonesOrMarkers)
    stampBatch(batch, 0, run.baseOffset, leaderEpochOf(bytes, run.from))
    return { from: run.from, to: run.to, batch }
  }

  #isRemovable(bytes: Buffer, at: number): boolean {
    if (this.#trackedBaseOffsets.has(baseOffsetOf(bytes, at))) return false
    if (!isControl(bytes, at)) return recordCountOf(bytes, at) === 0
    return transactionMarkerIn(bytes, at) !== null && !this.#openProducerIds.has(producerIdOf(bytes, at)!)
  }

  /** Updates the open transactions for a transactional batch that is kept. */
  #trackTransaction(bytes: Buffer, at: number): void {
    const producerId = producerIdOf(bytes, at)
    if (producerId === null) return
    if (isControl(bytes, at)) this.#openProducerIds.delete(producerId)
    else this.#openProducerIds.add(producerId)
  }
}

function beginRun(bytes: Buffer, at: number): Run {
  const baseOffset = baseOffsetOf(bytes, at)
  const run: Run = {
    from: at,
    to: at,
    epoch: leaderEpochOf(bytes, at),
    baseOffset,
    endOffset: baseOffset,
    batchCount: 0,
    hasRemovedTombstonesOrMarkers: false,
    hasTransactional: false,
  }
  extendRun(run, bytes, at)
  return run
}

function extendRun(run: Run, bytes: Buffer, at: number): void {
  run.to = at + sizeOf(bytes, at)
  run.endOffset = lastOffsetOf(bytes, at) + 1
  run.batchCount++
  run.hasRemovedTombstonesOrMarkers ||= isControl(bytes, at) || lacksTombstones(bytes, at)
  run.hasTransactional ||= isTransactional(bytes, at)
}
