/** The rate limiter: its bound in every interval, its precision and its memory. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { RateLimiter } from './rate-limiter.ts'

test('no period has more than max deliveries, and none waits more than 0.1 % of a period too long', async () => {
  const limit = fc.record({ max: fc.integer({ min: 1, max: 8 }), periodMs: fc.constantFrom(1, 50, 1000, 20_000) })
  const gaps = fc.array(fc.oneof(fc.nat(3), fc.nat(30), fc.nat(3000)), { maxLength: 80, size: 'max' })
  await fc.assert(
    fc.property(limit, gaps, ({ max, periodMs }, gapsMs) => {
      const limiter = new RateLimiter({ max, periodMs })
      const times: number[] = []
      for (const gapMs of gapsMs) {
        const wantedMs = (times.at(-1) ?? 0) + gapMs
        const exactMs = Math.max(wantedMs, (times.at(-max) ?? Number.NEGATIVE_INFINITY) + periodMs)
        const allowedMs = limiter.nextAllowedMs(wantedMs)
        assert.ok(allowedMs >= exactMs && allowedMs <= exactMs + periodMs / 1000, `${allowedMs}, not ${exactMs}`)
        assert.equal(limiter.nextAllowedMs(allowedMs), allowedMs)
        limiter.recordDelivery(allowedMs)
        times.push(allowedMs)
      }
    }),
  )
})

test('memory does not grow with the limit', () => {
  const limiter = new RateLimiter({ max: 1_000_000_000, periodMs: 60_000 })
  for (let nowMs = 0; nowMs < 200_000; nowMs++) limiter.recordDelivery(nowMs)
  assert.ok(limiter.size <= 1001, `${limiter.size} entries`)
})

test('earlier deliveries count against a lowered limit until their period is over', () => {
  const limiter = new RateLimiter({ max: 5, periodMs: 1000 })
  for (const nowMs of [0, 100, 200, 300]) limiter.recordDelivery(nowMs)
  limiter.limit = { max: 2, periodMs: 1000 }
  assert.equal(limiter.nextAllowedMs(400), 1200)
  assert.equal(limiter.isIdle(1299), false)
  assert.equal(limiter.isIdle(1300), true)
})
