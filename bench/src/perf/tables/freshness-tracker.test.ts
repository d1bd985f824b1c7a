import { deepEqual, throws } from 'node:assert/strict'
import { test } from 'node:test'
import { FreshnessTracker } from './freshness-tracker.ts'

test('a delay lasts from the acknowledgement to the first query that finds the record', () => {
  const tracker = new FreshnessTracker()
  tracker.onAcknowledged(0, 0, 10)
  tracker.onAcknowledged(2, 0, 20)
  tracker.onVisible(0, 1, 1, 100)
  tracker.onAcknowledged(0, 1, 150)
  tracker.onVisible(0, 2, 2, 200)
  tracker.onVisible(2, 1, 1, 200)
  deepEqual([tracker.visibleCount, tracker.delaysMs()], [3, [90, 50, 180]])
})

test('missing, duplicate and vanished rows are rejected', () => {
  const tracker = new FreshnessTracker()
  tracker.onVisible(0, 5, 5, 0)
  throws(() => tracker.onVisible(0, 7, 6, 0), /6 rows of partition 0 below offset 7/)
  throws(() => tracker.onVisible(0, 7, 8, 0), /8 rows of partition 0 below offset 7/)
  throws(() => tracker.onVisible(0, 4, 4, 0), /the previous one found 5 rows/)
})
