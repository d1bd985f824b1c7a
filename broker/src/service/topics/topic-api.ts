/** Creates, alters, deletes and describes topics. Any broker serves these requests for all topics. */

import { fallbackOn, isStratalogError, StratalogError } from '@stratalog/proto'
import type { BrokerLiveness, PartitionLeader } from '../../cluster/cluster-types.ts'
import { waitForCluster } from '../../cluster/cluster-wait.ts'
import { isCompacted } from '../../config/partition-config.ts'
import {
  describeTopicConfig,
  normalizeTopicConfigs,
  resolveTopicConfig,
  type TopicConfigEntry,
} from '../../config/topic-config.ts'
import { type Assignments, findTopic } from '../../controller/commands.ts'
import { defaultReplicaCount } from '../../controller/intent.ts'
import { movedKeysError } from '../../controller/topic-decisions.ts'
import type { PartitionImage, TopicImage } from '../../metadata/metadata-image.ts'
import type { GracePeriod } from '../../metadata/metadata-records.ts'
import { wantedReplicaCountOf } from '../../metadata/recovery-state.ts'
import { roleOf } from '../../metadata/sites.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import type { TopicOrigin } from '../../metadata/topic-origin.ts'
import type { Partition } from '../../partition/partition.ts'
import { current } from '../../runtime/live.ts'
import { withoutExcessRepetitions } from '../../runtime/repeated-entries.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import { creationPermissions } from '../../security/access-control.ts'
import type { BrokerEndpoint, LeaderEndpoint } from '../cluster/broker-addresses.ts'
import { checkOptionalTopicId } from '../invalid-field.ts'
import type { RequestContext } from '../request-context.ts'
import { TopicAuthorizer } from '../security/topic-authorizer.ts'
import type { ServiceContext } from '../service-context.ts'
import { assertTableLocationAllowed } from '../tables/location-check.ts'
import { userOf } from '../user-of.ts'
import { assertBucketUsable } from './remote-storage-check.ts'
import { unconfirmedError } from './topic-lookup.ts'
import { authorizationErrorById } from './topic-names.ts'

export interface CreateTopic {
  readonly name: string
  /** Null = the broker's default, or derived from `assignments`. */
  readonly partitionCount: number | null
  /** Null = the broker's default, or derived from `assignments`. */
  readonly replicationFactor: number | null
  readonly configs: Readonly<Record<string, string>>
  /** The replicas of each partition. If omitted, the controller places them. */
  readonly assignments?: Assignments
  /** Set for a fork. */
  readonly origin?: TopicOrigin
  readonly validateOnly: boolean
  /** An idempotency key from clients that may retry; empty = none. */
  readonly commandId: string
}

export interface AddPartitions extends Pick<CreateTopic, 'name' | 'validateOnly' | 'commandId'> {
  /** The new total. */
  readonly partitionCount: number
  /** Replica assignments for the new partitions. */
  readonly assignments?: Assignments
  /** Whether a compacted topic, or one with an upsert table, is accepted, as in Kafka. Default false. */
  readonly mayMoveKeys?: boolean
}

export interface AlterTopicConfig extends Pick<CreateTopic, 'name' | 'validateOnly' | 'commandId'> {
  readonly set: Readonly<Record<string, string>>
  /** Keys that go back to the broker's default. */
  readonly unset: readonly string[]
}

export interface DeleteTopic extends Pick<CreateTopic, 'name' | 'validateOnly' | 'commandId'> {
  /** The expected topic id (16 bytes), or empty. Protects a topic that was re-created with the same name. */
  readonly topicId: Uint8Array
  /** Whether to delete the topic without a grace period, so that it cannot be undeleted. Default false. */
  readonly permanent?: boolean
  /** Whether the deletion is permanent if no more topics can be retained. Kafka's request cannot choose that. */
  readonly isRetentionOptional?: boolean
}

export interface TopicDeletion {
  readonly topicId: Buffer
  /** When the grace period for undeleting the topic ends, in ms since 1970; null if the deletion is permanent. */
  readonly expiresAtMs: number | null
}

