/** Fair order, and floods of one key. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { until } from '@stratalog/test-support'
import { createQueue, listQueues, type Queue } from '../../index.ts'
import { range } from '../group/group-world.ts'
import { QueueFixture, takeAndAcknowledge, WITH_TIMEOUT } from './queue-world.ts'

const world = new QueueFixture()

async function takeKeys(queue: Queue<number>, count: number): Promise<(string | null)[]> {
  return (await queue.take({ count, waitMs: 0 })).map(({ key }) => key)
}

async function untilRead(queue: Queue<number>): Promise<void> {
  await until(async () => (await queue.stats()).largestKeys?.unread === 0, 'the keys')
}

test('keys take turns, and the largest backlogs are shown before any worker has started', WITH_TIMEOUT, async () => {
  await using queue = createQueue<number>(world.client, 'turns', { order: 'fair' })
  await queue.putMany(range(0, 5000), { key: 'large' })
  await queue.putMany(range(0, 2), { key: 'small' })
  await queue.put(0)
  await untilRead(queue)
  assert.deepEqual((await queue.stats()).largestKeys?.keys, [
    { key: 'large', ready: 5000, taken: 0 },
    { key: 'small', ready: 2, taken: 0 },
    { key: null, ready: 1, taken: 0 },
  ])
  assert.deepEqual(await takeKeys(queue, 7), ['large', 'small', null, 'large', 'small', 'large', 'large'])
  assert.equal((await listQueues(world.client)).find(({ name }) => name === 'turns')?.order, 'fair')
  const response = await fetch(`http://${world.broker.bootstrap}/v1/queues/turns`)
  const { largestKeys } = (await response.json()) as { largestKeys: unknown }
  assert.deepEqual(largestKeys, { keys: [{ key: 'large', readyCount: 4996, takenCount: 4 }], unreadCount: 0 })
  await queue.purge()
})

test('a key has its concurrency, and a job that awaits a retry holds no place', WITH_TIMEOUT, async () => {
  await using queue = createQueue<number>(world.client, 'places', { order: 'fair', perKey: { concurrency: 2 } })
  await queue.putMany(range(0, 10), { key: 'ann' })
  await queue.putMany(range(0, 3))
  const jobs = await queue.take({ count: 20 })
  assert.deepEqual(jobs.map(({ key }) => key).sort(), ['ann', 'ann', null, null, null])
  await jobs[0]!.retry({ delayMs: 3_600_000 })
  assert.deepEqual(await takeKeys(queue, 20), ['ann'])
  await using raised = createQueue<number>(world.client, 'places', { order: 'fair', perKey: { concurrency: 3 } })
  assert.deepEqual(await takeKeys(raised, 20), ['ann'])
  await queue.purge()
})

test('a limited job is not delivered early', WITH_TIMEOUT, async () => {
  const perKey = { rateLimit: { max: 3, periodMs: 3_600_000 } }
  await using queue = createQueue<number>(world.client, 'limited', { order: 'fair', perKey })
  await queue.putMany(range(0, 10), { key: 'ann' })
  assert.deepEqual(await takeAndAcknowledge(queue, 3), [0, 1, 2])
  await queue.put(7, { key: 'bob' })
  assert.deepEqual(await takeAndAcknowledge(queue, 1), [7])
  assert.deepEqual(await takeKeys(queue, 20), [])
  await world.broker.passTime(3_600_000)
  assert.deepEqual(await takeAndAcknowledge(queue, 3), [3, 4, 5])
})

test('limits without fair order are refused', WITH_TIMEOUT, async () => {
  assert.throws(() => createQueue(world.client, 'q', { perKey: { concurrency: 1 } }), { code: 'INVALID_CONFIG' })
  const configs = { 'queue.key.concurrency': '1' }
  await assert.rejects(world.client.admin.createTopic({ name: 'q', configs }), /requires queue.order=fair/)
})

for (const order of ['fair', 'key'] as const) {
  test(`with ${order} order, a flood survives a restart, and hides no other key`, WITH_TIMEOUT, async () => {
    const name = `flood-${order}`
    const options = order === 'fair' ? { order, perKey: { concurrency: 1 } } : { order }
    {
      await using queue = createQueue<number>(world.client, name, options)
      await queue.putMany(range(0, 4000), { key: 'flood' })
      await queue.put(-1, { key: 'other' })
      const [first, other] = [await queue.take(), await queue.take()]
      assert.deepEqual([first.value, other.value], [0, -1])
      await Promise.all([first.done(), other.done()])
      assert.equal(await queue.removeJob('0@3000'), true)
    }
    await world.broker.restart()
    await using queue = createQueue<number>(world.client, name)
    assert.equal((await queue.stats()).ready, 3998)
    assert.equal((await queue.getJob('0@2999'))?.value, 2999)
    assert.equal((await Array.fromAsync(queue.jobs())).length, 3998)
    assert.deepEqual(await takeAndAcknowledge(queue, 300), range(0, 301).slice(1))
    await world.client.admin.alterTopicConfig(name, {
      set: { 'queue.order': 'fifo' },
      unset: ['queue.key.concurrency'],
    })
    const values = new Set<number>()
    while (values.size < 3698)
      await Promise.all(
        (await queue.take({ count: 1000 })).map((job) =>
          job.done().then(
            () => values.add(job.value),
            () => undefined,
          ),
        ),
      )
    assert.ok(!values.has(3000) && !values.has(300))
    await queue.join()
  })
}

test('the jobs behind a limited key expire without their turn', WITH_TIMEOUT, async () => {
  await using queue = createQueue<number>(world.client, 'expiring', { order: 'fair', perKey: { concurrency: 1 } })
  await queue.putMany(range(0, 1200), { key: 'ann' })
  await queue.putMany(range(0, 3), { key: 'ann', ttlMs: 600_000 })
  const held = await queue.take()
  await untilRead(queue)
  await world.broker.passTime(700_000)
  await until(async () => (await queue.dead.count()) === 3, 'the dead letters')
  assert.equal((await queue.stats()).largestKeys?.keys[0]?.ready, 1199)
  await held.done()
})
