/** Catches up on metadata if a request names unknown topics, because another broker may just have created them. */
import { StratalogError } from '@stratalog/proto'
import type { GroupCoordinator } from '../../coordinator/group-host/group-coordinator.ts'
import { findTopic, type TopicName } from '../groups/group-topics.ts'
import type { TopicLookup } from './topic-lookup.ts'

export async function awaitTopics(
  coordinator: Pick<GroupCoordinator, 'topics'>,
  lookup: TopicLookup,
  named: readonly TopicName[],
): Promise<void> {
  const isUnknown = (name: TopicName): boolean => {
    const topic = findTopic(coordinator.topics, name)
    return topic instanceof StratalogError && topic.code !== 'INVALID_REQUEST'
  }
  if (named.some(isUnknown)) await lookup.catchUp()
}
