import { equal, throws } from 'node:assert/strict'
import { test } from 'node:test'
import { halfRandomValues, PayloadPool } from './payload.ts'
import { SequenceCheck, type SequenceCheckOptions } from './sequence-check.ts'

const VALUE_BYTES = 16
const VALUES = halfRandomValues(VALUE_BYTES)

function value(sequence: number): Buffer {
  return Buffer.from(new PayloadPool(VALUES).value(sequence))
}

function makeCheck(options: Partial<SequenceCheckOptions> = {}): SequenceCheck {
  return new SequenceCheck({ partitionCount: 2, valueBytes: VALUE_BYTES, recordCount: 6, ...options })
}

test('passes when every record arrives once and in order within its partition', () => {
  const check = makeCheck()
  for (const sequence of [1, 3, 0, 5, 2, 4]) {
    equal(check.isComplete, false)
    equal(check.checkRecord(sequence % 2, value(sequence)), sequence)
  }
  equal(check.isComplete, true)
  check.assertComplete()
})

test('records of several writers may interleave, those of one may not', () => {
  // Partition 0 has 0 and 4 of the first writer and 2 of the second.
  const check = makeCheck({ writerCount: 2 })
  for (const sequence of [2, 0, 4]) check.checkRecord(0, value(sequence))
  throws(() => check.checkRecord(0, value(0)), /record 0 of partition 0 came after 4/)
})

test('records with keys may be in any partition, but only once', () => {
  const check = makeCheck({ keyCount: 3 })
  check.checkRecord(1, value(0))
  throws(() => check.checkRecord(0, value(0)), /record 0 was delivered twice/)
})

test('with client-side partitioning, only the first record of each partition has a fixed placement', () => {
  const check = makeCheck({ placement: 'by-client' })
  throws(() => check.checkRecord(1, value(0)), /record 0 is in partition 1/)
  check.checkRecord(1, value(2))
  throws(() => makeCheck().checkRecord(1, value(2)), /record 2 is in partition 1/)
})

test('fails on a record that is duplicated, in the wrong partition, of the wrong size or unknown', () => {
  throws(() => {
    const check = makeCheck()
    check.checkRecord(0, value(0))
    check.checkRecord(0, value(0))
  }, /came after 0/)
  throws(() => makeCheck().checkRecord(1, value(0)), /record 0 is in partition 1/)
  throws(() => makeCheck().checkRecord(0, Buffer.alloc(2 * VALUE_BYTES)), /has 32 bytes instead of 16/)
  throws(() => makeCheck().checkRecord(0, value(6)), /never written/)
})

test('fails when records are missing, and reports the first', () => {
  const check = makeCheck()
  for (const sequence of [0, 1, 2, 4, 5]) check.checkRecord(sequence % 2, value(sequence))
  throws(() => check.assertComplete(), /read 5 of 6 records; the first that is missing is 3/)
})
