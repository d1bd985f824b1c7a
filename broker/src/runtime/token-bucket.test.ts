import assert from 'node:assert/strict'
import { test } from 'node:test'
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
