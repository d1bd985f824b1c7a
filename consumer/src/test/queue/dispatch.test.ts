/** The coordinator's dispatch where features meet: keys with priorities and partitions, expiry, bindings, removal and deleted records. */

import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { type Client, createClient } from '@stratalog/client'
import { createProducer } from '@stratalog/producer'
import { until } from '@stratalog/test-support'
import { createQueue, type Queue } from '../../index.ts'
import { range } from '../group/group-world.ts'

const LIMIT = { timeout: 120_000 }
const HOUR_MS = 3_600_000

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

/** Finishes `count` jobs of a single key, and checks that no other one is available meanwhile. */
async function takeInTurn<T>(queue: Queue<T>, count: number): Promise<T[]> {
  const values: T[] = []
  while (values.length < count) {
    const job = await queue.take()
    assert.equal(await queue.take({ waitMs: 0 }), null)
    values.push(job.value)
    await job.done()
  }
  return values
}

test('a high-priority job overtakes the backlog of other keys, but not that of its own key', LIMIT, async () => {
  await using queue = createQueue<string>(client, 'urgent', { order: 'key', priorities: true })
  await Promise.all(range(0, 2500).map((n) => queue.put(`normal ${n}`, { key: `k${n}` })))
  await Promise.all([
    queue.put('open', { key: 'ann', priority: 'low' }),
    queue.put('close', { key: 'ann', priority: 'high' }),
    queue.put('urgent', { key: 'bob', priority: 'high' }),
  ])
  const jobs = await queue.take({ count: 30 })
  const values = jobs.map(({ value }) => value)
  assert.deepEqual([values[0], values[1], values.includes('close')], ['urgent', 'normal 0', false])
  await jobs.find(({ value }) => value === 'open')!.done()
  assert.equal((await queue.take()).value, 'close')
})

test('a key keeps its order in partitions that are added, also across a restart', LIMIT, async () => {
  await using queue = createQueue<number>(client, 'growing', { order: 'key' })
  await queue.put(0, { key: 'ann' })
  const held = await queue.take()
  await client.admin.addPartitions('growing', 3)
  const producer = createProducer({ bootstrap: broker.bootstrap })
  const startMs = Date.now() + 1
  for (const [i, partition] of [2, 0, 1, 2, 1, 0].entries()) {
    await producer.send({ topic: 'growing', partition, key: 'ann', value: String(i + 1), timestamp: startMs + i })
  }
  await producer.close()
  await until(async () => (await queue.stats()).ready === 6)
  assert.equal(await queue.take({ waitMs: 0 }), null)
  // The worker has kept its lock.
  await held.retry({ delayMs: 0 })
  assert.deepEqual(await takeInTurn(queue, 3), [0, 1, 2])
  await broker.restart()
  assert.deepEqual(await takeInTurn(queue, 4), [3, 4, 5, 6])
})

test(
  'a group with bindings counts, lists and receives only matching jobs, even deep in the backlog',
  LIMIT,
  async () => {
    await using all = createQueue<number>(client, 'orders')
    await using eu = createQueue<number>(client, 'orders', { group: 'eu' })
    await Promise.all(range(0, 4500).map((n) => all.put(n, { key: n % 1500 === 1499 ? 'orders.eu' : 'orders.us' })))
    await eu.setBindings([{ key: '*.eu' }])
    assert.deepEqual([(await eu.stats()).ready, (await all.stats()).ready], [3, 4500])
    const listed: number[] = []
    for await (const { value } of eu.jobs()) listed.push(value as number)
    assert.deepEqual(listed, [1499, 2999, 4499])
    for (const value of listed) {
      const job = await eu.take()
      assert.equal(job.value, value)
      await job.done()
    }
    assert.equal((await eu.stats()).ready, 0)
  },
)

test('a job that is removed deep in the backlog stays removed after a restart', LIMIT, async () => {
  await using queue = createQueue<number>(client, 'long')
  const ids = await queue.putMany(range(0, 3000))
  assert.deepEqual([await queue.removeJob(ids[2500]!), await queue.removeJob(ids[2500]!)], [true, false])
  await broker.restart()
  assert.deepEqual([await queue.getJob(ids[2500]!), (await queue.stats()).ready], [null, 2999])
  const values: number[] = []
  const running = queue.run({ concurrency: 50, handler: ({ value }) => void values.push(value) })
  await queue.join()
  await queue.close()
  await running
  assert.deepEqual([values.length, values.includes(2500)], [2999, false])
})

test('jobs whose records were deleted are neither counted nor delivered', LIMIT, async () => {
  await using queue = createQueue<number>(client, 'trimmed')
  const ids = await queue.putMany(range(0, 5))
  await (await queue.take()).retry({ delayMs: HOUR_MS })
  await client.admin.deleteRecords({ topic: 'trimmed', partition: 0, beforeOffset: Number(ids[3]!.split('@')[1]) })
  const { ready, delayed } = await queue.stats()
  assert.deepEqual([ready, delayed, (await queue.take()).value], [2, 0, 3])
})

test("a job's own attempts and backoff apply, and its dead letter has the last error", LIMIT, async () => {
  await using queue = createQueue<string>(client, 'flaky')
  const id = await queue.put('mail', { attempts: 2, backoff: { delayMs: HOUR_MS } })
  const running = queue.run({ handler: ({ attempt }) => Promise.reject(new RangeError(`refused ${attempt}`)) })
  await until(async () => {
    const job = await queue.getJob(id)
    return job !== null && 'lastError' in job && job.lastError === 'refused 1'
  })
  assert.equal((await queue.stats()).delayed, 1)
  broker.passTime(HOUR_MS)
  await until(async () => (await queue.dead.count()) === 1)
  const { headers } = (await queue.dead.peek())[0]!
  const header = (name: string): string =>
    String(headers.findLast(({ key }) => key === `stratalog.dead-letter.${name}`)?.value)
  assert.deepEqual(['message', 'error', 'attempts'].map(header), ['refused 2', 'RangeError', '2'])
  await queue.close()
  await running
})

test('jobs expire without a worker: during their backoff, and behind a job without a TTL', LIMIT, async () => {
  await using queue = createQueue<string>(client, 'prices')
  await queue.put('retried', { ttlMs: HOUR_MS })
  await (await queue.take()).retry({ delayMs: 5 * HOUR_MS })
  await queue.put('lasting')
  await queue.put('behind', { ttlMs: HOUR_MS })
  broker.passTime(2 * HOUR_MS)
  const { ready, delayed } = await queue.stats()
  assert.deepEqual([ready, delayed], [1, 0])
  await until(async () => (await queue.dead.count()) === 2)
  assert.equal((await queue.take()).value, 'lasting')
  assert.equal(await queue.take({ waitMs: 0 }), null)
})
