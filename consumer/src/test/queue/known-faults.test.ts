/**
 * Scenarios in which other queue systems lost jobs, duplicated them or stalled, on real brokers. Each test cites the
 * issue.
 */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { runInThread, startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { type Client, createClient } from '@stratalog/client'
import { QueuesService } from '@stratalog/proto'
import { createQueue, type Job } from '../../index.ts'
import type { workBlocked } from './blocked-worker.ts'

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

const numbers = (count: number): number[] => Array.from({ length: count }, (_, n) => n)

// kafka#16711, kafka#18696
test('after concurrent takes from one partition and a restart, only unacknowledged jobs are redelivered', async () => {
  await using queue = createQueue<number>(client, 'ranges')
  const taking = numbers(20).map(() => queue.take({ count: 50 }))
  await queue.putMany(numbers(400))
  const jobs: Job<number>[] = (await Promise.all(taking)).flat()
  while (jobs.length < 400) jobs.push(...(await queue.take({ count: 400 - jobs.length })))
  assert.equal(new Set(jobs.map(({ value }) => value)).size, 400)
  await Promise.all(jobs.filter(({ value }) => value % 2 === 0).map((job) => job.done()))
  await broker.restart()
  const again = new Set<number>()
  while (again.size < 200) {
    for (const job of await queue.take({ count: 200 })) {
      assert.equal(job.value % 2, 1, `acknowledged job ${job.value} was redelivered`)
      again.add(job.value)
      await job.done()
    }
  }
  assert.equal(await queue.take({ waitMs: 100 }), null)
})

// rabbitmq-server#17317
test('an expired lock redelivers the job and rejects the late result, and the queue stays usable', async () => {
  await using queue = createQueue<string>(client, 'lapsed')
  await queue.put('a')
  // Over a single call only time holds the lock.
  const start = { queue: 'lapsed', lockMs: 1000 }
  const { jobs } = await client.call(QueuesService.takeJobs, { start, count: 1, waitMs: 5000 })
  assert.equal(jobs.length, 1)
  const { jobs: next } = await client.call(QueuesService.takeJobs, { start, count: 1, waitMs: 20_000 })
  assert.equal(next[0]?.delivery?.attempt, 2)
  const late = { delivery: jobs[0]!.delivery!, done: true }
  const { refusals } = await client.call(QueuesService.settleJobs, { queue: 'lapsed', results: [late] })
  assert.equal(refusals[0]?.error?.reason ?? refusals[0]?.error?.code, 'LOCK_LOST')
  await client.call(QueuesService.settleJobs, {
    queue: 'lapsed',
    results: [{ delivery: next[0]!.delivery!, done: true }],
  })
  await queue.put('b')
  assert.equal((await queue.take()).value, 'b')
})

// rabbitmq-server#6804
test('five taken jobs are redelivered in the same order after the connection drops', async () => {
  await using queue = createQueue<number>(client, 'order')
  await queue.putMany(numbers(10))
  const gone = createClient({ bootstrap: broker.bootstrap })
  const worker = createQueue<number>(gone, 'order')
  assert.equal((await worker.take({ count: 5 })).length, 5)
  await gone.close()
  const order: number[] = []
  for (let i = 0; i < 10; i++) {
    const job = await queue.take()
    order.push(job.value)
    await job.done()
  }
  assert.deepEqual(order, numbers(10))
})

// bullmq#3183
test('the job of a blocked worker is redelivered to another worker, whose result is applied', async () => {
  await using queue = createQueue<string>(client, 'blocked')
  await queue.put('a')
  const gate = new Int32Array(new SharedArrayBuffer(4))
  const work = { bootstrap: broker.bootstrap, queue: 'blocked', lockMs: 1000, gate }
  const blocked = runInThread<typeof workBlocked>(new URL('./blocked-worker.ts', import.meta.url), 'workBlocked', work)
  while ((await queue.stats()).taken === 0) await sleep(20)
  const job = await queue.take()
  assert.equal(job.attempt, 2)
  Atomics.store(gate, 0, 1)
  Atomics.notify(gate, 0)
  assert.equal(await blocked, 1)
  await job.done()
  const { ready, taken, delayed } = await queue.stats()
  assert.deepEqual([ready, taken, delayed, await queue.dead.count()], [0, 0, 0, 0])
})

// rabbitmq-server#8495
test('a failed job waits until the dead-letter queue has capacity', async () => {
  await using queue = createQueue<string>(client, 'full')
  await queue.putMany(['first', 'second'])
  await client.admin.alterTopicConfig('full.dead', { set: { 'queue.max.records': '1' } })
  const [first, second] = await queue.take({ count: 2 })
  await first!.fail('broken')
  while ((await queue.stats()).taken > 1) await sleep(20)
  await second!.fail('broken')
  assert.deepEqual([(await queue.stats()).taken, await queue.dead.count()], [1, 1])
  await client.admin.alterTopicConfig('full.dead', { set: { 'queue.max.records': '2' } })
  await queue.join()
  assert.equal(await queue.dead.count(), 2)
})

// rabbitmq-server#8495
test('a failed job is kept although the dead-letter topic is missing', async () => {
  await using queue = createQueue<string>(client, 'nowhere')
  await queue.put('bad')
  await client.admin.deleteTopic('nowhere.dead')
  await (await queue.take()).fail('broken')
  await queue.join()
  assert.equal((await queue.dead.peek()).length, 1)
})

// nats-server#5482
test('a job acknowledged just before a failover stays done, and a second acknowledgement is harmless', async () => {
  await using queue = createQueue<string>(client, 'twice')
  await queue.put('a')
  const start = { queue: 'twice' }
  const { jobs } = await client.call(QueuesService.takeJobs, { start, count: 1, waitMs: 5000 })
  const results = [{ delivery: jobs[0]!.delivery!, done: true }]
  for (let i = 0; i < 2; i++) {
    assert.deepEqual((await client.call(QueuesService.settleJobs, { queue: 'twice', results })).refusals, [])
    await broker.restart()
  }
  assert.equal(await queue.take({ waitMs: 200 }), null)
})

// redis#13314
test('purge removes jobs that a worker holds, and later jobs are delivered', async () => {
  await using queue = createQueue<number>(client, 'purged')
  await queue.putMany(numbers(20))
  const taken = await queue.take({ count: 3 })
  await queue.purge()
  await queue.put(100)
  const next = await queue.take()
  assert.equal(next.value, 100)
  await Promise.allSettled(taken.map((job) => job.done()))
  await next.done()
  const { ready, taken: takenCount } = await queue.stats()
  assert.deepEqual([ready, takenCount], [0, 0])
})

// beanstalkd#597
test('an urgent job that failed is urgent after a restart as well', async () => {
  await using queue = createQueue<string>(client, 'urgent', { priorities: true })
  await queue.put('high', { priority: 'high' })
  await (await queue.take()).retry({ delayMs: 0 })
  await broker.restart()
  await (await queue.take()).retry({ delayMs: 0 })
  await queue.put('low', { priority: 'low' })
  await queue.put('normal')
  const job = await queue.take()
  assert.deepEqual([job.value, job.attempt], ['high', 3])
})

test('jobs that another group has completed are kept until the queue has its own workers', async () => {
  await using audit = createQueue<number>(client, 'audited', { group: 'audit' })
  await audit.putMany(numbers(10))
  const { topicId } = (await client.admin.describeTopics(['audited']))[0]!
  assert.ok(topicId)
  await client.admin.alterTopicConfig('audited', { set: { 'queue.max.records': '10' } })
  for (const job of await audit.take({ count: 10 })) await job.done()
  // With a limit, done jobs go at once. The next one would have room.
  await assert.rejects(audit.put(11, { signal: AbortSignal.timeout(1000) }))
  await using queue = createQueue<number>(client, 'audited')
  for (let i = 0; i < 10; i++) await (await queue.take()).done()
  await audit.put(12)
})
