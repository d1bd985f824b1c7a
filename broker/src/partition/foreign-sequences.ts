/**
 * Handles sequence numbers that a producer has counted in another history than this log's, which a Kafka client cannot
 * name.
 *
 * - It *reuses* them if it starts again at 0, as for a topic that was undeleted under another name. Such a batch must not
 *   be acknowledged as a duplicate.
 * - It leaves a *gap* if the log has lost its last batches in a recovery or a restore from snapshots. librdkafka treats
 *   the usual error as fatal.
 */
import { isStratalogError } from '@stratalog/proto'
import { baseOffsetOf, crc32c, type RecordReader, readBatchHeader, sizeOf } from '@stratalog/proto/records'
import { spansRecovery } from '@stratalog/proto/segment-files'
import { withDecompressed } from './batch-decompression.ts'
import { readBatchAt } from './log-comparison.ts'
import type { ReplicaParts } from './partition-types.ts'
import { isBefore, type ProducerBatch } from './producer-state.ts'

/** The `reason` in the metadata of OUT_OF_ORDER_SEQUENCE_NUMBER. */
export type SequenceReason = 'SEQUENCE_REUSED' | 'SEQUENCE_GAP'

/** Explains a rejected sequence number; null if the log has had no opportunity to change its history. */
export function sequenceReasonOf({ producers, group }: ReplicaParts, batch: ProducerBatch): SequenceReason | null {
  const last = producers.lastBatchOf(batch.producerId)
  if (last === null || batch.isTransactional === true || last.producerEpoch > batch.producerEpoch) return null
  if (last.baseOffset >= producers.inheritedEnd && !spansRecovery(last.leaderEpoch, group.leaderEpoch)) return null
  if (batch.baseSequence === 0) return 'SEQUENCE_REUSED'
  return last.producerEpoch < batch.producerEpoch || isBefore(last.lastSequence, batch.baseSequence)
    ? 'SEQUENCE_GAP'
    : null
}

/**
 * Tells a lasting gap from one that an earlier batch in flight will fill. Clients retry a batch only once the earlier ones
 * are settled, so the gap is lasting if its first batch arrives again with nothing before it.
 */
export class SequenceGaps {
  /** By producer id. Its size is bounded, because only the producers that the log has inherited leave gaps. */
  readonly #firstBatches = new Map<number, { readonly leaderEpoch: number; readonly baseSequence: number }>()

  /** Records a batch after a gap, and returns whether the gap is lasting. */
  isLasting({ producerId, baseSequence }: ProducerBatch, leaderEpoch: number): boolean {
    const first = this.#firstBatches.get(producerId)
    if (first?.leaderEpoch !== leaderEpoch || isBefore(baseSequence, first.baseSequence))
      this.#firstBatches.set(producerId, { leaderEpoch, baseSequence })
    return first?.leaderEpoch === leaderEpoch && first.baseSequence === baseSequence
  }

  /** Call it for each batch that follows no gap. */
  forget({ producerId }: ProducerBatch): void {
    if (this.#firstBatches.size > 0) this.#firstBatches.delete(producerId)
  }
}

/**
 * Whether the stored batch has other keys or values than its supposed duplicate. False if they cannot be compared.
 * Timestamps do not count, because some clients assign them again for a retry.
 */
export async function hasOtherRecords(parts: ReplicaParts, baseOffset: number, duplicate: Buffer): Promise<boolean> {
  const found = await readBatchAt(parts, baseOffset)
  if (
    found === null ||
    readBatchHeader(found, 0).crc === readBatchHeader(duplicate, 0).crc ||
    baseOffsetOf(found, 0) !== baseOffset
  )
    return false
  try {
    const stored = await withDecompressed(Buffer.from(found.subarray(0, sizeOf(found, 0))), digestsOf)
    const received = await withDecompressed(duplicate, digestsOf)
    // Compaction may have removed stored records.
    return [...stored].some(([index, digest]) => received.get(index) !== digest)
  } catch (error) {
    if (isStratalogError(error)) return false
    throw error
  }
}

/** By the record's offset within its batch. */
async function digestsOf(records: RecordReader): Promise<Map<number, string>> {
  const digests = new Map<number, string>()
  for (const { offset, key, value } of records)
    digests.set(offset - records.header.baseOffset, `${key && crc32c(key)} ${value && crc32c(value)}`)
  return digests
}
