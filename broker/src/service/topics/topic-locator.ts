/**
 * Locates partitions and brokers for clients that are about to read or write.
 *
 * A missing topic is auto-created on first use if the client requests that and the broker's settings allow it.
 */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import { waitForCluster } from '../../cluster/cluster-wait.ts'
import type { MetadataImage, TopicImage } from '../../metadata/metadata-image.ts'
import { isCutOffStandby, roleOf } from '../../metadata/sites.ts'
import { checkTopicName, isInternalTopic } from '../../metadata/topic-name.ts'
import { current } from '../../runtime/live.ts'
import { LoopSlices } from '../../runtime/loop-slices.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import { creationPermissions } from '../../security/access-control.ts'
import type { BrokerEndpoint } from '../cluster/broker-addresses.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import { type LocatedTopic, LocatedTopics } from './located-topics.ts'
import { StandbyReaders } from './standby-readers.ts'
import type { TopicApi } from './topic-api.ts'
import { unconfirmedError, unknownTopicId } from './topic-lookup.ts'
import { authorizationErrorById } from './topic-names.ts'

/** A topic by its name, or by its id of 32 hexadecimal digits. */
export type TopicReference = { readonly name: string } | { readonly topicId: string }

/** A client's request to wait up to `maxMs` for a leader newer than `leaderEpoch`; see metadata.proto. */
export interface LeaderWait {
  readonly topic: string
  readonly partition: number
  readonly leaderEpoch: number
  readonly maxMs: number
}

export interface ClusterMembers {
  readonly clusterId: string
  /** The broker that responds. */
  readonly brokerId: number
  /** A broker that accepts admin requests. Any broker does, because it forwards them to the controller. */
  readonly controllerId: number
  readonly brokers: readonly ClusterMember[]
}

export interface ClusterMember extends BrokerEndpoint {
  readonly isUp: boolean
  readonly isStandby: boolean
  readonly hasDiskFault: boolean
}

export interface TopicLocatorOptions extends ServiceContext {
  readonly topics: TopicApi
}

/** Maximum time that a response waits for auto-created topics. A topic that takes longer appears in a retry. */
const CREATION_WAIT_MS = 2000
/** Maximum time that a response waits for a leader. */
const LEADER_WAIT_MS_MAX = 1000

export class TopicLocator {
  readonly standbyReaders: StandbyReaders
  readonly #options: TopicLocatorOptions
  readonly #located: LocatedTopics
  /** Topics that are being created, by name. */
  readonly #creating = new Map<string, Promise<void>>()

  constructor(options: TopicLocatorOptions) {
    this.#options = options
    this.#located = new LocatedTopics(options.cluster)
    this.standbyReaders = new StandbyReaders(options)
  }

  /**
   * Throws BROKER_NOT_AVAILABLE on a standby broker that reaches no broker of the active site. It knows no leader or
   * coordinator, and Kafka clients keep asking the same broker for as long as their connection is open.
   */
  assertReachesActiveSite(): void {
    const { brokerId, cluster } = this.#options
    const image = this.#options.image()
    if (!isCutOffStandby(image, brokerId, (id) => cluster.liveness().get(id)?.isUp === true)) return
    const text = `standby broker ${brokerId} cannot reach the active site ${image.sites.active}`
    throw new StratalogError('BROKER_NOT_AVAILABLE', text)
  }

