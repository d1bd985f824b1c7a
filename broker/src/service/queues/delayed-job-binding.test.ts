/**
 * Delayed jobs are deleted with their topic, even if release 0.2.0 stored them or no coordinator observed the deletion.
 */
import assert from 'node:assert/strict'
import { afterEach, beforeEach, test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { turn } from '@stratalog/test-support/manual-clock'
import { activeCoordinatorOf } from '../../testing/offsets-partition.ts'
import { PAGE_JOBS_MAX } from './delayed-job-backup.ts'
import { TOPIC_MARKER_ID } from './delayed-job-ids.ts'
import { DUE_MS_MAX, ID_PLACEHOLDER } from './job-times.ts'
import { DelayedJobsFixture, delayedJob, QUEUE } from './test/later-jobs.ts'

const DELAY_MS = 2000

let later: DelayedJobsFixture

beforeEach(async () => {
  later = await DelayedJobsFixture.open()
  await pass(100)
})

afterEach(() => later.close())

const pass = (ms: number): Promise<void> => later.clock.advance(ms, turn)
const leader = () => activeCoordinatorOf(later.replicas[later.cluster.leaderId! - 1]!.partition)

async function add(text: string): Promise<void> {
  const adding = later.delayed.add(QUEUE, [delayedJob(text, later.clock.nowMs() + DELAY_MS)])
  await pass(100)
  await adding
}

/** As a coordinator of release 0.2.0 does: without a marker or a sequence number. */
async function addUnmarked(text: string): Promise<void> {
  const value = { ...ID_PLACEHOLDER, isPut: false, value: Buffer.from(text) }
  const dueMs = later.clock.nowMs() + DELAY_MS
  const record = { type: 'delayed-job', groupId: QUEUE, jobId: text, dueMs, value } as const
  await leader().run(QUEUE, (shard, nowMs) => shard.queues.save(QUEUE, [record], nowMs))
}

/** Rewrites the marker as it was stored below feature level 3. */
async function addTermToMarker(): Promise<void> {
  const marker = { topicId: later.topicId, epoch: leader().epoch }
  const value = { ...ID_PLACEHOLDER, value: Buffer.from(JSON.stringify(marker)) }
  const record = { type: 'delayed-job', groupId: QUEUE, jobId: TOPIC_MARKER_ID, dueMs: DUE_MS_MAX, value } as const
  await leader().run(QUEUE, (shard, nowMs) => shard.queues.save(QUEUE, [record], nowMs))
}

async function elect(brokerId: number): Promise<void> {
  later.refreshKnownTopicId()
  later.cluster.elect(brokerId)
  await pass(200)
}

async function putValues(): Promise<string[]> {
  await pass(DELAY_MS)
  return later.enqueued.map(({ value }) => value)
}

test('nothing stays in the store when the topic is deleted', async () => {
  await add('old')
  later.deleteTopic()
  later.refreshKnownTopicId()
  await pass(200)
  assert.deepEqual(await leader().store.delayedGroups(), new Set())
  await assert.rejects(later.delayed.add(QUEUE, [delayedJob('late', 0)]), { code: 'UNKNOWN_TOPIC_OR_PARTITION' })
})

test('a batch that was in flight to a deleted topic does not reach the re-created one', async () => {
  await add('old')
  later.nextFault = () => ({ error: new StratalogError('BROKER_NOT_AVAILABLE'), isWritten: false })
  await pass(DELAY_MS)
  later.createTopic()
  later.nextFault = () => null
  const adding = later.delayed.add(QUEUE, [delayedJob('new', later.clock.nowMs())])
  assert.deepEqual(await putValues(), ['new'])
  await adding
})

test('jobs of release 0.2.0 belong to the topic of their name', async () => {
  await addUnmarked('adopted')
  await elect(2)
  assert.equal(await later.delayed.count(QUEUE), 1)
  later.createTopic()
  await elect(3)
  await add('new')
  assert.deepEqual(await putValues(), ['new'])
})

test('jobs that release 0.2.0 left behind for a deleted queue are removed', async () => {
  await addUnmarked('orphan')
  later.deleteTopic()
  await elect(2)
  later.createTopic()
  await add('new')
  assert.deepEqual(await putValues(), ['new'])
})

test('jobs that release 0.2.0 has added for a re-created topic survive the next upgrade', async () => {
  await add('old')
  await addTermToMarker()
  later.createTopic()
  later.cluster.elect(2)
  // Less than a tick, so that this term leaves the marker as it is.
  await turn()
  await addUnmarked('after the rollback')
  await elect(3)
  assert.ok((await putValues()).includes('after the rollback'))
})

test('the jobs of a retained topic are suspended across a failover, and run once it is undeleted', async () => {
  await add('kept')
  later.retainTopic()
  await elect(2)
  assert.deepEqual(await putValues(), [])
  await assert.rejects(later.delayed.add(QUEUE, [delayedJob('late', 0)]), { code: 'UNKNOWN_TOPIC_OR_PARTITION' })
  later.undeleteTopic()
  assert.deepEqual(await putValues(), ['kept'])
})

test('a batch that was written just before the deletion is not written again after the undeletion', async () => {
  await add('once')
  later.nextFault = () => ({ error: new StratalogError('BROKER_NOT_AVAILABLE'), isWritten: true })
  await pass(DELAY_MS)
  later.retainTopic()
  later.nextFault = () => null
  await pass(DELAY_MS)
  later.undeleteTopic()
  assert.deepEqual(await putValues(), ['once'])
  assert.equal(await later.delayed.count(QUEUE), 0)
})

test('suspended jobs are removed when their topic is purged', async () => {
  await add('old')
  later.retainTopic()
  await pass(200)
  later.purgeTopic()
  assert.deepEqual(await putValues(), [])
  assert.deepEqual(await leader().store.delayedGroups(), new Set())
})

test('a new topic with the same name neither sees nor receives suspended jobs', async () => {
  await add('old')
  later.retainTopic()
  later.createTopic()
  later.refreshKnownTopicId()
  assert.deepEqual(await putValues(), [])
  assert.equal(await later.delayed.count(QUEUE), 0)
  assert.deepEqual((await later.delayed.export(QUEUE, '')).jobs, [])
  later.undeleteTopic()
  assert.deepEqual(await putValues(), ['old'])
})

test('suspended jobs outlast a delayed job for a new topic with the same name', async () => {
  await add('old')
  later.retainTopic()
  later.createTopic()
  await add('new')
  assert.equal(await later.delayed.count(QUEUE), 1)
  assert.deepEqual(await putValues(), ['new'])
  await elect(2)
  later.undeleteTopic()
  assert.deepEqual(await putValues(), ['new', 'old'])
})

test('parked jobs are removed when their topic is purged', async () => {
  await add('old')
  later.retainTopic()
  later.createTopic()
  await add('new')
  later.purgeTopic()
  assert.deepEqual(await putValues(), ['new'])
  assert.deepEqual(await leader().store.delayedGroups(), new Set([QUEUE]))
})

test('jobs follow a topic that is undeleted under another name, once, even if a response is lost', async () => {
  const values = Array.from({ length: PAGE_JOBS_MAX + 5 }, (_, index) => String(index))
  const adding = later.delayed.add(
    QUEUE,
    values.map((value) => delayedJob(value, later.clock.nowMs() + DELAY_MS)),
  )
  await pass(100)
  await adding
  later.retainTopic()
  await pass(DELAY_MS)
  later.afterImport = () => {
    later.afterImport = () => undefined
    throw new StratalogError('NETWORK_EXCEPTION')
  }
  later.undeleteTopic('renamed')
  assert.deepEqual(await putValues(), values)
  assert.deepEqual(await leader().store.delayedGroups(), new Set(['renamed']))
})
