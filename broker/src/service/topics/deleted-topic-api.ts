/** Lists, undeletes and purges deleted topics during their grace period. Any broker serves these requests. */

import { joinFirst, StratalogError } from '@stratalog/proto'
import { waitForCluster } from '../../cluster/cluster-wait.ts'
import { checkRestorable, newestFirst } from '../../controller/retained-topics.ts'
import type { RetainedTopic, TopicImage } from '../../metadata/metadata-image.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import { creationPermissions } from '../../security/access-control.ts'
import { checkOptionalTopicId } from '../invalid-field.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import { userOf } from '../user-of.ts'
import { LEADERS_TIMEOUT_MS, type TopicApi, type TopicDescription } from './topic-api.ts'

export interface DeletedTopicDescription {
  readonly name: string
  readonly topicId: Buffer
  readonly partitionCount: number
  /** In ms since 1970. */
  readonly deletedAtMs: number
  /** The end of the grace period, in ms since 1970. Lack of disk space can end it earlier. */
  readonly expiresAtMs: number
  /** The brokers that no longer have their replicas. Undeleting the topic rebuilds those from the others. */
  readonly lostBrokerIds: readonly number[]
}

/** Identifies a deleted topic. */
export interface DeletedTopicRequest {
  /** The name that the topic had when it was deleted. */
  readonly name: string
  /** 16 bytes. May be empty if only one deleted topic has this name. */
  readonly topicId: Uint8Array
  readonly validateOnly: boolean
  /** An idempotency key from clients that may retry; empty = none. */
  readonly commandId: string
}

export interface UndeleteTopic extends DeletedTopicRequest {
  /** The name to restore the topic under; empty = its former name. */
  readonly newName: string
}

export interface DeletedTopicApiOptions extends ServiceContext {
  readonly topics: Pick<TopicApi, 'describeImage'>
  readonly awaitDelayedJobs: (formerName: string, topicId: string) => Promise<void>
  readonly renameOwnGroup: (formerName: string, topic: TopicImage) => Promise<void>
}

/** Maximum number of topic ids listed in an error. */
const LISTED_COUNT_MAX = 5

export class DeletedTopicApi {
  readonly #options: DeletedTopicApiOptions

  constructor(options: DeletedTopicApiOptions) {
    this.#options = options
  }

  /** Lists the deleted topics that the caller may describe and that can be undeleted, the most recent first. */
  async list(context: RequestContext): Promise<DeletedTopicDescription[]> {
    const { access, controller, lookup } = this.#options
    await lookup.catchUp()
    return newestFirst(controller().image)
      .filter((retained) => checkRestorable(retained) === null)
      .filter(({ topic }) => access.allows(context, 'describe', 'topic', topic.name))
      .map(describeRetained)
  }

  /**
   * Restores a deleted topic with its id, records, settings and group state. Responds once its partitions have leaders.
   *
   * Requires the permissions to delete the former name and to create the new one. A different name also requires Read
   * on the former one, because other ACLs apply to the records afterwards.
   * Errors: as for {@link purge}; TOPIC_ALREADY_EXISTS, INVALID_TOPIC, QUORUM_WOULD_BE_LOST.
   */
  async undelete(context: RequestContext, request: UndeleteTopic): Promise<TopicDescription> {
    const { access, controller, cluster, quotas, deadLetterAccess, topics } = this.#options
    const { validateOnly, commandId } = request
    const name = request.newName === '' ? request.name : request.newName
    access.assert(context, 'delete', 'topic', request.name)
    if (name !== request.name) access.assert(context, 'read', 'topic', request.name)
    orThrow(access.authorizationErrorUnlessAny(context, creationPermissions(name)))
    await this.#options.lookup.catchUp()
    const restored = controller().image.topicsByName.get(name)
    if (restored !== undefined && restored.topicId === this.#topicIdOfRetry(request)) {
      await this.#options.renameOwnGroup(request.name, restored)
      return topics.describeImage(context, restored)
    }
    const { topicId, partitions, configs } = this.#find(request).topic
    deadLetterAccess.assertConfigurable(context, name, configs)
    const formerEpochs = partitions.map(({ partition }) => cluster.leaderOf(topicId, partition).leaderEpoch)
    const topic = await quotas.meterPartitionChange(context, validateOnly ? 0 : partitions.length, () =>
      controller().changeAs(userOf(context), () => controller().undeleteTopic(topicId, name, validateOnly, commandId)),
    )
    if (!validateOnly) {
      await this.#options.renameOwnGroup(request.name, topic)
      await this.#waitForNewLeaders(topic, formerEpochs)
      await this.#options.awaitDelayedJobs(request.name, topicId)
    }
    return topics.describeImage(context, topic)
  }

