import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  DescribeCluster,
  DescribeTopicPartitions,
  type DescribeTopicPartitionsResponse,
  KAFKA_ERRORS,
  Metadata,
  NO_UUID,
} from '@stratalog/kafka'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import { BrokerCore } from '../../../testing/broker-core.ts'
import { type KafkaCall, kafkaCalls } from '../../../testing/clients/kafka-calls.ts'
import { FakeFileSystem } from '../../../testing/disk/fake-file-system.ts'
import { MemoryStore } from '../../../testing/disk/memory-store.ts'
import { metadataHandlers } from './metadata.ts'

async function started(autoCreatesTopics = true): Promise<{ core: BrokerCore; call: KafkaCall }> {
  const parts = { fileSystem: new FakeFileSystem(), store: new MemoryStore(), clock: new ManualClock() }
  const core = await BrokerCore.start({ ...parts, clients: { autoCreatesTopics } })
  return { core, call: kafkaCalls(metadataHandlers(core.clients)) }
}

test('every version of Metadata reports partition locations, with the address that the client connected to', async () => {
  const { core, call } = await started()
  await core.createTopic('orders', 3)
  for (let version = 0; version <= 13; version++) {
    const { brokers, controllerId, topics, clusterId } = await call(Metadata, version, { topics: [{ name: 'orders' }] })
    assert.deepEqual(brokers, [{ nodeId: 1, host: '127.0.0.1', port: 9400, rack: null }])
    if (version > 0) assert.equal(controllerId, 1)
    if (version > 1) assert.equal(clusterId, 'test')
    assert.equal(topics.length, 1)
    const { name, partitions, errorCode, topicAuthorizedOperations } = topics[0]!
    assert.deepEqual([name, errorCode, topicAuthorizedOperations], ['orders', KAFKA_ERRORS.NONE, -2147483648])
    assert.deepEqual(
      partitions.map(({ partitionIndex, leaderId, replicaNodes, isrNodes }) => {
        return [partitionIndex, leaderId, replicaNodes, isrNodes]
      }),
      [0, 1, 2].map((partition) => [partition, 1, [1], [1]]),
    )
    if (version >= 7) assert.ok(partitions.every(({ leaderEpoch }) => leaderEpoch > 0))
  }
  await core.stop()
})

test('an empty list requests no topics; null, or an empty list in version 0, requests all', async () => {
  const { core, call } = await started()
  await core.createTopic('b')
  await core.createTopic('a')
  const namesFor = async (version: number, topics: [] | null): Promise<(string | null)[]> => {
    return (await call(Metadata, version, { topics })).topics.map(({ name }) => name)
  }
  assert.deepEqual(await namesFor(0, []), ['a', 'b'])
  assert.deepEqual(await namesFor(1, []), [])
  assert.deepEqual(await namesFor(1, null), ['a', 'b'])
  assert.deepEqual(await namesFor(13, null), ['a', 'b'])
  await core.stop()
})

test('a topic is created at its first use when client and broker allow it, and the log names the client', async () => {
  const { core, call } = await started()
  const ask = async (name: string, allowAutoTopicCreation: boolean) => {
    const { topics } = await call(Metadata, 13, { topics: [{ name }], allowAutoTopicCreation })
    return topics[0]!
  }
  assert.equal((await ask('new', false)).errorCode, KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION)
  const [created] = await Promise.all([ask('new', true), ask('new', true)])
  assert.equal(created.errorCode, KAFKA_ERRORS.NONE)
  assert.deepEqual(
    created.partitions.map(({ leaderId }) => leaderId),
    [1],
  )
  const lines = core.logLines.filter(({ message }) => message.includes('automatically created'))
  assert.equal(lines.length, 1)
  assert.partialDeepStrictEqual(lines[0]!.fields, { topic: 'new', clientId: 'test-client' })
  assert.equal((await ask('a b', true)).errorCode, KAFKA_ERRORS.INVALID_TOPIC_EXCEPTION)
  assert.equal((await ask('__stratalog_mine', true)).errorCode, KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION)
  await core.stop()
})

