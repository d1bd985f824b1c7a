import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EnqueuedRecords } from './enqueued-records.ts'

test('the acknowledged end is the first unacknowledged record, whether pending or lost', () => {
  const records = new EnqueuedRecords()
  assert.equal(records.acknowledgedEnd(Infinity), 0)
  const waiting = records.assignUnbatchedIndex()
  for (let count = 0; count < 9; count++) records.assignIndex()
  assert.equal(records.acknowledgedEnd(Infinity), 0)
  records.untrack(waiting)
  assert.equal(records.acknowledgedEnd(4), 4)
  assert.equal(records.acknowledgedEnd(Infinity), 10)
  records.markLost(7)
  records.markLost(8)
  assert.equal(records.acknowledgedEnd(Infinity), 7)
  assert.equal(records.acknowledgedEnd(3), 3)
})
