/** What a broker tells Kafka clients while it, or a replica, is behind. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  CreatePartitions,
  CreateTopics,
  FindCoordinator,
  kafkaErrorName,
  Metadata,
  OffsetFetch,
  Produce,
} from '@stratalog/kafka'
import { eventually, until } from '@stratalog/test-support'
import { clientBatch, KafkaWireClient, startTestCluster, type TestBroker } from '../../testing/index.ts'

async function describeTopic({ bootstrap }: TestBroker, name: string) {
  using kafka = await KafkaWireClient.connect(bootstrap)
  const { topics } = await kafka.call(Metadata, 12, { topics: [{ name }], allowAutoTopicCreation: false })
  return { error: kafkaErrorName(topics[0]!.errorCode), partition: topics[0]!.partitions[0] }
}

test('no broker lists a replica that is catching up as in sync', async () => {
  // The rate does not limit what the tail cache holds.
  const settings = { 'replication.catch.up.bytes.per.second': 65_536, 'tail.cache.bytes': 2 ** 20 }
  await using cluster = await startTestCluster({ topics: ['t'], settings })
  const { brokers } = cluster
  const inSyncAt = async (broker: TestBroker) => (await describeTopic(broker, 't')).partition?.isrNodes.toSorted()
  for (const broker of brokers) await eventually(async () => assert.deepEqual(await inSyncAt(broker), [1, 2, 3]))
  await brokers[2]!.stop()
  const partitionData = [{ index: 0, records: clientBatch('a', { valueBytes: 1_000_000, timestamp: Date.now() }) }]
  for (let count = 0; count < 20; count++) {
    await eventually(async () => {
      const { leaderId } = (await describeTopic(brokers[0]!, 't')).partition!
      using kafka = await KafkaWireClient.connect(brokers[leaderId - 1]!.bootstrap)
      const { responses } = await kafka.call(Produce, 9, {
        acks: -1,
        timeoutMs: 30_000,
        topicData: [{ name: 't', partitionData }],
      })
      assert.equal(responses[0]!.partitionResponses[0]!.errorCode, 0)
    })
  }
  await brokers[2]!.restart()
  for (const broker of brokers) {
    await eventually(async () => {
      const { offlineReplicas, isrNodes } = (await describeTopic(broker, 't')).partition!
      assert.deepEqual([offlineReplicas, isrNodes.toSorted()], [[], [1, 2]])
    })
  }
})

test('a broker that is cut off denies no topic, and responds with errors that clients retry', async () => {
  await using cluster = await startTestCluster({ brokerCount: 4 })
  const lagging = cluster.brokers[3]!
  cluster.cut(4)
  using kafka = await KafkaWireClient.connect(lagging.bootstrap)
  const { coordinators } = await kafka.call(FindCoordinator, 4, { coordinatorKeys: ['g'] })
  assert.equal(kafkaErrorName(coordinators[0]!.errorCode), 'COORDINATOR_NOT_AVAILABLE')
  using other = await KafkaWireClient.connect(cluster.brokers[0]!.bootstrap)
  const topic = { name: 'new', numPartitions: 1, replicationFactor: 1 }
  assert.equal((await other.call(CreateTopics, 7, { topics: [topic], timeoutMs: 30_000 })).topics[0]!.errorCode, 0)
  assert.equal((await describeTopic(lagging, 'new')).error, 'LEADER_NOT_AVAILABLE')

  const topics = [{ name: 'new', partitionIndexes: [0] }]
  const { groups } = await kafka.call(OffsetFetch, 8, { groups: [{ groupId: 'g', topics }], requireStable: false })
  assert.notEqual(groups[0]!.errorCode, 0)
  assert.deepEqual(groups[0]!.topics, [])

  cluster.heal()
  await until(async () => (await describeTopic(lagging, 'new')).error === 'NONE', 'the broker knows the topic')
  assert.equal((await describeTopic(lagging, 'missing')).error, 'UNKNOWN_TOPIC_OR_PARTITION')
})

test('repeated requests follow every change of a topic, in every version', async () => {
  await using cluster = await startTestCluster({ topics: ['t'] })
  const [first, , last] = cluster.brokers
  using kafka = await KafkaWireClient.connect(first!.bootstrap)
  const expectPartitions = (count: number, offline: readonly number[]): Promise<void> =>
    eventually(async () => {
      for (const version of [12, 8, 12]) {
        const { topics } = await kafka.call(Metadata, version, { topics: null })
        const { partitions } = topics.find(({ name }) => name === 't')!
        assert.deepEqual(
          partitions.map(({ offlineReplicas }) => offlineReplicas),
          Array(count).fill(offline),
        )
      }
    })
  await expectPartitions(1, [])
  await kafka.call(CreatePartitions, 3, { topics: [{ name: 't', count: 2, assignments: null }], timeoutMs: 30_000 })
  await expectPartitions(2, [])
  await last!.stop()
  await expectPartitions(2, [3])
})
