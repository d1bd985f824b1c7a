/** Delayed jobs are delivered once each and never early, across broker failures. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { type Client, createClient } from '@stratalog/client'
import { NEVER_MS } from '@stratalog/test-support'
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

test('a delayed job is delivered when it is due, after one that was put later', async () => {
  await using jobs = createQueue<string>(client, 'reminders')
  await jobs.put('first')
  await (await jobs.take()).done()
  await jobs.put('much later', { delayMs: NEVER_MS })
  await jobs.put('now')
  assert.equal((await jobs.stats()).scheduled, 1)
  const now = await jobs.take()
  const startMs = Date.now()
  await jobs.put('later', { delayMs: 1000, key: 'k', headers: { kind: 'x' } })
  const later = await jobs.take()
  const tookMs = Date.now() - startMs
  assert.deepEqual([now.value, later.value, later.key, later.headers[0]?.key], ['now', 'later', 'k', 'kind'])
  assert.ok(tookMs >= 1000, `${tookMs} ms`)
  assert.equal((await jobs.stats()).scheduled, 1)
})

test('a cancelled job is not delivered, and a job with the same id replaces a pending one', async () => {
  await using jobs = createQueue<string>(client, 'changes')
  const id = await jobs.put('cancelled', { delayMs: 5000 })
  await jobs.put('first', { delayMs: 100_000, id: 'x' })
  await jobs.put('second', { at: new Date(Date.now() + 300), id: 'x' })
  assert.equal(await jobs.cancel(id), true)
  const job = await jobs.take()
  assert.equal(job.value, 'second')
  await job.done()
  assert.equal(await jobs.cancel('x'), false)
  assert.equal(await jobs.take({ waitMs: 300 }), null)
})

test('a job with an id is put only once, even without a delay', async () => {
  await using jobs = createQueue<string>(client, 'orders')
  const ids = await Promise.all(['one', 'again', 'and again'].map((value) => jobs.put(value, { id: 'order 7' })))
  assert.deepEqual(new Set(ids), new Set(['order 7']))
  const job = await jobs.take()
  await job.done()
  await jobs.put('late', { id: 'order 7' })
  await jobs.put('other', { id: 'order 8' })
  assert.equal((await jobs.take()).value, 'other')
  await jobs.put('reminder', { id: 'order 7', delayMs: 100 })
  assert.equal((await jobs.take()).value, 'reminder')
  assert.deepEqual(await jobs.stats().then(({ ready, scheduled }) => [ready, scheduled]), [0, 0])
})

test('cron schedules support time zones; invalid options are rejected by name', async () => {
  await using jobs = createQueue<string>(client, 'reports')
  await jobs.put('each second', { cron: '* * * * * *', id: 'r' })
  for (let i = 0; i < 2; i++) await (await jobs.take()).done()
  await jobs.put('each morning', { cron: '0 8 * * 1-5', timeZone: 'Europe/Berlin', id: 'r' })
  assert.equal((await jobs.stats()).scheduled, 1)
  const refusals = [
    [{ cron: '0 25 * * *' }, /cron '0 25 \* \* \*' is not valid/],
    [{ cron: '0 0 30 2 *' }, /never matches/],
    [{ cron: '0 8 * * *', timeZone: 'Mars' }, /time_zone 'Mars' is not known/],
    [{ timeZone: 'Europe/Berlin' }, /timeZone/],
  ] as const
  for (const [options, message] of refusals) await assert.rejects(jobs.put('x', options), message)
})

test('a recurring job is delivered until it is cancelled', async () => {
  await using jobs = createQueue<string>(client, 'ticks')
  await jobs.put('tick', { everyMs: 1000, id: 'tick' })
  for (let i = 0; i < 2; i++) await (await jobs.take()).done()
  assert.equal(await jobs.cancel('tick'), true)
  assert.equal(await jobs.take({ waitMs: 1200 }), null)
})

test('thousands of delayed jobs survive restarts as they become due, and each is delivered once', async () => {
  await using jobs = createQueue<number>(client, 'many')
  const count = 5000
  for (let i = 0; i < count; i += 1000) {
    await jobs.putMany(
      Array.from({ length: 1000 }, (_, k) => i + k),
      { delayMs: 1000 + i / 5 },
    )
  }
  const seen = new Map<number, number>()
  const stop = new AbortController()
  const working = jobs.run({
    concurrency: 50,
    signal: stop.signal,
    handler: ({ id, value }) => {
      seen.set(value, Number(id.split('@')[1]))
    },
  })
  for (let i = 0; i < 3; i++) await broker.restart()
  const untilMs = performance.now() + 30_000
  while (seen.size < count && performance.now() < untilMs) await jobs.join()
  stop.abort()
  await working
  assert.equal(seen.size, count)
  // Each was put once: the jobs are all that the queue ever held.
  const { partitions } = (await client.admin.describeTopics(['many']))[0]!
  const [end] = await client.admin.listOffsets([{ topic: 'many', partition: 0, position: 'latest' }])
  assert.equal(partitions.length, 1)
  assert.equal(Math.max(...seen.values()) + 1, end?.offset)
  assert.ok(Number(end?.offset) < count + 100, `${end?.offset} offsets for ${count} jobs`)
})
