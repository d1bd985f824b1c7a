/** The calls of a queue while its broker is down, and when a response is lost. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { QueuesService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { createQueue, listQueues, type Queue, type QueueCallOptions } from '../../index.ts'
import { intercept, loseNextResponse, QueueFixture, takeAndAcknowledge, WITH_TIMEOUT } from './queue-world.ts'

const world = new QueueFixture()
const HOUR_MS = 3_600_000

/** One call of each kind that neither removes jobs nor waits for a worker. */
function everyCall(queue: Queue<string>, options: QueueCallOptions): Promise<unknown>[] {
  const put = options.signal === undefined ? {} : { signal: options.signal }
  return [
    queue.put('plain', put),
    queue.put('with id', { ...put, id: 'id' }),
    queue.put('with timeout', { ...put, timeoutMs: 0 }),
    queue.put('delayed', { ...put, delayMs: HOUR_MS }),
    queue.put('schedule', { ...put, cron: '0 8 1 1 *' }),
    queue.stats(options),
    queue.peek(1, options),
    queue.cancel('unknown', options),
    queue.getJob('unknown', options),
    queue.removeJob('unknown', options),
    queue.resume(options),
    queue.controls(options),
    Array.fromAsync(queue.jobs(options)),
    Array.fromAsync(queue.schedules(options)),
    Array.fromAsync(queue.delayedJobs(options)),
    queue.dead.peek(1, options),
    queue.dead.count(options),
    queue.dead.retry(options),
    queue.dead.purge(options),
    listQueues(queue.client, options),
  ]
}

test('every call survives a broker restart, including the first call of a queue object', WITH_TIMEOUT, async () => {
  await using client = world.newClient()
  await using used = createQueue<string>(client, 'used')
  await using fresh = createQueue<string>(client, 'fresh')
  await using idle = createQueue<string>(client, 'idle')
  await using served = createQueue<string>(client, 'served')
  await used.put('before')
  let failureCount = 0
  intercept(client, QueuesService.describeQueue, (call) => call().finally(() => failureCount++))
  const [calls, response, taken] = await world.withBrokerStopped(async () => {
    const all = Promise.all([...everyCall(used, {}), ...everyCall(fresh, {}), idle.join(), idle.purge()])
    const started = [all, served.request('ping'), idle.take({ waitMs: 0 })] as const
    void served.run({ handler: () => 'pong' })
    await until(() => failureCount > 20, 'some retries')
    return started
  })
  await calls
  assert.deepEqual([await response, await taken], ['pong', null])
  const counts = (await Promise.all([used.stats(), fresh.stats()])).map(({ ready, scheduled }) => [ready, scheduled])
  assert.deepEqual(counts, [
    [4, 2],
    [3, 2],
  ])
})

test('during an outage every call is aborted by its signal or by requestTimeoutMs', WITH_TIMEOUT, async () => {
  await using impatient = world.newClient({ requestTimeoutMs: 200 })
  await using client = world.newClient()
  await using used = createQueue<string>(client, 'aborted', { closeTimeoutMs: 0 })
  await using fresh = createQueue<string>(client, 'aborted')
  await using late = createQueue<string>(impatient, 'aborted')
  await used.put('before')
  await world.withBrokerStopped(async () => {
    const stop = new AbortController()
    const { signal } = stop
    const aborted = [used, fresh]
      .flatMap((queue) => [
        ...everyCall(queue, { signal }),
        queue.take({ signal }),
        queue.join({ signal }),
        queue.request('x', { signal }),
      ])
      .map((call) => assert.rejects(call, { code: 'CANCELLED' }))
    const timedOut = [...everyCall(late, {}), late.take({ waitMs: 0 })]
    await Promise.all(timedOut.map((call) => assert.rejects(call, { retriable: true })))
    stop.abort()
    await Promise.all(aborted)
    await used.close()
  })
})

test('a delayed put whose response was lost is stored once, even if its job ran meanwhile', WITH_TIMEOUT, async () => {
  await using client = world.newClient()
  await using queue = createQueue<string>(client, 'once')
  for (const options of [{ delayMs: HOUR_MS }, { cron: '0 8 1 1 *' }]) {
    loseNextResponse(client, QueuesService.delayJobs)
    const id = await queue.put('later', options)
    assert.equal((await queue.stats()).scheduled, 1)
    assert.equal(await queue.cancel(id), true)
  }
  for (const options of [{ delayMs: 1 }, { delayMs: 1, id: 'reminder' }, { id: 'order 7' }]) {
    loseNextResponse(client, QueuesService.delayJobs, () => takeAndAcknowledge(queue, 1))
    await queue.put('soon', options)
    const { ready, scheduled } = await queue.stats()
    assert.deepEqual([ready, scheduled], [0, 0])
  }
})
