/**
 * Removes records from a batch for compaction. The result keeps its offsets and epoch, so Raft sees the same log entry.
 *
 * Invariant: base offset, last offset, leader epoch, producer, sequence, codec, base timestamp and every byte of the
 * remaining records are unchanged, so their deltas still hold. Only sizes, the count, the largest timestamp and the CRC
 * change.
 * A batch that loses all its records becomes a bare header. The CRC of the input is not verified here. The caller must
 * verify it, or a corrupt batch would get a valid CRC. Source: Kafka MemoryRecords.filterTo, RecordBatch retention.
 */
import { invariant } from '../invariant.ts'
import { compressSync } from './compression.ts'
import { type DecodeOptions, decodeBatchSync } from './decode.ts'
import type { BatchHeader } from './header.ts'
import { writeInt64 } from './int64.ts'
import * as layout from './layout.ts'
import type { RecordView } from './record.ts'
import { stampCrc } from './stamp.ts'

export interface FilterOptions extends DecodeOptions {
  /**
   * Returns whether `keep` rejected a tombstone that no later record replaces. If so, the batch is flagged in its
   * header. Called after the last record. Default false.
   */
  readonly hasRemovedTombstones?: () => boolean
}

/** The records that remain, as byte ranges of the uncompressed records. */
interface RetainedRecords {
  /** The ranges as a flat list: start, end, start, end, and so on. */
  readonly bounds: readonly number[]
  readonly count: number
  readonly sizeBytes: number
  readonly maxTimestamp: number
}

/**
 * Returns the batch at `position` without the records that `keep` rejects; null if it rejects none.
 *
 * @param keep called once for each record, in order. The record view is valid only during the call.
 * Errors: CORRUPT_MESSAGE, UNSUPPORTED_COMPRESSION_TYPE. Decompresses and compresses on the calling thread.
 */
export function filterBatch(
  buffer: Buffer,
  position: number,
  keep: (record: RecordView) => boolean,
  options: FilterOptions = {},
): Buffer | null {
  const reader = decodeBatchSync(buffer, position, options)
  const { header, section } = reader
  const bounds: number[] = []
  let count = 0
  let sizeBytes = 0
  let maxTimestamp = layout.NO_TIMESTAMP
  for (let start = reader.position, record = reader.next(); record !== null; record = reader.next()) {
    const end = reader.position
    if (keep(record)) {
      if (bounds.at(-1) === start) bounds[bounds.length - 1] = end
      else bounds.push(start, end)
      count++
      sizeBytes += end - start
      if (record.timestamp > maxTimestamp) maxTimestamp = record.timestamp
    }
    start = end
  }
  if (count === header.recordCount) return null
  const filtered = buildFilteredBatch(buffer, position, header, section, { bounds, count, sizeBytes, maxTimestamp })
  if (options.hasRemovedTombstones?.() === true) {
    filtered[layout.ATTRIBUTES_POSITION + 1] = filtered[layout.ATTRIBUTES_POSITION + 1]! | layout.TOMBSTONES_REMOVED_BIT
  }
  stampCrc(filtered, 0)
  return filtered
}

function buildFilteredBatch(
  buffer: Buffer,
  position: number,
  header: BatchHeader,
  section: Buffer,
  kept: RetainedRecords,
): Buffer {
  const uncompressed = Buffer.allocUnsafeSlow(kept.sizeBytes)
  let at = 0
  for (let index = 0; index < kept.bounds.length; index += 2) {
    at += section.copy(uncompressed, at, kept.bounds[index], kept.bounds[index + 1])
  }
  invariant(at === kept.sizeBytes, 'every remaining record must be copied exactly once')
  const records = kept.count === 0 ? uncompressed : compressSync(header.codec, uncompressed)
  const filtered = Buffer.allocUnsafeSlow(layout.RECORD_BATCH_OVERHEAD_BYTES + records.length)
  buffer.copy(filtered, 0, position, position + layout.RECORD_BATCH_OVERHEAD_BYTES)
  records.copy(filtered, layout.RECORD_BATCH_OVERHEAD_BYTES)
  filtered.writeInt32BE(filtered.length - layout.LOG_OVERHEAD_BYTES, layout.BATCH_LENGTH_POSITION)
  writeInt64(filtered, layout.MAX_TIMESTAMP_POSITION, kept.maxTimestamp)
  filtered.writeInt32BE(kept.count, layout.RECORD_COUNT_POSITION)
  return filtered
}
