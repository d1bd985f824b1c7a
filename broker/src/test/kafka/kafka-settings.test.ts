import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import {
  AlterConfigs,
  ApiVersions,
  CreateTopics,
  DeleteRecords,
  DeleteTopics,
  DescribeConfigs,
  FindCoordinator,
  IncrementalAlterConfigs,
  InitProducerId,
  KAFKA_ERRORS,
  Metadata,
} from '@stratalog/kafka'
import { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import { startTestBroker, type TestBroker } from '../../testing/index.ts'

const [TOPIC, BROKER] = [2, 4]
const [SET, DELETE, APPEND, SUBTRACT] = [0, 1, 2, 3]
const LONG_MAX = '9223372036854775807'

let broker: TestBroker
let kafka: KafkaWireClient

before(async () => {
  broker = await startTestBroker()
  kafka = await KafkaWireClient.connect(broker.bootstrap)
})

after(async () => {
  kafka[Symbol.dispose]()
  await broker.stop()
})

async function create(name: string, values: Record<string, string> = {}): Promise<number> {
  const configs = Object.entries(values).map(([key, value]) => ({ name: key, value }))
  const topics = [{ name, numPartitions: 1, replicationFactor: 1, configs }]
  return (await kafka.call(CreateTopics, 7, { topics, timeoutMs: 30_000 })).topics[0]!.errorCode
}

async function change(resourceType: number, resourceName: string, name: string, value: string | null, operation = SET) {
  const resources = [{ resourceType, resourceName, configs: [{ name, value, configOperation: operation }] }]
  return (await kafka.call(IncrementalAlterConfigs, 1, { resources })).responses[0]!.errorCode
}

/** @param source Kafka's number of the only source to include. */
async function described(resourceType: number, resourceName: string, source?: number) {
  const resources = [{ resourceType, resourceName, configurationKeys: [] }]
  const { configs } = (await kafka.call(DescribeConfigs, 4, { resources })).results[0]!
  const wanted = configs.filter(({ configSource }) => source === undefined || configSource === source)
  return Object.fromEntries(wanted.map(({ name, value }) => [name, value]))
}

test("Kafka's topic settings are read back as set, in normal form", async () => {
  const asSet = {
    'retention.ms': LONG_MAX,
    'min.insync.replicas': '3',
    'compression.type': 'producer',
    'unclean.leader.election.enable': 'true',
    'leader.replication.throttled.replicas': '0:1,1:2',
    'max.message.bytes': '2147483647',
  }
  const given = { 'cleanup.policy': ' compact , compact', preallocate: 'TRUE', 'min.cleanable.dirty.ratio': '1e-2' }
  const normal = { 'cleanup.policy': 'compact', preallocate: 'true', 'min.cleanable.dirty.ratio': '0.01' }
  assert.equal(await create('__strimzi_canary', { ...asSet, ...given }), KAFKA_ERRORS.NONE)
  assert.deepEqual(await described(TOPIC, '__strimzi_canary', 1), { ...asSet, ...normal })
})

test('a list can become empty, and compaction lags must not conflict', async () => {
  await create('lists', { 'min.compaction.lag.ms': '10' })
  assert.equal(await change(TOPIC, 'lists', 'cleanup.policy', 'delete', SUBTRACT), KAFKA_ERRORS.NONE)
  assert.equal((await described(TOPIC, 'lists', 1))['cleanup.policy'], '')
  assert.equal(await change(TOPIC, 'lists', 'max.compaction.lag.ms', '9'), KAFKA_ERRORS.INVALID_CONFIG)
  assert.equal(await change(TOPIC, 'lists', 'max.compaction.lag.ms', '10'), KAFKA_ERRORS.NONE)
  assert.equal(await change(TOPIC, 'bad name', 'retention.ms', '1'), KAFKA_ERRORS.INVALID_TOPIC_EXCEPTION)
})

test("dynamic broker settings are read back under Kafka's names", async () => {
  const values = { 'log.retention.ms': '7200000', 'num.io.threads': '16', 'max.connections': '2147483647' }
  for (const [name, value] of Object.entries(values)) assert.equal(await change(BROKER, '', name, value), 0, name)
  assert.equal(await change(BROKER, '1', 'leader.replication.throttled.rate', '+1000'), KAFKA_ERRORS.NONE)
  assert.equal(await change(BROKER, '1', 'metric.reporters', 'a.Reporter', APPEND), KAFKA_ERRORS.NONE)
  const shared = await described(BROKER, '')
  const own = await described(BROKER, '1')
  for (const [name, value] of Object.entries(values)) assert.deepEqual([shared[name], own[name]], [value, value])
  assert.deepEqual([own['leader.replication.throttled.rate'], own['log.retention.hours']], ['1000', '2'])
  const resources = [{ resourceType: BROKER, resourceName: '1', configurationKeys: ['max.connections'] }]
  const { results } = await kafka.call(DescribeConfigs, 4, { resources, includeDocumentation: true })
  assert.match(results[0]!.configs[0]!.documentation!, /in effect: 1000000/)

  const configs = Object.entries({ ...shared, 'log.retention.ms': '-1' }).map(([name, value]) => ({ name, value }))
  await kafka.call(AlterConfigs, 2, { resources: [{ resourceType: BROKER, resourceName: '', configs }] })
  assert.equal((await described(BROKER, '1'))['log.retention.hours'], '-1')
  assert.equal(await change(BROKER, '1', 'log.retention.hours', null, DELETE), KAFKA_ERRORS.NONE)
})

test('unsupported security-related broker settings are rejected', async () => {
  for (const [name, value] of [
    ['listener.name.plaintext.ssl.client.auth', 'required'],
    ['max.connections.per.ip.overrides', '192.0.2.1:0'],
    ['max.connections.per.ip', '0'],
  ] as const) {
    assert.equal(await change(BROKER, '1', name, value), KAFKA_ERRORS.INVALID_REQUEST, name)
  }
})

test('admin tools find the listeners, the replication settings and the features', async () => {
  const settings = await described(BROKER, '1')
  const listener = `PLAINTEXT://${broker.bootstrap}`
  assert.deepEqual([settings['listeners'], settings['advertised.listeners']], [listener, listener])
  assert.equal(settings['min.insync.replicas'], '1')
  const software = { clientSoftwareName: 'test', clientSoftwareVersion: '1' }
  assert.deepEqual(
    (await kafka.call(ApiVersions, 4, software)).finalizedFeatures.map(({ name }) => name),
    ['group.version', 'metadata.version', 'share.version', 'transaction.version'],
  )
})

test('transaction.max.timeout.ms admits one hour by default, and can be changed', { timeout: 60_000 }, async () => {
  const init = async (transactionTimeoutMs: number): Promise<number> => {
    const request = { transactionalId: 'flink', transactionTimeoutMs, producerId: -1, producerEpoch: -1 }
    const final: readonly number[] = [KAFKA_ERRORS.NONE, KAFKA_ERRORS.INVALID_TRANSACTION_TIMEOUT]
    for (;;) {
      await kafka.call(FindCoordinator, 3, { key: 'flink', keyType: 1 })
      const { errorCode } = await kafka.call(InitProducerId, 4, request)
      if (final.includes(errorCode)) return errorCode
    }
  }
  assert.equal(await init(3_600_000), KAFKA_ERRORS.NONE)
  assert.equal(await init(3_600_001), KAFKA_ERRORS.INVALID_TRANSACTION_TIMEOUT)
  assert.equal(await change(BROKER, '', 'transaction.max.timeout.ms', '7200000'), KAFKA_ERRORS.NONE)
  assert.equal(await init(3_600_001), KAFKA_ERRORS.NONE)
})

test('a topic that a request names twice appears once in the response', async () => {
  await create('twice')
  const topics = [{ name: 'twice' }, { name: 'twice' }]
  const { responses } = await kafka.call(DeleteTopics, 6, { topics, timeoutMs: 30_000 })
  assert.deepEqual(
    responses.map(({ errorCode }) => errorCode),
    [KAFKA_ERRORS.INVALID_REQUEST],
  )
  assert.equal((await kafka.call(Metadata, 12, { topics })).topics.length, 1)
})

test('DeleteRecords reports an unknown partition before a negative offset', async () => {
  await create('shortened')
  const partitions = [0, 1].map((partitionIndex) => ({ partitionIndex, offset: -2 }))
  const request = { topics: [{ name: 'shortened', partitions }], timeoutMs: 30_000 }
  const { topics } = await kafka.call(DeleteRecords, 2, request)
  assert.deepEqual(
    topics[0]!.partitions.map(({ errorCode }) => errorCode),
    [KAFKA_ERRORS.OFFSET_OUT_OF_RANGE, KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION],
  )
})
