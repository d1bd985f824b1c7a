/** Handlers that list, describe, create, resize and delete topics. */
import type { PartitionMove, Topic, TopicsOperations } from '@stratalog/proto/http-api'
import type { ClientServices } from '../../../service/client-services.ts'
import type { Rates } from '../../../service/statistics/traffic-rates.ts'
import type { TopicDescription } from '../../../service/topics/topic-api.ts'
import type { ListedTopic } from '../../../service/topics/topic-list.ts'
import { apiErrorOf } from '../error-response.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'
import type { HttpCall } from '../http-call.ts'
import { groupAsJson } from './groups.ts'
import { topicIdOf } from './topic-ids.ts'

type Operations = Pick<
  TopicsOperations,
  | 'listTopics'
  | 'createTopic'
  | 'describeTopic'
  | 'deleteTopic'
  | 'addPartitions'
  | 'listTopicGroups'
  | 'changeReplicationFactor'
>

/** Topic permissions that determine which actions the console offers. */
const PERMISSIONS = ['read', 'write', 'alter', 'delete', 'alter-configs'] as const satisfies Topic['rights']
/** A command id deduplicates retries. HTTP requests need none, because they are not retried automatically. */
export const NO_COMMAND_ID = ''

export function topicHandlers({ services }: HandlerOptions): Handlers<Operations> {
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
      const changed = await topics.changeReplicationFactor(call, {
        name: topic,
        replicationFactor,
        validateOnly: dryRun,
      })
      return { moves: movesOf(changed) }
    },
    listTopicGroups: async (call, { topic }) => {
      await topicList.describe(call, topic)
      const list = await groups.listProgress(call)
      const readers = list.groups.filter((group) => group.topics.some((each) => each.topic === topic))
      return { groups: readers.map(groupAsJson), errors: list.errors.map(apiErrorOf) }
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
  }
}

/** Describes a topic that the request has created or changed, possibly in a dry run. */
export async function changedTopicAsJson(
  services: ClientServices,
  call: HttpCall,
  topic: TopicDescription,
): Promise<Topic> {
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

export function ratesOf(rates: Rates | null): Pick<Topic, `${string}PerSecond` & keyof Topic> {
  return {
    recordsInPerSecond: rates?.recordsIn ?? null,
    bytesInPerSecond: rates?.bytesIn ?? null,
    bytesOutPerSecond: rates?.bytesOut ?? null,
  }
}
