/** Compares a `.txnindex` file with the abort markers of its segment, for `stratalog segment verify`. */
import {
  ABORTED_INDEX_ENTRY_BYTES,
  type AbortMarkerCollector,
  encodeAbortedIndex,
  readAbortedIndexEntry,
} from '@stratalog/proto/segment-files'

/** Bytes of an entry before the last stable offset, which only Kafka sets. */
const BYTES_BEFORE_STABLE_OFFSET = 26

/**
 * Returns the first difference, or null.
 * @param markers has visited all batches of the segment.
 * @param indexedEnd markers at or after this offset need not be in the file yet.
 */
export function findAbortedIndexFault(
  file: Buffer,
  markers: AbortMarkerCollector,
  indexedEnd: number,
): { readonly position: number; readonly reason: string } | null {
  // A crash during a truncation may leave the file of a segment without abort markers. No reader uses it.
  if (markers.found.length === 0) return null
  for (const [index, aborted] of markers.found.entries()) {
    const { producerId, firstOffset, lastOffset } = aborted
    const position = index * ABORTED_INDEX_ENTRY_BYTES
    const transaction = `the aborted transaction of producer ${producerId} at offsets ${firstOffset}..${lastOffset}`
    if (position + ABORTED_INDEX_ENTRY_BYTES > file.length) {
      return lastOffset < indexedEnd ? { position, reason: `${transaction} is missing` } : null
    }
    const bytes = markers.kafkaMarkerOffsets.has(lastOffset) ? BYTES_BEFORE_STABLE_OFFSET : ABORTED_INDEX_ENTRY_BYTES
    if (encodeAbortedIndex([aborted]).compare(file, position, position + bytes, 0, bytes) !== 0) {
      return { position, reason: `the entry does not match ${transaction}` }
    }
  }
  const position = markers.found.length * ABORTED_INDEX_ENTRY_BYTES
  if (position + ABORTED_INDEX_ENTRY_BYTES > file.length) return null
  return { position, reason: `no abort marker is at offset ${readAbortedIndexEntry(file, position).lastOffset}` }
}
