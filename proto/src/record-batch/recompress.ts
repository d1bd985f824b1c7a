/**
 * Changes the compression codec of a batch. The uncompressed records stay identical. In the header, only the length,
 * codec and CRC change.
 */
import { Compression, type CompressionName } from './codec.ts'
import { compress } from './compression.ts'
import * as layout from './layout.ts'
import { MessageTooLargeError } from './message-too-large-error.ts'
import { stampCrc } from './stamp.ts'

export interface RecompressOptions {
  readonly codec: CompressionName
  /** See {@link compress}. */
  readonly level: number | undefined
  /** The maximum size of the new batch, including its header. */
  readonly maxBatchBytes: number
}

/**
 * Returns the recompressed batch in a new buffer. Errors: MESSAGE_TOO_LARGE, UNSUPPORTED_COMPRESSION_TYPE.
 *
 * @param batch its CRC must have been verified, because the result gets a new one.
 * @param records the uncompressed records section of `batch`.
 */
export async function recompressBatch(batch: Buffer, records: Buffer, options: RecompressOptions): Promise<Buffer> {
  const { codec, level, maxBatchBytes } = options
  const section = await compress(codec, records, level)
  const sizeBytes = layout.RECORD_BATCH_OVERHEAD_BYTES + section.length
  if (sizeBytes > maxBatchBytes) throw new MessageTooLargeError(sizeBytes, maxBatchBytes)
  const result = Buffer.allocUnsafeSlow(sizeBytes)
  batch.copy(result, 0, 0, layout.RECORD_BATCH_OVERHEAD_BYTES)
  section.copy(result, layout.RECORD_BATCH_OVERHEAD_BYTES)
  result.writeInt32BE(sizeBytes - layout.LOG_OVERHEAD_BYTES, layout.BATCH_LENGTH_POSITION)
  const flagsPosition = layout.ATTRIBUTES_POSITION + 1
  result[flagsPosition] = (result[flagsPosition]! & ~layout.CODEC_MASK) | Compression[codec]
  stampCrc(result, 0)
  return result
}
