/** Dynamic settings on three brokers: changes work over every protocol, through any broker, and persist. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { AlterConfigs, CreateTopics, DescribeConfigs, IncrementalAlterConfigs, KAFKA_ERRORS } from '@stratalog/kafka'
import { AdminService, fromErrorDetail, ProduceService, stratalog } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { requestHttp } from '../testing/clients/http-request.ts'
import { KafkaWireClient } from '../testing/clients/kafka-wire-client.ts'
import { WireClient } from '../testing/clients/wire-client.ts'
import type { TestBroker } from '../testing/test-broker.ts'
import { startTestCluster } from '../testing/test-cluster.ts'

const BROKER = 4
const [SET, DELETE] = [0, 1] as const
const { BrokerConfigSource } = stratalog.v1

let brokers: readonly TestBroker[]
let kafka: KafkaWireClient
let grpc: WireClient

before(async () => {
  brokers = (await startTestCluster({ settings: { 'group.max.size': 50 } })).brokers
  kafka = await KafkaWireClient.connect(brokers[0]!.bootstrap)
  grpc = new WireClient(brokers[1]!.bootstrap)
})
after(async () => {
  kafka[Symbol.dispose]()
  grpc[Symbol.dispose]()
  await Promise.all(brokers.map((each) => each.close()))
})

/**
 * As `kafka-configs --alter --entity-type brokers` sends it.
 * @param resourceName empty = all brokers.
 */
async function alter(resourceName: string, name: string, value: string | null): Promise<readonly [number, string]> {
  const configs = [{ name, configOperation: value === null ? DELETE : SET, value }]
  const resources = [{ resourceType: BROKER, resourceName, configs }]
  const { responses } = await kafka.call(IncrementalAlterConfigs, 1, { resources, validateOnly: false })
  return [responses[0]!.errorCode, responses[0]!.errorMessage ?? '']
}

async function described(resourceName: string, name: string): Promise<readonly unknown[]> {
  const resources = [{ resourceType: BROKER, resourceName, configurationKeys: [name] }]
  const { results } = await kafka.call(DescribeConfigs, 4, {
    resources,
    includeSynonyms: true,
    includeDocumentation: false,
  })
  return results[0]!.configs.flatMap(({ value, configSource, readOnly }) => [value, configSource, readOnly])
}

test('kafka-configs changes one broker and all brokers, and learns why other settings cannot be changed', async () => {
  assert.deepEqual(await alter('', 'group.max.size', '60'), [KAFKA_ERRORS.NONE, ''])
  assert.deepEqual(await alter('3', 'group.max.size', '70'), [KAFKA_ERRORS.NONE, ''])
  await until(() => brokers[2]!.broker.config.settings['group.max.size'] === 70, 'the change of broker 3')
  assert.equal(brokers[0]!.broker.config.settings['group.max.size'], 60)
  // Broker 1 asks broker 3.
  assert.deepEqual(await described('3', 'group.max.size'), ['70', 2, false])
  assert.deepEqual(await described('1', 'group.max.size'), ['60', 3, false])
  assert.deepEqual(await described('', 'group.max.size'), ['60', 3, false])
  assert.deepEqual((await described('1', 'listen')).at(-1), true)

  const [code, text] = await alter('1', 'listen', '0.0.0.0:1')
  assert.equal(code, KAFKA_ERRORS.INVALID_REQUEST)
  assert.match(text, /listen cannot be changed while a broker runs/)
  assert.equal((await alter('9', 'group.max.size', '70'))[0], KAFKA_ERRORS.BROKER_ID_NOT_REGISTERED)

  const resources = [{ resourceType: BROKER, resourceName: '3', configs: [{ name: 'max.connections', value: '900' }] }]
  await kafka.call(AlterConfigs, 2, { resources, validateOnly: false })
  await until(() => brokers[2]!.broker.config.settings['limits.connections.max'] === 900, 'the replaced settings')
  assert.equal(brokers[2]!.broker.config.settings['group.max.size'], 60)
})

