/** Kafka's requirements for the records of a Produce request, in addition to general batch validation. */
import { KAFKA_ERRORS } from '@stratalog/kafka'
import { Compression, isTransactional } from '@stratalog/proto/records'

export interface BatchRejection {
  readonly kind: 'refused'
  readonly errorCode: number
  readonly message: string
}

const SIZE_POSITION = 8
/** Bytes that a batch's length field does not include. */
const SIZE_OVERHEAD_BYTES = 12
const MAGIC_POSITION = 16
const CODEC_POSITION = 22
const CODEC_MASK = 7
/** The first version of the Produce request that allows zstd compression. */
const ZSTD_VERSION_MIN = 7
/** A request's batches are copied if together they fill less than this fraction of their receive buffer. */
const BUFFER_FRACTION_MIN = 1 / 4

/**
 * Returns the reason to reject a partition's records, or null if they are exactly one acceptable batch. The batch's
 * contents are validated later.
 * @param transactionalId the transactional id of the request.
 */
export function rejectionOf(
  records: Buffer | null,
  version: number,
  transactionalId: string | null,
): BatchRejection | null {
  if (records === null || records.length <= CODEC_POSITION) return invalid('there is no record batch')
  const magic = records[MAGIC_POSITION]!
  if (magic < 2) return invalid(`the records have format ${magic}; only record batches (2) are accepted`)
  const sizeBytes = records.readInt32BE(SIZE_POSITION) + SIZE_OVERHEAD_BYTES
  if (sizeBytes > records.length) return invalid(`a batch of ${sizeBytes} bytes in ${records.length}`)
  // An impossibly small size is not rejected here. Batch validation reports it as corruption.
  if (sizeBytes > CODEC_POSITION && sizeBytes < records.length) return invalid('there is more than one record batch')
  if (version < ZSTD_VERSION_MIN && (records[CODEC_POSITION]! & CODEC_MASK) === Compression.zstd) {
    const message = `zstd requires request version ${ZSTD_VERSION_MIN} or later`
    return { kind: 'refused', errorCode: KAFKA_ERRORS.UNSUPPORTED_COMPRESSION_TYPE, message }
  }
  if (transactionalId === null && isTransactional(records, 0)) {
    const message = 'the batch is part of a transaction, and the request names no transactional id'
    return { kind: 'refused', errorCode: KAFKA_ERRORS.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, message }
  }
  return null
}

/**
 * Returns the batch, copied if it shares a much larger buffer. The log retains the batch for a while, and that keeps
 * the entire underlying buffer in memory.
 * @param requestBytes total size of the request's batches, which have the same lifetime.
 */
export function copyIfBufferOversized(batch: Buffer, requestBytes: number): Buffer {
  if (requestBytes >= batch.buffer.byteLength * BUFFER_FRACTION_MIN) return batch
  const copy = Buffer.allocUnsafeSlow(batch.length)
  batch.copy(copy)
  return copy
}

function invalid(message: string): BatchRejection {
  return { kind: 'refused', errorCode: KAFKA_ERRORS.INVALID_RECORD, message }
}
