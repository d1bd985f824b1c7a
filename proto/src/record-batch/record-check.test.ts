import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeBatchSync } from './decode.ts'
import { RecordBatchBuilder } from './record-batch-builder.ts'
import { RecordCheck } from './record-check.ts'

function batchOf(keys: readonly (string | null)[]): Buffer {
  const builder = new RecordBatchBuilder()
  for (const [index, key] of keys.entries()) {
    builder.append({ key, value: 'v', timestamp: 1_000 - index, headers: [{ key: 'h', value: 'x' }] })
  }
  return builder.buildSync()
}

function checked(batch: Buffer, needsKeys = false): RecordCheck {
  const check = new RecordCheck(decodeBatchSync(batch), { needsKeys })
  assert.equal(check.run(), true)
  return check
}

test('valid records pass, and their largest timestamp is reported', () => {
  const check = checked(batchOf(['a', null, 'c']))
  assert.deepEqual([check.fault, check.maxTimestamp], [null, 1_000])
})

test('the first faulty record is named, whatever follows it', () => {
  const batch = batchOf(['a', 'b', 'c'])
  const recordBytes = (batch.length - 61) / 3
  batch[61 + recordBytes] = 0x7e
  assert.deepEqual(checked(batch).fault, { kind: 'unreadable', recordIndex: 1, reason: 'record length is 63' })
})

test('headers are read too', () => {
  const batch = batchOf(['a', 'b'])
  // The length of the last header's key: now null.
  batch[batch.length - 4] = 1
  assert.deepEqual(checked(batch).fault, { kind: 'unreadable', recordIndex: 1, reason: 'header key is null' })
})

test('trailing bytes are reported as a fault after the last record', () => {
  const batch = batchOf(['a', 'b'])
  batch.writeInt32BE(1, 57)
  assert.deepEqual(checked(batch).fault, { kind: 'unreadable', recordIndex: 1, reason: 'bytes after the last record' })
})

test('a missing key is a fault only where keys are needed', () => {
  const batch = batchOf(['a', null])
  assert.equal(checked(batch).fault, null)
  assert.deepEqual(checked(batch, true).fault, { kind: 'keyless', recordIndex: 1, reason: 'it has no key' })
})

test('the check can be interrupted between records', () => {
  const batch = batchOf(['a', 'b', null])
  const check = new RecordCheck(decodeBatchSync(batch), { needsKeys: true })
  assert.deepEqual([check.run(2), check.fault], [false, null])
  assert.deepEqual([check.run(2), check.fault?.recordIndex], [true, 2])
})

test('invalid records are collected up to a limit, with one fault for each', () => {
  const faultsOf = (faultCountMax: number): string[] => {
    const options = { needsKeys: true, earliestMs: 998, latestMs: 999, faultCountMax }
    const check = new RecordCheck(decodeBatchSync(batchOf(['a', 'b', 'c', 'd', null])), options)
    check.run()
    return check.faults.map(({ kind, recordIndex }) => `${recordIndex} ${kind}`)
  }
  assert.deepEqual(faultsOf(10), ['0 timestamp', '3 timestamp', '4 keyless'])
  assert.deepEqual(faultsOf(2), ['0 timestamp', '3 timestamp'])
})
