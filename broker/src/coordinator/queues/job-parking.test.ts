/** Many jobs that await a retry neither stop the queue nor fill the memory. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ByteBudget } from '../../runtime/byte-budget.ts'
import { JobBudget } from './job-budget.ts'
import { OneQueue } from './test/one-queue.ts'

const HOUR_MS = 3_600_000

/** Returns the offsets of the jobs that have failed. */
function failAll(queue: OneQueue): number[] {
  const offsets: number[] = []
  for (;;) {
    const worker = queue.join(1000)
    for (const delivery of worker.jobs) {
      queue.dispatch.applyResult({ delivery, outcome: { kind: 'retry', delayMs: HOUR_MS } }, queue.nowMs)
      offsets.push(delivery.offset)
    }
    queue.leave(worker)
    if (worker.jobs.length === 0) return offsets
  }
}

for (const failsOver of [false, true]) {
  test(`25,000 jobs await a retry, and each returns once${failsOver ? ' after a failover' : ''}`, () => {
    const queue = new OneQueue()
    queue.advance(HOUR_MS)
    queue.put(25_000)
    const offsets = failAll(queue)
    assert.equal(offsets.length, 25_000)
    assert.equal(queue.ledger.firstOpenOffset, 0)
    if (failsOver) queue.failOver()
    queue.advance(HOUR_MS - 1)
    assert.deepEqual(failAll(queue), [])
    queue.advance(1)
    assert.deepEqual(
      failAll(queue).sort((a, b) => a - b),
      offsets,
    )
    queue.dispatch.checkInvariants()
  })
}

test('jobs that expire before their retry hold up no others, and expire on time', () => {
  const queue = new OneQueue({ ttlMs: HOUR_MS / 2 })
  queue.advance(HOUR_MS)
  queue.put(12_000)
  assert.equal(failAll(queue).length, 12_000)
  queue.advance(HOUR_MS / 2 - 5000)
  assert.equal(queue.dead.length, 0)
  queue.advance(6000)
  assert.ok(queue.dead.length > 0)
  assert.equal(queue.ledger.parked.count, 0)
})

test('a parked job can be removed, and the budgets are released', () => {
  const budgets = { tracked: new ByteBudget(1), parked: new ByteBudget(1e6) }
  const budget = new JobBudget(budgets)
  const queue = new OneQueue({}, { budget })
  queue.advance(HOUR_MS)
  queue.put(3000)
  assert.equal(failAll(queue).length, 3000)
  assert.ok(queue.ledger.parked.find(7))
  assert.equal(queue.dispatch.removeJob({ partition: 0, offset: 7 }), true)
  queue.advance(HOUR_MS)
  assert.equal(failAll(queue).length, 2999)
  budget.close()
  assert.equal(budgets.tracked.isExhausted, false)
})

test('large jobs that are due at once are loaded a few at a time', () => {
  const queue = new OneQueue()
  queue.advance(HOUR_MS)
  queue.put(200, 'x'.repeat(1024 * 1024))
  assert.equal(failAll(queue).length, 200)
  queue.advance(HOUR_MS)
  const loaded = [...queue.ledger.openJobs()].filter(({ offset }) => queue.dispatch.contentOf({ partition: 0, offset }))
  assert.ok(loaded.length <= 16, `${loaded.length} contents are in memory`)
  assert.equal(new Set(failAll(queue)).size, 200)
})
