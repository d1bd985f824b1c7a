/** Tests job delivery in situations where other queue systems have stalled or delivered too much. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Outcome } from './queue-types.ts'
import { LOCK_MS, OneQueue } from './test/one-queue.ts'

const offsetsOf = (jobs: readonly { readonly offset: number }[]): number[] => jobs.map(({ offset }) => offset)

// rabbitmq-server#17317
test('the next exclusive worker takes over when a lock of the first expires, and the first waits again', () => {
  const queue = new OneQueue()
  const first = queue.join(1, { isExclusive: true })
  const second = queue.join(1, { isExclusive: true })
  queue.put(1)
  assert.deepEqual([offsetsOf(first.jobs), offsetsOf(second.jobs)], [[0], []])
  queue.advance(LOCK_MS)
  assert.deepEqual([offsetsOf(first.lost), offsetsOf(second.jobs)], [[0], [0]])
  queue.dispatch.grantCredit(first.worker, 1)
  queue.advance(LOCK_MS)
  assert.deepEqual(offsetsOf(first.jobs), [0, 0])
  assert.equal(queue.reportOutcome(first.jobs[1]!), null)
})

// bullmq#3183, bull#308
test('a result after lock expiry counts only while no other worker has the job', () => {
  const queue = new OneQueue()
  const blocked = queue.join(1)
  const other = queue.join(1)
  queue.put(1)
  queue.advance(LOCK_MS)
  assert.equal(other.jobs[0]?.attempt, 2)
  for (const outcome of [{ kind: 'done' }, { kind: 'fail', reason: 'stalled' }] as const) {
    assert.equal(queue.reportOutcome(blocked.jobs[0]!, outcome), 'LOCK_LOST')
  }
  assert.equal(queue.reportOutcome(other.jobs[0]!), null)
  assert.deepEqual([queue.dead, queue.ledger.openCount], [[], 0])
})

// pulsar#21199, pulsar#21656
test('keys progress while one worker holds a job and others connect and disconnect', () => {
  const queue = new OneQueue({ isKeyOrdered: true })
  const slow = queue.join(1)
  queue.put(1, 'slow')
  assert.equal(slow.jobs.length, 1)
  const done: number[] = []
  for (let round = 0; round < 50; round++) {
    for (const key of ['slow', 'a', 'b', 'c']) queue.put(1, key)
    const [left, stays] = [queue.join(2), queue.join(2)]
    queue.leave(left)
    for (let job = stays.jobs.shift(); job !== undefined; job = stays.jobs.shift()) {
      assert.equal(queue.reportOutcome(job), null)
      done.push(job.offset)
      queue.dispatch.grantCredit(stays.worker, 1)
      queue.run()
    }
    queue.leave(stays)
  }
  assert.equal(done.length, 150)
  queue.reportOutcome(slow.jobs[0]!)
  assert.deepEqual(offsetsOf(queue.join(60).jobs), [1])
})

// nats-server#3361
test('a job whose last attempt has failed is not redelivered by the next coordinator', () => {
  const queue = new OneQueue({ attemptsMax: 2 })
  queue.put(1)
  for (let attempt = 1; attempt <= 2; attempt++) {
    const { jobs } = queue.join(1)
    assert.equal(jobs[0]?.attempt, attempt)
    queue.reportOutcome(jobs[0]!, { kind: 'retry', delayMs: 0 })
  }
  queue.failOver()
  assert.deepEqual(queue.join(1).jobs, [])
  assert.deepEqual(offsetsOf(queue.dead.map(({ delivery }) => delivery)), [0])
})

// nats-server#7680, nats-server#4736
test('at the open-job limit, each finished job admits a new one, also after a failover', () => {
  const queue = new OneQueue()
  queue.put(10_010)
  const full = queue.join(20_000)
  assert.equal(full.jobs.length, 10_000)
  const next = queue.join(5)
  assert.deepEqual(next.jobs, [])
  for (const job of full.jobs.slice(0, 3)) queue.reportOutcome(job)
  assert.equal(full.jobs.length + next.jobs.length, 10_003)
  queue.reportOutcome(full.jobs.at(-1)!, { kind: 'retry', delayMs: 0 })
  queue.failOver()
  assert.equal(queue.join(20_000).jobs.length, 10_000)
})

// redis#9745
test('jobs of a disconnected worker are redelivered immediately, or when their locks expire', () => {
  const queue = new OneQueue()
  queue.put(4)
  queue.leave(queue.join(2))
  queue.leave(queue.join(2, { releasesOnDisconnect: false }))
  const { jobs } = queue.join(4)
  assert.deepEqual(offsetsOf(jobs), [2, 3])
  queue.advance(LOCK_MS - 1)
  assert.equal(jobs.length, 2)
  queue.advance(1)
  for (const job of jobs.slice(0, 2)) queue.reportOutcome(job)
  // They were lost together twice, so each is delivered alone.
  assert.deepEqual(offsetsOf(jobs), [2, 3, 0])
  queue.reportOutcome(jobs[2]!)
  assert.deepEqual(offsetsOf(jobs), [2, 3, 0, 1])
})

// redis#13314
test('a job that is deleted while a worker has it leaves nothing behind', () => {
  const queue = new OneQueue()
  queue.put(3)
  const { jobs } = queue.join(3)
  queue.dispatch.skipTo(0, 2)
  queue.run()
  assert.deepEqual([queue.ledger.openCount, queue.dispatch.takenCount], [1, 1])
  assert.deepEqual(
    jobs.map((job) => queue.reportOutcome(job)),
    [null, null, null],
  )
  assert.deepEqual([queue.ledger.openCount, queue.dispatch.takenCount], [0, 0])
})

// Amazon SQS looks 120,000 messages ahead.
test('a long backlog of one key does not hide the jobs of others', () => {
  const queue = new OneQueue({ isKeyOrdered: true })
  queue.put(130_000, 'long')
  queue.put(1, 'other')
  assert.deepEqual(offsetsOf(queue.join(2).jobs), [0, 130_000])
})

test('one slow worker among ten does not block the others', () => {
  const queue = new OneQueue()
  const workers = Array.from({ length: 10 }, () => queue.join(10))
  queue.put(1)
  queue.put(99)
  const counts = workers.map(({ jobs }) => jobs.length)
  assert.ok(Math.max(...counts) - Math.min(...counts) <= 1, counts.join())
})

test('a job is not redelivered while its transaction may commit, and then its outcome takes effect', () => {
  const queue = new OneQueue()
  queue.put(5)
  const first = queue.join(5)
  const [committed, kept, retried, failed, lapsed] = first.jobs
  const stage = (producerEpoch: number): Outcome => ({ kind: 'stage', transaction: { producerId: 7, producerEpoch } })
  for (const job of first.jobs) assert.equal(queue.reportOutcome(job, stage(job === committed ? 0 : 1)), null)
  assert.equal(queue.reportOutcome(kept!, stage(2)), 'CONCURRENT_TRANSACTIONS')
  queue.dispatch.endStaged(7, 1, 'commit')
  assert.equal(queue.ledger.openCount, 4)
  const second = queue.join(4)
  assert.equal(queue.reportOutcome(retried!, { kind: 'retry', delayMs: LOCK_MS + 1 }), null)
  assert.equal(queue.reportOutcome(failed!, { kind: 'fail', reason: 'no paper' }), null)
  queue.advance(LOCK_MS / 2)
  assert.equal(queue.reportOutcome(kept!, { kind: 'extend' }), null)
  queue.advance(LOCK_MS / 2)
  assert.deepEqual(offsetsOf(first.lost), [lapsed!.offset])
  assert.equal(queue.reportOutcome(lapsed!, { kind: 'extend' }), 'LOCK_LOST')
  assert.deepEqual([second.jobs, queue.dead], [[], []])
  const abandoned = queue.dispatch.staged.takeAbandoned().map(({ producerEpoch }) => producerEpoch)
  assert.deepEqual(abandoned, [1, 1, 1])
  queue.dispatch.endStaged(7, 2, 'abort')
  queue.run()
  assert.deepEqual([offsetsOf(second.jobs), queue.dead[0]?.reason], [[lapsed!.offset], 'no paper'])
  queue.advance(1)
  assert.deepEqual(offsetsOf(second.jobs), [lapsed!.offset, retried!.offset])
  assert.equal(queue.reportOutcome(kept!), null)
})
