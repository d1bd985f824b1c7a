/** A consumer with a rack, on three real brokers in three racks. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { startTestCluster } from '@stratalog/broker/testing'
import { type Client, createClient } from '@stratalog/client'
import type { stratalog } from '@stratalog/proto'
import { type ConsumerRecord, createConsumer } from '../index.ts'
import { numberedRecords, produceRaw } from './raw-produce.ts'

async function countOf(records: AsyncIterable<ConsumerRecord>): Promise<number> {
  let count = 0
  for await (const _ of records) count++
  return count
}

/** Records which broker has sent the client's latest batches. */
function watchSource(t: TestContext, client: Client): { brokerId: number | null } {
  const source: { brokerId: number | null } = { brokerId: null }
  const open = client.openStream.bind(client)
  const watched: Client['openStream'] = (method, broker, purpose, handlers) =>
    open(method, broker, purpose, {
      ...handlers,
      onMessage: (message) => {
        const { data } = message as stratalog.v1.FetchResponse.$Properties
        if (data?.some(({ recordBatches }) => recordBatches?.length)) source.brokerId = broker.brokerId
        handlers.onMessage(message)
      },
    })
  t.mock.method(client, 'openStream', watched)
  return source
}

test('a consumer with a rack', { timeout: 180_000 }, async (t) => {
  await using cluster = await startTestCluster({
    racks: ['1', '2', '3'],
    topics: [{ name: 't', partitionCount: 1 }],
    settings: { 'fetch.heartbeat.ms': 100, 'offsets.topic.partitions': 1 },
  })
  await using client = createClient({ bootstrap: cluster.bootstrap })
  const leader = (await client.metadata.leader('t', 0)).brokerId!
  const follower = (leader % 3) + 1
  const rack = String(follower)
  let producedCount = 0
  const produce = () => produceRaw(client, { topic: 't', batches: [numberedRecords(producedCount++, 1)] })
  const source = watchSource(t, client)
  /** Checks that each record arrives once and in order. */
  const readerOf = (records: AsyncIterable<ConsumerRecord>) => {
    const iterator = records[Symbol.asyncIterator]()
    let readCount = 0
    const readNew = async (): Promise<void> => {
      await produce()
      while (readCount < producedCount) assert.equal(String((await iterator.next()).value.value), String(readCount++))
    }
    return {
      async untilServedBy(brokerId: number): Promise<void> {
        for (await readNew(); source.brokerId !== brokerId; await readNew()) await sleep(20)
      },
      stop: () => iterator.return?.(),
    }
  }

  await t.test('reads from the follower in its rack as a group member', async () => {
    await using consumer = createConsumer(client, { rack })
    const subscription = await consumer.subscribe({ group: 'g', topics: ['t'], from: 'earliest' })
    const reader = readerOf(subscription)
    await reader.untilServedBy(follower)
    await reader.stop()
  })

  await t.test(
    'reads a bounded range, and gets the error of the leader for an offset that does not exist',
    async () => {
      await using consumer = createConsumer(client, { rack })
      const subscription = await consumer.assign({ topics: ['t'], from: 'earliest', until: 'end' })
      assert.equal(await countOf(subscription), producedCount)
      assert.equal(source.brokerId, follower)
      await subscription.close()
      const beyond = consumer.assign({ topics: ['t'], from: { offset: 1_000_000 } }).then(countOf)
      await assert.rejects(beyond, { code: 'OFFSET_OUT_OF_RANGE' })
    },
  )

  await t.test('falls back to the leader when the follower is unreachable', async () => {
    await using consumer = createConsumer(client, { rack })
    const reader = readerOf(await consumer.assign({ topics: ['t'], from: 'earliest' }))
    await reader.untilServedBy(follower)
    cluster.cut(follower)
    await reader.untilServedBy(leader)
  })

  await t.test('moves to a follower that catches up later, and falls back when it stops', async () => {
    await using consumer = createConsumer(client, { rack })
    const reader = readerOf(await consumer.assign({ topics: ['t'], from: 'earliest' }))
    await reader.untilServedBy(leader)
    cluster.heal()
    await reader.untilServedBy(follower)
    await cluster.brokers[follower - 1]!.stop()
    await reader.untilServedBy(leader)
  })
})
