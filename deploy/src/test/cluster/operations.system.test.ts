import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, beforeEach, describe, it, test } from 'node:test'
import { isStratalogError, type TopicMetadata } from '@stratalog/client'
import { ProcessCluster } from './process-cluster.ts'

const TOPIC = 'orders'

async function replicasOf(cluster: ProcessCluster, partition: number): Promise<number[]> {
  const partitions = await cluster.client.admin.describePartitions({ topics: [TOPIC] })
  return partitions[partition]!.replicas.map(({ brokerId }) => brokerId)
}

test('under load, a broker joins by address and takes over a partition, and another is decommissioned', async () => {
  await using cluster = await ProcessCluster.start()
  await cluster.createTopic(TOPIC)
  await cluster.send(TOPIC, 1000)
  await cluster.join(4)
  const { admin } = cluster.client
  await cluster.whileSending(TOPIC, async () => {
    await admin.movePartition({ topic: TOPIC, partition: 0, replicas: [4, 2, 3] })
    await cluster.waitUntilHealthy()
    assert.deepEqual((await replicasOf(cluster, 0)).sort(), [2, 3, 4])
    await cluster.until(
      async () => !existsSync(join(cluster.dataDir(1), 'topics', `${TOPIC}-0`)),
      'the directory of the moved replica is not removed',
    )
    await admin.decommissionBroker(2)
    await cluster.until(
      async () => (await admin.describeCluster()).brokers.every(({ brokerId }) => brokerId !== 2),
      'broker 2 is still there',
    )
  })
  for (const partition of [0, 1, 2]) assert.ok(!(await replicasOf(cluster, partition)).includes(2))
  await cluster.assertNoRecordLost(TOPIC)
})

describe('brokers that stay in the cluster', () => {
  let cluster: ProcessCluster
  before(async () => {
    cluster = await ProcessCluster.start()
    await cluster.createTopic(TOPIC, 6)
  })
  after(() => cluster[Symbol.asyncDispose]())
  beforeEach(() => cluster.waitForPreferredLeaders())

  it('a drained broker leads no partition until the drain is undone; draining two of three is rejected', async () => {
    const { admin } = cluster.client
    const leaders = async (): Promise<(number | null)[]> => {
      const [topic] = await admin.describeTopics([TOPIC])
      return topic!.partitions.map(({ leaderId }) => leaderId)
    }
    assert.deepEqual(new Set(await leaders()), new Set([1, 2, 3]))
    await cluster.whileSending(TOPIC, async () => {
      await admin.drainBroker(1)
      await cluster.until(async () => !(await leaders()).includes(1), 'broker 1 still leads')
      await assert.rejects(admin.drainBroker(2), (error) => isStratalogError(error, 'QUORUM_WOULD_BE_LOST'))
      await admin.drainBroker(1, { undo: true })
      await cluster.until(
        async () => (await leaders()).filter((leader) => leader === 1).length === 2,
        'broker 1 does not lead what it should',
      )
    })
    await cluster.assertNoRecordLost(TOPIC)
  })

  it('brokers are restarted one after another without a failed write', async () => {
    await cluster.whileSending(TOPIC, async () => {
      for (const { brokerId } of [...cluster.brokers]) {
        await cluster.broker(brokerId).stop()
        await cluster.restart(brokerId)
        await cluster.waitUntilHealthy()
      }
    })
    await cluster.assertNoRecordLost(TOPIC)
  })

  it('every broker describes the cluster and executes admin commands', async () => {
    const { createClient } = await import('@stratalog/client')
    for (const { brokerId, address } of cluster.brokers) {
      await using client = createClient({ bootstrap: address })
      await client.admin.createTopic({ name: `from-${brokerId}`, partitionCount: 2, replicationFactor: 3 })
    }
    for (const { address } of cluster.brokers) {
      await using client = createClient({ bootstrap: address })
      await cluster.until(
        async () => (await client.admin.listTopics()).length === 4,
        `${address} does not know of all topics`,
      )
      // A new topic has a leader before all its replicas exist.
      await cluster.waitUntilHealthy(client)
      let topics: TopicMetadata[] = []
      // Each broker learns of leaders by itself.
      await cluster.until(async () => {
        topics = await client.admin.listTopics()
        return topics.every(({ partitions }) => partitions.every(({ leaderId }) => leaderId !== null))
      }, `${address} does not know all leaders`)
      assert.deepEqual(topics.map(({ name }) => name).sort(), ['from-1', 'from-2', 'from-3', TOPIC])
      assert.equal((await client.admin.describeCluster()).brokers.length, 3)
    }
  })
})
