/** Kafka's administrative requests to a cluster of three, each sent to a broker that has to ask others. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  AlterPartitionReassignments,
  CreatePartitions,
  CreateTopics,
  DescribeCluster,
  DescribeTopicPartitions,
  ElectLeaders,
  KAFKA_ERRORS,
  ListPartitionReassignments,
  Metadata,
  type MetadataResponse,
} from '@stratalog/kafka'
import { until } from '@stratalog/test-support'
import { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import type { TestBroker } from '../../testing/test-broker.ts'
import { startTestCluster } from '../../testing/test-cluster.ts'

const WAIT_MS = 20_000

test('three brokers create, assign and reassign topics for Kafka clients, and survive the loss of one', async () => {
  const { brokers } = await startTestCluster()
  const clients = await Promise.all(brokers.map(({ bootstrap }) => KafkaWireClient.connect(bootstrap)))
  const [first, second, third] = clients as [KafkaWireClient, KafkaWireClient, KafkaWireClient]
  const topicAt = async (client: KafkaWireClient, name: string): Promise<MetadataResponse['topics'][number]> => {
    const { topics } = await client.call(Metadata, 13, { topics: [{ name }], allowAutoTopicCreation: false })
    return topics[0]!
  }
  try {
    const assignments = [
      { partitionIndex: 0, brokerIds: [2, 3] },
      { partitionIndex: 1, brokerIds: [3, 1] },
    ]
    const placed = { name: 'placed', numPartitions: -1, replicationFactor: -1, assignments }
    const { topics } = await third.call(CreateTopics, 7, { topics: [placed], timeoutMs: WAIT_MS })
    assert.deepEqual([topics[0]!.errorMessage, topics[0]!.numPartitions, topics[0]!.replicationFactor], [null, 2, 2])
    for (const client of clients) {
      const { partitions } = await topicAt(client, 'placed')
      assert.deepEqual(
        partitions.map(({ replicaNodes }) => replicaNodes),
        [
          [2, 3],
          [3, 1],
        ],
      )
      assert.ok(partitions.every(({ leaderId, replicaNodes }) => replicaNodes.includes(leaderId)))
    }
    const more = { name: 'placed', count: 3, assignments: [{ brokerIds: [1, 2] }] }
    const { results } = await second.call(CreatePartitions, 3, { topics: [more], timeoutMs: WAIT_MS })
    assert.equal(results[0]!.errorMessage, null)
    assert.deepEqual((await topicAt(first, 'placed')).partitions[2]!.replicaNodes, [1, 2])

    await movesTo(first, [1, 2])
    const elect = { electionType: 0, topicPartitions: [{ topic: 'placed', partitions: [0] }], timeoutMs: WAIT_MS }
    await until(
      async () => {
        const { replicaElectionResults } = await second.call(ElectLeaders, 2, elect)
        return replicaElectionResults[0]!.partitionResult[0]!.errorCode === KAFKA_ERRORS.ELECTION_NOT_NEEDED
      },
      'the preferred leader leads',
      WAIT_MS,
    )
    await until(
      async () => (await topicAt(third, 'placed')).partitions[0]!.leaderId === 1,
      'all brokers know it',
      WAIT_MS,
    )

    await outlivesTheLeader(brokers, clients, '__debezium-heartbeat.orders')
  } finally {
    for (const client of clients) client[Symbol.dispose]()
    await Promise.all(brokers.map((broker) => broker.close()))
  }
})

async function movesTo(client: KafkaWireClient, replicas: readonly number[]): Promise<void> {
  const partitions = [{ partitionIndex: 0, replicas }]
  const { responses } = await client.call(AlterPartitionReassignments, 1, { topics: [{ name: 'placed', partitions }] })
  assert.equal(responses[0]!.partitions[0]!.errorMessage, null)
  await until(
    async () => {
      const { topics } = await client.call(ListPartitionReassignments, 0, { topics: null })
      for (const moving of topics) {
        assert.deepEqual(moving.partitions, [
          { partitionIndex: 0, replicas: [1, 2, 3], addingReplicas: [1], removingReplicas: [3] },
        ])
      }
      return topics.length === 0
    },
    'the move has ended',
    WAIT_MS,
  )
  const { topics } = await client.call(Metadata, 13, { topics: [{ name: 'placed' }] })
  assert.deepEqual(topics[0]!.partitions[0]!.replicaNodes, replicas)
}

/** A topic made at its first use has three replicas; one less is seen by all who ask, with a later leader epoch. */
async function outlivesTheLeader(
  brokers: readonly TestBroker[],
  clients: readonly KafkaWireClient[],
  name: string,
): Promise<void> {
  const ask = async (): Promise<MetadataResponse['topics'][number]> => {
    const { topics } = await clients[0]!.call(Metadata, 13, { topics: [{ name }], allowAutoTopicCreation: true })
    return topics[0]!
  }
  await until(async () => ((await ask()).partitions[0]?.leaderId ?? -1) !== -1, 'the new topic has a leader', WAIT_MS)
  const { leaderId, leaderEpoch, replicaNodes } = (await ask()).partitions[0]!
  assert.deepEqual(replicaNodes.toSorted(), [1, 2, 3])
  await brokers[leaderId - 1]!.stop()
  const rest = clients.filter((_, index) => index !== leaderId - 1)
  for (const client of rest) {
    await until(
      async () => {
        const response = await client.call(Metadata, 13, { topics: [{ name }], allowAutoTopicCreation: false })
        const partition = response.topics[0]!.partitions[0]!
        assert.ok(partition.leaderEpoch >= leaderEpoch, 'a leader epoch decreased')
        const isLedByAnother = partition.leaderId !== -1 && partition.leaderId !== leaderId
        if (isLedByAnother) assert.ok(partition.leaderEpoch > leaderEpoch)
        return isLedByAnother && partition.offlineReplicas[0] === leaderId && response.brokers.length === 2
      },
      'another broker leads',
      WAIT_MS,
    )
  }
  await until(
    async () => {
      const { topics } = await rest[0]!.call(DescribeTopicPartitions, 0, { topics: [{ name }], cursor: null })
      return topics[0]!.partitions[0]!.isrNodes.length === 2
    },
    'the lost replica is out of sync',
    WAIT_MS,
  )
  const { brokers: all } = await rest[1]!.call(DescribeCluster, 2, { includeFencedBrokers: true })
  assert.deepEqual(
    all.filter(({ isFenced }) => isFenced).map(({ brokerId }) => brokerId),
    [leaderId],
  )
}
