/**
 * Authorizes group requests, including the topics that they refer to by name or by id.
 *
 * Unauthorized topics are rejected before their existence is checked.
 */
import { StratalogError } from '@stratalog/proto'
import type { GroupCoordinator } from '../../coordinator/group-host/group-coordinator.ts'
import { type AccessControl, CLUSTER } from '../../security/access-control.ts'
import {
  failedOffset,
  findTopic,
  hexOf,
  type OffsetResult,
  type TopicName,
  type TopicPartitions,
} from '../groups/group-topics.ts'
import type { RequestContext } from '../request-context.ts'
import { awaitTopics } from '../topics/known-topics.ts'
import type { TopicLookup } from '../topics/topic-lookup.ts'
import { authorizationErrorById } from '../topics/topic-names.ts'

export interface GroupAuthorizerOptions {
  readonly access: AccessControl
  readonly coordinator: Pick<GroupCoordinator, 'topics'>
  readonly lookup: TopicLookup
}

export interface TopicsByAuthorization<Named> {
  readonly allowed: readonly Named[]
  readonly refused: ReadonlyMap<Named, StratalogError>
}

export class GroupAuthorizer {
  readonly #options: GroupAuthorizerOptions

  constructor(options: GroupAuthorizerOptions) {
    this.#options = options
  }

  /** Errors: GROUP_AUTHORIZATION_FAILED. */
  assert(context: RequestContext, operation: 'read' | 'describe' | 'delete', groupId: string): void {
    this.#options.access.assert(context, operation, 'group', groupId)
  }

  /** Filters a list of groups. A caller with Describe on the cluster sees all of them. */
  filterVisible<Group extends { readonly groupId: string }>(
    context: RequestContext,
    groups: readonly Group[],
  ): readonly Group[] {
    const { access } = this.#options
    if (access.allows(context, 'describe', 'cluster', CLUSTER)) return groups
    return groups.filter(({ groupId }) => access.allows(context, 'describe', 'group', groupId))
  }

  /**
   * Separates allowed from denied topics. Waits for the metadata if an allowed topic is unknown, because another broker
   * may have just created it.
   */
  async splitByAuthorization<Named extends TopicName>(
    context: RequestContext,
    operation: 'read' | 'describe',
    named: readonly Named[],
  ): Promise<TopicsByAuthorization<Named>> {
    const { access, coordinator, lookup } = this.#options
    const shouldAwait = ({ topic, topicId }: TopicName): boolean =>
      topicId.length > 0 || access.allows(context, operation, 'topic', topic)
    await awaitTopics(coordinator, lookup, access.isEnabled ? named.filter(shouldAwait) : named)
    const refused = new Map<Named, StratalogError>()
    if (!access.isEnabled) return { allowed: named, refused }
    const errorsByTopic = new Map<string, StratalogError | null>()
    for (const each of named) {
      const key = each.topicId.length > 0 ? hexOf(each.topicId) : `name ${each.topic}`
      const error = errorsByTopic.has(key)
        ? errorsByTopic.get(key)!
        : this.#authorizationError(context, operation, each)
      errorsByTopic.set(key, error)
      if (error !== null) refused.set(each, error)
    }
    return { allowed: named.filter((each) => !refused.has(each)), refused }
  }

  /** Returns an error if the caller may not read a topic for which a group has offsets; otherwise null. */
  readAuthorizationError(context: RequestContext, topicId: string): StratalogError | null {
    const { access, coordinator } = this.#options
    const name = coordinator.topics.byId.get(topicId)?.name
    return name === undefined ? null : access.authorizationError(context, 'read', 'topic', name)
  }

  /** Whether the caller may see the topic. True for a deleted topic, which has no name to hide. */
  isVisible(context: RequestContext, { topicId }: Pick<TopicName, 'topicId'>): boolean {
    const { access, coordinator } = this.#options
    if (!access.isEnforced) return true
    const name = coordinator.topics.byId.get(hexOf(topicId))?.name
    return name === undefined || access.allows(context, 'describe', 'topic', name)
  }

  /** A group is described with all of its topics, or not at all. Errors: TOPIC_AUTHORIZATION_FAILED. */
  assertVisible(context: RequestContext, groupId: string, topics: readonly Pick<TopicName, 'topicId'>[]): void {
    if (topics.every((topic) => this.isVisible(context, topic))) return
    const text = `group ${groupId} reads topics that the user is not authorized to describe`
    throw new StratalogError('TOPIC_AUTHORIZATION_FAILED', text)
  }

  /** Errors: TOPIC_AUTHORIZATION_FAILED for any of the names. */
  assertSubscribable(context: RequestContext, names: readonly string[]): void {
    for (const name of names) this.#options.access.assert(context, 'describe', 'topic', name)
  }

  /** Errors: TOPIC_AUTHORIZATION_FAILED for any of the topics. */
  assertReadable(context: RequestContext, topics: readonly Pick<TopicName, 'topic'>[]): void {
    for (const { topic } of topics) this.#options.access.assert(context, 'read', 'topic', topic)
  }

  #authorizationError(
    context: RequestContext,
    operation: 'read' | 'describe',
    named: TopicName,
  ): StratalogError | null {
    const { access, coordinator } = this.#options
    if (named.topicId.length === 0) return access.authorizationError(context, operation, 'topic', named.topic)
    const topic = findTopic(coordinator.topics, named)
    return topic instanceof StratalogError ? null : authorizationErrorById(access, context, operation, topic)
  }
}

export function refusedOffsets(refused: ReadonlyMap<TopicPartitions, StratalogError>): OffsetResult[] {
  return [...refused].flatMap(([topic, error]) =>
    topic.partitions.map((partition) => failedOffset(topic, partition, error)),
  )
}
