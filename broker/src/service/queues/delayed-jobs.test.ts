/**
 * Delayed jobs are enqueued on time and exactly once in situations where other queue systems delayed, lost or
 * duplicated them.
 */
import assert from 'node:assert/strict'
import { afterEach, beforeEach, test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { turn } from '@stratalog/test-support/manual-clock'
import { DelayedJobsFixture, delayedJob, QUEUE } from './test/later-jobs.ts'

const DAY_MS = 24 * 3_600_000
const LATE_MS_MAX = 1000

let later: DelayedJobsFixture
let startMs: number

beforeEach(async () => {
  later = await DelayedJobsFixture.open()
  startMs = later.clock.nowMs()
})

afterEach(() => later.close())

const passes = (byMs: number): Promise<void> => later.clock.advance(byMs, turn)

/** Jobs that are due together; their values are numbers. */
async function putLater(count: number, delayMs: number): Promise<void> {
  const jobs = Array.from({ length: count }, (_, n) => delayedJob(String(n), startMs + delayMs))
  const added = later.delayed.add(QUEUE, jobs)
  await passes(100)
  assert.equal((await added).ids.length, count)
}

function assertPut(count: number, fromMs: number): void {
  const values = new Set(later.enqueued.map(({ value }) => value))
  assert.deepEqual([later.enqueued.length, values.size], [count, count], 'each job is enqueued once')
  for (const { value, atMs } of later.enqueued) {
    const lateMs = atMs - startMs - fromMs
    assert.ok(lateMs >= 0 && lateMs <= LATE_MS_MAX, `job ${value} is ${lateMs} ms late`)
  }
}

// bullmq#1658
test('a job is enqueued on time although the group had no leader for the previous ten seconds', async () => {
  await putLater(1, 20_000)
  await passes(9000)
  later.cluster.depose()
  await passes(10_000)
  later.cluster.elect(1)
  await passes(3000)
  assertPut(1, 20_000)
})

// bullmq#2534
test('a job is enqueued on time after days of inactivity', async () => {
  await putLater(1, 40 * DAY_MS + 1000)
  later.clock.suspend(40 * DAY_MS)
  await passes(3000)
  assertPut(1, 40 * DAY_MS + 1000)
})

// beanstalkd#62
test('the time that a restart takes is not added to the delay', async () => {
  await putLater(1, 5000)
  await putLater(1, 60_000)
  later.cluster.depose()
  await passes(30_000)
  later.cluster.elect(2)
  await passes(1000)
  assert.equal(later.enqueued.length, 1)
  await passes(30_000)
  assert.ok(later.enqueued[1]!.atMs - startMs - 60_000 <= LATE_MS_MAX)
})

test('an enqueued job is not counted as delayed, even before its removal is written', async () => {
  await putLater(3, 1000)
  assert.equal(await later.delayed.count(QUEUE), 3)
  later.onEnqueue = () => {
    later.cluster.commitsManually = true
  }
  await passes(1100)
  assert.deepEqual([later.enqueued.length, await later.delayed.count(QUEUE)], [3, 0])
  later.cluster.commitsManually = false
  await passes(1000)
  assert.equal(await later.delayed.count(QUEUE), 0)
})

// rocketmq#10668
test('jobs are enqueued once if the log of a new coordinator lacks the last steps of the previous one', async () => {
  await putLater(20, 1000)
  later.cluster.commitsManually = true
  await passes(2000)
  later.cluster.elect(2, 'lost')
  later.cluster.commitsManually = false
  await passes(1000)
  assertPut(20, 2100)
})

// rocketmq#7927
test('jobs are enqueued once if the partition of the queue was unreachable for a minute', async () => {
  await putLater(20, 1000)
  let isFirst = true
  later.nextFault = () => {
    // The first batch is written, but the response is lost.
    const fault = { error: new StratalogError('BROKER_NOT_AVAILABLE'), isWritten: isFirst }
    isFirst = false
    return fault
  }
  await passes(30_000)
  later.cluster.elect(3)
  await passes(30_000)
  later.nextFault = () => null
  await passes(2000)
  assertPut(20, 1000)
  assert.equal(await later.delayed.count(QUEUE), 0)
})

// pulsar#22716, pulsar#20099
test('a thousand jobs that are due together are enqueued once and not early while the coordinator changes', async () => {
  await putLater(1000, 2000)
  for (let term = 0; later.clock.nowMs() < startMs + 4000; term++) {
    later.cluster.elect(1 + (term % 3), term % 2 === 0 ? 'kept' : 'lost')
    await passes(130)
  }
  await passes(1000)
  assert.equal(later.enqueued.length, 1000)
  assertPut(1000, 2000)
})
