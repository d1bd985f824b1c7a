import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startTestCluster } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { createConsumer, createQueue } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'

test('writes continue when the leader is partitioned or stopped; no acknowledged record is lost', async () => {
  await using cluster = await startTestCluster({ topics: ['orders'] })
  await using client = createClient({ bootstrap: cluster.bootstrap })
  await using producer = createProducer(client)
  const acknowledged: string[] = []
  const send = async (value: string): Promise<void> => {
    await producer.send({ topic: 'orders', value })
    acknowledged.push(value)
  }
  const leaderId = async (): Promise<number> => {
    const [topic] = await client.admin.describeTopics(['orders'])
    return topic!.partitions[0]!.leaderId ?? -1
  }

  await send('before')
  const first = await leaderId()
  cluster.cut(first)
  await send('while it is cut off')
  const second = await leaderId()
  assert.notEqual(second, first)
  cluster.heal()

  await cluster.brokers[second - 1]!.stop()
  await send('while another is stopped')
  await cluster.brokers[second - 1]!.restart()
  await send('after')

  await using consumer = createConsumer(client)
  const values: string[] = []
  const records = await consumer.assign({ topics: ['orders'], from: 'earliest', until: 'end' })
  for await (const { value } of records) values.push(String(value))
  assert.deepEqual(values, acknowledged)
})

test('a client that suspects a leader learns of the next one at the election', async () => {
  await using cluster = await startTestCluster({ topics: ['orders'] })
  await using client = createClient({ bootstrap: cluster.bootstrap })
  const [known] = (await client.metadata.topic('orders')).partitions
  assert.equal(await client.metadata.nextLeader('orders', 0, 50), false)
  const next = async (): Promise<void> => {
    while (!(await client.metadata.nextLeader('orders', 0, 1_000)));
  }
  const heard = next()
  cluster.cut(known!.leaderId!)
  await heard
  const [found] = (await client.metadata.topic('orders')).partitions
  assert.notEqual(found!.leaderId, known!.leaderId)
  assert.ok(found!.leaderEpoch > known!.leaderEpoch)
})

test('a job delayed by a month is delivered after a month, also after a coordinator change', async () => {
  const monthMs = 30 * 24 * 3_600_000
  await using cluster = await startTestCluster()
  await using queue = createQueue<string>({ bootstrap: cluster.bootstrap }, 'reminders')
  const doNext = async (): Promise<string> => {
    const job = await queue.take()
    await job.done()
    return job.value
  }
  await queue.put('now')
  await queue.put('in a month', { delayMs: monthMs })
  assert.equal(await doNext(), 'now')
  assert.equal(await queue.take({ waitMs: 200 }), null)
  cluster.passTime(monthMs)
  assert.equal(await doNext(), 'in a month')
  await queue.put('in another month', { delayMs: monthMs })
  await cluster.brokers[0]!.stop()
  cluster.passTime(monthMs)
  await cluster.brokers[0]!.restart()
  assert.equal(await doNext(), 'in another month')
})

test('a broker that does not exist is refused', async () => {
  await assert.rejects(startTestCluster({ brokerCount: 0 }), { code: 'INVALID_CONFIG', message: /1\.\.9/ })
  await using cluster = await startTestCluster({ brokerCount: 1 })
  assert.throws(() => cluster.cut(2), { code: 'INVALID_CONFIG', message: /broker 2/ })
})
