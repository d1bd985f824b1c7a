import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { TokenBucket } from './token-bucket.ts'

test('an overdraft delays later callers, so the average rate is maintained', () => {
  let nowMs = 0
  const rate = new TokenBucket({ nowMs: () => nowMs }, 1_000)
  assert.equal(rate.delayMs, 0)
  rate.spend(1_100)
  assert.equal(rate.delayMs, 1_000, 'the initial burst covers the first 100 bytes')
  nowMs += 999
  assert.equal(rate.delayMs, 1)
  nowMs += 2
  assert.equal(rate.delayMs, 0)
})

test('idle time allows only a short burst, and setting the clock back removes no tokens', () => {
  let nowMs = 1e6
  const rate = new TokenBucket({ nowMs: () => nowMs }, 1_000)
  nowMs += 1e6
  rate.spend(600)
  assert.equal(rate.delayMs, 500)
  nowMs -= 1e6
  assert.equal(rate.delayMs, 500)
  nowMs += 501
  assert.equal(rate.delayMs, 0)
})

test('without a limit there is no delay', () => {
  const rate = new TokenBucket({ nowMs: () => 0 }, 0)
  rate.spend(1e15)
  assert.equal(rate.delayMs, 0)
})

/** A bucket with the burst of a client quota, whose methods set the time. */
function quotaOf(rate: number) {
  let nowMs = 0
  const bucket = new TokenBucket({ nowMs: () => nowMs }, rate, 10_000)
  const at = (atMs: number): TokenBucket => {
    nowMs = atMs
    return bucket
  }
  const spend = (count: number, atMs: number): number => {
    at(atMs).spend(count)
    return bucket.overdraftMs
  }
  return { at, spend }
}

test('as in Kafka, the burst covers two requests of five seconds and the third waits five seconds', () => {
  const quota = quotaOf(10_000)
  assert.deepEqual(
    [50_000, 50_000, 50_000].map((bytes) => quota.spend(bytes, 0)),
    [0, 0, 5_000],
  )
  assert.equal(quota.at(4_000).overdraftMs, 1_000)
  assert.equal(quota.at(5_000).overdraftMs, 0)
})

test('unused quota accumulates for at most ten seconds', () => {
  const quota = quotaOf(100)
  assert.equal(quota.spend(2_000, 0), 10_000)
  assert.equal(quota.at(19_000).isFull, false)
  assert.equal(quota.at(20_000).isFull, true)
  assert.equal(quota.spend(1_000, 60_000), 0)
  assert.equal(quota.spend(100, 60_000), 1_000)
})

test('a new limit applies immediately, also to existing debt', () => {
  const quota = quotaOf(100)
  assert.equal(quota.spend(2_000, 0), 10_000)
  quota.at(0).rate = 1_000
  assert.equal(quota.at(0).overdraftMs, 1_000)
})

test('clients that honor the throttle time get exactly their quota, for any request sizes', async () => {
  const limit = 10_000
  const sizes = fc.array(fc.integer({ min: 1_000, max: 200_000 }), { minLength: 1, maxLength: 10 })
  await fc.assert(
    fc.property(fc.array(sizes, { minLength: 1, maxLength: 5 }), (connections) => {
      const quota = quotaOf(limit)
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
