/** Validates the header of a produced batch, after resetting the fields that only a broker may set. */
import { StratalogError } from '../stratalog-error.ts'
import { CorruptMessageError } from './corrupt-message-error.ts'
import type { BatchHeader } from './header.ts'
import { writeInt64 } from './int64.ts'
import * as layout from './layout.ts'
import { stampCrc } from './stamp.ts'
import { validateBatch, verifyBatchCrc } from './validate.ts'

const BROKER_FLAGS = layout.APPEND_TIME_BIT | layout.TOMBSTONES_REMOVED_BIT

/**
 * Validates a client's batch like {@link validateBatch}. May change the batch in place.
 *
 * Errors:
 * - CORRUPT_MESSAGE if the bytes may have changed in transit. Kafka clients retry this error.
 * - INVALID_RECORD or INVALID_TIMESTAMP if the header is invalid although the CRC matches, so a retry would not help.
 * - MESSAGE_TOO_LARGE, UNSUPPORTED_COMPRESSION_TYPE.
 */
export function validateClientHeader(batch: Buffer, maxBatchBytes: number): BatchHeader {
  try {
    const header = validateBatch(batch, { maxBatchBytes })
    if ((header.attributes & BROKER_FLAGS) === 0) return header
  } catch (error) {
    if (!(error instanceof CorruptMessageError) || !isIntact(batch)) throw error
  }
  resetBrokerFields(batch)
  try {
    return validateBatch(batch, { maxBatchBytes })
  } catch (error) {
    if (!(error instanceof CorruptMessageError)) throw error
    const { position, reason } = error
    const isTimestamp = position === layout.BASE_TIMESTAMP_POSITION || position === layout.MAX_TIMESTAMP_POSITION
    const options = { cause: error, metadata: { reason } }
    throw new StratalogError(isTimestamp ? 'INVALID_TIMESTAMP' : 'INVALID_RECORD', `invalid batch: ${reason}`, options)
  }
}

function isIntact(batch: Buffer): boolean {
  return (
    batch.length >= layout.RECORD_BATCH_OVERHEAD_BYTES &&
    batch[layout.MAGIC_POSITION] === layout.RECORD_BATCH_MAGIC &&
    batch.readInt32BE(layout.BATCH_LENGTH_POSITION) + layout.LOG_OVERHEAD_BYTES === batch.length &&
    verifyBatchCrc(batch, 0, batch.length)
  )
}

/**
 * Clears the broker-only flags and the leader epoch. Also normalizes a negative max timestamp or producer id to -1,
 * because Kafka reads every negative value there as "none".
 */
function resetBrokerFields(batch: Buffer): void {
  const flagsPosition = layout.ATTRIBUTES_POSITION + 1
  batch[flagsPosition] = batch[flagsPosition]! & ~BROKER_FLAGS
  batch.writeInt32BE(layout.NO_LEADER_EPOCH, layout.LEADER_EPOCH_POSITION)
  for (const position of [layout.MAX_TIMESTAMP_POSITION, layout.PRODUCER_ID_POSITION]) {
    if (batch.readInt8(position) < 0) writeInt64(batch, position, -1)
  }
  stampCrc(batch, 0)
}
