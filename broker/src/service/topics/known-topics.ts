/**
 * Brings this broker's metadata up to date if a request refers to unknown topics, because they may just have been
 * created through another broker.
 */
import { StratalogError } from '@stratalog/proto'
import type { GroupCoordinator } from '../../coordinator/group-host/group-coordinator.ts'
import { findTopic, type TopicRef } from '../groups/group-topics.ts'
import type { TopicLookup } from './topic-lookup.ts'

export async function catchUpIfTopicsUnknown(
  coordinator: Pick<GroupCoordinator, 'topics'>,
  lookup: TopicLookup,
  requestedTopics: readonly TopicRef[],
): Promise<void> {
  const isUnknown = (name: TopicRef): boolean => {
    const topic = findTopic(coordinator.topics, name)
    return topic instanceof StratalogError && topic.code !== 'INVALID_REQUEST'
  }
  if (requestedTopics.some(isUnknown)) await lookup.catchUp()
}
