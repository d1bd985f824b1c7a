/** Reads the records of a batch, decompressed if need be. The CRC is not verified (see `verifyBatchCrc`). */
import { isStratalogError } from '../stratalog-error.ts'
import { checkClientFraming, checkUsualFraming } from './client-framing.ts'
import { DECOMPRESSED_BYTES_MAX, decompress, decompressBorrowed, decompressSync } from './compression.ts'
import { CorruptMessageError } from './corrupt-message-error.ts'
import { type BatchHeader, readBatchHeader } from './header.ts'
import { RECORD_BATCH_OVERHEAD_BYTES } from './layout.ts'
import { RecordReader } from './record-reader.ts'

export interface DecodeOptions {
  /** Maximum decompressed size of the records. Exceeding it throws CORRUPT_MESSAGE. Default 256 MiB. */
  readonly maxDecompressedBytes?: number
}

/**
 * Returns a reader for the records of the batch at `position`. Decompresses on the calling thread.
 * Errors: CORRUPT_MESSAGE, UNSUPPORTED_COMPRESSION_TYPE.
 */
export function decodeBatchSync(buffer: Buffer, position = 0, options: DecodeOptions = {}): RecordReader {
  const header = readBatchHeader(buffer, position)
  const { start, end } = recordsRange(buffer, position, header)
  if (isUncompressed(header, start, end)) return new RecordReader(header, buffer, start, end)
  const limit = options.maxDecompressedBytes ?? DECOMPRESSED_BYTES_MAX
  const recordBytes = decompressSync(header.codec, buffer.subarray(start, end), limit)
  return new RecordReader(header, recordBytes, 0, recordBytes.length)
}

/** Like {@link decodeBatchSync}, but decompresses in the thread pool. The bytes must not change until it settles. */
export async function decodeBatch(buffer: Buffer, position = 0, options: DecodeOptions = {}): Promise<RecordReader> {
  const header = readBatchHeader(buffer, position)
  const { start, end } = recordsRange(buffer, position, header)
  if (isUncompressed(header, start, end)) return new RecordReader(header, buffer, start, end)
  const limit = options.maxDecompressedBytes ?? DECOMPRESSED_BYTES_MAX
  const recordBytes = await decompress(header.codec, buffer.subarray(start, end), limit)
  return new RecordReader(header, recordBytes, 0, recordBytes.length)
}

/**
 * Like {@link decodeBatch}, for a new compressed batch from a producer. Also rejects compression framing that some
 * Kafka clients would misread.
 */
export async function decodeClientBatch(batch: Buffer, options: DecodeOptions = {}): Promise<RecordReader> {
  const header = readBatchHeader(batch, 0)
  const { start, end } = recordsRange(batch, 0, header)
  const compressed = batch.subarray(start, end)
  const recordBytes = await decompress(header.codec, compressed, options.maxDecompressedBytes)
  await checkClientFraming(header.codec, compressed, recordBytes.length)
  return new RecordReader(header, recordBytes, 0, recordBytes.length)
}

/**
 * Like {@link decodeClientBatch}, on the calling thread. Returns null if only that function can tell the result. The
 * records of a compressed batch are valid only until the next decompression.
 */
export function tryDecodeClientBatchSync(batch: Buffer, maxDecompressedBytes: number): RecordReader | null {
  try {
    const header = readBatchHeader(batch, 0)
    const { start, end } = recordsRange(batch, 0, header)
    const compressed = batch.subarray(start, end)
    const recordBytes = decompressBorrowed(header.codec, compressed, maxDecompressedBytes)
    if (recordBytes === null || !checkUsualFraming(header.codec, compressed, recordBytes.length)) return null
    return new RecordReader(header, recordBytes, 0, recordBytes.length)
  } catch (error) {
    if (isStratalogError(error)) return null
    throw error
  }
}

/** Whether there is nothing to decompress. A batch that compaction has emptied is only a header, whatever its codec. */
function isUncompressed(header: BatchHeader, start: number, end: number): boolean {
  return header.codec === 'none' || (header.recordCount === 0 && start === end)
}

function recordsRange(buffer: Buffer, position: number, header: BatchHeader): { start: number; end: number } {
  const end = position + header.sizeBytes
  if (end > buffer.length) {
    throw new CorruptMessageError(
      `batch is truncated: ${buffer.length - position} of ${header.sizeBytes} bytes`,
      position,
    )
  }
  return { start: position + RECORD_BATCH_OVERHEAD_BYTES, end }
}
