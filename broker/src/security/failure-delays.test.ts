import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FailureDelays } from './failure-delays.ts'

test('an address that fails often waits longer, and others do not', () => {
  const delays = new FailureDelays(100)
  const rare = Array.from({ length: 50 }, (_, index) => delays.recordFailure('10.0.0.1', index * 100))
  assert.deepEqual(new Set(rare), new Set([100]))
  const flood = Array.from({ length: 100 }, () => delays.recordFailure('10.0.0.2', 5_000))
  assert.deepEqual(flood.slice(0, 12), [...Array(10).fill(100), 200, 300])
  assert.equal(flood.at(-1), 5_100)
  assert.equal(delays.recordFailure('10.0.0.1', 5_000), 100)
  assert.equal(delays.recordFailure('10.0.0.2', 12_000), 100)
})
