import { deepEqual, equal, ok } from 'node:assert/strict'
import { test } from 'node:test'
import { formatSpread, percentile, spreadOf } from './statistics.ts'

test('the median of an even number of values lies between the middle two', () => {
  deepEqual(spreadOf([4, 1, 3, 2]), { min: 1, median: 2.5, max: 4 })
  deepEqual(spreadOf([10, 9, 100]), { min: 9, median: 10, max: 100 })
})

test('a cell shows the spread when there is one', () => {
  equal(formatSpread([0.5], 2), '0.50')
  equal(formatSpread([0.5, 0.25, 1], 2), '0.50 (0.25..1.00)')
})

test('percentiles are observed values', () => {
  const values = Array.from({ length: 100 }, (_, index) => 100 - index)
  deepEqual(
    [0.01, 0.5, 0.99, 1].map((share) => percentile(values, share)),
    [1, 50, 99, 100],
  )
  equal(percentile([7], 0.5), 7)
  ok(Number.isNaN(percentile([], 0.5)))
})
