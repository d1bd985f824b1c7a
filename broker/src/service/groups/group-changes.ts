/**
 * Deletes groups, and deletes or resets their offsets, for clients that may contact any broker, such as browsers. The
 * receiving broker authorizes the caller and resolves the partitions, and the group's coordinator applies the change.
 */

import { type ErrorName, StratalogError } from '@stratalog/proto'
import { assignmentOf } from '../../coordinator/consumer-groups/assignment.ts'
import { checkOptionalGroupId } from '../../coordinator/consumer-groups/group-limits.ts'
import { checkPartition } from '../../coordinator/consumer-groups/topic-catalog.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import type { RequestContext } from '../request-context.ts'
import type { GroupAuthorizer } from '../security/group-authorizer.ts'
import type { ServiceContext } from '../service-context.ts'
import { catchUpIfTopicsUnknown } from '../topics/known-topics.ts'
import type { GroupLocator } from './group-locator.ts'
import { findTopic, topicIdToHex } from './group-topics.ts'
import type { OffsetResets, ResetTarget } from './offset-resets.ts'
import { CHANGE_GROUP, type GroupChange, type GroupChangeResult } from './peer-requests.ts'

export interface GroupChangesOptions extends ServiceContext {
  readonly locator: GroupLocator
  readonly resets: OffsetResets
  readonly authorizer: GroupAuthorizer
}

export interface SelectedTopic {
  readonly topic: string
  /** Null selects all partitions of the topic. */
  readonly partitions: readonly number[] | null
}

export interface OffsetChange {
  readonly topic: string
  readonly partition: number
  /** The committed offset before the change; null if there was none. */
  readonly fromOffset: number | null
  readonly toOffset: number | null
  /** The error that left the partition's offset unchanged. */
  readonly error: StratalogError | null
}

type PartitionsByTopic = GroupChange['partitions']

export class GroupChanges {
  readonly #options: GroupChangesOptions

  constructor(options: GroupChangesOptions) {
    this.#options = options
    options.requests.serve(CHANGE_GROUP, async (change) => {
      try {
        return await this.#apply(change)
      } finally {
        options.locator.progress.invalidate()
      }
    })
  }

  /** Errors: GROUP_ID_NOT_FOUND, GROUP_NOT_EMPTY; GROUP_AUTHORIZATION_FAILED; any error from the coordinator. */
  async delete(context: RequestContext, groupId: string): Promise<void> {
    this.#validateAndAuthorize(context, 'delete', groupId)
    await this.#forwardToCoordinator({ kind: 'delete', groupId, partitions: [], to: null, dryRun: false })
  }

