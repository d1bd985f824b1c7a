/** Dead letters and their redrive on three brokers. */
import assert from 'node:assert/strict'
import { createCipheriv } from 'node:crypto'
import { after, before, test } from 'node:test'
import {
  GroupsService,
  JOB_HEADERS,
  ProduceService,
  QueueAdminService,
  QueuesService,
  type stratalog,
} from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { DEAD_HEADERS } from '../../service/queues/dead-letter-format.ts'
import { Queue } from '../../service/queues/queue.ts'
import { requestHttp } from '../../testing/clients/http-request.ts'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { startTestCluster, type TestCluster } from '../../testing/test-cluster.ts'

type Job = stratalog.v1.Job.$Properties

const TIMEOUT = { timeout: 120_000 }
const MIB = 1024 * 1024
const ERROR = { name: 'SmtpError', message: '550 no such mailbox', stack: 'SmtpError: 550\n    at send' }

let cluster: TestCluster
let client: WireClient

before(async () => {
  cluster = await startTestCluster()
  client = new WireClient(cluster.brokers[0]!.bootstrap)
}, TIMEOUT)
after(async () => {
  client?.[Symbol.dispose]()
  await cluster?.close()
})

const text = (bytes: Uint8Array | null | undefined): string => Buffer.from(bytes ?? []).toString()
const headerOf = (job: Job, name: string): string => text(job.headers?.find(({ key }) => key === name)?.value)
const redrive = async (queue: string, options: object = {}): Promise<number> =>
  (await client.call(QueueAdminService.redriveJobs, { queue, ...options })).redrivenCount
const peek = async (queue: string): Promise<Job[]> =>
  (await client.call(QueuesService.peekJobs, { queue, count: 1000 })).jobs

async function http(method: string, path: string, body?: unknown): Promise<string> {
  const response = await requestHttp(cluster.brokers[0]!.bootstrap, `/v1${path}`, { method, body })
  assert.ok(response.status < 300, response.text)
  return response.text
}

async function take(queue: string, group = ''): Promise<Job> {
  const { jobs } = await client.call(QueuesService.takeJobs, {
    start: { queue, group, lockMs: 3_600_000 },
    waitMs: 60_000,
  })
  return jobs[0]!
}

/** Fails the next job and waits for its dead letter. */
async function failNext(queue: string, group = ''): Promise<Job> {
  const deadCount = async (): Promise<number> => (await client.call(QueuesService.describeQueue, { queue })).dead
  const before = await deadCount()
  const job = await take(queue, group)
  const results = [{ delivery: job.delivery!, fail: ERROR.message, error: ERROR }]
  await client.call(QueuesService.settleJobs, { queue, group, results })
  await until(async () => (await deadCount()) > before, 'the dead letter')
  return job
}

/** Letters that are put directly, with the values 0, 1, 2... */
async function createWithLetters(queue: string, count: number): Promise<void> {
  await client.call(QueuesService.createQueue, { queue })
  const records = Array.from({ length: count }, (_, n) => ({ value: Buffer.from(String(n)) }))
  await client.call(ProduceService.produceRecords, { topic: `${queue}.dead`, records })
}

function incompressible(bytes: number): Buffer {
  return createCipheriv('aes-128-ctr', Buffer.alloc(16), Buffer.alloc(16)).update(Buffer.alloc(bytes))
}

test('a dead letter records the error, and repeated redrives keep the job unchanged', TIMEOUT, async () => {
  await http('POST', '/queues/mails?id=order-7&key=ann&priority=low&ttlMs=3600000', 'hello')
  const headerCounts: number[] = []
  for (let round = 0; round < 3; round++) {
    const job = await failNext('mails')
    assert.deepEqual([job.delivery!.partition, text(job.key), text(job.value)], [2, 'ann', 'hello'])
    const [letter] = await peek('mails.dead')
    const names = [DEAD_HEADERS.error, DEAD_HEADERS.message, DEAD_HEADERS.stack, JOB_HEADERS.putId]
    assert.deepEqual(
      names.map((name) => headerOf(letter!, name)),
      [ERROR.name, ERROR.message, ERROR.stack, 'order-7'],
    )
    headerCounts.push(letter!.headers!.length)
    if (round === 0) cluster.passTime(2 * 3_600_000)
    assert.deepEqual(JSON.parse(await http('POST', '/queues/mails/redrive', {})), { redrivenCount: 1 })
  }
  assert.equal(headerCounts[2], headerCounts[1])
  cluster.passTime(2 * 3_600_000)
  const { headers } = await take('mails')
  const expected = [
    JOB_HEADERS.ttlMs,
    JOB_HEADERS.putId,
    JOB_HEADERS.redriven,
    JOB_HEADERS.originalId,
    JOB_HEADERS.onlyGroup,
  ]
  assert.deepEqual(
    headers!.map(({ key }) => key),
    expected,
  )
})

test('a redriven job reaches only the group in which it failed', TIMEOUT, async () => {
  await http('POST', '/queues/orders', 'failed')
  await take('orders')
  await failNext('orders', 'audit')
  assert.equal(await redrive('orders'), 1)
  await http('POST', '/queues/orders', 'next')
  assert.deepEqual(
    [text((await take('orders')).value), text((await take('orders', 'audit')).value)],
    ['next', 'failed'],
  )
})

