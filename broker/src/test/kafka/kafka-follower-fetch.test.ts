/** Kafka's Fetch with a rack, on three real brokers in three racks. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fetch, kafkaErrorName, Metadata, Produce } from '@stratalog/kafka'
import { until } from '@stratalog/test-support'
import { clientBatch } from '../../testing/client-batches.ts'
import { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import { startTestCluster } from '../../testing/test-cluster.ts'

test('a client is redirected to the follower in its rack, and back when that follower is isolated', {
  timeout: 120_000,
}, async (t) => {
  await using cluster = await startTestCluster({ racks: ['1', '2', '3'], topics: [{ name: 't', partitionCount: 1 }] })
  const clients = await Promise.all(cluster.brokers.map(({ bootstrap }) => KafkaWireClient.connect(bootstrap)))
  for (const client of clients) t.after(() => client[Symbol.dispose]())
  let leader = -1
  await until(async () => {
    leader =
      (await clients[0]!.call(Metadata, 12, { topics: [{ name: 't' }] })).topics[0]!.partitions[0]?.leaderId ?? -1
    return leader > 0
  }, 'an election')
  const follower = (leader % 3) + 1
  const produce = async (): Promise<void> => {
    const topicData = [{ name: 't', partitionData: [{ index: 0, records: clientBatch('a') }] }]
    const { responses } = await clients[leader - 1]!.call(Produce, 12, { acks: -1, timeoutMs: 10_000, topicData })
    assert.equal(responses[0]!.partitionResponses[0]!.errorCode, 0)
  }
  const fetch = async (
    brokerId: number,
    rack: number | '',
    fetchOffset: number,
    maxWaitMs = 60_000,
  ): Promise<string> => {
    const topics = [{ topic: 't', partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1e6 }] }]
    const request = { maxWaitMs, minBytes: 1, rackId: String(rack), topics }
    const { responses } = await clients[brokerId - 1]!.call(Fetch, 12, request)
    const { errorCode, preferredReadReplica, records } = responses[0]!.partitions[0]!
    if (errorCode !== 0) return kafkaErrorName(errorCode)
    return `${records?.length ? 'records' : 'nothing'}${preferredReadReplica < 0 ? '' : `, go to ${preferredReadReplica}`}`
  }
  await produce()
  await until(async () => (await fetch(leader, follower, 1, 0)) === `nothing, go to ${follower}`, 'a redirect')
  assert.equal(await fetch(leader, follower, 0), `nothing, go to ${follower}`)
  for (const rack of [leader, 9, ''] as const) assert.equal(await fetch(leader, rack, 0), 'records')
  for (const rack of [leader, ''] as const) assert.equal(await fetch(follower, rack, 0), 'NOT_LEADER_OR_FOLLOWER')
  assert.equal(await fetch(follower, follower, 0), 'records')
  const waiting = fetch(follower, follower, 1)
  await produce()
  assert.equal(await waiting, 'records')
  assert.equal(await fetch(follower, follower, 99), 'NOT_LEADER_OR_FOLLOWER')
  assert.equal(await fetch(leader, follower, 99), 'OFFSET_OUT_OF_RANGE')

  cluster.cut(follower)
  assert.equal(await fetch(follower, follower, 2), 'NOT_LEADER_OR_FOLLOWER')
  const topics = [{ topic: 't', partitions: [{ partition: 0 }] }]
  const { responses } = await clients[follower - 1]!.call(Fetch, 11, { rackId: String(follower), topics })
  assert.ok(
    ![-1, follower].includes(responses[0]!.partitions[0]!.preferredReadReplica),
    'version 11 names another replica',
  )
  const { brokers } = await clients[follower - 1]!.call(Metadata, 12, { topics: [] })
  assert.equal(brokers.length, 3, 'the client can still find the other brokers')
  await until(async () => (await fetch(leader, follower, 0)) === 'records', 'the leader to notice')
})
