/** Tests a queue's responses and stored state while the group log is slow or the dead-letter topic is full. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { readBatchHeader } from '@stratalog/proto/records'
import { ManualClock, settled, turn } from '@stratalog/test-support/manual-clock'
import type { Worker } from '../../../coordinator/queues/waiting-workers.ts'
import { MemoryLogCluster } from '../../../testing/memory-replicated-log.ts'
import { activeCoordinatorOf, openReplica, type Replica, TOPIC_ID } from '../../../testing/offsets-partition.ts'
import { encodeRecords } from '../../plain-records/record-messages.ts'
import { Queue } from '../queue.ts'
import type { QueueOptions } from '../queue-options.ts'

const RULES = {
  attemptsMax: 5,
  backoffMs: 1000,
  backoffMaxMs: 60_000,
  ttlMs: Number.POSITIVE_INFINITY,
  isKeyOrdered: false,
  hasPriorities: false,
}
const JOBS = ['a', 'b'].map((value, offset) => ({ offset, timestampMs: 1, value: Buffer.from(value) }))

const read: QueueOptions['read'] = async ({ queries, maxWaitMs }, signal) => {
  const isAtEnd = queries.every(({ offset }) => offset === JOBS.length)
  if (isAtEnd && maxWaitMs > 0) await new Promise((resolve) => signal.addEventListener('abort', resolve))
  return queries.map(({ topic, partition, offset }) => ({
    topic,
    partition,
    visibleEnd: JOBS.length,
    highWatermark: JOBS.length,
    logStartOffset: 0,
    leaderEpoch: 1,
    nextOffset: JOBS.length,
    error: null,
    records: [encodeRecords(JOBS.slice(offset ?? 0))],
  }))
}

interface OpenQueue {
  readonly cluster: MemoryLogCluster
  readonly clock: ManualClock
  readonly replica: Replica
  readonly queue: Queue
  readonly worker: Worker
}

/** Opens a queue with two jobs and a worker that has no credit. */
async function openQueue(options: Partial<QueueOptions> = {}): Promise<OpenQueue> {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  const replica = await openReplica(cluster, 1, clock, { checkpointBytesMin: 4096 })
  cluster.elect(1)
  await settled()
  const queue = await Queue.open({
    topic: { name: 'orders', topicId: TOPIC_ID, partitionCount: 1 },
    groupId: 'orders',
    read,
    clock,
    active: activeCoordinatorOf(replica.partition),
    rules: RULES,
    random: () => 0.5,
    writeDeadLetter: async () => assert.fail('no job should be dead-lettered'),
    warn: (error) => assert.fail(String(error)),
    ...options,
  })
  await queue.begin()
  const ignore = (): void => undefined
  const worker = queue.join({
    lockMs: 30_000,
    releasesOnDisconnect: true,
    deliver: ignore,
    onLost: ignore,
    onEnd: ignore,
  })
  return { cluster, clock, replica, queue, worker }
}

test('a repeated `done` is acknowledged only when the original is stored', async () => {
  const { cluster, queue, worker } = await openQueue()
  const [delivery] = await queue.take(worker, 1, 1000, new AbortController().signal)
  cluster.commitsManually = true
  const responses: string[] = []
  const done = [{ delivery: delivery!, outcome: { kind: 'done' } }] as const
  for (const name of ['first', 'again']) void queue.applyResults(done).then(() => responses.push(name))
  await settled()
  assert.deepEqual(responses, [])
  cluster.commitsManually = false
  cluster.commit()
  await settled()
  assert.deepEqual(responses, ['first', 'again'])
})

test('a batch that a long poll returns only in part is delivered whole', async () => {
  const written = Promise.withResolvers<void>()
  let endOffset = 0
  const { queue, worker } = await openQueue({
    read: async (request, signal) => {
      const { queries, maxWaitMs } = request
      if (queries[0]!.offset === JOBS.length) return await read(request, signal)
      if (maxWaitMs > 0) await written.promise
      await turn()
      const nextOffset = maxWaitMs > 0 ? 1 : endOffset
      const records = [encodeRecords(JOBS.slice(queries[0]!.offset ?? 0, nextOffset))]
      return [{ ...(await read(request, signal))[0]!, visibleEnd: endOffset, nextOffset, records }]
    },
  })
  const taking = queue.take(worker, 10, 1000, new AbortController().signal)
  await settled()
  endOffset = JOBS.length
  written.resolve()
  assert.equal((await taking).length, JOBS.length)
})

// rabbitmq-server#3776
test('the log does not grow while a job is released again and again', async () => {
  const rules = { ...RULES, attemptsMax: Number.POSITIVE_INFINITY }
  const { cluster, clock, replica, queue, worker } = await openQueue({ rules })
  const { signal } = new AbortController()
  const keptBytes = (): number => {
    const kept = cluster.batches.filter((batch) => readBatchHeader(batch, 0).baseOffset >= replica.log.localStartOffset)
    return kept.reduce((sum, { length }) => sum + length, 0)
  }
  let most = 0
  for (let count = 1; count <= 300; count++) {
    const [delivery] = await queue.take(worker, 1, 1000, signal)
    assert.equal(delivery?.attempt, count)
    await queue.applyResults([{ delivery, outcome: { kind: 'retry', delayMs: 0 } }])
    await clock.advance(10, turn)
    most = Math.max(most, keptBytes())
  }
  assert.ok(most < 20_000, `${most} bytes are kept`)
})

// rabbitmq-server#8495
test('a job waits while the dead-letter topic is full, without blocking other jobs', async () => {
  const deadLettered: string[] = []
  const warnings: string[] = []
  let isFull = true
  const { clock, queue, worker } = await openQueue({
    writeDeadLetter: async (_, { value }) => {
      if (isFull) throw new StratalogError('QUEUE_FULL')
      deadLettered.push(String(value))
    },
    warn: (_, text) => warnings.push(text),
  })
  const { signal } = new AbortController()
  const [bad] = await queue.take(worker, 1, 1000, signal)
  await queue.applyResults([{ delivery: bad!, outcome: { kind: 'fail', reason: 'broken' } }])
  const [good] = await queue.take(worker, 1, 1000, signal)
  await queue.applyResults([{ delivery: good!, outcome: { kind: 'done' } }])
  await clock.advance(10 * 60_000, turn)
  assert.deepEqual([deadLettered, queue.firstUnfinishedOffsets()], [[], [0]])
  assert.ok(warnings.length > 0)
  isFull = false
  await clock.advance(60_000, turn)
  assert.deepEqual([deadLettered, queue.firstUnfinishedOffsets()], [['a'], [JOBS.length]])
})
