/** A million jobs that await their retries fit into a small broker. The benchmark `queues` measures the rate beside them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { createQueue, type Queue } from '../../index.ts'

const RETRYING_COUNT = 1_000_000
const NEW_COUNT = 100_000
const BATCH_COUNT = 1000

/** Puts and handles `count` jobs, and fails if another one is delivered. Jobs that are `down` wait a day for their retry. */
async function handle(queue: Queue<string>, value: 'up' | 'down', count: number): Promise<void> {
  const batch = Array.from({ length: BATCH_COUNT }, () => value)
  for (let putCount = 0; putCount < count; putCount += BATCH_COUNT) await queue.putMany(batch)
  const stop = new AbortController()
  const values = new Set<string>()
  let handledCount = 0
  await queue.run({
    concurrency: 500,
    signal: stop.signal,
    handler: async (job) => {
      values.add(job.value)
      if (value === 'down') await job.retry({ delayMs: 24 * 3_600_000 })
      if (++handledCount === count) stop.abort()
    },
  })
  assert.deepEqual([...values], [value])
}

test('new jobs pass a million that await a retry, also after a restart', async () => {
  await using broker = await startTestBroker({ settings: { 'memory.limit.bytes': 512 * 1024 * 1024 } })
  await using client = createClient({ bootstrap: broker.bootstrap })
  await using queue = createQueue<string>(client, 'webhooks')
  await handle(queue, 'down', RETRYING_COUNT)
  await handle(queue, 'up', NEW_COUNT)
  await broker.restart()
  await handle(queue, 'up', NEW_COUNT)
  assert.equal((await queue.stats()).delayed, RETRYING_COUNT)
})
