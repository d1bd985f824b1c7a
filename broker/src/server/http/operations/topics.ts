/** Handlers for topics, their settings, forks and partitions, and for deleted topics. */
import type { Partition, PartitionMove, Replica, Setting, Topic, TopicsOperations } from '@stratalog/proto/http-api'
import type { ClientServices } from '../../../service/client-services.ts'
import { invalidField } from '../../../service/invalid-field.ts'
import type { Rates } from '../../../service/statistics/traffic-rates.ts'
import type { ListedPartition } from '../../../service/topics/partition-list.ts'
import type { TopicDescription } from '../../../service/topics/topic-api.ts'
import type { ListedTopic } from '../../../service/topics/topic-list.ts'
import type { TopicSetting } from '../../../service/topics/topic-settings.ts'
import { apiErrorOf } from '../error-response.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'
import type { HttpCall } from '../http-call.ts'
import { groupAsJson } from './groups.ts'

const TOPIC_ID = /^[0-9a-f]{32}$/i

/** The `beforeOffset` that deletes all committed records. */
const DELETE_ALL_OFFSET = -1

/** Topic permissions that determine which actions the console offers. */
const PERMISSIONS = ['read', 'write', 'alter', 'delete', 'alter-configs'] as const satisfies Topic['rights']
/** A command id deduplicates retries. HTTP requests need none, because they are not retried automatically. */
const NO_COMMAND_ID = ''

export function topicHandlers(options: HandlerOptions): Handlers<TopicsOperations> {
  const { services } = options
  const { topicSettings } = services
  return {
    ...lifecycleHandlers(options),
    ...deletedTopicHandlers(options),
    ...partitionHandlers(options),
    describeTopicSettings: async (call, { topic }) => {
      return { settings: (await topicSettings.describe(call, topic)).map(settingOf) }
    },
    changeTopicSettings: async (call, { topic: name, dryRun }, { set = {}, unset = [] }) => {
      const change = { name, set, unset, validateOnly: dryRun, commandId: '' }
      const { settings, deletedBytes, deletedRemoteBytes } = await topicSettings.change(call, change)
      return { settings: settings.map(settingOf), deletedBytes, deletedRemoteBytes }
    },
    forkTopic: async (call, { topic, dryRun }, { name, replicationFactor, settings }) => {
      const created = await services.forks.fork(call, {
        source: topic,
        name,
        replicationFactor: replicationFactor ?? null,
        configs: settings ?? {},
        validateOnly: dryRun,
        commandId: NO_COMMAND_ID,
      })
      return await changedTopicAsJson(services, call, created)
    },
  }
}

