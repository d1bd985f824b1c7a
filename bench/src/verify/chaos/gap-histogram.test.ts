import assert from 'node:assert/strict'
import { test } from 'node:test'
import { renderGaps } from './gap-histogram.ts'

test('the histogram shows the buckets between the minimum and the maximum', () => {
  assert.equal(renderGaps('deaths', [3, 40, 45, 99_000]).split('\n').length, 1 + 14)
  assert.match(
    renderGaps('deaths', [40, 45]),
    /^deaths: 2 gaps, p50 40\.0 ms, p99 45\.0 ms, max 45\.0 ms\n +up to 50 ms +2 +#+$/,
  )
})
