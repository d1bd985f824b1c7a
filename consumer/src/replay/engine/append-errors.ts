/** The errors of an append whose source or options do not continue the export. */
import { StratalogError } from '@stratalog/proto'
import { partitionError } from '../errors.ts'
import type { PartitionOffsetRange, SourceTopic } from '../source.ts'
import type { ExistingExport } from './existing-export.ts'
import type { ExportPartition } from './summary.ts'

export function cannotAppend({ directory }: ExistingExport, reason: string, hint: string): StratalogError {
  const message = `cannot append to ${directory}: ${reason}`
  return new StratalogError('CHECKPOINT_MISMATCH', message, { hint, metadata: { path: directory } })
}

/** Errors: UNKNOWN_TOPIC_ID for a re-created topic; CHECKPOINT_MISMATCH if the export has none of the topics. */
export function checkTopics(existing: ExistingExport, topics: readonly Pick<SourceTopic, 'topic' | 'topicId'>[]): void {
  const exportedIds = new Map(existing.planned.partitions.map(({ topic, topicId }) => [topic, topicId]))
  if (!topics.some(({ topic }) => exportedIds.has(topic))) {
    const reason = `it is an export of ${[...exportedIds.keys()].join(', ')}, not of ${topics.map(({ topic }) => topic).join(', ')}`
    throw cannotAppend(existing, reason, "Choose another directory. To add a topic, list it with the export's topics.")
  }
  for (const { topic, topicId } of topics) {
    const exportedId = exportedIds.get(topic) ?? topicId
    if (exportedId === topicId) continue
    const message = `topic ${topic} was re-created, or belongs to another cluster: it has id ${topicId}, but ${existing.directory} is an export of id ${exportedId}`
    throw new StratalogError('UNKNOWN_TOPIC_ID', message, {
      topic,
      hint: 'Offsets of the old topic are not valid in the new one: export it to another directory.',
      metadata: { plannedTopicId: exportedId, foundTopicId: topicId },
    })
  }
}

export function deletedSinceLastRun(exported: ExportPartition, logStartOffset: number): StratalogError {
  const { topic, partition, endOffset } = exported
  const message = `offsets ${endOffset} to ${logStartOffset} of ${topic}-${partition} were deleted before they were exported`
  return partitionError('OFFSET_OUT_OF_RANGE', exported, message, {
    hint: 'Append from a backup that has them, or record the gap and continue with onDeleted "skip".',
    metadata: {
      reason: 'deleted',
      deletedFrom: String(endOffset),
      deletedEnd: String(logStartOffset),
      logStartOffset: String(logStartOffset),
    },
  })
}

export function lateRecord({ topic, partition, endOffset }: PartitionOffsetRange, offset: number): StratalogError {
  const message = `an append would stop at offset ${endOffset} of ${topic}-${partition}, which is past the end time, but the record at ${offset} is before that time`
  return partitionError('INVALID_REQUEST', { topic, partition }, message, {
    hint: "Export the period without appending, or leave such records to a later run with onOutOfRange 'clamp'.",
    metadata: { field: 'to' },
  })
}

export function sourceBehindExport(exported: ExportPartition, visibleEnd: number): StratalogError {
  const { topic, partition, endOffset } = exported
  const message = `${topic}-${partition} ends at offset ${visibleEnd} in this source, but the export already ends at ${endOffset}`
  return partitionError('OFFSET_OUT_OF_RANGE', exported, message, {
    hint: "If the source is an older copy, onOutOfRange 'clamp' leaves such partitions unchanged. If the log was truncated, export it to another directory.",
    metadata: { reason: 'beyond-end', wantedEnd: String(endOffset), visibleEnd: String(visibleEnd) },
  })
}