function lifecycleHandlers({ services, clock }: HandlerOptions) {
  const { topics, topicList, partitionList, groups } = services
  return {
    listTopics: async (call, { q, sort, offset, limit, internal }) => {
      const query = { words: q, order: sort, offset, limit, includeInternal: internal }
      const page = await topicList.list(call, query)
      return { ...page, topics: page.topics.map(topicOf) }
    },
    describeTopic: async (call, { topic }) => {
      const listed = await topicList.describe(call, topic)
      const described = await topics.describe(call, { topics: [topic], includeInternal: true })
      return withDetails(services, call, listed, described.topics[0]!)
    },
    createTopic: async (call, { dryRun }, { name, partitionCount, replicationFactor, settings }) => {
      const created = await topics.create(call, {
        name,
        partitionCount: partitionCount ?? null,
        replicationFactor: replicationFactor ?? null,
        configs: settings ?? {},
        validateOnly: dryRun,
        commandId: NO_COMMAND_ID,
      })
      return await changedTopicAsJson(services, call, created)
    },
    addPartitions: async (call, { topic, dryRun }, { total }) => {
      const request = { name: topic, partitionCount: total, validateOnly: dryRun, commandId: NO_COMMAND_ID }
      return await changedTopicAsJson(services, call, await topics.addPartitions(call, request))
    },
    changeReplicationFactor: async (call, { topic, dryRun }, { replicationFactor }) => {
      const request = { name: topic, replicationFactor, validateOnly: dryRun }
      return { moves: movesOf(await topics.changeReplicationFactor(call, request)) }
    },
    listTopicGroups: async (call, { topic }) => {
      await topicList.describe(call, topic)
      const list = await groups.listProgress(call)
      const readers = list.groups.filter((group) => group.topics.some((each) => each.topic === topic))
      return { groups: readers.map((each) => groupAsJson(each, clock.nowMs())), errors: list.errors.map(apiErrorOf) }
    },
    deleteTopic: async (call, { topic: name, dryRun, topicId, permanent }) => {
      const request = { name, commandId: NO_COMMAND_ID, topicId: topicIdOf(topicId), permanent }
      // Validate first, and collect the sizes and rates for the response, because they are gone after the deletion.
      const validated = await topics.delete(call, { ...request, validateOnly: true })
      const partitions = await partitionList.list(call, name)
      const tiers = partitions.flatMap(({ log }) => log?.tiers ?? [])
      const readers = (await topicList.describe(call, name)).groups
      const deleted = dryRun
        ? validated
        : await topics.delete(call, { ...request, topicId: validated.topicId, validateOnly: false })
      return {
        topicId: deleted.topicId.toString('hex'),
        expiresAtMs: deleted.expiresAtMs,
        logBytes: total(partitions.map(({ log }) => log?.logBytes ?? null)),
        ...(tiers.length > 0 && { remoteBytes: tiers.reduce((sum, { remoteBytes }) => sum + remoteBytes, 0) }),
        recordsInPerSecond: total(partitions.map(({ rates }) => rates?.recordsIn ?? null)),
        groups: readers.map(({ group }) => group),
      }
    },
  } satisfies Partial<Handlers<TopicsOperations>>
}

/** Describes a topic that the request has created or changed, possibly in a dry run. */
async function changedTopicAsJson(services: ClientServices, call: HttpCall, topic: TopicDescription): Promise<Topic> {
  return withDetails(services, call, await services.topicList.describeChanged(call, topic), topic)
}

/** Adds the fields that lists omit. */
function withDetails(
  { access, queues, tables }: ClientServices,
  call: HttpCall,
  topic: ListedTopic,
  description: TopicDescription,
): Topic {
  const replicaCounts = description.partitions.map(({ replicas }) => replicas.length)
  return {
    ...topicOf(topic),
    replicationFactorMax: Math.max(topic.replicationFactor, ...replicaCounts),
    movingPartitionCount: movesOf(description).length,
    isQueue: queues.topics.isQueue(topic.name),
    hasTable: tables.api.hasTable(topic.name),
    rights: PERMISSIONS.filter((permission) => access.allows(call, permission, 'topic', topic.name)),
  }
}

function movesOf({ partitions }: TopicDescription): PartitionMove[] {
  return partitions
    .filter(({ targetReplicas }) => targetReplicas.length > 0)
    .map(({ partition, replicas, targetReplicas }) => ({ partition, replicas, targetReplicas }))
}

/** Returns null if any value is unknown. */
function total(values: readonly (number | null)[]): number | null {
  return values.reduce((sum, value) => (sum === null || value === null ? null : sum + value), 0)
}

function topicOf({ rates, groups, ...topic }: ListedTopic): Topic {
  return { ...topic, ...ratesOf(rates), groups: [...groups] }
}

function ratesOf(rates: Rates | null): Pick<Topic, `${string}PerSecond` & keyof Topic> {
  return {
    recordsInPerSecond: rates?.recordsIn ?? null,
    bytesInPerSecond: rates?.bytesIn ?? null,
    bytesOutPerSecond: rates?.bytesOut ?? null,
  }
}

