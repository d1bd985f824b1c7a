/** CreateTopics, DeleteTopics and CreatePartitions. */

import {
  CreatePartitions,
  type CreatePartitionsRequest,
  type CreatePartitionsResponse,
  CreateTopics,
  type CreateTopicsRequest,
  type CreateTopicsResponse,
  DeleteTopics,
  type DeleteTopicsRequest,
  type DeleteTopicsResponse,
  type Draft,
  KAFKA_ERRORS,
  NO_UUID,
} from '@stratalog/kafka'
import { StratalogError } from '@stratalog/proto'
import type { ClientServices } from '../../../service/client-services.ts'
import { invalidField } from '../../../service/invalid-field.ts'
import type { TopicApi } from '../../../service/topics/topic-api.ts'
import { type KafkaContext, type KafkaHandler, kafkaHandler } from '../handler.ts'
import { errorFields, mapItemResults } from '../item-results.ts'
import { settingMessage, sharedMessages } from './configs.ts'

type NewTopic = CreateTopicsRequest['topics'][number]

/** A partition count or replication factor that selects the broker's default. */
const USE_BROKER_DEFAULT = -1
/** A command id lets the controller recognize a retried change. Kafka's requests have none. */
const NO_COMMAND_ID = ''
const DELETE_BY_NAME_OPTIONS = {
  commandId: NO_COMMAND_ID,
  topicId: Buffer.alloc(0),
  validateOnly: false,
  isRetentionOptional: true,
}

export function topicHandlers(services: ClientServices): readonly KafkaHandler[] {
  return [
    kafkaHandler(CreateTopics, [2, 7], (context, request) => createTopics(services, context, request), {
      quotaErrorsSince: 6,
    }),
    kafkaHandler(DeleteTopics, [1, 6], (context, request) => deleteTopics(services, context, request), {
      quotaErrorsSince: 5,
    }),
    kafkaHandler(CreatePartitions, [0, 3], (context, request) => createPartitions(services, context, request), {
      quotaErrorsSince: 3,
    }),
  ]
}

async function createTopics(
  { topics, configs }: ClientServices,
  context: KafkaContext,
  { topics: requested, validateOnly }: CreateTopicsRequest,
): Promise<Draft<CreateTopicsResponse>> {
  const messagesOf = sharedMessages(settingMessage)
  const results = await mapItemResults(
    deduplicate(requested, ({ name }) => name),
    async ({ item, isRepeated }) => {
      if (isRepeated) throw duplicateTopicError(item.name)
      const { name } = item
      const options = { validateOnly, commandId: NO_COMMAND_ID }
      const topic = await topics.create(context, { name, ...(await parseNewTopic(topics, context, item)), ...options })
      const created = { name, topicId: topic.topicId.toString('hex'), errorMessage: null }
      const settings = configs.settingsOf(context, topic)
      if (settings === null) return { ...created, topicConfigErrorCode: KAFKA_ERRORS.TOPIC_AUTHORIZATION_FAILED }
      return {
        ...created,
        numPartitions: topic.partitions.length,
        replicationFactor: topic.replicationFactor,
        configs: messagesOf(settings),
      }
    },
    ({ item }, error) => ({ name: item.name, ...errorFields(error) }),
  )
  return { topics: results }
}

/**
 * Parses a new topic's settings and placement. If they are invalid, the name is validated before that error is thrown,
 * because in Kafka errors about the name, such as TOPIC_ALREADY_EXISTS, take precedence.
 */
async function parseNewTopic(topics: TopicApi, context: KafkaContext, topic: NewTopic) {
  try {
    return { configs: configsOf(topic), ...placementOf(topic) }
  } catch (error) {
    const configs = Object.fromEntries(
      topic.configs.flatMap(({ name, value }) => (value === null ? [] : [[name, value]])),
    )
    const minimalTopic = { name: topic.name, partitionCount: 1, replicationFactor: 1, configs }
    await topics.create(context, { ...minimalTopic, validateOnly: true, commandId: NO_COMMAND_ID })
    throw error
  }
}

