/** Closing a queue, and stopping its workers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { NEVER_MS, until } from '@stratalog/test-support'
import { createQueue, type Job } from '../../index.ts'
import { QueueFixture, takeAndAcknowledge, WITH_TIMEOUT } from './queue-world.ts'

const world = new QueueFixture()
const CLOSED = { code: 'CLIENT_CLOSED' }

test('close stops a worker at any point of its start, without using an attempt', WITH_TIMEOUT, async () => {
  await using other = createQueue<string>(world.client, 'starting')
  await other.put('job')
  let isHandled = false
  for (let turnCount = 0; !isHandled; turnCount = 1 + 2 * turnCount) {
    const source = turnCount < 2 ? { bootstrap: world.broker.bootstrap } : world.client
    const queue = createQueue(source, 'starting')
    const running = queue.run({
      handler: ({ attempt }) => {
        isHandled = true
        assert.equal(attempt, 1)
      },
    })
    for (let turn = 0; turn < turnCount; turn++) await new Promise(setImmediate)
    await queue.close()
    await running
    assert.equal((await other.stats()).ready, isHandled ? 0 : 1)
  }
})

test('a worker whose client is closed while it starts ends without an error', WITH_TIMEOUT, async () => {
  const client = world.newClient()
  const queue = createQueue(client, 'starting')
  await Promise.all([queue.run({ handler: () => {} }), client.close()])
  await assert.rejects(queue.run({ handler: () => {} }), CLOSED)
})

test('close waits for handlers, which may still put jobs, and for puts in flight', WITH_TIMEOUT, async () => {
  const queue = createQueue<string>(world.client, 'draining')
  await queue.put('first')
  const [started, release] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const running = queue.run({
    handler: async () => {
      started.resolve()
      await release.promise
      await queue.put('follow-up')
    },
  })
  await started.promise
  const closed = queue.close()
  release.resolve()
  await Promise.all([closed, running])

  const fresh = createQueue<string>(world.client, 'draining')
  const puts = [fresh.put('a', { key: 'k' }), fresh.put('b', { key: 'k', id: 'b' }), fresh.put('c', { key: 'k' })]
  await fresh.close()
  await Promise.all(puts)
  await using reader = createQueue<string>(world.client, 'draining')
  assert.deepEqual(await takeAndAcknowledge(reader, 4), ['follow-up', 'a', 'b', 'c'])
})

test(
  'close in a handler or in onError does not wait for its caller, whose result is still applied',
  WITH_TIMEOUT,
  async () => {
    await using other = createQueue<string>(world.client, 'within')
    await other.putMany(['done', 'failed', 'left'])
    const first = createQueue(world.client, 'within', { closeTimeoutMs: NEVER_MS })
    await first.run({ handler: () => first.close() })
    const second = createQueue({ bootstrap: world.broker.bootstrap }, 'within', { closeTimeoutMs: NEVER_MS })
    await second.run({
      handler: () => Promise.reject(new Error('no')),
      onError: () => second.close().then(() => 'fail' as const),
    })
    await Promise.all([first.close(), second.close()])
    await until(async () => (await other.dead.count()) === 1, 'the dead letter')
    const job = await other.take()
    assert.deepEqual([job.value, job.attempt], ['left', 1])
  },
)

test(
  'after timeoutMs, which a later call shortens, the signal aborts and the job is redelivered',
  WITH_TIMEOUT,
  async () => {
    const queue = createQueue<string>(world.client, 'hanging', { lockMs: NEVER_MS })
    await queue.put('job')
    const started = Promise.withResolvers<AbortSignal>()
    const running = queue.run({ handler: ({ signal }) => new Promise(() => started.resolve(signal)) })
    const signal = await started.promise
    await Promise.all([queue.close({ timeoutMs: NEVER_MS }), queue.close({ timeoutMs: 0 }), running])
    assert.equal(signal.reason.code, 'LOCK_LOST')
    await using other = createQueue<string>(world.client, 'hanging')
    assert.equal((await other.take()).attempt, 2)
  },
)

test('during an outage, close completes and an aborted run returns', WITH_TIMEOUT, async () => {
  const closing = createQueue<string>(world.client, 'outage')
  await using stopping = createQueue<string>(world.client, 'outage')
  await closing.putMany(['a', 'b'])
  const release = Promise.withResolvers<void>()
  const stop = new AbortController()
  const handler = (): Promise<void> => release.promise
  const runs = [closing.run({ handler }), stopping.run({ handler, signal: stop.signal })]
  await until(async () => (await closing.stats()).taken === 2, 'both handlers')
  await world.withBrokerStopped(async () => {
    const calls = [closing.put('c'), closing.put('d', { delayMs: 1 }), closing.stats(), closing.join()]
    const refused = calls.map((call) => assert.rejects(call, CLOSED))
    release.resolve()
    stop.abort()
    await Promise.all([closing.close(), ...runs, ...refused])
  })
  assert.deepEqual((await takeAndAcknowledge(stopping, 2)).sort(), ['a', 'b'])
})

test('close stores results that were not awaited, ends loops, and fails waiting takes', WITH_TIMEOUT, async () => {
  const queue = createQueue<string>(world.client, 'taking')
  await queue.put('job')
  const job: Job<string> = await queue.take()
  const [looping, refused] = [Array.fromAsync(queue), assert.rejects(queue.take(), CLOSED)]
  await until(async () => (await queue.stats()).waitingWorkers > 0, 'the takes')
  const done = job.done()
  await Promise.all([queue.close(), done, refused])
  assert.deepEqual(await looping, [])
})

test('every call of a closed queue fails with CLIENT_CLOSED, and close may be repeated', WITH_TIMEOUT, async () => {
  const queue = createQueue<string>(world.client, 'closed')
  await queue.close()
  const calls = [
    queue.put('x'),
    queue.putMany(['x']),
    queue.request('x'),
    queue.take(),
    queue.run({ handler: () => {} }),
    queue.stats(),
    queue.peek(),
    queue.join(),
    queue.purge(),
    queue.cancel('x'),
    queue.getJob('x'),
    queue.removeJob('x'),
    queue.pause(),
    queue.controls(),
    queue.dead.peek(),
    queue.dead.retry(),
    Array.fromAsync(queue),
    Array.fromAsync(queue.jobs()),
    Array.fromAsync(queue.schedules()),
  ]
  await Promise.all(calls.map((call) => assert.rejects(call, CLOSED)))
  await queue.close()
})
