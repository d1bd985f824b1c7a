/**
 * Transaction markers: control batches that end a producer's transaction in one partition.
 *
 * ```
 *  key    version int16 = 0 | type int16: 0 abort, 1 commit
 *  value  version int16 = 0 | coordinatorEpoch int32 | firstOffset int64
 * ```
 * Producer id and epoch are in the batch's header. `firstOffset` is a Stratalog extension, which Kafka's clients and
 * tools ignore. It makes a segment self-contained: the offset range of each aborted transaction is known without
 * reading earlier segments.
 */
import { ControlRecordType } from './control-record-type.ts'
import { CorruptMessageError } from './corrupt-message-error.ts'
import { decodeBatchSync } from './decode.ts'
import { isControl, isTransactional, lastOffsetOf, producerEpochOf, producerIdOf } from './header-fields.ts'
import { readInt64, writeInt64 } from './int64.ts'
import * as layout from './layout.ts'
import { RecordBatchBuilder } from './record-batch-builder.ts'
import { stampCrc } from './stamp.ts'

export interface TransactionMarker {
  readonly producerId: number
  /** The producer's epoch from now on; batches with an earlier one are rejected. */
  readonly producerEpoch: number
  readonly isCommit: boolean
  /** The Raft term of the coordinator that decided the outcome. */
  readonly coordinatorEpoch: number
  /**
   * The offset of the transaction's first batch in this partition; null if it has none here, or Kafka wrote the marker.
   */
  readonly firstOffset: number | null
}

/** The records of an aborted transaction in one partition, which read-committed consumers skip. */
export interface AbortedTransaction {
  readonly producerId: number
  readonly firstOffset: number
  /** The offset of its marker (inclusive). */
  readonly lastOffset: number
}

/** The highest producer epoch that a transaction may use. Its marker stores that epoch plus one as an int16. */
export const TRANSACTION_EPOCH_MAX = 32_766

const KEY_BYTES = 4
/** Size of the value of a marker that Kafka wrote. */
export const KAFKA_VALUE_BYTES = 6
const VALUE_BYTES = 14
const INITIAL_BYTES = 128
const NO_OFFSET = -1

/**
 * Encodes a marker as a control batch. The log assigns the batch's base offset and leader epoch later.
 * @param marker.timestamp in ms since 1970.
 */
export function encodeTransactionMarker(marker: TransactionMarker & { readonly timestamp: number }): Buffer {
  const { producerId, producerEpoch, isCommit, coordinatorEpoch, firstOffset, timestamp } = marker
  const key = Buffer.alloc(KEY_BYTES)
  key.writeInt16BE(isCommit ? ControlRecordType.commit : ControlRecordType.abort, 2)
  const value = Buffer.alloc(VALUE_BYTES)
  value.writeInt32BE(coordinatorEpoch, 2)
  writeInt64(value, KAFKA_VALUE_BYTES, firstOffset ?? NO_OFFSET)
  const builder = new RecordBatchBuilder({ initialBytes: INITIAL_BYTES })
  builder.append({ key, value, timestamp })
  const batch = builder.buildSync({ control: true })
  const flagsPosition = layout.ATTRIBUTES_POSITION + 1
  batch[flagsPosition] = batch[flagsPosition]! | layout.TRANSACTIONAL_BIT
  writeInt64(batch, layout.PRODUCER_ID_POSITION, producerId)
  batch.writeInt16BE(producerEpoch, layout.PRODUCER_EPOCH_POSITION)
  stampCrc(batch, 0)
  return batch
}

/** The marker at `position` of a stored batch; null for other batches. Errors: CORRUPT_MESSAGE. */
export function transactionMarkerIn(buffer: Buffer, position: number): TransactionMarker | null {
  if (!isControl(buffer, position) || !isTransactional(buffer, position)) return null
  const producerId = producerIdOf(buffer, position)
  const record = decodeBatchSync(buffer, position).next()
  if (record === null || producerId === null) return null
  const { key, value } = record
  if (key === null || key.length < KEY_BYTES || value === null || value.length < KAFKA_VALUE_BYTES) {
    throw new CorruptMessageError('a transaction marker is truncated', position)
  }
  const type = key.readInt16BE(2)
  if (type !== ControlRecordType.commit && type !== ControlRecordType.abort) return null
  const firstOffset = value.length < VALUE_BYTES ? NO_OFFSET : readInt64(value, KAFKA_VALUE_BYTES, 'firstOffset')
  return {
    producerId,
    producerEpoch: producerEpochOf(buffer, position)!,
    isCommit: type === ControlRecordType.commit,
    coordinatorEpoch: value.readInt32BE(2),
    firstOffset: firstOffset < 0 ? null : firstOffset,
  }
}

/**
 * Returns the transaction that the marker at `position` aborts. Returns null if the batch is not an abort marker, or if
 * the marker has no first offset. Errors: CORRUPT_MESSAGE.
 */
export function abortedTransactionIn(buffer: Buffer, position: number): AbortedTransaction | null {
  const marker = transactionMarkerIn(buffer, position)
  return marker === null ? null : abortedBy(marker, lastOffsetOf(buffer, position))
}

/** Returns the transaction that a marker aborts; null for a commit, or if the marker has no first offset. */
export function abortedBy(marker: TransactionMarker, markerOffset: number): AbortedTransaction | null {
  const { producerId, isCommit, firstOffset } = marker
  return isCommit || firstOffset === null ? null : { producerId, firstOffset, lastOffset: markerOffset }
}
