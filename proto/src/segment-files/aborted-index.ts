/**
 * Checks a `.txnindex` file, and derives its entries from the log.
 *
 * Kafka's format has no checksum, so `log-checkpoint` stores the number of entries and their CRC-32C.
 */
import { crc32c } from '../record-batch/crc32c.ts'
import { decodeBatchSync } from '../record-batch/decode.ts'
import { lastOffsetOf } from '../record-batch/header-fields.ts'
import {
  type AbortedTransaction,
  abortedBy,
  KAFKA_VALUE_BYTES,
  transactionMarkerIn,
} from '../record-batch/transaction-marker.ts'
import { ABORTED_INDEX_ENTRY_BYTES, readAbortedIndexEntry, writeAbortedIndexEntry } from './index-entries.ts'
import type { AbortedIndexSummary } from './log-checkpoint.ts'

/** Decodes all complete entries. */
export function decodeAbortedIndex(bytes: Buffer): AbortedTransaction[] {
  const count = Math.floor(bytes.length / ABORTED_INDEX_ENTRY_BYTES)
  return Array.from({ length: count }, (_, index) => readAbortedIndexEntry(bytes, index * ABORTED_INDEX_ENTRY_BYTES))
}

export function encodeAbortedIndex(entries: readonly AbortedTransaction[]): Buffer {
  const bytes = Buffer.alloc(entries.length * ABORTED_INDEX_ENTRY_BYTES)
  for (const [index, entry] of entries.entries()) {
    writeAbortedIndexEntry(bytes, index * ABORTED_INDEX_ENTRY_BYTES, entry)
  }
  return bytes
}

/** The part of the file that the summary covers; null if it is corrupt or incomplete, or the summary has no CRC. */
export function verifiedAbortedIndex(file: Buffer, summary: AbortedIndexSummary): Buffer | null {
  const { abortedIndexCount = 0, abortedIndexCrc } = summary
  const sizeBytes = abortedIndexCount * ABORTED_INDEX_ENTRY_BYTES
  if (file.length < sizeBytes || crc32c(file, 0, sizeBytes) !== abortedIndexCrc) return null
  return file.subarray(0, sizeBytes)
}

/** Collects the aborted transactions of a segment from its batches, for use instead of an unverified index. */
export class AbortMarkerCollector {
  /** In the order of their markers. */
  readonly found: AbortedTransaction[] = []
  /** The offsets of the markers that Kafka wrote. */
  readonly kafkaMarkerOffsets: Set<number> = new Set()
  readonly #listed: ReadonlyMap<number, AbortedTransaction>

  /** @param file the unverified index. Used only for markers that Kafka wrote, which lack the first offset. */
  constructor(file: Buffer) {
    this.#listed = new Map(decodeAbortedIndex(file).map((entry) => [entry.lastOffset, entry]))
  }

  /** Visits the valid batch at byte `at`. Errors: CORRUPT_MESSAGE. */
  visit(buffer: Buffer, at: number): void {
    const marker = transactionMarkerIn(buffer, at)
    if (marker === null || marker.isCommit) return
    const markerOffset = lastOffsetOf(buffer, at)
    let { firstOffset } = marker
    if (firstOffset === null && decodeBatchSync(buffer, at).next()?.value?.length === KAFKA_VALUE_BYTES) {
      this.kafkaMarkerOffsets.add(markerOffset)
      firstOffset = this.#listed.get(markerOffset)?.firstOffset ?? null
    }
    const aborted = abortedBy({ ...marker, firstOffset }, markerOffset)
    if (aborted !== null) this.found.push(aborted)
  }
}
