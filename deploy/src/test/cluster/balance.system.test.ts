/** A broker joins a three-broker cluster under load; replicas and leaders are balanced automatically. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { BalanceDescription } from '@stratalog/client'
import { createProducer } from '@stratalog/producer'
import { ProcessCluster } from './process-cluster.ts'

const TOPIC = 'orders'
const PARTITION_COUNT = 12
const MIB = 1024 * 1024

async function fill(cluster: ProcessCluster): Promise<void> {
  await using producer = createProducer(cluster.client)
  const value = Buffer.alloc(MIB / 4, 'x')
  const sends = Array.from({ length: 8 * PARTITION_COUNT }, (_, i) =>
    producer.send({ topic: 'pictures', partition: i % PARTITION_COUNT, value }),
  )
  await Promise.all(sends)
}

test('a new broker receives its share of replicas under load, and operators control the balancing', async () => {
  await using cluster = await ProcessCluster.start()
  const balance = async (...args: string[]): Promise<BalanceDescription> => {
    return JSON.parse((await cluster.run(['cluster', 'balance', ...args, '--output', 'json'])).stdout)
  }
  await cluster.createTopic(TOPIC, PARTITION_COUNT)
  await cluster.createTopic('pictures', PARTITION_COUNT)
  await fill(cluster)
  assert.equal((await balance('--pause')).state, 'paused')
  await cluster.join(4)
  const { plan, brokers } = await balance('--dry-run')
  assert.deepEqual(
    brokers.map(({ replicaCount }) => replicaCount),
    [24, 24, 24, 0],
  )
  assert.ok(plan !== null && plan.stepCount >= 16 && plan.stepCount <= 24, JSON.stringify(plan))
  assert.ok(plan.bytes >= 8 * MIB, `${plan.bytes} bytes`)
  const response = await fetch(`http://${cluster.bootstrap.split(',')[0]}/v1/balance?withPlan=true`)
  const described = (await response.json()) as BalanceDescription
  assert.deepEqual([described.state, described.plan?.stepCount], ['paused', plan.stepCount])
  await cluster.whileSending(TOPIC, async () => {
    assert.notEqual((await balance('--resume')).state, 'paused')
    assert.equal((await balance('--wait')).state, 'idle')
  })
  for (const { replicaCount, leaderCount } of (await balance()).brokers) {
    assert.ok(Math.abs(replicaCount - 18) <= 1, `${replicaCount} replicas`)
    assert.ok(Math.abs(leaderCount - 6) <= 1, `${leaderCount} leaders`)
  }
  assert.equal((await balance('--dry-run')).plan?.stepCount, 0)
  await cluster.waitUntilHealthy()
  await cluster.assertNoRecordLost(TOPIC)
})
