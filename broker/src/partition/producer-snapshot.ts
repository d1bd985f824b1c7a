/**
 * Encodes the producer state for `<offset>.snapshot` files; see log/state-snapshot-files.ts.
 *
 * ```
 * version int8 = 1 or 2 | endOffset int64 | producerCount int32 | producers
 * producer: producerId int64 | producerEpoch int16 | lastSeenMs int64 | batchCount int8 | batches
 * batch:    firstSequence int32 | lastSequence int32 | baseOffset int64 | lastOffset int64 | leaderEpoch int32 | logAppendTimeMs int64
 *           | openFrom int64 (only in version 2)
 * ```
 * `openFrom` is the first offset of the transaction that is open after the batch; -1 if none is open; -2 if the batch
 * is a transaction marker.
 *
 * All big endian. Version 2 is written only if a producer uses transactions.
 */
import { invariant } from '@stratalog/proto'
import { ProducerState, retriableBatches, type WrittenBatch } from './producer-state.ts'

const PLAIN_VERSION = 1
const TRANSACTIONS_VERSION = 2
const HEADER_BYTES = 13
const PRODUCER_HEADER_BYTES = 19
const BATCH_BYTES = 36
const OPEN_FROM_BYTES = 8
const NOT_OPEN = -1
const TRANSACTION_MARKER = -2

/**
 * Encodes the state. Batches at or beyond `endOffset` are left out, because a crash may lose them.
 * @param producerCountMax beyond this, the least recently active producers are left out. Default: no limit.
 */
export function encodeProducerSnapshot(
  state: ProducerState,
  endOffset: number,
  producerCountMax: number = state.producerCount,
): Buffer {
  const producers = [...state.entries()]
    .map((entry) => ({
      entry,
      batches: retriableBatches(entry.batches.filter((batch) => batch.lastOffset < endOffset)),
    }))
    .filter(({ batches }) => batches.length > 0)
    .slice(-producerCountMax)
  const allBatches = producers.flatMap(({ batches }) => batches)
  const hasTransactions = allBatches.some(({ openFrom, isMarker }) => isMarker || openFrom !== null)
  const batchBytes = BATCH_BYTES + (hasTransactions ? OPEN_FROM_BYTES : 0)
  const bytes = Buffer.allocUnsafe(
    HEADER_BYTES + producers.length * PRODUCER_HEADER_BYTES + allBatches.length * batchBytes,
  )
  bytes.writeInt8(hasTransactions ? TRANSACTIONS_VERSION : PLAIN_VERSION, 0)
  writeInt64(bytes, 1, Math.min(endOffset, state.endOffset))
  let position = bytes.writeInt32BE(producers.length, 9)
  for (const { entry, batches } of producers) {
    position = writeInt64(bytes, position, entry.producerId)
    position = bytes.writeInt16BE(batches[0]!.producerEpoch, position)
    position = writeInt64(bytes, position, entry.lastSeenMs)
    position = bytes.writeInt8(batches.length, position)
    for (const batch of batches) {
      position = writeBatch(bytes, position, batch)
      if (hasTransactions)
        position = writeInt64(bytes, position, batch.isMarker ? TRANSACTION_MARKER : (batch.openFrom ?? NOT_OPEN))
    }
  }
  return bytes
}

/** Decodes a snapshot. Throws InvariantError if it has a format version from a newer release. */
export function decodeProducerSnapshot(bytes: Buffer, producerCountMax: number): ProducerState {
  const hasTransactions = bytes[0] === TRANSACTIONS_VERSION
  const isKnown = hasTransactions || bytes[0] === PLAIN_VERSION
  invariant(isKnown, () => `producer snapshot has version ${bytes[0]}; this release reads 1 and 2`)
  const state = new ProducerState(producerCountMax, readInt64(bytes, 1))
  const producerCount = bytes.readInt32BE(9)
  let position = HEADER_BYTES
  for (let i = 0; i < producerCount; i++) {
    const producerId = readInt64(bytes, position)
    const producerEpoch = bytes.readInt16BE(position + 8)
    const lastSeenMs = readInt64(bytes, position + 10)
    const batchCount = bytes.readInt8(position + 18)
    position += PRODUCER_HEADER_BYTES
    const batches: WrittenBatch[] = []
    for (let b = 0; b < batchCount; b++) {
      const openFrom = hasTransactions ? readInt64(bytes, position + BATCH_BYTES) : NOT_OPEN
      batches.push(readBatch(bytes, position, producerEpoch, openFrom))
      position += BATCH_BYTES + (hasTransactions ? OPEN_FROM_BYTES : 0)
    }
    state.restore({ producerId, producerEpoch, lastSeenMs, batches })
  }
  invariant(position === bytes.length, 'producer snapshot has bytes left over')
  return state
}

function writeBatch(bytes: Buffer, start: number, batch: WrittenBatch): number {
  let position = bytes.writeInt32BE(batch.firstSequence, start)
  position = bytes.writeInt32BE(batch.lastSequence, position)
  position = writeInt64(bytes, position, batch.baseOffset)
  position = writeInt64(bytes, position, batch.lastOffset)
  position = bytes.writeInt32BE(batch.leaderEpoch, position)
  return writeInt64(bytes, position, batch.logAppendTimeMs)
}

function readBatch(bytes: Buffer, position: number, producerEpoch: number, openFrom: number): WrittenBatch {
  return {
    producerEpoch,
    firstSequence: bytes.readInt32BE(position),
    lastSequence: bytes.readInt32BE(position + 4),
    baseOffset: readInt64(bytes, position + 8),
    lastOffset: readInt64(bytes, position + 16),
    leaderEpoch: bytes.readInt32BE(position + 24),
    logAppendTimeMs: readInt64(bytes, position + 28),
    openFrom: openFrom < 0 ? null : openFrom,
    isMarker: openFrom === TRANSACTION_MARKER,
  }
}

function writeInt64(bytes: Buffer, position: number, value: number): number {
  return bytes.writeBigInt64BE(BigInt(value), position)
}

function readInt64(bytes: Buffer, position: number): number {
  return Number(bytes.readBigInt64BE(position))
}
