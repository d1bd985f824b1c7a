/**
 * Authorizes group requests, including the topics that they refer to by name or by id.
 *
 * Authorization for a topic is checked before its existence.
 */

import { StratalogError } from '@stratalog/proto'
import { CLUSTER } from '../../security/access-control.ts'
import {
  failedOffset,
  findTopic,
  type OffsetResult,
  type TopicPartitions,
  type TopicRef,
  topicIdToHex,
} from '../groups/group-topics.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import { catchUpIfTopicsUnknown } from '../topics/known-topics.ts'
import { authorizationErrorById } from '../topics/topic-names.ts'

export interface TopicsByAuthorization<Topic> {
  readonly allowed: readonly Topic[]
  readonly denied: ReadonlyMap<Topic, StratalogError>
}

export class GroupAuthorizer {
  readonly #broker: ServiceContext

  constructor(broker: ServiceContext) {
    this.#broker = broker
  }

  /** Errors: GROUP_AUTHORIZATION_FAILED. */
  assert(context: RequestContext, operation: 'read' | 'describe' | 'delete', groupId: string): void {
    this.#broker.access.assert(context, operation, 'group', groupId)
  }

  /** Filters a list of groups. A caller with Describe on the cluster sees all of them. */
  filterVisible<Group extends { readonly groupId: string }>(
    context: RequestContext,
    groups: readonly Group[],
  ): readonly Group[] {
    const { access } = this.#broker
    if (access.allows(context, 'describe', 'cluster', CLUSTER)) return groups
    return groups.filter(({ groupId }) => access.allows(context, 'describe', 'group', groupId))
  }

  /**
   * Separates allowed from denied topics. Waits for the metadata if an allowed topic is unknown, because another broker
   * may have just created it.
   */
  async splitByAuthorization<Topic extends TopicRef>(
    context: RequestContext,
    operation: 'read' | 'describe',
    topics: readonly Topic[],
  ): Promise<TopicsByAuthorization<Topic>> {
    const { access, coordinator, lookup } = this.#broker
    const shouldAwait = ({ topic, topicId }: TopicRef): boolean =>
      topicId.length > 0 || access.allows(context, operation, 'topic', topic)
    await catchUpIfTopicsUnknown(coordinator, lookup, access.isEnabled ? topics.filter(shouldAwait) : topics)
    const denied = new Map<Topic, StratalogError>()
    if (!access.isEnabled) return { allowed: topics, denied }
    const errorsByTopic = new Map<string, StratalogError | null>()
    for (const each of topics) {
      const key = each.topicId.length > 0 ? topicIdToHex(each.topicId) : `name ${each.topic}`
      const error = errorsByTopic.getOrInsertComputed(key, () => this.#authorizationError(context, operation, each))
      if (error !== null) denied.set(each, error)
    }
    return { allowed: topics.filter((each) => !denied.has(each)), denied }
  }

  /** Returns an error if the caller may not read the topic with this id; null if it may, or if the id is unknown. */
  readAuthorizationError(context: RequestContext, topicId: string): StratalogError | null {
    const { access, coordinator } = this.#broker
    const name = coordinator.topics.byId.get(topicId)?.name
    return name === undefined ? null : access.authorizationError(context, 'read', 'topic', name)
  }

  /** Whether the caller may see the topic. True for a deleted topic, which has no name to hide. */
  isVisible(context: RequestContext, { topicId }: Pick<TopicRef, 'topicId'>): boolean {
    const { access, coordinator } = this.#broker
    if (!access.isEnforced) return true
    const name = coordinator.topics.byId.get(topicIdToHex(topicId))?.name
    return name === undefined || access.allows(context, 'describe', 'topic', name)
  }

  /**
   * Throws TOPIC_AUTHORIZATION_FAILED unless the caller may see all of the group's topics. A group is never described
   * with some of its topics omitted.
   */
  assertVisible(context: RequestContext, groupId: string, topics: readonly Pick<TopicRef, 'topicId'>[]): void {
    if (topics.every((topic) => this.isVisible(context, topic))) return
    const text = `group ${groupId} reads topics that the user is not authorized to describe`
    throw new StratalogError('TOPIC_AUTHORIZATION_FAILED', text)
  }

  /** Throws TOPIC_AUTHORIZATION_FAILED unless the caller may describe all of the named topics. */
  assertSubscribable(context: RequestContext, names: readonly string[]): void {
    for (const name of names) this.#broker.access.assert(context, 'describe', 'topic', name)
  }

  /** Throws TOPIC_AUTHORIZATION_FAILED unless the caller may read all of the topics. */
  assertReadable(context: RequestContext, topics: readonly Pick<TopicRef, 'topic'>[]): void {
    for (const { topic } of topics) this.#broker.access.assert(context, 'read', 'topic', topic)
  }

  #authorizationError(context: RequestContext, operation: 'read' | 'describe', named: TopicRef): StratalogError | null {
    const { access, coordinator } = this.#broker
    if (named.topicId.length === 0) return access.authorizationError(context, operation, 'topic', named.topic)
    const topic = findTopic(coordinator.topics, named)
    return topic instanceof StratalogError ? null : authorizationErrorById(access, context, operation, topic)
  }
}

export function deniedOffsetResults(denied: ReadonlyMap<TopicPartitions, StratalogError>): OffsetResult[] {
  return [...denied].flatMap(([topic, error]) =>
    topic.partitions.map((partition) => failedOffset(topic, partition, error)),
  )
}
