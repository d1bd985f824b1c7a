/** High-priority jobs come first without starving others, and exclusive workers run one at a time. */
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

test('high-priority jobs overtake waiting ones, and low-priority jobs are not starved', async () => {
  await using queue = createQueue<string>(client, 'mail')
  for (const priority of ['low', 'normal', 'high'] as const) {
    await queue.putMany(
      Array.from({ length: 20 }, () => priority),
      { priority },
    )
  }
  await queue.put('high', { priority: 'high', delayMs: 1 })
  while ((await queue.stats()).ready < 61) await new Promise((resolve) => setTimeout(resolve, 20))
  const order: string[] = []
  for (let i = 0; i < 61; i++) {
    const job = await queue.take()
    order.push(job.value)
    await job.done()
  }
  const first = order.slice(0, 20)
  assert.ok(first.filter((value) => value === 'high').length >= 17, first.join())
  assert.ok(first.includes('low'), first.join())
  assert.equal(order.filter((value) => value === 'high').length, 21)
  // Another client puts without a priority.
  await using other = createQueue<string>(client, 'mail')
  for (let i = 0; i < 5; i++) await other.put('plain')
  const { partitions } = (await client.admin.describeTopics(['mail']))[0]!
  assert.equal(partitions.length, 3)
  await queue.put('urgent', { priority: 'high' })
  assert.equal((await queue.take()).value, 'urgent')
})

test('a high-priority job does not wait behind a long backlog', async () => {
  await using queue = createQueue<string>(client, 'backlog', { priorities: true })
  await queue.putMany(Array.from({ length: 2000 }, () => 'normal'))
  await (await queue.take()).done()
  await queue.put('urgent', { priority: 'high' })
  const next = await queue.take({ count: 50 })
  assert.ok(next.some(({ value }) => value === 'urgent'))
})

test('a queue without priorities rejects a priority', async () => {
  await using queue = createQueue<string>(client, 'plain')
  await queue.put('x')
  await assert.rejects(queue.put('y', { priority: 'high' }), /'plain' was created without priorities/)
})

test('only one exclusive worker gets jobs, and the next takes over when it stops', async () => {
  const names = ['a', 'b', 'c']
  const did: string[] = []
  await using queue = createQueue<number>(client, 'single')
  await queue.put(0)
  const stops = new Map(names.map((name) => [name, new AbortController()]))
  const runs = names.map((name) =>
    queue.run({
      exclusive: true,
      concurrency: 2,
      signal: stops.get(name)!.signal,
      handler: () => void did.push(name),
    }),
  )
  await queue.putMany(Array.from({ length: 50 }, (_, n) => n))
  await queue.join()
  const [first] = did
  assert.deepEqual(new Set(did), new Set([first]))
  stops.get(first!)!.abort()
  await queue.putMany(Array.from({ length: 50 }, (_, n) => n))
  await queue.join()
  assert.equal(new Set(did).size, 2)
  assert.equal(did.length, 101)
  for (const stop of stops.values()) stop.abort()
  await Promise.all(runs)
})
