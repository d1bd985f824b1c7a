/**
 * Converts partition references between the client form and the group coordinator's form. Clients use a topic name or
 * a 16-byte topic id. The coordinator uses the topic id in hexadecimal.
 */
import { StratalogError } from '@stratalog/proto'
import { type Assignment, assignmentOf } from '../../coordinator/consumer-groups/assignment.ts'
import type { CommittedOffset } from '../../coordinator/consumer-groups/group-types.ts'
import {
  checkPartition,
  type TopicCatalog,
  type TopicSummary,
} from '../../coordinator/consumer-groups/topic-catalog.ts'
import { invalidField } from '../invalid-field.ts'

export interface TopicRef {
  /** Empty in a response if the topic was deleted. */
  readonly topic: string
  /** 16 bytes. May be empty in a request, to look up the topic by name. */
  readonly topicId: Uint8Array
}

export interface TopicPartitions extends TopicRef {
  readonly partitions: number[]
}

/** An assignment in the client form. It wraps the partitions in a message, so that a protobuf field can be unset. */
export interface ClientAssignment {
  readonly partitions: TopicPartitions[]
}

/** A committed offset or an error. Unknown numbers are -1. */
export interface OffsetResult extends TopicRef, Omit<CommittedOffset, 'topicId'> {}

const TOPIC_ID_BYTES = 16

/** Returns the topic, or an error: UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID or INVALID_REQUEST. */
export function findTopic(topics: TopicCatalog, { topic, topicId }: TopicRef): TopicSummary | StratalogError {
  if (topicId.length === 0) {
    const text = `there is no topic ${JSON.stringify(topic.slice(0, 300))}`
    return topics.byName.get(topic) ?? StratalogError.withoutStack('UNKNOWN_TOPIC_OR_PARTITION', text, { topic })
  }
  if (topicId.length !== TOPIC_ID_BYTES) {
    const text = `topic_id has ${topicId.length} bytes; it must have ${TOPIC_ID_BYTES}, or none`
    return invalidField('topic_id', text)
  }
  const id = topicIdToHex(topicId)
  return topics.byId.get(id) ?? StratalogError.withoutStack('UNKNOWN_TOPIC_ID', `there is no topic with the id ${id}`)
}

/** Returns the partitions that exist, and an error result for each that does not. */
export function findPartitions(
  topics: TopicCatalog,
  requested: readonly TopicPartitions[],
): { readonly found: Assignment; readonly unknown: readonly OffsetResult[] } {
  const found: Array<[string, number[]]> = []
  const unknown: OffsetResult[] = []
  for (const each of requested) {
    const topic = findTopic(topics, each)
    if (topic instanceof StratalogError) {
      unknown.push(...each.partitions.map((partition) => failedOffset(each, partition, topic)))
      continue
    }
    const topicRef = topicRefOf(topic.topicId, topics)
    const known: number[] = []
    for (const partition of each.partitions) {
      const error = checkPartition(topic, partition)
      if (error === null) known.push(partition)
      else unknown.push(failedOffset(topicRef, partition, error))
    }
    found.push([topic.topicId, known])
  }
  return { found: assignmentOf(found), unknown }
}

export function failedOffset({ topic, topicId }: TopicRef, partition: number, error: StratalogError): OffsetResult {
  return { topic, topicId, partition, offset: -1, leaderEpoch: -1, metadata: '', committedAtMs: -1, error }
}

export function offsetResult(committed: CommittedOffset, topics: TopicCatalog): OffsetResult {
  return { ...committed, ...topicRefOf(committed.topicId, topics) }
}

export function toClientAssignment(assignment: Assignment, topics: TopicCatalog): ClientAssignment {
  return {
    partitions: [...assignment].map(([id, partitions]) => ({ ...topicRefOf(id, topics), partitions: [...partitions] })),
  }
}

export function topicRefOf(topicId: string, topics: TopicCatalog): TopicRef {
  return { topic: topics.byId.get(topicId)?.name ?? '', topicId: Buffer.from(topicId, 'hex') }
}

/** Converts a topic id to the coordinator's form: 32 hexadecimal digits. */
export function topicIdToHex(topicId: Uint8Array): string {
  return Buffer.from(topicId.buffer, topicId.byteOffset, topicId.byteLength).toString('hex')
}