  /** Errors: as {@link delete}; UNKNOWN_TOPIC_OR_PARTITION, TOPIC_AUTHORIZATION_FAILED, GROUP_SUBSCRIBED_TO_TOPIC. */
  async deleteOffsets(context: RequestContext, groupId: string, topic: SelectedTopic): Promise<void> {
    this.#validateAndAuthorize(context, 'delete', groupId)
    const partitions = await this.#resolvePartitions(context, [topic])
    const results = await this.#forwardToCoordinator({
      kind: 'delete-offsets',
      groupId,
      partitions,
      to: null,
      dryRun: false,
    })
    const failed = results.find(({ error }) => error !== null)
    if (failed !== undefined) throw this.#toOffsetChange(failed).error
  }

  /**
   * Resets the group's offsets to the target `to`. Errors: as {@link deleteOffsets}; INVALID_REQUEST.
   * @param topics null selects all partitions that have a committed offset in this group or, if `to` is another group,
   * in either group.
   */
  async reset(
    context: RequestContext,
    groupId: string,
    topics: readonly SelectedTopic[] | null,
    to: ResetTarget,
    dryRun: boolean,
  ): Promise<readonly OffsetChange[]> {
    this.#validateAndAuthorize(context, 'read', groupId)
    if (to.kind === 'group') this.#validateAndAuthorize(context, 'describe', to.groupId)
    const reset = (partitions: PartitionsByTopic) =>
      this.#forwardToCoordinator({ kind: 'reset', groupId, partitions, to, dryRun })
    if (topics !== null) {
      return (await reset(await this.#resolvePartitions(context, topics))).map((each) => this.#toOffsetChange(each))
    }
    const committed = await this.#committedPartitions(to.kind === 'group' ? [groupId, to.groupId] : [groupId])
    const { authorizer } = this.#options
    const partitions = committed.filter(([id]) => authorizer.readAuthorizationError(context, id) === null)
    const results = partitions.length === 0 ? [] : await reset(partitions)
    const deniedResults = committed.flatMap(([id, list]) => {
      const denial = authorizer.readAuthorizationError(context, id)
      const isReported = denial !== null && authorizer.isVisible(context, { topicId: Buffer.from(id, 'hex') })
      return isReported ? list.map((partition) => resultOf(id, partition, -1, -1, denial)) : []
    })
    return [...results, ...deniedResults].map((each) => this.#toOffsetChange(each))
  }

  #validateAndAuthorize(context: RequestContext, operation: 'read' | 'describe' | 'delete', groupId: string): void {
    orThrow(checkOptionalGroupId(groupId))
    this.#options.authorizer.assert(context, operation, groupId)
  }

  /** Authorizes the selected topics and resolves them to topic ids and partitions. */
  async #resolvePartitions(context: RequestContext, topics: readonly SelectedTopic[]): Promise<PartitionsByTopic> {
    const { coordinator, lookup, authorizer } = this.#options
    const named = topics.map(({ topic, partitions }) => ({ topic, topicId: new Uint8Array(), partitions }))
    authorizer.assertReadable(context, topics)
    await catchUpIfTopicsUnknown(coordinator, lookup, named)
    return named.map(({ partitions, ...name }) => {
      const topic = orThrow(findTopic(coordinator.topics, name))
      const chosen = partitions ?? Array.from({ length: topic.partitionCount }, (_, partition) => partition)
      for (const partition of chosen) orThrow(checkPartition(topic, partition))
      return [topic.topicId, [...chosen]]
    })
  }

  async #committedPartitions(groupIds: readonly string[]): Promise<PartitionsByTopic> {
    const byTopic = new Map<string, Set<number>>()
    for (const groupId of groupIds) {
      for (const { topicId, partition } of await this.#options.locator.offsetsOf(groupId)) {
        byTopic.getOrInsert(topicIdToHex(topicId), new Set()).add(partition)
      }
    }
    return Array.from(byTopic, ([topicId, partitions]) => [topicId, [...partitions]])
  }

  async #forwardToCoordinator(change: GroupChange): Promise<readonly GroupChangeResult[]> {
    const { locator, requests } = this.#options
    return await requests.send(locator.coordinatorOf(change.groupId), CHANGE_GROUP, change)
  }

  /** Applies a change on the coordinator. */
  async #apply(change: GroupChange): Promise<readonly GroupChangeResult[]> {
    const { coordinator, resets } = this.#options
    const { kind, groupId, to, dryRun } = change
    if (kind === 'delete') {
      await coordinator.run(groupId, (shard, nowMs) => shard.deleteGroup(groupId, nowMs))
      return []
    }
    if (kind === 'delete-offsets') {
      const partitions = assignmentOf(change.partitions)
      const deleted = await coordinator.run(groupId, (shard, nowMs) => shard.offsets.delete(groupId, partitions, nowMs))
      return deleted.map(({ topicId, partition, error }) => resultOf(topicId, partition, -1, -1, error))
    }
    if (to === null) throw new StratalogError('INVALID_REQUEST', 'no target is specified for the offset reset')
    const partitions = change.partitions.map(([topicId, list]) => {
      return { topic: '', topicId: Buffer.from(topicId, 'hex'), partitions: [...list] }
    })
    const results = await resets.reset({ groupId, partitions, to, dryRun }, () => null)
    return results.map(({ topicId, partition, fromOffset, toOffset, error }) =>
      resultOf(topicIdToHex(topicId), partition, fromOffset, toOffset, error),
    )
  }

  #toOffsetChange({ topicId, partition, fromOffset, toOffset, error }: GroupChangeResult): OffsetChange {
    const topic = this.#options.coordinator.topics.byId.get(topicId)?.name ?? topicId
    return {
      topic,
      partition,
      fromOffset: fromOffset < 0 ? null : fromOffset,
      toOffset: toOffset < 0 ? null : toOffset,
      error: error === null ? null : new StratalogError(error.code as ErrorName, error.text, { topic, partition }),
    }
  }
}

function resultOf(
  topicId: string,
  partition: number,
  fromOffset: number,
  toOffset: number,
  error: StratalogError | null,
): GroupChangeResult {
  const reason = error === null ? null : { code: error.code, text: error.message }
  return { topicId, partition, fromOffset, toOffset, error: reason }
}
