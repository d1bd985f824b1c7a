/**
 * Queues on topics that existed first, options that differ from an existing queue's, and workers that start before the
 * first job.
 */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { AdminService, GroupsService, QueuesService } from '@stratalog/proto'
import type { JobList, PutAnswer, QueueState } from '@stratalog/proto/http-api'
import { until } from '@stratalog/test-support'
import { FEATURE_LEVEL_MAX } from '../../config/feature-levels.ts'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { callAndValidate } from '../../testing/described-api.ts'
import { startTestBroker, type TestBroker } from '../../testing/index.ts'

const TIMEOUT = { timeout: 60_000 }
const DAY_MS = 86_400_000
const MEBIBYTE = 1024 * 1024
const SEGMENT = { 'segment.bytes': String(MEBIBYTE) }
/** Each such job has a segment of its own. */
const LARGE = 'x'.repeat(0.6 * MEBIBYTE)

let broker: TestBroker
let client: WireClient
before(async () => {
  broker = await startTestBroker({ settings: { 'retention.check.ms': 100, 'log.cleaner.backoff.ms': 100 } })
  client = new WireClient(broker.bootstrap)
}, TIMEOUT)
after(async () => {
  client?.[Symbol.dispose]()
  await broker?.close()
})

async function http<Response>(method: string, path: string, body?: unknown): Promise<Response> {
  const response = await callAndValidate(broker.bootstrap, `/v1/${path}`, {
    method,
    ...(body !== undefined && { body }),
  })
  assert.ok(response.status < 300, `${method} ${path}: ${response.text.slice(0, 500)}`)
  return response.json as Response
}

async function createTopic(name: string, configs: Record<string, string> = {}, partitionCount = 1): Promise<void> {
  await client.call(AdminService.createTopic, { name, configs, partitionCount })
}

async function take(queue: string, group = queue, count = 1): Promise<JobList['jobs']> {
  return (await http<JobList>('POST', `queues/${queue}/take?group=${group}&count=${count}&waitMs=20000`)).jobs
}

async function finishNext(queue: string, group = queue): Promise<string> {
  const [job] = await take(queue, group)
  await http('DELETE', `queues/${queue}/jobs/${job!.job}?group=${group}`)
  return job!.id
}

async function put(queue: string, value: string, query = ''): Promise<string> {
  return (await http<PutAnswer>('POST', `queues/${queue}${query}`, value)).id
}

/** The positions of the records that an ordinary consumer can read. */
async function stored(topic: string): Promise<string[]> {
  const ids: string[] = []
  for (let from = 'earliest'; ;) {
    const { records } = await http<{ records: { offset: number }[] }>(
      'GET',
      `topics/${topic}/records?partition=0&from=${from}`,
    )
    if (records.length === 0) return ids
    ids.push(...records.map(({ offset }) => `0@${offset}`))
    from = String(records.at(-1)!.offset + 1)
  }
}

/** Retention may delete records between two reads. */
async function waitForStored(topic: string, expected: readonly string[]): Promise<void> {
  const matches = async (): Promise<boolean> => String(await stored(topic).catch(() => null)) === String(expected)
  await until(matches, `${topic} to hold exactly [${expected}]`)
}

/** Resolves after a retention run that covers the topics created earlier. */
async function passRetention(witness: string): Promise<void> {
  await createTopic(witness)
  for (let run = 0; run < 2; run++) {
    await http('POST', `topics/${witness}/records`, { records: [{ value: 'expires' }] })
    broker.passTime(8 * DAY_MS)
    await waitForStored(witness, [])
  }
}

test(
  'time retention waits for the first worker and the slowest group, and still deletes finished jobs',
  TIMEOUT,
  async () => {
    await createTopic('timed', SEGMENT)
    const ids = [await put('timed', LARGE), await put('timed', LARGE), await put('timed', LARGE)]
    await passRetention('timed-witness')
    assert.deepEqual(await stored('timed'), ids)
    const [held] = await take('timed', 'slow')
    for (const id of ids) assert.equal(await finishNext('timed', 'fast'), id)
    await http('DELETE', `queues/timed/jobs/${held!.job}?group=slow`)
    await waitForStored('timed', ids.slice(1))
    await finishNext('timed', 'slow')
    await finishNext('timed', 'slow')
    await waitForStored('timed', [])
  },
)

test('size retention stops at the first unfinished job', TIMEOUT, async () => {
  await createTopic('sized', { ...SEGMENT, 'retention.bytes': '1', 'retention.ms': '-1' })
  const ids = [await put('sized', LARGE), await put('sized', LARGE), await put('sized', LARGE)]
  assert.equal(await finishNext('sized'), ids[0])
  await waitForStored('sized', ids.slice(1))
  await passRetention('sized-witness')
  assert.deepEqual(await stored('sized'), ids.slice(1))
})

