/** Handlers that list, describe, create and delete topics. */
import type { Topic, TopicsOperations } from '@stratalog/proto/http-api'
import type { Rates } from '../../../service/statistics/traffic-rates.ts'
import type { ListedTopic } from '../../../service/topics/topic-list.ts'
import { apiErrorOf } from '../error-response.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'
import type { HttpCall } from '../http-call.ts'
import { groupAsJson } from './groups.ts'
import { topicIdOf } from './topic-ids.ts'

type Operations = Pick<
  TopicsOperations,
  'listTopics' | 'createTopic' | 'describeTopic' | 'deleteTopic' | 'addPartitions' | 'listTopicGroups'
>

/** Topic permissions that determine which actions the console offers. */
const PERMISSIONS = ['read', 'write', 'alter', 'delete', 'alter-configs'] as const satisfies Topic['rights']
/** A command id deduplicates retries. HTTP requests need none, because they are not retried automatically. */
const NO_COMMAND_ID = ''

export function topicHandlers({ services }: HandlerOptions): Handlers<Operations> {
  const { topics, topicList, partitionList, access, groups, queues } = services
  const withPermissions = (call: HttpCall, topic: ListedTopic): Topic => {
    const rights = PERMISSIONS.filter((permission) => access.allows(call, permission, 'topic', topic.name))
    return { ...topicOf(topic), isQueue: queues.topics.isQueue(topic.name), rights }
  }
  return {
    listTopics: async (call, { q, sort, offset, limit, internal }) => {
      const query = { words: q, order: sort, offset, limit, includeInternal: internal }
      const page = await topicList.list(call, query)
      return { ...page, topics: page.topics.map(topicOf) }
    },
    describeTopic: async (call, { topic }) => withPermissions(call, await topicList.describe(call, topic)),
    createTopic: async (call, { dryRun }, { name, partitionCount, replicationFactor, settings }) => {
      const created = await topics.create(call, {
        name,
        partitionCount: partitionCount ?? null,
        replicationFactor: replicationFactor ?? null,
        configs: settings ?? {},
        validateOnly: dryRun,
        commandId: NO_COMMAND_ID,
      })
      return withPermissions(call, await topicList.describeChanged(call, created))
    },
    addPartitions: async (call, { topic, dryRun }, { total }) => {
      const request = { name: topic, partitionCount: total, validateOnly: dryRun, commandId: NO_COMMAND_ID }
      return withPermissions(call, await topicList.describeChanged(call, await topics.addPartitions(call, request)))
    },
    listTopicGroups: async (call, { topic }) => {
      await topicList.describe(call, topic)
      const list = await groups.listProgress(call)
      const readers = list.groups.filter((group) => group.topics.some((each) => each.topic === topic))
      return { groups: readers.map(groupAsJson), errors: list.errors.map(apiErrorOf) }
    },
    deleteTopic: async (call, { topic: name, dryRun, topicId }) => {
      const request = { name, commandId: NO_COMMAND_ID, topicId: topicIdOf(topicId) }
      // Validate first, and collect the sizes and rates for the response, because they are gone after the deletion.
      const deleted = await topics.delete(call, { ...request, validateOnly: true })
      const partitions = await partitionList.list(call, name)
      const readers = (await topicList.describe(call, name)).groups
      if (!dryRun) await topics.delete(call, { ...request, topicId: deleted.topicId, validateOnly: false })
      return {
        topicId: deleted.topicId.toString('hex'),
        logBytes: total(partitions.map(({ log }) => log?.logBytes ?? null)),
        recordsInPerSecond: total(partitions.map(({ rates }) => rates?.recordsIn ?? null)),
        groups: readers.map(({ group }) => group),
      }
    },
  }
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
