/**
 * Handles sequence numbers that a producer has counted in another history than this log's, which a Kafka client cannot
 * name.
 *
 * - It *reuses* them if it starts again at 0, as for a topic that was undeleted under another name. Such a batch must not
 *   be acknowledged as a duplicate.
 * - It leaves a *gap* if the log has lost its last batches in a recovery or a restore from snapshots. librdkafka treats
 *   the usual error as fatal, so the producer may continue if the gap is lasting; see sequence-gaps.ts.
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
