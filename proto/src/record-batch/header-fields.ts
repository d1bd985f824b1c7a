/** Reads single header fields of a validated batch without allocating. `position` is the batch's first byte. */
import { readInt64 } from './int64.ts'
import * as layout from './layout.ts'

export function baseOffsetOf(buffer: Buffer, position: number): number {
  return readInt64(buffer, position + layout.BASE_OFFSET_POSITION, 'baseOffset')
}

/** The offset of the batch's last record (inclusive). */
export function lastOffsetOf(buffer: Buffer, position: number): number {
  return baseOffsetOf(buffer, position) + buffer.readInt32BE(position + layout.LAST_OFFSET_DELTA_POSITION)
}

export function sizeOf(buffer: Buffer, position: number): number {
  return buffer.readInt32BE(position + layout.BATCH_LENGTH_POSITION) + layout.LOG_OVERHEAD_BYTES
}

/** The batch's leader epoch; -1 until the leader has stamped it. */
export function leaderEpochOf(buffer: Buffer, position: number): number {
  return buffer.readInt32BE(position + layout.LEADER_EPOCH_POSITION)
}

/** Whether the batch has the current format. The magic byte is outside the CRC. */
export function hasCurrentMagic(buffer: Buffer, position: number): boolean {
  return buffer[position + layout.MAGIC_POSITION] === layout.RECORD_BATCH_MAGIC
}

/** Timestamp of the first record, ms, or -1. */
export function baseTimestampOf(buffer: Buffer, position: number): number {
  return readInt64(buffer, position + layout.BASE_TIMESTAMP_POSITION, 'baseTimestamp')
}

/** Latest timestamp in the batch, ms, or -1. */
export function maxTimestampOf(buffer: Buffer, position: number): number {
  return readInt64(buffer, position + layout.MAX_TIMESTAMP_POSITION, 'maxTimestamp')
}

export function isControl(buffer: Buffer, position: number): boolean {
  return (buffer[position + layout.ATTRIBUTES_POSITION + 1]! & layout.CONTROL_BIT) !== 0
}

/** Whether the batch is part of a transaction, or ends one. */
export function isTransactional(buffer: Buffer, position: number): boolean {
  return (buffer[position + layout.ATTRIBUTES_POSITION + 1]! & layout.TRANSACTIONAL_BIT) !== 0
}

/** Whether compaction has removed a tombstone from the batch although its key has no later record (see filter.ts). */
export function lacksTombstones(buffer: Buffer, position: number): boolean {
  return (buffer[position + layout.ATTRIBUTES_POSITION + 1]! & layout.TOMBSTONES_REMOVED_BIT) !== 0
}

export function recordCountOf(buffer: Buffer, position: number): number {
  return buffer.readInt32BE(position + layout.RECORD_COUNT_POSITION)
}

/** The producer id. Like {@link producerEpochOf} and {@link baseSequenceOf}, null for a non-idempotent producer. */
export function producerIdOf(buffer: Buffer, position: number): number | null {
  const producerId = readInt64(buffer, position + layout.PRODUCER_ID_POSITION, 'producerId')
  return producerId < 0 ? null : producerId
}

export function producerEpochOf(buffer: Buffer, position: number): number | null {
  return producerIdOf(buffer, position) === null ? null : buffer.readInt16BE(position + layout.PRODUCER_EPOCH_POSITION)
}

export function baseSequenceOf(buffer: Buffer, position: number): number | null {
  return producerIdOf(buffer, position) === null ? null : buffer.readInt32BE(position + layout.BASE_SEQUENCE_POSITION)
}
