import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { DEFAULT_BUCKETS_SECONDS, Histogram } from './histogram.ts'

test('a duration is counted in the first bucket whose upper bound it does not exceed', () => {
  const histogram = new Histogram([1, 2, 5])
  for (const seconds of [0, 1, 1.001, 5, 6]) histogram.observe(seconds)
  assert.deepEqual([...histogram.counts], [2, 1, 1, 1])
  assert.equal(histogram.count, 5)
  assert.equal(histogram.sum, 13.001)
})

test('a quantile is interpolated within its bucket, and never exceeds the last bound', () => {
  const histogram = new Histogram([1, 2, 5])
  assert.equal(histogram.quantile(0.5), null)
  for (const seconds of [1.5, 1.5, 1.5, 1.5]) histogram.observe(seconds)
  assert.equal(histogram.quantile(0.5), 1.5)
  assert.equal(histogram.quantile(1), 2)
  for (let i = 0; i < 100; i++) histogram.observe(100)
  assert.equal(histogram.quantile(0.99), 5)
})

test('since() contains only the observations made after the copy', () => {
  const histogram = new Histogram([1, 2])
  histogram.observe(1)
  const earlier = histogram.copy()
  histogram.observe(2)
  const { counts, sum } = histogram.since(earlier)
  assert.deepEqual([[...counts], sum], [[0, 1, 0], 2])
  assert.equal(histogram.count, 2)
})

const seconds = fc.array(fc.double({ min: 0, max: 20, noNaN: true }), { minLength: 1, maxLength: 300 })

test('property: merged histograms are those of all durations, and quantiles are within the bucket of the exact one', async () => {
  await fc.assert(
    fc.property(seconds, seconds, fc.double({ min: 0.01, max: 1, noNaN: true }), (one, other, share) => {
      const merged = new Histogram()
      const second = new Histogram()
      for (const each of one) merged.observe(each)
      for (const each of other) second.observe(each)
      merged.merge(second)
      const sorted = [...one, ...other].sort((a, b) => a - b)
      assert.equal(merged.count, sorted.length)
      const exact = sorted[Math.ceil(share * sorted.length) - 1]!
      const bucket = DEFAULT_BUCKETS_SECONDS.findIndex((bound) => exact <= bound)
      const found = merged.quantile(share)!
      assert.ok(found >= (DEFAULT_BUCKETS_SECONDS[bucket - 1] ?? 0) && found <= DEFAULT_BUCKETS_SECONDS[bucket]!)
    }),
  )
})
