/**
 * The cluster's topics as seen by groups, with one catalog per metadata image. Catalogs are immutable and share
 * unchanged topics, so comparing two is cheap.
 */
import { StratalogError } from '@stratalog/proto'
import { isInternalTopic } from '../../metadata/topic-name.ts'

export interface TopicSummary {
  readonly name: string
  /** 32 lower-case hexadecimal digits. A topic that is re-created with the same name gets a new id. */
  readonly topicId: string
  readonly partitionCount: number
  /** The racks that have a replica, indexed by partition; null when no broker has a rack. */
  readonly racks: readonly (readonly string[])[] | null
}

/** All topics that clients may read. */
export interface TopicCatalog {
  /** The metadata log offset that the catalog reflects. A higher version is newer. */
  readonly version: number
  readonly byName: ReadonlyMap<string, TopicSummary>
  readonly byId: ReadonlyMap<string, TopicSummary>
}

export interface TopicsDelta {
  readonly before: TopicCatalog
  readonly after: TopicCatalog
  /** New topics, and topics whose partition count or replica racks have changed. */
  readonly changed: readonly TopicSummary[]
  readonly deleted: readonly TopicSummary[]
}

export const NO_TOPICS: TopicCatalog = { version: 0, byName: new Map(), byId: new Map() }

export function topicCatalogOf(version: number, list: Iterable<TopicSummary>): TopicCatalog {
  const byName = new Map<string, TopicSummary>()
  const byId = new Map<string, TopicSummary>()
  for (const topic of list) {
    byName.set(topic.name, topic)
    byId.set(topic.topicId, topic)
  }
  return { version, byName, byId }
}

export function topicsDelta(before: TopicCatalog, after: TopicCatalog): TopicsDelta {
  const changed: TopicSummary[] = []
  const deleted: TopicSummary[] = []
  for (const topic of after.byId.values()) {
    const former = before.byId.get(topic.topicId)
    if (former !== topic && (former === undefined || !samePartitions(former, topic))) changed.push(topic)
  }
  for (const topic of before.byId.values()) if (!after.byId.has(topic.topicId)) deleted.push(topic)
  return { before, after, changed, deleted }
}

/** Returns an error if the topic has no such partition, else null. */
export function checkPartition({ name, partitionCount }: TopicSummary, partition: number): StratalogError | null {
  if (Number.isInteger(partition) && partition >= 0 && partition < partitionCount) return null
  const text = `topic ${name} has no partition ${partition}; it has ${partitionCount}, numbered from 0`
  return new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', text, { topic: name, partition })
}

/** Whether a wildcard may match the topic. Internal topics match only patterns that contain their name. */
export function isWildcardMatchable(topic: TopicSummary): boolean {
  return !isInternalTopic(topic.name)
}

function samePartitions(left: TopicSummary, right: TopicSummary): boolean {
  if (left.partitionCount !== right.partitionCount) return false
  if (left.racks === right.racks) return true
  if (left.racks === null || right.racks === null) return false
  return left.racks.every((racks, i) => sameRacks(racks, right.racks![i]!))
}

function sameRacks(left: readonly string[], right: readonly string[]): boolean {
  return left.length === right.length && left.every((rack, i) => rack === right[i])
}
