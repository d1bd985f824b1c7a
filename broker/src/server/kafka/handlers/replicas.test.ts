import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  AlterPartitionReassignments,
  AlterReplicaLogDirs,
  DescribeLogDirs,
  DescribeQuorum,
  ElectLeaders,
  KAFKA_ERRORS,
  ListPartitionReassignments,
} from '@stratalog/kafka'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { BrokerCore } from '../../../testing/broker-core.ts'
import { clientBatch } from '../../../testing/client-batches.ts'
import { type KafkaCall, kafkaCalls } from '../../../testing/clients/kafka-calls.ts'
import { FakeFileSystem } from '../../../testing/disk/fake-file-system.ts'
import { MemoryStore } from '../../../testing/disk/memory-store.ts'
import { replicaHandlers } from './replicas.ts'

async function started(): Promise<{ core: BrokerCore; call: KafkaCall }> {
  const core = await BrokerCore.start({
    fileSystem: new FakeFileSystem(),
    store: new MemoryStore(),
    clock: new ManualClock(),
  })
  return { core, call: kafkaCalls(replicaHandlers(core.clients)) }
}

test('a rejected reassignment reports the reason', async () => {
  const { core, call } = await started()
  await core.createTopic('orders')
  for (let version = 0; version <= 1; version++) {
    const partitions = [
      { partitionIndex: 0, replicas: null },
      { partitionIndex: 0, replicas: [4] },
      { partitionIndex: 0, replicas: [1] },
      { partitionIndex: 3, replicas: [1] },
    ]
    const { responses } = await call(AlterPartitionReassignments, version, { topics: [{ name: 'orders', partitions }] })
    assert.deepEqual(
      responses[0]!.partitions.map(({ errorCode }) => errorCode),
      [
        KAFKA_ERRORS.NO_REASSIGNMENT_IN_PROGRESS,
        KAFKA_ERRORS.INVALID_REPLICA_ASSIGNMENT,
        KAFKA_ERRORS.NONE,
        KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION,
      ],
    )
  }
  const wider = { name: 'orders', partitions: [{ partitionIndex: 0, replicas: [1, 2] }] }
  const { responses } = await call(AlterPartitionReassignments, 1, {
    topics: [wider],
    allowReplicationFactorChange: false,
  })
  assert.equal(responses[0]!.partitions[0]!.errorCode, KAFKA_ERRORS.INVALID_REPLICATION_FACTOR)
  assert.deepEqual((await call(ListPartitionReassignments, 0, { topics: null })).topics, [])
  await core.stop()
})

test('an unneeded election is reported only for explicitly requested partitions', async () => {
  const { core, call } = await started()
  await core.createTopic('orders')
  for (let version = 0; version <= 2; version++) {
    for (const electionType of version === 0 ? [0] : [0, 1]) {
      const topicPartitions = [{ topic: 'orders', partitions: [0, 1] }]
      const { replicaElectionResults } = await call(ElectLeaders, version, { electionType, topicPartitions })
      assert.deepEqual(
        replicaElectionResults[0]!.partitionResult.map(({ errorCode }) => errorCode),
        [KAFKA_ERRORS.ELECTION_NOT_NEEDED, KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION],
      )
      const all = await call(ElectLeaders, version, { electionType, topicPartitions: null })
      assert.deepEqual(all.replicaElectionResults, [{ topic: 'orders', partitionResult: [] }])
    }
  }
  await core.stop()
})

test('DescribeLogDirs gives the size of the replicas on this broker', async () => {
  const { core, call } = await started()
  await core.createTopic('orders', 2)
  await core.createTopic('others')
  await core.produce('orders', clientBatch('a'))
  for (let version = 1; version <= 5; version++) {
    const { results } = await call(DescribeLogDirs, version, { topics: [{ topic: 'orders', partitions: [0] }] })
    assert.equal(results.length, 1)
    assert.deepEqual(
      results[0]!.topics.map(({ name, partitions }) => [name, partitions.map(({ partitionIndex }) => partitionIndex)]),
      [['orders', [0]]],
    )
    const { partitionSize, offsetLag } = results[0]!.topics[0]!.partitions[0]!
    assert.ok(partitionSize > 0)
    assert.equal(offsetLag, 0)
  }
  const { results } = await call(DescribeLogDirs, 5, { topics: null })
  assert.deepEqual(results[0]!.topics.map(({ name }) => name).sort(), ['orders', 'others'])
  await core.stop()
})

test('DescribeQuorum reports the replicas of the metadata log', async () => {
  const { core, call } = await started()
  for (let version = 0; version <= 2; version++) {
    const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }]
    const { topics: answered, nodes } = await call(DescribeQuorum, version, { topics })
    const { leaderId, highWatermark, currentVoters, observers } = answered[0]!.partitions[0]!
    assert.deepEqual([leaderId, currentVoters.map(({ replicaId }) => replicaId), observers], [1, [1], []])
    assert.ok(highWatermark > 0 && currentVoters[0]!.logEndOffset >= highWatermark)
    assert.equal(nodes.length, version === 2 ? 1 : 0)
  }
  const unknown = [{ topicName: 'orders', partitions: [{ partitionIndex: 0 }] }]
  const { topics: answered } = await call(DescribeQuorum, 2, { topics: unknown })
  assert.equal(answered[0]!.partitions[0]!.errorCode, KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION)
  await core.stop()
})

test('AlterReplicaLogDirs accepts only the directory that holds the replica', async () => {
  const { core, call } = await started()
  await core.createTopic('orders')
  const { logDir } = (await call(DescribeLogDirs, 5, { topics: null })).results[0]!
  const dirs = [logDir, '/other'].map((path) => ({ path, topics: [{ name: 'orders', partitions: [0, 1] }] }))
  const { results } = await call(AlterReplicaLogDirs, 2, { dirs })
  const { NONE, REPLICA_NOT_AVAILABLE, LOG_DIR_NOT_FOUND } = KAFKA_ERRORS
  assert.deepEqual(
    results.flatMap(({ partitions }) => partitions.map(({ errorCode }) => errorCode)),
    [NONE, REPLICA_NOT_AVAILABLE, LOG_DIR_NOT_FOUND, LOG_DIR_NOT_FOUND],
  )
  await core.stop()
})
