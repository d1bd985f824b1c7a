import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encodeRecordsDeleted, NO_TIMESTAMP, stampBatch } from '@stratalog/proto/records'
import { dataBatch, leaderChangeBatch } from '../testing/batches.ts'
import { DeletionRequests } from './deletion-requests.ts'

/** A request at an offset. */
function request(at: number, beforeOffset: number, batchOffset: number): Buffer {
  const batch = encodeRecordsDeleted({ beforeOffset, batchOffset, timestamp: NO_TIMESTAMP })
  stampBatch(batch, 0, at, 1)
  return batch
}

test('the deleted end never decreases', () => {
  const deletions = new DeletionRequests()
  assert.equal(deletions.applyDeletion(6), true)
  assert.equal(deletions.applyDeletion(6), false)
  assert.equal(deletions.applyDeletion(2), false)
  deletions.truncateTo(0)
  assert.equal(deletions.deletedEnd, 6)
})

test('a request is due when it took effect and is committed and durable', () => {
  const deletions = new DeletionRequests()
  deletions.maybeAdd(request(10, 6, 5), 0)
  deletions.maybeAdd(request(20, 16, 15), 0)
  assert.equal(deletions.hasDue(100), false)
  deletions.applyDeletion(6)
  assert.deepEqual([deletions.hasDue(10), deletions.hasDue(11)], [false, true])
  assert.equal(deletions.takeDue(100), 5)
  assert.equal(deletions.hasDue(100), false, 'the second has not taken effect')
  deletions.applyDeletion(16)
  assert.equal(deletions.takeDue(21), 15)
  assert.deepEqual(deletions.requests, [])
})

test('other batches are not deletion requests', () => {
  const deletions = new DeletionRequests()
  for (const batch of [dataBatch({ baseOffset: 0 }), leaderChangeBatch(1, 1)]) deletions.maybeAdd(batch, 0)
  assert.deepEqual(deletions.requests, [])
})

test('a truncation removes the requests beyond it', () => {
  const deletions = new DeletionRequests()
  deletions.maybeAdd(request(10, 6, 5), 0)
  deletions.maybeAdd(request(20, 16, 15), 0)
  deletions.truncateTo(20)
  assert.deepEqual(
    deletions.requests.map(({ endOffset }) => endOffset),
    [11],
  )
})

test('the checkpoint stores the requests below the scan offset', () => {
  const deletions = new DeletionRequests()
  deletions.maybeAdd(request(10, 6, 5), 0)
  deletions.maybeAdd(request(20, 16, 15), 0)
  deletions.applyDeletion(3)
  const again = new DeletionRequests(deletions.toStored(15))
  assert.equal(again.deletedEnd, 3)
  assert.deepEqual(again.requests, [{ endOffset: 11, beforeOffset: 6, batchOffset: 5 }])
})
