/** Tests queue clients that exceed a byte-rate quota, on a manual clock. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { BackupService, ProduceService, QueuesService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import type { QuotaKey } from '../../security/quota-check.ts'
import { startServedCore } from '../../testing/served-core.ts'

/** Bytes per second; ten seconds' worth is free. */
const LIMIT = 1000
/** The second job exceeds the free allowance by a little more than two seconds. */
const JOB = { value: Buffer.alloc(6000) }
const QUEUE = { queue: 'jobs' }
const TIMEOUT = { timeout: 120_000 }

async function start(t: TestContext, key: QuotaKey, jobCount: number) {
  const { clock, core, connectGrpc } = await startServedCore(t)
  await core.createTopic('jobs')
  await core.controller.changeSecurity([{ type: 'quota-set', entity: { clientId: 'noisy' }, key, value: LIMIT }])
  const other = connectGrpc('other')
  if (jobCount > 0)
    await other.call(ProduceService.produceRecords, { topic: 'jobs', records: Array(jobCount).fill(JOB) })
  await other.call(QueuesService.describeQueue, QUEUE)
  return { clock, other, noisy: connectGrpc('noisy') }
}

test('a worker over its quota gets jobs at that rate, and other workers get the rest', TIMEOUT, async (t) => {
  const { clock, noisy, other } = await start(t, 'consumer_byte_rate', 10)
  const stream = noisy.stream(QueuesService.work)
  const jobCount = (): number => stream.received.flatMap(({ jobs }) => jobs).length
  stream.send({ start: QUEUE, want: 10 })
  await until(() => jobCount() > 0, 'the first jobs')
  assert.equal(jobCount(), 2)
  await clock.advance(3000)
  await until(() => jobCount() > 2, 'the next job')
  const { jobs } = await other.call(QueuesService.takeJobs, { start: QUEUE, count: 10, waitMs: 1000 })
  assert.deepEqual([jobCount(), jobs.length], [3, 7])
})

test('a take on a stream waits beyond waitMs while the worker is over its quota', TIMEOUT, async (t) => {
  const { clock, noisy } = await start(t, 'consumer_byte_rate', 3)
  const stream = noisy.stream(QueuesService.work)
  const taken = (id: number) => stream.next((message) => message.taken.find((each) => each.id === id), `take ${id}`)
  stream.send({ start: QUEUE, takes: [{ id: 1, count: 3, waitMs: 1000 }] })
  assert.equal((await taken(1)).jobs!.length, 2)
  stream.send({ takes: [{ id: 2, count: 3, waitMs: 100 }], stop: true })
  await stream.next(({ idle }) => idle, 'the receipt of the take')
  await clock.advance(3000)
  assert.equal((await taken(2)).jobs!.length, 1)
})

for (const method of ['takeJobs', 'peekJobs'] as const) {
  test(`${method} returns about ten seconds' worth of jobs`, TIMEOUT, async (t) => {
    const { noisy } = await start(t, 'consumer_byte_rate', 10)
    const response =
      method === 'takeJobs'
        ? noisy.call(QueuesService.takeJobs, { start: QUEUE, count: 10, waitMs: 1000 })
        : noisy.call(QueuesService.peekJobs, QUEUE)
    assert.equal((await response).jobs.length, 2)
  })
}

test('a delayed job is rejected and not stored if the quota would delay it too long', TIMEOUT, async (t) => {
  const { noisy, other } = await start(t, 'producer_byte_rate', 0)
  const request = { ...QUEUE, jobs: [{ value: Buffer.alloc(100 * LIMIT), delayMs: 3_600_000 }] }
  await noisy.call(QueuesService.delayJobs, request)
  assert.equal((await noisy.failure(QueuesService.delayJobs, request)).code, 'THROTTLING_QUOTA_EXCEEDED')
  assert.equal((await other.call(QueuesService.describeQueue, QUEUE)).scheduled, 1)
})

test('a schedule omits runs to stay within the quota of its owner', TIMEOUT, async (t) => {
  const { clock, noisy, other } = await start(t, 'producer_byte_rate', 0)
  const startMs = clock.nowMs()
  await noisy.call(QueuesService.delayJobs, { ...QUEUE, jobs: [{ ...JOB, atMs: startMs + 1000, everyMs: 1000 }] })
  const nextRunMs = async (): Promise<number> =>
    (await other.call(BackupService.exportDelayedJobs, QUEUE)).jobs[0]!.dueMs!
  const runs: number[] = []
  while (runs.length < 4) {
    const dueMs = await nextRunMs()
    runs.push(dueMs)
    await clock.advance(dueMs - clock.nowMs() + 100)
    await until(async () => (await nextRunMs()) > dueMs, 'the run')
  }
  assert.equal(runs[3]! - runs[2]!, (1000 * JOB.value.length) / LIMIT)
})
