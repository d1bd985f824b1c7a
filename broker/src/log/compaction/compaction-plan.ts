/**
 * Decides what to compact in a log, and whether it is worthwhile. The functions have no side effects.
 *
 * ```
 *  segments  [ clean: each key is unique ][ dirty ............. ][ too young, or not committed ][ active ]
 *                                         ^ cleanedEnd          ^ end
 * ```
 * Source: Kafka LogCleanerManager.grabFilthiestCompactedLog, cleanableOffsets.
 */
import { type Offset, toOffset } from '@stratalog/proto'
import type { CleanedSegment } from '@stratalog/proto/segment-files'
import type { PartitionConfig } from '../../config/partition-config.ts'
import type { LogConfig } from '../log-config.ts'
import type { RetentionSegment } from '../retention.ts'

export type CompactionConfig = Pick<
  PartitionConfig,
  'minCompactionLagMs' | 'maxCompactionLagMs' | 'deleteRetentionMs' | 'minCleanableDirtyRatio'
>

export interface CompactionSegment extends Omit<RetentionSegment, 'maxTimestamp'> {
  /** The arrival time of the segment's first record, in ms; null if the segment has no records. */
  readonly oldestMs: number | null
  /** Set once a compaction pass has processed the whole segment; null until then. */
  readonly cleaned: CleanedSegment | null
}

export interface CompactionPlan {
  /** Start of the dirty part. */
  readonly cleanedEnd: Offset
  /** End of the dirty part, always a segment boundary; equal to `cleanedEnd` if nothing is dirty. */
  readonly end: Offset
  /** The size of the dirty segments divided by the size of all segments below `end`. */
  readonly dirtyRatio: number
  /** Whether any clean segment has expired tombstones. */
  readonly hasExpiredTombstones: boolean
  /** The age of the oldest uncompacted record minus `max.compaction.lag.ms`; null if that would be negative. */
  readonly overdueMs: number | null
  /** Whether the active segment must be rolled so that its records are compacted in time. */
  readonly isRollDue: boolean
}

/** @param committedEnd end of the committed and durable data. */
export function planCompaction(
  segments: readonly CompactionSegment[],
  cleanedEnd: Offset,
  config: CompactionConfig,
  nowMs: number,
  committedEnd: Offset,
): CompactionPlan {
  let end = cleanedEnd
  let cleanBytes = 0
  let dirtyBytes = 0
  let hasExpiredTombstones = false
  for (const segment of segments) {
    if (segment.sealedAtMs === null || segment.endOffset > committedEnd) break
    if (segment.endOffset <= cleanedEnd) {
      cleanBytes += segment.sizeBytes
      hasExpiredTombstones ||=
        (segment.cleaned?.tombstoneCount ?? 0) > 0 && areTombstonesExpired(segment, config, nowMs)
      continue
    }
    // Because of clock skew, timestamps may be slightly in the future. Such records have age 0.
    const ageMs = Math.max(0, nowMs - (segment.newestMs ?? nowMs))
    if (ageMs < config.minCompactionLagMs) break
    dirtyBytes += segment.sizeBytes
    end = toOffset(segment.endOffset)
  }
  const dirtyRatio = dirtyBytes === 0 ? 0 : dirtyBytes / (cleanBytes + dirtyBytes)
  const overdueMs = overdueMsOf(segments, cleanedEnd, config, nowMs)
  const activeSinceMs = segments.at(-1)?.sealedAtMs === null ? segments.at(-1)!.oldestMs : null
  const isRollDue = activeSinceMs !== null && nowMs - activeSinceMs >= rollAgeMs(config)
  return { cleanedEnd, end, dirtyRatio, hasExpiredTombstones, overdueMs, isRollDue }
}

function overdueMsOf(
  segments: readonly CompactionSegment[],
  cleanedEnd: Offset,
  { maxCompactionLagMs }: CompactionConfig,
  nowMs: number,
): number | null {
  const oldestMs = segments.find(({ endOffset }) => endOffset > cleanedEnd)?.oldestMs ?? null
  return oldestMs === null || nowMs - oldestMs < maxCompactionLagMs ? null : nowMs - oldestMs - maxCompactionLagMs
}

/**
 * Returns the age at which the active segment is rolled. A sealed segment is not compacted until its newest record is
 * `minCompactionLagMs` old, so the roll happens that long before the maximum lag is reached. The result is at least
 * half the maximum lag. Otherwise, with equal minimum and maximum lags, every check would roll a segment.
 */
function rollAgeMs({ minCompactionLagMs, maxCompactionLagMs }: CompactionConfig): number {
  return Math.max(maxCompactionLagMs - minCompactionLagMs, maxCompactionLagMs / 2)
}

export function isWorthwhile(plan: CompactionPlan, config: CompactionConfig): boolean {
  return plan.end > plan.cleanedEnd && (plan.overdueMs !== null || plan.dirtyRatio >= config.minCleanableDirtyRatio)
}

/** Whether the segment's tombstones have expired. */
export function areTombstonesExpired({ cleaned }: CompactionSegment, config: CompactionConfig, nowMs: number): boolean {
  return cleaned !== null && nowMs - cleaned.atMs >= config.deleteRetentionMs
}

export interface MergeableSegment extends CompactionSegment {
  readonly baseOffset: Offset
  readonly abortedIndex: object | null
}

/** A larger segment is not rewritten just to append another. */
const MERGED_BYTES_MAX = 16 * 1024 * 1024
const OFFSET_SPAN_MAX = 2 ** 31 - 1
/** Merging delays the expiry of a record by at most this share of the retention time. */
const RETENTION_SHARE = 0.1

/**
 * Returns the runs of small, clean segments that should each become one. A segment with tombstones or abort markers waits
 * until those are removed, because every merge would begin their retention again.
 */
export function planMerges<Segment extends MergeableSegment>(
  segments: readonly Segment[],
  { segmentBytesMax, retentionMs }: Pick<LogConfig, 'segmentBytesMax' | 'retentionMs'>,
): Segment[][] {
  const periodOf = ({ newestMs }: Segment): number =>
    retentionMs < 0 ? 0 : Math.floor((newestMs ?? 0) / (retentionMs * RETENTION_SHARE))
  const runs: Segment[][] = [[]]
  let bytes = 0
  for (const segment of segments) {
    const { cleaned, abortedIndex, sizeBytes, endOffset } = segment
    const isMergeable = cleaned?.tombstoneCount === 0 && abortedIndex === null && sizeBytes > 0
    const [first = segment] = runs.at(-1)!
    bytes += sizeBytes
    const fits = bytes <= Math.min(segmentBytesMax, MERGED_BYTES_MAX) && endOffset - first.baseOffset <= OFFSET_SPAN_MAX
    if (!isMergeable || !fits || periodOf(first) !== periodOf(segment)) {
      runs.push([])
      bytes = isMergeable ? sizeBytes : 0
    }
    if (isMergeable) runs.at(-1)!.push(segment)
  }
  return runs.filter(({ length }) => length > 1)
}