function placementOf({ numPartitions, replicationFactor, assignments }: NewTopic) {
  const counts = {
    partitionCount: numPartitions === USE_BROKER_DEFAULT ? null : numPartitions,
    replicationFactor: replicationFactor === USE_BROKER_DEFAULT ? null : replicationFactor,
  }
  if (assignments.length === 0 && replicationFactor < 1 && replicationFactor !== USE_BROKER_DEFAULT) {
    const text = `replication factor is ${replicationFactor}; it must be at least 1, or -1 for the default`
    throw new StratalogError('INVALID_REPLICATION_FACTOR', text)
  }
  if (assignments.length === 0) return counts
  if (counts.partitionCount !== null || counts.replicationFactor !== null) {
    throw invalidField(
      'num_partitions',
      'the partition count and replication factor must be -1 if assignments are given',
    )
  }
  const ordered = [...assignments].sort((a, b) => a.partitionIndex - b.partitionIndex)
  if (ordered.some(({ partitionIndex }, index) => partitionIndex !== index)) {
    throw new StratalogError('INVALID_REPLICA_ASSIGNMENT', 'assigned partitions must be numbered from 0, without gaps')
  }
  return { ...counts, assignments: ordered.map(({ brokerIds }) => brokerIds) }
}

function configsOf({ configs }: NewTopic): Record<string, string> {
  return Object.fromEntries(
    configs.map(({ name, value }) => {
      if (value !== null) return [name, value]
      throw new StratalogError('INVALID_CONFIG', `${name} has no value`, { metadata: { key: name } })
    }),
  )
}

async function deleteTopics(
  { topics }: ClientServices,
  context: KafkaContext,
  { topics: byNameOrId, topicNames }: DeleteTopicsRequest,
): Promise<Draft<DeleteTopicsResponse>> {
  const requested = [...byNameOrId, ...topicNames.map((name) => ({ name, topicId: NO_UUID }))]
  const responses = await mapItemResults(
    deduplicate(requested, ({ name, topicId }) => `${topicId} ${name}`),
    async ({ item: { name, topicId }, isRepeated }) => {
      if (name === null && topicId === NO_UUID) throw invalidField('name', 'a topic needs a name or an id')
      if (isRepeated)
        throw name === null ? invalidField('topic_id', `${topicId} is in the request twice`) : duplicateTopicError(name)
      if (name === null) return { topicId, ...(await topics.deleteById(context, topicId)) }
      if (topicId !== NO_UUID) throw invalidField('topic_id', 'specify a topic by name or by id, not both')
      const deleted = await topics.delete(context, { name, ...DELETE_BY_NAME_OPTIONS })
      return { name, topicId: deleted.topicId.toString('hex') }
    },
    // If the caller may describe a topic that it specified by id, the response includes its name.
    ({ item: { name, topicId } }, error) => ({ name: name ?? error.topic, topicId, ...errorFields(error) }),
  )
  return { responses }
}

async function createPartitions(
  { topics }: ClientServices,
  context: KafkaContext,
  { topics: requested, validateOnly }: CreatePartitionsRequest,
): Promise<Draft<CreatePartitionsResponse>> {
  const results = await mapItemResults(
    deduplicate(requested, ({ name }) => name),
    async ({ item: { name, count, assignments }, isRepeated }) => {
      if (isRepeated) throw duplicateTopicError(name)
      await topics.addPartitions(context, {
        name,
        partitionCount: count,
        mayMoveKeys: true,
        ...(assignments === null ? {} : { assignments: assignments.map(({ brokerIds }) => brokerIds) }),
        validateOnly,
        commandId: NO_COMMAND_ID,
      })
      return { name }
    },
    ({ item: { name } }, error) => ({ name, ...errorFields(error) }),
  )
  return { results }
}

/** Returns one item per key, and whether the key was repeated. */
function deduplicate<Item>(items: readonly Item[], keyOf: (item: Item) => string) {
  const byKey = new Map<string, { readonly item: Item; readonly isRepeated: boolean }>()
  for (const item of items) byKey.set(keyOf(item), { item, isRepeated: byKey.has(keyOf(item)) })
  return [...byKey.values()]
}

function duplicateTopicError(name: string): StratalogError {
  return new StratalogError('INVALID_REQUEST', `topic ${JSON.stringify(name)} is in the request twice`, { topic: name })
}
