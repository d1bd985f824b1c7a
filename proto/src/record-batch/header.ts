/**
 * The 61-byte header of a batch as an object.
 *
 * Reading a header checks its sizes, magic byte and codec, and rejects invalid negative values. `validateBatch` checks
 * the CRC, and `decodeBatch` checks the records. Hot paths that need one field use header-fields.ts.
 */
import { type CompressionName, codecName } from './codec.ts'
import { CorruptMessageError } from './corrupt-message-error.ts'
import { readInt64 } from './int64.ts'
import * as layout from './layout.ts'

export interface BatchHeader {
  /** 0 until a leader assigns the batch its offsets. */
  readonly baseOffset: number
  /** Size of the whole batch, including the 12 bytes that batchLength does not count. */
  readonly sizeBytes: number
  /** -1 until a leader appends the batch. */
  readonly leaderEpoch: number
  readonly magic: number
  /** The stored CRC-32C, uint32; not verified. */
  readonly crc: number
  readonly attributes: number
  readonly codec: CompressionName
  /** `create`: the producer set the timestamps. `append`: the leader did, and every record has maxTimestamp. */
  readonly timestampType: 'create' | 'append'
  readonly transactional: boolean
  readonly control: boolean
  readonly lastOffsetDelta: number
  readonly lastOffset: number
  /** Milliseconds since the epoch, or -1. */
  readonly baseTimestamp: number
  /** Milliseconds since the epoch, or -1. */
  readonly maxTimestamp: number
  /** Null if the producer is not idempotent. `producerEpoch` and `baseSequence` are then null too. */
  readonly producerId: number | null
  readonly producerEpoch: number | null
  readonly baseSequence: number | null
  /** The number of records. After compaction it can be less than lastOffsetDelta + 1. */
  readonly recordCount: number
}

/** Parses a header; the records need not be in the buffer. Errors: CORRUPT_MESSAGE, UNSUPPORTED_COMPRESSION_TYPE. */
export function readBatchHeader(buffer: Buffer, position: number): BatchHeader {
  if (buffer.length - position < layout.RECORD_BATCH_OVERHEAD_BYTES) {
    throw new CorruptMessageError('shorter than a batch header', position)
  }
  const magic = buffer.readInt8(position + layout.MAGIC_POSITION)
  if (magic !== layout.RECORD_BATCH_MAGIC)
    throw new CorruptMessageError(`magic is ${magic}, not 2`, position + layout.MAGIC_POSITION)
  const sizeBytes = checkedBatchSize(buffer, position, layout.BATCH_BYTES_MAX)
  const baseOffset = readInt64(buffer, position + layout.BASE_OFFSET_POSITION, 'baseOffset')
  const leaderEpoch = buffer.readInt32BE(position + layout.LEADER_EPOCH_POSITION)
  const attributes = buffer.readInt16BE(position + layout.ATTRIBUTES_POSITION)
  const lastOffsetDelta = buffer.readInt32BE(position + layout.LAST_OFFSET_DELTA_POSITION)
  const producerId = readInt64(buffer, position + layout.PRODUCER_ID_POSITION, 'producerId')
  const recordCount = buffer.readInt32BE(position + layout.RECORD_COUNT_POSITION)
  const lastOffset = baseOffset + lastOffsetDelta
  checkAtLeast(baseOffset, 0, 'baseOffset', position + layout.BASE_OFFSET_POSITION)
  checkAtLeast(leaderEpoch, -1, 'leaderEpoch', position + layout.LEADER_EPOCH_POSITION)
  checkAtLeast(lastOffsetDelta, 0, 'lastOffsetDelta', position + layout.LAST_OFFSET_DELTA_POSITION)
  checkAtLeast(producerId, -1, 'producerId', position + layout.PRODUCER_ID_POSITION)
  checkAtLeast(recordCount, 0, 'recordCount', position + layout.RECORD_COUNT_POSITION)
  if (lastOffset > Number.MAX_SAFE_INTEGER) throw new CorruptMessageError('lastOffset is beyond 2^53', position)
  const hasProducer = producerId >= 0
  return {
    baseOffset,
    sizeBytes,
    leaderEpoch,
    magic,
    crc: buffer.readUInt32BE(position + layout.CRC_POSITION),
    attributes,
    codec: codecName(attributes & layout.CODEC_MASK),
    timestampType: attributes & layout.APPEND_TIME_BIT ? 'append' : 'create',
    transactional: (attributes & layout.TRANSACTIONAL_BIT) !== 0,
    control: (attributes & layout.CONTROL_BIT) !== 0,
    lastOffsetDelta,
    lastOffset,
    baseTimestamp: readTimestamp(buffer, position + layout.BASE_TIMESTAMP_POSITION, 'baseTimestamp'),
    maxTimestamp: readTimestamp(buffer, position + layout.MAX_TIMESTAMP_POSITION, 'maxTimestamp'),
    producerId: hasProducer ? producerId : null,
    producerEpoch: hasProducer ? buffer.readInt16BE(position + layout.PRODUCER_EPOCH_POSITION) : null,
    baseSequence: hasProducer ? buffer.readInt32BE(position + layout.BASE_SEQUENCE_POSITION) : null,
    recordCount,
  }
}

/**
 * Reads the size of a whole batch from its first 12 bytes, for scanning a file or a stream. Returns null if fewer than
 * 12 bytes are available.
 *
 * @param availableBytes the number of valid bytes from `position` on; the result may be larger.
 * Errors: CORRUPT_MESSAGE for a size below that of a header or above `maxBatchBytes`.
 */
export function peekBatchSize(
  buffer: Buffer,
  position: number,
  availableBytes: number,
  maxBatchBytes: number = layout.BATCH_BYTES_MAX,
): number | null {
  if (availableBytes < layout.LOG_OVERHEAD_BYTES) return null
  return checkedBatchSize(buffer, position, maxBatchBytes)
}

function checkedBatchSize(buffer: Buffer, position: number, maxBatchBytes: number): number {
  const batchLength = buffer.readInt32BE(position + layout.BATCH_LENGTH_POSITION)
  const sizeBytes = batchLength + layout.LOG_OVERHEAD_BYTES
  if (sizeBytes < layout.RECORD_BATCH_OVERHEAD_BYTES || sizeBytes > maxBatchBytes) {
    throw new CorruptMessageError(`batch length is ${batchLength}`, position + layout.BATCH_LENGTH_POSITION)
  }
  return sizeBytes
}

function readTimestamp(buffer: Buffer, position: number, field: string): number {
  const timestamp = readInt64(buffer, position, field)
  checkAtLeast(timestamp, -1, field, position)
  return timestamp
}

function checkAtLeast(value: number, min: number, field: string, position: number): void {
  if (value < min) throw new CorruptMessageError(`${field} is ${value}`, position)
}
