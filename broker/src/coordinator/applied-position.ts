/**
 * Tracks how much of a coordinator partition's log is applied to the store, and where its last checkpoint is.
 *
 * A checkpoint is a copy of all live records between a begin mark and an end mark. A replica that has applied the end
 * mark needs nothing before the begin mark. A checkpoint without an end mark (its leader failed) is ignored.
 */
import { invariant } from '@stratalog/proto'
import { OFFSETS_SEGMENT_MS } from '../metadata/offsets-topic.ts'
import type { CheckpointMark, CoordinatorRecord } from './consumer-groups/group-records.ts'

export interface AppliedPosition {
  /** The offset up to which the log is applied (exclusive). The property name is part of the stored JSON. */
  readonly foldedEnd: number
  /** Bytes of log applied since the last complete checkpoint, or since the start of the log. */
  readonly bytesSinceCheckpoint: number
  /** The checkpoint in progress: its begin mark is applied, but its end mark is not. */
  readonly begun: { readonly checkpointId: number; readonly offset: number } | null
  /** The start offset of the last complete checkpoint. The log below it is no longer needed. */
  readonly neededFrom: number
  /**
   * Set while the log or the store's files may contain a delayed job that was removed or enqueued. A checkpoint is then
   * due at `dueMs`, and again until one has begun at `lastDueMs` or later. Absent in a row of release 0.5.0.
   */
  readonly erasure?: { readonly dueMs: number; readonly lastDueMs: number } | null
}

export function positionAfterRemoval(position: AppliedPosition, nowMs: number): AppliedPosition {
  const lastDueMs = nowMs + OFFSETS_SEGMENT_MS
  return { ...position, erasure: { dueMs: position.erasure?.dueMs ?? lastDueMs, lastDueMs } }
}

/** Returns the position before any record is applied. */
export function initialAppliedPosition(logStartOffset: number): AppliedPosition {
  return { foldedEnd: logStartOffset, bytesSinceCheckpoint: 0, begun: null, neededFrom: logStartOffset, erasure: null }
}

/** Whether the record marks the beginning or end of a checkpoint. Such marks are not part of the group state. */
export function isCheckpointMark(record: CoordinatorRecord): record is CheckpointMark {
  return record.type === 'checkpoint-begin' || record.type === 'checkpoint-end'
}

/**
 * Returns the position after a checkpoint mark.
 * @param offset a batch boundary at or below the mark.
 */
export function positionAfterMark(
  position: AppliedPosition,
  { type, checkpointId }: CheckpointMark,
  offset: number,
): AppliedPosition {
  if (type === 'checkpoint-begin') return { ...position, begun: { checkpointId, offset } }
  if (position.begun?.checkpointId !== checkpointId) return position
  const next = { ...position, bytesSinceCheckpoint: 0, begun: null, neededFrom: position.begun.offset }
  // A checkpoint's id is the time at which it began.
  if (!position.erasure || checkpointId < position.erasure.dueMs) return next
  const { lastDueMs } = position.erasure
  return { ...next, erasure: checkpointId >= lastDueMs ? null : { dueMs: lastDueMs, lastDueMs } }
}

export function positionAfterBatch(position: AppliedPosition, endOffset: number, sizeBytes: number): AppliedPosition {
  invariant(endOffset > position.foldedEnd, 'batches must be applied in log order')
  return { ...position, foldedEnd: endOffset, bytesSinceCheckpoint: position.bytesSinceCheckpoint + sizeBytes }
}

export function encodeAppliedPosition(position: AppliedPosition): Buffer {
  return Buffer.from(JSON.stringify({ version: 1, ...position }))
}

/** Returns null for a row of another version, in which case the log is replayed from its start. */
export function decodeAppliedPosition(row: Buffer): AppliedPosition | null {
  const { version, ...position } = JSON.parse(row.toString()) as AppliedPosition & { version: number }
  return version === 1 ? position : null
}
