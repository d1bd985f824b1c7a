/**
 * The admin API. It manages topics, configuration, offsets, partitions, brokers and groups, and can write a few records
 * without a producer.
 *
 * Each method is a unary call with a deadline, to any broker or to the group's coordinator. A change is durable when
 * the call resolves. Calls are retried during elections, and changes also if their response is lost (retried-call.ts).
 */

import {
  AdminService,
  checkOptions,
  FetchService,
  fromErrorDetail,
  GroupsService,
  isStratalogError,
  MetadataService,
  StratalogError,
  stratalog,
} from '@stratalog/proto'
import type { GroupCaller } from '../calls/group-call.ts'
import { lowerCommitError } from '../calls/group-call.ts'
import { leaderCall } from '../calls/leader-call.ts'
import { producePlain } from '../calls/plain-produce.ts'
import { FAILOVER_ERRORS, retryUntilTimeout, sendChange, sendChangeOnce, sendRequest } from '../calls/retried-call.ts'
import type { RpcCaller } from '../calls/rpc-caller.ts'
import { nullIfNegative } from '../connection/address.ts'
import {
  fromGroupStates,
  fromResetTarget,
  fromSelection,
  toCommitted,
  toDescription,
  toListing,
  toReset,
} from '../group-messages.ts'
import type {
  CommittedOffset,
  GroupDescription,
  GroupList,
  ListGroupsOptions,
  OffsetReset,
  OffsetResetResult,
  OffsetToCommit,
  TopicPartitionsSelection,
} from '../group-types.ts'
import { checkedChoice, checkedString, invalidOption } from '../option-check.ts'
import { expectTopic, type TopicMetadata, toTopicMetadata } from '../topic-metadata.ts'
import {
  failedOffsetResult,
  failedSplitResult,
  fromDeletedTopic,
  stringifyConfigValues,
  toBroker,
  toBrokerConfig,
  toConfigEntry,
  toDeletedTopic,
  toIncident,
  toLeader,
  toOffsetResult,
  toPartition,
  toProblem,
  toQuery,
  toQuorum,
  toSplitQuery,
  toSplitResult,
  withUncommittedEnd,
} from './admin-messages.ts'
import { checkRequest, checkRequests } from './admin-option-names.ts'
import type {
  BrokerConfigChange,
  BrokerConfigEntry,
  BrokerDescription,
  CallOptions,
  ClusterDescription,
  ConfigEntry,
  DecommissionOptions,
  DeletedTopic,
  DeleteTopicOptions,
  DrainOptions,
  FeatureLevelChange,
  HostsDescription,
  LeaderDescription,
  ListOffsetsOptions,
  NewTopic,
  OffsetQuery,
  OffsetResult,
  PartitionDescription,
  PartitionMove,
  PartitionPlacement,
  PartitionSelection,
  PlainAck,
  PlainProduce,
  QuorumDescription,
  RecordDeletion,
  RecordDeletionResult,
  ReplicationFactorChange,
  RetriedCallOptions,
  SplitQuery,
  SplitResult,
  TopicConfigChange,
  TopicFork,
  TopicPurge,
  TopicUndeletion,
  UpgradeOptions,
} from './admin-types.ts'
import { BalanceAdmin } from './balance-admin.ts'
import { BucketAdmin } from './bucket-admin.ts'
import { warnOfPartitioners } from './key-index-notices.ts'
import { RecoveryAdmin } from './recovery-admin.ts'
import { SecurityAdmin } from './security-admin.ts'
import { SiteAdmin } from './site-admin.ts'
import { TableAdmin } from './table-admin.ts'
import { TransactionAdmin } from './transaction-admin.ts'

type AdminCaller = RpcCaller & { readonly groups: GroupCaller }

export class AdminClient {
  readonly security: SecurityAdmin
  readonly balance: BalanceAdmin
  readonly sites: SiteAdmin
  readonly bucket: BucketAdmin
  readonly recovery: RecoveryAdmin
  readonly tables: TableAdmin
  readonly transactions: TransactionAdmin
  readonly #client: AdminCaller

  constructor(client: AdminCaller) {
    this.#client = client
    this.security = new SecurityAdmin(client)
    this.balance = new BalanceAdmin(client)
    this.sites = new SiteAdmin(client)
    this.bucket = new BucketAdmin(client)
    this.recovery = new RecoveryAdmin(client)
    this.tables = new TableAdmin(client)
    this.transactions = new TransactionAdmin(client)
  }

