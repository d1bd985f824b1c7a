/**
 * Encodes a batch without records, like those that compaction leaves. It covers a range of offsets that have no
 * records.
 */
import { invariant } from '../invariant.ts'
import { writeInt64 } from './int64.ts'
import * as layout from './layout.ts'
import { stampCrc } from './stamp.ts'

/** The most offsets that a batch can cover. */
export const BATCH_OFFSETS_MAX: number = 2 ** 31

/**
 * @param offsetCount 1 to {@link BATCH_OFFSETS_MAX}. The log assigns base offset and leader epoch.
 * @param hasRemovedTombstones whether to set the "tombstones removed" flag. It means that compaction has removed
 *   tombstones from this range, and that no later record replaces them.
 */
export function encodeEmptyBatch(offsetCount: number, hasRemovedTombstones = false): Buffer {
  invariant(
    offsetCount >= 1 && offsetCount <= BATCH_OFFSETS_MAX,
    () => `an empty batch cannot cover ${offsetCount} offsets`,
  )
  const batch = Buffer.alloc(layout.RECORD_BATCH_OVERHEAD_BYTES)
  batch.writeInt32BE(batch.length - layout.LOG_OVERHEAD_BYTES, layout.BATCH_LENGTH_POSITION)
  batch.writeInt32BE(layout.NO_LEADER_EPOCH, layout.LEADER_EPOCH_POSITION)
  batch.writeInt8(layout.RECORD_BATCH_MAGIC, layout.MAGIC_POSITION)
  batch[layout.ATTRIBUTES_POSITION + 1] = hasRemovedTombstones ? layout.TOMBSTONES_REMOVED_BIT : 0
  batch.writeInt32BE(offsetCount - 1, layout.LAST_OFFSET_DELTA_POSITION)
  writeInt64(batch, layout.BASE_TIMESTAMP_POSITION, layout.NO_TIMESTAMP)
  writeInt64(batch, layout.MAX_TIMESTAMP_POSITION, layout.NO_TIMESTAMP)
  writeInt64(batch, layout.PRODUCER_ID_POSITION, -1)
  batch.writeInt16BE(-1, layout.PRODUCER_EPOCH_POSITION)
  batch.writeInt32BE(-1, layout.BASE_SEQUENCE_POSITION)
  stampCrc(batch, 0)
  return batch
}
