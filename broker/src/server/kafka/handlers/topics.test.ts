import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CreatePartitions, CreateTopics, DeleteTopics, KAFKA_ERRORS, NO_UUID } from '@stratalog/kafka'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { BrokerCore, type BrokerCoreOptions } from '../../../testing/broker-core.ts'
import { type KafkaCall, kafkaCalls } from '../../../testing/clients/kafka-calls.ts'
import { FakeFileSystem } from '../../../testing/disk/fake-file-system.ts'
import { MemoryStore } from '../../../testing/disk/memory-store.ts'
import { topicHandlers } from './topics.ts'

async function started(options: Partial<BrokerCoreOptions> = {}): Promise<{ core: BrokerCore; call: KafkaCall }> {
  const core = await BrokerCore.start({
    fileSystem: new FakeFileSystem(),
    store: new MemoryStore(),
    clock: new ManualClock(),
    ...options,
  })
  return { core, call: kafkaCalls(topicHandlers(core.clients)) }
}

const DEFAULTS = { numPartitions: -1, replicationFactor: -1 }

test('every version creates topics that are usable immediately, and deletes them', async () => {
  const { core, call } = await started()
  for (let version = 2; version <= 7; version++) {
    const name = `v${version}`
    const { topics } = await call(CreateTopics, version, { topics: [{ name, numPartitions: 2, replicationFactor: 1 }] })
    assert.deepEqual([topics[0]!.name, topics[0]!.errorCode, topics[0]!.errorMessage], [name, KAFKA_ERRORS.NONE, null])
    if (version >= 5) assert.deepEqual([topics[0]!.numPartitions, topics[0]!.replicationFactor], [2, 1])
    if (version >= 7) assert.equal(topics[0]!.topicId, core.controller.image.topicsByName.get(name)?.topicId)
    assert.ok(core.partition(name, 1).isServing)
  }
  for (let version = 1; version <= 6; version++) {
    const name = `v${version + 1}`
    const request = version === 6 ? { topics: [{ name }] } : { topicNames: [name] }
    const { responses } = await call(DeleteTopics, version, request)
    assert.deepEqual([responses[0]!.name, responses[0]!.errorCode], [name, KAFKA_ERRORS.NONE])
  }
  assert.equal(core.controller.image.topicsByName.size, 0)
  await core.stop()
})

test('each topic of a request has its own error, and the others are created', async () => {
  const { core, call } = await started()
  await core.createTopic('old')
  const named = (name: string, rest: object = {}) => ({ name, ...DEFAULTS, ...rest })
  const { topics } = await call(CreateTopics, 7, {
    topics: [
      named('old'),
      named('a b'),
      named('zero', { numPartitions: 0 }),
      named('wide', { replicationFactor: 2 }),
      named('odd', { configs: [{ name: 'retention.m', value: '1' }] }),
      named('packed', { configs: [{ name: 'compression.type', value: 'zip' }] }),
      named('empty', { configs: [{ name: 'retention.ms', value: null }] }),
      named('twice'),
      named('twice'),
      named('good', {
        configs: [
          { name: 'cleanup.policy', value: 'compact' },
          { name: 'compression.type', value: 'producer' },
        ],
      }),
    ],
  })
  assert.deepEqual(
    topics.map(({ name, errorCode }) => [name, errorCode]),
    [
      ['old', KAFKA_ERRORS.TOPIC_ALREADY_EXISTS],
      ['a b', KAFKA_ERRORS.INVALID_TOPIC_EXCEPTION],
      ['zero', KAFKA_ERRORS.INVALID_PARTITIONS],
      ['wide', KAFKA_ERRORS.INVALID_REPLICATION_FACTOR],
      ['odd', KAFKA_ERRORS.INVALID_CONFIG],
      ['packed', KAFKA_ERRORS.INVALID_CONFIG],
      ['empty', KAFKA_ERRORS.INVALID_CONFIG],
      ['twice', KAFKA_ERRORS.INVALID_REQUEST],
      ['good', KAFKA_ERRORS.NONE],
    ],
  )
  assert.match(topics[5]!.errorMessage ?? '', /compression\.type is "zip"; it must be producer or/)
  const policy = topics[8]!.configs!.find(({ name }) => name === 'cleanup.policy')
  assert.deepEqual([policy?.value, policy?.configSource], ['compact', 1])
  assert.deepEqual(
    [...core.controller.image.topicsByName.get('good')!.configs],
    [
      ['cleanup.policy', 'compact'],
      ['compression.type', 'producer'],
    ],
  )
  await core.stop()
})

