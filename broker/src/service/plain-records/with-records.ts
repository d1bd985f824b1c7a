/** Decodes batches whose records the broker itself inspects, checking CRC and compression as a consumer would. */
import {
  type BatchHeader,
  CorruptMessageError,
  decodeBatch,
  type RecordReader,
  verifyBatchCrc,
} from '@stratalog/proto/records'
import { withDecompressionLimit } from '../../runtime/decompression-limit.ts'

/**
 * Decodes one batch and passes its reader to `use`.
 * Errors: CORRUPT_MESSAGE, UNSUPPORTED_COMPRESSION_TYPE, and any error from `use`.
 * @param use must not keep the records after it resolves.
 */
export async function withRecords(
  batches: Buffer,
  position: number,
  header: BatchHeader,
  use: (reader: RecordReader) => Promise<void>,
): Promise<void> {
  if (!verifyBatchCrc(batches, position, header.sizeBytes))
    throw new CorruptMessageError('CRC-32C does not match', position)
  await withDecompressionLimit(header, async () => use(await decodeBatch(batches, position)))
}
