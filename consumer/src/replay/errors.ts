/**
 * The errors of a replay. Each names the partition and, where known, the range, file and position.
 *
 * A replay first makes a *plan* of the offsets to read, divided into *splits*: offset ranges of one partition each.
 */
import {
  type ErrorName,
  joinFirst,
  StratalogError,
  type StratalogErrorOptions,
  type TopicPartition,
} from '@stratalog/proto'
import type { OffsetRange } from './gap.ts'
import type { ReplaySplit } from './manifest.ts'

/** INVALID_REQUEST: an option is invalid. Metadata: `field`, the option's name. */
export function invalidField(field: string, message: string): StratalogError {
  return new StratalogError('INVALID_REQUEST', message, { metadata: { field } })
}

export function partitionError(
  code: ErrorName,
  { topic, partition }: TopicPartition,
  message: string,
  options: StratalogErrorOptions = {},
): StratalogError {
  return new StratalogError(code, message, { topic, partition, ...options })
}

/**
 * OFFSET_OUT_OF_RANGE: planned records have been deleted. Metadata: `deletedFrom` and `deletedEnd` (exclusive), the
 * deleted range; `logStartOffset`, the current start of the log.
 */
export function rangeDeleted(split: ReplaySplit, fromOffset: number, logStartOffset: number): StratalogError {
  const { topic, partition, startOffset, endOffset } = split
  const deletedEnd = Math.min(logStartOffset, endOffset)
  const remainderText = deletedEnd < endOffset ? `${deletedEnd} to ${endOffset} are left` : 'no records of it remain'
  const message =
    `offsets ${fromOffset} to ${deletedEnd} of ${topic}-${partition} were deleted since the replay was planned ` +
    `(the log begins at ${logStartOffset}); of the split ${startOffset} to ${endOffset}, ${remainderText}`
  return partitionError('OFFSET_OUT_OF_RANGE', split, message, {
    hint: 'Retention or an administrator removed them. Plan again, or read the remaining records with onDeleted "skip".',
    metadata: {
      reason: 'deleted',
      deletedFrom: String(fromOffset),
      deletedEnd: String(deletedEnd),
      logStartOffset: String(logStartOffset),
    },
  })
}

/** UNKNOWN_TOPIC_ID: the topic was deleted and created again after the replay was planned. */
export function topicRecreated(
  planned: TopicPartition & { readonly topicId: string },
  foundId: string,
): StratalogError {
  const { topic, topicId } = planned
  const message = `topic ${topic} was deleted and created again: it has id ${foundId}, but the plan is for id ${topicId}`
  return partitionError('UNKNOWN_TOPIC_ID', planned, message, {
    hint: 'Offsets of the old topic are not valid in the new one: plan again.',
    metadata: { plannedTopicId: topicId, foundTopicId: foundId },
  })
}

/** CORRUPT_MESSAGE. Metadata: `offset`, and `file` and `position` unless the batch came from a cluster. */
export function batchCorrupt(
  topicPartition: TopicPartition,
  offset: number,
  reason: string,
  file: { readonly path: string; readonly position: number } | null,
  cause?: unknown,
): StratalogError {
  const where = file === null ? '' : `, in ${file.path} at byte ${file.position}`
  const message = `the batch at offset ${offset} of ${topicPartition.topic}-${topicPartition.partition} is corrupt: ${reason}${where}`
  return partitionError('CORRUPT_MESSAGE', topicPartition, message, {
    cause,
    hint: 'Read it from another replica, or skip it with skipCorrupt, which reports the skipped offsets.',
    metadata: {
      offset: String(offset),
      reason,
      ...(file === null ? {} : { file: file.path, position: String(file.position) }),
    },
  })
}

const LISTED_RANGES_MAX = 5

/**
 * CORRUPT_MESSAGE: segment files that the directory's checkpoints list are missing. Metadata: `offset`, the first
 * missing offset.
 *
 * @param partitions at least one, each with a missing range.
 */
export function filesMissing(
  partitions: readonly (TopicPartition & { readonly missing: readonly OffsetRange[] })[],
): StratalogError {
  const ranges = partitions.flatMap(({ topic, partition, missing }) =>
    missing.map((range) => `${topic}-${partition} ${range.startOffset} to ${range.endOffset}`),
  )
  const message = `segment files are missing from the directory: offsets of ${joinFirst(ranges, LISTED_RANGES_MAX)}`
  const first = partitions[0]!
  return partitionError('CORRUPT_MESSAGE', first, message, {
    hint:
      'Its checkpoints list these files: copy the directory again, or read another replica. skipCorrupt reads what is ' +
      'left and reports the rest.',
    metadata: { reason: 'missing', offset: String(first.missing[0]!.startOffset) },
  })
}

