/**
 * Tells a lasting gap in a producer's sequence from one that an earlier batch will fill.
 *
 * Clients resend their unacknowledged batches in order. A batch after a gap is therefore rejected with a retriable error,
 * and the gap is lasting if the batch arrives again with no earlier one in between.
 *
 * ```
 *  overtaking:  0 fails, 1 rejected │ 0 fails, 1 rejected │ 0 written, 1 written
 *  lasting:     7 rejected, 8 rejected │ 7 written, 8 written
 * ```
 * Invariant: a gap that is not tracked costs its producer another retry, and never admits a batch.
 * Source: Kafka KAFKA-15591.
 */
import { StratalogError } from '@stratalog/proto'
import { reportCapacity } from '../runtime/capacities.ts'
import type { Clock } from '../runtime/clock.ts'
import type { PartitionName } from './partition-errors.ts'
import { isBefore, type ProducerBatch } from './producer-state.ts'

export type BatchSequence = Pick<ProducerBatch, 'producerId' | 'producerEpoch' | 'baseSequence'>

/** The producer's latest *round*: the batches that have arrived in ascending order of sequence. */
interface Gap {
  /** Base sequences of the round's first and last batch. */
  first: number
  last: number
  /** By the monotonic clock. */
  readonly foundAtMs: number
}

/** About 4 MiB. */
const GAP_COUNT_MAX = 20_000
/** How long a gap keeps its place in a full table; far more than the retry backoff of clients. */
const RESERVED_MS = 30_000

/** The gaps of all partitions. A *scope* names a partition, and whatever else invalidates its gaps when it changes. */
export class SequenceGaps {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #countMax: number
  /** Oldest first. */
  readonly #gaps = new Map<string, Gap>()

  constructor(clock: Pick<Clock, 'monotonicMs'>, countMax: number = GAP_COUNT_MAX) {
    this.#clock = clock
    this.#countMax = countMax
  }

  /** Records a batch after a gap, and returns whether the gap is lasting. */
  isLasting(scope: string, batch: BatchSequence): boolean {
    const key = sequenceKeyOf(scope, batch)
    const gap = this.#gaps.get(key)
    const { baseSequence } = batch
    if (gap !== undefined) return recordArrival(gap, baseSequence)
    const nowMs = this.#clock.monotonicMs()
    if (this.#makeRoom(nowMs)) this.#gaps.set(key, { first: baseSequence, last: baseSequence, foundAtMs: nowMs })
    return false
  }

  /** Records a batch that failed for another reason than a gap, so that later batches keep waiting for it. */
  onFailed(scope: string, batch: BatchSequence): void {
    const gap = this.#gaps.get(sequenceKeyOf(scope, batch))
    if (gap !== undefined) recordArrival(gap, batch.baseSequence)
  }

  forget(scope: string, batch: BatchSequence): void {
    this.#gaps.delete(sequenceKeyOf(scope, batch))
  }

  /** Evicting recent gaps would let more producers than the table holds displace each other for ever. */
  #makeRoom(nowMs: number): boolean {
    if (this.#gaps.size < this.#countMax) return true
    const [key, oldest] = this.#gaps.entries().next().value!
    if (nowMs - oldest.foundAtMs >= RESERVED_MS) return this.#gaps.delete(key)
    reportCapacity('sequence-gaps', `${this.#gaps.size} producers have yet to retry`)
    return false
  }
}

export function sequenceKeyOf(scope: string, { producerId, producerEpoch }: BatchSequence): string {
  return `${scope} ${producerId} ${producerEpoch}`
}

/** The error for a batch after a gap that may not be lasting. Clients of every release retry this code. */
export function sequenceGapError({ topic, partition }: PartitionName, batch: BatchSequence): StratalogError {
  const text = `producer ${batch.producerId} sent sequence ${batch.baseSequence}, and an earlier batch may be outstanding`
  const hint = 'Send the unacknowledged batches of the partition again, in order.'
  return StratalogError.withoutStack('OVERLOADED', text, {
    topic,
    partition,
    hint,
    metadata: { reason: 'SEQUENCE_GAP' },
  })
}

/**
 * Returns whether the batch was in the previous round and begins a new one. The producer has then given up any batches
 * before it.
 */
function recordArrival(gap: Gap, sequence: number): boolean {
  const beginsRound = !isBefore(gap.last, sequence)
  const hasReturned = beginsRound && !isBefore(sequence, gap.first)
  if (beginsRound) gap.first = sequence
  gap.last = sequence
  return hasReturned
}
