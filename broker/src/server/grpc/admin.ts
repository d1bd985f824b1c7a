/**
 * The Admin service: topics, partitions, brokers and their settings, balancing, sites and the bucket of tiered storage.
 * Its other methods are in security.ts and recovery.ts.
 */

import { AdminService, BackupService, stratalog, toErrorDetail } from '@stratalog/proto'
import type { SettingSource } from '../../config/described-setting.ts'
import type { TopicConfigEntry } from '../../config/topic-config.ts'
import type { BucketApi, BucketBroker } from '../../service/bucket/bucket-api.ts'
import type { TieredPartition } from '../../service/bucket/tiered-partitions.ts'
import type { ClientServices } from '../../service/client-services.ts'
import type { BalanceApi, BalanceDescription, BalanceState } from '../../service/cluster/balance-api.ts'
import type {
  PartitionDetails,
  PartitionProblemKind,
  QuorumStatus,
  ReplicaStatus,
} from '../../service/cluster/cluster-api.ts'
import type { ConfigApi } from '../../service/cluster/config-api.ts'
import { invalidField } from '../../service/invalid-field.ts'
import type { DeletedTopicApi } from '../../service/topics/deleted-topic-api.ts'
import type { ForkApi } from '../../service/topics/fork-api.ts'
import type { TopicApi } from '../../service/topics/topic-api.ts'
import { brokerMessage, topicMessage, withErrorDetail } from './description-messages.ts'
import type { GrpcServer } from './grpc-server.ts'
import type { RequestLimits } from './request-limits.ts'

const { BalanceAction, BrokerConfigSource, ConfigSource, PartitionProblem, ReplicaRole } = stratalog.v1

const SETTING_SOURCES: Readonly<Record<SettingSource, stratalog.v1.BrokerConfigSource>> = {
  'dynamic-broker': BrokerConfigSource.BROKER_CONFIG_SOURCE_BROKER,
  'dynamic-default': BrokerConfigSource.BROKER_CONFIG_SOURCE_ALL_BROKERS,
  broker: BrokerConfigSource.BROKER_CONFIG_SOURCE_START,
  default: BrokerConfigSource.BROKER_CONFIG_SOURCE_DEFAULT,
  // The next two sources do not occur for broker settings.
  topic: BrokerConfigSource.BROKER_CONFIG_SOURCE_UNSPECIFIED,
  group: BrokerConfigSource.BROKER_CONFIG_SOURCE_UNSPECIFIED,
}

const { BalanceState: State } = stratalog.v1
const BALANCE_STATES: Readonly<Record<BalanceState, stratalog.v1.BalanceState>> = {
  idle: State.BALANCE_STATE_IDLE,
  balancing: State.BALANCE_STATE_BALANCING,
  waiting: State.BALANCE_STATE_WAITING,
  paused: State.BALANCE_STATE_PAUSED,
}

export function bindAdmin(server: GrpcServer, services: ClientServices): void {
  const { cluster } = services
  bindTopicAdmin(server, services.topics)
  bindForks(server, services.forks)
  bindDeletedTopics(server, services.deletedTopics)
  bindBalance(server, services.balance)
  bindBucket(server, services.bucket)
  bindSettings(server, services.configs)
  server.unary(AdminService.describePartitions, async (filter, context) => {
    return { partitions: (await cluster.partitions(context, filter)).map(partitionMessage) }
  })
  server.unary(AdminService.movePartition, (request, context) => cluster.movePartition(context, request))
  server.unary(AdminService.cancelMove, (request, context) => cluster.cancelMove(context, request, request.commandId))
  server.unary(AdminService.transferLeader, async (request, context) => {
    return { leader: await cluster.transferLeader(context, request, request.brokerId) }
  })
  server.unary(AdminService.deleteRecords, (request, context) => cluster.deleteRecords(context, request))
  server.unary(AdminService.drainBroker, async (request, context) => {
    const broker = await cluster.drain(context, request)
    return { broker: broker && brokerMessage(broker) }
  })
  server.unary(AdminService.decommissionBroker, async (request, context) => {
    const broker = await cluster.decommission(context, request)
    return { broker: broker && brokerMessage(broker) }
  })
  server.unary(AdminService.upgradeCluster, ({ featureLevel, validateOnly }, context) => {
    return cluster.upgrade(context, featureLevel, validateOnly)
  })
  server.unary(AdminService.describeQuorum, async (_, context) => quorumMessage(await cluster.quorum(context)))
  server.unary(AdminService.describeSites, async (_, context) => {
    const { switch: currentSwitch, ...status } = await cluster.sites.describe(context)
    return { ...status, currentSwitch }
  })
  server.unary(AdminService.switchSite, ({ site }, context) => cluster.sites.switch(context, site))
}

