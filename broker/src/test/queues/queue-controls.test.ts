/** The controls, list, metrics and lag of queues, against three brokers. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { GroupsService, QueueAdminService } from '@stratalog/proto'
import type { Job, QueueSummary } from '@stratalog/proto/http-api'
import { until } from '@stratalog/test-support'
import { ApiClient } from '../../testing/clients/api-client.ts'
import { requestHttp } from '../../testing/clients/http-request.ts'
import { WireClient } from '../../testing/clients/wire-client.ts'
import type { TestBroker } from '../../testing/test-broker.ts'
import { startTestCluster, type TestCluster } from '../../testing/test-cluster.ts'

const TIMEOUT = { timeout: 120_000 }

let cluster: TestCluster
let running: readonly TestBroker[]
let turn = 0

before(async () => {
  cluster = await startTestCluster()
  running = cluster.brokers
})
after(() => cluster?.[Symbol.asyncDispose]())

/** Each request goes to another broker. */
function api(): ApiClient {
  return new ApiClient(running[turn++ % running.length]!.bootstrap)
}

async function put(queue: string, ...keys: readonly string[]): Promise<void> {
  for (const key of keys) await api().call('putJob', { queue, key })
}

async function take(queue: string, group: string, count: number): Promise<readonly Job[]> {
  const jobs: Job[] = []
  while (jobs.length < count) {
    jobs.push(...(await api().call('takeJobs', { queue, group, count: count - jobs.length, waitMs: 10_000 })).jobs)
  }
  return jobs
}

async function listed(queue: string): Promise<QueueSummary | undefined> {
  return (await api().call('listQueues')).queues.find((each) => each.queue === queue)
}

/** By group: ready, taken and delayed jobs. */
async function counts(queue: string): Promise<Record<string, unknown>> {
  const { groups } = (await listed(queue))!
  return Object.fromEntries(groups.map((each) => [each.group, [each.readyCount, each.takenCount, each.delayedCount]]))
}

/** Waits until each series is reported by exactly one broker, with this value. */
async function assertMetrics(expected: Readonly<Record<string, number>>): Promise<void> {
  const wanted = Object.entries(expected).map(([series, value]) => `stratalog_queue_${series} ${value}`)
  let found: string[] = []
  const isRight = async (): Promise<boolean> => {
    const pages = await Promise.all(running.map(({ bootstrap }) => requestHttp(bootstrap, '/metrics')))
    const lines = pages.flatMap(({ text }) => text.split('\n'))
    found = wanted.flatMap((each) => lines.filter((line) => line.split(' ')[0] === each.split(' ')[0]))
    return isDeepStrictEqual(found, wanted)
  }
  await until(isRight, 'the metrics').catch(() => assert.deepEqual(found, wanted))
}

test('a queue is listed and measured before any group exists, which creates nothing', TIMEOUT, async () => {
  await api().call('createTopic', {}, { name: 'plain' })
  const startMs = Date.now()
  await put('mail', 'a', 'b', 'c')
  const { queues, errors } = await api().call('listQueues')
  assert.deepEqual([queues.map(({ queue }) => queue), errors], [['mail'], []])
  assert.deepEqual([queues[0]!.scheduledCount, queues[0]!.deadCount], [0, 0])
  assert.ok(queues[0]!.groups[0]!.oldestAtMs! >= startMs)
  assert.deepEqual(await counts('mail'), { mail: [3, 0, 0] })
  await assertMetrics({ 'jobs{queue="mail",group="mail",state="ready"}': 3, 'dead_letters{queue="mail"}': 0 })
  assert.equal((await api().callExpectingError('describeTopic', { topic: '__consumer_offsets' })).status, 404)
  assert.equal((await api().callExpectingError('alterQueue', { queue: 'typo' }, { paused: true })).status, 404)
})

test('the list, the metrics and the lag of the group count jobs in every state', TIMEOUT, async () => {
  const queue = 'states'
  await put(queue, ...'abcdef')
  await api().call('putJob', { queue, delayMs: 3_600_000 })
  const [oldest, done, retried, failed] = await take(queue, queue, 4)
  await api().call('endJob', { queue, job: done!.job })
  await api().call('retryJob', { queue, job: retried!.job, delayMs: 3_600_000 })
  await api().call('failJob', { queue, job: failed!.job, reason: 'no' })
  await assertMetrics({
    'jobs{queue="states",group="states",state="ready"}': 2,
    'jobs{queue="states",group="states",state="taken"}': 1,
    'jobs{queue="states",group="states",state="delayed"}': 1,
    'dead_letters{queue="states"}': 1,
    'outcomes_total{queue="states",group="states",outcome="completed"}': 1,
    'outcomes_total{queue="states",group="states",outcome="retried"}': 1,
    'outcomes_total{queue="states",group="states",outcome="dead_lettered"}': 1,
  })
  const { scheduledCount, deadCount, groups } = (await listed(queue))!
  assert.deepEqual([scheduledCount, deadCount, groups[0]!.oldestAtMs], [1, 1, oldest!.putAtMs])
  const { queues, partitions } = await api().call('describeGroup', { group: queue })
  assert.deepEqual([queues, partitions[0]!.lagRecords, `0@${partitions[0]!.committedOffset}`], [[queue], 4, oldest!.id])
  await until(async () => {
    const group = (await api().call('listGroups')).groups.find((each) => each.group === queue)
    return group?.lagRecords === 4 && group.queues[0] === queue
  }, 'the lag in the list of groups')
})