test('a name that only the metadata uses is neither accepted nor listed', async () => {
  const [name, storedName] = ['replay.background.bytes.per.second', 'replay.beside.live.bytes.per.second']
  assert.deepEqual(await alter('2', name, '7000000'), [KAFKA_ERRORS.NONE, ''])
  assert.deepEqual(await described('2', name), ['7000000', 2, false])
  assert.deepEqual(await described('2', storedName), [])
  const rejection = [KAFKA_ERRORS.INVALID_REQUEST, `there is no setting ${storedName}; did you mean ${name}?`]
  assert.deepEqual(await alter('2', storedName, '1'), rejection)
  assert.deepEqual(await alter('2', storedName, null), rejection)

  const resources = [{ resourceType: BROKER, resourceName: '2', configs: [] }]
  const { responses } = await kafka.call(AlterConfigs, 2, { resources, validateOnly: false })
  assert.equal(responses[0]!.errorCode, KAFKA_ERRORS.NONE)
  assert.notEqual((await described('2', name))[0], '7000000')
})

test('changed topic defaults apply immediately, also to existing topics', async () => {
  const topics = [{ name: 'before', numPartitions: 1, replicationFactor: 3, assignments: [], configs: [] }]
  await kafka.call(CreateTopics, 7, { topics, timeoutMs: 20_000, validateOnly: false })
  await grpc.call(AdminService.alterBrokerConfig, { set: { 'num.partitions': '4', 'log.segment.bytes': '2000000' } })
  const { topic } = await grpc.call(AdminService.createTopic, { name: 'after' })
  assert.equal(topic?.partitions?.length, 4)
  const { entries } = await grpc.call(AdminService.describeTopicConfig, { name: 'before' })
  assert.equal(entries.find(({ key }) => key === 'segment.bytes')?.value, '2000000')
  // The leader may be a broker that applies the change later than the one that answered.
  await grpc.call(AdminService.alterBrokerConfig, { set: { 'message.max.bytes': '2000' } })
  const records = [{ value: Buffer.alloc(5000) }]
  await until(async () => {
    const { acks } = await grpc.call(ProduceService.produceRecords, { topic: 'before', records })
    const error = acks[0]?.error
    return error != null && fromErrorDetail(error).code === 'MESSAGE_TOO_LARGE'
  }, 'the new limit')
})

test('HTTP shows and changes settings', async () => {
  const { bootstrap } = brokers[2]!
  const change = (body: object) => requestHttp(bootstrap, '/v1/brokers/2/settings', { method: 'PATCH', body })
  const response = await change({ set: { 'metrics.open': 'true' } })
  assert.equal(response.status, 200, response.text)
  const settings = response.json?.['settings'] as { name: string; value: string; source: string }[]
  const open = settings.find(({ name }) => name === 'metrics.open')!
  assert.deepEqual([open.value, open.source], ['true', 'broker'])
  assert.equal((await change({ set: { 'metrics.open': 'perhaps' } })).status, 400)
  const shared = await requestHttp(bootstrap, '/v1/settings')
  assert.match(shared.text, /topic\.defaults\.partition\.count/)
  assert.doesNotMatch(shared.text, /metrics\.open/)
})

test('a dynamic setting survives a restart, and is removed when it is unset', async () => {
  const second = brokers[1]!
  await second.restart()
  assert.equal(second.broker.config.settings['metrics.open'], true)
  assert.equal(second.broker.config.settings['group.max.size'], 60)
  const { entries } = await grpc.call(AdminService.describeBrokerConfig, { brokerId: 2 })
  const size = entries.find(({ key }) => key === 'group.max.size')!
  assert.deepEqual(
    [size.value, size.source, size.changeable],
    ['60', BrokerConfigSource.BROKER_CONFIG_SOURCE_ALL_BROKERS, true],
  )
  assert.ok(entries.every(({ key }) => key !== 'num.partitions'))
  await grpc.call(AdminService.alterBrokerConfig, { unset: ['group.max.size'] })
  assert.equal(second.broker.config.settings['group.max.size'], 50)
})
