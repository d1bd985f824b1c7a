/** A queue in which a million jobs await their retries delivers new jobs at no less than half its usual rate. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { createQueue, type Queue } from '../../index.ts'

const RETRYING_COUNT = 1_000_000
const MEASURED_COUNT = 100_000
const BATCH_COUNT = 1000

/** Puts and handles `count` jobs, and returns their rate per second of CPU time. Jobs that are `down` wait a day for their retry. */
async function handle(queue: Queue<string>, value: 'up' | 'down', count: number): Promise<number> {
  const batch = Array.from({ length: BATCH_COUNT }, () => value)
  for (let putCount = 0; putCount < count; putCount += BATCH_COUNT) await queue.putMany(batch)
  const stop = new AbortController()
  const start = process.cpuUsage()
  let handledCount = 0
  await queue.run({
    concurrency: 500,
    signal: stop.signal,
    handler: async (job) => {
      assert.equal(job.value, value)
      if (value === 'down') await job.retry({ delayMs: 24 * 3_600_000 })
      if (++handledCount === count) stop.abort()
    },
  })
  const { user, system } = process.cpuUsage(start)
  return (1e6 * count) / (user + system)
}

async function medianRate(queue: Queue<string>): Promise<number> {
  const rates: number[] = []
  while (rates.length < 3) rates.push(await handle(queue, 'up', MEASURED_COUNT))
  return Math.round(rates.sort((a, b) => a - b)[1]!)
}

test('a million jobs that await a retry hardly slow new ones, also after a restart', async (t) => {
  await using broker = await startTestBroker({ settings: { 'memory.limit.bytes': 512 * 1024 * 1024 } })
  await using client = createClient({ bootstrap: broker.bootstrap })
  await using queue = createQueue<string>(client, 'webhooks')
  await handle(queue, 'up', MEASURED_COUNT)
  const usual = await medianRate(queue)
  await handle(queue, 'down', RETRYING_COUNT)
  const beside = await medianRate(queue)
  await broker.restart()
  const restarted = await medianRate(queue)
  const text = `jobs per CPU second: ${usual} usually, ${beside} beside the retries, ${restarted} after a restart`
  t.diagnostic(text)
  assert.equal((await queue.stats()).delayed, RETRYING_COUNT)
  assert.ok(Math.min(beside, restarted) >= usual / 2, text)
})