export interface ChangeReplicationFactor extends Pick<CreateTopic, 'name' | 'validateOnly'> {
  readonly replicationFactor: number
  readonly commandId?: string
}

export interface TopicFilter {
  /** Whether the broker must confirm that its metadata is current. Default: only for a topic that it does not know. */
  readonly wantsCurrent?: boolean
  /** Names; empty = all topics. */
  readonly topics: readonly string[]
  /** Whether internal topics are included when `topics` is empty. */
  readonly includeInternal: boolean
  /** The partitions to describe; empty = all. */
  readonly partitions?: readonly number[]
}

export interface TopicDescription {
  readonly name: string
  readonly topicId: Buffer
  /** The error that prevented describing the topic. If it is set, the other fields are empty. */
  readonly error: StratalogError | null
  readonly partitions: readonly PartitionDescription[]
  /** The topic's own overrides. A caller without DescribeConfigs sees only `max.message.bytes`. */
  readonly configs: Record<string, string>
  /** The number of replicas of partition 0. Other partitions may have a different number. */
  readonly replicationFactor: number
  /**
   * The number of replicas that partition 0 should have. Present only if it differs from `replicationFactor`: during a
   * move, or after a recovery until the lost replicas are replaced.
   */
  readonly wantedReplicationFactor?: number
  /** Present if nobody has chosen the replication factor, so that it follows the cluster's size. */
  readonly hasDefaultReplicationFactor?: boolean
  readonly internal: boolean
}

/** A partition. Offsets are -1 and sizes 0 when this broker holds no replica. */
export interface PartitionDescription {
  readonly partition: number
  readonly leader: LeaderEndpoint
  /** The brokers that hold a replica, preferred leader first. */
  readonly replicas: number[]
  readonly liveReplicas: number[]
  /** The target replicas of the move in progress; empty if there is none. */
  readonly targetReplicas: number[]
  /** Absent if the partition has no standby replicas. */
  readonly liveStandbys?: number[]
  /** The reason why no broker serves the partition; otherwise null. */
  readonly error: StratalogError | null
  readonly logStartOffset: number
  /** The end of the data records that consumers can read (exclusive). */
  readonly visibleEnd: number
  readonly highWatermark: number
  readonly logBytes: number
  readonly segmentCount: number
}

export interface TopicsDescription {
  readonly topics: readonly TopicDescription[]
  readonly brokers: BrokerEndpoint[]
  /** Present if this broker is in the standby site. */
  readonly isStandby?: true
  readonly clusterId: string
  readonly metadataOffset: number
}

/** The setting that is visible without DescribeConfigs, because producers need the batch size limit. */
const PUBLIC_CONFIG = 'max.message.bytes'
/** Maximum time that a response waits for the leaders of new partitions; longer than an election takes. */
export const LEADERS_TIMEOUT_MS = 5000
const LEADERSHIP_CHECK_INTERVAL_MS = 1000
/**
 * Watchers are notified at most once per (partition count / this value) ms. This keeps the work of describing all
 * partitions for one watcher below a tenth of the broker's time.
 */
const PARTITIONS_NOTIFIED_PER_MS = 40

export class TopicApi {
  readonly #broker: ServiceContext
  readonly #watchers = new Set<() => void>()
  #stopWatching: ReadonlyArray<() => void> = []
  #isNotificationScheduled = false
  #lastLeadershipHash = 0
  /** When watchers were last notified, as `Clock.monotonicMs`. */
  #notifiedMs = Number.NEGATIVE_INFINITY

  constructor(broker: ServiceContext) {
    this.#broker = broker
  }

