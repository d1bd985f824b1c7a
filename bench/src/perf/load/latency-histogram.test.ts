import { deepEqual, equal, ok } from 'node:assert/strict'
import { test } from 'node:test'
import { LatencyHistogram } from './latency-histogram.ts'

test('percentiles are accurate to within 0.2 %', () => {
  const histogram = new LatencyHistogram()
  for (let us = 1; us <= 10_000; us++) histogram.record(us * 1000)
  const { count, mean, p50, p99, p999, max } = histogram.summary()
  equal(count, 10_000)
  for (const [found, expected] of [
    [mean, 5000],
    [p50, 5000],
    [p99, 9900],
    [p999, 9990],
    [max, 10_000],
  ] as const) {
    ok(Math.abs(found / expected - 1) < 0.002, `${found} is not ${expected}`)
  }
})

test('clamps out-of-range values, and reports zeros when empty', () => {
  deepEqual(new LatencyHistogram().summary(), { count: 0, min: 0, mean: 0, p50: 0, p90: 0, p99: 0, p999: 0, max: 0 })
  const histogram = new LatencyHistogram()
  histogram.record(-5)
  histogram.record(1e12)
  const { min, max } = histogram.summary()
  equal(min, 0.001)
  ok(Math.abs(max / 60e6 - 1) < 0.002)
})
