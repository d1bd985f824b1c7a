/** How jobs end when the application postpones them, abandons them, or fails in unusual ways. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inspect } from 'node:util'
import { createProducer } from '@stratalog/producer'
import { until } from '@stratalog/test-support'
import { createQueue } from '../../index.ts'
import { QueueFixture, WITH_TIMEOUT } from './queue-world.ts'

const fixture = new QueueFixture()

test('a postponed job keeps its attempt and its time, also across a restart', WITH_TIMEOUT, async () => {
  await using queue = createQueue<string>(fixture.client, 'postponed')
  await queue.put('report', { attempts: 1 })
  for (let count = 0; count < 3; count++) {
    const job = await queue.take()
    assert.equal(job.attempt, 1)
    await assert.rejects(job.postpone(86_400_001), { code: 'INVALID_CONFIG' })
    await job.postpone(count < 2 ? 0 : 3_600_000)
  }
  await fixture.broker.restart()
  assert.equal(await queue.take({ waitMs: 200 }), null)
  fixture.broker.passTime(3_600_000)
  const job = await queue.take()
  assert.equal(job.attempt, 1)
  assert.match(inspect(job), /^Job \{.*value: 'report'/s)
  await job.done()
})

test('a schedule that must not overlap skips runs until the previous one is done', WITH_TIMEOUT, async () => {
  await using queue = createQueue<string>(fixture.client, 'overlap')
  await queue.put('sync', { id: 'sync', everyMs: 3_600_000, overlap: 'skip' })
  const passRun = async (): Promise<void> => {
    const nextRun = async () => Number((await Array.fromAsync(queue.schedules()))[0]?.runAt)
    const skipped = await nextRun()
    fixture.broker.passTime(3_600_000)
    await until(async () => (await nextRun()) > skipped, 'the run is due')
  }
  await passRun()
  await passRun()
  await fixture.broker.restart()
  await passRun()
  const job = await queue.take()
  await passRun()
  await job.done()
  assert.equal(await queue.take({ waitMs: 200 }), null)
  await passRun()
  await (await queue.take()).done()
  await assert.rejects(queue.put('once', { overlap: 'skip' }), { code: 'INVALID_CONFIG' })
  const headers = { 'stratalog.overlap': 'Skip' }
  await assert.rejects(queue.put('typo', { everyMs: 1000, headers }), { code: 'INVALID_REQUEST' })
})

test('a job comes back after its loop has thrown, or its transaction has failed', WITH_TIMEOUT, async () => {
  await using queue = createQueue<string>(fixture.client, 'abandoned', { lockMs: 1000 })
  await using producer = createProducer(fixture.client)
  await queue.put('job', { backoff: { delayMs: 1 } })
  await assert.rejects(async () => {
    for await (const _ of queue) throw new Error('the body fails')
  })
  const second = await queue.take()
  const failing = producer.transaction(async (tx) => {
    await tx.done(second)
    throw new Error('the transaction fails')
  })
  await assert.rejects(failing)
  const third = await queue.take()
  assert.deepEqual([second.attempt, third.attempt], [2, 3])
  await assert.rejects(second.done(), { code: 'LOCK_LOST' })
  await third.done()
})

test('a permanent error is not retried, and half an emoji in it does not end the worker', WITH_TIMEOUT, async () => {
  await using queue = createQueue<string>(fixture.client, 'permanent')
  await queue.put('job')
  const stopping = new AbortController()
  const error = Object.assign(new Error('bad 😀'.slice(0, -1), { cause: new Error('no such user') }), {
    retriable: false,
  })
  const running = queue.run({ handler: () => Promise.reject(error), signal: stopping.signal, onAbort: 'reject' })
  await until(async () => (await queue.stats()).dead === 1, 'the job is dead')
  const [letter] = await Array.fromAsync(queue.dead.jobs())
  assert.deepEqual([letter?.attempts, letter?.error?.message], [1, 'bad \ufffd: no such user'])
  stopping.abort()
  await assert.rejects(running, { code: 'CANCELLED' })
})

test('values, headers, progress and responses that would lose their data are rejected', WITH_TIMEOUT, async () => {
  await using queue = createQueue(fixture.client, 'emptied')
  const ids = new Set([1])
  await assert.rejects(queue.put({ ids }), { code: 'SERIALIZATION_FAILED' })
  await assert.rejects(queue.put(1, { headers: Promise.resolve({}) as never }), { code: 'INVALID_CONFIG' })
  void queue.run({
    handler: async (job) => {
      await assert.rejects(async () => await job.progress({ ids }), { code: 'INVALID_CONFIG' })
      return { ids }
    },
    onError: 'fail',
  })
  await assert.rejects(queue.request(1), /is not JSON.*ids/)
})