test('a job that is removed before its turn leaves the backlog', TIMEOUT, async () => {
  const queue = 'removed'
  await put(queue, 'a', 'b')
  const { id } = await api().call('putJob', { queue })
  assert.deepEqual(await counts(queue), { removed: [3, 0, 0] })
  using client = new WireClient(running[0]!.bootstrap)
  await client.call(QueueAdminService.removeJob, { queue, id })
  assert.deepEqual(await counts(queue), { removed: [2, 0, 0] })
})

test('a waiting worker is a member of its group, and receives jobs as soon as it is resumed', TIMEOUT, async () => {
  const queue = 'held'
  await put(queue, 'a')
  await api().call('alterQueue', { queue }, { paused: true })
  const taking = api().call('takeJobs', { queue, waitMs: 60_000 })
  await until(async () => (await listed(queue))!.groups[0]!.waitingWorkerCount === 1, 'the worker')
  using client = new WireClient(running[0]!.bootstrap)
  const listing = (await client.call(GroupsService.listGroups, {})).groups.find(({ groupId }) => groupId === queue)
  assert.deepEqual([listing?.protocolType, listing?.memberCount], ['queue', 1])
  const { reasons, state } = await api().call('describeGroup', { group: queue })
  assert.deepEqual([state, reasons], ['stable', ['The group is paused on queue held.']])
  await client.call(QueueAdminService.alterQueue, { queue, paused: false })
  assert.equal((await taking).jobs.length, 1)
})

test(
  "bound groups get their jobs from the start, and jobs are deleted with no worker in the queue's group",
  TIMEOUT,
  async () => {
    const queue = 'orders'
    await api().call('alterQueue', { queue, group: 'eu' }, { bindings: [{ key: 'eu.#' }] })
    await api().call('alterQueue', { queue }, { bindings: [{ key: 'unused' }] })
    // A bounded queue deletes finished jobs promptly.
    await api().call('changeTopicSettings', { topic: queue }, { set: { 'queue.max.records': '32' } })
    await put(queue, 'us.1', 'eu.1', 'us.2', 'eu.2', 'us.3')
    assert.deepEqual(await counts(queue), { eu: [2, 0, 0], orders: [0, 0, 0] })
    const jobs = await take(queue, 'eu', 2)
    assert.deepEqual(
      jobs.map(({ key }) => key),
      ['eu.1', 'eu.2'],
    )
    await api().call('endJob', { queue, group: 'eu', job: jobs[0]!.job })
    await until(async () => {
      const { partitions } = await api().call('describeGroup', { group: queue })
      return partitions[0]!.logStartOffset! > Number(jobs[0]!.id.split('@')[1])
    }, 'the deletion of the finished jobs')
    assert.deepEqual(await counts(queue), { eu: [0, 1, 0], orders: [0, 0, 0] })
  },
)

test('deleting a group removes its controls and its progress, also from its open queue', TIMEOUT, async () => {
  const name = { queue: 'mail', group: 'audit' }
  const [first] = await take(name.queue, name.group, 1)
  await api().call('endJob', { ...name, job: first!.job })
  await api().call('alterQueue', name, { paused: true })
  await api().call('deleteGroup', { group: name.group })
  assert.deepEqual(Object.keys(await counts('mail')), ['mail'])
  assert.equal((await take(name.queue, name.group, 1))[0]!.id, first!.id)
})

test('invalid controls are rejected with their field', TIMEOUT, async () => {
  const { status, details } = await api().callExpectingError(
    'alterQueue',
    { queue: 'mail' },
    { bindings: [{ key: 'a'.repeat(256) }] },
  )
  assert.deepEqual([status, details], [400, { field: 'bindings', limit: '255' }])
  using client = new WireClient(running[0]!.bootstrap)
  await assert.rejects(client.call(QueueAdminService.alterQueue, { queue: 'mail', rateLimit: { max: 1 } }), /period_ms/)
})

test('controls and metrics survive the loss of the coordinator', TIMEOUT, async () => {
  const queue = 'lasting'
  const controls = {
    paused: true,
    rateLimit: { max: 5, periodMs: 1000 },
    bindings: [{ key: '*', headers: { region: 'eu', traced: null } }, { key: 'a' }],
  }
  await put(queue, 'a', 'b', 'a')
  assert.deepEqual(await api().call('alterQueue', { queue }, controls), controls)
  const { coordinatorId } = await api().call('describeGroup', { group: queue })
  await cluster.brokers[coordinatorId! - 1]!.stop()
  running = cluster.brokers.filter((_, index) => index !== coordinatorId! - 1)
  await assertMetrics({
    'jobs{queue="lasting",group="lasting",state="ready"}': 2,
    'paused{queue="lasting",group="lasting"}': 1,
  })
  assert.deepEqual((await api().call('describeQueue', { queue })).controls, controls)
  assert.deepEqual((await api().call('takeJobs', { queue })).jobs, [])
  assert.deepEqual(await api().call('alterQueue', { queue }, { rateLimit: null }), { ...controls, rateLimit: null })
})
