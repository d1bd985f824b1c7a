import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  AlterConfigs,
  DescribeConfigs,
  IncrementalAlterConfigs,
  KAFKA_ERRORS,
  ListConfigResources,
} from '@stratalog/kafka'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { describeReadOnlySetting } from '../../../config/broker-settings.ts'
import { BrokerCore } from '../../../testing/broker-core.ts'
import { type KafkaCall, kafkaCalls } from '../../../testing/clients/kafka-calls.ts'
import { FakeFileSystem } from '../../../testing/disk/fake-file-system.ts'
import { MemoryStore } from '../../../testing/disk/memory-store.ts'
import { configHandlers } from './configs.ts'

const TOPIC = 2
const BROKER = 4
const [SET, DELETE, APPEND, SUBTRACT] = [0, 1, 2, 3] as const

async function started(): Promise<{ core: BrokerCore; call: KafkaCall }> {
  const brokerSettings = [describeReadOnlySetting('group.session.timeout.ms', '45000', 'default', 'long', '')]
  const parts = { fileSystem: new FakeFileSystem(), store: new MemoryStore(), clock: new ManualClock() }
  const core = await BrokerCore.start({ ...parts, clients: { brokerSettings } })
  return { core, call: kafkaCalls(configHandlers(core.clients)) }
}

const topic = (resourceName: string) => ({ resourceType: TOPIC, resourceName, configurationKeys: null })

/** The values that were set on the topic itself. */
function setOn(core: BrokerCore, name: string): Record<string, string> {
  return Object.fromEntries(core.controller.image.topicsByName.get(name)!.configs)
}

test('every version of DescribeConfigs lists the settings that Kafka has, with their values and sources', async () => {
  const { core, call } = await started()
  await core.createTopic('schemas', 1, { 'cleanup.policy': 'compact' })
  for (let version = 1; version <= 4; version++) {
    const { results } = await call(DescribeConfigs, version, { resources: [topic('schemas')], includeSynonyms: true })
    assert.equal(results[0]!.errorCode, KAFKA_ERRORS.NONE)
    const settings = new Map(results[0]!.configs.map((setting) => [setting.name, setting]))
    for (const name of [
      'retention.ms',
      'min.insync.replicas',
      'message.timestamp.type',
      'unclean.leader.election.enable',
    ]) {
      assert.ok(settings.has(name), name)
    }
    const policy = settings.get('cleanup.policy')!
    assert.deepEqual(
      [policy.value, policy.configSource, policy.readOnly, policy.isSensitive],
      ['compact', 1, false, false],
    )
    assert.deepEqual(
      policy.synonyms.map(({ name, value, source }) => `${name}=${value} ${source}`),
      ['cleanup.policy=compact 1', 'cleanup.policy=delete 5'],
    )
    assert.equal(settings.get('min.insync.replicas')!.configSource, 3)
    const compression = settings.get('compression.type')!
    assert.deepEqual([compression.value, compression.configSource, compression.readOnly], ['producer', 5, false])
  }
  await core.stop()
})

test('DescribeConfigs returns the requested settings, and a separate error for each resource', async () => {
  const { core, call } = await started()
  await core.createTopic('orders')
  const { results } = await call(DescribeConfigs, 4, {
    resources: [
      { ...topic('orders'), configurationKeys: ['retention.ms', 'unknown'] },
      topic('nowhere'),
      { resourceType: 16, resourceName: 'metrics', configurationKeys: null },
      { resourceType: 32, resourceName: 'readers', configurationKeys: ['consumer.session.timeout.ms'] },
      { resourceType: BROKER, resourceName: '2', configurationKeys: null },
      { resourceType: BROKER, resourceName: '1', configurationKeys: ['default.replication.factor'] },
    ],
  })
  assert.deepEqual(
    results.map(({ errorCode, configs }) => [errorCode, configs.map(({ name, value }) => `${name}=${value}`)]),
    [
      [KAFKA_ERRORS.NONE, ['retention.ms=604800000']],
      [KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION, []],
      [KAFKA_ERRORS.INVALID_REQUEST, []],
      [KAFKA_ERRORS.NONE, ['consumer.session.timeout.ms=45000']],
      [KAFKA_ERRORS.BROKER_ID_NOT_REGISTERED, []],
      [KAFKA_ERRORS.NONE, ['default.replication.factor=1']],
    ],
  )
  await core.stop()
})

