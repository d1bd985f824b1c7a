import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EMPTY_IMAGE } from '../metadata/metadata-image.ts'
import { imageOfRows, rowChanges } from '../metadata/metadata-rows.ts'
import { DecisionCluster } from '../testing/decision-cluster.ts'
import { RETAINED_TOPIC_COUNT_MAX } from './retained-topics.ts'

const HOSTS = ['a', 'b', 'c', 'd']

function retain(cluster: DecisionCluster, name: string, deletedAtMs = 1000): void {
  cluster.run({ type: 'retain-topic', name, deletedAtMs, expiresAtMs: deletedAtMs + 1000 })
}

function generationsOf(cluster: DecisionCluster, name: string): string[] {
  return cluster
    .topic(name)
    .partitions.map(({ replicas }) => replicas.map((each) => `${each.brokerId}g${each.generation}`).join(' '))
}

test('an undeleted topic is exactly as it was, including a move in progress', () => {
  const cluster = new DecisionCluster(HOSTS)
  const topicId = cluster.createOn('orders', [[1, 2, 3]])
  cluster.run({ type: 'move-partition', topic: 'orders', partition: 0, brokerIds: [1, 2, 4] })
  const before = cluster.topic('orders')
  retain(cluster, 'orders')
  assert.equal(cluster.image.topicsById.has(topicId), false)
  cluster.run({ type: 'undelete-topic', topicId, name: 'orders' })
  assert.deepEqual(cluster.topic('orders'), before)
  assert.equal(cluster.image.retainedTopics.size, 0)
  assert.throws(() => cluster.run({ type: 'purge-topic', topicId }), { code: 'UNKNOWN_TOPIC_ID' })
})

test('if the name was reused, the topic is undeleted only under another valid name', () => {
  const cluster = new DecisionCluster(HOSTS)
  const topicId = cluster.create('orders', 1, 3)
  retain(cluster, 'orders')
  const successorId = cluster.create('orders', 2, 3)
  const undelete = (name: string) => cluster.run({ type: 'undelete-topic', topicId, name })
  assert.throws(() => undelete('orders'), { code: 'TOPIC_ALREADY_EXISTS' })
  assert.throws(() => undelete('a/b'), { code: 'INVALID_TOPIC' })
  assert.throws(() => undelete('__consumer_offsets'), { code: 'INVALID_TOPIC' })
  undelete('old-orders')
  assert.deepEqual([cluster.topic('orders').topicId, cluster.topic('old-orders').topicId], [successorId, topicId])
})

test('reclaimed replicas and those of a wiped disk return with the next generation', () => {
  const cluster = new DecisionCluster(HOSTS)
  const topicId = cluster.createOn('orders', [
    [1, 2, 3],
    [1, 2, 4],
  ])
  retain(cluster, 'orders')
  cluster.run({ type: 'reclaim-retained-replicas', topicId, brokerId: 3 })
  cluster.run({ type: 'reclaim-retained-replicas', topicId, brokerId: 3 })
  cluster.downIds.add(4)
  cluster.register(4, { directoryId: 'new', runs: ['second'] })
  const rows = rowChanges(EMPTY_IMAGE, cluster.image).flatMap((row) =>
    row.kind === 'put' ? [[row.key, row.value] as const] : [],
  )
  assert.deepEqual(imageOfRows(rows).retainedTopics, cluster.image.retainedTopics)
  cluster.run({ type: 'undelete-topic', topicId, name: 'orders' })
  assert.deepEqual(generationsOf(cluster, 'orders'), ['1g0 2g0 3g1', '1g0 2g0 4g1'])
})

test('reclaiming the replicas of a majority purges the topic, and losing them prevents undeleting it', () => {
  const cluster = new DecisionCluster(HOSTS)
  const reclaimedId = cluster.createOn('reclaimed', [[1, 2, 3]])
  const lostId = cluster.createOn('lost', [[1, 4]])
  retain(cluster, 'reclaimed')
  retain(cluster, 'lost')
  for (const brokerId of [2, 3]) cluster.run({ type: 'reclaim-retained-replicas', topicId: reclaimedId, brokerId })
  assert.deepEqual([...cluster.image.retainedTopics.keys()], [lostId])
  cluster.downIds.add(4)
  cluster.register(4, { directoryId: 'new', runs: ['second'] })
  assert.throws(() => cluster.run({ type: 'undelete-topic', topicId: lostId, name: 'lost' }), {
    code: 'QUORUM_WOULD_BE_LOST',
  })
})

test('a replica on a broker that has left is replaced, and a new broker with its id does not inherit it', () => {
  const cluster = new DecisionCluster(HOSTS)
  const [firstId, secondId] = ['first', 'second'].map((name) => cluster.createOn(name, [[3, 1, 2]]))
  retain(cluster, 'first')
  retain(cluster, 'second')
  cluster.run({ type: 'decommission-broker', brokerId: 3, decommissioning: true })
  cluster.run({ type: 'maybe-remove-broker', brokerId: 3 })
  cluster.run({ type: 'undelete-topic', topicId: firstId!, name: 'first' })
  assert.deepEqual(generationsOf(cluster, 'first'), ['1g0 2g0'])
  assert.equal(cluster.topic('first').partitions[0]!.moved, true)
  cluster.completeMoves('first')
  assert.deepEqual(generationsOf(cluster, 'first'), ['1g0 2g0 4g1'])
  cluster.register(3, { directoryId: 'new' })
  cluster.run({ type: 'undelete-topic', topicId: secondId!, name: 'second' })
  assert.deepEqual(generationsOf(cluster, 'second'), ['3g1 1g0 2g0'])
})

test('a late purge or reclaim does not affect a topic that was undeleted meanwhile', () => {
  const cluster = new DecisionCluster(HOSTS)
  const topicId = cluster.createOn('orders', [[1]])
  retain(cluster, 'orders', 1000)
  cluster.run({ type: 'undelete-topic', topicId, name: 'orders' })
  cluster.run({ type: 'reclaim-retained-replicas', topicId, brokerId: 1 })
  retain(cluster, 'orders', 5000)
  cluster.run({ type: 'purge-topic', topicId, deletedAtMs: 1000 })
  assert.deepEqual(cluster.image.retainedTopics.get(topicId)?.lostBrokerIds, [])
})

test('at the limit of retained topics, a deletion is refused and none is purged', () => {
  const cluster = new DecisionCluster(['a'])
  for (let count = 0; count < RETAINED_TOPIC_COUNT_MAX; count++) {
    cluster.create('temporary', 1, 1)
    retain(cluster, 'temporary')
  }
  cluster.create('temporary', 1, 1)
  assert.throws(() => retain(cluster, 'temporary'), /deleted topics can still be undeleted/)
  assert.equal(cluster.image.retainedTopics.size, RETAINED_TOPIC_COUNT_MAX)
})
