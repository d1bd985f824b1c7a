/** Checks a batch before it is appended or trusted. Afterwards header-fields.ts may be used without further checks. */
import { CorruptMessageError } from './corrupt-message-error.ts'
import { crc32c } from './crc32c.ts'
import { type DecodeOptions, decodeBatchSync } from './decode.ts'
import { type BatchHeader, readBatchHeader } from './header.ts'
import * as layout from './layout.ts'
import { MessageTooLargeError } from './message-too-large-error.ts'

export interface ValidateOptions extends DecodeOptions {
  /** The largest valid batch size, including the header. A larger batch throws MESSAGE_TOO_LARGE. */
  readonly maxBatchBytes: number
  /**
   * The origin of the batch. `client` (default) requires one record per offset, and rejects control batches and
   * append-time timestamps. `log` accepts any batch that a log may store.
   */
  readonly source?: 'client' | 'log'
  /** Also read every record, decompressing if need be. Default false. */
  readonly deep?: boolean
}

/**
 * Validates a batch and returns its header. `buffer` must be exactly one batch.
 * Errors: MESSAGE_TOO_LARGE, CORRUPT_MESSAGE, UNSUPPORTED_COMPRESSION_TYPE.
 */
export function validateBatch(buffer: Buffer, options: ValidateOptions): BatchHeader {
  const header = readBatchHeader(buffer, 0)
  if (header.sizeBytes !== buffer.length) {
    throw new CorruptMessageError(`batch declares ${header.sizeBytes} bytes but has ${buffer.length}`, 0)
  }
  if (header.sizeBytes > options.maxBatchBytes) {
    throw new MessageTooLargeError(header.sizeBytes, options.maxBatchBytes)
  }
  if (!verifyBatchCrc(buffer, 0, header.sizeBytes))
    throw new CorruptMessageError('CRC does not match', layout.CRC_POSITION)
  checkCounts(header)
  checkProducer(header)
  if (options.source !== 'log') checkClientBatch(header)
  if (options.deep) decodeBatchSync(buffer, 0, options).verify()
  return header
}

/** Whether the CRC matches. `sizeBytes` is the size of the whole batch, all of which must be in the buffer. */
export function verifyBatchCrc(buffer: Buffer, position: number, sizeBytes: number): boolean {
  return (
    buffer.readUInt32BE(position + layout.CRC_POSITION) ===
    crc32c(buffer, position + layout.ATTRIBUTES_POSITION, position + sizeBytes)
  )
}

function checkCounts(header: BatchHeader): void {
  const { recordCount, lastOffsetDelta, sizeBytes } = header
  if (recordCount > lastOffsetDelta + 1) {
    throw new CorruptMessageError(
      `${recordCount} records in ${lastOffsetDelta + 1} offsets`,
      layout.RECORD_COUNT_POSITION,
    )
  }
  const recordsBytes = sizeBytes - layout.RECORD_BATCH_OVERHEAD_BYTES
  const tooMany = header.codec === 'none' ? recordCount > recordsBytes / 7 : recordCount > 0 && recordsBytes === 0
  if (tooMany)
    throw new CorruptMessageError(`${recordCount} records in ${recordsBytes} bytes`, layout.RECORD_COUNT_POSITION)
}

function checkProducer(header: BatchHeader): void {
  const { producerId, producerEpoch, baseSequence, transactional, control } = header
  if (producerId === null) {
    if (transactional) throw new CorruptMessageError('transactional without a producer id', layout.ATTRIBUTES_POSITION)
    return
  }
  // Transaction markers carry a producer id and epoch, and no sequence.
  if (producerEpoch! < 0 || (baseSequence! < 0 && !control)) {
    throw new CorruptMessageError(
      `producer ${producerId} has epoch ${producerEpoch} and sequence ${baseSequence}`,
      layout.PRODUCER_ID_POSITION,
    )
  }
}

function checkClientBatch(header: BatchHeader): void {
  const { recordCount, lastOffsetDelta } = header
  if (header.control) throw new CorruptMessageError('control batch from a client', layout.ATTRIBUTES_POSITION)
  if (header.timestampType === 'append') {
    throw new CorruptMessageError('append-time timestamps from a client', layout.ATTRIBUTES_POSITION)
  }
  if (recordCount === 0) throw new CorruptMessageError('no records', layout.RECORD_COUNT_POSITION)
  if (recordCount !== lastOffsetDelta + 1) {
    throw new CorruptMessageError(
      `${recordCount} records but ${lastOffsetDelta + 1} offsets`,
      layout.LAST_OFFSET_DELTA_POSITION,
    )
  }
}
