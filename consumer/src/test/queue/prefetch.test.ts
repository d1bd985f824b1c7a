/** Workers that prefetch jobs beyond their concurrency. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { type Client, createClient } from '@stratalog/client'
import { createQueue } from '../../index.ts'

let broker: TestBroker
let client: Client

before(async () => {
  broker = await startTestBroker()
  client = createClient({ bootstrap: broker.bootstrap })
})

after(async () => {
  await client?.close()
  await broker?.[Symbol.asyncDispose]()
})

test('a fast worker that stalls keeps only its current job, and other workers process the rest', async () => {
  await using queue = createQueue<number>(client, 'stuck')
  const count = 2000
  await queue.putMany(Array.from({ length: count }, (_, n) => n))
  const done = new Set<number>()
  const stuck = Promise.withResolvers<void>()
  const release = Promise.withResolvers<void>()
  const stop = new AbortController()
  const first = queue.run({
    signal: stop.signal,
    handler: async ({ value }) => {
      if (value === 1000) {
        stuck.resolve()
        await release.promise
      }
      assert.ok(!done.has(value), `job ${value} was processed twice`)
      done.add(value)
    },
  })
  await stuck.promise
  assert.equal(done.size, 1000, 'jobs are processed sequentially, in order')
  const others = new AbortController()
  const second = queue.run({
    signal: others.signal,
    handler: ({ value }) => {
      assert.ok(!done.has(value), `job ${value} was processed twice`)
      done.add(value)
      if (done.size === count - 1) others.abort()
    },
  })
  await second
  release.resolve()
  stop.abort()
  await first
  assert.equal(done.size, count)
  const { ready, taken } = await queue.stats()
  assert.deepEqual({ ready, taken }, { ready: 0, taken: 0 })
})

test('a stopping worker returns unstarted jobs without using an attempt', async () => {
  await using queue = createQueue<number>(client, 'ended', { lockMs: 60_000 })
  await queue.putMany(Array.from({ length: 3000 }, (_, n) => n))
  // More often than a job may be tried.
  for (let round = 0, doneCount = 0; round < 7; round++) {
    const stop = new AbortController()
    const enough = doneCount + 100
    await queue.run({
      signal: stop.signal,
      handler: () => {
        doneCount++
        if (doneCount >= enough) stop.abort()
      },
    })
  }
  assert.equal(await queue.dead.count(), 0)
  const { ready, taken } = await queue.stats()
  assert.deepEqual({ ready, taken }, { ready: 2300, taken: 0 })
})

test('many jobs that fail together may have long reasons', async () => {
  await using queue = createQueue<number>(client, 'reasons')
  await queue.putMany(Array.from({ length: 100 }, (_, n) => n))
  const jobs = await queue.take({ count: 100 })
  await Promise.all(jobs.map((job) => job.fail('x'.repeat(100_000))))
  await queue.join()
  assert.equal(await queue.dead.count(), jobs.length)
})