test('compaction removes a replaced job only after it is finished', TIMEOUT, async () => {
  const compacted = { ...SEGMENT, 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0' }
  await createTopic('compacted', compacted)
  const ids: string[] = []
  for (let index = 0; index < 5; index++) ids.push(await put('compacted', LARGE, '?key=same'))
  assert.deepEqual([await finishNext('compacted'), await finishNext('compacted')], ids.slice(0, 2))
  await waitForStored('compacted', ids.slice(1))
})

test('finished jobs of an adopted topic stay for its consumers', TIMEOUT, async () => {
  await createTopic('events')
  const { warnings } = await client.call(QueuesService.createQueue, { queue: 'events' })
  const { entries } = await client.call(AdminService.describeTopicConfig, { name: 'events' })
  const textOfValue = (name: string): unknown => entries.find(({ key }) => key === name)?.value
  const values = ['queue.unfinished.jobs', 'queue.done.jobs', 'retention.ms'].map(textOfValue)
  assert.deepEqual([warnings, values], [[], ['keep', 'keep', String(7 * DAY_MS)]])
})

test('an explicit queue.unfinished.jobs=expire is honoured, and reported in every protocol', TIMEOUT, async () => {
  await createTopic('lossy', { 'queue.unfinished.jobs': 'expire' })
  const responses = [
    await client.call(QueuesService.createQueue, { queue: 'lossy' }),
    await http<PutAnswer>('POST', 'queues/lossy', 'job'),
    await http<JobList>('POST', 'queues/lossy/take'),
  ]
  for (const { warnings } of responses)
    assert.match(String(warnings), /^retention can delete .* explicitly set to expire$/)
  broker.passTime(8 * DAY_MS)
  await waitForStored('lossy', [])
})

test('order by key is applied to an existing queue before the response', TIMEOUT, async () => {
  const ids = [await put('accounts', 'open', '?key=ann'), await put('accounts', 'close', '?key=ann')]
  await http('GET', 'queues/accounts')
  const { created, byKey, warnings } = await client.call(QueuesService.createQueue, { queue: 'accounts', byKey: true })
  assert.deepEqual([created, byKey, warnings], [false, true, []])
  assert.deepEqual(
    (await take('accounts', 'accounts', 2)).map(({ id }) => id),
    ids.slice(0, 1),
  )
})

test('partitions and priorities are added until the first job, and reported afterwards', TIMEOUT, async () => {
  const create = (queue: string, options: object) => client.call(QueuesService.createQueue, { queue, ...options })
  await http('POST', 'queues/urgent/take')
  assert.match(await put('urgent', 'job', '?priority=high'), /^1@/)
  await create('wide', {})
  const wide = await create('wide', { partitionCount: 4 })
  assert.deepEqual([wide.partitionCount, wide.warnings, wide.featureLevel], [4, [], FEATURE_LEVEL_MAX])
  await put('used', 'job')
  for (const [queue, options, warning] of [
    ['used', { priorities: true }, /^priorities were not added .* already received jobs$/],
    ['used', { partitionCount: 2 }, /stays 1, not 2, because it has already received jobs$/],
    ['used', { replicationFactor: 3 }, /^the replication factor of queue used stays 1, not 3/],
    ['wide', { partitionCount: 2 }, /partitions cannot be removed$/],
    ['urgent', { partitionCount: 5 }, /its partitions are priorities$/],
  ] as const) {
    assert.match(String((await create(queue, options)).warnings), warning)
  }
  const used = await create('used', {})
  assert.deepEqual([used.priorities, used.partitionCount, used.warnings], [false, 1, []])
})

test(
  'a worker of any protocol may start before the first job, unless it requires an existing queue',
  TIMEOUT,
  async () => {
    const stream = client.stream(QueuesService.work)
    stream.send({ start: { queue: 'first-stream' }, want: 1 })
    const takes = [
      stream.next(({ jobs }) => jobs[0], 'a job'),
      client
        .call(QueuesService.takeJobs, { start: { queue: 'first-call' }, waitMs: 20_000 })
        .then(({ jobs }) => jobs[0]),
      take('first-http').then(([job]) => job),
    ]
    for (const queue of ['first-stream', 'first-call', 'first-http']) {
      const state = () => http<QueueState>('GET', `queues/${queue}`).catch(() => null)
      await until(async () => (await state())?.waitingWorkerCount === 1, `a worker of ${queue}`)
      await put(queue, 'job')
    }
    assert.deepEqual(
      (await Promise.all(takes)).map((job) => String(job?.value)),
      ['job', 'job', 'job'],
    )
    const start = { queue: 'absent', existingOnly: true }
    await assert.rejects(client.call(QueuesService.takeJobs, { start }), { code: 'UNKNOWN_TOPIC_OR_PARTITION' })
  },
)

test('read-only requests create and configure nothing', TIMEOUT, async () => {
  await createTopic('observed')
  await http('POST', 'topics/observed/records', { records: [{ value: 'record' }] })
  for (const path of ['', '/jobs']) {
    assert.equal((await callAndValidate(broker.bootstrap, `/v1/queues/unknown${path}`)).status, 404)
    await http('GET', `queues/observed${path}`)
  }
  const { groups } = await client.call(GroupsService.listGroups, {})
  assert.deepEqual(
    groups.filter(({ groupId }) => /^(observed|unknown)/.test(groupId!)),
    [],
  )
  assert.equal((await callAndValidate(broker.bootstrap, '/v1/topics/unknown')).status, 404)
  const { entries } = await client.call(AdminService.describeTopicConfig, { name: 'observed' })
  assert.equal(entries.find(({ key }) => key === 'queue.unfinished.jobs')?.value, 'expire')
})

test('a new queue does not inherit broker defaults that delete jobs', TIMEOUT, async () => {
  const settings = { 'topic.defaults.retention.bytes': 1, 'topic.defaults.cleanup.policy': 'compact' }
  await using other = await startTestBroker({ settings })
  using otherClient = new WireClient(other.bootstrap)
  await otherClient.call(QueuesService.createQueue, { queue: 'jobs' })
  const { entries } = await otherClient.call(AdminService.describeTopicConfig, { name: 'jobs' })
  const values = ['retention.bytes', 'cleanup.policy'].map((name) => entries.find(({ key }) => key === name)?.value)
  assert.deepEqual(values, ['-1', 'delete'])
})
