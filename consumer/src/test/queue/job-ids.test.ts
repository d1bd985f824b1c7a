/** A job's id through its life, and puts with an id that is in use. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { QueuesService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { createQueue, type Queue } from '../../index.ts'
import { range } from '../group/group-world.ts'
import { intercept, loseNextResponse, QueueFixture, takeAndAcknowledge, WITH_TIMEOUT } from './queue-world.ts'

const world = new QueueFixture()

async function failNext(queue: Queue<string>): Promise<string> {
  const count = await queue.dead.count()
  const job = await queue.take()
  await job.fail('no')
  await until(async () => (await queue.dead.count()) > count, 'the dead letter')
  return job.id
}

test('a job keeps its id among the dead letters, and after a redrive', WITH_TIMEOUT, async () => {
  await using queue = createQueue<string>(world.client, 'lives')
  const [done, first, second] = await queue.putMany(['done', 'first', 'second'])
  await takeAndAcknowledge(queue, 1)
  assert.deepEqual([await failNext(queue), await failNext(queue)], [first, second])
  assert.equal(await queue.dead.getJob(done!), null)
  assert.equal(String((await queue.dead.getJob(first!))?.value), '"first"')
  const response = await fetch(`http://${world.broker.bootstrap}/v1/queues/lives.dead/entries/${second}`)
  const { job } = (await response.json()) as { job: Record<string, unknown> }
  assert.deepEqual([job['id'], job['position'], job['value']], [second, '0@1', '"second"'])

  assert.equal(await queue.dead.retry({ ids: [first!] }), 1)
  assert.equal((await queue.getJob(first!))?.value, 'first')
  assert.equal(await failNext(queue), first)
  assert.equal(await queue.dead.removeJob(second!), true)
  assert.deepEqual(
    (await Array.fromAsync(queue.dead.jobs())).map(({ id }) => id),
    [first],
  )
})

test('a job that fails in two groups has two dead letters with distinct ids', WITH_TIMEOUT, async () => {
  await using queue = createQueue<string>(world.client, 'shared')
  await using audit = createQueue<string>(world.client, 'shared', { group: 'audit' })
  const id = await queue.put('job')
  await failNext(audit)
  assert.equal((await audit.dead.getJob(id))?.group, 'audit')
  await failNext(queue)
  assert.deepEqual(
    (await Array.fromAsync(queue.dead.jobs())).map((letter) => letter.id),
    [`${id}/audit`, id],
  )
  assert.equal(await queue.dead.removeJob(`${id}/audit`), true)
  assert.equal((await queue.dead.getJob(id))?.group, 'shared')
})

test('the id of a delayed job finds it after it has become due', WITH_TIMEOUT, async () => {
  await using queue = createQueue<string>(world.client, 'delayed')
  const id = await queue.put('later', { delayMs: 1 })
  await failNext(queue)
  assert.equal(await queue.dead.retry({ ids: [id] }), 1)
  assert.equal((await queue.getJob(id))?.value, 'later')
})

test('a duplicate is reported, and the id of a failed or removed job is free', WITH_TIMEOUT, async () => {
  await using client = world.newClient()
  await using queue = createQueue<string>(client, 'unique')
  const put = (value: string): Promise<boolean> => queue.putIfAbsent(value, { id: 'a' })
  loseNextResponse(client, QueuesService.delayJobs)
  assert.deepEqual(await Promise.all([put('first'), put('dropped')]), [true, false])
  const response = await fetch(`http://${world.broker.bootstrap}/v1/queues/unique?id=a`, { method: 'POST', body: '1' })
  assert.deepEqual(await response.json(), { id: 'a', duplicate: true })
  await failNext(queue)
  assert.deepEqual([await put('second'), await put('dropped')], [true, false])
  await queue.dead.retry()
  assert.equal((await queue.getJob('a'))?.value, 'second')
  await queue.purge()
  assert.equal(await put('third'), true)
  assert.equal(await queue.removeJob('a'), true)
  assert.equal(await put('fourth'), true)
  assert.deepEqual(await takeAndAcknowledge(queue, 1), ['fourth'])
  assert.equal(await put('dropped'), false)
  await assert.rejects(queue.putIfAbsent('x', { id: 'b', delayMs: 1 } as { id: string }), { code: 'INVALID_CONFIG' })
})

test(
  'the puts of one tick share a request and keep their order, and an invalid one fails alone',
  WITH_TIMEOUT,
  async () => {
    await using client = world.newClient()
    await using queue = createQueue<number>(client, 'merged')
    await queue.stats()
    let requestCount = 0
    intercept(client, QueuesService.delayJobs, (call) => {
      requestCount++
      return call()
    })
    await Promise.all(range(0, 100).map((n) => queue.put(n, { key: 'ann', id: `job ${n}` })))
    assert.equal(requestCount, 1)
    assert.deepEqual(
      (await queue.peek(100)).map(({ value }) => value),
      range(0, 100),
    )
    const results = await Promise.allSettled(
      ['a', 'b', 'c'].map((id) => queue.put(0, { id, ...(id === 'b' && { headers: { 'stratalog.overlap': 'x' } }) })),
    )
    assert.deepEqual(
      results.map(({ status }) => status),
      ['fulfilled', 'rejected', 'fulfilled'],
    )
  },
)

test('a redriven job holds its id, and its failure does not release the id of a newer job', WITH_TIMEOUT, async () => {
  await using queue = createQueue<string>(world.client, 'redriven')
  await queue.put('old', { id: 'x' })
  await failNext(queue)
  await queue.dead.retry()
  assert.equal(await queue.putIfAbsent('again', { id: 'x' }), false)
  await failNext(queue)
  assert.equal(await queue.putIfAbsent('new', { id: 'x' }), true)
  await queue.dead.retry()
  assert.equal((await queue.getJob('x'))?.value, 'new')
  const newer = await queue.take()
  await failNext(queue)
  assert.equal(await queue.putIfAbsent('third', { id: 'x' }), false)
  await newer.done()
})

test('a failure or a purge in another group does not release an id', WITH_TIMEOUT, async () => {
  await using queue = createQueue<string>(world.client, 'audited')
  await using audit = createQueue<string>(world.client, 'audited', { group: 'audit' })
  await queue.put('pay', { id: 'x' })
  await failNext(audit)
  await audit.purge()
  assert.equal(await queue.putIfAbsent('pay', { id: 'x' }), false)
})

test('a failing job is found in its queue until it is among the dead letters', WITH_TIMEOUT, async () => {
  await using queue = createQueue<string>(world.client, 'moving')
  for (const id of ['a', 'b', 'c', 'd', 'e']) {
    await queue.put('fails', { id })
    const failing = (await queue.take()).fail('no')
    while ((await queue.getJob(id)) !== null);
    assert.notEqual(await queue.dead.getJob(id), null)
    await failing
  }
})

test('a purge aborts the signal of a running job', WITH_TIMEOUT, async () => {
  await using queue = createQueue<string>(world.client, 'purged')
  await queue.put('runs')
  const { signal } = await queue.take()
  await queue.purge()
  await until(() => signal.aborted, 'the abort')
})
