/**
 * The cluster's topics as seen by groups, with one catalog per metadata image. Catalogs are immutable and share
 * unchanged topics, so comparing two is cheap.
 */

import { StratalogError } from '@stratalog/proto'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import { sameItems } from './assignment.ts'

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
  /** Ids of the deleted topics that can be undeleted; see retained-state.ts. */
  readonly retainedIds: ReadonlySet<string>
}

export interface TopicsDelta {
  readonly before: TopicCatalog
  readonly after: TopicCatalog
  /** New topics, and topics whose name, partition count or replica racks have changed. */
  readonly changed: readonly TopicSummary[]
  /** Topics that clients may no longer read, whether or not they are retained. */
  readonly deleted: readonly TopicSummary[]
  /** Ids of the topics that were permanently deleted. */
  readonly purgedIds: readonly string[]
}

export const NO_TOPICS: TopicCatalog = { version: 0, byName: new Map(), byId: new Map(), retainedIds: new Set() }

export function topicCatalogOf(
  version: number,
  list: Iterable<TopicSummary>,
  retainedIds: Iterable<string> = [],
): TopicCatalog {
  const byName = new Map<string, TopicSummary>()
  const byId = new Map<string, TopicSummary>()
  for (const topic of list) {
    byName.set(topic.name, topic)
    byId.set(topic.topicId, topic)
  }
  return { version, byName, byId, retainedIds: new Set(retainedIds) }
}

export function topicsDelta(before: TopicCatalog, after: TopicCatalog): TopicsDelta {
  const changed: TopicSummary[] = []
  const deleted: TopicSummary[] = []
  for (const topic of after.byId.values()) {
    const former = before.byId.get(topic.topicId)
    if (former !== topic && (former?.name !== topic.name || !samePartitions(former, topic))) changed.push(topic)
  }
  // A topic that was undeleted under another name counts as deleted under its former name.
  for (const topic of before.byId.values()) if (after.byId.get(topic.topicId)?.name !== topic.name) deleted.push(topic)
  const purgedIds = [...deleted.map(({ topicId }) => topicId), ...before.retainedIds].filter((topicId) =>
    isPurged(after, topicId),
  )
  return { before, after, changed, deleted, purgedIds }
}

/** Whether the topic neither exists nor can be undeleted, as far as the catalog shows. */
export function isPurged({ byId, retainedIds }: TopicCatalog, topicId: string): boolean {
  return !byId.has(topicId) && !retainedIds.has(topicId)
}

/** Returns an error if the topic has no such partition, else null. */
export function checkPartition({ name, partitionCount }: TopicSummary, partition: number): StratalogError | null {
  if (Number.isInteger(partition) && partition >= 0 && partition < partitionCount) return null
  const text = `topic ${name} has no partition ${partition}; it has ${partitionCount}, numbered from 0`
  return StratalogError.withoutStack('UNKNOWN_TOPIC_OR_PARTITION', text, { topic: name, partition })
}

/** Whether a wildcard may match the topic. Internal topics match only patterns that contain their name. */
export function isWildcardMatchable(topic: TopicSummary): boolean {
  return !isInternalTopic(topic.name)
}

function samePartitions(left: TopicSummary, right: TopicSummary): boolean {
  if (left.partitionCount !== right.partitionCount) return false
  if (left.racks === right.racks) return true
  if (left.racks === null || right.racks === null) return false
  return left.racks.every((racks, i) => sameItems(racks, right.racks![i]!))
}