  /** Creates a topic. Responds once its partitions have leaders, so that the client can write through any broker. */
  async create(context: RequestContext, request: CreateTopic): Promise<TopicDescription> {
    const { controller, access, defaultPartitionCount, quotas } = this.#broker
    const { name, assignments, origin, validateOnly, commandId } = request
    orThrow(access.authorizationErrorUnlessAny(context, creationPermissions(name)))
    const replicationFactor =
      request.replicationFactor ?? assignments?.[0]?.length ?? this.#configuredReplicationFactor()
    const command = {
      name,
      partitionCount: request.partitionCount ?? assignments?.length ?? current(defaultPartitionCount),
      replicationFactor,
      configs: normalizeTopicConfigs(request.configs),
      assignments,
      ...(origin && { origin }),
    }
    this.#broker.deadLetterAccess.assertConfigurable(context, name, command.configs)
    await assertTableLocationAllowed(this.#broker, context, name, 'create', command.configs)
    await assertBucketUsable(this.#broker.tiering, this.#broker.brokerId, new Map(), command.configs)
    const newPartitionCount = validateOnly ? 0 : command.partitionCount
    const create = (): Promise<TopicImage> =>
      this.#changeAsUser(context, () => controller().createTopic(command, validateOnly, commandId))
    const topic = await quotas.meterPartitionChange(context, newPartitionCount, create)
    if (!validateOnly) await this.#waitForLeaders(topic)
    return this.describeImage(context, topic)
  }

  /** Creates a topic for the broker's own use, unless it exists. Errors: controller errors. */
  async ensure(name: string, partitionCount: number, configs: ReadonlyMap<string, string>): Promise<void> {
    const replicationFactor = this.#configuredReplicationFactor()
    const command = { name, partitionCount, replicationFactor, configs }
    const created = await this.#broker.controller().createTopic(command).catch(fallbackOn('TOPIC_ALREADY_EXISTS', null))
    if (created !== null) await this.#waitForLeaders(created)
  }

  async addPartitions(context: RequestContext, request: AddPartitions): Promise<TopicDescription> {
    const { name, partitionCount, validateOnly, commandId, assignments } = request
    const { controller, access, quotas } = this.#broker
    access.assert(context, 'alter', 'topic', name)
    if (!request.mayMoveKeys && !isInternalTopic(name)) await this.#assertKeepsKeys(request)
    const newPartitionCount = validateOnly ? 0 : Math.max(0, partitionCount - this.#partitionCount(name))
    const add = (): Promise<TopicImage> =>
      this.#changeAsUser(context, () =>
        controller().addPartitions(name, partitionCount, validateOnly, commandId, assignments),
      )
    const topic = await quotas.meterPartitionChange(context, newPartitionCount, add)
    if (!validateOnly) await this.#waitForLeaders(topic)
    return this.describeImage(context, topic)
  }

  /**
   * Deletes a topic by name. Unless the deletion is permanent, DeletedTopicApi can undo it during the grace period.
   * Errors: UNKNOWN_TOPIC_ID if the topic now has a different id; TOPIC_AUTHORIZATION_FAILED,
   * UNKNOWN_TOPIC_OR_PARTITION.
   */
  async delete(context: RequestContext, request: DeleteTopic): Promise<TopicDeletion> {
    const { quotas } = this.#broker
    const { name, validateOnly } = request
    await this.#assertDeletable(context, name)
    const expectedId = expectedTopicIdOf(request)
    const remove = (): Promise<TopicDeletion> => this.#sendDeletion(context, request, expectedId)
    return await quotas.meterPartitionChange(context, validateOnly ? 0 : this.#partitionCount(name), remove)
  }

  /**
   * Deletes a topic by id.
   * Errors: UNKNOWN_TOPIC_ID; TOPIC_AUTHORIZATION_FAILED, which includes the name if the caller may describe the topic.
   * @param topicId 32 hexadecimal digits.
   */
  async deleteById(context: RequestContext, topicId: string): Promise<{ readonly name: string }> {
    const { access, lookup, quotas } = this.#broker
    const { name, partitions } = await lookup.topicOfId(topicId)
    if (access.allows(context, 'describe', 'topic', name)) access.assert(context, 'delete', 'topic', name)
    orThrow(authorizationErrorById(access, context, 'delete', { name, topicId }))
    const remove = () =>
      this.#sendDeletion(context, { name, commandId: '', validateOnly: false, isRetentionOptional: true }, topicId)
    await quotas.meterPartitionChange(context, partitions.length, remove)
    return { name }
  }

  /** The name of the topic with this id, as far as this broker knows it. */
  nameOf(topicId: string): string | undefined {
    return this.#broker.controller().image.topicsById.get(topicId)?.name
  }

  /** @param expectedId 32 hexadecimal digits; undefined = any id. */
  async #sendDeletion(
    context: RequestContext,
    { name, commandId, validateOnly, permanent = false, isRetentionOptional }: Omit<DeleteTopic, 'topicId'>,
    expectedId: string | undefined,
  ): Promise<TopicDeletion> {
    const controller = this.#broker.controller()
    const gracePeriod = permanent ? null : this.#gracePeriod()
    const { topicId, expiresAtMs } = await this.#changeAsUser(context, async () => {
      try {
        if (gracePeriod !== null)
          return await controller.retainTopic({ name, topicId: expectedId, ...gracePeriod }, validateOnly, commandId)
      } catch (error) {
        if (!isRetentionOptional || !isStratalogError(error) || error.metadata['reason'] !== 'RETAINED_LIMIT')
          throw error
      }
      return { ...(await controller.deleteTopic(name, commandId, expectedId, validateOnly)), expiresAtMs: null }
    })
    return { topicId: Buffer.from(topicId, 'hex'), expiresAtMs }
  }

