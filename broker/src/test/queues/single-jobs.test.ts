/** Listing, finding and removing single jobs, and expiry without a worker, through each of three brokers. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { AdminService, QueueAdminService, stratalog } from '@stratalog/proto'
import type { FoundJob, JobEntryPage, JobList, PutAnswer, QueueState } from '@stratalog/proto/http-api'
import { until } from '@stratalog/test-support'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { callAndValidate } from '../../testing/described-api.ts'
import { startTestCluster, type TestCluster } from '../../testing/test-cluster.ts'

const TIMEOUT = { timeout: 60_000 }
const HOUR_MS = 3_600_000

let cluster: TestCluster
let turn = 0
before(async () => {
  cluster = await startTestCluster()
}, TIMEOUT)
after(() => cluster?.close())

async function http<Response>(method: string, path: string, body?: unknown, status?: number): Promise<Response> {
  const { bootstrap } = cluster.brokers[turn++ % 3]!
  const response = await callAndValidate(bootstrap, `/v1/queues/${path}`, {
    method,
    ...(body !== undefined && { body }),
  })
  assert.ok(
    status ? response.status === status : response.status < 300,
    `${method} ${path}: ${response.text.slice(0, 500)}`,
  )
  return response.json as Response
}

async function put(queue: string, query = ''): Promise<string> {
  return (await http<PutAnswer>('POST', `${queue}?${query}`, 'job')).id
}

async function take(queue: string, query = ''): Promise<string> {
  return (await http<JobList>('POST', `${queue}/take?waitMs=20000&${query}`)).jobs[0]!.job
}

test('jobs are listed with their state, progress and last error, page by page', TIMEOUT, async () => {
  const ids = [await put('listed'), await put('listed'), await put('listed')]
  const [failing, running] = [await take('listed'), await take('listed')]
  await http('POST', `listed/jobs/${failing}/retry?delayMs=${HOUR_MS}`, { error: { message: 'no printer' } })
  await http('POST', `listed/jobs/${running}/progress`, { percent: 50 })
  await http('POST', `listed/jobs/${running}/progress`, 'not JSON', 400)
  for (const _ of cluster.brokers) {
    const { jobs } = await http<JobEntryPage>('GET', 'listed/entries')
    assert.deepEqual(
      jobs.map(({ id, state, attempt, progress, lastError }) => [id, state, attempt, progress, lastError]),
      [
        [ids[0], 'delayed', 1, undefined, 'no printer'],
        [ids[1], 'taken', 1, { percent: 50 }, undefined],
        [ids[2], 'ready', 0, undefined, undefined],
      ],
    )
  }
  const paged: string[] = []
  for (let token: string | null = ''; token !== null;) {
    const page: JobEntryPage = await http('GET', `listed/entries?count=1&pageToken=${token}`)
    paged.push(...page.jobs.map(({ id }) => id))
    token = page.nextPageToken
  }
  assert.deepEqual(paged, ids)
  using client = new WireClient(cluster.brokers[0]!.bootstrap)
  const taken = await client.call(QueueAdminService.listJobs, {
    queue: 'listed',
    state: stratalog.v1.JobState.JOB_STATE_TAKEN,
  })
  assert.deepEqual(
    taken.jobs.map(({ progress }) => progress),
    ['{"percent":50}'],
  )
})

test('a job is found and removed by its position or its put id, for one group only', TIMEOUT, async () => {
  const first = await put('removed')
  await put('removed', 'id=order%2F7')
  await put('removed', `id=later&delayMs=${HOUR_MS}`)
  await http('GET', 'removed/entries?group=audit')
  const token = await take('removed')
  await http('POST', `removed/jobs/${await take('removed', 'group=audit')}/extend?group=audit`)
  await until(
    async () => (await http<FoundJob>('GET', 'removed/entries/order%2F7')).job?.putId === 'order/7',
    'the job',
  )
  assert.equal((await http<FoundJob>('GET', 'removed/entries/later')).delayed?.id, 'later')
  for (const id of [first, 'order%2F7', 'later']) {
    assert.deepEqual(await http('DELETE', `removed/entries/${id}`), { removed: true })
    assert.deepEqual(await http('DELETE', `removed/entries/${id}`), { removed: false })
    await http('GET', `removed/entries/${id}`, undefined, 404)
  }
  await http('POST', `removed/jobs/${token}/extend`, undefined, 409)
  const { readyCount, takenCount, scheduledCount, deadCount } = await http<QueueState>('GET', 'removed')
  assert.deepEqual([readyCount, takenCount, scheduledCount, deadCount], [0, 0, 0, 0])
  assert.equal((await http<JobEntryPage>('GET', 'removed/entries?group=audit')).jobs.length, 2)
})

test('invalid requests name their field, and reads or misses create nothing', TIMEOUT, async () => {
  await put('inspected')
  using client = new WireClient(cluster.brokers[1]!.bootstrap)
  const queue = 'inspected'
  for (const [call, field] of [
    [() => client.call(QueueAdminService.listJobs, { queue, count: 1001 }), 'count'],
    [() => client.call(QueueAdminService.listJobs, { queue, pageToken: 'x' }), 'page_token'],
    [() => client.call(QueueAdminService.listJobs, { queue, state: 9 as never }), 'state'],
    [() => client.call(QueueAdminService.getJob, { queue }), 'id'],
    [() => client.call(QueueAdminService.removeJob, { queue, id: 'x'.repeat(256) }), 'id'],
  ] as const) {
    await assert.rejects(call, { code: 'INVALID_REQUEST', metadata: { field } })
  }
  for (const path of ['entries', 'entries/x']) await http('GET', `unknown/${path}`, undefined, 404)
  await http('GET', 'inspected/entries')
  assert.deepEqual(await http('DELETE', 'inspected/entries/7@7'), { removed: false })
  const { text } = await callAndValidate(cluster.brokers[0]!.bootstrap, '/v1/groups')
  assert.doesNotMatch(text, /inspected|unknown/)
})

test('the error of a failed job is recorded in its dead letter', TIMEOUT, async () => {
  await put('failed')
  const error = { name: 'RangeError', message: 'too large', stack: 'at handler' }
  await http('POST', `failed/jobs/${await take('failed')}/fail`, { error })
  const [letter] = (await http<JobList>('POST', 'failed.dead/take?waitMs=20000')).jobs
  const textOfValue = (name: string): unknown =>
    letter!.headers!.find(({ key }) => key === `stratalog.dead-letter.${name}`)?.value
  assert.deepEqual(['error', 'message', 'stack'].map(textOfValue), Object.values(error))
})

test('expired jobs of a full queue release capacity although no worker has ever started', TIMEOUT, async () => {
  await put('bounded', 'ttlMs=1')
  using client = new WireClient(cluster.brokers[0]!.bootstrap)
  await client.call(AdminService.alterTopicConfig, { name: 'bounded', set: { 'queue.max.records': '1' } })
  await until(
    async () => (await http<JobEntryPage>('GET', 'bounded.dead/entries')).jobs.length === 1,
    'the dead letter',
  )
  const isAccepted = async (): Promise<boolean> =>
    (await callAndValidate(cluster.brokers[0]!.bootstrap, '/v1/queues/bounded', { method: 'POST', body: 'job' }))
      .status === 200
  await until(isAccepted, 'capacity')
})

test('expired jobs of a queue without limits become dead letters when it is described', TIMEOUT, async () => {
  await put('described', 'ttlMs=1')
  await until(async () => {
    const { readyCount, deadCount } = await http<QueueState>('GET', 'described')
    return readyCount === 0 && deadCount === 1
  }, 'the dead letter')
})
