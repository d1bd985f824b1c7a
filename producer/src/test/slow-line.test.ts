/** Producers far from their brokers: what is written arrives once, soon, and takes little memory. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startDistantBroker } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { testRandom } from '@stratalog/test-support'
import { createProducer } from '../index.ts'

const random = testRandom('slow-line')

/** 2.4 Mbit/s. */
const BYTES_PER_SECOND = 300_000
const VALUE_BYTES = 1_000
const KIB = 1024

test('a slow line is kept busy, carries each byte once, and holds up no record for long', async () => {
  await using broker = await startDistantBroker({ bytesPerSecond: BYTES_PER_SECOND, delayMs: 50 })
  await using client = createClient({ bootstrap: broker.bootstrap })
  await client.admin.createTopic({ name: 'far', partitionCount: 3 })
  await using producer = createProducer(client)
  const upBefore = broker.line.carriedBytes.up
  const startedMs = performance.now()
  const values = Array.from({ length: 1_500 }, () => random.bytes(VALUE_BYTES))
  const waitsMs: number[] = []
  let lastMs = startedMs
  await Promise.all(
    values.map(async (value, index) => {
      await producer.send({ topic: 'far', value, partition: index % 3 })
      const nowMs = performance.now()
      waitsMs.push(nowMs - lastMs)
      lastMs = nowMs
    }),
  )
  const tookMs = performance.now() - startedMs
  const bytes = values.length * VALUE_BYTES
  const share = bytes / BYTES_PER_SECOND / (tookMs / 1000)
  assert.ok(share > 0.7, `${(share * 100).toFixed(0)} % of the line`)
  const carriedBytes = broker.line.carriedBytes.up - upBefore
  assert.ok(carriedBytes < bytes * 1.1, `${carriedBytes} bytes for ${bytes}`)
  assert.ok(Math.max(...waitsMs) < 5_000, `${Math.max(...waitsMs)} ms without an acknowledgement`)
  assert.equal(producer.stats().retryCount, 0)
})

test('a producer takes no more than the line carries in good time', async () => {
  await using broker = await startDistantBroker({ bytesPerSecond: BYTES_PER_SECOND, delayMs: 20 })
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
