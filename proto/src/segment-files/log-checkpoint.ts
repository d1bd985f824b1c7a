/**
 * `log-checkpoint`: the state that a broker can trust at startup without reading the log.
 *
 * ```
 *  log  [ sealed ... | sealed | active:  trusted | scanned at start after a crash ]
 *                                                ^ scan.offset, scan.position
 * ```
 * The file consists of a CRC-32C as 8 hexadecimal digits, a newline, and JSON. The CRC covers everything after it.
 *
 * A record's *effective write time* is the time that retention and compaction use: the later of its timestamp and its
 * arrival time. A timestamp far in the future is ignored.
 */
import { crc32c } from '../record-batch/crc32c.ts'

/** The format version. A checkpoint of any other version is ignored. */
export const LOG_CHECKPOINT_VERSION = 1

/** Describes a segment's `.txnindex`. All fields are missing if the segment has no abort markers. */
export interface AbortedIndexSummary {
  /** No transaction whose abort marker is in this segment begins below this offset. */
  readonly abortedFrom?: number
  /** The number of trusted entries. Before 0.3.0, only the scan start has it. */
  readonly abortedIndexCount?: number
  /** CRC-32C of those entries. If it is missing, as before 0.3.0, the entries must be taken from the log. */
  readonly abortedIndexCrc?: number
}

/** A segment that is no longer written. */
export interface SealedSegment extends AbortedIndexSummary {
  readonly baseOffset: number
  /** Exclusive; the next segment's base offset. */
  readonly endOffset: number
  readonly sizeBytes: number
  /** Largest timestamp of its records, ms; -1 if they have none. */
  readonly maxTimestamp: number
  /** When it was sealed, ms; 0 if unknown, as in a directory that was copied from Kafka. */
  readonly sealedAtMs: number
  /** The effective write time of its newest record, ms; missing in checkpoints of the first releases. */
  readonly newestMs?: number
  /** When its first record arrived, ms; missing once the segment is compacted, and in checkpoints before 0.3.0. */
  readonly oldestMs?: number
  /** Missing until compaction has processed the whole segment. */
  readonly cleaned?: CleanedSegment
  /** Set while the file is being replaced by a compacted one. After a crash, either version may be on disk. */
  readonly replacement?: SegmentReplacement
}

/** The properties that differ in the compacted file of a segment. */
export interface SegmentReplacement {
  /** Always differs from the size of the file that it replaces. */
  readonly sizeBytes: number
  readonly maxTimestamp: number
  /** Set if the file also has the batches of the following segments below this offset. */
  readonly endOffset?: number
  readonly newestMs?: number
}

/** The state of a compacted segment. */
export interface CleanedSegment {
  /** When the segment's first compaction ended, ms. The retention time of its tombstones starts then. */
  readonly atMs: number
  readonly tombstoneCount: number
}

/** Requests to delete records. */
export interface StoredDeletionRequests {
  /** End of the deletions that have taken effect (exclusive). */
  readonly deletedEnd: number
  /**
   * The requests below the scan offset that have not taken effect, as `[endOffset, beforeOffset, batchOffset]`: the end
   * of the request's control batch, the first offset to keep, and the base offset of the batch containing that offset.
   */
  readonly requests: readonly (readonly [number, number, number])[]
}

/** The position at which the startup scan begins, and the state of that segment up to there. */
export interface ScanStart extends AbortedIndexSummary {
  /** The first segment that is not sealed. */
  readonly segmentBaseOffset: number
  readonly offset: number
  /** Byte position in that segment's file. */
  readonly position: number
  /** The numbers of trusted entries in that segment's offset index and time index. */
  readonly offsetIndexCount: number
  readonly timeIndexCount: number
  /**
   * The largest timestamp in that segment before the scan start; -1 if there is none. `maxTimestampOffset` is the last
   * offset of the batch with that timestamp, or the segment's base offset if there is none.
   */
  readonly maxTimestamp: number
  readonly maxTimestampOffset: number
  /** Timestamp of the last trusted time index entry; -1 if none. */
  readonly lastIndexedTimestamp: number
  /** When that segment got its first batch, ms; null while empty. */
  readonly firstAppendMs: number | null
  /**
   * The effective write time of that segment's newest record before the scan start, ms; null if none; missing in the
   * first releases.
   */
  readonly newestMs?: number | null
}

/**
 * `[producerId, producerEpoch, firstOffset, markerOffset]` of a transaction that began below the scan offset.
 * `markerOffset` is -1 if the transaction has no marker below the scan offset.
 */
export type StoredTransaction = readonly [number, number, number, number]

/** `[start, end)` of offsets without a record, which lie directly below the start of a log or of its history. */
export type StartGap = readonly [number, number]

/** An operation that startup must complete, because a crash may have interrupted it. */
export type RedoOperation =
  /** Truncate the scan segment's file to `position`; remove all later segments, and snapshots beyond `endOffset`. */
  | { readonly kind: 'truncate'; readonly position: number; readonly endOffset: number }
  /** Remove all segments; the log restarts at the scan offset. */
  | { readonly kind: 'reset' }

export interface LogCheckpoint {
  readonly version: number
  /** Increases with every checkpoint. A separately stored recovery point is valid only for its own generation. */
  readonly generation: number
  readonly logStartOffset: number
  /** The end of the data that is durable in the segments or in the journal. It is never below the scan offset. */
  readonly flushedEndOffset: number
  /** The sealed segments, oldest first. They are contiguous and end at the segment where the scan starts. */
  readonly sealed: readonly SealedSegment[]
  readonly scan: ScanStart
  /** `[epoch, startOffset]` of the leader epochs that begin before the scan offset. */
  readonly epochs: readonly (readonly [number, number])[]
  /** `[start, end)` of the newest ranges of control batches below the scan offset. */
  readonly controlRuns: readonly (readonly [number, number])[]
  /** Missing in checkpoints of releases before 0.4.0. */
  readonly startGaps?: readonly StartGap[]
  /** The end (exclusive) of the compacted part, which has each key at most once. Missing if nothing is compacted. */
  readonly cleanedEnd?: number
  /** Deletion requests up to the scan offset; missing in checkpoints of earlier releases. */
  readonly deletions?: StoredDeletionRequests
  /** Transactions that were open, or whose end was not known to be committed; missing when there were none. */
  readonly transactions?: readonly StoredTransaction[]
  /** Identifies the journal's entries for this log; see journal-format.ts. Missing before release 0.5.0. */
  readonly journalToken?: string
  /** Set if the journal was lost. Its entries apply if it is put back, but only until the log changes. */
  readonly mustReplaceToken?: true
  readonly redo: RedoOperation | null
}

const CRC_DIGITS = 8

export function encodeLogCheckpoint(checkpoint: LogCheckpoint): Buffer {
  const body = Buffer.from(`\n${JSON.stringify(checkpoint)}\n`)
  const crc = crc32c(body).toString(16).padStart(CRC_DIGITS, '0')
  return Buffer.concat([Buffer.from(crc), body])
}

/** Returns null if the file is corrupt or of another version. */
export function decodeLogCheckpoint(bytes: Buffer): LogCheckpoint | null {
  const body = bytes.subarray(CRC_DIGITS)
  if (bytes.length < CRC_DIGITS + 1) return null
  if (bytes.toString('latin1', 0, CRC_DIGITS) !== crc32c(body).toString(16).padStart(CRC_DIGITS, '0')) return null
  const checkpoint = JSON.parse(body.toString()) as LogCheckpoint
  return checkpoint.version === LOG_CHECKPOINT_VERSION ? checkpoint : null
}