function bindTopicAdmin(server: GrpcServer, topics: TopicApi): void {
  server.unary(AdminService.createTopic, async (request, context) => {
    const { name, configs, validateOnly, commandId } = request
    // 0 selects the broker's default.
    const partitionCount = request.partitionCount || null
    const replicationFactor = request.replicationFactor || null
    const newTopic = { name, partitionCount, replicationFactor, configs, validateOnly, commandId }
    return { topic: topicMessage(await topics.create(context, newTopic)) }
  })
  server.unary(AdminService.addPartitions, async (request, context) => {
    return { topic: topicMessage(await topics.addPartitions(context, request)) }
  })
  server.unary(AdminService.deleteTopic, async (request, context) => {
    const { topicId, expiresAtMs } = await topics.delete(context, request)
    return { topicId, expiresAtMs: expiresAtMs ?? 0 }
  })
  server.unary(AdminService.changeReplicationFactor, async (request, context) => {
    return { topic: topicMessage(await topics.changeReplicationFactor(context, request)) }
  })
  server.unary(AdminService.alterTopicConfig, async (request, context) => {
    return { topic: topicMessage(await topics.alterConfig(context, request)) }
  })
  server.unary(AdminService.describeTopicConfig, async ({ name }, context) => {
    const entries = await topics.describeConfig(context, name)
    return { entries: entries.map((entry) => ({ ...entry, source: CONFIG_SOURCES[entry.source] })) }
  })
}

/** A request has one stamp per partition. */
const ATTACH_LIMITS: RequestLimits = { bytesMax: 1024 * 1024, entriesMax: 20_000 }

function bindForks(server: GrpcServer, forks: ForkApi): void {
  server.unary(AdminService.forkTopic, async (request, context) => {
    const fork = { ...request, replicationFactor: request.replicationFactor || null }
    return { topic: topicMessage(await forks.fork(context, fork)) }
  })
  server.unary(
    BackupService.attachHistory,
    async (request, context) => {
      const { name, configs, inheritedConfigs, clusterId, directoryName, topicId, stamps, commandId } = request
      const topic = { name, replicationFactor: request.replicationFactor || null, configs, inheritedConfigs, commandId }
      return {
        pinnedKeys: await forks.attach(context, { ...topic, history: { clusterId, directoryName, topicId, stamps } }),
      }
    },
    ATTACH_LIMITS,
  )
}

function bindDeletedTopics(server: GrpcServer, deletedTopics: DeletedTopicApi): void {
  server.unary(AdminService.listDeletedTopics, async (_, context) => {
    const topics = await deletedTopics.list(context)
    return { topics: topics.map((topic) => ({ ...topic, lostBrokerIds: [...topic.lostBrokerIds] })) }
  })
  server.unary(AdminService.undeleteTopic, async (request, context) => {
    return { topic: topicMessage(await deletedTopics.undelete(context, request)) }
  })
  server.unary(AdminService.purgeTopic, (request, context) => deletedTopics.purge(context, request))
}

const CONFIG_SOURCES: Readonly<Record<TopicConfigEntry['source'], stratalog.v1.ConfigSource>> = {
  default: ConfigSource.CONFIG_SOURCE_DEFAULT,
  broker: ConfigSource.CONFIG_SOURCE_BROKER,
  topic: ConfigSource.CONFIG_SOURCE_TOPIC,
}

const REPLICA_ROLES: Readonly<Record<ReplicaStatus['role'], stratalog.v1.ReplicaRole>> = {
  leader: ReplicaRole.REPLICA_ROLE_LEADER,
  voter: ReplicaRole.REPLICA_ROLE_VOTER,
  learner: ReplicaRole.REPLICA_ROLE_LEARNER,
  missing: ReplicaRole.REPLICA_ROLE_MISSING,
}

const PARTITION_PROBLEMS: Readonly<Record<PartitionProblemKind, stratalog.v1.PartitionProblem>> = {
  leaderless: PartitionProblem.PARTITION_PROBLEM_LEADERLESS,
  'under-replicated': PartitionProblem.PARTITION_PROBLEM_UNDER_REPLICATED,
  damaged: PartitionProblem.PARTITION_PROBLEM_DAMAGED,
  'disk-full': PartitionProblem.PARTITION_PROBLEM_DISK_FULL,
}

function partitionMessage(partition: PartitionDetails): stratalog.v1.PartitionStatus.$Properties {
  const { topic, topicId, leader, replicas, target, problems, log } = partition
  return {
    topic,
    topicId: Buffer.from(topicId, 'hex'),
    partition: partition.partition,
    leader,
    replicas: replicas.map(replicaMessage),
    standbys: (partition.standbys ?? []).map(replicaMessage),
    targetReplicas: [...(target ?? [])],
    problems: problems.map((problem) => PARTITION_PROBLEMS[problem]),
    ...(log ?? { logStartOffset: -1, highWatermark: -1, visibleEnd: -1 }),
    recordCount: log?.recordCount ?? null,
    tiers: log?.tiers ? { ...log.tiers, remoteEndOffset: log.tiers.remoteEndOffset ?? -1 } : null,
  }
}

