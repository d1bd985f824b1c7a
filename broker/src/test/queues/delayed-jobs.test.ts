/** Delayed jobs, schedules and ids on three brokers, of which any may receive a request. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { BackupService, JOB_HEADERS, QueueAdminService, QueuesService, type stratalog } from '@stratalog/proto'
import type { DelayedJobList } from '@stratalog/proto/http-api'
import { until } from '@stratalog/test-support'
import { requestHttp } from '../../testing/clients/http-request.ts'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { startTestCluster, type TestCluster } from '../../testing/test-cluster.ts'

type Job = stratalog.v1.DelayedJob.$Properties

const HOUR_MS = 3_600_000
const TIMEOUT = { timeout: 120_000 }

let cluster: TestCluster
let clients: WireClient[] = []
let requestCount = 0

before(async () => {
  cluster = await startTestCluster()
  clients = cluster.brokers.map(({ bootstrap }) => new WireClient(bootstrap))
}, TIMEOUT)
after(async () => {
  for (const client of clients) client[Symbol.dispose]()
  await cluster?.close()
})

/** Another broker each time. */
const anyBroker = (): WireClient => clients[requestCount++ % clients.length]!
const create = (queue: string, options: object = {}) =>
  anyBroker().call(QueuesService.createQueue, { queue, ...options })
const delay = (queue: string, jobs: Job[], requestId = '') =>
  anyBroker().call(QueuesService.delayJobs, { queue, jobs, requestId })
const list = (queue: string, options: object = {}) =>
  anyBroker().call(QueueAdminService.listDelayedJobs, { queue, ...options })
const text = (bytes: Uint8Array | null | undefined): string => Buffer.from(bytes ?? []).toString()
const job = (value: string, options: Job = {}): Job => ({ value: Buffer.from(value), ...options })

function http(method: string, path: string, body?: unknown) {
  return requestHttp(cluster.brokers[requestCount++ % clients.length]!.bootstrap, `/v1${path}`, { method, body })
}

/** The jobs in the queue as `VALUE` or `VALUE HEADER`, once there are at least `count`. */
async function enqueued(queue: string, count: number, header: string = JOB_HEADERS.putId): Promise<string[]> {
  const peek = async () => (await anyBroker().call(QueuesService.peekJobs, { queue, count: 1000 })).jobs
  await until(async () => (await peek()).length >= count, `${count} jobs in ${queue}`)
  return (await peek()).map(({ value, headers }) => {
    return `${text(value)} ${text(headers?.find(({ key }) => key === header)?.value)}`.trim()
  })
}

test(
  'jobs with the same due time keep their order, with and without ids, also in a restored copy',
  TIMEOUT,
  async () => {
    await Promise.all([create('ordered'), create('copy')])
    const { jobs: probe } = await delay('ordered', [job('', { id: 'probe', delayMs: HOUR_MS })]).then(() =>
      list('ordered'),
    )
    await anyBroker().call(QueuesService.cancelJob, { queue: 'ordered', id: 'probe' })
    const atMs = probe[0]!.job!.atMs!
    const jobs = Array.from({ length: 12 }, (_, n) => job(String(n), { atMs, id: n % 2 === 0 ? `id ${99 - n}` : '' }))
    const ids: string[] = []
    for (let first = 0; first < jobs.length; first += 3)
      ids.push(...(await delay('ordered', jobs.slice(first, first + 3))).ids)
    const exported = await anyBroker().call(BackupService.exportDelayedJobs, { queue: 'ordered' })
    await anyBroker().call(BackupService.importDelayedJobs, { queue: 'copy', importId: 'i', jobs: exported.jobs })
    cluster.passTime(HOUR_MS)
    const expected = jobs.map(({ value, id }, index) => `${text(value)} ${id || ids[index]}`)
    assert.deepEqual([await enqueued('ordered', 12), await enqueued('copy', 12)], [expected, expected])
  },
)

test(
  'keyed jobs of a queue with priorities and order by key share a partition and keep their priority',
  TIMEOUT,
  async () => {
    await create('ranked', { byKey: true, priorities: true })
    await delay(
      'ranked',
      [2, 0, 1].map((priority) => job(String(priority), { priority, key: Buffer.from('ann') })),
    )
    assert.deepEqual(await enqueued('ranked', 3, JOB_HEADERS.priority), ['2 low', '0', '1 high'])
  },
)