test('IncrementalAlterConfigs sets and deletes single settings, and appends and subtracts list items', async () => {
  const { core, call } = await started()
  await core.createTopic('orders', 1, { 'retention.ms': '1000' })
  const change = async (name: string, configOperation: number, value: string | null, version = 1) => {
    const resource = { resourceType: TOPIC, resourceName: 'orders', configs: [{ name, configOperation, value }] }
    const { responses } = await call(IncrementalAlterConfigs, version, { resources: [resource] })
    return responses[0]!
  }
  assert.equal((await change('segment.ms', SET, '5000', 0)).errorCode, KAFKA_ERRORS.NONE)
  assert.equal((await change('retention.ms', DELETE, null)).errorCode, KAFKA_ERRORS.NONE)
  assert.equal((await change('cleanup.policy', APPEND, 'compact')).errorCode, KAFKA_ERRORS.NONE)
  assert.deepEqual(setOn(core, 'orders'), { 'segment.ms': '5000', 'cleanup.policy': 'delete,compact' })
  assert.equal((await change('cleanup.policy', SUBTRACT, 'delete')).errorCode, KAFKA_ERRORS.NONE)
  assert.equal(setOn(core, 'orders')['cleanup.policy'], 'compact')

  for (const [name, operation, value, code, text] of [
    ['retention.ms', SET, 'long', KAFKA_ERRORS.INVALID_CONFIG, /retention\.ms is "long"/],
    ['retention.ms', SET, null, KAFKA_ERRORS.INVALID_REQUEST, /has no value/],
    ['retention.ms', APPEND, '5', KAFKA_ERRORS.INVALID_CONFIG, /not a list/],
    ['retention.ms', 7, '5', KAFKA_ERRORS.INVALID_REQUEST, /no operation 7/],
    ['compression.type', SET, 'LZ4', KAFKA_ERRORS.INVALID_CONFIG, /it must be producer or/],
    ['min.insync.replicas', SET, '0', KAFKA_ERRORS.INVALID_CONFIG, /an integer from 1/],
    ['ssl.truststore.location', SET, '/etc/hosts', KAFKA_ERRORS.INVALID_CONFIG, /ssl\.truststore\.location/],
    ['sasl.jaas.config', SET, 'a.Module required;', KAFKA_ERRORS.INVALID_CONFIG, /sasl\.jaas\.config/],
  ] as const) {
    const { errorCode, errorMessage } = await change(name, operation, value)
    assert.equal(errorCode, code, name)
    assert.match(errorMessage ?? '', text)
  }
  for (const [name, operation, value] of [
    ['compression.type', SET, 'producer'],
    ['min.insync.replicas', SET, '1'],
    ['leader.replication.throttled.replicas', DELETE, null],
    ['unknown', DELETE, null],
  ] as const) {
    assert.equal((await change(name, operation, value)).errorCode, KAFKA_ERRORS.NONE, name)
  }
  assert.deepEqual(Object.keys(setOn(core, 'orders')).sort(), [
    'cleanup.policy',
    'compression.type',
    'min.insync.replicas',
    'segment.ms',
  ])
  await core.stop()
})

test('AlterConfigs replaces all overrides; a validate-only request changes nothing', async () => {
  const { core, call } = await started()
  await core.createTopic('orders', 1, { 'retention.ms': '1000', 'segment.ms': '5000' })
  const configs = [{ name: 'segment.ms', value: '6000' }]
  const resources = [{ resourceType: TOPIC, resourceName: 'orders', configs }]
  for (let version = 0; version <= 2; version++) {
    const { responses } = await call(AlterConfigs, version, { resources, validateOnly: version === 0 })
    assert.equal(responses[0]!.errorCode, KAFKA_ERRORS.NONE)
    const expected = version === 0 ? { 'retention.ms': '1000', 'segment.ms': '5000' } : { 'segment.ms': '6000' }
    assert.deepEqual(setOn(core, 'orders'), expected)
  }
  await core.stop()
})

test('setting an unknown broker setting is rejected, and deleting it is accepted', async () => {
  const { core, call } = await started()
  const change = async (configOperation: number, value: string | null): Promise<number> => {
    const configs = [{ name: 'ssl.keystore.location', configOperation, value }]
    const resources = [{ resourceType: BROKER, resourceName: '1', configs }]
    return (await call(IncrementalAlterConfigs, 1, { resources })).responses[0]!.errorCode
  }
  assert.equal(await change(SET, 'a.jks'), KAFKA_ERRORS.INVALID_REQUEST)
  assert.equal(await change(DELETE, null), KAFKA_ERRORS.NONE)
  await core.stop()
})

test('ListConfigResources names topics and brokers', async () => {
  const { core, call } = await started()
  await core.createTopic('orders')
  assert.deepEqual((await call(ListConfigResources, 0, {})).configResources, [])
  const { configResources } = await call(ListConfigResources, 1, {})
  assert.deepEqual(
    configResources.map(({ resourceName, resourceType }) => [resourceType, resourceName]),
    [
      [TOPIC, 'orders'],
      [BROKER, '1'],
    ],
  )
  await core.stop()
})

test('a resource that a request alters twice is rejected, and the others are altered', async () => {
  const { core, call } = await started()
  for (const name of ['twice', 'once']) await core.createTopic(name, 1)
  const configs = [{ name: 'retention.ms', value: '1000', configOperation: SET }]
  const resources = ['twice', 'once', 'twice'].map((resourceName) => ({ resourceType: TOPIC, resourceName, configs }))
  const { INVALID_REQUEST, NONE } = KAFKA_ERRORS
  const incremental = await call(IncrementalAlterConfigs, 1, { resources })
  for (const { responses } of [incremental, await call(AlterConfigs, 2, { resources })])
    assert.deepEqual(
      responses.map(({ errorCode }) => errorCode),
      [INVALID_REQUEST, NONE, INVALID_REQUEST],
    )
  assert.deepEqual([setOn(core, 'twice'), setOn(core, 'once')], [{}, { 'retention.ms': '1000' }])
  await core.stop()
})
