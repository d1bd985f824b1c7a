import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { RateQuota } from './rate-quota.ts'

test('as in Kafka, the burst covers two requests of five seconds and the third waits five seconds', () => {
  const quota = new RateQuota(10_000)
  assert.deepEqual(
    [50_000, 50_000, 50_000].map((bytes) => quota.spend(bytes, 0)),
    [0, 0, 5_000],
  )
  assert.equal(quota.waitMs(4_000), 1_000)
  assert.equal(quota.waitMs(5_000), 0)
})

test('unused quota accumulates for at most ten seconds', () => {
  const quota = new RateQuota(100)
  assert.equal(quota.spend(2_000, 0), 10_000)
  assert.equal(quota.isUnused(19_000), false)
  assert.equal(quota.isUnused(20_000), true)
  assert.equal(quota.spend(1_000, 60_000), 0)
  assert.equal(quota.spend(100, 60_000), 1_000)
})

test('a new limit applies immediately, also to existing debt', () => {
  const quota = new RateQuota(100)
  assert.equal(quota.spend(2_000, 0), 10_000)
  quota.limitPerSecond = 1_000
  assert.equal(quota.waitMs(0), 1_000)
})

test('clients that honor the throttle time get exactly their quota, for any request sizes', () => {
  const limit = 10_000
  const sizes = fc.array(fc.integer({ min: 1_000, max: 200_000 }), { minLength: 1, maxLength: 10 })
  fc.assert(
    fc.property(fc.array(sizes, { minLength: 1, maxLength: 5 }), (connections) => {
      const quota = new RateQuota(limit)
      // Each connection cycles through its request sizes and waits for the throttle time after each.
      const turns = connections.map((sizesOfOne) => ({ sizesOfOne, next: 0, dueMs: 0 }))
      const endMs = 300_000
      let sent = 0
      for (;;) {
        const turn = turns.reduce((first, other) => (other.dueMs < first.dueMs ? other : first))
        if (turn.dueMs >= endMs) break
        const size = turn.sizesOfOne[turn.next++ % turn.sizesOfOne.length]!
        sent += size
        turn.dueMs += quota.spend(size, turn.dueMs) + 1
      }
      const allowed = limit * (endMs / 1000 + 10)
      // The last request of each connection was admitted before it was paid for.
      const underWay = 200_000 * connections.length
      assert.ok(sent >= allowed - underWay && sent <= allowed + underWay, `${sent} of ${allowed}`)
    }),
  )
})
