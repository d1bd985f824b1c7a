/** Calculates how close retention is to deleting a record. It mirrors log/retention.ts, and has no side effects. */
import type { Pointer } from '@stratalog/bucket'
import type { SegmentInfo } from '../../log/partition-log.ts'
import type { RetentionLimits } from '../../log/retention.ts'

export interface RetainedLog {
  readonly logStartOffset: number
  /** Oldest first. */
  readonly segments: readonly Pick<SegmentInfo, 'baseOffset' | 'endOffset' | 'sizeBytes' | 'newestMs'>[]
  /** The history in the bucket; null if there is none. */
  readonly pointer: Pick<Pointer, 'startOffset' | 'endOffset' | 'bytes' | 'oldest'> | null
}

export interface RetentionRisk {
  /** The greater of the shares of the two limits that are used up, from 0 to 1. */
  readonly retentionRisk: number
  /** Null if there is no time limit. */
  readonly retentionLeftMs: number | null
}

/** The segment or object with which a record is deleted. */
interface DeletionUnit {
  readonly newestMs: number
  /** The size of the log after it. */
  readonly laterBytes: number
}

export const NO_RISK: RetentionRisk = { retentionRisk: 0, retentionLeftMs: null }

/** @param offset of a committed record. Below the log start, the record is already deleted. */
export function retentionRiskAt(
  log: RetainedLog,
  offset: number,
  { retentionMs, retentionBytes }: RetentionLimits,
  nowMs: number,
): RetentionRisk {
  if (offset < log.logStartOffset) return { retentionRisk: 1, retentionLeftMs: 0 }
  const { newestMs, laterBytes } = unitOf(log, offset, nowMs)
  const ageMs = Math.max(0, nowMs - newestMs)
  const shareOf = (used: number, limit: number): number => (limit < 0 ? 0 : Math.min(1, used / Math.max(1, limit)))
  return {
    retentionRisk: Math.max(shareOf(ageMs, retentionMs), shareOf(laterBytes, retentionBytes)),
    retentionLeftMs: retentionMs < 0 ? null : Math.max(0, Math.round(retentionMs - ageMs)),
  }
}

function unitOf({ segments, pointer }: RetainedLog, offset: number, nowMs: number): DeletionUnit {
  const bytesFrom = (start: number): number =>
    segments.reduce((sum, { baseOffset, sizeBytes }) => (baseOffset >= start ? sum + sizeBytes : sum), 0)
  const segment = segments.find(({ endOffset }) => endOffset > offset)
  const segmentMs = segment?.newestMs ?? nowMs
  const oldest = pointer?.oldest ?? null
  const localStart = segments[0]?.baseOffset ?? 0
  if (pointer === null || oldest === null || offset >= localStart) {
    return { newestMs: segmentMs, laterBytes: bytesFrom(segment?.endOffset ?? Number.POSITIVE_INFINITY) }
  }
  // Only the oldest object is known without a request to the bucket. The later ones are interpolated by offset.
  const share = (end: number): number => Math.max(0, offset - oldest.endOffset) / Math.max(1, end - oldest.endOffset)
  const remoteBytes = (pointer.bytes - oldest.bytes) * Math.max(0, 1 - share(pointer.endOffset))
  return {
    newestMs: oldest.newestMs + (segmentMs - oldest.newestMs) * share(segment?.endOffset ?? localStart),
    laterBytes: remoteBytes + bytesFrom(pointer.endOffset),
  }
}
