/** After `passTime`, durations count from the broker's new date, although clients keep the real one. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { createConsumer, createQueue } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
const TIMEOUT = { timeout: 120_000 }

test('default timestamps follow the advanced clock, and explicit ones are kept', TIMEOUT, async () => {
  await using broker = await startTestBroker({ topics: [{ name: 'events', partitionCount: 1 }] })
  await using producer = createProducer({ bootstrap: broker.bootstrap }, { compression: 'gzip' })
  broker.passTime(DAY_MS)
  const startMs = Date.now()
  await producer.sendBatch(['a', 'b'].map((value) => ({ topic: 'events', value })))
  const endMs = Date.now()
  const chosen = [startMs - HOUR_MS, startMs + DAY_MS]
  for (const timestamp of chosen) await producer.send({ topic: 'events', value: 'chosen', timestamp })

  await using consumer = createConsumer({ bootstrap: broker.bootstrap })
  const timestamps: number[] = []
  const records = await consumer.assign({ topics: ['events'], from: 'earliest', until: 'end' })
  for await (const { timestamp } of records) timestamps.push(timestamp)
  for (const timestamp of timestamps.slice(0, 2))
    assert.ok(timestamp >= startMs + DAY_MS && timestamp <= endMs + DAY_MS)
  assert.deepEqual(timestamps.slice(2), chosen)
})

test('a new delay counts from the new date', TIMEOUT, async () => {
  await using broker = await startTestBroker()
  await using queue = createQueue<string>({ bootstrap: broker.bootstrap }, 'reminders')
  broker.passTime(DAY_MS)
  await queue.put('in an hour', { delayMs: HOUR_MS })
  await queue.put('in a moment', { delayMs: 1 })
  assert.equal((await queue.take()).value, 'in a moment')
  assert.equal((await queue.stats()).scheduled, 1)
  broker.passTime(HOUR_MS)
  assert.equal((await queue.take()).value, 'in an hour')
})

test('a TTL counts from the date at which the job was put', TIMEOUT, async () => {
  await using broker = await startTestBroker()
  await using queue = createQueue<string>({ bootstrap: broker.bootstrap }, 'codes')
  assert.equal(await queue.take({ waitMs: 0 }), null)
  await queue.put('old', { ttlMs: HOUR_MS })
  broker.passTime(DAY_MS)
  await queue.put('new', { ttlMs: HOUR_MS })
  assert.equal((await queue.take()).value, 'new')
  await using dead = createQueue<string>({ bootstrap: broker.bootstrap }, 'codes.dead')
  assert.equal((await dead.take()).value, 'old')
})

test('a retry comes due, and a lock does not expire', TIMEOUT, async () => {
  await using broker = await startTestBroker()
  await using queue = createQueue<string>({ bootstrap: broker.bootstrap }, 'mails')
  await queue.putMany(['held', 'retried'])
  const held = await queue.take()
  await (await queue.take()).retry({ delayMs: HOUR_MS })
  broker.passTime(HOUR_MS)
  const again = await queue.take()
  assert.deepEqual([again.value, again.attempt], ['retried', 2])
  await again.retry({ delayMs: HOUR_MS })
  assert.equal(await queue.take({ waitMs: 0 }), null)
  assert.equal(held.signal.aborted, false)
  await held.done()
})