  /**
   * Permanently deletes a deleted topic. A topic that now has the same name is not affected.
   * Errors: TOPIC_AUTHORIZATION_FAILED, UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID; INVALID_REQUEST if several
   * deleted topics match.
   */
  async purge(context: RequestContext, request: DeletedTopicRequest): Promise<{ readonly topicId: Buffer }> {
    const { access, controller, lookup } = this.#options
    const { name, validateOnly, commandId } = request
    access.assert(context, 'delete', 'topic', name)
    await lookup.catchUp()
    const purgedId = this.#topicIdOfRetry(request)
    if (purgedId !== null) return { topicId: Buffer.from(purgedId, 'hex') }
    const { topicId } = this.#find(request).topic
    await controller().changeAs(userOf(context), () => controller().purgeTopic({ topicId }, validateOnly, commandId))
    return { topicId: Buffer.from(topicId, 'hex') }
  }

  /** If the request repeats one that has taken effect, returns the id of its topic, which is no longer retained. */
  #topicIdOfRetry({ commandId }: DeletedTopicRequest): string | null {
    const { commands, retainedTopics } = this.#options.controller().image
    const topicId = commands.get(commandId)?.result['topicId']
    return typeof topicId === 'string' && !retainedTopics.has(topicId) ? topicId : null
  }

  #find({ name, topicId }: DeletedTopicRequest): RetainedTopic {
    orThrow(checkOptionalTopicId(topicId))
    const id = Buffer.from(topicId).toString('hex')
    const matches = newestFirst(this.#options.controller().image).filter(
      ({ topic }) => topic.name === name && (id === '' || topic.topicId === id),
    )
    if (matches.length > 1) throw ambiguousNameError(name, matches)
    if (matches[0] !== undefined) return matches[0]
    const text = `there is no deleted topic ${JSON.stringify(name.slice(0, 300))}${id === '' ? '' : ` with id ${id}`}`
    const hint = 'See `stratalog topic list --deleted`. A topic that was deleted permanently needs a backup.'
    throw new StratalogError(id === '' ? 'UNKNOWN_TOPIC_OR_PARTITION' : 'UNKNOWN_TOPIC_ID', text, { topic: name, hint })
  }

  /** The leaders from before the deletion are still known, so this waits for higher epochs. */
  async #waitForNewLeaders({ topicId }: TopicImage, formerEpochs: readonly number[]): Promise<void> {
    const { cluster, clock } = this.#options
    const hasNewLeader = (formerEpoch: number, partition: number): boolean => {
      const { leaderId, leaderEpoch } = cluster.leaderOf(topicId, partition)
      return leaderId !== null && leaderEpoch > formerEpoch
    }
    await waitForCluster(cluster, clock, () => formerEpochs.every(hasNewLeader), LEADERS_TIMEOUT_MS)
  }
}

function describeRetained({ topic, deletedAtMs, expiresAtMs, lostBrokerIds }: RetainedTopic): DeletedTopicDescription {
  return {
    name: topic.name,
    topicId: Buffer.from(topic.topicId, 'hex'),
    partitionCount: topic.partitions.length,
    deletedAtMs,
    expiresAtMs,
    lostBrokerIds,
  }
}

function ambiguousNameError(name: string, matches: readonly RetainedTopic[]): StratalogError {
  const listed = matches.map(
    ({ topic, deletedAtMs }) => `${topic.topicId} (deleted ${new Date(deletedAtMs).toISOString()})`,
  )
  const text = `${matches.length} deleted topics are named ${name}: ${joinFirst(listed, LISTED_COUNT_MAX)}`
  const hint = 'Specify the topic id (--id).'
  return new StratalogError('INVALID_REQUEST', text, { topic: name, hint, metadata: { field: 'topic_id' } })
}