  /** The grace period of a topic that is deleted now; null if the setting allows none. */
  #gracePeriod(): GracePeriod | null {
    const { clock, deletedTopicRetentionMs } = this.#broker
    const retentionMs = current(deletedTopicRetentionMs)
    if (retentionMs === 0) return null
    const deletedAtMs = Math.floor(clock.nowMs())
    return { deletedAtMs, expiresAtMs: deletedAtMs + retentionMs }
  }

  /**
   * Starts the moves that give every partition this number of replicas, and responds without waiting for them. Like any
   * move, it requires Alter on the cluster.
   * Errors: UNKNOWN_TOPIC_OR_PARTITION, INVALID_REPLICATION_FACTOR, REASSIGNMENT_IN_PROGRESS.
   */
  async changeReplicationFactor(context: RequestContext, request: ChangeReplicationFactor): Promise<TopicDescription> {
    const { name, replicationFactor, validateOnly } = request
    const { controller, access } = this.#broker
    access.assertOnCluster(context, 'alter')
    access.assert(context, 'describe', 'topic', name)
    const change = () => controller().changeReplicationFactor(name, replicationFactor, validateOnly, request.commandId)
    return this.describeImage(context, await this.#changeAsUser(context, change))
  }

  async alterConfig(context: RequestContext, request: AlterTopicConfig): Promise<TopicDescription> {
    const { name, validateOnly, commandId } = request
    const { access, lookup } = this.#broker
    access.assert(context, 'alter-configs', 'topic', name)
    const { configs } = await lookup.topic(name)
    const command = { name, set: normalizeTopicConfigs(request.set), unset: request.unset }
    this.#broker.deadLetterAccess.assertConfigurable(context, name, command.set)
    await assertTableLocationAllowed(this.#broker, context, name, 'alter', command.set)
    await assertBucketUsable(this.#broker.tiering, this.#broker.brokerId, configs, command.set)
    const { controller } = this.#broker
    const alter = () => controller().alterTopicConfig(command, validateOnly, commandId)
    const topic = await this.#changeAsUser(context, alter)
    const description = this.describeImage(context, topic)
    return access.allows(context, 'describe', 'topic', name) ? description : { ...description, partitions: [] }
  }

  async describeConfig(context: RequestContext, name: string): Promise<readonly TopicConfigEntry[]> {
    this.#broker.access.assert(context, 'describe-configs', 'topic', name)
    const { configs } = await this.#broker.lookup.topic(name)
    return describeTopicConfig(configs, this.#broker.topicDefaults)
  }

  async describe(context: RequestContext, filter: TopicFilter): Promise<TopicsDescription> {
    const { controller, lookup, access, cluster } = this.#broker
    // A broker applies no metadata that it cannot store, so its list could be of any age.
    if (filter.topics.length === 0 && cluster.diskFault !== null) await lookup.catchUp()
    const isMissing = (name: string): boolean =>
      !controller().image.topicsByName.has(name) && access.allows(context, 'describe', 'topic', name)
    const isCurrent = filter.wantsCurrent || filter.topics.some(isMissing) ? await lookup.isCurrent() : true
    const described = this.#describeFromLocalMetadata(context, filter, new TopicAuthorizer(access, context, 'describe'))
    if (isCurrent) return described
    if (filter.wantsCurrent) throw unconfirmedError('a later partition')
    if (filter.topics.every(isMissing)) throw unconfirmedError(`topic ${filter.topics[0]}`)
    const topics = described.topics.map((topic) =>
      isMissing(topic.name) ? failedDescription(topic.name, unconfirmedError(`topic ${topic.name}`)) : topic,
    )
    return { ...described, topics }
  }

  /**
   * Prepares for describing the same topics repeatedly; see {@link watch}.
   * @returns a function that describes the topics from this broker's current metadata. It returns the filter's topics
   * in order or, if the filter names none, all topics sorted by name.
   */
  createDescriber(context: RequestContext, filter: TopicFilter): () => TopicsDescription {
    const authorizer = new TopicAuthorizer(this.#broker.access, context, 'describe')
    return () => this.#describeFromLocalMetadata(context, filter, authorizer)
  }

  #describeFromLocalMetadata(
    context: RequestContext,
    { topics: names, includeInternal, partitions = [] }: TopicFilter,
    authorizer: TopicAuthorizer,
  ): TopicsDescription {
    const { controller, addresses, access } = this.#broker
    const { image } = controller()
    const isShown = (name: string): boolean =>
      (includeInternal || !isInternalTopic(name)) && access.allows(context, 'describe', 'topic', name)
    const all = (): readonly string[] => [...image.topicsByName.keys()].filter(isShown).sort()
    const wanted = partitions.length === 0 ? null : new Set(partitions)
    const describe = (name: string): TopicDescription => {
      const topic = findTopic(image, name)
      return topic instanceof StratalogError
        ? failedDescription(name, topic)
        : this.describeImage(context, topic, wanted)
    }
    return {
      topics:
        names.length === 0
          ? all().map(describe)
          : withoutExcessRepetitions(names).map(({ entry: name }) => {
              const authorizationError = authorizer.authorizationError(name)
              return authorizationError === null ? describe(name) : failedDescription(name, authorizationError)
            }),
      brokers: addresses.endpoints(context),
      ...(roleOf(image, this.#broker.brokerId) !== 'active' && { isStandby: true }),
      clusterId: image.clusterId ?? '',
      metadataOffset: image.metadataOffset,
    }
  }

  /**
   * Calls `onChange` after topics or leaders change, at most once per event loop turn. In a cluster with thousands of
   * partitions the calls are less frequent, because each description is expensive.
   * @returns a function that stops watching.
   */
  watch(onChange: () => void): () => void {
    if (this.#watchers.size === 0) {
      const { controller, cluster, registry, clock } = this.#broker
      const notify = (): void => this.#notify()
      this.#stopWatching = [
        ...[controller(), cluster, registry].map((source) => source.onChange(notify)),
        clock.every(LEADERSHIP_CHECK_INTERVAL_MS, () => this.#checkLeadership()),
      ]
    }
    this.#watchers.add(onChange)
    return () => {
      if (this.#watchers.delete(onChange) && this.#watchers.size === 0) for (const stop of this.#stopWatching) stop()
    }
  }

  #notify(): void {
    if (this.#isNotificationScheduled) return
    this.#isNotificationScheduled = true
    const { clock } = this.#broker
    const notify = (): void => {
      this.#isNotificationScheduled = false
      this.#notifiedMs = clock.monotonicMs()
      for (const onChange of this.#watchers) onChange()
    }
    const waitMs = this.#notifiedMs + this.#notificationPauseMs() - clock.monotonicMs()
    if (waitMs < 1) setImmediate(notify)
    else clock.schedule(waitMs, notify)
  }

  #notificationPauseMs(): number {
    let count = 0
    for (const { partitions } of this.#broker.controller().image.topicsById.values()) count += partitions.length
    return count / PARTITIONS_NOTIFIED_PER_MS
  }

  /**
   * Polls for leader changes. A partition emits the same event for a leader change as for every commit, so listening to
   * that event would slow commits.
   */
  #checkLeadership(): void {
    let leadershipHash = 0
    for (const partition of this.#broker.registry.all()) {
      const { leaderId, leaderEpoch } = partition.inspection
      const isServing = partition.isServing ? 1 : 0
      for (const value of [leaderId ?? -1, leaderEpoch, isServing])
        leadershipHash = (Math.imul(leadershipHash, 31) + value) | 0
    }
    if (leadershipHash !== this.#lastLeadershipHash) this.#notify()
    this.#lastLeadershipHash = leadershipHash
  }

  #changeAsUser<Result>(context: RequestContext, change: () => Promise<Result>): Promise<Result> {
    return this.#broker.controller().changeAs(userOf(context), change)
  }

  /** The partition count in this broker's metadata; 0 for an unknown topic. */
  /** A key's last record would stay in its old partition, and be current again once the new one has lost its records. */
  async #assertKeepsKeys({ name, partitionCount }: AddPartitions): Promise<void> {
    const { configs, partitions } = await this.#broker.lookup.topic(name)
    if (partitionCount <= partitions.length) return
    const config = resolveTopicConfig(configs, this.#broker.topicDefaults)
    if (isCompacted(config)) throw movedKeysError(name, `cleanup.policy=${config.cleanupPolicy}`, partitionCount)
    if (config.tableMode === 'upsert') throw movedKeysError(name, 'table.mode=upsert', partitionCount)
  }

  #partitionCount(name: string): number {
    return this.#broker.controller().image.topicsByName.get(name)?.partitions.length ?? 0
  }

  async #waitForLeaders({ topicId, partitions }: TopicImage): Promise<void> {
    const { cluster, clock } = this.#broker
    let ledCount = 0
    // `haveLeaders` is called on every cluster change. It resumes at the first partition that had no leader.
    const haveLeaders = (): boolean => {
      const isLed = ({ partition }: PartitionImage): boolean => cluster.leaderOf(topicId, partition).leaderId !== null
      while (ledCount < partitions.length && isLed(partitions[ledCount]!)) ledCount++
      return ledCount === partitions.length
    }
    await waitForCluster(cluster, clock, haveLeaders, LEADERS_TIMEOUT_MS)
  }

  /** The replication factor of a topic that is created without one. */
  defaultReplicationFactor(): number {
    return this.#configuredReplicationFactor() ?? defaultReplicaCount(this.#broker.controller().image)
  }

  /** Null if the factor follows the cluster's size. */
  #configuredReplicationFactor(): number | null {
    return current(this.#broker.defaultReplicationFactor) || null
  }

  /** Throws unless the caller may delete the topic. Only a caller with Describe learns whether the topic exists. */
  async #assertDeletable(context: RequestContext, name: string): Promise<void> {
    const { access, lookup } = this.#broker
    const authorizationError = access.authorizationError(context, 'delete', 'topic', name)
    if (!access.allows(context, 'describe', 'topic', name)) {
      throw authorizationError ?? access.authorizationError(context, 'describe', 'topic', name)!
    }
    if (authorizationError === null) return
    await lookup.topic(name)
    throw authorizationError
  }

  /**
   * Describes a topic as it is in `topic`. The caller must have authorized the request.
   * @param wanted the partitions to describe; null = all.
   */
  describeImage(
    context: RequestContext,
    topic: TopicImage,
    wanted: ReadonlySet<number> | null = null,
  ): TopicDescription {
    const { name, topicId, partitions, configs } = topic
    const described = wanted === null ? partitions : partitions.filter(({ partition }) => wanted.has(partition))
    const { cluster, access } = this.#broker
    const liveness = cluster.liveness()
    const mayDescribeConfigs = access.allows(context, 'describe-configs', 'topic', name)
    const [first] = partitions
    const replicationFactor = first?.replicas.length ?? 0
    const wantedReplicationFactor = first === undefined ? 0 : wantedReplicaCountOf(first)
    return {
      name,
      topicId: Buffer.from(topicId, 'hex'),
      error: null,
      partitions: described.map((partition) => this.#describePartition(context, topic, partition, liveness)),
      configs: Object.fromEntries(mayDescribeConfigs ? configs : [...configs].filter(([key]) => key === PUBLIC_CONFIG)),
      replicationFactor,
      ...(wantedReplicationFactor === replicationFactor ? {} : { wantedReplicationFactor }),
      ...(first?.replicationFactor === 0 && { hasDefaultReplicationFactor: true }),
      internal: isInternalTopic(name),
    }
  }

  #describePartition(
    context: RequestContext,
    topic: TopicImage,
    image: PartitionImage,
    liveness: ReadonlyMap<number, BrokerLiveness>,
  ): PartitionDescription {
    const { cluster, registry, addresses } = this.#broker
    const { partition } = image
    const leader = cluster.brokerToContact(topic.topicId, image)
    const replicas = image.replicas.map(({ brokerId }) => brokerId)
    const replica = registry.get(topic.name, partition)
    const isUp = (brokerId: number): boolean => liveness.get(brokerId)?.isUp === true
    return {
      partition,
      leader: addresses.leader(context, leader),
      replicas,
      liveReplicas: replicas.filter(isUp),
      ...(image.standbys && { liveStandbys: image.standbys.map(({ brokerId }) => brokerId).filter(isUp) }),
      targetReplicas: (image.target ?? []).map(({ brokerId }) => brokerId),
      error: this.#servingError(leader, replica),
      ...(replica instanceof StratalogError ? NO_LOG : describeLog(replica)),
    }
  }

  /** Why this broker cannot serve the partition, or null. Always null while another broker leads the partition. */
  #servingError({ leaderId }: PartitionLeader, replica: Partition | StratalogError): StratalogError | null {
    const { brokerId, errors } = this.#broker
    if (leaderId !== null && leaderId !== brokerId) return null
    if (replica instanceof StratalogError) return errors.of(replica)
    if (replica.inspection.isDormant) return null
    const state = replica.state()
    return state.kind === 'serving' ? null : errors.of(state.error)
  }
}

function expectedTopicIdOf({ topicId }: DeleteTopic): string | undefined {
  orThrow(checkOptionalTopicId(topicId))
  return topicId.length === 0 ? undefined : Buffer.from(topicId).toString('hex')
}

type LogDescription = Pick<
  PartitionDescription,
  'logStartOffset' | 'visibleEnd' | 'highWatermark' | 'logBytes' | 'segmentCount'
>

const NO_LOG: LogDescription = { logStartOffset: -1, visibleEnd: -1, highWatermark: -1, logBytes: 0, segmentCount: 0 }

function describeLog(partition: Partition): LogDescription {
  const { logStartOffset, visibleEnd, highWatermark } = partition.bounds()
  const { logBytes, inspection } = partition
  return { logStartOffset, visibleEnd, highWatermark, logBytes, segmentCount: inspection.segmentCount }
}

function failedDescription(name: string, error: StratalogError): TopicDescription {
  return { name, topicId: Buffer.alloc(0), error, partitions: [], configs: {}, replicationFactor: 0, internal: false }
}