test('a repeated request stores nothing and returns the same ids, also after its jobs have run', TIMEOUT, async () => {
  await create('repeated')
  const jobs = [job('due'), job('due', { id: 'named' }), job('waits', { delayMs: 1000 * HOUR_MS })]
  const responses = await Promise.all(clients.map(() => delay('repeated', jobs, 'request 1')))
  responses.push(await delay('repeated', jobs, 'request 1'))
  assert.equal(new Set(responses.map(({ ids }) => ids.join())).size, 1)
  assert.deepEqual(await enqueued('repeated', 2), [`due ${responses[0]!.ids[0]}`, 'due named'])
  assert.equal((await list('repeated')).jobs.length, 1)
})

test('a schedule that is declared again, or whose id a plain put uses, keeps its next run', TIMEOUT, async () => {
  await create('reports')
  const nextRun = async () => (await list('reports', { schedules: true })).jobs.map((each) => each.job!.atMs)
  await delay('reports', [job('old', { id: 'r', everyMs: HOUR_MS })])
  const first = await nextRun()
  for (const value of ['old', 'old', 'new']) await http('POST', `/queues/reports?id=r&everyMs=${HOUR_MS}`, value)
  for (const value of ['now', 'duplicate']) await http('POST', '/queues/reports?id=r', value)
  assert.deepEqual([await nextRun(), await enqueued('reports', 2)], [first, ['old r', 'now r']])
  cluster.passTime(HOUR_MS)
  assert.deepEqual(await enqueued('reports', 3), ['old r', 'now r', 'new r'])
})

test('a re-created queue has no job, schedule or id of the deleted one', TIMEOUT, async () => {
  for (let round = 0; round < 2; round++) {
    await create('recreated')
    await delay('recreated', [job(`now ${round}`, { id: 'order 7', unlessPut: true })])
    assert.deepEqual(await enqueued('recreated', 1), [`now ${round} order 7`])
    await delay('recreated', [job('later', { delayMs: HOUR_MS }), job('daily', { everyMs: HOUR_MS, delayMs: HOUR_MS })])
    assert.equal((await anyBroker().call(QueuesService.describeQueue, { queue: 'recreated' })).scheduled, 2)
    assert.ok((await http('DELETE', '/topics/recreated')).status < 300)
    for (const _ of clients)
      await until(async () => (await http('GET', '/topics/recreated')).status === 404, 'the deletion')
  }
})

test('lists are paged by count and by size, and omit internal entries', TIMEOUT, async () => {
  await create('listed')
  const ids = ['a', 'b/é', 'c', 'd']
  const value = Buffer.alloc(600_000)
  await delay(
    'listed',
    ids.map((id) => ({ id, value, delayMs: 1000 * HOUR_MS })),
    'request 2',
  )
  await delay('listed', [job('now', { id: 'put', unlessPut: true })])
  await http('POST', '/queues/listed?id=s&key=k&cron=0+8+29+2+*&timeZone=Europe/Berlin', 'leap')
  for (const [count, expected] of [
    [0, ['a b/é', 'c d']],
    [1, ids],
  ] as const) {
    const pages: string[] = []
    let pageToken = ''
    do {
      const page = await list('listed', { count, pageToken })
      pages.push(page.jobs.map((each) => each.job!.id).join(' '))
      pageToken = page.nextPageToken
    } while (pageToken !== '')
    assert.deepEqual(pages, expected)
  }
  const { jobs, nextPageToken } = JSON.parse((await http('GET', '/queues/listed/schedules')).text) as DelayedJobList
  const { runAtMs, ...schedule } = jobs[0]!
  assert.deepEqual([jobs.length, nextPageToken], [1, null])
  assert.match(new Date(runAtMs).toISOString(), /-02-29T07:00/)
  const times = { everyMs: null, cron: '0 8 29 2 *', timeZone: 'Europe/Berlin' }
  const content = { key: 'k', value: 'leap', headers: [], priority: 'normal' }
  assert.deepEqual(schedule, { id: 's', ...times, ...content, owner: 'ANONYMOUS' })
})

test('invalid delayed jobs and list requests are rejected with a specific error', TIMEOUT, async () => {
  await create('strict')
  await assert.rejects(delay('strict', [{ atMs: -5 }]), /due at -5 ms/)
  await assert.rejects(delay('strict', [{ delayMs: 2 ** 52 }]), /due at/)
  await assert.rejects(delay('strict', [{ id: '\0topic' }]), /NUL/)
  await assert.rejects(delay('strict', [{}], 'x'.repeat(65)), /request_id/)
  await assert.rejects(list('strict', { pageToken: '!' }), /page_token/)
  await assert.rejects(list('strict', { count: 1001 }), /count is 1001/)
  assert.equal((await http('GET', '/queues/missing/delayed')).status, 404)
  assert.equal((await http('POST', '/queues/strict?delayMs=1', Buffer.alloc(8 * 1024 * 1024 - 100))).status, 413)
})
