import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { RateLimitedWarnings } from './rate-limited-warnings.ts'

test('a warning is logged once a minute, with the number suppressed', async () => {
  const clock = new ManualClock()
  const lines: unknown[] = []
  const warnings = new RateLimitedWarnings({ warn: (fields, message) => void lines.push([message, fields]) }, clock)
  for (const peer of [1, 2, 3]) warnings.warn({ peer }, 'a')
  warnings.warn({ peer: 4 }, 'b')
  await clock.advance(60_000)
  warnings.warn({ peer: 5 }, 'a')
  assert.deepEqual(lines, [
    ['a', { peer: 1 }],
    ['b', { peer: 4 }],
    ['a', { peer: 5, leftOutCount: 2 }],
  ])
})