  /** All brokers in this broker's metadata, sorted by id. */
  members(context: RequestContext): ClusterMembers {
    const { brokerId, cluster, addresses } = this.#options
    const liveness = cluster.liveness()
    return {
      clusterId: this.#image.clusterId ?? '',
      brokerId,
      controllerId: cluster.controllerId() ?? brokerId,
      brokers: addresses.endpoints(context).map((endpoint) => {
        const isUp = liveness.get(endpoint.brokerId)?.isUp === true
        const isStandby = roleOf(this.#image, endpoint.brokerId) !== 'active'
        return { ...endpoint, isUp, isStandby, hasDiskFault: cluster.hasDiskFault(endpoint.brokerId) }
      }),
    }
  }

  /** All topics that the caller may describe, including internal ones, sorted by name. */
  async all(context: RequestContext): Promise<LocatedTopic[]> {
    const { access, cluster } = this.#options
    await cluster.inSyncReplicas.refresh()
    const topics = [...this.#image.topicsByName.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
    const shown = topics.filter(({ name }) => access.allows(context, 'describe', 'topic', name))
    return await this.#locateAll<never>(context, shown)
  }

  /**
   * Locates topics, and returns one result per reference, in order. Per-topic errors: TOPIC_AUTHORIZATION_FAILED,
   * whether or not the topic exists; UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, INVALID_TOPIC; errors from creating
   * the topic; BROKER_NOT_AVAILABLE if this broker's metadata may be outdated.
   * @param mayCreate whether the client wants topics that do not exist to be created.
   */
  async find(
    context: RequestContext,
    references: readonly TopicReference[],
    mayCreate: boolean,
  ): Promise<(LocatedTopic | StratalogError)[]> {
    const { access, lookup, autoCreatesTopics, cluster } = this.#options
    const authorizationErrors = references.map((reference) =>
      'name' in reference ? access.authorizationError(context, 'describe', 'topic', reference.name) : null,
    )
    const allowed = references.filter((_, index) => authorizationErrors[index] === null)
    const isAnyMissing = allowed.some((reference) => this.#topic(reference) instanceof StratalogError)
    const isCurrent = !isAnyMissing || (await lookup.isCurrent())
    const failures = mayCreate && current(autoCreatesTopics) ? await this.#createMissing(context, allowed) : null
    await cluster.inSyncReplicas.refresh()
    const topics = references.map((reference, index) => {
      const authorizationError = authorizationErrors[index]!
      if (authorizationError !== null) return authorizationError
      const topic = this.#topic(reference)
      if (!(topic instanceof StratalogError)) {
        const errorById = 'name' in reference ? null : authorizationErrorById(access, context, 'describe', topic)
        return errorById ?? topic
      }
      const error = isCurrent || topic.code === 'INVALID_TOPIC' ? topic : unconfirmedError('the topic')
      return ('name' in reference ? failures?.get(reference.name) : null) ?? error
    })
    return await this.#locateAll<StratalogError>(context, topics)
  }

  /**
   * Resolves when a newer leader than the one that the client knows serves the partition, or on timeout. Resolves
   * immediately if the topic does not exist or the client may not describe it.
   */
  async waitForNewLeader(context: RequestContext, { topic, partition, leaderEpoch, maxMs }: LeaderWait): Promise<void> {
    const { access, cluster, clock } = this.#options
    const isVisible = access.allows(context, 'describe', 'topic', topic)
    const topicId = isVisible ? this.#image.topicsByName.get(topic)?.topicId : undefined
    if (topicId === undefined) return
    const hasNewLeader = (): boolean => {
      const next = cluster.servingLeaderOf(topicId, partition)
      return next.leaderId !== null && next.leaderEpoch > leaderEpoch
    }
    await waitForCluster(cluster, clock, hasNewLeader, Math.min(maxMs, LEADER_WAIT_MS_MAX))
  }

  get #image(): MetadataImage {
    return this.#options.controller().image
  }

  #topic(reference: TopicReference): TopicImage | StratalogError {
    const { topicsById, topicsByName } = this.#image
    if ('topicId' in reference) return topicsById.get(reference.topicId) ?? unknownTopicId(reference.topicId)
    const { name } = reference
    const unknown = (): StratalogError =>
      checkTopicName(name) ?? StratalogError.withoutStack('UNKNOWN_TOPIC_OR_PARTITION', undefined, { topic: name })
    return topicsByName.get(name) ?? unknown()
  }

  /** Errors are passed through. */
  async #locateAll<Other>(
    { clientId }: RequestContext,
    topics: readonly (TopicImage | (Other & StratalogError))[],
  ): Promise<(LocatedTopic | Other)[]> {
    const liveness = this.#options.cluster.liveness()
    const isUp = (brokerId: number): boolean => liveness.get(brokerId)?.isUp === true
    const slices = new LoopSlices()
    const results: (LocatedTopic | Other)[] = []
    const listsStandbys = this.standbyReaders.has(clientId)
    for (const topic of topics) {
      if (topic instanceof StratalogError) {
        results.push(topic)
        continue
      }
      const located = await this.#located.locate(topic, isUp, slices)
      results.push(listsStandbys ? this.standbyReaders.withStandbys(located, isUp) : located)
    }
    return results
  }

  /**
   * Creates the referenced topics that do not exist.
   * @param references the topics that the caller may describe.
   * @returns the creation errors, by topic name.
   */
  async #createMissing(
    context: RequestContext,
    references: readonly TopicReference[],
  ): Promise<ReadonlyMap<string, StratalogError>> {
    const failures = new Map<string, StratalogError>()
    const missing = references.flatMap((reference) => {
      if (!('name' in reference) || isInternalTopic(reference.name)) return []
      const topic = this.#topic(reference)
      return topic instanceof StratalogError && topic.code === 'UNKNOWN_TOPIC_OR_PARTITION' ? [reference.name] : []
    })
    if (missing.length === 0) return failures
    const { access, clock } = this.#options
    const { promise: timeout, resolve } = Promise.withResolvers<void>()
    const cancel = clock.schedule(CREATION_WAIT_MS, resolve)
    const creations = missing.map(async (name) => {
      try {
        // Authorize each caller, because it may join a creation that another caller started.
        orThrow(access.authorizationErrorUnlessAny(context, creationPermissions(name)))
        const create = (): Promise<void> => this.#create(context, name).finally(() => this.#creating.delete(name))
        // Concurrent callers share one request.
        await this.#creating.getOrInsertComputed(name, create)
      } catch (error) {
        if (!isStratalogError(error)) throw error
        failures.set(name, error)
      }
    })
    await Promise.race([timeout, Promise.all(creations)]).finally(cancel)
    return failures
  }

  async #create(context: RequestContext, name: string): Promise<void> {
    const { topics, logger } = this.#options
    const defaults = { partitionCount: null, replicationFactor: null, configs: {}, validateOnly: false, commandId: '' }
    try {
      const { partitions, replicationFactor } = await topics.create(context, { name, ...defaults })
      const { clientId, connection } = context
      const { clientAddress } = connection
      const fields = { topic: name, partitions: partitions.length, replicationFactor, clientId, clientAddress }
      logger.info(fields, 'automatically created a topic')
    } catch (error) {
      // Another broker or client has created the topic in the meantime.
      if (!isStratalogError(error, 'TOPIC_ALREADY_EXISTS')) throw error
    }
  }
}
