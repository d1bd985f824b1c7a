/** Builds the error for an offset that is out of range, with the requested offset, the valid range and the reason. */
import { StratalogError, type TopicPartition } from '@stratalog/proto'
import type { PartitionBounds } from './partition-state.ts'

/**
 * Whether the offset is valid. Offsets between the last data record and the high watermark are valid, because a reader
 * is positioned there after it has skipped trailing control batches.
 */
export function isInRange(offset: number, bounds: PartitionBounds): boolean {
  return offset >= bounds.logStartOffset && offset <= Math.max(bounds.visibleEnd, bounds.highWatermark)
}

/** @param cause the broker's own error, if there is one. */
export function outOfRangeError(
  { topic, partition }: TopicPartition,
  requestedOffset: number,
  { logStartOffset, visibleEnd }: PartitionBounds,
  cause?: StratalogError,
): StratalogError {
  let reason = cause?.message ?? 'the log was truncated and written again since it was read'
  if (requestedOffset < logStartOffset) reason = 'those records have been deleted'
  else if (requestedOffset > visibleEnd) reason = 'nothing has been written there yet, or the log was truncated'
  const text = `offset ${requestedOffset} of ${topic}-${partition} is outside the valid range ${logStartOffset}..${visibleEnd}: ${reason}`
  const bounds = { logStartOffset: String(logStartOffset), visibleEnd: String(visibleEnd) }
  const metadata = { ...cause?.metadata, asked: String(requestedOffset), ...bounds }
  return new StratalogError('OFFSET_OUT_OF_RANGE', text, { topic, partition, cause, metadata })
}

/** The offset at which the log was truncated, if the broker's error reports a truncation below the position. */
export function truncationOffsetOf(error: StratalogError): number | null {
  return error.metadata['divergingEpoch'] === undefined ? null : offsetIn(error, 'endOffset')
}

/** The error for a position beyond the offset at which the log was truncated. */
export function truncatedError(
  { topic, partition }: TopicPartition,
  requestedOffset: number,
  truncationOffset: number,
  { logStartOffset, visibleEnd }: PartitionBounds,
  cause: StratalogError,
): StratalogError {
  const text = `${topic}-${partition} was truncated at offset ${truncationOffset}, below the position ${requestedOffset}: the records in between are lost, and new records reuse their offsets`
  const hint = `Seek to offset ${truncationOffset} to read the new records, or set onOutOfRange to continue there automatically.`
  const range = { logStartOffset: String(logStartOffset), visibleEnd: String(visibleEnd) }
  const metadata = { ...cause.metadata, asked: String(requestedOffset), ...range, reason: 'truncated' }
  return new StratalogError('OFFSET_OUT_OF_RANGE', text, { topic, partition, cause, hint, metadata })
}

/** Returns the bounds that the broker's error reports, falling back to the known ones. */
export function boundsOf(error: StratalogError, known: PartitionBounds): PartitionBounds {
  const logStartOffset = offsetIn(error, 'logStartOffset') ?? known.logStartOffset
  const visibleEnd = offsetIn(error, 'visibleEnd') ?? known.visibleEnd
  return { logStartOffset, visibleEnd, highWatermark: Math.max(known.highWatermark, visibleEnd) }
}

function offsetIn(error: StratalogError, field: string): number | null {
  const text = error.metadata[field]
  const offset = Number(text)
  return text !== undefined && Number.isSafeInteger(offset) && offset >= 0 ? offset : null
}