function deletedTopicHandlers({ services }: HandlerOptions) {
  const { deletedTopics, access } = services
  return {
    listDeletedTopics: async (call) => ({
      topics: (await deletedTopics.list(call)).map((topic) => ({
        ...topic,
        topicId: topic.topicId.toString('hex'),
        lostBrokerIds: [...topic.lostBrokerIds],
        rights: access.allows(call, 'delete', 'topic', topic.name) ? ['delete'] : [],
      })),
    }),
    undeleteTopic: async (call, { topic, topicId, newName = '', dryRun }) => {
      const request = { name: topic, topicId: topicIdOf(topicId), validateOnly: dryRun, commandId: NO_COMMAND_ID }
      return await changedTopicAsJson(services, call, await deletedTopics.undelete(call, { ...request, newName }))
    },
    purgeTopic: async (call, { topic, topicId, dryRun }) => {
      const request = { name: topic, topicId: topicIdOf(topicId), validateOnly: dryRun, commandId: NO_COMMAND_ID }
      await deletedTopics.purge(call, request)
      return null
    },
  } satisfies Partial<Handlers<TopicsOperations>>
}

function partitionHandlers({ services }: HandlerOptions) {
  const { partitionList, cluster } = services
  return {
    listPartitions: async (call, { topic }) => {
      return { partitions: (await partitionList.list(call, topic)).map(partitionAsJson) }
    },
    describePartition: async (call, { topic, partition }) => {
      const found = await partitionList.inspect(call, topic, partition)
      const { flushedEndOffsets, leaders: leaderHistory, segments, segmentCount, log } = found
      return {
        ...partitionAsJson(found),
        highWatermark: log?.highWatermark ?? null,
        flushedEndOffsets: { ...flushedEndOffsets },
        leaders: [...leaderHistory],
        segments: [...segments],
        segmentCount,
      }
    },
    transferLeadership: async (call, topicPartition, { brokerId }) => {
      const { leaderId, leaderEpoch } = await cluster.transferLeader(call, topicPartition, brokerId ?? null)
      return { leaderId, leaderEpoch }
    },
    movePartition: (call, { topic, partition, dryRun }, { replicas }) =>
      cluster.movePartition(call, { topic, partition, replicas, validateOnly: dryRun }),
    cancelMove: (call, topicPartition) => cluster.cancelMove(call, topicPartition, ''),
    deleteRecords: async (call, { topic, partition, before, topicId, dryRun }) => {
      const beforeOffset = before === 'end' ? DELETE_ALL_OFFSET : Number(before)
      const request = { topic, partition, beforeOffset, topicId: topicIdOf(topicId), validateOnly: dryRun }
      // `visibleEnd` is the offset after the last record that consumers can read.
      const { logStartOffset, previousLogStartOffset, visibleEnd } = await cluster.deleteRecords(call, request)
      return { logStartOffset, previousLogStartOffset, endOffset: visibleEnd }
    },
  } satisfies Partial<Handlers<TopicsOperations>>
}

function partitionAsJson(listed: ListedPartition): Partition {
  const { partition, leaderId, leaderEpoch, replicas, standbys, target, problems, log, rates } = listed
  return {
    partition,
    leaderId,
    leaderEpoch,
    replicas: replicas.map((replica): Replica => ({ ...replica, ...(log === null && { role: 'unknown' }) })),
    ...(standbys && { standbys: [...standbys] }),
    targetReplicas: target === null ? null : [...target],
    problems: [...problems],
    logStartOffset: log?.logStartOffset ?? null,
    endOffset: log?.visibleEnd ?? null,
    logBytes: log?.logBytes ?? null,
    ...(log?.tiers && { tiers: log.tiers }),
    ...ratesOf(rates),
  }
}

function settingOf({ choices, ...setting }: TopicSetting): Setting {
  return { ...setting, choices: [...choices] }
}

/** Returns the 16 bytes of a topic id, or an empty buffer if it is omitted. Errors: INVALID_REQUEST. */
function topicIdOf(text: string | undefined): Buffer {
  if (text === undefined || TOPIC_ID.test(text)) return Buffer.from(text ?? '', 'hex')
  throw invalidField('topicId', `topicId is ${JSON.stringify(text.slice(0, 80))}; it must be 32 hexadecimal digits`)
}
