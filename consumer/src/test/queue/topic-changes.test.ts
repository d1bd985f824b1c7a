/** A queue object whose topic does not exist yet, differs from its options, or changes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { until } from '@stratalog/test-support'
import { createQueue } from '../../index.ts'
import { range } from '../group/group-world.ts'
import { QueueFixture, takeAndAcknowledge, WITH_TIMEOUT } from './queue-world.ts'

const world = new QueueFixture()

/** By another client, so that the world's client keeps its metadata. */
async function deleteQueue(name: string): Promise<void> {
  await using client = world.newClient()
  await client.admin.deleteTopic(name)
}

test('a queue that does not exist reads as empty, and is not created', WITH_TIMEOUT, async () => {
  await using queue = createQueue(world.client, 'absent', { order: 'key', rateLimit: { max: 1, periodMs: 1 } })
  assert.deepEqual(await queue.controls(), { paused: false, rateLimit: null, bindings: [] })
  const listings = [queue.jobs(), queue.schedules(), queue.delayedJobs(), queue.dead.jobs()]
  const lists = await Promise.all([
    queue.peek(),
    queue.dead.peek(),
    ...listings.map((listing) => Array.fromAsync<unknown>(listing)),
  ])
  assert.deepEqual(lists.flat(), [])
  assert.deepEqual(
    await Promise.all([
      queue.getJob('a'),
      queue.removeJob('a'),
      queue.cancel('a'),
      queue.dead.count(),
      queue.dead.retry(),
    ]),
    [null, false, false, 0, 0],
  )
  await Promise.all([queue.join(), queue.purge(), queue.dead.purge()])
  const names = (await world.client.admin.listTopics()).map(({ name }) => name)
  assert.ok(!names.some((name) => name.startsWith('absent')), names.join())
})

test('stats creates a missing queue with its options', WITH_TIMEOUT, async () => {
  await using queue = createQueue(world.client, 'counted', { order: 'key' })
  const empty = { ready: 0, taken: 0, delayed: 0, scheduled: 0, dead: 0, oldestAt: null, waitingWorkers: 0 }
  assert.deepEqual(await queue.stats(), empty)
  assert.equal((await world.client.admin.describeTopics(['counted']))[0]?.configs['queue.order'], 'key')
})

test('options that differ from an existing queue are applied or reported', WITH_TIMEOUT, async () => {
  await using first = createQueue<string>(world.client, 'existing')
  await first.putMany(['open', 'close'], { key: 'ann' })
  await using ordered = createQueue<string>(world.client, 'existing', { order: 'key', priorities: true })
  assert.equal((await ordered.take({ count: 2 })).length, 1)
  await using unordered = createQueue<string>(world.client, 'existing', { order: 'fifo' })
  await unordered.put('x')
  assert.match(world.warnings.join('\n'), /priorities .* existing/)
  assert.match(world.warnings.join('\n'), /option order is fifo, but the existing queue existing has key/)
})

test('each kind of put re-creates a deleted queue with its options', WITH_TIMEOUT, async () => {
  await using queue = createQueue<string>(world.client, 'deleted', { order: 'key' })
  await queue.put('old')
  for (const options of [{}, { id: 'a' }, { delayMs: 1 }, { timeoutMs: 0 }]) {
    await deleteQueue('deleted')
    await queue.put('new', options)
    assert.deepEqual(await takeAndAcknowledge(queue, 1), ['new'])
    const [topic] = await world.client.admin.describeTopics(['deleted'])
    assert.equal(topic?.configs['queue.order'], 'key')
  }
})

test('a worker waits for its deleted queue, and its old jobs cannot acknowledge new ones', WITH_TIMEOUT, async () => {
  await using taker = createQueue<string>(world.client, 'replaced')
  await using worker = createQueue<string>(world.client, 'replaced', { group: 'audit' })
  const seen: string[] = []
  void worker.run({ handler: ({ value }) => void seen.push(value) })
  await taker.put('old')
  const old = await taker.take()
  await until(() => seen.length === 1, 'the old job')
  await deleteQueue('replaced')
  await until(() => world.warnings.some((line) => line.includes('replaced was deleted')), 'the warning')
  assert.ok(!(await world.client.admin.listTopics()).some(({ name }) => name === 'replaced'))
  await taker.put('new')
  const fresh = await taker.take()
  assert.equal(fresh.id, old.id)
  await assert.rejects(old.done(), { code: 'LOCK_LOST' })
  // A finished job may be deleted before the other group has started in the new queue.
  await until(() => seen.includes('new'), 'the new job')
  await fresh.done()
})

test('puts adapt to a queue that was re-created with or without priorities', WITH_TIMEOUT, async () => {
  await using client = world.newClient()
  await using queue = createQueue<string>(world.client, 'layout')
  await queue.put('first')
  const replace = async (priorities: boolean): Promise<void> => {
    await deleteQueue('layout')
    await using other = createQueue<string>(client, 'layout', { priorities })
    await other.put('first')
  }
  await replace(true)
  for (const key of range(0, 8)) assert.match(await queue.put('normal', { key: String(key) }), /^0@/)
  assert.match(await queue.put('urgent', { priority: 'high' }), /^1@/)
  await replace(false)
  await assert.rejects(queue.put('urgent', { priority: 'high' }), { code: 'INVALID_CONFIG' })
  assert.match(await queue.put('normal', { key: 'k' }), /^0@/)
})

test('puts notice partitions that were added', WITH_TIMEOUT, async () => {
  await using client = world.newClient()
  await using queue = createQueue<string>(world.client, 'grown')
  await queue.put('first')
  await client.admin.addPartitions('grown', 4)
  let key = 0
  await until(async () => !(await queue.put('x', { key: String(key++) })).startsWith('0@'), 'a job in a new partition')
})

test('concurrent puts of a key keep their order, whatever their options', WITH_TIMEOUT, async () => {
  await using queue = createQueue<number>(world.client, 'mixed', { order: 'key', priorities: true })
  const kinds = [
    () => ({ signal: new AbortController().signal }),
    () => ({}),
    (n: number) => ({ id: `job ${n}` }),
    (n: number) => ({ id: `job ${n}`, priority: 'high' as const }),
    () => ({ priority: 'low' as const }),
    () => ({ delayMs: 0 }),
    () => ({ priority: 'high' as const }),
    () => ({ timeoutMs: 1000 }),
  ]
  const abandoned = new AbortController()
  const puts = range(0, 21).map((n) => {
    const signal = n === 2 ? { signal: abandoned.signal } : {}
    return queue.put(n, { key: 'ann', ...kinds[n % kinds.length]!(n), ...signal })
  })
  abandoned.abort()
  await Promise.allSettled(puts)
  assert.deepEqual(await takeAndAcknowledge(queue, 20), [0, 1, ...range(3, 21)])
})

test('a delayed putMany may be larger than one request', WITH_TIMEOUT, async () => {
  await using queue = createQueue<number>(world.client, 'long')
  const ids = await queue.putMany(range(0, 1100), { delayMs: 3_600_000 })
  assert.deepEqual([new Set(ids).size, (await queue.stats()).scheduled], [1100, 1100])
  assert.equal((await Array.fromAsync(queue.delayedJobs())).length, 1100)
})