test('a validate-only request creates nothing but returns the same response', async () => {
  const { core, call } = await started()
  const { topics } = await call(CreateTopics, 5, { topics: [{ name: 'new', ...DEFAULTS }], validateOnly: true })
  assert.deepEqual([topics[0]!.errorCode, topics[0]!.numPartitions, topics[0]!.replicationFactor], [0, 1, 1])
  assert.equal(core.controller.image.topicsByName.size, 0)
  await core.stop()
})

test('replicas are placed as the client assigns them', async () => {
  const { core, call } = await started()
  const create = async (
    name: string,
    assignments: readonly { partitionIndex: number; brokerIds: number[] }[],
    rest = {},
  ) => {
    const { topics } = await call(CreateTopics, 4, { topics: [{ name, ...DEFAULTS, assignments, ...rest }] })
    return topics[0]!.errorCode
  }
  const on = (partitionIndex: number, ...brokerIds: number[]) => ({ partitionIndex, brokerIds })
  assert.equal(await create('good', [on(1, 1), on(0, 1)]), KAFKA_ERRORS.NONE)
  assert.equal(core.controller.image.topicsByName.get('good')?.partitions.length, 2)
  assert.equal(await create('gap', [on(0, 1), on(2, 1)]), KAFKA_ERRORS.INVALID_REPLICA_ASSIGNMENT)
  assert.equal(await create('stranger', [on(0, 5)]), KAFKA_ERRORS.INVALID_REPLICA_ASSIGNMENT)
  assert.equal(await create('none', [on(0)]), KAFKA_ERRORS.INVALID_REPLICA_ASSIGNMENT)
  assert.equal(await create('both', [on(0, 1)], { numPartitions: 1 }), KAFKA_ERRORS.INVALID_REQUEST)
  const { results } = await call(CreatePartitions, 3, {
    topics: [{ name: 'good', count: 4, assignments: [{ brokerIds: [1] }] }],
  })
  assert.equal(results[0]!.errorCode, KAFKA_ERRORS.INVALID_REPLICA_ASSIGNMENT)
  assert.match(results[0]!.errorMessage ?? '', /replica assignments for 2 new partitions, got 1/)
  await core.stop()
})

test('partitions are added, and a count that adds none is rejected', async () => {
  const { core, call } = await started()
  await core.createTopic('orders')
  for (let version = 0; version <= 3; version++) {
    const topics = [
      { name: 'orders', count: version + 2, assignments: null },
      { name: 'unknown', count: 3, assignments: null },
    ]
    const { results } = await call(CreatePartitions, version, { topics })
    assert.deepEqual(
      results.map(({ errorCode }) => errorCode),
      [KAFKA_ERRORS.NONE, KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION],
    )
  }
  assert.ok(core.partition('orders', 4).isServing)
  const { results } = await call(CreatePartitions, 3, { topics: [{ name: 'orders', count: 5, assignments: null }] })
  assert.equal(results[0]!.errorCode, KAFKA_ERRORS.INVALID_PARTITIONS)
  await core.stop()
})

test('topics are deleted by id, so a re-created topic of the same name is kept', async () => {
  const { core, call } = await started()
  await core.createTopic('orders')
  const { topicId } = core.controller.image.topicsByName.get('orders')!
  const remove = async (topic: { name: string | null; topicId?: string }) => {
    const { responses } = await call(DeleteTopics, 6, { topics: [topic] })
    return responses[0]!
  }
  assert.equal((await remove({ name: 'orders', topicId })).errorCode, KAFKA_ERRORS.INVALID_REQUEST)
  const { name, errorCode } = await remove({ name: null, topicId })
  assert.deepEqual([name, errorCode], ['orders', KAFKA_ERRORS.NONE])
  await core.createTopic('orders')
  assert.equal((await remove({ name: null, topicId })).errorCode, KAFKA_ERRORS.UNKNOWN_TOPIC_ID)
  const unknown = await remove({ name: 'unknown' })
  assert.deepEqual([unknown.errorCode, unknown.topicId], [KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION, NO_UUID])
  assert.equal((await remove({ name: '__consumer_offsets' })).errorCode, KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION)
  assert.equal(core.controller.image.topicsByName.size, 1)
  await core.stop()
})

test('a topic that is deleted by name or by id can be undeleted, if the setting allows it', async () => {
  const cases = [
    [{}, 2],
    [{ clients: { deletedTopicRetentionMs: 0 } }, 0],
  ] as const
  for (const [options, retainedCount] of cases) {
    const { core, call } = await started(options)
    for (const name of ['by-name', 'by-id']) await core.createTopic(name)
    const { topicId } = core.controller.image.topicsByName.get('by-id')!
    await call(DeleteTopics, 6, { topics: [{ name: 'by-name' }, { name: null, topicId }] })
    const { topicsById, retainedTopics } = core.controller.image
    assert.deepEqual([topicsById.size, retainedTopics.size], [0, retainedCount])
    await core.stop()
  }
})
