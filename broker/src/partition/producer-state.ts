/**
 * Tracks a partition's idempotent producers in order to detect duplicate batches.
 *
 * The state is derived from the log: replaying the batch headers rebuilds it. For each producer id, it holds the epoch
 * and the last five batches, because producers have at most five in flight. Transaction markers are stored among these
 * as batches without records. A marker with a higher epoch fences late writes. Batches that are not durable yet are
 * kept in addition to those five, so that the state is exact after any possible truncation.
 *
 * Invariant: a producer's batches ascend in offset and, within an epoch, are consecutive in sequence.
 * Invariant: after a producer's batch is added, at most {@link BATCH_COUNT_MAX} of its durable batches are kept.
 * Invariant: `endOffset` only grows, except in {@link ProducerState.truncateTo} and {@link ProducerState.resetTo}.
 * Source: Kafka ProducerStateManager, ProducerAppendInfo, ProducerStateEntry.
 */
import { invariant } from '@stratalog/proto'
import { addSequence } from '@stratalog/proto/records'

/** Maximum number of batches that a producer has in flight. */
export const BATCH_COUNT_MAX = 5

/** Sequences are int32 >= 0; 2^31-1 is followed by 0. */
const SEQUENCE_MODULUS = 2 ** 31

export interface ProducerBatch {
  readonly producerId: number
  readonly producerEpoch: number
  readonly baseSequence: number
  /** At least 1. */
  readonly recordCount: number
  /** Default false. */
  readonly isTransactional?: boolean
}

export interface WrittenBatch {
  readonly producerEpoch: number
  readonly firstSequence: number
  /** Inclusive. */
  readonly lastSequence: number
  readonly baseOffset: number
  /** Inclusive. */
  readonly lastOffset: number
  readonly leaderEpoch: number
  /** The append time in ms if the topic uses LogAppendTime, else -1. */
  readonly logAppendTimeMs: number
  /** First offset of the transaction that is open after this batch; null if there is none. */
  readonly openFrom: number | null
  /** Whether this is a transaction marker, which has no records and an empty sequence range. */
  readonly isMarker: boolean
}

/** The state of one producer. `batches` holds at least one batch, oldest first. */
export interface ProducerEntry {
  readonly producerId: number
  producerEpoch: number
  /** Time of the producer's last batch, in ms by the broker's clock. */
  lastSeenMs: number
  readonly batches: WrittenBatch[]
}

export interface BatchPosition {
  readonly baseOffset: number
  /** Inclusive. */
  readonly lastOffset: number
  readonly leaderEpoch: number
  readonly logAppendTimeMs: number
}

export type SequenceCheck =
  | { readonly kind: 'new' }
  /** The producer is unknown, and the batch is not its first. An earlier one may be outstanding; see sequence-gaps.ts. */
  | { readonly kind: 'unknown' }
  /** The original batch may not be committed yet. */
  | { readonly kind: 'duplicate'; readonly batch: WrittenBatch }
  /** The producer's previous transaction is still open here, because its marker has not arrived yet. */
  | { readonly kind: 'undecided' }
  | {
      readonly kind: 'refused'
      readonly code:
        | 'INVALID_PRODUCER_EPOCH'
        | 'OUT_OF_ORDER_SEQUENCE_NUMBER'
        | 'DUPLICATE_SEQUENCE_NUMBER'
        | 'INVALID_TXN_STATE'
      readonly message: string
    }

/**
 * An empty map that all idle partitions share; never modified. Most partitions of a large cluster are idle, and an
 * empty map takes 200 bytes.
 */
const NO_PRODUCERS: Map<number, ProducerEntry> = new Map()
const NEW_BATCH: SequenceCheck = { kind: 'new' }
const UNKNOWN_PRODUCER: SequenceCheck = { kind: 'unknown' }
const UNDECIDED: SequenceCheck = { kind: 'undecided' }

export class ProducerState {
  /** Set during a truncation, when batches may be missing from the state and sequences cannot be checked. */
  isBeingRebuilt = false
  /** The end of the log when the replica was opened. */
  inheritedEnd = 0
  /** Called after producers were added. */
  onAdded: ((count: number) => void) | null = null
  /** In LRU order: the first entry is evicted first. */
  #producers: Map<number, ProducerEntry> = NO_PRODUCERS
  /** Limit on tracked producers, beyond which the least recently active one is evicted. */
  readonly producerCountMax: number
  #endOffset: number
  #durableEnd: number

