/** Tiered storage with many partitions and lookups. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { Fetch } from '@stratalog/kafka'
import { eventually, until } from '@stratalog/test-support'
import { fetch, listOffset } from './kafka-reads.ts'
import { createTiered, startTiered, TIERED, waitUntilOffloaded, writeKeys } from './tiering-fixture.ts'

const numbersBelow = (count: number): number[] => Array.from({ length: count }, (_, index) => index)

test('with 2 s per GET, 50 cold partitions all advance within the byte limit, and a hot one is not delayed', async () => {
  await using cluster = await startTiered()
  const { admin } = cluster.client
  const partitions = numbersBelow(50)
  await admin.createTopic({ name: 'cold', partitionCount: partitions.length, configs: TIERED })
  await admin.createTopic({ name: 'hot', partitionCount: 1 })
  await writeKeys(cluster, 'hot', 1)
  await cluster.producer.sendBatch(
    partitions.map((partition) => ({ topic: 'cold', partition, value: Buffer.alloc(10_000) })),
  )
  const isOffloaded = async (): Promise<boolean> =>
    (await admin.bucket.describe()).partitions.every(({ status }) => status?.localStartOffset === 1)
  await until(isOffloaded)
  await cluster.restart()
  cluster.faults.before = ({ kind }) => (kind === 'get' ? sleep(2000) : undefined)
  await cluster.leaderId('hot')
  using kafka = await cluster.connectToLeader('cold')
  const [cold, hot] = await fetch(kafka, { cold: 0, hot: 0 })
  assert.deepEqual([cold!.records?.length ?? 0, hot!.records!.length > 0], [0, true])
  const unread = new Set(partitions)
  const maxBytes = 50_000
  await until(async () => {
    const wanted = [...unread].map((partition) => ({ partition, fetchOffset: 0, partitionMaxBytes: 1e6 }))
    const topics = [{ topic: 'cold', partitions: wanted }]
    const found = (await kafka.call(Fetch, 12, { maxWaitMs: 500, minBytes: 1, maxBytes, topics })).responses[0]!
      .partitions
    assert.ok(found.reduce((sum, { records }) => sum + (records?.length ?? 0), 0) <= maxBytes)
    for (const { partitionIndex, records } of found) if (records?.length) unread.delete(partitionIndex)
    return unread.size === 0
  })
})

test('1,000 time lookups beside live writes give the offsets of an untiered topic', async () => {
  await using cluster = await startTiered()
  await createTiered(cluster, 'tiered')
  await cluster.client.admin.createTopic({ name: 'plain', partitionCount: 1 })
  const firstMs = Date.now() - 3_600_000
  const timestampOf = (index: number): number => firstMs + 10 * index - ((index * 7919) % 500)
  for (const topic of ['tiered', 'plain']) {
    const records = numbersBelow(20_000).map((index) => ({
      topic,
      value: Buffer.alloc(1000),
      timestamp: timestampOf(index),
    }))
    for (let first = 0; first < records.length; first += 100)
      await cluster.producer.sendBatch(records.slice(first, first + 100))
  }
  await waitUntilOffloaded(cluster, 'tiered')
  const lookUpAll = async (topic: string): Promise<number[]> => {
    using kafka = await cluster.connectToLeader(topic)
    const offsets: number[] = []
    for (const index of numbersBelow(1000)) {
      const [offset] = await Promise.all([
        listOffset(kafka, topic, firstMs + ((index * 104_729) % 199_000)),
        writeKeys(cluster, topic, 1),
      ])
      offsets.push(offset)
    }
    return offsets
  }
  assert.deepEqual(await lookUpAll('tiered'), await lookUpAll('plain'))
})

test('10,000 idle partitions and a restart cause no requests but a few checks', async () => {
  await using cluster = await startTiered()
  const { admin } = cluster.client
  await admin.createTopic({ name: 'idle', partitionCount: 10_000, configs: TIERED }, { timeoutMs: 300_000 })
  await createTiered(cluster, 'busy')
  await cluster.producer.sendBatch(numbersBelow(100).map((partition) => ({ topic: 'idle', partition, value: '' })))
  const isOffloaded = async (): Promise<boolean> =>
    (await admin.bucket.describe({ topic: 'idle' })).partitions
      .slice(0, 100)
      .every(({ status }) => status?.localStartOffset === 1)
  await until(isOffloaded)
  cluster.faults.requests.length = 0
  await cluster.restart()
  await eventually(async () => assert.ok(await isOffloaded()), 300_000)
  for (let count = 0; count < 2; count++) {
    await writeKeys(cluster, 'busy', 1)
    await waitUntilOffloaded(cluster, 'busy')
  }
  const requests = cluster.faults.requests.filter(({ key }) => key.includes('/idle/'))
  assert.ok(requests.every(({ kind }) => kind === 'list' || kind === 'get'))
  // A check of each of the 100 histories takes four requests, and a routine check of an empty partition one.
  assert.ok(requests.length < 500, `${requests.length} requests`)
})
