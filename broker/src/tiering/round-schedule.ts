/** Decides when a partition's leader runs a round. An idle partition never does. */
import { type HistoryPolicy, isExpired, type Pointer } from '@stratalog/bucket'
import type { CompactedLog } from '../partition/replica-history.ts'

export interface RoundInputs extends Pick<HistoryPolicy, 'mode' | 'retentionMs' | 'retentionBytes'> {
  /** In ms since 1970. */
  readonly nowMs: number
  /** The time by which objects expire. Default: `nowMs`. */
  readonly expiryTimeMs?: number
  readonly pointer: Pointer | null
  /** The committed bytes that are not uploaded yet, and how long the oldest of them has waited. */
  readonly pendingBytes: number
  readonly pendingAgeMs: number
  readonly uploadIntervalMs: number
  /** Whether local retention or compaction waits for an upload. */
  readonly isTrimBlocked: boolean
  readonly isRewriteDue: boolean
  /** Whether the last round could not copy a borrowed object. */
  readonly isCopyStalled: boolean
  readonly isDiskShort: boolean
  /** The offset below which the history must drop its records, apart from retention. */
  readonly deletedEnd: number
  /** A lower bound of the bytes on disk beyond the pointer's end. */
  readonly localBytes: number
  /** The time from which a sweep is due, in ms since 1970; null if none is. */
  readonly sweepDueMs: number | null
  /** The time since the last round began; infinite before the first. */
  readonly sinceLastRoundMs: number
}

export interface RoundLimits {
  readonly objectBytesMax: number
  /** The minimum time between two rounds, unless the second is urgent. */
  readonly intervalMs: number
}

/** A backlog of this many objects makes a round urgent. One suffices if the disk is short. */
const URGENT_OBJECT_COUNT = 4
/** How long a mirror may keep records that compaction has removed. */
const MIRROR_LAG_MS_MAX = 7 * 24 * 3_600_000
/** A mirror is rewritten once it has this many objects, plus twice those that its size requires. */
const SPARE_OBJECT_COUNT = 64

export function isRoundDue(inputs: RoundInputs, { objectBytesMax, intervalMs }: RoundLimits): boolean {
  const { mode, pointer, pendingBytes, nowMs } = inputs
  if (mode === 'copy') {
    const urgentObjectCount = inputs.isTrimBlocked && inputs.isDiskShort ? 1 : URGENT_OBJECT_COUNT
    const isOverdue = pendingBytes > 0 && inputs.pendingAgeMs >= inputs.uploadIntervalMs
    if (isOverdue || pendingBytes >= urgentObjectCount * objectBytesMax) return true
  }
  if (pointer?.isBorrowing && (!inputs.isCopyStalled || inputs.sinceLastRoundMs >= intervalMs)) return true
  if (mode === 'delete' && pointer !== null && pointer.endOffset > 0) return true
  if (inputs.sinceLastRoundMs < intervalMs) return false
  if (mode === 'copy' && (pendingBytes >= objectBytesMax || inputs.isTrimBlocked || inputs.isRewriteDue)) return true
  if (inputs.sweepDueMs !== null && nowMs >= inputs.sweepDueMs) return true
  if (pointer === null || pointer.oldest === null) return false
  return (
    inputs.deletedEnd > pointer.startOffset ||
    isExpired(pointer.oldest, pointer.bytes + inputs.localBytes, inputs, inputs.expiryTimeMs ?? nowMs)
  )
}

/** Decides whether the leader of a compacted partition uploads its whole log again. */
export function isRewriteDue(
  pointer: Pointer | null,
  log: CompactedLog,
  nowMs: number,
  { objectBytesMax }: RoundLimits,
): boolean {
  // The log was compacted while uploads were off, so it may lack tombstones that the mirror needs.
  if (log.cleanedEnd > (pointer?.endOffset ?? 0)) return true
  if (pointer?.mirror === undefined || pointer.objectCount === 0) return false
  const { rewrittenAtMs } = pointer.mirror
  return (
    pointer.bytes > 2 * log.bytes ||
    pointer.objectCount > SPARE_OBJECT_COUNT + (2 * log.bytes) / objectBytesMax ||
    log.compactedAtMs.some((atMs) => atMs > rewrittenAtMs && nowMs - atMs >= MIRROR_LAG_MS_MAX)
  )
}
