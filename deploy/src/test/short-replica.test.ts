/** A replica that has removed records which the others retain. `passTime` on one broker makes it expire them alone. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startTestCluster } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { createProducer } from '@stratalog/producer'
import { until } from '@stratalog/test-support'

const WEEK_MS = 7 * 86_400_000

test('a short leader gives up its leadership, and is rebuilt if the other replicas are a majority', async () => {
  await using cluster = await startTestCluster({ settings: { 'retention.check.ms': 100 } })
  await using client = createClient({ bootstrap: cluster.bootstrap })
  await using producer = createProducer(client)
  const { admin } = client
  await admin.createTopic({ name: 'three', partitionCount: 3, replicationFactor: 3 })
  await admin.createTopic({ name: 'two', partitionCount: 3, replicationFactor: 2 })
  /** The partition whose preferred leader is broker 1. */
  const describe = async (topic: string) =>
    (await admin.describePartitions({ topics: [topic] })).find(({ replicas }) => replicas[0]!.brokerId === 1)!
  for (const topic of ['three', 'two']) {
    const { partition } = await describe(topic)
    await Promise.all(Array.from({ length: 20 }, () => producer.send({ topic, partition, value: 'kept' })))
    await until(async () => (await describe(topic)).leaderId === 1)
  }
  cluster.brokers[0]!.passTime(2 * WEEK_MS)

  await until(async () => {
    const { leaderId, logStartOffset, replicas } = await describe('three')
    return leaderId !== null && logStartOffset === 0 && replicas[0]!.generation === 1 && replicas[0]!.caughtUp
  }, 'the rebuild of the short replica')

  await until(async () => {
    const { leaderId, replicas } = await describe('two')
    return leaderId === replicas[1]!.brokerId
  }, 'the leadership transfer')
  const { logStartOffset, replicas } = await describe('two')
  assert.deepEqual([logStartOffset, replicas[0]!.generation, replicas[0]!.caughtUp], [0, 0, false])
  assert.match((await admin.describeCluster()).problems.join('\n'), /two-\d lacks records that others retain/)
})
