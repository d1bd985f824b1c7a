/** Producers on slow links: records arrive once and on time, with bounded memory. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startSlowLinkBroker } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { testRandom } from '@stratalog/test-support'
import { createProducer } from '../index.ts'

const random = testRandom('slow-line')

/** 2.4 Mbit/s. */
const BYTES_PER_SECOND = 300_000
const VALUE_BYTES = 1_000
const KIB = 1024

// link-rate.test.ts checks utilization and latency on a manual clock.
test('a slow link carries each byte once, without a retry', async () => {
  await using broker = await startSlowLinkBroker({ bytesPerSecond: BYTES_PER_SECOND, delayMs: 50 })
  await using client = createClient({ bootstrap: broker.bootstrap })
  await client.admin.createTopic({ name: 'far', partitionCount: 3 })
  await using producer = createProducer(client)
  const upBefore = broker.line.carriedBytes.up
  const values = Array.from({ length: 1_500 }, () => random.bytes(VALUE_BYTES))
  await Promise.all(values.map((value, index) => producer.send({ topic: 'far', value, partition: index % 3 })))
  const bytes = values.length * VALUE_BYTES
  const carriedBytes = broker.line.carriedBytes.up - upBefore
  assert.ok(carriedBytes < bytes * 1.1, `${carriedBytes} bytes were transmitted for ${bytes} bytes of values`)
  assert.equal(producer.stats().retryCount, 0)
})

test('a producer buffers no more than the link can carry in time', async () => {
  await using broker = await startSlowLinkBroker({ bytesPerSecond: BYTES_PER_SECOND, delayMs: 20 })
  await using client = createClient({ bootstrap: broker.bootstrap })
  await client.admin.createTopic({ name: 'far', partitionCount: 1 })
  const failures: string[] = []
  await using producer = createProducer(client, {
    deliveryTimeoutMs: 10_000,
    onError: ({ error }) => failures.push(error.message),
  })
  const value = random.bytes(10 * KIB)
  const sentUntilMs = performance.now() + 6_000
  while (performance.now() < sentUntilMs) {
    if (!producer.enqueue({ topic: 'far', value })) await producer.ready()
  }
  await producer.flush()
  assert.deepEqual(failures, [])
})
