/** Listing and removing jobs, redrive, and the controls of a group, through the library. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { QueuesService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { createQueue, listQueues } from '../../index.ts'
import { range } from '../group/group-world.ts'
import { intercept, QueueFixture, takeAndAcknowledge, WITH_TIMEOUT } from './queue-world.ts'

const world = new QueueFixture()
const HOUR_MS = 3_600_000

test(
  'jobs are listed with their state, progress and last error, and are removed by either id',
  WITH_TIMEOUT,
  async () => {
    await using queue = createQueue<string>(world.client, 'states')
    await queue.put('taken', { id: 'order 7' })
    await queue.put('delayed', { backoff: { delayMs: HOUR_MS } })
    const readyId = await queue.put('ready')
    const [taken, delayed] = [await queue.take(), await queue.take()]
    assert.deepEqual([taken.putId, delayed.putId], ['order 7', null])
    await taken.progress({ page: 3 })
    await assert.rejects(taken.progress('x'.repeat(4096)), { code: 'INVALID_CONFIG' })
    await assert.rejects(delayed.retry({ delayMs: -1 }), { code: 'INVALID_CONFIG' })
    await delayed.retry({ error: new Error('busy') })
    const jobs = await Array.fromAsync(queue.jobs())
    assert.deepEqual(
      jobs.map(({ value, state, attempt, progress, lastError }) => [value, state, attempt, progress, lastError]),
      [
        ['taken', 'taken', 1, { page: 3 }, null],
        ['delayed', 'delayed', 1, null, 'busy'],
        ['ready', 'ready', 0, null, null],
      ],
    )
    assert.ok(jobs[1]!.retryAt! > Date.now() + HOUR_MS / 2)
    assert.deepEqual(await Array.fromAsync(queue.jobs({ state: 'ready' })), [await queue.getJob(readyId)])
    assert.deepEqual(await queue.getJob('order 7'), jobs[0])
    assert.deepEqual([await queue.removeJob('order 7'), await queue.removeJob(readyId)], [true, true])
    assert.deepEqual([await queue.getJob(readyId), await queue.removeJob(readyId)], [null, false])
    await until(() => taken.signal.aborted, 'the loss of the lock')
  },
)

test('a listing has several pages, and includes a job that cannot be read', WITH_TIMEOUT, async () => {
  await using queue = createQueue<number>(world.client, 'pages')
  await queue.putMany(range(0, 250))
  await world.client.admin.produceRecords({ topic: 'pages', records: [{ value: 'not JSON' }] })
  const jobs = await Array.fromAsync(queue.jobs())
  assert.throws(() => jobs.pop()?.value, { code: 'SERIALIZATION_FAILED' })
  assert.deepEqual(
    jobs.map(({ value }) => value),
    range(0, 250),
  )
})

test('schedules and delayed jobs are listed separately', WITH_TIMEOUT, async () => {
  await using queue = createQueue<string>(world.client, 'later')
  const at = new Date(Date.now() + HOUR_MS)
  const id = await queue.put('once', { at, key: 'ann', priority: 'low' })
  await queue.put('yearly', { cron: '0 8 1 1 *', timeZone: 'Europe/Berlin', id: 'report' })
  const once = { id, state: 'scheduled', value: 'once', key: 'ann', headers: [], priority: 'low', runAt: at.getTime() }
  assert.deepEqual(await Array.fromAsync(queue.delayedJobs()), [
    { ...once, everyMs: null, cron: null, timeZone: null, owner: null },
  ])
  const schedules = await Array.fromAsync(queue.schedules())
  assert.deepEqual(schedules, [await queue.getJob('report')])
  assert.deepEqual([schedules[0]?.cron, schedules[0]?.timeZone], ['0 8 1 1 *', 'Europe/Berlin'])
  const summary = (await listQueues({ bootstrap: world.broker.bootstrap })).find(({ name }) => name === 'later')
  assert.deepEqual([summary?.priorities, summary?.order, summary?.scheduled, summary?.dead], [true, 'put', 2, 0])
})

test('a group is paused before its first job, and resumed', WITH_TIMEOUT, async () => {
  await using queue = createQueue<string>(world.client, 'paused')
  assert.equal((await queue.pause()).paused, true)
  await queue.put('job')
  assert.equal(await queue.take({ waitMs: 0 }), null)
  const { groups } = (await listQueues(world.client)).find(({ name }) => name === 'paused')!
  assert.deepEqual([groups[0]?.ready, groups[0]?.paused], [1, true])
  await queue.resume()
  assert.deepEqual(await takeAndAcknowledge(queue, 1), ['job'])
})

test('bindings and a rate limit are applied when jobs are first taken, and can be changed', WITH_TIMEOUT, async () => {
  const bindings = [{ key: 'orders.eu.*' }, { headers: { region: 'eu' } }]
  const rateLimit = { max: 2, periodMs: HOUR_MS }
  await using queue = createQueue<string>(world.client, 'routed', { group: 'eu', bindings, rateLimit })
  await queue.put('other', { key: 'orders.us.new' })
  await queue.put('by key', { key: 'orders.eu.new' })
  await queue.putMany(['by header', 'over the limit'], { headers: { region: 'eu' } })
  assert.deepEqual(await queue.controls(), { paused: false, rateLimit: null, bindings: [] })
  assert.deepEqual(await takeAndAcknowledge(queue, 2), ['by key', 'by header'])
  assert.equal(await queue.take({ waitMs: 0 }), null)
  assert.deepEqual(await queue.setRateLimit(null), { paused: false, rateLimit: null, bindings })
  assert.deepEqual(await takeAndAcknowledge(queue, 1), ['over the limit'])
  const anyRegion = [{ headers: { region: null } }]
  assert.deepEqual((await queue.setBindings(anyRegion)).bindings, anyRegion)
  await queue.setBindings([])
  await queue.put('any')
  assert.deepEqual(await takeAndAcknowledge(queue, 1), ['any'])
})

test('redrive keeps the priority and does not expire again', WITH_TIMEOUT, async () => {
  await using queue = createQueue<string>(world.client, 'redriven')
  for (const priority of ['high', 'normal', 'low'] as const) {
    await queue.put(priority, { priority, ttlMs: HOUR_MS, headers: { kind: priority } })
    await (await queue.take()).fail('the server is down')
    await queue.join()
  }
  world.broker.passTime(2 * HOUR_MS)
  const letters = await Array.fromAsync(queue.dead.jobs())
  assert.equal(letters[0]?.error.message, 'the server is down')
  assert.equal(await queue.dead.retry({ ids: [] }), 0)
  assert.equal(await queue.dead.retry({ ids: [letters[2]!.id, '0@999'] }), 1)
  assert.equal(await queue.dead.removeJob(letters[1]!.id), true)
  assert.equal(await queue.dead.retry(), 1)
  await until(async () => (await queue.stats()).ready === 2, 'the redriven jobs')
  const jobs = [await queue.take(), await queue.take()]
  assert.deepEqual(jobs.map(({ id, value, attempt }) => `${value} ${id[0]} ${attempt}`).sort(), ['high 1 1', 'low 2 1'])
  assert.equal(await queue.dead.count(), 0)
})

test('a queue refuses a cluster below feature level 6, and works as soon as it is raised', WITH_TIMEOUT, async () => {
  await using client = world.newClient()
  let featureLevel = 5
  intercept(client, QueuesService.createQueue, async (call) =>
    Object.assign((await call()) as object, { featureLevel }),
  )
  await using queue = createQueue<string>(client, 'gated')
  const calls = [() => queue.put('x', { attempts: 1 }), () => queue.take({ waitMs: 0 }), () => queue.resume()]
  const message = 'queues require feature level 6; the cluster is at level 5'
  for (const call of calls) {
    await assert.rejects(call(), { code: 'INVALID_REQUEST', message, hint: /stratalog cluster upgrade/ })
  }
  featureLevel = 6
  for (const call of calls) await call()
})