test('a redriven job that is copied to another queue is delivered there', TIMEOUT, async () => {
  await http('POST', '/queues/source', 'copied')
  await failNext('source')
  await redrive('source')
  const { value, headers } = await take('source')
  await client.call(QueuesService.createQueue, { queue: 'target' })
  await client.call(QueuesService.delayJobs, { queue: 'target', jobs: [{ value: value!, headers: headers! }] })
  assert.equal(text((await take('target')).value), 'copied')
})

test('a dead letter is kept while its group does not consume the queue', TIMEOUT, async () => {
  await http('POST', '/queues/kept', 'job')
  await failNext('kept', 'leaver')
  await http('DELETE', '/groups/leaver')
  await assert.rejects(redrive('kept'), { code: 'GROUP_ID_NOT_FOUND', message: /0@0 .* leaver/ })
  assert.equal((await peek('kept.dead')).length, 1)
  await take('kept', 'leaver')
  assert.equal(await redrive('kept'), 1)
})

test(
  'the largest job is dead-lettered and redriven, whatever the size limit of the dead-letter topic',
  TIMEOUT,
  async () => {
    const limit = 2 * MIB
    await http('POST', '/topics', { name: 'files.dead', partitionCount: 1, settings: { 'max.message.bytes': '1024' } })
    await http('POST', '/topics', {
      name: 'files',
      partitionCount: 1,
      settings: { 'max.message.bytes': String(limit) },
    })
    const value = incompressible(limit - 80)
    await http('POST', '/queues/files?id=a-long-id-that-the-broker-adds', value)
    for (let round = 0; round < 2; round++) {
      assert.ok(value.equals((await failNext('files')).value!))
      if (round === 0) assert.equal(await redrive('files'), 1)
    }
    await http('PATCH', '/topics/files/settings', { set: { 'max.message.bytes': String(MIB) } })
    for (const { bootstrap } of cluster.brokers) {
      const settings = async (): Promise<string> => (await requestHttp(bootstrap, '/v1/topics/files/settings')).text
      await until(async () => !(await settings()).includes(String(limit)), 'the new limit')
    }
    await assert.rejects(redrive('files'), /the dead letter 0@\d+ cannot be redriven/)
    assert.equal((await peek('files.dead')).length, 1)
  },
)

test(
  'a redrive moves the oldest or the named dead letters, and concurrent redrives move each once',
  TIMEOUT,
  async () => {
    await createWithLetters('many', 40)
    const idOf = ({ delivery }: Job): string => `0@${delivery!.offset}`
    const letters = await peek('many.dead')
    assert.equal(await redrive('many', { ids: [idOf(letters[9]!), idOf(letters[9]!), '0@9999', '7@0'] }), 1)
    assert.equal(await redrive('many', { count: 2 }), 2)
    const counts = await Promise.all([redrive('many', { count: 20 }), redrive('many'), redrive('many')])
    assert.equal(counts[0] + counts[1] + counts[2], 37)
    const rest = [...letters.keys()].filter((n) => n !== 9)
    assert.deepEqual(
      (await peek('many')).map(({ value }) => Number(text(value))),
      [9, ...rest],
    )
    assert.equal(await redrive('many', { ids: ['unknown'] }), 0)
    await assert.rejects(redrive('many', { count: 1001 }), /count is 1001/)
    await assert.rejects(http('POST', '/queues/many/redrive', { ids: [] }), /ids is empty/)
  },
)

test('a redrive into a full queue moves what fits, and leaves the other dead letters untouched', TIMEOUT, async () => {
  await http('POST', '/topics', { name: 'bounded', partitionCount: 1, settings: { 'queue.max.records': '2' } })
  await http('POST', '/topics', { name: 'bounded.dead', partitionCount: 1 })
  await createWithLetters('bounded', 3)
  assert.equal(await redrive('bounded'), 2)
  await assert.rejects(redrive('bounded'), /queue\.max\.records/)
  const left = (await peek('bounded.dead')).map(({ value, delivery }) => [text(value), delivery!.attempt])
  assert.deepEqual(left, [['2', 0]])
})

test(
  'a redrive that its coordinator could not finish is completed by the next one, without duplicates',
  TIMEOUT,
  async (t) => {
    await createWithLetters('moved', 5)
    const removeJobs = t.mock.method(Queue.prototype, 'removeJobs', async () => 0)
    await redrive('moved')
    removeJobs.mock.restore()
    assert.deepEqual([(await peek('moved')).length, (await peek('moved.dead')).length], [5, 5])
    const { coordinator } = await client.call(GroupsService.findCoordinator, { groupId: 'moved' })
    await cluster.brokers[coordinator!.leaderId! - 1]!.stop()
    client[Symbol.dispose]()
    client = new WireClient(cluster.brokers[coordinator!.leaderId! % 3]!.bootstrap)
    await until(async () => (await redrive('moved').catch(() => null)) !== null, 'the redrive')
    assert.deepEqual([(await peek('moved')).length, (await peek('moved.dead')).length], [5, 0])
  },
)
