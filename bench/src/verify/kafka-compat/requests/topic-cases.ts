/**
 * Test cases that compare how Kafka and Stratalog respond to Metadata and topic administration requests. The optional
 * last argument of `requestCase` describes an expected difference.
 */

import {
  AlterConfigs,
  CreatePartitions,
  CreateTopics,
  DeleteRecords,
  DeleteTopics,
  DescribeConfigs,
  IncrementalAlterConfigs,
  Metadata,
  NO_UUID,
} from '@stratalog/kafka'
import { withRetries } from '../../../with-retries.ts'
import { type RequestCase, type RequestTarget, requestCase } from './request-case.ts'
import { settingValueCases } from './setting-value-cases.ts'
import { batchOf, createTopic, produce } from './topics.ts'

const TOPIC = 'described'
const TIMEOUT_MS = 10_000
const TOPIC_RESOURCE = 2
const SET_OPERATION = 0
const DELETE_OPERATION = 1

async function metadataOf({ connection }: RequestTarget, version: number, topics: readonly object[] | null) {
  const response = await connection.call(Metadata, version, { topics, allowAutoTopicCreation: version < 4 })
  return response.topics
    .filter(({ name }) => name === TOPIC || (topics !== null && topics.length > 0))
    .sort((a, b) => String(a.name).localeCompare(String(b.name)))
    .map(({ errorCode, name, isInternal, partitions, topicAuthorizedOperations }) => ({
      errorCode,
      name,
      isInternal,
      topicAuthorizedOperations,
      partitions: partitions.map(({ partitionIndex, errorCode: code, replicaNodes }) => [
        partitionIndex,
        code,
        replicaNodes.length,
      ]),
    }))
}

async function tryCreateTopic({ connection }: RequestTarget, topic: object, validateOnly = false) {
  const topics = [{ numPartitions: 1, replicationFactor: 1, ...topic }]
  const response = await connection.call(CreateTopics, 7, { topics, timeoutMs: TIMEOUT_MS, validateOnly })
  return response.topics.map(({ errorCode, numPartitions, replicationFactor }) => [
    errorCode,
    numPartitions,
    replicationFactor,
  ])
}

const metadataCases: readonly RequestCase[] = [
  requestCase('Metadata in its versions', async (target) => {
    await createTopic(target, TOPIC, {}, 2)
    const outcomes = []
    for (const version of [0, 1, 4, 7, 9, 12, 13]) outcomes.push(await metadataOf(target, version, [{ name: TOPIC }]))
    return outcomes
  }),
  requestCase('Metadata of all topics and of none', async (target) => [
    await metadataOf(target, 0, []),
    await metadataOf(target, 4, []),
    await metadataOf(target, 4, null),
  ]),
  requestCase('Metadata of topics that do not exist', async (target) => [
    await metadataOf(target, 9, [{ name: 'no-such-topic' }]),
    await metadataOf(target, 9, [{ name: 'bad name' }, { name: '' }, { name: 'x'.repeat(250) }, { name: '..' }]),
    await metadataOf(target, 12, [{ name: null, topicId: 'ab'.repeat(16) }]),
  ]),
  requestCase(
    'Metadata auto-creates a topic if allowed',
    async ({ connection }) => {
      const send = () => connection.call(Metadata, 9, { topics: [{ name: 'made' }], allowAutoTopicCreation: true })
      const first = (await send()).topics[0]?.errorCode
      return withRetries(async () => {
        const topic = (await send()).topics[0]
        if (topic?.errorCode !== 0) throw new Error(`still ${topic?.errorCode}`)
        return [first, topic.partitions.length]
      })
    },
    'the topic is created before the response is sent',
  ),
]