/** OFFSET_OUT_OF_RANGE: the log that is being read ends before the planned end offset. */
export function sourceEndsEarly(
  topicPartition: TopicPartition,
  wantedEnd: number,
  readableEnd: number,
  hint = 'The source is older than the plan: read from another replica, or plan from this one.',
): StratalogError {
  const name = `${topicPartition.topic}-${topicPartition.partition}`
  const message = `${name} was requested up to offset ${wantedEnd}, but its known committed end is ${readableEnd}`
  return partitionError('OFFSET_OUT_OF_RANGE', topicPartition, message, {
    hint,
    metadata: { reason: 'beyond-end', wantedEnd: String(wantedEnd), visibleEnd: String(readableEnd) },
  })
}

const PLAN_AGAIN_HINT = 'Plan again, and discard the output of the old plan.'

/** OFFSET_OUT_OF_RANGE: the batch at the start of a split has another leader epoch than in the plan. */
export function logRewritten(split: ReplaySplit, foundEpoch: number): StratalogError {
  const { topic, partition, startOffset, leaderEpoch } = split
  const message =
    `offset ${startOffset} of ${topic}-${partition} was written by the leader of epoch ${foundEpoch}; the plan expects ` +
    `epoch ${leaderEpoch}: the log was truncated and written again, or this is another log`
  const metadata = { reason: 'rewritten', plannedEpoch: String(leaderEpoch), foundEpoch: String(foundEpoch) }
  return partitionError('OFFSET_OUT_OF_RANGE', split, message, { hint: PLAN_AGAIN_HINT, metadata })
}

/** OFFSET_OUT_OF_RANGE: a batch in the planned range was written by a leader that was elected after the plan. */
export function writtenAfterPlan(split: ReplaySplit, offset: number, foundEpoch: number): StratalogError {
  const { topic, partition, leaderEpochMax } = split
  const message =
    `offset ${offset} of ${topic}-${partition} was written by the leader of epoch ${foundEpoch}; the plan was made in ` +
    `epoch ${leaderEpochMax}: the log was truncated and written again, or this is another log`
  const metadata = { reason: 'rewritten', plannedEpoch: String(leaderEpochMax), foundEpoch: String(foundEpoch) }
  return partitionError('OFFSET_OUT_OF_RANGE', split, message, { hint: PLAN_AGAIN_HINT, metadata })
}

/** OFFSET_OUT_OF_RANGE: the log was truncated below the reader's position. */
export function logTruncated(split: ReplaySplit, position: number, cause: StratalogError): StratalogError {
  const name = `${split.topic}-${split.partition}`
  const message = `${name} was truncated below offset ${position}, up to which it was read: ${cause.message}`
  const metadata = { ...cause.metadata, reason: 'rewritten' }
  return partitionError('OFFSET_OUT_OF_RANGE', split, message, { cause, hint: PLAN_AGAIN_HINT, metadata })
}

/** OFFSET_OUT_OF_RANGE: the log no longer has the records that were read from it. Metadata: `offset`. */
export function logDiverged(topicPartition: TopicPartition, offset: number): StratalogError {
  const name = `${topicPartition.topic}-${topicPartition.partition}`
  const message = `the log of ${name} differs at offset ${offset} from what was read earlier: it has lost records and reused their offsets`
  return partitionError('OFFSET_OUT_OF_RANGE', topicPartition, message, {
    hint: 'This follows a recovery or the restore of a snapshot. Keep the output, which may be the only copy of the lost records, and start again in another place.',
    metadata: { reason: 'rewritten', offset: String(offset) },
  })
}

export function lostDeletions(source: TopicPartition, endOffset: number): StratalogError {
  const message = `${source.topic}-${source.partition} has lost records before offset ${endOffset} that may have replaced or deleted a copied value`
  return partitionError('OFFSET_OUT_OF_RANGE', source, message, {
    hint: 'Read from a backup that has them, or accept that old values may be current with onDeleted "skip".',
  })
}