  /** Creates a topic. Errors: TOPIC_ALREADY_EXISTS, INVALID_TOPIC, INVALID_PARTITIONS, INVALID_CONFIG, ... */
  async createTopic(topic: NewTopic, options: CallOptions = {}): Promise<TopicMetadata> {
    checkRequest('createTopic', topic)
    const { name, partitionCount = 0, replicationFactor = 0, configs = {}, validateOnly = false } = topic
    const values = stringifyConfigValues('configs', configs)
    const request = { name, partitionCount, replicationFactor, configs: values, validateOnly }
    const { ifNotExists = false } = topic
    if (typeof ifNotExists !== 'boolean') throw invalidOption('ifNotExists', ifNotExists, 'true or false')
    try {
      const response = await sendChangeOnce(this.#client, AdminService.createTopic, request, options)
      return expectTopic(response.topic)
    } catch (error) {
      if (!ifNotExists || !isStratalogError(error, 'TOPIC_ALREADY_EXISTS')) throw error
      // The error may concern another topic, whose name differs only in dots and underscores.
      const [existing] = await this.describeTopics([name], options).catch((failure: unknown) => {
        throw isStratalogError(failure, 'UNKNOWN_TOPIC_OR_PARTITION') ? error : failure
      })
      return existing!
    }
  }

  /**
   * Creates a topic that begins with the committed records of a tiered topic, at the same offsets.
   * Errors: as for {@link createTopic}; UNKNOWN_TOPIC_OR_PARTITION; INVALID_REQUEST if the source is not tiered.
   */
  async forkTopic(fork: TopicFork, options: CallOptions = {}): Promise<TopicMetadata> {
    checkRequest('forkTopic', fork)
    const { source, name, replicationFactor = 0, configs = {}, validateOnly = false } = fork
    const request = {
      source,
      name,
      replicationFactor,
      configs: stringifyConfigValues('configs', configs),
      validateOnly,
    }
    return expectTopic((await sendChangeOnce(this.#client, AdminService.forkTopic, request, options)).topic)
  }

  /**
   * Deletes a topic and its records. Unless the deletion is `permanent`, {@link undeleteTopic} can undo it during the
   * broker's grace period. Errors: UNKNOWN_TOPIC_OR_PARTITION.
   */
  async deleteTopic(name: string, options: DeleteTopicOptions = {}): Promise<void> {
    const { permanent = false, ...callOptions } = options
    const request = { name: checkedString('name', name), permanent }
    await sendChangeOnce(this.#client, AdminService.deleteTopic, request, callOptions)
  }

  /** Lists the deleted topics that can be undeleted, the most recently deleted first. */
  async listDeletedTopics(options: CallOptions = {}): Promise<DeletedTopic[]> {
    return (await sendRequest(this.#client, AdminService.listDeletedTopics, {}, options)).topics.map(toDeletedTopic)
  }

  /**
   * Restores a deleted topic with its id, records, settings and group offsets.
   * Errors: as for {@link purgeTopic}; TOPIC_ALREADY_EXISTS if the name is in use.
   */
  async undeleteTopic(undeletion: TopicUndeletion, options: CallOptions = {}): Promise<TopicMetadata> {
    checkRequest('undeleteTopic', undeletion)
    const request = { ...fromDeletedTopic(undeletion), newName: checkedString('newName', undeletion.newName ?? '') }
    const topic = expectTopic((await sendChangeOnce(this.#client, AdminService.undeleteTopic, request, options)).topic)
    if (!request.validateOnly) this.#client.metadata.applyTopic(topic)
    return topic
  }

  /**
   * Permanently deletes a deleted topic. A topic that now has the same name is not affected.
   * Errors: UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID; INVALID_REQUEST if several deleted topics match.
   */
  async purgeTopic(purge: TopicPurge, options: CallOptions = {}): Promise<void> {
    checkRequest('purgeTopic', purge)
    await sendChangeOnce(this.#client, AdminService.purgeTopic, fromDeletedTopic(purge), options)
  }

  /**
   * Starts the moves that give every partition of a topic this number of replicas. Those partitions have
   * `targetReplicas` until their move is complete. Errors: INVALID_REPLICATION_FACTOR, REASSIGNMENT_IN_PROGRESS.
   */
  async changeReplicationFactor(change: ReplicationFactorChange, options: CallOptions = {}): Promise<TopicMetadata> {
    checkRequest('changeReplicationFactor', change)
    const { name, replicationFactor, validateOnly = false } = change
    const request = { name: checkedString('name', name), replicationFactor, validateOnly }
    const response = await sendChangeOnce(this.#client, AdminService.changeReplicationFactor, request, options)
    return expectTopic(response.topic)
  }

  /** Lists topics, sorted by name. Internal topics are included only with `includeInternal`. */
  async listTopics(options: CallOptions & { readonly includeInternal?: boolean } = {}): Promise<TopicMetadata[]> {
    const { includeInternal = false, ...callOptions } = options
    const response = await sendRequest(this.#client, MetadataService.describeTopics, { includeInternal }, callOptions)
    const described = response.topics.map(toTopicMetadata)
    const topics = described.filter((topic): topic is TopicMetadata => !(topic instanceof StratalogError))
    return topics.sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  /** Describes topics, in the order of `names`. Rejects with the error of the first topic that cannot be described. */
  async describeTopics(names: readonly string[], options: CallOptions = {}): Promise<TopicMetadata[]> {
    checkOptions('describeTopics', { names }, { names: 'list' })
    if (names.length === 0) return []
    const response = await sendRequest(this.#client, MetadataService.describeTopics, { topics: [...names] }, options)
    return names.map((name) => expectTopic(response.topics.find((topic) => topic.name === name)))
  }

  /** Changes a topic's configuration. Errors: INVALID_CONFIG naming the key, its value and what is allowed. */
  async alterTopicConfig(name: string, change: TopicConfigChange, options: CallOptions = {}): Promise<TopicMetadata> {
    checkRequest('alterTopicConfig', change)
    const { set = {}, unset = [], validateOnly = false } = change
    const request = { name, set: stringifyConfigValues('set', set), unset: [...unset], validateOnly }
    const response = await sendChangeOnce(this.#client, AdminService.alterTopicConfig, request, options)
    const topic = expectTopic(response.topic)
    const { metadata, notices } = this.#client
    if (!validateOnly) metadata.applyTopic(topic)
    if ('key.index' in set && topic.configs['key.index'] === 'true') warnOfPartitioners(notices, topic)
    return topic
  }

  /**
   * Lists a broker's settings by key. Errors: BROKER_ID_NOT_REGISTERED, BROKER_NOT_AVAILABLE.
   * @param brokerId `null` = only the settings that were set cluster-wide.
   */
  async describeBrokerConfig(brokerId: number | null, options: CallOptions = {}): Promise<BrokerConfigEntry[]> {
    const { entries } = await sendRequest(this.#client, AdminService.describeBrokerConfig, { brokerId }, options)
    return entries.map(toBrokerConfig)
  }

  /**
   * Changes broker settings at run time. Errors: INVALID_CONFIG naming the key, its value and what is allowed.
   * @param brokerId `null` = all brokers, including those that join later.
   */
  async alterBrokerConfig(
    brokerId: number | null,
    change: BrokerConfigChange,
    options: CallOptions = {},
  ): Promise<void> {
    checkRequest('alterBrokerConfig', change)
    const { set = {}, unset = [], validateOnly = false } = change
    const request = { brokerId, set: stringifyConfigValues('set', set), unset: [...unset], validateOnly }
    await sendChangeOnce(this.#client, AdminService.alterBrokerConfig, request, options)
  }

  /**
   * Raises the number of partitions to `partitionCount`, the new total. Keys may then go to other partitions, so it fails
   * with INVALID_PARTITIONS for a topic that is compacted, or has a key index or an upsert table.
   */
  async addPartitions(name: string, partitionCount: number, options: CallOptions = {}): Promise<TopicMetadata> {
    const response = await sendChangeOnce(this.#client, AdminService.addPartitions, { name, partitionCount }, options)
    const topic = expectTopic(response.topic)
    this.#client.metadata.applyTopic(topic)
    return topic
  }

  async describeTopicConfig(name: string, options: CallOptions = {}): Promise<ConfigEntry[]> {
    const response = await sendRequest(this.#client, AdminService.describeTopicConfig, { name }, options)
    return response.entries.map(toConfigEntry)
  }

  /** Looks up offsets by position or time at each partition's leader. Returns one result per query, in order. */
  async listOffsets(queries: readonly OffsetQuery[], options: ListOffsetsOptions = {}): Promise<OffsetResult[]> {
    const { isolation, ...leaderOptions } = options
    const isUncommitted =
      checkedChoice('isolation', isolation, ['committed', 'uncommitted'], 'committed') !== 'committed'
    checkRequests('listOffsets', queries)
    for (const { position } of queries) {
      if (typeof position === 'object') checkRequest('position of listOffsets', position)
    }
    return await leaderCall(this.#client, queries, leaderOptions, {
      send: async (broker, leaderQueries, callOptions) => {
        const request = { queries: leaderQueries.map(toQuery) }
        const response = await this.#client.call(FetchService.listOffsets, request, { ...callOptions, broker })
        const results = response.answers.map(toOffsetResult)
        return isUncommitted ? results.map((each, index) => withUncommittedEnd(each, leaderQueries[index]!)) : results
      },
      toErrorResult: failedOffsetResult,
    })
  }

  /**
   * Divides partition ranges into splits for parallel readers. Returns one result per query, in order.
   * Errors, per result: OFFSET_OUT_OF_RANGE, whose metadata has the readable range; UNKNOWN_TOPIC_ID.
   */
  async planSplits(queries: readonly SplitQuery[], options: CallOptions = {}): Promise<SplitResult[]> {
    checkRequests('planSplits', queries)
    return await leaderCall(this.#client, queries, options, {
      send: async (broker, leaderQueries, callOptions) => {
        const request = { queries: leaderQueries.map(toSplitQuery) }
        const response = await this.#client.call(FetchService.planSplits, request, { ...callOptions, broker })
        return response.answers.map(toSplitResult)
      },
      toErrorResult: failedSplitResult,
    })
  }

  /**
   * Deletes the oldest records on all replicas. Errors: OFFSET_OUT_OF_RANGE if `beforeOffset` is beyond the last
   * readable record; UNKNOWN_TOPIC_ID.
   */
  async deleteRecords(deletion: RecordDeletion, options: CallOptions = {}): Promise<RecordDeletionResult> {
    checkRequest('deleteRecords', deletion)
    const { topic, partition, beforeOffset, topicId, validateOnly = false } = deletion
    const id = topicId === undefined ? {} : { topicId: Buffer.from(topicId, 'hex') }
    const request = { topic, partition, beforeOffset: beforeOffset ?? -1, ...id, validateOnly }
    const send = (fields = {}, callOptions = options) =>
      sendChange(this.#client, AdminService.deleteRecords, { ...request, ...fields }, callOptions)
    const startedMs = performance.now()
    // The end is resolved first, because a retry would otherwise delete records that were written in the meantime.
    const plan = request.beforeOffset === -1 && !validateOnly ? await send({ validateOnly: true }) : null
    const { timeoutMs = this.#client.options.requestTimeoutMs } = options
    const remaining = { ...options, timeoutMs: Math.max(1, Math.ceil(timeoutMs - (performance.now() - startedMs))) }
    return await (plan === null ? send() : send({ beforeOffset: plan.logStartOffset }, remaining))
  }

  /** @param options with `checksBucket`, the brokers first check their bucket, which takes up to 5 seconds. */
  async describeCluster(options: CallOptions & { readonly checksBucket?: boolean } = {}): Promise<ClusterDescription> {
    const { checksBucket = false, ...callOptions } = options
    const cluster = await sendRequest(this.#client, MetadataService.describeCluster, { checksBucket }, callOptions)
    const { foundingId, history, tolerance, ...fields } = cluster
    return {
      ...fields,
      ...(foundingId === '' ? {} : { foundingId }),
      ...(history && { recoveryCount: history.recoveryCount }),
      controllerId: nullIfNegative(cluster.controllerId),
      brokers: cluster.brokers.map(toBroker),
      causes: cluster.causes.map(toProblem),
      incidents: cluster.incidents.map(toIncident),
      ...(tolerance && { tolerance: { ...tolerance, zones: nullIfNegative(tolerance.zones) } }),
      partitions: cluster.partitions ?? stratalog.v1.PartitionCounts.create(),
    }
  }

  /** Describes the hosts that the brokers run on. */
  async describeHosts(options: CallOptions = {}): Promise<HostsDescription> {
    const { hosts, ...fields } = await sendRequest(this.#client, MetadataService.describeHosts, {}, options)
    return { ...fields, hosts: hosts.map((host) => ({ ...host, error: host.error && fromErrorDetail(host.error) })) }
  }

  /** Partitions sorted by topic and number. Errors: UNKNOWN_TOPIC_OR_PARTITION for a topic that does not exist. */
  async describePartitions(
    selection: PartitionSelection = {},
    options: CallOptions = {},
  ): Promise<PartitionDescription[]> {
    checkRequest('describePartitions', selection)
    const { topics = [], includeInternal = false, onlyProblems = false } = selection
    const request = { topics: [...topics], includeInternal, onlyProblems }
    const response = await sendRequest(this.#client, AdminService.describePartitions, request, options)
    return response.partitions.map(toPartition)
  }

  /**
   * Starts a partition reassignment; `describePartitions` shows its progress. Errors: INVALID_REPLICA_ASSIGNMENT,
   * REASSIGNMENT_IN_PROGRESS.
   */
  async movePartition(move: PartitionMove, options: CallOptions = {}): Promise<PartitionPlacement> {
    checkRequest('movePartition', move)
    const { topic, partition, replicas, validateOnly = false } = move
    const request = { topic, partition, replicas: [...replicas], validateOnly }
    return await sendChangeOnce(this.#client, AdminService.movePartition, request, options)
  }

  /**
   * Cancels a reassignment. If its new replicas may be voters already, the partition is moved back, and
   * `targetReplicas` are the original ones. Errors: NO_REASSIGNMENT_IN_PROGRESS.
   */
  async cancelMove(topic: string, partition: number, options: CallOptions = {}): Promise<PartitionPlacement> {
    return await sendChangeOnce(this.#client, AdminService.cancelMove, { topic, partition }, options)
  }

  /**
   * Transfers a partition's leadership.
   * @param brokerId default: the preferred leader, or any eligible replica.
   * Errors: INELIGIBLE_REPLICA, ELIGIBLE_LEADERS_NOT_AVAILABLE, LEADER_NOT_AVAILABLE.
   */
  async transferLeader(
    topic: string,
    partition: number,
    brokerId: number | null = null,
    options: CallOptions = {},
  ): Promise<LeaderDescription> {
    const request = { topic, partition, brokerId }
    return toLeader((await sendRequest(this.#client, AdminService.transferLeader, request, options)).leader)
  }

  /**
   * Starts or ends maintenance of a broker; see DrainBroker in admin.proto. Returns `null` if the broker has left the
   * cluster.
   */
  async drainBroker(
    brokerId: number,
    change: DrainOptions = {},
    options: CallOptions = {},
  ): Promise<BrokerDescription | null> {
    checkRequest('drainBroker', change)
    const { undo = false, validateOnly = false, force = false } = change
    const request = { brokerId, undo, validateOnly, force }
    const { broker } = await sendChangeOnce(this.#client, AdminService.drainBroker, request, options)
    return broker ? toBroker(broker) : null
  }

  /**
   * Starts or cancels moving all replicas off a broker, which then leaves the cluster. Returns `null` if it has left.
   */
  async decommissionBroker(
    brokerId: number,
    change: DecommissionOptions = {},
    options: CallOptions = {},
  ): Promise<BrokerDescription | null> {
    checkRequest('decommissionBroker', change)
    const { cancel = false, validateOnly = false } = change
    const request = { brokerId, cancel, validateOnly }
    const { broker } = await sendChangeOnce(this.#client, AdminService.decommissionBroker, request, options)
    return broker ? toBroker(broker) : null
  }

  /** Raises the feature level permanently; see UpgradeCluster in admin.proto. Errors: FEATURE_UPDATE_FAILED. */
  async upgradeCluster(change: UpgradeOptions = {}, options: CallOptions = {}): Promise<FeatureLevelChange> {
    checkRequest('upgradeCluster', change)
    const { featureLevel = 0, validateOnly = false } = change
    const request = { featureLevel, validateOnly }
    const { changes, ...levels } = await sendChange(this.#client, AdminService.upgradeCluster, request, options)
    return changes.length === 0 ? levels : { ...levels, changes }
  }

  async describeQuorum(options: RetriedCallOptions = {}): Promise<QuorumDescription> {
    return toQuorum(await sendRequest(this.#client, AdminService.describeQuorum, {}, options))
  }

  /** Writes a few records without a producer. The write is not idempotent and is never retried. */
  async produceRecords(request: PlainProduce, options: CallOptions = {}): Promise<PlainAck[]> {
    return await producePlain(this.#client, request, options)
  }

  async listGroups(options: ListGroupsOptions = {}): Promise<GroupList> {
    const { states = [], withProgress = false, ...callOptions } = options
    const request = { states: fromGroupStates(states), withProgress }
    const response = await sendRequest(this.#client, GroupsService.listGroups, request, callOptions)
    const groups = response.groups.map(toListing)
    this.#client.groups.useListing(groups)
    return {
      groups,
      errors: response.errors.map((error) => fromErrorDetail(error)),
    }
  }

  /**
   * Describes a group's members, partitions and lag, and any reasons why it makes no progress. Errors:
   * GROUP_ID_NOT_FOUND.
   */
  async describeGroup(groupId: string, options: CallOptions = {}): Promise<GroupDescription> {
    // Any broker could respond, but calling the coordinator makes the call wait during a coordinator failover.
    return toDescription(await this.#client.groups.call(groupId, GroupsService.describeGroup, { groupId }, options))
  }

  /** Deletes a group and its offsets. Errors: GROUP_NOT_EMPTY while it has members, GROUP_ID_NOT_FOUND. */
  async deleteGroup(groupId: string, options: CallOptions = {}): Promise<void> {
    await this.#client.groups.call(groupId, GroupsService.deleteGroup, { groupId }, options)
  }

  /**
   * Returns the committed offsets of these partitions, in any order; with no partitions, all of the group's offsets.
   */
  async fetchOffsets(
    groupId: string,
    partitions: readonly TopicPartitionsSelection[] = [],
    options: CallOptions = {},
  ): Promise<CommittedOffset[]> {
    checkRequests('a selection of partitions', partitions)
    return await this.#client.groups.fetchOffsets(groupId, partitions, null, options)
  }

  /**
   * Commits offsets without being a member of the group. Returns one result per offset, in order, with
   * INVALID_REQUEST for one below the committed offset.
   * Errors: UNKNOWN_MEMBER_ID while the group has members.
   */
  async commitOffsets(
    groupId: string,
    offsets: readonly OffsetToCommit[],
    options: CallOptions = {},
  ): Promise<CommittedOffset[]> {
    checkRequests('commitOffsets', offsets)
    const results = await this.#client.groups.commitOffsets(groupId, offsets, null, options)
    return results.map((result, index) => ({
      ...result,
      error: result.error ?? lowerCommitError(offsets[index]!, result),
    }))
  }

  /** Resets the committed offsets of a group without members, or previews the reset. Errors: GROUP_NOT_EMPTY. */
  async resetOffsets(groupId: string, reset: OffsetReset, options: CallOptions = {}): Promise<OffsetResetResult[]> {
    checkRequest('resetOffsets', reset)
    const { to, partitions = [], dryRun = false } = reset
    if (typeof to === 'object') checkRequest('to of resetOffsets', to)
    checkRequests('a selection of partitions', partitions)
    const request = { groupId, partitions: fromSelection(partitions), dryRun, ...fromResetTarget(to) }
    // Repeating a shift would move the partitions again for which it has succeeded.
    const isRepeatable = dryRun || typeof to !== 'object' || !('shift' in to)
    const isIncomplete = (results: OffsetResetResult[]): boolean =>
      isRepeatable && results.some(({ error }) => error !== null && FAILOVER_ERRORS.has(error.code))
    return await retryUntilTimeout(this.#client, options, { isTransient: () => false, isIncomplete }, async (each) => {
      const response = await this.#client.groups.call(groupId, GroupsService.resetOffsets, request, each)
      return response.resets.map(toReset)
    })
  }

  /**
   * Deletes committed offsets. Returns one result per partition, with GROUP_SUBSCRIBED_TO_TOPIC if a member subscribes
   * to its topic.
   */
  async deleteOffsets(
    groupId: string,
    partitions: readonly TopicPartitionsSelection[],
    options: CallOptions = {},
  ): Promise<CommittedOffset[]> {
    checkRequests('a selection of partitions', partitions)
    const request = { groupId, partitions: fromSelection(partitions) }
    const response = await this.#client.groups.call(groupId, GroupsService.deleteOffsets, request, options)
    return response.offsets.map(toCommitted)
  }
}
