/** Undeleting topics and changing their replication factor over HTTP. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { until } from '@stratalog/test-support'
import { ApiClient } from '../../testing/clients/api-client.ts'
import { startTestCluster, type TestCluster } from '../../testing/test-cluster.ts'

let cluster: TestCluster
let api: ApiClient
before(async () => {
  cluster = await startTestCluster()
  api = new ApiClient(cluster.brokers[0]!.bootstrap)
})
after(() => cluster[Symbol.asyncDispose]())

async function deletedIds(): Promise<string[]> {
  return (await api.call('listDeletedTopics')).topics.map(({ topicId }) => topicId)
}

test('deleted topics with the same name are listed, undeleted and purged by id', async () => {
  const topic = 'orders'
  await api.call('createTopic', {}, { name: topic, partitionCount: 1 })
  await api.call('writeRecords', { topic }, { records: [{ value: 'first' as never }] })
  const first = await api.call('deleteTopic', { topic })
  const [listed] = (await api.call('listDeletedTopics')).topics
  assert.deepEqual([listed?.name, listed?.expiresAtMs, listed?.rights], [topic, first.expiresAtMs, ['delete']])
  await api.call('createTopic', {}, { name: topic, partitionCount: 1 })
  assert.equal((await api.callExpectingError('undeleteTopic', { topic })).status, 409)
  const second = await api.call('deleteTopic', { topic })
  assert.equal((await api.callExpectingError('purgeTopic', { topic })).details?.['field'], 'topicId')

  const restore = { topic, topicId: first.topicId, newName: 'orders.old' }
  assert.equal((await api.callExpectingError('undeleteTopic', { ...restore, newName: '' })).status, 400)
  await api.call('undeleteTopic', { ...restore, dryRun: true })
  await api.call('purgeTopic', { topic, topicId: second.topicId, dryRun: true })
  assert.deepEqual(await deletedIds(), [second.topicId, first.topicId])
  assert.equal((await api.call('undeleteTopic', restore)).name, 'orders.old')
  const { records } = await api.call('readRecords', { topic: 'orders.old', waitMs: 30_000 })
  assert.equal(records[0]?.value, 'first')
  await api.call('purgeTopic', { topic })
  assert.deepEqual(await deletedIds(), [])
})

test('a permanently deleted topic cannot be undeleted', async () => {
  const topic = 'secrets'
  await api.call('createTopic', {}, { name: topic, partitionCount: 1 })
  assert.equal((await api.call('deleteTopic', { topic, permanent: true })).expiresAtMs, null)
  assert.equal((await api.callExpectingError('undeleteTopic', { topic })).status, 404)
})

test('a topic reports the range of its replication factors, and a change gives all partitions the same', async () => {
  const topic = 'uneven'
  const hasFactors = async (min: number, max: number): Promise<boolean> => {
    const { replicationFactor, replicationFactorMax, movingPartitionCount } = await api.call('describeTopic', { topic })
    return replicationFactor === min && replicationFactorMax === max && movingPartitionCount === 0
  }
  await api.call('createTopic', {}, { name: topic, partitionCount: 2, replicationFactor: 1 })
  await api.call('movePartition', { topic, partition: 1 }, { replicas: [1, 2, 3] })
  await until(() => hasFactors(1, 3), 'partition 1 has three replicas')
  const tooMany = await api.callExpectingError('changeReplicationFactor', { topic }, { replicationFactor: 4 })
  assert.deepEqual([tooMany.status, tooMany.code], [400, 'INVALID_REPLICATION_FACTOR'])
  const { moves } = await api.call('changeReplicationFactor', { topic, dryRun: true }, { replicationFactor: 3 })
  assert.deepEqual(
    moves.map(({ partition, replicas, targetReplicas }) => [partition, replicas.length, targetReplicas.length]),
    [[0, 1, 3]],
  )
  assert.ok(await hasFactors(1, 3))
  await api.call('changeReplicationFactor', { topic }, { replicationFactor: 3 })
  await until(() => hasFactors(3, 3), 'all partitions have three replicas')
})
