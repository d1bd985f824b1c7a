import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EnqueuedRecords } from './enqueued-records.ts'

test('the end is the first record that is not acknowledged, wherever it is', () => {
  const records = new EnqueuedRecords()
  assert.equal(records.acknowledgedEnd(Infinity), 0)
  const waiting = records.takeUnbatched()
  for (let count = 0; count < 9; count++) records.take()
  assert.equal(records.acknowledgedEnd(Infinity), 0)
  records.settled(waiting)
  assert.equal(records.acknowledgedEnd(4), 4)
  assert.equal(records.acknowledgedEnd(Infinity), 10)
  records.lost(7)
  records.lost(8)
  assert.equal(records.acknowledgedEnd(Infinity), 7)
  assert.equal(records.acknowledgedEnd(3), 3)
})
