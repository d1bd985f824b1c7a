import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Pointer } from '@stratalog/bucket'
import { isRewriteDue } from './round-schedule.ts'

const WEEK_MS = 7 * 24 * 3_600_000
const LIMITS = { objectBytesMax: 100, intervalMs: 0 }
const LOG = { bytes: 1000, cleanedEnd: 50, compactedAtMs: [5] }
const MIRROR: Pointer = {
  stamp: '0000000001-0000000000',
  sha256: '',
  startOffset: 0,
  endOffset: 50,
  bytes: 2000,
  objectCount: 84,
  oldest: null,
  sweepFromMs: null,
  mirror: { rewrittenAtMs: 10 },
}

test('a mirror is rewritten if it is too large, too fragmented, too old, or behind the compacted log', () => {
  const isDue = (pointer: Partial<Pointer>, log: Partial<typeof LOG> = {}, nowMs = 2 * WEEK_MS): boolean =>
    isRewriteDue({ ...MIRROR, ...pointer }, { ...LOG, ...log }, nowMs, LIMITS)
  assert.equal(isDue({}), false)
  assert.equal(isDue({ bytes: 2001 }), true)
  assert.equal(isDue({ objectCount: 85 }), true)
  assert.equal(isDue({ endOffset: 49 }), true)
  assert.equal(isDue({}, { compactedAtMs: [5, 20] }, 19 + WEEK_MS), false)
  assert.equal(isDue({}, { compactedAtMs: [5, 20] }, 20 + WEEK_MS), true)
})
