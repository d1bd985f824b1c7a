import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type CompactionCandidate, CompactionSchedule } from './compaction-schedule.ts'

interface Replica {
  readonly name: string
}

const A: Replica = { name: 'a' }
const B: Replica = { name: 'b' }

function candidate(
  replica: Replica,
  options: Partial<CompactionCandidate<Replica>> = {},
): CompactionCandidate<Replica> {
  return {
    replica,
    dirtyRatio: 0.6,
    overdueMs: null,
    isWorthwhile: true,
    hasExpiredTombstones: false,
    deleteRetentionMs: 86_400_000,
    ...options,
  }
}

test('the replica with the greatest dirty ratio comes first, one with only tombstones last', () => {
  const schedule = new CompactionSchedule<Replica>(100)
  const tombstones = candidate(A, { isWorthwhile: false, dirtyRatio: 0.4, hasExpiredTombstones: true })
  assert.equal(schedule.next([candidate(A), candidate(B, { dirtyRatio: 0.9 })], 0), B)
  assert.equal(schedule.next([tombstones, candidate(B, { dirtyRatio: 0 })], 0), B)
  assert.equal(schedule.next([tombstones, candidate(B, { isWorthwhile: false })], 0), A)
  assert.equal(schedule.next([candidate(A, { isWorthwhile: false })], 0), null)
  assert.equal(schedule.next([], 0), null)
})

test('after each failure a replica waits longer, up to a limit', () => {
  const schedule = new CompactionSchedule<Replica>(100)
  schedule.recordFailure(candidate(A), 0)
  assert.equal(schedule.next([candidate(A)], 99), null)
  assert.equal(schedule.next([candidate(A), candidate(B, { dirtyRatio: 0.1 })], 99), B)
  assert.equal(schedule.next([candidate(A)], 100), A)
  schedule.recordFailure(candidate(A), 100)
  assert.equal(schedule.next([candidate(A)], 299), null)
  assert.equal(schedule.next([candidate(A)], 300), A)
  for (let count = 0; count < 40; count++) schedule.recordFailure(candidate(A), 300)
  assert.equal(schedule.next([candidate(A)], 600_299), null)
  assert.equal(schedule.next([candidate(A)], 600_300), A)
  schedule.recordSuccess(candidate(A), 600_300)
  assert.equal(schedule.next([candidate(A)], 600_300), A)
})

test('tombstones that could not be removed are tried again after a pause', () => {
  const schedule = new CompactionSchedule<Replica>(100)
  const due = candidate(A, { isWorthwhile: false, hasExpiredTombstones: true, deleteRetentionMs: 5000 })
  schedule.recordSuccess(due, 0)
  assert.equal(schedule.next([due], 4999), null)
  assert.equal(schedule.next([due], 5000), A)
  const long = { ...due, deleteRetentionMs: 1e12 }
  schedule.recordSuccess(long, 5000)
  assert.equal(schedule.next([long], 5000 + 3_599_999), null)
  assert.equal(schedule.next([long], 5000 + 3_600_000), A)
})

test('the most overdue replica comes before any dirty ratio, unless it has nothing to compact', () => {
  const schedule = new CompactionSchedule<Replica>(100)
  const overdue = candidate(B, { dirtyRatio: 0.01, overdueMs: 0 })
  assert.equal(schedule.next([candidate(A, { dirtyRatio: 1 }), overdue], 0), B)
  assert.equal(schedule.next([overdue, candidate(A, { overdueMs: 5 })], 0), A)
  assert.equal(schedule.next([candidate(A, { overdueMs: 5, isWorthwhile: false })], 0), null)
})