function quorumMessage(quorum: QuorumStatus): stratalog.v1.DescribeQuorumResponse.$Properties {
  const { leaderId, leaderEpoch, highWatermark, voters, learners } = quorum
  return {
    leaderId: leaderId ?? -1,
    leaderEpoch,
    highWatermark,
    voters: voters.map(replicaMessage),
    observers: learners.map(replicaMessage),
  }
}

function replicaMessage(replica: ReplicaStatus): stratalog.v1.ReplicaStatus.$Properties {
  const { brokerId, generation, role, logEndOffset, lagOffsets, isLive, isCaughtUp } = replica
  return {
    brokerId,
    generation,
    role: REPLICA_ROLES[role],
    logEndOffset: logEndOffset ?? -1,
    lagOffsets: lagOffsets ?? -1,
    live: isLive,
    caughtUp: isCaughtUp,
  }
}

function bindBalance(server: GrpcServer, balance: BalanceApi): void {
  server.unary(AdminService.describeBalance, async ({ withPlan }, context) => {
    return balanceMessage(await balance.describe(context, withPlan))
  })
  server.unary(AdminService.changeBalance, async ({ action }, context) => {
    if (action === BalanceAction.BALANCE_ACTION_START) await balance.start(context)
    else if (action === BalanceAction.BALANCE_ACTION_PAUSE) await balance.setPaused(context, true)
    else if (action === BalanceAction.BALANCE_ACTION_RESUME) await balance.setPaused(context, false)
    else throw invalidField('action', `action is ${action}; it must be 1 to start, 2 to pause or 3 to resume`)
  })
}

function balanceMessage(description: BalanceDescription): stratalog.v1.DescribeBalanceResponse.$Properties {
  const { state, obstacle, brokers, movingCount, plan } = description
  return {
    state: BALANCE_STATES[state],
    obstacle: obstacle ?? '',
    brokers: brokers.map((broker) => ({
      ...broker,
      diskBytes: broker.diskBytes ?? -1,
      diskFreeBytes: broker.diskFreeBytes ?? -1,
    })),
    movingCount,
    steps: (plan?.steps ?? []).map((step) => ({ ...step, from: [...step.from], to: [...step.to] })),
    stepCount: plan?.stepCount ?? 0,
    bytes: plan?.bytes ?? 0,
  }
}

function bindBucket(server: GrpcServer, bucket: BucketApi): void {
  server.unary(AdminService.checkBucket, async (_, context) => ({
    brokers: (await bucket.check(context)).map((each) => ({ ...withErrorDetail(each), url: each.url ?? '' })),
  }))
  server.unary(AdminService.describeBucket, async ({ topic }, context) => {
    const { partitions, brokers } = await bucket.describe(context, topic || null)
    return { partitions: partitions.map(tieredPartitionMessage), brokers: brokers.map(bucketBrokerMessage) }
  })
  server.unary(AdminService.syncBucket, async ({ topic, timeoutMs, overwrite }, context) => ({
    partitions: await bucket.sync(context, topic || null, timeoutMs || null, overwrite),
  }))
}

function tieredPartitionMessage(partition: TieredPartition): stratalog.v1.TieredPartition.$Properties {
  const { leaderId, status, problems } = partition
  return {
    ...partition,
    leaderId: leaderId ?? -1,
    status: status && { ...status, remoteEndOffset: status.remoteEndOffset ?? -1 },
    problems: [...problems],
  }
}

function bucketBrokerMessage({ brokerId, error, usage }: BucketBroker): stratalog.v1.BucketBroker.$Properties {
  return {
    brokerId,
    error: error && toErrorDetail(error),
    usage: usage && { ...usage, requests: [...usage.requests], problems: [...usage.problems] },
  }
}

function bindSettings(server: GrpcServer, configs: ConfigApi): void {
  server.unary(AdminService.describeBrokerConfig, async (request, context) => {
    const settings = await configs.nativeBrokerSettings(context, request.brokerId)
    return {
      entries: settings.map(({ name, value, source, isReadOnly, documentation }) => ({
        key: name,
        value,
        source: SETTING_SOURCES[source],
        changeable: !isReadOnly,
        documentation,
      })),
    }
  })
  server.unary(AdminService.alterBrokerConfig, ({ brokerId, set, unset, validateOnly, commandId }, context) =>
    configs.changeBrokerSettings(context, brokerId, { set, unset }, validateOnly, commandId),
  )
}
