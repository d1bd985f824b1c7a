import assert from 'node:assert/strict'
import { test } from 'node:test'
import { writtenBytesPerSecond } from './write-rate.ts'

const HOUR_MS = 3_600_000
const NOW_MS = 1_000 * HOUR_MS

const segment = (hoursAgo: number, sizeBytes: number) => ({ maxTimestamp: NOW_MS - hoursAgo * HOUR_MS, sizeBytes })

test('the rate is measured since the newest segment that is more than an hour old', () => {
  assert.equal(writtenBytesPerSecond([], NOW_MS), 0)
  assert.equal(writtenBytesPerSecond([segment(0, 7200)], NOW_MS), 2)
  assert.equal(
    writtenBytesPerSecond([segment(5, 1e9), segment(2, 1e9), segment(0.5, 3600), segment(0, 3600)], NOW_MS),
    1,
  )
  // The active segment may have no records yet.
  const empty = { maxTimestamp: -1, sizeBytes: 0 }
  assert.equal(writtenBytesPerSecond([segment(2, 1e9), segment(0, 7200), empty], NOW_MS), 1)
})

test('the rate is zero for an idle log and for timestamps in the future', () => {
  assert.equal(writtenBytesPerSecond([segment(9, 1e9), segment(3, 1e9)], NOW_MS), 0)
  assert.equal(writtenBytesPerSecond([segment(2, 1e9), segment(-50, 1e9)], NOW_MS), 0)
})
