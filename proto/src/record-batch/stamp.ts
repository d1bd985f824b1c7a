/**
 * Functions that overwrite ("stamp") header fields of an encoded batch, in place.
 *
 * `stampBatch` sets baseOffset and leaderEpoch, which the CRC does not cover. The other changes recompute the CRC, so
 * they could hide existing corruption. Apply them only to a batch whose CRC was verified, or that this process built.
 */
import { invariant } from '../invariant.ts'
import { crc32c } from './crc32c.ts'
import { baseTimestampOf, maxTimestampOf, sizeOf } from './header-fields.ts'
import { writeInt64 } from './int64.ts'
import * as layout from './layout.ts'

export interface ProducerStamp {
  readonly producerId: number
  readonly producerEpoch: number
  /** See {@link addSequence}. */
  readonly baseSequence: number
  /** Whether the batch is part of a transaction. Default false. */
  readonly transactional?: boolean
}

/** Advances a sequence number by `recordCount`. Sequence numbers wrap from 2^31-1 to 0. */
export function addSequence(sequence: number, recordCount: number): number {
  return (sequence + recordCount) % 2 ** 31
}

/** Sets base offset and leader epoch, on the leader. The CRC stays valid. */
export function stampBatch(buffer: Buffer, position: number, baseOffset: number, leaderEpoch: number): void {
  invariant(Number.isSafeInteger(baseOffset) && baseOffset >= 0, () => `base offset out of range: ${baseOffset}`)
  invariant((leaderEpoch | 0) === leaderEpoch && leaderEpoch >= 0, () => `leader epoch out of range: ${leaderEpoch}`)
  writeInt64(buffer, position + layout.BASE_OFFSET_POSITION, baseOffset)
  buffer.writeInt32BE(leaderEpoch, position + layout.LEADER_EPOCH_POSITION)
}

/**
 * Sets the append time, for topics with `message.timestamp.type=LogAppendTime`.
 * Source: Kafka DefaultRecordBatch.setMaxTimestamp.
 */
export function stampAppendTime(buffer: Buffer, position: number, timestampMs: number): void {
  invariant(Number.isSafeInteger(timestampMs) && timestampMs >= 0, () => `timestamp out of range: ${timestampMs}`)
  const flagsPosition = position + layout.ATTRIBUTES_POSITION + 1
  buffer[flagsPosition] = buffer[flagsPosition]! | layout.APPEND_TIME_BIT
  writeInt64(buffer, position + layout.MAX_TIMESTAMP_POSITION, timestampMs)
  stampCrc(buffer, position)
}

/** Sets the max timestamp of a batch whose encoder omitted it. */
export function stampMaxTimestamp(buffer: Buffer, position: number, timestampMs: number): void {
  writeInt64(buffer, position + layout.MAX_TIMESTAMP_POSITION, timestampMs)
  stampCrc(buffer, position)
}

/** Adds `deltaMs` to the timestamps of all records, which are stored relative to the base timestamp. */
export function shiftTimestamps(buffer: Buffer, position: number, deltaMs: number): void {
  const maxTimestampMs = maxTimestampOf(buffer, position)
  writeInt64(buffer, position + layout.BASE_TIMESTAMP_POSITION, baseTimestampOf(buffer, position) + deltaMs)
  if (maxTimestampMs !== -1) writeInt64(buffer, position + layout.MAX_TIMESTAMP_POSITION, maxTimestampMs + deltaMs)
  stampCrc(buffer, position)
}

/** Overwrites a batch's producer id, epoch and sequence. A transactional batch stays transactional. */
export function patchProducer(buffer: Buffer, stamp: ProducerStamp): void {
  writeProducer(buffer, 0, stamp)
  stampCrc(buffer, 0)
}

/**
 * Removes the producer id and makes the batch non-transactional. Use it when a batch is copied to another cluster,
 * which did not assign that id.
 */
export function removeProducer(buffer: Buffer, position: number): void {
  const flagsPosition = position + layout.ATTRIBUTES_POSITION + 1
  buffer[flagsPosition] = buffer[flagsPosition]! & ~layout.TRANSACTIONAL_BIT
  writeInt64(buffer, position + layout.PRODUCER_ID_POSITION, -1)
  buffer.writeInt16BE(-1, position + layout.PRODUCER_EPOCH_POSITION)
  buffer.writeInt32BE(-1, position + layout.BASE_SEQUENCE_POSITION)
  stampCrc(buffer, position)
}

/** Writes the producer fields without updating the CRC. */
export function writeProducer(buffer: Buffer, position: number, stamp: ProducerStamp): void {
  const { producerId, producerEpoch, baseSequence, transactional = false } = stamp
  invariant(Number.isSafeInteger(producerId) && producerId >= 0, () => `producer id out of range: ${producerId}`)
  invariant(producerEpoch >= 0 && producerEpoch <= 0x7fff, () => `producer epoch out of range: ${producerEpoch}`)
  invariant(baseSequence >= 0 && (baseSequence | 0) === baseSequence, () => `sequence out of range: ${baseSequence}`)
  writeInt64(buffer, position + layout.PRODUCER_ID_POSITION, producerId)
  buffer.writeInt16BE(producerEpoch, position + layout.PRODUCER_EPOCH_POSITION)
  buffer.writeInt32BE(baseSequence, position + layout.BASE_SEQUENCE_POSITION)
  const flagsPosition = position + layout.ATTRIBUTES_POSITION + 1
  if (transactional) buffer[flagsPosition] = buffer[flagsPosition]! | layout.TRANSACTIONAL_BIT
}

export function stampCrc(buffer: Buffer, position: number): void {
  const crc = crc32c(buffer, position + layout.ATTRIBUTES_POSITION, position + sizeOf(buffer, position))
  buffer.writeUInt32BE(crc, position + layout.CRC_POSITION)
}
