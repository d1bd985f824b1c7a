import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toOffset } from '@stratalog/proto'
import { type CompactionSegment, isWorthwhile, planCompaction } from './compaction-plan.ts'

const CONFIG = {
  minCompactionLagMs: 0,
  maxCompactionLagMs: Number.MAX_SAFE_INTEGER,
  deleteRetentionMs: 1000,
  minCleanableDirtyRatio: 0.5,
}
const NOW_MS = 100_000

function segment(endOffset: number, options: Partial<CompactionSegment> = {}): CompactionSegment {
  return {
    endOffset: toOffset(endOffset),
    sizeBytes: 100,
    oldestMs: 1,
    newestMs: 5,
    sealedAtMs: 10,
    cleaned: null,
    ...options,
  }
}

function plan(
  segments: readonly CompactionSegment[],
  options: { cleanedEnd?: number; committedEnd?: number; config?: Partial<typeof CONFIG> } = {},
) {
  const { cleanedEnd = 0, committedEnd = 1000, config } = options
  return planCompaction(segments, toOffset(cleanedEnd), { ...CONFIG, ...config }, NOW_MS, toOffset(committedEnd))
}

test('the active segment and uncommitted segments are not compacted', () => {
  const segments = [segment(10), segment(20), segment(30, { sealedAtMs: null })]
  assert.equal(plan(segments).end, 20)
  assert.equal(plan(segments, { committedEnd: 19 }).end, 10)
  assert.equal(plan(segments, { committedEnd: 5 }).end, 0)
})

test('the dirty ratio is the share of dirty bytes in all segments that may be compacted', () => {
  const segments = [segment(10), segment(20), segment(30), segment(40, { sealedAtMs: null })]
  assert.equal(plan(segments).dirtyRatio, 1)
  const half = plan(segments, { cleanedEnd: 10 })
  assert.deepEqual([half.cleanedEnd, half.end, half.dirtyRatio], [10, 30, 2 / 3])
  assert.equal(isWorthwhile(half, CONFIG), true)
  assert.equal(isWorthwhile(half, { ...CONFIG, minCleanableDirtyRatio: 0.7 }), false)
  const none = plan(segments, { cleanedEnd: 30 })
  assert.deepEqual([none.end, none.dirtyRatio], [30, 0])
  assert.equal(isWorthwhile(none, { ...CONFIG, minCleanableDirtyRatio: 0 }), false)
  // The map was full, so the last round ended inside a segment.
  assert.equal(plan(segments, { cleanedEnd: 15 }).dirtyRatio, 2 / 3)
})

test('segments younger than the compaction lag wait, and all after them', () => {
  const segments = [segment(10), segment(20, { newestMs: NOW_MS - 10, sealedAtMs: NOW_MS }), segment(30)]
  assert.equal(plan(segments, { config: { minCompactionLagMs: 11 } }).end, 10)
  assert.equal(plan(segments, { config: { minCompactionLagMs: 10 } }).end, 30)
  assert.equal(plan([segment(10, { newestMs: NOW_MS + 1 })]).end, 10, 'without a compaction lag no segment waits')
})

test('tombstones expire delete.retention.ms after their segment was compacted', () => {
  const at = (atMs: number, tombstoneCount: number) => [segment(10, { cleaned: { atMs, tombstoneCount } }), segment(20)]
  assert.equal(plan(at(NOW_MS - 1000, 1), { cleanedEnd: 10 }).hasExpiredTombstones, true)
  assert.equal(plan(at(NOW_MS - 999, 1), { cleanedEnd: 10 }).hasExpiredTombstones, false)
  assert.equal(plan(at(NOW_MS - 1000, 0), { cleanedEnd: 10 }).hasExpiredTombstones, false)
})

test('a record that has reached the maximum lag makes its log worth compacting, whatever the dirty ratio', () => {
  const config = { ...CONFIG, maxCompactionLagMs: 500, minCleanableDirtyRatio: 1 }
  const at = (oldestMs: number, committedEnd = 20) =>
    plan([segment(10), segment(20, { oldestMs })], { cleanedEnd: 10, committedEnd, config })
  const verdicts = [at(NOW_MS - 499), at(NOW_MS - 500), at(NOW_MS - 700), at(NOW_MS - 700, 19)]
  assert.deepEqual(
    verdicts.map((each) => [each.overdueMs, isWorthwhile(each, config)]),
    [
      [null, false],
      [0, true],
      [200, true],
      [200, false],
    ],
  )
})

test('the active segment is rolled early enough for the minimum lag, and only if it has records', () => {
  const isRollDue = (oldestMs: number | null, minCompactionLagMs: number) =>
    plan([segment(10, { sealedAtMs: null, oldestMs })], { config: { minCompactionLagMs, maxCompactionLagMs: 1000 } })
      .isRollDue
  assert.deepEqual([isRollDue(NOW_MS - 999, 0), isRollDue(NOW_MS - 1000, 0), isRollDue(null, 0)], [false, true, false])
  assert.deepEqual([isRollDue(NOW_MS - 699, 300), isRollDue(NOW_MS - 700, 300)], [false, true])
  assert.deepEqual([isRollDue(NOW_MS - 499, 1000), isRollDue(NOW_MS - 500, 1000)], [false, true])
})
