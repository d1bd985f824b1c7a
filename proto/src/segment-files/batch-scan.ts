/** Scans the batches of a segment file, and checks that each one continues the previous one. */
import { CorruptMessageError } from '../record-batch/corrupt-message-error.ts'
import { type BatchHeader, readBatchHeader } from '../record-batch/header.ts'
import { baseOffsetOf, lastOffsetOf, leaderEpochOf } from '../record-batch/header-fields.ts'
import { MAGIC_POSITION, RECORD_BATCH_MAGIC, RECORD_BATCH_OVERHEAD_BYTES } from '../record-batch/layout.ts'
import { verifyBatchCrc } from '../record-batch/validate.ts'
import { isStratalogError } from '../stratalog-error.ts'

/**
 * Returns the header of the batch at `at`, if the file has all of the batch. The buffer may end before the batch does.
 *
 * @param remainingFileBytes the number of bytes in the file from `at` on.
 * @returns null if the buffer ends within the header; a reason string if there is no complete batch.
 */
export function nextBatch(buffer: Buffer, at: number, remainingFileBytes: number): BatchHeader | string | null {
  if (remainingFileBytes < RECORD_BATCH_OVERHEAD_BYTES)
    return `${remainingFileBytes} bytes are too few for a batch header`
  if (buffer.length - at < RECORD_BATCH_OVERHEAD_BYTES) return null
  try {
    const header = readBatchHeader(buffer, at)
    if (header.sizeBytes <= remainingFileBytes) return header
    return `a batch of ${header.sizeBytes} bytes runs past the end, only ${remainingFileBytes} remain`
  } catch (error) {
    return reasonOf(error)
  }
}

/**
 * Returns the reason why the complete batch at `at` is not a valid batch for `expectedBaseOffset`; null if it is valid.
 *
 * The CRC does not cover base offset, size or leader epoch. The base offset must therefore continue the previous batch,
 * and the epoch must not decrease. A wrong size is detected indirectly, because the CRC check then fails.
 */
export function findBatchFault(
  buffer: Buffer,
  at: number,
  sizeBytes: number,
  expectedBaseOffset: number,
  minLeaderEpoch: number,
): string | null {
  const fault = findHeaderFault(buffer, at, expectedBaseOffset, minLeaderEpoch)
  if (fault !== null) return fault
  return verifyBatchCrc(buffer, at, sizeBytes) ? null : 'CRC-32C does not match'
}

/**
 * Returns the reason why the header at `at` does not continue the log; null if it does. It checks the magic byte,
 * offsets and leader epoch. Unlike {@link findBatchFault} it skips the CRC, so only the header must be in the buffer.
 */
export function findHeaderFault(
  buffer: Buffer,
  at: number,
  expectedBaseOffset: number,
  minLeaderEpoch: number,
): string | null {
  try {
    const magic = buffer[at + MAGIC_POSITION]
    if (magic !== RECORD_BATCH_MAGIC) return `magic is ${magic}, not ${RECORD_BATCH_MAGIC}`
    const baseOffset = baseOffsetOf(buffer, at)
    if (baseOffset !== expectedBaseOffset) return `base offset is ${baseOffset}, not ${expectedBaseOffset}`
    const lastOffset = lastOffsetOf(buffer, at)
    if (lastOffset < baseOffset || !Number.isSafeInteger(lastOffset)) return `last offset is ${lastOffset}`
    const epoch = leaderEpochOf(buffer, at)
    return epoch < minLeaderEpoch ? `leader epoch is ${epoch} after ${minLeaderEpoch}` : null
  } catch (error) {
    return reasonOf(error)
  }
}

/** Returns the reason of a codec error. Rethrows other errors. */
export function reasonOf(error: unknown): string {
  if (error instanceof CorruptMessageError) return error.reason
  if (isStratalogError(error)) return error.message
  throw error
}
