/**
 * Merges runs of batches without records, and of transaction markers that end nothing any more, into one empty batch.
 *
 * ```
 *  before   [100 emptied][101 marker][102..104 emptied][105 marker][106 record of 7][107 marker of 7]
 *  after    [100 ................................. 105 empty       ][106 record of 7][107 marker of 7]
 * ```
 * Otherwise each transaction would leave a header and a marker indefinitely. Runs have one leader epoch, so that no
 * boundary of an epoch is lost. A marker is removed only after all batches of its transaction: those that an earlier
 * round has emptied, and that are merged themselves. So a consumer that reads from the start finds the marker of each
 * transaction that remains. Batches that the producer state remembers stay: a replica that copies the log must reject
 * the same duplicates.
 * Invariant: the batches of a round come in the order of the log, from its first segment on.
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

/** Consecutive batches, and the one that takes their place. */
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
  count: number
  /** A replica that has older batches from elsewhere may miss what was removed here. */
  hasRemoved: boolean
  hasTransactional: boolean
}

export class BatchMerger {
  /** Base offsets. */
  readonly #remembered: ReadonlySet<number>
  /** Producers whose current transaction has a batch that is kept. */
  readonly #open = new Set<number>()
  #run: Run | null = null

  constructor(remembered: ReadonlySet<number>) {
    this.#remembered = remembered
  }

  /** Adds the next batch of a chunk, as an earlier round has left it. @param end batches that reach beyond it stay. @returns the run that ends before it. */
  add(bytes: Buffer, at: number, end: number): MergedRun | null {
    const isRemovable = lastOffsetOf(bytes, at) < end && this.#isRemovable(bytes, at)
    const run = this.#run
    if (isRemovable && run !== null && run.epoch === leaderEpochOf(bytes, at)) {
      extend(run, bytes, at)
      return null
    }
    const ended = this.finish(bytes)
    if (isRemovable) this.#run = begin(bytes, at)
    else if (isTransactional(bytes, at)) this.#follow(bytes, at)
    return ended
  }

  /** The chunk ends here. @returns its last run. */
  finish(bytes: Buffer): MergedRun | null {
    const run = this.#run
    this.#run = null
    if (run === null || (run.count === 1 && !run.hasTransactional)) return null
    const batch = encodeEmptyBatch(run.endOffset - run.baseOffset, run.hasRemoved)
    stampBatch(batch, 0, run.baseOffset, leaderEpochOf(bytes, run.from))
    return { from: run.from, to: run.to, batch }
  }

  #isRemovable(bytes: Buffer, at: number): boolean {
    if (this.#remembered.has(baseOffsetOf(bytes, at))) return false
    if (!isControl(bytes, at)) return recordCountOf(bytes, at) === 0
    return transactionMarkerIn(bytes, at) !== null && !this.#open.has(producerIdOf(bytes, at)!)
  }

  /** A batch with the transactional bit stays. */
  #follow(bytes: Buffer, at: number): void {
    const producerId = producerIdOf(bytes, at)
    if (producerId === null) return
    if (isControl(bytes, at)) this.#open.delete(producerId)
    else this.#open.add(producerId)
  }
}

function begin(bytes: Buffer, at: number): Run {
  const baseOffset = baseOffsetOf(bytes, at)
  const run: Run = {
    from: at,
    to: at,
    epoch: leaderEpochOf(bytes, at),
    baseOffset,
    endOffset: baseOffset,
    count: 0,
    hasRemoved: false,
    hasTransactional: false,
  }
  extend(run, bytes, at)
  return run
}

function extend(run: Run, bytes: Buffer, at: number): void {
  run.to = at + sizeOf(bytes, at)
  run.endOffset = lastOffsetOf(bytes, at) + 1
  run.count++
  run.hasRemoved ||= isControl(bytes, at) || lacksTombstones(bytes, at)
  run.hasTransactional ||= isTransactional(bytes, at)
}
