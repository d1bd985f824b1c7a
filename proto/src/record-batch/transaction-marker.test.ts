import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { AbortedBatches } from './aborted-batches.ts'
import { encodeLeaderChange } from './control-batch.ts'
import { decodeBatchSync } from './decode.ts'
import { readBatchHeader } from './header.ts'
import { RecordBatchBuilder } from './record-batch-builder.ts'
import { stampBatch } from './stamp.ts'
import { abortedTransactionIn, encodeTransactionMarker, transactionMarkerIn } from './transaction-marker.ts'
import { validateBatch } from './validate.ts'

test('markers round-trip, and are control batches of their producer', async () => {
  await fc.assert(
    fc.property(
      fc.nat(Number.MAX_SAFE_INTEGER),
      fc.nat(0x7fff),
      fc.boolean(),
      fc.nat(2 ** 31 - 1),
      fc.option(fc.nat(Number.MAX_SAFE_INTEGER)),
      (producerId, producerEpoch, isCommit, coordinatorEpoch, firstOffset) => {
        const marker = { producerId, producerEpoch, isCommit, coordinatorEpoch, firstOffset }
        const batch = encodeTransactionMarker({ ...marker, timestamp: 17 })
        assert.deepEqual(transactionMarkerIn(batch, 0), marker)
        const header = validateBatch(batch, { maxBatchBytes: 1_000, source: 'log' })
        const { control, transactional, baseSequence, recordCount } = header
        assert.deepEqual([control, transactional, baseSequence, recordCount], [true, true, -1, 1])
      },
    ),
  )
})

test('the key and the first bytes of the value are those of Kafka', () => {
  const batch = encodeTransactionMarker({
    producerId: 5,
    producerEpoch: 2,
    isCommit: true,
    coordinatorEpoch: 3,
    firstOffset: null,
    timestamp: 17,
  })
  const record = decodeBatchSync(batch).next()!
  assert.equal(record.key!.toString('hex'), '00000001')
  assert.equal(record.value!.subarray(0, 6).toString('hex'), '000000000003')
})

test('only an abort marker of a non-empty transaction yields an aborted transaction', () => {
  const marker = {
    producerId: 5,
    producerEpoch: 2,
    isCommit: false,
    coordinatorEpoch: 3,
    firstOffset: 4,
    timestamp: 17,
  }
  const batchOf = (change: Partial<typeof marker> | { firstOffset: null }): Buffer => {
    const batch = encodeTransactionMarker({ ...marker, ...change })
    stampBatch(batch, 0, 9, 1)
    return batch
  }
  assert.deepEqual(abortedTransactionIn(batchOf({}), 0), { producerId: 5, firstOffset: 4, lastOffset: 9 })
  assert.equal(abortedTransactionIn(batchOf({ isCommit: true }), 0), null)
  assert.equal(abortedTransactionIn(batchOf({ firstOffset: null }), 0), null)
  assert.equal(abortedTransactionIn(encodeLeaderChange({ leaderId: 1, voterIds: [1], timestamp: 1 }), 0), null)
})

test('a batch is aborted if its offset is within an aborted transaction of its producer', () => {
  const aborted = new AbortedBatches([
    { producerId: 5, firstOffset: 4, lastOffset: 9 },
    { producerId: 5, firstOffset: 20, lastOffset: 22 },
  ])
  const isAborted = (baseOffset: number, producerId: number, transactional = true): boolean => {
    const builder = new RecordBatchBuilder()
    builder.append({ value: 'v' })
    const batch = builder.buildSync({ producerId, producerEpoch: 0, baseSequence: 0, transactional })
    stampBatch(batch, 0, baseOffset, 1)
    assert.equal(readBatchHeader(batch, 0).baseOffset, baseOffset)
    return aborted.has(batch, 0)
  }
  assert.deepEqual(
    [3, 4, 8, 9, 10, 20, 21, 22].filter((offset) => isAborted(offset, 5)),
    [4, 8, 20, 21],
  )
  assert.equal(isAborted(4, 6), false)
  assert.equal(isAborted(4, 5, false), false)
})