  constructor(producerCountMax: number, endOffset = 0) {
    this.producerCountMax = producerCountMax
    this.#endOffset = endOffset
    this.#durableEnd = endOffset
  }

  /** The offset after the last batch that the state reflects. */
  get endOffset(): number {
    return this.#endOffset
  }

  get producerCount(): number {
    return this.#producers.size
  }

  /** When the producer that would be evicted next was last seen; Infinity if none can be. */
  get evictableSeenMs(): number {
    return this.#firstEvictable()?.lastSeenMs ?? Number.POSITIVE_INFINITY
  }

  /** Least recently active first. */
  entries(): Iterable<ProducerEntry> {
    return this.#producers.values()
  }

  /** Base offsets of the tracked batches. */
  batchOffsets(): ReadonlySet<number> {
    const offsets = new Set<number>()
    for (const { batches } of this.#producers.values()) for (const { baseOffset } of batches) offsets.add(baseOffset)
    return offsets
  }

  /**
   * Checks whether the batch is the next in its producer's sequence. Has no side effects.
   *
   * An unknown producer may continue at any sequence, because it may have expired, or its topic was re-created. This
   * does not apply to transactional batches, because a producer with an open transaction is never evicted.
   */
  check(batch: ProducerBatch): SequenceCheck {
    const entry = this.#producers.get(batch.producerId)
    if (entry === undefined) {
      if (batch.baseSequence === 0) return NEW_BATCH
      if (batch.isTransactional !== true) return UNKNOWN_PRODUCER
      return outOfOrder(batch, 'a transaction of an unknown producer begins with sequence 0')
    }
    if (batch.producerEpoch < entry.producerEpoch) {
      return rejection(
        'INVALID_PRODUCER_EPOCH',
        `producer ${batch.producerId} is at epoch ${entry.producerEpoch}, but the batch has epoch ${batch.producerEpoch}`,
      )
    }
    const last = entry.batches.at(-1)!
    if (last.openFrom !== null) {
      if (batch.producerEpoch > entry.producerEpoch) return UNDECIDED
      if (batch.isTransactional !== true) {
        const text = `producer ${batch.producerId} has an open transaction, and the batch is not part of it`
        return rejection('INVALID_TXN_STATE', text)
      }
    }
    if (batch.producerEpoch > entry.producerEpoch) {
      if (batch.baseSequence === 0) return NEW_BATCH
      return outOfOrder(batch, 'a new epoch begins with sequence 0')
    }
    if (batch.baseSequence === addSequence(last.lastSequence, 1)) return NEW_BATCH
    return checkDuplicateOrGap(entry, batch, last)
  }

  /** Records that the log now ends with `batch`, which was validated or read from the log. */
  append(batch: ProducerBatch, position: BatchPosition, nowMs: number): void {
    const openFrom =
      batch.isTransactional === true ? (this.statusOf(batch.producerId)?.openFrom ?? position.baseOffset) : null
    this.#add(batch, nowMs, {
      producerEpoch: batch.producerEpoch,
      firstSequence: batch.baseSequence,
      lastSequence: addSequence(batch.baseSequence, batch.recordCount - 1),
      baseOffset: position.baseOffset,
      lastOffset: position.lastOffset,
      leaderEpoch: position.leaderEpoch,
      logAppendTimeMs: position.logAppendTimeMs,
      openFrom,
      isMarker: false,
    })
  }

  /**
   * Records that the log now ends with a transaction marker. `marker.producerEpoch` is the transaction's epoch or a
   * later one.
   */
  endTransaction(
    marker: Pick<ProducerBatch, 'producerId' | 'producerEpoch'>,
    position: Pick<BatchPosition, 'baseOffset' | 'leaderEpoch'>,
    nowMs: number,
  ): void {
    const last = this.#producers.get(marker.producerId)?.batches.at(-1)
    const producerEpoch = Math.max(marker.producerEpoch, last?.producerEpoch ?? 0)
    // Kafka's pre-KIP-890 protocol keeps the epoch and continues the sequence.
    const lastSequence = last?.producerEpoch === producerEpoch ? last.lastSequence : -1
    this.#add(marker, nowMs, {
      producerEpoch,
      firstSequence: addSequence(lastSequence, 1),
      lastSequence,
      baseOffset: position.baseOffset,
      lastOffset: position.baseOffset,
      leaderEpoch: position.leaderEpoch,
      logAppendTimeMs: -1,
      openFrom: null,
      isMarker: true,
    })
  }

  /** The first offset of the producer's open transaction, and its current epoch; null for an unknown producer. */
  statusOf(producerId: number): { readonly openFrom: number | null; readonly producerEpoch: number } | null {
    const entry = this.#producers.get(producerId)
    return entry === undefined ? null : { openFrom: openTransactionStartOf(entry), producerEpoch: entry.producerEpoch }
  }

  /** The producer's tracked batches and markers that begin at or after `offset`, oldest first. */
  batchesFrom(producerId: number, offset: number): readonly WrittenBatch[] {
    return this.#producers.get(producerId)?.batches.filter(({ baseOffset }) => baseOffset >= offset) ?? []
  }

  /** The producer's last batch or marker; null for an unknown producer. */
  lastBatchOf(producerId: number): WrittenBatch | null {
    return this.#producers.get(producerId)?.batches.at(-1) ?? null
  }

  /** Advances the end offset past a batch that has no producer id. */
  advanceTo(endOffset: number): void {
    invariant(
      endOffset > this.#endOffset,
      () => `producer state at ${this.#endOffset} cannot be advanced to ${endOffset}`,
    )
    this.#endOffset = endOffset
  }

  /** Records that the log is durable up to `endOffset` (exclusive) and will not be truncated below it. */
  markDurable(endOffset: number): void {
    this.#durableEnd = Math.max(this.#durableEnd, endOffset)
  }

  /**
   * Drops batches at or beyond `endOffset`, where the log was truncated. The result is exact if `endOffset` is at or
   * above the durable end.
   */
  truncateTo(endOffset: number): void {
    if (endOffset >= this.#endOffset) return
    this.#endOffset = endOffset
    this.#durableEnd = Math.min(this.#durableEnd, endOffset)
    for (const entry of this.#producers.values()) {
      while (entry.batches.length > 0 && entry.batches.at(-1)!.lastOffset >= endOffset) entry.batches.pop()
      const last = entry.batches.at(-1)
      if (last === undefined) this.#producers.delete(entry.producerId)
      else entry.producerEpoch = last.producerEpoch
    }
  }

  /** Replaces this state with `other`, which must not be used afterwards. */
  replaceWith(other: ProducerState): void {
    this.#producers = other.#producers
    this.#endOffset = other.#endOffset
    this.#durableEnd = other.#durableEnd
    if (other.producerCount > 0) this.onAdded?.(other.producerCount)
  }

  resetTo(startOffset: number): void {
    this.#producers = NO_PRODUCERS
    this.#endOffset = startOffset
    this.#durableEnd = startOffset
  }

  /**
   * Evicts producers last seen before `beforeMs`, unless they have an open transaction.
   * @returns the number evicted.
   */
  expire(beforeMs: number): number {
    let count = 0
    for (const entry of this.#producers.values()) {
      // Entries are in LRU order.
      if (entry.lastSeenMs >= beforeMs) break
      if (openTransactionStartOf(entry) !== null) continue
      this.#producers.delete(entry.producerId)
      count++
    }
    return count
  }

  /** Adds an entry from a snapshot. Must be called in the order of {@link entries}. */
  restore(entry: ProducerEntry): void {
    invariant(entry.batches.length >= 1, 'a restored producer has no batches')
    this.#insert(entry)
  }

  /** For tests and simulation: O(n). */
  checkInvariants(): void {
    const evictableCount = [...this.#producers.values()].filter(
      (entry) => openTransactionStartOf(entry) === null,
    ).length
    invariant(this.#producers.size <= this.producerCountMax || evictableCount === 0, 'too many producers')
    invariant(NO_PRODUCERS.size === 0, 'a producer is shared by all partitions')
    for (const { batches } of this.#producers.values()) {
      invariant(batches.length >= 1, 'a producer without batches')
      invariant(batches.at(-1)!.lastOffset < this.#endOffset, 'a batch lies beyond the end')
      for (let i = 1; i < batches.length; i++) {
        invariant(batches[i]!.baseOffset > batches[i - 1]!.lastOffset, 'batch offsets must ascend')
        if (batches[i]!.producerEpoch !== batches[i - 1]!.producerEpoch) continue
        invariant(
          batches[i]!.firstSequence === addSequence(batches[i - 1]!.lastSequence, 1),
          'batch sequences must be consecutive',
        )
      }
    }
  }

  /** Whether the oldest batch can be dropped, because no possible truncation needs it. */
  #canDropOldest(batches: readonly WrittenBatch[]): boolean {
    const [oldest, next] = batches
    const firstBeyondLimit = batches[BATCH_COUNT_MAX]
    if (firstBeyondLimit !== undefined && firstBeyondLimit.lastOffset < this.#durableEnd) return true
    return next !== undefined && next.producerEpoch !== oldest!.producerEpoch && next.lastOffset < this.#durableEnd
  }

  #add({ producerId }: Pick<ProducerBatch, 'producerId'>, nowMs: number, written: WrittenBatch): void {
    this.advanceTo(written.lastOffset + 1)
    const { producerEpoch } = written
    const entry = this.#producers.get(producerId)
    if (entry === undefined) {
      this.#insert({ producerId, producerEpoch, lastSeenMs: nowMs, batches: [written] })
      return
    }
    const last = entry.batches.at(-1)!
    const isConsecutive = written.firstSequence === addSequence(last.lastSequence, 1)
    // A sequence gap means that the producer was evicted, and compaction then removed the batches in between.
    if (last.producerEpoch === producerEpoch && !isConsecutive) entry.batches.length = 0
    entry.producerEpoch = producerEpoch
    entry.batches.push(written)
    while (this.#canDropOldest(entry.batches)) entry.batches.shift()
    entry.lastSeenMs = nowMs
    if (this.#producers.size === 1) return
    this.#producers.delete(producerId)
    this.#producers.set(producerId, entry)
  }

  /**
   * Adds a producer and, if the limit is exceeded, evicts the least recently active one. A producer with an open
   * transaction is never evicted. The append path instead rejects new transactions at the limit.
   */
  #insert(entry: ProducerEntry): void {
    if (this.#producers === NO_PRODUCERS) this.#producers = new Map()
    this.#producers.set(entry.producerId, entry)
    const evicted = this.#producers.size > this.producerCountMax ? this.#firstEvictable() : null
    if (evicted === null) this.onAdded?.(1)
    else this.#producers.delete(evicted.producerId)
  }

  #firstEvictable(): ProducerEntry | null {
    for (const entry of this.#producers.values()) if (openTransactionStartOf(entry) === null) return entry
    return null
  }
}

function openTransactionStartOf({ batches }: ProducerEntry): number | null {
  return batches.at(-1)!.openFrom
}

/** Checks a batch that does not directly follow the last one of its epoch: it is a duplicate or follows a gap. */
function checkDuplicateOrGap(entry: ProducerEntry, batch: ProducerBatch, last: WrittenBatch): SequenceCheck {
  const lastSequence = addSequence(batch.baseSequence, batch.recordCount - 1)
  const retained = retriableBatches(entry.batches)
  for (const written of retained) {
    if (written.firstSequence === batch.baseSequence && written.lastSequence === lastSequence) {
      return { kind: 'duplicate', batch: written }
    }
  }
  const oldest = retained[0]!
  if (retained.length === BATCH_COUNT_MAX && isBefore(lastSequence, oldest.firstSequence)) {
    return rejection(
      'DUPLICATE_SEQUENCE_NUMBER',
      `producer ${batch.producerId} wrote sequences ${batch.baseSequence}..${lastSequence} before, too long ago to report their offsets`,
    )
  }
  return outOfOrder(batch, `the next sequence is ${addSequence(last.lastSequence, 1)}`)
}

/** The batches that a producer may retry: the last {@link BATCH_COUNT_MAX} or fewer of its newest epoch. */
export function retriableBatches(batches: readonly WrittenBatch[]): readonly WrittenBatch[] {
  const epoch = batches.at(-1)?.producerEpoch
  return batches.slice(-BATCH_COUNT_MAX).filter(({ producerEpoch }) => producerEpoch === epoch)
}

/** Whether sequence `a` precedes `b`, allowing for wraparound. */
export function isBefore(a: number, b: number): boolean {
  const distance = (b - a + SEQUENCE_MODULUS) % SEQUENCE_MODULUS
  return distance > 0 && distance < SEQUENCE_MODULUS / 2
}

function outOfOrder(batch: ProducerBatch, reason: string): SequenceCheck {
  const { producerId, producerEpoch, baseSequence } = batch
  const text = `producer ${producerId} epoch ${producerEpoch} sent sequence ${baseSequence}; ${reason}`
  return rejection('OUT_OF_ORDER_SEQUENCE_NUMBER', text)
}

function rejection(code: (SequenceCheck & { kind: 'refused' })['code'], message: string): SequenceCheck {
  return { kind: 'refused', code, message }
}
