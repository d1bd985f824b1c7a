/**
 * A group's offsets and queue progress in retained topics, which are deleted but can be undeleted.
 *
 * This state stays stored, but clients do not see it, and it does not decide whether the group is a consumer group or a
 * queue group.
 */
import type { Group } from './group.ts'
import { dropTopic } from './offsets.ts'
import type { PendingRecords } from './pending-records.ts'
import type { TopicCatalog, TopicsDelta } from './topic-catalog.ts'

export function withoutRetained<Item extends { readonly topicId: string }>(
  items: readonly Item[],
  { retainedIds }: TopicCatalog,
): readonly Item[] {
  return retainedIds.size === 0 ? items : items.filter(({ topicId }) => !retainedIds.has(topicId))
}

/** Whether the offsets or queue progress include a topic that is not retained. */
export function hasVisibleTopic(state: { topicIds(): Iterable<string> }, { retainedIds }: TopicCatalog): boolean {
  for (const topicId of state.topicIds()) if (!retainedIds.has(topicId)) return true
  return false
}

/** Whether the group exists only because of its state in retained topics. */
export function hasOnlyRetainedState(group: Group, topics: TopicCatalog): boolean {
  const { hasRecord, memberCount, retainedUntilMs, offsets, queues } = group
  if (hasRecord || memberCount > 0 || retainedUntilMs !== null || offsets.size + queues.size === 0) return false
  return !hasVisibleTopic(offsets, topics) && !hasVisibleTopic(queues, topics)
}

/** The ids of the topics that were retained or undeleted. */
export function retentionChanges({ before, after }: TopicsDelta): readonly string[] {
  const retained = [...after.retainedIds].filter((topicId) => before.byId.has(topicId))
  return [...retained, ...[...before.retainedIds].filter((topicId) => after.byId.has(topicId))]
}

/**
 * Writes a topic's offsets again, unchanged. Lag monitors that read the offsets topic receive these records as
 * tombstones while the topic is retained, and as commits once it is undeleted (see OffsetsTranslator).
 */
export function rewriteOffsets(pending: PendingRecords, topicId: string): void {
  for (const [partition, value] of [...pending.group.offsets.entriesOfTopic(topicId)]) {
    pending.putOffset(topicId, partition, value)
  }
}

/**
 * Drops the retained state of a group whose id has been reused for the other kind of group, because a group cannot be
 * both a consumer group and a queue group.
 */
export function dropDisplacedState(pending: PendingRecords): void {
  const { group, context } = pending
  const { offsets, queues } = group
  if (queues.size === 0 || (group.memberCount === 0 && offsets.size === 0)) return
  const displaced = hasVisibleTopic(queues, context.topics) ? offsets : queues
  for (const topicId of [...displaced.topicIds()]) {
    if (context.topics.retainedIds.has(topicId)) dropTopic(pending, topicId)
  }
}