const administrationCases: readonly RequestCase[] = [
  requestCase('CreateTopics: rejected requests', async (target) => {
    const setting = (name: string, value: string | null) => ({ name: 'refused', configs: [{ name, value }] })
    const invalidTopics = [
      { name: TOPIC },
      { name: 'bad name' },
      { name: 'refused', numPartitions: 0 },
      { name: 'refused', replicationFactor: 0 },
      { name: 'refused', replicationFactor: 5 },
      setting('no.such.setting', '1'),
      setting('retention.ms', 'long'),
      setting('cleanup.policy', 'shred'),
      setting('retention.ms', null),
      { name: 'refused', numPartitions: 2, assignments: [{ partitionIndex: 0, brokerIds: [1] }] },
    ]
    const outcomes = []
    for (const topic of invalidTopics) outcomes.push((await tryCreateTopic(target, topic))[0]?.[0])
    return outcomes
  }),
  requestCase('CreateTopics: defaults, and validate-only', async (target) => [
    await tryCreateTopic(target, { name: 'checked' }, true),
    await metadataOf(target, 9, [{ name: 'checked' }]),
    await tryCreateTopic(target, { name: 'defaults', numPartitions: -1, replicationFactor: -1 }),
  ]),
  requestCase('CreatePartitions: more, as many, fewer', async (target) => {
    const outcomes = []
    for (const [name, count] of [
      [TOPIC, 3],
      [TOPIC, 3],
      [TOPIC, 1],
      ['no-such-topic', 5],
    ] as const) {
      const request = { topics: [{ name, count, assignments: null }], timeoutMs: TIMEOUT_MS, validateOnly: false }
      outcomes.push((await target.connection.call(CreatePartitions, 3, request)).results[0]?.errorCode)
    }
    return outcomes
  }),
  requestCase('DeleteTopics: by name and by id', async (target) => {
    const byId = await createTopic(target, 'deleted-by-id')
    await createTopic(target, 'deleted-by-name')
    const send = async (topic: object) =>
      (await target.connection.call(DeleteTopics, 6, { topics: [topic], timeoutMs: TIMEOUT_MS })).responses[0]
        ?.errorCode
    return [
      await send({ topicId: byId }),
      await send({ name: 'deleted-by-name' }),
      await send({ name: 'no-such-topic' }),
      await send({ topicId: 'ab'.repeat(16) }),
      await send({ name: TOPIC, topicId: NO_UUID }),
    ]
  }),
  requestCase('a topic that is named twice, or not at all', async ({ connection }) => {
    const twice = [{ name: TOPIC }, { name: TOPIC }]
    const deleteTopics = async (topics: readonly object[]) =>
      (await connection.call(DeleteTopics, 6, { topics, timeoutMs: TIMEOUT_MS })).responses.map(
        ({ errorCode }) => errorCode,
      )
    const { topics } = await connection.call(Metadata, 12, { topics: twice, allowAutoTopicCreation: false })
    return [await deleteTopics(twice), await deleteTopics([{ name: null }]), topics.length]
  }),
  requestCase('DeleteRecords: up to an offset, to the end, beyond it', async (target) => {
    await createTopic(target, 'shortened')
    await produce(target, 'shortened', batchOf(10))
    const outcomes = []
    for (const offset of [4, 2, -1, 50]) {
      const topics = [{ name: 'shortened', partitions: [{ partitionIndex: 0, offset }] }]
      const response = await target.connection.call(DeleteRecords, 2, { topics, timeoutMs: TIMEOUT_MS })
      outcomes.push(response.topics[0]?.partitions[0])
    }
    return outcomes
  }),
]

const configCases: readonly RequestCase[] = [
  requestCase(
    'DescribeConfigs lists the settings of a topic',
    async (target) => {
      await createTopic(target, 'settings', { 'retention.ms': '1000' })
      const resources = [{ resourceType: TOPIC_RESOURCE, resourceName: 'settings', configurationKeys: null }]
      const [result] = (await target.connection.call(DescribeConfigs, 4, { resources })).results
      return result?.configs.map(({ name }) => name).sort()
    },
    '`flush.policy` is one more',
  ),
  requestCase('DescribeConfigs: values and where they come from', async ({ connection }) => {
    const configurationKeys = ['retention.ms', 'cleanup.policy', 'no.such.setting']
    const resources = [{ resourceType: TOPIC_RESOURCE, resourceName: 'settings', configurationKeys }]
    const [result] = (await connection.call(DescribeConfigs, 4, { resources })).results
    return result?.configs
      .map(({ name, value, readOnly, configSource, isSensitive, configType }) => [
        name,
        value,
        readOnly,
        configSource,
        isSensitive,
        configType,
      ])
      .sort()
  }),
  requestCase('settings are changed one by one and all together', async ({ connection }) => {
    const resource = { resourceType: TOPIC_RESOURCE, resourceName: 'settings' }
    const alterOne = async (name: string, configOperation: number, value: string | null) => {
      const resources = [{ ...resource, configs: [{ name, configOperation, value }] }]
      return (await connection.call(IncrementalAlterConfigs, 1, { resources })).responses[0]?.errorCode
    }
    const resources = [{ ...resource, configs: [{ name: 'retention.ms', value: '3000' }] }]
    return [
      await alterOne('retention.ms', SET_OPERATION, '2000'),
      await alterOne('retention.ms', DELETE_OPERATION, null),
      await alterOne('no.such.setting', SET_OPERATION, '1'),
      await alterOne('retention.ms', SET_OPERATION, 'long'),
      (await connection.call(AlterConfigs, 2, { resources })).responses[0]?.errorCode,
    ]
  }),
  requestCase('settings of a topic that does not exist', async ({ connection }) => {
    const resources = [{ resourceType: TOPIC_RESOURCE, resourceName: 'no-such-topic', configurationKeys: null }]
    return (await connection.call(DescribeConfigs, 4, { resources })).results[0]?.errorCode
  }),
]

export const topicCases: readonly RequestCase[] = [
  ...metadataCases,
  ...administrationCases,
  ...configCases,
  ...settingValueCases,
]