test('a response waits two seconds for a new topic while creation continues; a shutdown meanwhile is safe', async () => {
  const clock = new ManualClock()
  const fileSystem = new FakeFileSystem()
  const { promise, resolve: release } = Promise.withResolvers<void>()
  const makeDirectory = fileSystem.makeDirectory.bind(fileSystem)
  fileSystem.makeDirectory = async (path) => {
    if (path.includes('/slow-')) await promise
    await makeDirectory(path)
  }
  const core = await BrokerCore.start({ fileSystem, store: new MemoryStore(), clock })
  const call = kafkaCalls(metadataHandlers(core.clients))
  const response = call(Metadata, 13, { topics: [{ name: 'slow' }], allowAutoTopicCreation: true })
  await settled()
  await clock.advance(2000)
  const { topics } = await response
  assert.equal(topics[0]!.name, 'slow')
  const stopped = core.stop()
  await settled()
  release()
  await stopped
})

test('no topic is auto-created if the broker disables it', async () => {
  const { core, call } = await started(false)
  const { topics } = await call(Metadata, 5, { topics: [{ name: 'new' }], allowAutoTopicCreation: true })
  assert.equal(topics[0]?.errorCode, KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION)
  assert.equal(core.controller.image.topicsByName.size, 0)
  await core.stop()
})

test('topics are found by their ids', async () => {
  const { core, call } = await started()
  await core.createTopic('orders')
  const { topicId } = core.controller.image.topicsByName.get('orders')!
  const unknown = '1'.repeat(32)
  const { topics } = await call(Metadata, 12, {
    topics: [
      { topicId, name: null },
      { topicId: unknown, name: null },
    ],
  })
  assert.deepEqual(
    topics.map((topic) => [topic.name, topic.topicId, topic.errorCode]),
    [
      ['orders', topicId, KAFKA_ERRORS.NONE],
      [null, unknown, KAFKA_ERRORS.UNKNOWN_TOPIC_ID],
    ],
  )
  await core.stop()
})

test('DescribeCluster lists the brokers and, on request, the authorized operations', async () => {
  const { core, call } = await started()
  for (let version = 0; version <= 2; version++) {
    const response = await call(DescribeCluster, version, { includeClusterAuthorizedOperations: version > 0 })
    assert.deepEqual([response.clusterId, response.controllerId], ['test', 1])
    assert.deepEqual(
      response.brokers.map(({ brokerId, port, isFenced }) => [brokerId, port, isFenced]),
      [[1, 9400, false]],
    )
    assert.equal(response.clusterAuthorizedOperations > 0, version > 0)
  }
  assert.equal((await call(DescribeCluster, 1, { endpointType: 2 })).errorCode, KAFKA_ERRORS.MISMATCHED_ENDPOINT_TYPE)
  await core.stop()
})

test('DescribeTopicPartitions gives pages that begin where the last one ended', async () => {
  const { core, call } = await started()
  await core.createTopic('a', 2)
  await core.createTopic('b', 3)
  const seen: string[] = []
  let cursor: { topicName: string; partitionIndex: number } | null = null
  do {
    const named = [{ name: 'b' }, { name: 'a' }, { name: 'c' }]
    const response: DescribeTopicPartitionsResponse = await call(DescribeTopicPartitions, 0, {
      topics: named,
      responsePartitionLimit: 2,
      cursor,
    })
    const { topics, nextCursor } = response
    for (const { name, topicId, errorCode, partitions } of topics) {
      seen.push(`${name}:${partitions.map(({ partitionIndex, isrNodes }) => `${partitionIndex}@${isrNodes}`)}`)
      assert.equal(errorCode, name === 'c' ? KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION : KAFKA_ERRORS.NONE)
      assert.equal(topicId === NO_UUID, name === 'c')
    }
    cursor = nextCursor
  } while (cursor !== null)
  assert.deepEqual(seen, ['a:0@1,1@1', 'b:0@1,1@1', 'b:2@1', 'c:'])
  await core.stop()
})
