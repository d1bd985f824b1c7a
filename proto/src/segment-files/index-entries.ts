/**
 * Entries of a segment's indexes, big endian. Source: Kafka OffsetIndex, TimeIndex, AbortedTxn.
 *
 * - `.index`, 8 bytes: a batch's last offset relative to the segment's base offset (int32), and its byte position
 *   (int32).
 * - `.timeindex`, 12 bytes: the segment's largest timestamp so far (int64), and the relative last offset of the first
 *   batch with that timestamp (int32).
 * - `.txnindex`, 34 bytes, one for each transaction that a marker in the segment aborts: version 0 (int16), then the
 *   producer id, the offset of the first batch, the offset of the marker, and the last stable offset after the marker
 *   (int64 each). Stratalog does not use the last field and writes 0, which is valid because readers only need a lower
 *   bound of the last stable offset.
 */
import { writeInt64 } from '../record-batch/int64.ts'
import type { AbortedTransaction } from '../record-batch/transaction-marker.ts'

export const OFFSET_INDEX_ENTRY_BYTES = 8
export const TIME_INDEX_ENTRY_BYTES = 12
export const ABORTED_INDEX_ENTRY_BYTES = 34
const TWO_POW_32 = 0x1_0000_0000

/** The batch that ends at `lastOffset` (inclusive) begins at byte `position`. */
export interface OffsetIndexEntry {
  readonly lastOffset: number
  readonly position: number
}

/** The batch that ends at `lastOffset` is the first whose largest timestamp is `timestamp` (ms). */
export interface TimeIndexEntry {
  readonly timestamp: number
  readonly lastOffset: number
}

/** @param at where in `bytes` the entry begins. */
export function readOffsetIndexEntry(bytes: Buffer, at: number, baseOffset: number): OffsetIndexEntry {
  return { lastOffset: baseOffset + bytes.readInt32BE(at), position: bytes.readInt32BE(at + 4) }
}

export function writeOffsetIndexEntry(bytes: Buffer, at: number, baseOffset: number, entry: OffsetIndexEntry): void {
  bytes.writeInt32BE(entry.lastOffset - baseOffset, at)
  bytes.writeInt32BE(entry.position, at + 4)
}

/** @param at where in `bytes` the entry begins. */
export function readTimeIndexEntry(bytes: Buffer, at: number, baseOffset: number): TimeIndexEntry {
  return { timestamp: indexedTimestampAt(bytes, at), lastOffset: baseOffset + bytes.readInt32BE(at + 8) }
}

/** The timestamp of a `.timeindex` entry. */
export function indexedTimestampAt(bytes: Buffer, at: number): number {
  return int64At(bytes, at)
}

export function writeTimeIndexEntry(bytes: Buffer, at: number, baseOffset: number, entry: TimeIndexEntry): void {
  bytes.writeInt32BE(Math.floor(entry.timestamp / TWO_POW_32), at)
  bytes.writeUInt32BE(entry.timestamp % TWO_POW_32, at + 4)
  bytes.writeInt32BE(entry.lastOffset - baseOffset, at + 8)
}

/** @param at where in `bytes` the entry begins. */
export function readAbortedIndexEntry(bytes: Buffer, at: number): AbortedTransaction {
  return {
    producerId: int64At(bytes, at + 2),
    firstOffset: int64At(bytes, at + 10),
    lastOffset: abortMarkerAt(bytes, at),
  }
}

/** Offset of the marker in a `.txnindex` entry. */
export function abortMarkerAt(bytes: Buffer, at: number): number {
  return int64At(bytes, at + 18)
}

export function writeAbortedIndexEntry(bytes: Buffer, at: number, entry: AbortedTransaction): void {
  bytes.fill(0, at, at + ABORTED_INDEX_ENTRY_BYTES)
  writeInt64(bytes, at + 2, entry.producerId)
  writeInt64(bytes, at + 10, entry.firstOffset)
  writeInt64(bytes, at + 18, entry.lastOffset)
}

/** Reads an int64. Values beyond 2^53, which only corrupt entries contain, are rounded. */
function int64At(bytes: Buffer, at: number): number {
  return bytes.readInt32BE(at) * TWO_POW_32 + bytes.readUInt32BE(at + 4)
}
