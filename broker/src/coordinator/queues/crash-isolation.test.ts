/** Which deliveries count as attempts, and which job becomes a dead letter when a job crashes its worker. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ISOLATION_MS_MAX } from './crash-isolation.ts'
import type { Delivery } from './queue-types.ts'
import { LOCK_MS, OneQueue } from './test/one-queue.ts'

const POISON = 2
const offsetsOf = (jobs: readonly { readonly offset: number }[]): number[] => jobs.map(({ offset }) => offset)

/**
 * Starts workers until all jobs are finished. A worker crashes as soon as it holds the poison job.
 * @returns how many crashed.
 */
function workThrough(queue: OneQueue, crash: (leave: () => void) => void): number {
  for (let crashCount = 0; crashCount < 10; crashCount++) {
    const worker = queue.join(100)
    while (worker.jobs.length > 0 && !offsetsOf(worker.jobs).includes(POISON)) queue.reportOutcome(worker.jobs.shift()!)
    if (worker.jobs.length === 0) return crashCount
    crash(() => queue.leave(worker))
  }
  return assert.fail('the poison job is never dead-lettered')
}

for (const attemptsMax of [1, 2, 3, 5]) {
  for (const persistsDeliveryState of [false, true]) {
    const victim = persistsDeliveryState ? 'the broker' : 'its worker'
    test(`with ${attemptsMax} attempts, only the job that crashes ${victim} is dead-lettered`, () => {
      const queue = new OneQueue({ attemptsMax }, { persistsDeliveryState })
      queue.put(6)
      const crashCount = workThrough(queue, (leave) => (persistsDeliveryState ? queue.failOver() : leave()))
      assert.equal(crashCount, Math.max(2, attemptsMax))
      const dead = queue.dead.map(({ delivery }) => [delivery.offset, delivery.attempt])
      assert.deepEqual([dead, queue.ledger.openCount], [[[POISON, attemptsMax]], 1])
    })
  }
}

test('a job that was the only one in flight when the broker crashed has used its attempt', () => {
  const queue = new OneQueue({ attemptsMax: 1 }, { persistsDeliveryState: true })
  queue.put(1)
  assert.equal(queue.join(5).jobs.length, 1)
  queue.failOver()
  assert.deepEqual([queue.join(5).jobs, queue.dead[0]?.reason], [[], 'the broker stopped while a worker held the job'])
})

test('prefetched jobs of a lost worker use no attempt', () => {
  const queue = new OneQueue()
  const lost = queue.join(1)
  queue.dispatch.grantCredit(lost.worker, 0, 2)
  queue.put(3)
  queue.leave(lost)
  assert.deepEqual(
    queue.join(3).jobs.map(({ countedAttempts }) => countedAttempts),
    [2, 1, 1],
  )
})

test('a delivery that is cancelled before it is saved is not sent and uses no attempt', () => {
  const queue = new OneQueue({ attemptsMax: 1 }, { persistsDeliveryState: true })
  queue.put(1)
  const received: Delivery[] = []
  const claim = queue.dispatch.take(queue.join(0).worker, 1, (deliveries) => received.push(...deliveries))
  queue.dispatch.run(queue.nowMs)
  assert.ok(queue.dispatch.hasUnsent(claim))
  queue.dispatch.withdraw(claim)
  assert.deepEqual([queue.join(1).jobs[0]?.countedAttempts, received], [1, []])
})

test('isolating a suspected poison job withholds other jobs from a busy worker only for a limited time', () => {
  const queue = new OneQueue({ attemptsMax: 1 })
  queue.put(3)
  const busy = queue.join(1, { lockMs: 10 * ISOLATION_MS_MAX })
  queue.leave(queue.join(2))
  queue.dispatch.grantCredit(busy.worker, 5)
  queue.put(1)
  assert.deepEqual([offsetsOf(busy.jobs), queue.dispatch.nextDeadlineMs], [[0], ISOLATION_MS_MAX])
  queue.advance(ISOLATION_MS_MAX)
  assert.deepEqual(offsetsOf(busy.jobs), [0, 1])
  queue.advance(ISOLATION_MS_MAX)
  assert.deepEqual(offsetsOf(busy.jobs), [0, 1, 3])
})

test('if a worker may hold other jobs, an expired lock dead-letters only after an isolated delivery', () => {
  const queue = new OneQueue({ attemptsMax: 1 })
  queue.put(1)
  for (const deadCount of [0, 1]) {
    const taker = queue.join(1, { releasesOnDisconnect: false, mayShareProcess: true })
    queue.leave(taker)
    queue.advance(LOCK_MS)
    assert.deepEqual([taker.jobs.length, queue.dead.length], [1, deadCount])
  }
})
